#!/usr/bin/python3
"""Runs bench/libraries briefly, and checks that a failed or wrong call ends it."""

import contextlib
import importlib
import json
import re
import shutil
import sys
import tempfile
from pathlib import Path

from support.harness import ProcessTest, main
from support.libraries import output_of, require_node_modules
from support.node import ROOT, TICKETD
from support.packages import require
from support.postgres import Postgres

sys.path.append(str(ROOT / "bench"))
programs = importlib.import_module("library_programs")


class Benchmark(ProcessTest):
    @classmethod
    def setUpClass(cls):
        require_node_modules("pg")
        require("go", "golang-go")
        require("javac", "default-jdk-headless")
        cls.postgres = cls.enterClassContext(Postgres())
        cls.postgres.sql("postgres", "CREATE SEQUENCE ids")
        cls.home = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        cls.addClassCleanup(shutil.rmtree, cls.home)

    def start(self, command, **variables):
        return self.enterContext(contextlib.closing(programs.Program(command, variables)))

    def test_the_benchmark_fills_its_table_and_finds_the_guides_short(self):
        output = output_of(sys.executable, ROOT / "bench/libraries", "--rounds", "1", "--seconds",
                           "0.02", "--warm-up", "0.02", "--ticketd", TICKETD, "--directory",
                           self.home)
        _, lines, table = output.split("\n\n")
        self.assertRegex(lines, r"safe ids \| 3 \| 3 \|\n.*election( \| [1-8]){2} \|$")
        head, _, *rows = table.splitlines()
        self.assertRegex(head, r"Python 3\.\d+ \| Node.js \d+ \| Go 1\.\d+ \| Java \d+ \|$")
        self.assertEqual(24, len(rows))
        for row in rows:
            figures = 1 if "asyncio" in row else 2 if re.search("nextval|query", row) else 4
            self.assertRegex(row, r"^\|[^|]+\|" + r" -?[\d.,]+ \|" * figures +
                             r" – \|" * (4 - figures) + "$")
        [requests] = [row.split("|")[2:-1] for row in rows if "requests for a turn" in row]
        self.assertGreaterEqual(min(map(float, requests)), 2, "a take and a release")

    def test_a_failed_call_ends_the_benchmark_in_each_language(self):
        node = self.new_cluster(1)[1]
        for language, build in programs.LANGUAGES.items():
            command = build(self.home)
            for call in ("ordered", "raw", "timestamp"):
                with self.subTest(language=language, call=call):
                    program = self.start(command, **self.postgres.environment, FOLLOWER=node.url,
                                         TICKETD_NODES=f"http://{node.http}/no/such/path")
                    with self.assertRaisesRegex(programs.Failed, "the callers failed"):
                        program.measure(programs.Way(call, 2), 0.01)

    def test_a_wrong_number_ends_the_benchmark(self):
        for numbers, complaint in (([[1, 3], [4, 2]], "do not ascend"), ([[1, 1]], "do not ascend"),
                                   ([[1, 2], [2, 3]], "the same number")):
            with self.subTest(numbers):
                program = self.start(["sh", "-c", 'echo "$0"; read _; echo "$1"; read _',
                                      json.dumps(["sh", []]), json.dumps([1, numbers])])
                with self.assertRaisesRegex(programs.Failed, complaint):
                    program.measure(programs.Way("ordered", len(numbers)), 1)


if __name__ == "__main__":
    main()
