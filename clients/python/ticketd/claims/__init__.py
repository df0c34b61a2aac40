"""Takes numbers inside a transaction of PostgreSQL. The rules are in claims.sql.

    with connection, connection.cursor() as cursor:
        document = claims.take(cursor, invoices, draft=order_id, date=date)
        cursor.execute("UPDATE ...", (document.text, document.reference))

The cursor is that of psycopg, psycopg2 or Django. `ticketd-claims settle` voids the numbers of
transactions that were rolled back.
"""

import contextlib
import importlib.resources
import json
from collections.abc import Callable, Iterable, Iterator
from typing import Any, NamedTuple, TypeVar

from ticketd import errors, guard
from ticketd.client import Date, Document, Series, Take

Result = TypeVar("Result")

# By the error code of PostgreSQL.
_ADVICE = {"25P01": "a claim needs a transaction. Begin one, or turn autocommit off",
           "3F000": "this database has no schema ticketd. Run: ticketd-claims install"}


class Draft(NamedTuple):
    """One document of a batch. See take()."""

    draft: object = None
    date: Date | None = None
    period: str | None = None


def schema() -> str:
    """Returns the statements that install claims, for a migration."""
    own = importlib.resources.files(__name__).joinpath("claims.sql").read_text("utf-8")
    return f"{guard.schema()}\n{own}"


def take(cursor: Any, series: Series, *, draft: object = None, date: Date | None = None,
         period: str | None = None, highest: str | None = None) -> Document:
    """Takes a number that is used if the cursor's transaction commits. `draft` is the id of what
    is numbered: after a rollback, the same draft and date normally get the same number."""
    return _with_claims(cursor, series, [Draft(draft, date, period)], lambda takes: series.take(
        takes[0].reference, date=date, period=period, highest=highest))


def take_many(cursor: Any, series: Series, drafts: Iterable[Draft], *,
              highest: str | None = None) -> list[tuple[str, str]]:
    """Like take(), for a batch. Returns the reference and the number of each draft."""
    return _with_claims(cursor, series, list(drafts), lambda takes: list(
        zip((str(each.reference) for each in takes), series.take_many(takes, highest=highest))))


@contextlib.contextmanager
def _explained() -> Iterator[None]:
    try:
        yield
    except Exception as error:
        details = getattr(error.__cause__ or error, "diag", None)  # Django wraps the driver's error
        if details and details.sqlstate in _ADVICE:
            raise errors.Error(_ADVICE[details.sqlstate]) from error
        raise


@_explained()
def _with_claims(cursor: Any, series: Series, drafts: list[Draft],
                 send: Callable[[list[Take]], Result]) -> Result:
    if not hasattr(cursor, "fetchall"):
        raise TypeError("pass a cursor of your transaction, and not a connection or a pool")
    # The caller may catch an error and commit. The claim of a failed take must not commit then,
    # because it would keep the job from voiding the number. This also refuses autocommit.
    cursor.execute("SAVEPOINT ticketd")
    try:
        takes = _claim(cursor, series, drafts)
        while True:
            try:
                result = send(takes)
                break
            except errors.Void as void:  # a person has voided the number of an earlier attempt
                index = int(void.details.get("index", 0))
                [takes[index]] = _claim(cursor, series, [drafts[index]])
    except BaseException:
        with contextlib.suppress(Exception):  # the transaction cannot commit if this fails
            cursor.execute("ROLLBACK TO ticketd; RELEASE ticketd")
        raise
    cursor.execute("RELEASE ticketd")
    return result


def _claim(cursor: Any, series: Series, drafts: list[Draft]) -> list[Take]:
    # A take with another period needs another reference, so the period is part of the key.
    keys = [None if each.draft is None else json.dumps([str(each.draft), each.period])
            for each in drafts]
    cursor.execute("""SELECT ticketd.claim(%s, draft, date::date)
                      FROM unnest(%s::text[], %s::text[]) WITH ORDINALITY AS given (draft, date)
                      ORDER BY ordinality""",
                   (series.name, keys, [each.date and str(each.date) for each in drafts]))
    return [Take(row["claim"] if isinstance(row, dict) else row[0], each.date, period=each.period)
            for row, each in zip(cursor.fetchall(), drafts)]
