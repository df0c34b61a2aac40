"""The definition and the register of one series."""

import datetime
import math
import re
from collections import namedtuple

from support.models import now

PERIOD_LENGTHS = {"never": 0, "yearly": 4, "monthly": 7, "daily": 10}  # in characters of a date


def possible_restarts(template):
    """Returns the restarts with which no two numbers print alike, the rarest first."""
    parts = (re.search("{year}|{yy}", template), "{month}" in template, "{day}" in template)
    return tuple(PERIOD_LENGTHS)[:1 + sum(map(bool, parts))]


def default_restart(template):
    return "yearly" if possible_restarts(template)[-1] == "yearly" else "never"


def prints_date(template):
    return len(possible_restarts(template)) > 1


class Definition(namedtuple("Definition", "template start maximum restart dates")):
    """`template` is the format. In a declaration, a part that is omitted is None."""

    def applied_to(self, old):
        """Returns the definition that this declaration asks for, if the series has `old`."""
        if self.template not in (None, old.template):
            old = old._replace(restart=default_restart(self.template))
        return Definition(*(kept if new is None else new for kept, new in zip(old, self)))

    def period_kind(self):
        return "{period}" in self.template, self.restart


DEFAULTS = Definition("{number}", start=1, maximum=math.inf, restart="never", dates="any")


def counts(documents):
    """Returns how many numbers are in each state."""
    return {state: sum(each["state"] == state and each["number"] is not None for each in documents)
            for state in ("issued", "void", "lost")}


def without_none(**fields):
    return {name: value for name, value in fields.items() if value is not None}


class OneSeries:  # pylint: disable=too-many-instance-attributes
    def __init__(self, name, definition):
        self.name, self.definition = name, definition
        self.earlier = []  # the definition before each new format
        self.registers = {}  # a list of documents, by period
        self.documents = {}  # by reference
        self.closings = {}  # their JSON fields, by period. None stands for the whole series.
        self.newest = {}  # the document that a summary shows
        self.highest = None  # the highest number of any period, even if it was corrected
        self.is_paused = False
        self.closed_until = ""
        self.continued_empty = set()  # periods in which the other system had no numbers
        self.shuts_before = {}  # by continued period: the oldest period that it leaves open
        self.is_format_unused = False  # True from a new format until it prints a number

    def has_had(self, given):
        """Returns True if the declaration fits the definition, or an earlier one."""
        only_raises_maximum = (not given.template and
                               given.applied_to(self.definition).maximum > self.definition.maximum)
        return any(given.applied_to(each) == each
                   for each in [self.definition, *(() if only_raises_maximum else self.earlier)])

    def redefine(self, definition):
        if definition.restart != self.definition.restart:
            self.continued_empty.clear()
            self.shuts_before.clear()
        self.definition = definition
        if not self.has_issued() and not self.earlier:
            for period, (before,) in self.registers.items():
                before["text"] = self.text(period, int(before["number"]))

    def fits(self, period):
        if length := PERIOD_LENGTHS[self.definition.restart]:
            return len(period or "") == length  # the test has no other labels of these lengths
        return (period is not None) == ("{period}" in self.definition.template)

    def has_issued(self):
        return any(counts(self.documents.values()).values())

    def has_closed(self):
        return self.closings or self.closed_until

    def accepts_date(self, date):
        template = self.definition.template
        if date is None:
            return not prints_date(template) and self.definition.dates == "any"
        # The test's dates are in the past, or centuries ahead.
        return ("2000" if "{yy}" in template else "1900") <= date < "2100"

    def latest_date(self, period):
        return max((each.get("date", "") for each in self.registers.get(period, [])), default="")

    def closing(self, period):
        return self.closings.get(period) or self.closings.get(None, {})

    def has_ended(self, period):
        """Returns True if the period comes from dates, and all its days are closed."""
        length = PERIOD_LENGTHS[self.definition.restart]
        if not (length and period and self.closed_until):
            return False
        first_open = datetime.date.fromisoformat(self.closed_until) + datetime.timedelta(days=1)
        return period < str(first_open)[:length]

    def is_closed(self, period, date=None):
        return self.closing(period) or self.has_ended(period) or date and date <= self.closed_until

    def is_before_migration(self, period):
        if self.definition.restart == "never" or period in (*self.registers, *self.continued_empty):
            return False
        return period < max(self.shuts_before.values(), default="")

    def next_number(self, period):
        register = self.registers.get(period)
        return int(register[-1]["number"]) + 1 if register else self.definition.start

    def by_text(self):
        return {each["text"]: each for register in self.registers.values() for each in register}

    def nearly_full_periods(self):
        start, maximum = self.definition.start, self.definition.maximum
        return [period for period in sorted(self.registers) if not self.closing(period)
                and 10 * (self.next_number(period) - start) >= 9 * (maximum - start + 1)]

    def text(self, period, number, date=None):
        date = (date or period or "").ljust(10, "?")
        return self.definition.template.replace(":", ":0").format(
            period=period, number=number,
            year=date[:4], yy=date[2:4], month=date[5:7], day=date[8:])

    def document(self, user, state, period, number, **fields):
        text = None if number is None else self.text(period, number, fields.get("date"))
        return {"number": None if number is None else str(number), "text": text, "period": period,
                "reference": None, "time": now(), "user": user.name, "state": state,
                **without_none(**fields)}

    def issue(self, user, period, **fields):
        number = self.next_number(period)
        self.newest = self.document(user, "issued", period, number, **fields)
        self.documents[fields["reference"]] = self.newest
        self.registers.setdefault(period, []).append(self.newest)
        self.highest, self.is_format_unused = max(self.highest or 0, number), False
        return self.newest

    def continue_after(self, user, period, last, is_correction):
        """Records the last number of an earlier system, as an entry in the state "before"."""
        self.registers.pop(period, None)
        if period is None:
            self.highest = None
        elif is_correction and last < self.definition.start:
            self.shuts_before.pop(period, None)
        else:  # periods stay open from the oldest one in which ticketd has issued a number
            own = [each for each, lines in self.registers.items() if lines[-1]["state"] != "before"]
            self.shuts_before.setdefault(period, min([period, *own]))
        if last < self.definition.start:
            (self.continued_empty.discard if is_correction else self.continued_empty.add)(period)
            if self.newest.get("period") == period:
                self.newest = {}
            return
        self.registers[period] = [self.document(user, "before", period, last)]
        self.highest, self.is_format_unused = max(self.highest or 0, last), False
        if not self.newest or (period or "") >= (self.newest["period"] or ""):
            self.newest = self.registers[period][0]

    def summary(self):
        template, start, maximum, restart, dates = self.definition
        shows_restart = prints_date(template) and "{period}" not in template
        return {"name": self.name, "format": template, "start": str(start),
                "max": None if maximum == math.inf else str(maximum), "paused": self.is_paused,
                **counts(self.documents.values()), "last_text": self.newest.get("text"),
                **self.closings.get(None, {}),
                **without_none(restart=restart if shows_restart else None,
                               closed_until=self.closed_until or None,
                               dates=dates if dates == "ordered" else None,
                               earlier_formats=[each.template for each in self.earlier] or None)}

    def period_summary(self, period):
        register = self.registers[period]
        return {"period": period, "last": register[-1]["number"], "last_text": register[-1]["text"],
                **counts(register), **self.closing(period),
                **without_none(latest_date=self.latest_date(period) or None)}
