#!/usr/bin/python3
"""A wrong clock neither stops timestamps nor puts them out of order. If the other voters outvote
it, it does not move them either."""

from support.harness import ProcessTest, main, wait_until
from support.shim import Shim
from support.timestamp_load import LEAD_US, SECOND_US, TimestampLoad, now_us, timestamp
from support.two_clusters import metric

HOUR_S, FOUR_DAYS_S = 3600, 4 * 86_400


class ClocksTest(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(0, "--db-size", 10)
        self.nodes, self.shims = [], []

    def begin(self, *shifts_s):
        """Starts a node for each shift of a clock. The first one founds the cluster."""
        self.nodes = [self.cluster.add(node_id) for node_id in range(1, len(shifts_s) + 1)]
        self.shims = [Shim(node) for node in self.nodes]
        for shim, shift_s in zip(self.shims, shifts_s):
            shim.shift_wall_clock(shift_s)
        first, *others = self.nodes
        first.start()
        for node in others:
            node.join(first)
        return first

    def restart_all(self):
        """The first node starts last, because it takes two other clocks to outvote its own."""
        self.cluster.kill()
        for node in reversed(self.nodes):
            node.rejoin()

    def ahead_s(self, node):
        (value,) = metric(node, "ticketd_timestamps_ahead_seconds")
        return float(value)


class OutvotedLeader(ClocksTest):
    def assert_issues_the_time(self, leader):
        """Takes timestamps at all nodes, until this one has issued some as the leader."""
        def issued():
            return metric(leader, "ticketd_timestamps_issued_total")

        def takes():
            self.cluster.lead(leader)
            for node in self.nodes:
                asked, value = now_us(), timestamp(node)
                # The other clocks are known only as well as a report is quick.
                self.assertLess(asked - 5 * SECOND_US, value)
                self.assertLess(value, now_us() + LEAD_US + SECOND_US)
            return issued() != before
        before = issued()
        wait_until(takes, f"timestamps from node {leader.id}")

    def test_a_clock_that_is_ahead_from_the_start_moves_no_timestamp(self):
        leader = self.begin(FOUR_DAYS_S, 0, 0)
        self.assert_issues_the_time(leader)
        self.restart_all()
        self.assert_issues_the_time(leader)
        self.assert_issues_the_time(self.nodes[1])  # it begins above the stored bound

    def test_a_clock_that_jumps_either_way_under_load_moves_no_timestamp(self):
        leader = self.begin(0, 0, 0)
        with TimestampLoad(self.nodes) as load:
            load.wait_served(*self.nodes)
            for shift_s in (FOUR_DAYS_S, -FOUR_DAYS_S):
                self.shims[0].shift_wall_clock(shift_s)
                self.assert_issues_the_time(leader)
                leader.wait_line("clock differs")
                self.assert_issues_the_time(leader)
            self.assert_issues_the_time(self.nodes[1])


class AllClocks(ClocksTest):
    def test_timestamps_go_on_in_order_after_all_clocks_are_set_back(self):
        leader = self.begin(0, 0, 0)
        with TimestampLoad(self.nodes, saturates=True) as load:
            load.wait_served(*self.nodes)
            for shim in self.shims:
                shim.shift_wall_clock(-HOUR_S)
            wait_until(lambda: self.ahead_s(leader) > HOUR_S - 60, "the voters to agree")
            for trouble in (lambda: None, lambda: self.cluster.lead(self.cluster.followers()[0]),
                            self.restart_all):
                trouble()
                # The bound has to rise several times for this.
                load.wait_beyond(load.wait_served(*self.nodes) + SECOND_US // 5)

    def test_a_single_node_shows_that_its_clock_has_put_timestamps_ahead(self):
        node = self.begin(0)
        timestamp(node)
        self.assertEqual(0, self.ahead_s(node))
        self.assertNotIn("ahead", node.ticketd("status").out)
        self.shims[0].shift_wall_clock(FOUR_DAYS_S)
        wrong = timestamp(node)
        self.assertGreater(wrong, now_us() + (FOUR_DAYS_S - 60) * SECOND_US)

        self.shims[0].shift_wall_clock(0)  # only now can the node know
        self.assertAlmostEqual(FOUR_DAYS_S, self.ahead_s(node), delta=60)
        wait_until(lambda: "ahead" in node.ticketd("status").out, "a warning in the status")
        self.assertRegex(node.ticketd("status").out, "(?i)timestamps are .* ahead")
        self.assertGreater(timestamp(node), wrong)


if __name__ == "__main__":
    main()
