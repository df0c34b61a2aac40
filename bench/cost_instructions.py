"""The table `instructions` of bench/cost. Callgrind needs no hardware counters, which many virtual
machines lack. It does not see the kernel."""

import argparse
import shutil
import subprocess
from pathlib import Path

from tables import say, show

# Clients, pipeline, sequences, and requests to count.
LOADS = [(64, 1, 1, 6400), (64, 64, 1, 81_920), (64, 64, 100, 81_920)]


def cost_in_instructions(given: argparse.Namespace, directory: Path) -> None:
    if not shutil.which("valgrind"):
        say("not counting instructions: install the package valgrind")
        return
    profile = directory / "callgrind"
    # Callgrind makes requests slow, and logging them would be counted.
    node = given.cluster(directory / "instructions", 1, ("--slow-request", 60_000))
    node.launcher = ("valgrind", "--tool=callgrind", f"--callgrind-out-file={profile}")

    def tell_callgrind(command: str) -> None:
        subprocess.run(["vgdb", f"--pid={node.pids[0]}", command], capture_output=True, check=True)

    rows = []
    with node:
        for dump, (clients, pipeline, sequences, requests) in enumerate(LOADS, start=1):
            say(f"instructions: {clients} clients, pipeline {pipeline}, {sequences} sequences")
            load = ["--clients", clients, "--pipeline", pipeline, "--warmup", 0,
                    *(["--sequence", "k", "--keys", sequences] if sequences > 1 else [])]
            node.bench(*load, "--requests", requests // 10)
            tell_callgrind("zero")
            node.bench(*load, "--requests", requests)
            tell_callgrind("dump")
            total = int(profile.with_suffix(f".{dump}").read_bytes().rpartition(b"totals:")[2])
            rows.append([str(clients), str(pipeline), str(sequences), f"{total / requests:,.0f}"])
    show(given, "Instructions of a single node per ticket",
         ["Clients", "Pipeline", "Sequences", "instructions"], rows)
