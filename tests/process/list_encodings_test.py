#!/usr/bin/python3
"""Each command that reads a list gets the right letters and dates from it, or else names the option
that it needs and changes nothing."""

import itertools
import json

from support.harness import Cluster, close_cleanly, main
from support.node import Node, ticketd
from support.series_case import SeriesTest
from support.shim import Shim

# A word, its encoding, whether the file has a byte order mark, and the option that the file needs.
SAVED = [("Łódź", "utf-8", False, None),
         ("Łódź", "windows-1250", False, "windows-1250"),
         ("Œuvre€", "windows-1252", False, "windows-1252"),
         ("Счёт", "windows-1251", False, "windows-1251"),
         ("表ポ", "cp932", False, "cp932"),
         ("Łódź", "utf-16-le", False, "utf-16le"),
         ("plain", "utf-16-be", False, "utf-16be"),
         *(("Łódź", each, True, None) for each in ("utf-8", "utf-16-le", "utf-16-be", "utf-32-le"))]

# The dates of a column, and the first one in each order that gives another result.
OPEN_DATES = {
    ("26-03-05", "26-03-05"): {"dmy": "2005-03-26", "ymd": "2026-03-05"},
    ("14.03.25", "24.03.25"): {"dmy": "2025-03-14", "ymd": "2014-03-25"},
    ("25/03/14", "25/04/14"): {"dmy": "2014-03-25", "ymd": "2025-03-14"},
    ("24-Mar-05", "24-Apr-06"): {"dmy": "2005-03-24", "ymd": "2024-03-05"},
    ("03/04/2025", "03/05/2025"): {"dmy": "2025-04-03", "mdy": "2025-03-04"},
    ("01/02/03", "01/02/03"): {"dmy": "2003-02-01", "mdy": "2003-01-02", "ymd": "2001-02-03"}}


class ListTest(SeriesTest):
    node: Node

    def save(self, text, encoding="utf-8", has_mark=False):
        file = self.node.directory.parent / f"{encoding}{'-marked' * has_mark}.csv"
        file.write_bytes(("\ufeff" * has_mark + text).encode(encoding))
        return file

    def cases(self, text):
        """Yields each word, a file with that word in `text`, and the options that it needs."""
        for word, encoding, has_mark, name in SAVED:
            file = self.save(text.format(word), encoding, has_mark)
            yield word, file, ["--encoding", name] if name else []

    def assert_asks_for_encoding(self, answer):
        self.assert_exit(1, answer, r"line \d (is not UTF-8|has a zero byte).* --encoding")


class Series(ListTest):
    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(close_cleanly, cluster := Cluster())
        cls.node = cluster.begin(1)[1]
        cls.names = (f"s{index}" for index in itertools.count())

    def create(self):
        self.name = next(self.names)
        self.assertEqual(200, self.ask("PUT", self.node, format="R{number}").status)

    def give(self, action, file, *options, **process):
        words = {"take": ["--column=reference=reference", "--file"], "resume": ["--yes"],
                 "check": ["--ignore-last=0"], "import": []}[action]
        return self.node.ticketd("series", action, self.name, *words, file, *options, **process)

    def register(self, field):
        lines = json.loads(self.series(self.node, "list", "-o", "json").out)["numbers"]
        return [line.get(field) for line in lines]

    def test_the_register_gets_the_letters_of_the_file(self):
        text = "reference,number,state,reason\r\na,R1,,\r\n{0},R2,void,{0}\r\n"
        for action in ("import", "resume", "take"):
            for word, file, options in self.cases(text):
                self.create()
                if options:
                    self.assert_asks_for_encoding(self.give(action, file))
                    self.assert_asks_for_encoding(self.give("check", file))
                    self.assertEqual([], self.register("text"))
                with file.open() as saved:
                    self.assert_exit(0, self.give(action, "-", *options, stdin=saved))
                self.assertEqual(["a", word], self.register("reference"))
                if action != "take":
                    self.assertEqual(word, self.register("reason")[1])
                    self.assert_exit(0, self.give("check", file, *options))

    def test_an_ignored_column_needs_no_encoding(self) -> None:
        file = self.save("reference;number;Empfänger\r\na;R1;Café\r\n", "windows-1252")
        for action in ("import", "resume", "take"):
            self.create()
            self.assert_exit(0, self.give(action, file))
            self.assertEqual(["a"], self.register("reference"))
            self.assert_exit(0, self.give("check", file))

    def test_one_byte_in_the_last_reference_stops_the_command(self):
        self.create()
        lines = "".join(f"r{n},R{n},paid\n" for n in range(1, 20_000))
        file = self.save(f"reference,number,note\n{lines}payé,R20000,paid\n", "windows-1252")
        for action in ("import", "resume", "take", "check"):
            with file.open() as saved:
                self.assert_exit(1, self.give(action, "-", stdin=saved),
                                 "line 20001 is not UTF-8.* --encoding")
        self.assertEqual([], self.register("text"))

    def test_the_option_never_garbles_a_file_that_is_unicode(self):
        text = "reference,number\nŁeba,R1\n"
        for action, encoding in itertools.product(("import", "resume", "take"),
                                                  ("utf-8", "utf-16-le")):
            self.create()
            self.assert_exit(1, self.give(action, self.save(text), "--encoding=latin1"),
                             "omit --encoding")
            self.assert_exit(0, self.give(action, self.save(text, encoding, has_mark=True),
                                          "--encoding=latin1"))
            self.assertEqual(["Łeba"], self.register("reference"))

    def test_an_import_needs_the_encoding_to_propose_a_format(self):
        self.name = "missing"
        file = self.save("number\nNº 001\n", "windows-1252")
        self.assert_asks_for_encoding(self.give("import", file))
        self.assert_exit(1, self.give("import", file, "--encoding=windows-1252"),
                         "--format 'Nº {number:3}'")

    def test_an_order_that_is_years_ahead_of_the_leaders_clock_is_not_a_choice(self) -> None:
        cluster = self.new_cluster()
        self.node = cluster.add(1)
        Shim(self.node).stop_wall_clock(1_400_000_000)  # in 2014
        self.node.start()
        cluster.leader()
        file = self.save("reference,number,date\na,R1,20.03.14\n")
        for action in ("import", "resume", "take"):
            self.create()
            self.assert_exit(0, self.give(action, file), "'20.03.14' is 2014-03-20")
            self.assertEqual(["2014-03-20"], self.register("date"))
            self.assert_exit(0, self.give("check", file))

    def test_dates_that_allow_several_orders_need_the_option(self):
        for (cells, meanings), action in itertools.product(OPEN_DATES.items(),
                                                           ("import", "resume", "take")):
            file = self.save(f"reference,number,date\na,R1,{cells[0]}\nb,R2,{cells[1]}\n")
            advice = ", or ".join(f"--date-order {order} if '{cells[0]}' is {date}"
                                  for order, date in meanings.items())
            for order, date in meanings.items():
                with self.noting(f"{action} {cells} {order}"):
                    self.create()
                    self.assert_exit(1, self.give(action, file), f"add {advice}, or write")
                    self.assert_exit(1, self.give("check", file), advice)
                    self.assertEqual([], self.register("text"))
                    self.assert_exit(0, self.give(action, file, "--date-order", order))
                    self.assertEqual(date, self.register("date")[0])
                    self.assert_exit(0, self.give("check", file, "--date-order", order))


class Sequences(ListTest):
    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]

    def test_an_import_moves_the_sequence_that_the_file_names(self):
        for _, file, options in self.cases("first,1\r\n{},7\r\n"):
            if options:
                self.assert_asks_for_encoding(self.node.ticketd("import", file))
        self.assertEqual("", self.node.ticketd("list").out)
        for _, file, options in self.cases("{},7\r\n"):
            with file.open() as saved:
                self.assert_exit(0, self.node.ticketd("import", "-", *options, stdin=saved))
        self.assertCountEqual({f"{word}\t7" for word, *_ in SAVED},
                              self.node.ticketd("list").out.splitlines())

    def test_a_floor_applies_to_the_sequence_that_the_file_names(self):
        for word in {word for word, *_ in SAVED}:
            self.assert_exit(0, self.node.ticketd("next", word))
        backup = self.node.directory.parent / "backup"
        self.assert_exit(0, self.node.ticketd("backup", backup))
        self.node.stop()
        for command in (self.node.command_line("recover"),
                        self.cluster.add(2).command_line("restore", backup, "--id", 2)):
            self.assert_exit(2, ticketd(*command, "--encoding=latin1"), "--floor")
            for word, file, options in self.cases("{},70\r\n"):
                preview = (*command, "--forward", 1000, "--floor", file)
                if options:
                    self.assert_asks_for_encoding(ticketd(*preview, "--yes"))
                self.assert_exit(1, ticketd(*preview, *options), f"{word}  0 -> 70\\b")


if __name__ == "__main__":
    main()
