#!/usr/bin/python3
"""All replies of a node use the cluster's time, even if its machine's clock is wrong."""

import calendar
import email.utils
import re
import time

from support import redis_client
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.shim import Shim

WRONG_BY_S = 3 * 86_400
TIME_OF_DAY = r"(\d{4})-(\d\d)-(\d\d)(?:</time>)? (\d\d):(\d\d):(\d\d)"


class OneClock(ProcessTest):
    def setUp(self):
        self.began = int(time.time())
        self.cluster = self.new_cluster(2, redis=True)
        self.node = self.cluster.add(3, redis=True)
        self.shim = Shim(self.node)
        self.node.join(self.cluster[1])

    def connect(self):
        return redis_client.Connection((self.node.host, self.node.redis_port))

    def assert_true_time(self, seconds):
        # The other clocks are known only as well as a report is quick.
        self.assertTrue(self.began - 5 <= int(seconds) <= time.time() + 5, seconds)

    def assert_lock_is_extended(self, redis, name):
        self.assertEqual("OK", redis.ask("SET", name, "owner", "NX", "EX", 100))
        self.assertEqual(1, redis.ask("EXPIREAT", name, int(redis.ask("TIME")[0]) + 600))
        self.assertIn(redis.ask("TTL", name), range(500, 606))

    def test_a_clock_that_jumps_either_way_shows_in_no_reply(self):
        self.shim.shift_wall_clock(-WRONG_BY_S)
        self.node.wait_line("clock differs")
        for shift in (-WRONG_BY_S, WRONG_BY_S):
            self.shim.shift_wall_clock(shift)
            with self.connect() as redis:
                self.assert_lock_is_extended(redis, f"lock{shift}")
                redis.ask("MULTI")
                redis.ask("TIME")
                self.assert_true_time(redis.ask("EXEC")[0][0])
            for page in ("status", "register"):
                response = curl("-H", "Accept: text/html", self.node.url + page)
                date = email.utils.parsedate_to_datetime(response.headers["date"])
                self.assert_true_time(date.timestamp())
                last = re.findall(TIME_OF_DAY, response.text)[-1]
                self.assert_true_time(calendar.timegm(tuple(map(int, last))))

    def test_the_first_reply_after_a_start_waits_for_the_other_clocks(self):
        self.node.stop()
        self.shim.shift_wall_clock(-WRONG_BY_S)
        self.node.rejoin("--verify-interval", "1s")
        with self.connect() as redis:
            self.assert_true_time(redis.ask("TIME")[0])
        restarted = time.time()
        wait_until(lambda: (self.cluster.members()[3]["verified_s"] or 0) > restarted,
                   "a verification with the true time")

    def test_no_thread_waits_by_the_wall_clock(self):
        def checkpoints():
            metrics = curl(self.node.url + "metrics").text
            return int(re.search(r"checkpoint_duration_seconds_count (\d+)", metrics)[1])
        # The kernel keeps the true time, so a deadline by this clock would be days away.
        self.shim.shift_wall_clock(WRONG_BY_S)
        for _ in range(3):
            before = checkpoints()
            ticket(self.cluster[1])
            wait_until(lambda before=before: checkpoints() > before, "a checkpoint")

    def test_a_node_without_a_majority_still_tells_the_time(self):
        self.cluster.kill()
        self.node.rejoin()
        with self.connect() as redis:
            redis.send(redis_client.request("TIME") + redis_client.request("PING"))
            self.assert_true_time(redis.reply()[0])
            self.assertEqual("PONG", redis.reply())


if __name__ == "__main__":
    main()
