#!/usr/bin/python3
# ctest: long
"""With examples/invoices.py, every invoice has one number and every number is accounted for: in
each race, and while workers and nodes are killed, and the cluster or a database is restored."""

import collections
import contextlib
import csv
import itertools
import os
import re
import time
import uuid
from unittest import mock

from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import curl
from support.invoicing import DATE, Shop, connect, invoices, is_canceled, reference_of, use_cluster


def text(number):
    return f"INV-2026-{number:05}"


class Killed(Exception):
    """Ends a call as the death of its process would. The example has no cleanup code."""


def die():
    raise Killed()


class InvoicesTest(ProcessTest):
    """A cluster, and the example's database."""

    nodes = 1

    def setUp(self):
        self.cluster = self.new_cluster(self.nodes)
        self.database = self.cluster.directory / "invoices.db"
        self.backup = self.cluster.directory / "backup"
        use_cluster(self, self.cluster)
        self.sql = connect(self.database)
        self.addCleanup(self.sql.close)
        invoices.init(self.sql)

    def count(self, condition):
        return self.sql.execute(f"SELECT count(*) FROM invoices WHERE {condition}").fetchone()[0]

    def series(self, action, listed, *options, code=0):
        """Runs `ticketd series` with a list, and returns what it prints."""
        file = self.cluster.directory / "invoices.csv"
        file.write_text(listed, "ascii")
        answer = self.cluster.leader().ticketd("series", action, "invoices", file, *options)
        return self.assert_exit(code, answer).out

    def check(self):
        return self.series("check", invoices.export(self.sql), "--ignore-last", 0)

    def register(self):
        """Returns the text, the state and the reference of each number."""
        url = self.cluster.leader().url + "series/invoices/numbers?period=2026"
        body = wait_until(lambda: (page := curl(url)).status == 200 and page.body, "the register")
        return [(row["text"], row["state"], row["reference"])
                for row in csv.DictReader(body.decode("utf-8-sig").splitlines())]


class Races(InvoicesTest):
    def setUp(self):
        super().setUp()
        for order in range(1, 7):
            invoices.draft(self.sql, order, DATE, "Ada")

    @contextlib.contextmanager
    def during_request(self, before=lambda: None, after=lambda: None):
        """Calls these functions before the example's next request, and before it sees the
        response. They stand for other processes."""
        tell = invoices.tell_ticketd

        def interrupted(*arguments):
            invoices.tell_ticketd = tell
            before()
            document = tell(*arguments)
            after()
            return document
        with mock.patch.object(invoices, "tell_ticketd", interrupted):
            yield
            self.assertIs(tell, invoices.tell_ticketd, "the example sent no request")

    def assert_outcome(self, *expected):
        """Checks (order, state, number) of all but the drafts, in the database and the register."""
        self.assertEqual(
            [(order, state, number and text(number)) for order, state, number in expected],
            self.sql.execute("SELECT id, state, number FROM invoices WHERE state != 'draft' "
                            "ORDER BY id").fetchall())
        self.assertEqual(sorted((text(number), state, reference_of(self.sql, order))
                                for order, state, number in expected if number), self.register())
        self.check()

    def test_the_job_finishes_what_killed_workers_left(self):
        for order, moment in ((1, "before"), (2, "after"), (3, "after")):
            with self.assertRaises(Killed), self.during_request(**{moment: die}):
                invoices.issue(self.sql, order)
        with self.assertRaises(Killed), self.during_request(before=die):
            invoices.cancel(self.sql, 3)
        invoices.job(self.sql)
        self.assert_outcome((1, "issued", 3), (2, "issued", 1), (3, "void", 2))

    def test_the_job_abandons_only_old_drafts(self):
        invoices.issue(self.sql, 1)
        self.sql.execute("UPDATE invoices SET created = created - 31 WHERE id <= 2")
        self.sql.execute("UPDATE invoices SET created = created - 29 WHERE id = 3")
        invoices.job(self.sql)
        invoices.issue(self.sql, 2)
        self.assert_outcome((1, "issued", 1), (2, "void", None))

    def test_a_worker_and_the_job_store_the_same_number(self):
        for order, moment in ((1, "before"), (2, "after")):
            with self.during_request(**{moment: lambda: invoices.job(self.sql)}):
                invoices.issue(self.sql, order)
        self.assert_outcome((1, "issued", 1), (2, "issued", 2))

    def test_an_invoice_can_be_canceled_until_its_number_is_stored(self):
        with self.during_request(before=lambda: invoices.cancel(self.sql, 1)):
            invoices.issue(self.sql, 1)
        with self.during_request(after=lambda: invoices.cancel(self.sql, 2)):
            invoices.issue(self.sql, 2)
        invoices.issue(self.sql, 3)
        invoices.cancel(self.sql, 3)
        self.assert_outcome((1, "void", None), (2, "void", 1), (3, "issued", 2))

    def test_a_final_invoice_keeps_its_date_and_its_customer(self):
        with self.assertRaises(Killed), self.during_request(after=die):
            invoices.issue(self.sql, 1)
        invoices.draft(self.sql, 1, DATE.replace(year=2025), "Charles")
        invoices.issue(self.sql, 1)
        self.assert_outcome((1, "issued", 1))

    def test_an_invoice_waits_while_the_register_is_behind_in_its_year(self):
        invoices.issue(self.sql, 1)
        for order in (2, 3):
            invoices.draft(self.sql, order, DATE.replace(year=2025), "Ada")
        self.sql.execute("UPDATE invoices SET state = 'issued', number = 'INV-2025-00007' "
                         "WHERE id = 2")
        self.sql.execute("UPDATE invoices SET state = 'final' WHERE id = 3")
        for _ in range(2):
            self.assertRegex("".join(invoices.job(self.sql)), "^order 3: 409 .*'INV-2025-00007'")
        curl("-X", "PUT", self.cluster[1].url + "series/invoices/periods/2025?last=7")
        self.assertEqual([], invoices.job(self.sql))
        self.assertEqual(1, self.count("number = 'INV-2025-00008'"))

    def test_check_finds_an_invoice_that_was_changed_after_it_got_its_number(self):
        for order in (1, 2, 3):
            invoices.issue(self.sql, order)
        self.sql.execute("UPDATE invoices SET customer = 'Charles' WHERE id = 1")
        self.sql.execute("UPDATE invoices SET date = '2026-04-01' WHERE id = 3")
        report = self.series("check", invoices.export(self.sql), code=1)
        self.assertEqual([text(1), text(3)], re.findall(r"^changed: .*?(INV[-\d]+)", report, re.M))

    def test_a_restore_brings_back_voids_and_invalidates_numbers_that_workers_hold(self):
        def restore_and_go_on():
            self.cluster.restore(self.backup)
            self.series("resume", invoices.restored(self.sql), "--yes")
            invoices.issue(self.sql, 5)

        # The backup has number 1, but not its void.
        with self.assertRaises(Killed), self.during_request(after=die):
            invoices.issue(self.sql, 1)
        self.assert_exit(0, self.cluster[1].ticketd("backup", self.backup))
        invoices.cancel(self.sql, 1)
        invoices.issue(self.sql, 2)
        # It lacks both number 3 and its void.
        with self.during_request(after=lambda: invoices.cancel(self.sql, 3)):
            invoices.issue(self.sql, 3)
        # This worker holds number 4, which the restored cluster gives to order 5.
        with self.during_request(after=restore_and_go_on):
            invoices.issue(self.sql, 4)
        invoices.job(self.sql)
        self.assert_outcome((1, "void", 1), (2, "issued", 2), (3, "void", 3), (4, "issued", 5),
                            (5, "issued", 4))


class TwoServices(InvoicesTest):
    """A shop and a workshop share the series. Each has its own database, and the same order ids."""

    def setUp(self):
        super().setUp()
        self.shop, self.workshop = self.sql, self.open("workshop.db")
        invoices.init(self.workshop)
        # The number and the reference of each invoice that a customer has received.
        self.sent = []

    def open(self, name):
        sql = connect(self.cluster.directory / name)
        self.addCleanup(sql.close)
        return sql

    def issue(self, orders, *services):
        for order, sql in itertools.product(orders, services):
            invoices.draft(sql, order, DATE, "Ada")
            invoices.issue(sql, order)
            self.sent += sql.execute("SELECT number, reference FROM invoices WHERE id = ?",
                                     (order,))

    def joined_lists(self):
        return invoices.export(self.shop) + invoices.export(self.workshop)

    def test_a_restored_database_repeats_no_number_and_check_names_what_it_lost(self):
        self.issue(range(1, 301), self.shop, self.workshop)
        invoices.draft(self.shop, 301, DATE, "Ada")
        last_night = self.open("last-night.db")
        self.shop.backup(last_night)
        self.issue(range(301, 351), self.shop, self.workshop)
        lost = self.shop.execute("SELECT number, reference FROM invoices WHERE id > 300").fetchall()
        last_night.backup(self.shop)
        # The shop gives the ids of its lost orders to new ones.
        self.issue(range(302, 452), self.shop)
        self.issue(range(351, 501), self.workshop)
        self.assertEqual([text(number) for number in range(1, 1001)],
                         [number for number, _ in self.sent])

        report = self.series("check", self.joined_lists(), "--ignore-last", 0, code=1)
        unused = re.findall(r"^issued but unused: (\S+) went to '(.*?)'", report, re.M)
        self.assertEqual(lost, unused)
        self.assertIn("differences: 50\n", report)

        # The first lost invoice is a draft again. Half of the others have a copy on paper.
        invoices.issue(self.shop, 301)
        for order, (_, reference) in enumerate(unused[1::2], start=1000):
            invoices.enter(self.shop, order, DATE, "Ada", uuid.UUID(reference))
        for number, _ in unused[2::2]:
            self.assert_exit(0, self.cluster[1].ticketd("series", "void", "invoices", "--number",
                                                        number, "--reason", "lost in a restore"))
        self.series("check", self.joined_lists(), "--ignore-last", 0)
        self.assertEqual(self.sent,
                         [(number, reference) for number, _, reference in self.register()])

    def test_resume_asks_before_it_accepts_the_list_of_one_service_or_of_last_night(self):
        self.issue(range(1, 11), self.workshop, self.shop)
        self.assert_exit(0, self.cluster[1].ticketd("backup", self.backup))
        self.issue([11], self.workshop, self.shop)
        last_night = self.cluster.directory / "last-night.csv"
        last_night.write_text(self.joined_lists(), "ascii")
        os.utime(last_night, (time.time() - 8 * 3600,) * 2)
        self.issue([12], self.shop, self.workshop)
        self.cluster.restore(self.backup)
        only_shop = self.cluster.directory / "shop.csv"
        only_shop.write_text(invoices.restored(self.shop), "ascii")

        # Both lists go beyond the backup, but lack the last number.
        known = self.register()
        for file, doubt in ((only_shop, "lacks 10 "), (last_night, "before the recovery")):
            answer = self.cluster[1].ticketd("series", "resume", "invoices", file)
            self.assertNotEqual(0, answer.code, answer)
            self.assertRegex(answer.err, f"(?s){doubt}.*--yes")
            self.assertEqual(known, self.register())
        self.series("resume", invoices.restored(self.shop) + invoices.restored(self.workshop))
        self.issue([13], self.shop)
        self.assertEqual([(number, "issued", reference) for number, reference in self.sent],
                         self.register())


class Promise(InvoicesTest):
    nodes = 3
    INVOICES, WORKERS, ROUNDS = 10_000, 6, 9
    BACKUP_ROUND, RESTORE_ROUND = 2, 6

    def setUp(self):
        super().setUp()
        self.random = seeded_random()
        self.began = time.monotonic()
        self.orders = itertools.count(1)

    def issued(self):
        return self.count("state = 'issued'")

    def say(self, what, output=""):
        print(f"{time.monotonic() - self.began:5.1f} s {self.issued():6} invoices  {what}",
              *(" " * 26 + line for line in output.splitlines()), sep="\n", flush=True)

    def wait_number(self, number):
        wait_until(lambda: self.count(f"number >= '{text(number)}'"), text(number), 60)

    def test_ten_thousand_invoices_stay_consecutive_through_kills_and_a_restore(self):
        self.say(f"{self.nodes} nodes, {self.WORKERS} workers and the job; "
                 "every 50th order is canceled")
        shop = Shop(self, self.database, self.WORKERS)
        unnumbered = 0
        for index in range(self.ROUNDS):
            # Each round brings its own orders, so that the workers cannot outrun the faults.
            leader = self.cluster.leader()
            shop.order(itertools.islice(self.orders, 1100))
            first = 1090 * index
            killed = self.kill_workers(shop, first + 100, first + 200, first + 300)
            if index == self.RESTORE_ROUND:
                self.say(f"kill -9: {killed}, all nodes; their data is deleted")
                unnumbered = self.restore_and_resume()
                continue
            node = leader if index % 2 == 0 else self.cluster[leader.id % self.nodes + 1]
            node.kill()
            self.say(f"kill -9: {killed}, node {node.id} "
                     f"({'leader' if node is leader else 'follower'})")
            self.wait_number(first + 600)
            node.rejoin()
            if index == self.BACKUP_ROUND:
                self.assert_exit(0, self.cluster.leader().ticketd("backup", self.backup))
                self.say("ticketd backup")
        shop.close()
        invoices.job(self.sql, 0)

        # Kills and cancellations have used up an unknown number of orders.
        shop = Shop(self, self.database, self.WORKERS)
        shop.order(itertools.islice(itertools.filterfalse(is_canceled, self.orders),
                                    self.INVOICES - self.issued()))
        shop.close()
        self.assertEqual((self.INVOICES, 0),
                         (self.issued(), self.count("state NOT IN ('issued', 'void')")))
        self.say("ticketd series check invoices invoices.csv --ignore-last 0",
                 self.check())
        self.assert_accounted_for(unnumbered)

    def kill_workers(self, shop, *moments):
        """Replaces a random process when each of these numbers is reached. Returns which ones."""
        roles = collections.Counter()
        for moment, position in zip(moments, self.random.sample(range(len(shop.roles)),
                                                                len(moments))):
            self.wait_number(moment)
            shop.replace(position)
            roles[shop.roles[position]] += 1
        return f"{roles['work']} workers" + (", the job" if roles["job"] else "")

    def restore_and_resume(self):
        """Restores the cluster while the workers keep running. Returns how many invoices may have
        got a number that they could not store."""
        self.cluster.restore(self.backup)
        known = self.register()
        forgotten = self.count(f"number > '{known[-1][0]}'")
        voids = self.count("state = 'void' AND number IS NOT NULL") - sum(
            state == "void" for _, state, _ in known)
        self.assertGreater(forgotten, 1000)
        self.assertGreater(voids, 0)
        self.say(f"ticketd restore: the cluster ends at {known[-1][0]}, and has lost {forgotten} "
                 f"numbers and {voids} voids")
        listed = invoices.restored(self.sql)
        unnumbered = self.count("state != 'draft' AND number IS NULL")
        self.say("ticketd series resume invoices invoices.csv --yes",
                 self.series("resume", listed, "--yes"))
        return unnumbered

    def assert_accounted_for(self, lost_max):
        """Compares the database with the register, without the help of `series check`."""
        stored = self.sql.execute("SELECT number, state, reference FROM invoices "
                                 "WHERE number IS NOT NULL").fetchall()
        register = self.register()
        lost = [row for row in register if row[1] == "lost"]
        self.assertLessEqual(len(lost), lost_max)
        rows = sorted(stored + lost)
        # Compare row by row, because a diff of such long lists would take minutes.
        for number, (row, registered) in enumerate(zip(rows, register, strict=True), start=1):
            self.assertEqual((text(number), registered), (row[0], row))
        self.say(f"{text(1)} to {text(len(rows))} without a hole: {self.INVOICES} issued, "
                 f"{len(stored) - self.INVOICES} void, {len(lost)} lost in the restore")


if __name__ == "__main__":
    main()
