"""Three nodes under the load of a series with ordered dates. Node 3 has the bad machine.

As a program, measures one cell of `bench/cost --only trouble`, and prints it as JSON:

    python3 -m support.trouble_trial TROUBLE leader|follower PHASE SECONDS DIRECTORY

PHASE is serving, batches or repairing.
"""

import contextlib
import itertools
import json
import mmap
import os
import sys
import threading
import time
from collections import namedtuple
from datetime import datetime, timedelta, timezone

from support.harness import Cluster, close_cleanly, wait_until
from support.http_client import Connection, NoAnswer, NotConnected
from support.network import Network, isolate
from support.shim import SYNCS
from support.troubles import (NETWORK_TROUBLES, TROUBLES, bad_network, begin_with_shims, revive,
                              slow_disk)

JSON = ["Accept: application/json"]
FIRST_REFERENCE = "the-first-order"
DAMAGE_FOUND = "restarted because of damaged data"
PAUSE_S = 0.01
BATCH_TAKES, BATCH_PAUSE_S = 500, 0.2
# Clients give a healthy node longer than its own time limit, and the bad one a second.
HEALTHY_TIMEOUT_S, BAD_TIMEOUT_S = 7, 1
# The register's times are whole seconds.
TIME_ERROR_MAX_S = 2

# A request with all its repetitions. `node` got it first.
Take = namedtuple("Take", "node reference number sent answered")


def ask(node, method, target, timeout_s=HEALTHY_TIMEOUT_S, body=b""):
    """Returns the response, or None if the client should repeat the request."""
    with contextlib.suppress(NotConnected, NoAnswer):
        with Connection(node.http_endpoint, timeout_s) as connection:
            response = connection.request(method, target, JSON, body)
            return None if response.status in (503, 504) else response
    return None


def fetch(node, method, target):
    """Repeats a request until it succeeds, and returns its JSON."""
    response = wait_until(lambda: ask(node, method, target), f"{target} at node {node.id}")
    assert response.status == 200, response
    return json.loads(response.body)


class Clients:  # pylint: disable=too-many-instance-attributes
    """Threads that take numbers: two at each healthy node, and one that tries the bad node first.
    One more sends a date that is too far in the future, which only a wrong clock would accept.
    With `batches`, every request is a batch, because a single take could reveal a trouble to the
    leader that batches do not."""

    def __init__(self, healthy, bad, batches):
        self.healthy, self.bad, self._batches = healthy, bad, batches
        self.takes, self.wrong = [], []
        self._today = datetime.now(timezone.utc).date()
        self._over = threading.Event()
        for name in ("invoices", "mistakes"):
            fetch(healthy[0], "PUT", f"/series/{name}?dates=ordered")
        self._take(healthy, FIRST_REFERENCE)
        routes = [healthy, healthy[::-1]] * 2 + [[bad, *healthy]]
        self._threads = [threading.Thread(target=self._take_numbers, args=each, daemon=True)
                         for each in enumerate(routes)]
        if not batches:
            self._threads.append(threading.Thread(target=self._send_future_dates, daemon=True))
        for thread in self._threads:
            thread.start()

    def _take(self, nodes, reference):
        if self._batches:
            references = [f"{reference}-{index:032}" for index in range(BATCH_TAKES)]
            takes = [{"reference": each, "date": str(self._today)} for each in references]
            method, target, body = "POST", "takes", json.dumps({"takes": takes}).encode()
        else:
            references = [reference]
            method, target, body = "PUT", f"refs/{reference}?date={self._today}", b""
        sent = time.time()
        for node in itertools.cycle(nodes):
            response = ask(node, method, f"/series/invoices/{target}",
                           BAD_TIMEOUT_S if node is self.bad else HEALTHY_TIMEOUT_S, body)
            if response and response.status == 200:
                answered, answer = time.time(), json.loads(response.body)
                numbers = answer["numbers"] if self._batches else [answer["number"]]
                self.takes.extend([Take(nodes[0], each, int(number), sent, answered)
                                   for each, number in zip(references, numbers, strict=True)])
                return
            if response:
                self.wrong.append(f"node {node.id} said {response.status} {response.text.strip()}")
            if self._over.wait(PAUSE_S):
                return

    def _take_numbers(self, client, nodes):
        for turn in itertools.count(1):
            # Every tenth request repeats an earlier one.
            self._take(nodes, f"order-{client}-{turn if turn % 10 else turn // 10}")
            if self._over.wait(BATCH_PAUSE_S if self._batches else PAUSE_S):
                return

    def _send_future_dates(self):
        date = self._today + timedelta(days=5)
        for turn, node in enumerate(itertools.cycle([self.bad, *self.healthy])):
            response = ask(node, "PUT", f"/series/mistakes/refs/m{turn}?date={date}", BAD_TIMEOUT_S)
            if response and response.status == 200:
                self.wrong.append(f"node {node.id} accepted the date {date}")
            if self._over.wait(5 * PAUSE_S):
                return

    def wait_served(self, count=1):
        """Waits until `count` requests that begin at each healthy node from now on have numbers."""
        now, known = time.time(), len(self.takes)

        def is_served():
            nodes = [take.node for take in self.takes[known:] if take.sent > now]
            return all(nodes.count(node) >= count for node in self.healthy)
        wait_until(is_served, lambda: f"numbers at the healthy nodes {self.wrong[-1:]}")

    def stop(self):
        self._over.set()
        for thread in self._threads:
            thread.join()

    def check(self):
        """Compares all answers with the register, and returns what is wrong. Call stop() first."""
        lines, after = [], 0
        while after is not None:
            page = fetch(self.bad, "GET", f"/series/invoices/numbers?limit=1000&after={after}")
            lines, after = lines + page["numbers"], page["next"]
        wrong, register = list(self.wrong), {line["reference"]: line for line in lines}
        if [int(line["number"]) for line in lines] != list(range(1, len(register) + 1)):
            wrong.append("the register has a gap, or a reference with two numbers")
        first_takes = {}
        for take in self.takes:
            line, first = register.get(take.reference), first_takes.setdefault(take.reference, take)
            if not line or int(line["number"]) != take.number:
                wrong.append(f"{take.reference} got {take.number}, but the register has {line}")
                continue
            issued = datetime.fromisoformat(line["time"]).timestamp()
            if not first.sent - TIME_ERROR_MAX_S < issued < first.answered + TIME_ERROR_MAX_S:
                wrong.append(f"number {take.number} has the wrong time {line['time']}")
        return wrong


class Trial:
    """Starts the nodes of an empty cluster, and the clients."""

    def __init__(self, cluster, network=None, batches=False):
        self.cluster, self.network = cluster, network
        self.shims = begin_with_shims(cluster, network=network)
        self.bad, self.shim = cluster[3], self.shims[3]
        self.clients = Clients([cluster[1], cluster[2]], self.bad, batches)
        self._old_incarnations = set()

    def trouble(self, name):
        """Returns a context in which the bad machine has this trouble."""
        if name in NETWORK_TROUBLES:
            return bad_network(self.network, self.bad.id, **NETWORK_TROUBLES[name])
        return TROUBLES[name](self.shim)

    def give_role(self, role):
        self.wait_healthy()
        self.cluster.lead(self.bad if role == "leader" else self.cluster[1])
        self.clients.wait_served()

    def wait_healthy(self):
        def is_healthy():
            revive(self.bad)
            return (not self.is_repairing() and
                    all(self._health(node).code == 0 for node in (self.bad, self.cluster[1])))
        wait_until(is_healthy, lambda: f"a healthy cluster: {self._health(self.cluster[1])}", 60)
        self.cluster.wait_voters(1, 2, 3)

    @staticmethod
    def _health(node):
        return node.ticketd("status", "--check")

    def finish(self):
        """Waits until the cluster has recovered. Returns the wrong answers."""
        self.wait_healthy()
        self.clients.wait_served()
        self.clients.stop()
        self.cluster.wait_equal()
        return self.clients.check()

    @contextlib.contextmanager
    def all_disks_slow(self, flush_ms):
        with contextlib.ExitStack() as stack:
            for shim in self.shims.values():
                stack.enter_context(slow_disk(shim, flush_ms))
            yield

    # --- Repairs ----------------------------------------------------------------------------------

    def damage(self):
        """Damages the first line of the bad node's register, and reads it until the node restarts.
        Returns with the node's flushes held."""
        self._old_incarnations = {member["incarnation"] for member in self._bad_members()}
        since, path = len(self.bad.log.lines), self.bad.directory / "data.mdb"
        over = threading.Event()

        def damage_and_read(file):
            while not over.wait(0.1):  # a checkpoint may write an intact copy
                with mmap.mmap(file.fileno(), 0, prot=mmap.PROT_READ) as data:
                    offset = -1
                    # Python 3.11 reads one byte beyond a search, and that byte may not be mapped.
                    while (offset := data.find(FIRST_REFERENCE.encode(), offset + 1, -1)) >= 0:
                        os.pwrite(file.fileno(), b"T", offset)
                ask(self.bad, "GET", "/series/invoices/numbers?limit=1", 0.1)
        with open(path, "r+b") as file:
            thread = threading.Thread(target=damage_and_read, args=(file,), daemon=True)
            thread.start()
            try:
                self.hold_flush_when(lambda: self.bad.log.find(DAMAGE_FOUND, since))
            finally:
                over.set()
                thread.join()

    def hold_flush_when(self, condition):
        """Calls condition() during each flush of the bad node, and holds the flush once it is
        true."""
        disk, deadline = self.shim.control, time.monotonic() + 90
        disk.hung = SYNCS
        while True:
            assert time.monotonic() < deadline, "the repair did not reach the expected step"
            revive(self.bad)
            if (held := disk.held) > disk.released:
                if condition():
                    return
                disk.released = held
            time.sleep(0.001)  # with a longer pause, the node might never catch up

    def release_flushes(self):
        """Ends hold_flush_when(), unless the whole disk has begun to hang."""
        if self.shim.control.hung == SYNCS:
            self.shim.control.hung = 0

    def _bad_members(self):
        return [member for node in self.clients.healthy
                for member in fetch(node, "GET", "/status")["members"]
                if member["id"] == self.bad.id]

    def _new_suffrages(self):
        return [member["suffrage"] for member in self._bad_members()
                if member["incarnation"] not in self._old_incarnations]

    def is_repairing(self):
        return (self.bad.directory / "damaged").exists()

    def is_readmitted(self):
        return bool(self._new_suffrages())

    def is_promoted(self):
        return "voter" in self._new_suffrages()


def _suffer(trial, trouble, seconds):
    """Returns the beginning and the end of the trouble."""
    with contextlib.ExitStack() as stack:
        if trouble.startswith("all-"):
            stack.enter_context(trial.all_disks_slow(int(trouble[4:].removesuffix("ms"))))
        elif trouble != "damaged":
            stack.enter_context(trial.trouble(trouble))
        elif trial.is_repairing():  # the new database may have no register yet
            os.truncate(trial.bad.directory / "data.mdb", 2 * mmap.PAGESIZE)
        else:
            trial.damage()
        trial.release_flushes()
        if trouble == "stalled-checkpoint":
            wait_until(lambda: trial.shim.control.hanging, "a checkpoint that stalls")
        began = time.time()
        time.sleep(seconds)
        return began, time.time()


def _suffer_in_repair(trial, trouble, role, seconds):
    """Returns the periods of trouble: one from the readmission on, and one from the promotion."""
    periods = []
    trial.damage()
    if trouble != "damaged":  # a node refuses a fourth repair
        trial.hold_flush_when(trial.is_readmitted)
        periods.append(_suffer(trial, trouble, seconds))
        trial.hold_flush_when(lambda: True)
        if trial.is_promoted():  # the trouble was mild, so another repair is needed
            trial.release_flushes()
            trial.give_role(role)
            trial.damage()
    trial.hold_flush_when(trial.is_promoted)
    return [*periods, _suffer(trial, trouble, seconds)]


def measure(trial, trouble, role, phase, seconds):
    cluster = trial.cluster
    trial.give_role(role)
    term, began = cluster[1].status()["term"], time.time()
    periods = (_suffer_in_repair(trial, trouble, role, seconds) if phase == "repairing"
               else [_suffer(trial, trouble, seconds)])
    wrong = trial.finish()
    takes = [take for take in trial.clients.takes
             if take.node is not trial.bad and take.answered > began]
    return {"wait_s": max(take.answered - take.sent for take in takes),
            "rate": min(sum(start < take.answered < end for take in takes) / (end - start)
                        for start, end in periods),
            "elections": cluster[1].status()["term"] - term, "wrong": wrong}


def main():
    trouble, role, phase, seconds, directory = (sys.argv[at] for at in range(1, 6))
    if trouble in NETWORK_TROUBLES and isolate():
        print(json.dumps({"skipped": isolate(), "wrong": []}))
        return
    cluster = Cluster(parent=directory)
    try:
        with Network(3) if trouble in NETWORK_TROUBLES else contextlib.nullcontext() as network:
            trial = Trial(cluster, network, batches=phase == "batches")
            result = measure(trial, trouble, role, phase, float(seconds))
            close_cleanly(cluster)
        print(json.dumps(result))
    finally:
        with contextlib.redirect_stdout(sys.stderr):
            cluster.dump()


if __name__ == "__main__":
    main()
