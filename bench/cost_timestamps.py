"""The table `timestamps` of bench/cost: how much timestamps and sequences depend on the disks, and
how long they pause for an election."""

import argparse
import statistics
import subprocess
import time
from pathlib import Path

from clusters import Cluster
from servers import Failed, flushing_through
from slow_disk import SlowDisk
from tables import say, show

LOADS = {"Timestamps": ["--timestamps"], "A sequence": ["--sequence", "k"]}
CLIENTS = 64
# For this long after an election, timestamps are ahead of the clock, and flush more often.
ELECTION_S = 2
# Time for the checkpoint that a load has left behind.
SETTLE_S = 2
STALL_S = 0.4
JOURNAL_FLUSHES = "ticketd_journal_flush_duration_seconds_count"
ROWS = [f"Journal flushes per second, from {ELECTION_S} s after an election (all flushes)",
        "Journal flushes per second when idle (all flushes)",
        "Longest wait without a fault: median ms (longest)",
        f"Longest wait while all disks stall for {STALL_S} s: median ms (longest)",
        "Pause when the leader is killed: median ms (longest)"]


def flush_rate(cluster: Cluster, disk: SlowDisk, seconds: float) -> str:
    """Returns the average of the nodes. All flushes include those of checkpoints."""
    def counts() -> tuple[float, int]:
        return (sum(cluster.metric(place, JOURNAL_FLUSHES) for place in range(cluster.size)),
                disk.flushes())

    before = counts()
    time.sleep(seconds)
    journal, every = ((now - then) / seconds / cluster.size for now, then in zip(counts(), before))
    return f"{journal:.1f} ({every:.1f})"


def flush_rates(cluster: Cluster, disk: SlowDisk, load: list[str], seconds: float) -> list[str]:
    """Returns the flushes per second of a node under load, and after the load."""
    leader = cluster.leader()
    subprocess.run([cluster.binary, "transfer", str((leader + 1) % cluster.size + 1), "--peer",
                    cluster.peer[leader]], capture_output=True, check=True)
    with cluster.loaded(*load) as running:
        time.sleep(ELECTION_S)
        loaded = flush_rate(cluster, disk, seconds)
        if running.poll() is not None:
            raise Failed("the load has ended early")
    time.sleep(SETTLE_S)
    return [loaded, flush_rate(cluster, disk, seconds)]


def longest_wait_ms(cluster: Cluster, disk: SlowDisk, load: list[str], stall_s: float) -> float:
    """A stall begins with a flush, because it would hardly be noticed between two of them."""
    found = cluster.bench_during(lambda: disk.stall(stall_s), *load, "--warmup", 0.5, "--time", 2)
    if not disk.has_stalled():
        raise Failed("no node has flushed during the load")
    return float(max(found["latency_us"]["max"], found["longest_silence_us"]) / 1000)


def cost_of_timestamps(given: argparse.Namespace, directory: Path) -> None:
    rounds, columns = given.rounds or 3, []
    with SlowDisk(0) as disk, flushing_through(disk.run):
        for label, options in LOADS.items():
            load, times_ms = [*options, "--clients", str(CLIENTS)], []
            with given.cluster(directory / "timestamps") as cluster:
                rates = flush_rates(cluster, disk, load, given.seconds)
                for turn in range(rounds):
                    say(f"timestamps: {label.lower()}, round {turn + 1} of {rounds}")
                    waits_ms = [longest_wait_ms(cluster, disk, load, each) for each in (0, STALL_S)]
                    leader = cluster.leader()
                    times_ms.append([*waits_ms, cluster.silence_after_kill(leader, *load)])
                    cluster.restart(leader)
            columns.append([*rates, *(f"{statistics.median(each):.0f} ({max(each):.0f})"
                                      for each in zip(*times_ms))])
    show(given, f"Timestamps and sequences under the load of {CLIENTS} clients, {rounds} rounds",
         ["Figure", *LOADS], [list(row) for row in zip(ROWS, *columns)])
