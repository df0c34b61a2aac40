"""HTTP clients for tests: curl, which users have, and a connection class for what curl does not
offer (keep-alive, pipelining, malformed requests)."""

import select
import socket
import subprocess
from collections import namedtuple
from urllib.parse import urlsplit

from support.pace import SLOWDOWN, wait_until

MAX_REDIRECTS = 4


class Response(namedtuple("Response", "status reason headers body")):
    """`headers` maps names in lower case to values."""

    @property
    def text(self):
        return self.body.decode(errors="replace")


class NotConnected(Exception):
    """The connection failed before a request was sent."""


class NoAnswer(Exception):
    """The request was sent, but no complete response came back."""


def curl(*arguments, timeout_s=20):
    """Runs curl and returns the last response. Raises NotConnected if curl fails."""
    done = subprocess.run(["curl", "--disable", "-sS", "-i", "--globoff", "--max-time",
                           str(timeout_s * SLOWDOWN), *map(str, arguments)],
                          stdin=subprocess.DEVNULL, capture_output=True, check=False)
    if done.returncode != 0:
        raise NotConnected(f"curl exit code {done.returncode}: {done.stderr.decode()}")
    text = done.stdout
    # With -L, curl prints every response, but only the last one has a body.
    response = None
    while text.startswith(b"HTTP/1.1 "):
        head, _, text = text.partition(b"\r\n\r\n")
        response = _parse_head(head)
    return response._replace(body=text)


def ticket(node):
    """Takes a ticket, following redirects. Retries while there is no leader."""
    return wait_until(lambda: _ticket_now(node.url), f"a ticket from node {node.id}")


def _ticket_now(url, redirects=MAX_REDIRECTS):
    address = urlsplit(url)
    try:
        with Connection((address.hostname, address.port), timeout_s=20) as connection:
            response = connection.post()
    except (NotConnected, NoAnswer):
        return None
    if "location" in response.headers and redirects > 0:
        return _ticket_now(response.headers["location"], redirects - 1)
    return int(response.body) if response.status == 200 else None


def _parse_head(head):
    first, *lines = head.decode("latin-1").split("\r\n")
    _, status, reason = first.split(" ", 2)
    headers = {}
    for line in lines:
        name, _, value = line.partition(":")
        headers[name.lower()] = value.strip()
    return Response(int(status), reason, headers, b"")


class Connection:
    """A persistent connection that sends requests exactly as given."""

    def __init__(self, endpoint, timeout_s=15):
        try:
            self._socket = socket.create_connection(endpoint, timeout_s * SLOWDOWN)
        except OSError as error:
            raise NotConnected(f"{endpoint}: {error}") from error
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._buffer = b""

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self._socket.close()

    def fileno(self):
        return self._socket.fileno()

    def send(self, data):
        try:
            self._socket.sendall(data)
        except OSError as error:
            raise NoAnswer(str(error)) from error

    def response(self, to_head=False):
        """Returns the next response. Set `to_head` for responses to HEAD, which have no body."""
        while b"\r\n\r\n" not in self._buffer:
            self._receive()
        head, _, self._buffer = self._buffer.partition(b"\r\n\r\n")
        response = _parse_head(head)
        length = 0 if to_head else int(response.headers.get("content-length", 0))
        while len(self._buffer) < length:
            self._receive()
        body, self._buffer = self._buffer[:length], self._buffer[length:]
        return response._replace(body=body)

    def _receive(self):
        try:
            data = self._socket.recv(65536)
        except OSError as error:
            raise NoAnswer(str(error)) from error
        if not data:
            raise NoAnswer("closed by the server")
        self._buffer += data

    def request(self, method, target="/", headers=(), body=b""):
        self.send(request_bytes(method, target, headers, body))
        return self.response(to_head=method == "HEAD")

    def statuses(self, lines, headers=()):
        """Sends requests such as "PUT /a" in pipelines of 100. Returns the set of statuses."""
        found = set()
        for first in range(0, len(lines), 100):
            some = lines[first:first + 100]
            self.send(b"".join(request_bytes(*line.split(), headers) for line in some))
            found |= {self.response().status for _ in some}
        return found

    def post(self, target="/", headers=(), body=b""):
        return self.request("POST", target, headers, body)

    def is_closed(self):
        """Returns True if the server has closed the connection. All responses must have been
        read."""
        return bool(select.select([self], [], [], 0)[0])

    def closed_by_server(self):
        """Waits until the server closes the connection. Returns False if data arrives instead, or
        on timeout."""
        try:
            return not self._buffer and self._socket.recv(1) == b""
        except ConnectionResetError:
            return True
        except OSError:
            return False


def request_bytes(method, target="/", headers=(), body=b""):
    lines = [f"{method} {target} HTTP/1.1", "Host: test", f"Content-Length: {len(body)}", *headers]
    return "\r\n".join([*lines, "", ""]).encode() + body
