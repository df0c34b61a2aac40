#!/usr/bin/python3
# ctest: long
"""The gate, scripts/test and scripts/search run the right tests, and hide no failure or skipped
case. The scripts, CMake and CTest are real, but the project is tiny, and other scripts only record
their arguments."""

import os
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
REAL = (".ci/run", "CMakePresets.json", "cmake/Tests.cmake", "scripts/search", "scripts/test",
        "scripts/test-all", "tests/process/released/commits", "tests/process/support/tiers.py",
        "tests/process/support/packages.py", "tests/process/support/isolation.py",
        "tests/process/support/pace.py", "tests/list_tests.py", "tests/run_cases.py")
GATE_STEPS = ("demo", "setup", "last-release", "fault-run")
FURTHER_STEPS = ("applications", "tryton", "jepsen", "planted-bugs", "kubernetes")
RECORD = """#!/bin/sh
echo "${0##*/}" "$@" >>"$CALLS"
[ "${0##*/}" != "$FAILING" ] || exit 1
[ "${0##*/}" != "$INTERRUPTED" ] || { trap '' INT; kill -INT $PPID; exit 130; }
"""
STAND_INS = {**{f"scripts/{name}": RECORD for name in GATE_STEPS + FURTHER_STEPS},
             **dict.fromkeys(("bench/compare", "bench/cost", "bench/limits", "compiler"), RECORD),
             "tests/process/CMakeLists.txt": "ticketd_programs_fixture(process usual program)\n"
                                             "ticketd_discover_tests(process TIMEOUT 60)"}
PROJECT = """
cmake_minimum_required(VERSION 4.4)
project(tiny NONE)
set(TICKETD_PYTHON3 /usr/bin/python3)
set(CMAKE_TEST_BUILD_DEPENDS ON)
include(cmake/Tests.cmake)
enable_testing()
add_custom_target(program COMMAND ${PROJECT_SOURCE_DIR}/compiler program)
add_custom_target(further COMMAND ${PROJECT_SOURCE_DIR}/compiler further)
add_subdirectory(tests/process)
ticketd_add_test(compiled COMMAND true BUILD_DEPENDS further LABELS unit threads)
ticketd_add_test(sim_more_seeds COMMAND true LABELS long)
ticketd_add_test(sim_more_mixes COMMAND true LABELS long)
"""
GROUP = """
cmake_minimum_required(VERSION 4.4)
project(tiny CXX)
set(TICKETD_SOURCES_PER_FILE 0)
set(CMAKE_TEST_BUILD_DEPENDS ON)
include(cmake/Tests.cmake)
enable_testing()
function(ticketd_compile_as)
endfunction()
add_compile_options(-O0)
add_library(ticketd_options INTERFACE)
add_library(doctest::doctest ALIAS ticketd_options)
add_library(test_main OBJECT main.cpp)
add_subdirectory(tests)
"""
COMMIT = "git -c user.name=a -c user.email=a@example.com commit --allow-empty -aqm Change"
DOCTEST = "#include <doctest/doctest.h>\n"
# Split, so that list_tests.py does not take this file for one with marked or seeded cases.
MARK, SEEDED, LABELS = "@ti" + "er", "seeded" + "_random", "# ctest:"
CASES = f"""# uses {SEEDED}
{LABELS} usual sanitizers
import os, unittest
from support.packages import require
from support.tiers import tier

def run(name):
    with open(os.environ["CALLS"], "a") as calls:
        print("case", name, os.environ.get("TICKETD_TEST_SEED", "fixed"), file=calls)
    assert name != os.environ.get("FAILING")

class Cases(unittest.TestCase):
    @classmethod
    def setUpClass(cls): exec(os.environ.get("FIXTURE", ""))
    def test_one(self): run("one")
    def test_two(self): exec(os.environ.get("CASE", ""))
    {MARK}("gate")
    def test_in_the_gate(self): run("gate")

{MARK}("long")
class Long(unittest.TestCase):
    def test_long(self): run("long")

unittest.main()
"""


class TinyProject(unittest.TestCase):
    def setUp(self):
        self.tree = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, self.tree)
        subprocess.run(["cp", "--parents", *REAL, self.tree], cwd=ROOT, check=True)
        for name, text in {**STAND_INS, "CMakeLists.txt": PROJECT,
                           "tests/process/cases_test.py": CASES}.items():
            self.write(name, text)
        self.calls = []

    def write(self, name, text):
        (self.tree / name).parent.mkdir(exist_ok=True)
        (self.tree / name).write_text(text, "ascii")
        (self.tree / name).chmod(0o755)

    def assert_exit(self, code, command, **variables):
        """Returns the output of the command, and sets self.calls."""
        calls = self.tree / "calls"
        calls.write_bytes(b"")
        done = subprocess.run(f"env --default-signal {command} 2>&1", shell=True,
                              cwd=self.tree, check=False, stdout=subprocess.PIPE, text=True,
                              env={"PATH": os.environ["PATH"], "CALLS": calls, **variables})
        self.assertEqual(code, done.returncode, f"{variables}\n{done.stdout}")
        self.calls = calls.read_text("ascii").splitlines()
        return done.stdout

    def cases(self):
        return [call.split()[1] for call in self.calls if call.startswith("case ")]


class Gate(TinyProject):
    def test_it_begins_with_both_commands_of_the_readme_as_they_are_typed(self):
        typed = re.findall(r"(?m)^    (scripts/.*?) +#", (ROOT / "README.md").read_text("utf-8"))
        steps = re.findall(r"(?m)^step (.*)", (ROOT / ".ci/run").read_text("utf-8"))
        self.assertEqual(typed, steps[:2])

    def test_it_runs_two_tiers_once_with_fixed_seeds_and_the_last_release(self):
        said = self.assert_exit(0, ".ci/run", TICKETD_TEST_SEED="77")
        self.assertEqual(["case one fixed", "case gate fixed", "last-release"],
                         [call for word in ("case", "last") for call in self.calls if word in call])
        self.assertRegex(said, "(?s)build/asan.* compiled .* Passed")

    def test_it_fails_if_any_step_fails(self):
        for step in (*GATE_STEPS, "compiler", "one", "gate"):
            self.assert_exit(1, ".ci/run", FAILING=step)


class Tests(TinyProject):
    def test_the_usual_tests_need_few_packages_and_no_release(self):
        said = self.assert_exit(0, "scripts/test")
        self.assertEqual(["setup --only usual", "compiler program", "case one fixed"], self.calls)
        self.assertNotIn("skipped", said)
        self.assertIn(".ci/run", said.splitlines()[-2])

    def test_cmake_alone_builds_and_tests_each_preset(self):
        for preset, cases in (("usual", ["one"]), ("gate", ["gate"]),
                              *((name, ["one", "gate", "long"])
                                for name in ("release", "dev", "debug", "asan", "tsan"))):
            self.assert_exit(0, f"cmake --workflow --preset {preset}")
            self.assertCountEqual(cases, self.cases(), preset)
            self.assert_exit(0, f"cmake --build --preset {preset}")
            self.assert_exit(8, f"ctest --preset {preset}", FAILING=cases[0])

    def test_a_name_builds_installs_and_runs_only_what_it_selects(self):
        self.assert_exit(0, "scripts/test process_cases")
        self.assertEqual(["setup --only usual", "compiler program", "case one fixed"], self.calls)
        self.assert_exit(0, "scripts/test compiled 'process_cases_*'")
        self.assertCountEqual(["gate", "long"], self.cases())
        self.assertLessEqual({"setup", "compiler further"}, {*self.calls})

    def test_the_summary_counts_each_skipped_case_with_its_reason(self):
        for count, place in ((1, "CASE"), (2, "FIXTURE")):
            said = self.assert_exit(0, "scripts/test", **{
                place: "print('.' * 10**6); raise unittest.SkipTest('no namespaces')"})
            self.assertRegex(said, rf"\n +{count} skipped: no namespaces\n")

    def test_a_wrong_label_fails_instead_of_hiding_its_file(self):
        for labels in ("usaul", "usual long"):
            self.write("tests/process/other_test.py", f"{LABELS} {labels}")
            self.assertIn("other_test.py: give", self.assert_exit(1, "scripts/test"))

    def test_a_missing_package_is_a_failure(self):
        for place in ("CASE", "FIXTURE"):
            said = self.assert_exit(1, "scripts/test", **{place: "require('absent', 'zsh')"})
            self.assertIn("FAILED: these tests need zsh", said)

    def test_a_case_is_skipped_if_namespaces_can_be_created_but_not_set_up(self):
        said = self.assert_exit(0, "scripts/test", CASE="""if True:
            from unittest import mock
            from support import isolation
            before = os.readlink("/proc/self/ns/net")
            with mock.patch("fcntl.ioctl", side_effect=PermissionError(1, "")):
                reason = isolation.enter_namespaces(network=True)
            assert before == os.readlink("/proc/self/ns/net")
            self.skipTest(reason)""")
        self.assertIn("1 skipped: cannot create namespaces", said)

    def test_a_test_fails_if_it_has_no_cases_or_would_leave_some_out(self):
        for text, words in (("import unittest; unittest.main()", "has no case"),
                            (CASES.replace('("gate")', "('gate')"), "no test runs test_in_the"),
                            (CASES.replace('"FIXTURE", ""', '"", "exit(0)"'), "has ended")):
            self.write("tests/process/cases_test.py", text)
            self.assertIn(words, self.assert_exit(1, "scripts/test process_cases"))

    def test_each_unit_test_of_a_group_runs_the_cases_of_all_its_sources(self):
        self.write("CMakeLists.txt", GROUP)
        self.write("tests/CMakeLists.txt", """
            ticketd_test(first GROUP both SOURCES ../a.cpp ../b.cpp LABELS threads)
            ticketd_test(second GROUP both SLOW_CASES SOURCES ../c.cpp)
            ticketd_test(without_cases GROUP both SOURCES ../empty.cpp)""")
        self.write("empty.cpp", "")
        self.write("main.cpp", "#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN\n" + DOCTEST)
        for name in "abc":
            self.write(f"{name}.cpp", DOCTEST + f'TEST_CASE("") {{ FAIL("ran {name}"); }}')
        for selection, cases in (("first", "ab"), ("second", "c"), ("unit", "abc")):
            said = self.assert_exit(1, f"scripts/test --preset release {selection}")
            self.assertCountEqual(cases, re.findall(r"ERROR: ran (\w)", said))
        self.assertRegex(said, "repeat with: .* without_cases")

    def test_only_the_sanitizers_leave_slow_cases_and_costly_tests_out_of_the_unit_tests(self):
        self.write("CMakeLists.txt", GROUP)
        self.write("main.cpp", "")
        self.write("tests/CMakeLists.txt", """
            ticketd_test(plain SLOW_CASES SOURCES ../main.cpp)
            ticketd_test(costly COSTLY SOURCES ../main.cpp)""")
        for preset, name, tests in (("release", "unit", ["plain", "costly"]),
                                    ("asan", "unit", ["plain"]),
                                    ("asan", "gate", ["plain", "plain_slow", "costly"])):
            self.assert_exit(0, f"cmake --preset {preset}")
            said = self.assert_exit(0, f"ctest --preset {preset} --show-only -L {name}")
            self.assertCountEqual(tests, re.findall(r"#\d+: (\w+)", said))

    def test_wrong_arguments_run_no_test(self):
        for command in (".ci/run --all", "scripts/test --al", "scripts/test unit --all",
                        "scripts/test --all unit", "scripts/test --preset", "scripts/test process",
                        "scripts/test --preset fast", "scripts/test typo usual",
                        "scripts/test program", "scripts/search", "scripts/search 1h",
                        "scripts/search 1 typo", "scripts/search 1 compiled"):
            self.assert_exit(2, command)
            self.assertEqual([], self.cases())


class FullRun(TinyProject):
    def setUp(self):
        super().setUp()
        self.write(".gitignore", "build\ncalls\n")
        self.assert_exit(0, f"git init -q && {COMMIT}")

    def test_all_runs_each_tier_and_step_and_names_what_failed_at_the_end(self):
        self.assert_exit(0, "scripts/test --all")
        self.assertCountEqual(["one", "gate", "long"] * 2, self.cases())
        self.assertLessEqual({*GATE_STEPS, *FURTHER_STEPS}, {c.split()[0] for c in self.calls})
        everything = self.calls
        said = self.assert_exit(1, "scripts/test --all", FAILING="last-release")
        self.assertTrue(said.endswith("steps failed\nscripts/last-release\n"), said)
        self.assertCountEqual(everything, self.calls)

    def test_an_interrupted_step_ends_the_whole_run(self):
        for command in ("scripts/test --all", "scripts/search 60"):
            self.assertNotIn("repeat", self.assert_exit(130, command, INTERRUPTED="fault-run"))
            self.assertIn("fault-run", self.calls[-1])

    def test_all_continues_after_an_interruption_and_remembers_a_failure(self):
        self.assert_exit(130, "scripts/test --all", FAILING="tryton", INTERRUPTED="fault-run")
        said = self.assert_exit(1, "scripts/test --all")
        self.assertRegex(self.calls[0], "^fault-run")
        self.assertTrue(said.endswith("steps failed\nscripts/tryton\n"), said)
        self.assert_exit(0, "scripts/test --all")
        self.assertIn("tryton", self.calls)

    def test_all_begins_again_if_the_sources_have_changed_since_the_interruption(self):
        self.write("source", "first")
        self.assert_exit(0, f"git add source && {COMMIT}")
        for change in ("true", "echo second >source", "echo third >source", COMMIT, "touch new"):
            self.assert_exit(0, change)
            self.assert_exit(130, "scripts/test --all", INTERRUPTED="demo")
            self.assertEqual("setup", self.calls[0], change)

    def test_all_needs_a_clone(self):
        shutil.rmtree(self.tree / ".git")
        self.assertIn("use a clone", self.assert_exit(1, "scripts/test --all"))
        self.assertEqual([], self.calls)


class Search(TinyProject):
    def test_each_search_gives_a_new_seed_to_seeded_tests_and_to_a_fault_run(self):
        seeds = set()
        for _ in range(2):
            said = self.assert_exit(0, "scripts/search 0")
            seeds.add(seed := re.search(r"round 1, seed (\d+)", said)[1])
            self.assertRegex(said, "sim_more_seeds .* Passed")
            self.assertIn(f"case long {seed}", self.calls)
            self.assertRegex(self.calls[-1], f"^fault-run --seed {seed} ")
        self.assertEqual(2, len(seeds))

    def test_the_printed_command_repeats_a_finding(self):
        for failing in ("long", "fault-run"):
            said = self.assert_exit(1, "scripts/search 60", FAILING=failing)
            (finding,) = (call for call in self.calls if failing in call)
            self.assert_exit(1, re.search("repeat with: (.*)", said)[1], FAILING=failing)
            self.assertEqual(finding, self.calls[-1])

    def test_all_seeded_tests_get_their_turn(self):
        self.write("CMakeLists.txt", PROJECT + "".join(
            f"ticketd_add_test(model_{each} COMMAND true LABELS seeded)\n" for each in range(17)))
        self.write("scripts/fault-run", "#!/bin/sh\nmkdir fails-in-the-second-round")
        said = self.assert_exit(1, "scripts/search 60")
        self.assertCountEqual(map(str, range(17)), re.findall(r"model_(\d+) .*Passed", said))


class LastRelease(TinyProject):
    def commit(self, version):
        self.write("program", f"#!/bin/sh\necho {version}")
        return self.assert_exit(0, f"git add -A && {COMMIT} && git rev-parse --short HEAD").strip()

    def test_the_last_release_is_built_once_and_from_its_own_commit(self):
        shutil.copy(ROOT / "scripts/last-release", self.tree / "scripts")
        self.assertIn("use a clone", self.assert_exit(1, "scripts/last-release"))
        self.assertIn("usage", self.assert_exit(2, "scripts/last-release HEAD"))
        self.write("CMakeLists.txt",
                   PROJECT + "add_custom_target(ticketd cp ../../program ticketd)")
        self.assert_exit(0, "git init")
        first, last, _ = map(self.commit, ("first", "last", "today"))
        self.write("tests/process/released/commits", f"{first}\n{last}\n")
        for built in ([last], []):
            said = self.assert_exit(0, "scripts/last-release")
            self.assertEqual(built, re.findall("building release (.*)", said))
            self.assertEqual("last\n", self.assert_exit(0, f"build/releases/{last}/ticketd"))


if __name__ == "__main__":
    unittest.main()
