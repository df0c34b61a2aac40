"""Compares the help of a release with today's."""

import re
from collections.abc import Iterable
from typing import NamedTuple


class Entry(NamedTuple):
    """A command, an option, a heading or a paragraph."""

    syntax: str  # such as "-s, --db-size MB". Empty for headings and paragraphs
    words: list[str]  # a default in brackets is one word


def entries(lines: Iterable[str]) -> list[Entry]:
    found = []
    for part in re.split(r"\n\n|\n(?= {2,6}\S)", "\n".join(lines)):
        syntax = re.match(r" +(.+?)(?:  |\n|$)", part)
        found.append(Entry(syntax[1] if syntax else "",
                           re.findall(r"\[[^]]*]|[\w-]+", " ".join(part.split()))))
    return found


def extends(old: Entry, new: Entry) -> bool:
    remaining = iter(new.words)
    return old.syntax == new.syntax and all(word in remaining for word in old.words)


def has_only_grown(old: Iterable[str], new: Iterable[str]) -> bool:
    """Returns true if the new lines have all old entries, and each of these all its old words, in
    the same order. So a mention in another entry does not hide that an option is gone."""
    remaining = iter(entries(new))
    return all(any(extends(entry, each) for each in remaining) for entry in entries(old))
