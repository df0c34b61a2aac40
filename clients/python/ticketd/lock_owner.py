"""Sends the requests that take, renew and release a lock."""

import asyncio
import collections
import contextlib
import functools
import logging
import math
import os
import socket
import threading
import time
import uuid
from collections.abc import Callable, Iterator
from typing import Any, NamedTuple
from urllib.parse import urlencode

from ticketd import errors
from ticketd.closing import Closing
from ticketd.cluster import PAUSE_SECONDS, Cluster, Reply, Request, segment_of
from ticketd.forks import Process, this_process
from ticketd.slots import Slots
from ticketd.threads import Inbox, pause, start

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
POLL_TIMEOUT_SECONDS = 3
# A poll gives up its slot after this time, because it is probably waiting in the queue.
SLOT_SECONDS = 0.1
WARNING_SECONDS = 10
# A caller that gives up waits for this share of the client's timeout to leave the queue.
LEAVING_SHARE = 1 / 3
# A take may arrive after its owner has died or released the lock. So it asks for at most this
# long, and a renewal asks for the rest.
MAX_GRANT_SECONDS = 10

_log = logging.getLogger("ticketd")


class Loss(threading.Event):
    """Is set once the holder must stop: the lock may expire soon, has been released, belongs to the
    parent of this process, or its client is closed. It reads the clock, so it does not depend on
    another thread."""

    def __init__(self, deadline: float, closing: Closing) -> None:
        super().__init__()
        self._deadline = deadline
        self._closing = closing
        self._process = this_process()

    def is_set(self) -> bool:
        if self._process != this_process():
            return True
        if not super().is_set() and (self._closing.is_closed or time.monotonic() >= self._deadline):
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

    def wake_waiters(self) -> None:
        """Uses another thread, because a signal handler may have interrupted wait()."""
        with contextlib.suppress(RuntimeError):  # Python is exiting, or out of threads
            start(self.set)

    def _pauses(self, timeout: float | None) -> Iterator[float]:
        end = math.inf if timeout is None else time.monotonic() + timeout
        while not self.is_set() and (now := time.monotonic()) < end:
            yield min(end, self._deadline) - now


class _Outcome(NamedTuple):
    """The end of a take or a poll."""

    result: Reply | Exception
    node: int

    def has_found_queue_full(self) -> bool:
        cause = getattr(self.result, "__cause__", None)
        return isinstance(cause, errors.Refusal) and cause.name == "lock-queue-full"


class Owner:  # pylint: disable=too-many-instance-attributes
    """Sends the requests of one Lock. Each take or poll has a thread, which outlives a caller that
    gives up: the request may arrive after the DELETE, and must then be undone."""

    def __init__(self, cluster: Cluster, closing: Closing, name: str, *, ttl: float, text: str,
                 hold: float) -> None:
        # pylint: disable=too-many-arguments
        self.is_done = False
        self.closing = closing
        self._cluster = cluster
        self._name = name
        self._ttl = ttl
        self._text = text
        self._hold = hold
        self._hold_end = -math.inf  # no request may free the lock before this time
        self._ids: dict[Process, str] = collections.defaultdict(
            lambda: f"{socket.gethostname()}:{os.getpid()}:{uuid.uuid4().hex}")
        self._outcomes: Inbox[_Outcome | None] = Inbox()
        self._polls_sent = 0
        self._poll_slots: Slots | None = cluster.first_polls  # shared, for the next poll
        self._must_leave = False
        self._warn_at = -math.inf

    @property
    def _id(self) -> str:
        """A wait that outlives a fork goes on in the child as another owner."""
        return self._ids[this_process()]

    def take(self, deadline: float) -> Reply:
        """Returns the reply from whose request the time to live counts."""
        late_replies = 0
        while late_replies < MAX_LATE_REPLIES:
            grant = self._wait_in_queue(deadline) or self._take_now()
            try:
                if reply := self._confirmed(grant, deadline):
                    return reply
                late_replies += 1
            except errors.Error as error:
                if not error.retry or time.monotonic() >= deadline:
                    raise
                self._warn(error)
        raise errors.Unavailable(f"replies are too slow for the lock {self._name!r}. Raise its ttl")

    def trusted_until(self, reply: Reply) -> float:
        return reply.sent + self._ttl * TRUSTED_SHARE

    def begin_hold(self) -> None:
        self._hold_end = time.monotonic() + self._hold

    def keep_renewing(self, reply: Reply, lost: Loss) -> None:
        self.closing.add(lost.wake_waiters)
        request = self._renewal(reply, self._ttl)._replace(slots="renewals")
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
        self.closing.remove(lost.wake_waiters)
        # The holder may have seen the loss first, and released the lock because of it.
        has_ended_in_time = ((self.is_done or self.closing.is_closed)
                             and time.monotonic() < self.trusted_until(reply))
        lost.set()
        if not has_ended_in_time and reply.json["owner"] == self._id:
            _log.warning("lost the lock %r: %s", self._name, failure or "no renewal in time")

    def finish(self) -> None:
        self.is_done = True
        self.wake()

    def wake(self) -> None:
        self._outcomes.put(None)

    def raise_if_done(self) -> None:
        self.closing.raise_if_closed()
        if self.is_done:
            raise errors.Error(f"the lock {self._name!r} was released before it was acquired")

    def leave(self) -> None:
        """Goes on in the background if the nodes are silent."""
        def run() -> None:
            self.give_back(None)
            left.put(None)

        if not self._must_leave:
            return
        left: Inbox[None] = Inbox()
        try:
            start(run)
            left.get(self._cluster.timeout * LEAVING_SHARE)
        except RuntimeError:  # Python is exiting, or out of threads
            self.give_back(None)

    def give_back(self, number: int | None) -> None:
        """Without a number, leaves the queue, and releases the lock if the owner has got it."""
        if (hold_left := self._hold_end - time.monotonic()) > 0:
            with contextlib.suppress(RuntimeError):  # Python is exiting, or out of threads
                if hold_left < self._ttl:
                    start(self._give_back_after_hold, number)
            return
        try:
            self._cluster.ask(self._request("DELETE", number=number),
                              retry_seconds=self._ttl if number else FAILOVER_SECONDS)
        except errors.FencingNumberMissing as refusal:
            self.give_back(int(refusal.details["lock"]["number"]))
        except errors.Error as error:
            if number and not isinstance(error, errors.NotLockHolder):
                _log.warning("the lock %r was not released, and will expire: %s", self._name, error)

    def _give_back_after_hold(self, number: int | None) -> None:
        """The last renewal may reach beyond the hold, and would then block the next run."""
        if not self.closing.wait(self._hold_end - time.monotonic()):
            self.give_back(number)

    def _confirmed(self, reply: Reply, deadline: float) -> Reply | None:
        """Renews a grant that is too short or too old. Returns None if the lock is gone, the reply
        came too late to be of use, or it is for the parent process."""
        def is_fresh() -> bool:
            return time.monotonic() - reply.sent < self._ttl * TRUSTED_SHARE / 2

        if self._ttl > MAX_GRANT_SECONDS or self._hold or not is_fresh():
            request = self._renewal(reply, max(self._ttl, self._hold))
            retry_seconds = max(deadline - time.monotonic(), FAILOVER_SECONDS)
            try:
                reply = self._cluster.ask(request._replace(first_node=reply.node),
                                          retry_seconds=retry_seconds)
            except errors.NotLockHolder:
                return None
        return reply if is_fresh() and reply.json["owner"] == self._id else None

    def _take_now(self) -> Reply:
        self._outcomes = Inbox()
        request = self._take_request()._replace(check_wanted=self.raise_if_done)
        self._begin(functools.partial(self._cluster.ask, request, retry_seconds=FAILOVER_SECONDS))
        while not (outcome := self._outcomes.get()):
            self.raise_if_done()
        if isinstance(outcome.result, Reply):
            return outcome.result
        if isinstance(outcome.result, errors.LockHeld) and not self._polls_sent:
            self._must_leave = False
        raise outcome.result

    def _wait_in_queue(self, deadline: float) -> Reply | None:
        """Returns None at the deadline."""
        self._outcomes = Inbox()  # older polls may report a grant that is gone
        failures: dict[int, errors.Error] = {}  # by node, since the last sign of a working queue
        nodes, due = self._cluster.rotation(), -math.inf
        while (now := time.monotonic()) < deadline:
            self.raise_if_done()
            if now >= due:
                outcome, due = self._poll(next(nodes), deadline)
            else:
                outcome = self._outcomes.get(min(due, deadline) - now)
            if not outcome:
                continue
            if isinstance(outcome.result, Reply):
                return outcome.result
            if isinstance(outcome.result, errors.LockHeld):
                failures.clear()
            elif outcome.has_found_queue_full():
                self._poll_slots = self._cluster.overflow
                self._warn(outcome.result)
            else:
                due = min(due, time.monotonic() + self._pause_after(outcome, failures))
        return None

    def _pause_after(self, outcome: _Outcome, failures: dict[int, errors.Error]) -> float:
        """Adds a failed poll to the failures, and raises if it ends the wait."""
        error = outcome.result
        assert isinstance(error, Exception)
        if not isinstance(error, errors.Error) or (
                isinstance(error, errors.Refusal) and error.is_from_cluster and not error.retry):
            raise error
        failures[outcome.node] = error
        if len(failures) < self._cluster.size:
            return 0
        if not any(each.retry for each in failures.values()):
            raise error
        self._warn(error)
        return PAUSE_SECONDS

    def _poll(self, node: int, deadline: float) -> tuple[_Outcome | None, float]:
        """Returns an outcome that came at once, and the time for the next poll."""
        slots, self._poll_slots = self._poll_slots or Slots(1), None
        with slots.claim() as slot:
            if not (slot.take() or slot.wait(deadline - time.monotonic())):
                return None, deadline
            self._polls_sent += 1
            request = self._take_request(PLACE_SECONDS, poll=self._polls_sent)
            sent = time.monotonic()
            self._begin(functools.partial(
                self._cluster.ask_node, node, request._replace(wait=PLACE_SECONDS / 2),
                POLL_TIMEOUT_SECONDS), node)
            slot_end = min(sent + SLOT_SECONDS, deadline)
            outcome = self._outcomes.get(slot_end - sent)
            if outcome and outcome.has_found_queue_full():  # or the next waiter would try too soon
                pause(slot_end - time.monotonic())
            return outcome, sent + POLL_SECONDS

    def _begin(self, ask: Callable[[], Reply], node: int = 0) -> None:
        def run() -> None:
            result: Reply | Exception
            try:
                result = ask()
            except Exception as error:  # pylint: disable=broad-except
                result = error
            was_overtaken = self.is_done
            outcomes.put(_Outcome(result, node))
            if was_overtaken and isinstance(result, (Reply, errors.LockHeld)):
                self.give_back(int(result.json["number"]) if isinstance(result, Reply) else None)

        outcomes, self._must_leave = self._outcomes, True
        self.raise_if_done()
        start(run)

    def _warn(self, error: Exception) -> None:
        if (now := time.monotonic()) >= self._warn_at:
            self._warn_at = now + WARNING_SECONDS
            _log.warning("still waiting for the lock %r: %s", self._name, error)

    def _take_request(self, wait: float = 0, poll: int | None = None) -> Request:
        return self._request("POST", wait, text=self._text, poll=poll,
                             ttl_ms=_milliseconds(min(self._ttl, MAX_GRANT_SECONDS)))

    def _renewal(self, taken: Reply, seconds: float) -> Request:
        request = self._request("PUT", number=taken.json["number"], ttl_ms=_milliseconds(seconds))
        return request._replace(check_wanted=self.closing.raise_if_closed)

    def _request(self, method: str, wait: float = 0, **parameters: object) -> Request:
        def is_expected(reply: dict[str, Any]) -> bool:
            return "held" in reply if method == "DELETE" else reply.get("owner") == owner

        owner = self._id
        target = target_of(self._name, wait, owner=owner, **parameters)
        return Request(method, target, is_expected, slots="calls" if method == "POST" else None)


def target_of(name: str, wait: float, **parameters: object) -> str:
    parameters["wait_ms"] = _milliseconds(wait) or None
    given = {key: value for key, value in parameters.items() if value is not None}
    return f"/lock/{segment_of(name)}?{urlencode(given)}"


def _milliseconds(seconds: float) -> int:
    return math.ceil(seconds * 1000)
