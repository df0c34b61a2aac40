#!/usr/bin/python3
"""All programs of a build run on a Debian 12 that lacks the compiler's own libraries. A machine
that has them in its search path would hide a program that needs them."""

import os
import re
import subprocess
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("TICKETD", ROOT / "build/release/ticketd")).resolve().parent
NEWEST_OF_DEBIAN_12 = {"GLIBCXX": (3, 4, 30), "CXXABI": (1, 3, 13), "GCC": (12, 0, 0)}


def too_new(program):
    """Returns the versions of symbols that a file needs, and Debian 12 lacks."""
    needs = subprocess.run(["readelf", "--version-info", program], check=False, text=True,
                           capture_output=True).stdout
    return [f"{name}_{version}"
            for name, version in re.findall(r"Name: (GLIBCXX|CXXABI|GCC)_([\d.]+) ", needs)
            if tuple(map(int, version.split("."))) > NEWEST_OF_DEBIAN_12[name]]


class Runtime(unittest.TestCase):
    def test_no_program_needs_a_newer_runtime(self):
        programs = [path for path in BUILD.rglob("*") if path.is_file() and os.access(path, os.X_OK)
                    and "CMakeFiles" not in path.parts]
        self.assertIn(BUILD / "ticketd", programs)
        self.assertEqual({}, {path: needs for path in programs if (needs := too_new(path))})

    def test_the_check_notices_a_program_that_does(self):
        program = BUILD / "CMakeFiles/needs_new_runtime"
        self.addCleanup(program.unlink)
        subprocess.run(["c++", "-xc++", "-", "-o", program], check=True, text=True,
                       input="#include <iostream>\nint main() { std::cout << 1; }")
        self.assertTrue(too_new(program))


if __name__ == "__main__":
    unittest.main()
