#!/usr/bin/python3
# ctest: sanitizers
"""Nodes report their state to systemd. This test receives the messages on the socket in
NOTIFY_SOCKET."""

import os
import shutil
import socket
import tempfile
import time
from pathlib import Path

from support.harness import ProcessTest, main
from support.pace import SLOWDOWN

TIMEOUT_S = 20 * SLOWDOWN


class ServiceManager(ProcessTest):
    def listen(self, name):
        """Binds a socket to a path, or to an abstract name that follows an '@'."""
        manager = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.addCleanup(manager.close)
        manager.bind(name.replace("@", "\0", 1))
        manager.settimeout(TIMEOUT_S)
        return manager

    def node(self, cluster, node_id, name, *environment):
        """Adds a node that reports to the socket of this name."""
        node = cluster.add(node_id)
        node.under = ["env", f"NOTIFY_SOCKET={name}", *environment]
        return node

    def receive(self, manager, pattern):
        """Returns all messages up to the first that contains `pattern`."""
        received = []
        deadline = time.monotonic() + TIMEOUT_S
        while time.monotonic() < deadline:
            received.append(manager.recv(4096).decode())
            if pattern in received[-1]:
                return received
        self.fail(f"{pattern!r} was not received: {received}")

    def test_a_node_notifies_systemd_when_it_is_ready_and_when_it_stops(self):
        name = f"@ticketd-test-{os.getpid()}"
        manager = self.listen(name)
        node = self.node(self.new_cluster(), 1, name).start()
        self.assertTrue(self.receive(manager, "STATUS=leader in term")[0].startswith("READY=1\n"))
        node.stop()
        # Without WATCHDOG_USEC, there are no keep-alive messages.
        self.assertNotIn("WATCHDOG=1", self.receive(manager, "STOPPING=1"))

    def test_a_node_that_is_shutting_down_asks_its_service_manager_for_more_time(self):
        name = f"@ticketd-test-stop-{os.getpid()}"
        manager = self.listen(name)
        node = self.node(self.new_cluster(0, "--shutdown-delay", "3s"), 1, name).start()
        node.terminate()
        for _ in range(2):
            self.assertNotIn("STOPPING=1", "".join(self.receive(manager, "EXTEND_TIMEOUT_USEC=")))
        self.receive(manager, "STOPPING=1")
        self.receive(manager, "EXTEND_TIMEOUT_USEC=")
        self.assertEqual(0, node.wait_exit())

    def test_a_node_tells_its_service_manager_that_it_is_ready_even_without_a_leader(self):
        directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, directory)
        name = str(directory / "notify")
        cluster = self.new_cluster(2)
        for node in cluster.nodes.values():
            node.stop()
        manager = self.listen(name)
        cluster[1].under = ["env", f"NOTIFY_SOCKET={name}"]
        cluster[1].rejoin()
        self.assertIn("READY=1\nSTATUS=no leader", self.receive(manager, "READY=1")[0])

    def test_a_node_pings_the_systemd_watchdog_unless_the_node_is_hung(self):
        name = f"@ticketd-test-watchdog-{os.getpid()}"
        manager = self.listen(name)
        node = self.node(self.new_cluster(), 1, name, "WATCHDOG_USEC=200000").start()
        for _ in range(5):
            self.receive(manager, "WATCHDOG=1")
        node.pause()
        manager.settimeout(0.5)
        with self.assertRaises(TimeoutError):
            while True:
                manager.recv(4096)
        node.resume()
        manager.settimeout(TIMEOUT_S)
        self.receive(manager, "WATCHDOG=1")

    def test_a_node_sends_no_messages_to_the_watchdog_of_another_process(self):
        name = f"@ticketd-test-other-{os.getpid()}"
        manager = self.listen(name)
        node = self.node(self.new_cluster(), 1, name, "WATCHDOG_USEC=200000", "WATCHDOG_PID=1")
        node.start()
        received = self.receive(manager, "STATUS=leader")
        node.stop()
        self.assertNotIn("WATCHDOG=1", received + self.receive(manager, "STOPPING=1"))

    def test_a_node_runs_even_if_it_cannot_reach_its_service_manager(self):
        node = self.node(self.new_cluster(), 1, "/nowhere/notify").start()
        self.assertTrue(node.logged("cannot notify the service manager at .*/nowhere/notify"))


if __name__ == "__main__":
    main()
