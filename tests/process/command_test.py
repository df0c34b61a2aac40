#!/usr/bin/python3
# ctest: sanitizers
"""The command line: client commands, options and their spellings, exit codes, addresses."""

import json
import os
import re
import shlex
import signal
import subprocess
import time

from support import isolation
from support.harness import Cluster, ProcessTest, close_cleanly, main
from support.http_client import curl, ticket
from support.node import LEADING, ROOT, TICKETD, ticketd


class ClientCommands(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3)

    def test_the_status_command_lists_every_member(self):
        cluster = self.cluster
        cluster.wait_equal()
        leader = cluster.leader()
        for node in cluster.nodes.values():
            status = json.loads(self.assert_exit(0, node.ticketd("status", "-o", "json")).out)
            self.assertEqual(status.keys(), node.status().keys())
            self.assertEqual((node.id, leader.id), (status["id"], status["leader"]))
            self.assertEqual("leader" if node is leader else "follower", status["role"])
            self.assertRegex(status["cluster_id"], r"\A[0-9a-f]{16}\Z")
            self.assertGreaterEqual(status["term"], 1)
            self.assertLessEqual(status["compacted_index"], status["applied_index"])
            self.assertLessEqual(status["applied_index"], status["commit_index"])
            self.assertLessEqual(status["commit_index"], status["last_index"])
            self.assertGreater(status["space"]["free_bytes"], 0)
            self.assertFalse(status["space"]["low"])
            self.assertGreater(status["disk"]["journal_flushes"], 0)
            members = {member["id"]: member for member in status["members"]}
            self.assertEqual({1, 2, 3}, set(members))
            for other in cluster.nodes.values():
                self.assertEqual((other.peer, other.http, "voter"),
                                 (members[other.id]["peer"], members[other.id]["http"],
                                  members[other.id]["suffrage"]))

    def test_the_leader_reports_how_far_each_member_has_replicated(self):
        self.cluster.wait_equal()
        for member in self.cluster.members().values():
            self.assertEqual(0, member["lag"])
            self.assertIsNotNone(member["match_index"])
            self.assertLess(member["last_heard_ms"], 5000)

    def test_the_text_output_of_status_names_every_member(self):
        answer = self.assert_exit(0, self.cluster[1].ticketd("status"))
        self.assertIn("leader", answer.out)
        for node in self.cluster.nodes.values():
            self.assertIn(node.peer, answer.out)

    def test_the_status_command_finds_the_node_by_its_data_directory(self):
        answer = self.assert_exit(0, ticketd("status", "-o", "json",
                                             "--path", self.cluster[2].directory))
        self.assertEqual(2, json.loads(answer.out)["id"])

    def test_commands_ask_the_nodes_on_the_cluster_list_if_there_is_no_local_data(self):
        listed = ",".join(node.peer for node in self.cluster.nodes.values())
        answer = ticketd("status", "-o", "json", "--path", self.cluster.directory / "nothing",
                         env={"TICKETD_CLUSTER": listed})
        self.assertEqual(3, len(json.loads(self.assert_exit(0, answer).out)["members"]))

    def test_ticketd_next_takes_tickets_from_any_member(self):
        last = ticket(self.cluster[1])
        for more, node in enumerate(self.cluster.nodes.values(), start=1):
            answer = self.assert_exit(0, node.ticketd("next"))
            self.assertEqual(f"{last + more}\n", answer.out)
        answer = self.assert_exit(0, self.cluster[2].ticketd("next", "--count", 10))
        self.assertEqual(f"{last + 4}-{last + 13}\n", answer.out)
        self.assertEqual(last + 14, ticket(self.cluster[3]))

    def test_ticketd_next_refuses_an_invalid_count(self):
        for count in ("0", "-1", "x", "1000001"):
            self.assert_exit(2, self.cluster[1].ticketd("next", "--count", count))

    def test_ticketd_next_tries_another_member_if_one_is_down(self):
        dead = f"127.0.0.1:{isolation.free_port()}"
        self.assert_exit(0, ticketd("next", "--peer", dead, "--peer", self.cluster[1].peer))
        self.assert_exit(0, ticketd("next", "--peer", f"{dead},{self.cluster[1].peer}"))
        self.assert_exit(1, ticketd("next", "--peer", dead, "--request_timeout", 500))

    def test_ticketd_timestamp_takes_ascending_timestamps_from_any_member(self):
        last = time.time_ns() // 1000 - 1_000_000
        for node in self.cluster.nodes.values():
            one = int(self.assert_exit(0, node.ticketd("timestamp")).out)
            many = self.assert_exit(0, node.ticketd("timestamp", "--count", 1000)).out
            first, end = map(int, many.split("-"))
            self.assertTrue(last < one < first == end - 999, (last, one, many))
            last = end
        self.assertLess(last, time.time_ns() // 1000 + 5_000_000)
        self.assert_exit(2, self.cluster[1].ticketd("timestamp", "--count", 1001), "1 to 1000,")

    def test_the_transfer_command_makes_the_given_member_the_leader(self):
        for _ in range(2):
            follower = self.cluster.followers()[0]
            before = ticket(follower)
            self.assert_exit(0, self.cluster[1].ticketd("transfer", follower.id))
            self.assertEqual(follower, self.cluster.leader())
            self.assertEqual(before + 1, ticket(follower))
        self.assert_exit(0, self.cluster[1].ticketd("transfer", self.cluster.leader().id))
        self.assert_exit(1, self.cluster[1].ticketd("transfer", 9), "9")

    def test_nodes_write_nothing_to_stdout(self):
        for node in self.cluster.nodes.values():
            self.assertIsNone(node.log.find(r"^stdout:"))


class Usage(ProcessTest):
    def test_the_version_and_help_options_exit_with_0(self):
        for option in ("-v", "--version", "version"):
            self.assertRegex(self.assert_exit(0, ticketd(option)).out, r"^ticketd \d+\.\d+\.\d+")
        for arguments in (["-h"], ["--help"], ["start", "--help"], ["next", "-h"], ["help"],
                          ["help", "lock"]):
            answer = self.assert_exit(0, ticketd(*arguments))
            self.assertIn("Usage", answer.out)
        for option in ("--daemonize", "--id", "--path", "--host", "--raft-port", "--http-port",
                       "--db-size", "--pid-file", "--debug", "--version", "--help", "--advertise",
                       "--election-timeout", "--heartbeat", "--redirect", "--force", "--replace"):
            self.assertIn(option, ticketd("--help-all").out)

    def test_ticketd_alone_in_an_empty_directory_names_a_command_that_starts_a_cluster(self):
        cluster = self.new_cluster()
        node = cluster.add(1)
        answer = self.assert_exit(1, ticketd(cwd=cluster.directory), "`ticketd --help`")
        self.assertEqual([], list(cluster.directory.iterdir()))
        suggested = re.search("To begin.*?`ticketd (.*?)`", answer.err)[1].split()
        node.rejoin(*suggested).wait_line(LEADING)
        self.assertEqual(1, ticket(node))

    def test_ticketd_alone_in_a_clone_suggests_a_directory_beside_the_sources(self):
        self.assert_exit(1, ticketd(cwd=ROOT), "`ticketd start --id 1 --path one`")

    def test_a_command_with_wrong_arguments_exits_with_2_and_prints_an_error(self):
        for arguments in (["begin"], ["start"], ["join", "--id", 1], ["join", "nowhere", "--id", 1],
                          ["start", "--id", "x"], ["start", "--id", -1],
                          ["start", "--id", 1, "-p", 70000], ["--frobnicate"],
                          ["start", "--id", 1, "--redirect", 302], ["remove"],
                          ["remove", "x"], ["transfer"], ["status", "-o", "xml"],
                          ["next", "a", "b"],
                          ["start", "--id", 1, "--db_size", 0], ["start", "--id", 1, "extra"],
                          ["start", "--id", 1, "--heartbeat", 400],
                          ["start", "--id", 2**64], ["drop", "--id"]):
            answer = self.assert_exit(2, ticketd(*arguments))
            self.assertNotEqual("", answer.err, arguments)
            self.assertEqual("", answer.out, arguments)

    def test_a_closed_output_pipe_is_not_an_error(self):
        done = subprocess.run(f"'{TICKETD}' --help-all | head -n 1", shell=True, check=False,
                              capture_output=True)
        self.assertEqual((0, b""), (done.returncode, done.stderr))


class Addresses(ProcessTest):
    def test_long_options_accept_dashes_and_underscores(self):
        cluster = self.new_cluster()
        node = cluster.add(1)
        line = [str(word).replace("_port", "-port") for word in node.command_line("start")]
        pid_file = node.directory / "no" / "such" / "place"
        # The exit code is 1, not 2: the options are valid, but the pid file cannot be written.
        self.assert_exit(1, ticketd(*line, "--id", 1, "--db-size", 64, "--pid-file", pid_file))

    def test_short_options_work_like_long_ones(self):
        cluster = self.new_cluster()
        node = cluster.add(1)
        node.command_line = lambda *_: ["start", "-I", 1, "-P", node.directory, "-H", "127.0.0.1",
                                        "-p", node.raft_port, "-t", node.http_port, "-s", 64, "-g",
                                        "-i", cluster.directory / "pid"]
        node.start()
        self.assertEqual(1, ticket(node))
        pid = (cluster.directory / "pid").read_text("ascii")
        self.assertEqual(node.process.pid, int(pid))
        self.assertEqual(64 << 20, node.status()["space"]["map_bytes"])
        node.stop()
        self.assertFalse((cluster.directory / "pid").exists())

    def test_nodes_run_over_ipv6(self):
        if not isolation.has_ipv6():
            self.skipTest("the loopback interface has no IPv6 address")
        cluster = self.new_cluster()
        first = cluster.add(1, host="::1").start()
        second = cluster.add(2, host="::1").join(first)
        self.assertEqual(1, ticket(second))
        self.assertEqual(f"http://[::1]:{first.http_port}/",
                         curl("-X", "POST", second.url).headers["location"])
        self.assert_exit(0, second.ticketd("next"))

    def test_nodes_run_with_host_names_as_addresses(self):
        cluster = self.new_cluster()
        first = cluster.add(1, host="localhost").start()
        second = cluster.add(2, host="localhost").join(first)
        self.assertEqual(1, ticket(second))
        self.assertEqual(first.url, curl("-X", "POST", second.url).headers["location"])

    def test_listening_on_all_interfaces_requires_an_advertised_address(self):
        cluster = self.new_cluster()
        node = cluster.add(1, "--open-access", host="0.0.0.0")
        node.start(wait=False)
        self.assertEqual(1, node.wait_exit())
        node.wait_line("--advertise")
        node.advertise = "127.0.0.1"
        node.start()
        self.assertEqual(1, ticket(node))

    def test_port_0_selects_a_free_port(self):
        cluster = self.new_cluster()
        node = cluster.add(1)
        node.raft_port = node.http_port = 0
        node.start()
        http, peer = node.wait_line(r"serving: http (\S+) peer (\S+)").groups()
        self.assertEqual(b"1", curl("-X", "POST", f"http://{http}/").body)
        self.assert_exit(0, ticketd("status", "--peer", peer))
        self.assert_exit(0, ticketd("status", "--path", node.directory))

    def test_if_a_port_is_in_use_the_node_exits_and_reports_the_port(self):
        cluster = self.new_cluster(1)
        for port in ("raft_port", "http_port"):
            other = cluster.add(2)
            setattr(other, port, getattr(cluster[1], port))
            other.start(wait=False)
            self.assertEqual(1, other.wait_exit())
            other.wait_line(str(getattr(other, port)))


class Daemons(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()

    def daemonize(self, node, *command):
        return ticketd(*node.command_line(*command), "--daemonize", "--pid_file",
                       self.cluster.directory / "pid", cwd=self.cluster.directory)

    def pid(self):
        return int((self.cluster.directory / "pid").read_text("ascii"))

    def test_the_daemonize_flag_waits_until_the_daemon_serves_requests(self):
        node = self.cluster.add(1)
        self.assert_exit(0, self.daemonize(node, "start", "--id", 1))
        self.assertEqual(1, ticket(node))
        pid = self.pid()
        self.assertEqual([pid], isolation.daemons())
        with open(f"/proc/{pid}/stat", encoding="ascii") as stat:
            session = int(stat.read().rpartition(")")[2].split()[3])
        self.assertEqual(pid, session, "the daemon must be a session leader")
        self.assertRegex((node.directory / "ticketd.log").read_text(), "serving: http")
        os.kill(pid, signal.SIGTERM)
        self.assertEqual(0, isolation.wait_daemon(pid))
        self.assertFalse((self.cluster.directory / "pid").exists())

    def test_the_daemonize_flag_waits_until_a_joining_daemon_is_a_voter(self):
        first = self.cluster.add(1).start()
        node = self.cluster.add(2)
        self.assert_exit(0, self.daemonize(node, "join", first.peer, "--id", 2))
        self.assertEqual("voter", self.cluster.members()[2]["suffrage"])

    def test_the_join_command_prints_a_command_that_restarts_the_node(self):
        first = self.cluster.add(1).start()
        joined = self.daemonize(self.cluster.add(2), "join", first.peer, "--id", 2)
        self.assert_exit(0, joined)
        pid = self.pid()
        os.kill(pid, signal.SIGTERM)
        self.assertEqual(0, isolation.wait_daemon(pid))
        again = shlex.split(re.search("start this node with `(.*)`", joined.err)[1])
        self.assert_exit(0, ticketd(*again[1:], cwd=self.cluster.directory))
        self.assertEqual(2, len(self.cluster.members()))
        self.assertEqual(1, ticket(self.cluster.nodes[2]))

    def test_starting_a_daemon_returns_its_exit_code_if_it_fails(self):
        first = self.cluster.add(1).start()
        node = self.cluster.add(2)
        # Three failures: the port is in use, there is no data to restart from, and the id is taken.
        port, node.http_port = node.http_port, first.http_port
        self.assert_exit(1, self.daemonize(node, "start", "--id", 2), str(first.http_port))
        node.http_port = port
        self.assert_exit(1, self.daemonize(self.cluster.add(4)), "No database available")
        self.assert_exit(1, self.daemonize(self.cluster.add(3), "join", first.peer, "--id", 1),
                         "belongs to an existing member")
        self.assertEqual([], isolation.daemons())
        self.assertFalse((self.cluster.directory / "pid").exists())


if __name__ == "__main__":
    main()
