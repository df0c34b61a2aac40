#!/usr/bin/python3
# ctest: long
"""Signing in and printing work in Firefox too, on the status page and in the register."""

import os
import unittest
from pathlib import Path

from support import isolation
from support.firefox import Firefox
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl
from support.packages import require
from support.printout import is_dark_on_white, printed_text
from support.users import Users

# In a private network, Firefox can reach nothing but loopback, whatever its version would try.
NO_NAMESPACES = isolation.enter_namespaces(network=True)
SCREENSHOTS = os.environ.get("TICKETD_TEST_SCREENSHOTS")


@unittest.skipIf(NO_NAMESPACES, NO_NAMESPACES)
class InFirefox(ProcessTest):
    def setUp(self) -> None:
        require("pdftotext", "poppler-utils")
        cluster = self.new_cluster()
        self.users = Users(cluster.directory / "access", app="admin", ops="observe read",
                           auditor="read")
        self.node = cluster.add(1, "--access", self.users.file).start()
        for name in ("tenant-1", "tenant-19", "tenant-2"):
            for method, path in (("PUT", "series/{}"), ("PUT", "series/{}/refs/order"),
                                 ("POST", "seq/{}")):
                response = curl("-X", method, "-u", f"app:{self.users.secrets['app']}",
                                self.node.url + path.format(name))
                self.assertIn(response.status, (200, 201), response)
        self.firefox = Firefox(self, cluster.directory / "firefox")

    def sign_in(self, path: str, name: str) -> None:
        """First cancels, then cancels after a wrong token, and then enters the right one."""
        url = self.node.url + path
        for typed in ((), (name, "wrong")):
            self.assertEqual(401, self.firefox.open(url, *typed))
            self.assertEqual("text/html", self.firefox.run("document.contentType"))
            self.assertRegex(self.firefox.text(), "token.*password")
            self.assertNotIn("tenant", self.firefox.text())
        self.assertEqual(200, self.firefox.open(url, name, self.users.secrets[name]))

    def printed(self, path: str, name: str) -> bytes:
        """The browser must still know the password."""
        self.assertEqual(200, self.firefox.open(self.node.url + path))
        pdf = self.firefox.pdf()
        if SCREENSHOTS:
            (Path(SCREENSHOTS) / f"firefox-{name}.pdf").write_bytes(pdf)
        return pdf

    def test_an_operator_signs_in_and_prints_the_status(self) -> None:
        self.sign_in("status", "ops")
        before = self.firefox.text("#time")
        wait_until(lambda: self.firefox.text("#time") != before, "the page to update itself")
        pdf = self.printed("status?prefix=tenant-1&limit=1", "status")
        self.assertTrue(is_dark_on_white(pdf, "well"))
        self.assertRegex(printed_text(pdf),
                         "All is well.*Node 1.*part of the list.*“tenant-1”.*More sequences")

    def test_an_auditor_signs_in_and_prints_the_register(self) -> None:
        self.sign_in("register", "auditor")
        text = printed_text(self.printed("register?name=tenant-1", "register"))
        self.assertRegex(text, "part of the list.*“tenant-1”.*tenant-19")
        self.assertNotIn("tenant-2", text)
        text = printed_text(self.printed("register/period?series=tenant-19", "period"))
        self.assertRegex(text, "tenant-19.*issued.*order")


if __name__ == "__main__":
    main()
