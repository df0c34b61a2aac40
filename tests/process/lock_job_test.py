#!/usr/bin/python3
# ctest: sanitizers
"""Checks how `ticketd lock` treats its job: the command, and all processes that the command starts.

What happens: jobs get signals or lose their lock, on a host, in sandboxes and in a terminal.
What must hold: each process of the job gets each signal once, and none outlives the lock. Daemons
and unrelated processes get no signal.
To add a case: add a row to JOBS or ENVIRONMENTS, or a test."""

import itertools
import os
import pty
import re
import select
import shlex
import signal
import subprocess
import sys
import unittest
from collections import namedtuple

from support import isolation
from support.contender import (ERROR, LOST, NOT_TAKEN, SHORT_TTL, STUBBORN, WAITS, Contender,
                               LockTest, children_of, descendants_of, name_of, shown, state_of)
from support.harness import SLOWDOWN, TICKETD, TIMING, main, wait_until

# Survives all signals, and prints each one. SIGUSR2 ends it.
PRINTS_SIGNALS = (sys.executable, "-c", """
import os, signal
awaited = {signal.SIGHUP, signal.SIGINT, signal.SIGTERM, signal.SIGUSR1, signal.SIGUSR2}
signal.pthread_sigmask(signal.SIG_BLOCK, awaited)
def say(line):
    os.write(1, f"{line}\\n".encode())
say(f"started {os.getpid()} 0")
seen = []
while (number := signal.sigwait(awaited)) != signal.SIGUSR2:
    seen.append(number.name)
    say(f"got {len(seen)}")
say(f"all: {' '.join(seen)} end")
""")
# Starts N parents, each with a worker in another session. SIGTERM ends one parent after the other,
# so that some die while the watchdog is listing the job's processes. With a second argument of 1,
# the command adopts the orphans itself, like `tini -s`.
DYING_PARENTS = (sys.executable, "-c", """
import ctypes, os, select, signal, sys
PR_SET_CHILD_SUBREAPER = 36
assert ctypes.CDLL(None).prctl(PR_SET_CHILD_SUBREAPER, int(sys.argv[2]), 0, 0, 0) == 0
signal.pthread_sigmask(signal.SIG_BLOCK, {signal.SIGTERM})
previous = None
for number in range(int(sys.argv[1])):
    if parent := os.fork():
        previous = os.pidfd_open(parent)
        continue
    if os.fork() > 0:
        signal.sigwait({signal.SIGTERM})
        if previous is not None:
            select.select([previous], [], [])
    else:
        os.setsid()
        os.write(1, f"worker {number} is ready\\n".encode())
        if signal.sigtimedwait({signal.SIGTERM}, 60):
            os.write(1, f"worker {number} has the signal\\n".encode())
    os._exit(0)
signal.sigwait({signal.SIGTERM})
for _ in range(int(sys.argv[1])):
    os.wait()
""")
# Like `su -c`, runs a command in a new session and waits for it. Also clears the environment.
NEW_SESSION = ("setsid", "-wf", "env", "-i")

UNSHARE = ("unshare", *(("--user", "--map-root-user") if os.geteuid() != 0 else ()))
# A PID namespace that keeps the caller's /proc, in which all processes have other ids.
SANDBOX = (*UNSHARE, "--pid", "--fork", "--kill-child")
CONTAINER = (*SANDBOX, "--mount-proc")
NO_SANDBOX = ("sanitizers need the /proc of their own namespace" if not TIMING else
              "cannot create a PID namespace"
              if subprocess.run([*CONTAINER, "true"], check=False).returncode != 0 else None)
# Starts an unrelated `cat`, runs a command, and prints its exit code. Then stays until the end of
# its input, because the kernel kills all processes of a namespace when the first one exits.
CALLER = ("sh", "-c", """trap : TERM; exec 3<&0; setsid cat <&3 &
                         setpriv --pdeathsig KILL "$@"; echo "exit code $?"; wait""", "sh")
# Commands to run `ticketd lock` under. In all namespaces but the last two, the leaders of its
# process group and of its session are outside.
ENVIRONMENTS = {
    "on a host": CALLER,
    "in a sandbox": (*CONTAINER, *CALLER),
    "in a sandbox with the /proc of its host": (*SANDBOX, *CALLER),
    "in two such sandboxes": (*SANDBOX, *SANDBOX, *CALLER),
    "with its own session in such a sandbox": (*SANDBOX, *CALLER, "setsid"),
    "as process 1 of a container": (*CALLER, *CONTAINER, "setsid"),
}
KILLED = 128 + signal.SIGTERM
# In `script`, "$@" starts a worker, which is PRINTS_SIGNALS. `workers` is how many it starts.
# `exit_code` is that of the job after SIGTERM and SIGUSR2.
Job = namedtuple("Job", "script workers exit_code")
JOBS = {
    "a plain program": Job('echo "started $$ 0"; exec sleep 600', workers=0, exit_code=KILLED),
    "a program that survives SIGTERM": Job('exec "$@"', workers=1, exit_code=0),
    "a shell with children": Job('"$@" & ("$@"; true); true', workers=2, exit_code=KILLED),
    "a pipeline": Job('"$@" >&2 | "$@"', workers=2, exit_code=KILLED),
    "a shell that ignores SIGTERM": Job('trap "" TERM USR2; "$@"; exit 7', workers=1, exit_code=7),
    "a new process group": Job('set -m; "$@" & wait', workers=1, exit_code=KILLED),
    "a new session": Job('setsid "$@"; true', workers=1, exit_code=KILLED),
    "a stopped job": Job('"$@"; true', workers=1, exit_code=KILLED),
}
CTRL_C, CTRL_D, CTRL_Z = "\x03", "\x04", "\x1a"


class Terminal:
    """An interactive bash with job control."""

    def __init__(self, test):
        self._screen, terminal = pty.openpty()
        self._process = subprocess.Popen(  # pylint: disable=consider-using-with
            ["setpriv", "--pdeathsig", "KILL", "--", "setsid", "--ctty", "env", "--default-signal",
             "bash", "--norc", "-i"],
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

    def foreground(self):
        return os.tcgetpgrp(self._screen)

    def close(self):
        os.close(self._screen)
        self._process.kill()
        self._process.wait()


class Processes(LockTest):
    def test_the_child_of_a_suspended_ticketd_lock_is_killed_before_the_lock_expires(self):
        holder = self.contend(*SHORT_TTL, command=STUBBORN).started()
        (child,) = children_of(holder.command)
        os.killpg(holder.process.pid, signal.SIGSTOP)
        holder.expect("terminated")
        self.contend().started()
        self.assertEqual("", state_of(child))
        holder.process.send_signal(signal.SIGCONT)
        self.assertEqual(LOST, holder.wait())

    def test_a_process_in_its_own_session_keeps_the_lock_after_a_signal_has_killed_its_parent(self):
        for send in (lambda holder: holder.process.terminate(),
                     lambda holder: os.killpg(holder.process.pid, signal.SIGTERM),
                     lambda holder: os.kill(children_of(holder.watchdog())[0], signal.SIGTERM)):
            holder = self.contend(command=(*NEW_SESSION, *PRINTS_SIGNALS)).started()
            parent = children_of(holder.watchdog())[0]
            send(holder)
            wait_until(lambda pid=parent: not state_of(pid), "the parent to end")
            self.assert_exit(NOT_TAKEN, self.run_locked("--no-wait", "--", "true"))
            holder.process.send_signal(signal.SIGUSR2)
            self.assertEqual(128 + signal.SIGTERM, holder.wait())
            holder.expect("all:")

    def test_a_signal_reaches_all_processes_that_it_turns_into_orphans(self):
        for adopts in (0, 1) * 4:
            holder = self.contend(command=(*DYING_PARENTS, 50, adopts))
            for number in range(50):
                holder.expect(f"worker {number} is ready")
            os.killpg(holder.process.pid, signal.SIGTERM)
            for number in range(50):
                holder.expect(f"worker {number} has the signal")
            self.assertEqual(0, holder.wait())

    def test_the_children_of_a_killed_session_leader_keep_the_lock(self):
        # The script runs long enough to differ from a daemon that forks twice.
        script = f'exec 3<&0; (sleep {SLOWDOWN}; echo "started $$ 0"; cat <&3) & wait'
        holder = self.contend(command=("sh", "-c", '"$@"; true', "sh", *NEW_SESSION,
                                       "sh", "-c", script)).started()
        first = children_of(holder.watchdog())[0]
        os.kill(holder.command, signal.SIGKILL)
        wait_until(lambda: not state_of(first), "the first process to end")
        self.assert_exit(NOT_TAKEN, self.run_locked("--wait", 1, "--", "true"))
        self.assertEqual(0, holder.finish())

    def test_a_new_daemon_does_not_keep_the_lock_if_the_command_dies_of_its_own_fault(self):
        script = "setsid sh -c 'sleep 600 >/dev/null 2>&1 & echo daemon $!'; kill -PIPE $$"
        holder = self.contend(command=("sh", "-c", script))
        self.addCleanup(os.kill, int(holder.expect(r"daemon (\d+)")[1]), signal.SIGKILL)
        self.assertEqual(128 + signal.SIGPIPE, holder.wait())

    def nested(self):
        return (TICKETD, "lock", f"inner-{self.name}", *self.lock[1:], "--")

    def start_with_daemon(self, *wrapper):
        """Returns a holder whose command runs in its own session, and the pid of its daemon."""
        # When the watchdog has reaped a later orphan, it has also seen the daemon.
        script = '''setsid sh -c 'sleep 600 >/dev/null 2>&1 & echo daemon $!'
                    orphan=$(sleep 600 >/dev/null & echo $!); kill $orphan
                    while [ -e /proc/$orphan ]; do sleep 0.01; done; "$@"; true'''
        holder = self.contend(command=(*wrapper, "sh", "-c", script, "sh", *NEW_SESSION,
                                       *PRINTS_SIGNALS))
        holder.started()
        daemon = int(holder.expect(r"daemon (\d+)")[1])
        self.addCleanup(os.kill, daemon, signal.SIGKILL)
        return holder, daemon

    def test_a_daemon_gets_no_signals_and_does_not_keep_the_lock(self):
        for wrapper in ((), self.nested()):
            holder, daemon = self.start_with_daemon(*wrapper)
            holder.process.send_signal(signal.SIGUSR2)
            self.assertEqual(128 + signal.SIGUSR2, holder.wait())
            self.assertFalse(self.shown()["held"])
            self.assertTrue(state_of(daemon))

    def test_sigkill_ends_the_job_in_all_its_sessions_but_spares_daemons(self):
        for victim, code in ((lambda holder: holder.process.pid, -signal.SIGKILL),
                             (lambda holder: -holder.process.pid, -signal.SIGKILL),
                             (lambda holder: holder.watchdog(), LOST)):
            holder, daemon = self.start_with_daemon()
            os.kill(victim(holder), signal.SIGKILL)
            wait_until(lambda pid=holder.command: not state_of(pid), "the job to end")
            self.assertEqual(code, holder.wait())
            self.assertTrue(state_of(daemon))
            self.assert_exit(0, self.node.ticketd("unlock", self.name))

    def test_an_exited_process_that_its_parent_never_reaps_does_not_keep_the_lock(self):
        script = "(true & exec setsid sleep 600 >/dev/null 2>&1) & echo $!"
        daemon = int(self.assert_exit(0, self.run_locked("--", "sh", "-c", script)).out)
        os.kill(daemon, signal.SIGKILL)
        self.assertFalse(self.shown()["held"])

    def test_each_signal_reaches_the_command_once_however_it_was_sent(self):
        for wrapper in ((), ("setsid",), self.nested()):
            holder = self.contend(command=(*wrapper, *PRINTS_SIGNALS)).started()
            process, group = [holder.process.pid], [-holder.process.pid]
            # `pkill -f` matches these processes.
            by_name = [*children_of(holder.watchdog())[1:], holder.watchdog(), *process]
            cases = ((group, signal.SIGTERM), (process, signal.SIGHUP), (group, signal.SIGINT),
                     (by_name, signal.SIGUSR1), (process, signal.SIGTERM), (group, signal.SIGUSR1),
                     (process, signal.SIGHUP), (process, signal.SIGUSR1))
            for count, (receivers, number) in enumerate(cases, 1):
                for receiver in receivers:
                    os.kill(receiver, number)
                holder.expect(f"got {count}")
            holder.process.send_signal(signal.SIGUSR2)
            holder.expect("all: SIGTERM SIGHUP SIGINT SIGUSR1 SIGTERM SIGUSR1 SIGHUP SIGUSR1 end")
            self.assertEqual(0, holder.wait())

    def test_ctrl_c_during_the_release_ends_ticketd_lock_with_sigint(self):
        holder = self.contend().started()
        watchdog = holder.watchdog()
        self.node.pause()
        try:
            holder.process.stdin.close()
            wait_until(lambda: not os.path.exists(f"/proc/{watchdog}"), "the job to end")
            holder.process.send_signal(signal.SIGINT)
        finally:
            self.node.resume()
        self.assertEqual(-signal.SIGINT, holder.wait())


class RunningJob(Contender):
    """One of the JOBS, which has started in one of the ENVIRONMENTS. Its process ids are those that
    the test sees."""

    def __init__(self, test, environment, kind, *options):
        self.name = f"{kind} {environment}"
        script, self.workers, self.exit_code = JOBS[kind]
        super().__init__(test, self.name, "--peer", test.node.peer, *options, "--",
                         "bash", "-c", script, "bash", *PRINTS_SIGNALS,
                         under=ENVIRONMENTS[environment])
        self.expect_times("started", max(self.workers, 1))
        processes = descendants_of(self.process.pid)
        watchdog = next(pid for pid in processes if name_of(pid) == "lock-watchdog")
        self.ticketd = next(pid for pid in processes if watchdog in children_of(pid))
        self.command = children_of(watchdog)[0]
        self.job_processes = [self.command, *descendants_of(self.command)]
        self.unrelated = wait_until(
            lambda: next((pid for pid in processes if name_of(pid) == "cat"), None), "cat to start")
        if kind == "a stopped job":
            for pid in self.job_processes:
                os.kill(pid, signal.SIGSTOP)

    def expect_times(self, start, times):
        self.log.wait(lambda: sum(line.startswith(start) for line in self.log.lines) >= times, 20)
        found = sum(line.startswith(start) for line in self.log.lines)
        assert found == times, f"expected {start!r} {times} times in {self.log.lines}"

    def expect_end(self, exit_code):
        self.expect(f"exit code {exit_code}$")
        assert not any(map(state_of, self.job_processes)), "a process of the job is left"
        assert state_of(self.unrelated) in ("R", "S"), "the unrelated process got a signal"


@unittest.skipIf(NO_SANDBOX, NO_SANDBOX)
class JobsInNamespaces(LockTest):
    def test_each_process_gets_each_signal_once_and_keeps_the_lock_until_it_exits(self):
        for environment, kind in itertools.product(ENVIRONMENTS, JOBS):
            with self.noting(f"{kind} {environment}"):
                job = RunningJob(self, environment, kind)
                os.kill(job.ticketd, signal.SIGTERM)
                if job.workers > 0:
                    job.expect_times("got 1", job.workers)
                    if job.exit_code == KILLED:
                        wait_until(lambda pid=job.command: not state_of(pid), "the shell to end")
                    os.killpg(os.getpgid(job.ticketd), signal.SIGTERM)
                    job.expect_times("got 2", job.workers)
                    self.assertTrue(shown(self.node, job.name)["held"])
                    os.kill(job.ticketd, signal.SIGUSR2)
                    job.expect_times("all: SIGTERM SIGTERM end", job.workers)
                job.expect_end(job.exit_code)
                self.assertFalse(shown(self.node, job.name)["held"])

    def test_each_process_gets_sigterm_and_then_sigkill_when_the_lock_is_lost(self):
        jobs = []
        for environment, kind in itertools.product(ENVIRONMENTS, JOBS):
            jobs.append(RunningJob(self, environment, kind, "--time-to-live", 12))
            self.assert_exit(0, self.node.ticketd("unlock", jobs[-1].name))
        for job in jobs:
            with self.noting(job.name):
                job.expect_times("got 1", job.workers)
                job.expect_end(LOST)
                job.expect("lost the lock .* refused to renew")

    def test_no_lock_is_taken_without_a_usable_proc(self):
        for mount in ("mount -t tmpfs none /proc", "unshare --pid --fork mount -t proc none /proc"):
            under = (*CONTAINER, "sh", "-c", f'{mount} && exec "$@"', "sh")
            self.assert_exit(ERROR, self.run_locked("--", "true", under=under), "mount /proc")
            self.assertFalse(self.shown()["held"])

    def test_no_lock_is_taken_if_only_the_children_would_be_in_a_new_namespace(self):
        self.assert_exit(ERROR, self.run_locked("--", "true", under=(*UNSHARE, "--pid")), "--fork")
        self.assertFalse(self.shown()["held"])

    def test_as_process_1_ticketd_lock_reaps_orphans_that_are_not_from_its_job(self):
        under = (*CONTAINER, "sh", "-c", 'sleep 600 & exec "$@"', "sh")
        holder = self.contend(under=under).started()
        orphan = children_of(children_of(holder.process.pid)[0])[0]
        os.kill(orphan, signal.SIGKILL)
        wait_until(lambda: not os.path.exists(f"/proc/{orphan}"), "the zombie to disappear")
        self.assertEqual(0, holder.finish())

    def test_a_job_that_asks_for_its_own_lock_fails_on_either_side_of_a_sandbox(self):
        again = (TICKETD, "lock", *self.lock, "--wait", 20, "--", "true")
        for outside, inside in ((SANDBOX, ()), (CONTAINER, ()), ((), SANDBOX), ((), CONTAINER)):
            holder = self.contend(command=(*inside, *again), under=outside)
            holder.expect("already runs under the lock")
            self.assertEqual(NOT_TAKEN, holder.wait())

    def test_a_job_waits_for_a_holder_that_has_the_same_process_id_in_another_sandbox(self):
        holder = self.contend(under=CONTAINER).started()
        waiter = Contender(self, "outer", "--peer", self.node.peer, "--",
                           TICKETD, "lock", *self.lock, "--", *WAITS, under=CONTAINER).waiting()
        self.assertEqual(0, holder.finish())
        self.assertEqual(0, waiter.started().finish())


class Terminals(LockTest):
    def locked(self, *command, name=None):
        return shlex.join([str(TICKETD), "lock", name or self.name, *self.lock[1:], "--", *command])

    def test_the_child_of_ticketd_lock_can_use_the_terminal_with_job_control(self):
        terminal = Terminal(self)
        locked = self.locked("sed", "-u", "s/^/got-/")
        for pipe in ("", " | cat"):
            terminal.type(f"{locked}{pipe}\n", r"got-/.*\n")
            terminal.type("one\n", "got-one")
            command = children_of(children_of(terminal.foreground())[0])[0]
            terminal.type(CTRL_Z, "Stopped.*<prompt>")
            wait_until(lambda pid=command: state_of(pid) == "T", "the command to stop")
            terminal.type("fg\n", r"got-/.*\n")
            terminal.type("two\n", "got-two")
            terminal.type(CTRL_D, "<prompt>")
        # Ctrl-C ends both the command and the calling script.
        script = f"{locked}; read -r line; echo read-$line; {locked}; exit 0"
        terminal.type(f"bash -c {shlex.quote(script)}\n", r"exit 0.*\n")
        terminal.type("three\n", "got-three")
        terminal.type(CTRL_D + "four\n", "read-four")
        terminal.type("five\n", "got-five")
        terminal.type(CTRL_C, "<prompt>")
        terminal.type("echo code-$?\n", "code-130")
        self.assertFalse(self.shown()["held"])

    def test_the_command_shares_the_terminal_with_its_caller_and_with_a_pager(self):
        terminal = Terminal(self)
        prompt = "echo ask-$((1+1)) >&2; read -r word </dev/tty; echo $word"
        terminal.type(f"echo said-$({self.locked('sh', '-c', prompt)})\n", "ask-2")
        terminal.type("yes\n", "said-yes.*<prompt>")
        # In both cases, the command runs until Ctrl-C.
        reader = "echo ready-$((1+1)); read -r key </dev/tty; echo key-$key; wait"
        command = self.locked("sh", "-c", prompt + "; exec sleep 600")
        terminal.type(f"{command} | (read -r line; {reader})\n", "ask-2")
        terminal.type("secret\n", "ready-2")
        terminal.type("q\n", "key-q")
        terminal.type(CTRL_C, "<prompt>")
        command = self.locked("sh", "-c", "echo runs-$((1+1)); exec sleep 600")
        caller = f"env --default-signal {command} </dev/tty & read -r line; {reader}"
        terminal.type(f"sh -c {shlex.quote(caller)}\n", "runs-2")
        terminal.type("\n", "ready-2")
        terminal.type("y\n", "key-y")
        terminal.type(CTRL_C, "<prompt>")
        wait_until(lambda: not self.shown()["held"], "the release")

    def test_ctrl_c_reaches_each_of_several_parallel_jobs_once(self):
        terminal = Terminal(self)
        jobs = (self.locked(*PRINTS_SIGNALS, name=name) + " >&2" for name in "ab")
        terminal.type(" | ".join(jobs) + "\n", r"started \d")
        terminal.type("", r"started \d")
        terminal.type(CTRL_C, "got 1.*got 1")
        os.killpg(terminal.foreground(), signal.SIGUSR2)
        terminal.type("", "(all: SIGINT end.*){2}<prompt>")

    @unittest.skipIf(NO_SANDBOX, NO_SANDBOX)
    def test_ctrl_c_reaches_a_job_in_a_sandbox_once(self):
        terminal = Terminal(self)
        for sandbox, wrapper in itertools.product((SANDBOX, CONTAINER), ((), ("setsid",))):
            line = f"{shlex.join(sandbox)} {self.locked(*wrapper, *PRINTS_SIGNALS)}\n"
            terminal.type(line, r"started \d")
            terminal.type(CTRL_C, "got 1")
            os.kill(children_of(terminal.foreground())[0], signal.SIGUSR2)
            terminal.type("", "all: SIGINT end.*<prompt>")


if __name__ == "__main__":
    main()
