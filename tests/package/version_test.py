#!/usr/bin/python3
# ctest: sanitizers
"""The version is derived from git tags, and written only when it changes."""

import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class Version(unittest.TestCase):
    def setUp(self) -> None:
        self.clone = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, self.clone)
        self.output = self.clone / "version.cpp"

    def git(self, *arguments: str) -> None:
        """Runs git in the clone."""
        subprocess.run(["git", "-c", "user.name=t", "-c", "user.email=t@t.example", *arguments],
                       cwd=self.clone, check=True, capture_output=True)

    def commit(self) -> None:
        """Creates an empty commit."""
        self.git("commit", "--allow-empty", "-m", "x")

    def described(self) -> str:
        """Returns the version that a build would have."""
        subprocess.run(["cmake", f"-DSOURCE={self.clone}", "-DVERSION=0.1.0",
                        f"-DOUTPUT={self.output}", "-P", ROOT / "cmake/DescribeVersion.cmake"],
                       check=True)
        found = re.search(r'"(.*)"', self.output.read_text("utf-8"))
        assert found
        return found[1]

    def test_the_version_counts_all_commits_if_there_is_no_tag(self) -> None:
        self.assertEqual("0.1.0", self.described(), "without a clone")
        self.git("init")
        self.assertEqual("0.1.0", self.described(), "without a commit")
        self.commit()
        self.git("tag", "other")
        self.assertRegex(self.described(), r"\A0\.1\.0\+1\.g[0-9a-f]+\Z")
        self.commit()
        self.assertRegex(self.described(), r"\A0\.1\.0\+2\.g[0-9a-f]+\Z")

    def test_the_version_has_no_commit_count_in_a_shallow_clone(self) -> None:
        self.git("init", "origin")
        for _ in range(2):
            self.git("-C", "origin", "commit", "--allow-empty", "-m", "x")
        self.git("clone", "--depth", "1", f"file://{self.clone}/origin", "shallow")
        self.clone /= "shallow"
        self.assertEqual("0.1.0", self.described())

    def test_the_version_counts_the_commits_after_the_tag(self) -> None:
        self.git("init")
        (self.clone / "file").touch()
        self.git("add", "file")
        self.commit()
        self.git("tag", "v1.2.0")
        self.assertEqual("1.2.0", self.described())
        (self.clone / "file").write_text("changed", "utf-8")
        self.assertEqual("1.2.0+dirty", self.described())
        self.commit()
        self.assertRegex(self.described(), r"\A1\.2\.0\+1\.g[0-9a-f]+\.dirty\Z")
        self.git("checkout", "file")
        self.assertRegex(self.described(), r"\A1\.2\.0\+1\.g[0-9a-f]+\Z")
        self.git("tag", "v1.3.0-rc1")
        self.assertEqual("1.3.0-rc1", self.described())

    def packaged(self) -> str:
        """Returns the version that the Debian package of a build would have."""
        program, script = self.clone / "ticketd", self.clone / "print.cmake"
        program.write_text(f"#!/bin/sh\necho ticketd {self.described()}\n", "utf-8")
        program.chmod(0o755)
        script.write_text(f'include("{ROOT}/package/debian/identity.cmake")\n'
                          "message(${CPACK_PACKAGE_VERSION})\n", "utf-8")
        return subprocess.run(
            ["cmake", f"-DCPACK_TICKETD={program}", f"-DCPACK_TICKETD_SOURCE={self.clone}", "-P",
             script], check=True, capture_output=True, text=True).stderr.strip()

    @unittest.skipUnless(shutil.which("dpkg-shlibdeps"), "needs dpkg-dev")
    def test_packages_from_before_at_and_after_the_first_tag_upgrade_each_other(self) -> None:
        self.git("init")
        self.commit()
        before = self.packaged()
        self.git("tag", "v0.1.0")
        self.assertEqual("0.1.0", self.packaged())
        self.commit()
        for older, newer in ((before, "0.1.0"), ("0.1.0", self.packaged())):
            subprocess.run(["dpkg", "--compare-versions", older, "lt", newer], check=True)

    def test_the_version_file_is_not_written_again_if_the_version_is_unchanged(self) -> None:
        self.described()
        before = self.output.stat().st_mtime_ns
        self.described()
        self.assertEqual(before, self.output.stat().st_mtime_ns)


if __name__ == "__main__":
    unittest.main()
