#!/usr/bin/python3
"""The guard's first rule, on PostgreSQL and SQLite. claims_guard_test.py has the second one."""

import importlib
import re
import sqlite3
import unittest
from contextlib import closing

from support.claiming import connect, guard, ticketd
from support.harness import main
from support.postgres import Postgres

TABLE = """CREATE TABLE invoices (id integer PRIMARY KEY, tenant text, number varchar(20),
                                  reference text UNIQUE, cart integer UNIQUE, note text);
           CREATE UNIQUE INDEX numbers ON invoices (tenant, number) WHERE number <> '';
           INSERT INTO invoices VALUES (1, 'a', 'N1', 'r1', 1, NULL), (2, 'a', NULL, 'r2', 2, NULL),
               (3, 'a', '', 'r3', 3, NULL), (4, NULL, 'OLD', NULL, 4, NULL)"""
INTO = "INTO invoices (id, tenant, number, reference, cart) VALUES"
CHANGED, REPEATED, NO_SERIES = "never change", "(?i)unique", "needs its series"
ERASE = "UPDATE invoices SET number = NULL"
# Each statement with its refusal.
WRITES = {
    **{f"UPDATE invoices SET {column} = {value} WHERE id = 1": CHANGED
       for column in ("number", "reference") for value in ("'n1'", "''", "NULL")},
    "UPDATE invoices SET tenant = 'b' WHERE id = 1": CHANGED,
    "UPDATE invoices SET reference = 'r4' WHERE id = 4": CHANGED,
    "DELETE FROM invoices": CHANGED,
    f"INSERT {INTO} (1, 'a', NULL, 'r5', 5) ON CONFLICT (id) DO UPDATE SET number = NULL": CHANGED,
    f"INSERT {INTO} (5, 'a', 'N1', 'r5', 5)": REPEATED,
    f"INSERT {INTO} (5, 'a', NULL, 'r1', 5)": REPEATED,
    f"INSERT {INTO} (5, NULL, 'OLD', 'r5', 5)": NO_SERIES,
    "UPDATE invoices SET tenant = NULL, number = 'OLD' WHERE id = 2": NO_SERIES,
    "UPDATE invoices SET id = id + 10, note = 'paid', number = number, reference = reference": None,
    "UPDATE invoices SET tenant = 'b', number = 'N' || id WHERE id IN (2, 3)": None,
    "UPDATE invoices SET reference = 'new' || id WHERE id IN (2, 3)": None,
    "DELETE FROM invoices WHERE id IN (2, 3)": None,
    f"INSERT {INTO} (5, 'b', 'N1', 'r5', 5), (6, 'a', 'N0', NULL, 6), (7, NULL, '', 'r7', 7)": None,
    f"INSERT {INTO} (1, 'a', NULL, 'r5', 5), (6, 'a', NULL, 'r6', 6) ON CONFLICT DO NOTHING": None,
    f"INSERT {INTO} (1, 'a', NULL, 'r5', 5) ON CONFLICT (id) DO UPDATE SET note = 'paid'": None}


class Both:  # pylint: disable=too-few-public-methods
    """Hides the base class from the loader of tests."""

    class Tests(unittest.TestCase):
        cursor = sqlite3.Cursor
        refusal = sqlite3.IntegrityError

        def setUp(self):
            self.sql(TABLE)
            self.install()

        def install(self, **columns):
            guard.install(self.cursor, "invoices", series="tenant", **columns)

        def sql(self, statements):
            for statement in statements.split(";"):
                self.cursor.execute(statement)
            return self.cursor.description and self.cursor.fetchall()

        def assert_writes(self, writes):
            for statement, refusal in writes.items():
                self.sql("BEGIN")
                with self.subTest(statement):
                    if refusal:
                        self.assertRaisesRegex(self.refusal, refusal, self.sql, statement)
                    else:
                        self.sql(statement)
                        self.assertGreater(self.cursor.rowcount, 0)
                self.sql("ROLLBACK")

        def test_only_writes_that_keep_the_stored_numbers_are_allowed(self):
            self.assert_writes(WRITES)

        def test_the_guard_is_removed_and_installed_with_the_callers_transaction(self):
            self.sql("BEGIN")
            for _ in range(2):
                guard.remove(self.cursor, "invoices")
            self.assertFalse(guard.is_installed(self.cursor, "invoices"))
            self.sql(f"{ERASE}; ROLLBACK")
            self.assertTrue(guard.is_installed(self.cursor, "invoices"))
            self.assert_writes({ERASE: CHANGED})

        def test_a_second_call_replaces_the_guard(self):
            self.install(reference="cart")
            self.assert_writes({"UPDATE invoices SET reference = NULL": None,
                                "UPDATE invoices SET cart = NULL": CHANGED})

        def test_only_an_index_that_covers_a_whole_series_is_enough(self):
            self.sql("DROP INDEX numbers; CREATE INDEX plain ON invoices (number)")
            for index, is_enough in {
                    "(number)": True, "(number, tenant) WHERE number IS NOT NULL": True,
                    "(number) WHERE NOT (number = '')": True, "(number, cart)": False,
                    "(number) WHERE note IS NOT NULL": False, "(number, abs(cart))": False,
                    "(number) WHERE number <> '' AND cart > 1": False}.items():
                self.sql(f"CREATE UNIQUE INDEX numbers ON invoices {index}")
                with self.subTest(index):
                    if is_enough:
                        self.install()
                    else:
                        self.assertRaisesRegex(ticketd.Error, "must be unique", self.install)
                self.sql("DROP INDEX numbers")

        def test_the_suggested_statements_work_whatever_the_names_are(self):
            table = '"My ""50%"" Bills"'
            self.sql(f"""CREATE TABLE {table} ("No." integer, "it's" text, "group" text)""")

            def install():
                guard.install(self.cursor, 'My "50%" Bills', number="No.", reference="it's",
                              series=["group"])
            for _ in ("number", "reference"):
                with self.assertRaises(ticketd.Error) as caught:
                    install()
                self.sql(re.search("Run: (.*)", str(caught.exception))[1])
            install()
            self.sql(f"INSERT INTO {table} VALUES (0, 'r', 'a'), (0, 'r', 'b')")
            self.assert_writes({f"DELETE FROM {table}": CHANGED})

        def test_a_wrong_call_says_what_is_wrong_and_keeps_the_guard(self):
            self.assertRaisesRegex(Exception, "column .?typo", self.install, number="typo")
            self.assertRaisesRegex(Exception, "typo", guard.install, self.cursor, "typo")
            self.assertRaisesRegex(ticketd.Error, "claims (need|are missing)", self.install,
                                   claims=True)
            self.assertRaisesRegex(TypeError, "cursor", guard.install, self.cursor.connection, "a")
            self.assert_writes({ERASE: CHANGED})

        def test_no_renaming_switches_the_guard_off(self):
            self.sql("ALTER TABLE invoices DROP note; ALTER TABLE invoices RENAME TO bills")
            self.assert_writes({"DELETE FROM bills": CHANGED})
            self.sql("ALTER TABLE bills RENAME number TO code")
            self.assertRaisesRegex(Exception, f"{CHANGED}|with its new name", self.sql,
                                   "UPDATE bills SET code = NULL")
            guard.install(self.cursor, "bills", number="code", series=["tenant"])
            self.assert_writes({"UPDATE bills SET code = NULL": CHANGED,
                                "UPDATE bills SET cart = NULL": None})


class OnSqlite(Both.Tests):
    def setUp(self):
        self.cursor = self.open()
        super().setUp()

    def open(self):
        return self.enterContext(closing(sqlite3.connect("", isolation_level=None))).cursor()

    def test_replace_removes_no_number_through_any_key(self):
        self.assert_writes({
            **{f"REPLACE {INTO} ({row})": CHANGED for row in (
                "1, 'a', NULL, 'r5', 5", "5, 'a', 'N1', 'r5', 5", "5, 'a', NULL, 'r1', 5",
                "5, 'a', NULL, 'r5', 1", "5, 'a', 'N1', 'r1', 5")},
            **{f"UPDATE OR REPLACE invoices SET {change} WHERE id = 2": CHANGED
               for change in ("id = 1", "number = 'N1'", "reference = 'r1'", "cart = 1")},
            f"REPLACE {INTO} (1, 'a', 'N1', 'r1', 5), (2, 'a', 'N2', 'r3', 2)": None})

    def test_the_options_of_a_table_hide_no_change(self):
        self.sql("""CREATE TABLE bills (reference PRIMARY KEY,
                        number UNIQUE ON CONFLICT REPLACE COLLATE NOCASE) WITHOUT ROWID;
                    INSERT INTO bills VALUES ('r1', 'N1')""")
        guard.install(self.cursor, "bills")
        self.assert_writes({"INSERT INTO bills VALUES ('r2', 'n1')": CHANGED,
                            "UPDATE bills SET number = 'n1'": CHANGED})

    def test_a_restored_dump_is_guarded_and_the_same_call_writes_nothing(self):
        self.cursor = self.open().executescript("\n".join(self.cursor.connection.iterdump()))
        self.assert_writes(WRITES)
        self.sql("PRAGMA query_only = on")
        self.install()

    def test_a_call_restores_any_trigger_that_was_dropped(self):
        query = "SELECT name FROM sqlite_master WHERE type = 'trigger'"
        triggers = self.sql(query)
        for [name] in triggers:
            self.sql(f"DROP TRIGGER {name}")
            self.install()
            self.assertCountEqual(triggers, self.sql(query))

    def test_a_write_does_not_scan_the_table(self):
        self.cursor.executemany(f"INSERT {INTO} (?1, 'a', ?1, NULL, ?1)", zip(range(10, 1010)))
        self.cursor.connection.set_progress_handler(lambda: "interrupt", 1000)  # instructions
        self.assert_writes({f"REPLACE {INTO} (1000, 'a', '1000', NULL, 5)": None,
                            "UPDATE invoices SET note = 'paid' WHERE id = 1000": None})


class OnPostgres(Both.Tests):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Postgres())
        cls.refusal = importlib.import_module("psycopg2").IntegrityError

    def setUp(self):
        self.cursor = self.enterContext(connect(self.server.url("postgres"))).cursor()
        self.cursor.connection.autocommit = True
        self.sql("DROP SCHEMA IF EXISTS public, ticketd CASCADE; CREATE SCHEMA public")
        super().setUp()

    def test_the_same_call_waits_for_no_writer_but_enables_a_disabled_guard(self):
        with connect(self.server.url("postgres")) as writer:
            writer.cursor().execute("UPDATE invoices SET note = 'paid'")
            self.sql("SET lock_timeout = 1")
            self.install()
        self.sql("RESET lock_timeout; ALTER TABLE invoices DISABLE TRIGGER USER")
        self.assertFalse(guard.is_installed(self.cursor, "invoices"))
        self.install()
        self.assert_writes({ERASE: CHANGED})

    def partition(self):
        """Replaces the table with one that has two levels of partitions, and no guard."""
        self.sql("""ALTER TABLE invoices RENAME TO plain;
            CREATE TABLE invoices (LIKE plain, UNIQUE (tenant, reference))
                PARTITION BY LIST (tenant);
            CREATE TABLE branch PARTITION OF invoices DEFAULT PARTITION BY LIST (tenant);
            CREATE TABLE leaf PARTITION OF branch DEFAULT; INSERT INTO invoices TABLE plain""")

    def test_a_guard_counts_only_if_it_fires_in_each_partition_and_a_call_repairs_it(self):
        def check(table):
            for change, fires in {"DISABLE": False, "ENABLE REPLICA": False,
                                  "ENABLE ALWAYS": True, "ENABLE": True}.items():
                with self.subTest(table=table, change=change):
                    self.sql(f"ALTER TABLE {table} {change} TRIGGER ticketd_guard")
                    self.assertEqual(fires, guard.is_installed(self.cursor, "invoices"))
                    self.install()
                    self.assertTrue(guard.is_installed(self.cursor, "invoices"))
                    self.assert_writes({ERASE: CHANGED})
                    self.sql("SET session_replication_role = replica")
                    self.assert_writes({ERASE: CHANGED if "ALWAYS" in change else None})
                    self.sql("RESET session_replication_role")
        check("invoices")
        self.partition()
        self.sql("CREATE UNIQUE INDEX ON invoices (tenant, number)")
        self.install()
        self.sql("""ALTER TABLE plain DISABLE TRIGGER USER;
                    CREATE TRIGGER other BEFORE UPDATE ON leaf
                        FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger();
                    ALTER TABLE leaf DISABLE TRIGGER other""")
        check("leaf")

    def test_an_index_whose_creation_failed_is_not_enough_until_it_is_rebuilt(self):
        self.sql(f"DROP INDEX numbers; INSERT {INTO} (5, 'a', 'N1', 'r5', 5)")
        self.assertRaises(self.refusal, self.sql,
                          "CREATE UNIQUE INDEX CONCURRENTLY numbers ON invoices (number)")
        self.assertRaisesRegex(ticketd.Error, "number must be unique", self.install)
        self.sql("TRUNCATE invoices; REINDEX INDEX numbers")
        self.install()

    def test_an_index_that_is_half_dropped_is_not_enough(self):
        with connect(self.server.url("postgres")) as reader:
            reader.cursor().execute("TABLE invoices")
            self.assertRaisesRegex(Exception, "lock timeout", self.sql,
                                   "SET lock_timeout = 1; DROP INDEX CONCURRENTLY numbers")
        self.sql("RESET lock_timeout")
        self.assertRaisesRegex(ticketd.Error, "number must be unique", self.install)

    def test_an_index_that_a_partition_lacks_is_not_enough(self):
        self.partition()
        self.sql("CREATE UNIQUE INDEX ON ONLY invoices (tenant, number)")
        with self.assertRaisesRegex(ticketd.Error, "number must be unique") as caught:
            self.install()
        self.sql(re.search("Run: (.*)", str(caught.exception))[1])
        self.install()

    def test_partitions_that_allow_no_unique_index_are_guarded_one_by_one(self):
        for upper, lower in (("day", "tenant"), ("tenant", "day"), ("lower(tenant)", "tenant")):
            self.sql(f"""DROP TABLE invoices;
                CREATE TABLE invoices (tenant text, number text, reference text, day date)
                    PARTITION BY RANGE ({upper});
                CREATE TABLE branch PARTITION OF invoices DEFAULT PARTITION BY RANGE ({lower})""")
            self.assertRaisesRegex(ticketd.Error, "Guard each partition", self.install)
            self.assertRaises(self.cursor.connection.NotSupportedError, self.sql,
                              "CREATE UNIQUE INDEX ON invoices (tenant, number)")
        self.sql("CREATE TABLE bills (LIKE invoices) PARTITION BY RANGE (day)")
        for year in (2025, 2026):
            self.sql(f"""CREATE TABLE of_{year} PARTITION OF bills (number UNIQUE, reference UNIQUE)
                         FOR VALUES FROM ('{year}-01-01') TO ('{year + 1}-01-01')""")
            guard.install(self.cursor, f"of_{year}")
        self.sql("INSERT INTO bills VALUES ('a', 'N1', 'r1', '2025-05-05')")
        self.assert_writes({"UPDATE bills SET number = NULL": CHANGED,
                            "UPDATE bills SET day = '2026-05-05'": CHANGED,
                            "INSERT INTO bills VALUES ('a', 'N1', 'r2', '2025-06-06')": REPEATED,
                            "INSERT INTO bills VALUES ('a', 'N1', 'r2', '2026-06-06')": None})

    def test_a_change_of_the_type_can_rewrite_numbers_as_the_manual_warns(self):
        self.sql("ALTER TABLE invoices ALTER number TYPE text USING lower(number)")
        self.assertEqual([("n1",)], self.sql("SELECT number FROM invoices WHERE id = 1"))
        self.assert_writes({ERASE: CHANGED})

    def test_a_partial_dump_keeps_its_guard_only_where_the_functions_exist(self):
        for part in ("--table=invoices", "--schema=public"):
            dump = self.server.run("pg_dump", part, "postgres")
            for first in ("", guard.schema()):
                self.sql("DROP TABLE invoices; DROP SCHEMA IF EXISTS ticketd CASCADE")
                self.server.run("psql", "postgres", text=first + dump)
                self.assert_writes({ERASE: CHANGED if first else None})

    def test_a_deferred_constraint_is_enough_and_does_not_defer_the_guard(self):
        self.sql("DROP INDEX numbers; ALTER TABLE invoices ADD UNIQUE (number) INITIALLY DEFERRED")
        self.install()
        self.sql(f"BEGIN; INSERT {INTO} (5, 'a', 'N1', 'r5', 5)")
        self.assertRaisesRegex(self.refusal, REPEATED, self.sql, "COMMIT")
        self.assert_writes({f"SET CONSTRAINTS ALL DEFERRED; {ERASE}": CHANGED})

    def test_the_rule_holds_with_another_type_and_for_a_role_that_has_only_the_table(self):
        self.sql("""ALTER TABLE invoices ALTER number TYPE text; CREATE ROLE clerk;
                    GRANT USAGE ON SCHEMA public TO clerk; GRANT ALL ON invoices TO clerk;
                    SET ROLE clerk""")
        self.assert_writes(WRITES)
        self.sql("TRUNCATE invoices")

    def test_a_later_trigger_cannot_erase_a_number(self):
        self.cursor.execute("""
            CREATE FUNCTION erase() RETURNS trigger LANGUAGE plpgsql
            AS 'BEGIN NEW.number := NULL; RETURN NEW; END';
            CREATE TRIGGER zero BEFORE UPDATE ON invoices FOR EACH ROW EXECUTE FUNCTION erase()""")
        self.assert_writes({"UPDATE invoices SET note = 'paid'": CHANGED})

    def test_later_partitions_are_guarded_outside_the_search_path(self):
        self.sql("""CREATE SCHEMA books;
                    CREATE TABLE books.bills (LIKE invoices, UNIQUE (tenant, number),
                        UNIQUE (tenant, reference) INCLUDE (id)) PARTITION BY LIST (tenant)""")
        guard.install(self.cursor, "books.bills", series=["tenant"])
        self.sql("""CREATE TABLE books.first PARTITION OF books.bills FOR VALUES IN ('a');
                    CREATE TABLE books.others PARTITION OF books.bills DEFAULT;
                    INSERT INTO books.bills SELECT * FROM invoices WHERE id <= 2""")
        self.assert_writes({"DELETE FROM books.first": CHANGED,
                            "UPDATE books.bills SET tenant = 'b' WHERE id = 1": CHANGED,
                            "UPDATE books.bills SET tenant = 'b' WHERE id = 2": None})


if __name__ == "__main__":
    main()
