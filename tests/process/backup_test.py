#!/usr/bin/python3
# ctest: sanitizers
"""Backups of a running cluster, and clusters that are restored from them."""

import shutil
import subprocess
import unittest
from pathlib import Path

from support import isolation
from support.checker import DONE
from support.harness import ProcessTest, absent, main, scaled
from support.http_client import curl, ticket
from support.node import shared_key, spawn, ticketd
from support.load import Load
from support.pace import SLOWDOWN, wait_until
from support.packages import require

NO_KAZOO = None
try:
    from kazoo.client import KazooClient
except ImportError:
    NO_KAZOO = absent("python3-kazoo")

# Use a private network, because a restore fails if anything listens at an old member's address.
NO_NAMESPACES = isolation.enter_namespaces(network=True, mounts=True)

# This backup has the first file format. Every later release must be able to restore it.
OLD_BACKUP = Path(__file__).parent / "backups" / "format-1"


def numbers(text):
    """Parses a list of sequences. Returns the last numbers by name, without unescaping names."""
    return {key: int(last) for key, last in (line.split("\t") for line in text.splitlines())}


def wait_for_connection(process, address):
    require("ss", "iproute2")
    line = ["ss", "--tcp", "--processes", "dst", address]
    wait_until(lambda: f"pid={process.pid}," in subprocess.check_output(line, text=True),
               "the command to connect")


class Backups(ProcessTest):
    def restore(self, cluster, backup, *options):
        """Restores the backup into a new node, which is not started yet."""
        node = cluster.add(len(cluster.nodes) + 1, zookeeper=True)
        answer = ticketd(*node.command_line("restore", backup, "--id", node.id, "--yes", *options))
        return node, answer

    def zookeeper(self, node):
        client = KazooClient(hosts=f"{node.host}:{node.zookeeper_port}", timeout=8)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.start(timeout=20)
        return client

    @unittest.skipIf(NO_KAZOO, NO_KAZOO)
    def test_no_number_is_issued_twice_after_a_restore(self):
        cluster = self.new_cluster(3, zookeeper=True)
        before = self.zookeeper(cluster[1])
        before.create("/a/b", b"data", makepath=True)
        backup = cluster.directory / "backup"
        with Load(cluster.nodes.values()) as load:
            load.wait_done(scaled(4000, at_least=400))
            for node in list(cluster.nodes.values()):
                cluster.lead(cluster[node.id % 3 + 1])
                self.assert_exit(0, node.ticketd("backup", backup))
                load.wait_done(scaled(300, at_least=30))
                checked = self.assert_exit(0, ticketd("backup", "--verify", backup))
                self.assertRegex(checked.out,
                                 "is intact: 1 sequence, .* 2 ZooKeeper nodes, .*\n"
                                 "it is from cluster .* ago")
        self.assertEqual([], load.violations())
        given = {operation.value for operation in load.history() if operation.outcome == DONE}
        self.assertGreater(cluster.leader().status()["last_backup"], 0)

        refused = self.restore(cluster, backup, "--forward", 1000000)[1]
        self.assert_exit(1, refused, "of the old cluster answers .*join .* --replace")
        last_zxid = before.get("/a/b")[1].czxid
        before.stop()
        for node in cluster.running:
            node.stop()

        node, restored = self.restore(cluster, backup, "--forward", 1000000)
        self.assert_exit(0, restored, "ZooKeeper sessions end")
        node.rejoin()
        for _ in range(20):
            self.assertNotIn(ticket(node), given)
        self.assertGreater(ticket(node), max(given))
        after = self.zookeeper(node)
        self.assertEqual(b"data", after.get("/a/b")[0])
        after.create("/c")
        self.assertGreater(after.exists("/c").czxid, last_zxid)
        cluster.add(9).join(node)
        cluster.wait_voters(node.id, 9)
        cluster.wait_equal()
        again = ticketd(*node.command_line("restore", backup, "--id", 1, "--forward", 0, "--yes"))
        self.assert_exit(1, again, "contains a node")

    def test_a_restore_is_refused_if_anything_listens_at_the_address_of_an_old_member(self):
        cluster = self.new_cluster(1)
        node = cluster[1]
        backup = cluster.directory / "backup"
        self.assert_exit(0, node.ticketd("backup", backup))
        node.pause()
        refused = self.restore(cluster, backup, "--forward", 1000)[1]
        self.assert_exit(1, refused, "something listens at .* cannot be identified")
        node.resume()
        node.stop()
        self.assert_exit(0, ticketd(*node.command_line("recover", "--forward", "clock", "--yes")))
        node.rejoin()
        refused = self.restore(cluster, backup, "--forward", 1000)[1]
        self.assert_exit(1, refused, "node 1 of cluster .* answers at .*ticketd recover")

    def test_a_restored_node_fences_the_original_node_when_that_starts_again(self):
        cluster = self.new_cluster(1)
        old, backup = cluster[1], cluster.directory / "backup"
        self.assertEqual(1, ticket(old))
        self.assert_exit(0, old.ticketd("backup", backup))
        old.stop()
        node, restored = self.restore(cluster, backup, "--forward", 1000)
        self.assert_exit(0, restored)
        node.rejoin()
        self.assertEqual(1002, ticket(node))
        old.rejoin().wait_line(f"fenced: .* restored cluster .* at {node.peer}")
        self.assertEqual(503, curl(old.url, "-X", "POST").status)
        self.assertEqual(1003, ticket(node))
        self.assertIn(f"copy of this cluster runs at {old.peer}", node.ticketd("status").out)

        self.assert_exit(0, old.ticketd("backup", backup))
        self.assert_exit(0, node.ticketd("backup", backup))
        saved = backup.read_bytes()
        self.assert_exit(1, old.ticketd("backup", backup), "is fenced, .* another file name")
        self.assertEqual(saved, backup.read_bytes())

    def test_a_restore_from_a_pipe_asks_for_a_file(self):
        cluster = self.new_cluster()
        for name in ("-", "/dev/stdin"):
            node, refused = self.restore(cluster, name, "--forward", "clock")
            self.assert_exit(1, refused, "needs a file")
            self.assertFalse(node.directory.exists())
            self.assert_exit(1, ticketd("backup", "--verify", name), "needs a file")

    @unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
    def test_an_interrupted_restore_must_be_repeated_before_the_node_starts(self):
        cluster = self.new_cluster()
        node, restored = self.restore(cluster, OLD_BACKUP, "--forward", 1000)
        self.assert_exit(0, restored)
        (node.directory / "restoring").touch()
        for command in (["start", "--id", 1], ["join", "127.0.0.1:1", "--id", 1], []):
            self.assert_exit(1, ticketd(*node.command_line(*command)),
                             "run `ticketd restore` again")
        self.assert_exit(1, ticketd("verify", "--path", node.directory),
                         "run `ticketd restore` again")
        again = ticketd(*node.command_line("restore", OLD_BACKUP, "--id", 1, "--yes",
                                           "--forward", "clock"))
        self.assert_exit(0, again)
        node.rejoin()

    def test_a_cluster_without_sequences_is_restored_with_the_clock(self):
        cluster = self.new_cluster(1)
        node, backup = cluster[1], cluster.directory / "backup"
        for words in (["series", "create", "invoices"], ["series", "take", "invoices", "a"],
                      ["backup", backup]):
            self.assert_exit(0, node.ticketd(*words))
        lost = int(node.ticketd("next", "--count", 1000000).out.split("-")[1])
        node.stop()
        shutil.rmtree(node.directory)

        node, restored = self.restore(cluster, backup, "--forward", "clock")
        self.assert_exit(0, restored, "(?s)start at \\d{16}.*used sequences or locks since")
        self.assert_exit(0, node.rejoin().ticketd("backup", backup, "--request-timeout", "15s"))
        self.assertGreater(ticket(node), lost)
        node.stop()
        self.assert_exit(0, self.restore(cluster, backup, "--forward", "clock")[1],
                         "moves forward to the clock")

    def test_exported_sequences_can_be_imported(self):
        cluster = self.new_cluster(1)
        node = cluster[1]
        path = cluster.directory / "list"
        path.write_bytes(b"\xef\xbb\xbf\t41\r\norders\t7\r\n"
                         b"a\\x09b \"c\" \\xff\\x0a\t0\r\n\xc3\xa9\t9\r\n")
        self.assertIn("now at the listed number: 4\n",
                      self.assert_exit(0, node.ticketd("import", path)).out)
        self.assertEqual(42, ticket(node))
        self.assertRegex(self.assert_exit(0, node.ticketd("import", path)).out,
                         "listed number: 3\nsequences that were already higher: 1\n")
        exported = self.assert_exit(0, node.ticketd("export")).out
        self.assertEqual({"": 42, "orders": 7, 'a\\x09b "c" \\xff\\x0a': 0, "\u00e9": 9},
                         numbers(exported))
        self.assertTrue(exported.startswith("\t42\n"))
        other = self.new_cluster(1)[1]
        path.write_text(exported, encoding="utf-8")
        self.assert_exit(0, other.ticketd("import", path))
        self.assertEqual(exported, other.ticketd("export").out)
        path.write_text("orders\t100\nrows 5\n", encoding="utf-8")
        self.assert_exit(1, node.ticketd("import", path),
                         "nothing was changed: .*line 2: there is no tab")
        self.assertEqual(exported, node.ticketd("export").out)

    def test_a_backup_replaces_anything_but_an_intact_backup_of_another_origin(self):
        cluster, other = self.new_cluster(1), self.new_cluster(1)
        path = cluster.directory / "backups" / "hour-07"
        path.parent.mkdir()
        ticket(cluster[1])
        for _ in range(2):
            self.assert_exit(0, cluster[1].ticketd("backup", path))
        saved = path.read_bytes()
        for old in (OLD_BACKUP.read_bytes(), saved):
            path.write_bytes(old)
            self.assert_exit(1, other[1].ticketd("backup", path), "move the old backups")
            self.assertEqual([old], [each.read_bytes() for each in path.parent.iterdir()])
        for unreadable in (b"", b"text", saved[:20], saved[:-1]):
            path.write_bytes(unreadable)
            self.assert_exit(0, other[1].ticketd("backup", path))
            self.assert_exit(0, ticketd("backup", "--verify", path))

    def test_a_backup_outlasts_the_restart_of_the_local_node(self):
        for size in (1, 3):
            cluster = self.new_cluster(size)
            node, backup = cluster[size], cluster.directory / "backup"
            node.pause()
            line = ["backup", backup, "--path", node.directory,
                    "--request-timeout", f"{20 * SLOWDOWN}s"]
            with spawn(line) as command:
                wait_for_connection(command, node.peer)
                node.kill()
                if size == 1:  # otherwise the other members must step in
                    node.rejoin()
                _, errors = command.communicate()
            self.assertEqual(0, command.returncode, errors)
            self.assert_exit(0, ticketd("backup", "--verify", backup))

    def test_a_backup_without_the_key_does_not_try_again(self):
        node = self.new_cluster(1, *shared_key())[1]
        self.assert_exit(1, ticketd("backup", "-", "--path", node.directory,
                                    "--request-timeout", "1h"), "key")

    @unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
    def test_a_restored_cluster_replaces_the_backup_that_it_came_from(self):
        cluster = self.new_cluster(1)
        path = cluster.directory / "backup"
        self.assert_exit(0, cluster[1].ticketd("backup", path))
        saved = path.read_bytes()
        cluster[1].kill()
        node, answer = self.restore(cluster, path, "--forward", 1000)
        self.assert_exit(0, answer)
        node.rejoin()
        self.assert_exit(0, node.ticketd("backup", path))
        self.assertNotEqual(saved, path.read_bytes())

    @unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
    def test_a_failed_backup_to_a_full_disk_keeps_the_previous_backup(self):
        cluster = self.new_cluster(1)
        disk = cluster.directory / "disk"
        disk.mkdir()
        if why := isolation.mount_tmpfs(disk, 1):
            self.skipTest(why)
        self.addCleanup(isolation.unmount, disk)
        self.assert_exit(0, cluster[1].ticketd("backup", disk / "backup"))
        old = (disk / "backup").read_bytes()
        path = cluster.directory / "list"
        path.write_text("".join(f"{n:0200}\t{n}\n" for n in range(8000)), encoding="ascii")
        self.assert_exit(0, cluster[1].ticketd("import", path))
        self.assert_exit(1, cluster[1].ticketd("backup", disk / "backup"),
                         "No space left on device")
        self.assertEqual(["backup"], [each.name for each in disk.iterdir()])
        self.assertEqual(old, (disk / "backup").read_bytes())
        self.assert_exit(0, cluster[1].ticketd("backup", cluster.directory / "backup"))

    @unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
    def test_a_backup_in_the_oldest_format_can_be_restored_with_raised_sequences(self):
        cluster = self.new_cluster()
        path = cluster.directory / "list"
        path.write_text("orders\t500\n", encoding="ascii")
        node, restored = self.restore(cluster, OLD_BACKUP, "--forward", 1000, "--floor", path)
        self.assert_exit(0, restored, r"orders  16 -> 500\n")
        node.rejoin()
        self.assertEqual({"": 1025, "moved": 21417, "orders": 500},
                         numbers(node.ticketd("export").out))
        self.assertEqual("501", curl("-d", "", node.url + "seq/orders").text)
        known = curl("-X", "POST", "-H", "Idempotency-Key: key-1", node.url + "seq/orders?count=3")
        self.assertEqual("14-16", known.text)
        # The session and its ephemeral node are not restored.
        self.assertEqual({"nodes": 6, "sessions": 0, "data_bytes": 4}, node.status()["tree"])


if __name__ == "__main__":
    main()
