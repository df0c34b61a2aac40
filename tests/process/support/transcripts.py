"""Reads the transcripts of the manual, and types them into a shell. "Transcripts" in
CONTRIBUTING.md says how to write one."""

import os
import pty
import re
import select
import shlex
import subprocess
import textwrap
from dataclasses import dataclass, field

from support import help_text, isolation
from support.node import TICKETD
from support.packages import path_with_this_python

END_OF_OUTPUT = "--- end of output ---"
QUESTION = " [y/N] "
CONSOLE_BLOCK = re.compile(r"^( *)```console\n(.*?)^\1```$", re.MULTILINE | re.DOTALL)
SILENCE_MAX_S = 60
# Set for the manual of a release, whose pages may have moved since.
HAVE_PAGES_MOVED = bool(os.environ.get("TICKETD_TEST_MOVED_PAGES"))


@dataclass
class Step:
    command: str
    output: list = field(default_factory=list)

    def answers(self):
        return [line.partition(QUESTION)[2] for line in self.output if QUESTION in line]


def steps(text):
    """Returns the commands of all `console` blocks, including those in HTML comments."""
    found = []
    for _, block in CONSOLE_BLOCK.findall(text):
        for line in textwrap.dedent(block).splitlines():
            if line.startswith("$ "):
                found.append(Step(line[2:]))
            elif is_unfinished(found[-1].command):
                found[-1].command += "\n" + line
            else:
                found[-1].output.append(line)
    return found


def is_unfinished(command):
    if document := re.search(r"<<'(\w+)'", command):
        return not command.endswith("\n" + document[1])
    try:
        shlex.split(command, comments=True)
    except ValueError:  # an open quote, or a final backslash
        return True
    return command.endswith(("|", "&&"))


def other_prompts(text):
    """Returns the lines outside `console` blocks that have the prompt of a shell, of Python, of
    redis-cli or of a database."""
    return re.findall(r"^[ >]*((?:\$|>>>|\w[\w.:()=]*>|\w+=#) .*)", CONSOLE_BLOCK.sub("", text),
                      re.MULTILINE)


def listings(text):
    """Returns the code blocks that begin with a comment that names their file."""
    return {name: code for code, name in re.findall(
        r"^```\w+\n((?:#|//|--|<\?php //) ([\w.]+\.\w+)\n.*?)^```$", text,
        re.MULTILINE | re.DOTALL)}


def shape(command, line):
    """Replaces everything that may differ from run to run by a placeholder."""
    line = re.sub(r"\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT", "<date>", line)
    line = re.sub(r"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d{3})?Z( \([^)]* ago\))?", "<time>", line)
    line = re.sub(r"(?<=ticketd[ /])\d+\.\d+\.\d+(\+\w+(\.\w+)*)?", "<version>", line)
    line = re.sub(r"\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b", "<uuid>", line)
    line = re.sub(r"\b([0-9a-f]{16}|[0-9a-f]{64})\b", "<hash>", line)
    if HAVE_PAGES_MOVED:  # the address of a refusal is a field of JSON, so it must last
        line = re.sub(r"(?<![\w/-])(?!docs/errors\.md#)[\w/-]+\.md\b(#[\w-]+)?", "<page>", line)
    if command.startswith("ticketd status") and "--check" not in command:
        # Also replace a lone dash, which the output shows for a number that is not known yet.
        line = re.sub(r"\b\d+(\.\d+)?( s| ms)?\b|(?<= )-(?= |$)", "<number>", line)
        line = re.sub(r"\b(leader|follower)\b", "<role>", line)
    return line


def matches(step, printed):
    """Returns true if these lines are the step's output. A page may wrap long lines, and `...`
    stands for any text. The help may have grown since a release."""
    if HAVE_PAGES_MOVED and step.command == "ticketd --help-all":
        return help_text.has_only_grown(step.output, printed)

    def joined(lines):
        words = " ".join(shape(step.command, line) for line in lines).split()
        return " ".join(words).replace(', "', ',"').replace(", {", ",{").replace("[ {", "[{")

    pattern = ".*".join(re.escape(part.strip()) for part in joined(step.output).split("..."))
    return re.fullmatch(pattern, joined(printed)) is not None


def on_screen(line):
    """Removes colors, links, and progress that was overwritten."""
    visible = line.rstrip("\r").rpartition("\r")[2].lstrip("\ufeff")
    return re.sub(r"\x1b(\[[0-9;]*[mK]|\].*?\x1b\\)", "", visible)


class Shell:
    """A bash with its own terminal, into which the test types commands."""

    def __init__(self, directory):
        self.exit_code = 0  # of the last command
        self._controller, terminal = pty.openpty()
        # pylint: disable-next=consider-using-with
        self._process = subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "--", "bash", "--norc", "--noprofile"],
            cwd=directory, stdin=subprocess.PIPE, stdout=terminal, stderr=terminal,
            # Programs in the examples need the Python libraries that this interpreter has.
            env={**os.environ, "TMPDIR": str(directory), "PYTHONDONTWRITEBYTECODE": "1",
                 "TICKETD": str(TICKETD),  # our own variable may be a relative path
                 "PATH": path_with_this_python(directory)})
        os.close(terminal)
        isolation.started.add(self._process.pid)

    def type(self, step):
        """Types a command, and returns the lines that it prints. A question that the step does not
        expect gets a no."""
        # The command reads the terminal, or it would consume the lines that are meant for the
        # shell. It also sees the exit code of the previous command.
        self._process.stdin.write(f"(exit {self.exit_code}); {{ {step.command}\n}} <&1\n"
                                  f"printf '%3d{END_OF_OUTPUT}' $?\n".encode())
        self._process.stdin.flush()
        printed, answers = b"", iter(step.answers())
        while END_OF_OUTPUT.encode() not in printed:
            if not select.select([self._controller], [], [], SILENCE_MAX_S)[0]:
                raise TimeoutError(f"`{step.command}` hangs after printing {printed}")
            printed += os.read(self._controller, 1 << 16)
            if printed.endswith(QUESTION.encode()):
                os.write(self._controller, f"{next(answers, 'n')}\n".encode())
        before, _, after = printed.decode().partition(END_OF_OUTPUT)
        self.exit_code = int(before[-3:])
        text = (before[:-3] + after).rstrip()
        return [on_screen(line) for line in text.split("\n")] if text else []

    def close(self):
        self._process.stdin.close()
        self._process.kill()  # it may still wait for a command
        self._process.wait()
        isolation.started.remove(self._process.pid)
        os.close(self._controller)
