#!/usr/bin/python3
# ctest: slow
"""The table of behavior: addresses, tokens, TLS and variables. See support/behavior.py."""

import json
import time

from support import isolation
from support.behavior import NEWEST, Rows, issued, parameters_of, refusal, row
from support.certificates import Authority
from support.harness import main, wait_until
from support.libraries import output_of
from support.name_server import HOST, NameServer
from support.scripted_server import KEEP_OPEN, response
from support.users import Users

WRONG_URLS = ("", " ", "secret", "secret:8000", "ftp://secret", "http://", "http:///secret",
              "http://:8000/secret", "http://secret:0", "http://secret:65536", "http://host:secret",
              "http://a secret", "http://me:secret@host", "http://secret@host",
              "http://host?secret", "http://host/#secret", "http://[secret", "http://host\n/secret")
UNTRUSTED = ("", 495, False)
ONLY_JAVA = dict.fromkeys(("python", "node", "go"), "each new connection needs a lookup")


def take(client):
    return client.series("s").take("a")


class SettingRows(Rows):
    def authority(self, name="ours"):
        return Authority(self.new_cluster().directory, name)

    def serve_with_tls(self, authority, **options):
        return self.serve(issued, tls=authority.server_context(**options))

    def assert_refused_discreetly(self, **settings):
        with self.noting(settings), self.fails("invalid") as raised:
            self.driver.client(**settings)
        self.assertNotIn("secret", raised.exception.trace)


class Settings(SettingRows):
    @row()
    def test_addresses_and_tokens_are_trimmed(self):
        servers = [self.serve(each) for each in (response(503), response(503), issued)]
        urls = f" {servers[0].url} , {servers[1].url}/,\t{servers[2].url}/\n"
        by_variables = self.new_driver(TICKETD_NODES=urls, TICKETD_TOKEN=" secret\r\n")
        self.assertEqual("7", take(by_variables.client(timeout=60)))
        self.assertEqual("7", take(self.client(urls, token="\tsecret\n")))
        for server in servers:
            self.assertEqual(2 * [("/series/s/refs/a", "Bearer secret")],
                             [(it.target, it.headers["Authorization"]) for it in server.requests])

    @row()
    def test_a_wrong_address_is_refused_when_the_client_is_made_and_is_not_printed(self):
        for url in WRONG_URLS:
            self.assert_refused_discreetly(nodes=f"{self.serve().url},{url}")

    @row()
    def test_a_wrong_token_is_refused_when_the_client_is_made_and_is_not_printed(self):
        for token in ("secret\nsecond line", "secret\rx", "secret\0x", "secret\x7f", "secreté"):
            self.assert_refused_discreetly(nodes=self.serve().url, token=token)

    @row()
    def test_an_error_does_not_quote_the_token_from_a_page_of_a_proxy(self):
        # Errors shorten a page. That must not cut a token in two, and leave its first part.
        pages = (("secret", 1), ("secret", 2), ("secret" * 500, 1), ("secret+/.*$1=", 1))
        for token, times in pages:
            for status, name in ((429, ""), (503, "unavailable"), (200, "unavailable")):
                echo = self.serve(response(status, f"Bearer {token}\n" * times))
                with self.noting((token[:20], times, status)):
                    with self.fails(name, says="Bearer") as raised:
                        take(self.client(echo, token=token, retry=0))
                    self.assertNotIn("secret", raised.exception.trace)

    @row()
    def test_a_client_with_an_authority_sends_a_token_in_plain_text_only_to_its_own_machine(self):
        self.isolate()
        server, settings = self.serve(issued), {"token": "secret", "ca": self.authority().file}
        for host in ("192.0.2.1", "localhost.example", "127.0.0.1.example", "[2001:db8::1]"):
            with self.fails("invalid", says="token in plain text.*write https"):
                self.client(server, f"http://{host}", **settings)
        self.assertEqual("7", take(self.client(server, "http://localhost", "http://[::1]",
                                               **settings)))

    @row()
    def test_a_missing_or_empty_file_of_authorities_is_refused_when_the_client_is_made(self):
        empty = self.new_cluster().directory / "empty.pem"
        empty.touch()
        for file in (empty, empty.with_name("missing.pem")):
            with self.noting(file.name), self.fails("invalid"):
                self.client(f"https://{self.serve().address}", ca=file)

    @row(also=("PHP", *NEWEST))
    def test_a_node_with_tls_and_permissions_needs_the_token_and_the_authority(self):
        other = self.authority("other")
        users = Users(other.directory / "access", shop="take:s")
        node, url, ours = self.node_with_tls("--access", users.file)
        self.assert_exit(0, node.ticketd("series", "create", "s"))
        both = other.directory / "both.pem"
        both.write_bytes(other.file.read_bytes() + ours.file.read_bytes())
        token = users.secrets["shop"] + "\n"  # as from a file
        with self.fails("no-token", 401, False, says="401 a token is required"):
            take(self.client(url, ca=both))
        for trust in ({"ca": other.file}, {}):
            with self.fails(*UNTRUSTED, says=f"{url}: .*(certificate|SSLHandshakeException)"):
                take(self.client(url, token=token, **trust))
        driver = self.new_driver(TICKETD_NODES=url, TICKETD_TOKEN=token, TICKETD_TLS_CA=both)
        self.assertEqual("1", take(driver.client(timeout=60)))

    @row()
    def test_ids_and_locks_work_with_the_authorities_of_the_system_and_need_permissions(self):
        users = Users(self.new_cluster().directory / "access", shop="take lock:mine")
        _, url, authority = self.node_with_tls("--access", users.file)
        variables = {"SSL_CERT_FILE": authority.file, "NODE_EXTRA_CA_CERTS": authority.file}
        if self.language == "Java":
            store = authority.file.with_suffix(".p12")
            output_of("keytool", "-importcert", "-noprompt", "-file", authority.file,
                      "-keystore", store, "-storepass", "public")
            variables["JDK_JAVA_OPTIONS"] = (f"-Djavax.net.ssl.trustStore={store} "
                                             "-Djavax.net.ssl.trustStorePassword=public")
        client = self.new_driver(**variables).client(nodes=url, token=users.secrets["shop"],
                                                     timeout=60)
        self.assertEqual(1, client.sequence("a").next())
        self.assertTrue(client.lock("mine", ttl=600).held())
        with self.fails("forbidden", 403, False):
            client.lock("other", ttl=600)

    @row(also="PHP")
    def test_a_trusted_certificate_for_another_host_gets_no_token(self):
        authority = self.authority()
        server = self.serve_with_tls(authority, names="subjectAltName=DNS:other.example")
        with self.fails(*UNTRUSTED):
            take(self.client(server, token="secret", ca=authority.file))
        self.assertEqual((1, []), (server.connections, server.requests))

    @row()
    def test_a_wrong_authority_ends_each_call_after_one_round_unless_another_node_is_trusted(self):
        ours, other = self.authority(), self.authority("other")
        servers = [self.serve_with_tls(other) for _ in range(2)]
        client = self.client(*servers, ca=ours.file)
        with self.fails(*UNTRUSTED, says="Check TICKETD_TLS_CA"):
            client.sequence("a").next()
        self.assertEqual([1, 1], [server.connections for server in servers])
        for command, options in (("lock", {"ttl": 10}), ("watch", {})):
            with self.noting(command), self.fails(*UNTRUSTED):
                client.begin(command, "a", **options).result()
        self.assertEqual("7", take(self.client(*servers, self.serve_with_tls(ours), ca=ours.file)))

    @row()
    def test_a_client_that_was_served_outlasts_a_bad_certificate_behind_its_only_url(self):
        def choose_certificate(connection, *_):
            connection.context = following.pop() if following else good

        def grant(request):
            return response(200, json.dumps({"name": "a", "number": "5", "text": "",
                                             "owner": parameters_of(request).get("owner")}))
        ours, following = self.authority(), []
        good, expired = ours.server_context(), ours.server_context(ends=-0.5)
        bad = [expired, ours.server_context("subjectAltName=DNS:other.example"),
               self.authority("other").server_context()]
        good.sni_callback = choose_certificate
        good.num_tickets = 0  # a resumed session has no certificate
        client = self.client(self.serve(issued, issued, grant, tls=good), ca=ours.file)
        self.assertEqual("7", take(client))
        following += bad
        self.assertEqual(("7", []), (take(client), following))
        following += bad
        self.assertEqual((5, []), (client.lock("a", ttl=10).number, following))

    @row()
    def test_a_timeout_may_be_as_long_as_the_language_can_say(self):
        server = self.serve(lambda request: time.sleep(0.1) or issued(request))
        infinite = ["Infinity"] if self.language in ("Python", "Node.js") else []
        for timeout in (3_000_000, 9_000_000_000, *infinite):
            self.assertEqual("7", take(self.client(server, timeout=timeout, retry=0)))

    @row()
    def test_a_name_works_if_any_of_its_addresses_does(self):
        names, addresses = NameServer(self), ("127.0.0.1", "127.0.0.2", "127.0.0.3")
        names.answer(*addresses)
        for address in addresses:
            url = f"http://{HOST}:{self.serve(issued, host=address).server_port}"
            self.assertEqual("7", take(self.client(url, retry=0)))

    @row(also="newest Java", **ONLY_JAVA)
    def test_a_known_address_needs_no_lookup_and_its_certificate_must_have_the_name(self):
        def choose_certificate(connection, name, _):
            asked_for.append(name)
            connection.context = context
        names, authority, asked_for = NameServer(self), self.authority(), []
        context = authority.server_context(f"subjectAltName=DNS:{HOST}")
        context.sni_callback = choose_certificate
        context.num_tickets = 0  # a resumed session would show no certificate
        server = self.serve(issued, tls=context)
        host = f"{HOST}:{server.server_port}"
        client = self.client(f"https://{host}", ca=authority.file, token="secret", retry=0)
        self.assertEqual("7", take(client))
        names.fall_silent()
        wait_until(lambda: take(client) and names.has_unanswered_query(), "a lookup that hangs")
        self.assertEqual("7", take(client))
        self.assertEqual({host}, {request.headers["Host"] for request in server.requests})
        self.assertEqual([HOST] * len(server.requests), asked_for)
        server.requests.clear()
        context = authority.server_context("subjectAltName=DNS:other.test,IP:127.0.0.1")
        with self.fails("unavailable", says=f"SSLHandshakeException.*{HOST}"):
            take(client)
        self.assertEqual([], server.requests)

    @row(**ONLY_JAVA)
    def test_the_address_follows_the_name_and_the_first_lookup_has_a_timeout(self):
        names = NameServer(self)
        server = self.serve(lambda request: issued(request).replace("Connection: close", KEEP_OPEN))
        url = f"http://{HOST}:{server.server_port}"
        series = self.client(url, retry=0).series("s")
        for address, outcome in 2 * [("127.0.0.2", "unavailable"), ("127.0.0.1", "7")]:
            names.answer(address)
            wait_until(lambda expected=outcome: series.begin("take", "a").outcome() == expected,
                       f"a request to {address}")
        names.fall_silent()
        with self.fails("unavailable", says=f"lookup of {HOST} timed out"):
            take(self.client(url, retry=0, timeout=0.5))

    @row(also="PHP")
    def test_the_token_follows_no_redirect_and_passes_no_proxy(self):
        elsewhere = self.serve(issued)
        java_proxy = (f"-Dhttp.proxyHost=127.0.0.1 -Dhttp.proxyPort={elsewhere.server_port} "
                      "-Dhttp.nonProxyHosts=")
        driver = self.new_driver(http_proxy=elsewhere.url, no_proxy="", NODE_USE_ENV_PROXY=1,
                                 JDK_JAVA_OPTIONS=java_proxy)
        for status in (302, 307):  # libraries follow the first with a GET, the second with a PUT
            server = self.serve(response(status, "moved", location=elsewhere.url))
            with self.fails("", status, False, says=f"{status} moved"):
                take(driver.client(nodes=server.url, token="secret", timeout=60))
            self.assertEqual(["Bearer secret"],
                             [request.headers["Authorization"] for request in server.requests])
        self.assertEqual(0, elsewhere.connections)

    @row(also="PHP")
    def test_variables_of_other_programs_have_no_effect_and_errors_name_ours(self):
        self.isolate()
        ours, other = self.serve(issued, issued, response(503)), self.serve(issued)

        def driver(**variables):
            return self.new_driver(NODES=other.url, RETRY_SECONDS="soon",
                                   THROWAWAY_TICKETD=other.url, **variables)
        unset = driver(TICKETD_NODES="", TICKETD_RETRY_SECONDS="")
        self.assertEqual("7", take(unset.client(nodes=ours.url, timeout=60)))
        impatient = driver(TICKETD_NODES=ours.url, TICKETD_RETRY_SECONDS=0).client(timeout=60)
        self.assertEqual("7", take(impatient))
        with self.fails("unavailable", says="503.*from TICKETD_NODES"):
            take(impatient)
        wrong = driver(TICKETD_NODES="no URL", TICKETD_RETRY_SECONDS="soon")
        with self.fails(says="from TICKETD_NODES"):
            take(wrong.client(retry=0))
        with self.fails("invalid", says="TICKETD_RETRY_SECONDS must be"):
            wrong.client(nodes=ours.url)
        self.assertEqual((3, 0, []), (len(ours.requests), other.connections,
                                      unset.log.lines + impatient.driver.log.lines))

    @row(also="PHP")
    def test_another_program_on_the_default_port_is_reported(self):
        self.isolate()
        client = self.driver.client(retry=0, timeout=60)
        with self.fails("unavailable", says="TICKETD_NODES is not set"):
            take(client)
        server = self.serve(port=8000)
        for name, *server.script in (("", response(404, "<html>")),
                                     ("unavailable", response(200, "<html>")),
                                     ("wrong-token", refusal(401, "wrong-token"))):
            with self.fails(name) as raised:
                take(client)
            self.assertEqual(name != "wrong-token", "not answer like" in raised.exception.message)

    @row(also="PHP")
    def test_the_final_error_names_the_node_and_the_cause(self):
        for url, cause in ((self.serve(response(503, "paused")).url, "503 paused"),
                           (f"http://127.0.0.1:{isolation.free_port()}", "(?i:refused|connect)")):
            with self.fails("unavailable", 0, True, says=f"{url}: .*{cause}"):
                take(self.client(url, retry=0))
        url = self.serve_with_tls(self.authority()).url
        with self.fails(*UNTRUSTED, says=f"{url}: .*certificat"):
            take(self.client(url, retry=0))


if __name__ == "__main__":
    main()
