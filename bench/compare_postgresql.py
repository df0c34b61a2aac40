"""A table of bench/compare: a series and a counter row in PostgreSQL, with the same requests."""

import argparse
from pathlib import Path
from typing import Any, NamedTuple

from batches import USUAL_BATCH, Load, filled_series, order_name
from clusters import HttpCluster
from compare_records import cell, is_wanted, rate
from postgresql import PROCEDURE, SINGLE, PostgreSQL
from servers import Failed
from tables import markdown, say

MANY_CLIENTS = 64


class Request(NamedTuple):
    """What both servers are asked for."""

    numbers: int
    ascending: bool

    def __str__(self) -> str:
        return f"{self.numbers:,}, {order_name(self.ascending)}"


REQUESTS = [Request(1, False), Request(USUAL_BATCH, False), Request(USUAL_BATCH, True)]


class PostgreSQLTable:
    """Measures each request on one server right after the other, and formats the results."""

    def __init__(self, given: argparse.Namespace) -> None:
        self.given = given
        self.is_wanted = is_wanted(given, PostgreSQL.label,
                                   PostgreSQL.missing() or HttpCluster.missing())
        # The results of all rounds, by request and server, and then by the number of clients.
        self.found: dict[tuple[str, str], dict[int, list[Any]]] = {}
        self.troubles: list[str] = []
        self.has_failed = False

    def measure(self, directory: Path) -> None:
        if not self.is_wanted:
            return
        try:
            with PostgreSQL(directory / "postgresql") as server:
                for request in REQUESTS * (self.given.rounds if self.given.records else 1):
                    self._measure_ticketd(request, directory)
                    self._measure_postgresql(request, server)
        except (Failed, OSError) as failure:
            self.has_failed = True
            self.troubles.append(f"the comparison with PostgreSQL: {failure}")

    def _add(self, request: Request, server: str, clients: int, result: Any) -> None:
        say(f"{server}; numbers: {request}; clients: {clients}; {cell([result])}")
        self.found.setdefault((str(request), server), {}).setdefault(clients, []).append(result)
        if any(result["failures"].values()):
            self.troubles.append(f"{server}, {clients} clients: {result['failures']}")

    def _measure_ticketd(self, request: Request, directory: Path) -> None:
        given, label = self.given, "**ticketd**"
        with filled_series(given, HttpCluster, directory, request.ascending,
                           waits=not given.quick) as series:
            load = series.bulk(request.numbers) if request.numbers > 1 else Load(MANY_CLIENTS)
            self._add(request, label, load.clients, series.run_until_idle(load))
            if request.numbers == 1:
                self._add(request, label, 1, series.run(Load(1), "--time", given.seconds))

    def _measure_postgresql(self, request: Request, server: PostgreSQL) -> None:
        if request.numbers > 1:
            found = server.batches_at_its_best(request.numbers, request.ascending, self.given)
            self._add(request, "PostgreSQL, statement", found["clients"], found)
            return
        with server.filled(self.given.filled):
            for name, statement in (("statement", SINGLE), ("procedure", PROCEDURE)):
                server.take(statement, 2, self.given.seconds / 2)  # warms up
                for clients in (1,) if self.given.quick else statement.clients:
                    self._add(request, f"PostgreSQL, {name}", clients,
                              server.take(statement, clients, self.given.seconds))

    def lines(self) -> list[str]:
        rows = []
        for labels, loads in self.found.items():
            _, best = max((rate(results), clients) for clients, results in loads.items())
            rows.append([*labels, cell(loads[best]), str(best), cell(loads.get(1)),
                         cell(loads.get(MANY_CLIENTS))])
        return markdown(["UUIDs in a request", "Server", "At its best", "with clients", "1 client",
                         str(MANY_CLIENTS)], rows)
