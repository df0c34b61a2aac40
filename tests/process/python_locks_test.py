#!/usr/bin/python3
"""What only the locks of the Python library do. library_locks_test.py tests both libraries."""

import asyncio
import json
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support.harness import ProcessTest, main, wait_until
from support.http_client import curl
from support.libraries import in_fork, python_library
from support.scripted_server import SILENCE, ScriptedServer, response

ticketd = python_library()
errors = ticketd.errors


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

    def test_a_release_by_another_thread_ends_the_wait(self):
        with self.client.lock("a"), ThreadPoolExecutor() as pool:
            second = self.client.lock("a")
            acquired = pool.submit(second.acquire)
            wait_until(self.waiting, "the waiter")
            second.release()
            self.assertRaisesRegex(errors.Error, "released before", acquired.result)
        wait_until(lambda: not self.client.holder("a"), "a free lock", 5)

    def test_a_poll_that_was_overtaken_by_the_release_leaves_no_place_in_the_queue(self):
        def overtaken(index, request, timeout):
            if request.wait:
                lock.release()
                gave_up.wait()
                polls.append(threading.current_thread())
            return ask_node(index, request, 60 if request.wait else timeout)
        self.enterContext(self.client.lock("a", ttl=600))
        lock, ask_node, polls = self.client.lock("a"), self.client.cluster.ask_node, []
        gave_up = threading.Event()
        self.addCleanup(gave_up.set)
        self.client.cluster.ask_node = overtaken
        with mock.patch("ticketd.locks.PLACE_SECONDS", 2):
            self.assertRaises(errors.Error, lock.acquire)
            gave_up.set()
            wait_until(lambda: polls, "the poll")
        polls[0].join()
        self.assertEqual(0, self.waiting())

    def test_an_interrupted_take_gives_the_lock_back(self):
        ask = self.client.cluster.ask

        def interrupted(request, **limits):
            reply = ask(request, **limits)
            if request.method == "POST":
                raise KeyboardInterrupt
            return reply
        self.client.cluster.ask = interrupted
        self.assertRaises(KeyboardInterrupt, self.client.lock("a").acquire)
        self.assertIsNone(self.client.holder("a"))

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


if __name__ == "__main__":
    main()
