#!/usr/bin/python3
# ctest: sanitizers
"""A node's log: readers that stall or exit, closed streams, log rotation, and the JSON format."""

import fcntl
import json
import os
import re
import resource
import signal
import socket
import unittest
from pathlib import Path

from metrics_test import value
from support import isolation
from support import redis_client
from support.harness import ProcessTest, absent, main, wait_until
from support.http_client import Connection, NotConnected, curl, request_bytes, ticket
from support.node import spawn, ticketd

try:
    from kazoo.client import KazooClient
    NO_KAZOO = ""
except ImportError:
    NO_KAZOO = absent("python3-kazoo")

# The node logs a line each time it gets this signal, so tests can produce output without load.
LINE_MAKER = signal.SIGUSR1
LINE = r"ignoring signal 10"


def run_logging_to(node, descriptor, *options):
    """Starts a single-node cluster that logs to this descriptor."""
    node.process = spawn(node.command_line("start", "--id", node.id, *options), stderr=descriptor,
                         stdout=descriptor, cwd=node.directory.parent)
    return node


def make_lines(pid, count):
    """Makes the node log `count` lines. Each signal must be delivered before the next is sent,
    because equal pending signals are merged."""
    status = Path(f"/proc/{pid}/status")
    bit = 1 << (LINE_MAKER - 1)

    def taken():
        waiting = re.search(r"^ShdPnd:\s*(\w+)", status.read_text("ascii"), re.MULTILINE)
        return not int(waiting[1], 16) & bit

    for _ in range(count):
        os.kill(pid, LINE_MAKER)
        wait_until(taken, "the signal to be delivered")


class Readers(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.node = self.cluster.add(1)
        self.reading, self.writing = os.pipe()
        fcntl.fcntl(self.writing, fcntl.F_SETPIPE_SZ, 4096)
        self.addCleanup(self.stop_reading)

    def start(self, *options):
        run_logging_to(self.node, self.writing, *options)
        os.close(self.writing)
        self.assertEqual(1, ticket(self.node))

    def stop_reading(self):
        if self.reading is not None:
            os.close(self.reading)
        self.reading = None

    def test_a_node_serves_and_stops_normally_if_its_log_reader_stalls(self):
        self.start()
        make_lines(self.node.process.pid, 200)
        self.assertEqual(2, ticket(self.node))
        self.assertEqual(0, self.node.stop())

    def test_a_log_reader_that_stalled_is_told_how_many_lines_are_missing(self):
        self.start()
        made = 6000
        make_lines(self.node.process.pid, made)
        with open(self.reading, encoding="utf-8", closefd=False) as log:
            seen = 0
            for line in log:
                seen += bool(re.search(LINE, line))
                if missing := re.search(r"(\d+) log lines are missing", line):
                    break
            self.assertEqual(made, seen + int(missing[1]))
            make_lines(self.node.process.pid, 1)
            self.assertRegex(log.readline(), LINE)

    def test_a_node_keeps_running_when_its_log_reader_exits(self):
        pid_file = self.cluster.directory / "pid"
        self.start("--pid_file", pid_file)
        self.stop_reading()
        make_lines(self.node.process.pid, 3)
        self.assertEqual(2, ticket(self.node))
        self.assertEqual(0, self.node.stop())
        self.assertEqual([], list(self.cluster.directory.glob("pid*")))

    def test_a_startup_error_reaches_the_log_reader(self):
        with socket.create_server(self.node.http_endpoint):
            run_logging_to(self.node, self.writing)
            os.close(self.writing)
            with open(self.reading, encoding="utf-8", closefd=False) as log:
                self.assertIn(str(self.node.http_port), log.read())
            self.assertEqual(1, self.node.wait_exit())

    def fail_the_disk(self):
        """Makes the node's writes to files fail. Pipes still work."""
        pid = self.node.process.pid
        resource.prlimit(pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
        with self.assertRaises(NotConnected):
            curl("-d", "", self.node.url)
        self.assertEqual(74, self.node.wait_exit())

    def test_the_reason_for_a_disk_failure_reaches_the_log_reader(self):
        self.start()
        # Another thread stores the time of the first verification, and would log its failure too.
        member = self.node.directory / "member"
        wait_until(lambda: member.exists() and any(member.read_bytes()[-16:-8]), "that time")
        self.fail_the_disk()
        with open(self.reading, encoding="utf-8", closefd=False) as log:
            self.assertRegex(log.read().splitlines()[-1], "the disk failed: .*File too large")

    def test_a_node_whose_disk_fails_exits_even_if_its_log_reader_stalls(self):
        self.start()
        make_lines(self.node.process.pid, 200)
        self.fail_the_disk()


class Files(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.node = self.cluster.add(1)
        self.file = self.node.directory / "ticketd.log"

    def start(self):
        answer = ticketd(*self.node.command_line("start", "--id", 1), "--daemonize",
                         cwd=self.cluster.directory)
        self.assert_exit(0, answer)
        return isolation.daemons()[0]

    def wait_logged(self, pattern):
        wait_until(lambda: self.file.is_file() and re.search(pattern, self.file.read_text()),
                   f"{pattern} in {self.file}")

    def stop(self, pid):
        os.kill(pid, signal.SIGTERM)
        self.assertEqual(0, isolation.wait_daemon(pid))

    def test_sighup_makes_a_daemon_reopen_its_log(self):
        pid = self.start()
        moved = self.file.rename(self.file.with_suffix(".1"))
        os.kill(pid, signal.SIGHUP)
        wait_until(self.file.exists, "a new log")
        self.assertEqual(1, ticket(self.node))
        self.stop(pid)
        self.assertIn("serving:", moved.read_text())
        self.assertNotIn("stopping", moved.read_text())
        self.assertIn("stopping", self.file.read_text())

    def test_a_daemon_keeps_its_log_if_it_cannot_open_a_new_one(self):
        pid = self.start()
        moved = self.file.rename(self.file.with_suffix(".1"))
        self.file.mkdir()
        os.kill(pid, signal.SIGHUP)
        self.file, taken = moved, self.file
        self.wait_logged(f"cannot reopen the log '{taken}'")
        self.stop(pid)
        self.wait_logged("stopping")

    def test_sighup_is_ignored_without_a_log_file(self):
        self.node.start()
        self.node.terminate(signal.SIGHUP)
        self.node.wait_line("signal 1: there is no log file")
        self.assertEqual(1, ticket(self.node))


class ClosedStreams(ProcessTest):
    """Cron jobs, init scripts and daemons may start programs with closed standard streams."""

    CLOSED = ("<&-", ">&-", "2>&-", "<&- >&- 2>&-")

    def under(self, closed):
        return ["sh", "-c", f'exec "$0" "$@" {closed}']

    def test_a_daemon_starts_even_if_its_standard_streams_are_closed(self):
        for closed in self.CLOSED:
            with self.subTest(closed):
                cluster = self.new_cluster()
                node, pid_file = cluster.add(1), cluster.directory / "pid"
                self.assert_exit(0, ticketd(*node.command_line("start", "--id", 1), "--daemonize",
                                            "--pid_file", pid_file, under=self.under(closed)))
                self.assertEqual(1, ticket(node))
                pid = int(pid_file.read_text("ascii"))
                self.assertEqual([pid], isolation.daemons())
                os.kill(pid, signal.SIGTERM)
                self.assertEqual(0, isolation.wait_daemon(pid))
                self.assertRegex((node.directory / "ticketd.log").read_text(),
                                 r"serving: (.*\n)+.*stopping")

    def test_a_node_with_closed_standard_streams_does_not_write_its_log_into_its_data(self):
        for closed in self.CLOSED:
            with self.subTest(closed):
                cluster = self.new_cluster()
                pid_file = cluster.directory / "pid"
                node = cluster.add(1, under=self.under(closed))
                node.start("--pid_file", pid_file, wait=False)
                self.assertEqual(1, ticket(node))
                self.assertEqual(f"{node.process.pid}\n", pid_file.read_text("ascii"))
                self.assertEqual(0, node.stop())

    def test_a_command_fails_if_it_cannot_write_its_output(self):
        self.assert_exit(1, ticketd("--version", under=self.under(">&-")), "standard output")


def events(node, name):
    """Returns the node's JSON log lines whose event is `name`."""
    lines = [json.loads(line) for line in node.log.lines if line.startswith("{")]
    return [line for line in lines if line.get("event") == name]


class Programs(ProcessTest):
    """The JSON format for programs, log levels, and slow requests."""

    def test_json_logs_have_one_object_per_line_and_named_events(self):
        cluster = self.new_cluster(2, "--log-format", "json")
        first, second = cluster[1], cluster[2]
        self.assertEqual(0, second.stop())
        first.wait_line("member_lost")
        self.assertEqual(0, first.stop())
        for node in (first, second):
            for line in node.log.lines:
                if not line.startswith("---"):  # written by the test
                    self.assertLessEqual({"ts", "level", "msg"}, json.loads(line).keys())
        self.assertEqual([first.http], [event["http"] for event in events(first, "serving")])
        self.assertEqual(first.id, events(first, "election_won")[0]["leader"])
        self.assertEqual([2], [event["peer"] for event in events(first, "member_joining")])
        self.assertEqual([2], [event["node"] for event in events(second, "voter")])
        self.assertEqual([2], [event["node"] for event in events(second, "stopping")])

    def test_the_log_level_hides_messages_of_lower_levels(self):
        node = self.new_cluster().add(1, "--log-level", "warning")
        node.start(wait=False)
        self.assertEqual(1, ticket(node))
        self.assertIsNone(node.logged("serving"))

    @unittest.skipIf(NO_KAZOO, NO_KAZOO)
    def test_slow_requests_of_every_protocol_are_logged_with_the_cause_of_the_delay(self):
        """Slows requests down by pausing node 2. The leader cannot commit without it."""
        cluster = self.new_cluster(2, "--log-format", "json", "--slow-request", 1,
                                   "--election-timeout", 10000, redis=True, zookeeper=True)
        leader = cluster.lead(cluster[1])
        client = KazooClient(f"{leader.host}:{leader.zookeeper_port}", timeout=30)
        client.start()
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        with Connection(leader.http_endpoint) as http, \
             redis_client.Connection((leader.host, leader.redis_port)) as redis:
            cluster[2].pause()
            http.send(request_bytes("POST", "/seq/over%20http"))
            redis.send(redis_client.request("TICKET", "over redis"))
            created = client.create_async("/over-zookeeper")
            wait_until(
                lambda: re.search(r"requests_waiting [2-9]", curl(leader.url + "metrics").text),
                "the requests to wait")
            wait_until(lambda: value(leader, "ticketd_peer_last_heard_seconds", peer="2") > 2,
                       "a silence longer than a slow disk takes")
            cluster[2].resume()
            self.assertEqual(b"0", http.response().body)
            self.assertEqual("0", str(redis.reply()))
            self.assertEqual("/over-zookeeper", created.get(timeout=20))
        wait_until(lambda: len(events(leader, "slow_request")) >= 3, "slow requests")
        told = {event["protocol"]: event for event in events(leader, "slow_request")
                if event["operation"] in ("take", "write")}
        self.assertEqual(("over http", "over redis", "/over-zookeeper"),
                         (told["http"]["sequence"], told["redis"]["sequence"],
                          told["zookeeper"]["path"]))
        for event in told.values():
            stages = sum(event[stage] for stage in ("queued", "disk", "majority", "applied"))
            self.assertEqual("127.0.0.1", event["client"])
            self.assertAlmostEqual(event["ms"], stages, delta=4)  # each is rounded down
            self.assertGreater(event["queued"] + event["majority"], event["disk"], event)


if __name__ == "__main__":
    main()
