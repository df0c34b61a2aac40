"""A common interface to the three client protocols, with or without TLS, so that one test can cover
all of them. A closed connection raises EOFError or OSError."""

import itertools
import re
import socket
from pathlib import Path

from support.http_client import request_bytes
from support.pace import SLOWDOWN
from support.redis_client import request
from support.zookeeper_requests import Op, encode, read_stat
from support.zookeeper_wire import Reader, buf, flag, i32, i64

_names = (f"c{number}" for number in itertools.count())


class ProtocolClient:
    """A connection on which each request takes the next number of a counter.

    A subclass has PORT, request(), large_request(), reply() and number_in()."""
    # pylint: disable=no-member

    def __init__(self, node, tls=None, small_buffer=False, path=None):
        """`tls` is an SSL context. `small_buffer` shrinks the socket's receive buffer. `path` is a
        Unix socket to use instead of the port."""
        self.name, self.last = next(_names), None
        self.socket = socket.socket(socket.AF_UNIX if path else socket.AF_INET)
        self.socket.settimeout(15 * SLOWDOWN)
        if not path:
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if small_buffer:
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

    def check_next_number(self):
        """Reads the reply to a request(), and checks that it has the next number."""
        number = self.number_in(self.reply())
        assert self.last in (None, number - 1), f"{number} follows {self.last}"
        self.last = number


class Http(ProtocolClient):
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


class Redis(ProtocolClient):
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


class ZooKeeper(ProtocolClient):
    """Uses the version of a znode as its counter."""
    PORT = "zookeeper_port"
    # A reply begins with its length, the xid, the zxid and the error code.
    CODE_OFFSET, BODY_OFFSET = 16, 20

    @staticmethod
    def frame(zookeeper_request):
        xid, (opcode, body) = 1, encode(zookeeper_request)
        return buf(i32(xid) + i32(opcode) + body)

    @classmethod
    def auth_request(cls, user, token):
        return cls.frame(Op.AUTH(scheme="digest", credential=f"{user}:{token}"))

    @classmethod
    def code_in(cls, reply):
        return Reader(reply[cls.CODE_OFFSET:]).take("i")

    def open_session(self, timeout_ms=40_000):
        version, last_zxid, session, password, read_only = 0, 0, 0, bytes(16), False
        self.ask(buf(i32(version) + i64(last_zxid) + i32(timeout_ms) + i64(session) + buf(password)
                     + flag(read_only)))

    def begin(self, timeout_ms=40_000):
        self.open_session(timeout_ms)
        for path, data in ((f"/{self.name}", b""), (f"/{self.name}/large", bytes(100_000))):
            assert self.code_in(self.ask(self.frame(Op.CREATE(path, data)))) == 0
        return self

    def request(self):
        return self.frame(Op.SET_DATA(f"/{self.name}", "data"))

    def large_request(self):
        return self.frame(Op.GET_DATA(f"/{self.name}/large"))

    def reply(self):
        length = self.read(4)
        return length + self.read(Reader(length).take("i"))

    def number_in(self, reply):
        assert self.code_in(reply) == 0, reply
        return read_stat(Reader(reply[self.BODY_OFFSET:])).version


class Upload:  # pylint: disable=too-few-public-methods
    """Sends requests in pieces, so that the node is always in the middle of receiving one."""

    def __init__(self, client, random):
        self.client, self.random = client, random
        self.rest = b""  # the unsent part of the last request
        self.step()

    def step(self):
        """Completes some requests and begins another, in pieces of random size."""
        one, count = self.client.request(), self.random.randrange(1, 5)
        cut = self.random.randrange(1, len(one))
        replies, data = count + bool(self.rest), self.rest + one * count + one[:cut]
        self.rest = one[cut:]
        # The last piece ends one request and begins the next, so the connection is never idle.
        end = len(data) - cut
        cuts = sorted(self.random.sample(range(1, end), 3))
        for first, last in zip([0, *cuts], [*cuts, len(data)]):
            self.client.socket.sendall(data[first:last])
        for _ in range(replies):
            self.client.check_next_number()

    finish = step


class Download:
    """Requests more data than the kernel can buffer, and reads it slowly. The client must
    have been created with `small_buffer`."""

    def __init__(self, client, random):
        self.client, self.random = client, random
        self.sample = client.ask(client.large_request())
        buffered = int(Path("/proc/sys/net/ipv4/tcp_wmem").read_text("ascii").split()[2])
        self.count = (buffered + 2_000_000) // len(self.sample)
        self.received = bytearray()
        client.socket.sendall(client.large_request() * self.count)

    def step(self):
        self.received += self.client.read(self.random.randrange(50_000, 60_000))

    def finish(self):
        """Reads the remaining replies, and compares them with the sample, ignoring headers."""
        size = len(self.sample)
        self.received += self.client.read(size * self.count - len(self.received))
        for start in range(0, len(self.received), size):
            assert self.received[start + 500:start + size] == self.sample[500:], f"byte {start}"
