#!/usr/bin/python3
# ctest: sanitizers
"""After a restore, a series issues no new number until it is resumed with a trustworthy list.

The tests restore a backup that lacks the last numbers, and give lists of documents to `ticketd
series resume`. A list that contradicts the register or looks incomplete must change nothing. After
a complete one, the series must continue after its highest number. See docs/invoices/resume.md.

For another bad list, extend the first test. series_check_and_resume_test.py tries random lists."""

import os
import shlex
import shutil
import time

from support import isolation
from support.harness import main
from support.http_client import curl
from support.node import ticketd
from support.series_case import SeriesTest
from support.suggested_commands import follow

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)


class AfterARestore(SeriesTest):
    def test_after_a_restore_a_series_is_paused_until_it_is_resumed_without_a_contradiction(self):
        cluster = self.new_cluster(1)
        old = cluster[1]
        self.ask("PUT", old, format="{period}-{number}")
        self.take(old, "a", period=26)
        self.take(old, "b", period=26)
        self.ask("PUT", old, "/refs/void/void", reason="no")
        backup = cluster.directory / "backup"
        self.assertIn("backup of 1 series with 2 numbers, ", old.ticketd("backup", backup).out)
        self.take(old, "c", period=26)
        old.stop()
        shutil.rmtree(old.directory)
        node = cluster.add(2)
        restored = ticketd(*node.command_line("restore", backup, "--id", 2, "--forward", 9,
                                              "--yes"))
        self.assert_exit(0, restored)
        resume, resume_all = (shlex.split(line)[1:] for line in restored.err.splitlines()
                              if line.startswith("  ticketd series resume"))
        node.rejoin()
        self.assertEqual("26-2", self.take(node, "b", period=26).text)
        self.assert_answer(503, f"ticketd series resume {self.name} FILE",
                           self.take(node, "new", period=26))
        self.assert_answer(503, "paused", self.ask("GET", node, "/refs/new"))
        self.assertRegex(node.ticketd("status", "--check").out, "^1 series is paused")
        self.assertIn("ticketd_series_paused 1\n", curl(node.url + "metrics").text)

        def resume_with(text, *options):
            return ticketd(*(self.write(node, text) if word == "FILE" else word for word in resume),
                           *options)

        before = node.status()["digest"]
        # These valid lines fill several batches, none of which may be written if a later one fails.
        many = "".join(f"{number:0255},25-{number}\n" for number in range(1, 1_500))
        # The register has a=26-1, b=26-2, and a void reference without a number. Each row has a
        # list, and a pattern for the reason why `resume` refuses it.
        for text, pattern in [
                (many + "x,26-2\n", "another reference"),
                (many + "a,26-3\n", "'a' has 26-3 .* has 26-1"),
                (many + "void,26-3\n", "is void"),
                ("x,26-3\ny,26-3\n", "another reference on line 1"),
                ("x,26-3\nx,27-1\n", "has both"),
                ("x,26-3\nx,26-3\n", "listed twice"),
                ("reference,number,state\nx,26-3,\nx,,void\n", "another line says"),
                ("a,26-1\nb,26-2\nx,DRAFT-3\n", "would begin the period DRAFT"),
                ("a,26-1\nb,26-2\n,26-3\n,26-3\n", "listed twice"),
                ("reference,number,state\na,26-1,\nb,26-2,\n,25-9,before\n",
                 "would continue after 25-9"),
                (f"series,reference,number\n{self.name},a,26-1\n{self.name},b,26-2\n"
                 "mistyped,c,26-3\n", "not created .'mistyped'"),
                (self.series(node, "list", "--csv").out, "comes from a register"),
                ("b,26-2\nc,26-3\n", "lacks 1 of the 2 numbers"),
                ("x,26-30\n", "27 numbers would be recorded as lost"),
                ("x,26-3000000\n", "more than 1000000"),
                ("a,26-1\n", "outdated"),
                (many, "does not even have 26-2"),
                ("id,no\n", "is empty"),
                ("x,26-3", "truncated"),
                ("", "no line")]:
            with self.noting(pattern):
                self.assert_exit(1, resume_with(text), pattern)
        self.assert_exit(1, ticketd(*resume_all), "not resumed with a list")
        complete = many + "a,26-1\nb,26-2\ne,26-5\n,26-6\n"
        self.assertIn("from the list: 1500\nnumbers recorded as lost: 3\n",
                      resume_with(complete, "--dry-run").out)
        self.assertEqual(before, node.status()["digest"])

        self.assert_exit(0, resume_with(complete, "--yes"))
        for text in (complete, complete + "d,26-4\n"):
            self.assert_exit(0, resume_with(text))
        self.assertEqual(["26-4", "26-5", "26-7", "25-1500", "27-1"],
                         [self.take(node, reference, period=period).text for reference, period
                          in (("d", 26), ("e", 26), ("f", 26), ("g", 25), ("h", 27))])
        self.assert_exit(1, resume_with("x,26-9\n"), "not paused")
        self.assert_exit(1, resume_with("reference,number,state\na,26-1,void\n"), "not paused")
        self.assertIn("new series would be paused", node.ticketd("status").out)
        self.name = "later"
        self.ask("PUT", node)
        self.assert_answer(503, "paused", self.take(node, "a"))
        self.assert_exit(0, ticketd(*resume_all, "--yes"))
        self.assertEqual("1", self.take(node, "a").text)

    def test_one_export_serves_check_and_resume_of_all_series_but_only_a_new_one_is_believed(self):
        cluster = self.new_cluster(1)
        old, backup = cluster[1], cluster.directory / "backup"

        def run(node, words, *more):
            return node.ticketd("series", *words.split(), *more)

        for words in ("create invoices --format INV-{number} --start 4", "take invoices a",
                      "take invoices unseen", "create credits --format {period}-{number}",
                      "create unused"):
            self.assert_exit(0, run(old, words))
        last_night = self.write(old, "reference,number\na,INV-4\nunseen,INV-5\n")
        os.utime(last_night, (time.time() - 60,) * 2)
        self.assert_exit(0, old.ticketd("backup", backup))
        for words in ("take invoices b", "void invoices b --reason returned",
                      "void invoices unseen --reason gone", "void invoices draft --reason gone",
                      "continue credits 6 --period 007", "take credits --period 007 =c"):
            self.assert_exit(0, run(old, words))
        export = cluster.directory / "export.csv"
        text = ("number,series,state,reference,reason\nINV-3,invoices,issued,older,\n"
                "INV-4,invoices,issued,a,\n,invoices,void,unseen,gone\n"
                ",invoices,void,draft,gone\nINV-6,invoices,void,b,returned\n"
                "007-7,credits,issued,=c,\n")
        export.write_text(text, "utf-8")
        self.assert_exit(0, run(old, "check --all --ignore-last 0", export))
        register = cluster.directory / "register.csv"
        register.write_text(run(old, "list credits --csv").out, "utf-8")

        node = self.restore(cluster, backup)
        self.assert_exit(1, run(node, "resume invoices", last_night), "before the recovery")
        self.assert_exit(0, run(node, "resume credits --yes", register))
        self.assertRegex(run(node, "list credits").out, "^007-6\tbefore.*\n007-7\tissued.*\t=c\t")
        export.write_text(text, "utf-8")
        self.assert_exit(1, run(node, "resume --all", export), "has no number of 'unused'")
        self.assert_exit(0, run(node, "resume unused --yes", export))
        self.assert_exit(1, run(node, "resume --all", export),
                         "(?s)to be voided: INV-6, INV-5.*repeat that closing.*--yes")
        last_night.write_text("series,reference,number\ninvoices,c,INV-7\n", "utf-8")
        os.utime(last_night, (time.time() - 3_600,) * 2)
        for files in ((export, last_night), (last_night, export)):
            self.assert_exit(1, run(node, "resume --all", *files), f"{last_night}' was written")
        self.assertEqual("numbers added from the list: 1\nnumbers recorded as lost: 0\n"
                         "voids added from the list: 3\ninvoices: last number: INV-6\n"
                         "no series is paused\n",
                         self.assert_exit(0, run(node, "resume --all --yes", export)).out)
        self.assert_exit(0, run(node, "check --all --ignore-last 0", export))
        for reference, reason in (("b", "returned"), ("unseen", "gone"), ("draft", "gone")):
            self.assert_exit(1, run(node, "take invoices", reference), f"void.*: {reason}")
        self.assertEqual(["INV-7\n", "1\n"], [run(node, f"take {name} new").out
                                              for name in ("invoices", "unused")])
        at_a_terminal = follow("`ticketd series resume --all`", "series resume", node)
        self.assert_exit(0, at_a_terminal, "created in the lost time(?s:.*)Continue")

    def test_a_closing_that_is_repeated_during_the_pause_admits_lost_documents_but_no_void(self):
        cluster = self.new_cluster(1)
        self.ask("PUT", cluster[1], format="{year}-{number}")
        self.take(cluster[1], "a", date="2020-03-01")
        self.assert_exit(0, self.series(cluster[1], "close", "--until=2019-12-31", "--yes"))
        self.assert_exit(0, cluster[1].ticketd("backup", cluster.directory / "backup"))
        node = self.restore(cluster, cluster.directory / "backup")

        def resume_with(*lines):
            text = "".join(f"{self.name},{line}\n" for line in lines)
            file = self.write(node, "series,reference,number,state\n" + text)
            return node.ticketd("series", "resume", "--all", file, "--yes")

        self.assert_answer(503, "paused", self.ask("PUT", node, "/close", until="2021-12-31"))
        close = (node, "close", "--until=2021-12-31", "--yes")
        self.assertEqual(f"{self.name} is closed until 2021-12-31\n", self.series(*close).out)
        self.assert_exit(1, resume_with("early,2019-1,"), "its period is closed")
        self.assert_exit(0, resume_with("a,2020-1,void", "b,2020-2,", "c,2021-1,void"))
        self.assertRegex(self.series(*close).out,
                         "2 issued, 0 void.*SHA.*\n.*1 issued, 0 void.*SHA")


if __name__ == "__main__":
    main()
