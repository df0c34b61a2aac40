"""Clerks post invoices in Tryton with the module of examples/tryton. After each test, the job and
`ticketd series check` must account for every number. scripts/tryton starts this program.

The tests install the module with the manual's commands. They share one company, so begin with the
first failure."""

import contextlib
import csv
import datetime
import itertools
import re
from concurrent.futures import ThreadPoolExecutor, wait
from decimal import Decimal
from pathlib import Path

from installation import TIMEOUT_S, WAITERS, Installation, manual
from office import Company, Dialog, ServerError
from support.harness import Cluster, ProcessTest, close_cleanly, main, wait_until
from support.postgres import Postgres

DAY = datetime.timedelta(days=1)
DATES = (datetime.date(2024, 1, 1) + days * DAY for days in itertools.count(step=5))
EARLIER_YEAR = datetime.date(2023, 6, 1)


class TrytonTest(ProcessTest):
    """The tests share a company that has invoices from before ticketd. Each has its own dates."""

    @classmethod
    def setUpClass(cls):
        cls.threads = cls.enterClassContext(ThreadPoolExecutor(4))
        cls.postgres = cls.enterClassContext(Postgres())
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.tryton = Installation(cls.cluster.begin(3), cls.postgres)
        cls.addClassCleanup(cls.tryton.kill)
        cls.tryton.create_database()
        cls.tryton.start()
        cls.company = Company(cls.tryton.port)
        cls.company.open_year(2023, "forgotten")
        cls.journal = cls.company.open_year(2024, "invoices")
        cls.clerk = cls.company.hire("ann")
        cls.clerk.post(*map(cls.company.draft, (EARLIER_YEAR, next(DATES), next(DATES))))
        cls.tryton.kill()
        for step in ("pip install", "trytond-admin", "series import"):
            cls.tryton.run(manual(step))
        cls.postgres.sql("tryton", Path(__file__).with_name("gates.sql").read_text("utf-8"))
        cls.tryton.start()

    def setUp(self):
        self.date = next(DATES)
        self.earlier_numbers = len(self.register())
        self.invoice = self.company.draft(self.date)

    def numbers(self, *places):
        """Returns the numbers at these places among those that this test takes, from 1."""
        return [f"INV-2024-{self.earlier_numbers + place:05}" for place in places]

    def register(self):
        text = self.tryton.run("ticketd series list invoices --period 2024 --csv")
        return list(csv.DictReader(text.splitlines()))

    def states(self):
        return [line["state"] for line in self.register()[self.earlier_numbers:]]

    def settle(self, code=0):
        return self.tryton.run(manual("settle") + " --wait 0", code)

    def audit(self):
        """Settles and checks all numbers. Returns the states of those that this test took."""
        self.assertIn("doubtful: 0, waiting: 0", self.settle())
        self.assertIn("differences: 0", self.tryton.run(manual("check") + " --ignore-last 0"))
        issued = ["|".join((line["text"], line["reference"], line["date"]))
                  for line in self.register() if line["state"] == "issued"]
        self.assertEqual(issued, self.postgres.sql("tryton", """
            SELECT number, coalesce(ticketd_reference, number),
                   coalesce(accounting_date, invoice_date) AS date
            FROM account_invoice WHERE number LIKE 'INV-2024-%' ORDER BY date, number"""))
        return self.states()

    def fail_after_the_take(self):
        self.company.admin.call("account.journal.period.close", [self.journal])
        try:
            self.assertRaisesRegex(Dialog, "closed journal", self.clerk.post, self.invoice)
        finally:
            self.company.admin.call("account.journal.period.reopen", [self.journal])
        self.assertEqual(["issued"], self.states())
        self.assertIsNone(self.clerk.read(self.invoice, "number"))

    @contextlib.contextmanager
    def posting_held_at(self, gate, *more_invoices):
        """Yields the future of a posting that has taken one number, and waits at the gate."""
        with self.tryton.closed_gate(gate) as is_waiting:
            posting = self.threads.submit(self.clerk.post, self.invoice, *more_invoices)
            wait_until(lambda: is_waiting() or posting.done(), gate, TIMEOUT_S)
            if posting.done():
                self.fail(f"{posting.result()} did not wait at {gate}")
            self.assertEqual(["issued"], self.states())
            yield posting

    def kill_tryton_at(self, gate):
        with self.posting_held_at(gate) as posting:
            self.tryton.kill()
            self.tryton.start()
            self.assertRaises(ConnectionError, posting.result)
            self.assertIn("voided: 0, doubtful: 0, waiting: 1", self.settle())
        self.tryton.wait_for_postings()


class Posting(TrytonTest):
    # --- Rollbacks --------------------------------------------------------------------------------

    def test_the_job_voids_the_number_of_a_failed_posting_and_the_draft_gets_a_new_one(self):
        self.fail_after_the_take()
        self.assertIn("issued but unused", self.tryton.run(manual("check") + " --ignore-last 0", 1))
        self.assertEqual(["void"], self.audit())
        self.assertEqual(self.numbers(2), self.clerk.post(self.invoice))
        self.assertEqual(["void", "issued"], self.audit())

    def test_a_draft_with_a_corrected_price_keeps_its_number(self):
        self.fail_after_the_take()
        self.tryton.run(manual("settle"))
        self.clerk.change(self.invoice, lines=[
            ("write", self.clerk.read(self.invoice, "lines"), {"unit_price": Decimal(90)})])
        self.assertEqual(self.numbers(1), self.clerk.post(self.invoice))
        self.assertEqual(["issued"], self.audit())

    def test_a_draft_with_a_later_date_gets_a_new_number(self):
        self.fail_after_the_take()
        self.clerk.change(self.invoice, invoice_date=self.date + DAY)
        self.assertEqual(self.numbers(2), self.clerk.post(self.invoice))
        self.assertEqual(["void", "issued"], self.audit())

    def test_the_number_of_a_deleted_draft_is_voided(self):
        self.fail_after_the_take()
        self.clerk.call("account.invoice.delete", [self.invoice])
        self.assertEqual(["void"], self.audit())

    def test_the_number_of_a_refund_that_is_rolled_back_is_voided(self):
        self.clerk.post(self.invoice)
        credit_note = self.clerk.refund(self.invoice, self.date)
        self.assertEqual(self.numbers(2), [self.clerk.read(credit_note, "number")])
        # Tryton posts the second credit note before it notices that the invoice is canceled.
        self.assertRaisesRegex(Dialog, "not posted", self.clerk.refund, self.invoice, self.date)
        self.assertEqual(["issued", "issued", "void"], self.audit())

    def test_tryton_claims_again_when_it_repeats_a_transaction_by_itself(self):
        with self.posting_held_at("storing_the_number") as posting:
            [waiter] = self.postgres.sql("tryton", f"SELECT virtualtransaction {WAITERS}")
            self.postgres.sql("tryton", f"SELECT pg_cancel_backend(pid) {WAITERS}")
            again = f"SELECT pid {WAITERS} AND virtualtransaction <> '{waiter}'"
            wait_until(lambda: self.postgres.sql("tryton", again), "another attempt", TIMEOUT_S)
        self.assertEqual(self.numbers(1), posting.result())
        self.assertEqual(["issued"], self.audit())

    def test_several_clerks_post_and_give_up_while_the_job_runs(self):
        def post(clerk, invoice):
            try:
                return clerk.post(invoice)
            except ServerError as error:  # Tryton tries only six times to lock its sequence
                self.assertRegex(str(error), "^could not (obtain lock|serialize access)")
                return None

        def work(clerk):
            for _ in range(2):
                invoice = self.company.draft(self.date)
                wait_until(lambda invoice=invoice: post(clerk, invoice), "a turn", TIMEOUT_S)
            overdue = self.company.draft(self.date, payment_term=self.company.payment_term(0))
            with self.assertRaisesRegex(Dialog, "in the past"):
                wait_until(lambda: post(clerk, overdue), "a turn", TIMEOUT_S)

        clerks = [self.clerk, *map(self.company.hire, ("bob", "cy", "dee"))]
        shifts = [self.threads.submit(work, clerk) for clerk in clerks]
        while wait(shifts, timeout=0.5).not_done:
            self.settle()
        for shift in shifts:
            shift.result()
        self.assertCountEqual(["issued"] * 8 + ["void"] * 4, self.audit())

    # --- Tryton's own rules -----------------------------------------------------------------------

    def test_tryton_still_refuses_a_date_before_that_of_a_posted_invoice(self):
        self.clerk.post(self.company.draft(self.date + DAY))
        self.assertRaisesRegex(Dialog, 'the sequence "invoices" has already been used',
                               self.clerk.post, self.invoice)
        self.clerk.change(self.invoice, accounting_date=self.date + DAY)
        self.assertEqual(self.numbers(3), self.clerk.post(self.invoice))
        self.assertEqual(["issued", "void", "issued"], self.audit())

    def test_dates_stay_in_order_if_an_earlier_invoice_overtakes_a_failed_one(self):
        self.fail_after_the_take()
        self.clerk.post(self.company.draft(self.date - DAY))
        self.clerk.post(self.invoice)
        self.assertEqual(["void", "issued", "issued"], self.audit())

    def test_a_copy_has_no_reference_and_gets_its_own_number(self):
        self.clerk.post(self.invoice)
        [copy] = self.clerk.call("account.invoice.copy", [self.invoice],
                                 {"invoice_date": self.date})
        self.assertIsNone(self.clerk.read(copy, "ticketd_reference"))
        self.assertEqual(self.numbers(2), self.clerk.post(copy))
        self.assertEqual(["issued", "issued"], self.audit())

    def test_the_table_refuses_a_number_without_a_claim_and_keeps_a_posted_one(self):
        write = f"""UPDATE account_invoice SET number = 'by hand', sequence = (
                        SELECT min(id) FROM ir_sequence_strict) WHERE id = {self.invoice}"""
        self.assertRaisesRegex(AssertionError, "its claim", self.postgres.sql, "tryton", write)
        self.clerk.post(self.invoice)
        self.assertRaisesRegex(AssertionError, "never change", self.postgres.sql, "tryton", write)
        self.assertEqual(["issued"], self.audit())

    def test_a_supplier_invoice_gets_its_number_from_tryton(self):
        self.assertEqual(["SUP-2024-00001"], self.clerk.post(self.company.draft(self.date, "in")))
        self.assertEqual([], self.audit())

    def test_the_clerk_reads_refusals_until_the_series_exists_and_has_the_old_invoices(self):
        invoice = self.company.draft(EARLIER_YEAR)
        self.assertRaisesRegex(Dialog, "got no number.*forgotten", self.clerk.post, invoice)
        self.tryton.run("ticketd series create forgotten --format 'INV-{year}-{number:5}'")
        self.assertRaisesRegex(Dialog, "got no number.*INV-2023-00001", self.clerk.post, invoice)
        self.tryton.run(manual("series import").replace("invoices", "forgotten"))
        self.assertEqual(["INV-2023-00002"], self.clerk.post(invoice))
        self.assertEqual([], self.audit())
        self.tryton.run(manual("check").replace("invoices", "forgotten") + " --ignore-last 0")

    # --- Kills ------------------------------------------------------------------------------------

    def test_a_draft_keeps_its_number_if_tryton_is_killed_after_the_take(self):
        self.kill_tryton_at("storing_the_number")
        self.assertIsNone(self.clerk.read(self.invoice, "number"))
        self.assertEqual(self.numbers(1), self.clerk.post(self.invoice))
        self.assertEqual(["issued"], self.audit())

    def test_an_invoice_that_commits_after_tryton_was_killed_is_not_voided(self):
        self.kill_tryton_at("committing")
        self.assertEqual(["issued"], self.audit())

    def test_a_number_is_doubtful_if_postgresql_is_killed_during_the_commit(self):
        with self.posting_held_at("committing") as posting:
            self.postgres.kill()
        error = posting.exception()
        self.postgres.start()
        self.tryton.kill()  # its pool may still have dead connections
        self.tryton.start()
        self.assertIsInstance(error, ServerError)
        self.assertEqual(self.numbers(2), self.clerk.post(self.invoice))
        doubtful = re.findall(r"(?m)^doubtful\tinvoices\t(\S+)", self.settle(code=1))
        self.assertEqual((self.numbers(1), ["issued", "issued"]), (doubtful, self.states()))
        self.tryton.run(manual("settle").replace("settle", "void") + f" {doubtful[0]}")
        self.assertEqual(["void", "issued"], self.audit())

    def test_a_posting_continues_if_the_leader_is_killed_between_two_takes(self):
        with self.posting_held_at("between_two_takes", self.company.draft(self.date)) as posting:
            leader = self.cluster.leader()
            leader.kill()
            self.addCleanup(leader.rejoin)
        self.assertCountEqual(self.numbers(1, 2), posting.result())
        self.assertEqual(["issued", "issued"], self.audit())

    def test_the_clerk_is_told_to_try_again_if_all_nodes_are_killed_between_two_takes(self):
        second = self.company.draft(self.date)
        with self.posting_held_at("between_two_takes", second) as posting:
            self.cluster.kill()
        posting.exception()
        for node in self.cluster.nodes.values():
            node.rejoin()
        self.assertRaisesRegex(Dialog, "got no number.*Try again later", posting.result)
        self.assertCountEqual(self.numbers(1, 2), self.clerk.post(self.invoice, second))
        self.assertEqual(["issued", "issued"], self.audit())


if __name__ == "__main__":
    main()
