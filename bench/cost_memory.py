"""The tables of bench/cost that show memory: `connections` and `sequences`."""

import argparse
import resource
import socket
import time
from pathlib import Path

import usage
from clusters import Cluster
from servers import Failed
from tables import say, show

IDLE_PIPELINE = 64
# Connections free their buffers after a second or two without requests.
QUIET_S, SETTLE_S = 2.5, 5


def memory(cluster: Cluster, place: int) -> tuple[int, int]:
    """Returns the node's private memory and its mapped files, in KiB."""
    pid = cluster.pids[place]
    return usage.memory_kib(pid, "RssAnon"), usage.memory_kib(pid, "RssFile")


def settled_kib(pid: int) -> int:
    """Waits until the process's private memory stops changing, and returns it in KiB."""
    begun = changed = now = time.monotonic()
    kib = usage.memory_kib(pid, "RssAnon")
    while now - changed < QUIET_S and now - begun < SETTLE_S:
        time.sleep(0.05)
        now, last = time.monotonic(), kib
        if (kib := usage.memory_kib(pid, "RssAnon")) != last:
            changed = now
    return kib


def is_answered(connection: socket.socket, requests: int, mark: bytes) -> bool:
    """Returns False if the node closed the connection before it answered all requests."""
    said = b""
    try:
        while said.count(mark) < requests:
            if not (part := connection.recv(65536)):
                return False
            said += part
    except ConnectionError:
        return False
    except TimeoutError:
        raise Failed(f"{requests} requests were only answered with {said!r}") from None
    return True


def hold(cluster: Cluster, place: int, held: list[socket.socket], count: int,
         requests: int) -> None:
    """Opens connections until `count` are open, and pipelines `requests` requests over each new
    one. Fewer remain open if the node refuses some."""
    host, port = cluster.address(place).split(":")
    # Use read requests, because they need no memory other than the connection's.
    asked = b"".join(cluster.read_request(f"s{i:02}") for i in range(requests))
    before = len(held)
    while len(held) < count:
        held.append(socket.create_connection((host, int(port)), 10))
        try:
            held[-1].sendall(asked)
        except ConnectionError:
            break
    for connection in held[before:]:
        if not is_answered(connection, requests, cluster.answer_mark):
            connection.close()
            held.remove(connection)
    if not held:
        raise Failed("the node refuses all connections")


def idle_memory(given: argparse.Namespace, directory: Path,
                requests: int) -> list[tuple[int, int, int, float]]:
    """Measures the leader's memory with idle connections that made `requests` requests each.
    Returns rows of (connections wanted, connections open, total KiB, KiB per connection)."""
    found = []
    held: list[socket.socket] = []
    with given.cluster(directory) as cluster:
        leader = cluster.leader()
        empty = settled_kib(cluster.pids[leader])
        try:
            for count in sorted(set(given.connections)):
                say(f"connections: {count}, after {requests} requests each")
                hold(cluster, leader, held, count, requests)
                kib = settled_kib(cluster.pids[leader])
                found.append((count, len(held), kib, (kib - empty) / len(held)))
        finally:
            for connection in held:
                connection.close()
    return found


def cost_by_connections(given: argparse.Namespace, directory: Path) -> None:
    hard = resource.getrlimit(resource.RLIMIT_NOFILE)[1]
    resource.setrlimit(resource.RLIMIT_NOFILE, (hard, hard))
    # Use separate clusters, so that buffers enlarged by pipelining do not skew the other result.
    after_one = idle_memory(given, directory / "one", 1)
    after_pipeline = idle_memory(given, directory / "pipeline", IDLE_PIPELINE)
    rows = []
    for one, pipeline in zip(after_one, after_pipeline):
        wanted, count = one[0], min(one[1], pipeline[1])
        rows.append([f"{count:,}" if count == wanted else
                     f"{count:,} of {wanted:,}: the node refuses more"])
        for *_, kib, each in (one, pipeline):
            rows[-1] += [f"{kib / 1024:.1f}", f"{each:.1f}" if count > 1 else "–"]
    show(given, "Memory of the leader by idle connections",
         ["Connections", "after one request each: MiB", "KiB a connection",
          f"after {IDLE_PIPELINE} requests at once of different sequences each: MiB",
          "KiB a connection"], rows)


def cost_by_sequences(given: argparse.Namespace, directory: Path) -> None:
    rows = []
    for count in given.sequences:
        say(f"sequences: {count}")
        # A sequence takes about 80 bytes, doubled for partly filled pages. 300 MB is for the log.
        map_mb = 300 + count * 160 // usage.MIB
        # Use a single node. Only memory is measured, and three nodes would take three times as long
        # to fill.
        with given.cluster(directory / "sequences", 1, ("--db-size", map_mb)) as cluster:
            sequences = ["--sequence", "s", "--keys", count, "--warmup", 0]
            made = cluster.bench(*sequences, "--requests", count, "--clients", 16,
                                 "--pipeline", 128, strict=False)
            leader = cluster.leader()
            own, mapped = memory(cluster, leader)
            status = cluster.status(leader)
            taken = cluster.bench(*sequences, "--time", given.seconds)
            rows.append([f"{status['sequences']:,}", f"{made['operations_per_second']:,.0f}",
                         f"{own / 1024:.0f}", f"{mapped / 1024:.0f}",
                         f"{status['space']['used_bytes'] / usage.MIB:.0f}",
                         f"{taken['latency_us']['p50'] / 1000:.2f}",
                         f"{taken['latency_us']['p99'] / 1000:.2f}"])
    show(given, "A node alone, by its sequences",
         ["Sequences", "made/s", "its own MiB", "mapped MiB", "MiB of `--db-size`",
          "one by one: p50 ms", "p99 ms"], rows)
