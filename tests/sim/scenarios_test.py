#!/usr/bin/python3
"""Runs all scenarios, and checks that the documentation has their number.

Usage: scenarios_test.py EXECUTABLE FOLDER DOCUMENT
"""

import re
import subprocess
import sys
import tempfile
from pathlib import Path

HEADER = re.compile(r"# (\d+) \S")


def faults(files, document):
    """Returns the errors in the scenarios and in the document that describes them."""
    wrong = []
    numbers = []
    for name, text in files.items():
        header = HEADER.match(text)
        if header is None:
            wrong.append(f"{name}: its first line is not \"# NUMBER TITLE\"")
            continue
        number = int(header[1])
        numbers.append(number)
        if not name.startswith(f"{number:02}-"):
            wrong.append(f"{name}: the file name does not match number {number}")
        if not re.search(r"^(expect|stops|await equal)\b", text, re.M):
            wrong.append(f"{name}: it checks nothing")
    wrong += [f"there are {numbers.count(number)} scenarios with number {number}"
              for number in range(1, len(files) + 1) if numbers.count(number) != 1]
    total = f"each of {len(files)} bugs"
    if total not in " ".join(document.split()):
        wrong.append(f"the document lacks: {total}")
    return wrong


def run(executable, *arguments):
    return subprocess.run([executable, *map(str, arguments)], capture_output=True, text=True,
                          check=False)


def check_lint(files, document):
    """Checks that mistakes in the scenarios or in their documentation are detected."""
    first = sorted(files)[0]
    for missing in (first, max(files)):
        fewer = {name: text for name, text in files.items() if name != missing}
        assert faults(fewer, document), "a missing scenario is not detected"
    more = {**files, "01-again.txt": files[first]}
    assert faults(more, document), "a duplicate number is not detected"
    assert faults({**files, first: "nothing"}, document), "a missing title is not detected"
    assert faults(files, "nothing"), "a missing number is not detected"


def check_commands(executable, files):
    """Checks that --scenario-commands explains each command that a scenario uses."""
    usage = run(executable, "--scenario-commands").stdout
    explained = set(re.findall(r"(?m)^(\S+).*  \S", usage))
    blocks = (block for text in files.values() for block in text.split("\n\n"))
    used = {word for block in blocks
            for word in re.findall(r"(?m)^[a-z][\w-]*", block.partition("\n----")[0])}
    assert used and used <= explained, f"not explained: {used - explained}"


def check_modes(executable, scenario):
    """Checks that differences are printed, that --rewrite updates the file, and that wrong commands
    and failed expectations are errors in both modes."""
    with tempfile.TemporaryDirectory() as folder:
        copy = Path(folder) / "scenario.txt"
        text = scenario.read_text(encoding="utf-8")
        copy.write_text(text.replace("leads in term 2", "leads in term 9"), encoding="utf-8")
        shown = run(executable, "--scenario", copy)
        assert shown.returncode == 1, shown
        assert "- 1 leads in term 9\n+ 1 leads in term 2\n" in shown.stdout, shown.stdout
        assert run(executable, "--scenario", copy, "--rewrite").returncode == 0
        assert copy.read_text(encoding="utf-8") == text
        copy.write_text("# 1 Wrong\n\ncluster voters=1\nelect 1\nexpect 1 term=9\n",
                        encoding="utf-8")
        assert run(executable, "--scenario", copy, "--rewrite").returncode == 1
        copy.write_text("# 1 Wrong\n\ncluster voters=1\nelct 1\n", encoding="utf-8")
        shown = run(executable, "--scenario", copy)
        assert shown.returncode == 1, shown
        assert f"{copy}: line 4: unknown command \"elct\"" in shown.stdout, shown.stdout


def main():
    executable, folder, document = sys.argv[1], Path(sys.argv[2]), Path(sys.argv[3])
    paths = sorted(folder.glob("*.txt"))
    files = {path.name: path.read_text(encoding="utf-8") for path in paths}
    text = document.read_text(encoding="utf-8")
    wrong = faults(files, text)
    print("\n".join(wrong))
    check_lint(files, text)
    check_commands(executable, files)
    check_modes(executable, paths[0])
    played = run(executable, "--scenario", *paths)
    print(played.stdout + played.stderr)
    return 1 if wrong or played.returncode != 0 else 0


if __name__ == "__main__":
    sys.exit(main())
