"""Two PostgreSQL servers under Patroni, which elects their primary through ticketd."""

# pylint: disable=import-error  # tests/process is in PYTHONPATH
import contextlib
import json
import os
import shutil
import signal
import subprocess
import tempfile
import time
from pathlib import Path

import psycopg2

from ensemble import running
from support import isolation
from support.pace import wait_until

# TTL_S is Patroni's session timeout. A primary demotes itself if it cannot reach ticketd for
# RETRY_S seconds.
TTL_S, RETRY_S = 20, 15
LEADS = r"no action\. I am \(\w+\), the leader with the lock"
FOLLOWS = r"no action\. I am \(\w+\), a secondary, and following a leader"
# Run as the user "nobody", because PostgreSQL refuses to run as root. Switching users clears the
# parent-death signal, so --pdeathsig restores it.
AS_USER = ("setpriv", "--reuid=nobody", "--regid=nogroup", "--clear-groups", "--pdeathsig=KILL",
           "--") if os.getuid() == 0 else ()


class Database:
    """A PostgreSQL server and its Patroni. Both run until `stack` is closed."""

    def __init__(self, name, directory, zookeeper, stack):
        self.port = isolation.free_port()
        self.data, self.settings = directory / name, directory / f"{name}.yml"
        address, api = f"127.0.0.1:{self.port}", f"127.0.0.1:{isolation.free_port()}"
        self.settings.write_text(json.dumps({
            "scope": "shop", "name": name, "zookeeper": zookeeper,
            "restapi": {"listen": api, "connect_address": api},
            "watchdog": {"mode": "off"},
            "bootstrap": {"dcs": {"ttl": TTL_S, "retry_timeout": RETRY_S, "loop_wait": 2},
                          "initdb": ["no-sync", {"auth": "trust"}, {"locale": "C"}]},
            "postgresql": {
                "listen": address, "connect_address": address, "data_dir": str(self.data),
                "bin_dir": str(max(Path("/usr/lib/postgresql").glob("*/bin"))),
                "pgpass": str(directory / f"{name}.pgpass"),
                "authentication": {"superuser": {"username": "postgres"},
                                   "replication": {"username": "replicator"}},
                "basebackup": ["no-sync", {"checkpoint": "fast"}],
                "parameters": {"unix_socket_directories": "", "fsync": "off"}}}), "utf-8")
        self.settings.chmod(0o644)
        stack.callback(self.stop_postgresql)
        self.patroni = stack.enter_context(running(
            "/usr/bin/patroni", self.settings, under=AS_USER, cwd=directory,
            env={"HOME": str(directory)}))

    def stop_postgresql(self):
        """Stops the server immediately. SIGKILL would leak its shared memory."""
        pid_file = self.data / "postmaster.pid"
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            os.kill(abs(int(pid_file.read_text("utf-8").split()[0])), signal.SIGQUIT)
            wait_until(lambda: not pid_file.exists(), "PostgreSQL to stop")

    def query(self, statement):
        with contextlib.closing(psycopg2.connect(host="127.0.0.1", port=self.port,
                                                 user="postgres")) as connection:
            connection.autocommit = True
            cursor = connection.cursor()
            cursor.execute(statement)
            return cursor.fetchall() if cursor.description else None

    def roles(self):
        """Returns the role of each member, as `patronictl list` shows it."""
        table = subprocess.run(["/usr/bin/patronictl", "-c", self.settings, "list", "-f", "json"],
                               check=True, stdout=subprocess.PIPE).stdout
        return {member["Member"]: member["Role"] for member in json.loads(table)}


def check(ensemble):
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ticketd-test-")))
        if AS_USER:
            shutil.chown(directory, "nobody")
        zookeeper = {"hosts": ensemble.addresses}
        if ensemble.certificate:
            authority = shutil.copy(ensemble.certificate.file, directory)
            os.chmod(authority, 0o644)
            zookeeper.update(use_ssl=True, cacert=authority)

        first = Database("first", directory, zookeeper, stack)
        first.patroni.expect(LEADS, 120)
        first.query("CREATE TABLE orders AS SELECT 1 AS number")
        yield "a primary is elected"

        second = Database("second", directory, zookeeper, stack)
        # Wait for PostgreSQL first. Patroni already calls itself a secondary while PostgreSQL is
        # still starting.
        second.patroni.expect("ready to accept read-only connections", 120)
        second.patroni.expect(FOLLOWS)
        yield "a replica finds the primary"

        ensemble.kill_each_as_leader()
        for database, role in (first, LEADS), (second, FOLLOWS):
            database.patroni.skip_output()
            database.patroni.expect(role)
            assert not database.patroni.log.find(r"(?i)demot|promot|Session has expired")
        first.query("INSERT INTO orders VALUES (2)")
        wait_until(lambda: len(second.query("TABLE orders")) == 2, "the replica to follow")
        yield "the primary keeps its role while leaders are killed"

        assert first.roles() == {"first": "Leader", "second": "Replica"}
        yield "patronictl lists both members"

        # Kill Patroni and ticketd's leader together. The next leader must expire Patroni's session
        # without ever having heard from it.
        first.patroni.process.kill()
        first.stop_postgresql()
        killed_at = time.monotonic()
        ensemble.kill_leader()
        second.patroni.expect("promoted self to leader", 3 * TTL_S)
        assert time.monotonic() - killed_at >= TTL_S, "the primary's session expired too early"
        second.patroni.expect(LEADS)
        wait_until(lambda: second.query("SELECT pg_is_in_recovery()") == [(False,)], "a promotion")
        second.query("INSERT INTO orders VALUES (3)")
        assert second.query("TABLE orders ORDER BY 1") == [(1,), (2,), (3,)]
        yield "the replica takes over after the primary's session has expired"

        assert second.roles() == {"second": "Leader"}
        yield "patronictl lists only the new primary"
