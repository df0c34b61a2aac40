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
    # Set if seeds cannot find the bug: a process test's file, a scenario's file, or a unit test's
    # target.
    test: str = ""
    harness: tuple = ()  # ticketd-jepsen options that find the bug
    simulated: bool = True  # False if only ticketd-jepsen can find the bug
