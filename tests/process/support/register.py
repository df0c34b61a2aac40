"""A model of a series' register, and of what docs/series.md says about `check` and `resume`."""

from dataclasses import dataclass, field


@dataclass
class Entry:
    reference: str  # empty if the number is lost
    taken_s: int
    voided_s: int = None

    @property
    def state(self):
        return "lost" if not self.reference else "issued" if self.voided_s is None else "void"


@dataclass
class Register:
    """A place is a pair of a period and a number. A list has pairs of a place and a reference."""
    name: str
    start: int
    periods: list
    before: dict = field(default_factory=dict)  # the last number of each continued period
    entries: dict = field(default_factory=dict)  # by place
    is_paused: bool = False

    @staticmethod
    def text(place):
        return f"N{place[0]}-{place[1]}"

    def first(self, period):
        return self.before.get(period, self.start - 1) + 1

    def next(self, period):
        return self.first(period) + sum(place[0] == period for place in self.entries)

    def is_from_before(self, place):
        return self.start <= place[1] < self.first(place[0])

    def rows(self):
        rows = [((period, last), "before", "") for period, last in self.before.items()]
        rows += [(place, entry.state, entry.reference) for place, entry in self.entries.items()]
        return [(self.text(place), *rest) for place, *rest in sorted(rows)]

    def differences(self, listed):
        """Yields the kind, the place, and the time that --ignore-last applies to, if any."""
        for place, reference in listed:
            entry = self.entries.get(place)
            if self.is_from_before(place) or (entry and not reference):
                continue
            if not entry or entry.state == "lost":
                yield "used but unknown", place, None
            elif entry.reference != reference:
                yield "used for another reference", place, None
            elif entry.state == "void":
                yield "void but used", place, entry.voided_s
        used = {place for place, reference in listed if reference}
        for place, entry in self.entries.items():
            if entry.state == "issued" and place not in used:
                yield "issued but unused", place, entry.taken_s

    def is_contradicted(self, listed):
        named = {(place, reference) for place, reference in listed
                 if reference and not self.is_from_before(place)}
        named |= {(place, each.reference) for place, each in self.entries.items() if each.reference}
        return (any(number < self.start for (_, number), _ in listed) or
                any(len({pair[part] for pair in named}) < len(named) for part in (0, 1)))

    def additions(self, listed):
        """Returns the references that `resume` records, by place."""
        added = {}
        for place, reference in sorted(listed):
            entry = self.entries.get(place)
            if (reference and entry.state == "lost") if entry else not self.is_from_before(place):
                added[place] = reference
        for period, highest in dict(sorted(added)).items():
            for number in range(self.next(period), highest):
                added.setdefault((period, number), "")
        return added

    def resume_asks(self, listed):
        added = self.additions(listed)
        lost = list(added.values()).count("")
        if lost > 1_000 or lost > len(added) - lost + 20:
            return True
        if not self.is_paused:
            return any(place not in self.entries for place in added)
        last = dict(sorted(place for place, each in self.entries.items() if each.state == "issued"))
        used = {place for place, reference in listed if reference}
        extended = {period for period, _ in added}
        return not listed or any(place not in used and place[0] not in extended
                                 for place in last.items())
