#!/usr/bin/python3
"""Commands pay neither a connection nor a round trip for each small piece of their work."""

import contextlib
import select
import socket
import socketserver
import threading
import time

from support.faulty_proxy import Fault, error_for, read_frame
from support.harness import ProcessTest, main
from support.http_client import curl
from support.node import ticketd

QUIET_S = 0.02


class Relay(socketserver.BaseRequestHandler):
    def handle(self):
        client, link = self.request, self.server
        link.connections += 1
        with contextlib.suppress(OSError), socket.create_connection(link.target) as node:
            while True:
                requests, replies = [read_frame(client)], []
                while select.select([client], [], [], QUIET_S)[0]:
                    requests.append(read_frame(client))
                link.round_trips.append(len(requests))
                for request in requests:
                    node.sendall(request)
                    replies.append(read_frame(node))
                if len(requests) > 1 and link.faults:
                    link.faults.pop(0)(client, requests, replies)
                else:
                    client.sendall(b"".join(reversed(replies)))


class CountingLink(socketserver.ThreadingTCPServer):
    """Collects requests until the command waits, and returns their replies in reverse order.
    `round_trips` has the size of each such group. `faults` answer the first groups of several."""

    daemon_threads = True

    def __init__(self, node, faults):
        super().__init__(("127.0.0.1", 0), Relay)
        self.target, self.faults = (node.host, node.raft_port), list(faults)
        self.connections, self.round_trips = 0, []
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()


def cut(client, _, replies):
    client.sendall(replies[0] + replies[1][:30])
    raise ConnectionError


def silence(client, *_):
    while True:
        read_frame(client)


def busy(client, requests, replies):
    client.sendall(b"".join([error_for(requests[0], Fault.BUSY), *replies[1:]]))


def trickle(client, _, replies):
    """Plays a slow link, which takes longer than the timeout but is never silent."""
    data = b"".join(replies)
    for position in range(25):
        client.sendall(data[position:position + 1])
        time.sleep(0.1)
    client.sendall(data[25:])


class FarCommands(ProcessTest):
    def setUp(self):
        self.node = self.new_cluster(1)[1]
        self.file = self.node.directory.parent / "file"
        self.link = None

    def far(self, command, *words, faults=(), timeout="30s", connections=1):
        with CountingLink(self.node, faults) as self.link:
            answer = ticketd(command, "--peer", f"127.0.0.1:{self.link.server_address[1]}",
                             "--request-timeout", timeout, *words)
        self.assert_exit(0, answer)
        self.assertEqual((connections, []), (self.link.connections, self.link.faults))
        return answer.out

    def write_sequences(self, count, padding=0):
        text = "".join(f"s{n:05}{'x' * padding}\t7\n" for n in range(count))
        self.file.write_text(text, "utf-8")
        return text

    def test_all_requests_of_a_command_share_a_connection(self):
        sequences = self.write_sequences(2001)
        self.far("import", self.file, "--dry-run")
        self.far("import", self.file)
        self.assertEqual(sequences, self.far("list"))
        self.assertEqual("\t0\n" + sequences, self.far("export"))

    def test_a_lock_needs_two_connections_and_its_job_inherits_none(self):
        descriptors = self.far("lock", "a", "--", "ls", "-l", "/proc/self/fd", connections=2)
        self.assertIn("pipe:", descriptors)
        self.assertNotIn("socket:", descriptors)

    def test_a_backup_has_a_window_of_pieces_in_flight_and_survives_their_loss(self):
        self.write_sequences(20_000, padding=200)
        self.assert_exit(0, self.node.ticketd("import", self.file))
        self.far("backup", self.file)
        self.assertIn(max(self.link.round_trips), range(6, 13))
        self.far("backup", self.file, faults=(cut, silence, cut), timeout="2s", connections=4)
        self.far("backup", self.file, faults=(busy,))
        self.far("backup", self.file, faults=(trickle,), timeout="2s")
        self.assert_exit(0, ticketd("backup", "--verify", self.file))

    def test_voids_and_small_periods_share_round_trips(self):
        self.far("series", "create", "s", "--format", "{period}-{number}")
        self.file.write_text("reference,period\n" + "".join(f"r{n},p{n}\n" for n in range(100)))
        self.far("series", "take", "s", "--file", self.file)
        self.file.write_text("reference,number,state,reason\n" +
                             "".join(f"r{n},p{n}-1,void,canceled\n" for n in range(100)))
        self.far("series", "import", "s", self.file, "--yes")
        self.assertLess(len(self.link.round_trips), 70)
        register = self.node.ticketd("series", "list", "s").out
        self.assertEqual(100, register.count("canceled"))
        self.assertEqual(register, self.far("series", "list", "s", faults=(cut,), connections=2))

    def test_small_series_share_round_trips(self):
        lines = ["series,reference,number\n"]
        for tenant in range(100):
            url = f"{self.node.url}series/t{tenant}"
            curl("-X", "PUT", "-d", "format={period}-{number}&max=1", url)
            for period in "ab":
                number = curl("-X", "PUT", f"{url}/refs/r{period}?period={period}").text
                lines.append(f"t{tenant},r{period},{number}\n")
        self.file.write_text("".join(lines))
        for *words, expected in (("check", "--all", self.file, "in the register: 200\n"),
                                 ("resume", "--all", self.file, "--dry-run", "from the list: 0"),
                                 ("list", "--nearly-full", "t99: last b-1")):
            self.assertIn(expected, self.far("series", *words))
            self.assertLess(len(self.link.round_trips), 25, words)
        self.far("series", "check", "--all", self.file, faults=(cut, busy, cut), connections=3)


if __name__ == "__main__":
    main()
