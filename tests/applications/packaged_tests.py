"""Runs the tests that a Debian package installs, for libraries that connect through kazoo."""

# pylint: disable=import-error  # tests/process is in PYTHONPATH
import contextlib
import fnmatch
import logging
import unittest
from unittest import mock

from kazoo.client import KazooClient
from kazoo.exceptions import ConnectionLoss

from excluded import EXCLUDED
from support.pace import wait_until

TESTS_PER_KILL = 13


def select(package):
    """Returns the package's tests that are not in EXCLUDED. Fails if a pattern matches nothing."""
    def flatten(suite):
        for each in suite:
            yield from flatten(each) if isinstance(each, unittest.TestSuite) else [each]

    # A module that cannot be imported becomes a test that fails.
    tests = list(flatten(unittest.TestLoader().discover(f"{package}.tests")))
    names = {test.id() for test in tests}
    for patterns in EXCLUDED[package].values():
        for pattern in patterns:
            matches = fnmatch.filter(names, f"*.{pattern}")
            assert matches, f"{pattern} excludes no test of {package}: remove it from excluded.py"
            names.difference_update(matches)
    return [test for test in tests if test.id() in names]


@contextlib.contextmanager
def kazoo_clients(ensemble):
    """Patches the kazoo clients that are created in the `with` block, and yields a list of them.

    Each client uses the ensemble's transport and only its first address. Many tests expect one
    client to see another's latest write, and ZooKeeper guarantees that only on the same server."""
    clients = []
    construct = KazooClient.__init__

    def adapted(client, *arguments, **options):
        construct(client, *arguments, **options, **ensemble.kazoo_options)
        client.hosts = client.hosts[:1]
        clients.append(client)

    with mock.patch.object(KazooClient, "__init__", adapted):
        try:
            yield clients
        finally:
            for client in clients:
                client.stop()
                client.close()


def is_served(client):
    try:
        return client.sync_async("/").get(timeout=20)
    except ConnectionLoss:
        return False


def kill_leader_after_set_up(test, ensemble, clients):
    """Kills the leader after the test's setUp(), and checks that all sessions survive.

    The test itself starts only after its clients have reconnected, because it does not retry."""
    set_up = test.setUp

    def set_up_and_kill():
        set_up()
        sessions = [client.client_id for client in clients]
        ensemble.kill_leader()
        for client in clients:
            wait_until(lambda client=client: is_served(client), "a client to reconnect")
        assert sessions == [client.client_id for client in clients], "a session was lost"

    test.setUp = set_up_and_kill


def run(package, ensemble, use_nodes):
    """Yields the name of each test that passes, and fails at the first that does not. Before each
    test, calls `use_nodes` with the nodes in a new order. Clients connect to the first node."""
    logging.disable()
    for number, test in enumerate(select(package)):
        first = number % len(ensemble.nodes)
        use_nodes(ensemble.nodes[first:] + ensemble.nodes[:first])
        result = unittest.TestResult()
        with kazoo_clients(ensemble) as clients:
            if number % TESTS_PER_KILL == 0:
                kill_leader_after_set_up(test, ensemble, clients)
            test.run(result)
        problems = [text for _, text in result.errors + result.failures]
        problems += [f"skipped: {reason}" for _, reason in result.skipped]
        assert not problems, "\n".join([f"{test.id()} did not pass", *problems])
        yield test.id()
