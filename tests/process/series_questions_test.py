#!/usr/bin/python3
# ctest: sanitizers
"""When a command asks about a list, when it only warns, and when it says nothing."""

import re

from series_lists_test import Lists
from support.harness import main
from support.suggested_commands import follow


class MissingImports(Lists):
    def test_a_check_fails_for_missing_imports_only_in_periods_with_a_listed_import(self):
        self.create("{period}-{number}")
        imported = "number,state\na-1,\na-2,\na-3,\na-5,void\na-6,\nb-1,\nb-2,\n"
        self.assert_exit(0, self.give("import", imported))
        self.take(self.node, "new", period="b")
        for listed, missing in (("", ""), ("a-1 a-2 a-3 a-6", ""), ("a-1 a-3 a-6", "a-2"),
                                ("a-6", "a-1 a-2 a-3"), ("a-2 b-1", "a-1 a-3 a-6 b-2")):
            text = "series,number\n" + "".join(
                f"{self.name},{number}\n" for number in (*listed.split(), "b-3"))
            for options in ([], ["--strict"], ["--no-strict"]):
                answer = self.assert_exit(int(bool(missing)), self.give("check", text, *options))
                self.assertEqual(missing.split(),
                                 re.findall("imported but missing: (.*)", answer.out))
                self.assertEqual(bool(missing), "of a period, or none" in answer.err)
            self.assertEqual([("imported-but-missing", None, each) for each in missing.split()],
                             [(each["kind"], each["list"], each["register"]["text"])
                              for each in self.report("check", text)["differences"]])
        answer = self.node.ticketd("series", "check", "--all", self.write(self.node, text))
        self.assertIn(f"{self.name}: imported but missing: b-2", self.assert_exit(1, answer).out)
        self.assertIn("differences: 1", self.give("check", text, "--period=b").out)


class OldExports(Lists):
    def test_a_line_that_only_an_old_export_may_have_stops_the_command_and_names_the_option(self):
        text = "Item,Key,No\nnail,a,R1\nsaw,b,R2\n"
        columns = "--column=number=No", "--column=reference=Key"
        self.assert_exit(0, self.give("import", text, *columns))
        before = self.register("text", "reference", "state")
        for line in ("axe,b,R2", "axe,a,R1", "axe,,R2", "Total,,2", "axe,c,#REF!", "Total,R3"):
            for action, *options in (["check"], ["resume"], ["check", "-o", "json"]):
                with self.subTest(line=line, action=action):
                    words = action, f"{text}{line}\n", *columns, *options
                    self.assert_exit(1, self.give(*words), "add --no-strict")
                    confirmation = ["--yes"] * (action == "resume")
                    self.assert_exit(0, self.give(*words, "--no-strict", *confirmation))
        self.assertEqual(before, self.register("text", "reference", "state"))

    def test_the_option_is_not_suggested_if_it_would_not_help(self):
        self.take_all(self.node, "ab")
        for text, *options in (["reference,number\na,R1\nb,R2\nb,R2\n"],
                               ["Key,No\na,R1\nb,R2\nc,R2\n", "--column=number=No",
                                "--column=reference=Key"]):
            for action in ("check", "resume"):
                said = self.assert_exit(1, self.give(action, text, *options)).err
                self.assertNotIn("strict", said)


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

    def test_resume_merges_the_items_of_an_old_export_unless_they_differ(self):
        self.take_all(self.node, "ab")
        text = "Key,No,Day,Item\na,R1,2025-03-01,nail\nb,R2,2025-03-02,saw\n"
        columns = "--column=number=No", "--column=reference=Key", "--column=date=Day"
        lenient = *columns, "--no-strict"
        for item in ("b,R2,2025-03-02,axe\n", "a,R1,2025-03-01,axe\n", ",R2,,axe\n"):
            self.assert_exit(0, self.give("resume", text + item, *lenient), "as items.*\n  line 4")
            self.assert_exit(1, self.give("resume", text + item, *columns), "twice")
        for other, message in (("b,R2,2025-03-03,saw\n", "listed twice"),
                               ("c,R2,2025-03-02,saw\n", "another reference")):
            self.assert_exit(1, self.give("resume", text + other, *lenient), message)


class Selections(Lists):
    OPTIONS = "--column=number=No", "--where=Type=Sale"

    def import_sales(self, sales, others, *options):
        lines = [f"Credit,{each}\n" for each in others.split()]
        lines += [f"Sale,{each}\n" for each in sales.split()]
        return self.give("import", "Type,No\n" + "".join(lines), *self.OPTIONS, *options)

    def named(self, sales, others):
        """Returns the numbers that an import of the sales asks about."""
        said = self.assert_exit(0, self.import_sales(sales, others, "--dry-run")).err
        return " ".join(sorted(re.findall(r"leaves out (\S+)", said)))

    def test_an_import_stops_whenever_the_series_would_issue_an_omitted_number(self):
        for form, sales, others in (
                ("{number}", "1 2", "7"), ("{number}", "1 2", "1 2 3"), ("{number}", "1 2", "3"),
                ("R{number}", "R1 R2", "R3 R2"), ("{year}-{number}", "2021-1", "2022-1"),
                ("R{number}", "R6 R8", "R10 R7 R9 8")):
            self.create(form)
            self.assert_exit(1, self.import_sales(sales, others), "(?s)--where leaves out.*--yes")
            self.assertEqual([], self.register("text"))
        report = self.report("import", "Type,No\nSale,R1\nCredit,R2\n", *self.OPTIONS)
        self.assertEqual(["skipped-lines"], [each["kind"] for each in report["doubts"]])

    def test_an_import_names_only_numbers_that_the_series_would_issue(self):
        for form, sales, others, expected in (
                ("R{number}", "R2 R4", "R5 R7 R1 900", "R7"),
                ("R{number}", "R2 R4", "R1 R3 R4 C9 900 none", ""),
                ("R{number}", "2 4", "5", "R5"), ("{number}", "2 4", "5", "5"),
                ("{period}-{number}", "b-1", "a-1 b-1", "a-1"),
                ("{year}-{number}", "2021-2 2023-1", "2021-3 2024-1", "2021-3 2024-1"),
                ("{year}-{number}", "2021-2 2023-1", "2020-9 2022-9", "")):
            self.create(form)
            self.assertEqual(expected, self.named(sales, others), (sales, others))

    def test_the_question_depends_on_the_register(self):
        self.create("R{number}", start=5, max=9)
        self.assertEqual("", self.named("R1", "R4 R10"))
        self.assertEqual("R5", self.named("R1", "R5 R10"))
        self.assert_exit(0, self.give("import", "number\nR5\n"))
        self.assertEqual("", self.named("R7", "R6"))
        self.create("{year}-{number}")
        self.assert_exit(0, self.series(self.node, "continue", "2023-1"))
        self.assertEqual("", self.named("2021-1", "2022-1 2023-1"))
        self.create("{year}-{number}")
        self.take(self.node, "a", date="2020-05-01")
        self.assertEqual("2020-2 2021-1", self.named("2022-1", "2019-1 2020-2 2021-1"))
        self.assert_exit(0, self.series(self.node, "close", "--until=2020-12-31", "--yes"))
        self.assertEqual("2021-1", self.named("2022-1", "2020-2 2021-1"))

    def test_sums_and_lines_of_other_series_are_no_reason_to_ask(self):
        self.create("{number}")
        text = f"Type,No,Book\nSale,1,{self.name}\nCredit,2,other\nTotal,2,\n"
        self.assert_exit(0, self.give("import", text, *self.OPTIONS, "--column=series=Book"))

    def test_the_question_has_the_command_that_protects_the_number(self):
        self.create("{year}-{number}")
        words = "import", "Type,No\nSale,2025-1\nCredit,2025-2\n", *self.OPTIONS
        said = self.assert_exit(1, self.give(*words), r"2025-2 \(line 3\)").err
        self.assertEqual([], self.register("text"))
        self.assert_exit(0, self.give(*words, "--yes"))
        self.assert_exit(0, follow(said, "series continue", self.node))
        self.assert_exit(0, self.give(*words))
        self.assert_exit(0, self.give(*words, "--replace", "--dry-run"), "leaves out 2025-2")
        self.assertEqual("2025-3", self.take(self.node, "new", date="2025-06-01").text)


class Suggestions(Lists):
    def test_the_user_chooses_among_all_columns_that_fit_unless_a_title_is_clear(self):
        day = "2025-03-01"
        for role, titles, cells, offered in (
                ("date", "No,synced_at", f"R1,{day}T04:00:00Z", "'synced_at'"),
                ("date", "No,Synced,Tax period", f"R1,{day},{day}", "'Synced', 'Tax period'"),
                ("date", "No,Synced,BUDAT", f"R1,{day},20250228", "'BUDAT', 'Synced'"),
                ("number", "Ref,Source", "R2,R1", "'Ref', 'Source'"),
                ("number", "No,RefNumber", "1,41", "'No', 'RefNumber'"),
                ("number", "Batch,Page,Ref", "1,2,41", "'Batch', 'Page', 'Ref'"),
                ("state", "No,State,Sync status", "R1,posted,ok", "'State', 'Sync status'"),
                ("state", "No,Card status,Status", "R1,voided,open", "'Card status', 'Status'"),
                ("reference", "No,id,key,uuid", "R1,a,b,c", "'id', 'key', 'uuid'")):
            for width in (1, 50):
                with self.subTest(titles=titles, width=width):
                    padding = "".join(f"field {index}," for index in range(width))
                    text = f"{padding}{titles}\n{',' * width}{cells}\n"
                    said = self.assert_exit(1, self.give("import", text), f"{role}=TITLE").err
                    self.assertRegex(said, f"Choose the {role}: .* one of {offered}(, or|[.])")
                    for title in offered.split(", "):
                        self.assertIn(f"\n  {title} ", said)
        self.assert_exit(1, self.give("import", f"No,Synced,Date\nR1,{day},{day}\n"), "date=Date")


if __name__ == "__main__":
    main()
