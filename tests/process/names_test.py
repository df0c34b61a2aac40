#!/usr/bin/python3
# ctest: sanitizers
"""Members that are known by host names are found after their addresses have changed."""

import contextlib
import shutil
import socket
import unittest
from pathlib import Path

from support import isolation
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import ticketd

# Private namespaces, in which the test can define host names, if this machine allows them.
NO_NAMES = isolation.enter_namespaces(network=True, mounts=True)

# All nodes listen on the same ports, as they would on separate hosts.
PEER_PORT, HTTP_PORT = 9000, 8000

OLD_BACKUP = Path(__file__).parent / "backups" / "format-1"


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


@unittest.skipIf(NO_NAMES, NO_NAMES)
class LateNames(ProcessTest):
    """Nodes with a --cluster list start before the name server knows their addresses."""

    def setUp(self):
        self.cluster = self.new_cluster()
        self.hosts = self.cluster.directory / "hosts"
        self.hosts.touch()
        # Without a name server, a name that is not in the hosts file fails at once.
        sources = self.cluster.directory / "nsswitch.conf"
        sources.write_text("hosts: files\n", "ascii")
        for file in (self.hosts, sources):
            isolation.mount_file(file, f"/etc/{file.name}")
            self.addCleanup(isolation.unmount, f"/etc/{file.name}")

    def add(self, node_id, host):
        node = self.cluster.add(node_id, "--open-access", host=host)
        node.raft_port, node.http_port = PEER_PORT, HTTP_PORT
        return node

    def name_hosts(self):
        self.hosts.write_text("".join(f"{node.listens_at.split(':')[0]} n{node.id}\n"
                                      for node in self.cluster.nodes.values()), "ascii")

    def run_nodes(self):
        peers = ",".join(f"n{node_id}:{PEER_PORT}" for node_id in self.cluster.nodes)
        for node in self.cluster.nodes.values():
            node.rejoin("--cluster", peers, "--found", "yes", wait=False)

    def wait_for_right_addresses(self):
        right = [(f"n{node_id}:{PEER_PORT}", f"n{node_id}:{HTTP_PORT}")
                 for node_id in self.cluster.nodes]

        def views():
            return [[(member["peer"], member["http"]) for member in status["members"]]
                    for status in self.cluster.statuses().values()]
        wait_until(lambda: views() == [right] * len(right), lambda: f"{right}, not {views()}")

    def test_nodes_that_took_the_names_of_each_other_correct_themselves(self):
        first, second = self.add(1, "127.0.0.1"), self.add(2, "127.0.0.2")
        self.name_hosts()
        self.run_nodes()
        wait_until(lambda: first.logged("the cluster is open"), "an open cluster")
        for node in (first, second):
            node.stop()
        first.host, second.host = second.host, first.host
        self.run_nodes()
        first.wait_line("serving: .* peer n2:")
        second.wait_line("serving: .* peer n1:")
        self.cluster.leader()
        self.name_hosts()
        self.wait_for_right_addresses()
        second.stop()
        second.rejoin("--cluster", f"n1:{PEER_PORT},n2:{PEER_PORT}")
        self.cluster.lead(second)
        wait_until(lambda: curl("-d", "", first.url).headers.get("location") ==
                   f"http://n2:{HTTP_PORT}/", "a redirect to node 2")

    def test_an_empty_node_under_the_name_of_an_intact_one_replaces_the_lost_member(self):
        first, intact, empty = (self.add(node_id, f"127.0.0.{node_id}") for node_id in (1, 2, 3))
        self.name_hosts()
        self.run_nodes()
        wait_until(lambda: first.logged("the cluster is open"), "an open cluster")
        incarnation = self.cluster.members()[2]["incarnation"]
        for node in (first, intact, empty):
            node.stop()
        shutil.rmtree(empty.directory)
        intact.host, empty.host = empty.host, intact.host
        self.run_nodes()
        empty.wait_line("is a voter")
        self.name_hosts()
        self.wait_for_right_addresses()
        self.assertEqual(incarnation, self.cluster.members()[2]["incarnation"])

    def restore(self, host):
        """Returns a stopped node that was restored with this --host, and what `restore` said."""
        node = self.add(1, host)
        answer = ticketd(*node.command_line("restore", OLD_BACKUP, "--id", 1, "--forward", 1000,
                                            "--yes"))
        return node, self.assert_exit(0, answer).err

    def test_a_restored_node_never_advertises_a_wildcard_address(self):
        node, advice = self.restore("0.0.0.0")
        self.assertIn("needs --advertise HOST or a --cluster list", advice)
        self.assertNotIn("join 0.0.0.0", advice)
        self.run_nodes()
        node.wait_line("waiting for this node to find itself")
        self.name_hosts()
        node.wait_line(f"serving: http n1:{HTTP_PORT} peer n1:{PEER_PORT}")

    def test_a_node_gives_up_its_earlier_address_once_its_name_resolves(self):
        node, _ = self.restore("127.0.0.1")
        self.run_nodes()
        node.wait_line("serving: .* peer 127.0.0.1:")
        self.name_hosts()
        self.wait_for_right_addresses()

    def test_a_node_does_not_take_a_name_that_also_leads_to_another_node(self):
        node, _ = self.restore("127.0.0.1")
        other = self.new_cluster().add(7, host="127.0.0.2")
        other.raft_port = PEER_PORT
        other.start()
        node.rejoin("--cluster", f"shared:{PEER_PORT},n1:{PEER_PORT}", wait=False)
        node.wait_line("serving: .* peer 127.0.0.1:")
        self.hosts.write_text("127.0.0.1 shared n1\n127.0.0.2 shared\n", "ascii")
        self.wait_for_right_addresses()
        self.assertFalse(node.logged("is now shared:"))


@unittest.skipIf(NO_NAMES, NO_NAMES)
class SeveralAddresses(ProcessTest):
    """Like localhost with IPv6, a name also has an address at which nothing listens."""

    def test_commands_try_each_address_of_a_name(self):
        # One node is at each address, so that the resolver's order does not matter.
        nodes = [self.new_cluster().add(1, host=host, zookeeper=True).start()
                 for host in ("127.0.0.2", "127.0.0.3")]
        hosts = self.new_cluster().directory / "hosts"
        hosts.write_text("".join(f"{node.host} both\n" for node in nodes), "ascii")
        isolation.mount_file(hosts, "/etc/hosts")
        self.addCleanup(isolation.unmount, "/etc/hosts")
        for node in nodes:
            self.assert_exit(0, ticketd("next", "--peer", f"both:{node.raft_port}"))
        source, target = (f"both:{node.zookeeper_port}" for node in nodes)
        self.assert_exit(0, ticketd("copy-tree", "--from", source, "--to", target))


if __name__ == "__main__":
    main()
