#!/usr/bin/python3
"""Checks that messages, comments and pages spell options like the help: --raft-port. The command
line also accepts --raft_port.

    option_spelling.py ROOT      prints each violation; exits with 1 if there is one"""

import re
import sys
from pathlib import Path

# The only sentence that explains both spellings.
EXPLAINS = "`--raft-port` is `--raft_port`"


def option_names(root):
    """Returns the names with several words from the table of options."""
    table = (root / "cli/options/option_table.h").read_text("utf-8")
    return re.findall(r'"([a-z]+_[a-z_]+)", (?:0|\'.\'), ', table)


def violations(root):
    """Returns PATH:LINE: OPTION for each option that is spelled with an underscore."""
    wrong = re.compile("--(?:" + "|".join(option_names(root)) + r")\b")
    pages = [root / "README.md", *root.glob("docs/**/*.md")]
    sources = [file for folder in root.iterdir()
               if folder.is_dir() and folder.name not in ("build", "tests", ".git")
               for file in folder.rglob("*") if file.suffix in (".cpp", ".h")]
    found = []
    for file in sorted(file for file in pages + sources if file.exists()):
        for number, line in enumerate(file.read_text("utf-8").splitlines(), 1):
            found += [f"{file.relative_to(root)}:{number}: {match[0]}"
                      for match in wrong.finditer(line.replace(EXPLAINS, ""))]
    return found


def main():
    """Checks the tree that is given as an argument."""
    found = violations(Path(sys.argv[1]).resolve())
    print("\n".join(found))
    sys.exit(1 if found else 0)


if __name__ == "__main__":
    main()
