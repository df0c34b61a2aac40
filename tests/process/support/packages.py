"""Skips a test whose packages are missing. In scripts/test, which has installed them, such a test
fails instead (see tests/run_cases.py), unless they come from conda-forge.

If scripts/setup finds micromamba, it also installs the newest Go, the newest PostgreSQL, and the
newest Python with Django and SQLAlchemy. To use the last two, run a test with
build/newest/bin/python."""

import os
import shutil
import sys
import unittest
from pathlib import Path

# The newest Python, Django and PostgreSQL, with SQLAlchemy and drivers. See scripts/setup.
NEWEST = (Path(__file__).resolve().parents[3] / "build/newest").resolve()
NEWEST_POSTGRESQL = NEWEST.with_name("newest-postgresql")
NEWEST_GO = Path(__file__).resolve().parents[3] / "build/newest-go"
RUNS_IN_NEWEST = Path(sys.prefix).resolve() == NEWEST
FROM_CONDA_FORGE = {"actionlint", "helm", "micromamba", "the newest go", "the newest postgres",
                    "the newest python"}


def absent(*packages):
    """Returns the reason for skipping a test that needs these missing packages."""
    needs = f"these tests need {' and '.join(packages)}"
    if FROM_CONDA_FORGE.issuperset(packages) and not shutil.which("micromamba"):
        return f"{needs} from conda-forge: install micromamba"
    if "nodejs" in packages:  # Debian's package is too old
        return f"{needs}: get it from scripts/install-tools, and run scripts/setup"
    return f"{needs}: run scripts/setup"


def require(program, *packages):
    """Skips the current test if `program`, which these packages provide, is missing."""
    if not shutil.which(program):
        raise unittest.SkipTest(absent(*packages))


def path_with_this_python(directory):
    """Returns a PATH on which python3 is this interpreter, through a link below `directory`. All of
    /usr/bin must not come first, because Debian's older Node.js may be there."""
    link = Path(directory, ".bin/python3")
    if not link.exists():
        link.parent.mkdir()
        link.symlink_to(sys.executable)
    return f"{link.parent}:{os.environ['PATH']}"


def newest(program):
    """Returns the path of the newest "python", "postgres" or "go", or skips the current test."""
    prefix = {"python": NEWEST, "postgres": NEWEST_POSTGRESQL, "go": NEWEST_GO}[program]
    path = prefix / "bin" / program
    require(path, f"the newest {program}")
    return path


def restart_in_newest():
    """Runs this test file with the newest Python and PostgreSQL instead, if they are installed."""
    python = NEWEST / "bin/python"
    if python.exists() and not RUNS_IN_NEWEST:
        os.execv(python, [python, *sys.orig_argv[1:]])
