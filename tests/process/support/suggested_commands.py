"""Runs the commands that messages name, through a shell and as they are printed."""

import functools
import os
import re

from support.node import ROOT, SERVING, TICKETD, ticketd

# `status` is left out, because messages only point to what it shows.
COMMAND = (r"(?<!a )ticketd (start|join|leave|remove|drop|recover|restore|backup|keep|upgrade|"
           r"import|found|list|key|token|lock|unlock|next|get|export|verify|transfer|"
           r"series [a-z]+)\b")
# These sources have help texts, or are not a part of the program.
NO_MESSAGES = (r"^(build|tests|bench|jepsen|third_party)/|"
               r"/(command_table|option_table|help|man_pages|completions|package_files)\.")

# What all uses of @follows declare: pairs of a source file's name and a command in its messages,
# such as ("commands_leave", "drop").
declared = set()
_followed = []


def in_sources():
    """Returns such a pair for each command that a string in the product names."""
    found = set()
    for folder in (each for each in ROOT.iterdir() if not re.search(NO_MESSAGES, each.name + "/")):
        for path in (*folder.rglob("*.cpp"), *folder.rglob("*.h")):
            if not re.search(NO_MESSAGES, str(path.relative_to(ROOT))):
                code = re.sub(r'(?m)^ *//.*|"\s+"', "", path.read_text("utf-8"))
                code = re.sub(r'command_for\(\s*"', "ticketd series ", code)
                found |= {(path.stem, command) for command in re.findall(COMMAND, code)}
    return found


def pairs(commands):
    """Turns {"verify": "drop, join"} into {("verify", "drop"), ("verify", "join")}."""
    return {(source, each) for source, names in commands.items() for each in names.split(", ")}


def follows(**commands):
    """Declares the commands that a test takes from messages. Each keyword is the name of a source
    file, and its value lists the commands. The test fails unless it runs them."""
    declared.update(pairs(commands))

    def decorate(test):
        @functools.wraps(test)
        def checked(self):
            _followed.clear()
            test(self)
            for source, command in pairs(commands):
                self.assertIn(f"ticketd {command}", "\n".join(_followed), source)
        return checked
    return decorate


def _shell(message, beginning, node, placeholders):
    """Returns the words that run the first command of `message` with this beginning."""
    start = re.escape(f"ticketd {beginning}")
    # The command is in backticks or parentheses, or ends a line after an indent or a colon.
    found = re.search(rf"`({start}[^`]*)`|\(({start}[^)]*)\)|(?:^  |: )({start}.*)", message, re.M)
    assert found, f"no `ticketd {beginning}` in: {message}"
    line = found[found.lastindex]
    for placeholder, value in placeholders.items():
        line = re.sub(rf"(?<!\S){placeholder.replace('_', ':')}(?!\S)", str(value), line)
    print("following:", line, flush=True)
    _followed.append(line)
    machine = [f"TICKETD_PATH={node.directory}", f"TICKETD_RAFT_PORT={node.raft_port}",
               f"TICKETD_HTTP_PORT={node.http_port}", f"TICKETD_HOST={node.host}"] if node else []
    return ["env", f"PATH={TICKETD.parent}:{os.environ['PATH']}", *machine, "bash", "-c", line]


def follow(message, beginning, node=None, cwd="/", **placeholders):
    """Runs the message's command that begins with `ticketd BEGINNING`, at a terminal, and answers a
    question with yes. With `node`, the environment has its path and its ports, as on its own
    machine. FILE="a" replaces the word FILE in the command, and HOST_PORT replaces HOST:PORT."""
    keyboard, terminal = os.openpty()
    try:
        os.write(keyboard, b"y\n")
        shell = _shell(message, beginning, node, placeholders)
        return ticketd(under=shell, stdin=terminal, cwd=cwd)
    finally:
        os.close(keyboard)
        os.close(terminal)


def follow_to_start(message, beginning, node, **placeholders):
    """Like follow(), for a command that starts `node`."""
    usual, node.under = node.under, _shell(message, beginning, node, placeholders)
    node.rejoin(wait=False).wait_line(SERVING)
    node.under = usual
