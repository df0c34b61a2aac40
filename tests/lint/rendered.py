"""Reads a Markdown page as GitHub shows it, with GitHub's own renderer."""

import re
import subprocess
from html.parser import HTMLParser

RENDERER = "cmark-gfm"
HEADINGS = {f"h{level}" for level in range(1, 7)}


def anchor_of(heading: str) -> str:
    return re.sub(r"[^\w\- ]", "", heading.lower()).replace(" ", "-")


class Page(HTMLParser):  # pylint: disable=too-many-instance-attributes
    """The anchors and links of a page, and its faults. Each link and each fault comes with the
    first line of its paragraph or row."""

    def __init__(self, text: str) -> None:
        super().__init__()
        self.anchors: list[str] = []
        self.links: list[tuple[int, str]] = []
        self.faults: list[tuple[int, str]] = []
        self._source = text.split("\n")
        self._line = 1
        self._cells = 0
        self._is_code = False
        self._text = ""  # of the current block
        self._prose = ""  # the same without code
        self.feed(subprocess.run([RENDERER, "--extension", "table", "--sourcepos", "--unsafe"],
                                 input=text, encoding="utf-8", stdout=subprocess.PIPE,
                                 check=True).stdout)
        self.close()
        self._end_block()

    def handle_starttag(self, tag, attrs) -> None:
        values = dict(attrs)
        if position := values.get("data-sourcepos"):
            self._end_block()
            self._line = int(position.partition(":")[0])
            self._cells += tag == "td"
        self._is_code |= tag == "code"
        self.links += [(self._line, values[name]) for name in ("href", "src") if name in values]
        if "id" in values:
            self._add_anchor(values["id"])

    def handle_data(self, data) -> None:
        self._text += data
        self._prose += "code" if self._is_code else data

    def handle_endtag(self, tag) -> None:
        if tag == "code":
            self._is_code = False
        elif tag in HEADINGS:
            self._add_anchor(anchor_of(self._text))
        elif tag == "tr" and self._cells:
            self._end_row()

    def _add_anchor(self, anchor: str) -> None:
        # GitHub numbers repeated headings, so their addresses would change with their order.
        if anchor in self.anchors:
            self.faults.append((self._line, f"repeated anchor #{anchor}"))
        self.anchors.append(anchor)

    def _end_row(self) -> None:
        # The renderer silently drops or adds cells until the row is as wide as the header.
        parts = re.split(r"(?<!\\)\|", self._source[self._line - 1].strip("> "))
        if parts[0] or parts[-1] or len(parts[1:-1]) != self._cells:
            self.faults.append((self._line, f"this row needs {self._cells} cells between bars"))
        self._cells = 0

    def _end_block(self) -> None:
        if re.search(r"^ *\|.*\||\| *:?---", self._prose, re.MULTILINE):
            self.faults.append((self._line, "a table is shown as text"))
        if re.search(r"\][(\[]", self._prose):
            self.faults.append((self._line, "a link is shown as text"))
        self._text = self._prose = ""
