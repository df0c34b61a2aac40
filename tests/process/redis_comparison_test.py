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
# In these templates, %K is the key for which clients race.
RACING_FOR_LOCKS = ("SET %K %T NX", "SET %K %T NX EX 3600", "SET %K ann XX", "GETSET %K %T",
                    "MSETNX %K %T b %T", "DEL %K", "DEL %K b", "MGET %K b", "EXPIRE %K 3600",
                    "EXPIRE %K 7200", "EXPIREAT %K 1", "PERSIST %K", "TTL %K")
RACING_FOR_COUNTERS = ("INCR %K", "INCRBY %K 5", "GET %K", "SETNX %K %N", "SET %K %N", "EXISTS %K")
# Runs the first of three commands, and then one of the others, depending on the result. Each
# command has ten places in ARGV, beginning with its length.
DECIDE = """
local function call(at) return redis.call(unpack(ARGV, at + 1, at + ARGV[at])) end
local found = call(1)
return (found and found ~= 0 and found ~= -1) and {1, call(11)} or {0, call(21)}"""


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
    locks, counters = ([["MGET", *keys], *(["TTL", key] for key in keys)]
                       for keys in (LOCKS, COUNTERS))
    replies = comparable(ask(connection, locks + counters))
    return [replies[:len(locks)], replies[len(locks):]]


@unittest.skipIf(NO_REDIS, NO_REDIS)
class BothServers(ProcessTest):
    NODES = 2

    def setUp(self):
        self.random = seeded_random()
        cluster = self.cluster = self.new_cluster(
            self.NODES, "--redis-counters", "n*", "--allow-delete", "--durability", "low",
            "--election-timeout", 2000 * SLOWDOWN, redis=True)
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
        # One pair of connections for each node, beginning with the leader.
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


class Comparison(BothServers):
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

    def test_each_pair_of_counter_commands_in_a_script(self):
        for pair in itertools.product(sorted(set(COUNTER_COMMANDS)), repeat=2):
            for second_key in COUNTERS:
                self.compare(["DEL", *COUNTERS], ["INCR", self.random.choice(COUNTERS)])
                self.compare_state()
                calls = (command(self.random, [template.replace("%C", key, 1)])
                         for template, key in zip(pair, (COUNTERS[0], second_key)))
                results = ", ".join(f"redis.call{tuple(words)}" for words in calls)
                self.compare(["EVAL", f"return {{{results}}}", 0])
                self.compare_state()


class Races(BothServers):
    """Two clients use the same key at once. One of them asks a follower that is behind."""
    NODES = 3

    def draw(self, key):
        """Returns a command, a transaction or a script for a lock or a counter."""
        def one(*templates):
            usual = RACING_FOR_LOCKS if key in LOCKS else RACING_FOR_COUNTERS
            return command(self.random, [each.replace("%K", key) for each in templates or usual])
        if key in LOCKS:
            steps = one("GET %K", "TTL %K", "EXISTS %L"), one(), one()
        else:
            steps = one("EXISTS %K"), one("INCR %K", "GET %K"), one("SET %K %N", "SETNX %K %N")
        padded = [word for words in steps for word in [len(words), *words, *[""] * 9][:10]]
        return self.random.choice(([one()], [one()], [["MULTI"], one(), one(), ["EXEC"]],
                                   [["EVAL", DECIDE, 0, *padded]]))

    def outcome_in_redis(self, works, order):
        """Returns the replies and the state after running `works` in this order on self.state."""
        theirs = self.pairs[0][1]
        ask(theirs, [["FLUSHALL"]] + [
            ["SET", key, value.decode(), *(["EX", ttl] if ttl > 0 else [])]
            for keys, (values, *ttls) in zip((LOCKS, COUNTERS), self.state)
            for key, value, ttl in zip(keys, values, ttls) if value])
        replies = {place: comparable(ask(theirs, works[place])) for place in order}
        return [replies[place] for place in sorted(replies)], state_of(theirs)

    def race(self, works):
        """Runs the first work at any other node while node 3 is paused, and then the other two at
        the same time. Returns their replies."""
        first, second = (ours for ours, _ in self.random.choices(self.pairs[:2], k=2))
        self.cluster[3].pause()
        replies = [ask(first, works[0])]
        racers = list(zip((second, self.pairs[2][0]), works[1:]))
        for connection, work in racers:
            connection.send(b"".join(request(*words) for words in work))
        self.cluster[3].resume()
        return replies + [[connection.reply() for _ in work] for connection, work in racers]

    def test_the_outcome_is_that_of_redis_in_one_of_the_two_orders(self):
        self.cluster.wait_voters(1, 2, 3)
        ours, rounds = self.pairs[0][0], scaled(400, at_least=100)
        for _ in range(rounds):
            key = self.random.choice(("a", "a", "n1"))
            if self.random.random() < 0.3 or key in COUNTERS:
                ours.ask("DEL", key)
            self.state = state_of(self.pairs[2][0])
            works = [self.draw(key) for _ in range(3)]
            if key in COUNTERS and self.random.random() < 0.7:
                works[0] = [["PING"]]  # lets the others race to create the counter
            replies = self.race(works)
            if not DIFFERENCES.search(str(replies)):
                self.results += 1
                self.assertIn((comparable(replies), state_of(ours)),
                              [self.outcome_in_redis(works, order)
                               for order in ((0, 1, 2), (0, 2, 1))], (self.state, works))
        self.assertGreater(self.results, rounds * 0.3)


if __name__ == "__main__":
    main()
