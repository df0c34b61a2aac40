#!/usr/bin/python3
"""No matter what one client does, the other clients of the cluster are still served correctly."""

import contextlib
import re
import socket
import struct

from support import http_client
from support import redis_client
from support.waiting_clients import (ADD_WATCH, CHILD, CLOSE, CREATE, EPHEMERAL, EXISTS,
                                     GET_CHILDREN, LOCK, LONG_MS, PARENT, Bystander, Session, Stage)
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import request_bytes
from support.zookeeper_wire import buf, create, flag, i32, serves

REMOVE_WATCHES = 18
# The metrics that must return to their first values when all clients have left.
COUNTS = r"(?m)^ticketd_(?:connections|tree_watches|lock_waiters|requests_waiting)\b.*"


def reset(connection):
    """Closes a socket as the kernel does after a crash of the client."""
    connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    connection.close()


class Neighbor:
    """A client that might disturb the bystanders. Each case_ method is one scenario. The test adds
    bystanders at each `yield`, so some connect before this client and some after it."""

    def __init__(self, cluster, node, stage, random):
        self.cluster, self.node, self.stage, self.random = cluster, node, stage, random

    def watcher(self):
        session = Session(self.node)
        session.call(EXISTS, buf(CHILD) + flag(True), code=-101)
        session.call(GET_CHILDREN, buf(PARENT) + flag(True))
        session.call(ADD_WATCH, buf(PARENT) + i32(self.random.randrange(2)))
        return contextlib.closing(session)

    def case_closes_its_session(self):
        with self.watcher() as session:
            session.call(CREATE, create("/neighbor-", flags=EPHEMERAL | 2))
            yield
            session.call(CLOSE)

    def case_crashes_with_watches(self):
        with self.watcher() as session:
            yield
            reset(session.socket)

    def case_removes_its_watches(self):
        with self.watcher() as session:
            yield
            for path, kind in ((PARENT, 1), (PARENT, 3), (CHILD, 2)):
                session.call(REMOVE_WATCHES, buf(path) + i32(kind))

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
                "GET", f"{LOCK}?number={self.stage.number}&wait_ms={LONG_MS}"))
            yield

    def case_waits_in_vain(self):
        yield
        with http_client.Connection(self.node.http_endpoint) as connection:
            connection.post(f"{LOCK}?owner=n&ttl_ms=50&wait_ms=1")
            connection.request("GET", f"{LOCK}?number={self.stage.number}&wait_ms=1")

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
            session.ask(CREATE, create("/neighbor-", flags=EPHEMERAL | 2))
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


class Bystanders(ProcessTest):
    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster(3, "--election-timeout", 3000, redis=True, zookeeper=True)
        wait_until(lambda: all(serves((node.host, node.zookeeper_port))
                               for node in self.cluster.running), "all nodes to serve")
        self.nodes = self.cluster[1], self.cluster[2]  # the leader and a follower
        self.stage = self.enterContext(Stage(self.cluster[1]))
        self.cases = [(name, node) for name in vars(Neighbor) if name.startswith("case_")
                      for node in self.nodes]
        self.random.shuffle(self.cases)

    def await_counts(self, node, expected):
        def counts():
            with http_client.Connection(node.http_endpoint) as connection:
                return re.findall(COUNTS, connection.request("GET", "/metrics").text)
        expected = expected or counts()
        wait_until(lambda: counts() == expected, lambda: f"{expected} instead of {counts()}")
        return expected

    def test_a_single_bystander_is_served_during_and_after_the_visit_of_another_client(self):
        # In a crowd, a count that is off by one never reaches zero.
        empty = {node: self.await_counts(node, None) for node in self.nodes}
        for name, node in self.cases:
            with self.noting(f"{name} at node {node.id}"):
                with contextlib.ExitStack() as stack:
                    def arrive(stack=stack, node=node):
                        bystander = stack.enter_context(Bystander(node, self.random))
                        bystander.begin(self.stage.number)
                        return bystander
                    only = arrive() if self.random.random() < 0.5 else None
                    for _ in getattr(Neighbor(self.cluster, node, self.stage, self.random), name)():
                        only = only or arrive()
                    self.stage.check([only])
                    only.begin(self.stage.number)
                    self.stage.check([only])
                self.await_counts(node, empty[node])

    def test_a_misbehaving_client_does_not_disturb_a_crowd(self):
        random, cluster, nodes, stage = self.random, self.cluster, self.nodes, self.stage
        old = [self.enterContext(Bystander(node, random)) for node in nodes]
        for name, node in self.cases:
            with self.noting(f"{name} at node {node.id}"), contextlib.ExitStack() as stack:
                for each in old:
                    each.begin(stage.number)
                young = []
                for _ in getattr(Neighbor(cluster, node, stage, random), name)():
                    for place in nodes:
                        young.append(stack.enter_context(Bystander(place, random)))
                        young[-1].begin(stage.number)
                stage.check(old + young)


if __name__ == "__main__":
    main()
