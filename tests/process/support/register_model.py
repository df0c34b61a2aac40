"""Predicts `ticketd series check` and `ticketd series resume`, by the rules in the manual.

A series' register is ticketd's record of the numbers that it gave to references."""

from collections import namedtuple
from dataclasses import dataclass, field

Number = namedtuple("Number", "period value")
Line = namedtuple("Line", "number reference")  # a line of the list; its reference may be empty
# `time_s` is set for the differences that --ignore-last hides while they are recent.
Difference = namedtuple("Difference", "kind number time_s", defaults=(None,))

FORMAT = "N{period}-{number}"


def formatted(number):
    return FORMAT.format(period=number.period, number=number.value)


@dataclass
class Entry:
    reference: str  # empty if the number is lost
    taken_s: int
    voided_s: int = None

    @property
    def state(self):
        return "lost" if not self.reference else "issued" if self.voided_s is None else "void"


@dataclass
class DocumentList:
    lines: list
    has_state_column: bool = False
    voids: frozenset = frozenset()  # the lines whose state is void
    repeated: Line = None  # a line that the file has twice

    def lines_in_file(self):
        return self.lines + ([self.repeated] if self.repeated else [])


@dataclass
class Register:
    name: str
    start: int
    periods: list
    # By period: the last number that another system issued before ticketd continued the period.
    continued_after: dict = field(default_factory=dict)
    entries: dict = field(default_factory=dict)  # by Number
    is_paused: bool = False

    def first(self, period):
        return self.continued_after.get(period, self.start - 1) + 1

    def next(self, period):
        return self.first(period) + sum(number.period == period for number in self.entries)

    def predates_ticketd(self, number):
        return number.value < self.first(number.period)

    def state(self, number):
        return self.entries[number].state if number in self.entries else None

    def rows(self):
        """Returns the number, the state and the reference in each row of `ticketd series list`."""
        rows = [(Number(*last), "before", "") for last in self.continued_after.items()]
        rows += [(number, entry.state, entry.reference) for number, entry in self.entries.items()]
        return [(formatted(number), state, reference) for number, state, reference in sorted(rows)]

    def unlisted(self, documents, state):
        """Returns the numbers in this state that no document has."""
        used = {line.number for line in documents.lines}
        return [each for each in self.entries if self.state(each) == state and each not in used]

    def differences(self, documents):
        """Yields what `check` finds."""
        for line in documents.lines:
            number, entry = line.number, self.entries.get(line.number)
            if self.predates_ticketd(number):
                continue
            if line == documents.repeated:
                yield Difference("listed twice", number)
            has_named_twin = not line.reference and any(other.number == number and other.reference
                                                        for other in documents.lines)
            if has_named_twin:
                yield Difference("listed twice", number)
            if entry and not line.reference and (has_named_twin or entry.state == "lost"):
                continue
            if not entry or entry.state == "lost":
                yield Difference("used but unknown", number)
            elif line.reference and entry.reference != line.reference:
                yield Difference("used for another reference", number)
            elif entry.state == "void" and line not in documents.voids:
                yield Difference("void but used", number, entry.voided_s)
            elif entry.state == "issued" and line in documents.voids:
                yield Difference("void only in the list", number)
        for number in self.unlisted(documents, "issued"):
            yield Difference("issued but unused", number, self.entries[number].taken_s)

    def is_contradicted(self, documents):
        """Returns True if a number has two references, or a reference has two numbers."""
        pairs = {line for line in documents.lines
                 if line.reference and not self.predates_ticketd(line.number)}
        pairs |= {Line(number, entry.reference) for number, entry in self.entries.items()
                  if entry.reference}
        return (len({pair.number for pair in pairs}) < len(pairs)
                or len({pair.reference for pair in pairs}) < len(pairs))

    def additions(self, documents):
        """Returns the reference that `resume` records for each number. It is empty if lost."""
        added = {}
        for number, reference in sorted(documents.lines):
            is_new = number not in self.entries and not self.predates_ticketd(number)
            if is_new or (reference and self.state(number) == "lost"):
                added[number] = reference
        for period, highest in last_by_period(added).items():
            for value in range(self.next(period), highest):
                added.setdefault(Number(period, value), "")
        return added

    def new_voids(self, documents):
        """Returns the numbers that `resume` voids."""
        return [number for number, _ in documents.voids
                if not self.predates_ticketd(number) and self.state(number) != "void"]

    def reasons_to_ask(self, documents):
        """Returns the reasons for which `resume` distrusts the list, and needs --yes."""
        added = self.additions(documents)
        lost = list(added.values()).count("")
        extended_periods = {number.period for number in added}
        reasons = {
            "too many numbers would be lost": lost > 1_000 or lost > len(added) - lost + 20,
            "it would begin a period": any(self.next(each) == self.start
                                           for each in extended_periods),
            "it has a number twice": any(each.kind == "listed twice"
                                         for each in self.differences(documents)),
            "it would void a number": self.new_voids(documents)}
        if self.is_paused:
            unused = self.unlisted(documents, "issued")
            voids = [] if documents.has_state_column else self.unlisted(documents, "void")
            lacking = len(unused) + len(voids)
            known = sum(entry.state != "lost" for entry in self.entries.values())
            last = last_by_period(each for each in self.entries if self.state(each) == "issued")
            reasons |= {
                "it is empty": not documents.lines,
                "it lacks too many known numbers": lacking > 2 or lacking > known / 3,
                "it lacks the last number of a period, and adds none": any(
                    Number(period, value) in unused and period not in extended_periods
                    for period, value in last.items())}
        else:
            reasons["it would extend a running series"] = added.keys() - self.entries.keys()
        return [reason for reason, applies in reasons.items() if applies]

    def resume(self, documents, now_s):
        added, voids = self.additions(documents), self.new_voids(documents)
        self.entries |= {number: Entry(reference, now_s) for number, reference in added.items()}
        for number in voids:
            self.entries[number].voided_s = now_s
        self.is_paused = False


def last_by_period(numbers):
    return {number.period: number.value for number in sorted(numbers)}
