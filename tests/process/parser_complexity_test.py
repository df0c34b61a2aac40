#!/usr/bin/python3
# ctest: long
"""No parser's work grows faster than its input.

Each parser gets its worst shapes of input at its size limit, and the same number of bytes as 16
smaller inputs. Quadratic work would make the first 16 times as costly as the second, on any
machine. The test checks the results and reports the times. bench/limits allows four times.

To cover another shape, add a row to the table of its parser."""

import ctypes
import itertools
import resource
import socket
import time

from support import http_client, peer_client, redis_client, zookeeper_wire
from support.figures import report
from support.harness import SLOWDOWN, Cluster, ProcessTest, close_cleanly, main
from support.node import shared_key, ticketd
from support.peer_client import varint
from support.zookeeper_requests import READ, Acl, Mode, Op, encode

PARTS, RATIO_MAX, TRIES = 16, 4, 3
# Shorter times are mostly noise, and cannot stall a node.
HARMLESS_MS = 10
KIB, MIB = 1 << 10, 1 << 20
# These numbers are from docs/internals/protocol.md.
REQUEST_FRAME, HEADER_BYTES = 0x30, 20
QUERY_CALL, SERVICE_CALL = 2, 10
PEER_REPLIES = {2: "QueryReply", 8: "ServiceReply"}
numbers = (number % 16**5 for number in itertools.count())


def repeated(piece, size):
    """Returns as many pieces as fit. Each {} in a piece becomes a new number of five digits."""
    count = size // len(piece.replace("{}", "00000"))
    return "".join(piece.replace("{}", f"{next(numbers):05x}") for _ in range(count))


def http(line, *headers, body=""):
    return http_client.request_bytes(*line.split(), headers, body.encode())


def json_body(text):
    return http("PUT /series/a/refs/a", body='{"period":' + text + "}")


def chunked(chunks):
    return ("POST /seq/ HTTP/1.1\r\nHost: a\r\nTransfer-Encoding: chunked\r\n\r\n" + chunks +
            "6\r\n&key=a\r\n0\r\n\r\n").encode()


def peer_list(texts):
    return varint(len(texts)) + b"".join(varint(len(each)) + each.encode() for each in texts)


def lookup(names):
    """Returns a call for the peer port that reads these sequences."""
    request_id, is_stale, timeout_us, is_lookup = b"\1", b"\0", varint(10**7), b"\1"
    call = bytes([QUERY_CALL]) + is_stale + timeout_us + is_lookup + peer_list(names)
    return peer_client.frame(REQUEST_FRAME, request_id + call)


def find_in_series(references):
    """Returns a call for the peer port that looks these references up in the series "a"."""
    request_id, series_service, timeout_us, is_find = b"\1", b"s", varint(10**7), b"\x09"
    find = is_find + varint(len("a")) + b"a" + peer_list(references)
    call = bytes([SERVICE_CALL]) + series_service + varint(len(find)) + find + timeout_us
    return peer_client.frame(REQUEST_FRAME, request_id + call)


# The columns: the name of the shape, the parser's limit in bytes, how the result must begin, and a
# function that returns an input of about n bytes. For HTTP, the result is the status.
HTTP = [
    ("headers", 16 * KIB, "200", lambda n: http("GET /livez", *["a:"] * (n // 4))),
    ("Accept", 16 * KIB, "200", lambda n: http("GET /livez", "Accept: " + repeated('a;"",', n))),
    ("Connection", 16 * KIB, "200", lambda n: http("GET /livez", "Connection: " + "," * n)),
    ("segments", 16 * KIB, "404", lambda n: http("GET /series" + repeated("/a", n))),
    ("query", 16 * KIB, "200", lambda n: http("GET /livez?" + repeated("%61&", n))),
    ("form of keys", 64 * KIB, "200", lambda n: http("POST /seq/", body=repeated("key={}&", n))),
    ("form of a lock", 64 * KIB, "400", lambda n: http("POST /lock/a", body=repeated("+&", n))),
    ("chunks", 64 * KIB, "200", lambda n: chunked("1\r\n&\r\n" * n)),
    ("JSON objects", 64 * KIB, "400", lambda n: json_body("[" + "{}," * (n // 3) + "0]")),
    ("JSON depth", 64 * KIB, "400", lambda n: json_body("[" * (n // 2) + "]" * (n // 2))),
    ("JSON names", 64 * KIB, "400", lambda n: json_body("0" + repeated(',"{}":{ }', n))),
    ("JSON digits", 64 * KIB, "400", lambda n: json_body("0." + "7" * n)),
    ("JSON escapes", 64 * KIB, "400", lambda n: json_body('"' + repeated(r"\u00e4", n) + '"'))]
REDIS = [
    ("arguments", 64 * KIB, "[]",
     lambda n: redis_client.request("CONFIG", "GET", *["*a" * (n // 140)] * 62)),
    ("empty requests", 64 * KIB, "PONG", lambda n: b"\n" * n + b"PING\n"),
    ("inline words", 64 * KIB, "ERR Protocol", lambda n: repeated("a ", n).encode() + b"\n"),
    ("inline escapes", 64 * KIB, "b'A", lambda n: b'ECHO "' + b"\\x41" * (n // 4) + b'"\n')]
ZOOKEEPER = [
    ("path", 32 * KIB, "NoNode", lambda n: Op.CREATE(repeated("/\u00e4", n * 2 // 3))),
    ("ACL", MIB, "NoNode", lambda n: Op.SET_ACL(
        "/none", [Acl(READ, "ip", f"::{min(number, 63)}") for number in range(n // 18)])),
    ("multi", MIB, "ok",
     lambda n: Op.MULTI([Op.CREATE("/" + "a" * 50, mode=Mode.SEQUENTIAL)] * (n // 105))),
    ("multi-read", MIB, "ok",
     lambda n: Op.MULTI_READ([Op.GET_DATA(f"/{next(numbers):090}") for _ in range(n // 105)])),
    ("watches", MIB, "ok",
     lambda n: Op.SET_WATCHES(since_zxid=0, exist_paths=repeated("/{} ", n * 7 // 10).split()))]
PEER = [
    ("names", 96 * KIB, "QueryReply",
     lambda n: lookup([f"{number:04x}" for number in range(n // 6)])),
    ("equal names", 96 * KIB, "QueryReply", lambda n: lookup(["same"] * (n // 6)))]
SERVICE = [
    ("references", 96 * KIB, "ServiceReply", lambda n: find_in_series(
        [f"{next(numbers):0100}" for _ in range(n // 101)]))]
ACCESS = [
    ("users", MIB, "exit 0", lambda n: repeated("u{} cert:h{} take\n", n)),
    ("patterns", MIB, "exit 0", lambda n: "* - take:" + repeated("{}*,", n) + "*\n"),
    ("permissions", MIB, "exit 0", lambda n: "* -" + repeated(" take", n) + "\n")]
CONFIGURATION = [
    ("comment signs", MIB, "exit 0", lambda n: "path = a" + "#" * n + "\n"),
    ("entries", MIB, "exit 0", lambda n: "redis_counters = " + repeated("{}*,", n) + "a\n"),
    ("lines", MIB, "exit 0", lambda n: repeated("redis_counters={}\n", n)),
    ("members", MIB, "exit 2", lambda n: "cluster = " + repeated("h{}:1,", n) + "a:1\n")]
# The limits of these two kinds of list, 1 and 2 GiB, would take too long.
IMPORT = [
    ("rows", MIB, "exit 0", lambda n: repeated("k{},1\n", n)),
    ("columns", MIB, "exit 0", lambda n: "a" + repeated(",''", n) + ",1\n"),
    ("quotes", MIB, "exit 1", lambda n: repeated("'a, ", n) + "1\n"),
    ("comments", MIB, "exit 0", lambda n: repeated("# \r", n) + "a,1\n")]
DOCUMENTS = [
    ("documents", MIB, "exit 1", lambda n: "reference,number\n" + repeated("r{},1\n", n)),
    ("drafts", MIB, "exit 0", lambda n: "reference,number,state\n" + repeated("{},,draft\n", n)),
    ("wide header", MIB, "exit 0", lambda n: "reference,number" + repeated(",'", n) + "\n"),
    ("line breaks in a cell", MIB, "exit 1",
     lambda n: 'reference,number,note\na,1,"' + repeated('""\n', n) + '"\n')]


class LinearTime(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster("--durability", "low")
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.node = cls.cluster.begin(1, redis=True, zookeeper=True)[1]
        cls.file = cls.cluster.directory / "input"
        cls.node.ticketd("series", "create", "a")

    def processor_ms(self):
        """Returns the time that the node and all finished commands have used."""
        clock = ctypes.c_int()
        ctypes.CDLL(None).clock_getcpuclockid(self.node.process.pid, ctypes.byref(clock))
        commands = resource.getrusage(resource.RUSAGE_CHILDREN)
        return 1000 * (time.clock_gettime(clock.value) + commands.ru_utime + commands.ru_stime)

    def cost_ms(self, send, inputs, expected):
        before = self.processor_ms()
        for data in inputs:
            self.assertEqual(expected, str(send(data))[:len(expected)])
        return self.processor_ms() - before

    def check(self, rows, send):
        """`send` passes an input to the parser, and returns the result."""
        for shape, limit, expected, make in rows:
            with self.subTest(shape):
                size = limit - 128  # leaves room for the framing
                whole, parts = [make(size)], [make(size // PARTS) for _ in range(PARTS)]
                allowed_ms = HARMLESS_MS + RATIO_MAX * self.cost_ms(send, parts, expected)
                # Noise only adds time, so one fast try is enough.
                for attempt in itertools.count(1):
                    whole_ms = self.cost_ms(send, whole, expected)
                    if whole_ms < allowed_ms or attempt == TRIES:
                        break
                print(f"{shape}: {whole_ms:.1f} ms, allowed: {allowed_ms:.1f} ms", flush=True)
                report("processor time for a parser's worst input / allowed", whole_ms / allowed_ms)

    def test_http_requests(self):
        def send(data):
            with http_client.Connection(self.node.http_endpoint) as connection:
                connection.send(data)
                return connection.response().status
        self.check(HTTP, send)

    def test_redis_requests(self):
        def send(data):
            with redis_client.Connection((self.node.host, self.node.redis_port)) as connection:
                connection.send(data)
                return connection.reply()
        self.check(REDIS, send)

    def test_zookeeper_requests(self):
        client = zookeeper_wire.Client((self.node.host, self.node.zookeeper_port), timeout=40_000)
        self.addCleanup(client.close)

        def send(request):
            client.ask(*encode(request))
            return zookeeper_wire.ERRORS[client.reply().error]
        self.check(ZOOKEEPER, send)

    def peer_connection(self):
        connection = self.enterContext(
            socket.create_connection((self.node.host, self.node.raft_port), 15 * SLOWDOWN))
        stream = self.enterContext(connection.makefile("rb"))

        def send(frame):
            connection.sendall(frame)
            length = int.from_bytes(stream.read(HEADER_BYTES)[8:12], "little")
            _request_id, kind, *_ = stream.read(length)
            return PEER_REPLIES.get(kind, kind)
        send(peer_client.CLIENT_HELLO)
        return send

    def test_calls_on_the_peer_port(self):
        self.check(PEER, self.peer_connection())
        self.check(SERVICE, self.peer_connection())

    def command_with_file(self, *words):
        def send(text):
            self.file.write_text(text, "utf-8")
            return f"exit {ticketd(*words, self.file, cwd=self.cluster.directory).code}"
        return send

    def test_access_files(self):
        self.check(ACCESS, self.command_with_file("--check-config", *shared_key(), "--access"))

    def test_configuration_files(self):
        self.check(CONFIGURATION,
                   self.command_with_file("--check-config", "--redis-port", 1, "--config"))

    def test_lists_to_import(self):
        self.check(IMPORT, self.command_with_file("import", "--peer", self.node.peer))

    def test_lists_of_documents(self):
        self.check(DOCUMENTS,
                   self.command_with_file("series", "check", "a", "--peer", self.node.peer))


if __name__ == "__main__":
    main()
