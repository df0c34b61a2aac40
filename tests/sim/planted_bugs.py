#!/usr/bin/python3
"""Known bugs, many of them shipped by other Raft implementations, as small edits of our source.

The build option TICKETD_PLANTED_BUG compiles one of them in. The source itself does not mention
them. Each text to replace must occur exactly once in its file. A test checks this, so the tables in
bugs/ stay up to date.

Usage: planted_bugs.py list
       planted_bugs.py check
       planted_bugs.py plant NAME|none DIRECTORY
"""

import sys
from pathlib import Path

from bugs import (blind_spots, counter, founding, lock, lock_routes, node, process, raft, series,
                  states, tree, unforeseen)

ROOT = Path(__file__).resolve().parent.parent.parent

# The simulator finds the bugs in BUGS. Each bug in TESTED_BUGS names the test that finds it.
# ALL_BUGS also includes the bugs that ticketd-jepsen finds.
BUGS = (raft.BUGS + node.BUGS + tree.BUGS + lock.BUGS + series.BUGS + states.BUGS + counter.BUGS
        + founding.BUGS + blind_spots.BUGS + unforeseen.BUGS)
TESTED_BUGS = process.BUGS + unforeseen.TESTED_BUGS
ALL_BUGS = BUGS + TESTED_BUGS + tree.FRONT_END_BUGS + lock_routes.FRONT_END_BUGS


def misfits():
    """Returns the errors in the tables, one per line."""
    names = [bug.name for bug in ALL_BUGS]
    found = [f"duplicate bug {name}" for name in sorted(set(names)) if names.count(name) > 1]
    for bug in ALL_BUGS:
        for edit in bug.edits:
            count = (ROOT / edit.path).read_text(encoding="utf-8").count(edit.old)
            if count != 1:
                found.append(f"{bug.name}: its text occurs {count} times in {edit.path}")
    return found


def plant(name, directory):
    """Copies every file that any bug edits into the directory, and plants the named bug there.
    Leaves unchanged copies untouched, so that switching bugs recompiles few files."""
    chosen = [bug for bug in ALL_BUGS if bug.name == name]
    if not chosen and name != "none":
        names = ", ".join(bug.name for bug in ALL_BUGS)
        sys.exit(f"unknown bug {name}; the bugs are: {names}")
    texts = {edit.path: (ROOT / edit.path).read_text(encoding="utf-8")
             for bug in ALL_BUGS for edit in bug.edits}
    for bug in chosen:
        for edit in bug.edits:
            if texts[edit.path].count(edit.old) != 1:
                sys.exit(f"{name} no longer fits {edit.path}")
            texts[edit.path] = texts[edit.path].replace(edit.old, edit.new)
    for path, text in texts.items():
        copy = Path(directory) / path
        if not copy.exists() or copy.read_text(encoding="utf-8") != text:
            copy.parent.mkdir(parents=True, exist_ok=True)
            copy.write_text(text, encoding="utf-8")


def main(arguments):
    match arguments:
        case ["list"]:
            print("\n".join(bug.name for bug in ALL_BUGS))
        case ["check"]:
            print("\n".join(misfits()))
            return 1 if misfits() else 0
        case ["plant", name, directory]:
            plant(name, directory)
        case _:
            print(__doc__, file=sys.stderr)
            return 2
    return 0


if __name__ == "__main__":
    sys.exit(main(sys.argv[1:]))
