"""A client that speaks ZooKeeper's protocol byte by byte. zookeeper_requests.py builds on it."""
# Names are as short as in the protocol's own tables.
# pylint: disable=invalid-name,too-many-arguments
# pylint: disable=too-many-instance-attributes,dangerous-default-value
import contextlib
import socket
import struct
from collections import namedtuple

ERRORS = {0: "ok", -1: "SystemError", -2: "RuntimeInconsistency", -5: "MarshallingError",
          -6: "Unimplemented", -8: "BadArguments", -13: "NewConfigNoQuorum", -100: "ApiError",
          -101: "NoNode", -102: "NoAuth", -103: "BadVersion", -108: "NoChildrenForEphemerals",
          -110: "NodeExists", -111: "NotEmpty", -112: "SessionExpired", -114: "InvalidACL",
          -115: "AuthFailed", -118: "SessionMoved", -121: "NoWatcher", -123: "ReconfigDisabled",
          -125: "QuotaExceeded"}
EVENTS = {1: "Created", 2: "Deleted", 3: "DataChanged", 4: "ChildrenChanged", 5: "DataWatchRemoved",
          6: "ChildWatchRemoved", 7: "PersistentWatchRemoved"}
OPEN = [(31, "world", "anyone")]  # the ACL that gives everybody all permissions

Reply = namedtuple("Reply", "xid zxid error reader")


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

    def i32(self):
        return self.take("i")

    def i64(self):
        return self.take("q")

    def vec(self, read_one):
        count = self.i32()
        assert count >= 0, "the list is null"
        return [read_one() for _ in range(count)]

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
        return Reply(r.i32(), r.i64(), r.i32(), r)

    def ask(self, op, body=b"", xid=None):
        if xid is None:
            self.xid += 1
            xid = self.xid
        self.send(i32(xid) + i32(op) + body)
        return xid

    def close(self):
        self.socket.close()


def four_letter_word(address, word, half_close=False):
    """Returns the reply to a monitoring command such as mntr. With `half_close`, it also sends a
    newline and closes its side of the connection, as `echo mntr | nc` does."""
    with socket.create_connection(address, timeout=15) as connection:
        connection.sendall(word.encode() + (b"\n" if half_close else b""))
        if half_close:
            with contextlib.suppress(OSError):  # the server may have answered and closed already
                connection.shutdown(socket.SHUT_WR)
        with connection.makefile("rb") as stream:
            return stream.read().decode()


def serves(address):
    """Returns True if the server accepts clients, for which it needs a leader."""
    return four_letter_word(address, "isro") == "rw"


def create(path, data=b"", flags=0, acl=OPEN):
    return buf(path) + buf(data) + acls(acl) + i32(flags)
