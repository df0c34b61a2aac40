"""The table of the libraries' behavior. A row is a test case that is written once, and a cell is
its run in one language. The cells of a row run side by side, each in a process of its own, so each
can start nodes and enter namespaces like any other test. See README.md."""

import contextlib
import functools
import json
import multiprocessing
import os
import sys
import tempfile
import unittest
from urllib.parse import parse_qsl, quote, unquote, urlsplit

from support import isolation
from support.certificates import Authority
from support.drivers import Driver, Failure, command_of
from support.harness import ProcessTest
from support.http_client import Connection
from support.scripted_server import ScriptedServer, response

LANGUAGES = {"python": "Python", "node": "Node.js", "go": "Go", "java": "Java"}
NEWEST = ("newest Python", "newest Java")
# A name that needs escaping in a path and in a query.
NAME = "a b/c+d?é%"
_SKIPPED = 77


def row(also=(), **reasons):
    """Runs a case in each language, except those for which it gives a reason. `also` adds one or
    several of "PHP", "plain Go", "newest Python", "newest Go" and "newest Java". Prints the row in
    Markdown."""
    assert reasons.keys() <= LANGUAGES.keys(), reasons
    languages = [name for key, name in LANGUAGES.items() if key not in reasons]
    others = [also] if isinstance(also, str) else also

    def decorate(body):
        @functools.wraps(body)
        def run(test):
            if test.language:
                body(test)
                return
            cells = _run_cells(test, [*languages, *others])
            print(f"| {body.__name__.removeprefix('test_').replace('_', ' ')} |",
                  *(f"{reasons.get(key) or cells[name][0]} |" for key, name in LANGUAGES.items()),
                  ", ".join(f"{name}: {cells[name][0]}" for name in others), "|", flush=True)
            if failed := [f"===== {name}\n{output}" for name, (result, output) in cells.items()
                          if result == "FAILED"]:
                test.fail("\n".join(failed))
            for result, output in cells.values():
                if result == "skipped":
                    test.skipTest(output.splitlines()[-1])
        return run
    return decorate


def _run_cells(test, languages):
    """Returns the result and the output of each cell."""
    cells, running = {}, {}
    for language in languages:
        try:
            command_of(language)  # builds it once for all cells
        except unittest.SkipTest as reason:
            cells[language] = "skipped", str(reason)
    for language in (each for each in languages if each not in cells):
        output = test.enterContext(tempfile.TemporaryFile("w+", errors="replace"))
        process = multiprocessing.get_context("fork").Process(
            target=_run_cell, args=(test, language, output), daemon=True)
        process.start()
        running[language] = process, output
    for language, (process, output) in running.items():
        process.join()
        output.seek(0)
        cells[language] = ({0: "ok", _SKIPPED: "skipped"}.get(process.exitcode, "FAILED"),
                           output.read())
    return cells


def _run_cell(test, language, output):
    for stream in (sys.stdout, sys.stderr):
        os.dup2(output.fileno(), stream.fileno())
    cell, result = type(test)(test.id().rpartition(".")[2]), unittest.TestResult()
    cell.language = language
    try:
        cell.run(result)
    finally:
        cell.doCleanups()  # after a signal
    for _, text in result.errors + result.failures + result.skipped:
        print(text)
    sys.exit(1 if not result.wasSuccessful() else _SKIPPED if result.skipped else 0)


class Rows(ProcessTest):
    """Its cases are rows. Within a cell, `driver` and `node` start on their first use."""

    language = None

    @functools.cached_property
    def driver(self):
        driver = self.new_driver()
        # Loading its classes must not count against a timeout.
        if self.language in ("Java", "newest Java"):
            driver.client(nodes=self.serve(ids(1)).url, timeout=60).sequence("a").next()
        return driver

    @functools.cached_property
    def node(self):
        return self.new_cluster(1)[1]

    def new_driver(self, **variables):
        return Driver(self, self.language, **variables)

    def client(self, *nodes, **settings):
        """Returns a client of these nodes or servers, or else of `node`. By default it is patient,
        so that a slow machine causes no further requests."""
        urls = ",".join(getattr(each, "url", each) for each in nodes or [self.node])
        return self.driver.client(nodes=urls, **{"retry": 60, "timeout": 60, **settings})

    def serve(self, *script, **options):
        return ScriptedServer(self, script, **options)

    def node_with_tls(self, *options):
        """Returns a node, its URL, and its authority."""
        cluster = self.new_cluster()
        authority = Authority(cluster.directory, "ours")
        certificate, key = authority.issue("node")
        node = cluster.add(1, "--tls-cert", certificate, "--tls-key", key, *options).start()
        return node, f"https://{node.http}", authority

    def isolate(self):
        """Gives the cell a private network and private mounts. Call this first."""
        if reason := isolation.enter_namespaces(network=True, mounts=True):
            self.skipTest(reason)

    def ask(self, method, kind, name, rest="", node=None):  # pylint: disable=too-many-arguments
        """Bypasses the library. Returns the node's reply in JSON."""
        with Connection((node or self.node).http_endpoint, timeout_s=70) as connection:
            return json.loads(connection.request(method, f"/{kind}/{quote(name, safe='')}{rest}",
                                                 ["Accept: application/json"]).body)

    @contextlib.contextmanager
    def fails(self, *expected, says="."):
        """Expects a Failure. `expected` has its name, and may add its status and `retry`."""
        with self.assertRaises(Failure) as raised:
            yield raised
        failure = raised.exception
        self.assertEqual(expected, (failure.name, failure.status, failure.retry)[:len(expected)],
                         failure.trace)
        self.assertRegex(failure.message, says)


# --- Steps for scripted servers -------------------------------------------------------------------

def parameters_of(request):
    return dict(parse_qsl(urlsplit(request.target).query, keep_blank_values=True))


def refusal(status, name, retry=False, **values):
    return response(status, json.dumps({"name": name, "retry": retry, "detail": "the reason",
                                        **values}))


def ids(first, count=1):
    return response(200, json.dumps({"first": str(first), "last": str(first + count - 1),
                                     "count": count}))


def document(text, reference, state="issued", **fields):
    return response(200, json.dumps({"text": text, "state": state, "reference": reference,
                                     **fields}))


def issued(request):
    """Answers any take with the number 7."""
    return document("7", unquote(urlsplit(request.target).path.rpartition("/")[2]))
