"""Adapts load and timeouts to the build, and waits for conditions instead of sleeping."""

import os
import threading
import time

# Factor for load and rounds: 1 in a release build, less with sanitizers, which slow nodes down.
SCALE = float(os.environ.get("TICKETD_TEST_SCALE", "1"))
# Whether tests check time limits. Only release builds are fast enough to meet them.
TIMING = os.environ.get("TICKETD_TEST_TIMING", "1") == "1"
# Factor for timeouts: slow builds get more time.
SLOWDOWN = 1 if TIMING else 4

_never = threading.Event()


def scaled(count, at_least=1):
    return max(at_least, int(count * SCALE))


def wait_until(condition, what, timeout_s=20):
    """Polls `condition` and returns its first true value. Fails after the timeout.

    `what` describes the condition: a text, or a function that returns one."""
    deadline = time.monotonic() + timeout_s * SLOWDOWN
    while True:
        value = condition()
        if value:
            return value
        if time.monotonic() > deadline:
            what = what() if callable(what) else what
            raise AssertionError(f"timed out after {timeout_s * SLOWDOWN} s waiting for {what}")
        _never.wait(0.01)


def assert_holds(condition, what, seconds):
    """Polls `condition` for this long, and fails as soon as it is false."""
    began = time.monotonic()
    while (passed := time.monotonic() - began) < seconds:
        assert condition(), f"no longer true after {passed:.1f} s: {what}"
        _never.wait(0.1)
