"""Makes the admin explain why a document cannot be deleted."""
# Django's _meta is public.
# pylint: disable=protected-access

import contextvars
import dataclasses
from typing import Any

from django.contrib.admin import ModelAdmin
from django.contrib.admin.utils import NestedObjects
from django.db.models import Model, QuerySet

from ticketd.django.models import Numbered, is_draft, owner_of

_collect = NestedObjects.collect
_get_deleted_objects = ModelAdmin.get_deleted_objects
_has_own_deletion = contextvars.ContextVar("has_own_deletion", default=False)


@dataclasses.dataclass(frozen=True)
class Protected:
    """Stands for a document in the admin's list of protected objects."""

    _meta: Any
    name: str
    state: str

    def __str__(self) -> str:
        return f"{self.name} is {self.state}. Only drafts can be deleted: cancel the others"


def show_protected_documents() -> None:
    """All deletions of the admin ask this collector first. A mixin for ModelAdmin would miss the
    cascades from other models. Without a guard, an application's own deletion decides, because it
    may cancel or hide the documents."""
    def collect(collector: Any, objects: Any, *arguments: Any, **options: Any) -> Any:
        collector.protected.update(
            Protected(owner_of(each)._meta, each.number or str(each.pk), each.state)
            for each in objects if isinstance(each, Numbered) and not is_draft(each)
            and (each.guard is True or not _has_own_deletion.get()))
        return _collect(collector, objects, *arguments, **options)

    def get_deleted_objects(page: Any, objs: Any, request: Any) -> Any:
        method, kind, base = (
            ("delete_queryset", type(objs), QuerySet) if isinstance(objs, QuerySet)
            else ("delete_model", page.model, Model))
        before = _has_own_deletion.set(
            kind.delete is not base.delete or
            getattr(type(page), method) is not getattr(ModelAdmin, method))
        try:
            return _get_deleted_objects(page, objs, request)
        finally:
            _has_own_deletion.reset(before)
    NestedObjects.collect, ModelAdmin.get_deleted_objects = collect, get_deleted_objects
