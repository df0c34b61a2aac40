#!/usr/bin/python3
# ctest: long
"""Checks that `ticketd lock` keeps its lock, or its place in the queue, for as long as it can.

What happens: replies come late or get lost, members fail or are replaced, or a wait is long.
What must hold: the job runs on. If replies stop for good, it ends before its lock expires.
To add a case: add a row to SCRIPTS, a time to TIMES_TO_LIVE, or a lose_ method to Outages."""

import enum
import math
import re
import subprocess
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.contender import LOST, Contender, state_of
from support.harness import SLOWDOWN, TIMING, ProcessTest, main, wait_until
from support.http_client import Connection, curl
from support.proxied_locks import JOB, JOB_EXIT_CODE, ProxiedLockTest


class Reply(enum.Enum):
    """What the proxy does with a request of `ticketd lock`."""
    PROMPT = enum.auto()
    LATE = enum.auto()  # while `ticketd lock` still waits for it
    OVERDUE = enum.auto()  # later than `ticketd lock` waits at first
    DROPPED = enum.auto()
    OUTAGE = enum.auto()  # connections break until OUTAGE_S after the last reply


PROMPT, LATE, OVERDUE, DROPPED, OUTAGE = Reply
# The replies for each lock. All later ones are dropped. Two are needed to start the job.
SCRIPTS = {
    "at-the-start": [LATE] * 2,
    "after-a-renewal": [LATE] * 3,
    "after-a-while": [LATE] * 8,
    "lost-after-late": [LATE, LATE, LATE, DROPPED, LATE],
    "lost-again-and-again": [PROMPT, PROMPT] + [DROPPED, PROMPT] * 3,
    "lost-after-a-slow-start": [DROPPED, OVERDUE, PROMPT, PROMPT, DROPPED, PROMPT],
    "lost-after-a-silence": [DROPPED, DROPPED, PROMPT, PROMPT, DROPPED, PROMPT],
    "two-outages": [PROMPT, PROMPT, OUTAGE, PROMPT, OUTAGE, PROMPT],
}


@unittest.skipUnless(TIMING, "measures a margin of a fraction of a second")
class LateAndLostReplies(ProxiedLockTest):
    TTL_S = 8  # `ticketd lock` waits for a reply for a fifth of this
    DELAYS_S = {PROMPT: 0, LATE: 1.1, OVERDUE: 2.3, DROPPED: None}
    OUTAGE_S = 0.55 * TTL_S

    def measure_margin(self, name, contender):
        """Returns the seconds from the job's SIGTERM to the end of its lock, and whether the job is
        still alive at that end."""
        def await_end():
            self.ask("GET", name, f"number={contender.number}&wait_ms=28000")
            return time.monotonic(), bool(state_of(contender.command))
        with ThreadPoolExecutor() as pool:
            end = pool.submit(await_end)
            contender.expect("got TERM")
            terminated_at = time.monotonic()
            ended_at, is_alive = end.result()
        return ended_at - terminated_at, is_alive

    def test_the_job_outlasts_late_and_lost_replies_and_ends_in_time_after_the_last_one(self):
        remaining = {name: list(script) for name, script in SCRIPTS.items()}
        replied_at = {}

        def delay_of(request):
            name = next((name for name in remaining if name.encode() in request), None)
            if name is None:
                return 0
            if remaining[name][:1] == [OUTAGE]:
                if time.monotonic() < replied_at[name] + self.OUTAGE_S:
                    raise ConnectionError
                remaining[name].pop(0)
            replied_at[name] = time.monotonic()
            return self.DELAYS_S[remaining[name].pop(0) if remaining[name] else DROPPED]
        self.proxy.delay_of = delay_of
        contenders = {name: self.contend(name, "--time-to-live", self.TTL_S, "--request-timeout",
                                         "20s") for name in remaining}
        with ThreadPoolExecutor(len(remaining)) as pool:
            results = list(pool.map(
                lambda name: self.measure_margin(name, contenders[name].started()), contenders))
        print("seconds from SIGTERM to the end of the lock:", results, file=sys.stderr)
        for (name, contender), (margin_s, is_alive) in zip(contenders.items(), results):
            self.assertEqual([], remaining[name], f"{name} has ended too early")
            self.assertFalse(is_alive, name)
            self.assertGreater(margin_s, self.TTL_S / 3 - self.DELAYS_S[LATE] * 2 / 3, name)
            self.assertEqual(LOST, contender.wait())


class LongWaits(ProxiedLockTest):
    # A waiter's place lasts for at most 30 s, unless it asks again.
    DURATION_S = 33
    TIMES_TO_LIVE = ("5s", "30s", "2m", "10m", "24h")

    def test_a_holder_and_a_waiter_keep_their_places_with_any_time_to_live(self):
        pairs = {ttl: (self.contend(ttl, "--time-to-live", ttl).started(),
                       self.contend(ttl, "--time-to-live", ttl).waiting())
                 for ttl in self.TIMES_TO_LIVE}
        end = time.monotonic() + self.DURATION_S
        while time.monotonic() < end:
            for ttl, (holder, _) in pairs.items():
                shown = self.ask("GET", ttl, f"number={holder.number}&wait_ms=50")
                self.assertEqual((str(holder.number), 1), (shown["number"], shown["waiting"]), ttl)
        for holder, waiter in pairs.values():
            self.assertEqual(JOB_EXIT_CODE, holder.finish())
            self.assertEqual(JOB_EXIT_CODE, waiter.started().finish())


class Outages(ProcessTest):
    """Each lose_ method takes one of three members away, in its own way."""

    TTL_S = 12 * SLOWDOWN

    def await_renewal(self, node, holder):
        """Waits until the lock has just been renewed, and then until the next renewal is almost
        due. Returns when it is due. The waiter must be in the queue."""
        def age_s():
            with Connection(node.http_endpoint) as connection:
                text = connection.request("GET", "/lock/nightly").text
            found = re.search(rf"number {holder.number} .* expires in (\d+) ms, 1 waiting", text)
            return self.TTL_S - int(found[1]) / 1000 if found else math.nan
        interval_s = self.TTL_S / 6
        wait_until(lambda: age_s() < interval_s / 2, lambda: f"a renewal: {holder.log.lines}")
        wait_until(lambda: age_s() > interval_s * 0.6, "the lock to get older")
        return time.monotonic() + interval_s * 0.4

    @staticmethod
    def lose_to_a_crash(node):
        node.kill()

    @staticmethod
    def lose_to_a_hang(node):
        node.pause()

    @staticmethod
    def lose_to_another_cluster(node):
        node.kill()
        node.id, node.directory = 9, node.directory.with_name("unrelated")
        node.start()

    def test_a_holder_and_a_waiter_outlast_outages_whatever_became_of_a_lost_member(self):
        for lose in (name for name in dir(self) if name.startswith("lose_")):
            with self.noting(lose):
                cluster = self.new_cluster(3)
                args = ("nightly", "--peer", cluster[1].peer, "--request-timeout", 1000 * SLOWDOWN)
                holder = Contender(self, *args, "--time-to-live", self.TTL_S, "--", *JOB).started()
                waiter = Contender(self, *args, "--time-to-live", "10m", "--", *JOB).waiting()
                getattr(self, lose)(cluster[3])
                for _ in range(2):
                    due = self.await_renewal(cluster[1], holder)
                    cluster[2].kill()
                    wait_until(lambda url=cluster[1].url: curl(url + "readyz").status == 503,
                               "the outage")
                    with self.assertRaises(subprocess.TimeoutExpired, msg=waiter.log.lines):
                        waiter.process.wait(max(1, due + 0.5 - time.monotonic()))
                    cluster[2].rejoin()
                    wait_until(lambda url=cluster[1].url: curl(url + "readyz").status == 200,
                               "the end of the outage")
                self.await_renewal(cluster[1], holder)
                cluster[3].kill()
                self.assertEqual(JOB_EXIT_CODE, holder.finish())
                self.assertEqual(JOB_EXIT_CODE, waiter.started().finish())
                cluster.destroy()

    def test_a_holder_and_a_waiter_outlast_all_members_that_they_have_talked_to(self):
        cluster = self.new_cluster(1)
        args = ("nightly", "--peer", cluster[1].peer, "--time-to-live", self.TTL_S, "--", *JOB)
        holder, waiter = Contender(self, *args).started(), Contender(self, *args).waiting()
        for node_id in (2, 3, 4):
            cluster.add(node_id).join(cluster[1])
        cluster.wait_voters(1, 2, 3, 4)
        cluster.lead(cluster[2])
        for _ in range(2):
            self.await_renewal(cluster[2], holder)
        self.assert_exit(0, cluster[2].ticketd("remove", 1))
        cluster[1].wait_exit()
        cluster[2].kill()
        for _ in range(2):
            self.await_renewal(cluster[3], holder)
        self.assertEqual(JOB_EXIT_CODE, holder.finish())
        self.assertEqual(JOB_EXIT_CODE, waiter.started().finish())


if __name__ == "__main__":
    main()
