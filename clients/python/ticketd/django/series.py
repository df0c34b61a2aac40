"""The series of a model."""

import contextlib
import datetime
import re
from collections.abc import Iterable, Sequence
from typing import Any
from urllib.parse import quote, urlencode

from ticketd import errors
from ticketd.cluster import Request
from ticketd.django import _newest
from ticketd.django.conf import client

# For a format that `migrate` cannot know. These indexes serve most formats that end in the counter.
_USUAL = _newest.Search("{year}-{number}", "yearly").indexes()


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
        text = self.definition["format"]
        if not re.search(r"\{number(:\d+)?\}", text):
            raise ValueError(f"the format of the series {name!r} lacks {{number}}")
        self._search = _newest.Search(text, definition.get(
            "restart", "never" if "{period}" in text else "yearly"))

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
        return self.has_format() or (_newest.of_last_row(documents) or "0").isdigit()

    def newest_number(self, tables: Sequence[Any], date: datetime.date, period: str | None) -> str:
        """Returns the number with the highest counter that these querysets have in a document's
        period. In a new period, returns the last number of the latest earlier day, or ""."""
        return self._search.newest(tables, date, period or "")

    def indexes(self, tenants: Iterable[object]) -> set[_newest.Columns]:
        """Returns the indexes that takes need. If the format depends on the field `per`, returns
        those for these values, and the likely ones for a new value."""
        if not self.has_format():
            return {*_USUAL, _newest.NUMBERED_ROWS}
        if callable(self._given["format"]) or callable(self._given.get("restart")):
            return set(_USUAL).union(*(self.for_value(each).indexes(()) for each in tenants))
        return set(self._search.indexes())
