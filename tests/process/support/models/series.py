"""Series and their registers."""

# An operation has one argument for each of its fields.
# pylint: disable=too-many-arguments

import datetime
import math
import re
import time

from support.models import (DONE, FORBIDDEN, INVALID, MISSING, NOT_UTF8, ODD, REPLAYED, Learned,
                            Matching, Verdict, names_with, operation, page, paging)

NO_SERIES = Verdict(404, "NOSERIES", "refused")
CONFLICT = Verdict(409, "CONFLICT", "refused")
VOID = Verdict(410, "VOID", "refused")
OTHER_PERIOD = Verdict(422, "CONFLICT", "refused")
ANYTHING = Matching("anything", lambda _: True)


def now():
    """Returns the time of a request that is about to be sent."""
    earliest = time.time() - 1
    return Learned("now", lambda text: earliest <= datetime.datetime.fromisoformat(text).timestamp()
                   <= time.time())


def counts(documents):
    return {state: sum(each["state"] == state and each["number"] is not None for each in documents)
            for state in ("issued", "void", "lost")}


class OneSeries:
    def __init__(self, name, definition):
        self.name, self.definition = name, definition
        self.registers = {}  # by period
        self.documents = {}  # by reference
        self.newest = {}  # the document that a summary shows
        self.highest_before = None  # of all periods, even if it was corrected

    def fits(self, period):
        return (period is not None) == ("{period}" in self.definition[0])

    def has_issued(self):
        return any(counts(self.documents.values()).values())

    def next_number(self, period):
        register = self.registers.get(period)
        return int(register[-1]["number"]) + 1 if register else self.definition[1]

    def document(self, user, state, period, number, reference=None):
        text = None if number is None else self.definition[0].replace(":", ":0").format(
            period=period, number=number)
        return {"number": None if number is None else str(number), "text": text, "period": period,
                "reference": reference, "time": now(), "user": user.name, "state": state}

    def continue_after(self, user, period, last):
        self.registers.pop(period, None)
        if period is None:
            self.highest_before = None
        if last < self.definition[1]:
            if self.newest.get("period") == period:
                self.newest = {}
            return
        self.registers[period] = [self.document(user, "before", period, last)]
        self.highest_before = max(self.highest_before or 0, last)
        if not self.newest or (period or "") >= (self.newest["period"] or ""):
            self.newest = self.registers[period][0]

    def summary(self):
        form, start, most = self.definition
        return {"name": self.name, "format": form, "start": str(start), "paused": False,
                "max": None if most == math.inf else str(most), **counts(self.documents.values()),
                "last_text": self.newest.get("text")}


class Series:
    def __init__(self):
        self.all = {}

    def words(self, stem, drawn):
        """Returns the valid and the invalid values of each argument."""
        series = self.all.get(drawn.get("name"))
        periods = (None, "2025", "2026", "\u00fc/".ljust(63, "p"))
        form, start, _ = series.definition if series else (None, None, None)
        texts = ("x" * 256, NOT_UTF8)
        return {"name": names_with(stem), **paging(stem),
                "form": ((form, form, None, "A{number}", "{period}/{number:3}",
                          "{period}-{number}".ljust(100, "f")),
                         ("A", "{number}".ljust(101, "f"), "{period}{number}{number}")),
                "start": ((start, start, None, 0, 2), (-1, 2**63)),
                "most": ((None, None, 2, 3, 4, 6), (-1, 2**63)),
                "reference": (("a", "A", "b", "c", ODD, "x" * 255), ("..", *texts)),
                "reason": (("late", ODD, "x" * 255), texts),
                "period": (periods + 4 * tuple(filter(series.fits, periods) if series else ()),
                           ("a b", "p" * 65, "..", "a\u200b")),
                "label": (periods, ()), "last": ((0, 1, 2, 5), (-1, 2**63)),
                "wrong": ((None, None, 1, 2, 5), (-1,)), "number": ((None, 0, 1, 2, 3), (-1,))}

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
    def may_change(series, wanted, is_explicit):
        """Returns the permissions of which one allows the new definition."""
        form, start, most = series.definition
        raises = wanted[:2] == (form, start) and most < wanted[2] < math.inf
        allowing = ["advance"] if raises else []
        if series.has_issued() or not is_explicit:
            return allowing
        if series.highest_before is not None and (
                wanted[1] != start or ("{period}" in wanted[0]) != ("{period}" in form)
                or wanted[2] < series.highest_before):
            return allowing
        return [*allowing, "take"]

    @operation(None, "series_change", """
        PUT /series/{name} format={form} start={start} max={most} -> json
        series create {name} --format={form} --start={start} --max={most} -> json""")
    def declare(self, user, name, form, start, most):
        if not (user.may("take", name) or user.may("advance", name)):
            return FORBIDDEN, {}
        series = self.all.get(name)
        is_explicit = (form, start, most) != (None, None, None)
        kept = series.definition if series and is_explicit else ("{number}", 1, math.inf)
        wanted = tuple(old if new is None else new for old, new in zip(kept, (form, start, most)))
        if series and series.definition == wanted:
            return REPLAYED, {"json": series.summary(), "okay": "OK"}
        allowing = self.may_change(series, wanted, is_explicit) if series else ["take"]
        if not any(user.may(permission, name) for permission in allowing):
            return FORBIDDEN if allowing else CONFLICT, {}
        series = self.all.setdefault(name, OneSeries(name, wanted))
        series.definition = wanted
        if not series.has_issued():
            for period, (before,) in series.registers.items():
                before["text"] = series.document(user, "", period, int(before["number"]))["text"]
        return DONE, {"json": series.summary(), "okay": "OK"}

    @operation("take", "series_change", """
        SERIES.CREATE {name} FORMAT={form} START={start} MAX={most} -> okay
        SERIES.CREATE {name} max={most} start={start} format={form} -> okay""")
    def create(self, user, name, form, start, most):
        return self.declare(user, name, form, start, most)

    @operation("take", "series_take", """
        PUT /series/{name}/refs/{reference} period={period} -> text
        PUT /series/{name}/refs/{reference} period={period} -> json
        SERIES.TAKE {name} {reference} PERIOD={period} -> text
        series take {name} {reference} --period={period} -> text
        series take {name} {reference} --period={period} -> json""")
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
        if number > series.definition[2]:
            return CONFLICT, {}
        series.newest = document = series.document(user, "issued", period, number, reference)
        series.documents[reference] = document
        series.registers.setdefault(period, []).append(document)
        return DONE, {"text": document["text"], "json": document}

    @operation("take", "series_change", """
        PUT /series/{name}/refs/{reference}/void reason={reason} -> json
        SERIES.VOID {name} {reference} {reason} -> text
        SERIES.VOID {name} {reference} REASON={reason} -> text
        series void {name} {reference} --reason={reason} -> json""")
    def void(self, user, name, reference, reason):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        document = series.documents.setdefault(reference,
                                               series.document(user, "", None, None, reference))
        verdict = REPLAYED if document["state"] == "void" else DONE
        if verdict == DONE:
            document.update(state="void", reason=reason, void_time=now(), void_user=user.name)
        return verdict, {"text": document["text"], "json": document}

    @operation("read", "series_read", """
        GET /series/{name}/refs/{reference} -> text
        GET /series/{name}/refs/{reference} -> json
        SERIES.GET {name} {reference} -> text
        series get {name} {reference} -> text
        series get {name} {reference} -> json""")
    def look_up(self, _user, name, reference):
        if name not in self.all:
            return NO_SERIES, {}
        if not (document := self.all[name].documents.get(reference)):
            return MISSING, {"text": None}
        if document["state"] == "void":
            return VOID._replace(counted="done"), {"error_json": {**document, "error": ANYTHING}}
        return DONE, {"text": document["text"], "json": document}

    @operation("advance", "series_change", """
        PUT /series/{name}/periods/{period} last={last} instead_of={wrong} -> json
        series continue {name} {last} --period={period} --instead-of={wrong} -> json""")
    def continue_period(self, user, name, period, last, wrong):
        if refusal := self.refusal(name, period):
            return refusal
        series = self.all[name]
        start = series.definition[1]
        register = series.registers.get(period, [])
        is_continued = register and register[0]["state"] == "before"
        before = int(register[0]["number"]) if is_continued else None
        verdict = REPLAYED if last == (start - 1 if before is None else before) else DONE
        if verdict == DONE:
            least = series.next_number(period) if wrong is None else start - 1
            if any(counts(register).values()) or wrong not in (None, before) or not (
                    least <= last <= series.definition[2]):
                return CONFLICT, {}
            series.continue_after(user, period, last)
        last_text = series.registers[period][-1]["text"] if period in series.registers else None
        return verdict, {"json": {**series.summary(), "last_text": last_text}}

    @operation("delete", "series_change", """
        DELETE /series/{name} -> json
        series delete {name} -> line""")
    def delete(self, _user, name):
        if name not in self.all:
            return NO_SERIES, {}
        if self.all[name].has_issued():
            return CONFLICT, {}
        del self.all[name]
        return DONE, {"json": {"deleted": True}, "line": f"deleted {name}"}

    @operation("read", "series_read", """
        GET /series/{name}/numbers period={period} after={number} limit={limit} -> json
        GET /series/{name}/numbers period={period} after={number} limit={limit} -> csv""")
    def read_register(self, _user, name, period, number, limit):
        if refusal := self.refusal(name, period):
            return refusal
        rest = [each for each in self.all[name].registers.get(period, [])
                if number is None or int(each["number"]) > number]
        shown = rest[:limit]
        following = shown[-1]["number"] if len(shown) < len(rest) else None
        return DONE, {"json": {"numbers": shown, "next": following}, "csv": as_csv(shown)}

    @operation("read", None, """
        series list {name} --period={label} -> json
        series list {name} --period={label} --csv -> csv""")
    def print_register(self, _user, name, label):
        if name not in self.all or label and not self.all[name].fits(label):
            return self.refusal(name, label)
        registers = self.all[name].registers
        shown = [each for period in ([label] if label else sorted(registers))
                 for each in registers.get(period, [])]
        return DONE, {"json": {"numbers": shown}, "csv": as_csv(shown)}

    @operation("read", "series_read", """
        GET /series/{name} after={label} limit={limit} -> json
        series get {name} -> json""")
    def show(self, _user, name, label, limit):
        if not (series := self.all.get(name)):
            return NO_SERIES, {}
        labels, following = page(filter(None, series.registers), None, label, limit)
        if None in series.registers and not label:
            labels = [None]
        lasts = {each: series.registers[each][-1] for each in labels}
        return DONE, {"json": {**series.summary(), "next": following, "periods": [
            {"period": each, "last": last["number"], "last_text": last["text"],
             **counts(series.registers[each])} for each, last in lasts.items()]}}

    @operation("read", "series_read", """
        GET /series prefix={prefix} after={after} limit={limit} -> json
        series list -> all_json""")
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
