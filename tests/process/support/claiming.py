"""Runs `ticketd-claims`. As a program, this file is a clerk who takes numbers inside transactions,
or the job that settles them: claiming.py clerk|job DIRECTORY SEED

Both read the URL of their database from DIRECTORY/url, and die at random. Clerks append what they
do to DIRECTORY/events, which no restore of the database changes."""

import collections
import contextlib
import importlib
import itertools
import os
import random
import signal
import subprocess
import sys
import time
import uuid
from pathlib import Path

from support.node import ROOT, Answer

LIBRARY = ROOT / "clients/python"
sys.path.append(str(LIBRARY))
ticketd = importlib.import_module("ticketd")
claims = importlib.import_module("ticketd.claims")
guard = importlib.import_module("ticketd.guard")
Job = importlib.import_module("ticketd.claims.job").Job

SERIES, FORMAT, DATE = "invoices", "INV-{year}-{number}", "2026-03-31"
TABLES = """CREATE TABLE invoices (number text PRIMARY KEY, reference text UNIQUE, content text);
            CREATE SEQUENCE drafts;"""
GUARD = "SELECT ticketd.guard('invoices', claims => true);"
FORMAT_1 = (ROOT / "tests/process/released/8f864e9/claims.sql").read_text("utf-8")
FATES = {"commit": 76, "rollback": 14, "late commit": 2, "late rollback": 1,
         "killed before the commit": 3, "killed after the commit": 1, "savepoint rolled back": 3}


def connect(url, driver="psycopg2"):
    return contextlib.closing(importlib.import_module(driver).connect(url))


def environment_for(cluster, url=""):
    nodes = ",".join(f"http://{node.http}" for node in cluster.nodes.values())
    return {**os.environ, "TICKETD_NODES": nodes, "DATABASE_URL": url,
            "PYTHONDONTWRITEBYTECODE": "1", "PYTHONPATH": f"{LIBRARY}:{ROOT / 'tests/process'}"}


def command(environment, *arguments):
    done = subprocess.run([sys.executable, "-m", "ticketd.claims", *map(str, arguments)],
                          env=environment, capture_output=True, text=True, check=False)
    return Answer(done.returncode, done.stdout, done.stderr)


def listed(answer, state):
    """Returns the numbers that the command has printed with this state."""
    return [line.split("\t")[2] for line in answer.out.splitlines()
            if line.startswith(state + "\t")]


def events_in(directory):
    """Returns the values of all events, by their kind."""
    events = collections.defaultdict(list)
    for line in (directory / "events").read_text("utf-8").split("\n")[:-1]:
        kind, *values = line.split("\t")
        events[kind].append(tuple(values))
    return events


class Worker:
    def __init__(self, directory, seed):
        self.directory = directory
        self.url = (directory / "url").read_text("utf-8")
        self.random = random.Random(seed)
        self.client = ticketd.Client()
        self.series = self.client.series(SERIES, format=FORMAT)

    def record(self, *values):
        with open(self.directory / "events", "a", encoding="utf-8") as events:
            events.write("\t".join(values) + "\n")

    def settle(self):
        with connect(self.url) as connection:
            if Job(connection, self.client).settle(wait_seconds=0).sign_of_restore:
                self.record("sign")

    def job(self):
        signal.setitimer(signal.ITIMER_REAL, self.random.uniform(0.01, 1))
        while True:
            self.settle()
            time.sleep(0.1)

    def clerk(self):
        with connect(self.url) as connection:
            connection.isolation_level = self.random.choice(
                ["READ COMMITTED", "REPEATABLE READ", "SERIALIZABLE"])
            cursor = connection.cursor()
            while True:
                cursor.execute("SELECT nextval('drafts')")  # repeats its values after a restore
                draft = self.random.choice([cursor.fetchone()[0], None])
                while not self.attempt(cursor, draft) and self.random.random() < 0.7:
                    pass

    def attempt(self, cursor, draft):
        """Returns true if the invoice is committed."""
        [fate] = self.random.choices(list(FATES), FATES.values())
        cursor.execute("SAVEPOINT posting")
        document = claims.take(cursor, self.series, draft=draft,
                               date=self.random.choices([DATE, "2025-12-31"], [9, 1])[0])
        self.record("attempt", fate)
        invoice = (document.text, document.reference, uuid.uuid4().hex)
        cursor.execute("INSERT INTO invoices VALUES (%s, %s, %s)", invoice)
        if fate.startswith("late"):
            self.settle()
        if fate == "killed before the commit":
            os.kill(os.getpid(), signal.SIGKILL)
        if fate.endswith("rollback"):
            cursor.connection.rollback()
            return False
        if fate == "savepoint rolled back":
            cursor.execute("ROLLBACK TO posting")
            cursor.connection.commit()
            return False
        cursor.connection.commit()
        self.record("sent", *invoice)
        if fate == "killed after the commit":
            os.kill(os.getpid(), signal.SIGKILL)
        return True


def main(role, directory, seed):
    """Starts a new worker whenever one has died, until DIRECTORY/url is gone."""
    psycopg2 = importlib.import_module("psycopg2")
    for generation in itertools.count():
        try:
            worker = Worker(Path(directory), f"{seed} {generation}")
        except FileNotFoundError:
            return
        if os.fork() == 0:
            try:
                getattr(worker, role)()
            except Exception as error:  # pylint: disable=broad-except
                # A server that is gone and a conflict of transactions are expected.
                if not (isinstance(error, (psycopg2.OperationalError, psycopg2.InterfaceError)) or
                        getattr(error, "pgcode", "") is None or getattr(error, "retry", False)):
                    worker.record("error", repr(error))
                time.sleep(0.1)
            os._exit(0)  # pylint: disable=protected-access
        os.wait()


if __name__ == "__main__":
    main(sys.argv[1], sys.argv[2], sys.argv[3])
