"""The rows for the work of an operator."""

import signal

from features.clients import Http, Tree, expect
from features.rows import COMMAND, Stage
from features.run import Run
from features.sequences import add_sequences
from features.series import (add_documents, add_tenants, documents, list_of_tenants, number, take,
                             tenant)
from features.tree import add_children


def add_records(run: Run, indexes: range) -> None:
    add_sequences(run, indexes)
    add_documents(run, indexes)
    add_children(run.connect(Tree), "queue", indexes)


STORED = Stage(50_000, "records of 3 kinds", add_records)
STORED.command("status", lambda *_: "status", "leader")
STORED.page("metrics", "/metrics", "ticketd_term")
STORED.requests("status", Http, lambda *_: "GET /status")
STORED.requests("health check", Http, lambda *_: "GET /readyz")


@STORED.row("backup", COMMAND)
def backup(run: Run) -> None:
    file = run.cluster.directory / run.name
    with run.timed():
        run.command("backup", file)
    run.command("backup", "--verify", file, online=False)


@STORED.row("verify", COMMAND)
def verify(run: Run) -> None:
    follower = (run.leader + 1) % run.cluster.size
    run.cluster.processes.kill(f"node{follower + 1}", signal.SIGTERM)
    run.callback(run.cluster.restart, follower)
    with run.timed():
        run.command("verify", "--path", run.cluster.directory / f"node{follower + 1}", online=False)


def recover(run: Run) -> None:
    run.settle()
    run.cluster.recover()
    run.leader = run.cluster.leader()


RECOVERED = Stage(50_000, "documents")


@RECOVERED.row("series: resume, half of it lost", COMMAND)
def resume(run: Run) -> None:
    run.command("series", "resume", "--all", "--yes")
    add_documents(run, range(run.size // 2), run.name)
    recover(run)
    file = run.file(documents(run.name, run.size))
    with run.timed():
        run.command("series", "resume", run.name, file, "--yes")
    expect(number(run.size), run.connect(Http).ask(take(run, -1, run.name)), "the next number")


TENANTS = Stage(1000, "series", add_tenants)


@TENANTS.row("series: resume --all", COMMAND)
def resume_all(run: Run) -> None:
    recover(run)
    file = list_of_tenants(run)
    with run.timed():
        run.command("series", "resume", "--all", file, "--yes")
    expect(False, "paused" in run.connect(Http).ask(f"GET /series/{tenant(0)}"), "paused")


STAGES = [STORED, RECOVERED, TENANTS]
