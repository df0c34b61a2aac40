#!/usr/bin/python3
"""scripts/compatibility passes and fails when it should, in a repository with a tiny release."""

import os
import runpy
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

from support.node import ROOT

CONTRACTS = runpy.run_path(str(ROOT / "scripts/compatibility"))["CONTRACTS"]
PARTS = ("build/release/ticketd", "clients/library", "contrib/helm/chart",
         "contrib/kubernetes.yaml", "package.json")
RELEASED_TEST = f"""
import os, pathlib, signal, unittest
ROOT = pathlib.Path(__file__).resolve().parents[2]

class Old(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        exec(os.environ.get("FIXTURE", ""))

    def test_parts(self):
        exec(os.environ.get("CASE", ""))
        for part in {PARTS}:
            with self.subTest(part):
                text = (ROOT / part).read_text()
                assert text == "fine", part + " is " + text

exec(os.environ.get("MODULE", ""))
unittest.main()
"""


class Compatibility(unittest.TestCase):
    def setUp(self):
        self.clone = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, self.clone)
        for part in PARTS[1:]:
            self.write(part, "fine")
        for name in ("one", "two", "three", *CONTRACTS):
            self.write(f"tests/process/{name}_test.py", RELEASED_TEST)
        self.write("tests/process/CMakeLists.txt", "process_test(two ALONE)")
        subprocess.run("git init -q -b last && git add . && "
                       "git -c user.name=a -c user.email=a@example.com commit -qm Release",
                       shell=True, cwd=self.clone, env={"PATH": os.environ["PATH"]}, check=True)
        self.write(PARTS[0], "fine")
        self.write("tests/process/one_test.py", "today's test must not run")
        self.write("tests/process/released/commits", "first\nlast\n")
        subprocess.run(["cp", "--parents", "scripts/compatibility",
                        "tests/process/support/record_results.py", self.clone],
                       cwd=ROOT, check=True)

    def write(self, name, text):
        (self.clone / name).parent.mkdir(parents=True, exist_ok=True)
        (self.clone / name).write_text(text, "utf-8")

    def list_difference(self, kind, **values):
        lines = [f"[[{kind}]]", "reason = 'on purpose'",
                 *(f"{key} = '{value}'" for key, value in values.items())]
        self.write("tests/process/released/last/differences.toml", "\n".join(lines))

    def assert_run(self, code, words, arguments="one", **variables):
        done = subprocess.run([self.clone / "scripts/compatibility", *arguments.split()], text=True,
                              env={"PATH": os.environ["PATH"], **variables}, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(code, done.returncode, done.stdout)
        self.assertIn(words, done.stdout)
        return done.stdout

    def test_a_break_of_the_program_a_library_or_the_chart_fails(self):
        self.assert_run(0, "1 cases tested, 0 failed")
        for part in PARTS:
            self.write(part, "broken")
        output = self.assert_run(1, "repeat with: scripts/compatibility one.Old.test_parts")
        for part in PARTS:
            self.assertIn(f"{part} is broken", output)

    def test_the_release_does_not_supply_a_file_that_was_deleted(self):
        (self.clone / "clients/library").unlink()
        self.assert_run(1, "FileNotFoundError", "one.Old.test_parts")

    def test_a_listed_failure_excuses_only_its_case_and_its_text(self):
        self.list_difference("failure", case="one.Old.test_parts", text="library is new")
        self.write("clients/library", "new")
        self.assert_run(0, "expected difference: one.Old.test_parts: on purpose")
        self.assert_run(1, "FAILED: two.Old.test_parts", "two")
        self.write("contrib/helm/chart", "new")
        self.assert_run(1, "chart is new")
        for text, words in (("assert text", "FAILED"), ("", "without empty values")):
            self.list_difference("failure", case="one.Old.test_parts", text=text)
            self.assert_run(1, words)

    def test_a_listed_failure_must_occur_if_its_test_runs(self):
        for case, words in (("gone.Old.test_parts", "has no test gone"),
                            ("one.Old.test_gone", "does not occur"),
                            ("one.Old.test_parts", "does not occur")):
            self.list_difference("failure", case=case, text="new")
            self.assert_run(1, words)
        self.assert_run(0, "0 failed", "two")
        self.assert_run(0, "skipped: one.Old: no helm", "one two",
                        FIXTURE="if 'one_test' in __file__: raise unittest.SkipTest('no helm')")

    def test_an_edit_must_apply_and_its_new_value_must_occur(self):
        self.list_difference("edit", file="tests/process/one_test.py", **{"replace.fine": "finer"})
        self.assert_run(1, "library is fine")
        for part in PARTS:
            self.write(part, "finer")
        self.assert_run(0, "0 failed")
        self.list_difference("edit", file="tests/process/one_test.py", **{"replace.absent": "new"})
        self.assert_run(1, "lacks the text of an edit: absent")

    def test_a_run_that_tests_nothing_crashes_or_hangs_fails(self):
        self.assert_run(1, "no cases tested", CASE="self.skipTest('no helm')")
        self.assert_run(1, "has no test cases", MODULE="del Old")
        self.assert_run(1, "has no attribute 'Missing'", "one.Missing")
        self.assert_run(1, "FAILED: one.Old:", FIXTURE="assert False")
        self.assert_run(1, "timed out", "one --limit 1", CASE="signal.pause()")
        for ending in ("os._exit(0)", "raise KeyboardInterrupt"):
            self.assert_run(1, "ended early", CASE=ending)

    def test_a_case_fails_if_its_package_was_not_installed(self):
        for reason in ("run scripts/setup", "run scripts/test --all to get pg"):
            self.assert_run(1, "FAILED: one.Old.test_parts", CASE=f"self.skipTest('{reason}')")

    def test_all_files_run_unless_only_the_contracts_are_wanted(self):
        self.assert_run(0, f"== {len(CONTRACTS) + 3} cases tested", "")
        self.assert_run(0, f"== {len(CONTRACTS)} cases tested", "--contracts")

    def test_the_contracts_get_no_older_release_even_if_it_is_built(self):
        self.write("build/releases/first/ticketd", "old")
        needs_one = "(ROOT / 'build/releases/first/ticketd').stat()"
        self.assert_run(0, "0 failed", CASE=needs_one)
        self.assert_run(1, "FileNotFoundError", "--contracts", CASE=needs_one)

    def test_a_clone_without_the_release_is_told_how_to_get_it(self):
        self.write("tests/process/released/commits", "last\n1234567\n")
        self.assert_run(1, "git fetch --unshallow")


if __name__ == "__main__":
    unittest.main()
