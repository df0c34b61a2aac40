"""ZooKeeper's requests and replies, with the names of their fields.

    request = Op.CREATE("/a", mode=Mode.EPHEMERAL)
    client.ask(*encode(request))
    path, = decode(request.op, client.reply().reader)"""

import base64
import enum
import hashlib
from collections import namedtuple

from support.zookeeper_wire import ERRORS, EVENTS, OPEN, acls, buf, flag, i32, i64, vec

# The permissions in an entry of an ACL.
READ, WRITE, CREATE, DELETE, ADMIN, ALL = 1, 2, 4, 8, 16, 31
ANY_VERSION = -1
EVENT_XID = -1  # a message with this request id is the event of a watch

Mode = enum.IntEnum("Mode", "PERSISTENT EPHEMERAL SEQUENTIAL EPHEMERAL_SEQUENTIAL CONTAINER TTL "
                            "TTL_SEQUENTIAL", start=0)
WatchMode = enum.IntEnum("WatchMode", "PERSISTENT RECURSIVE", start=0)
WatchType = enum.IntEnum("WatchType", "CHILDREN DATA ANY PERSISTENT RECURSIVE", start=1)

Acl = namedtuple("Acl", "permissions scheme id")  # one entry of an ACL
Event = namedtuple("Event", "type path")
Request = namedtuple("Request", "op fields")  # `fields` maps names to values
Stat = namedtuple("Stat", "czxid mzxid ctime mtime version cversion aversion owner data_length "
                          "child_count pzxid")
Layout = namedtuple("Layout", "code request reply", defaults=("", ""))

DEFAULTS = {"data": b"", "acl": OPEN, "mode": Mode.PERSISTENT, "version": ANY_VERSION,
            "watch": False, "auth_type": 0, "data_paths": (), "exist_paths": (), "child_paths": ()}


class Op(enum.Enum):
    """An operation: its code, and the fields of its request and its reply in the order in which
    they are sent. Call it with the fields to make a Request."""
    CREATE = Layout(1, request="path data acl mode", reply="path")
    CREATE2 = Layout(15, request="path data acl mode", reply="path stat")
    CREATE_CONTAINER = Layout(19, request="path data acl mode", reply="path stat")
    CREATE_TTL = Layout(21, request="path data acl mode ttl_ms", reply="path stat")
    DELETE = Layout(2, request="path version")
    SET_DATA = Layout(5, request="path data version", reply="stat")
    SET_ACL = Layout(7, request="path acl version", reply="stat")
    CHECK = Layout(13, request="path version")
    MULTI = Layout(14, request="parts", reply="results")
    EXISTS = Layout(3, request="path watch", reply="stat")
    GET_DATA = Layout(4, request="path watch", reply="data stat")
    GET_ACL = Layout(6, request="path", reply="acl stat")
    GET_CHILDREN = Layout(8, request="path watch", reply="names")
    GET_CHILDREN2 = Layout(12, request="path watch", reply="names stat")
    MULTI_READ = Layout(22, request="parts", reply="results")
    GET_EPHEMERALS = Layout(103, request="prefix", reply="names")
    COUNT_DESCENDANTS = Layout(104, request="path", reply="count")
    SYNC = Layout(9, request="path", reply="path")
    SET_WATCHES = Layout(101, request="since_zxid data_paths exist_paths child_paths")
    SET_WATCHES2 = Layout(105, request="since_zxid data_paths exist_paths child_paths "
                                       "persistent_paths recursive_paths")
    ADD_WATCH = Layout(106, request="path watch_mode", reply="error")
    CHECK_WATCHES = Layout(17, request="path watch_type")
    REMOVE_WATCHES = Layout(18, request="path watch_type")
    AUTH = Layout(100, request="auth_type scheme credential")
    WHO_AM_I = Layout(107, reply="identities")
    PING = Layout(11)
    CLOSE = Layout(-11)

    def __init__(self, code, request, reply):
        self.code, self.request_fields, self.reply_fields = code, request.split(), reply.split()

    def __repr__(self):
        return self.name

    def __call__(self, *values, **named):
        assert named.keys() <= set(self.request_fields), f"{self} lacks one of {list(named)}"
        given = DEFAULTS | dict(zip(self.request_fields, values)) | named
        return Request(self, {name: given[name] for name in self.request_fields})


# In a multi, each part has a header with an operation code, an end mark and an error code.
_NONE = -1
_REPLY_FIELDS = {_NONE: ["error"], **{op.code: op.reply_fields for op in Op}}


def digest(credential):
    """Returns the id that an ACL has for "user:password"."""
    proof = base64.b64encode(hashlib.sha1(credential.encode()).digest()).decode()
    return f"{credential.split(':')[0]}:{proof}"


def multi_body(encoded_parts):
    parts = (i32(code) + flag(False) + i32(_NONE) + body for code, body in encoded_parts)
    return b"".join(parts) + i32(_NONE) + flag(True) + i32(_NONE)


_WRITERS = {
    "path": buf, "prefix": buf, "data": buf, "scheme": buf, "credential": buf, "acl": acls,
    "mode": i32, "version": i32, "watch_mode": i32, "watch_type": i32, "auth_type": i32,
    "ttl_ms": i64, "since_zxid": i64, "watch": flag, "data_paths": vec, "exist_paths": vec,
    "child_paths": vec, "persistent_paths": vec, "recursive_paths": vec,
    "parts": lambda requests: multi_body(map(encode, requests))}


def encode(request):
    """Returns the operation code and the body."""
    body = b"".join(_WRITERS[name](value) for name, value in request.fields.items())
    return request.op.code, body


def read_stat(reader):
    wide = ("czxid", "mzxid", "ctime", "mtime", "owner", "pzxid")
    return Stat(*(reader.i64() if name in wide else reader.i32() for name in Stat._fields))


def read_event(reader):
    kind, _state, path = reader.i32(), reader.i32(), reader.text()
    return Event(EVENTS[kind], path)


def read_multi_header(reader):
    """Returns the operation code, the end mark, the error code, and the fields that follow."""
    code, is_end, error = reader.i32(), reader.take("?"), reader.i32()
    return code, is_end, error, _REPLY_FIELDS[code]


def _read_results(reader):
    results = []
    while True:
        code, is_end, error, fields = read_multi_header(reader)
        if is_end:
            return results
        values = [_READERS[name](reader) for name in fields]
        results.append(ERRORS[error] if code == _NONE else values)


_READERS = {
    "path": lambda reader: reader.text(),
    "data": lambda reader: reader.buf(),
    "count": lambda reader: reader.i32(),
    "error": lambda reader: reader.i32(),
    "stat": lambda reader: read_stat(reader)._replace(ctime=None, mtime=None),
    "names": lambda reader: sorted(reader.vec(reader.text)),
    "acl": lambda reader: reader.vec(lambda: Acl(reader.i32(), reader.text(), reader.text())),
    "identities": lambda reader: sorted(reader.vec(lambda: (reader.text(), reader.text()))),
    "results": _read_results}


def decode(operation, reader):
    """Returns the fields of a successful reply, without times and with sorted names. The results of
    a multi are a list of such fields, or the name of an error, for each part."""
    return [_READERS[name](reader) for name in operation.reply_fields]
