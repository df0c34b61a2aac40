#!/usr/bin/python3
# ctest: long sanitizers slow
"""Ten years of a series with ordered dates, which a shop and a workshop share. Both use
examples/invoices.py, each with its own database. The test prints a transcript for an auditor."""

import csv
import datetime
import hashlib
import itertools
import json
import re

from support.harness import SLOWDOWN, ProcessTest, main, seeded_random, wait_until
from support.invoicing import UNFINISHED, connect, invoices, start, use_cluster

ORDERS = 20  # of each service in each quarter
FIRST_FORMAT = "INV-{year}-{number:5}"  # which each worker declares whenever it starts
SECOND_FORMAT = "RE-{year}-{number:6}"
THIRD_FORMAT = "R{yy}{month}-{number:4}"
PATIENCE = ("--request-timeout", f"{20 * SLOWDOWN}s")


def counter(number):
    return int(number.rpartition("-")[2])


def say(text):
    print(*(f"  {line}" for line in text.splitlines()), sep="\n", flush=True)


class Service:
    """A database, and the process that issues its invoices."""

    def __init__(self, test, name):
        self.test, self.path, self.worker = test, test.files / name, None
        self.sql = connect(self.path)
        test.addCleanup(self.sql.close)
        invoices.init(self.sql)

    def select(self, columns, condition="true"):
        return self.sql.execute(f"SELECT {columns} FROM invoices WHERE {condition}").fetchall()

    def unfinished(self):
        return len(self.sql.execute(UNFINISHED).fetchall())

    def start(self):
        self.worker = start("catch_up", self.path)
        self.test.addCleanup(self.kill)

    def kill(self):
        self.worker.kill()
        self.worker.wait()


class TenYears(ProcessTest):  # pylint: disable=too-many-instance-attributes
    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster(3)
        self.files = self.cluster.directory
        use_cluster(self, self.cluster)
        self.series("create", "--format", FIRST_FORMAT, "--dates", "ordered")
        self.services = [Service(self, "shop.db"), Service(self, "workshop.db")]
        self.shop, self.workshop = self.services
        self.year, self.digests = None, {}
        self.killed_at_work = set()
        self.forgotten = set()  # invoices that only the workshop's customers still have

    def test_no_number_is_repeated_no_date_is_out_of_order_and_no_closed_year_changes(self):
        self.usual_years(2015, 2016, 2017)
        self.reformat(SECOND_FORMAT)
        self.usual_years(2018, 2019)

        # The workshop loses invoices from before and after the cluster's last backup.
        self.begin_year(2020)
        copy = Service(self, "copy.db")
        self.workshop.sql.backup(copy.sql)
        say("January: the workshop copies its database.")
        self.work(1, 2)
        self.assert_exit(0, self.cluster.leader().ticketd("backup", self.files / "backup"))
        say("July: the cluster is backed up.")
        self.reformat(THIRD_FORMAT)
        self.work(3)
        self.restore_workshop(copy)
        self.work(4)
        self.close_year()

        # The cluster goes back to that backup. Then only the CSV of 2020 has all of those invoices.
        self.begin_year(2021)
        self.work(1)
        self.begin_quarter(2)
        self.restore_cluster()
        self.resume()
        self.work(3, 4)
        self.close_year()

        self.usual_years(2022, 2023, 2024)
        print("The audit")
        self.audit_invoices()
        self.audit_register()
        self.assertEqual({"worker", "leader", "follower"}, self.killed_at_work)

    def series(self, action, *arguments, code=0):
        answer = self.cluster[1].ticketd("series", action, "invoices", *arguments, *PATIENCE)
        return self.assert_exit(code, answer)

    def summary(self):
        return json.loads(self.series("get", "-o", "json").out)

    def numbered(self):
        """Returns the number, the reference and the date of the invoices in both databases."""
        return [row for service in self.services
                for row in service.select("number, reference, date", "number IS NOT NULL")]

    def export(self, function):
        file = self.files / "invoices.csv"
        file.write_text("".join(function(service.sql) for service in self.services), "ascii")
        return file

    # --- Everyday work ----------------------------------------------------------------------------

    def usual_years(self, *years):
        for year in years:
            self.begin_year(year)
            self.work(1)
            self.work_through_kills(2, "leader" if year % 2 else "follower")
            self.work(3, 4)
            self.close_year()

    def begin_year(self, year):
        self.year = year
        print(year)

    def work(self, *quarters):
        for quarter in quarters:
            self.begin_quarter(quarter)
            self.finish_quarter()

    def work_through_kills(self, quarter, role):
        node = self.cluster.leader() if role == "leader" else self.cluster.followers()[-1]
        victim = self.begin_quarter(quarter)
        node.kill()
        victim.kill()
        if victim.unfinished():
            self.killed_at_work |= {role, "worker"}
        victim.start()
        self.finish_quarter()
        node.rejoin()
        say(f"Quarter {quarter}: the worker of {victim.path.name} and a {role} are killed.")

    def begin_quarter(self, quarter):
        """Saves the drafts of a quarter, and returns the first service that has issued one."""
        for service in self.services:
            first_id = len(service.select("id")) + 1
            for order, day in enumerate(sorted(self.random.sample(range(90), ORDERS)), first_id):
                date = datetime.date(self.year, 3 * quarter - 2, 1) + datetime.timedelta(day)
                invoices.draft(service.sql, order, date, f"customer of {date}")
        # Against the advice of the manual, the workshop's references are its ids.
        self.workshop.sql.execute("UPDATE invoices SET reference = 'W' || id WHERE state = 'draft'")
        for service in self.random.sample(self.services, 2):
            service.start()
        return wait_until(lambda: [each for each in self.services if each.unfinished() < ORDERS],
                          "an invoice", 60)[0]

    def finish_quarter(self):
        """Waits for the workers. Then the shop voids two of this year's invoices."""
        self.assertEqual([0, 0], [each.worker.wait(60 * SLOWDOWN) for each in self.services])
        issued = self.shop.select("id", f"state = 'issued' AND date LIKE '{self.year}%'")
        for (order,) in self.random.sample(issued, 2):
            self.shop.sql.execute("UPDATE invoices SET state = 'abandoned' WHERE id = ?", (order,))
            invoices.finish(self.shop.sql, order)

    def reformat(self, new_format):
        say("New format for " + self.series("reformat", "--format", new_format).out)

    def close(self, year, *file):
        """Closes the year after the last number that the services have. Returns the message."""
        last = max(counter(number) for number, _, date in self.numbered() if date[:4] == str(year))
        return self.series("close", *file, "--period", year, "--last", last, "--yes").out

    def close_year(self):
        message = self.close(self.year)
        self.digests[self.year] = message.split()[-1]
        register = self.series("list", "--period", self.year, "--csv").out
        (self.files / f"{self.year}.csv").write_bytes(register.encode())
        first, *_, last = csv.DictReader(register.splitlines())
        say(f"The year has {first['text']} to {last['text']}.\n{message}")

    # --- Disasters --------------------------------------------------------------------------------

    def restore_workshop(self, copy):
        before = set(self.numbered())
        copy.sql.backup(self.workshop.sql)
        self.forgotten = before - set(self.numbered())
        self.assertEqual(3 * ORDERS, len(self.forgotten))
        say(f"October: the workshop restores its copy, and loses {len(self.forgotten)} invoices.")
        # If an id is used again on the same date, only the fingerprint differs.
        _, reference, date = min(self.forgotten)
        other = invoices.fingerprint(reference, date, "another customer")
        refusal = self.series("take", reference, "--date", date, "--fingerprint", other, code=1).err
        self.assertIn("another fingerprint", refusal)
        say(refusal)

    def restore_cluster(self):
        for service in self.services:
            service.kill()
        before = self.summary()
        self.cluster.restore(self.files / "backup")
        after = self.summary()
        self.assertEqual(SECOND_FORMAT, after["format"])
        self.assertEqual([True] * 5 + [None], [each.get("closed") for each in after["periods"]])
        issued, void = (before[state] - after[state] for state in ("issued", "void"))
        self.assertGreater(min(issued, void), 0)
        say("Quarter 2: all workers and nodes are killed. The backup of July 2020 is restored.\n"
            f"It lacks {issued + void} numbers, {void} voids, a format and the closing of 2020.")

    def resume(self):
        """Follows docs/invoices/resume.md, and finishes the interrupted quarter."""
        self.reformat(THIRD_FORMAT)
        say("Closed again with its CSV:\n" + self.close(2020, self.files / "2020.csv"))
        listed = self.export(invoices.restored)
        # The command asks about the workshop's loss, which the operator already knows.
        self.assertIn(f"lacks {len(self.forgotten)} of", self.series("resume", listed, code=1).err)
        say("Resumed with both services' lists:\n" + self.series("resume", listed, "--yes").out)
        self.assert_exit(0, self.cluster[1].ticketd("series", "resume", "--all", "--yes"))
        for service in self.services:
            service.start()
        self.finish_quarter()

    # --- The audit --------------------------------------------------------------------------------

    def audit_invoices(self):
        """Judges all invoices that customers have received, without asking ticketd."""
        sent = sorted((date[:4], counter(number), date, re.match("[A-Z]+", number)[0])
                      for number, _, date in [*self.numbered(), *self.forgotten])
        self.assertEqual(10 * 4 * 2 * ORDERS, len(sent))
        for earlier, later in itertools.pairwise(sent):
            self.assertNotEqual(earlier[:2], later[:2], "two invoices have one number")
            self.assertLessEqual(earlier[2], later[2], f"{later} is out of order")
        formats = itertools.groupby(sent, key=lambda invoice: invoice[3])
        self.assertEqual([("INV", "2015", 1), ("RE", "2018", 1), ("R", "2020", 4 * ORDERS + 1)],
                         [(prefix, *next(group)[:2]) for prefix, group in formats])
        moved = sum(len(each.select("id", "instr(customer, date) = 0")) for each in self.services)
        self.assertGreater(moved, 0)
        refused = self.workshop.select("'W' || id", "reference != 'W' || id")
        self.assertCountEqual([(reference,) for _, reference, _ in self.forgotten], refused)
        say(f"{len(sent)} invoices: no number is on two of them, and no date is out of order.\n"
            f"{moved} were refused for their date, and got the earliest possible one.\n"
            f"{len(refused)} were refused for the id of a lost invoice, and got a new reference.")

    def audit_register(self):
        report = self.series("check", self.export(invoices.export), "--ignore-last", 0, code=1).out
        unused = re.findall(r"^issued but unused: (\S+) went to '(.*?)'", report, re.M)
        self.assertCountEqual([invoice[:2] for invoice in self.forgotten], unused)
        self.assertIn(f"differences: {len(unused)}\n", report)
        say(f"`check` names the {len(unused)} invoices that the workshop lost, and nothing else.")

        self.assertEqual([True] * 10, [each.get("closed") for each in self.summary()["periods"]])
        for node in self.cluster.nodes.values():
            self.cluster.lead(node)  # so that the register comes from this node's disk
            for year, digest in self.digests.items():
                register = node.ticketd("series", "list", "invoices", "--period", year, "--csv").out
                self.assertEqual(digest, hashlib.sha256(register.encode()).hexdigest(), year)
        say("All ten years are closed, and still have their SHA-256 at each of the three nodes.")


if __name__ == "__main__":
    main()
