"""Hooks into `check`, `migrate`, `flush` and deletions. Nothing here talks to ticketd."""

from typing import Any

from django.apps import AppConfig, apps
from django.core import checks
from django.core.management import CommandError
from django.db import connections, migrations, router, transaction
from django.db.backends.signals import connection_created
from django.db.models.signals import post_migrate, pre_delete, pre_migrate

from ticketd import claims
from ticketd.django import guard, refusals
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
        checks.register(self.models_module.check_guards)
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
        """SQLite cannot drop a column that a trigger names."""
        if connections[using].vendor == "sqlite" and any(
                isinstance(step, migrations.AddField if is_backwards else migrations.RemoveField)
                for migration, is_backwards in plan for step in migration.operations):
            guard.remove(self._guarded(), using)

    def after_migrations(self, using: str, **_: Any) -> None:
        """Unlike a migration, this touches only the databases that have documents, updates them
        after an upgrade of this library, and guards a table that SQLite has made anew."""
        models = [model for model in self.models_module.numbered_models()
                  if router.allow_migrate_model(using, model)]
        if not models:
            return
        refusals.prepare_table(using)
        claiming = []
        with transaction.atomic(using), connections[using].cursor() as cursor:
            if connections[using].vendor == "postgresql":
                # Several servers may run `migrate` as they start.
                cursor.execute("SELECT pg_advisory_xact_lock(hashtext('ticketd.claims'))")
                if claiming := [model for model in models
                                if issubclass(model, self.models_module.NumberedInTransaction)]:
                    cursor.execute(claims.schema())
            try:
                for model in models:
                    if isinstance(model.guard, bool):
                        guard.update(model, using, claims=model in claiming)
            except Error as error:
                raise CommandError(f"migrated, but the guard is missing: {error}") from error

    def _guarded(self) -> list[Any]:
        return [model for model in self.models_module.numbered_models() if model.guard is True]
