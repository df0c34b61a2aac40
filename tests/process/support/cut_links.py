"""Cuts nodes off from each other like a broken switch: connections stay open, but nothing
arrives."""

import os
import re
from functools import partial
from pathlib import Path

from support import isolation
from support.slow_link import SlowLink


class CutLinks:
    """Puts a proxy in front of each node's peer port. Add the nodes before starting them."""

    # Address of the proxies. The nodes listen on 127.0.0.1.
    OUTSIDE = "127.0.0.2"

    def __init__(self):
        self._links = []
        self._isolated = None
        self._is_own_port = {}  # client port -> whether it belongs to the isolated node

    def __enter__(self):
        return self

    def __exit__(self, *_):
        for link in self._links:
            link.close()

    def add(self, node):
        port = isolation.free_port()
        self._links.append(SlowLink((self.OUTSIDE, port), ("127.0.0.1", node.raft_port), None,
                                    is_cut=partial(self._is_cut, node)))
        node.options += ["--advertise-peer", f"{self.OUTSIDE}:{port}"]

    def cut_off(self, node):
        """Cuts this node off from all others."""
        self._is_own_port = {}
        self._isolated = node

    def heal(self):
        self._isolated = None

    def _is_cut(self, node, caller):
        isolated = self._isolated
        if isolated is None or node is isolated:
            return isolated is not None
        if caller not in self._is_own_port:
            try:
                self._is_own_port[caller] = caller in ports_of(isolated.process.pid)
            except (FileNotFoundError, ProcessLookupError):  # the isolated node has been killed
                self._is_own_port[caller] = False
        return self._is_own_port[caller]


def ports_of(pid):
    """Returns the local TCP ports of a process."""
    sockets = set()
    for link in Path(f"/proc/{pid}/fd").iterdir():
        try:
            sockets.update(re.findall(r"socket:\[(\d+)\]", os.readlink(link)))
        except FileNotFoundError:
            pass  # closed meanwhile
    table = Path(f"/proc/{pid}/net/tcp").read_text("ascii")
    rows = (line.split() for line in table.splitlines()[1:])
    return {int(row[1].rpartition(":")[2], 16) for row in rows if row[9] in sockets}
