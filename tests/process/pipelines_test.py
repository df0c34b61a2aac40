#!/usr/bin/python3
# ctest: sanitizers
"""Checks that pipelining changes no reply, over the Redis protocol and over HTTP.

What happens: clients send random pipelines to a leader and to followers, cut into writes at random
places. Between Redis pipelines, keys, permissions and the leader change.
What must hold: each Redis reply is that of a model that runs one command at a time. Each HTTP
response is that of the same request on a new connection.
To add a case: add a command template, and its do_ method in support/models/redis_session.py. For
HTTP, add a row to ROUTES, or a header to random_request()."""

import re
from collections import namedtuple
from itertools import product

from support import http_client, redis_client
from support.harness import SLOWDOWN, ProcessTest, main, scaled, seeded_random
from support.models.redis_session import SCRIPT, WRONG_TOKENS_MAX, RedisSession, SharedState
from support.users import Users, reload

# Each placeholder in a template becomes a random one of its words. In addition, <secret> becomes
# some user's secret, and <new> a word that was never used before.
PLACEHOLDERS = {
    "<sequence>": ("sa", "sa", "sb", "na"), "<counter>": ("na", "na", "nb"),
    "<lock>": ("la", "la", "lb"), "<series>": ("ra", "rb"), "<user>": ("root", "ann", "default"),
    "<version>": ("2", "3", "3", "4"), "<count>": ("2", "3", "3", "4"), "<script>": (SCRIPT,),
    "<idempotency-key>": [f"i{number}" for number in range(200)]}
LOG_INS = ("AUTH <secret>", "AUTH default <secret>",
           "HELLO <version> AUTH default <secret> SETNAME <new>")
CONNECTION_COMMANDS = (
    *LOG_INS, "AUTH <user> <secret>", "AUTH wrong", "HELLO <version> AUTH <user> <secret>", "HELLO",
    "HELLO <version>", "HELLO <version> SETNAME <new>", "CLIENT SETNAME <new>", "CLIENT GETNAME",
    "CLIENT INFO", "CLIENT SETINFO LIB-NAME <new>", "RESET", "RESET", "SELECT 0", "SELECT 1",
    "READONLY", "ECHO <new>", "NONSENSE", "MULTI", "EXEC", "DISCARD", "WATCH <lock>", "UNWATCH")
TAKES = ("TICKET <sequence>", "TICKET <counter>", "INCR <counter>")
SEQUENCE_COMMANDS = ("TICKET <sequence>", "TICKET <sequence> COUNT <count>",
                     "TICKET sa IDEMPOTENT <idempotency-key>", "TICKET.GET <sequence>")
COUNTER_COMMANDS = (*SEQUENCE_COMMANDS, "INCR <counter>", "INCRBY <counter> <count>",
                    "GET <counter>")
LOCK_COMMANDS = ("GET <lock>", "GETSET <lock> <new>", "SETNX <lock> <new>", "DEL <lock>")
OTHER_COMMANDS = ("EVAL <script> 0 GET <lock>", "EVAL <script> 0 GETSET <lock> <new>",
                  "SERIES.TAKE <series> <new>", "SERIES.TAKE <series> x")
PENDING_MAX = 1024  # the most unanswered requests that a node reads from a connection


def permissions_of_ann(suffix):
    """Lets ann use the keys that end in `suffix`, which is "a" or "b"."""
    keys = f"s{suffix},n{suffix},r{suffix}"
    return f"take:{keys} read:{keys} lock:l{suffix}"


class PipelineTest(ProcessTest):
    """Node 1 leads at first. Nodes 1 and 2 redirect, and node 3 forwards."""

    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster(0, "--election-timeout", 2000 * SLOWDOWN)
        self.users = Users(self.cluster.directory / "access", root="admin",
                           ann=permissions_of_ann("a"))
        self.cluster.options += [
            "--access", self.users.file, "--redis-counters", "n*", "--durability", "low",
            "--web-pages", "http://friend.example", "--heartbeat", 20, "--request-timeout", "15s"]
        self.cluster.begin(2, redis=True)
        self.cluster.add(3, "--redis-forward", "--redirect", "proxy", redis=True)
        self.cluster[3].join(self.cluster[1])
        self.cluster.wait_voters(1, 2, 3)
        with self.connect(self.cluster[1]) as connection:
            for words in (("AUTH", self.users.secrets["root"]), ("SERIES.CREATE", "ra"),
                          ("SERIES.CREATE", "rb")):
                self.assertEqual("OK", connection.ask(*words))

    def connect(self, node):
        return redis_client.Connection((node.host, node.redis_port))

    def send_in_pieces(self, connection, data):
        cuts = sorted(self.random.choices(range(len(data) + 1), k=self.random.choice((0, 0, 1, 9))))
        for start, end in zip([0, *cuts], [*cuts, len(data)]):
            connection.send(data[start:end])


def comparable(reply):
    """Returns a reply in the form that the model uses."""
    if isinstance(reply, redis_client.ReplyError):
        return "-" + (str(reply) if str(reply).startswith("MOVED") else str(reply).split()[0])
    if isinstance(reply, dict):
        return f"hello in RESP{reply[b'proto']}"
    if isinstance(reply, bytes) and b" addr=" in reply:
        return " ".join(re.findall(r" ((?:name|flags|resp|lib-name)=\S*)", reply.decode()))
    return "hello in RESP2" if isinstance(reply, list) and b"proto" in reply else reply


def is_in_transaction(model):
    """Returns true in the middle of a transaction that can still succeed."""
    return model.queued and not model.transaction_has_failed


class RedisPipelines(PipelineTest):
    def setUp(self):
        super().setUp()
        self.shared = SharedState(self.users.secrets, self.cluster[1].redis_address)
        self.other = self.enterContext(self.connect(self.cluster[3]))
        self.other_model = RedisSession(self.shared, self.cluster[3].redis_address, forwards=True)
        self.ask_as_other("AUTH " + self.users.secrets["root"])

    def words(self, template):
        placeholders = PLACEHOLDERS | {"<secret>": list(self.users.secrets.values()),
                                       "<new>": [f"t{self.random.getrandbits(48)}"]}
        return [self.random.choice(placeholders[word]) if word.startswith("<") else word
                for word in template.split()]

    def related_templates(self, model):
        """Returns a few commands that belong together, and perhaps one for the connection."""
        choice, choices = self.random.choice, self.random.choices
        kind = choice((SEQUENCE_COMMANDS, SEQUENCE_COMMANDS, COUNTER_COMMANDS, LOCK_COMMANDS,
                       LOCK_COMMANDS))
        some = choices(kind, k=self.random.randrange(5))
        templates = choice((
            some,
            choices(kind + OTHER_COMMANDS, k=3),
            choices(choice((TAKES[:1], TAKES)), k=8),
            ["MULTI", *some, choice(("EXEC", "EXEC", "DISCARD"))],
            ["MULTI", *some, "EXEC"],
            ["WATCH <lock>", *choices(LOCK_COMMANDS + OTHER_COMMANDS, k=choice((0, 1, 2)))]))
        if self.random.random() < 0.5:
            templates.insert(self.random.randint(0, len(templates)), choice(CONNECTION_COMMANDS))
        if model.queued is not None:
            return ["EXEC", *templates]
        skips_login = model.user or self.random.random() < 0.2
        return templates if skips_login else [choice(LOG_INS), *templates]

    def commands(self, model):
        """Yields the words of all commands for one connection."""
        guesses = ["AUTH wrong"] if self.random.random() < 0.1 else []
        # After a command for a counter, a follower forwards everything instead of redirecting it.
        avoided = self.random.choice(((), ("INCR", "GET <counter>")))
        for _ in range(self.random.randrange(30)):
            for template in guesses + self.related_templates(model):
                if template.startswith(avoided):
                    continue
                is_long = template in TAKES and self.random.random() < 0.002
                times = PENDING_MAX + 5 if is_long else self.random.choice((1,) * 7 + (3,))
                yield from [self.words(template)] * (1 if "<new>" in template else times)
        if self.random.random() < 0.5:
            yield ["QUIT"]

    def check(self, connection, pipeline, tail=b""):
        """Sends the commands of (words, expected reply) pairs, checks the replies, and empties
        `pipeline`. If there is a `tail`, sends these bytes too, and ends the input."""
        inline = self.random.random() < 0.2
        self.send_in_pieces(connection, b"".join(
            " ".join(words).encode() + b"\r\n" if inline and SCRIPT not in words
            else redis_client.request(*words) for words, _ in pipeline) + tail)
        if tail:
            connection.end()
        for index, (_, expected) in enumerate(pipeline):
            reply = connection.reply()
            if comparable(reply) not in (expected if isinstance(expected, tuple) else (expected,)):
                self.fail(f"got {reply!r} for the last of {pipeline[:index + 1][-30:]}")
        pipeline.clear()

    def ask_as_other(self, template):
        words = self.words(template)
        self.check(self.other, [(words, self.other_model.ask(*words))])

    def interfere(self, model):
        """Changes a key on another connection, and perhaps permissions or the leader."""
        self.ask_as_other(self.random.choice(LOCK_COMMANDS + COUNTER_COMMANDS))
        chance = 0.5 if is_in_transaction(model) else 0.005
        if model.user == "ann" and self.random.random() < chance:
            self.shared.suffix_for_ann = "b" if self.shared.suffix_for_ann == "a" else "a"
            self.users.write(root="admin", ann=permissions_of_ann(self.shared.suffix_for_ann))
            reload(self.users.file, *self.cluster.running)
        elif not model.forwards and self.random.random() < chance:
            leader = self.cluster[2 if self.shared.leader == self.cluster[1].redis_address else 1]
            self.shared.leader = self.cluster.lead(leader).redis_address
            self.cluster.wait_equal()

    def check_connection(self, node):
        model = RedisSession(self.shared, node.redis_address, forwards=node.id == 3)
        pipeline = []
        with self.connect(node) as connection:
            for words in self.commands(model):
                forwarded = model.forwards
                step = words, model.ask(*words)
                # The first counter also lets the node forward the requests that still wait.
                if model.forwards and not forwarded:
                    self.check(connection, pipeline)
                pipeline.append(step)
                if model.is_closed:
                    break
                if self.random.random() < (0.2 if is_in_transaction(model) else 0.05):
                    self.check(connection, pipeline)
                    self.interfere(model)
            # Commands after the last one, and a command that is cut off, must have no effect.
            tail = b"INCR na\r\nEXEC\r\n" if model.is_closed else b"*2\r\n$4\r\nINCR\r\n$2\r\nna"
            self.check(connection, pipeline, tail)
            if not model.is_closed:
                self.assertIn("Protocol error", str(connection.reply()))
            self.assertRaises(EOFError, connection.reply)

    def test_each_reply_is_that_of_a_server_that_runs_one_command_at_a_time(self):
        for _ in range(scaled(100, at_least=30)):
            node = self.cluster[self.random.choice((1, 1, 2, 2, 3))]
            with self.noting(f"node {node.id}"):
                self.check_connection(node)


# Each route gets the same response every time. If it `varies`, the numbers in it differ.
Route = namedtuple("Route", "method target body header varies", defaults=["", "", False])
ROUTES = (
    Route("POST", "/", varies=True), Route("POST", "/seq/sa", varies=True),
    Route("POST", "/seq/na?count=2", header="Idempotency-Key: na"),
    Route("POST", "/seq/nb", header="Idempotency-Key: nb"),
    Route("PUT", "/seq/sb", body="7"), Route("GET", "/seq/sb"),
    Route("GET", "/seq/na?consistency=stale"), Route("GET", "/seq?prefix=n"),
    Route("POST", "/seq/", body="key=na"), Route("POST", "/seq/?key=nb"),
    Route("PUT", "/series/ra/refs/x"), Route("GET", "/series/ra/refs/x"),
    Route("GET", "/lock/la"), Route("GET", "/series/ra/numbers"),
    Route("POST", "/lock/lb", body="owner=me", varies=True),
    Route("PUT", "/lock/la", body="owner=me&number=1"),
    Route("GET", "/livez"), Route("GET", "/nothing"), Route("OPTIONS", "/seq/sa"),
    Route("POST", "/seq/sa?count=0"))
WRONG_TOKEN, MALFORMED = "Authorization: Bearer wrong", "Space : before the colon"


class HttpPipelines(PipelineTest):
    def random_request(self):
        """Returns a random request, and its route."""
        choice = self.random.choice
        route = choice(ROUTES)
        method, target, body = route.method, route.target, route.body
        version = choice(("1.1",) * 4 + ("1.0",))
        framing = f"Content-Length: {len(body)}" if body or choice((True, False)) else ""
        if version == "1.1" and self.random.random() < 0.3:
            framing = "Transfer-Encoding: chunked"
            body = "".join(f"1;a=b\r\n{each}\r\n" for each in body) + "0\r\nA: b\r\n\r\n"
        lines = [
            f"Host: {choice(('one', 'two'))}", framing,
            "Connection: keep-alive" if version == "1.0" else "",
            "Connection: close" if self.random.random() < 0.01 else "",
            *choice([*map(self.users.bearer, ("root",) * 4 + ("ann", "ann", None)), [WRONG_TOKEN]]),
            MALFORMED if method != "GET" and self.random.random() < 0.02 else "",
            "Expect: 100-continue" if version == "1.1" and self.random.random() < 0.1 else "",
            choice(("", "Accept: application/json", "Accept: text/plain")),
            choice(("",) * 4 + ("Origin: http://friend.example", "Origin: http://foe.example")),
            choice(("",) * 4 + ("Content-Type: text/plain",)),
            route.header]
        self.random.shuffle(lines)
        first = f"{choice(('GET', 'HEAD')) if method == 'GET' else method} {target} HTTP/{version}"
        return "\r\n".join([first, *filter(None, lines), "", body]).encode(), route

    def receive(self, connection, request, route):
        """Returns the final response, without the values that differ from one time to the next."""
        response = connection.response(to_head=request.startswith(b"HEAD"))
        if response.status == 100 and b"100-continue" in request:
            return self.receive(connection, request, route)
        hidden = ("date", "ticketd-applied-index", *(["content-length"] if route.varies else []))
        return response._replace(
            headers={name: name in hidden or value for name, value in response.headers.items()},
            body=re.sub(rb"\d+", b"0", response.body) if route.varies else response.body)

    def response_on_new_connection(self, node, request, route):
        with http_client.Connection(node.http_endpoint) as connection:
            connection.send(request)
            return self.receive(connection, request, route)

    def test_each_response_is_that_of_the_same_request_on_a_new_connection(self):
        with http_client.Connection(self.cluster[1].http_endpoint) as connection:
            # Create the records and each user's keys, so that later responses stay the same.
            for user, route in product(("root", "ann"), ROUTES):
                headers = self.users.bearer(user) + ([route.header] if route.header else [])
                connection.request(route.method, route.target, headers, route.body.encode())
        self.cluster.wait_equal()
        for turn in range(scaled(24, at_least=9)):
            node = self.cluster[turn % 3 + 1]
            with http_client.Connection(node.http_endpoint) as connection:
                self.check_connection(node, connection)
                self.assertTrue(connection.closed_by_server())

    def check_connection(self, node, connection):
        """Checks pipelines until the node must close the connection."""
        wrong_tokens = 0
        while True:
            pipeline = [self.random_request() for _ in range(self.random.choice((1, 3, 12)))]
            self.send_in_pieces(connection, b"".join(request for request, _ in pipeline))
            for request, route in pipeline:
                response = self.receive(connection, request, route)
                expected = self.response_on_new_connection(node, request, route)
                wrong_tokens += expected.status == 401 and WRONG_TOKEN in request.decode()
                if wrong_tokens == WRONG_TOKENS_MAX:
                    expected.headers["connection"] = "close"
                self.assertEqual(expected, response, (node.id, request, pipeline))
                if expected.headers.get("connection") == "close":
                    return


if __name__ == "__main__":
    main()
