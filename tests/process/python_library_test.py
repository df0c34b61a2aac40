#!/usr/bin/python3
"""What only the Python library does. examples_test.py has the rules that all clients share."""

import contextlib
import datetime
import json
import math
import os
import pickle
import socket
import threading
import time
import traceback
import uuid
from concurrent.futures import ThreadPoolExecutor
from http.client import HTTPConnection
from unittest import mock

from support.harness import TICKETD, ProcessTest, main, seeded_uuid
from support.libraries import in_fork, python_library
from support.pace import wait_until
from support.scripted_server import ScriptedServer, response

ticketd = python_library()
throwaway = python_library("testing").throwaway
Client, Take, errors = ticketd.Client, ticketd.Take, ticketd.errors


class OnANode(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster(1)[1]
        self.client = self.enterContext(Client(self.node.url, timeout=60))
        self.series = self.client.series("a/b", format="{period}-{number}")

    def take(self, reference, period="x"):
        return self.series.take(reference, period=period).text

    def highest(self):
        """Returns what the next take sends."""
        with mock.patch.object(self.client.cluster, "ask", side_effect=InterruptedError) as ask:
            self.assertRaises(InterruptedError, self.series.take_many, [Take("unsent")])
        return json.loads(ask.call_args.args[0].body)["highest"]

    def test_lookups_find_issued_and_void_documents(self):
        reference = seeded_uuid()
        taken = self.series.take(reference, date=datetime.date(2020, 1, 2), period="x",
                                 fingerprint="é +")
        self.assertEqual(("x-1", 1, "x", "issued", str(reference), "2020-01-02", "é +"), taken[:7])
        self.assertEqual(taken, self.series.lookup(reference))
        void = self.series.void(reference, "why", fingerprint="é +")
        self.assertEqual(("void", "why"), (void.state, void.reason))
        self.assertEqual(void, self.series.lookup(reference))
        self.assertEqual(void, self.series.lookup_number("x-1"))
        self.assertIsNone(self.series.lookup("other"))
        self.assertIsNone(self.series.lookup_number("x-2"))
        self.assertRaises(errors.NoSeries, self.client.series("undeclared").take, "a")

    def test_the_register_and_the_periods_span_pages(self):
        texts = self.series.take_many(Take(f"r{n}", period="x") for n in range(2001))
        self.assertEqual([f"x-{n + 1}" for n in range(2001)], texts)
        texts.append(self.take("last", "y"))
        self.assertEqual(texts, [each.text for each in self.series.register()])
        self.assertEqual([2001], [each.number for each in self.series.register("x", after=2000)])
        self.series.take_many(Take(f"p{n}", period=f"p{n}") for n in range(1000))
        self.assertEqual({"x": 2001, "y": 1, **{f"p{n}": 1 for n in range(1000)}},
                         self.series.periods())

    def test_refused_batches_and_wrong_arguments_take_nothing(self):
        self.series.void("b", "why")
        with self.assertRaises(errors.Void) as raised:
            self.series.take_many(Take(each, period="x") for each in "ab")
        error = pickle.loads(pickle.dumps(raised.exception))  # as a task queue does
        self.assertEqual(("void", 410, False, "b"),
                         (error.name, error.status, error.retry, error.details["reference"]))
        self.assertRaises(ValueError, self.take, None)
        self.assertRaises(ValueError, self.client.series, None, start=1)
        for unset in (Take(uuid.UUID(int=0), period="x"), Take("a", period="None")):
            self.assertRaises(ValueError, self.series.take_many, [unset])
        self.assertRaises(TypeError, self.series.take, "a", date=datetime.datetime(2020, 1, 2))
        self.assertRaises(TypeError, self.series.take, "a", fingerprint=b"digest")
        self.assertEqual([], self.series.take_many([]))
        self.assertEqual("x-1", self.take("c"))

    def test_highest_follows_batches_and_ignores_old_numbers(self):
        self.series.take_many(Take(each, period="x") for each in "abcdefghija")
        self.take("a")
        self.series.take_many([Take("b", period="x")])
        self.assertEqual("x-10", self.highest())
        self.client.series("a/b").take("its reply was lost", period="x")
        self.series.take_many([Take("its reply was lost", period="x")])
        self.assertEqual("x-11", self.highest())
        self.take("k", "a")
        self.take("j")
        self.assertEqual("a-1", self.highest())
        self.series = self.client.series("a/b", highest=lambda: "x-5")
        self.take("a")
        self.assertEqual("x-5", self.highest())
        self.take("j")
        self.assertEqual("x-10", self.highest())

    def test_each_field_of_a_batch_counts_and_two_series_with_one_format_share_nothing(self):
        take = Take("a", "2020-01-02", "f", "x")
        for series in (self.series, self.client.series("twin", format="{period}-{number}")):
            self.assertEqual(["y-1", "x-1"], series.take_many([Take("b", period="y"), take]))
            for change in ({"date": "2020-01-03"}, {"fingerprint": "g"}, {"period": "y"}):
                self.assertRaises(errors.OtherDocument, series.take_many, [take._replace(**change)])
            self.assertRaises(errors.RegisterBehind, series.take, "c", period="x", highest="x-2")
            self.assertEqual("x-2", series.take("c", period="x").text)

    def test_the_function_for_highest_is_asked_again_after_each_failure(self):
        stored = mock.Mock(side_effect=[OSError(), "x-7", None])
        self.series = self.client.series("a", format="{period}-{number}", highest=stored)
        self.assertRaises(OSError, self.take, "a")
        self.assertRaises(errors.RegisterBehind, self.take, "a")
        self.assertEqual("x-1", self.take("a"))

    def test_a_batch_is_all_or_nothing_at_its_limits_of_count_and_bytes(self):
        def take(count, prefix):
            return self.series.take_many(Take(f"{prefix}{n}", period="x") for n in range(count))
        self.assertRaisesRegex(errors.InvalidRequest, "10,000 takes", take, 10_001, "a")
        self.assertRaisesRegex(errors.InvalidRequest, "1 MiB", take, 4_500, "r" * 250)
        self.assertEqual("x-10000", take(10_000, "b")[-1])

    def test_a_connection_is_reused_but_not_by_a_fork(self):
        with mock.patch("socket.create_connection", wraps=socket.create_connection) as connect:
            self.take("a")
            if (child := os.fork()) == 0:
                try:
                    self.take("b")
                    self.client.close()
                finally:
                    os._exit(connect.call_count)  # pylint: disable=protected-access
            self.assertEqual(2, os.waitstatus_to_exitcode(os.waitpid(child, 0)[1]))
            self.assertEqual(("x-3", 1), (self.take("c"), connect.call_count))

    def test_a_connection_that_was_in_use_during_a_fork_is_not_reused(self):
        def connect_and_fork(*arguments):
            connection = create_connection(*arguments)
            in_fork(list)
            return connection
        create_connection = socket.create_connection
        with mock.patch("socket.create_connection", side_effect=connect_and_fork) as connect:
            self.series.create()
            self.series.create()
        self.assertEqual(2, connect.call_count)

    def test_hooks_in_http_client_see_each_request(self):
        self.take("a")
        request, getresponse = (self.enterContext(mock.patch.object(
            HTTPConnection, name, autospec=True, side_effect=getattr(HTTPConnection, name)))
            for name in ("request", "getresponse"))
        self.take("b")
        self.client.sequence("on the same connection").next()  # asks again after 0
        self.series.take_many([Take("c", period="x")])
        self.series.void("c", "why")
        self.series.lookup("c")
        self.series.periods()
        self.assertEqual(["PUT", "POST", "POST", "POST", "PUT", "GET", "GET"],
                         [call.args[1] for call in request.call_args_list])
        self.assertEqual(7, getresponse.call_count)

    def test_a_fork_returns_to_the_first_node_and_a_late_reply_does_not_undo_that(self):
        cluster = python_library("cluster")
        preference = cluster.Preference([cluster.Node(self.node.url)] * 2)
        long_ago = time.monotonic()
        with mock.patch("threading.Thread.start", side_effect=RuntimeError):
            preference.note_answer(1, long_ago)  # like a search that only the parent finishes

        def has_returned():
            if preference.index == 0:
                return True
            return preference.note_answer(1, math.inf)  # a check may have been too slow

        def index_after_a_late_reply():
            wait_until(has_returned, "the return")
            preference.note_answer(1, long_ago)
            return preference.index
        self.assertEqual((0, 1), (in_fork(index_after_a_late_reply), preference.index))

    def test_a_stale_connection_costs_no_attempt(self):
        self.take("a")
        impatient = Client(self.node.url, retry_seconds=0, timeout=60).series("a/b")
        impatient.lookup("a")
        self.node.stop()
        self.node.rejoin()
        self.take("b")
        self.assertEqual("x-2", impatient.lookup("b").text)

    def test_throwaway_nodes_replace_the_cluster_and_stop_in_any_order(self):
        self.take("a")
        before = dict(os.environ)
        with contextlib.ExitStack() as first:
            first.enter_context(throwaway(TICKETD))
            self.assertEqual("x-1", self.take("b"))
            with throwaway(TICKETD) as url:
                first.close()
                self.assertEqual(("x-1", url), (self.take("c"), os.environ["TICKETD_NODES"]))
        self.assertEqual(before, dict(os.environ))
        self.assertEqual("x-2", self.take("d"))
        with self.assertRaisesRegex(errors.Error, "(?s)did not start.*/missing"):
            self.enterContext(throwaway("/missing"))


class WithBrokenServers(ProcessTest):
    def test_a_response_that_drips_times_out(self):
        def drip(listener, beginning):
            with listener.accept()[0] as connection, contextlib.suppress(OSError):
                connection.sendall(beginning)
                while not threading.Event().wait(0.02):
                    connection.sendall(b"x")

        for beginning in (b"HTTP/1.1 200 OK\r\nSlow: ", b"HTTP/1.1 200 OK\r\n\r\n"):
            with socket.create_server(("127.0.0.1", 0)) as listener, ThreadPoolExecutor() as pool:
                pool.submit(drip, listener, beginning)
                url = f"http://127.0.0.1:{listener.getsockname()[1]}"
                with self.assertRaisesRegex(errors.Unavailable, "timed out"):
                    Client(url, retry_seconds=0, timeout=0.2).series("a").take("b")

    def test_a_batch_is_repeated_until_each_take_has_a_number(self):
        server = ScriptedServer(self, [response(200, json.dumps({"numbers": numbers}))
                                       for numbers in ([], ["7", "8"], "7", ["1"])])
        self.assertEqual(["1"],
                         Client(f"http://{server.address}").series("a").take_many([Take("b")]))

    def test_no_message_has_a_secret(self):
        echo = ScriptedServer(self, [lambda it: response(429, it.headers["Authorization"])])
        for user, token in (("", "secret\nsecond line"), ("me:secret@", ""), ("", "secret")):
            with self.assertRaises((ValueError, errors.Refusal)) as raised:
                Client(f"http://{user}{echo.address}", token=token).series("a").take("b")
            self.assertNotIn("secret", "".join(traceback.format_exception(raised.exception)))
        self.assertEqual((None, True), (raised.exception.name, raised.exception.retry))


if __name__ == "__main__":
    main()
