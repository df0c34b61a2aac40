#!/usr/bin/python3
# ctest: usual threads
"""Nodes are killed, paused, stopped and restarted while sixteen clients take tickets. No ticket is
issued twice or lost, real-time order is kept, and service resumes."""

import signal
import socket
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial

from support.checker import DONE, REFUSED, UNKNOWN, violations
from support.figures import report
from support.protocol_clients import Http, Redis, ZooKeeper
from support.harness import SLOWDOWN, ProcessTest, absent, main, scaled, wait_until
from support.http_client import curl, ticket
from support.load import Load, Repeat, take
from support.redis_client import Follower

try:
    from kazoo.client import KazooClient
except ImportError:
    KazooClient = None


class Failover(ProcessTest):
    def assert_sound(self, *loads):
        """Checks the operations of all loads as one history."""
        for load in loads:
            print(f"{load.done_count()} tickets, not done: {load.reasons()}", flush=True)
            expected = {503, 504, "no connection", "no answer", "too many redirects"}
            self.assertEqual(set(), {reason for _, reason in load.reasons()} - expected)
        self.assertEqual([], violations([o for load in loads for o in load.history()]))

    def test_service_resumes_after_the_leader_is_killed(self):
        cluster = self.new_cluster(3)
        with Load(cluster.nodes.values()) as load:
            for _ in range(scaled(4, at_least=1)):
                load.wait_done(scaled(400, at_least=50))
                leader = cluster.leader()
                moment = time.monotonic_ns()
                leader.kill()
                gap = load.wait_first_since(moment, not_from={leader.http_endpoint})
                report("gap after the leader is killed, s", gap)
                load.wait_done(scaled(200, at_least=20))
                leader.rejoin()
            load.wait_done(100)
        cluster.wait_equal()
        self.assert_sound(load)

    def test_a_killed_leader_is_replaced_before_the_election_timeout(self):
        cluster = self.new_cluster(3, "--election-timeout", "10m")
        self.assertEqual(1, ticket(cluster[1]))
        cluster.wait_equal()
        cluster.leader().kill()
        self.assertEqual(2, ticket(cluster.running[0]))
        cluster.kill()  # a handover to a node that stops too would wait for the timeout

    def test_service_continues_when_a_follower_is_killed(self):
        cluster = self.new_cluster(3)
        with Load(cluster.nodes.values()) as load:
            load.wait_done(scaled(400, at_least=50))
            follower = cluster.followers()[0]
            moment = time.monotonic_ns()
            follower.kill()
            report("gap after a follower is killed, s", load.wait_first_since(moment))
            load.wait_done(scaled(400, at_least=50))
            follower.rejoin()
            load.wait_done(scaled(400, at_least=50))
        cluster.wait_equal()
        self.assert_sound(load)

    def test_service_resumes_after_all_nodes_are_killed(self):
        cluster = self.new_cluster(3)
        with Load(cluster.nodes.values()) as load:
            for _ in range(scaled(2, at_least=1)):
                load.wait_done(scaled(400, at_least=50))
                cluster.kill()
                for node in cluster.nodes.values():
                    node.rejoin(wait=False)
                load.wait_done(scaled(400, at_least=50))
        cluster.wait_equal()
        self.assert_sound(load)

    def test_service_resumes_after_the_only_node_of_a_cluster_is_killed(self):
        cluster = self.new_cluster(1)
        with Load(cluster.nodes.values(), clients=4) as load:
            for _ in range(scaled(5, at_least=2)):
                load.wait_done(scaled(100, at_least=20))
                cluster[1].kill()
                cluster[1].rejoin()
            load.wait_done(20)
        self.assert_sound(load)

    def test_a_paused_leader_issues_no_duplicate_tickets_when_it_resumes(self):
        cluster = self.new_cluster(3)
        with Load(cluster.nodes.values()) as load:
            load.wait_done(scaled(400, at_least=50))
            leader = cluster.leader()
            moment = time.monotonic_ns()
            leader.pause()
            # The clients in `load` keep waiting for the paused node. The clients in `others` time
            # out and try another node.
            with Load(cluster.running, clients=4, timeout_s=0.5) as others:
                others.wait_first_since(moment, not_from={leader.http_endpoint})
                others.wait_done(scaled(100, at_least=20))
                leader.resume()
                load.wait_done(scaled(400, at_least=50))
                others.wait_done(scaled(100, at_least=20))
        cluster.wait_equal()
        self.assert_sound(load, others)

    def test_a_leader_transfers_leadership_before_it_stops(self):
        for number in (signal.SIGTERM, signal.SIGINT):
            cluster = self.new_cluster(3)
            with Load(cluster.nodes.values()) as load:
                load.wait_done(scaled(400, at_least=50))
                leader = cluster.leader()
                moment = time.monotonic_ns()
                leader.terminate(number)
                gap = load.wait_first_since(moment, not_from={leader.http_endpoint})
                report("gap after the leader is stopped, s", gap)
                self.assertEqual(0, leader.wait_exit())
                load.wait_done(scaled(200, at_least=20))
                # The stopped node is still a member.
                self.assertIn(leader.id, cluster.members())
                leader.rejoin()
                load.wait_done(20)
            self.assert_sound(load)
            self.assertEqual(set(), {r for r in load.reasons() if r[0] == UNKNOWN})

    def test_no_request_fails_during_a_rolling_restart(self):
        cluster = self.new_cluster(3, redis=True, zookeeper=True)
        nodes = list(cluster.nodes.values())
        with ExitStack() as clients:
            load = clients.enter_context(Load(nodes, clients=6))
            others = [clients.enter_context(Repeat(partial(Follower(nodes).ask, "TICKET", "redis")))]
            if KazooClient:
                others.append(clients.enter_context(Repeat(self.change_tree(nodes))))
            else:
                with self.subTest("ZooKeeper"):
                    self.skipTest(absent("python3-kazoo"))
            for node in nodes:
                load.wait_done(scaled(200, at_least=20))
                cluster.lead(node)
                self.assertEqual(0, node.stop())
                node.rejoin()
                wait_until(lambda: curl(f"{node.url}readyz").status == 200, "a ready node")  # pylint: disable=cell-var-from-loop
            load.wait_done(20)
        self.assert_sound(load)
        # Clients try another node when a connection is refused.
        self.assertLessEqual(set(load.reasons()), {(REFUSED, "no connection")})
        for other in others:
            self.assertEqual([], other.failures)
            self.assertGreater(other.done, 0)

    def test_a_restarting_member_serves_the_first_clients_that_it_accepts(self):
        cluster = self.new_cluster(0, "--redirect", "proxy", "--redis-forward")
        nodes = [cluster.add(number, redis=True, zookeeper=True) for number in (1, 2, 3)]
        members = ",".join(node.peer for node in nodes)
        sockets = {}
        for node in nodes:
            for kind in (Http, Redis, ZooKeeper):
                name = kind.__name__.lower()
                sockets[node, kind] = f"{cluster.directory}/{name}{node.id}.sock"
                node.options += [f"--{name}-socket", sockets[node, kind]]
            node.rejoin("--cluster", members, "--found", "yes", wait=False)

        def first_request(node, kind, path):
            deadline = time.monotonic() + 20 * SLOWDOWN
            while time.monotonic() < deadline:
                try:
                    conversation = kind(node, path=path)
                except (ConnectionRefusedError, FileNotFoundError):
                    time.sleep(0.001)
                    continue
                with conversation:
                    return conversation.number_in(conversation.begin().ask(conversation.request()))
            raise AssertionError(f"node {node.id} accepts no connection")

        def restart(node, *options):
            wait_until(lambda: node.ticketd("status", "--check").code == 0, "a healthy cluster")
            self.assertEqual(0, node.stop())
            with ThreadPoolExecutor(6) as pool:
                requests = [pool.submit(first_request, node, kind, path)
                            for kind in (Http, Redis, ZooKeeper)
                            for path in (None, sockets[node, kind])]
                node.rejoin(*options)
            for each in requests:
                each.result()

        for node in nodes:
            restart(node, "--cluster", members)
        restart(nodes[0])
        # An address on the list that does not answer makes the start take seconds.
        with socket.create_server(("127.0.0.1", 0)) as silent:
            restart(nodes[1], "--advertise", nodes[1].host,
                    "--cluster", f"{members},127.0.0.1:{silent.getsockname()[1]}")

    def change_tree(self, nodes):
        """Returns a function that creates and deletes a ZooKeeper node. Either step fails if the
        cluster applies it twice."""
        client = KazooClient(",".join(f"{node.host}:{node.zookeeper_port}" for node in nodes))
        client.start(timeout=20)
        self.addCleanup(client.close)
        self.addCleanup(client.stop)

        def change():
            client.retry(client.create, "/once")
            client.retry(client.delete, "/once")
        return change

    def test_tickets_are_consecutive_if_a_client_alternates_between_nodes(self):
        cluster = self.new_cluster(3)
        nodes = list(cluster.nodes.values())
        operations = [take(nodes[i % 3]) for i in range(60)]
        self.assertEqual([(DONE, i + 1) for i in range(60)],
                         [(o.outcome, o.value) for o in operations])


if __name__ == "__main__":
    main()
