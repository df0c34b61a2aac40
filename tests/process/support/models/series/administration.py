"""Operations that pause, close, continue or delete a series."""

# An operation has one argument for each of its fields.
# pylint: disable=too-many-arguments

import hashlib

from support.models import (DONE, FORBIDDEN, INVALID, REPLAYED, Cli, Http, Matching, Redis, now,
                            operation)

from .all_series import CONFLICT, NO_SERIES, AllSeries, defined
from .lists import as_csv
from .one_series import counts


def closed_by(user):
    return {"closed": True, "close_time": now(), "close_user": user.name}


class Administration(AllSeries):
    def digest(self, name, period):
        """Matches the SHA-256 of a closed period's CSV, which must be right and never change."""
        def accepts(digest):
            text, register = self.download(name, period), self.all[name].registers[period]
            return (as_csv(register, register) == text
                    and self.closed_files.setdefault((name, period), text) == text
                    and hashlib.sha256(text.encode()).hexdigest() == digest)
        return Matching("the SHA-256 of the register", accepts)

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
