#!/usr/bin/python3
# ctest: long
"""The command lines of examples/take.*, and copies of those files. The table of behavior tests the
clients that they use."""

import shutil
import subprocess
import sys

from support.behavior import document, parameters_of, refusal
from support.compiled import go_program, java_program
from support.harness import ProcessTest, main
from support.libraries import environment
from support.node import ROOT, Answer
from support.packages import require
from support.scripted_server import ScriptedServer, response

EXAMPLES = ROOT / "examples"
REFERENCE = "0b9f3a52-6c1e-4d78-9a40-e5d2c7b8f613"
NUMBER = document("INV-00041", REFERENCE)


def write_files(directory, texts):
    for name, text in texts.items():
        (directory / name).write_text(text, "utf-8")


def run(server, *command, **variables):
    done = subprocess.run(command, env=environment(TICKETD_NODES=server.url, **variables),
                          capture_output=True, text=True, timeout=90, check=False)
    return Answer(done.returncode, done.stdout, done.stderr)


class CommandLines(ProcessTest):
    def assert_prints_the_number_or_exits_with_1(self, *program):
        server = ScriptedServer(self, [NUMBER, refusal(410, "void"), response(503)])
        command = (*program, "invoices", REFERENCE)
        given = {"date": "2026-03-31", "highest": "INV-00040", "fingerprint": "c41"}
        self.assertEqual("INV-00041\n",
                         self.assert_exit(0, run(server, *command, *given.values()), "^$").out)
        self.assertEqual("", self.assert_exit(1, run(server, *command, ""), "410 the reason").out)
        self.assertNotEqual(0, run(server, *program, "invoices").code)
        self.assertEqual([given, {}], [*map(parameters_of, server.requests)])
        for seconds, error in ((0, "503.*from TICKETD_NODES"), ("soon", "_SECONDS must be")):
            self.assert_exit(1, run(server, *command, TICKETD_RETRY_SECONDS=seconds), error)

    def test_python(self):
        self.assert_prints_the_number_or_exits_with_1(sys.executable, "-B", EXAMPLES / "take.py")

    def test_javascript(self):
        require("node", "nodejs")
        self.assert_prints_the_number_or_exits_with_1("node", EXAMPLES / "take.mjs")

    def test_php(self):
        require("php", "php-cli", "php-curl")
        self.assert_prints_the_number_or_exits_with_1("php", EXAMPLES / "take.php")

    def test_go(self):
        self.assert_prints_the_number_or_exits_with_1(*go_program(EXAMPLES / "take.go"))

    def test_java(self):
        self.assert_prints_the_number_or_exits_with_1(*java_program("Take", EXAMPLES / "Take.java"))


class Copies(ProcessTest):
    """A program outside the repository imports `take` from its copy of take.py or take.mjs."""

    def setUp(self):
        super().setUp()
        self.shop = self.new_cluster().directory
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
