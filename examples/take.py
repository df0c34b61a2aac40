#!/usr/bin/env python3
"""Takes a number of a series: python3 take.py SERIES REFERENCE [YYYY-MM-DD [HIGHEST]]
The reference is a random UUID that you have stored with the document. HIGHEST is the newest
number that you have stored, so that a series that has fallen behind does not repeat it."""

import http.client
import itertools
import json
import os
import ssl
import sys
import time
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote, urlencode
from urllib.request import HTTPSHandler, ProxyHandler, Request, build_opener

NODES = os.environ.get("NODES", "http://127.0.0.1:8000").split(",")
RETRY_SECONDS = int(os.environ.get("RETRY_SECONDS", "15"))
HEADERS = {"Accept": "application/json"}
if TOKEN := os.environ.get("TICKETD_TOKEN", "").strip():
    HEADERS["Authorization"] = f"Bearer {TOKEN}"
TLS = ssl.create_default_context(cafile=os.environ.get("TICKETD_TLS_CA"))
# The token goes only to NODES: this ignores http_proxy, and urllib never redirects a PUT.
OPENER = build_opener(HTTPSHandler(context=TLS), ProxyHandler({}))


def put(segments: list[str], expected: dict[str, str], seconds: float | None = None, /,
        **parameters: str) -> Any:
    """Sends a PUT to one node after the other until one returns JSON with the expected fields.
    Raises HTTPError for a refusal. After a TimeoutError, it is safe to call this again.
    A caller that cannot wait for RETRY_SECONDS passes `seconds`, which three nodes share."""
    path = "".join("/" + quote(each, safe="") for each in segments)
    query = "?" + urlencode(parameters) if parameters else ""
    deadline = time.monotonic() + (seconds or RETRY_SECONDS)
    nodes = itertools.cycle(NODES)
    while True:
        node = next(nodes)
        request = Request(node + path + query, b"", HEADERS, method="PUT")
        try:
            with OPENER.open(request, timeout=seconds / 3 if seconds else 3) as response:
                return parse(response.read(), expected)
        except (OSError, http.client.HTTPException, ValueError) as error:
            if getattr(error, "code", None) not in (None, 502, 503, 504):
                raise
            if time.monotonic() > deadline:
                raise TimeoutError(f"{node}: {explain(error)}") from error
        time.sleep(0.1)


def parse(body: bytes, expected: dict[str, str]) -> Any:
    """Raises ValueError for a proxy's own page, or for the response to another request."""
    document = json.loads(body)
    if not isinstance(document, dict) or not expected.items() <= document.items():
        raise ValueError(f"unexpected response: {document}")
    return document


def explain(error: Exception) -> str:
    """Returns the message of the error. For an HTTP status, that is ticketd's own text."""
    if isinstance(error, HTTPError):
        return f"{error.code} {error.read(4096).decode(errors='replace').strip()}"
    return str(error)


def take(series: str, reference: str, date: str = "", highest: str = "") -> str:
    parameters = {name: value for name, value in (("date", date), ("highest", highest)) if value}
    document = put(["series", series, "refs", reference], {"reference": reference}, **parameters)
    return str(document["text"])


def main(arguments: list[str]) -> None:
    try:
        print(take(*arguments))
    except OSError as error:
        sys.exit(explain(error))


if __name__ == "__main__":
    main(sys.argv[1:])
