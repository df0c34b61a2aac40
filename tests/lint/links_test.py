#!/usr/bin/python3
"""links.py reports broken links of every kind, and accepts valid ones."""

import tempfile
import unittest
from pathlib import Path

import links

PAGE = """# Running

## Data, `--path` and size
"""


class Links(unittest.TestCase):
    """Each test checks a tree with the page above and one more file."""

    def violations_of(self, path: str, text: str) -> list[str]:
        """Returns the broken links in a file with this text."""
        with tempfile.TemporaryDirectory() as directory:
            root = Path(directory).resolve()
            for name, content in (("docs/run.md", PAGE), (path, text)):
                (root / name).parent.mkdir(parents=True, exist_ok=True)
                (root / name).write_text(content, encoding="utf-8")
            return links.violations(root)

    def test_links_to_a_missing_page_or_heading_are_reported(self) -> None:
        """In a page, in the README, in a comment and in a message."""
        for path, text in (("docs/a.md", "\n[its\npage](gone.md)"), ("docs/a.md", "\n\n[b](#gone)"),
                           ("docs/a.md", "\n\n[b](run.md#gone)"),
                           ("README.md", "\n\n[b](run.md#running)"),
                           ("net/a.cpp", "\n\n// See docs/gone.md."),
                           ("net/a.cpp", "\n\n// See docs/internals/gone.md."),
                           ("tests/net/a.cpp", '\n\n"see docs/run.md#gone"')):
            with self.subTest(path=path, text=text):
                found = self.violations_of(path, text)
                self.assertEqual(1, len(found), found)
                self.assertTrue(found[0].startswith(f"{path}:3: "), found)

    def test_valid_links_are_accepted(self) -> None:
        """Links to pages, headings and other sites."""
        text = ("# A\n[b](run.md#data---path-and-size) [c](#a) [d](https://a.example/b.md#c)\n"
                "[e](../docs)")
        self.assertEqual([], self.violations_of("docs/a.md", text + "\n[f](run.md)"))
        self.assertEqual([], self.violations_of("net/a.h", "// See docs/run.md#running."))


if __name__ == "__main__":
    unittest.main()
