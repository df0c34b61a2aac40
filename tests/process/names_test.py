#!/usr/bin/python3
"""Members that are known by host names are found after their addresses have changed."""

import contextlib
import socket
import unittest

from support import isolation
from support.harness import ProcessTest, main
from support.http_client import ticket

# Private namespaces, in which the test can define host names, if this machine allows them.
NO_NAMES = isolation.enter_namespaces(network=True, mounts=True)

# All nodes listen on the same ports, as they would on separate hosts.
PEER_PORT, HTTP_PORT = 9000, 8000


@unittest.skipIf(NO_NAMES, NO_NAMES)
class Names(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.hosts = self.cluster.directory / "hosts"
        self.hosts.touch()
        isolation.mount_file(self.hosts, "/etc/hosts")
        self.addCleanup(isolation.unmount, "/etc/hosts")
        for node_id in (1, 2, 3):
            node = self.add(self.cluster, node_id, host=f"127.0.0.{node_id}")
            node.options += ["--advertise-peer", f"n{node_id}:{PEER_PORT}"]
        self.name_hosts()
        self.cluster[1].start()
        for node_id in (2, 3):
            self.cluster[node_id].join(self.cluster[1])
        self.last_ticket = ticket(self.cluster[1])
        self.old_names = []

    def add(self, cluster, node_id, **keywords):
        node = cluster.add(node_id, **keywords)
        node.raft_port, node.http_port = PEER_PORT, HTTP_PORT
        return node

    def name_hosts(self, *more):
        """Makes each name resolve to the address of its node. The lines in `more` come first in the
        hosts file."""
        lines = [f"{node.host} n{node.id}" for node in self.cluster.nodes.values()]
        self.hosts.write_text("\n".join([*more, *lines, ""]), "ascii")

    def move(self, node, host):
        """Restarts the node at a new address, to which its name does not resolve yet."""
        node.host = host
        node.rejoin(wait=False)

    def assert_found(self, node):
        """Points the node's host name to its new address. Then makes the node leader, to prove that
        connections work in both directions."""
        self.name_hosts(*self.old_names)
        self.cluster.lead(node)
        self.last_ticket += 1
        self.assertEqual(self.last_ticket, ticket(node))

    def test_a_member_is_reached_at_its_new_address_even_if_the_old_one_is_in_use(self):
        first, second, third = (self.cluster[node_id] for node_id in (1, 2, 3))
        third.stop()
        self.move(third, "127.0.0.13")
        first.wait_line("cannot reach member 3.*refused")
        self.assert_found(third)

        third.stop()
        with contextlib.closing(socket.create_server((third.host, PEER_PORT))):
            self.move(third, "127.0.0.23")
            first.wait_line("cannot reach member 3.*the handshake timed out")
            self.assert_found(third)

        second.stop()
        third.stop()
        places = second.host, third.host
        self.move(third, places[0])
        self.move(second, places[1])
        first.wait_line("member 3.* refused the connection")
        self.assert_found(third)

    def test_a_member_is_reached_at_its_new_address_if_another_cluster_has_the_old_one(self):
        first, third = self.cluster[1], self.cluster[3]
        third.stop()
        outsider = self.add(self.new_cluster(), 7, host=third.host).start()
        first.wait_line("member 3.* refused the connection")
        self.move(third, "127.0.0.13")
        # The name n3 now resolves to both the old and the new address.
        self.old_names = [f"{outsider.host} n3"]
        self.assert_found(third)
        # Clients can follow a redirect to the leader's host name.
        self.assertEqual(f"{self.last_ticket + 1}\n", self.cluster[2].ticketd("next").out)
        self.assertEqual(1, ticket(outsider))


if __name__ == "__main__":
    main()
