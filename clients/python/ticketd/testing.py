"""A throwaway ticketd for the tests of an application.

    self.enterContext(ticketd.testing.throwaway())    # unittest, in setUp()
    pytest_plugins = ["ticketd.testing"]              # pytest, in conftest.py
"""

import contextlib
import os
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path
from typing import IO, Any

from ticketd.client import Client
from ticketd.cluster import Cluster, Node
from ticketd.errors import Error

_VARIABLES = ("TICKETD_NODES", "TICKETD_THROWAWAY")
_running: dict[str, Cluster] = {}  # by URL; they may stop in any order
_original: dict[str, str | None] = {}  # the variables before the first of them


@contextlib.contextmanager
def throwaway(program: str | None = None) -> Iterator[str]:
    """Runs an empty node, and yields its URL. Meanwhile every Client of this process and of its new
    children uses that node, so no test can take a real number.
    The program is $TICKETD, or `ticketd` on the PATH."""
    with _node(program or os.environ.get("TICKETD") or "ticketd") as url:
        if not _running:
            _original.update({it: os.environ.get(it) for it in _VARIABLES})
        _running[url] = Cluster([Node(url)], 15, 3)
        _redirect_clients()
        try:
            yield url
        finally:
            _running.pop(url).close()
            _redirect_clients()


def pytest_configure(config: Any) -> None:
    """Makes this module a plugin, which runs one node for the whole session of pytest."""
    stack = contextlib.ExitStack()
    config.add_cleanup(stack.close)
    stack.enter_context(throwaway())


def _redirect_clients() -> None:
    url = next(reversed(_running), "")
    Client.replacement = _running.get(url)
    for name, original in _original.items():
        if (value := url or original) is None:
            os.environ.pop(name, None)
        else:
            os.environ[name] = value


@contextlib.contextmanager
def _node(program: str) -> Iterator[str]:
    owner = os.getpid()
    variables = {name: text for name, text in os.environ.items() if not name.startswith("TICKETD_")}
    with subprocess.Popen(["/bin/sh", Path(__file__).with_name("throwaway.sh"), program], bufsize=0,
                          stdin=subprocess.PIPE, stdout=subprocess.PIPE, env=variables,
                          start_new_session=True) as script:
        assert script.stdin and script.stdout
        try:
            yield _url_in_log(script.stdout)
        finally:
            if os.getpid() == owner:  # a fork neither stops the node, nor keeps it running
                with contextlib.suppress(BrokenPipeError):
                    script.stdin.write(b"\n")


def _url_in_log(stream: IO[bytes]) -> str:
    log = ""
    with stream:
        for line in stream:
            log += line.decode(errors="replace")
            if serving := re.search(r"serving: http (\S+) ", log):
                return f"http://{serving[1]}"
    raise Error(f"ticketd did not start. Is it on the PATH, or in $TICKETD?\n{log}")
