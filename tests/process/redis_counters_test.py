#!/usr/bin/python3
# ctest: sanitizers
"""Counters over the Redis protocol: what differs from Redis, and what only a cluster can show.
redis_comparison_test.py checks the ordinary replies, and clients that race for a counter."""

import shutil

from support import isolation
from support.harness import Cluster, ProcessTest, close_cleanly, main, wait_until
from support.http_client import curl
from support.node import ticketd
from support.redis_client import Connection, ReplyError, request

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

COUNTERS = ("--redis-counters", "invoices, n:*")
INCREMENT = "return redis.call('EXISTS', KEYS[1]) == 1 and redis.call('INCR', KEYS[1])"


class CounterTest(ProcessTest):
    def connect(self, node):
        return self.enterContext(Connection((node.host, node.redis_port)))

    def converse(self, connection, *steps):
        """Sends all requests as one pipeline. For an error, a step has a part of its text."""
        connection.send(b"".join(request(*(words.split() if isinstance(words, str) else words))
                                 for words, _ in steps))
        for words, expected in steps:
            reply = connection.reply()
            if isinstance(reply, ReplyError) and isinstance(expected, str):
                self.assertIn(expected, str(reply), words)
            else:
                self.assertEqual(expected, reply, words)


class SharedCluster(CounterTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(*COUNTERS)
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3, redis=True)

    def test_a_counter_is_a_sequence_that_only_moves_forward_and_never_expires(self):
        for node in self.cluster.nodes.values():
            key = f"n:forward{node.id}"
            self.converse(
                self.connect(node), (f"INCRBY {key} 10", 10), (f"TICKET {key}", 11),
                (f"SET {key} 11", "ERR SET must move a counter forward, but the sequence is"),
                (f"SET {key} 20 PX 1", "OK"), (f"SETEX {key} 1 21", "OK"), (f"EXPIRE {key} 0", 0),
                (f"EXPIRE {key} 9 NX", 0), (f"PERSIST {key}", 0), (f"PTTL {key}", -1),
                (f"EXPIREAT {key} 1", 0), (f"PEXPIREAT {key} 1", 0),
                (f"DEL {key}", "--allow-delete"), (f"INCR {key}", 22), (f"INCR {key}", 23),
                ("MULTI", "OK"), (f"INCR {key}", "QUEUED"), (f"EXPIRE {key} 9", "QUEUED"),
                (f"TICKET.GET {key}", "QUEUED"), ("EXEC", [24, 0, 24]))
            self.assertEqual("25", curl("-X", "POST", f"{node.url}seq/{key}").text.strip())

    def test_errors_say_what_to_use_instead(self):
        self.converse(
            self.connect(self.cluster.followers()[0]),
            ("INCR other", "'other' is not a counter: add it to --redis-counters on all nodes, or "
                           "use TICKET"),
            ("DECR n:e", "counters only grow"), ("INCRBY n:e -1", "only grows"),
            ("INCRBY n:e 1000001", "SET to move it further"), ("SET n:e token", "whole number"),
            ("SET n:e 1 XX", "syntax error"), ("GETSET n:e 1", "works only on locks"),
            ("WATCH n:e", "works only on locks"), ("MGET n:e other", "one command for each kind"),
            (["EVAL", "redis.pcall('set', 'other', 'a') redis.pcall('incr', 'n:e')", 0],
             "both locks and counters"), ("EXISTS other", 0),
            ("hset a b c", "no hashes"), ("BLPOP a 1", "no lists"), ("ZADD a 1 b", "sorted sets"),
            ("SUBSCRIBE a", "no pub/sub"), ("EXISTS n:e", 0))

    def test_a_transaction_does_nothing_after_a_refused_watch(self):
        self.converse(
            self.connect(self.cluster.leader()),
            ("WATCH watched n:w", "only on locks"), ("MULTI", "OK"), ("GETSET watched a", "QUEUED"),
            ("EXEC", None), ("WATCH n:w", "only on locks"), ("MULTI", "OK"),
            ("INCR n:w", "cannot mix"), ("EXEC", "EXECABORT"), ("EXISTS watched", 0),
            ("MULTI", "OK"), ("INCR n:w", "QUEUED"), ("EXEC", [1]))

    def test_a_script_fails_where_redis_would_overflow(self):
        self.converse(self.connect(self.cluster.leader()), (f"SET n:big {2**63 - 1}", "OK"),
                      ("INCR n:big", str(2**63).encode()),
                      (["EVAL", INCREMENT, 1, "n:big"], "largest integer"))

    def test_a_number_without_nx_takes_no_lock(self):
        self.converse(self.connect(self.cluster.followers()[0]),
                      ("SET unlisted 20417", "add it to --redis-counters"),
                      ("SET unlisted 20417 EX 60", "not a counter"), ("MULTI", "OK"),
                      ("SETEX unlisted 60 20417", "QUEUED"), ("EXEC", "not a counter"),
                      ("EXISTS unlisted", 0), ("SET unlisted 17 NX", "OK"),
                      ("SET unlisted 17 EX 60", "OK"), ("SET its ann", "OK"))


class OwnCluster(CounterTest):
    def test_a_counter_that_is_listed_late_waits_for_its_number(self):
        cluster = self.new_cluster()
        unlisted = cluster.add(1, redis=True).start()
        listed = cluster.add(2, *COUNTERS, redis=True)
        listed.join(unlisted)
        old, new = self.connect(unlisted), self.connect(listed)
        for key in ("invoices", *(f"n:{i}" for i in range(10))):
            self.converse(old, (f"SETNX {key} 41872", 1))
            self.converse(new, (f"INCR {key}", "`ticketd import`"), (f"EXISTS {key}", 0))

        numbers = cluster.directory / "numbers.tsv"
        numbers.write_text("invoices\t41872\n")
        self.assert_exit(0, listed.ticketd("import", numbers))
        self.assert_exit(0, listed.ticketd("unlock", "n:0"))
        self.converse(new, ("INCR invoices", 41873), ("INCR n:0", 1))

        self.assertEqual(0, unlisted.stop())
        unlisted.rejoin(*COUNTERS)
        restarted = self.connect(unlisted)
        wait_until(lambda: "[lock-held]" in str(restarted.ask("INCR", "n:1")), "the refusal")
        self.converse(restarted, ("EXISTS n:1", 0), ("INCR invoices", 41874))

    def test_the_check_warns_of_different_lists_but_not_of_a_different_order(self):
        cluster = self.new_cluster()
        first = cluster.add(1, *COUNTERS, redis=True).start()
        cluster.add(2, "--redis-counters", "n:*", "--redis-counters", "invoices",
                    redis=True).join(first)
        cluster.add(3, redis=True).join(first)
        expected = "nodes 1 and 2 have Redis counters ", ", node 3 has no Redis counters: start all"
        wait_until(lambda: all(each in cluster[1].ticketd("status", "--check").out
                               for each in expected), "the warning")

    def test_no_command_gives_out_a_number_that_a_restore_has_lost(self):
        cluster = self.new_cluster(1, *COUNTERS, redis=True)
        node, backup = cluster[1], cluster.directory / "backup"
        self.assert_exit(0, node.ticketd("backup", backup))
        self.converse(self.connect(node), *((f"INCRBY n:{key} 50", 50) for key in "abc"))
        node.stop()
        shutil.rmtree(node.directory)
        restored = cluster.add(2, redis=True)
        self.assert_exit(0, ticketd(*restored.command_line("restore", backup, "--id", 2, "--yes",
                                                           "--forward", 1000)))
        restored.rejoin()
        connection = self.connect(restored)
        wait_until(lambda: isinstance(connection.ask("INCR", "n:up"), int), "a number")
        self.converse(connection, ("INCR n:a", 1000), ("SET n:b 1", "Since a recovery"),
                      ("SET n:b 999", "Since a recovery"), ("SET n:b 1000", "OK"),
                      ("SETNX n:c 0", 0), ("INCR n:c", 1000))


if __name__ == "__main__":
    main()
