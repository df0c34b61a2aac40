#!/usr/bin/python3
"""Locks over the Redis protocol, with redis-py's Lock and with plain commands."""

import json
import logging
import unittest
from concurrent.futures import ThreadPoolExecutor

from support.harness import Cluster, ProcessTest, absent, close_cleanly, main, scaled
from support.http_client import curl
from support.redis_client import Connection, request

try:
    from redis import Redis
    from redis.cluster import ClusterNode, RedisCluster
    from redis.exceptions import LockNotOwnedError
    NO_REDIS_PY = None
except ImportError:
    NO_REDIS_PY = absent("python3-redis")

TAKE_ALL = """
for _, name in ipairs(KEYS) do
  if not redis.call('SET', name, ARGV[1], 'NX', 'PX', 600000) then
    return redis.error_reply('HELD ' .. name)
  end
end
return #KEYS
"""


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

    def test_http_and_redis_clients_share_the_locks(self):
        node = self.follower()
        client, url = self.client(node), node.url + "lock/shared"
        number = int(curl("-d", "owner=ann", "-d", "ttl_ms=600000", url).text)
        self.assertEqual(number, client.execute_command("LOCK.NUMBER", "shared", "ann"))
        self.assertIsNone(client.set("shared", "bob", nx=True))
        self.assertEqual(1, client.delete("shared"))
        self.assertTrue(client.set("shared", "bob", nx=True))
        shown = json.loads(curl("-H", "Accept: application/json", url).text)
        self.assertEqual(("bob", None), (shown["owner"], shown["expires_in_ms"]))
        self.assertGreater(int(shown["number"]), number)

    def test_pipelined_lock_scripts_at_a_follower_run_atomically_and_in_order(self):
        node = self.follower()
        steps = [(("SET", "b", "ann", "NX"), "OK"),
                 (("EVAL", TAKE_ALL, 2, "a", "b", "bob"), "HELD b"),
                 (("EXISTS", "a"), "0"),
                 (("DEL", "b"), "1"),
                 (("EVAL", TAKE_ALL, 2, "a", "b", "bob"), "2"),
                 (("DEL", "a", "b"), "2")] * 5
        with Connection((node.host, node.redis_port)) as connection:
            connection.send(b"".join(request(*words) for words, _ in steps))
            connection.end()
            replies = [str(connection.reply()) for _ in steps]
        self.assertEqual([reply for _, reply in steps], replies)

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
