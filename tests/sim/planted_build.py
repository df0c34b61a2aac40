"""Builds a copy of the sources that contains all planted bugs, each behind its switch."""

import os
import subprocess
import sys
from collections import defaultdict
from pathlib import Path

from planted_bugs import BUGS, ROOT, changed_files
from planted_switches import with_switches

COPY = ROOT / "build" / "planted" / "source"
PROGRAMS = ROOT / "build" / "planted" / "programs"

# Clang compiles in half of GCC's time. Warnings are off, because a bug may leave code unused.
OPTIONS = ("-DCMAKE_C_COMPILER=clang-22", "-DCMAKE_CXX_COMPILER=clang++-22",
           "-DCMAKE_CXX_FLAGS_RELWITHDEBINFO=-O2 -w", "-DTICKETD_CCACHE=OFF")
ENVIRONMENT = {
    # Few cases of each unit test run, so optimizing them does not pay.
    "CCC_OVERRIDE_OPTIONS": "#s/^-Og$/-O0/",
    # The commit is not compiled in, so a new one links nothing again.
    "GIT_CEILING_DIRECTORIES": str(COPY.parent),
}


def sources() -> dict[Path, bytes]:
    """Returns the files of the copy, by their relative paths."""
    tops = [path for path in ROOT.glob("[!.]*") if path.name not in ("build", "results")]
    tops.append(ROOT / "build" / "node-llhttp")  # scripts/setup may have unpacked it
    files = {path.relative_to(ROOT): path.read_bytes()
             for top in tops for path in (top, *top.rglob("*")) if path.is_file()}
    variants: dict[Path, dict[str, str]] = defaultdict(dict)
    for bug in BUGS:
        for name, text in changed_files(bug).items():
            variants[Path(name)][bug.name] = text
    return files | {path: with_switches(files[path].decode(), texts).encode()
                    for path, texts in variants.items()}


def update(directory: Path, files: dict[Path, bytes]) -> None:
    """Makes `files` the content of the directory. Unchanged files keep their times."""
    for path in list(directory.rglob("*")):
        if path.is_file() and path.read_bytes() != files.get(path.relative_to(directory)):
            path.unlink()
    for name, content in files.items():
        if not (path := directory / name).exists():
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)


def build(targets: set[str], jobs: int) -> None:
    """Builds the targets in PROGRAMS. Exits if that fails."""
    update(COPY, sources())
    for command in (["cmake", "--preset", "release", "-B", str(PROGRAMS), *OPTIONS],
                    ["ninja", "-C", str(PROGRAMS), f"-j{jobs}", "-k0", *sorted(targets)]):
        if subprocess.call(command, cwd=COPY, env=os.environ | ENVIRONMENT, stdout=sys.stderr):
            sys.exit(f"cannot build the planted bugs in {PROGRAMS}")
