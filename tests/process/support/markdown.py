"""Reads the tables of the documentation, so that tests can compare them with the program."""

import re

from support.node import ROOT


def joined(*pages):
    return "".join((ROOT / page).read_text("utf-8") for page in pages)


def rows(page, heading=None):
    """Returns the cells of each row in the tables of a page, without their headers. A heading such
    as "## Limits" selects the tables between it and the next heading."""
    text = (ROOT / page).read_text("utf-8")
    if heading:
        text = text.partition(f"\n{heading}\n")[2].partition("\n#")[0]
    bodies = re.findall(r"^\|---.*\n((?:\|.*\n)*)", text, re.MULTILINE)
    return [[cell.strip().replace(r"\|", "|") for cell in re.split(r"(?<!\\)\|", line)[1:-1]]
            for body in bodies for line in body.splitlines()]


def names(cell):
    """Returns everything that is between backticks."""
    return re.findall("`(.*?)`", cell)
