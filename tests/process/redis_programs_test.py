#!/usr/bin/python3
"""Programs that were written for Redis share one counter while ten leaders are killed."""

import os
import subprocess
import unittest
from pathlib import Path

from support.harness import ProcessTest, main, wait_until
from support.node import ROOT
from support.packages import absent

FOLDER = Path(__file__).parent / "redis_programs"
NODE_MODULES = ROOT / "build/npm/node_modules"
PROGRAMS = {"django_cache.py": "/usr/bin/python3", "redis_py.py": "/usr/bin/python3",
            "rails_cache.rb": "ruby", "ioredis.js": "node", "laravel_cache.php": "php"}
MISSING = None if NODE_MODULES.exists() else absent("ioredis")
REQUESTS_PER_ROUND = 20


class Program:
    """Answers each line of input with a number, or with "failed: " and the reason."""

    def __init__(self, name, node):
        self.name = f"{name} at node {node.id}"
        self.process = subprocess.Popen(  # pylint: disable=consider-using-with
            [PROGRAMS[name], FOLDER / name, str(node.redis_port)], text=True, bufsize=1,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            env={**os.environ, "NODE_PATH": str(NODE_MODULES)})

    def read(self, count):
        lines = [self.process.stdout.readline() for _ in range(count)]
        assert all(lines), f"{self.name} has ended"
        return lines

    def close(self):
        self.process.kill()
        self.process.communicate()


@unittest.skipIf(MISSING, MISSING)
class RedisPrograms(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(3, "--redis-counters", ":1:invoices", redis=True)
        self.programs = [Program(name, node) for name in PROGRAMS
                         for node in self.cluster.nodes.values()]
        for program in self.programs:
            self.addCleanup(program.close)
        self.numbers = []

    def count(self, meanwhile=lambda: None):
        """Lets all programs take numbers at the same time. Returns the failures."""
        for program in self.programs:
            program.process.stdin.write("\n" * REQUESTS_PER_ROUND)
        first = self.programs[0].read(1)
        meanwhile()
        earlier, failures = max(self.numbers, default=0), []
        for program in self.programs:
            lines, first = first + program.read(REQUESTS_PER_ROUND - len(first)), []
            failures += [f"{program.name} {line}" for line in lines if line.startswith("failed")]
            numbers = [int(line) for line in lines if not line.startswith("failed")]
            self.assertEqual(sorted({earlier, *numbers}), [earlier, *numbers], program.name)
            self.numbers += numbers
        return failures

    def test_no_number_is_repeated_or_out_of_order(self):
        self.assertEqual([], self.count())
        self.assertEqual(list(range(1, len(self.numbers) + 1)), sorted(self.numbers))
        for _ in range(10):
            leader = self.cluster.leader()
            self.count(lambda leader=leader: (leader.kill(), leader.rejoin()))
            wait_until(lambda: not self.count(), "a round without failures", 60)
        self.assertEqual(len(self.numbers), len(set(self.numbers)))
        print(f"{len(self.numbers)} numbers, {max(self.numbers) - len(self.numbers)} skipped")


if __name__ == "__main__":
    main()
