"""Runs the applications side by side, each in a process with a cluster of its own, and prints a
table. Exits with 1 if one of them failed. scripts/applications starts this program.

Each suite gets three nodes, once with plain TCP and once with TLS. A suite fails if a test skips
itself, or if too few tests ran. All clients of one kazoo or tooz test use the same node. Many of
these tests expect one client to see another's write immediately, which ZooKeeper does not guarantee
across servers.

To add an application, write a module here, add it to SUITES, and add its packages to
scripts/applications. Kill a leader only when the application promises to survive it: a request in
flight may fail with a lost connection, as with ZooKeeper."""

# pylint: disable=import-error  # tests/process is in PYTHONPATH
import argparse
import faulthandler
import importlib
import multiprocessing
import os
import signal
import sys
import tempfile
import time
import traceback
from collections import namedtuple

from ensemble import Ensemble
from support import isolation
from support.node import TICKETD
from support.pace import SLOWDOWN

# `module` has a generator `check(ensemble)`, which yields the name of each test that has passed
# and raises an exception if one has failed. A run with fewer than `min_tests` fails, too.
Suite = namedtuple("Suite", "module transports min_tests")
SUITES = {
    "kazoo": Suite("kazoo_suite", ("tcp", "tls"), 217),
    "tooz": Suite("tooz_suite", ("tcp", "tls"), 70),
    "patroni": Suite("patroni_scenario", ("tcp", "tls"), 6),
    # TLS only, because tests/process/zookeeper_test.py already runs these recipes over TCP.
    "curator": Suite("curator_scenario", ("tls",), 7),
    # Debian builds the C client without TLS.
    "c": Suite("c_scenario", ("tcp",), 5),
}
MIN_LEADERS_KILLED = 3
LIMIT_S = 300 * SLOWDOWN
ROW = "| {:8} | {:9} | {:>12} | {:>14} | {:>7} | {:7} |"


def interrupt(number, _frame):
    faulthandler.dump_traceback()
    signal.alarm(30)  # the cleanup may hang, too
    raise KeyboardInterrupt(signal.strsignal(number))


class Run(multiprocessing.Process):
    """Runs one suite over one transport in a child process, and collects its output in a file."""

    def __init__(self, name, transport):
        super().__init__(name=name)
        self.transport = transport
        self.output = tempfile.TemporaryFile("w+", errors="replace")
        self.passed, self.killed, self.seconds = (multiprocessing.RawValue("i") for _ in range(3))

    def run(self):
        for stream in sys.stdout, sys.stderr:
            os.dup2(self.output.fileno(), stream.fileno())
        for number in signal.SIGALRM, signal.SIGTERM:
            signal.signal(number, interrupt)
        signal.alarm(LIMIT_S)
        # Use namespaces only when running as root. Other users would need a user namespace, which
        # makes them appear as root, and PostgreSQL refuses to run as root.
        if os.getuid() == 0:
            isolation.enter_namespaces(network=True)
        began = time.monotonic()
        ensemble = Ensemble(self.transport == "tls")
        try:
            self.check(ensemble)
        except (Exception, KeyboardInterrupt):  # pylint: disable=broad-except
            traceback.print_exc()
            ensemble.cluster.dump(lines=40)
            sys.exit(1)
        finally:
            self.killed.value = ensemble.leaders_killed
            self.seconds.value = round(time.monotonic() - began)
            ensemble.cluster.destroy()

    def check(self, ensemble):
        suite = SUITES[self.name]
        ensemble.start()
        for test in importlib.import_module(suite.module).check(ensemble):
            print("passed:", test, flush=True)
            self.passed.value += 1
        ensemble.stop()
        assert self.passed.value >= suite.min_tests, f"fewer than {suite.min_tests} tests ran"
        assert ensemble.leaders_killed >= MIN_LEADERS_KILLED, "too few leaders were killed"


def main():
    parser = argparse.ArgumentParser(prog="scripts/applications")
    parser.add_argument("--only", choices=SUITES, help="run only this suite")
    only = parser.parse_args().only
    if not TICKETD.exists():
        sys.exit(f"{TICKETD} does not exist: build it, or set TICKETD")
    runs = [Run(name, transport) for name, suite in SUITES.items() if only in (None, name)
            for transport in suite.transports]
    for run in runs:
        run.start()
    signal.signal(signal.SIGTERM, lambda *_: [run.terminate() for run in runs])
    for run in runs:
        run.join()
        if run.exitcode != 0:
            run.output.seek(0)
            print(f"===== {run.name} over {run.transport}\n{run.output.read()}")
    print(ROW.format("suite", "transport", "tests passed", "leaders killed", "seconds", "verdict"))
    print("|---|---|---|---|---|---|")
    for run in runs:
        print(ROW.format(run.name, run.transport, run.passed.value, run.killed.value,
                         run.seconds.value, "passed" if run.exitcode == 0 else "FAILED"))
    return int(any(run.exitcode != 0 for run in runs))


if __name__ == "__main__":
    sys.exit(main())
