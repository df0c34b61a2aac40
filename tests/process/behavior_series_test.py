#!/usr/bin/python3
"""The table of behavior: series. See support/behavior.py."""

import functools
import json
import shutil
import subprocess
import threading
from urllib.parse import unquote, urlsplit

from support.behavior import NEWEST, Rows, document, issued, parameters_of, refusal, row
from support.harness import main, wait_until
from support.http_client import curl
from support.relay import Relay
from support.scripted_server import response

BEHIND = "register-behind"
FORMAT = "{period}-{number}"


def in_x(references):
    return [{"reference": each, "period": "x"} for each in references]


def numbered(prefix, count):
    return [f"{prefix}{n + 1}" for n in range(count)]


def line(text, second=0, is_replayed=False):
    """Returns the step of a script that answers a take with a number such as 7-x."""
    def answer(request):
        number, period = text.split("-")
        reply = document(text, unquote(urlsplit(request.target).path.rpartition("/")[2]),
                         number=number, period=period, time=f"2020-01-01T00:00:0{second}Z")
        return reply.replace("\r\n", "\r\n" + is_replayed * "Idempotency-Replayed: true\r\n", 1)
    return answer


def created(client, name, **definition):
    series = client.series(name, **definition)
    series.create()
    return series


class Takes(Rows):
    def register(self, name, query="", fields=("reference", "text"), node=None):
        return [tuple(map(each.get, fields))
                for each in self.ask("GET", "series", name, f"/numbers{query}", node)["numbers"]]

    @row(also=("PHP", *NEWEST))
    def test_a_document_is_taken_and_voided_only_with_its_fingerprint(self):
        for _ in range(2):
            series = created(self.client(), "s", format=FORMAT, start=7)
            self.assertEqual("A-7", series.take("a", period="A", fingerprint="0"))  # false in PHP
        with self.fails("other-document", 422, False):
            series.take("a", period="A", fingerprint="1")
        with self.fails("other-document", 422, False):
            series.void("a", "canceled")
        for _ in range(2):
            self.assertEqual("" if self.language == "PHP" else "A-7",
                             series.void("a", "canceled", fingerprint="0"))
            self.assertEqual("", series.void("draft", "canceled"))
        for reference, options in (("a", {"fingerprint": "0"}), ("draft", {})):
            with self.fails("void", 410, False):
                series.take(reference, period="A", **options)

    @row()
    def test_a_take_a_batch_and_a_void_create_a_series_that_has_a_definition(self):
        client = self.client()
        self.assertEqual("7", client.series("take", start=7).take("a"))
        self.assertEqual(["x-1"], client.series("batch", format=FORMAT).batch(in_x("a")))
        self.assertEqual("", client.series("void", start=7).void("a", "why"))

    @row(also="PHP")
    def test_a_refusal_has_its_name_and_its_values(self):
        client = self.client()
        with self.fails("no-series", 404, False):
            client.series("s").take("a")
        series = created(client, "s", dates="ordered")
        self.assertEqual("1", series.take("a", date="2026-03-31"))
        with self.fails("date-out-of-order", 409, False, says="^409 series 's' has") as raised:
            series.take("b", date="2026-03-30")
        self.assertEqual("2026-03-31", raised.exception.details["earliest_date"])
        with self.fails("other-definition", 409, False):
            created(client, "s", start=9)

    @row(also="PHP")
    def test_any_text_reaches_the_node_unchanged_and_dots_take_no_number(self):
        name, prefix, date = "a/b #1", '&a= +#/"\\', "2026-03-31"
        reference = 'x/../void?y=%2F#+ Büro 東京😀\t\x01\\u0041$1 "text":"7"'
        note = prefix + "%41 Büro?"
        series = created(self.client(), name, format=prefix + "{year}:{number}")
        for dots in (".", ".."):
            with self.fails(says=r"^40\d "):
                series.take(dots, date=date)
            with self.fails(says=r"^40\d "):
                series.void(dots, note)
        if self.language != "Java":  # which has a type for dates
            with self.fails("invalid-request", 400, False):
                series.take(reference, date=date + "#")
        self.assertEqual(f"{prefix}2026:1", series.take(reference, date=date, fingerprint=note))
        if self.language != "PHP":  # which has no batches
            self.assertEqual([f"{prefix}2026:1"], series.batch(
                [{"reference": reference, "date": date, "fingerprint": note}]))
        series.void(reference, note, fingerprint=note)
        self.assertEqual(
            [(reference, f"{prefix}2026:1", note, note)],
            self.register(name, "?period=2026", ("reference", "text", "fingerprint", "reason")))
        with self.fails(BEHIND, 409, False, says="409 .*is behind"):
            series.take("next", date=date, highest=f"{prefix}2026:2")
        self.assertEqual(f"{prefix}2026:2",
                         series.take("next", date=date, highest=f"{prefix}2026:1"))

    @row(also="PHP")
    def test_nothing_is_sent_without_a_reference(self):
        client = self.client(server := self.serve(issued))
        series = client.series("s")
        calls = [functools.partial(series.take, "a", period="null"),
                 lambda: client.series("").take("a")]
        for unset in ("", "00000000-0000-0000-0000-000000000000", "0" * 32, "None", "null", "NULL",
                      "undefined", "<nil>", "[object Promise]"):
            calls += [functools.partial(series.take, unset),
                      functools.partial(series.void, unset, "why")]
        for call in calls:
            with self.noting(call), self.fails("invalid"):
                call()
        self.assertEqual([], server.requests)
        for similar in ("0", "0" * 31 + "1", "annulled"):
            self.assertEqual("7", series.take(similar))

    @row(also="PHP")
    def test_a_creation_and_a_void_are_retried_until_they_are_confirmed(self):
        server = self.serve(
            response(504), response(200, '{"name":"other"}'), response(200, '{"name":"s"}'),
            "", issued, document("7", "other", "void"), document("7", "a", "void"))
        series = created(self.client(server), "s")
        self.assertEqual(3, len(server.requests))
        series.void("a", "why")
        self.assertEqual(7, len(server.requests))

    @row(also="PHP")
    def test_a_dead_leader_and_a_lost_response_cost_no_number(self):
        cluster = self.new_cluster(3)
        dead, (first, second) = cluster.leader(), cluster.followers()
        self.assert_exit(0, dead.ticketd("series", "create", "s"))
        lost = threading.Event()

        def lose_response(request):
            """Passes the request on to a node, and hangs up after that has issued the number."""
            url = f"http://{first.http}{request.target}"
            wait_until(lambda: curl("-X", "PUT", url).status == 200, "a number")
            lost.set()
            return ""
        dead.kill()
        cluster.leader()
        client = self.client(dead, self.serve(lose_response), second)
        self.assertEqual("1", client.series("s").take("a"))
        self.assertTrue(lost.wait(20))
        self.assertEqual([("a", "1")], self.register("s", node=second))

    @row()
    def test_concurrent_takes_survive_a_killed_leader(self):
        cluster = self.new_cluster(3)
        leader = cluster.leader()
        series = created(self.client(leader, *cluster.followers()), "s")
        references = numbered("r", 400)
        calls = [series.begin("take", each) for each in references[:300]]
        calls[20].result()
        leader.kill()
        calls += [series.begin("take", each) for each in references[300:]]
        numbers = [each.result() for each in calls]
        self.assertCountEqual(numbered("", 400), numbers)
        self.assertEqual(numbers, series.batch([{"reference": each} for each in references]))


class Batches(Rows):
    @row()
    def test_refused_batches_and_wrong_arguments_take_nothing(self):
        series = self.client().series("s", format=FORMAT)
        series.void("b", "why")
        with self.fails("void", 410, False) as raised:
            series.batch(in_x("ab"))
        self.assertEqual("b", raised.exception.details["reference"])
        for wrong in (*in_x(["", "undefined"]), {"reference": "a", "period": "None"}):
            with self.fails("invalid"):
                series.batch([*in_x("a"), wrong])
        self.assertEqual(([], "x-1"), (series.batch([]), series.take("c", period="x")))

    @row()
    def test_each_field_of_a_batch_counts_and_two_series_with_one_format_share_nothing(self):
        take = {"reference": "a", "date": "2020-01-02", "fingerprint": "f", "period": "x"}
        client = self.client()
        for series in (client.series(name, format=FORMAT) for name in ("one", "twin")):
            self.assertEqual(["y-1", "x-1"],
                             series.batch([{"reference": "b", "period": "y"}, take]))
            for change in ({"date": "2020-01-03"}, {"fingerprint": "g"}, {"period": "y"}):
                with self.fails("other-document"):
                    series.batch([{**take, **change}])
            with self.fails(BEHIND):
                series.batch(in_x("c"), highest="x-2")
            with self.fails(BEHIND):
                series.take("c", period="x", highest="x-2")
            self.assertEqual("x-2", series.take("c", period="x"))

    @row()
    def test_a_batch_is_all_or_nothing_at_its_limits_of_count_and_bytes(self):
        series = self.client().series("s", format=FORMAT)
        with self.fails("invalid-request", says="10,000 takes"):
            series.batch(in_x(numbered("a", 10_001)))
        with self.fails("invalid-request", says="1 MiB"):
            series.batch(in_x(numbered("r" * 250, 4_500)))
        self.assertEqual(numbered("x-", 10_000), series.batch(in_x(numbered("b", 10_000))))

    @row()
    def test_a_batch_is_repeated_until_each_take_has_a_number(self):
        server = self.serve(*(response(200, json.dumps({"numbers": each}))
                              for each in ([], ["7", "8"], "7", ["1"])))
        self.assertEqual(["1"], self.client(server).series("s").batch(in_x("a")))


class Highest(Rows):
    def assert_sends(self, expected, series, server):
        script, server.script = server.script, [refusal(409, "probe")]
        with self.fails("probe"):
            series.take("probe")
        self.assertEqual({"highest": expected}, parameters_of(server.requests[-1]))
        server.script = script

    @row()
    def test_each_take_sends_the_newest_number_whatever_the_last_reply_was(self):
        server = self.serve()
        series = self.client(server).series("s", start=1)
        missing = [refusal(404, "no-series"), response(200, '{"name":"s"}')]
        for newest, *server.script in (
                ("9-x", *missing, line("9-x", 5)), ("9-x", line("8-x", 6, True)),
                ("10-x", line("10-x", 4, True)), ("10-x", line("11-y", 3, True)),
                ("1-y", line("1-y", 5, True)), ("1-y", response(410)),
                ("1-a", response(503), *missing, line("1-a", 1))):
            series.begin("take", "a").outcome()
            self.assert_sends(newest, series, server)

        arrived, overtaken = threading.Event(), threading.Event()
        server.script = [lambda it: arrived.set() or overtaken.wait(60) and line("2-a")(it),
                         line("3-a")]
        earlier = series.begin("take", "earlier")
        self.assertTrue(arrived.wait(60))
        self.assertEqual("3-a", series.take("later"))
        overtaken.set()
        self.assertEqual("2-a", earlier.result())
        self.assert_sends("3-a", series, server)

    @row()
    def test_highest_follows_batches_and_ignores_old_numbers(self):
        client = self.client(relay := Relay(self, self.node))
        series = client.series("s", format=FORMAT)
        series.batch(in_x("abcdefghija"))
        series.take("a", period="x")
        series.batch(in_x("b"))
        self.assert_sends("x-10", series, relay)
        client.series("s").take("its reply was lost", period="x")
        series.batch(in_x(["its reply was lost"]))
        self.assertEqual("x-10", json.loads(relay.requests[-1].body)["highest"])
        self.assert_sends("x-11", series, relay)
        series.take("k", period="a")
        series.take("j", period="x")
        self.assert_sends("a-1", series, relay)
        series = client.series("s", highest="x-5")
        for reference, newest in (("a", "x-5"), ("j", "x-10")):
            series.take(reference, period="x")
            self.assert_sends(newest, series, relay)

    @row()
    def test_an_old_copy_and_an_empty_cluster_repeat_no_number(self):
        node, series = self.node, self.client().series("s", start=1)
        copy = node.directory.with_name("copy")
        series.take("a")
        node.stop()
        subprocess.run(["cp", "-a", "--sparse=always", node.directory, copy], check=True)
        node.rejoin()
        for reference in "bcdefghijkla":
            series.take(reference)
        for _ in ("the old copy", "an empty cluster"):
            node.stop()
            shutil.rmtree(node.directory)
            if copy.exists():
                copy.rename(node.directory)
            node.start()
            with self.fails(BEHIND, 409, False) as raised:
                series.take("z")
            self.assertEqual("12", raised.exception.details["highest"])


if __name__ == "__main__":
    main()
