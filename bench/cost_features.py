"""The table `features` of bench/cost: each feature through each interface, on a small input and on
one that is a hundred times as large. The rows are in features/."""

import argparse
import contextlib
import re
import resource
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any, Iterator

import usage
from features import applications, locks, operations, sequences, series, tree
from features.clients import FAILURES
from features.meters import Taker
from features.rows import TAKE, Job, Row, Stage, plain_takes
from features.run import FullCluster, Measured, Run
from other_servers import DurableRedis
from servers import Failed
from tables import markdown, say

STAGES = [stage for module in (sequences, locks, series, tree, operations, applications)
          for stage in module.STAGES]
GROWTH = 100
PLAIN_TAKES = 2000
# A ticket's wait is compared with this many plain ones, and a round trip with this many items.
TICKETS, ITEMS_PER_TRIP = 50, 100
HEAD = ["Feature", "Interface", "Small and large input", "µs per item: small", "large",
        "Round trips: small", "large", "Ticket waits: leader's ms", "elapsed ms", "Same term",
        "Ratio", "Ratio of"]
FEATURES_HELP = f"""\
The table `features` times each feature through each interface, on a small input and on one that is
{GROWTH} times as large. bench/features/ defines the rows. If a row gets a wrong result, the table has
the reason. With --rounds, each figure is the lowest of that many runs.

  bench/cost --only features --rows 'lock: .*Redis' --rounds 3

  µs per item   Processor time of the three nodes, and of the command or the library, until the
                nodes are quiet. Later checkpoints do not count. An item is what the input counts,
                or one request if the input is only the stored data around it.
  Round trips   How often the client waits for a node during the whole job. A relay counts them for
                commands and the library.
  Ticket waits  A second run has a client beside it that takes plain tickets. Its longest wait is
                given in the leader's processor time, which depends less on other programs, and as
                elapsed time.
  Same term     No election happened during the large runs.

The table is sorted by the worst of four ratios. A ratio well above 1 points to waste. They compare:

  growth        the cost of an item in the large input with its cost in the small one
  a yardstick   the cost of an item with a plain take over HTTP, a short command with `ticketd
                next`, and a pipeline of Redis' own commands with redis-server and `appendfsync
                always`. Reads at a distance are compared with takes, in elapsed time
  wait          the leader's work during the longest wait with its work for {TICKETS} plain takes
  round trips   the round trips of a command or the library with one for every {ITEMS_PER_TRIP} items
"""


@dataclass
class Result:
    row: Row
    small: list[Measured] = field(default_factory=list)
    large: list[Measured] = field(default_factory=list)
    beside: list[Measured] = field(default_factory=list)
    yardstick: list[Measured] = field(default_factory=list)
    failure: str = ""


def least(runs: list[Measured], name: str = "cpu_us") -> Any:
    """Other programs on the machine only add time, so the lowest value is the best estimate."""
    return min(getattr(each, name) for each in runs)


def digits(value: float) -> str:
    return f"{value:,.0f}" if value >= 10 else f"{value:.2g}" if value < 1 else f"{value:.1f}"


class Table:
    def __init__(self, given: argparse.Namespace, directory: Path) -> None:
        self._given, self._directory, self._taker = given, directory, Taker()
        with FullCluster(directory / "plain") as cluster:
            pid = cluster.pids[cluster.leader()]
            takes, leader_us = max(1, PLAIN_TAKES // given.shrink), usage.exact_cpu_us(pid)
            self.plain = self._run(cluster, plain_takes, takes)
            self.plain_leader_us = (usage.exact_cpu_us(pid) - leader_us) / takes

    def sizes(self, size: int) -> tuple[int, int]:
        large = max(2, size // self._given.shrink)
        return max(1, large // GROWTH), large

    @staticmethod
    def _run(cluster: FullCluster, job: Job, size: int, **options: Any) -> Measured:
        cluster.processes.check()
        with Run(cluster, size, **options) as run:
            job(run)
        assert run.measured, "the job has not called timed()"
        return run.measured

    def _run_yardstick(self, cluster: FullCluster, row: Row, size: int) -> list[Measured]:
        if not row.yardstick:
            return []
        if row.yardstick is TAKE:
            return [self.plain]
        if row.yardstick.job:
            return [self._run(cluster, row.yardstick.job, size)]
        if DurableRedis.missing():
            say(f"{row}: no yardstick without the {DurableRedis.missing()}")
            return []
        with DurableRedis(self._directory / "redis") as redis:
            _, process = redis.processes.started[0]
            return [self._run(cluster, row.job, size, redis=(redis.redis_address(), process.pid))]

    def _run_small(self, cluster: FullCluster, result: Result) -> None:
        small, _ = self.sizes(result.row.size)
        result.small.append(self._run(cluster, result.row.job, small))

    def _run_large(self, cluster: FullCluster, result: Result) -> None:
        _, large = self.sizes(result.row.size)
        result.large.append(self._run(cluster, result.row.job, large))
        result.yardstick += self._run_yardstick(cluster, result.row, large)
        result.beside.append(self._run(cluster, result.row.job, large, taker=self._taker))

    def measure(self, stage: Stage, rows: list[Row]) -> list[Result]:
        """Runs all rows on the small input, and then on the large one."""
        results, filled = [Result(row) for row in rows], 0
        with noting_failure(results), FullCluster(self._directory / "stage",
                                                  stage.round_trip_s) as cluster:
            for size, step in zip(self.sizes(stage.size), (self._run_small, self._run_large)):
                if stage.fill:
                    with Run(cluster, size) as run:
                        stage.fill(run, range(filled, size))
                filled = size
                for result in results * (self._given.rounds or 1):
                    if not result.failure:
                        with noting_failure([result]):
                            step(cluster, result)
        return results

    def judge(self, result: Result) -> tuple[float, str]:
        """Returns the worst ratio of a row, and what it compares."""
        large, yardstick = result.large[0], result.row.yardstick
        ratios = [
            (least(result.large) / least(result.small), "growth"),
            (least(result.beside, "wait").leader_us / (TICKETS * self.plain_leader_us), "wait")]
        if yardstick and result.yardstick:
            ratios.append((least(result.large, yardstick.field) /
                           least(result.yardstick, yardstick.field), yardstick.label))
        if large.is_relayed and large.items > result.small[0].items * GROWTH / 2:
            ratios.append((least(result.large, "trips") * ITEMS_PER_TRIP / large.items,
                           "round trips"))
        return max(ratios)

    def line(self, result: Result) -> list[str]:
        row, (small, large) = result.row, self.sizes(result.row.size)
        cells = [row.feature, row.interface, f"{small:,} and {large:,} {row.unit}"]
        if result.failure:
            return [*cells, *["–"] * 7, "failed", result.failure]
        wait, (ratio, reason) = least(result.beside, "wait"), self.judge(result)
        return [*cells, digits(least(result.small)), digits(least(result.large)),
                *(f"{least(runs, 'trips'):,}" for runs in (result.small, result.large)),
                digits(wait.leader_us / 1000), digits(wait.elapsed_us / 1000),
                "yes" if least(result.large + result.beside, "kept_term") else "no",
                digits(ratio), reason]


@contextlib.contextmanager
def noting_failure(results: list[Result]) -> Iterator[None]:
    try:
        yield
    except (*FAILURES, subprocess.CalledProcessError) as failure:
        for result in results:
            result.failure = " ".join(str(failure).replace("|", " ").split()) or repr(failure)


def cost_of_features(given: argparse.Namespace, directory: Path) -> None:
    _, files_max = resource.getrlimit(resource.RLIMIT_NOFILE)
    resource.setrlimit(resource.RLIMIT_NOFILE, (files_max, files_max))
    chosen = {stage: rows for stage in STAGES
              if (rows := [row for row in stage.rows if re.search(given.rows, str(row))])}
    if not chosen:
        raise Failed(f"no row matches --rows {given.rows}")
    table, results = Table(given, directory), []
    for stage, rows in chosen.items():
        for result in table.measure(stage, rows):
            say(f"features: {' | '.join(table.line(result))}")
            results.append(result)
    results.sort(key=lambda each: float("inf") if each.failure else table.judge(each)[0],
                 reverse=True)
    print(f"\n### Features, the worst first\n\nA plain take costs {table.plain.cpu_us:.0f} µs, of "
          f"which the leader spends {table.plain_leader_us:.0f}.\n",
          *markdown(HEAD, list(map(table.line, results))), sep="\n", flush=True)
    if failed := sum(bool(result.failure) for result in results):
        raise Failed(f"{failed} of {len(results)} rows have failed")
