"""What can be wrong with one machine. Each trouble lasts for a `with` block:

    shims = begin_with_shims(cluster)
    with slow_disk(shims[3], 300):
        ...
    revive(cluster[3])
"""

import contextlib
import errno
import threading
from functools import partial

from support.shim import GROWTH, NAMES, SYNCS, WRITES, Shim


def begin_with_shims(cluster, size=3, network=None):
    """Starts the nodes of an empty cluster. Returns their shims by id."""
    shims = {node_id: Shim(cluster.add(node_id)) for node_id in range(1, size + 1)}
    if network:
        for node in cluster.nodes.values():
            network.place(node)
    cluster[1].start()
    for node_id in range(2, size + 1):
        cluster[node_id].join(cluster[1])
    return shims


def revive(node):
    """Restarts the node if it has exited, as a supervisor does."""
    if not node.running:
        node.wait_exit()
        node.rejoin(wait=False)


@contextlib.contextmanager
def _disk(shim, **fields):
    for name, value in fields.items():
        setattr(shim.control, name, value)
    try:
        yield
    finally:
        for name in reversed(fields):
            setattr(shim.control, name, 0)


def slow_disk(shim, flush_ms):
    return _disk(shim, sync_delay_us=flush_ms * 1000)


def hung_disk(shim):
    return _disk(shim, hung=WRITES | SYNCS | NAMES)


def stalled_checkpoint(shim):
    """Writes block if they extend a file. Checkpoints do that, but the journal has a fixed size."""
    return _disk(shim, hung=GROWTH)


def nearly_full_disk(shim):
    """The disk reports a free MiB, but all writes succeed."""
    return _disk(shim, free_bytes=1 << 20)


def full_disk(shim):
    return _disk(shim, error=errno.ENOSPC, failures=-1, failing=GROWTH)


def failing_writes(shim):
    return _disk(shim, error=errno.EIO, failures=-1, failing=WRITES | SYNCS)


@contextlib.contextmanager
def killed(shim):
    shim.node.kill()
    yield


@contextlib.contextmanager
def frozen(shim):
    shim.node.pause()
    try:
        yield
    finally:
        shim.node.resume()


@contextlib.contextmanager
def starved(shim, period_ms):
    """The node runs only for the last tenth of each period."""
    over = threading.Event()

    def starve():
        while not over.is_set():
            with frozen(shim):
                over.wait(0.9 * period_ms / 1000)
            over.wait(0.1 * period_ms / 1000)
    thread = threading.Thread(target=starve, daemon=True)
    shim.node.pause()
    thread.start()
    try:
        yield
    finally:
        over.set()
        thread.join()
        shim.node.resume()


@contextlib.contextmanager
def wrong_clock(shim, days):
    shim.shift_wall_clock(days * 86400)
    try:
        yield
    finally:
        shim.shift_wall_clock(0)


@contextlib.contextmanager
def bad_network(network, host, outward=True, inward=True, **link):
    """Affects the paths between the host and the other hosts. Clients still reach every node."""
    others = network.others(host)
    if outward:
        network.one_way([host], others, **link)
    if inward:
        network.one_way(others, [host], **link)
    try:
        yield
    finally:
        network.link([host], others)


# Arguments of bad_network().
NETWORK_TROUBLES = {
    "cut-off": {"loss": 1},
    "cannot-send": {"loss": 1, "inward": False},
    "cannot-receive": {"loss": 1, "outward": False},
    "loss-30": {"loss": 0.3},
    "wrong-mtu": {"mtu": 1450},
    "thin-link": {"mbit": 0.5},
    "delay-300ms": {"round_trip_ms": 300},
    "no-new-connections": {"connects": False},
}
TROUBLES = {
    "killed": killed,
    "frozen": frozen,
    "flush-100ms": partial(slow_disk, flush_ms=100),
    "flush-300ms": partial(slow_disk, flush_ms=300),
    "flush-1000ms": partial(slow_disk, flush_ms=1000),
    "hung-disk": hung_disk,
    "stalled-checkpoint": stalled_checkpoint,
    "nearly-full": nearly_full_disk,
    "full": full_disk,
    "failing-writes": failing_writes,
    "starved-200ms": partial(starved, period_ms=200),
    "starved-1000ms": partial(starved, period_ms=1000),
    "clock-behind": partial(wrong_clock, days=-4),
    "clock-ahead": partial(wrong_clock, days=4),
}
