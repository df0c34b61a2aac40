#!/usr/bin/python3
# ctest: long sanitizers
"""The status page for browsers, and the status as JSON for programs."""

import json
import os
import re
import signal
import unittest
import urllib.parse
from html.parser import HTMLParser
from pathlib import Path

from support.browser import PROGRAM, Browser
from support.certificates import Certificate
from support.harness import Cluster, ProcessTest, absent, close_cleanly, main, wait_until
from support.http_client import Connection, curl, ticket
from support.packages import require
from support.printout import is_dark_on_white, printed_text
from support.users import Users

BROWSER = ("-H", "Accept: text/html,application/xhtml+xml,*/*;q=0.8")
HOSTILE = '"><img src=x onerror=alert(1)>'
QUOTED = urllib.parse.quote(HOSTILE, safe="")
GREEN, YELLOW, GRAY = "12683a", "f7c948", "565e6a"
NO_BROWSER = "" if PROGRAM else absent("chromium")
# Directory for screenshots of the page.
SCREENSHOTS = os.environ.get("TICKETD_TEST_SCREENSHOTS")
# Returns the words in the table of members that are spread over several lines.
BROKEN_WORDS = """(() => {
    const rows = document.querySelector("#members tbody");
    const texts = document.createTreeWalker(rows, NodeFilter.SHOW_TEXT);
    const broken = [];
    while (texts.nextNode()) {
        for (const word of texts.currentNode.data.matchAll(/\\S+/g)) {
            const range = new Range();
            range.setStart(texts.currentNode, word.index);
            range.setEnd(texts.currentNode, word.index + word[0].length);
            if (range.getClientRects().length > 1) broken.push(word[0]);
        }
    }
    return broken;
})()"""


class Page(HTMLParser):
    """Parses a page into its tags, its links, and the text of each element with an id."""

    def __init__(self, text):
        super().__init__()
        self.tags = []
        self.links = {}
        self.texts = {}
        self._open = []
        self.feed(text)

    def handle_starttag(self, tag, attrs):
        attributes = dict(attrs)
        self.tags.append((tag, attributes))
        if tag == "a":
            self.links[attributes.get("id")] = attributes["href"]
        if tag not in ("meta", "link", "input", "path"):
            self._open.append(attributes.get("id"))

    def handle_startendtag(self, tag, attrs):
        self.tags.append((tag, dict(attrs)))

    def handle_endtag(self, tag):
        self._open.pop()

    def handle_data(self, data):
        for name in filter(None, self._open):
            self.texts[name] = self.texts.get(name, "") + data


def page(node, query=""):
    response = curl(*BROWSER, node.url + "status" + query)
    assert response.status == 200, response
    return Page(response.text)


class StatusPage(ProcessTest):
    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.cluster.begin(3)
        cls.follower = cls.cluster.followers()[0]
        assert curl("-X", "POST", cls.follower.url + "seq/" + QUOTED).status == 200

    def test_a_browser_is_redirected_from_the_root_to_the_status_page(self):
        response = curl(*BROWSER, "-L", self.follower.url)
        self.assertEqual(("text/html; charset=utf-8", 200),
                         (response.headers["content-type"], response.status))
        self.assertEqual(405, curl(self.follower.url).status)

    def test_the_status_endpoint_and_the_status_command_return_the_same_json_fields(self):
        printed = json.loads(self.follower.ticketd("status", "-o", "json").out)
        answered = json.loads(curl(self.follower.url + "status").body)
        self.assertEqual(printed.keys(), answered.keys())
        self.assertEqual(printed["health"], answered["health"])
        self.assertEqual("healthy: 3 of 3 voters, may lose 1", answered["health"])

    def test_html_in_sequence_names_is_escaped(self):
        for query in ("", f"?prefix={QUOTED}", f"?prefix={QUOTED}&after={QUOTED}&limit=1"):
            shown = page(self.follower, query)
            self.assertEqual([], [tag for tag, _ in shown.tags if tag == "img"], query)
            self.assertEqual([], [name for _, attributes in shown.tags for name in attributes
                                  if name.startswith("on")], query)
        self.assertIn(HOSTILE, page(self.follower).texts["rows"])

    def test_the_status_page_can_filter_and_paginate_sequences(self):
        for number in range(3):
            curl("-X", "POST", f"{self.follower.url}seq/order%20{number}?count=7")
        def first():
            shown = page(self.follower, "?prefix=order&limit=2")
            return shown if "next" in shown.links else None
        shown = wait_until(first, "the follower to apply the new sequences")
        self.assertIn("order 1", shown.texts["rows"])
        self.assertNotIn("order 2", shown.texts["rows"])
        following = page(self.follower, shown.links["next"])
        self.assertRegex(following.texts["rows"], r"order 2\s*6")
        selection, _, table = following.texts["rows"].partition("Last number")
        self.assertIn("after “order 1”", selection)
        self.assertNotIn("order 1", table)
        self.assertEqual(400, curl(*BROWSER, self.follower.url + "status?limit=0").status)

    def test_a_follower_shows_the_traffic_that_the_leader_counted(self):
        def counted():
            ticket(self.cluster.leader())
            status = json.loads(curl(self.follower.url + "status").body)["last_minute"]
            return status["tickets_per_second"] and status["p99_ms"]
        wait_until(counted, "tickets a second")
        self.assertRegex(page(self.follower).texts["traffic"], r"[\d.]+ on average over the last")


@unittest.skipIf(NO_BROWSER, NO_BROWSER)
class InABrowser(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(3)
        self.leader = self.cluster.leader()
        self.follower = self.cluster.followers()[0]
        self.assertEqual(200, curl("-X", "POST", f"{self.leader.url}seq/{QUOTED}").status)
        self.browser = Browser(self, self.cluster.directory / "browser")
        self.addCleanup(lambda: self.assertEqual([], self.complaints()))

    def complaints(self):
        """Ignores network errors, which are expected while a node is down."""
        return [event for event in self.browser.complaints()
                if event["params"].get("entry", {}).get("source") != "network"]

    def shows(self, element, text):
        wait_until(lambda: text in self.browser.text(element),
                   lambda: f"{text!r} in {self.browser.text(element)!r}")

    def assert_banner(self, words, color):
        self.shows("health", words)
        self.assertIn(words, self.browser.run("document.title"))
        self.assertIn(f"%23{color}", self.browser.run("document.getElementById('icon').href"))
        self.assertEqual(f"rgb{tuple(bytes.fromhex(color))}", self.browser.run(
            "getComputedStyle(document.getElementById('health')).backgroundColor"))

    def select(self, selector):
        self.browser.run(f"getSelection().selectAllChildren(document.querySelector({selector!r}))")

    def test_the_status_page_works_under_its_content_security_policy(self):
        self.browser.open(self.leader.url)
        self.assertTrue(self.browser.run("location.href").endswith("/status"))
        self.assertEqual("grid", self.browser.run(
            "getComputedStyle(document.getElementById('health')).display"))
        self.shows("rows", HOSTILE)
        self.assertEqual(0, self.browser.run("document.images.length"))
        self.shows("time", "As of")
        before = self.browser.text("time")
        wait_until(lambda: self.browser.text("time") != before, "the script to show a newer state")

    def test_the_status_page_fits_phone_and_desktop_screens(self):
        self.browser.open(self.follower.url)
        for width in (360, 820, 1280):
            for scheme in ("light", "dark"):
                self.browser.resize(width)
                self.browser.prefer(scheme)
                self.assertLessEqual(
                    self.browser.run("document.documentElement.scrollWidth"), width)
                self.assertEqual([], self.browser.run(BROKEN_WORDS), width)
                if SCREENSHOTS:
                    self.browser.screenshot(Path(SCREENSHOTS) / f"{scheme}-{width}.png")

    def test_a_printout_has_a_readable_banner_and_names_its_filters(self):
        require("pdftotext", "poppler-utils")
        [third] = set(self.cluster.nodes.values()) - {self.leader, self.follower}
        self.browser.open(self.leader.url + "status?prefix=ord&series=inv&document=R-7")
        self.assertRegex(printed_text(self.browser.pdf()),
                         "part of the series.*“inv”.*“R-7”.*part of the list.*“ord”")
        self.assertTrue(is_dark_on_white(self.browser.pdf(), "well"))
        self.follower.kill()
        self.shows("health", "Needs attention")
        self.assertTrue(is_dark_on_white(self.browser.pdf(), "attention"))
        third.kill()
        self.shows("health", "Out of service")
        self.assertTrue(is_dark_on_white(self.browser.pdf(), "service"))
        self.leader.kill()
        self.shows("health", "No response")
        self.assertTrue(is_dark_on_white(self.browser.pdf(), "response"))

    def test_an_open_status_page_reports_a_dead_leader_and_a_lost_connection(self):
        self.browser.open(self.follower.url)
        self.shows("health", "All is well")
        self.browser.run("document.getElementById('prefix').focus()")
        self.browser.run("document.getElementById('prefix').value = 'ord'")
        self.leader.kill()
        self.shows("health", f"At risk, one more failure stops the cluster: node {self.leader.id}")
        wait_until(lambda: self.browser.run(
            "new Set([...document.querySelectorAll('#members tbody tr')]"
            ".map(row => getComputedStyle(row).backgroundColor)).size") == 2, "a row in color")
        self.assertEqual("prefix", self.browser.run("document.activeElement.id"))
        self.assertEqual("ord", self.browser.run("document.activeElement.value"))
        self.follower.kill()
        self.assert_banner("No response", GRAY)
        self.shows("lost", "state is unknown")
        self.follower.rejoin()
        wait_until(lambda: self.browser.run("document.getElementById('lost').hidden"),
                   "the node to be back")

    def test_the_banner_follows_the_cluster_despite_a_selection_and_in_a_hidden_tab(self):
        self.browser.open(self.follower.url)
        self.assert_banner("All is well", GREEN)
        self.browser.run("Object.defineProperty(document, 'hidden', {value: true}), 0")
        self.select("#rows bdi")
        self.leader.kill()
        self.assert_banner("Needs attention", YELLOW)
        self.assertEqual(HOSTILE, self.browser.run("getSelection().toString()"))
        self.select("#health h1")
        self.leader.rejoin()
        self.assert_banner("All is well", GREEN)

    def test_the_banner_turns_gray_while_the_node_is_frozen(self):
        self.browser.open(self.follower.url)
        self.assert_banner("All is well", GREEN)
        self.follower.pause()
        try:
            self.assert_banner("No response", GRAY)
        finally:
            self.follower.resume()
        self.assert_banner("All is well", GREEN)

    def test_the_banner_asks_for_a_login_after_a_401(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", ops="observe")
        users.write("observe", ops="observe")
        node = cluster.add(1, "--access", users.file).start()
        self.browser.open(node.url + "status")
        self.assert_banner("All is well", GREEN)
        users.write(ops="observe")
        node.terminate(signal.SIGHUP)
        self.assert_banner("Login needed", GRAY)

    def test_the_page_is_complete_without_javascript(self):
        self.browser.call("Emulation.setScriptExecutionDisabled", value=True)
        self.browser.open(self.follower.url)
        for element, text in {"health": "All is well", "members": "Node 3", "rows": HOSTILE,
                              "traffic": "Tickets per second", "space": "MiB"}.items():
            self.assertIn(text, self.browser.text(element))


class LongLists(ProcessTest):
    def test_the_page_names_a_paused_series_and_links_only_to_what_its_user_may_open(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", app="admin", watcher="observe",
                      reader="observe read", tenant="observe read:tenant-19*",
                      holder="observe lock:job-1*", locker="observe lock")
        node = cluster.add(1, "--access", users.file).start()
        requests = [*(f"PUT /series/tenant-{each}" for each in range(205)),
                    *(f"POST /seq/tenant-{each}" for each in range(205)),
                    *(f"POST /lock/job-{each}?owner=a&ttl_ms=600000" for each in range(21))]
        with Connection(node.http_endpoint) as connection:
            for lines in (requests, ["PUT /series/tenant-199/pause"]):
                self.assertLessEqual(connection.statuses(lines, users.bearer("app")), {200, 201})
        for name, secret in users.secrets.items():
            with self.subTest(user=name):
                login = ("-u", f"{name}:{secret}")
                shown = Page(curl(*BROWSER, *login, node.url + "status").text)
                self.assertIn("1 series is paused", shown.texts["health"])
                self.assertEqual(name in ("app", "reader", "tenant"),
                                 "tenant-199" in shown.texts.get("series", ""))
                links = [attributes["href"] for tag, attributes in shown.tags if tag == "a"]
                self.assertEqual(name in ("app", "locker"), "lock" in links)
                for link in links:
                    url = urllib.parse.urljoin(node.url + "status", link)
                    self.assertEqual(200, curl(*BROWSER, *login, url).status, link)


class Certificates(ProcessTest):
    def test_the_status_page_warns_if_a_certificate_is_for_another_host(self):
        cluster = self.new_cluster()
        right = Certificate(cluster.directory, "right")
        wrong = Certificate(cluster.directory, "wrong", names="subjectAltName=DNS:other.example")
        cluster.add(1, "--client-tls", "accept", "--tls-cert", right.file, "--tls-key", right.key)
        cluster.add(2, "--client-tls", "accept", "--tls-cert", wrong.file, "--tls-key", wrong.key)
        cluster[1].start()
        cluster[2].join(cluster[1])
        note = (f"Node 2 redirects clients to {cluster[2].http}, but its certificate is for a "
                "different host")
        wait_until(lambda: note in page(cluster[1]).texts["attention"], note)
        self.assertNotIn("Node 1 redirects", page(cluster[1]).texts["attention"])


class LostLeader(ProcessTest):
    def test_the_status_page_shows_when_the_leader_or_the_majority_is_lost(self):
        cluster = self.new_cluster(3)
        survivor, other = cluster.followers()
        leader = cluster.leader()
        leader.kill()
        def at_risk():
            health = page(survivor).texts["health"]
            return re.search(rf"one more failure stops the cluster: node {leader.id} ", health)
        wait_until(at_risk, "a page that misses the leader")
        # Lost members are listed first.
        wait_until(lambda: f"Free spaceNode {leader.id}silent" in page(survivor).texts["members"],
                   "the former leader to be called silent")
        other.kill()
        wait_until(lambda: "No leader, so no numbers" in page(survivor).texts["health"],
                   "a page without a leader")
        self.assertIn("no leader responded", page(survivor).texts["node"])
        self.assertEqual(200, curl(survivor.url + "status").status)


if __name__ == "__main__":
    main()
