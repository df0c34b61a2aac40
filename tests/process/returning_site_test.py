#!/usr/bin/python3
"""A cluster is fenced once it has met another that has changes which no operator has accepted.

Each row of the table in "All cases" in docs/operating/two-clusters.md has a case here or in
keep_test.py. In all of them, the application checks that it gets no number twice."""

import contextlib
import json
import shutil
import socket
import ssl
import time
import unittest
from concurrent.futures import ThreadPoolExecutor

from support import isolation, network, zookeeper_wire
from support.certificates import Authority, Certificate
from support.cut_links import ports_of
from support.faulty_proxy import read_frame
from support.harness import SLOWDOWN, TIMING, main, wait_until
from support.http_client import curl
from support.load import Repeat
from support.node import ticketd
from support.slow_link import DistantLink
from support.suggested_commands import follow, follow_to_start
from support.tiers import tier
from support.two_clusters import EVERYTHING, SERIES, TwoClustersTest, metric
from support.users import Users

NO_NETWORK = network.isolate()

CREATE, PING = 1, 11  # in ZooKeeper's protocol
FAR_HOST = "127.0.0.2"
# After this long without a leader, a node looks for other clusters again before it serves.
OUTAGE_S = 9


class LinkToTheFarSite(DistantLink):
    # If this is a node, all other callers hear nothing.
    only_caller = None

    def finish_request(self, request, client_address):
        caller = self.only_caller
        with contextlib.suppress(OSError):
            if not caller or caller.running and client_address[1] in ports_of(caller.process.pid):
                super().finish_request(request, client_address)
            else:
                while request.recv(4096):
                    pass


class ReturningSite(TwoClustersTest):
    def boot_and_stay_out(self):
        """Clients keep asking from before the start until each node has refused them."""
        seen = {node: set() for node in self.old}

        def ask(node):
            seen[node] |= {self.ask(node, service) for service in EVERYTHING} - {None}
        if self.old[0].running:
            self.cluster.kill(*self.old)
        with contextlib.ExitStack() as clients:
            for node in self.old:
                clients.enter_context(Repeat(lambda node=node: ask(node)))
            self.boot()
            wait_until(lambda: self.old[0].ticketd("get").code == 0, "a leader at the old site")
            self.assert_stopped(EVERYTHING, *self.old)
            wait_until(lambda: all(seen.values()), "an answer of each node")
        self.assertEqual([{"fenced"}] * 3, list(seen.values()))

    def test_a_site_with_nothing_new_stops_only_itself_even_after_power_cuts(self):
        self.serve()
        # The old site frees this lock when it returns, which is no change.
        taken = curl("-d", "", f"{self.old[0].url}lock/job?owner=ann&ttl_ms=1000")
        self.assertEqual(200, taken.status)
        self.cluster.wait_equal()
        self.replace_site(forward=1000)
        self.boot_and_stay_out()
        self.wait_for_a_fenced_copy(self.far)
        self.assert_serves(self.far)
        self.assertEqual(["1"], metric(self.far, "ticketd_copy_running"))
        self.assertEqual(["0"], metric(self.far, "ticketd_fenced"))
        self.assertEqual([], metric(self.far, "ticketd_fence_info"))
        with self.noting("the new site is down"):
            self.far.kill()
            self.boot_and_stay_out()
        with self.noting("one old node starts alone"):
            self.cluster.kill(*self.old)
            self.assertIn("fenced: no numbers", self.check(self.old[0].rejoin()).out)
        with self.noting("a second recovery, beside fenced nodes"):
            self.resume(self.recover(self.far).rejoin())
            self.boot_and_stay_out()
            self.assert_serves(self.far)
        self.assert_never_fenced(self.far)

    @tier("long")
    def test_a_site_that_boots_before_the_recovered_node_starts_is_fenced(self):
        self.serve()
        self.lose_site()
        self.recover(self.far)
        self.boot()
        wait_until(lambda: curl(f"{self.old[0].url}readyz").status == 200, "a ready old site")
        self.far.rejoin()
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_serves(self.resume(self.far))
        self.assert_never_fenced(self.far)

    def test_a_restore_at_a_new_address_fences_the_site_and_its_machines_can_join(self):
        self.serve()
        self.lose_site()
        restored = self.resume(self.restore(self.machine()).rejoin())
        self.assert_serves(restored)
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old)
        message = self.check(self.old[0]).out
        self.assert_exit(0, follow(message, "backup", self.old[0], FILE=f"{self.backup}.last"))
        for node in self.old:
            node.stop()
        for node in self.old:
            self.assert_exit(0, follow(message, "drop", node))
            follow_to_start(message, "join", node, ID=node.id)
            self.assert_serves(node)
        self.assert_never_fenced(restored)

    def test_a_restored_cluster_fences_the_site_without_its_first_node(self):
        self.serve()
        self.lose_site()
        restored = self.restore(self.machine()).rejoin()
        other = self.machine().join(restored)
        self.assert_exit(0, ticketd("leave", "--path", restored.directory))
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_serves(self.resume(other))

    @tier("long")
    def test_a_frozen_site_answers_no_waiting_request_with_a_number(self):
        self.serve()
        for node in reversed(self.old):
            node.pause()
            time.sleep(0.3)  # the reports of the others wait in its sockets
        outage_ends = time.monotonic() + OUTAGE_S * SLOWDOWN
        self.far.stop()
        self.assert_serves(self.resume(self.recover(self.far).rejoin()))
        time.sleep(max(0, outage_ends - time.monotonic()))
        with ThreadPoolExecutor(9) as clients:
            answers = [clients.submit(self.ask, node, service)
                       for node in self.old for service in EVERYTHING]
            for node in self.old:
                node.resume()
            self.assertNotIn("served", [each.result() for each in answers])
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_serves(self.far)
        self.assert_never_fenced(self.far)

    @tier("long")
    def test_a_slow_link_from_one_old_node_is_enough(self):
        port = isolation.free_port()
        self.far.options += ["--advertise-peer", f"{FAR_HOST}:{port}"]
        link = self.enterContext(
            LinkToTheFarSite((FAR_HOST, port), ("127.0.0.1", self.far.raft_port), 0))
        self.serve()
        self.replace_site()
        link.round_trip_s = 0.3 if TIMING else 0
        link.only_caller = self.old[1]  # it completes the majority
        self.boot_and_stay_out()
        self.assertIn(f" at {FAR_HOST}:{port}", self.check(self.old[2]).out)
        self.assert_serves(self.far)

    def test_lost_changes_stop_only_the_series_after_a_jump_to_the_clock(self):
        self.serve()
        self.replace_site(with_changes=True)
        with Repeat(lambda: (self.take(self.far), self.take(self.far, "locks"))) as client:
            self.boot()
            self.assert_stopped(EVERYTHING, *self.old)
            self.far.wait_line("fenced: the series")
        self.assertEqual([], client.failures)
        self.assert_stopped(SERIES, self.far)
        self.cluster.kill()
        self.assert_stopped(SERIES, self.far.rejoin())

    def test_lost_changes_stop_both_clusters_after_a_floor(self):
        self.serve()
        self.lose_site(with_changes=True)
        self.take(self.recover(self.far, floor="ids\t50\n").rejoin())
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old, self.far)

    @tier("long")
    def test_lost_changes_stop_both_clusters_after_another_distance(self):
        self.serve()
        self.replace_site(forward=1000, with_changes=True)
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old, self.far)

    def test_two_copies_of_one_cluster_fence_each_other(self):
        self.serve()
        self.lose_site()
        restored = self.restore(self.machine())
        self.recover(self.far).rejoin()
        self.assert_stopped(EVERYTHING, restored.rejoin(), self.far)
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old)

    @tier("long")
    def test_two_restores_find_each_other_through_the_old_cluster(self):
        self.serve()
        self.lose_site()
        copies = [self.restore(self.machine(), 1000) for _ in range(2)]
        self.boot([*self.old, *copies])
        self.assert_stopped(EVERYTHING, *self.old, *copies)


class Mistakes(TwoClustersTest):
    def forget_a_recovery(self, forward="clock"):
        """Recovers the third voter, and goes on with the other two. Returns the stopped copy."""
        self.serve()
        self.lose_site()
        copy = self.recover(self.old.pop(), forward)
        self.boot()
        self.assert_serves(*self.old)
        return copy

    def test_a_forgotten_recovery_fences_production_even_if_it_is_deleted_later(self):
        copy = self.forget_a_recovery().rejoin()
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_stopped(SERIES, copy)
        copy.stop()
        shutil.rmtree(copy.directory)
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old)

    @tier("long")
    def test_a_copy_that_is_deleted_before_any_contact_stops_nothing(self):
        copy = self.forget_a_recovery()
        self.assert_exit(0, ticketd("drop", "--yes", "--path", copy.directory))
        self.assert_serves(copy.join(self.old[0], "--replace"), *self.old)
        self.assert_never_fenced(copy, *self.old)

    @tier("long")
    def test_a_single_fenced_member_fences_the_majority_to_which_it_returns(self):
        self.serve()
        self.lose_site()
        single, *majority = self.old
        self.recover(self.far).rejoin()
        single.rejoin().wait_line("fenced: ")
        single.stop()
        self.far.stop()
        self.boot(majority)
        self.assert_serves(*majority)
        self.assert_stopped(EVERYTHING, single.rejoin(), *majority)

    @tier("long")
    @unittest.skipIf(NO_NETWORK, NO_NETWORK)
    def test_a_copy_that_listens_on_loopback_is_named_by_its_machine(self):
        hosts = self.enterContext(network.Network(2))
        production, copy = hosts.place(self.old[0]), self.old[1]
        self.assert_exit(0, production.start().ticketd("backup", self.backup))
        production.stop()
        self.restore(copy).under = hosts.under(2)
        self.boot([production, copy])
        production.wait_line(f"fenced: .* at {hosts.address(2)}:{copy.raft_port}")

    def unrelated_nodes(self):
        nodes = [node.start() for node in self.old[:2]]
        for node in nodes:
            self.assert_exit(0, node.ticketd("series", "create", "bills"))
        return nodes

    def test_unrelated_nodes_that_get_one_list_are_both_fenced(self):
        nodes = self.unrelated_nodes()
        for node in nodes:
            node.stop()
            node.options += ["--cluster", ",".join(each.peer for each in self.old)]
        self.boot(nodes)
        self.assert_stopped(EVERYTHING, *nodes)
        self.assertIn(f"an unrelated cluster at {nodes[1].peer}", self.check(nodes[0]).out)

    def test_a_node_that_joins_with_the_data_of_another_cluster_stops_only_itself(self):
        production, newcomer = self.unrelated_nodes()
        newcomer.stop()
        self.assert_stopped(EVERYTHING, newcomer.join(production, wait=False))
        self.assert_serves(production)
        self.assert_never_fenced(production)


class Strangers(TwoClustersTest):
    """The learner has been recovered, so it would fence the old site if it were a member."""

    def key(self, name):
        return ["--cluster-key", self.file(name, ticketd("key").out)]

    def certificate(self, name):
        authority = Authority(self.cluster.directory, name)
        file, key = authority.issue("node", names="subjectAltName=IP:127.0.0.1")
        return ["--peer-cert", file, "--peer-key", key, "--peer-ca", authority.file]

    def assert_only_members_fence(self, ours, *others):
        for node in (*self.old, self.far):
            node.security = ours
        self.serve()
        self.lose_site()
        self.recover(self.far)
        for security in others:
            with self.noting(f"the copy has {security}"):
                self.far.security = security
                self.take(self.far.rejoin())  # by now, it has tried each old address
                self.boot()
                self.assert_serves(*self.old)
                self.far.stop()
        self.assert_never_fenced(*self.old, self.far)
        self.far.security = ours
        self.far.rejoin()
        self.assert_stopped(EVERYTHING, *self.old)

    def test_a_copy_with_another_key_or_without_one_fences_nothing(self):
        self.assert_only_members_fence(self.key("ours"), self.key("other"), [])

    @tier("long")
    def test_a_copy_with_a_foreign_certificate_or_without_one_fences_nothing(self):
        self.assert_only_members_fence(self.certificate("ours"), self.certificate("other"), [])

    @tier("long")
    def test_a_copy_on_a_host_that_is_not_allowed_fences_nothing(self):
        authority = Authority(self.cluster.directory, "ours")
        self.far.host = FAR_HOST
        file, key = authority.issue("node", names=f"subjectAltName=IP:127.0.0.1,IP:{FAR_HOST}")
        for node in (*self.old, self.far):
            node.security = ["--peer-cert", file, "--peer-key", key, "--peer-ca", authority.file]
        self.serve()
        self.lose_site()
        self.recover(self.far).rejoin()
        for node in self.old:
            node.rejoin("--peer-names", "127.0.0.1")
        for node in self.old:
            node.wait_line("member 4 rejects this node: .* with the same data")
        self.assert_serves(*self.old)
        self.assert_never_fenced(*self.old)

    def test_the_connection_of_a_client_cannot_carry_the_probe_of_a_copy(self):
        self.old = self.old[:1]
        node, = self.old
        self.serve()
        self.lose_site()
        self.recover(self.far)
        with socket.create_server(("127.0.0.1", node.raft_port)) as in_its_place:
            in_its_place.settimeout(20 * SLOWDOWN)
            self.far.rejoin()
            with in_its_place.accept()[0] as connection:
                probe = read_frame(connection)
        self.far.stop()

        certificate = Certificate(self.cluster.directory, "shop")
        users = Users(self.cluster.directory / "access", web="take")
        users.write(everybody="take lock", web="take")
        node.security = self.key("ours")
        node.rejoin("--access", users.file, "--tls-cert", certificate.file, "--tls-key",
                    certificate.key)
        tls = ssl.create_default_context(cafile=certificate.file)
        tls.set_alpn_protocols(["ticketd-caller"])  # as a command with a token does
        with socket.create_connection(("127.0.0.1", node.raft_port), 20 * SLOWDOWN) as plain, \
                tls.wrap_socket(plain, server_hostname="127.0.0.1") as as_client:
            as_client.sendall(probe)
            self.assertIn(b"only members may", as_client.recv(4096))
        self.assert_exit(0, node.ticketd("next", "other"))
        self.assert_never_fenced(node)

        with self.noting("where everybody is a member, the same bytes fence the node"):
            node.stop()
            node.security = []
            with socket.create_connection(("127.0.0.1", node.rejoin().raft_port)) as plain:
                plain.sendall(probe)
                self.assert_stopped(EVERYTHING, node)


class Views(TwoClustersTest):
    def assert_explains(self, node, message, is_ready):
        message += (r".* If your applications use this cluster, run `ticketd keep`.* "
                    r"`ticketd backup FILE`.* `ticketd drop` and `ticketd join")
        self.assertRegex(self.assert_exit(1, self.check(node)).out, message)
        self.assertRegex(node.ticketd("status").out, message)
        self.assertFalse(node.status()["healthy"])
        self.assertRegex(node.status()["health"], message)
        self.assertRegex(curl("-X", "PUT", f"{node.url}series/bills/refs/a").text, message)
        page = curl("-H", "Accept: text/html", f"{node.url}status").text
        self.assertRegex(page.replace("<code>", "`").replace("</code>", "`"), "(?i)" + message)
        self.assertEqual(200 if is_ready else 503, curl(f"{node.url}readyz").status)
        self.assertEqual(200, curl(f"{node.url}livez").status)
        self.assertEqual([str(int(is_ready))], metric(node, "ticketd_ready"))
        self.assertEqual(["1"], metric(node, "ticketd_fenced"))
        self.assertRegex(*metric(node, "ticketd_fence_info"), f'^{{message="{message}.*"}} 1$')
        event = json.loads(node.wait_line('.*"event":"fenced".*')[0])
        self.assertEqual("error", event["level"])
        self.assertRegex(self.assert_exit(0, node.ticketd("export")).out, r"ids\t\d")

    def test_a_fenced_node_says_what_it_has_met_and_what_to_do(self):
        self.serve()
        self.lose_site(with_changes=True)
        self.resume(self.recover(self.far).rejoin())
        self.far.stop()
        for node in (self.far, *self.old):
            node.rejoin("--log-format", "json")
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_stopped(SERIES, self.far)
        for node in self.old:
            self.assert_explains(node, "fenced: no numbers are issued.* recovered or restored "
                                 f"cluster .* at {self.far.peer}.* lacks the changes of this one",
                                 is_ready=False)
            self.assertRegex(curl(f"{node.url}readyz").text, "fenced: ")
            with self.assertRaises(zookeeper_wire.Closed):
                zookeeper_wire.Client((node.host, node.zookeeper_port))
        places = "|".join(node.peer for node in self.old)
        self.assert_explains(self.far, "fenced: the series have stopped.* older cluster .* at "
                             f"({places}).* has changes after log index", is_ready=True)
        self.assert_exit(0, follow(self.check(self.far).out, "keep", self.far))
        self.far.wait_line('"event":"fence_ended"')
        self.assertEqual(["0"], metric(self.far, "ticketd_fenced"))

    def test_a_fence_ends_the_sessions_and_waits_of_clients_that_only_wait(self):
        self.serve()
        self.lose_site()
        self.recover(self.far)
        self.boot()
        self.assert_serves(self.old[0])
        address = self.old[0].host, self.old[0].zookeeper_port
        wait_until(lambda: zookeeper_wire.serves(address), "contact with the leader")
        session = zookeeper_wire.Client(address, timeout=40_000)
        self.addCleanup(session.close)
        session.ask(CREATE, zookeeper_wire.create("/before"))
        self.assertEqual(0, session.reply().error)
        lock = f"{self.old[0].url}lock/job?ttl_ms=600000&wait_ms=60000&owner="
        self.assertEqual(200, curl("-d", "", lock + "ann").status)
        with ThreadPoolExecutor() as pool:
            waiter = pool.submit(curl, "-d", "", lock + "bob")
            wait_until(lambda: metric(self.old[0], "ticketd_lock_waiters") == ["1"], "a waiter")
            self.far.rejoin()
            self.assertEqual(504, waiter.result().status)
            self.assertIn("fenced: ", waiter.result().text)
        session.ask(PING, xid=-2)
        self.assertRaisesRegex(zookeeper_wire.Closed, "closed", session.reply)
        self.assertFalse(zookeeper_wire.serves(address))


if __name__ == "__main__":
    main()
