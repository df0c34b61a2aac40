"""Client for ticketd, which gives every document one number.

    invoices = ticketd.Client().series("invoices", format="INV-{year}-{number:5}")
    number = invoices.take(reference, date=datetime.date.today()).text
"""

from ticketd import errors
from ticketd.client import Client, Document, Series, Take
from ticketd.errors import Error, Refusal, Unavailable

__all__ = ["Client", "Document", "Error", "Refusal", "Series", "Take", "Unavailable", "errors"]
