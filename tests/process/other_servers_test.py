#!/usr/bin/python3
# ctest: sanitizers
"""Users of tidwall's and willemt's ticketd keep their start lines, and never begin again at 1."""

import ctypes
import shutil

from support import isolation
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl, ticket
from support.node import LEADING, SERVING, VOTER, Node, ticketd
from support.suggested_commands import follow_to_start


class GoNode(Node):
    """Has the same start line for every start."""

    def __init__(self, cluster, node_id, *options):
        super().__init__(node_id, cluster.directory / f"node{node_id}",
                         [*cluster.options, *options], redis=True)
        self.data = cluster.directory / f"data/{node_id}"
        self.http_port = 0
        cluster.nodes[node_id] = self

    def command_line(self, *command):
        return ["--id", self.id, "--saddr", f":{self.redis_port}", "--raddr", f":{self.raft_port}",
                *self.options, *command]

    def run_until(self, line, *options):
        return self.rejoin(*options, wait=False).wait_line(line)

    def ticket(self):
        self.http_port = int(self.wait_line(SERVING)[1].rpartition(":")[2])
        return ticket(self)


class StartLines(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.first = GoNode(self.cluster, 1)
        join = ("--join", f":{self.first.redis_port}")
        self.others = [GoNode(self.cluster, 2, *join),
                       GoNode(self.cluster, 3, *join, "--durability", "low")]

    def begin(self, *options):
        """Starts the first node last, and takes ticket 1."""
        for node in self.others:
            node.run_until("names no leader", *options)
        self.first.run_until("an empty host means --host: listening on 127.0.0.1")
        self.first.wait_line("starting a new cluster")
        self.cluster.wait_voters(1, 2, 3)
        self.assertEqual(1, self.first.ticket())

    def test_an_emptied_first_node_joins_the_members_that_call_it(self):
        self.begin("--dir", "elsewhere")
        self.first.kill()
        shutil.rmtree(self.first.data)
        self.first.run_until("knows this address as node 1: correct --id", "--id", 7)
        self.assertEqual(1, self.first.wait_exit())
        self.first.run_until(VOTER)
        self.assertLess(1, self.first.ticket())

    def test_an_emptied_first_node_waits_for_the_stopped_nodes_beside_it(self):
        self.begin()
        wait_until((self.others[0].data / "member").exists, "node 2 notes its membership")
        self.cluster.kill()
        shutil.rmtree(self.first.data)
        self.first.run_until("data/2 already belongs to a cluster")
        for node in self.others:
            node.rejoin()  # although their --join names no leader
        self.first.wait_line(VOTER)
        self.assertLess(1, self.first.ticket())

    def test_an_emptied_first_node_says_that_it_waits_for_its_admission(self):
        self.begin("--dir", "elsewhere")
        self.cluster.kill(self.others[1], self.first)
        shutil.rmtree(self.first.data)
        self.first.http_port = isolation.free_port()
        self.first.run_until("asking .* to join", "--http_port", self.first.http_port)
        self.assertIn("waiting to be admitted", curl(f"{self.first.url}readyz").text)

    def test_the_first_line_founds_no_cluster_after_its_node_has_left(self):
        self.first.run_until(LEADING)
        other = self.cluster.add(2).join(self.first)  # its directory is not in --dir
        self.assert_exit(0, ticketd("leave", "--path", self.first.data))
        self.assertEqual(0, self.first.wait_exit())
        self.first.run_until("waiting for a member to call, because .* has left its cluster")
        self.assertEqual(0, self.first.stop())
        self.assertFalse(self.first.logged(LEADING))
        self.assertEqual(1, ticket(other))

    def test_found_no_keeps_an_empty_node_waiting(self):
        for config in ("found = no\n", "found = no\npath = volume\n"):
            (self.cluster.directory / "config").write_text(config)
            self.first.run_until("forbids a new cluster", "--config", "config")
            self.assert_exit(1, self.first.ticketd("next", "--request-timeout", 300))
            self.assertEqual(0, self.first.stop())
            self.assertFalse(self.first.logged(LEADING))

    def test_a_join_that_cannot_ask_the_redis_port_names_a_command_that_works(self):
        access = self.cluster.directory / "access"
        access.write_text(ticketd("token", "shop").out.splitlines()[1] + "\n")
        member = self.cluster.add(1, "--access", access, redis=True).start()
        node = self.others[0]
        node.options += member.security
        message = node.run_until("names no leader.*", "--join", member.redis_address)[0]
        self.assertEqual(1, node.wait_exit())
        follow_to_start(message, "join", node, HOST_PORT=member.peer)
        node.wait_line(VOTER)


class Translation(ProcessTest):
    def check(self, line, **environment):
        return ticketd(*line.split(), "--check-config", cwd=self.new_cluster().directory,
                       env=environment)

    def assert_means(self, settings, line, **environment):
        answer = self.check(line, **environment)
        self.assert_exit(0, answer)
        for setting in settings.split():
            self.assertIn("\n" + setting.replace("=", " = ") + " ", "\n" + answer.out, line)

    def test_flags_become_options(self):
        for line, settings in {
                "--dir d": "path=d/1 host=127.0.0.1 redis_port=11001 raft_port=12001 http_port=0",
                "-id 2 -saddr=:5 -raddr :6 -dir d -durability low":
                    "path=d/2 redis_port=5 raft_port=6 durability=low",
                "-id=2 -saddr=:5": "path=data/2 redis_port=5",
                "--join :5 -I 4 -t 80 --pid-file start": "path=data/4 http_port=80 pid_file=start",
                "--saddr a:5 --raddr a:6 --open-access": "host=a",
                "--saddr :5 --raddr a:6 --open-access": "host=0.0.0.0 advertise=a",
                "--saddr 0.0.0.0:5 --raddr a:6 --open-access": "host=0.0.0.0 advertise=a",
                "--saddr :5 --raddr 127.0.0.2:6": "host=127.0.0.2",
                "--saddr :5 --host ::1": "host=::1",
                "--saddr :5 --raddr a:6 --host 0.0.0.0 --open-access": "host=0.0.0.0 advertise=a",
                "-dir": "path=store pid_file=r",
                "--path --dir": "path=--dir raft_port=9000"}.items():
            self.assert_means(settings, line)

    def test_all_other_options_keep_their_defaults(self):
        def settings(line):
            return [row.partition("#")[0].split() for row in self.check(line).out.splitlines()]
        own = settings("start --id 1 --path d/1 --redis-port 11001 --raft-port 12001 --http-port 0")
        self.assertIn(["durability", "=", "high"], own)
        self.assertEqual(own, settings("--dir d"))

    def test_only_a_typed_flag_overrides_the_environment(self):
        self.assert_means("path=volume redis_port=5 durability=low", "--saddr :5",
                          TICKETD_PATH="volume", TICKETD_REDIS_PORT="7", TICKETD_DURABILITY="low")

    def test_other_lines_are_refused(self):
        for line, pattern in {
                "--id a --saddr :5": "must be a number.*`ticketd start --id NUMBER",
                "--join nowhere": "--join: .*`ticketd join HOST:PORT",
                "--join=": "needs a value",
                "--saddr :5 --raddr 192.0.2.1:6": "not a loopback address",
                "--saddr :5 --raddr a:6 --host 127.0.0.1": "one host",
                "--saddr a:5 --raddr :6 --host 0.0.0.0": "one host",
                "--saddr 0.0.0.0:5 --raddr 127.0.0.1:6": "one host",
                "--saddr [::]:5 --raddr :6": "one host",
                "--saddr 127.0.0.1:5 --raddr 0.0.0.0:6": "one host",
                "--dir d --path e": "--dir already sets --path",
                "--dir d --cluster a:1": "--cluster does not fit",
                "--id 1 --durability low": "--id is only valid with",
                "start --id 1 --saddr :5": "unknown option '--saddr'",
                "--dir d status": "unknown option '--dir'"}.items():
            with self.subTest(line):
                self.assert_exit(2, self.check(line), pattern)


def write_go_data(directory):
    (directory / "log").mkdir(parents=True)
    (directory / "log/segment").write_text("entries")
    (directory / "stable.json").write_text("{}")


def write_c_data(directory):
    directory.mkdir()
    lmdb, create = ctypes.CDLL("liblmdb.so"), 0x40000
    environment, transaction, table = ctypes.c_void_p(), ctypes.c_void_p(), ctypes.c_uint()
    assert not lmdb.mdb_env_create(ctypes.byref(environment))
    assert not lmdb.mdb_env_set_maxdbs(environment, 3)
    assert not lmdb.mdb_env_open(environment, bytes(directory), 0, 0o644)
    assert not lmdb.mdb_txn_begin(environment, None, 0, ctypes.byref(transaction))
    for name in (b"entries", b"docs", b"state"):
        assert not lmdb.mdb_dbi_open(transaction, name, create, ctypes.byref(table))
    assert not lmdb.mdb_txn_commit(transaction)
    lmdb.mdb_env_close(environment)


class ForeignData(ProcessTest):
    def assert_refused(self, author, node, *command):
        def files():
            return {path: path.stat().st_mtime_ns for path in node.directory.parent.rglob("*")}
        before = files()
        answer = ticketd(*node.command_line(*command), cwd=node.directory.parent)
        self.assert_exit(1, answer, f"data of {author}'s ticketd.*Before you move.*ticketd import")
        self.assertEqual(before, files())

    def test_no_cluster_is_founded_on_foreign_data(self):
        for author, write, below in (("tidwall", write_go_data, ""), ("willemt", write_c_data, ""),
                                     ("tidwall", write_go_data, "1")):
            node = self.new_cluster().add(1)
            write(node.directory / below)
            for extra in ("--daemonize", "--force"):
                self.assert_refused(author, node, "start", "--id", 1, extra)
            self.assert_refused(author, node, "--cluster", node.peer)

    def test_a_list_without_an_open_cluster_does_not_hide_foreign_data(self):
        cluster = self.new_cluster()
        node, *others = (cluster.add(node_id) for node_id in (1, 2, 3))
        write_go_data(node.directory)
        # Keep the other nodes out of the files that must not change.
        elsewhere = self.new_cluster().directory
        for other in others:
            other.directory = elsewhere / other.directory.name

        def assert_refused_at_each_place():
            for place in range(3):
                peers = [other.peer for other in others]
                peers.insert(place, node.peer)
                self.assert_refused("tidwall", node, "--cluster", ",".join(peers),
                                    "--found", "yes")

        assert_refused_at_each_place()
        listed = ",".join(each.peer for each in (node, *others))
        for other in others:
            other.rejoin("--cluster", listed, wait=False).wait_line("waiting for ")
            assert_refused_at_each_place()

    def test_one_open_member_on_the_list_lets_a_node_join_beside_foreign_files(self):
        cluster = self.new_cluster(1)
        node, absent = cluster.add(2), cluster.add(3)
        self.assertEqual(1, ticket(cluster[1]))
        write_go_data(node.directory)
        node.rejoin("--cluster", f"{absent.peer},{node.peer},{cluster[1].peer}").wait_line(VOTER)
        self.assertEqual(2, ticket(node))

    def test_a_start_line_notices_the_old_data_of_any_id(self):
        for old_id in ("1", "east"):
            node = GoNode(self.new_cluster(), 1)
            write_go_data(node.data.with_name(old_id))
            self.assert_refused("tidwall", node, "--daemonize")

    def test_an_interrupted_join_does_not_hide_foreign_data(self):
        node = GoNode(self.new_cluster(), 1)
        write_go_data(node.data)
        node.run_until("names no leader", "--join", node.redis_address)
        node.kill()
        self.assert_refused("tidwall", node)

    def test_nodes_restart_and_join_beside_foreign_files(self):
        cluster = self.new_cluster(1)
        first, second, third = cluster[1], cluster.add(2), cluster.add(3)
        self.assertEqual(1, ticket(first))
        first.kill()
        for node in (first, second, third):
            write_go_data(node.directory)
        self.assert_refused("tidwall", first, "start", "--id", 1, "--force")
        second.join(first.start())
        third.rejoin("--cluster", f"{first.peer},{second.peer},{third.peer}").wait_line(VOTER)
        self.assertLess(1, ticket(third))


class CorrectedJoin(ProcessTest):
    def test_the_address_of_the_last_join_counts_also_after_a_restart(self):
        cluster = self.new_cluster(1)
        member, node = cluster[1], cluster.add(2)
        member.stop()
        for address in (member.http, member.peer):
            node.rejoin("join", address, "--id", 2, wait=False).wait_line(f"asking {address} to")
            node.kill()
        member.rejoin()
        node.rejoin().wait_line(VOTER)

    def test_a_repeated_join_is_recognized_if_the_admission_was_not_stored(self):
        cluster = self.new_cluster(1)
        member, node = cluster[1], cluster.add(2)
        member.stop()
        node.join(member, "--learner", wait=False).wait_line("asking .* to join")
        node.kill()
        applying = shutil.copytree(node.directory, cluster.directory / "applying")
        member.rejoin()
        node.rejoin().kill()
        node.directory = applying
        node.join(member, "--learner", wait=False).wait_line(SERVING)
        node.kill()


if __name__ == "__main__":
    main()
