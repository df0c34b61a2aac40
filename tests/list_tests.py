"""Lists the tests of a folder for CTest: one for each tier of each *_test.py.

A file sets its labels with a comment, such as "# ctest: usual sanitizers". These are:

    usual, long   its tier, unless that is `gate`. process/support/tiers.py moves single cases
    sanitizers    it also runs in the builds with sanitizers
    threads       likewise, and `scripts/test --all` runs it with the thread sanitizer
    alone         it loads the machine or needs it, so no other test runs at the same time
    slow          it starts early, so that it does not run alone at the end
    harness       it needs ticketd-jepsen
    benchmarks    it needs the programs of bench/
"""

import argparse
import re
import sys
from collections.abc import Iterator
from pathlib import Path

TIERS = {"usual", "long"}
LABELS = {*TIERS, "sanitizers", "threads", "alone", "slow", "harness", "benchmarks"}


def lines_of(path: Path, seeded: str, sanitizer: str) -> Iterator[str]:
    """Yields "NAME TIER TIERS LABELS IS_SERIAL COST PATH" for each test of a file."""
    text = path.read_text("utf-8")
    labels = set(" ".join(re.findall(r"(?m)^# ctest:(.*)", text)).split())
    if not labels <= LABELS or TIERS <= labels:
        sys.exit(f"{path}: give at most one tier, and only the labels that {__file__} lists")
    if sanitizer and not labels & {"sanitizers", "threads"}:
        return
    (own,) = labels & TIERS or {"gate"}
    tiers = list(dict.fromkeys([own, *re.findall(r'\btier\("(gate|long)"\)', text)]))
    others = sorted(labels - {own}) + (["seeded"] if re.search(seeded, text) else [])
    # The address sanitizer has long timeouts anyway. The thread sanitizer slows nodes tenfold.
    is_serial = "thread" in sanitizer if sanitizer else "alone" in labels
    for tier in tiers:
        name = path.name.removesuffix("_test.py") + ("" if tier == own else f"_{tier}")
        yield (f"{name} {tier} {','.join(tiers)} {';'.join([tier, *others])} {int(is_serial)} "
               f"{100 * ('slow' in labels)} {path}")


def main() -> None:
    parser = argparse.ArgumentParser()
    parser.add_argument("folder", type=Path)
    parser.add_argument("--seeded", required=True, help="matches a file that asks for a seed")
    parser.add_argument("--sanitizer", required=True, help="empty in a build without one")
    given = parser.parse_args()
    for path in sorted(given.folder.glob("*_test.py")):
        for line in lines_of(path, given.seeded, given.sanitizer):
            print(line)


if __name__ == "__main__":
    main()
