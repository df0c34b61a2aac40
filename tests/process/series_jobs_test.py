#!/usr/bin/python3
# ctest: sanitizers
"""What a job needs from the commands that read a list."""

import json
import socket
import subprocess
import unittest

from support import isolation
from support.faulty_proxy import Fault, ProxiedCommand
from support.harness import main, wait_until
from support.node import spawn
from support.series_case import SeriesTest

HEADER = "reference,number,state,fingerprint\n"
AS_NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--",
             "setpriv", "--pdeathsig", "KILL", "--")


class Jobs(SeriesTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]
        self.assert_exit(0, self.series(self.node, "create"))

    def feed(self, text, *words):
        """Runs a command whose standard input is a nonblocking socket, which gets two parts."""
        ours, theirs = socket.socketpair()
        theirs.setblocking(False)

        def is_drained():
            try:
                return not theirs.recv(1, socket.MSG_PEEK)
            except BlockingIOError:
                return True
        with theirs, spawn([*words, "--peer", self.node.peer], stdin=theirs) as process:
            with ours:
                ours.sendall(text[:2].encode())
                wait_until(lambda: is_drained() or process.poll(), "the command to read")
                ours.sendall(text[2:].encode())
            out, err = process.communicate(timeout=60)
        self.assertEqual(0, process.returncode, err)
        return out.decode()

    def test_a_dash_reads_a_socket(self):
        for action, expected in (("import", "imported: 1"), ("check", "in the list: 1"),
                                 ("resume", "last number: 1")):
            self.assertIn(expected, self.feed(HEADER + "a,1,,\n", "series", action, self.name, "-"))
        csv = self.series(self.node, "list", "--csv").out
        self.feed(csv, "series", "close", self.name, "-", "--last", 1, "--yes")
        self.feed("orders\t70\n", "import", "-")
        self.assertEqual("71\n", self.node.ticketd("next", "orders").out)

    @unittest.skipUnless(isolation.is_root(), "only root can run commands as another user")
    def test_a_dash_reads_the_pipe_or_file_of_another_user(self):
        path = self.write(self.node, HEADER)
        path.chmod(0o600)
        words = ["series", "check", self.name, "-", "--peer", self.node.peer]
        with path.open() as file:
            for stdin, text in ((file, None), (subprocess.PIPE, HEADER.encode())):
                with spawn(words, under=AS_NOBODY, stdin=stdin, cwd="/") as process:
                    out, err = process.communicate(text, timeout=60)
                self.assertIn(b"differences: 0", out, err)

    def report(self, expected, action, lines, *options):
        """Returns the JSON. `expected` is the exit code, the outcome and the field `changed`."""
        file = [] if lines is None else [self.write(self.node, HEADER + lines)]
        answer = self.series(self.node, action, *file, "-o", "json", *options)
        report = json.loads(answer.out)
        self.assertEqual(expected, (answer.code, report["outcome"], report["changed"]), answer)
        self.assertIn(report["error"] or "", answer.err)
        return report

    def test_check_names_each_difference_with_both_sides(self):
        self.take_all(self.node, [*"abcde", "f?fingerprint=old"])
        self.assert_exit(0, self.series(self.node, "void", "c", "--reason", "no"))
        lines = "x,2,,\nc,3,,\nd,4,void,\ne,5,,\ne,5,,\nf,6,,new\ng,7,,\n"
        found = self.report((1, "done", False), "check", lines, "--ignore-last", 0)["differences"]
        self.assertEqual(
            [("issued-but-unused", None, "a"), ("used-for-another-reference", 2, "b"),
             ("void-but-used", 3, "c"), ("void-only-in-list", 4, "d"), ("listed-twice", 6, None),
             ("changed", 7, "f"), ("used-but-unknown", 8, None)],
            [(each["kind"], each["list"] and each["list"]["line"],
              each["register"] and each["register"]["reference"]) for each in found])
        self.assertEqual(5, found[4]["twin"]["line"])
        self.assertEqual({"line": 7, "number": "6", "text": "6", "period": None, "reference": "f",
                          "state": "issued", "fingerprint": "new"}, found[5]["list"])
        self.assertEqual(5, self.report((0, "done", False), "check", "")["counts"]["ignored"])
        self.report((1, "failed", False), "check", "a,one,,\n")

    def test_check_names_the_lines_that_only_a_strict_check_fails_on(self):
        self.report((0, "done", True), "import", "old,1,,\nolder,2,,\n")
        self.take_all(self.node, "a")
        lines, options = "old,1,,\nold,1,,\na,3,,\na,3,,\nolder,2,,\n", ("--void", "gone")
        report = self.report((0, "done", False), "check", lines, *options, "--no-strict")
        [skipped] = report["skipped_lines"]  # an imported document may have a line for each item
        self.assertEqual(("repeated", 5), (skipped["kind"], skipped["line"]))
        self.assert_exit(0, self.series(self.node, "check", skipped["file"], *options,
                                        "--no-strict"), "line 5")
        self.report((1, "done", False), "check", lines, *options)
        counts = self.report((0, "done", False), "check", "a,3,,\n")["counts"]
        self.assertEqual(2, counts["unlisted_imports"])

        second = self.cluster.directory / "second.csv"
        second.write_text("number;reference\n3;a\n", "utf-8")
        [twice] = self.report((1, "done", False), "check", "a,3,,\n", second)["differences"]
        self.assertEqual([skipped["file"], str(second)],
                         [twice[side]["file"] for side in ("twin", "list")])

    def test_an_import_reports_each_way_in_which_it_ends(self):
        lines = "a,1,,\nb,50,void,\n"
        self.report((1, "failed", False), "import", "a,one,,\n")
        planned = self.report((0, "dry-run", False), "import", lines, "--dry-run")
        self.assertEqual([{"series": self.name, "documents": 2, "voids": 1, "skipped": 48,
                           "periods": [{"period": None, "last_text": "50"}],
                           "ignores_details": False}], planned["plans"])
        doubts = self.report((1, "unconfirmed", False), "import", lines)["doubts"]
        self.assertEqual(["many-skipped"], [each["kind"] for each in doubts])
        self.report((0, "done", True), "import", lines, "--yes")
        self.report((0, "done", False), "import", lines)

    def test_resume_says_whether_it_has_ended_a_pause(self):
        for lines in (None, ""):
            self.assert_exit(0, self.series(self.node, "pause"))
            self.report((0, "dry-run", False), "resume", lines, "--dry-run")
            self.report((0, "done", True), "resume", lines)
            self.report((0, "done", False), "resume", lines)
        words = ["series", "resume", self.name, "-o", "json"]
        lost = ProxiedCommand(self.node, words, [Fault.REQUEST_LOST] * 20, timeout_ms=500).answer()
        report = json.loads(lost.out)
        self.assertEqual((1, "incomplete", None), (lost.code, report["outcome"], report["changed"]))

    def test_all_contradictions_of_all_series_are_reported(self):
        self.assert_exit(0, self.node.ticketd("series", "create", "other"))
        names = ["other", self.name]
        file = self.write(self.node, "series,reference,number\n" + "".join(
            f"{name},a,{number}\n" for name in names for number in range(1, 32)))
        answer = self.node.ticketd("series", "resume", "--all", file, "-o", "json")
        report = json.loads(answer.out)
        self.assertEqual((1, "contradicted", []), (answer.code, report["outcome"], report["plans"]))
        self.assertEqual([(name, "two-numbers") for name in names for _ in range(30)],
                         [(each["series"], each["kind"]) for each in report["contradictions"]])


if __name__ == "__main__":
    main()
