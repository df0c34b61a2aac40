"""The description of a planted bug."""

from typing import NamedTuple


class Edit(NamedTuple):
    path: str
    old: str  # occurs exactly once in the file
    new: str


class Bug(NamedTuple):
    name: str
    what: str
    edits: tuple[Edit, ...]
    options: tuple[str, ...] = ()  # ticketd-sim options that find the bug
    # Set if seeds rarely or never find the bug: a process test's file, a scenario's file, or a unit
    # test's target.
    test: str = ""
    harness: tuple[str, ...] = ()  # ticketd-jepsen options that find the bug
    simulated: bool = True  # False if only ticketd-jepsen can find the bug

    @property
    def finder(self) -> str:
        """Returns "seeds", "harness", or the test that must find the bug."""
        return self.test or ("seeds" if self.simulated else "harness")
