"""A single PostgreSQL that issues numbers without gaps, from a counter row."""

import os
import pwd
import re
import secrets
import shutil
import subprocess
from pathlib import Path
from typing import Any

from servers import HOST, Failed, Server, free_ports

# The table has only the index that finds a reference, and stores UUIDs in 16 bytes.
SCHEMA = """
    CREATE TABLE counters (series int PRIMARY KEY, last bigint NOT NULL);
    CREATE TABLE refs (series int, reference uuid, number bigint NOT NULL);
    INSERT INTO counters VALUES (1, {count});
    INSERT INTO refs SELECT 1, gen_random_uuid(), n FROM generate_series(1, {count}) n;
    ALTER TABLE refs ADD PRIMARY KEY (series, reference);
    VACUUM ANALYZE;
"""
# One prepared statement is the whole transaction, so the row is never locked during a round trip.
# A known reference violates the primary key, which also rolls back the counter.
TAKE = """
    WITH next AS (UPDATE counters SET last = last + 1 WHERE series = 1 RETURNING last)
    INSERT INTO refs SELECT 1, gen_random_uuid(), last FROM next RETURNING number;
"""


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

    label = "PostgreSQL, 1 node, counter row"
    protocol = "SQL"
    package = "postgresql"

    def __init__(self, directory: Path) -> None:
        super().__init__(directory)
        self.programs = programs() or Path()
        [self.port] = free_ports(1)
        self.password = secrets.token_hex()

    @classmethod
    def missing(cls) -> str:
        directory = programs()
        return "" if directory and (directory / "pgbench").exists() else f"package {cls.package}"

    def start(self) -> None:
        # PostgreSQL refuses to run as root. Another user may lack access to the parents of our
        # directory, so the server inherits a descriptor for it.
        as_owner: dict[str, Any] = {"pass_fds": [self._directory_fd], "cwd": "/"}
        inside = f"/proc/self/fd/{self._directory_fd}"
        password = self.directory / "password"
        password.write_text(self.password)
        if os.getuid() == 0:
            user = pwd.getpwnam("nobody")
            as_owner.update(user=user.pw_uid, group=user.pw_gid, extra_groups=[])
            for path in (self.directory, password):
                os.chown(path, user.pw_uid, user.pw_gid)
        # With SCRAM, pgbench would spend much of a short run on connecting.
        self._run("initdb", "--pgdata", f"{inside}/data", "--username", "bench", "--auth", "md5",
                  "--pwfile", f"{inside}/password", "--no-locale", "--no-sync", **as_owner)
        self.processes.start("postgres", [
            self.programs / "postgres", "-D", f"{inside}/data", "-h", HOST, "-p", self.port,
            "-k", "", "-c", "shared_buffers=512MB"], **as_owner)
        self.processes.wait_for_log("postgres", "ready to accept connections")

    def bench_options(self) -> list[Any]:
        raise Failed("`ticketd bench` cannot measure PostgreSQL")

    def _run(self, program: str, *arguments: Any, **options: Any) -> str:
        environment = {"PATH": os.defpath, "PGHOST": HOST, "PGPORT": str(self.port),
                       "PGUSER": "bench", "PGPASSWORD": self.password, "PGDATABASE": "postgres"}
        done = subprocess.run([self.programs / program, *map(str, arguments)], env=environment,
                              capture_output=True, text=True, check=False, **options)
        if done.returncode != 0:
            raise Failed(f"{program} failed: {done.stderr.strip()}")
        return str(done.stdout)

    def fill(self, count: int) -> None:
        """Creates the tables, with `count` references. Call this once, before take()."""
        self._run("psql", "--no-psqlrc", "--set", "ON_ERROR_STOP=1",
                  input=SCHEMA.format(count=count))

    def take(self, clients: int, seconds: float) -> Any:
        """Returns the results as in the JSON of `ticketd bench`. pgbench takes only whole seconds,
        so a shorter run has a few transactions instead."""
        limit = ["--time", round(seconds)] if seconds >= 1 else ["--transactions", 2]
        said = self._run("pgbench", "--no-vacuum", "--protocol", "prepared", "--client", clients,
                         *limit, "--file", "-", "--log", input=TAKE, cwd=self.directory)
        [log] = self.directory.glob("pgbench_log.*")
        latencies_us = sorted(int(line.split()[2]) for line in log.read_text().splitlines())
        log.unlink()
        if not (rate := re.search(r"^tps = ([\d.]+)", said, re.MULTILINE)) or not latencies_us:
            raise Failed(f"pgbench finished no transaction in {seconds:g} s: raise --seconds")
        return {"operations_per_second": float(rate[1]), "failures": {},
                "latency_us": {"p99": latencies_us[len(latencies_us) * 99 // 100]}}
