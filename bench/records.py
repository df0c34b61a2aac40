"""Measures loads in which every number writes a new record: an idempotency key or a reference.

A node defers changed records, and merges them into its database in long cycles. A short run would
miss that work, so these loads have a number of requests instead of a time.
"""

from typing import Any, NamedTuple

import usage
from clusters import Cluster
from servers import Failed, wait_until

# The approximate number of idempotency keys between two merges.
CYCLE = 700_000
# The bytes that a node has yet to merge.
DEFERRED = "ticketd_deferred_bytes"
APPLIED = "ticketd_applied_index"
IDLE_TIMEOUT_S = 120
# Bytes of --db-size for a record. This leaves room for the log, and for copies of changed pages.
RECORD_BYTES = 600


class Kind(NamedTuple):
    """A kind of record."""

    label: str
    # The options of `ticketd bench`.
    options: tuple[str, ...]
    # The metric that counts these records.
    metric: str
    # The length of a cycle in units of CYCLE. A reference is half as large as a key.
    cycle: int = 1


KEYS = Kind("idempotency keys", ("--sequence", "a", "--idempotent"), "ticketd_idempotency_keys")
SERIES = Kind("series", ("--series", "a"), 'ticketd_series_numbers{state="issued"}', 2)


def room_for(records: int) -> tuple[Any, ...]:
    """Returns the options for nodes that must hold this many records."""
    return ("--db-size", max(1000, records * RECORD_BYTES // usage.MIB),
            "--idempotency-keys", max(1_000_000, 2 * records))


class Records:
    """Adds records of one kind to a running cluster. Unless `waits`, it does not wait for merges,
    which is good only for a smoke test."""

    def __init__(self, cluster: Cluster, kind: Kind, cycle: int, waits: bool = True) -> None:
        self.cluster, self.kind, self.waits = cluster, kind, waits
        self.cycle = cycle * kind.cycle

    def highest(self, metric: str) -> float:
        return max(self.cluster.metric(place, metric) for place in range(self.cluster.size))

    def count(self) -> int:
        return int(self.highest(self.kind.metric))

    def take(self, clients: int, pipeline: int, *limit: Any) -> Any:
        """Runs `ticketd bench`, and returns its JSON. Fails if a number got no new record."""
        before = self.count()
        found = self.cluster.bench(*self.kind.options, "--clients", clients, "--pipeline", pipeline,
                                   "--warmup", 0, *limit, strict=False)
        if (added := self.count() - before) < found["operations"]:
            raise Failed(f"{found['operations']} numbers left only {added} new records")
        return found

    def add(self, count: int) -> None:
        """Adds at least `count` records, as fast as possible."""
        wanted = self.count() + count
        while (missing := wanted - self.count()) > 0:
            self.take(64, 16, "--requests", missing)

    def fill(self, count: int) -> None:
        """Adds records until there are `count`, and waits until the nodes are idle."""
        self.add(count - self.count())
        self.wait_until_idle()

    def _is_idle(self) -> bool:
        applied = {self.cluster.metric(place, APPLIED) for place in range(self.cluster.size)}
        return len(applied) == 1 and self.highest(DEFERRED) == 0

    def wait_until_idle(self) -> None:
        wait_until(lambda: not self.waits or self._is_idle(), "the nodes to merge their records",
                   IDLE_TIMEOUT_S, interval_s=0.05)

    def measure(self, clients: int, pipeline: int, cycles: int) -> Any:
        """Measures whole cycles on idle nodes, and leaves them idle. Returns the JSON of `ticketd
        bench`, with the `written_bytes` per number of the node that wrote most."""
        count, written = self.count(), self.cluster.count_writes()
        # Begin in the middle of a cycle. Otherwise the last merge would begin when the load ends.
        self.add(self.cycle // 2)
        found = self.take(clients, pipeline, "--requests", cycles * self.cycle)
        self.wait_until_idle()
        return {**found, "written_bytes": written() / (self.count() - count)}
