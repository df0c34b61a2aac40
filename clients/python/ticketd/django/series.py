"""The series of a model, and the search for its newest stored number."""

import datetime
import re
from collections.abc import Sequence
from typing import Any

from django.db.models.functions import Length, Substr

from ticketd.django.conf import client

# The parts of a format that all numbers of a period share, by the value of `restart`.
SHARED_PARTS = {"yearly": ("{year}", "{yy}"), "monthly": ("{year}", "{yy}", "{month}"),
                "daily": ("{year}", "{yy}", "{month}", "{day}")}


class Series:
    """A name and a definition: Series("invoices", format="INV-{year}-{number:5}")."""

    def __init__(self, name: str, **definition: Any) -> None:
        self.name = name
        self.definition = {"format": "{number}", **definition}
        text = re.sub(r"\{number:\d+\}", "{number}", self.definition["format"])
        self._parts = re.split(r"(\{\w+\})", text)
        if "{number}" not in self._parts:
            raise ValueError(f"the format of the series {name!r} lacks {{number}}")
        restart = definition.get("restart", "never" if "{period}" in text else "yearly")
        self._shared = ("{period}", *SHARED_PARTS.get(restart, ()))

    def create(self) -> None:
        client().series(self.name, **self.definition).create()

    def newest_number(self, tables: Sequence[Any], date: datetime.date, period: str | None) -> str:
        """Returns the number with the highest counter that these querysets have in a document's
        period. In a new period, returns the last number of the latest earlier day, or ""."""
        values = {"{year}": f"{date:%Y}", "{yy}": f"{date:%y}", "{month}": f"{date:%m}",
                  "{day}": f"{date:%d}", "{period}": period or ""}
        shared = {part: values[part] for part in self._shared}
        before = self._parts[:self._parts.index("{number}")]
        prefix = "".join(values.get(part, part) for part in before)
        has_one_prefix = all(part in shared for part in before if part in values)
        numbers = [table.values_list("number", flat=True) for table in tables]
        newest = max((_highest(each.filter(number__regex=self._pattern(shared)), prefix,
                               has_one_prefix) for each in numbers),
                     key=lambda text: (len(text), text[len(prefix):]))
        earlier = (each.filter(number__regex=self._pattern({}), date__lte=date)
                   .order_by("-date", Length("number").desc(), "-number").first()
                   for each in numbers)
        return newest or next(filter(None, earlier), "")

    def _pattern(self, values: dict[str, str]) -> str:
        """Returns a regular expression for the numbers whose parts have these values."""
        patterns = {"{number}": "[0-9]+", "{period}": ".+", "{year}": "[0-9]{4}",
                    **dict.fromkeys(("{yy}", "{month}", "{day}"), "[0-9]{2}"),
                    **{part: re.escape(value) for part, value in values.items()}}
        return f"^{''.join(patterns.get(part, re.escape(part)) for part in self._parts)}$"


def _highest(numbers: Any, prefix: str, has_one_prefix: bool) -> str:
    """Within a period, all counters begin at the same place, and only their length varies."""
    if has_one_prefix:
        # The index finds the last text at once. A counter gains a digit only after it has begun
        # with 9. A table that shares its series may miss 9 or 90 to 99, but hardly 900 to 999.
        last: str = numbers.order_by("-number").first() or ""
        if re.match("[0-8][0-9]{2}", last[len(prefix):]):
            return last
    by_counter = numbers.order_by(Length("number").desc(), Substr("number", len(prefix) + 1).desc())
    return by_counter.first() or ""
