"""Models of the services, written from the documentation, with every way to ask for each operation.

A way is a line such as `SERIES.TAKE {name} {reference} PERIOD={period} -> text`. The fields are
arguments of the operation, and a word with `=` is left out if its argument is None. The last word
names the part of the result that the reply must equal."""

from collections import namedtuple

# The HTTP status, the code of a Redis error, and the outcome in the metrics.
Verdict = namedtuple("Verdict", "status error counted")
DONE = Verdict(200, None, "done")
REPLAYED = Verdict(200, None, "replayed")
MISSING = Verdict(404, None, "done")
INVALID = Verdict(400, "ERR", "refused")
FORBIDDEN = Verdict(403, "NOPERM", "refused")
REFUSED = Verdict(409, "ERR", "refused")
QUEUED = Verdict(None, None, None)

NOT_UTF8 = "\udcff"
ODD = "\u00fc /&+%;"


def operation(needs, counted, ways):
    """Marks a method of a model. It gets the user and the arguments, and returns a verdict and the
    parts of the result. `needs` is the permission for its names, or None if the method checks that.
    `counted` is its label in the metrics."""
    def mark(method):
        method.needs, method.counted = needs, counted
        method.ways = [tuple(line.strip().split(" -> ")) for line in ways.strip().splitlines()]
        return method
    return mark


class Matching:
    """Equals each value for which `accepts` returns true."""

    def __init__(self, description, accepts):
        self.description, self.accepts = description, accepts

    def __eq__(self, value):
        return bool(self.accepts(value))

    def __repr__(self):
        return f"<{self.description}>"


class Learned(Matching):  # pylint: disable=too-few-public-methods
    """A value that the cluster chooses. It must be acceptable at first, and then stay the same."""

    value = None

    def __eq__(self, value):
        if self.value is None and value is not None and self.accepts(value):
            self.value = self.description = value
        return self.value is not None and str(self.value) == str(value)


def names_with(stem):
    """Returns valid and invalid names."""
    return ((f"{stem}a", f"{stem}ab", f"{stem}b{ODD}", stem.ljust(255, "b")),
            (stem.ljust(256, "b"), stem + NOT_UTF8))


def paging(stem):
    """Returns the valid and the invalid arguments for a list of names."""
    return {"prefix": ((None, stem, stem, f"{stem}a", f"{stem}ab", f"{stem}b"), ()),
            "after": ((None, None, "a", *names_with(stem)[0]), ()),
            "limit": ((None, 1, 2, 3, 1000), (0, 1001))}


def page(names, prefix, after, limit):
    """Returns one page of the names, and the `after` for the next page."""
    rest = sorted(name for name in names if name.startswith(prefix or "") and name > (after or ""))
    limit = limit or 100
    return rest[:limit], rest[limit - 1] if len(rest) > limit else None
