#!/usr/bin/python3
"""The workflow for a tag is valid and builds what it uploads, and all parts of a release have the
same version."""

import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/process"))

import releases  # pylint: disable=import-error,wrong-import-position
from support.packages import require  # pylint: disable=import-error,wrong-import-position

WORKFLOW = ROOT / ".github/workflows/release.yml"
# Stand-ins for the slow tools, which other tests run. Each only creates its files.
TOOLS = {"setup": "",
         "helm": 'mkdir -p "$4" && touch "$4/ticketd-1.tgz"',
         "cmake": "mkdir -p build/release && touch build/release/ticketd-1-linux.tar.gz",
         "cpack": "touch ticketd_1.deb ticketd-dbgsym_1.ddeb",
         "buildah": '[ "$1" != push ] || touch "$(echo "$3" | cut -d: -f2)"'}


def find(pattern, file):
    """Returns the group of the pattern's only match in a file of the repository."""
    (found,) = re.findall(pattern, (ROOT / file).read_text("utf-8"), re.MULTILINE)
    return found


def run(*command, **variables):
    return subprocess.run(command, check=False, cwd=ROOT, env={**os.environ, **variables},
                          text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)


VERSION = find(r"^project\(ticketd VERSION (\S+)", "CMakeLists.txt")


class Release(unittest.TestCase):
    def setUp(self):
        self.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, self.directory)

    def test_actionlint_accepts_the_workflows_and_finds_a_mistake(self):
        require("actionlint", "actionlint")
        done = run("actionlint", *WORKFLOW.parent.iterdir())
        self.assertEqual((0, ""), (done.returncode, done.stdout))
        wrong = self.directory / "wrong.yml"
        wrong.write_text(WORKFLOW.read_text("utf-8").replace("matrix.debian", "matrix.os"), "utf-8")
        self.assertIn('property "os" is not defined', run("actionlint", wrong).stdout)

    def run_job(self, job, tag):
        """Runs the commands of a job in a new checkout. Returns that, or None if one fails."""
        checkout = Path(tempfile.mkdtemp(dir=self.directory))
        scripts = shutil.copytree(ROOT / "scripts", checkout / "scripts")
        shutil.copy(ROOT / "CMakeLists.txt", checkout)
        for name, command in TOOLS.items():
            (scripts / name).write_text(f"#!/bin/sh\n{command}\n", "ascii")
            (scripts / name).chmod(0o755)
        commands = "\n".join(['cd "$0"', *re.findall(r"\brun: (.*)", job)])
        done = run("bash", "-ec", commands, checkout, GITHUB_REF_NAME=tag, TICKETD_DIST="",
                   PATH=f"{scripts}:{os.environ['PATH']}")
        return checkout if done.returncode == 0 else None

    def test_each_job_uploads_what_it_builds_and_none_succeeds_with_a_wrong_tag(self):
        jobs = dict(re.findall(r"(?m)^  (\w+):\n((?:    .*\n)+)",
                               WORKFLOW.read_text("utf-8").partition("\njobs:")[2]))
        refusing = {name for name, job in jobs.items() if not self.run_job(job, "v0.1.0")}
        kinds = set()
        for name, job in jobs.items():
            self.assertTrue(refusing & {name, *re.findall(r"needs: (\w+)", job)}, name)
            self.assertIsNotNone(checkout := self.run_job(job, f"v{VERSION}"), name)
            uploaded = {path for pattern in re.findall(r"\bbuild/[^\s,]+", job)
                        for path in checkout.glob(pattern)}
            for file in checkout.glob("build/*/*"):
                self.assertTrue(uploaded & {file, file.parent}, file)
                kinds.add(file.suffix)
        self.assertEqual({".tgz", ".gz", ".deb", ".ddeb", ".tar"}, kinds)

    def test_a_tag_is_refused_unless_it_names_the_version(self):
        self.assertEqual(0, run("scripts/release", "check", f"v{VERSION}").returncode)
        for tag in ("v0.1.0", f"v{VERSION}1", VERSION, ""):
            done = run("scripts/release", "check", tag)
            self.assertEqual(1, done.returncode, tag)
            self.assertIn(f"tag v{VERSION}", done.stdout)

    def test_the_packaged_chart_and_its_image_have_the_version_of_the_program(self):
        require("helm", "helm")
        done = run("scripts/release", "chart", TICKETD_DIST=str(self.directory))
        self.assertEqual(0, done.returncode, done.stdout)
        chart = self.directory / f"ticketd-{VERSION}.tgz"
        self.assertEqual([chart], list(self.directory.iterdir()))
        with tarfile.open(chart) as archive:
            self.assertIn(f"\nappVersion: {VERSION}\n",
                          archive.extractfile("ticketd/Chart.yaml").read().decode())
        rendered = run("helm", "template", chart).stdout
        self.assertEqual({f"ticketd:{VERSION}"}, set(re.findall(r'image: "?([^"\s]+)', rendered)))

    def test_the_libraries_and_the_api_have_the_version_of_the_program(self):
        for file in ("clients/node/package.json", "clients/python/pyproject.toml",
                     "http/openapi.json"):
            self.assertEqual(VERSION, find(r'^ *"?version(?:":| =) "(.*)"', file), file)

    def test_the_table_of_releases_has_this_version_and_its_formats(self):
        # Between releases, a row "later builds" above this version has the newer formats.
        row = (rf"---\|\n(?=(?:\| later builds.*\n)?\| `{re.escape(VERSION)}`)"
               r"\|[^|]*\| (\d+) \| (\d+) \|")
        formats = find(row, "docs/upgrading.md")
        self.assertEqual((find(r"kNewestLogFormat = (\d+)", "raft/log_format.h"),
                          find(r"kProtocolVersion = (\d+)", "net/wire/protocol_version.h")),
                         formats)

    def test_the_table_of_releases_has_the_version_that_each_released_program_prints(self):
        rows = re.findall(r"^\| (`\d.*?) \|", (ROOT / "docs/upgrading.md").read_text("utf-8"),
                          re.MULTILINE)
        for index, name in enumerate(releases.NAMES):
            printed = run(releases.unpack_program(name, self.directory), "--version").stdout
            self.assertIn(f"`{printed.split()[1]}`", rows[-1 - index])


if __name__ == "__main__":
    unittest.main()
