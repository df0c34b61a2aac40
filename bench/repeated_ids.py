"""Counts the ids that a server issues twice. Under load, the primary's link to its replicas fails.
Then the primary is killed, and a replica is promoted."""

import concurrent.futures
import contextlib
import http.client
import importlib
import signal
import socket
import sys
import threading
from pathlib import Path
from types import SimpleNamespace
from typing import Any, Callable, ContextManager, Iterator, NamedTuple

from databases import ReplicatedNextVal, ReplicatedRedis, WaitingRedis
from servers import HOST, Failed, Server, Ticketd, free_ports, wait_until

sys.path.append(str(Path(__file__).resolve().parents[1] / "tests/process"))
CutLinks = importlib.import_module("support.cut_links").CutLinks
SlowLink = importlib.import_module("support.slow_link").SlowLink

CLIENTS = 16
IDS_BEFORE_CUT = 1000
# After the cut, each client asks for this many ids, and the primary lives for at most this long.
IDS_OF_EACH, CUT_S = 100, 2

# Returns an id, or raises Failed or OSError if the server did not report a success.
Take = Callable[[], int]


class Trial(contextlib.ExitStack):
    """A running server whose replication goes through relays. Leaving its `with` block stops it."""

    def start(self, peer: Any, directory: Path) -> None:
        raise NotImplementedError

    def client(self) -> ContextManager[Take]:
        """Connects to the current primary."""
        raise NotImplementedError

    def cut(self) -> None:
        """Stops all data between the primary and its replicas. Connections stay open."""
        raise NotImplementedError

    def kill(self) -> None:
        raise NotImplementedError

    def promote(self) -> None:
        """Returns when a replica has become the primary."""
        raise NotImplementedError


class TicketdTrial(Trial):
    """Three nodes. The two followers elect a leader by themselves."""

    server: Ticketd
    links: Any
    # The nodes, as CutLinks knows them.
    nodes: list[SimpleNamespace]
    leader = 0

    def start(self, peer: type[Ticketd], directory: Path) -> None:
        self.links, self.nodes = self.enter_context(CutLinks()), []
        self.server = peer(directory)
        self.server.relay = self._relay
        self.enter_context(self.server)
        for node, (_, process) in zip(self.nodes, self.server.processes.started):
            node.process = process
        self.leader = self.server.leader()

    def _relay(self, port: int) -> list[str]:
        self.nodes.append(node := SimpleNamespace(raft_port=port, options=[]))
        self.links.add(node)
        return list(node.options)

    @contextlib.contextmanager
    def client(self) -> Iterator[Take]:
        def take() -> int:
            try:
                connection.request("POST", "/")
                response = connection.getresponse()
                body = response.read()
            except http.client.HTTPException as error:
                raise Failed(repr(error)) from error
            if response.status != 200:
                raise Failed(f"ticketd answered {response.status}: {body!r}")
            return int(body)
        address = self.server.http[self.leader]
        with contextlib.closing(http.client.HTTPConnection(address)) as connection:
            yield take

    def cut(self) -> None:
        self.links.cut_off(self.nodes[self.leader])

    def kill(self) -> None:
        self.server.kill(self.leader)

    def promote(self) -> None:
        survivors = [place for place in range(self.server.size) if place != self.leader]
        [self.leader] = wait_until(
            lambda: [place for place in survivors
                     if self.server.status(place)["leader"] == place + 1][:1], "a new leader")


class DatabaseTrial(Trial):
    """A primary and a replica, with one relay between them."""

    server: Any
    # The port of the current primary.
    port = 0
    is_cut = False

    def start(self, peer: Any, directory: Path) -> None:
        self.server = peer(directory)
        self.server.route_to = self._relay
        self.enter_context(self.server)
        self.port = self.server.port

    def _relay(self, port: int) -> int:
        [relay] = free_ports(1)
        self.enter_context(SlowLink((HOST, relay), (HOST, port), None, lambda _: self.is_cut))
        return relay

    def cut(self) -> None:
        self.is_cut = True


class PostgreSQLTrial(DatabaseTrial):
    """The clients use psycopg2, and never cancel a statement."""

    @contextlib.contextmanager
    def client(self) -> Iterator[Take]:
        def take() -> int:
            try:
                cursor.execute(self.server.sql)
            except psycopg2.Error as error:
                raise Failed(str(error)) from error
            return int(cursor.fetchone()[0])
        psycopg2 = importlib.import_module("psycopg2")
        with contextlib.closing(psycopg2.connect(
                host=HOST, port=self.port, user="bench", password=self.server.password,
                dbname="postgres")) as connection:
            connection.autocommit = True  # so execute() returns only after the commit
            cursor = connection.cursor()
            yield take

    def kill(self) -> None:
        # This ends all processes of the server as a crash does, but frees their shared memory.
        self.server.processes.kill("primary", signal.SIGQUIT)

    def promote(self) -> None:
        self.port = self.server.replica_port
        self.server.environment["PGPORT"] = str(self.port)
        if self.server.query("SELECT pg_promote()") != ["t"]:
            raise Failed("the standby was not promoted")


class RedisTrial(DatabaseTrial):
    """Clients of the promoted replica send no WAIT, because it has no replica of its own."""

    @contextlib.contextmanager
    def client(self) -> Iterator[Take]:
        def take() -> int:
            link.sendall(b"INCR k\r\n")
            if not (reply := replies.readline()).startswith(b":"):
                raise Failed(f"INCR got the reply {reply!r}")
            return int(reply[1:])

        def take_and_wait() -> int:
            link.sendall(WaitingRedis.REQUEST)
            return WaitingRedis.id_in(replies.readline() + replies.readline())
        waits = isinstance(self.server, WaitingRedis) and self.port == self.server.port
        with socket.create_connection((HOST, self.port)) as link, link.makefile("rb") as replies:
            yield take_and_wait if waits else take

    def kill(self) -> None:
        self.server.processes.kill("primary")

    def promote(self) -> None:
        self.port = self.server.replica_port
        with socket.create_connection((HOST, self.port)) as link:
            link.sendall(b"REPLICAOF NO ONE\r\n")
            self.server.processes.wait_for_log("replica", "MASTER MODE enabled")


class Count(NamedTuple):
    # The ids that clients asked for after the cut, and got.
    after_cut: int
    repeated: int


def trial_of(peer: type[Server]) -> type[Trial] | None:
    """Returns None if the server has no replica to promote."""
    kinds = ((Ticketd, TicketdTrial), (ReplicatedNextVal, PostgreSQLTrial),
             (ReplicatedRedis, RedisTrial))
    return next((trial for kind, trial in kinds if issubclass(peer, kind)), None)


def take_until_killed(trial: Trial) -> tuple[list[int], list[int]]:
    """Returns the ids that the old primary issued for requests before the cut, and after it."""
    before: list[int] = []
    after: list[int] = []
    is_cut = threading.Event()

    def run(take: Take) -> None:
        try:
            while not is_cut.is_set():
                before.append(take())
            for _ in range(IDS_OF_EACH):
                after.append(take())
        except (Failed, OSError):
            if not is_cut.is_set():
                raise

    with contextlib.ExitStack() as stack:
        takes = [stack.enter_context(trial.client()) for _ in range(CLIENTS)]
        pool = stack.enter_context(concurrent.futures.ThreadPoolExecutor(CLIENTS))
        stack.callback(trial.kill)  # which also ends the calls that wait
        clients = [pool.submit(run, take) for take in takes]
        wait_until(lambda: len(before) >= IDS_BEFORE_CUT or any(each.done() for each in clients),
                   f"{IDS_BEFORE_CUT} ids")
        trial.cut()
        is_cut.set()
        concurrent.futures.wait(clients, CUT_S)
    for each in clients:
        each.result()
    return before, after


def count(kind: type[Trial], peer: type[Server], directory: Path) -> Count:
    """Runs one trial. The new primary issues ids until it has passed the highest old one."""
    with kind() as trial:
        trial.start(peer, directory)
        before, after = take_until_killed(trial)
        trial.promote()
        ids = before + after
        highest = max(ids)
        with trial.client() as take:
            ids.append(take())
            while ids[-1] <= highest:
                ids.append(take())
    return Count(len(after), len(ids) - len(set(ids)))
