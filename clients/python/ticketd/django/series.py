"""The series of a model."""

import contextlib
import datetime
import re
from collections.abc import Iterator, Sequence
from typing import Any
from urllib.parse import quote, urlencode

from ticketd import errors
from ticketd.cluster import Request
from ticketd.django import _newest
from ticketd.django.conf import client


class Series:
    """A name and a definition: Series("invoices", format="INV-{year}-{number:5}").

    With per="tenant", each value of that field has its own series, such as "invoices:7". A part of
    the definition may then be a function of that value."""

    def __init__(self, name: str, *, per: str | None = None, **definition: Any) -> None:
        self.name = name
        self.fields = (per,) if per else ()
        self.definition = {"format": "{number}", **definition}
        self._given = definition
        if per and self._has_function():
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
        return [each["name"] for each in self._listed()] if self.fields else [self.name]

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

    def is_fixed(self) -> bool:
        """Returns true if the model names the format, and all tenants have the same."""
        return self.has_format() and not self._has_function()

    def completed(self) -> "Series":
        """Returns the series with the format that ticketd has, if the model names none."""
        if not self.has_format():
            with contextlib.suppress(errors.NoSeries, errors.Forbidden, errors.NoToken):
                return _of_reply(client(for_worker=True).cluster.ask(Request(
                    "GET", f"/series/{quote(self.name, safe='')}?limit=1",
                    lambda it: "format" in it)).json)
        return self

    def in_ticketd(self) -> list["Series"]:
        """Returns the series of all tenants as ticketd has them, if their formats may differ."""
        if not self.fields or self.is_fixed():
            return [self.completed()]
        with contextlib.suppress(errors.Forbidden, errors.NoToken):
            return list(map(_of_reply, self._listed()))
        return []

    def can_be_created(self, documents: Any) -> bool:
        """The default format is only a guess if the last stored number has another one."""
        return self.has_format() or (_newest.of_last_row(documents) or "0").isdigit()

    def newest_number(self, tables: Sequence[Any], date: datetime.date, period: str | None) -> str:
        """Returns the number with the highest counter that these querysets have in a document's
        period. In a new period, returns the last number of the latest earlier day, or ""."""
        return self._search.newest(tables, date, period or "")

    def indexes(self) -> list[_newest.Columns]:
        if self._has_function():
            return []
        return [*self._search.indexes(), *([] if self.has_format() else [_newest.NUMBERED_ROWS])]

    def _has_function(self) -> bool:
        return callable(self._given.get("format")) or callable(self._given.get("restart"))

    def _listed(self) -> Iterator[dict[str, Any]]:
        query = {"prefix": f"{self.name}:"}
        while True:
            page = client().cluster.ask(Request("GET", f"/series?{urlencode(query)}",
                                                lambda it: "series" in it)).json
            yield from page["series"]
            if page["next"] is None:
                return
            query["after"] = page["next"]


def _of_reply(shown: dict[str, Any]) -> Series:
    return Series(shown["name"], format=shown["format"], restart=shown.get("restart", "never"))
