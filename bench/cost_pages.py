"""The table `pages` of bench/cost: the pages of a large register, and what they cost takes."""

import argparse
import socket
import statistics
import time
import urllib.request
import uuid
from collections.abc import Iterable
from concurrent.futures import ThreadPoolExecutor
from itertools import islice
from pathlib import Path
from typing import Any

from clusters import Cluster
from records import SERIES, Records, room_for
from servers import Failed
from tables import say, show

TAKES = ("--series", "takes", "--clients", 4, "--rate", 200, "--warmup", 0)
PIPELINE = 500
# A page has these words if it ran out of time.
INCOMPLETE = (b"is not complete", b"No match so far")
PAGES = {"all series": "",
         "a search by name, without a match": "?name=nobody",
         "one series": "/series?series=a",
         "voids without a number": "/voids?series=a",
         "the middle of a period": "/period?series=a&number={middle}",
         "its exceptions": "/period?series=a&show=exceptions",
         "its CSV": "/csv?series=a",
         "a search for a reference, without a match": "/find?document={reference}",
         "a search for a number, without a match": "/find?document=INV-2025-00001"}


def put_all(address: str, paths: Iterable[str]) -> None:
    host, _, port = address.rpartition(":")
    requests = (f"PUT {path} HTTP/1.1\r\nHost: ticketd\r\n\r\n".encode() for path in paths)
    with socket.create_connection((host, int(port))) as connection:
        while batch := list(islice(requests, PIPELINE)):
            connection.sendall(b"".join(batch))
            received = b""
            while received.count(b"HTTP/1.1 ") < len(batch) or received.endswith(b"HTTP/1.1 "):
                received += connection.recv(1 << 20)
            if b"HTTP/1.1 4" in received or b"HTTP/1.1 5" in received:
                raise Failed("a series or a number was refused")


def load(url: str) -> tuple[float, bool]:
    """Returns the seconds to load the page, and whether it is complete."""
    began, is_complete = time.monotonic(), True
    with urllib.request.urlopen(url) as response:
        while part := response.read(1 << 20):
            is_complete = is_complete and not any(words in part for words in INCOMPLETE)
    return time.monotonic() - began, is_complete


def latencies(found: Any) -> list[str]:
    return [f"{found['latency_us'][percentile] / 1000:.1f}" for percentile in ("p50", "p99")]


def page_row(given: argparse.Namespace, cluster: Cluster, label: str, page: str) -> list[str]:
    """Loads the page from the leader again and again, while clients take numbers there."""
    say(f"pages: {label}")
    url = f"http://{cluster.http[cluster.leader()]}/register{page}"
    loads: list[tuple[float, bool]] = []
    with ThreadPoolExecutor(1) as pool:
        takes = pool.submit(cluster.bench, *TAKES, "--time", given.seconds, strict=False)
        while not loads or not takes.done():
            loads.append(load(url.format(middle=given.filled // 2, reference=uuid.uuid4())))
    times_ms = [1000 * seconds for seconds, _ in loads]
    return [label, f"{statistics.median(times_ms):,.0f}", f"{max(times_ms):,.0f}",
            str(sum(not is_complete for _, is_complete in loads)), *latencies(takes.result())]


def cost_of_pages(given: argparse.Namespace, directory: Path) -> None:
    tenants = [f"/series/tenant-{uuid.uuid4()}" for _ in range(given.filled // 10)]
    with given.cluster(directory / "pages", node_options=room_for(2 * given.filled)) as cluster:
        say(f"pages: filling up to {given.filled:,}, and {len(tenants):,} series")
        address = cluster.http[cluster.leader()]
        put_all(address, (f"{each}?format=INV-%7Byear%7D-%7Bnumber:5%7D" for each in tenants))
        put_all(address, (f"{each}/refs/{uuid.uuid4()}?date=2026-01-05" for each in tenants))
        Records(cluster, SERIES, given.cycle).fill(given.filled + len(tenants))
        alone = cluster.bench(*TAKES, "--time", given.seconds, strict=False)
        rows = [["none", "", "", "", *latencies(alone)],
                *(page_row(given, cluster, label, page) for label, page in PAGES.items())]
    show(given, f"Pages with {given.filled:,} documents in a period, and {len(tenants):,} series",
         ["Page", "median ms", "longest ms", "incomplete", "takes: p50 ms", "p99 ms"], rows)
