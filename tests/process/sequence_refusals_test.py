#!/usr/bin/python3
# ctest: sanitizers
"""A healthy cluster refuses takes if a sequence is behind its application, or if the table of
idempotency keys is full. The operators learn of both."""

import itertools
import json

from support import redis_client
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl


def post(node, target, *options):
    return curl("-L", "--post301", "-X", "POST", *options, node.url + target)


def numbers_in(replies):
    return ["behind" if "[sequence-behind]" in str(reply) else reply for reply in replies]


class Behind(ProcessTest):
    def assert_behind(self, response):
        self.assertEqual((409, "sequence-behind"),
                         (response.status, response.headers.get("ticketd-error")), response)

    def test_a_take_is_refused_at_every_node_until_the_sequence_is_moved(self):
        for node in self.new_cluster(2).running:
            name, key = f"rows{node.id}", ("-H", f"Idempotency-Key: {node.id}")
            self.assert_behind(post(node, "?highest=1"))
            self.assert_behind(post(node, f"seq/{name}?count=100&highest=0"))
            self.assert_behind(post(node, f"seq/{name}?highest=7", *key))
            self.assert_exit(1, node.ticketd("next", name, "--highest", 7), "right cluster")
            for body in (("-d", "highest=7"), ("-F", "highest=7"), ("--json", '{"highest":"7"}')):
                self.assertIn("add ?highest=", post(node, f"seq/{name}", *body).text)
            self.assertEqual("-1", curl(f"{node.url}seq/{name}").text)
            curl("-X", "PUT", "-d", "7", f"{node.url}seq/{name}")
            for highest in (7, 99):
                self.assertEqual("8", post(node, f"seq/{name}?highest={highest}", *key).text)
            self.assertEqual("8\n", node.ticketd("next", name, "--highest", 99,
                                                 "--idempotency-key", node.id).out)
            self.assertEqual("9\n", node.ticketd("next", name, "--highest", 8).out)
            self.assertEqual("10", post(node, f"seq/{name}?highest=").text)

    def test_only_a_highest_of_0_gets_the_advice_for_an_empty_table(self):
        def assert_advice(highest, refusal):
            self.assertIn("behind your application", str(refusal))
            self.assertEqual(highest == 0, "send an empty highest" in str(refusal), refusal)

        cluster = self.new_cluster(2, "--redis-forward", redis=True)
        values = (41872, 0, 0, 1, 1, 0, 2**64 - 1)
        takes = [("TICKET", "rows", "HIGHEST", highest) for highest in values]
        for node in cluster.running:
            for highest in set(values):
                for key in ((), ("-H", "Idempotency-Key: k")):
                    assert_advice(highest, post(node, f"seq/rows?highest={highest}", *key).text)
                assert_advice(highest, node.ticketd("next", "rows", "--highest", highest).err)
            with redis_client.Connection((node.host, node.redis_port)) as connection:
                commands = [*takes, ["MULTI"], *takes, ["EXEC"]]
                connection.send(b"".join(redis_client.request(*words) for words in commands))
                replies = [connection.reply() for _ in commands]
            for shared in (replies[:len(takes)], replies[-1]):
                for highest, reply in zip(values, shared, strict=True):
                    assert_advice(highest, reply)
        for highest in (0, 41872):
            post(cluster[1], f"seq/log{highest}?highest={highest}")
            line = wait_until(lambda name=f"'log{highest}'": next(
                (each for each in cluster[1].log.lines if name in each), None), "a line in the log")
            assert_advice(highest, line)
        self.assertEqual("0", post(cluster[1], "seq/rows?highest=").text)

    def test_each_take_of_a_pipeline_or_a_transaction_has_its_own_highest(self):
        def takes(name):
            return [("TICKET", name, "highest", each) for each in (0, 0, "", 0, 0, 3, 2)]
        expected = ["behind", "behind", 0, 1, 2, "behind", 3]
        for node in self.new_cluster(2, "--redis-forward", redis=True).running:
            commands = [*takes(f"a{node.id}"), ["MULTI"], *takes(f"b{node.id}"), ["EXEC"],
                        f"TICKET a{node.id} HIGHEST 3 COUNT 2 IDEMPOTENT {node.id}".split(),
                        *(f"TICKET a HIGHEST {rest}".split() for rest in ("", "-1", "1 HIGHEST 1"))]
            with redis_client.Connection((node.host, node.redis_port)) as connection:
                connection.send(b"".join(redis_client.request(*words) for words in commands))
                replies = [connection.reply() for _ in commands]
            self.assertEqual(expected, numbers_in(replies[:7]))
            self.assertEqual(expected, numbers_in(replies[-5]))
            self.assertEqual([4, 5], replies[-4])
            self.assertEqual(["ERR"] * 3, [str(reply).split()[0] for reply in replies[-3:]])

    def test_only_the_refused_sequences_of_a_shared_entry_are_reported(self):
        node = self.new_cluster(1, redis=True)[1]
        redis_client.transaction(node, "TICKET a", "TICKET a", "TICKET b HIGHEST 5",
                                 "TICKET a HIGHEST 1", "TICKET c", "TICKET d HIGHEST 5")
        self.assertEqual(["b", "d"], node.status()["sequences_behind"])

    def test_each_member_reports_the_sequence_and_stays_healthy(self):
        cluster = self.new_cluster(2, "--log-format", "json")
        for path in ("", "seq/%3Cb%3E%1B") * 2:
            self.assert_behind(post(cluster[2], path + "?highest=7"))
        cluster.wait_equal()
        for node in cluster.running:
            self.assertEqual(["", "<b>\x1b"], node.status()["sequences_behind"])
            self.assertIn(r"'<b>\x1b' had not reached", node.ticketd("status").out)
            self.assertRegex(curl("-H", "Accept: text/html", node.url + "status").text,
                             r"&lt;b&gt;\\x1b\S* had not reached")
            metrics = curl(node.url + "metrics").text
            self.assertIn("\nticketd_sequences_behind 2\n", metrics)
            self.assertIn("\nticketd_sequences_behind_refusals_total 4\n", metrics)
        wait_until(lambda: cluster[1].ticketd("status", "--check").code == 0, "health")
        for node in cluster.running:
            self.assertEqual(0, node.stop())
            events = [json.loads(line) for line in node.log.lines if '"sequence_behind"' in line]
            self.assertEqual(["", r"<b>\x1b"], [event["sequence"] for event in events])
            self.assertTrue(events[1]["msg"].isprintable(), events)


class FullTable(ProcessTest):
    def test_every_node_warns_of_a_full_table_but_the_check_succeeds(self):
        cluster = self.new_cluster(2, "--idempotency-keys", "2")
        for key in "ab":
            self.assertFalse(cluster[1].status()["keys_full"])
            self.assertEqual(200, post(cluster[1], "seq/a", "-H", f"Idempotency-Key: {key}").status)
        for node in cluster.running:
            self.assertTrue(node.status()["keys_full"])
            for text in (node.ticketd("status").out, node.ticketd("status", "--check").out,
                         curl("-H", "Accept: text/html", node.url + "status").text):
                self.assertIn("idempotency keys is full", text)
        wait_until(lambda: cluster[1].ticketd("status", "--check").code == 0, "health")

    def test_the_warning_ends_without_a_request_when_a_key_has_expired(self):
        node = self.new_cluster(1, "--idempotency-keys", "1", "--idempotency-age", "1")[1]
        keys = itertools.count()

        def fill():
            post(node, "seq/a", "-H", f"Idempotency-Key: {next(keys)}")
            return json.loads(curl(node.url + "status").text)["keys_full"]
        for _ in range(2):
            wait_until(fill, "the warning")
            wait_until(lambda: not node.status()["keys_full"], "the end of the warning")


if __name__ == "__main__":
    main()
