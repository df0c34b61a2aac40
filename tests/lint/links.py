#!/usr/bin/python3
"""Checks the tables and links of all pages, mentions of pages in code, and released addresses.

    links.py ROOT    prints each fault; exits with 1 if there is one"""

import re
import shutil
import sys
from collections.abc import Iterator
from pathlib import Path
from urllib.parse import unquote, urlsplit

from rendered import RENDERER, Page

SOURCES = {".cpp", ".h", ".py", ".yaml", ".yml", ".txt", ".in", ".conf", ".service", ".json", ".js",
           ".ts", ""}
# The addresses that a released program, library, chart or alert shows to users, as a link or as a
# quoted heading. Has the path of each page, followed by its anchors.
RELEASED = "tests/lint/released_addresses.txt"


def manual(root: Path) -> list[Path]:
    return [*sorted(root.glob("*.md")), *sorted(root.glob("docs/**/*.md"))]


def links_of(file: Path, page: Page) -> Iterator[tuple[int, Path, str]]:
    """Yields the line, the target and the anchor of each link or image within the repository."""
    for line, link in page.links:
        url = urlsplit(link)
        if not url.scheme:
            target = file.parent / unquote(url.path) if url.path else file
            yield line, target.resolve(), unquote(url.fragment)


def mentions(root: Path) -> Iterator[tuple[Path, int, Path, str]]:
    """Yields the file, the line, the target and the anchor of each mention of a page in code."""
    # Skips tests/lint, whose tests contain broken links.
    sources = [file for folder in [*root.iterdir(), *root.glob("tests/*")]
               if folder.is_dir() and folder.name not in ("build", "docs", "tests", "lint", ".git")
               for file in folder.rglob("*") if file.suffix in SOURCES and file.is_file()]
    for file in sources:
        text = file.read_text("utf-8", errors="replace")
        for link in re.finditer(r"\b(docs/[\w/-]+\.md)\b#?([\w-]*)", text):
            yield file, text.count("\n", 0, link.start()) + 1, root / link[1], link[2]


def released(root: Path) -> Iterator[tuple[int, Path, str]]:
    """Yields the line, the page and the anchor of each released address."""
    page = root
    for line, text in enumerate((root / RELEASED).read_text("utf-8").splitlines(), 1):
        if text.startswith(" "):
            yield from ((line, page, anchor) for anchor in text.split())
        else:
            page = root / text
            yield line, page, ""


def reachable(start: Path, pages: dict[Path, Page]) -> set[Path]:
    reached, waiting = set(), [start]
    while waiting:
        file = waiting.pop()
        if file in pages and file not in reached:
            reached.add(file)
            waiting += [target / "README.md" if target.is_dir() else target
                        for _, target, _ in links_of(file, pages[file])]
    return reached


def violations(root: Path, is_installed: bool = False) -> list[str]:
    """Returns PATH:LINE: TEXT for each fault. An installed manual has no released addresses."""
    root = root.resolve()
    pages = {file: Page(file.read_text("utf-8"))
             for file in {*manual(root), *root.glob("tests/*/*.md")}}
    found = [(file, *fault) for file, page in pages.items() for fault in page.faults]
    links = [(file, *link) for file, page in pages.items() for link in links_of(file, page)]
    if not is_installed:
        links += [(root / RELEASED, *address) for address in released(root)]
    for file, line, target, anchor in [*links, *mentions(root)]:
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
