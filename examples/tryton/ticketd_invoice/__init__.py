"""Tryton takes the numbers of customer invoices and credit notes from ticketd. Each sequence uses
the series of the same name. See ../README.md."""

from typing import Any

from trytond.exceptions import UserError
from trytond.model import fields
from trytond.pool import Pool, PoolMeta
from trytond.transaction import Transaction

import ticketd
from ticketd import claims

CLIENT = ticketd.Client()
# This includes numbers from before the module, so ticketd refuses takes until they are imported.
NAME_AND_HIGHEST = """
    SELECT name, (SELECT number FROM account_invoice WHERE sequence = used.id AND type = 'out'
                  ORDER BY coalesce(accounting_date, invoice_date) DESC,
                           length(number) DESC, number DESC LIMIT 1)
    FROM ir_sequence_strict AS used WHERE id = %s"""


class Invoice(metaclass=PoolMeta):  # type: ignore[misc]
    # Tryton adds the base class when it loads the module. pylint: disable=no-member
    __name__ = "account.invoice"
    ticketd_reference = fields.Char("ticketd Reference", readonly=True)

    def get_next_number(self: Any, pattern: Any = None) -> tuple[str, int]:
        # Tryton still chooses and locks its sequence, because its check of dates needs both.
        own_number, sequence = super().get_next_number(pattern)  # type: ignore[misc]
        cursor = Transaction().connection.cursor()
        if self.type != "out":
            cursor.execute("SET LOCAL ticketd.entering = on")  # its number has no claim
            return own_number, sequence
        cursor.execute(NAME_AND_HIGHEST, (sequence,))
        name, highest = cursor.fetchone()
        try:
            # With own_number in the key, a draft loses the number of a failed attempt once another
            # invoice is posted. That invoice has a higher number, and may have an earlier date.
            document = claims.take(cursor, CLIENT.series(name, highest=highest),
                                   draft=f"{self.id} {own_number}",
                                   date=self.accounting_date or self.invoice_date)
        except ticketd.Error as error:
            advice = " Try again later." if error.retry else ""
            raise UserError(f'Invoice "{self.rec_name}" got no number from ticketd.{advice}',
                            str(error)) from error
        self.ticketd_reference = document.reference
        return document.text, sequence

    @classmethod
    def copy(cls, invoices: Any, default: Any = None) -> Any:
        default = {"ticketd_reference": None, **(default or {})}
        return super().copy(invoices, default=default)  # type: ignore[misc]


def register() -> None:
    Pool.register(Invoice, module="ticketd_invoice", type_="model")
