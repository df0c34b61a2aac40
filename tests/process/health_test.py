#!/usr/bin/python3
# ctest: long
"""A member that runs but stores nothing does not count. Once the status says "may lose 1" again,
the cluster survives the loss of another node."""

import time

from catchup_test import compact_past, names
from support.harness import ProcessTest, main, wait_until
from support.http_client import Connection, curl, ticket
from support.pace import assert_holds
from support.peer_client import Pump
from support.redis_client import redis_cli
from support.shim import SYNCS, Shim
from support.slow_link import SlowLink


class Health(ProcessTest):
    def assert_at_risk(self, leader, member, reason):
        wait_until(lambda: f"node {member.id} {reason}" in leader.status()["health"], reason)
        self.assert_exit(1, leader.ticketd("status", "--check"))
        with Connection(leader.http_endpoint) as at_leader, \
                Connection(member.http_endpoint) as at_member:
            def is_not_ready():
                return "does not keep up" in at_member.request("GET", "/readyz").text

            def is_reported():
                metrics, status = (at_leader.request("GET", path).text
                                   for path in ("/metrics", "/status"))
                return ("\nticketd_failed_voters 1\n" in metrics
                        and f"node {member.id} {reason}" in status)
            wait_until(is_not_ready, "a node that is not ready")
            # In its first 6 s, a node says the same by another rule.
            assert_holds(lambda: is_not_ready() and is_reported(), reason, 7)

    def lose_a_node_once_healthy(self, cluster):
        wait_until(lambda: "may lose 1" in cluster[1].status()["health"], "a healthy cluster", 60)
        cluster[2].kill()
        self.assertEqual(200, curl("-d", "", cluster[1].url).status)

    def test_a_follower_whose_disk_hangs_does_not_count(self):
        cluster = self.new_cluster(2, "--election-timeout", 1500)
        hung = cluster.add(3)
        disk = Shim(hung).control
        hung.join(cluster[1])
        cluster.lead(cluster[2])
        disk.hung = SYNCS
        ticket(cluster[2])
        self.assert_at_risk(cluster[2], hung, "has been behind for")
        cluster.lead(cluster[1])
        self.assertFalse(cluster[1].status()["healthy"])
        cluster[1].wait_line("member 3 has been behind")
        disk.hung = 0
        cluster[1].wait_line("member 3 has caught up")
        self.lose_a_node_once_healthy(cluster)

    def test_a_leader_whose_disk_hangs_says_why_it_steps_down(self):
        cluster = self.new_cluster(2, "--election-timeout", 1500)
        hung = cluster.add(3)
        disk = Shim(hung).control
        hung.join(cluster[1])
        cluster.lead(hung)
        disk.hung = SYNCS
        try:
            curl("-d", "", hung.url)
            hung.wait_line("a disk write has taken longer than --election-timeout")
        finally:
            disk.hung = 0

    def test_an_idle_cluster_notices_that_the_disk_of_its_leader_hangs(self):
        cluster = self.new_cluster(2, "--election-timeout", 1500, "--request-timeout", 2000)
        hung = cluster.add(3)
        disk = Shim(hung).control
        hung.join(cluster[1])
        cluster.lead(hung)
        ticket(hung)
        disk.hung = SYNCS
        try:
            hung.wait_line("a disk write has taken longer than --request-timeout")
            cluster.lead(cluster[1])
            wait_until(lambda: "disk of node 3 does not answer" in cluster[1].ticketd("status").out,
                       "a warning")
            self.assert_exit(1, cluster[1].ticketd("status", "--check"))
        finally:
            disk.hung = 0
        self.lose_a_node_once_healthy(cluster)

    def test_a_node_that_starts_with_a_wrong_clock_is_reported_and_ends_no_lock_early(self):
        cluster = self.new_cluster(2)
        wrong = cluster.add(3, redis=True)
        Shim(wrong).shift_wall_clock(4 * 86_400)
        wrong.join(cluster[1])
        self.assertEqual("OK", redis_cli(wrong, "SET", "job", "ann", "NX", "EX", "600"))
        for _ in range(3):
            wrong.stop()
            wrong.rejoin()
            wait_until(lambda: redis_cli(wrong, "EXPIREAT", "job", str(int(time.time()) + 600))
                       == "(integer) 1", "a new expiry")
            self.assertEqual('"ann"', redis_cli(wrong, "GET", "job"))
        wait_until(lambda: "clock of node 3 is off" in cluster[1].status()["health"], "the clock")
        self.assertRegex(curl(wrong.url + "metrics").text, r"\nticketd_clock_error_seconds 345\d+")

    def test_a_follower_that_receives_a_snapshot_does_not_count(self):
        cluster = self.new_cluster(2, "--db-size", 32, "--election-timeout", 1500)
        slow = cluster.add(3, advertise="127.0.0.2")
        with SlowLink(("127.0.0.2", slow.raft_port), ("127.0.0.1", slow.raft_port), None) as link:
            slow.join(cluster[1])
            slow.kill()
            cluster.lead(cluster[1])
            last_stored = cluster[1].status()["last_index"]
            with Pump(cluster, names(5_000)) as pump:
                compact_past(cluster, pump, last_stored)
            link.bytes_per_s = 10_000
            slow.rejoin()
            self.assert_at_risk(cluster[1], slow, "is receiving a snapshot")
            link.bytes_per_s = None
            self.lose_a_node_once_healthy(cluster)


if __name__ == "__main__":
    main()
