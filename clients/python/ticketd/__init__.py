"""Client for ticketd, which issues numbers that never repeat.

    client = ticketd.Client()
    order_id = client.sequence("orders").next()
    event_id = client.timestamps().next()

    invoices = client.series("invoices", format="INV-{year}-{number:5}")
    number = invoices.take(reference, date=datetime.date.today()).text

    with client.lock("report") as lock:
        write_report(fence=lock.number)
"""

from ticketd import errors
from ticketd.client import Client, Document, Series, Take
from ticketd.errors import Error, Refusal, Unavailable
from ticketd.locks import Holder, Lock
from ticketd.sequences import Sequence, Timestamps

__all__ = ["Client", "Document", "Error", "Holder", "Lock", "Refusal", "Sequence", "Series", "Take",
           "Timestamps", "Unavailable", "errors"]
