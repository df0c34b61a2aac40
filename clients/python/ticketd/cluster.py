"""Sends a request to one node after the other, until one of them decides."""

import collections
import contextlib
import json
import os
import ssl
import time
from collections.abc import Callable, Sequence
from http.client import HTTPConnection, HTTPException, HTTPSConnection
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from ticketd.errors import Error, Refusal, Unavailable, refusal_of

PAUSE_SECONDS = 0.1
RETRIED_STATUSES = (502, 503, 504)


class Request(NamedTuple):
    method: str
    target: str
    # Tells the reply from a proxy's own page, and from the reply to another request.
    is_expected: Callable[[dict[str, Any]], bool]
    body: bytes | None = None


class Reply(NamedTuple):
    json: dict[str, Any]
    is_replayed: bool


class Node:
    """Keeps idle connections to one URL. It uses no proxy and follows no redirect, so the token
    goes nowhere else."""

    def __init__(self, url: str, token: str = "", ca_file: str | None = None) -> None:
        self.url = urlsplit(url.strip().rstrip("/"))
        if self.url.scheme not in ("http", "https") or not self.url.hostname:
            raise ValueError(f"{url!r} is not the URL of a node, such as http://127.0.0.1:8000")
        is_secure = self.url.scheme == "https"
        self._tls = ssl.create_default_context(cafile=ca_file) if is_secure else None
        self._headers = {"Accept": "application/json, application/problem+json"}
        if token:
            self._headers["Authorization"] = f"Bearer {token}"
        # By process id, because the child of a fork must not share its parent's sockets.
        self._idle: dict[int, list[HTTPConnection]] = collections.defaultdict(list)

    def ask(self, request: Request, timeout: float) -> Reply:
        # There may be no idle connection, or the node may have closed it.
        with contextlib.suppress(IndexError, ConnectionError, ssl.SSLError):
            return self._exchange(self._idle[os.getpid()].pop(), request)
        if self._tls:
            return self._exchange(
                HTTPSConnection(self.url.netloc, timeout=timeout, context=self._tls), request)
        return self._exchange(HTTPConnection(self.url.netloc, timeout=timeout), request)

    def close(self) -> None:
        for connection in self._idle.pop(os.getpid(), []):
            connection.close()

    def _exchange(self, connection: HTTPConnection, request: Request) -> Reply:
        try:
            connection.request(request.method, self.url.path + request.target, request.body,
                               self._headers)
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
            body = _object_of(text)
            if response.status == 200 and not request.is_expected(body):
                raise HTTPException(f"unexpected response: {text[:200]}")
        except BaseException:
            connection.close()
            raise
        self._idle[os.getpid()].append(connection)
        if response.status != 200:
            raise refusal_of({"detail": text[:4096].strip(), **body, "status": response.status})
        return Reply(body, response.getheader("Idempotency-Replayed") == "true")


class Cluster:
    """The nodes of one cluster. A request begins with the node that has answered last."""

    def __init__(self, nodes: Sequence[Node], retry_seconds: float, timeout: float) -> None:
        self._nodes = nodes
        self._retry_seconds = retry_seconds
        self._timeout = timeout
        self._preferred = 0

    def ask(self, request: Request) -> Reply:
        deadline = time.monotonic() + self._retry_seconds
        named: Error | None = None  # says more than the silence of another node
        index = self._preferred
        while True:
            node = self._nodes[index]
            try:
                return node.ask(request, self._timeout)
            except (Refusal, OSError, HTTPException) as error:
                if isinstance(error, Refusal):
                    if error.status not in RETRIED_STATUSES:
                        raise
                    named = error if error.name else named
                self._preferred = index = (index + 1) % len(self._nodes)
                if time.monotonic() >= deadline:
                    raise named or Unavailable(f"{node.url.geturl()}: {error}") from None
            time.sleep(PAUSE_SECONDS)

    def close(self) -> None:
        for node in self._nodes:
            node.close()


def _object_of(text: str) -> dict[str, Any]:
    with contextlib.suppress(ValueError):
        if isinstance(value := json.loads(text), dict):
            return value
    return {}
