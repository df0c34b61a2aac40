"""Loads a series with batches, and measures it until all nodes have merged their records."""

import argparse
import contextlib
import math
import time
from pathlib import Path
from typing import Any, Iterator, NamedTuple

import usage
from clusters import Cluster
from records import SERIES, Records, room_for

USUAL_BATCH, LARGEST_BATCH = 1024, 10_000
BATCH_CLIENTS = 16
USED = "ticketd_database_used_bytes"


class Load(NamedTuple):
    clients: int
    pipeline: int = 1
    batch: int = 1

    def limit(self, numbers: int) -> list[Any]:
        """Returns the options that end the load after at least this many numbers."""
        return ["--requests", math.ceil(numbers / self.batch)]

    def __str__(self) -> str:
        if self.batch > 1:
            return f"batches of {self.batch:,}"
        return f"pipelines of {self.pipeline}" if self.pipeline > 1 else "single takes"


PIPELINES = Load(16, pipeline=256)


def order_name(ascending: bool) -> str:
    return "ascending" if ascending else "random"


class Series(Records):
    """The series of a running cluster. Its references are all random, or all ascending."""

    def __init__(self, cluster: Cluster, cycle: int, ascending: bool, waits: bool) -> None:
        super().__init__(cluster, SERIES, cycle, waits)
        self.ascending = ascending

    def bulk(self, batch: int = USUAL_BATCH, clients: int = BATCH_CLIENTS) -> Load:
        """Returns a load of batches. A batch is no larger than a cycle, which keeps smoke tests
        small."""
        return Load(clients, batch=min(batch, self.cycle))

    def options(self, load: Load) -> list[Any]:
        """Returns the options of `ticketd bench`."""
        return [*self.kind.options, "--clients", load.clients, "--pipeline", load.pipeline,
                *self._references(load)]

    def _references(self, load: Load) -> list[Any]:
        return [*(["--batch", load.batch] if load.batch > 1 else []),
                *(["--ascending"] if self.ascending else [])]

    def run(self, load: Load, *limit: Any) -> Any:
        return self.take(load.clients, load.pipeline, *self._references(load), *limit)

    def add(self, count: int) -> None:
        load, wanted = self.bulk(), self.count() + count
        while (missing := wanted - self.count()) > 0:
            self.run(load, *load.limit(missing))

    def run_until_idle(self, load: Load) -> Any:
        """Takes a cycle of numbers from idle nodes. Returns the JSON of `ticketd bench`, with the
        rate and the costs per number until the nodes are idle again."""
        pids = self.cluster.pids
        references, used, written = self.count(), self.highest(USED), self.cluster.count_writes()
        cpu_us, begun = sum(map(usage.cpu_us, pids)), time.monotonic()
        with usage.peak_memory(pids) as peaks_kib:
            found = self.run(load, *load.limit(self.cycle))
            self.wait_until_idle()
        numbers = found["operations"]
        return {**found, "operations_per_second": numbers / (time.monotonic() - begun),
                "rate_under_load": found["operations_per_second"], "references": references,
                "cpu_us": (sum(map(usage.cpu_us, pids)) - cpu_us) / numbers,
                "peak_mib": max(peaks_kib) / 1024, "written_bytes": written() / numbers,
                "database_bytes": (self.highest(USED) - used) / numbers}


@contextlib.contextmanager
def filled_series(given: argparse.Namespace, kind: type[Cluster], directory: Path,
                  ascending: bool = False, waits: bool = True) -> Iterator[Series]:
    """Starts three nodes, and yields their series when it has --filled references."""
    options = room_for(4 * (given.filled + given.cycle * SERIES.cycle))
    with kind(directory / "series", node_options=options) as cluster:
        series = Series(cluster, given.cycle, ascending, waits)
        series.fill(given.filled)
        yield series
