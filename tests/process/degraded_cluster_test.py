#!/usr/bin/python3
"""Checks which requests a degraded cluster still serves.

What happens: nodes are down, a disk is nearly full, the table of idempotency keys is full, or
series are paused. In each state, every node gets every request of support/request_table.py.
What must hold: a request gets the documented refusal if it needs what the cluster is missing, and
is served otherwise. Changes such as a deletion must take effect if served, and not if refused.
To add a case: add a row to support/request_table.py, or a test that calls check_state()."""

import contextlib
import functools
import re
import shutil
import subprocess
import time
import unittest

from support import isolation, markdown, redis_client, reference
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import Connection, curl
from support.node import ticketd
from support.redis_client import ReplyError
from support.request_kinds import SERVED, Http, Need, Redis
from support.request_table import REQUESTS, ZOOKEEPER_SYNC, one_time_changes

# Moves this process into private namespaces. If that fails, this is the reason to skip tests.
NO_NAMESPACES = isolation.enter_namespaces(network=True, mounts=True)

DB_SIZE_MB = 20
OPTIONS = ("--redis-counters", "n*",  # Redis keys that begin with n are counters, others are locks
           "--allow-delete", "--db-size", DB_SIZE_MB)
# Long enough for several election timeouts, and for members to report their free space repeatedly.
DURATION_S = 3

HTTP_REQUESTS = [request for request in REQUESTS if isinstance(request, Http)]
REDIS_REQUESTS = [request for request in REQUESTS if isinstance(request, Redis)]


def gauge(node, name):
    with Connection(node.http_endpoint) as connection:
        metrics = connection.request("GET", "/metrics").text
    return int(re.search(rf"(?m)^ticketd_{name} (\d+)", metrics)[1])


def wrong_gauges(node, expected):
    return [f"{name} at node {node.id} is not {value}" for name, value in expected.items()
            if gauge(node, name) != value]


def wrong_effect(change, node, result):
    is_done = change.has_taken_effect(node)
    return None if is_done == (result == SERVED) else f"{change.request}: {result}, done: {is_done}"


def wait_no_problem(find_problem):
    wait_until(lambda: not find_problem(), what=find_problem)


class RequestTable(unittest.TestCase):
    def test_the_table_has_every_route_and_every_command_for_data(self):
        routes = [route for row in markdown.rows("docs/reference/http.md")
                  for route in re.findall(r"`((?:GET|PUT|POST|DELETE) /\S*)`", row[0])]
        for route in [*routes, *reference.requests()]:
            self.assertTrue(any(reference.has_route(request.text, route)
                                for request in HTTP_REQUESTS), route)
        requests = [*REQUESTS, *(change.request for change in one_time_changes())]
        sent = {words[0] for request in requests if isinstance(request, Redis)
                for words in request.commands()}
        for heading in ("### Series", "### Tickets", "### Counters", "### Locks and scripts"):
            rows = markdown.rows("docs/reference/redis.md", heading)
            documented = {name.split()[0] for row in rows for name in markdown.names(row[0])}
            self.assertTrue(documented, heading)
            # EVALSHA runs like EVAL. The other three touch only a connection or a node's cache.
            self.assertEqual(set(), documented - sent - {"EVALSHA", "SCRIPT", "DISCARD", "UNWATCH"})


@unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
class DegradedCluster(ProcessTest):
    """Two arguments describe a state: `missing` is what the cluster lacks, such as Need.LEADER,
    and `gauges` are the values of its metrics, such as {"ready": 1} for ticketd_ready."""

    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster(0, *OPTIONS)  # no nodes until begin()
        self.fencing_number = None  # of the lock named "held", which some requests use
        self.changes_to_send, self.changes_to_verify = [], []
        self.known_role_changes, self.retries_left = 0, 3

    def begin(self, size):
        """Starts the nodes, and sends each request once, which creates the records that it uses."""
        node = self.cluster.begin(size, redis=True, zookeeper=True).nodes[size]
        self.wait_all_nodes_in_state(gauges={"ready": 1})
        self.take_lock(node)
        for request in REQUESTS:
            self.check_request("at first", Need.NOTHING, request, node)

    def take_lock(self, node):
        def try_lock():
            response = curl("-d", "owner=o&ttl_ms=600000", node.url + "lock/held")
            return response.status == 200 and response.text
        self.fencing_number = wait_until(try_lock, "the lock")

    def role_changes(self):
        """Counts log lines such as "follower in term 3, leader 2"."""
        return sum(bool(re.search(r" in term \d+, leader ", line))
                   for node in self.cluster.nodes.values() for line in list(node.log.lines))

    def assert_no_problem(self, state, missing, find_problem):
        """Fails if find_problem() returns something. A busy machine may cost the cluster its leader
        now and then. If the logs show that, this tries again, up to three times in a test."""
        while problem := find_problem():
            if missing == Need.LEADER or self.retries_left == 0:
                self.fail(f"{state}: {problem}")
            wait_until(lambda: self.role_changes() > self.known_role_changes,
                       f"an election that explains this: {state}: {problem}", 2)
            self.retries_left -= 1
            self.wait_all_nodes_in_state(missing, gauges={"ready": 1})

    def wrong_result(self, missing, request, node):
        """Fills in the request's placeholders and sends it. Describes an unexpected result."""
        expected = request.expected_result(missing)
        request = request.with_new_name().fill("<number-of-held>", str(self.fencing_number))
        result = request.send(node, expected)
        return None if result == expected else f"{request} at {node.id} to be {expected}: {result}"

    def check_request(self, state, missing, request, node):
        self.assert_no_problem(state, missing, lambda: self.wrong_result(missing, request, node))

    def wait_all_nodes_in_state(self, missing=Need.NOTHING, *, gauges):
        for node in self.cluster.running:
            for name, value in gauges.items():
                wait_no_problem(functools.partial(wrong_gauges, node, {name: value}))
            # A node takes longest to accept or turn away ZooKeeper's clients.
            wait_no_problem(functools.partial(self.wrong_result, missing, ZOOKEEPER_SYNC, node))
        self.known_role_changes = self.role_changes()

    def prepare_changes(self, node, changes):
        """Creates the records of one-time changes. The next check_state() sends them to `node`."""
        for change in changes:
            change.create_record(node)
            self.changes_to_send.append((change, node))

    def check_one_time_changes(self, state, missing):
        """Sends the prepared changes, and checks their effects. Without a leader nothing can be
        read, so the effects are checked in the next state."""
        while self.changes_to_send:
            change, node = self.changes_to_send.pop()
            self.check_request(state, missing, change.request, node)
            self.changes_to_verify.append((state, functools.partial(
                wrong_effect, change, node, change.request.expected_result(missing))))
        while self.changes_to_verify and missing != Need.LEADER:
            state_when_sent, find_problem = self.changes_to_verify.pop()
            self.assert_no_problem(state_when_sent, missing, find_problem)

    def check_state(self, state, missing=Need.NOTHING, *, gauges, duration_s=0):
        """Sends every request to every node in random order, and checks the results. Repeats that
        until `duration_s` has passed."""
        self.wait_all_nodes_in_state(missing, gauges=gauges)
        end = time.monotonic() + duration_s
        self.check_one_time_changes(state, missing)
        pairs = [(request, node) for request in REQUESTS for node in self.cluster.running]
        self.random.shuffle(pairs)
        while True:
            for turn, (request, node) in enumerate(pairs):
                self.check_request(state, missing, request, node)
                if turn % 32 == 0:  # samples the gauges now and then
                    self.assert_no_problem(state, missing,
                                           functools.partial(wrong_gauges, node, gauges))
            if time.monotonic() >= end:
                return

    @contextlib.contextmanager
    def open_transactions(self, node):
        """Sends the first commands of each Redis transaction before the `with` block, and the rest
        after it. The transaction must run exactly if none of its first commands has failed."""
        with contextlib.ExitStack() as stack:
            begun = []
            for request in (each for each in REDIS_REQUESTS if "MULTI" in each.text):
                commands = request.with_new_name().commands()
                for cut in range(1, len(commands)):
                    connection = stack.enter_context(
                        redis_client.Connection((node.host, node.redis_port)))
                    replies = [connection.ask(*words) for words in commands[:cut]]
                    begun.append((connection, replies, commands[cut:]))
            yield
            for connection, replies, rest in begun:
                last = [connection.ask(*words) for words in rest][-1]
                has_failed = any(isinstance(each, ReplyError) for each in replies)
                has_run = isinstance(last, list)  # EXEC returns the replies of its commands
                self.assertEqual(not has_failed, has_run, (replies, rest, last))

    def test_without_a_majority_only_requests_that_need_no_leader_are_served(self):
        self.begin(3)
        self.check_state("all nodes run", gauges={"ready": 1})
        first, second = self.cluster.followers()
        self.prepare_changes(second, one_time_changes())
        first.kill()
        self.check_state("a follower is down", gauges={"ready": 1})
        leader = next(node for node in self.cluster.running if node is not second)
        self.prepare_changes(leader, one_time_changes())
        second.kill()
        self.check_state("a majority is down", missing=Need.LEADER,
                         gauges={"ready": 0, "has_leader": 0}, duration_s=DURATION_S)
        with self.open_transactions(*self.cluster.running):
            first.rejoin()
            self.wait_all_nodes_in_state(gauges={"ready": 1})
        self.check_state("a majority is back", gauges={"ready": 1, "has_leader": 1})

    def test_with_low_space_at_any_voter_only_requests_that_need_space_are_refused(self):
        disk = self.cluster.directory / "node2"
        disk.mkdir()
        subprocess.run(["mount", "-t", "tmpfs", "-o", "size=64m,mode=700", "none", disk],
                       check=True)
        self.addCleanup(subprocess.run, ["umount", "-l", disk], check=True)
        self.begin(2)
        for leader in self.cluster.nodes.values():
            self.cluster.lead(leader)
            self.prepare_changes(self.cluster[1], one_time_changes())
            # Leave 1.9 MB free. Space counts as low below a tenth of --db-size.
            (disk / "filler").write_bytes(bytes(shutil.disk_usage(disk).free - 1_900_000))
            wait_until(lambda url=leader.url: curl("-d", "", url).status == 507,
                       "`POST /` to be refused for lack of space")
            self.check_state(f"node 2 is low on space, and node {leader.id} leads",
                             missing=Need.SPACE, gauges={"space_low": 1}, duration_s=DURATION_S)
            (disk / "filler").unlink()
            self.check_state("there is space again", gauges={"space_low": 0})

    def test_with_a_full_table_of_keys_only_requests_with_a_new_key_are_refused(self):
        self.begin(2)
        self.prepare_changes(self.cluster[2], one_time_changes())
        limit = gauge(self.cluster[1], "idempotency_keys")
        for node in self.cluster.running:
            node.stop()
        for node in list(self.cluster.nodes.values()):
            node.rejoin("--idempotency-keys", limit)
        self.check_state("the table of keys is full", missing=Need.ROOM_FOR_KEY,
                         gauges={"ready": 1})

    def test_while_series_are_paused_only_new_references_voids_and_closings_are_refused(self):
        self.begin(1)
        node = self.cluster[1]
        # `recover` pauses series. It also changes sequences and locks, so those are left out.
        self.prepare_changes(node, [each for each in one_time_changes()
                                    if "series" in each.request.text.lower()])
        node.stop()
        self.assert_exit(0, ticketd("recover", "--path", node.directory, "--db-size", DB_SIZE_MB,
                                    "--forward", 1_000_000, "--yes"))
        node.rejoin()
        self.take_lock(node)
        self.check_state("series are paused", missing=Need.UNPAUSED_SERIES, gauges={"ready": 1})
        self.assert_exit(0, ticketd("series", "resume", "--all", "--yes", "--peer", node.peer))
        self.check_state("series are resumed", gauges={"ready": 1})


if __name__ == "__main__":
    main()
