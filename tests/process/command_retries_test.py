#!/usr/bin/python3
"""What a command reports agrees with what the cluster did, whatever happens to its attempts."""

import itertools
import json
from collections import namedtuple

from support.faulty_proxy import LATE_S, REFUSALS, Attempts, Fate
from support.harness import ProcessTest, main, seeded_random
from support.http_client import Connection, request_bytes
from support.node import ticketd

PASSING = (Fate.UNREACHABLE, Fate.BUSY, Fate.NO_LEADER, Fate.REQUEST_LOST, Fate.REPLY_LOST,
           Fate.UNKNOWN)
# A command does not wait for its timeout after these, so it gets a long one.
DECISIVE = (Fate.ANSWERED, Fate.FORBIDDEN)
LASTING = (Fate.UNREACHABLE, Fate.NO_LEADER, Fate.NO_SPACE, Fate.SILENCE)
HARMLESS = {Fate.UNREACHABLE, *REFUSALS}
LONG_MS, SHORT_MS = 20_000, 400

# In each text, @ stands for a name that only one case uses.
#   prints    a pattern for the output after success
#   prepare   HTTP requests that come first
#   probe     a path to read afterward, and a pattern for the response if the command took effect
#             exactly once. If it had no effect, the response is the same as before
#   survives  the fates after which it tries again
#   doubt     the beginning of its message if it may have taken effect
#   reads     the number of requests before the change
Change = namedtuple("Change", "words prints prepare probe survives doubt reads",
                    defaults=(PASSING, "outcome unknown", 0))
SERIES = ["PUT /series/@"]
# A second copy of some changes could undo what somebody else has done since the first.
CERTAINLY_NOT_DONE = (Fate.UNREACHABLE, Fate.BUSY, Fate.NO_LEADER)
CHANGES = (
    Change("next @ --count 3", "^0-2\n$", [], ("/seq/@", "^2$"), (Fate.UNREACHABLE, Fate.BUSY)),
    Change("next @ --count 3 --idempotency-key @", "^0-2\n$", [], ("/seq/@", "^2$"),
           set(PASSING) - {Fate.NO_LEADER}),
    Change("import @", "listed number: 1\n", [], ("/seq/@", "^7$"), doubt="the import stopped"),
    Change("unlock @", "^released|is not held", ["POST /lock/@?owner=ann&ttl_ms=600000"],
           ("/lock/@", "not held|free"), reads=1),
    Change("series create @ --start 5", "start 5", [], ("/series/@", "start 5"),
           CERTAINLY_NOT_DONE),
    Change("series take @ a", "^1\n$", SERIES, ("/series/@", "last 1, 1 issued")),
    Change("series void @ a --reason no", "is void: no", [*SERIES, "PUT /series/@/refs/a"],
           ("/series/@", "0 issued, 1 void")),
    Change("series continue @ 7", "last 7", SERIES, ("/series/@", "last 7"), CERTAINLY_NOT_DONE),
    Change("series continue @ 7 --period 26 --instead-of 70", "last 26/7,",
           ["PUT /series/@?format=%7Bperiod%7D/%7Bnumber%7D", "PUT /series/@/periods/26?last=70"],
           ("/series/@", "last 26/7,"), CERTAINLY_NOT_DONE),
    Change("series delete @", "^deleted", SERIES, ("/series/@", "ticketd series create"),
           CERTAINLY_NOT_DONE),
)


class OneNode(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster(1)[1]
        self.directory = self.node.directory.parent
        self.http = self.enterContext(Connection(self.node.http_endpoint))
        self.names = (f"n{number}" for number in itertools.count())

    def prepare(self, requests):
        for first in range(0, len(requests), 100):
            some = requests[first:first + 100]
            self.http.send(b"".join(request_bytes(*each.split()) for each in some))
            self.assertEqual({200}, {self.http.response().status for _ in some})


class Changes(OneNode):
    def probe(self, change, name):
        response = self.http.request("GET", change.probe[0].replace("@", name))
        return response.text.partition(", expires in")[0]

    def begin(self, change, history):
        name = next(self.names)
        self.prepare([each.replace("@", name) for each in change.prepare])
        (self.directory / name).write_text(f"{name},7\n", "utf-8")
        return self.probe(change, name), history, name, Attempts(
            self.node, change.words.replace("@", name).split(),
            [*[Fate.ANSWERED] * change.reads, *history],
            LONG_MS if history[-1] in DECISIVE else SHORT_MS)

    def judge(self, change, case):
        before, history, name, run = case
        answer, after = run.answer(), self.probe(change, name)
        met = set(run.met[change.reads:])
        is_in_doubt = answer.err.removeprefix("ticketd: ").startswith(change.doubt)
        if change.survives == CERTAINLY_NOT_DONE:
            self.assertLessEqual(set(run.met[:-1]), HARMLESS, "it was repeated")
        if answer.code == 0 or after != before:
            self.assertRegex(after, change.probe[1])
        if answer.code == 0:
            self.assertRegex(answer.out, change.prints)
            return
        self.assertEqual((1, ""), (answer.code, answer.out))
        if change.reads and not is_in_doubt and history[-1] in LASTING:
            self.assertEqual(before, after)  # on a busy machine, the read may time out
        elif not met <= HARMLESS:
            self.assertTrue(is_in_doubt, "the failure looks certain")
        elif change.words.startswith(("next", "series")) and history[-1] in DECISIVE:
            self.assertFalse(is_in_doubt, "every attempt was refused")
        if met <= {*change.survives, Fate.ANSWERED}:
            self.assertNotIn(history[-1], DECISIVE, "it gave up")
            self.assertGreater(run.seconds, 0.9 * SHORT_MS / 1000, "it gave up early")
        self.assertLessEqual(run.met.count(Fate.FORBIDDEN), 1)

    def test_each_change_is_done_at_most_once_and_is_reported_truthfully(self):
        random = seeded_random()
        for change in CHANGES:
            histories = [[last] for last in DECISIVE + LASTING]
            for first in PASSING:
                more = random.choices(PASSING, k=random.randrange(3))
                histories += [[first, *more, last] for last in DECISIVE]
                histories.append([first, random.choice(LASTING)])
            for case in [self.begin(change, history) for history in histories]:
                case[-1].answer()
                with self.noting(case[-1]):
                    self.judge(change, case)

    def test_a_job_runs_once_or_not_at_all_and_leaves_its_lock_free(self):
        runs = [Attempts(self.node, ["lock", next(self.names), "--", "sh", "-c", "echo ran; false"],
                         [*[Fate.ANSWERED] * part, fate, then, Fate.ANSWERED], LONG_MS)
                for part, fate, then in itertools.product(
                    range(5), (Fate.BUSY, Fate.REPLY_LOST, Fate.UNKNOWN), DECISIVE)]
        for run in runs:
            answer, name = run.answer(), run.words[1]
            with self.noting(run):
                self.assertIn((answer.code, answer.out), [(1, "ran\n"), (125, "")])
                self.assertTrue(answer.code == 1 or Fate.FORBIDDEN in run.met)
                if "was not released" not in answer.err:
                    self.assertEqual(404, self.http.request("GET", f"/lock/{name}").status)


class Parts(OneNode):
    """Interrupts commands that need many requests, at each of them."""

    # Leaves a late reply ample time, but not five of them.
    PATIENT_MS = int(4.5 * LATE_S * 1000)

    def interruptions(self, parts):
        """Yields histories, each with its timeout, and whether the command must succeed."""
        for part in range(parts):
            yield [*[Fate.ANSWERED] * part, Fate.REPLY_LOST, Fate.FORBIDDEN], LONG_MS, False
        yield [Fate.REPLY_LOST, Fate.ANSWERED] * parts, LONG_MS, True
        yield [Fate.LATE], self.PATIENT_MS, True

    def run_all(self, words_for):
        """Returns an undisturbed run, and the interrupted runs, which may still be running."""
        whole = Attempts(self.node, words_for(), [Fate.ANSWERED], LONG_MS)
        self.assert_exit(0, whole.answer())
        self.assertGreater(len(whole.met), 4, whole)
        return whole, [(Attempts(self.node, words_for(), history, timeout_ms), must_succeed)
                       for history, timeout_ms, must_succeed in self.interruptions(len(whole.met))]

    def new_file(self, text):
        name = next(self.names)
        (self.directory / name).write_text(text.replace("@", name), "utf-8")
        return name

    def importing(self):
        return ["import", self.new_file("".join(f"@-{n},{n}\n" for n in range(1_601)))]

    def resuming(self):
        name = self.new_file("".join(f"r{n},{n}\n" for n in range(1, 802) if n % 100))
        self.prepare([f"PUT /series/{name}"])
        return ["series", "resume", name, name, "--yes"]

    def effect_of(self, words):
        if words[0] == "import":
            listed = self.node.ticketd("list", "--prefix", f"{words[1]}-").out
            return listed.replace(f"{words[1]}-", "")
        numbers = self.http.request("GET", f"/series/{words[2]}/numbers?limit=1000",
                                    ["Accept: application/json"]).text
        return [(each["number"], each.get("reference")) for each in json.loads(numbers)["numbers"]]

    def judge_change(self, whole, runs):
        expected = self.effect_of(whole.words)
        for run, must_succeed in runs:
            answer = run.answer()
            with self.noting(run):
                self.assert_exit(0 if must_succeed else 1, answer)
                if not must_succeed:
                    self.assertRegex(answer.err, "same command" if self.effect_of(run.words)
                                     else "same command|nothing was changed")
                    self.assert_exit(0, self.node.ticketd(*run.words))
                self.assertTrue(expected == self.effect_of(run.words))

    def judge_report(self, whole, runs):
        for run, must_succeed in runs:
            answer, expected = run.answer(), whole.answer().out
            with self.noting(run):
                self.assert_exit(0 if must_succeed else 1, answer)
                self.assertTrue(expected.startswith(answer.out))
                self.assertEqual(must_succeed, answer.out == expected)

    def test_a_command_does_its_whole_work_or_fails_and_can_be_repeated(self):
        changes = [self.run_all(self.resuming), self.run_all(self.importing)]
        sequences = self.new_file("".join(f"s{n},{n}\n" for n in range(4_001)))
        self.assert_exit(0, self.node.ticketd("import", sequences))
        some = self.new_file("".join(f"s{n},9\n" for n in range(1_601)))
        self.prepare(["PUT /series/a?format=%7Bperiod%7D-%7Bnumber%7D"])
        documents = self.new_file("".join(f"r{p}-{n},{p}-{n}\n" for p, last in enumerate(
            (1, 1_001, 1)) for n in range(1, last + 1)))
        self.assert_exit(0, self.node.ticketd("series", "resume", "a", documents, "--yes"))
        reports = [self.run_all(words.split) for words in (
            "list --prefix s -o json", f"import {some} --dry-run", "series list a --csv",
            f"series check a {documents}")]
        for change in changes:
            self.judge_change(*change)
        for report in reports:
            self.judge_report(*report)

    def test_a_backup_replaces_its_file_only_if_it_succeeds(self):
        self.prepare(["POST /seq/a"])
        runs = [Attempts(self.node, ["backup", self.new_file("old")],
                         [*[Fate.ANSWERED] * part, Fate.REPLY_LOST, last], LONG_MS)
                for part in range(8) for last in DECISIVE]
        for run in runs:
            answer, file = run.answer(), self.directory / run.words[1]
            with self.noting(run):
                self.assertFalse(file.with_suffix(".part").exists())
                if answer.code == 0:
                    self.assertIn("intact: 1 sequence", ticketd("backup", "--verify", file).out)
                else:
                    self.assertEqual((1, b"old"), (answer.code, file.read_bytes()))
        self.assertEqual({0, 1}, {run.answer().code for run in runs})


if __name__ == "__main__":
    main()
