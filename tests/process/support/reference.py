"""Reads the entries of docs/errors.md and docs/invoices/http.md."""

import re
from collections import namedtuple

from support import markdown
from support.node import ROOT

# `words` are quoted from the message, in an entry that has no transcript.
Refusal = namedtuple("Refusal", "status prefix retry values words text")
# `refusals` is None for a request that has only a row in the table.
Request = namedtuple("Request", "is_repeatable redis parameters refusals")
FACTS = r"HTTP (\d+)(?: · Redis `(\w+)`)? · retry: (yes|no|if safe)(?: · values: (.+))?$"


def sections(page, level):
    """Returns each heading of this level, with the text up to the next heading."""
    return re.findall(rf"^{level} (.+)\n((?:(?!#).*\n)*)", (ROOT / page).read_text("utf-8"), re.M)


def refusals():
    """Returns the entries by their headings, which are the names."""
    found = {}
    for name, text in sections("docs/errors.md", "###"):
        (status, prefix, retry, values), = re.findall(FACTS, text, re.M)
        words = "".join(re.findall(r"message\s+says\s+`(.*?)`", text))
        found[name] = Refusal(int(status), prefix, retry != "no", markdown.names(values), words,
                              text.strip())
    return found


def requests():
    """Returns the entries by their routes, such as "GET /series/{name}"."""
    found = {}
    for heading, text in sections("docs/invoices/http.md", "##"):
        if route := re.match(r"\n    (\w+ /\S+)\n", text):
            (safe, _, redis, _), *rows = markdown.rows("docs/invoices/http.md", f"## {heading}")
            parameters = [name for row in rows for name in markdown.names(row[0])]
            found[route[1]] = Request(safe == "yes", redis.strip("`"), parameters,
                                      re.findall(r"`\]\(\.\./errors\.md#(.*?)\)", text))
    assert found, "the page has no entries"
    for route, safe, _, redis, purpose in markdown.rows("docs/invoices/http.md",
                                                        "## Other requests"):
        found[route.strip("`")] = Request(safe == "yes", redis.strip("`"), markdown.names(purpose),
                                          None)
    return found


def has_route(request, route):
    """`request` begins with a method and a target."""
    start = re.match(r"\w+ [^? ]+", request)[0]
    return re.fullmatch(re.sub(r"\{\w+\}", "[^/]+", route), start) is not None
