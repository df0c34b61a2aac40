"""Issues invoices, and flips a bit in a record of one of them, as a failing disk does."""

import contextlib
import re

from support.http_client import Connection, NoAnswer, NotConnected, curl
from support.pace import wait_until

# The key of the link from the 100th order to its number. Without it, that order would look new.
LINK = b"R\0order-0100"
REPAIRED = "the repair is complete"


def take(node, order):
    """Returns the number of an order. Repeats the request as a client should."""
    def attempt():
        with contextlib.suppress(NotConnected, NoAnswer), Connection(node.http_endpoint) as client:
            response = client.request("PUT", f"/series/invoices/refs/order-{order:04}")
            return response.status not in (503, 504) and response
        return None
    return wait_until(attempt, f"a number for order {order}", 30).text


def create_series(node):
    wait_until(lambda: curl("-X", "PUT", node.url + "series/invoices").status == 200, "the series")


def issue_invoices(node):
    """Gives the orders 1 to 200 the numbers 1 to 200."""
    create_series(node)
    for order in range(1, 201):
        assert take(node, order) == str(order)


def wait_stored(node):
    """Waits until the records are in their places in the node's database."""
    def is_stored():
        return (b"R\0order-0200" in (node.directory / "data.mdb").read_bytes() and
                "\nticketd_deferred_bytes 0\n" in curl(node.url + "metrics").text)
    wait_until(is_stored, f"a checkpoint of node {node.id}")


def flip(path, pattern):
    """Flips a bit in the last byte of each occurrence of the pattern, also in unused pages."""
    with open(path, "r+b", buffering=0) as file:
        ends = [found.end() for found in re.finditer(re.escape(pattern), path.read_bytes())]
        assert ends, f"{pattern} is not in {path}"
        for end in ends:
            file.seek(end - 1)
            file.write(bytes([pattern[-1] ^ 0x40]))


def damage_running(node):
    wait_stored(node)
    flip(node.directory / "data.mdb", LINK)


def damage_stopped(node, silently=True):
    """Stops and damages the node. Unless that is done silently, its next start checks all data."""
    wait_stored(node)
    assert node.stop() == 0
    flip(node.directory / "data.mdb", LINK)
    if silently:
        hide_change(node)


def hide_change(node):
    """Updates the seal. It records the inode and the change time of data.mdb, which a failing disk
    would not change."""
    seal, file = node.directory / "data.seal", (node.directory / "data.mdb").stat()
    rest = seal.read_text("ascii").split(" ", 3)[3]
    seal.write_text(f"{file.st_ino} {file.st_ctime_ns} {file.st_ctime_ns} {rest}", "ascii")


@contextlib.contextmanager
def repaired(node):
    """Waits at the end of a `with` block until the node has completed one more repair."""
    since = len(node.log.lines)
    yield
    wait_until(lambda: node.log.find(REPAIRED, since), f"the repair of node {node.id}", 30)
