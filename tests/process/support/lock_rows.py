"""The base of the rows about locks on real nodes."""

import functools

from support.behavior import NAME, Rows
from support.http_client import curl
from support.pace import wait_until
from support.relay import Relay


class LockRows(Rows):
    @functools.cached_property
    def relay(self):
        return Relay(self, self.node)

    def shown(self, name=NAME, node=None):
        return self.ask("GET", "lock", name, node=node)

    def occupy(self, name=NAME, node=None):
        """Takes the lock as another owner. Returns a function that releases it."""
        number = self.ask("POST", "lock", name, "?owner=other&ttl_ms=600000", node)["number"]
        return lambda: self.ask("DELETE", "lock", name, f"?owner=other&number={number}", node)

    def wait_for_queue(self, length, name=NAME, node=None):
        wait_until(lambda: self.shown(name, node).get("waiting") == length, f"{length} waiters")

    def assert_given_back(self, name=NAME):
        """Waits until the lock is free, and checks that it did not have to expire."""
        wait_until(lambda: not self.shown(name)["held"], "a free lock")
        self.assertIn("\nticketd_locks_expired_total 0\n", curl(f"{self.node.url}metrics").text)

    def methods(self):
        return [each.method for each in self.relay.requests]
