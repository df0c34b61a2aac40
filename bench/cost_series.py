"""The table `series` of bench/cost: a series beside a plain sequence, at users' rates."""

import argparse
import contextlib
import csv
import os
import statistics
import subprocess
import time
from pathlib import Path
from typing import Any

import usage
from clusters import Cluster
from records import SERIES, Records, room_for
from servers import Failed
from tables import say, show

PLAIN = ("--sequence", "plain")
LOW_RATE = 100
# The size of the database that is filled until it refuses numbers, for each million of --filled.
FULL_MIB = 100


def run(cluster: Cluster, kind: tuple[str, ...], clients: int, *more: Any) -> Any:
    return cluster.bench(*kind, "--clients", clients, "--warmup", 0, *more, strict=False)


def one_client(given: argparse.Namespace, cluster: Cluster) -> list[list[str]]:
    shares, delays = [], []
    for _ in range(given.rounds or 5):
        plain, series = (run(cluster, kind, 1, "--time", given.seconds)
                         for kind in (PLAIN, SERIES.options))
        shares.append(series["operations_per_second"] / plain["operations_per_second"])
        delays.append(series["latency_us"]["p99"] / plain["latency_us"]["p99"])
    share, delay = statistics.median(shares), statistics.median(delays)
    return [["One client: rate, as a share of the plain one", f"{share:.2f}"],
            ["One client: 99th percentile, times the plain one", f"{delay:.1f}"]]


def low_rate(given: argparse.Namespace, records: Records) -> list[str]:
    def written_kb(kind: tuple[str, ...]) -> float:
        records.wait_until_idle()
        written = records.cluster.count_writes()
        found = run(records.cluster, kind, 1, "--rate", LOW_RATE, "--time", 4 * given.seconds)
        return written() / int(found["operations"]) / 1000
    plain, series = written_kb(PLAIN), written_kb(SERIES.options)
    return [f"kB that a node writes for a number, at {LOW_RATE} per second (plain: {plain:.1f})",
            f"{series:.1f}"]


def many_clients(given: argparse.Namespace, records: Records, pipeline: int) -> list[str]:
    """The speed of a machine drifts, so the plain rate is measured before and after."""
    def plain_rate() -> float:
        found = run(records.cluster, PLAIN, 64, "--pipeline", pipeline, "--time", given.seconds)
        return float(found["operations_per_second"])
    before = plain_rate()
    rate = records.measure(64, pipeline, cycles=1)["operations_per_second"]
    pipelines = f" with pipelines of {pipeline}" if pipeline > 1 else ""
    return [f"64 clients{pipelines}, as a share of the plain rate",
            f"{2 * rate / (before + plain_rate()):.2f}"]


def usage_of(cluster: Cluster, output: Path, *words: str) -> tuple[float, int]:
    """Runs a command for series. Returns its processor time in µs, and its memory in bytes."""
    command = [str(cluster.binary), "series", *words, "--peer", cluster.peer[cluster.leader()]]
    with open(output, "wb") as file, subprocess.Popen(command, stdout=file) as process:
        _, status, used = os.wait4(process.pid, 0)
    if status != 0:
        raise Failed(f"`series {words[0]}` has failed")
    return (used.ru_utime + used.ru_stime) * 1e6, used.ru_maxrss * 1024


def commands(records: Records) -> list[list[str]]:
    cluster, lines = records.cluster, records.count()
    register, own = cluster.directory / "register.csv", cluster.directory / "list.csv"
    listing_us, _ = usage_of(cluster, register, "list", "a", "--csv")
    with (open(register, encoding="utf-8-sig", newline="") as rows,
          open(own, "w", encoding="utf-8") as file):
        file.writelines(f"{row['reference']},{row['text']}\n" for row in csv.DictReader(rows))
    _, check_bytes = usage_of(cluster, cluster.directory / "report", "check", "a", str(own))
    return [["`series list --csv`: µs of the command's processor time for a line",
             f"{listing_us / lines:.1f}"],
            ["`series check`: bytes of memory for a line", f"{check_bytes / lines:.0f}"]]


def room(given: argparse.Namespace, directory: Path) -> list[str]:
    size_mib = max(10, FULL_MIB * given.filled // 1_000_000)
    with given.cluster(directory / "full", node_options=("--db-size", size_mib)) as cluster:
        records = Records(cluster, SERIES, given.cycle)
        count, step = -1, ("--pipeline", 16, "--requests", size_mib * 200)
        # A refusal may end when the nodes have merged their changes, and compacted their logs.
        while count < (count := records.count()):
            with contextlib.suppress(Failed):  # the load fails if it gets no number at all
                while not any(run(cluster, SERIES.options, 64, *step)["failures"].values()):
                    pass
            records.wait_until_idle()
            time.sleep(given.seconds / 2)
    return ["Bytes of `--db-size` for a document whose reference is a UUID",
            f"{size_mib * usage.MIB / count:.0f}"]


def cost_of_series(given: argparse.Namespace, directory: Path) -> None:
    options = room_for(given.filled + 4 * given.cycle * SERIES.cycle)
    with given.cluster(directory / "series", node_options=options) as cluster:
        records = Records(cluster, SERIES, given.cycle)
        say(f"series: filling up to {given.filled:,}")
        records.fill(given.filled)
        say("series: commands, and low rates")
        of_commands = commands(records)
        rows = [*one_client(given, cluster), low_rate(given, records)]
        say("series: 64 clients")
        rows += [many_clients(given, records, pipeline) for pipeline in (1, 16)]
    say("series: until the database is full")
    show(given, f"A series with {given.filled:,} references or more", ["", "Result"],
         [*rows, room(given, directory), *of_commands])
