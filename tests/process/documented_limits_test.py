#!/usr/bin/python3
"""The limits in the tables of docs/ are exact, over HTTP and the Redis protocol.

The test reads each limit from its table. It sends work of exactly that size, a little less and one
more, to a leader and a follower, in random order. Work up to the limit must succeed and work above
it must be refused, whatever the node and the connection have done before.

To cover another limit, add a row to LIMITS. A limit that depends on earlier work needs a test."""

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
# The reply has this size with its framing. 'rnrn' is as long as its two line breaks.
REPLY = "return (ARGV[2] .. ARGV[2] .. ARGV[2]):sub(1, ARGV[1] - #('$12345' .. 'rnrn'))"
ALLOCATE = "for i = 1, ARGV[1] / 16000 do ARGV[2]:sub(1, 16000 + i) end"
CREATE_SERIES = [("SERIES.CREATE", "plain"),
                 ("SERIES.CREATE", "periodic", "FORMAT", "{period}-{number}")]
REFUSAL = "^(ERR|EXECABORT|4..) |^CONFLICT .*the limit"
unique = itertools.count()


def text(size, prefix=""):
    """Returns a new text of `size` bytes."""
    return f"{prefix}{next(unique)}".ljust(size, "x")[:size]


def split_size(total, size):
    """Returns sizes of at most `size` that add up to `total`."""
    return [min(size, total - start) for start in range(0, total, size)]


def script(source, *arguments):
    return [("EVAL", source, 0, *arguments)]


def transaction(commands):
    return [("MULTI",), *commands, ("EXEC",)]


def spread(command, keys):
    """Spreads the keys over several commands, because a request has at most 64 arguments."""
    return [(command, *keys[start:start + 60]) for start in range(0, len(keys), 60)]


def transaction_of_bytes(size):
    sizes = split_size(size - len("PING"), 9999)
    return transaction([("ECHO", "x" * (each - len("ECHO"))) for each in sizes] + [("PING",)])


def redis_request_of_bytes(size):
    words = ("EVAL", "return 1", 0, *["x" * 14000] * 4)
    return [(*words, "x" * (size - len(request(*words)) - len("$1234\r\n\r\n")))]


def http_head_of_bytes(size):
    def padded(padding):
        return http_client.request_bytes("POST", "/seq/s", ["A: " + "x" * padding])
    return padded(size - len(padded(0)))


def http(line, body="", *headers):  # pylint: disable=keyword-arg-before-vararg
    return http_client.request_bytes(*line.split(), headers, body.encode())


def lookup_of_bytes(size):
    keys = [f"key={text(part)}" for part in split_size(size, 250)]
    return http("POST /seq/?" + "&".join(keys[:30]), "&".join(keys[30:]))


def new_formats(series, count):
    return [("SERIES.CREATE", series),
            *(("SERIES.REFORMAT", series, "FORMAT", f"{n}-{{number}}") for n in range(count))]


def documented(page, row, nth=0):
    """Returns the nth number in a row of the table "Limits" on a page of the docs. `row` is the
    beginning of the row's first cell."""
    value = next(value for name, value, *_ in markdown.rows(page, "## Limits")
                 if name.startswith(row))
    return int(re.findall(r"\d+", value)[nth])


redis_limit, http_limit, lock_limit, series_limit = (
    functools.partial(documented, f"docs/{page}.md")
    for page in ("reference/redis", "reference/http", "locks/rules", "invoices/rules"))

# Each row has a limit, followed by functions that return work of size n: a list of Redis commands,
# or an HTTP request. In Redis commands, keys that begin with n are counters, and others are locks,
# except for the sequences of TICKET. The series "periodic" has periods, and "plain" has none.
LIMITS = [
    (redis_limit("arguments of a request"), lambda n: [("TICKET.MGET", *["s"] * (n - 1))],
     lambda n: [("DEL", *[text(9) for _ in range(n - 1)])]),
    (redis_limit("an argument"), lambda n: [("ECHO", text(n))]),
    (redis_limit("a request"), redis_request_of_bytes),
    (redis_limit("a key"), lambda n: [("TICKET", text(n))], lambda n: [("INCR", text(n, "n"))],
     lambda n: [("MGET", "l", text(n))], lambda n: [("SETNX", text(9), text(n))],
     lambda n: script(CALL, "SETNX", text(n), "me"),
     lambda n: transaction([("GET", text(n, "n"))])),
    (redis_limit("commands of a transaction"), lambda n: transaction([("TICKET", "s")] * n),
     lambda n: transaction([("INCR", f"n{i % 2}") for i in range(n - 1)] + [("PING",)])),
    (redis_limit("arguments of a transaction"), transaction_of_bytes),
    (redis_limit("arguments of a transaction", nth=1), lambda n: transaction(
        [("TICKET", "s"), *spread("TICKET.MGET", [text(part) for part in split_size(n, 255)])])),
    (redis_limit("keys in a transaction that changes"),
     lambda n: transaction([*spread("TICKET.MGET", ["s"] * (n - 1)), ("TICKET", "s")]),
     lambda n: transaction([("INCR", "n"), *spread("MGET", ["n"] * (n - 1))])),
    (redis_limit("keys in the lock commands"), lambda n: transaction(spread("EXISTS", ["l"] * n))),
    (redis_limit("numbers in one request"), lambda n: [("TICKET", "s", "COUNT", n)],
     lambda n: [("INCRBY", "n", n)], lambda n: script(CALL, "INCRBY", "n", n),
     lambda n: transaction([("INCRBY", "n", n)])),
    (redis_limit("an idempotency key"), lambda n: [("TICKET", "s", "IDEMPOTENT", text(n))]),
    (redis_limit("a script"), lambda n: script(" " * n), lambda n: [("SCRIPT", "LOAD", " " * n)]),
    (redis_limit("locks that a script uses"), lambda n: script(USE_LOCKS, n),
     lambda n: transaction(spread("MSETNX", [text(255) for _ in range(2 * n)])),
     lambda n: [("WATCH", *range(50)), *transaction(spread("MGET", range(40, n)))]),
    (redis_limit("arguments of `redis.call`"), lambda n: script(PASS_ARGUMENTS, n)),
    (redis_limit("the reply of a script"), lambda n: script(REPLY, n, text(12000))),
    (redis_limit("the reply of a script", nth=1), lambda n: script(NEST, n)),
    (redis_limit("timestamps in one request"), lambda n: [("TICKET.TIMESTAMP", "COUNT", n)]),
    (http_limit("timestamps in one request"), lambda n: http(f"POST /timestamp?count={n}")),
    (http_limit("request line"), http_head_of_bytes),
    (http_limit("body"), lambda n: http("POST /seq/s", text(n)),
     lambda n: http("POST /seq/", "key=s".ljust(n, "&"))),
    (http_limit("numbers in one request"), lambda n: http(f"POST /seq/s?count={n}"),
     lambda n: http(f"POST /?count={n}")),
    (http_limit("a name"), lambda n: http(f"POST /seq/{text(n).replace('x', '%78')}"),
     lambda n: http(f"GET /seq/?key={text(n)}"), lambda n: http(f"PUT /seq/{text(n)}", "5")),
    (http_limit("total size"), lookup_of_bytes),
    (http_limit("sequences on a page"), lambda n: http(f"GET /seq?limit={n}")),
    (http_limit("an idempotency key"),
     lambda n: http("POST /seq/s", "", f"Idempotency-Key: {text(n)}"),
     lambda n: http("POST /", "", f'Idempotency-Key: "{text(n)}"')),
    (lock_limit("a name"), lambda n: http(f"POST /lock/{text(n)}?owner=me"),
     lambda n: http(f"POST /lock/{text(9)}", f"owner={text(n)}"),
     lambda n: http(f"POST /lock/{text(9)}?owner=me&text={text(n)}")),
    (lock_limit("`ttl_ms`"), lambda n: http(f"POST /lock/{text(9)}?owner=me&ttl_ms={n}"),
     lambda n: [("SET", text(9), "me", "PX", n)], lambda n: [("PSETEX", text(9), n, "me")],
     lambda n: [("SET", "held", "me"), ("PEXPIRE", "held", n)]),
    (lock_limit("`ttl_ms`") // 1000, lambda n: [("SET", text(9), "me", "EX", n)],
     lambda n: [("SETEX", text(9), n, "me")],
     lambda n: [("SET", "held", "me"), ("EXPIRE", "held", n)]),
    (lock_limit("`wait_ms`"), lambda n: http(f"POST /lock/{text(9)}?owner=me&wait_ms={n}")),
    (lock_limit("locks on a page"), lambda n: http(f"GET /lock?limit={n}")),
    (series_limit("a name"), lambda n: http(f"PUT /series/{text(n)}"),
     lambda n: http(f"PUT /series/plain/refs/{text(n)}"), lambda n: [("SERIES.CREATE", text(n))],
     lambda n: http(f"PUT /series/plain/refs/{text(9)}/void?reason={text(n)}"),
     lambda n: [("SERIES.TAKE", "plain", text(n))],
     lambda n: [("SERIES.VOID", "plain", text(9), text(n))]),
    (series_limit("a format"),
     lambda n: [("SERIES.CREATE", text(9), "FORMAT", text(n, "{number}"))],
     lambda n: http(f"PUT /series/{text(9)}", f"format={text(n, '{number}')}")),
    (series_limit("a period"), lambda n: [("SERIES.TAKE", "periodic", text(9), "PERIOD", text(n))],
     lambda n: http(f"PUT /series/periodic/refs/{text(9)}?period={text(n)}")),
    (series_limit("new formats"), lambda n: new_formats(text(9), n)),
    (series_limit("a fingerprint"),
     lambda n: [("SERIES.TAKE", "plain", text(9), "FINGERPRINT", text(n))],
     lambda n: http(f"PUT /series/plain/refs/{text(9)}?fingerprint={'e' * n}"),
     lambda n: http(f"PUT /series/plain/refs/{text(9)}/void?reason=r&fingerprint={text(n)}")),
    (series_limit("a number"), lambda n: [("SERIES.CREATE", text(9), "MAX", n)],
     lambda n: http(f"PUT /series/{text(9)}?start={n}")),
    (series_limit("numbers, periods or series on a page"), lambda n: http(f"GET /series?limit={n}"),
     lambda n: http(f"GET /series/periodic?limit={n}"),
     lambda n: http(f"GET /series/plain/numbers?limit={n}"))]

# For each path that has pages: the JSON field with the list, and the field that names an entry.
LISTS = {"/seq": ("sequences", "key"), "/lock": ("locks", "name"), "/series": ("series", "name"),
         "/series/periodic": ("periods", "period"),
         "/series/plain/numbers": ("numbers", "reference")}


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
        def attempt():
            error = self.first_error(work)
            is_busy = re.search("ran too long|slow scripts|too many new scripts", str(error))
            return None if is_busy else [error]
        return wait_until(attempt, "time for a script")[0]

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


class DocumentedLimits(ProcessTest):
    def setUp(self):
        self.random = seeded_random()

    def clients(self, count, *options):
        cluster = self.new_cluster(
            count, "--redis-counters", "n*", "--redis-forward", "--redirect", "proxy",
            "--durability", "low", "--election-timeout", 2000 * SLOWDOWN,
            "--request-timeout", "15s", *options, redis=True)
        return [Client(self, node) for node in cluster.running]

    def check(self, clients, limits):
        """Sends each kind of work to each node with sizes around its limit, in random order."""
        cases = [(client, make, size, size <= most)
                 for client in clients for most, *makers in limits for make in makers
                 for size in (most, most + 1, most - most // 20)]
        self.random.shuffle(cases)
        for client, make, size, fits in cases:
            refusal = client.refusal(make(size))
            where = f"node {client.node.id}, line {make.__code__.co_firstlineno}, size {size}"
            self.assertRegex(refusal or "done", "^done" if fits else REFUSAL, where)

    def test_work_is_done_up_to_each_limit_and_refused_above_it(self):
        clients = self.clients(2)
        self.assertIsNone(clients[0].refusal(CREATE_SERIES))
        self.check(clients, LIMITS)

    def test_dates_are_accepted_up_to_each_limit_and_refused_beyond_it(self):
        client = self.clients(2)[1]
        first_year = series_limit("a date")

        def days_ahead(days):
            return time.strftime("%Y-%m-%d", time.gmtime(time.time() + days * 86_400))

        # The refused dates have a minute to spare, in case midnight passes during the test.
        for options, accepted, refused, advice in (
                ((), f"{first_year}-01-01", f"{first_year - 1}-12-31", str(first_year)),
                (("FORMAT", "{yy}-{number}"), "2000-01-01", "1999-12-31", "2000 to 2099"),
                ((), days_ahead(365), days_ahead(367 + 1 / 1440), "a year"),
                (("DATES", "ordered"), days_ahead(2), days_ahead(3 + 1 / 1440), "two days")):
            name = text(9)
            _, refusal, number = client.ask([
                ("SERIES.CREATE", name, *options),
                *(("SERIES.TAKE", name, "a", "DATE", date) for date in (refused, accepted))])
            self.assertRegex(str(refusal), f"^ERR .*{advice}")
            self.assertIn(number, (b"1", b"00-1"))

    def test_each_list_comes_in_full_pages_of_any_permitted_size(self):
        clients = self.clients(2)
        most, usual = (http_limit("sequences on a page", nth) for nth in (0, 1))
        names = [f"{number:04}" for number in range(most + usual)]
        self.assertIsNone(clients[0].refusal([
            *CREATE_SERIES,
            *spread("MSET", [word for name in names for word in (name, "me")]),
            *(("TICKET", name) for name in names),
            *(("SERIES.CREATE", name) for name in names),
            *(("SERIES.TAKE", "periodic", name, "PERIOD", name) for name in names),
            *(("SERIES.TAKE", "plain", name) for name in names)]))
        sizes = (None, most, self.random.randrange(usual, most))
        for target, size in itertools.product(LISTS, sizes):
            items, field = LISTS[target]
            expected, after = names + (["periodic", "plain"] if target == "/series" else []), ""
            while expected:
                query = (f"limit={size}" if size else "") + (f"&after={after}" if after else "")
                page = json.loads(self.random.choice(clients).response(
                    http(f"GET {target}?{query}", "", "Accept: application/json")).body)
                self.assertEqual(expected[:size or usual], [each[field] for each in page[items]])
                expected, after = expected[size or usual:], page["next"]
                self.assertEqual(bool(expected), after is not None, (target, query))
        register = clients[1].response(http("GET /series/plain/numbers")).text
        self.assertEqual(1 + len(names), len(register.splitlines()))

    def test_transactions_without_a_token_have_a_sixteenth_of_the_limits(self):
        users = Users(self.new_cluster().directory / "access", root="admin")
        client, = self.clients(1, "--access", users.file)
        for words in (["PING"], ["AUTH", users.secrets["root"]], ["RESET"]):
            divisor = 1 if "AUTH" in words else 16
            self.assertIsNone(client.refusal([words]))
            self.check([client], [
                (redis_limit("commands of a transaction") // divisor,
                 lambda n: transaction([("PING",)] * n)),
                (redis_limit("arguments of a transaction") // divisor, transaction_of_bytes)])

    def test_each_script_has_all_of_its_memory_and_no_more(self):
        client, = self.clients(1)
        most = redis_limit("memory of a script")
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
        reads = [("GET", "n"), ("GET", "l")]
        for change, source in itertools.product(changes, (WORK + CHANGE, CHANGE + WORK)):
            def is_stopped(change=change, source=source):
                before = client.ask(reads)
                reply, = client.ask(script(source, *change(next(unique))))
                if str(reply).startswith("TRYAGAIN"):
                    self.assertEqual(before, client.ask(reads), source)
                return "slow scripts" in str(reply)
            wait_until(lambda is_stopped=is_stopped: client.ask(script(WORK) * 30) and is_stopped(),
                       "the node to stop a slow script")

    def test_the_script_that_was_used_least_recently_is_dropped(self):
        client, = self.clients(1)
        most, cached = redis_limit("cached scripts"), []  # the least recently used comes first
        for turn in range(4 * most):
            number = turn if turn < most else self.random.randrange(most * 5 // 4)
            source = f"return {number}"
            digest = hashlib.sha1(source.encode()).hexdigest()
            commands = [("EVAL", source, 0), ("SCRIPT", "LOAD", source), ("EVALSHA", digest, 0),
                        ("EVAL", source + " wrong", 0)]
            words = self.random.choice(commands[:2] if turn < most else commands)
            works = number in cached if words[0] == "EVALSHA" else "wrong" not in words[1]
            self.assertEqual(works, client.refusal([words]) is None, (turn, words))
            if works:
                cached = [each for each in cached if each != number][1 - most:] + [number]

    def test_each_second_has_room_for_its_new_scripts(self):
        client, = self.clients(1)

        def time_of_success(words):
            now = time.monotonic()
            return None if client.first_error([words]) else now
        for nth in (0, 2, 0):  # the row has two pairs of a count and a size
            count, size = redis_limit("new scripts", nth), redis_limit("new scripts", nth + 1)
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
