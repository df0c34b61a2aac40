"""Calls the functions of a client in any language, through its program in drivers/.

A driver creates one client from the environment. It reads a call from each line, as
`FUNCTION|SERIES|NAME=VALUE|...`, and answers with one line: the result, `invalid argument`, or an
error as `NAME|STATUS|RETRY|EARLIEST_DATE|MESSAGE`."""

import collections
import json
import subprocess

Failure = collections.namedtuple("Failure", "name status retry earliest_date message")


class Driver:
    """Runs until the end of `test`. Each call returns a text or a Failure."""

    def __init__(self, test, command, environment):
        self._process = test.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            command, env=environment, stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            encoding="utf-8"))
        test.addCleanup(self._process.kill)

    def create(self, series, **definition):
        return self._call("create", series, **definition)

    def take(self, series, reference, **options):
        return self._call("take", series, reference=reference, **options)

    def void(self, series, reference, reason, **options):
        return self._call("void", series, reference=reference, reason=reason, **options)

    def store(self, series, number):
        """Only for the libraries. From now on the driver keeps one object for the series, whose
        function for `highest` returns this number."""
        return self._call("store", series, number=number)

    def _call(self, function, series, **arguments):
        print(function, series, *map("=".join, arguments.items()), sep="|",
              file=self._process.stdin, flush=True)
        line = self._process.stdout.readline()
        assert line, f"the driver has exited with {self._process.wait()}"
        if "|" not in line:
            return line[:-1]
        name, status, retry, *rest = line[:-1].split("|", 4)
        return Failure(name, int(status), json.loads(retry), *rest)
