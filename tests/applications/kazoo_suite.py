"""kazoo's own tests, with our nodes in place of the ZooKeeper servers that they would start."""

from kazoo.testing import harness

import packaged_tests


class Server:  # pylint: disable=too-few-public-methods
    """A node, with the interface that kazoo's tests use to stop and restart a server."""

    def __init__(self, node):
        self.address = f"{node.host}:{node.zookeeper_port}"
        self.running = node.running
        self.stop, self.run = node.kill, node.rejoin


def check(ensemble):
    def use_nodes(nodes):
        harness.get_global_cluster = lambda: [Server(node) for node in nodes]

    return packaged_tests.run("kazoo", ensemble, use_nodes)
