#!/usr/bin/python3
# ctest: slow
"""The recorded data of every release opens completely. README.md describes the recordings."""

import contextlib
import itertools
import re
import shutil
import unittest

import releases
from support import isolation, release_data, rot
from support.harness import SLOWDOWN, Cluster, ProcessTest, close_cleanly, main, wait_until
from support.http_client import curl, ticket
from support.node import spawn, ticketd
from support.series_takes import post_batch, put
from support.zookeeper_requests import Mode, Op

NO_PRIVATE_MOUNTS = isolation.enter_namespaces(mounts=True)

FORWARD = 1000
RESTORE = ("restore", "backup", "--id", 4)
LARGEST = 2**64 - 1
ADVICE = "[Ff]ree (up disk|up|some) space"


class DataTest(ProcessTest):
    def assert_contents(self, leader, contents):
        """Also counts the number that this takes in `contents`."""
        contents["next"] += 1
        self.assertEqual(contents, release_data.read(leader, contents))

    def assert_all_features(self, node, log_format=releases.LAST_FORMAT):
        """Uses features of each later log format, without `ticketd upgrade`."""
        self.assertEqual(log_format, node.status()["log_format"])
        self.assertRegex(put(node, "new"), "^200 ")
        self.assertEqual('200 {"numbers":["1","2"]}', post_batch(node, "new"))
        self.assert_exit(0, node.ticketd("series", "close", "new", "--last", 2, "--yes"))
        self.assertEqual(409, curl("-d", "", f"{node.url}seq/rows?highest=9999").status)
        self.assertEqual(200, curl("-d", "", f"{node.url}lock/new?owner=ann").status)


class SingleNodes(DataTest):
    def test_a_node_that_was_stopped_killed_or_recovered_has_all_its_data(self):
        for name in releases.NAMES:
            cluster = self.new_cluster()
            recorded = releases.unpack(name, "data", cluster.directory)
            for directory, contents in recorded.items():
                with self.subTest(release=name, node=directory):
                    node = cluster.add(directory, directory=cluster.directory / directory)
                    self.assert_contents(node.rejoin(), contents)
                    self.assertEqual(releases.LAST_FORMAT, node.status()["log_format"])
                    node.kill()
                    self.assert_contents(node.rejoin(), contents)
                    self.assertEqual(0, node.stop())
                    self.assert_exit(0, ticketd("verify", "--path", node.directory))

    def test_each_user_gets_the_first_answer_to_its_idempotency_key(self):
        for name in releases.SINCE_2_0:
            cluster = self.new_cluster()
            expected = releases.unpack(name, "users", cluster.directory)
            node = cluster.add(1, directory=cluster.directory / "node")
            users = release_data.add_users(node, cluster.directory / "access")
            # In this order, new takes would get other numbers.
            answers = release_data.take_as_each_user(node.rejoin(), users, reversed(expected))
            self.assertEqual(expected, answers, name)


class Clusters(DataTest):
    def assert_tree(self, node, expected):
        """The recorded session goes on, and its ephemeral node ends with it."""
        with release_data.zookeeper(node, expected["session"]) as owner:
            self.assertEqual(expected["tree"], release_data.read_tree(owner))
            created = release_data.call(owner, Op.CREATE("/app/job-", mode=Mode.SEQUENTIAL))
            self.assertIn(b"/app/job-0000000003", created)
            release_data.call(owner, Op.CLOSE())
        with release_data.zookeeper(node) as successor:
            release_data.call(successor, Op.CREATE(release_data.EPHEMERAL_PATH))

    def open_each(self, absent=None, options=()):
        for recording in releases.CLUSTERS:
            with self.subTest(recording):
                cluster = self.new_cluster(0, *options)
                expected = releases.unpack(*recording, cluster.directory)
                for node in releases.add_recorded_nodes(cluster, zookeeper=True):
                    if node.id != absent:
                        node.rejoin(wait=False)
                self.assert_contents(cluster.leader(), expected["contents"])
                if "tree" in expected:
                    self.assert_tree(cluster.leader(), expected)
                self.assert_all_features(cluster.leader())
                if absent:
                    cluster[absent].rejoin()
                # Node 1 has the state that the release computed, and the others compute it now.
                cluster.wait_equal()
                self.assert_contents(cluster.lead(cluster[absent or 2]), expected["contents"])
                close_cleanly(cluster)

    def test_only_the_first_recorded_node_has_applied_its_entries(self):
        last_sequence = release_data.SEQUENCES[-1].encode()
        for recording in releases.CLUSTERS:
            directory = self.new_cluster().directory
            releases.unpack(*recording, directory)
            self.assertEqual([True, False, False],
                             [last_sequence in (directory / f"node{node_id}/data.mdb").read_bytes()
                              for node_id in (1, 2, 3)], recording)

    def test_a_stopped_cluster_opens_even_if_it_is_told_to_hold_its_log_format(self):
        self.open_each(options=["--hold-format"])

    def test_a_stopped_cluster_opens_without_the_only_node_that_has_applied_its_entries(self):
        self.open_each(absent=1)

    def test_a_stopped_cluster_opens_without_the_node_that_is_behind(self):
        self.open_each(absent=3)


@unittest.skipIf(NO_PRIVATE_MOUNTS, NO_PRIVATE_MOUNTS)
class FullDisk(DataTest):
    def setUp(self):
        self.disk = self.new_cluster().directory
        if reason := isolation.mount_tmpfs(self.disk, 100):
            self.skipTest(reason)
        self.addCleanup(isolation.unmount, self.disk)
        self.filler = self.disk / "filler"

    def unpack_and_fill(self, name, archive, *options):
        """Returns a cluster whose directory has the archive, and the expected contents."""
        cluster = Cluster(*options, parent=self.disk)
        self.addCleanup(close_cleanly, cluster)
        expected = releases.unpack(name, archive, cluster.directory)
        with open(self.filler, "wb", buffering=0) as file, contextlib.suppress(OSError):
            while file.write(bytes(1 << 16)):
                pass
        return cluster, expected

    def assert_advice_until_there_is_space(self, nodes):
        """A node exits if it has no room for its journal's entries. Otherwise it refuses takes."""
        for node in nodes:
            node.rejoin(wait=False)
        for node in nodes:
            node.wait_line(ADVICE)
        exited = [node for node in nodes if node.logged("no space to open")]
        if 2 * len(exited) < len(nodes):
            for node in set(nodes) - set(exited):
                wait_until(lambda node=node: self.is_refused_with_advice(node), "the advice")
        self.filler.unlink()
        for node in set(nodes) - set(exited):
            node.wait_line("enough free space again")
        for node in exited:
            self.assertEqual(1, node.wait_exit())
            node.rejoin()

    def is_refused_with_advice(self, node):
        response = curl("-d", "", f"{node.url}seq/rows")
        self.assertIn(response.status, (503, 507), response)
        return re.search(ADVICE, response.text)

    def test_a_single_node_says_what_to_do_and_loses_nothing(self):
        for name, directory in itertools.product(releases.NAMES, ("stopped", "killed")):
            with self.noting(f"{name}, {directory}"):
                cluster, recorded = self.unpack_and_fill(name, "data", "--db-size", 10)
                node = cluster.add(1, directory=cluster.directory / directory)
                self.assert_advice_until_there_is_space([node])
                self.assert_goes_on(node, recorded[directory])
                close_cleanly(cluster)

    def test_a_cluster_says_what_to_do_and_loses_nothing(self):
        for recording in releases.CLUSTERS:
            with self.noting(recording):
                # A leader hands over if another node notices the free space first.
                cluster, expected = self.unpack_and_fill(*recording, "--db-size", 64,
                                                         "--redirect", "proxy")
                self.assert_advice_until_there_is_space(releases.add_recorded_nodes(cluster))
                self.assert_goes_on(cluster.leader(), expected["contents"])
                cluster.wait_equal()
                close_cleanly(cluster)

    def assert_goes_on(self, leader, contents):
        contents["next"] += 1
        self.assertEqual(contents["next"], ticket(leader))
        self.assert_contents(leader, contents)
        self.assertEqual(releases.LAST_FORMAT, leader.status()["log_format"])


class Disasters(DataTest):
    def start(self, commands):
        """Makes a new cluster for each pair of a recording and a command, from its backup or from
        a node that has applied nothing. Returns pairs of the new node and the recorded contents."""
        started = []
        # Each command looks for old members for seconds, so they all do that at once.
        for recording, command in commands:
            cluster = self.new_cluster()
            expected = releases.unpack(*recording, cluster.directory)
            for other in ("node1", "node3"):
                shutil.rmtree(cluster.directory / other)
            node = cluster.add(4 if command[0] == "restore" else 2, zookeeper=True)
            started.append((node, expected,
                            spawn(node.command_line(*command, "--yes"), cwd=cluster.directory)))
        for node, _, process in started:
            output = process.communicate(timeout=30 * SLOWDOWN)
            self.assertEqual(0, process.returncode, output)
            node.rejoin()
        return [(node, expected) for node, expected, _ in started]

    def assert_moved_forward(self, node, expected):
        contents = expected["contents"]
        self.assertGreater(ticket(node), contents.pop("next") + FORWARD)
        contents["sequences"] = {sequence: str(min(int(last) + FORWARD, LARGEST))
                                 for sequence, last in contents["sequences"].items()}
        if "counter" in contents:
            contents["counter"] = str(int(contents["counter"]) + FORWARD)
        self.assert_exit(0, node.ticketd("series", "resume", "--all", "--yes"))
        self.assertEqual(contents, release_data.read(node, contents))
        if "tree" in expected:
            with release_data.zookeeper(node) as client:
                tree = release_data.read_tree(client, release_data.LASTING_PATHS)
            self.assertEqual({path: expected["tree"][path] for path in tree}, tree)
        self.assert_all_features(node, releases.NEWEST_FORMAT)
        self.assertEqual(200, curl("-d", "", f"{node.url}timestamp").status)

    def check_each(self, recordings, command):
        started = self.start((each, (*command, "--forward", FORWARD)) for each in recordings)
        for recording, (node, expected) in zip(recordings, started):
            with self.subTest(recording):
                self.assert_moved_forward(node, expected)

    def test_a_node_with_entries_that_are_not_applied_is_recovered(self):
        self.check_each(releases.CLUSTERS, ["recover"])

    def test_the_backup_of_every_release_but_the_first_is_restored(self):
        self.check_each(releases.CLUSTERS[1:], RESTORE)

    def test_the_preview_warns_of_old_nodes_only_if_the_data_has_a_log_format_before_11(self):
        for recording, command in itertools.product(
                (("1e378b6", "cluster"), ("11dd796", "held"), ("11dd796", "cluster")),
                (["recover"], RESTORE)):
            cluster = self.new_cluster()
            releases.unpack(*recording, cluster.directory)
            node = cluster.add(4 if command[0] == "restore" else 2)
            # Without a terminal and without --yes, the command ends after its preview.
            preview = ticketd(*node.command_line(*command, "--forward", FORWARD),
                              cwd=cluster.directory).err
            self.assertIn("Every sequence moves forward", preview)
            self.assertEqual(recording != ("11dd796", "cluster"),
                             "1.3.0 or earlier cannot notice the new cluster" in preview, preview)

    def test_series_start_paused_after_a_backup_from_before_series_is_restored(self):
        for node, _ in self.start((("6514a30", "cluster"), (*RESTORE, "--forward", forward))
                                  for forward in (FORWARD, 0)):
            used = node.directory.with_name("used")
            used.write_text("order-1,1\n", encoding="ascii")
            self.assertRegex(put(node, "invoices"), "^200 .*paused")
            self.assertRegex(put(node, "invoices/refs/order-2"), "^503 .*series resume")
            self.assert_exit(0, node.ticketd("series", "resume", "invoices", used))
            self.assertEqual("200 2", put(node, "invoices/refs/order-2"))


class Damage(DataTest):
    """The release a9af12c had no checksums for its records, and did not notice this damage."""

    def setUp(self):
        self.cluster = self.new_cluster(0, "--db-size", 20)
        releases.unpack("a9af12c", "damaged", self.cluster.directory)

    def test_a_single_node_finds_damage_that_is_older_than_the_checksums(self):
        node = self.cluster.add(1, "--verify-interval", 0,
                                directory=self.cluster.directory / "single")
        rot.hide_change(node)
        ticket(node.rejoin())
        self.assertIsNone(node.logged("checking the whole database"))
        node.stop()
        self.assertEqual(1, node.rejoin(wait=False).wait_exit())
        node.wait_line("is damaged")

    def test_a_member_repairs_old_damage_and_old_records_get_checksums(self):
        *intact, damaged = nodes = releases.add_recorded_nodes(self.cluster)
        for node in nodes:
            rot.hide_change(node)
            node.rejoin("--verify-interval", 0 if node is damaged else "1d")
        # A repair asks the members at the addresses that the node has stored.
        stored = damaged.directory / "member"
        wait_until(lambda: stored.exists() and all(node.peer.encode() in stored.read_bytes()
                                                   for node in intact), "the new addresses")
        self.assertEqual(0, damaged.stop())
        with rot.repaired(damaged):
            damaged.rejoin(wait=False)
        self.assertEqual("100", rot.take(self.cluster.lead(damaged), 100))
        for node in intact:
            self.assertIsNone(node.log.find("damaged"))

        node = intact[0]
        node.wait_line("verified all data")
        node.stop()
        node.rejoin().wait_line("checking the whole database")  # only once
        rot.damage_stopped(node)
        with rot.repaired(node):
            self.cluster.lead(node.rejoin("--verify-interval", 0))
            self.assertEqual("100", rot.take(node, 100))
        self.assertEqual("201", rot.take(node, 201))


if __name__ == "__main__":
    main()
