#!/usr/bin/python3
"""Sends random commands, transactions and scripts to ticketd and to a real redis-server. ticketd
must give the same result, or an error that docs/redis-api.md explains."""

import itertools
import re
import shutil
import subprocess
import unittest

from support import isolation
from support.harness import SLOWDOWN, ProcessTest, absent, main, scaled, seeded_random, wait_until
from support.random_redis import (COUNTER_COMMANDS, COUNTERS, LOCK_COMMANDS, LOCKS, WRONG_TIMES,
                                  command, script)
from support.redis_client import Connection, ReplyError, request

NO_REDIS = None if shutil.which("redis-server") else absent("redis-server")
# The errors that ticketd may give although Redis has a result.
DIFFERENCES = re.compile("|".join((
    "held with a different token", "SET must move a counter forward", "a counter only grows",
    "only one command on one counter", "may only SET it", "both locks and counters",
    "is not available in scripts", "cannot list a library", "ticketd has no hashes",
    "types of RESP3", "out of range", "control character", "must be a single line",
    "ran too long", "too much")))
ERROR = "an error"


def comparable(reply):
    """Hides the text of errors, and rounds times to live to hours."""
    if isinstance(reply, list):
        return [comparable(each) for each in reply]
    if isinstance(reply, int) and 3000 < reply <= 7200:
        return round(reply / 3600) * 3600
    return ERROR if isinstance(reply, ReplyError) else reply


def ask(connection, commands):
    connection.send(b"".join(request(*words) for words in commands))
    return [connection.reply() for _ in commands]


def state_of(connection):
    """Returns the values and times to live of the locks, and those of the counters."""
    return [comparable(ask(connection, [["MGET", *keys], *(["TTL", key] for key in keys)]))
            for keys in (LOCKS, COUNTERS)]


@unittest.skipIf(NO_REDIS, NO_REDIS)
class Comparison(ProcessTest):
    def setUp(self):
        self.random = seeded_random()
        cluster = self.new_cluster(2, "--redis-counters", "n*", "--allow-delete", "--durability",
                                   "low", "--election-timeout", 2000 * SLOWDOWN, redis=True)
        port = isolation.free_port()
        redis = self.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            ["setpriv", "--pdeathsig", "KILL", "redis-server", "--bind", "127.0.0.1", "--port",
             str(port), "--save", "", "--dir", cluster.directory], stdout=subprocess.DEVNULL))
        self.addCleanup(redis.kill)

        def connect_to_redis():
            try:
                return self.enterContext(Connection(("127.0.0.1", port)))
            except ConnectionRefusedError:
                return None
        # One pair of connections for the leader, and one for the follower.
        self.pairs = [(self.enterContext(Connection((node.host, node.redis_port))),
                       wait_until(connect_to_redis, "redis-server"))
                      for node in cluster.nodes.values()]
        self.results = 0
        self.state = state_of(self.pairs[0][1])

    def compare(self, *commands, pair=None):
        """Sends the commands to both servers. After an error, checks that ticketd has changed
        nothing since compare_state(), deletes all keys, and returns false."""
        ours, theirs = pair or self.random.choice(self.pairs)

        def ask_until_compiled():
            replies = ask(ours, commands)
            return None if "too many new scripts" in str(replies[-1]) else replies
        replies = wait_until(ask_until_compiled, "room for a new script")
        expected = ask(theirs, commands)
        failed = isinstance(replies[-1], ReplyError)
        # Where one command of a transaction fails in Redis, ticketd may discard all of them.
        is_discarded = (str(replies[-1]).startswith("EXECABORT") and isinstance(expected[-1], list)
                        and ERROR in comparable(expected[-1]))
        if not (failed and (is_discarded or DIFFERENCES.search(str(replies[-1])))):
            self.assertEqual(comparable(expected), comparable(replies), (commands, replies))
        if failed:  # unlike ticketd, Redis keeps the changes of a script that fails
            kept = 1 if commands[0][0] == "EVAL" else 2  # a script's counter stays changed
            self.assertEqual(self.state[:kept], state_of(ours)[:kept], (commands, replies))
            for connection in (ours, theirs):
                for keys in (LOCKS, COUNTERS):
                    self.assertIsInstance(connection.ask("DEL", *keys), int)
        self.results += not failed
        return not failed

    def compare_state(self):
        ours, theirs = self.random.choice(self.pairs)
        self.state = state_of(theirs)
        self.assertEqual(self.state, state_of(ours))

    def test_commands(self):
        rounds = scaled(2000, at_least=300)
        for _ in range(rounds):
            self.compare(command(self.random, LOCK_COMMANDS + COUNTER_COMMANDS + WRONG_TIMES))
            self.compare_state()
        self.assertGreater(self.results, rounds * 0.6)

    def test_transactions(self):
        rounds = scaled(1000, at_least=200)
        for _ in range(rounds):
            templates = self.random.choice((LOCK_COMMANDS, COUNTER_COMMANDS))
            # ticketd refuses these at another moment than Redis, or fails only them.
            templates = [each for each in templates
                         if each not in ("MSETNX %L %T %L", "INCRBY %C %N", "SET %C %N")]
            queued = [command(self.random, templates) for _ in range(self.random.randrange(5))]
            self.compare(["MULTI"], *queued, ["EXEC"])
            self.compare_state()
        self.assertGreater(self.results, rounds * 0.5)

    def test_watched_transactions(self):
        rounds = scaled(500, at_least=100)
        for turn in range(rounds):
            watcher, other = self.random.sample(self.pairs, 2)
            self.compare(command(self.random, ["WATCH %L", "WATCH %L %L"]), pair=watcher)
            changes = (f"GETSET %L {turn}x", "SETNX %L %T", "DEL %L", "EXPIRE %L 3600",
                       "PERSIST %L", "GET %L")
            self.compare(command(self.random, changes), pair=self.random.choice((watcher, other)))
            self.compare(["MULTI"], command(self.random, changes), ["EXEC"], pair=watcher)
            self.compare_state()
        self.assertEqual(3 * rounds, self.results)

    def test_a_watch_notices_each_change_that_its_client_has_seen_in_any_way(self):
        def in_script(words):
            return ("EVAL", "return redis.call(unpack(ARGV))", 0, *words)
        changes = (("SETNX", "a", "ann"), ("DEL", "a"), ("EXPIRE", "a", 3600), ("PERSIST", "a"))
        looks = (("GET", "a"), ("MGET", "b", "a"), ("EXISTS", "a"), ("TTL", "a"),
                 ("GETRANGE", "a", 0, 1))
        watcher, other = self.pairs
        for before, first, second, wrap in itertools.product(changes[:2], changes, changes,
                                                             (tuple, in_script)):
            for look in (None, *looks):  # without a look, the watcher makes the changes itself
                self.compare(("DEL", "a"), before, ("WATCH", "a"), pair=watcher)
                for change in (first, second):
                    if look:
                        self.compare(change, pair=other)
                    self.compare(wrap(look or change), pair=watcher)
                self.assertTrue(self.compare(["MULTI"], ["GET", "a"], ["EXEC"], pair=watcher))

    def test_scripts(self):
        rounds = scaled(3000, at_least=500)
        for _ in range(rounds):
            self.compare(script(self.random, self.random.choice((LOCK_COMMANDS, COUNTER_COMMANDS))))
            self.compare_state()
        self.assertGreater(self.results, rounds * 0.3)


if __name__ == "__main__":
    main()
