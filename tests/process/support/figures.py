"""Figures that depend on the machine's speed. Tests only report them, and bench/limits compares
them with their limits."""

import os

# bench/limits collects the figures in this file.
_FILE = os.environ.get("TICKETD_TEST_FIGURES")

# Options for a cluster that must keep its leader on a busy machine. bench/limits checks that the
# default timeout is enough on a quiet one.
STEADY_LEADER = () if _FILE else ("--election-timeout", 5000)


def report(name, value):
    print(f"{name}: {value:.3g}", flush=True)
    if _FILE:
        with open(_FILE, "a", encoding="utf-8") as file:
            print(name, value, sep="\t", file=file)
