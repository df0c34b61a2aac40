"""Finishes the documents whose take or void was interrupted."""

import shlex
from collections.abc import Iterator

from django.core.management.base import OutputWrapper
from django.db import DatabaseError

from ticketd.cluster import RETRIED_STATUSES
from ticketd.django import refusals
from ticketd.django.conf import client
from ticketd.django.management.commands._tables import in_states
from ticketd.django.models import UNFINISHED, Numbered, documents_of, series_of
from ticketd.errors import Error, Paused, Refusal, Unavailable


def finish(model: type[Numbered], using: str, series: str | None,
           out: OutputWrapper) -> Iterator[str]:
    """Yields a message for each failure. One bad document must not hold up the others."""
    try:
        # In a migration or in AppConfig.ready(), this would make `migrate` depend on ticketd.
        if not model.series.fields and model.series.can_be_created(model.all_documents(using)):
            model.series.create()
    except Error as error:
        yield f"{model.series.name}: {error}"
        return
    paused = set()
    unfinished = in_states(documents_of(model, series, using), UNFINISHED)
    for row in unfinished.order_by("date", "pk"):
        name, tenant = f"{model.__name__.lower()} {row.pk}", tuple(
            map(row.serializable_value, model.series.fields))
        try:
            if tenant not in paused:
                model.take_or_void(row.pk, using, client())
        except refusals.OF_ONE_DOCUMENT as refusal:
            yield from _report_once(name, row, refusal, using, out)
        except Exception as error:  # pylint: disable=broad-except
            yield f"{name}: {error}"
            status = getattr(error, "status", 0)
            if isinstance(error, Paused):
                paused.add(tenant)
            elif isinstance(error, Unavailable) or status in RETRIED_STATUSES:
                return  # each further document would wait as long


def _report_once(name: str, row: Numbered, refusal: Refusal, using: str,
                 out: OutputWrapper) -> Iterator[str]:
    series = series_of(row).name
    advice = "Correct it, or cancel() it" if row.state == "pending" else (
        f"To keep it, run: python manage.py ticketd --database {using} uncancel " +
        shlex.join([series, row.number or str(row.reference)]))
    out.write(f"refused\t{series}\t{name}\t{refusal.name}\t{advice}")
    try:
        if refusals.record(series, row, refusal, using):
            yield f"{name}: {refusal}"
    except DatabaseError:
        yield (f"{name}: {refusal}. To fail only once, the job needs the table "
               f"{refusals.TABLE}: run `migrate`, and grant SELECT, INSERT and DELETE on it")
