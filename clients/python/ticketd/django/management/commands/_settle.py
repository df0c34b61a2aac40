"""Runs settle, keep and void of `ticketd-claims` on Django's connections."""

import argparse
import contextlib
from collections.abc import Iterator
from typing import Any

from django.core.management.base import CommandError, OutputWrapper
from django.db import DatabaseError, connections

from ticketd.claims import command
from ticketd.claims.job import Job
from ticketd.django.conf import client
from ticketd.django.management.commands._tables import Table
from ticketd.django.models import NumberedInTransaction, Series
from ticketd.errors import Error


def settle(tables: list[Table], options: dict[str, Any], out: OutputWrapper) -> Iterator[str]:
    """Yields a message for each database that fails."""
    claimed: dict[str, list[Series]] = {}
    for model, using in tables:
        if issubclass(model, NumberedInTransaction):
            claimed.setdefault(using, []).append(model.series)
    if options["numbers"] and len(claimed) > 1:
        raise CommandError(f"add --database with one of: {', '.join(claimed)}")
    for using, series in claimed.items():
        try:
            if _run_claims(using, series, options, out):
                yield f"database {using}: some numbers are not settled"
        except (Error, DatabaseError) as error:
            yield f"database {using}: " + str(error).partition("\n")[0]


def _run_claims(using: str, series: list[Series], options: dict[str, Any],
                out: OutputWrapper) -> int:
    given = argparse.Namespace(**options)
    if not given.numbers:
        given.action = "settle"
        given.series = [name for each in series for name in each.names()]
    out.ending = ""  # print() writes its own
    with contextlib.redirect_stdout(out):
        return command.run(Job(connections[using], client()), given,
                           f"python manage.py ticketd --database {using}")
