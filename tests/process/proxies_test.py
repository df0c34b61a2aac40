#!/usr/bin/python3
# ctest: long
"""The configurations in docs/operating/proxies.md work with the real nginx and
HAProxy: through restarts, with long waits for a lock, and without taking a number twice."""

import json
import re
import select

from support.checker import violations
from support.harness import ProcessTest, absent, main, scaled, wait_until
from support.http_client import Connection, curl, request_bytes
from support.load import Load
from support.node import ROOT
from support.proxies import DEFAULT_TIMEOUT_S, HaProxy, Nginx
from support.scripted_server import ScriptedServer, response

PAGE = (ROOT / "docs/operating/proxies.md").read_text("utf-8")
FOR_PORTS, _, FOR_SOCKETS = PAGE.partition("\n## Unix sockets\n")
PROXIES = (Nginx, HaProxy)
WAIT_MS_MAX = 3_600_000


class Proxies(ProcessTest):
    def setUp(self):
        for kind in PROXIES:
            if not kind.installed():
                self.skipTest(absent(kind.package))
        self.cluster = self.new_cluster()

    def start_nodes(self):
        """Starts three nodes with a --cluster list and the options on the page."""
        nodes = [self.cluster.add(number) for number in (1, 2, 3)]
        settings = re.findall(r"^    (\w+) = (\S+)$", FOR_PORTS, re.M)
        for node in nodes:
            node.options += ["--cluster", ",".join(each.peer for each in nodes),
                             "--http-socket", node.directory.parent / f"{node.id}.sock",
                             *(f"--{name}={value}" for name, value in settings)]
            node.rejoin("--found", "yes", wait=False)
        self.wait_healthy(nodes[0])
        return nodes

    def wait_healthy(self, node):
        wait_until(lambda: node.ticketd("status", "--check").code == 0, "a healthy cluster")

    def start_proxy(self, kind, configuration):
        proxy = kind(self.cluster.directory, configuration)
        self.addCleanup(proxy.stop)
        return proxy

    def in_front_of(self, kind, addresses):
        return self.start_proxy(kind, re.sub(
            r"tickets-(\d)\.example:8000", lambda found: addresses[int(found[1]) - 1],
            kind.documented(FOR_PORTS)))

    def test_a_rolling_restart_under_load_fails_no_request(self):
        nodes = self.start_nodes()
        history = []
        for kind in PROXIES:
            with self.subTest(kind.title):
                proxy = self.in_front_of(kind, [node.http for node in nodes])
                with Load([proxy], clients=8) as load:
                    for node in nodes:
                        load.wait_done(scaled(200, at_least=20))
                        self.assertEqual(0, node.stop())
                        load.wait_done(scaled(200, at_least=20))
                        node.rejoin()
                        self.wait_healthy(node)
                    load.wait_done(scaled(200, at_least=20))
                history += load.history()
                print(f"{kind.title}: {load.done_count()} numbers, failures: {load.reasons()}")
                self.assertEqual({}, load.reasons(), proxy.log.lines[-20:])
                self.assertEqual([], violations(history))
                self.assertEqual({proxy.http_endpoint}, {each.server for each in load.history()},
                                 "a client was redirected past the proxy")

    def test_the_largest_body_of_a_batch_reaches_the_node(self):
        node = self.cluster.add(1).start()
        curl("-X", "PUT", node.url + "series/s")
        body = b'{"takes":[{"reference":"a"}]}'.ljust(4 << 20)
        for kind in PROXIES:
            with Connection(self.in_front_of(kind, [node.http] * 3).http_endpoint) as connection:
                self.assertEqual('{"numbers":["1"]}',
                                 connection.post("/series/s/takes", body=body).text, kind.title)

    def test_a_request_that_got_503_goes_to_another_node_unchanged(self):
        for kind in PROXIES:
            with self.subTest(kind.title):
                servers = [ScriptedServer(self, [response(status, "7")])
                           for status in (503, 200, 200)]
                proxy = self.in_front_of(kind, [server.address for server in servers])
                for _ in range(6):
                    answer = curl("-d", "owner=ann", "-H", "Authorization: Bearer secret",
                                  proxy.url + "lock/a%2Fb%23?ttl_ms=5")
                    self.assertEqual((200, "7"), (answer.status, answer.text))
                self.assertTrue(servers[0].requests)
                self.assertEqual(
                    [("/lock/a%2Fb%23?ttl_ms=5", "Bearer secret", b"owner=ann")] * 6,
                    [(each.target, each.headers["Authorization"], each.body)
                     for server in servers[1:] for each in server.requests])

    def test_a_post_with_an_unknown_outcome_is_not_repeated(self):
        for kind in PROXIES:
            for script, status in (([""], 502), ([response(504)], 504), ([response(503), ""], 502)):
                with self.subTest(kind.title, script=script):
                    server = ScriptedServer(self, script)
                    proxy = self.in_front_of(kind, [server.address] * 3)
                    self.assertEqual(status, curl("-d", "", proxy.url + "seq/a").status)
                    self.assertEqual(len(script), len(server.requests))

    def test_the_documented_test_of_paths_passes_only_proxies_that_keep_references_apart(self):
        node = self.cluster.begin(1)[1]
        curl("-X", "PUT", node.url + "series/invoices")
        path, expected = re.search(r"\$ curl http://tickets.example:8080/(\S+)\n(.*\n)",
                                   FOR_PORTS).groups()
        for kind in PROXIES:
            proxy = self.in_front_of(kind, [node.http] * 3)
            self.assertEqual(expected, curl(proxy.url + path).text, kind.title)

        def replacing(old, new):
            return (f'if ($request_uri ~ "^(.*){old}(.*)$") {{ set $changed "$1{new}$2"; }}'
                    f"proxy_pass http://{node.http}$changed;")
        # Apache without nocanon decodes %25.
        for location in (f"proxy_pass http://{node.http}/;", replacing("%25", "%"),
                         replacing("%2F%2F", "%2F"), replacing("%2B", "%20")):
            proxy = self.start_proxy(
                Nginx, f"server {{ listen 8080; location / {{ {location} }} }}")
            self.assertNotEqual(expected, curl(proxy.url + path).text, location)

    def test_the_proxies_allow_the_longest_wait_for_a_lock(self):
        for kind in PROXIES:
            for text in (FOR_PORTS, FOR_SOCKETS):
                minutes = re.search(kind.response_minutes, kind.documented(text))
                self.assertGreater(int(minutes[1]) * 60_000, WAIT_MS_MAX, kind.title)

    def test_a_waiter_outlasts_default_timeouts_and_leaves_the_queue_when_it_disconnects(self):
        nodes = self.start_nodes()
        proxies = [self.in_front_of(kind, [node.http for node in nodes]) for kind in PROXIES]
        proxies += [self.start_proxy(kind, kind.documented(FOR_SOCKETS).replace(
            "/run/ticketd/http.sock", f"{self.cluster.directory}/1.sock")) for kind in PROXIES]
        locks = [f"{nodes[0].url}lock/{number}" for number in range(len(proxies))]

        def wait_for_queues(length):
            def lengths():
                return [json.loads(curl("-H", "Accept: application/json", lock).body)["waiting"]
                        for lock in locks]
            wait_until(lambda: set(lengths()) == {length},
                       lambda: f"{length} waiters behind each proxy: {lengths()}", 10)

        def queue_up(owner):
            connections = [self.enterContext(Connection(each.http_endpoint)) for each in proxies]
            for number, connection in enumerate(connections):
                connection.send(request_bytes(
                    "POST", f"/lock/{number}?owner={owner}&wait_ms={WAIT_MS_MAX}"))
            return connections

        held = [curl("-d", "owner=holder&ttl_ms=600000", lock).text for lock in locks]
        impatient = queue_up("impatient")
        wait_for_queues(1)
        patient = queue_up("patient")
        wait_for_queues(2)
        for connection in impatient:
            connection.close()
        self.assertEqual([], select.select(patient, [], [], 2 * DEFAULT_TIMEOUT_S)[0],
                         "a proxy ended the wait")
        wait_for_queues(1)
        for lock, number, connection in zip(locks, held, patient):
            curl("-X", "DELETE", f"{lock}?owner=holder&number={number}")
            self.assertEqual(200, connection.response().status)


if __name__ == "__main__":
    main()
