#!/usr/bin/python3
# ctest: sanitizers
"""A node tells damaged data from a damaged log that nothing needs, from a lost journal record, and
from a check that did not finish."""

import contextlib
import os
import signal
from pathlib import Path

from support import damages, rot
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl
from support.node import VOTER, spawn, ticketd

SMALL = ("--db-size", 20)
DROPPED = "Dropped the log up to entry"


class OldLog(ProcessTest):
    @staticmethod
    def issue_and_damage(node, restarts=False):
        """A second void changes nothing, so only the log has its reason."""
        rot.create_series(node)
        for reason in ("typo", "nowhere-else"):
            curl("-X", "PUT", f"{node.url}series/invoices/refs/draft/void?reason={reason}")
        rot.issue_invoices(node)
        rot.wait_stored(node)
        if restarts:
            node.stop()
            node.rejoin()
        rot.flip(node.directory / "data.mdb", b"nowhere-else")

    def test_a_single_node_keeps_serving(self):
        node = self.new_cluster(1, *SMALL, "--verify-interval", "1s")[1]
        self.issue_and_damage(node)
        node.wait_line(DROPPED)
        self.assertEqual(["100", "201"], [rot.take(node, 100), rot.take(node, 201)])
        self.assertIsNone(node.logged("restarted"))
        node.stop()
        self.assertEqual("", self.assert_exit(0, ticketd("verify", "--path", node.directory)).err)

    def test_a_single_node_survives_a_page_of_zeros(self):
        node = self.new_cluster(1, *SMALL, "--verify-interval", "1s")[1]
        rot.issue_invoices(node)
        rot.wait_stored(node)
        node.pause()
        with open(node.directory / "data.mdb", "r+b") as file:
            entry = damages.database_parts(file.read())["log"][100].start
            os.pwrite(file.fileno(), bytes(damages.PAGE_BYTES), entry - entry % damages.PAGE_BYTES)
        node.resume()
        node.wait_line(DROPPED)
        self.assertEqual(["100", "201"], [rot.take(node, 100), rot.take(node, 201)])

    def test_a_stopped_node_is_verified_and_recovered(self):
        node = self.new_cluster(1, *SMALL, "--verify-interval", 0)[1]
        self.issue_and_damage(node)
        node.stop()
        self.assert_exit(0, ticketd("verify", "--path", node.directory), "Only applied log entries")
        self.assert_exit(0, ticketd(*node.command_line("recover", "--forward", "clock", "--yes")))
        self.assertEqual("200", rot.take(node.rejoin(), 200))

    def test_a_leader_sends_a_snapshot_and_keeps_leading(self):
        cluster = self.new_cluster(1, *SMALL, "--verify-interval", 0)
        leader = cluster[1]
        self.issue_and_damage(leader, restarts=True)  # or it would have the entries in memory
        cluster.add(2).join(leader).wait_line("installed a snapshot")
        leader.wait_line(DROPPED)
        self.assertEqual("201", rot.take(cluster[2], 201))
        self.assertIsNone(leader.logged("restarted"))


class LastRecord(ProcessTest):
    def lose_last_record(self, node):
        """Kills the node right after a take, and damages that take's record. Returns the order."""
        for order in range(1, 30):
            self.assertEqual(str(order), rot.take(node, order))
            node.kill()
            reference = f"order-{order:04}".encode()
            if reference not in (node.directory / "data.mdb").read_bytes():
                rot.flip(node.directory / "journal", reference)
                return order
            node.rejoin()
        raise AssertionError("a checkpoint came first each time")

    def test_a_node_that_has_lost_a_number_does_not_vote(self):
        cluster = self.new_cluster(3, *SMALL)
        witness, node, behind = cluster[1], cluster[2], cluster[3]
        rot.create_series(witness)
        behind.stop()
        order = self.lose_last_record(node)
        witness.kill()
        behind.rejoin()
        node.rejoin(wait=False).wait_line("journal is damaged.*must rejoin")
        self.assertEqual(503, curl("-X", "PUT", behind.url + "series/invoices/refs/other").status)
        witness.rejoin()
        node.wait_line(VOTER, 30)
        self.assertEqual(str(order + 1), rot.take(node, 99))

    def test_a_single_node_is_recovered(self):
        node = self.new_cluster(1, *SMALL)[1]
        rot.create_series(node)
        self.lose_last_record(node)
        self.assert_exit(1, ticketd("verify", "--path", node.directory), "journal is damaged")
        self.assertEqual(1, node.rejoin(wait=False).wait_exit())
        node.wait_line("ticketd recover")
        self.assert_exit(0, ticketd(*node.command_line("recover", "--forward", "clock", "--yes")))
        node.rejoin()
        wait_until(lambda: curl(node.url + "series/invoices").status == 200, "the series")


class Checks(ProcessTest):
    def test_a_killed_check_has_found_nothing(self):
        node = self.new_cluster(1, *SMALL)[1]
        node.stop()
        # Opening a pipe blocks, so each check waits until it is killed.
        database = node.directory / "data.mdb"
        intact = database.rename(node.directory / "intact")
        os.mkfifo(database)
        # The leak sanitizer works in a child process too, and hangs if that is killed.
        env = {"LSAN_OPTIONS": "detect_leaks=0"}
        for command in (node.command_line(), node.command_line("recover", "--forward", "clock",
                                                               "--yes"),
                        ["verify", "--path", node.directory]):
            with self.subTest(command), spawn(command, env=env, text=True) as process:
                try:
                    wait_until(lambda parent=process: self.kill_checks(parent), "the exit")
                finally:
                    process.kill()
                said = "".join(process.communicate())
                self.assertEqual(1, process.returncode)
                self.assertIn("did not finish: it was killed", said)
                self.assertNotRegex(said, "damaged|ticketd restore")
        intact.rename(database)
        node.rejoin()

    @staticmethod
    def kill_checks(parent):
        children = Path(f"/proc/{parent.pid}/task/{parent.pid}/children")
        for child in children.read_text("ascii").split():
            with contextlib.suppress(ProcessLookupError):
                os.kill(int(child), signal.SIGKILL)
        return parent.poll() is not None


if __name__ == "__main__":
    main()
