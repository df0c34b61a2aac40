"""Runs a test file as a program, and writes its results as JSON, for scripts/compatibility. Exits
with 0 if the file ran to its end, even if cases failed.

Usage: record_results.py RESULTS FILE [CASE...]
"""

import json
import re
import runpy
import sys
import unittest
from pathlib import Path


def name_of(test: unittest.TestCase) -> str:
    """Returns file.Class.case, also for a subtest. For a fixture, returns its class or file."""
    name = re.sub(r"^\w+ \((.*)\)$", r"\1", test.id()).split()[0]
    return re.sub(r"^(__main__|\w+_test)\b", Path(sys.argv[0]).stem.removesuffix("_test"), name)


def main() -> None:
    results, sys.argv = Path(sys.argv[1]), sys.argv[2:]
    passed: list[str] = []

    class Result(unittest.TextTestResult):
        def addSuccess(self, test: unittest.TestCase) -> None:
            super().addSuccess(test)
            passed.append(name_of(test))

        def printErrors(self) -> None:
            """The runner calls this after the last case, unless it was interrupted."""
            super().printErrors()
            results.write_text(json.dumps({
                "passed": passed,
                "skipped": [(name_of(test), reason) for test, reason in self.skipped],
                "failed": [(name_of(test), f"{test.id().partition(' ')[2]}\n{text}")
                           for test, text in self.failures + self.errors]}), "utf-8")
            sys.exit(0)

    unittest.TextTestRunner.resultclass = Result
    sys.path[0] = str(Path(sys.argv[0]).parent)
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
