"""Finds the newest stored number of a series with an index lookup, whatever its format.

Cut from a number what varies within its period: the counter, and the parts of the date that do not
restart it. The rest is a key that all numbers of that period share. In one index, the numbers of a
key are sorted by their counter. A new period has none, so a second index sorts by the date. Its key
is shared by the whole format: the counter and the label are cut, and the other digits are zeros.

    format                    restart   number       key of the period   key of the format
    {number}/{yy}             yearly    10/26        /26                 /00
    {year}-{month}-{number}   yearly    2026-03-10   2026--              0000-00-
    R{period}-{number}                  Rnorth-10    Rnorth-             R-

The database computes the keys, so they cover each row, whoever has written it. A query has the same
result without its index. The SQL works in PostgreSQL and in SQLite, and accepts any text. Other
databases get no keys, and read all rows.

No index can serve all formats: 2601 shares its period with 2602 in {yy}{number}, but with 2701 in
{number}{yy}. So each layout has its own indexes.
"""

import datetime
import itertools
import re
import string
from collections.abc import Collection, Sequence
from typing import Any

from django.db import connections
from django.db.models import Case, CharField, DecimalField, F, Func, Q, When
from django.db.models.functions import Cast, Length, Substr

from ticketd.django.guard import VENDORS

# The parts of a format that all numbers of a period share, by the value of `restart`.
_SHARED_PARTS = {"yearly": ("{year}", "{yy}"), "monthly": ("{year}", "{yy}", "{month}"),
                 "daily": ("{year}", "{yy}", "{month}", "{day}")}
_DATE_PARTS = {"{year}": "%Y", "{yy}": "%y", "{month}": "%m", "{day}": "%d"}
_COUNTER, _LABEL = "{number}", "{period}"

# These are SQL for OfNumber.
_TEXT = "%(expressions)s"
_LENGTH = f"length({_TEXT})"

# The columns of an index, after the field `per`. Each is one of _FIELDS, or SQL for OfNumber. The
# first is the key.
Columns = tuple[str, ...]
_FIELDS = ("date", "pk")
NUMBERED_ROWS: Columns = (f"CASE WHEN {_TEXT} <> '' THEN 'numbered' END", "pk")


class OfNumber(Func):  # pylint: disable=abstract-method
    """SQL about the field `number`. It has no parameters, or a query would not match its index."""

    def __init__(self, sql: str) -> None:
        super().__init__("number", template=f"({sql})", output_field=CharField())

    def as_sql(self, compiler: Any, connection: Any, *_: Any, **options: Any) -> Any:
        greatest = "max(" if connection.vendor == "sqlite" else "greatest("
        template = self.extra["template"].replace("greatest(", greatest)
        return super().as_sql(compiler, connection, template=template, **options)


class Search:
    """The two queries for one format, and the indexes that they need."""

    def __init__(self, text: str, restart: str) -> None:
        self._parts = re.split(r"(\{\w+\})", re.sub(r"\{number:\d+\}", _COUNTER, text))
        self._shared = {_LABEL, *_SHARED_PARTS.get(restart, ())}.intersection(self._parts)
        self._varying = {_COUNTER, *_DATE_PARTS} - self._shared
        # Unless a character other than a digit separates it from the label, ticketd lets no counter
        # outgrow its width. The two cannot be told apart otherwise.
        width = re.search(r"\{number:(\d+)\}", text)
        touching = re.search(r"\{(number|period)\}([0-9]|\{(year|yy|month|day)\})*"
                             r"\{(number|period)\}", "".join(self._parts))
        self._fixed_counter = "0" * (int(width[1]) if width else 1) if touching else ""
        self._starts = self._starts_of_parts()

    def indexes(self) -> list[Columns]:
        """Returns the index of periods. If the format has periods, that of the format follows."""
        place = self._parts.index(_COUNTER)
        # An earlier format may have had more leading zeros.
        counter = f"ltrim({_between(*self._starts[place:place + 2])}, '0')"
        of_period = (self._without(self._varying), f"length({counter})", counter)
        if not self._shared:
            return [of_period]
        zeroed = self._without([_LABEL] if self._fixed_counter else [_LABEL, _COUNTER])
        for digit in "123456789":
            zeroed = f"replace({zeroed}, '{digit}', '0')"
        return [of_period, (zeroed, "date", _LENGTH, _TEXT)]

    def newest(self, tables: Sequence[Any], date: datetime.date, label: str) -> str:
        """See Series.newest_number()."""
        printed = self._printed(date, label)
        key = "".join(text for part, text in zip(self._parts, printed) if part not in self._varying)
        of_period, *of_format = self.indexes()
        place = self._parts.index(_COUNTER)
        before, after = len("".join(printed[:place])), len("".join(printed[place + 1:]))
        counter = Cast(Substr("number", before + 1, Length("number") - before - after),
                       DecimalField(max_digits=38, decimal_places=0))
        found = (_last(table, of_period, key, self._pattern(printed, self._shared), counter)
                 for table in tables)
        if numbers := list(filter(None, found)):
            return max(numbers, key=lambda text: int(text[before:len(text) - after]))
        return self._of_earlier_day(tables, date, of_format[0]) if of_format else ""

    def _of_earlier_day(self, tables: Sequence[Any], date: datetime.date, index: Columns) -> str:
        printed = self._printed(date, "")
        key, pattern = re.sub("[1-9]", "0", "".join(printed)), self._pattern(printed, ())
        found = (_last(table.filter(date__lte=date), index, key, pattern) for table in tables)
        return next(filter(None, found), "")

    def _printed(self, date: datetime.date, label: str) -> list[str]:
        """Returns the text of each part. That of the counter is zeros, or empty if it can grow."""
        values = {_COUNTER: self._fixed_counter, _LABEL: label,
                  **{part: date.strftime(code) for part, code in _DATE_PARTS.items()}}
        return [values.get(part, part) for part in self._parts]

    def _pattern(self, printed: list[str], given: Collection[str]) -> str:
        """Returns a regular expression for the numbers that have the given parts as printed."""
        counter = self._fixed_counter.replace("0", "[0-9]") or "[0-9]+"
        free = {_COUNTER: counter, _LABEL: ".+", "{year}": "[0-9]{4}",
                **dict.fromkeys(("{yy}", "{month}", "{day}"), "[0-9]{2}")}
        return "^" + "".join(free[part] if part in free and part not in given else re.escape(text)
                             for part, text in zip(self._parts, printed)) + "$"

    def _without(self, cut: Collection[str]) -> str:
        """Returns SQL for a number without these parts."""
        edges = ["0", *(self._starts[place + step] for place, part in enumerate(self._parts)
                        if part in cut for step in (0, 1)), self._starts[-1]]
        return " || ".join(map(_between, edges[::2], edges[1::2]))

    def _starts_of_parts(self) -> list[str]:
        """Returns SQL for the number of characters before each part, and then for the length.

        It counts from the end where it can. So formats that differ only in their first text, as
        those of tenants do, share their indexes."""
        texts = self._printed(datetime.date.max, "")
        counter = self._parts.index(_COUNTER)
        label = self._parts.index(_LABEL) if _LABEL in self._parts else -1
        between = "".join(texts[min(label, counter) + 1:max(label, counter)])
        offsets = [0, *itertools.accumulate(map(len, texts))]

        def counted(place: int, origin: str, places: range) -> list[str]:
            return [f"{origin} + {offsets[each] - offsets[place]}" for each in places]
        end = len(texts)
        if self._fixed_counter:
            return (counted(0, "0", range(label + 1)) +
                    counted(end, _LENGTH, range(label + 1, end + 1)))
        # One edge of the counter is known. The other one is where the digits end, except for those
        # of its neighbors.
        if label > counter:
            rest = f"ltrim(substr({_TEXT}, {offsets[counter] + 1}), '{string.digits}')"
            digits = len(between) - len(between.lstrip(string.digits))
            return (counted(0, "0", range(counter + 1)) +
                    counted(counter, f"{_LENGTH} - length({rest}) - {digits}",
                            range(counter + 1, label + 1)) +
                    counted(end, _LENGTH, range(label + 1, end + 1)))
        last = counted(end, _LENGTH, range(counter + 1, end + 1))
        rest = f"rtrim({_between('0', last[0])}, '{string.digits}')"
        digits = len(between) - len(between.rstrip(string.digits))
        return (counted(0, "0", range(label + 1)) +
                counted(counter, f"length({rest}) + {digits}", range(label + 1, counter + 1)) +
                last)


def column(sql: str) -> Any:
    return F(sql) if sql in _FIELDS else OfNumber(sql)


def of_last_row(table: Any) -> str:
    """Returns the number of the last row that has one, in any format, or ""."""
    return _last(table, NUMBERED_ROWS, "numbered", ".")


def _between(start: str, end: str) -> str:
    """PostgreSQL refuses a negative length, which a number in another format could cause."""
    return f"substr({_TEXT}, {start} + 1, greatest({end} - ({start}), 0))"


def _last(table: Any, index: Columns, key: str, pattern: str, order: Any = None) -> str:
    """Returns the last number in the index that has this key, and matches the pattern. In other
    databases, the pattern alone selects the rows, and `order` replaces that of the index."""
    first, *others = map(column, index)
    connection = connections[table.db]
    if connection.vendor in VENDORS:
        table = table.alias(ticketd_key=first).filter(ticketd_key=key)
    elif order:
        others = [order]
    # MariaDB's `regex` compares bytes, and those of a column need not be UTF-8.
    is_mariadb = connection.vendor == "mysql" and connection.mysql_is_mariadb
    fits = Q(number__iregex=f"(?-i){pattern}") if is_mariadb else Q(number__regex=pattern)
    # PostgreSQL would expect a bare pattern to match few rows, and so read and sort all of them.
    # It expects almost no value to be null.
    match = Case(When(fits, then="number"))
    numbers = (table.alias(ticketd_match=match).filter(ticketd_match__isnull=False)
               .order_by(*(each.desc() for each in others)).values_list("number", flat=True))
    return numbers.first() or ""
