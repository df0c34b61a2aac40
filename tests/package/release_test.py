#!/usr/bin/python3
# ctest: long
"""The workflows are valid, and all parts of a release have the same version."""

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

# pylint: disable=import-error,wrong-import-position
import releases
from support.offline import offline, require_package_managers
from support.packages import require
from support.tiers import tier

WORKFLOW = ROOT / ".github/workflows/release.yml"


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

    def test_the_packaged_libraries_can_be_installed_and_have_all_their_files(self):
        require_package_managers()
        script = f"""
            TICKETD_DIST=$HOME/dist scripts/release libraries
            cd
            python3 -m pip install --target site dist/ticketd-{VERSION}-py3-none-any.whl
            diff -r -x __pycache__ site/ticketd "$OLDPWD/clients/python/ticketd"
            npm install --prefix . ./dist/ticketd-node-{VERSION}.tgz
            diff -r node_modules/ticketd/clients/node "$OLDPWD/clients/node"
            node -e 'new (require("ticketd").Client)(); require.resolve("ticketd/guard.sql")'
            tar -xf dist/ticketd-go-{VERSION}.tar.gz
            diff -r -x LICENSE ticketd-go-{VERSION} "$OLDPWD/clients/go"
            python3 -m zipfile -e dist/ticketd-{VERSION}.jar jar
            diff jar/META-INF/maven/ticketd/ticketd/pom.xml "$OLDPWD/clients/java/pom.xml"
            java --module-path dist/ticketd-{VERSION}.jar -d ticketd | grep 'exports ticketd'
            python3 -m zipfile -e dist/ticketd-{VERSION}-sources.jar sources
            diff -r -x META-INF sources "$OLDPWD/clients/java/src/main/java"
            for folder in node_modules/ticketd ticketd-go-{VERSION} jar/META-INF sources/META-INF
            do diff $folder/LICENSE "$OLDPWD"; done"""
        done = run("bash", "-ec", script, **offline(self.directory))
        self.assertEqual(0, done.returncode, done.stdout)

    def test_the_libraries_and_the_api_have_the_version_of_the_program(self):
        for file in ("clients/node/package.json", "clients/python/pyproject.toml",
                     "package.json", "http/openapi.json"):
            self.assertEqual(VERSION, find(r'^ *"?version(?:":| =) "(.*)"', file), file)
        self.assertEqual(VERSION, find(r"^  <version>(.*)<", "clients/java/pom.xml"))

    def test_the_table_of_releases_has_this_version_and_its_formats(self):
        # Between releases, a row "later builds" above this version has the newer formats.
        row = (rf"---\|\n(?=(?:\| later builds.*\n)?\| `{re.escape(VERSION)}`)"
               r"\|[^|]*\| (\d+) \| (\d+) \|")
        formats = find(row, "docs/operating/upgrading.md")
        self.assertEqual((find(r"kNewestLogFormat = (\d+)", "raft/log_format.h"),
                          find(r"kProtocolVersion = (\d+)", "net/wire/protocol_version.h")),
                         formats)

    @tier("gate")
    def test_the_table_of_releases_has_the_version_that_the_last_release_prints(self):
        rows = re.findall(r"^\| (`\d.*?) \|",
                          (ROOT / "docs/operating/upgrading.md").read_text("utf-8"),
                          re.MULTILINE)
        printed = run(releases.last_program(), "--version").stdout
        self.assertIn(f"`{printed.split()[1]}`", rows[-len(releases.NAMES)])


if __name__ == "__main__":
    unittest.main()
