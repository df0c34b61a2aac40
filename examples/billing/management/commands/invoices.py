import csv
from argparse import ArgumentParser
from typing import Any
from urllib.error import HTTPError

from django.core.management.base import BaseCommand, CommandError
from django.db import IntegrityError

from billing.models import FORMAT, REASON, SERIES, Invoice
from take import explain, put


class Command(BaseCommand):
    help = "job: finishes interrupted invoices. export: prints the list for `ticketd series check`."

    def add_arguments(self, parser: ArgumentParser) -> None:
        parser.add_argument("action", choices=["job", "export"])

    def handle(self, *_arguments: Any, **options: Any) -> None:
        try:
            {"job": self.job, "export": self.export}[options["action"]]()
        except OSError as error:
            raise CommandError(explain(error)) from error

    def job(self) -> None:
        """Run this after each deployment, and every minute."""
        # Declare the series here. In a migration or in AppConfig.ready(), that would make
        # `migrate` and every test database depend on ticketd.
        put(["series", SERIES], {"name": SERIES}, format=FORMAT)
        refusals = []
        for invoice in Invoice.objects.filter(state__in=["pending", "canceled"]).order_by("pk"):
            try:
                invoice.finish()
            except (HTTPError, IntegrityError) as error:  # a timeout ends the run
                refusals.append(f"invoice {invoice.pk}: {explain(error)}")
        if refusals:
            raise CommandError("\n".join(refusals))

    def export(self) -> None:
        """Computes the fingerprints again, so that `check` finds an invoice that was changed."""
        rows = csv.writer(self.stdout)
        rows.writerow(["reference", "number", "date", "fingerprint", "state", "reason"])
        for invoice in Invoice.objects.exclude(state="pending").iterator():
            state = ["issued", ""] if invoice.state == "issued" else ["void", REASON]
            rows.writerow([invoice.reference, invoice.number, invoice.date, invoice.fingerprint(),
                           *state])
