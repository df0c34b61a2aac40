#!/usr/bin/python3
"""`ticketd series check` and `ticketd series resume` agree with a model, on random data.

Both compare a series' register with an application's list of its documents. `check` reports the
differences. `resume` adds the numbers that a restored backup lacks, records the gaps between them
as lost, and asks for confirmation if it distrusts the list. support/register_model.py predicts
output, exit code and register. For another kind of mistake in a list, extend random_list(). For a
fixed list, call declare(), take(), restore() and then assert_resume()."""

import itertools
import json
import os
import re
import time
from urllib.parse import quote

from support import isolation
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import Connection
from support.node import LEADING, ticketd
from support.register_model import FORMAT, DocumentList, Entry, Line, Number, Register, formatted
from support.shim import Clock, Shim

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

# `check` ignores recent takes and voids, by default for 600 s. These options select each span.
OPTIONS_BY_IGNORED_S = {0: ["--ignore-last", "0"], 60: ["--ignore-last", "1m"], 600: [],
                        7_200: ["--ignore-last", "2h"]}
# Takes and voids happen at these ages: just outside and just inside each span.
AGES_S = (7_201, 7_199, 601, 599, 61, 59, 0)
PAGE = 1_000  # the commands read this many records with one request
RESUME_WARNINGS = ("may be outdated",  # the list is empty, or lacks known numbers
                   "cannot be undone",  # too many numbers would be lost, or a period would begin
                   "listed twice", "is not paused", "voids numbers")


class CheckAndResume(ProcessTest):
    """The node's wall clock stands still, at first at the oldest of AGES_S."""

    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster()
        self.node = self.cluster.add(1)
        self.shim = Shim(self.node)
        self.now_s = int(time.time())
        self.shim.stop_wall_clock(self.now_s - AGES_S[0])
        self.node.start()
        self.new_references = (f"r{number}" for number in itertools.count())

    def write_file(self, lines):
        file = self.cluster.directory / "list"
        file.write_text("".join(f"{line}\n" for line in lines), "utf-8")
        return file

    def test_check_and_resume_agree_with_a_model_of_the_register(self):
        registers = [self.declare(f"s{number}") for number in range(10)]
        # One period grows to the end of its first page, or a little beyond.
        self.take(registers[0], registers[0].periods[0], count=PAGE - self.random.randrange(4),
                  time_s=self.now_s - AGES_S[0])
        self.take_and_void_at_each_age(registers)
        self.restore(registers)
        # `resume` also asks about a list that only lacks the last number, or only voids it. Random
        # lists are seldom so close to the register.
        for register in registers:
            issued = sorted(Line(number, entry.reference) for number, entry
                            in register.entries.items() if entry.state == "issued")
            for documents in (DocumentList(issued[:-1], has_state_column=True),
                              DocumentList(issued, has_state_column=True, voids=set(issued[-1:]))):
                with self.noting(f"the end of {register.rows()[-30:]}, {documents.voids}"):
                    self.assert_resume(register, documents, "--dry-run")
        for ignored_s, register in itertools.product(OPTIONS_BY_IGNORED_S, registers):
            documents = self.random_list(register)
            with self.noting(f"{ignored_s} s, {register.rows()[-30:]}, {documents.lines[-30:]}, "
                             f"{documents.repeated}, {documents.voids}"):
                self.assert_check(register, documents, ignored_s)
                self.assert_resume(register, documents,
                                   *self.random.choice(([], ["--yes"], ["--dry-run"])))

    def test_resume_asks_exactly_when_too_many_numbers_would_be_lost(self):
        # It asks if over 20 more are lost than added, or if more than 1,000 are lost.
        cases = [(self.declare(f"s{lost}"), added, lost)
                 for added, lost in ((2, 22), (2, 23), (990, 1_000), (990, 1_001))]
        for register, _, _ in cases:
            self.take(register, period="known", count=1, time_s=self.now_s)
        self.restore([register for register, _, _ in cases])
        for register, added, lost in cases:
            taken = Number("known", register.start)
            lines = [Line(taken, register.entries[taken].reference)]
            lines += [Line(Number("known", taken.value + lost + 1 + n), f"new{n}")
                      for n in range(added)]
            with self.noting(f"{added} added, {lost} lost"):
                self.assert_resume(register, DocumentList(lines))

    def test_check_reports_a_number_that_a_wrong_clock_has_dated_into_the_future(self):
        register = self.declare("invoices")
        for ahead_s in (599, 601, 10**9):
            self.shim.stop_wall_clock(self.now_s + ahead_s)
            self.take(register, register.periods[0], count=1, time_s=self.now_s + ahead_s)
        self.shim.stop_wall_clock(self.now_s)
        # The first number is within 10 minutes of now, so it is ignored. The other two are not.
        self.assertRegex(self.run_with_list("check", register, DocumentList([])).out,
                         "ignored.* 10 min: 1\ndifferences: 2\n$")

    def test_series_and_periods_are_complete_beyond_one_page(self):
        names = periods = [f"{number:04}" for number in range(PAGE + self.random.randint(1, 2))]
        self.put([f"/series/{name}?format={quote(FORMAT)}" for name in names])
        # The last series gets all periods, each with the one number "N<period>-1".
        self.put([f"/series/{names[-1]}/refs/r{period}?period={period}" for period in periods])
        self.restore()
        for action in ("get", "list"):
            lines = self.node.ticketd("series", action, names[-1]).out
            self.assertEqual(periods, re.findall(r"N(\d+)-1\b", lines)[-len(periods):])
        listed = json.loads(self.node.ticketd("series", "list", "-o", "json").out)["series"]
        self.assertEqual(names, [each["name"] for each in listed])
        # Without a list, `resume` counts the paused series and needs --yes, except in a dry run.
        self.assert_exit(0, self.node.ticketd("series", "resume", "--all", "--dry-run"))
        self.assert_exit(1, self.node.ticketd("series", "resume", "--all"), rf"\({len(names)}\)")
        file = self.write_file(["series,reference,number",
                                *(f"{names[-1]},r{period},N{period}-1" for period in periods),
                                *(f"{name},new,Nnew-1" for name in names)])
        self.assertIn(f"differences: {len(names)}\n",
                      self.node.ticketd("series", "check", "--all", file).out)
        self.assert_exit(0, self.node.ticketd("series", "resume", "--all", file, "--yes"))
        self.assert_exit(0, self.node.ticketd("series", "check", "--all", file, "--ignore-last", 0))

    # --- These change the node and the model alike ------------------------------------------------

    def put(self, paths):
        with Connection(self.node.http_endpoint) as connection:
            self.assertEqual(set(), connection.statuses([f"PUT {path}" for path in paths]) - {200})

    def declare(self, name):
        """Declares a series with random periods, and returns its model."""
        # Periods are sorted as text, so 10 comes before 9.
        periods = self.random.sample(["10", "9", "a"], self.random.randint(1, 3))
        register = Register(name, start=self.random.choice((0, 1, 5)), periods=periods)
        register.continued_after = {period: register.start + self.random.randrange(3)
                                    for period in periods if self.random.random() < 0.3}
        self.put([f"/series/{name}?format={quote(FORMAT)}&start={register.start}"])
        self.put([f"/series/{name}/periods/{period}?last={last}"
                  for period, last in register.continued_after.items()])
        return register

    def take(self, register, period, count, time_s):
        references = list(itertools.islice(self.new_references, count))
        self.put([f"/series/{register.name}/refs/{each}?period={period}" for each in references])
        for value, reference in enumerate(references, register.next(period)):
            register.entries[Number(period, value)] = Entry(reference, time_s)

    def take_and_void_at_each_age(self, registers):
        for time_s in (self.now_s - age_s for age_s in AGES_S):
            self.shim.stop_wall_clock(time_s)
            for register in registers:
                self.take(register, self.random.choice(register.periods),
                          count=self.random.randrange(4), time_s=time_s)
                if register.entries:
                    entry = self.random.choice(list(register.entries.values()))
                    self.put([f"/series/{register.name}/refs/{entry.reference}/void?reason=no"])
                    entry.voided_s = entry.voided_s or time_s  # a second void keeps the first time

    def restore(self, models=()):
        """Replaces the node with one that is restored from its backup, which pauses all series."""
        backup = self.cluster.directory / "backup"
        self.assert_exit(0, self.node.ticketd("backup", backup))
        self.node.stop()
        self.node = self.cluster.add(2)
        # --forward makes sequences skip numbers. It does not affect series.
        self.assert_exit(0, ticketd(*self.node.command_line("restore", backup, "--id", 2,
                                                            "--forward", 1, "--yes")))
        self.shim = Clock(self.node, speed=1)  # a Shim that also controls the monotonic clock
        self.shim.stop_wall_clock(self.now_s)
        self.node.rejoin().wait_line(LEADING)
        wait_until(lambda: self.node.ticketd("next").code == 0, "the restored node to serve")
        for register in models:
            register.is_paused = True

    # --- Random lists -----------------------------------------------------------------------------

    def random_list(self, register):
        """Returns the list of an application that may be behind, ahead, or wrong."""
        chance, choice = self.random.random, self.random.choice
        # Behind: the list has only a share of the register. A lost number may get a reference.
        share = choice((0, 0.6, 0.9, 1, 1))
        lines = {Line(number, entry.reference or choice(("", next(self.new_references))))
                 for number, entry in register.entries.items() if chance() < share}
        # Ahead: it has numbers that the backup lacks, perhaps in a period that the backup lacks.
        for period in [*register.periods, "new"]:
            if chance() < 0.25:
                lines |= self.lines_beyond_end(register, period)
        # Wrong: one more line pairs any number with no reference, a new one, or a used one.
        if chance() < 0.5:
            period = choice(register.periods)
            number = Number(period, self.random.randrange(register.next(period) + 2))
            used = [entry.reference for entry in register.entries.values()] + [""]
            lines.add(Line(number, choice(("", next(self.new_references), choice(used)))))
        documents = DocumentList(sorted(lines))
        # The state of one line in ten disagrees with the register.
        voids = {line for line in documents.lines if line.reference
                 and chance() < (0.9 if register.state(line.number) == "void" else 0.1)}
        if chance() < 0.5:
            documents.has_state_column, documents.voids = True, voids
        if lines and chance() < 0.2:
            documents.repeated = choice(documents.lines)
        return documents

    def lines_beyond_end(self, register, period):
        lines = set()
        # Skipped numbers become lost. With one new document, `resume` asks if over 21 are lost.
        for skipped in self.random.choice(([0], [0], [0, 1], [2], [0, 4], [21], [22])):
            new = next(self.new_references)
            # The number has no reference, or one (twice as often), or is listed in both ways.
            references = self.random.choice(([""], [new], [new], ["", new]))
            lines |= {Line(Number(period, register.next(period) + skipped), reference)
                      for reference in references}
        return lines

    # --- These run a command, and compare it with the model ---------------------------------------

    def run_with_list(self, action, register, documents, *options):
        """Runs `ticketd series ACTION` on a CSV file with rows and columns in random order."""
        rows = [{"reference": line.reference, "number": formatted(line.number), "total": "9.90",
                 "state": "void" if line in documents.voids else "issued"}
                for line in documents.lines_in_file()]
        rows.append({"reference": "unfinished", "number": "", "total": "", "state": "draft"})
        columns = ["reference", "number", *self.random.choice(([], ["total"]))]  # total is ignored
        if documents.has_state_column:
            columns.append("state")
        self.random.shuffle(rows)
        self.random.shuffle(columns)
        file = self.write_file([",".join(columns),
                                *(",".join(row[column] for column in columns) for row in rows)])
        os.utime(file, (self.now_s + 3_600,) * 2)  # `resume` distrusts files from before a restore
        return self.node.ticketd("series", action, register.name, file, *options)

    def assert_check(self, register, documents, ignored_s):
        only_period = self.random.choice((None, None, *register.periods))

        def is_selected(number):
            return only_period in (None, number.period)

        def is_ignored(difference):
            return ignored_s and difference.time_s and difference.time_s >= self.now_s - ignored_s

        answer = self.run_with_list("check", register, documents, *OPTIONS_BY_IGNORED_S[ignored_s],
                                    *(("--period", only_period) if only_period else ()))
        found = [each for each in register.differences(documents) if is_selected(each.number)]
        reported = [(each.kind, formatted(each.number)) for each in found if not is_ignored(each)]
        self.assert_exit(1 if reported else 0, answer)
        self.assertCountEqual(reported, re.findall(r"^([a-z ]+): (N\S+) ", answer.out, re.M))
        listed = [line.number for line in documents.lines_in_file() if is_selected(line.number)]
        totals = {"numbers in the register": sum(map(is_selected, register.entries)),
                  "numbers in the list": len(listed),
                  "not compared": sum(map(register.predates_ticketd, listed)),
                  "ignored": len(found) - len(reported), "differences": len(reported)}
        printed = dict(re.findall(r"^([a-z ]+)(?:,.*)?: (\d+)$", answer.out, re.M))
        self.assertEqual(totals, {name: int(printed.get(name, 0)) for name in totals})

    def assert_resume(self, register, documents, *options):
        answer = self.run_with_list("resume", register, documents, *options)
        reasons_to_ask = register.reasons_to_ask(documents)
        if register.is_contradicted(documents):
            self.assert_exit(1, answer, "nothing was changed")
        elif reasons_to_ask and not options:
            self.assert_exit(1, answer, "--yes")  # without a terminal, it fails instead of asking
        else:
            warning = re.search("|".join(RESUME_WARNINGS), answer.err)
            self.assertEqual(bool(reasons_to_ask), bool(warning), (reasons_to_ask, answer))
            added = register.additions(documents)
            lost = sum(not reference for reference in added.values())
            self.assertIn(f"from the list: {len(added) - lost}\nnumbers recorded as lost: {lost}\n",
                          self.assert_exit(0, answer).out)
            if "--dry-run" not in options:
                register.resume(documents, self.now_s)
        rows = json.loads(self.node.ticketd("series", "list", register.name, "-o", "json").out)
        self.assertEqual(register.rows(), [(row["text"], row["state"], row.get("reference") or "")
                                           for row in rows["numbers"]])
        with Connection(self.node.http_endpoint) as connection:
            lookup = connection.request("GET", f"/series/{register.name}/refs/unknown")
        self.assertEqual(503 if register.is_paused else 404, lookup.status, "503 means paused")


if __name__ == "__main__":
    main()
