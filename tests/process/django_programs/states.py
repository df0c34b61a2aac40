"""Each state of a document with each operation, and the choices of the job and of `highest`.
django_library_test.py runs these next to cases.py."""
# pylint: disable=import-error,no-name-in-module

import contextlib
import csv
import datetime
import itertools
import logging
from unittest import mock

from django.core.management import CommandError, call_command
from django.db import connection, router, transaction
from django.db.models import ProtectedError
from django.test import TransactionTestCase
from shop.models import Invoice, Note, Receipt, Refund, Voucher
from shop.test_cases import DATE, command, draft, register, rolled_back, stored

import ticketd
from ticketd.django import conf
from ticketd.django.models import Series
from ticketd.django.testing import throwaway

# The steps that lead to each state, the state of the row, whether the row has the number, and the
# state in the register.
STATES = {"draft": ("", "draft", False, None),
          "pending": ("issue-unsent", "pending", False, None),
          "taken": ("issue-unanswered", "pending", False, "issued"),
          "issued": ("issue", "issued", True, "issued"),
          "withdrawn": ("issue-unsent cancel-unsent", "canceled", False, None),
          "overtaken": ("issue-unanswered cancel-unsent", "canceled", False, "issued"),
          "canceled": ("issue cancel-unsent", "canceled", True, "issued"),
          "voided": ("issue cancel-unanswered", "canceled", True, "void"),
          "void": ("issue cancel", "void", True, "void"),
          "dropped": ("cancel", "void", False, "void")}
TRANSITIONS = """
               issue      issue-unsent  cancel   cancel-unsent  job      save       delete
    draft      issued     pending       dropped  withdrawn      draft    draft      gone
    pending    issued     pending       dropped  withdrawn      issued   pending    pending
    taken      issued     taken         void     overtaken      issued   taken      taken
    issued     issued     issued        void     canceled       issued   issued     issued
    withdrawn  withdrawn  withdrawn     dropped  withdrawn      dropped  withdrawn  withdrawn
    overtaken  overtaken  overtaken     void     overtaken      void     overtaken  overtaken
    canceled   canceled   canceled      void     canceled       void     canceled   canceled
    voided     voided     voided        void     voided         void     voided     voided
    void       void       void          void     void           void     void       void
    dropped    dropped    dropped       dropped  dropped        dropped  dropped    dropped"""
ONLY_AFTER_COMMIT = {"pending", "taken", "withdrawn", "overtaken"}
DAY = datetime.timedelta(1)


def perform(step, document):
    cluster = conf.client().cluster
    ask = cluster.ask

    def troubled(request):
        reply = None if step.endswith("-unsent") else ask(request)
        if reply is None or (not step.isalpha() and request.method != "GET"):
            raise ticketd.Unavailable("lost")
        return reply
    with mock.patch.object(cluster, "ask", troubled), contextlib.suppress(ProtectedError):
        if step == "job":
            return command("job", document.series.name)
        return getattr(document, step.partition("-")[0])()


def rows_of(model):
    return model.objects.using(router.db_for_write(model))


def document_in(state, model):
    """Returns an instance that still is a draft, while its row has this state."""
    stale = model.objects.create(date=DATE)
    for step in STATES[state][0].split():
        perform(step, rows_of(model).get(pk=stale.pk))
    return stale


class States(TransactionTestCase):
    databases = "__all__"

    def setUp(self):
        self.enterContext(throwaway())
        with connection.cursor() as cursor:  # Django empties only the tables of models
            cursor.execute("DROP SCHEMA ticketd CASCADE")
        call_command("migrate", verbosity=0)
        self.enterContext(mock.patch.object(logging.getLogger("ticketd.django"), "disabled", True))

    def assert_state(self, state, row):
        _, own, has_number, registered = STATES[state]
        line = row.reference and conf.client().series(row.series.name).lookup(row.reference)
        self.assertEqual((own, line.text if has_number else None, row.reference and registered),
                         (row.state, row.number, line and line.state))

    def assert_leads_to(self, expected, model, state, operation):
        """The instance is stale at first, and the operation is done twice."""
        document = document_in(state, model)
        rows = rows_of(model).filter(pk=document.pk)
        before = rows.get()
        document.date += DAY
        if expected == "gone":
            perform(operation, document)
            self.assertFalse(rows.exists())
            return
        is_edited = state == "draft" and operation in ("issue", "issue-unsent", "save")
        for is_first in (True, False):
            result = perform(operation, document)
            self.assert_state(expected, row := rows.get())
            self.assertEqual(DATE + is_edited * DAY, row.date)
            self.assertIn(before.reference, (None, row.reference))
            if operation != "job":
                self.assertEqual((row.state, row.number), (document.state, document.number))
            if operation.startswith("issue"):
                self.assertEqual(is_first and state == "draft", result)

    def test_each_operation_leads_from_each_state_to_the_right_one(self):
        operations, *rows = map(str.split, TRANSITIONS.strip().splitlines())
        for model, (state, *results) in itertools.product((Note, Voucher), rows):
            for operation, expected in zip(operations, results):
                if model is Note or not ONLY_AFTER_COMMIT & {state, expected}:
                    with self.subTest(f"{operation} of a {model.__name__} that is {state}"):
                        self.assert_leads_to(expected, model, state, operation)

    def test_a_late_reply_undoes_nothing_that_happened_meanwhile(self):
        cluster = conf.client().cluster
        ask = cluster.ask
        for meanwhile, expected in (("issue", "issued"), ("job", "issued"), ("save", "issued"),
                                    ("cancel", "void"), ("cancel-unsent", "overtaken")):
            document = document_in("draft", Note)
            rows = rows_of(Note).filter(pk=document.pk)

            def reply_late(request, step=meanwhile, rows=rows):
                reply = ask(request)
                with mock.patch.object(cluster, "ask", ask):
                    perform(step, rows.get())
                return reply
            with mock.patch.object(cluster, "ask", reply_late):
                document.issue()
            with self.subTest(meanwhile):
                self.assert_state(expected, rows.get())

    def test_copies_and_rollbacks_leave_each_state_alone_and_the_export_knows_it(self):
        (invoice := draft(Invoice)).issue()
        expected = [(str(invoice.reference), invoice.number, "issued")]
        for state in STATES:
            document = document_in(state, Refund)
            rows = Refund.objects.filter(pk=document.pk)
            with rolled_back():
                document.issue()
                document.cancel()
            for copy in (document, rows.get(), document):
                copy.pk = None
                copy.save()
                self.assert_state("draft", Refund.objects.get(pk=copy.pk))
            self.assert_state(state, row := rows.get())
            if row.state not in ("draft", "pending"):
                expected.append((str(row.reference), row.number or "",
                                 row.state.replace("canceled", "void")))
        self.assertCountEqual(expected, [
            (line["reference"], line["number"], line["state"])
            for line in csv.DictReader(command("export", "invoices").splitlines())])

    def test_the_last_decision_of_a_transaction_counts(self):
        for model, lines in ((Invoice, []), (Receipt, ["void"])):
            with transaction.atomic():
                (document := draft(model)).issue()
                document.cancel()
            self.assertEqual(("void", lines), (document.state, register(model)))

    def test_a_draft_gets_its_own_number_after_each_rollback_or_failure(self):
        drafts = draft(Receipt), draft(Receipt)
        for document in 2 * drafts:
            with rolled_back():
                document.issue()
            self.assertRaises(ticketd.Unavailable, perform, "issue-unanswered", document)
        for document in drafts[::-1]:
            document.issue()
        self.assertEqual([("issued", 1), ("issued", 2)], stored(Receipt))

    def test_two_series_with_one_format_share_nothing(self):
        for model, fields in 2 * [(Receipt, {"cents": 1})] + [(Voucher, {})]:
            with rolled_back():
                model(date=DATE, **fields).issue()
        self.assertIn("voided: 3,", command("job", "--wait=0"))
        draft(Receipt).issue()
        Voucher(date=DATE).issue()
        self.assertEqual([("issued", 3), ("issued", 2)], stored(Receipt) + stored(Voucher))
        self.assertNotIn("R-2024-0003", command("export", "vouchers"))

    def test_the_job_goes_by_date_and_only_an_outage_stops_it(self):
        references = [Refund.objects.create(date=DATE + days * DAY, state="pending").reference
                      for days in (1, 0, 0)]
        for error, order in ((ticketd.Unavailable(), [1]), (ticketd.Refusal({"status": 503}), [1]),
                             (ValueError(), [1, 2, 0]),
                             (ticketd.Refusal({"status": 409}), [1, 2, 0])):
            with mock.patch.object(ticketd.Series, "take", side_effect=error) as take:
                self.assertRaises(CommandError, command, "job", "invoices")
            self.assertEqual(order, [references.index(call.args[0]) for call in take.mock_calls])
        note = document_in("pending", Note)
        with mock.patch.object(Invoice.series, "create", side_effect=ticketd.Error("refused")):
            self.assertRaisesRegex(CommandError, "invoices: refused", command, "job")
        self.assert_state("issued", rows_of(Note).get(pk=note.pk))

    def test_the_newest_number_may_be_in_any_table_and_in_a_row_of_any_state(self):
        for text, restart, *numbers in (
                ("{number}", "never", "10", "9"), ("{number:2}", "never", "100", "89"),
                ("{day}.{month}.{yy}+{number}", "yearly", "01.02.24+2", "31.03.24+1"),
                ("{yy}{month}{day}-{number}", "daily", "240331-1", "240330-2"),
                ("{yy}{month}-{number}", "monthly", "2403-1", "2303-2"),
                ("{year}-{number}", "yearly", "2023-1", "another format")):
            series = Series("any", format=text, restart=restart)
            with self.subTest(text), rolled_back():
                Refund.objects.bulk_create(Refund(date=DATE, number=each) for each in numbers)
                tables = [Refund.objects.filter(number=each) for each in ("none", *numbers)]
                for order in (tables, tables[::-1], [Refund.objects.all()]):
                    self.assertEqual(numbers[0], series.newest_number(order, DATE, None))
        for year, counter in ((2022, 9), (2023, 1), (2025, 9)):
            Refund.objects.create(date=DATE.replace(year), number=f"INV-{year}-{counter:05}")
        self.assertEqual("INV-2023-00001", draft(Invoice).newest_number())
        for counter, state in enumerate(("issued", "canceled", "void"), 1):
            for branch, number in (("north", counter), ("south", counter + 5)):
                Note.objects.create(date=DATE, state=state, number=f"{number}/{branch}")
            self.assertEqual(f"{counter}/north", document_in("draft", Note).newest_number())

    def test_a_void_reads_the_newest_number_only_if_it_finds_none(self):
        for state, end, calls in (("issued", "void", 0), ("draft", "canceled", 1)):
            document = document_in(state, Refund)
            with mock.patch.object(Refund, "newest_number", return_value="INV-2024-99999") as read:
                document.cancel()
            document.refresh_from_db()
            self.assertEqual((end, calls), (document.state, read.call_count))

    def test_each_setting_reaches_the_client_of_the_job_and_that_of_workers(self):
        with mock.patch.object(conf, "Client", dict):
            for token in ("first", "second"):
                shared = {"nodes": ("a", "b"), "token": token, "ca_file": "c"}
                with self.settings(TICKETD={"NODES": ["a", "b"], "TOKEN": token, "CA_FILE": "c",
                                            "RETRY_SECONDS": 9, "WORKER_SECONDS": 6}):
                    self.assertEqual(shared | {"retry_seconds": 9}, conf.client())
                    self.assertEqual(shared | {"retry_seconds": 6, "timeout": 2},
                                     conf.client(for_worker=True))
