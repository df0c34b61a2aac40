#!/usr/bin/python3
"""The commands, options and metrics that the last release lists still exist. The manual leaves
these lists to `--help-all` and /metrics, so released_manual_test.py does not see them."""

import re
import unittest
from pathlib import Path

import releases
import tomllib
from metrics_test import families, page, series
from support.certificates import Certificate
from support.harness import ProcessTest, main, wait_until
from support.node import ROOT, SERVING, TICKETD, ticketd
from support.released_manual import upgrade_steps

# The values of these labels differ from run to run.
VARYING = {"version", "revision", "cluster", "node", "incarnation", "peer", "message", "le"}

# A name, followed by something that programs rely on, such as a default or a label.
Fact = tuple[str, ...]


def facts_of_help(text: str) -> set[Fact]:
    facts: set[Fact] = {(each,) for each in re.findall(r"(?m)^  (ticketd [a-z-]+)", text)}
    unwrapped = re.sub(r"\n {32}", "  ", text)
    for letter, name, rest in re.findall(r"(?m)^  (-\w)?[, ]+(--[a-z-]+)(.*)", unwrapped):
        facts.add((name, "with a value" if re.match(r" [A-Z]+\b", rest) else "alone"))
        if letter:
            facts.add((name, letter))
        if default := re.search(r" \[(\S+)]$", rest):  # a longer one is a description
            facts.add((name, "default", default[1]))
    return facts


def announced(entries: str, steps: list[str]) -> set[str]:
    """Returns the `names` in the text of upgrade.toml that their step has in backticks."""
    return {name for entry in tomllib.loads(entries).get("step", [])
            for name in entry.get("names", []) for step in steps
            if step.startswith(entry["changelog"]) and f"`{name}`" in step}


def changed(released: set[Fact], today: set[Fact]) -> set[str]:
    return {name for name, *_ in released - today}


class LastRelease(ProcessTest):
    def assert_kept(self, released: set[Fact], today: set[Fact]) -> None:
        allowed = announced((ROOT / "tests/process/released/upgrade.toml").read_text("utf-8"),
                            upgrade_steps((ROOT / "CHANGELOG.md").read_text("utf-8")))
        self.assertEqual(set(), changed(released, today) - allowed,
                         "restore these, or announce them as tests/process/README.md describes")

    def test_its_commands_and_options_exist_with_the_same_defaults(self) -> None:
        released, today = (facts_of_help(ticketd("--help-all", program=program).out)
                           for program in (releases.last_program(), TICKETD))
        self.assertLess({("ticketd join",), ("--http-port", "default", "8000")}, released)
        self.assert_kept(released, today)

    def test_its_metrics_exist_with_the_same_types_and_labels(self) -> None:
        released = self.facts_of_metrics(releases.last_program())
        self.assertLess({("ticketd_requests_total", "outcome", "done"),
                         ("ticketd_fence_info", "message", "")}, released)
        self.assert_kept(released, self.facts_of_metrics(TICKETD))

    def facts_of_metrics(self, program: Path) -> set[Fact]:
        """Reads a leader with a follower and all protocols, and a fenced node."""
        cluster, other = self.new_cluster(), self.new_cluster()
        certificate = Certificate(cluster.directory, "shop")
        cluster.options += ["--tls-cert", certificate.file, "--tls-key", certificate.key,
                            "--client-tls", "accept"]
        first, second = (cluster.add(each, redis=True, zookeeper=True) for each in (1, 2))
        fenced = other.add(1)
        first.program = second.program = fenced.program = program
        first.start()
        second.join(first)
        leader = cluster.leader()
        wait_until(lambda: "ticketd_peer_distance_seconds{" in page(leader), "a measurement")
        fenced.start().stop()
        fenced.join(leader, wait=False).wait_line(SERVING)
        fenced.wait_line("fenced: ")
        facts: set[Fact] = set()
        for node in (leader, fenced):
            facts |= {(name, kind) for name, kind, _ in families(page(node))}
            facts |= {(name, label, "" if label in VARYING else value)
                      for name, *labels in series(node) for label, value in labels}
        return facts


class Check(unittest.TestCase):
    def test_each_change_of_the_help_is_found(self) -> None:
        text = "  ticketd next [KEY]  take\n  -P, --path DIR  data\n" + 32 * " " + "[store]\n"
        for old, new, name in (("next", "take", "ticketd next"), ("--path", "--dir", "--path"),
                               ("-P,", "   ", "--path"), (" DIR", "", "--path"),
                               ("store", "data", "--path")):
            facts = facts_of_help(text), facts_of_help(text.replace(old, new))
            self.assertEqual({name}, changed(*facts), old)

    def test_only_a_listed_name_in_its_own_step_is_announced(self) -> None:
        entries = '[[step]]\nchangelog = "Replace"\nnames = ["--path", "--id"]'
        steps = ["Replace `--path` with `--config`.", "Give each node its `--id`."]
        self.assertEqual({"--path"}, announced(entries, steps))


if __name__ == "__main__":
    main()
