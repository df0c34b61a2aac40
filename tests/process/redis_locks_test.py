#!/usr/bin/python3
# ctest: sanitizers
"""Locks over the Redis protocol, with redis-py's Lock and with plain commands."""

import logging
import sys
import time
import unittest
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from support import markdown
from support.harness import Cluster, ProcessTest, absent, close_cleanly, main, scaled, wait_until
from support.redis_client import Connection

try:
    from redis import Redis
    from redis.cluster import ClusterNode, RedisCluster
    from redis.exceptions import LockNotOwnedError
    NO_REDIS_PY = None
except ImportError:
    NO_REDIS_PY = absent("python3-redis")


class Libraries(unittest.TestCase):
    def test_the_table_of_libraries_names_exactly_the_files_that_run_one(self):
        here = Path(__file__)
        rows = markdown.rows("docs/reference/redis-libraries.md", "## Libraries")
        self.assertEqual({here, *here.parent.glob("redis_programs/*.*")},
                         {here.parent / name for row in rows for name in markdown.names(row[2])})


@unittest.skipIf(NO_REDIS_PY, NO_REDIS_PY)
class RedisLocks(ProcessTest):
    """All tests share one cluster."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3, redis=True)

    def client(self, node):
        client = Redis(node.host, node.redis_port)
        self.addCleanup(client.connection_pool.disconnect)
        return client

    def follower(self):
        return self.cluster.followers()[0]

    def test_the_lock_class_of_the_python_redis_client_works_at_every_node(self):
        for node in self.cluster.nodes.values():
            client = self.client(node)
            with client.lock("job", timeout=1000) as lock:
                self.assertTrue(lock.owned())
                self.assertFalse(client.lock("job").acquire(blocking=False))
                lock.extend(1000)
                self.assertTrue(1900 < client.ttl("job") <= 2000)
                lock.reacquire()
                self.assertTrue(900 < client.ttl("job") <= 1000)
            self.assertFalse(lock.locked())

    def test_the_former_holder_of_an_expired_lock_cannot_extend_or_release_it(self):
        client = self.client(self.follower())
        late = client.lock("short", timeout=0.05)
        self.assertTrue(late.acquire())
        with client.lock("short", timeout=1000, sleep=0.01, blocking_timeout=60) as lock:
            self.assertRaises(LockNotOwnedError, late.extend, 1)
            self.assertRaises(LockNotOwnedError, late.release)
            self.assertTrue(lock.owned())

    def test_clients_at_all_nodes_take_turns_on_a_lock_and_get_increasing_numbers(self):
        rounds, events = scaled(20, at_least=5), []

        def work(client):
            for _ in range(rounds):
                with client.lock("turns", timeout=1000, sleep=0.002, blocking_timeout=60) as lock:
                    events.append("taken")
                    events.append(client.execute_command("LOCK.NUMBER", "turns", lock.local.token))

        with ThreadPoolExecutor(3) as pool:
            list(pool.map(work, [self.client(node) for node in self.cluster.nodes.values()]))
        self.assertEqual(["taken"] * 3 * rounds, events[::2])
        self.assertEqual(sorted(set(events[1::2])), events[1::2])

    def cronlock(self, node, job, grace_s, release_s=86400):
        """Sends the commands of cronlock, as lines, and runs `job` if it gets the lock. The value
        of the lock is the date until which other machines leave it alone."""
        with Connection((node.host, node.redis_port)) as connection:
            def ask(line):
                connection.send(f"{line}\r\n".encode())
                return connection.reply()
            self.assertEqual(["PONG", "OK"], [ask("PING"), ask("SELECT 0")])
            now = int(time.time())
            if ask(f"SETNX cronlock.job {now + release_s}") != 1 and (
                    int(ask("GET cronlock.job")) >= now
                    or int(ask(f"GETSET cronlock.job {now + release_s}")) > now):
                return "skipped"
            job()
            self.assertEqual(now + release_s, int(ask(f"GETSET cronlock.job {now + grace_s}")))
            self.assertEqual(1, ask(f"EXPIREAT cronlock.job {now + grace_s}"))
            return "done"

    def test_the_commands_of_cronlock_run_a_job_once_and_leave_no_lock_behind(self):
        first, second, third = (self.cluster[node_id] for node_id in (1, 2, 3))
        client = self.client(third)

        def is_skipped_elsewhere():
            self.assertEqual("skipped", self.cronlock(second, self.fail, grace_s=600))
        self.assertEqual("done", self.cronlock(first, is_skipped_elsewhere, grace_s=600))
        is_skipped_elsewhere()
        self.assertTrue(500 < client.ttl("cronlock.job") <= 600)
        self.assertEqual(1, client.delete("cronlock.job"))  # CRONLOCK_RESET
        # A machine dies during its job, and its date passes. Another one takes the lock over.
        self.assertRaises(SystemExit, self.cronlock, first, sys.exit, grace_s=600, release_s=-5)
        self.assertEqual("done", self.cronlock(third, is_skipped_elsewhere, grace_s=2))
        wait_until(lambda: not client.exists("cronlock.job"), "the lock to expire")

    def test_a_cluster_client_keeps_its_lock_when_the_leader_changes(self):
        logging.getLogger("redis.cluster").setLevel(logging.CRITICAL)
        new = self.follower()
        client = RedisCluster(startup_nodes=[ClusterNode(new.host, new.redis_port)])
        self.addCleanup(client.close)
        with client.lock("kept", timeout=1000) as lock:
            number = client.execute_command("LOCK.NUMBER", "kept", lock.local.token)
            lock.extend(1)
            self.cluster.lead(new)
            lock.extend(1)
            # Provoke a redirect, because the client learns of the new leader in no other way.
            client.execute_command("TICKET", "kept")
            self.assertEqual(new.redis_port, client.get_node_from_key("kept").port)
            lock.extend(1)
            self.assertEqual(number,
                             client.execute_command("LOCK.NUMBER", "kept", lock.local.token))
        self.assertFalse(lock.locked())


if __name__ == "__main__":
    main()
