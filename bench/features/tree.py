"""The rows for ZooKeeper's protocol."""

import random
from typing import Any, Sequence

from features.clients import Mode, Op, Tree, endpoint, expect, tree_requests, tree_wire
from features.rows import CALLS, COMMAND, Job, Stage
from features.run import Run, random_id
from servers import wait_until

WATCHES = "ticketd_tree_watches"
LISTING_CLIENTS, LEAVING_CLIENTS = 500, 10
# The parts of one multi, and the paths of one setWatches.
PARTS = 2000
# After an election, the remaining nodes of a closed session may stay until its timeout.
END_TIMEOUT_S = 180
DATA = b"10.0.0.7:8080"


def child(parent: str, index: int) -> str:
    return f"/{parent}/task-{random_id(index)[:18]}"


def any_child(run: Run) -> str:
    return child("queue", random.randrange(run.size))


def in_parts(items: Sequence[Any]) -> list[Sequence[Any]]:
    return [items[first:first + PARTS] for first in range(0, len(items), PARTS)]


def change_all(client: Tree, changes: Sequence[Any]) -> None:
    for part in in_parts(changes):
        results, = tree_requests.decode(Op.MULTI, client.ask(Op.MULTI(part)))
        expect([], [result for result in results if isinstance(result, str)], "errors of a multi")


def add_children(client: Tree, parent: str, indexes: range, mode: Any = Mode.PERSISTENT) -> None:
    if indexes.start == 0:
        client.ask(Op.CREATE(f"/{parent}"))
    change_all(client, [Op.CREATE(child(parent, index), DATA, mode=mode) for index in indexes])


STORED = Stage(20_000, "children",
               lambda run, indexes: add_children(run.connect(Tree), "queue", indexes))
STORED.requests("tree: get", Tree, lambda run, _: Op.GET_DATA(any_child(run)))
STORED.requests("tree: set", Tree, lambda run, _: Op.SET_DATA(any_child(run), DATA))
STORED.requests("tree: create and delete", Tree,
                lambda _, i: (Op.DELETE if i % 2 else Op.CREATE)("/queue/new"))
STORED.requests("tree: sequential create", Tree,
                lambda *_: Op.CREATE("/node-", mode=Mode.SEQUENTIAL))
STORED.requests("tree: sync", Tree, lambda *_: Op.SYNC("/queue"), at_follower=True)


def list_children(count: int) -> Job:
    def job(run: Run) -> None:
        clients = [run.connect(Tree) for _ in range(min(count, run.size))]
        with run.timed(run.size * len(clients)):
            for client in clients:
                client.send(Op.GET_CHILDREN("/queue", watch=True))
            expect({run.size}, {client.reply().i32() for client in clients}, "children")
    return job


STORED.row("tree: list a node", Tree.interface)(list_children(1))
STORED.row(f"tree: {LISTING_CLIENTS} clients list a node", Tree.interface)(
    list_children(LISTING_CLIENTS))


@STORED.row("tree: count descendants", Tree.interface, None)
def count_descendants(run: Run) -> None:
    client = run.connect(Tree)
    with run.timed(run.size * CALLS):
        replies = client.ask_all([Op.COUNT_DESCENDANTS("/queue")] * CALLS, pipeline=1)
    expect({run.size}, {reply.i32() for reply in replies}, "descendants")


@STORED.row("tree: copy-tree", COMMAND)
def copy_tree(run: Run) -> None:
    target = run.enter_context(type(run.cluster)(run.cluster.directory / run.name))
    run.programs += target.pids
    with run.timed():
        run.command("copy-tree", "--from", run.relayed(run.cluster.zookeeper), "--to",
                    target.zookeeper[0], "--subtree", "/queue", online=False)
    reader = Tree(target.zookeeper[0])
    run.callback(reader.close)
    expect(run.size, reader.ask(Op.COUNT_DESCENDANTS("/queue")).i32(), "copied nodes")


NEW = Stage(10_000, "requests")
NEW.pipeline("tree: pipeline of creates", Tree,
             lambda run, i: Op.CREATE(f"/{random_id(run.name, i)}", DATA))
NEW.pipeline("tree: pipeline of sequential creates", Tree,
             lambda run, _: Op.CREATE(f"/{run.name}-", mode=Mode.SEQUENTIAL))
NEW.pipeline("tree: pipeline of gets", Tree, lambda run, i: Op.GET_DATA(f"/{run.name}-{i}"),
             before=lambda run, i: Op.CREATE(f"/{run.name}-{i}", DATA))
NEW.pipeline("tree: pipeline of creates and lists", Tree,
             lambda run, i: (Op.GET_CHILDREN if i % 2 else Op.CREATE)(f"/{run.name}-{i // 2}"))


@NEW.row("tree: multi", Tree.interface, size=(10_000, "changes"))
def multi(run: Run) -> None:
    client = run.connect(Tree)
    client.ask(Op.CREATE(f"/{run.name}"))
    request = Op.MULTI([Op.CREATE(child(run.name, index), DATA) for index in range(run.size)])
    with run.timed():
        client.ask(request)
    expect(run.size, client.ask(Op.GET_CHILDREN(f"/{run.name}")).i32(), "children")


@NEW.row("tree: sessions begin and end", Tree.interface, size=(1000, "sessions"))
def sessions(run: Run) -> None:
    with run.timed(2 * run.size):
        clients = [run.connect(Tree) for _ in range(run.size)]
        for client in clients:
            client.send(Op.CLOSE())
        for client in clients:
            client.reply()


@NEW.row("tree: a session with ephemeral nodes ends", Tree.interface, size=(100_000, "nodes"))
def end_session(run: Run) -> None:
    owner, other = run.connect(Tree), run.connect(Tree)
    add_children(owner, run.name, range(run.size), Mode.EPHEMERAL)

    def children() -> int:
        return int(tree_requests.read_stat(other.ask(Op.EXISTS(f"/{run.name}"))).child_count)

    expect(run.size, children(), "children")
    with run.timed():
        owner.ask(Op.CLOSE())
        wait_until(lambda: children() == 0, "the nodes to disappear", END_TIMEOUT_S)


WATCHED = Stage(300_000, "watches")


def watch(client: Tree, parent: str, count: int) -> None:
    """Watches missing nodes, with the request that a client sends when it reconnects."""
    paths = [f"/{parent}/{index * 2654435761 % 2**32:x}" for index in range(count)]
    client.ask_all([Op.SET_WATCHES(0, exist_paths=part) for part in in_parts(paths)], pipeline=1)


def watchers(run: Run, count: int) -> list[Tree]:
    run.wait_for(WATCHES, 0)
    return [run.connect(Tree) for _ in range(count)]


@WATCHED.row("tree: set watches", Tree.interface)
def set_watches(run: Run) -> None:
    [client] = watchers(run, 1)
    with run.timed():
        watch(client, run.name, run.size)
    expect(run.size, run.metric(WATCHES), "watches")


def report(word: str) -> Job:
    def job(run: Run) -> None:
        [client] = watchers(run, 1)
        watch(client, run.name, run.size)
        with run.timed():
            text = tree_wire.four_letter_word(endpoint(client.address), word)
        expect(run.size, text.count(run.name), "paths")
    return job


WATCHED.row("tree: wchp", Tree.interface)(report("wchp"))
WATCHED.row("tree: wchc", Tree.interface)(report("wchc"))


@WATCHED.row(f"tree: {LEAVING_CLIENTS} clients with watches leave", Tree.interface,
             size=(100_000, "watches of each"))
def leave(run: Run) -> None:
    clients = watchers(run, LEAVING_CLIENTS)
    for index, client in enumerate(clients):
        watch(client, f"{run.name}/{index}", run.size)
    expect(run.size * len(clients), run.metric(WATCHES), "watches")
    with run.timed(run.size * len(clients)):
        for client in clients:
            client.close()
        run.wait_for(WATCHES, 0)


@WATCHED.row("tree: one change fires the watches of many", Tree.interface, size=(2000, "clients"))
def fire_for_many(run: Run) -> None:
    writer, *clients = watchers(run, 1 + run.size)
    writer.ask(Op.CREATE(f"/{run.name}"))
    for client in clients:
        client.ask(Op.GET_DATA(f"/{run.name}", watch=True))
    with run.timed():
        writer.ask(Op.SET_DATA(f"/{run.name}", DATA))
        events = {tree_requests.read_event(client.reply()) for client in clients}
    expect({("DataChanged", f"/{run.name}")}, events, "events")


@WATCHED.row("tree: many changes fire a recursive watch", Tree.interface, size=(20_000, "changes"))
def fire_many(run: Run) -> None:
    writer, client = watchers(run, 2)
    client.ask(Op.ADD_WATCH(f"/{run.name}", tree_requests.WatchMode.RECURSIVE))
    with run.timed():
        add_children(writer, run.name, range(run.size))
        paths = {tree_requests.read_event(client.reply()).path for _ in range(1 + run.size)}
    expect(1 + run.size, len(paths), "events")


STAGES = [STORED, NEW, WATCHED]
