#!/usr/bin/python3
"""Compares the HTTP API, the Redis protocol and the command line with models of the services.

What happens: users with random permissions send random requests, some of them invalid, to a leader
and a follower. Between rounds, the leader changes or the follower restarts.
What must hold: each reply, and the totals in /metrics and /status, are what the models predict.
To add a case: add a request to an @operation in support/models/, or add an operation."""

import inspect
import itertools
import json
import re
from collections import namedtuple

from support.harness import SLOWDOWN, ProcessTest, main, scaled, seeded_random, wait_until
from support.model_client import ModelClient, Step
from support.models import ANYTHING, FORBIDDEN, INVALID, NOT_UTF8, QUEUED, Cli, Http, Redis
from support.models.locks import Locks
from support.models.sequences import Sequences
from support.models.series import Series
from support.users import Users, reload

# The permissions that can be limited to some names.
NAMED_PERMISSIONS = ("take", "read", "advance", "delete", "lock")
ROUNDS, REQUESTS_PER_ROUND = 8, 400
LONGER_PIPELINE_CHANCE, NEW_COMMAND_CHANCE = 0.7, 0.7


class User(namedtuple("User", "name patterns")):
    """`patterns` maps each permission to the names, and prefixes such as "a*", that it covers."""

    def may(self, permission, name, is_prefix=False):
        """With `is_prefix`, the user needs the permission for all names that begin with `name`."""
        return any(name.startswith(pattern[:-1]) if pattern.endswith("*")
                   else name == pattern and not is_prefix for pattern in self.patterns[permission])

    def grants(self):
        return " ".join(["observe", *(f"{permission}:{','.join(patterns)}" for permission, patterns
                                      in self.patterns.items() if patterns)])


ROOT = User("root", dict.fromkeys(NAMED_PERMISSIONS, ("*",)))

# `operation` is a method of `model`, and `request` is one way to ask a node for the same thing.
Call = namedtuple("Call", "model operation request arguments is_invalid")


def predict(user, call):
    """Applies the call to its model, and returns a Step with the prediction."""
    operation, arguments = call.operation, call.arguments
    names = [arguments[each] for each in ("name", "name2") if arguments.get(each)]
    if not operation.permission:
        is_allowed = True  # the operation checks the permission itself
    elif names:
        is_allowed = all(user.may(operation.permission, name) for name in names)
    else:
        is_allowed = user.may(operation.permission, arguments["prefix"] or "", is_prefix=True)
    if call.is_invalid or not is_allowed:
        outcome, reply_by_format = INVALID if call.is_invalid else FORBIDDEN, {}
    else:
        outcome, reply_by_format = operation(call.model, user, **arguments)
    label = operation.operation_label
    if label == "lock_wait" and outcome == FORBIDDEN:
        label = "lock"  # the node refuses the request before it sees that it would wait
    return Step(call.request, arguments, label, outcome, reply_by_format)


class RepliesMatchModels(ProcessTest):  # pylint: disable=too-many-instance-attributes
    def setUp(self):
        self.random = seeded_random()
        self.cluster = self.new_cluster()
        permissions = {"root": "admin", "ann": "read", "bob": "read"}
        self.access = Users(self.cluster.directory / "access", **permissions)
        self.cluster.options = [
            *self.access.node_options(), "--allow-delete",
            "--redis-counters", "n*",  # Redis keys that begin with n are counters, others are locks
            "--redirect", "proxy", "--redis-forward",  # the follower answers, and never redirects
            "--durability", "low", "--heartbeat", 20,  # for speed
            "--election-timeout", 2000 * SLOWDOWN, "--request-timeout", "15s"]
        self.cluster.begin(2, redis=True)
        self.clients = {node: self.connect(node) for node in self.cluster.running}
        self.sequences, self.series, self.locks = Sequences(), Series(self.download), Locks()
        self.stems = {}  # by model: the beginning of all its names in this round
        self.users = []

    def connect(self, node):
        client = ModelClient(node, self.access, self.random)
        self.addCleanup(client.close)
        return client

    def download(self, name, period):
        return self.cluster[1].ticketd("series", "list", name, "--csv",
                                       *([f"--period={period}"] if period else [])).out

    def choose_names_and_permissions(self, number):
        # Sequences and series may share names. Redis tells counters from locks by the "n".
        self.stems = {self.sequences: f"n{number:02}", self.series: f"n{number:02}",
                      self.locks: f"l{number:02}"}

        def patterns(permission):
            stem = self.stems[self.locks if permission == "lock" else self.series]
            return self.random.sample([f"{stem}a", f"{stem}a*", f"{stem}ab", f"{stem}b*",
                                       f"{stem}*"], self.random.randrange(3))
        self.users = [ROOT, *(User(name, {each: patterns(each) for each in NAMED_PERMISSIONS})
                              for name in ("ann", "bob"))]
        self.access.write(root="admin", **{user.name: user.grants() for user in self.users[1:]})
        reload(self.access.file, *self.clients)

    def random_operation(self, model, protocol):
        """Returns a method that has @operation, and one of its requests."""
        offers = [(method, request) for part in type(model).__mro__
                  for method in vars(part).values()
                  for request in getattr(method, "requests", ()) if isinstance(request, protocol)]
        return self.random.choices(offers, [method.weight for method, _ in offers])[0]

    def random_call(self, model, protocol, user):
        """Returns a random Call. The model offers values for each argument, depending on those
        before it. Sometimes, one of root's arguments is invalid."""
        operation, request = self.random_operation(model, protocol)
        _model, _user, *names = inspect.signature(operation).parameters
        arguments, invalid_arguments = dict.fromkeys(names), {}
        for name in filter(request.uses, names):
            valid, invalid = model.argument_values(self.stems[model], arguments)[name]
            arguments[name] = self.random.choice(
                [value for value in valid if request.is_optional(name) or value is not None])
            if protocol is Cli and model is self.sequences:  # commands accept any bytes as a key
                invalid = [value for value in invalid if NOT_UTF8 not in str(value)]
            if protocol is Cli and model is self.locks:  # `unlock --number=0` is well-formed
                invalid = [value for value in invalid if value != 0]
            if invalid:
                invalid_arguments[name] = self.random.choice(invalid)
        is_invalid = bool(invalid_arguments) and user is ROOT and self.random.random() < 0.15
        if is_invalid:
            arguments.update([self.random.choice(list(invalid_arguments.items()))])
        return Call(model, operation, request, arguments, is_invalid)

    def check_random_request(self):
        """Sends one request, or one Redis pipeline, and checks the replies."""
        client = self.random.choice(list(self.clients.values()))
        user = self.random.choice([ROOT, *self.users])
        protocol, = self.random.choices((Http, Redis, Cli), weights=(65, 28, 7))
        models = (self.sequences, self.series, self.series, self.series, self.locks)
        call = self.random_call(self.random.choice(models), protocol, user)
        steps = [predict(user, call)]
        # A pipeline ends when the model grants a lock to a waiter. Otherwise the next command could
        # take the lock away before the waiter has its answer.
        while protocol is Redis and self.random.random() < LONGER_PIPELINE_CHANCE and not any(
                each.expects_grant() for each in self.clients.values()):
            if self.random.random() < NEW_COMMAND_CHANCE:  # otherwise the command is repeated
                model = self.random.choice((call.model, self.random.choice(models)))
                call = self.random_call(model, protocol, user)
            steps.append(predict(user, call))
        with self.noting(f"{user} at node {client.node.id}, {[each.request for each in steps]}"):
            if protocol is Redis:
                client.ask_redis(user.name, steps)
            else:
                (client.ask_http if protocol is Http else client.ask_cli)(user.name, steps[0])
            if steps[0].outcome == QUEUED:
                self.wait_totals(client)  # no reply says that the waiter is in the queue
            self.check_new_holders(client)
            client.check_counts()

    def check_new_holders(self, client):
        """Checks the answers to waiters, and learns the fencing numbers of new holders."""
        for each in self.clients.values():
            each.check_waiters()
        for name, holder in self.locks.holders.items():
            if holder.number.value is None:  # the first comparison sets it: see models.Learned
                self.call_as_root(client, self.locks.show, name=name)

    @staticmethod
    def call_as_root(client, method, **given):
        """Checks the first request of a model's method. Arguments that are not given are None."""
        _user, *names = inspect.signature(method).parameters
        call = Call(method.__self__, method.__func__, method.requests[0],
                    dict.fromkeys(names) | given, is_invalid=False)
        client.ask_http(ROOT.name, predict(ROOT, call))

    @staticmethod
    def metrics(client, *names):
        text = client.get("/metrics")
        return {name: int(re.search(rf"\nticketd_{re.escape(name)} (\d+)", text)[1])
                for name in names}

    def wait_totals(self, client):
        totals = {**self.sequences.totals(), **self.series.totals(), **self.locks.totals()}
        wait_until(lambda: self.metrics(client, *totals) == totals,
                   lambda: f"{totals} instead of {self.metrics(client, *totals)}", 5)
        return totals

    def check_status(self, client):
        totals = self.wait_totals(client)
        expected = {
            "sequences": totals["sequences"], "keys": totals["idempotency_keys"],
            "locks": {"held": totals["locks_held"], "waiting": totals["lock_waiters"], "first": [
                {**self.locks.as_json(name), "since": ANYTHING}  # the status rounds it to seconds
                for name in sorted(self.locks.holders)[:20]]},  # it lists only the first 20
            "series": {"declared": totals["series"], "paused": totals["series_paused"],
                       "nearly_full": self.series.nearly_full_count(),
                       "behind": self.series.names_behind(),
                       "full_at": ANYTHING,  # an estimate of when the database is full
                       **{state: totals[f'series_numbers{{state="{state}"}}']
                          for state in ("issued", "void", "lost")}}}
        status = json.loads(client.get("/status"))
        for lock in status["locks"]["first"]:
            lock["held"] = True  # the status lists only held locks, so it has no such field
        self.assertEqual(expected, {field: status[field] for field in expected})

    def check_all_nodes(self):
        self.cluster.wait_equal()
        for client in self.clients.values():
            self.check_status(client)
            client.check_counts()

    def counter_offsets(self):
        """Returns the differences between the nodes' counters and the models'. A restart resets a
        node's counters, so the differences are constant only within a round."""
        nodes = [self.metrics(client, "tickets_total", "locks_granted_total", "locks_expired_total")
                 for client in self.clients.values()]
        # Only the leader counts tickets, the numbers that sequences issue. Each node counts locks.
        return {"tickets": sum(each["tickets_total"] for each in nodes) - self.sequences.issued,
                "grants": [each["locks_granted_total"] - len(self.locks.numbers) for each in nodes],
                "expiries": [each["locks_expired_total"] for each in nodes]}

    def restart_follower(self):
        follower, = self.cluster.followers()
        leader = self.clients[self.cluster.leader()]
        for step in list(self.clients[follower].waiting.values()):  # their connections will end
            self.call_as_root(leader, self.locks.leave_queue, name=step.arguments["name"],
                              owner=step.arguments["waiter"])
        self.check_new_holders(leader)
        self.clients[follower].close()
        self.assertEqual(0, follower.stop())
        self.clients[follower] = self.connect(follower.rejoin())

    def test_every_protocol_gives_the_results_of_the_models(self):
        for number in range(scaled(ROUNDS, at_least=3)):
            self.choose_names_and_permissions(number)
            self.check_all_nodes()
            before = self.counter_offsets()
            for _ in range(REQUESTS_PER_ROUND):
                self.check_random_request()
            self.check_all_nodes()
            self.assertEqual(before, self.counter_offsets())
            if number % 2:
                self.cluster.lead(*self.cluster.followers())
            else:
                self.restart_follower()
        self.check_all_nodes()

    def test_four_years_are_used_or_continued_in_every_order(self):
        # Random requests seldom give one series several continued periods.
        client = self.clients[self.cluster.leader()]
        for number, (years, continues) in enumerate(itertools.product(
                itertools.permutations(("2021", "2022", "2023", "2024")),
                itertools.product((False, True), repeat=4))):
            name = f"n{number}"
            self.call_as_root(client, self.series.declare, name=name, template="{year}-{number}")
            for year, is_continued in zip(years, continues):
                with self.noting(f"{year} of {years}, of which {continues} are continued"):
                    if is_continued:
                        self.call_as_root(client, self.series.continue_period, name=name,
                                          period=year, last=5)
                    else:
                        self.call_as_root(client, self.series.take, name=name, reference=year,
                                          date=f"{year}-06-01")


if __name__ == "__main__":
    main()
