#!/usr/bin/python3
"""Checks how `ticketd lock` and a node react to signals in each phase of their lives.

What happens: the test stops the process from advancing beyond a phase, such as waiting in the queue
or shutting down, and sends it a signal once or twice.
What must hold: it exits with the documented code, and leaves no job and no place in a queue behind.
To add a case: add a phase_ method to LockSignals or NodeSignals."""

import itertools
import os
import signal
import threading

from support import isolation
from support.contender import LOST, state_of
from support.harness import SLOWDOWN, ProcessTest, main, wait_until
from support.http_client import NotConnected, curl
from support.proxied_locks import JOB_EXIT_CODE, ProxiedLockTest

FORWARDED = (signal.SIGTERM, signal.SIGINT, signal.SIGHUP, signal.SIGQUIT, signal.SIGUSR1)
ONCE, TWICE = 1, 2
# A request has a byte for its kind, then the length of the lock's name, and then the name.
RELEASE, SHOW = b"\x02", b"\x06"


class LockSignals(ProxiedLockTest):
    """Each phase_ method brings a new `ticketd lock` into its phase, and returns it."""

    def hold_back(self, name, kind=b""):
        """Makes the proxy hold back requests for the lock until self.gate is set: all of them, or
        those of one `kind`. Returns a function that waits until the first one is held back."""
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
        """The lock has passed to the waiter, which does not know that yet."""
        contender = self.phase_queued(name)
        await_request = self.hold_back(name)
        await_request()
        self.unlock(name)
        return contender

    def phase_running(self, name, ttl_s=600):
        return self.contend(name, "--time-to-live", ttl_s).started()

    def phase_renewing(self, name, ttl_s=12 * SLOWDOWN):
        contender = self.phase_running(name, ttl_s)
        await_request = self.hold_back(name)
        await_request()
        return contender

    def phase_terminating(self, name, ttl_s=12 * SLOWDOWN):
        """The lock is lost, and the job has survived SIGTERM."""
        contender = self.phase_running(name, ttl_s)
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
        got = f"got {number.name.removeprefix('SIG')}"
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
            self.assertEqual(JOB_EXIT_CODE, code)
            self.assertEqual(before + times, contender.log.lines.count(got))
        elif phase in ("checking", "releasing"):
            self.assertEqual(-number if number == signal.SIGINT else JOB_EXIT_CODE, code)
        else:
            self.assertEqual(128 + number if number == signal.SIGQUIT else -number, code)
            self.assertIsNone(contender.log.find("started"))
        left = self.ask("GET", name)
        return self.assertEqual(("other" if phase == "queued" else None, 0),
                                (left.get("owner"), left.get("waiting", 0)))

    def check_kill(self, phase, name, victim):
        contender = getattr(self, f"phase_{phase}")(name, ttl_s=3600)
        os.kill(contender.process.pid if victim == "ticketd" else contender.watchdog(),
                signal.SIGKILL)
        # A job that has got SIGTERM is killed after 10 s anyway, and the others after an hour.
        wait_until(lambda: not state_of(contender.command), "the end of the job", 7.5 / SLOWDOWN)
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
        """Calls check(phase, lock name, *event) for each case, which is (phase, *event)."""
        for turn, (phase, *event) in enumerate(cases):
            self.gate = threading.Event()  # pylint: disable=attribute-defined-outside-init
            self.addCleanup(self.gate.set)
            with self.noting(f"{event} while {phase}"):
                check(phase, f"lock-{turn:03}", *event)

    def test_a_signal_leaves_no_place_in_the_queue_and_no_lock_without_its_job(self):
        phases = [name.removeprefix("phase_") for name in dir(self) if name.startswith("phase_")]
        slow_phases = ("renewing", "terminating")  # these wait for a renewal, so they get only:
        few_signals = ((signal.SIGTERM, TWICE), (signal.SIGINT, TWICE), (signal.SIGHUP, ONCE))
        self.check_all(self.check_signal, [
            (phase, number, times)
            for phase, number, times in itertools.product(phases, FORWARDED, (ONCE, TWICE))
            if phase not in slow_phases or (number, times) in few_signals])

    def test_the_job_dies_with_ticketd_lock_and_with_its_watchdog(self):
        self.check_all(self.check_kill, itertools.product(("running", "renewing", "terminating"),
                                                          ("ticketd", "watchdog")))

    def test_the_hold_time_outlasts_every_end_of_the_job(self):
        kills = itertools.product(["running"], ("ticketd", "watchdog", "job"), [signal.SIGKILL])
        self.check_all(self.check_hold, [*kills, ("running", "ticketd", signal.SIGSTOP)])


class NodeSignals(ProcessTest):
    """Each phase_ method brings a new node into its phase, and returns it."""

    STOPPING = ("phase_delaying_its_shutdown", "phase_handing_over")  # SIGTERM was sent already

    @staticmethod
    def is_alive(node):
        try:
            return curl(node.url + "livez").status == 200
        except NotConnected:
            return False

    def phase_waiting_for_the_other_founders(self, cluster):
        node = cluster.add(1)
        others = ",".join(f"127.0.0.1:{isolation.free_port()}" for _ in range(2))
        node.rejoin("--cluster", f"{node.peer},{others}", wait=False).wait_line("waiting")
        return node

    def phase_waiting_to_be_admitted(self, cluster):
        contact = cluster.add(1).start()
        contact.pause()
        node = cluster.add(2).join(contact, wait=False)
        wait_until(lambda: self.is_alive(node), "the node to listen")
        return node

    def phase_without_a_majority(self, cluster):
        cluster.begin(2)[1].kill()
        return cluster[2]

    def phase_serving(self, cluster):
        return cluster.begin(1)[1]

    def phase_delaying_its_shutdown(self, cluster):
        node = cluster.add(1, "--shutdown-delay", "60s").start()
        node.terminate()
        node.wait_line("no longer reporting ready")
        return node

    def phase_handing_over(self, cluster):
        cluster.options = ["--election-timeout", 20_000 * SLOWDOWN]
        cluster.begin(2)[2].pause()
        cluster[1].terminate()
        cluster[1].wait_line("signal 15: stopping")
        return cluster[1]

    def test_only_sigterm_and_sigint_stop_a_node_and_a_second_one_ends_it_at_once(self):
        phases = [name for name in dir(self) if name.startswith("phase_")]
        for phase, last in itertools.product(phases, (signal.SIGTERM, signal.SIGINT)):
            with self.noting(f"{last.name} in {phase}"):
                cluster = self.new_cluster()
                node = getattr(self, phase)(cluster)
                for number in 2 * (signal.SIGHUP, signal.SIGUSR1, signal.SIGUSR2):
                    since = len(node.log.lines)
                    node.terminate(number)
                    self.assertTrue(node.log.wait(
                        lambda n=node, s=since, e=number: n.log.find(f"signal {int(e)}\\b", s), 20))
                self.assertTrue(self.is_alive(node))
                self.assertEqual(-last if phase in self.STOPPING else 0, node.stop(last))
                cluster.destroy()


if __name__ == "__main__":
    main()
