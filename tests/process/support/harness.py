"""Clusters of real nodes, and a test case that stops them and prints their logs if it fails. See
README.md."""

import atexit
import contextlib
import os
import random
import shutil
import signal
import sys
import tempfile
import time
import unittest
import uuid
from pathlib import Path

from support import isolation
from support.node import TICKETD, Node, ticketd
from support.pace import SLOWDOWN, SCALE, TIMING, scaled, wait_until
from support.packages import absent

__all__ = ["SLOWDOWN", "SCALE", "TIMING", "TICKETD", "Cluster", "ProcessTest", "absent", "main",
           "scaled", "seeded_random", "seeded_uuid", "wait_until"]

# A node that logs one of these fails the test.
CRASHES = r"Sanitizer|runtime error:|ENSURE failed|UNREACHABLE reached|terminate called"

_clusters = []
_uuid_source = random.Random("uuid")


class Cluster:
    """A cluster of real nodes. Its temporary directory is deleted when the cluster is closed."""

    def __init__(self, *options, parent=None):
        isolation.adopt_daemons()
        self.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-", dir=parent))
        # Use longer election timeouts in slow builds, where load alone would cause elections.
        as_usual = TIMING or not {"--election_timeout", "--election-timeout"}.isdisjoint(options)
        self.options = [*(() if as_usual else ("--election_timeout", 1000, "--heartbeat", 100)),
                        *options]
        self.nodes = {}
        _clusters.append(self)

    def __getitem__(self, node_id):
        return self.nodes[node_id]

    def add(self, node_id, *options, directory=None, **keywords):
        """Adds a node without starting it. Its data is in the cluster's directory by default."""
        self.nodes[node_id] = Node(node_id, directory or self.directory / f"node{node_id}",
                                   [*self.options, *options], **keywords)
        return self.nodes[node_id]

    def begin(self, size, links=None, **keywords):
        """Starts node 1 and lets nodes 2 to `size` join it, through `links` if given."""
        for node_id in range(1, size + 1):
            node = self.add(node_id, **keywords)
            if links:
                links.add(node)
            node.start() if node_id == 1 else node.join(self[1])
        return self

    def kill(self, *nodes):
        """Kills these nodes, or all, as if at one moment. An election takes only milliseconds, so
        the others could hold one between two kills."""
        nodes = nodes or [node for node in self.nodes.values() if node.running]
        for node in nodes:
            node.pause()
        for node in nodes:
            node.kill()

    def restore(self, backup, forward=1000):
        """Kills all nodes, deletes their data, and restores the backup at the same addresses."""
        first, *others = self.nodes.values()
        self.kill()
        for node in (first, *others):
            shutil.rmtree(node.directory)
        answer = ticketd(*first.command_line("restore", backup, "--id", first.id,
                                             "--forward", forward, "--yes"))
        assert answer.code == 0, answer
        first.rejoin()
        for node in others:
            node.join(first)

    @property
    def running(self):
        return [node for node in self.nodes.values() if node.running and not node.paused]

    def statuses(self):
        """Returns the status of each running node that answers, by id."""
        return {node.id: status for node in self.running if (status := node.status())}

    # --- Leadership -------------------------------------------------------------------------------

    def leader(self, timeout_s=20):
        """Waits for a leader and returns its node. If several nodes claim to lead, returns the one
        with the highest term."""
        def find():
            leaders = [s for s in self.statuses().values() if s["role"] == "leader"]
            return max(leaders, key=lambda status: status["term"], default=None)
        return self[wait_until(find, "a leader", timeout_s)["id"]]

    def followers(self):
        leader = self.leader()
        return [node for node in self.running if node is not leader]

    def lead(self, node):
        """Transfers leadership to this node."""
        def leads():
            leader = self.leader()
            if leader is not node:
                leader.ticketd("transfer", node.id)
            return leader is node
        wait_until(leads, f"node {node.id} to lead")
        return node

    # --- Waiting ----------------------------------------------------------------------------------

    def members(self):
        """Returns the members by id, as the leader reports them."""
        return {member["id"]: member for member in self.leader().status()["members"]}

    def wait_voters(self, *node_ids, timeout_s=30):
        """Waits until the leader's configuration has exactly these members, all of them voters."""
        def agreed():
            status = self.leader().status()
            found = [(m["id"], m["suffrage"]) for m in status["members"]] if status else []
            return sorted(found) == [(node_id, "voter") for node_id in sorted(node_ids)]
        wait_until(agreed, lambda: f"voters {node_ids}: {self.statuses()}", timeout_s)

    def wait_equal(self, timeout_s=30):
        """Waits until all running nodes have applied the same log and have the same state."""
        def equal():
            statuses = self.statuses()
            return (len(statuses) == len(self.running) and
                    len({(s["applied_index"], s["digest"]) for s in statuses.values()}) == 1)
        wait_until(equal, lambda: f"equal states: {self.statuses()}", timeout_s)

    # --- Shutdown ---------------------------------------------------------------------------------

    def close(self):
        """Stops the running nodes and deletes the directory. Returns problems as lines of text."""
        running = [node for node in self.nodes.values() if node.running]
        for node in running:
            node.terminate()
        complaints = []
        for node in running:
            try:
                code = node.wait_exit()
                if code != 0:
                    complaints.append(f"node {node.id} ended with {code} on SIGTERM")
            except AssertionError:
                complaints.append(f"node {node.id} did not end on SIGTERM")
        self.destroy()
        for node in self.nodes.values():
            if crash := node.log.find(CRASHES):
                complaints.append(f"node {node.id} reported: {crash.string}")
        return complaints

    def destroy(self):
        """Kills the running nodes and deletes the directory."""
        for node in self.nodes.values():
            if node.running:
                node.kill()
        isolation.kill_daemons()
        shutil.rmtree(self.directory, ignore_errors=True)

    def dump(self, lines=150):
        for node in self.nodes.values():
            print(f"===== node {node.id}", *node.log.lines[-lines:], sep="\n", flush=True)


class ProcessTest(unittest.TestCase):
    """A test with real nodes. Prints their logs if it fails."""

    maxDiff = None

    def run(self, result=None):
        failed_before = len(result.failures) + len(result.errors)
        began = time.monotonic()
        super().run(result)
        print(f"        {time.monotonic() - began:.1f} s", file=sys.stderr, flush=True)
        if len(result.failures) + len(result.errors) > failed_before:
            print(f"===== the nodes of {self.id()}")
            for cluster in _clusters:
                cluster.dump()
        _clusters[:] = [cluster for cluster in _clusters if cluster.directory.exists()]

    def new_cluster(self, size=0, *options, **keywords):
        """Returns a cluster that is stopped at the end of the test. The test fails if a node
        does not stop properly."""
        cluster = Cluster(*options)
        self.addCleanup(close_cleanly, cluster)
        return cluster.begin(size, **keywords)

    @contextlib.contextmanager
    def noting(self, step):
        """Adds `step` to the message of any exception in the `with` block. Unlike with subTest(), a
        failure ends the test."""
        try:
            yield
        except Exception as error:
            raise AssertionError(f"{step}: {type(error).__name__}: {error}") from error

    def assert_exit(self, code, answer, pattern=None):
        """Checks the exit code, and that `pattern` occurs in standard error."""
        self.assertEqual(code, answer.code, answer)
        if pattern:
            self.assertRegex(answer.err, pattern)
        return answer


def running_nodes():
    """Returns the nodes of all clusters whose processes exist."""
    return [node for cluster in _clusters for node in cluster.nodes.values() if node.running]


def seeded_random():
    """Returns a random generator, and prints how to get the same one again."""
    seed = int(os.environ.get("TICKETD_TEST_SEED", "1"))
    print(f"TICKETD_TEST_SEED={seed}", file=sys.stderr, flush=True)
    return random.Random(seed)


def seeded_uuid():
    """Returns a UUID that is new in this process, and the same in every run."""
    return uuid.UUID(bytes=_uuid_source.randbytes(16), version=4)


def close_cleanly(cluster):
    complaints = cluster.close()
    if complaints:
        raise AssertionError("\n".join(complaints))


def _end_at_the_limit():
    """Ends this process before ctest kills it, so that logs are printed and nodes are stopped."""
    def too_late(*_):
        raise KeyboardInterrupt("the test timed out")
    signal.signal(signal.SIGALRM, too_late)
    signal.signal(signal.SIGTERM, too_late)
    signal.alarm(int(os.environ.get("TICKETD_TEST_LIMIT_S", "0")))


@atexit.register
def _destroy_what_is_left():
    for cluster in _clusters:
        cluster.destroy()


def main():
    if not TICKETD.exists():
        sys.exit(f"{TICKETD} does not exist: build it, or set TICKETD")
    # The developer's own settings must not reach the clients of a test.
    for name in ("TICKETD_NODES", "TICKETD_RETRY_SECONDS"):
        os.environ.pop(name, None)
    # Nodes beyond loopback refuse to keep their data in memory, where Debian 13 has /tmp.
    if isolation.is_in_memory(tempfile.gettempdir()):
        os.environ["TMPDIR"] = tempfile.tempdir = "/var/tmp"
    _end_at_the_limit()
    try:
        unittest.main(verbosity=2)
    except KeyboardInterrupt:
        for cluster in _clusters:
            cluster.dump()
        raise
