"""Every way to ask a node for something, with what each one needs from the cluster."""

import contextlib
import itertools
import re
from collections import namedtuple
from urllib.parse import urlsplit

from support import http_client, redis_client
from support.waiting_clients import CREATE, DELETE, GET_DATA, SET_DATA, SYNC
from support.node import ticketd
from support.pace import wait_until
from support.redis_client import ReplyError
from support.zookeeper_wire import ERRORS, OPEN, Client, Closed, acls, buf, create, flag, i32

SERVED, NO_SPACE, PAUSED, UNAVAILABLE = "served", "no space", "paused", "unavailable"
KEYS_FULL = "no room for keys"

# Each way has some of these needs.
LEADER = "L"
SPACE = "S"
KEY = "K"  # room for another idempotency key
SERIES = "R"  # a series that is not paused

# A row has the needs and the request. The requests of a list are first used in their order, and
# need less afterwards. A % stands for a new word, and a # for the number of the lock "held".
# A served HTTP request gets a 200, unless its row ends with another status.
HTTP = """
L    PUT /series/s
L    PUT /series/p?format={period}-{number}
L    PUT /series/s/refs/old
L    PUT /series/s/refs/voided/void?reason=r
LS   PUT /series/%
LSR  PUT /series/s/refs/%
LSR  PUT /series/s/refs/%/void?reason=r
LS   PUT /series/p/periods/%?last=5
L    DELETE /series/s -> 409
L    GET /series/s
L    GET /series/s/refs/old
L    GET /series/s/numbers?limit=2
L    GET /series?limit=2
LS   POST /
LS   POST /seq/a
LS   POST /seq/a?count=2
LSK  POST /seq/a Idempotency-Key:%
LS   POST /seq/a Idempotency-Key:old
LS   PUT / 0 -> 409
LS   PUT /seq/% 2000000
LS   DELETE /seq/% -> 404
L    GET /seq/a
L    GET /seq/a?at_least=0
L    GET /seq/?key=a
L    POST /seq/ Content-Type:application/x-www-form-urlencoded key=a
L    GET /seq?limit=2
-    GET /seq/a?consistency=stale
-    GET /seq/?key=a&consistency=stale
-    GET /seq?limit=2&consistency=stale
L    POST /lock/held?owner=o&ttl_ms=600000
L    POST /lock/held?owner=o&ttl_ms=600000&wait_ms=1
L    POST /lock/held?owner=other -> 409
LS   POST /lock/held?owner=%&wait_ms=1 -> 409
LS   POST /lock/%?ttl_ms=1&owner=o
L    PUT /lock/held?owner=o&number=#
L    DELETE /lock/held?owner=other&number=1 -> 409
L    DELETE /lock/held?owner=other
L    GET /lock/held
L    GET /lock/held?number=#&wait_ms=1
L    GET /lock?limit=2
-    GET /openapi.json
-    GET /metrics
-    GET /livez
-    GET /status
L    GET /readyz
"""
# Commands that are separated by a semicolon form a pipeline, whose last reply counts. The keys that
# begin with n are counters.
REDIS = """
L    SERIES.CREATE s
L    SERIES.TAKE s old
L    SERIES.VOID s voided r
L    SERIES.TAKE s %; SERIES.TAKE s old
LSR  SERIES.TAKE s old; SERIES.TAKE s %
LS   SERIES.CREATE %
LSR  SERIES.TAKE s %
LSR  SERIES.VOID s % r
L    SERIES.GET s old
LS   TICKET
LS   TICKET a; TICKET a
LSK  TICKET a IDEMPOTENT %
LS   TICKET a IDEMPOTENT old
LS   TICKET a IDEMPOTENT %; TICKET a
L    TICKET.GET a
L    TICKET a; TICKET.GET a
L    TICKET.MGET a b
LS   INCR n
LS   INCRBY n 2
LS   SET n% 5000000
LS   SETNX n% 0
LS   DEL n%
LS   MULTI; INCR n; GET n; EXEC
LS   MULTI; GET n; INCR n; EXEC
L    MULTI; GET n; EXEC
LS   EVAL return(redis.call('incr','n')) 0
L    EVAL return(redis.call('exists','n')) 0
L    GET n
L    MGET n n2
L    EXISTS n
L    TTL n
-    EXPIRE n 1
L    SET kept t
L    SETEX kept 600 t
L    PSETEX kept 600000 t
L    MSET kept t
L    GETSET kept u; GETSET kept t
L    EXPIRE kept 600
L    PEXPIRE kept 600000
L    PERSIST kept
L    SETNX kept other
L    MULTI; PEXPIRE kept 600000; EXEC
L    WATCH kept; MULTI; PERSIST kept; EXEC
L    EVAL return(redis.call('pexpire','kept',600000)) 0
LS   SET % t NX PX 1
LS   MSETNX % t
LS   MULTI; PERSIST kept; SET % t PX 1; EXEC
LS   EVAL return(redis.call('set','%','t','PX',1)) 0
L    DEL %
L    UNLINK %
L    EXPIREAT % 1
L    PEXPIREAT % 1
L    SREM free other
L    GET kept
L    MGET kept free
L    GETRANGE kept 0 1
L    EXISTS kept
L    PTTL kept
L    LOCK.NUMBER kept t
-    PING
-    INFO
"""
COMMANDS = """
L    series take s old
LSR  series take s %
L    series get s
LS   next a
LSK  next a --idempotency-key %
L    get a
-    get a --stale
L    list
LS   lock % --no-wait -- true
L    unlock free
"""
# The first change of a record cannot be repeated, so each gets a new record, whose name is the @.
# A key has the requests that create a record, and one that reads it. Each change has its needs, its
# request, and a pattern that the read matches only after the change.
FIRST_CHANGES = {
    ("PUT /series/@?max=5", "PUT /series/@/refs/a", "GET /series/@"): (
        ("LS", "PUT /series/@/refs/a/void?reason=r", "1 void"),
        ("LS", "SERIES.VOID @ a r", "1 void"),
        ("LS", "series void @ a --reason r", "1 void"),
        ("LS", "PUT /series/@?max=9", "max 9"),
        ("LS", "SERIES.CREATE @ MAX 9", "max 9"),
        ("LS", "series create @ --max 9", "max 9")),
    ("PUT /series/@?format={period}-{number}", "PUT /series/@/periods/p?last=5", "GET /series/@"): (
        ("LS", "PUT /series/@/periods/p?last=9", "last p-9"),
        ("LS", "series continue @ 9 --period p", "last p-9"),
        ("LSR", "PUT /series/@/refs/a?period=p", "1 issued")),
    ("PUT /series/@", "GET /series/@"): (
        ("LS", "PUT /series/@?start=9", "start 9"),
        ("L", "DELETE /series/@", "no series"),
        ("L", "series delete @", "no series")),
    ("PUT /seq/n@ 5", "GET /seq/n@"): (
        ("LS", "PUT /seq/n@ 9", "^9"),
        ("LS", "SET n@ 9", "^9"),
        ("LS", "DELETE /seq/n@", "^-1"),
        ("LS", "DEL n@", "^-1")),
    ("POST /lock/@?owner=o&ttl_ms=600000", "GET /lock/@"): (
        ("L", "PUT /lock/@?owner=o&number=#&ttl_ms=3600000", r"expires in \d{7} ms"),
        ("L", "POST /lock/@?owner=o&ttl_ms=3600000", r"expires in \d{7} ms"),
        ("L", "DELETE /lock/@?owner=o&number=#", "free"),
        ("L", "unlock @", "free")),
    ("SET @ o PX 600000", "GET /lock/@"): (
        ("L", "PEXPIRE @ 3600000", r"expires in \d{7} ms"),
        ("L", "SET @ o PX 3600000", r"expires in \d{7} ms"),
        ("L", "DEL @", "free"),
        ("L", "MULTI; DEL @; EXEC", "free"),
        ("L", "EVAL return(redis.call('del','@')) 0", "free")),
    ("znode create /@", "znode read /@"): (
        ("LS", "znode write /@", "changed"),
        ("L", "znode delete /@", "NoNode")),
}
SET_ACL = 7
ZOOKEEPER = (
    ("LS", CREATE, create("/z")), ("LS", SET_DATA, buf("/z") + buf("x") + i32(-1)),
    ("LS", SET_ACL, buf("/z") + acls(OPEN) + i32(-1)), ("L", DELETE, buf("/missing") + i32(-1)),
    ("L", GET_DATA, buf("/z") + flag(False)), ("L", SYNC, buf("/z")))

_words = (f"w{number}" for number in itertools.count())


def with_new_words(request):
    return re.sub("%", lambda _: next(_words), request)


def _cause(text, causes, otherwise):
    return next((cause for words, cause in causes.items() if re.search(words, text)), otherwise)


def _http(node, request):
    request, _, served = request.partition(" -> ")
    method, target, *rest = request.split()
    headers = [each for each in rest if ":" in each]
    body = "".join(each for each in rest if ":" not in each).encode()
    endpoint = node.http_endpoint
    for _ in range(3):
        with http_client.Connection(endpoint) as connection:
            response = connection.request(method, target, headers, body)
        # By default, only requests for the unnamed sequence are redirected.
        if target != "/" or response.status // 100 != 3:
            break
        place = urlsplit(response.headers["location"])
        endpoint = (place.hostname, place.port)
    if response.status == 503:
        return _cause(response.text, {"paused": PAUSED, "idempotency keys": KEYS_FULL,
                                      "^$|leader": UNAVAILABLE}, response)
    return {int(served or 200): SERVED, 507: NO_SPACE}.get(response.status, response)


def _redis(node, request, endpoint=None):
    commands = request.split(";")
    with redis_client.Connection(endpoint or (node.host, node.redis_port)) as connection:
        connection.send(b"".join(redis_client.request(*each.split()) for each in commands))
        replies = [connection.reply() for _ in commands]
    reply = replies[-1]
    if reply is None and commands[0].startswith("WATCH"):
        reply = replies[0]
    if not isinstance(reply, ReplyError):
        return SERVED
    moved = re.match(r"MOVED \d+ (.*):(\d+)", str(reply))
    if moved and "TICKET" in request:  # every node serves the other commands
        return _redis(node, request, (moved[1], int(moved[2])))
    if str(reply).startswith("EXECABORT"):
        reply = next(each for each in replies if isinstance(each, ReplyError))
    return _cause(str(reply), {"^NOSPACE ": NO_SPACE, "^PAUSED ": PAUSED,
                               "^CLUSTERDOWN ": UNAVAILABLE,
                               "^TRYAGAIN .*idempotency keys": KEYS_FULL}, reply)


def _command(node, request, timeout_ms):
    words, _, job = request.partition(" -- ")
    answer = ticketd(*words.split(), "--peer", node.peer, "--request-timeout", timeout_ms,
                     *(["--", job] if job else []))
    if answer.code == 0:
        return SERVED
    return _cause(answer.err, {"space": NO_SPACE, "paused": PAUSED, "idempotency keys": KEYS_FULL,
                               "leader": UNAVAILABLE}, answer)


def _zookeeper(node, kind, body):
    try:
        with contextlib.closing(Client((node.host, node.zookeeper_port), 4000)) as client:
            client.ask(kind, body)
            error = client.reply()[2]
        served = {CREATE: ("ok", "NodeExists"), DELETE: ("ok", "NoNode")}.get(kind, ("ok",))
        return NO_SPACE if error == -1 else SERVED if ERRORS[error] in served else ERRORS[error]
    except Closed:
        return UNAVAILABLE


# `ask(node, lock_number, expected)` returns one of the results above, or else the reply.
# Commands retry until their timeout, which is short if they are expected to fail.
Way = namedtuple("Way", "name needs ask")


def _timeout_ms(expected):
    return {SERVED: 10_000, UNAVAILABLE: 300}.get(expected, 1000)


def _rows(table, send):
    def way(needs, request):
        def ask(node, lock_number, expected):
            words = with_new_words(request).replace("#", str(lock_number))
            return send(node, words, _timeout_ms(expected))
        return Way(request, needs, ask)
    return [way(*line.split(maxsplit=1)) for line in table.strip().splitlines()]


HTTP_WAYS = _rows(HTTP, lambda node, request, _: _http(node, request))
REDIS_WAYS = _rows(REDIS, lambda node, request, _: _redis(node, request))
WAYS = [*HTTP_WAYS, *REDIS_WAYS, *_rows(COMMANDS, _command),
        *(Way(f"ZooKeeper request {kind}", needs,
              lambda node, *_, kind=kind, body=body: _zookeeper(node, kind, body))
          for needs, kind, body in ZOOKEEPER)]


def _send(node, request, expected=SERVED):
    """Sends a request in the protocol that its words belong to."""
    first, second, *rest = request.split()
    if first == "znode":
        path = rest[0]
        return _zookeeper(node, *{"create": (CREATE, create(path)),
                                  "write": (SET_DATA, buf(path) + buf("changed") + i32(-1)),
                                  "delete": (DELETE, buf(path) + i32(-1))}[second])
    if second.startswith("/"):
        return _http(node, request)
    if first.isupper():
        return _redis(node, request)
    return _command(node, request, _timeout_ms(expected))


class FirstChange:
    """A new record, and a way that changes it for the first time."""

    def __init__(self, requests, needs, request, pattern):
        name = next(_words)
        *self.preparation, self._read = (each.replace("@", name) for each in requests)
        self.name, self.needs, self._pattern = request.replace("@", name), needs, pattern
        self._lock_number = ""

    def prepare(self, node):
        for request in self.preparation:
            wait_until(lambda request=request: _send(node, request) == SERVED, request)
        if "#" in self.name:
            self._lock_number = re.search(r"number (\d+)", self._describe(node))[1]

    def ask(self, node, _lock_number, expected):
        return _send(node, self.name.replace("#", self._lock_number), expected)

    def is_done(self, node):
        return bool(re.search(self._pattern, self._describe(node)))

    def _describe(self, node):
        target = self._read.split()[-1]
        if self._read.startswith("znode"):
            with contextlib.closing(Client((node.host, node.zookeeper_port), 4000)) as client:
                client.ask(SYNC, buf(target))
                client.ask(GET_DATA, buf(target) + flag(False))
                client.reply()
                _, _, error, body = client.reply()
            return body.text() if ERRORS[error] == "ok" else ERRORS[error]
        with http_client.Connection(node.http_endpoint) as connection:
            return connection.request("GET", target).text


def first_changes():
    return [FirstChange(requests, *change)
            for requests, changes in FIRST_CHANGES.items() for change in changes]
