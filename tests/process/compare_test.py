#!/usr/bin/python3
"""bench/compare works in a directory whose path is too long for a Unix socket."""

import subprocess
import sys

from support.harness import TICKETD, ProcessTest, main
from support.node import ROOT


class Compare(ProcessTest):
    def test_unix_sockets_are_measured_in_a_directory_with_a_long_path(self):
        directory = self.new_cluster().directory / ("long" * 30)
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/compare", "--only", "unix", "--rounds", "1",
             "--seconds", "0.1", "--clients", "1", "--ticketd", TICKETD, "--directory", directory],
            capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        for protocol in ("HTTP", "Redis"):
            self.assertRegex(done.stdout, rf"ticketd, 3 nodes.*{protocol}, Unix socket.*\d")
        self.assertEqual([], list(directory.iterdir()))


if __name__ == "__main__":
    main()
