"""The setting TICKETD, and the clients that it describes."""

import functools
from typing import Any

from django.conf import settings
from django.core.exceptions import ImproperlyConfigured

from ticketd.client import Client

KEYS = ("NODES", "TOKEN", "CA_FILE", "RETRY_SECONDS", "WORKER_SECONDS")
# A worker must not retry for the usual 15 s, or an outage of ticketd would occupy all workers.
WORKER_SECONDS = 2


def client(*, for_worker: bool = False) -> Client:
    """Returns the job's client, or that for requests, which gives up sooner."""
    given = getattr(settings, "TICKETD", {})
    if unknown := sorted(given.keys() - KEYS):
        raise ImproperlyConfigured(f"TICKETD has no key {unknown[0]!r}. Use {', '.join(KEYS)}")
    options = {key.lower(): value for key, value in given.items()}
    seconds = options.pop("worker_seconds", WORKER_SECONDS)
    if for_worker:
        options.update(retry_seconds=seconds, timeout=seconds / 3)  # enough to try three nodes
    if isinstance(options.get("nodes"), list):
        options["nodes"] = tuple(options["nodes"])  # for the cache
    return _shared_client(**options)


@functools.lru_cache
def _shared_client(**options: Any) -> Client:
    return Client(**options)
