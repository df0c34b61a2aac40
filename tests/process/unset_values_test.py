#!/usr/bin/python3
# ctest: sanitizers
"""A script's variable is unset, so its request has a null or an empty value. If the request cannot
be undone, it must be refused, and never do more than was meant."""

import json
import re

from support import redis_client
from support.harness import ProcessTest, main
from support.http_client import Connection

# Each value in brackets is unset in turn.
HTTP = (
    "PUT /series/[yearly]/close until=[2025-01-31]",
    "PUT /series/[yearly]/refs/[a]/void reason=[canceled]",
    "PUT /series/[yearly]/numbers/[2025-1]/void reason=[canceled]",
    "PUT /series/[yearly]/periods/[2026] last=[7]",
    "PUT /series/[yearly]/format format=[R{year}-{number}]",
    "PUT /series/[yearly]/periods/[2025]/close last=[1]",
    "PUT /series/[plain]/close last=[1]",
    "DELETE /series/[unused]",
    "DELETE /seq/[orders]",
)
REDIS = (
    "SERIES.CLOSE [yearly] UNTIL [2025-01-31]",
    "SERIES.VOID [yearly] [a] REASON [canceled]",
    "SERIES.REFORMAT [yearly] FORMAT [R{year}-{number}] MAX [99]",
    "SERIES.CLOSE [yearly] PERIOD [2025] LAST [1]",
    "SERIES.CLOSE [plain] LAST [1]",
)
COMMANDS = (
    "series close [yearly] --until [2025-01-31] --yes",
    "series close yearly --until=[2025-01-31] --yes",
    "series void [yearly] [a] --reason [canceled]",
    "series void yearly --number [2025-1] --reason canceled",
    "series continue [yearly] [7] --period [2026]",
    "series continue yearly 8 --period 2026 --instead-of [7]",
    "series close yearly --period [2025] --last [1] --yes",
    "series close plain --last [1] --yes",
    "series resume [yearly] --yes",
    "series delete [unused]",
    "next [orders]",
)
VALUE = re.compile(r"\[(.*?)\]")


def words_of(line):
    return VALUE.sub(r"\1", line).split(" ")


class UnsetValues(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster(1, "--allow-delete", redis=True)[1]
        for command in ("series create yearly --format {year}-{number}", "series create plain",
                        "series create unused", "series take yearly a --date 2025-03-01",
                        "series take plain a", "next orders", "next"):
            self.assert_exit(0, self.node.ticketd(*command.split()))

    def check(self, lines, is_done):
        for line in lines:
            digest = self.node.status()["digest"]
            for value in VALUE.finditer(line):
                words = words_of(line[:value.start()] + line[value.end():])
                self.assertFalse(is_done(*words), words)
            self.assertEqual(digest, self.node.status()["digest"], line)
            self.assertTrue(is_done(*words_of(line)), line)

    def request(self, method, target, fields=None):
        with Connection(self.node.http_endpoint) as connection:
            body = b"" if fields is None else json.dumps(fields).encode()
            return connection.request(method, target, body=body)

    def test_an_empty_value_in_a_url_is_refused(self):
        self.check(HTTP, lambda method, *url: self.request(method, "?".join(url)).status < 300)

    def test_a_null_in_json_is_refused(self):
        def is_done(method, path, parameter=""):
            name, _, value = parameter.partition("=")
            return self.request(method, path, {name: value or None} if name else None).status < 300
        self.check(HTTP, is_done)

    def test_an_empty_argument_of_a_redis_command_is_refused(self):
        with redis_client.Connection((self.node.host, self.node.redis_port)) as connection:
            self.check(REDIS, lambda *words:
                       not isinstance(connection.ask(*words), redis_client.ReplyError))

    def test_an_empty_argument_of_a_command_is_refused(self):
        self.check(COMMANDS, lambda *words: self.node.ticketd(*words).code == 0)

    def test_a_missing_word_does_not_turn_a_dry_run_into_an_import(self):
        file = self.node.directory.with_suffix(".csv")
        file.write_text("reference,number,state\nold,1,issued\n", "utf-8")
        for option in ("--void", "--draft"):
            answer = self.node.ticketd("series", "import", "unused", file, option, "--dry-run")
            self.assert_exit(2, answer, f"{option} needs a word")

    def test_only_a_request_without_fields_closes_all_periods(self):
        for fields in ({"until": None}, {"last": None}, {"until": None, "last": None}):
            response = self.request("PUT", "/series/yearly/close", fields)
            self.assertEqual(400, response.status, response)
            self.assertIn("is null", response.text)
        # Generated clients send null for the field that they do not use.
        for path, fields in (("yearly", {"until": "2025-01-31", "last": None}),
                             ("yearly/periods/2025", {"until": None, "last": 1}),
                             ("plain", {"until": None, "last": 1}), ("yearly", {})):
            self.assertEqual(200, self.request("PUT", f"/series/{path}/close", fields).status, path)


if __name__ == "__main__":
    main()
