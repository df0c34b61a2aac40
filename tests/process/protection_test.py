#!/usr/bin/python3
# ctest: sanitizers
"""No node is open, or keeps its numbers in memory, by accident. A cluster is closed under load, on
this release and before its upgrade. tests/cli/protection_test.cpp has the table of options."""

import os
import re
import shutil
import signal
import subprocess
import unittest
from pathlib import Path

import releases
from support import isolation
from support.figures import STEADY_LEADER
from support.harness import SLOWDOWN, TICKETD, ProcessTest, main, scaled, wait_until
from support.http_client import curl, ticket
from support.load import Load
from support.network import Network, isolate
from support.node import LEADING, ROOT, VOTER, Node, ticketd
from support.redis_client import redis_cli
from support.tiers import tier
from support.users import reload, replace

NO_NETWORK = isolate() or isolation.enter_namespaces(mounts=True)

REFUSAL = "is not a loopback address"
NEEDS_KEY = "an access file needs a cluster key"


def files_in(directory):
    return {path: path.is_file() and path.read_bytes() for path in directory.rglob("*")}


def indented_lines(message):
    """Returns the lines that a message asks the operator to type."""
    return re.findall(r"(?m)^  (\S.*)", message)


def status_of(node, method, target, *arguments):
    return curl("-X", method, *arguments, node.url + target).status


@unittest.skipIf(NO_NETWORK, NO_NETWORK)
class OneNode(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.directory = self.cluster.directory

    def run_in_shell(self, *commands):
        subprocess.run(["sh", "-ec", "\n".join(commands)], cwd=self.directory, check=True,
                       capture_output=True, env={"PATH": f"{TICKETD.parent}:{os.environ['PATH']}"})

    def test_a_refused_start_changes_nothing_and_is_not_repeated_by_systemd(self):
        old = self.cluster.add(1).start()
        self.assertEqual(1, ticket(old))
        old.stop()
        before = files_in(self.directory)
        unit = (ROOT / "package/ticketd.service.in").read_text("utf-8")
        final_codes = re.search("RestartPreventExitStatus=(.*)", unit)[1].split()
        for node in (old, self.cluster.add(2)):
            node.host, node.advertise = "0.0.0.0", "127.0.0.1"
            for words in ([], ["start", "--id", 1, "--force"], ["join", old.peer, "--id", 2],
                          ["--cluster", node.peer], ["--check-config"]):
                with self.subTest(node=node.id, words=words):
                    line = node.command_line(*words, "--daemonize", "--pid-file", "pid")
                    answer = self.assert_exit(2, ticketd(*line, cwd=self.directory), REFUSAL)
                    self.assertIn(str(answer.code), final_codes)
                    self.assertEqual(before, files_in(self.directory))
        self.assert_exit(0, ticketd(*old.command_line("verify")))

    def test_the_commands_of_the_refusal_close_the_node_and_allow_ids_and_locks(self):
        node = self.enterContext(Network(1)).place(self.cluster.add(1))
        node.options.remove("--open-access")
        message = ticketd(*node.command_line("start", "--id", 1), under=node.under).err
        self.assertRegex(message, "--open-access instead. That makes everybody an admin")
        *commands, options = indented_lines(message)
        self.run_in_shell(*commands)
        node.start(*options.split())
        token = (self.directory / "app.token").read_text("ascii").splitlines()[0]
        for target in ("seq/orders", "lock/job?owner=me"):
            self.assertEqual(401, status_of(node, "POST", target))
            self.assertEqual(200, status_of(node, "POST", target, "--oauth2-bearer", token))
        self.assert_exit(1, node.ticketd("next"), "--cluster-key")

    def test_a_host_name_counts_as_all_of_its_addresses(self):
        hosts, sources = self.directory / "hosts", self.directory / "nsswitch.conf"
        hosts.write_text("127.0.1.1 here\n192.0.2.1 there localhost\n", "ascii")
        sources.write_text("hosts: files\n", "ascii")
        for file in (hosts, sources):
            isolation.mount_file(file, f"/etc/{file.name}")
            self.addCleanup(isolation.unmount, f"/etc/{file.name}")
        for host in ("there", "localhost", "unknown"):
            self.assert_exit(2, ticketd("--host", host, "--check-config", cwd=self.directory),
                             REFUSAL)
        self.assertEqual(1, ticket(self.cluster.add(1, host="here").start()))

    def test_the_commands_of_the_refusal_keep_local_users_from_bypassing_an_access_file(self):
        (self.directory / "access").write_text("* - take\n", "ascii")
        node = self.cluster.add(1, "--access", "access")
        for words in (["--check-config"], ["start", "--id", 1]):
            refused = ticketd(*node.command_line(*words), cwd=self.directory)
            self.assert_exit(2, refused, NEEDS_KEY)
        self.assertFalse(node.directory.exists())
        command, options = indented_lines(refused.err)
        self.run_in_shell(command)
        node.start(*options.split())
        self.assertEqual(1, ticket(node))
        self.assert_exit(1, node.ticketd("series", "list", "--request-timeout", 1000 * SLOWDOWN),
                         "--cluster-key")
        self.assert_exit(0, node.ticketd("series", "list", *options.split()))

    def test_data_in_memory_is_refused_beyond_loopback_until_it_has_moved_to_a_disk(self):
        memory = self.directory / "memory"
        memory.mkdir()
        self.assertIsNone(isolation.mount_tmpfs(memory, 512))
        self.addCleanup(isolation.unmount, memory)
        (self.directory / "link").symlink_to(memory)
        node = self.cluster.add(1, "--open-access", directory=memory / "node")
        self.assertEqual(1, ticket(node.start()))
        self.assertEqual(0, node.stop())
        node.host, node.advertise = "0.0.0.0", "127.0.0.1"
        for node.directory in (memory / "new/node", self.directory / "link/node", memory / "node"):
            for words in ([], ["start", "--id", 1, "--force"], ["--check-config"]):
                self.assert_exit(2, ticketd(*node.command_line(*words)), "is in memory")
        self.assertFalse((memory / "new").exists())
        self.assert_exit(0, ticketd(*node.command_line("--check-config", "--durability", "low")))
        node.directory = Path(shutil.move(node.directory, self.directory))
        node.rejoin().wait_line(LEADING)
        self.assertEqual(2, ticket(node))


class GoNode(Node):
    """Has the start line of tidwall's ticketd for several machines."""

    def command_line(self, *command):
        return ["--id", self.id, "--saddr", f":{self.redis_port}", "--raddr", self.peer,
                *command, *self.options]


@unittest.skipIf(NO_NETWORK, NO_NETWORK)
class SeveralMachines(ProcessTest):
    def setUp(self):
        self.network = self.enterContext(Network(3))
        # In proxy mode, client requests also use the peer connections that switch to TLS.
        self.cluster = self.new_cluster(0, "--redirect", "proxy", *STEADY_LEADER)
        self.file, self.key, self.access = (self.cluster.directory / name for name in
                                            ("ticketd.conf", "cluster.key", "access"))
        self.key.write_text(ticketd("key").out, "ascii")
        self.settings = {}

    def add_nodes(self):
        for host in self.network.hosts:
            node = self.cluster.add(host, host=self.network.address(host),
                                    under=self.network.under(host))
            node.security = ["--config", self.file]
        return list(self.cluster.nodes.values())

    def configure(self, **changes):
        """Changes the file that all nodes share, and reloads it. None removes a setting."""
        self.settings.update(changes)
        replace(self.file, "".join(f"{name} = {value}\n" for name, value in self.settings.items()
                                   if value is not None))
        for node in self.cluster.running:
            node.terminate(signal.SIGHUP)

    def start_and_join(self):
        first, *others = self.cluster.nodes.values()
        first.start()
        for node in others:
            node.join(first)

    def switch_to_tls(self, load):
        def is_settled():
            return re.search(f"{self.settings['peer_tls']} on all members.*next step is safe",
                             self.cluster[1].ticketd("status", "--check").out)
        for mode in ("accept", "prefer", "require"):
            self.configure(cluster_key=self.key, peer_tls=mode)
            wait_until(is_settled, f"peer_tls = {mode}")
            load.wait_done(scaled(100))

    def upgrade(self, load):
        for node in self.cluster.running:
            self.assertEqual(0, node.stop())
            node.program = TICKETD
            node.rejoin()
            wait_until(lambda node=node: node.ticketd("status", "--check").code == 0,
                       "a healthy cluster")
            load.wait_done(scaled(100))

    @tier("gate")
    def test_a_cluster_on_loopback_with_an_access_file_gets_a_key_and_is_then_upgraded(self):
        self.access.write_text("* - take read observe\n", "ascii")
        self.configure(access=self.access)
        nodes = [self.cluster.add(node_id) for node_id in (1, 2, 3)]
        for node in nodes:
            node.program, node.security = releases.last_program(), ["--config", self.file]
        self.start_and_join()
        self.assert_exit(2, ticketd(*nodes[0].command_line("--check-config")),
                         f"(?s){NEEDS_KEY}.*upgrading.md#protect-the-peer-port")
        with Load(nodes, clients=4) as load:
            self.switch_to_tls(load)
            self.assertEqual({}, load.reasons())
            self.upgrade(load)
        self.assertEqual([], load.violations())
        self.configure(peer_tls="prefer")
        for node in nodes:
            node.wait_line("an access file needs `peer_tls = require`.*keeping the current options")
        self.assert_exit(1, ticketd("next", "--peer", nodes[0].peer), "--cluster-key")

    def test_an_open_cluster_is_closed_while_it_runs_and_no_reload_opens_it_by_accident(self):
        self.configure(open_access="yes")
        nodes = self.add_nodes()
        self.start_and_join()
        with Load(nodes, clients=4) as load:
            self.switch_to_tls(load)
            self.access.write_text("* - everything\n", "ascii")
            self.configure(open_access=None, access=self.access)
            for node in nodes:
                node.wait_line("access:1:.*; keeping the current options")
            self.access.write_text("* - take\n", "ascii")
            reload(self.access, *nodes)
            load.wait_done(scaled(100))
            self.configure(access=None)
            for node in nodes:
                node.wait_line(f"{REFUSAL}.*; keeping the current options")
                self.assertEqual(401, status_of(node, "GET", "seq/a"))
        self.assertEqual(({}, []), (load.reasons(), load.violations()))

    def test_the_start_lines_of_tidwalls_ticketd_need_only_open_access(self):
        for host in self.network.hosts:
            self.cluster.nodes[host] = self.network.place(
                GoNode(host, self.cluster.directory / f"node{host}", redis=True))
        first, *others = self.cluster.nodes.values()
        first.rejoin(wait=False).wait_line(LEADING)
        for node in others:
            node.rejoin("--join", first.redis_address, wait=False).wait_line(VOTER)
        self.assertEqual("1", redis_cli(others[0], "TICKET", follow=True))
        local = [*first.under, "redis-cli", "-c", "-p", str(first.redis_port), "TICKET"]
        self.assertEqual("2\n", subprocess.check_output(local, text=True))


if __name__ == "__main__":
    main()
