"""Prints the list of a series for `ticketd series check` and `resume`."""

import csv

from django.core.management.base import OutputWrapper

from ticketd.django.management.commands._tables import Table
from ticketd.django.models import REASON, documents_of, is_draft


def export(tables: list[Table], series: str | None, out: OutputWrapper) -> None:
    """Computes the fingerprints again, so that `check` finds a document that was changed."""
    lines = csv.writer(out)
    lines.writerow(["reference", "number", "date", "fingerprint", "state", "reason"])
    for model, using in tables:
        rows = documents_of(model, series, using)
        for row in rows.exclude(number=None, reference=None).iterator():
            is_void = row.state in ("canceled", "void")
            if is_void or row.state == "issued" or (row.number and not is_draft(row)):
                lines.writerow([row.reference, row.number, row.date, row.fingerprint(),
                                *(["void", REASON] if is_void else ["issued", ""])])
