#!/usr/bin/env python3
"""A small invoicing program. It keeps invoices in invoices.db, and gets numbers from ticketd.

  invoices.py init                        create the table and the series
  invoices.py draft ORDER DATE CUSTOMER   save or change a draft
  invoices.py issue ORDER                 make the draft final, and give it a number
  invoices.py cancel ORDER                abandon an invoice that is not issued yet
  invoices.py job [DAYS]                  finish interrupted work; abandon drafts after DAYS [30]
  invoices.py export                      print the list for `series check` and `resume`
  invoices.py restored                    after ticketd was restored: the same, but first make
                                          the workers drop the answers of the old cluster
  invoices.py enter ORDER DATE CUSTOMER REFERENCE
                                          after invoices.db was restored: enter a lost invoice
"""
# One rule makes this safe: commit each decision first, then tell ticketd, then store its answer.
# Any process may die at any line, and any number of them may work on the same invoice.
#
#     decided here           confirmed by ticketd
#     draft --> final ------------> issued
#       |         |
#       +---------+--> abandoned -> void

import datetime
import hashlib
import sqlite3
import sys
import uuid
from pathlib import Path

sys.path.append(str(Path(__file__).resolve().parents[1] / "clients/python"))  # if not installed
import ticketd.guard  # pylint: disable=wrong-import-position

SERIES = ticketd.Client().series("invoices")
REASON = "abandoned"  # of every void
OF_THE_SERIES = ("max-reached", "no-series", "register-behind", "series-closed")  # refusals


def connect(path: str = "invoices.db") -> sqlite3.Connection:
    """Opens the database. Each statement commits at once, so no lock is held during a request."""
    return sqlite3.connect(path, isolation_level=None, timeout=60)


def init(sql: sqlite3.Connection) -> None:
    sql.execute("PRAGMA journal_mode = WAL")
    sql.execute("""CREATE TABLE IF NOT EXISTS invoices (
                     id        INTEGER PRIMARY KEY,  -- of the order
                     reference TEXT NOT NULL UNIQUE,
                     date      TEXT NOT NULL,
                     customer  TEXT NOT NULL,
                     state     TEXT NOT NULL DEFAULT 'draft',
                     number    TEXT UNIQUE,
                     created   REAL NOT NULL DEFAULT (julianday()),
                     restores  INTEGER NOT NULL DEFAULT 0)""")
    ticketd.guard.install(sql.cursor(), "invoices")
    ticketd.Client().series(SERIES.name, format="INV-{year}-{number:5}").create()


def draft(sql: sqlite3.Connection, order: int, date: datetime.date, customer: str) -> None:
    """Saves a draft. It has no number, so all but its reference may still change.

    The reference is random, because ids repeat: in another service, and after a restore of this
    database. Two invoices with one reference would get the same number."""
    sql.execute("""INSERT INTO invoices (id, reference, date, customer) VALUES (?, ?, ?, ?)
                   ON CONFLICT (id) DO UPDATE SET date = excluded.date, customer = excluded.customer
                   WHERE state = 'draft'""", (order, str(uuid.uuid4()), str(date), customer))


def enter(sql: sqlite3.Connection, order: int, date: datetime.date, customer: str,
          reference: uuid.UUID) -> None:
    """Enters a lost invoice. With its old reference, date and customer, it gets its old number."""
    sql.execute("""INSERT INTO invoices (id, reference, date, customer, state)
                   VALUES (?, ?, ?, ?, 'final')""", (order, str(reference), str(date), customer))
    finish(sql, order)


def issue(sql: sqlite3.Connection, order: int) -> None:
    sql.execute("UPDATE invoices SET state = 'final' WHERE id = ? AND state = 'draft'", (order,))
    finish(sql, order)


def cancel(sql: sqlite3.Connection, order: int) -> None:
    """Abandons the invoice, unless it is issued: the customer may already have that one."""
    sql.execute("""UPDATE invoices SET state = 'abandoned'
                   WHERE id = ? AND state IN ('draft', 'final')""", (order,))
    finish(sql, order)


def finish(sql: sqlite3.Connection, order: int) -> None:
    """Takes the number of a final invoice, or voids an abandoned one, and stores the answer."""
    # ticketd refuses the take if it has not reached `highest`, our newest number up to the end of
    # the invoice's year. Numbers of five digits sort as text.
    query = """SELECT reference, state, date, customer, restores,
                      (SELECT ifnull(max(number), '') FROM invoices
                       WHERE date <= strftime('%Y-12-31', this.date)) AS highest
               FROM invoices AS this WHERE id = ? AND state IN ('final', 'abandoned')"""
    while row := sql.execute(query, (order,)).fetchone():
        reference, state, date, customer, restores, highest = row
        answer = tell_ticketd(reference, state, date, customer, highest)
        # If cancel() or restored() changed the row meanwhile, drop the answer and ask again.
        sql.execute("""UPDATE invoices SET state = ?, number = nullif(?, '')
                       WHERE id = ? AND state = ? AND restores = ?""",
                    (*answer, order, state, restores))


def fingerprint(reference: str, date: str, customer: str) -> str:
    """Includes the customer, because this program never corrects an invoice that has a number."""
    return hashlib.sha256(f"{reference} {date} {customer}".encode()).hexdigest()


def tell_ticketd(reference: str, state: str, date: str, customer: str,
                 highest: str = "") -> tuple[str, str]:
    """Returns the state and the number that ticketd has for the reference."""
    digest = fingerprint(reference, date, customer)
    if state == "abandoned":
        # A take may have succeeded or still be on its way, so void even without a stored number.
        return "void", SERIES.void(reference, REASON, fingerprint=digest, highest=highest).text
    try:
        # The date comes from the invoice, not from the clock, so a retry after midnight agrees.
        return "issued", SERIES.take(reference, date=date, fingerprint=digest, highest=highest).text
    except ticketd.errors.Void as void:  # a void came first
        if (document := void.details["document"])["reference"] != reference:
            raise
        return "void", document["text"]


def job(sql: sqlite3.Connection, days: float = 30) -> list[str]:
    """Abandons old drafts, and finishes what other processes left. Run this every minute.
    Returns a message for each invoice that was refused. The next run tries those again, but only
    prints a final refusal that it has returned before."""
    if not ticketd.guard.is_installed(sql.cursor(), "invoices"):
        print("warning: the table has no guard. Run: invoices.py init", file=sys.stderr)
    sql.execute("""UPDATE invoices SET state = 'abandoned'
                   WHERE state = 'draft' AND created <= julianday() - ?""", (days,))
    unfinished = sql.execute("SELECT id FROM invoices WHERE state IN ('final', 'abandoned')")
    refusals = []
    for (order,) in unfinished.fetchall():
        try:
            finish(sql, order)
        except ticketd.Refusal as refusal:
            if refusal.status in (502, 503, 504):  # each further invoice would wait as long
                raise
            if must_report(sql, order, refusal):
                refusals.append(f"order {order}: {refusal}")
            else:
                print(f"order {order} is still refused: {refusal}")
    return refusals


def must_report(sql: sqlite3.Connection, order: int, refusal: ticketd.Refusal) -> bool:
    """One invoice that waits for a person must not fail each run, which would hide other faults."""
    if refusal.retry or not refusal.is_from_cluster or refusal.name in OF_THE_SERIES:
        return True
    sql.execute("CREATE TABLE IF NOT EXISTS reported (refusal TEXT PRIMARY KEY)")
    return sql.execute("""INSERT OR IGNORE INTO reported SELECT reference || state || date || ?
                          FROM invoices WHERE id = ?""", (str(refusal.name), order)).rowcount > 0


def export(sql: sqlite3.Connection) -> str:
    """Returns the issued and the void invoices as CSV. No cell needs quotes.
    The fingerprints are computed again, so that `check` finds an invoice that was changed."""
    sql.create_function("fingerprint", 3, fingerprint)
    rows = sql.execute("""SELECT reference, ifnull(number, ''), state, iif(state = 'void', ?, ''),
                                 date, fingerprint(reference, date, customer)
                          FROM invoices WHERE state IN ('issued', 'void')""", (REASON,))
    header = "reference,number,state,reason,date,fingerprint\n"
    return header + "".join(",".join(row) + "\n" for row in rows)


def restored(sql: sqlite3.Connection) -> str:
    """Like export(), for use after ticketd was restored or recovered.

    A worker may still hold a number or a void from the old cluster. The list lacks it, so `resume`
    cannot bring it back: raising `restores` keeps the worker from storing it."""
    sql.execute("UPDATE invoices SET restores = restores + 1 WHERE state IN ('final', 'abandoned')")
    return export(sql)


def report(sql: sqlite3.Connection, order: int, expected: str) -> None:
    """Prints the state of the invoice. Exits with 1 unless it is the expected one."""
    row = sql.execute("SELECT state, number FROM invoices WHERE id = ?", (order,)).fetchone()
    state, number = row or ("unknown", None)
    line = f"order {order}: {state}" + (f", {number}" if number else "")
    if state != expected:
        sys.exit(line)
    print(line)


def main(sql: sqlite3.Connection) -> None:
    match sys.argv[1:]:
        case ["init"]:
            init(sql)
        case ["draft", order, date, customer]:
            draft(sql, int(order), datetime.date.fromisoformat(date), customer)
            report(sql, int(order), "draft")
        case ["issue", order]:
            issue(sql, int(order))
            report(sql, int(order), "issued")
        case ["cancel", order]:
            cancel(sql, int(order))
            report(sql, int(order), "void")
        case ["job", *days] if len(days) <= 1:
            if refusals := job(sql, *map(float, days)):
                sys.exit("\n".join(refusals))
        case ["export"]:
            print(export(sql), end="")
        case ["restored"]:
            print(restored(sql), end="")
        case ["enter", order, date, customer, reference]:
            enter(sql, int(order), datetime.date.fromisoformat(date), customer,
                  uuid.UUID(reference))
            report(sql, int(order), "issued")
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    try:
        main(connect())
    except (ticketd.Error, OSError, ValueError, sqlite3.Error) as failure:
        sys.exit(str(failure))
