"""Selects the tables and the rows on which an action works."""

from collections.abc import Sequence
from typing import Any

from django.core.exceptions import ValidationError
from django.core.management.base import CommandError
from django.db import connections, router
from django.db.models import BooleanField, ExpressionWrapper, Func, Q

from ticketd.django.models import Numbered, documents_of, has_series, numbered_models

Table = tuple[type[Numbered], str]  # with the alias of its database


def tables_of(series: str | None, using: str | None, kind: type[Numbered]) -> list[Table]:
    tables = [(model, using or router.db_for_write(model)) for model in numbered_models()
              if issubclass(model, kind)
              and (series in (None, model.series.name) or has_series(model, str(series)))
              and (not using or router.allow_migrate_model(using, model))]
    if not tables:
        raise CommandError(f"found no {kind.__name__} model" +
                           (f" with the series {series!r}" if series else ""))
    try:
        for model, alias in tables:
            documents_of(model, series, alias)
    except (ValueError, ValidationError) as error:
        raise CommandError(f"there is no series {series!r}: {error}") from error
    return tables


def of_one_series(tables: list[Table], series: str | None, action: str) -> list[Table]:
    found = [each for each in tables if has_series(each[0], series or tables[0][0].series.name)]
    if not found or (not series and found != tables):
        names = {":".join([model.series.name, *map(str.upper, model.series.fields)])
                 for model, _ in tables}
        raise CommandError(f"name the series to {action}: {', '.join(sorted(names))}")
    return found


def in_states(documents: Any, states: Sequence[str]) -> Any:
    """After ANALYZE, SQLite takes all states to be equally common, and would read the table."""
    condition = Q(state__in=states)
    if connections[documents.db].vendor == "sqlite":
        condition = Func(ExpressionWrapper(condition, BooleanField()), output_field=BooleanField(),
                         template="likelihood(%(expressions)s, 0.000001)")
    return documents.filter(condition)
