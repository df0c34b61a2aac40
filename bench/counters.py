"""Processor time, system calls and allocations of a process."""

import os
import shutil
import struct
import subprocess
from pathlib import Path

TICK_US = 1_000_000 / os.sysconf("SC_CLK_TCK")
CALLS_EVENT = "raw_syscalls:sys_enter"


def cpu_us(pid):
    """Processor time of all threads so far. The resolution is a clock tick, some milliseconds."""
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rsplit(")", 1)[1].split()
    return (int(fields[11]) + int(fields[12])) * TICK_US


def allocations(path):
    """Reads a file that tests/micro/allocations.cpp writes."""
    return struct.unpack("=Q", Path(path).read_bytes())[0]


def counts_calls():
    """Returns True if perf is installed and may use the kernel's tracepoint for system calls."""
    return shutil.which("perf") is not None and subprocess.run(
        ["perf", "stat", "-e", CALLS_EVENT, "true"], capture_output=True, check=False
    ).returncode == 0


class Calls:
    """Counts the system calls of a process during a `with` block."""

    def __init__(self, pid):
        self.pid = pid
        self.count = None

    def __enter__(self):
        self.perf = subprocess.Popen(
            ["perf", "stat", "-x", ",", "-e", CALLS_EVENT, "-p", str(self.pid)],
            stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True)
        return self

    def __exit__(self, *_):
        self.perf.send_signal(2)
        _, text = self.perf.communicate()
        first = text.split(",", 1)[0].strip()
        self.count = int(first) if first.isdigit() else None
