"""The job that settles numbers. It carries lines and voids between ticketd and claims.sql, which
decides. It may be killed at any point, and several may run at once."""

import contextlib
import dataclasses
import itertools
import json
import logging
from collections.abc import Container, Iterable
from typing import Any

from ticketd import _rows
from ticketd.client import PAGE_SIZE, Client, Document, Series
from ticketd.errors import Error, Refusal

WAIT_SECONDS = 600
IN_A_ROW = 5

log = logging.getLogger(__name__)


@dataclasses.dataclass
class Report:
    """What one run has done. Documents come with the name of their series."""

    voided: list[tuple[str, Document]] = dataclasses.field(default_factory=list)
    doubtful: list[tuple[str, Document]] = dataclasses.field(default_factory=list)
    # Numbers whose transaction is open, or whose draft may still be tried again.
    waiting: int = 0
    sign_of_restore: str | None = None
    refusals: list[str] = dataclasses.field(default_factory=list)
    # Unused numbers that ticketd will never void. Each is in `refusals` of only one run.
    refused: list[tuple[str, Document]] = dataclasses.field(default_factory=list)


class Job:
    """`connection` is one of psycopg, psycopg2 or Django. The job commits on it."""

    def __init__(self, connection: Any, client: Client) -> None:
        self._connection = connection
        self._client = client

    def settle(self, series: Iterable[str] = (), wait_seconds: float = WAIT_SECONDS,
               in_a_row: int | None = IN_A_ROW) -> Report:
        """Settles these series, and all in which the database has committed a claim."""
        if in_a_row is None:  # no count reaches NULL, so the job would void all lost numbers
            in_a_row = IN_A_ROW
        self._require_format_2()
        known = self._sql("""SELECT series FROM ticketd.claims WHERE series IS NOT NULL
                             UNION SELECT series FROM ticketd.progress""")
        names = sorted({*series, *(row[0] for row in known)})
        report = Report(refusals=self._read(names))
        judge = "SELECT ticketd.judge(make_interval(secs => %s), %s)"
        [(report.sign_of_restore,)] = self._sql(judge, wait_seconds, in_a_row)
        if report.sign_of_restore:
            log.error("The database may have been restored: %s. The job has stopped voiding the "
                      "numbers that were taken until now.", report.sign_of_restore)
            report.refusals = self._read(names)  # numbers that were settled may be lost too
            self._sql(judge, wait_seconds, in_a_row)
        else:
            self._sql("SELECT ticketd.remove_old_claims()")
        return self._carry_out(report)

    def keep(self, series: str, numbers: Iterable[str]) -> Report:
        """Records that documents have these doubtful numbers."""
        return self._decide(series, numbers, "used")

    def void(self, series: str, numbers: Iterable[str]) -> Report:
        """Voids these doubtful numbers."""
        return self._decide(series, numbers, "void")

    def _decide(self, series: str, numbers: Iterable[str], decision: str) -> Report:
        listed = [numbers] if isinstance(numbers, str) else list(numbers)  # "12" is not 1 and 2
        self._require_format_2()
        self._sql("SELECT ticketd.decide(%s, %s, %s)", series, listed, decision)
        return self._carry_out(Report(), {(series, number) for number in listed})

    def _require_format_2(self) -> None:
        if not self._sql("""SELECT 1 FROM pg_attribute
                            WHERE attrelid = to_regclass('ticketd.claims')
                              AND attname = 'is_refused'"""):
            raise Error("the claims of this database are missing or too old. "
                        "Run: ticketd-claims install")

    def _read(self, names: list[str]) -> list[str]:
        """Returns a message for each series that ticketd refuses to show."""
        refusals = []
        for name in names:
            try:
                while not self._read_series(self._client.series(name)):
                    log.debug("%s: another job has read it meanwhile", name)
            except Refusal as refusal:
                if refusal.retry:  # judge only what was read to its end
                    raise
                refusals.append(f"{name}: {refusal}")
        return refusals

    def _read_series(self, series: Series) -> bool:
        """Returns true if it has reached the end of each period."""
        progress = self._sql("""SELECT period, last_line::text, last_void,
                                       changed_on >= ticketd.first_kept_day()
                                FROM ticketd.progress
                                WHERE series = %s AND last_line IS NOT NULL""", series.name)
        periods = series.periods()
        last_lines = {}
        for period, last_line, last_void, is_recent in progress:
            last = last_lines[period] = json.loads(last_line)
            is_at_rest = not is_recent and periods.get(period) == last["number"]
            if not is_at_rest and _has_lost(series, last, last_void):
                log.warning("%s: the register was restored, so it is read again", series.name)
                self._sql("SELECT ticketd.rewind(%s)", series.name)
                last_lines.clear()
                break
        return all(self._read_period(series, period, last_lines.get(period))
                   for period, last_number in periods.items()
                   if last_lines.get(period, {}).get("number") != last_number)

    def _read_period(self, series: Series, period: str, previous: dict[str, Any] | None) -> bool:
        register = series.register(period, after=previous["number"] if previous else None)
        documents = (_line_of(each) for each in register if each.reference)
        pages = itertools.count(1)
        while lines := list(itertools.islice(documents, PAGE_SIZE)):
            [(is_recorded,)] = self._sql("SELECT ticketd.read_lines(%s, %s, %s, %s)", series.name,
                                         period, previous and json.dumps(previous),
                                         json.dumps(lines))
            if not is_recorded:
                return False
            previous = lines[-1]
            if next(pages) % 100 == 0:
                log.info("%s: read up to %s", series.name, previous["text"])
        return True

    def _carry_out(self, report: Report, asked: Container[tuple[str, str]] = ()) -> Report:
        """`asked` has the series and numbers that a person has just decided."""
        for name, reference, number, state, reason in self._sql("""
                SELECT unsettled.series, reference, number, state, ticketd.void_reason()
                FROM ticketd.unsettled LEFT JOIN ticketd.claims USING (reference)
                WHERE state IS DISTINCT FROM 'used' ORDER BY 1, period, place"""):
            if state is None:
                report.waiting += 1
                continue
            series = self._client.series(name)
            document = None
            try:
                document = series.lookup(reference)
                if document and document.state == "issued":
                    if state == "doubtful":
                        report.doubtful.append((name, document))
                        continue
                    report.voided.append(
                        (name, series.void(reference, reason, fingerprint=document.fingerprint)))
                self._sql("SELECT ticketd.finish(%s, %s)", reference, document is not None)
            except Refusal as refusal:
                if refusal.retry:
                    raise
                message = f"{name}: {number}: {refusal}"
                if document and refusal.status == 409:  # its period is closed
                    report.refused.append((name, document))
                    if not self._mark(reference) and (name, number) not in asked:
                        continue
                    message += ". Tell your auditor that it is unused, and `keep` it"
                report.refusals.append(message)
        return report

    def _mark(self, reference: str) -> bool:
        """Marks the claim as refused. Returns false if an earlier run has done that."""
        return bool(self._sql("""UPDATE ticketd.claims SET is_refused = true
                                 WHERE reference = %s AND is_refused IS NULL RETURNING 1""",
                              reference))

    def _sql(self, statement: str, *values: object) -> list[Any]:
        """Commits at once, because a void may be sent only after its decision is durable."""
        try:
            with self._connection.cursor() as cursor:
                cursor.execute(statement, values)
                rows = _rows.fetch(cursor) if cursor.description else []
        except Exception:
            with contextlib.suppress(Exception):
                self._connection.rollback()
            raise
        self._connection.commit()
        return rows


def _line_of(document: Document) -> dict[str, Any]:
    """Other applications' texts may have characters that the database cannot store."""
    return {"number": document.number, "text": document.text, "state": document.state,
            "time": document.time, "reference": ascii(document.reference)[1:-1],
            "reason": ascii(document.reason or "")[1:-1]}


def _has_lost(series: Series, line: dict[str, Any], void: str | None) -> bool:
    """A restore that loses any line or void loses the last one."""
    if void and (series.lookup(void) or Document()).state != "void":
        return True
    now = _line_of(series.lookup_number(line["text"]) or Document())
    return any(now[field] != line[field] for field in ("reference", "time"))
