"""Reads what a browser has printed. Needs poppler-utils."""

import re
import subprocess
import unicodedata


def printed_text(pdf: bytes) -> str:
    """Returns the text of all sheets, with single spaces and without ligatures."""
    text = subprocess.check_output(["pdftotext", "-layout", "-", "-"], input=pdf).decode()
    return " ".join(unicodedata.normalize("NFKC", text).split())


def is_dark_on_white(pdf: bytes, word: str) -> bool:
    """Examines the pixels of the word's first occurrence on the first sheet."""
    boxes = subprocess.check_output(["pdftotext", "-bbox", "-l", "1", "-", "-"], input=pdf).decode()
    found = re.search(rf'xMin="(\S+)" yMin="(\S+)" xMax="(\S+)" yMax="(\S+)">{word}<', boxes)
    assert found, f"the first sheet lacks {word!r}"
    left, top, right, bottom = (int(4 * float(points)) for points in found.groups())
    width, height = right - left, bottom - top
    crop = f"-x {left} -y {top} -W {width} -H {height}".split()
    image = subprocess.check_output(["pdftoppm", "-gray", "-r", "288", "-l", "1", *crop, "-"],
                                    input=pdf)
    pixels = image[-width * height:]
    return min(pixels) < 40 and max(pixels) > 250
