"""Sends a request to one node after the other, until one of them decides."""

import collections
import contextlib
import itertools
import json
import math
import re
import ssl
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import Any, Literal, NamedTuple
from urllib.parse import SplitResult, quote, urlsplit

from ticketd.errors import Error, Refusal, Unavailable, refusal_of
from ticketd.exchange import Response, response_on
from ticketd.forks import fork_count
from ticketd.slots import RENEWAL_SLOTS, Slot, Slots
from ticketd.threads import Runtime, pause, this_runtime, with_sockets

DEFAULT_URL = "http://127.0.0.1:8000"
NOT_TICKETD = (" (port 8000 does not answer like ticketd. Django's server uses it too: give ticketd"
               " another --http-port, and set TICKETD_NODES)")
LOCAL = re.compile(r"localhost|127(\.\d+){3}|::1")
# The pause after a round in which all nodes have failed. It doubles with each round.
FIRST_PAUSE_SECONDS = 0.002
PAUSE_SECONDS = 0.1
# One URL may be a proxy for several nodes, of which one is silent.
MIN_ATTEMPTS = 3
RETRIED_STATUSES = (502, 503, 504)
REDIRECTS = (301, 307, 308)
# The status for a certificate that fails its check. Proxies such as nginx use it too.
UNTRUSTED = 495
# Sockets count milliseconds in 31 bits.
MAX_TIMEOUT_SECONDS = 2_000_000
# How often a client looks for a ready node earlier in its list, and how long that node may take.
MIN_RETURN_SECONDS = 10
MAX_RETURN_SECONDS = 600
READY_SECONDS = 1


class Request(NamedTuple):
    method: str
    target: str
    # Tells the reply from a proxy's own page, and from the reply to another request.
    is_expected: Callable[[dict[str, Any]], bool]
    body: bytes | None = None
    # Seconds that the node may wait on purpose, on top of the timeout.
    wait: float = 0
    # With --redirect, only the leader answers such a request.
    may_be_redirected: bool = False
    # None if other calls must not delay the request, or if it would delay them for long.
    slots: Literal["calls", "renewals"] | None = "calls"
    # Replaces the preferred node, and leaves the preference as it is.
    first_node: int | None = None
    # Runs before each attempt, and raises if nobody waits for the reply.
    check_wanted: Callable[[], None] = lambda: None


class Reply(NamedTuple):
    json: dict[str, Any]
    is_replayed: bool
    # time.monotonic() before the successful attempt.
    sent: float
    node: int = 0


class Node:
    """Keeps idle connections to one URL. It uses no proxy and follows no redirect, so the token
    goes nowhere else. Messages end with `source`, which names the variable that has the URL."""

    def __init__(self, url: str, token: str = "", ca_file: str | None = None,
                 source: str = "") -> None:
        # These messages omit the values, which may be secret.
        if not (parts := _parts_of(url.strip().rstrip("/"))):
            raise ValueError(f"the URL of a node must look like {DEFAULT_URL}{source}")
        if re.search("[^ -~]", token):
            raise ValueError("the token must be one line of ASCII")
        self.url = parts
        self.source = source
        self._token = token
        is_secure = self.url.scheme == "https"
        if token and ca_file and not is_secure and not LOCAL.fullmatch(self.url.hostname or ""):
            raise ValueError(f"{self.url.geturl()} would get the token in plain text, although "
                             f"TICKETD_TLS_CA or ca_file is set: write https{source}")
        self._tls = ssl.create_default_context(cafile=ca_file) if is_secure else None
        self._ca_file = ca_file
        self._headers = {"Accept": "application/json, application/problem+json"}
        if token:
            self._headers["Authorization"] = f"Bearer {token}"
        self._idle: dict[Runtime, list[HTTPConnection]] = collections.defaultdict(list)

    def ask(self, request: Request, timeout: float) -> Reply:
        return with_sockets(self._ask, request, timeout)

    def is_ready(self) -> bool:
        return with_sockets(self._is_ready)

    def close(self) -> None:
        with contextlib.suppress(IndexError):  # other threads take connections meanwhile
            while True:
                with_sockets(self._idle[this_runtime()].pop().close)

    def _ask(self, request: Request, timeout: float) -> Reply:
        idle = self._idle[this_runtime()]
        # There may be no idle connection, or the node may have closed it.
        with contextlib.suppress(IndexError, ConnectionError, ssl.SSLError):
            return self._exchange(idle.pop(), idle, request, timeout)
        return self._exchange(self._new_connection(timeout), idle, request, timeout)

    def _is_ready(self) -> bool:
        try:
            with contextlib.closing(self._new_connection(READY_SECONDS)) as connection:
                response = self._send(connection, Request("GET", "/readyz", bool), READY_SECONDS)
        except (OSError, HTTPException):
            return False
        return response.status == 200 and response.body == b"ok\n"

    def _new_connection(self, timeout: float) -> HTTPConnection:
        if self._tls and not isinstance(self._tls, ssl.SSLContext):  # gevent has replaced the class
            self._tls = ssl.create_default_context(cafile=self._ca_file)
        return (HTTPSConnection(self.url.netloc, timeout=timeout, context=self._tls)
                if self._tls else HTTPConnection(self.url.netloc, timeout=timeout))

    def _exchange(self, connection: HTTPConnection, idle: list[HTTPConnection], request: Request,
                  timeout: float) -> Reply:
        sent, forks, was_idle = time.monotonic(), fork_count(), bool(connection.sock)
        try:
            response = self._send(connection, request, timeout)
            text = response.body.decode(errors="replace")
            body = _object_of(text)
            if response.status == 200 and not request.is_expected(body):
                raise HTTPException(f"unexpected response: {self._excerpt(text, 200)}")
        except BaseException:
            connection.close()
            if was_idle:  # a firewall may have dropped the others too
                self.close()
            raise
        if connection.sock and forks == fork_count():
            idle.append(connection)
        else:
            connection.close()
        if response.status != 200:
            raise refusal_of({"detail": self._excerpt(text, response.status),
                              **(body if body.get("name") else {}), "status": response.status})
        return Reply(body, response.is_replayed, sent)

    def _send(self, connection: HTTPConnection, request: Request, timeout: float) -> Response:
        if connection.sock:
            connection.sock.settimeout(timeout)
        connection.request(request.method, self.url.path + request.target, request.body,
                           self._headers)
        return response_on(connection)

    def _excerpt(self, text: str, status: int) -> str:
        """Describes a response that is not ticketd's. A proxy's page may quote the request."""
        text = (text.replace(self._token, "...") if self._token else text)[:500].strip()
        is_default = self.url.geturl().replace("localhost", "127.0.0.1") == DEFAULT_URL
        return text + NOT_TICKETD if is_default and status not in RETRIED_STATUSES else text


class Preference:
    """Chooses the node with which a request begins: the one that has answered last, until a node
    earlier in the list is ready again. Requests trigger the search for that node, and nothing waits
    for its thread. So an idle client sends nothing, and the child of a fork searches by itself."""

    def __init__(self, nodes: Sequence[Node]) -> None:
        self.index = 0
        self._nodes = nodes
        # Doubles with each return, until one lasts. A ready node may still refuse our requests.
        self._interval = MIN_RETURN_SECONDS
        self._search_at = -math.inf
        self._returned_to = 0
        self._returned_at = -math.inf

    def move_to(self, index: int) -> None:
        self._search_at = time.monotonic() + self._interval
        self.index = index

    def note_answer(self, index: int, sent: float) -> None:
        if sent < self._returned_at:  # a late reply must not undo the return
            return
        self.index = index
        if sent < self._search_at:
            return
        if index == self._returned_to:
            self._interval = MIN_RETURN_SECONDS
        self.move_to(index)
        if index > 0:
            with contextlib.suppress(RuntimeError):  # the process is exiting, or out of threads
                threading.Thread(target=self._search, args=(index,), daemon=True).start()

    def _search(self, end: int) -> None:
        for index in range(end):
            if self._nodes[index].is_ready():
                self._interval = min(2 * self._interval, MAX_RETURN_SECONDS)
                self._returned_to, self._returned_at = index, time.monotonic()
                self.move_to(index)
                return


class _Failures:
    """The failed attempts of one request. Each may concern only its node."""

    def __init__(self, nodes: int) -> None:
        self.count = 0
        self._nodes = nodes
        self._refusal: Refusal | None = None  # the first one
        self._doubt: Error | None = None  # a failure that may have had an effect
        self._temporary: Refusal | None = None  # says more than the silence of another node
        self._temporary_at = 0

    def add(self, error: Refusal | Unavailable) -> None:
        self.count += 1
        if isinstance(error, Refusal):
            self._refusal = self._refusal or error
            if error.status >= 500 and error.status != self._refusal.status:
                self._doubt = error
            return
        self._doubt = error
        if isinstance(cause := error.__cause__, Refusal) and cause.name:
            self._temporary, self._temporary_at = cause, self.count

    def raise_if_final(self, last: Error, is_late: bool) -> None:
        """After a refusal, the other nodes get their turn. Another round needs a node that has
        asked for patience, so that a dead one does not delay the news of a wrong token."""
        ends_round = self.count % self._nodes == 0
        if self._refusal and ends_round and self.count - self._temporary_at >= self._nodes:
            raise self._with_doubt(self._refusal)
        if is_late and (ends_round or isinstance(last, Unavailable)):
            raise self._temporary or (self._with_doubt(self._refusal) if self._refusal else last)

    def _with_doubt(self, refusal: Refusal) -> Refusal:
        if not self._doubt:
            return refusal
        detail = f"{refusal.details['detail']}; another attempt may have taken effect: "
        return refusal_of({**refusal.details, "retry": True, "done": "unknown",
                           "detail": detail + str(self._doubt)})


class Cluster:  # pylint: disable=too-many-instance-attributes
    """The nodes of one cluster."""

    def __init__(self, nodes: Sequence[Node], retry_seconds: float, timeout: float) -> None:
        if not nodes:
            raise ValueError("the list of nodes is empty")
        if not (retry_seconds >= 0 and timeout > 0):  # pylint: disable=chained-comparison
            raise ValueError(f"cannot retry for {retry_seconds} s, with {timeout} s per node")
        self.size = len(nodes)
        self.timeout = min(timeout, MAX_TIMEOUT_SECONDS)
        self.first_polls = Slots()
        self.overflow = Slots(1)  # for waiters that have found a lock's queue full
        self._slots = {"calls": Slots(), "renewals": Slots(RENEWAL_SLOTS)}
        self._nodes = nodes
        self._retry_seconds = retry_seconds
        self._preferred = Preference(nodes)
        self._available_at = -math.inf
        self._last_failure = ""

    def ask(self, request: Request, timeout: float = math.inf,
            retry_seconds: float = math.inf) -> Reply:
        """The two limits can only shorten those of the client, and begin with the first slot. Each
        node is asked once before `retry_seconds` counts, or a silent one could use up that time."""
        called = began = time.monotonic()
        failures, index, pause_seconds = None, request.first_node, FIRST_PAUSE_SECONDS
        while True:
            with self._claim(request) as slot:
                if slot and not slot.take():
                    slot.wait()
                    self._raise_after_outage(called)
                request.check_wanted()
                began = began if failures else time.monotonic()
                index = self._preferred.index if index is None else index
                try:
                    reply = self.ask_node(index, request, timeout)
                    if request.first_node is None:
                        self._preferred.note_answer(index, reply.sent)
                    return reply
                except (Refusal, Unavailable) as error:
                    if isinstance(error, Refusal) and error.is_from_cluster:
                        raise
                    last = error
                index = (index + 1) % self.size
                if request.first_node is None:
                    self._preferred.move_to(index)
            failures = failures or _Failures(self.size)
            failures.add(last)
            may_end = failures.count >= max(self.size, MIN_ATTEMPTS if retry_seconds else 0)
            failures.raise_if_final(last, time.monotonic() - began >= min(
                retry_seconds if may_end else math.inf, self._retry_seconds))
            if failures.count % self.size == 0:
                pause(pause_seconds)
                pause_seconds = min(2 * pause_seconds, PAUSE_SECONDS)

    def ask_node(self, index: int, request: Request, timeout: float = math.inf) -> Reply:
        """Makes one attempt. Raises Unavailable if the same node may soon do better."""
        node = self._nodes[index]
        try:
            reply = node.ask(request, min(timeout, self.timeout) + request.wait)
        except (Refusal, OSError, HTTPException) as error:
            if isinstance(error, Refusal) and error.status not in RETRIED_STATUSES and not (
                    request.may_be_redirected and error.status in REDIRECTS):
                self._available_at = time.monotonic()
                raise
            self._last_failure = failure = f"{node.url.geturl()}: {error}{node.source}"
            # After a first response the CA file is right, and the URL may lead to other nodes too.
            if isinstance(error, ssl.SSLCertVerificationError) and self._available_at == -math.inf:
                raise Refusal({"status": UNTRUSTED,
                               "detail": f"{failure}. Check TICKETD_TLS_CA or ca_file"}) from error
            raise Unavailable(failure) from error
        self._available_at = time.monotonic()
        return Reply(reply.json, reply.is_replayed, reply.sent, index)

    def rotation(self) -> Iterator[int]:
        """Yields the indexes of the nodes in turn, without end."""
        return (index % self.size for index in itertools.count(self._preferred.index))

    def close(self) -> None:
        for node in self._nodes:
            node.close()

    def _claim(self, request: Request) -> contextlib.AbstractContextManager[Slot | None]:
        if request.slots is None:
            return contextlib.nullcontext()
        return self._slots[request.slots].claim()

    def _raise_after_outage(self, called: float) -> None:
        """Otherwise each call of a long queue would wait for the same silent nodes in its turn."""
        seconds = max(self._retry_seconds, self.size * self.timeout)
        if time.monotonic() - max(called, self._available_at) >= seconds:
            raise Unavailable(f"no node was available for {seconds:g} s: {self._last_failure}")


def segment_of(name: object) -> str:
    """Returns the name of a sequence or a lock as a part of a path."""
    if not isinstance(name, str) or not name:
        raise ValueError(f"a name must be a text that is not empty, but is {name!r}")
    return quote(name, safe="")


def _parts_of(url: str) -> SplitResult | None:
    """Returns None unless a request can be sent to the URL."""
    with contextlib.suppress(ValueError):
        parts = urlsplit(url)
        if (re.fullmatch(r"https?://[^\s@?#]+", url) and url.isprintable() and parts.path.isascii()
                and (parts.hostname or "").encode("idna") and parts.port != 0):
            return parts
    return None


def _object_of(text: str) -> dict[str, Any]:
    with contextlib.suppress(ValueError, RecursionError):
        if isinstance(value := json.loads(text), dict):
            return value
    return {}
