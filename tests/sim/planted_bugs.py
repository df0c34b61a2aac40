#!/usr/bin/python3
"""Known bugs, many of them shipped by other Raft implementations, as small edits of our source.

scripts/planted-bugs compiles them into a copy. The source itself does not mention them. Each text
to replace must occur exactly once in its file, and an edit may only change the bodies of functions.
A test checks this, so the tables in bugs/ stay up to date.

Usage: planted_bugs.py list
       planted_bugs.py check
"""

import sys
from pathlib import Path

from bugs import (connections, elections, fences, lock_command, locks, machines, members, networks,
                  overload, redis, register, repair, replication, requests, series, store, tickets,
                  timestamps, tree, verification, wakeups)
from bugs.bug import Bug
from planted_switches import can_switch

ROOT = Path(__file__).resolve().parent.parent.parent
HINTS = ROOT / "tests" / "sim" / "bugs" / "hints"

SUBJECTS = (elections, fences, replication, members, store, requests, tickets, locks, series, tree,
            redis, connections, lock_command, verification, register, repair, machines, overload,
            networks, timestamps, wakeups)
BUGS = [bug for subject in SUBJECTS for bug in subject.BUGS]


def read_hints() -> dict[str, str]:
    """Returns the case to try first, by the name of the bug. An outdated hint only costs time."""
    lines = HINTS.read_text(encoding="utf-8").splitlines()
    return dict(line.split(": ", 1) for line in lines if not line.startswith("#"))


def write_hints(hints: dict[str, str]) -> None:
    lines = [f"{bug.name}: {hints[bug.name]}\n" for bug in BUGS if bug.name in hints]
    HINTS.write_text("# The case to try first for each bug. scripts/planted-bugs --record writes "
                     "this file.\n" + "".join(lines), encoding="utf-8")


def changed_files(bug: Bug) -> dict[str, str]:
    """Returns the text of each file that the bug edits, with the bug in it."""
    texts = {edit.path: (ROOT / edit.path).read_text(encoding="utf-8") for edit in bug.edits}
    for edit in bug.edits:
        texts[edit.path] = texts[edit.path].replace(edit.old, edit.new)
    return texts


def misfits(bugs: list[Bug]) -> list[str]:
    """Returns the errors in the descriptions of the bugs."""
    names = [bug.name for bug in bugs]
    found = [f"duplicate bug {name}" for name in sorted(set(names)) if names.count(name) > 1]
    name_by_code: dict[tuple[str, ...], str] = {}
    for bug in bugs:
        for edit in bug.edits:
            count = (ROOT / edit.path).read_text(encoding="utf-8").count(edit.old)
            if count != 1:
                found.append(f"{bug.name}: its text occurs {count} times in {edit.path}")
        texts = changed_files(bug)
        found += [f"{bug.name}: it changes {path} outside the body of a function"
                  for path, text in texts.items()
                  if not can_switch((ROOT / path).read_text(encoding="utf-8"), text)]
        code = tuple("".join(text.split()) for _, text in sorted(texts.items()))
        if name_by_code.setdefault(code, bug.name) != bug.name:
            found.append(f"{bug.name} makes the same change as {name_by_code[code]}")
        if "/" in bug.test and not (ROOT / bug.test).exists():
            found.append(f"{bug.name}: its test {bug.test} does not exist")
    return found


def main(arguments: list[str]) -> int:
    match arguments:
        case ["list"]:
            print("\n".join(bug.name for bug in BUGS))
        case ["check"]:
            errors = misfits(BUGS)
            print("\n".join(errors))
            return 1 if errors else 0
        case _:
            print(__doc__, file=sys.stderr)
            return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
