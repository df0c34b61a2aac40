#!/usr/bin/python3
# ctest: long
"""The links of support/network.py do what tests ask of them, and bench/distance uses them."""

import re
import subprocess
import sys
import unittest

from support.carrier import GROUP_S, QUEUE_S, SYN, TCP_FLAGS, Link
from support.harness import TICKETD, ProcessTest, main
from support.network import isolate
from support.node import ROOT

NO_NETWORK = isolate()


class Links(unittest.TestCase):
    def test_packets_queue_for_the_bandwidth_until_the_queue_is_full(self):
        link = Link(round_trip_ms=80, mbit=1)
        arrivals = list(filter(None, [link.arrival(bytes(1000), 0) for _ in range(100)]))
        self.assertEqual(int(QUEUE_S / 0.008) + 1, len(arrivals))
        for count, arrival in enumerate(arrivals, 1):
            self.assertAlmostEqual(0.04 + count * 0.008, arrival, delta=2 * GROUP_S)

    def test_a_link_drops_only_what_it_is_told_to(self):
        packets = [bytes(1450), bytes(1451), bytes(TCP_FLAGS) + bytes([SYN])]
        for link, expected in ((Link(), [1, 1, 1]), (Link(mtu=1450), [1, None, 1]),
                               (Link(connects=False), [1, 1, None]), (Link(loss=1), [None] * 3)):
            self.assertEqual(expected, [link.arrival(packet, 1) for packet in packets], link)


@unittest.skipIf(NO_NETWORK, NO_NETWORK)
class Benchmark(ProcessTest):
    def test_takes_pay_for_the_distance_and_nothing_is_left_behind(self):
        directory = self.new_cluster().directory
        done = subprocess.run(
            [sys.executable, "-B", ROOT / "bench/distance", "--only", "takes", "batches-100",
             "kills", "restarts", "--round-trips", "20", "--repetitions", "1", "--no-etcd",
             "--ticketd", TICKETD, "--directory", directory],
            capture_output=True, text=True, check=False)
        self.assertEqual(0, done.returncode, done.stderr)
        cells = re.findall(r"\| ticketd \| (\d.*) \|\n", done.stdout)
        self.assertEqual(4, len(cells), done.stdout)
        at_leader, at_follower = map(float, cells[0].split(";"))
        self.assertGreaterEqual(at_leader, 1)
        self.assertGreaterEqual(at_follower, 2)
        self.assertEqual([], list(directory.iterdir()))


if __name__ == "__main__":
    main()
