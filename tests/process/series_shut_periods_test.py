#!/usr/bin/python3
"""A future period does not stop a running series, and the operator learns which periods are open or
shut. See docs/invoices/moving-in.md#shut-periods."""

import calendar

import releases
from support.harness import main, wait_until
from support.http_client import curl
from support.series_case import SeriesTest
from support.shim import Shim


class ShutPeriods(SeriesTest):
    @staticmethod
    def in_march_2026(node):
        Shim(node).stop_wall_clock(calendar.timegm((2026, 3, 15, 12, 0, 0)))
        return node

    def start(self):
        """Returns a node with a monthly series."""
        node = self.in_march_2026(self.new_cluster().add(1)).start()
        self.assert_answer(200, "monthly", self.ask(
            "PUT", node, format="B{yy}{month}-{number}", restart="monthly"))
        return node

    def open(self, release, directory):
        """Returns a node with such a series, which a release has recorded in the same month."""
        cluster, self.name = self.new_cluster(), "monthly"
        releases.unpack(release, "periods", cluster.directory)
        return self.in_march_2026(cluster.add(1, directory=cluster.directory / directory)).rejoin()

    def assert_open(self, node, *months):
        for month in months:
            self.assert_answer(200, "^B26", self.take(node, month, date=f"{month}-01"))

    def assert_shut(self, node, month):
        self.assert_answer(409, "Continue it first", self.take(node, month, date=f"{month}-01"))

    def wait_named(self, node, is_named):
        names = [self.name] if is_named else None
        wait_until(lambda: node.status()["series"].get("shut") == names, f"the names {names}")
        page = curl("-H", "Accept: text/html", f"{node.url}status").text
        for text in (node.ticketd("status").out, page):
            self.assertEqual(is_named, "may refuse takes" in text, text)

    def test_continue_and_import_name_the_periods_that_stay_open(self):
        node = self.start()
        self.assertEqual("", self.assert_exit(0, self.series(node, "continue", "B2601-9")).err)
        self.assert_open(node, "2026-01")
        self.assert_exit(0, self.series(node, "continue", "B2604-1000"),
                         r"stay open: 2026-02, 2026-03\. .* N --period 2026-02`")
        file = self.write(node, "reference,number\na,B2607-1\nb,B2605-1\n")
        self.assert_exit(0, self.series(node, "import", file, "--yes"),
                         r"stay open: 2026-02, 2026-03, 2026-06\. ")
        self.assert_open(node, "2026-02", "2026-03", "2026-06")
        self.assert_shut(node, "2025-12")
        self.wait_named(node, False)

    def test_taking_a_continuation_back_names_the_periods_that_it_opens(self):
        node = self.start()
        for last in ("B2602-50", "B2512-7"):
            self.assert_exit(0, self.series(node, "continue", last))
        self.assert_answer(200, "B2512-8", self.take(node, "late", date="2025-12-31"))
        self.assertEqual("", self.assert_exit(0, self.series(node, "continue", "B2603-50")).err)
        self.assert_shut(node, "2026-01")
        answer = self.series(node, "continue", 0, "--period", "2026-02", "--instead-of", 50)
        self.assert_exit(0, answer, r"stay open: 2026-01, 2026-02\. ")

    def test_many_open_periods_are_named_as_a_range_without_closed_ones(self):
        node = self.start()
        self.assert_answer(200, "B2401-1", self.take(node, "first", date="2024-01-01"))
        self.assert_exit(0, self.series(node, "close", "--until", "2024-03-31", "--yes"))
        self.assert_exit(0, self.series(node, "continue", "B2609-5"), "from 2024-04 to 2026-08")

    def test_the_status_names_a_series_whose_current_period_is_shut(self):
        node = self.start()
        self.assert_exit(0, self.series(node, "continue", "B2605-7"), r"stay open: 2026-04\. ")
        self.assert_shut(node, "2026-03")
        self.wait_named(node, True)
        node.stop()
        self.wait_named(node.rejoin(), True)
        self.assert_exit(0, node.ticketd("status", "--check"))
        self.assert_exit(0, self.series(node, "continue", 0, "--period", "2026-03"))
        self.wait_named(node, False)

    def test_a_running_series_of_an_earlier_release_goes_on(self):
        for release in ("e35b860", "8f864e9"):
            with self.subTest(release):
                node = self.open(release, "continued")  # it took B2602-1, and continued B2609-1000
                self.wait_named(node, False)
                self.assert_open(node, "2026-03", "2026-04")
                self.assert_shut(node, "2026-01")

    def test_an_import_of_unknown_time_is_named_until_the_next_take(self):
        node = self.open("e35b860", "imported")  # B2603-1 and B2609-1
        self.wait_named(node, True)
        self.assert_open(node, "2026-03")
        self.wait_named(node, False)
        self.assert_open(node, "2026-04")


if __name__ == "__main__":
    main()
