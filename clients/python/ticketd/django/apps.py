"""Hooks into `check`, `migrate` and deletions. Nothing here talks to ticketd."""

from typing import Any

from django.apps import AppConfig, apps
from django.core import checks
from django.db import connections, router, transaction
from django.db.models.signals import post_migrate, pre_delete

from ticketd import claims
from ticketd.django.conf import check_setting


class TicketdConfig(AppConfig):
    name = "ticketd.django"
    label = "ticketd"

    def ready(self) -> None:
        post_migrate.connect(self.install_claims, sender=self)
        checks.register(check_setting)
        # A receiver without a sender would slow down the deletions of all other models.
        for model in apps.get_models():
            if issubclass(model, self.models_module.Numbered):
                pre_delete.connect(self.models_module.protect_unless_draft, sender=model)

    def install_claims(self, using: str, **_: Any) -> None:
        """Unlike a migration, this touches only the databases that need claims, and updates their
        functions after an upgrade of this library."""
        if connections[using].vendor == "postgresql" and any(
                issubclass(model, self.models_module.NumberedInTransaction)
                and router.allow_migrate_model(using, model) for model in apps.get_models()):
            with transaction.atomic(using), connections[using].cursor() as cursor:
                # Several servers may run `migrate` as they start.
                cursor.execute("SELECT pg_advisory_xact_lock(hashtext('ticketd.claims'))")
                cursor.execute(claims.schema())
