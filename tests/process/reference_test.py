#!/usr/bin/python3
"""Compares the entries of docs/invoices/http.md and docs/errors.md with the OpenAPI document and
with the cases of refusals_test.py. Other tests compare those two with real nodes. Also checks the
plain replies of the routes that have no example on their page."""

import json
import os
import re
import shlex
import unittest
from typing import Any

from openapi_test import resolved
from refusals_test import CASES, MANUAL, RefusalTest
from support import markdown, reference
from support.harness import ProcessTest, main
from support.http_client import curl
from support.node import ROOT, TICKETD
from support.transcripts import Shell, Step

REQUESTS = reference.requests()
OPENAPI = json.loads((ROOT / "http/openapi.json").read_bytes())
PAGE = (ROOT / "docs/errors.md").read_text("utf-8")
OF_SERIES = {name for name in MANUAL
             if PAGE.index(f"### {name}\n") < PAGE.index("## Refusals of any request")}


def operation_of(route: str) -> dict[str, Any]:
    method, path = route.split()
    return OPENAPI["paths"][path][method.lower()]


def cases_of(route):
    return [case for cases in CASES.values() for case in cases
            if reference.has_route(case.http, route)]


class Entries(unittest.TestCase):
    def test_each_request_has_exactly_its_parameters(self):
        for route, entry in REQUESTS.items():
            operation = operation_of(route)
            parameters = [resolved(OPENAPI, each) for each in operation["parameters"]]
            names = [each["name"] for each in parameters if each["in"] == "query"]
            if body := operation.get("requestBody"):
                schema = resolved(OPENAPI, body["content"]["application/json"]["schema"])
                names += schema["properties"]
            self.assertCountEqual(names, entry.parameters, route)

    def test_each_change_says_whether_it_is_safe_to_repeat_and_names_its_redis_command(self):
        for route, entry in REQUESTS.items():
            if not route.startswith("GET"):
                facts = {(case.values["retry"], (case.redis or "none").split()[0])
                         for case in cases_of(route) if case.name == "outcome-unknown"}
                self.assertEqual({(entry.is_repeatable, entry.redis)}, facts, route)
                warns = "Not safe to repeat" in operation_of(route)["description"]
                self.assertEqual(entry.is_repeatable, not warns, route)

    def test_each_request_names_the_refusals_that_it_is_known_to_get(self):
        for route, entry in REQUESTS.items():
            known = {case.name for case in cases_of(route)} & OF_SERIES - {"conflict"}
            listed = operation_of(route)["description"].partition("Refusals:")[2]
            named = set(markdown.names(listed))
            self.assertLessEqual(known, named, route)
            self.assertLessEqual(named, OF_SERIES, route)
            if entry.refusals is not None:
                self.assertEqual(named, set(entry.refusals), route)

    def test_each_refusal_says_whether_a_number_was_taken(self):
        for name, entry in MANUAL.items():
            is_unknown = entry.status == 504
            self.assertEqual((is_unknown, not is_unknown),
                             (entry.text.startswith("**A number may have been taken.**"),
                              "\n[Not done](#was-a-number-taken): HTTP" in entry.text), name)

    def test_each_refusal_of_series_has_a_transcript_or_quotes_its_message(self):
        self.assertEqual({"conflict"}, {name for name in OF_SERIES if not MANUAL[name].words
                                        and "\n\n```console" not in MANUAL[name].text})


class PlainReplies(ProcessTest):
    def test_each_route_without_an_example_replies_in_plain_text(self) -> None:
        counts = "last A2026-2, 1 issued, 1 void"
        definition = "a: format A{year}-{number}, start 1, no max, restart yearly"
        takes = [{"reference": each, "date": "2026-03-31"} for each in "xy"]
        steps = [
            ("PUT /series/a", "format=A{year}-{number}", definition),
            ("POST /series/a/takes", json.dumps({"takes": takes}),
             '{"numbers":["A2026-1","A2026-2"]}'),
            ("GET /series/a/numbers/A2026-1", "", "A2026-1\tissued\tTIME\tx"),
            ("PUT /series/a/numbers/A2026-2/void", "reason=why", "A2026-2 of 'y' is void: why"),
            ("GET /series/a/numbers?period=2026&limit=1", "",
             "\ufeffnumber,text,period,state,reference,time,user,reason,void_time,void_user,date,"
             "fingerprint\r\n1,A2026-1,2026,issued,x,TIME,,,,,2026-03-31,"),
            ("GET /series/a", "", f"{definition}\nperiod 2026: {counts}"),
            ("GET /series", "", f"a: {counts}"),
            ("PUT /series/a/periods/2025", "last=47", "a: last A2025-47, 1 issued, 1 void"),
            ("PUT /series/a/format", "format=B{year}-{number}", definition.replace("A", "B")),
            ("PUT /series/a/periods/2026/close", "last=2", "a 2026 is closed: 1 issued, 1 void"),
            ("PUT /series/a/close", "until=2025-12-31", f"a: {counts}, closed until 2025-12-31"),
            ("PUT /series/a/pause", "", f"a: {counts}, paused, closed until 2025-12-31"),
            ("DELETE /series/a/pause", "", f"a: {counts}, closed until 2025-12-31"),
            ("PUT /series/b", "", "b: format {number}, start 1, no max"),
            ("DELETE /series/b", "", "deleted")]
        node = self.new_cluster(1)[1]
        for request, body, reply in steps:
            method, target = request.split()
            response = curl("-X", method, *(["-d", body] if body else []), node.url + target[1:])
            text = re.sub(r"[\d-]+T[\d:]+Z", "TIME", response.text).rstrip()
            self.assertEqual((200, reply), (response.status, text), request)
        for route, entry in REQUESTS.items():
            if entry.refusals is None:
                self.assertTrue(any(reference.has_route(step[0], route) for step in steps), route)


class CommandLine(RefusalTest):
    def test_a_refused_command_names_the_heading_only_on_a_terminal(self):
        node = self.prepared(self.add().start())
        file = self.cluster.directory / "references"
        file.write_text("reference\nx\n")
        terminal = Shell(self.cluster.directory)
        self.addCleanup(terminal.close)
        for name, *words in (("no-series", "list", "x"), ("no-reference", "get", "a", "x"),
                             ("no-number", "get", "a", "--number", "x"), ("void", "get", "a", "v"),
                             ("number-as-reference", "void", "a", "A2025-1", "--reason", "why"),
                             ("series-in-use", "delete", "a"),
                             ("paused", "take", "paused", "--file", file)):
            self.assertIn(name, MANUAL)
            in_script = self.assert_exit(1, node.ticketd("series", *words), "ticketd: .*\n$")
            command = shlex.join(map(str, [os.path.abspath(TICKETD), "series", *words,
                                           "--peer", node.peer]))
            self.assertEqual([*in_script.err.splitlines(), f"See docs/errors.md#{name}"],
                             terminal.type(Step(command)))


if __name__ == "__main__":
    main()
