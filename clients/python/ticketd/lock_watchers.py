"""Finds out who holds a lock, and watches for changes."""

import logging
from collections.abc import Iterator
from typing import NamedTuple

from ticketd import errors
from ticketd.closing import Closing
from ticketd.cluster import PAUSE_SECONDS, Cluster, Request
from ticketd.lock_owner import POLL_SECONDS, target_of
from ticketd.threads import pause

_log = logging.getLogger("ticketd")


class Holder(NamedTuple):
    number: int
    owner: str
    text: str
    since: str


def holder_of(cluster: Cluster, closing: Closing, name: str,
              other_than: int | None = None) -> Holder | None:
    """With a fencing number, or 0 for a free lock, waits a few seconds for a change."""
    wait = 0 if other_than is None else POLL_SECONDS
    try:
        held = cluster.ask(Request("GET", target_of(name, wait, number=other_than),
                                   lambda it: it.get("name") == name, wait=wait,
                                   slots=None if wait else "calls",
                                   check_wanted=closing.raise_if_closed)).json
    except errors.LockFree:
        return None
    return Holder(int(held["number"]), held["owner"], held["text"], held["since"])


def holders_of(cluster: Cluster, closing: Closing, name: str) -> Iterator[Holder | None]:
    known = None
    while True:
        try:
            holder = holder_of(cluster, closing, name, known)
        except errors.Error as error:
            if not error.retry:
                raise
            _log.warning("cannot see who holds the lock %r: %s", name, error)
            pause(PAUSE_SECONDS)
            continue
        if (number := holder.number if holder else 0) != known:
            known = number
            yield holder
