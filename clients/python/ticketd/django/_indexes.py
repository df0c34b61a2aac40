"""Keeps the indexes of _newest.py on the tables of models.

They follow from the formats, which migrations do not record. So `migrate` builds those that the
model determines, and the job those for a format that only ticketd or a new tenant has. Without
them, a take is as safe, but reads all rows of its series."""
# Django's _meta is public.
# pylint: disable=protected-access

import contextlib
import hashlib
from collections.abc import Iterable
from typing import Any

from django.db import DatabaseError, connections, router, transaction
from django.db.models import Index

from ticketd.django import _newest, guard
from ticketd.django.series import Series
from ticketd.errors import Error

_PREFIX = "ticketd_newest_"
_RECENT_ROWS = 100
# Lists the table's usable indexes by their plain name, and by their name for DROP INDEX.
_OF_TABLE = {
    "postgresql": """SELECT relname, oid::regclass::text FROM pg_index JOIN pg_class
                     ON oid = indexrelid WHERE indrelid = to_regclass(%s) AND indisvalid""",
    "sqlite": """SELECT name, name FROM sqlite_master
                 WHERE type = 'index' AND tbl_name = %s COLLATE NOCASE"""}
_IN_SCHEMA = """SELECT own.oid::regclass::text FROM pg_class own JOIN pg_class tab
                USING (relnamespace) WHERE own.relname = %s AND tab.oid = to_regclass(%s)"""
_IN_PROGRESS = """SELECT pid FROM pg_stat_progress_create_index
                  WHERE relid = to_regclass(%s) AND datname = current_database()"""


def update(model: Any, using: str) -> None:
    """Builds the indexes for all tenants. Drops the others, unless only ticketd knows a format."""
    if not is_managed(model, using) or not _has_columns(model, using):
        return
    series = _series(model, _tenants(model, using).order_by().distinct())
    if model.series.has_format():
        stored = _stored(model, using)
        for name in stored.keys() - _wanted(model, using, series).keys():
            _run(using, f"DROP INDEX {stored[name]}")
    for statement in missing(model, using, series):
        _run(using, statement)


def complete(model: Any, using: str) -> str:
    """Builds the indexes that `migrate` could not know. Returns a warning, or ""."""
    try:
        recent = recent_series(model, using)
        statements = missing(model, using, recent + model.series.in_ticketd()) if recent else []
    except Error:
        return ""  # takes report an outage, and the next run tries again
    except Exception as error:  # pylint: disable=broad-except
        # A tenant's format is a function of the application, and must not fail the job.
        return f"cannot index the numbers of {model.__name__}: {error!r}"
    if not statements:
        return ""
    reason = "Django does not manage the table"
    if is_managed(model, using):
        try:
            _build(model, using, statements)
            return ""
        except DatabaseError as error:
            reason = str(error).partition("\n")[0]
    return (f"the table of {model.__name__} lacks an index, so takes are slow ({reason}). "
            f"{advice(statements)}")


def recent_series(model: Any, using: str) -> list[Series]:
    """Of all tenants, this returns only those of the last rows, so that it stays cheap.
    Returns nothing if the table cannot be indexed."""
    if not _has_columns(model, using):
        return []
    return _series(model, _tenants(model, using).order_by("-pk")[:_RECENT_ROWS])


def missing(model: Any, using: str, series: Iterable[Series]) -> list[str]:
    """Returns the statements that build the missing indexes for these series."""
    wanted, statements = _wanted(model, using, series), []
    for name in sorted(wanted.keys() - _stored(model, using).keys()) if wanted else ():
        if connections[using].vendor == "postgresql":
            # A renamed table or an interrupted build may have kept the name.
            statements += [f"DROP INDEX {former}" for [former] in
                           _run(using, _IN_SCHEMA, name, guard.table_of(model, using))]
        index = Index(*model.series.fields, *map(_newest.column, wanted[name]), name=name)
        statements.append(str(index.create_sql(model, connections[using].schema_editor())))
    return statements


def advice(statements: list[str]) -> str:
    return "As the owner of the table, run:" + "".join(f"\n{each};" for each in statements)


def is_managed(model: Any, using: str) -> bool:
    return bool(model._meta.managed and router.allow_migrate_model(using, model))


def drop_in_sqlite(models: Iterable[Any], using: str) -> None:
    """SQLite cannot drop a column that an index names, and Django does not know these indexes.
    Those of unmanaged models stay, because `migrate` would not build them again."""
    kept = {name for model in models if not is_managed(model, using)
            for name in _stored(model, using)}
    for [name] in _run(using, "SELECT name FROM sqlite_master WHERE type = 'index'"):
        if name.startswith(_PREFIX) and name not in kept:
            _run(using, f"DROP INDEX IF EXISTS {name}")


def _build(model: Any, using: str, statements: list[str]) -> None:
    """Runs the result of missing() while the application writes. Two jobs may overlap."""
    connection = connections[using]
    is_concurrent = connection.vendor == "postgresql" and connection.get_autocommit()
    if is_concurrent and _run(using, _IN_PROGRESS, guard.table_of(model, using)):
        return
    with contextlib.nullcontext() if is_concurrent else transaction.atomic(using):
        for each in statements:
            _run(using, each.replace("INDEX", "INDEX CONCURRENTLY", 1) if is_concurrent else each)


def _has_columns(model: Any, using: str) -> bool:
    """`migrate` may have stopped before the migration that adds the table or its columns."""
    return guard.columns_of(model, using) >= set(_columns(model))


def _columns(model: Any) -> list[str]:
    return [model._meta.get_field(name).column for name in (*model.series.fields, "number", "date")]


def _tenants(model: Any, using: str) -> Any:
    return model.all_documents(using).values_list(*model.series.fields, flat=True)


def _series(model: Any, tenants: Any) -> list[Series]:
    """Reads the tenants only if their formats can differ."""
    if not model.series.fields or model.series.is_fixed():
        return [model.series]
    return [model.series, *map(model.series.for_value, set(tenants))]


def _wanted(model: Any, using: str, series: Iterable[Series]) -> dict[str, _newest.Columns]:
    """Returns the columns of each index by its name, which changes with them."""
    table = (guard.table_of(model, using), _columns(model))
    return {_PREFIX + hashlib.sha256(repr((table, index)).encode()).hexdigest()[:16]: index
            for index in {index for each in series for index in each.indexes()}}


def _stored(model: Any, using: str) -> dict[str, str]:
    rows = _run(using, _OF_TABLE[connections[using].vendor], guard.table_of(model, using))
    return {name: whole for name, whole in rows if name.startswith(_PREFIX)}


def _run(using: str, statement: str, *parameters: str) -> list[Any]:
    with connections[using].cursor() as cursor:
        cursor.execute(statement, parameters or None)
        return list(cursor.fetchall()) if cursor.description else []
