"""Databases as a source of ids: PostgreSQL's `nextval` and Redis's `INCR`, with the safest
replica that each offers."""

import importlib.util
import select
import socket
import time
from typing import Any

from other_servers import DurableRedis
from postgresql import PostgreSQL, Statement
from servers import HOST, Failed, free_ports, wait_until


class Replicated:  # pylint: disable=too-few-public-methods
    """The part of a server that has one replica."""

    replica_port = 0

    def route_to(self, port: int) -> int:
        """Returns the port through which the replica reaches the primary's port. A trial replaces
        this method, to put a relay in between."""
        return port


class NextVal(PostgreSQL):
    """A sequence with the default settings. Each call is a transaction of its own."""

    label = "PostgreSQL, nextval, 1 node"
    sql = "SELECT nextval('ids')"

    def start(self) -> None:
        super().start()
        self.query("CREATE SEQUENCE ids")

    def measure(self, clients: int, seconds: float) -> Any:
        return self.take(Statement(self.sql, (clients,)), clients, seconds)


class ReplicatedNextVal(NextVal, Replicated):
    """A commit that has written to the log waits until the standby has flushed it."""

    label = "PostgreSQL, nextval, synchronous standby"

    @classmethod
    def missing(cls) -> str:
        return super().missing() or (
            "" if importlib.util.find_spec("psycopg2") else "package python3-psycopg2")

    def start(self) -> None:
        super().start()
        [self.replica_port] = free_ports(1)
        self._run("pg_basebackup", "--pgdata", self.inside("standby"), "--write-recovery-conf",
                  "--checkpoint=fast", "--no-sync", **self.as_owner)
        self.serve("standby", self.replica_port,
                   f"primary_conninfo=port={self.route_to(self.port)}")
        self.query("ALTER SYSTEM SET synchronous_standby_names = '*'; SELECT pg_reload_conf()")
        wait_until(lambda: self.query("SELECT sync_state FROM pg_stat_replication") == ["sync"],
                   "a synchronous standby")


class WritingNextVal(ReplicatedNextVal):
    """Each call also writes an empty message to the log, so its commit waits for the standby."""

    label = "PostgreSQL, nextval and a write, synchronous standby"
    sql = "SELECT nextval('ids'), pg_logical_emit_message(true, '', '')"


class ReplicatedRedis(DurableRedis, Replicated):
    """Both servers flush each write. The primary refuses writes once the replica has been silent
    for more than a second, which is the shortest limit."""

    label = "redis-server, INCR, replica"

    def start(self) -> None:
        self.port, self.replica_port = free_ports(2)
        self.serve("primary", "--port", self.port, "--min-replicas-to-write", 1,
                   "--min-replicas-max-lag", 1, "--repl-diskless-sync-delay", 0)
        self.serve("replica", "--port", self.replica_port,
                   "--replicaof", HOST, self.route_to(self.port))
        self.processes.wait_for_log("replica", "Background AOF rewrite finished successfully")
        wait_until(self._is_replicating, "the replica of redis-server")

    def _is_replicating(self) -> bool:
        with socket.create_connection((HOST, self.port)) as link, link.makefile("rb") as replies:
            link.sendall(b"SET ready 1\r\nWAIT 1 100\r\n")
            return [replies.readline(), replies.readline()] == [b"+OK\r\n", b":1\r\n"]


class WaitingRedis(ReplicatedRedis):
    """Clients send WAIT with each INCR, and use the id only if the replica has received it."""

    label = "redis-server, INCR and WAIT, replica"
    REQUEST = b"INCR k\r\nWAIT 1 1000\r\n"

    @staticmethod
    def id_in(replies: bytes) -> int:
        """Returns the id in the two replies to REQUEST. Raises Failed unless it is confirmed."""
        if not (replies.startswith(b":") and replies.endswith(b"\r\n:1\r\n")):
            raise Failed(f"INCR and WAIT got the replies {replies!r}")
        return int(replies[1:replies.index(b"\r")])

    def measure(self, clients: int, seconds: float) -> Any:
        """Returns the results as in the JSON of `ticketd bench`, which cannot alternate between
        two commands."""
        sockets = [socket.create_connection((HOST, self.port)) for _ in range(clients)]
        try:
            latencies_s = sorted(self._load({each.fileno(): each for each in sockets}, seconds))
        finally:
            for each in sockets:
                each.close()
        if not latencies_s:
            raise Failed("no WAIT finished: raise --seconds")
        return {"operations_per_second": len(latencies_s) / seconds, "failures": {},
                "latency_us": {"p99": 1e6 * latencies_s[len(latencies_s) * 99 // 100]}}

    def _load(self, sockets: dict[int, socket.socket], seconds: float) -> list[float]:
        """Keeps one request open on each socket. Returns the latencies."""
        latencies_s = []
        begun = now = time.monotonic()
        sent, replies = dict.fromkeys(sockets, begun), dict.fromkeys(sockets, b"")
        with select.epoll() as poll:
            for each in sockets.values():
                poll.register(each, select.EPOLLIN)
                each.sendall(self.REQUEST)
            while now < begun + seconds:
                for ready, _ in poll.poll(seconds):
                    data = sockets[ready].recv(256)
                    replies[ready] += data
                    if not data or replies[ready].count(b"\n") == 2:
                        self.id_in(replies[ready])
                        now = time.monotonic()
                        latencies_s.append(now - sent[ready])
                        sent[ready], replies[ready] = now, b""
                        sockets[ready].sendall(self.REQUEST)
                now = time.monotonic()
        return latencies_s
