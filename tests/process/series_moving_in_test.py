#!/usr/bin/python3
# ctest: sanitizers
"""A user moves from another system to ticketd, and none of its numbers is issued again.

A careful user runs the command that the first attempt prints, and must get the old system's exact
register. A careless one makes random mistakes, and only `highest` protects them. For another kind
of export, add a row to SHAPES. For another mistake, extend blunder(). See
docs/invoices/moving-in.md."""

import csv
import hashlib
import io
import json
import re
import shlex
from collections import namedtuple
from datetime import date, timedelta
from urllib.parse import urlencode

from support.harness import main, seeded_random
from support.http_client import Connection
from support.node import ticketd
from support.series_case import SeriesTest
from support.suggested_commands import follow

Invoice = namedtuple("Invoice", "period counter text day is_void")
# Each row has a format, its restart, and the period of a date, for strftime().
NUMBERINGS = [("{number}", "never", ""), ("INV-{number:4}", "never", ""),
              ("INV/{year}/{number:5}", "yearly", "%Y"), ("{yy}{number:4}", "yearly", "%Y"),
              ("F{yy}{month}-{number:3}", "monthly", "%Y-%m")]
# Cells are separated by bars. In `lines`, n is the number, d the date, s the state, and i an id.
Shape = namedtuple("Shape", "header lines states above below separator encoding",
                   defaults=("", "", ",", "utf-8"))
SHAPES = [
    Shape("*ContactName|*InvoiceNumber|Reference|*InvoiceDate|*DueDate|Quantity|Status",
          ["Ash|{n}||{d:%d/%m/%Y}|{due:%d/%m/%Y}|1|{s}"] * 2, ("Draft", "Voided")),
    Shape("|Date|Transaction Type|Num|Name|Memo/Description|Amount",
          ["|{d:%m/%d/%y}|Invoice|{n}|Ash|{s}|1,200.00"], ("", "Voided"),
          "Elm, Oak & Co.\nInvoice List by Date\nJanuary 1 - December 31, 2021\n\n",
          'TOTAL,,,,,,"$9,600.00"\n\n"Monday, Jan 10, 2022 09:12:44 AM GMT-8"'),
    Shape("id|Amount Due|Due Date (UTC)|Date (UTC)|Number|Paid|Status",
          ["in_{i}|1200|{due} 10:00|{d} 23:15|{n}|true|{s}"], ("open", "void"),
          below="in_new,5,,2021-01-01 10:00,,false,draft\n"),
    Shape("Invoice Date|Invoice ID|Invoice Number|Invoice Status|Customer ID|Item Desc",
          ['{d:%d %b %Y}|98200{i}|{n}|{s}|7|a 5" pipe;\nbent'] * 2, ("Closed", "Void")),
    Shape("Client's Name|Invoice #|Date Paid|Date Issued|Invoice Status",
          ["Total|{n}|{due}|{d:%B %d, %Y}|{s}", "|{n}|||"], ("paid", "canceled"),
          separator="\t", encoding="utf-16"),
    Shape("Customer|Invoice Number|Date|Date|Is Deleted",
          ["Ash|{n}|{d}T23:30:00-08:00|{due}|{s}"], ("false", "true"), encoding="utf-8-sig"),
    Shape("".join(f"Field {at}|" for at in range(316)) + "Invoice|Series|Posting Date|Status",
          ["0|" * 316 + "{n}|INV-.YYYY.-|{d:%d-%m-%Y}|{s}", "1|" * 316 + "|||"],
          ("Overdue", "Cancelled")),
    Shape("Number|Invoice/Bill Date|Reference|Payment Status|Status",
          ["{n}|{d}||Not Paid|{s}"], ("Posted", "Cancelled"), below="/,,,Not Paid,Draft\n"),
    Shape("Kundennr.|Belegnummer|Fällig am|Belegdatum|Betrag|Storniert",
          ["10001|{n}|{due:%d.%m.%y}|{d:%d.%m.%y}|1.200,00|{s}"], ("nein", "ja"),
          "Rechnungen;;;;;\n", "Summe;12;;;9.600,00;\n", ";", "cp1252"),
    Shape("N° de facture|Date d'émission|État", ["{n}|{d:%d/%m/%Y %H:%M}|{s}"],
          ("Payée", "Annulée"), separator=";", encoding="cp1252")]


class MovingIn(SeriesTest):
    def setUp(self):
        super().setUp()
        self.random = seeded_random()
        self.node = self.new_cluster(1)[1]

    def succeed(self, action, *arguments):
        return self.assert_exit(0, self.series(self.node, action, *arguments))

    def old_system(self):
        """Declares a series, and returns the invoices of its predecessor."""
        form, restart, period = self.random.choice(NUMBERINGS)
        self.ask("PUT", self.node, format=form, restart=restart)
        invoices, counters, day = [], {}, date(2020, 11, 1)
        for index in range(self.random.randint(3, 12)):
            day += timedelta(self.random.choice((0, 1, 3, 30)))
            label = day.strftime(period)
            counters[label] = counters.get(label, 0) + self.random.choice((1, 1, 1, 2))
            text = form.replace(":", ":0").format(number=counters[label], year=day.year,
                                                  yy=f"{day:%y}", month=f"{day:%m}")
            invoices.append(Invoice(label, counters[label], text, day,
                                    index == 1 or self.random.random() < 0.2))
        return invoices

    def export(self, invoices, shape):
        text = io.StringIO()
        writer = csv.writer(text, delimiter=shape.separator)
        writer.writerow(shape.header.split("|"))
        for index, each in enumerate(invoices[::self.random.choice((1, -1))]):
            writer.writerows(line.format(n=each.text, d=each.day, due=each.day + timedelta(14),
                                         s=shape.states[each.is_void], i=index).split("|")
                             for line in shape.lines)
        file = self.node.directory.parent / "the user's export.csv"
        file.write_bytes((shape.above + text.getvalue() + shape.below).encode(shape.encoding))
        return file

    def suggestions(self, invoices, shape):
        """Tries to import an export of the invoices. Returns the commands that ticketd suggests."""
        file = self.export(invoices, shape)
        options = ["--encoding", "cp1252"] * (shape.encoding == "cp1252")
        error = self.assert_exit(1, self.series(self.node, "import", file, *options)).err
        error = error.replace("date=TITLE", "date=Date#1")  # the user's choice among equals
        return [shlex.split(each) for each in re.findall(r"^  ticketd (.*)$", error, re.M)]

    def register(self):
        return [(line["text"], line.get("date"), line["state"] == "void")
                for line in json.loads(self.succeed("list", "-o", "json").out)["numbers"]
                if line.get("reference")]

    def test_the_first_message_has_the_command_that_imports_an_export(self):
        for index, shape in enumerate(SHAPES):
            self.name = f"s{index}"
            invoices = self.old_system()
            wrong_orders = {"ymd", "dmy" if "{d:%m" in shape.lines[0] else "mdy"}
            with self.noting(f"{shape.header[-80:]}, {invoices}"):
                [command] = [each for each in self.suggestions(invoices, shape)
                             if wrong_orders.isdisjoint(each)]
                said = self.assert_exit(0, ticketd(*command), "columns used").err
                self.assertEqual([(each.text, str(each.day), each.is_void) for each in invoices],
                                 self.register())
                self.assert_exit(0, ticketd("series", "check", *command[2:], "--no-strict",
                                            "--ignore-last", 0))
                new = self.succeed("take", "new", "--date", invoices[-1].day,
                                   "--highest", invoices[-1].text).out
                self.assertIn(f"next number {new}", said)

    def test_resume_asks_about_references_unless_all_documents_are_imported(self):
        self.name = "items"
        self.succeed("create", "--format", "R{number}")
        file = self.node.directory.parent / "items.csv"
        export, words = "No,Item\nR1,nail\nR1,saw\nR2,axe\n", (file, "--column", "number=No")
        file.write_text(export)
        self.succeed("import", *words)
        words += ("--no-strict",)
        self.succeed("resume", *words)
        self.succeed("take", "new")
        for line, question in (("R3,drill\n", "reference=TITLE"), ("drill,R4\n", "not a number")):
            file.write_text(export + line)
            self.assert_exit(1, self.series(self.node, "resume", *words), question)

    def blunder(self, invoices):
        """Takes one step of a move, probably a wrong one, and ignores what ticketd says."""
        some = self.random.choice((invoices[-1], self.random.choice(invoices)))
        step = self.random.choice(("import", "import", "continue", "continue", "start", "delete"))
        if step == "import":
            listed = self.random.choice((invoices, invoices[:-1], invoices[::2], [some]))
            commands = self.suggestions(listed, self.random.choice(SHAPES))
            ticketd(*self.random.choice(commands), "--yes")
        elif step == "continue":
            period = self.random.choice((some, some, invoices[0])).period
            last = self.random.choice((some.text, some.counter, some.counter - 1))
            self.series(self.node, "continue", last, *(("--period", period) if period else ()))
        elif step == "start":
            self.series(self.node, "create", "--start", some.counter + self.random.randrange(2))
        else:
            shown = json.loads(self.succeed("get", "-o", "json").out)
            self.series(self.node, "delete")
            self.ask("PUT", self.node, format=shown["format"],
                     restart=shown.get("restart", "never"))

    def move_carelessly(self, steps, sends_highest):
        """Returns the new numbers that break the promise."""
        invoices = self.old_system()
        for _ in range(steps):
            self.blunder(invoices)
        moved = {each["period"] or ""
                 for each in json.loads(self.succeed("get", "-o", "json").out)["periods"]}
        held, wrong = {each.text for each in invoices}, []
        highest = {"highest": invoices[-1].text} if sends_highest else {}
        with Connection(self.node.http_endpoint) as connection:
            for index, like in enumerate(self.random.sample(invoices * 2, 2 * len(invoices))):
                query = urlencode({"date": like.day, **highest})
                response = connection.request("PUT", f"/series/{self.name}/refs/n{index}?{query}")
                self.assertIn(response.status, (200, 409), response)
                is_shut = like.period not in moved and like.period < max(moved, default="")
                is_repeated = like.period == invoices[-1].period and response.text in held
                if response.status == 200 and (is_shut or is_repeated):
                    wrong.append(response.text)
        return wrong

    def test_with_highest_no_mistake_repeats_a_number_or_opens_an_older_period(self):
        for index in range(16):
            self.name = f"s{index}"
            self.assertEqual([], self.move_carelessly(index % 4, sends_highest=True))
        self.name = "unprotected"
        self.assertNotEqual([], self.move_carelessly(0, sends_highest=False))

    def test_import_continue_and_start_work_in_any_order(self):
        self.succeed("create", "--format", "R{number}", "--start", 5)
        self.succeed("continue", "R6")
        forgotten = self.succeed("delete").err
        self.succeed("create")
        self.assertIn("last 6", follow(forgotten, "series continue", self.node).out)
        self.succeed("delete")
        self.succeed("create", "--format", "R{number}", "--start", 5)
        self.assertIn("documents 2 (void 0), gaps 2, next number R5",
                      self.succeed("import", self.write(self.node, "number\nR1\nR3\n")).err)
        self.succeed("continue", "R6")
        self.assert_exit(1, self.series(self.node, "take", "new", "--highest", "R7"), "behind")
        self.succeed("take", "new")
        file = self.write(self.node, "number,date\nR1,2020-01-01\nR3,2020-01-03\nR7,2020-01-07\n")
        self.assertRegex(self.succeed("import", file).err, "cannot be added .* R7")
        self.assertEqual(["2020-01-01", "2020-01-03", None], [each[1] for each in self.register()])
        self.succeed("check", file, "--ignore-last", 0)
        self.succeed("import", self.write(self.node, "number,state\nR3,void\n"), "--yes")
        self.assertEqual([False, True, False], [each[2] for each in self.register()])

    def test_the_messages_lead_to_the_right_definition_and_show_the_gaps_before_a_closing(self):
        file = self.write(self.node, "number\nR2020-0041\nR2020-0042\nR2021-0045\n")
        missing = self.assert_exit(1, self.series(self.node, "import", file)).err
        self.assertIn("R{year}-{number:4}", follow(missing, "series create", self.node).out)
        self.assert_exit(1, self.series(self.node, "import", file), "--replace --restart never")
        self.succeed("import", file, "--replace", "--restart", "never", "--yes")
        self.assert_exit(1, self.series(self.node, "close", "--last", 45), "(?s)gaps: 2,.*--yes")

    def test_an_export_that_is_cut_inside_a_line_needs_a_confirmation(self):
        self.succeed("create", "--format", "R{number}")
        whole = "Client,No\nAsh,R1\nElm,R2\nOak,R3\n"
        for size in range(whole.index("Elm") + 1, len(whole)):
            if whole[size - 1] != "\n":
                file = self.write(self.node, whole[:size])
                self.assert_exit(1, self.series(self.node, "import", file, "--column", "number=No"),
                                 "nothing was changed")
        self.assertRegex(self.succeed("import", file, "--column", "number=No", "--yes").err,
                         "may be truncated")
        self.assertIn("last R3,", self.succeed("get").out)

    def test_continue_asks_if_its_digits_can_be_a_counter_or_a_whole_number(self):
        self.succeed("create", "--format", "7{number}")
        asked = self.assert_exit(1, self.series(self.node, "continue", 741), "add --yes")
        self.assertIn("last 741,", follow(asked.err, "series continue", self.node).out)
        self.assertIn("last 7741,", self.succeed("continue", 741, "--yes").out)

    def test_closed_books_refuse_imports_and_tolerate_later_cancellations(self):
        self.succeed("create", "--format", "{year}-{number}")
        self.take_all(self.node, ("a?date=2020-06-01", "b?date=2021-01-05"))
        self.assert_exit(1, self.series(self.node, "close", "--until=2021-01-31"), "--yes")
        digest = hashlib.sha256(self.succeed("list", "--period=2020", "--csv").out.encode())
        closed = json.loads(self.succeed("close", "--until=2021-01-31", "--yes", "-o", "json").out)
        self.assertEqual([digest.hexdigest()], [each["sha256"] for each in closed["periods"]])
        self.assertIn("was already closed until 2021-01-31",
                      self.succeed("close", "--until=2020-12-31").out)
        file = self.write(self.node, "reference,number,state\na,2020-1,void\nb,2021-1,void\n")
        for action in ("check", "resume"):
            self.assertRegex(self.succeed(action, file).err, "stay issued.*'2020-1', '2021-1'")
        for line in ("2019-1,", "2021-2,2021-01-31"):
            file = self.write(self.node, f"number,date\n2022-1,\n{line}\n")
            self.assert_exit(1, self.series(self.node, "import", file, "--yes"),
                             "nothing was changed(?s:.*)closed")


if __name__ == "__main__":
    main()
