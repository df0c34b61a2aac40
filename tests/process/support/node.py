"""Runs ticketd as a process: nodes, and commands that talk to them."""

import atexit
import functools
import json
import os
import re
import shutil
import signal
import subprocess
import tempfile
import threading
import time
from pathlib import Path

from support import isolation
from support.http_client import Connection, NoAnswer, NotConnected
from support.pace import SLOWDOWN

ROOT = Path(__file__).resolve().parents[3]
TICKETD = Path(os.environ.get("TICKETD", ROOT / "build/release/ticketd")).resolve()

# Patterns for the log lines in which a node announces its state.
SERVING = r"serving: http (\S+) peer (\S+)"
LEADING = r"leader in term"
VOTER = r"this node is a voter"
LEARNER = r"this node has caught up, and stays a learner"
# Exit code of a process in which a sanitizer found an error.
SANITIZER_EXIT_CODE = 99


class Log:
    """Collects the output of a node over all its runs."""

    def __init__(self):
        self.lines = []
        self._changed = threading.Condition()

    def follow(self, stream, prefix=""):
        """Reads a stream to its end in a separate thread."""
        thread = threading.Thread(target=self._read, args=(stream, prefix), daemon=True)
        thread.start()
        return thread

    def _read(self, stream, prefix):
        with stream:
            for line in stream:
                self.add(prefix + line.decode(errors="replace").rstrip("\n"))

    def add(self, line):
        with self._changed:
            self.lines.append(line)
            self._changed.notify_all()

    def find(self, pattern, since=0):
        """Searches the log lines from index `since` onward. Returns the first match, or None."""
        expression = re.compile(pattern)
        with self._changed:
            matches = (expression.search(line) for line in self.lines[since:])
            return next((match for match in matches if match), None)

    def wait(self, ready, timeout_s):
        """Waits until `ready()` is true, and returns its last value. Checks it at least every 50
        ms."""
        deadline = time.monotonic() + timeout_s * SLOWDOWN
        with self._changed:
            while not (value := ready()) and time.monotonic() < deadline:
                self._changed.wait(0.05)
            return value


@functools.cache
def _for_other_users(program):
    """Returns the program, or a copy of it if other users may not enter its directory."""
    if all(parent.stat().st_mode & 0o001 for parent in Path(program).parents):
        return program
    directory = tempfile.mkdtemp(prefix="ticketd-test-")
    atexit.register(shutil.rmtree, directory)
    os.chmod(directory, 0o755)
    return shutil.copy(program, directory)


@functools.cache
def shared_key():
    """Returns the options for a cluster key that all clusters of this process may use."""
    directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
    atexit.register(shutil.rmtree, directory)
    file = directory / "cluster.key"
    file.touch(0o600)
    file.write_text(ticketd("key").out, "ascii")
    return ("--cluster-key", file)


def spawn(arguments, under=(), env=None, program=TICKETD, **options):
    """Starts ticketd in its own process group, through the command `under` if given. The kernel
    kills it when this process dies."""
    # The kernel kills the child when the thread that forked it ends, so fork from the main thread.
    assert threading.current_thread() is threading.main_thread()
    if any(str(word).startswith("--reuid") for word in under):
        program = _for_other_users(program)
    environment = {**os.environ, **(env or {})}
    for sanitizer in ("ASAN", "LSAN", "TSAN", "UBSAN"):
        name = f"{sanitizer}_OPTIONS"
        environment[name] = f"{environment.get(name, '')}:exitcode={SANITIZER_EXIT_CODE}"
    process = subprocess.Popen(
        ["setpriv", "--pdeathsig", "KILL", "--", *under, str(program), *map(str, arguments)],
        start_new_session=True, env=environment,
        **{"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE,
           **options})
    isolation.started.add(process.pid)
    return process


class Answer:
    """The exit code, standard output and standard error of a command."""

    def __init__(self, code, out, err):
        self.code, self.out, self.err = code, out, err

    def __repr__(self):
        return f"exit code {self.code}\n  stdout: {self.out}\n  stderr: {self.err}"


def ticketd(*arguments, timeout_s=30, **options):
    """Runs a command and waits until it exits."""
    process = spawn(arguments, **options)
    try:
        out, err = process.communicate(timeout=timeout_s * SLOWDOWN)
    except BaseException as error:
        process.kill()
        out, err = process.communicate()
        if isinstance(error, subprocess.TimeoutExpired):
            raise AssertionError(f"`ticketd {' '.join(map(str, arguments))}` did not end in "
                                 f"{timeout_s * SLOWDOWN} s: {Answer(None, out, err)}") from None
        raise
    return Answer(process.returncode, out.decode(errors="replace"), err.decode(errors="replace"))


def host_and_port(host, port):
    return f"[{host}]:{port}" if ":" in host else f"{host}:{port}"


class Node:
    """A node: its directory, its addresses and, while it runs, its process."""

    def __init__(self, node_id, directory, options=(), host="127.0.0.1", advertise=None, under=(),
                 redis=False, zookeeper=False):
        self.id, self.directory, self.host = node_id, Path(directory), host
        # The host that the node advertises, if it differs from the host that it listens on.
        self.advertise = advertise
        self.options = list(options)
        # TLS options for the peer port. Client commands for this node also need them. A node that
        # is started with --access and without such options gets shared_key().
        self.security = []
        # Whether the node serves the Redis protocol.
        self.redis = redis
        # Whether the node serves the ZooKeeper protocol.
        self.zookeeper = zookeeper
        # Command prefix for starting the node, for example to set a resource limit.
        self.under = list(under)
        # Binary for the next start, for example of an earlier release.
        self.program = TICKETD
        self.log = Log()
        self.process = None
        self.paused = False
        self.first_line = 0
        # Whether the current run answers at `http_endpoint` without TLS and without a token.
        self._has_open_http = False
        self._readers = []
        self.take_new_ports()

    def take_new_ports(self):
        self.raft_port, self.http_port = isolation.free_port(), isolation.free_port()
        self.redis_port = isolation.free_port() if self.redis else None
        self.zookeeper_port = isolation.free_port() if self.zookeeper else None

    @property
    def peer(self):
        return host_and_port(self.advertise or self.host, self.raft_port)

    @property
    def listens_at(self):
        """The peer address where the node listens, which may differ from the advertised one."""
        return host_and_port("127.0.0.1" if self.host == "0.0.0.0" else self.host, self.raft_port)

    @property
    def http(self):
        return host_and_port(self.advertise or self.host, self.http_port)

    @property
    def redis_address(self):
        return host_and_port(self.advertise or self.host, self.redis_port)

    @property
    def url(self):
        return f"http://{self.http}/"

    @property
    def http_endpoint(self):
        """The (host, port) pair that tests connect to for HTTP."""
        return (self.host, self.http_port)

    # --- Starting ---------------------------------------------------------------------------------

    def start(self, *options, wait=True):
        """Starts the first node of a new cluster. If `wait`, returns when it leads."""
        return self._run(["start", "--id", self.id, "--at-once", *options], wait and LEADING)

    def join(self, contact, *options, wait=True):
        """Lets the node join the cluster of the node `contact`."""
        arrived = LEARNER if "--learner" in options else VOTER
        return self._run(["join", contact.peer, "--id", self.id, *options], wait and arrived)

    def rejoin(self, *options, wait=True):
        """Restarts the node from its data directory."""
        return self._run(options, wait and SERVING)

    def _run(self, command, line):
        """Starts the process, and waits for a log line if one is given."""
        assert not self.running, f"node {self.id} is already running"
        words = {str(word).partition("=")[0].replace("_", "-")
                 for word in self.command_line(*command)}
        if "--access" in words and words.isdisjoint(("--cluster-key", "--peer-cert", "--config")):
            self.security = [*self.security, *shared_key()]
        self._has_open_http = ("--http-port" in words and
                               words.isdisjoint(("--access", "--tls-cert", "--config")))
        arguments = self.command_line(*command)
        self.first_line = len(self.log.lines)
        self.process = spawn(arguments, under=self.under, program=self.program,
                             cwd=self.directory.parent)
        self.log.add(f"--- pid {self.process.pid}: ticketd {' '.join(map(str, arguments))}")
        self._readers = [self.log.follow(self.process.stdout, "stdout: "),
                         self.log.follow(self.process.stderr)]
        if line:
            self.wait_line(line, 30)
        return self

    def command_line(self, *command):
        advertise = ["--advertise", self.advertise] if self.advertise else []
        redis = ["--redis_port", self.redis_port] if self.redis else []
        zookeeper = ["--zookeeper_port", self.zookeeper_port] if self.zookeeper else []
        return [*command, "--path", self.directory, "--host", self.host,
                "--raft_port", self.raft_port, "--http_port", self.http_port,
                *redis, *zookeeper, *advertise, *self.security, *self.options]

    # --- Its log ----------------------------------------------------------------------------------

    def wait_line(self, pattern, timeout_s=20):
        """Waits until the current run has logged a line that matches, and returns the match."""
        self.log.wait(lambda: self.logged(pattern) or not self.running, timeout_s)
        if not self.running:
            self._finish_log()
        found = self.logged(pattern)
        if not found:
            state = "running" if self.running else f"exited with {self.process.returncode}"
            raise AssertionError(f"node {self.id} ({state}) did not log {pattern!r}")
        return found

    def logged(self, pattern):
        """Returns the first match in the log of the current or last run, or None."""
        return self.log.find(pattern, self.first_line)

    def _finish_log(self):
        for reader in self._readers:
            reader.join(5)

    # --- Stopping ---------------------------------------------------------------------------------

    @property
    def running(self):
        return self.process is not None and self.process.poll() is None

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.paused = False
        self._finish_log()

    def terminate(self, number=signal.SIGTERM):
        """Sends the signal without waiting for the exit."""
        self.resume()
        self.process.send_signal(number)

    def stop(self, number=signal.SIGTERM):
        """Stops the node and returns its exit code."""
        self.terminate(number)
        return self.wait_exit()

    def wait_exit(self, timeout_s=15):
        """Waits until the node exits, and returns its exit code."""
        try:
            code = self.process.wait(timeout_s * SLOWDOWN)
        except subprocess.TimeoutExpired:
            raise AssertionError(f"node {self.id} is still running") from None
        self._finish_log()
        return code

    def pause(self):
        self.process.send_signal(signal.SIGSTOP)
        if self.running:  # its threads run on until one of them has taken the signal
            os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)
        self.paused = True

    def resume(self):
        if self.paused:
            self.process.send_signal(signal.SIGCONT)
            self.paused = False

    # --- Commands ---------------------------------------------------------------------------------

    def ticketd(self, command, *arguments, **options):
        """Runs a client command against this node."""
        return ticketd(command, *arguments, "--peer", self.listens_at, *self.security,
                       cwd=self.directory.parent, **options)

    def status(self):
        """Returns the node's status as JSON, or None if the node does not respond. Tests poll this
        thousands of times, so it starts a process only if HTTP may need credentials."""
        if not self.running or self.paused:
            return None
        return self._status_by_http() if self._has_open_http else self._status_by_command()

    def _status_by_http(self):
        try:
            with Connection(self.http_endpoint, timeout_s=5) as connection:
                response = connection.request("GET", "/status")
        except (NotConnected, NoAnswer):
            return None
        return json.loads(response.body) if response.status == 200 else None

    def _status_by_command(self):
        # With a sanitizer, the search for leaks would take a third of the command's time.
        answer = self.ticketd("status", "-o", "json", env={"LSAN_OPTIONS": "detect_leaks=0"})
        return json.loads(answer.out) if answer.code == 0 else None

    def data_bytes(self):
        """Returns the disk space that the node's directory takes."""
        total = 0
        for path in self.directory.rglob("*"):
            try:
                total += path.stat().st_blocks * 512
            except FileNotFoundError:
                pass
        return total

    def cpu_s(self):
        """Returns the processor time that the node's process has used."""
        stat = Path(f"/proc/{self.process.pid}/stat").read_text("ascii")
        fields = stat.rpartition(")")[2].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
