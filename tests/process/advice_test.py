#!/usr/bin/python3
"""When an operator has to act, messages give the reason and a command that works."""

import os
import shutil
import tempfile
import unittest
from pathlib import Path

from support import isolation
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import ticketd

IS_ROOT = os.getuid() == 0
NO_PRIVATE_MOUNTS = isolation.enter_namespaces(mounts=True)

# AS_NOBODY runs a command as another user. The command is killed when this process dies.
NOBODY = 65534
AS_NOBODY = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", "--",
             "setpriv", "--pdeathsig", "KILL", "--")
# A loopback address on which no node of these tests listens.
ELSEWHERE = "127.0.0.99"


@unittest.skipUnless(IS_ROOT, "only root can run commands as another user")
class ClosedDirectory(ProcessTest):
    """The data belongs to root, but another user runs ticketd."""

    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]
        self.assertEqual(1, ticket(self.node))
        self.node.stop()
        # Other users may enter the directory, but not list it.
        self.cluster.directory.chmod(0o711)

    def assert_closed(self, pattern, *command):
        answer = ticketd(*command, "--path", self.node.directory, "--raft-port",
                         self.node.raft_port, under=AS_NOBODY, cwd="/")
        self.assert_exit(1, answer, pattern)
        self.assertNotIn("No database", answer.err)

    def give_to_nobody(self):
        for path in (self.node.directory, *self.node.directory.iterdir()):
            os.chown(path, NOBODY, NOBODY)

    def test_every_command_reports_an_unreadable_data_directory(self):
        pattern = rf"may not read and write {self.node.directory}, .* root.*chown -R \S+ "
        for command in ([], ["--daemonize"], ["start", "--id", 1],
                        ["join", self.node.peer, "--id", 1], ["recover", "--yes"],
                        ["drop", "--yes"], ["leave"], ["status"], ["next"], ["remove", 1]):
            with self.subTest(command):
                self.assert_closed(pattern, *command)

    def test_a_user_can_check_the_health_of_a_node_that_another_user_runs(self):
        self.node.rejoin()
        self.assert_exit(0, ticketd("status", "--live", "--path", self.node.directory,
                                    "--raft-port", self.node.raft_port, under=AS_NOBODY, cwd="/"))

    def test_the_error_message_says_which_file_is_unreadable(self):
        self.give_to_nobody()
        os.chown(self.node.directory / "journal", 0, 0)
        self.assert_closed(rf"may not read and write {self.node.directory}/journal, .*chown")

    def test_the_error_message_says_which_parent_directory_is_inaccessible(self):
        self.cluster.directory.chmod(0o700)
        self.assert_closed(rf"may not enter {self.cluster.directory}, .*{self.node.directory}")

    def test_a_node_needs_only_search_permission_for_the_parent_directory(self):
        self.give_to_nobody()
        self.node.under = AS_NOBODY
        self.node.rejoin()
        self.assertEqual(2, ticket(self.node))


@unittest.skipIf(NO_PRIVATE_MOUNTS, NO_PRIVATE_MOUNTS)
class SmallVolume(ProcessTest):
    def node_on_disk_of(self, megabytes):
        disk = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(disk.rmdir)
        if reason := isolation.mount_tmpfs(disk, megabytes):
            self.skipTest(reason)
        self.addCleanup(isolation.unmount, disk)
        return self.new_cluster().add(1, directory=disk / "node")

    def test_a_node_on_a_small_disk_suggests_a_database_size_that_fits(self):
        node = self.node_on_disk_of(120).start()
        size = node.wait_line(r"issuing no tickets: the disk has .*--db-size (\d+)")[1]
        refusal = curl("-X", "POST", node.url)
        self.assertEqual(507, refusal.status)
        self.assertRegex(refusal.text, "the disk of node 1 .*smaller --db-size")
        node.stop()
        node.rejoin("--db-size", size)
        self.assertEqual(1, ticket(node))
        self.assertIsNone(node.logged("the disk has"))

    def test_a_node_warns_at_start_if_its_disk_cannot_hold_a_full_database(self):
        node = self.node_on_disk_of(400).start()
        node.wait_line(r"the disk has \d+ MB of space left .* no more tickets will be issued")
        self.assertEqual(1, ticket(node))

    def test_a_node_without_room_for_its_journal_suggests_a_smaller_database(self):
        node = self.node_on_disk_of(20).start(wait=False)
        self.assertEqual(1, node.wait_exit())
        node.wait_line("smaller --db-size")
        node.start("--db-size", 10)
        self.assertEqual(1, ticket(node))


class Unreachable(ProcessTest):
    """Nodes that advertise an address where they cannot be reached."""

    PATTERN = (rf"cannot connect to this node at {ELSEWHERE}:\d+ \(Connection refused\).*"
               "--advertise")

    def test_a_joining_node_logs_why_the_leader_cannot_connect_to_it(self):
        cluster = self.new_cluster(1)
        joiner = cluster.add(2, advertise=ELSEWHERE).join(cluster[1], wait=False)
        joiner.wait_line("waiting for the leader to connect .*" + self.PATTERN)
        joiner.stop()
        joiner.advertise = None
        joiner.join(cluster[1])
        cluster.wait_voters(1, 2)

    def test_a_restarted_member_logs_why_others_cannot_connect_to_it(self):
        cluster = self.new_cluster(3)
        member = cluster.followers()[0]
        member.stop()
        member.advertise = ELSEWHERE
        member.rejoin().wait_line(self.PATTERN)


class CopiedDirectory(ProcessTest):
    """A member must exit if its data directory is an old copy or is used by another process too.
    Such data may lack votes and log entries that the member has acknowledged."""

    def setUp(self):
        self.cluster = self.new_cluster(3)
        self.node = self.cluster.followers()[0]
        self.node.stop()
        self.copy = self.cluster.directory / "copy"
        shutil.copytree(self.node.directory, self.copy)

    def test_a_member_with_outdated_data_logs_instructions_for_rejoining(self):
        self.node.rejoin()
        for _ in range(20):
            ticket(self.cluster.leader())
        self.cluster.wait_equal()
        self.node.stop()
        shutil.rmtree(self.node.directory)
        self.copy.rename(self.node.directory)
        for _ in range(2):
            self.node.rejoin(wait=False)
            self.assertEqual(1, self.node.wait_exit())
            contact = self.node.wait_line(r"old copy.*`ticketd drop`.*`ticketd join (\S+) "
                                          rf"--replace --id {self.node.id}`")[1]
        self.assert_exit(0, ticketd("drop", "--yes", "--path", self.node.directory))
        member = next(node for node in self.cluster.running if node.peer == contact)
        self.node.join(member, "--replace")
        self.cluster.wait_voters(1, 2, 3)

    def test_one_node_exits_if_two_nodes_run_with_copies_of_the_same_data(self):
        clone = self.cluster.add(4, directory=self.copy)
        both = self.node, clone
        for node in both:
            node.rejoin()

        def one_ended():
            curl("-X", "POST", self.cluster[1].url)
            return next((node for node in both if not node.running), None)
        ended = wait_until(one_ended, "one of the two to end")
        self.assertEqual(1, ended.wait_exit())
        ended.wait_line("another process is running on a copy of it")


class LostMajority(ProcessTest):
    def test_removing_a_member_without_a_majority_suggests_the_recover_command(self):
        cluster = self.new_cluster(2)
        cluster[2].kill()
        self.assert_exit(1, cluster[1].ticketd("remove", 2, "--request-timeout", 500),
                         "majority.*`ticketd recover --help`")


class HostNames(ProcessTest):
    def test_a_node_warns_about_a_host_name_that_clients_may_reject(self):
        node = self.new_cluster().add(1, advertise="tickets_1.example").start()
        node.wait_line("tickets_1.example contains '_'.*--advertise HOST")


if __name__ == "__main__":
    main()
