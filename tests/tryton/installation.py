"""Tryton's server, and the commands with which the manual connects it to ticketd."""

import contextlib
import importlib
import os
import re
import shutil
import subprocess

from support import isolation
from support.node import ROOT, TICKETD, Answer, Log
from support.pace import wait_until
from support.postgres import PROGRAMS

PASSWORD = "Quartz-7-flying"
TIMEOUT_S = 300
WAITERS = "FROM pg_locks WHERE locktype = 'advisory' AND NOT granted"  # postings at a gate


def manual(words):
    """Returns the block of commands that has these words."""
    page = (ROOT / "examples/tryton/README.md").read_text("utf-8")
    [block] = [each for each in re.findall(r"(?s)```sh\n(.*?)\n```", page) if words in each]
    return block


class Installation:
    """Keeps its files in the cluster's directory."""

    def __init__(self, cluster, postgres):
        self.log = Log()
        self.port = isolation.free_port()
        self._cluster = cluster
        self._postgres = postgres
        self._process = None
        for folder in ("clients/python", "examples/tryton"):  # pip writes into its sources
            shutil.copytree(ROOT / folder, cluster.directory / folder)
        (cluster.directory / "ticketd-program").symlink_to(TICKETD)
        (cluster.directory / "password").write_text(PASSWORD, "ascii")
        (cluster.directory / "trytond.conf").write_text(
            f"[database]\nuri = postgresql://postgres@/\n[web]\nlisten = 127.0.0.1:{self.port}\n"
            "[session]\ntimeout = 86400\n", "ascii")

    def create_database(self):
        self.run("""createdb tryton
                    TRYTONPASSFILE=password trytond-admin -c trytond.conf -d tryton --email '' \\
                        -u account_invoice --activate-dependencies""")

    def run(self, commands, code=0):
        """Runs commands of the manual with the paths and addresses of the test."""
        with self._spawn(commands, subprocess.PIPE) as process:
            out, err = process.communicate()
        answer = Answer(process.returncode, out.decode(), err.decode())
        assert answer.code == code, f"{commands}: {answer}"
        return answer.out

    def start(self):
        since = len(self.log.lines)
        self._process = self._spawn("exec trytond -c trytond.conf -d tryton -vv", subprocess.STDOUT)
        self.log.follow(self._process.stdout)
        wait_until(lambda: self.log.find("Running on", since) or self._process.poll() is not None,
                   "Tryton", TIMEOUT_S)
        assert self._process.poll() is None, "\n".join(self.log.lines[since:])

    def kill(self):
        if self._process:
            self._process.kill()
            self._process.wait()

    @contextlib.contextmanager
    def closed_gate(self, name):
        """Closes a gate of gates.sql. Yields a function that tells whether a posting waits."""
        with self._cursor() as cursor:
            def is_waiting():
                cursor.execute(f"SELECT {WAITERS}")
                return cursor.rowcount > 0
            cursor.execute("SELECT pg_advisory_lock(hashtext(%s))", (name,))
            yield is_waiting

    def wait_for_postings(self):
        """Waits for the transactions that a killed server has left."""
        with self._cursor() as cursor:
            cursor.execute("LOCK account_invoice IN SHARE MODE")

    @contextlib.contextmanager
    def _cursor(self):
        driver = importlib.import_module("psycopg2")
        with contextlib.closing(driver.connect(self._postgres.url("tryton"))) as connection:
            yield connection.cursor()

    def _spawn(self, commands, stderr):
        directory = self._cluster.directory
        nodes = ",".join(node.url for node in self._cluster.nodes.values())
        script = "\n".join([
            f'ticketd() {{ ./ticketd-program "$@" --peer {self._cluster.running[0].peer}; }}',
            re.sub(r"NODES=\S+", f"NODES={nodes}", manual("NODES=")), commands])
        script = script.replace("/opt/", f"{directory}/opt/").replace("/etc/tryton/", "")
        process = subprocess.Popen(  # pylint: disable=consider-using-with
            ["setpriv", "--pdeathsig", "KILL", "bash", "-eo", "pipefail", "-c", script],
            cwd=directory, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=stderr,
            env={"PATH": f"{PROGRAMS}:{os.defpath}", "HOME": directory,
                 **self._postgres.environment})
        isolation.started.add(process.pid)
        return process
