#!/usr/bin/python3
# ctest: long
"""A web page cannot make a visitor's browser take numbers from a node, on any port."""

import json
import threading
import unittest
from http.server import SimpleHTTPRequestHandler, ThreadingHTTPServer

from support.browser import PROGRAM, Browser
from support.harness import ProcessTest, absent, main
from support.http_client import curl, ticket

NO_BROWSER = "" if PROGRAM else absent("chromium")


class Site(SimpleHTTPRequestHandler):
    """Serves directory listings as pages."""

    def log_message(self, *_):
        """Prints no request log."""


@unittest.skipIf(NO_BROWSER, NO_BROWSER)
class WebPage(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster().add(1, redis=True, zookeeper=True).start()
        self.browser = Browser(self, self.node.directory.with_name("browser"))

    def site(self):
        """Starts a web server and returns its port."""
        server = ThreadingHTTPServer(("127.0.0.1", 0), Site)
        thread = threading.Thread(target=server.serve_forever)
        thread.start()
        for end in (server.server_close, thread.join, server.shutdown):
            self.addCleanup(end)
        return server.server_port

    def post(self, url, body=""):
        """Sends a POST from the page, and returns the HTTP status. Returns 0 if the browser hides
        the response from the page, and None on error."""
        return self.browser.run(f"""fetch({json.dumps(url)}, {{
            method: "POST", mode: new URL({json.dumps(url)}).origin == origin ? "cors" : "no-cors",
            body: {json.dumps(body)}}}).then(answer => answer.status, () => null)""")

    def refused(self):
        name = 'ticketd_access_denied_total{reason="cross_site"} '
        lines = curl(self.node.url + "metrics").text.splitlines()
        return int(next(line for line in lines if line.startswith(name))[len(name):])

    def test_a_web_page_from_another_site_cannot_take_numbers(self):
        port = self.site()
        for count, host in enumerate(("127.0.0.1", "localhost", "shop.example"), 1):
            self.browser.open(f"http://{host}:{port}/")
            self.assertEqual(0, self.post(self.node.url))
            self.assertEqual(2 * count - 1, self.refused(), host)
            self.browser.run(f"""(() => {{
                const form = document.createElement("form");
                form.method = "post";
                form.action = {json.dumps(self.node.url)};
                document.body.append(form);
                setTimeout(() => form.submit());
            }})()""")
            self.browser.arrive(f"location.port != {port}")
            self.assertEqual(2 * count, self.refused(), host)
        self.assertEqual(1, ticket(self.node))

    def test_a_site_cannot_take_numbers_by_dns_rebinding(self):
        """The site's host name resolves to the node's address, so the browser treats the node as
        the same origin."""
        address = f"http://shop.example:{self.node.http_port}/"
        # The node's error page stands in for the site's own page, which would have no policy.
        self.browser.call("Page.setBypassCSP", enabled=True)
        self.browser.open(address + "status")
        self.assertEqual(403, self.post(address))
        self.assertEqual(1, ticket(self.node))

    def test_scripts_on_the_status_page_may_request_tickets(self):
        for number, host in enumerate(("127.0.0.1", "localhost"), 1):
            address = f"http://{host}:{self.node.http_port}/"
            self.browser.open(address + "status")
            self.assertEqual(200, self.post(address))
            self.assertEqual(2 * number, ticket(self.node))

    def test_a_web_page_from_an_allowed_origin_may_request_tickets(self):
        site = f"http://shop.example:{self.site()}"
        self.assertEqual(0, self.node.stop())
        self.node.rejoin("--web-pages", site)
        self.browser.open(site + "/")
        # The header makes the browser send a preflight request.
        answer = self.browser.run(f"""fetch({json.dumps(self.node.url)}, {{
            method: "POST", headers: {{"Idempotency-Key": "a"}}
        }}).then(answer => answer.text())""")
        self.assertEqual("1", answer)
        self.assertEqual(404, self.browser.run(
            f"fetch({json.dumps(self.node.url + 'nothing')}).then(answer => answer.status)"))
        self.assertEqual(2, ticket(self.node))

    def test_pages_cannot_send_commands_to_the_other_ports(self):
        self.browser.open(f"http://127.0.0.1:{self.site()}/")
        for port in (self.node.redis_port, self.node.zookeeper_port, self.node.raft_port):
            self.post(f"http://127.0.0.1:{port}/", "\r\nTICKET\r\n" * 10)
        self.assertEqual(1, ticket(self.node))


if __name__ == "__main__":
    main()
