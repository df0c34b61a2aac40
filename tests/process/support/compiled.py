"""Builds programs that use the libraries for Go and Java. Each function returns a command. Tests
share the programs, which are kept in build/test-programs under a hash of their sources."""

import contextlib
import fcntl
import functools
import hashlib
import shutil
import time
from pathlib import Path

from support.libraries import output_of
from support.node import ROOT
from support.packages import require

PROGRAMS = ROOT / "build/test-programs"
UNUSED_S = 24 * 3600
QUICK_JVM = ("-XX:TieredStopAtLevel=1", "-XX:-UsePerfData")


def _built(compiler, options, files, build):
    """Returns a directory that `build` has filled. Parallel tests wait for the first one, because
    each would otherwise compile Go's standard library for the race detector."""
    compiler = Path(shutil.which(compiler)).resolve()
    inputs = [compiler, compiler.stat().st_mtime, options,
              *((file.name, file.read_bytes()) for file in (Path(__file__), *files))]
    directory = PROGRAMS / hashlib.sha256(repr(inputs).encode()).hexdigest()[:16]
    directory.mkdir(parents=True, exist_ok=True)
    with open(directory / "lock", "wb") as lock:  # also marks the time of the last use
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (directory / "done").exists():
            _delete_unused()
            build(directory)
            (directory / "done").touch()
    return directory


def _delete_unused():
    for lock in PROGRAMS.glob("*/lock"):
        with contextlib.suppress(FileNotFoundError):  # another test has deleted it
            if time.time() - lock.stat().st_mtime > UNUSED_S:
                shutil.rmtree(lock.parent)


@functools.cache
def go_program(*sources, go="go", race=False):
    """The sources are one package `main`, which imports "ticketd"."""
    def build(directory):
        for source in sources:
            shutil.copy(source, directory)
        (directory / "go.mod").write_text("module program\ngo 1.19\nrequire ticketd v0.0.0\n"
                                          f'replace ticketd => "{ROOT}/clients/go"\n', "utf-8")
        # All programs share the cache, because the standard library takes long to compile.
        output_of(go, "build", "-buildvcs=false", "-ldflags=-w", f"-race={race}", cwd=directory,
                  GOPROXY="off", GOWORK="off", GOCACHE=ROOT / "build/go-cache",
                  GOPATH=directory / "go")

    require(go, "golang-go")
    files = [*sources, *sorted((ROOT / "clients/go").rglob("*.*"))]
    return [_built(go, race, files, build) / "program"]


@functools.cache
def java_program(main_class, *sources):
    def build(directory):
        # Otherwise each JVM generates code that joins strings, which is a quarter of a short run.
        output_of("javac", *(f"-J{option}" for option in QUICK_JVM), "-XDstringConcat=inline",
                  "-encoding", "UTF-8", "-d", directory, *files)

    require("javac", "default-jdk-headless")
    files = [*sources, *sorted((ROOT / "clients/java/src/main/java/ticketd").glob("*.java"))]
    # With fewer than three processors, the JDK bypasses its common pool of threads.
    return ["java", *QUICK_JVM, "-XX:ActiveProcessorCount=4", "-cp",
            _built("javac", None, files, build), main_class]
