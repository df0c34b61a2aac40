#!/usr/bin/python3
"""A ZooKeeper client can use each limit of docs/reference/zookeeper.md in full, and no more.

Sizes: each request that a limit applies to is sent exactly at the limit, where it must succeed, and
just above it, where it must get the documented error. For another limit, add a test.

SessionTimeouts: a client does one thing shortly before its session would expire. The session must
then last for another whole timeout, and no longer. For another activity, extend ACTIVITIES."""

import itertools
import time
from collections import namedtuple

from support.harness import Cluster, ProcessTest, close_cleanly, main, wait_until
from support.shim import Clock
from support.zookeeper_requests import (ALL, EVENT_XID, Acl, Mode, Op, WatchMode, WatchType, decode,
                                        encode)
from support.zookeeper_wire import ERRORS, OPEN, Client, Closed, serves

KIB, MIB = 1 << 10, 1 << 20


def creations(path, **fields):
    """Returns each request that creates the node."""
    plain = [Op.CREATE(path, **fields), Op.CREATE2(path, mode=Mode.EPHEMERAL, **fields),
             Op.CREATE_CONTAINER(path, mode=Mode.CONTAINER, **fields),
             Op.CREATE_TTL(path, mode=Mode.TTL, ttl_ms=3_600_000, **fields)]
    return plain + [Op.MULTI([each]) for each in plain]


def watches(path):
    """Returns each request that sets a watch on the node."""
    reads = (Op.EXISTS, Op.GET_DATA, Op.GET_CHILDREN, Op.GET_CHILDREN2)
    return [op(path, watch=True) for op in reads] + [Op.ADD_WATCH(path, mode) for mode in WatchMode]


def login(credential):
    return Op.AUTH(scheme="digest", credential=credential)


def outcomes(client, *requests):
    """Sends a pipeline. Returns "ok", the first error, or "closed" for each request."""
    for request in requests:
        client.ask(*encode(request))
    found = []
    try:
        for request in requests:
            while (reply := client.reply()).xid == EVENT_XID:
                pass
            has_parts = not reply.error and request.op in (Op.MULTI, Op.MULTI_READ)
            parts = decode(request.op, reply.reader)[0] if has_parts else []
            errors = [part for part in parts if isinstance(part, str) and part != "ok"]
            found.append(errors[0] if errors else ERRORS[reply.error])
    except Closed as end:
        found.append(str(end))
    return found


class Sizes(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cluster = Cluster("--zookeeper-max-timeout", "5m")
        cls.addClassCleanup(close_cleanly, cluster)
        node = cluster.add(1, zookeeper=True).start()
        cls.address = node.host, node.zookeeper_port
        wait_until(lambda: serves(cls.address), "the node to serve")

    def client(self):
        client = Client(self.address, timeout=300_000)
        self.addCleanup(client.close)
        return client

    def expect(self, outcome, client, *requests):
        self.assertEqual([outcome] * len(requests), outcomes(client, *requests),
                         f"{requests!s:.300}")

    def test_the_size_of_a_request(self):
        def writes(size):
            update = Op.SET_DATA("/size", bytes(size))
            return [Op.CREATE("/size", bytes(size)), update, Op.MULTI([update])]

        client, read, header_bytes = self.client(), Op.GET_DATA("/size"), 8
        for index, empty in enumerate(writes(0)):
            _, body = encode(empty)
            room = 1_048_575 - header_bytes - len(body)
            self.expect("ok", client, writes(room)[index], read, Op.MULTI_READ([read] * 4))
            self.expect("closed", self.client(), writes(room + 1)[index])

    def test_the_length_of_a_path(self):
        client, path = self.client(), "/".ljust(32 * KIB, "p")
        for fits, too_long in zip(creations(path), creations(path + "p")):
            self.expect("BadArguments", client, too_long)
            self.expect("ok", client, fits, Op.SET_DATA(path, version=0),
                        Op.SET_ACL(path, OPEN, version=0), Op.GET_DATA(path, watch=True),
                        Op.GET_CHILDREN(path, watch=True), Op.GET_ACL(path),
                        Op.ADD_WATCH(path, WatchMode.RECURSIVE),
                        Op.REMOVE_WATCHES(path, WatchType.RECURSIVE), Op.DELETE(path, version=1))

    def test_the_size_of_an_acl(self):
        def entries(count):
            return [*OPEN, *(Acl(ALL, "ip", f"127.0.1.{number}") for number in range(count - 1))]

        def text(size):
            return [*OPEN, Acl(ALL, "digest", "user:".ljust(size, "x"))]

        def expanded(count):  # each entry has other permissions, and stands for 16 users
            return [Acl(ALL - number, "auth", "") for number in range(count)]

        client = self.client()
        self.expect("ok", client, Op.CREATE("/guarded"),
                    *(login(f"user{number}:") for number in range(16)))
        for fits, too_large in ((entries(64), entries(65)), (entries(64) * 2, entries(65) * 2),
                                (text(8 * KIB - 32), text(8 * KIB)), (expanded(4), expanded(5))):
            self.expect("InvalidACL", client, *creations("/acl", acl=too_large),
                        Op.SET_ACL("/guarded", too_large))
            self.expect("ok", client, Op.SET_ACL("/guarded", fits))
            for creation in creations("/acl", acl=fits):
                self.expect("ok", client, creation, Op.GET_ACL("/acl"),
                            Op.DELETE("/acl", version=0))

    def test_the_number_of_parts(self):
        client = self.client()
        for multi, part in ((Op.MULTI, Op.CHECK("/")), (Op.MULTI_READ, Op.GET_DATA("/"))):
            self.assertEqual(["ok", "MarshallingError", "ok"], outcomes(
                client, *(multi([part] * count) for count in (10_000, 10_001, 10_000))))

    def test_the_number_of_identities(self):
        """The client's address is one of its 20 identities, and repetitions do not count."""
        client, logins = self.client(), [login(f"user:{number}") for number in range(20)]
        self.expect("ok", client, *logins[:18] * 2, logins[18], Op.AUTH(scheme="ip", credential=""))
        self.assertEqual(["AuthFailed", "closed"], outcomes(client, logins[19], Op.PING()))

    def test_the_size_of_watches(self):
        """Leaves room for exactly one more watch. Each kind of watch must fit there, and must free
        the room when it fires or is removed."""
        # A watch counts as its path and 250 bytes.
        paths = (f"/{number}".ljust(32 * KIB - 250, "w") for number in itertools.count())
        client, other, first, second = self.client(), self.client(), next(paths), next(paths)
        self.expect("ok", other, Op.CREATE(first), Op.CREATE(second))
        for _ in range(96 * MIB // (32 * KIB) - 1):
            self.expect("ok", client, Op.ADD_WATCH(next(paths), WatchMode.PERSISTENT))
        for kind, fires in itertools.product(range(len(watches(first))), (False, True)):
            watch = watches(first)[kind]
            self.expect("ok", client, watch, watch)
            self.expect("SystemError", client, *watches(second))
            self.expect("ok", other, watches(second)[kind])
            if fires and watch.op is not Op.ADD_WATCH:
                self.expect("ok", other, Op.DELETE(first), Op.CREATE(first))
            else:
                self.expect("ok", client, *watches(first), Op.REMOVE_WATCHES(first, WatchType.ANY))
            first, second = second, first

    def test_the_size_of_unread_events(self):
        writer, slow, stalled = self.client(), self.client(), self.client()
        path, per_mib = "/".ljust(32 * KIB - 32, "e"), 32  # an event has 32 bytes besides its path
        self.expect("ok", writer, Op.CREATE(path))
        for client in (slow, stalled):
            self.expect("ok", client, Op.ADD_WATCH(path, WatchMode.PERSISTENT))
        for size_mib in (31, 17):  # only the sum exceeds 32 MiB, and the kernel's buffers too
            for _ in range(size_mib):
                self.expect("ok", writer, *[Op.SET_DATA(path)] * per_mib)
            for _ in range(size_mib * per_mib):
                self.assertEqual(EVENT_XID, slow.reply().xid)
            self.expect("ok", slow, Op.PING())
        self.expect("closed", stalled, Op.PING())


# An activity is a list of actions. An action is a request, or one of these two.
Reconnect = namedtuple("Reconnect", "timeout_s")
DISCONNECT = "disconnect"
ACTIVITIES = ([], [Op.PING()], [Op.EXISTS("none")], [Op.SET_DATA("none")], [Op.MULTI([])],
              [Op.AUTH(scheme="ip", credential="")], [Op.PING(), DISCONNECT],
              [Reconnect(timeout_s=1)], [DISCONNECT, Reconnect(timeout_s=16)],
              [Reconnect(timeout_s=16), DISCONNECT])


class Session:  # pylint: disable=too-few-public-methods
    """Has an ephemeral node, which shows whether it is alive. It is silent, except for one activity
    shortly before it would expire."""

    def __init__(self, test, timeout_s, activity):
        self.test, self.activity, self.name = test, activity, f"{timeout_s} s, {activity}"
        self.last_active, self.silent_s = test.now(), 0
        self.client = test.connect(timeout_s)
        assert outcomes(self.client, Op.CREATE(f"/{self.name}", mode=Mode.EPHEMERAL)) == ["ok"]

    def after_one_second(self, is_alive):
        self.silent_s += 1
        limit_s = 1.25 * self.client.timeout / 1000  # the cluster adds a quarter to the timeout
        if is_alive:
            assert self.silent_s < limit_s + 3, f"{self.name} has not expired"
        else:
            assert self.test.now() - self.last_active >= limit_s, f"{self.name} expired early"
        if self.activity and self.silent_s == limit_s - 3:
            self.last_active, self.silent_s = self.test.now(), 0
            for action in self.activity:
                if isinstance(action, Reconnect):
                    self.client = self.test.connect(action.timeout_s, session=self.client.session,
                                                    password=self.client.password)
                elif action == DISCONNECT:
                    self.client.close()
                else:
                    assert outcomes(self.client, action) != ["closed"], f"{self.name} was closed"
            self.activity = None


class SessionTimeouts(ProcessTest):
    """The node's clock runs slowly, and the test moves it forward one second at a time."""

    SPEED, MIN_S, MAX_S = 0.05, 8, 60  # 1.25 times the maximum exceeds the usual idle timeout

    def setUp(self):
        node = self.new_cluster().add(1, "--zookeeper-min-timeout", f"{self.MIN_S}s",
                                      "--zookeeper-max-timeout", f"{self.MAX_S}s", zookeeper=True)
        self.clock, self.skipped_s = Clock(node, self.SPEED), 0
        self.address = node.start().host, node.zookeeper_port
        wait_until(lambda: serves(self.address) or self.clock.jump(0.1), "the node to serve")

    def now(self):
        """Returns the time on the node's clock."""
        return self.skipped_s + self.SPEED * time.monotonic()

    def connect(self, asked_s, **session):
        client = Client(self.address, timeout=1000 * asked_s, **session)
        self.addCleanup(client.close)
        self.assertEqual(1000 * min(max(asked_s, self.MIN_S), self.MAX_S), client.timeout)
        return client

    def test_a_session_lasts_for_its_whole_timeout_after_each_sign_of_life_and_no_longer(self):
        observer = self.connect(self.MAX_S)
        sessions = [Session(self, timeout_s, activity)
                    for timeout_s in (1, 24) for activity in ACTIVITIES]
        sessions.append(Session(self, 1000, [Op.PING(), Reconnect(timeout_s=1)]))
        while sessions:
            self.clock.advance(1)
            self.skipped_s += 1
            observer.ask(*encode(Op.GET_CHILDREN("/")))
            names, = decode(Op.GET_CHILDREN, observer.reply().reader)
            for session in sessions:
                session.after_one_second(is_alive=session.name in names)
            sessions = [session for session in sessions if session.name in names]


if __name__ == "__main__":
    main()
