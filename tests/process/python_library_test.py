#!/usr/bin/python3
"""What only the Python library does. behavior_*_test.py have the rules that all libraries share."""

import contextlib
import datetime
import json
import math
import os
import pickle
import socket
import time
import uuid
from http.client import HTTPConnection
from unittest import mock

from support.harness import TICKETD, ProcessTest, main, seeded_uuid
from support.libraries import in_fork, python_library
from support.pace import wait_until

ticketd = python_library()
throwaway = python_library("testing").throwaway
read_text = python_library("texts").read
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

    def test_the_library_reads_the_text_of_a_number_as_the_server_does(self):
        cases = [("({year}) {number:3}.", {"restart": "yearly"}, None),
                 ("{number}{yy}", {"restart": "yearly"}, None),
                 ("{yy}{month}{number}", {"restart": "monthly"}, None),
                 ("é{day}.{month}.{year}+{number:4}", {"restart": "daily"}, None)]
        cases += [(text, {"max": 9999}, period) for period in ("2026", "1-1", "n.ö") for text in (
            "{period}-{number}", "{number}-{period}", "{period}{number:4}", "{number:4}{period}",
            "{period}7{yy}{number:4}", "R:{number:2}/{year}/{period}!")]
        for name, (text_format, more, period) in enumerate(cases):
            series = self.client.series(f"s{name}", format=text_format, start=99, **more)
            for reference in "ab":
                taken = series.take(reference, date="2024-02-03", period=period)
                self.assertEqual((taken.period, taken.number), read_text(taken.text, text_format))
            self.assertIsNone(read_text("x", text_format))

    def test_refused_batches_and_wrong_arguments_take_nothing(self):
        self.series.void("b", "why")
        with self.assertRaises(errors.Void) as raised:
            self.series.take_many(Take(each, period="x") for each in "ab")
        error = pickle.loads(pickle.dumps(raised.exception))  # as a task queue does
        self.assertEqual(("void", 410, False, "b"),
                         (error.name, error.status, error.retry, error.details["reference"]))
        self.assertRaises(ValueError, self.take, None)
        self.assertRaises(ValueError, self.client.series, None, start=1)
        self.assertRaises(ValueError, self.series.take_many, [Take(uuid.UUID(int=0), period="x")])
        self.assertRaises(TypeError, self.series.take, "a", date=datetime.datetime(2020, 1, 2))
        self.assertRaises(TypeError, self.series.take, "a", fingerprint=b"digest")
        self.assertEqual("x-1", self.take("c"))

    def test_an_old_number_does_not_hide_the_result_of_the_function_for_highest(self):
        self.series.take_many(Take(each, period="x") for each in "abcdefghij")
        self.series = self.client.series("a/b", highest=lambda: "x-5")
        self.take("a")
        self.assertEqual("x-5", self.highest())
        self.take("j")
        self.assertEqual("x-10", self.highest())

    def test_the_function_for_highest_is_asked_again_after_each_failure(self):
        stored = mock.Mock(side_effect=[OSError(), "x-7", None])
        self.series = self.client.series("a", format="{period}-{number}", highest=stored)
        self.assertRaises(OSError, self.take, "a")
        self.assertRaises(errors.RegisterBehind, self.take, "a")
        self.assertEqual("x-1", self.take("a"))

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


if __name__ == "__main__":
    main()
