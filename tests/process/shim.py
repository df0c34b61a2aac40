"""Controls the clock and the disk of a node through the library in jepsen/shim."""

import ctypes
import mmap
import time
from ctypes import c_int32, c_int64, c_uint32, c_uint64

from http_client import Connection
from node import TICKETD

LIBRARY = TICKETD.parent / "libticketd-shim.so"


class Control(ctypes.Structure):  # pylint: disable=too-few-public-methods
    """The layout of jepsen/shim/control.h."""
    _fields_ = [("failing", c_uint32), ("error", c_int32), ("passes", c_int64),
                ("failures", c_int64), ("hung", c_uint32), ("sync_delay_us", c_uint32),
                ("failed", c_uint64), ("synced", c_uint64), ("hanging", c_uint64),
                ("version", c_uint64), ("real", c_int64 * 6), ("monotonic", c_int64 * 6)]


class Shim:  # pylint: disable=too-few-public-methods
    """Makes all later processes of a node load the library."""

    def __init__(self, node):
        assert LIBRARY.exists(), f"{LIBRARY} does not exist: build the target ticketd-shim"
        self.node = node
        node.directory = node.directory.resolve()
        self.directory = node.directory.with_suffix(".shim")
        self.directory.mkdir()
        with open(self.directory / "control", "w+b") as file:
            file.truncate(ctypes.sizeof(Control))
            self.control = Control.from_buffer(mmap.mmap(file.fileno(), 0))
        node.under = ["env", f"LD_PRELOAD={LIBRARY}", f"TICKETD_SHIM_DIRECTORY={self.directory}",
                      f"TICKETD_SHIM_DATA={node.directory}"]


class Clock(Shim):
    """The monotonic clock of a node that has not started yet. It runs at a tenth of the real speed,
    so that a busy machine hardly affects how much time passes for the node."""

    def __init__(self, node):
        super().__init__(node)
        self.control.monotonic[:3] = [time.monotonic_ns()] * 2 + [100_000]

    def jump(self, seconds):
        self.control.monotonic[1] += int(seconds * 1e9)

    def advance(self, seconds):
        """Jumps, and waits until the node has run the timers that were due. The node must serve."""
        self.jump(seconds)
        with Connection(self.node.http_endpoint) as connection:
            # The timer of this request expires after all earlier ones.
            response = connection.request("GET", "/lock/clock?number=0&wait_ms=1")
            assert response.status == 404, response
