"""Builds and drives the callers of bench/libraries: one program for each language.

A program first prints its language and the names of its calls. Then it answers each line of its
input with a line of JSON, which ends with the numbers that each caller got:

    CALL CALLERS REPEATS SECONDS    [seconds, [[number, ...], ...]]
    failover URL,URL,URL            "ready", and then [[library's pause, raw pause], [[...], [...]]]

A caller reads the clock and keeps a number only after REPEATS calls, because that would be much of
the time of a quick call. The program checks the order of these numbers itself. If a call fails, the
program exits. $TICKETD_NODES has the URL of the leader, and $FOLLOWER that of another node.
"""

import ctypes
import itertools
import json
import os
import shutil
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path
from typing import Any, NamedTuple

from servers import Failed

BENCH = Path(__file__).resolve().parent
ROOT = BENCH.parent


class Way(NamedTuple):
    call: str
    callers: int
    repeats: int = 1


def build(directory: Path, *command: str | Path) -> None:
    if not shutil.which(command[0]):
        raise Failed(f"needs {command[0]}: run scripts/setup")
    variables = {"GOCACHE": str(ROOT / "build/go-cache"), **os.environ}
    if subprocess.run(command, cwd=directory, env=variables, check=False).returncode != 0:
        raise Failed(f"{command[0]} could not build the callers")


def go_command(directory: Path) -> list[str | Path]:
    (directory / "go.mod").write_text(
        "module callers\ngo 1.19\nrequire ticketd v0.0.0\n"
        f"replace ticketd => {json.dumps(str(ROOT / 'clients/go'), ensure_ascii=False)}\n")
    source = shutil.copy(BENCH / "library_callers.go", directory)
    build(directory, "go", "build", "-o", "callers", source)
    return [directory / "callers"]


def java_command(directory: Path) -> list[str | Path]:
    build(directory, "javac", "-encoding", "UTF-8", "-d", "classes", BENCH / "LibraryCallers.java",
          *(ROOT / "clients/java/src/main/java/ticketd").glob("*.java"))
    return ["java", "-cp", directory / "classes", "LibraryCallers"]


# Each function builds a program in the given directory, and returns its command.
LANGUAGES: dict[str, Callable[[Path], list[str | Path]]] = {
    "python": lambda _: [sys.executable, BENCH / "library_callers.py"],
    "node": lambda _: ["node", BENCH / "library_callers.mjs"],
    "go": go_command,
    "java": java_command}


class Program:
    """The running callers of one language. They are idle between measurements."""

    def __init__(self, command: list[str | Path], variables: dict[str, str]) -> None:
        self._process = subprocess.Popen(  # pylint: disable=consider-using-with
            ["setpriv", "--pdeathsig", "KILL", "--", *command], stdin=subprocess.PIPE,
            stdout=subprocess.PIPE, text=True,
            env={**variables, "PATH": os.environ["PATH"], "PYTHONDONTWRITEBYTECODE": "1",
                 "PYTHONPATH": str(ROOT / "clients/python"),
                 "NODE_PATH": str(ROOT / "build/npm/node_modules")})
        self.name = Path(command[-1]).name
        self.name, self.calls = self._answer()

    def close(self) -> None:
        with self._process:
            self._process.kill()

    def measure(self, way: Way, seconds: float) -> tuple[int, float, float]:
        """Returns the number of calls, their seconds, and the processor's seconds."""
        used = self._processor_seconds()
        self._send(*way, seconds)
        elapsed, numbers = self._answer()
        used = self._processor_seconds() - used
        if way.call != "uuid":
            self._check(way.call, numbers)
        return way.repeats * sum(map(len, numbers)), elapsed, used

    def pauses(self, urls: list[str], kill: Callable[[], None]) -> tuple[float, float]:
        """Returns the longest seconds without an id, for the library and for a raw client. Both
        begin at the first node, which `kill` must end."""
        self._send("failover", ",".join(urls))
        self._answer()
        kill()
        (library, raw), numbers = self._answer()
        self._check("failover", numbers)
        return library, raw

    def _check(self, call: str, numbers: list[list[int]]) -> None:
        if any(one >= later for each in numbers for one, later in itertools.pairwise(each)):
            raise Failed(f"{self.name}, {call}: a caller's numbers do not ascend")
        if len(set(itertools.chain(*numbers))) != sum(map(len, numbers)):
            raise Failed(f"{self.name}, {call}: two callers got the same number")

    def _send(self, *words: object) -> None:
        print(*words, file=self._process.stdin, flush=True)

    def _answer(self) -> Any:
        assert self._process.stdout
        if not (line := self._process.stdout.readline()):
            raise Failed(f"the callers failed: {self.name}")
        return json.loads(line)

    def _processor_seconds(self) -> float:
        """Is more precise than /proc, which counts ticks."""
        clock = ctypes.c_int()
        if ctypes.CDLL(None).clock_getcpuclockid(self._process.pid, ctypes.byref(clock)) != 0:
            raise Failed(f"the callers failed: {self.name}")
        return time.clock_gettime(clock.value)
