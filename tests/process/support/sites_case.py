"""The base of tests on real packets. Importing this moves the process into an empty network."""

import unittest

from support.harness import ProcessTest
from support.network import Network, isolate
from support.sites import Sites

NO_NETWORK = isolate()


@unittest.skipIf(NO_NETWORK, NO_NETWORK)
class SitesTest(ProcessTest):
    """Has three nodes with default options, which have not started."""

    def setUp(self):
        self.network = self.enterContext(Network(3))
        self.cluster = self.new_cluster()
        self.sites = Sites(self.cluster, self.network)

    def assert_leader_stays(self, action):
        """Calls action(leader), which must cause no election. A leader that lacks processor time is
        right to hand over, so the action is then repeated."""
        for _ in range(3):
            leader, term = self.sites.leader(), self.sites.term()
            since = len(leader.log.lines)
            action(leader)
            if self.sites.term() == term or not leader.log.find("starved", since):
                break
        self.assertEqual(term, self.sites.term(), "there was an election")
