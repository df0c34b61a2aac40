#!/usr/bin/python3
"""The command line of examples/invoices.py: its job, its errors, and its transcript in the
manual."""

import json
import os
import subprocess
import sys
from pathlib import Path

from support.certificates import Authority
from support.harness import TICKETD, ProcessTest, main, seeded_uuid
from support.invoicing import DATE, EXAMPLES, connect, invoices, reference_of, session, use_cluster
from support.node import Answer
from support.scripted_server import ScriptedServer, response
from support.users import Users


class Commands(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.settings = {"PYTHONDONTWRITEBYTECODE": "1"}

    def run_example(self, *arguments):
        done = subprocess.run([sys.executable, EXAMPLES / "invoices.py", *map(str, arguments)],
                              cwd=self.cluster.directory, env={**os.environ, **self.settings},
                              capture_output=True, text=True, timeout=60, check=False)
        return Answer(done.returncode, done.stdout, done.stderr)

    def save(self, *states):
        """Saves invoices with these states, as orders 1, 2 and so on."""
        sql = connect(self.cluster.directory / "invoices.db")
        self.addCleanup(sql.close)
        for order, state in enumerate(states, start=1):
            invoices.draft(sql, order, DATE, "Ada")
            sql.execute("UPDATE invoices SET state = ? WHERE id = ?", (state, order))
        return sql

    def test_the_job_goes_on_after_a_node_with_tls_and_permissions_refused_a_take(self):
        authority = Authority(self.cluster.directory, "ours")
        certificate, key = authority.issue("node")
        users = Users(self.cluster.directory / "access", shop="take:invoices")
        node = self.cluster.add(1, "--tls-cert", certificate, "--tls-key", key,
                                "--access", users.file).start()
        self.settings.update(TICKETD_NODES=f"https://{node.http}",
                             TICKETD_TLS_CA=str(authority.file))
        self.assert_exit(1, self.run_example("init"), "401 a token is required")
        self.settings.update(TICKETD_TOKEN=users.secrets["shop"])
        self.assert_exit(0, self.run_example("init"))
        sql = self.save("final", "final", "abandoned")
        self.assert_exit(0, node.ticketd("series", "take", "invoices", reference_of(sql, 1),
                                         "--date", "2025-12-31"))
        self.assert_exit(1, self.run_example("job"), "^order 1: 422 .*\n$")
        self.assertEqual([("final", None), ("issued", "INV-2026-00001"), ("void", None)],
                         sql.execute("SELECT state, number FROM invoices").fetchall())

    def test_a_final_refusal_fails_the_job_once_and_is_listed_until_a_person_settles_it(self):
        node = self.cluster.begin(1)[1]
        self.settings.update(TICKETD_NODES=f"http://{node.http}")
        self.assert_exit(0, self.run_example("init"))
        use_cluster(self, self.cluster)
        sql = self.save("abandoned", "draft")
        invoices.tell_ticketd(reference_of(sql, 1), "final", str(DATE), "Ada")
        self.assert_exit(0, node.ticketd("series", "close", "invoices", "--period", DATE.year,
                                         "--last=1", "--yes"))
        self.assert_exit(1, self.run_example("job"), "^order 1: 409 .*\n$")
        sql.execute("UPDATE invoices SET state = 'final' WHERE id = 2")
        self.assert_exit(1, self.run_example("job"), "^order 2: 409 .*\n$")
        self.assertRegex(self.assert_exit(0, self.run_example("job")).out,
                         "^order 1 is still refused: .*\norder 2 is still refused: .*\n$")
        self.assert_exit(0, self.run_example("cancel", 2))
        sql.execute("UPDATE invoices SET state = 'final' WHERE id = 1")
        self.assertEqual("", self.assert_exit(0, self.run_example("job"), r"\A\Z").out)
        self.assertRaisesRegex(Exception, "never change", sql.execute, "DELETE FROM invoices")
        invoices.ticketd.guard.remove(sql.cursor(), "invoices")
        self.assert_exit(0, self.run_example("job"), "^warning: the table has no guard")

    def test_a_lost_invoice_that_is_entered_again_gets_its_old_number(self):
        node = self.cluster.begin(1)[1]
        self.settings.update(TICKETD_NODES=f"http://{node.http}")
        self.assert_exit(0, self.run_example("init"))
        lost = str(seeded_uuid())
        use_cluster(self, self.cluster)
        invoices.tell_ticketd(lost, "final", str(DATE), "Ada")
        sql = self.save("draft")
        self.assert_exit(1, self.run_example("enter", 1, DATE, "Ada", lost), "invoices.id")
        self.assert_exit(1, self.run_example("enter", 2, DATE, "Ada", lost[:-1]), "UUID")
        self.assert_exit(1, self.run_example("enter", 2, DATE, "Charles", lost), "^422 ")
        sql.execute("DELETE FROM invoices WHERE id = 2")
        self.assertEqual("order 2: issued, INV-2026-00001\n",
                         self.assert_exit(0, self.run_example("enter", 2, DATE, "Ada", lost)).out)

    def test_the_job_goes_on_after_a_refused_void_and_stores_only_answers_to_its_requests(self):
        def document(order, state, number, status=200):
            body = {"reference": reference_of(sql, order), "state": state,
                    "text": f"INV-2026-{number:05}"}
            if status == 410:
                body = {"name": "void", "detail": "of another order", "document": body}
            return response(status, json.dumps(body))
        server = ScriptedServer(self, [response(200, "{}"), response(200, '{"name":"invoices"}')])
        self.settings.update(TICKETD_NODES=f"http://{server.address}")
        self.assert_exit(0, self.run_example("init"))
        self.assertEqual(2, len(server.requests))
        sql = self.save("abandoned", "final", "abandoned", "final")
        server.script = [response(507, "no space"),
                         document(1, "void", 1, status=410),
                         document(1, "void", 1), document(3, "issued", 3), document(3, "void", 3),
                         document(2, "issued", 2), document(4, "issued", 4)]
        self.assert_exit(1, self.run_example("job"),
                         "^order 1: 507 no space\norder 2: 410 of another order\n$")
        self.assertEqual(
            [("abandoned", None), ("final", None), ("void", "INV-2026-00003"),
             ("issued", "INV-2026-00004")],
            sql.execute("SELECT state, number FROM invoices").fetchall())

    def test_the_session_on_the_examples_page_works(self):
        cluster = self.cluster
        node = cluster.add(1, directory=cluster.directory / "practice").start()
        (cluster.directory / "examples").symlink_to(EXAMPLES)
        settings = {"TICKETD_NODES": f"http://{node.http}", "PYTHONDONTWRITEBYTECODE": "1",
                    "PATH": f"{TICKETD.parent}:{Path(sys.executable).parent}:{os.environ['PATH']}"}
        for command, expected in session("examples/README.md", "An invoicing program"):
            done = subprocess.run(["bash", "-c", command], cwd=cluster.directory, check=False,
                                  env={**os.environ, **settings}, text=True, timeout=60,
                                  stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
            self.assertEqual((0, expected), (done.returncode, done.stdout), command)


if __name__ == "__main__":
    main()
