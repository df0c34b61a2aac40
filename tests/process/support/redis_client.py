"""Redis clients for tests: redis-cli, which users have, and a connection class for what redis-cli
does not offer (pipelines, half-closed connections)."""

import socket
import subprocess

from support.pace import SLOWDOWN


def redis_cli(node, *arguments, follow=False, host=None, timeout_s=20):
    """Runs redis-cli and returns its output, which shows the reply and its type. With `follow`,
    redis-cli follows redirects."""
    done = subprocess.run(
        ["redis-cli", "--no-raw", "-h", host or node.host, "-p", str(node.redis_port),
         *(["-c"] if follow else []), *map(str, arguments)],
        stdin=subprocess.DEVNULL, capture_output=True, check=False,
        timeout=timeout_s * SLOWDOWN)
    assert done.returncode in (0, 1), done
    return done.stdout.decode().strip() or done.stderr.decode().strip()


def benchmark(node, *arguments, timeout_s=60):
    """Runs redis-benchmark and returns its output."""
    done = subprocess.run(
        ["redis-benchmark", "-h", node.host, "-p", str(node.redis_port), *map(str, arguments)],
        stdin=subprocess.DEVNULL, capture_output=True, check=False, timeout=timeout_s * SLOWDOWN)
    assert done.returncode == 0, done
    return (done.stdout + done.stderr).decode()


class ReplyError(Exception):
    """An error reply, as the server sent it."""


# The null of RESP3. The nulls of RESP2 are None.
NULL = "null of RESP3"


def request(*words):
    """Encodes a request."""
    encoded = (str(word).encode(errors="surrogateescape") for word in words)
    return b"*%d\r\n" % len(words) + b"".join(
        b"$%d\r\n%s\r\n" % (len(word), word) for word in encoded)


class Connection:
    """A persistent connection that sends requests exactly as given."""

    def __init__(self, endpoint, timeout_s=15):
        self._socket = socket.create_connection(endpoint, timeout_s * SLOWDOWN)
        self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self._file = self._socket.makefile("rb")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self._file.close()
        self._socket.close()

    def send(self, data):
        self._socket.sendall(data)

    def end(self):
        """Closes the sending side of the connection."""
        self._socket.shutdown(socket.SHUT_WR)

    def reply(self):  # pylint: disable=too-many-return-statements
        """Returns the next reply: text, number, bytes, None, a list of these, or a ReplyError.
        RESP3 adds NULL and dictionaries. Raises EOFError if the server has closed the
        connection."""
        line = self._file.readline()
        if not line.endswith(b"\r\n"):
            raise EOFError(line)
        kind, rest = line[:1], line[1:-2]
        if kind == b"+":
            return rest.decode()
        if kind == b"-":
            return ReplyError(rest.decode())
        if kind == b":":
            return int(rest)
        if kind == b"*":
            return None if rest == b"-1" else [self.reply() for _ in range(int(rest))]
        if kind == b"%":
            return {self.reply(): self.reply() for _ in range(int(rest))}
        if kind == b"_":
            return NULL
        assert kind in b"$=", line
        length = int(rest)
        return None if length < 0 else self._file.read(length + 2)[:-2]

    def ask(self, *words):
        """Sends a request and returns the reply."""
        self.send(request(*words))
        return self.reply()


class Follower:
    """Sends requests to the leader as docs/reference/redis.md recommends: it follows -MOVED, and
    tries the next node if a connection is refused."""

    def __init__(self, nodes):
        self._endpoints = [(node.host, node.redis_port) for node in nodes]
        self._connection = None

    def ask(self, *words):
        while True:
            try:
                self._connection = self._connection or Connection(self._endpoints[0])
            except ConnectionRefusedError:
                self._endpoints.append(self._endpoints.pop(0))
                continue
            reply = self._connection.ask(*words)
            if not isinstance(reply, ReplyError):
                return reply
            kind, _, where = str(reply).split(" ", 2)
            if kind != "MOVED":
                raise reply
            host, port = where.rsplit(":", 1)
            self._endpoints.sort(key=lambda endpoint: endpoint != (host, int(port)))
            self._connection = None


def transaction(node, *commands):
    """Puts the commands into one log entry, and returns their replies."""
    lines = ["MULTI", *commands, "EXEC"]
    with Connection((node.host, node.redis_port)) as connection:
        connection.send(b"".join(request(*line.split()) for line in lines))
        return [connection.reply() for _ in lines][-1]
