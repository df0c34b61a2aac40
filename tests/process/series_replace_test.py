#!/usr/bin/python3
"""An import can be replaced until ticketd uses the series. See docs/register.md.

tests/services/series/replacement_test.cpp interrupts a replacement after each request."""

import json

from support.harness import main
from support.series_case import SeriesTest

HEADER = "reference,number,state\n"


class ReplacingAnImport(SeriesTest):
    def test_the_move_is_done_again_until_the_first_take(self):
        cluster = self.new_cluster(1)
        node = cluster[1]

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
        self.assert_exit(0, run_import(right, "--replace", "--yes"))
        self.assert_exit(0, run_import("e,R2021-044,\n", "--yes"))
        self.assert_exit(1, self.series(node, "delete"), "cannot be deleted")
        self.assertIn("1 series with 4 numbers",
                      node.ticketd("backup", cluster.directory / "backup").out)
        self.assertEqual("R2020-042", self.take(node, "b").text)
        self.assert_answer(410, "void", self.take(node, "a"))
        self.assertEqual("R2022-046", self.take(node, "d", date="2022-01-03").text)
        for option in ("--dry-run", "--yes"):
            self.assert_exit(1, run_import(right, "--replace", option), "has issued numbers")


if __name__ == "__main__":
    main()
