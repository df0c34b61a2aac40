"""Describes the replies of a ZooKeeper server as text, so that two servers can be compared."""

import struct
import time

from support.zookeeper_requests import EVENT_XID, Op, encode, read_multi_header, read_stat
from support.zookeeper_wire import ERRORS, EVENTS, Client, Closed

LABEL_WIDTH = 34
# ZooKeeper's own clients send these operations with fixed request ids.
FIXED_XIDS = {Op.PING: -2, Op.AUTH: -4, Op.SET_WATCHES: -8, Op.SET_WATCHES2: -8}


def describe_event(reader):
    kind, state, path = reader.i32(), reader.i32(), reader.text()
    return f"event({EVENTS.get(kind, kind)} {path} state={state})"


class Transcript:
    """Has one line for each observation: a label, and what the server did."""

    def __init__(self, address):
        self.address, self.lines, self.clients = address, [], []
        self._zxid_labels = {}

    def connect(self, **options):
        self.clients.append(Client(self.address, **options))
        return self.clients[-1]

    def note(self, label, text):
        self.lines.append(f"{label:{LABEL_WIDTH}} {text}")

    def ask(self, client, label, request, show=None):
        """Sends a request, and notes its reply. `show` selects the first fields of the reply."""
        xid = client.ask(*encode(request), FIXED_XIDS.get(request.op))
        self.note_reply(client, label, xid, request.op.reply_fields if show is None else show)

    def note_reply(self, client, label, xid, fields=()):
        """Notes the events before the reply, these fields of it, and the size of the rest."""
        messages = []
        try:
            while (reply := client.reply()).xid == EVENT_XID:
                messages.append(describe_event(reply.reader))
            words = [ERRORS.get(reply.error, str(reply.error))]
            if reply.xid != xid:
                words.append(f"xid={reply.xid}")
            if 0 < reply.zxid < client.zxid:
                words.append("ZXID-WENT-BACK")
            client.zxid = max(reply.zxid, client.zxid)
            if reply.reader.left() and not reply.error:
                words += [self._describe(field, reply.reader, client.session) for field in fields]
            if reply.reader.left():
                words.append(f"+{reply.reader.left()} bytes")
            messages.append(" ".join(words))
        except Closed as end:
            messages.append(str(end))
        self.note(label, " | ".join(messages))

    def note_end(self, label, client):
        """Notes whether the server closes the connection."""
        client.socket.settimeout(5)
        try:
            client.frame()
            self.note(label, "a frame")
        except Closed as end:
            self.note(label, str(end))

    def _describe(self, field, reader, session):
        def listed(items):
            return f"[{','.join(items)}]"
        describe = {
            "path": reader.text, "count": reader.i32, "error": reader.i32,
            "data": lambda: repr(reader.buf()),
            "stat": lambda: self._describe_stat(read_stat(reader), session),
            "names": lambda: listed(sorted(reader.vec(reader.text))),
            "acl": lambda: listed(
                reader.vec(lambda: f"{reader.i32()}:{reader.text()}:{reader.text()}")),
            "identities": lambda: listed(
                sorted(reader.vec(lambda: f"{reader.text()}:{reader.text()}"))),
            "results": lambda: self._describe_results(reader, session)}
        return str(describe[field]())

    def _describe_results(self, reader, session):
        parts = []
        while True:
            code, is_end, error, fields = read_multi_header(reader)
            if is_end:
                return " ".join([*parts, f"end({code},{error})"])
            values = " ".join(self._describe(field, reader, session) for field in fields)
            parts.append(f"{code}({error})" + (f"<{values}>" if fields else ""))

    def _describe_stat(self, stat, session):
        owner = {0: "0", session: "mine"}.get(stat.owner, "other" if stat.owner > 0 else "NEGATIVE")
        has_wrong_times = (stat.czxid and abs(stat.ctime / 1000 - time.time()) > 600
                           or stat.ctime > stat.mtime)
        return (f"{{c={self._label(stat.czxid)} m={self._label(stat.mzxid)} "
                f"p={self._label(stat.pzxid)} v{stat.version} cv{stat.cversion} av{stat.aversion} "
                f"owner={owner} len={stat.data_length} n={stat.child_count}"
                f"{' TIMES' if has_wrong_times else ''}}}")

    def _label(self, zxid):
        """Numbers the zxids in order of appearance, because their values differ between servers."""
        if zxid in (0, -1):
            return str(zxid)
        return self._zxid_labels.setdefault(zxid, f"z{len(self._zxid_labels) + 1}")


def _delete_tree(client, path):
    def ask(request):
        client.ask(*encode(request))
        while (reply := client.reply()).xid == EVENT_XID:
            pass
        return reply
    children = ask(Op.GET_CHILDREN(path))
    for child in [] if children.error else children.reader.vec(children.reader.text):
        _delete_tree(client, f"{path}/{child}")
    ask(Op.DELETE(path))


def _clean_up(transcript):
    client = transcript.connect()
    _delete_tree(client, "/wire")
    client.ask(Op.CLOSE.code)
    client.close()


def record(address, cases):
    """Runs the cases against a server. Returns the lines of their transcript."""
    transcript = Transcript(address)
    _clean_up(transcript)
    for case in cases:
        try:
            case(transcript)
        except (Closed, OSError, struct.error) as end:
            transcript.note("the rest of " + case.__name__, f"{type(end).__name__}: {end}")
        for client in transcript.clients:
            client.close()
    _clean_up(transcript)
    return transcript.lines


def differences(lines, expected):
    """Compares `lines` with `expected`. Lines are paired by their labels, so a missing line does
    not shift the rest. In `expected`, ` OR ` separates alternatives."""
    def by_label(texts):
        count, found = {}, {}
        for text in texts:
            label = text[:LABEL_WIDTH].strip()
            count[label] = count.get(label, 0) + 1
            found[label, count[label]] = text[LABEL_WIDTH + 1:].strip()
        return found

    got = by_label(lines)
    return [f"{label}: expected {wanted}, got {got.get((label, number), 'no answer')}"
            for (label, number), wanted in by_label(expected).items()
            if got.get((label, number), "no answer") not in wanted.split(" OR ")]
