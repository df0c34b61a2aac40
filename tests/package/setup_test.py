#!/usr/bin/python3
# ctest: long
"""The scripts install only what is needed, and CMake builds with what a system has. Nothing is
installed here; container_test.py installs with the real apt."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from collections import Counter
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
TOOLS = ("bash", "cat", "dirname", "env", "grep", "head", "mkdir", "mktemp", "nproc", "sed",
         "sleep", "sort", "tail", "timeout", "true", "uniq")
# This CMake has the right version, and ends the script that calls it.
CMAKE = '[ "$1" != --version ] || { echo cmake version 4.4.0; exit; }; echo configuring; exit 1'
WITHOUT_TEST_PACKAGES = ("-DTICKETD_PYTHON3=", *(
    f"-DCMAKE_DISABLE_FIND_PACKAGE_{name}=ON"
    for name in ("CLI11", "doctest", "rapidcheck", "benchmark")))


def with_dependencies(packages: set[str]) -> set[str]:
    """Returns what the real apt would install on an empty disk for a minimal Debian with git and
    these packages. The result is empty if apt does not know them."""
    plan = subprocess.run(
        ["apt-get", "--simulate", "-o", "Dir::State::status=/dev/null", "-o",
         "Dir::Cache::pkgcache=", "install", "--no-install-recommends", "?priority(required)",
         "git", *packages], check=False, capture_output=True, text=True)
    return set(re.findall(r"^Inst (\S+)", plan.stdout, re.MULTILINE))


class InDirectory(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, self.directory)


class Scripts(InDirectory):
    def setUp(self) -> None:
        super().setUp()
        shutil.copytree(ROOT / "scripts", self.directory / "scripts")
        (self.directory / "bin").mkdir()
        for tool in TOOLS:
            (self.directory / "bin" / tool).symlink_to(shutil.which(tool))
        self.add_programs({"cmake": CMAKE, "curl": "", "c++": "echo 16", "node": "echo v26.0.0"})
        # With the real programs, scripts/setup would change /usr/sbin/policy-rc.d.
        self.add_programs({"chmod": "", "rm": "", "tee": "cat"})

    def add_programs(self, programs: dict[str, str]) -> None:
        for name, commands in programs.items():
            (self.directory / "bin" / name).write_text(f"#!/bin/sh\n{commands}\n", "ascii")
            (self.directory / "bin" / name).chmod(0o755)

    def add_apt(self, has_llhttp: bool) -> None:
        """Imitates a Debian on which nothing is installed."""
        self.add_programs({
            "id": "echo 0", "dpkg": "", "dpkg-query": "exit 1", "apt-get": 'echo apt-get "$@"',
            "apt-cache": "echo 9.2.1" if has_llhttp else "", "dpkg-deb": 'echo dpkg-deb "$@"'})

    def run_script(self, name: str, *arguments: str) -> str:
        return subprocess.run(
            [self.directory / "scripts" / name, *arguments], check=False, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL,
            env={"PATH": str(self.directory / "bin"), "TMPDIR": str(self.directory)}).stdout

    def installed_by(self, name: str) -> set[str]:
        (words,) = re.findall(r"apt-get .* install --no-install-recommends (.*)",
                              self.run_script(name))
        return set(words.split())

    def test_without_apt_the_demo_names_what_is_missing_and_goes_on_to_cmake(self) -> None:
        self.add_programs({"ar": ""})
        said = self.run_script("demo")
        self.assertRegex(said, r"not found: ninja\b.*\n.*dnf install ninja-build\b.*\n"
                               r".*pacman -S ninja\b")
        self.assertNotRegex(said, "binutils|glibc|lmdb|lua|jemalloc")
        self.assertIn("configuring", said)

    def test_old_or_missing_tools_are_refused_before_anything_is_installed(self) -> None:
        self.add_apt(has_llhttp=True)
        self.add_programs({"c++": "echo 15.2.0", "cmake": "echo cmake version 4.3.9"})
        (self.directory / "bin/node").unlink()
        said = self.run_script("setup")
        self.assertRegex(said, r"GCC 16 .*/c\+\+ is 15.2.0\n.*CMake 4.4 .* is 4.3.9\n"
                               r".*Node.js 26 .* missing(?s:.*)scripts/install-tools")
        self.assertNotIn("apt-get", said)

    def test_later_versions_are_accepted_and_only_further_tests_need_node_js(self) -> None:
        self.add_programs({"c++": "echo 17.1.0", "cmake": CMAKE.replace("4.4.0", "4.10.0"),
                           "node": "echo v24.9.0"})
        for script in ("demo", "test"):
            self.assertIn("configuring", self.run_script(script))
        self.assertRegex(self.run_script("setup"), r"too old:\n  Node.js 26 .* is 24.9.0\nPut")

    def test_debians_own_build_tools_are_never_installed(self) -> None:
        self.add_apt(has_llhttp=True)
        self.assertEqual(set(), {"g++", "cmake", "nodejs", "npm"} & self.installed_by("setup"))

    def test_install_tools_gets_the_required_versions_and_leaves_other_files_alone(self) -> None:
        for tool in ("ln", "ls", "realpath", "touch", "uname"):
            (self.directory / "bin" / tool).symlink_to(shutil.which(tool))
        tools = str(self.directory / "tools")
        self.assertIn("micromamba not found", self.run_script("install-tools", tools))
        self.add_programs({"micromamba": 'echo ran "$@"'})
        self.assertRegex(self.run_script("install-tools", str(self.directory)),
                         r"^.* is not empty.*\n$")
        required = re.findall(r"(?m)^(?:gcc|cmake|node)_minimum=(.*)",
                              (ROOT / "scripts/setup").read_text("utf-8"))
        for _ in range(2):
            said = self.run_script("install-tools", tools)
            self.assertEqual(required, re.findall(r"(?m)^ran .*=(.*)", said))

    def test_the_demo_installs_nothing_for_tests_or_packages(self) -> None:
        self.add_apt(has_llhttp=True)
        packages = self.installed_by("demo")
        self.assertLessEqual({"binutils", "libc6-dev", "curl", "libllhttp-dev", "liblmdb-dev"},
                             packages)
        self.assertNotRegex(" ".join(packages), "node|python|redis|cli11|doctest|rapidcheck|dpkg")

    def test_on_debian_12_the_demo_gets_llhttp_without_node_js(self) -> None:
        self.add_apt(has_llhttp=False)
        self.assertNotRegex(" ".join(self.installed_by("demo")), "node|llhttp")
        self.assertRegex(self.run_script("demo"),
                         r"download node-llhttp\ndpkg-deb --extract .* build/node-llhttp\n")

    def add_user_without_root(self, *missing: str) -> None:
        """Imitates a Debian 12 without package lists that lacks llhttp and these packages."""
        self.add_apt(has_llhttp=False)
        self.add_programs({
            "id": "echo 1000",
            "dpkg-query": f'case $3 in {"|".join(("*llhttp*", *missing))}) exit 1; esac\n'
                          "echo installed",
            "apt-get": 'case "$*" in *Lists=*) echo apt-get "$@" ;; *) exit 100; esac',
            "dpkg-deb": 'mkdir -p "$3/usr/share/llhttp" && : >"$3/usr/share/llhttp/llhttp.c"'})

    def test_llhttp_is_downloaded_once_and_without_root(self) -> None:
        self.add_user_without_root()
        self.add_programs({"sudo": "echo password"})
        self.assertRegex(self.run_script("demo"),
                         r"^apt-get .* update\napt-get .* download node-llhttp\n(?s:.*)configuring")
        self.assertRegex(self.run_script("test"),
                         r"^setup: all packages are installed\nconfiguring")

    def test_without_root_both_commands_print_the_command_that_installs_the_rest(self) -> None:
        self.add_user_without_root("curl")
        for sudo in ({}, {"sudo": "exit 1"}):
            self.add_programs(sudo)
            for script in ("demo", "test"):
                self.assertRegex(self.run_script(script), r"as root.*\n.* install \S+ curl\n$")

    def test_without_root_or_a_network_the_command_installs_llhttp(self) -> None:
        self.add_user_without_root()
        self.add_programs({"apt-get": "exit 100"})
        self.assertRegex(self.run_script("demo"), r"as root.*\n.* install \S+ node-llhttp\n$")

    def test_the_tools_of_cpack_are_installed_for_a_package(self) -> None:
        self.add_apt(has_llhttp=True)
        for script in ("package", "setup"):
            self.assertLessEqual({"file", "dpkg-dev"}, self.installed_by(script))

    def test_the_usual_tests_add_at_most_60_packages_to_those_of_the_demo(self) -> None:
        self.add_apt(has_llhttp=False)  # Debian 12 does not know libllhttp-dev
        demo = shutil.which("apt-get") and with_dependencies(self.installed_by("demo"))
        if not demo:
            self.skipTest("needs apt and its package lists")
        added = with_dependencies(self.installed_by("test")) - demo
        self.assertIn("doctest-dev", added)
        self.assertNotIn("ccache", added)
        self.assertLessEqual(len(added), 60, sorted(added))

    def test_old_or_unfinished_installations_of_conda_and_npm_are_repeated_once(self) -> None:
        self.add_apt(has_llhttp=True)
        for old in ("conda/bin/helm", "newest", "newest-postgresql", "newest-go", "newest-java",
                    "newest-gradle", "newest-python", "npm/node_modules/ioredis",
                    "npm/node_modules/typescript"):
            (self.directory / "build" / old).mkdir(parents=True)
        (self.directory / "build/npm/wanted").write_text("pg@8.0.0\n", "ascii")
        self.add_programs({"micromamba": "exit 1", "npm": 'echo ran npm "$@" >&2'})
        self.assertIn("see the messages of micromamba", self.run_script("setup"))
        self.add_programs({"micromamba": 'echo ran micromamba "$@" >&2'})
        self.assertNotIn("ran ", self.run_script("test"))
        self.assertRegex(self.run_script("setup"),
                         "(?s)ran micromamba.*helm.*ran micromamba.*django.*ran npm.*knex")
        self.assertNotIn("ran ", self.run_script("setup"))

    def test_an_installation_that_hangs_is_tried_three_times(self) -> None:
        self.add_apt(has_llhttp=True)
        script = self.directory / "scripts/setup"
        script.write_text(re.sub(r"(?m)^(attempt_minutes)=.*", r"\1=0.02",
                                 script.read_text("utf-8")), "utf-8")
        for folder in ("conda", "newest", "newest-postgresql", "newest-go", "newest-java",
                       "newest-gradle", "newest-python"):
            (self.directory / "build" / folder).mkdir(parents=True)
        hanging = "trap '' TERM; exec sleep 100"
        self.add_programs({"micromamba": hanging})
        self.assertRegex(self.run_script("setup"),
                         r"(?s)build/conda \(attempt 3 of 3\).*took over .* run this again")
        self.add_programs({"micromamba": "",
                           "npm": f"[ -f called ] || {{ : >called; {hanging}; }}"})
        self.run_script("setup")
        self.assertIn("knex", (self.directory / "build/npm/wanted").read_text("ascii"))


class Configuration(InDirectory):
    def configure(self, *options: str, werror: str = "", exit_code: int = 0) -> str:
        """Returns what CMake prints."""
        done = subprocess.run(
            ["cmake", "--preset", "release", "-B", self.directory / "build", *options], cwd=ROOT,
            env={**os.environ, "TICKETD_WERROR": werror}, check=False, text=True,
            stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(exit_code, done.returncode, done.stdout)
        return done.stdout

    def rules(self) -> str:
        return (self.directory / "build/build.ninja").read_text("utf-8")

    def commands(self, target: str) -> str:
        return subprocess.run(["ninja", "-C", self.directory / "build", "-t", "commands", target],
                              check=True, capture_output=True, text=True).stdout

    def test_the_packages_of_the_tests_change_no_command_that_builds_the_program(self) -> None:
        self.configure(*WITHOUT_TEST_PACKAGES)
        before = self.commands("ticketd")
        self.configure("-UTICKETD_PYTHON3", "-UCMAKE_DISABLE_FIND_PACKAGE_*")
        self.assertTrue("test_redis" in self.rules())
        self.assertEqual(before.splitlines(), self.commands("ticketd").splitlines())

    def test_installing_ccache_later_changes_no_command(self) -> None:
        self.configure("-DCCACHE=")
        before = self.commands("ticketd")
        self.configure("-DCCACHE=/usr/bin/ccache")
        self.assertNotIn("ccache", before)
        self.assertEqual(before.splitlines(), self.commands("ticketd").splitlines())

    def test_no_source_of_the_product_is_compiled_for_two_targets(self) -> None:
        self.configure("-DTICKETD_CCACHE=OFF")  # as after the demo
        sources = re.findall(r' -c "?(.+?)"?$', self.commands("all"), re.MULTILINE)
        for unity in [Path(source) for source in sources if "/Unity/" in source]:
            sources += re.findall(r'#include "(.*)"', unity.read_text("utf-8"))
        self.assertIn(f"{ROOT}/raft/configuration.cpp", sources)
        self.assertEqual([], [source for source, count in Counter(sources).items()
                              if count > 1 and not source.startswith(f"{ROOT}/tests/")])

    def test_warnings_are_errors_only_on_request(self) -> None:
        self.configure(werror="1")
        self.assertTrue("-Werror" in self.rules())
        self.configure()
        self.assertFalse("-Werror" in self.rules())

    def test_the_program_needs_no_test_libraries_python_or_lua(self) -> None:
        said = self.configure(*WITHOUT_TEST_PACKAGES, "-DCMAKE_DISABLE_FIND_PACKAGE_Lua=ON")
        self.assertIn("building without scripts", said)
        self.assertIn("No tests", said)
        tested = subprocess.run(["ctest", "--test-dir", self.directory / "build",
                                 "--output-on-failure"], check=False, capture_output=True,
                                text=True)
        self.assertNotEqual(0, tested.returncode)
        self.assertIn("run scripts/setup", tested.stdout)
        self.assertIsNone(re.search(r"dashboard\.py|liblua|test_redis", self.rules()))

    def test_an_lmdb_other_than_0_9_is_refused(self) -> None:
        for version in ("0.8.9", "0.10.0", "1.0.0", "1.9.0", "unknown"):
            parts = zip(("MAJOR", "MINOR", "PATCH"), version.split("."))
            (self.directory / "lmdb.h").write_text(
                "".join(f"#define MDB_VERSION_{name}\t{value}\n" for name, value in parts), "ascii")
            said = self.configure(f"-DLMDB_INCLUDE_DIR={self.directory}", exit_code=1)
            self.assertRegex(" ".join(said.split()), f'LMDB: .* version "{version}", .* "0.9"')

    def test_lua_is_found_under_the_names_of_fedora_and_arch(self) -> None:
        debian = next(Path("/usr/lib").glob("*/liblua5.1.so"), None)
        if not debian:
            self.skipTest("Debian's Lua is not installed")
        for system, name in (("fedora", "lua-5.1"), ("arch", "lua5.1")):
            prefix = self.directory / system
            headers, library = prefix / "include" / name, prefix / f"lib/lib{name}.so"
            shutil.copytree("/usr/include/lua5.1", headers)
            library.parent.mkdir()
            library.symlink_to(debian)
            self.configure("-ULUA_*", f"-DCMAKE_PREFIX_PATH={prefix}",
                           "-DCMAKE_IGNORE_PATH=/usr/include/lua5.1")
            self.assertTrue(f"-isystem {headers}" in self.rules(), system)
            self.assertTrue(str(library) in self.rules(), system)


if __name__ == "__main__":
    unittest.main()
