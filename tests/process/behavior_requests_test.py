#!/usr/bin/python3
# ctest: slow
"""The table of behavior: retries, failover, and many calls at once. See support/behavior.py."""

import contextlib
import fcntl
import itertools
import os
import re
import socket
import sys
import termios
import threading
import time
from concurrent.futures import ThreadPoolExecutor, wait

from support import reference
from support.behavior import NEWEST, Rows, document, issued, refusal, row
from support.harness import main, wait_until
from support.node import ROOT
from support.relay import Relay
from support.scripted_server import KEEP_OPEN, SILENCE, response
from support.tiers import tier

NUMBER = document("7", "a")
DENIED = refusal(401, "wrong-token")
# The number of attempts that a client may have under way.
SLOTS = 64


def begin_takes(series, count):
    return [series.begin("take", f"r{index}") for index in range(count)]


def gaps(requests):
    return [later.time - earlier.time for earlier, later in itertools.pairwise(requests)]


def unacknowledged_bytes(connection):
    return int.from_bytes(fcntl.ioctl(connection, termios.TIOCOUTQ, bytes(4)), sys.byteorder)


class RequestRows(Rows):
    def series(self, *nodes, **settings):
        return self.client(*nodes, **settings).series("s")


class Retries(RequestRows):
    def assert_retried(self, *failures):
        server = self.serve(*failures, NUMBER)
        self.assertEqual("7", self.series(server).take("a"))
        self.assertEqual(["/series/s/refs/a"] * (len(failures) + 1),
                         [request.target for request in server.requests])

    @row(also=("PHP", *NEWEST))
    def test_errors_of_a_proxy_and_broken_responses_are_retried(self):
        self.assert_retried(response(502), response(503), response(504), "", "nonsense\r\n\r\n",
                            NUMBER[:30], NUMBER[:-4], response(503, "busy")[:-1],
                            re.sub(r"Content-Length.*\n", "", NUMBER)[:-4])

    @row(also="PHP")
    def test_a_silent_node_is_passed_over_after_the_timeout_and_not_asked_again(self):
        for silence in (SILENCE, NUMBER.replace("Connection: close", KEEP_OPEN)[:-4]):
            silent = self.serve(silence)
            series = self.driver.client(nodes=f"{silent.url},{self.serve(NUMBER).url}").series("s")
            self.assertEqual(("7", "7"), (series.take("a"), series.take("a")))
            self.assertEqual(1, silent.connections)

    @row()
    def test_a_node_that_falls_silent_on_a_reused_connection_costs_only_one_timeout(self):
        kept_open = NUMBER.replace("Connection: close", KEEP_OPEN)
        for silence in (SILENCE, kept_open[:-4]):
            silent, other = self.serve(kept_open, silence), self.serve(NUMBER)
            series = self.series(silent, other, timeout=2)
            self.assertEqual(("7", "7"), (series.take("a"), series.take("a")))
            self.assertEqual((2, 1), (len(silent.requests), len(other.requests)))
            # An idle connection is closed after 30 s anyway.
            self.assertLess(other.requests[0].time - silent.requests[1].time, 20)

    @row(also=NEWEST)
    def test_a_response_that_drips_times_out(self):
        def drip(listener, beginning):
            with listener.accept()[0] as connection, contextlib.suppress(OSError):
                connection.recv(65536)
                connection.sendall(beginning)
                for _ in range(3000):
                    time.sleep(0.02)
                    connection.sendall(b"x")
                self.fail("the client has not closed the connection")

        for beginning in (b"HTTP/1.1 200 OK\r\nSlow: ", b"HTTP/1.1 200 OK\r\n\r\n"):
            with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as pool:
                listener.settimeout(60)
                dripping = pool.submit(drip, listener, beginning)
                url = f"http://127.0.0.1:{listener.getsockname()[1]}"
                with self.fails("unavailable", 0, True, says="timed out|timeout|deadline"):
                    self.series(url, retry=0, timeout=1).take("a")
                dripping.result()

    @row(also="PHP")
    def test_a_success_that_is_not_about_the_reference_is_retried(self):
        pages = ("", "<html>Maintenance</html>", "7", "null", '{"text":"8"}', "[" * 100_000)
        self.assert_retried(*(response(200, page) for page in pages), document("8", "a0"),
                            document("8", "a", "void"))

    @row(also="PHP")
    def test_a_refusal_is_reported_without_a_retry(self):
        cases = {response(410, "the reason"): ("", 410, False),
                 response(429, "the reason"): ("", 429, True),
                 response(507, "the reason"): ("", 507, True),
                 refusal(507, "no-space", True): ("no-space", 507, True),
                 refusal(409, "new-name"): ("new-name", 409, False)}
        server = self.serve(*cases)
        series = self.series(server)
        for count, expected in enumerate(cases.values(), 1):
            with self.fails(*expected, says=f"{expected[1]} the reason"):
                series.take("a")
            self.assertEqual(count, len(server.requests))

    @row()
    def test_each_refusal_of_the_server_has_its_name_and_leads_to_the_manual(self):
        source = (ROOT / "services/verdict.cpp").read_text("utf-8")
        refusals = re.findall(r'"([a-z-]+)",\s+([45]\d\d),\s+"\w*",\s+k(Retry|Final)', source)
        self.assertEqual(len(reference.refusals()), len(refusals))
        server = self.serve()
        series = self.series(server, retry=0)
        for name, status, kind in refusals:
            retry, manual = kind == "Retry", f"docs/errors.md#{name}"
            server.script = [refusal(status, name, retry, manual=manual)]
            with self.fails(name, int(status), retry, says=f"{status} the reason .see {manual}"):
                series.take("a")

    @row()
    def test_an_unknown_outcome_may_be_retried_even_if_the_request_had_no_key(self):
        with self.fails("outcome-unknown", 504, True):
            self.series(self.serve(refusal(504, "outcome-unknown")), retry=0).take("a")

    @row(also="PHP")
    def test_only_a_refusal_of_the_cluster_spares_the_other_nodes(self):
        servers = [self.serve() for _ in range(3)]
        series = self.series(*servers)

        def assert_outcome(expected, counts, *script):
            """The servers share the script. `counts` says how often each is asked."""
            script = list(script)
            for server in servers:
                server.script, server.requests = script, []
            with self.fails(*expected) if expected else contextlib.nullcontext():
                self.assertEqual("7", series.take("a"))
            self.assertEqual(counts, sorted(len(server.requests) for server in servers), expected)
        for status, name in ((400, "date-missing"), (404, "no-series"), (409, ""), (410, "void"),
                             (413, "invalid-request"), (422, "other-document")):
            assert_outcome((name, status, False), [0, 0, 1], refusal(status, name))
        for status, name in ((401, "wrong-token"), (403, "forbidden"), (404, "no-route"),
                             (507, "no-space"), *((it, "") for it in (302, 400, 404, 429, 500))):
            retry = status in (429, 507)
            failure = refusal(status, name, retry)
            assert_outcome((name, status, retry), [1, 1, 1], failure)
            assert_outcome(None, [1, 1, 1], failure, failure, NUMBER)
        assert_outcome(("wrong-token", 401, False), [1, 1, 1], DENIED, response(403))
        for script in ((response(504), DENIED), (DENIED, response(500)), (DENIED, NUMBER[:-4])):
            assert_outcome(("wrong-token", 401, True), [1, 1, 1], *script)
        election = refusal(503, "no-leader", True)
        assert_outcome(None, [1, 1, 2], election, DENIED, response(502), NUMBER)
        assert_outcome(("wrong-token", 401, True), [2, 2, 2], election, DENIED)

    @row(also="PHP")
    def test_a_client_leaves_a_node_that_refuses_even_without_time_for_retries(self):
        refusing = self.serve(DENIED)
        series = self.series(refusing, self.serve(NUMBER), retry=0)
        self.assertEqual(("7", "7"), (series.take("a"), series.take("a")))
        self.assertEqual(1, len(refusing.requests))

    @row(also="PHP")
    def test_a_refusal_that_lasts_keeps_its_name_and_the_next_call_asks_the_next_node(self):
        series = self.series(self.serve(refusal(503, "paused", True)), self.serve(NUMBER), retry=0)
        with self.fails("paused", 503, True):
            series.take("a")
        self.assertEqual(("7", "7"), (series.take("a"), series.take("a")))

    @row(also="PHP")
    def test_a_named_refusal_is_reported_instead_of_a_later_broken_connection(self):
        with self.fails("paused", 503, True):
            self.series(self.serve(refusal(503, "paused", True), ""), retry=1).take("a")

    @row(also="PHP")
    def test_a_call_never_reports_the_refusal_of_an_earlier_one(self):
        server = self.serve()
        series = self.series(server, retry=0)
        for name, *server.script in 2 * [("paused", refusal(503, "paused")), ("unavailable", "")]:
            with self.fails(name):
                series.take("a")


class Connections(RequestRows):
    @row()
    def test_each_failover_finds_the_node_that_works_and_stays_with_it(self):
        servers = [self.serve() for _ in range(3)]
        series = self.series(*servers)
        too_long = response(409, " " * ((16 << 20) + 1))
        for failure, counts in ((response(503), [1, 1, 2]), ("", [1, 2, 1]), (too_long, [0, 1, 2])):
            for server, count in zip(servers, counts):
                server.script, server.requests = [NUMBER if count == 2 else failure], []
            self.assertEqual(("7", "7"), (series.take("a"), series.take("a")))
            self.assertEqual(counts, [len(server.requests) for server in servers])

    @row()
    def test_the_next_node_is_asked_at_once_and_a_pause_follows_only_a_round_of_failures(self):
        def has_short_gaps(failure):
            server = self.serve(*[failure] * 27, NUMBER)
            self.assertEqual("7", self.series(server, server, server).take("a"))
            seconds = gaps(server.requests)
            for rounds, pause in enumerate(seconds[2::3]):
                self.assertGreater(pause, 0.9 * min(0.002 * 2**rounds, 0.1))
            return min(seconds[18::3] + seconds[19::3]) < 0.09 and min(seconds[2::3]) < 0.09
        # The last rounds pause for 0.1 s. A busy machine can lengthen all gaps of one call, but no
        # repetition shortens a gap that contains such a pause.
        for failure in (response(503), ""):
            wait_until(lambda failure=failure: has_short_gaps(failure),
                       "short gaps within the last rounds, and after the first ones", 60)

    @tier("long")
    @row()
    def test_a_client_returns_to_the_earliest_node_that_is_ready(self):
        first, second, third = (self.serve(*[response(503)] * (n < 2), document(str(n), "a"))
                                for n in range(3))
        first.health, second.health = SILENCE, response(200, "ok\n")
        series = self.series(first, second, third)
        self.assertEqual("2", series.take("a"))
        wait_until(lambda: series.take("a") == "1", "a return to the second node", 60)
        self.assertEqual(1, len(first.requests))

    @row()
    def test_calls_reuse_a_connection_and_a_stale_one_costs_no_attempt(self):
        relay = Relay(self, self.node)
        client = self.client(relay, retry=0)
        series, ids = client.series("s", start=1), client.sequence("a")
        self.assertEqual([(str(n), n) for n in range(1, 11)],
                         [(series.take(n), ids.next()) for n in range(1, 11)])
        self.assertEqual(1, relay.connections)
        client = self.client(retry=0)
        series, ids = client.series("s"), client.sequence("a")
        for call in (ids.next, series.create, lambda: series.take(1), ids.next):
            call()
            self.node.stop()
            self.node.rejoin()
            self.node.wait_line("leader in term")

    @row()
    def test_a_proxy_may_frame_a_response_in_each_way_of_http(self):
        body, head = NUMBER.partition("\r\n\r\n")[2], f"HTTP/1.1 200 OK\r\n{KEEP_OPEN}\r\n"
        chunks = "".join(f"{len(part):X};a=b\r\n{part}\r\n" for part in (body[:26], body[26:]))
        chunked = f"{head}Transfer-Encoding: chunked\r\n\r\n{chunks}0\r\nTrailing: a\r\n\r\n"
        counted = f"{head}content-LENGTH:{len(body)} \r\n\r\n{body}"
        server = self.serve(chunked, f"HTTP/1.1 100 Continue\r\n\r\n{counted}",
                            f"HTTP/1.0 200 OK\r\n\r\n{body}")
        series = self.series(server, retry=0)
        self.assertEqual(["7"] * 4, [series.take("a") for _ in range(4)])
        self.assertEqual((4, 2), (len(server.requests), server.connections))
        server.script = [chunked.replace(KEEP_OPEN, "Connection: close").partition("Trailing")[0]
                         .removesuffix("0\r\n")]
        with self.fails("unavailable"):
            series.take("a")

    @row(**dict.fromkeys(("python", "node", "go"), "its standard library reads responses"))
    def test_a_response_that_nobody_has_asked_for_is_dropped(self):
        def answer_twice(listener, is_idle):
            with listener.accept()[0] as first:
                first.recv(65536)
                reply, unasked = NUMBER.replace("Connection: close", KEEP_OPEN), response(408)
                if is_idle:
                    first.sendall(reply.encode())
                    is_taken.wait(60)
                first.sendall((unasked if is_idle else reply + unasked).encode())
                wait_until(lambda: not unacknowledged_bytes(first), "the response's arrival")
                is_sent.set()
                with listener.accept()[0] as second:
                    second.recv(65536)
                    second.sendall(NUMBER.encode())

        for is_idle in (False, True):
            with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as pool:
                listener.settimeout(60)
                is_taken, is_sent = threading.Event(), threading.Event()
                pool.submit(answer_twice, listener, is_idle)
                series = self.series(f"http://127.0.0.1:{listener.getsockname()[1]}", retry=0)
                self.assertEqual("7", series.take("a"))
                is_taken.set()
                self.assertTrue(is_sent.wait(60))
                self.assertEqual("7", series.take("a"))

    @row()
    def test_an_idle_connection_that_breaks_just_when_it_is_used_costs_no_attempt(self):
        server = self.serve(NUMBER.replace("Connection: close", KEEP_OPEN), "", NUMBER)
        series = self.series(server, retry=0)
        self.assertEqual(("7", "7"), (series.take("a"), series.take("a")))

    @row()
    def test_idle_connections_that_a_firewall_has_dropped_cost_one_timeout_together(self):
        together, dropped, seen = threading.Barrier(20, timeout=60), set(), set()

        def answer(request):
            connection = threading.current_thread()
            seen.add(connection)
            if not dropped:
                together.wait()
            return (SILENCE if connection in dropped else
                    issued(request).replace("Connection: close", KEEP_OPEN))
        server = self.serve(answer)
        series = self.series(server, timeout=4)
        self.assertEqual({"7"}, {each.result() for each in begin_takes(series, together.parties)})
        dropped.update(seen)
        server.requests.clear()
        self.assertEqual(("7", 2), (series.take("a"), len(server.requests)))

    @row(also="newest Java", python="a take blocks its thread")
    def test_a_canceled_call_ends_at_once_and_is_not_repeated(self):
        server = self.serve(SILENCE, NUMBER)
        series = self.series(server, timeout=600)
        call = series.begin("take", "b")
        wait_until(lambda: server.requests, "the request")
        self.assertEqual("canceled", call.cancel().outcome())
        self.assertEqual(("7", 2), (series.take("a"), len(server.requests)))

    @row(python="a take blocks its thread")
    def test_callers_that_cancel_before_the_timeout_get_away_from_a_silent_node(self):
        series = self.series(self.serve(SILENCE), self.serve(NUMBER), timeout=3)

        def take_in_a_hurry():
            call = series.begin("take", "a")
            wait([call.fields], 0.5)
            return call.cancel().outcome() == "7"
        wait_until(take_in_a_hurry, "a number from the second node")


class Crowds(Rows):
    @row(also=NEWEST)
    def test_thousands_of_calls_at_once_need_few_connections_and_none_fails(self):
        node, url, authority = self.node_with_tls()
        series = self.client(url, ca=authority.file, retry=0).series("s", start=1)
        series.create()
        before = self.driver.sockets()
        node.pause()
        calls = begin_takes(series, 2000)
        self.driver.settle()
        self.assertLessEqual(self.driver.sockets() - before, SLOTS)
        node.resume()
        self.assertEqual([*range(1, 2001)], sorted(int(each.result()) for each in calls))
        self.assertLessEqual(self.driver.sockets() - before, 2 * SLOTS)

    @row()
    def test_the_timeout_begins_after_the_queue_and_any_answer_shows_that_there_is_no_outage(self):
        def outlast_the_timeout(answer, expected):
            def slowly(request):
                time.sleep(0.5)
                return answer(request).replace("Connection: close", KEEP_OPEN)
            server, calls = self.serve(slowly), []
            series = self.client(server, timeout=5, retry=0).series("s")
            # The queue drains while it is filled. Its last call must have more than 5 s to wait.
            while len(calls) - len(server.requests) < 12 * SLOTS and len(calls) < 40 * SLOTS:
                calls += begin_takes(series, SLOTS)
                self.driver.ping()
            self.assertEqual({expected}, {each.outcome() for each in calls})
            self.assertEqual(len(calls), len(server.requests))
            self.assertLessEqual(server.connections, 2 * SLOTS)
        outlast_the_timeout(issued, "7")
        outlast_the_timeout(lambda _: refusal(410, "void"), "void")

    @row()
    def test_a_full_queue_delays_no_renewal_no_waiter_and_no_release(self):
        relay, opened = Relay(self, self.node), threading.Event()
        relay.before = lambda request: "/series/" in request.target and opened.wait()
        client = self.client(relay)
        lock = client.lock("a", ttl=9)
        calls = begin_takes(client.series("s", start=1), 3 * SLOTS)

        def count(part):
            return sum(part in each.target for each in relay.requests)
        wait_until(lambda: count("/series/") >= SLOTS, "a full queue")
        before = count("/lock/")
        wait_until(lambda: count("/lock/") > before, "a renewal")
        waiter = client.begin("lock", "a", ttl=600)
        lock.release()
        waiter.result(30).release()
        self.assertEqual((False, SLOTS), (self.ask("GET", "lock", "a")["held"], count("/series/")))
        opened.set()
        self.assertEqual(len(calls), len({each.result() for each in calls}))

    @row()
    def test_a_long_queue_ends_soon_in_an_outage(self):
        server = self.serve(SILENCE)
        series = self.client(server, timeout=2, retry=1).series("s")
        began = time.monotonic()
        calls = begin_takes(series, 20 * SLOTS)
        self.driver.settle()
        # Calls go out until the last one has seen 2 s of silence.
        rounds = (time.monotonic() - began) // 2 + 3
        self.assertEqual({"unavailable"}, {each.outcome() for each in calls})
        self.assertLessEqual(len(server.requests), rounds * SLOTS)
        server.script = [issued]
        self.assertEqual("7", series.take("a"))

    @row(python="a take blocks its thread")
    def test_canceled_calls_leave_the_queue_and_free_their_places(self):
        server = self.serve(SILENCE)
        series = self.client(server, timeout=600).series("s")
        calls = begin_takes(series, 2 * SLOTS)
        wait_until(lambda: len(server.requests) == SLOTS, "a full queue")
        self.assertEqual({"canceled"}, {each.cancel().outcome() for each in reversed(calls)})
        together = threading.Barrier(SLOTS, timeout=60)
        server.script = [lambda it: issued(it) if "/new" in it.target and together.wait() >= 0
                         else SILENCE]
        calls = [series.begin("take", f"new{index}") for index in range(SLOTS)]
        self.assertEqual({"7"}, {each.result() for each in calls})

    @row(also=("newest Go", *NEWEST))
    def test_calls_to_a_frozen_node_with_tls_leave_no_sockets_behind(self):
        node, url, authority = self.node_with_tls()
        series = self.client(url, ca=authority.file, timeout=0.2, retry=0).series("s")
        before = self.driver.sockets()
        node.pause()
        for _ in range(3):
            self.assertEqual({"unavailable"}, {each.outcome() for each in begin_takes(series, 20)})
        wait_until(lambda: self.driver.sockets() <= before, lambda: (
            f"the end of {self.driver.sockets() - before} connections"))

    @row(also=NEWEST, go="has no pool")
    def test_nothing_depends_on_a_pool_of_threads_that_the_application_can_fill(self):
        os.mkfifo(fifo := self.new_cluster().directory / "fifo")
        relay = Relay(self, self.node)
        self.driver.fill(fifo=fifo)
        self.driver.settle()
        client = self.client(relay)
        lock = client.lock("a", ttl=9, task=True)
        waiter = client.begin("lock", "a", ttl=600, task=True)
        self.assertEqual("1", client.series("s", start=1).take("a"))
        self.assertEqual(1, client.sequence("a", cache=1).next(task=True))
        wait_until(lambda: sum(each.method == "PUT" and "/lock/" in each.target
                               for each in relay.answered) >= 2, "two renewals")
        lost = lock.begin("lost")
        self.assertTrue(lock.held())
        lock.release(task=True)
        lost.result()
        self.assertTrue(waiter.result().held())


if __name__ == "__main__":
    main()
