"""Runs a Python test for CTest: only its cases of one tier, and with a line for each skipped case,
which scripts/test counts. A case fails if it lacks a package that scripts/setup installs.

Usage: run_cases.py TIER TIERS FILE [ARGUMENT...]

TIERS are all tiers in which CTest runs the file, with commas. The first is for unmarked cases.
"""

import re
import runpy
import sys
import unittest
from collections.abc import Iterator
from pathlib import Path


def cases_in(suite: unittest.TestSuite) -> Iterator[unittest.TestCase]:
    for each in suite:
        yield from cases_in(each) if isinstance(each, unittest.TestSuite) else [each]


def tier_of(case: unittest.TestCase, default: str) -> str:
    """Reads the marks of process/support/tiers.py."""
    method = getattr(case, case.id().rpartition(".")[2], None)
    return getattr(method, "tier", getattr(case, "tier", default))


def affected(skipped: str, cases: list[unittest.TestCase]) -> list[str]:
    """Returns the names of skipped cases. A fixture stands for all cases of its class or file."""
    fixture = re.fullmatch(r"setUp\w+ \((.*)\)", skipped)
    if not fixture:
        return [skipped]
    return [case.id() for case in cases if case.id().startswith(f"{fixture[1]}.")]


def main() -> None:
    _, tier, listed, *sys.argv = sys.argv
    tiers = listed.split(",")

    class Runner(unittest.TextTestRunner):  # pylint: disable=too-few-public-methods
        def run(self, test: unittest.TestSuite) -> unittest.TestResult:
            if lost := [each for each in cases_in(test) if tier_of(each, tiers[0]) not in tiers]:
                sys.exit(f"no test runs {lost[0]}: list_tests.py has not found its mark")
            cases = [case for case in cases_in(test) if tier_of(case, tiers[0]) == tier]
            if not cases:
                sys.exit(f"{sys.argv[0]} has no case in the tier {tier}")
            try:
                result = super().run(unittest.TestSuite(cases))
            except SystemExit as early:
                raise AssertionError("a fixture has ended the test") from early
            is_good = result.wasSuccessful()
            for skipped, reason in result.skipped:
                lacks_package = reason.endswith("run scripts/setup")
                is_good &= not lacks_package
                for name in affected(skipped.id(), cases):
                    print(name, "FAILED:" if lacks_package else "SKIPPED:", *reason.split())
            sys.exit(0 if is_good else 1)  # some Pythons would fail if all cases are skipped

    unittest.runner.TextTestRunner = Runner
    sys.path[0] = str(Path(sys.argv[0]).parent)
    runpy.run_path(sys.argv[0], run_name="__main__")


if __name__ == "__main__":
    main()
