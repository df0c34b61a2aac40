#!/usr/bin/python3
# ctest: long
"""The Django application in examples/billing runs on PostgreSQL as its README says.
Each committed invoice gets one number, and no request fails or waits long because of ticketd."""

import contextlib
import hashlib
import importlib.util
import json
import os
import re
import shlex
import subprocess
import sys
import tempfile
import time
import unittest
import uuid
from pathlib import Path

from support import isolation
from support.figures import report
from support.harness import TICKETD, ProcessTest, absent, main, seeded_uuid, wait_until
from support.http_client import NotConnected, curl
from support.invoicing import EXAMPLES, session
from support.node import ROOT, Answer
from support.packages import require
from support.scripted_server import ScriptedServer, response

sys.path.append(str(ROOT / "bench"))
PostgreSQL = importlib.import_module("postgresql").PostgreSQL

*INSTALLATION, (RUN_SERVER, _) = session("examples/billing/README.md", "Running it")
# Each command gets a shell of its own, so it must repeat this one.
[EXPORT] = [command for command, _ in INSTALLATION if command.startswith("export ")]
JOB = "django-admin invoices job"
CHECK = ("django-admin invoices export | "
         "ticketd series check shop - --ignore-last 0 -P practice")


class Django(ProcessTest):
    @classmethod
    def setUpClass(cls):
        require("django-admin", "python3-django")
        if PostgreSQL.missing() or not importlib.util.find_spec("psycopg2"):
            raise unittest.SkipTest(absent("postgresql", "python3-psycopg2"))
        directory = Path(tempfile.gettempdir(), f"ticketd-test-{uuid.uuid4()}")
        server = cls.enterClassContext(PostgreSQL(directory))
        # Otherwise the end of the first test would kill the server, as a daemon that was left.
        isolation.started.update(process.pid for _, process in server.processes.started)
        cls.environment = {**os.environ, "PGHOST": "127.0.0.1", "PGPORT": str(server.port),
                           "PGUSER": "bench", "PGPASSWORD": server.password,
                           "PATH": f"{TICKETD.parent}:{os.environ['PATH']}"}

    def setUp(self):
        """Installs and starts the application before ticketd, which `migrate` must not need."""
        self.cluster = self.new_cluster()
        (self.cluster.directory / "examples").symlink_to(EXAMPLES)
        (self.cluster.directory / "clients").symlink_to(ROOT / "clients")
        self.node = self.cluster.add(1, directory=self.cluster.directory / "practice")
        self.nodes = [self.node.http]
        self.address = f"127.0.0.1:{isolation.free_port()}"
        self.addCleanup(self.shell, "dropdb --force billing")
        for command, expected in INSTALLATION:
            self.assertEqual(expected, self.assert_exit(0, self.shell(command)).out, command)
        self.node.start()

    def process(self, command, **options):
        command = command.replace("127.0.0.1:8080", self.address)
        nodes = ",".join(f"http://{node}" for node in self.nodes)
        return subprocess.Popen(
            ["setpriv", "--pdeathsig", "KILL", "bash", "-c", f"{EXPORT}; {command}"], text=True,
            cwd=self.cluster.directory, env={**self.environment, "TICKETD_NODES": nodes}, **options)

    def shell(self, command):
        with self.process(command, stdout=subprocess.PIPE, stderr=subprocess.PIPE) as process:
            out, err = process.communicate()
        return Answer(process.returncode, out, err)

    def sql(self, statement):
        self.assert_exit(0, self.shell(f"psql --no-psqlrc billing -c {shlex.quote(statement)}"))

    def serve(self, create=True):
        def is_serving():
            with contextlib.suppress(NotConnected):
                return curl(f"http://{self.address}/invoices/0").status == 404
            return False
        if create:
            self.assert_exit(0, self.shell(JOB))
        server = self.enterContext(self.process(f"exec {RUN_SERVER}"))
        self.addCleanup(server.kill)
        wait_until(is_serving, "Django", 60)

    def invoice(self, key):
        """Returns the state of the invoice, and its number without the year."""
        shown = json.loads(curl(f"http://{self.address}/invoices/{key}").body)
        return shown["state"], shown["number"] and int(shown["number"][-5:])

    def post(self, path, form="", status=302):
        self.assertEqual(status, curl("-d", form, f"http://{self.address}/{path}").status)

    def order(self, customer="Ada", status=302):
        self.post("invoices", f"customer={customer}&cents=4200", status)

    def assert_invoices(self, *expected):
        self.assertEqual(expected, tuple(self.invoice(key + 1) for key in range(len(expected))))

    def assert_job_finishes(self, *expected):
        self.assert_exit(0, self.shell(JOB))
        self.assert_invoices(*expected)
        self.assertIn("differences: 0", self.assert_exit(0, self.shell(CHECK)).out)

    def test_the_session_on_the_examples_page_works(self):
        def without_today(text):
            return re.sub(r"\b20\d\d(-\d\d-\d\d)?\b", "<today>", text).strip()
        self.serve(create=False)
        for command, expected in session("examples/billing/README.md", "Using it"):
            answer = self.assert_exit(0, self.shell(f"{command} 2>&1"))
            self.assertEqual(without_today(expected), without_today(answer.out), command)

    def test_a_database_of_the_released_example_works_without_a_migration(self):
        reference = seeded_uuid()
        fingerprint = hashlib.sha256(f"{reference} 2024-03-31 4200 Ada".encode()).hexdigest()
        self.sql(f"""DROP TABLE billing_invoice;
            CREATE TABLE billing_invoice (
                id bigserial PRIMARY KEY, reference uuid NOT NULL UNIQUE, date date NOT NULL,
                customer varchar(100) NOT NULL, cents integer NOT NULL, state varchar(8) NOT NULL,
                number varchar(100) UNIQUE);
            INSERT INTO billing_invoice
            VALUES (DEFAULT, '{reference}', '2024-03-31', 'Ada', 4200, 'pending')""")
        self.assert_exit(0, self.shell(f"{JOB} --settings billing.settings"))
        self.assertIn(f"{reference},SHOP-2024-00001,2024-03-31,{fingerprint},issued,\n",
                      self.shell("django-admin invoices export").out)

    def test_a_request_that_is_rolled_back_takes_no_number(self):
        self.serve()
        # This constraint fails at the last moment, in the commit.
        self.sql("ALTER TABLE billing_invoice ADD UNIQUE (customer) INITIALLY DEFERRED")
        self.order("Ada")
        self.order("Ada", status=500)
        self.order("", status=400)
        self.order("Charles")
        self.assertEqual(("issued", 2), self.invoice(3))
        self.assert_job_finishes(("issued", 1))

    def test_a_committed_request_succeeds_whatever_fails_and_the_job_finishes_it(self):
        self.serve(create=False)
        self.order()
        self.assert_invoices(("pending", None))
        self.assert_job_finishes(("issued", 1))

        self.sql("ALTER TABLE billing_invoice ADD CONSTRAINT fault CHECK (id = 1 OR number ISNULL)")
        self.order()
        self.assert_exit(1, self.shell(JOB), "invoice 2: .*fault")
        self.sql("ALTER TABLE billing_invoice DROP CONSTRAINT fault")
        for fault in (self.node.pause, self.node.kill):
            fault()
            began = time.monotonic()
            self.order()
            report("a Django request without a node, s", time.monotonic() - began)
        self.post("invoices/3/cancel")
        self.assert_invoices(("issued", 1), ("pending", None), ("canceled", None),
                             ("pending", None))
        self.node.rejoin()
        self.assert_job_finishes(("issued", 1), ("issued", 2), ("void", None), ("issued", 3))

    def test_a_worker_has_time_for_the_next_node_if_one_hangs(self):
        self.assert_exit(0, self.shell(JOB))
        hanging = self.new_cluster(1)[1]
        hanging.pause()
        self.addCleanup(hanging.resume)
        self.nodes.insert(0, hanging.http)
        self.serve(create=False)
        self.order()
        self.assert_invoices(("issued", 1))

    def test_a_number_that_arrives_after_a_cancellation_is_voided(self):
        def pass_on(request):
            return response(200, curl("-X", "PUT", "-H", "Accept: application/json",
                                      f"http://{self.node.http}{request.target}").text)

        def cancel_and_pass_on(request):
            self.sql("UPDATE billing_invoice SET state = 'canceled'")
            return pass_on(request)
        self.serve(create=False)
        self.order()
        self.nodes = [ScriptedServer(self, [pass_on, cancel_and_pass_on]).address]
        self.assert_exit(0, self.shell(JOB))
        self.nodes = [self.node.http]
        self.assert_job_finishes(("void", 1))

    def test_the_first_invoice_after_local_midnight_belongs_to_the_new_year(self):
        self.assert_exit(0, self.shell(JOB))
        program = """if True:
            from datetime import datetime
            from django.utils import timezone
            from billing.models import Invoice
            for utc in ("22:59", "23:01"):
                timezone.now = lambda now=datetime.fromisoformat(f"2024-12-31 {utc}+00:00"): now
                invoice = Invoice(customer="Ada", cents=4200)
                invoice.issue()
                invoice.refresh_from_db()
                print(invoice.date, invoice.number)"""
        answer = self.assert_exit(0, self.shell(f"django-admin shell -c {shlex.quote(program)}"))
        self.assertEqual("2024-12-31 SHOP-2024-00001\n2025-01-01 SHOP-2025-00001\n", answer.out)

    def test_a_changed_invoice_a_reused_reference_and_a_number_ahead_are_refused(self):
        self.serve()
        for _ in range(4):
            self.order()
        self.sql("UPDATE billing_invoice SET cents = 1 WHERE id = 1")
        self.assertRegex(self.assert_exit(1, self.shell(CHECK)).out,
                         r"(?s)^changed: \S+-00001 .*differences: 1\n")
        self.assert_exit(1, self.shell("psql billing -c 'DELETE FROM billing_invoice'"), "ticketd:")
        self.sql("DROP TRIGGER ticketd_guard ON billing_invoice")
        # Other invoices have the references of 2 and 3. Invoice 4 has only lost its number.
        self.sql("""UPDATE billing_invoice SET state = 'pending', number = NULL WHERE id > 1;
                    UPDATE billing_invoice SET customer = 'Charles' WHERE id IN (2, 3)""")
        self.post("invoices/3/cancel")
        self.assert_exit(1, self.shell(JOB), "invoice 2: 422 .*\ninvoice 3: 422 .*\n$")
        self.assert_invoices(("issued", 1), ("pending", None), ("canceled", None), ("issued", 4))
        self.sql("UPDATE billing_invoice SET number = replace(number, '00004', '00009')")
        self.order()
        self.assert_exit(1, self.shell(JOB), "invoice 5: 409 .*is behind.*-00009")


if __name__ == "__main__":
    main()
