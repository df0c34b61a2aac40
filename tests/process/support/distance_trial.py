"""Measures one cell of bench/distance on a new cluster. Prints the cell's text, and writes the logs
of the nodes to standard error:

    python3 -m support.distance_trial ticketd|etcd ROW ROUND_TRIP_MS REPETITIONS DIRECTORY
"""

import contextlib
import selectors
import statistics
import subprocess
import sys
import time
from functools import partial

from support.harness import CRASHES, Cluster
from support.http_client import Connection, NoAnswer
from support.isolation import is_in_memory
from support.network import Network, isolate
from support.sites import NEAR, EtcdSites, Sites, insist, outcome

RUN = (4800, 10_000, 200) * 2
RUN_MAX_S, NEAR_MAX_S, FAILOVER_MAX_S, BACKUP_MAX_S = 90, 20, 40, 20
BACKUP_BATCHES, BACKUP_TAKES, BACKUP_REFERENCE_BYTES = 100, 2000, 200


def takes(sites, round_trip_ms, repetitions):
    def round_trips(connection):
        request, began = sites.take(), time.monotonic()
        connection.send(request)
        response = connection.response()
        assert response.status == 200, response
        return (time.monotonic() - began) * 1000 / round_trip_ms
    sites.network.link_all(round_trip_ms=round_trip_ms)
    sites.begin()
    leader, medians = sites.leader(), []
    for node in (leader, sites.others(leader)[0]):
        with Connection(node.http_endpoint) as connection:
            medians.append(statistics.median(round_trips(connection) for _ in range(repetitions)))
    return "; ".join(f"{median:.1f}" for median in medians)


def batches(sites, round_trip_ms, repetitions, **link):
    sites.network.link_all(round_trip_ms=round_trip_ms, **link)
    sites.begin()
    left = [sites.batch(size) for size in RUN * repetitions]
    sites.wait_connected()
    node, term, failed, began = sites.leader(), sites.term(), 0, time.monotonic()
    while left and time.monotonic() < began + RUN_MAX_S * repetitions:
        if outcome(node, left[0]) == "done":
            del left[0]
        else:
            failed += 1
            time.sleep(0.1)
    seconds = f"over {RUN_MAX_S}" if left else f"{(time.monotonic() - began) / repetitions:.1f}"
    if not left:
        sites.wait_served()  # an election may be under way
    return f"{sites.term() - term} ({seconds} s, {failed})"


def _restart_leader(sites):
    leader = sites.leader()
    leader.stop()
    leader.rejoin()


def near(sites, round_trip_ms, repetitions, disturb):
    sites.begin_with_a_far_node(round_trip_ms)
    longest = 0
    for _ in range(repetitions):
        sites.wait_connected()
        disturb(sites)
        began = time.monotonic()
        while sites.leader().id not in NEAR:
            if time.monotonic() > began + NEAR_MAX_S:
                return f"over {NEAR_MAX_S}"
            time.sleep(0.1)
        longest = max(longest, time.monotonic() - began)
    return f"{longest:.1f}"


def _seconds_without_a_number(sites, leader):
    """Kills the leader. New clients keep coming, so a request that hangs hides no recovery."""
    with contextlib.ExitStack() as stack, selectors.DefaultSelector() as waiting:
        began = time.monotonic()
        leader.kill()
        while (passed := time.monotonic() - began) < FAILOVER_MAX_S:
            for node in sites.others(leader):
                connection = stack.enter_context(Connection(node.http_endpoint))
                connection.send(sites.take())
                waiting.register(connection, selectors.EVENT_READ)
            next_clients = time.monotonic() + max(0.004, passed / 20)
            while ready := waiting.select(next_clients - time.monotonic()):
                connection = waiting.unregister(ready[0][0].fileobj).fileobj
                with contextlib.suppress(NoAnswer):
                    if connection.response().status == 200:
                        return time.monotonic() - began
    raise AssertionError(f"no number for {FAILOVER_MAX_S} s")


def kills(sites, round_trip_ms, repetitions):
    sites.network.link_all(round_trip_ms=round_trip_ms)
    sites.begin()
    pauses, single = [], 0
    for _ in range(repetitions):
        sites.wait_connected()
        leader, term = sites.leader(), sites.term()
        pauses.append(_seconds_without_a_number(sites, leader) * 1000 / round_trip_ms)
        single += sites.term() == term + 1
        insist(leader.rejoin(), sites.take())
    return f"{statistics.median(pauses):.1f} ({max(pauses):.1f}); {single} of {repetitions}"


def restarts(sites, round_trip_ms, repetitions):
    sites.network.link_all(round_trip_ms=round_trip_ms)
    sites.begin()
    counts = []
    for _ in range(repetitions):
        sites.wait_connected()
        failures = sites.restart_under_load(sites.leader())
        print(f"failures in a restart: {failures}", file=sys.stderr)
        counts.append(len(failures))
    return f"{sum(counts)} ({sum(map(bool, counts))} of {repetitions})"


def backup(sites, round_trip_ms, repetitions):
    node, far_host, path = sites.cluster[1], 2, sites.cluster.directory / "backup"
    sites.network.link_all(round_trip_ms=round_trip_ms, mbit=100)
    sites.begin(node.id)
    for _ in range(BACKUP_BATCHES):
        insist(node, sites.batch(BACKUP_TAKES, BACKUP_REFERENCE_BYTES))
    rates = []
    for _ in range(repetitions):
        before, began = sites.network.received_bytes(far_host), time.monotonic()
        with sites.begin_backup(node, far_host, path) as process:
            try:
                said = process.communicate(timeout=BACKUP_MAX_S)
            except subprocess.TimeoutExpired:
                process.kill()
                size = sites.network.received_bytes(far_host) - before
                return f"{size * 8e-6 / BACKUP_MAX_S:.1f} (stopped)"
        assert process.returncode == 0, said
        size = path.stat().st_size
        rates.append(size * 8e-6 / (time.monotonic() - began))
        path.unlink()
    return f"{statistics.median(rates):.1f} ({size / 1e6:.0f} MB)"


ROWS = {
    "takes": takes,
    "batches-100": partial(batches, mbit=100),
    "batches-100-loss": partial(batches, mbit=100, loss=0.01),
    "batches-10": partial(batches, mbit=10),
    "batches-10-loss": partial(batches, mbit=10, loss=0.01),
    "near-restart": partial(near, disturb=_restart_leader),
    "near-return": partial(near, disturb=Sites.stop_near_nodes_in_turn),
    "kills": kills,
    "restarts": restarts,
    "backup": backup,
}


def main():
    server, row, round_trip_ms, repetitions, directory = (sys.argv[at] for at in range(1, 6))
    if reason := isolate():
        sys.exit(reason)
    with Network(3) as network:
        options = ("--durability", "low") if is_in_memory(directory) else ()
        cluster = Cluster(*options, parent=directory)
        try:
            sites = {"ticketd": Sites, "etcd": EtcdSites}[server](cluster, network)
            print(ROWS[row](sites, int(round_trip_ms), int(repetitions)))
            assert not any(node.log.find(CRASHES) for node in sites.nodes), "a node has crashed"
        finally:
            with contextlib.redirect_stdout(sys.stderr):
                cluster.dump(sys.maxsize)
            cluster.destroy()


if __name__ == "__main__":
    main()
