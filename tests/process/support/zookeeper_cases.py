"""The requests that zookeeper_test.py sends to ticketd, in order. The file zookeeper_answers has
the replies of ZooKeeper 3.8, with the same labels. To add a case, add a request here, and a line
with ZooKeeper's reply there. Each function gets the Transcript of zookeeper_transcript.py."""

import functools
import re
import socket
import time

from support.figures import report
from support.zookeeper_requests import (ALL, READ, Acl, Mode, Op, WatchMode, WatchType, digest,
                                        encode, multi_body)
from support.zookeeper_transcript import FIXED_XIDS, describe_event
from support.zookeeper_wire import OPEN, Closed, four_letter_word

FUTURE_ZXID = 1 << 61
# For `show`: the transcript has only the size of the rest of the reply.
NO_FIELDS, ONLY_DATA = [], ["data"]


def new_session(transcript, **options):
    """Returns a client, and a function that sends a request on it and notes the reply."""
    client = transcript.connect(**options)
    return client, functools.partial(transcript.ask, client)


def close_sessions(*clients):
    for client in clients:
        client.ask(Op.CLOSE.code)


def sessions(transcript):
    note = transcript.note
    old = transcript.connect(read_only=None)
    note("connect, old form",
         f"{old.answer_size} bytes, protocol {old.protocol}, timeout {old.timeout}")
    old.close()
    first, ask = new_session(transcript)
    note("connect", f"{first.answer_size} bytes, password {len(first.password)} bytes, "
                    f"id {first.session != 0}")
    ask("ping", Op.PING())
    for timeout_ms in (1, 0, 1_000_000):
        client = transcript.connect(timeout=timeout_ms)
        note(f"timeout {timeout_ms}", client.timeout)
        client.close()
    again, ask = new_session(transcript, session=first.session, password=first.password)
    note("reattach", f"same id {again.session == first.session}, timeout {again.timeout}")
    transcript.note_end("the old connection", first)
    wrong = transcript.connect(session=transcript.connect().session, password=b"x" * 16)
    note("wrong password",
         f"id {wrong.session}, timeout {wrong.timeout}, password {wrong.password!r}")
    transcript.note_end("then", wrong)
    ask("another session continues", Op.EXISTS("/"), show=NO_FIELDS)
    try:
        transcript.connect(seen=2 * FUTURE_ZXID)
        note("zxid from the future", "accepted")
    except Closed as end:
        note("zxid from the future", str(end))
    ask("close", Op.CLOSE())
    transcript.note_end("then", again)
    gone = transcript.connect(session=again.session, password=again.password)
    note("attach to a closed session", f"id {gone.session}, timeout {gone.timeout}")


def nodes(transcript):
    client, ask = new_session(transcript)
    ask("create", Op.CREATE("/wire", b"x"))
    ask("create2", Op.CREATE2("/wire/a", b"abc"))
    ask("create again", Op.CREATE("/wire/a"))
    ask("create without parent", Op.CREATE("/wire/no/a"))
    ask("stat of the parent", Op.EXISTS("/wire"))
    ask("get", Op.GET_DATA("/wire/a"))
    ask("get a missing node", Op.GET_DATA("/wire/no"))
    ask("exists: missing node", Op.EXISTS("/wire/no"))
    ask("set", Op.SET_DATA("/wire/a", b"four", version=0))
    ask("set, wrong version", Op.SET_DATA("/wire/a", b"five", version=0))
    ask("set null", Op.SET_DATA("/wire/a", None))
    ask("get null", Op.GET_DATA("/wire/a"))
    ask("create with null", Op.CREATE("/wire/null", None))
    ask("get it", Op.GET_DATA("/wire/null"))
    ask("children", Op.GET_CHILDREN("/wire"))
    ask("children2", Op.GET_CHILDREN2("/wire"))
    ask("delete the parent", Op.DELETE("/wire"))
    ask("delete, wrong version", Op.DELETE("/wire/a", version=77))
    ask("wrong version and not empty", Op.DELETE("/wire", version=77))
    ask("delete", Op.DELETE("/wire/null", version=0))
    ask("stat after it", Op.EXISTS("/wire"))
    ask("delete a missing node", Op.DELETE("/wire/null", version=0))
    ask("delete below a missing node", Op.DELETE("/wire/no/no", version=0))
    ask("sync", Op.SYNC("/wire/no"))
    ask("number of children", Op.COUNT_DESCENDANTS("/wire"))
    ask("number of children: missing node", Op.COUNT_DESCENDANTS("/wire/no"))
    close_sessions(client)


def paths(transcript):
    client, ask = new_session(transcript)
    for name, path in {
            "none": "", "relative": "wire", "root": "/", "end slash": "/wire/b/",
            "double slash": "/wire//b", "dot": "/wire/.", "dots": "/wire/..",
            "three dots": "/wire/...", "control": "/wire/\x01", "nul": "/wire/\0",
            "delete character": "/wire/\x7f", "private use": "/wire/\uf8ff",
            "accent": "/wire/\u00e9", "emoji": "/wire/\U0001f600", "reserved": "/zookeeper",
            "below it": "/zookeeper/wire"}.items():
        ask("create: " + name, Op.CREATE(path))
    ask("delete it", Op.DELETE("/zookeeper/wire"))
    for name, path in {"none": "", "relative": "wire", "end slash": "/wire/", "null": None}.items():
        ask("get: " + name, Op.GET_DATA(path), show=ONLY_DATA)
        ask("exists: " + name, Op.EXISTS(path), show=NO_FIELDS)
        if path != "":  # the empty path would list the root, with nodes of other tests
            ask("children: " + name, Op.GET_CHILDREN(path))
        ask("set: " + name, Op.SET_DATA(path, version=5))
        ask("delete: " + name, Op.DELETE(path, version=5))
    for path in ("/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"):
        ask("delete " + path, Op.DELETE(path))
    ask("children of /zookeeper", Op.GET_CHILDREN("/zookeeper"))
    ask("acl of /zookeeper/config", Op.GET_ACL("/zookeeper/config"), show=["acl"])
    close_sessions(client)


def modes(transcript):
    (_, ask), (other, ask_other) = new_session(transcript), new_session(transcript)
    ask("create the parent", Op.CREATE("/wire/m"))
    ask("sequential", Op.CREATE("/wire/m/s-", mode=Mode.SEQUENTIAL))
    ask("ephemeral", Op.CREATE2("/wire/m/e", mode=Mode.EPHEMERAL))
    ask("ephemeral sequential", Op.CREATE2("/wire/m/s-", mode=Mode.EPHEMERAL_SEQUENTIAL))
    ask("sequential without a name", Op.CREATE("/wire/m/", mode=Mode.SEQUENTIAL))
    ask("below an ephemeral", Op.CREATE("/wire/m/e/x"))
    ask_other("the same by another session", Op.CREATE2("/wire/m/e/x"))
    ask("delete one", Op.DELETE("/wire/m/s-0000000000"))
    ask("sequential after it", Op.CREATE("/wire/m/s-", mode=Mode.SEQUENTIAL))
    ask("the parent", Op.EXISTS("/wire/m"))
    ask("ephemerals", Op.GET_EPHEMERALS("/wire/m"))
    ask("ephemerals, no prefix", Op.GET_EPHEMERALS(""))
    ask_other("ephemerals of another session", Op.GET_EPHEMERALS("/"))
    ask("container", Op.CREATE_CONTAINER("/wire/m/c", mode=Mode.CONTAINER))
    ask("container by create", Op.CREATE("/wire/m/c1", mode=Mode.CONTAINER))
    ask("and by create2", Op.CREATE2("/wire/m/c2", mode=Mode.CONTAINER))
    ask("ttl", Op.CREATE_TTL("/wire/m/t", mode=Mode.TTL, ttl_ms=60_000))
    ask("ttl sequential", Op.CREATE_TTL("/wire/m/t-", mode=Mode.TTL_SEQUENTIAL, ttl_ms=60_000))
    ask("ttl of 0", Op.CREATE_TTL("/wire/m/t0", mode=Mode.TTL, ttl_ms=0))
    ask("ttl too long", Op.CREATE_TTL("/wire/m/t1", mode=Mode.TTL, ttl_ms=1 << 40))
    ask("ttl for a persistent one", Op.CREATE_TTL("/wire/m/t2", ttl_ms=5))
    ask("ttl flag by create", Op.CREATE("/wire/m/t3", mode=Mode.TTL))
    ask("unknown flag", Op.CREATE("/wire/m/f", mode=9))
    ask("below a container", Op.CREATE("/wire/m/c/x"))
    ask("below one with a ttl", Op.CREATE("/wire/m/t/x"))
    ask_other("watch the ephemeral", Op.EXISTS("/wire/m/e", watch=True))
    ask("close its session", Op.CLOSE())
    other.socket.recv(1, socket.MSG_PEEK)  # waits for the event, but leaves it unread
    ask_other("the event and the parent", Op.EXISTS("/wire/m"))
    close_sessions(other)


def multi(transcript):
    client, ask = new_session(transcript)
    ask("create the parent", Op.CREATE("/wire/t"))
    ask("multi", Op.MULTI([
        Op.CREATE("/wire/t/a"), Op.SET_DATA("/wire/t/a", b"1", version=0),
        Op.CHECK("/wire/t/a", version=1), Op.CREATE("/wire/t/s-", mode=Mode.SEQUENTIAL),
        Op.CREATE2("/wire/t/s-", mode=Mode.EPHEMERAL_SEQUENTIAL),
        Op.CREATE_CONTAINER("/wire/t/c", mode=Mode.CONTAINER), Op.DELETE("/wire/t/a")]))
    ask("multi that fails", Op.MULTI([
        Op.CREATE("/wire/t/b"), Op.CHECK("/wire/t/b", version=7), Op.DELETE("/wire/t/no")]))
    ask("its changes are undone", Op.EXISTS("/wire/t/b"))
    ask("sequential after it", Op.CREATE("/wire/t/s-", mode=Mode.SEQUENTIAL))
    ask("empty multi", Op.MULTI([]))
    xid = client.ask(Op.MULTI.code, multi_body([(99, b"")]))
    transcript.note_reply(client, "multi with an unknown op", xid)
    ask("multi with a bad flag", Op.MULTI([Op.CREATE("/wire/t/f", mode=9)]))
    ask("multi read", Op.MULTI_READ([Op.GET_DATA("/wire/t"), Op.GET_CHILDREN("/wire/t"),
                                     Op.GET_DATA("/wire/no"), Op.GET_CHILDREN("/wire/t")]))
    close_sessions(client)


def watches(transcript):
    (client, ask), (other, ask_other) = new_session(transcript), new_session(transcript)
    ask("exists, absent, watched", Op.EXISTS("/wire/w", watch=True))
    ask("the event comes first", Op.CREATE("/wire/w"))
    ask("data and child watch", Op.GET_DATA("/wire/w", watch=True), show=ONLY_DATA)
    ask("child watch again", Op.GET_CHILDREN("/wire/w", watch=True))
    ask("a child", Op.CREATE("/wire/w/a"))
    ask("set", Op.SET_DATA("/wire/w", b"1"))
    ask("set again", Op.SET_DATA("/wire/w", b"1"))
    ask("watch a child's data", Op.GET_DATA("/wire/w/a", watch=True), show=ONLY_DATA)
    ask("and its existence", Op.EXISTS("/wire/w/a", watch=True))
    ask("and its children", Op.GET_CHILDREN2("/wire/w/a", watch=True))
    ask("and the parent's children", Op.GET_CHILDREN("/wire/w", watch=True))
    ask("delete it: one event each", Op.DELETE("/wire/w/a"))
    ask("get and watch a missing node", Op.GET_DATA("/wire/w/a", watch=True))
    ask("create it without an event", Op.CREATE("/wire/w/a"))
    ask("persistent", Op.ADD_WATCH("/wire/w", WatchMode.PERSISTENT))
    ask_other("recursive", Op.ADD_WATCH("/wire/w", WatchMode.RECURSIVE))
    ask("create below", Op.CREATE("/wire/w/a/b"))
    ask_other("events of the recursive watch", Op.PING())
    ask("create", Op.CREATE("/wire/w/c"))
    ask("set the child", Op.SET_DATA("/wire/w/c", b"1"), show=NO_FIELDS)
    ask("set the node", Op.SET_DATA("/wire/w", b"1"), show=NO_FIELDS)
    ask("delete", Op.DELETE("/wire/w/c"))
    ask_other("events of the recursive watch", Op.PING())
    ask("set acl", Op.SET_ACL("/wire/w", OPEN))
    ask("check a watch", Op.CHECK_WATCHES("/wire/w", WatchType.ANY))
    ask("check a missing watch", Op.CHECK_WATCHES("/wire/none", WatchType.ANY))
    ask("remove", Op.REMOVE_WATCHES("/wire/w", WatchType.ANY))
    ask("remove again", Op.REMOVE_WATCHES("/wire/w", WatchType.ANY))
    ask("add with a bad mode", Op.ADD_WATCH("/wire/w", watch_mode=7))
    ask("watch a missing node", Op.ADD_WATCH("/wire/nothing", WatchMode.PERSISTENT))

    # A client that reconnects sets its watches again, and learns what has changed since a zxid.
    third, ask = new_session(transcript)
    ask("set watches: newer zxid", Op.SET_WATCHES(
        since_zxid=FUTURE_ZXID, data_paths=["/wire/w", "/wire/none"],
        exist_paths=["/wire/w/a", "/wire/x"], child_paths=["/wire/w", "/wire/gone"]))
    ask("the data watch remains", Op.SET_DATA("/wire/w", b"2"), show=NO_FIELDS)
    ask("the child watch remains", Op.CREATE("/wire/w/d"))
    ask("the exist watch remains", Op.CREATE("/wire/x"))
    ask("set watches: old zxid",
        Op.SET_WATCHES(since_zxid=0, data_paths=["/wire/w"], child_paths=["/wire/w"]))
    ask("set watches 2", Op.SET_WATCHES2(
        since_zxid=FUTURE_ZXID, persistent_paths=["/wire/w"], recursive_paths=["/wire/w/a"]))
    ask("persistent again", Op.SET_DATA("/wire/w", b"3"), show=NO_FIELDS)
    ask("recursive again", Op.CREATE("/wire/w/a/z"))
    close_sessions(client, other, third)


def permissions(transcript):
    (client, ask), (other, ask_other) = new_session(transcript), new_session(transcript)
    ask("auth acl without auth", Op.CREATE("/wire/p", acl=[Acl(ALL, "auth", "")]))
    ask("auth", Op.AUTH(scheme="digest", credential="ann:pw"))
    ask("who am i", Op.WHO_AM_I())
    ask("auth acl", Op.CREATE("/wire/p", b"s", acl=[Acl(ALL, "auth", "ignored")]))
    ask("its acl", Op.GET_ACL("/wire/p"))
    ask_other("get by another", Op.GET_DATA("/wire/p"))
    ask_other("exists by another", Op.EXISTS("/wire/p"), show=NO_FIELDS)
    ask_other("children by another", Op.GET_CHILDREN("/wire/p"))
    ask_other("set by another", Op.SET_DATA("/wire/p", version=99))
    ask_other("create by another", Op.CREATE("/wire/p/a"))
    ask_other("create, bad acl, no parent", Op.CREATE("/wire/q/a", acl=[]))
    ask_other("acl by another", Op.GET_ACL("/wire/p"))
    ask_other("delete by another", Op.DELETE("/wire/p", version=99))
    readable = [Acl(READ, "world", "anyone"), Acl(ALL, "digest", digest("ann:pw"))]
    ask("set acl: read for all", Op.SET_ACL("/wire/p", readable, version=0))
    ask_other("acl without admin", Op.GET_ACL("/wire/p"))
    ask("set acl, wrong version", Op.SET_ACL("/wire/p", OPEN, version=0))
    ask_other("set acl by another", Op.SET_ACL("/wire/p", OPEN))
    for name, acl in {
            "none": [], "null": None, "unknown scheme": [Acl(ALL, "what", "x")],
            "world:x": [Acl(ALL, "world", "x")], "digest:x": [Acl(ALL, "digest", "x")],
            "ip:x": [Acl(ALL, "ip", "x")], "ip:10.0.0.0/8": [Acl(ALL, "ip", "10.0.0.0/8")],
            "twice": OPEN * 2, "x509": [Acl(ALL, "x509", "CN=a")],
            "no bits": [Acl(0, "world", "anyone")]}.items():
        ask_other("acl: " + name, Op.CREATE("/wire/acl-", acl=acl, mode=Mode.SEQUENTIAL),
                  show=NO_FIELDS)
    ask_other("create with an ip acl", Op.CREATE("/wire/ip", acl=[Acl(ALL, "ip", "127.0.0.1")]))
    ask("get it", Op.GET_DATA("/wire/ip"), show=ONLY_DATA)
    ask("ip auth", Op.AUTH(scheme="ip", credential=""))
    ask_other("unknown scheme", Op.AUTH(scheme="what", credential="x"))
    transcript.note_end("then", other)
    close_sessions(client)


# A pattern for the reply to each four-letter word.
WORDS = {
    "ruok": r"imok",
    "isro": r"rw",
    "srvr": r"Zookeeper version: \d+\.\d+\.\d+-[^,\n]*, built on .*\n"
            r"Latency min/avg/max: -?\d+/[\d.]+/\d+\nReceived: \d+\n"
            r"Sent: \d+\nConnections: \d+\nOutstanding: \d+\nZxid: 0x[0-9a-f]+\n"
            r"Mode: (leader|follower|standalone)\n"
            r"Node count: \d+\n(Proposal sizes last/min/max: .*\n)?",
    "stat": r"Zookeeper version: .*\nClients:\n"
            r"( /[\d.:a-f]+\[\d+\]\(queued=\d+,recved=\d+,sent=\d+\)\n)+\nLatency .*\n"
            r"Received: .*\n"
            r"Sent: .*\nConnections: .*\nOutstanding: .*\nZxid: .*\nMode: .*\nNode count: \d+\n"
            r"(Proposal .*\n)?",
    "mntr": r"zk_version\t\d+\.\d+\.\d+.*\n(zk_[\w-]+(\{[^}]*\})?\t.+\n)+",
    "envi": r"Environment:\nzookeeper\.version=\d+\.\d+\.\d+.*\n([\w.]+=.*\n)+",
    "conf": r"clientPort=\d+\n(\w+=.*\n)*tickTime=\d+\n(\w+=.*\n)*"
            r"minSessionTimeout=\d+\nmaxSessionTimeout=\d+\n[\s\S]*",
    "dump": r"SessionTracker dump:\n[\s\S]*ephemeral nodes dump:\n"
            r"Sessions with Ephemerals \(\d+\):\n(0x[0-9a-f]+:\n(\t/.*\n)+)+[\s\S]*",
    "wchs": r"\d+ connections watching \d+ paths\nTotal watches:\d+\n?",
}
MNTR_KEYS = """server_state avg_latency max_latency min_latency packets_received packets_sent
 num_alive_connections outstanding_requests znode_count watch_count ephemerals_count
 approximate_data_size open_file_descriptor_count max_file_descriptor_count""".split()


def four_letter_words(transcript):
    client, ask = new_session(transcript)
    send = functools.partial(four_letter_word, transcript.address)
    ask("create an ephemeral node", Op.CREATE("/wire-held", mode=Mode.EPHEMERAL))
    for word, pattern in WORDS.items():
        for label, half_close in ((word, False), (word + " half closed", True)):
            reply = send(word, half_close)
            transcript.note(label,
                            "as expected" if re.fullmatch(pattern, reply) else repr(reply[:300]))
    is_listed = f"0x{client.session:x}:\n\t/wire-held\n" in send("dump")
    transcript.note("ephemeral nodes in dump", "listed" if is_listed else "missing")
    close_sessions(client)
    missing = set(MNTR_KEYS) - set(re.findall(r"(?m)^zk_(\w+)", send("mntr")))
    transcript.note("keys in mntr", f"missing {sorted(missing)}" if missing else "complete")


def expiry(transcript):
    """A session expires after its timeout, and not before."""
    client, ask = new_session(transcript, timeout=4000)
    watcher, ask_watcher = new_session(transcript, timeout=20_000)
    ask("an ephemeral node", Op.CREATE("/wire/e", mode=Mode.EPHEMERAL))
    ask_watcher("watched by another", Op.EXISTS("/wire/e", watch=True), show=NO_FIELDS)
    for _ in range(3):
        time.sleep(1.5)
        began = time.monotonic()
        ask("pings keep the session", Op.PING())
    client.close()
    try:
        event = describe_event(watcher.reply().reader)
        took = time.monotonic() - began
        report("expiry of a ZooKeeper session of 4 s, s", took)
        when = "in time" if took >= 3.9 else f"after {took:.1f} s"
        transcript.note("its event", f"{event} {when}")
    except Closed as end:
        transcript.note("its event", str(end))
    again = transcript.connect(session=client.session, password=client.password)
    transcript.note("attach after its end", f"id {again.session}, timeout {again.timeout}")
    transcript.note_end("then", again)
    close_sessions(watcher)


def quotas(transcript):
    """Sets a quota as ZooKeeper's own tool does, and reads the usage."""
    client, ask = new_session(transcript)
    quota = "/zookeeper/quota/wire-used"
    limit, usage = quota + "/zookeeper_limits", quota + "/zookeeper_stats"
    ask("create a node with a quota", Op.CREATE("/wire-used", b"123"))
    for path in (quota, limit, usage):
        ask("create a quota", Op.CREATE(path, b"count=9,bytes=-1"))
    ask("create below it", Op.CREATE("/wire-used/a", b"45"))
    ask("quota: usage", Op.GET_DATA(usage), show=ONLY_DATA)
    ask("quota: limits", Op.GET_DATA(limit), show=ONLY_DATA)
    for path in (limit, usage, quota):
        ask("delete a quota", Op.DELETE(path))
    for path in ("/wire-used/a", "/wire-used"):
        ask("delete a node with a quota", Op.DELETE(path))
    close_sessions(client)


def framing(transcript):
    _, ask = new_session(transcript)
    ask("create with 1000000 bytes", Op.CREATE("/wire/big", b"x" * 1_000_000), show=NO_FIELDS)
    ask("get it", Op.EXISTS("/wire/big"))
    ask("a frame over 1 MiB", Op.CREATE("/wire/big2", b"x" * 1_100_000))
    client = transcript.connect()
    transcript.note_reply(client, "an unknown op", client.ask(999))
    transcript.note_end("then", client)
    client, ask = new_session(transcript)
    transcript.note_reply(client, "a short request", client.ask(Op.GET_DATA.code, b"\0\0"))
    ask("then", Op.PING())
    transcript.note_reply(client, "xid 0", client.ask(*encode(Op.EXISTS("/")), xid=0))
    client = transcript.connect()
    pipeline = [Op.CREATE("/wire/r1"), Op.GET_DATA("/wire/r1"), Op.DELETE("/wire/r1"),
                Op.EXISTS("/wire/r1"), Op.PING(), Op.SYNC("/")]
    for request in pipeline:
        client.ask(*encode(request), FIXED_XIDS.get(request.op))
    replies = [client.reply() for _ in pipeline]
    transcript.note("a pipeline", " ".join(f"{reply.xid}:{reply.error}" for reply in replies))
    close_sessions(client)


CASES = [sessions, nodes, paths, modes, multi, watches, permissions, quotas, framing,
         four_letter_words, expiry]
