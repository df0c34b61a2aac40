"""Reads the printed numbers of a series."""

import re
from typing import Any

_PARTS = {"period": ".+?", "year": r"\d{4}", "yy": r"\d\d", "month": r"\d\d", "day": r"\d\d"}


def continues(text: str, earlier: str) -> bool:
    """Returns true if the texts are equal, or differ only in one number that has grown."""
    ours, theirs = (re.split("([0-9]+)", each) for each in (text, earlier))
    changes = [pair for pair in zip(ours, theirs) if pair[0] != pair[1]]
    return ours[::2] == theirs[::2] and len(changes) <= 1 and all(
        int(new) > int(old) for new, old in changes)


def predates(text: str, series: dict[str, Any]) -> bool:
    """Returns true for a number of the old system: it has another format, is below `start`, or is
    older than the first period. `series` is the reply to GET /series/NAME."""
    names = []

    def pattern_of(piece: re.Match[str]) -> str:
        if not piece[1]:
            return re.escape(piece[0])
        names.append(piece[1])
        return f"({_PARTS[piece[1]]})" if piece[1] in _PARTS else rf"(\d{{{piece[2] or 1},}})"

    match = re.fullmatch(re.sub(r"\{(\w+)(?::(\d+))?}|\W", pattern_of, series["format"]), text)
    if not match:
        return True
    parts = dict(zip(names, match.groups()))
    year = parts.get("year") or f"20{parts.get('yy')}"
    period = parts.get("period") or f"{year}-{parts.get('month')}-{parts.get('day')}"
    first = series["periods"][0]["period"] if series["periods"] else None
    return int(parts["number"]) < int(series["start"]) or period < (first or "")
