#!/usr/bin/python3
"""A damaged node repairs itself, however it was started. If it cannot, it keeps its files and
gives advice that works."""

import os
import signal
import socket
import time
from pathlib import Path

from support import isolation, rot
from support.harness import SLOWDOWN, ProcessTest, main, wait_until
from support.http_client import curl
from support.node import VOTER, ticketd
from support.suggested_commands import follow, follow_to_start

OPTIONS = ("--db-size", 20, "--verify-interval", "1s")
DISK_FAILED = 74


def identity(pid, pid_file):
    return pid_file.read_text("ascii"), Path(f"/proc/{pid}/comm").read_text("ascii")


def data_of(node):
    return {name: (node.directory / name).read_bytes() for name in ("data.mdb", "journal")}


class Starts(ProcessTest):
    """A repair restarts the program, with the same command line."""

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
        before = identity(node.process.pid, pid_file)
        self.assert_repairs(node)
        self.assertEqual(before, identity(node.process.pid, pid_file))
        cluster.wait_voters(1, 2, 3)

    def test_a_node_with_a_cluster_list_and_a_key(self):
        cluster = self.new_cluster(0, *OPTIONS)
        key = cluster.directory / "key"
        key.write_text(ticketd("key").out, "ascii")
        nodes = [cluster.add(node_id) for node_id in (1, 2, 3)]
        for node in nodes:
            node.security = ["--cluster-key", key]
            node.rejoin("--cluster", ",".join(each.peer for each in nodes), wait=False)
        for node in nodes:
            node.wait_line("serving: ")
        self.assert_repairs(nodes[0])
        wait_until(lambda: nodes[0].ticketd("status", "--check").code == 0, "a healthy cluster")

    def test_a_learner_stays_a_learner(self):
        cluster = self.new_cluster(1, *OPTIONS)
        self.assert_repairs(cluster.add(2).join(cluster[1], "--learner"))
        learner = cluster.members()[2]
        self.assertEqual(("learner", False), (learner["suffrage"], learner["joining"]))

    def test_a_service_keeps_its_unix_socket_and_reports_to_its_manager(self):
        cluster = self.new_cluster(2, *OPTIONS)
        http, notify = cluster.directory / "http", cluster.directory / "notify"
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(str(notify))
            manager.settimeout(20 * SLOWDOWN)
            node = cluster.add(3, "--http-socket", http, under=["env", f"NOTIFY_SOCKET={notify}"])
            self.assert_repairs(node.join(cluster[1]))
            for _ in range(2):
                while b"READY=1" not in manager.recv(4096):
                    pass
        self.assertEqual(200, curl("--unix-socket", http, "http://localhost/livez").status)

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
        self.assertEqual((f"{pid}\n", "ticketd\n"), identity(pid, pid_file))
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
        before = data_of(node)
        node.rejoin(wait=False).wait_line("checking the whole database")
        self.assertEqual(0, node.stop())
        self.assertEqual(1, node.rejoin(wait=False).wait_exit(30))
        node.wait_line("keeps its data.*Start this node while a majority")
        self.assertTrue(before == data_of(node))
        other.rejoin()
        with rot.repaired(node):
            node.rejoin(wait=False)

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

    def test_a_backup_that_meets_damage_leads_to_a_repair(self):
        node, backup = self.node, self.cluster.directory / "backup"
        rot.damage_stopped(node)
        node.options = ["--db-size", 20, "--verify-interval", 0]  # only the backup reads it
        with rot.repaired(node.rejoin()):
            node.ticketd("backup", backup)
        self.assert_exit(0, node.ticketd("backup", backup))
        self.assert_exit(0, ticketd("backup", "--verify", backup))

    def test_a_damaged_snapshot_file_is_replaced(self):
        node, backup = self.node, self.cluster.directory / "backup"
        self.assert_exit(0, node.ticketd("backup", backup))
        rot.flip(*node.directory.glob("*.snap"), rot.LINK)
        self.assert_exit(0, node.ticketd("backup", backup))
        node.wait_line("making a new snapshot")
        self.assert_exit(0, ticketd("backup", "--verify", backup))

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
        damaged, intact = cluster.nodes.values()
        rot.issue_invoices(damaged)
        rot.damage_stopped(damaged)
        intact.stop()
        refused = ticketd(*damaged.command_line("recover", "--yes"))
        self.assert_exit(1, refused, "is damaged.*on an intact one")
        self.assert_exit(0, follow(refused.err, "recover", node=intact))
        self.assertEqual("100", rot.take(intact.rejoin(), 100))


if __name__ == "__main__":
    main()
