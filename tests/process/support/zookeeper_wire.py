"""A client that speaks ZooKeeper's protocol byte by byte, and describes the replies as text."""
# Names are as short as in the protocol's own tables.
# pylint: disable=invalid-name,consider-using-f-string,too-many-arguments,too-few-public-methods
# pylint: disable=too-many-instance-attributes,dangerous-default-value
import socket
import struct
import time

ERRORS = {0: "ok", -1: "SystemError", -2: "RuntimeInconsistency", -5: "MarshallingError",
          -6: "Unimplemented", -8: "BadArguments", -13: "NewConfigNoQuorum", -100: "ApiError",
          -101: "NoNode", -102: "NoAuth", -103: "BadVersion", -108: "NoChildrenForEphemerals",
          -110: "NodeExists", -111: "NotEmpty", -112: "SessionExpired", -114: "InvalidACL",
          -115: "AuthFailed", -118: "SessionMoved", -121: "NoWatcher", -123: "ReconfigDisabled",
          -125: "QuotaExceeded"}
EVENTS = {1: "Created", 2: "Deleted", 3: "DataChanged", 4: "ChildrenChanged", 5: "DataWatchRemoved",
          6: "ChildWatchRemoved", 7: "PersistentWatchRemoved"}
OPEN = [(31, "world", "anyone")]


def i32(value):
    return struct.pack(">i", value)


def i64(value):
    return struct.pack(">q", value)


def flag(value):
    return b"\x01" if value else b"\x00"


def buf(value):
    if value is None:
        return i32(-1)
    if isinstance(value, str):
        value = value.encode("utf-8", "surrogatepass")
    return i32(len(value)) + value


def vec(items, one=buf):
    return i32(-1) if items is None else i32(len(items)) + b"".join(map(one, items))


def acls(entries):
    return vec(entries, lambda e: i32(e[0]) + buf(e[1]) + buf(e[2]))


class Reader:
    def __init__(self, data):
        self.data, self.at = data, 0

    def take(self, form):
        value = struct.unpack_from(">" + form, self.data, self.at)[0]
        self.at += struct.calcsize(">" + form)
        return value

    def buf(self):
        size = self.take("i")
        if size < 0:
            return None
        self.at += size
        return self.data[self.at - size:self.at]

    def text(self):
        value = self.buf()
        return None if value is None else value.decode("utf-8", "replace")

    def left(self):
        return len(self.data) - self.at


class Names:
    """Replaces zxids with labels in order of appearance, because the actual values differ between
    servers."""

    def __init__(self):
        self.known = {}

    def __call__(self, zxid):
        if zxid in (0, -1):
            return str(zxid)
        return self.known.setdefault(zxid, "z%d" % (len(self.known) + 1))


class Closed(Exception):
    pass


class Client:
    def __init__(self, address, timeout=10000, session=0, password=bytes(16), seen=0,
                 read_only=False, connect=True):
        if isinstance(address, str):  # the path of a Unix socket
            self.socket = socket.socket(socket.AF_UNIX)
            self.socket.settimeout(15)
            self.socket.connect(address)
        else:
            self.socket = socket.create_connection(address, timeout=15)
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.xid, self.zxid, self.session = 0, 0, session
        if connect:
            body = i32(0) + i64(seen) + i32(timeout) + i64(session) + buf(password)
            if read_only is not None:
                body += flag(read_only)
            self.send(body)
            try:
                answer = self.frame()
            except Closed:
                self.close()
                raise
            self.answer_size = len(answer)
            r = Reader(answer)
            self.protocol, self.timeout, self.session = r.take("i"), r.take("i"), r.take("q")
            self.password = r.buf()

    def send(self, body):
        try:
            self.socket.sendall(i32(len(body)) + body)
        except (BrokenPipeError, ConnectionResetError):
            # Ignore the error. The next read returns any earlier replies, and then reports the
            # closed connection.
            pass

    def exactly(self, size):
        data = b""
        while len(data) < size:
            try:
                more = self.socket.recv(size - len(data))
            except ConnectionResetError:
                more = b""
            except socket.timeout:
                raise Closed("silence") from None
            if not more:
                raise Closed("closed")
            data += more
        return data

    def frame(self):
        return self.exactly(struct.unpack(">i", self.exactly(4))[0])

    def reply(self):
        r = Reader(self.frame())
        return r.take("i"), r.take("q"), r.take("i"), r

    def ask(self, op, body=b"", xid=None):
        if xid is None:
            self.xid += 1
            xid = self.xid
        self.send(i32(xid) + i32(op) + body)
        return xid

    def close(self):
        self.socket.close()


class Run:
    def __init__(self, address):
        self.address, self.names, self.lines, self.clients = address, Names(), [], []

    def client(self, **options):
        self.clients.append(Client(self.address, **options))
        return self.clients[-1]

    def say(self, name, what):
        self.lines.append(f"{name:34} {what}")

    def stat(self, r, session=None):
        f = dict(zip(("czxid", "mzxid", "ctime", "mtime", "version", "cversion", "aversion",
            "owner", "length",
                      "children", "pzxid"), (r.take(c) for c in "qqqqiiiqiiq")))
        owner = {0: "0", session: "mine"}.get(f["owner"], "other" if f["owner"] > 0 else "NEGATIVE")
        late = abs(f["ctime"] / 1000 - time.time()) > 600 and f["czxid"] or f["ctime"] > f["mtime"]
        return "{c=%s m=%s p=%s v%d cv%d av%d owner=%s len=%d n=%d%s}" % (
            self.names(f["czxid"]), self.names(f["mzxid"]), self.names(f["pzxid"]), f["version"],
                f["cversion"],
            f["aversion"], owner, f["length"], f["children"], " TIMES" if late else "")

    def body(self, kind, r, session):
        out = []
        for part in kind:
            if part == "p":
                out.append(r.text())
            elif part == "d":
                out.append(repr(r.buf()))
            elif part == "s":
                out.append(self.stat(r, session))
            elif part == "i":
                out.append(str(r.take("i")))
            elif part == "l":
                size = r.take("i")
                out.append("null" if size < 0 else "[%s]" % ",".join(sorted(r.text()
                    for _ in range(size))))
            elif part == "a":
                out.append("[%s]" % ",".join("%d:%s:%s" % (r.take("i"), r.text(), r.text())
                                             for _ in range(r.take("i"))))
            elif part == "c":
                out.append("[%s]" % ",".join(sorted("%s:%s" % (r.text(), r.text())
                    for _ in range(r.take("i")))))
            elif part == "m":
                out.append(self.multi(r, session))
        return " ".join(map(str, out))

    def multi(self, r, session):
        out = []
        while True:
            kind, done, err = r.take("i"), r.take("?"), r.take("i")
            if done:
                out.append("end(%d,%d)" % (kind, err))
                return " ".join(out)
            shape = {1: "p", 15: "ps", 5: "s", 2: "", 13: "", 20: "", -1: "i", 8: "l",
                4: "ds"}.get(kind, "")
            out.append("%d(%d)%s" % (kind, err, "<%s>" % self.body(shape, r, session) if shape
                else ""))

    def do(self, name, client, op, body=b"", kind="", xid=None, events=0):
        """Sends a request. Records all messages up to its reply, then `events` further messages."""
        sent = client.ask(op, body, xid)
        self.receive(name, client, kind, sent, events)

    def event(self, r):
        kind, state, path = r.take("i"), r.take("i"), r.text()
        return "event(%s %s state=%d)" % (EVENTS.get(kind, kind), path, state)

    def receive(self, name, client, kind, sent, events=0):
        out = []
        try:
            while True:
                xid, zxid, err, r = client.reply()
                if xid == -1:
                    out.append(self.event(r))
                    continue
                text = ERRORS.get(err, str(err))
                if xid != sent:
                    text += " xid=%d" % xid
                if 0 < zxid < client.zxid:
                    text += " ZXID-WENT-BACK"
                client.zxid = max(zxid, client.zxid)
                if r.left() and kind and err == 0:
                    text += " " + self.body(kind, r, client.session)
                if r.left():
                    text += " +%d bytes" % r.left()
                out.append(text)
                break
            for _ in range(events):
                xid, zxid, err, r = client.reply()
                out.append(self.event(r) if xid == -1 else "xid %d" % xid)
        except Closed as end:
            out.append(str(end))
        self.say(name, " | ".join(out))

    def silent(self, name, client, seconds=0.4):
        client.socket.settimeout(seconds)
        try:
            xid, _, _, r = client.reply()
            self.say(name, self.event(r) if xid == -1 else "xid %d" % xid)
        except Closed as end:
            self.say(name, {"silence": "nothing"}.get(str(end), str(end)))
        client.socket.settimeout(15)

    def ended(self, name, client):
        client.socket.settimeout(5)
        try:
            client.frame()
            self.say(name, "a frame")
        except Closed as end:
            self.say(name, str(end))


def serves(address):
    """Returns True if the server accepts clients, for which it needs a leader."""
    with socket.create_connection(address, timeout=15) as connection:
        connection.sendall(b"isro")
        return connection.makefile("rb").read() == b"rw"


def create(path, data=b"", flags=0, acl=OPEN):
    return buf(path) + buf(data) + acls(acl) + i32(flags)


def wipe(client, path):
    """Deletes a node and everything below it."""
    client.ask(8, buf(path) + flag(False))
    while True:
        xid, _, err, r = client.reply()
        if xid != -1:
            break
    for child in [] if err else [r.text() for _ in range(r.take("i"))]:
        wipe(client, path + "/" + child)
    client.ask(2, buf(path) + i32(-1))
    while client.reply()[0] == -1:
        pass


def clean(run):
    janitor = run.client()
    wipe(janitor, "/wire")
    janitor.ask(-11)
    janitor.close()


def answers(address, cases):
    """Runs the cases against a server. Returns one line for each request."""
    run = Run(address)
    clean(run)
    for case in cases:
        try:
            case(run)
        except (Closed, OSError, struct.error) as end:
            run.say("the rest of " + case.__name__, f"{type(end).__name__}: {end}")
        for client in run.clients:
            client.close()
    clean(run)
    return run.lines


def differences(lines, expected):
    """Compares `lines` with `expected`. Lines are paired by the request name that they begin with,
    so a missing line does not shift the rest. In `expected`, ` OR ` separates alternatives."""
    def keyed(texts):
        count, out = {}, {}
        for text in texts:
            name = text[:34].strip()
            count[name] = count.get(name, 0) + 1
            out[name, count[name]] = text[35:].strip()
        return out

    got = keyed(lines)
    return [f"{name}: expected {want}, got {got.get((name, number), 'no answer')}"
            for (name, number), want in keyed(expected).items()
            if got.get((name, number), "no answer") not in want.split(" OR ")]
