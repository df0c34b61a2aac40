"""Runs examples/invoices.py in several processes, which a test may kill. As a program, this file is
one of those processes: python3 -m support.invoicing work|job|catch_up DATABASE"""

import datetime
import importlib
import os
import re
import subprocess
import sys
import uuid
from pathlib import Path
from unittest import mock

TESTS = Path(__file__).resolve().parents[1]
EXAMPLES = TESTS.parents[1] / "examples"
sys.path.append(str(EXAMPLES))
invoices = importlib.import_module("invoices")
errors = invoices.ticketd.errors

DATE = datetime.date(2026, 3, 31)
# All orders in the queue have this length, so that each read gets exactly one.
ORDER_BYTES = 8
UNFINISHED = "SELECT id FROM invoices WHERE state IN ('draft', 'final') ORDER BY id"


def session(page, heading):
    """Returns each command below this heading of a page, with its output."""
    text = (EXAMPLES.parent / page).read_text("utf-8")
    section = re.search(rf"^(#+) {heading}\n(.*?)(^(##|\1) |\Z)", text, re.M | re.S)[2]
    blocks = "".join(re.findall(r"^```shell-session\n(.*?)^```$", section, re.M | re.S))
    steps = re.findall(r"^\$ (.*)\n((?:[^$].*\n)*)", blocks, re.M)
    assert len(steps) > 4, steps
    return steps


def use_cluster(test, cluster):
    """Points the example at this cluster, here and in new processes, until the end of `test`."""
    nodes = ",".join(f"http://{node.http}" for node in cluster.nodes.values())
    test.enterContext(mock.patch.dict(os.environ, TICKETD_NODES=nodes))
    invoices.SERIES = test.enterContext(invoices.ticketd.Client()).series("invoices")


def connect(path):
    """Opens the database. Tests kill only processes, so it need not wait for the disk."""
    sql = invoices.connect(str(path))
    sql.execute("PRAGMA synchronous = OFF")
    return sql


def reference_of(sql, order):
    return sql.execute("SELECT reference FROM invoices WHERE id = ?", (order,)).fetchone()[0]


def is_canceled(order):
    return order % 50 == 0


def work(sql):
    """Handles the orders on standard input until it ends. Each cancellation wakes the job."""
    while line := os.read(0, ORDER_BYTES):
        order = int(line)
        invoices.draft(sql, order, DATE, "Ada")
        if is_canceled(order):
            # Like issue(), if the customer cancels before the number is stored.
            sql.execute("UPDATE invoices SET state = 'final' WHERE id = ?", (order,))
            invoices.tell_ticketd(reference_of(sql, order), "final", str(DATE), "Ada")
            os.write(1, b".")
            invoices.cancel(sql, order)
        else:
            invoices.issue(sql, order)


def job(sql):
    """Runs the job whenever a worker wakes it, so that the two race for the same invoice."""
    while os.read(0, 4096):
        invoices.job(sql)


def catch_up(sql):
    """Declares the series, which may have ordered dates, and issues all unfinished invoices."""
    invoices.init(sql)
    while row := sql.execute(UNFINISHED).fetchone():
        try:
            invoices.issue(sql, *row)
        except errors.DateOutOfOrder as refusal:
            sql.execute("UPDATE invoices SET date = ? WHERE id = ?",
                        (refusal.details["earliest_date"], *row))
        except errors.OtherDocument:  # the reference belongs to another invoice
            sql.execute("UPDATE invoices SET reference = ? WHERE id = ?", (str(uuid.uuid4()), *row))


def start(role, database, **pipes):
    """Runs the function named `role` in a new process, which retries for longer than a restore."""
    return subprocess.Popen(
        ["setpriv", "--pdeathsig", "KILL", "--", sys.executable, "-B", "-m", __name__, role,
         database], cwd=TESTS, env={**os.environ, "TICKETD_RETRY_SECONDS": "200"}, **pipes)


class Shop:
    """Workers that share a queue of orders, and the job. They end with `test` at the latest."""

    def __init__(self, test, database, workers):
        self._database = database
        self._orders, self._queue = os.pipe()
        self._wakeups, self._wake = os.pipe()
        self.roles = ["job", *["work"] * workers]
        self._processes = [self._start(role) for role in self.roles]
        test.addCleanup(self._kill_all)

    def _start(self, role):
        return start(role, self._database, stdout=self._wake,
                     stdin=self._wakeups if role == "job" else self._orders)

    def order(self, orders):
        for order in orders:
            os.write(self._queue, b"%*d" % (ORDER_BYTES, order))

    def _kill(self, position):
        process = self._processes[position]
        assert process.poll() is None, f"{process.args} ended with {process.returncode}"
        process.kill()
        process.wait()

    def replace(self, position):
        """Kills a process with SIGKILL, and starts another. That does not repeat its order."""
        self._kill(position)
        self._processes[position] = self._start(self.roles[position])

    def close(self):
        """Lets the workers empty the queue, and kills the job."""
        os.close(self._queue)
        for worker in self._processes[1:]:
            assert worker.wait(60) == 0, f"a worker ended with {worker.returncode}"
        self._kill(0)
        for end in (self._orders, self._wakeups, self._wake):
            os.close(end)

    def _kill_all(self):
        for process in self._processes:
            process.kill()
            process.wait()


if __name__ == "__main__":
    {"work": work, "job": job, "catch_up": catch_up}[sys.argv[1]](connect(sys.argv[2]))
