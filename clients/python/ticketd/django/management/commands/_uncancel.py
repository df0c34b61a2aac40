"""Takes back cancellations that ticketd has refused for good."""

from django.core.management.base import CommandError

from ticketd.django import refusals
from ticketd.django.conf import client
from ticketd.django.management.commands._tables import Table, in_states
from ticketd.django.models import documents_of
from ticketd.errors import Error, SeriesClosed


def uncancel(tables: list[Table], series: str, numbers: list[str]) -> None:
    """Sends the void once more. Only a final refusal proves that no other void can succeed."""
    canceled = {row.number or str(row.reference): (row, using) for model, using in tables
                for row in in_states(documents_of(model, series, using), ["canceled"])}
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
