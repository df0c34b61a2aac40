#!/usr/bin/python3
"""An idempotency key belongs to its user: in each protocol, at each node, and across the activation
of the log format that stores users."""

import itertools

import releases
from support import redis_client
from support.harness import TICKETD, ProcessTest, main
from support.http_client import curl
from support.node import ticketd
from support.tiers import tier
from support.users import Users

# None is a client without a token.
USERS = ("ann", None, "bob")


def by_http(users, user, node, key):
    headers = [*users.bearer(user), f"Idempotency-Key: {key}"]
    options = [word for header in headers for word in ("-H", header)]
    return int(curl("-d", "", *options, node.url + "seq/orders").text)


def by_redis(users, user, node, key, in_transaction=False):
    with redis_client.Connection((node.host, node.redis_port)) as connection:
        if user:
            connection.ask("AUTH", user, users.secrets[user])
        if in_transaction:
            connection.ask("MULTI")
        reply = connection.ask("TICKET", "orders", "IDEMPOTENT", key)
        return connection.ask("EXEC")[0] if in_transaction else reply


def by_transaction(users, user, node, key):
    return by_redis(users, user, node, key, in_transaction=True)


def by_command(users, user, node, key):
    words = ("next", "orders", "--idempotency-key", key)
    return int((users.ticketd(user, node, *words) if user else node.ticketd(*words)).out)


WAYS = (by_http, by_redis, by_transaction, by_command)


class KeysOfUsers(ProcessTest):
    def begin(self, *programs):
        """Starts a node for each program. The first one leads, and the others forward to it."""
        cluster = self.new_cluster(0, "--redis-forward")
        users = Users(cluster.directory / "access", ann="take", bob="take")
        users.write("take observe admin", ann="take", bob="take")
        cluster.options += users.node_options()
        for node_id, program in enumerate(programs, 1):
            node = cluster.add(node_id, redis=True)
            node.program = program
            if node_id == 1:
                node.start()
            else:
                node.join(cluster[1])
        return cluster, users

    def test_each_user_gets_a_number_of_its_own_and_the_same_one_again(self):
        cluster, users = self.begin(TICKETD, TICKETD)
        routes = list(itertools.product(WAYS, cluster.running))
        issued = []
        for key, (way, node) in enumerate(routes):
            with self.subTest(way=way.__name__, node=node.id):
                first = [way(users, user, node, key) for user in USERS]
                self.assertEqual(first, [by_http(users, user, cluster[1], key) for user in USERS])
                issued += first
        self.assertEqual(list(range(len(routes) * len(USERS))), issued)
        cluster.wait_equal()
        for node in cluster.running:
            self.assertEqual(0, node.stop())
            self.assert_exit(0, ticketd("verify", "--path", node.directory))

    @tier("gate")
    def test_a_retry_gets_its_first_answer_across_an_upgrade(self):
        old = releases.last_program()
        cluster, users = self.begin(old, TICKETD, old)
        first = {}
        for leader in cluster.running[:2]:
            cluster.lead(leader)
            for node, user in itertools.product(cluster.running, USERS):
                key = f"{leader.id}-{node.id}-{user}"
                first[user, key] = by_http(users, user, node, key)
        for node in (cluster[1], cluster[3]):
            self.assertEqual(0, node.stop())
            node.program = TICKETD
            node.rejoin()
            cluster.wait_equal()
        self.assert_exit(0, cluster[2].ticketd("upgrade"))
        self.assertEqual(releases.NEWEST_FORMAT, cluster.leader().status()["log_format"])
        for (user, key), number in first.items():
            self.assertEqual(number, by_http(users, user, cluster[3], key))
        self.assertEqual([len(first) + i for i, _ in enumerate(USERS)],
                         [by_http(users, user, cluster[3], "new") for user in USERS])


if __name__ == "__main__":
    main()
