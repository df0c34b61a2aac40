#!/usr/bin/python3
# ctest: sanitizers
"""The TLS certificate of the client ports can be renewed while the node runs."""

import os
import shutil
import signal
import ssl

from client_tls_test import TlsConnection, speaks_tls
from support.certificates import Authority, Certificate, replace_file
from support.harness import Cluster, ProcessTest, close_cleanly, main, wait_until
from support.http_client import NoAnswer, NotConnected
from support.node import ticketd


class Renewal(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster()
        self.directory = self.cluster.directory
        self.old = Certificate(self.directory, "old")
        self.new = Certificate(self.directory, "new")
        self.file, self.key = self.directory / "now.pem", self.directory / "now.key"

    def start(self):
        return self.cluster.add(1, "--tls-cert", self.file, "--tls-key", self.key).start()

    def test_a_node_loads_a_replaced_certificate_without_a_signal(self):
        replace_file(self.old.file, self.file)
        replace_file(self.old.key, self.key)
        node = self.start()
        kept = TlsConnection(node.http_endpoint, self.old)
        self.addCleanup(kept.close)
        replace_file(self.new.file, self.file)
        replace_file(self.new.key, self.key)
        wait_until(lambda: speaks_tls(node, self.new), "the new certificate", 30)
        self.assertFalse(speaks_tls(node, self.old))
        self.assertEqual(200, kept.post().status)

    def test_a_renewed_certificate_is_loaded_even_if_its_key_arrives_much_later(self):
        replace_file(self.old.file, self.file)
        replace_file(self.old.key, self.key)
        node = self.start()
        replace_file(self.new.file, self.file)

        def refused():
            node.terminate(signal.SIGHUP)
            return node.logged("rejected the changes to the client certificate files: the key "
                               f"in {self.key} does not match the certificate in {self.file}")

        wait_until(refused, "the mismatched files to be refused")
        self.assertTrue(speaks_tls(node, self.old))
        replace_file(self.new.key, self.key)
        node.terminate(signal.SIGHUP)
        wait_until(lambda: speaks_tls(node, self.new), "the new certificate")

    def test_a_node_loads_certificates_that_kubernetes_updates(self):
        for certificate in (self.old, self.new):
            secret = self.directory / f"..{certificate.name}"
            secret.mkdir()
            shutil.copy(certificate.file, secret / "tls.crt")
            shutil.copy(certificate.key, secret / "tls.key")
        (self.directory / "..data").symlink_to("..old")
        self.file, self.key = self.directory / "tls.crt", self.directory / "tls.key"
        self.file.symlink_to("..data/tls.crt")
        self.key.symlink_to("..data/tls.key")
        node = self.start()
        self.assertTrue(speaks_tls(node, self.old))
        (self.directory / "..next").symlink_to("..new")
        os.replace(self.directory / "..next", self.directory / "..data")
        node.terminate(signal.SIGHUP)
        wait_until(lambda: speaks_tls(node, self.new), "the new certificate")

    def test_a_node_logs_a_warning_before_its_certificate_expires(self):
        self.old = Certificate(self.directory, "ending", days=2)
        replace_file(self.old.file, self.file)
        replace_file(self.old.key, self.key)
        self.start().wait_line(rf"the certificate for clients in {self.file} expires at .*: renew "
                               rf"it")

    def test_a_key_that_does_not_match_its_certificate_is_refused(self):
        replace_file(self.old.file, self.file)
        replace_file(self.new.key, self.key)
        options = ("--tls-cert", self.file, "--tls-key", self.key)
        self.assert_exit(2, ticketd(*options, "--check-config"), "does not match the certificate")
        self.assert_exit(0, ticketd(*options, "config"))
        node = self.cluster.add(1, *options).start(wait=False)
        self.assertEqual(1, node.wait_exit())
        self.assertTrue(node.logged("does not match the certificate"))
        replace_file(self.old.key, self.key)
        self.assert_exit(0, ticketd(*options, "--check-config"))


class RenewalByAuthority(ProcessTest):
    """A node whose files certbot maintains: links in live/ point to the newest files in
    archive/."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        cls.directory = cls.cluster.directory
        cls.shop = Authority(cls.directory, "Shop")
        cls.live, cls.archive = (cls.directory / name / "shop" for name in ("live", "archive"))
        for directory in (cls.live, cls.archive):
            directory.mkdir(parents=True)
        cls.file, cls.key = cls.live / "fullchain.pem", cls.live / "privkey.pem"
        cls.issued = 0
        cls.renew()
        cls.clients_ca = cls.directory / "clients-ca.pem"
        replace_file(cls.shop.file, cls.clients_ca)
        cls.node = cls.cluster.add(1, "--tls-cert", cls.file, "--tls-key", cls.key, "--client-ca",
                                   cls.clients_ca).start()

    @classmethod
    def issue(cls, **validity):
        cls.issued += 1
        return cls.shop.issue(f"node{cls.issued}", **validity)

    @classmethod
    def renew(cls, **validity):
        """Issues a certificate and updates the links as certbot does."""
        file, key = cls.issue(**validity)
        for source, link in ((file, cls.file), (key, cls.key)):
            kept = cls.archive / f"{link.stem}{cls.issued}.pem"
            shutil.copy(source, kept)
            link.unlink(missing_ok=True)
            link.symlink_to(f"../../archive/shop/{kept.name}")

    def connect(self, *certificate):
        """Connects to the node, with a client certificate if one is given."""
        context = ssl.create_default_context(cafile=self.shop.file)
        if certificate:
            context.load_cert_chain(*certificate)
        return TlsConnection(self.node.http_endpoint, context=context)

    def shows(self, file):
        """Returns True if the node presents the certificate in `file`."""
        connection = self.connect()
        shown = ssl.DER_cert_to_PEM_cert(connection.certificate())
        connection.close()
        return shown == file.read_text("ascii")

    def wait_shown(self, file):
        def shown():
            self.node.terminate(signal.SIGHUP)
            return self.shows(file)
        wait_until(shown, f"the certificate in {file}")

    def test_a_node_loads_certificates_that_certbot_renews(self):
        for _ in range(2):
            self.renew()
            self.wait_shown(self.file)

    def test_certificate_files_may_be_overwritten_in_place(self):
        file, key = self.issue()
        self.file.write_bytes(file.read_bytes())
        self.key.write_bytes(key.read_bytes())
        self.wait_shown(file)

    def test_a_valid_certificate_is_kept_if_the_new_one_is_expired_or_not_yet_valid(self):
        self.renew()
        good = self.file.resolve()
        self.wait_shown(good)
        for validity, fault in (({"begins": 1}, "is not valid before"),
                                ({"begins": -3, "ends": -2}, "expired at")):
            since = len(self.node.log.lines)
            self.renew(**validity)

            def refused(since=since, fault=fault):
                self.node.terminate(signal.SIGHUP)
                return self.node.log.find(
                    "rejected the changes to the client certificate files: the certificate in "
                    rf"{self.file} {fault} \d.* UTC; the time here is \d.* UTC", since)
            wait_until(refused, "the invalid certificate to be refused")
            self.assertTrue(self.shows(good))
            self.renew()
            self.wait_shown(self.file)
            good = self.file.resolve()

    def test_a_node_warns_at_startup_if_its_certificate_is_not_yet_valid(self):
        file, key = self.issue(begins=1)
        options = ("--tls-cert", file, "--tls-key", key)
        warning = f"the certificate in {file} is not valid before .*; the time here is "
        self.assert_exit(0, ticketd(*options, "--check-config"), "warning: " + warning)
        self.new_cluster(0, *options).add(1).start().wait_line(warning)

    def test_a_changed_client_ca_applies_to_new_connections(self):
        partners = Authority(self.directory, "Partners")
        certificate = partners.issue("client")

        def is_taken():
            try:
                with self.connect(*certificate) as connection:
                    return connection.request("GET", "/livez").status == 200
            except (NotConnected, NoAnswer):
                return False
        self.assertFalse(is_taken())
        self.node.wait_line("rejecting 127.0.0.1 .*issued by /CN=Partners, which is not in "
                            f"{self.clients_ca}")
        both = self.directory / "both.pem"
        both.write_text(self.shop.file.read_text("ascii") + partners.file.read_text("ascii"),
                        "ascii")
        replace_file(both, self.clients_ca)
        self.node.terminate(signal.SIGHUP)
        wait_until(is_taken, "the authority of the partners")


if __name__ == "__main__":
    main()
