#!/usr/bin/python3
"""ZooKeeper's data opens after an upgrade from every release but the first, which had none. The
releases write it during the test, because sessions and TTL nodes would expire in recorded data."""

import contextlib
import itertools

import releases
from support.harness import TICKETD, ProcessTest, main, wait_until
from support.node import Node
from support.zookeeper_requests import ALL, READ, Mode, Op, digest, encode
from support.zookeeper_wire import ERRORS, Client, serves


class Tree(ProcessTest):
    PATHS = ("/app", "/app/é", "/app/job-0000000002", "/private", "/leader", "/box", "/box/item",
             "/lease")

    def connect(self, node, **session):
        address = (node.host, node.zookeeper_port)
        wait_until(lambda: serves(address), "a leader")
        client = self.enterContext(contextlib.closing(Client(address, timeout=40000, **session)))
        self.call(client, Op.AUTH(scheme="digest", credential="ann:secret"))
        return client

    def call(self, client, request):
        """Returns the body of the reply, which must report success."""
        client.ask(*encode(request))
        reply = client.reply()
        self.assertEqual("ok", ERRORS[reply.error], request)
        return reply.reader.data[reply.reader.at:]

    def write(self, client):
        private = [(ALL, "digest", digest("ann:secret")), (READ, "ip", "10.0.0.0/8")]
        for request in (Op.CREATE("/app", b"first"), Op.SET_DATA("/app", bytes(range(256)) * 400),
                        Op.CREATE("/app/é", None), Op.CREATE("/app/gone"), Op.DELETE("/app/gone"),
                        Op.CREATE("/app/job-", mode=Mode.SEQUENTIAL),
                        Op.CREATE("/private", b"secret"), Op.SET_ACL("/private", private),
                        Op.CREATE("/leader", b"ann", mode=Mode.EPHEMERAL),
                        Op.CREATE_CONTAINER("/box", mode=Mode.CONTAINER), Op.CREATE("/box/item"),
                        Op.CREATE_TTL("/lease", mode=Mode.TTL, ttl_ms=3600000)):
            self.call(client, request)

    def read(self, client):
        return {(path, operation): self.call(client, operation(path)) for path in self.PATHS
                for operation in (Op.GET_DATA, Op.GET_ACL, Op.GET_CHILDREN)}

    def test_the_tree_and_the_sessions_of_every_release_outlast_an_upgrade(self):
        for name, end in itertools.product(releases.NAMES[1:], (Node.stop, Node.kill)):
            with self.subTest(release=name, end=end.__name__):
                node = self.new_cluster().add(1, zookeeper=True)
                node.program = releases.program_of(name)
                owner = self.connect(node.start())
                self.write(owner)
                expected = self.read(owner)
                end(node)

                node.program = TICKETD
                owner = self.connect(node.rejoin(), session=owner.session, password=owner.password)
                self.assertEqual(expected, self.read(owner))
                wait_until(lambda node=node: node.ticketd("upgrade").code == 0, "the upgrade")
                self.assertEqual(expected, self.read(owner))

                self.assertIn(b"/app/job-0000000003",
                              self.call(owner, Op.CREATE("/app/job-", mode=Mode.SEQUENTIAL)))
                self.call(owner, Op.CLOSE())
                self.call(self.connect(node), Op.CREATE("/leader", b"bob", mode=Mode.EPHEMERAL))
                self.assertEqual(0, node.stop())


if __name__ == "__main__":
    main()
