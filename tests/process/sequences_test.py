#!/usr/bin/python3
# ctest: usual sanitizers
"""Sequences over HTTP: ranges, advancing, idempotency keys and reads, at the leader and at a
follower, which forwards requests."""

import json

from support.harness import Cluster, ProcessTest, close_cleanly, main
from support.http_client import Connection, curl, request_bytes

LAST = 2**64 - 1
JSON = ("-H", "Accept: application/json")


class Sequences(ProcessTest):
    """All tests share one cluster. Each uses sequences named after the test."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3)

    def setUp(self):
        self.leader = self.cluster.leader()
        self.follower = self.cluster.followers()[0]
        self.both = (self.leader, self.follower)
        self.name = self.id().rpartition(".")[2]

    def url(self, node, path="", name=None):
        return f"{node.url}seq/{name or self.name}{path}"

    def post(self, node, path="", *options, name=None):
        return curl("-X", "POST", *options, self.url(node, path, name))

    def get(self, node, path="", *options, name=None):
        return curl(*options, self.url(node, path, name))

    def assert_answer(self, status, body, response):
        self.assertEqual((status, body), (response.status, response.text))

    def assert_refused(self, status, pattern, response):
        self.assertEqual(status, response.status, response)
        self.assertRegex(response.text, pattern)

    # --- Counting ---------------------------------------------------------------------------------

    def test_a_sequence_name_is_any_text_of_1_to_255_bytes(self):
        for name in ("ä-ö", "a b", "a/b", "a%b", "✓", "n" * 255):
            encoded = "".join(f"%{byte:02x}" for byte in name.encode())
            for expected, node in enumerate(self.both):
                self.assert_answer(200, str(expected), self.post(node, name=encoded))
            read = curl(f"{self.leader.url}seq/?key={encoded}")
            self.assertEqual({name: 1}, json.loads(read.body))

    # --- Ranges -----------------------------------------------------------------------------------

    def test_a_range_is_taken_with_one_request(self):
        for expected, node in (("0-9", self.leader), ("10-19", self.follower)):
            self.assert_answer(200, expected, self.post(node, "?count=10"))
        answer = json.loads(self.post(self.follower, "?count=5", *JSON).body)
        self.assertEqual({"first": "20", "last": "24", "count": 5}, answer)
        answer = json.loads(self.post(self.leader, "", *JSON).body)
        self.assertEqual({"first": "25", "last": "25", "count": 1}, answer)
        before = int(curl("-X", "POST", self.leader.url).body)
        self.assert_answer(200, f"{before + 1}-{before + 1000000}",
                           curl("-X", "POST", self.leader.url + "?count=1000000"))

    def test_a_target_that_is_not_encoded_is_refused_with_the_cause(self):
        for name, why in (("München", "percent-encode"), ("a b", "%20"), ("a#b", "%23")):
            with Connection(self.leader.http_endpoint) as connection:
                connection.send(f"POST /seq/{name} HTTP/1.1\r\nHost: h\r\n\r\n".encode())
                self.assert_refused(400, why, connection.response())

    def test_java_is_not_sent_to_the_status_page(self):
        java = ("-H", "Accept: text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2")
        self.assert_refused(405, "changed POST to GET",
                            curl("-L", "-d", "", *java, self.follower.url))
        self.assertIn("cluster_id", json.loads(curl(*java, self.leader.url + "status").body))

    def test_a_sequence_ends_at_the_largest_64_bit_number(self):
        self.assert_answer(200, str(LAST - 5), self.put(self.leader, LAST - 5))
        self.assert_refused(409, str(LAST), self.post(self.follower, "?count=6"))
        self.assert_answer(200, f"{LAST - 4}-{LAST}", self.post(self.follower, "?count=5"))
        for node in self.both:
            self.assert_refused(409, str(LAST), self.post(node))
            self.assert_answer(200, str(LAST), self.get(node))

    # --- Advancing and deleting -------------------------------------------------------------------

    def put(self, node, body, *options):
        return curl("-X", "PUT", "-d", str(body), *options, self.url(node))

    def test_a_sequence_can_be_advanced_but_not_set_back(self):
        for node in self.both:
            self.assert_answer(200, "41", self.put(node, 41))
        self.assert_answer(200, "42", self.post(self.follower))
        for node in self.both:
            self.assert_refused(409, "42", self.put(node, 41))
            for body in ("", "x", "-1", "1.0", str(LAST + 1), "1 2"):
                self.assert_refused(400, "number", self.put(node, body))
        self.assert_answer(200, "43", self.post(self.leader))

    def test_the_unnamed_sequence_can_be_advanced(self):
        last = int(curl("-X", "POST", self.leader.url).body) + 1000
        response = curl("-X", "PUT", "-d", str(last), self.follower.url)
        self.assertEqual((307, self.leader.url), (response.status, response.headers["location"]))
        self.assert_answer(200, str(last),
                           curl("-L", "-X", "PUT", "-d", str(last), self.follower.url))
        self.assertEqual(last + 1, int(curl("-X", "POST", self.leader.url).body))

    def test_deleting_a_sequence_is_refused_by_default(self):
        self.post(self.leader)
        for node in self.both:
            self.assert_refused(403, "--allow-delete", curl("-X", "DELETE", self.url(node)))
        self.assert_answer(200, "0", self.get(self.leader))

    # --- Idempotency keys -------------------------------------------------------------------------

    def test_a_retry_with_the_same_idempotency_key_gets_the_original_response(self):
        key = ("-H", "Idempotency-Key: " + self.name[:64])
        first = self.post(self.follower, "?count=3", *key)
        self.assert_answer(200, "0-2", first)
        self.assertNotIn("idempotency-replayed", first.headers)
        self.post(self.leader)
        for node in (*self.both, *self.both):
            again = self.post(node, "?count=3", *key)
            self.assert_answer(200, "0-2", again)
            self.assertEqual("true", again.headers["idempotency-replayed"])
            self.assert_refused(422, "key", self.post(node, "?count=4", *key))
            self.assert_refused(422, "key", self.post(node, "", *key, name="other"))
            self.assert_refused(422, "key", self.put(node, 3, *key))
        self.assert_answer(200, "3", self.get(self.leader))

    def test_a_retried_advance_returns_the_first_response(self):
        key = ("-H", "Idempotency-Key: " + self.name[:64])
        self.assert_answer(200, "7", self.put(self.leader, 7, *key))
        self.post(self.leader)
        again = self.put(self.follower, 7, *key)
        self.assert_answer(200, "7", again)
        self.assertEqual("true", again.headers["idempotency-replayed"])

    # --- Reads ------------------------------------------------------------------------------------

    def test_a_stale_read_reports_the_log_index_that_it_reflects(self):
        self.post(self.leader)
        self.cluster.wait_equal()
        for node in self.both:
            for path in (f"seq/{self.name}", f"seq/?key={self.name}&", f"seq?prefix={self.name}&"):
                separator = "" if path.endswith("&") else "?"
                response = curl(f"{node.url}{path}{separator}consistency=stale")
                self.assertEqual(200, response.status)
                self.assertRegex(response.headers["ticketd-applied-index"], r"\A[1-9][0-9]*\Z")
            self.assert_refused(400, "consistency", self.get(node, "?consistency=x"))

    def test_reads_append_nothing_to_the_log(self):
        self.post(self.leader)
        self.cluster.wait_equal()
        before = self.leader.status()["last_index"]
        with Connection(self.leader.http_endpoint) as connection:
            connection.send(request_bytes("GET", f"/seq/{self.name}") * 500)
            for _ in range(500):
                self.assertEqual(b"0", connection.response().body)
        self.assertEqual(before, self.leader.status()["last_index"])

    # --- Pipelines --------------------------------------------------------------------------------

    def test_pipelined_requests_for_one_sequence_are_executed_in_order(self):
        for node in self.both:
            name = f"{self.name}-{node.id}"
            with Connection(node.http_endpoint) as connection:
                connection.send(
                    request_bytes("POST", f"/seq/{name}") * 400 +
                    request_bytes("PUT", f"/seq/{name}", body=b"999") +
                    request_bytes("POST", f"/seq/{name}?count=2") * 300 +
                    request_bytes("POST", f"/seq/{name}", [f"Idempotency-Key: pipe-{node.id}"]) +
                    request_bytes("POST", f"/seq/{name}") * 298)
                answers = [connection.response() for _ in range(1000)]
            self.assertEqual({200}, {answer.status for answer in answers})
            bodies = [answer.text for answer in answers]
            if node is self.leader:
                self.assertEqual([str(i) for i in range(400)] + ["999"] +
                                 [f"{1000 + 2 * i}-{1001 + 2 * i}" for i in range(300)] +
                                 [str(i) for i in range(1600, 1899)], bodies)
            else:
                numbers = [int(n) for body in bodies for n in body.split("-")]
                self.assertEqual(1898, max(numbers))

    # --- Other ------------------------------------------------------------------------------------

    def test_the_command_line_client_supports_named_sequences(self):
        for node in self.both:
            name = f"{self.name}-{node.id}"
            self.assertEqual("0\n", self.ticketd(node, "next", name))
            self.assertEqual("1-3\n", self.ticketd(node, "next", name, "--count", "3",
                                                   "--idempotency_key", name))
            self.assertEqual("1-3\n", self.ticketd(node, "next", name, "--count", "3",
                                                   "--idempotency_key", name))
            self.assertEqual("3\n", self.ticketd(node, "get", name))
            self.assertEqual("-1\n", self.ticketd(node, "get", name + "?"))
            self.assertEqual(f"{name}\t3\n", self.ticketd(node, "list", "--prefix", name))

    def test_an_import_names_higher_sequences_and_a_dry_run_changes_nothing(self):
        path = self.cluster.directory / "numbers.csv"
        path.write_text("list-high,50\nlist-low,1\nlist-same,3\n", encoding="ascii")
        self.ticketd(self.follower, "import", path)
        before = self.ticketd(self.leader, "export")
        # These keys fill more than one lookup.
        long_keys = "".join(f"{n:0255};1\n" for n in range(300))
        path.write_text("name;last\nlist-high;7\nlist-low;9\nlist-new;0\nlist-same;3\n" + long_keys,
                        encoding="utf-16")
        self.assertEqual(["'list-high'  stays at 50, higher than 7", "'list-low'  1 -> 9",
                          "'list-new'  (new) -> 0", "'list-same'  stays at 3",
                          "dry run, nothing was changed",
                          "sequences that would be at the listed number: 303",
                          "sequences that are already higher: 1"],
                         self.ticketd(self.follower, "import", path,
                                      "--dry-run").splitlines()[300:])
        self.assertEqual(before, self.ticketd(self.leader, "export"))
        self.assertRegex(self.assert_exit(0, self.follower.ticketd("import", path)).err,
                         r"skipped the header.*\n'list-high'  stays at 50, higher than 7\n\Z")
        self.assertEqual("10\n", self.ticketd(self.leader, "next", "list-low"))
        path.write_bytes(b"")
        self.assert_exit(1, self.leader.ticketd("import", path), "the list is empty")

    def ticketd(self, node, *arguments):
        answer = node.ticketd(*arguments)
        self.assertEqual(0, answer.code, answer)
        return answer.out


class Options(ProcessTest):
    def test_the_redirect_option_applies_to_reads_and_writes(self):
        cluster = self.new_cluster(3, "--redirect", "307")
        leader, follower = cluster.leader(), cluster.followers()[0]
        for options in (["-X", "GET"], ["-X", "POST"], ["-X", "PUT", "-d", "7"]):
            response = curl(*options, f"{follower.url}seq/a")
            self.assertEqual((307, f"{leader.url}seq/a"),
                             (response.status, response.headers.get("location")))
        self.assertEqual("0", curl("-L", "-X", "POST", f"{follower.url}seq/a").text)

    def test_clients_can_delete_sequences_if_deleting_is_enabled(self):
        cluster = self.new_cluster(3, "--allow_delete")
        leader, follower = cluster.leader(), cluster.followers()[0]
        for node in (leader, follower):
            self.assertEqual(404, curl("-X", "DELETE", f"{node.url}seq/a").status)
            curl("-X", "POST", f"{node.url}seq/a?count=5")
            response = curl("-X", "DELETE", f"{node.url}seq/a")
            self.assertEqual((200, "4"), (response.status, response.text))
            self.assertEqual("-1", curl(f"{node.url}seq/a").text)

    def test_new_idempotency_keys_are_refused_if_the_table_is_full(self):
        cluster = self.new_cluster(1, "--idempotency_keys", "2", "--idempotency_age", "1h")
        url = f"{cluster[1].url}seq/a"
        for key, status in (("1", 200), ("2", 200), ("3", 503), ("1", 200)):
            response = curl("-X", "POST", "-H", f"Idempotency-Key: {key}", url)
            self.assertEqual(status, response.status, response)
        self.assertEqual("1", curl("-X", "POST", "-H", "Idempotency-Key: 2", url).text)
        self.assertEqual("1", curl(url).text)
        self.assertEqual("2", curl("-X", "POST", url).text)  # requests without a key still work

    def test_a_node_without_a_quorum_answers_only_stale_reads(self):
        cluster = self.new_cluster(3)
        leader, followers = cluster.leader(), cluster.followers()
        curl("-X", "POST", f"{leader.url}seq/a?count=5")
        cluster.wait_equal()
        for follower in followers:
            follower.pause()
        self.assertEqual(503, curl(f"{leader.url}seq/a").status)
        response = curl(f"{leader.url}seq/a?consistency=stale")
        self.assertEqual((200, "4"), (response.status, response.text))
        for follower in followers:
            follower.resume()
        cluster.leader()


if __name__ == "__main__":
    main()
