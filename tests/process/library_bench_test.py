#!/usr/bin/python3
"""Runs bench/libraries briefly."""

import sys
import tempfile
import unittest

from support.harness import ProcessTest, absent, main
from support.libraries import output_of, require_node_modules
from support.node import ROOT, TICKETD
from support.postgres import PROGRAMS


class Benchmark(ProcessTest):
    def setUp(self):
        if not PROGRAMS:
            raise unittest.SkipTest(absent("postgresql"))
        self.home = self.enterContext(tempfile.TemporaryDirectory(prefix="ticketd-test-"))

    def test_the_benchmark_fills_its_table_and_finds_the_guides_short(self):
        require_node_modules("pg")
        table = output_of(sys.executable, ROOT / "bench/libraries", "--rounds", "1", "--seconds",
                          "0.02", "--ticketd", TICKETD, "--directory", self.home)
        self.assertRegex(table, r"safe ids \| 3 \| 3 \|\n.*election( \| [1-8]){2} \|\n"
                                r"(\| [^|]+( \| [\d.,*–]+){2} \|\n){11}$")


if __name__ == "__main__":
    main()
