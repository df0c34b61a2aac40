"""Keeps the triggers of ticketd.guard on the tables of models that have `guard = True`."""
# Django's _meta is public.
# pylint: disable=protected-access

import contextlib
import sys
from collections.abc import Iterable, Iterator
from typing import Any

from django.db import DEFAULT_DB_ALIAS, ProgrammingError, connections, transaction

from ticketd import guard
from ticketd.errors import Error

VENDORS = ("postgresql", "sqlite")
_COLUMNS = {
    "postgresql": """SELECT attname FROM pg_attribute JOIN pg_class ON oid = attrelid
                     WHERE oid = to_regclass(%s) AND relkind IN ('r', 'p')""",
    "sqlite": """SELECT own.name FROM sqlite_master AS tables, pragma_table_xinfo(tables.name) own
                 WHERE tables.name = %s COLLATE NOCASE AND tables.type = 'table'"""}


@contextlib.contextmanager
def entering(using: str = DEFAULT_DB_ALIAS) -> Iterator[None]:
    """An atomic block in which old and lost documents get their numbers without claims."""
    with transaction.atomic(using), connections[using].cursor() as cursor:
        if connections[using].vendor != "postgresql":
            yield
            return
        cursor.execute("SELECT current_setting('ticketd.entering', true)")
        [before] = cursor.fetchone()
        cursor.execute("SET LOCAL ticketd.entering = on")
        yield
        if not transaction.get_rollback(using):  # a rollback restores the setting
            cursor.execute("SELECT set_config('ticketd.entering', %s, true)", [before or "off"])


def update(model: Any, using: str, *, claims: bool = False) -> None:
    """Installs or removes the guard, as the model says."""
    connection, table = connections[using], table_of(model, using)
    if connection.vendor not in VENDORS:
        if model.guard:
            raise Error(f"{model.__name__}: the guard needs PostgreSQL or SQLite")
        return
    number, reference, *series = (model._meta.get_field(name).column
                                  for name in ("number", "reference", *model.series.fields))
    # `migrate` may have stopped before the migration that adds the table or its columns.
    columns = columns_of(model, using)
    with connection.cursor() as cursor:
        if model.guard and columns >= {number, reference, *series}:
            guard.install(cursor, table, number=number, reference=reference, series=series,
                          claims=claims)
        elif columns and not model.guard:
            guard.remove(cursor, table)  # even a disabled one


def accessible(models: Iterable[Any], using: str) -> list[Any]:
    """Leaves out the models in schemas that the role may not use."""
    found = []
    for model in models:
        with contextlib.suppress(ProgrammingError), transaction.atomic(using):
            columns_of(model, using)
            found.append(model)
    return found


def table_of(model: Any, using: str) -> str:
    """Returns the name for ticketd.guard. A db_table may have quotes, a schema, or a plain dot."""
    quoted: str = connections[using].ops.quote_name(model._meta.db_table)
    return quoted[1:-1] if connections[using].vendor == "sqlite" else quoted


def columns_of(model: Any, using: str) -> set[str]:
    """Django's introspection finds only unquoted names in the search path."""
    if connections[using].vendor not in VENDORS:
        return set()
    with connections[using].cursor() as cursor:
        cursor.execute(_COLUMNS[connections[using].vendor], [table_of(model, using)])
        return {name for name, in cursor.fetchall()}


def missing(models: Iterable[Any], using: str) -> list[Any]:
    """Returns the models whose tables exist, and should have a guard, but have none."""
    return [model for model in models
            if model.guard and columns_of(model, using) and not is_installed(model, using)]


def warn(models: Iterable[Any], using: str) -> None:
    for model in models:
        print(f"warning: the table of {model.__name__} lacks its guard until this succeeds: "
              f"python manage.py migrate --database {using}", file=sys.stderr)


def is_installed(model: Any, using: str) -> bool:
    with connections[using].cursor() as cursor:
        return guard.is_installed(cursor, table_of(model, using))


def remove(models: Iterable[Any], using: str) -> list[Any]:
    """Returns the models whose tables had a guard."""
    guarded = [model for model in models if is_installed(model, using)]
    with connections[using].cursor() as cursor:
        for model in guarded:
            guard.remove(cursor, table_of(model, using))
    return guarded


def allow_flush(models: list[Any], connection: Any) -> None:
    """SQLite has no TRUNCATE, so `flush` and TransactionTestCase delete rows, without a signal."""
    def flush(statements: list[str]) -> None:
        with transaction.atomic(connection.alias):
            guarded = remove(models, connection.alias)
            type(connection.ops).execute_sql_flush(connection.ops, statements)
            for model in guarded:
                update(model, connection.alias)
    connection.ops.execute_sql_flush = flush
