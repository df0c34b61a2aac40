#!/usr/bin/python3
"""scripts/lint reports errors from each of its tools, and accepts correct files."""

import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]

GO = """// Main prints a line.
package main

import "fmt"

// Print prints a line.
func Print() { fmt.Printf("%d\\n", 1) }

func main() { Print() }
"""
JAVA = """import java.util.List;

/** Has a {@link List}. */
class One {
  List<String> names;
}
"""


class NewFiles(unittest.TestCase):
    def lint(self, name, text, others=()):
        """Lints a file. `others` are (name, text) of more files. DIRECTORY in a text is replaced by
        their folder."""
        with tempfile.TemporaryDirectory(dir=ROOT / "base") as path:
            directory = Path(path).relative_to(ROOT)
            files = []
            for each, its_text in ((name, text), *others):
                files.append(directory / each)
                (ROOT / files[-1]).write_text(its_text.replace("DIRECTORY", str(directory)),
                                              encoding="utf-8")
            return subprocess.run([ROOT / "scripts/lint", *files], capture_output=True, text=True,
                                  check=False)

    def assert_finds(self, word, name, text):
        done = self.lint(name, text)
        self.assertEqual(1, done.returncode, done)
        self.assertIn(word, done.stdout + done.stderr)

    def test_each_tool_reports_its_errors(self):
        self.assert_finds("clang-format-violations", "a.cpp", "int  one(){return 1;}\n")
        self.assert_finds("bugprone-", "a.cpp",
                          "int rest(int* p) { return sizeof(p) / sizeof(*p); }\n")
        self.assert_finds("using-declaration of array is unused", "a.cpp",
                          "#include <array>\n\nusing std::array;  // array\n")
        self.assert_finds("unused-import", "a.py", "import os\n")
        self.assert_finds("no-untyped-def", "a.py", "def one():\n    return 1\n")

    def test_each_tool_for_go_and_java_reports_its_errors(self):
        for word, right, wrong in (("+func main() {", "main() {", "main(){"),
                                   ("wrong type", "%d", "%s"),
                                   ("ST1020", "// Print prints", "// Prints")):
            self.assert_finds(word, "a.go", GO.replace(right, wrong))
        for word, right, wrong in (("[rawtypes]", "<String>", ""),
                                   ("reference not found", "@link List", "@link Gone"),
                                   ("[MemberName]", "names", "Names")):
            self.assert_finds(word, "One.java", JAVA.replace(right, wrong))

    def test_a_header_is_checked_once_whether_or_not_a_source_includes_it(self):
        fault = "#pragma once\ninline int rest(int* p) { return sizeof(p) / sizeof(*p); }\n"
        between = ("b.h", '#pragma once\n#include "DIRECTORY/a.h"\n')
        for include in ('#include "DIRECTORY/a.h"\n\n', '#include "DIRECTORY/b.h"\n\n', ""):
            source = ("a.cpp", include + "int one() { return 1; }\n")
            done = self.lint("a.h", fault, [source, *([between] if "b.h" in include else [])])
            self.assertEqual(1, done.returncode, done)
            self.assertEqual(1, done.stdout.count("[bugprone-"), done)

    def test_correct_files_pass(self):
        for name, text in (("a.cpp", "int one() { return 1; }\n"),
                           ("a.py", "def one() -> int:\n    return 1\n"),
                           ("a.go", GO), ("One.java", JAVA)):
            done = self.lint(name, text)
            self.assertEqual(0, done.returncode, done)


if __name__ == "__main__":
    unittest.main()
