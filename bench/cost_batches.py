"""The table `batches` of bench/cost: billing runs, beside PostgreSQL.

Nodes without batches get pipelines and single takes instead."""

import argparse
import contextlib
import json
import time
import uuid
from http.client import HTTPConnection
from pathlib import Path
from typing import Any, Iterator

from batches import LARGEST_BATCH, PIPELINES, USUAL_BATCH, Load, Series, filled_series, order_name
from postgresql import PostgreSQL
from records import APPLIED
from servers import Failed, wait_until
from tables import say, show

PARTS = ["ascending", "postgresql", "random", "largest", "beside", "follower", "python", "restart"]
RATE = "operations_per_second"
SINGLES_PER_SECOND = 100
# The references at the first restart, as a multiple of --filled.
RESTART_FACTOR = 2.7
POLL_S = 0.005

Rows = list[list[str]]


def postgresql_at_its_best(given: argparse.Namespace, directory: Path) -> dict[bool, Any]:
    """Returns the results of PostgreSQL's batches, by whether the references ascend."""
    if lacking := PostgreSQL.missing():
        say(f"skipped: {PostgreSQL.label} (needs {lacking})")
        return {}
    say("batches: PostgreSQL")
    with PostgreSQL(directory / "postgresql") as server:
        return {ascending: server.batches_at_its_best(USUAL_BATCH, ascending, given)
                for ascending in (True, False)}


def rates(given: argparse.Namespace, series: Series) -> list[Any]:
    """Returns the results of the usual batches, and then those of the largest."""
    results = []
    for size in (USUAL_BATCH, LARGEST_BATCH) if "largest" in given.parts else (USUAL_BATCH,):
        load = series.bulk(size)
        label = f"ticketd, {order_name(series.ascending)}, {load}"
        found = series.run_until_idle(load)
        say(f"batches: {label}: {found[RATE]:,.0f} per second, {found['cpu_us']:.1f} µs each, "
            f"{sum(found['failures'].values())} failures")
        results.append({**found, "label": label})
    return results


@contextlib.contextmanager
def under_load(series: Series, load: Load) -> Iterator[None]:
    cluster, leader = series.cluster, series.cluster.leader()
    count = cluster.metric(leader, series.kind.metric)
    with cluster.loaded(*series.options(load)) as process:
        wait_until(lambda: cluster.metric(leader, series.kind.metric) > count, "the load to begin")
        yield
        if process.poll() is not None:
            raise Failed(f"the load of {load} has ended early")


def singles_beside(given: argparse.Namespace, series: Series) -> Rows:
    rows = []
    for load in dict.fromkeys((series.bulk(), series.bulk(LARGEST_BATCH, clients=1))):
        say(f"batches: single takes beside {load}")
        with under_load(series, load):
            before, begun = series.count(), time.monotonic()
            # With fewer connections, a take would also wait for the one before it.
            found = series.cluster.bench(*series.options(Load(16)), "--rate", SINGLES_PER_SECOND,
                                         "--warmup", 0, "--time", 2 * given.seconds)
            rate = (series.count() - before) / (time.monotonic() - begun)
        result = f"{found['latency_us']['p99'] / 1000:,.0f} ms, at {rate:,.0f} numbers/s"
        rows.append([f"99th percentile of {SINGLES_PER_SECOND} single takes per second, beside "
                     f"{load}", result])
    return rows


def follower_stall(given: argparse.Namespace, series: Series) -> Rows:
    """The follower misses --filled numbers: half in pipelines, and half in batches."""
    say("batches: a follower catches up")
    cluster, leader = series.cluster, series.cluster.leader()
    follower = 1 if leader == 2 else 2  # leader() asks the first node
    cluster.kill(follower)
    for load in (PIPELINES, series.bulk()):
        cluster.bench(*series.options(load), "--warmup", 0, *load.limit(given.filled // 2),
                      strict=False)
    waits_s = []
    connection = HTTPConnection(cluster.http[follower], timeout=60)

    def applied() -> float:
        asked = time.monotonic()
        connection.request("GET", "/metrics")
        page = connection.getresponse().read().decode()
        waits_s.append(time.monotonic() - asked)
        return float(page.partition(f"\n{APPLIED} ")[2].split()[0])

    with under_load(series, series.bulk()), contextlib.closing(connection):
        cluster.restart(follower)
        missed = cluster.metric(leader, APPLIED)
        wait_until(lambda: applied() >= missed, "the follower to catch up", interval_s=POLL_S)
    if cluster.metric(follower, 'ticketd_snapshots_total{action="installed"}'):
        raise Failed("the follower got a snapshot instead of the log")
    return [["Longest stall of a follower that catches up under load", f"{max(waits_s):.2f} s"]]


def from_python(given: argparse.Namespace, series: Series) -> Rows:
    """Takes --filled numbers in batches."""
    say("batches: one connection from Python")
    references = [str(uuid.uuid4()) for _ in range(given.filled)]
    connection = HTTPConnection(series.cluster.http[series.cluster.leader()], timeout=60)

    def ask(method: str, path: str, body: Any = None) -> bytes:
        connection.request(method, f"/series/a/{path}", body and json.dumps(body),
                           {"Content-Type": "application/json"} if body else {})
        response = connection.getresponse()
        if response.status >= 300:
            raise Failed(f"{method} {path} got {response.status}: {response.read().decode()}")
        return response.read()

    numbers: list[str] = []
    begun = time.monotonic()
    with contextlib.closing(connection):
        while (done := len(numbers)) < len(references):
            takes = [{"reference": each} for each in references[done:done + LARGEST_BATCH]]
            numbers += json.loads(ask("POST", "takes", {"takes": takes}))["numbers"]
    seconds = (time.monotonic() - begun) * 1_000_000 / len(numbers)
    if len(set(numbers)) != len(numbers):
        raise Failed("two references got the same number")
    note = "" if len(numbers) == 1_000_000 else f", extrapolated from {len(numbers):,}"
    return [["One HTTP connection from Python, a million numbers", f"{seconds:,.1f} s{note}"]]


def after_restart(given: argparse.Namespace, series: Series) -> Rows:
    say("batches: all nodes restart")
    cluster = series.cluster
    # Measure all usual rates first, because a restart slows down the loads after it.
    usual = {load: series.run(load, "--time", given.seconds)[RATE]
             for load in (PIPELINES, series.bulk())}
    rows = []
    for load, before in usual.items():
        series.fill(round(RESTART_FACTOR * given.filled))
        count = series.count()
        for place in range(cluster.size):
            cluster.kill(place)
        for place in range(cluster.size):
            cluster.restart(place)
        cluster.leader()
        after = series.run(load, "--time", given.seconds)[RATE]
        rows.append([f"Share of the rate in the first {given.seconds:g} s after all nodes restart "
                     f"with {count / 1e6:.1f} million references, {load}",
                     f"{after / before:.2f} ({after:,.0f} of {before:,.0f})"])
    return rows


def rate_rows(ours: dict[bool, list[Any]], theirs: dict[bool, Any]) -> Rows:
    def ratio(ascending: bool) -> list[str]:
        return [f"Rate with {order_name(ascending)} UUIDs, times PostgreSQL's",
                f"{ours[ascending][0][RATE] / theirs[ascending][RATE]:.1f}" if theirs else "–"]
    rows = []
    if True in ours:
        rows += [ratio(True),
                 ["Processor time for a number with an ascending UUID, on all nodes together",
                  f"{ours[True][0]['cpu_us']:.1f} µs"]]
    if False in ours:
        rows.append(ratio(False))
    return rows


def show_rates(given: argparse.Namespace, ours: dict[bool, list[Any]],
               theirs: dict[bool, Any]) -> None:
    columns = {"clients": "Clients", "references": "References at the start", RATE: "Numbers/s",
               "rate_under_load": "without the last merge", "cpu_us": "Processor µs",
               "peak_mib": "Peak MiB", "database_bytes": "Database bytes",
               "written_bytes": "Written bytes"}
    results = [found for each in ours.values() for found in each]
    results += [{**found, "references": given.filled,
                 "label": f"PostgreSQL, {order_name(ascending)}, batches of {USUAL_BATCH:,}"}
                for ascending, found in theirs.items()]
    show(given, "Rates, and costs per number", ["Load", *columns.values()],
         [[found["label"], *(f"{found[key]:,.{1 if key == 'cpu_us' else 0}f}" if key in found
                             else "–" for key in columns)] for found in results])


def cost_of_batches(given: argparse.Namespace, directory: Path) -> None:
    parts = set(given.parts)
    ours: dict[bool, list[Any]] = {}
    theirs: dict[bool, Any] = {}
    rows: Rows = []
    try:
        # The speed of a machine drifts, so PostgreSQL runs between its two counterparts.
        if "ascending" in parts:
            with filled_series(given, given.cluster, directory, ascending=True) as series:
                ours[True] = rates(given, series)
        if "postgresql" in parts:
            theirs = postgresql_at_its_best(given, directory)
        if parts & {"random", "beside", "follower"}:
            with filled_series(given, given.cluster, directory) as series:
                if "random" in parts:
                    ours[False] = rates(given, series)
                rows += singles_beside(given, series) if "beside" in parts else []
                rows += follower_stall(given, series) if "follower" in parts else []
        for part, measure in (("python", from_python), ("restart", after_restart)):
            if part in parts:
                with filled_series(given, given.cluster, directory) as series:
                    rows += measure(given, series)
    finally:  # a failure does not discard the earlier results
        show(given, "Batches", ["", "Result"], rate_rows(ours, theirs) + rows)
        if ours or theirs:
            show_rates(given, ours, theirs)
