"""Tests of ticketd.django. django_library_test.py runs them in the project of
docs/invoices/django.md."""
# pylint: disable=import-error,no-name-in-module,too-few-public-methods

import contextlib
import datetime
import io
import os
import threading
from concurrent.futures import ThreadPoolExecutor
from unittest import mock

from django.core.exceptions import ImproperlyConfigured
from django.core.management import CommandError, call_command
from django.db import NotSupportedError, connection, connections, router, transaction
from django.db.models import ProtectedError
from django.db.models.signals import post_save
from django.test import TestCase, TransactionTestCase
from django.utils import timezone
from shop.models import Invoice, Note, NoteProxy, Receipt, Refund

from ticketd import errors, testing
from ticketd.django.conf import client
from ticketd.django.models import Series, entering
from ticketd.django.testing import throwaway

DATE = datetime.date(2024, 3, 31)


def draft(model, using="default"):
    return model.objects.using(using).create(cents=1, date=DATE)


def enter_receipt(**fields):
    with entering():
        Receipt.objects.create(cents=1, date=DATE, state="issued", **fields)


def stored(model, using="default"):
    return [(row.state, row.number and int(row.number[-4:]))
            for row in model.objects.using(using).order_by("pk")]


def register(model):
    return [line.state for line in client().series(model.series.name).register()]


def command(*words):
    call_command("ticketd", *words, stdout=(out := io.StringIO()))
    return out.getvalue()


@contextlib.contextmanager
def rolled_back(using="default"):
    with transaction.atomic(using):
        yield
        transaction.set_rollback(True, using)


@mock.patch.dict(os.environ, TICKETD_THROWAWAY="")
class WithoutThrowaway(TestCase):
    def test_neither_recipe_nor_the_job_talks_to_ticketd(self):
        for model in (Invoice, Receipt):
            issued = model.objects.create(cents=1, state="issued", reference="1" * 32)
            for call in (draft(model).issue, issued.cancel, lambda: command("job")):
                self.assertRaisesRegex(ImproperlyConfigured, "TEST_RUNNER", call)
            self.assertEqual([("issued", None), ("draft", None)], stored(model))

    def test_check_finds_a_mistyped_setting(self):
        call_command("check", stdout=io.StringIO())
        for setting, message in (({"NODE": ""}, "'NODE'"), ({"NODES": ["htp://127.0.0.1"]}, "URL"),
                                 ({"WORKER_SECONDS": "2"}, "str"), ("a text", "keys")):
            with self.settings(TICKETD=setting):
                self.assertRaisesRegex(CommandError, f"E004.*{message}", call_command, "check")


class Cases(TransactionTestCase):
    databases = "__all__"

    def setUp(self):
        self.enterContext(throwaway())

    def test_a_stale_instance_undoes_neither_a_number_nor_a_cancellation(self):
        for model in (Invoice, Receipt):
            document = draft(model)
            stale = model.objects.get()
            document.issue()
            stale.cents, stale.date = 2, None
            stale.save()
            self.assertEqual((2, DATE, document.reference, document.number),
                             model.objects.values_list("cents", "date", "reference", "number")[0])
            document.cancel()
            stale.save()
            self.assertFalse(stale.issue())
            self.assertEqual(([("void", 1)], ["void"]), (stored(model), register(model)))

    def test_only_drafts_can_be_deleted(self):
        for model, fields in ((Invoice, {"cents": 1}), (Receipt, {"cents": 1}), (NoteProxy, {})):
            document = model.objects.create(date=DATE, **fields)
            rows = model.objects.using(router.db_for_write(model))
            stale = rows.get()
            for step in (document.issue, document.cancel):
                step()
                self.assertRaises(ProtectedError, stale.delete)
                self.assertRaises(ProtectedError, rows.delete)
            model.objects.create(**fields).delete()
            self.assertEqual(document, rows.get())
        refund = Refund.objects.create(invoice=draft(Invoice), state="pending")
        self.assertRaisesRegex(ProtectedError, "refund .* pending", refund.invoice.delete)

    def test_a_take_inside_a_transaction_needs_no_earlier_job(self):
        with testing.throwaway():
            draft(Receipt).issue()
            with rolled_back():
                draft(Receipt).issue()
            self.assertIn("voided: 1, doubtful: 0,", command("job", "--wait=0"))
            self.assertEqual("", command("job", "invoices"))

    def test_old_numbers_block_nothing_and_the_job_reports_an_edited_format(self):
        enter_receipt(reference="old", number="X0077")
        draft(Receipt).issue()
        with mock.patch.object(Receipt, "series", Series("receipts", format="Q-{year}-{number}")):
            self.assertRaisesRegex(CommandError, "^receipts: 409", command, "job")

    def test_a_copy_gets_its_own_number(self):
        for model in (Invoice, Receipt):
            document = draft(model)
            with transaction.atomic():
                document.issue()
                document.pk = None
                document.save()
            self.assertIsNone(document.number)
            copy = model.objects.get(state="issued")
            copy.pk = None
            copy.issue()
            self.assertEqual([("issued", 1), ("draft", None), ("issued", 2)], stored(model))

    def test_only_one_of_several_clerks_issues_a_draft(self):
        def post(document):
            barrier.wait(60)
            try:
                return document.issue()
            finally:
                connections.close_all()
        barrier = threading.Barrier(4)
        for model in (Invoice, Receipt):
            draft(model)
            with ThreadPoolExecutor(4) as clerks:
                self.assertEqual(1, sum(clerks.map(post, [model.objects.get() for _ in range(4)])))
            self.assertEqual(([("issued", 1)], ["issued"]), (stored(model), register(model)))

    def test_a_signal_that_also_issues_takes_no_second_number(self):
        def issue(instance, created, **_):
            if created:
                Receipt.objects.get(pk=instance.pk).issue()
        post_save.connect(issue, Receipt)
        self.addCleanup(post_save.disconnect, issue, Receipt)
        Receipt(cents=1, date=DATE).issue()
        self.assertEqual(["issued"], register(Receipt))

    def test_a_number_from_a_rollback_is_never_saved_and_the_job_voids_it(self):
        for using in ("default", "second"):
            for receipt in (draft(Receipt, using), Receipt(cents=1, date=DATE)):
                with rolled_back(using):
                    receipt.issue(using)
                receipt.save()
            self.assertEqual([("draft", None)] * 2, stored(Receipt, using))
        self.assertIn("voided: 2,", command("job", "--wait=0", "--database=second"))
        receipt.issue()
        self.assertEqual(["issued", "issued", "void", "void", "issued"], register(Receipt))

    def test_a_person_decides_about_doubtful_numbers(self):
        for _ in range(2):
            with rolled_back():
                (lost := draft(Receipt)).issue()
        with self.assertRaisesRegex(CommandError, "not settled"):
            command("settle", "--wait=0", "--in-a-row=2")
        enter_receipt(reference=lost.reference, number=lost.number)
        command("keep", "receipts", "R-2024-0002")
        with self.assertRaisesRegex(CommandError, "not a doubtful number"):
            command("void", "receipts", "R-2024-0002")
        command("void", "receipts", "R-2024-0001")
        self.assertEqual("voided: 0, doubtful: 0, waiting: 0\n", command("job"))
        self.assertEqual(["void", "issued"], register(Receipt))
        self.assertIn(f"{lost.reference},R-2024-0002,", command("export", "receipts"))

    def test_a_register_that_is_behind_any_model_of_the_series_refuses(self):
        enter_receipt(number="R-2024-0007")
        with transaction.atomic(), self.assertRaises(errors.RegisterBehind):
            draft(Receipt).issue()
        self.assertEqual([("issued", 7), ("draft", None)], stored(Receipt))
        Refund.objects.create(date=DATE, state="issued", number="INV-2024-00007")
        with self.assertLogs("ticketd.django"):
            draft(Invoice).issue()
        Note(date=DATE, state="pending").save()
        with self.assertRaisesRegex(CommandError, r"^invoice \d+: 409 .*-00007"):
            command("job")
        self.assertEqual(["issued"], register(Note))

    def test_the_newest_number_has_the_highest_counter_of_the_period(self):
        for text, restart, newest, *others in (
                ("{number}", None, "10", "8", "old 77"),
                ("A{number:3}", None, "A1000", "A999"),
                ("A{number:3}", None, "A020", "A019", "B100", "A000018"),
                ("{number}/{yy}", None, "10/24", "9/24", "500/23", "11/25"),
                ("{day}.{month}.{year}+{number:3}", "yearly", "01.02.2024+002", "31.03.2024+001"),
                ("{yy}{month}-{number}", "monthly", "2403-2", "2402-100"),
                ("{year}-{number:3}", "never", "2023-002", "2024-001"),
                ("{period}-{number}", None, "a.b-2", "axb-3", "a.b-1-4"),
                ("{year}-{number}", None, "2023-10", "2023-9")):
            series = Series("any", format=text, **({"restart": restart} if restart else {}))
            for using in ("default", "small"):
                with self.subTest(text, using=using), rolled_back(using):
                    table = Refund.objects.using(using)
                    table.bulk_create(Refund(date=DATE, number=each) for each in (newest, *others))
                    self.assertEqual(newest, series.newest_number([table], DATE, "a.b"))

    def test_a_routed_model_waits_for_its_own_database_and_has_the_date_of_the_business(self):
        now = datetime.datetime.fromisoformat("2024-12-31 23:01+00:00")
        with (self.settings(TIME_ZONE="Europe/Berlin"), timezone.override("UTC"),
              mock.patch.object(timezone, "now", lambda: now), transaction.atomic("small")):
            (note := NoteProxy()).issue()
            self.assertEqual([], register(Note))
        self.assertEqual([f"{note.reference},1/north,2025-01-01,note {note.pk},issued,"],
                         command("export", "notes").splitlines()[1:])

    def test_a_wrong_use_is_named(self):
        for words, message in (("export", "invoices, notes, receipts"), ("job typo", "'typo'"),
                               ("void receipts", "NUMBER"), ("settle notes", "InTransaction")):
            self.assertRaisesRegex(CommandError, message, command, *words.split())
        self.assertRaises(NotSupportedError, draft(Receipt, "small").issue)
        with self.settings(TICKETD={"NODE": ""}):
            self.assertRaisesRegex(ImproperlyConfigured, "'NODE'", client)
        sender = client()
        with mock.patch.dict(os.environ), transaction.atomic():
            del os.environ["TICKETD_THROWAWAY"]
            with self.assertRaises(transaction.TransactionManagementError):
                Invoice.take_or_void(1, connection.alias, sender)
        for code, model, name in ((1, Invoice, "series"), (2, NoteProxy, "fingerprint"),
                                  (3, Receipt, "fingerprint")):
            with mock.patch.object(model, name, "wrong"):
                self.assertEqual([f"ticketd.E00{code}"], [each.id for each in model.check()])
