"""The series of a model, and the search for its newest stored number."""

import contextlib
import datetime
import re
from collections.abc import Sequence
from typing import Any
from urllib.parse import quote, urlencode

from django.db.models.functions import Length, Substr

from ticketd import errors
from ticketd.cluster import Request
from ticketd.django.conf import client

# The parts of a format that all numbers of a period share, by the value of `restart`.
SHARED_PARTS = {"yearly": ("{year}", "{yy}"), "monthly": ("{year}", "{yy}", "{month}"),
                "daily": ("{year}", "{yy}", "{month}", "{day}")}


class Series:
    """A name and a definition: Series("invoices", format="INV-{year}-{number:5}").

    With per="tenant", each value of that field has its own series, such as "invoices:7". A part of
    the definition may then be a function of that value."""

    def __init__(self, name: str, *, per: str | None = None, **definition: Any) -> None:
        self.name = name
        self.fields = (per,) if per else ()
        self.definition = {"format": "{number}", **definition}
        self._given = definition
        if per and callable(self.definition["format"]):
            return  # only the results of for_value() have a format
        text = re.sub(r"\{number:\d+\}", "{number}", self.definition["format"])
        self._parts = re.split(r"(\{\w+\})", text)
        if "{number}" not in self._parts:
            raise ValueError(f"the format of the series {name!r} lacks {{number}}")
        restart = definition.get("restart", "never" if "{period}" in text else "yearly")
        self._shared = ("{period}", *SHARED_PARTS.get(restart, ()))

    def for_value(self, value: object) -> "Series":
        """Returns the series for one value of the field `per`."""
        return Series(f"{self.name}:{value}", **{key: part(value) if callable(part) else part
                                                 for key, part in self._given.items()})

    def names(self) -> list[str]:
        """Asks ticketd, because a rollback may have left the only number of a series."""
        if not self.fields:
            return [self.name]
        names = []
        query = {"prefix": f"{self.name}:"}
        while True:
            page = client().cluster.ask(Request("GET", f"/series?{urlencode(query)}",
                                                lambda it: "series" in it)).json
            names += [each["name"] for each in page["series"]]
            if page["next"] is None:
                return names
            query["after"] = page["next"]

    def create(self) -> None:
        """Sends only the parts that the model names. With `per`, takes create the series."""
        try:
            if not self.fields:
                client().series(self.name, **self._given).create()
        except errors.OtherDefinition:
            if self._given:  # ticketd reads a request without any part as the default definition
                raise

    def has_format(self) -> bool:
        return "format" in self._given

    def completed(self) -> "Series":
        """Returns the series with the format that ticketd has, if the model names none."""
        if not self.has_format():
            with contextlib.suppress(errors.NoSeries, errors.Forbidden, errors.NoToken):
                shown = client(for_worker=True).cluster.ask(Request(
                    "GET", f"/series/{quote(self.name, safe='')}?limit=1",
                    lambda it: "format" in it)).json
                return Series(self.name, format=shown["format"],
                              restart=shown.get("restart", "never"))
        return self

    def can_be_created(self, documents: Any) -> bool:
        """The default format is only a guess if the last stored number has another one."""
        if self.has_format():
            return True
        numbers = documents.filter(number__gt="").values_list("number", flat=True)
        return str(numbers.order_by("pk").last() or 0).isdigit()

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
