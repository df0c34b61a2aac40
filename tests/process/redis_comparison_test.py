#!/usr/bin/python3
# ctest: sanitizers
"""ticketd answers like a real redis-server, or with an error that docs/reference/redis.md explains.

Both servers get the same random commands, transactions and scripts. Their replies must be equal,
and so must their keys afterward. In Races, two clients send at once, and the outcome must be that
of Redis in one of the two orders.

To cover another command, add a template to support/random_redis.py, and perhaps to the templates
for races below. If ticketd refuses something on purpose, add its message to DIFFERENCES."""

import itertools
import re
import shutil
import subprocess
import unittest
from collections import namedtuple

from support import isolation
from support.harness import SLOWDOWN, ProcessTest, absent, main, scaled, seeded_random, wait_until
from support.random_redis import (COUNTER_COMMANDS, COUNTERS, LOCK_COMMANDS, LOCKS, WRONG_TIMES,
                                  command, script)
from support.redis_client import Connection, ReplyError, request

NO_REDIS = None if shutil.which("redis-server") else absent("redis-server")
# The errors that ticketd may give although Redis has a result.
DIFFERENCES = re.compile("|".join((
    "held with a different token", "SET must move a counter forward", "a counter only grows",
    "a lock whose owner is a number",
    "only one command on one counter", "may only SET it", "both locks and counters",
    "is not available in scripts", "cannot list a library", "ticketd has no hashes",
    "types of RESP3", "out of range", "control character", "must be a single line",
    "ran too long", "too much", "too many nested arrays")))
ERROR = "an error"
# These are templates as in support/random_redis.py. $key is the key for which clients race.
RACING_FOR_LOCKS = (
    "SET $key $token NX", "SET $key $token NX EX 3600", "SET $key ann XX", "GETSET $key $token",
    "MSETNX $key $token b $token", "DEL $key", "DEL $key b", "MGET $key b", "EXPIRE $key 3600",
    "EXPIRE $key 7200", "EXPIREAT $key 1", "PERSIST $key", "TTL $key")
RACING_FOR_COUNTERS = (
    "INCR $key", "INCRBY $key 5", "GET $key", "SETNX $key $number", "SET $key $number",
    "EXISTS $key")
# Runs the first of three commands, and then one of the others, depending on the result. Each
# command has ten places in ARGV, beginning with its length.
DECIDE = """
local function call(at) return redis.call(unpack(ARGV, at + 1, at + ARGV[at])) end
local found = call(1)
return (found and found ~= 0 and found ~= -1) and {1, call(11)} or {0, call(21)}"""

# The connections of one client to both servers.
Client = namedtuple("Client", "ticketd redis")
# For the locks and for the counters: the list of their values, followed by each time to live.
State = namedtuple("State", "locks counters")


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
    locks, counters = ([["MGET", *keys], *(["TTL", key] for key in keys)]
                       for keys in (LOCKS, COUNTERS))
    replies = comparable(ask(connection, locks + counters))
    return State(replies[:len(locks)], replies[len(locks):])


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
        # One client for each node, beginning with the leader.
        self.clients = [Client(self.enterContext(Connection((node.host, node.redis_port))),
                               wait_until(connect_to_redis, "redis-server"))
                        for node in cluster.nodes.values()]
        self.successes = 0  # tests check this, so that they do not pass with errors alone
        self.state = state_of(self.clients[0].redis)

    def compare(self, *commands, client=None):
        """Sends the commands to both servers. After an error, checks that ticketd has changed
        nothing since compare_state(), deletes all keys, and returns false."""
        client = client or self.random.choice(self.clients)

        def ask_until_compiled():
            replies = ask(client.ticketd, commands)
            return None if "too many new scripts" in str(replies[-1]) else replies
        replies = wait_until(ask_until_compiled, "room for a new script")
        failed = isinstance(replies[-1], ReplyError)
        is_known_difference = failed and DIFFERENCES.search(str(replies[-1]))
        # Redis may run such a script for minutes, or return a table that contains itself.
        skips_redis = is_known_difference and commands[0][0] == "EVAL"
        expected = replies if skips_redis else ask(client.redis, commands)
        # Where one command of a transaction fails in Redis, ticketd may discard all of them.
        is_discarded = (str(replies[-1]).startswith("EXECABORT") and isinstance(expected[-1], list)
                        and ERROR in comparable(expected[-1]))
        if not (is_known_difference or (failed and is_discarded)):
            self.assertEqual(comparable(expected), comparable(replies), (commands, replies))
        if failed:  # unlike ticketd, Redis keeps the changes of a script that fails
            after = state_of(client.ticketd)
            self.assertEqual(self.state.locks, after.locks, (commands, replies))
            if commands[0][0] != "EVAL":  # a script's counter stays changed
                self.assertEqual(self.state.counters, after.counters, (commands, replies))
            for connection in client:
                for keys in (LOCKS, COUNTERS):
                    self.assertIsInstance(connection.ask("DEL", *keys), int)
        else:
            self.successes += 1
        return not failed

    def compare_state(self):
        client = self.random.choice(self.clients)
        self.state = state_of(client.redis)
        self.assertEqual(self.state, state_of(client.ticketd))


class OneAtATime(BothServers):
    def test_commands(self):
        rounds = scaled(2000, at_least=300)
        for _ in range(rounds):
            self.compare(command(self.random, LOCK_COMMANDS + COUNTER_COMMANDS + WRONG_TIMES))
            self.compare_state()
        self.assertGreater(self.successes, rounds * 0.6)

    def test_each_lock_command_that_shares_the_log_entry_of_another(self):
        for template in LOCK_COMMANDS * 10:
            self.compare(command(self.random, ["SETNX $lock $token"]))
            self.compare_state()
            self.compare(["EXISTS", *LOCKS], command(self.random, [template]))
            self.compare_state()

    def test_transactions(self):
        rounds = scaled(1000, at_least=200)
        for _ in range(rounds):
            templates = self.random.choice((LOCK_COMMANDS, COUNTER_COMMANDS))
            # ticketd refuses these at another moment than Redis, or fails only them.
            templates = [each for each in templates if each not in (
                "MSETNX $lock $token $lock", "INCRBY $counter $number", "SET $counter $number")]
            queued = [command(self.random, templates) for _ in range(self.random.randrange(5))]
            self.compare(["MULTI"], *queued, ["EXEC"])
            self.compare_state()
        self.assertGreater(self.successes, rounds * 0.5)

    def test_watched_transactions(self):
        rounds = scaled(500, at_least=100)
        for turn in range(rounds):
            watcher, other = self.random.sample(self.clients, 2)
            watch = command(self.random, ["WATCH $lock", "WATCH $lock $lock"])
            self.compare(watch, client=watcher)
            changes = (f"GETSET $lock {turn}x", "SETNX $lock $token", "DEL $lock",
                       "EXPIRE $lock 3600", "PERSIST $lock", "GET $lock")
            self.compare(command(self.random, changes), client=self.random.choice((watcher, other)))
            self.compare(["MULTI"], command(self.random, changes), ["EXEC"], client=watcher)
            self.compare_state()
        self.assertEqual(3 * rounds, self.successes)

    def test_a_watch_notices_each_change_that_its_client_has_seen_in_any_way(self):
        def in_script(words):
            return ("EVAL", "return redis.call(unpack(ARGV))", 0, *words)
        changes = (("SETNX", "a", "ann"), ("DEL", "a"), ("EXPIRE", "a", 3600), ("PERSIST", "a"))
        reads = (("GET", "a"), ("MGET", "b", "a"), ("EXISTS", "a"), ("TTL", "a"),
                 ("GETRANGE", "a", 0, 1))
        watcher, other = self.clients
        for before, first, second, wrap in itertools.product(changes[:2], changes, changes,
                                                             (tuple, in_script)):
            for read in (None, *reads):  # without a read, the watcher makes the changes itself
                self.compare(("DEL", "a"), before, ("WATCH", "a"), client=watcher)
                for change in (first, second):
                    if read:
                        self.compare(change, client=other)
                    self.compare(wrap(read or change), client=watcher)
                self.assertTrue(self.compare(["MULTI"], ["GET", "a"], ["EXEC"], client=watcher))

    def test_scripts(self):
        rounds = scaled(3000, at_least=500)
        for _ in range(rounds):
            self.compare(script(self.random, self.random.choice((LOCK_COMMANDS, COUNTER_COMMANDS))))
            self.compare_state()
        self.assertGreater(self.successes, rounds * 0.3)

    def test_each_pair_of_counter_commands_in_a_script(self):
        for pair in itertools.product(sorted(set(COUNTER_COMMANDS)), repeat=2):
            for second_key in COUNTERS:
                self.compare(["DEL", *COUNTERS], ["INCR", self.random.choice(COUNTERS)])
                self.compare_state()
                calls = (command(self.random, [template.replace("$counter", key, 1)])
                         for template, key in zip(pair, (COUNTERS[0], second_key)))
                results = ", ".join(f"redis.call{tuple(words)}" for words in calls)
                self.compare(["EVAL", f"return {{{results}}}", 0])
                self.compare_state()


class Races(BothServers):
    """Two clients use the same key at once. One of them asks a follower that is behind."""
    NODES = 3

    def random_work(self, key):
        """Returns a list of commands for a lock or a counter: one, a transaction or a script."""
        def one(*templates):
            usual = RACING_FOR_LOCKS if key in LOCKS else RACING_FOR_COUNTERS
            return command(self.random, [each.replace("$key", key) for each in templates or usual])
        if key in LOCKS:
            steps = one("GET $key", "TTL $key", "EXISTS $lock"), one(), one()
        else:
            steps = (one("EXISTS $key"), one("INCR $key", "GET $key"),
                     one("SET $key $number", "SETNX $key $number"))
        padded = [word for words in steps for word in [len(words), *words, *[""] * 9][:10]]
        return self.random.choice(([one()], [one()], [["MULTI"], one(), one(), ["EXEC"]],
                                   [["EVAL", DECIDE, 0, *padded]]))

    def outcome_in_redis(self, works, order):
        """Returns the replies and the state after running `works` in this order on self.state."""
        redis = self.clients[0].redis
        ask(redis, [["FLUSHALL"]] + [
            ["SET", key, value.decode(), *(["EX", ttl] if ttl > 0 else [])]
            for keys, (values, *ttls) in zip((LOCKS, COUNTERS), self.state)
            for key, value, ttl in zip(keys, values, ttls) if value])
        replies = {index: comparable(ask(redis, works[index])) for index in order}
        return [replies[index] for index in sorted(replies)], state_of(redis)

    def race(self, works):
        """Runs the first work while node 3 is paused, so that it falls behind. Then runs the other
        two at the same time, the last one at node 3. Returns the replies of all three."""
        first, second = (each.ticketd for each in self.random.choices(self.clients[:2], k=2))
        self.cluster[3].pause()
        replies = [ask(first, works[0])]
        racers = [(second, works[1]), (self.clients[2].ticketd, works[2])]
        for connection, work in racers:
            connection.send(b"".join(request(*words) for words in work))
        self.cluster[3].resume()
        return replies + [[connection.reply() for _ in work] for connection, work in racers]

    def test_the_outcome_is_that_of_redis_in_one_of_the_two_orders(self):
        self.cluster.wait_voters(1, 2, 3)
        leader, rounds = self.clients[0].ticketd, scaled(400, at_least=100)
        for _ in range(rounds):
            key = self.random.choice(("a", "a", "n1"))
            if self.random.random() < 0.3 or key in COUNTERS:
                leader.ask("DEL", key)
            self.state = state_of(self.clients[2].ticketd)
            works = [self.random_work(key) for _ in range(3)]
            if key in COUNTERS and self.random.random() < 0.7:
                works[0] = [["PING"]]  # lets the others race to create the counter
            replies = self.race(works)
            if not DIFFERENCES.search(str(replies)):
                self.successes += 1
                self.assertIn((comparable(replies), state_of(leader)),
                              [self.outcome_in_redis(works, order)
                               for order in ((0, 1, 2), (0, 2, 1))], (self.state, works))
        self.assertGreater(self.successes, rounds * 0.3)


if __name__ == "__main__":
    main()
