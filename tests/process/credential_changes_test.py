#!/usr/bin/python3
"""Applies administrative changes to one long-lived cluster in random order. Each change is made
twice. After each change, all kinds of clients try their credentials at every port."""

import contextlib
import functools
import re
import signal
import ssl
from typing import NamedTuple

from support import isolation
from support.certificates import NAMES, Authority, Certificate
from support.protocol_clients import Http, Redis, ZooKeeper
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import request_bytes
from support.node import ticketd
from support.redis_client import request
from support.slow_link import SlowLink
from support.users import Users, replace
from support.zookeeper_wire import buf, flag, i32

# Members are known by host names, if this machine allows private namespaces to define them in.
NO_NAMES = isolation.enter_namespaces(network=True, mounts=True)
HOSTS = f"{NAMES},DNS:host1,DNS:host2,DNS:host3"

EVERYTHING = "take lock tree"
SAFE = r"on all members, with (.*); the next step is safe"


class Credential(NamedTuple):
    tls: ssl.SSLContext | None
    user: str = ""
    token: str = ""


def reads(conversation, credential, is_new):
    """Returns True if the node answers a read that needs the leader."""
    _, user, token = credential
    if isinstance(conversation, Http):
        headers = [f"Authorization: Bearer {token}"] if token else []
        return b"is free" in conversation.ask(request_bytes("GET", "/lock/free", headers))
    if isinstance(conversation, Redis):
        if is_new and token:
            conversation.ask(request("AUTH", user, token))
        return conversation.ask(request("EXISTS", "free")) == b":0\r\n"
    if is_new:
        conversation.greet()
    if is_new and token:
        conversation.ask(ZooKeeper.frame(100, i32(0) + buf("digest") + buf(f"{user}:{token}")))
    return ZooKeeper.code_in(conversation.ask(ZooKeeper.frame(3, buf("/") + flag(False)))) == 0


class Site:  # pylint: disable=too-many-instance-attributes
    """A cluster with all security features enabled. Each step_ method is a generator that makes one
    administrative change. It yields at each point where the cluster can be checked against this
    object's fields."""

    def __init__(self, cluster, random):
        self.cluster, self.random, self.directory = cluster, random, cluster.directory
        self.serial, self.folder = 0, "a"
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
            if not NO_NAMES:
                node.options += ["--advertise-peer", f"host{node_id}:{node.raft_port}"]
        if not NO_NAMES:
            self.name_hosts()
            isolation.mount_file(self.directory / "hosts", "/etc/hosts")
        cluster[1].start()
        for node_id in (2, 3):
            cluster[node_id].join(cluster[1])

    def new_name(self):
        self.serial += 1
        return f"n{self.serial}"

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
        assert node.wait_exit(30) == 3
        yield node.join(other, "--force")

    def step_let_a_name_go_wrong(self):
        if NO_NAMES:
            return
        for address, complaint in ((None, "cannot reach {}"), ("127.0.0.2", "{}.* refused")):
            named, dialer, leader = self.random.sample(list(self.cluster.nodes.values()), 3)
            self.cluster.lead(leader)
            with SlowLink(("127.0.0.2", named.raft_port), (leader.host, leader.raft_port), None):
                self.name_hosts(named, address)
                dialer.stop()  # only new connections look up the name
                dialer.rejoin().wait_line(complaint.format(f"member {named.id}"))
                yield
                self.name_hosts()
                yield self.cluster.lead(dialer)

    def tls(self, client=None):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.load_verify_locations(self.certificate.file)
        if client:
            context.load_cert_chain(*client)
        return context


class Survey(contextlib.ExitStack):
    """Checks that the cluster serves exactly the clients that have valid credentials."""

    def __init__(self, site):
        super().__init__()
        self.site, self.kept = site, {}

    @staticmethod
    def connects(node, protocol, credential):
        with contextlib.suppress(EOFError, OSError), protocol(node, credential.tls) as conversation:
            return reads(conversation, credential, True)
        return False

    def continues(self, node, protocol, credential):
        """Like connects(), but reuses one connection for as long as the node keeps it open."""
        try:
            if is_new := (node, protocol) not in self.kept:
                self.kept[node, protocol] = self.enter_context(protocol(node, credential.tls))
            return reads(self.kept[node, protocol], credential, is_new)
        except (EOFError, OSError) as error:
            self.kept.pop((node, protocol), None)
            return error

    def commands(self, node, *options):
        return ticketd("next", "--peer", node.peer, *options, cwd=self.site.directory).code == 0

    def questions(self, node):
        """Yields (description, should be served, function that tries it) for each kind of
        client."""
        site, secrets, tls = self.site, self.site.users.secrets, self.site.tls()
        guest = Credential(tls, "guest", secrets["guest"])
        for name, allowed, credential in (
                ("a token", True, Credential(tls, "web", secrets["web"])),
                ("the old token", False, Credential(tls, "web", site.old_token)),
                ("a certificate", True, Credential(site.tls(site.client))),
                ("the old certificate", False, Credential(site.tls(site.old_client))),
                ("nothing", False, Credential(tls)),
                ("plain text", site.allows_plain, Credential(None, "web", secrets["web"]))):
            for protocol in (Http, Redis, ZooKeeper):
                yield (f"{protocol.__name__} with {name}", allowed,
                       functools.partial(self.connects, node, protocol, credential))
        for protocol in (Http, Redis, ZooKeeper):
            yield (f"an open {protocol.__name__} connection", site.allows_guest,
                   functools.partial(self.continues, node, protocol, guest))
        trust = ("--tls-ca", site.certificate.file)
        for allowed, *options in ((True, "--cluster-key", "key"),
                                  (False, "--cluster-key", "old-key"),
                                  (True, "--token-file", "token", *trust),
                                  (False, "--token-file", "old-token", *trust)):
            yield (f"a command with the {options[1]}", allowed,
                   functools.partial(self.commands, node, *options))

    def check(self):
        """Checks that each client is served or refused as expected. Retries, because nodes reload
        in the background. Refusals come last, because a node that is still starting refuses
        everyone. To save time, refusals are checked at only one member."""
        refusing = self.site.any_node()
        questions = [(allowed, f"{name} at node {node.id}", ask)
                     for node in self.site.cluster.nodes.values()
                     for name, allowed, ask in self.questions(node) if allowed or node is refusing]
        for allowed, name, ask in sorted(questions, key=lambda each: not each[0]):
            wait_until(lambda ask=ask, allowed=allowed: ask() is allowed,
                       f"{name} to be {'served' if allowed else 'refused'}")


class Operators(ProcessTest):
    def test_only_authorized_clients_are_served_after_each_administrative_change(self):
        random = seeded_random()
        # Use a long election timeout. A leader refuses membership changes if a follower has been
        # silent for that long.
        site = Site(self.new_cluster(0, "--election-timeout", 3000), random)
        survey = self.enterContext(Survey(site))
        survey.check()
        steps = [name for name in vars(Site) if name.startswith("step_")] * 2
        random.shuffle(steps)
        for done, name in enumerate(steps):
            with self.noting(f"{name}, after {done} other steps"):
                for _ in getattr(site, name)():
                    survey.check()
        site.cluster.wait_voters(1, 2, 3)
        site.cluster.wait_equal()


if __name__ == "__main__":
    main()
