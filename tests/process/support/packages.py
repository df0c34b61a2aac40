"""Skips a test whose packages are missing. In scripts/test, which has installed them, such a test
fails instead (see tests/run_cases.py), unless they come from conda-forge.

If scripts/setup finds micromamba, it also installs the newest Python, Go, Java, Gradle and
PostgreSQL. To use that PostgreSQL, and the newest Django and SQLAlchemy, run a test with
build/newest/bin/python."""

import os
import shutil
import sys
import unittest
from pathlib import Path

BUILD = Path(__file__).resolve().parents[3] / "build"
# The folder into which scripts/setup installs the newest version of each program.
NEWEST_FOLDERS = {"django-admin": "newest", "go": "newest-go", "java": "newest-java",
                  "gradle": "newest-gradle", "postgres": "newest-postgresql",
                  "python": "newest-python"}
# Has Django, SQLAlchemy and the drivers, with the newest Python that they all support.
NEWEST = (BUILD / "newest").resolve()
RUNS_IN_NEWEST = Path(sys.prefix).resolve() == NEWEST
FROM_CONDA_FORGE = {"actionlint", "helm", "micromamba",
                    *(f"the newest {program}" for program in NEWEST_FOLDERS)}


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
    """Returns the path of a program of NEWEST_FOLDERS, or skips the current test."""
    path = (BUILD / NEWEST_FOLDERS[program]).resolve() / "bin" / program
    require(path, f"the newest {program}")
    return path


def restart_in_newest():
    """Runs this test file with the newest drivers and PostgreSQL instead, if they are installed."""
    python = NEWEST / "bin/python"
    if python.exists() and not RUNS_IN_NEWEST:
        os.execv(python, [python, *sys.orig_argv[1:]])
