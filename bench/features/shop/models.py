# pylint: disable=import-error,too-few-public-methods
from ticketd.django.models import NumberedAfterCommit, Series


class Invoice(NumberedAfterCommit):
    series = Series("invoices")  # the default format
    guard = False
