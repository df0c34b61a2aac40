"""Settles the numbers that an application takes inside its PostgreSQL transactions.

It finds ticketd with TICKETD_NODES, TICKETD_TOKEN and TICKETD_TLS_CA, and needs the permissions
`read` and `take`. It exits with 1 if numbers are doubtful, and with 2 if it could not do its work.
"""

import argparse
import contextlib
import logging
import os
import re
import sys
from typing import Any, NoReturn

from ticketd.claims import schema
from ticketd.claims.database import connect, find_driver
from ticketd.claims.job import IN_A_ROW, WAIT_SECONDS, Job, Report
from ticketd.client import Client
from ticketd.errors import Error

NOT_INSTALLED = ("3F000", "42P01", "42883")  # PostgreSQL lacks a schema, a table or a function
ADVICE = """\
The database may have lost the documents with the doubtful numbers. Look for them in what you sent.
  If there is one, enter it again with its number, and run: {program} keep SERIES NUMBER...
  If there is none, as after an ordinary restart, run:      {program} void SERIES NUMBER..."""
REFUSED = """\
The refused numbers are unused, but their periods are closed.
  Tell your auditor, and run: {program} keep SERIES NUMBER..."""
UNGUARDED = """\
warning: no table checks its claims, so a bug can store a number that this job voids.
  Run `ticketd-claims install`, and then in SQL: SELECT ticketd.guard('TABLE', claims => true)"""
WARNED = "the job has warned that no table checks its claims"
MISPLACED_URL = "wrong arguments. Put --database URL before the action, and the URL in quotes"


class _Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        """argparse quotes the arguments that it does not understand."""
        super().error(MISPLACED_URL if re.search("(?i)://|@|password", message) else message)


def add_options_of_settle(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("--wait", type=count, default=WAIT_SECONDS, metavar="SECONDS",
                        help="keep a number for another attempt of its draft [%(default)s]")
    parser.add_argument("--in-a-row", type=count, default=IN_A_ROW, metavar="COUNT",
                        help="so many unclaimed numbers are a sign of a restore [%(default)s]")


def count(text: str) -> int:
    if not 0 <= int(text) < 2 ** 31:
        raise ValueError(text)
    return int(text)


def run(job: Job, given: argparse.Namespace, program: str) -> int:
    """Does an action, prints its report, and returns the exit code."""
    if given.action == "settle":
        report = job.settle(given.series, given.wait, given.in_a_row)
    else:
        report = (job.keep if given.action == "keep" else job.void)(given.series, given.numbers)
    _print(report, program)
    if report.refusals:
        return 2
    return int(given.action == "settle" and bool(report.doubtful or report.sign_of_restore))


def _print(report: Report, program: str) -> None:
    for state, documents in (("void", report.voided), ("doubtful", report.doubtful),
                             ("refused", report.refused)):
        for series, document in documents:
            print(state, series, document.text, document.time, document.reference, sep="\t")
    print(f"voided: {len(report.voided)}, doubtful: {len(report.doubtful)}, "
          f"waiting: {report.waiting}", flush=True)
    for refusal in report.refusals:
        print(refusal, file=sys.stderr)
    if report.refused and not report.refusals:
        print(REFUSED.format(program=program), file=sys.stderr)
    if report.doubtful:
        print(ADVICE.format(program=program), file=sys.stderr)


def _warn_unless_guarded(cursor: Any) -> None:
    """Warns only once, except at a terminal, because cron mails each warning. A comment on a
    table remembers that."""
    cursor.execute("""
        SELECT NOT EXISTS (SELECT FROM pg_trigger WHERE tgname = 'ticketd_guard'
                           AND tgenabled IN ('O', 'A') AND position('true' IN tgargs) = 1),
               obj_description(oid, 'pg_class'), pg_has_role(relowner, 'USAGE')
        FROM pg_class WHERE oid = 'ticketd.progress'::regclass""")
    is_unguarded, comment, may_comment = cursor.fetchone()
    if is_new := may_comment and is_unguarded != (comment == WARNED):
        cursor.execute(f"COMMENT ON TABLE ticketd.progress IS '{WARNED if is_unguarded else ''}'")
    if is_unguarded and (is_new or os.isatty(2)):
        print(UNGUARDED, file=sys.stderr)


def _connect_and_run(given: argparse.Namespace, program: str) -> int:
    driver = find_driver()
    try:
        with contextlib.closing(connect(driver, given.database)) as connection, Client() as client:
            if given.action == "install":
                connection.cursor().execute(schema())
                return 0
            code = run(Job(connection, client), given, program)
            if given.action == "settle":
                _warn_unless_guarded(connection.cursor())
            return code
    except driver.Error as error:
        if error.diag.sqlstate in NOT_INSTALLED:
            raise Error(f"this database has no claims. Run: {program} install") from error
        parts = [each for each in (error.diag.message_primary, error.diag.message_hint) if each]
        raise Error(". ".join(parts) or str(error).strip()) from error


def main() -> int:
    parser = _Parser(prog="ticketd-claims", description=__doc__)
    parser.add_argument("--database", default=os.environ.get("DATABASE_URL", ""), metavar="URL",
                        help="the application's database [DATABASE_URL, or PGDATABASE and so on]")
    actions = parser.add_subparsers(dest="action", required=True)
    settle = actions.add_parser("settle", help="void the numbers of rollbacks; list doubtful ones")
    settle.add_argument("series", nargs="*", metavar="SERIES",
                        help="besides those of which the database has a claim")
    add_options_of_settle(settle)
    for name, text in (("keep", "confirm that documents have these doubtful numbers"),
                       ("void", "void these doubtful numbers")):
        decide = actions.add_parser(name, help=text)
        decide.add_argument("series", metavar="SERIES")
        decide.add_argument("numbers", nargs="+", metavar="NUMBER")
    actions.add_parser("install", help="create or update the schema ticketd in the database")
    actions.add_parser("sql", help="print the statements of `install`, for a migration")
    given = parser.parse_args()
    if re.search(r"postgres\S*://", str(getattr(given, "series", ""))):
        parser.error(MISPLACED_URL)
    if given.action == "sql":
        print(schema(), end="")
        return 0
    logging.basicConfig(format="%(message)s", level=logging.INFO)
    try:
        return _connect_and_run(given, parser.prog)
    except (Error, OSError, ValueError) as error:
        print(f"{parser.prog}: {error}", file=sys.stderr)
        return 2
