#!/usr/bin/python3
# ctest: sanitizers
"""`ticketd lock` and `ticketd unlock`: exit codes, queues, failover, and lost locks."""

import contextlib
import os
import re
import shlex
import signal
import sqlite3
import sys
import time
import unittest

from support import isolation
from support.contender import (ERROR, LOST, NOT_TAKEN, SHORT_TTL, WAITS, Contender, LockTest,
                               shown)
from support.harness import SLOWDOWN, TICKETD, ProcessTest, main, wait_until
from support.http_client import curl
from support.late_replies import LateReplies
from support.node import LEADING, ROOT, ticketd
from support.pace import TIMING
from support.users import Users

# A job that writes each input line to a database, which rejects outdated fencing numbers.
FENCED = """
import os, sqlite3, sys
number = int(os.environ["TICKETD_LOCK_NUMBER"])
print("started", os.getpid(), number, flush=True)
for line in sys.stdin:
    with sqlite3.connect(sys.argv[1]) as database:
        rows = database.execute("UPDATE report SET body = ?, fence = ? WHERE fence <= ?",
                                (line.strip(), number, number)).rowcount
    print("accepted" if rows else "REJECTED", repr(line.strip()), "with", number, flush=True)
"""


class OneNode(LockTest):
    def test_ticketd_lock_releases_the_lock_and_returns_the_exit_code_of_its_command(self):
        for code, message, command in ((0, None, ["true"]), (7, None, ["sh", "-c", "exit 7"]),
                                       (137, None, ["sh", "-c", "kill -9 $$"]),
                                       (126, "cannot run '/': Permission denied", ["/"]),
                                       (127, "cannot run '/missing': No such", ["/missing"])):
            self.assert_exit(code, self.run_locked("--", *command), message)
            self.assertFalse(self.shown()["held"])

    def test_ticketd_lock_gives_its_child_a_new_fencing_number_and_an_empty_signal_mask(self):
        first, second = (self.run_locked("--", "printenv", "TICKETD_LOCK_NUMBER",
                                         "TICKETD_LOCK_NAME", env={"TICKETD_LOCK_NUMBER": "1"})
                         .out.split() for _ in range(2))
        self.assertEqual([self.name], first[1:])
        self.assertLess(int(first[0]), int(second[0]))
        self.assertRegex(self.run_locked("--", "cat", "/proc/self/status").out, r"SigBlk:\s0+\n")

    def test_ticketd_lock_waits_for_a_held_lock_only_as_long_as_requested(self):
        holder = self.contend("--text", "on\x1bcall").started()
        self.assert_exit(NOT_TAKEN, self.run_locked("--no-wait", "--", "true"),
                         rf"not taken: \w+ is held by \S+:{holder.process.pid}:.*on\\x1bcall")
        began = time.monotonic()
        quiet = self.assert_exit(NOT_TAKEN, self.run_locked("--wait", 1, "--quiet", "--", "true"))
        self.assertGreaterEqual(time.monotonic() - began, 1)
        self.assertEqual(("", 0), (quiet.err, self.shown()["waiting"]))
        self.assertRegex(self.node.ticketd("status").out, rf"\n{self.name} .* {holder.number} ")
        self.assertIn(self.name, curl("-H", "Accept: text/html", self.node.url + "status").text)

    def test_waiters_run_in_order_and_an_interrupted_one_leaves_the_queue(self):
        holder = self.contend().started()
        first, interrupted, last = (self.contend().waiting() for _ in range(3))
        interrupted.process.terminate()
        self.assertEqual(-signal.SIGTERM, interrupted.wait())
        self.assertEqual(2, self.shown()["waiting"])
        for previous, following in ((holder, first), (first, last)):
            self.assertIsNone(following.log.find("started"))
            self.assertEqual(0, previous.finish())
            self.assertLess(previous.number, following.started().number)

    def test_the_cron_example_in_the_docs_keeps_a_short_job_from_running_twice(self):
        line = re.search(r"\* root ticketd lock \S+ (.*) -- ",
                         (ROOT / "docs/locks/command.md").read_text("utf-8"))
        answers = [self.run_locked(*line[1].split(), "--", "echo", "sent") for _ in range(2)]
        self.assertEqual([(0, "sent\n", ""), (NOT_TAKEN, "", "")],
                         [(answer.code, answer.out, answer.err) for answer in answers])
        self.assertGreater(self.shown()["expires_in_ms"], 300_000)

    def test_a_killed_waiter_gets_the_lock_only_briefly(self):
        holder = self.contend("--time-to-live", "1h").started()
        self.assertGreater(self.shown()["expires_in_ms"], 3_000_000)
        waiter = self.contend("--time-to-live", "1h", "--hold", "1h").waiting()
        waiter.close()
        holder.finish()
        self.assertLessEqual(self.shown().get("expires_in_ms", 0), 10_000)

    def test_the_lock_expires_after_the_hold_time_or_the_time_to_live_whichever_is_later(self):
        for time_to_live, expected_ms in (("5m", 600_000), ("1h", 3_600_000)):
            self.assert_exit(0, self.run_locked("--hold", "10m", "--time-to-live", time_to_live,
                                                "--text", "kept", "--", "true"))
            lock = self.shown()
            self.assertTrue(-100_000 < lock["expires_in_ms"] - expected_ms <= 1000, lock)
            self.assertEqual("kept", lock["text"])
            self.assert_exit(0, self.node.ticketd("unlock", self.name))

    def test_a_renewal_shortly_before_the_job_ends_does_not_extend_the_hold_time(self):
        holder = self.contend("--hold", "1m", "--time-to-live", "1m").started()
        ended_ms = (time.monotonic() + 60) * 1000
        # This has the effect of a renewal in the last seconds of the hold time.
        lock = self.shown()
        renewal = f"owner={lock['owner']}&number={lock['number']}&ttl_ms=120000"
        renewed = curl("-X", "PUT", f"{self.node.url}lock/{self.name}?{renewal}")
        self.assertEqual(200, renewed.status)
        self.assertEqual(0, holder.finish())
        left_ms = ended_ms - time.monotonic() * 1000
        self.assertLess(self.shown()["expires_in_ms"], left_ms + 30_000)

    def test_a_job_that_asks_for_its_own_lock_fails_but_its_daemon_waits(self):
        again = (TICKETD, "lock", *self.lock, "--")
        other = (TICKETD, "lock", "other", "--peer", self.node.peer, "--")
        for between in ((), other, ("setsid", "sh", "-c", '"$@"; exit', "sh"),
                        ("env", "-u", "TICKETD_LOCK_OWNER", "setsid", "-wf")):
            self.assert_exit(NOT_TAKEN, self.run_locked("--", *between, *again, "true"),
                             "already runs under the lock")
            self.assertFalse(self.shown()["held"])
        later = shlex.join(map(str, (*again, "echo", "followed")))
        script = 'setsid -f sh -c "read -r line; $0"; echo "started $$ 0"; exec sleep 600'
        holder = self.contend(command=("sh", "-c", script, later)).started()
        holder.type("go")
        holder.waiting().process.terminate()
        holder.expect("followed")

    def test_a_daemon_waits_for_the_hold_time_of_the_job_that_started_it(self):
        later = shlex.join(map(str, (TICKETD, "lock", *self.lock, "--", "echo", "followed")))
        holder = self.contend("--hold", "1h", command=("setsid", "-f", "sh", "-c",
                                                       f"read -r line; {later}"))
        self.assertEqual(0, holder.wait())
        holder.type("go")
        holder.waiting()
        self.assert_exit(0, self.node.ticketd("unlock", self.name))
        holder.expect("followed")

    def test_a_job_that_ends_before_it_notices_an_unlock_counts_as_lost(self):
        for hold in ("0", "1h"):
            answer = self.run_locked("--hold", hold, "--", TICKETD, "unlock", *self.lock)
            self.assert_exit(LOST, answer, "lost the lock .* after its last renewal")

    def test_unlock_names_the_holder_ends_its_job_and_spares_a_later_holder(self):
        def unlock(*options):
            return self.node.ticketd("unlock", self.name, *options)
        holder = self.contend(*SHORT_TTL, "--text", "stuck").started()
        waiter = self.contend().waiting()
        self.assertRegex(self.assert_exit(0, unlock("--number", holder.number)).out,
                         rf"released .*:{holder.process.pid}:.* {holder.number} .*stuck\n"
                         rf".* is held by \S+:{waiter.process.pid}:")
        self.assertEqual(LOST, holder.wait())
        self.assert_exit(1, unlock("--number", holder.number), "nothing was released")
        self.assertEqual(0, waiter.started().finish())
        self.assertIn("is not held", self.assert_exit(0, unlock()).out)


class NewCluster(ProcessTest):
    def replace_cluster(self, replace):
        """Returns a holder and a waiter after `replace` has put a new cluster at their address."""
        cluster = self.new_cluster(1)
        node = cluster[1]
        self.assert_exit(0, node.ticketd("backup", cluster.directory / "backup"))
        arguments = ("nightly", "--peer", node.peer, "--time-to-live", 9 * SLOWDOWN, "--", *WAITS)
        holder = Contender(self, *arguments).started()
        waiter = Contender(self, *arguments).waiting()
        node.stop()
        replace(node, cluster.directory)
        return holder, waiter

    def test_after_a_recovery_or_a_restore_the_holder_stops_and_the_waiter_runs(self):
        def recover(node, _):
            self.assert_exit(0, ticketd(*node.command_line("recover", "--forward", "clock",
                                                           "--yes")))
            node.rejoin()
        def restore(node, directory):
            node.directory = directory / "restored"
            self.assert_exit(0, ticketd(*node.command_line(
                "restore", directory / "backup", "--id", 1, "--forward", 1000, "--yes")))
            node.rejoin()
        for replace in (recover, restore):
            holder, waiter = self.replace_cluster(replace)
            self.assertEqual(LOST, holder.wait())
            holder.expect("refused to renew")
            self.assertLess(holder.number, waiter.started().number)
            self.assertEqual(0, waiter.finish())

    def test_an_unrelated_cluster_at_the_same_address_gives_no_lock_to_a_waiter(self):
        _, waiter = self.replace_cluster(lambda node, _: node.start("--force"))
        self.assertEqual(ERROR, waiter.wait())
        waiter.expect("belongs to another cluster")


@unittest.skipUnless(TIMING, "needs replies within a fraction of a second")
class SlowLeader(ProcessTest):
    def wait_behind_proxy(self, delay_s, *options):
        """Returns a waiter whose turn comes when the leader's replies have become slow."""
        node = self.new_cluster().add(1, advertise=LateReplies.ADVERTISED).start()
        proxy = self.enterContext(LateReplies(node))
        curl("-d", "owner=ann", f"http://127.0.0.1:{node.http_port}/lock/a")
        waiter = Contender(self, "a", "--peer", node.peer, *options, "--", "true").waiting()
        proxy.delay_of = lambda request: delay_s
        self.assert_exit(0, ticketd("unlock", "a", "--peer", node.listens_at))
        return waiter

    def test_a_waiter_waits_longer_for_slow_replies(self):
        # At first it waits for a fifth of the time to live.
        self.assertEqual(0, self.wait_behind_proxy(1.75, "--time-to-live", 8).wait())

    def test_a_waiter_gives_up_if_all_replies_come_too_late(self):
        waiter = self.wait_behind_proxy(1, "--time-to-live", 2, "--request-timeout", 700)
        self.assertEqual(ERROR, waiter.wait())
        waiter.expect("too late; increase --request-timeout")


class Credentials(ProcessTest):
    def test_ticketd_lock_needs_the_cluster_key_or_a_token_that_permits_the_lock(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", cron="lock:jobs/*")
        node = cluster.add(1, *users.node_options()).start()
        def attempt(name, *options, **keywords):
            return ticketd("lock", name, "--cluster", node.peer, *options, "--", "true",
                           cwd=cluster.directory, **keywords)
        token = users.environment("cron")
        self.assert_exit(0, attempt("jobs/a", env=token))
        self.assert_exit(ERROR, attempt("other", env=token), "user cron may not lock other")
        for name, code, message in (("jobs/a", 0, None), ("other", 1, "may not lock other")):
            self.assert_exit(code, users.ticketd("cron", node, "unlock", name), message)
        self.assert_exit(ERROR, attempt("a", "--token-file", "missing"), "missing")
        node.stop()
        self.assert_exit(ERROR, attempt("a", "--request-timeout", 200), "no node answers")
        node.rejoin()
        self.assert_exit(ERROR, attempt("a"), "--cluster-key")
        # The error still mentions the missing key if another listed member is down.
        both = f"{node.peer},127.0.0.1:{isolation.free_port()}"
        self.assert_exit(ERROR, attempt("a", "--peer", both, "--request-timeout", 1000 * SLOWDOWN),
                         "--cluster-key")
        self.assert_exit(0, attempt("a", *node.security))


class ThreeNodes(ProcessTest):
    def wait_renewal(self, node, holder):
        """Waits until the holder renews its lock. Checks that the fencing number stays the same."""
        left = [float("inf")]
        def has_grown():
            lock = shown(node, "nightly")
            self.assertEqual(str(holder.number), lock.get("number"), holder.log.lines)
            left.append(lock["expires_in_ms"])
            return left[-1] > left[-2]
        wait_until(has_grown, "a renewal")

    def test_a_holder_keeps_its_lock_if_one_node_hangs_but_not_if_the_majority_is_lost(self):
        cluster = self.new_cluster(3)
        old = cluster.leader()
        holder = Contender(self, "nightly", "--peer", old.peer, "--time-to-live", 9 * SLOWDOWN,
                           "--request-timeout", 1000 * SLOWDOWN, "--", *WAITS).started()
        old.pause()
        # Find the leader in the logs, because cluster.leader() would block on the paused node.
        leader = wait_until(lambda: next((node for node in cluster.running if node.logged(LEADING)),
                                         None), "a new leader")
        self.wait_renewal(leader, holder)
        leader.kill()
        self.assertEqual(LOST, holder.wait())
        holder.expect("lost the lock nightly, and ended the command: no leader")

    def test_a_lock_protects_a_job_even_if_the_leader_is_killed_and_the_holder_is_paused(self):
        began = time.monotonic()
        def say(text):
            print(f"{time.monotonic() - began:5.2f} s  {text}", flush=True)
        def show(name, pattern):
            say(f"{name}: {machines[name].expect(pattern).string}")
        def write(name, line, verdict):
            machines[name].type(line)
            show(name, f"{verdict} '{line}'")

        cluster = self.new_cluster(3)
        file = cluster.directory / "reports.db"
        database = self.enterContext(contextlib.closing(sqlite3.connect(file)))
        database.executescript("CREATE TABLE report AS SELECT '' AS body, 0 AS fence")
        machines = {}
        for name, node in zip("ABC", cluster.running):
            machines[name] = Contender(self, "nightly", "--peer", node.peer, *SHORT_TTL, "--text",
                                       f"machine {name}", "--", sys.executable, "-c", FENCED, file)
            show(name, "started" if name == "A" else "waiting")
        first = machines["A"].started()
        write("A", "page 1", "accepted")

        leader = cluster.leader()
        leader.kill()
        say(f"killed the leader, node {leader.id}")
        leader = cluster.leader()
        self.wait_renewal(leader, first)
        say(f"node {leader.id} leads, and A has renewed its lock")
        write("A", "page 2", "accepted")

        for pid in (first.process.pid, first.watchdog(), first.command):
            os.kill(pid, signal.SIGSTOP)
        say("paused machine A with SIGSTOP: ticketd lock, its watchdog and the job")
        show("B", "started")
        write("B", "report of B", "accepted")
        os.kill(first.command, signal.SIGCONT)
        say("the job of A wakes up first")
        write("A", "page 3", "REJECTED")
        for pid in (first.watchdog(), first.process.pid):
            os.kill(pid, signal.SIGCONT)
        show("A", "lost the lock")
        self.assertEqual([("report of B",)], database.execute("SELECT body FROM report").fetchall())

        self.assertIsNone(machines["C"].log.find("started"))
        machines["B"].finish()
        show("C", "started")
        write("C", "report of C", "accepted")
        codes = {name: machine.finish() for name, machine in machines.items()}
        say(f"exit codes: {codes}")
        self.assertEqual({"A": LOST, "B": 0, "C": 0}, codes)


if __name__ == "__main__":
    main()
