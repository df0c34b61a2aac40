#!/usr/bin/python3
# ctest: long
"""`ticketd bench` against real clusters: it finds the leader, counts correctly, and survives
failovers."""

import http.server
import itertools
import json
import re
import signal
import subprocess
import tempfile
import threading

from support import isolation
from support.harness import Cluster, ProcessTest, close_cleanly, main, scaled
from support.http_client import curl
from support.node import host_and_port, spawn, ticketd
from support.pace import SLOWDOWN, wait_until
from support.packages import require


def bench(*arguments, **options):
    return ticketd("bench", "--warmup", 0, "-o", "json", *arguments, timeout_s=60, **options)


class Loads(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3, redis=True, zookeeper=True)

    def measure(self, *arguments):
        return json.loads(self.assert_exit(0, bench(*arguments)).out)

    def last_given(self, *key):
        return int(self.assert_exit(0, self.cluster[1].ticketd("get", *key)).out)

    def test_bench_finds_the_leader_through_a_follower(self):
        count = scaled(5000)
        before = self.last_given()
        found = self.measure("--http", self.cluster.followers()[0].http, "--requests", count,
                             "--clients", 4, "--pipeline", 8)
        self.assertEqual(count, found["operations"])
        self.assertEqual([0], list(set(found["failures"].values())))
        self.assertEqual(count, sum(times for _, times in found["histogram_us"]))
        # The + 1 is the ticket that bench took to find the leader.
        self.assertEqual(before + count + 1, self.last_given())

    def test_bench_finds_the_leader_without_using_up_a_number_of_the_named_sequence(self):
        count = scaled(1000)
        for node in self.cluster.nodes.values():
            key = f"of/{node.id}"
            found = self.measure("--http", node.http, "--requests", count, "--clients", 2,
                                 "--sequence", key, "--count", 3)
            self.assertEqual(count, found["operations"])
            self.assertEqual(3 * count - 1, self.last_given(key))

    def test_bench_spreads_its_requests_over_all_keys(self):
        self.measure("--http", self.cluster[1].http, "--requests", 400, "--pipeline", 20,
                     "--sequence", "many", "--keys", 200)
        listed = self.assert_exit(0, self.cluster[1].ticketd("list", "--prefix", "many-")).out
        self.assertEqual([f"many-{key:08}\t1" for key in range(200)], listed.splitlines())

    def followers_addresses(self):
        follower = self.cluster.followers()[0]
        return [("--http", follower.http), ("--redis", follower.redis_address)]

    def test_bench_sends_a_new_idempotency_key_with_each_request(self):
        for server in self.followers_addresses():
            self.measure(*server, "--sequence", "keyed", "--idempotent", "--requests", 100,
                         "--clients", 2, "--pipeline", 4)
        # Over the Redis protocol, bench takes one more number to find the leader.
        self.assertEqual(201, self.cluster.leader().status()["keys"])
        self.assertEqual(200, self.last_given("keyed"))

    def test_bench_declares_a_series_and_sends_a_new_reference_with_each_request(self):
        for option, address in self.followers_addresses():
            name = "new" + option
            for pipeline in (1, 4):
                found = self.measure(option, address, "--series", name, "--requests", 50,
                                     "--clients", 2, "--pipeline", pipeline)
                # The third connection was the one to the follower.
                self.assertEqual((50, 3), (found["operations"], found["connects"]))
            self.assert_exit(0, shown := self.cluster[1].ticketd("series", "get", name))
            self.assertIn("last 100, 100 issued", shown.out)

    def test_bench_counts_the_numbers_of_batches_and_its_references_ascend_across_runs(self):
        for option, address in self.followers_addresses():
            for batch, numbers in ((["--batch", 20], 60), ([], 3)):
                found = self.measure(option, address, "--series", "run", "--requests", 3,
                                     "--ascending", *batch)
                self.assertEqual(numbers, found["operations"])
        listed = json.loads(self.cluster[1].ticketd("series", "list", "run", "-o", "json").out)
        references = [each["reference"] for each in listed["numbers"]]
        self.assertEqual((126, sorted(references)), (len(references), references))

    def test_bench_keeps_the_definition_of_an_existing_series(self):
        node = self.cluster[1]
        for option, address in self.followers_addresses():
            name = "old" + option
            self.assert_exit(0, node.ticketd("series", "create", name, "--format", "A-{number}"))
            self.measure(option, address, "--series", name, "--requests", 3)
            self.assertIn("last A-3,", node.ticketd("series", "get", name).out)

    def test_bench_takes_timestamps_at_the_leader(self):
        def issued():
            page = curl(self.cluster.leader().url + "metrics").text
            return int(re.search(r"(?m)^ticketd_timestamps_issued_total (\d+)", page)[1])
        for server in self.followers_addresses():
            for load, each in ((["--pipeline", 4], 1), (["--count", 7, "--rate", 1000], 7)):
                before = issued()
                found = self.measure(*server, "--timestamps", "--requests", 50, "--clients", 2,
                                     *load)
                # The third connection was the one to the follower.
                self.assertEqual((50, 3), (found["operations"], found["connects"]))
                self.assertEqual(before + 50 * each, issued())

    def test_bench_sends_requests_at_the_given_rate(self):
        found = self.measure("--http", self.cluster[1].http, "--rate", 500, "--requests", 500,
                             "--clients", 8)
        self.assertEqual((500, 500), (found["rate"], found["operations"]))
        self.assertGreaterEqual(found["seconds"], 499 / 500)

    def test_bench_can_measure_an_arbitrary_http_request(self):
        node = self.cluster[2]
        found = self.measure("--http", node.http, "--target", "/openapi.json", "--requests", 100,
                             "--expect", '"openapi"')
        self.assertEqual(100, found["operations"])
        self.assert_exit(1, bench("--http", node.http, "--target", "/openapi.json", "--requests",
                                  100, "--expect", "no such words", "--request_timeout", 1000),
                         "no answer from .*openapi")

    def test_bench_takes_and_releases_locks(self):
        leader = self.cluster.leader()
        zookeeper = host_and_port(leader.host, leader.zookeeper_port)
        for server in (("--http", leader.http), ("--zookeeper", zookeeper)):
            for locks in (1, 4):
                found = self.measure(*server, "--locks", locks, "--clients", 4, "--requests", 20)
                self.assertEqual(20, found["operations"])
                self.assertEqual({0}, set(found["failures"].values()))

    def test_bench_prints_results_to_stdout_and_progress_to_stderr(self):
        answer = self.assert_exit(0, ticketd("bench", "--http", self.cluster[1].http, "--time",
                                             1.5, "--warmup", 0))
        self.assertRegex(answer.out, r"operations/s +[0-9,]+\n(.*\n)+  p99\.9 +[0-9.]+  us\n")
        self.assertRegex(answer.err, r"\A1 s: [0-9,]+/s, p50 [0-9.]+ us")

    def test_bench_prints_its_results_if_it_is_interrupted(self):
        process = spawn(["bench", "--http", self.cluster[1].http, "--time", 86400, "-o", "json"])
        process.stderr.readline()
        process.stderr.readline()
        process.send_signal(signal.SIGINT)
        out, _ = process.communicate(timeout=20 * SLOWDOWN)
        self.assertEqual(0, process.returncode)
        self.assertGreater(json.loads(out)["operations"], 0)


class Failures(ProcessTest):
    def test_bench_continues_with_the_next_leader(self):
        cluster = self.new_cluster(3)
        addresses = ",".join(node.http for node in cluster.nodes.values())
        process = spawn(["bench", "--http", addresses, "--clients", 8, "--time", 86400, "--warmup",
                         0, "-o", "json", "--request_timeout", 20000])
        lines = iter(process.stderr.readline, b"")
        next(lines)
        cluster.leader().kill()
        # Parse the ticket rate of each second. The rate is 0 while there is no leader.
        taken = (int(line.split()[2].split(b"/")[0].replace(b",", b"")) for line in lines)
        next(number for number in taken if number > 0)
        cluster.leader()
        next(number for number in taken if number > 0)
        process.send_signal(signal.SIGINT)
        out, err = process.communicate(timeout=20 * SLOWDOWN)
        self.assertEqual(0, process.returncode, err)
        found = json.loads(out)
        self.assertGreaterEqual(found["failures"]["broken"], 1)
        self.assertEqual(0, found["failures"]["unexpected"])
        self.assertGreaterEqual(found["connects"], 16)
        # After a disconnect, bench waits 10 ms before it tries another node.
        self.assertGreaterEqual(found["longest_silence_us"], 10_000)

    def test_bench_reports_why_a_connection_failed(self):
        dead = host_and_port("127.0.0.1", isolation.free_port())
        self.assert_exit(1, bench("--http", dead, "--request_timeout", 500), "Connection refused")


class FaultyServers(ProcessTest):
    def serve(self, numbers, release_statuses):
        """Starts a server that answers every take at once. Returns its address."""
        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"

            def answer(self, status, body):
                self.wfile.write(
                    f"HTTP/1.1 {status} X\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode())

            def do_POST(self):  # pylint: disable=invalid-name
                self.answer(200, str(next(numbers)))

            def do_PUT(self):  # pylint: disable=invalid-name
                self.rfile.read(int(self.headers["Content-Length"]))
                self.answer(200, str(next(numbers)))

            def do_DELETE(self):  # pylint: disable=invalid-name
                self.answer(next(release_statuses), "")

        server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        server.handle_error = lambda *_: None  # bench resets its connections when it fails
        threading.Thread(target=server.serve_forever, args=(0.01,)).start()
        self.addCleanup(server.server_close)
        self.addCleanup(server.shutdown)
        return host_and_port(*server.server_address)

    def test_bench_fails_if_a_lock_has_two_holders(self):
        server = self.serve(itertools.repeat(7), itertools.repeat(200))
        self.assert_exit(1, bench("--http", server, "--locks", 1, "--clients", 4, "--time", 50),
                         "two clients held the lock bench-")

    def test_bench_fails_if_the_fencing_numbers_of_a_lock_decrease(self):
        server = self.serve(itertools.count(9, -1), itertools.repeat(200))
        self.assert_exit(1, bench("--http", server, "--locks", 1), "8 came after 9")

    def test_bench_fails_if_a_series_gives_two_references_the_same_number(self):
        server = self.serve(itertools.repeat(7), None)
        self.assert_exit(1, bench("--http", server, "--series", "s"), "7 came after 7")

    def test_bench_counts_a_lost_lock_as_a_failure(self):
        server = self.serve(itertools.count(1), itertools.cycle([200, 409]))
        answer = self.assert_exit(0, bench("--http", server, "--locks", 1, "--requests", 10))
        found = json.loads(answer.out)
        self.assertEqual((5, 5), (found["operations"], found["failures"]["refused"]))


class RedisServer(ProcessTest):
    def test_bench_can_send_a_given_command_to_a_real_redis_server(self):
        require("redis-server", "redis-server")
        port = isolation.free_port()
        with tempfile.TemporaryDirectory(prefix="ticketd-test-") as directory:
            server = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "--", "redis-server", "--port", str(port),
                 "--bind", "127.0.0.1", "--save", "", "--dir", directory],
                stdout=subprocess.DEVNULL)
            isolation.started.add(server.pid)
            try:
                name = host_and_port("127.0.0.1", port)
                asked = ("--redis", name, "--command", "INCR k", "--clients", 4, "--pipeline", 16)
                found = wait_until(
                    lambda: (answer := bench(*asked, "--requests", 10000)).code == 0 and answer,
                    "redis-server to answer")
                self.assertEqual(10000, json.loads(found.out)["operations"])
                # Expect 10001, because bench sent one extra INCR to check that the server answers.
                self.assert_exit(0, bench("--redis", name, "--command", "GET k", "--expect",
                                          "10001", "--requests", 1))
            finally:
                server.terminate()
                server.wait()


if __name__ == "__main__":
    main()
