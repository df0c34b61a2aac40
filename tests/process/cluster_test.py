#!/usr/bin/python3
# ctest: sanitizers slow
"""Nodes that are started with a --cluster list. One command line serves both for bootstrapping and
for restarts."""

import json
import re
import shutil
import subprocess
import unittest

import releases
from support import isolation
from support.certificates import Certificate
from support.harness import ProcessTest, main, wait_until
from support.http_client import NotConnected, curl, ticket
from support.node import ROOT, spawn, ticketd
from support.tiers import tier
from support.users import Users

# Private namespaces, in which the test can define host names, if this machine allows them.
NO_NAMES = isolation.enter_namespaces(network=True, mounts=True)

FOUNDS = "starting a new cluster"
MAY_FOUND = ("--found", "yes")


def readiness(node):
    """Returns status and body of /readyz, or None if nothing listens there."""
    try:
        response = curl(f"{node.url}readyz")
        return response.status, response.text
    except NotConnected:
        return None


def wait_reason(node, reason):
    """Waits until /readyz gives this reason for not being ready."""
    wait_until(lambda: reason in (readiness(node) or (0, ""))[1], f"node {node.id}: {reason}")


class ListTest(ProcessTest):
    def new_list(self, size=3, **keywords):
        cluster = self.new_cluster()
        for node_id in range(1, size + 1):
            cluster.add(node_id, **keywords)
        return cluster

    def run_nodes(self, cluster, *node_ids, options=()):
        """Starts nodes with one --cluster list and the same options. Only their ports and
        directories differ. They may found a cluster, unless the options say otherwise."""
        peers = ",".join(node.peer for node in cluster.nodes.values())
        found = () if "--found" in options else MAY_FOUND
        for node_id in node_ids or cluster.nodes:
            cluster[node_id].rejoin("--cluster", peers, *found, *options, wait=False)

    def wait_open(self, cluster):
        wait_until(lambda: all(readiness(node) == (200, "ok\n") for node in cluster.running),
                   lambda: f"ready nodes: {[readiness(node) for node in cluster.running]}")

    def found_with_node_3_paused(self):
        """Node 3 must answer before the founding, and may then join before it is paused. In that
        case this starts over."""
        cluster = self.new_list()
        self.run_nodes(cluster)
        cluster[1].wait_line(FOUNDS)
        cluster[3].pause()

        def outcome():
            status, text = readiness(cluster[1]) or (0, "")
            return (status == 200 or f"joined; waiting for {cluster[3].peer}" in text) and status
        if wait_until(outcome, lambda: f"two founders: {readiness(cluster[1])}") != 200:
            return cluster
        self.assertEqual({1, 2, 3}, set(cluster.members()))
        cluster.destroy()
        return self.found_with_node_3_paused()

    def lose_disk(self, node):
        if node.running:
            node.kill()
        shutil.rmtree(node.directory)


class CommandsForTheList(ListTest):
    def begin_founding(self, peers):
        founding = self.enterContext(spawn(["found", "--cluster", peers], text=True,
                                           stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(founding.kill)
        return founding

    def test_the_command_found_lets_empty_nodes_start_a_cluster_only_once(self):
        cluster = self.new_list(3)
        peers = ",".join(node.peer for node in cluster.nodes.values())
        self.run_nodes(cluster, 1, 2, options=["--found", "no"])
        founding = self.begin_founding(peers)
        self.assertIn("waiting for ", founding.stderr.readline())
        self.run_nodes(cluster, 3, options=["--found", "no"])
        self.assertEqual("the new cluster is open\n", founding.communicate()[0])
        self.assertEqual(1, ticket(cluster[2]))
        self.assertRegex(ticketd("found", "--cluster", peers).out, "^nothing was changed")
        for node in cluster.nodes.values():
            self.lose_disk(node)
        self.run_nodes(cluster, options=["--found", "no"])
        wait_reason(cluster[1], "for a member with data")

    def test_a_shorter_list_removes_the_other_voters_unless_it_is_mistyped(self):
        cluster = self.new_list(5)
        self.run_nodes(cluster)
        cluster.wait_voters(1, 2, 3, 4, 5)
        self.wait_open(cluster)
        kept = ",".join(cluster[node_id].peer for node_id in (1, 2, 3))
        self.assert_exit(1, ticketd("remove", "--unlisted", "--cluster", kept + ",127.0.0.1:1",
                                    "--peer", cluster[1].peer), "127.0.0.1:1 .* not a voter")
        removed = ticketd("remove", "--unlisted", "--cluster", kept)
        self.assertEqual(["4", "5"], sorted(re.findall(r"node (\d) .* removed", removed.out)))
        self.assertEqual([3, 3], [cluster[node_id].wait_exit() for node_id in (4, 5)])
        self.assertIn("all voters are on", ticketd("remove", "--unlisted", "--cluster", kept).out)


class OneCommand(ListTest):
    def test_bootstrapping_waits_until_all_three_nodes_are_running(self):
        cluster = self.new_list()
        self.run_nodes(cluster, 1, 2)
        for node_id in (1, 2):
            cluster[node_id].wait_line(rf"waiting for {cluster[3].peer} \(.*\) to start a new "
                                       rf"cluster")
        status, text = readiness(cluster[1])
        self.assertEqual(503, status)
        self.assertIn(f"waiting for {cluster[3].peer}", text)
        self.assert_exit(1, cluster[1].ticketd("status"), f"waiting for {cluster[3].peer}")
        self.run_nodes(cluster, 3)
        self.wait_open(cluster)
        self.assertEqual([1, 2, 3], [ticket(node) for node in cluster.nodes.values()])
        cluster.wait_voters(1, 2, 3)
        self.assertEqual(1, sum(bool(node.logged(FOUNDS)) for node in cluster.nodes.values()))

    def test_a_node_that_lost_its_disk_rejoins_with_the_same_command(self):
        cluster = self.new_list()
        self.run_nodes(cluster)
        self.wait_open(cluster)
        self.assertEqual(1, ticket(cluster[1]))
        # Also wipe node 1. As the first node in --cluster, it might wrongly start a new cluster.
        for number, node_id in enumerate((1, 3), start=2):
            before = cluster.members()[node_id]["incarnation"]
            self.lose_disk(cluster[node_id])
            self.run_nodes(cluster, node_id)
            self.wait_open(cluster)
            cluster.wait_voters(1, 2, 3)
            self.assertGreater(cluster.members()[node_id]["incarnation"], before)
            self.assertEqual(number, ticket(cluster[node_id]))
        self.assertFalse(cluster[1].logged(FOUNDS))

    def test_bootstrapping_starts_over_if_the_first_node_loses_its_disk_midway(self):
        cluster = self.found_with_node_3_paused()
        wait_until(lambda: (readiness(cluster[1]) or "") == (
            503, f"no open: 2 of 3 initial members have joined; waiting for "
                 f"{cluster[3].peer}\n"), lambda: f"two founders: {readiness(cluster[1])}")
        refused = curl("-d", "", "-L", "--post301", cluster[1].url)
        self.assertEqual(503, refused.status)
        self.assertIn("2 of 3 initial members have joined", refused.text)
        status = cluster[1].ticketd("status", "--check")
        self.assertIn("2 of 3 initial members have joined", status.out)
        self.lose_disk(cluster[1])
        cluster[3].kill()
        self.run_nodes(cluster, 1, 3)
        cluster[2].wait_line("never opened")
        self.wait_open(cluster)
        cluster.wait_voters(1, 2, 3)
        self.assertEqual(1, ticket(cluster[2]))

    def test_readyz_names_every_initial_member_that_is_missing(self):
        cluster = self.found_with_node_3_paused()
        two = f"2 of 3 initial members have joined; waiting for {cluster[3].peer}"
        wait_until(lambda: two in readiness(cluster[1])[1], "two founders")
        cluster[2].pause()
        one = (f"1 of 3 initial members have joined; waiting for {cluster[2].peer}, "
               f"{cluster[3].peer}")
        wait_until(lambda: one in readiness(cluster[1])[1],
                   lambda: f"one founder: {readiness(cluster[1])}")
        cluster[2].resume()
        cluster[3].resume()
        self.wait_open(cluster)

    def test_a_node_can_bootstrap_a_cluster_after_an_interrupted_join(self):
        cluster = self.new_list(2)
        cluster[2].join(cluster[1], wait=False)
        cluster[2].wait_line("asking .* to join")
        cluster[2].kill()
        self.run_nodes(cluster)
        self.wait_open(cluster)
        cluster.wait_voters(1, 2)

    def test_a_node_that_cannot_reach_its_listed_address_suggests_advertising_it(self):
        cluster = self.new_list(1)
        mapped = f"127.0.0.2:{cluster[1].raft_port}"  # where nobody listens
        cluster[1].rejoin("--cluster", mapped, wait=False)
        cluster[1].wait_line("set it with --advertise-peer")
        for number in (1, 2):
            cluster[1].kill()
            cluster[1].rejoin("--cluster", mapped, "--advertise-peer", mapped, *MAY_FOUND,
                              wait=False)
            self.wait_open(cluster)
            self.assertEqual(number, ticket(cluster[1]))

    def test_two_nodes_rejoin_after_their_disks_are_swapped(self):
        cluster = self.new_list()
        self.run_nodes(cluster)
        self.wait_open(cluster)
        self.assertEqual(1, ticket(cluster[1]))
        for node in cluster.nodes.values():
            node.stop()
        first, second = cluster[1].directory, cluster[2].directory
        aside = first.with_name("aside")
        first.rename(aside)
        second.rename(first)
        aside.rename(second)
        self.run_nodes(cluster)
        self.wait_open(cluster)
        self.assertEqual(2, ticket(cluster[1]))
        wait_until(lambda: cluster.members()[2]["peer"] == cluster[1].peer, "the new addresses")

    def test_wiped_nodes_rejoin_after_the_only_node_with_data_is_recovered(self):
        cluster = self.new_list()
        self.run_nodes(cluster)
        self.wait_open(cluster)
        self.assertEqual(1, ticket(cluster[1]))
        cluster.wait_equal()
        for node_id in (1, 2):
            self.lose_disk(cluster[node_id])
        self.run_nodes(cluster, 1, 2)
        # The two wiped nodes must not start a new cluster, because it would reissue tickets from 1.
        cluster[1].wait_line(f"waiting for the cluster at {cluster[3].peer} to admit this node")
        cluster[3].stop()
        self.assert_exit(0, ticketd("recover", "--forward", "clock", "--yes", "--path",
                                    cluster[3].directory))
        self.run_nodes(cluster, 3)
        self.wait_open(cluster)
        cluster.wait_voters(1, 2, 3)
        self.assertGreater(ticket(cluster[1]), 1_000_000)

    def test_a_cluster_restarts_with_new_addresses_for_all_nodes(self):
        cluster = self.new_list()
        self.run_nodes(cluster)
        self.wait_open(cluster)
        self.assertEqual(1, ticket(cluster[1]))
        for node in cluster.nodes.values():
            node.stop()
            node.take_new_ports()
        self.run_nodes(cluster)
        self.wait_open(cluster)
        self.assertEqual(2, ticket(cluster[2]))
        wait_until(lambda: all(cluster.members()[node.id]["peer"] == node.peer
                               for node in cluster.nodes.values()), "the new addresses")

    def test_a_new_node_can_join_even_if_no_member_has_it_in_its_cluster_list(self):
        cluster = self.new_list()
        self.run_nodes(cluster)
        self.wait_open(cluster)
        cluster.add(4)
        self.run_nodes(cluster, 4)
        cluster.wait_voters(1, 2, 3, 4)
        self.assertEqual(1, ticket(cluster[4]))

    @tier("gate")
    def test_a_node_joins_a_cluster_of_the_previous_release(self):
        cluster = self.new_list(2)
        cluster[1].program = releases.last_program()
        cluster[1].start()
        self.assertEqual(1, ticket(cluster[1]))
        self.run_nodes(cluster, 2)
        cluster.wait_voters(1, 2)
        self.assertEqual(2, ticket(cluster[2]))

    @unittest.skipIf(NO_NAMES, NO_NAMES)
    def test_nodes_find_each_other_after_their_names_resolve_to_new_addresses(self):
        cluster = self.new_cluster()
        hosts = cluster.directory / "hosts"
        hosts.write_text("127.0.0.1 localhost\n127.0.0.2 n2\n", "ascii")
        isolation.mount_file(hosts, "/etc/hosts")
        self.addCleanup(isolation.unmount, "/etc/hosts")
        for node_id in (1, 2, 3):
            cluster.add(node_id, host=f"127.0.0.{node_id}")
        peers = ",".join(f"n{node.id}:{node.raft_port}" for node in cluster.nodes.values())
        for node in cluster.nodes.values():
            node.rejoin("--cluster", peers, *MAY_FOUND, wait=False)
        # The node keeps waiting for host names that do not resolve yet.
        cluster[2].wait_line("waiting for n1:.*name")
        hosts.write_text("127.0.0.1 n1\n127.0.0.2 n2\n127.0.0.3 n3\n", "ascii")
        self.wait_open(cluster)
        self.assertEqual(1, ticket(cluster[1]))
        for node in cluster.nodes.values():
            node.stop()
            node.host = f"127.0.0.{node.id + 10}"
        hosts.write_text("127.0.0.11 n1\n127.0.0.12 n2\n127.0.0.13 n3\n", "ascii")
        for node in cluster.nodes.values():
            node.rejoin("--cluster", peers, wait=False)
        self.wait_open(cluster)
        self.assertEqual(2, ticket(cluster[2]))

    @unittest.skipIf(NO_NAMES, NO_NAMES)
    def test_nodes_that_share_one_host_name_do_not_bootstrap_a_cluster(self):
        cluster = self.new_cluster()
        hosts = cluster.directory / "hosts"
        hosts.write_text("127.0.0.1 tickets\n127.0.0.2 tickets\n", "ascii")
        isolation.mount_file(hosts, "/etc/hosts")
        self.addCleanup(isolation.unmount, "/etc/hosts")
        first, second = (cluster.add(node_id, host=f"127.0.0.{node_id}") for node_id in (1, 2))
        second.raft_port = first.raft_port
        shared = f"tickets:{first.raft_port}"
        first.rejoin("--cluster", shared, *MAY_FOUND, wait=False)
        wait_reason(first, f"to check whether {shared} leads to several nodes")
        second.rejoin("--cluster", shared, *MAY_FOUND, wait=False)
        for node, other in ((first, second), (second, first)):
            wait_reason(node, "leads to more than one node "
                              f"(it also leads to {other.host})")


class HealthCheckOfTheImage(ProcessTest):
    def setUp(self):
        instruction = re.search(r"(?m)^HEALTHCHECK .*CMD (.*)$",
                                (ROOT / "package/Dockerfile").read_text("utf-8"))
        program, *self.check = json.loads(instruction[1])
        self.assertEqual("ticketd", program)

    def test_the_health_check_passes_if_the_node_answers(self):
        """The check needs only TICKETD_PATH to find the node. It passes even while the node is
        still waiting for a peer."""
        check, cluster = self.check, self.new_cluster()
        node, other, directory = cluster.add(1), cluster.add(2), cluster.directory
        environment = {"TICKETD_PATH": str(node.directory)}
        certificate = Certificate(directory, "node")
        key, access = directory / "cluster.key", directory / "access"
        key.write_text(ticketd("key").out, "ascii")
        Users(access, ops="admin")
        node.rejoin("--cluster", f"{node.peer},{other.peer}", "--cluster-key", key, "--peer-tls",
                    "require", "--access", access, "--tls-cert", certificate.file, "--tls-key",
                    certificate.key, "--client-tls", "require", "--client-ca", certificate.file,
                    wait=False)
        node.wait_line(f"waiting for {other.peer}")
        self.assert_exit(0, ticketd(*check, env=environment))
        self.assertFalse(node.logged("closed the connection"))
        node.pause()
        self.assert_exit(1, ticketd(*check, "--request-timeout", 300, env=environment),
                         f"the node at {node.peer} does not respond: no answer in time")

    def test_the_health_check_finds_the_node_by_its_port_if_the_data_directory_is_elsewhere(self):
        cluster = self.new_cluster(1)
        node, nothing = cluster[1], cluster.directory / "nothing"
        environment = {"TICKETD_PATH": str(nothing), "TICKETD_RAFT_PORT": str(node.raft_port)}
        self.assert_exit(0, ticketd(*self.check, env=environment))
        # With an explicit --path, the check does not look for the node by its port.
        self.assert_exit(1, ticketd(*self.check, "--path", nothing, env=environment),
                         f"no node is running in .*{nothing}")
        node.stop()
        self.assert_exit(1, ticketd(*self.check, env=environment),
                         f"no node answers at {node.peer}")

    def test_the_health_check_passes_for_a_joining_node_but_fails_for_a_hung_node(self):
        cluster = self.new_cluster()
        node, absent = cluster.add(1), cluster.add(2)
        node.join(absent, wait=False)
        node.wait_line("waiting to be admitted")
        environment = {"TICKETD_PATH": str(node.directory)}
        self.assertEqual(200, curl(node.url + "livez").status)
        self.assert_exit(0, ticketd(*self.check, env=environment))
        self.assert_exit(1, node.ticketd("status"), "this node is waiting to be admitted")
        node.pause()
        self.assert_exit(1, ticketd(*self.check, "--request-timeout", 300, env=environment),
                         f"the node at {node.peer} does not respond: no answer in time")
        node.resume()
        absent.start()
        node.wait_line("is a voter of the cluster")


if __name__ == "__main__":
    main()
