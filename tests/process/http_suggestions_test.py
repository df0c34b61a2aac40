#!/usr/bin/python3
"""What an HTTP response suggests works exactly as it is printed.

Each test provokes a response that names a request, a parameter, a header or a command. It copies
that text into the next request, which must succeed, also for names that need encoding or quotes.

To cover another response, add a test that gets the text with suggestion() and uses it in
assert_done()."""

import json
import re
import subprocess
import urllib.parse

from support.harness import TICKETD, Cluster, ProcessTest, close_cleanly, main, wait_until
from support.http_client import Connection, curl
from support.users import Users

# These names need percent-encoding in a URL, or quotes in a shell.
NAMES = sorted(["\u00e4 &+%2F#", "a'b\"$(c)", "a/b?c=d", "back\\slash", "-x", "tab\t", "z;*"])


def encoded(name):
    return urllib.parse.quote(name, safe="")


class Suggestions(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(2)
        cls.node = cls.cluster.followers()[0]

    def ask(self, line, body="", headers=(), node=None):
        """Sends the target unchanged, whereas curl would repair it."""
        with Connection((node or self.node).http_endpoint) as connection:
            return connection.request(*line.split(" "), headers, body.encode())

    def suggestion(self, pattern, *request, **keywords):
        """Sends a request, and returns the first group of `pattern` in the response."""
        text = self.ask(*request, **keywords).text
        self.assertRegex(text, pattern, request)
        return re.search(pattern, text)[1]

    def assert_done(self, *request, **keywords):
        response = self.ask(*request, **keywords)
        self.assertEqual(200, response.status, (request, response.text))
        return response.text

    def shell(self, command):
        done = subprocess.run(["bash", "-O", "failglob", "-c", command], capture_output=True,
                              text=True, check=False, timeout=60, cwd=self.cluster.directory)
        self.assertEqual(0, done.returncode, (command, done.stderr))
        return done.stdout

    def test_the_commands_at_the_root_take_a_ticket_at_a_follower(self):
        commands = re.findall(r"^  (curl .*)", curl(self.node.url).text, re.MULTILINE)
        self.assertEqual(2, len(commands))
        for command in commands:
            self.assertRegex(self.shell(command), r"\A\d+\Z")

    def test_the_commands_at_the_root_quote_the_host_for_the_shell(self):
        for host in ("[::1]:8000", "a$b;c'd"):
            text = curl("-H", f"Host: {host}", self.node.url).text
            for arguments in re.findall(r"^  curl (.*)", text, re.MULTILINE):
                self.assertEqual(f"http://{host}/", self.shell(f"echo {arguments}").split()[-1])

    def test_a_404_or_405_names_requests_that_exist(self):
        self.assert_done("PUT /series/NAME")
        for line in ("GET /nothing", "GET /nothing/", "PUT /series/NAME/refs/", "PUT /series/"):
            requests = re.findall(r"(?:POST|PUT) /[\w/]*", self.ask(line).text)
            self.assertTrue(requests, line)
            for request in requests:
                self.assert_done(request, node=self.cluster.leader())
        self.assert_done("GET " + self.suggestion(r"(\S+) describes all", "GET /nothing"))
        for line in ("POST /seq/a/", "GET /status/", "PUT /series/NAME/refs/a/"):
            self.suggestion("(slash: remove it)", line)
            self.assert_done(line.removesuffix("/"))
        for line in ("POST /seq/a/b", "POST /lock/a/b?owner=a", "PUT /series/NAME/refs/a/b"):
            slash = self.suggestion("encode it as (%2F)", line)
            self.assert_done(line.replace("a/b", f"a{slash}b"))
        for method in self.suggestion(r"Allowed: (.*)\.", "POST /series").split(", "):
            self.assert_done(f"{method} /series")

    def test_the_last_line_of_each_page_leads_to_the_next_page(self):
        self.assert_done("PUT /series/periods", "format={period}-{number}")
        for name in NAMES:
            self.assert_done(f"POST /lock/page{encoded(name)}?owner=a&ttl_ms=600000")
            self.assert_done(f"PUT /series/page{encoded(name)}")
            period = encoded("".join(name.split()))
            self.assert_done(f"PUT /series/periods/refs/{period}?period={period}")
        # One more entry, so that every name is followed by a suggestion.
        self.assert_done("POST /lock/page%C3%BC?owner=a&ttl_ms=600000")
        self.assert_done("PUT /series/page%C3%BC")
        self.assert_done("PUT /series/periods/refs/last?period=%C3%BC")
        for first in ("GET /lock?prefix=page&limit=1", "GET /series?prefix=page&limit=1",
                      "GET /series/periods?limit=1"):
            line = first
            for _ in NAMES:
                after, *rest = self.suggestion(r"To see more, add (.*)", line).split()
                line = f"{first if 'remove' in rest else line}&{after}"
            self.assertRegex(self.assert_done(line), "\u00fc.*\n\\Z")

    def test_a_count_in_the_body_moves_to_the_query(self):
        for line in ("POST /seq/a", "POST /seq/a?highest="):
            addition = self.suggestion(r"add (\S+)VALUE to the URL", line, "count=3")
            self.assertRegex(self.assert_done(f"{line}{addition}3"), r"\A\d+-\d+\Z")

    def test_a_misspelled_parameter_is_named_as_the_route_takes_it(self):
        name = self.suggestion(r"write (\S+) exactly so", "POST /lock/spelled?owner=a&ttlMs=5")
        self.assert_done(f"POST /lock/spelled?owner=a&{name}=5")

    def test_a_missing_parameter_is_named_as_the_route_takes_it(self):
        self.assert_done("PUT /series/missing", "format={period}-{number}")
        number = self.assert_done("POST /lock/held?owner=a")
        for line, value in (("POST /lock/free?", "a"), ("PUT /lock/held?owner=a", number),
                            ("GET /lock/held?wait_ms=1", "0"),
                            ("DELETE /lock/held?owner=a", number),
                            ("PUT /series/missing/periods/2025?", "7"),
                            ("PUT /series/missing/refs/a/void?", "canceled")):
            name = self.suggestion(r"(?:add|requires) (\w+)=[A-Z]", line)
            self.assert_done(f"{line}&{name}={value}")
        line = "PUT /series/missing/refs/b"
        self.assert_done(f"{line}?period=" + self.suggestion(r"a period, such as (\d+)", line))

    def test_a_415_names_the_content_type_that_the_route_takes(self):
        for line, body in (("POST /seq/", "key=a"), ("POST /lock/form", "owner=a"),
                           ("PUT /series/form", "start=5")):
            media = self.suggestion(r"Content-Type (\S+)\.", line, body,
                                    ["Content-Type: text/plain"])
            self.assert_done(line, body, [f"Content-Type: {media}"])

    def test_a_malformed_target_is_repaired_as_the_response_says(self):
        self.assert_done("POST " + self.suggestion(r"as in (\S+)", "POST /seq/M\u00fcnchen"))
        self.assert_done("POST /seq/a" + self.suggestion(r"write # as (\S+)", "POST /seq/a#"))

    def test_the_command_for_an_unknown_series_declares_that_series(self):
        for name in NAMES:
            line = f"PUT /series/{encoded(name)}/refs/a"
            arguments = self.suggestion("`ticketd series create (.*)`", line)
            self.shell(f"{TICKETD} series create --peer {self.node.peer} {arguments}")
            self.assert_done(line)

    def test_a_401_or_403_says_how_to_get_an_answer(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", ann="read:a%20%C3%A4* lock:a%20%C3%A4*")
        node = cluster.add(1, "--access", users.file).start()
        for line in ("GET /seq", "GET /series", "GET /lock"):
            header = self.suggestion('send it as "(.*)"', line, node=node)
            headers = [header.replace("TOKEN", users.secrets["ann"])]
            prefix = self.suggestion(r"add (prefix=\S+)", line, headers=headers, node=node)
            self.assert_done(f"{line}?{prefix}", headers=headers, node=node)
            self.assertEqual(prefix, self.suggestion(r"use (\S+) instead", f"{line}?prefix=a",
                                                     headers=headers, node=node))

    def test_a_403_without_an_access_file_names_the_command_for_a_series(self):
        cluster = self.new_cluster()
        node = cluster.add(1)
        node.rejoin("--cluster", node.peer, "--found", "yes")
        wait_until(lambda: self.ask("PUT /series/a", node=node).status == 200, "a new series")
        action = self.suggestion(r"`ticketd series (\w+)`", "PUT /series/a/periods/1?last=5",
                                 node=node)
        self.assert_exit(0, node.ticketd("series", action, "a", 5))
        for line, action in (("PUT /series/a/format", "reformat"), ("PUT /series/a/close", "close"),
                             ("PUT /series/a/pause", "pause"),
                             ("DELETE /series/a/pause", "resume")):
            self.assertIn(f"`{action}`", self.ask(line, node=node).text)

    def test_the_commands_and_examples_of_the_openapi_document_work(self):
        text = self.assert_done("GET /openapi.json")
        arguments = re.search(r"The output of `ticketd (.*?)`", text)[1]
        self.assertEqual(set(json.loads(self.node.ticketd(*arguments.split()).out)),
                         set(json.loads(self.assert_done("GET /status"))))
        paths = json.loads(text)["paths"]
        content = paths["/seq/{key}"]["put"]["requestBody"]["content"]
        self.assert_done("PUT /seq/example", content["text/plain"]["example"])
        content = paths["/series/{name}"]["put"]["requestBody"]["content"]
        example = content["application/json"]["schema"]["properties"]["format"]["example"]
        self.assert_done("PUT /series/example", json.dumps({"format": example}))


if __name__ == "__main__":
    main()
