"""Takes numbers inside a transaction of PostgreSQL. The rules are in claims.sql.

    with connection, connection.cursor() as cursor:
        document = claims.take(cursor, invoices, draft=order_id, date=date)
        cursor.execute("UPDATE ...", (document.text, document.reference))

In place of a cursor, pass a function that runs one statement in the transaction, and returns its
rows. `ticketd-claims settle` voids the numbers of transactions that were rolled back.
"""

import importlib.resources
from collections.abc import Awaitable, Callable, Iterable
from typing import Any

from ticketd import guard
from ticketd.claims.transaction import AsyncTransaction, Draft, Send, take_blocking
from ticketd.client import Date, Document, Series

__all__ = ["Draft", "schema", "take", "take_async", "take_many", "take_many_async"]


def schema() -> str:
    """Returns the statements that install claims, for a migration."""
    own = importlib.resources.files(__name__).joinpath("claims.sql").read_text("utf-8")
    return f"{guard.schema()}\n{own}"


def take(cursor: Any, series: Series, *, draft: object = None, date: Date | None = None,
         period: str | None = None, highest: str | None = None) -> Document:
    """Takes a number that is used if the cursor's transaction commits. `draft` is the id of what
    is numbered: after a rollback, the same draft and date normally get the same number."""
    [document] = take_blocking(cursor, series.name, [Draft(draft, date, period)],
                               _single(series, highest))
    return document


def take_many(cursor: Any, series: Series, drafts: Iterable[Draft], *,
              highest: str | None = None) -> list[tuple[str, str]]:
    """Like take(), for a batch. Returns the reference and the number of each draft."""
    taken = take_blocking(cursor, series.name, list(drafts), _batch(series, highest))
    return [(each.reference, each.text) for each in taken]


async def take_async(execute: Callable[[str], Awaitable[Any]], series: Series, *,
                     draft: object = None, date: Date | None = None, period: str | None = None,
                     highest: str | None = None) -> Document:
    """Like take(), for asyncio. A canceled take commits no claim."""
    [document] = await AsyncTransaction(execute).take(series.name, [Draft(draft, date, period)],
                                                      _single(series, highest))
    return document


async def take_many_async(execute: Callable[[str], Awaitable[Any]], series: Series,
                          drafts: Iterable[Draft], *,
                          highest: str | None = None) -> list[tuple[str, str]]:
    """Like take_many(), for asyncio."""
    taken = await AsyncTransaction(execute).take(series.name, list(drafts), _batch(series, highest))
    return [(each.reference, each.text) for each in taken]


def _single(series: Series, highest: str | None) -> Send:
    return lambda takes: [series.take(takes[0].reference, date=takes[0].date,
                                      period=takes[0].period, highest=highest)]


def _batch(series: Series, highest: str | None) -> Send:
    return lambda takes: [Document(text, reference=str(each.reference))
                          for each, text in zip(takes, series.take_many(takes, highest=highest))]
