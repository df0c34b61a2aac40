#!/usr/bin/python3
"""What only Python and Node.js have or allow: error classes, a replaced clock, throwaway nodes."""

import json
import os
import re
import signal
import subprocess
import sys
import textwrap
from pathlib import Path

from support import isolation, reference
from support.behavior import document
from support.harness import ProcessTest, main
from support.libraries import environment, output_of
from support.node import ROOT
from support.pace import wait_until
from support.packages import require
from support.scripted_server import SILENCE, ScriptedServer, response

# No call of the libraries can meet these, except for a full queue, which they wait out.
OUT_OF_REACH = set("""cross-site wrong-method unfit-format series-in-use period-in-use no-document
    wrong-last-number list-required no-sequence sequence-ahead key-reused keys-full delete-disabled
    lock-queue-full conflict""".split())
READY = response(200, "ok\n")


class Python(ProcessTest):
    directory = ROOT / "clients/python"
    command = (sys.executable, "-Buc")
    # Takes the reference of each line, and prints its number, or the class of its error.
    worker = """if True:
        import sys, ticketd
        series = ticketd.Client(sys.argv[1], timeout=30).series("s", start=1)
        for line in sys.stdin:
            try:
                print(series.take(line.strip()).text)
            except ticketd.Error as error:
                print(type(error).__name__)"""
    # Sets a program's clock to as many seconds as the file CLOCK has bytes. Each reading adds a
    # microsecond, so that events keep their order.
    clock = """if True:
        import itertools, os, time
        readings = itertools.count()
        time.monotonic = lambda: os.path.getsize(os.environ["CLOCK"]) + next(readings) / 1e6\n"""
    # Lets each health check count, however slow it is. Here it also ends before the next take.
    patience = """if True:
        import threading, ticketd.cluster
        ticketd.cluster.READY_SECONDS = 100
        start = threading.Thread.start
        threading.Thread.start = lambda it: it.run() if it.daemon else start(it)\n"""
    # Runs a command as the child of a test, and then waits for the end of its input.
    tester = """if True:
        import subprocess, sys, ticketd.testing
        with ticketd.testing.throwaway() as url:
            subprocess.run(sys.argv[1:], input=b"a\\n")
            print(url)
            sys.stdin.read()"""

    def start(self, program, *arguments, **variables):
        process = self.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            [*self.command, program, *arguments], cwd=self.directory, text=True,
            env=environment(**{"TICKETD_RETRY_SECONDS": 60, **variables}), start_new_session=True,
            stdin=subprocess.PIPE, stdout=subprocess.PIPE))
        isolation.started.add(process.pid)
        self.addCleanup(process.kill)
        return process

    def take(self, worker):
        print("a", file=worker.stdin, flush=True)
        return worker.stdout.readline().strip()

    def test_each_refusal_of_the_server_has_its_class(self):
        server = ScriptedServer(self, [])
        worker = self.start(self.worker, f"http://{server.address}", TICKETD_RETRY_SECONDS=0)
        for name in reference.refusals():
            server.script = [response(409, json.dumps({"name": name}))]
            expected = "Refusal" if name in OUT_OF_REACH else name.title().replace("-", "")
            self.assertEqual(expected, self.take(worker))

    def leave_two_nodes(self, prelude=""):
        """Returns three servers, a worker that has moved on to the last, and a function that lets
        seconds pass, takes a number, and returns the position of the server that issued it."""
        clock = self.new_cluster().directory / "clock"
        clock.touch()
        servers = [ScriptedServer(self, [response(503)] * (n < 2) + [document(str(n), "a")])
                   for n in range(3)]
        worker = self.start(prelude + self.clock + self.worker,
                            ",".join(f"http://{each.address}" for each in servers), CLOCK=clock)

        def take_after(seconds):
            os.truncate(clock, clock.stat().st_size + seconds)
            return int(self.take(worker))
        self.assertEqual(2, take_after(0))
        return servers, worker, take_after

    def test_a_client_returns_to_the_earliest_node_that_is_ready(self):
        (first, second, _), _, take_after = self.leave_two_nodes()
        first.health, second.health = SILENCE, READY
        wait_until(lambda: take_after(10) == 1, "a return to the second node")
        self.assertEqual(1, len(first.requests))
        for _ in range(2):
            first.health = READY
            wait_until(lambda: take_after(60) == 0, "a return to the first node")
            first.script.insert(0, response(503))
            wait_until(lambda: take_after(0) == 1, "a failover")

    def test_a_node_that_is_not_ready_gets_no_request_and_does_not_prevent_the_exit(self):
        (first, _, _), worker, take_after = self.leave_two_nodes()
        for first.health in (response(503), response(200, "a proxy's page"), "", SILENCE):
            first.checks = 0
            wait_until(lambda: take_after(10) == 2 and first.checks, "a health check")
            self.assertEqual(2, take_after(0))
        worker.stdin.close()
        self.assertEqual((0, 1), (worker.wait(20), len(first.requests)))

    def test_a_ready_node_that_refuses_is_tried_less_and_less_often(self):
        (first, _, _), _, take_after = self.leave_two_nodes(self.patience)
        first.health, first.script = READY, [response(503)]
        for interval in (10, 20, 40, 80, 160, 320, 600, 600):
            first.checks, first.requests = 0, []
            for _ in range(10):
                take_after(interval // 10)
            wait_until(lambda: take_after(0) and first.requests, f"a return after {interval} s")
            self.assertEqual((1, 1), (first.checks, len(first.requests)), interval)

    def test_a_throwaway_node_serves_child_processes_and_leaves_nothing(self):
        temporary = self.new_cluster().directory
        production = ScriptedServer(self, [response(403)])
        for is_killed in (False, True):
            tester = self.start(self.tester, *self.command, self.worker,
                                f"http://{production.address}", TMPDIR=temporary,
                                TICKETD_CONFIG="/missing")
            self.assertEqual("1\n", tester.stdout.readline())
            self.assertRegex(tester.stdout.readline(), "^http:")
            self.assertTrue(any(temporary.iterdir()))
            if is_killed:
                os.killpg(tester.pid, signal.SIGKILL)
            tester.stdin.close()
            self.assertEqual(-signal.SIGKILL if is_killed else 0, tester.wait(60))
            while orphans := isolation.daemons():
                isolation.wait_daemon(orphans[0], 60)
            self.assertEqual([], list(temporary.iterdir()))
        self.assertEqual(0, production.connections)


class NodeJs(Python):
    directory = ROOT / "clients/node"
    command = ("node", "--input-type=module", "-e")
    worker = """
        import { createInterface } from "node:readline";
        import { Client } from "ticketd";
        const client = new Client({ nodes: process.argv[1], timeoutSeconds: 30 });
        const series = client.series("s", { start: 1 });
        for await (const line of createInterface(process.stdin)) {
          console.log(await series.take(line).then((it) => it.text, (error) => error.name));
        }"""
    clock = """
        import { statSync } from "node:fs";
        let readings = 0;
        performance.now = () => statSync(process.env.CLOCK).size * 1000 + readings++ / 1000;"""
    # This is a module of its own, so that it runs before the library is loaded.
    patience = """import "data:text/javascript,import timers from 'node:timers'; \
        timers.setTimeout = (call, ms) => setTimeout(call, ms + (ms >= 1000) * 100000)";"""
    tester = """
        import { spawnSync } from "node:child_process";
        import { throwaway } from "ticketd/testing";
        const { url } = await throwaway();
        spawnSync(process.argv[1], process.argv.slice(2), { input: "a\\n", stdio: ["pipe", 1, 2] });
        console.log(url);
        process.stdin.resume();"""

    def setUp(self):
        require("node", "nodejs")

    def test_the_cases_in_javascript_pass(self):
        node = self.new_cluster(1)[1]
        for name in ("series", "sequences", "locks"):
            output_of("node", Path(__file__).parent / f"node_library/{name}.mjs",
                      TICKETD_NODES=node.url)

    def test_an_older_node_js_is_told_to_upgrade(self):
        program = """Object.defineProperty(process.versions, "node", { value: "25.9.0" });
            await import("ticketd").catch((error) => console.log(error.message));"""
        self.assertRegex(output_of(*self.command, program, cwd=self.directory),
                         '25.9.0.*"Upgrade Node.js to 26"')

    def test_each_error_has_a_type(self):
        classes = output_of("node", "-p", "Object.keys(require('ticketd').errors).join(' ')",
                            cwd=self.directory)
        types = (self.directory / "errors.d.ts").read_text("utf-8")
        self.assertEqual(classes.split(), re.findall(r"export class (\w+)", types))

    def test_all_libraries_start_their_node_alike(self):
        script = (self.directory / "throwaway.sh").read_text("utf-8")
        for folder in ("python/ticketd", "go/ticketdtest"):
            self.assertEqual(script, (ROOT / f"clients/{folder}/throwaway.sh").read_text("utf-8"))
        java = (ROOT / "clients/java/src/main/java/ticketd/ThrowawayNode.java").read_text("utf-8")
        self.assertEqual(re.sub(r"(?m)^#.*\n|  #.*", "", script),
                         textwrap.dedent(java.split('"""')[1]).lstrip())


if __name__ == "__main__":
    main()
