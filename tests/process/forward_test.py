#!/usr/bin/python3
# ctest: sanitizers
"""Redis clients at nodes that forward their requests to the leader (--redis-forward)."""

import threading

from support.harness import ProcessTest, main, wait_until
from support.redis_client import Connection, redis_cli, request

# Alternate two forms of the request, so that the node cannot merge them into one batch.
PIPELINE = [request("TICKET", "a"), request("TICKET", "a", "COUNT", 1)] * 20


class Forwarding(ProcessTest):
    def test_a_follower_serves_a_client_that_does_not_follow_redirects(self):
        cluster = self.new_cluster(3, "--redis-forward", redis=True)
        follower = cluster.followers()[0]
        self.assertEqual("(integer) 0", redis_cli(follower, "TICKET", "a"))
        self.assertEqual("(integer) 0", redis_cli(follower, "TICKET.GET", "a"))
        with Connection((follower.host, follower.redis_port)) as connection:
            connection.send(request("MULTI") + request("TICKET", "a") + request("TICKET", "b") +
                            request("EXEC"))
            self.assertEqual(["OK", "QUEUED", "QUEUED", [1, 0]],
                             [connection.reply() for _ in range(4)])

    def test_a_stopping_leader_redirects_a_cluster_client_and_forwards_for_a_plain_one(self):
        cluster = self.new_cluster(3, "--redis-forward", redis=True)
        leader = cluster.leader()
        aware, plain = (self.enterContext(Connection((leader.host, leader.redis_port)))
                        for _ in range(2))
        aware.ask("CLUSTER", "SLOTS")
        self.assertEqual(0, plain.ask("TICKET", "plain"))
        leader.terminate()

        def redirect():
            reply = aware.ask("TICKET", "a")
            return None if isinstance(reply, int) else str(reply)
        moved = wait_until(redirect, "a redirect")
        self.assertEqual(1, plain.ask("TICKET", "plain"))
        self.assertEqual(0, leader.wait_exit())
        self.assertRegex(moved, f"^MOVED 15495 .*:{cluster.leader().redis_port}$")

    def test_pipelines_at_all_nodes_keep_their_order_while_leadership_moves(self):
        cluster = self.new_cluster(3, "--redis-forward", redis=True)
        replies = {node.id: [] for node in cluster.running}
        enough = threading.Event()

        def take(node):
            with Connection((node.host, node.redis_port)) as connection:
                while not enough.wait(0.001):
                    connection.send(b"".join(PIPELINE))
                    replies[node.id] += [connection.reply() for _ in PIPELINE]

        def wait_for_more_replies():
            before = {node_id: len(each) for node_id, each in replies.items()}
            wait_until(lambda: all(len(replies[node_id]) > before[node_id] for node_id in before),
                       "replies from every node")

        clients = [threading.Thread(target=take, args=(node,)) for node in cluster.running]
        for client in clients:
            client.start()
        try:
            for node_id in (2, 3, 1, 2):
                wait_for_more_replies()
                cluster.lead(cluster[node_id])
            wait_for_more_replies()
        finally:
            enough.set()
            for client in clients:
                client.join()

        everything = []
        for each in replies.values():
            self.assertEqual([], [reply for reply in each if isinstance(reply, Exception)])
            numbers = [reply[0] if isinstance(reply, list) else reply for reply in each]
            self.assertEqual(sorted(numbers), numbers)
            everything += numbers
        self.assertEqual(list(range(len(everything))), sorted(everything))


if __name__ == "__main__":
    main()
