"""The tests of tooz, OpenStack's library for groups, locks and elections."""

# scripts/applications installs tooz, so the linter may not find it.
from tooz.tests import TestWithCoordinator  # pylint: disable=import-error

import packaged_tests


def check(ensemble):
    def use_nodes(nodes):
        TestWithCoordinator.url = f"kazoo://{nodes[0].host}:{nodes[0].zookeeper_port}?timeout=20"

    return packaged_tests.run("tooz", ensemble, use_nodes)
