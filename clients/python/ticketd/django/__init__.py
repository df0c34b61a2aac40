"""Numbers for Django's models. Add "ticketd.django" to INSTALLED_APPS, and see docs/django.md."""
