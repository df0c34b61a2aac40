"""The client libraries, and the packages from npm that their tests need."""

import importlib.util
import json
import os
import signal
import subprocess
import sys
import traceback
import unittest

from support.node import ROOT, TICKETD
from support.packages import absent

NODE_MODULES = ROOT / "build/npm/node_modules"


def python_library(module=""):
    sys.path.insert(0, str(ROOT / "clients/python"))
    try:
        return importlib.import_module(f"ticketd.{module}".rstrip("."))
    finally:
        del sys.path[0]


def require_node_modules(*names):
    if not all((NODE_MODULES / name).exists() for name in names):
        raise unittest.SkipTest(absent(*names))


def require_gevent():
    if not importlib.util.find_spec("gevent"):
        raise unittest.SkipTest(absent("python3-gevent"))


def environment(**variables):
    """Has none of the variables that may lead to the developer's own cluster or database."""
    return {"PATH": os.environ["PATH"], "TICKETD": str(TICKETD),
            **{name: str(value) for name, value in variables.items()}}


def output_of(*command, cwd=None, **variables):
    done = subprocess.run(command, cwd=cwd, env=environment(**variables), text=True, check=False,
                          stdin=subprocess.DEVNULL, capture_output=True, timeout=200)
    assert done.returncode == 0, f"{command}:\n{done.stdout}{done.stderr}"
    return done.stdout


def in_fork(function):
    """Returns what the function returns in a child process."""
    reader, writer = os.pipe()
    if (child := os.fork()) == 0:
        try:
            signal.signal(signal.SIGALRM, signal.SIG_DFL)
            signal.alarm(60)
            os.write(writer, json.dumps(function()).encode())
        except Exception:  # pylint: disable=broad-except
            traceback.print_exc()
        finally:
            os._exit(0)  # pylint: disable=protected-access
    os.close(writer)
    os.waitpid(child, 0)
    with open(reader, "rb") as result:
        return json.load(result)
