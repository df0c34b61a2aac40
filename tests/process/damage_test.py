#!/usr/bin/env python3
# ctest: long
"""Damages one file of one node in each trial, and checks the promise of docs/operating/recovery.md:
no client gets a wrong answer, the others keep serving, and the node repairs itself.

A trial starts three nodes with cold caches and old data in every service. After the damage, an
application repeats all of its requests at that node, while a bystander takes numbers at the others.
Some damage is harmless and goes unnoticed, such as that of a free page. A failed trial prints the
command that repeats its choices, but the layout of the pages depends on timing. For a long run,
pass --count 1000."""

import argparse
import contextlib
import copy
import itertools
import re
import shutil
import sys
import threading
import time
from collections import Counter, defaultdict
from concurrent.futures import ProcessPoolExecutor
from random import Random

from support import damages, rot
from support.figures import report
from support.harness import CRASHES, Cluster, ProcessTest, main, seeded_random, wait_until
from support.http_client import Connection, NoAnswer, NotConnected
from support.known_answers import Application, ask
from support.load import Repeat
from support.node import LEADING, ticketd
from support.zookeeper_requests import Op

DATABASE_MB = 10
FULLNESS = [0.2, 0.4, 0.6, 0.75, 0.85]
ELECTION_TIMEOUT_S = 2
LONGEST_GAP_S = 2 * ELECTION_TIMEOUT_S  # a split vote needs a second round
VERIFY_OFTEN = ["--verify-interval", "1s"]
SERVICES = ["series", "series", "sequences", "idempotency keys", "locks", "ZooKeeper nodes"]
STRUCTURES = ["meta pages", "branch pages", "page headers", "free list", "list of tables", "meta",
              "log", "segment rows", "deferred changes", "anywhere"]
TARGETS = [*(("data.mdb", part) for part in 2 * SERVICES + STRUCTURES),
           *(("journal", part) for part in ("header", "records", "records")),
           ("lock.mdb", "mutexes and readers"),
           *((name, "anywhere")
             for name in ("snapshot", "snapshot", "member", "data.seal", "reserve"))]
RESTARTED = "the disk failed|restarted because of damaged data|repairing this node"
NOTICED = (f"{RESTARTED}|making a new snapshot|seal file is missing or unreadable|Dropped the log|"
           "journal is damaged")
COLUMNS = ["damages", "noticed", "wrong answers", "outages", "repaired", "failed"]


class Prepared:  # pylint: disable=too-few-public-methods
    """A stopped cluster with old data, and copies of its directories from several moments."""

    def __init__(self, cluster, random, fullness):
        self.cluster, self.copies = cluster, []
        node = cluster.begin(3, zookeeper=True).leader()
        self.application = Application(node, random)
        for _ in range(4):
            self.application.add_to_every_service(node, 60)
            self._copy()
        while (used := self._fullness(node)) < fullness:
            checkpoints = self._metric(node, "checkpoint_duration_seconds_count")
            self.application.add_nodes(node, 5, random.randrange(20_000))
            if used > 0.75:  # only a checkpoint measures the space, and at 0.9 writes are refused
                wait_until(lambda before=checkpoints: before < self._metric(
                    node, "checkpoint_duration_seconds_count"), "a checkpoint")
        assert not self.application.wrong_answers, self.application.wrong_answers
        for node in cluster.running:
            assert node.stop() == 0
        self._copy()

    @staticmethod
    def _metric(node, name):
        page = ask(node, ["GET /metrics"])[0][1]
        return float(re.search(rf"^ticketd_{name} (\S+)", page, re.MULTILINE)[1])

    def _fullness(self, node):
        return self._metric(node, "database_used_bytes") / (DATABASE_MB << 20)

    def _copy(self):
        self.copies.insert(0, self.cluster.directory / f"copy{len(self.copies)}")
        for node in self.cluster.nodes.values():
            shutil.copytree(node.directory, self.copies[0] / node.directory.name)

    def start(self, options):
        """Starts all nodes from the last copy, with cold caches. Returns the leader."""
        nodes = self.cluster.nodes.values()
        for node in nodes:
            shutil.rmtree(node.directory)
            shutil.copytree(self.copies[0] / node.directory.name, node.directory)
        for node in nodes:
            node.log.lines.clear()
            node.rejoin(*options, wait=False)
        return wait_until(lambda: next((n for n in nodes if n.logged(LEADING)), None), "a leader")


class Bystander(Repeat):
    """Takes a number at the intact nodes every 50 ms, and notes when it got each."""

    def __init__(self, nodes):
        super().__init__(self._take)
        self._nodes, self._pause = itertools.cycle(nodes), threading.Event()
        self.numbers, self.times = [], [time.monotonic()]

    def _take(self):
        with (contextlib.suppress(NotConnected, NoAnswer),
              Connection(next(self._nodes).http_endpoint) as connection):
            response = connection.post("/seq/bystander")
            if response.status == 200:
                self.numbers.append(int(response.body))
                self.times.append(time.monotonic())
        self._pause.wait(0.05)

    def __exit__(self, *_):
        super().__exit__()
        self.times.append(time.monotonic())


class Trial:  # pylint: disable=too-many-instance-attributes,too-few-public-methods
    def __init__(self, prepared, seed, number):
        self.prepared = prepared
        self.random = random = Random(f"{seed} trial {number}")
        self.application = copy.deepcopy(prepared.application)
        self.application.random = random
        self.kind = damages.KINDS[number % len(damages.KINDS)]
        self.file, self.part = random.choice(TARGETS)
        self.options = VERIFY_OFTEN if random.random() < 0.5 else []
        self.state = random.choice(["running"] * 4 + ["stopped", "killed"])
        role = random.choice(["leader"] * 3 + ["follower"])
        if self.file == "snapshot":
            self.state, role = "running", "leader"
        leader = prepared.start(self.options)
        followers = [node for node in prepared.cluster.running if node is not leader]
        self.victim = leader if role == "leader" else followers[0]
        self.others = [node for node in prepared.cluster.running if node is not self.victim]
        self.damaged_member = None
        self.story = f"trial {number}: {self.kind} in {self.file} of {self.state} {role}"

    def run(self):
        """Returns the counts for the table, the longest gap in service, and all problems."""
        problems = []
        with Bystander(self.others) as bystander:
            try:
                self._damage()
                self.application.repeat_everything(self.victim)
                self.application.add_to_every_service(self.victim, 10)
                self._wait_healthy()
                self.application.repeat_everything(self.victim)
            except AssertionError as error:
                problems.append(str(error))
        noticed = bool(self.victim.log.find(NOTICED))
        problems = problems or self._stop_and_verify()
        wrong = self.application.wrong_answers + [
            f"the bystander got {later} after {earlier}"
            for earlier, later in itertools.pairwise(bystander.numbers) if later <= earlier]
        gap_s = max(later - earlier for earlier, later in itertools.pairwise(bystander.times))
        outage = gap_s > LONGEST_GAP_S
        repaired = noticed and not problems
        problems += wrong[:3] + bystander.failures
        counts = [1, noticed, len(wrong), outage, repaired, bool(problems)]
        return Counter(dict(zip(COLUMNS, counts))), gap_s, problems

    def _damage(self):
        victim, lagging = self.victim, self.others[0]
        path = victim.directory / self.file
        if self.part == "deferred changes" or self.random.random() < 0.3:
            self.application.add_documents(victim, 200)
        if self.file == "snapshot":
            # The leader keeps less log than this member misses, so it will need the snapshot.
            assert lagging.stop() == 0
            ask(victim, [(Op.CREATE, "/log"), *[(Op.SET_DATA, "/log", bytes(20_000))] * 100])
            self._back_up()
            path, = victim.directory.glob("snapshot-*.snap")
        # A running node is paused only so that its pages stay in place while we look for them.
        {"running": victim.pause, "stopped": victim.stop, "killed": victim.kill}[self.state]()
        earlier = [old / victim.directory.name / path.name for old in self.prepared.copies]
        self.part, offset = damages.damage(self.random, path, self.part, self.kind, earlier)
        self.story += f" {victim.id}, at byte {offset} ({self.part})"
        self.damaged_member = path.read_bytes() if self.file == "member" else None
        victim.resume()
        if self.state != "running":
            if self.file == "data.mdb" and self.random.random() < 0.75:
                rot.hide_change(victim)
            victim.rejoin(*self.options, wait=False)
        if self.file == "snapshot":
            lagging.rejoin(*self.options).wait_line("installed a snapshot")
            self._back_up()

    def _back_up(self):
        answer = self.victim.ticketd("backup", self.prepared.cluster.directory / "backup")
        assert answer.code == 0, answer

    def _wait_healthy(self):
        """Gives the background verification a whole pass, unless the node has found the damage."""
        victim = self.victim
        if not self.options and not victim.log.find(RESTARTED):
            victim.stop()
            victim.rejoin(*VERIFY_OFTEN)
        # A pass that is under way may have begun before the damage.
        since, passes = len(victim.log.lines), 2 if self.options else 1
        wait_until(lambda: victim.log.find(RESTARTED) or passes <= sum(
            "verified all data" in line for line in victim.log.lines[since:]), "a verification")
        wait_until(self._is_healthy, lambda: f"health: {victim.ticketd('status', '--check')}", 40)

    def _is_healthy(self):
        victim = self.victim
        return (ask(victim, ["GET /readyz"])[0][0] == 200 and
                not (victim.directory / "damaged").exists() and
                victim.ticketd("status", "--check").code == 0)

    def _stop_and_verify(self):
        problems = [f"intact node {node.id}: {found.string}" for node in self.others
                    if (found := node.log.find(f"{NOTICED}| critical |{CRASHES}"))]
        if (self.victim.directory / "member").read_bytes() == self.damaged_member:
            problems.append("the file `member` was not written again")
        for node in (self.victim, *self.others):
            if not node.running:
                problems.append(f"node {node.id} has exited with {node.process.returncode}")
        for node in (self.victim, *self.others):
            node.kill()  # a leader without a majority would be slow to stop
            answer = ticketd("verify", "--path", node.directory)
            if answer.code != 0 or "damaged" in answer.err:
                problems.append(f"node {node.id} fails `verify`: {answer}")
        return problems


def run_trials(seed, numbers):
    """Runs trials that share their old data. Returns the rows, counts and gap of each."""
    cluster = Cluster("--db-size", DATABASE_MB, "--election-timeout", ELECTION_TIMEOUT_S * 1000)
    fullness, results = FULLNESS[numbers[0] % len(FULLNESS)], []
    try:
        prepared = Prepared(cluster, Random(f"{seed} data {numbers[0] // 100}"), fullness)
        for number in numbers:
            trial = Trial(prepared, seed, number)
            counts, gap_s, problems = trial.run()
            cluster.kill()
            if problems or counts["outages"]:
                cluster.dump(60)
                print(f"{'FAILED' if problems else 'SLOW'} {trial.story}, {fullness:.0%} full",
                      *problems, f"no service for {gap_s:.1f} s",
                      f"Repeat it with: {sys.argv[0]} --seed {seed} --first {number} --count 1",
                      sep="\n    ", flush=True)
            rows = ["total", f"kind: {trial.kind}", f"file: {trial.file}",
                    f"file and kind: {trial.file}, {trial.kind}"]
            rows += [f"part of data.mdb: {trial.part}"] * (trial.file == "data.mdb")
            results.append((rows, counts, gap_s))
    finally:
        cluster.destroy()
    return results


def campaign(seed, numbers, clusters=5):
    """Runs the trials with these numbers, prints the table, and returns its totals."""
    by_data = defaultdict(list)
    for number in numbers:
        by_data[number // 100, number % len(FULLNESS)].append(number)
    table, longest_s = defaultdict(Counter), 0
    with ProcessPoolExecutor(clusters) as pool:
        jobs = [pool.submit(run_trials, seed, some) for some in by_data.values()]
        for rows, counts, gap_s in itertools.chain.from_iterable(job.result() for job in jobs):
            longest_s = max(longest_s, gap_s)
            for row in rows:
                table[row].update(counts)
    print(" " * 44, *COLUMNS, sep="  ")
    for row, counts in sorted(table.items()):
        print(f"{row:44}", *(f"{counts[name]:{len(name)}}" for name in COLUMNS), sep="  ")
    report("gap beside a damaged node, s", longest_s)
    return table["total"]


class RandomDamage(ProcessTest):
    def test_clients_get_right_answers_and_the_node_repairs_itself(self):
        self.assertEqual(0, campaign(seeded_random().randrange(1_000_000), range(12))["failed"])


if __name__ == "__main__":
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--count", type=int, help="run this many trials instead of the test")
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--first", type=int, default=0, help="the number of the first trial")
    parser.add_argument("--clusters", type=int, default=5, help="how many run at a time")
    given, _ = parser.parse_known_args()
    if given.count:
        totals = campaign(given.seed, range(given.first, given.first + given.count),
                          given.clusters)
        sys.exit(totals["failed"] + totals["outages"] > 0)
    main()
