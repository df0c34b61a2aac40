"""Each way to write the row of a document in each state. django_tables_test.py runs this."""
# pylint: disable=import-error,no-name-in-module,protected-access

import contextlib
import datetime
import itertools
import logging
import uuid
from copy import deepcopy
from pathlib import Path
from unittest import mock

from asgiref.sync import async_to_sync
from django.contrib import admin
from django.contrib.auth.models import User
from django.core import serializers
from django.core.management import call_command
from django.db import IntegrityError, connection, models, transaction
from django.db.models.signals import pre_save
from django.test import RequestFactory, TransactionTestCase
from django.urls import path
from shop.models import Child, Customer, Grandchild, Invoice, Proxy, Receipt, Unguarded

import ticketd
from ticketd.django.conf import client
from ticketd.django.testing import throwaway

# kept:    the write succeeds, and the row has the same reference, state and number
# new:     so does the original, and the copy is a draft with its own reference
# written: the row changes as told, but no stored number or its reference
# These hold without a guard, too. The instance was loaded while its row was a draft.
SAVES = """
                        draft    pending  issued   paid     canceled void
    save                kept     kept     kept     kept     kept     kept
    save_some_fields    kept     kept     kept     kept     kept     kept
    save_deferred       kept     kept     kept     kept     kept     kept
    save_base           kept     kept     kept     kept     kept     kept
    save_raw            kept     kept     kept     kept     kept     kept
    save_past_the_model kept     kept     kept     kept     kept     kept
    save_with_receiver  written  kept     kept     kept     kept     kept
    save_new_instance   kept     kept     kept     kept     kept     kept
    update_or_create    kept     kept     kept     kept     kept     kept
    copy                new      new      new      new      new      new
    fixture             kept     kept     kept     kept     kept     kept
    stale_fixture       kept     refused  refused  refused  refused  refused
    delete              gone     refused  refused  refused  refused  refused"""
OTHERS = """
    update_amount       kept     kept     kept     kept     kept     kept
    update_state        kept     written  written  written  written  written
    update_number       written  written  refused  refused  refused  refused
    update_to_null      kept     kept     refused  refused  refused  refused
    update_reference    written  written  refused  refused  refused  refused
    bulk_update         kept     kept     refused  refused  refused  refused
    bulk_copy           refused  refused  refused  refused  refused  refused
    bulk_delete         gone     refused  refused  refused  refused  refused
    admin_change        kept     kept     kept     kept     kept     kept
    admin_save_as_new   new      new      new      new      new      new
    admin_delete        gone     refused  refused  refused  refused  refused
    admin_bulk_delete   gone     refused  refused  refused  refused  refused
    admin_cascade       gone     refused  refused  refused  refused  refused
    admin_inline        gone     refused  refused  refused  refused  refused
    sql_update          kept     kept     refused  refused  refused  refused
    sql_upsert          kept     kept     refused  refused  refused  refused
    sql_delete          gone     gone     refused  refused  refused  refused"""
OF_NEWER_DJANGO = """
    asave               kept     kept     kept     kept     kept     kept
    bulk_upsert         kept     kept     refused  refused  refused  refused"""
EXCEPTIONS = {(Receipt, "bulk_copy", "draft"): "new",  # such a draft has no reference yet
              (Receipt, "update_number", "draft"): "refused"}  # the number has no claim
RECIPES = (Invoice, Receipt) if connection.vendor == "postgresql" else (Invoice,)
DATE = datetime.date(2024, 3, 31)

admin.site.register([Invoice, Receipt], save_as=True)
admin.site.register(Customer)
urlpatterns = [path("", admin.site.urls)]


def outage():
    return mock.patch.object(client().cluster, "ask", side_effect=ticketd.Unavailable("lost"))


def sql(statement, *values):
    with connection.cursor() as cursor:
        cursor.execute(statement, values)


def load(*instances):
    Path("fixture.json").write_text(serializers.serialize("json", instances), "utf-8")
    call_command("loaddata", "fixture.json", verbosity=0)


def post(view, *keys, **form):
    """Raises IntegrityError if the page explains a refusal."""
    request = RequestFactory().post("/", form)
    request.user = User.objects.get()
    request._dont_enforce_csrf_checks, request._messages = True, mock.MagicMock()
    try:
        response = view(request, *map(str, keys))
    except IntegrityError as error:
        raise AssertionError("the admin answers with a 500") from error
    if response.status_code != 302:
        assert "Only drafts can be deleted" in response.rendered_content, response.rendered_content
        raise IntegrityError


class Ways:  # pylint: disable=too-many-public-methods
    """One document, with a method for each row of the tables."""

    def __init__(self, model, state):
        self.model, self.admin = model, admin.site._registry.get(model)
        self.stale = model.objects.create(date=DATE, customer=Customer.objects.create())
        self.rows = model.objects.filter(pk=self.stale.pk)
        self.numbered_rows = model.all_documents("default").filter(pk=self.stale.id)
        self.stale_row = self.numbered_rows.get()
        if state != "draft":
            with outage() if state == "pending" else contextlib.nullcontext():
                self.rows.get().issue()
        if state in ("canceled", "void"):
            with outage() if state == "canceled" else contextlib.nullcontext():
                self.rows.get().cancel()
        if state == "paid":
            self.numbered_rows.update(state=state)

    def save(self):
        self.stale.save()

    def asave(self):
        async_to_sync(self.stale.asave)()

    def save_some_fields(self):
        self.stale.save(update_fields=["reference", "state", "number"])

    def save_deferred(self):
        deferred = self.rows.only("cents").get()
        deferred.number = "made up"
        deferred.save()

    def save_base(self):
        self.stale.save_base()

    def save_raw(self):
        self.stale_row.save_base(raw=True)

    def save_past_the_model(self):
        """As a mixin does that skips super()."""
        models.Model.save(self.stale)

    def save_with_receiver(self):
        def erase(instance, **_):
            instance.number, instance.reference = None, uuid.uuid4()
        pre_save.connect(erase)
        try:
            self.stale.save()
        finally:
            pre_save.disconnect(erase)

    def save_new_instance(self):
        self.model(pk=self.stale.pk, id=self.stale.id).save()

    def update_or_create(self):
        self.model.objects.update_or_create(pk=self.stale.pk, defaults={"number": "made up"})

    def copy(self):
        copy = self.rows.get()
        copy.pk = None
        copy.save()

    def fixture(self):
        load(self.numbered_rows.get(), self.rows.get())

    def stale_fixture(self):
        load(self.stale_row, self.stale)

    def delete(self):
        self.stale.delete()

    def update_amount(self):
        self.rows.update(cents=2)

    def update_state(self):
        self.rows.update(state="draft")
        if self.rows.get().number:
            assert not self.stale.issue()

    def update_number(self):
        """This is how an old invoice is entered."""
        self.rows.update(number="old 7")

    def update_to_null(self):
        self.rows.update(number=None)

    def update_reference(self):
        self.rows.update(reference=uuid.uuid4())

    def bulk_update(self):
        self.model.objects.bulk_update([self.stale], ["reference", "number"])

    def bulk_copy(self):
        copy = self.rows.get()
        copy.pk = None
        self.model.objects.bulk_create([copy])

    def bulk_upsert(self):
        self.model.objects.bulk_create([self.stale], update_conflicts=True, unique_fields=["id"],
                                       update_fields=["reference", "number"])

    def bulk_delete(self):
        self.rows.delete()

    def admin_change(self):
        post(self.admin.change_view, self.stale.pk, cents=2, number="made up", state="draft")

    def admin_save_as_new(self):
        post(self.admin.change_view, self.stale.pk, cents=2, _saveasnew="yes")

    def admin_delete(self):
        post(self.admin.delete_view, self.stale.pk, post="yes")

    def admin_bulk_delete(self):
        post(self.admin.changelist_view, action="delete_selected", post="yes",
             _selected_action=self.stale.pk)

    def admin_cascade(self):
        post(admin.site._registry[Customer].delete_view, self.stale.customer_id, post="yes")

    def admin_inline(self):
        parent = admin.ModelAdmin(Customer, admin.site)
        parent.inlines = [type("Inline", (admin.TabularInline,), {"model": self.model})]
        form = {"TOTAL_FORMS": 1, "INITIAL_FORMS": 1, "0-id": self.stale.pk, "0-cents": 1,
                "0-DELETE": "on"}
        post(parent.change_view, self.stale.customer_id,
             **{f"{self.model._meta.model_name}_set-{name}": value for name, value in form.items()})

    def sql_update(self):
        sql(f"UPDATE {self.model._meta.db_table} SET number = number || '0' WHERE id = %s",
            self.stale.pk)

    def sql_upsert(self):
        into = """INTO {0} (id, reference, state, cents)
                  SELECT id, reference, state, 2 FROM {0} WHERE id = %s"""
        statement = f"REPLACE {into}" if connection.vendor == "sqlite" else (
            f"INSERT {into} ON CONFLICT (id) DO UPDATE SET number = excluded.number")
        sql(statement.format(self.model._meta.db_table), self.stale.pk)

    def sql_delete(self):
        sql(f"DELETE FROM {self.model._meta.db_table} WHERE id = %s", self.stale.pk)


class Case(TransactionTestCase):
    def setUp(self):
        self.enterContext(throwaway())
        if Receipt in RECIPES:  # Django empties only the tables of models
            sql("""TRUNCATE ticketd.progress, ticketd.unsettled;
                   DELETE FROM ticketd.claims WHERE reference <> ''""")
        self.enterContext(mock.patch.object(logging.getLogger("ticketd.django"), "disabled", True))


class Writes(Case):
    def outcome(self, ways, way):
        def numbering():
            return {row.pk: (row.state, row.number, row.reference)
                    for row in ways.model.all_documents("default")}
        key, before = ways.stale.id, numbering()
        try:
            with transaction.atomic():
                getattr(ways, way)()
        except IntegrityError:
            return "refused"
        after = numbering()
        if key not in after:
            return "gone"
        if before[key][1]:
            self.assertEqual(before[key][1:], after[key][1:])
        if before[key] != after[key]:
            return "written"
        added = [after[each][:2] for each in after.keys() - before]
        self.assertIn(added, ([], [("draft", None)]))
        return "new" if added else "kept"

    def assert_table(self, table, kinds):
        states, *rows = map(str.split, table.strip().splitlines())
        for model, (column, state) in itertools.product(kinds, enumerate(states, 1)):
            if (model, state) == (Receipt, "pending"):
                continue
            ways = Ways(model, state)
            self.assertEqual(state, ways.rows.get().state)
            stale = ways.stale, ways.stale_row
            for row in rows:
                ways.stale, ways.stale_row = map(deepcopy, stale)
                with self.subTest(row[0], model=model, state=state), transaction.atomic():
                    self.assertEqual(EXCEPTIONS.get((model, row[0], state), row[column]),
                                     self.outcome(ways, row[0]))
                    transaction.set_rollback(True)

    def test_with_a_guard_each_write_is_right_or_refused(self):
        User.objects.create_superuser("clerk")
        self.assert_table(SAVES + OTHERS + hasattr(Invoice, "asave") * OF_NEWER_DJANGO, RECIPES)

    def test_without_a_guard_no_save_erases_a_number(self):
        self.assert_table(SAVES, (Unguarded, Child, Grandchild, Proxy))
