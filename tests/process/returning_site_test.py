#!/usr/bin/python3
"""A site that a recovery has replaced stays out, and no mistake stops a cluster that is in service.

Three voters share a site, and a learner is far away. See "A site that returns" in docs/recovery.md.
tests/replica/fence_test.cpp has the cases that depend on time."""

import contextlib
import time
from concurrent.futures import ThreadPoolExecutor

import releases
from support import isolation, zookeeper_wire
from support.certificates import Authority
from support.cut_links import ports_of
from support.harness import TIMING, ProcessTest, main, seeded_uuid, wait_until
from support.http_client import Connection, NoAnswer, NotConnected, curl, ticket
from support.load import Repeat
from support.node import ticketd
from support.slow_link import DistantLink
from support.suggested_commands import follow
from support.tiers import tier

CREATE = 1  # in ZooKeeper's protocol
FAR_HOST = "127.0.0.2"
FENCED = f"fenced: this cluster was replaced .* at {FAR_HOST}:.*"
PAUSED = "issuing no numbers: another cluster with the same data"
COPY_RUNS = f"warning: a copy of this cluster runs at {FAR_HOST}:"
REJECTED = "member 4 rejects this node: .* with the same data"


class LinkToTheFarSite(DistantLink):
    # If this is a node, all other callers hear nothing.
    only_caller = None
    # How many of the next connections are closed at once.
    closes = 0

    def finish_request(self, request, client_address):
        caller = self.only_caller
        with contextlib.suppress(OSError):
            if self.closes > 0:
                self.closes -= 1
            elif not caller or caller.running and client_address[1] in ports_of(caller.process.pid):
                super().finish_request(request, client_address)
            else:
                while request.recv(4096):
                    pass


def statuses(node):
    """Asks for a number of a sequence, a number of a series, and a lock."""
    name = seeded_uuid()
    with Connection(node.http_endpoint, 30) as connection:
        return connection.statuses(["POST /seq/ids", f"PUT /series/bills/refs/{name}",
                                    f"POST /lock/{name}?owner=ann"])


class ReturningSite(ProcessTest):
    def setUp(self):
        # A recovered node delays its first requests by 4 s, which must not use up their time.
        self.cluster = self.new_cluster(0, "--request-timeout", "15s", "--db-size", 10,
                                        "--election-timeout", 1000)
        self.old = [self.cluster.add(node_id, zookeeper=True) for node_id in (1, 2, 3)]
        self.far_port = isolation.free_port()
        site = self.cluster.directory / "far" / "away"  # `recover` must not find the others' data
        site.mkdir(parents=True)
        self.far = self.cluster.add(4, "--advertise-peer", f"{FAR_HOST}:{self.far_port}",
                                    zookeeper=True, directory=site / "learner")
        self.link = self.new_link()
        self.backup = self.cluster.directory / "backup"

    def new_link(self):
        return self.enterContext(
            LinkToTheFarSite((FAR_HOST, self.far_port), ("127.0.0.1", self.far.raft_port), 0))

    def certificate(self, name):
        authority = Authority(self.cluster.directory, name)
        file, key = authority.issue("node", names=f"subjectAltName=IP:127.0.0.1,IP:{FAR_HOST}")
        return ["--peer-cert", file, "--peer-key", key, "--peer-ca", authority.file]

    def serve(self, security=()):
        for node in (*self.old, self.far):
            node.security = list(security)
        first = self.old[0].start()
        for node in self.old[1:]:
            node.join(first)
        self.far.join(first, "--learner")
        self.assert_exit(0, first.ticketd("series", "create", "bills"))
        wait_until(lambda: statuses(first) == {200}, "numbers")
        self.assert_exit(0, first.ticketd("backup", self.backup))
        self.assertEqual(200, curl("-d", "", f"{first.url}lock/job?owner=ann&ttl_ms=2000").status)
        self.cluster.wait_equal()

    def serve_and_lose_power(self, security=()):
        self.serve(security)
        self.cluster.kill(*self.old, self.far)

    def boot(self, *options):
        """Starts the old site, after a power cut if it runs."""
        self.cluster.kill(*self.old)
        for node in self.old:
            node.rejoin(*options)

    def recover(self, node):
        self.assert_exit(0, ticketd(*node.command_line("recover", "--yes", "--forward", 1000)))
        return node

    def restore(self, node):
        self.link.__exit__()  # nothing may listen at the address of an old member
        self.assert_exit(0, ticketd(*node.command_line("restore", self.backup, "--id", node.id,
                                                       "--yes", "--forward", 1000)))
        self.link = self.new_link()
        return node

    def boot_and_stay_out(self):
        """Clients keep asking from before the start until each node has refused them."""
        seen = {node: set() for node in self.old}

        def ask(node):
            with contextlib.suppress(NotConnected, NoAnswer):
                seen[node] |= statuses(node)
        with contextlib.ExitStack() as clients:
            self.cluster.kill(*self.old)
            for node in self.old:
                clients.enter_context(Repeat(lambda node=node: ask(node)))
            self.boot()
            self.wait_for_an_old_leader()
            for node in self.old:
                node.wait_line(FENCED)
                wait_until(lambda node=node: seen[node], "an answer")
        self.assertEqual([{503}] * 3, list(seen.values()))

    def wait_for_an_old_leader(self):
        wait_until(lambda: self.old[0].ticketd("get").code == 0, "a leader at the old site")

    def assert_old_site_serves(self):
        for node in self.old:
            wait_until(lambda node=node: statuses(node) == {200}, f"numbers from node {node.id}")

    def assert_pauses(self, node):
        node.wait_line(PAUSED)
        self.assertEqual({503}, statuses(node))

    def test_a_replaced_site_stays_out_and_the_new_one_never_pauses(self):
        self.serve_and_lose_power(self.certificate("ours"))
        ticket(self.recover(self.far).rejoin())
        self.link.round_trip_s = 0.3 if TIMING else 0
        self.link.only_caller = self.old[1]  # it completes the majority
        self.boot_and_stay_out()
        self.link.only_caller, self.link.closes = None, 2
        for node in self.old:
            node.wait_line(REJECTED)
            self.assertRegex(self.assert_exit(1, node.ticketd("status", "--check")).out, FENCED)
            self.assertRegex(node.ticketd("status").out, FENCED)
            for response in (curl(f"{node.url}readyz"), curl("-d", "", f"{node.url}seq/ids")):
                self.assertEqual(503, response.status)
                self.assertRegex(response.text, FENCED)
            with self.assertRaises(zookeeper_wire.Closed):
                zookeeper_wire.Client((node.host, node.zookeeper_port))
            self.assertRegex(self.assert_exit(0, node.ticketd("export")).out, r"ids\t\d")
        ticket(self.far)
        self.assertIsNone(self.far.logged(PAUSED))

        with self.noting("the new site is down"):
            self.cluster.kill(self.far)
            self.boot_and_stay_out()
            self.cluster.kill(*self.old)
            self.assertRegex(self.old[0].rejoin().ticketd("status", "--check").out, FENCED)
        with self.noting("a second recovery, beside fenced nodes"):
            self.recover(self.far).rejoin()
            self.boot_and_stay_out()
            ticket(self.far)
            self.assertIsNone(self.far.logged(PAUSED))

    def test_a_restore_fences_too_and_there_are_ways_back(self):
        self.serve_and_lose_power()
        self.far.directory = self.far.directory.with_name("restored")
        ticket(self.restore(self.far).rejoin())
        self.far.stop()
        self.far.rejoin()
        self.boot_and_stay_out()
        first, second, _ = self.old
        message = first.wait_line(FENCED)[0]
        self.assert_exit(0, follow(message, "backup", first, FILE=self.backup.with_name("last")))

        with self.noting("the fence is removed"):
            self.cluster.kill(*self.old)
            self.far.pause()  # it accepts connections, and stays silent
            for node in self.old:
                (node.directory / "fence").unlink()
            self.boot()
            self.assert_old_site_serves()
        with self.noting("the link returns after the site"):
            session = zookeeper_wire.Client((first.host, first.zookeeper_port))
            self.addCleanup(session.close)
            session.ask(CREATE, zookeeper_wire.create("/before"))
            self.assertEqual(0, session.reply().error)
            self.far.resume()
            for node in self.old:
                node.wait_line(FENCED)
            wait_until(lambda: any(node.logged("before it was fenced") for node in self.old),
                       "a warning of numbers that were issued twice")
            session.socket.settimeout(1)
            with self.assertRaises((zookeeper_wire.Closed, TimeoutError)):
                session.ask(CREATE, zookeeper_wire.create("/after"))
                session.reply()
            ticket(self.far)
        with self.noting("an old node joins the new cluster"):
            for node in self.old:
                node.stop()
            self.assert_exit(0, follow(message, "drop", second))
            highest = ticket(second.join(self.far))
        with self.noting("the new cluster is lost, and an old node is recovered"):
            self.cluster.wait_equal()
            self.cluster.kill(self.far, second)
            self.assertGreater(ticket(self.recover(first).rejoin()), highest)

    def test_mistakes_and_strangers_do_not_stop_the_old_site(self):
        ours, foreign = self.certificate("ours"), self.certificate("foreign")
        self.serve_and_lose_power(ours)
        rehearsal = self.restore(self.cluster.add(5)).rejoin()
        self.recover(self.far).rejoin()
        with self.noting("a rehearsal elsewhere has served, and the recovered node has not"):
            ticket(rehearsal)
            # The recovered node writes entries of its own, to free this lock.
            wait_until(lambda: curl(f"{self.far.url}lock/job").status == 404, "a free lock")
            rehearsal.stop()
            rehearsal.security = ours
            rehearsal.rejoin()
            self.boot()
            self.assert_old_site_serves()
            self.assert_pauses(rehearsal)
            self.assert_pauses(self.far)
            rehearsal.stop()
        with self.noting("the recovered node serves beside the running majority"):
            for security in (foreign, ours):
                self.far.stop()
                self.far.security = security
                self.far.rejoin()
                if security is foreign:
                    ticket(self.far)
            for node in self.old:
                node.wait_line("has served clients.* in service throughout")
            self.assert_pauses(self.far)
            self.old[0].stop()
            self.old[0].rejoin().wait_line(REJECTED)
            wait_until(lambda: curl(f"{self.old[0].url}readyz").status == 200, "a ready node")
            self.assert_old_site_serves()
            for node in self.old:
                node.stop()
                (node.directory / "fence").unlink()  # it says that this site has prevailed
        with self.noting("its host is not allowed"):
            self.boot("--peer-names", "127.0.0.1")
            self.old[0].wait_line(REJECTED)
            self.assert_old_site_serves()
        for security in (foreign, []):
            with self.noting(f"it has other credentials: {security}"):
                self.far.stop()
                self.far.security = security
                self.far.rejoin()
                self.boot()
                self.assert_old_site_serves()

    @tier("gate")
    def test_a_forgotten_rehearsal_is_reported_and_does_not_fence_after_a_restart(self):
        self.serve_and_lose_power()
        self.recover(self.far)
        self.boot()
        self.assert_old_site_serves()
        self.far.security = self.certificate("cut-off")
        ticket(self.far.rejoin())
        self.far.stop()
        self.far.security = []
        self.far.rejoin()
        for node in self.old:
            node.wait_line("in service throughout")
        for node in self.old:
            node.stop()
        self.boot()
        self.assert_old_site_serves()
        wait_until(lambda: self.far.ticketd("next").code != 0, "a pause of the copy")
        first = self.old[0]
        first.wait_line(REJECTED)
        self.assertIn(COPY_RUNS, first.ticketd("status", "--check").out)
        self.assertIn("\nticketd_copy_running 1\n", curl(f"{first.url}metrics").text)
        self.far.stop()
        wait_until(lambda: COPY_RUNS not in first.ticketd("status").out, "the end of the warning")
        self.assertIn("\nticketd_copy_running 0\n", curl(f"{first.url}metrics").text)

    def test_a_site_that_was_frozen_answers_no_waiting_request_with_a_number(self):
        self.serve()
        for node in reversed(self.old):
            node.pause()
            time.sleep(0.3)  # the reports of the others wait in its sockets
        self.far.stop()
        ticket(self.recover(self.far).rejoin())
        time.sleep(2)  # a shorter outage would not end the service
        with ThreadPoolExecutor() as clients:
            answers = clients.map(statuses, self.old)
            for node in self.old:
                node.resume()
            self.assertNotIn(200, set().union(*answers))
        for node in self.old:
            node.wait_line(FENCED)
        wait_until(lambda: self.far.ticketd("next").code == 0, "a number from the new site")

    def test_a_fence_of_the_first_release_with_fences_outlasts_an_upgrade(self):
        cluster = self.new_cluster()
        releases.unpack("5f65cde", "fenced", cluster.directory)
        node = cluster.add(1, directory=cluster.directory / "replaced")
        for _ in range(2):
            node.rejoin().wait_line("fenced: this cluster was replaced")
            self.assertEqual({503}, statuses(node))
            self.assertEqual(0, node.stop())


if __name__ == "__main__":
    main()
