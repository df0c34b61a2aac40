"""A table of bench/compare: series and idempotency keys, over both protocols."""

import argparse
import statistics
from pathlib import Path
from typing import Any, NamedTuple

from clusters import CLUSTERS, Cluster
from records import KEYS, SERIES, Kind, Records, room_for
from servers import Failed
from tables import markdown, say


class Load(NamedTuple):
    clients: int
    pipeline: int = 1
    # The number of cycles to measure. If 0, the load runs for --seconds instead.
    cycles: int = 0

    def __str__(self) -> str:
        return f"{self.clients} × {self.pipeline}" if self.pipeline > 1 else str(self.clients)


# One client would need minutes for a cycle. It comes last, because it leaves the nodes busy.
MANY, PIPELINED, ONE = LOADS = Load(64, cycles=1), Load(64, 16, cycles=2), Load(1)


class Row(NamedTuple):
    """A row of ticketd. `kind` is None for numbers without a record."""

    cluster: type[Cluster]
    kind: Kind | None

    def __str__(self) -> str:
        return (f"{self.cluster.label}, {self.cluster.protocol}, "
                f"{self.kind.label if self.kind else 'no record'}")


def median(results: list[Any], field: str) -> float:
    return float(statistics.median(result[field] for result in results))


def rate(results: list[Any]) -> float:
    return median(results, "operations_per_second")


def cell(results: list[Any] | None) -> str:
    if not results:
        return "–"
    p99_ms = median([result["latency_us"] for result in results], "p99") / 1000
    return f"{rate(results):,.0f} ({p99_ms:.1f})"


def without_records(cluster: Cluster, load: Load, *limit: Any) -> Any:
    written = cluster.count_writes()
    found = cluster.bench("--sequence", "plain", "--clients", load.clients, "--pipeline",
                          load.pipeline, "--warmup", 0, *limit, strict=False)
    return {**found, "written_bytes": written() / found["operations"]}


def is_wanted(given: argparse.Namespace, label: str, lacking: str) -> bool:
    words = [word for word in given.only.lower().split(",") if word]
    if given.locks or given.databases or given.redis_benchmark or (
            words and not any(word in label.lower() for word in words)):
        return False
    if lacking:
        say(f"skipped: {label} (needs {lacking})")
    return not lacking


class RecordTable:
    """Chooses the rows that --only names, measures them, and formats the results."""

    def __init__(self, given: argparse.Namespace) -> None:
        self.given = given
        self.rows = [row for cluster in CLUSTERS.values() for kind in (KEYS, SERIES)
                     if is_wanted(given, str(row := Row(cluster, kind)), cluster.missing())]
        if given.quick:  # the first and the last row cover both protocols and both kinds
            del self.rows[1:-1]
        # The results of all rounds, by the label of the row.
        self.found: dict[str, dict[Load, list[Any]]] = {}
        self.rounds = given.rounds if given.records else 1
        self.troubles: list[str] = []
        # True if a measurement did not finish.
        self.has_failed = False

    def measure(self, directory: Path) -> None:
        for turn in range(1, self.rounds + 1):
            for row in self.rows:
                say(f"round {turn} of {self.rounds}: {row}")
                try:
                    self._measure_row(row, directory / "records")
                except (Failed, OSError) as failure:
                    self.has_failed = True
                    self.troubles.append(f"{row}: {failure}")

    def _add(self, label: str, load: Load, result: Any) -> None:
        say(f"  {label}; clients: {load}; {cell([result])}")
        self.found.setdefault(label, {}).setdefault(load, []).append(result)
        if failed := {reason: count for reason, count in result["failures"].items() if count}:
            self.troubles.append(f"{label}, {load} clients: {failed}")

    def _measure_row(self, row: Row, directory: Path) -> None:
        assert row.kind
        given = self.given
        cycle = given.cycle * row.kind.cycle
        most = given.filled + sum(load.cycles + 1 for load in LOADS) * cycle
        with row.cluster(directory, node_options=room_for(most)) as cluster:
            records = Records(cluster, row.kind, given.cycle, waits=not given.quick)
            records.fill(given.filled)
            timed = "--time", given.seconds / 10 if given.quick else given.seconds
            for load in (MANY, ONE) if given.quick else LOADS:
                # The speed of a machine drifts, so measure the baseline just before each load.
                self._add(str(Row(row.cluster, None)), load, without_records(cluster, load, *timed))
                self._add(str(row), load, records.measure(*load) if load.cycles
                          else records.take(load.clients, load.pipeline, *timed))

    def lines(self) -> list[str]:
        """Returns the table, and the notes below it."""
        rows = []
        for label, loads in self.found.items():
            written = [f"{median(loads[load], 'written_bytes'):,.0f}"
                       if "written_bytes" in loads.get(load, [{}])[0] else "–"
                       for load in (MANY, PIPELINED)]
            rows.append([label, *(cell(loads.get(load)) for load in (ONE, MANY, PIPELINED)),
                         *written])
        lines = markdown(["Numbers/s (p99 ms)", "1 client", str(MANY), str(PIPELINED),
                          f"bytes per number: {MANY}", str(PIPELINED)], rows)
        lines += ["", f"- rounds: {self.rounds}; {self.given.filled:,} records at the start of a "
                  f"row; cycles of {self.given.cycle:,} keys; other loads run for "
                  f"{self.given.seconds:g} s"]
        return lines
