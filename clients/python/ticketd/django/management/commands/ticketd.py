"""job: creates the series, finishes interrupted documents, and settles. Run it every minute.
export: prints the list for `ticketd series check` and `resume`.
settle: voids the numbers of rollbacks, and lists doubtful ones. keep, void: decide about those.
uncancel: takes back a cancellation that ticketd has refused for good."""

import argparse
import contextlib
import csv
import shlex
from collections.abc import Iterator, Sequence
from typing import Any

from django.core.exceptions import ValidationError
from django.core.management.base import BaseCommand, CommandError
from django.db import DatabaseError, connections, router
from django.db.models import BooleanField, ExpressionWrapper, Func, Q

from ticketd.claims import command
from ticketd.claims.job import Job
from ticketd.cluster import RETRIED_STATUSES
from ticketd.django import _indexes, guard, refusals
from ticketd.django.conf import client
from ticketd.django.models import (REASON, UNFINISHED, Numbered, NumberedInTransaction, Series,
                                   documents_of, has_series, is_draft, numbered_models, series_of)
from ticketd.errors import Error, Paused, Refusal, SeriesClosed, Unavailable

Table = tuple[type[Numbered], str]  # with the alias of its database
DECISIONS = ("keep", "void", "uncancel")


class Command(BaseCommand):
    help = __doc__
    requires_system_checks = ["models", "ticketd"]  # no warnings of other apps every minute

    def add_arguments(self, parser: argparse.ArgumentParser) -> None:
        # With subparsers, Django's own options could not follow the action.
        parser.add_argument("action", choices=["job", "export", "settle", *DECISIONS])
        parser.add_argument("series", nargs="?", help="the default is the series of all models")
        parser.add_argument("numbers", nargs="*", default=[], help="for keep, void and uncancel")
        parser.add_argument("--database", choices=list(connections),
                            help="the default is the database to which each model is written")
        command.add_options_of_settle(parser)

    def handle(self, *_: Any, **options: Any) -> None:
        action, series = options["action"], options["series"]
        if bool(options["numbers"]) != (action in DECISIONS):
            raise CommandError("use job, export or settle [SERIES], "
                               "or keep, void or uncancel SERIES NUMBER")
        tables = _tables(series, options["database"], Numbered
                         if action in ("job", "export", "uncancel") else NumberedInTransaction)
        if action == "export":
            self._export(_of_one_series(tables, series, action), series)
        elif action == "uncancel":
            _uncancel(_of_one_series(tables, series, action), series, options["numbers"])
        else:
            of_job = tables if action == "job" else []
            faults = [fault for table in of_job for fault in self._finish(*table, series)]
            faults += self._settle(tables, options)
            for table in of_job:  # last, because a build waits for all older transactions
                self._index(*table)
            if faults:
                raise CommandError("\n".join(faults))

    def _index(self, model: type[Numbered], using: str) -> None:
        missing = []
        with contextlib.suppress(Exception):  # a take reports an outage, or a format that fails
            if recent := _indexes.recent_series(model, using):
                missing = _indexes.missing(model, using, recent + model.series.in_ticketd())
        if not missing:
            return
        reason = "Django does not manage the table"
        if _indexes.is_managed(model, using):
            try:
                _indexes.build(model, using, missing)
                return
            except DatabaseError as error:
                reason = str(error).partition("\n")[0]
        self.stderr.write(f"the table of {model.__name__} lacks an index, so takes are slow "
                          f"({reason}). {_indexes.advice(missing)}")

    def _finish(self, model: type[Numbered], using: str, series: str | None) -> Iterator[str]:
        """Yields a message for each failure. One bad document must not hold up the others."""
        if model.guard is True and not guard.is_installed(model, using):
            self.stderr.write(f"the table of {model.__name__} lacks its guard. "
                              f"Run: python manage.py migrate --database {using}")
        try:
            # In a migration or in AppConfig.ready(), this would make `migrate` depend on ticketd.
            if not model.series.fields and model.series.can_be_created(model.all_documents(using)):
                model.series.create()
        except Error as error:
            yield f"{model.series.name}: {error}"
            return
        paused = set()
        unfinished = _in_states(documents_of(model, series, using), UNFINISHED)
        for row in unfinished.order_by("date", "pk"):
            name, tenant = f"{model.__name__.lower()} {row.pk}", tuple(
                map(row.serializable_value, model.series.fields))
            try:
                if tenant not in paused:
                    model.take_or_void(row.pk, using, client())
            except refusals.OF_ONE_DOCUMENT as refusal:
                yield from self._report_once(name, row, refusal, using)
            except Exception as error:  # pylint: disable=broad-except
                yield f"{name}: {error}"
                status = getattr(error, "status", 0)
                if isinstance(error, Paused):
                    paused.add(tenant)
                elif isinstance(error, Unavailable) or status in RETRIED_STATUSES:
                    return  # each further document would wait as long

    def _report_once(self, name: str, row: Numbered, refusal: Refusal, using: str) -> Iterator[str]:
        series = series_of(row).name
        advice = "Correct it, or cancel() it" if row.state == "pending" else (
            f"To keep it, run: python manage.py ticketd --database {using} uncancel " +
            shlex.join([series, row.number or str(row.reference)]))
        self.stdout.write(f"refused\t{series}\t{name}\t{refusal.name}\t{advice}")
        try:
            if refusals.record(series, row, refusal, using):
                yield f"{name}: {refusal}"
        except DatabaseError:
            yield (f"{name}: {refusal}. To fail only once, the job needs the table "
                   f"{refusals.TABLE}: run `migrate`, and grant SELECT, INSERT and DELETE on it")

    def _settle(self, tables: list[Table], options: dict[str, Any]) -> Iterator[str]:
        claimed: dict[str, list[Series]] = {}
        for model, using in tables:
            if issubclass(model, NumberedInTransaction):
                claimed.setdefault(using, []).append(model.series)
        if options["numbers"] and len(claimed) > 1:
            raise CommandError(f"add --database with one of: {', '.join(claimed)}")
        for using, series in claimed.items():
            try:
                if self._run_claims(using, series, options):
                    yield f"database {using}: some numbers are not settled"
            except (Error, DatabaseError) as error:
                yield f"database {using}: " + str(error).partition("\n")[0]

    def _run_claims(self, using: str, series: list[Series], options: dict[str, Any]) -> int:
        given = argparse.Namespace(**options)
        if not given.numbers:
            given.action = "settle"
            given.series = [name for each in series for name in each.names()]
        self.stdout.ending = ""  # print() writes its own
        with contextlib.redirect_stdout(self.stdout):
            return command.run(Job(connections[using], client()), given,
                               f"python manage.py ticketd --database {using}")

    def _export(self, tables: list[Table], series: str | None) -> None:
        """Computes the fingerprints again, so that `check` finds a document that was changed."""
        lines = csv.writer(self.stdout)
        lines.writerow(["reference", "number", "date", "fingerprint", "state", "reason"])
        for model, using in tables:
            rows = documents_of(model, series, using)
            for row in rows.exclude(number=None, reference=None).iterator():
                is_void = row.state in ("canceled", "void")
                if is_void or row.state == "issued" or (row.number and not is_draft(row)):
                    lines.writerow([row.reference, row.number, row.date, row.fingerprint(),
                                    *(["void", REASON] if is_void else ["issued", ""])])


def _in_states(documents: Any, states: Sequence[str]) -> Any:
    """After ANALYZE, SQLite takes all states to be equally common, and would read the table."""
    condition = Q(state__in=states)
    if connections[documents.db].vendor == "sqlite":
        condition = Func(ExpressionWrapper(condition, BooleanField()), output_field=BooleanField(),
                         template="likelihood(%(expressions)s, 0.000001)")
    return documents.filter(condition)


def _tables(series: str | None, using: str | None, kind: type[Numbered]) -> list[Table]:
    tables = [(model, using or router.db_for_write(model)) for model in numbered_models()
              if issubclass(model, kind)
              and (series in (None, model.series.name) or has_series(model, str(series)))
              and (not using or router.allow_migrate_model(using, model))]
    if not tables:
        raise CommandError(f"found no {kind.__name__} model" +
                           (f" with the series {series!r}" if series else ""))
    try:
        for model, alias in tables:
            documents_of(model, series, alias)
    except (ValueError, ValidationError) as error:
        raise CommandError(f"there is no series {series!r}: {error}") from error
    return tables


def _of_one_series(tables: list[Table], series: str | None, action: str) -> list[Table]:
    found = [each for each in tables if has_series(each[0], series or tables[0][0].series.name)]
    if not found or (not series and found != tables):
        names = {":".join([model.series.name, *map(str.upper, model.series.fields)])
                 for model, _ in tables}
        raise CommandError(f"name the series to {action}: {', '.join(sorted(names))}")
    return found


def _uncancel(tables: list[Table], series: str, numbers: list[str]) -> None:
    """Sends the void once more. Only a final refusal proves that no other void can succeed."""
    canceled = {row.number or str(row.reference): (row, using) for model, using in tables
                for row in _in_states(documents_of(model, series, using), ["canceled"])}
    if unknown := set(numbers) - canceled.keys():
        raise CommandError(f"{min(unknown)} is not a canceled document of {series}")
    for number in dict.fromkeys(numbers):
        row, using = canceled[number]
        try:
            row.take_or_void(row.pk, using, client())
        except (*refusals.OF_ONE_DOCUMENT, SeriesClosed):
            refusals.forget(series, row, using)
            row.all_documents(using).filter(pk=row.pk, state="canceled").update(
                state="issued" if row.number else "pending")
        except Error as error:
            raise CommandError(f"{number}: {error}") from error
        else:
            raise CommandError(f"{number} is void, because ticketd has accepted its cancellation")
