"""Models of the services for api_model_test.py, written from the documentation.

An operation is a method that changes its model and predicts the reply. It gets the user and the
arguments. It returns an Outcome, and a dictionary with the reply in each format, such as "text" and
"json". @operation lists the requests that ask a real node for the same operation.

A model's argument_values(stem, chosen) returns the Values for each name of an argument. Names of
records begin with `stem`, and `chosen` has the arguments that the test has chosen so far."""

import dataclasses
import datetime
import re
import time
from collections import namedtuple

# The metric ticketd_requests_total counts each request under an operation and an outcome label.
Outcome = namedtuple("Outcome", "http_status redis_error label")
DONE = Outcome(200, redis_error=None, label="done")
REPLAYED = Outcome(200, redis_error=None, label="replayed")
MISSING = Outcome(404, redis_error=None, label="done")
INVALID = Outcome(400, redis_error="ERR", label="refused")
FORBIDDEN = Outcome(403, redis_error="NOPERM", label="refused")
REFUSED = Outcome(409, redis_error="ERR", label="refused")
QUEUED = Outcome(None, redis_error=None, label=None)  # no reply until the lock is granted

# The values that the test chooses from for one argument. A repeated value is more likely.
Values = namedtuple("Values", "valid invalid", defaults=[()])

NOT_UTF8 = "\udcff"
NEEDS_ESCAPING = "\u00fc /&+%;"


@dataclasses.dataclass
class Request:
    """A template in which {name} stands for the operation's argument `name`. A part in [brackets]
    is left out if its argument is None. An argument that is not in the template is None.

    `expect` is the key of the predicted reply in the operation's dictionary. If it ends in "json",
    the client asks for JSON. A tuple of keys makes one request for each."""
    template: str
    expect: str | tuple

    def uses(self, argument):
        return f"{{{argument}}}" in self.template

    def is_optional(self, argument):
        return any(f"{{{argument}}}" in part for part in re.findall(r"\[.*?\]", self.template))


class Redis(Request):
    """A Redis command."""


class Cli(Request):
    """The arguments of a `ticketd` command."""


@dataclasses.dataclass
class Http(Request):
    """An HTTP request. The client chooses at random whether each field of `form` goes into the URL
    or into the body. A parameter, field or header is left out if its argument is None."""
    form: str = ""
    header: str = ""
    body: str = ""
    json: str = ""  # a body in which "{name}" becomes the argument, or null

    def uses(self, argument):
        return f"{{{argument}}}" in self.template + self.form + self.header + self.body + self.json

    def is_optional(self, argument):
        query = self.template.partition("?")[2]
        return f"{{{argument}}}" in query + self.form + self.header + self.json


def operation(*, permission, operation_label, requests, weight=1):
    """Marks a method of a model as an operation. The user needs `permission` for each name in the
    request; pass None if the method checks that itself. `operation_label` is None if there are
    only Cli requests, which ticketd_requests_total does not count. A higher `weight` makes the test
    choose the operation more often."""
    def mark(method):
        method.permission, method.operation_label = permission, operation_label
        method.weight = weight
        method.requests = [
            dataclasses.replace(request, expect=key) for request in requests
            for key in (request.expect if isinstance(request.expect, tuple) else [request.expect])]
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


ANYTHING = Matching("anything", lambda _: True)


class Learned(Matching):  # pylint: disable=too-few-public-methods
    """A value that the model cannot predict, such as a time or a fencing number. The first value
    that it is compared with must be acceptable. After that, it equals only that value."""

    value = None

    def __eq__(self, value):
        if self.value is None and value is not None and self.accepts(value):
            self.value = self.description = value
        return self.value is not None and str(self.value) == str(value)


def now():
    """Returns the time of a request that is about to be sent."""
    earliest = time.time() - 1
    return Learned("now", lambda text: earliest <= datetime.datetime.fromisoformat(text).timestamp()
                   <= time.time())


def name_values(stem):
    """Returns names that begin with `stem`."""
    return Values(valid=(f"{stem}a", f"{stem}ab", f"{stem}b{NEEDS_ESCAPING}", stem.ljust(255, "b")),
                  invalid=(stem.ljust(256, "b"), stem + NOT_UTF8))


def paging_values(stem):
    """Returns the values of the arguments that select a page of a list."""
    return {"prefix": Values(valid=(None, stem, stem, f"{stem}a", f"{stem}ab", f"{stem}b")),
            "after": Values(valid=(None, None, "a", *name_values(stem).valid)),
            "limit": Values(valid=(None, 1, 2, 3, 1000), invalid=(0, 1001))}


def page(names, prefix, after, limit):
    """Returns one page of the names, and the `after` for the next page."""
    rest = sorted(name for name in names if name.startswith(prefix or "") and name > (after or ""))
    limit = limit or 100
    return rest[:limit], rest[limit - 1] if len(rest) > limit else None
