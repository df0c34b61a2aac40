#!/usr/bin/python3
"""When an operator has to act, the message gives the reason and a command that works.

Each test provokes a message. If it suggests a `ticketd` command, the test runs that command through
a shell, exactly as it is printed, and checks that the problem is gone.

One test searches the product's sources for such commands, so a new one fails until it is covered.
To cover it, write a test that runs it with follow(), and declare that with @follows. For example,
@follows(commands_leave="drop") stands for `ticketd drop` in a message of commands_leave.cpp.
If no test can run it, give the reason in NOT_FOLLOWED."""

import os
import re
import shutil
import tempfile
import unittest
from pathlib import Path

from support import isolation, suggested_commands
from support.faulty_proxy import Fault, ProxiedCommand
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import VOTER, shared_key, ticketd
from support.redis_client import redis_cli
from support.suggested_commands import follow, follow_to_start, follows

IS_ROOT = isolation.is_root()
# In a private network, a command that falls back to the default port cannot reach a real node.
NO_NAMESPACES = isolation.enter_namespaces(network=True, mounts=True)

# AS_NOBODY runs a command as another user. The command is killed when this process dies.
NOBODY = 65534
AS_NOBODY = ("setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups", "--",
             "setpriv", "--pdeathsig", "KILL", "--")
# A loopback address on which no node of these tests listens.
ELSEWHERE = "127.0.0.99"
OLD_BACKUP = Path(__file__).parent / "backups" / "format-1"

# Commands in messages that no test of this file runs: by reason, and then by source file.
NOT_FOLLOWED = {
    "the message only mentions the command": {
        "admission": "verify", "commands_lock": "lock", "commands_recover": "verify",
        "commands_restore": "restore", "number_list": "list", "monitor_metrics": "next",
        "principal": "import, series continue", "commands_drop_verify": "recover",
        "commands_keep": "join, recover", "keep": "keep", "option_sources": "found"},
    "backup_test.py repeats the restore": {
        "commands_drop_verify": "restore", "lmdb_disk": "restore"},
    "durability_test.py runs it after a power cut": {"admission": "recover"},
    "protection_test.py runs it": {"protection": "key, token"},
    "repair_test.py runs it": {"repair": "join, recover, restore"},
    "other_servers_test.py runs it": {"go_start_line": "join"},
    "manual_test.py runs it": {"foreign_data": "import", "go_start_line": "start"},
    "founding_test.py runs it": {
        "founding": "found", "commands_run": "found", "suggested_commands": "found",
        "callers": "recover", "founding_guard": "join"},
    "redis_counters_test.py runs it": {"counter_guard": "import, unlock"},
    "membership_test.py runs it": {"admission": "drop", "join_progress": "leave"},
    "returning_site_test.py runs it": {"fence_text": "backup, drop, join, keep"},
    "keep_test.py runs it": {
        "commands_keep": "backup, drop", "commands_recover": "keep", "keep_preview": "keep"},
    "tests/replica/keep_test.cpp follows it": {"keep": "upgrade"},
    "upgrade_test.py runs it": {"verdict": "upgrade", "view": "upgrade"},
    "the tests of series run it": {
        "commands_series": "series void", "commands_continue": "series continue",
        "doubts": "series import, series continue",
        "commands_resume": "series create",
        "refusals": "series create, series list", "replacement": "series import"},
    "the data is damaged or lost": {
        "founding": "drop", "lmdb_disk": "drop", "peers": "drop, join", "schema": "drop",
        "suggested_commands": "drop"},
    "a node must be killed in the middle of its admission": {"commands_leave": "remove"},
    "the advice comes after a minute": {"warnings": "remove"},
}


@unittest.skipUnless(IS_ROOT, "only root can run commands as another user")
class UnreadableDirectory(ProcessTest):
    """The data belongs to root, but another user runs ticketd."""

    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]
        self.assertEqual(1, ticket(self.node))
        self.node.stop()
        # Other users may enter the directory, but not list it.
        self.cluster.directory.chmod(0o711)

    def assert_refused(self, pattern, *command):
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
                        ["join", self.node.peer, "--id", 1], ["recover", "--forward", "clock",
                                                              "--yes"],
                        ["drop", "--yes"], ["leave"], ["status"], ["next"], ["remove", 1]):
            with self.subTest(command):
                self.assert_refused(pattern, *command)

    def test_a_user_can_check_the_health_of_a_node_that_another_user_runs(self):
        self.node.rejoin()
        self.assert_exit(0, ticketd("status", "--live", "--path", self.node.directory,
                                    "--raft-port", self.node.raft_port, under=AS_NOBODY, cwd="/"))

    def test_the_error_message_says_which_file_is_unreadable(self):
        self.give_to_nobody()
        os.chown(self.node.directory / "journal", 0, 0)
        self.assert_refused(rf"may not read and write {self.node.directory}/journal, .*chown")

    def test_the_error_message_says_which_parent_directory_is_inaccessible(self):
        self.cluster.directory.chmod(0o700)
        self.assert_refused(rf"may not enter {self.cluster.directory}, .*{self.node.directory}")

    def test_a_node_needs_only_search_permission_for_the_parent_directory(self):
        self.give_to_nobody()
        self.node.under = AS_NOBODY
        self.node.rejoin()
        self.assertEqual(2, ticket(self.node))


@unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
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


class WrongAdvertisedAddress(ProcessTest):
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


class LostMajority(ProcessTest):
    @follows(membership="recover")
    def test_removing_a_member_without_a_majority_suggests_the_recover_command(self):
        cluster = self.new_cluster(2)
        cluster[2].kill()
        refused = cluster[1].ticketd("remove", 2, "--request-timeout", 500)
        self.assert_exit(1, refused, "majority")
        self.assertIn("--forward", self.assert_exit(0, follow(refused.err, "recover")).out)


class HostNames(ProcessTest):
    def test_a_node_warns_about_a_host_name_that_clients_may_reject(self):
        node = self.new_cluster().add(1, advertise="tickets_1.example").start()
        node.wait_line("tickets_1.example contains '_'.*--advertise HOST")


@unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
class SuggestedCommands(ProcessTest):
    def setUp(self):
        # The path needs quotes.
        self.cluster = self.new_cluster(0, "--db-size", 20)
        self.node = self.cluster.add(1, directory=self.cluster.directory / "it's here", redis=True)
        self.file = self.cluster.directory / "file"

    def refusal(self, node, *words):
        """Returns the error message of a command for the node's directory."""
        answer = ticketd(*words, "--path", node.directory)
        self.assertNotEqual(0, answer.code, answer)
        return answer.err

    def status_page(self):
        page = curl("-H", "Accept: text/html", self.node.url + "status")
        return re.sub("</?code>", "`", page.text)

    def assert_works(self, message, beginning, **keywords):
        """Runs the message's command that begins with `ticketd BEGINNING`. See follow()."""
        return self.assert_exit(0, follow(message, beginning, **keywords))

    def restore(self, node, backup):
        return ticketd(*node.command_line("restore", backup, "--id", 1, "--forward", 9, "--yes"))

    def test_every_command_in_a_message_is_followed_or_has_a_reason(self):
        excused = set().union(*map(suggested_commands.pairs, NOT_FOLLOWED.values()))
        self.assertEqual(suggested_commands.in_sources(), suggested_commands.declared | excused)

    @follows(suggested_commands="start", warnings="backup", replies_unsupported="list",
             commands_leave="drop", leader_calls="drop")
    def test_a_cluster_from_its_start_to_its_end(self):
        for deletion in (["leave"], ["remove", 1]):
            follow_to_start(ticketd(cwd=self.cluster.directory).err, "start", self.node)
            self.assertEqual("0\n", self.node.ticketd("next", "orders").out)
            message = self.refusal(self.node, *deletion)
            self.node.stop()
            self.assert_works(message, "drop", node=self.node)
        self.node.start().ticketd("next", "orders")
        listed = self.assert_works(redis_cli(self.node, "KEYS", "*"), "list", node=self.node)
        self.assertIn("orders", listed.out)
        self.assert_works(self.status_page(), "backup", node=self.node, FILE=self.file)
        wait_until(lambda: "ticketd backup" not in self.status_page(), "the end of the warning")

    @follows(options="join", admission="leave", commands_drop_verify="leave",
             commands_client="drop", suggested_commands="join", membership="join")
    def test_members_come_and_go(self):
        second, contact = self.cluster.add(2), self.node.start().peer
        follow_to_start(ticketd("join").err, "join", second, HOST_PORT=contact, ID=2)
        self.cluster.wait_voters(1, 2)
        removed = self.assert_exit(0, self.node.ticketd("remove", 2))
        second.wait_exit()
        dropped = self.assert_works(removed.out, "drop", node=second)
        follow_to_start(dropped.err, "join", second, HOST_PORT=contact, ID=2)
        self.cluster.wait_voters(1, 2)
        self.assert_works(self.refusal(second, "drop"), "leave")
        second.wait_exit()
        second.join(self.node)
        third = self.cluster.add(3)
        follow_to_start(redis_cli(self.node, "RAFT.ADDVOTER", 3, third.peer), "join", third)
        third.wait_line(VOTER)
        second.stop()
        message = self.refusal(second, "join", contact, "--id", 2, "--learner")
        self.assert_works(message, "leave", node=second)
        second.join(self.node, "--learner")

    @follows(commands_restore="drop, join, recover", second_cluster="drop", warnings="drop")
    def test_a_restore_that_is_not_needed(self):
        others = [self.cluster.add(2).join(self.node.start()), self.cluster.add(3).join(self.node)]
        self.assert_exit(0, self.node.ticketd("backup", self.file))
        self.node.stop()
        self.cluster.leader()
        self.assert_works(self.restore(self.node, self.file).err, "drop")
        follow_to_start(self.restore(self.node, self.file).err, "join", self.node, ID=1)
        self.cluster.wait_voters(1, 2, 3)
        self.cluster.kill(*others)
        wait_until(lambda: self.node.status()["leader"] is None, "the loss of the leader")
        message = self.restore(self.cluster.add(4), self.file).err
        self.node.stop()
        recovered = self.assert_works(message, "recover", node=self.node)
        self.node.rejoin().wait_line("leader in term")
        self.assert_works(self.refusal(others[0], "recover", "--forward", "clock", "--yes"),
                          "drop", node=others[0])
        follow_to_start(recovered.out + recovered.err, "join", others[0])
        others[1].rejoin()
        message = wait_until(lambda: re.search("a fenced copy .*", self.node.ticketd("status").out),
                             "a warning of the old member")[0]
        others[1].kill()
        self.assert_works(message, "drop", node=others[1])
        self.cluster.wait_voters(1, 2)

    @follows(warnings="join, recover")
    def test_the_status_says_how_to_replace_a_disk_and_how_to_recover(self):
        def advice(beginning):
            return wait_until(lambda: re.search(beginning + ".*",
                                                self.node.ticketd("status", "--check").out),
                              beginning)[0]
        voters = [self.cluster.add(2).join(self.node.start()), self.cluster.add(3).join(self.node)]
        learner = self.cluster.add(4).join(self.node, "--learner")
        for lost, line in ((voters[0], VOTER), (learner, "stays a learner")):
            lost.kill()
            shutil.rmtree(lost.directory)
            follow_to_start(advice(f"if node {lost.id} has lost its disk"), "join", lost)
            lost.wait_line(line)
        self.cluster.kill(*voters)
        self.assertIn("--forward", self.assert_works(advice("needs a recovery"), "recover").out)

    @follows(answers="import")
    def test_a_sequence_that_is_behind_is_moved_forward(self):
        message = self.refusal(self.node.start(), "next", "rows", "--highest", 7)
        self.file.write_text("rows\t7\n", encoding="utf-8")
        self.assert_works(message, "import", node=self.node, FILE=self.file)
        self.assertEqual("8\n", self.node.ticketd("next", "rows", "--highest", 7).out)

    @follows(recovery_advice="series resume", issuer="import", recovery_preview="import")
    def test_old_data_gets_new_features(self):
        restored = self.assert_exit(0, self.restore(self.node, OLD_BACKUP))
        self.node.rejoin()
        self.assert_works(restored.err, "series resume --all")
        self.assert_exit(0, self.node.ticketd("series", "create", "s"))
        self.assertEqual("1\n", self.node.ticketd("series", "take", "s", "a").out)
        self.file.write_text("new\t3\n", encoding="utf-8")
        refused = curl("-X", "PUT", "-d", "3", self.node.url + "seq/new")
        self.assert_works(refused.text, "import", node=self.node, FILE=self.file)
        self.assertEqual("4\n", self.node.ticketd("next", "new").out)
        self.node.stop()
        self.file.write_text("low\t3\n", encoding="utf-8")
        recovered = ticketd(*self.node.command_line("recover", "--forward", "clock", "--yes",
                                                    "--floor", self.file))
        self.assert_works(recovered.err, "import", node=self.node.rejoin(), FILE=self.file)
        self.assertEqual("4\n", self.node.ticketd("next", "low").out)

    @follows(open_series="series create", words="series resume", series="series resume",
             options_series="series list")
    def test_series_with_names_that_need_care(self):
        names = ("two words", "it's $HOME; *", "-dash", "back\\slash", "new\nline")

        def take(name, reference):
            return ticketd("series", "--peer", self.node.peer, "take", "--", name, reference)
        self.node.start()
        for name in names:
            self.assert_works(take(name, "a").err, "series create", node=self.node)
            self.assertEqual("1\n", take(name, "a").out)
        self.node.stop()
        recovered = self.assert_exit(0, ticketd(*self.node.command_line("recover",
                                                                        "--forward", "clock",
                                                                        "--yes")))
        self.node.rejoin()
        self.file.write_text("reference,number\nb,2\n", encoding="utf-8")
        for name in names:
            message = take(name, "c").err
            resumed = self.assert_works(message, "series resume", node=self.node, FILE=self.file)
            self.assertEqual("3\n", take(name, "c").out)
            self.assertIn("issued but unused: 1 ",
                          follow(resumed.err, "series check", node=self.node).out)
        for line in recovered.err.splitlines():
            if line.startswith("  ticketd series resume") and "--all" not in line:
                self.assert_works(line, "series resume", FILE=self.file)
        self.assert_works(self.status_page(), "series resume", node=self.node)
        self.assertNotIn("ticketd series resume", self.status_page())
        self.assert_works(self.refusal(self.node, "series", "list", "--csv"), "series list",
                          node=self.node, NAME="'two words'")

    @follows(document_list="series create", plan="series continue",
             series_client="series get", commands_export_import="backup")
    def test_a_list_that_does_not_fit_an_unknown_outcome_and_an_export(self):
        self.node.start()
        self.file.write_text("series,reference,number\nlost,a,2000000\n", encoding="utf-8")
        resume = ("series", "resume", "--all", self.file, "--yes")
        self.assert_works(self.refusal(self.node, *resume), "series create", node=self.node,
                          NAME="lost", FORMAT="{number}")
        self.assert_works(self.refusal(self.node, *resume), "series continue", node=self.node,
                          LAST=1999999)
        self.assert_exit(0, self.node.ticketd(*resume))
        words = ["series", "create", "lost", "--max", 3000000]
        unknown = ProxiedCommand(self.node, words, [Fault.REQUEST_LOST], timeout_ms=10_000).answer()
        self.assertIn("no max", self.assert_works(unknown.err, "series get", node=self.node).out)
        saved = self.assert_works(self.node.ticketd("export").err, "backup", node=self.node,
                                  FILE=self.cluster.directory / "backup")
        self.assertIn("1 series", saved.out)

    @follows(words="series resume", series="series resume, series list",
             document_list="series reformat")
    def test_a_paused_series_a_full_one_and_a_lost_format(self):
        self.node.start()
        for words in ("create s --max 10", "continue s 9", "pause s"):
            self.assert_exit(0, self.node.ticketd("series", *words.split()))
        self.assert_works(self.refusal(self.node, "series", "take", "s", "a"), "series resume",
                          node=self.node)
        self.assert_exit(0, self.node.ticketd("series", "pause", "s"))
        status = self.node.ticketd("status").out
        self.assert_works(status, "series resume", node=self.node, NAME="s")
        self.assertEqual("10\n", self.node.ticketd("series", "take", "s", "a").out)
        self.assertRegex(self.assert_works(status, "series list", node=self.node).out, r"^s\b.*10")
        self.assert_exit(0, self.node.ticketd("series", "create", "lost"))
        self.node.stop()
        self.assert_exit(0, ticketd(*self.node.command_line("recover", "--forward", "clock",
                                                            "--yes")))
        self.node.rejoin()
        self.file.write_text("reference,number\na,N1\n", encoding="utf-8")
        resume = ("series", "resume", "lost", self.file)
        self.assert_works(self.refusal(self.node, *resume), "series reformat", node=self.node,
                          FORMAT="N{number}")
        self.assert_exit(0, self.node.ticketd(*resume))

    @follows(shut_periods="series continue", migration="series continue",
             refusals="series reformat")
    def test_a_period_before_the_migration_and_another_format(self):
        self.node.start()
        for words in ("create s --format {year}-{number}", "continue s 9 --period 2025"):
            self.assert_exit(0, self.node.ticketd("series", *words.split()))
        take = ("series", "take", "s", "a", "--date", "2024-12-31")
        self.assert_works(self.refusal(self.node, *take), "series continue", node=self.node, N=0)
        self.assertEqual("2024-1\n", self.node.ticketd(*take).out)
        lower = self.refusal(self.node, "series", "continue", "s", 8, "--period", 2025)
        self.assertIn("2025-8", self.assert_works(lower, "series continue", node=self.node).out)
        create = ("series", "create", "s", "--format", "No. {year}-{number}")
        self.assert_works(self.refusal(self.node, *create), "series reformat", node=self.node)
        self.assert_exit(0, self.node.ticketd(*create))

    @follows(options="token", credentials="token", file="token", cluster_key="key")
    def test_tokens_and_keys_are_created(self):
        self.file.write_text("nonsense\n", encoding="utf-8")
        for words in (["token"], ["next", "--token-file", self.file],
                      ["start", "--id", 1, *shared_key(), "--access", self.file]):
            refused = ticketd(*words, cwd=self.cluster.directory)
            self.assertIn("ann", self.assert_works(refused.err, "token", NAME="ann").out)
        message = self.refusal(self.node, "next", "--cluster-key", self.file)
        self.assertRegex(self.assert_works(message, "key").out, "^ck_")

    @follows(given="lock", options_lock="lock, unlock")
    def test_commands_for_locks_are_corrected(self):
        self.node.start()
        for words in (["lock"], ["lock", "job", "my program"]):
            self.assert_works(ticketd(*words).err, "lock", node=self.node, NAME="job",
                              COMMAND="true")
        self.assert_works(ticketd("unlock").err, "unlock", node=self.node, NAME="job")


if __name__ == "__main__":
    main()
