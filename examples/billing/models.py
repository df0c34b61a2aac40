import hashlib

from django.db import models
from django.utils import timezone

from ticketd.django.models import NumberedAfterCommit, Series


class Invoice(NumberedAfterCommit):
    series = Series("shop", format="SHOP-{year}-{number:5}")
    guard = True
    # This shop has no drafts: each saved invoice has a date, and gets a number.
    date = models.DateField(default=timezone.localdate)
    state = models.CharField(max_length=8, default="pending", db_index=True)
    customer = models.CharField(max_length=100)
    cents = models.PositiveIntegerField()

    def fingerprint(self) -> str:
        """Includes the amount and the customer, because this shop never corrects an invoice."""
        content = f"{self.reference} {self.date} {self.cents} {self.customer}"
        return hashlib.sha256(content.encode()).hexdigest()
