#!/usr/bin/python3
"""`ticketd recover` and `ticketd restore` estimate their distance, and name the limits it crosses.

tests/cli/recovery_distance_test.cpp has the arithmetic."""

import os
import re
import shutil
import struct
import time

import releases
from support import isolation, redis_client
from support.cut_links import CutLinks
from support.harness import ProcessTest, main
from support.http_client import Connection
from support.node import ticketd
from support.peer_client import xxh64
from support.suggested_commands import follow

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

MILLION, HOUR_S = 10**6, 3600


def distance(answer):
    return int(re.search(r"moves forward by (\d+)", answer.err)[1])


def change_preface(backup, age_s, busiest_minute):
    """Makes the backup look as if it had this age, and a day of statistics."""
    data = bytearray(backup.read_bytes())
    checksum_at = struct.unpack_from("<I", data, 12)[0] - 8
    struct.pack_into("<3Q", data, 24, int(time.time()) - age_s, busiest_minute, 24 * HOUR_S)
    struct.pack_into("<Q", data, checksum_at, xxh64(bytes(data[:checksum_at])))
    backup.write_bytes(data)


class DistanceTest(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(0, "--db-size", 10, "--request-timeout", "30s")
        self.node, self.backup = self.cluster.add(1), self.cluster.directory / "backup"

    def take(self, name, count=1, node=None):
        """Returns the last id. A recovered node delays its first requests by 4 s."""
        answer = (node or self.node).ticketd("next", name, "--count", count,
                                             "--request-timeout", "30s")
        return int(self.assert_exit(0, answer).out.split("-")[-1])

    def preview(self, directory, *options):
        return self.assert_exit(1, ticketd("recover", "--path", directory, *options), "add --yes")

    def back_up_and_stop(self):
        self.assert_exit(0, self.node.ticketd("backup", self.backup))
        self.node.stop()

    def restore(self, *options):
        shutil.rmtree(self.node.directory, ignore_errors=True)
        return ticketd(*self.node.command_line("restore", self.backup, "--id", 1, *options))


class Recover(DistanceTest):
    def test_a_learner_that_missed_a_few_entries_with_ranges_repeats_no_id(self):
        learner = self.cluster.add(2)
        with CutLinks() as links:
            links.add(self.node)
            links.add(learner)
            learner.join(self.node.start(), "--learner")
            self.take("events", MILLION)
            self.cluster.wait_equal()
            links.cut_off(learner)
            lost = {name: self.take(name, MILLION) for name in ("events", "unseen") * 3}
            self.node.kill()
            learner.kill()
        shutil.rmtree(self.node.directory)
        self.assert_exit(0, ticketd(*learner.command_line("recover", "--yes")),
                         f"(?s)minute .{MILLION} numbers.*covers only.*cannot know")
        learner.rejoin()
        for name, last in lost.items():
            self.assertGreater(self.take(name, node=learner), last)

    def test_the_time_without_a_leader_counts_despite_restarts_and_previews(self):
        voter = self.cluster.add(2).join(self.node.start())
        self.take("events", MILLION)
        self.cluster.wait_equal()
        self.node.kill()
        os.utime(voter.directory / "journal", (time.time() - 3 * HOUR_S,) * 2)
        voter.stop()
        voter.rejoin().stop()
        for size in (20, 10):  # another size replaces the journal
            answer = self.preview(voter.directory, "--db-size", size)
            self.assertIn("(3 h ago)", answer.err)
            self.assertGreater(distance(answer), 2 * 180 * MILLION)

    def test_each_take_of_a_shared_entry_counts(self):
        node = self.new_cluster(1, "--redis-counters", "c", redis=True)[1]
        redis_client.transaction(node, "TICKET a", "TICKET a COUNT 20", "INCRBY c 300",
                                 "TICKET b COUNT 4000 IDEMPOTENT key")
        node.stop()
        self.assertIn("minute (4321 numbers)", self.preview(node.directory).err)

    def test_a_copy_with_new_file_times_keeps_its_age(self):
        self.node.start().stop()
        seal = self.node.directory / "data.seal"
        inode, changed_ns, rest = seal.read_text().split(" ", 2)
        seal.write_text(f"{inode} {int(changed_ns) - 5 * HOUR_S * 10**9} {rest}")
        copy = shutil.copytree(self.node.directory, self.cluster.directory / "copy",
                               copy_function=shutil.copy)
        for _ in range(2):
            self.assertIn("(5 h ago)", self.preview(copy).err)

    def test_a_quiet_cluster_moves_by_a_million_unless_a_backup_knows_a_busier_time(self):
        with Connection(self.node.start().http_endpoint) as connection:
            self.assertEqual({200}, connection.statuses(["POST /seq/orders"] * 100))
            self.assertEqual(200, connection.request("PUT", "/seq/moved", body=b"9" * 12).status)
        self.back_up_and_stop()
        quiet = self.preview(self.node.directory)
        self.assertEqual(MILLION, distance(quiet))
        self.assertNotIn("2^", quiet.err)
        change_preface(self.backup, HOUR_S, MILLION)
        self.assertGreater(distance(self.preview(self.node.directory)), 4 * MILLION)
        exact = self.preview(self.node.directory, "--forward", 7)
        self.assertIn("orders  99 -> 106\n", exact.err)
        self.assertNotIn("estimate", exact.err)

    def test_a_node_that_has_only_a_snapshot_says_that_it_knows_no_rate(self):
        self.take("events", MILLION, self.node.start())
        self.back_up_and_stop()
        self.assert_exit(0, self.restore("--forward", 1, "--yes"))
        self.backup.unlink()
        answer = self.preview(self.node.directory)
        self.assertEqual(MILLION, distance(answer))
        self.assertIn("the rate of the sequences is unknown", answer.err)

    def test_the_log_of_each_release_shows_its_traffic(self):
        for name in releases.NAMES:
            with self.subTest(name):
                folder = self.cluster.directory / name
                releases.unpack(name, "data", folder)
                for other in ("stopped", "recovered"):
                    shutil.rmtree(folder / other)
                self.assertRegex(self.preview(folder / "killed", "--db-size", 10).err,
                                 r"busiest recorded minute \([1-9]")


class Advice(DistanceTest):
    def test_restore_accepts_the_distance_that_it_advises(self):
        self.take("events", MILLION, self.node.start())
        self.back_up_and_stop()

        def follow_advice(refusal):
            advised, = re.findall(r"use --forward (\w+)", refusal.err)
            restored = self.assert_exit(0, self.restore("--forward", advised, "--yes"))
            self.assertGreater(distance(restored), 4 * MILLION)
            return advised
        follow_advice(self.assert_exit(2, self.restore()))
        follow_advice(self.assert_exit(1, self.restore("--forward", "auto")))
        change_preface(self.backup, 0, MILLION)
        self.assertEqual("auto", follow_advice(self.assert_exit(2, self.restore())))
        change_preface(self.backup, -HOUR_S, MILLION)
        self.assertNotIn("use --forward auto", self.assert_exit(2, self.restore(), "clock").err)

    def test_the_estimate_for_a_quiet_cluster_skips_the_largest_range(self):
        self.take("events", 5, self.node.start())
        self.back_up_and_stop()
        change_preface(self.backup, HOUR_S, 5)
        for forward, expected in (("auto", MILLION), (7, 7)):
            self.assertEqual(expected, distance(self.restore("--forward", forward)))

    def test_a_quiet_sequence_and_a_future_one_can_be_kept_within_32_bits(self):
        self.take("customers", 500, self.node.start())
        self.back_up_and_stop()
        change_preface(self.backup, HOUR_S, 20 * MILLION)
        floors = self.cluster.directory / "floors"
        floors.write_text("customers\t9000\n\t0\n")
        recover = (self.node.directory, "--forward", 2**31)
        self.assertNotIn("cross", self.preview(*recover, "--floor", floors).err)
        for answer in (self.preview(*recover), self.restore("--forward", 2**31),
                       self.restore("--forward", "auto", "--yes")):
            self.assertRegex(answer.err, r"(?s)cross 2\^31.*customers  499 -> .*add --floor LIST.*"
                                         r"New sequences will be past 2\^31")
        restored = self.restore("--forward", "auto", "--floor", floors, "--yes")
        self.assertNotIn("cross", self.assert_exit(0, restored).err)
        self.assertEqual(9001, self.take("customers", node=self.node.rejoin()))
        floors.write_text("suppliers\t0\n")
        self.assert_exit(0, follow(restored.err, "import", node=self.node, FILE=floors))
        self.assertEqual(1, self.take("suppliers"))
        self.assertGreaterEqual(self.take("others"), 2**31)


if __name__ == "__main__":
    main()
