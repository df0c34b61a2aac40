#!/usr/bin/python3
"""Commands that authenticate with a token instead of the cluster key."""

import contextlib
import json
import re
import select
import signal
import socket
import threading
import unittest

from support import isolation

NO_PRIVATE_NETWORK = isolation.enter_namespaces(network=True)

# pylint: disable=wrong-import-position
from support.certificates import Certificate
from support.harness import Cluster, ProcessTest, close_cleanly, main, wait_until
from support.node import host_and_port, ticketd
from support.users import PERMISSIONS, Users

# The permission that each command requires. Every command that accepts --token-file must be listed
# here or in TESTED_ELSEWHERE.
COMMANDS = {
    "next": "take", "next a --count 3": "take", "timestamp": "take",
    "get a": "read", "get a --stale": "read", "list": "read", "export": "read",
    "import numbers.tsv": "advance",
    "series take s a": "take", "series void s a --reason b": "take", "series get s a": "read",
    "series list": "read", "series continue s 7": "advance", "series delete s": "delete",
    "status": "observe", "status --check": "observe",
    "remove 9": "admin", "transfer 9": "admin", "upgrade": "admin", "backup all.backup": "admin",
}
TESTED_ELSEWHERE = {"bench", "keep", "leave", "lock", "unlock"}


def forward_one_connection(listener, address):
    host, _, port = address.rpartition(":")
    with listener.accept()[0] as client, socket.create_connection((host, int(port))) as node:
        other = {client: node, node: client}
        with contextlib.suppress(ConnectionError):
            while data := (source := select.select(list(other), [], [])[0][0]).recv(1 << 16):
                other[source].sendall(data)


class Commands(ProcessTest):
    """Three nodes with a cluster key, which the users do not have."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        directory = cls.cluster.directory
        cls.users = Users(directory / "access", **{name: name for name in PERMISSIONS})
        for name, secret in cls.users.secrets.items():
            (directory / name).write_text(secret + "\n", "ascii")
        (directory / "numbers.tsv").write_text("a\t70\n", "ascii")
        cls.certificate = Certificate(directory, "shop")
        key = directory / "cluster.key"
        key.write_text(ticketd("key").out, "ascii")
        cls.cluster.options += ["--access", cls.users.file, "--tls-cert", cls.certificate.file,
                                "--tls-key", cls.certificate.key]
        for node_id in (1, 2, 3):
            node = cls.cluster.add(node_id, redis=True)
            node.security = ["--cluster-key", key]
            if node_id == 1:
                node.start()
            else:
                node.join(cls.cluster[1])

    def ask(self, command, user, *options, node=2):
        return ticketd(*command.split(), "--peer", self.cluster[node].peer, "--tls-ca",
                       self.certificate.file, "--token-file", user, *options,
                       cwd=self.cluster.directory)

    def test_each_command_requires_the_right_permission(self):
        words = re.findall(r"(?m)^  ticketd ([a-z-]+)",
                           ticketd("--help-all").out.split("\n\n")[1])
        accepting = {word for word in words if "--token-file" in ticketd(word, "--help").out}
        self.assertEqual(accepting, {command.split()[0] for command in COMMANDS} | TESTED_ELSEWHERE)
        wrong = []
        for command, needed in COMMANDS.items():
            for user in PERMISSIONS:
                answer = self.ask(command, user)
                is_refused = f"user {user} may not " in answer.err
                self.assertFalse(is_refused and answer.code == 0, answer)
                if is_refused != (user not in (needed, "admin")):
                    wrong.append((command, user, answer))
        self.assertEqual([], wrong)

    def test_a_command_suggests_a_fix_if_its_token_is_refused(self):
        self.assert_exit(1, self.ask("next a", "read"),
                         r"user read may not take a: see the nodes' --access file\n\Z")
        unknown = self.cluster.directory / "unknown"
        unknown.write_text(ticketd("token", "unknown").out, "ascii")
        self.assert_exit(1, self.ask("next a", "unknown"),
                         "unknown token: check that the token's hash is in the nodes' "
                         "--access file")
        unknown.write_text("password", "ascii")
        self.assert_exit(1, self.ask("next a", "unknown"),
                         "unknown does not contain a token: create one with")
        peer = self.cluster[1].peer
        self.assert_exit(1, ticketd("next", "--peer", peer),
                         "pass the key file with --cluster-key, or a token with --token-file")
        # The system does not trust the issuer of the certificate.
        self.assert_exit(1, ticketd("next", "--peer", peer, "--token-file",
                                    self.cluster.directory / "take"),
                         "add --tls-ca to this command")

    def test_a_later_timeout_does_not_hide_that_the_token_was_refused(self):
        """Only the first connection reaches a node. The others get no answer."""
        environment = {"TICKETD_TOKEN": ticketd("token", "unknown").out.split()[0],
                       "TICKETD_TLS_CA": str(self.certificate.file)}
        for words, addresses in ((["series", "list"], 1), (["next"], 2)):
            with self.subTest(words), socket.create_server(("127.0.0.1", 0)) as first, \
                    socket.create_server(("127.0.0.1", 0)) as second:
                threading.Thread(target=forward_one_connection, daemon=True,
                                 args=(first, self.cluster[1].peer)).start()
                peers = [f"127.0.0.1:{each.getsockname()[1]}" for each in (first, second)]
                answer = ticketd(*words, "--peer", ",".join(peers[:addresses]),
                                 "--request-timeout", "4s", env=environment)
                self.assert_exit(1, answer, "unknown token")

    def test_the_token_may_be_in_an_environment_variable(self):
        environment = {"TICKETD_TOKEN": self.users.secrets["take"],
                       "TICKETD_TLS_CA": str(self.certificate.file)}
        peer = self.cluster[3].peer
        self.assert_exit(0, ticketd("next", "--peer", peer, env=environment))
        self.assert_exit(1, ticketd("status", "--peer", peer, env=environment), "may not observe")
        # With the cluster key, the token's permissions do not limit the command.
        self.assert_exit(0, self.cluster[3].ticketd("status", env=environment))

    def test_the_recover_command_fails_if_a_running_member_denies_access(self):
        node = self.cluster.followers()[0]
        self.assertEqual(0, node.stop())
        environment = {"TICKETD_TLS_CA": str(self.certificate.file)}
        for secret in ("", self.users.secrets["take"], self.users.secrets["admin"]):
            answer = ticketd("recover", "--path", node.directory, "--yes", "--forward", "clock",
                             env={"TICKETD_TOKEN": secret, **environment})
            self.assert_exit(1, answer, "a member denies access")
        node.rejoin()

    def test_the_export_command_gives_the_same_output_with_read_and_with_admin_permission(self):
        self.assert_exit(0, self.ask("next b", "take"))
        whole = self.assert_exit(0, self.ask("export", "admin"))
        parts = self.assert_exit(0, self.ask("export", "read"), "reading page by page")
        self.assertEqual(whole.out, parts.out)

    def test_bench_works_over_tls_with_a_token(self):
        leader = self.cluster.leader()
        for port in (("--http", leader.http), ("--redis", leader.redis_address)):
            common = ("bench", *port, "--sequence", "c", "--requests", 200, "--warmup", 0,
                      "--clients", 4, "--pipeline", 5, "-o", "json", "--tls", "--tls-ca",
                      self.certificate.file, "--request-timeout", 2000)
            answer = ticketd(*common, "--token-file", self.cluster.directory / "take")
            found = json.loads(self.assert_exit(0, answer).out)
            self.assertEqual((200, {0}), (found["operations"], set(found["failures"].values())))
            self.assert_exit(1, ticketd(*common), "use --token-file")

    def test_a_removed_secret_stops_working_on_the_peer_port(self):
        node = self.cluster[1]
        access = self.users.file.read_text("ascii")
        before = node.status()["members"][0]["access"]

        def install(content):
            self.users.replace(content)
            for each in self.cluster.running:
                each.process.send_signal(signal.SIGHUP)

        install("\n".join(line for line in access.splitlines() if not line.startswith("tree")))
        wait_until(lambda: "unknown token" in self.ask("next", "tree", node=1).err,
                   "the secret to be refused")
        install(access)
        wait_until(lambda: {each["access"] for each in node.status()["members"]} == {before},
                   "the old access file")


class PlainText(ProcessTest):
    """A node without a certificate for its clients."""

    ADDRESS = "192.0.2.1"

    def test_a_local_command_with_a_token_uses_plain_text_unless_it_has_an_authority(self):
        node = self.new_cluster(1)[1]
        environment = {"TICKETD_TOKEN": ticketd("token", "web").out.splitlines()[0]}
        self.assertEqual("0\n", node.ticketd("next", "a", env=environment).out)
        issuer = Certificate(node.directory.parent, "issuer").file
        answer = node.ticketd("next", "a", "--tls-ca", issuer, env=environment)
        self.assert_exit(1, answer, "no TLS")

    def test_a_local_token_works_without_tls_only_on_the_client_ports(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", web="take:a")
        node = cluster.add(1, "--access", users.file, redis=True).start()
        environment = {"TICKETD_TOKEN": users.secrets["web"]}
        self.assert_exit(1, ticketd("next", "a", "--peer", node.peer, env=environment),
                         "--cluster-key")
        for port in (("--http", node.http), ("--redis", node.redis_address)):
            common = ("bench", *port, "--sequence", "a", "--requests", 100, "--warmup", 0, "-o",
                      "json", "--request-timeout", 1000)
            found = json.loads(self.assert_exit(0, ticketd(*common, env=environment)).out)
            self.assertEqual(100, found["operations"])
            self.assert_exit(1, ticketd(*common), "use --token-file")

    @unittest.skipIf(NO_PRIVATE_NETWORK, NO_PRIVATE_NETWORK)
    def test_a_token_is_not_sent_to_another_machine_in_plain_text(self):
        isolation.add_address(self.ADDRESS)
        node = self.new_cluster().add(1, "--open-access", host="0.0.0.0", advertise="127.0.0.1")
        node.start()
        environment = {"TICKETD_TOKEN": ticketd("token", "web").out.splitlines()[0]}
        peer = host_and_port(self.ADDRESS, node.raft_port)
        self.assert_exit(1, ticketd("next", "a", "--peer", peer, env=environment),
                         f"{peer}: .*the token must be sent over TLS, so start "
                         "the node with --tls-cert and --access")
        http = host_and_port(self.ADDRESS, node.http_port)
        self.assert_exit(1, ticketd("bench", "--http", http, env=environment),
                         f"tokens are sent .*: add --tls for {http}")
        self.assert_exit(0, ticketd("next", "a", "--peer", peer))


if __name__ == "__main__":
    main()
