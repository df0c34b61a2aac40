#!/usr/bin/python3
"""Short but complete runs: a cluster, clients, faults, a verdict, and the files of the results.

Usage: run_test.py PROGRAM [CLASS|CLASS.TEST...]
"""

import json
import os
import re
import select
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

PROGRAM = None
SUBJECTS = ("sequences", "tree", "locks", "series", "timestamps", "availability", "nodes")


def can_unshare(namespace):
    return subprocess.run(["unshare", namespace, PROGRAM, "--help"], capture_output=True,
                          check=False).returncode == 0


class RunTest(unittest.TestCase):
    def setUp(self):
        # Nodes on virtual hosts refuse to keep their data in memory, where /tmp may be.
        self.results = tempfile.TemporaryDirectory(dir="/var/tmp")
        self.addCleanup(self.results.cleanup)

    def command(self):
        return [PROGRAM, "run"]

    def verdicts(self, out):
        return dict(re.findall(r"(?m)^  (\w+) +(not checked|\w+)  ", out))

    def run_program(self, *arguments):
        # Use a long election timeout. Otherwise load alone would cause elections in slow builds.
        done = subprocess.run([*self.command(), "--results", self.results.name,
                               "--election-timeout", "1000",
                               *map(str, arguments)],
                              capture_output=True, text=True, timeout=200, check=False)
        return done.returncode, done.stdout, done.stderr

    def check_run(self, code, out, err, faults):
        self.assertEqual((0, ""), (code, err), out)
        self.assertIn("valid: linearizable", out)
        (directory,) = Path(self.results.name).iterdir()
        self.assertIn(str(directory), out)
        history = (directory / "history.edn").read_text(encoding="utf-8")
        for fault in faults:
            for event in (f"begin-{fault}", fault, f"healed-{fault}", f"end-{fault}"):
                self.assertIn(f":f :{event}, ", history)
        for sequence in ("", "sequence-0", "ranges-0", "retries-0", "pipelines-0"):
            self.assertRegex(history, rf':type :ok, :f :take, :value \["{sequence}"')
        # The recorded history gives the same result.
        checked = subprocess.run([PROGRAM, "check", "--both", directory / "history.edn"],
                                 capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(0, checked.returncode, checked.stdout)
        tree = (directory / "tree.edn").read_text(encoding="utf-8")
        for step in ("set", "children", "holds", "copied", "left"):
            self.assertIn(f":f :{step}, ", tree)
        checked_tree = subprocess.run([PROGRAM, "check", directory / "tree.edn"],
                                      capture_output=True, text=True, timeout=60, check=False)
        self.assertEqual(0, checked_tree.returncode, checked_tree.stdout)
        self.assertIn(checked_tree.stdout, out)
        for service in ("locks", "series", "timestamps"):
            again = subprocess.run([PROGRAM, "check", directory / f"{service}.edn"],
                                   capture_output=True, text=True, timeout=60, check=False)
            self.assertIn(f"the {service}: valid", again.stdout)
            self.assertIn(again.stdout, out)
        self.assertRegex(out, r"[1-9]\d* dated")
        page = (directory / "report.html").read_text(encoding="utf-8")
        self.assertIn(re.search(r"^batches: ([1-9].*)", out, re.M).group(1), page)
        self.assertIn("<strong>VALID</strong>", page)
        self.assertIn(f"VALID: {directory / 'report.html'}", out)
        facts = json.loads((directory / "run.json").read_text(encoding="utf-8"))
        self.assertEqual([], facts["failures"])
        self.assertEqual(faults, [fault["fault"] for fault in facts["faults"]])
        self.assertEqual(dict.fromkeys(SUBJECTS, "valid"), self.verdicts(out))
        self.assertEqual(SUBJECTS, tuple(facts["verdicts"]))
        for fault in facts["faults"]:
            self.assertTrue(0 < fault["longest_outage_ms"] <= facts["longest_outage_ms"])
        explained = re.findall(r"<tr><td>([a-z-]+)</td><td>[A-Z][^<]+\.</td></tr>", page)
        self.assertCountEqual(faults, explained)
        outage = re.search(r"longest time without an answer: ([\d.]+ m?s), at ", out).group(1)
        self.assertIn(f"<strong>{outage}</strong>", page)
        self.assertIn("--seed", facts["command"])
        # `report` can regenerate the HTML page from the history.
        subprocess.run([PROGRAM, "report", directory / "history.edn", "--out",
                        directory / "again.html"], capture_output=True, timeout=60, check=True)
        self.assertEqual(page, (directory / "again.html").read_text(encoding="utf-8"))
        operations = re.search(r"^(\d+) operations", out, re.M).group(1)
        self.assertGreater(int(operations), 300)
        self.assertIn(f"{operations} operations on", checked.stdout)
        for node in (1, 2, 3):
            self.assertTrue((directory / f"node{node}.log").stat().st_size > 0)
            self.assertTrue((directory / f"node{node}").is_dir())


class Short(RunTest):
    """The runs of plain scripts/test: scripts/fault-run, for a user without privileges."""

    def command(self):
        """Copies the script into a clone in which installing and building do nothing."""
        clone = Path(self.enterContext(tempfile.TemporaryDirectory()))
        for name, target in (("scripts/setup", "/bin/true"), ("bin/cmake", "/bin/true"),
                             ("build/release", Path(PROGRAM).resolve().parent)):
            (clone / name).parent.mkdir()
            (clone / name).symlink_to(target)
        script = shutil.copy(Path(__file__).resolve().parents[2] / "scripts/fault-run",
                             clone / "scripts")
        # A user without an id in its namespace cannot create further namespaces.
        restrict = ["unshare", "--user"] if can_unshare("--user") else []
        if not restrict and can_unshare("--net"):
            self.skipTest("giving up root's privileges needs a user namespace")
        return [*restrict, "env", "--default-signal", f"PATH={clone}/bin:{os.environ['PATH']}",
                script]

    def test_a_run_without_namespaces_passes_and_names_the_faults_that_it_left_out(self):
        code, out, err = self.run_program("--time", 1, "--nodes=3", "--clients", 10, "--nemesis",
                                          "left-behind,partition,power-cut", "--rate", 200,
                                          "--seed", 2)
        self.check_run(code, out, err, ["left-behind", "power-cut"])
        self.assertRegex(out, "(?m)^left out, .*: partition$")

    def test_the_default_faults_exist_and_suit_the_network(self):
        for network in ("auto", "loopback"):
            code, _, err = self.run_program("--network", network, "--ticketd", "/nowhere/ticketd")
            self.assertEqual(1, code, err)
            self.assertIn("cannot execute /nowhere/ticketd", err)

    def test_a_run_is_refused_if_none_of_its_faults_is_possible(self):
        code, _, err = self.run_program("--nemesis", "partition")
        self.assertEqual(2, code)
        self.assertIn("all of these faults need virtual hosts", err)

    def test_an_interrupted_run_leaves_only_earlier_results(self):
        def children(pid):
            return Path(f"/proc/{pid}/task/{pid}/children").read_text("ascii").split()

        earlier = Path(self.results.name) / "earlier"
        earlier.mkdir()
        with subprocess.Popen([*self.command(), "--results", self.results.name, "--nodes", "1",
                               "--nemesis", "none"],
                              stdout=subprocess.PIPE, text=True, start_new_session=True) as script:
            self.assertTrue(any("s left" in line for line in script.stdout))
            (harness,) = children(script.pid)
            node = os.pidfd_open(int(children(harness)[0]))
            self.addCleanup(os.close, node)
            os.killpg(script.pid, signal.SIGINT)
            self.assertEqual(130, script.wait(60))
        self.assertTrue(select.select([node], [], [], 60)[0], "the node still runs")
        self.assertEqual([earlier], list(earlier.parent.iterdir()))


class Run(RunTest):
    def test_a_run_on_virtual_hosts_with_tls_passes(self):
        code, out, err = self.run_program("--time", 1, "--in-turn", "--nemesis", "partition-leader",
                                          "--rate", 200, "--seed", 3, "--tls", "--access")
        if "--network loopback runs without" in err:
            self.skipTest(err)
        self.check_run(code, out, err, ["partition-leader"])

    def test_a_run_with_only_tree_clients_passes(self):
        code, out, err = self.run_program("--time", 1, "--nemesis", "none", "--network", "loopback",
                                          "--workload", "tree-locks,tree-order")
        self.assertEqual((0, ""), (code, err), out)
        self.assertIn("the tree: valid", out)
        self.assertNotIn("linearizable", out)
        self.assertEqual(["sequences", "locks", "series", "timestamps"],
                         [name for name in SUBJECTS if self.verdicts(out)[name] == "not checked"])

    def test_a_needless_repair_and_damage_at_the_end_fail_the_run(self):
        wrapper = Path(self.results.name) / "ticketd"
        wrapper.write_text(f"""#!/bin/sh
            [ "$1" != start ] || echo "repairing this node"
            [ "$1" != verify ] || truncate --size 8192 "$3/data.mdb"
            exec "{Path(PROGRAM).absolute().with_name("ticketd")}" "$@"
            """, encoding="utf-8")
        wrapper.chmod(0o755)
        code, out, _ = self.run_program("--time", 1, "--nemesis", "none", "--network", "loopback",
                                        "--workload", "tickets", "--ticketd", wrapper)
        self.assertEqual(1, code)
        self.assertIn("FAILED: node 1 is intact, but tried to repair itself", out)
        self.assertIn("FAILED: node 3 is not intact at the end", out)
        self.assertEqual(["nodes"],
                         [name for name in SUBJECTS if self.verdicts(out)[name] == "FAILED"])

    def test_the_program_exits_with_1_if_ticketd_is_missing(self):
        code, _, err = self.run_program("--network", "loopback", "--ticketd", "/nowhere/ticketd")
        self.assertEqual(1, code)
        self.assertIn("cannot execute /nowhere/ticketd", err)

    def test_the_program_exits_with_2_and_lists_the_choices_if_an_argument_is_wrong(self):
        for arguments, expected in (
                (("--nemesis", "flood"), "unknown nemesis flood; choose from: kill,"),
                (("--workload", "sleep"), "unknown workload sleep"),
                (("--protocol", "gopher"), "--protocol must be http, redis or both"),
                (("--network", "pigeons"), "--network must be hosts or loopback"),
                (("--network", "loopback", "--nemesis", "partition"), "needs --network hosts"),
                (("--disasters", "flood"), "unknown disaster flood; choose from: recover,"),
                (("--disasters", "restore"), "--disasters needs --workload series"),
                (("--disasters", "restore", "--workload", "series,timestamps", "--nemesis",
                  "kill,clock-all"), "only with right clocks"),
                (("--disasters", "recover", "--workload", "series", "--nodes", 2), "three nodes"),
                (("--disasters", "return", "--workload", "series", "--nodes", 2), "three nodes"),
                (("--upgrade-from", "old", "--workload", "locks"), "needs the workload series"),
                (("--time", "0"), "--time")):
            with self.subTest(arguments=arguments):
                code, _, err = self.run_program(*arguments)
                self.assertEqual(2, code)
                self.assertIn(expected, err)
        self.assertEqual([], list(Path(self.results.name).iterdir()))


class InTurn(RunTest):
    """A separate class, so that this long test can run in parallel with all the others."""

    def test_a_run_that_injects_faults_in_order_continues_until_all_are_injected(self):
        faults = ["clock-all", "cut-clients", "delete-data", "leave", "reelect-leader",
                  "rolling-restart", "stalled-log", "transfer"]
        code, out, err = self.run_program("--time", 1, "--in-turn", "--nemesis", ",".join(faults),
                                          "--rate", 200, "--network", "loopback")
        self.check_run(code, out, err, faults)
        self.assertIn("(8 of 8)", out)
        self.assertNotIn("not confirmed", out)


class SiteTest(RunTest):
    def run_returns(self, count, *arguments):
        return self.run_program("--time", 1, "--nemesis", "none", "--network", "loopback",
                                "--workload", "series", "--disasters", ",".join(["return"] * count),
                                *arguments)

    def check_returns(self, events, *arguments):
        """Runs one return for each `return` in `events`, which must begin in this order."""
        count = events.count("return")
        code, out, err = self.run_returns(count, *arguments)
        self.assertEqual((0, ""), (code, err), out)
        self.assertEqual(events, re.findall(r"(?m)^begin-(\w+): ", out))
        self.assertRegex(out, rf"(?m)^{count} returns? of a site: [1-9]")
        (history,) = Path(self.results.name).glob("*/series.edn")
        return history


class SiteReturns(SiteTest):
    """The return of plain scripts/test."""

    def test_a_site_with_lost_changes_returns_and_a_doctored_history_of_that_fails(self):
        history = self.check_returns(["recover", "return", "keep"], "--seed", 1)
        # Let the old site answer one of its fenced requests with the first id of the run.
        text = history.read_text(encoding="utf-8")
        first = re.search(r":type :ok, :f :next, (:number \d+)", text).group(1)
        history.write_text(text.replace(':type :fail, :f :next, :error "fenced"',
                                        f":type :ok, :f :next, {first}", 1), encoding="utf-8")
        checked = subprocess.run([PROGRAM, "check", history], capture_output=True, text=True,
                                 timeout=60, check=False)
        self.assertEqual(1, checked.returncode, checked.stdout)
        self.assertEqual(["the same id is issued twice", "the old site serves ids"],
                         re.findall(r"(?m)^- (.*)", checked.stdout))


class SiteReturnsInAllWays(SiteTest):
    def test_a_site_of_five_nodes_returns_after_a_restore_and_then_with_nothing_new(self):
        self.check_returns(["restore", "return", "keep", "recover", "return"], "--seed", 2,
                           "--nodes", 5, "--tls", "--access")

    def test_a_recovery_that_does_not_jump_to_the_clock_fails_the_run(self):
        wrapper = Path(self.results.name) / "ticketd"
        wrapper.write_text(f"""#!/bin/bash
            [ "$1" != recover ] || set -- "${{@/#clock/10000000}}"
            exec "{Path(PROGRAM).absolute().with_name("ticketd")}" "$@"
            """, encoding="utf-8")
        wrapper.chmod(0o755)
        code, out, _ = self.run_returns(1, "--seed", 1, "--ticketd", wrapper)
        self.assertEqual(1, code)
        self.assertEqual("VIOLATED", self.verdicts(out)["series"])
        self.assertIn("- the new cluster fences its ids", out)
        self.assertIn("- the new cluster fences its locks", out)


class Disasters(RunTest):
    def test_ids_and_timestamps_grow_through_disasters_that_follow_each_other_at_once(self):
        disasters = ["restore", "restore", "recover", "restore"]
        code, out, err = self.run_program("--time", 1, "--nemesis", "none", "--network", "loopback",
                                          "--workload", "series,timestamps", "--nodes", 3,
                                          "--disasters", ",".join(disasters))
        self.assertEqual((0, ""), (code, err), out)
        self.assertEqual(disasters, re.findall(r"(?m)^begin-(\w+): ", out))


if __name__ == "__main__":
    PROGRAM = sys.argv.pop(1)
    unittest.main()
