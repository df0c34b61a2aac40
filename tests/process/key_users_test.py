#!/usr/bin/python3
# ctest: sanitizers
"""An idempotency key belongs to its user: in each protocol, at each node, and across the activation
of the log format that stores users."""

import itertools

import releases
from support import redis_client, release_data
from support.harness import ProcessTest, main
from support.http_client import Connection, curl
from support.node import ticketd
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
    def begin(self):
        """Starts a leader, and a node that forwards to it."""
        cluster = self.new_cluster(0, "--redis-forward")
        users = Users(cluster.directory / "access", ann="take", bob="take")
        users.write("take observe admin", ann="take", bob="take")
        cluster.options += users.node_options()
        cluster.begin(2, redis=True)
        return cluster, users

    def test_each_user_gets_a_number_of_its_own_and_the_same_one_again(self):
        cluster, users = self.begin()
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

    def test_a_key_from_before_users_answers_every_user_and_a_new_key_only_its_own(self):
        cluster = self.new_cluster()
        recorded = releases.unpack("1e378b6", "data", cluster.directory)["stopped"]
        node = cluster.add(1, *release_data.OPTIONS, redis=True,
                           directory=cluster.directory / "stopped")
        users = release_data.add_users(node, cluster.directory / "access")
        with Connection(node.rejoin().http_endpoint) as connection:
            for user in USERS:
                headers = [*users.bearer(user), "Idempotency-Key: key-0"]
                self.assertEqual(recorded["keys"][0],
                                 connection.post("/seq/keyed?count=3", headers).text)
        self.assertEqual([1, 2, 3], [by_http(users, user, node, "new") for user in USERS])


if __name__ == "__main__":
    main()
