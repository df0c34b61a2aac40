"""The table of `bench/compare --databases`: rates, beside the ids that a failover repeats."""

from pathlib import Path
from typing import Any

import repeated_ids
from compare_records import cell, rate
from databases import NextVal, ReplicatedNextVal, ReplicatedRedis, WaitingRedis, WritingNextVal
from other_servers import DurableRedis
from servers import Bare, Failed, Server, Ticketd, TicketdMedium
from tables import markdown, say

PEERS: list[type[Server]] = [Bare, Ticketd, TicketdMedium, NextVal, ReplicatedNextVal,
                             WritingNextVal, DurableRedis, ReplicatedRedis, WaitingRedis]

# The results of all rounds under one load, by server.
Results = dict[type[Server], list[Any]]


class Repeats:
    """Runs one trial for each server that has a replica, and formats the results."""

    def __init__(self, peers: list[type[Server]]) -> None:
        self.peers = peers
        self.counts: dict[type[Server], repeated_ids.Count] = {}
        self.troubles: list[str] = []

    def measure(self, directory: Path) -> None:
        for peer in self.peers:
            if not (trial := repeated_ids.trial_of(peer)):
                continue
            say(f"failover: {peer.label}")
            try:
                count = self.counts[peer] = repeated_ids.count(trial, peer, directory / "failover")
                if count.repeated and issubclass(peer, Ticketd):
                    raise Failed(f"{count.repeated} ids repeated")
            except (Failed, OSError) as failure:
                self.troubles.append(f"the failover of {peer.label}: {failure}")

    def lines(self, found: dict[tuple[int, int], Results]) -> list[str]:
        """`found` has the rates for each pair of clients and pipeline."""
        rows = []
        for peer in self.peers:
            count = self.counts.get(peer)
            rows.append([peer.label, *(cell(load.get(peer)) for load in found.values()),
                         *([f"{number:,}" for number in count] if count else ["–", "–"])])
        if Bare in self.peers:
            rows.append(["ticketd / bare server", *map(share, found.values()), "–", "–"])
        return markdown(["Server", *(f"Clients: {clients}" for clients, _ in found),
                         "Ids issued after the cut", "Repeated ids"], rows)


def share(load: Results) -> str:
    """Returns ticketd's share of the bare server's rate."""
    if Ticketd not in load or Bare not in load:
        return "–"
    return f"{rate(load[Ticketd]) / rate(load[Bare]):.2f}"
