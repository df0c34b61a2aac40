"""Delays the flushes of any program, as a disk in a cloud does.

A preloaded library would miss Go, which makes its own system calls. So a seccomp filter hands each
flush to a supervisor process, which lets it go on after the delay. Other calls stay in the kernel.
Flushes overlap, as if each server had its own disk. This needs Linux 5.19.

A write is a flush too if its file was opened with O_DSYNC or O_SYNC. A filter sees only a call's
arguments, so the supervisor opens such files itself, with descriptors that the filter knows.
Writes through a copy from dup() are not delayed."""

import collections
import contextlib
import ctypes
import fcntl
import multiprocessing
import os
import platform
import select
import signal
import struct
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any, Callable, NamedTuple, Self, TypeVar

from servers import Failed
from tables import say

CLOUD_DELAY_S = 0.001
# These end at the usual limit of open files.
SYNCHRONOUS_FDS = range(960, 1024)

T = TypeVar("T")


class Calls(NamedTuple):
    """The numbers of an architecture's system calls."""

    seccomp: int
    openat: int
    flushes: tuple[int, ...]  # fsync, fdatasync, msync
    writes: tuple[int, ...]  # write, pwrite64, writev, pwritev


CALLS = {"x86_64": Calls(317, 257, (74, 75, 26), (1, 18, 20, 296)),
         "aarch64": Calls(277, 56, (82, 83, 227), (64, 68, 66, 70))}

# From linux/prctl.h, linux/seccomp.h and linux/filter.h.
PR_SET_PDEATHSIG, PR_SET_TIMERSLACK, PR_SET_NO_NEW_PRIVS = 1, 29, 38
SET_MODE_FILTER, SPEC_ALLOW, NEW_LISTENER, WAIT_KILLABLE_RECV = 1, 4, 8, 32
NOTIF_RECV, NOTIF_SEND, NOTIF_ADDFD = 0xC0502100, 0xC0182101, 0x40182103
RET_ALLOW, RET_USER_NOTIF = 0x7FFF0000, 0x7FC00000
FLAG_CONTINUE, FLAG_SETFD, FLAG_SEND = 1, 1, 2
LOAD, IF_EQUAL, IF_AT_LEAST, IF_ANY_BIT, RETURN = 0x20, 0x15, 0x35, 0x45, 0x06
NUMBER_AT, FIRST_ARGUMENT_AT, THIRD_ARGUMENT_AT = 0, 16, 32
NOTIFICATION = struct.Struct("QI4xi12x6Q")
AT_FDCWD, PATH_MAX = -100, 4096

libc = ctypes.CDLL(None, use_errno=True)


def prctl(option: int, value: int) -> None:
    libc.prctl(option, *map(ctypes.c_ulong, (value, 0, 0, 0)))


def filter_for(calls: Calls) -> list[tuple[int, int, int, int]]:
    """Returns the instructions. A condition skips its first count if true, or else its second."""
    notify, allow = (RETURN, 0, 0, RET_USER_NOTIF), (RETURN, 0, 0, RET_ALLOW)
    opening = [(LOAD, 0, 0, THIRD_ARGUMENT_AT), (IF_ANY_BIT, 0, 1, os.O_DSYNC), notify, allow]
    writing = [(LOAD, 0, 0, FIRST_ARGUMENT_AT), (IF_AT_LEAST, 0, 2, SYNCHRONOUS_FDS.start),
               (IF_AT_LEAST, 1, 0, SYNCHRONOUS_FDS.stop), notify, allow]
    rules = {calls.openat: opening, **dict.fromkeys(calls.flushes, [notify]),
             **dict.fromkeys(calls.writes, writing)}
    program = [(LOAD, 0, 0, NUMBER_AT)]
    for number, rule in rules.items():
        program += [(IF_EQUAL, 0, len(rule), number), *rule]
    return [*program, allow]


def install_filter(calls: Calls) -> int:
    """Filters the calling thread and its future children. Returns the supervisor's descriptor."""
    program = filter_for(calls)
    code = ctypes.create_string_buffer(b"".join(struct.pack("HBBI", *each) for each in program))
    prctl(PR_SET_NO_NEW_PRIVS, 1)
    listener: int = libc.syscall(calls.seccomp, SET_MODE_FILTER,
                                 SPEC_ALLOW | NEW_LISTENER | WAIT_KILLABLE_RECV,
                                 struct.pack("HP", len(program), ctypes.addressof(code)))
    if listener < 0:
        raise Failed("cannot delay flushes, which needs seccomp and Linux 5.19: "
                     + os.strerror(ctypes.get_errno()))
    return listener


def is_synchronous(thread: Path, descriptor: int) -> bool:
    """A server with many clients may have a socket among SYNCHRONOUS_FDS."""
    words = (thread / f"fdinfo/{descriptor}").read_text().split()
    return bool(int(words[words.index("flags:") + 1], 8) & os.O_DSYNC)


def open_for(thread: Path, arguments: list[int]) -> int:
    """Carries out the openat() of another process's thread in this process."""
    parent, name_at, flags, mode, *_ = arguments
    parent = ctypes.c_int(parent).value
    with open(thread / "mem", "rb", buffering=0) as memory:
        name = os.fsdecode(os.pread(memory.fileno(), PATH_MAX, name_at).partition(b"\0")[0])
    directory = thread / ("cwd" if parent == AT_FDCWD else f"fd/{parent}")
    return os.open(directory / name.replace("/proc/self/", f"{thread}/"),
                   ctypes.c_int(flags).value, mode & 0o777)


class SlowDisk:
    """During a `with` block, adds `delay_s` to each flush of whatever run() starts."""

    def __init__(self, delay_s: float) -> None:
        if platform.machine() not in CALLS:
            raise Failed(f"cannot delay flushes on {platform.machine()}")
        self._calls, self._delay_s, self._listener = CALLS[platform.machine()], delay_s, -1
        # A filter cannot be removed, so it gets a thread of its own.
        self._filtered = ThreadPoolExecutor(1)
        self._flushes = multiprocessing.RawValue(ctypes.c_uint64)
        self._stall_s = multiprocessing.RawValue(ctypes.c_double)
        self._supervisor = multiprocessing.get_context("fork").Process(target=self._supervise)

    def __enter__(self) -> Self:
        self._listener = self.run(lambda: install_filter(self._calls))
        self._supervisor.start()
        os.close(self._listener)  # without a supervisor, flushes then fail instead of hanging
        return self

    def __exit__(self, *_: Any) -> None:
        self._supervisor.kill()
        self._supervisor.join()
        self._filtered.shutdown()

    def run(self, function: Callable[[], T]) -> T:
        return self._filtered.submit(function).result()

    def flushes(self) -> int:
        """Returns the number of flushes that all processes have begun."""
        return int(self._flushes.value)

    def stall(self, seconds: float) -> None:
        """Holds all flushes for this long, beginning with the next one."""
        self._stall_s.value = seconds

    def has_stalled(self) -> bool:
        """Returns true once the last stall has begun."""
        return not self._stall_s.value

    def _supervise(self) -> None:
        signal.signal(signal.SIGINT, signal.SIG_IGN)  # servers flush while they shut down
        prctl(PR_SET_PDEATHSIG, signal.SIGKILL)
        prctl(PR_SET_TIMERSLACK, 1)
        held: collections.deque[tuple[float, int]] = collections.deque()
        stalled_until = 0.0
        while True:
            timeout_s = max(0, held[0][0] - time.monotonic()) if held else None
            if select.select([self._listener], [], [], timeout_s)[0]:
                now = time.monotonic()
                if (call := self._receive()) is not None:
                    self._flushes.value += 1
                    if self._stall_s.value:
                        stalled_until, self._stall_s.value = now + self._stall_s.value, 0
                    held.append((max(now + self._delay_s, stalled_until), call))
            while held and held[0][0] <= time.monotonic():
                self._release(held.popleft()[1])

    def _receive(self) -> int | None:
        """Returns the id of the next call if it is a flush. Answers any other call."""
        notification = bytearray(NOTIFICATION.size)
        try:
            fcntl.ioctl(self._listener, NOTIF_RECV, notification)
        except FileNotFoundError:  # a signal has interrupted the call
            return None
        call, thread_id, number, *arguments = NOTIFICATION.unpack(notification)
        if number in self._calls.flushes:
            return int(call)
        thread = Path(f"/proc/{thread_id}")
        try:
            if number == self._calls.openat:
                self._open(call, thread, arguments)
                return None
            if is_synchronous(thread, arguments[0]):
                return int(call)
        except PermissionError:
            say("warning: writes with O_DSYNC are not delayed: run this as root")
        except OSError:  # the thread's own call will fail in the same way
            pass
        self._release(call)
        return None

    def _open(self, call: int, thread: Path, arguments: list[int]) -> None:
        free = next(each for each in reversed(SYNCHRONOUS_FDS)
                    if not (thread / f"fd/{each}").is_symlink())
        opened = open_for(thread, arguments)
        try:
            fcntl.ioctl(self._listener, NOTIF_ADDFD, struct.pack(
                "Q4I", call, FLAG_SETFD | FLAG_SEND, opened, free, arguments[2] & os.O_CLOEXEC))
        finally:
            os.close(opened)

    def _release(self, call: int) -> None:
        with contextlib.suppress(FileNotFoundError):  # its process was killed
            fcntl.ioctl(self._listener, NOTIF_SEND, struct.pack("QqiI", call, 0, 0, FLAG_CONTINUE))
