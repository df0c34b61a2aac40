"""A model of series and their registers."""

# An operation has one argument for each of its fields.
# pylint: disable=too-many-arguments,too-many-public-methods,too-many-return-statements

import copy
import hashlib
import math
import re

from support.models import (ANYTHING, DONE, FORBIDDEN, INVALID, MISSING, NEEDS_ESCAPING, NOT_UTF8,
                            REPLAYED, Cli, Http, Matching, Outcome, Redis, Values,
                            name_values, now, operation, page, paging_values)
from support.models.one_series import (DEFAULTS, PERIOD_LENGTHS, Definition, OneSeries, counts,
                                       default_restart, possible_restarts, prints_date)

NO_SERIES = Outcome(404, redis_error="NOSERIES", label="refused")
NO_NUMBER = Outcome(404, redis_error="NONUMBER", label="refused")
CONFLICT = Outcome(409, redis_error="CONFLICT", label="refused")
VOID = Outcome(410, redis_error="VOID", label="refused")
OTHER_DOCUMENT = Outcome(422, redis_error="CONFLICT", label="refused")
PAUSED = Outcome(503, redis_error="PAUSED", label="not_done")

# Only one of these formats can print the texts of another: SHORT_PREFIX those of LONG_PREFIX.
SHORT_PREFIX, LONG_PREFIX = "A{number}", "A99{number}"
TEMPLATES = (SHORT_PREFIX, LONG_PREFIX, "{period}/{number:3}", "{period}-{number}".ljust(100, "f"),
             "Y{year}-{number}", "M{yy}{month}-{number:2}", "D{day}.{month}.{year}/{number}")
INVALID_TEMPLATES = ("A", "{number}".ljust(101, "f"), "{period}{number}{number}", "{week}-{number}")
DATES = Values(valid=(None, None, "1900-01-01", "2999-12-31", "2024-02-29", "2025-01-01",
                      "2025-01-01", "2025-01-31", "2025-02-01"),
               invalid=("", "2025-02-29", "1899-12-31", "2025-1-1", "2025-01", "2025-01-01T00:00"))


def restart_values(template):
    """Returns the values of `restart` in a declaration that has this format."""
    if template is None:
        return Values(valid=(None, None, None, "never", "yearly"), invalid=("weekly", ""))
    possible = () if "{period}" in template else possible_restarts(template)
    return Values(valid=possible if "{month}" in template else (None, None, *possible),
                  invalid=[each for each in PERIOD_LENGTHS if each not in possible])


def with_document(outcome, document):
    """Returns the prediction of a reply that is about a document."""
    return outcome, {"text": document["text"], "reference": document["reference"], "json": document,
                     "error_json": {**document, "error": ANYTHING}}


def closed_by(user):
    return {"closed": True, "close_time": now(), "close_user": user.name}


def defined(outcome, series):
    return outcome, {"json": series.summary(), "okay": "OK"}


class Series:
    def __init__(self, download):
        """`download` returns the CSV of a series' period from a node."""
        self.all, self.download = {}, download
        self.closed_files = {}  # by name and period
        self.behind = set()  # the names of series that have refused a take for its `highest`

    def digest(self, name, period):
        """Matches the SHA-256 of a closed period's CSV, which must be right and never change."""
        def accepts(digest):
            text, register = self.download(name, period), self.all[name].registers[period]
            return (as_csv(register, register) == text
                    and self.closed_files.setdefault((name, period), text) == text
                    and hashlib.sha256(text.encode()).hexdigest() == digest)
        return Matching("the SHA-256 of the register", accepts)

    def argument_values(self, stem, chosen):
        """Prefers the definition, the periods and the numbers that fit the chosen series."""
        series = self.all.get(chosen.get("name")) or OneSeries(None, DEFAULTS)
        periods = (None, "2024", "2025", "2025-01", "2025-01-31", "\u00fc/".ljust(63, "p"))
        fitting_periods = tuple(filter(series.fits, periods))
        templates = tuple(each.template for each in (series.definition, *series.earlier))
        start, period = series.definition.start, chosen.get("period")
        last, unused = max(series.next_number(period) - 1, 0), f"r{len(series.documents)}"
        next_texts = [series.text(each, series.next_number(each), lines[-1].get("date"))
                      for each, lines in series.registers.items()]
        longest, invalid_texts = "x" * 255, ("x" * 256, NOT_UTF8)
        return {
            "name": name_values(stem), **paging_values(stem),
            "template": Values(valid=(None, *templates, *TEMPLATES), invalid=INVALID_TEMPLATES),
            "new_template": Values(valid=TEMPLATES, invalid=INVALID_TEMPLATES),
            "start": Values(valid=(start, start, None, 0, 2), invalid=(-1, 2**63)),
            "maximum": Values(valid=(None, None, None, 2, 3, 4, 6), invalid=(-1, 2**63)),
            "restart": restart_values(chosen.get("template")),
            "kept_restart": restart_values(None),
            "dates": Values(valid=(None, None, "any", "ordered"), invalid=("sorted", "")),
            "reference": Values(valid=("a", "A", NEEDS_ESCAPING, longest, *4 * [unused]),
                                invalid=("..", *invalid_texts)),
            "reference2": Values(valid=("a", unused, *3 * [f"{unused}b"]), invalid=invalid_texts),
            "date2": DATES._replace(valid=(*DATES.valid, *9 * [chosen.get("date")])),
            "reason": Values(valid=("late", NEEDS_ESCAPING, longest), invalid=invalid_texts),
            "date": DATES, "until": DATES._replace(valid=tuple(filter(None, DATES.valid))),
            "highest": Values(valid=(*4 * [None], "", *list(series.by_text())[-4:], "?",
                                     *next_texts[:1]), invalid=invalid_texts),
            "fingerprint": Values(valid=(None, None, None, "9f2c", "9F2C", "e" * 128,
                                         NEEDS_ESCAPING), invalid=("", "e" * 129, NOT_UTF8)),
            "period": Values(valid=periods + 6 * fitting_periods + 6 * tuple(series.registers),
                             invalid=("a b", "p" * 65, "..", "a\u200b")),
            "label": Values(valid=periods + 12 * (fitting_periods if "{period}" in templates[0]
                                                  else (None,)), invalid=("a b", "p" * 65, "..")),
            "any_period": Values(valid=periods),
            "last": Values(valid=(0, 1, 2, 5), invalid=(-1, 2**63)),
            "closing_last": Values(valid=(last, last, last + 1, last if period else None),
                                   invalid=(-1, 2**63)),
            "instead_of": Values(valid=(None, None, None, 0, 1, 2, 5), invalid=(-1,)),
            "number": Values(valid=(None, 0, 1, 2, 3), invalid=(-1,)),
            "text": Values(valid=("A77", *series.by_text(), *series.by_text()),
                           invalid=invalid_texts)}

    def totals(self):
        numbers = counts([each for series in self.all.values()
                          for each in series.documents.values()])
        return {"series": len(self.all),
                "series_paused": sum(series.is_paused for series in self.all.values()),
                **{f'series_numbers{{state="{state}"}}': numbers[state] for state in numbers}}

    def nearly_full_count(self):
        """After a restart or a new max, a series may warn only about its current period."""
        full = [series for series in self.all.values() if series.nearly_full_periods()]
        least = sum(series.fits(None) for series in full)
        return Matching(f"{least} to {len(full)}", lambda count: least <= count <= len(full))

    def names_behind(self):
        """A node may forget names when it restarts, and lists at most ten."""
        return Matching(f"some of {self.behind}", self.behind.issuperset)

    def refusal(self, name, period):
        if name not in self.all:
            return NO_SERIES, {}
        return None if self.all[name].fits(period) else (INVALID, {})

    # --- Definitions ------------------------------------------------------------------------------

    @staticmethod
    def permissions_to_change(series, wanted, is_explicit):
        """Returns the permissions that each allow the definition `wanted`."""
        old = series.definition
        only_raises_maximum = (wanted._replace(maximum=old.maximum) == old
                               and old.maximum < wanted.maximum < math.inf)
        allowing = ["advance"] if only_raises_maximum else []
        if series.has_issued() or series.earlier or series.has_closed() or not is_explicit:
            return allowing
        if series.highest is not None and (
                wanted.start != old.start or wanted.maximum < series.highest
                or wanted.period_kind() != old.period_kind()):
            return allowing
        return [*allowing, "take"]

    @operation(permission=None, operation_label="series_change", weight=2, requests=[
        Http("PUT /series/{name}", expect="json",
             form="format={template}&start={start}&max={maximum}&restart={restart}&dates={dates}"),
        Cli("series create {name} [--format={template}] [--start={start}] [--max={maximum}] "
            "[--restart={restart}] [--dates={dates}]", expect="json")])
    def declare(self, user, name, template, start, maximum, restart, dates):
        if not (user.may("take", name) or user.may("advance", name)):
            return FORBIDDEN, {}
        series = self.all.get(name)
        given = Definition(template, start, maximum, restart, dates)
        if not (is_explicit := set(given) != {None}):
            given = DEFAULTS._replace(dates=None)
        wanted = given.applied_to(series.definition if series else DEFAULTS)
        if series and series.has_had(given):
            return defined(REPLAYED, series)
        if wanted.restart not in possible_restarts(wanted.template):
            return INVALID, {}
        allowing = self.permissions_to_change(series, wanted, is_explicit) if series else ["take"]
        if not any(user.may(permission, name) for permission in allowing):
            return FORBIDDEN if allowing else CONFLICT, {}
        series = self.all.setdefault(name, OneSeries(name, wanted))
        if wanted.restart != series.definition.restart:
            series.continued_empty.clear()
            series.shuts_before.clear()
        series.definition = wanted
        if not series.has_issued() and not series.earlier:
            for period, (before,) in series.registers.items():
                before["text"] = series.text(period, int(before["number"]))
        return defined(DONE, series)

    @operation(permission="take", operation_label="series_change", requests=[
        Redis("SERIES.CREATE {name} [FORMAT {template}] [START {start}] [MAX {maximum}] "
              "[RESTART {restart}] [DATES {dates}]", expect="okay"),
        Redis("SERIES.CREATE {name} [dates {dates}] [restart {restart}] [max {maximum}] "
              "[start {start}] [format {template}]", expect="okay")])
    def create(self, user, name, template, start, maximum, restart, dates):
        return self.declare(user, name, template, start, maximum, restart, dates)

    @operation(permission="advance", operation_label="series_change", weight=3, requests=[
        Http("PUT /series/{name}/format", expect="json",
             form="format={new_template}&max={maximum}&restart={kept_restart}"),
        Redis("SERIES.REFORMAT {name} FORMAT {new_template} [MAX {maximum}] "
              "[RESTART {kept_restart}]", expect="okay"),
        Cli("series reformat {name} --format={new_template} [--max={maximum}] "
            "[--restart={kept_restart}]", expect="json")])
    def reformat(self, _user, name, new_template, maximum, kept_restart):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        old = series.definition
        wanted = old._replace(template=new_template, maximum=maximum or old.maximum,
                              restart=kept_restart or old.restart)
        if wanted == old:
            return defined(REPLAYED, series)
        keeps_periods = (wanted.period_kind() == old.period_kind()
                         and wanted.restart in possible_restarts(new_template))
        adds_year = default_restart(new_template) == "yearly" and not prints_date(old.template)
        may_collide = series.highest is not None and new_template == SHORT_PREFIX
        is_dropped = may_collide and series.is_format_unused and old.template == LONG_PREFIX
        earlier = series.earlier + ([] if is_dropped else [old])
        repeats_texts = may_collide and any(each.template == LONG_PREFIX for each in earlier)
        if any((series.closing(None), not keeps_periods, adds_year and not kept_restart,
                repeats_texts, wanted.maximum < (series.highest or 0))):
            return CONFLICT, {}
        series.earlier, series.definition, series.is_format_unused = earlier, wanted, True
        return defined(DONE, series)

    # --- Documents --------------------------------------------------------------------------------

    @staticmethod
    def repeat_take(known, period, date, fingerprint):
        if known.get("fingerprint", fingerprint) != fingerprint or (
                date and known.get("date", date) != date):
            return with_document(OTHER_DOCUMENT, known)
        if known["state"] == "void":
            return with_document(VOID, known)
        return with_document(REPLAYED if period in (None, known["period"]) else OTHER_DOCUMENT,
                             known)

    @operation(permission="take", operation_label="series_take", weight=5, requests=[
        Http("PUT /series/{name}/refs/{reference}", expect=("text", "json"),
             form="period={label}&date={date}&fingerprint={fingerprint}&highest={highest}"),
        Redis("SERIES.TAKE {name} {reference} [PERIOD {label}] [DATE {date}] "
              "[FINGERPRINT {fingerprint}] [HIGHEST {highest}]", expect="text"),
        Cli("series take {name} {reference} [--period={label}] [--date={date}] "
            "[--fingerprint={fingerprint}]", expect=("text", "json"))])
    def take(self, user, name, reference, label, date, fingerprint, highest):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        definition = series.definition
        if (label is not None) != ("{period}" in definition.template):
            return INVALID, {}
        period = label or (date or "")[:PERIOD_LENGTHS[definition.restart]] or None
        if known := series.documents.get(reference):
            return self.repeat_take(known, period, date, fingerprint)
        if not series.accepts_date(date):
            return INVALID, {}
        if series.is_closed(period, date) or series.is_paused:
            return CONFLICT if series.is_closed(period, date) else PAUSED, {}
        if highest and highest not in series.by_text():
            self.behind.add(name)
            return CONFLICT, {}
        is_too_early = definition.dates == "ordered" and date < series.latest_date(period)
        if (is_too_early or series.is_before_migration(period)
                or series.next_number(period) > definition.maximum):
            return CONFLICT, {}
        return with_document(DONE, series.issue(user, period, reference=reference, date=date,
                                                fingerprint=fingerprint))

    @operation(permission="take", operation_label="series_batch", weight=3, requests=[
        Http("POST /series/{name}/takes", expect="json",
             json='{"takes": [{"reference": "{reference}", "period": "{label}", "date": "{date}", '
                  '"fingerprint": "{fingerprint}"}, {"reference": "{reference2}", '
                  '"period": "{label}", "date": "{date2}"}], "highest": "{highest}"}'),
        Redis("SERIES.MTAKE {name} [HIGHEST {highest}] REF {reference} [PERIOD {label}] "
              "[DATE {date}] [FINGERPRINT {fingerprint}] REF {reference2} [DATE {date2}] "
              "[PERIOD {label}]", expect="texts")])
    def take_two(self, user, name, reference, label, date, fingerprint, reference2, date2, highest):
        before = copy.deepcopy(self.all.get(name))
        outcome, first = self.take(user, name, reference, label, date, fingerprint, highest)
        if outcome not in (DONE, REPLAYED):
            return outcome, {}
        outcome2, second = self.take(user, name, reference2, label, date2, None, highest)
        if outcome == DONE and reference == reference2 and (date != date2 or fingerprint):
            outcome2 = INVALID
        if outcome2 not in (DONE, REPLAYED):
            self.all[name] = before
            return outcome2, {}
        return (DONE if DONE in (outcome, outcome2) else REPLAYED,
                {"json": {"numbers": [first["text"], second["text"]]},
                 "texts": [first["text"], second["text"]]})

    @staticmethod
    def void_document(user, series, document, reason):
        if document["state"] == "void":
            return with_document(REPLAYED, document)
        if document["state"] == "before" or document["text"] and series.is_closed(
                document["period"], document.get("date")):
            return CONFLICT, {}
        document.update(state="void", reason=reason, void_time=now(), void_user=user.name)
        return with_document(DONE, document)

    @operation(permission="take", operation_label="series_change", requests=[
        Http("PUT /series/{name}/refs/{reference}/void", expect="json",
             form="reason={reason}&fingerprint={fingerprint}"),
        Redis("SERIES.VOID {name} {reference} {reason} [FINGERPRINT {fingerprint}]", expect="text"),
        Redis("SERIES.VOID {name} {reference} [FINGERPRINT {fingerprint}] REASON {reason}",
              expect="text"),
        Cli("series void {name} {reference} --reason={reason} [--fingerprint={fingerprint}]",
            expect="json")])
    def void(self, user, name, reference, reason, fingerprint):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        document = series.documents.setdefault(
            reference, series.document(user, "", None, None, reference=reference))
        if document.get("fingerprint", fingerprint) != fingerprint:
            return with_document(OTHER_DOCUMENT, document)
        return self.void_document(user, series, document, reason)

    @operation(permission="take", operation_label="series_change", requests=[
        Http("PUT /series/{name}/numbers/{text}/void", form="reason={reason}", expect="json"),
        Redis("SERIES.VOIDNUMBER {name} {text} {reason}", expect="text"),
        Cli("series void {name} --number={text} --reason={reason}", expect="json")])
    def void_number(self, user, name, text, reason):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        if not (document := series.by_text().get(text)):
            return NO_NUMBER, {}
        return self.void_document(user, series, document, reason)

    @staticmethod
    def found(document):
        if not document:
            return MISSING, {"text": None, "reference": None}
        return with_document(VOID._replace(label="done") if document["state"] == "void" else DONE,
                             document)

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series/{name}/refs/{reference}", expect=("text", "json")),
        Redis("SERIES.GET {name} {reference}", expect="text"),
        Cli("series get {name} {reference}", expect=("text", "json"))])
    def look_up(self, _user, name, reference):
        series = self.all.get(name)
        return self.found(series.documents.get(reference)) if series else (NO_SERIES, {})

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series/{name}/numbers/{text}", expect="json"),
        Redis("SERIES.GETNUMBER {name} {text}", expect="reference"),
        Cli("series get {name} --number={text}", expect="json")])
    def look_up_number(self, _user, name, text):
        series = self.all.get(name)
        return self.found(series.by_text().get(text)) if series else (NO_SERIES, {})

    # --- What administrators do -------------------------------------------------------------------

    def set_pause(self, name, is_paused):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        outcome = REPLAYED if series.is_paused == is_paused else DONE
        series.is_paused = is_paused
        line = Matching("a line", lambda text: ("paused" in text) == is_paused)
        return outcome, {"json": series.summary(), "okay": "OK", "line": line}

    @operation(permission="advance", operation_label="series_change", weight=0.4, requests=[
        Http("PUT /series/{name}/pause", expect="json"),
        Redis("SERIES.PAUSE {name}", expect="okay"),
        Cli("series pause {name}", expect="json")])
    def pause(self, _user, name):
        return self.set_pause(name, True)

    @operation(permission="advance", operation_label="series_change", requests=[
        Http("DELETE /series/{name}/pause", expect="json"),
        Redis("SERIES.RESUME {name}", expect="okay"),
        Cli("series resume {name}", expect="line")])
    def resume(self, _user, name):
        return self.set_pause(name, False)

    @operation(permission="advance", operation_label="series_change", weight=2, requests=[
        Http("PUT /series/{name}/periods/{period}/close", form="last={closing_last}",
             expect="json"),
        Http("PUT /series/{name}/close", form="last={closing_last}", expect="json"),
        Redis("SERIES.CLOSE {name} [PERIOD {period}] [LAST {closing_last}]", expect="okay")])
    def close(self, user, name, period, closing_last):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        if series.fits(period) == (closing_last is None):
            return INVALID, {}
        if closing_last is not None and (period not in series.registers
                                         or closing_last != series.next_number(period) - 1):
            return CONFLICT, {}
        outcome = REPLAYED if series.closing(period) else DONE
        if outcome == DONE:
            series.closings[period] = closed_by(user)
        closed = series.period_summary(period) if period else series.summary()
        return outcome, {"json": closed, "okay": "OK"}

    @operation(permission="advance", operation_label="series_change", weight=0.6, requests=[
        Http("PUT /series/{name}/close", form="until={until}", expect="json"),
        Redis("SERIES.CLOSE {name} UNTIL {until}", expect="okay")])
    def close_until(self, user, name, until):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        if until <= series.closed_until:
            return defined(REPLAYED, series)
        if series.closing(None) or until > "2100":
            return CONFLICT if series.closing(None) else INVALID, {}
        series.closed_until = until
        for period in filter(series.has_ended, series.registers):
            series.closings.setdefault(period, closed_by(user))
        return defined(DONE, series)

    @operation(permission="read", operation_label=None, weight=3, requests=[
        Cli("series close {name} [--period={period}] [--last={closing_last}] --yes",
            expect="json")])
    def close_and_print_digests(self, user, name, period, closing_last):
        series = self.all.get(name)
        is_sent = series and (period or series.fits(None) == (closing_last is not None))
        if is_sent and not user.may("advance", name):
            return FORBIDDEN, {}
        outcome, replies = self.close(user, name, period, closing_last)
        return outcome, replies and {"json": {"periods": [
            {**series.period_summary(each), "sha256": self.digest(name, each)}
            for each in ([period] if period else sorted(series.registers))]}}

    @operation(permission="advance", operation_label="series_change", weight=3, requests=[
        Http("PUT /series/{name}/periods/{period}", form="last={last}&instead_of={instead_of}",
             expect="json"),
        Cli("series continue {name} {last} [--period={period}] [--instead-of={instead_of}]",
            expect="json")])
    def continue_period(self, user, name, period, last, instead_of):
        if refusal := self.refusal(name, period):
            return refusal
        series = self.all[name]
        start = series.definition.start
        register = series.registers.get(period, [])
        is_continued = register and register[0]["state"] == "before"
        before = int(register[0]["number"]) if is_continued else None
        # The test's `start` is at most 2, so each lower number says that the period had none.
        is_repeated = last < start if before is None else last == before
        if not register and series.definition.restart != "never":
            before = 0 if period in series.continued_empty else None
            is_repeated = is_repeated and (before is None) != (instead_of is None)
        if not is_repeated:
            minimum = series.next_number(period) if register and instead_of is None else 0
            if (any(counts(register).values()) or instead_of not in (None, before)
                    or series.is_closed(period)
                    or not minimum <= last <= series.definition.maximum):
                return CONFLICT, {}
            series.continue_after(user, period, last, is_correction=instead_of is not None)
        last_text = series.registers[period][-1]["text"] if period in series.registers else None
        return (REPLAYED if is_repeated else DONE,
                {"json": {**series.summary(), "last_text": last_text}})

    @operation(permission="delete", operation_label="series_change", requests=[
        Http("DELETE /series/{name}", expect="json"),
        Cli("series delete {name}", expect="line")])
    def delete(self, _user, name):
        if name not in self.all:
            return NO_SERIES, {}
        if self.all[name].has_issued() or self.all[name].has_closed():
            return CONFLICT, {}
        del self.all[name]
        return DONE, {"json": {"deleted": True}, "line": f"deleted {name}"}

    # --- Lists ------------------------------------------------------------------------------------

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series/{name}/numbers?period={period}&after={number}&limit={limit}",
             expect=("json", "csv"))])
    def read_register(self, _user, name, period, number, limit):
        if refusal := self.refusal(name, period):
            return refusal
        register = self.all[name].registers.get(period, [])
        rest = [each for each in register if number is None or int(each["number"]) > number]
        shown = rest[:limit]
        following = shown[-1]["number"] if len(shown) < len(rest) else None
        return DONE, {"json": {"numbers": shown, "next": following}, "csv": as_csv(shown, register)}

    @operation(permission="read", operation_label=None, requests=[
        Cli("series list {name} [--period={any_period}]", expect="json"),
        Cli("series list {name} [--period={any_period}] --csv", expect="csv")])
    def print_register(self, _user, name, any_period):
        if name not in self.all or any_period and not self.all[name].fits(any_period):
            return self.refusal(name, any_period)
        registers = self.all[name].registers
        shown = [each for period in ([any_period] if any_period else sorted(registers))
                 for each in registers.get(period, [])]
        return DONE, {"json": {"numbers": shown}, "csv": as_csv(shown, shown)}

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series/{name}?after={any_period}&limit={limit}", expect="json"),
        Cli("series get {name}", expect="json")])
    def show(self, _user, name, any_period, limit):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        periods, following = page(filter(None, series.registers), None, any_period, limit)
        if None in series.registers and not any_period:
            periods = [None]
        return DONE, {"json": {**series.summary(), "next": following,
                               "periods": [series.period_summary(each) for each in periods]}}

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series?prefix={prefix}&after={after}&limit={limit}", expect="json"),
        Cli("series list", expect="all_json")])
    def list(self, _user, prefix, after, limit):
        names, following = page(self.all, prefix, after, limit)
        return DONE, {
            "json": {"series": [self.all[name].summary() for name in names], "next": following},
            "all_json": {"series": [self.all[name].summary() for name in sorted(self.all)]}}


def as_csv(documents, register):
    """Matches these documents of a register in CSV, whatever its quotes and apostrophes."""
    columns = ("number", "text", "period", "state", "reference", "time", "user", "reason",
               "void_time", "void_user")
    if any("date" in each or "fingerprint" in each for each in register):
        columns += ("date", "fingerprint")
    rows = [list(columns)] + [
        [ANYTHING if column == "reason" and each["state"] == "before" else each.get(column) or ""
         for column in columns] for each in documents]
    return Matching(rows, lambda text: rows == [
        line.split(",") for line in re.sub("[\ufeff\"']", "", text).splitlines()])
