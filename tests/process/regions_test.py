#!/usr/bin/python3
# ctest: long
"""Members that are far apart know their distances, and use them without any option."""

import json

import releases
from support import troubles
from support.harness import main, wait_until
from support.node import spawn
from support.pace import assert_holds
from support.sites import FAR, NEAR, Sites, insist, outcome
from support.sites_case import SitesTest

ROUND_TRIP_MS = 150
# A far leader hands over within this time, unless an operator has chosen it.
HANDOVER_MAX_S = 10


class OneFarNode(SitesTest):
    def wait_near_leader(self):
        wait_until(lambda: self.sites.leader().id in NEAR, "a near node to lead")

    def test_a_near_node_leads_after_a_restart_of_the_leader(self):
        self.sites.begin_with_a_far_node(ROUND_TRIP_MS)
        for _ in range(2):
            self.cluster.wait_equal()
            leader = self.sites.leader()
            self.assertEqual(0, leader.stop())
            insist(leader.rejoin(), Sites.take())
            self.wait_near_leader()

    def test_a_far_leader_stays_only_if_an_operator_has_chosen_it(self):
        self.sites.begin_with_a_far_node(ROUND_TRIP_MS)
        far = self.cluster.lead(self.cluster[FAR])
        with self.sites.clients(self.sites.nodes):
            assert_holds(lambda: Sites.term_led_by(far) or far.logged("starved"),
                         "the chosen node leads", HANDOVER_MAX_S)
        # The operator's choice ends with that leadership.
        self.cluster.lead(self.cluster[NEAR[0]])
        self.sites.stop_near_nodes_in_turn()
        self.wait_near_leader()

    def test_a_far_node_becomes_a_voter_while_many_entries_are_on_their_way(self):
        near, far = self.cluster[NEAR[0]], self.cluster[FAR]
        self.network.link([FAR], NEAR, round_trip_ms=300)
        self.sites.begin(near.id)
        load = self.enterContext(spawn(["bench", "--http", near.http, "--series", "bills",
                                        "--clients", 2, "--rate", 1500, "--time", 60]))
        self.addCleanup(load.kill)
        wait_until(lambda: near.status()["series"]["issued"] > 100, "the load to begin")
        far.join(near)
        self.assertIsNone(load.poll(), "the load has ended")


class ThreeRegions(SitesTest):
    def test_a_planned_restart_fails_no_request_at_the_other_nodes(self):
        self.network.link_all(round_trip_ms=300)
        self.sites.begin()
        for role in ("leader", "follower", "leader"):
            leader = self.sites.leader()
            node = leader if role == "leader" else self.sites.others(leader)[0]
            self.assertEqual([], self.sites.restart_under_load(node), role)

    def test_this_version_and_the_last_release_lead_each_other(self):
        old, new, _ = self.sites.nodes
        old.program = releases.last_program()
        self.network.link_all(round_trip_ms=40, mbit=100)
        self.sites.begin()
        numbers = []
        for leader, follower in ((new, old), (old, new)):
            self.cluster.lead(leader)
            for node, size in ((leader, 8000), (follower, 8000), (follower, 1)):
                numbers += json.loads(insist(node, Sites.batch(size)).body)["numbers"]
            leader.kill()
            numbers += json.loads(insist(follower, Sites.batch(1)).body)["numbers"]
            leader.rejoin()
            self.cluster.wait_equal()
        first = int(numbers[0])
        self.assertEqual(list(range(first, first + len(numbers))), list(map(int, numbers)))

    def test_a_leader_with_a_thin_link_is_replaced_beside_the_last_release(self):
        old, new, leader = self.sites.nodes
        old.program = releases.last_program()
        self.sites.begin()
        self.cluster.lead(leader)
        with troubles.bad_network(self.network, leader.id, mbit=0.1):
            self.assertNotEqual("done", outcome(leader, Sites.batch(4800), timeout_s=0.5))
            insist(new, Sites.take(), timeout_s=15)


if __name__ == "__main__":
    main()
