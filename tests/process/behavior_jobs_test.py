#!/usr/bin/python3
"""The table of behavior: an elected job from its start to its end. See support/behavior.py."""

import datetime
import time

from support.behavior import NAME, parameters_of, row
from support.harness import main, wait_until
from support.lock_rows import LockRows
from support.pace import assert_holds


class Jobs(LockRows):
    @row()
    def test_with_a_hold_only_the_first_of_three_callers_runs_a_short_job(self) -> None:
        for ttl in (5, 60):  # a take alone would get the shorter one
            name = f"nightly {ttl}"
            lock = self.client(self.relay).lock(name, ttl=ttl, hold=600, wait=0)
            lock.release()
            self.assertFalse(lock.held())
            for _ in range(2):
                with self.fails("lock-held"):
                    self.client().lock(name, ttl=ttl, hold=600, wait=0)
            self.assertGreater(self.shown(name)["expires_in_ms"], 500_000)
        self.assertNotIn("DELETE", self.methods())

    @row()
    def test_a_lock_is_freed_when_both_its_job_and_its_hold_are_over(self) -> None:
        client = self.client(self.relay)
        client.lock(NAME, ttl=600, hold=1).release()
        self.assert_given_back()
        times = {request.method: request.time for request in self.relay.requests}
        self.assertGreater(times["DELETE"], times["PUT"] + 1)
        lock, taken = client.lock(NAME, ttl=600, hold=0.2), time.monotonic()
        wait_until(lambda: time.monotonic() > taken + 0.2, "the end of the hold")
        self.assertTrue(self.shown()["held"])
        lock.release()
        self.assertFalse(self.shown()["held"])

    @row()
    def test_anybody_can_read_the_holder_and_its_text(self) -> None:
        client = self.client()
        self.assertEqual([], client.holder(NAME))
        for options in ({}, {"wait": 0}):
            lock = client.lock(NAME, ttl=600, text="é &+", **options)
            shown = self.shown()
            since = int(datetime.datetime.fromisoformat(shown["since"]).timestamp())
            self.assertEqual([str(lock.number), shown["owner"], "é &+", str(since)],
                             self.client().holder(NAME))
            lock.release()

    @row()
    def test_a_watch_lets_the_node_wait_for_a_change(self) -> None:
        self.occupy()
        reads: list[dict[str, str]] = []
        self.relay.before = lambda request: reads.append(parameters_of(request))
        self.client(self.relay).begin("watch", NAME)
        wait_until(lambda: len(reads) >= 2, "a second read")
        self.assertEqual(self.shown()["number"], reads[1].get("number"))
        self.assertGreaterEqual(int(reads[1].get("wait_ms", 0)), 1000)

    @row()
    def test_closing_ends_waiters_threads_and_renewals_and_leaves_the_release_to_you(self) -> None:
        driver = self.new_driver()
        threads = driver.threads()
        client = driver.client(nodes=self.relay.url, timeout=60)
        ids = client.sequence("a")
        ids.next()
        locks = [client.lock(name, ttl=ttl) for name, ttl in ((NAME, 600), ("brief", 9))]
        client.lock("nightly", ttl=600, hold=500).release()
        losses = [lock.begin("lost") for lock in locks]
        waits = [client.begin("lock", NAME, ttl=600), client.begin("watch", NAME),
                 client.begin("lock", NAME, ttl=600, wait=600, task=True)]
        self.wait_for_queue(2)
        driver.says("^holder")
        for _ in range(2):
            client.close()
        self.assertEqual(["", "", *["closed"] * 3], [each.outcome() for each in losses + waits])
        self.assertEqual([False, False], [lock.held() for lock in locks])
        for call in (ids.next, lambda: client.lock("b", ttl=10), lambda: client.holder(NAME),
                     lambda: client.series("s").take("a")):
            with self.fails("closed", 0, False, says="the client is closed"):
                call()
        self.wait_for_queue(0)
        wait_until(lambda: driver.threads() <= threads, "the end of all threads", 20)
        self.relay.requests.clear()
        assert_holds(lambda: not self.relay.requests, "no renewal", 2)
        self.assertEqual(locks[0].number, int(self.shown()["number"]))
        locks[0].release()
        self.assertEqual((False, True), (self.shown()["held"], self.shown("nightly")["held"]))
        wait_until(lambda: driver.threads() <= threads, "the end of the release's threads", 20)
        self.assertEqual([], [line for line in driver.log.lines if not line.startswith("holder")])

    @row()
    def test_a_lock_outlives_a_client_that_the_program_has_dropped(self) -> None:
        client = self.client(self.relay)
        lock = client.lock(NAME, ttl=9)
        self.driver.collect(client=client.tag)
        self.relay.answered.clear()
        wait_until(lambda: self.relay.answered, "a renewal")
        self.assertEqual((True, {"PUT"}), (lock.held(), {it.method for it in self.relay.answered}))


if __name__ == "__main__":
    main()
