"""Limits how many requests are under way, because each needs a connection."""

import collections
import threading

from ticketd.threads import Inbox, Runtime, this_runtime

SLOTS = 64


class _Queue:  # pylint: disable=too-few-public-methods
    def __init__(self) -> None:
        self.guard = threading.Lock()
        self.holders: set[Slot] = set()
        # Empty unless all slots are taken.
        self.waiters: collections.OrderedDict[Slot, Inbox[bool]] = collections.OrderedDict()


class Slot:
    """One caller's claim. Use it in a `with`, so that an interrupted caller leaves the queue."""

    def __init__(self, queue: _Queue) -> None:
        self._queue = queue

    def take(self) -> bool:
        """Takes a free slot, or joins the queue and returns false."""
        queue = self._queue
        with queue.guard:
            if len(queue.holders) < SLOTS:
                queue.holders.add(self)
                return True
            queue.waiters[self] = Inbox()
            return False

    def wait(self, seconds: float = threading.TIMEOUT_MAX) -> bool:
        """Call this after take() has returned false. Returns false if the time is over first."""
        inbox = self._queue.waiters.get(self)
        return not inbox or bool(inbox.get(seconds))

    def __enter__(self) -> "Slot":
        return self

    def __exit__(self, *_: object) -> None:
        queue = self._queue
        with queue.guard:
            queue.waiters.pop(self, None)
            queue.holders.discard(self)
            if queue.waiters and len(queue.holders) < SLOTS:
                first, inbox = queue.waiters.popitem(last=False)
                queue.holders.add(first)
                inbox.put(True)


class Slots:  # pylint: disable=too-few-public-methods
    """Unlike a semaphore, serves callers in order. The child of a fork begins with free slots."""

    def __init__(self) -> None:
        self._queues: dict[Runtime, _Queue] = {}

    def claim(self) -> Slot:
        key = this_runtime()
        return Slot(self._queues.get(key) or self._queues.setdefault(key, _Queue()))
