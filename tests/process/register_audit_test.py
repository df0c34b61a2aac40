#!/usr/bin/python3
# ctest: long
"""What an auditor needs from the pages: a login, the proof, the exceptions, and a printout."""

import base64
import hashlib
import json
import os
import re
import socket
import subprocess
from pathlib import Path

from support.browser import Browser
from support.figures import report
from support.harness import SLOWDOWN, main, seeded_uuid, wait_until
from support.http_client import Connection, curl, request_bytes
from support.packages import require
from support.register_pages import facts_of, hidden_fields_of, links_of, rows_of, words_of
from support.series_case import SeriesTest
from support.users import Users

OLD_FORMAT, FORMAT = "INV-{year}-{number:5}", "RE-{year}-{number:4}"
GAPS, VOIDS = (8, 9, 250), range(3, 240, 4)
LONG_REASON = "The customer moved abroad, and asked for a new invoice. " * 4 + "See the letter."
SCREENSHOTS = os.environ.get("TICKETD_TEST_SCREENSHOTS")


class ClosedYear(SeriesTest):
    """The year has 300 numbers of another system, 25 in each month, and two in a new format."""

    def setUp(self):
        self.name = "invoices"
        self.node = node = self.new_cluster(1)[1]
        self.ask("PUT", node, format=OLD_FORMAT)
        reasons = dict.fromkeys(VOIDS, "payment failed") | {VOIDS[5]: LONG_REASON}
        file = self.write(node, "reference;number;date;state;reason\n" + "".join(
            f"{seeded_uuid()};INV-2025-{each:05};2025-{(each + 24) // 25:02}-15;"
            f"{'void' if each in VOIDS else 'issued'};{reasons.get(each, '')}\n"
            for each in range(1, 301) if each not in GAPS))
        self.assert_exit(0, self.series(node, "import", file, "--yes"))
        self.ask("PUT", node, "/format", format=FORMAT)
        for date in ("2025-12-30", "2025-02-01", "2026-01-05"):
            self.take(node, str(seeded_uuid()), date=date)
        closed = self.assert_exit(0, self.series(node, "close", "--until", "2025-12-31", "--yes"))
        self.digest = re.search("[0-9a-f]{64}", closed.out)[0]
        self.url = f"{node.url}register/period?series=invoices&period=2025"
        wait_until(lambda: self.digest in curl(self.url).text, "the digest")

    def test_gaps_come_first_and_the_pages_show_formats_and_closed_books(self):
        page = curl(self.url + "&show=exceptions")
        self.assertEqual(["missing", "voids", "origins", "formats"],
                         re.findall('<table class="list" id="(.*?)"', page.text))
        self.assertEqual(["3", "gap", "gap"], re.findall("<mark>(.*?)</mark>", page.text))
        self.assertEqual(2, curl(self.url).text.count("<mark>gap</mark>"))
        self.assertEqual(["INV-2025-00001 to INV-2025-00300 (237)"],
                         [row["Number"] for row in rows_of(page, "origins")])
        self.assertIn(f"INV-2025-00300 11 {FORMAT} RE-2025-0301 RE-2025-0302 2",
                      words_of(curl(self.url + "&from=290")))
        series = curl(self.node.url + "register/series?series=invoices")
        self.assertEqual([f"{OLD_FORMAT} then {FORMAT}", FORMAT],
                         [row["Format"] for row in rows_of(series, "periods")])
        for facts in (facts_of(page), facts_of(series),
                      rows_of(curl(self.node.url + "register"), "all")):
            self.assertEqual("2025-12-31", facts[0]["Books closed until"])

    def test_a_period_is_read_from_a_date_or_from_a_number_without_its_zeros(self):
        for query, first in (("date=2025-03-15", 51), ("date=2025-03-16", 76), ("date=", 1),
                             ("number=inv-2025-77", 77)):
            self.assertEqual(f"INV-2025-{first:05}",
                             rows_of(curl(f"{self.url}&{query}"), "numbers")[0]["Number"])
        page = curl(self.url + "&show=exceptions&date=2025-12-01")
        self.assertEqual("exceptions", hidden_fields_of(page)["show"])
        self.assertIn("not complete. It covers only the numbers from 276 to", words_of(page))
        late = words_of(curl(self.url + "&show=exceptions&date=2025-12-31"))
        self.assertIn("No document of 2025-12-31 or later", late)
        self.assertNotIn("no exceptions", late)
        for words in (late, words_of(page)):
            self.assertRegex(words, "skips numbers .* that have no date")
        self.assertEqual(400, curl(self.url + "&date=2025-02-30").status)
        self.assertIn("INV-2025-00077 State issued",
                      words_of(curl(self.node.url + "register/find?document=INV-2025-77")))
        self.assertIn(self.digest,
                      curl(self.url.replace("=2025", "=2026") + "&number=RE-2025-301").text)
        self.assertNotIn("SHA-256", words_of(curl(self.url + "&number=RE-2026-1")))

    def test_the_printout_has_the_digest_and_full_sheets_that_name_their_period(self):
        require("chromium", "chromium")
        require("pdftotext", "poppler-utils")
        browser = Browser(self, self.node.directory.with_name("browser"))
        browser.call("Emulation.setScriptExecutionDisabled", value=True)
        browser.open(self.url + "&show=exceptions")
        printed = base64.b64decode(
            browser.call("Page.printToPDF", paperWidth=8.27, paperHeight=11.69)["data"])
        if SCREENSHOTS:
            (Path(SCREENSHOTS) / "closed-year.pdf").write_bytes(printed)
        *sheets, _ = subprocess.check_output(["pdftotext", "-layout", "-", "-"],
                                             input=printed).decode().split("\f")
        self.assertEqual(2, len(sheets))
        self.assertIn(self.digest, sheets[0])
        self.assertGreater(sheets[0].count("payment failed"), 27)
        for number, sheet in enumerate(sheets, 1):
            self.assertRegex(sheet, rf"(?s)Exceptions in invoices 2025.*Sheet {number} of 2")


class Access(SeriesTest):
    def test_pages_offer_a_login_if_only_some_series_are_public(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", auditor="read take")
        users.write("read:public*", auditor="read take")
        node = cluster.add(1, "--access", users.file).start()
        auditor = ("-u", f"auditor:{users.secrets['auditor']}")
        self.ask("PUT", node, "", *auditor)
        for url in (node.url + "register", node.url + "register/find?document=1"):
            page = curl(url)
            self.assertNotRegex(page.text, f"{self.name}|No series")
            login = links_of(url, page)["Log in"]
            self.assertRegex(login, r"/register\?", "the password must also count for this page")
            self.assertEqual([401, 401], [curl(login).status, curl("-u", "a:b", login).status])
            self.assertIn(self.name, words_of(curl(*auditor, login)))
            self.assertNotIn("Log in", curl(*auditor, url).text)

    def test_an_open_node_offers_no_login_and_says_that_its_tls_is_for_peers(self):
        node = self.new_cluster(1)[1]
        self.ask("PUT", node)
        self.assertRegex(words_of(curl(node.url + "register?login=yes")), self.name)
        self.assertNotIn("Log in", curl(node.url + "register").text)
        status = curl("-H", "Accept: text/html", node.url + "status")
        self.assertEqual(["Peer TLS"] * 2, re.findall(r'[>"]([\w ]*TLS)[<"]', status.text))


class Readers(SeriesTest):
    def test_a_download_is_complete_after_a_half_close_and_beside_abandoned_ones(self):
        node = self.new_cluster(1)[1]
        self.ask("PUT", node)
        for batch in range(5):
            takes = [{"reference": f"order-{batch}-{each}"} for each in range(10_000)]
            body = self.write(node, json.dumps({"takes": takes}))
            self.assert_answer(200, "numbers", self.ask("POST", node, "/takes", "-d", f"@{body}"))
        digest = self.series(node, "close", "--last", 50_000, "--yes").out.split()[-1]
        request = f"GET /register/csv?series={self.name} HTTP/1.0\r\n\r\n".encode()
        page = request_bytes("GET", f"/register/period?series={self.name}")

        def cost_s(abandoned, pages=0):
            """Downloads take turns, so the abandoned ones end before the one that is read."""
            before_s = node.cpu_s()
            node.pause()
            for each in abandoned:
                with Connection(node.http_endpoint) as gone:
                    gone.send(each)
            with socket.create_connection(node.http_endpoint, 30 * SLOWDOWN) as reader:
                reader.sendall(page * pages + request)
                reader.shutdown(socket.SHUT_WR)
                node.resume()
                with reader.makefile("rb") as stream:
                    nothing, *responses = stream.read().split(b"HTTP/1.1 200 OK\r\n")
            self.assertEqual((b"", [b"</html>\n"] * pages),
                             (nothing[:80], [each[-8:] for each in responses[:-1]]))
            file = responses[-1].partition(b"\r\n\r\n")[2]
            self.assertEqual(digest, hashlib.sha256(file).hexdigest())
            return node.cpu_s() - before_s
        usual_s = cost_s([page], pages=2)
        report("processor time with 20 abandoned downloads / allowed",
               cost_s([request] * 20) / (3 * usual_s + 0.1))


if __name__ == "__main__":
    main()
