"""Keeps the triggers of ticketd.guard on the tables of models that have `guard = True`."""
# Django's _meta is public.
# pylint: disable=protected-access

import contextlib
from collections.abc import Iterable, Iterator
from typing import Any

from django.db import DEFAULT_DB_ALIAS, connections, transaction

from ticketd import guard
from ticketd.errors import Error

VENDORS = ("postgresql", "sqlite")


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
    connection, table = connections[using], model._meta.db_table
    if connection.vendor not in VENDORS:
        if model.guard:
            raise Error(f"{model.__name__}: the guard needs PostgreSQL or SQLite")
        return
    number, reference, *series = (model._meta.get_field(name).column
                                  for name in ("number", "reference", *model.series.fields))
    with connection.cursor() as cursor:
        # `migrate` may have stopped before the migration that adds the table or its columns.
        columns = {each.name for each in connection.introspection.get_table_description(
            cursor, table)} if table in connection.introspection.table_names(cursor) else set()
        if model.guard and columns >= {number, reference, *series}:
            guard.install(cursor, table, number=number, reference=reference, series=series,
                          claims=claims)
        elif columns:
            guard.remove(cursor, table)  # even a disabled one


def is_installed(model: Any, using: str) -> bool:
    with connections[using].cursor() as cursor:
        return guard.is_installed(cursor, model._meta.db_table)


def remove(models: Iterable[Any], using: str) -> list[Any]:
    """Returns the models whose tables had a guard."""
    guarded = [model for model in models if is_installed(model, using)]
    with connections[using].cursor() as cursor:
        for model in guarded:
            guard.remove(cursor, model._meta.db_table)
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
