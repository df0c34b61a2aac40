"""What processes use, according to the kernel: processor time, writes, memory and TCP segments."""

import contextlib
import os
import re
import subprocess
import threading
import time
from pathlib import Path
from typing import Iterator

MIB = 1 << 20
TICK_US = 1_000_000 / os.sysconf("SC_CLK_TCK")
SAMPLE_S = 0.02


def user_and_kernel_us(pid: int) -> tuple[float, float]:
    """Processor time of all threads so far. The resolution is a clock tick, some milliseconds."""
    fields = Path(f"/proc/{pid}/stat").read_text(encoding="utf-8").rsplit(")", 1)[1].split()
    return int(fields[11]) * TICK_US, int(fields[12]) * TICK_US


def cpu_us(pid: int) -> float:
    return sum(user_and_kernel_us(pid))


def exact_cpu_us(pid: int) -> float:
    """Processor time of all threads so far, from the clock that clock_getcpuclockid() names. Only a
    thread that is running lags, by up to a tick of the scheduler."""
    return time.clock_gettime(~pid << 3 | 2) * 1e6


def is_running(pid: int) -> bool:
    """Returns true if any thread runs, or waits for a core or for the disk."""
    for thread in os.listdir(f"/proc/{pid}/task"):
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):
            stat = Path(f"/proc/{pid}/task/{thread}/stat").read_bytes()
            if stat.rsplit(b")", 1)[1].split()[0] in (b"R", b"D"):
                return True
    return False


def written_bytes(pid: int) -> int:
    """Bytes written to files so far. ticketd writes whole blocks, so this equals the bytes that
    reach the disk, apart from file system metadata and blocks that are replaced in the page
    cache. Reads wchar rather than write_bytes, which adds a whole page cache folio even if only one
    block changed. wchar excludes ticketd's socket traffic, which does not go through write()."""
    for line in Path(f"/proc/{pid}/io").read_text(encoding="utf-8").splitlines():
        if line.startswith("wchar:"):
            return int(line.split()[1])
    return 0


def memory_kib(pid: int, field: str) -> int:
    """A field of /proc/PID/status: VmRSS, RssAnon, RssFile."""
    for line in Path(f"/proc/{pid}/status").read_text(encoding="utf-8").splitlines():
        if line.startswith(field + ":"):
            return int(line.split()[1])
    return 0


@contextlib.contextmanager
def peak_memory(pids: list[int]) -> Iterator[list[int]]:
    """Yields a list with the most anonymous memory of each process so far, in KiB. The caller may
    replace a process in `pids`. Takes samples, because the kernel's own peak includes mapped
    files."""
    peaks = [0] * len(pids)
    ended = threading.Event()

    def sample() -> None:
        while not ended.wait(SAMPLE_S):
            for place, pid in enumerate(pids):
                with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                    peaks[place] = max(peaks[place], memory_kib(pid, "RssAnon"))

    sampler = threading.Thread(target=sample)
    sampler.start()
    try:
        yield peaks
    finally:
        ended.set()
        sampler.join()


def sent_segments(addresses: list[str]) -> int:
    """Returns the TCP segments, including bare acknowledgments, that both ends of the open
    connections to these addresses have sent. Reads each socket's own counter with `ss`, so other
    traffic does not count."""
    ends = " or ".join(f"src {address} or dst {address}" for address in addresses)
    sockets = subprocess.run(["ss", "--tcp", "--info", "--numeric", "state", "established", ends],
                             capture_output=True, text=True, check=True).stdout
    return sum(map(int, re.findall(r"\bsegs_out:(\d+)", sockets)))
