#!/usr/bin/python3
# ctest: sanitizers
"""`ticketd recover` and `ticketd restore` have no default distance, and can raise ids to the clock.

tests/replica/recovery_history_test.cpp tries many more orders of recoveries."""

import os
import shutil
import subprocess
import time

from support import isolation
from support.harness import ProcessTest, main, seeded_random
from support.node import TICKETD, ticketd
from support.pace import SLOWDOWN
from support.shim import Shim
from support.suggested_commands import follow

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

CLOCK, HOUR_S = ("--forward", "clock"), 3600


def clock_us():
    return time.time_ns() // 10**6 * 1000


def contents(directory):
    return {path: (path.read_bytes(), path.stat().st_mtime_ns)
            for path in directory.glob("*") if path.is_file() and path.name != "lock"}


class ClockTest(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(0, "--db-size", 10, "--request-timeout", "30s")
        self.node, self.backup = self.cluster.add(1), self.cluster.directory / "backup"

    def run_at_node(self, *words):
        return self.assert_exit(0, ticketd(words[0], "--peer", self.node.peer,
                                           "--request-timeout", "30s", *words[1:])).out

    def take(self, name):
        return int(self.run_at_node("next", name) if name else self.run_at_node("next"))

    def write_list(self, text):
        path = self.cluster.directory / "list"
        path.write_text(text, encoding="ascii")
        return path

    def back_up_and_stop(self):
        self.run_at_node("backup", self.backup)
        self.node.stop()

    def recover_line(self):
        return self.node.command_line("recover")

    def restore_line(self):
        shutil.rmtree(self.node.directory, ignore_errors=True)
        return self.node.command_line("restore", self.backup, "--id", 1)

    def both_commands(self):
        yield self.recover_line()
        yield self.restore_line()

    def assert_refused(self, code, words, pattern, under=()):
        before = contents(self.node.directory)
        self.assert_exit(code, ticketd(*words, under=under), pattern)
        self.assertEqual(before, contents(self.node.directory))


class Choice(ClockTest):
    def test_without_a_distance_nothing_changes_and_the_message_names_the_choices(self):
        self.node.start()
        self.back_up_and_stop()
        for command in self.both_commands():
            for options in ([], ["--yes"], ["--yes", "--forward", "auto"]):
                self.assert_refused(2, [*command, *options],
                                    "(?s)--forward clock .*16 digits.*--floor.*--forward N ")
        self.assertFalse(self.node.directory.exists())

    def test_a_narrow_sequence_and_a_future_one_can_be_kept_within_32_bits(self):
        self.node.start()
        self.run_at_node("import", self.write_list("customers\t499\n"))
        self.back_up_and_stop()
        floors = self.write_list("\t0\ncustomers\t9000\n")
        for command in self.both_commands():
            self.assert_exit(1, ticketd(*command, *CLOCK),
                             r"(?s)cannot be undone.*cross 2\^31.*customers  499 -> \d{16}\n.*"
                             r"add --floor LIST.*New sequences will be past 2\^31.*add --yes")
            preview = self.assert_exit(1, ticketd(*command, *CLOCK, "--floor", floors), "add --yes")
            self.assertNotRegex(preview.err, "cross|Warning")
        restored = ticketd(*self.restore_line(), *CLOCK, "--floor", floors, "--yes")
        self.assert_exit(0, restored)
        self.node.rejoin()
        self.assertEqual(9001, self.take("customers"))
        names = self.write_list("suppliers\t0\n")
        self.assert_exit(0, follow(restored.err, "import", node=self.node, FILE=names))
        self.assertEqual(1, self.take("suppliers"))
        self.assertEqual(16, len(str(self.take("others"))))


class Chains(ClockTest):
    def test_nothing_repeats_in_any_order_of_copies_and_an_old_backup_comes_last(self):
        # No command looks two folders deep, so each copy is all that is left.
        shelf = self.cluster.directory / "far" / "away"
        shelf.mkdir(parents=True)
        random, highest, copies = seeded_random(), {}, []

        def use(new_name, raised_to):
            for name in {"", "orders", new_name, *highest} - {"fence"}:
                number = self.take(name)
                self.assertGreater(number, highest.get(name, -1), name)
                self.assertTrue(raised_to <= number <= clock_us(), (name, number))
                highest[name] = number
            fence = int(self.run_at_node("lock", new_name, "--", "printenv", "TICKETD_LOCK_NUMBER"))
            self.assertGreater(fence, highest.get("fence", 0))
            highest["fence"] = fence

        def continue_from(copy):
            before_us = clock_us()
            if copy.is_dir():
                shutil.rmtree(self.node.directory)
                shutil.copytree(copy, self.node.directory)
                self.assert_exit(0, ticketd(*self.recover_line(), *CLOCK, "--yes"))
            else:
                shutil.copy(copy, self.backup)
                self.assert_exit(0, ticketd(*self.restore_line(), *CLOCK, "--yes"))
                self.backup.unlink()
            self.node.rejoin()
            return before_us

        self.node.start()
        raised_to = 0
        for turn in range(4):
            copies.append(shelf / f"backup-{turn}")
            self.run_at_node("backup", copies[-1])
            use(f"new-{turn}", raised_to)
            self.node.kill()
            copies.append(shutil.copytree(self.node.directory, shelf / f"directory-{turn}"))
            # The first directory is recovered twice.
            order = [copies[1], copies[1], random.choice(copies), copies[0]]
            raised_to = continue_from(order[turn])
        use("last", raised_to)

    def test_the_newest_backup_is_the_furthest_in_the_log_whatever_its_time(self):
        self.node.start()
        clock = Shim(self.cluster.add(2))
        for name, hours in (("backup", 0), ("ahead", 2), ("right", 0), ("behind", -2)):
            last = self.take("orders")
            clock.shift_wall_clock(hours * HOUR_S)
            self.assert_exit(0, self.node.ticketd("backup", self.backup.with_name(name),
                                                  under=clock.node.under))
        self.node.stop()
        self.assert_refused(1, [*self.restore_line(), *CLOCK, "--yes"], "Correct the clock")
        self.assert_exit(0, ticketd(*self.restore_line(), "--forward", 5, "--yes"),
                         "found in:\n.*/behind\n")
        self.node.rejoin()
        self.assertEqual(last + 6, self.take("orders"))

    def test_the_clock_is_read_after_the_answer(self):
        self.node.start()
        self.back_up_and_stop()
        clock = Shim(self.cluster.add(2))
        for hours, command in enumerate(self.both_commands(), 1):
            clock.shift_wall_clock(0)
            ahead_us = clock_us() + hours * HOUR_S * 10**6
            self.assertEqual(0, self.answer_after(clock, command, hours * HOUR_S))
            self.node.rejoin()
            self.assertGreater(self.take("orders"), ahead_us)
            self.node.stop()

    def test_a_clock_that_goes_back_before_the_answer_is_refused(self):
        self.node.start()
        self.back_up_and_stop()
        self.assertEqual(1, self.answer_after(Shim(self.cluster.add(2)), self.restore_line(),
                                              -HOUR_S))
        self.assertFalse(self.node.directory.exists())

    def answer_after(self, clock, command, seconds):
        """Moves the command's clock while it waits for the answer. Returns its exit code."""
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        words = [str(word) for word in (*clock.node.under, TICKETD, *command, *CLOCK)]
        with subprocess.Popen(words, stdin=terminal, stderr=subprocess.PIPE,
                              stdout=subprocess.DEVNULL) as process:
            said = b""
            while b"[y/N]" not in said:
                more = process.stderr.read1()
                self.assertTrue(more, said)
                said += more
            clock.shift_wall_clock(seconds)
            os.write(keyboard, b"y\n")
            process.communicate(timeout=30 * SLOWDOWN)
            return process.returncode


class Refusals(ClockTest):
    def test_a_sequence_above_the_clock_needs_a_floor(self):
        high = 2**60
        self.node.start()
        self.run_at_node("import", self.write_list(f"high\t{high}\nlow\t5\n"))
        self.back_up_and_stop()
        for command in self.both_commands():
            refused = self.assert_exit(1, ticketd(*command, *CLOCK, "--yes"),
                                       f"nothing was changed: .*above the clock.*\n +high  {high}\n"
                                       ".*--floor LIST")
            self.assertNotRegex(refused.err, r"\blow\b")
        floors = self.write_list(f"high\t{high + 100}\n")
        self.assert_exit(0, ticketd(*self.restore_line(), *CLOCK, "--floor", floors, "--yes"))
        self.node.rejoin()
        self.assertEqual(high + 101, self.take("high"))

    def test_a_clock_behind_the_last_write_is_refused_but_a_number_still_works(self):
        self.node.start()
        self.back_up_and_stop()
        clock = Shim(self.cluster.add(2))
        clock.shift_wall_clock(-HOUR_S)
        for command in self.both_commands():
            self.assert_refused(1, [*command, *CLOCK, "--yes"], "Correct the clock",
                                under=clock.node.under)
            self.assert_exit(0, ticketd(*command, "--forward", 5, "--yes", under=clock.node.under),
                             "fencing numbers of locks may repeat")

    def test_the_last_write_shows_in_the_journal_or_in_the_seal_of_a_copy(self):
        self.node.start().stop()
        journal, seal = self.node.directory / "journal", self.node.directory / "data.seal"
        refused = (1, [*self.recover_line(), *CLOCK, "--yes"], "Correct the clock")
        os.utime(journal, (time.time() + HOUR_S,) * 2)
        self.assert_refused(*refused)
        os.utime(journal)
        inode, changed_ns, rest = seal.read_text().split(" ", 2)
        seal.write_text(f"{inode} {int(changed_ns) + HOUR_S * 10**9} {rest}")
        self.assert_refused(*refused)

    def test_a_later_write_in_a_nearby_directory_shows_that_the_clock_is_behind(self):
        self.node.start()
        self.back_up_and_stop()
        old = self.node.directory.rename(self.cluster.directory / "old")
        os.utime(old / "journal", (time.time() + HOUR_S,) * 2)
        self.assert_refused(1, [*self.restore_line(), *CLOCK, "--yes"], "Correct the clock")


if __name__ == "__main__":
    main()
