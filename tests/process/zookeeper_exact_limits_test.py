#!/usr/bin/python3
"""A ZooKeeper client may use each documented limit in full, in every way and repeatedly, and no
more than that."""

import itertools
import time

from support import zookeeper_model as zk
from support.harness import Cluster, ProcessTest, close_cleanly, main, wait_until
from support.shim import Clock
from support.zookeeper_wire import ERRORS, OPEN, Client, Closed, serves

KIB, MIB = 1 << 10, 1 << 20


def creations(path, data=b"", acl=tuple(OPEN)):
    """Returns each request that creates the node."""
    plain = [("create", path, data, acl, 0), ("create2", path, data, acl, 1),
             ("container", path, data, acl, 4), ("create_ttl", path, data, acl, 5, 3_600_000)]
    return plain + [("multi", [each]) for each in plain]


def outcomes(client, *requests):
    """Sends a pipeline. Returns "ok", the first error, or "closed" for each request."""
    for request in requests:
        client.ask(*zk.encode(request))
    found = []
    try:
        while len(found) < len(requests):
            xid, _, code, reader = client.reply()
            if xid != -1:
                is_multi = code == 0 and requests[len(found)][0].startswith("multi")
                parts = zk.decode("m", reader)[0] if is_multi else []
                errors = [part for part in parts if isinstance(part, str) and part != "ok"]
                found.append(errors[0] if errors else ERRORS[code])
    except Closed as end:
        found.append(str(end))
    return found


class Budgets(ProcessTest):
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
        def ways(data):
            update = ("set_data", "/size", data, -1)
            return [("create", "/size", data, OPEN, 0), update, ("multi", [update])]

        client = self.client()
        for way, empty in enumerate(ways(b"")):
            room = 1_048_575 - 8 - len(zk.encode(empty)[1])
            self.expect("ok", client, ways(bytes(room))[way], ("get_data", "/size", False),
                        ("multi_read", [("get_data", "/size", False)] * 4))
            self.expect("closed", self.client(), ways(bytes(room + 1))[way])

    def test_the_length_of_a_path(self):
        client, path = self.client(), "/".ljust(32 * KIB, "p")
        for fits, too_long in zip(creations(path), creations(path + "p")):
            self.expect("BadArguments", client, too_long)
            self.expect("ok", client, fits, ("set_data", path, b"", 0), ("set_acl", path, OPEN, 0),
                        ("get_data", path, True), ("children", path, True), ("get_acl", path),
                        ("add_watch", path, 1), ("remove_watch", path, 5), ("delete", path, 1))

    def test_the_size_of_an_acl(self):
        def entries(count):
            return [*OPEN, *((31, "ip", f"127.0.1.{number}") for number in range(count - 1))]

        def text(size):
            return [*OPEN, (31, "digest", "user:".ljust(size, "x"))]

        def expanded(count):  # each entry stands for 16 users
            return [(31 - number, "auth", "") for number in range(count)]

        client = self.client()
        self.expect("ok", client, ("create", "/guarded", b"", OPEN, 0),
                    *(("auth", 0, "digest", f"user{number}:") for number in range(16)))
        for fits, too_large in ((entries(64), entries(65)), (entries(64) * 2, entries(65) * 2),
                                (text(8 * KIB - 32), text(8 * KIB)), (expanded(4), expanded(5))):
            self.expect("InvalidACL", client, *creations("/acl", acl=too_large),
                        ("set_acl", "/guarded", too_large, -1))
            self.expect("ok", client, ("set_acl", "/guarded", fits, -1))
            for creation in creations("/acl", acl=fits):
                self.expect("ok", client, creation, ("get_acl", "/acl"), ("delete", "/acl", 0))

    def test_the_number_of_parts(self):
        client = self.client()
        for name, part in (("multi", ("check", "/", -1)), ("multi_read", ("get_data", "/", False))):
            self.assertEqual(["ok", "MarshallingError", "ok"], outcomes(
                client, *((name, [part] * count) for count in (10_000, 10_001, 10_000))))

    def test_the_number_of_identities(self):
        client, logins = self.client(), [("auth", 0, "digest", f"user:{n}") for n in range(20)]
        self.expect("ok", client, *logins[:18] * 2, logins[18], ("auth", 0, "ip", ""))
        self.assertEqual(["AuthFailed", "closed"], outcomes(client, logins[19], ("ping",)))

    def test_the_size_of_watches(self):
        """Frees room for exactly one watch in each way, and uses it in each way."""
        paths = (f"/{number}".ljust(32 * KIB - 250, "w") for number in itertools.count())
        ways = [lambda path: ("exists", path, True), lambda path: ("get_data", path, True),
                lambda path: ("children", path, True), lambda path: ("children2", path, True),
                lambda path: ("add_watch", path, 0), lambda path: ("add_watch", path, 1)]
        client, other, first, second = self.client(), self.client(), next(paths), next(paths)
        self.expect("ok", other, *(("create", path, b"", OPEN, 0) for path in (first, second)))
        for _ in range(96 * MIB // (32 * KIB) - 1):
            client.ask(*zk.encode(("add_watch", next(paths), 0)))
            self.assertEqual(0, client.reply()[2])
        for watch, fires in itertools.product(ways, (False, True)):
            self.expect("ok", client, watch(first), watch(first))
            self.expect("SystemError", client, *(way(second) for way in ways))
            self.expect("ok", other, watch(second))
            if fires and watch(first)[0] != "add_watch":
                self.expect("ok", other, ("delete", first, -1), ("create", first, b"", OPEN, 0))
            else:
                self.expect("ok", client, *(way(first) for way in ways), ("remove_watch", first, 3))
            first, second = second, first

    def test_the_size_of_unread_events(self):
        writer, slow, stalled = self.client(), self.client(), self.client()
        path, per_mib = "/".ljust(32 * KIB - 32, "e"), 32  # an event has 32 bytes besides its path
        self.expect("ok", writer, ("create", path, b"", OPEN, 0))
        for client in (slow, stalled):
            self.expect("ok", client, ("add_watch", path, 0))
        for size_mib in (31, 17):  # the sum also exceeds the kernel's buffers
            for _ in range(size_mib):
                self.expect("ok", writer, *[("set_data", path, b"", -1)] * per_mib)
            for _ in range(size_mib * per_mib):
                self.assertEqual(-1, slow.reply()[0])
            self.expect("ok", slow, ("ping",))
        self.expect("closed", stalled, ("ping",))


class Session:  # pylint: disable=too-few-public-methods
    """Has an ephemeral node. It gives one sign of life shortly before it would expire."""

    def __init__(self, test, asked_s, sign):
        self.test, self.sign, self.path = test, sign, f"/{asked_s} s, {sign}"
        self.heard = test.now()
        self.client = test.connect(asked_s)
        assert outcomes(self.client, ("create", self.path, b"", OPEN, 1)) == ["ok"]
        self.silent_steps = 0

    def step(self, is_alive):
        self.silent_steps += 1
        limit_s = 1.25 * self.client.timeout / 1000
        assert is_alive or self.test.now() - self.heard >= limit_s, f"{self.path} expired early"
        assert not is_alive or self.silent_steps < limit_s + 3, f"{self.path} has not expired"
        if self.sign and self.silent_steps == limit_s - 3:
            self.heard, self.silent_steps = self.test.now(), 0
            for act in self.sign:
                if isinstance(act, int):
                    self.client = self.test.connect(act, session=self.client.session,
                                                    password=self.client.password)
                elif act == "disconnect":
                    self.client.close()
                else:
                    assert outcomes(self.client, act) != ["closed"], f"{self.path} was closed"
            self.sign = None


class Timeouts(ProcessTest):
    SPEED, MIN_S, MAX_S = 0.05, 8, 60  # 1.25 times the maximum exceeds the usual idle timeout
    # Requests, or the timeouts that a new connection asks for.
    SIGNS = ([], [("ping",)], [("exists", "none", False)], [("set_data", "none", b"", -1)],
             [("multi", [])], [("auth", 0, "ip", "")], [("ping",), "disconnect"], [1],
             ["disconnect", 16], [16, "disconnect"])

    def setUp(self):
        node = self.new_cluster().add(1, "--zookeeper-min-timeout", f"{self.MIN_S}s",
                                      "--zookeeper-max-timeout", f"{self.MAX_S}s", zookeeper=True)
        self.clock, self.steps = Clock(node, self.SPEED), 0
        self.address = node.start().host, node.zookeeper_port
        wait_until(lambda: serves(self.address) or self.clock.jump(0.1), "the node to serve")

    def now(self):
        return self.steps + self.SPEED * time.monotonic()

    def connect(self, asked_s, **session):
        client = Client(self.address, timeout=1000 * asked_s, **session)
        self.addCleanup(client.close)
        self.assertEqual(1000 * min(max(asked_s, self.MIN_S), self.MAX_S), client.timeout)
        return client

    def test_a_session_lasts_for_its_whole_timeout_after_each_sign_of_life_and_no_longer(self):
        observer = self.connect(self.MAX_S)
        sessions = [Session(self, asked_s, sign) for asked_s in (1, 24) for sign in self.SIGNS]
        sessions.append(Session(self, 1000, [("ping",), 1]))
        while sessions:
            self.clock.advance(1)
            self.steps += 1
            observer.ask(*zk.encode(("children", "/", False)))
            [names] = zk.decode("l", observer.reply()[3])
            for session in sessions:
                session.step(session.path[1:] in names)
            sessions = [session for session in sessions if session.path[1:] in names]


if __name__ == "__main__":
    main()
