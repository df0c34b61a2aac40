#!/usr/bin/python3
# ctest: harness
"""Processes of all four libraries share a sequence and a lock while everything fails. The checkers
of ticketd-jepsen judge the results. TICKETD_TEST_SCALE=5 makes five rounds of the faults."""

import collections
import contextlib
import re
import signal
import subprocess
import sys
import threading
import time
from pathlib import Path
from random import Random

from support import isolation
from support.compiled import go_program, java_program
from support.cut_links import CutLinks
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.libraries import environment, require_gevent
from support.library_history import CHECKER, ID_KINDS, Record, check_ids, check_lock
from support.node import ROOT, Log
from support.pace import assert_holds, scaled
from support.packages import require
from support.slow_link import SlowLink
from support.tiers import tier

HERE = Path(__file__).resolve().parent
PYTHON = [sys.executable, "-B", HERE / "drivers/trial_worker.py"]
COMMANDS = {"threads": [*PYTHON, "threads"], "asyncio": [*PYTHON, "asyncio"],
            "gevent": [sys.executable, "-Bm", "gevent.monkey", PYTHON[-1], "gevent"],
            "late gevent": [*PYTHON, "gevent"],
            "node": ["node", HERE / "drivers/trial_worker.mjs"]}
STEADY_KINDS = ("ordered", "cached")  # which workers take without a command
ROUNDS = scaled(1)
OUTAGE_SECONDS = 10
# assert_holds() asks at most ten times per second, so a cache of this size lasts on any machine.
RESERVE = 10 * OUTAGE_SECONDS + 1


def command_of(style):
    if style == "go":
        return go_program(HERE / "drivers/trial_worker.go")
    if style == "java":
        return java_program("TrialWorker", HERE / "drivers/TrialWorker.java")
    return COMMANDS[style]


class Links(contextlib.ExitStack):
    """Connects one worker to all nodes. Data is often held back for a moment, so that other workers
    get larger ids while a reply is on its way."""

    def __init__(self, cluster, random):
        super().__init__()
        self.is_cut = False
        self.urls = []
        for node in cluster.nodes.values():
            port = isolation.free_port()
            self.enter_context(SlowLink(("127.0.0.1", port), node.http_endpoint, None,
                                        is_cut=lambda _: self.is_cut or random.random() < 0.2))
            self.urls.append(f"http://127.0.0.1:{port}")


class Worker:
    """Runs a process of a trial worker in drivers/, and adds its records to the trial's."""

    def __init__(self, trial, style):
        self._trial, self._style = trial, style
        self._log = Log()
        self._latest = collections.Counter()
        self.links = trial.enterContext(Links(trial.cluster, Random(trial.random.random())))
        self.start()
        trial.addCleanup(self.kill)

    def start(self):
        self.process = subprocess.Popen(  # pylint: disable=consider-using-with
            ["setpriv", "--pdeathsig", "KILL", *command_of(self._style),
             str(self._trial.random.randrange(1, 2**30)), str(RESERVE)],
            env=environment(TICKETD_NODES=",".join(self.links.urls),
                            PYTHONPATH=f"{ROOT / 'clients/python'}:{HERE}"),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE)
        isolation.started.add(self.process.pid)
        self._log.follow(self.process.stderr)
        self._reader = threading.Thread(target=self._read, daemon=True)
        self._reader.start()

    def _read(self):
        with self.process.stdout as lines:
            for kind, *numbers in map(bytes.split, lines):
                record = Record(kind.decode(), *map(int, numbers))
                self._trial.records.append(record)
                moment = record.ended if record.kind == "holds" else record.began
                self._latest[record.kind] = max(self._latest[record.kind], moment)

    def kill(self):
        self.process.kill()
        self.process.wait()
        self.process.stdin.close()
        self._reader.join()

    def wait_for(self, kind, since):
        def describe():
            return "\n".join([f"{kind!r} from the {self._style} worker", *self._log.lines[-30:]])

        wait_until(lambda: self._latest[kind] > since or self.process.poll(), describe, 100)
        assert self.process.poll() is None, f"a crash instead of {describe()}"

    def tell(self, command):
        self.process.stdin.write(f"{command}\n".encode())
        self.process.stdin.flush()

    def run(self, command):
        since = time.monotonic_ns()
        self.tell(command)
        self.wait_for("done", since)

    @contextlib.contextmanager
    def holding(self):
        self.run("keep")
        self.wait_for("holds", time.monotonic_ns())
        yield
        self.run("share")


class Trial(ProcessTest):
    python_styles = ("threads", "asyncio")

    def setUp(self):
        require("node", "nodejs")
        assert CHECKER.exists(), f"{CHECKER} does not exist: build the target ticketd-jepsen"
        self.random = seeded_random()
        self.records = []
        self.peer_links = self.enterContext(CutLinks())
        self.cluster = self.new_cluster(3, links=self.peer_links)
        self.pythons = [Worker(self, style) for style in self.python_styles]
        self.others = [Worker(self, style) for style in ("node", "go", "java")]
        self.workers = self.pythons + self.others

    def work(self, without=None):
        """Waits until each worker has got ids of each kind, and has held the lock."""
        since = time.monotonic_ns()
        for worker in self.workers:
            if worker is not without:
                for kind in (*STEADY_KINDS, "holds"):
                    worker.wait_for(kind, since)

    def take_from_reserves(self):
        since = time.monotonic_ns()
        for worker in self.workers:
            worker.tell("reserve")
        for worker in self.workers:
            worker.wait_for("reserve", since)
        return True

    def kill_all_nodes(self):
        """Needs reserves that are still unused."""
        self.take_from_reserves()
        self.cluster.kill()
        assert_holds(self.take_from_reserves, "the caches serve", OUTAGE_SECONDS)
        self.take_from_reserves()
        for node in self.cluster.nodes.values():
            node.rejoin()
        for _ in range(RESERVE):  # more than is left
            self.take_from_reserves()

    def kill_leader(self):
        leader = self.cluster.leader()
        leader.kill()
        self.work()
        leader.rejoin()

    def freeze_leader(self):
        leader = self.cluster.leader()
        leader.pause()
        self.work()
        leader.resume()

    def cut_off_leader(self):
        self.peer_links.cut_off(self.cluster.leader())
        self.work()
        self.peer_links.heal()

    def kill_holder(self, worker):
        with worker.holding():
            worker.kill()
            worker.start()

    def freeze_holder(self, worker):
        with worker.holding():
            worker.process.send_signal(signal.SIGSTOP)
            self.work(without=worker)
            worker.process.send_signal(signal.SIGCONT)

    def cut_off_holder(self, worker):
        with worker.holding():
            worker.links.is_cut = True
            self.work(without=worker)
            worker.links.is_cut = False

    def fork_holder(self, worker):
        with worker.holding():
            worker.run("fork")

    def faults(self):
        yield (self.kill_all_nodes,)
        for _ in range(ROUNDS):
            faults = [(self.kill_leader,), (self.freeze_leader,), (self.cut_off_leader,)]
            faults += [(self.fork_holder, worker) for worker in self.pythons]
            faults += [(self.kill_holder, self.random.choice(self.workers))]
            for fault in (self.freeze_holder, self.cut_off_holder):
                faults += [(fault, worker)
                           for worker in (self.random.choice(self.pythons), *self.others)]
            self.random.shuffle(faults)
            yield from faults

    def of_kind(self, kind):
        return sorted((record for record in self.records if record.kind == kind),
                      key=lambda record: record.ended)

    def assert_finds(self, finding, check, victim, **changes):
        records = [each._replace(**changes) if each is victim else each for each in self.records]
        self.assertIn(finding, self.assert_exit(1, check(records)).out)

    def assert_one_wrong_record_is_found(self):
        ordered, holds = map(self.of_kind, ("ordered", "holds"))
        self.assert_finds("issued twice", check_ids, self.of_kind("cached")[-1], pid=0,
                          first=ordered[0].last, last=ordered[0].last)
        now = time.monotonic_ns()
        for call, *_ in map(self.of_kind, STEADY_KINDS):
            self.assert_finds("got a lower number", check_ids, call, began=now, ended=now)
        successor = next(each for each in holds if each.pid != holds[0].pid)
        last = holds[holds.index(successor) - 1]
        self.assert_finds("outdated number", check_lock, last, pid=0, ended=successor.ended + 1)

    def test_no_id_is_repeated_or_out_of_order_and_no_lock_has_two_holders(self):
        self.work()
        for fault, *victims in self.faults():
            began = time.monotonic()
            fault(*victims)
            self.work()
            print(f"{fault.__name__}: {time.monotonic() - began:.1f} s", file=sys.stderr)
        for worker in self.workers:
            worker.kill()

        for kind in ID_KINDS:
            counts = [call.last - call.first + 1 for call in self.of_kind(kind)]
            print(f"{kind}: {sum(counts)} ids in {len(counts)} calls", file=sys.stderr)
        print(f"{len(self.of_kind('failed'))} calls failed or were canceled, and "
              f"{len(self.of_kind('lost'))} losses were signaled", file=sys.stderr)
        ids, lock = check_ids(self.records), check_lock(self.records)
        self.assertEqual((0, 0), (ids.code, lock.code), f"\n{ids}\n{lock}")
        print(re.search(r"locks changed hands \d+ times", lock.out)[0], file=sys.stderr)
        self.assert_one_wrong_record_is_found()


@tier("long")
class WithGevent(Trial):
    python_styles = ("gevent", "late gevent")  # patched before and after the import
    setUpClass = staticmethod(require_gevent)


if __name__ == "__main__":
    main()
