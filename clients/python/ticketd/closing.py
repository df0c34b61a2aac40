"""Tells the locks of a client that it was closed."""

import functools
from collections.abc import Callable

from ticketd.errors import Closed
from ticketd.threads import Inbox


class Closing:
    """Takes no mutex, so that a signal handler can close a client. Listeners must not either."""

    def __init__(self) -> None:
        self.is_closed = False
        self._listeners: set[Callable[[], None]] = set()

    def close(self) -> None:
        self.is_closed = True
        for listener in self._listeners.copy():
            listener()

    def raise_if_closed(self) -> None:
        if self.is_closed:
            raise Closed("the client is closed")

    def wait(self, seconds: float) -> bool:
        """Returns true if the client is closed before the time is over."""
        bell: Inbox[None] = Inbox()
        self.add(ring := functools.partial(bell.put, None))
        bell.get(seconds)
        self.remove(ring)
        return self.is_closed

    def add(self, listener: Callable[[], None]) -> None:
        """Calls the listener at least once if the client is closed, now or later."""
        self._listeners.add(listener)
        if self.is_closed:
            listener()

    def remove(self, listener: Callable[[], None]) -> None:
        self._listeners.discard(listener)
