"""An abstract model for each recipe.

    decided here               confirmed by ticketd
    draft --> pending -------> issued         (NumberedInTransaction skips `pending`)
      |          |               |
      +-----> canceled <---------+
                 +-----------> void

An instance may be stale, copied, or left from a rollback. So each decision is made from its row.
"""
# Django's _meta and _state are public.
# pylint: disable=protected-access,no-member,too-few-public-methods

import contextlib
import datetime
import logging
import uuid
from typing import Any, ClassVar

from django.apps import apps
from django.conf import settings
from django.core import checks
from django.core.exceptions import ImproperlyConfigured, ValidationError
from django.db import IntegrityError, NotSupportedError, connections, models, router, transaction
from django.utils import timezone

from ticketd import claims, errors
from ticketd.client import UNSET, Client
from ticketd.django import signals, uniqueness
from ticketd.django.conf import client, uses_throwaway
from ticketd.django.guard import entering
from ticketd.django.series import Series

__all__ = ["NumberedAfterCommit", "NumberedInTransaction", "Series", "entering"]

NUMBERING = ("reference", "state", "number")
UNFINISHED = ("pending", "canceled")
# Any other state, such as "paid", is the application's word for an issued document.
STATES = ("draft", "pending", "issued", "canceled", "void")
REASON = "canceled"  # of every void

log = logging.getLogger("ticketd.django")


class Numbered(models.Model):
    """What both recipes share."""

    series: ClassVar[Series]
    # `migrate` installs the guard if this is true, and removes it if this is false. Each model must
    # choose, because the guard also stops the application's own updates and deletions.
    guard: ClassVar[bool | None] = None
    reference: Any
    # The date is stored, so that a retry after midnight is the same request.
    date = models.DateField(null=True, blank=True)
    state = models.CharField(max_length=8, default="draft", db_index=True, editable=False)
    number = models.CharField(max_length=100, null=True, unique=True, editable=False)

    _had_row = False
    _is_reloaded = False  # during save(), so any further change is on purpose

    class Meta:
        abstract = True

    def fingerprint(self) -> str | None:
        """Override this with a hash of what identifies the document, and is never corrected."""
        return None

    def number_period(self) -> str | None:
        """Override this if the format has {period}."""
        return None

    def newest_number(self) -> str:
        """Returns `highest` for this document's take."""
        if not self.date:
            raise errors.conflict("date-missing", "the document has no date")
        series, tables = series_of(self), self._tables_of_series()
        # Even plain digits may have another format in ticketd, such as {number}{yy}.
        found = (each.newest_number(tables, self.date, self.number_period())
                 for each in dict.fromkeys((series.completed(), series)))
        return next(filter(None, found), "")

    def issue(self, using: str | None = None) -> bool:
        """Saves a new document or a draft, and has it numbered. Returns false, and saves nothing,
        if it was issued or canceled before."""
        self._require_unique_references()
        using = self._database(using)
        with transaction.atomic(using):
            is_new = not self._lock_and_reload(using) or is_draft(self)
            if is_new:
                self.date = self._meta.get_field("date").to_python(self.date or _today())
                self.save(using=using)
                self._lock_and_reload(using)  # a handler of post_save may have issued it
            if self.state in ("draft", "pending") and not self.number:
                self._number(using)
        return is_new

    def cancel(self, using: str | None = None) -> None:
        """Voids the document after the commit, even without a number: a take may be on its way."""
        self._require_unique_references()
        using = self._database(using)
        with transaction.atomic(using):
            if self._lock_and_reload(using) and self.state != "void":
                self._store(using, state="canceled" if self.reference else "void")
                self._finish_on_commit(using)

    # Templates must not call these.
    issue.alters_data = cancel.alters_data = True  # type: ignore[attr-defined]

    def save(self, *arguments: Any, **options: Any) -> None:
        """Reloads the numbering early, so that mixins and receivers of pre_save see it."""
        using = self._database(options.get("using"))
        with transaction.atomic(using, savepoint=False):
            self._lock_and_reload(using)
            before, self._is_reloaded = self._is_reloaded, True
            try:
                super().save(*arguments, **options)
            finally:
                self._is_reloaded = before

    save.alters_data = True  # type: ignore[attr-defined]

    @classmethod
    def from_db(cls, *arguments: Any, **options: Any) -> Any:
        document = super().from_db(*arguments, **options)
        document._had_row = True
        return document

    @classmethod
    def all_documents(cls, using: str) -> Any:
        """Returns all documents, including those that the default manager hides."""
        return models.QuerySet(owner_of(cls), using=using)

    @classmethod
    def take_or_void(cls, key: object, using: str, sender: Client) -> dict[str, Any]:
        """Takes or voids the number of a committed row. Returns the fields that it has stored."""
        # Django's TestCase never commits, and the numbers of a throwaway node do not matter.
        if not transaction.get_autocommit(using) and not uses_throwaway():
            raise transaction.TransactionManagementError(
                "a rollback cannot undo a take or a void: run the job outside any transaction")
        row = cls.all_documents(using).filter(pk=key, state__in=UNFINISHED).first()
        if row is None:
            return {}
        cls._require_unique_references()
        series = row._remote_series(sender, may_create=bool(cls.series.fields))
        row._require_own_reference(series)
        if row.state == "pending":
            answer = series.take(row.reference, date=row.date, period=row.number_period(),
                                 fingerprint=row.fingerprint())
        else:
            series._voids_may_call = True
            answer = series.void(row.reference, REASON, fingerprint=row.fingerprint(),
                                 number=row.number)
        if row.number and answer.text != row.number:
            raise IntegrityError(f"the row has {row.number}, but its reference has {answer.text}")
        fields = {"state": answer.state, "number": answer.text or row.number}
        with transaction.atomic(using):
            # This cannot undo a cancel() or a correction that has committed meanwhile.
            unchanged = {name: row.serializable_value(name)
                         for name in ("state", "reference", *cls.series.fields)}
            if not cls.all_documents(using).filter(pk=key, **unchanged).update(**fields):
                return {}
            if row.state == "pending" and not row.number:
                row._announce_number(using)
        return fields

    @classmethod
    def check(cls, **options: Any) -> list[Any]:
        owner = owner_of(cls)
        faults = []
        if not isinstance(getattr(cls, "series", None), Series):
            faults.append((1, 'The series is missing. Add: series = Series("NAME", format="...")'))
        elif cls is owner:
            faults += uniqueness.faults(cls)
        if cls is owner and not isinstance(cls.guard, bool):
            faults.append((8, "Without a guard, an update can erase a number, and the document can "
                              "get a second one. Add `guard = True` to the model, and run "
                              "`migrate`. To accept that risk, or on a database other than "
                              "PostgreSQL and SQLite, add `guard = False`."))
        if cls.guard is True and owner.guard is not True:
            faults.append((2, f"Define guard in {owner.__name__}, whose table has the numbers."))
        for name in ("series", "fingerprint", "number_period", "newest_number"):
            if getattr(cls, name, None) is not getattr(owner, name, None):
                faults.append((2, f"Define {name} in {owner.__name__}, which the job reads."))
        if issubclass(cls, NumberedInTransaction) and cls.fingerprint is not Numbered.fingerprint:
            faults.append((3, "A take inside a transaction has no fingerprint. Remove the method."))
        return [*super().check(**options),
                *(checks.Error(text, obj=cls, id=f"ticketd.E{code:03}") for code, text in faults)]

    @classmethod
    def _require_unique_references(cls) -> None:
        """A server such as gunicorn runs no system checks."""
        for _, text in uniqueness.faults(owner_of(cls)):
            raise ImproperlyConfigured(f"{cls._meta.label}: {text}")

    def _save_table(  # pylint: disable=too-many-arguments
            self, raw: bool = False, cls: Any = None, force_insert: Any = False,
            force_update: bool = False, using: Any = None, update_fields: Any = None) -> Any:
        """Every save of Django writes a table through this method, after all mixins and signals.
        They can move a document forward, and so can a fixture, but they can undo nothing."""
        with contextlib.ExitStack() as stack:
            if cls is owner_of(self):
                stack.enter_context(transaction.atomic(using, savepoint=False))
                if raw and not (self._had_row and self._lock_numbering(using)):
                    stack.enter_context(entering(using))
                    for name, old in self._undone(self._lock_numbering(using)).items():
                        raise IntegrityError(
                            f"ticketd: a fixture cannot change the {name} of {cls._meta.model_name}"
                            f" {self.pk} from {old} to {getattr(self, name)}")
                else:
                    self._lock_and_reload(using, keeps_progress=self._is_reloaded)
            result = super()._save_table(raw, cls, force_insert, force_update, using, update_fields)
        self._had_row |= cls is owner_of(self)
        return result

    def _undone(self, stored: dict[str, Any]) -> dict[str, Any]:
        """Returns the stored fields that writing this instance would undo."""
        if not stored or (stored["state"] == "draft" and not stored["number"]):
            return {}
        new = {name: self._meta.get_field(name).to_python(getattr(self, name)) for name in stored}
        return {name: old for name, old in stored.items()
                if (_progress(new[name]) < _progress(old) if name == "state"
                    else old not in (None, "", new[name]))}

    def _tables_of_series(self) -> list[Any]:
        using, name = self._state.db, series_of(self).name
        return [documents_of(each, name, using) for each in numbered_models()
                if has_series(each, name) and
                (each is owner_of(self) or router.db_for_write(each, instance=self) == using)]

    def _require_own_reference(self, series: Any) -> None:
        """No index spans the tables of a series. Of two committed rows, the later sees both."""
        if not self.reference or UNSET.fullmatch(str(self.reference)):
            raise errors.conflict("invalid-request", "the document has no reference")
        if self.number and self.state == "pending" and not series.lookup(self.reference):
            raise errors.conflict("other-document", f"the document has {self.number} already, so "
                                  "it gets no other number. Set its state to issued")
        for table in [] if self.number else self._tables_of_series():
            with contextlib.suppress(ValidationError):  # that table has UUIDs, and this one texts
                same = table.filter(reference=str(self.reference)).exclude(state="draft")
                if table.model._meta.db_table != self._meta.db_table and same.exists():
                    raise errors.conflict("other-document",
                                          f"a row of {table.model.__name__} has the same reference")

    def _remote_series(self, sender: Client, *, may_create: bool) -> Any:
        series = series_of(self)
        creates = may_create and series.can_be_created(
            documents_of(type(self), series.name, self._state.db))
        return sender.series(series.name, highest=self._highest,
                             **(series.definition if creates else {}))

    def _highest(self) -> str:
        """A canceled draft may lack its date or its period. Then it never had a take."""
        incomplete = (AttributeError, LookupError, TypeError, ValueError, errors.DateMissing)
        with contextlib.suppress(*incomplete if self.state == "canceled" else ()):
            return self.newest_number()
        return ""

    def _announce_number(self, using: str) -> None:
        if signals.numbered.has_listeners(owner_of(self)):
            signals.numbered.send(owner_of(self), using=using,
                                  instance=self.all_documents(using).get(pk=self._row_key()))

    def _number(self, using: str) -> None:
        """Numbers the saved and locked row, now or after the commit."""
        raise NotImplementedError

    def _database(self, using: str | None) -> str:
        return using or str(router.db_for_write(type(self), instance=self))

    def _row_key(self) -> Any:
        """Returns the key of the row that has the number. A child model may have another one."""
        owner = owner_of(self)
        key = getattr(self, owner._meta.pk.attname)
        link = self._meta.get_ancestor_link(owner)
        return getattr(self, link.attname) if key is None and link else key

    def _lock_numbering(self, using: str) -> dict[str, Any]:
        """Returns the fields that a save must keep, or nothing if there is no row."""
        if (key := self._row_key()) is None:
            return {}
        row = self.all_documents(using).filter(pk=key)
        features = connections[using].features
        if not features.has_select_for_update:  # SQLite locks only for a write
            row.update(state=models.F("state"))
        of_take = [self._meta.get_field(name).attname for name in ("date", *self.series.fields)]
        stored = (row.select_for_update(no_key=features.has_select_for_no_key_update)
                  .order_by("pk").values(*NUMBERING, *of_take).first()) or {}
        return {name: stored[name] for name in stored
                if name in NUMBERING or stored["state"] != "draft"}

    def _lock_and_reload(self, using: str, *, keeps_progress: bool = False) -> bool:
        """Returns false if there is no row. If the instance once had one, it is a copy or was
        rolled back, and becomes a new document."""
        if self._had_row and self.pk is None:  # a copy still has the keys of its parents' rows
            for model in (self, *self._meta.get_parent_list()):
                for key in {model._meta.pk, *model._meta.parents.values()} - {None}:
                    setattr(self, key.attname, None)
        stored = self._lock_numbering(using)
        fields = self._undone(stored) if keeps_progress else stored
        for name in fields.keys() - NUMBERING:
            setattr(self, name, fields[name])  # this also drops a cached related object
        self.__dict__.update(fields)
        if not stored and self._had_row:
            self._had_row = False
            for name in NUMBERING:
                setattr(self, name, self._meta.get_field(name).get_default())
        return bool(stored)

    def _store(self, using: str, **fields: object) -> None:
        self.all_documents(using).filter(pk=self._row_key()).update(**fields)
        self.__dict__.update(fields)

    def _finish_on_commit(self, using: str) -> None:
        key, own_key = self._row_key(), self.pk  # this instance may yet become a copy
        sender = client(for_worker=True)  # a wrong setup must fail now, and not just be logged

        def try_to_finish() -> None:
            try:
                fields = self.take_or_void(key, using, sender)
                if self.pk == own_key:
                    self.__dict__.update(fields)
            except Exception as error:  # pylint: disable=broad-except
                # The request has committed. An exception would turn it into a 500, and the
                # customer would order again. The job finishes this document later.
                log.warning("%s %s must wait: %s", self._meta.model_name, key, error)
        transaction.on_commit(try_to_finish, using)


class NumberedAfterCommit(Numbered):
    """A document that is `pending` until its transaction has committed and ticketd has answered."""

    # The reference is random, because ids repeat after a restore of the database.
    reference = models.UUIDField(default=uuid.uuid4, unique=True, editable=False)

    class Meta:
        abstract = True

    def _number(self, using: str) -> None:
        self._store(using, state="pending")
        self._finish_on_commit(using)


class NumberedInTransaction(Numbered):
    """A document that has its number when issue() returns. Otherwise that raises ticketd.Error."""

    reference = models.CharField(max_length=255, null=True, unique=True, editable=False)

    class Meta:
        abstract = True

    def _number(self, using: str) -> None:
        if connections[using].vendor != "postgresql":
            raise NotSupportedError(f"the database {using!r} is not PostgreSQL, which "
                                    "NumberedInTransaction needs. Use NumberedAfterCommit")
        series = self._remote_series(client(for_worker=True), may_create=True)
        with connections[using].cursor() as cursor:
            taken = claims.take(cursor, series, draft=f"{self._meta.db_table} {self.pk}",
                                date=self.date, period=self.number_period())
        self._store(using, state="issued", reference=taken.reference, number=taken.text)
        self._announce_number(using)


def owner_of(document: Any) -> Any:
    """Returns the model whose table has the number of this document or model."""
    return document._meta.get_field("number").model


def series_of(document: Numbered) -> Series:
    if not document.series.fields:
        return document.series
    field = document._meta.get_field(*document.series.fields)
    return document.series.for_value(field.to_python(field.value_from_object(document)))


def has_series(model: type[Numbered], name: str) -> bool:
    own = model.series
    return name.startswith(f"{own.name}:") if own.fields else name == own.name


def documents_of(model: type[Numbered], series: str | None, using: str) -> Any:
    """Returns the model's documents in one of its series, or in all."""
    if not series or series == model.series.name:
        return model.all_documents(using)
    return model.all_documents(using).filter(
        **dict.fromkeys(model.series.fields, series.removeprefix(f"{model.series.name}:")))


def is_draft(document: Numbered) -> bool:
    """With a guard, a number counts even if an update has reset the state."""
    return document.state == "draft" and not (document.guard is True and document.number)


def numbered_models() -> list[type[Numbered]]:
    """Returns one model for each table that has numbers, so no proxies and no children."""
    return [model for model in apps.get_models()
            if issubclass(model, Numbered) and owner_of(model) is model]


def protect_unless_draft(instance: Numbered, using: str, **_: Any) -> None:
    """Receives pre_delete, because querysets and cascades do not call a model's delete()."""
    if instance._lock_and_reload(using) and not is_draft(instance):
        raise models.ProtectedError(
            f"cannot delete {instance._meta.model_name} {instance.pk}, which is {instance.state}. "
            "Only drafts can be deleted: cancel() the others, and keep them", {instance})


def _progress(state: str) -> int:
    return STATES.index(state if state in STATES else "issued")


def _today() -> datetime.date:
    """Returns the date of the business. That of UTC or of the user may be in another year."""
    now: datetime.datetime = timezone.now()
    return (now.astimezone(timezone.get_default_timezone()) if settings.USE_TZ else now).date()
