"""A model of series and their registers."""

# An operation has one argument for each of its fields.
# pylint: disable=too-many-arguments

import math
import re
from collections import namedtuple

from support.models import (ANYTHING, DONE, FORBIDDEN, INVALID, MISSING, NEEDS_ESCAPING, NOT_UTF8,
                            REPLAYED, Cli, Http, Matching, Outcome, Redis, Values, name_values, now,
                            operation, page, paging_values)

NO_SERIES = Outcome(404, redis_error="NOSERIES", label="refused")
CONFLICT = Outcome(409, redis_error="CONFLICT", label="refused")
VOID = Outcome(410, redis_error="VOID", label="refused")
OTHER_PERIOD = Outcome(422, redis_error="CONFLICT", label="refused")

Definition = namedtuple("Definition", "template start maximum")  # `template` is the format
DEFAULTS = Definition(template="{number}", start=1, maximum=math.inf)


def counts(documents):
    """Returns how many numbers are in each state."""
    return {state: sum(each["state"] == state and each["number"] is not None for each in documents)
            for state in ("issued", "void", "lost")}


class OneSeries:
    def __init__(self, name, definition):
        self.name, self.definition = name, definition
        self.registers = {}  # a list of documents, by period
        self.documents = {}  # by reference
        self.newest = {}  # the document that a summary shows
        self.highest_before = None  # the highest `last` of any period, even if it was corrected

    def fits(self, period):
        return (period is not None) == ("{period}" in self.definition.template)

    def has_issued(self):
        return any(counts(self.documents.values()).values())

    def next_number(self, period):
        register = self.registers.get(period)
        return int(register[-1]["number"]) + 1 if register else self.definition.start

    def document(self, user, state, period, number, reference=None):
        text = None if number is None else self.definition.template.replace(":", ":0").format(
            period=period, number=number)
        return {"number": None if number is None else str(number), "text": text, "period": period,
                "reference": reference, "time": now(), "user": user.name, "state": state}

    def continue_after(self, user, period, last):
        """Records the last number of an earlier system, as an entry in the state "before"."""
        self.registers.pop(period, None)
        if period is None:
            self.highest_before = None
        if last < self.definition.start:
            if self.newest.get("period") == period:
                self.newest = {}
            return
        self.registers[period] = [self.document(user, "before", period, last)]
        self.highest_before = max(self.highest_before or 0, last)
        if not self.newest or (period or "") >= (self.newest["period"] or ""):
            self.newest = self.registers[period][0]

    def summary(self):
        template, start, maximum = self.definition
        return {"name": self.name, "format": template, "start": str(start), "paused": False,
                "max": None if maximum == math.inf else str(maximum),
                **counts(self.documents.values()), "last_text": self.newest.get("text")}


class Series:
    def __init__(self):
        self.all = {}

    def argument_values(self, stem, chosen):
        """Prefers the definition and the periods that fit the chosen series."""
        series = self.all.get(chosen.get("name"))
        periods = (None, "2025", "2026", "\u00fc/".ljust(63, "p"))
        fitting_periods = tuple(filter(series.fits, periods) if series else ())
        template, start, _ = series.definition if series else (None, None, None)
        longest, invalid_texts = "x" * 255, ("x" * 256, NOT_UTF8)
        return {
            "name": name_values(stem), **paging_values(stem),
            "template": Values(
                valid=(template, template, None, "A{number}", "{period}/{number:3}",
                       "{period}-{number}".ljust(100, "f")),
                invalid=("A", "{number}".ljust(101, "f"), "{period}{number}{number}")),
            "start": Values(valid=(start, start, None, 0, 2), invalid=(-1, 2**63)),
            "maximum": Values(valid=(None, None, 2, 3, 4, 6), invalid=(-1, 2**63)),
            "reference": Values(valid=("a", "A", "b", "c", NEEDS_ESCAPING, longest),
                                invalid=("..", *invalid_texts)),
            "reason": Values(valid=("late", NEEDS_ESCAPING, longest), invalid=invalid_texts),
            "period": Values(valid=periods + 4 * fitting_periods,
                             invalid=("a b", "p" * 65, "..", "a\u200b")),
            "any_period": Values(valid=periods),
            "last": Values(valid=(0, 1, 2, 5), invalid=(-1, 2**63)),
            "instead_of": Values(valid=(None, None, 1, 2, 5), invalid=(-1,)),
            "number": Values(valid=(None, 0, 1, 2, 3), invalid=(-1,))}

    def totals(self):
        numbers = counts([each for series in self.all.values()
                          for each in series.documents.values()])
        return {"series": len(self.all), "series_paused": 0,
                **{f'series_numbers{{state="{state}"}}': numbers[state] for state in numbers}}

    def refusal(self, name, period):
        if name not in self.all:
            return NO_SERIES, {}
        return None if self.all[name].fits(period) else (INVALID, {})

    @staticmethod
    def permissions_to_change(series, wanted, is_explicit):
        """Returns the permissions that each allow the definition `wanted`."""
        old = series.definition
        only_raises_maximum = (wanted._replace(maximum=old.maximum) == old
                               and old.maximum < wanted.maximum < math.inf)
        allowing = ["advance"] if only_raises_maximum else []
        if series.has_issued() or not is_explicit:
            return allowing
        if series.highest_before is not None and (
                wanted.start != old.start or wanted.maximum < series.highest_before
                or ("{period}" in wanted.template) != ("{period}" in old.template)):
            return allowing
        return [*allowing, "take"]

    @operation(permission=None, operation_label="series_change", requests=[
        Http("PUT /series/{name}", form="format={template}&start={start}&max={maximum}",
             expect="json"),
        Cli("series create {name} [--format={template}] [--start={start}] [--max={maximum}]",
            expect="json")])
    def declare(self, user, name, template, start, maximum):
        if not (user.may("take", name) or user.may("advance", name)):
            return FORBIDDEN, {}
        series = self.all.get(name)
        given = (template, start, maximum)
        is_explicit = given != (None, None, None)
        kept = series.definition if series and is_explicit else DEFAULTS
        wanted = Definition(*(old if new is None else new for old, new in zip(kept, given)))
        if series and series.definition == wanted:
            return REPLAYED, {"json": series.summary(), "okay": "OK"}
        allowing = self.permissions_to_change(series, wanted, is_explicit) if series else ["take"]
        if not any(user.may(permission, name) for permission in allowing):
            return FORBIDDEN if allowing else CONFLICT, {}
        series = self.all.setdefault(name, OneSeries(name, wanted))
        series.definition = wanted
        if not series.has_issued():
            for period, (before,) in series.registers.items():
                before["text"] = series.document(user, "", period, int(before["number"]))["text"]
        return DONE, {"json": series.summary(), "okay": "OK"}

    @operation(permission="take", operation_label="series_change", requests=[
        Redis("SERIES.CREATE {name} [FORMAT {template}] [START {start}] [MAX {maximum}]",
              expect="okay"),
        Redis("SERIES.CREATE {name} [max {maximum}] [start {start}] [format {template}]",
              expect="okay")])
    def create(self, user, name, template, start, maximum):
        return self.declare(user, name, template, start, maximum)

    @operation(permission="take", operation_label="series_take", requests=[
        Http("PUT /series/{name}/refs/{reference}", form="period={period}",
             expect=("text", "json")),
        Redis("SERIES.TAKE {name} {reference} [PERIOD {period}]", expect="text"),
        Cli("series take {name} {reference} [--period={period}]", expect=("text", "json"))])
    def take(self, user, name, reference, period):
        if refusal := self.refusal(name, period):
            return refusal
        series = self.all[name]
        if known := series.documents.get(reference):
            if known["state"] == "void" or known["period"] != period:
                return (VOID if known["state"] == "void" else OTHER_PERIOD,
                        {"error_json": {**known, "error": ANYTHING}})
            return REPLAYED, {"text": known["text"], "json": known}
        number = series.next_number(period)
        if number > series.definition.maximum:
            return CONFLICT, {}
        series.newest = document = series.document(user, "issued", period, number, reference)
        series.documents[reference] = document
        series.registers.setdefault(period, []).append(document)
        return DONE, {"text": document["text"], "json": document}

    @operation(permission="take", operation_label="series_change", requests=[
        Http("PUT /series/{name}/refs/{reference}/void", form="reason={reason}", expect="json"),
        Redis("SERIES.VOID {name} {reference} {reason}", expect="text"),
        Redis("SERIES.VOID {name} {reference} REASON {reason}", expect="text"),
        Cli("series void {name} {reference} --reason={reason}", expect="json")])
    def void(self, user, name, reference, reason):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        document = series.documents.setdefault(reference,
                                               series.document(user, "", None, None, reference))
        outcome = REPLAYED if document["state"] == "void" else DONE
        if outcome == DONE:
            document.update(state="void", reason=reason, void_time=now(), void_user=user.name)
        return outcome, {"text": document["text"], "json": document}

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series/{name}/refs/{reference}", expect=("text", "json")),
        Redis("SERIES.GET {name} {reference}", expect="text"),
        Cli("series get {name} {reference}", expect=("text", "json"))])
    def look_up(self, _user, name, reference):
        if name not in self.all:
            return NO_SERIES, {}
        if not (document := self.all[name].documents.get(reference)):
            return MISSING, {"text": None}
        if document["state"] == "void":
            return VOID._replace(label="done"), {"error_json": {**document, "error": ANYTHING}}
        return DONE, {"text": document["text"], "json": document}

    @operation(permission="advance", operation_label="series_change", requests=[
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
        outcome = REPLAYED if last == (start - 1 if before is None else before) else DONE
        if outcome == DONE:
            minimum = series.next_number(period) if instead_of is None else start - 1
            if any(counts(register).values()) or instead_of not in (None, before) or not (
                    minimum <= last <= series.definition.maximum):
                return CONFLICT, {}
            series.continue_after(user, period, last)
        last_text = series.registers[period][-1]["text"] if period in series.registers else None
        return outcome, {"json": {**series.summary(), "last_text": last_text}}

    @operation(permission="delete", operation_label="series_change", requests=[
        Http("DELETE /series/{name}", expect="json"),
        Cli("series delete {name}", expect="line")])
    def delete(self, _user, name):
        if name not in self.all:
            return NO_SERIES, {}
        if self.all[name].has_issued():
            return CONFLICT, {}
        del self.all[name]
        return DONE, {"json": {"deleted": True}, "line": f"deleted {name}"}

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series/{name}/numbers?period={period}&after={number}&limit={limit}",
             expect=("json", "csv"))])
    def read_register(self, _user, name, period, number, limit):
        if refusal := self.refusal(name, period):
            return refusal
        rest = [each for each in self.all[name].registers.get(period, [])
                if number is None or int(each["number"]) > number]
        shown = rest[:limit]
        following = shown[-1]["number"] if len(shown) < len(rest) else None
        return DONE, {"json": {"numbers": shown, "next": following}, "csv": as_csv(shown)}

    @operation(permission="read", operation_label=None, requests=[
        Cli("series list {name} [--period={any_period}]", expect="json"),
        Cli("series list {name} [--period={any_period}] --csv", expect="csv")])
    def print_register(self, _user, name, any_period):
        if name not in self.all or any_period and not self.all[name].fits(any_period):
            return self.refusal(name, any_period)
        registers = self.all[name].registers
        shown = [each for period in ([any_period] if any_period else sorted(registers))
                 for each in registers.get(period, [])]
        return DONE, {"json": {"numbers": shown}, "csv": as_csv(shown)}

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series/{name}?after={any_period}&limit={limit}", expect="json"),
        Cli("series get {name}", expect="json")])
    def show(self, _user, name, any_period, limit):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        periods, following = page(filter(None, series.registers), None, any_period, limit)
        if None in series.registers and not any_period:
            periods = [None]
        lasts = {each: series.registers[each][-1] for each in periods}
        return DONE, {"json": {**series.summary(), "next": following, "periods": [
            {"period": each, "last": last["number"], "last_text": last["text"],
             **counts(series.registers[each])} for each, last in lasts.items()]}}

    @operation(permission="read", operation_label="series_read", requests=[
        Http("GET /series?prefix={prefix}&after={after}&limit={limit}", expect="json"),
        Cli("series list", expect="all_json")])
    def list(self, _user, prefix, after, limit):
        names, following = page(self.all, prefix, after, limit)
        return DONE, {
            "json": {"series": [self.all[name].summary() for name in names], "next": following},
            "all_json": {"series": [self.all[name].summary() for name in sorted(self.all)]}}


def as_csv(documents):
    """Matches a register in CSV, whatever its quotes and apostrophes."""
    columns = ("number", "text", "period", "state", "reference", "time", "user", "reason",
               "void_time", "void_user")
    rows = [list(columns)] + [
        [ANYTHING if column == "reason" and each["state"] == "before" else each.get(column) or ""
         for column in columns] for each in documents]
    return Matching(rows, lambda text: rows == [
        line.split(",") for line in re.sub("[\ufeff\"']", "", text).splitlines()])
