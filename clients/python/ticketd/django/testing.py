"""A throwaway ticketd for a project's tests: TEST_RUNNER = "ticketd.django.testing.Runner"."""

import contextlib
from collections.abc import Iterator
from typing import Any

from django.test.runner import DiscoverRunner

from ticketd import testing
from ticketd.django.models import numbered_models


@contextlib.contextmanager
def throwaway() -> Iterator[str]:
    """Like ticketd.testing.throwaway(), and creates the series of all models."""
    with testing.throwaway() as url:
        for model in numbered_models():
            model.series.create()
        yield url


class Runner(DiscoverRunner):
    def run_tests(self, *arguments: Any, **options: Any) -> Any:
        with throwaway():
            return super().run_tests(*arguments, **options)
