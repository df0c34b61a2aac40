"""Makes `django-admin invoices` another name for `django-admin ticketd`."""

from ticketd.django.management.commands.ticketd import Command

__all__ = ["Command"]
