"""Clients of the three protocols. They send prepared requests, and fail on any refusal."""

import importlib
import json
import sys
from pathlib import Path
from typing import Any, Sequence

from servers import Failed

sys.path.append(str(Path(__file__).resolve().parents[2] / "tests/process"))
http_client = importlib.import_module("support.http_client")
redis_client = importlib.import_module("support.redis_client")
tree_requests = importlib.import_module("support.zookeeper_requests")
tree_wire = importlib.import_module("support.zookeeper_wire")
Op, Mode = tree_requests.Op, tree_requests.Mode

# What the clients raise if a node refuses a request, or does not answer.
FAILURES = (Failed, OSError, EOFError, http_client.NoAnswer, http_client.NotConnected,
            tree_wire.Closed)
PIPELINE = 1000
TIMEOUT_S = 60
SESSION_MS = 40_000


def endpoint(address: str) -> tuple[str, int]:
    host, _, port = address.rpartition(":")
    return host, int(port)


def expect(wanted: Any, found: Any, what: str) -> None:
    if found != wanted:
        raise Failed(f"{what}: expected {wanted!r:.80}, but found {found!r:.80}")


class Client:
    """One connection. `trips` counts how often it has waited for the node."""

    interface = ""
    trips = 0

    def __init__(self, address: str) -> None:
        self.address = address

    @staticmethod
    def encode(request: Any) -> bytes:
        raise NotImplementedError

    def write(self, data: bytes) -> None:
        raise NotImplementedError

    def reply(self) -> Any:
        raise NotImplementedError

    def close(self) -> None:
        raise NotImplementedError

    def send(self, *requests: Any) -> None:
        self.trips += 1
        self.write(b"".join(map(self.encode, requests)))

    def ask(self, request: Any) -> Any:
        self.send(request)
        return self.reply()

    def ask_all(self, requests: Sequence[Any], pipeline: int = PIPELINE) -> list[Any]:
        replies = []
        for first in range(0, len(requests), pipeline):
            some = requests[first:first + pipeline]
            self.send(*some)
            replies += [self.reply() for _ in some]
        return replies


class Http(Client):
    """A request is a text: the method and the target, then any headers, and a body after an empty
    line. A reply is the body."""

    interface = "HTTP"

    def __init__(self, address: str) -> None:
        super().__init__(address)
        self._connection = http_client.Connection(endpoint(address), TIMEOUT_S)

    @staticmethod
    def encode(request: str) -> bytes:
        head, _, body = request.partition("\n\n")
        line, *headers = head.split("\n")
        return "\r\n".join([f"{line} HTTP/1.1", "Host: localhost", *headers,
                            f"Content-Length: {len(body.encode())}", "", body]).encode()

    def write(self, data: bytes) -> None:
        self._connection.send(data)

    def reply(self) -> Any:
        response = self._connection.response()
        if response.status != 200:
            raise Failed(f"status {response.status}: {response.text}")
        return response.text

    def close(self) -> None:
        self._connection.close()

    def fileno(self) -> int:
        return int(self._connection.fileno())

    def count_pages(self, target: str, field: str) -> int:
        """Reads all pages of a list, and returns its length. `target` must have a query."""
        count, after = 0, ""
        while True:
            page = json.loads(self.ask(f"GET {target}&limit=1000{after}\nAccept: application/json"))
            count += len(page[field])
            if page["next"] is None:
                return count
            after = f"&after={page['next']}"


class Redis(Client):
    """A request is a list of words, or a text with spaces. A null counts as a refusal."""

    interface = "Redis"

    def __init__(self, address: str) -> None:
        super().__init__(address)
        self._connection = redis_client.Connection(endpoint(address), TIMEOUT_S)

    @staticmethod
    def encode(request: str | list[Any]) -> bytes:
        words = request.split() if isinstance(request, str) else request
        return bytes(redis_client.request(*words))

    def write(self, data: bytes) -> None:
        self._connection.send(data)

    def reply(self) -> Any:
        reply = self._connection.reply()
        for part in reply if isinstance(reply, list) else [reply]:
            if part is None or isinstance(part, redis_client.ReplyError):
                raise Failed(f"the reply is {part}")
        return reply

    def close(self) -> None:
        self._connection.__exit__()


class Tree(Client):
    """A ZooKeeper session. A request comes from `Op`, and a reply or an event is a reader."""

    interface = "ZooKeeper"

    def __init__(self, address: str) -> None:
        super().__init__(address)
        self._connection = tree_wire.Client(endpoint(address), SESSION_MS)
        self._connection.socket.settimeout(TIMEOUT_S)

    @staticmethod
    def encode(request: Any) -> bytes:
        code, body = tree_requests.encode(request)
        return bytes(tree_wire.buf(tree_wire.i32(1) + tree_wire.i32(code) + body))

    def write(self, data: bytes) -> None:
        self._connection.socket.sendall(data)

    def reply(self) -> Any:
        reply = self._connection.reply()
        if reply.error:
            raise Failed(f"the reply is {tree_wire.ERRORS[reply.error]}")
        return reply.reader

    def close(self) -> None:
        self._connection.close()
