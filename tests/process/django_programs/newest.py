"""The search for `highest` is exact for each format, and no step reads more of a larger table.
django_tables_test.py runs this next to writes.py."""
# pylint: disable=import-error,no-name-in-module,protected-access,invalid-name

import contextlib
import datetime
import itertools
import random
import re
from unittest import mock

from django.core.management import call_command
from django.db import NotSupportedError, connection, transaction
from shop.models import CreditNote, Customer, Fee, Invoice, Receipt, Rent, Unguarded
from shop.test_rules import command, issued
from shop.test_writes import DATE, Case, sql

from ticketd.django import _indexes
from ticketd.django.conf import client
from ticketd.django.models import Series, entering

DAY = datetime.timedelta(1)
PERIODS = {"never": "", "yearly": "%Y", "monthly": "%Y-%m", "daily": "%Y-%m-%d"}
FORMATS = (("{number}", "never"), ("INV-{year}-{number}", "yearly"), ("{yy}{number:2}", "yearly"),
           ("{number}/{year}", "yearly"), ("{number:3}{month}{yy}", "monthly"),
           ("{day}.{month}.{year}+{number}", "yearly"), ("{year}{month}{day}-{number}", "never"),
           ("{day}{month}{yy}-{number}", "daily"), ("{period}/NS/{number}", "never"),
           ("R{number}/{year}/{period}", "never"), ("{period}{number:5}", "never"))
ROWS = 500
# In rows for PostgreSQL, and in steps for SQLite. Reading all rows exceeds it in both.
LIMIT = 100 if connection.vendor == "postgresql" else 1000


def printed(text, counter, date, label):
    return re.sub(r"number:", "number:0", text).format(
        number=counter, period=label, year=f"{date:%Y}", yy=f"{date:%y}", month=f"{date:%m}",
        day=f"{date:%d}")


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
        steps = itertools.count()
        connection.connection.set_progress_handler(lambda: next(steps) < 0, 1)
        action()
        connection.connection.set_progress_handler(None, 1)
        return next(steps)

    def rows_read():
        with connection.cursor() as cursor:
            cursor.execute("""SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class
                              WHERE relname ~ '^(shop_|ticketd_newest_)'""")
            return cursor.fetchone()[0]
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
            self.assertLess(work_of(action), LIMIT)
            analyze(Unguarded, Rent)
            self.assertLess(work_of(action), LIMIT)

    def test_any_order_of_parts_gives_the_highest_counter_of_the_period(self):
        choose = random.Random(1)
        strangers = ("", "?", "old 77", "é" * 30, "-", "x/" + "9" * 19 + "x")
        for _ in range(80):
            restart = choose.choice(list(PERIODS))
            parts = [choose.choice(("{year}", "{yy}")), "{month}", "{day}", "{period}"]
            needed = list(PERIODS).index(restart)
            parts = parts[:needed] + [each for each in parts[needed:3 if needed else 4]
                                      if choose.random() < 0.6]
            parts.append(choose.choice(("{number}", "{number:2}")))
            choose.shuffle(parts)
            text = "".join(choose.choice(("", "", "-", "7", "é.", "1/2")) + each
                           for each in (*parts, ""))
            # Without a separator from the label, ticketd lets no counter outgrow its width.
            plain = re.sub(r"\{(year|yy|month|day)\}|[0-9](?!\})", "", text)
            is_bounded = re.search(r"\{period\}\{number|\{number(:2)?\}\{period", plain)
            counters = (1, 2, 9) if is_bounded else (1, 9, 10, 89, 99, 100, 1000)
            rows = [(choose.choice(counters), DATE + choose.choice((-366, -31, -1, 0, 1)) * DAY,
                     choose.choice(("1", "11", "a.b", "1-1", "nörd"))) for _ in range(25)]
            with self.subTest(text, restart=restart), rolled_back():
                self.assert_exact(text, restart, rows, strangers)

    def assert_exact(self, text, restart, rows, strangers):
        def period(date, label):
            return label if "{period}" in text else date.strftime(PERIODS[restart])
        stored = {printed(text, *row): row for row in rows}
        Unguarded.objects.bulk_create([
            *(Unguarded(number=number, date=row[1]) for number, row in stored.items()),
            *(Unguarded(number=number, date=DATE) for number in strangers)])
        series = Series("any", format=text, restart=restart)
        for _, date, label in rows[:3]:
            found = series.newest_number([Unguarded.objects.all()], date, label)
            self.assertIn(found, [number for number, row in stored.items() if row[0] == max(
                each[0] for each in rows if period(*each[1:]) == period(date, label))
                                  and period(*row[1:]) == period(date, label)])
        if period(DATE, "new"):
            found = series.newest_number([Unguarded.objects.all()], DATE + 999 * DAY, "new")
            self.assertEqual(max(row[1] for row in stored.values()), stored[found][1])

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

    def test_another_database_is_refused_instead_of_finding_nothing(self):
        with (mock.patch.object(connection, "vendor", "mysql"),
              self.assertRaisesRegex(NotSupportedError, "PostgreSQL or SQLite")):
            Invoice.series.newest_number([Invoice.objects.all()], DATE, None)

    def test_until_migrate_the_search_is_slow_but_right_and_the_job_says_so(self):
        def search():
            self.assertEqual(f"{ROWS}/24/T1", Rent(date=DATE, tenant_id=1).newest_number())
        self.enterContext(mock.patch.object(Rent, "series", Series(
            "rents", per="tenant", format=lambda key: f"{{number}}/{{yy}}/T{key}")))
        store(Rent, "{number}/24/T1", range(ROWS + 1), DATE, tenant=Customer.objects.create(pk=1))
        with rolled_back():
            self.assertGreater(work_of(search), LIMIT)
        self.assertIn("Rent lacks an index", command("job", "rents"))
        call_command("migrate", verbosity=0)
        self.assertEqual("", command("job", "rents"))
        self.assert_cheap(search)
