#!/usr/bin/python3
"""Locks read their parameters in every form. Locks and sequences name those that they ignore."""

import json
from urllib.parse import urlencode

from support.harness import ProcessTest, main
from support.http_client import Connection

JSON = "Content-Type: application/json"


class Parameters(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster(1, "--log-format", "json", "--web-pages", "http://app")[1]
        self.connection = self.enterContext(Connection(self.node.http_endpoint))

    def ask(self, line, body="", headers=()):
        return self.connection.request(*line.split(), headers, body.encode())

    def test_each_request_to_a_lock_takes_a_form_or_json(self):
        for form in ((urlencode,), (json.dumps,), (json.dumps, JSON)):
            def ask(line, form=form, **fields):
                response = self.ask(line, form[0](fields), ["Accept: application/json", *form[1:]])
                self.assertEqual(200, response.status, response)
                self.assertNotIn("ticketd-ignored", response.headers)
                return json.loads(response.text)
            lock = ask("POST /lock/a", owner="ann", ttl_ms=700_000, text="?a&ttl_ms=1")
            self.assertEqual((700_000, "?a&ttl_ms=1"), (lock["expires_in_ms"], lock["text"]))
            lock = ask("PUT /lock/a?owner=ann", number=lock["number"], ttl_ms="800000")
            self.assertEqual(800_000, lock["expires_in_ms"])
            self.assertEqual([1, 0], [len(ask("GET /lock", prefix=each)["locks"]) for each in "ab"])
            self.assertFalse(ask("DELETE /lock/a", owner="ann", number=int(lock["number"]))["held"])
        for body in ('{"ttl_ms":1.5}', '{"ttl_ms":0}', '{"owner":"b"}', '{"text":[]}', '{"a"'):
            self.assertEqual(400, self.ask("POST /lock/a?owner=a", body, [JSON]).status, body)

    def test_a_response_names_the_ignored_parameters(self):
        for status, names, line, body in (
                (200, "ttl", "POST /lock/a", "owner=a&ttl=600&ttl=1"),
                (200, "x", "POST /lock/a", '{"x":[{"owner":"b"},[]],"owner":"a","text":null}'),
                (409, "wait", "POST /lock/a?owner=b&wait=5", ""),
                (400, "Owner", "POST /lock/a?Owner=b", ""),
                # Release 1.1.0 accepts these five.
                (200, "owner, ttl_ms", "POST /lock/a?owner=a", '{"owner":"b","ttl_ms":"1m"}'),
                (200, "%7B%22text%22", "POST /lock/a?owner=a", '{"text":"secret'),
                (200, "%7Bx", "POST /lock/a", "{x&owner=a"),
                (200, "wait_ms", "GET /lock/a", "wait_ms=5"),
                (200, "limit", "GET /lock", "limit=0"),
                (200, "n", "POST /?n=5", ""),
                (200, None, "POST /seq/a?%63ount=2&highest=", "my=data"),
                (200, "count, highest", "POST /seq/a", "count=2&highest=99"),
                (200, "highest", "POST /seq/a", '{"bid":1,"highest":99}'),
                (409, "highest", "PUT /seq/a?highest=1", "0"),
                (200, "keys", "POST /seq/", "key=a&keys=b"),
                (200, "%0D%0Ax, " + "n" * 32, "GET /seq/a?%0D%0Ax:y&" + "n" * 999, ""),
                (200, ", ".join("abcdefgh"), "GET /seq?" + "&".join("abcdefghij"), "")):
            response = self.ask(line, body, ["Origin: http://app"])
            ignored = response.headers.get("ticketd-ignored")
            self.assertEqual((status, names), (response.status, ignored), line + body)
            self.assertIn("Ticketd-Ignored", response.headers["access-control-expose-headers"])

    def test_the_log_names_ignored_parameters_once_for_each_route(self):
        for line in ("POST /seq/a?%1B=secret", "POST /lock/a?owner=a&token=secret") * 3:
            self.ask(line)
        self.connection.close()
        self.assertEqual(0, self.node.stop())
        events = [json.loads(line) for line in self.node.log.lines if "ignored_parameters" in line]
        self.assertEqual([("POST /seq/{key}", "%1B"), ("POST /lock/{key}", "token")],
                         [(event["route"], event["names"]) for event in events])
        self.assertNotIn("secret", str(events))


if __name__ == "__main__":
    main()
