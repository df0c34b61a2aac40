"""The tables of `bench/compare --timestamps`: timestamps beside ids that wait for a flush."""

import argparse
import contextlib
from pathlib import Path
from typing import Any, Callable, NamedTuple

from compare_records import cell, rate
from databases import ReplicatedNextVal, ReplicatedRedis, WaitingRedis, WritingNextVal
from other_servers import Etcd, ZooKeeper
from servers import Bare, Failed, Server, Ticketd, TicketdCreates, TicketdMedium, flushing_through
from slow_disk import CLOUD_DELAY_S, SlowDisk
from tables import markdown, say


class Row(NamedTuple):
    label: str
    peer: type[Server]
    # Returns the options of `ticketd bench`, if they differ from the server's usual ones.
    options: Callable[[Any], list[str]] | None = None
    waits_for_flush: bool = True


def at_follower(path: str) -> Callable[[Ticketd], list[str]]:
    """With --target, `ticketd bench` does not look for the leader."""
    return lambda cluster: ["--http", cluster.http[(cluster.leader() + 1) % cluster.size],
                            "--method", "POST", "--target", path]


TIMESTAMPS = Row("ticketd, timestamps", Ticketd,
                 lambda cluster: [*cluster.bench_options(), "--timestamps"], False)
ROWS = [
    TIMESTAMPS,
    Row("ticketd, sequence", Ticketd,
        lambda cluster: [*cluster.bench_options(), "--sequence", "k"]),
    Row("ticketd, timestamps at a follower", Ticketd, at_follower("/timestamp"), False),
    Row("ticketd, sequence at a follower", Ticketd, at_follower("/seq/k")),
    Row("ticketd, timestamps over the Redis protocol", Ticketd,
        lambda cluster: ["--redis", ",".join(cluster.redis), "--timestamps"], False),
    Row("ticketd, sequential create over ZooKeeper's protocol", TicketdCreates),
    Row("ticketd, medium durability", TicketdMedium, waits_for_flush=False),
    *(Row(peer.label, peer)
      for peer in (Bare, Etcd, ZooKeeper, ReplicatedRedis, WaitingRedis, WritingNextVal)),
    Row(ReplicatedNextVal.label, ReplicatedNextVal, waits_for_flush=False)]


class TimestampTables:  # pylint: disable=too-few-public-methods
    """Measures the rows that --only names, on this machine's disk and with slower flushes.
    `measure` and `warm_up` are the functions of bench/compare."""

    def __init__(self, given: argparse.Namespace, measure: Callable[..., Any],
                 warm_up: Callable[..., None]) -> None:
        self.given, self._measure, self._warm_up = given, measure, warm_up
        words, self.rows = given.only.lower().split(","), []
        for row in ROWS:
            if row is TIMESTAMPS or any(word in row.label.lower() for word in words):
                if lacking := row.peer.missing():
                    say(f"skipped: {row.label} (needs {lacking})")
                else:
                    self.rows.append(row)
        self.has_failed = False

    def show(self, directory: Path) -> None:
        if not self.given.slow_flush:
            self._show("On this machine's disk", self._rounds(directory))
        with SlowDisk(CLOUD_DELAY_S) as disk, flushing_through(disk.run):
            found = self._rounds(directory)
        self._show(f"Each flush takes {CLOUD_DELAY_S * 1000:g} ms longer", found)
        for (row, clients), results in found.items():
            if row.waits_for_flush and rate(results) > clients / CLOUD_DELAY_S:
                self._fail(f"{row.label} has answered sooner than its flush was allowed to end")

    def _fail(self, trouble: str) -> None:
        say(f"error: {trouble}")
        self.has_failed = True

    def _rounds(self, directory: Path) -> dict[tuple[Row, int], list[Any]]:
        """All servers stay up, so that the rounds follow each other closely."""
        given = self.given
        found: dict[tuple[Row, int], list[Any]] = {}
        with contextlib.ExitStack() as stack:
            servers: dict[type[Server], Server] = {}
            for peer in dict.fromkeys(row.peer for row in self.rows):
                say(f"starting: {peer.label}")
                servers[peer] = stack.enter_context(peer(directory / peer.__name__))
                if peer.warms_up_slowly:
                    self._warm_up(servers[peer], given)
            for clients in given.clients * given.rounds:
                for row in self.rows:
                    server = servers[row.peer]
                    try:
                        result = self._measure(server, clients, 1, given,
                                               row.options(server) if row.options else None)
                    except Failed as failure:
                        self._fail(f"{row.label}: {failure}")
                        continue
                    say(f"{row.label}; clients: {clients}; {cell([result])}")
                    found.setdefault((row, clients), []).append(result)
                    if any(result["failures"].values()):
                        say(f"error: {row.label}, {clients} clients: {result['failures']}")
        return found

    def _show(self, title: str, found: dict[tuple[Row, int], list[Any]]) -> None:
        head, rows = ["Ids/s (p99 ms)"], [[row.label] for row in self.rows]
        for clients in self.given.clients:
            head += [f"Clients: {clients}", "timestamps / row"]
            ours = found.get((TIMESTAMPS, clients))
            for row, cells in zip(self.rows, rows):
                results = found.get((row, clients))
                cells += [cell(results),
                          f"{rate(ours) / rate(results):.2f}" if ours and results else "–"]
        print(f"\n### {title}\n", *markdown(head, rows), sep="\n", flush=True)
