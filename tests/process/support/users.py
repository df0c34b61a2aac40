"""Users of an access file, with their secrets."""

import functools
import hashlib
import signal

from support.certificates import Certificate
from support.node import ticketd
from support.pace import wait_until

PERMISSIONS = ("take", "read", "advance", "delete", "lock", "observe", "tree", "admin")


def fingerprints(node):
    """Returns the fingerprints of the access files that the members report."""
    return {member["access"] for member in node.status()["members"]}


def replace(file, content):
    """Replaces the file atomically."""
    new = file.with_suffix(".new")
    new.write_text(content, "utf-8")
    new.rename(file)


def reload(file, *nodes):
    """Makes the nodes reload the file, and waits until all members use it."""
    fingerprint = hashlib.sha256(file.read_bytes()).hexdigest()[:8]
    for node in nodes:
        node.terminate(signal.SIGHUP)
    wait_until(lambda: all(fingerprints(node) == {fingerprint} for node in nodes),
               f"the content of {file}")


class Users:
    """An access file with its secrets."""

    def __init__(self, file, **grants):
        self.file, self.secrets, self.hashes = file, {}, {}
        for name in grants:
            self.draw(name)
        self.write(**grants)

    def draw(self, name):
        """Generates a new secret. The access file contains the old one until write()."""
        secret, line = ticketd("token", name).out.splitlines()
        self.secrets[name], self.hashes[name] = secret, line.split()[1]

    def write(self, everybody=None, **grants):
        """Writes the access file. `grants` maps users to their permissions."""
        lines = [f"{name} {self.hashes[name]} {may}" for name, may in grants.items()]
        self.replace("\n".join([*lines, f"* - {everybody}" if everybody else ""]) + "\n")

    def replace(self, content):
        replace(self.file, content)

    def bearer(self, name):
        return [f"Authorization: Bearer {self.secrets[name]}"] if name else []

    @functools.cached_property
    def _certificate(self):
        return Certificate(self.file.parent, "for-commands")

    def node_options(self):
        """Returns the options of a node at which commands can use tokens. That needs TLS, but
        other clients may go on without it."""
        return ["--access", self.file, "--tls-cert", self._certificate.file,
                "--tls-key", self._certificate.key, "--client-tls", "accept"]

    def environment(self, name):
        """Returns the variables with which a command acts as this user."""
        return {"TICKETD_TOKEN": self.secrets[name], "TICKETD_TLS_CA": str(self._certificate.file)}

    def ticketd(self, name, node, *words):
        """Runs a command as this user, without the cluster key. The node needs node_options()."""
        return ticketd(*words, "--peer", node.listens_at, cwd=node.directory.parent,
                       env=self.environment(name))
