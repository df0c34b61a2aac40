"""Every kind of request in every protocol, with what it needs from the cluster.
degraded_cluster_test.py checks that a request is refused exactly if one of its needs is missing."""

from collections import namedtuple

from support.request_kinds import Cli, Http, Need, OneTimeChange, Redis, ZooKeeper

NOTHING, LEADER, SPACE = Need.NOTHING, Need.LEADER, Need.SPACE
ROOM_FOR_KEY, UNPAUSED_SERIES = Need.ROOM_FOR_KEY, Need.UNPAUSED_SERIES

ZOOKEEPER_SYNC = ZooKeeper("sync /z", needs=LEADER)

# The test first sends all requests in this order to a healthy cluster, which creates their records.
# So `needs` is what a request needs when it is repeated. <new> becomes a name that was never used
# before, and <number-of-held> becomes the fencing number of the lock "held", whose owner is "o".
REQUESTS = [
    Http("PUT /series/s", needs=LEADER),
    Http("PUT /series/p?format={period}-{number}", needs=LEADER),
    Http("PUT /series/s/refs/old", needs=LEADER),
    Http("POST /series/s/takes", body='{"takes":[{"reference":"old"}]}', needs=LEADER),
    Http("POST /series/s/takes", body='{"takes":[{"reference":"old"},{"reference":"<new>"}]}',
         needs=LEADER | SPACE | UNPAUSED_SERIES),
    Http("PUT /series/s/refs/voided/void?reason=r", needs=LEADER),
    Http("PUT /series/s/refs/dated?date=2025-01-01&fingerprint=f", needs=LEADER),
    Http("PUT /series/s/refs/dated?date=2025-01-02&fingerprint=f", status=422, needs=LEADER),
    Http("PUT /series/s/numbers/9999999/void?reason=r", status=404,
         needs=LEADER | SPACE | UNPAUSED_SERIES),
    Http("GET /series/s/numbers/1", needs=LEADER),
    Http("PUT /series/<new>", needs=LEADER | SPACE),
    Http("PUT /series/s/refs/<new>", needs=LEADER | SPACE | UNPAUSED_SERIES),
    Http("PUT /series/s/refs/<new>/void?reason=r", needs=LEADER | SPACE | UNPAUSED_SERIES),
    Http("PUT /series/p/periods/<new>?last=5", needs=LEADER | SPACE),
    # With low space, a new format and a closing are refused even if they would change nothing.
    Http("PUT /series/s/format?format={number}", needs=LEADER | SPACE),
    Http("PUT /series/p/periods/closed?last=5", needs=LEADER | SPACE),
    Http("PUT /series/p/periods/closed/close?last=5", needs=LEADER | SPACE),
    Http("PUT /series/<new>/close", status=404, needs=LEADER | SPACE),
    Http("PUT /series/<new>/pause", status=404, needs=LEADER),
    Http("DELETE /series/<new>/pause", status=404, needs=LEADER),
    Http("DELETE /series/s", status=409, needs=LEADER),
    Http("GET /series/s", needs=LEADER),
    Http("GET /series/s/refs/old", needs=LEADER),
    Http("GET /series/s/numbers?limit=2", needs=LEADER),
    Http("GET /series?limit=2", needs=LEADER),
    Http("POST /", needs=LEADER | SPACE),
    Http("POST /seq/a", needs=LEADER | SPACE),
    Http("POST /seq/a?count=2", needs=LEADER | SPACE),
    Http("POST /seq/a", header="Idempotency-Key: <new>", needs=LEADER | SPACE | ROOM_FOR_KEY),
    # With low space, the leader refuses all takes from sequences, even those with a known key.
    Http("POST /seq/a", header="Idempotency-Key: old", needs=LEADER | SPACE),
    Http("PUT /", body="0", status=409, needs=LEADER | SPACE),
    Http("PUT /seq/<new>", body="2000000", needs=LEADER | SPACE),
    Http("DELETE /seq/<new>", status=404, needs=LEADER | SPACE),
    Http("POST /timestamp", needs=LEADER),
    Http("GET /seq/a", needs=LEADER),
    Http("GET /seq/a?at_least=0", needs=LEADER),
    Http("GET /seq/?key=a", needs=LEADER),
    Http("POST /seq/", header="Content-Type: application/x-www-form-urlencoded", body="key=a",
         needs=LEADER),
    Http("GET /seq?limit=2", needs=LEADER),
    Http("GET /seq/a?consistency=stale", needs=NOTHING),
    Http("GET /seq/?key=a&consistency=stale", needs=NOTHING),
    Http("GET /seq?limit=2&consistency=stale", needs=NOTHING),
    Http("POST /lock/held?owner=o&ttl_ms=600000", needs=LEADER),
    Http("POST /lock/held?owner=o&ttl_ms=600000&wait_ms=1", needs=LEADER),
    Http("POST /lock/held?owner=other", status=409, needs=LEADER),
    Http("POST /lock/held?owner=<new>&wait_ms=1", status=409, needs=LEADER | SPACE),
    Http("POST /lock/<new>?ttl_ms=1&owner=o", needs=LEADER | SPACE),
    Http("PUT /lock/held?owner=o&number=<number-of-held>", needs=LEADER),
    Http("DELETE /lock/held?owner=other&number=1", status=409, needs=LEADER),
    Http("DELETE /lock/held?owner=other", needs=LEADER),
    Http("GET /lock/held", needs=LEADER),
    Http("GET /lock/held?number=<number-of-held>&wait_ms=1", needs=LEADER),
    Http("GET /lock?limit=2", needs=LEADER),
    Http("GET /openapi.json", needs=NOTHING),
    Http("GET /metrics", needs=NOTHING),
    Http("GET /livez", needs=NOTHING),
    Http("GET /status", needs=NOTHING),
    Http("GET /readyz", needs=LEADER),

    Redis("SERIES.CREATE s", needs=LEADER),
    Redis("SERIES.TAKE s old", needs=LEADER),
    Redis("SERIES.MTAKE s REF old", needs=LEADER),
    Redis("SERIES.MTAKE s REF old REF <new>", needs=LEADER | SPACE | UNPAUSED_SERIES),
    Redis("SERIES.VOID s voided r", needs=LEADER),
    Redis("SERIES.TAKE s <new>; SERIES.TAKE s old", needs=LEADER),
    Redis("SERIES.TAKE s old; SERIES.TAKE s <new>", needs=LEADER | SPACE | UNPAUSED_SERIES),
    Redis("SERIES.CREATE <new>", needs=LEADER | SPACE),
    Redis("SERIES.TAKE s <new>", needs=LEADER | SPACE | UNPAUSED_SERIES),
    Redis("SERIES.VOID s <new> r", needs=LEADER | SPACE | UNPAUSED_SERIES),
    Redis("SERIES.TAKE s <new> DATE 2025-01-01", needs=LEADER | SPACE | UNPAUSED_SERIES),
    Redis("SERIES.GET s old", needs=LEADER),
    Redis("SERIES.GETNUMBER s 1", needs=LEADER),
    Redis("SERIES.GETNUMBER s unknown", needs=LEADER | UNPAUSED_SERIES),
    Redis("TICKET", needs=LEADER | SPACE),
    Redis("TICKET a; TICKET a", needs=LEADER | SPACE),
    Redis("TICKET a IDEMPOTENT <new>", needs=LEADER | SPACE | ROOM_FOR_KEY),
    Redis("TICKET a IDEMPOTENT old", needs=LEADER | SPACE),
    Redis("TICKET a IDEMPOTENT <new>; TICKET a", needs=LEADER | SPACE),
    Redis("TICKET.GET a", needs=LEADER),
    Redis("TICKET a; TICKET.GET a", needs=LEADER),
    Redis("TICKET.MGET a b", needs=LEADER),
    Redis("TICKET.TIMESTAMP", needs=LEADER),
    # Keys that begin with "n" are counters. They never expire, so EXPIRE does nothing.
    Redis("INCR n", needs=LEADER | SPACE),
    Redis("INCRBY n 2", needs=LEADER | SPACE),
    Redis("SET n<new> 5000000", needs=LEADER | SPACE),
    Redis("SETNX n<new> 0", needs=LEADER | SPACE),
    Redis("DEL n<new>", needs=LEADER | SPACE),
    Redis("MULTI; INCR n; GET n; EXEC", needs=LEADER | SPACE),
    Redis("MULTI; GET n; INCR n; EXEC", needs=LEADER | SPACE),
    Redis("MULTI; GET n; EXEC", needs=LEADER),
    Redis("EVAL return(redis.call('incr','n')) 0", needs=LEADER | SPACE),
    Redis("EVAL return(redis.call('exists','n')) 0", needs=LEADER),
    Redis("GET n", needs=LEADER),
    Redis("MGET n n2", needs=LEADER),
    Redis("EXISTS n", needs=LEADER),
    Redis("TTL n", needs=LEADER),
    Redis("EXPIRE n 1", needs=NOTHING),
    # All other keys are locks. "kept" is held with the token "t", and "free" is never held.
    Redis("SET kept t", needs=LEADER),
    Redis("SETEX kept 600 t", needs=LEADER),
    Redis("PSETEX kept 600000 t", needs=LEADER),
    Redis("MSET kept t", needs=LEADER),
    Redis("GETSET kept u; GETSET kept t", needs=LEADER),
    Redis("EXPIRE kept 600", needs=LEADER),
    Redis("PEXPIRE kept 600000", needs=LEADER),
    Redis("PERSIST kept", needs=LEADER),
    Redis("SETNX kept other", needs=LEADER),
    Redis("MULTI; PEXPIRE kept 600000; EXEC", needs=LEADER),
    Redis("WATCH kept; MULTI; PERSIST kept; EXEC", needs=LEADER),
    Redis("EVAL return(redis.call('pexpire','kept',600000)) 0", needs=LEADER),
    Redis("SET <new> t NX PX 1", needs=LEADER | SPACE),
    Redis("MSETNX <new> t", needs=LEADER | SPACE),
    Redis("MULTI; PERSIST kept; SET <new> t PX 1; EXEC", needs=LEADER | SPACE),
    Redis("EVAL return(redis.call('set','<new>','t','PX',1)) 0", needs=LEADER | SPACE),
    Redis("DEL <new>", needs=LEADER),
    Redis("UNLINK <new>", needs=LEADER),
    Redis("EXPIREAT <new> 1", needs=LEADER),
    Redis("PEXPIREAT <new> 1", needs=LEADER),
    Redis("SREM free other", needs=LEADER),
    Redis("GET kept", needs=LEADER),
    Redis("MGET kept free", needs=LEADER),
    Redis("GETRANGE kept 0 1", needs=LEADER),
    Redis("EXISTS kept", needs=LEADER),
    Redis("PTTL kept", needs=LEADER),
    Redis("LOCK.NUMBER kept t", needs=LEADER),
    Redis("PING", needs=NOTHING),
    Redis("INFO", needs=NOTHING),

    Cli("series take s old", needs=LEADER),
    Cli("series take s <new>", needs=LEADER | SPACE | UNPAUSED_SERIES),
    Cli("series get s", needs=LEADER),
    Cli("series get s --number 1", needs=LEADER),
    Cli("next a", needs=LEADER | SPACE),
    Cli("next a --idempotency-key <new>", needs=LEADER | SPACE | ROOM_FOR_KEY),
    Cli("get a", needs=LEADER),
    Cli("get a --stale", needs=NOTHING),
    Cli("list", needs=LEADER),
    Cli("lock <new> --no-wait -- true", needs=LEADER | SPACE),
    Cli("unlock free", needs=LEADER),

    ZooKeeper("create /z", needs=LEADER | SPACE),
    ZooKeeper("set /z x", needs=LEADER | SPACE),
    ZooKeeper("setAcl /z", needs=LEADER | SPACE),
    ZooKeeper("delete /missing", needs=LEADER),
    ZooKeeper("get /z", needs=LEADER),
    ZOOKEEPER_SYNC,
]

# These requests change a record only once, so each gets a new record, which is called <name>.
# `create` makes the record. `changes` maps each request to a pattern that the reply to `read`
# matches only after the change. <its-number> is the record's fencing number.
Record = namedtuple("Record", "create read changes")
RENEWED = r"expires in \d{7} ms"  # the lock was taken for 600000 ms, which has six digits
RECORDS = [
    Record(
        create=[Http("PUT /series/<name>?max=5"), Http("PUT /series/<name>/refs/a")],
        read=Http("GET /series/<name>"),
        changes={
            Http("PUT /series/<name>/refs/a/void?reason=r",
                 needs=LEADER | SPACE | UNPAUSED_SERIES): "1 void",
            Redis("SERIES.VOID <name> a r", needs=LEADER | SPACE | UNPAUSED_SERIES): "1 void",
            Cli("series void <name> a --reason r",
                needs=LEADER | SPACE | UNPAUSED_SERIES): "1 void",
            Http("PUT /series/<name>/numbers/1/void?reason=r",
                 needs=LEADER | SPACE | UNPAUSED_SERIES): "1 void",
            Redis("SERIES.VOIDNUMBER <name> 1 r", needs=LEADER | SPACE | UNPAUSED_SERIES): "1 void",
            Redis("SERIES.REFORMAT <name> FORMAT A{number}", needs=LEADER | SPACE): "format A",
            Cli("series reformat <name> --format A{number}", needs=LEADER | SPACE): "format A",
            Redis("SERIES.CLOSE <name> LAST 1", needs=LEADER | SPACE | UNPAUSED_SERIES): "closed",
            Redis("SERIES.CLOSE <name> UNTIL 2025-01-01",
                  needs=LEADER | SPACE | UNPAUSED_SERIES): "closed until",
            Cli("series close <name> --last 1 --yes",
                needs=LEADER | SPACE | UNPAUSED_SERIES): "closed",
            Http("PUT /series/<name>?max=9", needs=LEADER | SPACE): "max 9",
            Redis("SERIES.CREATE <name> MAX 9", needs=LEADER | SPACE): "max 9",
            Cli("series create <name> --max 9", needs=LEADER | SPACE): "max 9"}),
    Record(
        create=[Http("PUT /series/<name>?format={period}-{number}"),
                Http("PUT /series/<name>/periods/p?last=5")],
        read=Http("GET /series/<name>"),
        changes={
            Http("PUT /series/<name>/periods/p?last=9", needs=LEADER | SPACE): "last p-9",
            Cli("series continue <name> 9 --period p", needs=LEADER | SPACE): "last p-9",
            Http("PUT /series/<name>/refs/a?period=p",
                 needs=LEADER | SPACE | UNPAUSED_SERIES): "1 issued"}),
    Record(
        create=[Http("PUT /series/<name>")],
        read=Http("GET /series/<name>"),
        changes={
            Http("PUT /series/<name>?start=9", needs=LEADER | SPACE): "start 9",
            Http("DELETE /series/<name>", needs=LEADER): "no series",
            Cli("series delete <name>", needs=LEADER): "no series"}),
    Record(
        create=[Http("PUT /series/<name>")],
        read=Http("GET /series/<name>"),
        changes={
            Http("PUT /series/<name>/pause", needs=LEADER): "paused",
            Redis("SERIES.PAUSE <name>", needs=LEADER): "paused"}),
    Record(
        create=[Http("PUT /series/<name>"), Http("PUT /series/<name>/pause")],
        read=Http("GET /series/<name>"),
        changes={
            Redis("SERIES.RESUME <name>", needs=LEADER | UNPAUSED_SERIES): "no max\n",
            Cli("series resume <name>", needs=LEADER | UNPAUSED_SERIES): "no max\n"}),
    Record(
        create=[Http("PUT /seq/n<name>", body="5")],
        read=Http("GET /seq/n<name>"),
        changes={
            Http("PUT /seq/n<name>", body="9", needs=LEADER | SPACE): "^9",
            Redis("SET n<name> 9", needs=LEADER | SPACE): "^9",
            Http("DELETE /seq/n<name>", needs=LEADER | SPACE): "^-1",
            Redis("DEL n<name>", needs=LEADER | SPACE): "^-1"}),
    Record(
        create=[Http("POST /lock/<name>?owner=o&ttl_ms=600000")],
        read=Http("GET /lock/<name>"),
        changes={
            Http("PUT /lock/<name>?owner=o&number=<its-number>&ttl_ms=3600000",
                 needs=LEADER): RENEWED,
            Http("POST /lock/<name>?owner=o&ttl_ms=3600000", needs=LEADER): RENEWED,
            Http("DELETE /lock/<name>?owner=o&number=<its-number>", needs=LEADER): "free",
            Cli("unlock <name>", needs=LEADER): "free"}),
    Record(
        create=[Redis("SET <name> o PX 600000")],
        read=Http("GET /lock/<name>"),
        changes={
            Redis("PEXPIRE <name> 3600000", needs=LEADER): RENEWED,
            Redis("SET <name> o PX 3600000", needs=LEADER): RENEWED,
            Redis("DEL <name>", needs=LEADER): "free",
            Redis("MULTI; DEL <name>; EXEC", needs=LEADER): "free",
            Redis("EVAL return(redis.call('del','<name>')) 0", needs=LEADER): "free"}),
    Record(
        create=[ZooKeeper("create /<name>")],
        read=ZooKeeper("get /<name>"),
        changes={
            ZooKeeper("set /<name> changed", needs=LEADER | SPACE): "changed",
            ZooKeeper("delete /<name>", needs=LEADER): "NoNode"}),
]


def one_time_changes():
    return [OneTimeChange(record, request, pattern)
            for record in RECORDS for request, pattern in record.changes.items()]
