"""The lock that an application takes. lock_owner.py sends its requests."""

import itertools
import math
import time

from ticketd.closing import Closing
from ticketd.cluster import Cluster, segment_of
from ticketd.forks import this_process
from ticketd.lock_owner import Loss, Owner
from ticketd.lock_watchers import Holder, holder_of, holders_of
from ticketd.threads import blocks_other_greenlets, in_thread, start

__all__ = ["Holder", "Lock", "Loss", "holder_of", "holders_of"]

MAX_TTL_SECONDS = 30 * 24 * 3600


class Lock:
    """One turn at a lock, for `with` or `async with`. Once it is acquired, `number` is its fencing
    number, and a thread renews it until `lost` is set."""

    number: int
    lost: Loss

    def __init__(self, cluster: Cluster, closing: Closing, name: str, *, ttl: float,
                 wait: float | None, text: str, hold: float) -> None:
        # pylint: disable=too-many-arguments
        segment_of(name)  # raises if the name is missing
        if not 1 <= ttl <= MAX_TTL_SECONDS:
            raise ValueError(f"ttl must be from 1 to {MAX_TTL_SECONDS} seconds, but is {ttl!r}")
        if not 0 <= hold <= MAX_TTL_SECONDS:
            raise ValueError(f"hold must be from 0 to {MAX_TTL_SECONDS} seconds, but is {hold!r}")
        if isinstance(wait, bool) or not (wait is None or wait >= 0):
            raise ValueError(f"wait must be a number of seconds or None, but is {wait!r}")
        if not isinstance(text, str):
            raise TypeError(f"text must be a string, but is {text!r}")
        self.name = name
        self._owner = Owner(cluster, closing, name, ttl=ttl, text=text, hold=hold)
        self._wait = math.inf if wait is None else wait
        self._process = this_process()
        self._uses = itertools.count()

    def acquire(self) -> "Lock":
        """Waits for the lock, also through outages. Raises LockHeld when `wait` is over."""
        self._use()
        return self._acquire()

    def release(self) -> None:
        """Sets `lost`, and then frees the lock or ends the wait. It never shortens `hold`. A
        failure is only logged, because the lock expires by itself."""
        if self._process != this_process() or self._owner.is_done:
            return
        self._owner.finish()
        if hasattr(self, "lost"):
            self.lost.set()
            self._owner.give_back(self.number)
        else:
            self._owner.leave()

    def __enter__(self) -> "Lock":
        return self.acquire()

    def __exit__(self, *_: object) -> None:
        self.release()

    async def __aenter__(self) -> "Lock":
        self._use()
        try:
            await in_thread(self._acquire)
        except BaseException:
            await in_thread(self.release)
            raise
        return self

    async def __aexit__(self, *_: object) -> None:
        await in_thread(self.release)

    def _use(self) -> None:
        """Two users of one object would be one owner, and so would both hold the lock."""
        if next(self._uses) or self._process != this_process():
            raise RuntimeError("a Lock serves one turn in one process. Call client.lock() again")
        if blocks_other_greenlets():
            raise RuntimeError("gevent has patched sockets but not threads, so a greenlet that "
                               "waits for a lock would stop its holder. Call "
                               "gevent.monkey.patch_all() when your program starts")

    def _acquire(self) -> "Lock":
        owner = self._owner
        owner.closing.add(owner.wake)
        try:
            reply = owner.take(time.monotonic() + self._wait)
            self._process = this_process()
            self.number = int(reply.json["number"])
            self.lost = Loss(owner.trusted_until(reply), owner.closing)
            owner.raise_if_done()
            start(owner.keep_renewing, reply, self.lost)
            owner.begin_hold()
        except BaseException:
            if not owner.is_done:
                owner.finish()
                owner.leave()
            raise
        finally:
            owner.closing.remove(owner.wake)
        return self
