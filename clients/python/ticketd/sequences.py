"""Sequences of 64-bit ids, and timestamps."""

import functools
import re
from collections.abc import Callable
from typing import Any

from ticketd import errors
from ticketd.cluster import Cluster, Request, segment_of
from ticketd.forks import this_process
from ticketd.supply import MAX_COUNT, Supply
from ticketd.threads import Runtime, this_runtime

MAX_ID = 2**64 - 1
MAX_TIMESTAMP_COUNT = 1000
Highest = int | None | Callable[[], int | None]


class _Ids:
    """The calls of sequences and of timestamps."""

    def __init__(self, current_cluster: Callable[[], Cluster], requests: "_Requests", cache: int,
                 max_count: int) -> None:
        self._current_cluster = current_cluster
        self._max_count = max_count
        self._new_supply: Callable[[Cluster], Supply] = lambda cluster: Supply(
            functools.partial(requests.fetch, cluster), cache, max_count)
        # By cluster too, because each throwaway node begins empty.
        self._supplies: dict[tuple[Runtime, Cluster], Supply] = {}

    def next(self) -> int:
        """Returns a new id, which is never 0."""
        return self._allowed(self._take(1))

    def take(self, count: int) -> range:
        """Returns consecutive new ids: up to 1,000,000 of a sequence, or 1,000 timestamps."""
        count = _integer("count", count, 0, self._max_count)
        return self._range(self._take(count), count) if count else range(0)

    async def next_async(self) -> int:
        return self._allowed(await self._supply().take_async(1))

    async def take_async(self, count: int) -> range:
        count = _integer("count", count, 0, self._max_count)
        return self._range(await self._supply().take_async(count), count) if count else range(0)

    def _take(self, count: int) -> int:
        process = this_process()
        first = self._supply().take(count)
        return first if process == this_process() else self._take(count)  # the parent has those

    def _supply(self) -> Supply:
        cluster = self._current_cluster()
        key = this_runtime(), cluster
        return self._supplies.get(key) or self._supplies.setdefault(key, self._new_supply(cluster))

    def _range(self, first: int, count: int) -> range:
        return range(first, self._allowed(first + count - 1) + 1)

    def _allowed(self, taken: int) -> int:
        return taken


class Sequence(_Ids):
    """A sequence. Keep it, and share it between threads, tasks and forks: concurrent callers share
    a request, and each request names the largest id so far, which a cluster must have reached."""

    def __init__(self, current_cluster: Callable[[], Cluster], name: str, *, highest: Highest,
                 cache: int, maximum: int) -> None:
        super().__init__(current_cluster, _Requests(f"/seq/{segment_of(name)}", highest, name),
                         _integer("cache", cache, 0, MAX_COUNT), MAX_COUNT)
        self.name = name
        self._maximum = _integer("max", maximum, 1, MAX_ID)

    def _allowed(self, taken: int) -> int:
        if taken > self._maximum:
            raise errors.conflict(
                "sequence-used-up", f"sequence {self.name!r} has reached {taken}, which "
                f"is above your max of {self._maximum}. Widen the column, and raise max")
        return taken


class Timestamps(_Ids):
    """Ordered ids that are also the time, in microseconds since 1970. Keep this object, and share
    it like a Sequence."""

    def __init__(self, current_cluster: Callable[[], Cluster], highest: Highest) -> None:
        super().__init__(current_cluster, _Requests("/timestamp", highest), 0, MAX_TIMESTAMP_COUNT)


class _Requests:  # pylint: disable=too-few-public-methods
    """Gets ranges that are above all ids which the application is known to have. Only a sequence
    has a name."""

    def __init__(self, path: str, highest: Highest, name: str = "") -> None:
        self._name = name
        self._path = path
        self._stored: Highest = highest if callable(highest) else _stored_id(highest)
        self._highest: dict[Cluster, int] = {}

    def fetch(self, cluster: Cluster, count: int) -> range:
        if cluster not in self._highest:
            stored = self._stored
            self._highest[cluster] = _stored_id(stored() if callable(stored) else stored)
        # A new sequence begins at 0, which an auto-increment column replaces with its next value.
        while (first := self._ask(cluster, count)) == 0:
            if self._ask(cluster, 1) == count:
                return range(1, count + 1)
        return range(first, first + count)

    def _ask(self, cluster: Cluster, count: int) -> int:
        def is_expected(reply: dict[str, Any]) -> bool:
            return reply.get("count") == count and str(reply.get("first")).isdecimal()

        highest = self._highest[cluster]
        target = f"{self._path}?count={count}" + (f"&highest={highest}" if highest else "")
        try:
            reply = cluster.ask(Request("POST", target, is_expected,
                                        may_be_redirected=bool(self._name)))
        except errors.NoRoute as refusal:
            if not self._name:
                refusal.details["detail"] += (
                    " (timestamps need ticketd 3.0: upgrade the nodes, or check their URLs)")
            raise
        except errors.SequenceBehind as refusal:
            whose = f"The sequence is {self._name!r}, and your" if self._name else "Your"
            refusal.details["detail"] += f". {whose} highest is {highest}"
            refusal.details["highest"] = str(highest)
            raise
        first = int(reply.json["first"])
        if highest and first <= highest:
            source = f"sequence {self._name!r}" if self._name else "the cluster"
            raise errors.conflict(
                "sequence-behind", f"{source} is behind the application, "
                f"which has {highest}: it has issued {first}, so the node ignores `highest`. "
                "Run: ticketd upgrade", highest=str(highest))
        self._highest[cluster] = first + count - 1
        return first


def _stored_id(value: object) -> int:
    return 0 if value is None else _integer("highest", value, 0, MAX_ID)


def _integer(name: str, value: object, least: int, most: int) -> int:
    """Accepts a database's Decimal, but no float, which may have been rounded."""
    if not (re.fullmatch("[0-9]{1,20}", str(value)) and least <= int(str(value)) <= most):
        raise ValueError(f"{name} must be an integer from {least} to {most}, but is {value!r}")
    return int(str(value))
