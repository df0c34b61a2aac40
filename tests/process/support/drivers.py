"""Calls a library in any language, through its driver in drivers/.

A driver reads a call from each line, as `TAG OBJECT COMMAND ARGUMENTS`, and runs all calls at the
same time. It answers each with `TAG FIELDS`. Arguments and fields are encoded like a form. The
fields are a `value`, or those of Failure. If a call makes an object, its TAG names that object.
Warnings go to standard error. Times are in seconds.

    Object    Command and arguments                            Result
    driver    client [nodes token ca retry timeout]            a client
              ping
              cancel call                                      cancels, aborts or interrupts it
              fill fifo                                        blocks the application's thread pool
              threads                                          how many threads or timers it has
              collect client                                   drops it, and collects garbage
    client    sequence name [highest cache max]                a sequence
              timestamps [highest]                             an object like a sequence
              series name [highest stored format start dates]  a series
              lock name [ttl wait text hold]                   a lock, and its fencing number
              holder name                                      its number, owner, text and Unix time
              watch name                                       none; logs each holder
              close
    sequence  next [times]                                     that many ids, one after the other
              range count                                      the first and the last id
    series    create
              take reference [date fingerprint period highest] the number
              batch documents [highest]                        a number for each line (a form)
              void reference reason [fingerprint number highest]  the number, if any
              store number                                     sets the result of the function for
                                                               `highest`, which `stored` asks for
    lock      held                                             true or false
              lost                                             waits for the signal
              spin                                             logs "spinning", and returns the last
                                                               Unix time at which the lock was held
              release

With the argument `task`, Python makes the call in asyncio. Only such a call can be canceled."""

import contextlib
import functools
import itertools
import subprocess
import sys
from concurrent.futures import Future
from pathlib import Path
from threading import Lock, Thread
from urllib.parse import parse_qsl, urlencode

from support import isolation
from support.compiled import go_program, java_program
from support.libraries import environment
from support.node import ROOT, Log
from support.pace import wait_until
from support.packages import newest, require

DRIVERS = ROOT / "tests/process/drivers"
# The arguments that a test may pass by position.
POSITIONS = {"sequence": ["name"], "series": ["name"], "lock": ["name"], "watch": ["name"],
             "holder": ["name"], "range": ["count"], "take": ["reference"], "batch": ["documents"],
             "void": ["reference", "reason"], "store": ["number"]}
RESULTS = {"next": lambda text: int(text) if text.isdigit() else [*map(int, text.split())],
           "range": lambda text: tuple(map(int, text.split())), "batch": str.splitlines,
           "held": {"true": True, "false": False}.__getitem__, "spin": float, "threads": int,
           "holder": str.splitlines}


@functools.cache
def command_of(language):
    """Builds the driver if necessary. Skips the current test if the language is not installed."""
    if language in ("Python", "newest Python"):
        python = sys.executable if language == "Python" else newest("python")
        return ["env", f"PYTHONPATH={ROOT}/clients/python", python, "-B", DRIVERS / "driver.py"]
    if language == "Node.js":
        require("node", "nodejs")
        return ["node", DRIVERS / "driver.mjs"]
    if language == "PHP":
        require("php", "php-cli", "php-curl")
        return ["php", "-d", "error_reporting=-1", "-d", "display_errors=1", DRIVERS / "driver.php"]
    if language in ("Java", "newest Java"):  # both run the same classes, as users run our jar
        java, *arguments = java_program("Driver", DRIVERS / "Driver.java")
        return [java if language == "Java" else newest("java"), *arguments]
    if language == "Go":
        return ["env", "GORACE=halt_on_error=1", *go_program(DRIVERS / "driver.go", race=True)]
    assert language in ("plain Go", "newest Go"), language
    return go_program(DRIVERS / "driver.go", go="go" if language == "plain Go" else newest("go"))


class Failure(Exception):
    """`name` is that of a refusal, "" for a proxy's, or "unavailable", "invalid", "closed" or
    "canceled". `trace` is all that the language would print, and `details` has the refusal's
    texts."""

    def __init__(self, fields):
        super().__init__(fields)
        self.name, self.message, self.trace = map(fields.get, ("error", "message", "trace"))
        self.status, self.retry = int(fields.get("status", 0)), fields.get("retry") == "true"
        self.details = dict(parse_qsl(fields.get("details", "")))


class Call:
    """A call that is under way."""

    def __init__(self, driver, tag, command):
        self.driver, self.tag, self.command, self.fields = driver, tag, command, Future()

    def result(self, timeout_s=90):
        """Waits for the result, or raises Failure."""
        fields = self.fields.result(timeout_s)
        if "error" in fields:
            raise Failure(fields)
        if self.command in ("client", "sequence", "timestamps", "series", "lock"):
            return Object(self.driver, self.tag, fields["value"])
        return RESULTS.get(self.command, str)(fields["value"])

    def outcome(self):
        """Returns the result, or the name of the failure."""
        try:
            return self.result()
        except Failure as failure:
            return failure.name

    def cancel(self):
        self.driver.cancel(call=self.tag)
        return self


class Object:
    """An object in a driver. Each command is a method that waits for the result."""

    def __init__(self, driver, tag, number=""):
        self.driver, self.tag, self.number = driver, tag, number and int(number)

    def begin(self, command, *values, **arguments):
        arguments.update(zip(POSITIONS.get(command, ()), values))
        if command == "batch":
            arguments["documents"] = "\n".join(map(urlencode, arguments["documents"]))
        return self.driver.send(self.tag, command, arguments)

    def __getattr__(self, command):
        return lambda *values, **arguments: self.begin(command, *values, **arguments).result()


class Driver(Object):
    """A driver's process, which runs until the end of `test`."""

    def __init__(self, test, language, **variables):
        super().__init__(self, 0)
        self.process = test.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            command_of(language), env=environment(LC_ALL="C.UTF-8", **variables),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        isolation.started.add(self.process.pid)
        test.addCleanup(self._end)
        self.log, self._calls, self._tags, self._sending = Log(), {}, itertools.count(1), Lock()
        self._readers = [self.log.follow(self.process.stderr),
                         Thread(target=self._read, daemon=True)]
        self._readers[1].start()

    def send(self, target, command, arguments):
        with self._sending:
            tag = next(self._tags)
            call = self._calls[tag] = Call(self, tag, command)
            self.process.stdin.write(f"{tag} {target} {command} {urlencode(arguments)}\n".encode())
            self.process.stdin.flush()
        return call

    def says(self, pattern):
        """Waits for a line on standard error."""
        assert self.log.wait(lambda: self.log.find(pattern), 60), f"no warning has {pattern!r}"

    def settle(self):
        """Waits until all calls have begun, and got as far as they can without a reply."""
        def is_asleep():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                return all(each.read_bytes().rpartition(b") ")[2].startswith(b"S")
                           for each in Path(f"/proc/{self.process.pid}/task").glob("*/stat"))
            return False
        self.ping()
        wait_until(lambda: all(is_asleep() for _ in range(5)), "an idle driver", 60)

    def sockets(self):
        """Looks twice, because one may replace another during a look."""
        def look():
            for file in Path(f"/proc/{self.process.pid}/fd").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    yield str(file.readlink())
        return sum(name.startswith("socket:") for name in set(look()) & set(look()))

    def _read(self):
        try:
            for line in self.process.stdout:
                tag, fields = line.decode().split()
                self._calls.pop(int(tag)).fields.set_result(
                    dict(parse_qsl(fields, keep_blank_values=True)))
        finally:
            for call in list(self._calls.values()):
                call.fields.set_exception(AssertionError("the driver has ended"))

    def _end(self):
        code = self.process.poll()
        self.process.kill()
        for reader in self._readers:
            reader.join()
        print(*self.log.lines[-100:], sep="\n")
        assert (code or 0) <= 0 and not self.log.find("DATA RACE"), "the driver has crashed"
