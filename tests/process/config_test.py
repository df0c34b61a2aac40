#!/usr/bin/python3
# ctest: sanitizers
"""Options from the environment and from a file, and reloading them with SIGHUP."""

import os
import signal

from support import isolation
from support.harness import ProcessTest, main, wait_until
from support.http_client import ticket
from support.node import SERVING, ticketd


class Reload(ProcessTest):
    def setUp(self) -> None:
        self.cluster = self.new_cluster()
        self.file = self.cluster.directory / "ticketd.conf"

    def start(self, text: str):
        self.file.write_text(text, "ascii")
        return self.cluster.add(1, "--config", self.file).start()

    def change(self, node, text: str, expected: str) -> None:
        """Replaces the file, tells the node to reload it, and waits for a log line."""
        self.file.write_text(text, "ascii")
        node.terminate(signal.SIGHUP)
        node.wait_line(expected)

    def test_a_reload_changes_the_limit_of_idempotency_keys(self) -> None:
        node = self.start("idempotency_keys = 0\n")
        node.wait_line(r"options: .*idempotency_keys = 0 \(.*ticketd.conf:1\)")
        self.assert_exit(1, node.ticketd("next", "--idempotency-key", "k"))
        self.change(node, "idempotency_keys = 5\n", "idempotency_keys = 5 .*applied")
        for _ in range(2):
            answer = self.assert_exit(0, node.ticketd("next", "--idempotency-key", "k"))
            self.assertEqual("1\n", answer.out)

    def test_a_reload_changes_the_log_level(self) -> None:
        node = self.start("")
        self.assertIsNone(node.logged(r" debug "))
        self.change(node, "debug = yes\n", "debug = yes .*applied")
        self.assert_exit(0, self.cluster.add(2).join(node).ticketd("transfer", 2))
        node.wait_line(r" debug ")

    def test_a_reload_reports_changes_that_it_cannot_apply(self) -> None:
        node = self.start("")
        self.change(node, "db_size = 64\n", "db_size = 64 .*restart the node to apply the change")
        self.change(node, "db_sise = 64\n", "ticketd.conf:1: unknown option 'db_sise'; did")
        self.file.unlink()
        node.terminate(signal.SIGHUP)
        node.wait_line("No such file or directory; keeping the current options")
        self.assertEqual(1, ticket(node))
        self.file.write_text("db_size = 64 MB\n", "ascii")
        self.assertEqual(0, node.stop())
        node.rejoin()
        self.assertEqual(64 << 20, node.status()["space"]["map_bytes"])

    def test_a_daemon_reloads_a_file_with_a_relative_path_and_reopens_its_log(self) -> None:
        self.file.write_text("daemonize = yes\npid_file = pid\n", "ascii")
        node = self.cluster.add(1, "--config", self.file.name)
        self.assert_exit(0, ticketd(*node.command_line("start", "--id", 1),
                                    cwd=self.cluster.directory))
        pid = int((self.cluster.directory / "pid").read_text("ascii"))
        log = node.directory / "ticketd.log"
        old = log.rename(log.with_suffix(".1"))
        self.file.write_text("daemonize = yes\npid_file = pid\ndebug = yes\n", "ascii")
        os.kill(pid, signal.SIGHUP)
        # The message may be in the old log file or in the new one.
        wait_until(lambda: log.exists() and ": applied" in old.read_text() + log.read_text(),
                   "a new log")
        os.kill(pid, signal.SIGTERM)
        self.assertEqual(0, isolation.wait_daemon(pid))


class Environment(ProcessTest):
    def test_commands_find_the_node_through_the_environment(self) -> None:
        node = self.new_cluster(1)[1]
        environment = {"TICKETD_PATH": str(node.directory)}
        self.assertEqual("1\n", self.assert_exit(0, ticketd("next", env=environment)).out)
        file = node.directory.parent / "ticketd.conf"
        file.write_text(f"path = {node.directory}\n", "utf-8")
        environment = {"TICKETD_CONFIG": str(file)}
        self.assertEqual("2\n", self.assert_exit(0, ticketd("next", env=environment)).out)

    def test_environment_variables_set_by_kubernetes_are_not_mistaken_for_options(self) -> None:
        node = self.new_cluster().add(1, under=["env", "TICKETD_REDIS_PORT=tcp://10.3.1.7:7000"])
        node.start()
        node.wait_line("ignored in the environment: .*TICKETD_REDIS_PORT is set by Kubernetes")
        self.assertNotIn(" redis ", node.wait_line(SERVING + ".*")[0])


class Check(ProcessTest):
    def test_checking_the_configuration_does_not_start_a_node(self) -> None:
        directory = self.new_cluster().directory
        (directory / "good").write_text(
            "path = data\nhost = no.such.host.example\nopen_access = yes\n", "ascii")
        (directory / "bad").write_text("raft_port = 70000\n", "ascii")
        line = ("start", "--id", 1, "--check-config", "--config")
        answer = self.assert_exit(0, ticketd(*line, "good", cwd=directory))
        self.assertRegex(answer.out, r"(?m)^path = data +# good:1$")
        self.assert_exit(2, ticketd(*line, "bad", cwd=directory), "bad:1: raft_port: must be")
        self.assert_exit(2, ticketd(*line, "none", cwd=directory), "cannot open 'none'")
        self.assertEqual({"good", "bad"}, {file.name for file in directory.iterdir()})


if __name__ == "__main__":
    main()
