"""Reads the printed numbers of a series."""

import re
import string
from typing import Any

# If the period and the number touch, the number has only its width, and the period gets the rest.
_PARTS = {"period": ".+", "year": r"\d{4}", "yy": r"\d\d", "month": r"\d\d", "day": r"\d\d"}


def continues(text: str, earlier: str) -> bool:
    """Returns true if the texts are equal, or differ only in one number that has grown."""
    ours, theirs = (re.split("([0-9]+)", each) for each in (text, earlier))
    changes = [pair for pair in zip(ours, theirs) if pair[0] != pair[1]]
    return ours[::2] == theirs[::2] and len(changes) <= 1 and all(
        int(new) > int(old) for new, old in changes)


def read(text: str, text_format: str) -> tuple[str, int] | None:
    """Returns the period and the counter of a number, or None if it has another format. Without
    {period}, the period is the date as far as the text shows it, such as 2026-03."""
    pattern = ""
    for fixed, name, width, _ in string.Formatter().parse(text_format):
        pattern += re.escape(fixed)
        if name == "number":
            pattern += rf"(?P<number>\d{{{width or 1},}}?)"
        elif name:
            pattern += f"(?P<{name}>{_PARTS[name]})"
    if not (match := re.fullmatch(pattern, text)):
        return None
    parts = match.groupdict()
    year = "20" + parts["yy"] if "yy" in parts else None
    date = [parts.get("year", year), parts.get("month"), parts.get("day")]
    return parts.get("period", "-".join(filter(None, date))), int(parts["number"])


def predates(text: str, series: dict[str, Any]) -> bool:
    """Returns true for a number of the old system: it has another format, is below `start`, or is
    older than the first period. `series` is the reply to GET /series/NAME."""
    if not (place := read(text, series["format"])):
        return True
    period, counter = place
    first = series["periods"][0]["period"] if series["periods"] else None
    return counter < int(series["start"]) or period < (first or "")
