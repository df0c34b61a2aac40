"""The search for `highest` is exact for each format, and no step reads more of a larger table.
django_tables_test.py runs this next to writes.py."""
# pylint: disable=import-error,no-name-in-module,protected-access,invalid-name

import collections
import contextlib
import datetime
import itertools
import os
import random
import re
import unittest
import uuid
from unittest import mock

from django.core.management import call_command
from django.db import connection, transaction
from django.test.utils import CaptureQueriesContext
from shop.models import CreditNote, Customer, Fee, Invoice, Receipt, Rent, Unguarded
from shop.test_rules import command, issued
from shop.test_writes import DATE, Case, sql

from ticketd import errors
from ticketd.django import _indexes, _newest
from ticketd.django.conf import client
from ticketd.django.models import Series, entering

DAY = datetime.timedelta(1)
PERIODS = {"never": "", "yearly": "%Y", "monthly": "%Y-%m", "daily": "%Y-%m-%d"}
FORMATS = (("{number}", "never"), ("INV-{year}-{number}", "yearly"), ("{yy}{number:2}", "yearly"),
           ("{number}/{year}", "yearly"), ("{number:3}{month}{yy}", "monthly"),
           ("{day}.{month}.{year}+{number}", "yearly"), ("{year}{month}{day}-{number}", "never"),
           ("{day}{month}{yy}-{number}", "daily"), ("{period}/NS/{number}", "never"),
           ("R{number}/{year}/{period}", "never"), ("{period}{number:5}", "never"))
LABELS = ("1", "11", "a.b", "1-1", "nörd")
NEW = (DATE + 999 * DAY, "new")  # a day and a label of a new period
ROWS = 500
# To compare larger tables, set this variable to "1000 100000". The work is printed for each size.
SIZES = [int(each) for each in os.environ.get("TICKETD_TEST_ROWS", "2000").split()]
# In rows for PostgreSQL, and in steps for SQLite. Reading all rows exceeds it in both.
LIMIT = 100 if connection.vendor == "postgresql" else 1000


def printed(text, counter, date, label):
    return re.sub(r"number:", "number:0", text).format(
        number=counter, period=label, year=f"{date:%Y}", yy=f"{date:%y}", month=f"{date:%m}",
        day=f"{date:%d}")


def random_format(choose, counters, has_label):
    """Returns a format that ticketd allows, and its `restart`."""
    restart = "never" if has_label else choose.choice(list(PERIODS))
    parts = [choose.choice(("{year}", "{yy}")), "{month}", "{day}"]
    needed = list(PERIODS).index(restart)
    parts = parts[:needed] + [each for each in parts[needed:] if choose.random() < 0.6]
    parts += ["{period}"] if has_label else []
    parts += [choose.choice(counters), *(each for each in ("{year}", "{yy}")
                                         if each not in parts and choose.random() < 0.1)]
    choose.shuffle(parts)
    return "".join(choose.choice(("", "", "-", "7", "é.", "1/2")) + each
                   for each in (*parts, "")), restart


def is_bounded(text):
    """Without a separator from the label, ticketd lets no counter outgrow its width."""
    plain = re.sub(r"\{(year|yy|month|day)\}|[0-9](?!\})", "", text)
    return re.search(r"\{period\}\{number|\{number(:\d)?\}\{period", plain)


def random_day_and_label(choose):
    """Some periods get many more rows than others."""
    return (DATE + choose.choice((-366, -366, -366, -31, -1, 0, 1)) * DAY,
            choose.choices(LABELS, (9, 1, 3, 1, 1))[0])


class Scan:
    """The simple twin of the search. It remembers the counter, date and period of each number."""

    def __init__(self, text, restart):
        self.text, self.restart, self.rows = text, restart, {}
        self._last = collections.Counter()

    def period(self, date, label):
        return label if "{period}" in self.text else date.strftime(PERIODS[self.restart])

    def add(self, date, label, counter=None):
        """Returns the number. By default, it is the next one of its period."""
        period = self.period(date, label)
        self._last[period] += 1
        counter = counter or self._last[period]
        number = printed(self.text, counter, date, label)
        self.rows[number] = (counter, date, period)
        return number

    def answers(self, date, label):
        """Returns all numbers that the search may find."""
        period = self.period(date, label)
        ranks = ({number: row[0] for number, row in self.rows.items() if row[2] == period} or
                 {number: row[1] for number, row in self.rows.items() if row[1] <= date})
        best = max(ranks.values(), default=None)
        return {number for number, rank in ranks.items() if rank == best} or {""}


def store(model, text, counters, date, label="24", **fields):
    """Returns the last number."""
    return model.objects.bulk_create(
        model(number=printed(text, counter, date, label), date=date, state="issued", **fields)
        for counter in counters)[-1].number


@contextlib.contextmanager
def rolled_back():
    with entering():
        yield
        transaction.set_rollback(True)


def analyze(*models):
    for model in models:
        sql(f"ANALYZE {model._meta.db_table}")


def work_of(action):
    """Call this in a transaction, whose statistics PostgreSQL keeps apart."""
    if connection.vendor == "sqlite":
        sql("SELECT max(id) FROM shop_rent")  # after a rollback, this reads the schema again
        steps = itertools.count()
        connection.connection.set_progress_handler(lambda: next(steps) < 0, 1)
        action()
        connection.connection.set_progress_handler(None, 1)
        return next(steps)

    def rows_read():
        with connection.cursor() as cursor:
            cursor.execute("""SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class
                              WHERE relname ~ '^(shop_|ticketd_newest_)'""")
            return int(cursor.fetchone()[0])
    before = rows_read()
    action()
    return rows_read() - before


class Newest(Case):
    def tearDown(self):
        self.doCleanups()
        call_command("migrate", verbosity=0)

    def use(self, series, *models):
        for model in models:
            self.enterContext(mock.patch.object(model, "series", series))
            _indexes.update(model, "default")

    def assert_cheap(self, action):
        """The plan must not depend on statistics, which a new index lacks."""
        with rolled_back():
            work = [work_of(action)]
            analyze(Unguarded, Rent)
            work.append(work_of(action))
        self.assertLess(max(work), LIMIT, work)
        return max(work)

    def test_any_order_of_parts_gives_the_highest_counter_of_the_period(self):
        choose = random.Random(1)
        strangers = ("", "?", "old 77", "é" * 30, "-", "x/" + "9" * 19 + "x")
        for _ in range(60):
            scan = Scan(*random_format(choose, ("{number}", "{number:2}"), choose.random() < 0.4))
            counters = (1, 2, 9) if is_bounded(scan.text) else (1, 9, 10, 89, 99, 100, 1000)
            for _ in range(25):
                scan.add(*random_day_and_label(choose), choose.choice(counters))
            series = Series("any", format=scan.text, restart=scan.restart)
            with self.subTest(scan.text, restart=scan.restart), rolled_back():
                Unguarded.objects.bulk_create([
                    *(Unguarded(number=number, date=row[1]) for number, row in scan.rows.items()),
                    *(Unguarded(number=number, date=DATE) for number in strangers)])
                for place in (random_day_and_label(choose), random_day_and_label(choose), NEW):
                    for vendors in (_newest.VENDORS, ()):  # as in any other database
                        with mock.patch.object(_newest, "VENDORS", vendors):
                            self.assertIn(series.newest_number([Unguarded.objects.all()], *place),
                                          scan.answers(*place))

    def test_after_the_job_each_tenant_has_an_exact_and_cheap_search_whoever_knows_its_format(self):
        choose = random.Random(2)
        Customer.objects.bulk_create(Customer(pk=key) for key in (1, 2))
        for place in range(4):
            scans = {key: Scan(*random_format(choose, ("{number}", "{number:6}"), key == 1))
                     for key in (1, 2)}
            for key, scan in scans.items():
                if is_bounded(scan.text):
                    scan.text = scan.text.replace("{number}", "{number:6}")
                client().series(f"s{place}:{key}", format=scan.text, max=999_999, **(
                    {} if "{period}" in scan.text else {"restart": scan.restart})).create()
            functions = {"format": lambda key, scans=scans: scans[key].text,
                         "restart": lambda key, scans=scans: scans[key].restart}
            series = Series(f"s{place}", per="tenant", **(functions if place % 2 else {}))
            with (self.subTest([scan.text for scan in scans.values()]), rolled_back(),
                  mock.patch.object(Rent, "series", series)):
                work = [self.work_with(size, scans, choose) for size in SIZES]
                print(connection.vendor, *(scan.text for scan in scans.values()), work)

    def work_with(self, size, scans, choose):
        """Fills the table, and returns the work of the most expensive search."""
        if connection.vendor == "postgresql":  # a table with deferred checks cannot get an index
            sql("SET CONSTRAINTS ALL IMMEDIATE")
        for _ in range(Rent.objects.count(), size, 100):
            rows = [(key, *random_day_and_label(choose)) for key in choose.choices((1, 2), k=100)]
            sql("INSERT INTO shop_rent (tenant_id, date, number, reference, state) VALUES " +
                ", ".join(["(%s, %s, %s, %s, 'issued')"] * len(rows)),
                *(value for key, date, label in rows
                  for value in (key, str(date), scans[key].add(date, label), uuid.uuid4().hex)))
        self.assertEqual("", command("job", Rent.series.name))

        def work_for(key, date, label):
            document, answers = Rent(tenant_id=key, date=date), scans[key].answers(date, label)
            document.number_period = lambda: label
            return self.assert_cheap(lambda: self.assertIn(document.newest_number(), answers))
        return max(work_for(key, *place) for key in scans for place in ((DATE, "11"), NEW))

    def test_plain_digits_are_read_in_the_format_that_ticketd_has(self):
        client().series("digits", format="{number}{yy}").create()
        self.enterContext(mock.patch.object(Invoice, "series", Series("digits")))
        for date in (DATE - 366 * DAY, DATE - 366 * DAY, DATE):
            issued(Invoice, date=date)
        self.assertEqual("124", Invoice(date=DATE).newest_number())

    def test_the_search_is_cheap_for_each_format_among_other_periods_and_formats(self):
        Unguarded.objects.bulk_create(Unguarded(date=DATE) for _ in range(ROWS))  # drafts
        store(Unguarded, "the old system's {number:9}.", range(ROWS), DATE - 800 * DAY)
        for text, restart in FORMATS:
            with self.subTest(text), rolled_back():
                self.use(Series("any", format=text, restart=restart), Unguarded)
                self.assert_cheap_in_each_period(text, restart != "never" or "{period}" in text)

    def assert_cheap_in_each_period(self, text, has_periods):
        def check(expected, date, label):
            self.assert_cheap(lambda: self.assertEqual(
                expected, Unguarded.series.newest_number([Unguarded.objects.all()], date, label)))
        store(Unguarded, f"Z{text}Z", range(ROWS), DATE - 400 * DAY)
        check("", DATE, "24")
        last = store(Unguarded, text, range(ROWS), DATE)
        check(last, DATE + 400 * DAY, "25")
        if has_periods:
            store(Unguarded, text, range(ROWS + 1), DATE + 400 * DAY, "25")
            check(last, DATE, "24")

    def test_no_step_of_a_document_or_of_the_job_grows_with_the_table(self):
        Customer.objects.bulk_create(Customer(pk=key) for key in (1, 2))
        usual = "I-{year}-{number}"
        cases = [(Invoice, usual, {"format": usual}), (Invoice, usual, {}),
                 (Invoice, "{number}", {}), (Unguarded, usual, {"format": usual}),
                 (Rent, usual, {"per": "tenant", "format": usual}),
                 (Rent, usual, {"per": "tenant"}),
                 (Rent, "{number}/{yy}/T1",
                  {"per": "tenant", "format": lambda key: f"{{number}}/{{yy}}/T{key}"})]
        if connection.vendor == "postgresql":
            cases += [(Receipt, usual, {"format": usual}), (Fee, usual, {"per": "tenant"})]
        for place, (model, text, definition) in enumerate(cases):
            with self.subTest(place), rolled_back():
                self.assert_no_growth(model, text, Series(f"s{place}", **definition))

    def assert_no_growth(self, model, text, series):
        tenants = [{"tenant_id": 1}, {"tenant_id": 2}] if series.fields else [{}]
        name = series.for_value(1).name if series.fields else series.name
        client().series(name, format=text, start=9 * ROWS).create()
        if connection.vendor == "postgresql":
            # A table with deferred checks cannot get an index, and a small one is just read.
            sql("SET CONSTRAINTS ALL IMMEDIATE; SET LOCAL random_page_cost = 1")
        work = []
        for counters in (range(ROWS), range(ROWS, 2 * ROWS)):
            for fields in tenants:
                store(model, text, counters, DATE, **fields)
            self.use(series, model, *([CreditNote] if model is Unguarded else []))
            analyze(model)
            work.append(work_of(lambda: self.issue_and_cancel(model, tenants[0])))
        self.assertLess(work[1] - work[0], ROWS / 2, work)

    def issue_and_cancel(self, model, fields):
        """In a transaction, the documents wait for the job."""
        rows = model.objects.filter(pk=(document := issued(model, **fields)).pk)
        for step, state in ((lambda: None, "issued"), (document.cancel, "void")):
            step()
            with mock.patch("ticketd.claims.command.run", return_value=0):  # it commits
                self.assertEqual("", command("job", model.series.name))
            self.assertEqual(state, rows.get().state)

    def add_tenant_with_a_new_layout(self):
        """Returns its search, which is slow but right."""
        def search():
            self.assertEqual(f"{ROWS}/24/T1", Rent(date=DATE, tenant_id=1).newest_number())
        self.enterContext(mock.patch.object(Rent, "series", Series(
            "rents", per="tenant", format=lambda key: f"{{number}}/{{yy}}/T{key}")))
        store(Rent, "{number}/24/T1", range(ROWS + 1), DATE, tenant=Customer.objects.create(pk=1))
        with rolled_back():
            self.assertGreater(work_of(search), LIMIT)
        return search

    def test_migrate_builds_the_indexes_for_the_tenants_that_have_rows(self):
        search = self.add_tenant_with_a_new_layout()
        call_command("migrate", verbosity=0)
        self.assert_cheap(search)

    def test_the_job_builds_them_without_the_permission_to_read_and_after_an_interruption(self):
        search = self.add_tenant_with_a_new_layout()
        refusal = errors.refusal_of({"status": 403, "name": "forbidden", "detail": "no"})
        for _ in range(2):
            with (mock.patch.object(client().cluster, "ask", side_effect=refusal),
                  CaptureQueriesContext(connection) as queries):
                self.assertEqual("", command("job", "rents"))
            built = [each["sql"] for each in queries if each["sql"].startswith("CREATE")]
            self.assert_cheap(search)
            if connection.vendor == "postgresql":
                self.assertEqual(2, sum("CONCURRENTLY" in each for each in built))
                sql("""UPDATE pg_index SET indisvalid = false
                       WHERE indrelid = 'shop_rent'::regclass AND indexprs IS NOT NULL""")

    def test_the_job_warns_of_a_format_that_fails_but_not_of_an_outage(self):
        self.add_tenant_with_a_new_layout()
        with mock.patch.object(client().cluster, "ask", side_effect=errors.Unavailable()):
            self.assertEqual("", command("job", "rents"))
        failing = Series("rents", per="tenant", format=mock.Mock(side_effect=KeyError(1)))
        with mock.patch.object(Rent, "series", failing):
            self.assertEqual("cannot index the numbers of Rent: KeyError(1)\n",
                             command("job", "rents"))

    def test_the_job_prints_the_statements_for_an_unmanaged_table(self):
        search = self.add_tenant_with_a_new_layout()
        with mock.patch.object(Rent._meta, "managed", False):
            for statement in command("job", "rents").splitlines()[1:]:
                sql(statement)
            self.assertEqual("", command("job", "rents"))
        self.assert_cheap(search)

    @unittest.skipUnless(connection.vendor == "postgresql", "SQLite has no roles")
    def test_the_job_prints_them_if_its_role_does_not_own_the_table(self):
        self.add_tenant_with_a_new_layout()
        sql("CREATE ROLE worker; GRANT ALL ON shop_rent TO worker; SET ROLE worker")
        self.addCleanup(sql, "RESET ROLE; DROP OWNED BY worker; DROP ROLE worker")
        self.assertRegex(command("job", "rents"), "lacks an index.*must be owner.*\nCREATE INDEX")
