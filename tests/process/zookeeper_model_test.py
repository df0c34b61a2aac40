#!/usr/bin/python3
"""ZooKeeper clients send random pipelines to all members at once. Every reply, every event and
their order must be those of a model, which replays the requests in the order of their zxids."""

import collections
import itertools
import re
import socket

from support import zookeeper_model as zk
from support.harness import ProcessTest, main, scaled, seeded_random, wait_until
from support.zookeeper_wire import ERRORS, OPEN, Client, Closed, i32

ANN, BOB = "ann:one", "bob:two:parts"
ACLS = [[], [(31, "auth", "")], [(zk.READ, "world", "anyone"), (31, "digest", zk.digest(ANN))],
        [(31, "ip", "127.0.0.2"), (zk.ADMIN | zk.WRITE, "digest", zk.digest(BOB))],
        *([(31 - bit, "ip", "127.0.0.1"), (bit, "digest", zk.digest(ANN))]
          for bit in (zk.READ, zk.WRITE, zk.CREATE, zk.DELETE, zk.ADMIN))]
# These look at several nodes in turn, so they are predictable only while no other client writes.
NOT_ATOMIC = ("multi_read", "descendants")


class Requests:
    """Makes random requests for a few paths below `root`."""

    def __init__(self, random, model):
        self.random, self.model, self.root = random, model, None

    def pipeline(self, is_alone):
        names = [name for name in zk.REQUESTS if name not in ("check", "close", *NOT_ATOMIC)]
        names += ["delete", *NOT_ATOMIC * 3 * is_alone]
        # Reads are deferred only in runs of writes, small reads and pings.
        deferring = [*zk.WRITES, *["exists", "get_data"] * self.random.choice([2, 20]), "ping"]
        names = self.random.choice([names, names + deferring, deferring])
        return [self.make(name)
                for name in self.random.choices(names, k=self.random.choice([1, 3, 10, 40]))]

    def path(self):
        if self.random.random() < 0.02:
            return zk.INVALID_PATH
        path = self.root + self.random.choice(["", "", "/a", "/a", "/ab", "/a/a", "/a/b", "/a/a/a"])
        children = path in self.model.nodes and sorted(self.model.nodes[path].children)
        if children and self.random.random() < 0.15:
            return f"{path}/{self.random.choice(children)}"
        return path

    def make(self, name):
        choice, path = self.random.choice, self.path()
        if name == "delete" and self.random.random() < 0.6:
            while path in self.model.nodes and self.model.nodes[path].children:
                path += "/" + choice(sorted(self.model.nodes[path].children))
        node = self.model.nodes.get(path, self.model.nodes["/"])
        data = choice([None, b"", *map(self.random.randbytes, (1, 2, 3, 1024, 1025))])
        acl = choice([OPEN, OPEN, choice(ACLS)])
        version = choice([-1, -1, -1, node.version, node.aversion, node.version + 1])
        # A container is deleted some time after its last child, so containers get no children.
        parent = path.endswith(("a", "b")) or path == self.root
        creation = path + "/" * (parent and choice([0, 0, 0, 1])), data, acl

        def flags(*plain, sequential):
            return choice(sequential if creation[0].endswith("/") else plain)

        def parts(*names):
            return ([self.make(choice(names)) for _ in range(self.random.randrange(4))],)

        def watches(lists):
            since = choice([node.mzxid, node.pzxid, self.model.zxid]) - choice([0, 0, 1])
            return max(since, 0), *(choice([[], [path], [self.path(), path]]) for _ in range(lists))

        fields = {
            "create create2": lambda: (*creation, flags(0, 0, 0, 1, sequential=(2, 3))),
            "create_ttl": lambda: (*creation, flags(5, sequential=(6,)), 3_600_000),
            "container": lambda: (self.root + choice(["/c", "/a/c"]), data, acl, 4),
            "delete check": lambda: (path, version),
            "set_data": lambda: (path, data, version),
            "set_acl": lambda: (path, acl, version),
            "multi": lambda: parts(*zk.CHANGES, "set_data", "check"),
            "multi_read": lambda: parts("get_data", "children"),
            "exists get_data children children2": lambda: (path, choice([False, True])),
            "get_acl ephemerals descendants sync": lambda: (path,),
            "set_watches": lambda: watches(3),
            "set_watches2": lambda: watches(5),
            "add_watch": lambda: (choice([path] * 9 + ["/"]), choice([0, 1])),
            "check_watch remove_watch": lambda: (path, self.random.randrange(7)),
            "auth": lambda: (0, choice(["digest", "ip"]), choice([ANN, BOB] * 3 + [zk.SUPER])),
            "who_am_i ping": tuple}
        return name, *next(make() for names, make in fields.items() if name in names.split())


class User(zk.Connection):
    """A real connection, together with its counterpart in the model."""

    def __init__(self, node, **session):
        def connect():
            try:
                return Client((node.host, node.zookeeper_port), timeout=40_000, **session)
            except Closed:
                return None  # the node has no contact with a leader yet
        self.node, self.wire = node, wait_until(connect, "a session")
        super().__init__(self.wire.session)
        self.unanswered, self.received = collections.deque(), []

    def send(self, requests):
        frames = []
        for request in requests:
            self.wire.xid += 1
            self.unanswered.append((self.wire.xid, request))
            code, body = zk.encode(request)
            frames.append(i32(8 + len(body)) + i32(self.wire.xid) + i32(code) + body)
        self.wire.socket.sendall(b"".join(frames))

    def receive(self):
        """Yields the request, the zxid and the result of each reply."""
        while self.unanswered:
            xid, zxid, code, reader = self.wire.reply()
            if xid == -1:
                self.received.append(zk.decode_event(reader))
                continue
            asked, request = self.unanswered.popleft()
            result = ERRORS[code] if code else zk.decode(zk.REQUESTS[request[0]][2], reader)
            assert (xid, reader.left()) == (asked, 0), f"a wrong reply to {request}"
            self.received.append((request, zxid, result))
            yield self.received[-1]

    def compare(self, order, is_cut_short):
        expected = self.expected[:len(self.received)] if is_cut_short else self.expected
        for wanted, got in itertools.zip_longest(order(expected), order(self.received)):
            assert wanted == got, f"expected {wanted}, but got {got}"
        self.expected.clear()
        self.received.clear()


def with_sorted_events(messages):
    runs = itertools.groupby(messages, lambda message: message[0] == "event")
    return [each for are_events, run in runs for each in (sorted(run) if are_events else run)]


def ask_word(node, word):
    with socket.create_connection((node.host, node.zookeeper_port), timeout=15) as connection:
        connection.sendall(word.encode())
        return connection.makefile().read()


def listed(text):
    """Returns the pairs of a heading and one of its indented lines."""
    return {(heading, line) for heading, lines in re.findall(r"(?m)^(\S+?):?\n((?:\t.*\n)+)", text)
            for line in lines.split()}


class Pipelines(ProcessTest):
    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster(3, "--zookeeper-super", zk.digest(zk.SUPER), zookeeper=True)
        self.model = zk.Model(0)
        self.users = self.model.connections
        self.requests = Requests(self.random, self.model)
        for _ in range(4):
            self.connect()
        self.users[0].send([("ping",)])
        [(_, self.model.zxid, _)] = self.users[0].receive()
        self.users[0].received.clear()

    def test_replies_events_and_totals_are_those_of_a_model(self):
        steps = [self.step_together] * 12 + [self.step_alone] * 6 + [self.step_reconnect] * 2
        steps.append(self.step_close)
        rare = itertools.cycle([self.step_restart, self.step_transfer, *[self.step_close] * 2])
        for number in range(scaled(12, at_least=4)):
            # The members have not cached the new paths, so the first reads wait for the disk.
            self.requests.root = f"/{number}"
            self.exchange({self.users[0]: [("create", self.requests.root, b"", OPEN, 0)]})
            self.random.shuffle(steps)
            for step in [*steps[:10], next(rare), *steps[10:]]:
                with self.noting(f"{step.__name__} in {self.requests.root}"):
                    step()
            self.check_totals()

    def step_together(self, **trouble):
        self.exchange({user: self.requests.pipeline(False) for user in self.users}, **trouble)

    def step_alone(self):
        self.exchange({self.random.choice(self.users): self.requests.pipeline(True)})

    def step_close(self):
        user = self.random.choice(self.users)
        self.exchange({user: [*self.requests.pipeline(True), ("close",)]}, closing=user)
        self.connect()

    def step_reconnect(self):
        """The session keeps its ephemeral nodes, and the client learns what it has missed."""
        old, since = self.random.choice(self.users), self.model.zxid
        self.disconnect(old)
        self.step_alone()
        lists = [sorted(path for path, kind in old.watches if kind == wanted)
                 for wanted in ("data", None, "child", "persistent", "recursive")]
        self.exchange({self.resume(old, since): [("set_watches2", since, *lists)]})

    def step_transfer(self):
        leader = self.cluster.leader()
        self.step_together(meanwhile=lambda: leader.ticketd("transfer", leader.id % 3 + 1))

    def step_restart(self):
        """A request that a planned restart leaves unanswered was not done."""
        node = self.random.choice(self.users).node
        lost = [user for user in self.users if user.node is node]
        pipelines = {user: [each for _ in range(8) for each in self.requests.pipeline(False)]
                     for user in self.users}
        self.exchange(pipelines, node.terminate, lost)
        self.assertEqual(0, node.wait_exit())
        node.rejoin()
        for user in lost:
            self.resume(user, self.model.zxid)
        self.exchange({})

    def connect(self, **session):
        self.users.append(User(self.cluster[self.random.randint(1, 3)], **session))
        self.addCleanup(self.users[-1].wire.close)
        return self.users[-1]

    def resume(self, old, seen):
        user = self.connect(session=old.session, password=old.wire.password, seen=seen)
        self.assertEqual(old.session, user.session)
        return user

    def disconnect(self, user):
        user.wire.close()
        self.users.remove(user)

    def exchange(self, pipelines, meanwhile=lambda: None, lost=(), closing=None):
        """Sends the pipelines, and compares what each client receives with the model. The
        connections of the users in `lost` may end at any point."""
        users, replies = list(self.users), []
        for user, requests in pipelines.items():
            user.send(requests)
        meanwhile()
        for user in pipelines:
            try:
                for request, zxid, result in user.receive():
                    replies.append(((zxid, not zk.is_change(request, result)), user, request))
            except Closed as end:
                self.assertEqual((True, "closed"), (user in lost, str(end)))
        for _, user, request in sorted(replies, key=lambda reply: reply[0]):
            self.model.serve(user, request)
        for user in [closing] if closing else lost:
            self.disconnect(user)
        for user in self.users:  # the reply to a sync follows all events
            user.send([("sync", "/")])
            self.model.serve(user, ("sync", "/"))
        for user in self.users:
            list(user.receive())
        for user in users:
            # A session's ephemeral nodes are deleted in no particular order.
            user.compare(with_sorted_events if closing else list, is_cut_short=user in lost)

    def check_totals(self):
        nodes = self.model.nodes
        ephemerals = {(hex(node.owner), path) for path, node in nodes.items() if node.owner}
        data_bytes = sum(len(node.data or b"") for node in nodes.values())
        for member in self.cluster.nodes.values():
            users = [user for user in self.users if user.node is member]
            watches = [(hex(user.session), path) for user in users for path, _ in user.watches]
            # The model lacks /zookeeper with its two children, and the connection that asks.
            totals = {"znode_count": len(nodes) + 3, "num_alive_connections": len(users) + 1,
                      "ephemerals_count": len(ephemerals), "approximate_data_size": data_bytes,
                      "global_sessions": len(self.users), "watch_count": len(watches),
                      "outstanding_requests": 0}
            lines = {f"zk_{name}\t{value}" for name, value in totals.items()}
            wait_until(lambda at=member, due=lines: due <= set(ask_word(at, "mntr").split("\n")),
                       lambda at=member, due=lines: f"{due} in {ask_word(at, 'mntr')}")
            self.assertEqual(ephemerals, listed(ask_word(member, "dump")))
            self.assertEqual(set(watches), listed(ask_word(member, "wchc")))
            self.assertEqual({pair[::-1] for pair in watches}, listed(ask_word(member, "wchp")))
            self.assertEqual([*(len({pair[side] for pair in watches}) for side in (0, 1)),
                              len(watches)],
                             list(map(int, re.findall(r"\d+", ask_word(member, "wchs")))))


if __name__ == "__main__":
    main()
