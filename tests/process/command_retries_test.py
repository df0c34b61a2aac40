#!/usr/bin/python3
"""The command line repeats a request only if that is safe, and tells the truth about the outcome.

Commands such as `ticketd next` run through a proxy that refuses, loses or delays their requests.
A change must take effect at most once, and the exit code and the message must agree with what the
cluster did. A command with many requests must do all of its work, or fail and be safe to run again.

To cover another command, add it to CHANGES, or to ManyRequests if it works in batches or pages. For
another fault, extend support/faulty_proxy.py and the groups of faults below."""

import itertools
import json
from dataclasses import dataclass
from urllib.parse import quote

from support.faulty_proxy import LATE_REPLY_S, REFUSALS, Fault, ProxiedCommand
from support.harness import ProcessTest, main, seeded_random
from support.http_client import Connection
from support.node import ticketd

# A list of faults begins with some transient ones, and ends with one that repeats forever: a final
# answer (the node's own, or a refusal), or an outage, which lasts until the command's timeout. So
# only outages get a short timeout. Some faults serve both as transient ones and as outages.
TRANSIENT = (Fault.UNREACHABLE, Fault.BUSY, Fault.NO_LEADER, Fault.REQUEST_LOST, Fault.REPLY_LOST,
             Fault.OUTCOME_UNKNOWN)
FINAL_ANSWERS = (Fault.NONE, Fault.FORBIDDEN)
OUTAGES = (Fault.UNREACHABLE, Fault.NO_LEADER, Fault.NO_SPACE, Fault.NO_REPLY)
LONG_TIMEOUT_MS, SHORT_TIMEOUT_MS = 20_000, 400
CERTAINLY_NOT_DONE = frozenset({Fault.UNREACHABLE, *REFUSALS})


@dataclass
class Change:  # pylint: disable=too-many-instance-attributes
    """A command that changes something. Each run replaces NAME with a new name."""
    command: str
    prints: str  # a pattern for the output after success
    read_back: str  # the HTTP path that shows the effect
    effect: str  # a pattern for that response if the command took effect exactly once
    setup: tuple = ()  # HTTP requests that run before the command
    retries_after: frozenset = frozenset(TRANSIENT)  # it must retry after these, if that is safe
    # False if a second copy of the request could undo what somebody else did after the first.
    is_safe_to_repeat: bool = True
    unknown_outcome_error: str = "outcome unknown"  # how its error begins if it may have been done
    may_call_refusal_unknown: bool = False  # it may print that error even after a plain refusal
    reads_first: int = 0  # the number of requests before the change, which get no fault


DECLARE = "PUT /series/NAME"
CHANGES = (
    # `next` does not wait for a cluster that has had no leader for longer than an election takes.
    # Without a key, it also gives up if the numbers may have been taken.
    Change("next NAME --count 3", prints="^0-2\n$", read_back="/seq/NAME", effect="^2$",
           retries_after={Fault.UNREACHABLE, Fault.BUSY}),
    Change("next NAME --count 3 --idempotency-key NAME", prints="^0-2\n$",
           read_back="/seq/NAME", effect="^2$", retries_after=set(TRANSIENT) - {Fault.NO_LEADER}),
    # The file NAME has the line "NAME,7".
    Change("import NAME", prints="listed number: 1\n", read_back="/seq/NAME", effect="^7$",
           unknown_outcome_error="the import stopped", may_call_refusal_unknown=True),
    Change("unlock NAME", setup=["POST /lock/NAME?owner=ann&ttl_ms=600000"],
           prints="^released|is not held", read_back="/lock/NAME", effect="not held|free",
           may_call_refusal_unknown=True, reads_first=1),
    Change("series create NAME --start 5", prints="start 5",
           read_back="/series/NAME", effect="start 5", is_safe_to_repeat=False),
    Change("series take NAME a", setup=[DECLARE], prints="^1\n$",
           read_back="/series/NAME", effect="last 1, 1 issued"),
    Change("series void NAME a --reason no", setup=[DECLARE, "PUT /series/NAME/refs/a"],
           prints="is void: no", read_back="/series/NAME", effect="0 issued, 1 void"),
    Change("series void NAME --number 1 --reason no", setup=[DECLARE, "PUT /series/NAME/refs/a"],
           prints="is void: no", read_back="/series/NAME", effect="0 issued, 1 void"),
    Change("series reformat NAME --format A{number}", setup=[DECLARE], prints="format A",
           read_back="/series/NAME", effect="format A.*\nearlier.*\n$", is_safe_to_repeat=False),
    Change("series pause NAME", setup=[DECLARE], prints="paused",
           read_back="/series/NAME", effect="paused", is_safe_to_repeat=False),
    Change("series resume NAME", setup=[DECLARE, DECLARE + "/pause"], prints="no number yet\n",
           read_back="/series/NAME", effect="no max\n", is_safe_to_repeat=False),
    Change("series continue NAME 7", setup=[DECLARE], prints="last 7", reads_first=1,
           read_back="/series/NAME", effect="last 7", is_safe_to_repeat=False),
    Change("series continue NAME 7 --period 26 --instead-of 70",
           setup=[DECLARE + "?format=" + quote("{period}/{number}"),
                  DECLARE + "/periods/26?last=70"], is_safe_to_repeat=False,
           prints="last 26/7,", read_back="/series/NAME", effect="last 26/7,", reads_first=1),
    # The response for a series that does not exist suggests the command that creates it.
    Change("series delete NAME", setup=[DECLARE], prints="^deleted", reads_first=1,
           read_back="/series/NAME", effect="ticketd series create", is_safe_to_repeat=False),
)


def no_faults(requests):
    return [Fault.NONE] * requests


class OneNode(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster(size=1).nodes[1]
        self.directory = self.node.directory.parent
        self.http = self.enterContext(Connection(self.node.http_endpoint))
        self.names = (f"n{number}" for number in itertools.count())

    def prepare(self, *requests):
        self.assertEqual(set(), self.http.statuses(requests) - {200})

    def new_file(self, text):
        """Writes a file with a new name, which also replaces NAME in the text. Returns the name."""
        name = next(self.names)
        (self.directory / name).write_text(text.replace("NAME", name), "utf-8")
        return name

    def start(self, words, faults, timeout_ms=LONG_TIMEOUT_MS):
        return ProxiedCommand(self.node, words, faults, timeout_ms)


class SingleChanges(OneNode):
    def test_each_change_is_done_at_most_once_and_is_reported_truthfully(self):
        random = seeded_random()
        for change in CHANGES:
            fault_lists = [[last] for last in FINAL_ANSWERS + OUTAGES]
            for first in TRANSIENT:
                more = random.choices(TRANSIENT, k=random.randrange(3))
                fault_lists += [[first, *more, last] for last in FINAL_ANSWERS]
                fault_lists.append([first, random.choice(OUTAGES)])
            # The commands run at the same time, so that their timeouts overlap.
            started = [self.start_change(change, faults) for faults in fault_lists]
            for faults, (run, name, before) in zip(fault_lists, started):
                answer, after = run.answer(), self.read_back(change, name)
                with self.noting(run):
                    if not change.is_safe_to_repeat:  # only its last request may have been done
                        earlier = run.injected[change.reads_first:-1]
                        self.assertEqual(set(), set(earlier) - CERTAINLY_NOT_DONE)
                    if answer.code == 0 or after != before:
                        self.assertRegex(after, change.effect)
                    if answer.code == 0:
                        self.assertRegex(answer.out, change.prints)
                    else:
                        self.check_failure(change, run, is_outage=faults[-1] in OUTAGES,
                                           has_changed=after != before)

    def start_change(self, change, faults):
        """Returns the running command, its NAME, and the response of read_back() before it."""
        name = self.new_file("NAME,7\n")
        self.prepare(*(each.replace("NAME", name) for each in change.setup))
        before = self.read_back(change, name)
        run = self.start(change.command.replace("NAME", name).split(),
                         no_faults(change.reads_first) + faults,
                         SHORT_TIMEOUT_MS if faults[-1] in OUTAGES else LONG_TIMEOUT_MS)
        return run, name, before

    def read_back(self, change, name):
        response = self.http.request("GET", change.read_back.replace("NAME", name))
        return response.text.partition(", expires in")[0]  # a lock's remaining time varies

    def check_failure(self, change, run, is_outage, has_changed):
        """The error must say whether the outcome is unknown, and the command must try enough."""
        answer, injected = run.answer(), set(run.injected[change.reads_first:])
        self.assertEqual((1, ""), (answer.code, answer.out))
        says_unknown = answer.err.removeprefix("ticketd: ").startswith(change.unknown_outcome_error)
        if change.reads_first and is_outage and not says_unknown:
            self.assertFalse(has_changed)  # on a busy machine, the first read may time out
        elif injected - CERTAINLY_NOT_DONE:
            self.assertTrue(says_unknown, "the request may have been carried out")
        elif says_unknown:  # although every request was refused
            self.assertTrue(is_outage or change.may_call_refusal_unknown, "the outcome is known")

        must_retry_after = {fault for fault in change.retries_after
                            if change.is_safe_to_repeat or fault in CERTAINLY_NOT_DONE}
        if injected.issubset({*must_retry_after, Fault.NONE}):
            self.assertTrue(is_outage, "it gave up, although a retry would have got an answer")
            self.assertGreater(run.seconds, 0.9 * SHORT_TIMEOUT_MS / 1000, "it gave up early")
        self.assertLessEqual(run.injected.count(Fault.FORBIDDEN), 1, "it retried after FORBIDDEN")


class ManyRequests(OneNode):
    """Interrupts commands that need many requests, at each of them."""

    BATCH, PAGE = 400, 1_000  # `import` and `series resume` write batches, the others read pages

    def test_a_job_runs_once_or_not_at_all_and_leaves_its_lock_free(self):
        job, job_exit_code, ticketd_failed = "echo ran; false", 1, 125
        runs = [self.start(["lock", next(self.names), "--", "sh", "-c", job],
                           [*no_faults(position), fault, then, Fault.NONE])
                for position in range(5)  # without faults, the command sends five requests
                for fault in (Fault.BUSY, Fault.REPLY_LOST, Fault.OUTCOME_UNKNOWN)
                for then in FINAL_ANSWERS]
        for run in runs:
            answer, name = run.answer(), run.words[1]
            with self.noting(run):
                self.assertIn((answer.code, answer.out),
                              [(job_exit_code, "ran\n"), (ticketd_failed, "")])
                self.assertTrue(answer.code == job_exit_code or Fault.FORBIDDEN in run.injected)
                if "was not released" not in answer.err:
                    self.assertEqual(404, self.http.request("GET", f"/lock/{name}").status)

    def test_a_backup_replaces_its_file_only_if_it_succeeds(self):
        self.prepare("POST /seq/a")
        runs = [self.start(["backup", self.new_file("old")],
                           [*no_faults(position), Fault.REPLY_LOST, last])
                for position in range(8)  # without faults, it sends about seven requests
                for last in FINAL_ANSWERS]
        for run in runs:
            answer, file = run.answer(), self.directory / run.words[1]
            with self.noting(run):
                self.assertFalse(file.with_suffix(".part").exists())
                if answer.code == 0:
                    self.assertIn("intact: 1 sequence", ticketd("backup", "--verify", file).out)
                else:
                    self.assertEqual((1, b"old"), (answer.code, file.read_bytes()))
        self.assertEqual({0, 1}, {run.answer().code for run in runs})

    def test_a_command_does_its_whole_work_or_fails_and_can_be_repeated(self):
        writers = [self.interrupt(self.new_resume), self.interrupt(self.new_import)]
        five_pages = self.new_file("".join(f"s{n},{n}\n" for n in range(4 * self.PAGE + 1)))
        self.assert_exit(0, self.node.ticketd("import", five_pages))
        five_batches = self.new_file("".join(f"s{n},9\n" for n in range(4 * self.BATCH + 1)))
        self.prepare("PUT /series/a?format=" + quote("{period}-{number}"))
        last_by_period = {0: 1, 1: self.PAGE + 1, 2: 1}
        documents = self.new_file("".join(
            f"r{period}-{n},{period}-{n}\n"
            for period, last in last_by_period.items() for n in range(1, last + 1)))
        self.assert_exit(0, self.node.ticketd("series", "resume", "a", documents, "--yes"))
        readers = [self.interrupt(lambda command=command: command.split()) for command in (
            "list --prefix s -o json", f"import {five_batches} --dry-run", "series list a --csv",
            f"series check a {documents}")]
        for undisturbed, must_succeed_by_run in writers:
            self.check_effects(undisturbed, must_succeed_by_run)
        for undisturbed, must_succeed_by_run in readers:
            self.check_outputs(undisturbed, must_succeed_by_run)

    def interrupt(self, new_command):
        """Runs a command without faults, and then starts it with faults at each request."""
        undisturbed = self.start(new_command(), [Fault.NONE])
        self.assert_exit(0, undisturbed.answer())
        requests = len(undisturbed.injected)
        self.assertGreater(requests, 4, undisturbed)
        # The requests after the refusal would succeed, so a command must not overlook it.
        refusal = [Fault.REPLY_LOST, Fault.FORBIDDEN, Fault.NONE]
        must_fail = [self.start(new_command(), no_faults(n) + refusal) for n in range(requests)]
        # The timeout applies to each request. It is shorter than five late replies together.
        timeout_ms = int(4.5 * LATE_REPLY_S * 1000)
        must_succeed = [self.start(new_command(), [Fault.REPLY_LOST, Fault.NONE] * requests),
                        self.start(new_command(), [Fault.LATE_REPLY], timeout_ms)]
        return undisturbed, {run: run in must_succeed for run in must_fail + must_succeed}

    def new_import(self):
        lines = (f"NAME-{n},{n}\n" for n in range(4 * self.BATCH + 1))
        return ["import", self.new_file("".join(lines))]

    def new_resume(self):
        """The list lacks every hundredth number, so the command also records lost numbers."""
        lines = (f"r{n},{n}\n" for n in range(1, 2 * self.BATCH + 2) if n % 100 != 0)
        series = file = self.new_file("".join(lines))
        self.prepare(f"PUT /series/{series}")
        return ["series", "resume", series, file, "--yes"]

    def effect_of(self, run):
        """Returns what a command of new_import() or new_resume() has stored, without its name."""
        match run.words:
            case ["import", name]:
                return self.node.ticketd("list", "--prefix", f"{name}-").out.replace(f"{name}-", "")
            case ["series", "resume", name, *_]:
                page = self.http.request("GET", f"/series/{name}/numbers?limit={self.PAGE}",
                                         ["Accept: application/json"])
                return [(each["number"], each.get("reference"))
                        for each in json.loads(page.text)["numbers"]]

    def check_effects(self, undisturbed, must_succeed_by_run):
        """A command that fails must say how to go on, and running it again must finish the work."""
        expected = self.effect_of(undisturbed)
        for run, must_succeed in must_succeed_by_run.items():
            answer = run.answer()
            with self.noting(run):
                self.assert_exit(0 if must_succeed else 1, answer)
                if not must_succeed:
                    self.assertRegex(answer.err, "same command" if self.effect_of(run)
                                     else "same command|nothing was changed")
                    self.assert_exit(0, self.node.ticketd(*run.words))
                self.assertTrue(expected == self.effect_of(run))  # a diff would be too long

    def check_outputs(self, undisturbed, must_succeed_by_run):
        """A command that fails may print the beginning of its output, but never all of it."""
        for run, must_succeed in must_succeed_by_run.items():
            answer, expected = run.answer(), undisturbed.answer().out
            with self.noting(run):
                self.assert_exit(0 if must_succeed else 1, answer)
                self.assertTrue(expected.startswith(answer.out))
                self.assertEqual(must_succeed, answer.out == expected)


if __name__ == "__main__":
    main()
