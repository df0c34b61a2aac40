#!/usr/bin/python3
"""The table of states against requests: in each degraded state, every way to ask is served or
refused as documented, at every node, and for as long as the state lasts. The first change of a
record takes effect exactly if it is served."""

import contextlib
import functools
import re
import shutil
import subprocess
import time
import unittest

from support import isolation, markdown, redis_client
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import Connection, curl
from support.node import ticketd
from support.redis_client import ReplyError
from support.request_table import (HTTP_WAYS, KEY, KEYS_FULL, LEADER, NO_SPACE, PAUSED, REDIS_WAYS,
                                   SERIES, SERVED, SPACE, UNAVAILABLE, WAYS, first_changes,
                                   with_new_words)

NO_NAMESPACES = isolation.enter_namespaces(network=True, mounts=True)

OPTIONS = ("--redis-counters", "n*", "--allow-delete", "--db-size", 20)
# Several times as long as an election timeout, and as the interval of the members' reports.
LASTS_S = 3


def gauge(node, name):
    with Connection(node.http_endpoint) as connection:
        metrics = connection.request("GET", "/metrics").text
    return int(re.search(rf"(?m)^ticketd_{name} (\d+)", metrics)[1])


def wrong_gauges(node, expected):
    return [f"{name} at node {node.id} is not {value}" for name, value in expected.items()
            if gauge(node, name) != value]


def expected_result(way, refusals):
    """`refusals` has the result for each need that the state does not meet."""
    return next((refusals[need] for need in refusals if need in way.needs), SERVED)


def wrong_effect(change, node, result):
    is_done = change.is_done(node)
    return is_done != (result == SERVED) and f"{change.name}: {result}, but done is {is_done}"


class Table(unittest.TestCase):
    def test_the_table_has_every_route_and_every_command_for_data(self):
        asked = [re.match(r"\S+ [^ ?]+", way.name)[0] for way in HTTP_WAYS]
        for row in markdown.rows("docs/http-api.md"):
            for route in re.findall(r"`((?:GET|PUT|POST|DELETE) /\S*)`", row[0]):
                pattern = re.sub(r"\\{\w+\\}", "[^/]+", re.escape(route))
                self.assertTrue(any(re.fullmatch(pattern, each) for each in asked), route)
        sent = {each.split()[0] for way in REDIS_WAYS for each in way.name.split(";")}
        for heading in ("### Series", "### Tickets", "### Counters", "### Locks and scripts"):
            rows = markdown.rows("docs/redis-api.md", heading)
            documented = {name.split()[0] for row in rows for name in markdown.names(row[0])}
            self.assertTrue(documented, heading)
            self.assertEqual(set(), documented - sent - {"EVALSHA", "SCRIPT", "DISCARD", "UNWATCH"})


@unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
class States(ProcessTest):
    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster(0, *OPTIONS)
        self.lock_number = None
        self.prepared, self.tried = [], []
        self.settled_changes, self.elections_left = 0, 3

    def begin(self, size, *options):
        """Starts the nodes, and makes the first use of each way."""
        for number in range(1, size + 1):
            node = self.cluster.add(number, *options, redis=True, zookeeper=True)
            if number == 1:
                node.start()
            else:
                node.join(self.cluster[1])
        self.settle({}, ready=1)
        self.lock_number = wait_until(lambda: self.take_lock(node), "the lock")
        for way in WAYS:
            self.insist("at first", lambda way=way: self.difference(way, node, {}), {})

    @staticmethod
    def take_lock(node):
        response = curl("-d", "owner=o&ttl_ms=600000", node.url + "lock/held")
        return response.status == 200 and response.text

    def changes_of_role(self):
        return sum(bool(re.search(r" in term \d+, leader ", line))
                   for node in self.cluster.nodes.values() for line in list(node.log.lines))

    def insist(self, state, differs, refusals):
        """Fails if `differs()` finds something. A busy machine may cost the cluster its leader now
        and then. If the logs show that, this asks again."""
        while difference := differs():
            self.assertNotIn(LEADER, refusals, f"{state}: {difference}")
            self.assertGreater(self.elections_left, 0, f"{state}: {difference}")
            wait_until(lambda: self.changes_of_role() > self.settled_changes,
                       f"an election that explains this: {state}: {difference}", 2)
            self.elections_left -= 1
            self.settle(refusals, ready=1)

    def difference(self, way, node, refusals):
        expected = expected_result(way, refusals)
        result = way.ask(node, self.lock_number, expected)
        if result == expected:
            return None
        return f"{way.name} at node {node.id} to be {expected}: {result}"

    def settle(self, refusals, **gauges):
        """Waits until the state has reached all nodes."""
        for node in self.cluster.running:
            for name, value in gauges.items():
                wait_until(lambda n=node, g=name, v=value: gauge(n, g) == v, f"{name} = {value}")
            # A node takes longest to accept or turn away ZooKeeper's clients.
            differs = functools.partial(self.difference, WAYS[-1], node, refusals)
            wait_until(lambda differs=differs: not differs(), differs)
        self.settled_changes = self.changes_of_role()

    def prepare(self, node, changes):
        """Creates the records that `node` is asked to change in the next state."""
        for change in changes:
            change.prepare(node)
            self.prepared.append((change, node))

    def try_first_changes(self, state, refusals):
        """Also checks the effects of all changes so far, unless reads must wait for a leader."""
        while self.prepared:
            change, node = self.prepared.pop()
            self.insist(state, functools.partial(self.difference, change, node, refusals), refusals)
            self.tried.append((state, change, node, expected_result(change, refusals)))
        while self.tried and LEADER not in refusals:
            earlier, change, node, result = self.tried.pop()
            self.insist(earlier, functools.partial(wrong_effect, change, node, result), refusals)

    def keep(self, state, refusals, lasts_s=0, **gauges):
        """Asks in every way at every node, in random order, again and again."""
        self.settle(refusals, **gauges)
        end = time.monotonic() + lasts_s
        self.try_first_changes(state, refusals)
        cells = [(way, node) for way in WAYS for node in self.cluster.running]
        while True:
            self.random.shuffle(cells)
            for turn, (way, node) in enumerate(cells):
                self.insist(state, functools.partial(self.difference, way, node, refusals),
                            refusals)
                if turn % 32 == 0:
                    self.insist(state, functools.partial(wrong_gauges, node, gauges), refusals)
            if time.monotonic() >= end:
                return

    @contextlib.contextmanager
    def across_the_end(self, node):
        """Begins each transaction before the block ends a state, and finishes it afterward. It
        must be carried out exactly if none of its first commands has failed."""
        with contextlib.ExitStack() as stack:
            begun = []
            for way in (way for way in REDIS_WAYS if "MULTI" in way.name):
                commands = [each.split() for each in with_new_words(way.name).split(";")]
                for cut in range(1, len(commands)):
                    connection = stack.enter_context(
                        redis_client.Connection((node.host, node.redis_port)))
                    replies = [connection.ask(*words) for words in commands[:cut]]
                    begun.append((connection, replies, commands[cut:]))
            yield
            for connection, replies, rest in begun:
                last = [connection.ask(*words) for words in rest][-1]
                self.assertEqual(not any(isinstance(each, ReplyError) for each in replies),
                                 isinstance(last, list), (replies, rest, last))

    def test_missing_nodes(self):
        self.begin(3)
        self.keep("all nodes run", {}, ready=1)
        first, second = self.cluster.followers()
        self.prepare(second, first_changes())
        first.kill()
        self.keep("a follower is down", {}, ready=1)
        self.prepare(next(node for node in self.cluster.running if node is not second),
                     first_changes())
        second.kill()
        self.keep("a majority is down", {LEADER: UNAVAILABLE}, LASTS_S, ready=0, has_leader=0)
        with self.across_the_end(*self.cluster.running):
            first.rejoin()
            self.settle({}, ready=1)
        self.keep("a majority is back", {}, ready=1, has_leader=1)

    def test_low_space(self):
        disk = self.cluster.directory / "node2"
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m,mode=700", "none", disk],
                       check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        self.begin(2)
        for leader in self.cluster.nodes.values():
            self.cluster.lead(leader)
            self.prepare(self.cluster[1], first_changes())
            with self.filled(disk):
                wait_until(lambda url=leader.url: curl("-d", "", url).status == 507, "low space")
                self.keep(f"node 2 is low on space, and node {leader.id} leads", {SPACE: NO_SPACE},
                          LASTS_S, space_low=1)
            self.keep("there is space again", {}, space_low=0)

    @staticmethod
    @contextlib.contextmanager
    def filled(disk):
        """Leaves less than a tenth of --db-size free."""
        filler = disk / "filler"
        filler.write_bytes(bytes(shutil.disk_usage(disk).free - 1_900_000))
        yield
        filler.unlink()

    def test_no_room_for_keys(self):
        self.begin(2)
        self.prepare(self.cluster[2], first_changes())
        limit = gauge(self.cluster[1], "idempotency_keys")
        for node in self.cluster.running:
            node.stop()
        for node in list(self.cluster.nodes.values()):
            node.rejoin("--idempotency-keys", limit)
        self.keep("the table of keys is full", {KEY: KEYS_FULL}, ready=1)

    def test_paused_series(self):
        self.begin(1)
        node = self.cluster[1]
        # A recovery also moves sequences and ends locks, which would look like a change.
        self.prepare(node, [each for each in first_changes() if "series" in each.name.lower()])
        node.stop()
        self.assert_exit(0, ticketd("recover", "--path", node.directory, "--db-size", 20, "--yes"))
        node.rejoin()
        self.lock_number = wait_until(lambda: self.take_lock(node), "the lock's new number")
        self.keep("series are paused", {SERIES: PAUSED}, ready=1)
        self.assert_exit(0, ticketd("series", "resume", "--all", "--yes", "--peer", node.peer))
        self.keep("series are resumed", {}, ready=1)


if __name__ == "__main__":
    main()
