"""Limits how many requests are under way, because each needs a connection."""

import collections
import threading
import weakref

from ticketd.threads import Inbox, Runtime, this_runtime

SLOTS = 64
RENEWAL_SLOTS = 256


class _Queue:  # pylint: disable=too-few-public-methods
    def __init__(self, size: int) -> None:
        self.size = size
        # A signal handler may send a request while its thread has the guard. Or it may raise before
        # __exit__ has done anything, and the slot is then freed with its object.
        self.guard = threading.RLock()
        self.holders: weakref.WeakSet[Slot] = weakref.WeakSet()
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
            if len(queue.holders) < queue.size:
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
            while queue.waiters and len(queue.holders) < queue.size:
                first, inbox = queue.waiters.popitem(last=False)
                queue.holders.add(first)
                inbox.put(True)


class Slots:  # pylint: disable=too-few-public-methods
    """Unlike a semaphore, serves callers in order. The child of a fork begins with free slots."""

    def __init__(self, size: int = SLOTS) -> None:
        self._size = size
        self._queues: dict[Runtime, _Queue] = {}

    def claim(self) -> Slot:
        key = this_runtime()
        return Slot(self._queues.get(key) or self._queues.setdefault(key, _Queue(self._size)))
