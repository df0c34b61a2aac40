#!/usr/bin/python3
"""Each outside event in each phase of a life cycle, once and twice: for `ticketd lock`, and for a
node. Also the margin that `ticketd lock` leaves when replies come late, and then not at all."""

import itertools
import json
import math
import os
import re
import signal
import subprocess
import sys
import threading
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from support import isolation
from support.contender import LOST, Contender, state_of
from support.harness import SLOWDOWN, TIMING, ProcessTest, main, wait_until
from support.http_client import Connection, NotConnected, curl
from support.late_replies import LateReplies
from support.node import ticketd

FORWARDED = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGQUIT, signal.SIGUSR1)
# In a request, the byte for its kind comes before the name of the lock.
RELEASE, SHOW = b"\x02", b"\x06"
# Survives these signals, and prints them. Exits with 7 at the end of its input.
JOB = ("sh", "-c", """
for name in TERM INT HUP QUIT USR1; do trap "echo got $name; is_signaled=1" $name; done
echo "started $$ $TICKETD_LOCK_NUMBER"
while is_signaled=; read -r line || [ -n "$is_signaled" ]; do :; done
exit 7""")


class ProxiedLocks(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster().add(1, advertise=LateReplies.ADVERTISED).start()
        self.proxy = self.enterContext(LateReplies(self.node))

    def ask(self, method, name, query=""):
        with Connection(self.node.http_endpoint, timeout_s=30) as connection:
            return json.loads(connection.request(method, f"/lock/{name}?{query}",
                                                 ["Accept: application/json"]).body)

    def contend(self, name, *options):
        return Contender(self, name, "--peer", self.node.peer, *options, "--", *JOB)

    def unlock(self, name):
        self.assert_exit(0, ticketd("unlock", name, "--peer", self.node.listens_at))


class LockPhases(ProxiedLocks):
    """Each phase_ method brings a new `ticketd lock` into its phase, and returns it."""

    def hold_back(self, name, kind=b""):
        """Keeps later requests for the lock from the node until self.gate opens, or only those of
        one kind. Returns a function that waits for the first one."""
        arrived, gate = threading.Event(), self.gate

        def delay_of(request):
            if kind + bytes([len(name)]) + name.encode() in request:
                arrived.set()
                gate.wait()
            return 0
        self.proxy.delay_of = delay_of
        return lambda: self.assertTrue(arrived.wait(20 * SLOWDOWN))

    def phase_asking(self, name):
        await_request = self.hold_back(name)
        contender = self.contend(name)
        await_request()
        return contender

    def phase_queued(self, name):
        self.ask("POST", name, "owner=other&ttl_ms=600000")
        return self.contend(name).waiting()

    def phase_granted(self, name):
        contender = self.phase_queued(name)
        self.hold_back(name)()
        self.unlock(name)
        return contender

    def phase_running(self, name):
        return self.contend(name).started()

    def phase_renewing(self, name):
        contender = self.contend(name, "--time-to-live", 3 * SLOWDOWN).started()
        self.hold_back(name)()
        return contender

    def phase_terminating(self, name):
        """The lock is lost, and the job has survived SIGTERM."""
        contender = self.contend(name, "--time-to-live", 12 * SLOWDOWN).started()
        self.unlock(name)
        contender.expect("got TERM")
        return contender

    def phase_checking(self, name, kind=SHOW):
        """The job has ended, and `ticketd lock` checks that it still has the lock."""
        contender = self.phase_running(name)
        await_request = self.hold_back(name, kind)
        contender.process.stdin.close()
        await_request()
        return contender

    def phase_releasing(self, name):
        return self.phase_checking(name, RELEASE)

    def check_signal(self, phase, name, number, times):
        contender = getattr(self, f"phase_{phase}")(name)
        has_job = phase in ("running", "renewing", "terminating")
        got = f"got {number.name[3:]}"
        before = contender.log.lines.count(got)
        for sent in range(1, times + 1):
            contender.process.send_signal(number)
            if has_job:
                wait_until(lambda n=sent: contender.log.lines.count(got) == before + n, got)
            if has_job and phase != "terminating":
                self.assertEqual(str(contender.number), self.ask("GET", name).get("number"))
        self.gate.set()
        if phase == "terminating":  # the job must be killed, whatever else it gets
            self.assertIn(contender.wait(), (LOST, -number) if number == signal.SIGINT else (LOST,))
            return self.assertEqual("", state_of(contender.command))
        code = contender.finish()
        if has_job:
            self.assertEqual((7, times), (code, contender.log.lines.count(got) - before))
        elif phase in ("checking", "releasing"):
            self.assertEqual(-number if number == signal.SIGINT else 7, code)
        else:
            self.assertEqual(128 + number if number == signal.SIGQUIT else -number, code)
            self.assertIsNone(contender.log.find("started"))
        left = self.ask("GET", name)
        return self.assertEqual(("other" if phase == "queued" else None, 0),
                                (left.get("owner"), left.get("waiting", 0)))

    def check_kill(self, phase, name, victim):
        contender = getattr(self, f"phase_{phase}")(name)
        os.kill(contender.process.pid if victim == "ticketd" else contender.watchdog(),
                signal.SIGKILL)
        wait_until(lambda: not state_of(contender.command), "the end of the job", timeout_s=1.5)
        self.gate.set()
        self.assertEqual(-signal.SIGKILL if victim == "ticketd" else LOST, contender.wait())

    def check_hold(self, _phase, name, victim, number):
        contender = self.contend(name, "--hold", "10m", "--time-to-live", 3 * SLOWDOWN).started()
        os.kill({"ticketd": contender.process.pid, "watchdog": contender.watchdog(),
                 "job": contender.command}[victim], number)
        if number == signal.SIGSTOP:
            wait_until(lambda: not state_of(contender.command), "the end of the job")
            contender.process.send_signal(signal.SIGCONT)
        contender.wait()
        self.assertGreater(self.ask("GET", name).get("expires_in_ms", 0), 500_000)

    def check_all(self, check, cases):
        for turn, (phase, *event) in enumerate(cases):
            self.gate = threading.Event()  # pylint: disable=attribute-defined-outside-init
            self.addCleanup(self.gate.set)
            with self.noting(f"{event} while {phase}"):
                check(phase, f"lock-{turn:03}", *event)

    def test_a_signal_leaves_no_place_in_the_queue_and_no_lock_without_its_job(self):
        phases = [name[6:] for name in dir(self) if name.startswith("phase_")]
        slow = ("renewing", "terminating")  # these wait for a renewal
        self.check_all(self.check_signal, [
            case for case in itertools.product(phases, FORWARDED, (1, 2))
            if case[0] not in slow or case[1:] in ((signal.SIGTERM, 2), (signal.SIGINT, 2),
                                                   (signal.SIGHUP, 1))])

    def test_the_job_dies_with_ticketd_lock_and_with_its_watchdog(self):
        self.check_all(self.check_kill, itertools.product(("running", "renewing", "terminating"),
                                                          ("ticketd", "watchdog")))

    def test_the_hold_time_outlasts_every_end_of_the_job(self):
        kills = itertools.product(["running"], ("ticketd", "watchdog", "job"), [signal.SIGKILL])
        self.check_all(self.check_hold, [*kills, ("running", "ticketd", signal.SIGSTOP)])


@unittest.skipUnless(TIMING, "measures a margin of a fraction of a second")
class LockMargin(ProxiedLocks):
    TTL_S = 8
    # `ticketd lock` waits for a reply for a fifth of the time to live.
    LATE_S = 1.1
    # A reply comes at once, late, later than `ticketd lock` waits at first, or never.
    DELAYS_S = {".": 0, "l": LATE_S, "L": 2.3, "x": None}
    # In an outage, written as "o", connections break until this long after the last reply.
    OUTAGE_S = 0.55 * TTL_S
    # The replies for each lock, which are followed by silence. Two are needed to start the job.
    HISTORIES = {"at-the-start": "ll", "after-a-renewal": "lll", "after-a-while": "llllllll",
                 "lost-after-late": "lllxl", "lost-again-and-again": "..x.x.x.",
                 "lost-after-a-slow-start": "xL..x.", "lost-after-a-silence": "xx..x.",
                 "two-outages": "..o.o."}

    def watch(self, name, contender):
        """Returns how long before the end of its lock the job gets SIGTERM, and if it is alive
        then."""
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
        left = {name: list(history) for name, history in self.HISTORIES.items()}
        replied_at = {}

        def delay_of(request):
            name = next((name for name in left if name.encode() in request), None)
            if name is None:
                return 0
            if left[name][:1] == ["o"]:
                if time.monotonic() < replied_at[name] + self.OUTAGE_S:
                    raise ConnectionError
                left[name].pop(0)
            replied_at[name] = time.monotonic()
            return self.DELAYS_S[left[name].pop(0) if left[name] else "x"]
        self.proxy.delay_of = delay_of
        contenders = {name: self.contend(name, "--time-to-live", self.TTL_S, "--request-timeout",
                                         "20s") for name in left}
        with ThreadPoolExecutor(len(left)) as pool:
            results = list(pool.map(lambda name: self.watch(name, contenders[name].started()),
                                    contenders))
        print("seconds from SIGTERM to the end of the lock:", results, file=sys.stderr)
        for (name, contender), (margin_s, is_alive) in zip(contenders.items(), results):
            self.assertEqual([], left[name], f"{name} has ended too early")
            self.assertFalse(is_alive, name)
            self.assertGreater(margin_s, self.TTL_S / 3 - self.LATE_S * 2 / 3, name)
            self.assertEqual(LOST, contender.wait())


class LongWaits(ProxiedLocks):
    # A waiter's place lasts for at most 30 s, unless it asks again.
    LASTS_S = 33
    TIMES_TO_LIVE = ("5s", "30s", "2m", "10m", "24h")

    def test_a_holder_and_a_waiter_keep_their_places_with_any_time_to_live(self):
        pairs = {ttl: (self.contend(ttl, "--time-to-live", ttl).started(),
                       self.contend(ttl, "--time-to-live", ttl).waiting())
                 for ttl in self.TIMES_TO_LIVE}
        end = time.monotonic() + self.LASTS_S
        while time.monotonic() < end:
            for ttl, (holder, _) in pairs.items():
                shown = self.ask("GET", ttl, f"number={holder.number}&wait_ms=50")
                self.assertEqual((str(holder.number), 1), (shown["number"], shown["waiting"]), ttl)
        for holder, waiter in pairs.values():
            self.assertEqual(7, holder.finish())
            self.assertEqual(7, waiter.started().finish())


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
                line = ("nightly", "--peer", cluster[1].peer, "--request-timeout", 1000 * SLOWDOWN)
                holder = Contender(self, *line, "--time-to-live", self.TTL_S, "--", *JOB).started()
                waiter = Contender(self, *line, "--time-to-live", "10m", "--", *JOB).waiting()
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
                self.assertEqual(7, holder.finish())
                self.assertEqual(7, waiter.started().finish())
                cluster.destroy()

    def test_a_holder_and_a_waiter_outlast_all_members_that_they_have_talked_to(self):
        cluster = self.new_cluster(1)
        line = ("nightly", "--peer", cluster[1].peer, "--time-to-live", self.TTL_S, "--", *JOB)
        holder, waiter = Contender(self, *line).started(), Contender(self, *line).waiting()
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
        self.assertEqual(7, holder.finish())
        self.assertEqual(7, waiter.started().finish())


class NodePhases(ProcessTest):
    """Each phase_ method returns a node in that phase, and whether it is shutting down already."""

    @staticmethod
    def is_alive(node):
        try:
            return curl(node.url + "livez").status == 200
        except NotConnected:
            return False

    def phase_waiting_for_its_list(self, cluster):
        node = cluster.add(1)
        others = ",".join(f"127.0.0.1:{isolation.free_port()}" for _ in range(2))
        node.rejoin("--cluster", f"{node.peer},{others}", wait=False).wait_line("waiting")
        return node, False

    def phase_waiting_to_be_admitted(self, cluster):
        contact = cluster.add(1).start()
        contact.pause()
        node = cluster.add(2).join(contact, wait=False)
        wait_until(lambda: self.is_alive(node), "the node to listen")
        return node, False

    def phase_without_a_majority(self, cluster):
        cluster.begin(2)[1].kill()
        return cluster[2], False

    def phase_serving(self, cluster):
        return cluster.begin(1)[1], False

    def phase_delaying_its_shutdown(self, cluster):
        node = cluster.add(1, "--shutdown-delay", "60s").start()
        node.terminate()
        node.wait_line("no longer reporting ready")
        return node, True

    def phase_handing_over(self, cluster):
        cluster.options = ["--election-timeout", 20_000 * SLOWDOWN]
        cluster.begin(2)[2].pause()
        cluster[1].terminate()
        cluster[1].wait_line("signal 15: stopping")
        return cluster[1], True

    def test_only_sigterm_and_sigint_stop_a_node_and_a_second_one_ends_it_at_once(self):
        phases = [name for name in dir(self) if name.startswith("phase_")]
        for phase, last in itertools.product(phases, (signal.SIGTERM, signal.SIGINT)):
            with self.noting(f"{last.name} in {phase}"):
                cluster = self.new_cluster()
                node, is_stopping = getattr(self, phase)(cluster)
                for number in 2 * (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2):
                    since = len(node.log.lines)
                    node.terminate(number)
                    self.assertTrue(node.log.wait(
                        lambda n=node, s=since, e=number: n.log.find(f"signal {int(e)}\\b", s), 20))
                self.assertTrue(self.is_alive(node))
                self.assertEqual(-last if is_stopping else 0, node.stop(last))
                cluster.destroy()


if __name__ == "__main__":
    main()
