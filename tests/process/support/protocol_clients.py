"""A common interface to the three client protocols, with or without TLS, so that one test can cover
all of them. A closed connection raises EOFError or OSError."""

import itertools
import re
import socket
from pathlib import Path

from support.http_client import request_bytes
from support.pace import SLOWDOWN
from support.redis_client import request
from support.zookeeper_wire import Reader, buf, create, flag, i32, i64

_names = (f"c{number}" for number in itertools.count())


class Conversation:
    """A connection on which each request takes the next number of a counter.

    A subclass has PORT, request(), large_request(), reply() and number_in()."""
    # pylint: disable=no-member

    def __init__(self, node, tls=None, narrow=False, path=None):
        """`tls` is an SSL context. If `narrow` is true, the socket gets a small receive buffer.
        `path` is a Unix socket to use instead of the port."""
        self.name, self.last = next(_names), None
        self.socket = socket.socket(socket.AF_UNIX if path else socket.AF_INET)
        self.socket.settimeout(15 * SLOWDOWN)
        if not path:
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if narrow:
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 4096)
            self.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 16384)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_hostname=node.host)
        try:
            self.socket.connect(path or (node.host, getattr(node, self.PORT)))
        except OSError:
            self.socket.close()
            raise
        self.file = self.socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.file.close()
        self.socket.close()

    def read(self, size):
        if len(data := self.file.read(size)) < size:
            raise EOFError("the node closed the connection")
        return data

    def line(self):
        return self.file.readline() or self.read(1)

    def ask(self, data):
        self.socket.sendall(data)
        return self.reply()

    def begin(self):
        """Prepares for request() and large_request()."""
        return self

    def take_reply(self):
        """Reads the reply to a request(), and checks that it has the next number."""
        number = self.number_in(self.reply())
        assert self.last in (None, number - 1), f"{number} follows {self.last}"
        self.last = number


class Http(Conversation):
    PORT = "http_port"

    def request(self):
        return request_bytes("POST", f"/seq/{self.name}", body=b"ignored")

    def large_request(self):
        return request_bytes("GET", "/openapi.json")

    def reply(self):
        head = self.line()
        while not head.endswith(b"\r\n\r\n"):
            head += self.line()
        return head + self.read(int(re.search(rb"Content-Length: (\d+)", head)[1]))

    def number_in(self, reply):
        assert reply.startswith(b"HTTP/1.1 200 "), reply
        return int(reply.partition(b"\r\n\r\n")[2])


class Redis(Conversation):
    PORT = "redis_port"

    def request(self):
        return request("TICKET", self.name)

    def large_request(self):
        return request("COMMAND")

    def reply(self):
        line = self.line()
        if line.startswith(b"*"):
            return line + b"".join(self.reply() for _ in range(int(line[1:])))
        return line + self.read(int(line[1:]) + 2) if re.match(rb"\$\d", line) else line

    def number_in(self, reply):
        assert reply.startswith(b":"), reply
        return int(reply[1:])


class ZooKeeper(Conversation):
    """A conversation over the ZooKeeper protocol. It uses the version of a znode as its counter."""
    PORT = "zookeeper_port"

    @staticmethod
    def frame(kind, body):
        return buf(i32(1) + i32(kind) + body)

    @staticmethod
    def code_in(reply):
        return Reader(reply[16:]).take("i")

    def greet(self, timeout_ms=40_000):
        self.ask(buf(i32(0) + i64(0) + i32(timeout_ms) + i64(0) + buf(bytes(16)) + flag(False)))

    def begin(self, timeout_ms=40_000):
        self.greet(timeout_ms)
        for path, data in ((f"/{self.name}", b""), (f"/{self.name}/large", bytes(100_000))):
            assert self.code_in(self.ask(self.frame(1, create(path, data)))) == 0
        return self

    def request(self):
        return self.frame(5, buf(f"/{self.name}") + buf("data") + i32(-1))

    def large_request(self):
        return self.frame(4, buf(f"/{self.name}/large") + flag(False))

    def reply(self):
        length = self.read(4)
        return length + self.read(Reader(length).take("i"))

    def number_in(self, reply):
        assert self.code_in(reply) == 0, reply
        return Reader(reply[20 + 32:]).take("i")


class Upload:  # pylint: disable=too-few-public-methods
    """Sends requests in pieces, so that the node is always in the middle of receiving one."""

    def __init__(self, conversation, random):
        self.conversation, self.random = conversation, random
        self.rest = b""
        self.step()

    def step(self):
        """Completes some requests and begins another, in pieces of random size."""
        one, whole = self.conversation.request(), self.random.randrange(1, 5)
        cut = self.random.randrange(1, len(one))
        replies, data = whole + bool(self.rest), self.rest + one * whole + one[:cut]
        self.rest = one[cut:]
        # The last piece ends one request and begins the next, so the connection is never idle.
        end = len(data) - cut
        cuts = sorted(self.random.sample(range(1, end), 3))
        for first, last in zip([0, *cuts], [*cuts, len(data)]):
            self.conversation.socket.sendall(data[first:last])
        for _ in range(replies):
            self.conversation.take_reply()

    finish = step


class Download:
    """Requests more data than the kernel can buffer, and reads it slowly. The conversation must
    have been created with `narrow`."""

    def __init__(self, conversation, random):
        self.conversation, self.random = conversation, random
        self.sample = conversation.ask(conversation.large_request())
        buffered = int(Path("/proc/sys/net/ipv4/tcp_wmem").read_text("ascii").split()[2])
        self.count = (buffered + 2_000_000) // len(self.sample)
        self.received = bytearray()
        conversation.socket.sendall(conversation.large_request() * self.count)

    def step(self):
        self.received += self.conversation.read(self.random.randrange(50_000, 60_000))

    def finish(self):
        """Reads the remaining replies, and compares them with the sample, ignoring headers."""
        size = len(self.sample)
        self.received += self.conversation.read(size * self.count - len(self.received))
        for start in range(0, len(self.received), size):
            assert self.received[start + 500:start + size] == self.sample[500:], f"byte {start}"
