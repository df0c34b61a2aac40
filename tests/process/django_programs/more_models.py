"""django_library_test.py adds these to the models of docs/invoices/django.md."""
# pylint: disable=import-error,no-name-in-module,too-few-public-methods

from django.db import models

from ticketd.django.models import NumberedAfterCommit, NumberedInTransaction, Series


class Note(NumberedAfterCommit):
    """Lives in SQLite."""

    series = Series("notes", format="{number}/{period}")
    guard = False
    branch = models.CharField(max_length=10, default="north")

    def number_period(self):
        return self.branch

    def fingerprint(self):
        return f"note {self.pk}"


class NoteProxy(Note):
    class Meta:
        proxy = True


class Refund(NumberedAfterCommit):
    series = Series("invoices", format="INV-{year}-{number:5}")
    guard = False
    invoice = models.ForeignKey("Invoice", models.CASCADE, null=True)


class Voucher(NumberedInTransaction):
    """Has the format of Receipt."""

    series = Series("vouchers", format="R-{year}-{number:4}")
    guard = False


class Router:
    def db_for_write(self, model, **_):
        return "small" if issubclass(model, Note) else None
