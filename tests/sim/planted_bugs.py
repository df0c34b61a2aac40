#!/usr/bin/python3
"""Known bugs, many of them shipped by other Raft implementations, as small edits of our source.

scripts/planted-bugs compiles them in, one at a time. The source itself does not mention them. Each
text to replace must occur exactly once in its file. A test checks this, so the tables in bugs/ stay
up to date.

Usage: planted_bugs.py list
       planted_bugs.py check
"""

import sys
from pathlib import Path

from bugs import (connections, elections, lock_command, locks, machines, members, networks,
                  overload, redis, register, repair, replication, requests, series, store, tickets,
                  tree, verification)

ROOT = Path(__file__).resolve().parent.parent.parent

SUBJECTS = (elections, replication, members, store, requests, tickets, locks, series, tree, redis,
            connections, lock_command, verification, register, repair, machines, overload, networks)
BUGS = [bug for subject in SUBJECTS for bug in subject.BUGS]


def changed_files(bug):
    """Returns the text of each file that the bug edits, with the bug in it."""
    texts = {edit.path: (ROOT / edit.path).read_text(encoding="utf-8") for edit in bug.edits}
    for edit in bug.edits:
        texts[edit.path] = texts[edit.path].replace(edit.old, edit.new)
    return texts


def misfits():
    """Returns the errors in the tables, one per line."""
    names = [bug.name for bug in BUGS]
    found = [f"duplicate bug {name}" for name in sorted(set(names)) if names.count(name) > 1]
    name_by_code = {}
    for bug in BUGS:
        for edit in bug.edits:
            count = (ROOT / edit.path).read_text(encoding="utf-8").count(edit.old)
            if count != 1:
                found.append(f"{bug.name}: its text occurs {count} times in {edit.path}")
        code = tuple("".join(text.split()) for _, text in sorted(changed_files(bug).items()))
        if name_by_code.setdefault(code, bug.name) != bug.name:
            found.append(f"{bug.name} makes the same change as {name_by_code[code]}")
        if "/" in bug.test and not (ROOT / bug.test).exists():
            found.append(f"{bug.name}: its test {bug.test} does not exist")
    return found


def main(arguments):
    match arguments:
        case ["list"]:
            print("\n".join(bug.name for bug in BUGS))
        case ["check"]:
            print("\n".join(misfits()))
            return 1 if misfits() else 0
        case _:
            print(__doc__, file=sys.stderr)
            return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
