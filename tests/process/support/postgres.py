"""A PostgreSQL server that a test can kill, restart, copy and promote."""

import contextlib
import importlib
import importlib.util
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support import isolation
from support.node import ROOT
from support.pace import wait_until
from support.packages import RUNS_IN_NEWEST, absent, newest

sys.path.append(str(ROOT / "bench"))
PROGRAMS = importlib.import_module("postgresql").programs()
# PostgreSQL refuses to run as root.
AS_OWNER = ["setpriv", *(["--reuid=65534", "--regid=65534", "--clear-groups"]
                         if os.getuid() == 0 else []), "--pdeathsig", "QUIT"]
# The newest programs are in the clone, which may be in a directory that only root can enter.
INTO_THE_CLONE = ["--securebits=+no_setuid_fixup", "--inh-caps=+dac_override",
                  "--ambient-caps=+dac_override"] if os.getuid() == 0 else []


class Postgres:
    """A context manager. The server listens only on a socket in its temporary directory.
    With `standby_of`, it begins as a standby of that server. `is_newest` selects the newest
    version instead of Debian's."""

    def __init__(self, standby_of=None, is_newest=RUNS_IN_NEWEST):
        self.is_newest = standby_of.is_newest if standby_of else is_newest
        self.programs = newest("postgres").parent if self.is_newest else PROGRAMS
        if not self.programs or not importlib.util.find_spec("psycopg2"):
            raise unittest.SkipTest(absent("postgresql", "python3-psycopg2"))
        if os.getuid() == 0 and not isolation.is_root():
            raise unittest.SkipTest("PostgreSQL refuses the id 0, and this namespace has no other")
        self.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.environment = {"PGHOST": str(self.directory), "PGPORT": "5432", "PGUSER": "postgres"}
        self._data = self.directory / "data"
        self._primary = standby_of
        self._process = None

    def __enter__(self):
        with contextlib.ExitStack() as stack:
            stack.push(self)
            if os.getuid() == 0:
                os.chown(self.directory, 65534, 65534)
            if self._primary:
                self._primary.run("pg_basebackup", "--pgdata", self._data, "--no-sync",
                                  "--checkpoint=fast", "--write-recovery-conf")
            else:
                self.run("initdb", "--pgdata", self._data, "--username=postgres", "--auth=trust",
                         "--encoding=UTF8", "--no-locale", "--no-sync")
            self.start()
            stack.pop_all()
        return self

    def __exit__(self, *_):
        self.stop(signal.SIGQUIT)
        shutil.rmtree(self.directory)

    def url(self, database):
        return f"postgresql://postgres@/{database}?host={self.directory}&port=5432"

    def _command(self, program):
        return [*AS_OWNER, *(INTO_THE_CLONE if self.is_newest else []), self.programs / program]

    def run(self, program, *arguments, text=""):
        """Runs one of PostgreSQL's programs with this input, and returns its output."""
        done = subprocess.run([*self._command(program), *arguments], input=text, text=True,
                              env={"PATH": os.defpath, **self.environment}, cwd="/",
                              capture_output=True, check=False)
        assert done.returncode == 0, done
        return done.stdout

    def sql(self, database, statements):
        """Returns the rows as lines."""
        return self.run("psql", "--no-psqlrc", "--quiet", "--tuples-only", "--no-align",
                        "--set=ON_ERROR_STOP=1", database, text=statements).splitlines()

    def start(self):
        log = self.directory / "log"

        def is_ready():
            assert self._process.poll() is None, log.read_text("utf-8")
            return "ready to accept" in log.read_text("utf-8")
        with log.open("w") as output:
            # Killed processes lose nothing that they have written, so they need no flushes.
            self._process = subprocess.Popen(  # pylint: disable=consider-using-with
                [*self._command("postgres"), "-D", self._data, "-h", "", "-p", "5432", "-k",
                 self.directory, "-c", "fsync=off", "-c", "max_prepared_transactions=2",
                 "-c", "dynamic_shared_memory_type=mmap"],  # a kill leaves nothing in /dev/shm
                cwd="/", stdout=output, stderr=output)
        # Otherwise the end of a test would kill the server, as a daemon that was left.
        isolation.started.add(self._process.pid)
        wait_until(is_ready, "PostgreSQL", 60)

    def stop(self, number=signal.SIGINT):
        if self._process:
            self._process.send_signal(number)
            self._process.wait()

    def kill(self):
        """Sends SIGKILL to all processes of the server."""
        isolation.adopt_daemons()
        pid = self._process.pid
        os.kill(pid, signal.SIGSTOP)  # so that it starts and reaps no more children
        os.waitid(os.P_PID, pid, os.WSTOPPED)
        children = Path(f"/proc/{pid}/task/{pid}/children").read_text("utf-8").split()
        for child in children:
            os.kill(int(child), signal.SIGKILL)
        self.stop(signal.SIGKILL)
        for child in children:
            os.waitpid(int(child), 0)
