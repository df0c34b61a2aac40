"""Supplies the threads and tasks of one process with ids, with one request at a time."""

import asyncio
import contextlib
import copy
import logging
import threading
from collections.abc import Callable

from ticketd.errors import Error
from ticketd.threads import in_thread, pause

MAX_COUNT = 1_000_000
PREFETCH_PAUSE_SECONDS = 1

_log = logging.getLogger("ticketd")


class _Group:  # pylint: disable=too-few-public-methods
    """Callers that share a request. The first one to get `turn` sends it. If that caller is
    interrupted, the next one sends it again."""

    def __init__(self) -> None:
        self.count = 0
        self.outcome: int | Error | None = None
        self.turn = threading.Lock()
        # One thread waits on behalf of all tasks of an event loop.
        self.jobs: dict[asyncio.AbstractEventLoop, asyncio.Task[None]] = {}

    def first_id(self) -> int:
        if isinstance(self.outcome, Error):  # each caller needs its own traceback
            raise copy.copy(self.outcome) from self.outcome.__cause__
        assert self.outcome is not None
        return self.outcome


class _Cache:
    """Holds ascending ranges, and runs `prefetch` on a thread when few ids are left."""

    def __init__(self, size: int, prefetch: Callable[[], None]) -> None:
        self.size = size
        self._prefetch = prefetch
        self._prefetcher: threading.Thread | None = None
        self._guard = threading.Lock()
        self._next = self._end = 0
        self._spare = range(0)

    def take(self, count: int) -> int | None:
        with self._guard:
            if self._end - self._next < count <= len(self._spare):
                self._next, self._end, self._spare = self._spare.start, self._spare.stop, range(0)
            first = self._next
            if first + count > self._end:
                return None
            self._next += count
            if self.is_low() and not (self._prefetcher and self._prefetcher.is_alive()):
                self._prefetcher = threading.Thread(target=self._prefetch, daemon=True)
                with contextlib.suppress(RuntimeError):  # Python is exiting, or out of threads
                    self._prefetcher.start()
            return first

    def is_low(self) -> bool:
        return not self._spare and 2 * (self._end - self._next) <= self.size

    def keeps_prefetching(self) -> bool:
        """If this returns False, the next take may start another thread."""
        with self._guard:
            if not self.is_low():
                self._prefetcher = None
            return self.is_low()

    def add(self, ids: range) -> None:
        with self._guard:
            self._spare = ids

    def replace(self, ids: range) -> None:
        with self._guard:
            self._next, self._end, self._spare = ids.start, ids.stop, range(0)


class Supply:
    """A caller joins only a request that has not been sent yet. So without a cache, its ids are
    larger than all that any process got before the call."""

    def __init__(self, fetch: Callable[[int], range], cache_size: int,
                 max_count: int = MAX_COUNT) -> None:
        self._fetch = fetch
        self._max_count = max_count
        self._cache = _Cache(cache_size, self._prefetch)
        self._sending = threading.Lock()
        self._joining = threading.Lock()
        self._unsent = _Group()

    def take(self, count: int) -> int:
        """Returns the first of `count` consecutive ids."""
        if self._cache.size and (first := self._cache.take(count)):
            return first
        group, offset = self._join(count)
        self._serve(group)
        return group.first_id() + offset

    async def take_async(self, count: int) -> int:
        if self._cache.size and (first := self._cache.take(count)):
            return first
        group, offset = self._join(count)
        loop = asyncio.get_running_loop()
        if loop not in group.jobs or group.jobs[loop].done():
            # The task starts after the other tasks that are ready have joined.
            group.jobs[loop] = loop.create_task(in_thread(lambda: self._serve(group)))
        await asyncio.shield(group.jobs[loop])
        return group.first_id() + offset

    def _join(self, count: int) -> tuple[_Group, int]:
        with self._joining:
            if self._unsent.count + count > self._max_count:
                self._unsent = _Group()
            self._unsent.count += count
            return self._unsent, self._unsent.count - count

    def _serve(self, group: _Group) -> None:
        with group.turn:
            if group.outcome is not None:
                return
            with self._sending:
                with self._joining:
                    if self._unsent is group:
                        self._unsent = _Group()
                try:
                    group.outcome = self._cache.take(group.count) or self._refill(group.count)
                except Error as error:
                    group.outcome = error

    def _refill(self, count: int) -> int:
        ids = self._fetch(min(count + self._cache.size, self._max_count))
        self._cache.replace(ids[count:])  # older ids would now be out of order
        return ids.start

    def _prefetch(self) -> None:
        try:
            while self._cache.keeps_prefetching():  # callers may have used the new ids already
                with self._sending:
                    if self._cache.is_low():
                        self._cache.add(self._fetch(self._cache.size))
        except Error as error:
            _log.warning("cannot refill a cache of ids: %s", error)
            pause(PREFETCH_PAUSE_SECONDS)
