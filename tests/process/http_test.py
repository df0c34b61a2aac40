#!/usr/bin/python3
# ctest: sanitizers
"""HTTP responses of leaders and followers, and the limits for requests."""

import os
import resource
import select
import socket
import time

from support.figures import STEADY_LEADER, report
from support.harness import SCALE, TIMING, Cluster, ProcessTest, close_cleanly, main, wait_until
from support.http_client import Connection, NoAnswer, curl, request_bytes, ticket


class ThreeNodes(ProcessTest):
    """All tests share one cluster. Node 1 redirects with 301, node 2 with 307, and node 3 forwards
    requests to the leader."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.add(1).start()
        cls.cluster.add(2, "--redirect", 307).join(cls.cluster[1])
        cls.cluster.add(3, "--redirect", "proxy").join(cls.cluster[1])

    def leader_and_follower(self, follower_id=1):
        """Makes `follower_id` a follower, and returns the leader and that follower."""
        leader = self.cluster.lead(self.cluster[3 if follower_id != 3 else 1])
        return leader, self.cluster[follower_id]

    def both(self):
        return self.leader_and_follower()

    # --- The leader -------------------------------------------------------------------------------

    def test_every_response_has_date_and_server_headers(self):
        for node in self.both():
            for arguments in (["-X", "POST"], [], ["-X", "DELETE"]):
                for path in ("", "elsewhere"):
                    response = curl(*arguments, node.url + path)
                    self.assertRegex(response.headers["server"], r"\Aticketd/\d+\.\d+")
                    self.assertRegex(response.headers["date"],
                                     r"\A\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d GMT\Z")

    def test_responses_that_may_change_are_not_cached(self):
        for node in self.both():
            for path in ("seq/a", "seq/a?consistency=stale", "seq/?key=a", "seq?prefix=a",
                         "seq/%FF", "", "elsewhere"):
                for options in ([], ["--head"]):
                    headers = curl(*options, node.url + path).headers
                    self.assertEqual("no-store", headers.get("cache-control"), path)
            self.assertNotIn("cache-control", curl(node.url + "openapi.json").headers)

    # --- A follower -------------------------------------------------------------------------------

    def assert_redirect(self, status, response, location):
        self.assertEqual(status, response.status)
        self.assertEqual(location, response.headers["location"])
        self.assertEqual("no-store", response.headers["cache-control"])
        self.assertEqual("0", response.headers["content-length"])
        self.assertEqual(b"", response.body)

    def test_a_follower_redirects_a_post_with_301(self):
        leader, follower = self.leader_and_follower(1)
        response = curl("-X", "POST", follower.url)
        self.assert_redirect(301, response, leader.url)
        self.assertEqual("Moved Permanently", response.reason)

    def test_a_follower_redirects_with_307_if_configured(self):
        leader, follower = self.leader_and_follower(2)
        self.assert_redirect(307, curl("-X", "POST", follower.url), leader.url)
        # After a 307, curl repeats the POST without needing an extra option.
        self.assertEqual(200, curl("-L", "-d", "", follower.url).status)

    def test_curl_follows_a_redirect_with_a_post(self):
        _, follower = self.leader_and_follower(1)
        response = curl("-L", "--post301", "-d", "", follower.url)
        self.assertEqual(200, response.status)
        self.assertRegex(response.text, r"\A[1-9][0-9]*\Z")

    def test_a_client_gets_a_hint_if_a_redirect_turns_its_post_into_a_get(self):
        _, follower = self.leader_and_follower(1)
        response = curl("-L", "-d", "", follower.url)
        self.assertEqual(405, response.status)
        self.assertIn("--post301", response.text)

    def test_a_follower_in_proxy_mode_forwards_requests(self):
        leader, follower = self.leader_and_follower(3)
        before = int(curl("-X", "POST", leader.url).body)
        response = curl("-X", "POST", follower.url)
        self.assertEqual((200, before + 1), (response.status, int(response.body)))
        self.assertEqual(before + 2, int(curl("-X", "POST", leader.url).body))

    def test_a_follower_in_proxy_mode_forwards_pipelined_requests(self):
        _, follower = self.leader_and_follower(3)
        with Connection(follower.http_endpoint) as connection:
            connection.send(request_bytes("POST") * 50)
            tickets = [int(connection.response().body) for _ in range(50)]
        self.assertEqual(50, len(set(tickets)))

    # --- Refused requests, on leader and follower -------------------------------------------------

    def assert_refused_and_closed(self, status, node, request):
        with Connection(node.http_endpoint) as connection:
            try:
                connection.send(request)
            except NoAnswer:
                pass  # the node may stop reading before everything is sent
            response = connection.response()
            self.assertEqual(status, response.status)
            self.assertEqual("close", response.headers["connection"].lower())
            self.assertTrue(connection.closed_by_server())

    def test_a_body_that_is_too_large_is_refused(self):
        for node in self.both():
            self.assertEqual(413, curl("-H", "Expect:", "-d", "y" * 65537, node.url).status)
            self.assertNotEqual(413, curl("-H", "Expect:", "-d", "y" * 65536, node.url).status)
            self.assert_refused_and_closed(413, node, b"POST / HTTP/1.1\r\nHost: test\r\n"
                                                      b"Content-Length: 99999999999\r\n\r\n")
            head = b"POST / HTTP/1.1\r\nHost: test\r\nTransfer-Encoding: chunked\r\n\r\n"
            chunk = b"8000\r\n" + b"y" * 0x8000 + b"\r\n"
            self.assert_refused_and_closed(413, node, head + chunk * 3)

    def test_connections_above_the_limit_are_refused(self):
        if SCALE < 1:
            self.skipTest("only a release build handles ten thousand connections")
        need_descriptors(self, 10_200)
        leader = self.new_cluster(1)[1]
        connections = []
        try:
            # A client that has never sent a request would be evicted to make room.
            for _ in range(100):
                connections += [Connection(leader.http_endpoint) for _ in range(100)]
                for connection in connections[-100:]:
                    connection.send(request_bytes("GET", "/livez"))
                for connection in connections[-100:]:
                    self.assertEqual(200, connection.response().status)
            response = curl("-X", "POST", leader.url)
            self.assertEqual((503, "close"),
                             (response.status, response.headers["connection"].lower()))
        finally:
            for connection in connections:
                connection.close()
        wait_until(lambda: curl("-X", "POST", leader.url).status == 200, "connections to be closed")


def need_descriptors(test, count):
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard < count:
        test.skipTest(f"{count} open files are needed, {hard} are allowed")
    resource.setrlimit(resource.RLIMIT_NOFILE, (max(soft, count), hard))


class Descriptors(ProcessTest):
    def test_a_node_raises_its_limit_of_open_files(self):
        cluster = self.new_cluster()
        node = cluster.add(1, under=["prlimit", "--nofile=64:4096"]).start()
        connections = [Connection(node.http_endpoint) for _ in range(300)]
        for connection in connections:
            with connection:
                self.assertEqual(200, connection.post().status)

    def test_a_node_without_free_file_descriptors_uses_hardly_any_processor_time(self):
        if not TIMING:
            self.skipTest("sanitizers need file descriptors of their own")
        cluster = self.new_cluster()
        # Drop CAP_SYS_RESOURCE, with which root could raise the limit.
        unprivileged = ["setpriv", "--bounding-set=-sys_resource", "--"] if os.getuid() == 0 else []
        node = cluster.add(1, under=[*unprivileged, "prlimit", "--nofile=64:64"]).start()
        first = Connection(node.http_endpoint)
        self.assertEqual(200, first.post().status)
        others = [socket.create_connection(node.http_endpoint) for _ in range(100)]
        for other in others:
            other.sendall(request_bytes("POST"))
        self.assertEqual(200, first.post().status)
        cpu_s = node.cpu_s()
        for _ in range(20):
            # The node must still serve existing connections. The pause keeps these requests from
            # adding much to the measured CPU time.
            self.assertEqual(200, first.post().status)
            wait_for_nothing(first, 0.05)
        self.assertLess(node.cpu_s() - cpu_s, 0.4)
        for other in others:
            other.close()
        wait_until(lambda: curl("-X", "POST", node.url).status == 200, "connections to be served")
        first.close()


def wait_for_nothing(connection, seconds):
    """Fails if data arrives within this time."""
    assert not select.select([connection], [], [], seconds)[0]


class WithoutLeader(ProcessTest):
    def assert_unavailable(self, response):
        self.assertEqual((503, "Leader unavailable"), (response.status, response.reason))
        self.assertEqual(("0", "1"), (response.headers["content-length"],
                                      response.headers["retry-after"]))
        self.assertNotEqual("close", response.headers.get("connection", "").lower())

    def test_a_node_without_a_leader_returns_503_and_keeps_the_connection_open(self):
        cluster = self.new_cluster(3)
        leader, (one, two) = cluster.leader(), cluster.followers()
        with Connection(leader.http_endpoint) as at_leader, Connection(one.http_endpoint) as at_one:
            self.assertEqual(200, at_leader.post().status)
            two.kill()
            one.pause()
            wait_until(lambda: leader.status()["role"] != "leader", "the leader to step down")
            for _ in range(2):
                self.assert_unavailable(at_leader.post())
            leader.kill()
            one.resume()
            # Until its election timeout, the follower may still redirect to the old leader.
            wait_until(lambda: at_one.post().status == 503, "the node to miss its leader")
            for _ in range(2):
                self.assert_unavailable(at_one.post())
            # Even without a leader, a wrong method or path gets its usual error.
            self.assertEqual(405, at_one.request("GET").status)
            self.assertEqual(404, at_one.post("/elsewhere").status)
        leader.rejoin()
        ticket(one)

    def test_a_leader_returns_504_if_it_loses_its_quorum_during_a_request(self):
        cluster = self.new_cluster(3, *STEADY_LEADER)
        leader, followers = cluster.leader(), cluster.followers()
        self.assertEqual(b"1", curl("-X", "POST", leader.url).body)
        for follower in followers:
            follower.pause()
        began = time.monotonic()
        response = curl("-X", "POST", leader.url)
        report("wait for a leader's 504, s", time.monotonic() - began)
        self.assertEqual(504, response.status)
        self.assertIn("outcome unknown", response.text)
        for follower in followers:
            follower.resume()
        # The request may have taken ticket 2, which must then not be issued again.
        self.assertIn(ticket(leader), (2, 3))

    def test_a_follower_returns_504_if_the_leader_does_not_answer_a_forwarded_request(self):
        cluster = self.new_cluster(3, "--redirect", "proxy", *STEADY_LEADER)
        leader, (follower, _) = cluster.leader(), cluster.followers()
        self.assertEqual(b"1", curl("-X", "POST", follower.url).body)
        leader.pause()
        began = time.monotonic()
        response = curl("-X", "POST", follower.url)
        report("wait for a follower's 504, s", time.monotonic() - began)
        self.assertEqual(504, response.status)
        self.assertIn("outcome unknown", response.text)
        leader.resume()
        self.assertIn(ticket(follower), (2, 3))


if __name__ == "__main__":
    main()
