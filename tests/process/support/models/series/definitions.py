"""Operations that declare a series or change its format."""

# An operation has one argument for each of its fields.
# pylint: disable=too-many-arguments

import math

from support.models import DONE, FORBIDDEN, INVALID, REPLAYED, Cli, Http, Redis, operation

from .all_series import CONFLICT, NO_SERIES, AllSeries, defined
from .one_series import (DEFAULTS, Definition, OneSeries, default_restart, possible_restarts,
                         prints_date)

# Only one of these formats can print the texts of another: SHORT_PREFIX those of LONG_PREFIX.
SHORT_PREFIX, LONG_PREFIX = "A{number}", "A99{number}"


class Definitions(AllSeries):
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
        series.redefine(wanted)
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
