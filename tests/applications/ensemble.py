"""The cluster that an application uses, and the programs that run next to it."""

# pylint: disable=import-error  # tests/process is in PYTHONPATH
import contextlib
import os
import subprocess

from support.certificates import Certificate
from support.harness import Cluster, close_cleanly
from support.node import Log, spawn


class Ensemble:
    """Three nodes that serve ZooKeeper's protocol, either over plain TCP or only over TLS."""

    def __init__(self, tls):
        # The timeouts are long, so that a busy machine causes no election and ends no session.
        # Followers still notice a killed leader immediately.
        self.cluster = Cluster("--election-timeout", 4000, "--heartbeat", 200,
                               "--zookeeper-min-timeout", "15s")
        self.certificate = Certificate(self.cluster.directory, "ticketd") if tls else None
        self.leaders_killed = 0

    def start(self):
        if self.certificate:
            self.cluster.options += ["--tls-cert", self.certificate.file,
                                     "--tls-key", self.certificate.key]
            # Set SSL_CERT_FILE so that kazoo does not load all system CAs for each connection.
            os.environ["SSL_CERT_FILE"] = str(self.certificate.file)
        self.cluster.begin(3, zookeeper=True)

    def stop(self):
        self.cluster.wait_equal()
        close_cleanly(self.cluster)

    @property
    def nodes(self):
        return list(self.cluster.nodes.values())

    @property
    def addresses(self):
        return [f"{node.host}:{node.zookeeper_port}" for node in self.nodes]

    @property
    def kazoo_options(self):
        return {"use_ssl": True, "ca": str(self.certificate.file)} if self.certificate else {}

    def kill_leader(self):
        """Kills the leader, and restarts it after the others have elected a new one."""
        leader = self.cluster.leader()
        leader.kill()
        self.leaders_killed += 1
        self.cluster.leader()
        leader.rejoin().wait_line(r"follower in term \d+, leader \d")

    def kill_each_as_leader(self):
        """Makes each node the leader in turn and kills it, so that all clients lose contact."""
        for node in self.nodes:
            self.cluster.lead(node)
            self.kill_leader()


class Program:
    """An application's process and its output."""

    def __init__(self, process):
        self.process, self.log = process, Log()
        self.log.follow(process.stdout)
        self._first_line = 0

    def skip_output(self):
        """Makes `expect` ignore the output so far."""
        self._first_line = len(self.log.lines)

    def expect(self, pattern, timeout_s=60):
        """Waits for a line of output that matches, and returns the match."""
        match = self.log.wait(lambda: self.log.find(pattern, self._first_line), timeout_s)
        assert match, f"timed out waiting for a line with {pattern!r}"
        return match

    def send(self, line):
        self.skip_output()
        self.process.stdin.write(f"{line}\n".encode())
        self.process.stdin.flush()


@contextlib.contextmanager
def running(program, *arguments, **options):
    """Runs a `Program` until the block ends, and prints its output if the block fails."""
    started = Program(spawn(arguments, program=program, stdin=subprocess.PIPE,
                            stderr=subprocess.STDOUT, **options))
    try:
        yield started
    except BaseException:
        print(f"===== {program}", *started.log.lines[-80:], sep="\n", flush=True)
        raise
    finally:
        started.process.kill()
        started.process.wait()
