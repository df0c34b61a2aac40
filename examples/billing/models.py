"""Commit each decision first, then tell ticketd, then store its answer.

    decided here     confirmed by ticketd
    pending -------> issued
       |               |
    canceled <---------+
       +-----------> void
"""

import hashlib
import logging
import uuid

from django.db import models, transaction
from django.utils import timezone

from take import explain, put

SERIES, FORMAT = "shop", "SHOP-{year}-{number:5}"
REASON = "canceled"  # of every void
# A worker must not retry for the usual 15 s, or an outage of ticketd would occupy all workers.
WORKER_SECONDS = 2


class Invoice(models.Model):
    # The reference is random, because ids repeat after a restore of this database.
    reference = models.UUIDField(default=uuid.uuid4, unique=True)
    # This is the local date. timezone.now().date() is that of UTC, so it could give the first
    # invoices of January a number of the old year. It is stored, so that each retry agrees.
    date = models.DateField(default=timezone.localdate)
    customer = models.CharField(max_length=100)
    cents = models.PositiveIntegerField()
    state = models.CharField(max_length=8, default="pending", db_index=True)
    number = models.CharField(max_length=100, null=True, unique=True)

    objects = models.Manager()

    def fingerprint(self) -> str:
        """Returns the SHA-256 of all that must not change once the invoice has a number."""
        content = f"{self.reference} {self.date} {self.cents} {self.customer}"
        return hashlib.sha256(content.encode()).hexdigest()

    def newest_number(self) -> str:
        """Returns the newest number up to the end of this invoice's year. ticketd refuses the take
        if it has not reached that number. Numbers of five digits sort as text."""
        invoices = Invoice.objects.filter(date__lte=f"{self.date:%Y}-12-31")
        return str(invoices.aggregate(newest=models.Max("number"))["newest"] or "")

    def issue(self) -> None:
        """Saves a new invoice. It has no number until the caller's transaction has committed."""
        self.save()
        # A rollback does not give a number back, so the take must wait for the commit.
        transaction.on_commit(self.try_to_finish)

    def cancel(self) -> None:
        """Voids the invoice even if it has no number here, because a take may be on its way."""
        Invoice.objects.filter(pk=self.pk).exclude(state="void").update(state="canceled")
        transaction.on_commit(self.try_to_finish)

    def try_to_finish(self) -> None:
        try:
            self.finish(WORKER_SECONDS)
        except Exception as error:  # pylint: disable=broad-except
            # The request has committed. An exception would turn it into a 500, and the customer
            # would order again. The job finishes this invoice later.
            logging.getLogger(__name__).warning("invoice %s must wait: %s", self.pk, explain(error))

    def finish(self, seconds: float | None = None) -> None:
        """Takes or voids the number, and stores the answer. Call this outside any transaction."""
        self.refresh_from_db()  # ticketd must get what was committed
        reference = str(self.reference)
        path = ["series", SERIES, "refs", reference]
        if self.state == "pending":
            document = put(path, {"reference": reference, "state": "issued"}, seconds,
                           date=str(self.date), fingerprint=self.fingerprint(),
                           highest=self.newest_number())
        elif self.state == "canceled":
            document = put([*path, "void"], {"reference": reference, "state": "void"}, seconds,
                           reason=REASON, fingerprint=self.fingerprint())
        else:
            return
        # Unlike save(), this cannot undo a cancel() that has committed meanwhile.
        Invoice.objects.filter(pk=self.pk, state=self.state).update(state=document["state"],
                                                                    number=document["text"])
