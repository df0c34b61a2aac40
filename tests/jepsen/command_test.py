#!/usr/bin/python3
"""Runs ticketd-jepsen on recorded histories, and checks its output and exit codes.

Usage: command_test.py PROGRAM
"""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = None


def run(*arguments):
    done = subprocess.run([PROGRAM, *map(str, arguments)], capture_output=True, text=True,
                          timeout=60, check=False)
    return done.returncode, done.stdout, done.stderr


def take(process, invoked_ns, returned_ns, first, last):
    """Returns the two history lines of a ticket request: its invocation and its completion."""
    count = "" if first == last else f":count {last - first + 1}"
    more = f"{count}, " if count else ""
    return [f'{{:process {process}, :type :invoke, :f :take, :value ["s" {{{count}}}],'
            f' :time {invoked_ns}}}\n',
            f'{{:process {process}, :type :ok, :f :take, :value ["s" {{{more}:first {first},'
            f' :last {last}}}], :time {returned_ns}}}\n']


class Command(unittest.TestCase):
    def check(self, *lines, options=()):
        with tempfile.TemporaryDirectory() as directory:
            path = Path(directory) / "history.edn"
            path.write_text("".join(lines), encoding="utf-8")
            return run("check", path, *options)

    def test_check_exits_with_0_if_the_history_is_valid(self):
        code, out, err = self.check(*take(0, 1, 2, 0, 0), *take(0, 3, 4, 1, 3))
        self.assertEqual((0, ""), (code, err))
        self.assertIn("2 operations on 1 sequences: 0 failed, 0 unknown", out)
        self.assertIn("operations/s", out)
        self.assertIn("valid: linearizable", out)

    def test_check_exits_with_1_and_names_the_operations_of_a_violation(self):
        for options in ((), ("--both",)):
            code, out, _ = self.check(*take(0, 1, 2, 0, 0), *take(7, 3, 4, 0, 3), options=options)
            self.assertEqual(1, code)
            self.assertIn("VIOLATED", out)
            self.assertIn("number 0 issued twice", out)
            self.assertIn('process 7 took 0-3 of "s"', out)
            self.assertIn("(line 3)", out)

    def test_check_exits_with_1_if_the_history_is_undecided(self):
        lines = [f'{{:process {n}, :type :invoke, :f :take, :value ["s" {{:count {99 + 7 * n}}}],'
                 f' :time {n}}}\n' for n in range(1, 31)]
        code, out, _ = self.check(*lines, *take(99, 100, 101, 1500, 1500),
                                  options=("--budget", 1000))
        self.assertEqual(1, code)
        self.assertIn("UNDECIDED", out)

    def test_check_recognizes_a_tree_history_by_its_first_line(self):
        title = "; what clients of the tree did\n"
        seen = [f'{{:process 1, :type :invoke, :f :sync, :path "/", :time {at}}}\n'
                f'{{:process 1, :type :ok, :f :sync, :path "/", :zxid {zxid}, :time {at + 1}}}\n'
                for at, zxid in ((1, 7), (3, 8), (5, 6))]
        code, out, _ = self.check(title, *seen[:2])
        self.assertEqual(0, code, out)
        self.assertIn("2 tree requests in 0 sessions: 0 failed, 0 unknown", out)
        code, out, _ = self.check(title, *seen)
        self.assertEqual(1, code)
        self.assertIn("the tree: VIOLATED\n- a client sees an older state than before", out)
        self.assertIn("(line 7)", out)
        code, _, err = self.check(title, "{:process 1}\n")
        self.assertEqual(2, code)
        self.assertIn("history.edn:2: ", err)

    def test_check_recognizes_a_lock_history_by_its_first_line(self):
        title = "; what clients of the locks did\n"
        takes = [f'{{:process {at}, :type :invoke, :f :take, :path "a", :time {at}000000000}}\n'
                 f'{{:process {at}, :type :ok, :f :take, :path "a", :number {number},'
                 f' :time {at}000000001}}\n' for at, number in ((1, 7), (4, 9), (7, 8))]
        code, out, _ = self.check(title, *takes[:2])
        self.assertEqual(0, code, out)
        self.assertIn("2 lock requests: 0 failed, 0 unknown", out)
        code, out, _ = self.check(title, *takes)
        self.assertEqual(1, code)
        self.assertIn("the locks: VIOLATED\n- fencing numbers do not increase", out)
        self.assertIn("(line 7)", out)

    def test_check_recognizes_a_history_of_timestamps_by_its_first_line(self):
        title = "; what clients of timestamps did\n"
        takes = [f"{{:process 1, :type :invoke, :f :take, :count 5, :time {at}}}\n"
                 f"{{:process 1, :type :ok, :f :take, :number {first}, :count 5, :clock 100,"
                 f" :time {at}}}\n" for at, first in ((1, 100), (2, 110), (3, 114))]
        code, out, _ = self.check(title, *takes[:2])
        self.assertEqual(0, code, out)
        self.assertIn("2 requests for 10 timestamps: 0 failed", out)
        code, out, _ = self.check(title, *takes)
        self.assertEqual(1, code)
        self.assertIn("the timestamps: VIOLATED\n- number 114 issued twice", out)
        code, _, err = self.check(title, takes[0].replace(":count 5", ":count 0"))
        self.assertEqual(2, code)
        self.assertIn("history.edn:3: not a take of timestamps", err)

    def test_check_recognizes_a_series_history_by_its_first_line(self):
        title = "; what clients of a series did\n"
        takes = [f'{{:process 1, :type :invoke, :f :take, :path "a", :data 0, :time {at}}}\n'
                 f'{{:process 1, :type :ok, :f :take, :path "a", :names ["issued INV-0-{at} a"],'
                 f' :data 0, :time {at}}}\n' for at in (1, 2)]
        code, out, _ = self.check(title, *takes)
        self.assertEqual(1, code)
        self.assertIn("the series: VIOLATED\n- a reference has two numbers: a", out)
        code, _, err = self.check(title, takes[0].replace("issued", "sold"))
        self.assertEqual(2, code)
        self.assertIn("history.edn:3: not a document: sold", err)

    def test_a_report_can_be_written_from_a_recorded_history(self):
        with tempfile.TemporaryDirectory() as directory:
            path = Path(directory) / "history.edn"
            path.write_text("".join([*take(0, 1, 2, 0, 0), *take(7, 3, 4, 0, 0)]),
                            encoding="utf-8")
            code, out, _ = run("report", path)
            self.assertEqual(1, code)  # like `check`
            self.assertIn("without the run's parameters", out)
            page = (Path(directory) / "report.html").read_text(encoding="utf-8")
            self.assertIn("number 0 issued twice", page)
            path.write_text("".join(take(0, 1, 2, 0, 0)), encoding="utf-8")
            other = Path(directory) / "other.html"
            self.assertEqual(0, run("report", path, "--out", other)[0])
            self.assertIn("VALID", other.read_text(encoding="utf-8"))
            self.assertEqual(2, run("report", path, "--out", "/nowhere/report.html")[0])
            self.assertEqual(2, run("report", "/nowhere.edn")[0])

    def test_check_exits_with_2_and_names_the_line_if_the_history_is_malformed(self):
        code, _, err = self.check(*take(0, 1, 2, 0, 0), "{:process}\n")
        self.assertEqual(2, code)
        self.assertIn("history.edn:3: ", err)
        self.assertEqual(2, run("check", "/nowhere.edn")[0])

    def test_the_program_exits_with_2_if_its_arguments_are_wrong(self):
        for arguments in ((), ("check",), ("guess",), ("check", "a", "b"),
                          ("cross-check", "--histories", "many")):
            with self.subTest(arguments=arguments):
                self.assertEqual(2, run(*arguments)[0])
        self.assertEqual(0, run("--help")[0])

    def test_the_help_explains_each_fault(self):
        names = run("run", "--nemesis", "guess")[2].partition("choose from: ")[2].strip()
        self.assertIn("kill-leader", names)
        text = run("run", "--help")[1]
        for name in names.split(", "):
            self.assertRegex(text, rf"(?m)^ *{name}: [A-Z]")

    def test_the_cross_check_command_compares_the_two_checkers_on_random_histories(self):
        code, out, _ = run("cross-check", "--histories", 20_000, "--seed", 2)
        self.assertEqual(0, code, out)
        self.assertIn("20000 random histories from seed 2", out)


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()
