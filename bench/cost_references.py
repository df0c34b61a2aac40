"""The table `references` of bench/cost: a series that grows to millions of references."""

import argparse
import time
from pathlib import Path
from typing import Any

import usage
from cost_damage import cost_of_damage
from records import APPLIED, DEFERRED, SERIES, Records, room_for
from servers import http, wait_until
from tables import say, show

CLIENTS = 64


def restart_under_load(records: Records) -> tuple[float, float]:
    """Kills the leader under load, and starts it again. Returns the seconds from the kill until the
    node has applied all that it had before and answers a linearizable read. Also returns the bytes
    that were deferred just before the kill."""
    cluster = records.cluster
    records.wait_until_idle()
    records.add(records.cycle)  # a node has most to read at the end of a cycle
    count = records.count()
    with cluster.loaded(*SERIES.options, "--clients", CLIENTS):
        wait_until(lambda: records.count() > count + CLIENTS, "the load to begin")
        leader = cluster.leader()
        deferred = cluster.metric(leader, DEFERRED)
        applied = cluster.metric(leader, APPLIED)
        killed_at = time.monotonic()
        cluster.kill_and_restart(leader)
        wait_until(lambda: cluster.metric(leader, APPLIED) >= applied and
                   http(cluster.http[leader], "/series"), "the restarted node to serve")
        return time.monotonic() - killed_at, deferred


def rate_row(count: int, found: Any, empty: Any) -> list[str]:
    rate = found["operations_per_second"]
    return [f"{count:,}", f"{rate:,.0f}", f"{rate / empty['operations_per_second']:.2f}",
            f"{found['latency_us']['p99'] / 1000:.1f}", str(sum(found["failures"].values())),
            f"{found['written_bytes']:,.0f}"]


def show_memory(given: argparse.Namespace, end: str, peaks_kib: list[int]) -> None:
    show(given, f"The most memory of each node, from the empty series to {end}",
         ["Node", "its own MiB"],
         [[str(node), f"{kib / 1024:.0f}"] for node, kib in enumerate(peaks_kib, 1)])


def cost_by_references(given: argparse.Namespace, directory: Path) -> None:
    rounds = given.rounds or 3
    options = room_for(given.references + (4 + 2 * rounds) * given.cycle * SERIES.cycle)
    with (given.cluster(directory / "references", node_options=options) as cluster,
          usage.peak_memory(cluster.pids) as peaks_kib):
        records = Records(cluster, SERIES, given.cycle)
        say("references: an empty series")
        empty = records.measure(CLIENTS, 1, cycles=1)
        say(f"references: filling up to {given.references:,}")
        records.fill(given.references)
        count = records.count()
        say(f"references: a series with {count:,}")
        full = records.measure(CLIENTS, 1, cycles=1)
        show(given, f"Three nodes and {CLIENTS} clients, by the references of the series",
             ["References at the start", "numbers/s", "ratio", "p99 ms", "failed requests",
              "bytes per number"], [rate_row(0, empty, empty), rate_row(count, full, empty)])
        rows = []
        for turn in range(rounds):
            say(f"references: restart {turn + 1} of {rounds}")
            seconds, deferred = restart_under_load(records)
            rows.append([f"{records.count():,}", f"{deferred / usage.MIB:.0f}", f"{seconds:.2f}"])
        show(given, "The leader is killed under load, and started again",
             ["References", "deferred MiB", "seconds until it serves"], rows)
        records.wait_until_idle()
        show_memory(given, "the last restart", peaks_kib)
        cost_of_damage(given, cluster)
        show_memory(given, "the end of the repair", peaks_kib)
