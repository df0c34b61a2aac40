"""System calls and allocations of a process."""

import shutil
import struct
import subprocess
from pathlib import Path

CALLS_EVENT = "raw_syscalls:sys_enter"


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
