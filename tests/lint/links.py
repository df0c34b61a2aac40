#!/usr/bin/python3
"""Checks that links between pages, and mentions of pages in code, lead to an existing heading.

    links.py ROOT      prints each broken link; exits with 1 if there is one"""

import re
import sys
from pathlib import Path

SOURCES = {".cpp", ".h", ".py", ".yaml", ".yml", ".txt", ".in", ".conf", ".service", ""}


def anchors(page: Path) -> set[str]:
    """The anchors that GitHub creates for the headings of a page, except for repeated headings."""
    text = re.sub(r"^```.*?^```", "", page.read_text("utf-8"), flags=re.M | re.S)
    return {re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")
            for heading in re.findall(r"^#+ (.+)$", text, re.M)}


def is_broken(target: Path, anchor: str) -> bool:
    """Returns True if the file or the heading is missing."""
    return not target.exists() or (anchor != "" and anchor not in anchors(target))


def violations(root: Path) -> list[str]:
    """Returns PATH:LINE: TARGET for each broken link."""
    found = []
    pages = [*root.glob("*.md"), *root.glob("docs/**/*.md"), *root.glob("tests/*/*.md")]
    # Skips tests/lint, whose tests contain broken links.
    sources = [file for folder in [*root.iterdir(), *root.glob("tests/*")]
               if folder.is_dir() and folder.name not in ("build", "docs", "tests", "lint", ".git")
               for file in folder.rglob("*") if file.suffix in SOURCES and file.is_file()]
    for file in sorted(pages + sources):
        text = file.read_text("utf-8", errors="replace")
        if file.suffix == ".md":
            links, base = re.finditer(r"\]\((?!\w+:)([^)#\s]*)#?([^)\s]*)\)", text), file.parent
        else:
            links, base = re.finditer(r"\b(docs/[\w/-]+\.md)\b#?([\w-]*)", text), root
        for link in links:
            target = base / link[1] if link[1] else file
            if is_broken(target, link[2]):
                line = text.count("\n", 0, link.start()) + 1
                found.append(f"{file.relative_to(root)}:{line}: {link[0].strip(']()')}")
    return found


if __name__ == "__main__":
    sys.exit("\n".join(violations(Path(sys.argv[1]).resolve())) or None)
