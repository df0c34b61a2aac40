#!/usr/bin/python3
"""Nodes that run on an old copy of their directory, which lacks what they have acknowledged."""

import shutil

from support import rot
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import VOTER
from support.suggested_commands import follow, follow_to_start


def copy(node):
    """Stops the node, copies its directory, and starts it again."""
    node.stop()
    shutil.copytree(node.directory, node.directory.with_suffix(".copy"))
    node.rejoin()


def revert(node):
    node.kill()
    shutil.rmtree(node.directory)
    node.directory.with_suffix(".copy").rename(node.directory)


class OldCopies(ProcessTest):
    def assert_stays_stopped(self, node, pattern):
        """Checks that the node exits, also when no other node runs. Returns its message."""
        self.assertIn(node.rejoin(wait=False).wait_exit(), (1, 74))
        for other in self.cluster.running:
            other.stop()
        self.assertEqual(1, node.rejoin(wait=False).wait_exit())
        return node.wait_line(pattern + ".*")[0]

    def test_an_old_copy_does_not_vote_until_it_is_readmitted(self):
        cluster = self.new_cluster(3)
        leader, behind, node = cluster.nodes.values()
        copy(node)
        cluster.lead(leader)
        behind.stop()
        self.assertEqual(1, ticket(leader))
        revert(node)
        node.rejoin(wait=False).wait_line("old copy.*must rejoin as a new incarnation")
        leader.kill()
        node.kill()
        behind.rejoin()
        node.rejoin(wait=False).wait_line("old copy.*must rejoin as a new incarnation")
        self.assertEqual(503, curl("-X", "POST", behind.url).status)
        leader.rejoin()
        node.wait_line(VOTER, 30)
        self.assertEqual(2, ticket(node))

    def test_a_copy_does_not_displace_a_node_that_is_running(self):
        cluster = self.new_cluster(3)
        node = cluster[3]
        incarnation = node.status()["incarnation"]
        copy(node)
        clone = cluster.add(4, directory=node.directory.with_suffix(".copy"))
        rot.issue_invoices(node)
        self.assertEqual(1, clone.rejoin(wait=False).wait_exit(30))
        clone.wait_line("another process is running on a copy of it")
        wait_until(lambda: cluster.members()[3]["peer"] == node.peer, "the address of node 3")
        self.assertEqual(incarnation, cluster.members()[3]["incarnation"])
        self.assertEqual("201", rot.take(node, 201))

    def test_the_survivor_of_a_reverted_majority_stops_and_can_be_recovered(self):
        self.cluster = self.new_cluster(3)
        survivor, *others = self.cluster.nodes.values()
        for node in others:
            copy(node)
        rot.issue_invoices(self.cluster.lead(survivor))
        survivor.stop()
        for node in others:
            revert(node)
        for node in others:
            node.rejoin()
        ticket(others[0])
        message = self.assert_stays_stopped(survivor, "lacks entries that this node has committed")
        self.assert_exit(0, follow(message, "recover", node=survivor))
        self.assertEqual("200", rot.take(survivor.rejoin(), 200))

    def test_an_intact_node_keeps_its_data_if_its_state_differs_from_the_majority(self):
        self.cluster = self.new_cluster(1)
        voter = self.cluster[1]
        learner = self.cluster.add(2).join(voter, "--learner")
        copy(voter)
        self.assert_exit(0, voter.ticketd("next", "first"))
        self.cluster.wait_equal()
        learner.stop()
        revert(voter)
        # This entry has the same index and term as the forgotten one, so only the states differ.
        self.assert_exit(0, voter.rejoin().ticketd("next", "second"))
        message = self.assert_stays_stopped(learner, "although this node's data is intact")
        learner.directory.rename(self.cluster.directory / "away")
        follow_to_start(message, "join", learner, HOST_PORT=voter.rejoin().peer, ID=2)
        self.cluster.wait_equal()


if __name__ == "__main__":
    main()
