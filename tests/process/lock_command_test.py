#!/usr/bin/python3
"""`ticketd lock`: exit codes, queues, signals, terminals, failover, and lost locks."""

import contextlib
import json
import os
import pty
import re
import select
import shlex
import signal
import sqlite3
import subprocess
import sys
import time
from pathlib import Path

import isolation
from harness import SLOWDOWN, TICKETD, Cluster, ProcessTest, close_cleanly, main, wait_until
from http_client import curl
from node import LEADING, ROOT, Log, spawn, ticketd
from users import Users

NOT_TAKEN, LOST, ERROR = 75, 76, 125
# A short time to live, for tests that wait for a lock to expire. Longer in slow builds.
SHORT_TTL = ("--time-to-live", 3 if SLOWDOWN == 1 else 5)

# A command that runs until its standard input is closed.
WAITS = ("sh", "-c", 'echo "started $$ $TICKETD_LOCK_NUMBER"; cat')
# Like WAITS, but waits in a child process that survives SIGTERM.
STUBBORN = ("sh", "-c", '''(trap "echo terminated" TERM; echo "started $$ $TICKETD_LOCK_NUMBER"
                            read -r line; read -r line); true''')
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


def state_of(pid):
    """Returns the letter for the state of a process, or "" if it has ended."""
    try:
        state = Path(f"/proc/{pid}/stat").read_text("utf-8").rpartition(")")[2].split()[0]
    except (FileNotFoundError, ProcessLookupError):
        return ""
    return "" if state in "ZX" else state


def children_of(pid):
    return [int(word) for word in
            Path(f"/proc/{pid}/task/{pid}/children").read_text("ascii").split()]


def shown(node, name):
    return json.loads(curl("-H", "Accept: application/json", f"{node.url}lock/{name}").body)


class Contender:
    """A `ticketd lock` in the background."""

    def __init__(self, test, *arguments):
        self.process = spawn(["lock", *arguments], stdin=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.log = Log()
        self.log.follow(self.process.stdout)
        self.command = self.number = None
        test.addCleanup(self.close)

    def expect(self, pattern):
        found = self.log.wait(lambda: self.log.find(pattern), 20)
        assert found, f"{pattern!r} is not in {self.log.lines}"
        return found

    def started(self):
        self.command, self.number = map(int, self.expect(r"started (\d+) (\d+)").groups())
        return self

    def waiting(self):
        self.expect("waiting: ")
        return self

    def watchdog(self):
        return next(pid for pid in children_of(self.process.pid) if pid != self.command)

    def type(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def wait(self):
        return self.process.wait(20 * SLOWDOWN)

    def finish(self):
        self.process.stdin.close()
        return self.wait()

    def close(self):
        self.process.kill()
        self.finish()


class Terminal:
    """An interactive bash with job control."""

    def __init__(self, test):
        self._screen, terminal = pty.openpty()
        self._process = subprocess.Popen(  # pylint: disable=consider-using-with
            ["setpriv", "--pdeathsig", "KILL", "--", "setsid", "--ctty", "bash", "--norc", "-i"],
            stdin=terminal, stdout=terminal, stderr=terminal,
            env={**os.environ, "PS1": "<prompt>", "TERM": "dumb", "HISTFILE": ""})
        os.close(terminal)
        isolation.started.add(self._process.pid)
        self._unread = ""
        test.addCleanup(self.close)
        self.type("", "<prompt>")

    def type(self, keys, pattern):
        """Types the keys, and waits for output that matches."""
        os.write(self._screen, keys.encode())
        while not (found := re.search(pattern, self._unread, re.DOTALL)):
            ready, _, _ = select.select([self._screen], [], [], 20 * SLOWDOWN)
            assert ready, f"{pattern!r} is not in {self._unread!r}"
            self._unread += os.read(self._screen, 4096).decode(errors="replace")
        self._unread = self._unread[found.end():]

    def close(self):
        os.close(self._screen)
        self._process.kill()
        self._process.wait()


class OneNode(ProcessTest):
    """Each test uses its own lock."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.node = cls.cluster.begin(1)[1]

    def setUp(self):
        self.name = self.id().rpartition(".")[2]
        self.lock = (self.name, "--peer", self.node.peer)

    def run_locked(self, *arguments, **options):
        return ticketd("lock", *self.lock, *arguments, **options)

    def contend(self, *options, command=WAITS):
        return Contender(self, *self.lock, *options, "--", *command)

    def shown(self):
        return shown(self.node, self.name)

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

    def test_the_cron_example_in_the_readme_keeps_a_short_job_from_running_twice(self):
        line = re.search(r"\* root ticketd lock \S+ (.*) -- ",
                         (ROOT / "README.md").read_text("utf-8"))
        answers = [self.run_locked(*line[1].split(), "--", "echo", "sent") for _ in range(2)]
        self.assertEqual([(0, "sent\n", ""), (NOT_TAKEN, "", "")],
                         [(answer.code, answer.out, answer.err) for answer in answers])
        self.assertGreater(self.shown()["expires_in_ms"], 300_000)

    def test_after_sigterm_the_lock_is_held_until_the_whole_process_group_has_exited(self):
        holder = self.contend(command=STUBBORN).started()
        holder.process.terminate()
        holder.expect("terminated")
        wait_until(lambda: not state_of(holder.command), "the first process to end")
        self.assert_exit(NOT_TAKEN, self.run_locked("--no-wait", "--", "true"))
        self.assertEqual(128 + signal.SIGTERM, holder.finish())
        self.assertFalse(self.shown()["held"])

    def test_ticketd_lock_also_signals_and_waits_for_a_child_in_another_process_group(self):
        # timeout(1) moves itself and its command into a new process group.
        stubborn = '''trap "echo terminated" TERM; echo "started $$ $TICKETD_LOCK_NUMBER"
                      while true; do sleep 600 & wait; done'''
        holder = self.contend(command=("sh", "-c", 'timeout 600 sh -c "$0"; true', stubborn))
        holder.started()
        holder.process.terminate()
        holder.expect("terminated")
        self.assert_exit(NOT_TAKEN, self.run_locked("--no-wait", "--", "true"))
        holder.process.kill()
        wait_until(lambda: not state_of(holder.command), "the watchdog to kill the child", 10)

    def test_the_command_is_terminated_if_a_lock_renewal_is_refused(self):
        holder = self.contend(*SHORT_TTL, command=STUBBORN).started()
        curl("-X", "DELETE", "-d", f"owner={self.shown()['owner']}", "-d",
             f"number={holder.number}", f"{self.node.url}lock/{self.name}")
        holder.expect("terminated")
        self.assertEqual(LOST, holder.wait())
        holder.expect("lost the lock .* refused to renew")

    def test_the_child_of_a_suspended_ticketd_lock_is_killed_before_the_lock_expires(self):
        holder = self.contend(*SHORT_TTL, command=STUBBORN).started()
        (child,) = children_of(holder.command)
        os.killpg(holder.process.pid, signal.SIGSTOP)
        holder.expect("terminated")
        self.contend().started()
        self.assertEqual("", state_of(child))
        holder.process.send_signal(signal.SIGCONT)
        self.assertEqual(LOST, holder.wait())

    def test_the_child_process_is_killed_if_ticketd_lock_or_its_watchdog_dies(self):
        for victim, code in ((Contender.watchdog, LOST), (lambda each: each.process.pid, -9)):
            holder = self.contend(command=STUBBORN).started()
            (child,) = children_of(holder.command)
            os.kill(victim(holder), signal.SIGKILL)
            self.assertEqual(code, holder.wait())
            wait_until(lambda pid=child: not state_of(pid), "the command's child to end", 10)

    def test_the_child_of_ticketd_lock_can_use_the_terminal_with_job_control(self):
        terminal = Terminal(self)
        locked = shlex.join([str(TICKETD), "lock", *self.lock, "--", "sed", "-u", "s/^/got-/"])
        for pipe in ("", " | cat"):
            terminal.type(f"{locked}{pipe}\n", r"got-/.*\n")
            terminal.type("one\n", "got-one")
            terminal.type("\x1a", "Stopped.*<prompt>")
            terminal.type("fg\n", r"got-/.*\n")
            terminal.type("two\n", "got-two")
            terminal.type("\x04", "<prompt>")
        # A calling script gets the terminal back after the command. Ctrl-C ends both the script and
        # the command.
        script = f"{locked}; read -r line; echo read-$line; {locked}; exit 0"
        terminal.type(f"bash -c {shlex.quote(script)}\n", r"exit 0.*\n")
        terminal.type("three\n", "got-three")
        terminal.type("\x04four\n", "read-four")
        terminal.type("five\n", "got-five")
        terminal.type("\x03", "<prompt>")
        terminal.type("echo code-$?\n", "code-130")
        self.assertFalse(self.shown()["held"])


class Credentials(ProcessTest):
    def test_ticketd_lock_needs_the_cluster_key_or_a_token_that_permits_the_lock(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", cron="lock:jobs/*")
        node = cluster.add(1, "--access", users.file).start()
        def attempt(name, *options, **keywords):
            return ticketd("lock", name, "--cluster", node.peer, *options, "--", "true",
                           cwd=cluster.directory, **keywords)
        token = {"TICKETD_TOKEN": users.secrets["cron"]}
        self.assert_exit(0, attempt("jobs/a", env=token))
        self.assert_exit(ERROR, attempt("other", env=token), "user cron may not lock other")
        self.assert_exit(ERROR, attempt("a", "--token-file", "missing"), "missing")
        node.stop()
        self.assert_exit(ERROR, attempt("a", "--request-timeout", 200), "no node answers")
        key = cluster.directory / "key"
        key.write_text(ticketd("key").out, "ascii")
        node.rejoin("--cluster-key", key)
        self.assert_exit(ERROR, attempt("a"), "--cluster-key")
        # The error still mentions the missing key if another listed member is down.
        both = f"{node.peer},127.0.0.1:{isolation.free_port()}"
        self.assert_exit(ERROR, attempt("a", "--peer", both, "--request-timeout", 1000 * SLOWDOWN),
                         "--cluster-key")
        self.assert_exit(0, attempt("a", "--cluster-key", key))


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
        holder = Contender(self, "nightly", "--peer", old.peer, "--time-to-live", 4 * SLOWDOWN,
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
