#!/usr/bin/python3
# ctest: sanitizers
"""Large replies, and limits for ZooKeeper clients that zookeeper_exact_limits_test.py lacks."""

import socket
import struct
import time

from support import isolation

# pylint: disable=wrong-import-position
NO_PRIVATE_NETWORK = isolation.enter_namespaces(network=True)

from support.figures import report
from support.harness import Cluster, ProcessTest, close_cleanly, main, wait_until
from support.http_client import curl
from support.users import Users
from support.zookeeper_wire import Client, Closed, buf, create, flag, i32, i64, serves

CREATE, GET_DATA = 1, 4


class OneNode(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.node = cls.cluster.add(1, zookeeper=True)
        cls.node.start()
        cls.address = cls.node.host, cls.node.zookeeper_port
        wait_until(lambda: serves(cls.address), "the node to serve")

    def client(self):
        client = Client(self.address)
        self.addCleanup(client.close)
        return client

    def ask(self, client, kind, body):
        client.ask(kind, body)
        _, _, code, rest = client.reply()
        return code, rest

    def test_large_replies_are_sent_without_waiting_for_another_request(self):
        client = self.client()
        data = b"x" * 1_000_000
        self.assertEqual(0, self.ask(client, CREATE, create("/large", data))[0])
        began = time.monotonic()
        asked = [client.ask(GET_DATA, buf("/large") + flag(False)) for _ in range(12)]
        for xid in asked:
            answered, _, code, rest = client.reply()
            self.assertEqual((xid, 0, data), (answered, code, rest.buf()))
        report("large ZooKeeper replies / ping interval",
               (time.monotonic() - began) / (client.timeout / 1000 / 3))

    def test_a_sequential_znode_is_refused_if_its_path_would_be_too_long_to_delete(self):
        client = self.client()
        longest = "/" + "n" * (32 * 1024 - 1 - 20)
        sequential = 2
        self.assertEqual(0, self.ask(client, CREATE, create(longest, flags=sequential))[0])
        self.assertNotEqual(0, self.ask(client, CREATE, create(longest + "n", flags=sequential))[0])


class Sessions(ProcessTest):
    """Sessions of clients that have not created any nodes."""

    TIMEOUT = 3_600_000  # no session expires during a test

    def setUp(self):
        cluster = self.new_cluster()
        self.users = Users(cluster.directory / "access", web="tree", ops="observe")
        self.node = cluster.add(1, "--access", self.users.file, "--zookeeper-max-timeout", "1h",
                                zookeeper=True).start()
        self.address = self.node.host, self.node.zookeeper_port
        wait_until(lambda: serves(self.address), "the node to serve")

    def count(self):
        headers = self.users.bearer("ops")
        lines = curl("-H", *headers, self.node.url + "metrics").text.splitlines()
        return int(next(line.split()[1] for line in lines
                        if line.startswith("ticketd_tree_sessions ")))

    def begin(self, user=None):
        client = Client(self.address, timeout=self.TIMEOUT)
        self.addCleanup(client.close)
        if user:
            client.ask(100, i32(0) + buf("digest") + buf(f"{user}:{self.users.secrets[user]}"))
            self.assertEqual(0, client.reply()[2])
        return client

    def reattach(self, client):
        """Continues the session on a new connection."""
        again = Client(self.address, self.TIMEOUT, session=client.session, password=client.password)
        self.addCleanup(again.close)
        self.assertEqual(client.session, again.session)

    def test_the_session_of_an_unauthorized_client_ends_soon_after_it_disconnects(self):
        user, late = self.begin("web"), self.begin()
        user.close()
        late.close()
        self.reattach(late)
        clients = [self.begin("ops" if number % 2 else None) for number in range(20)]
        self.assertEqual(22, self.count())
        for client in clients:
            client.ask(GET_DATA, buf("/") + flag(False))  # refused, so no state is lost
            client.close()
        wait_until(lambda: self.count() == 2, lambda: f"{self.count()} sessions to be two")
        self.reattach(user)

    def test_a_new_session_ends_immediately_if_its_client_leaves_before_the_connect_reply(self):
        before = self.count()
        greeting = i32(0) + i64(0) + i32(self.TIMEOUT) + i64(0) + buf(bytes(16)) + flag(False)
        for _ in range(100):
            client = Client(self.address, connect=False)
            client.send(greeting)
            # Make close() send a reset. After a normal close, the node would still answer.
            client.socket.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            client.close()
        self.begin("web")  # the node handles this session after the others
        wait_until(lambda: self.count() == before + 1, lambda: f"{self.count()} sessions to be one")

    def test_a_large_request_from_an_unauthorized_client_closes_the_connection(self):
        anonymous = self.begin()
        anonymous.socket.sendall(i32(100_000))
        self.assertRaisesRegex(Closed, "closed", anonymous.frame)
        user = self.begin()  # this client sends its credentials before the long request
        user.ask(100, i32(0) + buf("digest") + buf(f"web:{self.users.secrets['web']}"))
        user.ask(CREATE, create("/large", b"x" * 100_000))
        self.assertEqual([0, 0], [user.reply()[2] for _ in range(2)])


if __name__ == "__main__":
    main()
