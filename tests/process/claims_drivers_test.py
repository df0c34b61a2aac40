#!/usr/bin/python3
"""Each driver and ORM of docs/invoices/claims.md plays one table of cases, on the newest
PostgreSQL."""

import asyncio
import contextlib
import itertools
import json
import os
import re
import subprocess
import threading
import unittest
import uuid
from importlib import import_module
from typing import NamedTuple
from unittest import mock

from support import claim_drivers, claiming, isolation
from support.claim_drivers import MANUAL, PYTHON
from support.claiming import DATE, Job, claims, guard, ticketd
from support.harness import ProcessTest, main
from support.libraries import environment, require_node_modules
from support.node import ROOT
from support.packages import restart_in_newest
from support.postgres import Postgres

FORMAT = "{number}"
FUTURE = "2204-03-01"
NOTE = "INSERT INTO notes DEFAULT VALUES"
ODD_TEXT = "it's \\' \"100%\" %s %(a)s :a ? $1 $$ {a}; -- ü 🧾 \0"


def take(*drafts, date=DATE, meanwhile=(), is_lost=False):
    """Returns a step that takes numbers and stores them. `meanwhile` has steps that run while
    ticketd's reply is on its way."""
    return {"drafts": [{"draft": draft, "date": date} for draft in drafts],
            "meanwhile": meanwhile, "is_lost": is_lost}


class Case(NamedTuple):
    steps: list
    outcomes: str  # a pattern for the sorted outcomes of the takes
    stored: str = ""
    void: str = ""
    has_transaction: bool = True


CASES = {
    "takes and batches": Case([take(1), take(), take(2, 2, None)], ", 1, 2 3 4", "1 2 3 4"),
    "after a rollback, only the same text gets its number again": Case(
        ["SAVEPOINT mine", take(ODD_TEXT), take(ODD_TEXT + "a"), "ROLLBACK TO mine",
         take(ODD_TEXT + "b"), take(ODD_TEXT)], "1, 1, 2, 3", "1 3", "2"),
    "a pool or autocommit": Case([take(1)], ".*needs a transaction.*", has_transaction=False),
    "failures are caught": Case(
        [take(1), NOTE, take(2, date=FUTURE), take(3, 4, is_lost=True),
         take(5, date="it's 100% :a ?"), take(6)],
        r"1, 4, Date(?=.*is lost)(?=.*type date: \"it's 100% :a \?\").*", "1 4", "2 3"),
    "the job waits": Case([take(*range(5), meanwhile=["job"])], "1 2 3 4 5", "1 2 3 4 5"),
    "a claim makes the commit durable": Case(
        ["SET LOCAL synchronous_commit = off", take(1),
         "DO $$ BEGIN ASSERT current_setting('synchronous_commit') = 'local'; END $$"], "1", "1"),
}
OVERLAPS = {
    "work during a failing take": Case(
        [take(1, is_lost=True, meanwhile=[NOTE, take(2)])], "2, .*is lost", "2", "1"),
    "all at once": Case([[take(1), take(2, date=FUTURE), NOTE, take(3), take(3)]],
                        "1, 2, 3, Date.*", "1 2 3"),
    "another take for a draft of a batch is faster": Case(
        [take(1, 2, meanwhile=[take(2)])], "1 3, 2", "1 2 3"),
    "the transaction ends during the take": Case(
        [take(1, meanwhile=["COMMIT AND CHAIN"]), NOTE], ".*needs a transaction.*", void="1"),
}


class Shop(ProcessTest):
    server: Postgres

    def setUp(self):
        self.node = self.new_cluster(1)[1]
        self.client = self.enterContext(ticketd.Client(self.node.url))
        self.variables = {**self.server.environment, "PGDATABASE": "postgres"}
        self.enterContext(mock.patch.dict(os.environ, environment(**self.variables), clear=True))
        self.owner = self.enterContext(claiming.connect(""))
        self.owner.autocommit = True
        self.sql("""DROP SCHEMA IF EXISTS ticketd CASCADE; DROP TABLE IF EXISTS invoices, notes;
                    CREATE TABLE invoices (number text UNIQUE, reference text UNIQUE);
                    CREATE TABLE notes ();""" + claims.schema())
        self.job = Job(self.enterContext(claiming.connect("")), self.client)
        self.begin_again()

    def sql(self, statements):
        with self.owner.cursor() as cursor:
            cursor.execute(statements)
            return sorted(row[0] for row in cursor) if cursor.description else None

    def begin_again(self):
        self.sql("""TRUNCATE invoices, notes; DELETE FROM ticketd.progress;
                    DELETE FROM ticketd.claims WHERE reference <> ''""")
        self.series = self.client.series(uuid.uuid4().hex, format=FORMAT)
        self.series.create()

    def settle(self):
        self.assertEqual([], self.job.settle([self.series.name], 0).refusals)

    def assert_settles(self, stored="", void=""):
        """Table, claims and register must have the same documents."""
        self.settle()
        lines = list(self.series.register())
        issued = [line for line in lines if line.state == "issued"]
        self.assertEqual((stored.split(), void.split()),
                         ([line.text for line in issued],
                          [line.text for line in lines if line.state == "void"]))
        self.assertEqual([line.text + line.reference for line in issued],
                         self.sql("SELECT number || reference FROM invoices"))
        self.assertEqual(self.sql("SELECT reference FROM invoices"),
                         self.sql("SELECT reference FROM ticketd.claims WHERE state = 'used'"))


def setUpModule():  # pylint: disable=invalid-name
    Shop.server = unittest.enterModuleContext(Postgres(is_newest=True))


class Drivers(Shop):
    def play_in_node(self, process, given):
        print(json.dumps(given), file=process.stdin, flush=True)
        while (reply := json.loads(process.stdout.readline())) == "job":
            self.settle()
            print(file=process.stdin, flush=True)
        return reply

    def play_all(self, cases, only=MANUAL):
        require_node_modules("pg", "knex", "drizzle-orm", "postgres")
        self.assertLess(set(PYTHON), set(MANUAL))
        process = self.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            ["node", ROOT / "tests/process/drivers/claims_driver.mjs"], text=True,
            env={**os.environ, "TICKETD_NODES": self.node.url},
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        isolation.started.add(process.pid)
        self.addCleanup(process.kill)
        drivers = [*((driver, MANUAL[driver][1]) for driver in only),
                   ("pg", "{ query: (text, values) => client.query(text, values) }")]
        for (driver, argument), (title, case) in itertools.product(drivers, cases.items()):
            with self.subTest(title, driver=driver):
                self.begin_again()
                given = {"driver": driver, "argument": argument, "name": self.series.name,
                         "format": FORMAT, **case._asdict()}
                outcomes = (asyncio.run(claim_drivers.play(given, self.client, self.settle))
                            if driver in PYTHON else self.play_in_node(process, given))
                self.assertRegex(", ".join(sorted(outcomes)), f"(?s)^{case.outcomes}$")
                self.assertEqual([str(case.steps).count(NOTE)],
                                 self.sql("SELECT count(*) FROM notes"))
                self.assert_settles(case.stored, case.void)

    def test_each_driver_serves_the_owner_of_a_guarded_table(self):
        self.sql("SELECT ticketd.guard('invoices', claims => true)")
        self.play_all(CASES | OVERLAPS)

    def become_clerk(self):
        self.sql("""DROP ROLE IF EXISTS clerk; CREATE ROLE clerk LOGIN;
                    GRANT USAGE ON SCHEMA ticketd TO clerk;
                    GRANT SELECT ON ticketd.application TO clerk;
                    GRANT SELECT, INSERT ON ticketd.claims, invoices, notes TO clerk""")
        os.environ["PGUSER"] = "clerk"

    def test_each_driver_serves_a_role_with_few_rights_without_a_guard(self):
        self.become_clerk()
        self.play_all(CASES | OVERLAPS)

    def assert_takes_name_the_command_that_installs(self, only=MANUAL):
        refused = Case([take(1), take(2, 3), NOTE], "(.*too old.*Run: ticketd-claims install.*){2}")
        with mock.patch.object(self, "settle"):  # the job refuses format 1 too
            self.play_all({"refused": refused}, only)

    def test_each_driver_refuses_claims_of_format_1_and_takes_no_number(self):
        self.sql(f"DROP SCHEMA ticketd CASCADE; {claiming.FORMAT_1}; TRUNCATE ticketd.unsettled")
        self.assert_takes_name_the_command_that_installs()

    def test_takes_the_guard_and_the_job_work_with_any_form_of_rows(self):
        psycopg, rows = import_module("psycopg"), import_module("psycopg.rows")
        connections = [psycopg.connect(row_factory=each) for each in (
            rows.scalar_row, rows.dict_row, rows.namedtuple_row, rows.class_row(claims.Draft))]
        connections.append(import_module("psycopg2").connect(
            "", cursor_factory=import_module("psycopg2.extras").RealDictCursor))
        cursors = [self.enterContext(contextlib.closing(each)).cursor() for each in connections]

        def check(cursor, argument):
            self.begin_again()
            cursor.execute("SELECT 7 AS draft")
            own_rows = cursor.fetchall()
            guard.install(cursor, "invoices")
            self.assertTrue(guard.is_installed(cursor, "invoices"))
            claims.take(argument, self.series)
            cursor.execute("SELECT 7 AS draft")
            self.assertEqual(own_rows, cursor.fetchall())
            cursor.connection.rollback()
            self.job = Job(cursor.connection, self.client)
            self.assert_settles(void="1")
        check(cursors[0], lambda statement: cursors[0].execute(statement).fetchall())
        for cursor in cursors[:-1]:
            check(cursor, cursor.execute)
        for cursor in cursors:
            check(cursor, cursor)

    def test_scalar_rows_work_with_asyncio_and_do_not_hide_autocommit(self):
        async def take_one(autocommit):
            async with await import_module("psycopg").AsyncConnection.connect(
                    row_factory=import_module("psycopg.rows").scalar_row,
                    autocommit=autocommit) as connection:
                return await claims.take_async(connection.execute, self.series)
        self.assertRaisesRegex(ticketd.Error, "needs a transaction", asyncio.run, take_one(True))
        self.assertEqual("1", asyncio.run(take_one(False)).text)

    def test_takes_are_refused_after_a_restore_of_the_table_in_format_1(self):
        self.sql("""CREATE TABLE ticketd.restored AS
                    SELECT reference, series, state FROM ticketd.claims;
                    DROP TABLE ticketd.claims; ALTER TABLE ticketd.restored RENAME TO claims""")
        self.assert_takes_name_the_command_that_installs(["psycopg", "pg"])

    def test_takes_are_refused_for_a_role_that_lacks_a_privilege(self):
        self.become_clerk()
        for change in ("REVOKE EXECUTE ON FUNCTION ticketd.reserve FROM PUBLIC",
                       """GRANT EXECUTE ON FUNCTION ticketd.reserve TO PUBLIC;
                          REVOKE INSERT ON ticketd.claims FROM clerk;
                          GRANT INSERT (reference, series, state) ON ticketd.claims TO clerk"""):
            self.sql(change)
            self.assert_takes_name_the_command_that_installs(["psycopg", "pg"])

    def test_a_role_can_remove_no_claim_of_another_transaction_or_of_a_number(self):
        self.become_clerk()
        self.sql("SELECT ticketd.claim('other')")
        with import_module("psycopg").connect() as connection:
            claims.take(connection.execute, self.series)
            connection.execute("SELECT ticketd.unclaim(array_agg(ctid)) FROM ticketd.claims")
        self.assertEqual(["marker", "used", "used"], self.sql("SELECT state FROM ticketd.claims"))

    def test_the_statistics_of_postgresql_see_the_same_three_queries_in_all_takes(self):
        def execute(statement):
            [[[plan]]] = connection.execute(f"EXPLAIN (VERBOSE, FORMAT JSON) {statement}")
            queries.add(plan["Query Identifier"])
            return connection.execute(statement)
        queries = set()
        with import_module("psycopg").connect(options="-c compute_query_id=on") as connection:
            for size in (1, 2):
                claims.take_many(execute, self.series, map(claims.Draft, range(size)))
                connection.commit()
        self.assertEqual(3, len(queries))


class Cancellation(Shop):
    async def cancel_at(self, driver, moment):
        """Cancels a take before or after one of its statements, and again at each later moment.
        Then commits."""
        moments = itertools.count()

        async def pass_a_moment():
            if next(moments) >= moment:
                task.cancel()
            await asyncio.sleep(0)

        async def execute(statement):
            await pass_a_moment()
            rows = await adapter()(statement)
            await pass_a_moment()
            return rows
        async with claim_drivers.transaction(driver) as adapter:
            await adapter()(NOTE)
            task = asyncio.create_task(claims.take_async(execute, self.series))
            await asyncio.wait([task])
        self.assertTrue(task.cancelled())

    def test_a_canceled_take_commits_no_claim_and_aborts_only_after_its_claim(self):
        drivers = [driver for driver, (call, _) in MANUAL.items() if call == "take_async"]
        for driver, moment in itertools.product(drivers, range(6)):
            with self.subTest(driver=driver, moment=moment):
                self.begin_again()
                asyncio.run(self.cancel_at(driver, moment))
                self.assert_settles(void="1" if moment >= 4 else "")
                self.assertEqual([int(moment < 5)], self.sql("SELECT count(*) FROM notes"))

    def test_a_canceled_take_does_not_wait_for_ticketd_and_its_late_number_is_voided(self):
        async def cancel_and_commit():
            loop, committed = asyncio.get_running_loop(), threading.Event()

            def highest():
                loop.call_soon_threadsafe(task.cancel)
                self.assertTrue(committed.wait(60))
            async with claim_drivers.transaction("asyncpg") as adapter:
                task = asyncio.create_task(claims.take_async(
                    adapter(), self.client.series(self.series.name, highest=highest)))
                await asyncio.wait([task])
                await adapter()(NOTE)
            committed.set()
        asyncio.run(cancel_and_commit())
        self.assert_settles(void="1")

    def test_takes_that_the_driver_refuses_to_overlap_leave_no_claim(self):
        async def overlap():
            async with claim_drivers.transaction("asyncpg") as adapter:
                taken, refused = await asyncio.gather(
                    *(claims.take_async(adapter(), self.series) for _ in range(2)),
                    return_exceptions=True)
                self.assertIn("in progress", str(refused))
                await adapter()("INSERT INTO invoices VALUES ($1, $2)", taken.text, taken.reference)
        asyncio.run(overlap())
        self.assert_settles("1")


class SqlAlchemy(Shop):
    def setUp(self):
        super().setUp()
        self.sql("SELECT ticketd.guard('invoices', claims => true)")
        self.alchemy, self.orm = import_module("sqlalchemy"), import_module("sqlalchemy.orm")
        self.engine = self.alchemy.create_engine("postgresql+psycopg://")
        self.addCleanup(self.engine.dispose)
        self.model = type("Invoice", (self.orm.declarative_base(),), {
            "__tablename__": "invoices", "number": self.alchemy.Column(self.alchemy.Text),
            "reference": self.alchemy.Column(self.alchemy.Text, primary_key=True)})
        self.session = self.enterContext(self.orm.Session(self.engine))

    def assert_refused(self, invoice):
        self.session.add(invoice)
        self.assertRaisesRegex(self.alchemy.exc.IntegrityError, "needs its claim",
                               self.session.commit)
        self.session.rollback()

    def test_the_example_of_the_manual_stores_an_invoice(self):
        page = (ROOT / "docs/invoices/claims.md").read_text("utf-8")
        page = page.partition("## Drivers and ORMs")[2]
        exec(re.search("(?s)```python(.*?)```", page)[1], {  # pylint: disable=exec-used
            "Session": self.orm.Session, "engine": self.engine, "text": self.alchemy.text,
            "claims": claims, "invoices": self.series, "Invoice": self.model})
        self.assert_settles("1")

    def test_a_wrong_first_argument_takes_no_number(self):
        def in_its_own_transaction(statement):
            with self.engine.begin() as connection:
                return connection.exec_driver_sql(statement)
        for wrong, advice in ((self.engine, "pass a function"), (self.session, "pass a function"),
                              (lambda _: None, "must return the rows"),
                              (in_its_own_transaction, "needs a transaction")):
            self.assertRaisesRegex(Exception, advice, claims.take, wrong, self.series)
        self.assert_settles()

    def test_the_guard_refuses_a_claim_on_another_connection(self):
        with contextlib.closing(self.engine.raw_connection()) as other:
            taken = claims.take(other.cursor(), self.series)
            self.assert_refused(self.model(number=taken.text, reference=taken.reference))
        self.assert_settles(void="1")

    def test_the_guard_refuses_a_number_that_a_listener_kept_through_a_rollback(self):
        def give_a_number(_, connection, invoice):
            if not invoice.reference:
                taken = claims.take(connection.exec_driver_sql, self.series)
                invoice.number, invoice.reference = invoice.number or taken.text, taken.reference
        self.alchemy.event.listen(self.model, "before_insert", give_a_number)
        invoice = self.model()
        self.session.add(invoice)
        self.session.flush()
        self.session.rollback()
        self.assert_refused(invoice)
        invoice.reference = None  # so it gets a new claim, and keeps the old number
        self.assert_refused(invoice)
        invoice.number = invoice.reference = None
        self.session.add(invoice)
        self.session.commit()
        self.assert_settles("3", "1 2")


if __name__ == "__main__":
    restart_in_newest()
    main()
