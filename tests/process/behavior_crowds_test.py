#!/usr/bin/python3
# ctest: long alone
"""The table of behavior: thousands of waiters for one lock. See support/behavior.py.

Each waiter keeps its place only by polling in time, so the drivers need a core between them."""

from concurrent.futures import FIRST_COMPLETED, wait

from support.behavior import NAME, row
from support.harness import main, wait_until
from support.lock_rows import LockRows


class Crowds(LockRows):
    @row(python="its driver would need 4,000 threads", also="plain Go",
         go="the race detector is too slow for thousands of connections")
    def test_twice_as_many_waiters_as_the_queue_has_places_each_get_one_turn(self) -> None:
        client, release = self.client(), self.occupy()
        calls = [client.begin("lock", NAME, ttl=600) for _ in range(2000)]
        waiting, numbers = {call.fields: call for call in calls}, set()
        wait_until(lambda: self.shown()["waiting"] == 1000, "a full queue", 120)
        self.driver.says("still waiting.*lock-queue-full")
        release()
        while waiting:
            [done], _ = wait(waiting, 90, FIRST_COMPLETED)
            lock = waiting.pop(done).result()
            numbers.add(lock.number)
            lock.release()
        self.assertEqual(len(calls), len(numbers))


if __name__ == "__main__":
    main()
