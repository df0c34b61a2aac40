#!/usr/bin/python3
# ctest: long alone
"""A leader is replaced if requests wait and another voter would do better. Otherwise it stays, and
a node that has too much to do says so in time."""

from collections import Counter
from concurrent.futures import ThreadPoolExecutor

from support import troubles
from support.harness import ProcessTest, main, wait_until
from support.http_client import request_bytes
from support.sites import Sites, insist, outcome
from support.sites_case import SitesTest

# Takes in a batch that fills a few packets, several windows of TCP, and more than 256 KiB.
SMALL, MEDIUM, LARGE = 100, 4800, 10_000
WRONG_MTU = troubles.NETWORK_TROUBLES["wrong-mtu"]


class SlowLinksEverywhere(SitesTest):
    def assert_batches_cause_no_election(self, **link):
        def take_batches(leader):
            insist(leader, Sites.batch(MEDIUM))
            insist(self.sites.others(leader)[0], Sites.batch(LARGE))
            self.sites.wait_served()
        self.network.link_all(**link)
        self.sites.begin()
        self.assert_leader_stays(take_batches)

    def test_batches_across_regions_cause_no_election(self):
        self.assert_batches_cause_no_election(round_trip_ms=200, mbit=100)

    def test_batches_on_thin_links_with_loss_cause_no_election(self):
        self.assert_batches_cause_no_election(round_trip_ms=40, mbit=4, loss=0.01)

    def test_reads_do_not_wait_behind_a_batch(self):
        def read_at(node):
            return insist(node, request_bytes("GET", "/series/bills")).body
        # TCP stalls on a link this thin. A stall must not end the connection or the term, because
        # a new leader answers no read until the batch is committed.
        for node in self.sites.nodes:
            node.options += ["--election-timeout", 5000]
        self.sites.begin()
        leader = self.sites.leader()
        before = read_at(leader)
        self.network.link_all(mbit=1)  # the batch needs about 13 s to reach both followers
        batch = Sites.batch(LARGE, reference_bytes=80)
        self.assertEqual("no answer", outcome(leader, batch, timeout_s=1))
        for node in self.sites.nodes:
            self.assertEqual(before, read_at(node), f"node {node.id} waited for the batch")
        self.network.link_all()
        wait_until(lambda: read_at(leader) != before, "the batch")


class WrongMtu(SitesTest):
    def test_the_others_take_over_from_a_leader_that_cannot_send_a_batch(self):
        self.sites.begin()
        for size in (LARGE, SMALL):
            leader, batch = self.sites.leader(), Sites.batch(size)
            with (self.noting(f"{size} takes"),
                  troubles.bad_network(self.network, leader.id, **WRONG_MTU)):
                self.assertNotEqual("done", outcome(leader, batch, timeout_s=0.5))
                for node in self.sites.others(leader):
                    insist(node, batch, timeout_s=15)
            self.cluster.wait_equal()

    def test_a_follower_that_receives_no_batch_causes_no_election(self):
        def take_batches(leader):
            follower = self.sites.others(leader)[0]
            with troubles.bad_network(self.network, follower.id, **WRONG_MTU):
                for size in (LARGE, SMALL):
                    insist(leader, Sites.batch(size))
                # A request waits at the follower for longer than any election timeout.
                self.assertNotEqual("done", outcome(follower, Sites.batch(SMALL), timeout_s=2))
                insist(leader, Sites.take())
            self.cluster.wait_equal()
        self.sites.begin()
        self.assert_leader_stays(take_batches)


class SlowDisks(ProcessTest):
    def begin(self, *options):
        cluster = self.new_cluster(0, *options)
        shims = troubles.begin_with_shims(cluster)
        insist(cluster[1], request_bytes("PUT", "/series/bills"))
        return cluster, shims

    def test_batches_do_not_wait_for_a_leader_whose_disk_stalls_in_a_checkpoint_and_hangs(self):
        cluster, shims = self.begin()
        leader, follower = cluster.leader(), cluster.followers()[0]
        with troubles.stalled_checkpoint(shims[leader.id]):
            wait_until(lambda: outcome(follower, Sites.batch(LARGE), timeout_s=1) != "done"
                       or not Sites.term_led_by(leader), "a batch that waits, or a handover")
            with troubles.hung_disk(shims[leader.id]):
                # The handover may cost one request, but the leader must not let it run out of time.
                batch = Sites.batch(LARGE)
                first = outcome(follower, batch)
                self.assertNotEqual("busy", first)
                self.assertIsNot(leader, cluster.leader(), first)
                insist(follower, batch)

    def test_an_overloaded_node_says_busy_whether_it_follows_or_leads(self):
        cluster, shims = self.begin("--election-timeout", 3000)
        for shim in shims.values():
            self.enterContext(troubles.slow_disk(shim, 200))
        for node in (cluster.followers()[0], cluster.leader()):
            batches = [Sites.batch(2000, reference_bytes=250) for _ in range(60)]
            with ThreadPoolExecutor(40) as pool:
                outcomes = Counter(pool.map(outcome, [node] * len(batches), batches))
            self.assertEqual({"done", "busy"}, set(outcomes), f"node {node.id}: {outcomes}")


if __name__ == "__main__":
    main()
