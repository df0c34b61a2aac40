"""Remembers which refusals of documents the job has reported.

They have a table of their own, because applications and older workers rely on a document's state.
That table has no model, so it needs no migration, and stays out of fixtures."""

import contextlib
import hashlib
from typing import Any

from django.db import DatabaseError, connections, transaction

from ticketd import errors

TABLE = "ticketd_reported_refusals"
# Any other failure may concern the whole series, or the cluster.
OF_ONE_DOCUMENT = (errors.DateClosed, errors.DateInFuture, errors.DateMissing,
                   errors.DateOutOfOrder, errors.InvalidPeriod, errors.InvalidRequest,
                   errors.NumberAsReference, errors.OtherDocument, errors.PeriodBeforeMigration,
                   errors.PeriodClosed, errors.Void)


def prepare_table(using: str) -> None:
    """Does nothing if the role may not create tables. The job says so when it needs this one."""
    with contextlib.suppress(DatabaseError):
        _execute(using, f"""CREATE TABLE IF NOT EXISTS {TABLE} (
            document varchar(64), refusal varchar(64), PRIMARY KEY (document, refusal))""")


def record(series: str, row: Any, refusal: errors.Refusal, using: str) -> bool:
    """Returns true if the refusal is new."""
    prepare_table(using)
    return bool(_execute(using, f"INSERT INTO {TABLE} VALUES (%s, %s) ON CONFLICT DO NOTHING",
                         _key(series, row), refusal.name))


def forget(series: str, row: Any, using: str) -> None:
    with contextlib.suppress(DatabaseError):  # without the table, nothing was recorded
        _execute(using, f"DELETE FROM {TABLE} WHERE document = %s", _key(series, row))


def _key(series: str, row: Any) -> str:
    return hashlib.sha256(f"{series} {row.reference} {row.state} {row.date}".encode()).hexdigest()


def _execute(using: str, statement: str, *values: object) -> int:
    with transaction.atomic(using), connections[using].cursor() as cursor:
        cursor.execute(statement, values)
        return int(cursor.rowcount)
