"""What clients notice while the leader of a large series verifies or repairs itself."""

import argparse
import json
import mmap
import re
import statistics
import subprocess
import threading
import time
import urllib.request
import uuid
from datetime import datetime
from typing import Any, Callable

from clusters import Cluster
from records import SERIES
from servers import Failed, http, wait_until
from tables import say, show

CLIENTS = 64
RATE = 2000
FIRST_LINE = "/series/a/numbers?limit=1"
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


def damage_for_first_line(cluster: Cluster, place: int) -> Callable[[], None]:
    """Returns a function that flips a bit in the first line of the register, and reads the line."""
    request = urllib.request.Request(f"http://{cluster.http[place]}{FIRST_LINE}",
                                     headers={"Accept": "application/json"})
    with urllib.request.urlopen(request, timeout=10) as response:
        reference = uuid.UUID(json.load(response)["numbers"][0]["reference"]).bytes
    path = cluster.directory / f"node{place + 1}" / "data.mdb"
    with open(path, "rb") as file, mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as data:
        offsets = [found.start() for found in re.finditer(re.escape(reference), data)]

    def damage() -> None:
        with open(path, "r+b") as file:
            for offset in offsets:
                file.seek(offset)
                if file.read(len(reference)) == reference:
                    file.seek(offset)
                    file.write(bytes([reference[0] ^ 1]))
        http(cluster.http[place], FIRST_LINE)
    return damage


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
    threading.Timer(given.seconds / 2, damage_for_first_line(cluster, place)).start()
    cells = latencies(cluster, given.seconds, lambda: logged("the repair is complete"))
    took = logged_at("the repair is complete") - logged_at("restarted because of damaged data")
    rows.append(["is damaged, and repairs itself", f"{took.total_seconds():.0f}", *cells])
    show(given, f"{CLIENTS} clients take {RATE:,} numbers per second, in runs of {given.seconds} s",
         ["The leader", "seconds", "p99 ms, median run", "p99 ms, worst run", "failed requests"],
         rows)
