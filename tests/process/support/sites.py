"""A cluster with one node on each host of a Network, and what tests and benchmarks do with it.

Set the distances before the nodes start."""

import base64
import contextlib
import json
import random
import time

from support.http_client import Connection, NoAnswer, NotConnected, request_bytes
from support.load import Repeat
from support.node import Node, spawn
from support.pace import wait_until

# The far node has the lowest id, so a choice by id would prefer it.
FAR, NEAR = 1, [2, 3]
# With random pauses, some request is at each point of its way when a node stops.
CLIENTS_PER_NODE, PAUSE_MAX_S = 8, 0.2

_random_bytes = random.Random(0).randbytes


def send(node, request, timeout_s=15):
    """Sends a request once. Returns the response, or None."""
    with contextlib.suppress(NotConnected, NoAnswer):
        with Connection(node.http_endpoint, timeout_s) as connection:
            connection.send(request)
            return connection.response()
    return None


def outcome(node, request, timeout_s=15):
    """Sends a request once. Returns "done", or the name of the failure."""
    if not (response := send(node, request, timeout_s)):
        return "no answer"
    return ("done" if response.status == 200
            else response.headers.get("ticketd-error", str(response.status)))


def insist(node, request, timeout_s=40):
    """Repeats a request until it succeeds, and returns the response."""
    def succeeds():
        response = send(node, request)
        return response if response and response.status == 200 else None
    return wait_until(succeeds, f"success at node {node.id}", timeout_s)


class Sites:
    """Nodes of ticketd with the series `bills`. Set the distances before begin(), because nodes
    remember their shortest recent round trips."""

    METRIC_OF_A_LINK = b"ticketd_peer_distance_seconds"

    def __init__(self, cluster, network):
        self.cluster, self.network = cluster, network
        self.nodes = [self._add(host) for host in network.hosts]

    def _add(self, host):
        return self.network.place(self.cluster.add(host))

    def begin(self, *node_ids):
        """Starts these nodes, or all. The first one leads, without an operator's transfer."""
        first, *others = [self.cluster[node_id] for node_id in node_ids] or self.nodes
        first.start()
        for node in others:
            node.join(first)
        insist(first, request_bytes("PUT", "/series/bills"))
        self.wait_served()

    def begin_with_a_far_node(self, round_trip_ms):
        self.network.link_all(round_trip_ms=1)
        self.network.link([FAR], NEAR, round_trip_ms=round_trip_ms)
        self.begin(*NEAR, FAR)

    @staticmethod
    def take():
        return request_bytes("PUT", f"/series/bills/refs/{_random_bytes(16).hex()}")

    @staticmethod
    def batch(count, reference_bytes=48):
        takes = [{"reference": _random_bytes(reference_bytes // 2).hex()} for _ in range(count)]
        return request_bytes("POST", "/series/bills/takes", (),
                             json.dumps({"takes": takes}).encode())

    @staticmethod
    def term_led_by(node):
        """Returns the node's term if it leads, otherwise 0."""
        response = send(node, request_bytes("GET", "/status", ["Accept: application/json"]))
        status = json.loads(response.body) if response and response.status == 200 else {}
        return status["term"] if status.get("role") == "leader" else 0

    def begin_backup(self, node, host, path):
        return spawn(["backup", path, "--peer", node.peer], self.network.under(host))

    def _leadership(self):
        def find():
            terms = {self.term_led_by(node): node for node in self.cluster.running}
            return max(terms) and max(terms.items())
        return wait_until(find, "a leader", 40)

    def term(self):
        return self._leadership()[0]

    def leader(self):
        return self._leadership()[1]

    def others(self, node):
        return [other for other in self.nodes if other is not node]

    def wait_served(self):
        for node in self.cluster.running:
            insist(node, self.take())

    def wait_connected(self):
        """Waits until each node knows all its links, and serves."""
        def has_measured(node):
            metrics = insist(node, request_bytes("GET", "/metrics")).body
            return (self.METRIC_OF_A_LINK not in metrics  # a release up to 1.1.0
                    or metrics.count(self.METRIC_OF_A_LINK + b"{") >= len(self.nodes) - 1)
        wait_until(lambda: all(map(has_measured, self.nodes)), "all round trips", 40)
        self.wait_served()

    @contextlib.contextmanager
    def clients(self, nodes):
        """Runs clients at these nodes, which repeat no request. Yields the list of outcomes."""
        outcomes, pauses, nodes = [], random.Random(0), nodes * CLIENTS_PER_NODE

        def take_at(node):
            time.sleep(pauses.uniform(0, PAUSE_MAX_S))
            outcomes.append(outcome(node, self.take()))
        with contextlib.ExitStack() as stack:
            for node in nodes:
                stack.enter_context(Repeat(lambda node=node: take_at(node)))
            wait_until(lambda: len(outcomes) >= 2 * len(nodes), "the first answers")
            yield outcomes

    def restart_under_load(self, node):
        """Stops a node with SIGTERM, and starts it again. Returns the failures at the others."""
        with self.clients(self.others(node)) as outcomes:
            node.terminate()
            node.wait_exit(30)
            node.rejoin()
            insist(node, self.take())
        return [each for each in outcomes if each != "done"]

    def stop_near_nodes_in_turn(self):
        """Forces the far node to lead, because only its log is complete. Returns when all nodes
        run again."""
        far, first, second = (self.cluster[node_id] for node_id in (FAR, *NEAR))
        second.kill()
        insist(far, self.take())
        first.kill()
        second.rejoin()
        wait_until(lambda: self.term_led_by(far), "the far node to lead", 40)
        insist(far, self.take())
        first.rejoin()


class EtcdNode(Node):
    def command_line(self, *command):
        return ["--name", self.id, "--data-dir", self.directory, "--logger", "zap",
                "--listen-client-urls", f"http://{self.http}",
                "--advertise-client-urls", f"http://{self.http}",
                "--listen-peer-urls", f"http://{self.peer}",
                "--initial-advertise-peer-urls", f"http://{self.peer}", *command]

    def rejoin(self, *options, wait=True):
        return self._run(options, wait and "now serving peer/client/metrics")


class EtcdSites(Sites):
    """The same with etcd. A take is a put, and a batch is one put of the size of its references."""

    METRIC_OF_A_LINK = b"etcd_network_active_peers"

    def _add(self, host):
        node = EtcdNode(host, self.cluster.directory / f"node{host}",
                        host=self.network.address(host), under=self.network.under(host))
        node.program, self.cluster.nodes[host] = "etcd", node
        return node

    def begin(self, *node_ids):
        nodes = [self.cluster[node_id] for node_id in node_ids] or self.nodes
        members = ",".join(f"{node.id}=http://{node.peer}" for node in nodes)
        for count, node in enumerate(nodes, 1):
            node.rejoin("--initial-cluster", members)
            if count > len(nodes) / 2:  # the leader comes from the first majority
                self.wait_served()

    @staticmethod
    def take():
        return EtcdSites.batch(1)

    @staticmethod
    def batch(count, reference_bytes=48):
        put = {name: base64.b64encode(_random_bytes(size)).decode()
               for name, size in (("key", 16), ("value", count * reference_bytes))}
        return request_bytes("POST", "/v3/kv/put", (), json.dumps(put).encode())

    @staticmethod
    def term_led_by(node):
        response = send(node, request_bytes("POST", "/v3/maintenance/status", (), b"{}"), 1)
        status = json.loads(response.body) if response and response.status == 200 else {}
        leads = status and status.get("leader") == status["header"]["member_id"]
        return int(status["raftTerm"]) if leads else 0

    def begin_backup(self, node, host, path):
        return spawn(["--endpoints", node.http, "snapshot", "save", path],
                     self.network.under(host), program="etcdctl")
