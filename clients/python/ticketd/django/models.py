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

import datetime
import logging
import uuid
from typing import Any, ClassVar

from django.apps import apps
from django.conf import settings
from django.core import checks
from django.db import NotSupportedError, connections, models, router, transaction
from django.utils import timezone

from ticketd import claims
from ticketd.client import Client
from ticketd.django.conf import client, uses_throwaway
from ticketd.django.series import Series

__all__ = ["NumberedAfterCommit", "NumberedInTransaction", "Series"]

NUMBERING = ("reference", "state", "number")
UNFINISHED = ("pending", "canceled")
REASON = "canceled"  # of every void

log = logging.getLogger("ticketd.django")


class Numbered(models.Model):
    """What both recipes share."""

    series: ClassVar[Series]
    reference: Any
    # The date is stored, so that a retry after midnight is the same request.
    date = models.DateField(null=True, blank=True)
    state = models.CharField(max_length=8, default="draft", db_index=True, editable=False)
    number = models.CharField(max_length=100, null=True, unique=True, editable=False)

    _had_row = False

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
        using, own = self._state.db, self._meta.get_field("number").model
        tables = [each.all_documents(using) for each in numbered_models()
                  if each.series.name == self.series.name and
                  (each is own or router.db_for_write(each, instance=self) == using)]
        return self.series.newest_number(tables, self.date, self.number_period())

    def issue(self, using: str | None = None) -> bool:
        """Saves a new document or a draft, and has it numbered. Returns false, and saves nothing,
        if it was issued or canceled before."""
        using = self._database(using)
        with transaction.atomic(using):
            is_new = not self._lock_and_reload(using) or self.state == "draft"
            if is_new:
                self.date = self._meta.get_field("date").to_python(self.date or _today())
                self.save(using=using)
                self._lock_and_reload(using)  # a handler of post_save may have issued it
            if self.state in ("draft", "pending") and not self.number:
                self._number(using)
        return is_new

    def cancel(self, using: str | None = None) -> None:
        """Voids the document after the commit, even without a number: a take may be on its way."""
        using = self._database(using)
        with transaction.atomic(using):
            if self._lock_and_reload(using) and self.state != "void":
                self._store(using, state="canceled" if self.reference else "void")
                self._finish_on_commit(using)

    # Templates must not call these.
    issue.alters_data = cancel.alters_data = True  # type: ignore[attr-defined]

    def save(self, *arguments: Any, **options: Any) -> None:
        """Keeps the row's reference, state and number, and its date unless it is a draft."""
        using = self._database(options.get("using"))
        with transaction.atomic(using, savepoint=False):
            self._lock_and_reload(using)
            super().save(*arguments, **options)
        self._had_row = True

    save.alters_data = True  # type: ignore[attr-defined]

    @classmethod
    def from_db(cls, *arguments: Any, **options: Any) -> Any:
        document = super().from_db(*arguments, **options)
        document._had_row = True
        return document

    @classmethod
    def all_documents(cls, using: str) -> Any:
        """Returns all documents, including those that the default manager hides."""
        return models.QuerySet(cls._meta.get_field("number").model, using=using)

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
        series = sender.series(cls.series.name)
        if row.state == "pending":
            answer = series.take(row.reference, date=row.date, period=row.number_period(),
                                 fingerprint=row.fingerprint(), highest=row.newest_number())
        else:
            answer = series.void(row.reference, REASON, fingerprint=row.fingerprint())
        fields = {"state": answer.state, "number": answer.text or row.number}
        # This cannot undo a cancel() that has committed meanwhile.
        unchanged = cls.all_documents(using).filter(pk=key, state=row.state)
        return fields if unchanged.update(**fields) else {}

    @classmethod
    def check(cls, **options: Any) -> list[Any]:
        owner = cls._meta.get_field("number").model
        faults = []
        if not isinstance(getattr(cls, "series", None), Series):
            faults.append((1, 'The series is missing. Add: series = Series("NAME", format="...")'))
        for name in ("series", "fingerprint", "number_period", "newest_number"):
            if getattr(cls, name, None) is not getattr(owner, name, None):
                faults.append((2, f"Define {name} in {owner.__name__}, which the job reads."))
        if issubclass(cls, NumberedInTransaction) and cls.fingerprint is not Numbered.fingerprint:
            faults.append((3, "A take inside a transaction has no fingerprint. Remove the method."))
        return [*super().check(**options),
                *(checks.Error(text, obj=cls, id=f"ticketd.E{code:03}") for code, text in faults)]

    def _number(self, using: str) -> None:
        """Numbers the saved and locked row, now or after the commit."""
        raise NotImplementedError

    def _database(self, using: str | None) -> str:
        return using or str(router.db_for_write(type(self), instance=self))

    def _lock_and_reload(self, using: str) -> bool:
        """Returns false if there is no row. If the instance once had one, it is a copy or was
        rolled back, and becomes a new document."""
        stored = None
        if self.pk is not None:
            row = self.all_documents(using).filter(pk=self.pk)
            features = connections[using].features
            if not features.has_select_for_update:  # SQLite locks only for a write
                row.update(state=models.F("state"))
            stored = (row.select_for_update(no_key=features.has_select_for_no_key_update)
                      .order_by("pk").values("date", *NUMBERING).first())
        if stored:
            if stored["state"] == "draft":
                del stored["date"]
            self.__dict__.update(stored)
        elif self._had_row:
            for name in NUMBERING:
                setattr(self, name, self._meta.get_field(name).get_default())
        return bool(stored)

    def _store(self, using: str, **fields: object) -> None:
        self.all_documents(using).filter(pk=self.pk).update(**fields)
        self.__dict__.update(fields)

    def _finish_on_commit(self, using: str) -> None:
        key = self.pk  # by the time of the commit, this instance may have become a copy
        sender = client(for_worker=True)  # a wrong setup must fail now, and not just be logged

        def try_to_finish() -> None:
            try:
                fields = self.take_or_void(key, using, sender)
                if self.pk == key:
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
        series = client(for_worker=True).series(self.series.name, highest=self.newest_number(),
                                                **self.series.definition)
        with connections[using].cursor() as cursor:
            taken = claims.take(cursor, series, draft=f"{self._meta.db_table} {self.pk}",
                                date=self.date, period=self.number_period())
        self._store(using, state="issued", reference=taken.reference, number=taken.text)


def numbered_models() -> list[type[Numbered]]:
    """Returns one model for each table that has numbers, so no proxies and no children."""
    return [model for model in apps.get_models()
            if issubclass(model, Numbered) and model._meta.get_field("number").model is model]


def protect_unless_draft(instance: Numbered, using: str, **_: Any) -> None:
    """Receives pre_delete, because querysets and cascades do not call a model's delete()."""
    if instance._lock_and_reload(using) and instance.state != "draft":
        raise models.ProtectedError(
            f"cannot delete {instance._meta.model_name} {instance.pk}, which is {instance.state}. "
            "Only drafts can be deleted: cancel() the others, and keep them", {instance})


def _today() -> datetime.date:
    """Returns the date of the business. That of UTC or of the user may be in another year."""
    now: datetime.datetime = timezone.now()
    return (now.astimezone(timezone.get_default_timezone()) if settings.USE_TZ else now).date()
