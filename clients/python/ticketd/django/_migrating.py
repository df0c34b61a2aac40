"""Keeps the guards through each migration, because Django sends no signal if `migrate` fails.

PostgreSQL keeps its trigger, which must follow renamed columns. SQLite loses its triggers when
Django rebuilds a table, so they are put back before the migration commits."""

import contextlib
import functools
import re
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple

from django.db import DatabaseError, InterfaceError, connections, migrations, transaction

from ticketd.django import guard
from ticketd.errors import Error

OLDEST_POSTGRESQL = 13_00_00  # older ones have no guards


class Trigger(NamedTuple):
    """An enabled guard in PostgreSQL."""

    table: str
    fires_always: bool
    claims: str
    guarded: list[str]
    columns: dict[str, str]  # all of the table, by their position, which a renaming keeps


def watch(plan: Any, models: list[Any], using: str) -> None:
    """Wraps the migrations of the plan. Django creates them anew for each `migrate`."""
    is_postgresql = connections[using].vendor == "postgresql"
    if is_postgresql and connections[using].pg_version < OLDEST_POSTGRESQL:
        return
    guarded = [model for model in models if guard.is_installed(model, using)]
    # SQLite cannot drop a column that a trigger names.
    drops = any(isinstance(step, migrations.AddField if is_backwards else migrations.RemoveField)
                for migration, is_backwards in plan for step in migration.operations)
    lifted = set(guarded if drops else ())
    count = _count_guards(using)
    first_names: dict[str, list[str]] = {}
    if is_postgresql:
        first_names = {each.table: each.guarded for each in _triggers(using).values()}
        _remove_broken(models, first_names, using)
    missing = guard.missing(models, using)

    def run(method: Callable[..., Any], is_atomic: bool, *arguments: Any, **options: Any) -> Any:
        """Reads only afterward, because a migration may begin with SET TRANSACTION."""
        nonlocal count, missing
        try:
            with (_following(models, first_names, using) if is_postgresql
                  else _restoring(guarded, lifted, using, is_atomic)):
                state = method(*arguments, **options)
        except BaseException:
            with contextlib.suppress(DatabaseError, InterfaceError):  # keep the migration's error
                missing = missing if is_atomic else guard.missing(models, using)
            guard.warn(missing, using)
            raise
        before, count, missing = count, _count_guards(using), guard.missing(models, using)
        if count < before:  # a table may not have its model's name yet
            guard.warn([model for model in models if model.guard and not _is_dropped(model, plan)
                        and not guard.is_installed(model, using)], using)
        return state

    for migration, _ in plan:
        migration.apply = functools.partial(run, migration.apply, migration.atomic)
        migration.unapply = functools.partial(run, migration.unapply, migration.atomic)


def _is_dropped(model: Any, plan: Any) -> bool:
    """Returns true if the plan takes back the creation of the model."""
    app, name = model._meta.label_lower.split(".")  # pylint: disable=protected-access
    for migration, is_backwards in plan:
        if not is_backwards or migration.app_label != app:
            continue
        for step in reversed(migration.operations):
            if isinstance(step, migrations.RenameModel) and step.new_name_lower == name:
                name = step.old_name_lower
            elif isinstance(step, migrations.CreateModel) and step.name_lower == name:
                return True
    return False


def _count_guards(using: str) -> int:
    if connections[using].vendor == "postgresql":
        return len(_triggers(using))
    with connections[using].cursor() as cursor:
        cursor.execute("""SELECT DISTINCT tbl_name FROM sqlite_master
                          WHERE type = 'trigger' AND name GLOB 'ticketd_guard_*'""")
        return len(cursor.fetchall())


@contextlib.contextmanager
def _restoring(models: list[Any], lifted: set[Any], using: str, is_atomic: bool) -> Iterator[None]:
    """A lost guard stays `lifted` inside the later migrations, which may rely on its absence."""
    def restore() -> None:
        for model in guard.missing(models, using):
            lifted.add(model)
            try:
                with contextlib.suppress(Error):  # a later migration may add the unique index
                    guard.update(model, using)
            except connections[using].Database.OperationalError as error:
                if "already exists" not in str(error):  # a renamed table still has the triggers
                    raise
    with connections[using].cursor() as cursor:
        # Take the write lock now. After a read, SQLite would fail instead of waiting for it.
        cursor.execute("UPDATE django_migrations SET id = id WHERE 0")
    guard.remove(lifted, using)
    try:
        yield
    except BaseException:
        if not is_atomic:
            restore()
        raise
    restore()


@contextlib.contextmanager
def _following(models: list[Any], first_names: dict[str, list[str]], using: str) -> Iterator[None]:
    """Looks at statements, so that it also covers RunSQL, and writes in the same migration."""
    def run(execute: Callable[..., Any], statement: object, *others: Any) -> Any:
        if not re.search(r"(?is)\bALTER\s+TABLE\s.*\s(RENAME|DROP|ADD)\s", str(statement)):
            return execute(statement, *others)
        must_be_first = re.search(r"(?i)\bSET\s+TRANSACTION\s", str(statement))
        before = {} if must_be_first else _triggers(using)
        result = execute(statement, *others)
        for key, trigger in _triggers(using).items():
            _follow_renaming(before.get(key, trigger), trigger, using)
        _remove_broken(models, first_names, using)
        return result
    with connections[using].execute_wrapper(run):
        yield


def _triggers(using: str) -> dict[int, Trigger]:
    with connections[using].cursor() as cursor:
        cursor.execute("""
            SELECT oid, tgrelid::regclass::text, tgenabled = 'A', tgargs, ARRAY(
                SELECT ARRAY[attnum::text, attname::text] FROM pg_attribute
                WHERE attrelid = tgrelid AND NOT attisdropped)
            FROM pg_trigger
            WHERE tgname = 'ticketd_guard' AND tgenabled IN ('O', 'A') AND tgparentid = 0""")
        triggers = {}
        for key, table, fires_always, arguments, columns in cursor.fetchall():
            claims, *guarded, _ = bytes(arguments).decode(errors="replace").split("\0")
            triggers[key] = Trigger(table, fires_always, claims, guarded, dict(columns))
        return triggers


def _follow_renaming(old: Trigger, new: Trigger, using: str) -> None:
    """ticketd.guard() would demand the unique indexes, which a migration may drop for a while."""
    names = {name: new.columns.get(position, name) for position, name in old.columns.items()}
    guarded = [names.get(name, name) for name in old.guarded]
    if guarded == new.guarded:
        return
    arguments = ", ".join("'" + each.replace("'", "''") + "'" for each in (new.claims, *guarded))
    with transaction.atomic(using), connections[using].cursor() as cursor:
        cursor.execute(f"""DROP TRIGGER ticketd_guard ON {new.table};
            CREATE TRIGGER ticketd_guard AFTER INSERT OR UPDATE OR DELETE ON {new.table}
            FOR EACH ROW EXECUTE FUNCTION ticketd.guard_row({arguments})""")
        if new.fires_always:
            cursor.execute(f"ALTER TABLE {new.table} ENABLE ALWAYS TRIGGER ticketd_guard")


def _remove_broken(models: list[Any], first_names: dict[str, list[str]], using: str) -> None:
    """A guard that names a missing column refuses all writes, even those of the migration. And if
    a new column gets a guarded one's first name, the guard may have followed the wrong one."""
    broken = {each.table for each in _triggers(using).values()
              if set(each.guarded) != {*each.guarded, *first_names.get(each.table, ())}
              .intersection(each.columns.values())}
    with connections[using].cursor() as cursor:
        for model in models if broken else ():
            cursor.execute("SELECT to_regclass(%s)::text", [guard.table_of(model, using)])
            if cursor.fetchone()[0] in broken:
                guard.remove([model], using)
