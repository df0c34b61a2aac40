"""Takes a number from Django's cache for each line of input."""

# pylint: disable=import-error  # only tests need these packages
import sys

from django.conf import settings
from django.core.cache import cache
from django_redis.exceptions import ConnectionInterrupted
from redis import RedisError

settings.configure(CACHES={"default": {"BACKEND": "django_redis.cache.RedisCache",
                                       "LOCATION": f"redis://127.0.0.1:{sys.argv[1]}/0"}})
for _ in sys.stdin:
    try:
        cache.add("invoices", 0)
        print(cache.incr("invoices"), flush=True)
    except (ConnectionInterrupted, RedisError) as error:
        print("failed:", error, flush=True)
