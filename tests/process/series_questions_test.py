#!/usr/bin/python3
"""When a command asks about a list, when it only warns, and when it says nothing."""

import re

from series_lists_test import Lists
from support.harness import main


class MissingImports(Lists):
    def test_a_check_names_missing_imports_only_in_periods_with_a_listed_import(self):
        self.create("{period}-{number}")
        imported = "number,state\na-1,\na-2,\na-3,\na-5,void\na-6,\nb-1,\nb-2,\n"
        self.assert_exit(0, self.give("import", imported))
        self.take(self.node, "new", period="b")
        for listed, missing in (("", []), ("a-1 a-2 a-3 a-6", []), ("a-1 a-3 a-6", ["a-2"]),
                                ("a-6", ["a-1 to a-3"]), ("a-2 b-1", ["a-1, a-3, a-6", "b-2"])):
            text = "series,number\n" + "".join(
                f"{self.name},{number}\n" for number in (*listed.split(), "b-3"))
            for options in ([], ["--strict", "-o", "json"]):
                said = self.assert_exit(0, self.give("check", text, *options)).err
                self.assertEqual(missing, re.findall("warning: .* lacks (.*)", said))
        answer = self.node.ticketd("series", "check", "--all", self.write(self.node, text))
        self.assert_exit(0, answer, f"warning: {self.name}: .* lacks b-2")


class Warnings(Lists):
    def test_a_void_option_without_a_match_stops_an_import_only_if_a_state_is_unknown(self):
        many = ["paid" + "." * count for count in range(30)]
        for code, word, states in (
                (0, "Canceled", ["Paid", "OPEN", "partially_paid", "Draft", "void", ""]),
                (0, "ja", ["nein"]), (0, "false", ["true"]), (1, "yes", ["false", "true"]),
                (1, "inactive", ["no"]), (1, "Canceled", ["Paid", "Cancelled"]),
                (1, "Canceled", ["Paid", "Paid back"]), (1, "Canceled", ["*"]),
                (1, "Canceled", [*many, "Reversed"])):
            self.create("{number}")
            text = "number,state\n" + "".join(
                f"{number},{state}\n" for number, state in enumerate(states, 1))
            self.assert_exit(code, self.give("import", text, "--void", word), "matches no line")
            self.assertEqual(0 if code else len(states), len(self.register("text")))

    def test_resume_only_warns_of_items_unless_they_differ_or_the_list_is_strict(self):
        self.take_all(self.node, "ab")
        text = "Key,No,Day,Item\na,R1,2025-03-01,nail\nb,R2,2025-03-02,saw\n"
        columns = "--column=number=No", "--column=reference=Key", "--column=date=Day"
        for item in ("b,R2,2025-03-02,axe\n", "a,R1,2025-03-01,axe\n", ",R2,,axe\n"):
            self.assert_exit(0, self.give("resume", text + item, *columns), "Warning.*\n  line 4")
            self.assert_exit(1, self.give("resume", text + item, *columns, "--strict"), "twice")
        for other, message in (("b,R2,2025-03-03,saw\n", "listed twice"),
                               ("c,R2,2025-03-02,saw\n", "another reference")):
            self.assert_exit(1, self.give("resume", text + other, *columns), message)


if __name__ == "__main__":
    main()
