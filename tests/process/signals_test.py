#!/usr/bin/python3
# ctest: sanitizers
"""Signals to a node that starts or shuts down. signal_phases_test.py has the general check."""

import os
import signal
import subprocess
from pathlib import Path

from support.harness import SLOWDOWN, ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import SERVING

# Runs the node as process 1 of a namespace, as in a container. The node is killed when `unshare`
# exits.
AS_PROCESS_1 = ["unshare", "--pid", "--fork", "--kill-child",
                *([] if os.geteuid() == 0 else ["--map-root-user"])]


class Start(ProcessTest):
    def test_a_node_can_be_stopped_at_any_point_during_startup(self):
        """Stops the node after its first log line, then after the second, and so on until it
        serves."""
        cluster = self.new_cluster()
        node, pid_file = cluster.add(1), cluster.directory / "pid"
        for number in (signal.SIGTERM, signal.SIGINT):
            for lines in range(1, 60):
                node.start("--pid_file", pid_file, wait=False)
                node.log.wait(lambda n=lines: len(node.log.lines) - node.first_line > n, 5)
                self.assertEqual(0, node.stop(number))
                self.assertEqual([], list(cluster.directory.glob("pid*")))
                if node.logged(SERVING):
                    break


class Stop(ProcessTest):
    """A leader that cannot transfer its leadership takes two election timeouts to stop."""

    def start_stopping(self, under, process):
        cluster = self.new_cluster(0, "--election_timeout", 20_000 * SLOWDOWN)
        leader = cluster.add(1, under=under).start()
        follower = cluster.add(2).join(leader)
        follower.pause()
        pid = process(leader)
        os.kill(pid, signal.SIGTERM)
        leader.wait_line("signal 15: stopping")
        return leader, pid

    def test_a_node_keeps_serving_during_the_shutdown_delay_but_reports_not_ready(self):
        node = self.new_cluster(1, "--shutdown-delay", f"{2 * SLOWDOWN}s")[1]
        node.terminate()
        node.wait_line("no longer reporting ready")
        self.assertEqual(503, curl(f"{node.url}readyz").status)
        self.assertEqual(1, ticket(node))
        self.assertEqual(0, node.wait_exit())

    def test_a_candidate_that_reaches_no_voter_stops_without_waiting_for_its_election(self):
        cluster = self.new_cluster(2, "--election_timeout", 20_000 * SLOWDOWN)
        ticket(cluster[1])  # the follower now has all entries, so it is told to campaign at once
        cluster[2].pause()
        cluster[1].terminate()
        cluster[1].wait_line("transferring leadership")
        cluster[1].status()  # the leader answers only after it has sent that message
        cluster[1].kill()
        cluster[2].resume()
        cluster[2].wait_line("info candidate in term")
        self.assertEqual(0, cluster[2].stop())

    def test_a_second_signal_ends_a_node_even_if_it_runs_as_pid_1(self):
        if subprocess.run([*AS_PROCESS_1, "true"], check=False, capture_output=True).returncode:
            self.skipTest("cannot create process namespaces")

        def only_child(node):
            children = Path(f"/proc/{node.process.pid}/task/{node.process.pid}/children")
            return int(wait_until(lambda: children.read_text("ascii"), "the node's process"))

        leader, pid = self.start_stopping(AS_PROCESS_1, only_child)
        os.kill(pid, signal.SIGTERM)
        self.assertEqual(128 + signal.SIGTERM, leader.wait_exit())


if __name__ == "__main__":
    main()
