#!/usr/bin/env python3
"""Takes a number: python3 take.py SERIES REFERENCE [YYYY-MM-DD [HIGHEST [FINGERPRINT]]]
The reference is a random UUID that you have stored with the document. HIGHEST is the newest
number that you have stored, so that a series that has fallen behind does not repeat it."""

import functools
import sys
from pathlib import Path

# At the end of the path, so that an installed library wins.
if (LIBRARY := Path(__file__).resolve().parent.parent / "clients/python").is_dir():
    sys.path.append(str(LIBRARY))
try:
    from ticketd import Client, Error
except ImportError as missing:
    raise ImportError("take.py needs the library ticketd. Install it from ticketd's repository: "
                      "pip install REPOSITORY/clients/python") from missing

shared_client = functools.cache(Client)


def take(series: str, reference: str, date: str = "", highest: str = "",
         fingerprint: str = "") -> str:
    """Returns the number of the reference, or raises ticketd.Error."""
    return shared_client().series(series).take(reference, date=date or None, highest=highest,
                                               fingerprint=fingerprint or None).text


def main(arguments: list[str]) -> None:
    if not 2 <= len(arguments) <= 5:
        sys.exit(__doc__)
    try:
        print(take(*arguments))
    except (Error, OSError, ValueError) as error:
        sys.exit(str(error))


if __name__ == "__main__":
    main(sys.argv[1:])
