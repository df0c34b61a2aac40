#!/usr/bin/python3
# ctest: sanitizers
"""A take with `highest` is refused if the series has fallen behind its application, whatever the
cause, and the operators learn of it. See docs/invoices/register.md#the-register-is-behind."""

import json
import shutil

from support import isolation
from support.harness import main, wait_until
from support.http_client import curl
from support.series_case import SeriesTest

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)


class Causes(SeriesTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]
        self.declare()

    def declare(self):
        self.assert_answer(200, "yearly", self.ask("PUT", self.node, format="I{year}-{number}"))

    def take_after(self, last):
        return self.take(self.node, f"order-{last + 1}", date="2025-03-31",
                         highest=f"I2025-{last}" if last else "")

    def issue(self, *numbers):
        for number in numbers:
            self.assertEqual(f"I2025-{number}", self.take_after(number - 1).text)

    def assert_behind(self, last, pattern):
        before = self.ask("GET", self.node).text
        response = self.take_after(last)
        self.assert_answer(409, f"has 'I2025-{last}': the register {pattern}", response)
        self.assertEqual("register-behind", response.headers["ticketd-error"])
        self.assertEqual(before, self.ask("GET", self.node).text)
        self.assertEqual([self.name], self.node.status()["series"]["behind"])

    def resume_with(self, *numbers):
        lines = "".join(f"order-{number},I2025-{number}\n" for number in numbers)
        file = self.write(self.node, "reference,number\n" + lines)
        self.assert_exit(0, self.series(self.node, "resume", file, "--yes"))

    def test_a_forgotten_or_wrong_migration(self):
        self.assert_behind(826, "has no number")
        self.ask("PUT", self.node, "/periods/2025", last=825)
        self.assert_behind(826, "ends at I2025-825")
        self.ask("PUT", self.node, "/periods/2025", last=826)
        self.issue(827)

    def test_a_resume_with_an_old_list(self):
        self.issue(1)
        backup = self.cluster.directory / "backup"
        self.assert_exit(0, self.node.ticketd("backup", backup))
        self.issue(2, 3)
        self.node = self.restore(self.cluster, backup)
        self.resume_with(1, 2)
        self.assert_behind(3, "ends at I2025-2")
        self.resume_with(1, 2, 3)
        self.issue(4)

    def test_an_empty_cluster_at_the_old_address(self):
        self.issue(1, 2)
        self.node.stop()
        shutil.rmtree(self.node.directory)
        self.node.start()
        self.declare()
        self.assert_behind(2, "has no number")

    def test_an_old_copy(self):
        self.issue(1)
        self.node.stop()
        copy = shutil.copytree(self.node.directory, self.cluster.directory / "copy")
        self.node.rejoin()
        self.issue(2)
        self.node.stop()
        shutil.rmtree(self.node.directory)
        copy.rename(self.node.directory)
        self.node.rejoin()
        self.assert_behind(2, "ends at I2025-1")
        self.resume_with(1, 2)
        self.issue(3)


class Reports(SeriesTest):
    def test_each_member_reports_the_series_and_keeps_serving(self):
        cluster = self.new_cluster(2, "--log-format", "json")
        self.name, name = "%3Cb%3E%1B", "<b>\x1b"
        self.ask("PUT", cluster[1])
        for _ in range(3):
            self.assert_answer(409, "does not print", self.take(cluster[2], "a", highest="7\n\x1b"))
        self.assertEqual("1", self.take(cluster[2], "b").text)
        cluster.wait_equal()
        for node in cluster.running:
            self.assertEqual([name], node.status()["series"]["behind"])
            self.assertIn(r"series '<b>\x1b' had not reached", node.ticketd("status").out)
            self.assertRegex(curl("-H", "Accept: text/html", node.url + "status").text,
                             r"&lt;b&gt;\\x1b\S* had not reached")
            metrics = curl(node.url + "metrics").text
            self.assertIn("\nticketd_series_behind 1\n", metrics)
            self.assertIn("\nticketd_series_behind_refusals_total 3\n", metrics)
            wait_until(lambda url=node.url: curl(url + "readyz").status == 200, "readiness")
        for node in cluster.running:
            self.assertEqual(0, node.stop())
            event, = (json.loads(line) for line in node.log.lines if '"register_behind"' in line)
            self.assertEqual(r"<b>\x1b", event["series"])
            self.assertTrue(event["msg"].isprintable(), event)


if __name__ == "__main__":
    main()
