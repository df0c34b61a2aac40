"""Makes the admin explain why a document cannot be deleted."""
# Django's _meta is public.
# pylint: disable=protected-access

import dataclasses
from typing import Any

from django.contrib.admin.utils import NestedObjects

from ticketd.django.models import Numbered, is_draft, owner_of

_collect = NestedObjects.collect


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
    cascades from other models."""
    def collect(collector: Any, objects: Any, *arguments: Any, **options: Any) -> Any:
        collector.protected.update(
            Protected(owner_of(each)._meta, each.number or str(each.pk), each.state)
            for each in objects if isinstance(each, Numbered) and not is_draft(each))
        return _collect(collector, objects, *arguments, **options)
    NestedObjects.collect = collect
