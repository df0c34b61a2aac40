"""Reads an HTTP response within limits of time and size."""

import io
import socket
import time
from http.client import HTTPConnection, HTTPException, HTTPResponse
from typing import Any, NamedTuple

MAX_REPLY_BYTES = 16 << 20


class Response(NamedTuple):
    status: int
    body: bytes
    is_replayed: bool


class _TimedReader(io.RawIOBase):
    """Reads from a socket until a deadline. A socket's own timeout begins anew with each byte."""

    def __init__(self, source: socket.socket, deadline: float) -> None:
        super().__init__()
        self._source = source
        self._deadline = deadline

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        if (seconds := self._deadline - time.monotonic()) <= 0:
            raise TimeoutError("timed out")
        self._source.settimeout(seconds)
        return self._source.recv_into(buffer)


class _TimedResponse(HTTPResponse):
    """Must arrive completely within the timeout of its socket."""

    def __init__(self, sock: socket.socket, *arguments: Any, **keywords: Any) -> None:
        super().__init__(sock, *arguments, **keywords)
        self._file = self.fp  # keeps the socket open after "Connection: close"
        self.fp = io.BufferedReader(_TimedReader(sock, time.monotonic() + (sock.gettimeout() or 0)))

    def close(self) -> None:
        super().close()
        self._file.close()


def response_on(connection: HTTPConnection) -> Response:
    """Call this after connection.request()."""
    connection.response_class = _TimedResponse
    with connection.getresponse() as response:
        body = response.read(MAX_REPLY_BYTES)
        if response.length or response.read(1):
            raise HTTPException("the response is incomplete, or too long")
        return Response(response.status, body, response.getheader("Idempotency-Replayed") == "true")
