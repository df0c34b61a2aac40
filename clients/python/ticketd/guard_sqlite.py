"""The guard's triggers for SQLite. Applications use ticketd.guard."""

import contextlib
import re
from collections.abc import Iterator
from typing import Any, NamedTuple

from ticketd.errors import Error

_PREFIX = "ticketd_guard_"
_CHANGED = "SELECT RAISE(ABORT, 'ticketd: a stored number and its reference never change')"
_NO_SERIES = "SELECT RAISE(ABORT, 'ticketd: a new number needs its series')"


def quoted(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


class Key(NamedTuple):
    """A primary key or a unique index."""

    collations: dict[str, str]  # by the column
    condition: str = "1"  # of a partial index

    def makes_unique(self, column: str, series: list[str]) -> bool:
        """The index may leave out NULL and ''."""
        name, condition = (re.sub(r'[\s()"`]', "", each).lower()
                           for each in (column, self.condition.replace("!=", "<>")))
        return (set(self.collations) <= {column, *series} and
                condition in ("1", f"{name}isnotnull", f"{name}<>''", f"not{name}=''"))

    def conflicts(self) -> str:
        """Returns a condition for the rows that have the same key as NEW."""
        return " AND ".join([f"({self.condition})", *(
            f"{quoted(name)} = NEW.{quoted(name)} COLLATE {quoted(collation)}"
            for name, collation in self.collations.items())])


class Table:
    """Reads a table's definition, and writes its guard."""

    def __init__(self, connection: Any, name: str) -> None:
        self._connection = connection
        self._name = name
        self._scratch = quoted(_PREFIX + name)

    def guard(self, number: str, reference: str, series: list[str]) -> None:
        is_primary = {name: place > 0 for name, place in
                      self._sql("SELECT name, pk FROM pragma_table_xinfo(?)", self._name)}
        guarded = [number, reference, *series]
        for column in guarded:
            if column not in is_primary:
                raise Error(f"ticketd: found no table {self._name} with a column {column}")
        primary = [name for name in is_primary if is_primary[name]] or ["rowid"]
        keys = [Key(dict.fromkeys(primary, "BINARY")), *self._unique_indexes()]
        for column in (number, reference):
            if not any(key.makes_unique(column, series) for key in keys):
                raise Error(
                    f"ticketd: {column} must be unique within a series. Run: CREATE UNIQUE INDEX "
                    f"{quoted(f'{self._name}_{column}_unique')} ON {quoted(self._name)} "
                    f"({_listed([*series, column])})\n"
                    f"If drafts have an empty text there, add: WHERE {quoted(column)} <> ''")
        wanted = [*self._against_changes(guarded), *self._against_replace(guarded + primary, keys)]
        if set(self.triggers().values()) != {each for each in wanted
                                             if each.startswith("CREATE TRIGGER")}:
            self.replace_guard(wanted)

    def triggers(self) -> dict[str, str]:
        """Returns the statement of each trigger of the guard, by its name."""
        return dict(self._sql("""SELECT name, sql FROM sqlite_master WHERE type = 'trigger'
                                 AND tbl_name = ? COLLATE NOCASE AND name GLOB ?""",
                              self._name, _PREFIX + "*"))

    def replace_guard(self, statements: list[str]) -> None:
        """Is atomic, inside and outside a transaction."""
        is_nested = self._connection.in_transaction
        self._sql("SAVEPOINT ticketd" if is_nested else "BEGIN IMMEDIATE")
        try:
            for name in self.triggers():
                self._sql(f"DROP TRIGGER {quoted(name)}")
            for statement in (f"DROP TABLE IF EXISTS {self._scratch}", *statements):
                self._sql(statement)
            self._sql("RELEASE ticketd" if is_nested else "COMMIT")
        except BaseException:
            if self._connection.in_transaction:  # some errors end it
                self._sql("ROLLBACK TO ticketd" if is_nested else "ROLLBACK")
            raise

    def _against_changes(self, guarded: list[str]) -> Iterator[str]:
        number = quoted(guarded[0])
        differs = " OR ".join(f"OLD.{each} IS NOT NEW.{each} COLLATE BINARY"
                              for each in map(quoted, guarded))
        yield self._trigger("update", "AFTER UPDATE",
                            f"{_CHANGED} WHERE OLD.{number} <> '' AND ({differs})")
        yield self._trigger("delete", "AFTER DELETE", f"{_CHANGED} WHERE OLD.{number} <> ''")
        # A unique index would ignore such a row.
        if is_null := " OR ".join(f"NEW.{quoted(each)} IS NULL" for each in guarded[2:]):
            check = f"{_NO_SERIES} WHERE NEW.{number} <> '' AND ({is_null})"
            yield self._trigger("insert_series", "AFTER INSERT", check)
            yield self._trigger("update_series", "AFTER UPDATE",
                                f"{check} AND ifnull(OLD.{number}, '') = ''")

    def _against_replace(self, kept: list[str], keys: list[Key]) -> Iterator[str]:
        """REPLACE deletes rows without their triggers, and a trigger cannot tell it from an upsert.
        So note the numbered rows that are in a write's way, and look for them afterward."""
        table, columns = quoted(self._name), _listed(kept)
        notes = _listed([f"noted_{index}" for index in range(len(kept))])
        yield f"CREATE TABLE {self._scratch} ({notes})"
        for event, is_other in (("insert", "1"),
                                ("update", f"({columns}) IS NOT ({_listed(kept, 'OLD.')})")):
            in_the_way = " UNION ALL ".join(
                f"SELECT {columns} FROM {table} WHERE {quoted(kept[0])} <> '' AND {is_other} "
                f"AND {key.conflicts()}" for key in keys)
            yield self._trigger(f"{event}_note", f"BEFORE {event}", f"""
                DELETE FROM {self._scratch}; INSERT INTO {self._scratch} {in_the_way}""")
            yield self._trigger(f"{event}_look", f"AFTER {event}", f"""
                {_CHANGED} FROM {self._scratch}
                WHERE NOT EXISTS (SELECT 1 FROM {table} WHERE ({columns}) IS ({notes}))""")

    def _trigger(self, suffix: str, event: str, body: str) -> str:
        return (f"CREATE TRIGGER {quoted(f'{_PREFIX}{self._name}_{suffix}')} {event.upper()} "
                f"ON {quoted(self._name)} BEGIN {body}; END")

    def _unique_indexes(self) -> Iterator[Key]:
        """Skips indexes on expressions."""
        for index, is_partial, statement in self._sql("""
                SELECT name, partial, sql FROM pragma_index_list(?)
                LEFT JOIN sqlite_master USING (name) WHERE "unique" ORDER BY name""", self._name):
            columns = self._sql("SELECT name, coll FROM pragma_index_xinfo(?) WHERE key", index)
            if all(name for name, _ in columns):
                yield Key(dict(columns),
                          re.sub(r"(?is)\A.*?\)\s*WHERE\b", "", statement) if is_partial else "1")

    def _sql(self, statement: str, *values: object) -> list[Any]:
        with contextlib.closing(self._connection.cursor()) as cursor:
            cursor.row_factory = None
            return list(cursor.execute(statement, values))


def _listed(columns: list[str], prefix: str = "") -> str:
    return ", ".join(prefix + quoted(each) for each in columns)
