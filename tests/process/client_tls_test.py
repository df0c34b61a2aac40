#!/usr/bin/python3
# ctest: sanitizers
"""TLS on the ports for clients: with common clients, and while it is switched on and off."""

import re
import select
import shutil
import signal
import socket
import ssl
import subprocess
import threading
import unittest
from contextlib import suppress

from http_test import need_descriptors
from metrics_test import value
from support.certificates import Certificate
from support.harness import Cluster, ProcessTest, absent, close_cleanly, main, scaled, wait_until
from support.http_client import Connection, NoAnswer, NotConnected, curl, request_bytes, ticket
from support.redis_client import redis_cli
from support.tiers import tier

try:
    import redis
    NO_REDIS = None
except ImportError:
    NO_REDIS = absent("python3-redis")
try:
    from kazoo.client import KazooClient
    NO_KAZOO = None
except ImportError:
    NO_KAZOO = absent("python3-kazoo")
NO_NODE = None if shutil.which("node") else absent("nodejs")
NO_REDIS_TOOLS = None if shutil.which("redis-benchmark") else absent("redis-tools")

# Takes a ticket. Follows a redirect with another POST.
NODE_PROGRAM = """
const https = require('https');
const ca = require('fs').readFileSync(process.argv[1]);
const take = (url) => https.request(url, {method: 'POST', ca}, (answer) => {
  answer.resume();
  if (answer.headers.location) return take(answer.headers.location);
  answer.on('data', (text) => console.log(String(text)));
}).end();
take(process.argv[2]);
"""


class TlsConnection(Connection):
    """Like its base class, but over TLS."""

    def __init__(self, endpoint, certificate=None, context=None):
        super().__init__(endpoint)
        context = context or ssl.create_default_context(cafile=certificate.file)
        try:
            self._socket = context.wrap_socket(self._socket, server_hostname=endpoint[0])
        except OSError as error:
            self._socket.close()
            raise NotConnected(str(error)) from error

    def certificate(self):
        """Returns the server's certificate."""
        return self._socket.getpeercert(binary_form=True)


def first_flight():
    """Returns the bytes that a TLS client sends before the server answers."""
    sent = ssl.MemoryBIO()
    client = ssl.create_default_context().wrap_bio(ssl.MemoryBIO(), sent, server_hostname="a")
    with suppress(ssl.SSLWantReadError):
        client.do_handshake()
    return sent.read()


def https(node):
    return f"https://{node.http}/"


def speaks_tls(node, certificate):
    try:
        TlsConnection(node.http_endpoint, certificate).close()
        return True
    except NotConnected:
        return False


def speaks_plain_text(node):
    return curl(node.url + "livez").status == 200


class Clients(ProcessTest):
    """Common clients of a cluster that requires TLS."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.certificate = Certificate(cls.cluster.directory, "shop")
        cls.cluster.options += ["--tls-cert", cls.certificate.file,
                                "--tls-key", cls.certificate.key]
        cls.cluster.begin(3, redis=True, zookeeper=True)

    def connect(self, node):
        connection = TlsConnection(node.http_endpoint, self.certificate)
        self.addCleanup(connection.close)
        return connection

    def test_curl_follows_a_redirect_over_tls(self):
        follower = self.cluster.followers()[0]
        trust = ("--cacert", self.certificate.file)
        redirect = curl(*trust, "-d", "", https(follower))
        self.assertEqual((301, https(self.cluster.leader())),
                         (redirect.status, redirect.headers["location"]))
        self.assertEqual(200, curl(*trust, "-L", "--post301", "-d", "", https(follower)).status)
        self.assertIn(f"-X POST {https(follower)}\n", curl(*trust, https(follower)).text)

    @tier("gate")
    @unittest.skipIf(NO_NODE, NO_NODE)
    def test_nodejs_takes_a_ticket_over_tls(self):
        done = subprocess.run(
            ["node", "-e", NODE_PROGRAM, self.certificate.file, https(self.cluster.followers()[0])],
            check=True, capture_output=True, text=True, timeout=60)
        self.assertRegex(done.stdout, r"\A\d+\n\Z")

    @unittest.skipIf(NO_REDIS_TOOLS, NO_REDIS_TOOLS)
    def test_redis_cli_follows_a_redirect_over_tls(self):
        done = subprocess.run(["redis-cli", "-c", "--tls", "--cacert", self.certificate.file, "-p",
                               str(self.cluster.followers()[0].redis_port), "TICKET",
                               "by-redis-cli"], check=True, capture_output=True, text=True)
        self.assertEqual("0\n", done.stdout)

    @unittest.skipIf(NO_REDIS, NO_REDIS)
    def test_the_python_redis_client_takes_tickets_over_tls(self):
        leader = self.cluster.leader()
        client = redis.Redis(host=leader.host, port=leader.redis_port, ssl=True,
                             ssl_ca_certs=self.certificate.file)
        with client.pipeline(transaction=False) as pipeline:
            for _ in range(100):
                pipeline.execute_command("TICKET", "by-redis-py")
            self.assertEqual(list(range(100)), pipeline.execute())
        client.close()

    @unittest.skipIf(NO_KAZOO, NO_KAZOO)
    def test_kazoo_takes_a_lock_over_tls(self):
        hosts = ",".join(f"{node.host}:{node.zookeeper_port}" for node in self.cluster.running)
        client = KazooClient(hosts, use_ssl=True, ca=str(self.certificate.file),
                             certfile=str(self.certificate.file), keyfile=str(self.certificate.key))
        client.start()
        with client.Lock("/lock", "me"):
            self.assertEqual(["me"], client.Lock("/lock").contenders())
        client.stop()
        client.close()

    def test_pipelined_requests_are_answered_in_order(self):
        connection = self.connect(self.cluster.leader())
        rounds = scaled(50, at_least=5)
        numbers = []

        def take(count):
            numbers.extend(int(connection.response().body) for _ in range(count))

        # Each round sends 100 requests but reads only 90 responses, so a backlog builds up. Use a
        # single thread, because Python's TLS sockets are not thread-safe.
        for _ in range(rounds):
            connection.send(request_bytes("POST", "/seq/pipeline") * 100)
            take(90)
        take(10 * rounds)
        self.assertEqual(list(range(100 * rounds)), numbers)

    def test_a_slow_reader_receives_large_responses_intact(self):
        node = self.cluster.leader()
        connection = self.connect(node)
        one = connection.request("GET", "/openapi.json").body
        connection.send(request_bytes("GET", "/openapi.json") * 200)
        # The socket buffers are full, but the node still serves other clients.
        self.assertEqual(200, self.connect(node).request("GET", "/livez").status)
        for _ in range(200):
            self.assertEqual(one, connection.response().body)

    def test_metrics_count_http_and_https_requests_separately(self):
        node = self.cluster.leader()
        trust = ("--cacert", self.certificate.file)

        def figure(name, **labels):
            page = curl(*trust, https(node) + "metrics").text
            wanted = ",".join(f'{label}="{text}"' for label, text in labels.items())
            return float(re.search(rf"(?m)^{name}\{{{wanted}\}} (\S+)$", page)[1])

        labels = {"operation": "list", "outcome": "done"}
        before = figure("ticketd_requests_total", protocol="https", **labels)
        self.assertEqual(200, curl(*trust, https(node) + "seq").status)
        self.assertEqual(before + 1, figure("ticketd_requests_total", protocol="https", **labels))
        self.assertEqual(0, figure("ticketd_requests_total", protocol="http", **labels))
        self.assertLess(0, figure("ticketd_connections", protocol="https"))

    def test_plain_text_clients_are_told_to_use_tls(self):
        node = self.cluster.leader()
        answer = curl("-d", "", node.url)
        self.assertEqual((400, f"this port speaks HTTPS: {https(node)}\n"),
                         (answer.status, answer.text))
        self.assertEqual(400, curl(node.url + "livez").status)
        self.assertEqual("(error) ERR this port requires TLS: use redis-cli --tls",
                         redis_cli(node, "TICKET"))
        with socket.create_connection((node.host, node.zookeeper_port)) as client:
            client.sendall(b"ruok")
            self.assertEqual(b"", client.recv(1))
        node.wait_line(rf"rejecting 127.0.0.1 on port {node.zookeeper_port}: the client speaks "
                       "plain text, but --client-tls requires TLS on this port")

    def test_old_versions_of_tls_are_refused(self):
        node = self.cluster.leader()
        for version, fits in (("-tls1_1", False), ("-tls1_2", True), ("-tls1_3", True)):
            done = subprocess.run(
                ["openssl", "s_client", version, "-cipher", "DEFAULT@SECLEVEL=0",
                 "-connect", node.http], stdin=subprocess.DEVNULL, capture_output=True, check=False)
            self.assertEqual(fits, done.returncode == 0, done)

    def test_unfinished_handshakes_do_not_delay_other_clients(self):
        node = self.cluster.leader()
        for _ in range(200):
            client = socket.create_connection(node.http_endpoint)
            self.addCleanup(client.close)
            client.sendall(b"\x16\x03\x01")
        self.assertEqual(200, self.connect(node).request("GET", "/livez").status)

    def test_many_unfinished_handshakes_do_not_delay_clients_from_another_address(self):
        """Starts more handshakes than a node can have in progress. On a slow machine some of them
        time out meanwhile, so this counts how many were served first."""
        in_progress_max, count = 1_000, 1_200
        need_descriptors(self, count + 200)
        node = self.cluster.leader()
        hello = first_flight()
        answered = select.poll()
        for _ in range(count):
            client = socket.create_connection(node.http_endpoint, source_address=("127.0.0.2", 0))
            self.addCleanup(client.close)
            client.sendall(hello)
            answered.register(client, select.POLLIN)
        self.assertEqual(200, self.connect(node).request("GET", "/livez").status)
        self.assertLess(len(answered.poll(0)), in_progress_max)


class Taker(threading.Thread):
    """Takes tickets from one node over a series of connections, and records failures."""

    def __init__(self, node, certificate):
        super().__init__(daemon=True)
        self.node = node
        self.context = ssl.create_default_context(cafile=certificate.file)
        # Whether the next connection uses TLS.
        self.secure = False
        self.taken = {True: 0, False: 0}
        self.faults = []
        self.stopping = threading.Event()

    def run(self):
        while not self.stopping.is_set():
            secure = self.secure
            try:
                with (TlsConnection(self.node.http_endpoint, context=self.context) if secure
                      else Connection(self.node.http_endpoint)) as connection:
                    for _ in range(10):
                        response = connection.post("/seq/switched")
                        if response.status != 200:
                            self.faults.append((secure, response))
                        self.taken[secure] += 1
            except (NotConnected, NoAnswer) as error:
                self.faults.append((secure, error))

    def wait_taken(self, secure, more=30):
        goal = self.taken[secure] + more
        wait_until(lambda: self.taken[secure] >= goal or self.faults, "tickets under load")


class Switching(ProcessTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.new_cluster()
        self.certificate = Certificate(self.cluster.directory, "shop")

    def configure(self, mode):
        text = f"redirect = proxy\ntls_cert = {self.certificate.file}\n" \
               f"tls_key = {self.certificate.key}\nclient_tls = {mode}\n"
        (self.cluster.directory / "ticketd.conf").write_text(text, "utf-8")
        for node in self.cluster.running:
            node.terminate(signal.SIGHUP)

    def test_no_request_fails_while_tls_is_switched_on_and_off(self):
        self.configure("off")
        self.cluster.options += ["--config", self.cluster.directory / "ticketd.conf"]
        self.cluster.begin(3)
        nodes = self.cluster.running
        takers = [Taker(node, self.certificate) for node in nodes for _ in range(2)]
        for taker in takers:
            taker.start()

        def all_take(secure):
            for taker in takers:
                taker.secure = secure
            for taker in takers:
                taker.wait_taken(secure)

        def wait_all(condition, what):
            wait_until(lambda: all(condition(node) for node in nodes), what)

        all_take(secure=False)
        self.configure("accept")
        wait_all(lambda node: speaks_tls(node, self.certificate), "TLS at all nodes")
        all_take(secure=True)
        self.configure("require")
        wait_all(lambda node: not speaks_plain_text(node), "nodes that require TLS")
        all_take(secure=True)
        self.configure("accept")
        wait_all(speaks_plain_text, "plain text at all nodes")
        all_take(secure=False)
        self.configure("off")
        wait_all(lambda node: not speaks_tls(node, self.certificate), "nodes without TLS")
        all_take(secure=False)
        for taker in takers:
            taker.stopping.set()
        for taker in takers:
            taker.join()
            self.assertEqual([], taker.faults)

    def test_a_node_without_tls_logs_that_a_client_tried_to_use_tls(self):
        node = self.new_cluster(1)[1]
        with self.assertRaisesRegex(NotConnected, "wrong version number"):
            curl(https(node))
        node.wait_line("rejecting 127.0.0.1 on port .*the client speaks TLS, but this port does "
                       "not: set --tls-cert")
        self.assertEqual(1, value(node, "ticketd_connections_refused_total", protocol="http",
                                  reason="tls"))
        self.assertEqual(1, ticket(node))


if __name__ == "__main__":
    main()
