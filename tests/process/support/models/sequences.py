"""A model of sequences, which are also the counters of the Redis protocol."""

from support.models import (DONE, FORBIDDEN, MISSING, REFUSED, REPLAYED, Cli, Http, Outcome, Redis,
                            Values, name_values, operation, page, paging_values)

KEY_REUSED = Outcome(422, redis_error="ERR", label="refused")


class Sequences:
    def __init__(self):
        self.lasts = {}  # the last number of each sequence
        self.keys = {}  # the request and its first number, by user and idempotency key
        self.issued = 0

    @staticmethod
    def argument_values(stem, _chosen):
        keys = (*(f"{stem}-{letter}" for letter in "abc"), stem.ljust(64, "k"))
        return {"name": name_values(stem), "name2": name_values(stem), **paging_values(stem),
                "count": Values(valid=(None, None, 1, 3, 3, 1_000_000),
                                invalid=(0, 1_000_001, -1, "x")),
                "key": Values(valid=(None,) * 6 + keys, invalid=("k" * 65, "a b")),
                "last": Values(valid=(0, 0, 1, 2, 5, 9, 5_000_000), invalid=(-1, 2**64, "x"))}

    def totals(self):
        return {"sequences": len(self.lasts), "idempotency_keys": len(self.keys)}

    @operation(permission="take", operation_label="take", requests=[
        Http("POST /seq/{name}?count={count}", header="Idempotency-Key: {key}",
             expect=("text", "json")),
        Redis("TICKET {name} [COUNT {count}] [IDEMPOTENT {key}]", expect="reply"),
        Redis("TICKET {name} [IDEMPOTENT {key}] [COUNT {count}]", expect="reply"),
        Cli("next {name} [--count={count}] [--idempotency-key={key}]", expect="line")])
    def take(self, user, name, count, key):
        outcome, size = REPLAYED, count or 1
        if (user.name, key) in self.keys:
            request, first = self.keys[user.name, key]
            if request != (name, size):
                return KEY_REUSED, {}
        else:
            outcome, first = DONE, self.lasts.get(name, -1) + 1
            self.lasts[name] = first + size - 1
            self.issued += size
            if key:
                self.keys[user.name, key] = (name, size), first
        last = first + size - 1
        return outcome, {"text": f"{first}-{last}" if count else str(first),
                         "line": f"{first}-{last}" if size > 1 else str(first),
                         "json": {"first": str(first), "last": str(last), "count": size},
                         "reply": [first, last] if count else first}

    @operation(permission="take", operation_label="take", requests=[
        Redis("INCR {name}", expect="last"),
        Redis("INCRBY {name} {count}", expect="last")])
    def increment(self, _user, name, count):
        self.lasts[name] = self.lasts.get(name, 0) + (count or 1)
        self.issued += count or 1
        return DONE, {"last": self.lasts[name]}

    @operation(permission="read", operation_label="read", requests=[
        Http("GET /seq/{name}", expect="text"),
        Redis("TICKET.GET {name}", expect="last"),
        Redis("GET {name}", expect="value"),
        Redis("TTL {name}", expect="ttl"),
        Cli("get {name}", expect="text")])
    def read(self, _user, name):
        last = self.lasts.get(name, -1)
        return DONE, {"text": str(last), "last": last, "value": None if last < 0 else str(last),
                      "ttl": -2 if last < 0 else -1}

    @operation(permission="read", operation_label="read", requests=[
        Http("GET /seq/?key={name}&key={name2}", expect="json"),
        Http("POST /seq/?key={name}", form="key={name2}&numbers=string", expect="strings_json"),
        Redis("TICKET.MGET {name} {name2}", expect="lasts"),
        Redis("MGET {name} {name2}", expect="values"),
        Redis("EXISTS {name} {name2}", expect="count")])
    def read_two(self, _user, name, name2):
        lasts = [self.lasts.get(each, -1) for each in (name, name2)]
        return DONE, {"json": dict(zip((name, name2), lasts)), "lasts": lasts,
                      "strings_json": dict(zip((name, name2), map(str, lasts))),
                      "values": [None if last < 0 else str(last) for last in lasts],
                      "count": sum(last >= 0 for last in lasts)}

    @operation(permission="read", operation_label="list", requests=[
        Http("GET /seq?prefix={prefix}&after={after}&limit={limit}", expect="json")])
    def list(self, _user, prefix, after, limit):
        names, following = page(self.lasts, prefix, after, limit)
        return DONE, {"json": {"next": following, "sequences": [
            {"key": name, "last": str(self.lasts[name])} for name in names]}}

    @operation(permission="read", operation_label=None, requests=[
        Cli("list [--prefix={prefix}] [--after={after}]", expect="lines"),
        Cli("list [--prefix={prefix}] [--after={after}] --limit=2", expect="json")])
    def print_list(self, _user, prefix, after):
        names, _ = page(self.lasts, prefix, after, len(self.lasts))
        return DONE, {"lines": "\n".join(f"{name}\t{self.lasts[name]}" for name in names),
                      "json": {"more": len(names) > 2, "sequences": [
                          {"key": name, "last": self.lasts[name]} for name in names[:2]]}}

    @operation(permission="advance", operation_label="advance", requests=[
        Http("PUT /seq/{name}", body="{last}", expect="text")])
    def advance(self, _user, name, last):
        if last < self.lasts.get(name, -1):
            return REFUSED, {}
        self.lasts[name] = last
        return DONE, {"text": str(last)}

    @operation(permission="advance", operation_label="advance", requests=[
        Redis("SET {name} {last}", expect="okay"),
        Redis("SET {name} {last} PX 1", expect="okay"),
        Redis("PSETEX {name} 1 {last}", expect="okay")])
    def set_counter(self, _user, name, last):
        if last <= self.lasts.get(name, -1):
            return REFUSED, {}
        self.lasts[name] = last
        return DONE, {"okay": "OK"}

    @operation(permission=None, operation_label="advance", requests=[
        Redis("SET {name} {last} EX 1 NX", expect="okay"),
        Redis("SETNX {name} {last}", expect="count")])
    def set_counter_if_new(self, user, name, last):
        if not user.may("advance" if last else "take", name):
            return FORBIDDEN, {}
        is_new = name not in self.lasts
        self.lasts.setdefault(name, last)
        return DONE, {"okay": "OK" if is_new else None, "count": int(is_new)}

    @operation(permission="delete", operation_label="delete", requests=[
        Http("DELETE /seq/{name}", expect="text")])
    def delete(self, _user, name):
        if name not in self.lasts:
            return MISSING, {}
        return DONE, {"text": str(self.lasts.pop(name))}

    @operation(permission="delete", operation_label="delete", requests=[
        Redis("DEL {name}", expect="count"),
        Redis("UNLINK {name} {name2}", expect="count")])
    def delete_counters(self, _user, name, name2):
        return DONE, {"count": sum(self.lasts.pop(each, -1) >= 0 for each in (name, name2))}
