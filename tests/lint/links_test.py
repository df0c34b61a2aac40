#!/usr/bin/python3
"""links.py reports faults of every kind, and accepts valid pages."""

import tempfile
import unittest
from pathlib import Path

import links

PAGE = """# Running

## Data, `--path` and [size](a.md)

<a id="old"></a>
<!--
# Hidden
-->
```
# Comment <a id="code"></a>
```
"""
README = "[run](docs/run.md)"
TREE = {"README.md": README, "docs/run.md": PAGE, "docs/a.md": ""}
HEADER = "| a | b |\n|---|---|\n"


class Links(unittest.TestCase):
    """Each test changes the tree above."""

    def tree_with(self, path: str, text: str) -> Path:
        # pylint: disable-next=consider-using-with
        root = Path(self.enterContext(tempfile.TemporaryDirectory())).resolve()
        for name, content in {**TREE, path: text}.items():
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            (root / name).write_text(content, encoding="utf-8")
        return root

    def assert_fault(self, fault: str, text: str, path: str = "docs/a.md") -> None:
        found = links.violations(self.tree_with(path, text))
        self.assertEqual(1, len(found), (text, found))
        self.assertIn(f"{path}:{fault}", found[0])

    def test_links_and_images_need_their_files(self) -> None:
        for text in ("[its\npage](gone.md)", "![b](gone.svg)", 'a <img src="gone.png">',
                     "[b][c]\n\n[c]: gone.md", '[b](gone.md "title")'):
            self.assert_fault("3: missing file", f"\n\n{text}")
        self.assert_fault("3: missing file", f"{README}\n\n[b](run.md#running)", "README.md")

    def test_links_need_an_anchor_that_is_rendered(self) -> None:
        for link in ("#gone", "run.md#gone", "run.md#hidden", "run.md#comment", "run.md#code"):
            self.assert_fault("1: missing anchor", f"[b]({link})")

    def test_comments_and_messages_are_checked(self) -> None:
        self.assert_fault("2: missing file", "\n// See docs/gone.md.", "net/a.cpp")
        self.assert_fault("1: missing file", "// See docs/internals/gone.md.", "net/a.cpp")
        self.assert_fault("1: missing anchor", '"see docs/run.md#gone"', "tests/net/a.cpp")

    def test_libraries_sql_and_transcripts_are_checked(self) -> None:
        for path in ("clients/a.sql", "clients/a.go", "clients/A.java", "docs/a.md"):
            self.assert_fault("1: missing file", "See docs/gone.md.", path)

    def test_a_quoted_heading_needs_its_anchor(self) -> None:
        for text in ('// See "%s" in docs/run.md.', '# See docs/run.md, "%s".',
                     '// See "%s"\n// in\n// docs/run.md.', '"see \\"%s\\" in "\n  "docs/run.md"'):
            self.assert_fault("1: missing anchor run.md#gone", text % "Gone", "net/a.cpp")
            valid = text % "Data, --path and\n// size"
            self.assertEqual([], links.violations(self.tree_with("net/a.cpp", valid)))

    def test_a_page_without_its_path_is_reported(self) -> None:
        for name in ("run.md", "ids/run.md"):
            self.assert_fault("1: write the whole path", f'"see {name}"', "net/a.cpp")

    def test_a_link_that_is_not_rendered_is_reported(self) -> None:
        for text in ("[b](run.md#two words)", "[b](run.md", "[b][undefined]"):
            self.assert_fault("1: a link is shown as text", text)

    def test_rows_that_lose_or_lack_cells_are_reported(self) -> None:
        for row in ("| 1 |", "| 1 | 2 | 3 |", "| `1|2` | 3 |", "| 1 | 2 | 3", "1 | 2 | 3 |",
                    "The next paragraph."):
            self.assert_fault("3: this row needs 2 cells", HEADER + row)

    def test_rows_that_are_not_rendered_are_reported(self) -> None:
        self.assert_fault("4: a table is shown as text", HEADER + "\n| `1` | 2 |")
        for text in ("| a | b |\n|---|", "- Text | a | b | |---|---| | 1 | 2 |"):
            self.assert_fault("1: a table is shown as text", text)

    def test_repeated_anchors_are_reported(self) -> None:
        for text in ("# A\n## `a`", '# A\n<a id="a"></a>'):
            self.assert_fault("2: repeated anchor #a", text)

    def test_a_page_that_only_links_to_itself_is_reported(self) -> None:
        self.assert_fault("1: no links lead here", "[b](b.md)", "docs/ids/b.md")

    def test_valid_links_and_tables_are_accepted(self) -> None:
        text = ("# A\n[b](run.md#data---path-and-size) [c](#a) [d](https://a.example/b.md#c)\n"
                "[e](../docs) [f](run.md#old) `[g](gone.md)`\n\n    | a diagram |\n\n"
                f"{HEADER}| `1\\|2` | |\n\n1. Step\n\n   | a |\n   |---|\n   | 1 |\n")
        for path, content in (("docs/a.md", text), ("net/a.h", "// See docs/run.md#running.")):
            self.assertEqual([], links.violations(self.tree_with(path, content)))


if __name__ == "__main__":
    unittest.main()
