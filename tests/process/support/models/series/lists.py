"""Operations that list series, periods or registers."""

import re

from support.models import ANYTHING, DONE, Cli, Http, Matching, operation, page

from .all_series import NO_SERIES, AllSeries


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


class Lists(AllSeries):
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
