"""Requests for series, alone or as a steady load, for clusters whose nodes are being replaced."""

import contextlib
import itertools
import threading
from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from support.http_client import Connection, NoAnswer, NotConnected, curl
from support.pace import wait_until


def put(node, path):
    """Sends a PUT for a series. Returns the status and the text of the response."""
    response = curl("-X", "PUT", f"{node.url}series/{path}")
    return f"{response.status} {response.text}"


def post_batch(node, series):
    """Takes numbers for order-1 and order-4. Returns the status and the text of the response."""
    response = curl("-d", '{"takes":[{"reference":"order-1"},{"reference":"order-4"}]}',
                    f"{node.url}series/{series}/takes")
    return f"{response.status} {response.text}"


class Takes:
    """Takes numbers of the series "load" at each node in turn, and repeats a take until it
    succeeds. The reference of the nth take is n, so it must get the number n."""

    def __init__(self, nodes):
        self.nodes, self.count, self.errors = itertools.cycle(nodes), 0, Counter()

    @contextlib.contextmanager
    def running(self):
        ended = threading.Event()
        with ThreadPoolExecutor(1) as pool:
            taking = pool.submit(self._take_until, ended)
            try:
                yield self
            finally:
                ended.set()
                taking.result()

    def _take_until(self, ended):
        while not ended.is_set():
            response = wait_until(self._try_take, "a number")
            assert response.text == str(self.count + 1), response
            self.count += 1

    def _try_take(self):
        try:
            with Connection(next(self.nodes).http_endpoint) as connection:
                response = connection.request("PUT", f"/series/load/refs/{self.count + 1}")
        except (NotConnected, NoAnswer) as error:
            self.errors[type(error).__name__] += 1
            return None
        if response.status not in (503, 504):
            return response
        self.errors[response.status] += 1
        return None

    def wait_done(self, count):
        goal = self.count + count
        wait_until(lambda: self.count >= goal, f"{goal} takes", 60)
