"""Runs blocking calls in the background, also after gevent has patched all or a part of Python."""

import asyncio
import collections
import contextlib
import contextvars
import functools
import socket
import sys
import threading
from collections.abc import Callable
from concurrent.futures import Future
from typing import Any, Generic, TypeVar

from ticketd.forks import Process, this_process

Result = TypeVar("Result")
Job = Callable[[], object]
Runtime = tuple[Process, object, object]

# A thread waits this long for more work, because starting one takes as long as a request.
IDLE_SECONDS = 0.1


class Inbox(Generic[Result]):
    """A queue for one reader. Unlike those of the standard library, it works both in a signal
    handler and with any patch that replaces threads."""

    def __init__(self) -> None:
        self._items: collections.deque[Result] = collections.deque()
        self._bell = threading.Lock()

    def put(self, item: Result) -> None:
        self._items.append(item)
        with contextlib.suppress(RuntimeError):  # the reader has not heard the last one yet
            self._bell.release()

    def get(self, seconds: float = threading.TIMEOUT_MAX) -> Result | None:
        """Returns None if the time is over first."""
        timeout = min(max(seconds, 0), threading.TIMEOUT_MAX)
        while not self._items:
            if not self._bell.acquire(timeout=timeout):  # pylint: disable=consider-using-with
                return None
        return self._items.popleft()


_idle_threads: dict[Runtime, list[Inbox[Job]]] = collections.defaultdict(list)
_hubs: dict[Process, Future[Any]] = {}


def this_runtime() -> Runtime:
    """Returns a key for sockets and mutexes. The child of a fork must not use those of its parent,
    and one from before gevent's patch would block all greenlets."""
    return this_process(), threading.Lock, socket.socket


def start(function: Callable[..., object], *arguments: object) -> None:
    """Runs the function at once, on an idle thread or a new one."""
    job, idle = functools.partial(function, *arguments), _idle_threads[this_runtime()]
    with contextlib.suppress(IndexError):
        idle.pop().put(job)
        return
    threading.Thread(target=_work, args=(job, idle), daemon=True).start()


def pause(seconds: float) -> None:
    """Unlike time.sleep(), lets another greenlet run only if our mutexes can deal with that."""
    Inbox().get(seconds)


async def in_thread(function: Callable[[], object]) -> None:
    """Unlike asyncio.to_thread(), uses no limited pool, in which waiters could block a release.
    The function runs even if the task is canceled."""
    future: Future[object] = Future()
    future.set_running_or_notify_cancel()
    start(contextvars.copy_context().run, _complete, future, function)
    await asyncio.wrap_future(future)


def with_sockets(function: Callable[..., Result], *arguments: object) -> Result:
    """Calls a function that uses sockets. Those of gevent work only in the thread that has opened
    them. So if threads are real, one of them runs all such functions, as greenlets."""
    if not _has_only_green_sockets():
        return function(*arguments)
    new: Future[Any] = Future()
    if _hubs.setdefault(this_process(), new) is new:
        start(_run_hub, new)
    hub = _hubs[this_process()].result()
    if hub.thread_ident == threading.get_ident():
        return function(*arguments)
    future: Future[Result] = Future()
    hub.loop.run_callback_threadsafe(sys.modules["gevent"].spawn, _complete, future, function,
                                     *arguments)
    return future.result()


def blocks_other_greenlets() -> bool:
    """Returns true if the caller is one of gevent's greenlets, and its waits stop all others."""
    gevent: Any = sys.modules.get("gevent")
    return _has_only_green_sockets() and isinstance(gevent.getcurrent(), gevent.Greenlet)


def _work(job: Job | None, idle: list[Inbox[Job]]) -> None:
    jobs: Inbox[Job] = Inbox()
    while job:
        job()
        idle.append(jobs)
        if not (job := jobs.get(IDLE_SECONDS)):
            try:
                idle.remove(jobs)
            except ValueError:  # start() has just chosen this thread
                job = jobs.get()


def _has_only_green_sockets() -> bool:
    """An import of grequests has this effect, for example."""
    is_patched = getattr(sys.modules.get("gevent.monkey"), "is_module_patched", None)
    return bool(is_patched and is_patched("socket") and not is_patched("threading"))


def _run_hub(started: Future[Any]) -> None:
    gevent = sys.modules["gevent"]
    _complete(started, gevent.get_hub)
    while True:
        gevent.sleep(3600)


def _complete(future: Future[Result], function: Callable[..., Result], *arguments: object) -> None:
    try:
        future.set_result(function(*arguments))
    except BaseException as error:  # pylint: disable=broad-except
        future.set_exception(error)
