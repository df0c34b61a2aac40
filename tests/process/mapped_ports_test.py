#!/usr/bin/python3
"""Nodes with mapped ports, like those of containers. Members and clients reach them through proxies
at a different address."""

from types import SimpleNamespace

from support import isolation
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import ticketd
from support.redis_client import redis_cli
from support.slow_link import SlowLink

# Address of the proxies. The nodes listen on 127.0.0.1.
OUTSIDE = "127.0.0.2"


class Mapping:
    """Maps the ports of one node to ports of proxies."""

    def __init__(self, node):
        self._links = {}
        self.peer = self._map(node.raft_port)
        self.http = self._map(node.http_port)
        self.redis = self._map(node.redis_port)
        node.options = ["--advertise-peer", self.peer, "--advertise-http", self.http,
                        "--advertise-redis", self.redis]

    def _map(self, port):
        outer = isolation.free_port()
        address = f"{OUTSIDE}:{outer}"
        self._links[address] = SlowLink((OUTSIDE, outer), ("127.0.0.1", port), None)
        return address

    def used(self, address):
        return self._links[address].forwarded > 0

    def close(self):
        for link in self._links.values():
            link.close()
        self._links = {}


class MappedPorts(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.mappings = {}
        for node_id in (1, 2, 3):
            node = self.cluster.add(node_id, redis=True)
            self.map(node)
            if node_id == 1:
                node.start()
            else:
                node.join(SimpleNamespace(peer=self.mappings[1].peer))

    def map(self, node):
        self.mappings[node.id] = Mapping(node)
        self.addCleanup(self.mappings[node.id].close)

    def addresses(self):
        """Returns the addresses of each member, as the cluster knows them."""
        return {node_id: (member["peer"], member["http"], member["redis"])
                for node_id, member in self.cluster.members().items()}

    def mapped(self):
        return {node_id: (each.peer, each.http, each.redis)
                for node_id, each in self.mappings.items()}

    def test_members_and_clients_use_the_mapped_addresses(self):
        self.assertEqual(self.mapped(), self.addresses())
        self.assertTrue(all(each.used(each.peer) for each in self.mappings.values()))
        leader, follower = self.cluster.leader(), self.cluster.followers()[0]
        outer = self.mappings[leader.id]
        redirect = curl("-X", "POST", follower.url)
        self.assertEqual(f"http://{outer.http}/", redirect.headers["location"])
        self.assertEqual(200, curl("-X", "POST", redirect.headers["location"]).status)
        self.assertIn(f"MOVED 0 {outer.redis}", redis_cli(follower, "TICKET"))
        self.assertEqual("(integer) 0", redis_cli(follower, "TICKET", "a", follow=True)
                         .splitlines()[-1])

    def test_the_cluster_reaches_a_member_that_restarts_with_a_new_port_mapping(self):
        node = self.cluster.followers()[0]
        node.stop()
        self.mappings[node.id].close()
        self.map(node)
        node.rejoin()
        wait_until(lambda: self.addresses() == self.mapped(), "the new addresses")
        self.cluster.lead(node)
        self.assertGreater(ticket(node), 0)
        self.cluster.wait_equal()

    def test_local_commands_do_not_need_the_mapped_address(self):
        node = self.cluster.followers()[0]
        self.mappings[node.id].close()
        self.assert_exit(0, ticketd("status", "--path", node.directory))
        self.assert_exit(0, ticketd("leave", "--path", node.directory))
        self.assertEqual(0, node.wait_exit())


if __name__ == "__main__":
    main()
