"""Writes every kind of data that a state can contain, and reads it back. The recorded data of all
releases has these contents, so add new parts instead of changing old ones."""

import contextlib
import datetime
import hashlib
import json
from urllib.parse import quote

from support.http_client import Connection
from support.pace import wait_until
from support.redis_client import redis_cli
from support.users import Users
from support.zookeeper_requests import ALL, READ, Mode, Op, digest, encode
from support.zookeeper_wire import ERRORS, Client, serves

SEQUENCES = ("orders", "rows", "moved", "nearly", 'a/b é"', *(f"many-{n:03}" for n in range(200)))
# A node needs these options, and both further protocols, for write().
OPTIONS = ("--idempotency-age", "3650d", "--redis-counters", "counter")
MONTH_MS = 30 * 24 * 3600 * 1000


def _texts(responses):
    return [response.headers.get("ticketd-error", response.text) for response in responses]


# --- Sequences and series -------------------------------------------------------------------------

def _path(sequence):
    return "/seq/" + quote(sequence, safe="")


def _take_under_key(connection, number):
    return connection.post("/seq/keyed?count=3", [f"Idempotency-Key: key-{number}"]).text


def _take_batches(connection):
    """Takes a batch with ascending references, and one with scattered ones."""
    ascending = [f"{number:032x}" for number in range(300)]
    scattered = [hashlib.sha256(each.encode()).hexdigest()[:32] for each in ascending]
    return [connection.request("POST", "/series/runs/takes", body=json.dumps({
                "highest": "R-2025-40",
                "takes": [{"reference": each, "date": date} for each in references]}).encode())
            for date, references in (("2026-01-31", ascending), ("2026-02-28", scattered))]


def _write_runs(connection):
    """Writes two series with a continued year. One gets batches, and is closed up to a day."""
    for name in ("runs", "continued"):
        for path in ("?format=R-%7Byear%7D-%7Bnumber%7D", "/periods/2025?last=40"):
            assert connection.request("PUT", f"/series/{name}{path}").status == 200, path
    assert all(response.status == 200 for response in _take_batches(connection))
    assert connection.request("PUT", "/series/runs/close?until=2026-01-31").status == 200


def _read_runs(connection):
    """Also repeats the batches, and tries a day before the continued year and a closed day."""
    return _texts([
        *_take_batches(connection),
        *(connection.request("PUT", f"/series/{name}/refs/late?date={date}")
          for name, date in (("continued", "2024-06-01"), ("runs", "2026-01-31"))),
        *(connection.request("GET", "/series/runs" + path)
          for path in ("", "/numbers?period=2025", "/numbers?period=2026"))])


def _import(node, series, lines, *options):
    documents = node.directory.with_suffix(".csv")
    documents.write_text("reference,number\n" + lines, encoding="ascii")
    answer = node.ticketd("series", "import", series, documents, *options, program=node.program)
    assert answer.code == 0, answer
    documents.unlink()


def _write_replaced(node, connection):
    """Replaces an import, and has a take refused for its highest number."""
    assert connection.request("PUT", "/series/moved").status == 200
    _import(node, "moved", "wrong,1\nworse,2\n", "--yes")
    _import(node, "moved", "right,1\n", "--yes", "--replace")
    assert connection.post("/seq/rows?highest=5000").status == 409


def _read_replaced(connection):
    return _texts(connection.request("GET", "/series/moved" + path)
                  for path in ("/numbers", "/refs/wrong"))


def _write_sequences(connection):
    for _ in range(25):
        connection.post()
    assert connection.statuses([f"POST {_path(sequence)}" for sequence in SEQUENCES]) == {200}
    connection.post(_path("rows") + "?count=100")
    connection.request("PUT", _path("moved"), body=b"20417")
    connection.request("PUT", _path("nearly"), body=str(2**64 - 2).encode())
    for number in range(5):
        _take_under_key(connection, number)


def _write_invoices(node, connection):
    for path in ("?format=I-%7Bperiod%7D-%7Bnumber%7D&start=2", "/periods/25?last=4710",
                 "/refs/a?period=25", "/refs/b?period=26", "/refs/a/void?reason=late",
                 "/refs/draft/void?reason=gone", "/numbers/I-26-2/void?reason=by+number",
                 "/periods/25/close?last=4711", "/format?format=R-%7Bperiod%7D-%7Bnumber%7D",
                 "/refs/c?period=26&date=2026-01-05&fingerprint=9f2c"):
        assert connection.request("PUT", "/series/invoices" + path).status == 200, path
    _import(node, "invoices", "d,I-24-5\ne,I-24-7\n")


def _read_invoices(connection):
    return [connection.request("GET", "/series/invoices" + path).text
            for path in ("", "/numbers?period=25", "/numbers?period=26", "/refs/draft",
                         "/refs/I-26-2")]


def _write_rules(connection):
    """Sends requests whose result depends on the release. A later program must repeat that result
    when it applies their entries."""
    next_year = datetime.date.today().year + 1
    for path in ("plain?start=5", "plain?format=A%7Bnumber%7D", "plain/refs/a",
                 "plain/refs/A1/void?reason=number", "plain/refs/5/void?reason=number",
                 "years?format=Y%7Byear%7D-%7Bnumber%7D", "years/periods/2022?last=40",
                 "years/refs/before?date=2020-01-01", "running?format=R%7Byear%7D-%7Bnumber%7D",
                 "running/refs/first?date=2024-01-01", f"running/periods/{next_year}?last=7",
                 "running/refs/between?date=2025-01-01"):
        connection.request("PUT", "/series/" + path)


def _read_rules(connection):
    paths = ("plain/numbers", "plain/refs/A1", "plain/refs/5", "years/refs/before",
             "running/refs/between")
    responses = [connection.request("GET", "/series/" + path) for path in paths]
    return [response.text if response.status == 200 else response.status for response in responses]


# --- Locks ----------------------------------------------------------------------------------------

def _write_locks(connection):
    for name in ("monthly", "released"):
        number = connection.post(f"/lock/{name}?owner=one&ttl_ms={MONTH_MS}&text=here").text
    assert connection.request("DELETE", f"/lock/released?owner=one&number={number}").status == 200
    assert connection.post("/lock/monthly?owner=two&wait_ms=50").status == 409


def _read_locks(connection):
    """Returns the holder of one lock, and the status of a released one."""
    held = json.loads(connection.request("GET", "/lock/monthly", ["Accept: application/json"]).body)
    return [*(held[field] for field in ("owner", "number", "text")),
            connection.request("GET", "/lock/released").status]


# --- ZooKeeper's tree -----------------------------------------------------------------------------

LASTING_PATHS = ("/app", "/app/é", "/app/job-0000000002", "/private", "/box", "/box/item", "/lease")
EPHEMERAL_PATH = "/leader"
NEW_SESSION = (0, "00" * 16)  # its id and its password


def call(client, request):
    """Returns the body of the reply, which must report success."""
    client.ask(*encode(request))
    reply = client.reply()
    assert ERRORS[reply.error] == "ok", (request, ERRORS[reply.error])
    return reply.reader.data[reply.reader.at:]


def connect(node, session=NEW_SESSION):
    """Returns a client for a `with` block, after which its session stays open."""
    return contextlib.closing(Client((node.host, node.zookeeper_port), timeout=40000,
                                     session=session[0], password=bytes.fromhex(session[1])))


@contextlib.contextmanager
def zookeeper(node, session=NEW_SESSION):
    """Waits for a leader, and yields a client that may read the whole tree."""
    wait_until(lambda: serves((node.host, node.zookeeper_port)), "a leader")
    with connect(node, session) as client:
        assert client.timeout > 0, f"session {session[0]} has expired"
        call(client, Op.AUTH(scheme="digest", credential="ann:secret"))
        yield client


def write_tree(node):
    """Returns the session that owns the ephemeral node."""
    private = [(ALL, "digest", digest("ann:secret")), (READ, "ip", "10.0.0.0/8")]
    with zookeeper(node) as client:
        for request in (Op.CREATE("/app", b"first"), Op.SET_DATA("/app", bytes(range(256)) * 40),
                        Op.CREATE("/app/é", None), Op.CREATE("/app/gone"), Op.DELETE("/app/gone"),
                        Op.CREATE("/app/job-", mode=Mode.SEQUENTIAL),
                        Op.CREATE("/private", b"secret"), Op.SET_ACL("/private", private),
                        Op.CREATE(EPHEMERAL_PATH, b"ann", mode=Mode.EPHEMERAL),
                        Op.CREATE_CONTAINER("/box", mode=Mode.CONTAINER), Op.CREATE("/box/item"),
                        # The longest time to live: 34 years.
                        Op.CREATE_TTL("/lease", mode=Mode.TTL, ttl_ms=2**40 - 1)):
            call(client, request)
        return client.session, client.password.hex()


def read_tree(client, paths=(*LASTING_PATHS, EPHEMERAL_PATH)):
    return {path: [call(client, operation(path)).hex()
                   for operation in (Op.GET_DATA, Op.GET_ACL, Op.GET_CHILDREN)] for path in paths}


# --- Idempotency keys of users --------------------------------------------------------------------

def add_users(node, file):
    """Gives a stopped node an access file. Only the users' names are part of the data."""
    users = Users(file, ann="take", bob="take")
    users.write("take observe", ann="take", bob="take")
    node.options += ["--access", file]
    return users


def take_as_each_user(node, users, names=("ann", "", "bob")):
    """Returns the number that each user gets for the same key. The empty name is no user."""
    key = "Idempotency-Key: k"
    with Connection(node.http_endpoint) as connection:
        return {name: connection.post("/seq/keyed", [*users.bearer(name), key]).text
                for name in names}


# --- Everything but the tree and the users --------------------------------------------------------

READERS = {
    "next": lambda connection: int(connection.post().text),
    "sequences": lambda connection: {sequence: connection.request("GET", _path(sequence)).text
                                     for sequence in SEQUENCES},
    "keys": lambda connection: [_take_under_key(connection, number) for number in range(5)],
    "counter": lambda connection: connection.request("GET", _path("counter")).text,
    "series": _read_invoices, "runs": _read_runs, "replaced": _read_replaced, "rules": _read_rules,
    "locks": _read_locks}


def write(node):
    """The node must be the leader."""
    with Connection(node.http_endpoint) as connection:
        _write_sequences(connection)
        assert redis_cli(node, "INCRBY", "counter", 7) == "(integer) 7"
        _write_invoices(node, connection)
        _write_runs(connection)
        _write_replaced(node, connection)
        _write_rules(connection)
        _write_locks(connection)


def read(node, parts=tuple(READERS)):
    """Returns the leader's contents, by part. The data of early releases lacks some parts. The part
    "next" takes a number from the unnamed sequence."""
    with Connection(node.http_endpoint) as connection:
        return {part: READERS[part](connection) for part in parts}
