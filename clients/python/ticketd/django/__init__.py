"""Numbers for Django's models. Add "ticketd.django" to INSTALLED_APPS.

See docs/invoices/django.md."""
