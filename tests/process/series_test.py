#!/usr/bin/python3
# ctest: usual sanitizers
"""Series over HTTP, the Redis protocol and the command line."""

import csv
import io
import json
import re
import threading
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote, urlencode

from support import redis_client
from support.harness import Cluster, close_cleanly, main, seeded_uuid
from support.http_client import Connection, curl, request_bytes
from support.pace import wait_until
from support.series_case import SeriesTest
from support.suggested_commands import follow
from support.users import Users

JSON = ("-H", "Accept: application/json")
HTML = ("-H", "Accept: text/html")
YEARLY = "INV-{period}-{number:5}"


class SharedCluster(SeriesTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3, redis=True)
        cls.nodes = list(cls.cluster.nodes.values())

    def test_a_reference_has_the_same_number_at_every_node_and_in_every_protocol(self):
        one, two, three = self.cluster[1], self.cluster[2], self.cluster[3]
        self.assert_answer(404, "ticketd series create", self.take(one, "a", period=2026))
        self.assert_answer(200, "no max", self.ask("PUT", one, "", "-d", f"format={YEARLY}"))
        reference = "M\u00fcller/7 &+%"
        self.assert_answer(200, "^INV-2026-00001$", self.take(two, reference, period=2026))
        for node in self.nodes:
            again = self.take(node, reference, "--data-raw", '{"period": 2026}')
            self.assertEqual(("INV-2026-00001", "true"),
                             (again.text, again.headers["idempotency-replayed"]))
            with redis_client.Connection((node.host, node.redis_port)) as redis:
                self.assertEqual(b"INV-2026-00001", redis.ask("SERIES.GET", self.name, reference))
        self.assertEqual("INV-2026-00001\n",
                         self.series(three, "take", reference, "--period", 2026).out)
        document = json.loads(self.take(one, reference, *JSON, period=2026).text)
        self.assertRegex(document.pop("time"), r"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\dZ$")
        self.assertEqual({"number": "1", "text": "INV-2026-00001", "period": "2026",
                          "reference": reference, "user": None, "state": "issued"}, document)
        self.assert_answer(422, "INV-2026-00001", self.take(three, reference, period=2027))
        self.assert_answer(409, "has format INV.*request has format {number}", self.ask("PUT", two))
        self.assert_answer(404, "has no number", self.ask("GET", one, "/refs/b"))
        self.assert_exit(1, self.series(one, "get", "b"), "has no number")

    def test_bad_requests_and_shortened_paths_take_no_number_and_change_nothing(self):
        node = self.nodes[0]
        self.ask("PUT", node, format="A{number}")
        for status, path, *options in (
                (400, "/refs/a", "-d", "perod=1"), (400, "/refs/a", "-d", "period=2026"),
                (400, "/refs/a", "-d", "period="), (400, "/refs/%ff"), (400, "/refs/" + "x" * 256),
                (400, "/refs/a/void"), (404, "/refs/"), (404, "/refs/a/b"),
                (404, "/refs/.."), (404, "/refs/."), (400, "/refs/%2e%2e", "--path-as-is"),
                (400, "/refs/..", "--path-as-is"), (400, "/refs/./void", "-d", "reason=x"),
                (404, "/refs/../void", "-d", "reason=x"), (409, ""),
                (415, "/refs/a", "-F", "period=1")):
            with self.noting(path):
                self.assertEqual(status, self.ask("PUT", node, path, *options).status)
        self.assertIn("%2F", self.ask("PUT", node, "/refs/a/b").text)
        self.assertEqual("A1", self.take(node, "a").text)

    def test_redis_commands_run_in_order_and_have_their_own_error_codes(self):
        node = self.cluster.followers()[0]
        commands = (
            ("TAKE a", "NOSERIES .*"), ("CREATE FORMAT {period}/{number} MAX 2", "OK"),
            ("TAKE a", "ERR .*needs a period.*"), ("TAKE a PERIOD", "ERR syntax error"),
            ("TAKE a period 26", "b'26/1'"), ("GET a", "b'26/1'"), ("GET b", "None"),
            ("TAKE a PERIOD 27", "CONFLICT .*26/1.*"), ("VOID a payment failed", "ERR syntax.*"),
            ("VOID a failed", "b'26/1'"), ("GET a", r"VOID .*failed \[void]"),
            ("VOID b REASON early", "None"), ("TAKE b PERIOD 26", r"VOID .*early \[void]"),
            ("TAKE c PERIOD 26", "b'26/2'"), ("TAKE d PERIOD 26", "CONFLICT .*max.*"))
        with redis_client.Connection((node.host, node.redis_port)) as redis:
            for command, _ in commands:
                action, *words = command.split()
                redis.send(redis_client.request(f"SERIES.{action}", self.name, *words))
            for command, pattern in commands:
                self.assertRegex(str(redis.reply()), f"^{pattern}$", command)

    def test_pipelined_takes_share_entries_and_get_their_numbers_in_order(self):
        self.ask("PUT", self.nodes[0])
        for position, node in enumerate(self.nodes):
            numbers = range(200 * position + 1, 200 * position + 201)
            before = self.cluster.leader().status()["applied_index"]
            with redis_client.Connection((node.host, node.redis_port)) as redis:
                redis.send(self.redis_takes(len(numbers)))
                self.assertEqual([b"%d" % each for each in numbers],
                                 [redis.reply() for _ in numbers])
            self.assertLess(self.cluster.leader().status()["applied_index"] - before, 20)

    def test_the_register_is_complete_in_every_form(self):
        node = self.cluster.followers()[0]
        self.assert_exit(0, self.series(node, "create", "--format", "A{number}"))
        self.assert_exit(0, self.series(node, "continue", 10))
        references = [str(seeded_uuid()) for _ in range(2_100)]
        self.take_all(self.cluster.leader(), references)
        self.assert_exit(0, self.series(node, "void", references[1], "--reason", "=1+1"))
        self.assert_answer(410, "A12 .*=1\\+1", self.ask("GET", node, f"/refs/{references[1]}"))

        response = self.ask("GET", node, "/numbers")
        self.assertEqual("text/csv; charset=utf-8", response.headers["content-type"])
        self.assertEqual(response.body.decode(), self.series(node, "list", "--csv").out)
        rows = list(csv.DictReader(io.StringIO(response.body.decode("utf-8-sig"))))
        self.assertEqual(["", *references], [row["reference"] for row in rows])
        self.assertEqual([("10", "before"), ("11", "issued"), ("12", "void")],
                         [(row["number"], row["state"]) for row in rows[:3]])
        self.assertEqual("'=1+1", rows[2]["reason"])

        paged, page = [], {"next": 0}
        while page["next"] is not None:
            page = json.loads(self.ask("GET", node, "/numbers", *JSON, after=page["next"],
                                       limit=1_000).text)
            paged += page["numbers"]
        self.assertEqual(len(rows), len(paged))
        self.assertEqual(paged, json.loads(self.series(node, "list", "-o", "json").out)["numbers"])

    def test_a_void_by_number_is_refused_and_the_command_line_names_the_reference(self):
        node = self.cluster.followers()[0]
        self.ask("PUT", node, format=YEARLY)
        number = self.take(node, "-it's a\\b", period=2026).text
        refused = self.ask("PUT", node, f"/refs/{number}/void", reason="twice")
        self.assert_answer(409, "needs the reference", refused)
        self.assertIn(f"{number}\tissued", follow(refused.text, "series list", node).out)
        with redis_client.Connection((node.host, node.redis_port)) as redis:
            self.assertRegex(str(redis.ask("SERIES.VOID", self.name, number, "twice")), "^CONFLICT")
        self.ask("PUT", node, "/periods/2025", last=4710)
        self.assert_answer(409, "needs the reference",
                           self.ask("PUT", node, "/refs/INV-2025-04700/void", reason="old"))
        advice = self.assert_exit(1, self.series(node, "void", number, "--reason", "twice")).err
        self.assertRegex(follow(advice, "series void", node, TEXT="twice").out,
                         f"^{number} of .* is void: twice")

    def test_a_reference_of_digits_can_be_voided_although_it_looks_like_a_number(self):
        node = self.nodes[0]
        self.ask("PUT", node)
        self.take(node, "order")
        answer = self.assert_exit(0, self.series(node, "void", 1, "--reason", "abandoned"))
        self.assertIn("has no number", answer.out)
        self.assertIn("1 belongs to the reference 'order', and is still issued", answer.err)

    def test_the_parts_that_a_declaration_keeps_must_fit_the_new_ones(self):
        node = self.nodes[0]
        self.ask("PUT", node, format="{period}{number:3}", start=5, max=999)
        self.assert_answer(409, "print alike", self.ask("PUT", node, max=1000))
        self.assert_answer(409, "above the max", self.ask("PUT", node, max=4))

    def test_continue_shows_its_own_period_and_a_mistake_can_be_corrected(self):
        node = self.cluster.followers()[0]
        self.ask("PUT", node, format=YEARLY)
        self.take(node, "a", period=2026)
        mistyped = self.series(node, "continue", 47100, "--period", 2025)
        self.assertIn("last INV-2025-47100", mistyped.out)
        refused = self.assert_exit(1, self.series(node, "continue", 4710, "--period", 2025))
        self.assertIn("last INV-2025-04710", follow(refused.err, "series continue", node).out)
        self.assertEqual("INV-2025-04711", self.take(node, "b", period=2025).text)
        self.assert_answer(409, "has issued numbers",
                           self.ask("PUT", node, "/periods/2025", last=471, instead_of=4710))
        self.ask("PUT", node, "/periods/2205", last=4710)
        self.assert_answer(200, "2 issued",
                           self.ask("PUT", node, "/periods/2205", last=0, instead_of=4710))
        self.assertNotIn("2205", self.series(node, "get").out + self.series(node, "list").out)

    def test_the_advice_at_the_max_can_be_followed_until_the_format_is_full(self):
        node = self.nodes[0]
        self.ask("PUT", node, format="{period}{number:1}", start=7, max=7)
        self.take(node, "a", period=26)
        refused = self.take(node, "b", period=26)
        self.assert_answer(409, "higher max of up to 9", refused)
        self.assert_exit(0, follow(refused.text, "series create", node, N=9))
        self.assertEqual(["268", "269"], [self.take(node, each, period=26).text for each in "bc"])
        self.assert_answer(409, "no room for more digits", self.take(node, "d", period=26))

    def test_the_status_page_finds_a_document_by_reference_or_number_and_shows_it_as_text(self):
        node = self.nodes[2]
        self.ask("PUT", node, format="<i>{period}-{number:3}")
        self.take(node, "<b>order", period=26)
        self.ask("PUT", node, f"/refs/{quote('<b>order')}/void", reason="<script>")
        self.cluster.wait_equal()
        for search, is_found in (("<b>order", True), (" <i>26-001 ", True), ("1", True),
                                 ("2", False), ("<i>27-001", False), ('"><u>', False)):
            with self.noting(search):
                query = urlencode({"document": search, "series": self.name})
                page = curl(*HTML, f"{node.url}status?{query}").text
                section = page[page.index('<section id="series"'):page.index('id="traffic"')]
                self.assertEqual(is_found, "void: &lt;script&gt;" in section)
                self.assertIn("&lt;i&gt;26-001", section)
                self.assertNotRegex(section, "<(b|i|u|script)>")


class OwnCluster(SeriesTest):
    def test_permissions_go_by_name_and_the_register_has_the_user_in_every_protocol(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", boss=f"advance:{self.name}",
                      web=f"take:{self.name} read:{self.name} observe", guest="observe read:other")
        node = cluster.add(1, *users.node_options(), redis=True).start()
        web, boss, guest = (("-H", *users.bearer(name)) for name in ("web", "boss", "guest"))
        self.assert_answer(403, "permission take", self.ask("PUT", node, "", *boss, max=5))
        self.assert_answer(200, "max 5", self.ask("PUT", node, "", *web, max=5))
        self.take(node, "a", *web)
        with redis_client.Connection((node.host, node.redis_port)) as redis:
            redis.ask("AUTH", "web", users.secrets["web"])
            self.assertEqual(b"2", redis.ask("SERIES.TAKE", self.name, "b"))
            self.assertRegex(str(redis.ask("SERIES.CREATE", self.name, "MAX", 9)), "^NOPERM ")
        self.assert_exit(0, users.ticketd("web", node, "series", "take", self.name, "c"))
        self.assert_exit(1, users.ticketd("web", node, "series", "create", self.name, "--max", 9),
                         "advance")
        self.assert_exit(1, users.ticketd("web", node, "series", "take", "other", "c"),
                         "may not take")
        self.assert_answer(200, "max 9", self.ask("PUT", node, "", *boss, max=9))
        register = json.loads(self.ask("GET", node, "/numbers", *JSON, *web).text)["numbers"]
        self.assertEqual(["web"] * 3, [each["user"] for each in register])
        for user, may_see in ((web, True), (guest, False)):
            page = curl(*HTML, *user, f"{node.url}status?document=a").text
            self.assertEqual(may_see, self.name in page)

    def test_a_warning_begins_at_nine_tenths_and_ends_with_a_higher_max_or_a_closing(self):
        cluster = self.new_cluster(2)
        node, = cluster.followers()

        def assert_nearly_full(*lasts):
            cluster.wait_equal()
            count = len(lasts[:1])  # of series
            self.assertEqual(count, node.ticketd("status").out.count("nine tenths"))
            self.assertEqual(count, node.status()["series"]["nearly_full"])
            self.assertIn(f"ticketd_series_nearly_full {count}\n", curl(node.url + "metrics").text)
            listed = node.ticketd("series", "list", "--nearly-full").out
            self.assertEqual(list(lasts), re.findall("last (.*),", listed))

        self.ask("PUT", node, format="{period}-{number}", start=101, max=200)
        self.ask("PUT", node, "/periods/a", last=188)
        self.take(node, "89th", period="a")
        assert_nearly_full()
        self.take(node, "90th", period="a")
        assert_nearly_full("a-190")
        self.ask("PUT", node, max=210)
        assert_nearly_full()
        self.ask("PUT", node, "/periods/b", last=200)
        assert_nearly_full("b-200")
        self.ask("PUT", node, "/periods/c", last=205)
        self.ask("PUT", node, "/periods/c/close", last=205)
        assert_nearly_full("b-200")
        self.ask("PUT", node, "/periods/b/close", last=200)
        assert_nearly_full()

    def takes_during(self, fault, node):
        """Keeps takes in one connection's pipeline while `fault` runs. Returns their replies."""
        replies, ended = [], threading.Event()

        def take_until_ended():
            with redis_client.Connection((node.host, node.redis_port)) as redis:
                redis.send(self.redis_takes(100))
                while not ended.is_set():
                    redis.send(self.redis_takes(100))
                    replies.extend(redis.reply() for _ in range(100))
                replies.extend(redis.reply() for _ in range(100))

        with ThreadPoolExecutor(1) as pool:
            taking = pool.submit(take_until_ended)
            try:
                wait_until(lambda: replies, "the first replies")
                fault()
            finally:
                ended.set()
            taking.result()
        return replies

    def test_pipelined_takes_keep_their_order_while_the_leader_changes(self):
        cluster = self.new_cluster(3, redis=True)
        first, second, third = cluster.leader(), *cluster.followers()
        self.ask("PUT", first)

        def replace_leader():
            second.kill()
            cluster.leader()

        # The client's node hands over the leadership, and then loses its leader.
        replies = self.takes_during(lambda: cluster.lead(second), first)
        replies += self.takes_during(replace_leader, first)
        last = int(self.take(third, "last").text)
        # A slow election may make takes fail, but it never reorders them.
        errors = [each for each in replies if isinstance(each, redis_client.ReplyError)]
        for error in errors:
            self.assertRegex(str(error), "^(UNKNOWN|CLUSTERDOWN|TRYAGAIN) ")
        numbers = [int(each) for each in replies if isinstance(each, bytes)]
        self.assertEqual(sorted(set(numbers)), numbers)
        unknown = sum(str(error).startswith("UNKNOWN") for error in errors)
        self.assertIn(last - 1 - len(numbers), range(unknown + 1))

    def test_a_burst_is_no_forecast_and_a_full_database_leaves_no_gap(self):
        node = self.new_cluster(1, "--db-size", 10)[1]
        self.ask("PUT", node)
        self.take_all(node, [str(seeded_uuid()) for _ in range(300)])
        self.assertNotIn("fill the database", node.ticketd("status").out)
        answers = []
        with Connection(node.http_endpoint) as connection:
            while not answers or answers[-1].status == 200:
                connection.send(b"".join(
                    request_bytes("PUT", f"/series/{self.name}/refs/{len(answers) + i:0>255}")
                    for i in range(100)))
                answers += [connection.response() for _ in range(100)]
        self.assertEqual({200, 507}, {answer.status for answer in answers})
        numbers = [int(answer.text) for answer in answers if answer.status == 200]
        self.assertEqual(list(range(301, 301 + len(numbers))), numbers)
        self.assertEqual(["301", "200", "507"], [self.take(node, "0" * 255).text,
                                                 str(self.ask("PUT", node).status),
                                                 str(self.take(node, "next").status)])
        node.kill()
        node.options = ("--db-size", 100)
        node.rejoin()
        self.assertEqual(str(numbers[-1] + 1), self.take(node, "next").text)


if __name__ == "__main__":
    main()
