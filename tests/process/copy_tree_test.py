#!/usr/bin/python3
# ctest: sanitizers
"""`ticketd copy-tree` copies a tree from one cluster to another while clients use it."""

import json
import logging
import re
import shutil
import signal
import socket
import subprocess
import tempfile
import threading
import unittest
from pathlib import Path

from support import isolation

NO_PRIVATE_NETWORK = isolation.enter_namespaces(network=True)

# pylint: disable=wrong-import-position,consider-using-with
from support import zookeeper_wire
from support.certificates import Certificate
from support.harness import Cluster, ProcessTest, absent, close_cleanly, main, scaled, wait_until
from support.node import spawn, ticketd
from support.tiers import tier

try:
    from kazoo.client import KazooClient
    from kazoo.exceptions import NoNodeError
    from kazoo.security import make_acl, make_digest_acl
    # Anyone may read the node and change its ACL, but nobody may change its data.
    READ_ONLY = make_acl("world", "anyone", read=True, admin=True)
    NO_KAZOO = None
except ImportError:
    NO_KAZOO = absent("python3-kazoo")


ZOOKEEPER = Path("/usr/share/java/zookeeper.jar")
NO_ZOOKEEPER = None
if not shutil.which("java") or not ZOOKEEPER.exists():
    NO_ZOOKEEPER = absent("libzookeeper-java", "default-jdk-headless")


class OldServer:
    """A proxy that rejects addWatch, like ZooKeeper up to 3.5."""

    def __init__(self, server):
        self.server, self.refused = server, 0
        self.listener = socket.create_server(("127.0.0.1", isolation.free_port()))
        self.port = self.listener.getsockname()[1]
        threading.Thread(target=self.accept, daemon=True).start()

    def accept(self):
        try:
            while True:
                client = self.listener.accept()[0]
                server = socket.create_connection(self.server)
                threading.Thread(target=self.answer, args=(client, server), daemon=True).start()
                threading.Thread(target=self.ask, args=(client, server), daemon=True).start()
        except OSError:
            pass  # closed

    @staticmethod
    def answer(client, server):
        while data := server.recv(65536):
            client.sendall(data)

    def ask(self, client, server):
        with client, server, client.makefile("rb") as requests:
            while head := requests.read(4):
                frame = requests.read(int.from_bytes(head, "big"))
                if frame[4:8] == (106).to_bytes(4, "big"):
                    self.refused += 1
                    answer = frame[:4] + bytes(8) + (-6).to_bytes(4, "big", signed=True)
                    client.sendall(len(answer).to_bytes(4, "big") + answer)
                    client.shutdown(socket.SHUT_RDWR)
                    return
                server.sendall(head + frame)

    def close(self):
        self.listener.close()


@unittest.skipIf(NO_KAZOO, NO_KAZOO)
class CopyTree(ProcessTest):
    """Each test uses a subtree of its own in both clusters."""

    @classmethod
    def setUpClass(cls):
        cls.clusters = {}
        for side in ("from", "to"):
            cls.clusters[side] = Cluster()
            cls.addClassCleanup(close_cleanly, cls.clusters[side])
        cls.clusters["from"].begin(1, zookeeper=True)
        cls.clusters["to"].begin(3, zookeeper=True)

    def setUp(self):
        self.top = f"/{self.id().rpartition('.')[2]}"
        self.source, self.target = self.client("from"), self.client("to")
        self.source.create(self.top, b"top")
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def hosts(self, side):
        return ",".join(f"{node.host}:{node.zookeeper_port}"
                        for node in self.clusters[side].nodes.values())

    def client(self, side, **options):
        client = KazooClient(hosts=self.hosts(side), timeout=8, **options)
        client.start(timeout=20)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)
        return client

    def arguments(self, *options):
        return ["copy-tree", "--from", self.hosts("from"), "--to", self.hosts("to"), "--subtree",
                self.top, "-o", "json", *options]

    def copy(self, *options, code=0):
        """Runs copy-tree and returns its report."""
        answer = self.assert_exit(code, ticketd(*self.arguments(*options), timeout_s=60))
        self.target.sync("/")  # this client may be connected to a member that lags
        return json.loads(answer.out)

    def contents(self, client):
        """Returns path -> (data, ACL, next sequential number) for all nodes that are copied."""
        found, level = {}, [self.top]
        while level:
            asked = [(path, client.get_async(path), client.get_acls_async(path),
                      client.get_children_async(path)) for path in level]
            level = []
            for path, node, acls, children in asked:
                data, stat = node.get()
                if not stat.ephemeralOwner:
                    number = (stat.cversion + stat.numChildren) // 2
                    found[path] = (data, acls.get()[0], number)
                level += [f"{path}/{name}" for name in children.get()]
        return found

    def test_a_second_copy_transfers_only_the_differences(self):
        count = scaled(500, at_least=100)
        for created in [self.source.create_async(f"{self.top}/n{number}", b"x" * (number % 50))
                        for number in range(count)]:
            created.get()
        self.source.create(f"{self.top}/n1/below/deep", b"", makepath=True)
        self.source.create(f"{self.top}/long", b"y" * 1_000_000)
        self.source.create(f"{self.top}/lock", ephemeral=True)
        planned = self.copy("--dry-run")
        self.assertEqual((count + 4, 1), (planned["created"], planned["ephemeral"]))
        self.assertIsNone(self.target.exists(self.top))
        self.assertEqual(count + 4, self.copy()["created"])
        expected = self.contents(self.source)
        self.assertEqual(count + 4, len(expected))
        self.assertEqual(expected, self.contents(self.target))

        self.source.set(f"{self.top}/n1", b"new")
        self.source.set_acls(f"{self.top}/n2", [READ_ONLY])
        self.source.delete(f"{self.top}/n3")
        self.source.create(f"{self.top}/n4/new")
        second = self.copy()
        self.assertEqual((1, 2, 0, 1, count + 1), tuple(second[name] for name in (
            "created", "changed", "deleted", "only_at_target", "unchanged")), second)
        self.target.delete(f"{self.top}/n3")
        self.assertEqual(self.contents(self.source), self.contents(self.target))

    def test_sequential_znodes_on_the_target_continue_the_numbering_of_the_source(self):
        for _ in range(12):
            last = self.source.create(f"{self.top}/job-", sequence=True)
            self.source.create(f"{self.top}/lock-", sequence=True, ephemeral=True)
        self.source.delete(last)
        self.source.create(f"{self.top}/emptied")
        self.source.delete(self.source.create(f"{self.top}/emptied/job-", sequence=True))
        self.assertEqual(2, self.copy()["counters"])
        self.assertEqual(f"{self.top}/job-0000000025",
                         self.target.create(f"{self.top}/job-", sequence=True))
        self.assertEqual(f"{self.top}/emptied/job-0000000001",
                         self.target.create(f"{self.top}/emptied/job-", sequence=True))

    def test_a_copy_can_be_limited_to_deleting_only_znodes_that_it_created(self):
        record = self.directory / "record"
        self.source.create(f"{self.top}/gone/below", makepath=True)
        self.source.create(f"{self.top}/stays")
        self.copy("--record", record)
        self.target.create(f"{self.top}/own")
        self.target.create(f"{self.top}/held", ephemeral=True)
        self.source.delete(f"{self.top}/gone", recursive=True)
        self.assertEqual(3, self.copy()["only_at_target"])
        report = self.copy("--record", record, "--delete", "copied")
        self.assertEqual((2, 2), (report["deleted"], report["only_at_target"]))
        self.assertEqual({"held", "own", "stays"}, set(self.target.get_children(self.top)))
        self.assertEqual(1, self.copy("--delete", "all")["deleted"])
        self.assertEqual({"held", "stays"}, set(self.target.get_children(self.top)))
        # copy-tree deletes nothing if the source is empty, because that is probably a mistake.
        self.source.delete(f"{self.top}/stays")
        self.copy("--delete", "all", code=1)
        self.assertIsNotNone(self.target.exists(f"{self.top}/stays"))

    def test_a_running_copy_records_its_deletions_even_if_it_is_killed_later(self):
        record = self.directory / "record"
        self.source.create(f"{self.top}/a")
        self.source.create(f"{self.top}/stays")
        self.copy("--record", record)
        self.assertIn(f"{self.top}/a\n", record.read_text("utf-8"))
        process = self.enterContext(spawn(self.arguments("--follow", "--record", record,
                                                         "--delete", "copied")))
        self.source.delete(f"{self.top}/a")
        wait_until(lambda: f"{self.top}/a\n" not in record.read_text("utf-8"), "the record", 20)
        process.kill()
        process.wait()
        self.target.create(f"{self.top}/a", b"own")
        self.assertEqual(0, self.copy("--record", record, "--delete", "copied")["deleted"])

    def test_znodes_with_restrictive_acls_can_be_copied_with_credentials(self):
        acl = [make_digest_acl("ann", "secret", all=True)]
        ann = self.client("from", auth_data=[("digest", "ann:secret")])
        ann.create(f"{self.top}/hers/below", b"data", acl=acl, makepath=True)
        refused = self.copy(code=1)
        self.assertEqual([f"{self.top}/hers"], [each["path"] for each in refused["failures"]])
        self.assertIsNone(self.target.exists(f"{self.top}/hers"))
        proofs = self.directory / "proofs"
        proofs.write_text("bob:other\nann:secret\n", "utf-8")
        self.assertEqual(2, self.copy("--from-auth", proofs, "--to-auth", proofs)["created"])
        there = self.client("to", auth_data=[("digest", "ann:secret")])
        self.assertEqual(b"data", there.get(f"{self.top}/hers/below")[0])
        self.assertEqual(acl, there.get_acls(f"{self.top}/hers")[0])

    def test_containers_and_ttl_nodes_are_created_at_the_given_paths(self):
        self.source.create(f"{self.top}/locks/a", makepath=True)
        self.source.create(f"{self.top}/leases/short", makepath=True)
        options = ["--container", f"{self.top}/locks", "--ttl", f"{self.top}/leases/*=1h"]
        self.assertEqual(5, self.copy(*options)["created"])
        # Clients cannot read a znode's TTL. So check instead that every copy-tree run rewrites the
        # znode, which restarts its TTL.
        renewed, kept = f"{self.top}/leases/short", f"{self.top}/leases"
        before = [self.target.exists(path).mzxid for path in (renewed, kept)]
        self.assertEqual(5, self.copy(*options)["unchanged"])
        after = [self.target.exists(path).mzxid for path in (renewed, kept)]
        self.assertGreater(after[0], before[0])
        self.assertEqual(after[1], before[1])

    def test_a_tree_can_be_copied_to_and_from_a_server_that_uses_tls(self):
        certificate = Certificate(self.directory, "own")
        node = self.new_cluster().add(1, "--tls-cert", certificate.file, "--tls-key",
                                      certificate.key, zookeeper=True)
        node.start()
        secure = f"{node.host}:{node.zookeeper_port}"
        command = ["copy-tree", "--subtree", self.top]
        there = [*command, "--from", self.hosts("from"), "--to", secure]
        self.assert_exit(1, ticketd(*there, "--request-timeout", "300"), "target.*--tls-ca")
        self.assert_exit(0, ticketd(*there, "--tls-ca", certificate.file))
        back = ["--from", secure, "--to", self.hosts("to"), "--from-tls-ca", certificate.file]
        self.assert_exit(0, ticketd(*command, *back))
        self.target.sync("/")
        self.assertEqual(b"top", self.target.get(self.top)[0])

    def test_the_follow_mode_keeps_copying_changes_even_if_servers_die(self):
        self.source.create(f"{self.top}/a", b"1")
        process = self.enterContext(spawn(self.arguments("--follow", "--delete", "copied")))
        self.addCleanup(process.kill)

        def arrives(path, data):
            def is_there():
                try:
                    return self.target.get(f"{self.top}/{path}")[0] == data
                except NoNodeError:
                    return data is None
            wait_until(is_there, f"{path} to be copied", 20)

        arrives("a", b"1")
        self.source.create(f"{self.top}/a/b/c", b"2", makepath=True)
        arrives("a/b/c", b"2")
        leader = self.clusters["to"].leader()
        leader.kill()
        self.source.set(f"{self.top}/a", b"3")
        arrives("a", b"3")
        leader.rejoin()
        self.source.delete(f"{self.top}/a/b", recursive=True)
        arrives("a/b", None)
        node = self.clusters["from"][1]
        node.kill()
        node.rejoin()
        wait_until(lambda: self.source.connected, "the client to come back", 20)
        self.source.create(f"{self.top}/after", b"4")
        arrives("after", b"4")
        self.source.set_acls(f"{self.top}/a", [READ_ONLY])
        process.send_signal(signal.SIGINT)
        out, _ = process.communicate(timeout=30)
        self.assertEqual(0, process.returncode, out)
        self.assertEqual(self.contents(self.source), self.contents(self.target))

    def start_zookeeper(self):
        """Starts a real ZooKeeper server and returns its address."""
        port = isolation.free_port()
        settings = self.directory / "zoo.cfg"
        settings.write_text(f"dataDir={self.directory}/data\nclientPort={port}\n"
                            "clientPortAddress=127.0.0.1\nadmin.enableServer=false\n"
                            "4lw.commands.whitelist=*\n", "utf-8")
        server = self.enterContext(spawn(
            ["-Xmx100m", "-cp", ZOOKEEPER, "org.apache.zookeeper.server.quorum.QuorumPeerMain",
             settings], program="java", stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL))
        self.addCleanup(server.kill)

        def serves():
            try:
                return zookeeper_wire.serves(("127.0.0.1", port))
            except OSError:
                return False
        wait_until(serves, "ZooKeeper to serve", 60)
        return "127.0.0.1", port

    @tier("long")
    @unittest.skipIf(NO_ZOOKEEPER, NO_ZOOKEEPER)
    def test_the_follow_mode_uses_a_single_connection_to_a_real_zookeeper(self):
        address = self.start_zookeeper()
        name = f"{address[0]}:{address[1]}"

        def figure(key):
            reply = zookeeper_wire.four_letter_word(address, "mntr")
            return int(re.search(rf"zk_{key}\t(\d+)", reply)[1])

        there = ["copy-tree", "--from", self.hosts("from"), "--to", name, "--subtree", self.top]
        self.assert_exit(0, ticketd(*there))
        source = KazooClient(hosts=name, timeout=8)
        source.start(timeout=20)
        self.addCleanup(source.close)
        self.addCleanup(source.stop)
        self.assertEqual(b"top", source.get(self.top)[0])

        process = self.enterContext(spawn(["copy-tree", "--from", name, "--to", self.hosts("to"),
                                           "--subtree", self.top, "--follow"]))
        self.addCleanup(process.kill)
        wait_until(lambda: self.target.exists(self.top), "the first pass", 20)
        connections, packets = figure("connection_request_count"), figure("packets_received")
        # Wait until copy-tree and this client have sent pings.
        wait_until(lambda: figure("packets_received") > packets + 2, "some pings", 20)
        source.create(f"{self.top}/a", b"1")
        wait_until(lambda: self.target.exists(f"{self.top}/a"), "the change", 20)
        self.assertEqual(connections, figure("connection_request_count"))
        process.send_signal(signal.SIGINT)
        out, _ = process.communicate(timeout=30)
        self.assertEqual(0, process.returncode, out)

    def test_the_follow_mode_polls_a_source_that_has_no_recursive_watches(self):
        source = self.clusters["from"][1]
        old = OldServer((source.host, source.zookeeper_port))
        self.addCleanup(old.close)
        self.source.create(f"{self.top}/a", b"1")
        arguments = self.arguments("--follow")
        arguments[2] = f"127.0.0.1:{old.port}"
        process = self.enterContext(spawn(arguments))
        self.addCleanup(process.kill)
        wait_until(lambda: self.target.exists(f"{self.top}/a"), "the first pass", 20)
        self.source.create(f"{self.top}/b", b"2")
        wait_until(lambda: self.target.exists(f"{self.top}/b"), "another pass", 20)
        process.send_signal(signal.SIGTERM)
        out, _ = process.communicate(timeout=30)
        self.assertEqual((0, 1), (process.returncode, old.refused), out)

    def test_invalid_options_are_refused_before_anything_changes(self):
        self.assert_exit(2, ticketd("copy-tree", "--from", "h:1"), "--to HOST:PORT")
        self.assert_exit(2, ticketd(*self.arguments("--delete", "some")), "copied or all")
        self.assert_exit(2, ticketd(*self.arguments("--delete", "copied")), "--record FILE")
        self.assert_exit(2, ticketd(*self.arguments("--ttl", "/a")), "--ttl")
        self.assert_exit(1, ticketd(*self.arguments("--record", __file__)), "choose another file")
        self.assert_exit(1, ticketd(*self.arguments("--from-auth", "/none")), "cannot open '/none'")
        port = isolation.free_port()
        self.assert_exit(1, ticketd("copy-tree", "--from", f"127.0.0.1:{port}", "--to",
                                    self.hosts("to"), "--request-timeout", "300"),
                         "source is unavailable.*refused")
        self.source.delete(self.top)
        self.assert_exit(1, ticketd(*self.arguments()), "the source has no node")


if __name__ == "__main__":
    logging.getLogger("kazoo").setLevel(logging.CRITICAL)
    main()
