"""Keeps the indexes of _newest.py on the tables of models.

They follow from the formats, which migrations do not record. So `migrate` creates them, as it does
the guard. Without them, a take is as safe, but reads the whole table."""
# Django's _meta is public.
# pylint: disable=protected-access

import hashlib
from typing import Any

from django.db import connections
from django.db.models import Index

from ticketd.django import _newest, guard

_PREFIX = "ticketd_newest_"
# Lists the table's indexes by their plain name, and by their name for DROP INDEX.
_OF_TABLE = {
    "postgresql": """SELECT relname, oid::regclass::text FROM pg_index JOIN pg_class
                     ON oid = indexrelid WHERE indrelid = to_regclass(%s)""",
    "sqlite": """SELECT name, name FROM sqlite_master
                 WHERE type = 'index' AND tbl_name = %s COLLATE NOCASE"""}


def update(model: Any, using: str) -> None:
    """Creates the indexes that the formats of the model need, and drops those of other formats."""
    if not _can_be_indexed(model, using):
        return
    wanted = _wanted(model, using, _tenants(model, using).order_by().distinct())
    stored = _stored(model, using)
    with connections[using].cursor() as cursor:
        for name in stored.keys() - wanted.keys():
            cursor.execute(f"DROP INDEX {stored[name]}")
        for name in wanted.keys() - stored.keys():
            if connections[using].vendor == "postgresql":  # a renamed table may have kept the name
                cursor.execute("""SELECT own.oid::regclass::text FROM pg_class own JOIN pg_class tab
                                  USING (relnamespace)
                                  WHERE own.relname = %s AND tab.oid = to_regclass(%s)""",
                               [name, guard.table_of(model, using)])
                for [former] in cursor.fetchall():
                    cursor.execute(f"DROP INDEX {former}")
            index = Index(*model.series.fields, *map(_newest.column, wanted[name]), name=name)
            cursor.execute(str(index.create_sql(model, connections[using].schema_editor())))


def are_missing(model: Any, using: str) -> bool:
    """Of all tenants, this looks only at that of the last row, so that it stays cheap."""
    return _can_be_indexed(model, using) and bool(
        _wanted(model, using, _tenants(model, using).order_by("-pk")[:1]).keys() -
        _stored(model, using).keys())


def drop_all_in_sqlite(using: str) -> None:
    """SQLite cannot drop a column that an index names, and Django does not know these indexes."""
    with connections[using].cursor() as cursor:
        cursor.execute("SELECT name FROM sqlite_master WHERE type = 'index' AND name GLOB %s",
                       [f"{_PREFIX}*"])
        for [name] in cursor.fetchall():
            cursor.execute(f"DROP INDEX IF EXISTS {name}")


def _can_be_indexed(model: Any, using: str) -> bool:
    """`migrate` may have stopped before the migration that adds the table or its columns."""
    return bool(model._meta.managed) and guard.columns_of(model, using) >= set(_columns(model))


def _columns(model: Any) -> list[str]:
    return [model._meta.get_field(name).column for name in (*model.series.fields, "number", "date")]


def _tenants(model: Any, using: str) -> Any:
    return model.all_documents(using).values_list(*model.series.fields, flat=True)


def _wanted(model: Any, using: str, tenants: Any) -> dict[str, _newest.Columns]:
    """Returns the columns of each index by its name, which changes with them."""
    table = (guard.table_of(model, using), _columns(model))
    return {_PREFIX + hashlib.sha256(repr((table, index)).encode()).hexdigest()[:16]: index
            for index in model.series.indexes(tenants)}


def _stored(model: Any, using: str) -> dict[str, str]:
    with connections[using].cursor() as cursor:
        cursor.execute(_OF_TABLE[connections[using].vendor], [guard.table_of(model, using)])
        return {name: whole for name, whole in cursor.fetchall() if name.startswith(_PREFIX)}
