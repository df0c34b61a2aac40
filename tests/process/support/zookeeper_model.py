"""A ZooKeeper server in a few dictionaries. It predicts the replies and events of each connection.

`Model` has a method for each `Op`, with the same name in lower case. The method takes the fields of
the request, and returns those of the reply."""

import posixpath
from collections import namedtuple

from support.zookeeper_requests import (ADMIN, ANY_VERSION, CREATE, DELETE, READ, WRITE, Acl, Event,
                                        Mode, Op, Stat, WatchMode, WatchType, digest)
from support.zookeeper_wire import OPEN

CREATES = (Op.CREATE, Op.CREATE2, Op.CREATE_CONTAINER, Op.CREATE_TTL)
WRITES = (*CREATES, Op.DELETE, Op.SET_DATA, Op.SET_ACL, Op.MULTI)
SUPERUSER = "root:secret"
INVALID_PATH = "relative"
# The kinds of watch that a request means when it checks or removes watches.
KINDS_OF_WATCH = {WatchType.CHILDREN: ["child"], WatchType.DATA: ["data"],
                  WatchType.PERSISTENT: ["persistent"], WatchType.RECURSIVE: ["recursive"],
                  WatchType.ANY: ["child", "data", "persistent", "recursive"]}

# The result is the list of the reply's fields, or the name of an error.
Outcome = namedtuple("Outcome", "request zxid result")
Node = namedtuple("Node", "data acl owner created_zxid data_zxid children_zxid version cversion "
                          "acl_version creations children", defaults=(0, 0, 0, 0, frozenset()))


def new_node(data, acl, owner, zxid):
    return Node(data, acl, owner, created_zxid=zxid, data_zxid=zxid, children_zxid=zxid)


def stat(node):
    return Stat(czxid=node.created_zxid, mzxid=node.data_zxid, pzxid=node.children_zxid, ctime=None,
                mtime=None, version=node.version, cversion=node.cversion, aversion=node.acl_version,
                owner=node.owner, data_length=len(node.data or b""), child_count=len(node.children))


class Refused(Exception):
    pass


def require(condition, error):
    if not condition:
        raise Refused(error)


class ModelConnection:
    """What a member knows about one connection, and the messages that it owes to the client."""

    def __init__(self, session):
        self.session = session
        self.identities = [("ip", "127.0.0.1")]  # pairs of a scheme and an id
        self.watches = set()  # pairs of a path and a kind
        self.expected = []  # each is an Outcome or an Event

    def may(self, node, permissions):
        return ("super", "") in self.identities or any(
            bits & permissions and (scheme == "world" or (scheme, name) in self.identities)
            for bits, scheme, name in node.acl)

    def resolve(self, acl):
        """Returns the ACL that is stored. The scheme "auth" stands for the users of this client."""
        entries = []
        for bits, scheme, name in acl:
            users = [each for each in self.identities if each[0] == "digest"]
            require(scheme != "auth" or users, "InvalidACL")
            entries += [(bits, *who) for who in (users if scheme == "auth" else [(scheme, name)])]
        require(entries, "InvalidACL")
        return list(dict.fromkeys(entries))

    def notify(self, event, path, node):
        """Expects the event if a watch covers it. Data and child watches fire only once."""
        kinds = {"Deleted": ["data", "child"], "ChildrenChanged": ["child"]}.get(event, ["data"])
        once = {(path, kind) for kind in kinds}
        is_below = event != "ChildrenChanged" and any(
            kind == "recursive" and (path + "/").startswith(top.rstrip("/") + "/")
            for top, kind in self.watches)
        if (is_below or self.watches & {*once, (path, "persistent")}) and self.may(node, READ):
            self.expected.append(Event(event, path))
        self.watches -= once


class Model:  # pylint: disable=too-many-public-methods
    def __init__(self):
        self.zxid = 0  # of the last change
        self.nodes = {"/": new_node(b"", OPEN, owner=0, zxid=0)}
        self.connections = []
        self.client = None  # the sender of the current request
        self.events = []  # of the current request

    def serve(self, client, request):
        """Carries out the request, and adds the reply and the events to the expected messages."""
        self.client, self.events = client, []
        try:
            result = self.call(request)
            if is_change(request, result):
                self.zxid += 1
        except Refused as error:
            result = str(error)
        for event in self.events:
            for connection in self.connections:
                connection.notify(*event)
        client.expected.append(Outcome(request, self.zxid, result))

    def call(self, request):
        return getattr(self, request.op.name.lower())(*request.fields.values())

    def find(self, path, permissions):
        require(path in self.nodes, "NoNode")
        require(self.client.may(self.nodes[path], permissions), "NoAuth")
        return self.nodes[path]

    def change(self, path, **fields):
        self.nodes[path] = self.nodes[path]._replace(**fields)
        return self.nodes[path]

    def add_or_remove_child(self, path, event, node):
        above, name = posixpath.split(path)
        parent = self.nodes[above]
        self.change(above, children=parent.children ^ {name}, children_zxid=self.zxid + 1,
                    cversion=parent.cversion + 1, creations=parent.creations + (event == "Created"))
        self.events += [(event, path, node), ("ChildrenChanged", above, parent)]

    # --- Writes -----------------------------------------------------------------------------------

    def create2(self, path, data, acl, mode, _ttl_ms=None):
        require(path != INVALID_PATH, "BadArguments")
        acl = self.client.resolve(acl)
        parent = self.find(posixpath.dirname(path), CREATE)
        if mode in (Mode.SEQUENTIAL, Mode.EPHEMERAL_SEQUENTIAL, Mode.TTL_SEQUENTIAL):
            path += f"{parent.creations:010}"
        require(path not in self.nodes, "NodeExists")
        require(not parent.owner, "NoChildrenForEphemerals")
        owner = self.client.session if mode in (Mode.EPHEMERAL, Mode.EPHEMERAL_SEQUENTIAL) else 0
        self.nodes[path] = new_node(data, acl, owner, self.zxid + 1)
        self.add_or_remove_child(path, "Created", self.nodes[path])
        return [path, stat(self.nodes[path])]

    create_container = create_ttl = create2

    def create(self, *fields):
        return self.create2(*fields)[:1]

    def delete(self, path, version):
        require(path != INVALID_PATH, "BadArguments")
        self.find(posixpath.dirname(path), DELETE)
        require(path in self.nodes, "NoNode")
        require(version in (ANY_VERSION, self.nodes[path].version), "BadVersion")
        require(not self.nodes[path].children, "NotEmpty")
        self.add_or_remove_child(path, "Deleted", self.nodes.pop(path))
        return []

    def check(self, path, version, permissions=READ):
        require(path != INVALID_PATH, "BadArguments")
        require(version in (ANY_VERSION, self.find(path, permissions).version), "BadVersion")
        return []

    def set_data(self, path, data, version):
        self.check(path, version, WRITE)
        self.events.append(("DataChanged", path, self.nodes[path]))
        version = self.nodes[path].version + 1
        return [stat(self.change(path, data=data, version=version, data_zxid=self.zxid + 1))]

    def set_acl(self, path, acl, version):
        require(path != INVALID_PATH, "BadArguments")
        acl = self.client.resolve(acl)
        require(version in (ANY_VERSION, self.find(path, ADMIN).acl_version), "BadVersion")
        return [stat(self.change(path, acl=acl, acl_version=self.nodes[path].acl_version + 1))]

    def multi(self, parts):
        before, results = dict(self.nodes), []
        try:
            for part in parts:
                # In a multi, ZooKeeper answers create2 like create, without the stat.
                results.append(self.call(part._replace(op=Op.CREATE) if part.op is Op.CREATE2
                                         else part))
        except Refused as error:
            self.nodes, self.events = before, []
            untried = len(parts) - len(results) - 1
            results = ["ok"] * len(results) + [str(error)] + ["RuntimeInconsistency"] * untried
        return [results]

    def close(self):
        [paths] = self.get_ephemerals("")
        for path in paths:
            self.add_or_remove_child(path, "Deleted", self.nodes.pop(path))
        if paths:
            self.zxid += 1
        return []

    # --- Reads ------------------------------------------------------------------------------------

    def exists(self, path, watch):
        if watch and path != INVALID_PATH:
            self.client.watches.add((path, "data"))
        require(path in self.nodes, "NoNode")
        return [stat(self.nodes[path])]

    def get_data(self, path, watch):
        return [self.find(path, READ).data, *self.exists(path, watch)]

    def get_children2(self, path, watch):
        node = self.find(path, READ)
        if watch:
            self.client.watches.add((path, "child"))
        return [sorted(node.children), stat(node)]

    def get_children(self, path, watch):
        return self.get_children2(path, watch)[:1]

    def get_acl(self, path):
        node = self.find(path, READ | ADMIN)
        if self.client.may(node, ADMIN):
            return [node.acl, stat(node)]
        masked = [Acl(bits, scheme, name.split(":")[0] + ":x" if scheme == "digest" else name)
                  for bits, scheme, name in node.acl]
        return [masked, stat(node)]

    def multi_read(self, parts):
        results = []
        for part in parts:
            try:
                results.append(self.call(part.op(part.fields["path"], watch=False)))
            except Refused as error:
                results.append(str(error))
        return [results]

    def get_ephemerals(self, prefix):
        return [sorted(path for path, node in self.nodes.items()
                       if node.owner == self.client.session and path.startswith(prefix))]

    def count_descendants(self, path):
        self.find(path, READ)
        return [sum(each.startswith(path + "/") for each in self.nodes)]

    # --- The connection ---------------------------------------------------------------------------

    def set_watches(self, since_zxid, *lists):
        """Sets each watch, unless it would have fired since that zxid. Then it fires at once."""
        for kind, paths in zip(("data", "exists", "child", "persistent", "recursive"), lists):
            for path in (each for each in paths if each != INVALID_PATH):
                if node := self.nodes.get(path):
                    missed = {"data": node.data_zxid > since_zxid and "DataChanged",
                              "child": node.children_zxid > since_zxid and "ChildrenChanged",
                              "exists": "Created"}.get(kind)
                else:
                    missed = kind in ("data", "child") and "Deleted"
                if missed:
                    self.client.expected.append(Event(missed, path))
                else:
                    self.client.watches.add((path, "data" if kind == "exists" else kind))
        return []

    set_watches2 = set_watches

    def add_watch(self, path, watch_mode):
        require(path != INVALID_PATH, "BadArguments")
        kind = "recursive" if watch_mode == WatchMode.RECURSIVE else "persistent"
        self.client.watches.add((path, kind))
        return [0]  # the error code for success

    def matching_watches(self, path, watch_type):
        require(watch_type in KINDS_OF_WATCH, "BadArguments")
        found = self.client.watches & {(path, kind) for kind in KINDS_OF_WATCH[watch_type]}
        require(found, "NoWatcher")
        return found

    def check_watches(self, path, watch_type):
        self.matching_watches(path, watch_type)
        return []

    def remove_watches(self, path, watch_type):
        self.client.watches -= self.matching_watches(path, watch_type)
        return []

    def auth(self, _auth_type, scheme, credential):
        if scheme == "digest":
            added = [("super", "")] if credential == SUPERUSER else []
            added.append((scheme, digest(credential)))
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
    if request.op not in WRITES or isinstance(result, str):
        return False
    return request.op is not Op.MULTI or not any(isinstance(part, str) for part in result[0])
