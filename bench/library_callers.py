"""The callers of bench/libraries in Python. library_programs.py describes input and output."""

import asyncio
import functools
import http.client
import importlib
import json
import os
import sys
import threading
import time
import traceback
import uuid
from collections.abc import Awaitable, Callable
from concurrent.futures import ThreadPoolExecutor
from typing import Any
from urllib.parse import urlsplit

# pylint: disable=import-error
import ticketd
from ticketd.supply import Supply

CALLERS = 64
CACHE_SIZE = 10_000
TIMEOUT_SECONDS = 3
CALLS_BEFORE_KILL = 50

Call = Callable[[], int]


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

    def one(self) -> int:
        return int(self._rows("EXECUTE one")[0][0])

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


class Raw(threading.local):  # pylint: disable=too-few-public-methods
    """Takes ids from one node with http.client. Each thread keeps a connection."""

    def __init__(self, url: str) -> None:
        parts = urlsplit(url)
        self._path = f"{parts.path}/seq/ordered"
        self._connection = http.client.HTTPConnection(parts.netloc, timeout=TIMEOUT_SECONDS)

    def next(self) -> int:
        try:
            self._connection.request("POST", self._path)
            response = self._connection.getresponse()
            body = response.read()
        except (OSError, http.client.HTTPException):
            self._connection.close()
            raise
        if response.status != 200:
            raise http.client.HTTPException(body)
        return int(body)


def repeat(call: Call, is_over: Callable[[], bool]) -> list[int]:
    """Returns the numbers of the calls. The last call begins after `is_over` is true."""
    numbers, is_last = [], False
    try:
        while not is_last:
            is_last = is_over()
            numbers.append(call())
    except Exception:  # pylint: disable=broad-except
        traceback.print_exc()
        # Other threads may wait for this one.
        os._exit(1)  # pylint: disable=protected-access
    return numbers


def last_of(call: Call, repeats: int) -> int:
    last = 0
    for _ in range(repeats):
        if (number := call()) < last:
            raise ValueError(f"{number} came after {last}")
        last = number
    return last


async def in_tasks(call: Callable[[], Awaitable[int]], callers: int, end: float) -> list[list[int]]:
    async def task() -> list[int]:
        numbers = [await call()]
        while time.monotonic() < end:
            numbers.append(await call())
        return numbers
    return await asyncio.gather(*(task() for _ in range(callers)))


def failover(threads: ThreadPoolExecutor, urls: list[str]) -> object:
    raw, node, has_moved = [Raw(url) for url in urls], 0, threading.Event()
    ready = threading.Barrier(2, lambda: print('"ready"', flush=True))

    def raw_next() -> int:
        nonlocal node
        while True:
            try:
                number = raw[node].next()
            except (OSError, http.client.HTTPException):
                node = (node + 1) % len(raw)
            else:
                if node != 0:
                    has_moved.set()
                return number

    def watch(call: Call) -> tuple[float, list[int]]:
        longest = 0.0

        def timed() -> int:
            nonlocal longest
            began = time.monotonic()
            number = call()
            longest = max(longest, time.monotonic() - began)
            return number

        repeat(lambda: last_of(call, CALLS_BEFORE_KILL), lambda: True)
        ready.wait()
        numbers = repeat(timed, has_moved.is_set)
        return longest, numbers

    return list(zip(*threads.map(watch, [ticketd.Client(urls).sequence("ordered").next, raw_next])))


def main(threads: ThreadPoolExecutor) -> None:
    def turn() -> int:
        with client.lock("contended") as lock:
            return lock.number

    def random_uuid() -> int:
        uuid.uuid4()
        return 0

    def measure(name: str, callers: int, repeats: int, seconds: float) -> object:
        began = time.monotonic()
        end = began + seconds
        if name == "asyncio":
            numbers = asyncio.run(in_tasks(ordered.next_async, callers, end))
        else:
            call = calls[name]
            if repeats > 1:
                call = functools.partial(last_of, call, repeats)
            numbers = list(threads.map(lambda _: repeat(call, lambda: time.monotonic() >= end),
                                       range(callers)))
        return time.monotonic() - began, numbers

    client, pool = ticketd.Client(), Pool()
    ordered, merged = client.sequence("ordered"), Supply(pool.many, 0)
    calls: dict[str, Call] = {
        "ordered": ordered.next, "raw": Raw(os.environ["TICKETD_NODES"]).next,
        "timestamp": client.timestamps().next,
        "follower_timestamp": ticketd.Client(os.environ["FOLLOWER"]).timestamps().next,
        "cached": client.sequence("cached", cache=CACHE_SIZE).next, "uuid": random_uuid,
        "lock": turn, "nextval": pool.one, "shared_nextval": lambda: merged.take(1)}
    print(json.dumps([f"Python 3.{sys.version_info.minor}", [*calls, "asyncio"]]), flush=True)
    for command, *words in map(str.split, sys.stdin):
        answer = (failover(threads, words[0].split(",")) if command == "failover" else
                  measure(command, int(words[0]), int(words[1]), float(words[2])))
        print(json.dumps(answer), flush=True)


if __name__ == "__main__":
    with ThreadPoolExecutor(CALLERS) as executor:
        main(executor)
