"""Reads rows as tuples, whichever form the application has chosen for its own rows."""

import contextlib
from collections.abc import Iterator, Mapping
from typing import Any


def fetch(cursor: Any) -> list[tuple[Any, ...]]:
    with without_factory(cursor):
        return [as_tuple(row) for row in cursor.fetchall()]


def as_tuple(row: Any) -> tuple[Any, ...]:
    if row is None or isinstance(row, str):
        return (row,)
    return tuple(row.values() if isinstance(row, Mapping) else row)


@contextlib.contextmanager
def without_factory(rows: Any) -> Iterator[None]:
    """Suspends the row factory of a psycopg cursor, because it may drop or refuse our columns."""
    with contextlib.ExitStack() as stack:
        if hasattr(rows, "pgresult"):
            stack.callback(setattr, rows, "row_factory", rows.row_factory)
            rows.row_factory = lambda _: tuple
        yield
