"""Hosts with a real network between them: round trips, bandwidth, loss and MTU.

    NO_NETWORK = network.isolate()  # before any thread starts

    with Network(3) as hosts:
        hosts.link([1, 2], [3], round_trip_ms=80, mbit=10)
        hosts.place(cluster.add(1)).start()

Each host is a network namespace with a TUN device, and carrier.py moves the packets between them.
The test has a direct cable to every host, so its clients are always beside the node that they ask.
No namespace has a name or a way out, and all of them end with the test."""

import contextlib
import ctypes
import fcntl
import functools
import itertools
import json
import os
import shutil
import struct
import subprocess
import sys
from pathlib import Path

from support import isolation
from support.packages import absent

_libc = ctypes.CDLL(None, use_errno=True)
_CLONE_NEWNET, _TUNSETIFF, _IFF_TUN, _IFF_NO_PI = 0x40000000, 0x400454CA, 0x1, 0x1000
_IP = shutil.which("ip") or shutil.which("ip", path="/usr/sbin:/sbin")
_OWN_NAMESPACE = "/proc/thread-self/ns/net"
_TEST_HOST = 254
# The kernel removes devices some time after their namespace, so no network reuses an address.
_subnets = itertools.count(1)


@functools.cache
def isolate():
    """Moves this process into an empty network. Returns the reason if this machine cannot have a
    Network, otherwise None. Call this before any thread is started."""
    if not _IP:
        return absent("iproute2")
    if reason := isolation.enter_namespaces(network=True):
        return reason
    try:
        with contextlib.ExitStack() as resources:
            _create_host(resources, 0, 1)
    except OSError as error:
        return f"cannot create network devices: {error}"
    return None


def _check(result):
    if result != 0:
        raise OSError(ctypes.get_errno(), os.strerror(ctypes.get_errno()))


def _configure(*commands):
    done = subprocess.run([_IP, "-batch", "-"], input="\n".join(commands), text=True,
                          capture_output=True, check=False)
    if done.returncode != 0:
        raise OSError(done.stderr.strip())


def _address(subnet, host):
    return f"198.18.{subnet}.{host}"  # reserved for benchmarks


def _path(descriptor):
    return f"/proc/{os.getpid()}/fd/{descriptor}"


def _create_host(resources, subnet, host):
    """Returns the descriptors of the host's namespace and of its TUN device."""
    def hold(path, flags):
        descriptor = os.open(path, flags)
        resources.callback(os.close, descriptor)
        return descriptor
    own, test, cable = _address(subnet, host), _address(subnet, _TEST_HOST), f"host{subnet}-{host}"
    home = hold(_OWN_NAMESPACE, os.O_RDONLY)
    _check(_libc.unshare(_CLONE_NEWNET))
    try:
        namespace = hold(_OWN_NAMESPACE, os.O_RDONLY)
        device = hold("/dev/net/tun", os.O_RDWR | os.O_NONBLOCK)
        fcntl.ioctl(device, _TUNSETIFF, struct.pack("16sH22x", b"far", _IFF_TUN | _IFF_NO_PI))
        _configure("link set lo up", "link set far up txqueuelen 10000",
                   f"address add {own} dev far",
                   # Cubic is the default of Linux. It suffers more from loss than BBR does.
                   f"route add {_address(subnet, 0)}/24 dev far congctl cubic",
                   f"link add name test up type veth peer name {cable} netns {_path(home)}",
                   f"address add {own} peer {test} dev test")
    finally:
        _check(_libc.setns(home, _CLONE_NEWNET))
    _configure(f"address add {test} peer {own} dev {cable}", f"link set {cable} up")
    return namespace, device


class Network(contextlib.ExitStack):
    """Hosts 1 to `size`. Their links are perfect at first."""

    def __init__(self, size):
        super().__init__()
        assert not isolate(), isolate()
        self.hosts, self._subnet = list(range(1, size + 1)), next(_subnets)
        self._namespaces, devices = zip(*(_create_host(self, self._subnet, host)
                                          for host in self.hosts))
        self._carrier = self.enter_context(subprocess.Popen(
            [sys.executable, "-IS", Path(__file__).with_name("carrier.py"), *map(str, devices)],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, pass_fds=devices,
            start_new_session=True))
        isolation.started.add(self._carrier.pid)
        self.one_way([], [])  # waits until the carrier runs

    def address(self, host):
        return _address(self._subnet, host)

    def under(self, host):
        """Returns the prefix that runs a command on this host."""
        return ["nsenter", f"--net={_path(self._namespaces[host - 1])}"]

    def place(self, node):
        """Puts a node that has not started on the host with its id. Create its Shim first."""
        node.host, node.under = self.address(node.id), [*self.under(node.id), *node.under]
        node.options.append("--open-access")
        return node

    def one_way(self, sources, targets, **properties):
        """Replaces the paths from the sources to the targets with one carrier.Link, so they share
        its bandwidth."""
        print(json.dumps([sources, targets, properties]), file=self._carrier.stdin, flush=True)
        assert self._carrier.stdout.readline(), "the carrier has exited"

    def link(self, these, those, **properties):
        self.one_way(these, those, **properties)
        self.one_way(those, these, **properties)

    def link_all(self, **properties):
        """Gives each host one link for everything that it sends."""
        for host in self.hosts:
            self.one_way([host], self.hosts, **properties)

    def others(self, host):
        return [other for other in self.hosts if other != host]

    def received_bytes(self, host):
        """Returns the size of all packets that the host has received from other hosts."""
        shown = subprocess.check_output([*self.under(host), _IP, "-j", "-s", "link", "show", "far"])
        return json.loads(shown)[0]["stats64"]["rx"]["bytes"]
