#!/usr/bin/python3
"""Checks that exactly the right credentials work while administrators change a running cluster.

What happens: keys, certificates, tokens, permissions, files, host names and members change in
random order, each twice. After each change, clients try current and old credentials at every port.
What must hold: current credentials are served at every node, and old ones are refused.
To add a case: add a step_ method to SecuredCluster, or a credential to AccessChecker.probes()."""

import contextlib
import functools
import re
import signal
import ssl
from typing import Callable, NamedTuple

from support import isolation
from support.certificates import NAMES, Authority, Certificate
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import request_bytes
from support.node import ticketd
from support.protocol_clients import Http, Redis, ZooKeeper
from support.redis_client import request
from support.slow_link import SlowLink
from support.users import Users, replace
from support.zookeeper_requests import Op

# Members are known by host names, if this machine allows private namespaces to define them in.
NO_NAMESPACES = isolation.enter_namespaces(network=True, mounts=True)
HOSTS = f"{NAMES},DNS:host1,DNS:host2,DNS:host3"

SERVED, REFUSED = True, False
EVERYTHING = "take lock tree"
# `ticketd status --check` says this when all members have the same cluster keys.
SAFE = r"on all members, with (.*); the next step is safe"


class Credential(NamedTuple):
    tls: ssl.SSLContext | None
    user: str = ""
    token: str = ""


class Probe(NamedTuple):
    name: str
    expected: bool  # SERVED or REFUSED
    attempt: Callable  # returns what happened


def can_read(client, credential, is_new):
    """Returns True if the node answers a read that needs the leader. Logs in first if the
    connection `is_new`."""
    _, user, token = credential
    if isinstance(client, Http):
        headers = [f"Authorization: Bearer {token}"] if token else []
        return b"is free" in client.ask(request_bytes("GET", "/lock/free", headers))
    if isinstance(client, Redis):
        if is_new and token:
            client.ask(request("AUTH", user, token))
        return client.ask(request("EXISTS", "free")) == b":0\r\n"
    if is_new:
        client.open_session()
    if is_new and token:
        client.ask(ZooKeeper.auth_request(user, token))
    return ZooKeeper.code_in(client.ask(ZooKeeper.frame(Op.EXISTS("/")))) == 0


class SecuredCluster:  # pylint: disable=too-many-instance-attributes
    """A cluster with all security features enabled. Each step_ method makes one administrative
    change. At each `yield`, the test checks that the credentials in this object's fields work."""

    def __init__(self, cluster, random):
        self.cluster, self.random, self.directory = cluster, random, cluster.directory
        self.file_count, self.folder = 0, "a"
        self.allows_plain, self.allows_guest = False, True
        self.users = Users(self.directory / "unused", web=EVERYTHING, guest=EVERYTHING)
        self.old_token = self.users.secrets["web"]
        self.users.draw("web")
        self.old_key, self.keys = ticketd("key").out, [ticketd("key").out]
        self.certificate = Certificate(self.directory, self.new_name(), names=HOSTS)
        self.old_client = self.new_authority()
        self.client = self.new_authority()
        self.write()
        for node_id in (1, 2, 3):
            node = cluster.add(node_id, "--config", self.directory / "conf", redis=True,
                               zookeeper=True)
            node.security = ["--cluster-key", self.directory / "keys"]
            if not NO_NAMESPACES:
                node.options += ["--advertise-peer", f"host{node_id}:{node.raft_port}"]
        if not NO_NAMESPACES:
            self.name_hosts()
            isolation.mount_file(self.directory / "hosts", "/etc/hosts")
        cluster[1].start()
        for node_id in (2, 3):
            cluster[node_id].join(cluster[1])

    def new_name(self):
        self.file_count += 1
        return f"n{self.file_count}"

    def new_authority(self):
        """Replaces the client CA, and returns a client certificate issued by the new CA."""
        self.authority = Authority(self.directory, self.new_name())
        return self.authority.issue("app", names="subjectAltName=DNS:app.example")

    def write(self, mistake=""):
        """Replaces the files whose content has changed."""
        hashes, folder = self.users.hashes, self.directory / self.folder
        folder.mkdir(exist_ok=True)
        for file, content in {
            folder / "access": f"web {hashes['web']} {EVERYTHING}\n"
                               f"app cert:app.example {EVERYTHING}\n"
                               f"guest {hashes['guest']} "
                               f"{EVERYTHING if self.allows_guest else 'observe'}\n{mistake}",
            folder / "tls": self.certificate.file.read_text() + self.certificate.key.read_text(),
            folder / "ca": self.authority.file.read_text(),
            self.directory / "keys": "".join(self.keys),
            self.directory / "key": self.keys[-1],
            self.directory / "old-key": self.old_key,
            self.directory / "token": self.users.secrets["web"],
            self.directory / "old-token": self.old_token,
            self.directory / "conf": f"access = {folder}/access\ntls_cert = {folder}/tls\n"
                                     f"client_ca = {folder}/ca\nclient_tls = "
                                     f"{'accept' if self.allows_plain else 'require'}\n",
        }.items():
            if not file.exists() or file.read_text() != content:
                replace(file, content)

    def reload(self, mistake=""):
        self.write(mistake)
        for node in self.cluster.running:
            node.terminate(signal.SIGHUP)

    def name_hosts(self, wrong=None, address=None):
        """Makes the name of the node `wrong` resolve to `address`, or to nothing."""
        addresses = {node: node.host for node in self.cluster.nodes.values()} | {wrong: address}
        (self.directory / "hosts").write_text(
            "".join(f"{host} host{node.id}\n" for node, host in addresses.items() if host), "ascii")

    def any_node(self):
        return self.cluster[self.random.randint(1, 3)]

    def step_change_the_cluster_key(self):
        def report():
            return self.cluster[1].ticketd("status", "--check").out
        old, new = self.keys[0], ticketd("key").out
        for self.keys in ([old, new], [new, old]):
            before = wait_until(lambda: re.search(SAFE, report()), "a safe moment")[1]
            self.reload()
            wait_until(lambda keys=before: (now := re.search(SAFE, report())) and now[1] != keys,
                       report)
        yield
        self.old_key, self.keys = old, [new]
        yield self.reload()

    def step_renew_the_certificate(self):
        self.certificate = Certificate(self.directory, self.new_name(), names=HOSTS)
        yield self.reload()

    def step_replace_the_authority_for_clients(self):
        self.old_client, self.client = self.client, self.new_authority()
        yield self.reload()

    def step_change_a_token(self):
        self.old_token = self.users.secrets["web"]
        self.users.draw("web")
        yield self.reload()

    def step_change_permissions(self):
        self.allows_guest = not self.allows_guest
        yield self.reload()

    def step_allow_or_forbid_plain_text(self):
        self.allows_plain = not self.allows_plain
        yield self.reload()

    def step_move_the_files(self):
        self.folder = "b" if self.folder == "a" else "a"
        yield self.reload()

    def step_make_a_mistake_in_the_access_file(self):
        marks = {node: len(node.log.lines) for node in self.cluster.running}
        self.reload(mistake="nonsense\n")
        wait_until(lambda: all(node.log.find("rejected the changes to the access", since)
                               for node, since in marks.items()), "all nodes to reject the file")
        yield
        self.reload()

    def step_restart_a_node(self):
        node = self.any_node()
        self.random.choice((node.kill, node.stop))()
        yield node.rejoin()

    def step_transfer_the_leadership(self):
        yield self.cluster.lead(self.any_node())

    def step_remove_a_node_and_take_it_back(self):
        node = self.any_node()
        other = self.cluster[node.id % 3 + 1]
        wait_until(lambda: other.ticketd("remove", node.id).code == 0 or not node.running,
                   f"the removal of node {node.id}")
        assert node.wait_exit(30) == 3  # the exit code of a removed node
        yield node.join(other, "--force")

    def step_break_and_repair_a_host_name(self):
        """The name first resolves to nothing, and then to a proxy for the wrong member."""
        if NO_NAMESPACES:
            return
        for address, complaint in ((None, "cannot reach {}"), ("127.0.0.2", "{}.* refused")):
            named, caller, leader = self.random.sample(list(self.cluster.nodes.values()), 3)
            self.cluster.lead(leader)
            with SlowLink(("127.0.0.2", named.raft_port), (leader.host, leader.raft_port), None):
                self.name_hosts(named, address)
                caller.stop()  # only new connections look up the name
                caller.rejoin().wait_line(complaint.format(f"member {named.id}"))
                yield
                self.name_hosts()
                yield self.cluster.lead(caller)

    def tls(self, client=None):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.certificate.file)
        if client:
            context.load_cert_chain(*client)
        return context


class AccessChecker(contextlib.ExitStack):
    """Checks that the cluster serves exactly the clients that have valid credentials."""

    def __init__(self, secured):
        super().__init__()
        self.secured, self.open_connections = secured, {}

    @staticmethod
    def try_new_connection(node, protocol, credential):
        with contextlib.suppress(EOFError, OSError), protocol(node, credential.tls) as client:
            return can_read(client, credential, is_new=True)
        return False

    def try_open_connection(self, node, protocol, credential):
        """Reuses one connection for as long as the node keeps it open. Losing it is neither SERVED
        nor REFUSED."""
        try:
            if is_new := (node, protocol) not in self.open_connections:
                self.open_connections[node, protocol] = self.enter_context(
                    protocol(node, credential.tls))
            return can_read(self.open_connections[node, protocol], credential, is_new)
        except (EOFError, OSError) as error:
            self.open_connections.pop((node, protocol), None)
            return error

    def try_command(self, node, *options):
        return ticketd("next", "--peer", node.peer, *options, cwd=self.secured.directory).code == 0

    def probes(self, node):
        """Yields a Probe for each kind of client."""
        secured, secrets, tls = self.secured, self.secured.users.secrets, self.secured.tls()
        guest = Credential(tls, "guest", secrets["guest"])
        for name, expected, credential in (
                ("a token", SERVED, Credential(tls, "web", secrets["web"])),
                ("the old token", REFUSED, Credential(tls, "web", secured.old_token)),
                ("a certificate", SERVED, Credential(secured.tls(secured.client))),
                ("the old certificate", REFUSED, Credential(secured.tls(secured.old_client))),
                ("nothing", REFUSED, Credential(tls)),
                ("plain text", secured.allows_plain, Credential(None, "web", secrets["web"]))):
            for protocol in (Http, Redis, ZooKeeper):
                yield Probe(f"{protocol.__name__} with {name} at node {node.id}", expected,
                            functools.partial(self.try_new_connection, node, protocol, credential))
        for protocol in (Http, Redis, ZooKeeper):
            yield Probe(f"an open {protocol.__name__} connection at node {node.id}",
                        secured.allows_guest,
                        functools.partial(self.try_open_connection, node, protocol, guest))
        trust = ("--tls-ca", secured.certificate.file)
        for expected, *options in ((SERVED, "--cluster-key", "key"),
                                   (REFUSED, "--cluster-key", "old-key"),
                                   (SERVED, "--token-file", "token", *trust),
                                   (REFUSED, "--token-file", "old-token", *trust)):
            yield Probe(f"a command with the {options[1]} at node {node.id}", expected,
                        functools.partial(self.try_command, node, *options))

    def check(self):
        """Checks that each client is served or refused as expected. Retries, because nodes reload
        in the background. Refusals come last, because a node that is still starting refuses
        everyone. To save time, refusals are checked at only one member."""
        refusing = self.secured.any_node()
        probes = [probe for node in self.secured.cluster.nodes.values()
                  for probe in self.probes(node) if probe.expected is SERVED or node is refusing]
        for probe in sorted(probes, key=lambda probe: probe.expected is REFUSED):
            wait_until(lambda probe=probe: probe.attempt() is probe.expected,
                       f"{probe.name} to be {'served' if probe.expected else 'refused'}")


class CredentialChanges(ProcessTest):
    def test_only_authorized_clients_are_served_after_each_administrative_change(self):
        random = seeded_random()
        # Use a long election timeout. A leader refuses membership changes if a follower has been
        # silent for that long.
        secured = SecuredCluster(self.new_cluster(0, "--election-timeout", 3000), random)
        checker = self.enterContext(AccessChecker(secured))
        checker.check()
        steps = [name for name in vars(SecuredCluster) if name.startswith("step_")] * 2
        random.shuffle(steps)
        for done, name in enumerate(steps):
            with self.noting(f"{name}, after {done} other steps"):
                for _ in getattr(secured, name)():
                    checker.check()
        secured.cluster.wait_voters(1, 2, 3)
        secured.cluster.wait_equal()
        if NO_NAMESPACES:
            with self.subTest("host names"):
                self.skipTest(NO_NAMESPACES)


if __name__ == "__main__":
    main()
