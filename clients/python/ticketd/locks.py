"""Takes, renews and watches locks."""

import asyncio
import collections
import contextlib
import itertools
import logging
import math
import os
import queue
import socket
import threading
import time
import uuid
from collections.abc import Iterator
from typing import Any, NamedTuple
from urllib.parse import urlencode

from ticketd import errors
from ticketd.cluster import INSTALL, PAUSE_SECONDS, Cluster, Reply, Request, segment_of
from ticketd.forks import Process, this_process
from ticketd.threads import in_thread, start

MAX_TTL_SECONDS = 30 * 24 * 3600
# The holder is told of a loss after this share of the time to live, and has the rest to stop.
TRUSTED_SHARE = 2 / 3
RENEWALS_PER_TTL = 6
MAX_RENEWAL_SECONDS = 10
MAX_LATE_REPLIES = 3
# Even a caller that does not want to wait repeats its requests for this long.
FAILOVER_SECONDS = 3
# Polls overlap, at different nodes. Each keeps a waiter's place for PLACE_SECONDS, and is answered
# after half of that time. After two silent nodes, a third must still be in time.
POLL_SECONDS = 3
PLACE_SECONDS = 4 * POLL_SECONDS
POLL_TIMEOUT_SECONDS = 1.25
MAX_POLLS = 2
# A caller that gives up waits for this share of the client's timeout to leave the queue.
LEAVING_SHARE = 1 / 3
# A take may arrive after its owner has died or released the lock. So it asks for at most this
# long, and a renewal asks for the rest.
MAX_GRANT_SECONDS = 10

_log = logging.getLogger("ticketd")


class Holder(NamedTuple):
    number: int
    owner: str
    text: str
    since: str


class Loss(threading.Event):
    """Is set once the holder must stop: the lock may expire soon, has been released, or belongs to
    the parent of this process. It reads the clock, so it does not depend on another thread."""

    def __init__(self, deadline: float) -> None:
        super().__init__()
        self._deadline = deadline
        self._process = this_process()

    def is_set(self) -> bool:
        if self._process != this_process():
            return True
        if not super().is_set() and time.monotonic() >= self._deadline:
            self.set()
        return super().is_set()

    __bool__ = is_set

    def wait(self, timeout: float | None = None) -> bool:
        for seconds in self._pauses(timeout):
            super().wait(seconds)
        return self.is_set()

    async def wait_async(self, timeout: float | None = None) -> bool:
        for seconds in self._pauses(timeout):
            await asyncio.sleep(min(seconds, PAUSE_SECONDS))
        return self.is_set()

    def postpone(self, deadline: float) -> None:
        if not self.is_set():
            self._deadline = deadline

    def _pauses(self, timeout: float | None) -> Iterator[float]:
        end = math.inf if timeout is None else time.monotonic() + timeout
        while not self.is_set() and (now := time.monotonic()) < end:
            yield min(end, self._deadline) - now


class Lock:
    """One turn at a lock, for `with` or `async with`. Once it is acquired, `number` is its fencing
    number, and a thread renews it until `lost` is set."""

    number: int
    lost: Loss

    def __init__(self, cluster: Cluster, name: str, *, ttl: float, wait: float | None,
                 text: str) -> None:
        segment_of(name)  # raises if the name is missing
        if not 1 <= ttl <= MAX_TTL_SECONDS:
            raise ValueError(f"ttl must be from 1 to {MAX_TTL_SECONDS} seconds, but is {ttl!r}")
        if isinstance(wait, bool) or not (wait is None or wait >= 0):
            raise ValueError(f"wait must be a number of seconds or None, but is {wait!r}")
        if not isinstance(text, str):
            raise TypeError(f"text must be a string, but is {text!r}")
        self.name = name
        self._owner = _Owner(cluster, name, ttl, text)
        self._wait = math.inf if wait is None else wait
        self._process = this_process()
        self._uses = itertools.count()

    def acquire(self) -> "Lock":
        """Waits for the lock, also through outages. Raises LockHeld when `wait` is over."""
        self._use()
        return self._acquire()

    def release(self) -> None:
        """Sets `lost`, and then frees the lock or ends the wait. A failure is only logged, because
        the lock expires by itself."""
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

    def _acquire(self) -> "Lock":
        owner = self._owner
        try:
            reply = owner.take(time.monotonic() + self._wait)
            self._process = this_process()
            self.number = int(reply.json["number"])
            self.lost = Loss(owner.trusted_until(reply))
            owner.raise_if_done()
            start(owner.keep_renewing, reply, self.lost)
        except BaseException:
            owner.finish()
            owner.leave()
            raise
        return self


class _Owner:  # pylint: disable=too-many-instance-attributes
    """Sends the requests of one Lock."""

    def __init__(self, cluster: Cluster, name: str, ttl: float, text: str) -> None:
        self.is_done = False
        self._cluster = cluster
        self._name = name
        self._ttl = ttl
        self._text = text
        self._ids: dict[Process, str] = collections.defaultdict(
            lambda: f"{socket.gethostname()}:{os.getpid()}:{uuid.uuid4().hex}")
        self._polled: queue.SimpleQueue[errors.Error | None] = queue.SimpleQueue()
        self._polls_sent = 0
        self._open_polls: set[int] = set()

    @property
    def _id(self) -> str:
        """A wait that outlives a fork goes on in the child as another owner."""
        return self._ids[this_process()]

    def take(self, deadline: float) -> Reply:
        """A wait has used an unknown part of the time to live. So only the reply to a take that
        did not wait counts. Such a take renews the lock if the owner has got it meanwhile."""
        late_replies = 0
        while late_replies < MAX_LATE_REPLIES:
            self.raise_if_done()
            try:
                if reply := self._take_now(max(deadline - time.monotonic(), FAILOVER_SECONDS)):
                    return reply
                late_replies += 1
            except errors.Error as error:
                if not error.retry or time.monotonic() >= deadline:
                    raise
                if not isinstance(error, errors.LockHeld):
                    _log.warning("still waiting for the lock %r: %s", self._name, error)
                elif not _keeps_place(error):
                    self._require_polls()
                self._wait_in_queue(deadline)
        raise errors.Unavailable(f"replies are too slow for the lock {self._name!r}. Raise its ttl")

    def trusted_until(self, reply: Reply) -> float:
        return reply.sent + self._ttl * TRUSTED_SHARE

    def keep_renewing(self, reply: Reply, lost: Loss) -> None:
        request = self._renewal(reply)
        interval = min(self._ttl / RENEWALS_PER_TTL, MAX_RENEWAL_SECONDS)
        timeout = max(interval, 2 * (time.monotonic() - reply.sent))
        failure = None
        due = reply.sent + interval
        while not lost.wait(due - time.monotonic()) and not self.is_done:
            try:
                reply = self._cluster.ask(request, timeout=timeout, retry_seconds=0)
                lost.postpone(self.trusted_until(reply))
                timeout = max(interval, 2 * (time.monotonic() - reply.sent))
                failure, due = None, reply.sent + interval
            except errors.Error as error:
                failure = error
                if isinstance(error, errors.NotLockHolder):
                    break
                due = time.monotonic() + (PAUSE_SECONDS if error.retry else interval)
        # The holder may have seen the loss first, and released the lock because of it.
        was_released_in_time = self.is_done and time.monotonic() < self.trusted_until(reply)
        lost.set()
        if not was_released_in_time and reply.json["owner"] == self._id:
            _log.warning("lost the lock %r: %s", self._name, failure or "no renewal in time")

    def finish(self) -> None:
        self.is_done = True
        self._polled.put(None)

    def raise_if_done(self) -> None:
        if self.is_done:
            raise errors.Error(f"the lock {self._name!r} was released before it was acquired")

    def leave(self) -> None:
        """Goes on in the background if the nodes are silent."""
        try:
            start(self.give_back, None).join(self._cluster.timeout * LEAVING_SHARE)
        except RuntimeError:  # Python is exiting, or out of threads
            self.give_back(None)

    def give_back(self, number: int | None) -> None:
        """Without a number, leaves the queue, and releases the lock if the owner has got it."""
        try:
            self._cluster.ask(self._request("DELETE", number=number),
                              retry_seconds=self._ttl if number else FAILOVER_SECONDS)
        except errors.FencingNumberMissing as refusal:
            self.give_back(int(refusal.details["lock"]["number"]))
        except errors.Error as error:
            if number and not isinstance(error, errors.NotLockHolder):
                _log.warning("the lock %r was not released, and will expire: %s", self._name, error)

    def _take_now(self, retry_seconds: float) -> Reply | None:
        """Returns None if the reply came too late to be of use, or is for the parent process."""
        reply = self._cluster.ask(self._take_request(), retry_seconds=retry_seconds)
        if self._ttl > MAX_GRANT_SECONDS:
            try:
                reply = self._cluster.ask(self._renewal(reply), retry_seconds=retry_seconds)
            except errors.NotLockHolder:
                return None
        is_in_time = time.monotonic() - reply.sent < self._ttl * TRUSTED_SHARE / 2
        return reply if is_in_time and reply.json["owner"] == self._id else None

    def _require_polls(self) -> None:
        """Raises if the cluster ignores `poll`, because a waiter could lose its place there. A node
        that is catching up ignores it too, so this asks all nodes, for a few seconds."""
        end = time.monotonic() + FAILOVER_SECONDS
        for asked, node in enumerate(self._cluster.rotation()):
            if asked >= self._cluster.size and time.monotonic() >= end:
                raise errors.conflict("old-log-format", f"the lock {self._name!r} is held, and "
                                      f"waiting needs log format 10. {INSTALL}")
            try:
                self._cluster.ask_node(node, self._take_request())
                return
            except errors.Error as error:
                if _keeps_place(error):
                    return
            time.sleep(PAUSE_SECONDS)

    def _wait_in_queue(self, deadline: float) -> None:
        """Returns when it is worth trying to take the lock again."""
        refusing: set[int] = set()  # the nodes that have refused their last poll
        nodes, due = self._cluster.rotation(), -math.inf
        while not self.is_done and (now := time.monotonic()) < deadline:
            if now >= due and len(self._open_polls) < MAX_POLLS:
                refusing.discard(node := next(nodes))
                self._polls_sent += 1
                self._open_polls.add(self._polls_sent)
                start(self._poll, node, self._polls_sent, refusing)
                due = now + POLL_SECONDS
            with contextlib.suppress(queue.Empty):
                pause = due - now if now < due else POLL_SECONDS
                error = self._polled.get(timeout=min(pause, deadline - now))
                if not error:
                    return
                if not error.retry and len(refusing) == self._cluster.size:
                    raise error
                if not isinstance(error, errors.LockHeld):
                    due = min(due, time.monotonic() + PAUSE_SECONDS)

    def _poll(self, node: int, count: int, refusing: set[int]) -> None:
        try:
            reply = self._send_poll(node, count)
        except errors.Error as error:
            if not error.retry:
                refusing.add(node)
            self._polled.put(error)
            if self.is_done and isinstance(error, errors.LockHeld):
                self.give_back(None)  # a poll that arrived after the release has kept a place
            return
        self._polled.put(None)
        if self.is_done:  # the request was overtaken by the release
            self.give_back(int(reply.json["number"]))

    def _send_poll(self, node: int, count: int) -> Reply:
        request = self._take_request(PLACE_SECONDS, count)._replace(wait=PLACE_SECONDS / 2)
        try:
            return self._cluster.ask_node(node, request, POLL_TIMEOUT_SECONDS)
        finally:
            self._open_polls.remove(count)

    def _take_request(self, wait: float = 0, poll: int = 1) -> Request:
        """Even a take that does not wait has `poll`, so that its refusal can say `keeps_place`."""
        return self._request("POST", wait, text=self._text, poll=poll,
                             ttl_ms=_milliseconds(min(self._ttl, MAX_GRANT_SECONDS)))

    def _renewal(self, taken: Reply) -> Request:
        return self._request("PUT", number=taken.json["number"], ttl_ms=_milliseconds(self._ttl))

    def _request(self, method: str, wait: float = 0, **parameters: object) -> Request:
        def is_expected(reply: dict[str, Any]) -> bool:
            return "held" in reply if method == "DELETE" else reply.get("owner") == owner

        owner = self._id
        target = _target(self._name, wait, owner=owner, **parameters)
        return Request(method, target, is_expected, wait=wait)


def holder_of(cluster: Cluster, name: str, other_than: int | None = None) -> Holder | None:
    """With a fencing number, or 0 for a free lock, waits a few seconds for a change."""
    wait = 0 if other_than is None else POLL_SECONDS
    try:
        held = cluster.ask(Request("GET", _target(name, wait, number=other_than),
                                   lambda it: it.get("name") == name, wait=wait)).json
    except errors.LockFree:
        return None
    return Holder(int(held["number"]), held["owner"], held["text"], held["since"])


def holders_of(cluster: Cluster, name: str) -> Iterator[Holder | None]:
    known = None
    while True:
        try:
            holder = holder_of(cluster, name, known)
        except errors.Error as error:
            if not error.retry:
                raise
            _log.warning("cannot see who holds the lock %r: %s", name, error)
            time.sleep(PAUSE_SECONDS)
            continue
        if (number := holder.number if holder else 0) != known:
            known = number
            yield holder


def _keeps_place(error: errors.Error) -> bool:
    return isinstance(error, errors.LockHeld) and "keeps_place" in error.details


def _target(name: str, wait: float, **parameters: object) -> str:
    parameters["wait_ms"] = _milliseconds(wait) or None
    given = {key: value for key, value in parameters.items() if value is not None}
    return f"/lock/{segment_of(name)}?{urlencode(given)}"


def _milliseconds(seconds: float) -> int:
    return math.ceil(seconds * 1000)
