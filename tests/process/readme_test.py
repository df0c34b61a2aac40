#!/usr/bin/python3
"""Runs the examples in README.md and docs/examples.md. Commands in `console` blocks must print the
output that is shown.

The test has a private network, where the ports of the examples are free. Output that differs from
run to run, such as a date or a term, is replaced by placeholders before it is compared.
"""

import os
import pty
import re
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from support import isolation
from support.harness import ProcessTest, main
from support.node import ROOT, TICKETD
from support.packages import require

NO_PRIVATE_NETWORK = isolation.enter_namespaces(network=True)

END_OF_ANSWER = "--- end of output ---"


def blocks(text):
    """Returns the commands of each console block, with their expected output."""
    return [console_commands(block)
            for block in re.findall(r"^```console\n(.*?)^```$", text, re.MULTILINE | re.DOTALL)]


def console_commands(block):
    commands = []
    for line in block.splitlines():
        if line.startswith("$ "):
            commands.append((line[2:], []))
        elif commands and line.startswith("> "):
            commands[-1] = (commands[-1][0] + "\n" + line[2:], [])
        else:
            commands[-1][1].append(line)
    return commands


def without_escapes(line):
    """Removes the escape sequences that terminals use for colors and links."""
    return re.sub(r"\x1b(\[[0-9;]*m|\].*?\x1b\\)", "", line)


def shape(command, line):
    """Replaces everything that may differ from run to run by a placeholder."""
    line = re.sub(r"\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT", "<date>", line)
    line = re.sub(r"(?<![\d.])\d+\.\d+\.\d+([-+][\w.]+)?(?![\w.])", "<version>", line)
    line = re.sub(r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", "<uuid>", line)
    if command.startswith("ticketd status"):
        line = re.sub(r"\b[0-9a-f]{16}\b", "<hash>", line)
        # Also replace a lone dash, which the output shows for a number that is not known yet.
        line = re.sub(r"\b\d+(\.\d+)?( s| ms)?\b|(?<= )-(?= |$)", "<number>", line)
        line = re.sub(r"\b(leader|follower)\b", "<role>", line)
        line = re.sub(r"\s+", " ", line)
    return line.rstrip()


def shapes(command, lines):
    """Applies shape() to all lines. Drops empty lines at the end, which some programs print on a
    terminal."""
    shaped = [shape(command, line) for line in lines]
    while shaped and not shaped[-1]:
        shaped.pop()
    return shaped


class Shell:
    """A bash with its own terminal, into which the test types commands."""

    def __init__(self, directory):
        controller, terminal = pty.openpty()
        self._process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "bash", "--norc", "--noprofile"],
            cwd=directory, stdin=subprocess.PIPE, stdout=terminal, stderr=terminal,
            # Programs in the examples need the Python libraries that this interpreter has.
            env={**os.environ, "TMPDIR": str(directory),
                 "PATH": f"{Path(sys.executable).parent}:{os.environ['PATH']}"})
        os.close(terminal)
        self._screen = os.fdopen(controller, "rb")
        isolation.started.add(self._process.pid)

    def type(self, command):
        """Types a command and returns the lines that it prints."""
        # Redirect stdin, or the command would consume the lines that are meant for the shell.
        self._process.stdin.write(
            f"{{ {command}\n}} </dev/null\necho; echo '{END_OF_ANSWER}'\n".encode())
        self._process.stdin.flush()
        printed = []
        for line in self._screen:
            line = without_escapes(line.decode().rstrip("\r\n"))
            if line == END_OF_ANSWER:
                break
            printed.append(line)
        return printed

    def close(self):
        self._process.stdin.close()
        self._process.wait()
        self._screen.close()


class Blocks(unittest.TestCase):
    def test_console_blocks_are_split_into_commands_and_output(self):
        text = "x\n```console\n$ one\na\nb\n$ two \\\n> three\n```\n```sh\n$ no\n```\n"
        self.assertEqual([[("one", ["a", "b"]), ("two \\\nthree", [])]], blocks(text))

    def test_comparing_example_output_ignores_only_values_that_vary_between_runs(self):
        self.assertEqual(shape("curl", "Date: Sun, 22 Nov 2026 12:00:00 GMT"),
                         shape("curl", "Date: Mon, 23 Nov 2026 13:00:01 GMT"))
        self.assertEqual(shape("curl", "Server: ticketd/0.1.0"),
                         shape("curl", "Server: ticketd/0.2.0+15.g47ce03f.dirty"))
        self.assertNotEqual(shape("curl", "127.0.0.1:8000"), shape("curl", "127.0.0.2:8000"))
        self.assertNotEqual(shape("curl", "1"), shape("curl", "2"))
        table = "ticketd status -P one"
        self.assertEqual(shape(table, "1  leader    0 ms"), shape(table, "12 follower  31 ms"))
        self.assertNotEqual(shape(table, "1 voter"), shape(table, "1 learner"))

    def test_comparing_example_output_ignores_terminal_escape_sequences(self):
        self.assertEqual("Location: x", without_escapes(
            "\x1b[1mLocation\x1b[0m: \x1b]8;;http://x/\x1b\\x\x1b]8;;\x1b\\"))


def retries_without_a_key(text):
    """Returns the curl commands in the text that repeat a POST without an Idempotency-Key."""
    # Joins lines that are continued in a shell, in a console block, or as C++ string literals.
    joined = re.sub(r'\\\n(> )?|"\n\s*"', " ", text)
    return [command for command in re.findall(r"\bcurl [^`\n]*", joined)
            if "--retry" in command and re.search(r"POST| -[a-zA-Z]*d\b|--data|--json", command)
            and "idempotency-key:" not in command.lower()]


class Retries(unittest.TestCase):
    def test_a_command_that_repeats_a_post_without_a_key_is_found(self):
        for text in ("$ curl -d '' --retry 9 URL", "curl --retry 2 \\\n  -X POST URL",
                     'say("curl -sd x "\n    "--retry 2 URL");'):
            self.assertEqual(1, len(retries_without_a_key(text)), text)
        for text in ("curl -d '' URL", "curl --retry 9 URL/readyz",
                     "curl --retry 9 -d '' \\\n  -H 'Idempotency-Key: a' URL"):
            self.assertEqual([], retries_without_a_key(text), text)

    def test_no_page_script_or_message_repeats_a_post_without_a_key(self):
        files = [*ROOT.glob("*.md"), *(file for folder in ROOT.iterdir()
                                       if folder.name not in ("build", "tests", ".git")
                                       for file in folder.rglob("*") if file.is_file())]
        self.assertIn(ROOT / "docs/first-cluster.md", files)
        self.assertEqual([], [(file, command) for file in files for command in
                              retries_without_a_key(file.read_text("utf-8", "replace"))])


class Readme(ProcessTest):
    @unittest.skipIf(NO_PRIVATE_NETWORK, NO_PRIVATE_NETWORK)
    def test_the_examples_in_the_readme_work(self):
        self.run_page("README.md")

    @unittest.skipIf(NO_PRIVATE_NETWORK, NO_PRIVATE_NETWORK)
    def test_the_examples_on_the_examples_page_work(self):
        require("http", "httpie")
        self.run_page("docs/examples.md")

    def run_page(self, page):
        isolation.adopt_daemons()
        steps = [step for block in blocks((ROOT / page).read_text("utf-8")) for step in block]
        self.assertGreater(len(steps), 10)
        directory = tempfile.TemporaryDirectory(prefix="ticketd-test-")
        self.addCleanup(directory.cleanup)
        self.addCleanup(isolation.kill_daemons)
        # The examples expect the binary in this directory.
        build = Path(directory.name) / "build/release"
        build.mkdir(parents=True)
        (build / "ticketd").symlink_to(TICKETD)
        shell = Shell(directory.name)
        self.addCleanup(shell.close)
        for command, expected in steps:
            ended = [int(Path(directory.name, file).read_text("ascii"))
                     for file in re.findall(r"cat ([\w.]+)", command) if "kill" in command]
            printed = shell.type(command)
            for pid in ended:  # the next command expects the process to be gone
                isolation.wait_daemon(pid)
            print(f"$ {command}", *printed, sep="\n", flush=True)
            try:
                self.assert_same(command, expected, printed)
            except AssertionError:
                for log in sorted(Path(directory.name).glob("*/ticketd.log")):
                    print(f"----- {log}", log.read_text("utf-8", "replace"), sep="\n", flush=True)
                raise

    def assert_same(self, command, expected, printed):
        self.assertEqual(shapes(command, expected), shapes(command, printed), command)


if __name__ == "__main__":
    main()
