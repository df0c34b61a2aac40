"""A throwaway ticketd for the tests of an application."""

import contextlib
import os
import re
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path
from unittest import mock

from ticketd.client import Client
from ticketd.cluster import Cluster, Node
from ticketd.errors import Error


@contextlib.contextmanager
def throwaway(program: str | None = None) -> Iterator[str]:
    """Runs an empty node, and yields its URL. Meanwhile every Client of this process uses that
    node, so no test can take a real number. Child processes find it in NODES.
    The program is $TICKETD, or `ticketd` on the PATH."""
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ticketd-")))
        log = directory / "log"
        process = stack.enter_context(subprocess.Popen(
            [program or os.environ.get("TICKETD") or "ticketd", "start", "--id", "1", "--path",
             directory / "data", "--http-port", "0", "--raft-port", "0", "--durability", "low"],
            env={name: value for name, value in os.environ.items()
                 if not name.startswith("TICKETD_")},
            stdout=stack.enter_context(log.open("wb")), stderr=subprocess.STDOUT))
        stack.callback(process.kill)
        while not (serving := re.search(r"serving: http (\S+) ", log.read_text("utf-8"))):
            if process.poll() is not None:
                raise Error(f"ticketd did not start:\n{log.read_text('utf-8')}")
            time.sleep(0.01)
        url = f"http://{serving[1]}"
        cluster = stack.enter_context(contextlib.closing(Cluster([Node(url)], 15, 3)))
        stack.enter_context(mock.patch.object(Client, "replacement", cluster))
        stack.enter_context(mock.patch.dict(os.environ, NODES=url))
        yield url
