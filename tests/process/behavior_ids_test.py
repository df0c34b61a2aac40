#!/usr/bin/python3
# ctest: slow
"""The table of behavior: sequences. See support/behavior.py."""

import functools
import itertools
import json
from urllib.parse import quote

from support.behavior import NAME, NEWEST, Rows, ids, parameters_of, refusal, row
from support.harness import main, wait_until
from support.http_client import curl
from support.relay import Gate, Relay
from support.scripted_server import response

MAX_COUNT = 1_000_000


class IdRows(Rows):
    @functools.cached_property
    def relay(self):
        return Relay(self, self.node)

    def advance(self, last, name=NAME):
        url = f"{self.node.url}seq/{quote(name, safe='')}"
        self.assertEqual(200, curl("-X", "PUT", "-d", last, url).status)

    def after(self, last, name=NAME, **options):
        """Returns a sequence whose last id is `last`. Its requests pass the relay."""
        self.advance(last, name)
        return self.client(self.relay, retry=0).sequence(name, **options)

    def counts(self):
        return [int(parameters_of(each)["count"]) for each in self.relay.requests]

    def begin_behind_a_request(self, sequence, *counts):
        """Holds the reply to one call, and then begins a range of each count, or a single id for
        None. Returns the gate and all calls."""
        gate = self.relay.after = Gate()
        begun = [sequence.begin("next", task=True)]
        gate.wait()
        for count in counts:
            begun.append(sequence.begin("range", count) if count else
                         sequence.begin("next", task=True))
            self.driver.settle()
        return gate, *begun


class Callers(IdRows):
    @row()
    def test_a_new_sequence_begins_at_one(self):
        client = self.client()
        self.assertEqual([1, 2], client.sequence(NAME).next(times=2))
        self.assertEqual((1, 500), client.sequence("b").range(500))
        self.assertEqual(1, client.sequence("c", cache=100, highest=0).next())

    @row()
    def test_the_replacement_of_zero_avoids_the_ids_of_others(self):
        other, taken = self.client().sequence("a"), []
        self.relay.after = lambda _: taken.append(other.next())
        self.assertEqual((6, 8), self.client(self.relay).sequence("a").range(3))
        self.assertEqual([3, 5, 9], taken)

    @row()
    def test_callers_share_only_a_request_that_was_not_sent_yet(self):
        gate, *calls = self.begin_behind_a_request(self.after(10), 1, 3, 2)
        gate.open()
        self.assertEqual([11, (12, 12), (13, 15), (16, 17)], [each.result() for each in calls])
        self.assertEqual([{"count": "1"}, {"count": "6", "highest": "11"}],
                         [*map(parameters_of, self.relay.requests)])

    @row()
    def test_a_thousand_callers_that_wait_together_need_one_request_and_one_connection(self):
        sequence = self.after(10)
        gate, first = self.begin_behind_a_request(sequence)
        calls = [sequence.begin("next") for _ in range(1000)]
        self.driver.settle()
        gate.open()
        self.assertEqual([*range(11, 1012)], sorted(each.result() for each in (first, *calls)))
        self.assertEqual(([1, 1000], 1), (self.counts(), self.relay.connections))

    @row()
    def test_a_shared_request_stays_within_the_limit_of_the_server(self):
        counts = [MAX_COUNT - 1, 1, 1, MAX_COUNT]
        gate, _, *calls = self.begin_behind_a_request(self.after(10), *counts)
        gate.open()
        self.assertEqual(counts, [each.result()[1] - each.result()[0] + 1 for each in calls])
        self.assertEqual([1, 1, MAX_COUNT, MAX_COUNT], sorted(self.counts()))

    @row()
    def test_a_canceled_caller_ends_at_once_and_strands_nobody(self):
        for victim in range(3):  # the sender, the next sender, and one that only waits
            sequence = self.after(10, f"for {victim}")
            gate, *calls = self.begin_behind_a_request(sequence, None, None)
            self.assertEqual("canceled", calls.pop(victim).cancel().outcome())
            gate.open()
            taken = [10, *(each.result() for each in calls), sequence.next()]
            self.assertEqual(sorted(set(taken)), taken)

    @row()
    def test_all_callers_of_a_failed_request_get_its_error(self):
        sequence = self.after(10)
        gate, *calls = self.begin_behind_a_request(sequence, 1, 1)
        self.relay.script = [response(503), self.relay.forward]
        gate.open()
        self.assertEqual([11, "unavailable", "unavailable"], [each.outcome() for each in calls])
        self.assertEqual(12, sequence.next())

    @row(also=NEWEST)
    def test_concurrent_callers_get_ascending_ids_once(self):
        for cache in (0, 1, 50):
            sequence = self.client().sequence("a", cache=cache)
            singles = [sequence.begin("next", times=100) for _ in range(16)]
            ranges = [sequence.range(1 + index % 4) for index in range(20)]
            lists = [[n for first, last in ranges for n in range(first, last + 1)],
                     *(each.result() for each in singles)]
            self.assertEqual([*map(sorted, lists)], lists)
            self.assertEqual(1650, len(set().union(*lists)))
            self.assertGreater(sequence.next(), max(map(max, lists)))

    @row()
    def test_concurrent_callers_survive_a_killed_leader(self):
        cluster = self.new_cluster(3)
        leader = cluster.leader()
        relay = Relay(self, leader)
        gate = Gate()
        relay.after = lambda request: len(relay.answered) > 5 and gate(request)
        sequence = self.client(relay, *cluster.followers()).sequence("a")
        calls = [sequence.begin("next", times=50) for _ in range(8)]
        gate.wait()
        leader.kill()
        gate.open()
        self.assertEqual(400, len({n for each in calls for n in each.result()}))


class Caches(IdRows):
    @row()
    def test_a_cache_fetches_ahead_and_outlasts_an_outage(self):
        sequence = self.after(10, cache=10)
        self.assertEqual([*range(11, 17)], sequence.next(times=6))
        wait_until(lambda: len(self.relay.answered) == 2, "the next range")
        self.assertEqual([11, 10], self.counts())
        self.relay.script = [""]
        self.assertEqual([*range(17, 29)], sequence.next(times=12))
        self.driver.says("cannot refill")
        with self.fails("unavailable"):
            sequence.range(50)
        self.assertEqual([29, 30, 31], sequence.next(times=3))
        with self.fails("unavailable"):
            sequence.next()
        self.relay.script = [self.relay.forward]
        # Only a request ahead of need asks for exactly the size of the cache.
        wait_until(lambda: sequence.next() and len(self.relay.answered) > 2
                   and parameters_of(self.relay.answered[-1])["count"] == "10", "a refill ahead")

    @row()
    def test_a_cache_serves_while_its_refill_hangs(self):
        sequence = self.after(10, cache=10)
        self.assertEqual(11, sequence.next())
        gate = self.relay.before = Gate()
        self.assertEqual([*range(12, 17)], sequence.next(times=5))
        gate.wait()
        self.assertEqual([*range(17, 22)], sequence.next(times=5))
        waiting = sequence.begin("next")
        self.driver.settle()
        gate.open()
        self.assertEqual((22, [11, 10]), (waiting.result(), self.counts()))

    @row()
    def test_a_refill_that_a_waiting_caller_uses_up_is_followed_by_another(self):
        sequence = self.after(10, cache=10)
        self.assertEqual(11, sequence.next())
        gate = self.relay.before = Gate()
        self.assertEqual((12, 21), sequence.range(10))
        for first in range(22, 1022, 10):  # the caller races with the end of the refill
            gate.wait()
            waiting = sequence.begin("range", 10)
            self.driver.settle()
            self.relay.before = following = Gate()
            gate.open()
            self.assertEqual((first, first + 9), waiting.result())
            gate = following
        gate.open()

    @row()
    def test_a_range_beyond_the_cache_drops_all_older_ids(self):
        sequence = self.after(10, cache=10)
        self.assertEqual((11, (12, 16)), (sequence.next(), sequence.range(5)))
        wait_until(lambda: len(self.relay.answered) == 2, "the next range")
        self.assertEqual((32, 31 + MAX_COUNT), sequence.range(MAX_COUNT))
        self.assertEqual(32 + MAX_COUNT, sequence.next())

    @row()
    def test_a_cache_never_has_the_ids_of_another_client_whatever_the_sizes(self):
        client = self.client()
        for cache in (1, 10, MAX_COUNT - 1, MAX_COUNT):
            ours, theirs = client.sequence(f"s{cache}", cache=cache), client.sequence(f"s{cache}")
            ranges = []
            # A request cannot add a whole cache to the largest counts.
            for count in (1, cache, cache + 1, MAX_COUNT - cache + 1, MAX_COUNT):
                for size in (min(count, MAX_COUNT), 1, cache):
                    ranges += ours.range(size), theirs.range(1)
            with self.noting(cache):
                self.assertEqual(sorted(ranges[::2]), ranges[::2])
                for earlier, later in itertools.pairwise(sorted(ranges)):
                    self.assertLess(earlier[1], later[0])


class Checks(IdRows):
    @row()
    def test_an_empty_cluster_cannot_repeat_an_id_that_was_given_or_taken(self):
        client = self.client(self.node, self.new_cluster(1)[1])
        given, taken = client.sequence(NAME, highest=2**62), client.sequence("new")
        for _ in range(2):
            with self.fails("sequence-behind", 409, False,
                            says=f"behind your application.*a b/c.*your highest is {2**62}"):
                given.next()
        self.advance(2**62)
        self.assertEqual((2**62 + 1, 1), (given.next(), taken.next()))
        self.node.kill()
        for sequence in (given, taken):
            with self.fails("sequence-behind", says="behind your application"):
                sequence.next()

    @row()
    def test_every_id_raises_the_highest_even_if_the_node_ignores_it(self):
        server = self.serve(ids(7, 2), ids(10), ids(9), ids(10))
        sequence = self.client(server).sequence("a", highest=5)
        self.assertEqual(((7, 8), 10), (sequence.range(2), sequence.next()))
        for _ in range(2):
            with self.fails("sequence-behind", 409, False, says="ignores"):
                sequence.next()
        self.assertEqual(["5", "8", "10", "10"],
                         [parameters_of(each)["highest"] for each in server.requests])

    @row()
    def test_ids_stay_exact_and_none_is_above_the_maximum(self):
        largest = 2**63 - 1 if self.language in ("Go", "Java") else 2**64 - 1
        for last, options in ((5, {"max": 5}), (6, {"max": 6, "cache": 10}), (largest, {}),
                              (2**53 + 1, {"max": 2**53 + 1}),
                              (2**63 - 1, {"max": 2**63 - 1, "cache": 100})):
            sequence = self.after(last - 3, f"{last} {len(options)}", **options)
            self.assertEqual(((last - 2, last - 1), last), (sequence.range(2), sequence.next()))
            for _ in range(2):
                with self.noting(options), self.fails("sequence-used-up", 409, False):
                    sequence.next()
        with self.fails("sequence-used-up", says="above your max of 5"):
            self.client().sequence("narrow", max=5).range(6)

    @row()
    def test_wrong_arguments_take_no_id(self):
        client = self.client(server := self.serve(ids(1)))
        for wrong in ({"name": ""}, {"cache": -1}, {"cache": MAX_COUNT + 1}, {"highest": -1},
                      {"max": 0}):
            with self.noting(wrong), self.fails("invalid"):
                client.sequence(**{"name": "a", **wrong}).next()
        for count in (-1, MAX_COUNT + 1):
            with self.fails("invalid", says="count"):
                client.sequence("a").range(count)
        self.assertEqual(0, server.connections)

    @row()
    def test_each_reply_is_checked_and_no_request_has_a_key(self):
        wrong = ({}, {"count": 2}, *({"first": it, "count": 2} for it in ("x", "-5", "5.0", "")))
        server = self.serve(*(response(200, json.dumps(each)) for each in wrong), ids(5),
                            response(200, "5"), ids(5, 2).replace("200", "503", 1), ids(55, 2)[:-1],
                            ids(7, 2))
        self.assertEqual((7, 8), self.client(server).sequence("a").range(2))
        self.assertEqual({None}, {each.headers["Idempotency-Key"] for each in server.requests})

    @row()
    def test_ids_come_from_the_next_node_after_one_has_refused(self):
        for status, name in ((401, "wrong-token"), (403, "forbidden"), (507, "no-space")):
            refusing = self.serve(refusal(status, name))
            sequence = self.client(refusing, self.node, retry=0).sequence(name)
            self.assertEqual(([1, 2], 1), (sequence.next(times=2), len(refusing.requests)))

    @row()
    def test_a_follower_that_redirects_is_skipped_and_asked_again(self):
        stranger = self.serve(ids(9))
        for status in (301, 307, 308):
            redirect = response(status, "", stranger.url)
            client = self.client(self.serve(redirect, ids(7)), self.serve(redirect))
            self.assertEqual((7, 0), (client.sequence("a").next(), stranger.connections))


if __name__ == "__main__":
    main()
