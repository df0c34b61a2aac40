"""A MariaDB server with the empty database `shop`."""

import contextlib
import importlib.util
import subprocess
import tempfile
import unittest
from pathlib import Path

from support import isolation
from support.pace import wait_until
from support.packages import absent, require

PROGRAM = "/usr/sbin/mariadbd"


@contextlib.contextmanager
def mariadb(character_set="utf8mb4"):
    """Yields the path of the server's socket. It accepts any user."""
    require(PROGRAM, "mariadb-server-core")
    if not importlib.util.find_spec("pymysql"):
        raise unittest.SkipTest(absent("python3-pymysql"))
    with contextlib.ExitStack() as stack:
        directory = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="ticketd-test-")))
        (directory / "shop").mkdir()
        socket, log = str(directory / "socket"), directory / "log"
        # Without accounts, the server needs no system tables. It ignores --user unless it is root.
        server = stack.enter_context(subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", PROGRAM, "--no-defaults", f"--datadir={directory}",
             f"--socket={socket}", "--skip-networking", "--skip-grant-tables", "--user=root",
             "--innodb-log-file-size=4M", f"--character-set-server={character_set}"],
            stderr=stack.enter_context(log.open("w"))))
        stack.callback(server.kill)
        isolation.started.add(server.pid)
        wait_until(lambda: "ready for connections" in log.read_text("utf-8"), log.read_text, 60)
        yield socket
