"""Sequences, which are also the counters of the Redis protocol."""

from support.models import (DONE, FORBIDDEN, MISSING, REFUSED, REPLAYED, Verdict, names_with,
                            operation, page, paging)

KEY_REUSED = Verdict(422, "ERR", "refused")


class Sequences:
    def __init__(self):
        self.lasts, self.keys = {}, {}
        self.issued = 0

    @staticmethod
    def words(stem, _drawn):
        """Returns the valid and the invalid values of each argument."""
        keys = (*(f"{stem}-{letter}" for letter in "abc"), stem.ljust(64, "k"))
        return {"name": names_with(stem), "other": names_with(stem), **paging(stem),
                "count": ((None, None, 1, 3, 3, 1_000_000), (0, 1_000_001, -1, "x")),
                "key": ((None,) * 6 + keys, ("k" * 65, "a b")),
                "last": ((0, 0, 1, 2, 5, 9, 5_000_000), (-1, 2**64, "x"))}

    def totals(self):
        return {"sequences": len(self.lasts), "idempotency_keys": len(self.keys)}

    @operation("take", "take", """
        POST /seq/{name} ?count={count} Idempotency-Key:={key} -> text
        POST /seq/{name} ?count={count} Idempotency-Key:={key} -> json
        TICKET {name} COUNT={count} IDEMPOTENT={key} -> reply
        TICKET {name} IDEMPOTENT={key} COUNT={count} -> reply
        next {name} --count={count} --idempotency-key={key} -> line""")
    def take(self, _user, name, count, key):
        verdict, size = REPLAYED, count or 1
        if key in self.keys:
            request, first = self.keys[key]
            if request != (name, size):
                return KEY_REUSED, {}
        else:
            verdict, first = DONE, self.lasts.get(name, -1) + 1
            self.lasts[name] = first + size - 1
            self.issued += size
            if key:
                self.keys[key] = (name, size), first
        last = first + size - 1
        return verdict, {"text": f"{first}-{last}" if count else str(first),
                         "line": f"{first}-{last}" if size > 1 else str(first),
                         "json": {"first": str(first), "last": str(last), "count": size},
                         "reply": [first, last] if count else first}

    @operation("take", "take", """
        INCR {name} -> last
        INCRBY {name} {count} -> last""")
    def increment(self, _user, name, count):
        self.lasts[name] = self.lasts.get(name, 0) + (count or 1)
        self.issued += count or 1
        return DONE, {"last": self.lasts[name]}

    @operation("read", "read", """
        GET /seq/{name} -> text
        TICKET.GET {name} -> last
        GET {name} -> value
        TTL {name} -> ttl
        get {name} -> text""")
    def read(self, _user, name):
        last = self.lasts.get(name, -1)
        return DONE, {"text": str(last), "last": last, "value": None if last < 0 else str(last),
                      "ttl": -2 if last < 0 else -1}

    @operation("read", "read", """
        GET /seq/ key={name} key={other} -> json
        POST /seq/ ?key={name} key={other} numbers=string -> strings_json
        TICKET.MGET {name} {other} -> lasts
        MGET {name} {other} -> values
        EXISTS {name} {other} -> count""")
    def read_two(self, _user, name, other):
        lasts = [self.lasts.get(each, -1) for each in (name, other)]
        return DONE, {"json": dict(zip((name, other), lasts)), "lasts": lasts,
                      "strings_json": dict(zip((name, other), map(str, lasts))),
                      "values": [None if last < 0 else str(last) for last in lasts],
                      "count": sum(last >= 0 for last in lasts)}

    @operation("read", "list", """
        GET /seq prefix={prefix} after={after} limit={limit} -> json""")
    def list(self, _user, prefix, after, limit):
        names, following = page(self.lasts, prefix, after, limit)
        return DONE, {"json": {"next": following, "sequences": [
            {"key": name, "last": str(self.lasts[name])} for name in names]}}

    @operation("read", None, """
        list --prefix={prefix} --after={after} -> lines
        list --prefix={prefix} --after={after} --limit=2 -> json""")
    def print_list(self, _user, prefix, after):
        names, _ = page(self.lasts, prefix, after, len(self.lasts))
        return DONE, {"lines": "\n".join(f"{name}\t{self.lasts[name]}" for name in names),
                      "json": {"more": len(names) > 2, "sequences": [
                          {"key": name, "last": self.lasts[name]} for name in names[:2]]}}

    @operation("advance", "advance", "PUT /seq/{name} {last} -> text")
    def advance(self, _user, name, last):
        if last < self.lasts.get(name, -1):
            return REFUSED, {}
        self.lasts[name] = last
        return DONE, {"text": str(last)}

    @operation("advance", "advance", """
        SET {name} {last} -> okay
        SET {name} {last} PX 1 -> okay
        PSETEX {name} 1 {last} -> okay""")
    def exceed(self, _user, name, last):
        if last <= self.lasts.get(name, -1):
            return REFUSED, {}
        self.lasts[name] = last
        return DONE, {"okay": "OK"}

    @operation(None, "advance", """
        SET {name} {last} EX 1 NX -> okay
        SETNX {name} {last} -> count""")
    def initialize(self, user, name, last):
        if not user.may("advance" if last else "take", name):
            return FORBIDDEN, {}
        is_new = name not in self.lasts
        self.lasts.setdefault(name, last)
        return DONE, {"okay": "OK" if is_new else None, "count": int(is_new)}

    @operation("delete", "delete", "DELETE /seq/{name} -> text")
    def delete(self, _user, name):
        if name not in self.lasts:
            return MISSING, {}
        return DONE, {"text": str(self.lasts.pop(name))}

    @operation("delete", "delete", """
        DEL {name} -> count
        UNLINK {name} {other} -> count""")
    def delete_counters(self, _user, name, other):
        return DONE, {"count": sum(self.lasts.pop(each, -1) >= 0 for each in (name, other))}
