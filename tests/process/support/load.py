"""Clients that take tickets as fast as they can, and record every operation."""

import random
import signal
import threading
import time
from urllib.parse import urlsplit

from support.checker import DONE, REFUSED, UNKNOWN, Operation, violations
from support.harness import running_nodes
from support.http_client import MAX_REDIRECTS, Connection, NoAnswer, NotConnected
from support.pace import wait_until

# Longer than the request timeout of the nodes.
CLIENT_TIMEOUT_S = 12


def wait_unless_failed(nodes, condition, what, timeout_s):
    """Like wait_until(), but fails at once if one of the nodes has exited with an error."""
    def checked():
        for node in nodes:
            if not node.running and node.wait_exit() not in (0, -signal.SIGKILL, -signal.SIGTERM):
                cause = node.logged(" critical ")
                raise AssertionError(f"node {node.id} has exited with {node.process.returncode}: "
                                     f"{cause.string if cause else node.log.lines[-1]}")
        return condition()
    return wait_until(checked, what, timeout_s)


class Load:
    """Takes tickets during a `with` block, or until stop().

    Each client stays with the node that answered last, follows redirects with a POST, and tries
    another node after a failure. `nodes` may be replaced at any time. A request that gets no
    response within `timeout_s` fails. A wait fails as soon as a node that was running during the
    load has exited with an error."""

    def __init__(self, nodes, clients=16, timeout_s=CLIENT_TIMEOUT_S):
        self.nodes = list(nodes)
        self.timeout_s = timeout_s
        self._clients = [_Client(self, number) for number in range(clients)]
        self.stopping = threading.Event()
        self._watched = set(running_nodes())

    def __enter__(self):
        for client in self._clients:
            client.start()
        return self

    def __exit__(self, *_):
        self.stop()

    def stop(self):
        self.stopping.set()
        for client in self._clients:
            client.join()

    # --- While it runs ----------------------------------------------------------------------------

    def done_count(self):
        return sum(client.done for client in self._clients)

    def _wait(self, condition, what, timeout_s):
        self._watched.update(running_nodes())
        return wait_unless_failed(self._watched, condition, what, timeout_s)

    def wait_done(self, more, timeout_s=30):
        """Waits until this many more tickets have been taken."""
        goal = self.done_count() + more
        self._wait(lambda: self.done_count() >= goal, f"{more} more tickets under load", timeout_s)

    def wait_first_since(self, moment, not_from=(), timeout_s=20):
        """Waits for a ticket that was returned after `moment` by a server that is not in
        `not_from`. Returns the number of seconds between `moment` and that ticket."""
        def first():
            return min((operation.returned for client in self._clients
                        for operation in client.since(moment)
                        if operation.outcome == DONE and operation.server not in not_from),
                       default=None)
        return (self._wait(first, "a ticket after a fault", timeout_s) - moment) / 1e9

    # --- Afterwards -------------------------------------------------------------------------------

    def history(self):
        return [operation for client in self._clients for operation in list(client.operations)]

    def violations(self):
        return violations(self.history())

    def reasons(self):
        """Counts the failed operations by (outcome, reason)."""
        counts = {}
        for operation in self.history():
            if operation.outcome != DONE:
                key = (operation.outcome, operation.reason)
                counts[key] = counts.get(key, 0) + 1
        return counts


class _Client(threading.Thread):
    def __init__(self, load, number):
        super().__init__(daemon=True)
        self._load = load
        self._number = number
        self._random = random.Random(number)
        self._connections = {}
        self.operations = []
        self.done = 0

    def since(self, moment):
        """Yields the operations that returned after `moment`, the newest first."""
        for position in range(len(self.operations) - 1, -1, -1):
            if self.operations[position].returned <= moment:
                return
            yield self.operations[position]

    def run(self):
        nodes = self._load.nodes
        endpoint = nodes[self._number % len(nodes)].http_endpoint
        while not self._load.stopping.is_set():
            operation = self._take(endpoint)
            self.operations.append(operation)
            if operation.outcome == DONE:
                self.done += 1
                endpoint = operation.server
            else:
                endpoint = self._random.choice(self._load.nodes).http_endpoint
                self._load.stopping.wait(0.003)
        self.close()

    def close(self):
        for connection in self._connections.values():
            connection.close()

    def _take(self, endpoint):
        invoked = time.monotonic_ns()
        for _ in range(MAX_REDIRECTS):
            outcome, value, reason = self._post(endpoint)
            if outcome != "redirect":
                break
            endpoint = value
        else:
            outcome, value, reason = REFUSED, None, "too many redirects"
        return Operation(invoked, time.monotonic_ns(), outcome, value, endpoint, reason)

    def _post(self, endpoint):
        """Sends one request. Returns (outcome, ticket, reason). For a redirect, the outcome is
        "redirect", and the new endpoint replaces the ticket."""
        if endpoint in self._connections and self._connections[endpoint].is_closed():
            self._forget(endpoint)
        try:
            connection = (self._connections.get(endpoint) or
                          Connection(endpoint, self._load.timeout_s))
        except NotConnected:
            return REFUSED, None, "no connection"
        self._connections[endpoint] = connection
        try:
            response = connection.post()
        except NoAnswer:
            self._forget(endpoint)
            return UNKNOWN, None, "no answer"
        if response.headers.get("connection", "").lower() == "close":
            self._forget(endpoint)
        if response.status == 200:
            return DONE, int(response.body), None
        if response.status in (301, 307, 308):
            location = urlsplit(response.headers["location"])
            return "redirect", (location.hostname, location.port), None
        outcome = UNKNOWN if response.status == 504 else REFUSED
        return outcome, None, response.status

    def _forget(self, endpoint):
        self._connections.pop(endpoint).close()


def take(node):
    """Takes one ticket from this node, following redirects. Returns the operation."""
    client = _Client(Load([node], clients=0), 0)
    try:
        return client._take(node.http_endpoint)
    finally:
        client.close()


class Repeat(threading.Thread):
    """Repeats an action during a `with` block, and records failures."""

    def __init__(self, act):
        super().__init__(daemon=True)
        self._act = act
        self._stopping = threading.Event()
        self.done = 0
        self.failures = []

    def run(self):
        while not self._stopping.is_set():
            try:
                self._act()
                self.done += 1
            except Exception as error:  # pylint: disable=broad-except
                self.failures.append(repr(error))

    def __enter__(self):
        self.start()
        return self

    def __exit__(self, *_):
        self._stopping.set()
        self.join()
