"""Makes a table refuse any change of a stored number or its reference. See docs/invoices/guard.md.

    guard.install(cursor, "invoices")

The cursor is that of sqlite3, psycopg, psycopg2 or Django. The caller commits. The rules are in
guard.sql for PostgreSQL, and in guard_sqlite.py for SQLite.
"""

import importlib.resources
import sys
from collections.abc import Iterable
from typing import Any

from ticketd import _rows, guard_sqlite
from ticketd.errors import Error

_UNFIT_TABLE = "42P16"  # PostgreSQL's code, which ticketd.guard() raises


def schema() -> str:
    """Returns the statements that create ticketd.guard() in PostgreSQL, for a migration."""
    return importlib.resources.files("ticketd").joinpath("guard.sql").read_text("utf-8")


def install(cursor: Any, table: str, *, number: str = "number", reference: str = "reference",
            series: Iterable[str] = (), claims: bool = False) -> None:
    """Guards the table, or replaces its guard. `series` has the columns that choose a row's series.
    With `claims`, a new number needs its claim. Raises Error if a unique index is missing."""
    columns = [series] if isinstance(series, str) else list(series)
    if _is_sqlite(cursor):
        if claims:
            raise Error("claims need PostgreSQL")
        guard_sqlite.Table(cursor.connection, table).guard(number, reference, columns)
        return
    cursor.execute("SELECT 1 WHERE to_regproc('ticketd.guard') IS NULL")
    if _rows.fetch(cursor):
        cursor.execute(schema())
    try:
        cursor.execute("SELECT ticketd.guard(%s::regclass, %s, %s, %s, %s::text[])",
                       (_qualified(table), claims, number, reference, columns))
    except Exception as error:
        details = getattr(error.__cause__ or error, "diag", None)  # Django wraps the driver's error
        if details and details.sqlstate == _UNFIT_TABLE:
            lines = (details.message_primary, details.message_hint)
            raise Error("\n".join(filter(None, lines))) from error
        raise


def remove(cursor: Any, table: str) -> None:
    """Removes the table's guard, if it has one."""
    if _is_sqlite(cursor):
        guard_sqlite.Table(cursor.connection, table).replace_guard([])
    else:
        cursor.execute(f"DROP TRIGGER IF EXISTS ticketd_guard ON {_qualified(table)}")


def is_installed(cursor: Any, table: str) -> bool:
    """Returns true if the table has a guard that is not disabled, even in one partition."""
    if _is_sqlite(cursor):
        return bool(guard_sqlite.Table(cursor.connection, table).triggers())
    cursor.execute("""SELECT 1 FROM pg_trigger AS own WHERE tgrelid = to_regclass(%s)
                      AND tgname = 'ticketd_guard' AND tgenabled IN ('O', 'A') AND NOT EXISTS (
                          SELECT FROM pg_partition_tree(own.tgrelid), pg_trigger
                          WHERE tgrelid = relid AND tgname = own.tgname
                            AND tgenabled NOT IN ('O', 'A'))""",
                   (_qualified(table),))
    return bool(_rows.fetch(cursor))


def _is_sqlite(cursor: Any) -> bool:
    if not hasattr(cursor, "fetchall"):
        raise TypeError("pass a cursor, and not a connection or a pool")
    sqlite = sys.modules.get("sqlite3")  # some builds of Python cannot import it
    return sqlite is not None and isinstance(cursor.connection, sqlite.Connection)


def _qualified(table: str) -> str:
    """Quotes TABLE or SCHEMA.TABLE, unless the caller has."""
    return table if table.endswith('"') else ".".join(map(guard_sqlite.quoted, table.split(".", 1)))
