"""What clients notice while the leader of a large series verifies or repairs itself."""

import argparse
import json
import mmap
import os
import re
import statistics
import subprocess
import time
import urllib.request
import uuid
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime
from typing import Any, Callable

from clusters import Cluster
from records import SERIES
from servers import Failed, http, wait_until
from tables import say, show

CLIENTS = 64
RATE = 2000
FIRST_LINE = "/series/a/numbers?limit=1"
RESTART_S = 0.5
TIMEOUT_S = 1800


def restart_as_leader(cluster: Cluster, place: int, *options: str) -> None:
    cluster.kill_and_restart(place, *options)
    transfer = [str(cluster.binary), "transfer", str(place + 1), "--peer", cluster.peer[place]]
    wait_until(lambda: subprocess.run(transfer, capture_output=True, check=False).returncode == 0,
               "the restarted node to lead")


def latencies(cluster: Cluster, seconds: float, is_over: Callable[[], object]) -> list[str]:
    """Takes numbers at a fixed rate, in runs of `seconds`, until is_over(). Returns table cells."""
    deadline = time.monotonic() + TIMEOUT_S
    runs: list[Any] = []
    while not runs or not is_over():
        if time.monotonic() > deadline:
            raise Failed(f"the node has not finished after {TIMEOUT_S} s")
        runs.append(cluster.bench(*SERIES.options, "--clients", CLIENTS, "--rate", RATE,
                                  "--warmup", 0, "--time", seconds, strict=False))
    p99_ms = [run["latency_us"]["p99"] / 1000 for run in runs]
    return [f"{statistics.median(p99_ms):.1f}", f"{max(p99_ms):.1f}",
            str(sum(sum(run["failures"].values()) for run in runs))]


def damage_first_line(cluster: Cluster, place: int, is_noticed: Callable[[], object]) -> None:
    """Flips a bit in the first line of the register, and reads the line. Repeats that until the
    node notices, because a checkpoint may have moved the line to another page."""
    request = urllib.request.Request(f"http://{cluster.http[place]}{FIRST_LINE}",
                                     headers={"Accept": "application/json"})
    with urllib.request.urlopen(request, timeout=10) as response:
        reference = uuid.UUID(json.load(response)["numbers"][0]["reference"]).bytes

    def damage() -> object:
        with open(cluster.directory / f"node{place + 1}" / "data.mdb", "r+b", 0) as file:
            with mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as data:
                offset = -1
                # Python 3.11 reads one byte beyond the end of a search, which may not be mapped.
                while (offset := data.find(reference, offset + 1, -1)) >= 0:
                    os.pwrite(file.fileno(), bytes([reference[0] ^ 1]), offset)
        http(cluster.http[place], FIRST_LINE)
        time.sleep(RESTART_S)
        return is_noticed()
    wait_until(damage, "the node to notice the damage")


def cost_of_damage(given: argparse.Namespace, cluster: Cluster) -> None:
    place = cluster.leader()

    def logged(pattern: str) -> re.Match[str] | None:
        return re.search(pattern, cluster.processes.log(f"node{place + 1}"))

    def logged_at(text: str) -> datetime:
        return datetime.fromisoformat(wait_until(lambda: logged(rf"(\S+) \w+ {text}"), text)[1])

    say("references: clients at a fixed rate")
    end = time.monotonic() + 10 * given.seconds
    rows = [["nothing", "", *latencies(cluster, given.seconds, lambda: time.monotonic() > end)]]

    say("references: a verification")
    restart_as_leader(cluster, place, "--verify-interval", "1s")
    verified = r"verified all data of this node in (\d+) ms"
    cells = latencies(cluster, given.seconds, lambda: logged(verified))
    took_ms = int(wait_until(lambda: logged(verified), "a verification")[1])
    rows.append(["verifies itself", f"{took_ms / 1000:.0f}", *cells])

    say("references: a repair")
    restart_as_leader(cluster, place)
    began, ended = "restarted because of damaged data", "the repair is complete"
    with ThreadPoolExecutor(1) as pool:
        pool.submit(time.sleep, given.seconds / 2)  # the clients must be running first
        damage = pool.submit(damage_first_line, cluster, place, lambda: logged(began))
        cells = latencies(cluster, given.seconds,
                          lambda: damage.done() and (damage.exception() or logged(ended)))
        damage.result()
    took = logged_at(ended) - logged_at(began)
    rows.append(["is damaged, and repairs itself", f"{took.total_seconds():.0f}", *cells])
    show(given, f"{CLIENTS} clients take {RATE:,} numbers per second, in runs of {given.seconds} s",
         ["The leader", "seconds", "p99 ms, median run", "p99 ms, worst run", "failed requests"],
         rows)
