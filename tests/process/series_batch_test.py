#!/usr/bin/python3
# ctest: sanitizers
"""Batches of takes over HTTP and the Redis protocol. api_model_test.py checks their rules."""

import contextlib
import itertools
import json

from support import redis_client
from support.harness import Cluster, close_cleanly, main, scaled, seeded_uuid
from support.http_client import Connection, curl, request_bytes
from support.pace import wait_until
from support.series_case import SeriesTest
from support.users import Users

TAKES_MAX, BYTES_MAX, BUDGET_BYTES = 10_000, 4 << 20, 128 << 20
PROBLEM = "Accept: application/json, application/problem+json"
# A build with sanitizers needs seconds for a large batch.
PATIENT = ("--request-timeout", "60s", "--election-timeout", 5000)


def takes_of(references, **fields):
    return [{"reference": str(each), **fields} for each in references]


def body_of(takes, **options):
    return json.dumps({"takes": takes}, **options).encode()


def numbers_from(first, count):
    return [str(number) for number in range(first, first + count)]


def redis_at(node):
    return redis_client.Connection((node.host, node.redis_port), 60)


class BatchTest(SeriesTest):
    @property
    def path(self):
        return f"/series/{self.name}/takes"

    def post(self, node, body, *headers):
        """Sends the whole request before it reads, as most clients do."""
        with Connection(node.http_endpoint, 60) as connection:
            return connection.post(self.path, headers, body)

    def words(self, takes):
        return ["SERIES.MTAKE", self.name,
                *(word for take in takes for name, value in take.items()
                  for word in (name.replace("reference", "ref"), value))]

    def over_redis(self, node, takes):
        """Returns the numbers, or the text of the error."""
        with redis_at(node) as redis:
            reply = redis.ask(*self.words(takes))
        return [each.decode() for each in reply] if isinstance(reply, list) else str(reply)

    def numbers(self, response, is_replayed=False):
        self.assertEqual(200, response.status, response)
        self.assertEqual(is_replayed, "idempotency-replayed" in response.headers)
        return json.loads(response.body)["numbers"]

    def announce(self, connection, size):
        """Sends only the head of a batch, and returns the response."""
        connection.send(f"POST {self.path} HTTP/1.1\r\nHost: test\r\nExpect: 100-continue\r\n"
                        f"Content-Length: {size}\r\n\r\n".encode())
        return connection.response()


class ThreeNodes(BatchTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.options = list(PATIENT)
        cls.cluster.begin(3, redis=True)

    def setUp(self):
        super().setUp()
        self.leader, self.follower = self.cluster.leader(), self.cluster.followers()[0]
        self.ask("PUT", self.leader)

    def test_the_largest_batch_has_the_same_numbers_in_both_protocols(self):
        self.ask("PUT", self.leader, format="{period}-{number}")
        takes = takes_of((seeded_uuid() for _ in range(TAKES_MAX)), date="2025-03-31",
                         fingerprint="9f" * 32, period="25")
        expected = [f"25-{number}" for number in numbers_from(1, TAKES_MAX)]
        self.assertEqual(expected, self.numbers(self.post(self.follower, body_of(takes, indent=8))))
        with redis_at(self.follower) as redis:
            command, name, *rest = self.words(reversed(takes))
            reply = redis.ask(command, name, "HIGHEST", "25-1", *rest)
            self.assertEqual(expected, [each.decode() for each in reversed(reply)])
            self.assertEqual("PONG", redis.ask("PING"))

    def test_curl_may_send_a_file_in_any_way(self):
        file = self.write(self.leader, '\ufeff{"highest": null,' + " " * 200_000 +
                          '"takes": [{"reference": 7, "date": null}, {"reference": "\\u0037"}]}')
        for header in ("Expect:", "Expect: 100-continue", "Transfer-Encoding: chunked",
                       "Content-Type: text/plain"):
            response = curl("-d", f"@{file}", "-H", header, self.follower.url + self.path[1:])
            self.assertEqual('{"numbers":["1","1"]}', response.text, header)

    def test_a_client_that_exceeds_a_limit_learns_what_to_do(self):
        node = self.follower
        for takes, advice in (
                (takes_of(range(TAKES_MAX + 1)), "send the first 10,000 takes"),
                (takes_of(["x" * 255] * 3000, fingerprint="x" * 128), "1 MiB .* the first 2,"),
                (takes_of(["x" * 10_000] * 2000), "4194304 bytes: .* smaller batches")):
            self.assert_answer(413, advice, self.post(node, body_of(takes)))
            self.assertRegex(self.over_redis(node, takes), f"^ERR .*{advice}")
        self.assertRegex(self.over_redis(node, takes_of(range(40_002))), "^ERR .*smaller batches")
        body = body_of(takes_of("a")).ljust(BYTES_MAX)
        self.assert_answer(413, "smaller batches", self.ask(
            "POST", node, "/takes", "-H", "Transfer-Encoding: chunked",
            "-d", f"@{self.write(node, body.decode() + ' ')}"))
        with Connection(node.http_endpoint) as connection:
            self.assertEqual(413, self.announce(connection, BYTES_MAX + 1).status)
        with Connection(node.http_endpoint) as connection:
            self.assert_answer(413, "than 65536 bytes$", connection.request(
                "PUT", f"/series/{self.name}/refs/b", body=b" " * 65_537))
        self.assertEqual(["1"], self.numbers(self.post(node, body)))

    def test_a_refusal_names_its_take_and_takes_nothing(self):
        node = self.follower
        self.assertEqual(["1", "2"], self.over_redis(node, takes_of("ab", fingerprint="f")))
        self.ask("PUT", node, "/numbers/2/void", reason="canceled")
        for status, prefix, take in (
                (422, "CONFLICT", {"reference": "a", "fingerprint": "g"}),
                (410, "VOID", {"reference": "b", "fingerprint": "f"}),
                (400, "ERR", {"reference": "c", "date": "2025-02-30"}),
                (400, "ERR", {"reference": "c", "dat": "2025-02-01"})):
            takes, named = [{"reference": "new"}, take], rf"take 2 \('{take['reference']}'\)"
            self.assert_answer(status, named, self.post(node, body_of(takes)))
            self.assertRegex(self.over_redis(node, takes), f"^{prefix} .*{named}")
            problem = json.loads(self.post(node, body_of(takes), PROBLEM).body)
            self.assertEqual(("1", take["reference"], status != 400),
                             (problem["index"], problem["reference"], "document" in problem))
        self.assert_answer(400, "empty", self.post(node, body_of([])))
        self.assert_answer(400, "no query", self.ask(
            "POST", node, "/takes", "-d", body_of(takes_of("d")).decode(), highest=1))
        self.assertEqual("3", self.take(node, "next").text)

    def test_a_batch_that_is_repeated_after_a_void_says_how_to_get_the_other_numbers(self):
        node, takes = self.follower, takes_of("abc")
        self.assertEqual(["1", "2", "3"], self.over_redis(node, takes))
        self.ask("PUT", node, "/refs/b/void", reason="canceled")
        text = (r"nothing new was taken, because of {} \('b'\): 2 of 'b' is void: canceled\. "
                "The other references keep .* leave this one out, and send the rest again")
        self.assert_answer(410, text.format("take 2"), self.post(node, body_of(takes)))
        self.assertRegex(self.over_redis(node, takes), "^VOID " + text.format("take 2"))
        file = self.write(node, "reference\na\nb\nc\n")
        self.assert_exit(1, self.series(node, "take", "--file", file), text.format("line 3"))
        self.assertEqual(["1", "3"], self.over_redis(node, takes_of("ac")))
        # No attempt can have succeeded with a reference that never had a number.
        self.ask("PUT", node, "/refs/d/void", reason="canceled")
        self.assertRegex(self.over_redis(node, takes_of("de")), "^VOID nothing was taken")

    def test_a_batch_keeps_its_place_in_a_redis_pipeline(self):
        steps = (("SERIES.TAKE NAME a", "b'1'"),
                 ("SERIES.MTAKE NAME REF REF ref a REF b", "b'2', b'1', b'3'"),
                 ("SERIES.TAKE NAME c", "b'4'"), ("SERIES.GET NAME b", "b'3'"),
                 ("SERIES.MTAKE NAME HIGHEST 1", "^ERR .*empty"),
                 *((f"SERIES.MTAKE NAME {rest}", "^ERR .*syntax error") for rest in (
                     "d e", "REF d REF", "REF d DATE", "REF d HIGHEST 1",
                     "REF d PERIOD 1 PERIOD 1")),
                 ("MULTI", "OK"), ("SERIES.MTAKE NAME REF d", "^ERR "), ("EXEC", "^EXECABORT "),
                 ("EVAL redis.call(unpack(ARGV)) 0 SERIES.MTAKE NAME REF d", "^ERR "),
                 ("SERIES.MTAKE NAME" + " REF e" * 40, "(b'5', ){39}b'5'"))
        with redis_at(self.follower) as redis:
            redis.send("".join(f"{line}\r\n" for line, _ in steps)
                       .replace("NAME", self.name).encode())
            for line, pattern in steps:
                self.assertRegex(str(redis.reply()), pattern, line)

    def test_single_takes_succeed_beside_more_batches_than_the_leader_admits_at_once(self):
        size, count = 1000, scaled(12, at_least=5)  # three of these batches exceed 1 MiB
        nodes = itertools.cycle(self.cluster.running)
        with contextlib.ExitStack() as stack:
            single, *senders = (stack.enter_context(Connection(next(nodes).http_endpoint, 60))
                                for _ in range(count + 1))
            bodies = [body_of(takes_of((f"{nth}-{each:x>240}" for each in range(size)),
                                       fingerprint="x" * 128)) for nth in range(count)]
            for sender, body in zip(senders, bodies):
                sender.send(request_bytes("POST", self.path, body=body))
            issued = []
            for nth, sender in enumerate(senders):
                response = single.request("PUT", f"/series/{self.name}/refs/single-{nth}")
                self.assertEqual(200, response.status, response)
                numbers = self.numbers(sender.response())
                self.assertEqual(numbers_from(int(numbers[0]), size), numbers)
                issued += [response.text, *numbers]
        self.assertCountEqual(numbers_from(1, count * (size + 1)), issued)


class OwnCluster(BatchTest):
    def test_batches_can_be_repeated_after_the_leader_was_killed(self):
        cluster = self.new_cluster(3)
        leader, node = cluster.leader(), cluster.followers()[0]
        self.ask("PUT", node)
        answered, interrupted = body_of(takes_of(range(200))), body_of(takes_of(range(100, 300)))

        def repeat(body):
            return self.ask("POST", node, "/takes", "-d", body.decode())
        repeat(answered)
        with Connection(leader.http_endpoint) as connection:
            connection.send(request_bytes("POST", self.path, body=interrupted))
            leader.kill()
        self.assertEqual(numbers_from(1, 200), self.numbers(repeat(answered), is_replayed=True))
        self.assertEqual({"numbers": numbers_from(101, 200)}, json.loads(repeat(interrupted).body))
        self.assertEqual("301", self.take(leader.rejoin(), "next").text)

    def test_a_full_database_still_answers_a_repeated_batch(self):
        node = self.new_cluster().add(1, "--db-size", 10, redis=True).start()
        self.ask("PUT", node)

        def takes(first):
            return takes_of(f"{each:x>255}" for each in range(first, first + 500))
        first = 1
        while (response := self.post(node, body_of(takes(first)))).status == 200:
            self.assertEqual(numbers_from(first, 500), self.numbers(response))
            first += 500
        self.assertEqual(507, response.status, response)
        self.assertEqual(numbers_from(1, 500),
                         self.numbers(self.post(node, body_of(takes(1))), is_replayed=True))
        self.assertEqual(numbers_from(2, 500), self.over_redis(node, takes(2)))
        node.kill()
        node.options = ("--db-size", 100)
        self.assertEqual(str(first), self.take(node.rejoin(), "next").text)

    def test_large_bodies_share_a_budget_that_small_ones_do_not_need(self):
        node = self.new_cluster(1)[1]
        self.ask("PUT", node)
        small = body_of(takes_of("a"))
        large = small.ljust(100_000)
        with contextlib.ExitStack() as stack:
            idle, *senders = (stack.enter_context(Connection(node.http_endpoint))
                              for _ in range(1 + BUDGET_BYTES // BYTES_MAX))
            self.assertEqual(200, idle.post(self.path, body=large).status)
            self.assertEqual({100}, {self.announce(each, BYTES_MAX).status for each in senders})
            self.assert_answer(503, "fewer at a time", self.post(node, large))
            self.assertEqual(200, self.post(node, small).status)
            senders[0].close()
            wait_until(lambda: self.post(node, large).status == 200, "room for a batch")

    def test_only_a_user_who_may_take_can_send_a_large_batch(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", ann=f"take:{self.name} read", bob="take:other")
        node = cluster.add(1, "--access", users.file, redis=True).start()
        self.ask("PUT", node, "", "-H", *users.bearer("ann"))
        takes = takes_of(f"{each:x>255}" for each in range(300))
        body = body_of(takes).ljust(BYTES_MAX)
        with Connection(node.http_endpoint) as connection:
            self.assertEqual(401, self.announce(connection, len(body)).status)
        self.assertEqual([401, 403, 200], [self.post(node, body, *users.bearer(user)).status
                                           for user in (None, "bob", "ann")])
        with redis_at(node) as redis:
            redis.send(redis_client.request(*self.words(takes))[:-100])
            self.assertRegex(str(redis.reply()), "^NOAUTH ")
        for user, pattern in (("bob", "^NOPERM "), ("ann", "b'301'")):
            with redis_at(node) as redis:
                redis.ask("AUTH", users.secrets[user])
                self.assertRegex(str(redis.ask(*self.words(takes + takes_of("a")))), pattern)
        for number in (1, 301):
            self.assertIn('"user":"ann"', self.ask("GET", node, f"/numbers/{number}", "-H", PROBLEM,
                                                   "-H", *users.bearer("ann")).text)


if __name__ == "__main__":
    main()
