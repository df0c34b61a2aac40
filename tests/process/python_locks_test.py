#!/usr/bin/python3
"""What only the Python library does with locks, and with the slots that limit its requests."""

import asyncio
import contextlib
import gc
import itertools
import json
import os
import signal
import socket
import sys
import threading
import time
import weakref
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support.harness import ProcessTest, main, wait_until
from support.http_client import curl
from support.libraries import in_fork, python_library
from support.scripted_server import SILENCE, ScriptedServer, response

ticketd = python_library()
errors = ticketd.errors
SLOTS = 64


class Locks(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster(1)[1]
        self.client = self.enterContext(ticketd.Client(self.node.url, timeout=60))

    def waiting(self):
        shown = curl("-H", "Accept: application/json", self.node.url + "lock/a")
        return json.loads(shown.body)["waiting"]

    def test_an_exception_sets_lost_and_then_releases_the_lock(self):
        ask, was_lost = self.client.cluster.ask, []

        def recorded(*arguments, **limits):
            was_lost.append(lock.lost.is_set())
            return ask(*arguments, **limits)
        with self.assertRaises(KeyError), self.client.lock(name="a/b", ttl=600, text="é &") as lock:
            holder = self.client.holder(name="a/b")
            self.assertEqual((lock.number, "é &"), (holder.number, holder.text))
            self.assertFalse(lock.lost or lock.lost.wait(0.01))
            self.client.cluster.ask = recorded
            raise KeyError
        lock.release()
        self.assertEqual([True], was_lost)
        self.assertIsNone(self.client.holder("a/b"))

    def test_a_lock_object_serves_one_turn_in_one_process(self):
        lock = self.client.lock("a")
        in_fork(lambda: self.assertRaises(RuntimeError, lock.acquire))
        with lock:
            self.assertRaises(RuntimeError, lock.acquire)
            self.assertEqual(lock.number, self.client.holder("a").number)
        self.assertRaises(RuntimeError, lock.acquire)

    def test_a_fork_neither_holds_nor_releases_the_lock(self):
        with self.client.lock("a") as lock:
            self.assertEqual([True, None], in_fork(lambda: [lock.lost.wait(), lock.release()]))
            in_fork(lambda: self.assertRaises(errors.LockHeld,
                                              self.client.lock("a", wait=0).acquire))
            self.assertEqual(lock.number, self.client.holder("a").number)
            self.assertFalse(lock.lost)

    def test_the_clock_decides_a_loss_and_a_late_renewal_does_not_undo_it(self):
        with self.client.lock("a", ttl=600) as lock, self.assertLogs("ticketd") as logged:
            with mock.patch("time.monotonic", return_value=time.monotonic() + 400):
                lock.lost.postpone(time.monotonic() + 400)
            self.assertTrue(lock.lost)
            wait_until(lambda: logged.output, "the warning")

    def test_a_signal_handler_that_closes_the_client_wakes_the_holder_before_a_renewal(self):
        def wait_for_signal():
            signal.signal(signal.SIGTERM, lambda *_: self.client.close())
            with self.client.lock("a", ttl=60_000) as lock:
                threading.Timer(0.1, os.kill, (os.getpid(), signal.SIGTERM)).start()
                return lock.lost.wait()
        with mock.patch("ticketd.lock_owner.MAX_RENEWAL_SECONDS", 10_000):
            self.assertTrue(in_fork(wait_for_signal))
        self.assertIsNone(self.client.holder("a"))

    def test_closing_wakes_a_waiter_before_its_next_poll(self):
        def watched(inbox, *seconds):
            # After the short wait that follows a poll, the waiter notices a closing by itself.
            if threading.current_thread().name.startswith("waiter") and seconds[0] > 1:
                is_blocked.set()
            return get(inbox, *seconds)
        get, is_blocked = ticketd.threads.Inbox.get, threading.Event()
        silent = ScriptedServer(self, [lambda _: is_over.wait() and ""])
        client, is_over = ticketd.Client(silent.url, timeout=1), threading.Event()
        with (mock.patch.multiple("ticketd.lock_owner", POLL_SECONDS=10_000, PLACE_SECONDS=10_000),
              mock.patch.object(ticketd.threads.Inbox, "get", watched),
              ThreadPoolExecutor(thread_name_prefix="waiter") as pool):
            waiter = pool.submit(client.lock("a", wait=60).acquire)
            self.addCleanup(is_over.set)
            wait_until(lambda: silent.requests, "a poll")
            self.assertTrue(is_blocked.wait(60))
            client.close()
            self.assertRaises(errors.Closed, waiter.result, 30)

    def test_a_client_forgets_a_released_lock(self):
        with self.client.lock("a") as lock:
            lost = weakref.ref(lock.lost)
        del lock
        wait_until(lambda: gc.collect() >= 0 and lost() is None, "the collection of the lock")

    def test_a_release_by_another_thread_ends_the_wait(self):
        with self.client.lock("a"), ThreadPoolExecutor() as pool:
            second = self.client.lock("a")
            acquired = pool.submit(second.acquire)
            wait_until(self.waiting, "the waiter")
            second.release()
            self.assertRaisesRegex(errors.Error, "released before", acquired.result)
        wait_until(lambda: not self.client.holder("a"), "a free lock", 5)

    def interrupt_a_take(self, wait):
        """Lets the take arrive after its caller has given up, and waits for the next release."""
        def overtaken(index, request, timeout):
            if request.method == "POST":
                begun.set()
                gave_up.wait()
            reply = ask_node(index, request, 60 if request.wait else timeout)
            if request.method == "DELETE" and gave_up.is_set():
                undone.set()
            return reply

        def interrupted(inbox, *seconds):
            if threading.current_thread() is threading.main_thread() and interrupts:
                self.assertTrue(begun.wait(60))
                raise interrupts.pop()
            return get(inbox, *seconds)
        ask_node, get = self.client.cluster.ask_node, ticketd.threads.Inbox.get
        begun, gave_up, undone = (threading.Event() for _ in range(3))
        interrupts = [KeyboardInterrupt]
        self.addCleanup(gave_up.set)
        with (mock.patch.object(self.client.cluster, "ask_node", overtaken),
              mock.patch.object(ticketd.threads.Inbox, "get", interrupted)):
            self.assertRaises(KeyboardInterrupt, self.client.lock("a", wait=wait).acquire)
            gave_up.set()
            self.assertTrue(undone.wait(60))

    def test_an_interrupted_take_that_arrives_late_gives_the_lock_back(self):
        for wait in (None, 0):
            self.interrupt_a_take(wait)
            self.assertIsNone(self.client.holder("a"))

    def test_an_interrupted_poll_that_arrives_late_leaves_no_place_in_the_queue(self):
        with self.client.lock("a", ttl=600), mock.patch("ticketd.lock_owner.PLACE_SECONDS", 2):
            self.interrupt_a_take(None)
            self.assertEqual(0, self.waiting())

    def test_a_bug_in_the_thread_of_a_take_reaches_the_caller(self):
        def broken(index, request, timeout):
            if request.method == "POST":
                raise ZeroDivisionError
            return ask_node(index, request, timeout)
        ask_node, self.client.cluster.ask_node = self.client.cluster.ask_node, broken
        for wait in (None, 0):
            self.assertRaises(ZeroDivisionError, self.client.lock("a", wait=wait).acquire)

    def test_a_failed_name_lookup_closes_no_other_connection(self):
        def fail(*_):
            first.release()
            reply.result()  # its connection is idle now
            raise socket.gaierror
        client = self.enterContext(ticketd.Client(self.node.url, timeout=60, retry_seconds=0))
        ids = client.sequence("ids")
        with ThreadPoolExecutor() as pool, self.client.lock("a") as first:
            reply = pool.submit(client.lock("a").acquire)
            wait_until(self.waiting, "the waiter")
            with mock.patch("socket.getaddrinfo", fail):
                self.assertRaises(errors.Unavailable, ids.next)
                self.assertGreater(ids.next(), 0)
                reply.result().release()

    def test_more_tasks_than_threads_of_the_loop_take_turns_and_a_canceled_one_leaves(self):
        async def turn():
            async with self.client.lock("a") as lock:
                self.assertFalse(await lock.lost.wait_async(0.01))
            self.assertTrue(await lock.lost.wait_async())
            return lock.number

        async def run():
            asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
            async with self.client.lock("a"):
                canceled, *tasks = [asyncio.create_task(turn()) for _ in range(4)]
                await asyncio.to_thread(wait_until, lambda: self.waiting() == 4, "all waiters")
                canceled.cancel()
                await asyncio.to_thread(wait_until, lambda: self.waiting() == 3, "a free place")
            return await asyncio.gather(*tasks)
        self.assertEqual(3, len(set(asyncio.run(run()))))

    def test_a_cancellation_does_not_wait_until_each_silent_node_was_asked(self):
        def answer(request):
            if "ttl_ms" not in request.target:
                departures.append(request)
            return SILENCE if len(departures) < 3 else response(409, '{"name":"not-lock-holder"}')

        async def turn():
            async with ticketd.Client(3 * [f"http://{server.address}"], timeout=1).lock("a"):
                pass

        async def run():
            task = asyncio.create_task(turn())
            await asyncio.to_thread(wait_until, lambda: server.requests, "the take")
            task.cancel()
            await asyncio.wait([task])
        server, departures = ScriptedServer(self, [answer]), []
        asyncio.run(run())
        self.assertLess(len(departures), 3)
        wait_until(lambda: len(departures) >= 3, "the other attempts to leave")

    def test_wrong_arguments_are_refused_at_once(self):
        for wrong in ({"name": None}, {"ttl": 0.5}, {"ttl": 3e6}, {"ttl": float("nan")},
                      {"wait": -1}, {"wait": True}, {"text": b"address"}):
            self.assertRaises((TypeError, ValueError), self.client.lock, **{"name": "a", **wrong})
        self.assertRaises(errors.InvalidRequest, self.client.lock("a", text="x" * 256).acquire)
        self.assertRaises(errors.InvalidRequest, next, self.client.watch(name="x" * 256))


class Slots(ProcessTest):
    """Lookups of names that begin with "slow" stay under way until `proceed` is released."""

    def setUp(self):
        def ask_node(index, request, timeout):
            if request.target.startswith("/lock/slow"):
                self.begun.append(request.target)
                self.proceed.acquire()  # pylint: disable=consider-using-with
            return original(index, request, timeout)
        self.client = self.enterContext(ticketd.Client(self.new_cluster(1)[1].url, timeout=60))
        original, self.client.cluster.ask_node = self.client.cluster.ask_node, ask_node
        self.begun, self.proceed = [], threading.Semaphore(0)
        self.pool = self.enterContext(ThreadPoolExecutor(2 * SLOTS))
        self.addCleanup(self.proceed.release, 2 * SLOTS)
        for _ in range(SLOTS):
            self.pool.submit(self.client.holder, "slow")
        wait_until(lambda: len(self.begun) == SLOTS, "all slots")

    @contextlib.contextmanager
    def on_wait(self, function):
        """Calls the function when a caller has joined the queue."""
        def wait(slot):
            function()
            return original(slot)
        original = ticketd.slots.Slot.wait
        with mock.patch.object(ticketd.slots.Slot, "wait", wait):
            yield

    def test_the_child_of_a_fork_has_all_its_slots(self):
        self.assertEqual(1, in_fork(self.client.sequence("ids").next))

    def test_a_signal_handler_may_interrupt_the_slots_anywhere(self):
        """The handler sends a request, and then raises."""
        def interrupt(frame, _event, _argument):
            if not frame.f_code.co_filename.endswith("slots.py"):
                return None
            if next(steps) == chosen:
                client.holder("inner")
                raise KeyboardInterrupt
            return interrupt
        client = self.enterContext(ticketd.Client(self.new_cluster(1)[1].url))
        chosen, steps = -1, itertools.count()
        while next(steps) > chosen:  # until a call ends before the chosen step
            chosen, steps = chosen + 1, itertools.count()
            sys.settrace(interrupt)
            with contextlib.suppress(KeyboardInterrupt):
                client.holder("outer")
            sys.settrace(None)
            # pylint: disable-next=protected-access
            self.assertEqual(0, len(client.cluster._slots["calls"].claim()._queue.holders), chosen)
        self.assertGreater(chosen, 10)

    def test_callers_get_a_slot_in_order_and_an_interrupted_one_gets_none(self):
        with self.on_wait(mock.Mock(side_effect=KeyboardInterrupt)):
            self.assertRaises(KeyboardInterrupt, self.client.holder, "slow-interrupted")
        joined = threading.Semaphore(0)
        with self.on_wait(joined.release):
            for index in range(3):
                self.pool.submit(self.client.holder, f"slow{index}")
                self.assertTrue(joined.acquire(timeout=60))  # pylint: disable=consider-using-with
        for index in range(3):
            self.proceed.release()
            wait_until(lambda known=SLOTS + index: len(self.begun) > known, "the next caller")
            self.assertEqual([f"/lock/slow{index}?"], self.begun[SLOTS + index:])

    def test_a_try_that_was_given_up_in_the_queue_is_never_sent(self):
        lock = self.client.lock("slow-try", wait=0)
        joined = threading.Event()
        with self.on_wait(joined.set):
            tried = self.pool.submit(lock.acquire)
            self.assertTrue(joined.wait(60))
        with mock.patch("ticketd.lock_owner.Owner.leave"):
            lock.release()
        self.assertRaisesRegex(errors.Error, "released before", tried.result)
        self.pool.submit(self.client.holder, "slow-next")
        self.proceed.release()
        wait_until(lambda: len(self.begun) > SLOTS, "the next caller")
        self.assertEqual(["/lock/slow-next?"], self.begun[SLOTS:])

    def test_a_task_waits_for_a_slot_without_blocking_its_loop_or_a_lock(self):
        async def run():
            task = asyncio.create_task(self.client.sequence("ids").next_async())
            await asyncio.to_thread(joined.wait)
            async with self.client.lock("a", ttl=600):
                pass
            self.assertFalse(task.done())
            self.proceed.release()
            return await task
        joined = threading.Event()
        with self.on_wait(joined.set):
            self.assertEqual(1, asyncio.run(run()))


if __name__ == "__main__":
    main()
