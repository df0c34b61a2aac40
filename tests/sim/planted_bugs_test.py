#!/usr/bin/python3
"""Tests the parts of scripts/planted-bugs. Compiles one small file with $CXX, or with c++."""

import os
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from bugs.bug import Bug, Edit
from planted_bugs import misfits
from planted_build import update
from planted_finders import Result, look
from planted_switches import VARIABLE, can_switch, with_switches

PROGRAM = r"""#include <cstdio>
namespace {
struct Counter {
  Counter() : count{1'0} { count += 1; }
  auto get() const noexcept -> int { return count; }  // isn't f() {
  int count;
};
}
int main() try {
  const char* texts[] = {"\"}", R"x("})x"};
  int value = Counter().get();
  if (texts[0][0] == '}') value = 1; else value += 100;
  std::printf("%d in line %d", value, __LINE__);
} catch (...) {
}
"""


def new_directory(test: unittest.TestCase) -> Path:
    directory = tempfile.mkdtemp()
    test.addCleanup(shutil.rmtree, directory)
    return Path(directory)


class Switches(unittest.TestCase):
    def test_each_switch_means_the_same_as_its_edit(self) -> None:
        edits = {"constructor": ("count += 1;", "", 110),
                 "method": ("return count;", "return 0;", 100),
                 "declaration": ("int value = Counter().get();", "int value = 5;", 105),
                 "overlap": ("Counter().get()", "6", 106),
                 "dangling-else": ("value = 1;", "if (value) value = 1;", 11),
                 "": ("", "", 111)}
        variants = {name: PROGRAM.replace(old, new) for name, (old, new, _) in edits.items()}
        program = new_directory(self) / "program"
        subprocess.run([os.environ.get("CXX", "c++"), "-std=c++23", "-w", "-xc++", "-", "-o",
                        program], input=with_switches(PROGRAM, variants), text=True, check=True)
        for name, (_, _, value) in edits.items():
            self.assertTrue(can_switch(PROGRAM, variants[name]), name)
            self.assertEqual(subprocess.check_output([program], env={VARIABLE: name}, text=True),
                             f"{value} in line 13", name)

    def test_members_initializers_and_signatures_cannot_be_switched(self) -> None:
        for old, new in (("int count;", "char count;"), ("1'0", "2"), (" noexcept", "")):
            self.assertFalse(can_switch(PROGRAM, PROGRAM.replace(old, new)), old)

    def test_a_bug_that_does_not_fit_is_reported(self) -> None:
        for old, error in (("no such text", "occurs 0 times"),
                           ("#pragma once", "outside the body")):
            bug = Bug("bug", "", (Edit("raft/node.h", old, ""),))
            self.assertIn(error, "".join(misfits([bug])))


class Copy(unittest.TestCase):
    def test_an_update_touches_only_what_has_changed(self) -> None:
        copy = new_directory(self)
        update(copy, {Path("a/same"): b"1", Path("a/changed"): b"2", Path("a/gone"): b"3"})
        os.utime(copy / "a/same", (0, 0))
        update(copy, {Path("a/same"): b"1", Path("a/changed"): b"4"})
        self.assertEqual({path.name: path.read_bytes() for path in copy.glob("a/*")},
                         {"same": b"1", "changed": b"4"})
        self.assertEqual((copy / "a/same").stat().st_mtime, 0)


class Verdicts(unittest.TestCase):
    FINDS = f'test "${VARIABLE}" != bug'

    @staticmethod
    def look(hint: str = "", **scripts: str) -> Result:
        return look("bug", {case: ("sh", "-c", script) for case, script in scripts.items()}, hint)

    def test_a_bug_is_missed_if_all_cases_pass(self) -> None:
        self.assertEqual(self.look(a="true", b="true").case, "")

    def test_a_case_that_always_fails_finds_nothing(self) -> None:
        result = self.look(a="false")
        self.assertEqual(result.case, "")
        self.assertIn("also fails without the bug", result.message)

    def test_the_hint_is_tried_first(self) -> None:
        self.assertEqual(self.look("b", a=self.FINDS, b=self.FINDS).case, "b")

    def test_an_outdated_hint_does_not_change_the_verdict(self) -> None:
        for hint in ("a", "renamed"):
            self.assertEqual(self.look(hint, a="true", b=self.FINDS).case, "b")


if __name__ == "__main__":
    unittest.main()
