#!/usr/bin/python3
# ctest: slow
"""The table of behavior: locks at slow, silent or broken nodes. See support/behavior.py."""

import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from support.behavior import Rows, issued, parameters_of, refusal, row
from support.figures import report
from support.harness import main, wait_until
from support.pace import assert_holds
from support.scripted_server import SILENCE, response

RENEWAL_SLOTS = 256
NUMBER = 2**62 + 1
HELD = refusal(409, "lock-held", True, keeps_place=True)
BUSY = refusal(503, "busy", True)
FULL = refusal(503, "lock-queue-full", True)
NOT_HOLDER = refusal(409, "not-lock-holder")
FREE = response(200, '{"held":false}')


def granted(request):
    return response(200, json.dumps({"name": "a", "held": True, "number": str(NUMBER),
                                     "owner": parameters_of(request)["owner"]}))


def granted_after(seconds):
    return lambda request: time.sleep(seconds) or granted(request)


def sent(server, method):
    return [each for each in server.requests if each.method == method]


class ReplyRows(Rows):
    def node_with(self, takes=(granted,), renewals=(granted,), releases=(FREE,)):
        """Returns a server that has a script for each method."""
        scripts = {"POST": [*takes], "PUT": [*renewals], "DELETE": [*releases]}

        def answer(request):
            script = scripts[request.method]
            step = script.pop(0) if len(script) > 1 else script[0]
            return step(request) if callable(step) else step
        return self.serve(answer)

    def side_by_side(self, step, *cases):
        self.driver.ping()  # starts it
        with ThreadPoolExecutor(len(cases)) as pool:
            list(pool.map(lambda arguments: step(*arguments), cases))


class Holders(ReplyRows):
    @row()
    def test_a_holder_without_answers_is_told_before_its_lock_expires(self):
        def lose(renewals, asks):
            server = self.node_with([granted_after(1)], [granted_after(1)] * renewals + [SILENCE])
            lock = self.client(server).lock("a", ttl=9)
            wait_until(lambda: len(sent(server, "PUT")) >= renewals, "the renewal")
            answered = sent(server, "POST") + sent(server, "PUT")[:renewals]
            arrival = max(each.time for each in answered)
            if asks:
                # The 6 s that the holder trusts its lock begin with the request, not with the
                # reply. So they are over, however late the question arrives.
                wait_until(lambda: time.monotonic() > arrival + 6, "two thirds of the time to live")
                self.assertFalse(lock.held())
            lock.lost()
            seconds = time.monotonic() - arrival
            self.assertGreaterEqual(seconds, 4.1)
            report("a library's notice that a lock of 9 s is lost, s", seconds)
            self.assertEqual({(str(NUMBER), "9000")}, {
                (it["number"], it["ttl_ms"]) for it in map(parameters_of, sent(server, "PUT"))})
        self.side_by_side(lose, (0, False), (0, True), (1, False), (1, True))

    @row()
    def test_a_holder_passes_over_two_silent_nodes_and_a_renewal_may_be_as_slow_as_the_take(self):
        def hold(ttl, takes, renewals, count):
            server = self.node_with(takes, renewals)
            lock = self.client(server).lock("a", ttl=ttl)
            wait_until(lambda: len(sent(server, "PUT")) >= count or not lock.held(), "the renewals")
            self.assertTrue(lock.held())
        self.side_by_side(hold, (15, [granted], [granted, SILENCE, SILENCE, granted], 5),
                          (9, [granted_after(1.6)], [granted_after(1.6)], 4))

    @row()
    def test_a_refused_renewal_is_a_loss_at_once_but_a_failed_one_is_repeated(self):
        server = self.node_with(renewals=[BUSY, response(200, "{}"), NOT_HOLDER, granted])
        lock = self.client(server).lock("a", ttl=10)
        lock.lost()
        self.driver.says("lost the lock .a.: .*(not-lock-holder|the reason)")
        self.assertEqual((False, 4), (lock.held(), len(server.requests)))

    @row()
    def test_a_release_is_repeated_and_its_failure_is_only_a_warning(self):
        server = self.node_with(releases=[BUSY, response(200, "{}"), refusal(403, "forbidden")])
        self.client(server).lock("a", ttl=600).release()
        self.driver.says("was not released, and will expire")
        self.assertEqual([str(NUMBER)] * 3,
                         [parameters_of(each)["number"] for each in sent(server, "DELETE")])


class Takes(ReplyRows):
    @row()
    def test_a_try_passes_over_a_silent_node(self):
        def take(*servers):
            client = self.client(*servers, timeout=3)
            self.assertEqual(NUMBER, client.lock("a", ttl=10, wait=0).number)
        self.side_by_side(take, (self.node_with([SILENCE]), self.node_with()),
                          (self.node_with([SILENCE, granted]),))  # a proxy for several nodes

    @row()
    def test_a_grant_counts_only_after_a_renewal_if_the_time_to_live_is_long(self):
        server = self.node_with(renewals=[NOT_HOLDER, granted])
        self.assertEqual(NUMBER, self.client(server).lock("a", ttl=600).number)
        # Only a renewal may ask for long, because a delayed take gets the lock for nobody.
        self.assertEqual(2 * [("POST", "10000"), ("PUT", "600000")],
                         [(it.method, parameters_of(it)["ttl_ms"]) for it in server.requests])

    @row()
    def test_a_late_grant_counts_only_after_a_renewal(self):
        server = self.node_with([granted_after(2.1), granted], [granted, SILENCE])
        self.assertTrue(self.client(server).lock("a", ttl=6).held())
        self.assertEqual(["POST", "PUT"], [each.method for each in server.requests[:2]])
        server = self.node_with([granted_after(1.1), refusal(403, "forbidden")], [NOT_HOLDER])
        with self.fails("forbidden"):
            self.client(server).lock("a", ttl=3)

    @row()
    def test_three_late_or_refused_renewals_end_the_wait_and_the_lock_is_given_back(self):
        for ttl, step in ((1, granted_after(0.4)), (600, NOT_HOLDER)):
            server = self.node_with([granted_after(0.4)], [step])
            with self.fails("unavailable", says="too slow"):
                self.client(server).lock("a", ttl=ttl)
            self.assertEqual((3, "DELETE"), (len(sent(server, "PUT")), server.requests[-1].method))

    @row()
    def test_a_waiter_goes_on_if_the_renewal_of_its_grant_meets_an_outage(self):
        server = self.node_with(renewals=[BUSY] * 4 + [granted])
        self.assertEqual(NUMBER, self.client(server, retry=0).lock("a", ttl=600).number)
        self.driver.says("still waiting for the lock")

    @row()
    def test_a_waiter_passes_over_nodes_that_fail_at_once_and_counts_its_polls(self):
        wrong = (refusal(401, "wrong-token"), BUSY, "", response(200, '{"held":true,"owner":"x"}'))
        servers = [self.node_with([step]) for step in (*wrong, granted)]
        self.assertEqual(NUMBER, self.client(*servers).lock("a", ttl=600).number)
        polls = [sent(server, "POST")[0] for server in servers]
        self.assertEqual([*"12345"], [parameters_of(each)["poll"] for each in polls])
        for earlier, later in zip(polls, polls[1:]):
            self.assertLess(later.time - earlier.time, 2.5)  # the next poll is due after 3 s
        self.assertEqual([], self.driver.log.lines)

    @row()
    def test_a_waiter_polls_every_three_seconds_whatever_its_timeout_and_the_answers(self):
        def wait(step):
            servers = [self.node_with([each]) for each in (step, step, granted)]
            self.assertEqual(NUMBER, self.client(*servers, timeout=600).lock("a", ttl=600).number)
            first, second, third = (sent(server, "POST")[0].time for server in servers)
            self.assertEqual([1, 1], [len(sent(server, "POST")) for server in servers[:2]])
            self.assertTrue(first + 1 < second < third - 1 < first + 10, (first, second, third))
        self.side_by_side(wait, (SILENCE,), (HELD,))

    @row()
    def test_the_polls_of_a_waiter_do_not_move_other_calls_away_from_the_first_node(self):
        near = self.serve(lambda it: issued(it) if "/series/" in it.target else HELD)
        far = self.node_with([HELD], [issued])
        client = self.client(near, self.serve(""), far)
        client.begin("lock", "a", ttl=600)
        wait_until(lambda: far.requests, "a poll at the third node")
        self.driver.settle()
        self.assertEqual("7", client.series("s").take("a"))
        self.assertEqual([], sent(far, "PUT"))

    @row()
    def test_a_grant_at_a_later_node_is_renewed_there_and_moves_no_other_call(self):
        near = self.serve(lambda it: issued(it) if "/series/" in it.target else HELD)
        client = self.client(near, far := self.node_with())
        client.lock("a", ttl=600)
        self.assertEqual("7", client.series("s").take("a"))
        self.assertEqual([["/series"], ["/lock/a"]],
                         [[it.target[:7] for it in sent(server, "PUT")] for server in (near, far)])

    @row()
    def test_hundreds_of_holders_renew_over_a_limited_number_of_connections(self):
        def renew(request):
            if (owner := parameters_of(request)["owner"]) not in confirmed:
                confirmed.add(owner)
                return granted(request)
            renewing.append(owner)
            # No renewal is due before 10 s, so none can time out and free its slot before 20 s.
            if request.time < began + 20:
                early.add(owner)
            may_answer.wait()
            return granted(request)
        confirmed, renewing, early, may_answer = set(), [], set(), threading.Event()
        self.addCleanup(may_answer.set)
        client = self.client(self.node_with(renewals=[renew]))
        began = time.monotonic()
        locks = [client.lock("a", ttl=600) for _ in range(RENEWAL_SLOTS + 20)]
        wait_until(lambda: len(renewing) >= RENEWAL_SLOTS, "the first renewals", 60)
        assert_holds(lambda: len(early) <= RENEWAL_SLOTS, "the limit", 2)
        may_answer.set()
        wait_until(lambda: len(set(renewing)) == len(locks), "all renewals", 60)

    @row()
    def test_a_waiter_pauses_once_all_nodes_have_failed(self):
        server = self.node_with([*[BUSY] * 9, granted])
        self.client(server).lock("a", ttl=600)
        polls = sent(server, "POST")
        self.assertGreater(polls[-1].time - polls[0].time, 0.35)

    @row()
    def test_waiters_beyond_a_full_queue_try_again_ten_times_a_second_together(self):
        def answer(request):
            return granted(request) if has_room.is_set() else FULL

        def retries():
            return [it.time for it in sent(server, "POST") if parameters_of(it)["poll"] != "1"]
        has_room, server = threading.Event(), self.node_with([answer])
        client, began = self.client(server, server, server), time.monotonic()
        waiters = [client.begin("lock", "a", ttl=600) for _ in range(40)]
        wait_until(lambda: len(retries()) >= 20, "twenty further polls")
        self.assertGreater(sorted(retries())[19], began + 3 + 19 * 0.09)
        has_room.set()
        self.assertEqual({NUMBER}, {each.result().number for each in waiters})

    @row()
    def test_a_poll_that_is_answered_after_the_release_does_not_shorten_a_hold(self):
        is_released = threading.Event()
        self.addCleanup(is_released.set)
        late = self.node_with([lambda request: is_released.wait() and granted(request)])
        other = self.node_with()
        self.client(late, other).lock("a", ttl=10, hold=600).release()
        is_released.set()
        assert_holds(lambda: not sent(late, "DELETE") + sent(other, "DELETE"), "no release", 1)

    @row()
    def test_a_final_refusal_of_the_cluster_or_of_all_nodes_ends_the_wait(self):
        forbidden = refusal(403, "forbidden")
        with self.fails("forbidden", 403, False):
            self.client(*(self.node_with([forbidden]) for _ in range(3))).lock("a", ttl=600)
        with self.fails("invalid-request", 400, False):
            self.client(self.node_with([refusal(400, "invalid-request")]),
                        self.node_with()).lock("a", ttl=600)
        client = self.client(self.node_with([forbidden]), self.node_with([BUSY, BUSY, granted]))
        self.assertEqual(NUMBER, client.lock("a", ttl=600).number)

    @row()
    def test_a_canceled_waiter_does_not_wait_until_each_silent_node_was_asked(self):
        server = self.node_with([SILENCE], releases=[SILENCE, SILENCE, FREE])
        client = self.client(server, server, server, timeout=2)
        waiter = client.begin("lock", "a", ttl=10, task=True)
        wait_until(lambda: server.requests, "the poll")
        self.assertEqual("canceled", waiter.cancel().outcome())
        self.assertLess(len(sent(server, "DELETE")), 3)
        wait_until(lambda: len(sent(server, "DELETE")) >= 3, "the other attempts to leave")


if __name__ == "__main__":
    main()
