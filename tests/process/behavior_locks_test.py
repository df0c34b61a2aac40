#!/usr/bin/python3
# ctest: slow
"""The table of behavior: locks on real nodes. See support/behavior.py."""

import functools
import itertools
import re
import signal
import time
from concurrent.futures import ThreadPoolExecutor

from support.behavior import NAME, NEWEST, parameters_of, row
from support.certificates import Authority
from support.harness import main, seeded_random, wait_until
from support.lock_rows import LockRows
from support.name_server import HOST, NameServer
from support.pace import assert_holds
from support.relay import Gate, Relay
from support.scripted_server import SILENCE
from support.tiers import tier

# A waiter sends a poll this often, and each keeps its place for PLACE_SECONDS.
POLL_SECONDS, PLACE_SECONDS = 3, 12


class Turns(LockRows):
    @row()
    def test_a_lock_has_its_number_and_a_release_signals_the_loss_before_it_frees_it_once(self):
        lock = self.client(self.relay).lock(NAME, ttl=600)
        lost, shown = lock.begin("lost"), self.shown()
        self.assertEqual((lock.number, True), (int(shown["number"]), lock.held()))
        self.assertGreater(shown["expires_in_ms"], 500_000)
        self.assertFalse(lost.fields.done())
        gate = self.relay.before = Gate("DELETE")
        released = lock.begin("release")
        gate.wait()
        lost.result()
        self.assertFalse(lock.held())
        gate.open()
        released.result()
        self.assertFalse(self.shown()["held"])
        lock.release()
        self.assertEqual((1, []), (self.methods().count("DELETE"), self.driver.log.lines))

    @row()
    def test_a_try_takes_a_free_lock_and_costs_one_request_at_a_held_one(self):
        client = self.client(self.relay)
        lock = client.lock(NAME, ttl=600, wait=0)
        self.assertGreater(self.shown()["expires_in_ms"], 500_000)
        self.relay.requests.clear()
        with self.fails("lock-held"):  # also for the same client
            client.lock(NAME, ttl=600, wait=0)
        self.driver.settle()
        self.assertEqual((["POST"], True), (self.methods(), lock.held()))
        self.assertNotIn("wait_ms", parameters_of(self.relay.requests[0]))

    @row()
    def test_waiters_get_the_lock_in_the_order_in_which_they_asked(self):
        client, release, waiters = self.client(), self.occupy(), []
        for length in range(1, 6):
            waiters.append(client.begin("lock", NAME, ttl=600))
            self.wait_for_queue(length)
        for waiter in waiters:
            release()
            self.assertEqual(int(self.shown()["number"]), waiter.result().number)
            release = waiter.result().release

    @row()
    def test_a_contended_turn_costs_three_requests_or_two_with_a_short_time_to_live(self):
        client = self.client(self.relay)
        for ttl, renewals in ((600, 1), (10, 0)):
            release, began = self.occupy(), time.monotonic()
            waiter = client.begin("lock", NAME, ttl=ttl)
            self.wait_for_queue(1)
            release()
            waiter.result().release()
            # A slow machine may need a further poll or renewal, but none in the first 1.6 s.
            further = (time.monotonic() - began) // 1.6 * 2
            self.assertLessEqual(len(self.methods()), 2 + renewals + further, self.methods())
            self.assertEqual("POST", self.methods()[0])
            self.assertLessEqual({"wait_ms": "12000", "poll": "1", "ttl_ms": "10000"}.items(),
                                 parameters_of(self.relay.requests[0]).items())
            self.assert_given_back()
            self.relay.requests.clear()

    @row()
    def test_hundreds_of_waiters_that_begin_together_each_get_one_turn(self):
        client, release = self.client(), self.occupy()
        waiting = {client.begin("lock", NAME, ttl=600) for _ in range(150)}
        self.wait_for_queue(len(waiting))
        release()
        while waiting:
            holder, = wait_until(lambda: [it for it in waiting if it.fields.done()], "a holder")
            waiting.remove(holder)
            self.assertEqual(int(self.shown()["number"]), holder.result().number)
            holder.result().release()
        self.assert_given_back()

    @row()
    def test_wrong_arguments_are_refused_at_once(self):
        client = self.client(server := self.serve(SILENCE))
        for wrong in ({"name": ""}, {"ttl": 0}, {"ttl": 0.5}, {"ttl": 3_000_000}, {"hold": -1},
                      {"hold": 3_000_000}):
            with self.noting(wrong), self.fails("invalid"):
                client.lock(**{"name": "a", "ttl": 10, **wrong})
        self.assertEqual(0, server.connections)
        with self.fails("invalid-request", 400, False):
            self.client().lock("x" * 256, ttl=10)


class GivingUp(LockRows):
    @row()
    def test_a_waiter_whose_time_is_over_leaves_the_queue(self):
        client = self.client()
        self.occupy()
        for seconds in (0, 0.5, POLL_SECONDS + 0.5):
            began = time.monotonic()
            with self.fails("lock-held"):
                client.lock(NAME, ttl=10, wait=seconds)
            self.assertGreater(time.monotonic() - began, seconds)
            self.wait_for_queue(0)

    @row()
    def test_a_waiter_that_is_canceled_has_left_the_queue_when_its_call_ends(self):
        self.occupy()
        waiter = self.client().begin("lock", NAME, ttl=600, task=True)
        self.wait_for_queue(1)
        self.assertEqual(("canceled", 0), (waiter.cancel().outcome(), self.shown()["waiting"]))

    @row()
    def test_a_caller_that_is_canceled_at_any_moment_leaves_nothing_behind(self):
        for index, (method, hook, how) in enumerate(itertools.product(
                ("POST", "PUT"), ("before", "after"), ("try", "free", "held"))):
            relay, name = Relay(self, self.node), f"lock {index}"
            setattr(relay, hook, gate := Gate(method))
            release = self.occupy(name) if how == "held" else None
            call = self.client(relay).begin("lock", name, ttl=600, task=True,
                                            **({"wait": 0} if how == "try" else {}))
            is_delayed_poll = (method, hook, how) == ("POST", "before", "held")
            with self.noting(f"{how}, {hook} the {method}"):
                if release and not is_delayed_poll:
                    self.wait_for_queue(1, name)
                    release()
                gate.wait()
                self.assertEqual("canceled", call.cancel().outcome())
                gate.open()
                if is_delayed_poll:  # the DELETE has overtaken it
                    self.wait_for_queue(1, name)
                    release()
                wait_until(lambda it=relay: len(it.answered) == len(it.requests), "all answers")
                self.assert_given_back(name)

    @row()
    def test_a_poll_that_arrives_after_its_waiter_has_left_keeps_no_place(self):
        self.occupy()
        gate = self.relay.before = Gate()
        waiter = self.client(self.relay).begin("lock", NAME, ttl=600, task=True)
        gate.wait()
        self.assertEqual("canceled", waiter.cancel().outcome())
        gate.open()
        self.wait_for_queue(1)
        wait_until(lambda: [it.method for it in self.relay.answered][-2:] == ["POST", "DELETE"],
                   "a DELETE after the answer to the poll")
        self.wait_for_queue(0)

    @row()
    def test_callers_with_short_deadlines_do_not_block_the_lock(self):
        def contend(waits):
            for wait in waits:
                lock = client.begin("lock", NAME, ttl=600, wait=wait).outcome()
                if lock != "lock-held":
                    lock.release()
        client, random = self.client(), seeded_random()
        with ThreadPoolExecutor(8) as pool:
            list(pool.map(contend, [[random.randint(1, 30) / 1000 for _ in range(25)]
                                    for _ in range(8)]))
        client.lock(NAME, ttl=600).release()
        self.assert_given_back()

    @row()
    def test_a_waiter_that_was_killed_after_several_polls_is_passed_over(self):
        release = self.occupy()
        self.client(self.node, self.node, self.node).begin("lock", NAME, ttl=600)
        self.wait_for_queue(1)
        assert_holds(lambda: self.shown()["waiting"] == 1, "the place", 2.5 * POLL_SECONDS)
        self.driver.process.kill()
        self.driver.process.wait()
        release()
        self.assert_given_back()


class Outages(LockRows):
    def take_turns_beside(self, cluster, frozen):
        """Freezes these nodes just after a waiter has joined the queue at the leader."""
        nodes = [cluster.leader(), *cluster.followers()]
        healthy = nodes[-1]
        holder = self.client(*nodes, timeout=3).lock(NAME, ttl=20)
        waiter = self.client(*nodes, timeout=3).begin("lock", NAME, ttl=600)
        self.wait_for_queue(1, node=healthy)
        last = self.enterContext(ThreadPoolExecutor()).submit(
            self.ask, "POST", "lock", NAME, "?owner=last&wait_ms=60000", healthy)
        self.wait_for_queue(2, node=healthy)
        for node in frozen:
            node.pause()
            self.addCleanup(node.resume)
        assert_holds(lambda: holder.held() and not waiter.fields.done(), "the same holder",
                     PLACE_SECONDS + 4)
        holder.release()
        self.assertIsNone(self.driver.log.find("lost|still waiting"))
        lock = waiter.result(30)
        self.assertGreater(self.shown(node=healthy)["expires_in_ms"], 500_000)
        lock.release()
        self.assertGreater(int(last.result()["number"]), lock.number)

    @row()
    def test_a_waiter_keeps_its_place_and_the_holder_its_lock_while_their_node_is_frozen(self):
        cluster = self.new_cluster(3)
        self.take_turns_beside(cluster, [cluster.leader()])

    @tier("long")
    @row()
    def test_a_waiter_keeps_its_place_if_its_next_two_nodes_freeze(self):
        cluster = self.new_cluster(5)
        self.take_turns_beside(cluster, cluster.followers()[:2])

    @row()
    def test_a_waiter_warns_of_an_outage_once_in_ten_seconds_and_waits_through_it(self):
        release, began = self.occupy(), time.monotonic()
        waiter = self.client(retry=0).begin("lock", NAME, ttl=600)
        self.wait_for_queue(1)
        self.node.kill()
        self.driver.says("still waiting for the lock .a b/c")
        assert_holds(lambda: sum("still waiting" in line for line in self.driver.log.lines)
                     <= 1 + (time.monotonic() - began) // 10, "few warnings", 1)
        self.node.rejoin().wait_line("leader in term")
        release()
        self.assertEqual(waiter.result().number, int(self.shown()["number"]))

    @row()
    def test_a_watch_reports_each_holder_once_through_a_frozen_node_and_an_outage(self):
        cluster = self.new_cluster(3)
        frozen, *others = cluster.leader(), *cluster.followers()
        self.client(frozen, *others, timeout=1, retry=1).begin("watch", NAME)
        client, expected = self.client(*others), ["free"]

        def assert_reported(line):
            expected.append(line)
            wait_until(lambda: expected == re.findall("(?m)^(?:free|holder.*)$",
                                                      "\n".join(self.driver.log.lines)), expected)
        self.driver.says("^free")
        frozen.pause()
        lock = client.lock(NAME, ttl=600, text="é &")
        assert_reported(f"holder {lock.number} é &")
        cluster.kill()
        self.driver.says("cannot see who holds")
        for node in others:
            node.rejoin()
        lock.release()
        assert_reported("free")

    @row(also=NEWEST)
    def test_a_holder_and_a_standby_with_tls_go_on_while_name_lookups_fail_or_hang(self):
        names, authority = NameServer(self), Authority(self.new_cluster().directory, "ours")
        relay = Relay(self, self.node, authority.server_context(f"subjectAltName=DNS:{HOST}"))
        client = functools.partial(self.client, f"https://{HOST}:{relay.server_port}",
                                   ca=authority.file)
        holder = client().lock(NAME, ttl=12)
        standby = client().begin("lock", NAME, ttl=600)

        def wait_for_answers(*methods):
            """Counts only the requests that are sent from now on."""
            now = time.monotonic()
            wait_until(lambda: {it.method for it in relay.answered if it.time > now} >= {*methods},
                       f"answers to {methods}", 40)
        wait_for_answers("POST")
        names.fail()
        wait_until(lambda: client(retry=0).series("s").begin("create").outcome() == "unavailable",
                   "a failed lookup")
        wait_for_answers("POST", "PUT")
        names.fall_silent()
        wait_for_answers("POST", "PUT")
        self.assertTrue(holder.held())
        names.answer("127.0.0.1")  # a release beside a renewal needs a new connection
        holder.release()
        self.assertEqual(standby.result(30).number, int(self.shown()["number"]))

    @row()
    def test_a_holder_that_is_cut_off_is_told_before_its_lock_expires(self):
        lock = self.client(self.relay).lock(NAME, ttl=12)
        self.relay.script = [SILENCE]
        lock.lost()
        self.assertEqual(lock.number, int(self.shown()["number"]))
        self.relay.script = [self.relay.forward]
        self.driver.says("lost the lock .a b/c")
        self.assertFalse(lock.held())

    @tier("long")
    @row()
    def test_the_first_check_after_a_freeze_tells_of_the_loss(self):
        client = self.client()
        for _ in range(6):  # in some rounds, the renewing thread wakes up first
            lock = client.lock(NAME, ttl=3)
            self.driver.log.lines.clear()
            last_held = lock.begin("spin")
            self.driver.says("spinning")
            self.driver.process.send_signal(signal.SIGSTOP)
            number = self.ask("POST", "lock", NAME, "?owner=next&wait_ms=60000")["number"]
            taken = time.time()
            self.driver.process.send_signal(signal.SIGCONT)
            self.assertLess(last_held.result(), taken)
            lock.release()
            self.assertEqual("next", self.shown()["owner"])
            self.ask("DELETE", "lock", NAME, f"?owner=next&number={number}")


if __name__ == "__main__":
    main()
