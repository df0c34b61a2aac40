"""A cluster, a copy of it, and an application that notices any number that it gets twice."""

import contextlib
import re
from collections.abc import Iterable
from pathlib import Path

from support.harness import TICKETD, ProcessTest, seeded_uuid, wait_until
from support.http_client import Connection, NoAnswer, NotConnected, curl
from support.node import Answer, Node, ticketd

# What a fence stops.
SERIES = frozenset({"series"})
EVERYTHING = frozenset({"ids", "series", "locks"})


def metric(node: Node, name: str) -> list[str]:
    """Returns the labels and the value of each sample."""
    return re.findall(rf"(?m)^{name}(?=[ {{]) ?(.*)", curl(f"{node.url}metrics").text)


class TwoClustersTest(ProcessTest):
    """The voters `old` share a site, and the learner `far` is elsewhere. Call serve() first."""

    def setUp(self) -> None:
        self.cluster = self.new_cluster(0, "--db-size", 10)
        self.backup = self.cluster.directory / "backup"
        self.old = [self.machine() for _ in range(3)]
        self.far = self.machine()
        # What the application has got: the reference of each invoice, and the other numbers.
        self.invoices: dict[int, str] = {}
        self.numbers: dict[str, list[int]] = {"ids": [], "locks": []}

    def machine(self) -> Node:
        """Adds a node whose data the commands of the other nodes do not find."""
        node_id = len(self.cluster.nodes) + 1
        folder = self.cluster.directory / f"machine{node_id}" / "lib"
        folder.mkdir(parents=True)
        return self.cluster.add(node_id, zookeeper=True, directory=folder / "data")

    # --- The application --------------------------------------------------------------------------

    def ask(self, node: Node, service: str) -> str | None:
        """Returns "served", "paused" or "fenced", or None if the client should try again."""
        name = str(seeded_uuid())
        request = {"ids": ("POST", "/seq/ids"), "series": ("PUT", f"/series/bills/refs/{name}"),
                   "locks": ("POST", f"/lock/{name}?owner=ann&ttl_ms=600000")}[service]
        with contextlib.suppress(NotConnected, NoAnswer), Connection(node.http_endpoint) as client:
            response = client.request(*request)
            if response.status == 200:
                self._use(service, int(response.text), name)
                return "served"
            self.assertIn(response.status, (503, 504), response)
            if response.status == 503:
                return next((word for word in ("fenced", "paused") if word in response.text), None)
        return None

    def _use(self, service: str, number: int, reference: str) -> None:
        if service == "series":
            self.assertEqual(reference, self.invoices.setdefault(number, reference), number)
        else:
            self.assertNotIn(number, self.numbers[service], f"repeated among the {service}")
            self.numbers[service].append(number)

    def answer(self, node: Node, service: str) -> str:
        return wait_until(lambda: self.ask(node, service), f"{service} from node {node.id}")

    def take(self, node: Node, service: str = "ids") -> int:
        self.assertEqual("served", self.answer(node, service))
        return self.numbers[service][-1]

    def assert_serves(self, *nodes: Node) -> None:
        for node in nodes:
            for service in sorted(EVERYTHING):
                self.assertEqual("served", self.answer(node, service), (node.id, service))

    def assert_stopped(self, services: frozenset[str], *nodes: Node) -> None:
        """Waits for the fence, and checks that it stops exactly these services."""
        words = "fenced: no numbers" if services == EVERYTHING else "fenced: the series"
        for node in nodes:
            wait_until(lambda node=node: words in self.check(node).out,  # type: ignore[misc]
                       lambda node=node: f"{words}: {self.check(node)}")
            for service in sorted(EVERYTHING):
                self.assertEqual("fenced" if service in services else "served",
                                 self.answer(node, service), (node.id, service))

    def assert_never_fenced(self, *nodes: Node) -> None:
        for node in nodes:
            self.assertIsNone(node.log.find(" fenced: "), f"node {node.id}")

    def wait_for_a_fenced_copy(self, node: Node) -> None:
        """Waits until the node has met another cluster, and has no reason to stop for it."""
        wait_until(lambda: "a fenced copy of this cluster runs at" in self.check(node).out,
                   lambda: f"a warning of the copy: {self.check(node)}")

    # --- The operator -----------------------------------------------------------------------------

    def serve(self, program: Path = TICKETD) -> None:
        """Starts the cluster, uses it, and makes a backup that has everything."""
        first, *others = self.old
        for node in (*self.old, self.far):
            node.program = program
        first.start()
        for node in others:
            node.join(first)
        self.far.join(first, "--learner")
        self.assert_exit(0, self.command(first, "series", "create", "bills"))
        self.assert_serves(first)
        self.assert_exit(0, self.command(first, "backup", self.backup))
        self.cluster.wait_equal()

    def lose_site(self, with_changes: bool = False) -> None:
        """Stops all nodes. If `with_changes`, the learner lacks the last numbers."""
        self.far.stop()
        if with_changes:
            self.assert_serves(self.old[0])
        self.cluster.kill(*self.old)

    def boot(self, nodes: Iterable[Node] = ()) -> None:
        """Starts these nodes, or the old site. Those that run first lose power."""
        nodes = list(nodes or self.old)
        if running := [node for node in nodes if node.running]:
            self.cluster.kill(*running)
        for node in nodes:
            node.rejoin()

    def command(self, node: Node, *words: object) -> Answer:
        return node.ticketd(*words, program=node.program)

    def check(self, node: Node) -> Answer:
        return self.command(node, "status", "--check")

    def recover(self, node: Node, forward: object = "clock", floor: str = "") -> Node:
        options = ["--floor", self.file("floors.tsv", floor)] if floor else []
        line = node.command_line("recover", "--yes", "--forward", forward, *options)
        self.assert_exit(0, ticketd(*line, program=node.program))
        return node

    def restore(self, node: Node, forward: object = "clock") -> Node:
        line = node.command_line("restore", self.backup, "--id", node.id, "--yes", "--forward",
                                 forward)
        self.assert_exit(0, ticketd(*line))
        return node

    def keep(self, node: Node, *options: object) -> Answer:
        return self.assert_exit(0, node.ticketd("keep", "--yes", *options))

    def resume(self, node: Node) -> Node:
        """Resumes the series with the application's list."""
        lines = "".join(f"{name},{number}\n" for number, name in self.invoices.items())
        self.assertEqual("paused", self.answer(node, "series"))
        self.assert_exit(0, self.command(node, "series", "resume", "bills", "--yes",
                                         self.file("bills.csv", "reference,number\n" + lines)))
        return node

    def replace_site(self, forward: object = "clock", with_changes: bool = False) -> None:
        """Loses the old site, and continues with the learner."""
        self.lose_site(with_changes)
        self.assert_serves(self.resume(self.recover(self.far, forward).rejoin()))

    def file(self, name: str, content: str) -> Path:
        path = self.cluster.directory / name
        path.write_text(content, "utf-8")
        return path
