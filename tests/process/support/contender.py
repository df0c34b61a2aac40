"""Runs `ticketd lock` in the background, and inspects its processes."""

import json
import subprocess
from pathlib import Path
from urllib.parse import quote

from support.harness import SLOWDOWN, Cluster, ProcessTest, close_cleanly
from support.http_client import curl
from support.node import Log, spawn, ticketd

NOT_TAKEN, LOST, ERROR = 75, 76, 125
# A short time to live, for tests that wait for a lock to expire. It outlasts a failover.
SHORT_TTL = ("--time-to-live", 5)

# A command that runs until its standard input is closed.
WAITS = ("sh", "-c", 'echo "started $$ $TICKETD_LOCK_NUMBER"; cat')
# Like WAITS, but waits in a child process that survives SIGTERM.
STUBBORN = ("sh", "-c", '''(trap "echo terminated" TERM; echo "started $$ $TICKETD_LOCK_NUMBER"
                            read -r line; read -r line); true''')


def state_of(pid):
    """Returns the letter for the state of a process, or "" if it has ended."""
    try:
        state = Path(f"/proc/{pid}/stat").read_text("utf-8").rpartition(")")[2].split()[0]
    except (FileNotFoundError, ProcessLookupError):
        return ""
    return "" if state in "ZX" else state


def name_of(pid):
    return Path(f"/proc/{pid}/comm").read_text("utf-8").strip()


def children_of(pid):
    return [int(word) for word in
            Path(f"/proc/{pid}/task/{pid}/children").read_text("ascii").split()]


def descendants_of(pid):
    return [each for child in children_of(pid) for each in (child, *descendants_of(child))]


def shown(node, name):
    url = f"{node.url}lock/{quote(name, safe='')}"
    return json.loads(curl("-H", "Accept: application/json", url).body)


class Contender:
    """A `ticketd lock` in the background."""

    def __init__(self, test, *arguments, under=()):
        self.process = spawn(["lock", *arguments], under=("env", "--default-signal", *under),
                             stdin=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.log = Log()
        self.log.follow(self.process.stdout)
        self.command = self.number = None
        test.addCleanup(self.close)

    def expect(self, pattern):
        found = self.log.wait(lambda: self.log.find(pattern), 20)
        assert found, f"{pattern!r} is not in {self.log.lines}"
        return found

    def started(self):
        self.command, self.number = map(int, self.expect(r"started (\d+) (\d+)").groups())
        return self

    def waiting(self):
        self.expect("waiting: ")
        return self

    def watchdog(self):
        return children_of(self.process.pid)[0]

    def type(self, line):
        self.process.stdin.write(line.encode() + b"\n")
        self.process.stdin.flush()

    def wait(self):
        return self.process.wait(20 * SLOWDOWN)

    def finish(self):
        self.process.stdin.close()
        return self.wait()

    def close(self):
        self.process.kill()
        self.finish()


class LockTest(ProcessTest):
    """Tests that share a node. Each test uses its own lock."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.node = cls.cluster.begin(1)[1]

    def setUp(self):
        self.name = self.id().rpartition(".")[2]
        self.lock = (self.name, "--peer", self.node.peer)

    def run_locked(self, *arguments, **options):
        return ticketd("lock", *self.lock, *arguments, **options)

    def contend(self, *options, command=WAITS, under=()):
        return Contender(self, *self.lock, *options, "--", *command, under=under)

    def shown(self):
        return shown(self.node, self.name)
