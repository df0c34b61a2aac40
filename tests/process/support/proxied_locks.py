"""The base of tests that delay or lose the messages between `ticketd lock` and its node."""

import json

from support.contender import Contender
from support.harness import ProcessTest
from support.http_client import Connection
from support.late_replies import LateReplies
from support.node import ticketd

# The job survives these signals, and prints them. It exits at the end of its input.
JOB_EXIT_CODE = 7
JOB = ("sh", "-c", f"""
for name in TERM INT HUP QUIT USR1; do trap "echo got $name; is_signaled=1" $name; done
echo "started $$ $TICKETD_LOCK_NUMBER"
while is_signaled=; read -r line || [ -n "$is_signaled" ]; do :; done
exit {JOB_EXIT_CODE}""")


class ProxiedLockTest(ProcessTest):
    """`ticketd lock` reaches the node through self.proxy. ask() and unlock() bypass it."""

    def setUp(self):
        self.node = self.new_cluster().add(1, advertise=LateReplies.ADVERTISED).start()
        self.proxy = self.enterContext(LateReplies(self.node))

    def ask(self, method, name, query=""):
        with Connection(self.node.http_endpoint, timeout_s=30) as connection:
            return json.loads(connection.request(method, f"/lock/{name}?{query}",
                                                 ["Accept: application/json"]).body)

    def contend(self, name, *options):
        return Contender(self, name, "--peer", self.node.peer, *options, "--", *JOB)

    def unlock(self, name):
        self.assert_exit(0, ticketd("unlock", name, "--peer", self.node.listens_at))
