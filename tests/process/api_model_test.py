#!/usr/bin/python3
"""Random users send random operations through every protocol to a leader and a follower. All
replies, lists, totals and counts of requests must be those of the models in support/models."""

import inspect
import json
import re
from collections import namedtuple

from support.model_client import COMMAND, HTTP, REDIS, Doors, Step, door_of
from support.harness import SLOWDOWN, ProcessTest, main, scaled, seeded_random, wait_until
from support.models import FORBIDDEN, INVALID, NOT_UTF8, QUEUED
from support.models.locks import Locks
from support.models.sequences import Sequences
from support.models.series import Series
from support.users import Users, reload

NAMED_PERMISSIONS = ("take", "read", "advance", "delete", "lock")


class User(namedtuple("User", "name patterns")):
    """`patterns` has the names and the prefixes for each permission."""

    def may(self, permission, name, is_prefix=False):
        return any(name.startswith(pattern[:-1]) if pattern.endswith("*")
                   else name == pattern and not is_prefix for pattern in self.patterns[permission])

    def grants(self):
        return " ".join(["observe", *(f"{permission}:{','.join(patterns)}" for permission, patterns
                                      in self.patterns.items() if patterns)])


ROOT = User("root", dict.fromkeys(NAMED_PERMISSIONS, ("*",)))


class EveryDoor(ProcessTest):  # pylint: disable=too-many-instance-attributes
    # Each episode has its own names and access rules.
    EPISODES, STEPS = 8, 400

    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster()
        self.access = Users(self.cluster.directory / "access", root="admin", ann="read", bob="read")
        self.cluster.options += [
            "--access", self.access.file, "--redis-counters", "n*", "--allow-delete",
            "--redirect", "proxy", "--redis-forward", "--durability", "low",
            "--election-timeout", 2000 * SLOWDOWN, "--heartbeat", 20, "--request-timeout", "15s"]
        self.cluster.begin(2, redis=True)
        self.doors = {node: self.connect(node) for node in self.cluster.running}
        self.sequences, self.series, self.locks = Sequences(), Series(), Locks()
        self.stems, self.users = {}, []

    def connect(self, node):
        doors = Doors(node, self.access.secrets, self.random)
        self.addCleanup(doors.close)
        return doors

    def begin_episode(self, number):
        # A sequence and a series with the same name are unrelated.
        self.stems = {self.sequences: f"n{number:02}", self.series: f"n{number:02}",
                      self.locks: f"l{number:02}"}

        def patterns(permission):
            stem = self.stems[self.locks if permission == "lock" else self.series]
            return self.random.sample([f"{stem}a", f"{stem}a*", f"{stem}ab", f"{stem}b*",
                                       f"{stem}*"], self.random.randrange(3))
        self.users = [ROOT, *(User(name, {each: patterns(each) for each in NAMED_PERMISSIONS})
                              for name in ("ann", "bob"))]
        self.access.write(root="admin", **{user.name: user.grants() for user in self.users[1:]})
        reload(self.access.file, *self.doors)

    # --- Random operations ------------------------------------------------------------------------

    def draw(self, model, door, user):
        """Returns an operation, a way to ask for it, and arguments. One of them may be invalid."""
        method, (template, part) = self.random.choice([
            (method, way) for method in vars(type(model)).values()
            for way in getattr(method, "ways", ()) if door_of(way[0]) == door])
        arguments = dict.fromkeys(list(inspect.signature(method).parameters)[2:])
        invalid = {}
        for field in (each for each in arguments if f"{{{each}}}" in template):
            good, bad = model.words(self.stems[model], arguments)[field]
            is_optional = f"={{{field}}}" in template
            arguments[field] = self.random.choice(
                [value for value in good if is_optional or value is not None])
            if door == COMMAND and model is self.sequences:  # commands accept any bytes as a key
                bad = [value for value in bad if NOT_UTF8 not in str(value)]
            if door == COMMAND and model is self.locks:  # for `unlock`, 0 is just a wrong number
                bad = [value for value in bad if value != 0]
            if bad:
                invalid[field] = self.random.choice(bad)
        is_invalid = bool(invalid) and user is ROOT and self.random.random() < 0.15
        if is_invalid:
            arguments.update([self.random.choice(list(invalid.items()))])
        return model, method, template, part, arguments, is_invalid

    @staticmethod
    def predict(user, drawn):
        model, method, template, part, arguments, is_invalid = drawn
        subjects = [(arguments[each], False) for each in ("name", "other") if arguments.get(each)]
        if is_invalid:
            verdict, result = INVALID, {}
        elif method.needs and not all(user.may(method.needs, *subject) for subject
                                      in subjects or [(arguments["prefix"] or "", True)]):
            verdict, result = FORBIDDEN, {}
        else:
            verdict, result = method(model, user, **arguments)
        # The permission is checked before the node reads that a request wants to wait.
        is_refused_wait = method.counted == "lock_wait" and verdict == FORBIDDEN
        counted = "lock" if is_refused_wait else method.counted
        return Step(counted, template, part, arguments, verdict, result)

    def act(self):
        doors = self.random.choice(list(self.doors.values()))
        user = self.random.choice([ROOT, *self.users])
        door, = self.random.choices((HTTP, REDIS, COMMAND), (65, 28, 7))
        models = (self.sequences, self.series, self.series, self.locks)
        drawn = self.draw(self.random.choice(models), door, user)
        steps = [self.predict(user, drawn)]
        # A waiter must get its answer before the next command can take the lock from it.
        while door == REDIS and self.random.random() < 0.7 and not any(
                each.has_answers() for each in self.doors.values()):
            if self.random.random() < 0.7:  # otherwise the command is repeated
                drawn = self.draw(self.random.choice((drawn[0], self.random.choice(models))), door,
                                  user)
            steps.append(self.predict(user, drawn))
        with self.noting(f"{user} at node {doors.node.id}, {[each.template for each in steps]}"):
            if door == REDIS:
                doors.ask_redis(user.name, steps)
            else:
                (doors.ask_http if door == HTTP else doors.ask_command)(user.name, steps[0])
            if steps[0].verdict == QUEUED:
                self.wait_totals(doors)
            self.settle(doors)
            doors.check_counts()

    def settle(self, doors):
        """Collects the answers to waiters, and learns the numbers of new holders."""
        for each in self.doors.values():
            each.check_waiters()
        for name, holder in self.locks.holders.items():
            if holder.number.value is None:
                self.ask_for_lock(doors, Locks.show, name=name)

    def ask_for_lock(self, doors, method, **arguments):
        """Asks as root, in the first way of the operation."""
        drawn = self.locks, method, *method.ways[0], arguments, False
        doors.ask_http(ROOT.name, self.predict(ROOT, drawn))

    # --- Totals -----------------------------------------------------------------------------------

    @staticmethod
    def metrics(doors, *names):
        text = doors.get("/metrics")
        return {name: int(re.search(rf"\nticketd_{re.escape(name)} (\d+)", text)[1])
                for name in names}

    def wait_totals(self, doors):
        totals = {**self.sequences.totals(), **self.series.totals(), **self.locks.totals()}
        wait_until(lambda: self.metrics(doors, *totals) == totals,
                   lambda: f"{totals} instead of {self.metrics(doors, *totals)}", 5)
        return totals

    def check_status(self, doors):
        totals = self.wait_totals(doors)
        views = [self.locks.view(name) for name in sorted(self.locks.holders)[:20]]
        expected = {
            "sequences": totals["sequences"], "keys": totals["idempotency_keys"],
            "locks": {"held": totals["locks_held"], "waiting": totals["lock_waiters"], "first": [
                {**view, "held": True, "since": None} for view in views]},
            "series": {"declared": totals["series"], "paused": 0, "full_at": None,
                       **{state: totals[f'series_numbers{{state="{state}"}}']
                          for state in ("issued", "void", "lost")}}}
        status = json.loads(doors.get("/status"))
        status["series"]["full_at"] = None
        for lock in status["locks"]["first"]:
            lock.update(held=True, since=None)
        self.assertEqual(expected, {field: status[field] for field in expected})

    def check_all_nodes(self):
        self.cluster.wait_equal()
        for doors in self.doors.values():
            self.check_status(doors)
            doors.check_counts()

    def growth(self):
        """Returns by how much the counters of the nodes are ahead of the models."""
        counters = [self.metrics(doors, "tickets_total", "locks_granted_total",
                                 "locks_expired_total") for doors in self.doors.values()]
        return (sum(each["tickets_total"] for each in counters) - self.sequences.issued,
                [(each["locks_granted_total"] - len(self.locks.numbers),
                  each["locks_expired_total"]) for each in counters])

    def restart_follower(self):
        follower, = self.cluster.followers()
        leader = self.doors[self.cluster.leader()]
        for _, step in list(self.doors[follower].waiting):
            self.ask_for_lock(leader, Locks.leave, name=step.arguments["name"],
                              owner=step.arguments["waiter"])
        self.settle(leader)
        self.doors[follower].close()
        self.assertEqual(0, follower.stop())
        self.doors[follower] = self.connect(follower.rejoin())

    def test_every_protocol_gives_the_results_of_the_models(self):
        for episode in range(scaled(self.EPISODES, at_least=3)):
            self.begin_episode(episode)
            self.check_all_nodes()
            before = self.growth()
            for _ in range(self.STEPS):
                self.act()
            self.check_all_nodes()
            self.assertEqual(before, self.growth())
            if episode % 2:
                self.cluster.lead(*self.cluster.followers())
            else:
                self.restart_follower()
        self.check_all_nodes()


if __name__ == "__main__":
    main()
