"""Runs a client command through a proxy that decides the fate of each of its attempts."""

import contextlib
import enum
import itertools
import socket
import struct
import threading
import time

from support.node import Answer, spawn
from support.peer_client import varint, xxh64


class Fate(enum.Enum):
    ANSWERED = enum.auto()
    LATE = enum.auto()  # the reply takes LATE_S
    UNREACHABLE = enum.auto()  # the handshake is refused
    # These leave the client in doubt. Except for REQUEST_LOST, the node carries out the request.
    REQUEST_LOST = enum.auto()
    REPLY_LOST = enum.auto()
    SILENCE = enum.auto()
    UNKNOWN = enum.auto()
    # The proxy refuses the request in the node's place.
    BUSY = enum.auto()
    NO_LEADER = enum.auto()
    NO_SPACE = enum.auto()
    FORBIDDEN = enum.auto()


LATE_S = 0.7
REFUSALS = {Fate.NO_LEADER: 2, Fate.BUSY: 4, Fate.NO_SPACE: 5, Fate.FORBIDDEN: 11}
_UNKNOWN_CODE, _ERROR_REPLY = 7, 7
_REFUSED, _RESPONSE, _STARTING = 0x04, 0x31, 5
_HEADER_BYTES = 20


def _read_frame(connection):
    header = connection.recv(_HEADER_BYTES, socket.MSG_WAITALL)
    if len(header) < _HEADER_BYTES:
        raise ConnectionError("closed")
    length, = struct.unpack_from("<I", header, 8)
    return header + (connection.recv(length, socket.MSG_WAITALL) if length else b"")


def _frame_for(received, kind, payload):
    """Returns a frame in the protocol version of the frame `received`. See docs/protocol.md."""
    check = xxh64(struct.pack("<BBI", received[4], kind, len(payload))) & 0xFFFF
    fields = struct.pack("<BBHI", received[4], kind, check, len(payload))
    checksum = xxh64(payload, int.from_bytes(fields, "little"))
    return b"tktd" + fields + struct.pack("<Q", checksum) + payload


def _error_for(request, fate):
    request_id, message = request[_HEADER_BYTES], fate.name.encode()
    assert request_id < 0x80
    return _frame_for(request, _RESPONSE, bytes([
        request_id, _ERROR_REPLY, REFUSALS.get(fate, _UNKNOWN_CODE), *varint(len(message)),
        *message, 0, False, fate is Fate.NO_LEADER]))


class Attempts:
    """Starts `ticketd *words` in the background. Its attempts have the fates of `history`, and the
    last fate repeats. `met` lists the fates so far."""

    def __init__(self, node, words, history, timeout_ms):
        self.words, self.met = words, []
        self._target = (node.host, node.raft_port)
        self._listener = socket.create_server(("127.0.0.1", 0))
        began = time.monotonic()
        self.seconds = self._answer = None
        process = spawn([words[0], "--peer", f"127.0.0.1:{self._listener.getsockname()[1]}",
                         "--request-timeout", timeout_ms, *words[1:]], cwd=node.directory.parent)
        fates = itertools.chain(history, itertools.repeat(history[-1]))
        self._threads = [threading.Thread(target=self._wait, args=(process, began), daemon=True),
                         threading.Thread(target=self._serve, args=(fates,), daemon=True)]
        for thread in self._threads:
            thread.start()

    def __repr__(self):
        met = [fate.name for fate, _ in itertools.groupby(self.met)]
        return f"{self.words} after {len(self.met)} attempts {met}: {self._answer!r:.1000}"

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

    def _serve(self, fates):
        with self._listener, contextlib.suppress(OSError):
            for fate in fates:
                with self._listener.accept()[0] as client, contextlib.suppress(OSError):
                    self._play(client, fate)

    def _play(self, client, fate):
        hello = _read_frame(client)
        if fate is Fate.UNREACHABLE:
            self.met.append(fate)
            client.sendall(_frame_for(hello, _REFUSED, bytes([_STARTING, *[0] * 10])))
            return
        with socket.create_connection(self._target) as node:
            node.sendall(hello)
            client.sendall(_read_frame(node))
            request = _read_frame(client)
            self.met.append(fate)
            if fate not in REFUSALS and fate is not Fate.REQUEST_LOST:
                node.sendall(request)
                reply = _read_frame(node)
        if fate in REFUSALS or fate is Fate.UNKNOWN:
            client.sendall(_error_for(request, fate))
        elif fate in (Fate.ANSWERED, Fate.LATE):
            time.sleep(LATE_S if fate is Fate.LATE else 0)
            # The reply and the end of the connection arrive together, so that the command's next
            # request is a new attempt.
            client.sendall(reply, socket.MSG_MORE)
        elif fate is Fate.SILENCE:
            client.recv(1)
