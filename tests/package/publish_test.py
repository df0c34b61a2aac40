#!/usr/bin/python3
# ctest: long
"""Runs the workflow for a tag, with stand-ins for GitHub and for the tools that other tests run.
It must publish a complete release, or none."""

import itertools
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/process"))

from support.packages import absent  # pylint: disable=import-error,wrong-import-position

try:
    import yaml
except ImportError:
    yaml = None

RUNNERS = {"ubuntu-24.04": {"arch": "X64", "dpkg_arch": "amd64", "machine": "x86_64"},
           "ubuntu-24.04-arm": {"arch": "ARM64", "dpkg_arch": "arm64", "machine": "aarch64"}}
# The release is the directory $github/draft or $github/public. Uploads are renamed as on GitHub.
GH = r"""
    action=$2
    upload() {
      for file in "$@"; do
        [[ -f $file ]] || continue
        name=${file##*/}
        target=$(echo "$github"/*)/${name//[^A-Za-z0-9._-]/.}
        [[ ! -e $target || $* == *--clobber* ]]
        cp "$file" "$target"
        [[ $fault != upload ]]
      done
      [[ $fault != damage ]] || echo >>"$target"
    }
    [[ $fault != "$1" && $fault != "$action" ]]
    case $* in
      "api "*) ls "$github" | sed 's/draft/true/; s/public/false/' ;;
      "release create v7.8.9 --draft "*) mkdir "$github/draft"; upload "$@" ;;
      "release upload v7.8.9 "*) upload "$@" ;;
      "release download v7.8.9 --dir "*) cp -r "$github"/* "$5" ;;
      "release edit v7.8.9 --draft=false") mv "$github/draft" "$github/public" ;;
      *) exit 2 ;;
    esac"""
TOOLS = {"gh": GH,
         "setup": "",
         "uname": 'echo "$machine"',
         "built": 'mkdir -p "$(dirname "$1")"; echo "$job" $debian "$machine" >"$1"',
         "helm": 'built "$4/ticketd-7.8.9.tgz"',
         "npm": 'built "$3/ticketd-7.8.9.tgz"',
         "python3": 'built "$6/ticketd-7.8.9-py3-none-any.whl"',
         "mvn": 'built "$4/target/ticketd-7.8.9.jar"; built "$4/target/ticketd-7.8.9-sources.jar"',
         "tar": 'built "$2"',
         "cmake": "built build/package/ticketd-7.8.9-linux-$machine.tar.gz",
         "cpack": "built ticketd_7.8.9_$dpkg_arch.deb; built ticketd-dbgsym_7.8.9_$dpkg_arch.ddeb",
         "buildah": '[[ $1 != push ]] || built "$(cut -d: -f2 <<<"$3")"'}


def variants(job):
    """Yields the variables of each combination in the job's matrix."""
    matrix = job.get("strategy", {}).get("matrix", {"runner": [job["runs-on"]]})
    for values in itertools.product(*matrix.values()):
        chosen = dict(zip(matrix, values))
        yield chosen | RUNNERS[chosen["runner"]]


class Publishing(unittest.TestCase):
    def setUp(self):
        if not yaml:
            self.skipTest(absent("python3-yaml"))
        self.workflow = yaml.safe_load((ROOT / ".github/workflows/release.yml").read_bytes())
        self.jobs = self.workflow["jobs"]
        self.checkout = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, self.checkout)
        self.artifacts, self.github = self.checkout / "artifacts", self.checkout / "github"
        self.github.mkdir()
        (self.checkout / "CMakeLists.txt").write_text("project(ticketd VERSION 7.8.9 )\n", "ascii")
        shutil.copytree(ROOT / "clients", self.checkout / "clients")
        shutil.copy(ROOT / "LICENSE", self.checkout)
        scripts = shutil.copytree(ROOT / "scripts", self.checkout / "scripts")
        for name, commands in TOOLS.items():
            (scripts / name).write_text(f"#!/bin/bash -e\n{commands}\n", "ascii")
            (scripts / name).chmod(0o755)
        for name in self.jobs["publish"]["needs"]:
            self.run_job(name)

    def run_job(self, name, tag="v7.8.9", fault=""):
        for variables in variants(self.jobs[name]):
            shutil.rmtree(self.checkout / "build", ignore_errors=True)
            variables |= {"PATH": f"{self.checkout}/scripts:{os.defpath}", "GITHUB_REF_NAME": tag,
                          "github": self.github, "job": name, "fault": fault}
            for step in self.jobs[name]["steps"]:
                self.run_step(step, variables)

    def run_step(self, step, variables):
        if "run" in step:
            done = subprocess.run(["bash", "-ec", step["run"]], cwd=self.checkout, env=variables,
                                  check=False, capture_output=True, text=True)
            if done.returncode:
                raise ChildProcessError(done.stderr)
        elif "download-artifact" in step["uses"]:
            shutil.copytree(self.artifacts, self.checkout / step["with"]["path"])
        elif "upload-artifact" in step["uses"]:
            name = re.sub(r"\${{ \w+\.(\w+) }}", r"{\1}", step["with"]["name"]).format(**variables)
            (self.artifacts / name).mkdir(parents=True)
            for pattern in step["with"]["path"].split():
                for path in self.checkout.glob(pattern):
                    for file in path.iterdir() if path.is_dir() else [path]:
                        shutil.copy(file, self.artifacts / name)

    def published(self):
        return {file.name: file.read_text("ascii").strip() for file in self.github.glob("public/*")}

    def test_each_file_comes_from_the_right_job_and_has_a_checksum_and_its_documented_name(self):
        expected = {"ticketd-chart-7.8.9.tgz": "chart x86_64"}
        expected |= dict.fromkeys(
            ("ticketd-node-7.8.9.tgz", "ticketd-7.8.9-py3-none-any.whl", "ticketd-go-7.8.9.tar.gz",
             "ticketd-7.8.9.jar", "ticketd-7.8.9-sources.jar"), "libraries x86_64")
        for variant in variants(self.jobs["packages"]):
            expected |= {name.format(**variant): origin.format(**variant) for name, origin in (
                ("ticketd_7.8.9_{debian}_{dpkg_arch}.deb", "packages {debian} {machine}"),
                ("ticketd-dbgsym_7.8.9_{debian}_{dpkg_arch}.ddeb", "packages {debian} {machine}"),
                ("ticketd-7.8.9-linux-{machine}.tar.gz", "packages bookworm {machine}"),
                ("ticketd-7.8.9-image-{machine}.tar", "image {machine}"))}
        self.run_job("publish")
        files = self.published()
        self.assertCountEqual(expected, files.pop("SHA256SUMS").split()[1::2])
        self.assertEqual(expected, files)
        page = (ROOT / "docs/operating/installing.md").read_text("utf-8")
        page = page.replace("VERSION", "7.8.9")
        self.assertCountEqual([name for name in files if not re.search("dbgsym|arm|aarch", name)],
                              re.findall(r"(?m)^\| `(\S+7\.8\.9\S+)`", page))

    def test_the_manuals_command_verifies_a_download_of_some_files_and_notices_damage(self):
        self.run_job("publish")
        page = (ROOT / "docs/operating/installing.md").read_text("utf-8")
        section = page.partition("\n## Download\n")[2].partition("\n## ")[0]
        commands = "".join(re.findall(r"(?m)^    .*\n", section))
        download = self.checkout / "download"
        download.mkdir()
        package = "ticketd_7.8.9_trixie_amd64.deb"
        for name in ("SHA256SUMS", package):
            shutil.copy(self.github / "public" / name, download)
        for code, verdict in ((0, "OK"), (1, "FAILED")):
            done = subprocess.run(["bash", "-euc", commands], cwd=download, check=False,
                                  capture_output=True, text=True, env={"PATH": os.defpath})
            self.assertEqual((code, f"{package}: {verdict}\n"), (done.returncode, done.stdout))
            (download / package).write_text("damaged", "ascii")

    def test_only_the_last_job_may_write_and_it_never_runs_for_a_wrong_tag(self):
        self.assertEqual({"contents": "read"}, self.workflow["permissions"])
        self.assertCountEqual([name for name, job in self.jobs.items() if "permissions" not in job],
                              self.jobs["publish"]["needs"])
        with self.assertRaisesRegex(ChildProcessError, "tag v7.8.9"):
            self.run_job("chart", tag="v7.8.10")

    def test_nothing_is_uploaded_if_a_package_has_a_different_version(self):
        package = self.artifacts / "packages-trixie-ARM64/ticketd_7.8.9_arm64.deb"
        package.rename(package.with_name("ticketd_7.8.9+dirty_arm64.deb"))
        with self.assertRaisesRegex(ChildProcessError, f"{package.name} is missing"):
            self.run_job("publish")
        self.assertEqual([], os.listdir(self.github))

    def test_a_failure_at_any_step_publishes_nothing_and_a_rerun_completes_the_release(self):
        self.run_job("publish")
        complete = self.published()
        for fault in ("api", "create", "upload", "damage", "download", "edit"):
            shutil.rmtree(self.github / "public")
            for _ in range(2):
                self.assertRaises(ChildProcessError, self.run_job, "publish", fault=fault)
                self.assertEqual({}, self.published(), fault)
            self.run_job("publish")
            self.assertEqual(complete, self.published(), fault)

    def test_a_rerun_leaves_a_published_release_alone_but_fails_if_it_lacks_a_file(self):
        self.run_job("publish")
        first = self.published()
        (self.artifacts / "chart/ticketd-7.8.9.tgz").write_text("a second build", "ascii")
        self.run_job("publish")
        self.assertEqual((["public"], first), (os.listdir(self.github), self.published()))
        (self.github / "public/ticketd-chart-7.8.9.tgz").unlink()
        self.assertRaisesRegex(ChildProcessError, "cannot verify", self.run_job, "publish")


if __name__ == "__main__":
    unittest.main()
