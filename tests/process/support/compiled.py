"""Builds programs that use the libraries for Go and Java. Each function returns a command, which
works until the end of the test module."""

import functools
import shutil
import tempfile
import unittest
from pathlib import Path

from support.libraries import output_of
from support.node import ROOT
from support.packages import require


def _new_directory():
    directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
    unittest.addModuleCleanup(shutil.rmtree, directory)
    return directory


@functools.cache
def go_program(*sources, go="go", race=False):
    """The sources are one package `main`, which imports "ticketd"."""
    require(go, "golang-go")
    built = _new_directory()
    for source in sources:
        shutil.copy(source, built)
    (built / "go.mod").write_text("module program\ngo 1.19\nrequire ticketd v0.0.0\n"
                                  f'replace ticketd => "{ROOT}/clients/go"\n', "utf-8")
    # All tests share the cache, because the standard library takes long to compile.
    output_of(go, "build", "-buildvcs=false", "-ldflags=-w", f"-race={race}", cwd=built,
              GOPROXY="off", GOCACHE=ROOT / "build/go-cache", GOPATH=built / "go")
    return [built / "program"]


@functools.cache
def java_program(main_class, *sources):
    require("javac", "default-jdk-headless")
    built = _new_directory()
    output_of("javac", "-J-XX:TieredStopAtLevel=1", "-encoding", "UTF-8", "-d", built, *sources,
              *(ROOT / "clients/java/src/main/java/ticketd").glob("*.java"))
    # With fewer than three processors, the JDK bypasses its common pool of threads.
    return ["java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-XX:ActiveProcessorCount=4",
            "-cp", built, main_class]
