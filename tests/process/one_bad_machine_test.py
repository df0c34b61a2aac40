#!/usr/bin/python3
# ctest: long
"""Whatever is wrong with one machine, the others issue numbers, and no client gets a wrong answer.
Each trouble lasts until clients were served, so these tests do not depend on speed.

To add a case, add a trouble to support/troubles.py."""

import shutil
import time
import unittest

from support import troubles
from support.harness import ProcessTest, main
from support.network import Network, isolate
from support.trouble_trial import Trial

NO_NETWORK = isolate()

# A node looks at its free space once a second, so shorter troubles could go unnoticed.
TROUBLE_MIN_S = 1.5


class TrialTest(ProcessTest):
    has_network = has_batches = False

    def setUp(self):
        network = self.enterContext(Network(3)) if self.has_network else None
        self.trial = Trial(self.new_cluster(), network, self.has_batches)
        self.addCleanup(self.trial.clients.stop)
        self.addCleanup(self.trial.release_flushes)

    def assert_numbers_go_on(self):
        end = time.monotonic() + TROUBLE_MIN_S
        while time.monotonic() < end:
            self.trial.clients.wait_served()
        self.trial.clients.wait_served()

    def assert_recovers(self):
        self.assertEqual([], self.trial.finish()[:5])

    def assert_survives(self, role, *names):
        for name in names:
            self.trial.give_role(role)
            with self.noting(name), self.trial.trouble(name):
                self.assert_numbers_go_on()
        self.assert_recovers()


class OneBadMachine(TrialTest):
    def test_a_leader_with_a_slow_hung_or_failing_disk_or_without_processor_time(self):
        self.assert_survives("leader", "flush-1000ms", "hung-disk", "failing-writes",
                             "starved-200ms")

    def test_a_leader_that_is_short_of_space(self):
        self.assert_survives("leader", "nearly-full", "full")

    def test_a_follower_that_is_short_of_space(self):
        self.assert_survives("follower", "nearly-full", "full")

    def test_a_leader_with_a_wrong_clock(self):
        self.assert_survives("leader", "clock-behind", "clock-ahead")

    def test_a_wrong_clock_stays_outvoted_while_another_node_is_replaced(self):
        trial, other = self.trial, self.trial.cluster[2]
        trial.give_role("leader")
        with troubles.wrong_clock(trial.shim, -4):
            trial.bad.wait_line("clock differs")
            other.kill()
            shutil.rmtree(other.directory)
            other.join(trial.cluster[1], "--replace")
        self.assert_recovers()

    def test_numbers_go_on_while_each_flush_of_a_repair_is_held(self):
        trial = self.trial

        def serves_to_the_end():
            is_over = trial.is_promoted() and not trial.is_repairing()
            trial.clients.wait_served()
            return is_over
        trial.give_role("leader")
        trial.damage()
        trial.hold_flush_when(serves_to_the_end)
        trial.release_flushes()
        self.assert_recovers()

    def test_a_disk_that_dies_during_a_repair_can_be_replaced(self):
        trial = self.trial
        for step in (trial.is_promoted, trial.is_readmitted):
            trial.give_role("follower")
            trial.damage()
            trial.hold_flush_when(step)
            trial.bad.kill()
            trial.clients.wait_served()
            shutil.rmtree(trial.bad.directory)
            trial.release_flushes()
            trial.bad.join(trial.cluster[1], "--replace")
        self.assert_recovers()

    def test_slow_disks_on_all_machines_mean_slow_numbers(self):
        with self.trial.all_disks_slow(1000):
            self.trial.clients.wait_served(4)
        self.assert_recovers()


class OneBadDiskWithBatches(TrialTest):
    has_batches = True

    def test_a_leader_with_a_slow_or_hung_disk(self):
        self.assert_survives("leader", "flush-1000ms", "hung-disk")


@unittest.skipIf(NO_NETWORK, NO_NETWORK)
class OneBadNetworkWithBatches(TrialTest):
    has_network = has_batches = True

    def test_a_leader_with_each_trouble_of_the_network(self):
        self.assert_survives("leader", *troubles.NETWORK_TROUBLES)

    def test_a_follower_that_is_heard_but_hears_nothing(self):
        self.assert_survives("follower", "cannot-receive")


if __name__ == "__main__":
    main()
