#!/usr/bin/python3
# ctest: long threads
"""While followers catch up, the leader keeps serving with bounded disk and memory use."""

import itertools
import time
from pathlib import Path

from support.checker import DONE
from support.figures import STEADY_LEADER, report
from support.harness import TIMING, ProcessTest, main, scaled, wait_until
from support.http_client import Connection, ticket
from support.load import Load
from support.peer_client import Pump
from support.slow_link import SlowLink

MAP_MB = 64
# Disk space allowed on top of the LMDB map, for the journal, snapshots and checkpoint pages.
BESIDES_MAP_MB = 40


def names(count, length=200):
    """Returns distinct sequence names that are long enough to fill log and state quickly."""
    return [f"{number:08}".encode().ljust(length, b"x") for number in range(count)]


def anonymous_bytes(node):
    """Returns the size of the node's anonymous memory, which excludes mapped files."""
    status = Path(f"/proc/{node.process.pid}/status").read_text("ascii")
    line = next(line for line in status.splitlines() if line.startswith("RssAnon:"))
    return int(line.split()[1]) * 1024


def compact_past(cluster, pump, index):
    """Fills the log until the leader no longer has the entry at that index."""
    def compacted():
        return cluster.leader().status()["compacted_index"] > index
    wait_until(compacted, lambda: f"compaction past {index}, {pump.taken} taken", 60)


class CatchUp(ProcessTest):
    def test_a_follower_that_missed_compacted_entries_installs_a_snapshot(self):
        cluster = self.new_cluster(3, "--db_size", 32)
        self.assertEqual(1, ticket(cluster[1]))
        away = cluster.followers()[0]
        away.kill()
        behind = cluster.leader().status()["last_index"]
        with Load(cluster.running, clients=4) as load, Pump(cluster, names(500)) as pump:
            compact_past(cluster, pump, behind)
            away.rejoin()
            wait_until(lambda: away.status()["disk"]["snapshots_installed"] > 0, "the snapshot", 60)
            load.wait_done(20)
        self.assertEqual([], [v for v in load.violations() if "1 tickets are missing" not in v])
        cluster.wait_equal()
        cluster.lead(away)
        before = load.done_count() + 1
        self.assertEqual(before + 1, ticket(away))

    def test_a_follower_installs_a_snapshot_however_full_the_database_is(self):
        cluster = self.new_cluster(3, "--db_size", 10)
        leader, away = cluster.lead(cluster[1]), cluster[3]
        self.assert_exit(0, leader.ticketd("series", "create", "s"))
        references = (f"{number:0200}" for number in itertools.count())

        def checkpoints():
            return leader.status()["disk"]["checkpoints"]

        def is_compacted():
            self.take_all(leader, ["x" * 200] * 500)  # a repeated take fills only the log
            return leader.status()["compacted_index"] > behind

        def is_installed():
            self.take_all(leader, [next(references)])
            return away.logged("installed a snapshot")
        for used_bytes in (7_900_000, 9_000_000):  # 75% and 86%; numbers are refused at 90%
            while (missing := used_bytes - leader.status()["space"]["used_bytes"]) > 0:
                # Only a checkpoint updates the space, so approach the goal in shrinking steps.
                last = checkpoints()
                self.take_all(leader, itertools.islice(references, 20 + missing // 2_000))
                wait_until(lambda last=last: checkpoints() > last, "a checkpoint")
            self.assertEqual(0, away.stop())
            behind = leader.status()["last_index"]
            wait_until(is_compacted, "a compaction", 60)
            away.rejoin()
            wait_until(is_installed, "the snapshot", 60)
            cluster.wait_equal()

    def take_all(self, node, references):
        with Connection(node.http_endpoint) as connection:
            lines = [f"PUT /series/s/refs/{each}" for each in references]
            self.assertEqual({200}, connection.statuses(lines))

    def test_a_follower_that_missed_few_entries_needs_no_snapshot(self):
        cluster = self.new_cluster(3)
        away = cluster.followers()[0]
        away.kill()
        with Pump(cluster, names(50)) as pump:
            pump.wait_taken(1000)
            away.rejoin()
        cluster.wait_equal()
        self.assertEqual(0, away.status()["disk"]["snapshots_installed"])

    def test_a_slow_snapshot_transfer_does_not_disturb_a_busy_leader(self):
        cluster = self.new_cluster(2, "--db_size", MAP_MB, *STEADY_LEADER)
        # The other nodes reach node 3 at 127.0.0.2, where the slow link listens.
        slow = cluster.add(3, advertise="127.0.0.2")
        listen, target = ("127.0.0.2", slow.raft_port), ("127.0.0.1", slow.raft_port)
        state = names(scaled(20_000, at_least=5_000))
        with SlowLink(listen, target, None) as link:
            slow.join(cluster[1])
            slow.kill()
            leader = cluster.leader()
            behind = leader.status()["last_index"]
            with Load([cluster[1], cluster[2]]) as load, Pump(cluster, state) as pump:
                compact_past(cluster, pump, behind)
                pump.wait_taken(len(state))
                link.bytes_per_s = 10_000
                slow.rejoin()
                self.watch(leader, load, pump, link)
                self.assertIs(leader, cluster.leader())
                self.assertEqual(0, slow.status()["disk"]["snapshots_installed"])
            link.bytes_per_s = None
            wait_until(lambda: slow.status()["disk"]["snapshots_installed"] > 0, "the snapshot", 60)
            cluster.wait_equal()
            self.assertEqual([], load.violations())

    def watch(self, leader, load, pump, link):
        """Sustains full load until far more data has passed through the log than fits in the LMDB
        map."""
        wait_until(lambda: link.forwarded > 0, "traffic on the slow link")
        goal = pump.taken + scaled(300_000, at_least=20_000)
        began_s, began_bytes, largest = time.monotonic(), link.forwarded, 0
        while pump.taken < goal:
            pump.wait_taken(scaled(20_000, at_least=2_000))
            largest = max(largest, leader.data_bytes())
            self.assertFalse(leader.status()["space"]["low"])
        seconds = time.monotonic() - began_s
        rate = (link.forwarded - began_bytes) / seconds
        pause = longest_pause_s(load.history(), began_s)
        print(f"{pump.taken} numbers and {load.done_count()} tickets taken, {seconds:.1f} s under"
              f" full load; slow link {rate / 1000:.1f} KB/s; data directory at most"
              f" {largest >> 20} MB, memory {anonymous_bytes(leader) >> 20} MB, longest pause"
              f" {pause * 1000:.0f} ms", flush=True)
        self.assertLess(largest, (MAP_MB + BESIDES_MAP_MB) << 20)
        report("gap during a slow snapshot, s", pause)
        report("snapshot on a link of 10 KB/s, KB/s", rate / 1000)
        wait_until(lambda: link.forwarded > began_bytes, "more traffic on the slow link")
        self.assertLess(rate, 15_000)
        if TIMING:
            self.assertLess(anonymous_bytes(leader), 256 << 20)


def longest_pause_s(history, since_s):
    """Returns the longest time without a new ticket."""
    returns = sorted(o.returned for o in history
                     if o.outcome == DONE and o.returned >= since_s * 1e9)
    return max((b - a for a, b in zip(returns, returns[1:])), default=0) / 1e9


if __name__ == "__main__":
    main()
