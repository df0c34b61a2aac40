"""ticketd clusters of any size, with the means to load them."""

import contextlib
import json
import os
import subprocess
from pathlib import Path
from typing import Any, Callable, Iterator

import usage
from servers import Failed, Ticketd, TicketdRedis, http, wait_until

RECEIPT_BYTES = 4096


class Cluster(Ticketd):
    """A ticketd cluster of any size. `counter` is a library that counts the nodes' allocations."""

    # Appears once in each response to read_request().
    answer_mark = b""
    # The options that make followers forward requests.
    forwarding: tuple[str, ...] = ()

    def __init__(self, directory: Path, size: int = 3, node_options: tuple[Any, ...] = (),
                 counter: Path | None = None) -> None:
        super().__init__(directory)
        self.size, self.node_options, self.counter = size, node_options, counter

    def _start_node(self, node: int) -> None:
        if self.counter:
            os.environ.update(LD_PRELOAD=str(self.counter),
                              TICKETD_ALLOCATIONS=str(self.directory / f"allocations{node}"))
        try:
            super()._start_node(node)
        finally:
            os.environ.pop("LD_PRELOAD", None)

    def address(self, place: int) -> str:
        """Returns the node's address for clients."""
        raise NotImplementedError

    @staticmethod
    def read_request(key: str) -> bytes:
        raise NotImplementedError

    def bench_command(self, *arguments: Any) -> list[str]:
        return [str(word) for word in
                (self.generator, "bench", *self.bench_options(), *arguments, "-o", "json")]

    def bench(self, *arguments: Any, strict: bool = True) -> Any:
        """Runs `ticketd bench` and returns its JSON. If `strict`, a failed request is an error."""
        answer = subprocess.run(self.bench_command(*arguments), capture_output=True, text=True,
                                check=False)
        if answer.returncode != 0:
            raise Failed(answer.stderr.splitlines()[-1] if answer.stderr else "bench failed")
        found = json.loads(answer.stdout)
        if strict and any(found["failures"].values()):
            raise Failed(f"some requests failed: {found['failures']}")
        return found

    @contextlib.contextmanager
    def loaded(self, *arguments: Any) -> Iterator[subprocess.Popen[bytes]]:
        """Runs `ticketd bench` during a `with` block."""
        with subprocess.Popen(self.bench_command(*arguments, "--warmup", 0, "--time", "10m"),
                              stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as load:
            try:
                yield load
            finally:
                load.kill()

    def bench_during(self, fault: Callable[[], None], *arguments: Any) -> Any:
        """Like bench(), but causes a fault at the first report after the warm-up."""
        with subprocess.Popen(self.bench_command(*arguments), stdout=subprocess.PIPE,
                              stderr=subprocess.PIPE, text=True) as load:
            assert load.stderr
            while "warming up" in load.stderr.readline():  # one line per second
                pass
            fault()
            out, err = load.communicate()
        if load.returncode != 0:
            raise Failed(err.splitlines()[-1] if err else "bench failed")
        return json.loads(out)

    def silence_after_kill(self, leader: int, *load: Any) -> float:
        """Kills the leader under load. Returns the longest time without an id in milliseconds."""
        found = self.bench_during(lambda: self.kill(leader), *load, "--warmup", 0.5, "--time", 2.5)
        return float(found["longest_silence_us"] / 1000)

    def metric(self, place: int, metric: str) -> float:
        """Returns the value of a metric, given with its labels, or 0 if the node lacks it."""
        page = wait_until(lambda: http(self.http[place], "/metrics"), f"node {place + 1}'s metrics")
        for line in page.decode().splitlines():
            if line.startswith(metric + " "):
                return float(line.split()[1])
        return 0

    def written_bytes(self, place: int) -> int:
        """Returns the bytes that a node has written to its disk. The receipt after each flush of
        the journal does not count, because the next record replaces it in the page cache."""
        flushes = int(self.metric(place, "ticketd_journal_flush_duration_seconds_count"))
        return usage.written_bytes(self.pids[place]) - RECEIPT_BYTES * flushes

    def count_writes(self) -> Callable[[], int]:
        """Returns a function that gives the most bytes that any node has written since now."""
        before = [self.written_bytes(place) for place in range(len(self.pids))]
        return lambda: max(self.written_bytes(place) - start for place, start in enumerate(before))

    def roles(self) -> list[tuple[str, int]]:
        """Returns (role, index) of the leader and, if there is one, of a follower."""
        leader = self.leader()
        return [("leader", leader), *([("follower", (leader + 1) % self.size)][:self.size - 1])]


class HttpCluster(Cluster):
    """Serves only HTTP, because a node divides its connections equally among its front ends."""

    answer_mark = b"HTTP/1.1 200"
    front_ends: tuple[str, ...] = ()
    forwarding = ("--redirect", "proxy")

    def address(self, place: int) -> str:
        return self.http[place]

    @staticmethod
    def read_request(key: str) -> bytes:
        return f"GET /seq/{key} HTTP/1.1\r\nHost: a\r\n\r\n".encode()


class RedisCluster(Cluster, TicketdRedis):
    """A cluster for the Redis protocol. HTTP cannot be disabled, but gets no load."""

    answer_mark = b":"
    forwarding = ("--redis-forward",)

    def address(self, place: int) -> str:
        return self.redis[place]

    @staticmethod
    def read_request(key: str) -> bytes:
        return f"*2\r\n$10\r\nTICKET.GET\r\n${len(key)}\r\n{key}\r\n".encode()


CLUSTERS: dict[str, type[Cluster]] = {"redis": RedisCluster, "http": HttpCluster}
