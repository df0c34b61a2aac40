#!/usr/bin/python3
# ctest: sanitizers
"""The pages under /register, and the download of a register of any size."""

import base64
import functools
import hashlib
import http.client
import os
import re
import socket
import unittest
from pathlib import Path
from urllib.parse import quote, urlencode

from support.browser import PROGRAM, Browser
from support.faulty_proxy import Fault, ProxiedCommand
from support.harness import SLOWDOWN, absent, main, seeded_uuid, wait_until
from support.http_client import Connection, curl, request_bytes
from support.node import ticketd
from support.register_pages import heading_of, links_of, words_of
from support.series_case import SeriesTest
from support.users import Users

HTML = ("-H", "Accept: text/html")
NAVIGATION = ("-H", "Accept: text/html,application/xhtml+xml,*/*;q=0.8")
HOSTILE = '"><img src=x onerror=alert(1)>&a=/#'
GAP = 9_990  # the number that fill_long() leaves out
NO_BROWSER = "" if PROGRAM else absent("chromium")
# Directory for screenshots, and for the printed page.
SCREENSHOTS = os.environ.get("TICKETD_TEST_SCREENSHOTS")


def get(node, path, *options, **parameters):
    return curl(*HTML, *options, f"{node.url}register{path}?{urlencode(parameters)}")


def put_all(node, paths, *headers):
    """Repeats a request after a 503, as from a node that has only just started."""
    with Connection(node.http_endpoint) as connection:
        def attempt(path):
            response = connection.request("PUT", f"/series/{path}", headers)
            return response.status != 503 and response
        for path in paths:
            response = wait_until(lambda path=path: attempt(path), f"an answer to {path}")
            assert response.status == 200, (path, response)


class Pages(SeriesTest):
    def crawl(self, node, *options):
        """Returns every page that links lead to from /register, by its URL."""
        pages, waiting = {}, {node.url + "register"}
        while waiting:
            url = waiting.pop()
            pages[url] = curl(*HTML, *options, url)
            self.assertEqual(200, pages[url].status, url)
            waiting |= {link for link in links_of(url, pages[url]).values()
                        if "/register" in link} - set(pages)
        return pages

    def fill_long(self, node):
        """Makes a register of 10 MB, which is more than a socket holds. Returns its list."""
        long = r"\x01" * 250  # each takes one byte in the database, but four in the CSV
        file = self.write(node, "reference,number\n" + "".join(
            f"{long}{number},{number}\n" for number in range(1, 10_001) if number != GAP))
        self.ask("PUT", node)
        self.assert_exit(0, self.series(node, "import", file))
        return file

    def test_all_links_work_and_users_text_stays_text(self):
        node = self.new_cluster(1)[1]
        name = quote(HOSTILE, safe="")
        put_all(node, (f"{name}?format={quote('<img>{period}/{number}')}",
                       f"{name}/refs/{name}?period={quote('<img>')}&fingerprint={name}",
                       f"{name}/refs/{name}/void?reason={name}&fingerprint={name}",
                       f"{name}/refs/{name}2/void?reason={name}",
                       f"{name}/format?format={quote('<img/{period}/{number}')}"))
        pages = self.crawl(node)
        pages |= {path: get(node, path, series=HOSTILE, period="<img>", **{field: HOSTILE})
                  for path, field in (("", "name"), ("/series", "after"), ("/period", "number"),
                                      ("/period", "show"), ("/find", "document"))}
        for path in ("series/x", "seq/x/y", "register/csv?series=x", "lock/x?%3Cimg%3E="):
            refusal = curl(*NAVIGATION, node.url + path.replace("x", "x" + name, 1))
            self.assertNotRegex(refusal.text, "<img|<script", path)
            self.assertIn("default-src 'none'", refusal.headers["content-security-policy"])
            self.assertEqual(node.url, links_of(node.url + path, refusal)["Start page"])
        self.assertEqual({"", "/series", "/voids", "/period", "/csv", "/find"},
                         {re.sub(r".*/register|\?.*", "", url) for url in pages})
        for url, page in pages.items():
            if "/csv" not in url:
                self.assertNotRegex(page.text, "<img|<script", url)
                self.assertIn("default-src 'none'", page.headers["content-security-policy"])
        self.assertIn(f"{HOSTILE}2 {HOSTILE}", words_of(get(node, "/voids", series=HOSTILE)))
        self.assertIn("Earlier formats <img>{period}/{number}",
                      words_of(get(node, "/series", series=HOSTILE)))

    def test_a_user_sees_only_the_series_that_it_may_read(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", shop="take", auditor="read:open-*",
                      admin="admin")
        node = cluster.add(1, "--access", users.file).start()
        put_all(node, [f"{name}{path}" for name in ("a-secret", "open-1", "z-secret")
                       for path in ("", "/refs/order")], *users.bearer("shop"))
        put_all(node, ["z-secret/pause"], *users.bearer("admin"))
        auditor, shop = (("-H", *users.bearer(name)) for name in ("auditor", "shop"))
        found = get(node, "/find", *auditor, document="order")
        self.assertIn("In open-1", words_of(found))
        for page in (found, *self.crawl(node, *auditor).values()):
            self.assertNotRegex(page.text, 'secret|status">')
        for path in ("/series", "/voids", "/period", "/csv", "/find"):
            self.assertEqual([401, 403, 403, 403], [
                get(node, path, *user, series=name, document="order").status
                for user, name in (((), "open-1"), (shop, "open-1"), (auditor, "a-secret"),
                                   (auditor, "unknown"))], path)
        self.assertIn("only the series that auditor may read", heading_of(get(node, "", *auditor)))
        for user, path, heading in (((), "register", "Please log in"),
                                    ((), "status", "Please log in"),
                                    (("-u", "auditor:wrong"), "register", "Wrong name or token"),
                                    (auditor, "lock", "You lack a permission")):
            self.assertEqual(heading, heading_of(curl(*NAVIGATION, *user, node.url + path)))
            self.assertEqual("text/plain", curl(*user, node.url + path).headers["content-type"])
        refusal = curl(*NAVIGATION, *auditor, node.url + "status")
        self.assertEqual((403, node.url + "register"),
                         (refusal.status, links_of(node.url, refusal)["the register"]))
        self.assertNotIn("<", curl(*auditor, node.url + "status").text)

    def test_pages_of_series_and_of_numbers_lose_and_repeat_nothing(self):
        node = self.new_cluster(1)[1]
        put_all(node, [f"{self.name}?format=N{quote('{number}')}&start=5",
                       *(f"shop-{number:03}" for number in range(230))])
        self.assert_exit(0, self.series(node, "continue", 20))
        self.take_all(node, [f"r{number}" for number in range(230)])

        def follow(url, label, pattern):
            found = []
            while url:
                page = curl(*HTML, url)
                found.append(re.findall(pattern, words_of(page)))
                url = links_of(url, page).get(label)
            return found
        names = follow(f"{node.url}register?name=SHOP", "Next page", r"shop-(\d+) \{number")
        self.assertEqual([f"{number:03}" for number in range(230)], sum(names, []))
        first = f"{node.url}register/period?series={self.name}"
        numbers = [str(number) for number in range(21, 251)]
        self.assertEqual(numbers, sum(follow(first, "Next page", r"N(\d+) issued"), []))
        last = links_of(first, curl(first))["Last page"]
        backward = follow(last, "Previous page", r"N(\d+) issued")
        self.assertEqual(set(numbers), set(sum(backward, [])))
        self.assertIn("N5 to N20 (16) before", words_of(curl(first + "&show=exceptions")))
        self.assertEqual([{"before: this number is from before ticketd"}] * 2, [
            set(re.findall("before: [^,]*", words_of(get(node, "/find", document=number))))
            for number in ("N7", "N20")])
        self.assertIn("the numbers from 30 to 129", heading_of(curl(first + "&number=30")))
        for path in ("register", "register/series", "register/period"):
            query = f"?series={self.name}"
            self.assertEqual(heading_of(curl(node.url + path + query)),
                             heading_of(curl("-L", f"{node.url}{path}/{query}")))
        for query, suffix in (("", ""), ("limit=5", "-part"),
                              ("after=30&separator=semicolon", "-part-semicolons")):
            url = f"{node.url}series/{self.name}/numbers?{query}"
            self.assertIn(f'"{self.name}{suffix}.csv"',
                          curl(*NAVIGATION, url).headers["content-disposition"])
            self.assertNotIn("content-disposition", curl(url).headers)
        self.assertIn("251 is not among", words_of(curl(first + "&number=251")))
        self.assertEqual([404, 404, 400, 400], [
            get(node, "/series", series="unknown").status, curl(first + "&period=26").status,
            curl(first + "&from=x").status, get(node, "/period").status])

    def test_a_page_denies_a_document_only_if_it_has_looked_everywhere(self):
        cluster = self.new_cluster(3)
        follower, other = cluster.followers()
        self.ask("PUT", follower)

        def confirmed_search(document):
            def attempt():
                words = words_of(get(follower, "/find", document=document))
                return "may be outdated" not in words and words
            return wait_until(attempt, "a page that the leader has confirmed")
        for number in range(20):
            self.take(other, f"order-{number}")
            self.assertIn("issued", confirmed_search(f"order-{number}"))
        denial = "No series that you may read has a document"
        self.assertIn(denial, confirmed_search("unknown"))
        cluster.kill(cluster.leader(), other)
        alone = words_of(get(follower, "/find", document="unknown"))
        self.assertNotIn(denial, alone)
        self.assertIn("may be outdated", alone)
        self.assertIn("issued", words_of(get(follower, "/find", document="order-7")))
        download = curl(*NAVIGATION, f"{follower.url}register/csv?series={self.name}")
        self.assertEqual(503, download.status)
        self.assertIn("Try again in a few seconds", words_of(download))

    def test_a_large_register_arrives_whole(self):
        node = self.new_cluster(1)[1]
        self.fill_long(node)
        digest = self.series(node, "close", "--last", 10_000, "--yes").out.split()[-1]
        for path in (f"register/csv?series={self.name}", f"series/{self.name}/numbers"):
            for version in ("--http1.1", "--http1.0"):
                response = curl(version, node.url + path)
                self.assertEqual(version == "--http1.0", "content-length" in response.headers)
                self.assertEqual(digest, hashlib.sha256(response.body).hexdigest())
        # Released versions send up to 8 MiB with their size.
        self.assertIn("content-length", self.ask("GET", node, "/numbers", after=2_500).headers)
        header, _, rest = response.body.split(b"\n", 2)
        self.assertTrue(header + b"\n" + rest ==
                        self.ask("GET", node, "/numbers", "--http1.0", after=1).body)

    def download(self, node, version, meanwhile):
        """Calls `meanwhile` after the download has begun. Returns the file, or None if it fails."""
        with socket.socket() as connection:
            connection.settimeout(30 * SLOWDOWN)
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
            connection.connect(node.http_endpoint)
            connection.sendall(f"GET /register/csv?series={self.name} HTTP/{version}\r\n"
                               "Host: test\r\n\r\n".encode())
            with http.client.HTTPResponse(connection) as response:
                response.begin()
                self.assertEqual(200, response.status)
                meanwhile()
                try:
                    return response.read()
                except (http.client.IncompleteRead, ConnectionError):
                    return None

    def assert_breaks_off(self, node, version, meanwhile):
        self.assertTrue(self.download(node, version, meanwhile) is None)

    def test_a_download_fails_if_it_would_be_wrong_or_incomplete(self):
        node = self.new_cluster(1)[1]
        replace = ("import", self.fill_long(node), "--replace", "--yes")
        self.assert_breaks_off(node, "1.1", lambda: self.series(node, *replace))
        self.assert_breaks_off(node, "1.0",
                               lambda: self.ask("PUT", node, "/numbers/9999/void", reason="late"))
        shorter = self.write(node, f"reference,number\nr,{GAP}\n")
        self.assert_breaks_off(node, "1.0", lambda: self.series(node, "import", shorter))
        self.assert_breaks_off(node, "1.1", lambda: self.take(node, "dated", date="2026-01-05"))
        self.assert_breaks_off(node, "1.0", node.kill)

    def test_a_download_outlasts_takes_and_a_new_leader_but_not_the_majority(self):
        cluster = self.new_cluster(2, "--election-timeout", 1000 * SLOWDOWN)
        node, other = cluster[1], cluster[2]
        self.fill_long(node)
        self.take(node, "within-a-page")
        before = self.ask("GET", node, "/numbers").body
        self.assertTrue(before == self.download(node, "1.0",
                                                lambda: self.take_all(node, range(300))))
        self.assertTrue(self.ask("GET", node, "/numbers").body ==
                        self.download(node, "1.1", lambda: cluster.lead(other)))
        self.assert_breaks_off(node, "1.1", other.kill)

    def test_a_download_that_has_sent_nothing_starts_over_if_it_needs_more_columns(self):
        node = self.new_cluster(1, "--durability", "low")[1]
        # A download that ends before the dated take proves nothing, so try again with a new series.
        for attempt in range(20):
            self.name = f"attempt-{attempt}"
            self.ask("PUT", node)
            self.take_all(node, range(10_000))
            before = self.ask("GET", node, "/numbers").body
            with Connection(node.http_endpoint) as reader, Connection(node.http_endpoint) as writer:
                reader.send(request_bytes("GET", f"/register/csv?series={self.name}"))
                for reference in ("plain", "dated?date=2026-01-05"):
                    writer.request("PUT", f"/series/{self.name}/refs/{reference}")
                file = reader.response().body
            is_early = file.startswith(before) and b"dated" not in file
            if not is_early:
                break
        else:
            self.fail("every download ended before the dated take")
        self.assertTrue(file == self.ask("GET", node, "/numbers").body)

    def test_the_command_fails_if_a_line_needs_a_column_that_it_has_not_printed(self):
        node = self.new_cluster(1)[1]
        self.ask("PUT", node)
        self.take_all(node, range(1_001))
        for code, details in ((0, {}), (1, {"fingerprint": "f"}), (0, {"date": "2026-01-05"})):
            take = functools.partial(self.take, node, str(seeded_uuid()), **details)
            command = ProxiedCommand(node, ["series", "list", self.name, "--csv"],
                                     [Fault.NONE, Fault.NONE, take], timeout_ms=20_000)
            self.assert_exit(code, command.answer(), code and "incomplete.*same command")

    def test_after_a_restore_no_page_denies_what_may_be_lost(self):
        cluster = self.new_cluster(1)
        backup = cluster.directory / "backup"
        put_all(cluster[1], ("a", "a/refs/first", "b", "b/refs/first", "b/close?last=1"))
        self.assert_exit(0, cluster[1].ticketd("backup", backup))
        node = self.restore(cluster, backup)
        pages = (("/find", {"document": "lost"}), ("/series", {"series": "lost"}),
                 ("/voids", {"series": "a"}), ("/period", {"series": "a", "show": "exceptions"}),
                 ("/period", {"series": "a", "period": "lost"}))
        self.assertIn("no exceptions",
                      words_of(get(node, "/period", series="b", show="exceptions")))
        for is_paused in (True, False):
            self.assertEqual(is_paused, "paused since a recovery" in words_of(get(node, "")))
            for path, parameters in pages:
                words = words_of(get(node, path, **parameters))
                self.assertEqual(is_paused, "a restore or a keep may have missed" in words, words)
                self.assertEqual(is_paused,
                                 not re.search("There (is|are) no|No series|register has", words))
            self.assert_exit(0, node.ticketd("series", "resume", "--all", "--yes"))

    def test_a_fenced_register_says_so_or_is_refused(self):
        cluster = self.new_cluster(1)
        old, backup = cluster[1], cluster.directory / "backup"
        put_all(old, ("a", "a/refs/first", "b", "b/refs/first", "b/close?last=1", "empty"))
        self.assert_exit(0, old.ticketd("backup", backup))
        old.stop()
        new = cluster.add(2)
        self.assert_exit(0, ticketd(*new.command_line("restore", backup, "--id", 2, "--forward",
                                                      "clock", "--yes")))
        new.rejoin()
        self.assert_exit(0, new.ticketd("series", "resume", "--all", "--yes"))
        new.stop()
        put_all(old.rejoin(), ("a/refs/second",))
        new.rejoin()
        for node, fence in ((old, "fenced: no numbers"), (new, "fenced: the series")):
            node.wait_line(fence)
            wait_until(lambda node=node: "may be outdated" not in get(node, "").text, "a leader")
            pages = [get(node, ""), get(node, "", name="lost"),
                     curl(*HTML, f"{node.url}status?document=first"),
                     *(get(node, "/find", document=each) for each in ("first", "lost")),
                     *(get(node, path, series=name, show=show)
                       for path, show in (("/series", ""), ("/voids", ""), ("/period", ""),
                                          ("/period", "exceptions"))
                       for name in ("a", "b", "empty", "lost"))]
            for words in map(words_of, pages):
                self.assertIn("fenced, so its register may lack numbers and voids", words)
                self.assertNotRegex(words, "is complete|There (is|are) no|No series|register has")
            for path in ("register/csv?series=b", "series", "series/b", "series/b/numbers",
                         "series/b/refs/first"):
                self.assert_answer(503, fence, curl(node.url + path))
            for words in (["list"], ["list", "b", "--csv"], ["get", "b", "first"]):
                self.assert_exit(1, node.ticketd("series", *words, "--request-timeout", 200), fence)


@unittest.skipIf(NO_BROWSER, NO_BROWSER)
class InABrowser(SeriesTest):
    def setUp(self):
        self.name = "invoices"
        cluster = self.new_cluster()
        self.users = Users(cluster.directory / "access", shop="take read advance observe",
                           auditor="read:invoices")
        self.node = cluster.add(1, "--access", self.users.file).start()
        references = [seeded_uuid() for _ in range(300)]
        put_all(self.node, [
            f"invoices?format={quote('INV-{year}-{number:5}')}",
            *(f"invoices/refs/{each}?date=2025-{1 + index // 25:02}-15"
              for index, each in enumerate(references)),
            *(f"invoices/refs/{each}/void?reason=payment+failed" for each in references[4::5]),
            "invoices/refs/newest?date=2026-01-05",
            *(f"shop-{number}" for number in range(41))], *self.users.bearer("shop"))
        self.browser = Browser(self, cluster.directory / "browser")
        self.browser.call("Network.enable")

    def log_in(self, user):
        name, value = self.users.bearer(user)[0].split(": ")
        self.browser.call("Network.setExtraHTTPHeaders", headers={name: value})

    def press(self, key, code, text=""):
        for kind in ("keyDown", "keyUp"):
            self.browser.call("Input.dispatchKeyEvent", type=kind, key=key, text=text,
                              windowsVirtualKeyCode=code)

    def follow(self, label):
        """Uses only the keyboard."""
        for _ in range(30):
            self.press("Tab", 9)
            if self.browser.run("document.activeElement.innerText") == label:
                return self.press("Enter", 13, "\r")
        return self.fail(f"no link {label!r}")

    def arrives_at(self, title):
        self.browser.arrive(f"document.title == '{title} - ticketd'")

    def test_an_auditor_goes_from_the_status_to_the_voids_of_a_year_and_to_its_file(self):
        closed = self.series(self.node, "close", "--period", 2025, "--last", 300, "--yes")
        self.assert_exit(0, closed)
        downloads = self.node.directory.with_name("downloads")
        self.browser.call("Page.setDownloadBehavior", behavior="allow", downloadPath=str(downloads))
        self.browser.call("Emulation.setScriptExecutionDisabled", value=True)
        self.browser.cancel_login(self.node.url + "register/")
        self.arrives_at("Please log in")
        self.log_in("auditor")
        self.follow("Log in")
        self.arrives_at("All series")
        self.browser.open(self.node.url + "status")
        self.arrives_at("All series")
        for label, title in (("invoices", "invoices"), ("2025", "invoices 2025"),
                             ("Exceptions", "Exceptions in invoices 2025")):
            self.follow(label)
            self.arrives_at(title)
        self.assertEqual([f"INV-2025-{number:05}" for number in range(5, 301, 5)],
                         re.findall(r"(\S+)\s+payment failed", self.browser.text("voids")))
        printed = base64.b64decode(self.browser.call("Page.printToPDF")["data"])
        self.assertIn(len(re.findall(rb"/Type /Page\b", printed)), (1, 2))
        if SCREENSHOTS:
            (Path(SCREENSHOTS) / "exceptions.pdf").write_bytes(printed)
        self.follow("Download CSV")
        file = downloads / "invoices-2025.csv"
        wait_until(lambda: file.exists() and file.stat().st_size, "the download")
        self.assertEqual(closed.out.split()[-1], hashlib.sha256(file.read_bytes()).hexdigest())
        self.browser.open(self.node.url + "register?name=inv")
        self.browser.call("Emulation.setEmulatedMedia", media="print")
        self.assertRegex(self.browser.run("document.body.innerText"),
                         "only a part of the list: the series whose name contains .inv")

    def test_the_status_page_is_short_and_leads_to_a_document(self):
        self.log_in("shop")
        self.browser.resize(360)
        self.browser.open(self.node.url + "status")
        self.assertLess(self.browser.run("document.documentElement.scrollHeight"), 3000)
        self.browser.run("document.getElementById('document').focus()")
        self.browser.call("Input.insertText", text="newest")
        self.press("Enter", 13, "\r")
        self.arrives_at("Find a document")
        self.follow("invoices 2026")
        self.arrives_at("invoices 2026")
        self.assertIn("INV-2026-00001", self.browser.text("numbers"))

    def test_all_pages_fit_phone_and_desktop_screens_under_their_policy(self):
        self.log_in("shop")
        pages = {"all": "", "series": "/series?series=invoices", "voids": "/voids?series=invoices",
                 "numbers": "/period?series=invoices&period=2025",
                 "exceptions": "/period?series=invoices&period=2025&show=exceptions",
                 "document": "/find?document=INV-2025-00005"}
        for name, path in pages.items():
            self.browser.open(f"{self.node.url}register{path}")
            backgrounds = set()
            for width, scheme in ((360, "light"), (800, "dark"), (1400, "light")):
                self.browser.resize(width)
                self.browser.prefer(scheme)
                self.assertLessEqual(self.browser.run("document.documentElement.scrollWidth"),
                                     width, name)
                backgrounds.add(self.browser.run("getComputedStyle(document.body).backgroundColor"))
                if SCREENSHOTS:
                    self.browser.screenshot(Path(SCREENSHOTS) / f"register-{name}-{width}.png")
            self.assertEqual(2, len(backgrounds))
        self.assertEqual([], self.browser.complaints())


if __name__ == "__main__":
    main()
