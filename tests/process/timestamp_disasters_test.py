#!/usr/bin/python3
"""No timestamp repeats or goes back after a disaster, even if all disks are empty.

Only the clocks protect a new cluster. So the load is ahead of them, and the new cluster starts at
once: otherwise the time alone would pass all earlier timestamps."""

import shutil

from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import ticketd
from support.shim import Shim
from support.timestamp_load import LEAD_US, SECOND_US, TimestampLoad, now_us, timestamp
from support.two_clusters import TwoClustersTest, metric

HOUR_S = 3600


class LostData(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(3, "--db-size", 10)
        self.nodes = list(self.cluster.nodes.values())

    def lose(self, *nodes):
        """Kills all nodes, and deletes the data of these."""
        self.cluster.kill()
        for node in nodes:
            shutil.rmtree(node.directory)

    def grow_from(self, first):
        for node in self.nodes:
            if node is not first:
                node.join(first)

    def outrun(self, load):
        """Waits until the timestamps are above each bound that the nodes have stored so far."""
        load.wait_beyond(now_us() + LEAD_US + SECOND_US // 2)

    def test_an_empty_cluster_continues_after_one_with_many_short_terms(self):
        with TimestampLoad(self.nodes) as load:
            load.wait_served(*self.nodes)
            for node in self.nodes * 5:
                self.cluster.lead(node)
                self.assertLessEqual(timestamp(node), now_us() + LEAD_US)
            load.wait_served(*self.nodes)
            self.lose(*self.nodes)
            self.grow_from(self.nodes[0].start())
            load.wait_served(*self.nodes)

    def test_empty_clusters_continue_after_ones_that_issued_all_that_they_could(self):
        with TimestampLoad(self.nodes, saturates=True) as load:
            for first in self.nodes[:2]:
                self.outrun(load)
                self.lose(*self.nodes)
                self.grow_from(first.start())
                load.wait_served(*self.nodes)

    def test_a_restore_of_an_old_backup_needs_no_distance(self):
        backup = self.cluster.directory / "backup"
        with TimestampLoad(self.nodes, saturates=True) as load:
            load.wait_served(*self.nodes)
            self.assert_exit(0, self.nodes[0].ticketd("backup", backup))
            self.outrun(load)
            self.cluster.restore(backup, forward=0)
            load.wait_served(*self.nodes)

    def test_a_recovery_from_a_node_that_was_behind_needs_no_distance(self):
        survivor, *others = *self.cluster.followers(), self.cluster.leader()
        with TimestampLoad(self.nodes, saturates=True) as load:
            load.wait_served(*self.nodes)
            survivor.kill()
            self.outrun(load)
            self.lose(*others)
            lost_us = now_us()
            self.assert_exit(0, ticketd(*survivor.command_line("recover", "--forward", 0, "--yes")))
            # The command is so slow that time alone would help. A clock may be behind by as much.
            Shim(survivor).shift_wall_clock((lost_us - now_us()) / SECOND_US)
            self.grow_from(survivor.rejoin())
            load.wait_served(*self.nodes)


class WrongClocks(ProcessTest):
    def test_highest_refuses_until_the_clock_of_the_new_cluster_is_right(self):
        node = self.new_cluster().add(1, "--db-size", 10)
        shim = Shim(node)
        highest = timestamp(node.start())
        node.kill()
        shutil.rmtree(node.directory)
        shim.shift_wall_clock(-HOUR_S)
        self.assertLess(timestamp(node.start()), highest)

        url = f"{node.url}timestamp?highest={highest}"
        refusal = curl("-X", "POST", url)
        self.assertEqual((409, "sequence-behind"),
                         (refusal.status, refusal.headers.get("ticketd-error")))
        self.assertIn("clocks", refusal.text)
        shim.shift_wall_clock(0)
        # The time has to pass the 2 s by which the old cluster was ahead.
        wait_until(lambda: now_us() > highest, "the time of the old cluster")
        self.assertGreater(int(curl("-X", "POST", url).text), highest)


class Keep(TwoClustersTest):
    """A node and its restored copy have both issued timestamps, and then they meet."""

    def check_keep(self, keeps_copy, other_is_ahead_s):
        original, copy = self.old[0], self.far
        kept, other = (copy, original) if keeps_copy else (original, copy)
        shim = Shim(other)
        timestamp(original.start())
        self.assert_exit(0, original.ticketd("backup", self.backup))
        shim.shift_wall_clock(other_is_ahead_s)
        ticket(original)  # a change that the copy lacks, so that both are fenced
        issued = [timestamp(original)]
        original.stop()
        issued.append(timestamp(self.restore(copy, forward=1000).rejoin()))
        original.rejoin()
        for node in (kept, other):
            wait_until(lambda node=node: metric(node, "ticketd_fenced") != ["0"], "the fence")
            self.assert_refuses(node)

        self.keep(kept)
        issued.append(timestamp(kept))
        self.assertGreater(issued[-1], max(issued[:-1]))
        kept.kill()
        self.assertGreater(timestamp(kept.rejoin()), issued[-1])
        self.assert_refuses(other)

    def assert_refuses(self, node):
        response = curl("-X", "POST", node.url + "timestamp")
        self.assertEqual(503, response.status, response)
        self.assertIn("fenced", response.text)

    def test_the_original_continues_after_its_copy(self):
        self.check_keep(keeps_copy=False, other_is_ahead_s=0)

    def test_the_original_continues_after_a_copy_whose_clock_was_ahead(self):
        self.check_keep(keeps_copy=False, other_is_ahead_s=HOUR_S)

    def test_the_copy_continues_after_an_original_whose_clock_was_ahead(self):
        self.check_keep(keeps_copy=True, other_is_ahead_s=HOUR_S)


if __name__ == "__main__":
    main()
