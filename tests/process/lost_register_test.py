#!/usr/bin/python3
"""Both libraries notice that a register has lost a number which the application has stored."""

import datetime
import functools
import re
import sys
from pathlib import Path

from support.client_drivers import Driver
from support.harness import ProcessTest, main
from support.http_client import curl
from support.libraries import environment, output_of
from support.node import ROOT
from support.packages import require
from support.tiers import tier
from support.users import Users

DRIVERS = Path(__file__).parent / "drivers"
BEHIND = "register-behind"


def outcome(result):
    return getattr(result, "name", result)


class Python(ProcessTest):
    command = (sys.executable, "-B", DRIVERS / "python_driver.py")

    def setUp(self):
        cluster = self.new_cluster()
        self.users = Users(cluster.directory / "access", job="take read advance", shop="take")
        self.node = cluster.add(1, "--access", self.users.file).start()
        self.client = self.client_of("job")

    def client_of(self, user):
        return Driver(self, self.command, environment(
            TICKETD_NODES=self.node.url, TICKETD_TOKEN=self.users.secrets[user],
            TICKETD_RETRY_SECONDS=60, PYTHONPATH=ROOT / "clients/python"))

    def status_of(self, method, path):
        return curl("-X", method, "-H", f"Authorization: Bearer {self.users.secrets['job']}",
                    f"{self.node.url}series/{path}").status

    def lose_the_register(self):
        self.node.stop()
        self.node.directory.rename(self.node.directory.with_name("lost"))
        self.node.start()

    def test_a_remembered_number_does_not_hide_a_newer_stored_one(self):
        for name, text, newer in (("plain", "I-{number}", "I-100"),
                                  ("next year", "{number}/{year}", "98/2021"),
                                  ("new format", "INV-{number}", "A-100")):
            self.client.create(name, format=text, start="98")
            self.client.store(name, "")
            own = self.client.take(name, "a", date="2020-01-02")
            self.client.store(name, newer)
            for options in ({}, {"highest": ""}):
                refusal = self.client.take(name, "b", date="2020-01-02", **options)
                self.assertEqual(BEHIND, outcome(refusal), name)
            self.client.store(name, own)
            self.assertEqual(own.replace("98", "99"),
                             self.client.take(name, "b", date="2020-01-02"))

    def test_a_repeated_take_does_not_hide_a_newer_stored_number(self):
        for repeated in "abc":  # the remembered number, one in between, and the stored one
            self.client.create(repeated)
            self.client.store(repeated, "")
            self.client.take(repeated, "a")
            for reference in "bc":
                self.assertEqual(200, self.status_of("PUT", f"{repeated}/refs/{reference}"))
            self.client.store(repeated, "3")
            self.client.take(repeated, repeated)
        self.lose_the_register()
        for name in "abc":
            self.client.create(name)
            self.assertIn("has '3'", self.client.take(name, "d").message)

    def test_an_older_stored_number_does_not_hide_the_remembered_one(self):
        self.client.create("s", format="{period}-{number}")
        for reference, period, stored in (("a", "x", ""), ("b", "a", "x-1"), ("c", "a", "x-1")):
            self.client.store("s", stored)
            self.client.take("s", reference, period=period)
        self.lose_the_register()
        self.client.create("s", format="{period}-{number}")
        for stored in ("", "x-1", "a-1", "a-2"):
            self.client.store("s", stored)
            self.assertIn("has 'a-2'", self.client.take("s", "d", period="a", highest="").message)

    def test_a_void_needs_the_stored_number_unless_that_is_from_the_old_system(self):
        def void(reference, number):
            return outcome(self.client.void("s", reference, "why", number=number))
        self.assertEqual("no-series", void("a", "(2021) 011"))
        self.client.create("s", format="({year}) {number:3}", start="5")
        self.assertEqual(BEHIND, void("a", "(2021) 011"))
        self.assertEqual(200, self.status_of("PUT", "s/periods/2021?last=10"))
        self.assertEqual("(2021) 011", self.client.take("s", "b", date="2021-01-02"))
        for lost in ("(2021) 011", "(2021) 012", "(2021) 1000", "(2022) 005"):
            self.assertEqual(BEHIND, void("a", lost), lost)
        self.assertEqual([404, 200], [self.status_of("GET", f"s/refs/{it}") for it in "ab"])
        for old in ("(2021) 010", "(2022) 004", "(2020) 700", "(2021) 12", "2021 012"):
            self.assertEqual(old, void(f"of {old}", old))
        for _ in range(2):
            self.assertEqual("(2021) 011", void("b", "(2021) 011"))
        self.assertEqual(410, self.status_of("GET", "s/refs/b"))

    def test_a_void_that_finds_no_number_needs_the_passed_or_remembered_one(self):
        clients = self.client, self.client_of("shop")
        for client in clients:
            client.create("s")
            client.store("s", "")
            self.assertEqual(BEHIND, outcome(client.void("s", "a", "why", highest="2")))
            client.take("s", "b")
        self.lose_the_register()
        for client in clients:
            client.create("s")
            self.assertEqual(BEHIND, outcome(client.void("s", "a", "why")))
        self.assertEqual(200, self.status_of("PUT", "s/refs/b"))
        self.assertEqual(["", ""], [client.void("s", "a", "why") for client in clients])

    def test_only_a_take_asks_the_function_for_highest(self):
        self.client.create("s")
        self.client.take("s", "a")
        for client in (self.client, self.client_of("shop")):
            client.store("s", "7")
            self.assertEqual("1", client.void("s", "a", "why", number="1"))
            self.assertEqual("", client.void("s", "b", "why"))
            self.assertEqual(BEHIND, outcome(client.take("s", "c")))

    def test_a_user_who_may_not_read_can_void_and_never_gets_another_number(self):
        shop = self.client_of("shop")
        shop.create("s")
        self.assertEqual(["1", "2"], [shop.take("s", it) for it in "ab"])
        for reference, number, expected in (("a", "1", "1"), ("b", "7", BEHIND), ("c", "8", "8")):
            self.assertEqual(expected, outcome(shop.void("s", reference, "why", number=number)))

    def test_a_user_who_may_not_read_notices_a_lost_number_and_takes_none(self):
        shop = self.client_of("shop")
        for name, text, options in (("yearly", "{year}-{number}", {"date": "2020-01-02"}),
                                    ("labeled", "{period}-{number}", {"period": "2020"})):
            shop.create(name, format=text)
            void = functools.partial(shop.void, name, highest="2020-1")
            self.assertEqual(BEHIND, outcome(void("a", "why", number="2020-1")))
            self.assertEqual(BEHIND, outcome(void("b", "why")))
            self.assertEqual("2020-1", self.client.take(name, "a", **options))
            self.assertEqual("2020-1", void("a", "why", number="2020-1"))
            for period in ("any", datetime.date.today().year):
                self.assertEqual(404, self.status_of("GET", f"{name}/numbers/{period}-1"))
            self.assertEqual(200, self.status_of("PUT", f"{name}/pause"))
            self.assertEqual("", void("c", "why"))


@tier("gate")
class NodeJs(Python):
    command = ("node", DRIVERS / "driver.mjs")

    @classmethod
    def setUpClass(cls):
        require("node", "nodejs")


class Guide(ProcessTest):
    def test_a_cancellation_on_an_empty_cluster_waits_and_keeps_its_number(self):
        guide = (ROOT / "docs/guides/recipe.md").read_text("utf-8")
        shop = re.search(r"# shop\.py\n(.*?)```", guide, re.S)[1]
        real, empty = self.new_cluster(1), self.new_cluster(1)

        def rows_after(cluster, statements):
            show = "print(*db.execute('SELECT state, number FROM invoices ORDER BY date'), end='')"
            return output_of(sys.executable, "-Bc", f"{shop}job(); {statements}; {show}",
                             cwd=real.directory, PYTHONPATH=ROOT / "clients/python",
                             TICKETD_NODES=cluster[1].url, TICKETD_RETRY_SECONDS=60)
        rows_after(real, "bill('2020-01-02', 'ada')")
        self.assertEqual("('canceled', 'INV-2020-00001') ('pending', None)", rows_after(
            empty, "cancel(*db.execute('SELECT reference FROM invoices').fetchone()); "
                   "bill('2020-01-03', 'bob')"))
        self.assertEqual("('void', 'INV-2020-00001') ('issued', 'INV-2020-00002')",
                         rows_after(real, "pass"))


if __name__ == "__main__":
    main()
