#!/usr/bin/python3
# ctest: usual sanitizers slow
"""ZooKeeper's protocol: byte by byte, and with common clients during failures."""

import logging
import shutil
import socket
import subprocess
import tempfile
import threading
import time
import unittest
from pathlib import Path

from support import isolation

# pylint: disable=wrong-import-position,consider-using-with
NO_PRIVATE_NETWORK = isolation.enter_namespaces(network=True)

from support import zookeeper_cases, zookeeper_transcript
from support import zookeeper_wire
from support.cut_links import CutLinks
from support.figures import report
from support.harness import Cluster, ProcessTest, absent, close_cleanly, main, scaled, wait_until
from support.node import ROOT, ticketd
from support.tiers import tier

try:
    from support.zookeeper_locks import Lockers
    from kazoo.client import KazooClient
    NO_KAZOO = None
except ImportError:
    NO_KAZOO = absent("python3-kazoo")


CURATOR = [Path("/usr/share/java") / f"{name}.jar" for name in
           ("curator-client", "curator-framework", "curator-recipes", "guava", "netty-all",
            "slf4j-api", "slf4j-nop", "zookeeper", "zookeeper-jute")]
NO_CURATOR = None
if not shutil.which("javac") or not all(jar.exists() for jar in CURATOR):
    NO_CURATOR = absent("libcurator-recipes-java", "default-jdk-headless")
NO_C_CLIENT = None
if not shutil.which("gcc") or not Path("/usr/include/zookeeper/zookeeper.h").exists():
    NO_C_CLIENT = absent("gcc", "libzookeeper-mt-dev")


def address(node):
    return f"{node.host}:{node.zookeeper_port}"


class ThreeNodes(ProcessTest):
    """All tests share one cluster."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3, zookeeper=True)

    def test_replies_are_the_same_as_those_of_zookeeper(self):
        self.cluster.lead(self.cluster[1])
        asked = self.cluster[2]
        answers = zookeeper_transcript.record((asked.host, asked.zookeeper_port),
                                              zookeeper_cases.CASES)
        expected = (ROOT / "tests/process/zookeeper_answers").read_text("utf-8").splitlines()
        self.assertEqual([], zookeeper_transcript.differences(answers, expected))

    def client(self, *nodes, **options):
        client = KazooClient(hosts=",".join(address(node) for node in nodes), timeout=8, **options)
        client.start(timeout=20)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    @unittest.skipIf(NO_KAZOO, NO_KAZOO)
    def test_a_lock_has_only_one_holder_while_leaders_are_killed(self):
        with Lockers(self.cluster.nodes.values()) as lockers:
            for _ in range(scaled(3, at_least=1)):
                lockers.wait_taken()
                leader = self.cluster.leader()
                leader.kill()
                leader.rejoin()
            lockers.wait_taken()
        self.assertEqual([], lockers.together)
        self.assertEqual(sorted(lockers.fences), lockers.fences)

    @tier("gate")
    @unittest.skipIf(NO_CURATOR, NO_CURATOR)
    def test_curator_recipes_work_while_leaders_are_killed(self):
        with tempfile.TemporaryDirectory() as classes:
            jars = ":".join(map(str, CURATOR))
            subprocess.run(["javac", "-nowarn", "-cp", jars, "-d", classes,
                            ROOT / "tests/process/curator/Recipes.java"], check=True)
            hosts = ",".join(address(node) for node in self.cluster.nodes.values())
            recipes = self.enterContext(subprocess.Popen(
                ["java", "-XX:TieredStopAtLevel=1", "-cp", f"{jars}:{classes}", "Recipes", hosts],
                stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
            self.addCleanup(recipes.kill)
            for recipe in "locks", "latches", "counters", "caches", "members":
                print(recipe, file=recipes.stdin, flush=True)
                leader = self.cluster.leader()
                leader.kill()
                leader.rejoin()
                self.assertEqual(f"{recipe}\n", recipes.stdout.readline())
            # Do not kill the leader for these recipes. They fail if a reply is lost, even with a
            # real ZooKeeper.
            for recipe in "barriers", "transactions":
                print(recipe, file=recipes.stdin, flush=True)
                self.assertEqual(f"{recipe}\n", recipes.stdout.readline())
            recipes.stdin.close()
            self.assertEqual(0, recipes.wait(60))

    @unittest.skipIf(NO_C_CLIENT, NO_C_CLIENT)
    def test_the_c_client_keeps_its_session_while_leaders_are_paused(self):
        with tempfile.TemporaryDirectory() as directory:
            program = f"{directory}/client"
            subprocess.run(["gcc", "-DTHREADED", "-Wall", "-o", program,
                            ROOT / "tests/process/zookeeper_client.c", "-lzookeeper_mt"],
                           check=True)
            hosts = ",".join(address(node) for node in self.cluster.nodes.values())
            client = self.enterContext(subprocess.Popen(
                [program, hosts], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
            self.addCleanup(client.kill)

            def creates(name):
                print(name, file=client.stdin, flush=True)
                self.assertEqual(f"/c/{name}\n", client.stdout.readline())

            creates("first")
            for number in range(scaled(2, at_least=1)):
                leader = self.cluster.leader()
                leader.pause()
                creates(f"while-paused-{number}")
                leader.resume()
                creates(f"after-{number}")
            client.stdin.close()
            self.assertEqual(0, client.wait(30))

    @unittest.skipIf(NO_KAZOO, NO_KAZOO)
    def test_sessions_survive_a_rolling_restart(self):
        nodes = list(self.cluster.nodes.values())
        clients = [self.client(*nodes) for _ in range(3)]
        sessions = [client.client_id[0] for client in clients]
        for number, client in enumerate(clients):
            client.create(f"/rolling{number}", ephemeral=True)
        for node in nodes:
            self.assertEqual(0, node.stop())
            node.rejoin()
            for number, client in enumerate(clients):
                client.retry(client.set, f"/rolling{number}", str(node.id).encode())
        self.assertEqual(sessions, [client.client_id[0] for client in clients])
        for number, client in enumerate(clients):
            self.assertEqual(sessions[number], client.exists(f"/rolling{number}").ephemeralOwner)

    @unittest.skipIf(NO_KAZOO, NO_KAZOO)
    def test_writes_through_a_follower_do_not_wait_for_the_next_heartbeat(self):
        heartbeat_s = 1
        cluster = self.new_cluster(3, "--heartbeat", 1000 * heartbeat_s, "--election-timeout",
                                   4000 * heartbeat_s, zookeeper=True)
        client, watcher = (self.client(node) for node in cluster.followers())
        seen = threading.Event()
        watcher.exists("/39", watch=lambda event: seen.set())
        begin = time.monotonic()
        for number in range(40):
            client.create(f"/{number}")
        written = time.monotonic()
        self.assertTrue(seen.wait(20))
        report("a watch at a follower, heartbeats", (time.monotonic() - written) / heartbeat_s)
        report("40 writes at a follower, heartbeats", (time.monotonic() - begin) / heartbeat_s)
        # With a heartbeat for each write, this would take minutes.
        wait_until(lambda: client.set("/0", b"").version == 200, "200 writes", 60)

    def test_a_follower_disconnects_clients_whose_sessions_may_have_expired_during_a_pause(self):
        """After the pause, the follower must disconnect instead of replying. A reply would tell the
        client that its session is still alive."""
        get_data, timeout_s = 4, 4
        node = self.cluster.followers()[0]

        def connected():
            try:
                return zookeeper_wire.Client((node.host, node.zookeeper_port),
                                             timeout=1000 * timeout_s)
            except zookeeper_wire.Closed:
                return None  # the node has no contact with a leader yet

        for _ in range(3):
            client = wait_until(connected, "a session", 10)
            self.addCleanup(client.close)
            node.pause()
            client.ask(get_data, zookeeper_wire.buf("/") + zookeeper_wire.flag(False))
            time.sleep(timeout_s / 2 + 0.2)
            node.resume()
            with self.assertRaisesRegex(zookeeper_wire.Closed, "closed"):
                client.reply()


@unittest.skipIf(NO_KAZOO, NO_KAZOO)
class BrokenNetwork(ProcessTest):
    def test_a_lock_has_only_one_holder_while_leaders_are_cut_off(self):
        links = self.enterContext(CutLinks())
        cluster = self.new_cluster().begin(3, links, zookeeper=True)
        with Lockers(cluster.nodes.values()) as lockers:
            for _ in range(scaled(2, at_least=1)):
                lockers.wait_taken()
                leader = cluster.leader()
                links.cut_off(leader)
                wait_until(lambda node=leader: node.status()["role"] != "leader", "a new leader")
                self.assertIsNot(leader, cluster.leader())
                lockers.wait_taken()
                links.heal()
                wait_until(lambda node=leader: node.status()["leader"], "it to rejoin")
            lockers.wait_taken()
        self.assertEqual([], lockers.together)
        self.assertEqual(sorted(lockers.fences), lockers.fences)


@unittest.skipIf(NO_KAZOO, NO_KAZOO)
class OneNode(ProcessTest):
    def client(self, node):
        client = KazooClient(hosts=address(node), timeout=8)
        client.start(timeout=20)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    def test_a_recovery_ends_all_sessions_and_makes_zxids_jump_ahead(self):
        node = self.new_cluster().add(1, zookeeper=True)
        node.start()
        client = self.client(node)
        client.create("/kept", b"x" * 5000)
        client.create("/lock", ephemeral=True)
        self.assertEqual(0, node.stop())
        started = int(time.time())
        self.assert_exit(0, ticketd("recover", "--path", node.directory, "--forward", 0, "--yes"),
                         "ZooKeeper sessions end")
        node.rejoin()
        after = self.client(node)
        self.assertEqual(b"x" * 5000, after.get("/kept")[0])
        self.assertIsNone(after.exists("/lock"))
        after.create("/new")
        self.assertGreater(after.exists("/new").czxid, started << 20)

    def test_zxids_grow_if_the_same_data_is_recovered_again(self):
        cluster = self.new_cluster()
        first = cluster.add(1, zookeeper=True).start()
        self.client(first).create("/kept")
        self.assertEqual(0, first.stop())
        copy = cluster.add(2, zookeeper=True)
        shutil.copytree(first.directory, copy.directory, dirs_exist_ok=True)
        zxids = []
        for node in (first, copy):
            self.assert_exit(0, ticketd("recover", "--path", node.directory, "--forward", "clock",
                                        "--yes"))
            client = self.client(node.rejoin())
            for name in ("/a", "/b", "/c"):
                client.create(name)
                zxids.append(client.exists(name).czxid)
            self.assertEqual(0, node.stop())
        self.assertEqual(sorted(set(zxids)), zxids)
        self.assertLess(zxids[-1], 2**53)

    def test_zxids_are_larger_after_a_recovery_even_if_the_tree_was_lost(self):
        node = self.new_cluster().add(1, zookeeper=True)
        node.start()
        lost = int(time.time() * 2**20)
        self.assertEqual(0, node.stop())
        self.assert_exit(0, ticketd("recover", "--path", node.directory, "--forward", 0, "--yes"))
        node.rejoin()
        client = self.client(node)
        client.create("/new")
        self.assertGreater(client.exists("/new").czxid, lost)

    def test_a_client_of_a_deleted_cluster_gets_a_new_session(self):
        node = self.new_cluster().add(1, zookeeper=True)
        node.start()
        address_of_node = node.host, node.zookeeper_port
        wait_until(lambda: zookeeper_wire.serves(address_of_node), "it to serve")
        for _ in range(2):
            gone = zookeeper_wire.Client(address_of_node, session=5, seen=1 << 62)
            self.addCleanup(gone.close)
            self.assertEqual(0, gone.timeout)  # its session has expired, and it begins another one
            client = self.client(node)  # this creates the tree
        client.create("/new")
        self.assertLess(client.exists("/new").czxid, 1 << 53)

    def test_the_session_timeout_and_the_number_of_connections_per_address_are_limited(self):
        node = self.new_cluster().add(1, "--zookeeper-client-connections", 3,
                                      "--zookeeper-max-timeout", "90s", zookeeper=True)
        node.start()

        def greet(source):
            connection = self.enterContext(socket.create_connection(
                (node.host, node.zookeeper_port), timeout=10, source_address=(source, 0)))
            greeting = zookeeper_wire.i32(100_000)
            greeting = bytes(12) + greeting + bytes(8) + b"\0\0\0\x10" + bytes(16)
            try:
                connection.sendall(len(greeting).to_bytes(4, "big") + greeting)
                return connection, int.from_bytes(connection.recv(40)[8:12], "big")
            except ConnectionError:
                return connection, 0

        wait_until(lambda: zookeeper_wire.serves((node.host, node.zookeeper_port)), "it to serve")
        held = [greet("127.0.0.1") for _ in range(3)]
        self.assertEqual([90_000] * 3, [timeout for _, timeout in held])
        self.assertEqual(0, greet("127.0.0.1")[1])
        node.wait_line("rejecting 127.0.0.1")
        self.assertEqual(90_000, greet("127.0.0.2")[1])
        self.assertEqual(4, node.status()["tree"]["sessions"])
        held[0][0].close()
        wait_until(lambda: greet("127.0.0.1")[1], "another connection", 10)

    def test_conf_shows_the_value_of_each_option(self):
        node = self.new_cluster().add(1, "--zookeeper-client-connections", 3,
                                      "--zookeeper-min-timeout", "8s",
                                      "--zookeeper-max-timeout", "90s", zookeeper=True).start()
        self.assertEqual(
            [f"clientPort={node.zookeeper_port}", "tickTime=4000", "maxClientCnxns=3",
             "minSessionTimeout=8000", "maxSessionTimeout=90000"],
            zookeeper_wire.four_letter_word((node.host, node.zookeeper_port), "conf").split())

    def test_the_tree_survives_a_killed_node(self):
        node = self.new_cluster().add(1, zookeeper=True)
        node.start()
        client = self.client(node)
        for number in range(scaled(300, at_least=20)):
            client.create(f"/n{number}", b"x" * number)
        node.kill()
        node.rejoin()
        wait_until(lambda: client.connected, "the client to come back", 20)
        self.assertEqual(b"x" * 19, client.get("/n19")[0])
        self.assertEqual(scaled(300, at_least=20) + 1, len(client.get_children("/")))


if __name__ == "__main__":
    logging.getLogger("kazoo").setLevel(logging.CRITICAL)
    main()
