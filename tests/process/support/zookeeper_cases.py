"""The requests that tests send to a ZooKeeper server, in order. All paths are below /wire. The file
zookeeper_answers has the replies of ZooKeeper 3.8."""
# Names are as short as in the protocol's own tables.
# pylint: disable=invalid-name,consider-using-f-string,unnecessary-lambda-assignment
import base64
import hashlib
import re
import socket
import time

from support.zookeeper_wire import OPEN, Closed, acls, buf, create, flag, i32, i64, vec


def hello(run):
    c = run.client(read_only=None)
    run.say("connect, old form", "%d bytes, protocol %d, timeout %d" % (c.answer_size, c.protocol,
        c.timeout))
    c.close()
    c = run.client()
    run.say("connect", "%d bytes, password %d bytes, id %s" % (c.answer_size, len(c.password),
        c.session != 0))
    run.do("ping", c, 11, xid=-2)
    for asked in (1, 0, 1000000):
        d = run.client(timeout=asked)
        run.say("timeout %d" % asked, d.timeout)
        d.close()
    again = run.client(session=c.session, password=c.password)
    run.say("reattach", "same id %s, timeout %d" % (again.session == c.session, again.timeout))
    run.ended("the old connection", c)
    other = run.client()
    bad = run.client(session=other.session, password=b"x" * 16)
    run.say("wrong password", "id %d, timeout %d, password %r" % (bad.session, bad.timeout,
        bad.password))
    run.ended("then", bad)
    run.do("another session continues", again, 3, buf("/") + flag(False))
    try:
        run.client(seen=1 << 62)
        run.say("zxid from the future", "accepted")
    except Closed as end:
        run.say("zxid from the future", str(end))
    run.do("close", again, -11)
    run.ended("then", again)
    gone = run.client(session=again.session, password=again.password)
    run.say("attach to a closed session", "id %d, timeout %d" % (gone.session, gone.timeout))


def nodes(run):
    c = run.client()
    w = lambda p: buf("/wire" + p)
    run.do("create", c, 1, create("/wire", b"x"), "p")
    run.do("create2", c, 15, create("/wire/a", b"abc"), "ps")
    run.do("create again", c, 1, create("/wire/a"), "p")
    run.do("create without parent", c, 1, create("/wire/no/a"), "p")
    run.do("stat of the parent", c, 3, w("") + flag(False), "s")
    run.do("get", c, 4, w("/a") + flag(False), "ds")
    run.do("get a missing node", c, 4, w("/no") + flag(False), "ds")
    run.do("exists: missing node", c, 3, w("/no") + flag(False), "s")
    run.do("set", c, 5, w("/a") + buf(b"four") + i32(0), "s")
    run.do("set, wrong version", c, 5, w("/a") + buf(b"five") + i32(0), "s")
    run.do("set null", c, 5, w("/a") + buf(None) + i32(-1), "s")
    run.do("get null", c, 4, w("/a") + flag(False), "ds")
    run.do("create with null", c, 1, create("/wire/null", None), "p")
    run.do("get it", c, 4, w("/null") + flag(False), "ds")
    run.do("children", c, 8, w("") + flag(False), "l")
    run.do("children2", c, 12, w("") + flag(False), "ls")
    run.do("delete the parent", c, 2, w("") + i32(-1))
    run.do("delete, wrong version", c, 2, w("/a") + i32(77))
    run.do("wrong version and not empty", c, 2, w("") + i32(77))
    run.do("delete", c, 2, w("/null") + i32(0))
    run.do("stat after it", c, 3, w("") + flag(False), "s")
    run.do("delete a missing node", c, 2, w("/null") + i32(0))
    run.do("delete below a missing node", c, 2, w("/no/no") + i32(0))
    run.do("sync", c, 9, w("/no"), "p")
    run.do("number of children", c, 104, w(""), "i")
    run.do("number of children: missing node", c, 104, w("/no"), "i")
    c.ask(-11)


def paths(run):
    c = run.client()
    for name, path in (("none", ""), ("relative", "wire"), ("root", "/"), ("end slash", "/wire/b/"),
                       ("double slash", "/wire//b"), ("dot", "/wire/."), ("dots", "/wire/.."),
                       ("three dots", "/wire/..."), ("control", "/wire/\x01"), ("nul", "/wire/\0"),
                       ("delete character", "/wire/\x7f"), ("private use", "/wire/\uf8ff"),
                           ("accent", "/wire/\u00e9"),
                       ("emoji", "/wire/\U0001f600"), ("reserved", "/zookeeper"), ("below it",
                           "/zookeeper/wire")):
        run.do("create: " + name, c, 1, create(path), "p")
    run.do("delete it", c, 2, buf("/zookeeper/wire") + i32(-1))
    for name, path in (("none", ""), ("relative", "wire"), ("end slash", "/wire/"), ("null", None)):
        run.do("get: " + name, c, 4, buf(path) + flag(False), "d")
        run.do("exists: " + name, c, 3, buf(path) + flag(False))
        if path != "":  # the empty path would list the root, with nodes of other tests
            run.do("children: " + name, c, 8, buf(path) + flag(False))
        run.do("set: " + name, c, 5, buf(path) + buf(b"") + i32(5))
        run.do("delete: " + name, c, 2, buf(path) + i32(5))
    for path in ("/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"):
        run.do("delete " + path, c, 2, buf(path) + i32(-1))
    run.do("children of /zookeeper", c, 8, buf("/zookeeper") + flag(False), "l")
    run.do("acl of /zookeeper/config", c, 6, buf("/zookeeper/config"), "a")
    c.ask(-11)


def modes(run):
    c = run.client()
    d = run.client()
    run.do("create the parent", c, 1, create("/wire/m"), "p")
    run.do("sequential", c, 1, create("/wire/m/s-", flags=2), "p")
    run.do("ephemeral", c, 15, create("/wire/m/e", flags=1), "ps")
    run.do("ephemeral sequential", c, 15, create("/wire/m/s-", flags=3), "ps")
    run.do("sequential without a name", c, 1, create("/wire/m/", flags=2), "p")
    run.do("below an ephemeral", c, 1, create("/wire/m/e/x"), "p")
    run.do("the same by another session", d, 15, create("/wire/m/e/x"), "p")
    run.do("delete one", c, 2, buf("/wire/m/s-0000000000") + i32(-1))
    run.do("sequential after it", c, 1, create("/wire/m/s-", flags=2), "p")
    run.do("the parent", c, 3, buf("/wire/m") + flag(False), "s")
    run.do("ephemerals", c, 103, buf("/wire/m"), "l")
    run.do("ephemerals, no prefix", c, 103, buf(""), "l")
    run.do("ephemerals of another session", d, 103, buf("/"), "l")
    run.do("container", c, 19, create("/wire/m/c", flags=4), "ps")
    run.do("container by create", c, 1, create("/wire/m/c1", flags=4), "p")
    run.do("and by create2", c, 15, create("/wire/m/c2", flags=4), "ps")
    ttl = lambda path, flags, ms: create(path, flags=flags) + i64(ms)
    run.do("ttl", c, 21, ttl("/wire/m/t", 5, 60000), "ps")
    run.do("ttl sequential", c, 21, ttl("/wire/m/t-", 6, 60000), "ps")
    run.do("ttl of 0", c, 21, ttl("/wire/m/t0", 5, 0), "ps")
    run.do("ttl too long", c, 21, ttl("/wire/m/t1", 5, 1 << 40), "ps")
    run.do("ttl for a persistent one", c, 21, ttl("/wire/m/t2", 0, 5), "ps")
    run.do("ttl flag by create", c, 1, create("/wire/m/t3", flags=5), "p")
    run.do("unknown flag", c, 1, create("/wire/m/f", flags=9), "p")
    run.do("below a container", c, 1, create("/wire/m/c/x"), "p")
    run.do("below one with a ttl", c, 1, create("/wire/m/t/x"), "p")
    run.do("watch the ephemeral", d, 3, buf("/wire/m/e") + flag(True), "s")
    run.do("close its session", c, -11)
    time.sleep(0.2)
    run.do("the event and the parent", d, 3, buf("/wire/m") + flag(False), "s")
    d.ask(-11)


def multi(run):
    c = run.client()
    run.do("create the parent", c, 1, create("/wire/t"), "p")
    head = lambda op: i32(op) + flag(False) + i32(-1)
    end = i32(-1) + flag(True) + i32(-1)
    run.do("multi", c, 14, head(1) + create("/wire/t/a") + head(5) + buf("/wire/t/a") + buf(b"1") +
        i32(0) +
           head(13) + buf("/wire/t/a") + i32(1) + head(1) + create("/wire/t/s-", flags=2) +
           head(15) + create("/wire/t/s-", flags=3) + head(19) + create("/wire/t/c", flags=4) +
           head(2) + buf("/wire/t/a") + i32(-1) + end, "m")
    run.do("multi that fails", c, 14, head(1) + create("/wire/t/b") + head(13) + buf("/wire/t/b") +
        i32(7) +
           head(2) + buf("/wire/t/no") + i32(-1) + end, "m")
    run.do("its changes are undone", c, 3, buf("/wire/t/b") + flag(False))
    run.do("sequential after it", c, 1, create("/wire/t/s-", flags=2), "p")
    run.do("empty multi", c, 14, end, "m")
    run.do("multi with an unknown op", c, 14, head(99) + end, "m")
    run.do("multi with a bad flag", c, 14, head(1) + create("/wire/t/f", flags=9) + end, "m")
    run.do("multi read", c, 22, head(4) + buf("/wire/t") + flag(False) + head(8) + buf("/wire/t") +
        flag(False) +
           head(4) + buf("/wire/no") + flag(False) + head(8) + buf("/wire/t") + flag(False) + end,
               "m")
    c.ask(-11)


def watches(run):
    c, d = run.client(), run.client()
    w = lambda p, on=True: buf("/wire/w" + p) + flag(on)
    run.do("exists, absent, watched", c, 3, w(""))
    run.do("the event comes first", c, 1, create("/wire/w"), "p")
    run.do("data and child watch", c, 4, w(""), "d")
    run.do("child watch again", c, 8, w(""), "l")
    run.do("a child", c, 1, create("/wire/w/a"), "p")
    run.do("set", c, 5, buf("/wire/w") + buf(b"1") + i32(-1), "s")
    run.do("set again", c, 5, buf("/wire/w") + buf(b"1") + i32(-1), "s")
    run.do("watch a child's data", c, 4, w("/a"), "d")
    run.do("and its existence", c, 3, w("/a"), "s")
    run.do("and its children", c, 12, w("/a"), "ls")
    run.do("and the parent's children", c, 8, w(""), "l")
    run.do("delete it: one event each", c, 2, buf("/wire/w/a") + i32(-1))
    run.do("get and watch a missing node", c, 4, w("/a"), "d")
    run.do("create it without an event", c, 1, create("/wire/w/a"), "p")
    run.do("persistent", c, 106, buf("/wire/w") + i32(0), "i")
    run.do("recursive", d, 106, buf("/wire/w") + i32(1), "i")
    run.do("create below", c, 1, create("/wire/w/a/b"), "p")
    run.do("events of the recursive watch", d, 11, xid=-2)
    run.do("create", c, 1, create("/wire/w/c"), "p")
    run.do("set the child", c, 5, buf("/wire/w/c") + buf(b"1") + i32(-1))
    run.do("set the node", c, 5, buf("/wire/w") + buf(b"1") + i32(-1))
    run.do("delete", c, 2, buf("/wire/w/c") + i32(-1))
    run.do("events of the recursive watch", d, 11, xid=-2)
    run.do("set acl", c, 7, buf("/wire/w") + acls(OPEN) + i32(-1), "s")
    run.do("check a watch", c, 17, buf("/wire/w") + i32(3))
    run.do("check a missing watch", c, 17, buf("/wire/none") + i32(3))
    run.do("remove", c, 18, buf("/wire/w") + i32(3))
    run.do("remove again", c, 18, buf("/wire/w") + i32(3))
    run.do("add with a bad mode", c, 106, buf("/wire/w") + i32(7), "i")
    run.do("watch a missing node", c, 106, buf("/wire/nothing") + i32(0), "i")
    e = run.client()
    run.do("set watches: newer zxid", e, 101, i64(1 << 61) + vec(["/wire/w", "/wire/none"]) +
        vec(["/wire/w/a", "/wire/x"]) +
           vec(["/wire/w", "/wire/gone"]), xid=-8)
    run.do("the data watch remains", e, 5, buf("/wire/w") + buf(b"2") + i32(-1))
    run.do("the child watch remains", e, 1, create("/wire/w/d"), "p")
    run.do("the exist watch remains", e, 1, create("/wire/x"), "p")
    run.do("set watches: old zxid", e, 101, i64(0) + vec(["/wire/w"]) + vec([]) + vec(["/wire/w"]),
        xid=-8)
    run.do("set watches 2", e, 105, i64(1 << 61) + vec([]) + vec([]) + vec([]) + vec(["/wire/w"]) +
           vec(["/wire/w/a"]), xid=-8)
    run.do("persistent again", e, 5, buf("/wire/w") + buf(b"3") + i32(-1))
    run.do("recursive again", e, 1, create("/wire/w/a/z"), "p")
    for one in (c, d, e):
        one.ask(-11)


def permissions(run):
    def digest(who):
        proof = base64.b64encode(hashlib.sha1(who.encode()).digest()).decode()
        return f"{who.split(':')[0]}:{proof}"

    c, d = run.client(), run.client()
    auth = lambda scheme, what: i32(0) + buf(scheme) + buf(what)
    run.do("auth acl without auth", c, 1, create("/wire/p", acl=[(31, "auth", "")]), "p")
    run.do("auth", c, 100, auth("digest", b"ann:pw"), xid=-4)
    run.do("who am i", c, 107, b"", "c")
    run.do("auth acl", c, 1, create("/wire/p", b"s", acl=[(31, "auth", "ignored")]), "p")
    run.do("its acl", c, 6, buf("/wire/p"), "as")
    run.do("get by another", d, 4, buf("/wire/p") + flag(False), "ds")
    run.do("exists by another", d, 3, buf("/wire/p") + flag(False))
    run.do("children by another", d, 8, buf("/wire/p") + flag(False))
    run.do("set by another", d, 5, buf("/wire/p") + buf(b"") + i32(99))
    run.do("create by another", d, 1, create("/wire/p/a"))
    run.do("create, bad acl, no parent", d, 1, create("/wire/q/a", acl=[]))
    run.do("acl by another", d, 6, buf("/wire/p"))
    run.do("delete by another", d, 2, buf("/wire/p") + i32(99))
    run.do("set acl: read for all", c, 7, buf("/wire/p") + acls([(1, "world", "anyone"), (31,
        "digest", digest("ann:pw"))])
           + i32(0), "s")
    run.do("acl without admin", d, 6, buf("/wire/p"), "as")
    run.do("set acl, wrong version", c, 7, buf("/wire/p") + acls(OPEN) + i32(0), "s")
    run.do("set acl by another", d, 7, buf("/wire/p") + acls(OPEN) + i32(-1), "s")
    for name, acl in (("none", []), ("null", None), ("unknown scheme", [(31, "what", "x")]),
                      ("world:x", [(31, "world", "x")]), ("digest:x", [(31, "digest", "x")]),
                      ("ip:x", [(31, "ip", "x")]), ("ip:10.0.0.0/8", [(31, "ip", "10.0.0.0/8")]),
                      ("twice", OPEN * 2), ("x509", [(31, "x509", "CN=a")]), ("no bits", [(0,
                          "world", "anyone")])):
        run.do("acl: " + name, d, 1, create("/wire/acl-", flags=2, acl=acl))
    run.do("create with an ip acl", d, 1, create("/wire/ip", acl=[(31, "ip", "127.0.0.1")]), "p")
    run.do("get it", c, 4, buf("/wire/ip") + flag(False), "d")
    run.do("ip auth", c, 100, auth("ip", b""), xid=-4)
    run.do("unknown scheme", d, 100, auth("what", b"x"), xid=-4)
    run.ended("then", d)
    c.ask(-11)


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
MNTR = """server_state avg_latency max_latency min_latency packets_received packets_sent
 num_alive_connections outstanding_requests znode_count watch_count ephemerals_count
 approximate_data_size open_file_descriptor_count max_file_descriptor_count""".split()


def words(run):
    """Sends four-letter words as monitoring tools do, each on a new connection. Some are followed
    by a newline and a half-close."""
    c = run.client()
    run.do("create an ephemeral node", c, 1, create("/wire-held", flags=1), "p")
    for word, pattern in WORDS.items():
        for half in (False, True):
            reply = ask_word(run, word, half)
            run.say(word + (" half closed" if half else ""), "as expected"
                if re.fullmatch(pattern, reply) else repr(reply[:300]))
    run.say("ephemeral nodes in dump", "listed" if
        f"0x{c.session:x}:\n\t/wire-held\n" in ask_word(run, "dump") else "missing")
    c.ask(-11)
    keys = re.findall(r"(?m)^zk_(\w+)", ask_word(run, "mntr"))
    run.say("keys in mntr", "complete" if set(MNTR) <= set(keys) else "missing " +
        ", ".join(sorted(set(MNTR) - set(keys))))


def ask_word(run, word, half=False):
    with socket.create_connection(run.address, timeout=10) as s:
        s.sendall(word.encode() + b"\n" * half)
        reply = b""
        try:
            if half:
                s.shutdown(socket.SHUT_WR)
        except OSError:
            pass  # the server has already answered and closed
        while more := s.recv(65536):
            reply += more
    return reply.decode()


def expiry(run):
    """A session expires after its timeout, and not much later."""
    c, d = run.client(timeout=4000), run.client(timeout=20000)
    run.do("an ephemeral node", c, 1, create("/wire/e", flags=1), "p")
    run.do("watched by another", d, 3, buf("/wire/e") + flag(True))
    for _ in range(3):
        time.sleep(1.5)
        run.do("pings keep the session", c, 11, xid=-2)
    began = time.monotonic()
    c.close()
    try:
        d.socket.settimeout(15)
        _, _, _, r = d.reply()
        took = time.monotonic() - began
        run.say("its event", run.event(r) + (" in time" if 3.9 <= took <= 10.5
            else " after %.1f s" % took))
    except Closed as end:
        run.say("its event", str(end))
    again = run.client(session=c.session, password=c.password)
    run.say("attach after its end", "id %d, timeout %d" % (again.session, again.timeout))
    run.ended("then", again)
    d.ask(-11)


def quotas(run):
    """Sets a quota as ZooKeeper's own tool does, and reads the usage from the znode
    zookeeper_stats."""
    c = run.client()
    top = "/zookeeper/quota/wire-used"
    run.do("create a node with a quota", c, 1, create("/wire-used", b"123"), "p")
    for path in (top, top + "/zookeeper_limits", top + "/zookeeper_stats"):
        run.do("create a quota", c, 1, create(path, b"count=9,bytes=-1"), "p")
    run.do("create below it", c, 1, create("/wire-used/a", b"45"), "p")
    run.do("quota: usage", c, 4, buf(top + "/zookeeper_stats") + flag(False), "d")
    run.do("quota: limits", c, 4, buf(top + "/zookeeper_limits") + flag(False), "d")
    for path in (top + "/zookeeper_limits", top + "/zookeeper_stats", top):
        run.do("delete a quota", c, 2, buf(path) + i32(-1))
    for path in ("/wire-used/a", "/wire-used"):
        run.do("delete a node with a quota", c, 2, buf(path) + i32(-1))
    c.ask(-11)


def limits(run):
    c = run.client()
    run.do("create with 1000000 bytes", c, 1, create("/wire/big", b"x" * 1000000))
    run.do("get it", c, 3, buf("/wire/big") + flag(False), "s")
    run.do("a frame over 1 MiB", c, 1, create("/wire/big2", b"x" * 1100000))
    d = run.client()
    run.do("an unknown op", d, 999)
    run.ended("then", d)
    d = run.client()
    run.do("a short request", d, 4, b"\0\0")
    run.do("then", d, 11, xid=-2)
    run.do("xid 0", d, 3, buf("/") + flag(False), xid=0)
    d = run.client()
    d.send(i32(1) + i32(1) + create("/wire/r1") + b"")
    for xid, op, body in ((2, 4, buf("/wire/r1") + flag(False)), (3, 2, buf("/wire/r1") + i32(-1)),
                          (4, 3, buf("/wire/r1") + flag(False)), (-2, 11, b""), (5, 9, buf("/"))):
        d.send(i32(xid) + i32(op) + body)
    run.say("a pipeline", " ".join("%d:%d" % (x, e) for x, _, e, _ in (d.reply()
        for _ in range(6))))
    d.ask(-11)


CASES = [hello, nodes, paths, modes, multi, watches, permissions, quotas, limits, words, expiry]
