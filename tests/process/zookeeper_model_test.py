#!/usr/bin/python3
"""A cluster answers ZooKeeper's requests exactly as a simple model of one server does.

Four clients send random pipelines to three members at once. They also reconnect and close their
sessions, while the leader changes and members restart. Each reply has a zxid, the serial number of
the latest change, and the model replays the requests in that order. Each client must have got the
model's replies and events in order, and monitoring commands such as mntr must show its totals.

To cover another request, add an `Op` and its new fields to support/zookeeper_requests.py, a method
to support/zookeeper_model.py (list it in WRITES if it writes), and values to RandomRequests.make().
For another disturbance, add a `step_` method and list it in the test. For a fixed scenario, call
self.exchange({self.clients[0]: [Op.CREATE("/a"), Op.GET_DATA("/a")]}) in a new test."""

import collections
import functools
import itertools
import re

from support.harness import ProcessTest, main, scaled, seeded_random, wait_until
from support.zookeeper_model import (CREATES, INVALID_PATH, SUPERUSER, WRITES, Model,
                                     ModelConnection, Outcome, is_change)
from support.zookeeper_requests import (ADMIN, ALL, ANY_VERSION, CREATE, DELETE, EVENT_XID, READ,
                                        WRITE, Acl, Event, Mode, Op, WatchMode, WatchType, decode,
                                        digest, encode, read_event)
from support.zookeeper_wire import ERRORS, OPEN, Client, Closed, buf, four_letter_word, i32

ANN, BOB = "ann:one", "bob:two:parts"  # a user and a password, which may have a colon
ACLS = [[],  # invalid
        [Acl(ALL, scheme="auth", id="")],  # stands for the client's authenticated users
        [Acl(READ, "world", "anyone"), Acl(ALL, "digest", digest(ANN))],
        [Acl(ALL, "ip", "127.0.0.2"), Acl(ADMIN | WRITE, "digest", digest(BOB))],
        # Five ACLs that each give one permission only to Ann, and the others to all local clients.
        *([Acl(ALL & ~reserved, "ip", "127.0.0.1"), Acl(reserved, "digest", digest(ANN))]
          for reserved in (READ, WRITE, CREATE, DELETE, ADMIN))]
DATA_SIZES = (1, 2, 3, 1024, 1025)  # a member stores more than 1024 bytes in a separate record
# These look at several nodes in turn, so they are predictable only while no other client writes.
NOT_ATOMIC = [Op.MULTI_READ, Op.COUNT_DESCENDANTS]
PARTS_OF = {Op.MULTI: [*CREATES, Op.DELETE, Op.SET_DATA, Op.SET_DATA, Op.CHECK],
            Op.MULTI_READ: [Op.GET_DATA, Op.GET_CHILDREN]}


class RandomRequests:
    """Makes random requests for a few paths below `root`. It looks at the model, so that many of
    them succeed. A value that a list has several times is more likely."""

    def __init__(self, random, model):
        self.random, self.model, self.root = random, model, None

    def pipeline(self, is_only_sender=False):
        mixed = [op for op in Op if op not in (Op.CHECK, Op.CLOSE, *NOT_ATOMIC)]
        mixed += [Op.DELETE] + (NOT_ATOMIC * 3 if is_only_sender else [])  # more weight for these
        # A member defers up to 16 pings and simple reads, so that later writes need not wait for
        # them. With the higher weight of reads, long pipelines go beyond that limit.
        deferrable = [Op.EXISTS, Op.GET_DATA] * self.random.choice([2, 20]) + [Op.PING]
        ops = self.random.choice([mixed, [*mixed, *WRITES, *deferrable], [*WRITES, *deferrable]])
        length = self.random.choice([1, 3, 10, 40])
        return [self.make(op) for op in self.random.choices(ops, k=length)]

    def children(self, path):
        return sorted(self.model.nodes[path].children) if path in self.model.nodes else []

    def path(self):
        if self.random.random() < 0.02:
            return INVALID_PATH
        path = self.root + self.random.choice(["", "", "/a", "/a", "/ab", "/a/a", "/a/b", "/a/a/a"])
        if self.children(path) and self.random.random() < 0.15:
            return f"{path}/{self.random.choice(self.children(path))}"
        return path

    def mode(self, operation, is_sequential):
        if operation is Op.CREATE_CONTAINER:
            return Mode.CONTAINER
        if operation is Op.CREATE_TTL:
            modes = [Mode.TTL_SEQUENTIAL] if is_sequential else [Mode.TTL]
        elif is_sequential:
            modes = [Mode.SEQUENTIAL, Mode.EPHEMERAL_SEQUENTIAL]
        else:
            modes = [Mode.PERSISTENT] * 3 + [Mode.EPHEMERAL]
        return self.random.choice(modes)

    def make(self, operation):
        choice, path = self.random.choice, self.path()
        if operation is Op.DELETE and self.random.random() < 0.6:
            while self.children(path):  # only a leaf can be deleted
                path += "/" + choice(self.children(path))
        node = self.model.nodes.get(path, self.model.nodes["/"])
        data = choice([None, b"", *map(self.random.randbytes, DATA_SIZES)])
        acl = choice([OPEN, OPEN, choice(ACLS)])
        version = choice([ANY_VERSION] * 3 + [node.version, node.acl_version, node.version + 1])
        # A sequential create adds a child to `path`. Containers (named c) must get none, because
        # the cluster would delete them at some unknown time after their last child.
        is_plain_node = path.endswith(("a", "b")) or path == self.root
        is_sequential = is_plain_node and choice([False, False, False, True])

        def path_field():
            if operation is Op.CREATE_CONTAINER:
                return self.root + choice(["/c", "/a/c"])
            if operation is Op.ADD_WATCH:
                return choice([path] * 9 + ["/"])
            return path + "/" if operation in CREATES and is_sequential else path

        def watched_paths():
            return choice([[], [path], [self.path(), path]])

        draw = {
            "path": path_field, "prefix": lambda: path, "data": lambda: data, "acl": lambda: acl,
            "version": lambda: version, "ttl_ms": lambda: 3_600_000, "auth_type": lambda: 0,
            "mode": lambda: self.mode(operation, is_sequential),
            "parts": lambda: [self.make(choice(PARTS_OF[operation]))
                              for _ in range(self.random.randrange(4))],
            "watch": lambda: choice([False, True]),
            "watch_mode": lambda: choice(list(WatchMode)),
            "watch_type": lambda: self.random.randrange(len(WatchType) + 2),  # the ends are invalid
            "since_zxid": lambda: max(0, choice([node.data_zxid, node.children_zxid,
                                                 self.model.zxid]) - choice([0, 0, 1])),
            "data_paths": watched_paths, "exist_paths": watched_paths, "child_paths": watched_paths,
            "persistent_paths": watched_paths, "recursive_paths": watched_paths,
            "scheme": lambda: choice(["digest", "ip"]),
            "credential": lambda: choice([ANN, BOB] * 3 + [SUPERUSER])}
        return operation(*(draw[field]() for field in operation.request_fields))


class CheckedClient(ModelConnection):
    """A real connection that is also a connection of the model. The model fills `expected`, and
    the cluster fills `received`."""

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
        """Sends the requests in one write."""
        frames = []
        for request in requests:
            self.wire.xid += 1  # the id of the request, which its reply repeats
            self.unanswered.append((self.wire.xid, request))
            code, body = encode(request)
            frames.append(buf(i32(self.wire.xid) + i32(code) + body))  # buf() prefixes the length
        self.wire.socket.sendall(b"".join(frames))

    def receive(self):
        """Reads until all requests are answered, and yields the Outcome of each."""
        while self.unanswered:
            reply = self.wire.reply()
            if reply.xid == EVENT_XID:
                self.received.append(read_event(reply.reader))
                continue
            xid, request = self.unanswered.popleft()
            result = ERRORS[reply.error] if reply.error else decode(request.op, reply.reader)
            assert (reply.xid, reply.reader.left()) == (xid, 0), f"a wrong reply to {request}"
            self.received.append(Outcome(request, reply.zxid, result))
            yield self.received[-1]

    def compare(self, ignore_order_of_events=False, may_be_cut_short=False):
        expected = self.expected[:len(self.received)] if may_be_cut_short else self.expected
        received = self.received
        if ignore_order_of_events:
            expected, received = map(sort_events_between_replies, (expected, received))
        for wanted, got in itertools.zip_longest(expected, received):
            assert wanted == got, f"expected {wanted}, but got {got}"
        self.expected.clear()
        self.received.clear()


def sort_events_between_replies(messages):
    runs = itertools.groupby(messages, lambda message: isinstance(message, Event))
    return [each for are_events, run in runs for each in (sorted(run) if are_events else run)]


def indented_pairs(text):
    r"""Turns "a:\n\tx\n\ty\n" into {("a", "x"), ("a", "y")}. The colon is optional."""
    return {(heading, line) for heading, lines in re.findall(r"(?m)^(\S+?):?\n((?:\t.*\n)+)", text)
            for line in lines.split()}


class RandomPipelines(ProcessTest):
    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster(3, "--zookeeper-super", digest(SUPERUSER), zookeeper=True)
        self.model = Model()
        self.clients = self.model.connections  # the same list, so that the model notifies them
        self.requests = RandomRequests(self.random, self.model)
        for _ in range(4):
            self.connect()
        # The model begins at the cluster's current zxid.
        self.clients[0].send([Op.PING()])
        self.model.zxid = next(self.clients[0].receive()).zxid
        self.clients[0].received.clear()

    def test_replies_events_and_totals_are_those_of_a_model(self):
        steps = [self.step_all_clients] * 12 + [self.step_one_client] * 6
        steps += [self.step_reconnect] * 2 + [self.step_close]
        # Of four rounds, only one gets a restart and one a transfer. The others get one more close.
        midway = itertools.cycle([self.step_restart, self.step_transfer, *[self.step_close] * 2])
        for number in range(scaled(12, at_least=4)):
            # The members have not cached the new paths, so the first reads wait for the disk.
            self.requests.root = f"/{number}"
            self.exchange({self.clients[0]: [Op.CREATE(self.requests.root)]})
            self.random.shuffle(steps)
            for step in [*steps[:10], next(midway), *steps[10:]]:
                with self.noting(f"{step.__name__} in {self.requests.root}"):
                    step()
            for member in self.cluster.nodes.values():
                self.check_monitoring_commands(member)

    def step_all_clients(self, meanwhile=None):
        self.exchange({client: self.requests.pipeline() for client in self.clients}, meanwhile)

    def step_one_client(self):
        client = self.random.choice(self.clients)
        self.exchange({client: self.requests.pipeline(is_only_sender=True)})

    def step_close(self):
        client = self.random.choice(self.clients)
        requests = [*self.requests.pipeline(is_only_sender=True), Op.CLOSE()]
        self.exchange({client: requests}, closing=client)
        self.connect()

    def step_reconnect(self):
        """The session keeps its ephemeral nodes, and the client learns what it has missed."""
        old, since_zxid = self.random.choice(self.clients), self.model.zxid
        self.disconnect(old)
        self.step_one_client()
        watched = {f"{wanted}_paths": sorted(path for path, kind in old.watches if kind == wanted)
                   for wanted in ("data", "child", "persistent", "recursive")}
        self.exchange({self.resume(old, since_zxid): [Op.SET_WATCHES2(since_zxid, **watched)]})

    def step_transfer(self):
        leader = self.cluster.leader()
        next_id = leader.id % 3 + 1
        self.step_all_clients(meanwhile=lambda: leader.ticketd("transfer", next_id))

    def step_restart(self):
        """A request that a planned restart leaves unanswered was not done."""
        node = self.random.choice(self.clients).node
        cut_off = [client for client in self.clients if client.node is node]
        pipelines = {client: [each for _ in range(8) for each in self.requests.pipeline()]
                     for client in self.clients}
        self.exchange(pipelines, meanwhile=node.terminate, cut_off=cut_off)
        self.assertEqual(0, node.wait_exit())
        node.rejoin()
        for client in cut_off:
            self.resume(client, self.model.zxid)
        self.sync_all()
        for client in self.clients:
            client.compare()

    def connect(self, **session):
        client = CheckedClient(self.cluster[self.random.randint(1, 3)], **session)
        self.clients.append(client)
        self.addCleanup(client.wire.close)
        return client

    def resume(self, old, seen_zxid):
        client = self.connect(session=old.session, password=old.wire.password, seen=seen_zxid)
        self.assertEqual(old.session, client.session)
        return client

    def disconnect(self, client):
        client.wire.close()
        self.clients.remove(client)

    def exchange(self, pipelines, meanwhile=None, cut_off=(), closing=None):
        """Sends each client's pipeline, and compares what all clients receive with the model. The
        connections in `cut_off` may end at any point. The client `closing` ends its session."""
        everybody, answered = list(self.clients), []
        for client, requests in pipelines.items():
            client.send(requests)
        if meanwhile:
            meanwhile()
        for client in pipelines:
            try:
                for outcome in client.receive():
                    answered.append((client, outcome))
            except Closed as end:
                self.assertIn(client, cut_off)
                self.assertEqual("closed", str(end))  # a timeout would be "silence"
        self.replay(answered)
        for client in [closing] if closing else cut_off:
            self.disconnect(client)
        self.sync_all()
        for client in everybody:
            # A session's ephemeral nodes are deleted in no particular order.
            client.compare(ignore_order_of_events=bool(closing), may_be_cut_short=client in cut_off)

    def replay(self, answered):
        """Runs the requests on the model, in the order in which the cluster must have run them. A
        change has a zxid of its own. Any other reply has the zxid of the last change before it."""
        def position(outcome):
            return outcome.zxid, 0 if is_change(outcome.request, outcome.result) else 1
        for client, outcome in sorted(answered, key=lambda pair: position(pair[1])):
            self.model.serve(client, outcome.request)

    def sync_all(self):
        """Makes each client receive its outstanding events, which precede the reply to a sync."""
        for client in self.clients:
            client.send([Op.SYNC("/")])
            self.model.serve(client, Op.SYNC("/"))
        for client in self.clients:
            list(client.receive())

    def check_monitoring_commands(self, member):
        ask = functools.partial(four_letter_word, (member.host, member.zookeeper_port))
        nodes, clients = self.model.nodes, [each for each in self.clients if each.node is member]
        ephemerals = {(hex(node.owner), path) for path, node in nodes.items() if node.owner}
        watches = [(hex(client.session), path) for client in clients for path, _ in client.watches]
        # The model lacks /zookeeper with its two children, and the connection that asks.
        totals = {"znode_count": len(nodes) + 3, "num_alive_connections": len(clients) + 1,
                  "approximate_data_size": sum(len(node.data or b"") for node in nodes.values()),
                  "ephemerals_count": len(ephemerals), "global_sessions": len(self.clients),
                  "watch_count": len(watches), "outstanding_requests": 0}
        lines = {f"zk_{name}\t{value}" for name, value in totals.items()}
        wait_until(lambda: lines.issubset(ask("mntr").split("\n")),
                   lambda: f"{lines} in {ask('mntr')}")
        self.assertEqual(ephemerals, indented_pairs(ask("dump")))  # ephemeral nodes by session
        self.assertEqual(set(watches), indented_pairs(ask("wchc")))  # watched paths by session
        self.assertEqual({(path, session) for session, path in watches},
                         indented_pairs(ask("wchp")))  # watching sessions by path
        sessions, paths = {session for session, _ in watches}, {path for _, path in watches}
        self.assertEqual([len(sessions), len(paths), len(watches)],  # wchs prints only these counts
                         [int(number) for number in re.findall(r"\d+", ask("wchs"))])


if __name__ == "__main__":
    main()
