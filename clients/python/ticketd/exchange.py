"""Sends one HTTP request and reads its response, through http.client or on a bare socket."""

import io
import re
import socket
import time
from http.client import HTTPConnection, HTTPException, HTTPResponse
from typing import Any, NamedTuple, cast

MAX_REPLY_BYTES = 16 << 20
# http.client needs longer to parse a node's response than the node needs to make it. So this
# recognizes the usual success, whose headers are all known, and leaves the rest to http.client.
_OTHER_HEADERS = rb"(?:(?:Cache-Control|Content-Type|Date|Server|Vary): [ -~]*\r\n)*"
_USUAL_HEAD = re.compile(rb"HTTP/1\.1 200 OK\r\n%bContent-Length: (\d{1,4})\r\n%b\r\n"
                         % (_OTHER_HEADERS, _OTHER_HEADERS))


class Response(NamedTuple):
    status: int
    body: bytes
    is_replayed: bool = False
    ends_connection: bool = False


class _TimedReader(io.RawIOBase):
    """Reads from a socket until a deadline. A socket's own timeout begins anew with each byte."""

    def __init__(self, received: bytes, source: socket.socket, deadline: float) -> None:
        super().__init__()
        self._received = io.BytesIO(received)
        self._source = source
        self._deadline = deadline

    def makefile(self, _mode: str) -> io.BufferedReader:
        """This is all that HTTPResponse needs of a socket."""
        return io.BufferedReader(self)

    def readable(self) -> bool:
        return True

    def readinto(self, buffer: Any) -> int:
        if count := self._received.readinto(buffer):
            return count
        if (seconds := self._deadline - time.monotonic()) <= 0:
            raise TimeoutError("timed out")
        self._source.settimeout(seconds)
        return self._source.recv_into(buffer)


class _TimedResponse(HTTPResponse):
    """Must arrive completely within the timeout of its socket."""

    def __init__(self, sock: socket.socket, *arguments: Any, **keywords: Any) -> None:
        super().__init__(sock, *arguments, **keywords)
        self._file = self.fp  # keeps the socket open after "Connection: close"
        self.fp = _TimedReader(b"", sock, time.monotonic() + (sock.gettimeout() or 0)).makefile("")

    def close(self) -> None:
        super().close()
        self._file.close()


def response_on(connection: HTTPConnection) -> Response:
    """Call this after connection.request()."""
    connection.response_class = _TimedResponse
    with connection.getresponse() as response:
        return _read(response, not connection.sock)


def exchange(connection: socket.socket, request: bytes, timeout: float) -> Response:
    """The whole response must arrive within `timeout` seconds after the request was sent."""
    if connection.gettimeout() != timeout:  # setting it is a system call
        connection.settimeout(timeout)
    connection.sendall(request)
    deadline = time.monotonic() + timeout
    received = connection.recv(4096)
    if (head := _USUAL_HEAD.match(received)) and head.end() + int(head[1]) == len(received):
        return Response(200, received[head.end():])
    reader = _TimedReader(received, connection, deadline)
    with HTTPResponse(cast(socket.socket, reader)) as response:
        response.begin()
        return _read(response, response.will_close)


def _read(response: HTTPResponse, ends_connection: bool) -> Response:
    body = response.read(MAX_REPLY_BYTES)
    if response.length or response.read(1):
        raise HTTPException("the response is incomplete, or too long")
    return Response(response.status, body, response.getheader("Idempotency-Replayed") == "true",
                    ends_connection)
