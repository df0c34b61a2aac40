"""Decides how name lookups end in a cell of the table of behavior."""

import select
import socket

from support import isolation

HOST = "tickets.test"
FILES = {"/etc/hosts": f"127.0.0.1 {HOST}\n",
         "/etc/host.conf": "multi on\n",
         "/etc/nsswitch.conf": "hosts: files dns\n",
         "/etc/resolv.conf": "nameserver 127.0.0.1\noptions timeout:30 attempts:5\n"}


class NameServer:
    """Isolates the cell, and gives it a driver whose JVM caches no lookup. HOST begins at
    127.0.0.1. Create this first."""

    def __init__(self, test):
        test.isolate()
        self._test, self._silent = test, None
        directory = test.new_cluster().directory
        for target, text in FILES.items():
            source = directory / target.removeprefix("/etc/")
            source.write_text(text, "ascii")
            isolation.mount_file(source, target)
        self._hosts = directory / "hosts"
        settings = directory / "java.security"
        settings.write_text("networkaddress.cache.ttl=0\nnetworkaddress.cache.negative.ttl=0\n",
                            "ascii")
        test.driver = test.new_driver(JDK_JAVA_OPTIONS=f"-Djava.security.properties={settings}")

    def answer(self, *addresses):
        self._hosts.write_text("".join(f"{each} {HOST}\n" for each in addresses), "ascii")

    def fail(self):
        """Lets each lookup fail at once, because the name server's port is closed."""
        self._hosts.write_text("", "ascii")

    def fall_silent(self):
        """Lets each lookup wait for minutes."""
        self._silent = self._test.enterContext(socket.socket(type=socket.SOCK_DGRAM))
        self._silent.bind(("127.0.0.1", 53))
        self.fail()

    def has_unanswered_query(self):
        return bool(select.select([self._silent], [], [], 0)[0])
