#!/usr/bin/python3
# ctest: sanitizers
"""If `recover` or `restore` has seen invoices in other data, `resume` does not issue them again.

keep_test.py has the same rule for `keep`, and tries more lists."""

import shutil

from support import isolation, troubles
from support.harness import ProcessTest, main, wait_until
from support.node import ticketd

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

HEADER = "series,reference,number\n"
STALE = HEADER + "bills,a,1\nquiet,q,1\n"
COMPLETE = STALE + "bills,b,2\nbills,c,3\nnew,n,N2026-1\n"


class NearbyInvoices(ProcessTest):
    """Node 3 and `old_backup` know one invoice of `bills` and of `quiet`. The other nodes and
    `new_backup` also know two more of `bills`, and the series `new`."""

    def setUp(self):
        self.cluster = self.new_cluster(3)
        leader = self.cluster.lead(self.cluster[1])
        backups = self.cluster.directory / "backups"
        backups.mkdir()
        self.old_backup, self.new_backup = backups / "old", backups / "new"
        self.run_all(leader, "create bills", "take bills a", "create quiet", "take quiet q")
        self.assert_exit(0, leader.ticketd("backup", self.old_backup))
        self.cluster.wait_equal()
        self.cluster[3].stop()
        self.run_all(leader, "take bills b", "take bills c",
                     "create new --format N{year}-{number} --restart never --dates ordered",
                     "take new n --date 2026-01-01")
        self.assert_exit(0, leader.ticketd("backup", self.new_backup))
        self.cluster.wait_equal()
        leader.kill()

    def run_all(self, node, *commands):
        return [self.assert_exit(0, node.ticketd("series", *words.split())).out
                for words in commands]

    def continue_beside(self, command, *copies):
        """Recovers node 3's data, or restores the old backup, in a new folder that has the copies.
        Returns the stopped node and the messages."""
        number = len(self.cluster.nodes) + 1
        folder = self.cluster.directory / f"machine{number}"
        folder.mkdir()
        node = self.cluster.add(number, directory=folder / "data")
        for index, copy in enumerate(copies):
            (shutil.copytree if copy.is_dir() else shutil.copy)(copy, folder / f"copy{index}")
        if command == "recover":
            shutil.copytree(self.cluster[3].directory, node.directory)
            words = ["recover", "--path", node.directory]
        else:
            backup = shutil.copy(self.old_backup, folder)
            words = node.command_line("restore", backup, "--id", number)
        return node, self.assert_exit(0, ticketd(*words, "--forward", 9, "--yes")).err

    def start(self, node):
        node.rejoin()
        wait_until(lambda: node.ticketd("next").code == 0, "the node to serve")

    def resume(self, node, text, *options):
        file = node.directory.parent / "list.csv"
        file.write_text(text, "utf-8")
        return node.ticketd("series", "resume", "--all", file, "--yes", *options)

    def next_numbers(self, node):
        return "".join(self.run_all(node, "take bills next", "take quiet next",
                                    "take new next --date 2027-01-01")).split()

    def assert_awaits(self, node, messages):
        self.start(node)
        self.assert_exit(1, self.resume(node, STALE), "(?s)bills: .*up to 3, .*--never-used")
        self.assert_exit(1, self.resume(node, STALE + "bills,c,3\n"), "(?s)new: .*up to N2026-1")
        self.assert_exit(1, node.ticketd("series", "resume", "--all", "--yes"),
                         "up to 3: .*--never-used")
        self.assertRegex(messages, "found in:\n(.*\n)+.*--never-used:\n"
                                   " +bills  3\n +new  N2026-1 .*created.\n[^ ]")
        self.assertIn("restart never, dates ordered", self.run_all(node, "get new")[0])
        self.assert_exit(0, self.resume(node, COMPLETE))
        self.assertEqual(["4", "2", "N2027-2"], self.next_numbers(node))
        node.stop()

    def test_each_kind_of_copy_makes_resume_ask_for_its_invoices(self):
        running = self.continue_beside("recover")
        self.cluster[2].stop()
        with self.noting("a member that runs without a leader"):
            self.assert_awaits(*running)
        member = self.cluster[1].directory
        awaiting = self.continue_beside("restore", member)[0].directory
        later = shutil.copytree(member, self.cluster.directory / "later")
        self.assert_exit(0, ticketd("recover", "--path", later, "--forward", 9, "--yes"))
        for command in ("recover", "restore"):
            for kind, *copies in (("a member's directory", member),
                                  ("a backup", self.new_backup),
                                  ("a recovered cluster", later),
                                  ("a cluster that awaits the numbers", awaiting),
                                  ("several copies", member, later, self.new_backup)):
                with self.noting(f"{command} beside {kind}"):
                    self.assert_awaits(*self.continue_beside(command, *copies))

    def test_a_rehearsal_needs_no_option_and_a_deliberate_step_back_needs_one(self):
        self.cluster[2].stop()
        for command in ("recover", "restore"):
            with self.noting(f"{command} beside older data"):
                node, messages = self.continue_beside(command, self.old_backup)
                self.assertNotIn("series resume` needs", messages)
                self.start(node)
                self.assert_exit(0, self.resume(node, STALE))
                node.stop()
        node, _ = self.continue_beside("restore", self.new_backup)
        self.start(node)
        self.assert_exit(1, self.resume(node, STALE), "to undo a mistake, add --never-used")
        self.assert_exit(0, self.resume(node, STALE, "--never-used"))
        self.assertEqual(["2", "2", "N2027-1"], self.next_numbers(node))


class Periods(ProcessTest):
    def restore_behind(self, definition, before, after):
        """Takes the lines `before`, makes a backup, and takes the lines `after`. Restores the
        backup beside the newer data, and returns the running node."""
        cluster = self.new_cluster(1)
        old, backup = cluster[1], cluster.directory / "backup"
        file = cluster.directory / "takes.csv"
        self.assert_exit(0, old.ticketd("series", "create", "s", "--format", definition))
        for lines in (before, after):
            file.write_text(lines, "utf-8")
            self.assert_exit(0, old.ticketd("series", "take", "s", "--file", file))
            if not backup.exists():
                self.assert_exit(0, old.ticketd("backup", backup))
        old.stop()
        node = cluster.add(2)
        self.assert_exit(0, ticketd(*node.command_line("restore", backup, "--id", 2),
                                    "--forward", 9, "--yes"))
        node.rejoin()
        wait_until(lambda: node.ticketd("next").code == 0, "the node to serve")
        return node

    def resume(self, node, lines, *options):
        file = node.directory.parent / "list.csv"
        file.write_text("reference,number\n" + lines, "utf-8")
        return node.ticketd("series", "resume", "s", file, *options)

    def test_a_closing_during_the_pause_does_not_excuse_missing_numbers(self):
        node = self.restore_behind("{year}-{number}", "reference,date\na,2025-12-01\n",
                                   "reference,date\nb,2025-12-02\n")
        self.assert_exit(0, node.ticketd("series", "close", "s", "--until", "2025-12-31", "--yes"))
        self.assert_exit(1, self.resume(node, "a,2025-1\n", "--yes"), "up to 2025-2")
        self.assert_exit(0, self.resume(node, "a,2025-1\nb,2025-2\n", "--yes"))

    def test_resume_asks_if_it_could_not_check_all_periods(self):
        shops = [f"s{number:02}" for number in range(33)]
        node = self.restore_behind("{period}-{number}", *(
            "reference,period\n" + "".join(f"{letter}{shop},{shop}\n" for shop in shops)
            for letter in "ab"))
        lines = [f"a{shop},{shop}-1\n" for shop in shops]
        lines += [f"b{shop},{shop}-2\n" for shop in shops[1:]]
        self.assert_exit(1, self.resume(node, "".join(lines)), "those before s01 were not kept")


class SeveralCopies(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.series("create", "s", "--format", "{period}-{number}")
        self.oldest = self.backup_after("abc")
        self.middle = self.backup_after("aabb")
        self.newest = self.backup_after("ac")
        self.cluster[1].stop()

    def series(self, *words):
        self.assert_exit(0, self.cluster[1].ticketd("series", *words))

    def backup_after(self, periods):
        """Takes a number in each of the periods, which are letters. Returns a new backup."""
        for index, period in enumerate(periods):
            self.series("take", "s", f"{periods}{index}", "--period", period)
        backup = self.cluster.directory / periods
        self.assert_exit(0, self.cluster[1].ticketd("backup", backup))
        return backup

    def continue_beside(self, copies, later_copies=()):
        """Restores the oldest backup beside `copies`, and recovers beside any `later_copies`."""
        number = len(self.cluster.nodes) + 1
        folder = self.cluster.directory / f"machine{number}"
        folder.mkdir()
        node = self.cluster.add(number, directory=folder / "data")
        restore = node.command_line("restore", shutil.copy(self.oldest, folder), "--id", number)
        recover = ["recover", "--path", node.directory]
        for words, nearby in ((restore, copies), (recover, later_copies)):
            for index, copy in enumerate(nearby):
                shutil.copy(copy, folder / f"copy{index}")
            if nearby:
                self.assert_exit(0, ticketd(*words, "--forward", 9, "--yes"))
        node.rejoin()
        wait_until(lambda: node.ticketd("next").code == 0, "the node to serve")
        return node

    def test_resume_asks_for_the_highest_number_of_each_period_in_any_copy(self):
        stale = self.cluster.directory / "list.csv"
        stale.write_text("reference,number\nabc0,a-1\n", "utf-8")
        for first, second in ((self.middle, self.newest), (self.newest, self.middle)):
            for steps in ([[first, second]], [[first], [second]]):
                with self.noting(steps):
                    node = self.continue_beside(*steps)
                    self.assert_exit(1, node.ticketd("series", "resume", "s", stale),
                                     "(?s)up to a-4.*up to b-3.*up to c-2")
                    node.stop()


class MemberWithFullDisk(ProcessTest):
    def test_recover_counts_from_its_sequences_and_says_that_its_series_are_unknown(self):
        cluster = self.new_cluster(0)
        shims = troubles.begin_with_shims(cluster)
        leader = cluster.lead(cluster[1])
        cluster.wait_equal()
        cluster[3].stop()
        self.assert_exit(0, leader.ticketd("next", "orders", "--count", 5000))
        cluster.wait_equal()
        leader.kill()
        shutil.rmtree(leader.directory)
        with troubles.full_disk(shims[2]):
            self.assert_exit(
                0, ticketd("recover", "--path", cluster[3].directory, "--forward", 9, "--yes"),
                "(?s)found in:\n +node 2 .*cannot be read:\n +the series of node 2 ")
        cluster[2].stop()
        cluster[3].rejoin()
        taken = wait_until(lambda: cluster[3].ticketd("next", "orders").out, "an id")
        self.assertGreater(int(taken), 5000)


if __name__ == "__main__":
    main()
