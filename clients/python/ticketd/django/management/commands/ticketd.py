"""job: creates the series, finishes interrupted documents, and settles. Run it every minute.
export: prints the list for `ticketd series check` and `resume`.
settle: voids the numbers of rollbacks, and lists doubtful ones. keep, void: decide about those."""

import argparse
import contextlib
import csv
from collections.abc import Iterator
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.db import DatabaseError, connections, router

from ticketd.claims import command
from ticketd.claims.job import Job
from ticketd.cluster import RETRIED_STATUSES
from ticketd.django.conf import client
from ticketd.django.models import (REASON, UNFINISHED, Numbered, NumberedInTransaction,
                                   numbered_models)
from ticketd.errors import Error, Unavailable

Table = tuple[type[Numbered], str]  # with the alias of its database


class Command(BaseCommand):
    help = __doc__

    def add_arguments(self, parser: argparse.ArgumentParser) -> None:
        # With subparsers, Django's own options could not follow the action.
        parser.add_argument("action", choices=["job", "export", "settle", "keep", "void"])
        parser.add_argument("series", nargs="?", help="the default is the series of all models")
        parser.add_argument("numbers", nargs="*", default=[], help="for keep and void")
        parser.add_argument("--database", choices=list(connections),
                            help="the default is the database to which each model is written")
        command.add_options_of_settle(parser)

    def handle(self, *_: Any, **options: Any) -> None:
        action = options["action"]
        if bool(options["numbers"]) != (action in ("keep", "void")):
            raise CommandError("use job, export or settle [SERIES], or keep or void SERIES NUMBER")
        tables = _tables(options["series"], options["database"],
                         Numbered if action in ("job", "export") else NumberedInTransaction)
        if action == "export":
            self._export(tables)
            return
        faults = [fault for table in tables for fault in _finish(*table)] if action == "job" else []
        claimed: dict[str, list[str]] = {}
        for model, using in tables:
            if issubclass(model, NumberedInTransaction):
                claimed.setdefault(using, []).append(model.series.name)
        if options["numbers"] and len(claimed) > 1:
            raise CommandError(f"add --database with one of: {', '.join(claimed)}")
        for using, names in claimed.items():
            try:
                if self._run_claims(using, names, options):
                    faults.append(f"database {using}: some numbers are not settled")
            except (Error, DatabaseError) as error:
                faults.append(f"database {using}: " + str(error).partition("\n")[0])
        if faults:
            raise CommandError("\n".join(faults))

    def _run_claims(self, using: str, names: list[str], options: dict[str, Any]) -> int:
        given = argparse.Namespace(**options)
        if not given.numbers:
            given.action, given.series = "settle", names
        self.stdout.ending = ""  # print() writes its own
        with contextlib.redirect_stdout(self.stdout):
            return command.run(Job(connections[using], client()), given,
                               f"python manage.py ticketd --database {using}")

    def _export(self, tables: list[Table]) -> None:
        """Computes the fingerprints again, so that `check` finds a document that was changed."""
        if len(names := sorted({model.series.name for model, _ in tables})) > 1:
            raise CommandError(f"name the series to export: {', '.join(names)}")
        lines = csv.writer(self.stdout)
        lines.writerow(["reference", "number", "date", "fingerprint", "state", "reason"])
        for model, using in tables:
            rows = model.all_documents(using).exclude(state__in=["draft", "pending"])
            for row in rows.exclude(number=None, reference=None).iterator():
                state = ["issued", ""] if row.state == "issued" else ["void", REASON]
                lines.writerow([row.reference, row.number, row.date, row.fingerprint(), *state])


def _tables(series: str | None, using: str | None, kind: type[Numbered]) -> list[Table]:
    tables = [(model, using or router.db_for_write(model)) for model in numbered_models()
              if issubclass(model, kind) and series in (None, model.series.name)
              and (not using or router.allow_migrate_model(using, model))]
    if not tables:
        raise CommandError(f"found no {kind.__name__} model" +
                           (f" with the series {series!r}" if series else ""))
    return tables


def _finish(model: type[Numbered], using: str) -> Iterator[str]:
    """Yields a message for each failure. One bad document must not hold up the others."""
    try:
        # In a migration or in AppConfig.ready(), this would make `migrate` depend on ticketd.
        model.series.create()
    except Error as error:
        yield f"{model.series.name}: {error}"
        return
    unfinished = model.all_documents(using).filter(state__in=UNFINISHED)
    for key in unfinished.order_by("date", "pk").values_list("pk", flat=True):
        try:
            model.take_or_void(key, using, client())
        except Exception as error:  # pylint: disable=broad-except
            yield f"{model.__name__.lower()} {key}: {error}"
            if isinstance(error, Unavailable) or getattr(error, "status", 0) in RETRIED_STATUSES:
                return  # each further document would wait as long
