"""A throwaway ticketd for a project's tests: TEST_RUNNER = "ticketd.django.testing.Runner"."""

import contextlib
from collections.abc import Iterator
from typing import Any

from django.core.exceptions import ImproperlyConfigured
from django.test.runner import DiscoverRunner

from ticketd import testing
from ticketd.django.conf import is_in_test
from ticketd.django.models import numbered_models


@contextlib.contextmanager
def throwaway() -> Iterator[str]:
    """Like ticketd.testing.throwaway(), and creates the series of all models."""
    with testing.throwaway() as url:
        for model in numbered_models():
            model.series.create()
        yield url


class Runner(DiscoverRunner):
    def setup_test_environment(self, **options: Any) -> None:
        super().setup_test_environment(**options)
        if not is_in_test():
            raise ImproperlyConfigured("ticketd cannot recognize tests in this Django, so another "
                                       "runner could take real numbers. Upgrade the library")

    def run_tests(self, *arguments: Any, **options: Any) -> Any:
        with throwaway():
            return super().run_tests(*arguments, **options)
