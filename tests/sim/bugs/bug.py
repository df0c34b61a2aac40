"""The description of a planted bug."""

from typing import NamedTuple


class Edit(NamedTuple):
    path: str
    old: str  # occurs exactly once in the file
    new: str


class Bug(NamedTuple):
    name: str
    what: str
    edits: tuple
    options: tuple = ()  # ticketd-sim options that find the bug
