"""Gets ids in each way of bench/libraries: library_callers.py ROUNDS SECONDS

Prints a line for each measurement: the way, the ids, the seconds, and the processor's seconds.
"""

import asyncio
import http.client
import importlib
import json
import os
import sys
import threading
import time
import uuid
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any

# pylint: disable=import-error
import ticketd
from ticketd.supply import Supply

CALLERS = 64
CACHE_SIZE = 10_000
# Reading the clock would be much of the time of a quick call.
QUICK_CALLS = 1_000


class Pool:
    """psycopg2's pool, with prepared statements. It needs a connection for each caller."""

    def __init__(self) -> None:
        module = importlib.import_module("psycopg2.pool")
        self._pool = module.ThreadedConnectionPool(CALLERS, CALLERS, "")
        for connection in [self._pool.getconn() for _ in range(CALLERS)]:
            connection.autocommit = True
            connection.cursor().execute(
                "PREPARE one AS SELECT nextval('ids');"
                "PREPARE many(int) AS SELECT nextval('ids') FROM generate_series(1, $1)")
            self._pool.putconn(connection)

    def one(self) -> object:
        return self._rows("EXECUTE one")[0][0]

    def many(self, count: int) -> range:
        rows = self._rows(f"EXECUTE many({count})")
        return range(rows[0][0], rows[-1][0] + 1)

    def _rows(self, statement: str) -> Any:
        connection = self._pool.getconn()
        try:
            with connection.cursor() as cursor:
                cursor.execute(statement)
                return cursor.fetchall()
        finally:
            self._pool.putconn(connection)


def repeat(call: Callable[[], object], end: float, at_once: int = 1) -> int:
    count = 0
    while not count or time.monotonic() < end:
        for _ in range(at_once):
            call()
        count += at_once
    return count


def in_threads(threads: ThreadPoolExecutor, call: Callable[[], object], end: float) -> int:
    return sum(threads.map(repeat, [call] * CALLERS, [end] * CALLERS))


async def in_tasks(call: Callable[[], Awaitable[object]], end: float) -> int:
    async def task() -> int:
        count = 0
        while not count or time.monotonic() < end:
            await call()
            count += 1
        return count
    return sum(await asyncio.gather(*(task() for _ in range(CALLERS))))


def ways(threads: ThreadPoolExecutor) -> dict[str, Callable[[float], int]]:
    def bare() -> int:
        connection.request("POST", "/seq/bare")
        return int(connection.getresponse().read())

    connection = http.client.HTTPConnection(os.environ["TICKETD_NODES"].removeprefix("http://"),
                                            timeout=60)
    client, pool = ticketd.Client(), Pool()
    ordered, cached = client.sequence("ordered"), client.sequence("cached", cache=CACHE_SIZE)
    merged = Supply(pool.many, 0)
    return {"shared": lambda end: in_threads(threads, ordered.next, end),
            "nextval": lambda end: in_threads(threads, pool.one, end),
            "shared nextval": lambda end: in_threads(threads, lambda: merged.take(1), end),
            "asyncio": lambda end: asyncio.run(in_tasks(ordered.next_async, end)),
            "alone": lambda end: repeat(ordered.next, end),
            "bare": lambda end: repeat(bare, end),
            "cached": lambda end: repeat(cached.next, end, QUICK_CALLS),
            "uuid": lambda end: repeat(uuid.uuid4, end, QUICK_CALLS)}


def main(rounds: int, seconds: float) -> None:
    with ThreadPoolExecutor(CALLERS) as threads:
        in_threads(threads, threading.Barrier(CALLERS).wait, 0)  # starts all of them
        for name, way in [*ways(threads).items()] * (1 + rounds):
            began, used = time.monotonic(), time.process_time()
            count = way(began + seconds)
            print(json.dumps([name, count, time.monotonic() - began, time.process_time() - used]))


if __name__ == "__main__":
    main(int(sys.argv[1]), float(sys.argv[2]))
