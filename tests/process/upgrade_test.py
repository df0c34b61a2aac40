#!/usr/bin/python3
"""A cluster of the last release is upgraded node by node under load, and older programs are told
which release to go through. released_data_test.py opens the data of all releases."""

import contextlib
import itertools
import socket

import releases
from support import peer_client, release_data
from support.checker import violations
from support.faulty_proxy import read_frame
from support.figures import report
from support.harness import SLOWDOWN, TICKETD, ProcessTest, main, scaled, wait_until
from support.http_client import Connection, NoAnswer, NotConnected, curl, ticket
from support.load import Load, Repeat
from support.node import ticketd
from support.peer_client import Pump
from support.series_takes import Takes, put
from support.zookeeper_requests import Mode, Op
from support.zookeeper_wire import Closed

OLDER_VERSIONS = range(2, peer_client.VERSION)


class Turns:
    """Passes a lock from one owner to the next, and creates sequential znodes, at each node in
    turn. The numbers of both must grow."""

    def __init__(self, nodes):
        self.nodes, self.fencing_numbers, self.znodes = itertools.cycle(nodes), [], []

    def ask(self, method, query):
        """Repeats the request as a client should. Returns the text of the response."""
        def attempt():
            with contextlib.suppress(NotConnected, NoAnswer), \
                    Connection(next(self.nodes).http_endpoint) as connection:
                response = connection.request(method, "/lock/turn?" + query)
                return response.status not in (503, 504) and response
            return None
        response = wait_until(attempt, f"an answer to {method} {query}")
        assert response.status == 200, response
        return response.text

    def take_turn(self):
        owner = f"owner={len(self.fencing_numbers)}"
        number = int(self.ask("POST", f"{owner}&ttl_ms=600000"))
        self.ask("PUT", f"{owner}&number={number}")
        self.ask("DELETE", f"{owner}&number={number}")
        self.fencing_numbers.append(number)
        with contextlib.suppress(OSError, Closed):
            self.create_znode(next(self.nodes))

    def create_znode(self, node):
        with release_data.connect(node) as client:
            self.znodes.append(release_data.call(client, Op.CREATE("/z-", mode=Mode.SEQUENTIAL)))
            release_data.call(client, Op.CLOSE())

    def wait_done(self, count):
        goals = len(self.fencing_numbers) + count, len(self.znodes) + count
        wait_until(lambda: len(self.fencing_numbers) >= goals[0] and len(self.znodes) >= goals[1],
                   f"{count} more turns", 60)


class UpgradeTest(ProcessTest):
    def old_cluster(self, *options):
        """Starts three nodes of the last release."""
        cluster = self.new_cluster(0, *release_data.OPTIONS, "--election-timeout", 1000, *options)
        for node_id in (1, 2, 3):
            cluster.add(node_id, redis=True, zookeeper=True).program = releases.last_program()
        cluster[1].start()
        cluster[2].join(cluster[1])
        cluster[3].join(cluster[1])
        return cluster

    def change(self, node, program):
        """Restarts a node with another program. Kills it if it leads, otherwise stops it."""
        if node.status()["role"] == "leader":
            node.kill()
        else:
            self.assertEqual(0, node.stop())
        node.program = program
        return node.rejoin()

    @contextlib.contextmanager
    def under_load(self, cluster):
        """Uses all services during a `with` block, and checks their answers. Yields a function
        that waits until each service has answered again."""
        nodes = list(cluster.nodes.values())
        self.assertRegex(put(cluster.leader(), "load"), "^200 ")
        turns, first_id = Turns(nodes), ticket(nodes[0]) + 1
        with Load(nodes, clients=4) as ids, Takes(nodes).running() as takes, \
                Repeat(turns.take_turn) as locking:
            def wait_served():
                ids.wait_done(scaled(100))
                takes.wait_done(6)
                turns.wait_done(3)
            wait_served()
            yield wait_served
            wait_served()
        cluster.wait_equal()
        self.assertEqual([], violations(ids.history(), first_id) + locking.failures)
        for numbers in (turns.fencing_numbers, turns.znodes):
            self.assertEqual(sorted(set(numbers)), numbers)
        report("longest wait during an upgrade, s",
               max(each.returned - each.invoked for each in ids.history()) / 1e9)

    def assert_same_answers(self, leader, expected):
        contents = {part: each for part, each in expected["contents"].items() if part != "next"}
        self.assertEqual(contents, release_data.read(leader, contents))
        if "tree" in expected:
            with release_data.zookeeper(leader, expected["session"]) as owner:
                self.assertEqual(expected["tree"], release_data.read_tree(owner))


class Timestamps(UpgradeTest):
    def assert_refused(self, node):
        response = curl("-d", "", f"{node.url}timestamp")
        self.assertEqual((503, "old-log-format"),
                         (response.status, response.headers.get("ticketd-error")), response)

    def take(self, node):
        def attempt():
            response = curl("-d", "", f"{node.url}timestamp")
            return response.status == 200 and int(response.text)
        return wait_until(attempt, f"a timestamp from node {node.id}")

    def test_they_are_refused_until_the_upgrade_which_ends_the_way_back(self):
        cluster, old = self.old_cluster(), releases.last_program()
        for node in (cluster[2], cluster[3]):
            self.change(node, TICKETD)
        for leader in (1, 2):
            cluster.lead(cluster[leader])
            self.assert_refused(cluster[2])
            self.assert_refused(cluster[3])
        self.assert_exit(1, cluster[2].ticketd("upgrade"), "node 1")
        ticket(self.change(cluster[3], old))
        for node in (cluster[3], cluster[1]):
            self.assert_refused(self.change(node, TICKETD))
        wait_until(lambda: cluster[1].ticketd("upgrade").code == 0, "the upgrade")
        taken = [self.take(node) for node in cluster.running]
        self.assertEqual(sorted(set(taken)), taken)

    def test_a_new_cluster_that_holds_its_format_admits_the_last_release(self):
        cluster = self.new_cluster(0, "--hold-format")
        first, second = cluster.add(1).start(), cluster.add(2)
        second.program = releases.last_program()
        self.assertEqual(1, ticket(second.join(first)))
        self.assert_refused(first)


class RollingUpgrade(UpgradeTest):
    def test_a_cluster_gives_the_same_answers_while_it_is_upgraded_and_downgraded(self):
        cluster = self.old_cluster()
        release_data.write(cluster[1])
        expected = {"contents": release_data.read(cluster[1]),
                    "session": release_data.write_tree(cluster[1])}
        with release_data.zookeeper(cluster[1], expected["session"]) as owner:
            expected["tree"] = release_data.read_tree(owner)
        old = releases.last_program()
        # In each step a node gets a program, and then a node leads.
        steps = ((1, TICKETD, 1), (2, TICKETD, 3), (1, old, 2), (3, TICKETD, 1), (1, TICKETD, 3))
        with self.under_load(cluster) as wait_served:
            for node_id, program, leader in steps:
                self.change(cluster[node_id], program)
                wait_served()
                self.assert_same_answers(cluster.lead(cluster[leader]), expected)
                wait_served()
            self.assert_exit(0, cluster[1].ticketd("upgrade"))

    def test_a_cluster_that_holds_an_older_log_format_is_upgraded_node_by_node(self):
        cluster = self.new_cluster(0, "--hold-format", "--election-timeout", 1000)
        expected = releases.unpack("11dd796", "held", cluster.directory)
        for node in releases.add_recorded_nodes(cluster, zookeeper=True):
            node.program = releases.last_program()
            node.rejoin(wait=False)
        with self.under_load(cluster) as wait_served:
            self.change(cluster.followers()[0], TICKETD)
            wait_served()
            self.assertEqual(10, cluster.leader().status()["log_format"])
            new, = (node for node in cluster.running if node.program == TICKETD)
            self.assert_same_answers(cluster.lead(new), expected)
            self.assertEqual(releases.LAST_FORMAT, new.status()["log_format"])
            for node in set(cluster.running) - {new}:
                self.assert_same_answers(cluster.lead(node), expected)
                wait_served()
                self.change(node, TICKETD)

    def test_a_member_that_is_far_behind_gets_a_snapshot_from_the_other_release(self):
        # A leader opens the connection for snapshots only after it has queued the first chunk.
        # 2.0.0 writes such waiting frames in version 9 of the protocol.
        cluster = self.old_cluster("--db-size", 20)
        old = releases.last_program()
        with self.under_load(cluster):
            self.send_snapshot(cluster, TICKETD)
            for node in (cluster[1], cluster[2]):
                self.change(node, TICKETD)
                cluster.wait_voters(1, 2, 3)
            self.send_snapshot(cluster, old)

    def send_snapshot(self, cluster, receiving_program):
        """Makes node 1 or 2 send a snapshot to node 3."""
        away = cluster[3]
        self.assertEqual(0, away.stop())
        behind = cluster.leader().status()["last_index"]
        names = [f"{number:08}".encode().ljust(200, b"x") for number in range(500)]
        with Pump(cluster, names):
            wait_until(lambda: cluster.leader().status()["compacted_index"] > behind,
                       f"compaction past {behind}", 60)
        away.program = receiving_program
        away.rejoin()
        wait_until(lambda: away.status()["disk"]["snapshots_installed"] > 0, "the snapshot", 60)


class Commands(UpgradeTest):
    def test_the_commands_of_each_release_work_with_the_nodes_of_the_other(self):
        old = releases.last_program()
        for nodes_program, program in ((TICKETD, old), (old, TICKETD)):
            with self.subTest(nodes=nodes_program):
                cluster = self.new_cluster()
                leader, follower = cluster.add(1), cluster.add(2)
                leader.program = old  # so that the cluster has a log format that both can read
                self.assertEqual(0, leader.start().stop())
                leader.program = follower.program = nodes_program
                follower.join(leader.rejoin())
                self.check_commands(follower, program)
                joining = cluster.add(3)
                joining.program = program
                self.assertEqual(1, ticket(joining.join(follower)))
                self.assert_exit(0, ticketd("leave", "--path", joining.directory, program=program))
                cluster.wait_voters(1, 2)
                self.assert_exit(0, follower.ticketd("upgrade", program=program))

    def test_the_timestamp_command_names_the_steps_until_the_upgrade_is_complete(self):
        node = self.new_cluster().add(1)
        advice = "upgrade all members, then run `ticketd upgrade`\n$"
        node.program = releases.last_program()
        self.assert_exit(1, node.start().ticketd("timestamp"), advice)
        self.assertEqual(0, node.stop())
        node.program = TICKETD
        self.assert_exit(1, node.rejoin().ticketd("timestamp"), advice)
        self.assert_exit(0, node.ticketd("upgrade"))
        self.assertRegex(self.assert_exit(0, node.ticketd("timestamp")).out, r"^\d{16}\n$")

    def check_commands(self, node, program):
        for name, text in (("counters", "moved\t41\n"), ("old", "reference,number\nx,1\n"),
                           ("takes", "reference\nb\nc\n")):
            node.directory.with_name(name).write_text(text, "ascii")
        for words, code, printed in (
                ("next rows --count 3 --idempotency-key k", 0, "0-2"), ("get rows", 0, "2"),
                ("next rows --highest 9", 1, "is behind"), ("import counters", 0, ""),
                ("list", 0, "moved"), ("export", 0, "moved\t41"),
                ("series create bills", 0, "bills"), ("series import bills old --yes", 0, "1"),
                ("series take bills a", 0, "2"), ("series take bills --file takes", 0, "c,4"),
                ("series void bills a --reason late", 0, "void"), ("series get bills a", 1, "late"),
                ("series list bills --csv", 0, "4,4,"), ("series get none", 1, "no series"),
                ("series close bills --last 4 --yes", 0, "SHA-256"),
                ("series take bills d", 1, "closed"), ("lock job -- env", 0, "LOCK_NUMBER"),
                ("status", 0, "1 declared"), ("backup saved", 0, ""),
                ("transfer 2", 0, ""), ("status --check", 0, "healthy")):
            command, *arguments = words.split()
            answer = ticketd(command, "--peer", node.peer, *arguments, program=program,
                             cwd=node.directory.parent)
            self.assert_exit(code, answer)
            self.assertIn(printed, answer.out + answer.err, words)


class OlderPrograms(ProcessTest):
    def test_a_node_hangs_up_on_an_older_program_and_logs_the_release_to_go_through(self):
        # The commands of 2.0.0 try version 9 after a dropped handshake, and give up on a refusal.
        for version, kind in zip(OLDER_VERSIONS, itertools.cycle(peer_client.FIRST_FRAMES)):
            node = self.new_cluster(1)[1]
            started = len(node.log.lines)
            with socket.create_connection((node.host, node.raft_port), 15 * SLOWDOWN) as old:
                old.sendall(peer_client.frame(kind, b"", version))  # the header decides
                self.assertEqual(b"", old.recv(1))
            self.assertEqual(1, ticket(node))
            self.assertEqual(0, node.stop())
            warning, = (line for line in node.log.lines[started:] if " warning " in line)
            self.assertRegex(warning, f"version {version} .* to 2.0.0")

    def test_a_command_names_the_release_to_go_through_if_an_older_node_hangs_up(self):
        with socket.create_server(("127.0.0.1", 0)) as old_node:
            def hang_up():
                with contextlib.suppress(OSError), old_node.accept()[0] as connection:
                    read_frame(connection)
            with Repeat(hang_up):
                try:
                    answer = ticketd("next", "--peer", f"127.0.0.1:{old_node.getsockname()[1]}",
                                     "--request-timeout", 1000)
                finally:
                    old_node.shutdown(socket.SHUT_RDWR)
        self.assertEqual(1, self.assert_exit(1, answer).err.count("to 2.0.0"), answer)


if __name__ == "__main__":
    main()
