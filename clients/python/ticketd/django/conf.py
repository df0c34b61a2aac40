"""The setting TICKETD, and the clients that it describes."""

import functools
import os
import sys
from typing import Any

from django.conf import settings
from django.core import checks, mail
from django.core.exceptions import ImproperlyConfigured
from django.template import Context, Engine

from ticketd.client import Client

KEYS = ("NODES", "TOKEN", "CA_FILE", "RETRY_SECONDS", "WORKER_SECONDS")
# A worker must not retry for the usual 15 s, or an outage of ticketd would occupy all workers.
WORKER_SECONDS = 2


def client(*, for_worker: bool = False) -> Client:
    """Returns the job's client, or that for requests, which gives up sooner."""
    if not uses_throwaway() and is_in_test():
        raise ImproperlyConfigured(
            'a test must not use real numbers. Set TEST_RUNNER = "ticketd.django.testing.Runner", '
            "or run the tests inside ticketd.django.testing.throwaway()")
    return _configured_client(for_worker)


def is_in_test() -> bool:
    """Django documents two things that exist only in tests: mail.outbox, and the signal
    template_rendered. Either alone may come from a mail backend, or from a debugging tool."""
    signals = sys.modules.get("django.test.signals")
    if not signals or not hasattr(mail, "outbox"):
        return False
    rendered = []

    def receive(sender: Any, **_: Any) -> None:
        rendered.append(sender)
    signals.template_rendered.connect(receive)
    Engine().from_string("").render(Context())
    signals.template_rendered.disconnect(receive)
    return bool(rendered)


def uses_throwaway() -> bool:
    return bool(os.environ.get("TICKETD_THROWAWAY"))


def check_setting(**_: Any) -> list[Any]:
    """A system check. Creating a client sends no request."""
    try:
        for for_worker in (False, True):
            _configured_client(for_worker)
    except (ImproperlyConfigured, AttributeError, OSError, TypeError, ValueError) as error:
        return [checks.Error(str(error), obj="settings.TICKETD", id="ticketd.E004",
                             hint="Check its keys, and the environment variables for the others.")]
    return []


def _configured_client(for_worker: bool) -> Client:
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
