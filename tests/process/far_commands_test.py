#!/usr/bin/python3
# ctest: long
"""Commands pay neither a connection nor a round trip for each small piece of their work."""

import contextlib
import select
import socket
import socketserver
import threading
import time

from support.faulty_proxy import Fault, error_for, id_in, read_frame
from support.harness import ProcessTest, main
from support.http_client import Connection
from support.node import ticketd
from support.tiers import tier

QUIET_S = 0.02
ITEMS = range(1_000)
ROUND_TRIPS_MAX = 100


class Relay(socketserver.BaseRequestHandler):
    def handle(self):
        client, link = self.request, self.server
        link.connections += 1
        with contextlib.suppress(OSError), socket.create_connection(link.target) as node:
            while True:
                requests = [read_frame(client)]
                while select.select([client], [], [], QUIET_S)[0]:
                    requests.append(read_frame(client))
                link.round_trips.append(len(requests))
                node.sendall(b"".join(reversed(requests)))
                replies = sorted((read_frame(node) for _ in requests), key=id_in)
                if len(requests) > 1 and link.faults:
                    link.faults.pop(0)(client, requests, replies)
                else:
                    client.sendall(b"".join(reversed(replies)))


class CountingLink(socketserver.ThreadingTCPServer):
    """Collects requests until the command waits, and serves them in reverse order.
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


def unknown_at(position):
    def answer(client, requests, replies):
        replies[position] = error_for(requests[position], Fault.OUTCOME_UNKNOWN)
        client.sendall(b"".join(replies))
    return answer


def trickle(client, _, replies):
    """Plays a slow link, which takes longer than the timeout but is never silent."""
    data = b"".join(replies)
    for position in range(25):
        client.sendall(data[position:position + 1])
        time.sleep(0.1)
    client.sendall(data[25:])


def for_each(header, lines):
    return header + "".join(lines.replace("#", str(n)) for n in ITEMS)


class FarCommands(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(1)
        self.node = self.cluster[1]
        self.file = self.node.directory.parent / "file"
        self.link = None

    def far(self, command, *words, faults=(), timeout="30s", connections=1, code=0):
        with CountingLink(self.node, faults) as self.link:
            answer = ticketd(command, "--peer", f"127.0.0.1:{self.link.server_address[1]}",
                             "--request-timeout", timeout, *words)
        self.assert_exit(code, answer)
        self.assertEqual((connections, []), (self.link.connections, self.link.faults))
        return answer.err if code else answer.out

    def assert_few_round_trips(self, *table):
        """Each row has a command, the text of its FILE, and a part of its output."""
        for command, text, expected in table:
            with self.noting(command):
                self.file.write_text(text, "utf-8")
                words = [self.file if word == "FILE" else word for word in command.split()]
                self.assertIn(expected, self.far(*words))
                self.assertLessEqual(len(self.link.round_trips), ROUND_TRIPS_MAX)

    def put_for_each(self, *paths, items=ITEMS):
        with Connection(self.node.http_endpoint) as connection:
            for path in paths:
                lines = ["PUT /series/" + path.replace("#", str(n)) for n in items]
                self.assertEqual({200}, connection.statuses(lines), path)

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

    def test_commands_about_many_sequences_need_few_round_trips(self):
        numbers = for_each("", "s#\t7\n")
        self.assert_few_round_trips(
            ("import FILE --dry-run", numbers, "listed number: 1000\n"),
            ("import FILE", numbers, "listed number: 1000\n"),
            ("list", "", "s999\t7\n"),
            ("export", "", "s999\t7\n"))

    def test_commands_about_many_periods_need_few_round_trips(self):
        for name in ("s", "imported", "continued"):
            self.far("series", "create", name, "--format", "{period}-{number}")
        header = "reference,number,state,reason\n"
        voids = for_each(header, "r#,p#-1,void,canceled\n")
        self.assert_few_round_trips(
            ("series take s --file FILE", for_each("reference,period\n", "r#,p#\n"), "p999-1"),
            ("series import s FILE --yes", voids, "voids: 1000\n"),
            ("series check s FILE", voids, "in the register: 1000\n"),
            ("series get s", "", "p999"),
            ("series list s", "", "p999-1"),
            ("series close s --yes", "", "p999"),
            ("series import imported FILE --yes", for_each(header, "r#,p#-1,issued,\n"),
             "imported: 1000\n"),
            ("series resume continued FILE --yes", for_each(header, ",p#-5,before,\n"),
             "issues numbers again"))
        register = self.node.ticketd("series", "list", "s").out
        self.assertEqual(len(ITEMS), register.count("canceled"))
        self.assertEqual(register, self.far("series", "list", "s", faults=(cut,), connections=2))

    def test_commands_about_many_series_need_few_round_trips(self):
        self.put_for_each("t#?max=2", "t#/refs/a", "t#/pause")
        backup = self.cluster.directory / "backup"
        self.assert_exit(0, self.node.ticketd("backup", backup))
        self.assert_few_round_trips(("series resume --all --yes", "", "no series is paused"))
        self.put_for_each("t#/refs/b")
        self.assert_exit(0, self.node.ticketd("backup", backup.with_name("newer")))
        self.cluster.restore(backup)
        self.far("series", "create", "empty")
        header = "series,reference,number,state,reason\n"
        documents = for_each(header, "t#,a,1,void,canceled\nt#,b,2,issued,\n")
        self.assert_few_round_trips(
            ("series resume --all FILE --dry-run", documents, "added from the list: 1000\n"),
            ("series resume --all FILE --yes", documents, "t999: last number: 2\n"),
            ("series check --all FILE", documents, "in the register: 2000\n"),
            ("series import empty FILE --yes", documents, "imported: 0\n"),
            ("series list", "", "t999: last 2, 1 issued, 1 void\n"),
            ("series list --nearly-full", "", "t999: last 2"))
        self.file.write_text(documents, "utf-8")
        self.far("series", "check", "--all", self.file, faults=(cut, busy, cut), connections=3)

    @tier("gate")
    def test_the_lines_of_a_period_stay_in_order_and_survive_lost_replies(self):
        self.far("series", "create", "s", "--format", "{period}-{number}")
        self.file.write_text(for_each("reference,number\n", "a#,a-1#\nb#,b-1#\nc#,c#-1\n"))
        self.far("series", "import", "s", self.file, "--yes", faults=(cut, busy), connections=2)
        self.assertIn("differences: 0", self.far("series", "check", "s", self.file))

    @tier("gate")
    def test_a_change_that_must_not_be_repeated_is_sent_once(self):
        self.put_for_each("t#", "t#/pause", items=range(5))
        error = self.far("series", "resume", "--all", faults=(cut,), code=1)
        self.assertIn("outcome unknown", error)
        self.assertEqual(5, self.link.round_trips[-1])

    @tier("gate")
    def test_a_command_fails_if_any_request_of_a_round_fails(self):
        for position in (0, 2, -1):
            with self.noting(f"position {position}"):
                self.put_for_each("t#", "t#/pause", items=range(5))
                faults = [unknown_at(position)]
                error = self.far("series", "resume", "--all", faults=faults, code=1)
                self.assertIn("outcome unknown", error)


if __name__ == "__main__":
    main()
