"""Lets single cases run in another tier than their file. See docs/internals/testing.md."""

from collections.abc import Callable
from typing import Literal, TypeVar

Marked = TypeVar("Marked")


def tier(name: Literal["gate", "long"]) -> Callable[[Marked], Marked]:
    """Marks a case or a class. tests/list_tests.py finds the call in a file, and adds the test
    FILE_gate or FILE_long for these cases. A file that you start by hand runs all of its cases."""
    def mark(case: Marked) -> Marked:
        setattr(case, "tier", name)
        return case
    return mark
