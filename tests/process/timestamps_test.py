#!/usr/bin/python3
# ctest: usual sanitizers
"""Timestamps on real nodes: their order in both protocols, their distance from the clock, and what
they write to the log."""

import json
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from itertools import pairwise

from support import redis_client
from support.certificates import Certificate
from support.harness import Cluster, ProcessTest, close_cleanly, main, wait_until
from support.http_client import Connection, NoAnswer, NotConnected, curl, request_bytes
from support.pace import assert_holds
from support.tiers import tier


def now_us():
    return time.time_ns() // 1000


def take(connection):
    response = connection.post("/timestamp")
    assert response.status == 200, response
    return int(response.text)


def redis_at(node):
    return redis_client.Connection((node.host, node.redis_port))


def ranges_by_http(node, counts):
    """Sends one pipeline. Returns a function that reads the first and last of each response."""
    connection = Connection(node.http_endpoint)
    connection.send(b"".join(request_bytes("POST", f"/timestamp?count={n}") for n in counts))

    def read():
        with connection:
            return [[int(end) for end in connection.response().text.split("-")] for _ in counts]
    return read


def ranges_by_redis(node, counts):
    """Like ranges_by_http()."""
    connection = redis_at(node)
    connection.send(b"".join(redis_client.request("TICKET.TIMESTAMP", "COUNT", n) for n in counts))

    def read():
        with connection:
            return [connection.reply() for _ in counts]
    return read


class ThreeNodes(ProcessTest):
    @classmethod
    def setUpClass(cls):
        # An election would put the timestamps ahead of the clock.
        cls.cluster = Cluster("--election-timeout", "2s")
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.certificate = Certificate(cls.cluster.directory, "shop")
        cls.cluster.options += ["--tls-cert", cls.certificate.file, "--tls-key",
                                cls.certificate.key, "--client-tls", "accept"]
        cls.cluster.begin(3, redis=True)
        cls.leader, cls.follower = cls.cluster.leader(), cls.cluster.followers()[0]

    def assert_increasing(self, numbers):
        self.assertEqual([], [(a, b) for a, b in pairwise(numbers) if a >= b])

    def caught_up(self, node):
        """Returns a connection, once timestamps are no longer ahead of the clock."""
        connection = self.enterContext(Connection(node.http_endpoint))
        wait_until(lambda: take(connection) <= now_us(), "timestamps that follow the clock")
        return connection

    def test_timestamps_increase_across_nodes_and_protocols(self):
        taken = []
        for node in self.cluster.running:
            with Connection(node.http_endpoint) as http, redis_at(node) as redis:
                taken += [take(http), redis.ask("TICKET.TIMESTAMP")]
                found = json.loads(http.post(f"/timestamp?count=3&highest={taken[-1]}",
                                             ["Accept: application/json"]).text)
                self.assertEqual(2, int(found["last"]) - int(found["first"]))
                taken += [int(found["first"]), int(found["last"])]
                taken += redis.ask("TICKET.TIMESTAMP", "COUNT", 2, "HIGHEST", taken[-1])
            trust = ("--cacert", self.certificate.file)
            taken.append(int(curl(*trust, "-d", "", f"https://{node.http}/timestamp").text))
            secure = redis_client.redis_cli(node, "--tls", *trust, "TICKET.TIMESTAMP")
            taken.append(int(secure.split()[-1]))
        self.assert_increasing(taken)

    def test_a_highest_from_the_future_is_refused(self):
        highest = now_us() + 3600 * 10**6
        response = curl("-d", "", f"{self.follower.url}timestamp?highest={highest}")
        self.assertEqual((409, "sequence-behind"),
                         (response.status, response.headers["ticketd-error"]))
        self.assertIn("clocks", response.text)
        with redis_at(self.follower) as redis:
            self.assertRegex(str(redis.ask("TICKET.TIMESTAMP", "HIGHEST", highest)),
                             r"^CONFLICT .*\[sequence-behind\]$")

    def test_a_pipeline_at_a_follower_gets_its_timestamps_in_order(self):
        counts = [2, 1000, *[3] * 200] * 4
        for send in (ranges_by_http, ranges_by_redis):
            ranges = send(self.follower, counts)()
            self.assertEqual(counts, [last - first + 1 for first, last in ranges])
            self.assert_increasing([end for each in ranges for end in each])

    def test_a_timestamp_is_a_time_between_its_request_and_its_response(self):
        for node in (self.leader, self.follower):
            connection = self.caught_up(node)
            for _ in range(100):
                times = [now_us(), take(connection), now_us()]
                self.assertEqual(sorted(times), times)

    @tier("gate")
    def test_the_last_digit_is_evenly_spread(self):
        # A fair digit fails each of these checks less than once in 100 million runs.
        connection = self.caught_up(self.leader)
        slow = Counter()
        for _ in range(30):
            time.sleep(0.1)
            slow[take(connection) % 10] += 1
        self.assertGreaterEqual(len(slow), 5, slow)
        self.assertLessEqual(max(slow.values()), 18, slow)
        fast = Counter(take(connection) % 10 for _ in range(1000))
        chi_square = sum((fast[digit] - 100) ** 2 / 100 for digit in range(10))
        self.assertLess(chi_square, 65, fast)

    @tier("gate")
    def test_load_writes_about_one_entry_per_second_and_rest_writes_none(self):
        def entries():
            return self.leader.status()["last_index"]

        connection = self.caught_up(self.follower)
        before, first = entries(), take(connection)
        while (seconds := (take(connection) - first) / 10**6) < 3:
            time.sleep(0.002)
        after = entries()
        self.assertLessEqual(1, after - before)
        self.assertLessEqual(after - before, seconds + 2)
        # The last take may have asked for one more entry, which a busy node writes late.
        assert_holds(lambda: entries() <= after + 1, "no entries without requests", 3)


class OwnCluster(ProcessTest):
    def test_a_greedy_client_does_not_starve_another(self):
        node = self.new_cluster(1, redis=True)[1]
        with Connection(node.http_endpoint) as modest:
            for send in (ranges_by_http, ranges_by_redis):
                take(modest)
                # The node finds all of the greedy pipeline waiting, and then the other request.
                node.pause()
                read = send(node, [1000] * 300)
                modest.send(request_bytes("POST", "/timestamp"))
                node.resume()
                own = int(modest.response().text)
                self.assertLess(sum(last < own for _, last in read()), 150)

    def test_the_status_shows_timestamps_and_counts_them_as_load(self):
        node = self.new_cluster(1)[1]
        self.assertIsNone(node.status()["timestamps"])
        with Connection(node.http_endpoint) as connection:
            wait_until(lambda: take(connection)
                       and node.status()["last_minute"]["tickets_per_second"], "a rate")
            last = take(connection)
        shown = node.status()["timestamps"]
        self.assertLessEqual(last, int(shown["bound"]))
        self.assertEqual(0, shown["ahead_s"])
        self.assertRegex(node.ticketd("status").out, r"\ntimestamps +reserved up to \d{16} ")

    def test_timestamps_go_on_in_order_when_the_leader_is_killed(self):
        cluster = self.new_cluster(3)
        received, disordered, ended = [], [], []

        def run_client(node):
            with Connection(node.http_endpoint) as connection:
                while not ended:
                    earlier = len(received)
                    response = connection.post("/timestamp")
                    if response.status == 200:
                        if int(response.text) <= max(received[:earlier], default=0):
                            disordered.append(response.text)
                        received.append(int(response.text))
                    else:
                        self.assertEqual(503, response.status, response)
                    time.sleep(0.002)

        def wait_for_more():
            wanted = len(received) + 50
            wait_until(lambda: len(received) >= wanted, "more timestamps")

        leader = cluster.leader()
        with ThreadPoolExecutor() as pool:
            clients = {node: pool.submit(run_client, node) for node in cluster.running}
            try:
                wait_for_more()
                leader.kill()
                wait_for_more()
            finally:
                ended.append(True)
        self.assertIsInstance(clients.pop(leader).exception(), (NoAnswer, NotConnected))
        for client in clients.values():
            client.result()
        self.assertEqual([], disordered)
        self.assertEqual(len(received), len(set(received)))


if __name__ == "__main__":
    main()
