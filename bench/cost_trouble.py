"""What clients notice while one machine of three is in trouble, or all disks are slow.

The troubles and the clients are those of the process tests. Each cell is measured by a process of
its own, on a new cluster."""

import argparse
import json
import os
import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from servers import Failed, Ticketd
from tables import say, show

PROCESS_TESTS = Path(__file__).resolve().parents[1] / "tests/process"
ONE_MACHINE = ["killed", "frozen", "damaged", "flush-100ms", "flush-300ms", "flush-1000ms",
               "hung-disk", "stalled-checkpoint", "nearly-full", "full", "failing-writes",
               "starved-200ms", "starved-1000ms", "clock-behind", "clock-ahead", "cut-off",
               "cannot-send", "cannot-receive", "loss-30", "wrong-mtu", "thin-link", "delay-300ms",
               "no-new-connections"]
ALL_DISKS = ["all-250ms", "all-600ms", "all-1000ms"]
TROUBLES = ONE_MACHINE + ALL_DISKS
CASES = [(role, phase) for phase in ("serving", "repairing", "batches")
         for role in ("leader", "follower")]
ALL_DISKS_CASES = [("leader", "serving"), ("leader", "batches")]
CLUSTERS_AT_ONCE = 2
# Slow disks issue few numbers, so they are measured for this many times --seconds.
ALL_DISKS_FACTOR = 5
# The same goes for a stalled checkpoint, which holds batches back only once the next one is due.
LONG_TROUBLES = [*ALL_DISKS, "stalled-checkpoint"]


def shim_of(given: argparse.Namespace) -> Path:
    return Path(given.build, "libticketd-shim.so").resolve()


def run_trial(given: argparse.Namespace, directory: Path, cell: tuple[str, ...]) -> dict[str, Any]:
    say(f"trouble: {' '.join(cell)}")
    seconds = given.seconds * (ALL_DISKS_FACTOR if cell[0] in LONG_TROUBLES else 1)
    environment = {**os.environ, "PYTHONPATH": str(PROCESS_TESTS), "TICKETD": str(Ticketd.binary),
                   "TICKETD_TEST_SHIM": str(shim_of(given)), "TICKETD_TEST_TIMING": "1"}
    done = subprocess.run(
        [sys.executable, "-B", "-m", "support.trouble_trial", *cell, str(seconds), str(directory)],
        env=environment, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        say(f"trouble: {' '.join(cell)} failed:\n{done.stderr}")
        return {"wrong": []}
    result: dict[str, Any] = json.loads(done.stdout)
    if result["wrong"]:
        say(f"trouble: {' '.join(cell)}: {result['wrong'][0]}")
    if "skipped" in result:
        say(f"trouble: {' '.join(cell)} skipped: {result['skipped']}")
    return result


def wait_and_rate(result: dict[str, Any]) -> str:
    if "rate" not in result:
        return "skipped" if "skipped" in result else "failed"
    return f"{result['wait_s'] * 1000:,.0f} ({result['rate']:.{0 if result['rate'] > 10 else 1}f})"


def cost_of_trouble(given: argparse.Namespace, directory: Path) -> None:
    if given.protocol != "http":
        say("trouble: skipped, because its clients use HTTP")
        return
    if not shim_of(given).exists():
        raise Failed(f"needs the shim: cmake --build {given.build} --target ticketd-shim")
    cells = [(name, *case) for name in given.troubles
             for case in (CASES if name in ONE_MACHINE else ALL_DISKS_CASES)]
    with ThreadPoolExecutor(CLUSTERS_AT_ONCE) as pool:
        results = list(pool.map(lambda cell: run_trial(given, directory, cell), cells))
    one_machine, all_disks = [], []
    for name in given.troubles:
        found = [result for cell, result in zip(cells, results) if cell[0] == name]
        row = [name, *map(wait_and_rate, found), str(sum(len(each["wrong"]) for each in found))]
        if name in ONE_MACHINE:
            one_machine.append(row)
        else:
            all_disks.append([*row, str(sum(each.get("elections", 0) for each in found))])
    unit = "longest wait in ms (numbers/s)"
    if one_machine:
        show(given, f"One machine is in trouble for {given.seconds} s: {unit}",
             ["Trouble", *map(", ".join, CASES), "wrong answers"], one_machine)
    if all_disks:
        show(given, f"All disks are slow for {ALL_DISKS_FACTOR * given.seconds} s",
             ["Each flush", unit, "with batches", "wrong answers", "elections"], all_disks)
    if any(result["wrong"] or wait_and_rate(result) == "failed" for result in results):
        raise Failed("a client got a wrong answer, or a cluster did not recover")
