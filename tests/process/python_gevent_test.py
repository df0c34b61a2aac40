#!/usr/bin/python3
"""The Python library with gevent, whose threads share one real thread and outlive a fork."""

import sys
from pathlib import Path

from support.certificates import Authority
from support.harness import ProcessTest, main
from support.libraries import output_of, require_gevent
from support.node import ROOT

CASES = Path(__file__).parent / "drivers/gevent_cases.py"
MOMENTS = ("before-import", "after-import")


class Gevent(ProcessTest):
    def run_case(self, *arguments, **variables):
        require_gevent()
        variables = variables or {"TICKETD_NODES": self.new_cluster(1)[1].url}
        return output_of(sys.executable, "-B", CASES, *arguments,
                         PYTHONPATH=ROOT / "clients/python", **variables)

    def assert_distinct(self, least, case, moments, *unpatched, **variables):
        """Checks the ids and fencing numbers that the case prints."""
        for moment in moments:
            numbers = self.run_case(case, moment, *unpatched, **variables).split()
            self.assertCountEqual(set(numbers), numbers, moment)
            self.assertGreaterEqual(len(numbers), least, moment)

    def test_greenlets_share_sequences_and_take_turns_whenever_python_was_patched(self):
        self.assert_distinct(12, "share", (*MOMENTS, "after-use"))

    def test_a_client_from_before_the_patch_can_use_tls(self):
        cluster = self.new_cluster()
        authority = Authority(cluster.directory, "authority")
        certificate, key = authority.issue("node")
        node = cluster.add(1, "--tls-cert", certificate, "--tls-key", key).start()
        variables = {"TICKETD_NODES": f"https://{node.http}", "TICKETD_TLS_CA": authority.file}
        self.assert_distinct(12, "share", ["after-import"], **variables)
        self.assert_distinct(63, "work_in_the_background", ["after-import"], "thread", **variables)

    def test_greenlets_take_turns_without_the_patch_for_queues(self):
        self.assert_distinct(12, "share", MOMENTS, "queue")

    def test_only_64_greenlets_have_a_request_under_way(self):
        self.assert_distinct(200, "crowd", (*MOMENTS, "after-use"))

    def test_real_threads_renew_prefetch_and_serve_tasks_with_the_sockets_of_gevent(self):
        self.assert_distinct(63, "work_in_the_background", ("before-import", "after-use"),
                             "thread", "select")

    def test_a_greenlet_gets_no_lock_if_its_wait_would_stop_the_others(self):
        self.assertIn("gevent.monkey.patch_all()",
                      self.run_case("lock_in_a_greenlet", "before-import", "thread"))

    def test_a_take_that_outlives_a_fork_gives_each_process_its_own_id(self):
        self.assert_distinct(2, "fork_during_takes", MOMENTS)

    def test_a_wait_that_outlives_a_fork_gives_each_process_its_own_turn(self):
        self.assert_distinct(2, "fork_during_a_wait", MOMENTS)


if __name__ == "__main__":
    main()
