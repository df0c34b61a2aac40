#!/usr/bin/python3
"""Checks the tables and links of all pages, and the pages and headings that code names.

    links.py ROOT    prints each fault; exits with 1 if there is one"""

import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

from rendered import RENDERER, Page, anchor_of

SOURCES = {".cpp", ".h", ".py", ".yaml", ".yml", ".txt", ".in", ".conf", ".service", ".json", ".js",
           ".mjs", ".ts", ".go", ".java", ".php", ".sql", ".tpl", ""}
# What may stand between two words if a comment or a string goes on in the next line.
GAP = r'(?: |"?\n *(?:f?"|//+|#|\*|--)? *)+'
HEADING = r'\\?"(\w[^"\\]*)\\?"'
# A page, perhaps with an anchor, or with a quoted heading before or after it.
MENTION = re.compile(rf"(?:{HEADING}{GAP}in{GAP})?\b(docs/[\w/-]+\.md)\b"
                     rf"(?:#([\w-]+)|,{GAP}{HEADING})?")
BARE_NAME = re.compile(r"(?<![\w/.-])(?!docs/)[a-z][\w/-]*\.md\b")


def manual(root: Path) -> list[Path]:
    return [page for pattern in ("*.md", "docs/**/*.md", "examples/**/*.md")
            for page in sorted(root.glob(pattern))]


def links_of(file: Path, page: Page) -> Iterator[tuple[int, Path, str]]:
    """Yields the line, the target and the anchor of each link or image within the repository."""
    for line, link in page.links:
        url = urlsplit(link)
        if not url.scheme:
            target = file.parent / unquote(url.path) if url.path else file
            yield line, target.resolve(), unquote(url.fragment)


def sources(root: Path) -> list[Path]:
    # Skips tests/lint, whose tests contain broken links.
    return [file for folder in [*root.iterdir(), *root.glob("tests/*")]
            if folder.is_dir() and folder.name not in ("build", "docs", "tests", "lint", ".git")
            for file in folder.rglob("*") if file.suffix in SOURCES and file.is_file()]


def found_in(file: Path, pattern: re.Pattern[str]) -> Iterator[tuple[int, re.Match[str]]]:
    text = file.read_text("utf-8", errors="replace")
    if ".md" in text:
        for match in pattern.finditer(text):
            yield text.count("\n", 0, match.start()) + 1, match


def mentions(root: Path, file: Path) -> Iterator[tuple[int, Path, str]]:
    """Yields the line, the target and the anchor of each page that the file names by its path."""
    for line, match in found_in(file, MENTION):
        before, page, anchor, after = match.groups("")
        yield line, root / page, anchor or anchor_of(re.sub(GAP, " ", before or after))


def reachable(start: Path, pages: dict[Path, Page]) -> set[Path]:
    reached, waiting = set(), [start]
    while waiting:
        file = waiting.pop()
        if file in pages and file not in reached:
            reached.add(file)
            waiting += [target / "README.md" if target.is_dir() else target
                        for _, target, _ in links_of(file, pages[file])]
    return reached


def violations(root: Path) -> list[str]:
    """Returns PATH:LINE: TEXT for each fault."""
    root = root.resolve()
    pages = {file: Page(file.read_text("utf-8"))
             for file in {*manual(root), *root.glob("tests/*/*.md")}}
    found = [(file, *fault) for file, page in pages.items() for fault in page.faults]
    links = [(file, *link) for file, page in pages.items() for link in links_of(file, page)]
    code = sources(root)
    links += [(file, *link) for file in [*code, *manual(root)] for link in mentions(root, file)]
    # Tests make up such names.
    found += [(file, line, f"write the whole path of {match[0]}, beginning with docs/")
              for file in code if not file.is_relative_to(root / "tests")
              for line, match in found_in(file, BARE_NAME)]
    for file, line, target, anchor in links:
        if not target.exists():
            found.append((file, line, f"missing file {target}"))
        elif anchor and (target not in pages or anchor not in pages[target].anchors):
            found.append((file, line, f"missing anchor {target.name}#{anchor}"))
    found += [(file, 1, "no links lead here from the README")
              for file in set(manual(root)) - reachable(root / "README.md", pages)]
    return [f"{file.relative_to(root)}:{line}: {text}" for file, line, text in sorted(set(found))]


def main() -> None:
    if not shutil.which(RENDERER):
        sys.exit(f"this check needs {RENDERER}: run scripts/setup")
    match sys.argv[1:]:
        case [root]:
            sys.exit("\n".join(violations(Path(root))) or None)
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    main()
