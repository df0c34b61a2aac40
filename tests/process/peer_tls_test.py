#!/usr/bin/python3
# ctest: threads
"""Authentication and encryption between members, with a cluster key or certificates."""

import base64
import contextlib
import hashlib
import os
import re
import signal
import subprocess
import time

from support.certificates import Authority, Certificate, replace_file
from support.figures import STEADY_LEADER, report
from support.harness import ProcessTest, main, scaled, wait_until
from support.node import ticketd
from support.load import Load


def new_key():
    """Generates a line for a key file."""
    return ticketd("key").out


def secret(line):
    return base64.urlsafe_b64decode(line.strip().removeprefix("ck_") + "=")


def identity(line):
    """Returns the id of a cluster key, as it appears in logs and errors."""
    return f"ticketd-{hashlib.sha256(secret(line)).hexdigest()[:8]}"


def openssl(*arguments, **options):
    return subprocess.run(["openssl", *map(str, arguments)], capture_output=True, check=False,
                          timeout=30, stdin=subprocess.DEVNULL, text=True, **options)


class PeerTls(ProcessTest):
    def new_nodes(self, size, security, *options):
        """Starts a cluster. `security` maps a node id to the TLS options of that node."""
        cluster = self.new_cluster(0, *options)
        for node_id in range(1, size + 1):
            node = cluster.add(node_id)
            node.security = list(security(node_id))
            if node_id == 1:
                node.start()
            else:
                node.join(cluster[1])
        return cluster

    def key_file(self, *lines, name="cluster.key"):
        directory = self.new_cluster().directory
        file = directory / name
        file.write_text("".join(lines), "ascii")
        file.chmod(0o600)
        return file

    def wait_step(self, cluster, pattern):
        """Waits until `status --check` reports that all members have completed a change of their
        TLS settings."""
        def check():
            return cluster[1].ticketd("status", "--check")
        wait_until(lambda: re.search(pattern, check().out), lambda: f"{pattern!r}: {check()}")

    def assert_undisturbed(self, cluster, load, term):
        load.stop()
        self.assertEqual({}, load.reasons())
        self.assertEqual([], load.violations())
        elections = cluster.leader().status()["term"] - term
        report("elections while peer TLS changes", elections)
        self.assertEqual(0, elections)


class ClusterKey(PeerTls):
    def test_a_waiting_node_joins_once_a_reload_gives_it_the_cluster_key(self):
        key = self.key_file(new_key())
        cluster = self.new_nodes(1, lambda _: ("--cluster-key", key))
        file = key.with_name("late.conf")
        file.write_text("", "ascii")
        late = cluster.add(2)
        late.security = ["--config", file]
        late.join(cluster[1], wait=False)
        late.wait_line("waiting to be admitted: .*--cluster-key")
        file.write_text(f"cluster_key = {key}\n", "ascii")
        late.terminate(signal.SIGHUP)
        cluster.wait_voters(1, 2)

    def test_no_request_fails_while_tls_between_nodes_is_switched_on_and_off(self):
        key = self.key_file(new_key())
        files = {node_id: key.with_name(f"{node_id}.conf") for node_id in (1, 2, 3)}
        for file in files.values():
            file.write_text("", "ascii")
        # In proxy mode, client requests also use the peer connections that switch to TLS.
        cluster = self.new_nodes(3, lambda node_id: ("--config", files[node_id]),
                                 "--redirect", "proxy", *STEADY_LEADER)
        term = cluster.leader().status()["term"]
        self.assertTrue(cluster[2].log.find("connected to member"))
        self.assertFalse(cluster[2].log.find("by TLS"))
        with Load(cluster.nodes.values()) as load:
            load.wait_done(scaled(200, at_least=20))
            for mode in ("accept", "prefer", "require", "prefer", "accept", "off"):
                for node_id, file in files.items():
                    file.write_text(f"cluster_key = {key}\npeer_tls = {mode}\n", "ascii")
                    cluster[node_id].terminate(signal.SIGHUP)
                self.wait_step(cluster, f"{mode} on all members.*next step is safe")
                self.assertEqual({mode}, {each["tls"] for each in cluster.members().values()})
                load.wait_done(scaled(200, at_least=20))
            self.assert_undisturbed(cluster, load, term)
        name = identity(key.read_text("ascii"))
        self.assertTrue(cluster[2].log.find(f"connected to member .* by TLS with {name}"))

    def test_cluster_keys_are_rotated_while_the_cluster_runs(self):
        keys = [new_key() for _ in range(3)]
        directory = self.new_cluster().directory
        link = directory / "current"

        def install(*lines):
            """Replaces the key file as Kubernetes does: its parent directory is a symbolic link,
            which is switched to a new directory."""
            version = directory / str(time.monotonic_ns())
            version.mkdir()
            (version / "cluster.key").write_text("".join(lines), "ascii")
            (version / "cluster.key").chmod(0o600)
            (directory / "next").symlink_to(version)
            os.rename(directory / "next", link)

        install(keys[0])
        cluster = self.new_nodes(3, lambda _: ("--cluster-key", link / "cluster.key"),
                                 "--redirect", "proxy", *STEADY_LEADER)
        term = cluster.leader().status()["term"]
        with Load(cluster.nodes.values()) as load:
            for old, new in zip(keys, keys[1:]):
                for lines in ([old, new], [new, old], [new]):
                    install(*lines)
                    for node in cluster.nodes.values():
                        node.terminate(signal.SIGHUP)
                    names = ", ".join(identity(line) for line in lines)
                    self.wait_step(cluster, f"require on all members, with {names}; ")
            load.wait_done(scaled(200, at_least=20))
            self.assert_undisturbed(cluster, load, term)

    def test_a_node_with_the_wrong_key_logs_both_key_ids_and_joins_once_the_key_is_fixed(self):
        line = new_key()
        key, foreign = self.key_file(line), self.key_file(new_key(), name="foreign.key")
        cluster = self.new_nodes(1, lambda _: ("--cluster-key", key))
        outsider = cluster.add(2)
        outsider.security = ["--cluster-key", foreign]
        outsider.join(cluster[1], wait=False)
        ids = identity(foreign.read_text("ascii")), identity(line)
        outsider.wait_line(f"waiting to be admitted: .*{ids[0]}.*{ids[1]}")
        cluster[1].wait_line(f"refused the connection .*{ids[0]}, which is not in .*{ids[1]}")
        self.assertEqual([1], list(cluster.members()))
        foreign.write_text(line, "ascii")
        outsider.terminate(signal.SIGHUP)
        cluster.wait_voters(1, 2)

    def test_commands_without_the_cluster_key_report_which_key_they_need(self):
        line = new_key()
        key = self.key_file(line)
        cluster = self.new_nodes(1, lambda _: ("--cluster-key", key))
        node = cluster[1]
        for command in (("status",), ("next",), ("remove", 1), ("backup", "-"), ("export",)):
            answer = ticketd(*command, "--peer", node.peer)
            self.assert_exit(1, answer, f"cluster key {identity(line)}: pass the key file")
        environment = {"TICKETD_CLUSTER_KEY": str(key)}
        self.assertEqual("1\n", ticketd("next", "--peer", node.peer, env=environment).out)
        missing = ticketd("next", "--peer", node.peer, "--cluster-key", key.with_name("none"))
        self.assert_exit(1, missing, "cannot read the cluster key .*none: No such file")
        directory = ticketd("next", "--peer", node.peer, "--cluster-key", key.parent)
        self.assert_exit(1, directory, "cannot read the cluster key .*: Is a directory: set "
                                       "--cluster-key to a copy of ")

    def test_with_a_cluster_key_a_killed_leader_is_replaced(self):
        key = self.key_file(new_key())
        cluster = self.new_nodes(3, lambda _: ("--cluster-key", key))
        with Load(cluster.nodes.values()) as load:
            load.wait_done(scaled(400, at_least=50))
            leader = cluster.leader()
            moment = time.monotonic_ns()
            leader.kill()
            seconds = load.wait_first_since(moment, not_from={leader.http_endpoint})
            leader.rejoin()
            load.wait_done(scaled(400, at_least=50))
        cluster.wait_equal()
        self.assertEqual([], load.violations())
        report("gap after a leader with a cluster key is killed, s", seconds)

    def test_the_peer_port_requires_the_cluster_key_and_the_latest_tls_version(self):
        line = new_key()
        key = self.key_file(line)
        node = self.new_nodes(1, lambda _: ("--cluster-key", key))[1]

        def dial(key_line, *options):
            return openssl("s_client", "-connect", node.peer, "-psk", secret(key_line).hex(),
                           "-psk_identity", identity(key_line), *options)
        self.assertRegex(dial(line, "-tls1_3").stdout, "Reused, TLSv1.3, Cipher is TLS_")
        for refused in (dial(new_key(), "-tls1_3"), dial(line, "-tls1_2"),
                        openssl("s_client", "-connect", node.peer)):
            self.assertNotEqual(0, refused.returncode)
            self.assertRegex(refused.stderr, "alert")


class Certificates(PeerTls):
    def setUp(self):
        self.directory = self.new_cluster().directory
        self.members = Authority(self.directory, "Members")
        self.file, self.key = self.directory / "now.pem", self.directory / "now.key"
        self.trusted = self.directory / "now-ca.pem"

    def issue(self, names):
        """Issues a certificate for these names. Returns the options of a member that uses it."""
        file, key = self.members.issue(re.sub("[:,=]", "-", names), names=f"subjectAltName={names}")
        return "--peer-cert", file, "--peer-key", key, "--peer-ca", self.members.file

    def install(self, authority, name, **validity):
        """Issues a certificate into the files that all members read."""
        file, key = authority.issue(name, **validity)
        replace_file(key, self.key)
        replace_file(file, self.file)

    def begin(self, size, *options):
        """Starts a cluster whose members share one certificate, key and CA file."""
        self.install(self.members, "first")
        replace_file(self.members.file, self.trusted)
        security = ("--peer-cert", self.file, "--peer-key", self.key, "--peer-ca", self.trusted)
        return self.new_nodes(size, lambda _: security, *options)

    @contextlib.contextmanager
    def logged(self, cluster, pattern):
        """After a `with` block that changes files, waits until all nodes have logged `pattern`."""
        # Note the log positions before the files change, because a node may reload them on its own
        # before it gets SIGHUP.
        since = {node: len(node.log.lines) for node in cluster.running}
        yield

        def all_logged():
            for node in cluster.running:
                node.terminate(signal.SIGHUP)
            return all(node.log.find(pattern, first) for node, first in since.items())
        wait_until(all_logged, pattern)

    def test_a_node_can_join_only_if_its_certificate_matches_the_allowed_peer_names(self):
        good = (*self.issue("IP:127.0.0.1"), "--peer-names", "127.0.0.1")
        cluster = self.new_nodes(3, lambda _: good)
        self.wait_step(cluster, "require on all members, with certificate")
        outsider = cluster.add(4)
        outsider.security = list(self.issue("DNS:client.example"))
        outsider.join(cluster[1], wait=False)
        outsider.wait_line("is for client.example, which --peer-names does not allow")
        self.assertEqual([1, 2, 3], sorted(cluster.members()))

    def test_the_same_authority_cannot_be_trusted_for_both_clients_and_members(self):
        copy = self.directory / "clients-ca.pem"
        replace_file(self.members.file, copy)
        server = Certificate(self.directory, "server")
        port = ("--tls-cert", server.file, "--tls-key", server.key, "--client-ca", copy)
        options = (*self.issue("IP:127.0.0.1"), *port)
        refused = f"/CN=Members is in {self.members.file} .* and in {copy} .*--peer-names"
        self.assert_exit(2, ticketd(*options, "--check-config"), refused)
        self.assert_exit(0, ticketd(*options, "--peer-names", "127.0.0.1", "--check-config"))
        node = self.new_cluster().add(1, *options).start(wait=False)
        self.assertEqual(1, node.wait_exit())
        self.assertTrue(node.logged(refused))

        clients = Authority(self.directory, "Clients")
        replace_file(clients.file, copy)
        cluster = self.begin(1, *port)
        both = self.directory / "both.pem"
        both.write_text(clients.file.read_text("ascii") + self.members.file.read_text("ascii"),
                        "ascii")
        with self.logged(cluster, "rejected the changes to the client certificate files: the "
                                f"authority /CN=Members is in {self.trusted} .* and in {copy} "):
            replace_file(both, copy)
        with self.logged(cluster, "reloaded the client certificate files"):
            replace_file(clients.file, copy)
        with self.logged(cluster, "rejected the changes to the peer files: the authority "
                                f"/CN=Clients is in {self.trusted} .* and in {copy} .*keeping the "
                                "previous settings"):
            replace_file(both, self.trusted)
        # The peer port does not accept client certificates.
        file, key = clients.issue("web")
        answer = ticketd("next", "--peer", cluster[1].peer, "--peer-cert", file, "--peer-key", key,
                         "--peer-ca", self.members.file)
        self.assert_exit(1, answer, "the peer does not trust the issuer of our certificate: "
                                    f"{file} is for .*, issued by /CN=Clients, and valid from ")

    def test_certificates_and_their_authority_are_replaced_while_the_cluster_runs(self):
        cluster = self.begin(3, "--redirect", "proxy", *STEADY_LEADER)
        term = cluster.leader().status()["term"]
        again = "reloaded the peer files"
        with Load(cluster.nodes.values()) as load:
            load.wait_done(scaled(100, at_least=20))
            with self.logged(cluster, again):
                self.install(self.members, "renewed", ends=60)
            # Replace the CA in two steps. First all members trust both CAs, then they switch to
            # certificates from the new one.
            successors = Authority(self.directory, "Successors")
            both = self.directory / "both.pem"
            both.write_text(successors.file.read_text("ascii") +
                            self.members.file.read_text("ascii"), "ascii")
            with self.logged(cluster, again):
                replace_file(both, self.trusted)
            with self.logged(cluster, again):
                self.install(successors, "succeeding")
            with self.logged(cluster, again):
                replace_file(successors.file, self.trusted)
            load.wait_done(scaled(100, at_least=20))
            self.assert_undisturbed(cluster, load, term)
        # New connections use the new files.
        cluster[3].stop()
        cluster[3].rejoin()
        cluster.wait_equal()
        old = self.issue("IP:127.0.0.1")
        self.assert_exit(1, ticketd("status", "--peer", cluster[1].peer, *old))

    def test_a_certificate_that_is_not_yet_valid_does_not_replace_a_valid_one(self):
        cluster = self.begin(1)
        with self.logged(cluster, "rejected the changes to the peer files: the certificate in "
                                f"{self.file} is not valid before .*; the time here is "):
            self.install(self.members, "early", begins=1)
        file, key = self.members.issue("good")
        good = ("--peer-cert", file, "--peer-key", key, "--peer-ca", self.members.file)
        self.assert_exit(0, ticketd("next", "--peer", cluster[1].peer, *good))

    def test_a_command_with_an_expired_certificate_reports_the_cause(self):
        cluster = self.begin(1)
        file, key = self.members.issue("expired", begins=-3, ends=-2)
        answer = ticketd("next", "--peer", cluster[1].peer, "--peer-cert", file, "--peer-key", key,
                         "--peer-ca", self.members.file)
        self.assert_exit(1, answer, "the peer considers our certificate expired; check its clock: "
                                    f"{file} is for .* to .*; the time here is ")
        # The error must not suggest an option, because no option is missing.
        self.assertNotIn("--", answer.err)
        cluster[1].wait_line("refused the connection from .*: the peer's certificate expired at ")


if __name__ == "__main__":
    main()
