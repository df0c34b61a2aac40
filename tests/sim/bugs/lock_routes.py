"""Bugs in the HTTP routes of the lock service."""

from .bug import Bug, Edit

# The simulator does not run front ends. scripts/jepsen-planted finds these.
FRONT_END_BUGS = (
    Bug("renewal-without-its-time", "a renewal succeeds, but does not extend the lock", (
        Edit("http/routes/locks.cpp", "kFencingNumberMax).value_or(0), given.ttl_ms()};",
             "kFencingNumberMax).value_or(0), 1};"),)),
)
