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
from support.certificates import Authority, Certificate
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl
from support.node import ROOT, Answer
from support.packages import require
from support.scripted_server import SILENCE, ScriptedServer, response
from support.users import Users

EXAMPLES = ROOT / "examples"
REFERENCE = "0b9f3a52-6c1e-4d78-9a40-e5d2c7b8f613"


def build_directory():
    directory = tempfile.mkdtemp(prefix="ticketd-test-")
    unittest.addModuleCleanup(shutil.rmtree, directory)
    return directory


def document(text, reference):
    return response(200, json.dumps({"text": text, "reference": reference}))


NUMBER = document("INV-00041", REFERENCE)


class Python(ProcessTest):
    command = (sys.executable, EXAMPLES / "take.py")
    # How the language describes a refused connection and an untrusted certificate.
    refused, untrusted = "refused", "certificate"

    def take(self, servers, *arguments, seconds=60, scheme="http", **variables):
        """Runs the client with these addresses as its nodes."""
        settings = {"NODES": ",".join(f"{scheme}://{each}" for each in servers),
                    "RETRY_SECONDS": str(seconds), "LC_ALL": "C.UTF-8",
                    "TICKETD_TOKEN": "", "TICKETD_TLS_CA": "", **variables}
        done = subprocess.run([*self.command, *(arguments or ("invoices", REFERENCE))],
                              env={**os.environ, **settings}, capture_output=True, text=True,
                              timeout=90, check=False)
        return Answer(done.returncode, done.stdout, done.stderr)

    def register(self, node, series, period=""):
        """Returns the reference and the text of each number."""
        query = f"?period={period}" if period else ""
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
        self.assertEqual([(REFERENCE, "1")], self.register(second, "invoices"))

    def test_any_text_reaches_the_node_unchanged_and_dots_take_no_number(self):
        node = self.new_cluster(1)[1]
        series, prefix, date = "a/b #1", '&a= +#/"\\', "2026-03-31"
        reference = 'x/../void?y=%2F#+ Büro 東京\t\x01\\u0041$1 "text":"7"'
        self.assert_exit(0, node.ticketd("series", "create", series, "--format",
                                         prefix + "{year}:{number}"))
        self.assert_exit(1, self.take([node.http], series, "..", date), r"\b40\d ")
        self.assert_exit(1, self.take([node.http], series, reference, date + "#"), r"\b400 ")
        answer = self.assert_exit(0, self.take([node.http], series, reference, date))
        self.assertEqual(f"{prefix}2026:1\n", answer.out)
        self.assertEqual([(reference, f"{prefix}2026:1")], self.register(node, series, "2026"))
        self.assert_exit(1, self.take([node.http], series, "next", date, f"{prefix}2026:2"),
                         r"\b409 .*is behind")
        answer = self.take([node.http], series, "next", date, f"{prefix}2026:1")
        self.assertEqual(f"{prefix}2026:2\n", answer.out, answer)

    def test_a_node_with_tls_and_permissions_needs_the_token_and_the_authority(self):
        cluster = self.new_cluster()
        ours, other = (Authority(cluster.directory, name) for name in ("ours", "other"))
        both = cluster.directory / "both.pem"
        both.write_bytes(other.file.read_bytes() + ours.file.read_bytes())
        certificate, key = ours.issue("node")
        users = Users(cluster.directory / "access", shop="take:invoices")
        node = cluster.add(1, "--tls-cert", certificate, "--tls-key", key,
                           "--access", users.file).start()
        self.assert_exit(0, node.ticketd("series", "create", "invoices"))

        def take(token, authorities, seconds=60):
            return self.take([node.http], seconds=seconds, scheme="https", TICKETD_TOKEN=token,
                             TICKETD_TLS_CA=str(authorities))
        # A token from a file often ends with a newline.
        token = users.secrets["shop"] + "\n"
        self.assert_exit(1, take("", both), "401 a token is required")
        self.assert_exit(1, take(token, other.file, seconds=0), self.untrusted)
        self.assertEqual("1\n", self.assert_exit(0, take(token, both)).out)

    def test_a_trusted_certificate_for_another_host_gets_no_token(self):
        authority = Authority(self.new_cluster().directory, "ours")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.issue("other", names="subjectAltName=DNS:other.example"))
        server = ScriptedServer(self, [NUMBER], tls)
        self.assert_exit(1, self.take([server.address], seconds=0, scheme="https",
                                      TICKETD_TOKEN="secret", TICKETD_TLS_CA=str(authority.file)))
        self.assertEqual((1, []), (server.connections, server.requests))

    def test_the_token_follows_no_redirect_and_passes_no_proxy(self):
        elsewhere = ScriptedServer(self, [NUMBER])
        url = f"http://{elsewhere.address}/"
        for status in (302, 307):  # libraries follow the first with a GET, the second with a PUT
            server = ScriptedServer(self, [response(status, "moved", location=url)])
            host, port = url.removeprefix("http://").rstrip("/").split(":")
            java = f"-Dhttp.proxyHost={host} -Dhttp.proxyPort={port} -Dhttp.nonProxyHosts="
            answer = self.take([server.address], TICKETD_TOKEN="secret", http_proxy=url,
                               no_proxy="", JDK_JAVA_OPTIONS=java)
            self.assert_exit(1, answer, f"{status} moved")
            self.assertEqual(["Bearer secret"],
                             [request.headers["Authorization"] for request in server.requests])
        self.assertEqual(0, elsewhere.connections)

    def assert_retried(self, *failures):
        """Checks that the client repeats its request after each of these responses."""
        server = ScriptedServer(self, [*failures, NUMBER])
        self.assertEqual("INV-00041\n", self.assert_exit(0, self.take([server.address])).out)
        self.assertEqual([f"/series/invoices/refs/{REFERENCE}"] * (len(failures) + 1),
                         [request.target for request in server.requests])

    def test_errors_of_a_proxy_and_broken_responses_are_retried(self):
        self.assert_retried(response(502), response(503), response(504), "", "nonsense\r\n\r\n",
                            NUMBER[:30], NUMBER[:-4], response(503, "busy")[:-1], SILENCE,
                            re.sub(r"Content-Length.*\n", "", NUMBER)[:-4])

    def test_a_success_that_is_not_about_the_reference_is_retried(self):
        pages = ("", "<html>Maintenance</html>", "7", "null", '{"text":"INV-00007"}')
        self.assert_retried(*(response(200, page) for page in pages),
                            document("INV-00007", REFERENCE + "0"))

    def test_a_refusal_is_reported_without_a_retry(self):
        for status in (410, 507):
            server = ScriptedServer(self, [response(status, "the reason")])
            self.assert_exit(1, self.take([server.address]), f"{status} the reason")
            self.assertEqual(1, len(server.requests))

    def test_nothing_is_sent_without_a_reference(self):
        server = ScriptedServer(self, [NUMBER])
        self.assertNotEqual(0, self.take([server.address], "invoices").code)
        self.assertEqual([], server.requests)

    def test_the_final_error_names_the_node_and_the_cause(self):
        certificate = Certificate(self.new_cluster().directory, "stranger")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate.file, certificate.key)
        for scheme, address, cause in (
                ("http", ScriptedServer(self, [response(503, "paused")]).address, "503 paused"),
                ("http", f"127.0.0.1:{isolation.free_port()}", self.refused),
                ("https", ScriptedServer(self, [NUMBER], tls).address, self.untrusted)):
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
        require("php", "php-cli", "php-curl")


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
