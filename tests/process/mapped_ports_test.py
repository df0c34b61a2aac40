#!/usr/bin/python3
# ctest: sanitizers
"""Nodes with mapped ports, like those of containers. Members and clients reach them through proxies
at a different address, which may be far away."""

from types import SimpleNamespace

from support import isolation
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import spawn, ticketd
from support.redis_client import redis_cli
from support.slow_link import DistantLink, SlowLink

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


class LongRoundTrips(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(0, "--election-timeout", 500)
        key = self.cluster.directory / "key"
        key.touch(0o600)
        key.write_text(ticketd("key").out, "ascii")
        self.key = ["--cluster-key", key]

    def add_distant(self, node_id, round_trip_s, security):
        """Adds a node that advertises the address of a link with this round trip."""
        node = self.cluster.add(node_id, advertise=OUTSIDE)
        node.security = security
        self.enterContext(DistantLink((OUTSIDE, node.raft_port), (node.host, node.raft_port),
                                      round_trip_s))
        return node

    def test_commands_work_if_a_round_trip_is_longer_than_the_election_timeout(self):
        commands = []
        for node_id, security in enumerate(([], self.key), 1):
            node = self.add_distant(node_id, 0.8, security).start()
            # With three addresses, each has only a third of the time.
            for words in (["next"], ["get"], ["status", "--peer", f"{node.peer},{node.peer}"]):
                commands.append(spawn([*words, "--peer", node.peer, *security]))
        for command in commands:
            errors = command.communicate(timeout=30)[1]
            self.assertEqual(0, command.returncode, (command.args, errors))

    def test_a_handshake_that_takes_too_long_is_reported_as_a_timeout(self):
        for node_id, security in enumerate(([], self.key), 1):
            node = self.add_distant(node_id, 0.8, security).start()
            answer = ticketd("status", "--peer", node.peer, "--request-timeout", 300, *security)
            self.assert_exit(1, answer, "handshake timed out: raise --request-timeout")
            self.assertNotRegex(answer.err, "--raft-port|TLS|cluster key")

    def test_a_learner_joins_over_tls_if_one_round_trip_fits_into_the_election_timeout(self):
        first = self.add_distant(1, 0.3, self.key).start()
        self.add_distant(2, 0.3, self.key).join(first, "--learner")

    def test_recover_notices_a_distant_leader(self):
        near = self.cluster.add(2)
        first = self.cluster.add(1, advertise=OUTSIDE)
        link = self.enterContext(DistantLink((OUTSIDE, first.raft_port),
                                             (first.host, first.raft_port), 0))
        near.join(first.start(), "--learner").stop()
        link.round_trip_s = 0.6
        self.assert_exit(1, ticketd("recover", "--forward", "clock", "--yes", "--path",
                                    near.directory),
                         "the running members still have a leader")


if __name__ == "__main__":
    main()
