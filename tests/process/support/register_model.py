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
class Listing:
    """An application's list. A place is a pair of a period and a number."""
    lines: list  # pairs of a place and a reference
    voids: set = None  # the lines that say void; None if the list has no column `state`
    repeated: tuple = None  # a line that the file has twice

    def is_void(self, line):
        return line in (self.voids or ())


@dataclass
class Register:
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
        return place[1] < self.first(place[0])

    def rows(self):
        rows = [((period, last), "before", "") for period, last in self.before.items()]
        rows += [(place, entry.state, entry.reference) for place, entry in self.entries.items()]
        return [(self.text(place), *rest) for place, *rest in sorted(rows)]

    def differences(self, listing):
        """Yields the kind, the place, and the time that --ignore-last applies to, if any."""
        for place, reference in listing.lines:
            entry = self.entries.get(place)
            if self.is_from_before(place):
                continue
            if (place, reference) == listing.repeated:
                yield "listed twice", place, None
            if not reference and any(at == place and other for at, other in listing.lines):
                yield "listed twice", place, None
            if entry and not reference:
                continue
            if not entry or entry.state == "lost":
                yield "used but unknown", place, None
            elif entry.reference != reference:
                yield "used for another reference", place, None
            elif entry.state == "void" and not listing.is_void((place, reference)):
                yield "void but used", place, entry.voided_s
            elif entry.state == "issued" and listing.is_void((place, reference)):
                yield "void only in the list", place, None
        for place in self.unlisted(listing, "issued"):
            yield "issued but unused", place, self.entries[place].taken_s

    def unlisted(self, listing, state):
        used = {place for place, reference in listing.lines if reference}
        return [place for place, entry in self.entries.items()
                if entry.state == state and place not in used]

    def is_contradicted(self, listing):
        named = {(place, reference) for place, reference in listing.lines
                 if reference and not self.is_from_before(place)}
        named |= {(place, each.reference) for place, each in self.entries.items() if each.reference}
        return any(len({pair[part] for pair in named}) < len(named) for part in (0, 1))

    def additions(self, listing):
        """Returns the references that `resume` records, by place."""
        added = {}
        for place, reference in sorted(listing.lines):
            entry = self.entries.get(place)
            if (reference and entry.state == "lost") if entry else not self.is_from_before(place):
                added[place] = reference
        for period, highest in dict(sorted(added)).items():
            for number in range(self.next(period), highest):
                added.setdefault((period, number), "")
        return added

    def new_voids(self, listing):
        """Returns the places that `resume` voids."""
        return [place for place, _ in listing.voids or () if not self.is_from_before(place)
                and (place not in self.entries or self.entries[place].state != "void")]

    def resume_asks(self, listing):
        added = self.additions(listing)
        lost = list(added.values()).count("")
        extended = {period for period, _ in added}
        if (lost > 1_000 or lost > len(added) - lost + 20
                or any(self.next(period) == self.start for period in extended)
                or any(kind == "listed twice" for kind, _, _ in self.differences(listing))):
            return True
        if not self.is_paused:
            return bool(added.keys() - self.entries.keys() or self.new_voids(listing))
        unused = self.unlisted(listing, "issued")
        lacking = len(unused + (self.unlisted(listing, "void") if listing.voids is None else []))
        known = sum(entry.state != "lost" for entry in self.entries.values())
        last = dict(sorted(place for place, each in self.entries.items() if each.state == "issued"))
        return (not listing.lines or lacking > 2 or lacking > known / 3
                or any(place in unused and place[0] not in extended for place in last.items()))
