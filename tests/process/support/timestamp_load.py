"""Clients that take timestamps, and check that none repeats or goes back."""

import itertools
import threading
import time

from support.checker import DONE, Operation, out_of_order
from support.http_client import Connection, NoAnswer, NotConnected, request_bytes
from support.load import Repeat
from support.pace import wait_until
from support.sites import insist

SECOND_US = 1_000_000
# How far ahead of the clock a leader begins.
LEAD_US = 2 * SECOND_US


def now_us():
    return time.time_ns() // 1000


def timestamp(node):
    """Takes one timestamp. Retries while the node refuses."""
    return int(insist(node, request_bytes("POST", "/timestamp")).body)


class TimestampLoad:
    """Runs a client at each node during a `with` block, at whose end it checks their history.
    If `saturates`, they ask for more than a million timestamps per second."""

    def __init__(self, nodes, saturates=False):
        self._count, self._pipeline = (1000, 20) if saturates else (2, 1)
        self._clients = [Repeat(lambda node=node: self._take(node)) for node in nodes]
        self._never = threading.Event()
        # The value of an operation is its first timestamp.
        self._history = []

    def __enter__(self):
        for client in self._clients:
            client.__enter__()
        return self

    def __exit__(self, error, *_):
        for client in self._clients:
            client.__exit__()
        if not error:
            found = list(itertools.islice(self._violations(), 5))
            assert not found, "\n".join(found)

    def wait_served(self, *nodes):
        """Waits until each node has answered a new request. Returns the last timestamp of all."""
        since, start = time.monotonic_ns(), len(self._history)
        wait_until(lambda: {node.id for node in nodes} <=
                   {each.server for each in self._history[start:] if each.invoked > since},
                   "timestamps at each node", 40)
        return self.last()

    def wait_beyond(self, value):
        wait_until(lambda: self._history and self._history[-1].value > value,
                   f"a timestamp above {value}")

    def last(self):
        return max(each.value for each in list(self._history)) + self._count - 1

    def _take(self, node):
        request = request_bytes("POST", f"/timestamp?count={self._count}")
        try:
            with Connection(node.http_endpoint) as connection:
                invoked = time.monotonic_ns()
                connection.send(request * self._pipeline)
                for _ in range(self._pipeline):
                    response = connection.response()
                    assert response.status in (200, 503), response
                    if response.status == 200:
                        first, last = map(int, response.text.split("-"))
                        assert last - first + 1 == self._count, response
                        self._history.append(
                            Operation(invoked, time.monotonic_ns(), DONE, first, node.id))
        except (NotConnected, NoAnswer):
            pass
        self._never.wait(0.01)

    def _violations(self):
        for client in self._clients:
            yield from client.failures
        done = sorted(self._history, key=lambda each: each.value)
        for before, after in itertools.pairwise(done):
            if after.value < before.value + self._count:
                yield f"timestamp {after.value} was issued twice: {before} and {after}"
        yield from out_of_order(done)
