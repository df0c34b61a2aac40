#!/usr/bin/python3
"""One suite for the clients in all five languages: the libraries in clients/, and the files in
examples/. They create, take and void, ask the next node until one decides, and report errors."""

import functools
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
from pathlib import Path
from urllib.parse import parse_qsl, quote, urlsplit

from support import isolation
from support.certificates import Authority, Certificate
from support.client_drivers import Driver, Failure
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl
from support.node import ROOT, Answer
from support.packages import require
from support.scripted_server import SILENCE, ScriptedServer, response
from support.users import Users

NO_PRIVATE_NETWORK = isolation.enter_namespaces(network=True)
EXAMPLES = ROOT / "examples"
DRIVERS = ROOT / "tests/process/drivers"
REFERENCE = "0b9f3a52-6c1e-4d78-9a40-e5d2c7b8f613"
UNAVAILABLE = ("", 0, True)


def build_directory():
    directory = tempfile.mkdtemp(prefix="ticketd-test-")
    unittest.addModuleCleanup(shutil.rmtree, directory)
    return Path(directory)


def write_files(directory, texts):
    for name, text in texts.items():
        (directory / name).parent.mkdir(exist_ok=True)
        (directory / name).write_text(text, "utf-8")


def document(text, reference, state="issued"):
    return response(200, json.dumps({"text": text, "state": state, "reference": reference}))


def refusal(status, name, retry):
    return response(status, json.dumps({"name": name, "retry": retry, "detail": "the reason"}))


NUMBER = document("INV-00041", REFERENCE)
DENIED = refusal(401, "wrong-token", False)


def environment(servers, seconds=60, scheme="http", **variables):
    """Returns the environment of a client that has these addresses as its nodes."""
    return {**os.environ, "TICKETD_NODES": ",".join(f"{scheme}://{each}" for each in servers),
            "TICKETD_RETRY_SECONDS": str(seconds), "LC_ALL": "C.UTF-8", "PYTHONPATH": "",
            "TICKETD_TOKEN": "", "TICKETD_TLS_CA": "", **variables}


def run(server, *command, **variables):
    done = subprocess.run(command, env=environment([server.address], **variables),
                          capture_output=True, text=True, timeout=90, check=False)
    return Answer(done.returncode, done.stdout, done.stderr)


def register(node, series, period="", fields=("reference", "text")):
    """Returns these fields of each number."""
    query = f"?period={period}" if period else ""
    page = curl("-H", "Accept: application/json",
                f"{node.url}series/{quote(series, safe='')}/numbers{query}")
    return [tuple(map(each.get, fields)) for each in json.loads(page.body)["numbers"]]


class Python(ProcessTest):  # pylint: disable=too-many-public-methods
    command = (sys.executable, EXAMPLES / "take.py")
    driver = ("env", f"PYTHONPATH={ROOT}/clients/python", sys.executable,
              DRIVERS / "python_driver.py")
    # How the language describes a refused connection and an untrusted certificate.
    refused, untrusted = "refused", "certificate"

    def client(self, servers, **settings):
        return Driver(self, self.driver, environment(servers, **settings))

    def take(self, servers, **settings):
        return self.client(servers, **settings).take("invoices", REFERENCE)

    def assert_fails(self, expected, result, pattern="."):
        """`expected` has the error's name, its status, and whether a retry can help."""
        self.assertIsInstance(result, Failure)
        self.assertEqual(expected, result[:3], result)
        self.assertRegex(result.message, pattern)

    def test_a_document_is_taken_and_voided_only_with_its_fingerprint(self):
        client = self.client([self.new_cluster(1)[1].http])
        take = functools.partial(client.take, "invoices", period="A")
        void = functools.partial(client.void, "invoices", reason="canceled")
        other = ("other-document", 422, False)
        for _ in range(2):
            self.assertEqual("", client.create("invoices", format="{period}-{number}", start="7"))
            self.assertEqual("A-7", take(REFERENCE, fingerprint="0"))  # "0" is false in PHP
        self.assert_fails(other, take(REFERENCE, fingerprint="1"))
        self.assert_fails(other, void(REFERENCE))
        for _ in range(2):
            self.assertEqual("", void(REFERENCE, fingerprint="0"))
            self.assertEqual("", void("draft"))
        self.assert_fails(("void", 410, False), take(REFERENCE, fingerprint="0"))
        self.assert_fails(("void", 410, False), take("draft"))

    def test_a_refusal_has_its_name_and_its_values(self):
        client = self.client([self.new_cluster(1)[1].http])
        self.assert_fails(("no-series", 404, False), client.take("invoices", "a"))
        self.assertEqual("", client.create("invoices", dates="ordered"))
        self.assertEqual("1", client.take("invoices", "a", date="2026-03-31"))
        early = client.take("invoices", "b", date="2026-03-30")
        self.assert_fails(("date-out-of-order", 409, False), early, "^409 series 'invoices' has")
        self.assertEqual("2026-03-31", early.earliest_date)
        self.assert_fails(("other-definition", 409, False), client.create("invoices", start="9"))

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
        self.assertEqual("1", self.take([dead.http, lossy.address, second.http]))
        self.assertTrue(lost.wait(20))
        self.assertEqual([(REFERENCE, "1")], register(second, "invoices"))

    def test_any_text_reaches_the_node_unchanged_and_dots_take_no_number(self):
        node = self.new_cluster(1)[1]
        series, prefix, date = "a/b #1", '&a= +#/"\\', "2026-03-31"
        reference = 'x/../void?y=%2F#+ Büro 東京\t\x01\\u0041$1 "text":"7"'
        note = prefix + "%41 Büro?"
        client = self.client([node.http])
        take = functools.partial(client.take, series, date=date)
        self.assertEqual("", client.create(series, format=prefix + "{year}:{number}"))
        for dots in (".", ".."):
            self.assertRegex(take(dots).message, r"^40\d ")
            self.assertRegex(client.void(series, dots, note).message, r"^40\d ")
        self.assert_fails(("invalid-request", 400, False), take(reference, date=date + "#"))
        self.assertEqual(f"{prefix}2026:1", take(reference, fingerprint=note))
        self.assertEqual("", client.void(series, reference, note, fingerprint=note))
        self.assertEqual(
            [(reference, f"{prefix}2026:1", note, note)],
            register(node, series, "2026", ("reference", "text", "fingerprint", "reason")))
        self.assert_fails(("register-behind", 409, False), take("next", highest=f"{prefix}2026:2"),
                          "409 .*is behind")
        self.assertEqual(f"{prefix}2026:2", take("next", highest=f"{prefix}2026:1"))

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
        self.assert_fails(("no-token", 401, False), take("", both), "401 a token is required")
        self.assert_fails(UNAVAILABLE, take(token, other.file, seconds=0), self.untrusted)
        self.assertEqual("1", take(token, both))

    def test_a_trusted_certificate_for_another_host_gets_no_token(self):
        authority = Authority(self.new_cluster().directory, "ours")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(*authority.issue("other", names="subjectAltName=DNS:other.example"))
        server = ScriptedServer(self, [NUMBER], tls)
        answer = self.take([server.address], seconds=0, scheme="https", TICKETD_TOKEN="secret",
                           TICKETD_TLS_CA=str(authority.file))
        self.assert_fails(UNAVAILABLE, answer)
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
            self.assert_fails(("", status, False), answer, f"{status} moved")
            self.assertEqual(["Bearer secret"],
                             [request.headers["Authorization"] for request in server.requests])
        self.assertEqual(0, elsewhere.connections)

    def assert_retried(self, *failures):
        """Checks that the client repeats its request after each of these responses."""
        server = ScriptedServer(self, [*failures, NUMBER])
        self.assertEqual("INV-00041", self.take([server.address]))
        self.assertEqual([f"/series/invoices/refs/{REFERENCE}"] * (len(failures) + 1),
                         [request.target for request in server.requests])

    def test_errors_of_a_proxy_and_broken_responses_are_retried(self):
        self.assert_retried(response(502), response(503), response(504), "", "nonsense\r\n\r\n",
                            NUMBER[:30], NUMBER[:-4], response(503, "busy")[:-1], SILENCE,
                            re.sub(r"Content-Length.*\n", "", NUMBER)[:-4])

    def test_a_success_that_is_not_about_the_reference_is_retried(self):
        pages = ("", "<html>Maintenance</html>", "7", "null", '{"text":"INV-00007"}')
        self.assert_retried(*(response(200, page) for page in pages),
                            document("INV-00007", REFERENCE + "0"),
                            document("INV-00007", REFERENCE, "void"))

    def test_a_creation_and_a_void_are_retried_until_they_are_confirmed(self):
        server = ScriptedServer(self, [
            response(504), response(200, '{"name":"other"}'), response(200, '{"name":"invoices"}'),
            "", NUMBER, document("7", "other", "void"), document("INV-00041", REFERENCE, "void")])
        client = self.client([server.address])
        self.assertEqual(("", 3), (client.create("invoices"), len(server.requests)))
        self.assertEqual(("", 7), (client.void("invoices", REFERENCE, "why"), len(server.requests)))

    def test_a_refusal_is_reported_without_a_retry(self):
        cases = {response(410, "the reason"): ("", 410, False),
                 response(429, "the reason"): ("", 429, True),
                 response(507, "the reason"): ("", 507, True),
                 refusal(507, "no-space", True): ("no-space", 507, True),
                 refusal(409, "new-name", False): ("new-name", 409, False)}
        server = ScriptedServer(self, cases)
        client = self.client([server.address])
        for count, expected in enumerate(cases.values(), 1):
            self.assert_fails(expected, client.take("invoices", REFERENCE),
                              f"{expected[1]} the reason")
            self.assertEqual(count, len(server.requests))

    def test_only_a_refusal_of_the_cluster_spares_the_other_nodes(self):
        servers = [ScriptedServer(self, []) for _ in range(3)]
        client = self.client([each.address for each in servers])

        def take(*script):
            """The servers share the script. Returns the result, and how often each was asked."""
            script = list(script)
            for server in servers:
                server.script, server.requests = script, []
            result = client.take("invoices", REFERENCE)
            return result[:3], sorted(len(server.requests) for server in servers)
        for status, name in ((400, "date-missing"), (404, "no-series"), (409, ""), (410, "void"),
                             (413, "invalid-request"), (422, "other-document")):
            self.assertEqual(((name, status, False), [0, 0, 1]), take(refusal(status, name, False)))
        for status, name in ((401, "wrong-token"), (403, "forbidden"), (404, "no-route"),
                             (507, "no-space"), *((it, "") for it in (302, 400, 404, 429, 500))):
            retry = status in (429, 507)
            failure = refusal(status, name, retry)
            self.assertEqual(((name, status, retry), [1, 1, 1]), take(failure))
            self.assertEqual(("INV", [1, 1, 1]), take(failure, failure, NUMBER))
        self.assertEqual((("wrong-token", 401, False), [1, 1, 1]), take(DENIED, response(403)))
        for script in ((response(504), DENIED), (DENIED, response(500)), (DENIED, NUMBER[:-4])):
            self.assertEqual((("wrong-token", 401, True), [1, 1, 1]), take(*script))
        election = refusal(503, "no-leader", True)
        self.assertEqual(("INV", [1, 1, 2]), take(election, DENIED, response(502), NUMBER))
        self.assertEqual((("wrong-token", 401, True), [2, 2, 2]), take(election, DENIED))

    def test_a_client_leaves_a_node_that_refuses_even_without_time_for_retries(self):
        servers = [ScriptedServer(self, [each]) for each in (DENIED, NUMBER)]
        client = self.client([each.address for each in servers], seconds=0)
        self.assertEqual(["INV-00041"] * 2, [client.take("invoices", REFERENCE) for _ in range(2)])
        self.assertEqual(1, len(servers[0].requests))

    @unittest.skipIf(NO_PRIVATE_NETWORK, NO_PRIVATE_NETWORK)
    def test_variables_of_other_programs_have_no_effect_and_errors_name_ours(self):
        ours, other = ScriptedServer(self, [NUMBER, response(503)]), ScriptedServer(self, [NUMBER])
        take = functools.partial(run, ours, *self.command, "s", REFERENCE, TICKETD_TOKEN="secret",
                                 NODES=f"http://{other.address}", RETRY_SECONDS="soon")
        taken = take(seconds="")
        self.assertEqual((0, "INV-00041\n", ""), (taken.code, taken.out, taken.err))
        self.assert_exit(1, take(seconds=0), "503.*from TICKETD_NODES")
        self.assert_exit(1, take(seconds=0, TICKETD_NODES="no URL"), "from TICKETD_NODES")
        self.assert_exit(1, take(seconds="soon"), "TICKETD_RETRY_SECONDS must be")
        self.assert_exit(1, take(TICKETD_NODES=""), "NODES is ignored: set TICKETD_NODES")
        self.assertEqual((2, 0), (len(ours.requests), other.connections))

    @unittest.skipIf(NO_PRIVATE_NETWORK, NO_PRIVATE_NETWORK)
    def test_another_program_on_the_default_port_is_reported(self):
        client = self.client([], seconds=0)
        self.assert_fails(UNAVAILABLE, client.take("s", "a"), "TICKETD_NODES is not set")
        server = ScriptedServer(self, [], port=8000)
        for reply in (response(404, "<html>"), response(200, "<html>"), DENIED):
            server.script = [reply]
            self.assertEqual(reply != DENIED, "not answer like" in client.take("s", "a").message)

    def test_a_refusal_that_lasts_keeps_its_name_and_the_next_call_asks_the_next_node(self):
        servers = [ScriptedServer(self, [each]) for each in (refusal(503, "paused", True), NUMBER)]
        client = self.client([each.address for each in servers], seconds=0)
        self.assert_fails(("paused", 503, True), client.take("invoices", REFERENCE))
        for _ in range(2):
            self.assertEqual("INV-00041", client.take("invoices", REFERENCE))

    def test_a_named_refusal_is_reported_instead_of_a_later_broken_connection(self):
        server = ScriptedServer(self, [refusal(503, "paused", True), ""])
        self.assert_fails(("paused", 503, True), self.take([server.address], seconds=1))

    def test_nothing_is_sent_without_a_reference(self):
        server = ScriptedServer(self, [NUMBER])
        client = self.client([server.address])
        for unset in ("", re.sub(r"\w", "0", REFERENCE), "0" * 32, "None", "null", "NULL",
                      "undefined", "<nil>", "[object Promise]"):
            self.assertEqual("invalid argument", client.take("invoices", unset))
            self.assertEqual("invalid argument", client.void("invoices", unset, "why"))
        self.assertEqual("invalid argument", client.take("invoices", REFERENCE, period="null"))
        self.assertNotEqual(0, run(server, *self.command, "invoices").code)
        self.assertEqual([], server.requests)
        for similar in ("0", "0" * 31 + "1", "annulled"):
            server.script = [document("7", similar)]
            self.assertEqual("7", client.take("invoices", similar))

    def test_the_command_line_prints_the_number_or_exits_with_1(self):
        server = ScriptedServer(self, [NUMBER, refusal(410, "void", False)])
        command = (*self.command, "invoices", REFERENCE)
        given = {"date": "2026-03-31", "highest": "INV-00040", "fingerprint": "c41"}
        answer = self.assert_exit(0, run(server, *command, *given.values()))
        self.assertEqual("INV-00041\n", answer.out)
        self.assertEqual("", self.assert_exit(1, run(server, *command, ""), "410 the reason").out)
        self.assertEqual([given, {}], [
            dict(parse_qsl(urlsplit(request.target).query, keep_blank_values=True))
            for request in server.requests])

    def test_the_final_error_names_the_node_and_the_cause(self):
        certificate = Certificate(self.new_cluster().directory, "stranger")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate.file, certificate.key)
        for scheme, address, cause in (
                ("http", ScriptedServer(self, [response(503, "paused")]).address, "503 paused"),
                ("http", f"127.0.0.1:{isolation.free_port()}", self.refused),
                ("https", ScriptedServer(self, [NUMBER], tls).address, self.untrusted)):
            self.assert_fails(UNAVAILABLE, self.take([address], seconds=0, scheme=scheme),
                              f"{scheme}://{address}: .*{cause}")


class JavaScript(Python):
    command = ("node", EXAMPLES / "take.mjs")
    driver = ("node", DRIVERS / "driver.mjs")
    refused = "ECONNREFUSED"

    @classmethod
    def setUpClass(cls):
        require("node", "nodejs")


class Php(Python):
    command = ("php", EXAMPLES / "take.php")
    driver = ("php", "-d", "error_reporting=-1", "-d", "display_errors=1", DRIVERS / "driver.php")
    refused = "Failed to connect"

    @classmethod
    def setUpClass(cls):
        require("php", "php-cli", "php-curl")


class Go(Python):
    @classmethod
    def setUpClass(cls):
        require("go", "golang-go")
        built = build_directory()
        source = (EXAMPLES / "take.go").read_text("utf-8")
        copy = source.replace("package main", "package ticketd").partition("func main(")[0]
        write_files(built, {"go.mod": "module shop\ngo 1.19\n", "take/take.go": source,
                            "ticketd/take.go": copy,
                            "driver/driver.go": (DRIVERS / "driver.go").read_text("utf-8")})
        subprocess.run(["go", "build", "-buildvcs=false", "-ldflags=-w", "-o", "bin/", "./take",
                        "./driver"], cwd=built, check=True,
                       env={**os.environ, "GOCACHE": f"{built}/cache", "GOPATH": f"{built}/go"})
        cls.command, cls.driver = (built / "bin/take",), (built / "bin/driver",)


class Java(Python):
    refused, untrusted = "ConnectException", "SSLHandshakeException"

    @classmethod
    def setUpClass(cls):
        require("javac", "default-jdk-headless")
        built = build_directory()
        source = (EXAMPLES / "Take.java").read_text("utf-8")
        write_files(built, {"Take.java": "package ticketd;\n" + source})
        subprocess.run(["javac", "-J-XX:TieredStopAtLevel=1", "-d", built, built / "Take.java",
                        DRIVERS / "Driver.java"], check=True)
        java = ("java", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData", "-cp", built)
        cls.command, cls.driver = (*java, "ticketd.Take"), (*java, "Driver")


class Libraries(ProcessTest):
    def test_a_client_with_an_authority_sends_a_token_in_plain_text_only_to_its_own_machine(self):
        require("node", "nodejs")
        authority = Authority(self.new_cluster().directory, "ours")
        for library in (Python, JavaScript):
            server = ScriptedServer(self, [NUMBER])
            take = functools.partial(run, server, *library.command, "s", REFERENCE, seconds=0,
                                     TICKETD_TOKEN="secret", TICKETD_TLS_CA=str(authority.file))
            # The first node would answer, so no request goes to the other one.
            for host in ("192.0.2.1", "localhost.example", "127.0.0.1.example", "[2001:db8::1]"):
                self.assert_exit(1, take(TICKETD_NODES=f"http://{server.address},http://{host}"),
                                 "token in plain text.*write https")
            self.assertEqual(0, server.connections)
            self.assert_exit(0, take())


class Copies(ProcessTest):
    """A program outside the repository imports `take` from its copy of take.py or take.mjs."""

    def setUp(self):
        super().setUp()
        self.shop = build_directory() / "shop"
        self.server = ScriptedServer(self, [NUMBER])

    def test_python_asks_for_the_library_and_then_uses_it(self):
        write_files(self.shop, {
            "app.py": f"from take import take\nprint(take('invoices', '{REFERENCE}'))"})
        shutil.copy(EXAMPLES / "take.py", self.shop)
        command = (sys.executable, "-S", self.shop / "app.py")  # -S hides installed libraries
        self.assert_exit(1, run(self.server, *command), "pip install .*clients/python")
        answer = run(self.server, *command, PYTHONPATH=str(ROOT / "clients/python"))
        self.assertEqual("INV-00041\n", self.assert_exit(0, answer, "^$").out)

    def test_javascript_asks_for_the_library_and_then_uses_it(self):
        require("node", "nodejs")
        write_files(self.shop, {"app.mjs": "import { take } from './take.mjs';\n"
                                           f"console.log(await take('invoices', '{REFERENCE}'));"})
        shutil.copy(EXAMPLES / "take.mjs", self.shop)
        command = ("node", self.shop / "app.mjs")
        self.assert_exit(1, run(self.server, *command), "npm install .*clients/node")
        shutil.copytree(ROOT / "clients/node", self.shop / "node_modules/ticketd")
        self.assertEqual("INV-00041\n", self.assert_exit(0, run(self.server, *command), "^$").out)


if __name__ == "__main__":
    main()
