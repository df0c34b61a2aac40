#!/usr/bin/python3
# ctest: sanitizers
"""A cluster begins only when somebody says so: nodes that have lost their data never repeat its
numbers by starting over."""

import shutil
import time
import unittest

from support import network
from support.harness import ProcessTest, main, wait_until
from support.http_client import NotConnected, curl, ticket
from support.node import LEADING, VOTER, shared_key, ticketd
from support.suggested_commands import follow, follow_to_start

NO_NETWORK = network.isolate()

FOUNDS = "starting a new cluster"
LISTENS = "listening for members"


def why_not_ready(node):
    try:
        return curl(f"{node.url}readyz").text
    except NotConnected:
        return ""


class ListedNodes(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.nodes = [self.cluster.add(node_id) for node_id in (1, 2, 3)]
        self.list = ("--cluster", ",".join(node.peer for node in self.nodes))

    def assert_wait_for_the_command(self, nodes, reason):
        pattern = f"waiting for {reason}.*`ticketd found`"
        for node in nodes:
            node.wait_line("waiting for .*`ticketd found`")
            wait_until(lambda node=node: reason in why_not_ready(node), reason)
            self.assertRegex(why_not_ready(node), pattern)
            self.assert_exit(1, node.ticketd("status"), pattern)
            self.assertEqual(503, curl("-d", "", node.url).status)
            self.assertFalse(node.logged(FOUNDS))

    def test_empty_nodes_wait_for_the_command_found_at_each_start(self):
        for node in self.nodes[:2]:
            node.rejoin(*self.list, wait=False)
        self.assert_wait_for_the_command(self.nodes[:2], self.nodes[2].peer)
        self.nodes[2].rejoin(*self.list, wait=False)
        self.assert_wait_for_the_command(self.nodes, "a member with data")
        self.assertEqual("the new cluster is open\n", ticketd("found", *self.list).out)
        self.cluster.wait_voters(1, 2, 3)
        self.assertEqual(1, ticket(self.cluster.leader()))

        self.cluster.kill()
        for node in self.nodes:
            node.directory.rename(node.directory.with_suffix(".unmounted"))
            node.rejoin(*self.list, wait=False)
        self.assert_wait_for_the_command(self.nodes, "a member with data")

        self.cluster.kill()
        for node in self.nodes:
            shutil.rmtree(node.directory)
            node.directory.with_suffix(".unmounted").rename(node.directory)
            node.rejoin(*self.list, wait=False)
        self.assertEqual(2, ticket(self.cluster.leader()))

    def lose_all_but_a_learner(self, key=()):
        """Returns the learner. The listed nodes are empty, and run without a key."""
        first, learner = self.nodes[0], self.cluster.add(4)
        first.security = learner.security = list(key)
        learner.join(first.start(), "--learner")
        self.assertEqual(1, ticket(learner))
        self.cluster.wait_equal()
        first.kill()
        shutil.rmtree(first.directory)
        first.security = []
        # Only the last one is called, so the one that founds must learn of that.
        self.list = ("--cluster", ",".join(node.peer for node in reversed(self.nodes)))
        for node in self.nodes:
            node.rejoin(*self.list, wait=False)
        return learner

    def test_nothing_is_founded_once_a_member_of_an_earlier_cluster_has_called(self):
        learner = self.lose_all_but_a_learner()
        named = f"no cluster was founded.*node 4 has called from {learner.peer}"
        self.assert_exit(1, ticketd("found", *self.list), named)
        learner.stop()
        refusal = self.assert_exit(1, ticketd("found", *self.list), named)
        self.assertFalse(any(node.logged(FOUNDS) for node in self.nodes))

        self.assert_exit(0, follow(refusal.err, "recover", learner))
        learner.rejoin()
        # The recovered cluster has other members, but still looks at its old addresses.
        node, other = self.nodes[:2]
        node.stop()
        node.rejoin(*self.list, wait=False)
        self.assert_exit(1, ticketd("found", *self.list), f"member at {learner.peer} has called")
        node.stop()
        refusal = self.assert_exit(1, ticketd(*node.command_line("start", "--id", 1)), learner.peer)
        follow_to_start(refusal.err, "join", node, ID=1)
        other.stop()
        other.rejoin("--cluster", f"{other.peer},{learner.peer}").wait_line(VOTER)
        self.assertLess(1, min(ticket(node), ticket(other)))

    def test_nothing_is_founded_once_a_member_with_the_lost_key_has_called(self):
        learner = self.lose_all_but_a_learner(shared_key())
        self.assert_exit(1, ticketd("found", *self.list), "a caller from .* may be its member")
        self.assertFalse(any(node.logged(FOUNDS) for node in self.nodes))
        learner.stop()
        self.nodes[0].stop()
        self.nodes[0].rejoin(*self.list, wait=False)
        self.assertEqual("the new cluster is open\n", ticketd("found", *self.list).out)

    def test_the_printed_defaults_found_nothing_and_do_not_stop_start(self):
        node, other = self.nodes[:2]
        config = self.cluster.directory / "config"
        config.write_text(ticketd("config", cwd=self.cluster.directory).out, "utf-8")
        node.rejoin("--config", config, "--cluster", node.peer, wait=False)
        self.assert_wait_for_the_command([node], "a member with data")
        other.start("--config", config)

    def test_found_yes_needs_no_command(self):
        node = self.nodes[0]
        for number in (1, 2):
            node.rejoin("--cluster", node.peer, "--found", "yes")
            wait_until(lambda: why_not_ready(node) == "ok\n", "an open cluster")
            self.assertEqual(number, ticket(node))
            node.stop()

    def test_a_daemon_says_that_it_waits(self):
        answer = ticketd(*self.nodes[0].command_line(*self.list, "--daemonize"))
        self.assert_exit(0, answer, "`ticketd found`")


class StartLine(ProcessTest):
    """The first node keeps `ticketd start` as its command."""

    def start(self, node, *options):
        return node.rejoin("start", "--id", node.id, *options, wait=False)

    def serving_cluster(self):
        cluster = self.new_cluster(3)
        self.assertEqual(1, ticket(cluster[1]))
        return cluster, cluster[1]

    def lose_disk(self, node):
        node.kill()
        shutil.rmtree(node.directory)

    def assert_joins_again(self, node):
        node.wait_line(f"{VOTER}|{FOUNDS}")
        self.assertFalse(node.logged(FOUNDS))
        self.assertLess(1, ticket(node))

    def test_a_first_start_listens_for_at_least_two_election_timeouts(self):
        node = self.new_cluster(0, "--election-timeout", 1100).add(1)
        began = time.monotonic()
        self.start(node).wait_line(FOUNDS)
        self.assertLess(2.2, time.monotonic() - began)
        node.wait_line(LEADING)
        self.assertEqual(1, ticket(node))

    def test_a_request_waits_while_the_node_listens_unless_that_takes_too_long(self):
        patient = self.new_cluster().add(1, "--request-timeout", 60_000)
        self.start(patient).wait_line(LISTENS)
        answer = curl("-d", "", f"{patient.url}seq/a")
        self.assertEqual((200, "0"), (answer.status, answer.text.strip()))
        slow = self.new_cluster(0, "--election-timeout", 60_000).add(1)
        self.start(slow).wait_line(LISTENS)
        self.assertEqual(503, curl("-d", "", f"{slow.url}seq/a").status)

    def test_a_node_on_a_port_that_no_member_can_know_does_not_listen(self):
        node = self.new_cluster().add(1)
        node.raft_port = 0
        self.start(node).wait_line(LEADING)
        self.assertFalse(node.logged(LISTENS))

    def test_a_node_that_has_lost_its_data_joins_its_cluster_again(self):
        _, node = self.serving_cluster()
        self.lose_disk(node)
        self.assert_joins_again(self.start(node))
        node.kill()
        self.assert_joins_again(self.start(node, "--force"))
        self.lose_disk(node)
        self.assert_joins_again(self.start(node, "--found", "no"))

    def test_a_node_that_has_lost_its_key_too_founds_no_cluster(self):
        cluster = self.new_cluster()
        keys = {"none": []}
        for name in ("old", "new"):
            (cluster.directory / name).write_text(ticketd("key").out, "ascii")
            keys[name] = ["--cluster-key", cluster.directory / name]
        for right in ("old", "none"):
            node, *others = (cluster.add(node_id) for node_id in (1, 2, 3))
            for each in (node, *others):
                each.security = keys[right]
            node.start()
            for other in others:
                other.join(node)
            self.assertEqual(1, ticket(node))
            self.lose_disk(node)
            for wrong in sorted(set(keys) - {right}):
                node.security = keys[wrong]
                self.assert_exit(1, ticketd(*node.command_line("start", "--id", 1)),
                                 "may be a member of an existing cluster")
            node.security = keys[right]
            self.assert_joins_again(self.start(node))
            for each in (node, *others):
                self.lose_disk(each)

    def test_health_checks_and_commands_do_not_keep_a_node_from_founding(self):
        cluster = self.new_cluster()
        (cluster.directory / "key").write_text(ticketd("key").out, "ascii")
        node = cluster.add(1, "--cluster-key", cluster.directory / "key")
        self.start(node).wait_line(LISTENS)
        self.assert_exit(0, node.ticketd("status", "--live"))
        self.assertNotEqual(0, node.ticketd("status").code)
        node.wait_line(LEADING)

    def test_another_id_at_the_address_of_a_member_is_refused(self):
        _, node = self.serving_cluster()
        self.lose_disk(node)
        self.assert_exit(1, ticketd(*node.command_line("start", "--id", 7)),
                         "as node 1: correct --id or --raft-port")
        self.assertFalse(node.directory.exists())

    @unittest.skipIf(NO_NETWORK, NO_NETWORK)
    def test_the_wait_outlasts_the_attempts_to_reach_a_dead_machine(self):
        timeout_s = 2
        hosts = self.enterContext(network.Network(3))
        cluster = self.new_cluster(0, "--election-timeout", timeout_s * 1000)
        node, *others = (hosts.place(cluster.add(host)) for host in hosts.hosts)
        node.start()
        for other in others:
            other.join(node)
        self.assertEqual(1, ticket(node))
        hosts.link([1], [2, 3], loss=1)
        self.lose_disk(node)
        for other in others:
            other.wait_line("cannot reach member 1.*timed out")
        self.start(node).wait_line(LISTENS)
        # An attempt that began just before the machine returned is lost for a whole timeout.
        time.sleep(timeout_s)
        hosts.link([1], [2, 3])
        self.assert_joins_again(node)

    def test_found_no_refuses_a_new_cluster_and_changes_nothing(self):
        node = self.new_cluster().add(1, "--found", "no")
        self.assert_exit(1, ticketd(*node.command_line("start", "--id", 1)), "add --found yes")
        self.assertFalse(node.directory.exists())
        del node.options[-2:]
        self.assertEqual(1, ticket(node.start()))
        node.stop()
        node.options += ["--found", "no"]
        self.assert_exit(2, ticketd(*node.command_line("start", "--id", 1, "--force")),
                         "`found = no` forbids")
        self.assertEqual(2, ticket(node.start()))

    def test_a_node_without_its_database_founds_only_when_it_is_told_to(self):
        node = self.new_cluster(1)[1]
        wait_until((node.directory / "member").exists, "the node notes its membership")
        node.stop()
        for name in ("data.mdb", "journal"):
            (node.directory / name).unlink()
        for _ in range(2):
            self.assert_exit(1, ticketd(*node.command_line("start", "--id", 1, "--at-once")),
                             "has lost its database.*--force")
        self.assertEqual(1, ticket(node.start("--force")))

    def test_a_node_that_has_left_founds_only_when_it_is_told_to(self):
        cluster, node = self.serving_cluster()
        start = node.command_line("start", "--id", 1, "--at-once")
        for consent in ("delete", "force"):
            self.assert_exit(0, ticketd("leave", "--path", node.directory))
            self.assertEqual(0, node.wait_exit())
            for _ in range(2):
                refusal = self.assert_exit(1, ticketd(*start), "has left its cluster")
            if consent == "delete":
                self.assertIn(f"delete {node.directory / 'left'}", refusal.err)
                (node.directory / "left").unlink()
            self.assertEqual(1, ticket(node.start(*(["--force"] if consent == "force" else []))))
            node.stop()
            node.join(cluster.leader(), "--force")


if __name__ == "__main__":
    main()
