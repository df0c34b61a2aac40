"""A ZooKeeper server in a few dictionaries. It predicts the replies and events of each connection.

A request is a tuple: the name of a method of `Model`, followed by the fields in REQUESTS."""

import base64
import collections
import hashlib
import posixpath

from support.zookeeper_wire import ERRORS, EVENTS, OPEN, acls, buf, flag, i32, i64, vec

# The operation code, and a letter for each field of the request and of the reply.
REQUESTS = {
    "create": (1, "pdai", "p"), "create2": (15, "pdai", "ps"), "container": (19, "pdai", "ps"),
    "create_ttl": (21, "pdaiq", "ps"), "delete": (2, "pi", ""), "set_data": (5, "pdi", "s"),
    "set_acl": (7, "pai", "s"), "check": (13, "pi", ""), "multi": (14, "m", "m"),
    "exists": (3, "pb", "s"), "get_data": (4, "pb", "ds"), "get_acl": (6, "p", "as"),
    "children": (8, "pb", "l"), "children2": (12, "pb", "ls"), "multi_read": (22, "m", "m"),
    "ephemerals": (103, "p", "l"), "descendants": (104, "p", "i"), "sync": (9, "p", "p"),
    "set_watches": (101, "qlll", ""), "set_watches2": (105, "qlllll", ""),
    "add_watch": (106, "pi", "i"), "check_watch": (17, "pi", ""), "remove_watch": (18, "pi", ""),
    "auth": (100, "ipp", ""), "who_am_i": (107, "", "c"), "ping": (11, "", ""),
    "close": (-11, "", "")}
CHANGES = ("create", "create2", "container", "create_ttl", "delete", "set_data")
WRITES = (*CHANGES, "set_acl", "multi")
READ, WRITE, CREATE, DELETE, ADMIN = 1, 2, 4, 8, 16
SUPER = "root:secret"
INVALID_PATH = "relative"
# By the type in a request that checks or removes a watch.
WATCHES = {1: ["child"], 2: ["data"], 3: ["child", "data", "persistent", "recursive"],
           4: ["persistent"], 5: ["recursive"]}

Node = collections.namedtuple(
    "Node", "data acl owner czxid mzxid pzxid version cversion aversion creations children",
    defaults=(0, 0, 0, 0, frozenset()))


def digest(credential):
    proof = base64.b64encode(hashlib.sha1(credential.encode()).digest()).decode()
    return f"{credential.split(':')[0]}:{proof}"


def encode(request):
    """Returns the operation code and the body."""
    def parts(requests):
        heads = (i32(op) + flag(False) + i32(-1) + body for op, body in map(encode, requests))
        return b"".join(heads) + i32(-1) + flag(True) + i32(-1)
    put = {"p": buf, "d": buf, "a": acls, "i": i32, "q": i64, "b": flag, "l": vec, "m": parts}
    code, letters, _ = REQUESTS[request[0]]
    return code, b"".join(put[letter](field) for letter, field in zip(letters, request[1:]))


def decode(letters, reader):
    def several(one):
        return [one() for _ in range(reader.take("i"))]

    def without_times():
        fields = [reader.take(form) for form in "qqqqiiiqiiq"]
        return fields[:2] + fields[4:]

    def parts():
        shapes = {-1: "i", **{code: reply for code, _, reply in REQUESTS.values()}}
        found = []
        while True:
            kind, is_end, code = reader.take("i"), reader.take("?"), reader.take("i")
            if is_end:
                return found
            fields = decode(shapes[kind], reader)
            found.append(fields if kind != -1 else ERRORS[code])

    take = {"p": reader.text, "d": reader.buf, "i": lambda: reader.take("i"), "s": without_times,
            "l": lambda: sorted(several(reader.text)), "m": parts,
            "a": lambda: several(lambda: (reader.take("i"), reader.text(), reader.text())),
            "c": lambda: sorted(several(lambda: (reader.text(), reader.text())))}
    return [take[letter]() for letter in letters]


def decode_event(reader):
    kind, _, path = decode("iip", reader)
    return "event", EVENTS[kind], path


def stat(node):
    return [node.czxid, node.mzxid, node.version, node.cversion, node.aversion, node.owner,
            len(node.data or b""), len(node.children), node.pzxid]


class Refused(Exception):
    pass


def require(condition, error):
    if not condition:
        raise Refused(error)


class Connection:
    """What a member knows about one connection, and the messages that it owes to the client."""

    def __init__(self, session):
        self.session = session
        self.identities = [("ip", "127.0.0.1")]
        self.watches = set()  # of (path, kind)
        self.expected = []

    def may(self, node, permissions):
        return ("super", "") in self.identities or any(
            bits & permissions and (scheme == "world" or (scheme, name) in self.identities)
            for bits, scheme, name in node.acl)

    def accepted(self, acl):
        entries = []
        for bits, scheme, name in acl:
            users = [each for each in self.identities if each[0] == "digest"]
            require(scheme != "auth" or users, "InvalidACL")
            entries += [(bits, *who) for who in (users if scheme == "auth" else [(scheme, name)])]
        require(entries, "InvalidACL")
        return list(dict.fromkeys(entries))

    def notify(self, event, path, node):
        kinds = {"Deleted": ["data", "child"], "ChildrenChanged": ["child"]}.get(event, ["data"])
        once = {(path, kind) for kind in kinds}
        is_below = event != "ChildrenChanged" and any(
            kind == "recursive" and (path + "/").startswith(top.rstrip("/") + "/")
            for top, kind in self.watches)
        if (is_below or self.watches & {*once, (path, "persistent")}) and self.may(node, READ):
            self.expected.append(("event", event, path))
        self.watches -= once


class Model:  # pylint: disable=too-many-public-methods
    def __init__(self, zxid):
        self.zxid = zxid
        self.nodes = {"/": Node(b"", OPEN, 0, 0, 0, 0)}
        self.connections = []
        self.client = None  # the sender of the current request
        self.events = []  # of the current request

    def serve(self, client, request):
        """Carries out the request, and adds the reply and the events to the expected messages."""
        self.client, self.events = client, []
        try:
            result = self.call(request)
            self.zxid += is_change(request, result)
        except Refused as error:
            result = str(error)
        for event in self.events:
            for connection in self.connections:
                connection.notify(*event)
        client.expected.append((request, self.zxid, result))

    def call(self, request):
        return getattr(self, request[0])(*request[1:])

    def find(self, path, permissions):
        require(path in self.nodes, "NoNode")
        require(self.client.may(self.nodes[path], permissions), "NoAuth")
        return self.nodes[path]

    def change(self, path, **fields):
        self.nodes[path] = self.nodes[path]._replace(**fields)
        return self.nodes[path]

    def toggle_child(self, path, event, node):
        above, name = posixpath.split(path)
        parent = self.nodes[above]
        self.change(above, children=parent.children ^ {name}, cversion=parent.cversion + 1,
                    pzxid=self.zxid + 1, creations=parent.creations + (event == "Created"))
        self.events += [(event, path, node), ("ChildrenChanged", above, parent)]

    # --- Writes -----------------------------------------------------------------------------------

    def create2(self, path, data, acl, flags, *_ttl_ms):
        require(path != INVALID_PATH, "BadArguments")
        acl = self.client.accepted(acl)
        parent = self.find(posixpath.dirname(path), CREATE)
        path += f"{parent.creations:010}" if flags in (2, 3, 6) else ""
        require(path not in self.nodes, "NodeExists")
        require(not parent.owner, "NoChildrenForEphemerals")
        owner = self.client.session if flags in (1, 3) else 0
        self.nodes[path] = Node(data, acl, owner, *[self.zxid + 1] * 3)
        self.toggle_child(path, "Created", self.nodes[path])
        return [path, stat(self.nodes[path])]

    container = create_ttl = create2

    def create(self, *fields):
        return self.create2(*fields)[:1]

    def delete(self, path, version):
        require(path != INVALID_PATH, "BadArguments")
        self.find(posixpath.dirname(path), DELETE)
        require(path in self.nodes, "NoNode")
        require(version in (-1, self.nodes[path].version), "BadVersion")
        require(not self.nodes[path].children, "NotEmpty")
        self.toggle_child(path, "Deleted", self.nodes.pop(path))
        return []

    def check(self, path, version, permissions=READ):
        require(path != INVALID_PATH, "BadArguments")
        require(version in (-1, self.find(path, permissions).version), "BadVersion")
        return []

    def set_data(self, path, data, version):
        self.check(path, version, WRITE)
        self.events.append(("DataChanged", path, self.nodes[path]))
        version = self.nodes[path].version + 1
        return [stat(self.change(path, data=data, version=version, mzxid=self.zxid + 1))]

    def set_acl(self, path, acl, version):
        require(path != INVALID_PATH, "BadArguments")
        acl = self.client.accepted(acl)
        require(version in (-1, self.find(path, ADMIN).aversion), "BadVersion")
        return [stat(self.change(path, acl=acl, aversion=self.nodes[path].aversion + 1))]

    def multi(self, requests):
        before, results = dict(self.nodes), []
        try:
            for request in requests:
                results.append(self.call(request)[:1 if request[0] == "create2" else None])
        except Refused as error:
            self.nodes, self.events = before, []
            untried = len(requests) - len(results) - 1
            results = ["ok"] * len(results) + [str(error)] + ["RuntimeInconsistency"] * untried
        return [results]

    def close(self):
        [paths] = self.ephemerals("")
        for path in paths:
            self.toggle_child(path, "Deleted", self.nodes.pop(path))
        self.zxid += bool(paths)
        return []

    # --- Reads ------------------------------------------------------------------------------------

    def exists(self, path, watch):
        if watch and path != INVALID_PATH:
            self.client.watches.add((path, "data"))
        require(path in self.nodes, "NoNode")
        return [stat(self.nodes[path])]

    def get_data(self, path, watch):
        return [self.find(path, READ).data, *self.exists(path, watch)]

    def children2(self, path, watch):
        node = self.find(path, READ)
        if watch:
            self.client.watches.add((path, "child"))
        return [sorted(node.children), stat(node)]

    def children(self, path, watch):
        return self.children2(path, watch)[:1]

    def get_acl(self, path):
        node = self.find(path, READ | ADMIN)
        masks = not self.client.may(node, ADMIN)
        return [[(bits, scheme, name.split(":")[0] + ":x" if masks and scheme == "digest" else name)
                 for bits, scheme, name in node.acl], stat(node)]

    def multi_read(self, requests):
        results = []
        for name, path, _ in requests:
            try:
                results.append(self.call((name, path, False)))
            except Refused as error:
                results.append(str(error))
        return [results]

    def ephemerals(self, prefix):
        return [sorted(path for path, node in self.nodes.items()
                       if node.owner == self.client.session and path.startswith(prefix))]

    def descendants(self, path):
        self.find(path, READ)
        return [sum(each.startswith(path + "/") for each in self.nodes)]

    # --- The connection ---------------------------------------------------------------------------

    def set_watches(self, since, *lists):
        for kind, paths in zip(("data", "exists", "child", "persistent", "recursive"), lists):
            for path in (each for each in paths if each != INVALID_PATH):
                if node := self.nodes.get(path):
                    missed = {"data": node.mzxid > since and "DataChanged", "exists": "Created",
                              "child": node.pzxid > since and "ChildrenChanged"}.get(kind)
                else:
                    missed = kind in ("data", "child") and "Deleted"
                if missed:
                    self.client.expected.append(("event", missed, path))
                else:
                    self.client.watches.add((path, "data" if kind == "exists" else kind))
        return []

    set_watches2 = set_watches

    def add_watch(self, path, mode):
        require(path != INVALID_PATH, "BadArguments")
        self.client.watches.add((path, "recursive" if mode else "persistent"))
        return [0]

    def check_watch(self, path, kinds):
        require(kinds in WATCHES, "BadArguments")
        require(self.client.watches & {(path, kind) for kind in WATCHES[kinds]}, "NoWatcher")
        return []

    def remove_watch(self, path, kinds):
        self.check_watch(path, kinds)
        self.client.watches -= {(path, kind) for kind in WATCHES[kinds]}
        return []

    def auth(self, _, scheme, credential):
        added = [("super", "")] * (credential == SUPER) + [(scheme, digest(credential))]
        if scheme == "digest":
            self.client.identities += [each for each in added if each not in self.client.identities]
        return []

    def who_am_i(self):
        return [sorted((scheme, name.split(":")[0]) for scheme, name in self.client.identities)]

    def ping(self):
        return []

    def sync(self, path):
        return [path]


def is_change(request, result):
    """Returns True if the request was a write and succeeded, so that it has a zxid of its own."""
    if request[0] not in WRITES or isinstance(result, str):
        return False
    return request[0] != "multi" or not any(isinstance(part, str) for part in result[0])
