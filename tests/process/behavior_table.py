#!/usr/bin/python3
"""Runs the table of the libraries' behavior, and prints it in Markdown.

Usage: behavior_table.py [SUBJECT...]     such as: locks ids
"""

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support.behavior import LANGUAGES

FILES = {file.stem.removeprefix("behavior_").removesuffix("_test"): file
         for file in sorted(Path(__file__).parent.glob("behavior_*_test.py"))}


def run(subject):
    return subprocess.run([FILES[subject]], capture_output=True, text=True, check=False)


def main():
    subjects = sys.argv[1:] or [*FILES]
    if not FILES.keys() >= set(subjects):
        sys.exit(f"{__doc__}The subjects are: {' '.join(FILES)}")
    has_failed = False
    with ThreadPoolExecutor(3) as pool:
        for subject, done in zip(subjects, pool.map(run, subjects)):
            columns = [subject.replace("_", " ").capitalize(), *LANGUAGES.values(), "Also"]
            print(f"| {' | '.join(columns)} |", "|---" * len(columns) + "|",
                  *(line for line in done.stdout.splitlines() if line.startswith("| ")), "",
                  sep="\n", flush=True)
            if done.returncode != 0:
                has_failed = True
                print(done.stderr, file=sys.stderr)
    sys.exit(has_failed)


if __name__ == "__main__":
    main()
