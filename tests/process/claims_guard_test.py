#!/usr/bin/python3
"""A new number needs its claim: accidents, restores, and a database with claims of format 1."""

import os
import re
import subprocess
import sys

from support import claiming
from support.claiming import DATE, SERIES, claims, guard
from support.claims_case import Claims
from support.harness import main
from support.node import ROOT

GRANTS = """GRANT USAGE ON SCHEMA ticketd TO clerk; GRANT SELECT ON ticketd.application TO clerk;
            GRANT SELECT, INSERT ON ticketd.claims, invoices TO clerk"""


class Guard(Claims):
    def setUp(self):
        super().setUp()
        self.sql(claiming.TABLES + claiming.GUARD)
        self.cursor = self.begin()

    def claim(self, cursor=None, **arguments):
        document = claims.take(cursor or self.cursor, self.series, **arguments)
        return document.text, document.reference

    def store(self, number, reference):
        self.cursor.execute("INSERT INTO invoices VALUES (%s, %s)", (number, reference))

    def assert_refused(self, *row):
        for statement in ("INSERT INTO invoices VALUES (%s, %s)",
                          """INSERT INTO invoices VALUES ('');
                             UPDATE invoices SET number = %s, reference = %s WHERE number = ''"""):
            self.cursor.execute("SAVEPOINT refused")
            self.assertRaisesRegex(self.cursor.connection.IntegrityError, "needs its claim",
                                   self.cursor.execute, statement, row)
            self.cursor.execute("ROLLBACK TO refused")

    def assert_commits(self, *numbers):
        self.cursor.connection.commit()
        self.assertCountEqual(map(str, numbers), self.sql("SELECT number FROM invoices"))

    def test_a_claim_of_another_connection_is_refused_however_it_ends(self):
        other = self.begin()
        for end in (other.connection.rollback, other.connection.commit):
            row = self.claim(other)
            self.assert_refused(*row)
            end()
            self.assert_refused(*row)

    def test_a_number_that_was_kept_through_a_rollback_needs_the_same_claim_again(self):
        self.cursor.execute("SAVEPOINT posting")
        kept = self.claim(draft=1)
        self.cursor.execute("ROLLBACK TO posting")
        self.assert_refused(*kept)
        self.claim(draft=1)
        self.store(*kept)
        self.assert_commits(1)

        kept = self.claim(draft=2)
        self.cursor.connection.rollback()
        self.assert_refused(kept[0], self.claim(draft=2, date=DATE)[1])
        self.cursor.connection.rollback()
        self.assert_settles(voided=[2, 3])
        fresh = self.claim(draft=2)
        for row in (kept, (kept[0], fresh[1]), (fresh[0], kept[1])):
            self.assert_refused(*row)
        self.store(*fresh)
        self.assert_commits(1, 4)
        self.assert_settles()

    def test_a_number_of_a_batch_needs_its_own_reference_which_may_be_stored_first(self):
        (first, _), (second, _) = claims.take_many(self.cursor, self.series, [claims.Draft()] * 2)
        for reference in (None, "", "a default", second):
            self.assert_refused("1", reference)
        self.store("", first)
        self.cursor.execute("UPDATE invoices SET number = '1'")
        self.store("2", second)
        self.assert_commits(1, 2)
        self.sql("UPDATE invoices SET content = 'paid'")

    def test_serializable_transactions_that_wait_for_ticketd_together_both_commit(self):
        def post(cursor, meanwhile=None):
            cursor.execute("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE")
            taken = claims.take(cursor, self.client.series(SERIES, highest=meanwhile))
            cursor.execute("INSERT INTO invoices VALUES (%s, %s)", (taken.text, taken.reference))
            cursor.connection.commit()
        self.series.create()
        # Each take reads the marker, so the new claims must be on another page of the index.
        self.sql("""SELECT count(ticketd.claim('other')) FROM generate_series(1, 500);
                    UPDATE ticketd.application SET day = 2""")
        post(self.cursor, lambda: post(self.begin()))
        self.assert_commits(1, 2)

    def test_the_manual_enters_an_old_invoice_and_lifts_nothing_else(self):
        page = (ROOT / "docs/invoices/guard.md").read_text("utf-8")
        self.cursor.execute("".join(re.findall(r"(?s)```sql\n(.*?)```", page)))
        self.assert_commits("INV-2019-00007")
        for half_of_a_dump in ("SET check_function_bodies = off",
                               "SELECT set_config('search_path', '', false)"):
            self.assertRaisesRegex(Exception, "needs its claim", self.cursor.execute,
                                   f"{half_of_a_dump}; INSERT INTO public.invoices VALUES ('8')")
            self.cursor.connection.rollback()
        self.assertRaisesRegex(Exception, "never change", self.cursor.execute,
                               "SET LOCAL ticketd.entering = on; UPDATE invoices SET number = '8'")

    def test_each_kind_of_dump_is_restored_with_its_guard(self):
        self.store(*self.claim())
        self.assert_commits(1)
        file = self.server.directory / "dump"
        self.server.run("pg_dump", "--format=custom", "--no-sync", "--file", file, "shop")
        restores = [("psql", "--set=ON_ERROR_STOP=1", self.server.run("pg_dump", *options, "shop"))
                    for options in (["--clean"], ["--data-only"], ["--data-only", "--inserts"])]
        restores += [("pg_restore", option, file, "") for option in ("--clean", "--data-only")]
        for *command, text in restores:
            lost = self.claim()
            self.cursor.execute("TRUNCATE invoices, ticketd.claims, ticketd.application")
            self.cursor.connection.commit()
            self.server.run(*command, "--dbname=shop", text=text)
            self.assert_refused(*lost)
            self.assert_commits(1)

    def test_the_job_misses_a_restore_of_only_the_table_as_the_manual_warns(self):
        dump = self.server.run("pg_dump", "--clean", "--table=invoices", "shop")
        self.store(*self.claim())
        self.assert_commits(1)
        self.sql(dump)
        self.assert_commits()
        self.assert_settles()

    def test_the_job_warns_unless_a_table_checks_its_claims(self):
        self.assertEqual("", self.command(0, "settle").err)
        guard.install(self.cursor, "invoices")
        self.cursor.connection.commit()
        advice = self.command(0, "settle", error="^warning: no table").err.partition("SQL: ")[2]
        self.sql(advice.replace("TABLE", "invoices"))
        self.assert_refused("1", "unclaimed")

    def test_the_job_warns_of_a_guard_that_does_not_fire(self):
        for change, warns in {"DISABLE": True, "ENABLE REPLICA": True,
                              "ENABLE ALWAYS": False}.items():
            self.sql(f"ALTER TABLE invoices {change} TRIGGER ticketd_guard")
            self.assertEqual(warns, "warning: no table" in self.command(0, "settle").err, change)
            self.sql(claiming.GUARD)
            self.assertEqual("", self.command(0, "settle").err)

    def test_the_job_repeats_its_warning_only_at_a_terminal(self):
        self.sql("""DROP TABLE invoices; CREATE ROLE cron LOGIN;
                    GRANT USAGE ON SCHEMA ticketd TO cron;
                    GRANT ALL ON ALL TABLES IN SCHEMA ticketd TO cron""")
        not_the_owner = self.server.url("shop") + "&user=cron"
        self.assertEqual("", self.command(0, "--database", not_the_owner, "settle").err)
        self.command(0, "settle", error="^warning: no table")
        self.assertEqual("", self.command(0, "settle").err)
        screen, terminal = os.openpty()
        self.addCleanup(os.close, screen)
        with open(terminal, "wb") as errors:
            subprocess.run([sys.executable, "-m", "ticketd.claims", "settle"], check=True,
                           env=self.environment, stdout=subprocess.DEVNULL, stderr=errors)
        self.assertIn(b"warning: no table", os.read(screen, 1000))

    def test_claims_of_format_1_are_refused_until_they_are_migrated_with_all_their_data(self):
        def contents():
            return self.sql("""SELECT ticketd.life(); TABLE ticketd.application;
                               SELECT reference, series, state FROM ticketd.claims ORDER BY 1;
                               TABLE ticketd.progress; TABLE ticketd.unsettled""")
        self.sql(f"""DROP SCHEMA ticketd CASCADE; {claiming.FORMAT_1};
                     CREATE ROLE clerk LOGIN; {GRANTS}""")
        references = self.sql("""SELECT reference FROM ticketd.claims WHERE reference <> ''
                                 UNION SELECT reference FROM ticketd.unsettled ORDER BY 1""")
        self.assertEqual(["1", "2", "3", "4"], [self.series.take(each).text for each in references])
        self.series.void(references[1], "rolled back, never issued")
        for draft in ("repeated", "abandoned"):
            self.cursor.execute("SELECT ticketd.claim(%s, %s)", (SERIES, f'["{draft}", null]'))
            self.series.take(*self.cursor.fetchone())
            self.cursor.connection.rollback()

        before, register = contents(), list(self.series.register())
        for action in (["settle", "--wait", 0], ["keep", SERIES, 4], ["void", SERIES, 4]):
            self.command(2, *action, error="too old. Run: ticketd-claims install")
        self.command(0, "install")
        self.assertEqual((before, register), (contents(), list(self.series.register())))
        self.assertEqual(["claims, format 2"],
                         self.sql("SELECT obj_description('ticketd'::regnamespace)"))

        self.sql(claiming.GUARD)
        self.assert_refused("3", references[2])
        self.cursor.execute("SET ROLE clerk")
        self.store(*self.claim(draft="repeated"))
        self.store(*self.claim())
        self.assert_commits(5, 7)
        self.assert_settles(voided=[6], doubtful=[4])  # loading the dump has begun a new life


if __name__ == "__main__":
    main()
