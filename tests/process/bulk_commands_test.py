#!/usr/bin/python3
"""Compares commands that read or repair many records with models, on random data."""

import itertools
import json
import os
import re
import time

from support import isolation
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import Connection, request_bytes
from support.node import LEADING, ticketd
from support.register_model import Entry, Listing, Register
from support.shim import Clock, Shim

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

# Takes and voids happen just inside and just outside each window of --ignore-last.
WINDOWS_S = {("--ignore-last", "0"): 0, ("--ignore-last", "1m"): 60, (): 600,
             ("--ignore-last", "2h"): 7_200}
AGES_S = (7_201, 7_199, 601, 599, 61, 59, 0)
PAGE = 1_000


class Reports(ProcessTest):
    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster()
        self.node = self.cluster.add(1)
        self.clock = Shim(self.node).control.real
        self.now_s = int(time.time())
        self.set_clock(self.now_s - AGES_S[0])
        self.node.start()
        self.references = (f"r{number}" for number in itertools.count())

    def set_clock(self, time_s):
        """Stops the node's wall clock at this time."""
        self.clock[:3] = [time.time_ns(), time_s * 10**9, 1]

    def put(self, paths):
        with Connection(self.node.http_endpoint) as connection:
            for first in range(0, len(paths), 100):
                some = paths[first:first + 100]
                connection.send(b"".join(request_bytes("PUT", path) for path in some))
                self.assertEqual({200}, {connection.response().status for _ in some})

    def write(self, lines):
        file = self.cluster.directory / "list"
        file.write_text("".join(f"{line}\n" for line in lines), "utf-8")
        return file

    # --- Series -----------------------------------------------------------------------------------

    def declare(self, name):
        periods = self.random.sample(["10", "9", "a"], self.random.randint(1, 3))
        register = Register(name, self.random.choice((0, 1, 5)), periods)
        register.before = {period: register.start + self.random.randrange(3)
                           for period in periods if self.random.random() < 0.3}
        self.put([f"/series/{name}?format=N%7Bperiod%7D-%7Bnumber%7D&start={register.start}"])
        self.put([f"/series/{name}/periods/{period}?last={last}"
                  for period, last in register.before.items()])
        return register

    def take(self, register, period, count, time_s):
        references = list(itertools.islice(self.references, count))
        self.put([f"/series/{register.name}/refs/{each}?period={period}" for each in references])
        for number, reference in enumerate(references, register.next(period)):
            register.entries[period, number] = Entry(reference, time_s)

    def fill(self, registers):
        for time_s in (self.now_s - age_s for age_s in AGES_S):
            self.set_clock(time_s)
            for register in registers:
                self.take(register, self.random.choice(register.periods), self.random.randrange(4),
                          time_s)
                # This may repeat a void, which must keep its first time.
                for entry in self.random.sample(list(register.entries.values()),
                                                min(1, len(register.entries))):
                    self.put([f"/series/{register.name}/refs/{entry.reference}/void?reason=no"])
                    entry.voided_s = entry.voided_s or time_s

    def random_list(self, register):
        """Returns the list of an application that may be behind, ahead, or wrong."""
        chance, kept = self.random.random, self.random.choice((0, 0.6, 0.9, 1, 1))
        listed = {(place, entry.reference or self.random.choice(("", next(self.references))))
                  for place, entry in register.entries.items() if chance() < kept}
        for period in (each for each in [*register.periods, "new"] if chance() < 0.25):
            for ahead in self.random.choice(([0], [0], [0, 1], [2], [0, 4], [21], [22])):
                place = (period, register.next(period) + ahead)
                listed |= {(place, each) for each in self.random.choice(
                    ([""], [next(self.references)], [next(self.references)],
                     ["", next(self.references)]))}
        if chance() < 0.5:
            period = self.random.choice(register.periods)
            known = [each.reference for each in [*register.entries.values(), Entry("", 0)]]
            listed.add(((period, self.random.randrange(register.next(period) + 2)),
                        self.random.choice(("", next(self.references), self.random.choice(known)))))
        lines = sorted(listed)
        voids = {(place, reference) for place, reference in lines if reference and chance() < (
            0.9 if place in register.entries and register.entries[place].state == "void" else 0.1)}
        return Listing(lines, voids if chance() < 0.5 else None,
                       self.random.choice(lines) if lines and chance() < 0.2 else None)

    def series(self, action, register, listed, *options):
        rows = [{"reference": reference, "number": register.text(place), "total": "9.90",
                 "state": "void" if listed.is_void((place, reference)) else "issued"}
                for place, reference in [*listed.lines, *filter(None, [listed.repeated])]]
        rows.append({"reference": "unfinished", "number": "", "total": "", "state": "draft"})
        columns = ["reference", "number", *self.random.choice(([], ["total"]))]
        columns += [] if listed.voids is None else ["state"]
        self.random.shuffle(rows)
        self.random.shuffle(columns)
        file = self.write([",".join(columns), *(",".join(map(row.get, columns)) for row in rows)])
        os.utime(file, (self.now_s + 3_600,) * 2)  # newer than any restore
        return self.node.ticketd("series", action, register.name, file, *options)

    def check(self, register, listed, window):
        period = self.random.choice((None, None, *register.periods))
        answer = self.series("check", register, listed, *window,
                             *(("--period", period) if period else ()))
        found = [each for each in register.differences(listed) if period in (None, each[1][0])]
        since_s = self.now_s - WINDOWS_S[window]
        reported = [(kind, register.text(place)) for kind, place, time_s in found
                    if time_s is None or time_s < since_s or not WINDOWS_S[window]]
        self.assert_exit(1 if reported else 0, answer)
        self.assertCountEqual(reported, re.findall(r"^([a-z ]+): (N\S+) ", answer.out, re.M))
        places = [place for place, _ in [*listed.lines, *filter(None, [listed.repeated])]
                  if period in (None, place[0])]
        totals = {"numbers in the register": sum(period in (None, p) for p, _ in register.entries),
                  "numbers in the list": len(places),
                  "not compared": sum(map(register.is_from_before, places)),
                  "ignored": len(found) - len(reported), "differences": len(reported)}
        printed = dict(re.findall(r"^([a-z ]+)(?:,.*)?: (\d+)$", answer.out, re.M))
        self.assertEqual(totals, {name: int(printed.get(name, 0)) for name in totals})

    def resume(self, register, listed, option):
        answer = self.series("resume", register, listed, *option)
        if register.is_contradicted(listed):
            self.assert_exit(1, answer, "nothing was changed")
        elif not option and register.resume_asks(listed):
            self.assert_exit(1, answer, "--yes")
        else:
            warning = re.search("cannot be undone|is not paused|may be outdated|listed twice",
                                answer.err)
            self.assertEqual(register.resume_asks(listed), bool(warning), answer)
            added = register.additions(listed)
            lost = list(added.values()).count("")
            self.assertIn(f"from the list: {len(added) - lost}\nnumbers recorded as lost: {lost}\n",
                          self.assert_exit(0, answer).out)
            if option != ["--dry-run"]:
                voids = register.new_voids(listed)
                register.entries |= {at: Entry(each, self.now_s) for at, each in added.items()}
                for place in voids:
                    register.entries[place].voided_s = self.now_s
                register.is_paused = False
        rows = json.loads(self.node.ticketd("series", "list", register.name, "-o", "json").out)
        self.assertEqual(register.rows(), [(row["text"], row["state"], row.get("reference") or "")
                                           for row in rows["numbers"]])
        with Connection(self.node.http_endpoint) as connection:
            lookup = connection.request("GET", f"/series/{register.name}/refs/unknown")
        self.assertEqual(503 if register.is_paused else 404, lookup.status)

    def restore(self, registers):
        backup = self.cluster.directory / "backup"
        self.assert_exit(0, self.node.ticketd("backup", backup))
        self.node.stop()
        self.node = self.cluster.add(2)
        self.assert_exit(0, ticketd(*self.node.command_line("restore", backup, "--id", 2,
                                                            "--forward", 1, "--yes")))
        clocks = Clock(self.node, speed=1)
        self.clock = clocks.control.real
        self.set_clock(self.now_s)
        self.node.rejoin().wait_line(LEADING)
        clocks.jump(4)  # it looks for old members for this long
        wait_until(lambda: self.node.ticketd("next").code == 0, "the restored node to serve")
        for register in registers:
            register.is_paused = True

    def test_check_and_resume_agree_with_a_model_of_the_register(self):
        registers = [self.declare(f"s{number}") for number in range(10)]
        self.take(registers[0], registers[0].periods[0], PAGE - self.random.randrange(4),
                  self.now_s - AGES_S[0])
        self.fill(registers)
        self.restore(registers)
        for register in registers:
            issued = sorted((place, entry.reference) for place, entry in register.entries.items()
                            if entry.state == "issued")
            with self.noting(f"all but the last of {register.rows()[-30:]}"):
                self.resume(register, Listing(issued[:-1], set()), ["--dry-run"])
        for window, register in itertools.product(WINDOWS_S, registers):
            listed = self.random_list(register)
            with self.noting(f"{window} {register.rows()[-30:]}, {listed.lines[-30:]}, "
                             f"{listed.repeated}, {listed.voids}"):
                self.check(register, listed, window)
                self.resume(register, listed, self.random.choice(([], ["--yes"], ["--dry-run"])))

    def test_resume_asks_exactly_when_too_many_numbers_would_be_lost(self):
        cases = [(self.declare(f"s{lost}"), added, lost)
                 for added, lost in ((2, 22), (2, 23), (990, 1_000), (990, 1_001))]
        for register, _, _ in cases:
            self.take(register, "known", 1, self.now_s)
        self.restore([register for register, _, _ in cases])
        for register, added, lost in cases:
            with self.noting(f"{added} added, {lost} lost"):
                first = ("known", register.start)
                lines = [(("known", register.start + 1 + lost + n), f"new{n}")
                         for n in range(added)]
                self.resume(register, Listing([(first, register.entries[first].reference), *lines]),
                            [])

    def test_check_reports_a_number_that_a_wrong_clock_has_dated_into_the_future(self):
        register = self.declare("invoices")
        for ahead_s in (599, 601, 10**9):
            self.set_clock(self.now_s + ahead_s)
            self.take(register, register.periods[0], 1, self.now_s + ahead_s)
        self.set_clock(self.now_s)
        self.assertRegex(self.series("check", register, Listing([])).out,
                         "10 min: 1\ndifferences: 2\n$")

    def test_series_and_periods_are_complete_beyond_one_page(self):
        names = [f"{number:04}" for number in range(PAGE + self.random.randint(1, 2))]
        self.put([f"/series/{name}?format=N%7Bperiod%7D-%7Bnumber%7D" for name in names])
        self.put([f"/series/{names[-1]}/refs/r{period}?period={period}" for period in names])
        self.restore([])
        for words in (["get", names[-1]], ["list", names[-1]]):
            lines = self.node.ticketd("series", *words).out
            self.assertEqual(names, re.findall(r"N(\d+)-1\b", lines)[-len(names):])
        listed = json.loads(self.node.ticketd("series", "list", "-o", "json").out)["series"]
        self.assertEqual(names, [each["name"] for each in listed])
        self.assert_exit(0, self.node.ticketd("series", "resume", "--all", "--dry-run"))
        self.assert_exit(1, self.node.ticketd("series", "resume", "--all"), rf"\({len(names)}\)")
        file = self.write(["series,reference,number",
                           *(f"{names[-1]},r{period},N{period}-1" for period in names),
                           *(f"{name},new,Nnew-1" for name in names)])
        self.assertIn(f"differences: {len(names)}\n",
                      self.node.ticketd("series", "check", "--all", file).out)
        self.assert_exit(0, self.node.ticketd("series", "resume", "--all", file, "--yes"))
        self.assert_exit(0, self.node.ticketd("series", "check", "--all", file, "--ignore-last", 0))

    # --- Sequences --------------------------------------------------------------------------------

    def import_some(self, model, count, padding):
        keys = [f"{'ab'[n % 2]}{n}{padding}" for n in self.random.sample(range(2 * PAGE), count)]
        lines = [(key, self.random.randrange(4)) for key in keys + keys[:2]]
        listed = dict(sorted(lines))
        file = self.write(f"{key},{number}" for key, number in lines)
        higher = [key for key, number in listed.items() if model.get(key, 0) > number]
        totals = f"number: {count - len(higher)}\nsequences that .* higher: {len(higher)}\n$"
        preview = self.assert_exit(0, self.node.ticketd("import", file, "--dry-run")).out
        self.assertRegex(preview, totals)
        self.assertEqual([(key, str(model.get(key, "(new)"))) for key in listed],
                         re.findall(r"^'(\w+)'  (?:stays at )?(\d+|\(new\))", preview, re.M))
        answer = self.assert_exit(0, self.node.ticketd("import", file))
        self.assertRegex(answer.out, totals)
        self.assertEqual(higher[:20], re.findall(r"'(\w+)'  stays at", answer.err))
        self.assertEqual(len(higher) > 20, "more sequences are higher" in answer.err)
        model |= {key: max(number, model.get(key, 0)) for key, number in listed.items()}

    def test_import_list_and_export_agree_with_a_model_of_the_sequences(self):
        model = {}
        for count, padding in ((400, ""), (401, ""), (801, ""), (1_999, ""), (55, ""),
                               (600, "x" * 240), (600, "x" * 240)):
            self.import_some(model, count, padding)
        rows = sorted(model.items())
        self.assertEqual(["\t0", *(f"{key}\t{last}" for key, last in rows)],
                         self.node.ticketd("export").out.splitlines())
        for prefix, after in (("a", "a"), ("b", "a1"), ("a", "a1"), ("b", rows[-PAGE - 1][0])):
            matches = [row for row in rows if row[0].startswith(prefix) and row[0] > after]
            for limit in (PAGE, PAGE + 1, max(1, len(matches) - 1), max(1, len(matches))):
                found = json.loads(self.node.ticketd("list", "--prefix", prefix, "--after", after,
                                                     "--limit", limit, "-o", "json").out)
                self.assertEqual((matches[:limit], len(matches) > limit), (
                    [(each["key"], each["last"]) for each in found["sequences"]], found["more"]))


if __name__ == "__main__":
    main()
