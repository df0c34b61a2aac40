"""Clients with unfinished work, such as watches and half-sent requests. client_isolation_test.py
checks that other clients do not disturb them."""

import contextlib
import itertools
import select

from support import http_client
from support import redis_client
from support.http_client import request_bytes
from support.pace import SLOWDOWN
from support.zookeeper_requests import EVENT_XID, Mode, Op, WatchMode, encode, read_event
from support.zookeeper_wire import ERRORS, Client

LONG_MS = 600_000
# All waiting clients watch these znodes and wait for this lock.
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

    def call(self, request, result="ok"):
        """Sends a request, and checks the result. Collects the events that come before it."""
        sent_xid = self.ask(*encode(request))
        xid, _, code, reader = self.reply()
        while xid == EVENT_XID:
            self.events.append(read_event(reader))
            xid, _, code, reader = self.reply()
        expect((sent_xid, result), (xid, ERRORS[code]), f"xid and result of {request}")

    def set_one_time_watches(self):
        self.call(Op.EXISTS(CHILD, watch=True), result="NoNode")
        self.call(Op.GET_CHILDREN(PARENT, watch=True))

    def take_events(self):
        """Syncs with the leader, then returns the watch events received since the last call."""
        self.call(Op.SYNC("/"))
        events, self.events = self.events, []
        return sorted(events)


class WaitingClient(contextlib.ExitStack):  # pylint: disable=too-many-instance-attributes
    """A set of connections to one node, all with unfinished work: a watch of each kind, an
    ephemeral znode, a blocked read, a queued lock request, an open transaction, and half-sent
    requests."""

    def __init__(self, node, random):
        super().__init__()
        self.name, self.random = f"half-done-{next(_numbers)}", random
        self.next_number = 0  # of the sequence with this name
        self.one_time, self.persistent, self.recursive = (
            self.enter_context(contextlib.closing(Session(node))) for _ in range(3))
        self.one_time.call(Op.CREATE(f"/{self.name}", mode=Mode.EPHEMERAL))
        self.persistent.call(Op.ADD_WATCH(PARENT, WatchMode.PERSISTENT))
        self.recursive.call(Op.ADD_WATCH(PARENT, WatchMode.RECURSIVE))
        self.lock_reader, self.lock_waiter, self.http = (
            self.enter_context(http_client.Connection(node.http_endpoint)) for _ in range(3))
        self.redis = self.enter_context(redis_client.Connection((node.host, node.redis_port)))
        self.script = self.redis.ask("SCRIPT", "LOAD", f"return {{'{self.name}', #KEYS, false}}")
        self.unsent = []

    def begin(self, number):
        """Sets the watches and starts the requests that check() completes. `number` is the fencing
        number of the current holder of LOCK."""
        self.one_time.set_one_time_watches()
        self.lock_reader.send(request_bytes("GET", f"{LOCK}?number={number}&wait_ms={LONG_MS}"))
        self.lock_waiter.send(request_bytes(
            "POST", f"{LOCK}?owner={self.name}&ttl_ms={LONG_MS}&wait_ms={LONG_MS}"))
        expect("OK", self.redis.ask("MULTI"), "MULTI")
        self.unsent = []
        for connection, data in (
                (self.http, request_bytes("POST", f"/seq/{self.name}")),
                (self.redis, redis_client.request("ECHO", self.name))):
            cut = self.random.randrange(1, len(data))
            connection.send(data[:cut])
            self.unsent.append((connection, data[cut:]))

    def check(self, number):
        """Completes the requests that begin() started, and checks the results. Before calling this,
        create and delete CHILD, and release LOCK. `number` is the released fencing number."""
        children = [("ChildrenChanged", PARENT)]
        expect(children + [("Created", CHILD)], self.one_time.take_events(),
               "events of one-time watches")
        expect(children * 2, self.persistent.take_events(), "events of a persistent watch")
        expect([("Created", CHILD), ("Deleted", CHILD)], self.recursive.take_events(),
               "events of a recursive watch")
        self.one_time.call(Op.EXISTS(f"/{self.name}"))
        read = self.lock_reader.response()
        expect((True, False), (read.status in (200, 404), str(number) in read.text), read)
        for connection, rest in self.unsent:
            connection.send(rest)
        expect(str(self.next_number), self.http.response().text, "the next number")
        self.next_number += 1
        expect("QUEUED", self.redis.reply(), "a command in a transaction")
        expect([self.name.encode()], self.redis.ask("EXEC"), "EXEC")
        expect([self.name.encode(), 0, None],
               self.redis.ask("EVALSHA", self.script.decode(), 0), "a loaded script")


class LockHolder(contextlib.ExitStack):
    """Holds LOCK, and makes the changes that each WaitingClient waits for."""

    def __init__(self, node):
        super().__init__()
        self.session = self.enter_context(contextlib.closing(Session(node)))
        self.session.call(Op.CREATE(PARENT))
        self.http = self.enter_context(http_client.Connection(node.http_endpoint))
        self.number = self._take()

    def _take(self):
        return int(self.http.post(f"{LOCK}?owner=holder&ttl_ms={LONG_MS}&wait_ms={LONG_MS}").text)

    def _release(self, owner, number):
        response = self.http.request("DELETE", f"{LOCK}?owner={owner}&number={number}")
        expect(200, response.status, response)

    def release_and_check(self, clients):
        """Creates and deletes CHILD, and passes LOCK through its queue. Checks that each client
        gets what it has been waiting for since its begin()."""
        self.session.call(Op.CREATE(CHILD))
        self.session.call(Op.DELETE(CHILD))
        self._release("holder", self.number)
        waiting = {each.lock_waiter: each.name for each in clients}
        while waiting:
            served = select.select(list(waiting), [], [], 15 * SLOWDOWN)[0]
            expect(1, len(served), f"new holders of the lock among {list(waiting.values())}")
            self._release(waiting.pop(served[0]), int(served[0].response().text))
        for each in clients:
            each.check(self.number)
        self.number = self._take()
