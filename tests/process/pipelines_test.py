#!/usr/bin/python3
"""Clients send random pipelines to a leader and to followers, cut into writes at random places. A
reply must not depend on later requests, on the writes, or on what earlier requests have left in the
node's buffers."""

import re

from support import http_client, redis_client
from support.harness import SLOWDOWN, ProcessTest, main, scaled, seeded_random
from support.models.redis_session import SCRIPT, WRONG_TOKENS_MAX, RedisSession, Shared
from support.users import Users, reload

# Each capital letter after a % is replaced with a random word of its kind. %T is a new token.
WORDS = {"S": ("sa", "sa", "sb", "na"), "C": ("na", "na", "nb"), "L": ("la", "la", "lb"),
         "R": ("ra", "rb"), "V": ("2", "3", "3", "4"), "U": ("root", "ann", "default"),
         "E": (SCRIPT,), "I": [f"i{number}" for number in range(200)]}
LOG_INS = ("AUTH %P", "AUTH default %P", "HELLO %V AUTH default %P SETNAME %T")
OF_CONNECTION = (*LOG_INS, "AUTH %U %P", "AUTH wrong", "HELLO %V AUTH %U %P", "HELLO", "HELLO %V",
                 "HELLO %V SETNAME %T", "CLIENT SETNAME %T", "CLIENT GETNAME", "CLIENT INFO",
                 "CLIENT SETINFO LIB-NAME %T", "RESET", "RESET", "SELECT 0", "SELECT 1", "READONLY",
                 "ECHO %T", "NONSENSE", "MULTI", "EXEC", "DISCARD", "WATCH %L", "UNWATCH")
TAKES = ("TICKET %S", "TICKET %C", "INCR %C")
OF_SEQUENCES = ("TICKET %S", "TICKET %S COUNT %V", "TICKET sa IDEMPOTENT %I", "TICKET.GET %S")
OF_COUNTERS = (*OF_SEQUENCES, "INCR %C", "INCRBY %C %V", "GET %C")
OF_LOCKS = ("GET %L", "GETSET %L %T", "SETNX %L %T", "DEL %L")
OF_OTHERS = ("EVAL %E 0 GET %L", "EVAL %E 0 GETSET %L %T", "SERIES.TAKE %R %T", "SERIES.TAKE %R x")
PENDING_MAX = 1024
ANN = "take:s{0},n{0},r{0} read:s{0},n{0},r{0} lock:l{0}"


class Pipelines(ProcessTest):
    """Node 1 leads at first. Nodes 1 and 2 redirect, and node 3 forwards."""

    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster(0, "--election-timeout", 2000 * SLOWDOWN)
        self.users = Users(self.cluster.directory / "access", root="admin", ann=ANN.format("a"))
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

    def send(self, connection, data):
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


def is_open(model):
    """Returns true in the middle of a transaction that can still succeed."""
    return model.queued and not model.has_failed


class Redis(Pipelines):
    def setUp(self):
        super().setUp()
        self.store = Shared(self.users.secrets, self.cluster[1].redis_address)
        self.other = self.enterContext(self.connect(self.cluster[3]))
        self.other_model = RedisSession(self.store, self.cluster[3].redis_address, forwards=True)
        self.ask_as_other("AUTH " + self.users.secrets["root"])

    def words(self, template):
        words = WORDS | {"P": list(self.users.secrets.values()),
                         "T": [f"t{self.random.getrandbits(48)}"]}
        return [self.random.choice(words[word[1]]) if word[0] == "%" else word
                for word in template.split()]

    def phrase(self, model):
        """Returns the templates of a few commands that belong together, and perhaps a stray one."""
        choice, choices = self.random.choice, self.random.choices
        kind = choice((OF_SEQUENCES, OF_SEQUENCES, OF_COUNTERS, OF_LOCKS, OF_LOCKS))
        some = choices(kind, k=self.random.randrange(5))
        templates = choice((
            some, choices(kind + OF_OTHERS, k=3), choices(TAKES[:choice((1, 3))], k=8),
            ["MULTI", *some, choice(("EXEC", "EXEC", "DISCARD"))], ["MULTI", *some, "EXEC"],
            ["WATCH %L", *choices(OF_LOCKS + OF_OTHERS, k=choice((0, 1, 2)))]))
        if self.random.random() < 0.5:
            templates.insert(self.random.randint(0, len(templates)), choice(OF_CONNECTION))
        if model.queued is not None:
            return ["EXEC", *templates]
        stays = model.user or self.random.random() < 0.2
        return templates if stays else [choice(LOG_INS), *templates]

    def commands(self, model):
        guesses = ["AUTH wrong"] * (self.random.random() < 0.1)
        avoided = self.random.choice(((), ("INCR", "GET %C")))  # counters end the redirects
        for _ in range(self.random.randrange(30)):
            for template in guesses + self.phrase(model):
                if template.startswith(avoided):
                    continue
                is_long = template in TAKES and self.random.random() < 0.002
                times = PENDING_MAX + 5 if is_long else self.random.choice((1,) * 7 + (3,))
                yield from [self.words(template)] * (1 if "%T" in template else times)
        if self.random.random() < 0.5:
            yield ["QUIT"]

    def check(self, connection, pipeline, tail=b""):
        """Sends the commands of (words, expected reply) pairs, checks the replies, and empties
        `pipeline`."""
        inline = self.random.random() < 0.2
        self.send(connection, b"".join(
            " ".join(words).encode() + b"\r\n" if inline and SCRIPT not in words
            else redis_client.request(*words) for words, _ in pipeline) + tail)
        if tail:
            connection.end()
        for place, (_, expected) in enumerate(pipeline):
            reply = connection.reply()
            if comparable(reply) not in (expected if isinstance(expected, tuple) else (expected,)):
                self.fail(f"got {reply!r} for the last of {pipeline[:place + 1][-30:]}")
        pipeline.clear()

    def ask_as_other(self, template):
        words = self.words(template)
        self.check(self.other, [(words, self.other_model.ask(*words))])

    def interfere(self, model):
        """Changes keys, and perhaps permissions or the leader."""
        self.ask_as_other(self.random.choice(OF_LOCKS + OF_COUNTERS))
        chance = 0.5 if is_open(model) else 0.005
        if model.user == "ann" and self.random.random() < chance:
            self.store.anns_letter = "b" if self.store.anns_letter == "a" else "a"
            self.users.write(root="admin", ann=ANN.format(self.store.anns_letter))
            reload(self.users.file, *self.cluster.running)
        elif not model.forwards and self.random.random() < chance:
            leader = self.cluster[2 if self.store.leader == self.cluster[1].redis_address else 1]
            self.store.leader = self.cluster.lead(leader).redis_address
            self.cluster.wait_equal()

    def converse(self, node):
        model = RedisSession(self.store, node.redis_address, forwards=node.id == 3)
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
                if self.random.random() < (0.2 if is_open(model) else 0.05):
                    self.check(connection, pipeline)
                    self.interfere(model)
            # Nothing of the tail may take effect.
            tail = b"INCR na\r\nEXEC\r\n" if model.is_closed else b"*2\r\n$4\r\nINCR\r\n$2\r\nna"
            self.check(connection, pipeline, tail)
            if not model.is_closed:
                self.assertIn("Protocol error", str(connection.reply()))
            self.assertRaises(EOFError, connection.reply)

    def test_each_reply_is_that_of_a_server_that_runs_one_command_at_a_time(self):
        for _ in range(scaled(100, at_least=30)):
            node = self.cluster[self.random.choice((1, 1, 2, 2, 3))]
            with self.noting(f"node {node.id}"):
                self.converse(node)


# Each of these gets the same response every time, except for digits in the first two.
ROUTES = ("POST /", "POST /seq/sa", "POST /seq/na?count=2", "POST /seq/nb", "PUT /seq/sb 7",
          "GET /seq/sb", "GET /seq/na?consistency=stale", "GET /seq?prefix=n", "POST /seq/ key=na",
          "POST /seq/?key=nb", "PUT /series/ra/refs/x", "GET /series/ra/refs/x", "GET /lock/la",
          "GET /series/ra/numbers", "POST /lock/lb owner=me", "PUT /lock/la owner=me&number=1",
          "GET /livez", "GET /nothing", "OPTIONS /seq/sa", "POST /seq/sa?count=0")
WRONG_TOKEN, MALFORMED = "Authorization: Bearer wrong", "Space : before the colon"


class Http(Pipelines):
    def draw(self):
        """Returns a random request, and its route."""
        choice = self.random.choice
        route = choice(ROUTES)
        method, target, body = (route.split() + [""])[:3]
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
            f"Idempotency-Key: {target[5:7]}" if route in ROUTES[2:4] else ""]
        self.random.shuffle(lines)
        first = f"{choice(('GET', 'HEAD')) if method == 'GET' else method} {target} HTTP/{version}"
        return "\r\n".join([first, *filter(None, lines), "", body]).encode(), route

    def receive(self, connection, request, route):
        response = connection.response(to_head=request.startswith(b"HEAD"))
        if response.status == 100 and b"100-continue" in request:
            return self.receive(connection, request, route)
        varies = route in ROUTES[:2] or "/lock/lb" in route
        hidden = ("date", "ticketd-applied-index", *(["content-length"] if varies else []))
        return response._replace(
            headers={name: name in hidden or value for name, value in response.headers.items()},
            body=re.sub(rb"\d+", b"0", response.body) if varies else response.body)

    def alone(self, node, request, route):
        with http_client.Connection(node.http_endpoint) as connection:
            connection.send(request)
            return self.receive(connection, request, route)

    def test_each_response_is_that_of_the_same_request_on_a_new_connection(self):
        with http_client.Connection(self.cluster[1].http_endpoint) as connection:
            for route in ROUTES:
                method, target, body = (route.split() + [""])[:3]
                key = [f"Idempotency-Key: {target[5:7]}"] if route in ROUTES[2:4] else []
                connection.request(method, target, self.users.bearer("root") + key, body.encode())
        self.cluster.wait_equal()
        for turn in range(scaled(24, at_least=9)):
            node = self.cluster[turn % 3 + 1]
            with http_client.Connection(node.http_endpoint) as connection:
                self.converse(node, connection)
                self.assertTrue(connection.closed_by_server())

    def converse(self, node, connection):
        """Checks pipelines until the node must close the connection."""
        wrong_tokens = 0
        while True:
            pipeline = [self.draw() for _ in range(self.random.choice((1, 3, 12)))]
            self.send(connection, b"".join(request for request, _ in pipeline))
            for request, route in pipeline:
                response = self.receive(connection, request, route)
                expected = self.alone(node, request, route)
                wrong_tokens += expected.status == 401 and WRONG_TOKEN in request.decode()
                if wrong_tokens == WRONG_TOKENS_MAX:
                    expected.headers["connection"] = "close"
                self.assertEqual(expected, response, (node.id, request, pipeline))
                if expected.headers.get("connection") == "close":
                    return


if __name__ == "__main__":
    main()
