#!/usr/bin/python3
"""Imports and closings keep their promises, also after a restore that has lost them.

The first test gives each kind of series a random past, and restores a backup from the middle of it.
For another kind, add a row to KINDS. For another event, add a step to History. The other tests give
`import` and `close` files that they must complete or refuse. See docs/invoices/register.md."""

import hashlib
import itertools
import json
from datetime import date, timedelta

from support import isolation
from support.faulty_proxy import Fault, ProxiedCommand
from support.harness import main, seeded_random
from support.series_case import SeriesTest
from support.suggested_commands import follow

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

# Each row has a format, more of the definition, and the period of a date, for strftime().
KINDS = [("{number}", {}, ""),
         ("{number:3}", {"dates": "ordered", "start": 3}, ""),
         ("{year}-{number}", {"restart": "never"}, ""),
         ("{period}/{number}", {"start": 0}, "%y"),
         ("{year}-{number:5}", {"dates": "ordered"}, "%Y"),
         ("{year}-{month}-{number:3}", {"restart": "yearly"}, "%Y"),
         ("{yy}{month}-{number:4}", {"restart": "monthly"}, "%Y-%m"),
         ("{day}.{month}.{yy}-{number}", {"restart": "daily"}, "%Y-%m-%d")]
COLUMNS = ("reference", "number", "state", "reason", "date", "fingerprint")


class History:  # pylint: disable=too-many-instance-attributes
    """The documents of one series, as its application has them. `steps` creates them."""

    def __init__(self, test, kind):
        self.test, self.random = test, test.random
        self.format, self.definition, self.period_pattern = kind
        self.documents, self.imported, self.last, self.new_formats = [], [], {}, []
        self.day = date(2019, 11, 20)
        self.first_period = self.period()
        self.references = (f"={number}, \"a\"" for number in itertools.count())  # they need quotes
        beginning = self.random.choice(([], [self.continue_period], [self.import_documents],
                                        [self.continue_period, self.take, self.import_documents]))
        later = [self.take] * 6 + [self.void, self.reformat, self.let_time_pass] * 2
        self.steps = [*beginning, self.take, *self.random.sample(later, len(later))]

    def period(self):
        return self.day.strftime(self.period_pattern)

    def new_document(self, number):
        pattern = [self.format, *self.new_formats][-1].replace("{number:", "{number:0")
        text = pattern.format(number=number, period=self.period(), year=self.day.year,
                              yy=f"{self.day:%y}", month=f"{self.day:%m}", day=f"{self.day:%d}")
        fingerprint = self.random.choice(("", "007", self.random.randbytes(32).hex()))
        self.documents.append({"reference": next(self.references), "number": text, "reason": "",
                               "state": "issued", "date": str(self.day),
                               "fingerprint": fingerprint})
        return self.documents[-1]

    def continue_period(self):
        self.last[self.period()] = 9
        period = ("--period", self.period()) if self.period() else ()
        self.test.succeed("continue", 9, *period)

    def import_documents(self):
        self.last.setdefault(self.period(), 7)
        self.imported = [self.new_document(number) for number in (self.random.choice((3, 4)), 5, 7)]
        self.random.choice(self.imported).update(state="void", reason="long ago")
        self.test.succeed("import", self.test.export(self.imported))

    def take(self):
        period = self.period()
        self.last[period] = self.last.get(period, self.definition.get("start", 1) - 1) + 1
        document = self.new_document(self.last[period])
        parameters = {name: document[name] for name in ("date", "fingerprint") if document[name]}
        if "{period}" in self.format:
            parameters["period"] = period
        response = self.test.take(self.test.node, document["reference"], **parameters)
        self.test.assertEqual(document["number"], response.text)

    def void(self):
        document = self.random.choice(self.documents)
        if document["state"] == "issued":
            document.update(state="void", reason="-5; returned")
            self.test.succeed("void", "--number", document["number"], "--reason=-5; returned")

    def reformat(self):
        self.new_formats.append("AB"[len(self.new_formats)] + self.format)
        self.test.succeed("reformat", "--format", self.new_formats[-1])

    def let_time_pass(self):
        self.day += timedelta(self.random.choice((1, 20, 50)))


class ImportAndClose(SeriesTest):  # pylint: disable=too-many-public-methods
    def setUp(self):
        super().setUp()
        self.random = seeded_random()
        self.cluster = self.new_cluster(1)
        self.node, self.backup = self.cluster[1], self.cluster.directory / "backup"

    def succeed(self, action, *arguments):
        return self.assert_exit(0, self.series(self.node, action, *arguments)).out

    def assert_refused(self, pattern, action, text, *options):
        """Checks that the command fails with this file, and leaves the series as it is."""
        before = self.succeed("list", "--csv") + self.succeed("get")
        with self.noting(f"{pattern}: {text[-300:]}"):
            file = self.write(self.node, text)
            self.assert_exit(1, self.series(self.node, action, file, *options), pattern)
            self.assertEqual(before, self.succeed("list", "--csv") + self.succeed("get"))

    def export(self, documents, columns=COLUMNS):
        rows = [columns, *([each[column] for column in columns] for each in documents)]
        return self.write(self.node, "".join(
            ",".join('"' + cell.replace('"', '""') + '"' for cell in row) + "\n" for row in rows))

    def register(self, *columns):
        return [tuple(line.get(column) or "" for column in columns)
                for line in json.loads(self.succeed("list", "-o", "json"))["numbers"]]

    def assert_closes(self, history, *file):
        """Closes the first period, checks its digest, and returns its CSV."""
        period = {"period": history.first_period} if history.first_period else {}
        options = [f"--period={label}" for label in period.values()]
        closed = self.succeed("close", *file, *options, "--last",
                              history.last[history.first_period], "--yes")
        text = self.succeed("list", *options, "--csv")
        self.assertEqual(text, self.ask("GET", self.node, "/numbers", **period).text)
        self.assertEqual(hashlib.sha256(text.encode()).hexdigest(), closed.split()[-1])
        return text

    def test_every_kind_of_series_gets_back_what_a_restore_has_lost(self):
        histories = {f"s{number}": History(self, kind) for number, kind in enumerate(KINDS * 2)}
        kept_formats, files = {}, {}
        for self.name, history in histories.items():
            self.ask("PUT", self.node, format=history.format, **history.definition)
            for _ in range(self.random.choice((0, 1, 2, self.random.randrange(13)))):
                history.steps.pop(0)()
            kept_formats[self.name] = len(history.new_formats)
        self.assert_exit(0, self.node.ticketd("backup", self.backup))
        for self.name, history in histories.items():
            for step in history.steps:
                step()
            files[self.name] = self.assert_closes(history)
        self.node = self.restore(self.cluster, self.backup)
        for index, (self.name, history) in enumerate(histories.items()):
            with self.noting(f"{history.format}, {history.documents}, {files[self.name]}"):
                for lost in history.new_formats[kept_formats[self.name]:]:
                    self.succeed("reformat", "--format", lost)
                has_file = index < len(KINDS)
                # `resume` skips the documents below a continuation, but the file has them.
                if history.imported and (not has_file or self.random.random() < 0.5):
                    self.succeed("import", self.export(history.imported), "--yes")
                if has_file:
                    saved = self.write(self.node, files[self.name])
                    self.assertEqual(files[self.name], self.assert_closes(history, saved))
                    history.day = date(2021, 1, 1)
                self.assert_resumes(history, is_closed=has_file and not history.first_period)

    def assert_resumes(self, history, is_closed):
        columns = self.random.choice((COLUMNS, COLUMNS[:4]))
        self.succeed("resume", self.export(history.documents, columns), "--yes")
        if not is_closed:
            history.take()
        self.succeed("check", self.export(history.documents), "--ignore-last", 0)
        self.assertCountEqual(
            [tuple(document[column] for column in columns) for document in history.documents],
            [line for line in self.register("reference", "text", *columns[2:]) if line[0]])

    def test_close_refuses_a_file_that_is_not_the_closed_register(self):
        self.succeed("create", "--format", "{period}-{number}")
        self.take(self.node, "kept", period="a", date="2020-01-01", fingerprint="one")
        self.take(self.node, "other", period="b")
        self.succeed("continue", 4, "--period", "c")
        self.assert_exit(0, self.node.ticketd("backup", self.backup))
        # These fill several requests, none of which may be sent if a later one would fail.
        self.take_all(self.node, [f"lost{number}?period=a" for number in range(2, 1_001)])
        self.take(self.node, "continued", period="c")
        options = ("--period", "a", "--last", 1_000, "--yes")
        self.assert_exit(1, self.series(self.node, "close", *options[:-1]), "for ever(?s:.*)--yes")
        self.assert_exit(1, self.series(self.node, "close", *options[:3], 9, "--yes"), "1000, not")
        self.assert_exit(1, self.series(self.node, "close", *options[2:]), "add --period")
        closed = json.loads(self.succeed("close", "--yes", "-o", "json"))["periods"]
        text, continued = (self.succeed("list", "--period", each, "--csv") for each in "ac")
        self.node = self.restore(self.cluster, self.backup)
        rows = text.splitlines(keepends=True)
        for pattern, changed in [
                ("line 1 is not as ticketd wrote it", text.replace("\r\n", "\n")),
                ("line 1 is not", text.replace(",", ";")),
                ("line 1001 is not", text[:-1]),
                ("line 500 is not", "".join(rows[:499] + rows[500:])),
                ("line 1001 is not", text.replace("lost1000", "lost2")),
                ("line 1001 is not", text.replace("lost1000", "")),
                ("does not end with", "".join(rows[:-1])),
                ("does not end with", continued),
                ("not a number in the format", text.replace("a-1000", "a/1000")),
                ("not the text of number 1000", text.replace("a-1000", "a-1001")),
                ("contradicts the register at b-1", text.replace("lost1000", "other")),
                ("contradicts the register at a-1", text.replace("kept", "foreign")),
                ("contradicts the register at a-1", text.replace("2020-01-01", "2020-01-02")),
                ("contradicts the register at a-1", text.replace(",one", ",two")),
                ("contradicts the register at a-1", text.replace("kept,20", "kept,21"))]:
            self.assert_refused(pattern, "close", changed, *options)
        header, _, last = continued.splitlines(keepends=True)
        self.assert_refused("begins at c-5", "close", header + last, "--period=c", "--last=5")
        self.assertIn(closed[0]["sha256"],
                      self.succeed("close", self.write(self.node, text), *options))
        self.assert_refused("is closed", "resume", "x,a-1001\n", "--yes")
        self.assert_refused("is closed", "import", "reference,number,state\nkept,a-1,void\n")

    def test_an_interrupted_import_is_completed_beside_takes_and_a_later_one_fills_its_gaps(self):
        self.succeed("create", "--format", "A{number}")
        self.succeed("reformat", "--format", "B{number}")
        texts = {number: f"{'AB'[number > 500]}{number}" for number in range(11, 1_501)}
        gaps = self.random.sample(range(12, 1_500), 30)
        file = self.write(self.node, "".join(f"old{number},{text}\n" for number, text
                                             in texts.items() if number not in gaps))
        taken = []
        # Each attempt gets one request further, and then loses a reply and is refused.
        for answered in itertools.count():
            faults = [*[Fault.NONE] * answered, Fault.REPLY_LOST, Fault.FORBIDDEN]
            words = ["series", "import", self.name, file]
            if ProxiedCommand(self.node, words, faults, timeout_ms=10_000).answer().code == 0:
                break
            if "last B" in self.succeed("get"):
                taken.append(self.take(self.node, f"new{answered}").text)
        self.assertGreater(len(taken), 1)
        self.assertEqual([f"B{1_501 + index}" for index in range(len(taken))], taken)
        self.assertEqual(["before", *("gap" if number in gaps else "issued" for number in texts)],
                         [state for state, in self.register("state")][:-len(taken)])
        texts |= {number: f"A{number}" for number in range(1, 11)}
        file = self.write(self.node, "".join(f"old{number},{text}\n"
                                             for number, text in texts.items()))
        for count in (40, 0):
            self.assertIn(f"imported: {count}\nvoids: 0\ngaps: 0\n", self.succeed("import", file))
        self.assertEqual([(text, f"old{number}", True) for number, text in sorted(texts.items())],
                         self.register("text", "reference", "imported")[:-len(taken)])

    def interrupted(self, answered, action, *arguments):
        """Runs a command of which one request is refused. Returns None if it has sent too few."""
        refusal = self.random.choice((Fault.NO_SPACE, Fault.FORBIDDEN))
        command = ProxiedCommand(self.node, ["series", action, self.name, *arguments, "--yes"],
                                 [*[Fault.NONE] * answered, refusal, Fault.NONE], timeout_ms=20_000)
        answer = command.answer()
        self.assertLessEqual(command.largest_request_bytes, 128 << 10, "older nodes refuse this")
        if refusal not in command.injected:
            self.assert_exit(0, answer)
            return None
        self.assertEqual((1, ""), (answer.code, answer.out), command)
        return answer.err

    def long_documents(self, period, numbers):
        """Each field has its largest size, so that 150 documents fill a request."""
        return [{"reference": f"{period}-{number}".ljust(255, "r"), "number": f"{period}-{number}",
                 "state": "void", "reason": "w" * 255, "date": "2020-01-01",
                 "fingerprint": "g" * 128} for number in numbers]

    def test_an_import_that_stops_at_any_request_says_so_and_is_completed(self):
        documents = (self.long_documents("2", range(65_400, 65_650)) +
                     self.long_documents("26", (1, 3)) + self.long_documents("3", (7, 9)))
        unnumbered = {**documents[0], "reference": "draft", "number": ""}
        file = self.export([*documents, unnumbered])
        for answered in itertools.count():
            self.name = f"s{answered}"
            self.ask("PUT", self.node, format="{period}-{number}")
            self.take(self.node, documents[250]["reference"], period=26, date="2020-01-01",
                      fingerprint="g" * 128)
            before = self.succeed("get")
            if error := self.interrupted(answered, "import", file):
                self.assertRegex(error, "import is incomplete" +
                                 "|nothing was changed" * (before == self.succeed("get")))
                self.succeed("import", file, "--yes")
            lines = self.register("reference", "text", *COLUMNS[2:])
            self.assertTrue([tuple(each.values()) for each in documents] ==
                            [line for line in lines if line[0]], answered)
            self.assertEqual(["2-65399", "26-2", "3-6", "3-8"],
                             [line[1] for line in lines if not line[0]])
            self.assertEqual(410, self.ask("GET", self.node, "/refs/draft").status)
            if not error:
                break

    def test_a_closing_that_stops_at_any_request_says_so_and_is_completed(self):
        # Each request gets a period of its own. The backup has only the middle of each.
        periods = [str(number) for number in range(1, 18)]
        self.succeed("create", "--format", "{period}-{number}")
        for period in periods:
            self.ask("PUT", self.node, f"/periods/{period}", last=300)
        self.take_all(self.node, [f"kept{period}?period={period}" for period in periods])
        self.assert_exit(0, self.node.ticketd("backup", self.backup))
        self.succeed("import", self.export(
            each for period in periods for each in self.long_documents(period, range(101, 301))))
        self.take_all(self.node, [f"lost{period}?period={period}" for period in periods])
        files = [self.ask("GET", self.node, "/numbers", period=period).text for period in periods]
        self.node = self.restore(self.cluster, self.backup)
        for answered, (period, text) in enumerate(zip(periods, files)):
            arguments = (self.write(self.node, text), "--period", period, "--last", 302)
            before = self.succeed("get")
            if error := self.interrupted(answered, "close", *arguments):
                after = self.succeed("get")
                self.assertEqual(answered + ("it is closed" in error), after.count("closed"), error)
                self.assertTrue(before == after or "nothing was changed" not in error, error)
            self.assertIn(hashlib.sha256(text.encode()).hexdigest(),
                          self.succeed("close", *arguments, "--yes"))
        self.assertIsNone(error, "the command has more requests than the test has periods")

    def test_a_file_closes_a_series_that_is_not_paused_only_if_it_is_its_register(self):
        self.succeed("create")
        self.take_all(self.node, ("a", "b", "a/void?reason=late"))
        text = self.succeed("list", "--csv")
        rows = text.splitlines(keepends=True)
        self.assert_refused("register at 1", "close", text.replace("late", "lost"), "--last=2")
        self.assert_refused("register at 2", "close", "".join(rows[:2]), "--last=1")
        self.assert_refused("only while a recovery", "close",
                            text + rows[2].replace("2,2,,issued,b", "3,3,,issued,c"), "--last=3",
                            "--yes")
        self.succeed("void", "b", "--reason", "later")
        self.assert_refused("register at 2", "close", text, "--last=2")
        self.succeed("close", self.write(self.node, self.succeed("list", "--csv")), "--last=2",
                     "--yes")

    def test_closing_a_whole_series_asks_even_if_its_periods_are_closed(self):
        self.succeed("create", "--format", "{period}-{number}")
        self.take(self.node, "a", period=26)
        self.succeed("close", "--period=26", "--last=1", "--yes")
        self.assert_exit(1, self.series(self.node, "close"), "the whole series(?s:.*)--yes")

    def test_an_import_of_many_periods_counts_its_gaps_and_checks_each_reference(self):
        self.succeed("create", "--format", "{period}-{number}")
        self.take(self.node, "own", period=9)
        texts = [f"{period}-{number}" for period in (2, 26, 260) for number in range(100, 403)
                 if number != 256]
        lines = [f"r{text},{text}\n" for text in texts]
        for index in (399, 400, len(lines) - 1):  # a request looks up 400 references
            wrong = [*lines[:index], f"own,{texts[index]}\n", *lines[index + 1:]]
            self.assert_refused("'own' has", "import", "".join(wrong), "--yes")
        file, before = self.write(self.node, "".join(reversed(lines))), self.succeed("get")
        report = "documents imported: 906\nvoids: 0\ngaps: 3\n" + "".join(
            f"last number: {text}\n" for text in ("2-402", "26-402", "260-402", "9-1"))
        self.assertIn(report, self.succeed("import", file, "--dry-run"))
        self.assertEqual(before, self.succeed("get"))
        self.assertEqual(report, self.succeed("import", file))
        # More old numbers raise no doubt.
        self.assertIn("voids: 1\n", self.succeed("import", self.export(
            self.long_documents("26", [403]))))

    def test_import_refuses_contradictions_and_asks_about_doubts(self):
        self.succeed("create", "--format", "{year}-{number}", "--start", 2, "--dates", "ordered")
        self.take(self.node, "own", date="2020-01-02")
        for pattern, lines in [("another reference", "a,2020-2,,"),
                               ("'own' has 2019-2", "own,2019-2,,"),
                               ("has both", "a,2019-2,,\na,2019-3,,"),
                               ("cannot have the date", "a,2019-2,,2018-12-31"),
                               ("YYYY-MM-DD", "a,2019-2,,31.13.2019"),
                               ("after the leader's date", "a,2999-2,,"),
                               ("more than 1000000", "a,2019-2,,\nb,2019-2000000,,"),
                               ("as gaps(?s:.*)--yes", "a,2019-2,,\nb,2019-99,,"),
                               ("ticketd has issued(?s:.*)--yes", "a,2020-3,,"),
                               ("later date(?s:.*)--yes", "a,2020-3,,2020-01-01"),
                               ("lacks dates(?s:.*)--yes", "a,2019-2,,"),
                               ("voids numbers(?s:.*)--yes", "own,2020-2,void,2020-01-02"),
                               ("later date(?s:.*)--yes",
                                "a,2019-2,,2019-02-02\nb,2019-3,,2019-02-01")]:
            self.assert_refused(pattern, "import",
                                f"reference,number,state,date\nvalid,2018-2,,2018-01-01\n{lines}\n")
        self.assert_refused("later date(?s:.*)--yes", "import", "number,date\n2020-1,2020-01-03\n")
        # A continuation must not hide gaps.
        self.succeed("import", self.write(self.node, "reference,number,state\n,2017-5,gap\n"))
        self.succeed("continue", 6, "--period", 2017)
        self.assertEqual([("2017-5", "gap"), ("2017-6", "gap")],
                         self.register("text", "state")[1:3])

    def test_an_import_adds_only_texts_that_mean_their_own_number(self):
        self.succeed("create", "--format", "1{number}")
        self.succeed("reformat", "--format", "{number:3}")
        # In the first format, the gap at number 10 would have the text of number 110.
        self.succeed("import", self.write(self.node, "reference,number\na,19\nb,011\nc,14\n"))
        self.succeed("reformat", "--format", "R{month}-{number}")
        self.assert_refused("question marks", "import", "reference,number\nd,R??-12\n")

    def test_a_restore_keeps_the_numbers_below_the_start_and_below_a_repeated_import(self):
        self.succeed("create", "--format", "{period}-{number}", "--start", 500)
        self.assert_exit(0, self.node.ticketd("backup", self.backup))
        self.take(self.node, "own", period=1)
        self.succeed("import", self.export(self.long_documents("1", range(300, 499))))
        text = self.succeed("list", "--csv")
        self.node = self.restore(self.cluster, self.backup)
        self.assertIn(hashlib.sha256(text.encode()).hexdigest(), self.succeed(
            "close", self.write(self.node, text), "--period=1", "--last=500", "--yes"))
        self.succeed("import", self.write(self.node, "by-hand,2-501\n"))
        file = self.write(self.node, "lost,2-500\nby-hand,2-501\n")
        asked = self.assert_exit(1, self.series(self.node, "resume", file), "2-500 .* be left out")
        self.assert_exit(0, follow(asked.err, "series import", self.node, FILE=file))
        self.assertEqual("2-500", self.take(self.node, "lost", period=2).text)

    def test_a_short_year_stands_for_one_century(self):
        self.succeed("create", "--format", "{yy}-{number}")
        self.assert_exit(1, self.series(self.node, "continue", 5, "--period", 1926), "2000 to 2099")
        self.assert_refused("after the leader's date", "import", "reference,number\na,99-1\n")

    def test_a_changed_document_is_a_difference_until_it_is_canceled(self):
        self.succeed("create")
        self.take(self.node, "a", date="2020-01-01", fingerprint="one")
        header = "reference,number,state,date,fingerprint\n"
        for details, change in (("2020-01-02,one", "the date 2020-01-02"), (",one", "no date"),
                                ("2020-01-01 00:00:00,two", "another fingerprint")):
            file = self.write(self.node, f"{header}a,1,,{details}\n")
            self.assertRegex(self.series(self.node, "check", file).out, f"^changed: .*has {change}")
        self.assert_refused("YYYY-MM-DD", "check", f"{header}a,1,,1/2/2020,one\n")
        file = self.write(self.node, f"{header}a,1,void,2020-01-01,two\n")
        self.succeed("resume", file, "--yes")
        self.assertEqual([("void", "one")], self.register("state", "fingerprint"))
        self.succeed("check", file)

    def test_a_series_without_dates_ignores_a_column_date_with_another_meaning(self):
        self.succeed("create")
        for number, other in enumerate(("end of March", "2999-01-01"), 1):
            file = self.write(self.node, f"reference,number,date\nr{number},{number},{other}\n")
            self.assert_exit(0, self.series(self.node, "resume", file, "--yes"), "ignored the col")
            self.succeed("check", file)
        self.assertEqual([("r1", ""), ("r2", "")], self.register("reference", "date"))


if __name__ == "__main__":
    main()
