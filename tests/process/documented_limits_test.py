#!/usr/bin/python3
"""Tests the limits in the tables of the documentation. Work up to a limit must succeed and work
above it must be refused, whatever the node and the connection have done before."""

import functools
import hashlib
import itertools
import json
import re
import time

from support import http_client, markdown, redis_client
from support.harness import SLOWDOWN, ProcessTest, main, scaled, seeded_random, wait_until
from support.redis_client import ReplyError, request
from support.users import Users

CALL = "return redis.call(unpack(ARGV))"
CHANGE, WORK = "redis.call(unpack(ARGV)) ", "for i = 1, 1e9 do end "
# These scripts take a size as their first argument.
USE_LOCKS = "for i = 1, ARGV[1] do redis.call('get', 'l' .. i) redis.call('get', 'l1') end"
PASS_ARGUMENTS = "local t = {'mget'} for i = 2, ARGV[1] do t[i] = 'l' end redis.call(unpack(t))"
NEST = "local t = 1 for i = 1, ARGV[1] do t = {t} end return t"
REPLY = "return (ARGV[2] .. ARGV[2] .. ARGV[2]):sub(1, ARGV[1] - #('$12345' .. 'rnrn'))"
ALLOCATE = "for i = 1, ARGV[1] / 16000 do ARGV[2]:sub(1, 16000 + i) end"
unique = itertools.count()


def text(size, prefix=""):
    """Returns a new text of `size` bytes."""
    return f"{prefix}{next(unique)}".ljust(size, "x")[:size]


def parts(total, size):
    return [min(size, total - start) for start in range(0, total, size)]


def script(source, *arguments):
    return [("EVAL", source, 0, *arguments)]


def transaction(commands):
    return [("MULTI",), *commands, ("EXEC",)]


def spread(command, keys):
    """Returns as many commands as the keys need."""
    return [(command, *keys[start:start + 60]) for start in range(0, len(keys), 60)]


def echoes(size):
    return transaction([("ECHO", "x" * (part - len("ECHO"))) for part in parts(size - 4, 9999)]
                       + [("PING",)])


def request_of(size):
    words = ("EVAL", "return 1", 0, *["x" * 14000] * 4)
    return [(*words, "x" * (size - len(request(*words)) - len("$1234\r\n\r\n")))]


def head_of(size):
    def padded(padding):
        return http_client.request_bytes("POST", "/seq/s", ["A: " + "x" * padding])
    return padded(size - len(padded(0)))


def http(line, body="", *headers):  # pylint: disable=keyword-arg-before-vararg
    return http_client.request_bytes(*line.split(), headers, body.encode())


def lookup(size):
    keys = [f"key={text(part)}" for part in parts(size, 250)]
    return http("POST /seq/?" + "&".join(keys[:30]), "&".join(keys[30:]))


def limit(page, row, position=0):
    """Returns a number from a row of the table of limits."""
    cell = next(cells[1] for cells in markdown.rows(f"docs/{page}.md", "## Limits")
                if cells[0].startswith(row))
    return int(re.findall(r"\d+", cell)[position])


def redis(row, position=0):
    return limit("redis-api", row, position)


# Each limit, with functions that return work of a given size: Redis commands or an HTTP request.
LIMITS = [
    (redis("arguments of a request"), lambda n: [("TICKET.MGET", *["s"] * (n - 1))],
     lambda n: [("DEL", *[text(9) for _ in range(n - 1)])]),
    (redis("an argument"), lambda n: [("ECHO", text(n))]),
    (redis("a request"), request_of),
    (redis("a key"), lambda n: [("TICKET", text(n))], lambda n: [("INCR", text(n, "n"))],
     lambda n: [("MGET", "l", text(n))], lambda n: [("SETNX", text(9), text(n))],
     lambda n: script(CALL, "SETNX", text(n), "me"),
     lambda n: transaction([("GET", text(n, "n"))])),
    (redis("commands of a transaction"), lambda n: transaction([("TICKET", "s")] * n),
     lambda n: transaction([("INCR", f"n{i % 2}") for i in range(n - 1)] + [("PING",)])),
    (redis("arguments of a transaction"), echoes),
    (redis("arguments of a transaction", 1), lambda n: transaction(
        [("TICKET", "s"), *spread("TICKET.MGET", [text(part) for part in parts(n, 255)])])),
    (redis("keys in a transaction that"),
     lambda n: transaction([*spread("TICKET.MGET", ["s"] * (n - 1)), ("TICKET", "s")]),
     lambda n: transaction([("INCR", "n"), *spread("MGET", ["n"] * (n - 1))])),
    (redis("keys in the lock commands"), lambda n: transaction(spread("EXISTS", ["l"] * n))),
    (redis("numbers in one"), lambda n: [("TICKET", "s", "COUNT", n)],
     lambda n: [("INCRBY", "n", n)], lambda n: script(CALL, "INCRBY", "n", n),
     lambda n: transaction([("INCRBY", "n", n)])),
    (redis("an idempotency"), lambda n: [("TICKET", "s", "IDEMPOTENT", text(n))]),
    (redis("a script"), lambda n: script(" " * n), lambda n: [("SCRIPT", "LOAD", " " * n)]),
    (redis("locks that a script"), lambda n: script(USE_LOCKS, n),
     lambda n: transaction(spread("MSETNX", [text(255) for _ in range(2 * n)])),
     lambda n: [("WATCH", *range(50)), *transaction(spread("MGET", range(40, n)))]),
    (redis("arguments of `redis.call`"), lambda n: script(PASS_ARGUMENTS, n)),
    (redis("the reply of"), lambda n: script(REPLY, n, text(12000))),
    (redis("the reply of", 1), lambda n: script(NEST, n)),
    (limit("http-api", "request line"), head_of),
    (limit("http-api", "body"), lambda n: http("POST /seq/s", text(n)),
     lambda n: http("POST /seq/", "key=s".ljust(n, "&"))),
    (limit("http-api", "numbers in one"), lambda n: http(f"POST /seq/s?count={n}"),
     lambda n: http(f"POST /?count={n}")),
    (limit("http-api", "a name"), lambda n: http(f"POST /seq/{text(n).replace('x', '%78')}"),
     lambda n: http(f"GET /seq/?key={text(n)}"), lambda n: http(f"PUT /seq/{text(n)}", "5")),
    (limit("http-api", "total size"), lookup),
    (limit("http-api", "sequences on a page"), lambda n: http(f"GET /seq?limit={n}")),
    (limit("http-api", "an idempotency"),
     lambda n: http("POST /seq/s", "", f"Idempotency-Key: {text(n)}"),
     lambda n: http("POST /", "", f'Idempotency-Key: "{text(n)}"')),
    (limit("locks", "a name"), lambda n: http(f"POST /lock/{text(n)}?owner=me"),
     lambda n: http(f"POST /lock/{text(9)}", f"owner={text(n)}"),
     lambda n: http(f"POST /lock/{text(9)}?owner=me&text={text(n)}")),
    (limit("locks", "`ttl_ms`"), lambda n: http(f"POST /lock/{text(9)}?owner=me&ttl_ms={n}"),
     lambda n: [("SET", text(9), "me", "PX", n)], lambda n: [("PSETEX", text(9), n, "me")],
     lambda n: [("SET", "held", "me"), ("PEXPIRE", "held", n)]),
    (limit("locks", "`ttl_ms`") // 1000, lambda n: [("SET", text(9), "me", "EX", n)],
     lambda n: [("SETEX", text(9), n, "me")],
     lambda n: [("SET", "held", "me"), ("EXPIRE", "held", n)]),
    (limit("locks", "`wait_ms`"), lambda n: http(f"POST /lock/{text(9)}?owner=me&wait_ms={n}")),
    (limit("locks", "locks on a page"), lambda n: http(f"GET /lock?limit={n}")),
    (limit("series", "a name"), lambda n: http(f"PUT /series/{text(n)}"),
     lambda n: http(f"PUT /series/r/refs/{text(n)}"), lambda n: [("SERIES.CREATE", text(n))],
     lambda n: http(f"PUT /series/r/refs/{text(9)}/void?reason={text(n)}"),
     lambda n: [("SERIES.TAKE", "r", text(n))], lambda n: [("SERIES.VOID", "r", text(9), text(n))]),
    (limit("series", "a format"),
     lambda n: [("SERIES.CREATE", text(9), "FORMAT", text(n, "{number}"))],
     lambda n: http(f"PUT /series/{text(9)}", f"format={text(n, '{number}')}")),
    (limit("series", "a period"), lambda n: [("SERIES.TAKE", "p", text(9), "PERIOD", text(n))],
     lambda n: http(f"PUT /series/p/refs/{text(9)}?period={text(n)}")),
    (limit("series", "a number"), lambda n: [("SERIES.CREATE", text(9), "MAX", n)],
     lambda n: http(f"PUT /series/{text(9)}?start={n}")),
    (limit("series", "numbers, periods"), lambda n: http(f"GET /series?limit={n}"),
     lambda n: http(f"GET /series/p?limit={n}"),
     lambda n: http(f"GET /series/r/numbers?limit={n}"))]


class Client:
    """A connection in each protocol, which is kept until the node closes it."""

    def __init__(self, test, node):
        self.test, self.node, self.redis, self.http = test, node, None, None

    def refusal(self, work):
        """Returns the first error, or None if the work was done."""
        if isinstance(work, bytes):
            response = self.response(work)
            return None if response.status == 200 else f"{response.status} {response.text}"
        # Scripts also have limits on time, which a busy machine can reach.
        return wait_until(lambda: [error for error in [self.first_error(work)] if not re.search(
            "ran too long|slow scripts|too many new scripts", str(error))], "time for a script")[0]

    def response(self, data):
        self.http = self.http or self.test.enterContext(
            http_client.Connection(self.node.http_endpoint))
        self.http.send(data)
        response = self.http.response()
        if response.headers.get("connection") == "close":
            self.http = None
        return response

    def first_error(self, commands):
        errors = [str(reply) for reply in self.ask(commands) if "ReplyError" in repr(reply)]
        if errors and "Protocol error" in errors[0]:
            self.redis = None
        return errors[0] if errors else None

    def ask(self, commands):
        self.redis = self.redis or self.test.enterContext(
            redis_client.Connection((self.node.host, self.node.redis_port)))
        self.redis.send(b"".join(request(*words) for words in commands))
        return [self.redis.reply() for _ in commands]


class Limits(ProcessTest):
    def setUp(self):
        self.random = seeded_random()

    def clients(self, count, *options):
        cluster = self.new_cluster(
            count, "--redis-counters", "n*", "--redis-forward", "--redirect", "proxy",
            "--durability", "low", "--election-timeout", 2000 * SLOWDOWN,
            "--request-timeout", "15s", *options, redis=True)
        return [Client(self, node) for node in cluster.running]

    def check(self, clients, limits):
        """Tries each way at each node with sizes around its limit, in random order."""
        cases = [(client, way, size, size <= most) for client in clients for most, *ways in limits
                 for way in ways for size in (most, most + 1, most - most // 20)]
        self.random.shuffle(cases)
        for client, way, size, fits in cases:
            refusal = client.refusal(way(size))
            where = f"node {client.node.id}, line {way.__code__.co_firstlineno}, size {size}"
            self.assertRegex(refusal or "done", "^done" if fits else "^(ERR|EXECABORT|4..) ", where)

    def test_work_is_done_up_to_each_limit_and_refused_above_it(self):
        clients = self.clients(2)
        self.assertIsNone(clients[0].refusal([
            ("SERIES.CREATE", "r"), ("SERIES.CREATE", "p", "FORMAT", "{period}-{number}")]))
        self.check(clients, LIMITS)

    def test_each_list_comes_in_full_pages_of_any_permitted_size(self):
        clients = self.clients(2)
        most, usual = (limit("http-api", "sequences on a page", position) for position in (0, 1))
        names = [f"{number:04}" for number in range(most + usual)]
        self.assertIsNone(clients[0].refusal([
            ("SERIES.CREATE", "p", "FORMAT", "{period}-{number}"), ("SERIES.CREATE", "r"),
            *spread("MSET", [name for name in names for _ in ("key", "token")]),
            *(("TICKET", name) for name in names),
            *(("SERIES.CREATE", name) for name in names),
            *(("SERIES.TAKE", "p", name, "PERIOD", name) for name in names),
            *(("SERIES.TAKE", "r", name) for name in names)]))
        for (target, items, field, more), size in itertools.product(
                (("/seq", "sequences", "key", []), ("/lock", "locks", "name", []),
                 ("/series", "series", "name", ["p", "r"]), ("/series/p", "periods", "period", []),
                 ("/series/r/numbers", "numbers", "reference", [])),
                (None, most, self.random.randrange(usual, most))):
            expected, after = names + more, ""
            while expected:
                query = (f"limit={size}" if size else "") + (f"&after={after}" if after else "")
                page = json.loads(self.random.choice(clients).response(
                    http(f"GET {target}?{query}", "", "Accept: application/json")).body)
                self.assertEqual(expected[:size or usual], [each[field] for each in page[items]])
                expected, after = expected[size or usual:], page["next"]
                self.assertEqual(bool(expected), after is not None, (target, query))
        register = clients[1].response(http("GET /series/r/numbers")).text
        self.assertEqual(1 + len(names), len(register.splitlines()))

    def test_transactions_without_a_token_have_a_sixteenth_of_the_limits(self):
        users = Users(self.new_cluster().directory / "access", root="admin")
        client, = self.clients(1, "--access", users.file)
        for words in (["PING"], ["AUTH", users.secrets["root"]], ["RESET"]):
            divisor = 1 if "AUTH" in words else 16
            self.assertIsNone(client.refusal([words]))
            self.check([client], [
                (redis("commands of a transaction") // divisor,
                 lambda n: transaction([("PING",)] * n)),
                (redis("arguments of a transaction") // divisor, echoes)])

    def test_each_script_has_all_of_its_memory_and_no_more(self):
        client, = self.clients(1)
        most = redis("memory of a script")
        for _ in range(scaled(120)):
            share = self.random.choice((0.02, 0.05, 0.1, 0.2, 0.5, 0.95, 0.95, 1.05))
            ending = self.random.choice(("", "", " error('failed')"))
            refusal = client.refusal(script(ALLOCATE + ending, int(most * share), text(16300)))
            expected = "too much memory" if share > 1 else "failed" if ending else "^done"
            self.assertRegex(refusal or "done", expected, share)

    def test_a_script_that_may_be_tried_again_has_changed_nothing(self):
        client, = self.clients(1)
        changes = (lambda n: ("INCR", "n"), lambda n: ("SET", "n", 10 * n),
                   lambda n: ("GETSET", "l", n))
        look = [("GET", "n"), ("GET", "l")]
        for change, source in itertools.product(changes, (WORK + CHANGE, CHANGE + WORK)):
            def is_stopped(change=change, source=source):
                before = client.ask(look)
                reply, = client.ask(script(source, *change(next(unique))))
                if str(reply).startswith("TRYAGAIN"):
                    self.assertEqual(before, client.ask(look), source)
                return "slow scripts" in str(reply)
            wait_until(lambda is_stopped=is_stopped: client.ask(script(WORK) * 30) and is_stopped(),
                       "the node to stop a slow script")

    def test_the_script_that_was_used_least_recently_is_dropped(self):
        client, = self.clients(1)
        most, cached = redis("cached scripts"), []
        for turn in range(4 * most):
            number = turn if turn < most else self.random.randrange(most * 5 // 4)
            source = f"return {number}"
            digest = hashlib.sha1(source.encode()).hexdigest()
            ways = [("EVAL", source, 0), ("SCRIPT", "LOAD", source), ("EVALSHA", digest, 0),
                    ("EVAL", source + " wrong", 0)]
            words = self.random.choice(ways[:2] if turn < most else ways)
            works = number in cached if words[0] == "EVALSHA" else "wrong" not in words[1]
            self.assertEqual(works, client.refusal([words]) is None, (turn, words))
            if works:
                cached = [each for each in cached if each != number][1 - most:] + [number]

    def test_each_second_has_room_for_its_new_scripts(self):
        client, = self.clients(1)

        def time_of_success(words):
            now = time.monotonic()
            return None if client.first_error([words]) else now
        for position in (0, 2, 0):
            count, size = redis("new scripts", position), redis("new scripts", position + 1)
            loads = [("SCRIPT", "LOAD", text(size, "--")) for _ in range(count + 1)]
            began = wait_until(functools.partial(time_of_success, loads[0]), "the next second")
            # Scripts that are known or too long need no room.
            mixed = [each for load in loads[1:-1] for each in (load, *script(" " * 9000), loads[0])]
            replies = client.ask([*mixed, loads[-1]])
            self.assertEqual([], [each for each in replies[:-1:3] + replies[2::3]
                                  if isinstance(each, ReplyError)])
            if not isinstance(replies[-1], ReplyError):  # the machine was too slow to fill a second
                self.assertGreater(time.monotonic() - began, 1)
                client, = self.clients(1)


if __name__ == "__main__":
    main()
