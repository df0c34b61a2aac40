#!/usr/bin/python3
"""The table of behavior: timestamps. They share most of their code with sequences, whose rows are
in behavior_ids_test.py. See support/behavior.py."""

import time

import releases
from support.behavior import Rows, ids, parameters_of, refusal, row
from support.harness import main
from support.relay import Gate, Relay

MAX_COUNT = 1000
MINUTE_US = 60_000_000


def now_us():
    return time.time_ns() // 1000


class Timestamps(Rows):
    @row()
    def test_timestamps_are_the_time_and_ascend_across_clients(self):
        both = [self.client().timestamps() for _ in range(2)]
        began, taken = now_us(), []
        for index, count in enumerate((1, 2, MAX_COUNT, 3)):
            first, last = both[index % 2].range(count)
            self.assertEqual(count, last - first + 1)
            taken += *range(first, last + 1), both[index % 2].next(task=True)
        self.assertEqual(sorted(set(taken)), taken)
        self.assertTrue(began <= taken[0] <= taken[-1] < now_us() + MINUTE_US, (began, taken[0]))

    @row()
    def test_up_to_a_thousand_callers_share_a_request_that_was_not_sent_yet(self):
        relay = Relay(self, self.node)
        gate = relay.after = Gate()
        timestamps = self.client(relay).timestamps()
        first = timestamps.begin("next")
        gate.wait()
        between = self.client().timestamps().next()
        calls = [timestamps.begin("next", task=True) for _ in range(MAX_COUNT + 1)]
        self.driver.settle()
        gate.open()
        taken = [first.result(), between, *sorted(each.result() for each in calls)]
        self.assertEqual(sorted(set(taken)), taken)
        self.assertEqual([1, 1, MAX_COUNT],
                         sorted(int(parameters_of(each)["count"]) for each in relay.requests))
        self.assertEqual({None}, {each.headers["Idempotency-Key"] for each in relay.requests})

    @row()
    def test_each_request_names_the_largest_timestamp_that_was_given_or_taken(self):
        future = now_us() + 60 * MINUTE_US
        with self.fails("sequence-behind", 409, False, says=f"clocks.*Your highest is {future}"):
            self.client().timestamps(highest=future).next()
        server = self.serve(ids(7, 2), refusal(409, "sequence-behind"), ids(8), ids(20))
        timestamps = self.client(server).timestamps(highest=5)
        self.assertEqual((7, 8), timestamps.range(2))
        for reason in ("Your highest is 8", "the cluster is behind"):
            with self.fails("sequence-behind", 409, False, says=reason):
                timestamps.next()
        self.assertEqual(20, timestamps.next())
        self.assertEqual(["/timestamp?count=2&highest=5", *["/timestamp?count=1&highest=8"] * 3],
                         [each.target for each in server.requests])

    @row()
    def test_timestamps_stay_in_order_after_a_lost_reply_and_a_killed_leader(self):
        cluster = self.new_cluster(3)
        leader = cluster.leader()
        relay = Relay(self, leader)
        relay.script = [lambda request: relay.forward(request)[:0], relay.forward]
        timestamps = self.client(relay).timestamps()
        before = timestamps.next()
        self.assertEqual(2, len(relay.answered))
        gate = relay.before = Gate()
        timestamps = self.client(relay, *cluster.followers()).timestamps()
        calls = [timestamps.begin("next", times=10) for _ in range(8)]
        gate.wait()
        leader.kill()
        gate.open()
        lists = [[before, *each.result()] for each in calls]
        self.assertEqual([*map(sorted, lists)], lists)
        self.assertEqual(81, len(set().union(*lists)))

    @row()
    def test_wrong_arguments_and_an_old_node_get_clear_errors(self):
        old = self.new_cluster().add(1)
        old.program = releases.last_program()
        client = self.client(old.start())
        with self.fails("invalid", says="highest"):
            client.timestamps(highest=-1).next()
        for count in (-1, MAX_COUNT + 1):
            with self.fails("invalid", says=f"count.* {MAX_COUNT}\\b"):
                client.timestamps().range(count)
        with self.fails("no-route", 404, False, says="timestamps need ticketd 3.0: upgrade"):
            client.timestamps().next()


if __name__ == "__main__":
    main()
