#!/usr/bin/python3
"""Provokes each refusal that the program has a name for, and compares its header, its problem
details, its Redis reply and its metric with its entry in docs/errors.md.

For a new name, add a Case to CASES, and to PREPARATION what it needs."""

import contextlib
import itertools
import json
import os
import re
from collections import Counter

import releases
from openapi_test import schema_faults
from support import redis_client, reference
from support.harness import ProcessTest, main, wait_until
from support.http_client import Connection, curl, request_bytes
from support.users import Users

MANUAL = reference.refusals()
# These Redis replies have no name in brackets.
WITHOUT_NAME = ("CLUSTERDOWN No Raft leader", "ERR wrong number of arguments", "ERR syntax error",
                "ERR max number of clients reached", "ERR unknown command '[paused]'",
                "WRONGPASS invalid username-password pair or user is disabled.")
PROBLEM = "application/problem+json"
# Names that no request over HTTP or Redis can provoke.
OUT_OF_REACH = {"conflict"}  # only the commands that import or resume a series get it


class Case:  # pylint: disable=too-few-public-methods
    """`http` is a method and a target, and then a header or a body. `values` are expected in the
    problem details. Both messages must contain `says`."""

    def __init__(self, name, http, redis=None, says="", **values):
        self.name, self.http, self.redis, self.says, self.values = name, http, redis, says, values


def unknown(http, redis, retry):
    says = "Repeat it at any node" if retry else "Look at the series before you repeat it"
    return Case("outcome-unknown", http, redis, says, retry=retry)


PREPARATION = (
    "PUT /series/a?format=A{year}-{number}&dates=ordered", "PUT /series/a/periods/2023?last=9",
    "PUT /series/a/refs/old?date=2024-05-01", "PUT /series/a/periods/2024/close?last=1",
    "PUT /series/a/refs/r?date=2025-03-31&fingerprint=f", "PUT /series/a/refs/v/void?reason=[busy]",
    "PUT /series/full?max=1&format={period}-{number}", "PUT /series/full/refs/r?period=p",
    "PUT /series/closed", "PUT /series/closed/refs/r", "PUT /series/closed/close?last=1",
    "PUT /series/paused", "PUT /series/paused/pause", "PUT /series/plain",
    f"PUT /seq/end {2**64 - 1}", "PUT /seq/counter 5", "POST /seq/a Idempotency-Key: k",
    "POST /lock/held?owner=ann&ttl_ms=3600000")

# By the state that they need. Each state has a test that is named after it.
CASES = {
    "prepared": [
        Case("invalid-request", "PUT /series/a/refs/x?date=1", "SERIES.TAKE a x DATE 1"),
        Case("invalid-request", "PUT /series/a?%FF%22=1", "SERIES.TAKE a x DATE"),
        Case("invalid-request", "POST /seq/a?count=0", "SERIES.TAKE"),
        Case("invalid-request", "POST /lock/a", "[paused]"),
        Case("cross-site", "POST /seq/a Origin: http://other.example"),
        Case("no-route", "GET /nothing"),
        Case("wrong-method", "PATCH /seq/a"),
        Case("sequence-used-up", "POST /seq/end", "TICKET end"),
        Case("sequence-ahead", "PUT /seq/counter 1", "SET counter 1"),
        Case("sequence-behind", "POST /seq/b?highest=99", "TICKET b HIGHEST 99"),
        Case("sequence-behind", f"POST /timestamp?highest={2**60}",
             f"TICKET.TIMESTAMP HIGHEST {2**60}"),
        Case("key-reused", "POST /seq/b Idempotency-Key: k", "TICKET b IDEMPOTENT k"),
        Case("keys-full", "POST /seq/b Idempotency-Key: new", "TICKET b IDEMPOTENT new"),
        Case("delete-disabled", "DELETE /seq/counter", "DEL counter"),
        Case("lock-held", "POST /lock/held?owner=bob", "SET held bob"),
        Case("lock-free", "GET /lock/free"),
        Case("not-lock-holder", "PUT /lock/held?owner=bob&number=1"),
        Case("not-lock-holder", "DELETE /lock/held?owner=bob&number=1"),
        Case("fencing-number-missing", "DELETE /lock/held?owner=ann"),
        Case("no-series", "PUT /series/x/refs/r", "SERIES.TAKE x r"),
        Case("no-series", "GET /series/x/numbers", "SERIES.GET x r"),
        Case("no-reference", "GET /series/a/refs/x"),
        Case("no-number", "GET /series/a/numbers/x", "SERIES.VOIDNUMBER a x why"),
        Case("void", "GET /series/a/refs/v", "SERIES.GET a v"),
        Case("other-document", "PUT /series/a/refs/r?date=2025-03-31",
             "SERIES.TAKE a r DATE 2025-03-31", differs="fingerprint"),
        Case("other-document", "PUT /series/a/refs/old?date=2024-05-02", differs="date"),
        Case("other-document", "PUT /series/full/refs/r?period=q", differs="period"),
        Case("paused", "PUT /series/paused/refs/r", "SERIES.TAKE paused r", paused_by="operator"),
        Case("invalid-period", "PUT /series/full/refs/x", "SERIES.TAKE full x"),
        Case("date-missing", "PUT /series/a/refs/x", "SERIES.TAKE a x"),
        Case("date-in-future", "PUT /series/a/refs/x?date=2999-01-01",
             "SERIES.TAKE a x DATE 2999-01-01"),
        Case("date-out-of-order", "PUT /series/a/refs/x?date=2025-01-01",
             "SERIES.TAKE a x DATE 2025-01-01", earliest_date="2025-03-31"),
        Case("period-closed", "PUT /series/a/refs/x?date=2024-06-01", "SERIES.VOID a old why",
             period="2024"),
        Case("series-closed", "PUT /series/closed/refs/x", "SERIES.TAKE closed x"),
        Case("max-reached", "PUT /series/full/refs/x?period=p", "SERIES.TAKE full x PERIOD p",
             max="1"),
        Case("other-definition", "PUT /series/a?start=7", "SERIES.CREATE a START 7"),
        Case("unfit-format", "PUT /series/a/format?format={number}",
             "SERIES.REFORMAT a FORMAT {number}"),
        Case("series-in-use", "DELETE /series/a"),
        Case("period-in-use", "PUT /series/a/periods/2025?last=7", last="1"),
        Case("wrong-last-number", "PUT /series/a/periods/2023/close?last=7",
             "SERIES.CLOSE a PERIOD 2023 LAST 7", last="9"),
        Case("number-as-reference", "PUT /series/a/refs/A2025-1/void?reason=why",
             "SERIES.VOID a A2025-1 why"),
        Case("no-document", "PUT /series/a/numbers/A2023-9/void?reason=why",
             "SERIES.VOIDNUMBER a A2023-9 why")],
    "after_a_migration": [
        Case("register-behind", "PUT /series/a/refs/x?date=2025-04-01&highest=A2025-2",
             "SERIES.TAKE a x DATE 2025-04-01 HIGHEST A2025-2", highest="A2025-2",
             last_text="A2025-1"),
        Case("period-before-migration", "PUT /series/a/refs/x?date=2022-07-01",
             "SERIES.TAKE a x DATE 2022-07-01", period="2022"),
        Case("date-closed", "PUT /series/a/refs/x?date=2022-06-30",
             "SERIES.TAKE a x DATE 2022-06-30", earliest_date="2022-07-01")],
    "with_an_access_file": [
        Case("no-token", "POST /seq/a", "TICKET a"),
        Case("wrong-token", "POST /seq/a Authorization: Bearer wrong", "AUTH wrong")],
    "as_a_user": [
        Case("forbidden", "PUT /series/a/pause", "SERIES.PAUSE a"),
        Case("no-sequence", "DELETE /seq/a")],
    "recovered": [
        Case("old-log-format", "POST /timestamp", "TICKET.TIMESTAMP"),
        Case("paused", "GET /series/invoices/refs/x", "SERIES.GET invoices x",
             paused_by="recovery"),
        Case("list-required", "DELETE /series/invoices/pause", "SERIES.RESUME invoices")],
    "with_a_full_queue": [Case("lock-queue-full", "POST /lock/held?owner=bob&wait_ms=1000")],
    "without_space": [Case("no-space", "PUT /series/plain/refs/x", "SERIES.TAKE plain x")],
    "without_connections": [Case("too-many-connections", "POST /seq/a", "TICKET a")],
    "without_a_leader": [
        Case("no-leader", "POST /seq/a", "TICKET a"),
        Case("no-leader", "PUT /series/a/refs/x", "SERIES.TAKE a x"),
        Case("no-leader", "POST /lock/a?owner=ann", "SET a ann")],
    "while_the_follower_hangs": [
        Case("busy", "GET /seq/a?at_least=99"),
        Case("outcome-unknown", "POST /seq/a", "TICKET a", retry=False),
        Case("outcome-unknown", "POST /seq/a Idempotency-Key: k", retry=True),
        Case("outcome-unknown", "POST /seq/a?count=2 Idempotency-Key: l", retry=True),
        Case("outcome-unknown", "POST /lock/a?owner=ann", retry=True),
        unknown("PUT /series/a/refs/x", "SERIES.TAKE a x", True),
        unknown('POST /series/a/takes {"takes":[{"reference":"x"}]}', "SERIES.MTAKE a REF x", True),
        unknown("PUT /series/a/refs/x/void?reason=why", "SERIES.VOID a x why", True),
        unknown("PUT /series/a/numbers/1/void?reason=why", "SERIES.VOIDNUMBER a 1 why", True),
        unknown("PUT /series/a/close", "SERIES.CLOSE a", True),
        unknown("PUT /series/a/periods/p/close?last=1", "SERIES.CLOSE a PERIOD p LAST 1", True),
        unknown("PUT /series/a/close?until=2025-01-01", "SERIES.CLOSE a UNTIL 2025-01-01", True),
        unknown("PUT /series/b", "SERIES.CREATE b", False),
        unknown("PUT /series/a/format?format={number}", "SERIES.REFORMAT a FORMAT {number}", False),
        unknown("PUT /series/a/pause", "SERIES.PAUSE a", False),
        unknown("DELETE /series/a/pause", "SERIES.RESUME a", False),
        unknown("PUT /series/a/periods/p?last=1", None, False),
        unknown("PUT /series/a/periods/p?last=1&instead_of=2", None, False),
        unknown("DELETE /series/a", None, False)],
}


def encoded(request, *headers):
    method, target, rest = [*request.split(" ", 2), ""][:3]
    if ": " in rest:
        return request_bytes(method, target, [*headers, rest])
    return request_bytes(method, target, headers, rest.encode())


def ask(node, request):
    with Connection(node.http_endpoint) as connection:
        connection.send(encoded(request))
        return connection.response()


def counts(connection):
    page = connection.request("GET", "/metrics").text
    return Counter({name: int(count) for name, count in
                    re.findall(r'ticketd_refusals_total\{name="(.*)"} (\d+)', page)})


class RefusalTest(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.connections = contextlib.ExitStack()
        self.addCleanup(self.connections.close)

    def add(self, *options, **keywords):
        return self.cluster.add(len(self.cluster.nodes) + 1, "--redis-counters", "counter",
                                "--redis-forward", "--idempotency-keys", 1, *options, redis=True,
                                **keywords)

    def prepared(self, node):
        wait_until(lambda: ask(node, "GET /series/a/numbers/1").status == 404, "the node to serve")
        for request in PREPARATION:
            response = ask(node, request)
            self.assertEqual(200, response.status, (request, response))
            self.assertNotIn("ticketd-error", response.headers)
        return node

    def http(self, node, request=b""):
        connection = self.connections.enter_context(Connection(node.http_endpoint))
        connection.send(request)
        return connection

    def redis(self, node, command, token=None):
        connection = self.connections.enter_context(
            redis_client.Connection((node.host, node.redis_port)))
        if token:
            self.assertEqual("OK", connection.ask("AUTH", token))
        connection.send(redis_client.request(*command.split()))
        return connection

    def check_cases(self, node, token=None, observer=None):
        """Sends all cases of the current test at once, because some wait for a timeout."""
        cases = CASES[self.id().rpartition(".test_refusals_")[2]]
        observer = observer or self.http(node)
        openapi = json.loads(observer.request("GET", "/openapi.json").body)
        expected = counts(observer)
        login = [f"Authorization: Bearer {token}"] if token else []
        sent = [(case, self.http(node, encoded(case.http, *login)),
                 self.http(node, encoded(case.http, *login, f"Accept: {PROBLEM}")),
                 case.redis and self.redis(node, case.redis, token)) for case in cases]
        for case, plain, detailed, redis in sent:
            expected[case.name] += 3 if redis else 2
            with self.subTest(case.http):
                self.check_http(case, plain.response(), detailed.response(), openapi)
                if redis:
                    self.check_redis(case, str(redis.reply()))
        self.assertEqual(dict(expected), dict(counts(observer)))

    def check_http(self, case, plain, detailed, openapi):
        row = MANUAL[case.name]
        for response in (plain, detailed):
            self.assertEqual((row.status, case.name),
                             (response.status, response.headers.get("ticketd-error")), response)
        self.assertIn("text/plain", plain.headers.get("content-type", "text/plain"))
        self.assertIn(case.says, plain.text)
        self.assertEqual(PROBLEM, detailed.headers["content-type"])
        problem = json.loads(detailed.body)
        schema = {**openapi["components"]["schemas"]["Problem"], "additionalProperties": False}
        self.assertEqual([], schema_faults(openapi, schema, problem))
        self.assertCountEqual(schema["required"] + row.values, problem)
        wanted = {"type": f"urn:ticketd:error:{case.name}", "name": case.name, "status": row.status,
                  "done": "unknown" if row.status == 504 else "nothing", "retry": row.retry,
                  "manual": f"docs/errors.md#{case.name}", **case.values}
        self.assertEqual(wanted, {field: problem[field] for field in wanted})
        self.assertIn(row.words, problem["detail"])

    def check_redis(self, case, reply):
        if reply in WITHOUT_NAME:
            return  # the metric shows which name it stands for
        ending = f"[{case.name}]" + (" 2025-03-31" if case.name == "date-out-of-order" else "")
        self.assertRegex(reply, f"^{MANUAL[case.name].prefix} .*{case.says}.* {re.escape(ending)}$")


class Refusals(RefusalTest):
    def test_each_name_has_a_case_and_is_documented(self):
        node = self.add().start()
        names = list(counts(self.http(node)))
        provoked = {case.name for cases in CASES.values() for case in cases}
        self.assertCountEqual(names, provoked | OUT_OF_REACH)
        self.assertCountEqual(names, MANUAL)
        headers = json.loads(curl(node.url + "openapi.json").body)["components"]["headers"]
        self.assertCountEqual(names, headers["Ticketd-Error"]["schema"]["enum"])
        for state in CASES:
            self.assertTrue(hasattr(self, f"test_refusals_{state}"), state)

    def test_refusals_prepared(self):
        leader = self.prepared(self.add().start())
        self.check_cases(leader)
        self.check_cases(self.add().join(leader, "--learner"))

    def test_refusals_after_a_migration(self):
        leader = self.prepared(self.add().start())
        self.assertEqual(200, ask(leader, "PUT /series/a/close?until=2022-06-30").status)
        self.check_cases(self.add().join(leader, "--learner"))

    def start_with_a_user(self):
        users = Users(self.cluster.directory / "access", ann="delete")
        users.write(everybody="observe", ann="delete")
        return self.add("--access", users.file, "--allow-delete").start(), users.secrets["ann"]

    def test_refusals_with_an_access_file(self):
        self.check_cases(self.start_with_a_user()[0])

    def test_refusals_as_a_user(self):
        self.check_cases(*self.start_with_a_user())

    def test_refusals_recovered(self):
        releases.unpack(releases.NAMES[-1], "data", self.cluster.directory)
        node = self.add(directory=self.cluster.directory / "recovered").rejoin()
        wait_until(lambda: ask(node, "POST /").status == 200, "the node to serve")
        self.check_cases(node)

    def test_refusals_with_a_full_queue(self):
        node = self.prepared(self.add().start())
        for group in range(40):  # one connection has no room for all responses
            self.http(node, b"".join(encoded(f"POST /lock/held?owner={group}-{i}&wait_ms=600000")
                                     for i in range(25)))
        wait_until(lambda: "1000 waiting" in ask(node, "GET /lock/held").text, "a full queue")
        self.check_cases(node)

    def test_a_client_that_stops_waiting_is_not_counted(self):
        node = self.prepared(self.add().start())
        before = counts(self.http(node))
        with self.http(node, encoded("POST /lock/held?owner=bob&wait_ms=600000")):
            wait_until(lambda: "waiting" in ask(node, "GET /lock/held").text, "a waiter")
        wait_until(lambda: re.search('wait.*outcome="refused"} 1', ask(node, "GET /metrics").text),
                   "the end of the request")
        self.assertEqual(before, counts(self.http(node)))

    def test_refusals_without_space(self):
        node = self.prepared(self.add("--db-size", 10).start())
        connection = self.http(node)
        takes = (f"PUT /series/plain/refs/{number:0>255}" for number in itertools.count())
        while connection.statuses(list(itertools.islice(takes, 100))) == {200}:
            pass
        self.check_cases(node)

    def test_refusals_without_connections(self):
        # Drop CAP_SYS_RESOURCE, with which root could raise the limit.
        unprivileged = ["setpriv", "--bounding-set=-sys_resource", "--"] if os.getuid() == 0 else []
        node = self.add(under=[*unprivileged, "prlimit", "--nofile=200"]).start()
        observer = self.http(node)
        while self.http(node).request("GET", "/seq/a").status == 200:
            pass
        while self.redis(node, "PING").reply() == "PONG":
            pass
        self.check_cases(node, observer=observer)
        self.assertIn("node 1 has reached its limit of client", node.ticketd("status").out)

    def test_refusals_without_a_leader(self):
        leader = self.add().start()
        learner = self.add().join(leader, "--learner")
        leader.kill()
        wait_until(lambda: ask(learner, "GET /seq/a").status == 503, "the loss of the leader")
        self.check_cases(learner)

    def test_refusals_while_the_follower_hangs(self):
        options = ("--election-timeout", 30_000, "--request-timeout", 2000)
        leader = self.add(*options).start()
        follower = self.add(*options).join(leader)
        self.cluster.wait_voters(1, 2)
        follower.pause()
        self.check_cases(leader)
        self.cluster.kill()


if __name__ == "__main__":
    main()
