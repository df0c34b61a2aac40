"""One run of a job: the cluster, the clients and commands of the job, and its measurement."""

import contextlib
import hashlib
import importlib
import resource
import shutil
import subprocess
import time
import uuid
from pathlib import Path
from typing import Any, Iterable, Iterator, NamedTuple, TypeVar

import usage
from clusters import HttpCluster
from features.clients import Client, Http, Redis, Tree
from features.meters import Taker, TripCounter, Wait
from records import SERIES, Records, room_for
from servers import HOST, Failed, free_ports, name, wait_until

DistantLink = importlib.import_module("support.slow_link").DistantLink
AnyClient = TypeVar("AnyClient", bound=Client)

# The nodes are quiet if no thread runs in this many samples in a row.
QUIET_SAMPLES, SAMPLE_S = 4, 0.003
# Tickets continue for this long after a job, to meet any work that it has left behind.
AFTERMATH_S = 0.05
# By this time, the nodes have begun the checkpoint for earlier changes. It must not count.
CHECKPOINT_S = 0.11


def random_id(*seed: Any) -> str:
    """Returns a UUID that looks random, and depends only on the seed."""
    return str(uuid.UUID(bytes=hashlib.sha256(repr(seed).encode()).digest()[:16], version=4))


class FullCluster(HttpCluster):
    """Three nodes with all protocols, which may be `round_trip_s` apart."""

    front_ends = ("redis", "zookeeper")

    def __init__(self, directory: Path, round_trip_s: float = 0) -> None:
        super().__init__(directory, node_options=(
            *room_for(5_000_000), "--redis-counters", "counter:*", "--redis-forward",
            "--allow-delete"))
        self._round_trip_s, self._links = round_trip_s, contextlib.ExitStack()
        if round_trip_s:
            self.relay = self._link

    def _link(self, port: int) -> list[str]:
        [relay] = free_ports(1)
        self._links.enter_context(DistantLink((HOST, relay), (HOST, port), self._round_trip_s))
        return ["--advertise-peer", name(relay)]

    def __exit__(self, *_: Any) -> None:
        self._kill_all()
        self._links.close()
        super().__exit__()

    def _kill_all(self) -> None:
        for label, _ in list(self.processes.started):
            self.processes.kill(label)

    def recover(self) -> None:
        """Continues with the data of the first node, which two empty ones then join."""
        self._kill_all()
        del self.http[1:], self.peer[1:], self.redis[1:], self.zookeeper[1:]
        del self.pids[1:], self._options[1:]
        subprocess.run([self.binary, "recover", "--path", self.directory / "node1", "--forward",
                        "1000000", "--yes"], capture_output=True, check=True)
        self.restart(0)
        for node in range(2, self.size + 1):
            shutil.rmtree(self.directory / f"node{node}")
            self._start_node(node)
        self.wait_for_voters()


class Measured(NamedTuple):
    # Per item: the processor time of all servers and programs, and the elapsed time.
    cpu_us: float
    elapsed_us: float
    items: int
    trips: int
    # True if a command or the library has chosen the round trips, and not the job itself.
    is_relayed: bool
    kept_term: bool
    wait: Wait | None


class Run(contextlib.ExitStack):
    """The argument of a job. The job prepares its input of `size`, and does its work inside
    timed(). Leaving the `with` block of the run closes the clients.

    With a `taker`, tickets are taken beside the work. With `redis`, which is an address and a
    process id, the Redis clients use that server instead of the cluster."""

    # pylint: disable=too-many-instance-attributes

    def __init__(self, cluster: FullCluster, size: int, taker: Taker | None = None,
                 redis: tuple[str, int] | None = None) -> None:
        super().__init__()
        self.cluster, self.size, self._taker, self._redis = cluster, size, taker, redis
        # No other run uses this name.
        self.name = f"run-{uuid.uuid4().hex[:8]}"
        self.leader = cluster.leader()
        # Running programs whose processor time counts, besides the servers and the commands.
        self.programs: list[int] = []
        self.measured: Measured | None = None
        self._clients: list[Client] = []
        self._relays: dict[str, TripCounter] = {}

    def connect(self, kind: type[AnyClient], at_follower: bool = False) -> AnyClient:
        addresses: dict[type[Client], list[str]] = {
            Http: self.cluster.http, Redis: self.cluster.redis, Tree: self.cluster.zookeeper}
        address = addresses[kind][(self.leader + at_follower) % self.cluster.size]
        client = kind(self._redis[0] if self._redis else address)
        self.callback(client.close)
        self._clients.append(client)
        return client

    def relayed(self, addresses: list[str]) -> str:
        """Returns the leader's address for a program whose round trips shall be counted."""
        address = addresses[self.leader]
        if self._taker:
            return address
        if address not in self._relays:
            self._relays[address] = self.enter_context(TripCounter(address))
        return self._relays[address].address

    def command(self, *words: Any, online: bool = True) -> str:
        """Runs `ticketd`, and returns its output. Fails unless the exit code is 0."""
        peer = ["--peer", self.relayed(self.cluster.peer)] if online else []
        done = subprocess.run([str(word) for word in (self.cluster.binary, words[0], *peer,
                                                      *words[1:])],
                              stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            raise Failed(f"exit code {done.returncode}: {done.stderr[-200:] or done.stdout[-200:]}")
        return done.stdout

    def file(self, lines: Iterable[str]) -> Path:
        path = self.cluster.directory / f"{self.name}.csv"
        path.write_text("".join(f"{line}\n" for line in lines), encoding="utf-8")
        return path

    def metric(self, metric: str) -> float:
        return self.cluster.metric(self.leader, metric)

    def wait_for(self, metric: str, value: float) -> None:
        self.settle()
        wait_until(lambda: self.metric(metric) == value, f"{metric} = {value}", interval_s=0.1)

    def settle(self) -> None:
        """Waits until the servers have finished the work that they have received."""
        if self._taker and self._taker.is_taking:  # the nodes are never quiet
            time.sleep(AFTERMATH_S)
            return

        def is_quiet() -> bool:
            time.sleep(SAMPLE_S)
            return not any(map(usage.is_running, self._servers()))
        wait_until(lambda: all(is_quiet() for _ in range(QUIET_SAMPLES)), "quiet nodes",
                   interval_s=0)

    def _servers(self) -> list[int]:
        if self._redis:
            return [self._redis[1]]
        return [process.pid for _, process in self.cluster.processes.started]

    def _cpu_us(self) -> float:
        ended = resource.getrusage(resource.RUSAGE_CHILDREN)
        return ((ended.ru_utime + ended.ru_stime) * 1e6 +
                sum(map(usage.exact_cpu_us, self._servers() + self.programs)))

    @contextlib.contextmanager
    def timed(self, items: int | None = None) -> Iterator[None]:
        """Measures a `with` block that handles `items`, which is the size by default."""
        items = items or self.size
        if not self._taker:
            time.sleep(CHECKPOINT_S)
        if len(self.cluster.processes.started) == self.cluster.size:
            Records(self.cluster, SERIES, 0).wait_until_idle()
        term = self.metric("ticketd_term")
        self.settle()
        for client in self._clients:
            client.trips = 0
        for relay in self._relays.values():
            relay.trips = 0
        with (self._taker.taking(self.cluster.http[self.leader], self.cluster.pids[self.leader])
              if self._taker else contextlib.nullcontext()):
            cpu_us, begun = self._cpu_us(), time.monotonic()
            yield
            elapsed_us = (time.monotonic() - begun) * 1e6
            self.settle()
            cpu_us = self._cpu_us() - cpu_us
        relayed = sum(relay.trips for relay in self._relays.values())
        self.measured = Measured(
            cpu_us / items, elapsed_us / items, items,
            relayed or max((client.trips for client in self._clients), default=0), relayed > 0,
            self.metric("ticketd_term") == term, self._taker.longest if self._taker else None)
