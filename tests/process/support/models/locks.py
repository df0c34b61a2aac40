"""Locks and their queues. No lock expires while a test runs."""

# Each operation is a method, with one argument for each of its fields.
# pylint: disable=too-many-arguments,too-many-public-methods

import dataclasses
import itertools

from support.models import (DONE, MISSING, ODD, QUEUED, REFUSED, Learned, Matching, names_with,
                            operation, page, paging)
from support.models.series import now

HOUR_MS = 3_600_000
TTL_MS_MAX = 30 * 24 * HOUR_MS


def about(ttl_ms):
    return Matching(f"about {ttl_ms}", lambda left: left and -5000 < ttl_ms - left < HOUR_MS / 4)


@dataclasses.dataclass
class Claim:
    """A holder, or a waiter, which has no number yet."""
    owner: str
    ttl_ms: int | None
    text: str | None = None
    number: Learned | None = None
    since: Learned | None = None


class Locks:
    def __init__(self):
        self.holders, self.queues, self.releases = {}, {}, {}
        self.numbers = []
        self._waiters = (f"waiter-{number}" for number in itertools.count())

    def words(self, stem, drawn):
        """Returns the valid and the invalid values of each argument."""
        name, long = drawn.get("name"), "x" * 256
        holder = [self.holders[name]] * 3 if name in self.holders else []
        releases = self.releases.get(name, [])[-2:]
        owners = ["ann", ODD, long[1:], *(owner for owner, _ in releases),
                  *(each.owner for each in holder + self.queues.get(name, []))]
        numbers = [1, *(number for _, number in releases), *(each.number.value for each in holder)]
        return {"name": names_with(stem), "other": names_with(stem), **paging(stem),
                "owner": (owners, (long, "")), "token": (owners, ()),
                "number": (numbers, (0, "x")),
                "waiter": ((next(self._waiters),), (long,)),
                "ttl_ms": ((HOUR_MS, 2 * HOUR_MS, TTL_MS_MAX), (TTL_MS_MAX + 1, "x")),
                "text": ((None, None, ODD, long[1:]), (long,))}

    def totals(self):
        return {"locks_held": len(self.holders),
                "lock_waiters": sum(map(len, self.queues.values()))}

    def view(self, name):
        if not (holder := self.holders.get(name)):
            return {"name": name, "held": False}
        return {"name": name, "held": True, "number": holder.number, "owner": holder.owner,
                "text": holder.text or "", "since": holder.since,
                "expires_in_ms": holder.ttl_ms and about(holder.ttl_ms),
                "waiting": len(self.queues.get(name, []))}

    def result(self, verdict, name):
        view = self.view(name)
        return verdict, {"json": view, "error_json": view, "number": view.get("number")}

    def holds(self, name, owner, number=None):
        holder = self.holders.get(name)
        return bool(holder) and holder.owner == owner and (
            number is None or str(number) == str(holder.number.value))

    def grant(self, name, claim):
        highest = max((int(each.value) for each in self.numbers[-20:] if each.value), default=0)
        claim.number = Learned(f"above {highest}", lambda number: int(number) > highest)
        claim.since = now()
        self.numbers.append(claim.number)
        self.holders[name] = claim

    def pass_on(self, name):
        was_held = bool(self.holders.pop(name, None))
        if self.queues.get(name):
            self.grant(name, self.queues[name].pop(0))
        return was_held

    def dequeue(self, name, owner):
        """Returns the owner's place, or None if it has none."""
        queue = self.queues.get(name, [])
        place = next((each for each in queue if each.owner == owner), None)
        self.queues[name] = [each for each in queue if each is not place]
        return place

    # --- HTTP and the command line ----------------------------------------------------------------

    @operation("lock", "lock", """
        POST /lock/{name} owner={owner} ttl_ms={ttl_ms} text={text} -> number
        POST /lock/{name} owner={owner} ttl_ms={ttl_ms} text={text} wait_ms=0 -> json""")
    def take(self, user, name, owner, ttl_ms, text):
        if name not in self.holders:
            self.grant(name, Claim(owner, ttl_ms, text))
        return self.renew(user, name, owner, None, ttl_ms)

    @operation("lock", "lock_wait", """
        POST /lock/{name} owner={waiter} ttl_ms={ttl_ms} text={text} wait_ms=3600000 -> number""")
    def wait(self, user, name, waiter, ttl_ms, text):
        if name not in self.holders:
            return self.take(user, name, waiter, ttl_ms, text)
        self.queues.setdefault(name, []).append(place := Claim(waiter, ttl_ms, text))
        return QUEUED, {"place": place}

    @operation("lock", "lock", """
        PUT /lock/{name} owner={owner} number={number} ttl_ms={ttl_ms} -> number
        PUT /lock/{name} owner={owner} number={number} ttl_ms={ttl_ms} -> json""")
    def renew(self, _user, name, owner, number, ttl_ms):
        if not self.holds(name, owner, number):
            return self.result(REFUSED, name)
        holder = self.holders[name]
        holder.ttl_ms = holder.ttl_ms and max(holder.ttl_ms, ttl_ms)
        return self.result(DONE, name)

    @operation("lock", "lock", "DELETE /lock/{name} owner={owner} number={number} -> json")
    def release(self, _user, name, owner, number):
        releases = self.releases.setdefault(name, [])
        if self.holds(name, owner, number):
            releases.append((owner, str(number)))
            self.pass_on(name)
        return self.result(DONE if (owner, str(number)) in releases[-16:] else REFUSED, name)

    @operation("lock", "lock", "DELETE /lock/{name} owner={owner} -> json")
    def leave(self, _user, name, owner):
        self.dequeue(name, owner)  # its own request goes on waiting
        return self.result(REFUSED if self.holds(name, owner) else DONE, name)

    @operation("lock", None, """
        unlock {name} -> lines
        unlock {name} --number={number} -> lines""")
    def unlock(self, user, name, number):
        if not (holder := self.holders.get(name)):
            return DONE, {"lines": f"{name} is not held"}
        if not self.holds(name, holder.owner, number):
            return REFUSED, {}
        number = holder.number.value
        self.release(user, name, holder.owner, number)
        line = f"released {name}, which was held by {holder.owner} with number {number}"
        return DONE, {"lines": Matching(line, lambda text: text.startswith(line))}

    @operation("lock", "lock_read", "GET /lock/{name} -> json")
    def show(self, _user, name):
        return self.result(DONE if name in self.holders else MISSING, name)

    @operation("lock", "lock_read", "GET /lock prefix={prefix} after={after} limit={limit} -> json")
    def list(self, _user, prefix, after, limit):
        names, following = page(self.holders, prefix, after, limit)
        return DONE, {"json": {"locks": list(map(self.view, names)), "next": following}}

    # --- Redis ------------------------------------------------------------------------------------

    @operation("lock", "lock", """
        SET {name} {owner} NX PX {ttl_ms} -> okay
        SETNX {name} {owner} -> count
        MSETNX {name} {owner} -> count""")
    def set_if_free(self, _user, name, owner, ttl_ms):
        if name in self.holders:
            return DONE, {"okay": None, "count": 0}
        self.grant(name, Claim(owner, ttl_ms))
        return DONE, {"okay": "OK", "count": 1}

    @operation("lock", "lock", """
        SET {name} {owner} -> okay
        PSETEX {name} {ttl_ms} {owner} -> okay""")
    def set(self, user, name, owner, ttl_ms):
        self.set_if_free(user, name, owner, ttl_ms)
        if not self.holds(name, owner):
            return REFUSED, {}
        self.holders[name].ttl_ms = ttl_ms
        return DONE, {"okay": "OK"}

    @operation("lock", "lock", "GETSET {name} {owner} -> before")
    def take_over(self, _user, name, owner):
        before = self.view(name).get("owner")
        if before != owner:
            self.grant(name, self.dequeue(name, owner) or Claim(owner, None))
            self.holders[name].text = None
        self.holders[name].ttl_ms = None
        return DONE, {"before": before}

    @operation("lock", "lock", """
        PEXPIRE {name} {ttl_ms} -> count
        PERSIST {name} -> count""")
    def expire(self, _user, name, ttl_ms):
        holder = self.holders.get(name)
        if not holder or not (ttl_ms or holder.ttl_ms):
            return DONE, {"count": 0}
        holder.ttl_ms = ttl_ms
        return DONE, {"count": 1}

    @operation("lock", "lock", """
        DEL {name} {other} -> count
        EXPIRE {name} 0 -> count""")
    def delete(self, _user, name, other):
        return DONE, {"count": sum(map(self.pass_on, {name, other}))}

    @operation("lock", "lock_read", """
        MGET {name} {other} -> owners
        EXISTS {name} {other} -> count
        PTTL {name} -> ttl_ms
        LOCK.NUMBER {name} {token} -> number""")
    def read(self, _user, name, other, token):
        view, other_view = self.view(name), self.view(other)
        return DONE, {"owners": [view.get("owner"), other_view.get("owner")],
                      "count": view["held"] + other_view["held"],
                      "ttl_ms": view.get("expires_in_ms", -2) or -1,
                      "number": view["number"] if self.holds(name, token) else None}
