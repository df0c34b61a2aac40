#!/usr/bin/python3
"""Takes and releases locks with kazoo's Lock, and prints the results like `ticketd bench -o json`.

Each client is a thread with its own session. Exits with 1 if two clients hold a lock at once.
"""

import argparse
import json
import sys
import threading
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from kazoo.client import KazooClient  # type: ignore
from kazoo.exceptions import KazooException  # type: ignore

TIMEOUT_S = 30


def cycle(lock: Any, guard: threading.Lock, until: float) -> list[float | None]:
    """Returns the microseconds of each cycle, or None for a cycle that failed."""
    times: list[float | None] = []
    while (begun := time.monotonic()) < until:
        try:
            lock.acquire(timeout=TIMEOUT_S)
            if not guard.acquire(blocking=False):
                sys.exit(f"two clients held the lock {lock.path} at the same time")
            time.sleep(0)  # lets a second holder run, if there is one
            guard.release()
            lock.release()
            times.append((time.monotonic() - begun) * 1e6)
        except KazooException:
            times.append(None)
    return times


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--zookeeper", required=True, metavar="HOST:PORT")
    parser.add_argument("--clients", type=int, required=True)
    parser.add_argument("--locks", type=int, required=True)
    parser.add_argument("--time", type=float, required=True, metavar="SECONDS")
    given = parser.parse_args()

    prefix = f"/bench-{uuid.uuid4().hex[:8]}-"
    guards = [threading.Lock() for _ in range(given.locks)]
    clients = [KazooClient(given.zookeeper, timeout=TIMEOUT_S) for _ in range(given.clients)]
    with ThreadPoolExecutor(given.clients) as pool:
        list(pool.map(KazooClient.start, clients))
        begun = time.monotonic()
        runs = [pool.submit(cycle, client.Lock(f"{prefix}{i % given.locks}"),
                            guards[i % given.locks], begun + given.time)
                for i, client in enumerate(clients)]
        times = [micros for run in runs for micros in run.result()]
        seconds = time.monotonic() - begun
        list(pool.map(KazooClient.stop, clients))
    done = sorted(micros for micros in times if micros is not None)
    if not done:
        sys.exit("no cycle succeeded")
    print(json.dumps({
        "operations_per_second": len(done) / seconds, "failures": {"kazoo": len(times) - len(done)},
        "latency_us": {"p50": done[len(done) // 2], "p99": done[len(done) * 99 // 100]}}))


if __name__ == "__main__":
    main()
