#!/usr/bin/python3
"""Tests the output of `ticketd --print` with the programs that use it: man and shells."""

import os
import pty
import select
import shutil
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/process"))

from support.packages import require  # pylint: disable=import-error,wrong-import-position

TICKETD = Path(os.environ.get("TICKETD", ROOT / "build/release/ticketd")).resolve()
TIMEOUT_S = 60

PROMPT = "<ready>"


def printed(name: str) -> str:
    """Returns the output of `ticketd --print`."""
    return subprocess.run([TICKETD, "--print", name], check=True, capture_output=True,
                          text=True).stdout


class Shell:
    """An interactive shell on a terminal, where `ticketd` is a function that prints its
    arguments."""

    def __init__(self, command: list[str], directory: Path) -> None:
        self._screen, terminal = pty.openpty()
        environment = {"PATH": os.environ["PATH"], "HOME": str(directory), "TERM": "dumb"}
        # The shell exits when its terminal is closed, even if this test is killed.
        self._process = subprocess.Popen(  # pylint: disable=consider-using-with
            command, stdin=terminal, stdout=terminal, stderr=terminal, cwd=directory,
            env=environment, start_new_session=True)
        os.close(terminal)
        # The extra quotes keep the terminal's echo of this line from matching the prompt.
        self.type("PS1='<rea''dy>'")
        self.type("ticketd() { printf '[%s]' \"$@\"; echo; }")

    def type(self, line: str) -> str:
        """Types a line. Returns the output up to the next prompt."""
        os.write(self._screen, line.encode() + b"\n")
        shown = ""
        deadline = time.monotonic() + TIMEOUT_S
        while PROMPT not in shown:
            ready, _, _ = select.select([self._screen], [], [], deadline - time.monotonic())
            if not ready:
                raise AssertionError(f"the shell shows no prompt after {line!r}: {shown!r}")
            shown += os.read(self._screen, 4096).decode(errors="replace")
        return shown

    def close(self) -> None:
        """Closes the terminal and kills the shell."""
        os.close(self._screen)
        self._process.kill()
        self._process.wait()


class Generated(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, self.directory)

    def write(self, name: str) -> Path:
        """Writes the output of `ticketd --print` to a file."""
        file = self.directory / name
        file.write_text(printed(name), "utf-8")
        return file

    def test_man_formats_the_manual_pages_without_warnings(self) -> None:
        require("man", "man-db")
        for name, expected in (("man", "--election-timeout MS"), ("man5", "raft_port = PORT")):
            # MANWIDTH sets the line width. --warnings sends groff's warnings to standard error.
            done = subprocess.run(["man", "--warnings", "-l", self.write(name)], check=True,
                                  capture_output=True, text=True,
                                  env={**os.environ, "MANWIDTH": "100", "LC_ALL": "C.UTF-8"})
            self.assertEqual("", done.stderr)
            self.assertIn(expected, done.stdout)

    def assert_completes(self, shell: Shell) -> None:
        """Checks TAB completion on lines that have exactly one possible completion."""
        (self.directory / "data directory").mkdir()
        (self.directory / "data.conf").touch()
        for typed, expected in (("ticketd stat\t", "[status]"),
                                ("ticketd vers\t", "[version]"),
                                ("ticketd help tran\t", "[help][transfer]"),
                                ("ticketd --help-\t", "[--help-all]"),
                                ("ticketd --elec\t 9", "[--election-timeout][9]"),
                                ("ticketd next --cou\t 2", "[next][--count][2]"),
                                ("ticketd -p 1 --durability m\t", "[-p][1][--durability][medium]"),
                                ("ticketd status --output=j\t", "[status][--output=json]"),
                                ("ticketd --path dat\t", "[--path][data directory"),
                                ("ticketd lock a --no-w\t", "[lock][a][--no-wait]"),
                                ("ticketd lock a -- whoam\t", "[a][--][whoami]"),
                                ("ticketd lock a -- cat data.\t", "[--][cat][data.conf]"),
                                ("ticketd --config data.\t", "[--config][data.conf]")):
            with self.subTest(typed):
                self.assertIn(expected, shell.type(typed))

    def test_bash_completes_the_command_line(self) -> None:
        file = self.write("bash")
        subprocess.run(["bash", "-n", file], check=True)
        shell = Shell(["bash", "--norc", "--noprofile", "-i"], self.directory)
        self.addCleanup(shell.close)
        shell.type(f"source {file}")
        self.assertIn("-F _ticketd ticketd", shell.type("complete -p ticketd"))
        self.assert_completes(shell)

    def test_zsh_completes_the_command_line(self) -> None:
        require("zsh", "zsh")
        file = self.write("zsh")
        subprocess.run(["zsh", "-n", file], check=True)
        shell = Shell(["zsh", "-f", "-i"], self.directory)
        self.addCleanup(shell.close)
        file.rename(self.directory / "_ticketd")
        shell.type(f"fpath=({self.directory} $fpath); autoload -Uz compinit; compinit -u")
        self.assert_completes(shell)

    def test_fish_completes_the_command_line(self) -> None:
        require("fish", "fish")
        file = self.write("fish")
        (self.directory / "data").mkdir()
        for typed, expected in (("ticketd stat", ["status"]),
                                ("ticketd help tran", ["transfer"]),
                                ("ticketd --help-", ["--help-all"]),
                                ("ticketd --elec", ["--election-timeout"]),
                                ("ticketd next --cou", ["--count"]),
                                ("ticketd status --cou", []),
                                ("ticketd --durability ", ["high", "low", "medium"]),
                                ("ticketd lock a -- whoam", ["whoami"]),
                                ("ticketd --path dat", ["data/"])):
            done = subprocess.run(
                ["fish", "--no-config", "-c", f"source {file}; complete -C '{typed}'"],
                check=True, capture_output=True, text=True, cwd=self.directory,
                env={**os.environ, "HOME": str(self.directory)})
            # fish 4 also offers words that only contain the typed letters.
            found = [line.split("\t")[0] for line in done.stdout.splitlines()
                     if line.startswith(typed.rsplit(" ", 1)[1])]
            with self.subTest(typed):
                self.assertEqual("", done.stderr)
                self.assertEqual(expected, sorted(found))


if __name__ == "__main__":
    unittest.main()
