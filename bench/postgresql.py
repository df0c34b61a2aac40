"""A single PostgreSQL that issues numbers without gaps, from a counter row."""

import argparse
import contextlib
import math
import os
import pwd
import re
import secrets
import shutil
import subprocess
import time
from pathlib import Path
from typing import Any, Iterator, NamedTuple

from records import SERIES
from servers import HOST, Failed, Server, free_ports

RANDOM_UUID = "gen_random_uuid()"
# PostgreSQL 15 has no UUIDv7. This is the statement's time in microseconds, then the row's number.
ASCENDING_UUID = """encode(
    (SELECT timestamptz_send(statement_timestamp())) || int8send(n), 'hex')::uuid"""
# One prepared statement is the whole transaction, so the row is never locked during a round trip.
# A known reference violates the primary key, which also rolls back the counter.
TAKE = """
    WITH next AS (UPDATE counters SET last = last + 1 WHERE series = 1 RETURNING last)
    INSERT INTO refs SELECT 1, {uuid}, last FROM next RETURNING number"""
# Counting the references first makes them before the counter row is locked.
TAKE_MANY = """
    WITH given AS (SELECT n, {uuid} AS reference FROM generate_series(1, {count}) n),
         next AS (UPDATE counters SET last = last + (SELECT count(*) FROM given)
                  WHERE series = 1 RETURNING last - {count} AS previous)
    INSERT INTO refs SELECT 1, reference, previous + n FROM next, given RETURNING number"""
# The table has only the index that finds a reference, and stores UUIDs in 16 bytes.
#
# The procedure unlocks the counter row before the flush, so that clients share flushes. Its second
# transaction must write to the log: the commit of an empty one would not wait for the disk.
SCHEMA = f"""
    CREATE TABLE counters (series int PRIMARY KEY, last bigint NOT NULL);
    CREATE TABLE refs (series int, reference uuid, number bigint NOT NULL);
    INSERT INTO counters VALUES (1, {{count}});
    INSERT INTO refs SELECT 1, {{uuid}}, n FROM generate_series(1, {{count}}) n;
    ALTER TABLE refs ADD PRIMARY KEY (series, reference);
    VACUUM ANALYZE counters, refs;
    CREATE OR REPLACE PROCEDURE take(given uuid, INOUT taken bigint) LANGUAGE plpgsql AS $$
    BEGIN
        SET LOCAL synchronous_commit = off;
        {TAKE.format(uuid="given")} INTO taken;
        COMMIT;
        PERFORM pg_logical_emit_message(true, '', '');
    END $$;
"""


class Statement(NamedTuple):
    """A way to take numbers."""

    sql: str
    # The numbers of clients to try.
    clients: tuple[int, ...]
    numbers: int = 1


SINGLE = Statement(TAKE.format(uuid=RANDOM_UUID), (1, 2, 4, 64))
PROCEDURE = Statement(f"CALL take({RANDOM_UUID}, NULL)", (1, 2, 4, 8, 16, 64))


def batch_of(count: int, ascending: bool) -> Statement:
    uuid = ASCENDING_UUID if ascending else RANDOM_UUID
    return Statement(TAKE_MANY.format(uuid=uuid, count=count), (1, 2, 4), count)


def programs() -> Path | None:
    """Returns the directory of the server's programs. Debian keeps them out of PATH."""
    found = sorted(Path("/usr/lib/postgresql").glob("*/bin/initdb"),
                   key=lambda path: float(path.parts[-3]))
    if found:
        return found[-1].parent
    initdb = shutil.which("initdb")
    return Path(initdb).resolve().parent if initdb else None


class PostgreSQL(Server):
    """Flushes each commit, as it does by default. The client is pgbench."""

    label = "PostgreSQL, 1 node"
    protocol = "SQL"
    package = "postgresql"

    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        self.programs = programs() or Path()
        [self.port] = free_ports(1)
        self.password = secrets.token_hex()
        self.environment = {"PATH": os.defpath, "PGHOST": HOST, "PGPORT": str(self.port),
                            "PGUSER": "bench", "PGPASSWORD": self.password,
                            "PGDATABASE": "postgres"}
        # The options of subprocess for programs that use the data directory.
        self.as_owner: dict[str, Any] = {}

    @classmethod
    def missing(cls) -> str:
        directory = programs()
        return "" if directory and (directory / "pgbench").exists() else f"package {cls.package}"

    def start(self) -> None:
        self.as_owner = {"pass_fds": [self._directory_fd], "cwd": "/"}
        password = self.directory / "password"
        password.write_text(self.password)
        if os.getuid() == 0:  # PostgreSQL refuses to run as root
            user = pwd.getpwnam("nobody")
            self.as_owner.update(user=user.pw_uid, group=user.pw_gid, extra_groups=[])
            for path in (self.directory, password):
                os.chown(path, user.pw_uid, user.pw_gid)
        # With SCRAM, pgbench would spend much of a short run on connecting.
        self._run("initdb", "--pgdata", self.inside("primary"), "--username", "bench", "--auth",
                  "md5", "--pwfile", self.inside("password"), "--no-locale", "--no-sync",
                  **self.as_owner)
        self.serve("primary", self.port)

    def inside(self, name: str) -> str:
        """Returns the server's path for a file in our directory. Its user may lack access to the
        directory's parents, so it inherits a descriptor."""
        return f"/proc/self/fd/{self._directory_fd}/{name}"

    def serve(self, label: str, port: int, *settings: str) -> None:
        """Starts a server on the data directory `label`."""
        options = [f"--{each}" for each in ("shared_buffers=512MB", "max_wal_size=8GB", *settings)]
        self.processes.start(label, [self.programs / "postgres", "-D", self.inside(label), "-h",
                                     HOST, "-p", port, "-k", "", *options],
                             env=self.environment, **self.as_owner)
        self.processes.wait_for_log(label, "ready to accept")

    def bench_options(self) -> list[Any]:
        raise Failed("`ticketd bench` cannot measure PostgreSQL")

    def _run(self, program: str, *arguments: Any, **options: Any) -> str:
        done = subprocess.run([self.programs / program, *map(str, arguments)], env=self.environment,
                              capture_output=True, text=True, check=False, **options)
        if done.returncode != 0:
            raise Failed(f"{program} failed: {done.stderr.strip()}")
        return str(done.stdout)

    def query(self, sql: str) -> list[str]:
        """Runs statements on one connection, and returns their rows."""
        return self._run("psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align", "--set",
                         "ON_ERROR_STOP=1", input=sql).splitlines()

    @contextlib.contextmanager
    def filled(self, count: int, ascending: bool = False) -> Iterator[None]:
        """Creates the tables for take(), with `count` references. Drops them after the `with`
        block, so that no vacuum disturbs the next measurement."""
        self.query(SCHEMA.format(count=count, uuid=ASCENDING_UUID if ascending else RANDOM_UUID))
        yield
        self.query("DROP TABLE counters, refs")

    def batches_at_its_best(self, size: int, ascending: bool, given: argparse.Namespace) -> Any:
        """Finds the best number of clients, and then takes as many numbers as ticketd does."""
        statement = batch_of(size, ascending)
        with self.filled(given.filled, ascending):
            trials = [self.take(statement, clients, given.seconds / 2)
                      for clients in statement.clients]
        best = max(trials, key=lambda found: float(found["operations_per_second"]))
        with self.filled(given.filled, ascending):
            return self._take_until_idle(statement, best["clients"], given.cycle * SERIES.cycle)

    def _take_until_idle(self, statement: Statement, clients: int, count: int) -> Any:
        """Takes `count` numbers between two checkpoints. The second one counts, like a merge."""
        self.query("CHECKPOINT")
        each = math.ceil(count / statement.numbers / clients)
        found = self._pgbench(statement, clients, "--transactions", each)
        numbers, rate = each * clients * statement.numbers, found["operations_per_second"]
        begun = time.monotonic()
        self.query("CHECKPOINT")
        return {**found, "rate_under_load": rate,
                "operations_per_second": numbers / (numbers / rate + time.monotonic() - begun)}

    def take(self, statement: Statement, clients: int, seconds: float) -> Any:
        """Returns the results as in the JSON of `ticketd bench`. pgbench takes only whole seconds,
        so a shorter run has a few transactions instead."""
        limit = ["--time", round(seconds)] if seconds >= 1 else ["--transactions", 2]
        return self._pgbench(statement, clients, *limit)

    def _pgbench(self, statement: Statement, clients: int, *limit: Any) -> Any:
        said = self._run("pgbench", "--no-vacuum", "--protocol", "prepared", "--client", clients,
                         *limit, "--file", "-", "--log", input=statement.sql, cwd=self.directory)
        [log] = self.directory.glob("pgbench_log.*")
        latencies_us = sorted(int(line.split()[2]) for line in log.read_text().splitlines())
        log.unlink()
        if not (rate := re.search(r"^tps = ([\d.]+)", said, re.MULTILINE)) or not latencies_us:
            raise Failed("pgbench finished no transaction: raise --seconds")
        return {"operations_per_second": float(rate[1]) * statement.numbers, "failures": {},
                "clients": clients,
                "latency_us": {"p99": latencies_us[len(latencies_us) * 99 // 100]}}
