"""job: creates the series, finishes interrupted documents, and settles. Run it every minute.
export: prints the list for `ticketd series check` and `resume`.
settle: voids the numbers of rollbacks, and lists doubtful ones. keep, void: decide about those.
uncancel: takes back a cancellation that ticketd has refused for good."""

import argparse
from typing import Any

from django.core.management.base import BaseCommand, CommandError
from django.db import connections

from ticketd.claims import command
from ticketd.django import _indexes, guard
from ticketd.django.management.commands._export import export
from ticketd.django.management.commands._finish import finish
from ticketd.django.management.commands._settle import settle
from ticketd.django.management.commands._tables import Table, of_one_series, tables_of
from ticketd.django.management.commands._uncancel import uncancel
from ticketd.django.models import Numbered, NumberedInTransaction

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
        kind = Numbered if action in ("job", "export", "uncancel") else NumberedInTransaction
        tables = tables_of(series, options["database"], kind)
        faults: list[str] = []
        if action == "export":
            export(of_one_series(tables, series, action), series, self.stdout)
        elif action == "uncancel":
            uncancel(of_one_series(tables, series, action), series, options["numbers"])
        elif action == "job":
            faults += self._job(tables, options)
        else:
            faults += settle(tables, options, self.stdout)
        if faults:
            raise CommandError("\n".join(faults))

    def _job(self, tables: list[Table], options: dict[str, Any]) -> list[str]:
        """Returns a message for each failure."""
        faults: list[str] = []
        for model, using in tables:
            if model.guard is True and not guard.is_installed(model, using):
                self.stderr.write(f"the table of {model.__name__} lacks its guard. "
                                  f"Run: python manage.py migrate --database {using}")
            faults += finish(model, using, options["series"], self.stdout)
        faults += settle(tables, options, self.stdout)
        for model, using in tables:  # last, because a build waits for all older transactions
            if warning := _indexes.complete(model, using):
                self.stderr.write(warning)
        return faults
