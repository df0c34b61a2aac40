#!/usr/bin/env python3
"""A small invoicing program. It keeps invoices in invoices.db, and gets numbers from ticketd.

  invoices.py init                        create the table, and declare the series
  invoices.py draft ORDER DATE CUSTOMER   save or change a draft
  invoices.py issue ORDER                 make the draft final, and give it a number
  invoices.py cancel ORDER                abandon an invoice that is not issued yet
  invoices.py job [DAYS]                  finish interrupted work; abandon drafts after DAYS [30]
  invoices.py export                      print the list for `ticketd series check`
  invoices.py restored                    print the list for `ticketd series resume`
"""
# One rule makes this safe: commit each decision first, then tell ticketd, then store its answer.
# Any process may die at any line, and any number of them may work on the same invoice.
#
#     decided here           confirmed by ticketd
#     draft --> final ------------> issued
#       |         |
#       +---------+--> abandoned -> void

import datetime
import json
import sqlite3
import sys
from typing import Any
from urllib.error import HTTPError

from take import explain, put

SERIES = "invoices"


def connect(path: str = "invoices.db") -> sqlite3.Connection:
    """Opens the database. Each statement commits at once, so no lock is held during a request."""
    return sqlite3.connect(path, isolation_level=None, timeout=60)


def init(sql: sqlite3.Connection) -> None:
    sql.execute("PRAGMA journal_mode = WAL")
    sql.execute("""CREATE TABLE IF NOT EXISTS invoices (
                     id       INTEGER PRIMARY KEY,  -- of the order
                     date     TEXT NOT NULL,
                     customer TEXT NOT NULL,
                     state    TEXT NOT NULL DEFAULT 'draft',
                     number   TEXT UNIQUE,
                     created  REAL NOT NULL DEFAULT (julianday()),
                     restores INTEGER NOT NULL DEFAULT 0)""")
    put("series", SERIES, format="INV-{period}-{number:5}")


def draft(sql: sqlite3.Connection, order: int, date: datetime.date, customer: str) -> None:
    """Saves a draft. It has no number, so it may still change."""
    sql.execute("""INSERT INTO invoices (id, date, customer) VALUES (?, ?, ?) ON CONFLICT (id)
                   DO UPDATE SET date = excluded.date, customer = excluded.customer
                   WHERE state = 'draft'""", (order, date.isoformat(), customer))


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
    while row := sql.execute("""SELECT state, date, restores FROM invoices WHERE id = ?
                                AND state IN ('final', 'abandoned')""", (order,)).fetchone():
        state, date, restores = row
        document = tell_ticketd(f"order-{order}", state, date)
        # If cancel() or restored() changed the row meanwhile, drop the answer and ask again.
        sql.execute("""UPDATE invoices SET state = ?, number = ?
                       WHERE id = ? AND state = ? AND restores = ?""",
                    (document["state"], document["text"], order, state, restores))


def tell_ticketd(reference: str, state: str, date: str) -> Any:
    """Returns ticketd's record of the reference, which is either issued or void."""
    if state == "abandoned":
        # A take may have succeeded or still be on its way, so void even without a stored number.
        return put("series", SERIES, "refs", reference, "void", reason="abandoned")
    try:
        # The year comes from the invoice, not from the clock, so a retry in January agrees.
        return put("series", SERIES, "refs", reference, period=date[:4])
    except HTTPError as error:
        if error.code != 410:
            raise
        return json.load(error)  # a void came first


def job(sql: sqlite3.Connection, days: float = 30) -> None:
    """Abandons old drafts, and finishes what other processes left. Run this every minute."""
    sql.execute("""UPDATE invoices SET state = 'abandoned'
                   WHERE state = 'draft' AND created <= julianday() - ?""", (days,))
    unfinished = sql.execute("SELECT id FROM invoices WHERE state IN ('final', 'abandoned')")
    for (order,) in unfinished.fetchall():
        finish(sql, order)


def export(sql: sqlite3.Connection, condition: str = "state = 'issued'") -> str:
    """Returns references and numbers as CSV."""
    rows = sql.execute(f"SELECT id, number FROM invoices WHERE {condition} ORDER BY number")
    return "reference,number\n" + "".join(f"order-{order},{number}\n" for order, number in rows)


def restored(sql: sqlite3.Connection) -> str:
    """Returns all stored numbers. Call this after ticketd was restored or recovered.

    A worker may still hold a number from the old cluster. The list lacks it, so another invoice may
    get it: raising `restores` keeps the worker from storing it. ticketd may also have lost voids,
    so the job must send them again."""
    sql.execute("""UPDATE invoices SET restores = restores + 1,
                   state = CASE state WHEN 'void' THEN 'abandoned' ELSE state END
                   WHERE state != 'issued'""")
    return export(sql, "number IS NOT NULL")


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
            job(sql, *map(float, days))
        case ["export"]:
            print(export(sql), end="")
        case ["restored"]:
            print(restored(sql), end="")
        case _:
            sys.exit(__doc__)


if __name__ == "__main__":
    try:
        main(connect())
    except (OSError, ValueError, sqlite3.Error) as failure:
        sys.exit(explain(failure))
