#!/usr/bin/python3
# ctest: sanitizers
"""Checks that no client can disturb the other clients of a cluster.

What happens: one client leaves, crashes or sends nonsense. Meanwhile others watch znodes, wait for
a lock, or have sent half a request (WaitingClient in support/waiting_clients.py).
What must hold: each of them gets exactly what it waited for, and no connection, watch or wait is
left in the metrics.
To add a case: add a case_ method to DisruptiveClient."""

import contextlib
import re
import socket
import struct

from support import http_client
from support import redis_client
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import request_bytes
from support.waiting_clients import CHILD, LOCK, LONG_MS, PARENT, LockHolder, Session, WaitingClient
from support.zookeeper_requests import Mode, Op, WatchMode, WatchType, encode
from support.zookeeper_wire import serves

# The metrics that must return to their first values when all clients have left.
COUNTS = r"(?m)^ticketd_(?:connections|tree_watches|lock_waiters|requests_waiting)\b.*"


def counts(node):
    with http_client.Connection(node.http_endpoint) as connection:
        return re.findall(COUNTS, connection.request("GET", "/metrics").text)


def wait_for_counts(node, expected):
    wait_until(lambda: counts(node) == expected, lambda: f"{expected} instead of {counts(node)}")


def reset(connection):
    """Closes a socket as the kernel does after a crash of the client."""
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


class DisruptiveClient:
    """Each case_ method is one scenario. At its `yield`, the test connects waiting clients, so that
    they arrive in the middle of the scenario. Others may have arrived before it."""

    def __init__(self, cluster, node, holder, random):
        self.cluster, self.node, self.holder, self.random = cluster, node, holder, random

    def watcher(self):
        session = Session(self.node)
        session.set_one_time_watches()
        session.call(Op.ADD_WATCH(PARENT, self.random.choice(list(WatchMode))))
        return contextlib.closing(session)

    def case_closes_its_session(self):
        with self.watcher() as session:
            session.call(Op.CREATE("/neighbor-", mode=Mode.EPHEMERAL_SEQUENTIAL))
            yield
            session.call(Op.CLOSE())

    def case_crashes_with_watches(self):
        with self.watcher() as session:
            yield
            reset(session.socket)

    def case_removes_its_watches(self):
        with self.watcher() as session:
            yield
            session.call(Op.REMOVE_WATCHES(PARENT, WatchType.CHILDREN))
            session.call(Op.REMOVE_WATCHES(PARENT, WatchType.ANY))
            session.call(Op.REMOVE_WATCHES(CHILD, WatchType.DATA))

    def case_moves_its_session(self):
        with self.watcher() as old:
            yield
            for node in self.cluster.running:
                Session(node, session=old.session, password=old.password).close()

    def case_stops_waiting_for_the_lock(self):
        with http_client.Connection(self.node.http_endpoint) as connection:
            connection.send(request_bytes("POST", f"{LOCK}?owner=n&ttl_ms=50&wait_ms={LONG_MS}"))
            yield

    def case_stops_waiting_for_the_next_holder(self):
        with http_client.Connection(self.node.http_endpoint) as connection:
            connection.send(request_bytes(
                "GET", f"{LOCK}?number={self.holder.number}&wait_ms={LONG_MS}"))
            yield

    def case_waits_until_its_timeout(self):
        yield
        with http_client.Connection(self.node.http_endpoint) as connection:
            connection.post(f"{LOCK}?owner=n&ttl_ms=50&wait_ms=1")
            connection.request("GET", f"{LOCK}?number={self.holder.number}&wait_ms=1")

    def case_changes_the_state_of_its_redis_connection(self):
        with socket.create_connection((self.node.host, self.node.redis_port)) as connection:
            yield
            connection.sendall(b"MULTI\r\nNONSENSE\r\nEXEC\r\nMULTI\r\nRESET\r\nHELLO 3\r\n"
                               b"EVAL 'ARGV = 1 error(1)' 0\r\nEVAL 'return 1' 1 k v\r\nQUIT\r\n")
            while connection.recv(65536):
                pass

    def case_crashes_with_full_pipelines(self):
        yield
        for port, data in ((self.node.http_port, request_bytes("POST", "/seq/neighbor")),
                           (self.node.redis_port, redis_client.request("SET", "n", "n", "NX"))):
            connection = socket.create_connection((self.node.host, port))
            connection.sendall((data * 50)[:-self.random.randrange(1, len(data))])
            reset(connection)
        session = Session(self.node)
        for _ in range(50):
            session.ask(*encode(Op.CREATE("/neighbor-", mode=Mode.EPHEMERAL_SEQUENTIAL)))
        reset(session.socket)

    def case_sends_nonsense(self):
        yield
        for port in (self.node.http_port, self.node.redis_port, self.node.zookeeper_port):
            with socket.create_connection((self.node.host, port)) as connection:
                connection.sendall(b"*" + self.random.randbytes(100))
                connection.recv(1)

    def case_transfers_the_leadership_and_back(self):
        leader = self.cluster.leader()
        self.cluster.lead(self.cluster[3])
        yield
        self.cluster.lead(leader)


class ClientIsolation(ProcessTest):
    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster(3, "--election-timeout", 3000, redis=True, zookeeper=True)
        wait_until(lambda: all(serves((node.host, node.zookeeper_port))
                               for node in self.cluster.running), "all nodes to serve")
        self.nodes = self.cluster[1], self.cluster[2]  # the leader and a follower
        self.holder = self.enterContext(LockHolder(self.cluster[1]))
        self.cases = [(name, node) for name in vars(DisruptiveClient) if name.startswith("case_")
                      for node in self.nodes]
        self.random.shuffle(self.cases)

    def scenario(self, name, node):
        return getattr(DisruptiveClient(self.cluster, node, self.holder, self.random), name)()

    def add_waiting_client(self, stack, node):
        client = stack.enter_context(WaitingClient(node, self.random))
        client.begin(self.holder.number)
        return client

    def test_a_single_client_is_served_during_and_after_a_disruption(self):
        # A count that is off by one reaches zero too early only if there is a single client.
        idle = {node: counts(node) for node in self.nodes}
        for name, node in self.cases:
            with self.noting(f"{name} at node {node.id}"):
                with contextlib.ExitStack() as stack:
                    comes_first = self.random.random() < 0.5
                    client = self.add_waiting_client(stack, node) if comes_first else None
                    for _ in self.scenario(name, node):
                        client = client or self.add_waiting_client(stack, node)
                    self.holder.release_and_check([client])
                    client.begin(self.holder.number)
                    self.holder.release_and_check([client])
                wait_for_counts(node, idle[node])

    def test_a_crowd_of_clients_is_served_during_a_disruption(self):
        old = [self.enterContext(WaitingClient(node, self.random)) for node in self.nodes]
        for name, node in self.cases:
            with self.noting(f"{name} at node {node.id}"), contextlib.ExitStack() as stack:
                for each in old:
                    each.begin(self.holder.number)
                new = []
                for _ in self.scenario(name, node):
                    new += [self.add_waiting_client(stack, each) for each in self.nodes]
                self.holder.release_and_check(old + new)


if __name__ == "__main__":
    main()
