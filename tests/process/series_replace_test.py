#!/usr/bin/python3
# ctest: sanitizers
"""An import can be replaced until ticketd uses the series. See docs/invoices/moving-in.md.

tests/services/series/replacement_test.cpp interrupts a replacement after each request."""

import json
import subprocess

from support import isolation
from support.faulty_proxy import Fault, ProxiedCommand
from support.harness import main
from support.node import TICKETD
from support.series_case import SeriesTest
from support.suggested_commands import follow

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

HEADER = "reference,number,state\n"


class ReplacingAnImport(SeriesTest):
    def test_the_move_is_done_again_until_the_first_take(self):
        node = self.new_cluster(1)[1]

        def run_import(lines, *options):
            return self.series(node, "import", self.write(node, HEADER + lines), *options)

        def register():
            return self.series(node, "get").out + self.series(node, "list", "--csv").out

        self.ask("PUT", node, format="{year}-{number}")
        self.assert_exit(0, run_import("a,2020-7,\nb,2021-9,void\nc,,void\n", "--yes"))
        self.assert_exit(0, self.series(node, "continue", "2019-80"))
        old = register()

        # The old import has each of these references with another number or state.
        right = "b,R2020-042,\nc,R2021-045,\na,,void\n"
        replace = ("--replace", "--format", "R{year}-{number:3}", "--restart", "never")
        for lines, options, outcome, words in [
                (right, replace, "unconfirmed", "up to 2019-80"),
                (right, (*replace, "--dry-run"), "dry-run", "New definition: format R"),
                (right + "b,R2021-046,\n", (*replace, "--yes"), "contradicted", "both"),
                ("", (*replace, "--yes"), "failed", "has no number"),
                (right, ("--replace", "--restart", "daily", "--yes"), "failed", "needs {month}")]:
            with self.subTest(words):
                done = run_import(lines, *options, "-o", "json")
                self.assertEqual(outcome, json.loads(done.out)["outcome"])
                self.assertIn(words, done.err)
                self.assertEqual(old, register())

        self.assert_exit(0, run_import(right + "d,R2021-050,\n", *replace, "--yes"))
        # The proxy's thread cannot use run_import(), which needs the main thread.
        again = [TICKETD, "series", "import", self.name, self.write(node, HEADER + right),
                 "--replace", "--yes", "--peer", node.peer]
        listing = ProxiedCommand(node, ["series", "list", self.name],
                                 [Fault.NONE, lambda: subprocess.run(again, check=True)],
                                 timeout_ms=20_000)
        self.assert_exit(1, listing.answer(), "incomplete.*replaced")
        # The parts of the definition that no option names stay as they are.
        self.assert_exit(0, run_import(right, "--replace", "--max", 999, "--yes"))
        self.assert_exit(0, run_import("e,R2021-044,\n", "--yes"))
        self.assert_exit(1, self.series(node, "delete"), "cannot be deleted")
        self.assertIn("1 series with 4 numbers",
                      node.ticketd("backup", node.directory.parent / "backup").out)
        self.assertEqual("R2020-042", self.take(node, "b").text)
        self.assert_answer(410, "void", self.take(node, "a"))
        self.assertEqual("R2022-046", self.take(node, "d", date="2022-01-03").text)
        for option in ("--dry-run", "--yes"):
            self.assert_exit(1, run_import(right, "--replace", option), "has issued numbers")

    def test_an_interrupted_replacement_says_how_to_finish_it_even_after_a_restore(self):
        cluster = self.new_cluster(1)
        node, backup = cluster[1], cluster.directory / "backup"
        self.ask("PUT", node)
        export = self.write(node, HEADER + "a,1,\nb,2,\n")
        words = ["series", "import", self.name, export, "--replace", "--yes"]
        # The fourth request begins the replacement.
        command = ProxiedCommand(node, words, [*[Fault.NONE] * 4, Fault.FORBIDDEN],
                                 timeout_ms=20_000)
        self.assert_exit(1, command.answer(), "the import is incomplete")
        refused = self.assert_exit(1, self.series(node, "import", export), "is paused while")
        self.assert_exit(0, node.ticketd("backup", backup))
        self.assert_exit(0, follow(refused.err, "series import", node, FILE=export))
        self.assertEqual("3", self.take(node, "c").text)

        node = self.restore(cluster, backup)
        own = cluster.directory / "own.csv"
        own.write_text(HEADER + "c,3,\n", "utf-8")
        asked = self.series(node, "resume", own, "-o", "json")
        self.assertEqual(["import-incomplete"],
                         [each["kind"] for each in json.loads(asked.out)["doubts"]])
        self.assert_exit(0, follow(asked.err, "series import", node, FILE=export))
        self.assert_exit(0, self.series(node, "resume", own, "--yes"))
        self.assertEqual(["2", "4"], [self.take(node, each).text for each in "bd"])


if __name__ == "__main__":
    main()
