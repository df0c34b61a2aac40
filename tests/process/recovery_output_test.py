#!/usr/bin/python3
# ctest: sanitizers
"""`ticketd restore` and `ticketd recover` spare a user of series the details of unused services.

backup_test.py and zookeeper_test.py check the line about ZooKeeper."""

import shutil

from support import isolation
from support.harness import main
from support.node import ticketd
from support.series_case import SeriesTest

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

SEQUENCES, LOCKS = "sequence moves forward", "Lock holders of the old cluster"


class RecoveryOutput(SeriesTest):
    def setUp(self):
        super().setUp()
        cluster = self.new_cluster(1)
        self.node, self.backup = cluster[1], cluster.directory / "backup"

    def back_up_and_stop(self):
        answer = self.node.ticketd("backup", self.backup)
        self.node.stop()
        return self.assert_exit(0, answer).out

    def recover(self, *options):
        return ticketd(*self.node.command_line("recover", "--forward", "clock", *options))

    def restore(self, *options):
        shutil.rmtree(self.node.directory, ignore_errors=True)
        return ticketd(*self.node.command_line("restore", self.backup, "--id", 1,
                                               "--forward", "clock", *options))

    def test_a_user_of_only_series_gets_a_few_lines_even_the_second_time(self):
        self.assert_exit(0, self.series(self.node, "create"))
        imported = self.write(self.node, "reference,number,date\nold,1,2020-03-31\n")
        said = self.assert_exit(0, self.series(self.node, "import", imported, "--yes"),
                                "columns used: number, reference, date\n").err
        self.assertNotIn("the date", said)
        self.assert_exit(0, self.series(self.node, "take", "a"))
        self.check_few_lines()
        self.node.rejoin()
        only_new = self.write(self.node, "reference,number,date\na,2,31.03.2020\n")
        self.assert_exit(0, self.series(self.node, "resume", only_new, "--request-timeout", "30s"),
                         "'31.03.2020' is 2020-03-31")
        self.check_few_lines()

    def check_few_lines(self):
        self.assertIn("1 series with 2 numbers, 0 sequences", self.back_up_and_stop())
        recovered = self.assert_exit(0, self.recover("--yes"), "highest term and index")
        restored = self.assert_exit(0, self.restore("--yes"), r"start at \d{16}\.")
        for answer, lines_max in ((recovered, 19), (restored, 16)):
            text = answer.err + answer.out
            self.assertLessEqual(len(text.splitlines()), lines_max, text)
            self.assertRegex(text, "(?s)1 series with 2 numbers.*locks since.*Start the node.*"
                                   "paused.*creations.*imports and closings.*"
                                   f"resume {self.name} FILE.*resume --all.*"
                                   "docs/invoices/resume.md")
            self.assertNotRegex(text, f"Warning|found|ZooKeeper|{SEQUENCES}|{LOCKS}")

    def test_one_number_of_a_sequence_brings_its_lines(self):
        self.assert_exit(0, self.series(self.node, "create"))
        self.assert_exit(0, self.node.ticketd("next"))
        self.assertIn("1 sequence,", self.back_up_and_stop())
        for answer in (self.recover(), self.restore()):
            self.assert_exit(1, answer, SEQUENCES)
            self.assertIn("Series do not move", answer.err)
            self.assertNotIn(LOCKS, answer.err)

    def test_a_lock_brings_its_lines(self):
        self.assert_exit(0, ticketd("lock", "job", "--peer", self.node.peer, "--", "true"))
        self.back_up_and_stop()
        for answer in (self.recover(), self.restore()):
            self.assertIn(SEQUENCES, self.assert_exit(1, answer, LOCKS).err)


if __name__ == "__main__":
    main()
