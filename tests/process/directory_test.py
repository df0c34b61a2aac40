#!/usr/bin/python3
# ctest: sanitizers
"""The data directory is never deleted by accident and never shared. Also covers lost data and full
disks."""

import os
import pty
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

from support import isolation
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import LEADING, TICKETD, spawn, ticketd

# A node reserves a tenth of --db-size on disk, and that must fit on the small test disk.
SMALL = ("--db_size", 64)

NO_PRIVATE_MOUNTS = isolation.enter_namespaces(mounts=True)


class ExistingData(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]
        self.assertEqual(1, ticket(self.node))

    def test_repeating_the_start_command_reuses_the_existing_data(self):
        self.node.stop()
        self.node.start()
        self.node.wait_line("already contains node 1: resuming it")
        self.assertEqual(2, ticket(self.node))

    def test_repeating_the_join_command_reuses_the_existing_data(self):
        second = self.cluster.add(2).join(self.node)
        second.stop()
        second.join(self.node)
        second.wait_line("already contains node 2: resuming it")
        self.assertEqual(2, ticket(second))

    def test_starting_a_node_on_the_data_of_another_node_requires_the_force_flag(self):
        self.node.kill()
        for command in (["start"], ["join", "127.0.0.1:1"]):
            answer = ticketd(*self.node.command_line(*command), "--id", 2)
            self.assert_exit(1, answer, "holds node 1, not node 2.*--force")
        self.node.rejoin()
        self.assertEqual(2, ticket(self.node))

    def test_the_force_flag_replaces_existing_data(self):
        self.node.stop()
        self.node.start("--force")
        self.assertEqual(1, ticket(self.node))

    def test_the_force_flag_never_takes_over_the_directory_of_a_running_node(self):
        other = self.cluster.add(2)
        other.directory = self.node.directory
        other.start("--force", wait=False)
        self.assertEqual(1, other.wait_exit())
        other.wait_line(f"in use by process {self.node.process.pid}")
        self.assertEqual(2, ticket(self.node))
        del self.cluster.nodes[2]

    def test_a_node_without_data_suggests_starting_or_joining_a_cluster(self):
        for directory in ("nothing", "empty"):
            path = self.cluster.directory / directory
            if directory == "empty":
                path.mkdir()
            self.assert_exit(1, ticketd("--path", path),
                             r"No database available\. Please start or join a cluster\.")

    def test_a_node_with_data_restarts_without_the_start_or_join_command(self):
        for end in (self.node.stop, self.node.kill):
            end()
            self.node.rejoin()
        self.assertEqual(2, ticket(self.node))


class Drop(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]
        self.assertEqual(1, ticket(self.node))

    def data_is_there(self):
        return self.node.directory.exists() and any(self.node.directory.iterdir())

    def drop_at_a_terminal(self, typed):
        """Runs drop on a terminal and types an answer. Returns the exit code and the output."""
        controller, terminal = pty.openpty()
        process = spawn(["drop", "--path", self.node.directory], stdin=terminal, stdout=terminal,
                        stderr=terminal)
        os.close(terminal)
        seen = b""
        with os.fdopen(controller, "r+b", buffering=0) as screen:
            while b"?" not in seen:
                seen += screen.read(4096)
            screen.write(typed)
            try:
                while more := screen.read(4096):
                    seen += more
            except OSError:
                pass  # reading fails when the terminal is closed
        return process.wait(), seen.decode()

    def test_the_drop_command_fails_while_the_node_runs(self):
        for more in ([], ["--yes"]):
            answer = ticketd("drop", *more, "--path", self.node.directory)
            self.assert_exit(1, answer, rf"\b{self.node.process.pid}\b")
        self.assertEqual(2, ticket(self.node))

    def test_the_drop_command_needs_the_yes_flag_if_there_is_no_terminal(self):
        self.node.stop()
        self.assert_exit(1, ticketd("drop", "--path", self.node.directory), "--yes")
        self.assertTrue(self.data_is_there())
        self.assert_exit(0, ticketd("drop", "--yes", "--path", self.node.directory))
        self.assertFalse(self.data_is_there())

    def test_the_drop_command_asks_for_confirmation_on_a_terminal(self):
        self.node.stop()
        code, seen = self.drop_at_a_terminal(b"no\n")
        self.assertNotEqual(0, code, seen)
        self.assertTrue(self.data_is_there())
        code, seen = self.drop_at_a_terminal(b"yes\n")
        self.assertEqual(0, code, seen)
        self.assertFalse(self.data_is_there())

    def test_the_drop_command_fails_if_there_is_no_data(self):
        self.assert_exit(1, ticketd("drop", "--yes", "--path", self.cluster.directory / "nothing"))

    def test_the_drop_command_keeps_files_that_do_not_belong_to_the_node(self):
        self.node.stop()
        (self.node.directory / "notes.txt").write_text("mine", "ascii")
        self.assert_exit(0, ticketd("drop", "--yes", "--path", self.node.directory))
        self.assertEqual(["notes.txt"], os.listdir(self.node.directory))


class Verify(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]
        self.assertEqual(1, ticket(self.node))

    def verify(self):
        return ticketd("verify", "--path", self.node.directory)

    def test_the_verify_command_summarizes_intact_data_and_reports_damage(self):
        self.node.stop()
        answer = self.verify()
        self.assert_exit(0, answer)
        self.assertIn("is intact: 1 sequence, 0 idempotency keys", answer.out)
        with open(self.node.directory / "data.mdb", "r+b") as file:
            file.truncate(3 * 4096)
        self.assert_exit(1, self.verify(), "data.mdb is damaged.*ticketd restore")
        self.assert_exit(1, ticketd("--path", self.node.directory), "data.mdb is damaged")

    def test_summaries_name_series_and_locks_even_if_only_the_journal_has_them(self):
        for words in (["series", "create", "invoices"], ["series", "take", "invoices", "a"]):
            self.assert_exit(0, self.node.ticketd(*words))
        taken = curl("-X", "POST", f"{self.node.url}lock/job?owner=me&ttl_ms=3600000")
        self.assertEqual(200, taken.status, taken.text)
        contents = "1 series with 1 number, 1 sequence, 0 idempotency keys, 1 held lock, "
        self.node.kill()
        self.assertIn(contents, self.assert_exit(0, self.verify()).out)
        self.node.rejoin()
        self.assertIn(contents, self.node.ticketd("backup", self.cluster.directory / "backup").out)
        self.assert_exit(0, self.node.ticketd("export"), "has no series.*ticketd backup")

    def test_a_starting_node_waits_for_a_command_that_reads_its_directory(self):
        for command in ("verify", "status"):
            self.node.stop()
            reader = self.stopped_with_the_lock(command)
            self.node.rejoin(wait=False).wait_line("waiting for a command that is reading")
            reader.send_signal(signal.SIGCONT)
            reader.communicate(timeout=30)
            self.node.wait_line(LEADING)

    def stopped_with_the_lock(self, command):
        """Returns a paused run of the command that holds the lock. May take several runs."""
        lock = self.node.directory / "lock"

        def attempt():
            process = spawn([command, "--path", self.node.directory])
            while process.poll() is None:
                if lock.read_text("ascii").startswith(f"{process.pid}\n"):
                    os.kill(process.pid, signal.SIGSTOP)
                    os.waitid(os.P_PID, process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
                    if f":{lock.stat().st_ino} " in Path("/proc/locks").read_text("ascii"):
                        return process
                    os.kill(process.pid, signal.SIGCONT)
                    break
            process.communicate()
            return None
        return wait_until(attempt, f"`{command}` to be paused with the lock")

    def test_the_verify_command_fails_while_the_node_runs(self):
        self.assert_exit(1, self.verify(), rf"\b{self.node.process.pid}\b.*stop it first")

    def test_the_verify_command_fails_if_there_is_no_data(self):
        self.assert_exit(1, ticketd("verify", "--path", self.cluster.directory / "nothing"),
                         "nothing to verify")


class QuickStart(ProcessTest):
    def test_a_node_checks_its_whole_database_only_if_the_file_has_changed(self):
        node = self.new_cluster(1)[1]
        checking = "checking the whole database"
        for expected, end in enumerate((node.stop, node.kill), 1):
            end()
            node.rejoin()
            self.assertEqual(expected, ticket(node))
        self.assertIsNone(node.log.find(checking))
        node.stop()
        (node.directory / "data.mdb").touch()
        node.rejoin()
        self.assertIsNotNone(node.log.find(checking + ".*changed since"))
        self.assertEqual(3, ticket(node))


class LostVolume(ProcessTest):
    def test_a_member_exits_if_it_starts_a_second_cluster_by_mistake(self):
        cluster = self.new_cluster(3)
        self.assertEqual([1, 2, 3], [ticket(cluster[1]) for _ in range(3)])
        lost = cluster.followers()[0]
        lost.kill()
        self.assert_exit(0, ticketd("drop", "--yes", "--path", lost.directory))
        lost.start(wait=False)
        self.assertEqual(1, lost.wait_exit())
        lost.wait_line("join .*--replace")
        # Follow the advice in the error message, and check that it works.
        self.assert_exit(0, ticketd("drop", "--yes", "--path", lost.directory))
        lost.join(cluster.leader(), "--replace")
        cluster.wait_voters(1, 2, 3)
        self.assertEqual(4, ticket(lost))


@unittest.skipIf(NO_PRIVATE_MOUNTS, NO_PRIVATE_MOUNTS)
class FileServer(ProcessTest):
    def test_a_mount_without_locks_or_flushes_is_refused_and_keeps_its_data(self):
        """There is no file server here, so the node gets a table of mounts that describes one."""
        node = self.new_cluster(1)[1]
        self.assertEqual(1, ticket(node))
        node.stop()
        script = ('mount -t tmpfs none /proc && mkdir /proc/self && '
                  'echo "$0" > /proc/self/mountinfo && exec "$@"')
        for option in ("local_lock=all", "local_lock=posix", "nobrl", "nostrictsync"):
            mount = f"9 1 0:9 / {node.directory} rw - nfs server:/ rw,{option},hard"
            command = [TICKETD, *node.command_line("start"), "--id", node.id, "--force"]
            done = subprocess.run(["unshare", "--mount", "sh", "-c", script, mount,
                                   *map(str, command)],
                                  capture_output=True, text=True, timeout=60, check=False)
            self.assertEqual(1, done.returncode, done.stderr)
            self.assertIn(f"is mounted with {option}", done.stderr)
        self.assertEqual(2, ticket(node.rejoin()))


@unittest.skipIf(NO_PRIVATE_MOUNTS, NO_PRIVATE_MOUNTS)
class FullDisk(ProcessTest):
    def setUp(self):
        """Mounts a small disk. It is unmounted after the nodes have stopped."""
        self.disk = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(self.disk.rmdir)
        if reason := isolation.mount_tmpfs(self.disk, 96):
            self.skipTest(reason)
        self.addCleanup(isolation.unmount, self.disk)
        self.highest = 0

    def test_a_node_refuses_requests_only_while_its_disk_is_full(self):
        node = self.new_cluster(0, *SMALL).add(1, directory=self.disk / "node")
        node.start()
        self.highest = ticket(node)
        self.assertEqual(1, self.highest)
        filler = self.fill_disk()
        self.assert_refusal_for_lack_of_space(node)
        self.assertTrue(node.status()["space"]["low"])
        filler.unlink()
        # Refused requests take no numbers.
        last = self.highest
        self.assertEqual(last + 1, ticket(node))
        node.kill()
        node.rejoin()
        self.assertEqual(last + 2, ticket(node))

    def test_the_leader_refuses_requests_only_if_it_needs_the_voter_whose_disk_is_full(self):
        cluster = self.new_cluster(2, *SMALL)
        cluster.add(3, directory=self.disk / "node").join(cluster[1])
        leader = cluster.lead(cluster[1])
        filler = self.fill_disk()
        wait_until(lambda: ticket(leader) and "3 is short of space" in leader.status()["health"],
                   "a warning")
        self.highest = ticket(leader)
        cluster[2].stop()
        self.assert_refusal_for_lack_of_space(leader)
        filler.unlink()
        self.assertEqual(self.highest + 1, ticket(leader))
        cluster.wait_equal()

    def test_a_node_that_was_killed_while_its_disk_was_full_restarts_once_space_is_freed(self):
        node = self.new_cluster(0, *SMALL).add(1, directory=self.disk / "node")
        node.start()
        filler = self.fill_disk()
        self.assert_refusal_for_lack_of_space(node)
        node.kill()
        filler.unlink()
        node.rejoin()
        self.assertEqual(self.highest + 1, ticket(node))

    def assert_refusal_for_lack_of_space(self, node):
        def refusal():
            response = curl("-X", "POST", node.url)
            if response.status != 200:
                return response
            self.highest = int(response.body)
            return None
        response = wait_until(refusal, "a refusal")
        self.assertEqual(507, response.status)
        self.assertIn("space", response.text)

    def fill_disk(self):
        """Creates a file that uses up all free space."""
        filler = self.disk / "filler"
        with open(filler, "wb", buffering=0) as file:
            try:
                while file.write(bytes(1 << 16)):
                    pass
            except OSError:
                pass
        return filler


if __name__ == "__main__":
    main()
