#!/usr/bin/python3
"""The table of behavior: a register that has lost numbers. See support/behavior.py."""

import datetime
import functools

from support.behavior import Rows, row
from support.harness import main
from support.http_client import curl
from support.users import Users

BEHIND = "register-behind"
FORMAT = "{period}-{number}"
NO_FUNCTION = dict.fromkeys(("go", "java"), "no function for highest")
NO_NUMBER = dict.fromkeys(("go", "java"), "a void has no number")


class LostRegister(Rows):
    """The user `job` may read the register, and `shop` may not."""

    @functools.cached_property
    def users(self):
        return Users(self.new_cluster().directory / "access", job="take read advance", shop="take")

    @functools.cached_property
    def node(self):
        return self.new_cluster().add(1, "--access", self.users.file).start()

    def series(self, user, name="s", **definition):
        """Creates the series. Returns an object without the definition."""
        client = self.client(token=self.users.secrets[user])
        stored = {"stored": True} if definition.pop("stored", False) else {}
        client.series(name, **definition).create()
        return client.series(name, **stored)

    def status_of(self, method, path):
        return curl("-X", method, "-H", *self.users.bearer("job"),
                    f"{self.node.url}series/{path}").status

    def lose_the_register(self):
        self.node.stop()
        self.node.directory.rename(self.node.directory.with_name("lost"))
        self.node.start()

    @row(**NO_FUNCTION)
    def test_a_remembered_number_does_not_hide_a_newer_stored_one(self):
        for name, text, newer in (("plain", "I-{number}", "I-100"),
                                  ("next year", "{number}/{year}", "98/2021"),
                                  ("new format", "INV-{number}", "A-100")):
            series = self.series("job", name, format=text, start=98, stored=True)
            own = series.take("a", date="2020-01-02")
            series.store(newer)
            for options in ({}, {"highest": ""}):
                with self.noting(name), self.fails(BEHIND):
                    series.take("b", date="2020-01-02", **options)
            series.store(own)
            self.assertEqual(own.replace("98", "99"), series.take("b", date="2020-01-02"))

    @row(**NO_FUNCTION)
    def test_a_repeated_take_does_not_hide_a_newer_stored_number(self):
        # The remembered number, one in between, and the stored one.
        repeating = {name: self.series("job", name, stored=True) for name in "abc"}
        for name, series in repeating.items():
            series.take("a")
            for reference in "bc":
                self.assertEqual(200, self.status_of("PUT", f"{name}/refs/{reference}"))
            series.store("3")
            series.take(name)
        self.lose_the_register()
        for series in repeating.values():
            series.create()
            with self.fails(BEHIND, says="has '3'"):
                series.take("d")

    @row(**NO_FUNCTION)
    def test_an_older_stored_number_does_not_hide_the_remembered_one(self):
        series = self.series("job", format=FORMAT, stored=True)
        for reference, period, stored in (("a", "x", ""), ("b", "a", "x-1"), ("c", "a", "x-1")):
            series.store(stored)
            series.take(reference, period=period)
        self.lose_the_register()
        self.series("job", format=FORMAT)
        for stored in ("", "x-1", "a-1", "a-2"):
            series.store(stored)
            with self.fails(BEHIND, says="has 'a-2'"):
                series.take("d", period="a", highest="")

    @row(**NO_FUNCTION)
    def test_only_a_take_asks_the_function_for_highest(self):
        self.series("job").take("a")
        for series in (self.series(user, stored=True) for user in ("job", "shop")):
            series.store("7")
            self.assertEqual("1", series.void("a", "why", number="1"))
            self.assertEqual("", series.void("b", "why"))
            with self.fails(BEHIND):
                series.take("c")

    @row(**NO_NUMBER)
    def test_a_void_needs_the_stored_number_unless_that_is_from_the_old_system(self):
        def void(reference, number):
            return series.begin("void", reference, "why", number=number).outcome()
        series = self.client(token=self.users.secrets["job"]).series("s")
        self.assertEqual("no-series", void("a", "(2021) 011"))
        self.series("job", format="({year}) {number:3}", start=5)
        self.assertEqual(BEHIND, void("a", "(2021) 011"))
        self.assertEqual(200, self.status_of("PUT", "s/periods/2021?last=10"))
        self.assertEqual("(2021) 011", series.take("b", date="2021-01-02"))
        for lost in ("(2021) 011", "(2021) 012", "(2021) 1000", "(2022) 005"):
            self.assertEqual(BEHIND, void("a", lost), lost)
        self.assertEqual([404, 200], [self.status_of("GET", f"s/refs/{it}") for it in "ab"])
        old = ["(2021) 010", "(2022) 004", "(2020) 700", "(2021) 12", "2021 012"]
        self.assertEqual(old, [void(f"of {each}", each) for each in old])
        for _ in range(2):
            self.assertEqual("(2021) 011", void("b", "(2021) 011"))
        self.assertEqual(410, self.status_of("GET", "s/refs/b"))

    @row(**NO_NUMBER)
    def test_a_lost_number_is_noticed_if_its_period_touches_its_counter(self):
        series = self.series("job", format="{period}{number:3}", max=999)
        series.take("a", period="2026")
        self.assertEqual([BEHIND, "2025002"],
                         [series.begin("void", "b", "why", number=number).outcome()
                          for number in ("2026002", "2025002")])

    @row()
    def test_a_void_that_finds_no_number_needs_the_passed_or_remembered_one(self):
        both = [self.series(user) for user in ("job", "shop")]
        for series in both:
            with self.fails(BEHIND):
                series.void("a", "why", highest="2")
            series.take("b")
        self.lose_the_register()
        for series in both:
            series.create()
            with self.fails(BEHIND):
                series.void("a", "why")
        self.assertEqual(200, self.status_of("PUT", "s/refs/b"))
        self.assertEqual(["", ""], [series.void("a", "why") for series in both])

    @row(**NO_NUMBER)
    def test_a_user_who_may_not_read_can_void_and_never_gets_another_number(self):
        series = self.series("shop")
        self.assertEqual(["1", "2"], [series.take(each) for each in "ab"])
        self.assertEqual("1", series.void("a", "why", number="1"))
        with self.fails(BEHIND):
            series.void("b", "why", number="7")
        self.assertEqual("8", series.void("c", "why", number="8"))

    @row()
    def test_a_user_who_may_not_read_notices_a_lost_number_and_takes_none(self):
        number = {} if self.language in ("Go", "Java") else {"number": "2020-1"}
        lost = "a" if number else "z"  # a void without a number voids its reference in any case
        for name, text, options in (("yearly", "{year}-{number}", {"date": "2020-01-02"}),
                                    ("labeled", FORMAT, {"period": "2020"})):
            job = self.series("job", name, format=text)
            shop = self.client(token=self.users.secrets["shop"]).series(name, highest="2020-1")
            for reference, stored in ((lost, number), ("b", {})):
                with self.noting(name), self.fails(BEHIND):
                    shop.void(reference, "why", **stored)
            self.assertEqual("2020-1", job.take("a", **options))
            self.assertEqual("2020-1", shop.void("a", "why", **number))
            self.assertEqual("", shop.void("b", "why"))
            for period in ("any", datetime.date.today().year):
                self.assertEqual(404, self.status_of("GET", f"{name}/numbers/{period}-1"))

    @row()
    def test_a_void_does_not_wait_for_the_end_of_a_pause(self):
        self.series("job").take("a")
        self.assertEqual(200, self.status_of("PUT", "s/pause"))
        for user in ("job", "shop"):
            series = self.client(token=self.users.secrets[user], retry=600).series("s", highest="1")
            self.assertEqual("", series.begin("void", "b", "why").result(30))


if __name__ == "__main__":
    main()
