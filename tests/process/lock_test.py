#!/usr/bin/python3
# ctest: usual sanitizers
"""Locks over HTTP, at the leader and at followers."""

import itertools
import json
import os
from urllib.parse import quote, urlencode

from support import isolation
from support.harness import Cluster, ProcessTest, close_cleanly, main
from support.http_client import Connection, curl, request_bytes
from support.node import ticketd
from support.pace import SLOWDOWN, assert_holds, wait_until
from support.redis_client import redis_cli

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

JSON = ("-H", "Accept: application/json")
LONG_MS = 600_000


class LockTest(ProcessTest):
    """Each test uses a lock that is named after it."""

    def setUp(self):
        self.name = self.id().rpartition(".")[2]

    def ask(self, method, node, *options, **parameters):
        query = urlencode(parameters)
        return curl("-X", method, *options, f"{node.url}lock/{quote(self.name, '')}?{query}")

    def take(self, node, owner, ttl_ms=LONG_MS, **parameters):
        """Takes the lock and returns its fencing number. Retries while there is no leader."""
        def attempt():
            response = self.ask("POST", node, owner=owner, ttl_ms=ttl_ms, **parameters)
            self.assertIn(response.status, (200, 503, 504), response)
            return response.status == 200 and int(response.text)
        return wait_until(attempt, f"the lock for {owner}")

    def show(self, node):
        def attempt():
            response = self.ask("GET", node, *JSON)
            return response.status != 503 and json.loads(response.text)
        return wait_until(attempt, "the state of the lock")

    def send(self, node, method, **parameters):
        """Sends a request without waiting. Returns the connection on which the response will
        arrive."""
        connection = self.enterContext(Connection(node.http_endpoint))
        connection.send(request_bytes(method, f"/lock/{self.name}?{urlencode(parameters)}"))
        return connection

    def enqueue(self, node, owner):
        waiting = self.show(node)["waiting"]
        connection = self.send(node, "POST", owner=owner, ttl_ms=LONG_MS, wait_ms=LONG_MS)
        wait_until(lambda: self.show(node)["waiting"] > waiting, f"{owner} in the queue")
        return connection

    def assert_answer(self, status, pattern, response):
        self.assertEqual(status, response.status, response)
        self.assertRegex(response.text, pattern)


class SharedCluster(LockTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3)
        cls.nodes = list(cls.cluster.nodes.values())

    def test_each_operation_on_a_lock_may_be_sent_to_a_different_node(self):
        one, two, three = self.cluster[1], self.cluster[2], self.cluster[3]
        taken = curl("-d", "owner=ann", "-d", "text=10.0.0.7:80", f"{one.url}lock/{self.name}")
        self.assert_answer(200, r"^\d{16}$", taken)
        number = int(taken.text)
        self.assertEqual(number, self.take(two, "ann"))
        self.assert_answer(409, f"^Not taken: .* held by ann with number {number} .*: 10.0.0.7:80$",
                           self.ask("POST", two, owner="bob"))
        self.assert_answer(200, f"^{number}$", self.ask("PUT", three, owner="ann", number=number))
        for wrong in ({"owner": "bob", "number": number}, {"owner": "ann", "number": number - 1}):
            self.assert_answer(409, "^Not renewed", self.ask("PUT", three, **wrong))
            self.assert_answer(409, "^Not released", self.ask("DELETE", three, **wrong))
        self.assert_answer(409, "fencing number", self.ask("DELETE", three, owner="ann"))
        for node in self.nodes:
            self.assert_answer(200, "is free", self.ask("DELETE", node, owner="ann", number=number))
        self.assert_answer(404, "is free", self.ask("GET", one))
        self.assertGreater(self.take(one, "ann"), number)

    def test_a_waiting_client_gets_the_lock_when_the_holder_lets_it_expire(self):
        number = self.take(self.nodes[0], "ann", ttl_ms=300)
        self.assertGreater(self.take(self.nodes[1], "bob", wait_ms=LONG_MS), number)
        self.assert_answer(409, "held by bob", self.ask("PUT", self.nodes[2], owner="ann",
                                                        number=number))
        self.assert_answer(409, "held by bob", self.ask("POST", self.nodes[2], owner="cy",
                                                        wait_ms=50))

    def test_waiters_at_all_nodes_are_served_in_order_unless_they_disconnect(self):
        owner, number = "ann", self.take(self.nodes[0], "ann")
        self.enqueue(self.nodes[1], "gone").close()
        wait_until(lambda: self.show(self.nodes[0])["waiting"] == 0, "an empty queue")
        waiting = [(f"at-{node.id}", self.enqueue(node, f"at-{node.id}")) for node in self.nodes]
        for next_owner, connection in waiting:
            self.assert_answer(200, next_owner, self.ask("DELETE", self.nodes[0], owner=owner,
                                                         number=number))
            owner, number = next_owner, int(connection.response().text)

    def test_a_get_request_can_wait_until_the_lock_has_a_new_holder(self):
        reader = self.send(self.nodes[1], "GET", number=0, wait_ms=LONG_MS)
        self.assert_answer(404, "is free", self.ask("GET", self.nodes[1], number=0, wait_ms=20))
        self.take(self.nodes[0], "ann", text="10.0.0.7:80")
        self.assert_answer(200, ": 10.0.0.7:80$", reader.response())

    def test_the_status_of_every_node_says_when_a_lock_expires(self):
        self.take(self.nodes[0], "ann", ttl_ms=6 * LONG_MS)
        self.cluster.wait_equal()
        for node in self.nodes:
            shown = {lock["name"]: lock for lock in node.status()["locks"]["first"]}
            self.assertTrue(5 * LONG_MS < shown[self.name]["expires_in_ms"] <= 6 * LONG_MS, shown)
            self.assertRegex(node.ticketd("status").out, rf"{self.name} .* in \d\d min")

    def test_control_characters_do_not_break_the_lines_of_the_lock_list(self):
        prefix = self.name
        for suffix in ("/1\n", "/2\x1b[0m", "/3ä"):
            self.name = prefix + suffix
            self.take(self.nodes[0], "a\r\nb", text='"\0')
        url = f"{self.nodes[1].url}lock?prefix={prefix}"
        self.assertEqual(3, len(curl(url).text.splitlines()))
        page = json.loads(curl(*JSON, url + "&limit=2").text)
        self.assertEqual([("a\r\nb", '"\0')] * 2, [(x["owner"], x["text"]) for x in page["locks"]])
        page = json.loads(curl(*JSON, f"{url}&after={quote(page['next'])}").text)
        self.assertEqual(([self.name], None), ([x["name"] for x in page["locks"]], page["next"]))

    def test_an_invalid_lock_request_gets_a_specific_error_and_changes_nothing(self):
        node = self.nodes[0]
        self.assert_answer(400, "add owner=ID", self.ask("POST", node))
        self.assert_answer(400, "ttl_ms must be", self.ask("POST", node, owner="a", ttl_ms="30s"))
        self.assert_answer(400, "more than once",
                           self.ask("POST", node, "-d", "owner=b", owner="a"))
        self.assert_answer(400, "number is missing", self.ask("PUT", node, owner="a"))
        self.assert_answer(400, "wait_ms requires number", self.ask("GET", node, wait_ms=1))
        self.assert_answer(415, "form", self.ask("POST", node, "-F", "owner=a"))
        self.assert_answer(404, "%2F", curl("-d", "owner=a", node.url + "lock/a/b"))
        self.assertFalse(self.show(node)["held"])

    def test_every_wait_of_an_owner_ends_when_it_leaves_the_queue(self):
        number = self.take(self.nodes[0], "ann")
        other = self.enqueue(self.nodes[0], "cy")
        for node in self.nodes:
            waiting = self.enqueue(node, "bob")
            self.assertEqual(200, self.ask("DELETE", self.nodes[1], owner="bob").status)
            self.assertEqual("lock-held", waiting.response().headers["ticketd-error"])
        # The newest request decides how long the owner stays.
        waiting = self.enqueue(self.nodes[1], "bob")
        self.assertEqual(409, self.ask("POST", self.nodes[2], owner="bob", wait_ms=1).status)
        self.assertEqual(409, waiting.response().status)
        self.ask("DELETE", self.nodes[0], owner="ann", number=number)
        self.assertEqual(200, other.response().status)

    def test_an_owner_keeps_its_place_when_the_earlier_of_two_requests_ends(self):
        node = self.cluster.leader()
        number = self.take(node, "ann")
        connection = self.send(node, "POST", owner="bob", wait_ms=1500 * SLOWDOWN)
        wait_until(lambda: self.show(node)["waiting"], "bob in the queue")
        later = self.send(self.cluster.followers()[0], "POST", owner="bob", wait_ms=LONG_MS)
        self.enqueue(node, "cy")
        self.assertEqual(409, connection.response().status)
        self.ask("DELETE", node, owner="ann", number=number)
        self.assertEqual(200, later.response().status)


class OwnCluster(LockTest):
    def test_an_older_poll_gets_the_lock_if_the_node_of_the_newest_is_frozen(self):
        cluster = self.new_cluster(3)
        healthy, frozen = cluster.leader(), cluster.followers()[0]
        number = self.take(healthy, "ann")
        newest = self.send(frozen, "POST", owner="bob", ttl_ms=LONG_MS, wait_ms=LONG_MS, poll=2)
        wait_until(lambda: self.show(healthy)["waiting"], "bob in the queue")
        frozen.pause()
        self.addCleanup(frozen.resume)
        older = self.send(healthy, "POST", owner="bob", wait_ms=LONG_MS, poll=1)
        self.enqueue(healthy, "cy")
        self.ask("DELETE", healthy, owner="ann", number=number)
        self.assertEqual(200, older.response().status)
        newest.close()
        frozen.resume()
        assert_holds(lambda: self.show(healthy)["owner"] == "bob", "the lock is held", 2)

    def test_a_renewal_keeps_the_time_to_live_after_a_wait_and_a_restart(self):
        cluster = self.new_cluster(2)
        number = self.take(cluster[1], "ann", ttl_ms=2 * LONG_MS)
        waiting = self.enqueue(cluster[2], "bob")
        self.ask("DELETE", cluster[1], owner="ann", number=number)
        number = waiting.response().text
        self.assertEqual(0, cluster[2].stop())
        cluster[2].rejoin()
        cluster.lead(cluster[2])
        renewals = (("PUT", {"number": number}), ("POST", {}))
        for node, (method, own) in itertools.product(cluster.running, renewals):
            for given in ({}, {"ttl_ms": 30_000}):
                lock = json.loads(self.ask(method, node, *JSON, owner="bob", **own, **given).text)
                self.assertEqual(not given, lock["expires_in_ms"] == LONG_MS, lock)

    def test_a_lock_keeps_its_holder_and_waiters_across_failover_and_restart(self):
        cluster = self.new_cluster(3)
        leader, follower = cluster.leader(), cluster.followers()[0]
        number = self.take(leader, "ann")
        first, second = self.enqueue(follower, "bob"), self.enqueue(follower, "cy")
        leader.kill()
        wait_until(lambda: self.ask("DELETE", follower, owner="ann", number=number).status == 200,
                   "the release")
        self.assertEqual(number + 1, int(first.response().text))
        for node in cluster.running:
            node.stop()
        self.assert_answer(504, "Repeat it with the same owner", second.response())
        for node in cluster.nodes.values():
            node.rejoin(wait=False)
        cluster.leader()
        shown = self.show(leader)
        self.assertEqual(("bob", str(number + 1), 1),
                         (shown["owner"], shown["number"], shown["waiting"]))

    def test_fencing_numbers_increase_even_if_the_same_backup_is_restored_twice(self):
        cluster = self.new_cluster(1)
        node = cluster[1]
        number = old = self.take(node, "ann")
        backup = cluster.directory / "backup"
        self.assert_exit(0, node.ticketd("backup", backup))
        for _ in range(2):
            self.name, name = "later", self.name
            later = self.take(node, "bob")
            self.assertGreater(later, number)
            self.name = name
            node.stop()
            node = cluster.add(node.id + 1)
            self.assert_exit(0, ticketd(*node.command_line("restore", backup, "--id", node.id,
                                                           "--forward", 0, "--yes")))
            node.rejoin()
            self.show(node)
            self.assert_answer(409, "^Not renewed", self.ask("PUT", node, owner="ann", number=old))
            number = self.take(node, "ann")
            self.assertGreater(number, later)

    def test_scripts_and_reads_agree_on_the_number_of_a_lock_after_a_restore(self):
        number = "redis.call('LOCK.NUMBER', KEYS[1], 'ann')"
        extend = f"redis.call('PEXPIRE', KEYS[1], redis.call('PTTL', KEYS[1]) + {LONG_MS})"
        scripts = {"after": f"{extend} return {number}",
                   "before": f"local n = {number} {extend} return n",
                   "set": f"redis.call('SET', KEYS[1], 'ann') return {number}",
                   "checked": f"if {number} == tonumber(ARGV[1]) then return {extend} end"}
        cluster = self.new_cluster(1)
        old = {}
        for self.name in scripts:
            old[self.name] = self.take(cluster[1], "ann")
        backup = cluster.directory / "backup"
        self.assert_exit(0, cluster[1].ticketd("backup", backup))
        cluster[1].stop()
        node = cluster.add(2, redis=True)
        self.assert_exit(0, ticketd(*node.command_line("restore", backup, "--id", node.id,
                                                       "--forward", 0, "--yes")))
        node.rejoin()
        self.assertEqual(200, curl("-d", "", node.url).status)

        def agreed_number():
            shown = self.show(node)["number"]
            listed = json.loads(curl(*JSON, node.url + "lock").text)["locks"]
            for locks in (listed, node.status()["locks"]["first"]):
                self.assertIn((self.name, shown), [(x["name"], x["number"]) for x in locks])
            self.assertEqual(f"(integer) {shown}", redis_cli(node, "LOCK.NUMBER", self.name, "ann"))
            return int(shown)

        for self.name, script in scripts.items():
            with self.noting(self.name):
                self.assertEqual(old[self.name], agreed_number())
                reply = redis_cli(node, "EVAL", script, 1, self.name, old[self.name])
                new = agreed_number()
                self.assertGreater(new, max(old.values()))
                self.assertRegex(reply, "UNKNOWN" if self.name == "checked" else f" {new}$")
                self.assertEqual(new, self.take(node, "ann"))
                self.assertLess(self.show(node)["expires_in_ms"] or 0, 2 * LONG_MS + 1_000)

    def start_with_few_connections(self):
        """Starts a node that allows 100 connections."""
        # Drop CAP_SYS_RESOURCE, with which root could raise the limit.
        unprivileged = ["setpriv", "--bounding-set=-sys_resource", "--"] if os.getuid() == 0 else []
        return self.new_cluster().add(1, under=[*unprivileged, "prlimit", "--nofile=200"]).start()

    def test_requests_that_wait_leave_connections_for_other_clients(self):
        node = self.start_with_few_connections()
        number = self.take(node, "ann")
        with Connection(node.http_endpoint) as observer:
            def is_queued(count):
                return f", {count} waiting" in observer.request("GET", f"/lock/{self.name}").text
            wait_until(lambda: 'connections{protocol="http"} 1\n' in
                       observer.request("GET", "/metrics").text, "no other connection")
            waiting = [self.send(node, "POST", owner=i, wait_ms=LONG_MS) for i in range(89)]
            wait_until(lambda: is_queued(len(waiting)), "all waiters in the queue")
            for method, target in (("POST", f"/lock/{self.name}?owner=late&wait_ms={LONG_MS}"),
                                   ("GET", f"/lock/{self.name}?number={number}&wait_ms={LONG_MS}"),
                                   ("GET", "/seq/a?at_least=1")):
                with Connection(node.http_endpoint) as late:
                    self.assert_answer(503, "requests that wait", late.request(method, target))
                    self.assertTrue(late.closed_by_server())
            self.assertTrue(is_queued(len(waiting)))
            self.assertEqual(number, self.take(node, "ann", wait_ms=LONG_MS))
            self.assertEqual(200, curl("-X", "POST", node.url).status)
            self.assert_answer(200, "held by", self.ask("DELETE", node, owner="ann", number=number))

    def test_a_holder_can_renew_and_release_while_all_connections_are_in_use(self):
        node = self.start_with_few_connections()
        number = self.take(node, "ann")
        self.assertIn(503, (self.send(node, "GET").response().status for _ in range(101)))
        self.assert_answer(200, f"^{number}$", self.ask("PUT", node, owner="ann", number=number))
        self.assert_answer(200, "is free", self.ask("DELETE", node, owner="ann", number=number))


if __name__ == "__main__":
    main()
