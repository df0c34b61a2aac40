"""The table `series` of bench/cost: a series beside a plain sequence, at the rates of most users."""

import argparse
import csv
import os
import resource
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
    return [["One client: rate, as a share of the plain one", f"{statistics.median(shares):.2f}"],
            ["One client: 99th percentile, times the plain one", f"{statistics.median(delays):.1f}"]]


def low_rate(given: argparse.Namespace, records: Records) -> list[str]:
    def written_kb(kind: tuple[str, ...]) -> float:
        records.wait_until_idle()
        written = usage.Writes(records.cluster.pids)
        found = run(records.cluster, kind, 1, "--rate", LOW_RATE, "--time", 4 * given.seconds)
        return written.most() / int(found["operations"]) / 1000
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


def usage_of(cluster: Cluster, output: Path, *words: str | Path) -> resource.struct_rusage:
    """Runs a command for series, and returns what it has used."""
    command = [cluster.binary, "series", *words, "--peer", cluster.peer[cluster.leader()]]
    with open(output, "wb") as file, subprocess.Popen(command, stdout=file) as process:
        _, status, used = os.wait4(process.pid, 0)
    if status != 0:
        raise Failed(f"`series {words[0]}` has failed")
    return used


def commands(records: Records) -> list[list[str]]:
    cluster, lines = records.cluster, records.count()
    register, own = cluster.directory / "register.csv", cluster.directory / "list.csv"
    listed = usage_of(cluster, register, "list", "a", "--csv")
    with (open(register, encoding="utf-8-sig", newline="") as rows,
          open(own, "w", encoding="utf-8") as file):
        file.writelines(f"{row['reference']},{row['text']}\n" for row in csv.DictReader(rows))
    checked = usage_of(cluster, cluster.directory / "report", "check", "a", own)
    return [["`series list --csv`: µs of the command's processor time for a line",
             f"{(listed.ru_utime + listed.ru_stime) * 1e6 / lines:.1f}"],
            ["`series check`: bytes of memory for a line", f"{checked.ru_maxrss * 1024 / lines:.0f}"]]


def room(given: argparse.Namespace, directory: Path) -> list[str]:
    size_mib = max(1, FULL_MIB * given.filled // 1_000_000)
    with given.cluster(directory / "full", node_options=("--db-size", size_mib)) as cluster:
        records = Records(cluster, SERIES, given.cycle)
        count, step = -1, size_mib * 200
        # A refusal may end when the nodes have merged their changes, and compacted their logs.
        while count < (count := records.count()):
            try:
                while not any(records.take(64, 16, "--requests", step)["failures"].values()):
                    pass
            except Failed:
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
    show(given, f"A series with {given.filled:,} references or more, on three nodes", ["", "Result"],
         [*rows, room(given, directory), *of_commands])
