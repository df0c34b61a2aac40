#!/usr/bin/python3
# ctest: usual sanitizers
"""The Redis protocol with redis-cli, redis-benchmark, redis-py, and pipelines."""

import logging
import threading
import unittest

from support import isolation, markdown
from support.harness import Cluster, ProcessTest, close_cleanly, main, scaled, wait_until
from support.http_client import curl
from support.node import VOTER
from support.packages import absent
from support.redis_client import Connection, ReplyError, benchmark, redis_cli, request

try:
    from redis import Redis, ResponseError
    from redis.cluster import ClusterNode, RedisCluster
    NO_REDIS_PY = None
except ImportError:
    NO_REDIS_PY = absent("python3-redis")

# The field names in the statistics of hashicorp/raft.
RAFT_STATS = {"applied_index", "commit_index", "last_contact", "last_log_index", "last_log_term",
              "last_snapshot_index", "last_snapshot_term", "latest_configuration", "num_peers",
              "state", "term"}


def endpoint(node):
    return (node.host, node.redis_port)


def stats(node):
    with Connection(endpoint(node)) as connection:
        flat = [text.decode() for text in connection.ask("RAFT.STATS")]
    return dict(zip(flat[::2], flat[1::2]))


def documented_stats():
    rows = markdown.rows("docs/reference/redis.md", "## RAFT.STATS")
    return {name for row in rows for name in markdown.names(row[0])}


class ThreeNodes(ProcessTest):
    """All tests share one cluster."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3, redis=True)

    def leader_and_follower(self):
        leader = self.cluster.lead(self.cluster[1])
        return leader, self.cluster[2]

    # --- Tickets ----------------------------------------------------------------------------------

    def test_http_and_redis_clients_share_the_tickets(self):
        leader, _ = self.leader_and_follower()
        first = int(redis_cli(leader, "TICKET"))
        self.assertEqual(str(first + 1), curl("-d", "", leader.url).text)
        self.assertEqual(str(first + 2), redis_cli(leader, "ticket"))

    def test_http_and_redis_clients_share_the_sequences(self):
        leader, _ = self.leader_and_follower()
        self.assertEqual("(integer) -1", redis_cli(leader, "TICKET.GET", "shared"))
        self.assertEqual("(integer) 0", redis_cli(leader, "TICKET", "shared"))
        self.assertEqual("1-10", curl("-d", "", leader.url + "seq/shared?count=10").text)
        self.assertEqual("1) (integer) 11\n2) (integer) 13",
                         redis_cli(leader, "TICKET", "shared", "COUNT", 3))
        self.assertEqual("(integer) 13", redis_cli(leader, "TICKET.GET", "shared"))
        self.assertEqual("1) (integer) 13\n2) (integer) -1",
                         redis_cli(leader, "TICKET.MGET", "shared", "not-there"))

    def test_http_and_redis_clients_share_the_idempotency_keys(self):
        leader, _ = self.leader_and_follower()
        first = redis_cli(leader, "TICKET", "once", "IDEMPOTENT", "order-1")
        self.assertEqual("(integer) 0", first)
        self.assertEqual(first, redis_cli(leader, "TICKET", "once", "IDEMPOTENT", "order-1"))
        again = curl("-d", "", "-H", "Idempotency-Key: order-1", leader.url + "seq/once")
        self.assertEqual(("0", "true"), (again.text, again.headers["idempotency-replayed"]))
        self.assertRegex(redis_cli(leader, "TICKET", "other", "IDEMPOTENT", "order-1"),
                         r"\A\(error\) ERR ")
        self.assertEqual("(integer) 0", redis_cli(leader, "TICKET.GET", "once"))

    # --- Pipelines --------------------------------------------------------------------------------

    def test_pipelined_tickets_share_log_entries(self):
        leader, _ = self.leader_and_follower()
        before = int(stats(leader)["last_log_index"])
        with Connection(endpoint(leader)) as connection:
            connection.send(request("TICKET") * 500)
            for _ in range(500):
                connection.reply()
        # Allow several log entries, because the pipeline may have arrived in several pieces.
        self.assertLess(int(stats(leader)["last_log_index"]) - before, 25)

    def test_concurrent_pipelines_get_distinct_numbers_without_gaps(self):
        leader, _ = self.leader_and_follower()
        clients, each = 8, scaled(2_000, at_least=200)
        first = int(redis_cli(leader, "TICKET")) + 1
        taken = [[] for _ in range(clients)]

        def take(numbers):
            with Connection(endpoint(leader)) as connection:
                connection.send(request("TICKET") * each)
                numbers.extend(int(connection.reply()) for _ in range(each))

        threads = [threading.Thread(target=take, args=(numbers,)) for numbers in taken]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        for numbers in taken:
            self.assertEqual(sorted(numbers), numbers)
        self.assertEqual(list(range(first, first + clients * each)), sorted(sum(taken, [])))

    def test_the_redis_benchmark_tool_takes_exactly_one_ticket_per_request(self):
        leader, _ = self.leader_and_follower()
        for arguments in (["-c", 16], ["-c", 16, "-P", 16]):
            # Use a multiple of the pipeline length, because redis-benchmark sends only full
            # pipelines.
            count = scaled(16 * 640, at_least=16 * 64)
            before = int(redis_cli(leader, "TICKET"))
            printed = benchmark(leader, "-n", count, "-q", *arguments, "TICKET")
            self.assertIn("requests per second", printed)
            self.assertNotRegex(printed, "(?i)error|warning")
            self.assertEqual(before + count + 1, int(redis_cli(leader, "TICKET")))

    # --- Transactions -----------------------------------------------------------------------------

    def test_a_transaction_is_one_log_entry(self):
        leader, _ = self.leader_and_follower()
        before = int(stats(leader)["last_log_index"])
        with Connection(endpoint(leader)) as connection:
            first = int(connection.ask("TICKET"))
            connection.send(b"MULTI\r\n" + request("TICKET") * 2_000 + request("TICKET", "tx") +
                            b"EXEC\r\nTICKET.GET tx\r\n")
            self.assertEqual(["OK"] + ["QUEUED"] * 2_001,
                             [connection.reply() for _ in range(2_002)])
            *numbers, named = connection.reply()
            self.assertEqual([str(first + 1 + i) for i in range(2_000)], numbers)
            self.assertEqual(named, connection.reply())
        self.assertEqual(before + 2, int(stats(leader)["last_log_index"]))

    @unittest.skipIf(NO_REDIS_PY, NO_REDIS_PY)
    def test_the_python_redis_client_can_run_a_pipeline_as_a_transaction(self):
        leader, follower = self.leader_and_follower()
        first = int(redis_cli(leader, "TICKET"))
        with Redis(leader.host, leader.redis_port) as client:
            pipeline = client.pipeline()
            for _ in range(3):
                pipeline.execute_command("TICKET")
            self.assertEqual([first + 1, first + 2, first + 3],
                             [int(number) for number in pipeline.execute()])
            pipeline.execute_command("TICKET")
            pipeline.execute_command("TICKET", "a", "COUNT", 0)
            self.assertRaisesRegex(ResponseError, "COUNT must be", pipeline.execute)
            self.assertRaisesRegex(ResponseError, "cannot mix numbers with locks or WATCH",
                                   client.transaction,
                                   lambda pipe: (pipe.multi(), pipe.execute_command("TICKET")), "a")
            self.assertEqual(first + 4, int(client.execute_command("TICKET")))
        with Redis(follower.host, follower.redis_port) as client:
            pipeline = client.pipeline()
            pipeline.execute_command("TICKET")
            # redis-py 6 drops the word MOVED from the message.
            self.assertRaisesRegex(ResponseError, f"error: (MOVED )?0 .*:{leader.redis_port}",
                                   pipeline.execute)
        self.assertEqual(str(first + 5), redis_cli(leader, "TICKET"))

    # --- Followers --------------------------------------------------------------------------------

    def test_the_redis_cli_tool_follows_redirects(self):
        _, follower = self.leader_and_follower()
        first = int(redis_cli(follower, "TICKET", follow=True))
        self.assertEqual(first + 1, int(redis_cli(follower, "TICKET", follow=True)))
        self.assertEqual("(integer) 0", redis_cli(follower, "TICKET", "follow", follow=True))
        self.assertEqual("(integer) 0", redis_cli(follower, "TICKET.GET", "follow", follow=True))

    def test_every_node_describes_the_cluster_to_redis_clients(self):
        leader, follower = self.leader_and_follower()
        for node in (leader, follower):
            with Connection(endpoint(node)) as connection:
                [[first, last, master, *replicas]] = connection.ask("CLUSTER", "SLOTS")
                self.assertEqual((0, 16383), (first, last))
                self.assertEqual([leader.host.encode(), leader.redis_port], master[:2])
                self.assertEqual({self.cluster[2].redis_port, self.cluster[3].redis_port},
                                 {replica[1] for replica in replicas})
                names = {member[2] for member in (master, *replicas)}
                self.assertEqual(3, len(names))
                self.assertIn(connection.ask("CLUSTER", "MYID"), names)
                info = connection.ask("INFO").decode()
                self.assertIn("cluster_enabled:1", info)
                self.assertIn("role:master" if node is leader else "role:slave", info)
                self.assertEqual(leader.peer, connection.ask("RAFT.LEADER"))
                self.assertIn(b"cluster_state:ok", connection.ask("CLUSTER", "INFO"))

    # --- RAFT.* -----------------------------------------------------------------------------------

    def test_the_raft_stats_command_uses_the_same_field_names_as_hashicorp_raft(self):
        for node, state in zip(self.leader_and_follower(), ("Leader", "Follower")):
            with Connection(endpoint(node)) as connection:
                flat = connection.ask("RAFT.STATS")
                contact = connection.ask("RAFT.LASTCONTACT")
            names = flat[::2]
            self.assertEqual(sorted(names), names)
            found = stats(node)
            self.assertLessEqual(RAFT_STATS, found.keys())
            self.assertEqual(documented_stats(), found.keys())
            self.assertEqual((state, "2"), (found["state"], found["num_peers"]))
            self.assertIn(f"{{Suffrage:Voter ID:{node.id} Address:{node.peer}}}",
                          found["latest_configuration"])
            self.assertRegex(contact, rb"\A0\Z" if state == "Leader" else rb"\A\d+\.\d{3}ms\Z")

    def test_the_raft_configuration_command_lists_the_members(self):
        _, follower = self.leader_and_follower()
        with Connection(endpoint(follower)) as connection:
            found = connection.ask("RAFT.CONFIGURATION")
        self.assertEqual([[b"id", str(node.id).encode(), b"address", node.peer.encode(),
                           b"suffrage", b"Voter"] for node in self.cluster.nodes.values()], found)

    def test_the_raft_snapshot_command_fails_if_nothing_changed_since_the_last_snapshot(self):
        for node in self.leader_and_follower():
            redis_cli(node, "TICKET", follow=True)
            self.cluster.wait_equal()
            before = stats(node)
            self.assertEqual("OK", redis_cli(node, "RAFT.SNAPSHOT"))
            after = stats(node)
            self.assertEqual(before["applied_index"], after["last_snapshot_index"])
            self.assertEqual(int(before["snapshots_made"]) + 1, int(after["snapshots_made"]))
            self.assertEqual("(error) ERR nothing new to snapshot",
                             redis_cli(node, "RAFT.SNAPSHOT"))

    def test_the_redis_commands_that_add_and_remove_members_check_their_arguments(self):
        leader, follower = self.leader_and_follower()
        self.assertEqual("OK", redis_cli(leader, "RAFT.ADDVOTER", follower.id, follower.peer))
        self.assertRegex(redis_cli(leader, "RAFT.ADDVOTER", 9, "127.0.0.1:1"),
                         r"\A\(error\) ERR no node is waiting to join at 127.0.0.1:1; start it "
                         r"with: ticketd ")
        self.assertRegex(redis_cli(leader, "RAFT.ADDVOTER", follower.id, follower.peer, 1),
                         r"\A\(error\) ERR configuration changed since 1 ")
        self.assertRegex(redis_cli(leader, "RAFT.REMOVESERVER", follower.id, "127.0.0.1:1"),
                         r"\A\(error\) ERR member 2 is at ")
        self.assertRegex(redis_cli(leader, "RAFT.REMOVESERVER", follower.id, follower.peer, 1),
                         r"\A\(error\) ERR configuration changed since 1 ")


@unittest.skipIf(NO_REDIS_PY, NO_REDIS_PY)
class RedisPy(ProcessTest):
    def client(self, cluster, **options):
        logging.getLogger("redis.cluster").setLevel(logging.CRITICAL)
        nodes = [ClusterNode(node.host, node.redis_port) for node in cluster.nodes.values()]
        client = RedisCluster(startup_nodes=nodes, require_full_coverage=True, **options)
        self.addCleanup(client.close)
        return client

    def test_the_python_redis_client_finds_each_new_leader(self):
        cluster = self.new_cluster(3, redis=True)
        client = self.client(cluster)
        self.assertEqual([0, 1, 2], [client.execute_command("TICKET", "key") for _ in range(3)])
        self.assertEqual([3, 12], client.execute_command("TICKET", "key", "COUNT", 10))
        cluster.lead(cluster[2])
        self.assertEqual(13, client.execute_command("TICKET", "key"))
        self.assertEqual(13, client.execute_command("TICKET.GET", "key"))
        cluster[2].kill()
        cluster.leader()
        number = wait_until(lambda: self.try_to_take(client), "a ticket of the next leader")
        self.assertGreater(number, 13)
        self.assertEqual(number + 1, client.execute_command("TICKET", "key"))
        cluster[2].rejoin()

    def test_the_python_redis_client_works_if_it_reads_from_replicas(self):
        cluster = self.new_cluster(3, redis=True)
        client = self.client(cluster, read_from_replicas=True)
        self.assertEqual(0, client.execute_command("TICKET", "key"))
        self.assertEqual([0] * 9, [client.execute_command("TICKET.GET", "key") for _ in range(9)])

    def try_to_take(self, client):
        try:
            return client.execute_command("TICKET", "key")
        except Exception:  # redis-py raises different errors for a dead node
            return None


class Changes(ProcessTest):
    def test_the_redis_commands_that_add_and_remove_members_accept_a_port_without_a_host(self):
        cluster = self.new_cluster(2, redis=True)
        leader, follower = cluster.lead(cluster[1]), cluster[2]
        port = follower.peer.rpartition(":")[2]
        for command in ("RAFT.ADDVOTER", "RAFT.REMOVESERVER"):
            for wrong in (":1", f":{port[1:]}", ":", ":0", ":x", port):
                self.assertRegex(redis_cli(leader, command, follower.id, wrong), r"\A\(error\) ERR")
            self.assertEqual("OK", redis_cli(leader, command, follower.id, f":{port}"))
        self.assertEqual(3, follower.wait_exit())

    def test_a_member_can_be_removed_over_the_redis_protocol(self):
        cluster = self.new_cluster(3, redis=True)
        leader = cluster.lead(cluster[1])
        self.assertEqual("OK", redis_cli(leader, "RAFT.REMOVESERVER", 3, cluster[3].peer))
        cluster[3].wait_exit()
        cluster.wait_voters(1, 2)
        self.assertRegex(redis_cli(leader, "RAFT.REMOVESERVER", 3),
                         r"\A\(error\) ERR node 3 is not a member")
        # A leader that is asked to remove itself first transfers its leadership.
        self.assertRegex(redis_cli(leader, "RAFT.REMOVESERVER", 1), r"\A\(error\) TRYAGAIN ")
        wait_until(lambda: cluster.leader() is cluster[2], "the other one to lead")

    def test_clients_are_redirected_to_the_new_port_of_a_restarted_node(self):
        cluster = self.new_cluster(3, redis=True)
        node = cluster[2]
        self.assertEqual(0, node.stop())
        node.redis_port = isolation.free_port()
        node.rejoin()
        cluster.lead(node)
        moved = f"(error) MOVED 0 {node.redis_address}"
        wait_until(lambda: redis_cli(cluster[1], "TICKET") == moved, "the new address")
        shown = {member["id"]: member["redis"] for member in cluster[1].status()["members"]}
        self.assertEqual(node.redis_address, shown[2])

    def test_redirects_work_with_ipv6_addresses(self):
        if not isolation.has_ipv6():
            self.skipTest("the loopback interface has no IPv6 address")
        cluster = self.new_cluster()
        cluster.add(1, host="::1", redis=True).start()
        cluster.add(2, host="::1", redis=True).join(cluster[1])
        cluster.lead(cluster[1])
        self.assertEqual("1", redis_cli(cluster[2], "TICKET", follow=True))
        self.assertEqual("(integer) 0", redis_cli(cluster[2], "TICKET", "a", follow=True))

    def test_clients_are_not_redirected_to_a_leader_without_a_redis_port(self):
        cluster = self.new_cluster(1)
        cluster.add(2, redis=True).join(cluster[1])
        cluster.lead(cluster[1])
        self.assertRegex(redis_cli(cluster[2], "TICKET"),
                         r"\A\(error\) CLUSTERDOWN The Raft leader ")
        cluster.lead(cluster[2])
        self.assertEqual("1", redis_cli(cluster[2], "TICKET"))


class Departures(ProcessTest):
    def test_a_leader_that_shuts_down_redirects_clients_to_its_successor(self):
        cluster = self.new_cluster(3, redis=True)
        leader = cluster.lead(cluster[1])
        with Connection(endpoint(leader)) as connection:
            first = int(connection.ask("TICKET"))
            leader.terminate()
            moved = wait_until(lambda: self.refusal(connection), "a redirect to the next leader")
            self.assertIn(moved, {f"MOVED 0 {cluster[2].redis_address}",
                                  f"MOVED 0 {cluster[3].redis_address}"})
            self.assertEqual(moved, str(connection.ask("TICKET")))
            self.assertRaises(EOFError, connection.reply)
        self.assertEqual(0, leader.wait_exit())
        taken = int(redis_cli(cluster.leader(), "TICKET"))
        self.assertGreater(taken, first)

    def refusal(self, connection):
        reply = connection.ask("TICKET")
        return str(reply) if isinstance(reply, ReplyError) else None

    def test_the_cluster_slots_command_omits_dead_nodes(self):
        cluster = self.new_cluster(3, redis=True)
        leader = cluster.lead(cluster[1])
        cluster[3].kill()
        for node in (leader, cluster[2]):
            wait_until(lambda node=node: self.ports(node) == [leader.redis_port,
                                                              cluster[2].redis_port],
                       f"node {node.id} to notice")
        cluster[3].rejoin()
        for node in cluster.nodes.values():
            wait_until(lambda node=node: len(self.ports(node)) == 3, f"node {node.id} to notice")

    def ports(self, node):
        with Connection(endpoint(node)) as connection:
            [[_, _, *members]] = connection.ask("CLUSTER", "SLOTS")
        return [member[1] for member in members]


class WithoutMajority(ProcessTest):
    def test_a_leader_that_loses_its_majority_reports_an_unknown_outcome_and_then_refuses(self):
        # The request must arrive before the leader steps down.
        cluster = self.new_cluster(3, "--election-timeout", 3000, redis=True)
        leader, followers = cluster.leader(), cluster.followers()
        self.assertEqual("1", redis_cli(leader, "TICKET"))
        for follower in followers:
            follower.pause()
        self.assertRegex(redis_cli(leader, "TICKET"), r"\A\(error\) UNKNOWN outcome unknown: ")
        wait_until(lambda: leader.status()["role"] != "leader", "the leader to step down")
        self.assertEqual("(error) CLUSTERDOWN No Raft leader", redis_cli(leader, "TICKET"))
        self.assertEqual("(error) CLUSTERDOWN No Raft leader",
                         redis_cli(leader, "CLUSTER", "SLOTS"))
        self.assertEqual('""', redis_cli(leader, "RAFT.LEADER") or '""')
        for follower in followers:
            follower.resume()
        # The request may have taken ticket 2, which must then not be issued again.
        taken = wait_until(lambda: self.take(cluster), "a ticket")
        self.assertIn(taken, (2, 3))

    def take(self, cluster):
        reply = redis_cli(cluster.leader(), "TICKET")
        return int(reply) if reply.isdecimal() else None


class BeforeAdmission(ProcessTest):
    def test_a_node_refuses_clients_until_it_has_joined(self):
        cluster = self.new_cluster()
        first, joiner = cluster.add(1, redis=True), cluster.add(2, redis=True)
        joiner.join(first, wait=False)
        joiner.wait_line("asking .* to join")
        for command in ("PING", "TICKET", "RAFT.LEADER"):
            self.assertEqual("(error) CLUSTERDOWN No Raft leader", redis_cli(joiner, command))
        answer = curl("-d", "", joiner.url)
        self.assertEqual((503, "1"), (answer.status, answer.headers["retry-after"]))
        self.assertIn("waiting to be admitted", answer.text)
        first.start()
        joiner.wait_line(VOTER, 30)
        self.assertEqual("PONG", redis_cli(joiner, "PING"))
        self.assertEqual("1", redis_cli(joiner, "TICKET", follow=True))


class Off(ProcessTest):
    def test_the_redis_port_is_closed_by_default(self):
        cluster = self.new_cluster(1)
        self.assertIsNone(cluster[1].logged("redis"))
        self.assertEqual("", cluster[1].status()["members"][0]["redis"])


if __name__ == "__main__":
    main()
