"""A model of series: the arguments of its operations, and the totals that a node must report."""

from support.models import NEEDS_ESCAPING, NOT_UTF8, Matching, Values, name_values, paging_values

from .administration import Administration
from .definitions import LONG_PREFIX, SHORT_PREFIX, Definitions
from .documents import Documents
from .lists import Lists
from .one_series import DEFAULTS, PERIOD_LENGTHS, OneSeries, counts, possible_restarts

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


class Series(Definitions, Documents, Administration, Lists):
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
