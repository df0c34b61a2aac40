#!/usr/bin/python3
"""Checks that timeouts fire for stalled clients, and never for clients that make progress.

What happens: clients transfer data slowly, stall, or are slow to authenticate, while the test
advances the node's clock.
What must hold: progress restarts a timeout, except during a handshake or before authentication.
To add a case: add a Stall to a test of Stalls, or a protocol to a loop over protocols."""

import contextlib
import socket
import ssl
from collections import namedtuple

from support import isolation
from support.certificates import Certificate
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import Connection, NotConnected, curl, request_bytes
from support.peer_client import CLIENT_HELLO, announce_leaving
from support.protocol_clients import Download, Http, Redis, Upload, ZooKeeper
from support.redis_client import redis_cli, request
from support.shim import Clock
from support.slow_link import SlowLink
from support.users import Users
from support.zookeeper_requests import Op
from support.zookeeper_wire import serves


class TimeoutTest(ProcessTest):
    def start(self, *options):
        """Starts a node with all protocols. Returns its clock, and the TLS context for clients."""
        cluster = self.new_cluster(0, *options)
        certificate = Certificate(cluster.directory, "node")
        node = cluster.add(1, "--tls-cert", certificate.file, "--tls-key", certificate.key,
                           "--client-tls", "accept", redis=True, zookeeper=True)
        clock = Clock(node)
        node.start()
        wait_until(lambda: serves((node.host, node.zookeeper_port)) or clock.jump(0.1),
                   "the node to serve")
        return clock, ssl.create_default_context(cafile=certificate.file)


class Transfers(TimeoutTest):
    def test_no_timeout_closes_a_connection_that_keeps_transferring_data(self):
        # Each clock step is below the shortest timeout (10 s). The total is above the longest
        # timeout (60 s).
        step_s, total_s = 6, 180
        random = seeded_random()
        clock, context = self.start("--http-idle-timeout", 20, "--redis-idle-timeout", 20)
        streams = {}
        for protocol in (Http, Redis, ZooKeeper):
            for tls in (None, context):
                for kind in (Upload, Download):
                    client = self.enterContext(
                        protocol(clock.node, tls, small_buffer=kind is Download))
                    name = f"{kind.__name__} over {protocol.__name__}{' with TLS' if tls else ''}"
                    streams[name] = kind(client.begin(), random)
        for now_s in range(step_s, total_s + 1, step_s):
            clock.advance(step_s)
            for name, stream in streams.items():
                with self.noting(f"{name} after {now_s} s"):
                    stream.step()
        for name, stream in streams.items():
            with self.noting(f"{name} at the end"):
                stream.finish()

    def test_a_unix_socket_stays_open_while_the_node_works_through_a_pipeline(self):
        cluster = self.new_cluster()
        node = cluster.add(1, "--redis-socket", cluster.directory / "redis")
        clock, names = Clock(node), []
        node.start()
        with socket.socket(socket.AF_UNIX) as client:
            client.connect(str(cluster.directory / "redis"))
            # Each reply is a write of its own, so the first replies fill the socket's buffer.
            for count in (600, 1, 1, 1):
                names.extend(range(len(names), len(names) + count))
                client.sendall(b"".join(request("SET", name, "a", "NX") for name in names[-count:]))
                wait_until(lambda: node.status()["locks"]["held"] == len(names), "all locks", 60)
                clock.advance(6)
            with client.makefile("rb") as replies:
                self.assertEqual(b"+OK\r\n" * len(names), replies.read(5 * len(names)))


class Idle:  # pylint: disable=too-few-public-methods
    """A client that sends one request per step(), and is idle in between."""

    def __init__(self, client, _random):
        self.client = client
        self.step()

    def step(self):
        self.client.socket.sendall(self.client.request())
        self.client.check_next_number()

    finish = step


class LockRenewal(Idle):  # pylint: disable=too-few-public-methods
    """A client that renews its lock on each call of step()."""

    def __init__(self, client, random):
        self.lock = f"/lock/{client.name}?owner=a&ttl_ms=10000"
        self.number = client.number_in(client.ask(request_bytes("POST", self.lock)))
        super().__init__(client, random)

    def step(self):
        reply = self.client.ask(request_bytes("PUT", f"{self.lock}&number={self.number}"))
        if reply.startswith(b"HTTP/1.1 409 "):
            raise EOFError("the lock has expired")
        self.client.number_in(reply)

    finish = step


# connect() returns a client that makes progress only in step() and finish(). After a stall of
# `fails_after_s`, finish() must fail.
Stall = namedtuple("Stall", "name connect fails_after_s", defaults=[13])


class Stalls(TimeoutTest):
    """One long stall must trigger a timeout. Two short stalls with progress in between must not,
    even if their sum exceeds the timeout."""

    def setUp(self):
        self.random = seeded_random()

    def check_stalls(self, clock, stalls):
        """Connects two clients for each Stall. One stalls twice for 6 s, and the other for good.
        All timeouts must be configured as 10 s."""
        def wait(seconds):
            for _ in range(seconds):  # sessions do not count longer steps in full
                clock.advance(1)

        brief, lasting = {}, {}
        for stall in stalls:
            brief[stall], lasting[stall] = stall.connect(), stall.connect()
        for when, method in (("one short stall", "step"), ("two short stalls", "finish")):
            wait(6)
            for stall in stalls:
                with self.noting(f"{stall.name}, after {when}"):
                    getattr(brief[stall], method)()
        now_s = 12
        for stall in sorted(stalls, key=lambda stall: stall.fails_after_s):
            wait(stall.fails_after_s - now_s)
            now_s = stall.fails_after_s
            with self.noting(f"{stall.name}, after a long stall"):
                self.assertRaisesRegex((EOFError, ConnectionError, AssertionError),
                                       "closed|expired|reset|Broken|HTTP/1.1 408|not complete",
                                       lasting[stall].finish)

    def connector(self, clock, kind, protocol, **options):
        """Returns the function `connect` of a Stall."""
        def connect():
            client = self.enterContext(protocol(clock.node, small_buffer=kind is Download))
            return kind(client.begin(**options), self.random)
        return connect

    def test_a_client_times_out_after_one_long_stall_but_not_after_two_short_ones(self):
        clock, _ = self.start()
        clock.control.sync_delay_us = 60_000  # the result must not depend on the disk's speed
        self.check_stalls(clock, [
            *(Stall(f"an unfinished {each.__name__} request", self.connector(clock, Upload, each))
              for each in (Http, Redis, ZooKeeper)),
            # Allow 45 s, because the kernel may accept a few more bytes at first, and the node
            # counts that as progress.
            *(Stall(f"unread {each.__name__} replies", self.connector(clock, Download, each),
                    fails_after_s=45) for each in (Http, Redis)),
            # A session expires after 1.25 times its timeout, so 8 s gives a limit of 10 s.
            Stall("a silent session", self.connector(clock, Idle, ZooKeeper, timeout_ms=8000)),
            Stall("a lock that is not renewed", self.connector(clock, LockRenewal, Http))])

    def test_a_connection_is_closed_after_one_long_idle_period_but_not_two_short_ones(self):
        clock, _ = self.start("--http-idle-timeout", 10, "--redis-idle-timeout", 10)
        self.check_stalls(clock, [
            Stall(f"an idle {each.__name__} connection", self.connector(clock, Idle, each))
            for each in (Http, Redis)])

    def test_a_node_exits_only_if_two_listed_addresses_keep_leading_to_the_same_node(self):
        cluster = self.new_cluster()
        node, other = cluster.add(1), ("127.0.0.1", isolation.free_port())
        clock, wrong = Clock(node), "waiting for a list of distinct nodes"
        node.options += ["--cluster", f"{node.peer},{other[0]}:{other[1]}"]

        def wait_for_list(is_wrong):
            def reason():
                with contextlib.suppress(NotConnected), Connection(node.http_endpoint) as client:
                    text = client.request("GET", "/readyz").text
                    return "waiting for" in text and (wrong in text) == is_wrong
                return None
            wait_until(reason, f"a list that is {'wrong' if is_wrong else 'right'}")

        node.rejoin(wait=False)
        for _ in range(2):  # the limit is 15 s
            wait_for_list(is_wrong=False)
            with SlowLink(other, (node.host, node.raft_port), None):
                wait_for_list(is_wrong=True)
                node.first_line = len(node.log.lines)
                clock.jump(10)
                node.wait_line("waiting for")  # repeated every 10 s
        with SlowLink(other, (node.host, node.raft_port), None):
            wait_for_list(is_wrong=True)
            # The node exits once it has seen the duplicate for 15 s. Jump repeatedly, because a
            # jump can abort the node's probe of the addresses, which restarts the 15 s.
            for _ in range(10):
                clock.jump(16)
                if node.log.wait(lambda: not node.running, 1):
                    break
        self.assertEqual(1, node.wait_exit())
        node.wait_line("are the same node")

    def test_a_node_expects_its_removal_for_two_minutes_after_each_attempt_to_leave(self):
        cluster = self.new_cluster(1)
        left, removed_unexpectedly = 0, 3  # exit codes
        # The node attempts to leave before each of these waits, and is removed after the last one.
        exit_codes = {(): removed_unexpectedly, (90,): left, (125,): removed_unexpectedly,
                      (90, 90): left, (125, 90): left, (90, 125): removed_unexpectedly}
        for node_id, (waits_s, code) in enumerate(exit_codes.items(), 2):
            node = cluster.add(node_id)
            clock = Clock(node, speed=1)
            node.join(cluster[1], "--learner")
            for seconds in waits_s:
                announce_leaving(node)
                clock.jump(seconds)
            self.assert_exit(0, cluster[1].ticketd("remove", node_id))
            self.assertEqual(code, node.wait_exit(), waits_s)


def tls_hello():
    sent = ssl.MemoryBIO()
    with contextlib.suppress(ssl.SSLWantReadError):
        ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT).wrap_bio(
            ssl.MemoryBIO(), sent, server_hostname="localhost").do_handshake()
    return sent.read()


class HandshakeDeadlines(TimeoutTest):
    """Sending data does not extend the time for a handshake or for authentication."""

    def test_a_handshake_may_take_its_full_time_and_no_longer(self):
        clock, _ = self.start("--election-timeout", 10_000)  # both limits are 10 s
        node = clock.node

        def is_answered(port, hello, seconds):
            with socket.create_connection((node.host, port), 15) as client:
                client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                with contextlib.suppress(ConnectionError):
                    for sent in range(seconds // 2):
                        client.sendall(hello[sent:sent + 1])
                        clock.advance(0)  # lets the node read the byte
                        clock.advance(2)
                    client.sendall(hello[seconds // 2:])
                    return bool(client.recv(1))
                return False

        for name, port, hello in (("TLS", node.http_port, tls_hello()),
                                  ("peer", node.raft_port, CLIENT_HELLO)):
            self.assertEqual([True, True, False], [is_answered(port, hello, s) for s in (8, 8, 18)],
                             f"{name} handshakes that take 8, 8 and 18 s")

    def test_a_client_has_30_seconds_to_authenticate_however_active_it_is(self):
        users = Users(self.new_cluster().directory / "access", app="take lock tree")
        clock, _ = self.start("--access", users.file)
        clock.headers, token = users.bearer("app"), users.secrets["app"]
        # A request that needs no permission, and one that authenticates.
        protocols = {
            Http: (request_bytes("GET", "/livez"), request_bytes("POST", "/", clock.headers)),
            Redis: (request("PING"), request("AUTH", "app", token)),
            ZooKeeper: (ZooKeeper.frame(Op.PING()), ZooKeeper.auth_request("app", token))}
        # A "late" client authenticates after 24 s, and the others never do. The one that is "never
        # idle" has always sent the first byte of its next request.
        clients = {(protocol, behavior): self.enterContext(protocol(clock.node))
                   for protocol in protocols for behavior in ("late", "anonymous", "never idle")}
        for (protocol, behavior), client in clients.items():
            if protocol is ZooKeeper:
                client.open_session()
            if behavior == "never idle":
                client.socket.sendall(protocols[protocol][0][:1])
        for now_s in (8, 16, 24, 32):  # the limit is 30 s
            clock.advance(8)
            for (protocol, behavior), client in clients.items():
                anonymous, login = protocols[protocol]
                data = {"late": login if now_s >= 24 else anonymous, "anonymous": anonymous,
                        "never idle": anonymous[1:] + anonymous[:1]}[behavior]
                with self.noting(f"the {behavior} {protocol.__name__} client after {now_s} s"):
                    if now_s < 30 or behavior == "late":
                        client.ask(data)
                    else:
                        self.assertRaises((EOFError, ConnectionError), client.ask, data)


class WithoutLeader(ProcessTest):
    def test_requests_fail_at_once_if_a_node_has_had_no_leader_for_an_election_timeout(self):
        # A request waits for a leader for at most half of --request-timeout.
        cluster = self.new_cluster(2, "--election-timeout", "10m", "--request-timeout", "30m")
        node = cluster.add(3, redis=True)
        clock = Clock(node, speed=1)
        node.join(cluster[1])
        cluster.kill(cluster[1], cluster[2])
        wait_until(lambda: not node.status()["leader"], "the loss of the leader")
        with Connection(node.http_endpoint) as held:
            held.send(request_bytes("POST"))
            node.status()  # the node has read the request when it answers this
            clock.jump(601)
            self.assertEqual(503, held.response().status)
        self.assertEqual(503, curl("-d", "", node.url).status)
        self.assertIn("CLUSTERDOWN", redis_cli(node, "TICKET"))
        self.assert_exit(1, node.ticketd("next", "--request-timeout", "30m"), "no leader answered")


if __name__ == "__main__":
    main()
