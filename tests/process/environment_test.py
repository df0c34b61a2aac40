#!/usr/bin/python3
"""Resource limits and signal masks that a node inherits, and files that are deleted while it
runs."""

import contextlib
import signal
import unittest

from support import isolation
from support.harness import ProcessTest, main
from support.http_client import NotConnected, curl, ticket
from support.node import ticketd

AS_NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--")


class Limits(ProcessTest):
    def assert_refused(self, under, pattern):
        node = self.new_cluster().add(1, under=under)
        node.start(wait=False)
        node.wait_line(pattern)
        self.assertEqual(1, node.wait_exit())

    def test_a_node_refuses_to_start_if_a_ulimit_is_below_its_database_size(self):
        for option, cure in (("fsize", "ulimit -f"), ("as", "ulimit -v")):
            with self.subTest(option):
                self.assert_refused(["prlimit", f"--{option}={900 << 20}"],
                                    f"is limited to 900 MB.*{cure}.*smaller --db-size")

    def test_a_command_that_runs_out_of_memory_reports_which_limit_to_raise(self):
        words = self.new_cluster().add(1).command_line("import", "/dev/zero")
        self.assert_exit(1, ticketd(*words, under=["prlimit", f"--as={200 << 20}"]),
                         "out of memory.*ulimit -v")

    @unittest.skipUnless(isolation.is_root(), "only root can start a node as another user")
    def test_a_node_that_cannot_start_a_thread_reports_which_limit_to_raise(self):
        self.assert_refused([*AS_NOBODY, "prlimit", "--nproc=1"], "cannot start a thread.*ulimit")


class Variables(ProcessTest):
    def test_commands_name_their_variable_to_a_user_who_has_set_the_one_of_the_libraries(self):
        cluster = self.new_cluster(1)
        absent_node = cluster.add(2)
        for_libraries = {"TICKETD_NODES": cluster[1].url}
        for_both = {**for_libraries, "TICKETD_CLUSTER": cluster[1].listens_at}
        for failure, command, job in ((1, "status", []), (1, "next", []), (1, "series list", []),
                                      (125, "lock a", ["--", "true"])):
            words = [*absent_node.command_line(*command.split()), *job]
            brief = {"TICKETD_REQUEST_TIMEOUT": "200"}
            with self.noting(command):
                self.assertNotIn("TICKETD_",
                                 self.assert_exit(failure, ticketd(*words, env=brief)).err)
                self.assert_exit(failure, ticketd(*words, env=brief | for_libraries),
                                 "from TICKETD_CLUSTER")
                self.assertNotIn("TICKETD_", self.assert_exit(0, ticketd(*words, env=for_both)).err)


class Signals(ProcessTest):
    def test_stop_signals_work_even_if_the_parent_process_blocked_or_ignored_them(self):
        with_signals = ["env", "--block-signal=TERM", "--ignore-signal=INT"]
        node = self.new_cluster().add(1, under=with_signals)
        node.start()
        self.assertEqual(0, node.stop(signal.SIGTERM))
        node.rejoin()
        self.assertEqual(0, node.stop(signal.SIGINT))


class Files(ProcessTest):
    def test_a_node_exits_when_one_of_its_files_is_deleted(self):
        for name in ("journal", "data.mdb"):
            with self.subTest(name):
                node = self.new_cluster(1)[1]
                self.assertEqual(1, ticket(node))
                (node.directory / name).unlink()
                with contextlib.suppress(NotConnected):
                    curl("-d", "", node.url)
                self.assertEqual(74, node.wait_exit())
                node.wait_line(f"{name} .*was deleted while the node was running")


if __name__ == "__main__":
    main()
