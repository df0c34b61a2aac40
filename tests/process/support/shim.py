"""Controls the clock and the disk of a node through the library in jepsen/shim."""

import ctypes
import errno
import mmap
import os
import struct
import time
from ctypes import c_int32, c_int64, c_uint32, c_uint64
from pathlib import Path

from support.http_client import Connection
from support.node import TICKETD

LIBRARY = Path(os.environ.get("TICKETD_TEST_SHIM", TICKETD.parent / "libticketd-shim.so"))
# Kinds of calls, as in jepsen/shim/control.h.
WRITES, GROWTH, SYNCS, NAMES, EXECUTIONS = 2, 4, 8, 16, 32


class Control(ctypes.Structure):  # pylint: disable=too-few-public-methods
    """Mirrors the struct Control in jepsen/shim/control.h."""
    _fields_ = [("failing", c_uint32), ("error", c_int32), ("passes", c_int64),
                ("failures", c_int64), ("hung", c_uint32), ("sync_delay_us", c_uint32),
                ("failed", c_uint64), ("synced", c_uint64), ("hanging", c_uint64),
                ("held", c_uint64), ("released", c_uint64), ("free_bytes", c_uint64),
                ("version", c_uint64), ("real", c_int64 * 6), ("monotonic", c_int64 * 6)]


class Shim:
    """Makes a node preload the shim library whenever it starts."""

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

    def stop_wall_clock(self, time_s):
        """Makes the node's wall clock show this time from now on."""
        true_ns, shown_ns, rate_ppm = time.time_ns(), time_s * 10**9, 1  # a rate of 0 means unset
        self.control.real[:3] = [true_ns, shown_ns, rate_ppm]

    def shift_wall_clock(self, seconds):
        """Makes the node's wall clock run this far ahead of the true time."""
        self.control.real[:3] = [0, int(seconds * 10**9), 1_000_000]


class Clock(Shim):
    """Controls a node's monotonic clock. Create it before starting the node. By default, it runs
    at a tenth of real speed, so that delays on a busy machine hardly affect the node's timers."""

    def __init__(self, node, speed=0.1):
        super().__init__(node)
        self.control.monotonic[:3] = [time.monotonic_ns()] * 2 + [int(speed * 1_000_000)]
        self.headers = []  # for a node that requires a token

    def stop(self):
        """Stops a clock that has run at real speed."""
        self.control.monotonic[:3] = [time.monotonic_ns()] * 2 + [1]  # a rate of 0 means unset

    def jump(self, seconds):
        self.control.monotonic[1] += int(seconds * 1e9)

    def advance(self, seconds):
        """Moves the clock forward, and waits until the node has run all timers that became due. The
        node must be serving requests."""
        with Connection(self.node.http_endpoint) as connection:
            # If the clock jumped during a write, the leader would think that its disk hangs.
            self._finish_writes(connection)
        self.jump(seconds)
        with Connection(self.node.http_endpoint) as connection:
            # This request starts a 1 ms timer, which fires after all timers that are overdue.
            response = connection.request("GET", "/lock/clock?number=0&wait_ms=1", self.headers)
            assert response.status == 404, response
            self._finish_writes(connection)

    def _finish_writes(self, connection):
        """Takes a number, which is issued only after all earlier entries are saved and applied."""
        response = connection.request("POST", "/seq/clock", self.headers)
        assert response.status == 200, response


class Writeback:
    """Simulates a failed kernel writeback of one of a node's files. Reads the shim's undo log
    (jepsen/shim/undo_format.h)."""

    HEADER, RECORD = struct.Struct("4Q"), struct.Struct("2I4Q")
    WRITTEN, SYNCED, SYNC_FAILED = 1, 3, 7
    SECTOR_BYTES = 512

    def __init__(self, shim, name):
        self.shim, self.file = shim, shim.node.directory / name

    def _open_log(self):
        return open(self.shim.directory / f"{self.file.stat().st_ino}.undo", "r+b")

    def fail(self):
        """Makes the next flush of the file fail, in whichever process it happens."""
        with self._open_log() as log:
            os.pwrite(log.fileno(), struct.pack("Q", errno.EIO), self.HEADER.size - 8)

    def _unflushed(self):
        """Returns (offset, previous contents) for each write that has not been flushed."""
        writes = {}
        with self._open_log() as log:
            used = self.HEADER.unpack(log.read(self.HEADER.size))[0]
            while log.tell() < used:
                kind, size, sequence, offset, length, _ = self.RECORD.unpack(
                    log.read(self.RECORD.size))
                before = log.read(size + -size % 8)[:size]
                if kind == self.WRITTEN:
                    writes[sequence] = offset, before.ljust(length, b"\0")
                elif kind == self.SYNCED:
                    writes = {later: write for later, write in writes.items() if later >= offset}
                elif kind == self.SYNC_FAILED:
                    break  # later flushes skip these writes
        return list(writes.values())

    def drop_pages(self, random, share):
        """Picks a random unflushed write, and undoes it and all later ones. Each affected sector is
        reverted with probability `share`. Call this after fail(), while the node is not running."""
        writes, sectors = self._unflushed(), {}
        for offset, before in writes[random.randrange(len(writes) // 2 + 1):]:
            for start in range(0, len(before), self.SECTOR_BYTES):
                sectors.setdefault(offset + start, before[start:start + self.SECTOR_BYTES])
        with open(self.file, "r+b") as file:
            for offset, before in sectors.items():
                if random.random() < share:
                    os.pwrite(file.fileno(), before, offset)
