"""A model of locks and their queues. No lock expires while a test runs."""

# Each operation is a method, with one argument for each of its fields.
# pylint: disable=too-many-arguments,too-many-public-methods

import dataclasses
import itertools

from support.models import (DONE, MISSING, NEEDS_ESCAPING, QUEUED, REFUSED, Cli, Http, Learned,
                            Matching, Redis, Values, name_values, now, operation, page,
                            paging_values)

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
    has_left: bool = False


class Locks:
    def __init__(self):
        self.holders, self.queues = {}, {}  # one Claim, and a list of them, by name
        self.releases = {}  # a list of (owner, number), by name
        self.numbers = []  # all fencing numbers so far
        self._waiters = (f"waiter-{number}" for number in itertools.count())

    def argument_values(self, stem, chosen):
        """Prefers the owners and numbers that the chosen lock has or had."""
        name, longest, too_long = chosen.get("name"), "x" * 255, "x" * 256
        holder = [self.holders[name]] * 3 if name in self.holders else []
        releases = self.releases.get(name, [])[-2:]
        owners = ["ann", NEEDS_ESCAPING, longest, *(owner for owner, _ in releases),
                  *(each.owner for each in holder + self.queues.get(name, []))]
        numbers = [1, *(number for _, number in releases), *(each.number.value for each in holder)]
        return {"name": name_values(stem), "name2": name_values(stem), **paging_values(stem),
                "owner": Values(valid=owners, invalid=(too_long, "")),
                "token": Values(valid=owners),
                "number": Values(valid=numbers, invalid=(0, "x")),
                "waiter": Values(valid=(next(self._waiters),), invalid=(too_long,)),
                "ttl_ms": Values(valid=(HOUR_MS, 2 * HOUR_MS, TTL_MS_MAX),
                                 invalid=(TTL_MS_MAX + 1, "x")),
                "text": Values(valid=(None, None, NEEDS_ESCAPING, longest), invalid=(too_long,))}

    def totals(self):
        return {"locks_held": len(self.holders),
                "lock_waiters": sum(map(len, self.queues.values()))}

    def as_json(self, name):
        if not (holder := self.holders.get(name)):
            return {"name": name, "held": False}
        return {"name": name, "held": True, "number": holder.number, "owner": holder.owner,
                "text": holder.text or "", "since": holder.since,
                "expires_in_ms": holder.ttl_ms and about(holder.ttl_ms),
                "waiting": len(self.queues.get(name, []))}

    def result(self, outcome, name):
        lock = self.as_json(name)
        return outcome, {"json": lock, "error_json": lock, "number": lock.get("number")}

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

    def free_for_next_waiter(self, name):
        was_held = bool(self.holders.pop(name, None))
        if self.queues.get(name):
            self.grant(name, self.queues[name].pop(0))
        return was_held

    def dequeue(self, name, owner):
        """Removes the owner's Claim from the queue, and returns it, or None if it has none."""
        queue = self.queues.get(name, [])
        claim = next((each for each in queue if each.owner == owner), None)
        self.queues[name] = [each for each in queue if each is not claim]
        return claim

    # --- HTTP and the command line ----------------------------------------------------------------

    @operation(permission="lock", operation_label="lock", requests=[
        Http("POST /lock/{name}", form="owner={owner}&ttl_ms={ttl_ms}&text={text}",
             expect="number"),
        Http("POST /lock/{name}", form="owner={owner}&ttl_ms={ttl_ms}&text={text}&wait_ms=0",
             expect="json")])
    def take(self, user, name, owner, ttl_ms, text):
        if name not in self.holders:
            self.grant(name, Claim(owner, ttl_ms, text))
        return self.renew(user, name, owner, None, ttl_ms)

    @operation(permission="lock", operation_label="lock_wait", requests=[
        Http("POST /lock/{name}", form="owner={waiter}&ttl_ms={ttl_ms}&text={text}&wait_ms=3600000",
             expect="number")])
    def wait(self, user, name, waiter, ttl_ms, text):
        if name not in self.holders:
            return self.take(user, name, waiter, ttl_ms, text)
        self.queues.setdefault(name, []).append(claim := Claim(waiter, ttl_ms, text))
        return QUEUED, {"claim": claim}

    @operation(permission="lock", operation_label="lock", requests=[
        Http("PUT /lock/{name}", form="owner={owner}&number={number}&ttl_ms={ttl_ms}",
             expect=("number", "json"))])
    def renew(self, _user, name, owner, number, ttl_ms):
        if not self.holds(name, owner, number):
            return self.result(REFUSED, name)
        holder = self.holders[name]
        holder.ttl_ms = holder.ttl_ms and max(holder.ttl_ms, ttl_ms)
        return self.result(DONE, name)

    @operation(permission="lock", operation_label="lock", requests=[
        Http("DELETE /lock/{name}", form="owner={owner}&number={number}", expect="json")])
    def release(self, _user, name, owner, number):
        releases = self.releases.setdefault(name, [])
        if self.holds(name, owner, number):
            releases.append((owner, str(number)))
            self.free_for_next_waiter(name)
        return self.result(DONE if (owner, str(number)) in releases[-16:] else REFUSED, name)

    @operation(permission="lock", operation_label="lock", requests=[
        Http("DELETE /lock/{name}", form="owner={owner}", expect="json")])
    def leave_queue(self, _user, name, owner):
        if claim := self.dequeue(name, owner):
            claim.has_left = True
        return self.result(REFUSED if self.holds(name, owner) else DONE, name)

    @operation(permission="lock", operation_label=None, requests=[
        Cli("unlock {name}", expect="lines"),
        Cli("unlock {name} --number={number}", expect="lines")])
    def unlock(self, user, name, number):
        if not (holder := self.holders.get(name)):
            return DONE, {"lines": f"{name} is not held"}
        if not self.holds(name, holder.owner, number):
            return REFUSED, {}
        number = holder.number.value
        self.release(user, name, holder.owner, number)
        line = f"released {name}, which was held by {holder.owner} with number {number}"
        return DONE, {"lines": Matching(line, lambda text: text.startswith(line))}

    @operation(permission="lock", operation_label="lock_read", requests=[
        Http("GET /lock/{name}", expect="json")])
    def show(self, _user, name):
        return self.result(DONE if name in self.holders else MISSING, name)

    @operation(permission="lock", operation_label="lock_read", requests=[
        Http("GET /lock?prefix={prefix}&after={after}&limit={limit}", expect="json")])
    def list(self, _user, prefix, after, limit):
        names, following = page(self.holders, prefix, after, limit)
        return DONE, {"json": {"locks": list(map(self.as_json, names)), "next": following}}

    # --- Redis ------------------------------------------------------------------------------------

    @operation(permission="lock", operation_label="lock", requests=[
        Redis("SET {name} {owner} NX PX {ttl_ms}", expect="okay"),
        Redis("SETNX {name} {owner}", expect="count"),
        Redis("MSETNX {name} {owner}", expect="count")])
    def set_if_free(self, _user, name, owner, ttl_ms):
        if name in self.holders:
            return DONE, {"okay": None, "count": 0}
        self.grant(name, Claim(owner, ttl_ms))
        return DONE, {"okay": "OK", "count": 1}

    @operation(permission="lock", operation_label="lock", requests=[
        Redis("SET {name} {owner}", expect="okay"),
        Redis("PSETEX {name} {ttl_ms} {owner}", expect="okay")])
    def set(self, user, name, owner, ttl_ms):
        self.set_if_free(user, name, owner, ttl_ms)
        if not self.holds(name, owner):
            return REFUSED, {}
        self.holders[name].ttl_ms = ttl_ms
        return DONE, {"okay": "OK"}

    @operation(permission="lock", operation_label="lock", requests=[
        Redis("GETSET {name} {owner}", expect="before")])
    def take_over(self, _user, name, owner):
        before = self.as_json(name).get("owner")
        if before != owner:
            self.grant(name, self.dequeue(name, owner) or Claim(owner, None))
            self.holders[name].text = None
        self.holders[name].ttl_ms = None
        return DONE, {"before": before}

    @operation(permission="lock", operation_label="lock", requests=[
        Redis("PEXPIRE {name} {ttl_ms}", expect="count"),
        Redis("PERSIST {name}", expect="count")])
    def expire(self, _user, name, ttl_ms):
        holder = self.holders.get(name)
        if not holder or not (ttl_ms or holder.ttl_ms):
            return DONE, {"count": 0}
        holder.ttl_ms = ttl_ms
        return DONE, {"count": 1}

    @operation(permission="lock", operation_label="lock", requests=[
        Redis("DEL {name} {name2}", expect="count"),
        Redis("EXPIRE {name} 0", expect="count")])
    def delete(self, _user, name, name2):
        return DONE, {"count": sum(map(self.free_for_next_waiter, {name, name2}))}

    @operation(permission="lock", operation_label="lock_read", requests=[
        Redis("MGET {name} {name2}", expect="owners"),
        Redis("EXISTS {name} {name2}", expect="count"),
        Redis("PTTL {name}", expect="ttl_ms"),
        Redis("LOCK.NUMBER {name} {token}", expect="number")])
    def read(self, _user, name, name2, token):
        lock, other_lock = self.as_json(name), self.as_json(name2)
        return DONE, {"owners": [lock.get("owner"), other_lock.get("owner")],
                      "count": lock["held"] + other_lock["held"],
                      "ttl_ms": lock.get("expires_in_ms", -2) or -1,
                      "number": lock["number"] if self.holds(name, token) else None}
