#!/usr/bin/python3
# ctest: long sanitizers slow
"""A node with damaged data, or with an old copy of its directory, repairs itself. If it cannot, it
keeps its files and gives advice that works."""

import os
import shutil
import signal
import socket
import time
from pathlib import Path

from support import damages, isolation, rot
from support.harness import SLOWDOWN, ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import VOTER, ticketd
from support.suggested_commands import follow, follow_to_start

OPTIONS = ("--db-size", 20, "--verify-interval", "1s")
DISK_FAILED = 74


def copy(node):
    """Stops the node, copies its directory, and starts it again."""
    node.stop()
    shutil.copytree(node.directory, node.directory.with_suffix(".copy"))
    node.rejoin()


def revert(node):
    node.kill()
    shutil.rmtree(node.directory)
    node.directory.with_suffix(".copy").rename(node.directory)


class Starts(ProcessTest):
    """A repair restarts the program, with the same command line."""

    def assert_same_process(self, pid, pid_file):
        self.assertEqual(f"{pid}\n", pid_file.read_text("ascii"))
        self.assertEqual("ticketd\n", Path(f"/proc/{pid}/comm").read_text("ascii"))

    def assert_repairs(self, node):
        rot.issue_invoices(node)
        with rot.repaired(node):
            rot.damage_running(node)
        self.assertEqual(["100", "201"], [rot.take(node, 100), rot.take(node, 201)])
        self.assertFalse((node.directory / "damaged").exists())

    def test_a_leader_keeps_its_process_and_does_not_repeat_the_force_flag(self):
        cluster = self.new_cluster(0, *OPTIONS)
        pid_file = cluster.directory / "pid"
        node = cluster.add(1).start("--force", "--pid-file", pid_file)
        for node_id in (2, 3):
            cluster.add(node_id).join(node)
        self.assert_repairs(node)
        self.assert_same_process(node.process.pid, pid_file)
        cluster.wait_voters(1, 2, 3)

    def test_a_node_with_a_cluster_list_and_a_key(self):
        cluster = self.new_cluster(0, *OPTIONS)
        key = cluster.directory / "key"
        key.write_text(ticketd("key").out, "ascii")
        nodes = [cluster.add(node_id) for node_id in (1, 2, 3)]
        for node in nodes:
            node.security = ["--cluster-key", key]
            node.rejoin("--cluster", ",".join(each.peer for each in nodes), "--found", "yes",
                        wait=False)
        for node in nodes:
            node.wait_line("serving: ")
        self.assert_repairs(nodes[0])
        wait_until(lambda: nodes[0].ticketd("status", "--check").code == 0, "a healthy cluster")

    def test_a_node_whose_member_file_is_damaged_too(self):
        cluster = self.new_cluster(3, *OPTIONS)
        node, peers = cluster[1], ",".join(each.peer for each in cluster.nodes.values())
        rot.issue_invoices(node)
        for loses_identity in (False, True):
            rot.damage_stopped(node, silently=False)
            rot.flip(node.directory / "member", cluster[2].peer.encode())
            if loses_identity:
                (node.directory / "data.mdb").write_bytes(bytes(1 << 16))
                self.assert_exit(1, ticketd(*node.command_line()), "join .* --replace")
            with rot.repaired(node):
                node.rejoin(*(("--cluster", peers) if loses_identity else ()), wait=False)
            self.assertEqual("100", rot.take(node, 100))
            self.assertIn("\nticketd_repairs_total 1\n", curl(node.url + "metrics").text)
            cluster.wait_voters(1, 2, 3)

    def test_a_learner_keeps_its_role_its_unix_socket_and_its_service_manager(self):
        cluster = self.new_cluster(1, *OPTIONS)
        http, notify = cluster.directory / "http", cluster.directory / "notify"
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(str(notify))
            manager.settimeout(20 * SLOWDOWN)
            node = cluster.add(2, "--http-socket", http, under=["env", f"NOTIFY_SOCKET={notify}"])
            self.assert_repairs(node.join(cluster[1], "--learner"))
            for _ in range(2):
                while b"READY=1" not in manager.recv(4096):
                    pass
        self.assertEqual(200, curl("--unix-socket", http, "http://localhost/livez").status)
        learner = cluster.members()[2]
        self.assertEqual(("learner", False), (learner["suffrage"], learner["joining"]))

    def test_a_daemon_is_repaired_at_its_start_and_while_it_runs(self):
        cluster = self.new_cluster(3, *OPTIONS)
        node, pid_file = cluster[3], cluster.directory / "pid"
        log = node.directory / "ticketd.log"

        def wait_repaired():
            wait_until(lambda: log.exists() and rot.REPAIRED in log.read_text("utf-8"),
                       "the repair", 30)
            log.unlink()
            os.kill(pid, signal.SIGHUP)
            wait_until(log.exists, "a new log file")
        rot.issue_invoices(node)
        rot.damage_stopped(node, silently=False)
        self.assert_exit(0, ticketd(*node.command_line("--daemonize", "--pid-file", pid_file)))
        pid, = isolation.daemons()
        wait_repaired()
        rot.damage_running(node)
        wait_repaired()
        self.assert_same_process(pid, pid_file)
        os.kill(pid, signal.SIGTERM)
        self.assertEqual(0, isolation.wait_daemon(pid))
        self.assertFalse(pid_file.exists())


class Repairs(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(3, *OPTIONS)
        self.node = self.cluster[3]
        rot.issue_invoices(self.node)

    def test_an_interrupted_repair_continues_and_keeps_the_damaged_files_until_its_end(self):
        node = self.node
        rot.damage_stopped(node)
        # The repair cannot end while the leader looks for the node where nothing listens.
        node.advertise = "127.0.0.99"
        for number, code in ((signal.SIGTERM, 0), (signal.SIGKILL, -signal.SIGKILL)):
            node.rejoin(wait=False).wait_line("waiting for the leader to connect", 30)
            self.assertEqual(code, node.stop(number))
            self.assertIn(b"order-0200", (node.directory / "damaged/data.mdb").read_bytes())
        node.advertise = None
        with rot.repaired(node):
            node.rejoin(wait=False)
        self.cluster.wait_voters(1, 2, 3)
        self.assertFalse((node.directory / "damaged").exists())

    def test_a_node_changes_nothing_until_a_majority_serves_without_it(self):
        node, other = self.node, self.cluster[2]
        rot.damage_stopped(node, silently=False)
        other.stop()
        files = node.directory / "data.mdb", node.directory / "journal"
        before = [file.read_bytes() for file in files]
        node.rejoin(wait=False).wait_line("checking the whole database")
        self.assertEqual(0, node.stop())
        self.assertEqual(1, node.rejoin(wait=False).wait_exit(30))
        node.wait_line("keeps its data.*Start this node while a majority")
        self.assertTrue(before == [file.read_bytes() for file in files])
        other.rejoin()
        with rot.repaired(node):
            node.rejoin(wait=False)

    def assert_keeps_damaged_data(self, node, pattern):
        self.assertEqual(1, node.rejoin(wait=False).wait_exit(30))
        self.assertIn(b"order-0200", (node.directory / "data.mdb").read_bytes())
        return node.wait_line(pattern + ".*")[0]

    def test_a_removed_node_keeps_its_damaged_data(self):
        rot.damage_stopped(self.node, silently=False)
        self.assert_exit(0, self.cluster[1].ticketd("remove", "3"))
        self.assert_keeps_damaged_data(self.node, "it was removed from the cluster")

    def test_the_member_file_of_a_former_node_does_not_lead_into_its_cluster(self):
        self.node.stop()
        successor = self.new_cluster(1, *OPTIONS)[1]
        rot.issue_invoices(successor)
        rot.damage_stopped(successor, silently=False)
        shutil.copy(self.node.directory / "member", successor.directory)
        self.assert_keeps_damaged_data(successor, "move the directory away")

    def test_the_status_shows_three_repairs_and_a_fourth_in_one_day_is_refused(self):
        node, began = self.node, int(time.time())
        for _ in range(3):
            with rot.repaired(node):
                rot.damage_running(node)
            self.cluster.wait_voters(1, 2, 3)
        wait_until(lambda: len(self.cluster.members()[3]["repaired_s"]) == 3, "three repairs")
        self.assertGreaterEqual(self.cluster.members()[3]["verified_s"], began)
        checked = self.assert_exit(0, self.cluster[1].ticketd("status", "--check"))
        self.assertIn("node 3 repaired itself", checked.out + checked.err)
        metrics = curl(node.url + "metrics").text
        self.assertIn("\nticketd_repairs_total 3\n", metrics)
        self.assertRegex(metrics, "\nticketd_last_verification_timestamp_seconds [1-9]")
        rot.damage_running(node)
        self.assertEqual(DISK_FAILED, node.wait_exit())
        node.wait_line("replace the disk")
        self.assertEqual("100", rot.take(self.cluster[1], 100))

    def test_backups_work_again_after_damage_to_the_database_or_to_the_snapshot_file(self):
        node, backup = self.node, self.cluster.directory / "backup"
        rot.damage_stopped(node)
        node.options = ["--db-size", 20, "--verify-interval", 0]  # only the backup reads it
        with rot.repaired(node.rejoin()):
            node.ticketd("backup", backup)
        self.assert_exit(0, node.ticketd("backup", backup))
        for snapshot in node.directory.glob("*.snap"):
            rot.flip(snapshot, rot.LINK)
        self.assert_exit(0, node.ticketd("backup", backup))
        node.wait_line("making a new snapshot")
        self.assert_exit(0, ticketd("backup", "--verify", backup))

    def test_a_node_is_repaired_if_its_list_of_free_pages_causes_an_impossible_write(self):
        node, database = self.node, self.node.directory / "data.mdb"
        node.stop()
        node.options = ["--db-size", 20]  # a verification must not find the damage first
        node.rejoin().pause()
        with rot.repaired(node), open(database, "r+b") as file:
            for entry in damages.database_parts(database.read_bytes())["free list"]:
                os.pwrite(file.fileno(), b"\x08", entry.stop - 2)  # adds 2^51 to the last page
            node.resume()
            wait_until(lambda: ticket(self.cluster[1]) and node.logged("damaged"), "the damage")

    def test_a_huge_hole_in_the_database_does_not_delay_a_repair(self):
        rot.damage_stopped(self.node)
        os.truncate(self.node.directory / "data.mdb", 1 << 40)
        with rot.repaired(self.node):
            self.node.rejoin(wait=False)

    def test_damage_to_the_table_of_readers_has_no_effect(self):
        readers = self.node.directory / "lock.mdb"
        with open(readers, "r+b") as file:
            file.write(b"\1" * readers.stat().st_size)
        self.assertEqual("201", rot.take(self.node, 201))
        self.assertEqual(0, self.node.stop())
        self.assertIsNone(self.node.logged("the disk failed"))

    def test_a_node_that_has_also_lost_its_list_of_members_advises_a_join(self):
        node = self.node
        rot.damage_stopped(node, silently=False)
        (node.directory / "member").unlink()
        self.assertEqual(1, node.rejoin(wait=False).wait_exit())
        message = node.wait_line("move the directory away.*")[0]
        node.directory.rename(self.cluster.directory / "away")
        follow_to_start(message, "join", node, HOST_PORT=self.cluster[1].peer, ID=3)
        node.wait_line(VOTER)


class TooFewNodes(ProcessTest):
    def test_a_single_node_stops_and_advises_a_restore(self):
        cluster = self.new_cluster(1, *OPTIONS)
        node, backup = cluster[1], cluster.directory / "backup"
        rot.issue_invoices(node)
        self.assert_exit(0, node.ticketd("backup", backup))
        rot.damage_running(node)
        self.assertEqual(DISK_FAILED, node.wait_exit())
        message = node.wait_line("move the directory away.*")[0]
        node.directory.rename(cluster.directory / "away")
        self.assert_exit(0, follow(message, "restore", node=node, FILE=backup, ID=1))
        self.assertEqual("100", rot.take(node.rejoin(), 100))

    def test_the_recover_command_refuses_damaged_data_and_points_to_an_intact_node(self):
        cluster = self.new_cluster(2, *OPTIONS)
        damaged, intact = cluster[1], cluster[2]
        rot.issue_invoices(damaged)
        rot.damage_stopped(damaged)
        intact.stop()
        refused = ticketd(*damaged.command_line("recover", "--forward", "clock", "--yes"))
        self.assert_exit(1, refused, "is damaged.*on an intact one")
        self.assert_exit(0, follow(refused.err, "recover", node=intact))
        self.assertEqual("100", rot.take(intact.rejoin(), 100))
        damaged.directory.rename(cluster.directory / "away")
        follow_to_start(refused.err, "join", damaged, HOST_PORT=intact.peer, ID=1)
        damaged.wait_line(VOTER)


class OldCopies(ProcessTest):
    def assert_stays_stopped(self, cluster, node, pattern):
        """Checks that the node exits, also when no other node runs. Returns its message."""
        self.assertEqual(1, node.rejoin(wait=False).wait_exit())
        for other in cluster.running:
            other.stop()
        self.assertFalse((node.directory / "member").exists(), "damage must not start a repair")
        self.assertEqual(1, node.rejoin(wait=False).wait_exit())
        return node.wait_line(pattern + ".*")[0]

    def test_an_old_copy_does_not_vote_until_it_is_readmitted(self):
        cluster = self.new_cluster(3)
        leader, behind, node = cluster[1], cluster[2], cluster[3]
        copy(node)
        cluster.lead(leader)
        behind.stop()
        self.assertEqual(1, ticket(leader))
        revert(node)
        node.rejoin(wait=False).wait_line("old copy.*must rejoin as a new incarnation")
        cluster.kill(leader, node)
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
        cluster = self.new_cluster(3)
        survivor, *others = cluster.nodes.values()
        for node in others:
            copy(node)
        rot.issue_invoices(cluster.lead(survivor))
        survivor.stop()
        for node in others:
            revert(node)
        for node in others:
            node.rejoin()
        ticket(others[0])
        message = self.assert_stays_stopped(cluster, survivor, "the leader.* lacks entries")
        self.assert_exit(0, follow(message, "recover", node=survivor))
        self.assertEqual("200", rot.take(survivor.rejoin(), 200))

    def test_an_intact_node_keeps_its_data_if_its_state_differs_from_the_majority(self):
        cluster = self.new_cluster(1)
        voter = cluster[1]
        learner = cluster.add(2).join(voter, "--learner")
        copy(voter)
        self.assert_exit(0, voter.ticketd("next", "first"))
        cluster.wait_equal()
        learner.stop()
        revert(voter)
        # This entry has the same index and term as the forgotten one, so only the states differ.
        self.assert_exit(0, voter.rejoin().ticketd("next", "second"))
        message = self.assert_stays_stopped(cluster, learner, "this node's data is intact")
        learner.directory.rename(cluster.directory / "away")
        follow_to_start(message, "join", learner, HOST_PORT=voter.rejoin().peer, ID=2)
        cluster.wait_equal()


if __name__ == "__main__":
    main()
