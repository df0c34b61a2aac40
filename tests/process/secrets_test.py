#!/usr/bin/python3
# ctest: sanitizers
"""Cluster keys and tokens reach neither other users nor messages."""

import os
import re
import stat
import subprocess

from support.harness import ProcessTest, main
from support.node import TICKETD, ticketd

MAKERS = (["key"], ["token", "web"])


class Secrets(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.path = self.cluster.directory / "secret"

    def make(self, command, mode):
        """Returns the secret, which is now in the file."""
        with open(self.path, "wb") as file:
            os.fchmod(file.fileno(), mode)
            subprocess.run([TICKETD, *command], stdout=file, stderr=subprocess.DEVNULL, check=True)
        return self.path.read_text(encoding="ascii").split()[0]

    def test_other_users_lose_their_rights_to_the_output_and_the_group_keeps_its_own(self):
        for command in MAKERS:
            for before, after in ((0o644, 0o640), (0o666, 0o660), (0o600, 0o600)):
                self.assertRegex(self.make(command, before), "^(ck|tkt)_")
                self.assertEqual(after, stat.S_IMODE(self.path.stat().st_mode))

    def test_a_pipe_keeps_its_rights(self):
        for command in MAKERS:
            os.mkfifo(self.path)
            self.path.chmod(0o666)
            with open(self.path, "r+b", buffering=0) as pipe:
                subprocess.run([TICKETD, *command], stdout=pipe, stderr=subprocess.DEVNULL,
                               check=True)
            self.assertEqual(0o666, stat.S_IMODE(self.path.stat().st_mode))
            self.path.unlink()

    def assert_hidden(self, secret, answer):
        text = (answer.out + answer.err).lower()
        self.assertNotIn(secret.partition("_")[2][:10].lower(), text)

    def test_no_command_echoes_a_secret_or_its_file_in_the_wrong_place(self):
        node = self.cluster[1]
        self.assert_exit(0, node.ticketd("series", "create", "s", "--format", "{number}"))
        for maker in MAKERS:
            secret = self.make(maker, 0o600)
            for wrong in (self.path, secret):
                for command in ("import", "series import s", "series check s", "series resume s",
                                "series take s --file", "status", "status --config",
                                "status --token-file", "status --cluster-key", "status --tls-ca"):
                    with self.subTest(command=command, wrong=wrong):
                        self.assert_hidden(secret, node.ticketd(*command.split(), wrong))

    def test_no_option_of_a_node_echoes_a_secret_or_its_file(self):
        options = set(re.findall(r"(--[a-z-]+)[ =]FILE", ticketd("--help-all").out))
        self.assertLess({"--config", "--access", "--cluster-key", "--tls-key"}, options)
        running = self.cluster[1]
        for maker in MAKERS:
            secret = self.make(maker, 0o600)
            for option in options - {"--pid-file"}:
                for wrong, log in ((self.path, "text"), (secret, "text"), (secret, "json")):
                    # The port is in use, so the node ends even if it accepts the option.
                    answer = ticketd("start", "--id", 1, "--path", self.cluster.directory / "new",
                                     "--raft-port", running.peer.rpartition(":")[2],
                                     "--log-format", log, option, wrong)
                    with self.subTest(option=option, wrong=wrong):
                        self.assertNotEqual(0, answer.code)
                        self.assert_hidden(secret, answer)

    def test_an_error_shows_where_the_secret_was_and_other_long_names_in_full(self):
        secret = self.make(["key"], 0o600)
        self.assertIn(f"'ck_{'*' * 43}' has no '='", ticketd("config", "--config", self.path).err)
        for name in ("lo" + secret, secret + "x", "tkt_orders_of_the_year_2026"):
            self.assertIn(name, ticketd("status", name).err)


if __name__ == "__main__":
    main()
