"""Bystanders are clients with unfinished work, such as watches and half-sent requests. Tests check
that other clients do not disturb them."""

import contextlib
import itertools
import select

from support import http_client
from support import redis_client
from support.http_client import request_bytes
from support.pace import SLOWDOWN
from support.zookeeper_wire import EVENTS, Client, buf, create, flag, i32

CREATE, DELETE, EXISTS, GET_DATA, SET_DATA, GET_CHILDREN, SYNC = 1, 2, 3, 4, 5, 8, 9
ADD_WATCH, CLOSE = 106, -11
EPHEMERAL = 1
LONG_MS = 600_000
# All bystanders watch these nodes and wait for this lock.
PARENT, CHILD, LOCK = "/shared", "/shared/child", "/lock/shared"

_numbers = itertools.count(1)


def expect(wanted, got, what):
    if wanted != got:
        raise AssertionError(f"{what}: expected {wanted!r}, got {got!r}")


class Session(Client):
    """A ZooKeeper session that collects its events."""

    def __init__(self, node, **options):
        super().__init__((node.host, node.zookeeper_port), **{"timeout": 40_000, **options})
        self.socket.settimeout(15 * SLOWDOWN)
        self.events = []

    def call(self, kind, body=b"", code=0):
        """Sends a request, checks the result code, and returns the rest of the reply."""
        sent = self.ask(kind, body)
        while (reply := self.reply())[0] == -1:
            event, _, path = reply[3].take("i"), reply[3].take("i"), reply[3].text()
            self.events.append((EVENTS[event], path))
        expect((sent, code), (reply[0], reply[2]), f"xid and result of request type {kind}")
        return reply[3]

    def heard(self):
        """Syncs with the leader, then returns the watch events received since the last call."""
        self.call(SYNC, buf("/"))
        events, self.events = self.events, []
        return sorted(events)


class Bystander(contextlib.ExitStack):  # pylint: disable=too-many-instance-attributes
    """A set of connections to one node, all with unfinished work: a watch of each kind, an
    ephemeral znode, a blocked read, a queued lock request, an open transaction, and half-sent
    requests."""

    def __init__(self, node, random):
        super().__init__()
        self.name, self.random, self.taken = f"bystander-{next(_numbers)}", random, 0
        self.once, self.persistent, self.recursive = (
            self.enter_context(contextlib.closing(Session(node))) for _ in range(3))
        self.once.call(CREATE, create(f"/{self.name}", flags=EPHEMERAL))
        self.persistent.call(ADD_WATCH, buf(PARENT) + i32(0))
        self.recursive.call(ADD_WATCH, buf(PARENT) + i32(1))
        self.reader, self.waiter, self.http = (
            self.enter_context(http_client.Connection(node.http_endpoint)) for _ in range(3))
        self.redis = self.enter_context(redis_client.Connection((node.host, node.redis_port)))
        self.script = self.redis.ask("SCRIPT", "LOAD", f"return {{'{self.name}', #KEYS, false}}")
        self.rests = []

    def begin(self, number):
        """Sets the watches and starts the requests that check() completes. `number` is the fencing
        number of the current holder of LOCK."""
        self.once.call(EXISTS, buf(CHILD) + flag(True), code=-101)
        self.once.call(GET_CHILDREN, buf(PARENT) + flag(True))
        self.reader.send(request_bytes("GET", f"{LOCK}?number={number}&wait_ms={LONG_MS}"))
        self.waiter.send(request_bytes(
            "POST", f"{LOCK}?owner={self.name}&ttl_ms={LONG_MS}&wait_ms={LONG_MS}"))
        expect("OK", self.redis.ask("MULTI"), "MULTI")
        self.rests = []
        for connection, data in (
                (self.http, request_bytes("POST", f"/seq/{self.name}")),
                (self.redis, redis_client.request("ECHO", self.name))):
            cut = self.random.randrange(1, len(data))
            connection.send(data[:cut])
            self.rests.append((connection, data[cut:]))

    def check(self, number):
        """Completes the requests that begin() started, and checks the results. Before calling this,
        create and delete CHILD, and release LOCK. `number` is the released fencing number."""
        children = [("ChildrenChanged", PARENT)]
        expect(children + [("Created", CHILD)], self.once.heard(), "events of one-time watches")
        expect(children * 2, self.persistent.heard(), "events of a persistent watch")
        expect([("Created", CHILD), ("Deleted", CHILD)], self.recursive.heard(),
               "events of a recursive watch")
        self.once.call(EXISTS, buf(f"/{self.name}") + flag(False))
        read = self.reader.response()
        expect((True, False), (read.status in (200, 404), str(number) in read.text), read)
        for connection, rest in self.rests:
            connection.send(rest)
        expect(str(self.taken), self.http.response().text, "the next number")
        self.taken += 1
        expect("QUEUED", self.redis.reply(), "a command in a transaction")
        expect([self.name.encode()], self.redis.ask("EXEC"), "EXEC")
        expect([self.name.encode(), 0, None],
               self.redis.ask("EVALSHA", self.script.decode(), 0), "a loaded script")


class Stage(contextlib.ExitStack):
    """Holds LOCK, and makes the changes that bystanders wait for."""

    def __init__(self, node):
        super().__init__()
        self.session = self.enter_context(contextlib.closing(Session(node)))
        self.session.call(CREATE, create(PARENT))
        self.http = self.enter_context(http_client.Connection(node.http_endpoint))
        self.number = self._take()

    def _take(self):
        return int(self.http.post(f"{LOCK}?owner=stage&ttl_ms={LONG_MS}&wait_ms={LONG_MS}").text)

    def _release(self, owner, number):
        response = self.http.request("DELETE", f"{LOCK}?owner={owner}&number={number}")
        expect(200, response.status, response)

    def check(self, bystanders):
        """Checks that each bystander gets what it has been waiting for since begin()."""
        self.session.call(CREATE, create(CHILD))
        self.session.call(DELETE, buf(CHILD) + i32(-1))
        self._release("stage", self.number)
        waiting = {each.waiter: each.name for each in bystanders}
        while waiting:
            served = select.select(list(waiting), [], [], 15 * SLOWDOWN)[0]
            expect(1, len(served), f"new holders of the lock among {list(waiting.values())}")
            self._release(waiting.pop(served[0]), int(served[0].response().text))
        for each in bystanders:
            each.check(self.number)
        self.number = self._take()
