"""Decides whether a test is skipped or fails when this machine lacks something that it needs.

A test that is run by hand is skipped. scripts/test sets TICKETD_TEST_PACKAGES=1, which makes it
fail instead, unless its packages are listed in TICKETD_TEST_OPTIONAL_PACKAGES.

If scripts/setup finds micromamba, it also installs the newest PostgreSQL, and the newest Python
with Django and SQLAlchemy. To use both, run a test with build/newest/bin/python."""

import os
import shutil
import sys
import unittest
from pathlib import Path

# The newest Python, Django and PostgreSQL, with SQLAlchemy and drivers. See scripts/setup.
NEWEST = (Path(__file__).resolve().parents[3] / "build/newest").resolve()
NEWEST_POSTGRESQL = NEWEST.with_name("newest-postgresql")
RUNS_IN_NEWEST = Path(sys.prefix).resolve() == NEWEST


def skip_message(reason):
    """Returns the reason for skipping a test, or exits with it if tests must not be skipped."""
    if os.environ.get("TICKETD_TEST_PACKAGES") == "1":
        sys.exit(reason)
    return reason


def absent(*packages):
    """Returns a skip message for tests that need these missing Debian packages, or exits."""
    reason = f"these tests need {' and '.join(packages)}: run scripts/setup"
    optional = os.environ.get("TICKETD_TEST_OPTIONAL_PACKAGES", "").split()
    return reason if set(packages) <= set(optional) else skip_message(reason)


def require(program, *packages):
    """Skips or fails the current test if `program`, which these packages provide, is missing."""
    if not shutil.which(program):
        raise unittest.SkipTest(absent(*packages))


def newest(program):
    """Returns the path of the newest "python" or "postgres", or skips or fails the current test."""
    path = {"python": NEWEST, "postgres": NEWEST_POSTGRESQL}[program] / "bin" / program
    require(path, "micromamba")
    return path


def restart_in_newest():
    """Runs this test file with the newest Python and PostgreSQL instead, if they are installed."""
    python = NEWEST / "bin/python"
    if python.exists() and not RUNS_IN_NEWEST:
        os.execv(python, [python, *sys.orig_argv[1:]])
