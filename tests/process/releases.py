"""Finds the programs of earlier releases, and manages the data that they wrote, in released/NAME/.

To add a release, run: tests/process/releases.py PROGRAM NAME
"""

import hashlib
import json
import sys
import tarfile
import tempfile
from pathlib import Path
from urllib.parse import quote

from support.harness import Cluster
from support.http_client import Connection
from support.node import ROOT, ticketd

FOLDER = Path(__file__).parent / "released"
# Names of the earlier releases, oldest first. Each is the release's commit.
NAMES = tuple((FOLDER / "commits").read_text("ascii").split())

FORWARD = 1000
SEQUENCES = ("orders", "rows", "moved", "nearly", 'a/b é"', *(f"many-{n:03}" for n in range(200)))


def program_of(name):
    """Returns the path of a release's program. Only tests of the tier "long" may ask for any
    release. Those of the gate get the last one."""
    program = ROOT / "build/releases" / name / "ticketd"
    assert program.exists(), f"release {name} is not built: run scripts/old-releases {name}"
    return program


def unpack_data(name, directory):
    """Unpacks the data of a release. Returns the expected contents by name of the data
    directory."""
    with tarfile.open(FOLDER / name / "data.tar.xz") as archive:
        archive.extractall(directory)
    return json.loads((Path(directory) / "expected.json").read_text(encoding="utf-8"))


# --- Contents of the data -------------------------------------------------------------------------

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
    responses = [
        *_take_batches(connection),
        *(connection.request("PUT", f"/series/{name}/refs/late?date={date}")
          for name, date in (("continued", "2024-06-01"), ("runs", "2026-01-31"))),
        *(connection.request("GET", "/series/runs" + path)
          for path in ("", "/numbers?period=2025", "/numbers?period=2026"))]
    return [response.headers.get("ticketd-error", response.text) for response in responses]


def _import(node, series, lines, *options):
    documents = node.directory.with_suffix(".csv")
    documents.write_text("reference,number\n" + lines, encoding="ascii")
    answer = node.ticketd("series", "import", series, documents, *options, program=node.program)
    assert answer.code == 0, answer
    documents.unlink()


def _write_replaced(node, connection):
    """Replaces an import, has a take refused for its highest number, and takes a lock."""
    assert connection.request("PUT", "/series/moved").status == 200
    _import(node, "moved", "wrong,1\nworse,2\n", "--yes")
    _import(node, "moved", "right,1\n", "--yes", "--replace")
    assert connection.post("/seq/rows?highest=5000").status == 409
    assert connection.post("/lock/monthly?owner=one&ttl_ms=2592000000").status == 200


def _read_replaced(connection):
    """Leaves out the lock, because it expires."""
    responses = [connection.request("GET", "/series/moved" + path)
                 for path in ("/numbers", "/refs/wrong")]
    return [response.headers.get("ticketd-error", response.text) for response in responses]


def write(node):
    """Writes every kind of data that a state can contain."""
    with Connection(node.http_endpoint) as connection:
        for _ in range(25):
            connection.post()
        for sequence in SEQUENCES:
            connection.post(_path(sequence))
        connection.post(_path("rows") + "?count=100")
        connection.request("PUT", _path("moved"), body=b"20417")
        connection.request("PUT", _path("nearly"), body=str(2**64 - 2).encode())
        for number in range(5):
            _take_under_key(connection, number)
        for path in ("?format=I-%7Bperiod%7D-%7Bnumber%7D&start=2", "/periods/25?last=4710",
                     "/refs/a?period=25", "/refs/b?period=26", "/refs/a/void?reason=late",
                     "/refs/draft/void?reason=gone", "/numbers/I-26-2/void?reason=by+number",
                     "/periods/25/close?last=4711", "/format?format=R-%7Bperiod%7D-%7Bnumber%7D",
                     "/refs/c?period=26&date=2026-01-05&fingerprint=9f2c"):
            assert connection.request("PUT", "/series/invoices" + path).status == 200, path
        _write_runs(connection)
        _write_replaced(node, connection)
    _import(node, "invoices", "d,I-24-5\ne,I-24-7\n")


def read(node, parts=("series", "runs", "replaced")):
    """Returns the node's contents. As a side effect, takes a number from the unnamed sequence.
    The data of early releases lacks some of the `parts`."""
    paths = ("", "/numbers?period=25", "/numbers?period=26", "/refs/draft", "/refs/I-26-2")
    with Connection(node.http_endpoint) as connection:
        return {"next": int(connection.post().text),
                "sequences": {sequence: connection.request("GET", _path(sequence)).text
                              for sequence in SEQUENCES},
                "keys": [_take_under_key(connection, number) for number in range(5)],
                **({"series": [connection.request("GET", "/series/invoices" + path).text
                               for path in paths]} if "series" in parts else {}),
                **({"runs": _read_runs(connection)} if "runs" in parts else {}),
                **({"replaced": _read_replaced(connection)} if "replaced" in parts else {})}


# --- Recording ------------------------------------------------------------------------------------

def _record(program, directory):
    """Writes data with three nodes: one is stopped, one is killed, and one is recovered."""
    expected = {}
    for name in ("stopped", "killed", "recovered"):
        cluster = Cluster("--idempotency-age", "3650d")
        node = cluster.add(1, "--db-size", 10, directory=directory / name)
        node.program = program
        node.start()
        write(node)
        if name == "recovered":
            node.stop()
            ticketd("recover", "--yes", "--forward", FORWARD, "--path", node.directory,
                    program=program)
            node.rejoin()
        expected[name] = read(node)
        if name == "killed":
            node.kill()
        else:
            node.stop()
        cluster.destroy()
    return expected


def main(program, name):
    with tempfile.TemporaryDirectory() as directory:
        expected = _record(Path(program).resolve(), Path(directory))
        (Path(directory) / "expected.json").write_text(json.dumps(expected), encoding="utf-8")
        folder = FOLDER / name
        folder.mkdir(parents=True)
        with tarfile.open(folder / "data.tar.xz", "w:xz") as archive:
            for path in sorted(Path(directory).iterdir()):
                archive.add(path, path.name)


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2])
