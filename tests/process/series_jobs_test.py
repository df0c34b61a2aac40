#!/usr/bin/python3
"""What a job needs from the commands that read a list."""

import os
import socket
import subprocess
import unittest

from support.harness import main, wait_until
from support.node import spawn
from support.series_case import SeriesTest

HEADER = "reference,number,state,fingerprint\n"
AS_NOBODY = ("setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", "--",
             "setpriv", "--pdeathsig", "KILL", "--")


class Jobs(SeriesTest):
    def setUp(self):
        super().setUp()
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]
        self.assert_exit(0, self.series(self.node, "create"))

    def feed(self, text, *words):
        """Runs a command whose standard input is a nonblocking socket, which gets two parts."""
        ours, theirs = socket.socketpair()
        theirs.setblocking(False)

        def is_drained():
            try:
                return not theirs.recv(1, socket.MSG_PEEK)
            except BlockingIOError:
                return True
        with theirs, spawn([*words, "--peer", self.node.peer], stdin=theirs) as process:
            with ours:
                ours.sendall(text[:2].encode())
                wait_until(lambda: is_drained() or process.poll(), "the command to read")
                ours.sendall(text[2:].encode())
            out, err = process.communicate(timeout=60)
        self.assertEqual(0, process.returncode, err)
        return out.decode()

    def test_a_dash_reads_a_socket(self):
        for action, expected in (("import", "imported: 1"), ("check", "in the list: 1"),
                                 ("resume", "last number: 1")):
            self.assertIn(expected, self.feed(HEADER + "a,1,,\n", "series", action, self.name, "-"))
        csv = self.series(self.node, "list", "--csv").out
        self.feed(csv, "series", "close", self.name, "-", "--last", 1, "--yes")
        self.feed("orders\t70\n", "import", "-")
        self.assertEqual("71\n", self.node.ticketd("next", "orders").out)

    @unittest.skipUnless(os.getuid() == 0, "only root can run commands as another user")
    def test_a_dash_reads_the_pipe_or_file_of_another_user(self):
        path = self.write(self.node, HEADER)
        path.chmod(0o600)
        words = ["series", "check", self.name, "-", "--peer", self.node.peer]
        with path.open() as file:
            for stdin, text in ((file, None), (subprocess.PIPE, HEADER.encode())):
                with spawn(words, under=AS_NOBODY, stdin=stdin, cwd="/") as process:
                    out, err = process.communicate(text, timeout=60)
                self.assertIn(b"differences: 0", out, err)


if __name__ == "__main__":
    main()
