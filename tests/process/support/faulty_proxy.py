"""Runs a ticketd command through a proxy that injects a fault into each of its requests."""

import contextlib
import enum
import itertools
import socket
import struct
import threading
import time

from support.node import Answer, spawn
from support.peer_client import frame, varint


class Fault(enum.Enum):
    """What the proxy does with one request."""
    NONE = enum.auto()
    LATE_REPLY = enum.auto()  # the reply takes LATE_REPLY_S
    UNREACHABLE = enum.auto()  # the handshake is refused, so the request is never sent
    # After these four, the command cannot know whether its request was carried out.
    REQUEST_LOST = enum.auto()  # it was not, and the connection closes
    REPLY_LOST = enum.auto()  # it was, and the connection closes
    NO_REPLY = enum.auto()  # it was, and the connection stays open
    OUTCOME_UNKNOWN = enum.auto()  # it was, and the reply is the error "outcome unknown"
    # The proxy replies with one of these errors, and the node never sees the request.
    BUSY = enum.auto()
    NO_LEADER = enum.auto()  # the error adds that no election is about to end
    NO_SPACE = enum.auto()
    FORBIDDEN = enum.auto()


LATE_REPLY_S = 0.7
REFUSALS = {Fault.BUSY, Fault.NO_LEADER, Fault.NO_SPACE, Fault.FORBIDDEN}

# These numbers are from docs/internals/protocol.md.
_ERROR_CODES = {Fault.NO_LEADER: 2, Fault.BUSY: 4, Fault.NO_SPACE: 5, Fault.OUTCOME_UNKNOWN: 7,
                Fault.FORBIDDEN: 11}
_REFUSED_FRAME, _RESPONSE_FRAME = 0x04, 0x31
_ERROR_REPLY, _NODE_IS_STARTING = 7, 5
_HEADER_BYTES, _LENGTH_OFFSET = 20, 8


def read_frame(connection):
    header = connection.recv(_HEADER_BYTES, socket.MSG_WAITALL)
    if len(header) < _HEADER_BYTES:
        raise ConnectionError("closed")
    length, = struct.unpack_from("<I", header, _LENGTH_OFFSET)
    return header + (connection.recv(length, socket.MSG_WAITALL) if length else b"")


def _refusal():
    empty_fields = bytes(11)  # the cluster's id, a configuration index, a message and a time
    return frame(_REFUSED_FRAME, bytes([_NODE_IS_STARTING]) + empty_fields)


def id_in(message):
    """Returns the id of a request or a response."""
    number = 0
    for position, byte in enumerate(message[_HEADER_BYTES:]):
        number |= (byte & 0x7f) << 7 * position
        if byte < 0x80:
            break
    return number


def error_for(request, fault):
    message = fault.name.encode()
    no_leader_address, is_replayed, is_leaderless = 0, False, fault is Fault.NO_LEADER
    payload = [*varint(id_in(request)), _ERROR_REPLY, _ERROR_CODES[fault], *varint(len(message)),
               *message, no_leader_address, is_replayed, is_leaderless]
    return frame(_RESPONSE_FRAME, bytes(payload))


class ProxiedCommand:  # pylint: disable=too-many-instance-attributes
    """Starts `ticketd *words` in the background. Each of its requests, whether new or repeated,
    gets the next of `faults`, and the last fault repeats. `injected` lists the faults so far.
    A function among the faults is called before its request is passed on."""

    def __init__(self, node, words, faults, timeout_ms):
        self.words, self.injected = words, []
        self.largest_request_bytes = 0
        self._target = (node.host, node.raft_port)
        self._listener = socket.create_server(("127.0.0.1", 0))
        began = time.monotonic()
        self.seconds = self._answer = None
        process = spawn([words[0], "--peer", f"127.0.0.1:{self._listener.getsockname()[1]}",
                         "--request-timeout", timeout_ms, *words[1:]], cwd=node.directory.parent)
        faults = itertools.chain(faults, itertools.repeat(faults[-1]))
        self._threads = [threading.Thread(target=self._wait, args=(process, began), daemon=True),
                         threading.Thread(target=self._serve, args=(faults,), daemon=True)]
        for thread in self._threads:
            thread.start()

    def __repr__(self):
        names = [fault.name for fault, _ in itertools.groupby(self.injected)]
        return f"{self.words} after {len(self.injected)} requests {names}: {self._answer!r:.1000}"

    def answer(self):
        """Waits until the command has exited, and the node has answered all that it got."""
        for thread in self._threads:
            thread.join(60)
            assert not thread.is_alive(), f"still running: {self}"
        return self._answer

    def _wait(self, process, began):
        out, err = process.communicate()
        self.seconds = time.monotonic() - began
        self._answer = Answer(process.returncode, out.decode(), err.decode())
        self._listener.shutdown(socket.SHUT_RDWR)

    def _serve(self, faults):
        with self._listener, contextlib.suppress(OSError):
            for fault in faults:
                with self._listener.accept()[0] as client, contextlib.suppress(OSError):
                    self._forward(client, fault)

    def _forward(self, client, fault):
        hello = read_frame(client)
        if callable(fault):
            fault()
            fault = Fault.NONE
        if fault is Fault.UNREACHABLE:
            self.injected.append(fault)
            client.sendall(_refusal())
            return
        with socket.create_connection(self._target) as node:
            node.sendall(hello)
            client.sendall(read_frame(node))
            request = read_frame(client)
            self.largest_request_bytes = max(self.largest_request_bytes, len(request))
            self.injected.append(fault)
            if fault not in REFUSALS and fault is not Fault.REQUEST_LOST:
                node.sendall(request)
                reply = read_frame(node)
        if fault in _ERROR_CODES:
            client.sendall(error_for(request, fault))
        elif fault in (Fault.NONE, Fault.LATE_REPLY):
            time.sleep(LATE_REPLY_S if fault is Fault.LATE_REPLY else 0)
            # The reply and the end of the connection arrive together, so that the command's next
            # request needs a new connection, and gets the next fault.
            client.sendall(reply, socket.MSG_MORE)
        elif fault is Fault.NO_REPLY:
            client.recv(1)
