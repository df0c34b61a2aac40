#!/usr/bin/python3
"""The shares of .ci/run add up to everything. The scripts are real, but the programs that they
start only record their arguments."""

import contextlib
import io
import os
import re
import runpy
import shutil
import subprocess
import tempfile
import unittest
from collections import Counter
from pathlib import Path
from unittest import mock

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("TICKETD", ROOT / "build/release/ticketd")).parent
SHARES = (1, 2, 3, 4)
LABEL_OF_PRESET = {"optimized": "optimized", "tsan": "threads", "memory": "memory"}
RECORD = """#!/bin/sh
call="${0##*/} $*"
echo "$call" >>calls
case $call in "$FAILING"*) exit 1 ;; esac
"""
CTEST = """echo " 1/2 Test  #7: passed_in_$2 ......   Passed    0.01 sec"
echo " 2/2 Test #12: skipped_in_$2 .....***Skipped   0.01 sec"
echo 100% tests passed
"""
STAND_INS = {
    **dict.fromkeys(("bench/compare", "bench/cost", "bin/cmake", "bin/npm", "bin/sleep", "bin/tail",
                     "scripts/applications", "scripts/demo", "scripts/jepsen", "scripts/lint",
                     "scripts/planted-bugs", "scripts/setup", "scripts/tryton",
                     "scripts/compatibility", "scripts/fault-run",
                     "tests/sim/seeds_test.py"), ""),
    "bin/ctest": CTEST, "bin/git": 'echo "$COMMIT"',
    "scripts/when-idle": 'exec "$@"'}


def run_ci(*arguments, commit=0, failing="nothing"):
    """Returns the finished process, and the commands that it ran, one on each line."""
    with tempfile.TemporaryDirectory(prefix="ticketd-test-") as directory:
        clone = Path(directory)
        for name, command in STAND_INS.items():
            (clone / name).parent.mkdir(parents=True, exist_ok=True)
            (clone / name).write_text(RECORD + command, "ascii")
            (clone / name).chmod(0o755)
        shutil.copytree(ROOT / ".ci", clone / ".ci")
        shutil.copy(ROOT / "scripts/test", clone / "scripts")
        (clone / "calls").touch()
        # Steps in the background inherit descriptor 3, so this also waits for them to end.
        done = subprocess.run(
            ["sh", "-c", 'exec "$0" "$@" 3>&1', clone / ".ci/run", *arguments], check=False,
            capture_output=True, text=True,
            env={"PATH": f"{clone}/bin:{os.environ['PATH']}", "FAILING": failing,
                 "COMMIT": f"{commit:08x}" + "f" * 32})
        return done, (clone / "calls").read_text("utf-8")


def tests_of(calls):
    """Returns the tests of this build that the commands select, as pairs of preset and name."""
    rules = "".join(file.read_text("utf-8") for file in BUILD.glob("tests/**/CTestTestfile.cmake"))
    tests = re.findall(r'set_tests_properties\(\W*(\w+).* LABELS "(.*?)"', rules)
    selected = [("step", name) for name in re.findall(r"(?m)^(applications|tryton)\b", calls)]
    for preset, skipped in re.findall(r"ctest --preset (\w+)(?:.* --exclude-regex (\S+))?", calls):
        selected += [(preset, name) for name, labels in tests
                     if LABEL_OF_PRESET[preset] in labels.split(";")
                     and not (skipped and re.search(skipped, name))]
    return selected


def fault_runs_of(calls):
    """Returns the runs that scripts/jepsen makes with its arguments among the commands."""
    main = runpy.run_path(str(ROOT / "scripts/jepsen"))["main"]
    one_run = mock.Mock(return_value=(None, "valid"))
    main.__globals__.update(one_run=one_run, choose_network=lambda: "hosts",
                            nemeses=lambda _: list("abcdefghij"),
                            releases=mock.Mock(NAMES=["old"], unpack_program=lambda *_: "old"))
    (call,) = re.findall(r"(?m)^jepsen .*", calls)
    with mock.patch("sys.argv", call.split()), contextlib.redirect_stdout(io.StringIO()):
        main()
    return [str(run.args[1:]) for run in one_run.call_args_list]


class Shares(unittest.TestCase):
    def calls(self, *arguments, commit=0):
        done, calls = run_ci(*arguments, commit=commit)
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        return calls

    def count_in_four_commits(self, parts_of):
        return Counter(part for commit in SHARES for part in parts_of(self.calls(commit=commit)))

    def test_each_listed_test_exists_and_runs_only_in_its_share_and_the_others_run_in_all(self):
        rows = re.findall(r"(?m)^(\d+) +(\w+) +(.*)", (ROOT / ".ci/shares").read_text("utf-8"))
        runs = {(preset, name): int(share != "0")
                for share, preset, names in rows for name in names.split()}
        everything = tests_of(self.calls("--all"))
        self.assertEqual(set(), set(runs) - set(everything))
        self.assertEqual(Counter({test: runs.get(test, len(SHARES)) for test in everything}),
                         self.count_in_four_commits(tests_of))

    def test_each_run_with_faults_is_in_one_share_but_damage_and_disasters_are_in_all(self):
        *others, damage, disasters = fault_runs_of(self.calls("--all"))
        self.assertIn("--fill", damage)
        self.assertIn("--disasters", disasters)
        self.assertEqual(Counter(others + [damage, disasters] * len(SHARES)),
                         self.count_in_four_commits(fault_runs_of))

    def test_commits_take_turns_through_all_shares_of_the_last_releases_tests(self):
        def arguments(calls):
            return re.search(r"(?m)^compatibility (.*)", calls)[1]
        self.assertEqual("", arguments(self.calls("--all")))
        count = int(arguments(self.calls("--share", "1")).split()[-1])
        self.assertCountEqual([f"--share {each + 1} {count}" for each in range(count)],
                              [arguments(self.calls(commit=each + 7)) for each in range(count)])

    def test_the_printed_command_repeats_the_share_at_another_commit(self):
        done, calls = run_ci(commit=0xfffffffe)
        arguments = re.search(r"\.ci/run (--share \d)", done.stdout)[1].split()
        self.assertEqual(tests_of(calls), tests_of(self.calls(*arguments)))

    def test_a_run_fails_if_any_step_fails(self):
        for step in ("git", "demo", "applications", "jepsen", "lint", "seeds_test.py",
                     "compatibility", "fault-run",
                     *(f"ctest --preset {preset}" for preset in LABEL_OF_PRESET)):
            self.assertEqual(1, run_ci(failing=step)[0].returncode, step)

    def test_a_release_skips_only_what_has_passed_and_needs_more_steps_to_pass(self):
        calls = self.calls("--release")
        self.assertNotIn("--share", calls)
        self.assertEqual([("release", "^(passed_in_optimized)$"), ("asan", "^(passed_in_memory)$")],
                         re.findall(r"--preset (\w+).* --exclude-regex (\S+)", calls))
        for step in ("applications", "tryton", "ctest --preset release", "ctest --preset asan",
                     "planted-bugs", "compare", "cost"):
            self.assertEqual(1, run_ci("--release", failing=step)[0].returncode, step)

    def test_a_release_goes_on_after_a_failure_and_names_it(self):
        for step, line in (("demo", "scripts/demo --once"), ("lint", "finish linters")):
            done, calls = run_ci("--release", failing=step)
            self.assertEqual((1, line), (done.returncode, done.stdout.splitlines()[-1]))
            self.assertIn("cost --only", calls)

    def test_wrong_arguments_run_nothing(self):
        for arguments in ("--share", "--share 0", "--share 5", "--all --share 1", "all"):
            done, calls = run_ci(*arguments.split())
            self.assertEqual((2, ""), (done.returncode, calls), arguments)


if __name__ == "__main__":
    unittest.main()
