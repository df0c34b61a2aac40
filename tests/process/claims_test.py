#!/usr/bin/python3
"""Claims and their job, on a real PostgreSQL: one rule of claims.sql in each test."""

import concurrent.futures
import importlib.util
import re
import subprocess
import sys
from contextlib import closing
from unittest import mock

from support.claiming import DATE, SERIES, Job, claims, listed, ticketd
from support.claims_case import Claims
from support.harness import absent, main, wait_until
from support.node import ROOT


class Transactions(Claims):
    def test_a_draft_gets_its_number_again_until_it_is_used_or_void_or_has_another_date(self):
        self.assertEqual([1, 1, 2, 2], [self.post(outcome, draft=17, date=DATE) for outcome in
                                        ("ROLLBACK", "COMMIT", "ROLLBACK", "ROLLBACK")])
        self.assert_settles(waiting=1, wait_seconds=600)
        self.assert_settles(voided=[2])
        self.assertEqual(3, self.post("ROLLBACK", draft=17, date=DATE))
        self.assertEqual(4, self.post("COMMIT", draft=17, date="2026-04-01"))
        self.assertEqual([5, 6], [self.post("ROLLBACK"), self.post("COMMIT")])
        self.assert_settles(voided=[3, 5])
        self.assert_settles()

    def test_an_open_transaction_keeps_its_number_and_delays_no_other(self):
        slow, failing = self.begin(), self.begin()
        self.take(slow)
        self.take(failing)
        self.post("COMMIT")
        self.post("ROLLBACK")
        self.assert_settles(voided=[4], waiting=2)
        slow.connection.commit()
        failing.connection.rollback()
        self.assert_settles(voided=[2])

    def test_a_prepared_transaction_keeps_its_number_through_a_crash(self):
        self.post("PREPARE TRANSACTION 'posting'")
        self.post("ROLLBACK")
        self.server.kill()
        self.server.start()
        self.assert_settles(doubtful=[2], waiting=1)
        self.sql("COMMIT PREPARED 'posting'")
        self.assert_settles(doubtful=[2])

    def test_two_transactions_for_one_draft_never_commit_the_same_number(self):
        for outcome, distance in (("COMMIT", 1), ("ROLLBACK", 0)):
            first = self.begin()
            number = self.take(first, draft=outcome)
            with concurrent.futures.ThreadPoolExecutor() as pool, closing(first.connection):
                second = pool.submit(self.post, "COMMIT", draft=outcome)
                wait_until(lambda: self.sql("SELECT 1 FROM pg_locks WHERE NOT granted"), "a wait")
                first.execute(outcome)
            self.assertEqual(number + distance, second.result())

    def test_an_old_snapshot_cannot_claim_what_the_job_has_voided(self):
        self.post("ROLLBACK", draft=17)
        cursor = self.begin()
        cursor.execute("SET TRANSACTION ISOLATION LEVEL REPEATABLE READ; SELECT 1")
        self.assert_settles(voided=[1])
        self.assertRaisesRegex(Exception, "could not serialize", self.take, cursor, draft=17)

        def execute(statement):
            cursor.execute(statement)
            return cursor.fetchall()
        with self.assertRaises(Exception) as caught:  # the transaction has survived the first one
            self.take(execute, draft=17)
        self.assertEqual("40001", caught.exception.diag.sqlstate)

    def test_a_take_whose_reply_is_lost_is_voided_even_if_the_application_commits(self):
        def lose_the_reply(reference, **_):
            ticketd.Series.take(self.series, reference)
            raise ticketd.Unavailable("timed out")
        cursor = self.begin()
        with mock.patch.object(self.series, "take", lose_the_reply):
            self.assertRaises(ticketd.Unavailable, self.take, cursor)
        cursor.connection.commit()
        self.assert_settles(voided=[1])

    def test_a_claim_needs_a_transaction_and_makes_its_commit_durable(self):
        cursor = self.begin()
        cursor.connection.autocommit = True
        self.assertRaisesRegex(ticketd.Error, "turn autocommit off", self.take, cursor)
        for given, used in (("off", "local"), ("remote_apply", "remote_apply")):
            cursor.execute(f"BEGIN; SET synchronous_commit = {given}")
            self.take(cursor)
            cursor.execute("SHOW synchronous_commit")
            self.assertEqual((used,), cursor.fetchone())
            cursor.execute("COMMIT")

    def test_a_take_sends_highest_and_says_what_is_missing(self):
        cursor = self.begin()
        with self.assertRaises(ticketd.errors.RegisterBehind):
            claims.take(cursor, self.series, highest="7")
        with self.assertRaises(ticketd.errors.RegisterBehind):
            claims.take_many(cursor, self.series, [claims.Draft(draft=1)], highest="7")
        self.assertRaisesRegex(TypeError, "a cursor", claims.take, cursor.connection, self.series)
        cursor.execute("DROP SCHEMA ticketd CASCADE")
        self.assertRaisesRegex(ticketd.Error, "ticketd-claims install", self.take, cursor)
        cursor.connection.rollback()

    def test_a_repeated_batch_gets_its_numbers_again_except_for_a_void_one(self):
        if not importlib.util.find_spec("psycopg"):
            self.skipTest(absent("python3-psycopg"))
        cursor = self.begin(driver="psycopg")
        drafts = [claims.Draft(key, DATE) for key in range(1200)]
        first = claims.take_many(cursor, self.series, drafts)
        cursor.connection.rollback()
        self.assert_settles(waiting=1200, wait_seconds=600)
        self.series.void(first[1][0], "by hand")
        second = claims.take_many(cursor, self.series, drafts)
        cursor.connection.commit()
        self.assertEqual([first[0], (mock.ANY, "1201"), *first[2:]], second)
        self.assert_settles()

    def test_a_draft_may_move_to_another_period_and_counters_may_begin_with_zero(self):
        self.series = self.client.series(SERIES, format="{period}/{number}", start=0)
        self.post("ROLLBACK", draft=17, period="köln")
        self.post("COMMIT", draft=17, period="bonn")
        self.assert_settles(voided=[0])
        self.post("ROLLBACK", period="bonn")
        self.assert_settles(voided=[1])

    def test_the_job_leaves_the_numbers_of_others_alone(self):
        self.server.sql("postgres", claims.schema())
        self.post("ROLLBACK", database="postgres")
        [name] = self.sql("SELECT name FROM ticketd.application")
        for reference in (name, f"{name}.a.b.c", f"{name}.a.{'9' * 30}", "it's \\ 100% 🧾"):
            self.series.take(reference)
        self.assert_settles()
        with self.assertNoLogs():
            self.assert_settles()


class Restores(Claims):
    def test_no_way_to_restore_the_database_voids_a_lost_invoice(self):
        def dump(*options):
            return self.server.run("pg_dump", *options, "shop")

        def copy():
            self.server.sql("postgres", "CREATE DATABASE copy TEMPLATE shop")
            return "\\c postgres\nDROP DATABASE shop; ALTER DATABASE copy RENAME TO shop"
        tables = [f"ticketd.{name}" for name in ("application", "claims", "progress", "unsettled")]
        backups = {
            "a dump": lambda: dump("--clean"),
            "a copy of the database": copy,
            "truncated tables": lambda: f"TRUNCATE {', '.join(tables)};" + dump("--data-only"),
            "deleted rows": lambda: "".join(f"DELETE FROM {table};" for table in tables) +
                                    dump("--data-only"),
            "only the claims": lambda: "DELETE FROM ticketd.claims;" +
                                       dump("--data-only", "--table=ticketd.claims")}
        lost = []
        for way, back_up in backups.items():
            with self.noting(way):
                restore = back_up()
                lost.append(self.post("COMMIT", draft=way))
                self.sql(restore)
                self.assertEqual(lost[-1] + 1, self.post("ROLLBACK", draft=way))
                self.assert_settles(voided=[lost[-1] + 1], doubtful=lost)

    def test_maintenance_and_another_installation_raise_no_doubts(self):
        self.post("ROLLBACK")
        self.sql("VACUUM (FULL, FREEZE) ticketd.claims; REINDEX SCHEMA ticketd")
        self.command(0, "install")
        self.assert_settles(voided=[1])

    def test_the_job_stops_at_five_unclaimed_numbers_in_a_row_even_among_those_of_others(self):
        for _ in range(4):
            self.post("ROLLBACK")
        self.assert_settles(voided=range(1, 5))
        for index in range(5):
            self.post("COMMIT")
            self.series.take(f"other-{index}")
        self.sql("DELETE FROM ticketd.claims WHERE state = 'used'")
        self.post("COMMIT")
        self.post("ROLLBACK")
        self.assert_settles(waiting=6, wait_seconds=600)
        self.sql("UPDATE ticketd.unsettled SET taken = '2020-01-01' WHERE number IN ('5', '7')")
        self.assert_settles(waiting=6, wait_seconds=600)
        self.sql("UPDATE ticketd.unsettled SET taken = '2020-01-01' WHERE number <> '16'")
        self.command(1, "settle", error="restored: 5 numbers in a row have no claim in invoices")
        self.post("ROLLBACK")
        self.assert_settles(voided=[17], doubtful=[5, 7, 9, 11, 13, 16])
        for _ in range(5):
            self.post("ROLLBACK")
        answer = self.command(1, "settle", "--wait", 0, "--in-a-row", 6)
        self.assertEqual(["18", "19", "20", "21", "22"], listed(answer, "void"))

    def test_the_job_stops_if_a_claim_that_it_has_seen_is_gone(self):
        self.post("COMMIT")
        self.assert_settles()
        self.post("COMMIT")
        self.sql("DELETE FROM ticketd.claims WHERE state = 'used'")
        self.post("COMMIT")
        self.assert_settles(doubtful=[1, 2], sign="has disappeared")
        self.assert_settles(doubtful=[1, 2])

    def test_the_job_stops_if_the_database_has_forgotten_its_void(self):
        """This is what a snapshot of a running machine does."""
        self.post("ROLLBACK")
        self.post("COMMIT")
        self.assert_settles(voided=[1])
        self.sql("DELETE FROM ticketd.claims WHERE state <> 'marker'; DELETE FROM ticketd.progress")
        self.assert_settles(doubtful=[2], sign="has disappeared")
        self.assert_settles(doubtful=[2])

    def test_a_person_settles_doubtful_numbers_and_no_others(self):
        for outcome in ("COMMIT", "ROLLBACK", "ROLLBACK", "ROLLBACK"):
            self.post(outcome)
        self.server.stop()
        self.server.start()
        self.take(self.begin())
        answer = self.command(1, "settle", error="ticketd-claims void SERIES NUMBER")
        self.assertEqual(["2", "3", "4"], listed(answer, "doubtful"))
        for other in (1, 5, 6):
            self.command(2, "void", SERIES, 2, other, error=f"{other} is not a doubtful number")
        self.command(0, "keep", SERIES, 2)
        self.command(0, "void", SERIES, 3)
        self.series.void(self.series.lookup_number("4").reference, "never sent")
        self.assert_settles(waiting=1)
        self.assertEqual([3, 4], [each.number for each in self.series.register()
                                  if each.state == "void"])

    def test_the_job_reads_a_restored_register_again(self):
        backup, export = (self.cluster.directory / name for name in ("backup", "list.csv"))
        self.post("ROLLBACK")
        self.post("COMMIT")
        self.assert_exit(0, self.cluster[1].ticketd("backup", backup))
        export.write_text("number\n2\n", "utf-8")

        def restore():
            self.cluster.restore(backup)
            answer = self.cluster[1].ticketd("series", "resume", SERIES, export, "--yes")
            self.assert_exit(0, answer)
            self.series = self.client.series(SERIES)
        self.post("ROLLBACK")
        self.assert_settles(waiting=2, wait_seconds=600)
        restore()  # loses a line
        self.assertEqual(3, self.post("ROLLBACK"))
        backup = backup.with_name("second")
        self.assert_exit(0, self.cluster[1].ticketd("backup", backup))
        self.assert_settles(voided=[1, 3])
        restore()  # loses only voids
        self.assert_settles(voided=[1, 3])

    def test_a_job_that_runs_during_a_restore_does_not_spoil_it(self):
        self.post("COMMIT")
        self.assert_settles()
        rows = self.server.run("pg_dump", "--section=pre-data", "--section=data", "shop")
        indexes = self.server.run("pg_dump", "--section=post-data", "shop")
        self.series.take("of another application")
        self.sql("DROP SCHEMA ticketd CASCADE;" + rows)
        self.command(2, "settle")
        self.sql(indexes)
        self.assert_settles()

    def test_nothing_is_taken_or_voided_while_the_key_of_the_claims_is_not_enforced(self):
        self.post("ROLLBACK")
        for change in ("""UPDATE pg_index SET indisvalid = false, indisready = false
                          WHERE indrelid = 'ticketd.claims'::regclass""",
                       "ALTER TABLE ticketd.claims DROP CONSTRAINT claims_pkey",
                       "ALTER TABLE ticketd.claims ADD PRIMARY KEY (reference) DEFERRABLE"):
            self.sql(change)
            self.assertRaisesRegex(Exception, "ON CONFLICT", self.post, "COMMIT")
            self.assertRaisesRegex(Exception, "ON CONFLICT", self.sql, "SELECT ticketd.claim('a')")
            self.command(2, "settle", SERIES, "--wait", 0, error="ON CONFLICT")
        self.sql("""ALTER TABLE ticketd.claims
                    DROP CONSTRAINT claims_pkey, ADD PRIMARY KEY (reference)""")
        self.assert_settles(voided=[1])

    def test_a_crash_that_empties_unlogged_claims_voids_no_number(self):
        self.sql("ALTER TABLE ticketd.claims SET UNLOGGED")
        self.post("COMMIT")
        self.server.kill()
        self.server.start()
        self.assertRaisesRegex(Exception, "lost their rows", self.post, "COMMIT")
        self.command(0, "install")
        self.assert_settles(doubtful=[1])

    def test_a_job_from_which_row_security_hides_the_claims_voids_no_number(self):
        self.post("COMMIT")
        self.sql("""CREATE ROLE job; GRANT USAGE ON SCHEMA ticketd TO job;
                    GRANT ALL ON ALL TABLES IN SCHEMA ticketd TO job;
                    ALTER TABLE ticketd.claims ENABLE ROW LEVEL SECURITY""")
        self.environment["PGOPTIONS"] = "-c role=job"
        self.command(2, "settle", SERIES, "--wait", 0, error="lost their rows")
        self.assert_settles()

    def test_old_claims_are_removed_and_their_numbers_are_neither_reused_nor_voided(self):
        def pass_days(count):
            self.sql(count * """UPDATE ticketd.application SET day_began = '2020-01-01';
                                SELECT ticketd.remove_old_claims();""")
            return self.sql("SELECT state FROM ticketd.claims ORDER BY state")
        self.post("ROLLBACK")
        self.assert_settles(doubtful=[1], in_a_row=1, sign="in a row")
        self.post("COMMIT", draft=17)
        self.post("ROLLBACK")
        self.assert_settles(voided=[3], doubtful=[1])
        self.assertEqual(["doubtful", "marker", "used", "void"], pass_days(30))
        self.sql("UPDATE ticketd.application SET day_began = '2020-01-01'")
        self.assert_settles(doubtful=[1])
        self.assertEqual(["doubtful", "marker"], pass_days(0))
        self.assertEqual(4, self.post("COMMIT", draft=17))
        self.sql(f"SELECT ticketd.rewind('{SERIES}')")
        self.assert_settles(doubtful=[1])


class Command(Claims):
    def test_the_sessions_of_the_manual_work(self):
        def without_chance(text):
            return re.sub(r"\t\S+Z\tshop-\S+", "", text).strip()
        self.sql("DROP SCHEMA ticketd CASCADE")
        page = (ROOT / "docs/invoices/claims.md").read_text("utf-8")
        blocks = "".join(re.findall(r"^```shell-session\n(.*?)^```$", page, re.M | re.S))
        steps = re.findall(r"^\$ (.*<<'END'\n(?s:.*?)^END|.*)\n((?:[^$].*\n)*)", blocks, re.M)
        self.assertGreater(len(steps), 10)
        for line, expected in steps:
            script = line.replace("ticketd-claims", f"{sys.executable} -m ticketd.claims")
            done = subprocess.run(
                ["bash", "-c", script], cwd=self.cluster.directory,
                env=self.environment,
                stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, check=False)
            self.assertEqual(without_chance(expected), without_chance(done.stdout), line)

    def test_a_number_of_a_closed_period_fails_the_job_once_and_is_listed_until_it_is_kept(self):
        self.post("ROLLBACK")
        self.post("COMMIT")
        self.take(slow := self.begin())
        self.assert_exit(0, self.cluster[1].ticketd("series", "close", SERIES, "--last=3", "--yes"))
        for numbers in (["1"], ["1", "3"]):
            for code, error in ((2, f"^invoices: {numbers[-1]}: .*closed.*`keep`"), (0, " keep ")):
                answer = self.command(code, "settle", "--wait", 0, error=error)
                self.assertEqual(numbers, listed(answer, "refused"))
            slow.connection.rollback()
        self.command(2, "void", SERIES, 1, error="closed.*`keep`")
        self.assertEqual(["3"], listed(self.command(0, "keep", SERIES, 1), "refused"))
        self.command(0, "keep", SERIES, 3)
        self.assert_settles()

    def test_a_missing_permission_fails_each_run(self):
        self.post("ROLLBACK")
        job = Job(self.begin().connection, self.client)
        with mock.patch.object(ticketd.Series, "void",
                               side_effect=ticketd.errors.Forbidden({"status": 403})):
            self.assertEqual([1, 1], [len(job.settle([SERIES], 0).refusals) for _ in range(2)])
        self.assert_settles(voided=[1])

    def test_each_failure_is_explained_and_loses_no_work(self):
        self.post("COMMIT")
        self.post("ROLLBACK")
        self.command(2, "settle", "--wait", -1, error="--wait")
        self.command(2, "--database", self.server.url("typo"), "settle", error="does not exist")
        self.cluster[1].kill()
        with mock.patch.dict(self.environment, TICKETD_RETRY_SECONDS="0"):
            self.command(2, "settle", "--wait", 0, error="^ticketd-claims: .*refused")
        self.cluster[1].rejoin()
        answer = self.command(2, "settle", "typo", "--wait", 0, error="^typo: ")
        self.assertEqual(["2"], listed(answer, "void"))
        self.sql("TRUNCATE ticketd.claims")
        self.command(2, "settle", error="lost their rows. Finish the restore")
        self.assertRaisesRegex(Exception, "lost their rows", self.post, "COMMIT")
        self.sql("DROP SCHEMA ticketd CASCADE")
        self.command(2, "settle", error="Run: ticketd-claims install")


if __name__ == "__main__":
    main()
