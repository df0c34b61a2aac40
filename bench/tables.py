"""The output of the benchmarks: Markdown tables on standard output, progress on standard error."""

import argparse
import sys


def say(text: str) -> None:
    print(text, file=sys.stderr, flush=True)


def markdown(head: list[str], rows: list[list[str]]) -> list[str]:
    """Returns the lines of a table."""
    lines = [f"| {' | '.join(row)} |" for row in (head, *rows)]
    lines.insert(1, f"|{'---|' * len(head)}")
    return lines


def show(given: argparse.Namespace, title: str, head: list[str], rows: list[list[str]]) -> None:
    """Prints a table of bench/cost."""
    print(f"\n### {title}, over {given.cluster.protocol}\n", *markdown(head, rows), sep="\n",
          flush=True)
