#!/usr/bin/python3
"""The clients in docs/examples.md retry what can be retried, with one key, and report the rest."""

import json
import re
import shutil
import ssl
import subprocess
import sys

from support import isolation
from support.certificates import Certificate
from support.harness import ProcessTest, absent, main
from support.http_client import curl
from support.node import ROOT, Answer
from support.scripted_server import SILENCE, ScriptedServer, response

NUMBER = response(200, '{"first":"41","last":"41","count":1}')


class Python(ProcessTest):
    language = "python"
    interpreter = (sys.executable, "-c")
    # Replaces the last paragraph of the example.
    calls = "for name in {names}: print(next_number(name, {seconds}))"

    def setUp(self):
        if not shutil.which(self.interpreter[0]):
            self.skipTest(absent("nodejs"))

    def take(self, urls, names=("invoices",), seconds=60):
        """Runs the client, which takes a number of each sequence and prints it."""
        page = (ROOT / "docs/examples.md").read_text("utf-8")
        example = re.search(rf"^```{self.language}\n(.*?)^```$", page, re.M | re.S)[1]
        client = example.rpartition("\n\n")[0].replace('["http://127.0.0.1:8000"]',
                                                       json.dumps(urls))
        calls = self.calls.format(names=json.dumps(names), seconds=seconds)
        done = subprocess.run([*self.interpreter, f"{client}\n{calls}"], capture_output=True,
                              text=True, timeout=30, check=False)
        return Answer(done.returncode, done.stdout, done.stderr)

    def assert_fails(self, answer, cause):
        """Checks the message of the last exception, because a trace also shows source code."""
        self.assert_exit(1, answer)
        self.assertRegex(re.findall(r"^[\w.]*Error: .*", answer.err, re.M)[-1], cause)

    def test_each_name_has_its_own_sequence(self):
        node = self.new_cluster(1)[1]
        names = ["INV#2026", "INV#2027", "a/b", "a%2Fb", "a?count=5", "a b", "a+b", "Büro 東京"]
        answer = self.assert_exit(0, self.take([f"http://{node.http}"], names))
        self.assertEqual(["0"] * len(names), answer.out.split())
        listed = json.loads(curl(node.url + "seq").body)["sequences"]
        self.assertCountEqual(names, [each["key"] for each in listed])

    def test_the_name_of_two_dots_takes_no_number_of_the_unnamed_sequence(self):
        node = self.new_cluster(1)[1]
        self.take([f"http://{node.http}"], [".."])
        self.assertEqual("1", curl("-d", "", node.url).text)

    def test_errors_of_a_proxy_and_broken_responses_are_retried_with_the_same_key(self):
        without_length = re.sub(r"Content-Length.*\n", "", NUMBER)
        script = [response(502), response(503), response(504), "", "nonsense\r\n\r\n",
                  NUMBER[:30], NUMBER[:-5], without_length[:-25], response(503, "busy")[:-1],
                  NUMBER]
        server = ScriptedServer(self, script)
        answer = self.assert_exit(0, self.take([f"http://{server.address}"], ["a", "a"]))
        self.assertEqual("41\n41\n", answer.out)
        *tries, second = [request.headers["Idempotency-Key"] for request in server.requests]
        self.assertEqual([tries[0]] * len(script), tries)
        self.assertNotEqual(tries[0], second)

    def test_the_client_moves_on_from_a_dead_node_and_a_silent_one(self):
        silent, working = ScriptedServer(self, [SILENCE]), ScriptedServer(self, [NUMBER])
        addresses = (f"127.0.0.1:{isolation.free_port()}", silent.address, working.address)
        answer = self.assert_exit(0, self.take([f"http://{each}" for each in addresses]))
        self.assertEqual("41\n", answer.out)
        self.assertEqual(1, len({server.requests[0].headers["Idempotency-Key"]
                                 for server in (silent, working)}))

    def test_a_refusal_is_reported_without_a_retry(self):
        server = ScriptedServer(self, [response(403)])
        self.assert_fails(self.take([f"http://{server.address}"]), "403")
        self.assertEqual(1, len(server.requests))

    def test_an_untrusted_certificate_is_reported_without_a_retry(self):
        certificate = Certificate(self.new_cluster().directory, "stranger")
        tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        tls.load_cert_chain(certificate.file, certificate.key)
        server = ScriptedServer(self, [NUMBER], tls)
        self.assert_fails(self.take([f"https://{server.address}"]), "certificate")
        self.assertEqual((1, []), (server.connections, server.requests))

    def test_the_final_error_names_the_node_and_the_cause(self):
        for address, cause in ((ScriptedServer(self, [response(504)]).address, "504"),
                               (f"127.0.0.1:{isolation.free_port()}", "(?i:refused)")):
            self.assert_fails(self.take([f"http://{address}"], seconds=0.1),
                              f"invoices: http://{address}: .*{cause}")


class JavaScript(Python):
    language = "javascript"
    interpreter = ("node", "--input-type=module", "-e")
    calls = "for (const name of {names}) console.log(`${{(await take(name, 1, {seconds})).first}}`)"


if __name__ == "__main__":
    main()
