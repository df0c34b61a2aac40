"""Finds the models whose tables could give two documents one number."""
# Django's _meta is public.
# pylint: disable=protected-access

from collections.abc import Iterator
from typing import Any

from django.db.models import Q, UniqueConstraint


def faults(model: Any) -> Iterator[tuple[int, str]]:
    """Yields the codes and the texts of system checks."""
    per = model.series.fields
    if not _is_unique(model, "reference", *per):
        yield 5, ("The field `reference` is not unique, so two documents could get one number. "
                  "Rename your own field, or give it unique=True.")
    if not {each.name for each in model._meta.local_fields if not each.null}.issuperset(per):
        yield 6, f"per={per[0]!r} must name a field of this table that cannot be null."
    elif per and (_is_unique(model, "number") or not _is_unique(model, "number", *per)):
        yield 7, ("A number must be unique within its series, and only there. Add: number = "
                  "models.CharField(max_length=100, null=True, editable=False), "
                  f"and in Meta: unique_together = [{(*per, 'number')}]")


def _is_unique(model: Any, name: str, *within: str) -> bool:
    meta = model._meta
    for_all_values = (None, ~Q(**{name: ""}), ~Q(**{name: None}), Q(**{f"{name}__isnull": False}))
    keys = [*meta.unique_together,
            *(each.fields for each in meta.constraints
              if isinstance(each, UniqueConstraint) and each.condition in for_all_values)]
    return meta.get_field(name).unique or any(
        {name} <= {meta.get_field(each).name for each in key} <= {name, *within} for key in keys)
