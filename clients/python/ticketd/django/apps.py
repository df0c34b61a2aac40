"""Hooks into `check`, `migrate`, `flush` and deletions. Nothing here talks to ticketd."""

import contextlib
import sys
from collections.abc import Iterator
from typing import Any

from django.apps import AppConfig, apps
from django.core import checks
from django.core.management import CommandError
from django.db import connections, router, transaction
from django.db.backends.signals import connection_created
from django.db.models.signals import post_migrate, pre_delete, pre_migrate

from ticketd import claims
from ticketd.django import _indexes, _migrating, guard, refusals
from ticketd.django.conf import check_setting
from ticketd.errors import Error


class TicketdConfig(AppConfig):
    name = "ticketd.django"
    label = "ticketd"

    def ready(self) -> None:
        pre_migrate.connect(self.before_migrations, sender=self)
        post_migrate.connect(self.after_migrations, sender=self)
        connection_created.connect(self.prepare_connection)
        for connection in connections.all():  # another application may have connected already
            self.prepare_connection(connection)
        checks.register(check_setting, "ticketd")
        checks.register(_check_indexes, checks.Tags.database)
        # A receiver without a sender would slow down the deletions of all other models.
        for model in apps.get_models():
            if issubclass(model, self.models_module.Numbered):
                pre_delete.connect(self.models_module.protect_unless_draft, sender=model)
        if apps.is_installed("django.contrib.admin"):
            from ticketd.django import admin  # pylint: disable=import-outside-toplevel
            admin.show_protected_documents()

    def prepare_connection(self, connection: Any, **_: Any) -> None:
        if connection.vendor == "sqlite" and (guarded := self._guarded()):
            guard.allow_flush(guarded, connection)

    def before_migrations(self, using: str, plan: Any = (), **_: Any) -> None:
        if plan and connections[using].vendor == "sqlite":
            _indexes.drop_in_sqlite(self.models_module.numbered_models(), using)
        models = [model for model in self._migrated(using) if isinstance(model.guard, bool)]
        models = guard.accessible(models, using)
        if models and plan and connections[using].vendor in guard.VENDORS:
            _migrating.watch(plan, models, using)

    def after_migrations(self, using: str, **_: Any) -> None:
        """Unlike a migration, this touches only the databases that have documents, updates them
        after an upgrade of this library, and guards a table that SQLite has made anew."""
        if not (models := self._migrated(using)):
            return
        refusals.prepare_table(using)
        claiming = [model for model in models if connections[using].vendor == "postgresql"
                    and issubclass(model, self.models_module.NumberedInTransaction)]
        # With --skip-checks, a model may not have chosen. Its table then stays as it is.
        indexed, models = models, [model for model in models if isinstance(model.guard, bool)]
        errors = []
        try:
            if claiming:
                with _step(using) as cursor:
                    cursor.execute(claims.schema())
            for model in models:
                if not guard.accessible([model], using):  # another role migrates that schema
                    print(f"warning: cannot see the guard of {model.__name__}: permission denied "
                          "for its schema", file=sys.stderr)
                    continue
                try:
                    with _step(using):
                        guard.update(model, using, claims=model in claiming)
                except Error as error:
                    errors.append(f"migrated, but the guard is missing: {error}")
        finally:
            guard.warn(guard.missing(guard.accessible(models, using), using), using)
        for model in guard.accessible(indexed, using):
            try:
                with _step(using):
                    _indexes.update(model, using)
            except Exception as error:  # pylint: disable=broad-except
                # The role may not own the table, or a tenant's format may need a later migration.
                print(f"warning: cannot index the numbers of {model.__name__}, so each take reads "
                      f"the whole table: {error}", file=sys.stderr)
        if errors:
            raise CommandError("\n".join(errors))

    def _migrated(self, using: str) -> list[Any]:
        return [model for model in self.models_module.numbered_models()
                if router.allow_migrate_model(using, model)]

    def _guarded(self) -> list[Any]:
        return [model for model in self.models_module.numbered_models() if model.guard is True]


def _check_indexes(databases: Any = None, **_: Any) -> list[Any]:
    warnings = []
    for using in databases or ():
        for model in apps.get_app_config("ticketd").models_module.numbered_models():
            # This runs before the migrations, which a tenant's format may need.
            with contextlib.suppress(Exception), transaction.atomic(using):
                if missing := _indexes.missing(model, using, _indexes.recent_series(model, using)):
                    hint = (f"Run: python manage.py migrate --database {using}"
                            if _indexes.is_managed(model, using) else _indexes.advice(missing))
                    warnings.append(checks.Warning("The table lacks an index, so takes are slow.",
                                                   hint=hint, obj=model, id="ticketd.W002"))
    return warnings


@contextlib.contextmanager
def _step(using: str) -> Iterator[Any]:
    """A transaction that changes one table. With two, it could deadlock with a request."""
    with transaction.atomic(using), connections[using].cursor() as cursor:
        if connections[using].vendor == "postgresql":
            # Several servers may run `migrate` as they start.
            cursor.execute("SELECT pg_advisory_xact_lock(hashtext('ticketd.claims'))")
        yield cursor
