"""Looks for a planted bug in the programs that planted_build.py has built.

A finder has a fixed list of cases: seeds, or the cases of a test. A case finds a bug if it fails
with the bug and passes without it.
"""

import functools
import os
import re
import subprocess
import sys
import tempfile
from pathlib import Path
from typing import NamedTuple

from bugs.bug import Bug
from planted_bugs import ROOT
from planted_build import PROGRAMS
from planted_switches import VARIABLE

SIMULATOR_SEEDS = 1000
HARNESS_SEEDS = 15
# A case that takes this long hangs. Process tests end themselves earlier, to stop their nodes.
LIMIT_S = 600
ENVIRONMENT = {"TICKETD": str(PROGRAMS / "ticketd"), "TICKETD_TEST_LIMIT_S": str(LIMIT_S - 60),
               "TICKETD_TEST_SEED": "1"}

LIST_PROCESS_CASES = """import sys, unittest
for suite in unittest.defaultTestLoader.loadTestsFromModule(__import__(sys.argv[1])):
    for case in suite:
        print(case.id().partition(".")[2])"""
MESSAGE = re.compile(r"(?m)^(?:seed \d+: |[\w.]+Error: |- |\S+:\d+: )(.+)")

Command = tuple[str | Path, ...]


class Result(NamedTuple):
    case: str  # empty if the bug was missed
    message: str


def targets(finder: str) -> set[str]:
    """Returns the build targets that the finder runs."""
    if finder == "harness":
        return {"ticketd", "ticketd-shim", "ticketd-jepsen"}
    if finder.endswith(".py"):
        return {"ticketd", "ticketd-shim"}
    return {finder if finder.startswith("test_") else "ticketd-sim"}


@functools.cache
def cases_of_test(test: str) -> dict[str, Command]:
    path = ROOT / test
    if path.suffix == ".txt":
        return {"scenario": (PROGRAMS / "ticketd-sim", "--scenario", path)}
    if path.suffix == ".py":
        names = subprocess.check_output([sys.executable, "-c", LIST_PROCESS_CASES, path.stem],
                                        cwd=path.parent, env=os.environ | ENVIRONMENT, text=True)
        return {name: (sys.executable, path, "--failfast", name) for name in names.split()}
    program = max(PROGRAMS.rglob(test), key=os.path.getmtime)
    names = subprocess.check_output([program, "--list-test-cases"], text=True)
    return {name: (program, "--abort-after=1", "--test-case=" + re.sub(r"[,\\]", "?", name))
            for name in re.split(r"(?m)^=+\n", names)[1].splitlines()}


def cases(bug: Bug, finder: str) -> dict[str, Command]:
    """Returns the command of each case."""
    def with_seeds(count: int, *command: str | Path) -> dict[str, Command]:
        return {f"seed {seed}": (*command, "--seed", str(seed)) for seed in range(1, count + 1)}

    if finder == "seeds":
        # Short runs find more bugs per second.
        length = () if "--operations" in bug.options else ("--operations", "300")
        return with_seeds(SIMULATOR_SEEDS, PROGRAMS / "ticketd-sim", *length, *bug.options)
    if finder == "harness":
        # Use many clients, so that some keep sending while others wait for dead nodes.
        clients = () if "--clients" in bug.harness else ("--clients", "1500")
        return with_seeds(HARNESS_SEEDS, PROGRAMS / "ticketd-jepsen", "run", "--ticketd",
                          PROGRAMS / "ticketd", "--results", "results", "--time", "20",
                          "--rate", "600", "--network", "auto", *clients, *bug.harness)
    return cases_of_test(finder)


@functools.cache
def failure(command: Command, bug_name: str) -> str:
    """Runs the command with one bug, or with none. Returns why it failed, or "" if it passed."""
    with tempfile.TemporaryDirectory() as directory:
        try:
            run = subprocess.run(command, env=os.environ | ENVIRONMENT | {VARIABLE: bug_name},
                                 cwd=directory, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                 text=True, errors="replace", timeout=LIMIT_S, check=False)
        except subprocess.TimeoutExpired:
            return f"no end after {LIMIT_S} s"
    if run.returncode == 0:
        return ""
    message = MESSAGE.search(run.stdout)
    return message[1][:160] if message else f"exit code {run.returncode}: {run.stdout[-160:]!r}"


def look(bug_name: str, commands: dict[str, Command], hint: str) -> Result:
    """Runs cases until one fails, beginning with `hint`."""
    for case in sorted(commands, key=lambda each: each != hint):
        if message := failure(commands[case], bug_name):
            if anyway := failure(commands[case], ""):
                return Result("", f"{case} also fails without the bug: {anyway}")
            return Result(case, message)
    return Result("", f"all {len(commands)} cases pass or are skipped")
