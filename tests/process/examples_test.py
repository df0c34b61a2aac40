#!/usr/bin/python3
"""The clients in examples/ repeat a take at the next node until one decides, and report errors."""

import json
import os
import re
import shutil
import ssl
import subprocess
import sys
import tempfile
import threading
import unittest
from urllib.parse import quote

from support import isolation
from support.certificates import Certificate
from support.harness import ProcessTest, absent, main, wait_until
from support.http_client import curl
from support.node import ROOT, Answer
from support.scripted_server import SILENCE, ScriptedServer, response

EXAMPLES = ROOT / "examples"


def require(program, packages):
    if not shutil.which(program):
        raise unittest.SkipTest(absent(packages))


def build_directory():
    directory = tempfile.mkdtemp(prefix="ticketd-test-")
    unittest.addModuleCleanup(shutil.rmtree, directory)
    return directory


def number(request):
    """Returns a successful response, in the form that the client has asked for."""
    wants_json = request.headers["Accept"] == "application/json"
    return response(200, '{"number":"41","text":"INV-00041"}' if wants_json else "INV-00041")


class Python(ProcessTest):
    command = (sys.executable, EXAMPLES / "take.py")
    # How the language describes a refused connection and an untrusted certificate.
    refused, untrusted = "refused", "certificate"

    def take(self, servers, *arguments, seconds=60, scheme="http"):
        """Runs the client with these addresses as its nodes."""
        settings = {"NODES": ",".join(f"{scheme}://{each}" for each in servers),
                    "RETRY_SECONDS": str(seconds), "LC_ALL": "C.UTF-8"}
        done = subprocess.run([*self.command, *(arguments or ("invoices", "order-1"))],
                              env={**os.environ, **settings}, capture_output=True, text=True,
                              timeout=90, check=False)
        return Answer(done.returncode, done.stdout, done.stderr)

    def register(self, node, series, period=None):
        """Returns the reference and the text of each number."""
        query = f"?period={quote(period, safe='')}" if period else ""
        page = curl("-H", "Accept: application/json",
                    f"{node.url}series/{quote(series, safe='')}/numbers{query}")
        return [(each["reference"], each["text"]) for each in json.loads(page.body)["numbers"]]

    def test_a_dead_leader_and_a_lost_response_cost_no_number(self):
        cluster = self.new_cluster(3)
        dead = cluster.leader()
        first, second = cluster.followers()
        self.assert_exit(0, dead.ticketd("series", "create", "invoices"))
        lost = threading.Event()

        def lose_response(request):
            """Passes the request on to a node, and hangs up after that has issued the number."""
            url = f"http://{first.http}{request.target}"
            wait_until(lambda: curl("-X", "PUT", url).status == 200, "a number")
            lost.set()
            return ""
        dead.kill()
        cluster.leader()
        lossy = ScriptedServer(self, [lose_response])
        answer = self.assert_exit(0, self.take([dead.http, lossy.address, second.http]))
        self.assertEqual("1\n", answer.out)
        self.assertTrue(lost.wait(20))
        self.assertEqual([("order-1", "1")], self.register(second, "invoices"))

    def test_any_text_reaches_the_node_unchanged_and_dots_take_no_number(self):
        node = self.new_cluster(1)[1]
        series, reference, period = "a/b #1", "x/../void?y=%2F#+ Büro 東京", "26&a=+#/"
        self.assert_exit(0, node.ticketd("series", "create", series, "--format",
                                         "{period}:{number}"))
        self.assert_exit(1, self.take([node.http], series, "..", period), r"\b40\d ")
        answer = self.assert_exit(0, self.take([node.http], series, reference, period))
        self.assertEqual(f"{period}:1\n", answer.out)
        self.assertEqual([(reference, f"{period}:1")], self.register(node, series, period))

    def test_errors_of_a_proxy_and_broken_responses_are_retried(self):
        script = [response(502), response(503), response(504), "", "nonsense\r\n\r\n",
                  lambda request: number(request)[:30], lambda request: number(request)[:-4],
                  lambda request: re.sub(r"Content-Length.*\n", "", number(request))[:-4],
                  response(503, "busy")[:-1], SILENCE, number]
        server = ScriptedServer(self, script)
        self.assertEqual("INV-00041\n", self.assert_exit(0, self.take([server.address])).out)
        self.assertEqual(["/series/invoices/refs/order-1"] * len(script),
                         [request.target for request in server.requests])

    def test_a_refusal_is_reported_without_a_retry(self):
        for status in (410, 507):
            server = ScriptedServer(self, [response(status, "the reason")])
            self.assert_exit(1, self.take([server.address]), f"{status} the reason")
            self.assertEqual(1, len(server.requests))

    def test_nothing_is_sent_without_a_reference(self):
        server = ScriptedServer(self, [number])
        self.assertNotEqual(0, self.take([server.address], "invoices").code)
        self.assertEqual([], server.requests)

    def test_the_final_error_names_the_node_and_the_cause(self):
        certificate = Certificate(self.new_cluster().directory, "stranger")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate.file, certificate.key)
        for scheme, address, cause in (
                ("http", ScriptedServer(self, [response(503, "paused")]).address, "503 paused"),
                ("http", f"127.0.0.1:{isolation.free_port()}", self.refused),
                ("https", ScriptedServer(self, [number], tls).address, self.untrusted)):
            self.assert_exit(1, self.take([address], seconds=0, scheme=scheme),
                             f"{scheme}://{address}: .*{cause}")


class JavaScript(Python):
    command = ("node", EXAMPLES / "take.mjs")
    refused = "ECONNREFUSED"

    @classmethod
    def setUpClass(cls):
        require("node", "nodejs")


class Php(Python):
    command = ("php", EXAMPLES / "take.php")
    refused = "Failed to connect"

    @classmethod
    def setUpClass(cls):
        require("php", "php-cli and php-curl")


class Go(Python):
    @classmethod
    def setUpClass(cls):
        require("go", "golang-go")
        built = build_directory()
        subprocess.run(["go", "build", "-o", f"{built}/take", EXAMPLES / "take.go"], check=True,
                       env={**os.environ, "GOCACHE": f"{built}/cache", "GOPATH": f"{built}/go"})
        cls.command = (f"{built}/take",)


class Java(Python):
    refused, untrusted = "ConnectException", "SSLHandshakeException"

    @classmethod
    def setUpClass(cls):
        require("javac", "default-jdk-headless")
        built = build_directory()
        subprocess.run(["javac", "-d", built, EXAMPLES / "Take.java"], check=True)
        cls.command = ("java", "-XX:TieredStopAtLevel=1", "-cp", built, "Take")


if __name__ == "__main__":
    main()
