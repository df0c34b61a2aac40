#!/usr/bin/python3
# ctest: sanitizers
"""Access control with common clients, while access files change, and without an access file."""

import signal
import threading
import unittest

from support.certificates import Certificate
from support.harness import Cluster, ProcessTest, absent, close_cleanly, main, scaled, wait_until
from support.http_client import Connection, NotConnected, curl
from support.node import ticketd
from support.redis_client import redis_cli
from support.users import Users, fingerprints, reload, replace

try:
    from redis import Redis
    from redis.cluster import RedisCluster
    from redis.exceptions import AuthenticationError, NoPermissionError, ResponseError
    NO_REDIS_PY = None
except ImportError:
    NO_REDIS_PY = absent("python3-redis")
try:
    from kazoo.client import KazooClient
    from kazoo.exceptions import NoAuthError
    from kazoo.security import make_acl
    NO_KAZOO = None
except ImportError:
    NO_KAZOO = absent("python3-kazoo")


class Clients(ProcessTest):
    """Tests access control with common client programs on a three-node cluster."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.users = Users(cls.cluster.directory / "access", web="take:orders* read:orders*",
                          locks="tree", ops="admin")
        cls.cluster.options += ["--access", cls.users.file]
        cls.cluster.begin(3, redis=True, zookeeper=True)
        cls.cluster.lead(cls.cluster[1])

    def test_a_follower_checks_permissions_itself(self):
        url = self.cluster[2].url + "seq/orders"
        secret = self.users.secrets["web"]
        self.assertEqual(200, curl("-d", "", "-H", f"Authorization: Bearer {secret}", url).status)
        self.assertEqual(200, curl("-d", "", "-u", f"web:{secret}", url).status)
        refused = curl("-d", "", url)
        self.assertEqual((401, "a token is required to take orders"),
                         (refused.status, refused.text.partition(":")[0]))
        refused = curl("-X", "PUT", "-d", "9", "-u", f"web:{secret}", url)
        self.assertEqual((403, "user web may not advance orders\n"),
                         (refused.status, refused.text))
        # Unauthorized clients are not redirected to the leader either.
        self.assertEqual(401, curl("-d", "", self.cluster[2].url).status)

    def test_the_redis_cli_tool_can_log_in_as_a_user(self):
        leader, secret = self.cluster[1], self.users.secrets["web"]
        self.assertRegex(redis_cli(leader, "TICKET", "orders"), r"\A\(error\) NOAUTH ")
        login = ["--no-auth-warning", "--user", "web", "--pass", secret]
        self.assertRegex(redis_cli(leader, *login, "TICKET", "orders"), r"\A\(integer\) \d+\Z")
        self.assertRegex(redis_cli(self.cluster[2], *login, "TICKET", "orders", follow=True),
                         r"\(integer\) \d+\Z")
        self.assertRegex(redis_cli(leader, *login, "TICKET", "x"), r"\A\(error\) NOPERM ")

    @unittest.skipIf(NO_REDIS_PY, NO_REDIS_PY)
    def test_the_python_redis_client_can_log_in_as_a_user(self):
        node, secret = self.cluster[1], self.users.secrets["web"]
        address = {"host": node.host, "port": node.redis_port}
        with Redis(**address) as client:
            self.assertRaises(AuthenticationError, client.execute_command, "TICKET", "orders")
        with Redis(**address, password=secret) as client:
            self.assertIsInstance(client.execute_command("TICKET", "orders"), int)
            self.assertRaises(NoPermissionError, client.execute_command, "TICKET", "x")
        with Redis(**address, username="ops", password=secret) as client:
            self.assertRaises((AuthenticationError, ResponseError), client.ping)
        with RedisCluster(host=node.host, port=self.cluster[3].redis_port, username="web",
                          password=secret) as client:
            self.assertIsInstance(client.execute_command("TICKET", "orders"), int)

    def kazoo(self, *users):
        client = KazooClient(
            hosts=f"{self.cluster[2].host}:{self.cluster[2].zookeeper_port}", timeout=8,
            auth_data=[("digest", f"{user}:{self.users.secrets[user]}") for user in users])
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.start(timeout=20)
        return client

    @unittest.skipIf(NO_KAZOO, NO_KAZOO)
    def test_kazoo_logs_in_as_a_user(self):
        anonymous = self.kazoo()
        self.assertRaises(NoAuthError, anonymous.get, "/")
        self.assertEqual(0, anonymous.last_zxid)
        self.assertRaises(NoAuthError, self.kazoo("web").create, "/a")
        client = self.kazoo("locks")
        with client.Lock("/lock", "me"):
            self.assertEqual(["me"], client.Lock("/lock").contenders())
        # An ACL that names the user remains valid when the user's secret changes.
        client.create("/own", b"1", [make_acl("digest", "locks:ticketd", all=True)])
        self.assertRaises(NoAuthError, self.kazoo("ops").get, "/own")
        self.users.draw("locks")
        self.users.write(web="take:orders* read:orders*", locks="tree", ops="admin")
        reload(self.users.file, *self.cluster.running)
        self.assertEqual(b"1", self.kazoo("locks").get("/own")[0])


class ClientCertificates(ProcessTest):
    """Users that are identified by the name in their certificate."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        directory = cls.cluster.directory
        cls.server = Certificate(directory, "shop")
        # A self-signed certificate is its own authority.
        cls.client = Certificate(directory, "ops", names="subjectAltName=DNS:ops.example")
        cls.for_servers = Certificate(directory, "for-servers", use="serverAuth",
                                      names="subjectAltName=DNS:ops.example")
        authorities = directory / "authorities.pem"
        authorities.write_bytes(cls.client.file.read_bytes() + cls.for_servers.file.read_bytes())
        (directory / "access").write_text("ops cert:ops.example take:a tree\n* - read\n", "ascii")
        cls.node = cls.cluster.add(
            1, "--access", directory / "access", "--tls-cert", cls.server.file, "--tls-key",
            cls.server.key, "--client-ca", authorities, redis=True, zookeeper=True).start()
        cls.proof = ("--cert", str(cls.client.file), "--key", str(cls.client.key))

    def test_curl_is_identified_by_its_certificate(self):
        def take(name, *proof):
            return curl("--cacert", self.server.file, *proof, "-d", "",
                        f"https://{self.node.http}/seq/{name}")
        self.assertEqual(200, take("a", *self.proof).status)
        self.assertEqual((403, "user ops may not take b\n"),
                         (take("b", *self.proof).status, take("b", *self.proof).text))
        self.assertEqual(401, take("a").status)
        # If a request has a secret, its certificate is ignored.
        self.assertEqual(401, take("a", *self.proof, "-H", "Authorization: Bearer x").status)

    def test_the_redis_cli_tool_is_identified_by_its_certificate(self):
        trust = ("--tls", "--cacert", str(self.server.file))
        self.assertRegex(redis_cli(self.node, *trust, *self.proof, "TICKET", "a"),
                         r"\A\(integer\) \d+\Z")
        self.assertRegex(redis_cli(self.node, *trust, "TICKET", "a"), r"\A\(error\) NOAUTH ")

    def test_a_client_is_refused_if_its_certificate_is_only_valid_for_servers(self):
        with self.assertRaisesRegex(NotConnected, "alert unsupported certificate"):
            curl("--cacert", self.server.file, "--cert", self.for_servers.file, "--key",
                 self.for_servers.key, f"https://{self.node.http}/seq/a")
        self.node.wait_line("rejecting 127.0.0.1 .*: "
                            "the peer's certificate is not for clients: see ")

    @unittest.skipIf(NO_KAZOO, NO_KAZOO)
    def test_kazoo_is_identified_by_its_certificate(self):
        client = KazooClient(f"{self.node.host}:{self.node.zookeeper_port}", use_ssl=True,
                             ca=str(self.server.file), certfile=str(self.client.file),
                             keyfile=str(self.client.key))
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        client.start(timeout=20)
        client.create("/own", b"1", [make_acl("digest", "ops:ticketd", all=True)])
        self.assertEqual(b"1", client.get("/own")[0])
        # New rules also apply to open connections.
        access = self.cluster.directory / "access"
        rules = access.read_text("ascii")
        self.addCleanup(self.install, rules)
        self.install("* - read tree\n")
        with self.assertRaises(NoAuthError):
            client.retry(client.get, "/own")

    def install(self, rules):
        access = self.cluster.directory / "access"
        replace(access, rules)
        reload(access, self.node)

    def test_a_node_warns_if_users_need_certificates_but_there_is_no_client_ca(self):
        node = self.new_cluster().add(1, "--access", self.cluster.directory / "access").start()
        self.assertTrue(node.logged("access identifies users by certificate .cert:., but clients "
                                    "are not asked for one: set --client-ca"))


class Files(ProcessTest):
    def node(self, **grants):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", **grants)
        return cluster.add(1, "--access", users.file).start(), users

    def test_requests_succeed_while_the_access_file_is_replaced(self):
        node, users = self.node(web="take", other="read")
        done, failed, over = [0], [], threading.Event()

        def take():
            with Connection(node.http_endpoint) as connection:
                while not over.is_set():
                    response = connection.post("/seq/a", users.bearer("web"))
                    if response.status != 200:
                        failed.append(response)
                    done[0] += 1

        threads = [threading.Thread(target=take) for _ in range(4)]
        for thread in threads:
            thread.start()
        try:
            for round_ in range(scaled(10, at_least=3)):
                users.write(web="take", other=f"read:{round_}*")
                reload(users.file, node)
                wait_until(lambda enough=done[0] + 20: done[0] > enough, "more numbers")
        finally:
            over.set()
            for thread in threads:
                thread.join()
        self.assertEqual([], failed)

    def test_a_replaced_secret_stops_working_on_open_connections(self):
        node, users = self.node(web="take")
        with Connection(node.http_endpoint) as connection:
            old = users.bearer("web")
            self.assertEqual(200, connection.post("/", old).status)
            users.draw("web")
            users.write(web="take")
            reload(users.file, node)
            self.assertEqual(401, connection.post("/", old).status)
            self.assertEqual(200, connection.post("/", users.bearer("web")).status)
        self.assertIn('ticketd_access_denied_total{reason="wrong_secret"} 1\n',
                      self.metrics(node, users))

    def metrics(self, node, users):
        users.write(web="take", everybody="observe")
        reload(users.file, node)
        return curl(node.url + "metrics").text

    def test_a_malformed_access_file_does_not_replace_the_current_rules(self):
        node, users = self.node(web="take")
        before = fingerprints(node)
        for content, fault in (("\nweb\n", "2:1: expected NAME"),
                               ("web sha256:1 take\n", "1:5: expected sha256:")):
            users.replace(content)

            def refused(fault=fault):
                # Signal on every attempt, because a reload may catch the file half written.
                node.process.send_signal(signal.SIGHUP)
                return node.logged(rf"rejected the changes to the access files: \S+:{fault}")
            wait_until(refused, fault)
        self.assertEqual(before, fingerprints(node))
        with Connection(node.http_endpoint) as connection:
            self.assertEqual(200, connection.post("/", users.bearer("web")).status)
        self.assert_exit(2, ticketd("--check-config", "--access", users.file),
                         "access:1:5: expected sha256:")
        self.assertEqual(0, node.stop())
        node.rejoin(wait=False)
        self.assertEqual(1, node.wait_exit())
        self.assertTrue(node.logged("access:1:5: expected sha256:"))


class WithoutFile(ProcessTest):
    """Permissions of a node on loopback that has no access file."""

    def may_advance(self, node):
        """Also checks that the client can take a number."""
        self.assertEqual(200, curl("-d", "", node.url + "seq/a").status)
        response = curl("-X", "PUT", "-d", 2**40, node.url + "seq/a")
        self.assertIn(response.status, (200, 403), response)
        return response.status == 200

    def by_list(self, *options):
        node = self.new_cluster().add(1, redis=True)
        node.rejoin("--cluster", node.peer, "--found", "yes", *options)
        wait_until(lambda: curl(node.url + "readyz").status == 200, "an open cluster")
        return node

    def test_a_node_with_a_cluster_list_denies_administration_by_default(self):
        # A proxy on this machine may forward remote requests.
        node = self.by_list()
        self.assertFalse(self.may_advance(node))
        for command in (["RAFT.SNAPSHOT"], ["RAFT.REMOVESERVER", 1],
                        ["RAFT.ADDVOTER", 2, "127.0.0.1:1"]):
            self.assertRegex(redis_cli(node, *command), r"\A\(error\) NOPERM ")

    def test_the_redis_admin_flag_lets_redis_clients_change_the_cluster(self):
        node = self.by_list("--redis-admin")
        self.assertEqual("OK", redis_cli(node, "RAFT.SNAPSHOT"))
        self.assertFalse(self.may_advance(node))

    def test_the_open_access_flag_allows_everything(self):
        node = self.by_list("--open-access")
        self.assertTrue(self.may_advance(node))
        self.assertTrue(node.logged("--open-access: everybody who can reach a port is an admin"))

    def test_a_node_without_a_cluster_list_allows_everything(self):
        node = self.new_cluster().add(1, redis=True).start()
        self.assertTrue(self.may_advance(node))
        self.assertEqual("OK", redis_cli(node, "RAFT.SNAPSHOT"))


if __name__ == "__main__":
    main()
