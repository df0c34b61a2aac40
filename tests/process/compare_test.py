#!/usr/bin/python3
# ctest: long benchmarks
"""The parts of bench/compare and bench/cost that their smoke tests do not reach."""

import importlib
import re
import subprocess
import sys

from support.harness import TICKETD, ProcessTest, absent, main
from support.node import ROOT
from support.packages import require

sys.path.append(str(ROOT / "bench"))
databases = importlib.import_module("databases")
postgresql = importlib.import_module("postgresql")
slow_disk = importlib.import_module("slow_disk")

# Prints the shortest time that each kind of call takes, in seconds.
TIME_CALLS = """
import os, timeit
plain, synchronous = (os.open("file", os.O_RDWR | os.O_CREAT | each) for each in (0, os.O_DSYNC))
among_synchronous = os.dup2(plain, synchronous - 1)
for call in ("os.fsync(plain)", "os.fdatasync(plain)", "os.pwrite(synchronous, b'x', 0)",
             "os.write(plain, b'x')", "os.write(among_synchronous, b'x')"):
    print(min(timeit.repeat(call, number=1, repeat=3, globals=globals())))
"""


class Compare(ProcessTest):
    def test_unix_sockets_are_measured_in_a_directory_with_a_long_path(self):
        directory = self.new_cluster().directory / ("long" * 30)
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/compare", "--only", "unix", "--rounds", "1",
             "--seconds", "0.1", "--clients", "1", "--ticketd", TICKETD, "--directory", directory],
            capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        for protocol in ("HTTP", "Redis"):
            self.assertRegex(done.stdout, rf"ticketd, 3 nodes.*{protocol}, Unix socket.*\d")
        self.assertEqual([], list(directory.iterdir()))

    def failovers(self, only):
        """Returns the ids issued after the cut, and the repeated ids, of each server with a
        replica. Checks that every server has its rates."""
        directory = self.new_cluster().directory / "databases"
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/compare", "--databases", "--only", only,
             "--rounds", "1", "--seconds", "0.5", "--ticketd", TICKETD, "--directory", directory],
            capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertNotRegex(done.stderr, "error|Traceback")
        self.assertEqual([], list(directory.iterdir()))
        _, *rows = [line[2:-2].split(" | ") for line in done.stdout.splitlines()
                    if line.startswith("| ")]
        for _, one, many, _, _ in rows:
            self.assertRegex(f"{one} {many}", r"^[1-9].*\) [1-9].*\)$|^\d\.\d\d \d\.\d\d$")
        counts = {label: [int(cell.replace(",", "")) for cell in cells]
                  for label, _, _, *cells in rows if cells != ["–", "–"]}
        self.assertEqual([0, 0], counts.pop("ticketd, 3 nodes"))
        return counts

    def test_ticketd_repeats_no_id_in_a_failover_even_with_medium_durability(self):
        self.assertEqual({"ticketd, 3 nodes, --durability medium": [0, 0]},
                         self.failovers("medium,bare"))

    def test_nextval_repeats_ids_in_a_failover_unless_its_transaction_writes(self):
        if databases.ReplicatedNextVal.missing():
            self.skipTest(absent("postgresql", "python3-psycopg2"))
        counts = self.failovers("nextval")
        self.assertNotIn(0, counts["PostgreSQL, nextval, synchronous standby"])
        self.assertEqual([0, 0], counts["PostgreSQL, nextval and a write, synchronous standby"])

    def test_incr_repeats_ids_in_a_failover_unless_its_client_waits_for_the_replica(self):
        if databases.ReplicatedRedis.missing():
            self.skipTest(absent("redis-server"))
        counts = self.failovers("redis-server")
        self.assertNotIn(0, counts["redis-server, INCR, replica"])
        self.assertEqual([0, 0], counts["redis-server, INCR and WAIT, replica"])

    def test_a_slow_disk_delays_each_kind_of_flush_and_no_other_write(self):
        directory, delay_s = self.new_cluster().directory, 0.1
        with slow_disk.SlowDisk(delay_s) as disk:
            said = disk.run(lambda: subprocess.check_output([sys.executable, "-c", TIME_CALLS],
                                                            cwd=directory))
            self.assertEqual(9, disk.flushes())
        self.assertEqual([True, True, True, False, False],
                         [float(each) >= delay_s for each in said.split()], said)

    def test_timestamps_are_compared_on_both_disks_and_sequences_wait_for_the_slow_one(self):
        directory = self.new_cluster().directory / "timestamps"
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/compare", "--timestamps", "--only", "ticketd",
             "--rounds", "1", "--seconds", "0.2", "--clients", "1", "--ticketd", TICKETD,
             "--directory", directory], capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertEqual([], list(directory.iterdir()))
        rows = re.findall(r"(?m)^\| ticketd, (\w+).*\| ([\d,]+) \(.*\) \| [\d.]+ \|$", done.stdout)
        self.assertEqual(14, len(rows), done.stdout)
        slow = [int(rate.replace(",", "")) for kind, rate in rows[7:] if kind == "sequence"]
        self.assertLess(max(slow), 1000)

    def test_cost_shows_that_timestamps_flush_less_than_a_sequence(self):
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/cost", "--only", "timestamps", "--rounds", "1",
             "--seconds", "1", "--ticketd", TICKETD,
             "--directory", self.new_cluster().directory / "cost"],
            capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        loaded, _, _, stalled, _ = [
            list(map(float, row)) for row in
            re.findall(r"(?m)\| ([\d.]+) \(\S+\) \| ([\d.]+) \(\S+\) \|$", done.stdout)]
        self.assertLess(loaded[0], loaded[1])
        self.assertGreaterEqual(stalled[1], 390)

    def test_cost_fills_a_series_and_restarts_and_damages_the_leader(self):
        directory = self.new_cluster().directory / "cost"
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/cost", "--only", "references", "--rounds", "1",
             "--references", "1000", "--cycle", "200", "--seconds", "0.2", "--ticketd", TICKETD,
             "--directory", directory], capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"\n\| 0 \|.*\n\| 1,0\d\d \|")
        self.assertRegex(done.stdout, r"until it serves \|\n.*\n\| [\d,]+ \| \d+ \| [\d.]+ \|\n")
        self.assertRegex(done.stdout,
                         r"\n\| verifies itself \| \d+ \|.*\n\| is damaged.* \| \d+ \|")
        self.assertRegex(done.stdout, r"its own MiB \|\n.*\n(\| \d \| [1-9]\d* \|\n){3}")

    def test_cost_compares_a_series_with_a_plain_sequence(self):
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/cost", "--only", "series", "--rounds", "1",
             "--filled", "20000", "--cycle", "200", "--seconds", "0.1", "--ticketd", TICKETD,
             "--directory", self.new_cluster().directory / "cost"],
            capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"\| Result \|\n.*\n(\| [^|]+ \| [\d.]+ \|\n){8}$")

    def test_cost_measures_each_part_of_batches(self):
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/cost", "--only", "batches", "--filled", "200",
             "--cycle", "100", "--seconds", "0.1", "--ticketd", TICKETD,
             "--directory", self.new_cluster().directory / "cost"],
            capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"\| Result \|\n.*\n(\| [^|]+ \| [\d–][^|]* \|\n){9}\n")
        self.assertRegex(done.stdout,
                         r"\n(\| ticketd, \w+, batches .*( \| -?[\d.,]+){8} \|\n){4}")

    def test_postgresql_flushes_before_it_answers_and_leaves_no_gaps(self):
        if postgresql.PostgreSQL.missing():
            self.skipTest(absent("postgresql"))
        with (postgresql.PostgreSQL(self.new_cluster().directory / "postgresql") as server,
              server.filled(0)):
            numbers = []
            for statement in (postgresql.SINGLE, postgresql.batch_of(3, False),
                              postgresql.batch_of(3, True), *[postgresql.PROCEDURE] * 3):
                *taken, is_flushed = server.query(
                    f"SELECT pg_current_wal_insert_lsn() AS start \\gset\n{statement.sql};"
                    "SELECT pg_current_wal_flush_lsn() > :'start'")
                self.assertEqual("t", is_flushed, statement.sql)
                numbers += map(int, taken)
        self.assertEqual(list(range(1, 11)), numbers)

    def test_cost_loads_each_page_of_the_register(self):
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/cost", "--only", "pages", "--filled", "2000",
             "--seconds", "0.1", "--ticketd", TICKETD,
             "--directory", self.new_cluster().directory / "cost"],
            capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"\| none .*\n(\| [^|]+( \| [\d.,]+){5} \|\n){9}$")

    def features(self, program, *options):
        return subprocess.run(
            [sys.executable, "-B", ROOT / "bench/cost", "--only", "features", "--shrink", "1000",
             *options, "--ticketd", program, "--directory", self.new_cluster().directory / "cost"],
            capture_output=True, text=True, check=False)

    def test_cost_measures_every_feature_and_puts_the_worst_first(self):
        require("django-admin", "python3-django")
        done = self.features(TICKETD)
        self.assertEqual(0, done.returncode, done.stderr)
        rows = [line.split(" | ") for line in done.stdout.split("---|\n")[-1].splitlines()]
        self.assertEqual({"HTTP", "Redis", "ZooKeeper", "command", "Python", "Django"},
                         {row[1] for row in rows})
        ratios = [float(row[-2].replace(",", "")) for row in rows]
        self.assertEqual(sorted(ratios, reverse=True), ratios)

    def test_cost_reports_a_feature_with_a_wrong_result_and_goes_on(self):
        program = self.new_cluster().directory / "lists-nothing"
        program.write_text(f'#!/bin/sh\n[ "$1" = list ] || exec "{TICKETD}" "$@"\n')
        program.chmod(0o755)
        done = self.features(program, "--rows", r"sequence: (list|export) \(command")
        self.assertEqual(1, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"\| sequence: list .* failed \| sequences: expected 1, but "
                                      r"found 0 \|\n\| sequence: export .* (yes|no) \| .*\n$")

    def test_cost_measures_a_trouble_in_normal_service_and_during_a_repair(self):
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/cost", "--only", "trouble", "--troubles", "frozen",
             "all-250ms", "--seconds", "0.1", "--build", TICKETD.parent,
             "--directory", self.new_cluster().directory / "cost"],
            capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertRegex(done.stdout, r"\n\| frozen( \| [\d,]+ \([\d.]+\)){6} \| 0 \|\n")
        self.assertRegex(done.stdout, r"\n\| all-250ms( \| [\d,]+ \([\d.]+\)){2} \| 0 \| \d+ \|\n")


if __name__ == "__main__":
    main()
