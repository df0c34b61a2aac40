"""Runs today's tests of the manual on the pages and examples of a release."""

import io
import os
import re
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
from collections.abc import Iterable
from pathlib import Path
from typing import NamedTuple

import tomllib

from support.manual import Reader, case_name
from support.node import ROOT, TICKETD
from support.transcripts import steps

# What users have read or copied. They upgrade everything else.
RELEASED = ("README.md", "docs", "examples")


class Edit(NamedTuple):
    """Replaces a text in a released file, as the changelog's `step` tells users to."""

    step: str
    file: str
    old: str
    new: str


def files_of(commit: str) -> dict[str, bytes]:
    archive = subprocess.run(["git", "-C", ROOT, "archive", commit, *RELEASED],
                             stdout=subprocess.PIPE, check=False)
    if archive.returncode != 0:
        sys.exit(f"cannot read commit {commit}: in a shallow clone, run git fetch --unshallow")
    with tarfile.open(fileobj=io.BytesIO(archive.stdout)) as tar:
        return {each.name: file.read() for each in tar if (file := tar.extractfile(each))}


def sections(file: str, content: bytes) -> list[tuple[str, bytes]]:
    """Cuts a file before each `##` heading, and names those parts FILE#HEADING."""
    top, *parts = re.split(rb"(?m)^(?=## )", content)
    return [(file, top), *((f"{file}#{part.splitlines()[0][3:].decode()}", part) for part in parts)]


def upgrade_steps(changelog: str) -> list[str]:
    """Returns the steps in the newest entry of the changelog, each as one line without emphasis."""
    newest = changelog.split("\n## ")[1]
    section = newest.partition("\n### Before you upgrade\n")[2].partition("\n### ")[0]
    return [" ".join(each.replace("**", "").split())
            for each in re.split(r"(?m)^(?:-|\d+\.) ", section)[1:]]


class ReleasedManual:
    """`files` are those of the release, `changes` is the text of released/upgrade.toml, and
    `readers` are the tests besides manual_test.py."""

    def __init__(self, files: dict[str, bytes], changes: str, readers: Iterable[Reader]) -> None:
        tables = tomllib.loads(changes)
        self._files = files
        self._moved: dict[str, list[str]] = tables.pop("moved", {})
        new_pages = tables.pop("new", [])
        self.edits = [Edit(step["changelog"], file, old, new) for step in tables.pop("step", [])
                      for file, texts in step.get("edit", {}).items()
                      for old, new in texts.items()]
        assert not tables, f"unknown entries: {tables}"
        self.readers = [
            *(Reader(page, f"manual.Pages.{case_name(page)}")
              for page, text in self._placed([]).items()
              if page.endswith(".md") and steps(text.decode())),
            *(each for each in readers if each.page not in new_pages)]

    def wrong_entries(self, changelog: str) -> list[str]:
        """Returns the mistakes in released/upgrade.toml that show without running a page."""
        wrong = []
        listed = upgrade_steps(changelog)
        for edit in self.edits:
            if not edit.step or sum(each.startswith(edit.step) for each in listed) != 1:
                wrong.append(f'no single step of "Before you upgrade" begins with "{edit.step}"')
            if not edit.old or edit.old.encode() not in self._files.get(edit.file, b""):
                wrong.append(f'the released {edit.file} lacks the text "{edit.old}"')
        released = {*self._files, *(name for file, content in self._files.items()
                                    for name, _ in sections(file, content))}
        wrong += [f"{page} has not moved to {places}" for page, places in self._moved.items()
                  if page not in released or places in ([], [page])
                  or not all((ROOT / each).is_file() for each in places)]
        present = self._placed([])
        return wrong + [f"the release lacks {each.page}: add it to `moved` or `new`"
                        for each in self.readers if each.page not in present]

    def failure_of(self, case: str, without: Edit | None = None) -> str:
        """Runs a Reader.case after the upgrade steps. Returns its output if it fails, or else "".
        Skips the current test if the case is skipped."""
        file, _, name = case.partition(".")
        with tempfile.TemporaryDirectory(prefix="ticketd-test-") as directory:
            tree = Path(directory)
            self._fill(tree, [edit for edit in self.edits if edit != without])
            done = subprocess.run(
                ["setpriv", "--pdeathsig", "TERM", sys.executable, "-B",
                 tree / f"tests/process/{file}_test.py", name],
                env={**os.environ, "TICKETD": str(TICKETD), "TICKETD_TEST_MOVED_PAGES": "1"},
                stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                text=True, check=False)
        if skipped := re.search(r"(?m)\bskipped ['\"](.*)['\"]$", done.stdout):
            raise unittest.SkipTest(skipped[1])
        return "" if done.returncode == 0 else f"exit code {done.returncode}\n{done.stdout}"

    def is_needed(self, edit: Edit) -> bool:
        """Returns true if a case fails without the edit. For an example, it may be any case."""
        before, after = self._placed([]), self._placed([edit])
        readers = [each for each in self.readers
                   if before.get(each.page) != after.get(each.page)
                   or not edit.file.endswith(".md")]
        return any(self.failure_of(each.case, without=edit) for each in readers)

    def _placed(self, edits: list[Edit]) -> dict[str, bytes]:
        """Returns the edited files by the paths at which today's tests look for them."""
        placed: dict[str, bytes] = {}
        for file, content in self._files.items():
            for edit in edits:
                if edit.file == file:
                    content = content.replace(edit.old.encode(), edit.new.encode())
            for name, text in sections(file, content):
                for place in self._moved.get(name, self._moved.get(file, [file])):
                    placed[place] = placed.get(place, b"") + text
        return placed

    def _fill(self, tree: Path, edits: list[Edit]) -> None:
        """The tests are copied, because they find the pages from their own real path."""
        for part in ROOT.iterdir():
            if part.name not in (*RELEASED, "tests", ".git") and part.suffix != ".md":
                (tree / part.name).symlink_to(part)
        shutil.copytree(ROOT / "tests/process", tree / "tests/process")
        for place, content in self._placed(edits).items():
            (tree / place).parent.mkdir(parents=True, exist_ok=True)
            (tree / place).write_bytes(content)
            (tree / place).chmod(0o755)  # some examples are programs
        tree.chmod(0o755)  # PostgreSQL runs as another user
