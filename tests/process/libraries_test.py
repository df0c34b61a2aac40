#!/usr/bin/python3
"""Both libraries, in processes of their own: refusals, clusters that fail, and killed test runs."""

import json
import os
import re
import shutil
import signal
import subprocess
import sys
import threading
from pathlib import Path
from urllib.parse import urlsplit

from support import isolation, reference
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


def issued(text, second=0, is_replayed=False):
    """Returns the step of a script that answers a take with a number such as 7-x."""
    def answer(request):
        number, period = text.split("-")
        return response(200, json.dumps({
            "reference": Path(urlsplit(request.target).path).name, "state": "issued", "text": text,
            "number": number, "period": period, "time": f"2020-01-01T00:00:0{second}Z"
        })).replace("\r\n", "\r\n" + is_replayed * "Idempotency-Replayed: true\r\n", 1)
    return answer


class Python(ProcessTest):
    directory = ROOT / "clients/python"
    command = (sys.executable, "-Buc")
    # Takes the references of each line, eight at a time, and prints their numbers or refusals.
    worker = """if True:
        import concurrent.futures, sys, ticketd
        series = ticketd.Client(sys.argv[1], timeout=30).series("s", start=1)
        def take(reference):
            try:
                return series.take(reference).text
            except ticketd.Unavailable:
                return "Unavailable"
            except ticketd.Refusal as error:
                highest = error.details.get("highest", "-")
                return f"{type(error).__name__} {error.name} {int(error.retry)} {highest}"
        with concurrent.futures.ThreadPoolExecutor(8) as pool:
            for line in sys.stdin:
                for result in pool.map(take, line.split()):
                    print(result)"""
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
    careless = "import sys, ticketd; ticketd.Client(sys.argv[1]).series('s').take('a')"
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

    def ask(self, worker, references, results=1):
        print(*references, file=worker.stdin, flush=True)
        return [worker.stdout.readline().strip() for _ in range(results)]

    def test_each_refusal_of_the_server_has_its_class(self):
        source = (ROOT / "services/verdict.cpp").read_text("utf-8")
        rows = re.findall(r'"([a-z-]+)",\s+([45]\d\d),\s+"\w*",\s+k(Retry|Final)', source)
        self.assertEqual(len(reference.refusals()), len(rows))
        server = ScriptedServer(self, [])
        worker = self.start(self.worker, f"http://{server.address}", TICKETD_RETRY_SECONDS=0)
        for name, status, kind in rows:
            retry = kind == "Retry"
            server.script = [response(status, json.dumps({"name": name, "retry": retry}))]
            expected = "Refusal" if name in OUT_OF_REACH else name.title().replace("-", "")
            self.assertEqual([f"{expected} {name} {retry:d} -"], self.ask(worker, "a"))

    def test_an_unknown_outcome_may_be_retried_even_if_the_request_had_no_key(self):
        problem = json.dumps({"name": "outcome-unknown", "retry": False})
        server = ScriptedServer(self, [response(504, problem)])
        worker = self.start(self.worker, f"http://{server.address}", TICKETD_RETRY_SECONDS=0)
        self.assertEqual(["OutcomeUnknown outcome-unknown 1 -"], self.ask(worker, "a"))

    def test_a_program_that_passes_its_nodes_ignores_the_variables_of_other_programs(self):
        ours, other = (ScriptedServer(self, [issued("7-x")]) for _ in range(2))
        done = subprocess.run([*self.command, self.careless, f"http://{ours.address}"],
                              cwd=self.directory, capture_output=True, text=True, check=False,
                              env=environment(NODES=f"http://{other.address}", RETRY_SECONDS="soon",
                                              THROWAWAY_TICKETD=f"http://{other.address}"))
        self.assertEqual((0, "", 1, 0),
                         (done.returncode, done.stderr, len(ours.requests), other.connections))

    def test_an_uncaught_refusal_leads_to_the_manual(self):
        problem = {"name": "void", "detail": "it is void", "manual": "docs/errors.md#void"}
        server = ScriptedServer(self, [response(410, json.dumps(problem))])
        done = subprocess.run([*self.command, self.careless, f"http://{server.address}"],
                              cwd=self.directory, env=environment(), capture_output=True, text=True,
                              check=False)
        self.assertIn("410 it is void (see docs/errors.md#void)", done.stderr)

    def test_each_take_sends_the_newest_number_whatever_the_last_reply_was(self):
        server = ScriptedServer(self, [])
        worker = self.start(self.worker, f"http://{server.address}")
        missing = [response(404, '{"name":"no-series"}'), response(200, '{"name":"s"}')]

        def assert_sends(newest):
            server.script = [response(409)]
            self.ask(worker, "a")
            self.assertEqual(f"highest={newest}", urlsplit(server.requests[-1].target).query)
        for newest, *server.script in (
                ("9-x", *missing, issued("9-x", 5)), ("9-x", issued("8-x", 6, True)),
                ("10-x", issued("10-x", 4, True)), ("10-x", issued("11-y", 3, True)),
                ("1-y", issued("1-y", 5, True)), ("1-y", response(410)),
                ("1-a", response(503), *missing, issued("1-a", 1))):
            self.ask(worker, "a")
            assert_sends(newest)

        both_sent, first_done = threading.Barrier(2), threading.Event()

        def answer_the_later_take_first(request):
            both_sent.wait(60)
            is_later = "/later" in request.target
            if not is_later:
                first_done.wait(60)
            return issued("3-a" if is_later else "2-a")(request)
        server.script = [answer_the_later_take_first]
        self.ask(worker, ["later", "earlier"])
        first_done.set()
        self.assertEqual("2-a\n", worker.stdout.readline())
        assert_sends("3-a")

    def test_each_failover_finds_the_node_that_works_and_stays_with_it(self):
        servers = [ScriptedServer(self, []) for _ in range(3)]
        worker = self.start(self.worker, ",".join(f"http://{each.address}" for each in servers))
        too_long = response(409, " " * ((16 << 20) + 1))
        for failure, counts in ((response(503), [1, 1, 2]), ("", [1, 2, 1]), (too_long, [0, 1, 2])):
            for server, count in zip(servers, counts):
                server.script, server.requests = [issued("1-x") if count == 2 else failure], []
            self.assertEqual(["1-x", "1-x"], self.ask(worker, "a") + self.ask(worker, "a"))
            self.assertEqual(counts, [len(server.requests) for server in servers])

    def leave_two_nodes(self, prelude=""):
        """Returns three servers, a worker that has moved on to the last, and a function that lets
        seconds pass, takes a number, and returns the position of the server that issued it."""
        clock = self.new_cluster().directory / "clock"
        clock.touch()
        servers = [ScriptedServer(self, [response(503)] * (n < 2) + [issued(f"{n}-x")])
                   for n in range(3)]
        worker = self.start(prelude + self.clock + self.worker,
                            ",".join(f"http://{each.address}" for each in servers), CLOCK=clock)

        def take_after(seconds):
            os.truncate(clock, clock.stat().st_size + seconds)
            return int(self.ask(worker, "a")[0][0])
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

    def test_a_call_never_reports_the_refusal_of_an_earlier_one(self):
        server = ScriptedServer(self, [])
        worker = self.start(self.worker, f"http://{server.address}", TICKETD_RETRY_SECONDS=0)
        for expected, *server.script in 2 * [("Paused", response(503, '{"name":"paused"}')),
                                             ("Unavailable", "")]:
            self.assertEqual(expected, self.ask(worker, "a")[0].split()[0])

    def test_concurrent_takes_survive_a_killed_leader(self):
        cluster = self.new_cluster(3)
        cluster.wait_voters(1, 2, 3)
        leader = cluster.leader()
        worker = self.start(self.worker, ",".join(node.url for node in cluster.running))
        references = [f"r{n}" for n in range(400)]
        numbers = self.ask(worker, references[:300], 20)
        leader.kill()
        numbers += self.ask(worker, references[300:], 380)
        self.assertCountEqual(map(str, range(1, 401)), numbers)
        self.assertEqual(numbers, self.ask(worker, references, 400))

    def test_an_old_copy_and_an_empty_cluster_repeat_no_number(self):
        cluster = self.new_cluster(1)
        node, copy = cluster[1], cluster.directory / "copy"
        worker = self.start(self.worker, node.url)
        self.ask(worker, "a")
        node.stop()
        subprocess.run(["cp", "-a", "--sparse=always", node.directory, copy], check=True)
        node.rejoin()
        self.ask(worker, "bcdefghijkla", 12)
        for _ in ("the old copy", "an empty cluster"):
            node.stop()
            shutil.rmtree(node.directory)
            if copy.exists():
                copy.rename(node.directory)
            node.start()
            self.assertEqual(["RegisterBehind register-behind 0 12"], self.ask(worker, "z"))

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
        const take = (reference) => series.take(reference).then(({ text }) => text,
          (it) => `${it.name} ${it.code} ${+it.retry} ${it.details?.highest ?? "-"}`);
        for await (const line of createInterface(process.stdin)) {
          for (const references = line.split(" "); references.length; ) {
            for (const result of references.splice(0, 8).map(take)) console.log(await result);
          }
        }"""
    clock = """
        import { statSync } from "node:fs";
        let readings = 0;
        performance.now = () => statSync(process.env.CLOCK).size * 1000 + readings++ / 1000;"""
    # This is a module of its own, so that it runs before the library is loaded.
    patience = """import "data:text/javascript,import timers from 'node:timers'; \
        timers.setTimeout = (call, ms) => setTimeout(call, ms + (ms >= 1000) * 100000)";"""
    careless = """
        import { Client } from "ticketd";
        await new Client({ nodes: process.argv[1] }).series("s").take("a");"""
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

    def test_each_error_has_a_type(self):
        classes = output_of("node", "-p", "Object.keys(require('ticketd').errors).join(' ')",
                            cwd=self.directory)
        types = (self.directory / "errors.d.ts").read_text("utf-8")
        self.assertEqual(classes.split(), re.findall(r"export class (\w+)", types))

    def test_both_libraries_start_their_node_alike(self):
        self.assertEqual((self.directory / "throwaway.sh").read_bytes(),
                         (Python.directory / "ticketd/throwaway.sh").read_bytes())


if __name__ == "__main__":
    main()
