"""Starts servers to benchmark. Each runs on free loopback ports with its data in a directory of its
own, which is deleted at the end. This module has ticketd and the bare server."""

import contextlib
import functools
import json
import operator
import os
import re
import shutil
import signal
import socket
import subprocess
import time
import urllib.request
from pathlib import Path
from typing import Any, Callable, Iterator, Self

HOST = "127.0.0.1"
START_TIMEOUT_S = 60
END_TIMEOUT_S = 20


class Failed(Exception):
    """A server did not start, or a measurement failed."""


def free_ports(count: int) -> list[int]:
    """Returns distinct ports that are not in use."""
    held = [socket.socket() for _ in range(count)]
    try:
        for holder in held:
            holder.bind((HOST, 0))
        return [holder.getsockname()[1] for holder in held]
    finally:
        for holder in held:
            holder.close()


def name(port: int) -> str:
    return f"{HOST}:{port}"


def wait_until(condition: Callable[[], Any], what: str, timeout_s: float = START_TIMEOUT_S,
               interval_s: float = 0.02) -> Any:
    deadline = time.monotonic() + timeout_s
    while not (value := condition()):
        if time.monotonic() > deadline:
            raise Failed(f"timed out after {timeout_s} s waiting for {what}")
        time.sleep(interval_s)
    return value


def http(address: str, path: str, body: bytes | None = None, timeout_s: float = 2) -> Any:
    """Returns the response body, or None on error."""
    try:
        with urllib.request.urlopen(f"http://{address}{path}", body, timeout_s) as response:
            return response.read()
    except OSError:
        return None


class Processes:
    """Child processes, each in its own process group, with a log file for its output."""

    # Calls the function that starts a process. See flushing_through().
    runner: Callable[[Callable[[], Any]], Any] = operator.call

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self.started: list[tuple[str, subprocess.Popen[bytes]]] = []

    def start(self, label: str, arguments: list[Any], **options: Any) -> subprocess.Popen[bytes]:
        with open(self.directory / f"{label}.log", "wb") as log:
            process: subprocess.Popen[bytes] = Processes.runner(functools.partial(
                subprocess.Popen,
                # The kernel kills the child when this process dies.
                ["setpriv", "--pdeathsig", "KILL", "--", *map(str, arguments)], stdout=log,
                stderr=subprocess.STDOUT, stdin=subprocess.DEVNULL, start_new_session=True,
                **options))
        self.started.append((label, process))
        return process

    def log(self, label: str) -> str:
        return (self.directory / f"{label}.log").read_text(errors="replace")

    def wait_for_log(self, label: str, text: str) -> None:
        def has_logged() -> bool:
            self.check()
            return text in self.log(label)
        wait_until(has_logged, f"{label} to log '{text}'")

    def check(self) -> None:
        """Raises Failed if any of the processes has exited."""
        for label, process in self.started:
            if process.poll() is not None:
                last = "\n".join(self.log(label).splitlines()[-5:])
                raise Failed(f"{label} ended with {process.returncode}: {last}")

    def kill(self, label: str, number: int = signal.SIGKILL) -> None:
        [process] = [process for each, process in self.started if each == label]
        self.started.remove((label, process))
        process.send_signal(number)
        process.wait()

    def end(self) -> None:
        for _, process in self.started:
            if process.poll() is None:
                process.send_signal(signal.SIGTERM)
        deadline = time.monotonic() + END_TIMEOUT_S
        for _, process in self.started:
            try:
                process.wait(max(0.1, deadline - time.monotonic()))
            except subprocess.TimeoutExpired:
                pass
            try:  # also kills its remaining children
                os.killpg(process.pid, signal.SIGKILL)
            except ProcessLookupError:
                pass
            process.wait()
        self.started.clear()


@contextlib.contextmanager
def flushing_through(runner: Callable[[Callable[[], Any]], Any]) -> Iterator[None]:
    """During a `with` block, starts all servers through the run() of a SlowDisk."""
    before, Processes.runner = Processes.runner, runner
    try:
        yield
    finally:
        Processes.runner = before


class Server:
    """A server to measure. A `with` block starts and stops it."""

    label = ""
    # The protocol that `ticketd bench` uses, as shown in the table.
    protocol = ""
    # The server's Debian package, and a program whose presence shows that it is installed.
    package = ""
    program = ""
    # Maximum pipeline depth to measure.
    pipeline_max = 64
    # The ticketd row that does the same work as this server.
    counterpart: "type[Server] | None" = None
    # True if the server needs many seconds of load to reach its full speed.
    warms_up_slowly = False
    # Additional warm-up for each client, so that a measurement contains no handshakes.
    connect_s = 0.0

    @classmethod
    def missing(cls) -> str:
        """Returns what must be installed to run the server, or an empty string."""
        return "" if shutil.which(cls.program) else f"package {cls.package}"

    def __init__(self, directory: Path) -> None:
        self.directory = Path(directory)
        self.processes = Processes(self.directory)
        self._directory_fd = -1

    def __enter__(self) -> Self:
        self.directory.mkdir(parents=True)
        self._directory_fd = os.open(self.directory, os.O_PATH)
        try:
            self.start()
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: Any) -> None:
        self.processes.end()
        os.close(self._directory_fd)
        shutil.rmtree(self.directory, ignore_errors=True)

    def socket_path(self, label: str) -> str:
        """Returns a short path for a Unix socket in the directory, whose own path may exceed the
        limit of 107 bytes."""
        return f"/proc/{os.getpid()}/fd/{self._directory_fd}/{label}.sock"

    def start(self) -> None:
        raise NotImplementedError

    def bench_options(self) -> list[Any]:
        """Returns the options of `ticketd bench` that measure this server."""
        raise NotImplementedError


class Ticketd(Server):
    """A ticketd cluster, measured over HTTP."""

    label = "ticketd, 3 nodes"
    protocol = "HTTP"
    # The programs for the nodes, and for `ticketd bench`.
    binary = generator = Path()
    # A command that runs each new node, such as a profiler.
    launcher: tuple[str, ...] = ()
    size = 3
    node_options: tuple[Any, ...] = ()
    # Front ends to enable besides HTTP.
    front_ends: tuple[str, ...] = ("redis",)
    # If set, puts a relay in front of a peer port, and returns the options that advertise it.
    relay: Callable[[int], list[str]] | None = None

    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        self.http: list[str] = []
        self.peer: list[str] = []
        self.redis: list[str] = []
        self.zookeeper: list[str] = []
        self.pids: list[int] = []
        self._options: list[list[Any]] = []

    @classmethod
    def missing(cls) -> str:
        for program in (cls.binary, cls.generator):
            if not program.exists():
                return f"{program}: build it"
        return ""

    def start(self) -> None:
        for node in range(1, self.size + 1):
            self._start_node(node)
        self.wait_for_voters()

    def wait_for_voters(self) -> None:
        wait_until(lambda: self.status(0)["members"] and
                   sum(m["suffrage"] == "voter" for m in self.status(0)["members"]) == self.size,
                   f"{self.size} voters")

    def _start_node(self, node: int) -> None:
        label = f"node{node}"
        http_port, peer_port, redis_port, zookeeper_port = free_ports(4)
        begin = ["start"] if node == 1 else ["join", self.peer[0]]
        options = ["--path", self.directory / label, "--http-port", http_port,
                   "--raft-port", peer_port, *self.options_of(node)]
        if self.relay:
            options += self.relay(peer_port)
        for front_end, port in (("redis", redis_port), ("zookeeper", zookeeper_port)):
            if front_end in self.front_ends:
                options += [f"--{front_end}-port", port]
        process = self.processes.start(
            label, [*self.launcher, self.binary, *begin, "--id", node, *options])
        self._options.append(options)
        self.http.append(name(http_port))
        self.peer.append(name(peer_port))
        self.redis.append(name(redis_port))
        self.zookeeper.append(name(zookeeper_port))
        self.pids.append(process.pid)
        self.processes.wait_for_log(label, "serving:")

    def kill_and_restart(self, place: int, *options: str) -> None:
        """Ends a node with SIGKILL, and starts it again with the same data and ports, and with
        these additional options."""
        self.kill(place)
        self.restart(place, *options)

    def kill(self, place: int) -> None:
        self.processes.kill(f"node{place + 1}")

    def restart(self, place: int, *options: str) -> None:
        label = f"node{place + 1}"
        self.pids[place] = self.processes.start(
            label, [self.binary, *self._options[place], *options]).pid
        self.processes.wait_for_log(label, "serving:")

    def options_of(self, node: int) -> list[Any]:
        """Returns additional options for one node."""
        del node
        return list(self.node_options)

    def status(self, place: int) -> Any:
        answer = subprocess.run([self.binary, "status", "-o", "json", "--peer", self.peer[place]],
                                capture_output=True, text=True, check=False)
        if answer.returncode != 0:
            return {"members": [], "leader": None, "id": None}
        return json.loads(answer.stdout)

    def leader(self) -> int:
        """Returns the index of the leader."""
        return int(wait_until(lambda: self.status(0)["leader"], "a leader")) - 1

    def bench_options(self) -> list[Any]:
        return ["--http", ",".join(self.http)]


class TicketdMedium(Ticketd):
    """A ticketd cluster whose nodes answer before they flush."""

    label = "ticketd, 3 nodes, --durability medium"
    node_options = ("--durability", "medium")


class TicketdRedis(Ticketd):
    """A ticketd cluster, measured over the Redis protocol."""

    protocol = "Redis"
    redis_command: tuple[str, ...] = ("TICKET",)

    def bench_options(self) -> list[Any]:
        return ["--redis", ",".join(self.redis)]

    def redis_address(self) -> str:
        return self.redis[self.leader()]


class TicketdCounter(TicketdRedis):
    """A ticketd cluster that gets the same command as redis-server, at its leader."""

    label = "ticketd, 3 nodes, INCR"
    counterpart = TicketdRedis
    node_options = ("--redis-counters", "k")
    redis_command = ("INCR", "k")

    def bench_options(self) -> list[Any]:
        return ["--redis", self.redis_address(), "--command", "INCR k", "--expect", ":"]


class TicketdSocket(Ticketd):
    """A ticketd cluster, measured over HTTP at the leader's Unix socket."""

    protocol = "HTTP, Unix socket"
    pipeline_max = 1
    speaks = "http"

    def options_of(self, node: int) -> list[Any]:
        return [f"--{self.speaks}-socket", self.socket_path(f"node{node}")]

    def bench_options(self) -> list[Any]:
        return [f"--{self.speaks}", "unix:" + self.socket_path(f"node{self.leader() + 1}")]


class TicketdRedisSocket(TicketdSocket):
    protocol = "Redis, Unix socket"
    speaks = "redis"


# Requests over ZooKeeper's protocol: create a sequential node below the root, or read the root.
CREATE, GET = ("--command", "create /node-"), ("--command", "get /")


class TicketdCreates(Ticketd):
    """Creates ZooKeeper nodes at the leader of a ticketd cluster."""

    label = "ticketd, 3 nodes, sequential create"
    protocol = "ZooKeeper"
    pipeline_max = 1
    front_ends = ("zookeeper",)

    def bench_options(self) -> list[Any]:
        return ["--zookeeper", self.zookeeper[self.leader()], *CREATE]


class TicketdReads(TicketdCreates):
    """Reads a ZooKeeper node at a follower of a ticketd cluster."""

    label = "ticketd, 3 nodes, get at a follower"

    def bench_options(self) -> list[Any]:
        return ["--zookeeper", self.zookeeper[(self.leader() + 1) % self.size], *GET]


class Bare(Server):
    """The server of bare_server.cpp, which is built next to ticketd."""

    label = "bare server, 3 processes"
    protocol = "HTTP"
    pipeline_max = 1
    counterpart: type[Server] = Ticketd
    speaks = "http"
    address = ""
    pids: list[int]

    @staticmethod
    def binary() -> Path:
        return Ticketd.binary.with_name("ticketd-bare")

    @classmethod
    def missing(cls) -> str:
        return cls.counterpart.missing() or (
            "" if cls.binary().exists() else f"{cls.binary()}: build it")

    def start(self) -> None:
        [port] = free_ports(1)
        path = self.socket_path("bare")
        where, self.address = ((path, f"unix:{path}") if issubclass(self.counterpart, TicketdSocket)
                               else (port, name(port)))
        leader = self.processes.start("bare", [self.binary(), self.directory, self.speaks, where])
        self.processes.wait_for_log("bare", "serving")
        followers = re.findall(r"follower (\d+)", self.processes.log("bare"))
        self.pids = [leader.pid, *map(int, followers)]

    def leader(self) -> int:
        """Returns the index of the leader in `pids`."""
        return 0

    def bench_options(self) -> list[Any]:
        return [f"--{self.speaks}", self.address]


class BareRedis(Bare):
    protocol, counterpart, speaks = TicketdRedis.protocol, TicketdRedis, "redis"


class BareSocket(Bare):
    protocol, counterpart = TicketdSocket.protocol, TicketdSocket


class BareRedisSocket(Bare):
    protocol, counterpart, speaks = TicketdRedisSocket.protocol, TicketdRedisSocket, "redis"
