#!/usr/bin/python3
"""Runs the SQL of the guides for ids and for locks on PostgreSQL, MariaDB and SQLite."""

import importlib
import re
import sqlite3
import unittest

from support.harness import main
from support.mariadb import mariadb
from support.markdown import names, rows
from support.node import ROOT
from support.postgres import Postgres

IDS, MOVING_IN, ELECTION = "docs/ids/README.md", "docs/ids/moving-in.md", "docs/locks/README.md"


def found_in(page, pattern):
    return re.findall(pattern, (ROOT / page).read_text("utf-8"), re.DOTALL)


def statements_for(database, page):
    """Returns the last code in each cell of the table's row for this database."""
    row, = (cells for name, *cells in rows(page) if name == database)
    return [code for cell in row for code in names(cell)[-1:]]


def run(session, script):
    """Returns the rows of the last statement, or how many it has changed."""
    for statement in script.strip().rstrip(";").split(";"):
        session.execute(statement)
    return list(session.fetchall()) if session.description else session.rowcount


class PostgreSQL(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.server = cls.enterClassContext(Postgres())
        cls.driver = importlib.import_module("psycopg2")

    def connect(self):
        connection = self.driver.connect(self.server.url("postgres"), options="-c lock_timeout=50s")
        self.addCleanup(connection.close)
        connection.autocommit = True
        return connection.cursor()

    def shop(self, integer, numbering):
        """Returns a session. The last order was 3, and is deleted. A foreign key points to 2."""
        session = self.connect()
        run(session, f"""DROP TABLE IF EXISTS items, orders;
            CREATE TABLE orders (id {numbering} PRIMARY KEY, cents int);
            CREATE TABLE items (order_id {integer} NOT NULL,
                CONSTRAINT items_order FOREIGN KEY (order_id) REFERENCES orders (id));
            INSERT INTO orders (cents) VALUES (1), (1), (1);
            INSERT INTO items VALUES (2);
            DELETE FROM orders WHERE id = 3""")
        return session

    def assert_takes_only_given_ids(self, session, order_id):
        for wrong in ("INSERT INTO orders (cents) VALUES (1)", "INSERT INTO items VALUES (3)"):
            self.assertRaisesRegex(self.driver.Error, "not-null|default value|foreign key",
                                   run, session, wrong)
        insert, = found_in(IDS, r'"(INSERT INTO orders [^"]*)"')
        largest, = set(found_in(IDS, r'"(SELECT max[^"]*)"'))
        run(session, f"{insert}; INSERT INTO items VALUES (?)".replace("?", str(order_id)))
        self.assertEqual([(order_id,)], run(session, largest))

    def assert_moves_and_widens(self, session, remove_default):
        run(session, remove_default)
        self.assert_takes_only_given_ids(session, 42001)
        widen, = found_in(MOVING_IN, f"```sql\n-- {type(self).__name__}\n(.*?)```")
        run(session, widen)
        self.assert_takes_only_given_ids(session, 2**62)

    def test_a_column_with_a_foreign_key_loses_its_default_and_is_widened(self):
        read, _ = statements_for("PostgreSQL, `serial`", MOVING_IN)
        for kind, numbering in (("`serial`", "serial"),
                                ("identity", "int GENERATED ALWAYS AS IDENTITY")):
            session = self.shop("int", numbering)
            self.assertEqual([(3,)], run(session, read))
            remove_default = statements_for(f"PostgreSQL, {kind}", MOVING_IN)[-1]
            self.assert_moves_and_widens(session, remove_default)

    def test_a_leader_that_freezes_in_a_transaction_neither_blocks_nor_overwrites_the_next(self):
        tables, = found_in(ELECTION, "```sql\n(.*?)```")
        pending, fence, finish = found_in(ELECTION, r'database.execute\("(.*?)"')
        timeout, = statements_for(type(self).__name__, ELECTION)

        def begin(session, turn):
            return run(session, "BEGIN; " + fence.replace("?", str(1798224000123000 + turn)))
        old, new = self.connect(), self.connect()
        run(old, f"{tables} INSERT INTO jobs (name) VALUES ('report'); {timeout}")
        self.assertEqual(1, begin(old, 1))
        run(old, finish.replace("?", "'%s'") % ("east", "report"))
        self.assertEqual(1, begin(new, 2))  # waits for the timeout
        self.assertEqual([("report",)], run(new, pending))
        run(new, finish.replace("?", "'%s'") % ("west", "report") + "; COMMIT")
        self.assertRaises(self.driver.Error, run, old, "COMMIT")
        self.assertEqual(1, begin(new, 2), "the same number must pass again")
        self.assertEqual([("report", "west")], run(new, "COMMIT; SELECT * FROM jobs"))
        self.assertEqual(0, begin(self.connect(), 1))


class MariaDB(PostgreSQL):
    @classmethod
    def setUpClass(cls):
        cls.socket = cls.enterClassContext(mariadb())
        cls.driver = importlib.import_module("pymysql")

    def connect(self):
        flag, = found_in(ELECTION, r"the flag `(\w+)`")
        return self.enterContext(self.driver.connect(
            unix_socket=self.socket, user="shop", database="shop", autocommit=True,
            client_flag=getattr(self.driver.constants.CLIENT, flag))).cursor()

    def test_a_column_with_a_foreign_key_loses_its_default_and_is_widened(self):
        read, remove_default = statements_for("MySQL, MariaDB", MOVING_IN)
        for integer in ("INT", "INT UNSIGNED", "BIGINT", "BIGINT UNSIGNED"):
            session = self.shop(integer, f"{integer} AUTO_INCREMENT")
            self.assertIn(" AUTO_INCREMENT=4 ", run(session, read)[0][1])
            self.assert_moves_and_widens(session, remove_default.replace(" INT ", f" {integer} "))


class SQLite(unittest.TestCase):
    def test_the_copy_of_a_table_keeps_all_rows_and_takes_only_given_ids(self):
        connection = sqlite3.connect(":memory:", isolation_level=None)
        self.addCleanup(connection.close)
        session = connection.cursor()
        run(session, """PRAGMA foreign_keys = ON;
            CREATE TABLE orders (id INTEGER PRIMARY KEY AUTOINCREMENT, cents int);
            CREATE TABLE items (order_id int REFERENCES orders (id) ON DELETE CASCADE);
            INSERT INTO orders (cents) VALUES (5), (6);
            INSERT INTO items VALUES (2)""")
        copy, = found_in(MOVING_IN, "```sql\n-- SQLite\n(.*?)```")
        run(session, f"{copy} PRAGMA foreign_keys = ON")
        self.assertEqual([(1, 5, None), (2, 6, 2)],
                         run(session, "SELECT * FROM orders LEFT JOIN items ON id = order_id"))
        run(session, "INSERT INTO orders VALUES (7, 1); INSERT INTO items VALUES (7)")
        for wrong in ("INSERT INTO orders (cents) VALUES (1)", "INSERT INTO items VALUES (3)"):
            self.assertRaises(sqlite3.IntegrityError, run, session, wrong)


if __name__ == "__main__":
    main()
