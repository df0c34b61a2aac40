#!/usr/bin/python3
"""How the commands read lists that are empty, that have near twins, or whose first line decides
nothing. tests/cli has the spellings of single cells."""

import itertools
import json
import re

from support.harness import Cluster, close_cleanly, main
from support.series_case import SeriesTest

# The dates of a column, and what they mean. None: it has two meanings, or none.
DATES = {("03/03/2025", "03/04/2025", "03/14/2025"): ("03-03", "03-04", "03-14"),
         ("2025-01-02", "03/04/2025", "14/03/2025"): ("01-02", "04-03", "03-14"),
         ("14 Mar 2025", "03/14/2025"): ("03-14", "03-14"),
         ("Mar 14 2025", "14/03/2025"): ("03-14", "03-14"),
         ("03/03/2025", "03/04/2025", "2025-03-14"): None,
         ("03/03/2025", "13/04/2025", "04/13/2025"): None}


def table(*lines):
    """Returns the CSV of dictionaries with the same keys."""
    return "".join(",".join(cells) + "\n" for cells in (lines[0], *map(dict.values, lines)))


def rotations(lines):
    return [lines[first:] + lines[:first] for first in range(len(lines))]


class Lists(SeriesTest):
    @classmethod
    def setUpClass(cls):
        cls.addClassCleanup(close_cleanly, cluster := Cluster())
        cls.node = cluster.begin(1)[1]
        cls.names = (f"s{index}" for index in itertools.count())

    def setUp(self):
        self.create("R{number}")

    def create(self, form, **definition):
        self.name = next(self.names)
        self.assertEqual(200, self.ask("PUT", self.node, format=form, **definition).status)
        return self.name

    def give(self, action, text, *options):
        file = ["--file"] * (action == "take") + [self.write(self.node, text)]
        return self.series(self.node, action, *file, *options)

    def report(self, action, text, *options):
        dry_run = ["--dry-run"] * (action != "check")
        return json.loads(self.give(action, text, "-o", "json", *dry_run, *options).out)

    def register(self, *fields):
        lines = json.loads(self.series(self.node, "list", "-o", "json").out)["numbers"]
        return [" ".join(line.get(field) or "-" for field in fields) for line in lines]


class WithoutDocuments(Lists):
    def test_an_import_of_only_a_header_warns_and_changes_nothing(self):
        before = self.series(self.node, "get").out
        for text, *options in (
                ["reference,number\n"], ["\ufeffReference;Number;Date\r\n;;\r\n\r\n"],
                ["Invoices\n\nid,no\n"], [" id | no\n----+----\n(0 rows)\n\n"],
                ["reference,number\n# none\nnumber,reference\n"],
                ["Invoices\nNo,Client,Amount", "--column=number=No"],
                [self.series(self.node, "list", "--csv").out]):
            answer = self.assert_exit(0, self.give("import", text, *options), "Warning: .* no doc")
            self.assertEqual("documents imported: 0\nvoids: 0\ngaps: 0\n", answer.out)
        file = self.write(self.node, "")
        file.write_text("reference\tnumber\r\n", "utf-16")
        with file.open() as lines:
            answer = self.node.ticketd("series", "import", self.name, "-", "-o", "json",
                                       stdin=lines)
        report = json.loads(self.assert_exit(0, answer, "Warning").out)
        self.assertEqual(("done", False), (report["outcome"], report["changed"]))
        self.assertEqual(before, self.series(self.node, "get").out)

    def test_an_import_fails_if_it_skips_all_lines_that_may_belong_to_its_series(self):
        shared = f"series,reference,number\n{self.name},a,R1\n"
        self.create("R{number}")
        self.assert_exit(0, self.give("import", shared), "Warning: .* no document")
        for text in (shared + "typo,b,R1\n", "reference,number\na,\nnumber,reference\n",
                     "reference,number,state\na,tbd,draft\n", "number\nunknown\n",
                     "reference,number,amount\nTotal,,7\n"):
            self.assert_exit(1, self.give("import", text, "--yes"), "no document to import")
        self.assertEqual([], self.register("text"))


class Twins(Lists):
    def test_an_import_merges_two_lines_only_if_no_field_differs(self):
        twin = self.create("{period}-{number}")
        line = {"series": self.create("{period}-{number}"), "period": "x", "number": "1",
                "reference": "a", "state": "issued", "date": "2025-03-01", "fingerprint": "f"}
        others = {"series": twin, "period": "y", "number": "2", "reference": "b", "state": "void",
                  "date": "2025-03-02", "fingerprint": "g"}
        between = {**line, "period": "z", "reference": "c"}

        def merged(*lines):
            said = self.give("import", table(*lines), "--dry-run").err
            self.assertIn("columns used", said)
            return re.findall(r"lines that repeat a document: (\d+)", said)
        self.assertEqual(["3"], merged(line, line, between, between, line))
        for field, value in others.items():
            other = {**line, field: value}
            for lines in ((line, other), (other, line), (line, between, other)):
                self.assertEqual([], merged(*lines), lines)
        # A further item may leave a cell empty, but a later line must not lose what it adds.
        for field in ("reference", "state", "date", "fingerprint"):
            full, item = {**line, field: others[field]}, {**line, field: ""}
            self.assertEqual(["2"], merged(between, full, item, item), field)
            self.assertEqual([], merged(item, full), field)
        self.create("{year}{month}-{number}", restart="yearly")
        self.assertEqual([], merged({"number": "202501-1"}, {"number": "202502-1"}))

    def test_the_list_of_an_application_has_no_line_twice(self):
        self.take(self.node, "a")
        for action in ("check", "resume"):
            found = self.report(action, "reference,number\n" + 3 * "a,R1\n")["differences"]
            self.assertEqual(2 * ["listed-twice"], [each["kind"] for each in found])

    def test_two_series_with_one_format_get_only_their_own_lines(self):
        for action in ("import", "resume"):
            one, two = self.create("R{number}"), self.create("R{number}")
            file = self.write(self.node, (
                f"series,reference,number,state,reason\n{one},a,R1,void,early\n"
                f"{two},a,R1,void,late\n{two},b,R2,,\n{one},b,,void,\n{one},c,R2,,\n"))
            for name in 2 * ([one, two] if action == "import" else ["--all"]):
                self.assert_exit(0, self.node.ticketd("series", action, name, file, "--yes"))
            for self.name, expected in ((one, ["a early", "c -"]), (two, ["a late", "b -"])):
                self.assertEqual(expected, self.register("reference", "reason"))
            for options in ([], ["--void=canceled"]):
                answer = self.node.ticketd("series", "check", "--all", file, "-o", "json", *options)
                report = json.loads(answer.out)
                self.assertEqual(4, report["counts"]["list"])
                self.assertFalse({one, two} & {each["series"] for each in report["differences"]})

    def test_two_takes_share_a_reference_only_if_no_field_differs(self):
        self.create("{period}-{number}")
        line = {"reference": "a", "period": "x", "date": "2025-03-01", "fingerprint": "f"}
        between = {**line, "reference": "A"}
        for change in ({"period": "y"}, {"date": "2025-03-02"}, {"fingerprint": "g"},
                       {"fingerprint": ""}):
            self.assert_exit(1, self.give("take", table(line, line, between, line | change)),
                             "line 5: line [23] has the same reference")
        for _ in range(2):
            taken = self.assert_exit(0, self.give("take", table(line, between, line)), "number: 1")
            self.assertEqual("reference,number\na,x-1\nA,x-2\na,x-1\n", taken.out)


class Choices(Lists):
    def test_dates_mean_the_same_whichever_line_comes_first(self):
        for (cells, days), action in itertools.product(DATES.items(), ("import", "take")):
            lines = [{"reference": f"r{index}", "date": cell} |
                     ({"number": f"R{index}"} if action == "import" else {})
                     for index, cell in enumerate(cells, 1)]
            expected = [f"r{index} 2025-{day}" for index, day in enumerate(days or (), 1)]
            for order in rotations(lines):
                with self.noting(f"{action} {order}"):
                    self.create("R{number}")
                    self.assert_exit(0 if days else 1, self.give(action, table(*order)),
                                     None if days else "--date-order")
                    self.assertCountEqual(expected, self.register("reference", "date"))

    def test_a_given_order_of_dates_holds_for_each_series_and_each_line(self):
        for order, date in (("dmy", "2003-02-01"), ("mdy", "2003-01-02"), ("ymd", "2001-02-03")):
            names = self.create("R{number}"), self.create("R{number}")
            option = f"--date-order={order}"
            file = self.write(self.node, "series,reference,number,date\n" +
                              "".join(f"{name},a,R1,01/02/03\n" for name in names))
            self.assert_exit(0, self.node.ticketd("series", "resume", "--all", file, option,
                                                  "--yes"))
            self.give("take", "reference,date\nb,2025-03-04\nc,01/02/03\n", option)
            self.assertEqual([date, "2025-03-04", date], self.register("date"))

    def test_a_bad_line_is_found_at_each_place(self):
        for action, header, good, bad, message in (
                ("take", "", "a-{}", "end", "may not both be references"),
                ("take", "reference,date\n", "a{},2025-03-01", "b,", "date is missing"),
                ("take", "reference,period\n", "a{},x", "b,", "period is missing"),
                ("take", "reference\n", "{}", "1.004.711", "spreadsheet"),
                ("import", "number,date\n", "R{},2025-03-01", "R3,soon", "is not a date"),
                ("import", "reference,number,note\n", "a{0},R{0},", ",R3,", "has empty cells"),
                ("import", "reference,number,Status\n", "a{0},R{0},Billed", "b,R3,Canceled",
                 "'Canceled' .* would count as issued")):
            for place in range(3):
                lines = [good.format(1), good.format(2)]
                lines.insert(place, bad)
                self.assert_exit(1, self.give(action, header + "\n".join(lines) + "\n"), message)
        self.assertEqual([], self.register("text"))

    def test_the_last_line_of_a_long_list_can_decide(self):
        text = "No,Date,Status\n" + "".join(f"R{n},03/03/2025,Paid\n" for n in range(1, 5000))
        text += "R5000,03/04/2025,Canceled\n"
        self.assert_exit(1, self.give("import", text), "--void Canceled --date-order mdy")
        self.assert_exit(1, self.give("import", text, "--column=number=No"), "would count as")

    def test_the_advice_passes_over_a_worse_column_on_either_side(self):
        columns = {"No": ("R1", "R2"), "ID": ("a", "b"), "Status": ("Paid", "Voided"),
                   "Invoice Date": ("2025-03-01", "2025-03-02")}
        worse = {"Order No": ("7", "8"), "UUID": ("c", "c"), "GUID": ("", "d"),
                 "Due Date": ("2025-04-01", "2025-04-02"), "Issue Date": ("", ""),
                 "Order Status": ("Open", "Canceled"), "Item": ("Cancellation fee", "Pipe")}
        for both in (columns | worse, worse | columns):
            said = self.give("import", table(*(dict(zip(both, cells))
                                               for cells in zip(*both.values())))).err
            self.assertCountEqual(
                ["number=No", "reference=ID", "state=Status", "date='Invoice Date'", "Voided"],
                re.findall(r"--(?:column|void) (.*?)(?= --|$)", said.splitlines()[-1]))

    def test_a_title_that_looks_like_the_header_is_passed_over(self):
        text = "Invoice\nClient;Invoice;Amount\nAsh;R1;1,00\n"
        self.assert_exit(0, self.give("import", text, "--column=number=Invoice"))
        self.assertEqual(["R1"], self.register("text"))

    def test_joined_lists_mean_the_same_whichever_comes_first(self):
        self.take_all(self.node, "abcd")
        self.assert_exit(0, self.series(self.node, "void", "d", "--reason=late"))
        parts = ("reference,number,state\na,R1,\n", "number;reference\nR2;b\n",
                 "reference,number,state\nc,R3,\n")
        for order in rotations(parts):
            self.assert_exit(0, self.give("check", "".join(order), "--ignore-last=0"),
                             "void numbers that the list lacks: 1")


class StatesAndLimits(Lists):
    def test_an_import_knows_each_state_with_and_without_a_number_or_a_reference(self):
        words = ("--void=Gone", "--void=Undone", "--draft=New", "--draft=Open")
        # The documents and the voids of a line with both, only a number, and only a reference.
        issued, void = ((1, 0), (1, 0), (0, 0)), ((1, 1), (1, 1), (0, 1))
        refused = (None, None, (0, 0))
        for state, options, expected in (
                ("", (), issued), ("NULL", (), issued), ("Issued", (), issued), ("VOID", (), void),
                ("draft", (), refused), ("pending", (), refused), ("pending", words, issued),
                ("open", words, issued), ("gone", words, void), ("UNDONE", words, void),
                ("void", words, void)):
            for cells, counts in zip(("b,R2", ",R2", "b,"), expected):
                text = f"reference,number,state\na,R1,\n{cells},{state}\n"
                [plan] = self.report("import", text, *options)["plans"] or [None]
                self.assertEqual(counts, plan and (plan["documents"] - 1, plan["voids"]), text)

    def test_each_void_without_a_reference_keeps_its_own_reason(self):
        self.create("{period}-{number}")
        for _ in range(2):
            self.assert_exit(0, self.give(
                "import", "number,state,reason\nx-1,void,a\nx-2,void,b\ny-1,void,c\n"))
            self.assertEqual(["a", "b", "c"], self.register("reason"))

    def test_takes_fill_several_batches_by_their_count_or_by_the_bytes_of_any_field(self):
        for count, reference, fingerprint in ((20_001, "r", ""), (8_500, "r" * 250, ""),
                                              (9_000, "r" * 110, "z" * 128)):
            self.create("{number}", max=count - 1)
            text = "reference,fingerprint\n" + "".join(
                f"{reference}{n},{fingerprint}\n" for n in range(1, count + 1))
            self.assert_exit(1, self.give("take", text),
                             f"(?s)in 3 batches.*because of line {count + 1} ")
            self.assert_exit(0, self.series(self.node, "create", "--max", count))
            taken = self.assert_exit(0, self.give("take", text)).out.splitlines()[1:]
            self.assertEqual(count, len(taken))
            for number, line in enumerate(taken, 1):
                self.assertEqual(f"{reference}{number},{number}", line)


class WithoutReferences(Lists):
    def test_a_line_with_a_reference_stands_for_any_number_of_lines_without_one(self):
        self.take(self.node, "a")
        self.assert_exit(0, self.series(self.node, "void", "a", "--reason", "canceled"))
        for count in range(4):
            text = "reference,number\n" + ",R1\n" * count + "a,R1\n"
            answer = self.assert_exit(1, self.give("check", text, "--ignore-last", 0))
            self.assertEqual(1, (answer.out + answer.err).count("void but used: R1"), answer)


if __name__ == "__main__":
    main()
