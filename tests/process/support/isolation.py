"""Isolates the processes of a test from the rest of the machine: reserved ports, daemons that end
with the test and, where the kernel allows it, a private network or private mounts."""

import ctypes
import errno
import fcntl
import itertools
import os
import signal
import socket
import subprocess
import sys
from pathlib import Path

from support.pace import wait_until

_libc = ctypes.CDLL(None, use_errno=True)
_PR_SET_CHILD_SUBREAPER = 36
_CLONE_NEWNS, _CLONE_NEWUSER, _CLONE_NEWNET = 0x00020000, 0x10000000, 0x40000000
_MS_BIND, _MS_REC, _MS_PRIVATE, _MNT_DETACH = 1 << 12, 1 << 14, 1 << 18, 2
_SIOCSIFFLAGS, _SIOCSIFADDR, _IFF_UP, _IFF_RUNNING = 0x8914, 0x8916, 0x1, 0x40


def _outer_user(user):
    """Returns the id that a user has outside of this user namespace, or None."""
    for line in Path("/proc/self/uid_map").read_text("ascii").splitlines():
        inner, outer, count = map(int, line.split())
        if inner <= user < inner + count:
            return outer + user - inner
    return None


def is_root():
    """Returns true if this process can act as other users. The id 0 is not enough: anybody has it
    after enter_namespaces()."""
    return os.geteuid() == 0 and _outer_user(65534) is not None


def has_ipv6():
    try:
        with socket.create_server(("::1", 0), family=socket.AF_INET6):
            return True
    except OSError:
        return False


# --- Ports ----------------------------------------------------------------------------------------

class Ports:
    """Reserves ports, so that no other process takes them while a node restarts. The ports are
    below the kernel's ephemeral range, and a socket's name holds them until this process exits."""

    BLOCK = 256
    FIRST = 10240

    def __init__(self):
        outgoing = Path("/proc/sys/net/ipv4/ip_local_port_range").read_text("ascii").split()
        end = max(int(outgoing[0]), self.FIRST + self.BLOCK)
        self._name = socket.socket(socket.AF_UNIX)
        for first in range(self.FIRST, end - self.BLOCK + 1, self.BLOCK):
            try:
                self._name.bind(f"\0ticketd-test-ports-{first}")
            except OSError:
                continue
            self._next = itertools.cycle(range(first, first + self.BLOCK))
            return
        raise RuntimeError("all blocks of test ports are taken: see ss -xa | grep test-ports")

    def take(self):
        for _ in range(self.BLOCK):
            port = next(self._next)
            try:
                for host in ("127.0.0.1", "127.0.0.2"):
                    with socket.socket() as probe:
                        # Set SO_REUSEADDR as nodes do, so that TIME_WAIT does not block a port.
                        probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                        probe.bind((host, port))
                return port
            except OSError:
                continue
        raise RuntimeError("no port of the block is free")


_ports = None


def free_port():
    global _ports  # one block for the whole process
    if _ports is None:
        _ports = Ports()
    return _ports.take()


# --- Daemons --------------------------------------------------------------------------------------

# Pids of the children that were started directly, as opposed to adopted daemons. The code that
# starts such a child must also wait for it.
started = set()


def adopt_daemons():
    """Makes this process the new parent of daemons whose parent exits."""
    _libc.prctl(_PR_SET_CHILD_SUBREAPER, 1, 0, 0, 0)


def daemons():
    """Returns the pids of all adopted daemons."""
    children = Path(f"/proc/self/task/{os.getpid()}/children").read_text("ascii").split()
    return [pid for pid in map(int, children) if pid not in started]


def kill_daemons():
    for pid in daemons():
        os.kill(pid, signal.SIGKILL)
        os.waitpid(pid, 0)


def wait_daemon(pid, timeout_s=15):
    """Waits until a daemon exits, and returns its exit code."""
    def ended():
        waited, status = os.waitpid(pid, os.WNOHANG)
        return [status] if waited == pid else None
    return os.waitstatus_to_exitcode(wait_until(ended, f"the daemon {pid} to end", timeout_s)[0])


# --- Namespaces -----------------------------------------------------------------------------------

def enter_namespaces(network=False, mounts=False):
    """Gives this process a private network or private mounts until it exits. Returns the reason if
    that is impossible, otherwise None. Must be called before any thread is started."""
    # Try it in a child, because there is no way back. Ubuntu lets a user enter a namespace, but then
    # forbids setting it up.
    if (child := os.fork()) == 0:
        code = errno.EINVAL
        try:
            _enter_namespaces(network, mounts)
            code = 0
        except OSError as error:
            code = error.errno
        finally:
            os._exit(code)
    if code := os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]):
        return f"cannot create namespaces: {os.strerror(code)}"
    _enter_namespaces(network, mounts)
    return None


def _enter_namespaces(network, mounts):
    user, group = os.getuid(), os.getgid()
    flags = (_CLONE_NEWNET if network else 0) | (_CLONE_NEWNS if mounts else 0)
    if user != 0:
        flags |= _CLONE_NEWUSER
    if _libc.unshare(flags) != 0:
        raise OSError(ctypes.get_errno(), "cannot create namespaces")
    if user != 0:
        Path("/proc/self/setgroups").write_text("deny", "ascii")
        Path("/proc/self/uid_map").write_text(f"0 {user} 1", "ascii")
        Path("/proc/self/gid_map").write_text(f"0 {group} 1", "ascii")
    if network:
        _bring_up_loopback()
    if mounts and _libc.mount(b"none", b"/", None, _MS_REC | _MS_PRIVATE, None) != 0:
        raise OSError(ctypes.get_errno(), "cannot make mounts private")


def _bring_up_loopback():
    flags = (_IFF_UP | _IFF_RUNNING).to_bytes(2, sys.byteorder)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, _SIOCSIFFLAGS, b"lo".ljust(16, b"\0") + flags + bytes(22))


def add_address(address):
    """Adds an IPv4 address to the private loopback interface, for clients that are not at
    127.0.0.1."""
    family = socket.AF_INET.to_bytes(2, sys.byteorder)
    request = b"lo:1".ljust(16, b"\0") + family + bytes(2) + socket.inet_aton(address) + bytes(16)
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as any_socket:
        fcntl.ioctl(any_socket, _SIOCSIFADDR, request)


def is_in_memory(directory):
    """Returns true if a node beyond loopback would refuse the directory's file system."""
    kind = subprocess.check_output(["stat", "--file-system", "--format=%T", directory], text=True)
    return kind.strip() in ("tmpfs", "ramfs")


def mount_tmpfs(directory, megabytes):
    """Mounts a tmpfs. Requires private mounts. Returns the reason if that is impossible, otherwise
    None."""
    if _libc.mount(b"tmpfs", str(directory).encode(), b"tmpfs", 0, f"size={megabytes}m".encode()):
        return f"cannot mount a tmpfs: {os.strerror(ctypes.get_errno())}"
    return None


def mount_file(source, target):
    """Mounts `source` over `target`. Requires private mounts."""
    if _libc.mount(str(source).encode(), str(target).encode(), None, _MS_BIND, None):
        raise OSError(ctypes.get_errno(), f"cannot mount {source} over {target}")


def unmount(directory):
    if _libc.umount2(str(directory).encode(), _MNT_DETACH):
        raise OSError(ctypes.get_errno(), f"cannot unmount {directory}")
