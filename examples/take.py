#!/usr/bin/env python3
"""Takes a number of a series: python3 take.py SERIES REFERENCE [PERIOD]"""

import http.client
import itertools
import json
import os
import sys
import time
from typing import Any
from urllib.error import HTTPError
from urllib.parse import quote, urlencode
from urllib.request import Request, urlopen

NODES = os.environ.get("NODES", "http://127.0.0.1:8000").split(",")
RETRY_SECONDS = int(os.environ.get("RETRY_SECONDS", "15"))


def put(*segments: str, **parameters: str) -> Any:
    """Sends a PUT to one node after the other until one decides it. Returns the parsed JSON.
    Raises HTTPError for a refusal. After a TimeoutError, it is safe to call this again."""
    path = "".join("/" + quote(each, safe="") for each in segments)
    query = "?" + urlencode(parameters) if parameters else ""
    deadline = time.monotonic() + RETRY_SECONDS
    nodes = itertools.cycle(NODES)
    while True:
        node = next(nodes)
        request = Request(node + path + query, b"", {"Accept": "application/json"}, method="PUT")
        try:
            with urlopen(request, timeout=3) as response:
                return json.load(response)
        except (OSError, http.client.HTTPException, ValueError) as error:
            if getattr(error, "code", None) not in (None, 502, 503, 504):
                raise
            if time.monotonic() > deadline:
                raise TimeoutError(f"{node}: {explain(error)}") from error
        time.sleep(0.1)


def explain(error: Exception) -> str:
    """Returns the message of the error. For an HTTP status, that is ticketd's own text."""
    if isinstance(error, HTTPError):
        return f"{error.code} {error.read(4096).decode(errors='replace').strip()}"
    return str(error)


def take(series: str, reference: str, period: str = "") -> str:
    parameters = {"period": period} if period else {}
    return str(put("series", series, "refs", reference, **parameters)["text"])


def main(arguments: list[str]) -> None:
    try:
        print(take(*arguments))
    except OSError as error:
        sys.exit(explain(error))


if __name__ == "__main__":
    main(sys.argv[1:])
