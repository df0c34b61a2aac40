#!/usr/bin/python3
# ctest: long
"""The Debian package that `cpack` creates passes lintian and is reproducible."""

import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/process"))

from support.packages import require  # pylint: disable=import-error,wrong-import-position

BUILD = Path(os.environ.get("TICKETD", ROOT / "build/release/ticketd")).resolve().parent


def make(directory: Path) -> Path:
    """Creates the package in `directory` and returns its path."""
    subprocess.run(["cpack", "--config", BUILD / "CPackConfig.cmake", "-B", directory], check=True,
                   capture_output=True, env={**os.environ, "SOURCE_DATE_EPOCH": "1790000000"})
    package, = directory.glob("ticketd_*.deb")
    return package


class Package(unittest.TestCase):
    directory: Path
    package: Path

    @classmethod
    def setUpClass(cls) -> None:
        cls.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        cls.addClassCleanup(shutil.rmtree, cls.directory)
        cls.package = make(cls.directory / "first")

    def complaints(self, package: Path) -> str:
        """Returns what lintian prints. Its temporary files go to the test's directory."""
        done = subprocess.run(["lintian", "--allow-root", "--fail-on", "none", package], check=True,
                              env={**os.environ, "TMPDIR": str(self.directory)},
                              capture_output=True, text=True)
        return done.stdout

    def test_lintian_accepts_the_package(self) -> None:
        require("lintian", "lintian")
        self.assertEqual("", self.complaints(self.package))
        # Makes sure that lintian works: it must complain about a package without a copyright file.
        tree = self.directory / "tree"
        subprocess.run(["dpkg-deb", "-R", self.package, tree], check=True)
        (tree / "usr/share/doc/ticketd/copyright").unlink()
        shutil.rmtree(tree / "usr/bin")  # takes long to pack and check
        worse = self.directory / "worse.deb"
        subprocess.run(["dpkg-deb", "-Zgzip", "-b", tree, worse], check=True, capture_output=True)
        self.assertIn("no-copyright-file", self.complaints(worse))

    def test_no_package_is_made_if_its_dependencies_cannot_be_determined(self) -> None:
        programs = self.directory / "bin"
        programs.mkdir()
        for program in Path("/usr/bin").iterdir():
            if program.name != "dpkg-shlibdeps":
                (programs / program.name).symlink_to(program)
        done = subprocess.run(
            ["cpack", "--config", BUILD / "CPackConfig.cmake", "-B", self.directory / "none",
             "-D", "CMAKE_IGNORE_PATH=/usr/bin;/bin"],
            env={"PATH": str(programs)}, check=False, capture_output=True, text=True)
        self.assertNotEqual(0, done.returncode)
        self.assertIn("install dpkg-dev", done.stderr)

    def test_the_packaged_program_is_hardened(self) -> None:
        if "CMAKE_BUILD_TYPE:STRING=Debug" in (BUILD / "CMakeCache.txt").read_text("utf-8"):
            self.skipTest("only optimized builds are hardened")
        tree = self.directory / "files"
        subprocess.run(["dpkg-deb", "-x", self.package, tree], check=True)
        shown = subprocess.run(["readelf", "-Wld", "--dyn-syms", tree / "usr/bin/ticketd"],
                               check=True, capture_output=True, text=True).stdout
        self.assertEqual([], [mark for mark in (" PIE", "GNU_RELRO", "BIND_NOW", "__stack_chk_fail",
                                                "printf_chk") if mark not in shown])

    def test_the_package_is_reproducible(self) -> None:
        again = make(self.directory / "second")
        self.assertEqual(self.package.read_bytes(), again.read_bytes())


if __name__ == "__main__":
    unittest.main()
