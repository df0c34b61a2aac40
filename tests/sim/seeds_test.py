#!/usr/bin/python3
"""Runs the simulator with consecutive seeds, or with seeds that once found a bug.

Usage: seeds_test.py EXECUTABLE seeds COUNT AFTER [OPTION...]
       seeds_test.py EXECUTABLE mixes FILE COUNT_EACH AFTER
       seeds_test.py EXECUTABLE founding COUNT
       seeds_test.py EXECUTABLE regression FILE
       seeds_test.py EXECUTABLE usage
"""

import os
import re
import subprocess
import sys


def run(arguments):
    print("+", " ".join(arguments), flush=True)
    return subprocess.run(arguments, check=False).returncode


def seed_options(count, after=0):
    """Counts up from TICKETD_TEST_SEED. Skips the first `after` seeds, which other tests run."""
    first = int(os.environ.get("TICKETD_TEST_SEED", "1")) + int(after)
    return ["--seeds", f"{first}..{first + int(count) - 1}", "--jobs", "1", "--quiet"]


def founding(executable, count):
    return run([executable, "--founding", *seed_options(count)])


def seeds(executable, count, after, *options):
    command = [executable, *seed_options(count, after), *options]
    print("+", " ".join(command), flush=True)
    ran = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
    print(ran.stdout, flush=True)
    if ran.returncode == 0:
        runs = int(re.search(r"^runs (\d+) ", ran.stdout, re.M).group(1))
        few = int(re.search(r"\((\d+) with under 2000 operations\)", ran.stdout).group(1))
        assert few <= 1 + runs // 100, f"{few} of {runs} runs had too few operations"
    return ran.returncode


def options_in(path):
    """Returns the options on each line of the file. A line may end with a comment."""
    with open(path, encoding="utf-8") as lines:
        return [options for line in lines if (options := line.split("#")[0].split())]


def mixes(executable, path, count, after):
    return sum(seeds(executable, count, after, *mix) != 0 for mix in options_in(path))


def regression(executable, path):
    return sum(run([executable, "--quiet", *options]) != 0 for options in options_in(path))


def usage(executable):
    """Checks --help, wrong options, and that a seed gives the same run in two processes."""
    shown = subprocess.run([executable, "--help"], capture_output=True, text=True, check=True)
    assert "--seeds" in shown.stdout and "--shrink" in shown.stdout, shown.stdout
    for wrong in (["--sead", "1"], ["--seeds", "9..2"], ["--faults", "lightning"]):
        assert subprocess.run([executable, *wrong], capture_output=True,
                              check=False).returncode == 2, wrong
    command = [executable, "--seed", "7", "--operations", "300", "--time-ms", "30000"]
    traces = {re.search(r"trace (\w+)", subprocess.run(command, capture_output=True, text=True,
                                                       check=True).stdout).group(1)
              for _ in range(2)}
    assert len(traces) == 1, traces
    return 0


def main():
    executable, what, *rest = sys.argv[1:]
    tests = {test.__name__: test for test in (seeds, mixes, founding, regression, usage)}
    return tests[what](executable, *rest)


if __name__ == "__main__":
    sys.exit(main())
