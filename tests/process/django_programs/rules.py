"""Guards, refusals, tenants and the signal. django_tables_test.py runs this next to writes.py."""
# pylint: disable=import-error,no-name-in-module,too-few-public-methods,invalid-name

import contextlib
import io
import itertools
import os
import shlex
import unittest
import uuid
from unittest import mock

from django.contrib import admin
from django.contrib.auth.models import User
from django.core import checks, mail
from django.core.exceptions import ImproperlyConfigured
from django.core.management import CommandError, call_command
from django.db import IntegrityError, connection, models, transaction
from django.test import utils
from shop.models import Child, CreditNote, Customer, Fee, Invoice, Receipt, Rent, Unguarded
from shop.test_writes import DATE, RECIPES, Case, Ways, load, outage, post, sql

from ticketd import errors, testing
from ticketd.cluster import Request
from ticketd.django import conf, refusals, signals
from ticketd.django.models import NumberedAfterCommit, Series, entering
from ticketd.django.testing import Runner

with_claims = unittest.skipUnless(Receipt in RECIPES, "claims need PostgreSQL")


def command(*words):
    call_command("ticketd", *words, stdout=(out := io.StringIO()), stderr=out)
    return out.getvalue()


def put(target):
    conf.client().cluster.ask(Request("PUT", f"/series/{target}", bool))


def issued(model, **fields):
    (document := model(**{"date": DATE, **fields})).issue()
    return document


def stored(model):
    return list(model.objects.order_by("pk").values_list("state", "number"))


class Guards(Case):
    def test_a_dump_can_be_loaded_after_a_flush_and_the_guard_stays(self):
        for model in RECIPES:
            issued(model)
            issued(model).cancel()
        before = list(map(stored, RECIPES))
        call_command("dumpdata", output="dump.json", verbosity=0)
        call_command("flush", interactive=False, inhibit_post_migrate=True)
        self.assertEqual([], stored(Invoice))
        call_command("loaddata", "dump.json", verbosity=0)
        self.assertEqual(before, list(map(stored, RECIPES)))
        for model in RECIPES:
            self.assertRaisesRegex(IntegrityError, "ticketd: ", model.objects.update, number=None)

    def test_a_fixture_moves_a_document_forward_but_puts_no_other_in_its_place(self):
        row = Ways(Unguarded, "pending").rows.get()
        for row.state, row.number in (("issued", "U-0001"), ("void", "U-0001")):
            load(row)
            self.assertEqual([(row.state, row.number)], stored(Unguarded))
        for name, value in (("state", "paid"), ("number", "U-0002"), ("date", DATE.replace(day=1)),
                            ("reference", uuid.uuid4())):
            with mock.patch.dict(vars(row), {name: value}):
                self.assertRaisesRegex(IntegrityError, f"change the {name}", load, row)

    @with_claims
    def test_a_number_without_a_claim_is_stored_only_while_entering(self):
        receipt = Receipt.objects.create(date=DATE)
        with transaction.atomic():
            receipt.issue()
            transaction.set_rollback(True)
        lost = {"state": "issued", "reference": receipt.reference, "number": receipt.number}
        for write in (Receipt.objects.create, Receipt.objects.update,
                      lambda **fields: Receipt.objects.bulk_create([Receipt(**fields)])):
            with self.assertRaisesRegex(IntegrityError, "claim"), transaction.atomic():
                with entering():
                    pass
                write(**lost)
            with entering():
                write(**lost)
                transaction.set_rollback(True)

    def test_a_model_that_does_not_choose_fails_the_checks_and_keeps_its_guard(self) -> None:
        def faults() -> list[tuple[str, type]]:
            return [(each.id, each.obj) for each in checks.run_checks() if not each.is_silenced()]
        self.assertEqual([], faults())
        for model, value in ((Unguarded, None), (Receipt, "yes"), (Invoice, None)):
            with mock.patch.object(model, "guard", value):
                self.assertEqual([("ticketd.E008", model)], faults())
                for words in (["migrate"], ["ticketd", "job"]):
                    self.assertRaisesRegex(CommandError, "Add `guard = True`.*`guard = False`",
                                           call_command, *words, skip_checks=False)
        with mock.patch.object(Invoice, "guard", None):
            call_command("migrate", verbosity=0, skip_checks=True)
        issued(Invoice)
        self.assertRaisesRegex(IntegrityError, "ticketd: ", Invoice.objects.update, number=None)

    def test_a_missing_guard_is_named(self):
        issued(Invoice)
        with mock.patch.object(Invoice, "guard", False):
            call_command("migrate", verbosity=0)
        Invoice.objects.update(number=None)
        self.assertIn("Invoice lacks its guard", command("job", "invoices"))

    @unittest.skipUnless(connection.vendor == "postgresql", "SQLite cannot disable a trigger")
    def test_a_disabled_guard_is_named_and_migrate_enables_or_removes_it(self):
        def switch(change):
            with connection.cursor() as cursor:
                cursor.execute(f"ALTER TABLE shop_invoice {change} TRIGGER USER")
        switch("DISABLE")
        self.assertIn("Invoice lacks its guard", command("job", "invoices"))
        call_command("migrate", verbosity=0)
        self.assertNotIn("lacks its guard", command("job", "invoices"))
        switch("DISABLE")
        with mock.patch.object(Invoice, "guard", False):
            call_command("migrate", verbosity=0)
        switch("ENABLE")
        self.assertIn("Invoice lacks its guard", command("job", "invoices"))

    def test_a_model_with_the_wrong_unique_keys_is_refused_even_without_checks(self):
        def text(**options):
            return models.CharField(max_length=40, **options)
        per = Series("any", per="shop")
        for code, together, fields in (
                (5, [], {"reference": text()}),
                (5, [("shop", "reference")], {"reference": text()}),
                (None, [], {"reference": text(unique=True)}),
                (6, [], {"series": Series("any", per="typo")}),
                (6, [], {"series": per, "shop": text(null=True)}),
                (7, [], {"series": per}), (7, [], {"series": per, "number": text()}),
                (None, [("shop", "number"), ("shop", "reference")],
                 {"series": per, "number": text(), "reference": text()})):
            with self.subTest(fields), utils.isolate_apps("shop"):
                model = type("Own", (NumberedAfterCommit,), {
                    "__module__": "shop.models", "series": Series("any"), "shop": text(),
                    "Meta": type("Meta", (), {"unique_together": together}), "guard": True,
                    **fields})
                self.assertEqual([f"ticketd.E00{code}"] if code else [],
                                 [each.id for each in model.check()])
                for call in (model().issue, model().cancel) if code else ():
                    self.assertRaisesRegex(ImproperlyConfigured, "shop.Own", call)


class OwnCode(Case):
    def test_a_receiver_moves_a_document_forward_but_a_rollback_leaves_no_trace(self):
        def pay(instance, **_):
            instance.state = "paid"
        paid, void, kept = (issued(Invoice) for _ in range(3))
        void.cancel()
        with transaction.atomic():
            kept.cancel()
            transaction.set_rollback(True)
        kept.save_base()
        models.signals.pre_save.connect(pay, Invoice)
        self.addCleanup(models.signals.pre_save.disconnect, pay, Invoice)
        paid.save()
        void.save()
        self.assertEqual(["paid", "void", "issued"], [state for state, _ in stored(Invoice)])

    def test_a_raw_save_into_an_empty_database_keeps_the_number(self):
        documents, before = list(map(issued, RECIPES)), list(map(stored, RECIPES))
        call_command("flush", interactive=False, inhibit_post_migrate=True)
        for document in documents:
            document.save_base(raw=True)
        self.assertEqual(before, list(map(stored, RECIPES)))

    def test_without_a_guard_the_admin_may_cancel_in_place_of_deleting(self):
        User.objects.create_superuser("clerk")
        page = admin.site._registry[Invoice]  # pylint: disable=protected-access
        own = type("Own", (admin.ModelAdmin,), {"delete_model": lambda *given: given[2].cancel()})
        own_page, keys = own(Invoice, admin.site), [issued(Invoice).pk for _ in range(2)]
        self.assertRaises(IntegrityError, post, own_page.delete_view, keys[0], post="yes")
        with mock.patch.object(Invoice, "guard", False):
            post(own_page.delete_view, keys[0], post="yes")
            self.assertRaises(IntegrityError, post, page.delete_view, keys[1], post="yes")
            with mock.patch.object(Invoice, "delete", Invoice.cancel):
                self.assertRaises(IntegrityError, post, page.changelist_view, post="yes",
                                  action="delete_selected", _selected_action=keys[1])
                post(page.delete_view, keys[1], post="yes")
        self.assertEqual(["void", "void"], [state for state, _ in stored(Invoice)])

    def test_a_reference_of_another_model_neither_takes_nor_voids_its_number(self):
        invoice = issued(Unguarded)
        note = CreditNote(reference=str(invoice.reference), date=DATE)
        for step in (note.issue, note.cancel):
            step()
            self.assertIsNone(note.number)
            self.assertRaisesRegex(CommandError, "same reference", command, "job", "unguarded")
            self.assertIn("refused", command("job", "unguarded"))
        command("uncancel", "unguarded", note.reference)
        CreditNote.objects.update(reference="order 7")
        command("job", "unguarded")
        self.assertEqual([("issued", "U-0002")], stored(CreditNote))
        self.assertEqual("issued", conf.client().series("unguarded").lookup(note.reference).state)


class Guesses(Case):
    def test_a_model_without_a_format_uses_that_of_the_series(self):
        for model in RECIPES:
            self.enterContext(mock.patch.object(model, "series", Series(name := model.series.name)))
            command("job", name)
            document = issued(model)
            self.assertRegex(document.number, "^[IR]-2024-0001$")
            self.assertEqual(document.number, document.newest_number())
            command("job", name)
            with testing.throwaway():
                with contextlib.suppress(errors.NoSeries):
                    issued(model)
                self.assertRaisesRegex(CommandError, "no series|not settled", command, "job", name)

    def test_the_export_calls_only_canceled_documents_void(self):
        for state in ("paid", "draft", "pending", "canceled", "void"):
            Invoice.objects.filter(pk=issued(Invoice).pk).update(state=state)
        Invoice.objects.create(state="quote")
        lines = [line.split(",") for line in command("export", "invoices").splitlines()[1:]]
        self.assertEqual(["issued", "issued", "issued", "void", "void"],
                         [line[4] for line in sorted(lines, key=lambda line: line[1])])

    def test_a_cancellation_waits_for_a_cluster_that_has_the_number(self):
        for model in RECIPES:
            document, name = issued(model), model.series.name
            with testing.throwaway():
                document.cancel()
                for _ in range(2):  # the second time, another document has the number
                    self.assertRaisesRegex(CommandError, "is behind", command, "job", name)
                    conf.client().series(name).take("another", date=DATE)
                self.assertRaises(CommandError, command, "uncancel", name, document.number)
            self.assertEqual([("canceled", document.number)], stored(model))
            command("job", name)
            self.assertEqual([("void", document.number)], stored(model))

    def test_a_cancellation_notices_an_empty_cluster_without_the_permission_to_read(self):
        document = issued(Invoice)
        with testing.throwaway(), mock.patch("ticketd.Series.lookup_number",
                                             side_effect=errors.Forbidden({"status": 403})):
            document.cancel()
            self.assertRaisesRegex(CommandError, "is behind", command, "job", "invoices")
        self.assertEqual([("canceled", "I-2024-0001")], stored(Invoice))

    def test_a_cancellation_without_a_number_checks_the_newest_unless_the_draft_is_incomplete(self):
        issued(Invoice)
        pending = Ways(Invoice, "pending").stale
        with testing.throwaway():
            Invoice.series.create()
            pending.cancel()
        with mock.patch.object(Invoice, "number_period", lambda row: row.customer.pk):
            Invoice.objects.create(date=DATE).cancel()
        Invoice.objects.create().cancel()
        self.assertEqual([("canceled", None), ("void", None), ("void", None)], stored(Invoice)[1:])

    def test_an_invoice_from_before_ticketd_can_be_canceled(self):
        put("invoices/periods/2023?last=9")
        for number in ("X-7", "I-2023-0007"):
            Invoice.objects.create(state="issued", number=number).cancel()
            self.assertEqual(("void", number), stored(Invoice)[-1])
        self.assertEqual({"2023": 9}, conf.client().series("invoices").periods())

    def test_a_server_with_mail_in_memory_is_no_test_and_the_runner_tries_the_detection(self):
        with mock.patch.dict(os.environ, TICKETD_THROWAWAY=""):
            with self.settings(ALLOWED_HOSTS=[]), mock.patch.object(utils, "_TestState", None):
                self.assertRaises(ImproperlyConfigured, conf.client)
            utils.teardown_test_environment()
            self.addCleanup(utils.setup_test_environment)
            mail.outbox = []
            self.assertFalse(conf.is_in_test())
        with mock.patch("django.test.runner.DiscoverRunner.setup_test_environment"):
            self.assertRaisesRegex(ImproperlyConfigured, "recognize",
                                   Runner().setup_test_environment)


class Refusals(Case):
    def assert_fails_once(self, series):
        """Returns the line that lists the document."""
        self.assertRaisesRegex(CommandError, "409 .*closed", command, "job", series)
        first, second = (command("job", series).splitlines()[0] for _ in range(2))
        self.assertEqual(first, second)
        self.assertRegex(first, f"^refused\t{series}\t")
        return first

    def test_a_cancellation_in_a_closed_year_is_listed_until_a_person_takes_it_back(self):
        for model in RECIPES:
            document, name = issued(model), model.series.name
            put(f"{name}/periods/2024/close?last=1")
            for _ in range(2):
                document.cancel()
                command(*shlex.split(self.assert_fails_once(name).partition("py ticketd")[2]))
                self.assertEqual([("issued", document.number)], stored(model))
                self.assertNotIn("refused", command("job", name))
            self.assertRaisesRegex(CommandError, "not a canceled", command, "uncancel", name,
                                   document.number)

    def test_a_cancellation_that_may_still_succeed_cannot_be_taken_back(self):
        number = Ways(Invoice, "canceled").rows.get().number
        with outage():
            self.assertRaisesRegex(CommandError, "lost", command, "uncancel", "invoices", number)
        self.assertRaisesRegex(CommandError, "is void", command, "uncancel", "invoices", number)

    def test_a_refused_take_is_listed_until_it_is_corrected_or_canceled(self):
        put("invoices/close?until=2024-06-30")
        sql(f"DROP TABLE {refusals.TABLE}")  # as before the first `migrate`
        for _ in range(2):
            document = issued(Invoice)
            self.assert_fails_once("invoices")
        with mock.patch.object(refusals, "TABLE", "forbidden.refusals"):
            self.assertRaisesRegex(CommandError, "closed.*grant", command, "job", "invoices")
        document.cancel()
        Invoice.objects.filter(state="pending").update(date="2024-07-01")
        self.assertEqual("", command("job", "invoices"))
        self.assertEqual([("issued", "I-2024-0001"), ("void", None)], stored(Invoice))

    def test_a_pending_row_that_is_incomplete_or_has_an_old_number_takes_none_and_fails_once(self):
        for message, fields in (("no date", {"date": None}), ("no reference", {"reference": ""}),
                                ("no reference", {"reference": "null"}),
                                ("X-7 already", {"number": "X-7"})):
            CreditNote.objects.create(state="pending",
                                      **{"date": DATE, "reference": message, **fields})
            self.assertRaisesRegex(CommandError, message, command, "job", "unguarded")
            self.assertIn("refused", command("job", "unguarded"))
        self.assertEqual("U-0001", issued(Unguarded).number)

    def test_a_refusal_of_the_series_or_the_cluster_fails_each_run(self):
        Ways(Invoice, "pending")
        for name in 2 * ("register-behind", "max-reached", "series-closed", "no-series", "paused",
                         "forbidden", "conflict", "of-a-later-release"):
            refusal = errors.refusal_of({"status": 409, "name": name, "detail": name})
            with mock.patch("ticketd.Series.take", side_effect=refusal):
                self.assertRaisesRegex(CommandError, name, command, "job", "invoices")


class Signal(Case):
    def setUp(self):
        super().setUp()
        self.received, self.error = [], None
        signals.numbered.connect(self.receive)
        self.addCleanup(signals.numbered.disconnect, self.receive)

    def receive(self, sender, instance, using, **_):
        transaction.on_commit(lambda: self.received.append((sender, instance.number)), using)
        if self.error:
            raise self.error

    def test_it_commits_once_with_each_number_even_if_a_receiver_fails_at_first(self):
        for model, self.error in itertools.product((*RECIPES, Child), (None, KeyError())):
            document = model.objects.create(date=DATE)
            with contextlib.suppress(KeyError):
                document.issue()
            self.assertEqual(bool(self.error), stored(model)[-1][1] is None)
            self.error = None
            command("job", model.series.name)
            document.issue()
            document.cancel()
            self.assertEqual([(Unguarded if model is Child else model, document.number)],
                             self.received)
            self.received.clear()

    def test_a_worker_that_is_overtaken_by_the_job_or_a_cancellation_sends_none(self):
        cluster = conf.client().cluster
        ask = cluster.ask
        for meanwhile in (lambda: command("job", "invoices"),
                          lambda: Invoice.objects.last().cancel()):
            def reply_late(request, step=meanwhile):
                reply = ask(request)
                with mock.patch.object(cluster, "ask", ask):
                    step()
                return reply
            with mock.patch.object(cluster, "ask", reply_late):
                issued(Invoice)
        self.assertEqual([("issued", "I-2024-0001"), ("void", "I-2024-0002")], stored(Invoice))
        self.assertEqual([(Invoice, "I-2024-0001")], self.received)


class Tenants(Case):
    def setUp(self):
        super().setUp()
        Customer.objects.bulk_create(Customer(pk=key) for key in (1, 2, 11))

    def test_each_tenant_has_its_own_numbers_and_export_and_keeps_its_documents(self):
        for model, prefix in ((Rent, "T"), (Fee, "F1"))[:len(RECIPES)]:
            name = model.series.name
            documents = [issued(model, tenant_id=key) for key in (1, "1", 11)]
            self.assertEqual([("issued", f"{prefix}-{each}") for each in (1, 2, 1)], stored(model))
            self.assertEqual([f"{prefix}-{each}" for each in (2, 2, 1)],
                             [each.newest_number() for each in documents])
            last = documents[-1]
            last.tenant = Customer.objects.get(pk=2)
            last.save()
            self.assertEqual(11, last.tenant.pk)
            self.assertRaises(IntegrityError, model.objects.filter(tenant=11).update, tenant=2)
            last.cancel()
            self.assertEqual([f"{last.reference},{prefix}-1,{DATE},,void,canceled"],
                             command("export", f"{name}:11").splitlines()[1:])
            line = conf.client().series(f"{name}:11").lookup(last.reference)
            self.assertEqual("void", line.state)
            self.assertRaisesRegex(CommandError, f"{name}:TENANT", command, "export", name)
            self.assertRaisesRegex(CommandError, "no series", command, "export", f"{name}:x")

    def test_a_paused_tenant_holds_up_no_other(self):
        issued(Rent, tenant_id=1)
        put("rents:1/pause")
        for key in (1, 1, 2):
            Rent.objects.create(date=DATE, state="pending", tenant_id=key)
        self.assertRaisesRegex(CommandError, r"^rent \d+: 503 [^\n]*$", command, "job", "rents")
        self.assertEqual(("issued", "T-1"), stored(Rent)[-1])

    @with_claims
    def test_the_job_voids_the_number_of_a_tenant_that_was_itself_rolled_back(self):
        for key in range(100, 200):  # they fill the first page
            Fee.series.for_value(key).create()
        with transaction.atomic():
            issued(Fee, tenant=Customer.objects.create(pk=8))
            transaction.set_rollback(True)
        self.assertIn("void\tfees:8\tF0-1\t", command("job", "fees", "--wait=0"))
