#!/usr/bin/python3
"""What only the sequences of the Python library do. behavior_ids_test.py tests all libraries."""

import asyncio
import decimal
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from support.harness import TICKETD, ProcessTest, main, wait_until
from support.http_client import curl
from support.libraries import in_fork, python_library

ticketd = python_library()
Client, errors = ticketd.Client, ticketd.errors


class OnANode(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster(1)[1]
        self.client = self.enterContext(Client(self.node.url, timeout=60, retry_seconds=0))
        self.queries = []
        self.before_reply = lambda: None
        ask = self.client.cluster.ask

        def recorded(request):
            reply = ask(request)
            self.queries.append(request.target.partition("?")[2])
            self.before_reply()
            return reply
        self.client.cluster.ask = recorded

    def after(self, last, **options):
        """Returns a sequence whose last id is `last`."""
        self.assertEqual(200, curl("-X", "PUT", "-d", last, self.node.url + "seq/a%2Fb").status)
        return self.client.sequence("a/b", **options)

    def while_a_reply_is_held(self, ids, counts, meanwhile=lambda tasks: None):
        """Returns the outcomes of takes that begin while an earlier one waits for its reply."""
        async def run():
            # The request must not need the loop's pool, which the test uses meanwhile.
            asyncio.get_running_loop().set_default_executor(ThreadPoolExecutor(1))
            may_reply = threading.Event()
            self.before_reply = may_reply.wait
            earlier = asyncio.create_task(ids.next_async())
            await asyncio.to_thread(wait_until, lambda: self.queries, "the first request")
            tasks = [asyncio.create_task(ids.take_async(count)) for count in counts]
            await asyncio.sleep(0)
            meanwhile(tasks)
            may_reply.set()
            await earlier
            return await asyncio.gather(*tasks, return_exceptions=True)
        return asyncio.run(run())

    def test_a_canceled_task_leaves_a_gap_and_strands_nobody(self):
        ids = self.after(10)
        canceled, served = self.while_a_reply_is_held(ids, [1, 1], lambda tasks: tasks[0].cancel())
        self.assertIsInstance(canceled, asyncio.CancelledError)
        self.assertEqual((range(13, 14), 14), (served, ids.next()))

    def test_a_loop_goes_on_after_all_its_tasks_were_canceled(self):
        async def run(ids):
            canceled = asyncio.create_task(ids.next_async())
            await asyncio.sleep(0)
            for task in asyncio.all_tasks() - {asyncio.current_task()}:
                task.cancel()
            await asyncio.wait([canceled])
            return await ids.next_async()
        self.assertEqual(12, asyncio.run(run(self.after(10))))

    def test_threads_get_ascending_ids_once_although_senders_are_interrupted(self):
        def interrupt():
            if len(self.queries) % 3 == 0 and threading.current_thread().name.startswith("caller"):
                raise KeyboardInterrupt

        def take(ids):
            taken = []
            while len(taken) < 100:
                try:
                    taken += ids.take(1 + len(taken) % 4)
                except KeyboardInterrupt:
                    pass
            return taken

        self.before_reply = interrupt
        for cache in (0, 1, 50):
            with ThreadPoolExecutor(16, "caller") as pool:
                lists = list(pool.map(take, [self.client.sequence("a", cache=cache)] * 16))
            self.assertEqual(list(map(sorted, lists)), lists)
            self.assertEqual(sum(map(len, lists)), len(set().union(*lists)))

    def test_a_fork_drops_the_cache_but_remembers_the_highest_id(self):
        ids = self.after(10, cache=100)
        ids.next()
        self.assertEqual([112, "count=101&highest=111"],
                         in_fork(lambda: [ids.next(), self.queries[-1]]))
        with mock.patch("os.getpid", return_value=1):  # a fork without Python's hooks, as in uWSGI
            self.assertEqual(213, ids.next())
        with mock.patch("os.getpid", return_value=os.getpid()):  # a process id that is used again
            self.assertEqual(314, in_fork(ids.next))
        self.assertEqual(12, ids.next())

    def test_a_fork_does_not_wait_for_a_request_of_its_parent(self):
        def take():
            self.before_reply = lambda: None
            return ids.next()
        ids, taken = self.after(10), []
        self.while_a_reply_is_held(ids, [1], lambda _: taken.append(in_fork(take)))
        self.assertEqual([12], taken)

    def test_the_application_is_asked_until_it_has_named_its_highest_id(self):
        stored = mock.Mock(side_effect=[OSError(), (11,), decimal.Decimal(11)])
        ids = self.after(10, highest=stored)
        self.assertRaises(OSError, ids.next)
        self.assertRaises(ValueError, ids.next)
        for _ in range(2):
            self.assertRaisesRegex(errors.SequenceBehind, "'a/b', and your highest is 11", ids.next)
        self.after(11)
        self.assertEqual((range(12, 15), 15), (ids.take(3), ids.next()))
        self.assertEqual(["count=3&highest=11", "count=1&highest=14"], self.queries)

    def test_no_call_returns_an_id_above_the_maximum(self):
        calls = (lambda it: it.next(), lambda it: asyncio.run(it.next_async()),
                 lambda it: it.take(2)[1], lambda it: asyncio.run(it.take_async(2))[1])
        for cache in (0, 10):
            for index, (call, last) in enumerate(zip(calls, (1, 1, 2, 2))):
                for maximum in range(last, 2 * last):
                    ids = self.client.sequence(f"{cache} {index} {maximum}", cache=cache,
                                               max=maximum)
                    self.assertEqual(last, call(ids))
                    self.assertRaises(errors.SequenceUsedUp, call, ids)

    def test_wrong_arguments_take_nothing(self):
        for wrong in ({"name": None}, {"cache": True}, {"highest": 1.0}, {"highest": ""}):
            self.assertRaises(ValueError, self.client.sequence, **{"name": "a", **wrong})
        for count in (1.5, None):
            self.assertRaises(ValueError, self.client.sequence("a").take, count)
        ids = self.client.sequence(name="a")
        self.assertEqual((range(0), []), (ids.take(count=0), self.queries))

    def test_timestamps_have_the_calls_of_a_sequence_and_only_the_option_highest(self):
        for wrong in ("name", "cache", "max"):
            self.assertRaises(TypeError, self.client.timestamps, **{wrong: 1})
        timestamps = self.client.timestamps(highest=lambda: 5)
        self.assertIsInstance(timestamps, ticketd.Timestamps)
        self.assertEqual(["next", "next_async", "take", "take_async"],
                         [name for name in dir(timestamps) if not name.startswith("_")])
        with self.assertRaises(ValueError):
            asyncio.run(timestamps.take_async(1001))
        last = asyncio.run(timestamps.take_async(1000))[-1]
        self.assertGreater(in_fork(timestamps.next), last)
        self.assertEqual(["count=1000&highest=5"], self.queries)

    def test_a_throwaway_node_shares_no_ids_with_the_cluster(self):
        ids = self.after(10, cache=100)
        ids.next()
        with python_library("testing").throwaway(TICKETD):
            self.assertEqual(1, ids.next())
        self.assertEqual(12, ids.next())


if __name__ == "__main__":
    main()
