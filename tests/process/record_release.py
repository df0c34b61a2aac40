#!/usr/bin/python3
"""Records the data that a release writes, in released/NAME/. See README.md.

Usage: tests/process/record_release.py PROGRAM NAME
"""

import contextlib
import json
import shutil
import sys
import tarfile
import tempfile
from pathlib import Path

import releases
from support import release_data
from support.harness import Cluster, wait_until
from support.http_client import Connection
from support.node import ticketd
from support.series_takes import put
from support.shim import Clock

# Members remember each other's addresses. No test listens at these, so none is disturbed.
HOST, PORT_BEFORE_THE_FIRST = "127.0.0.99", 9900


@contextlib.contextmanager
def archive(name, kind):
    """Yields a directory, and a dictionary for the expected contents. Packs both at the end."""
    with tempfile.TemporaryDirectory() as temporary:
        directory, expected = Path(temporary).resolve(), {}
        yield directory, expected
        (directory / "expected.json").write_text(json.dumps(expected), encoding="utf-8")
        (releases.FOLDER / name).mkdir(exist_ok=True)
        with tarfile.open(releases.FOLDER / name / f"{kind}.tar.xz", "w:xz", preset=8) as packed:
            for path in sorted(directory.iterdir()):
                packed.add(path, path.name)


def add_node(cluster, node_id, program, directory):
    node = cluster.add(node_id, *release_data.OPTIONS, directory=directory, host=HOST, redis=True,
                       zookeeper=True)
    node.program, node.raft_port = program, PORT_BEFORE_THE_FIRST + node_id
    return node


def record_single_nodes(program, directory, expected):
    """One node is stopped, one is killed, and one is recovered."""
    for name in ("stopped", "killed", "recovered"):
        cluster = Cluster("--db-size", 10, "--request-timeout", "15s")
        node = add_node(cluster, 1, program, directory / name).start()
        release_data.write(node)
        if name == "recovered":
            node.stop()
            ticketd("recover", "--yes", "--forward", 1000, "--path", node.directory,
                    program=program)
            node.rejoin()
        expected[name] = release_data.read(node)
        if name == "killed":
            node.kill()
        else:
            node.stop()
        cluster.destroy()


def record_cluster(program, directory, expected):
    """Stops three nodes whose logs differ, as README.md describes, and makes a backup."""
    # With this size, all writes fit into half a journal.
    cluster = Cluster("--db-size", 64, "--election-timeout", 3000)
    leader, unapplied, behind = (add_node(cluster, node_id, program, directory / f"node{node_id}")
                                 for node_id in (1, 2, 3))
    # A node makes no checkpoint while its clock stands still.
    clocks = [Clock(node, speed=1) for node in (unapplied, behind)]
    leader.start()
    for node in (unapplied, behind):
        node.join(leader)
    cluster.wait_equal()
    for clock in clocks:
        clock.stop()

    release_data.write(leader)
    cluster.wait_equal()
    behind.kill()
    expected["session"] = release_data.write_tree(leader)
    with release_data.zookeeper(leader, expected["session"]) as client:
        expected["tree"] = release_data.read_tree(client)
    expected["contents"] = release_data.read(leader)
    back_up(leader, directory / "backup")
    cluster.wait_equal()
    unapplied.kill()

    committed = leader.status()["last_index"]
    with Connection(leader.http_endpoint) as connection:
        connection.send(b"POST /seq/unconfirmed HTTP/1.1\r\nHost: test\r\n\r\n")
        wait_until(lambda: leader.status()["last_index"] > committed, "an uncommitted entry")
        assert leader.stop() == 0
    for clock in clocks:
        shutil.rmtree(clock.directory)
    cluster.destroy()


def back_up(node, file):
    answer = node.ticketd("backup", file, program=node.program)
    assert answer.code == 0, answer


def record_users(program, directory, expected):
    """Two users and a stranger send the same idempotency key."""
    cluster = Cluster("--db-size", 10)
    node = add_node(cluster, 1, program, directory / "node")
    users = release_data.add_users(node, cluster.directory / "access")
    expected.update(release_data.take_as_each_user(node.start(), users))
    assert node.stop() == 0
    cluster.destroy()


def record_fence(program, directory, expected):
    """A learner that lacks the last invoice is recovered beside its voter, and meets it."""
    cluster = Cluster("--db-size", 10)
    replaced = add_node(cluster, 1, program, directory / "replaced").start()
    replacement = add_node(cluster, 2, program, directory / "replacement")
    replacement.join(replaced, "--learner")
    assert put(replaced, "bills").startswith("200 ")
    assert put(replaced, "bills/refs/known") == "200 1"
    cluster.wait_equal()
    replacement.stop()
    assert put(replaced, "bills/refs/missing") == "200 2"
    expected["invoices"] = {"known": 1, "missing": 2}
    replaced.stop()
    answer = ticketd(*replacement.command_line("recover", "--yes", "--forward", "clock"),
                     program=program)
    assert answer.code == 0, answer
    for node in (replacement, replaced):
        node.rejoin()
    for node in (replacement, replaced):
        node.wait_line(" fenced: ")
    assert not cluster.close()


def main(program, name):
    for kind, record in (("data", record_single_nodes), ("cluster", record_cluster),
                         ("users", record_users), ("fenced", record_fence)):
        with archive(name, kind) as (directory, expected):
            record(Path(program).resolve(), directory, expected)


if __name__ == "__main__":
    if len(sys.argv) != 3:
        sys.exit(__doc__)
    main(sys.argv[1], sys.argv[2])
