"""A Django application that numbers its invoices with ticketd. See docs/invoices/django.md."""

INSTALLED_APPS = ["billing", "ticketd.django"]
ROOT_URLCONF = "billing.views"
SECRET_KEY = "replace this before you use sessions or signatures"
ALLOWED_HOSTS = ["127.0.0.1", "localhost"]
DEFAULT_AUTO_FIELD = "django.db.models.BigAutoField"
# Each view runs in one transaction. PGHOST, PGUSER and PGPASSWORD can name another server.
DATABASES = {"default": {"ENGINE": "django.db.backends.postgresql", "NAME": "billing",
                         "ATOMIC_REQUESTS": True}}
USE_TZ = True
TIME_ZONE = "Europe/Berlin"  # of the business
