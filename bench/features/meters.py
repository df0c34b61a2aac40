"""Two instruments that run beside a job: a relay that counts round trips, and a ticket's wait."""

import contextlib
import multiprocessing
import select
import socket
import socketserver
import threading
import time
from multiprocessing.connection import Connection
from typing import Any, Iterator, NamedTuple

import usage
from features.clients import FAILURES, TIMEOUT_S, Http, endpoint
from servers import HOST, Failed, name

# The relay holds back a reply for this long, so that the rest of a pipeline can arrive.
HOLD_S = 0.002
TICKET_INTERVAL_S = 0.002


class _RelayedConnection(socketserver.BaseRequestHandler):
    server: "TripCounter"

    def handle(self) -> None:
        client, has_asked = self.request, False
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as node:
            for end in client, node:
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            while True:
                ready = select.select([client, node], [], [])[0]
                if client not in ready and has_asked:
                    if select.select([client], [], [], HOLD_S)[0]:
                        continue
                    self.server.trips += 1
                has_asked = client in ready
                source, target = (client, node) if has_asked else (node, client)
                if not (data := source.recv(4 * usage.MIB)):
                    return
                target.sendall(data)


class TripCounter(socketserver.ThreadingTCPServer):
    """Forwards connections to `target`, and counts how often a reply follows a request."""

    daemon_threads = True

    def __init__(self, target: str) -> None:
        super().__init__((HOST, 0), _RelayedConnection)
        self.target, self.address, self.trips = endpoint(target), name(self.server_address[1]), 0
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def __exit__(self, *_: Any) -> None:
        self.shutdown()
        self.server_close()


class Wait(NamedTuple):
    """The longest wait of a ticket. The two maxima may belong to different tickets."""

    leader_us: float
    elapsed_us: float


def _take_until_told(pipe: Connection, address: str, pid: int) -> Wait:
    longest = Wait(0, 0)
    with contextlib.closing(Http(address)) as client:
        client.ask("POST /seq/beside")
        pipe.send(None)
        while True:
            cpu_us, begun = usage.exact_cpu_us(pid), time.monotonic()
            while True:
                try:
                    client.ask("POST /seq/beside")
                    break
                except Failed:  # an election is part of the wait
                    if time.monotonic() - begun > TIMEOUT_S:
                        raise
                    time.sleep(TICKET_INTERVAL_S)
            longest = Wait(max(longest.leader_us, usage.exact_cpu_us(pid) - cpu_us),
                           max(longest.elapsed_us, (time.monotonic() - begun) * 1e6))
            if pipe.poll(TICKET_INTERVAL_S):
                return longest


def _serve(pipe: Connection, other_end: Connection) -> None:
    other_end.close()
    with contextlib.suppress(EOFError, KeyboardInterrupt):
        while True:
            if order := pipe.recv():  # None only ends the tickets
                try:
                    pipe.send(_take_until_told(pipe, *order))
                except FAILURES as failure:
                    pipe.send(Failed(f"a ticket beside the job: {failure}"))


class Taker:  # pylint: disable=too-few-public-methods
    """Takes tickets in its own process, so that the job's client cannot delay them. Create it
    before any connection, because that process would keep a copy open."""

    def __init__(self) -> None:
        self._pipe, theirs = multiprocessing.Pipe()
        multiprocessing.get_context("fork").Process(
            target=_serve, args=(theirs, self._pipe), daemon=True).start()
        theirs.close()
        self.longest, self.is_taking = Wait(0, 0), False

    def _answer(self) -> Any:
        if isinstance(answer := self._pipe.recv(), Failed):
            raise answer
        return answer

    @contextlib.contextmanager
    def taking(self, address: str, pid: int) -> Iterator[None]:
        """Takes tickets from the leader during a `with` block, and then sets `longest`."""
        self._pipe.send((address, pid))
        self._answer()
        self.is_taking = True
        try:
            yield
        finally:
            self.is_taking = False
            self._pipe.send(None)
            self.longest = self._answer()
