"""TCP proxies with limited bandwidth, or with a long round trip."""

import contextlib
import queue
import select
import socket
import socketserver
import threading
import time


class SlowLink:
    """Forwards connections from `listen` to `target`. All connections share a limit of
    `bytes_per_s` toward the target (None means unlimited). Replies are never limited. A connection
    is blocked while is_cut(client port) returns true."""

    # Small segments and buffers keep the rate steady, and let connections take turns.
    SEGMENT_BYTES = 1024
    BUFFER_BYTES = 32768
    BURST_S = 0.1

    def __init__(self, listen, target, bytes_per_s, is_cut=lambda caller: False):
        self.bytes_per_s = bytes_per_s
        self._is_cut = is_cut
        self._callers = {}
        self.forwarded = 0
        self._target = target
        self._listener = socket.socket()
        self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        self._listener.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, self.SEGMENT_BYTES)
        self._listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, self.BUFFER_BYTES)
        self._listener.bind(listen)
        self._listener.listen()
        self._wake, self._waker = socket.socketpair()
        self._other = {}
        self._senders = set()
        self._allowance = 0.0
        self._turn = 0
        self._thread = threading.Thread(target=self._run, daemon=True)
        self._thread.start()

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.close()

    def close(self):
        self._waker.close()
        self._thread.join()

    def _run(self):
        last = time.monotonic()
        with self._listener, self._wake:
            while True:
                now = time.monotonic()
                open_ = self._refill(now - last)
                last = now
                waiting = [s for s in self._other if (open_ or s not in self._senders) and
                           not self._is_cut(self._callers[s])]
                ready, _, _ = select.select([self._listener, self._wake, *waiting], [], [],
                                            0.05 if open_ else 0.01)
                if self._wake in ready:
                    break
                self._turn += 1
                for i in range(len(ready)):
                    readable = ready[(i + self._turn) % len(ready)]
                    if readable is self._listener:
                        self._accept()
                    # The link may have been cut during the wait.
                    elif readable in self._other and not self._is_cut(self._callers[readable]):
                        self._forward(readable)
        for end in list(self._other):
            end.close()

    def _refill(self, elapsed_s):
        """Adds the elapsed time's share to the byte budget. Returns True if data may be sent."""
        if self.bytes_per_s is None:
            return True
        self._allowance = min(self._allowance + elapsed_s * self.bytes_per_s,
                              self.bytes_per_s * self.BURST_S)
        return self._allowance >= 1

    def _accept(self):
        sender, (_, caller) = self._listener.accept()
        try:
            receiver = socket.create_connection(self._target, 5)
        except OSError:
            sender.close()
            return
        self._senders.add(sender)
        self._other[sender], self._other[receiver] = receiver, sender
        self._callers[sender] = self._callers[receiver] = caller

    def _forward(self, source):
        throttled = source in self._senders and self.bytes_per_s is not None
        limit = min(self.SEGMENT_BYTES, max(1, int(self._allowance))) if throttled else 65536
        if throttled and self._allowance < 1:
            return
        try:
            data = source.recv(limit)
            if data:
                self._other[source].sendall(data)
        except OSError:
            data = b""
        if not data:
            self._close_pair(source)
        elif source in self._senders:
            self.forwarded += len(data)
            if throttled:
                self._allowance -= len(data)

    def _close_pair(self, end):
        for half in (end, self._other[end]):
            self._senders.discard(half)
            del self._other[half], self._callers[half]
            half.close()


class _DistantConnection(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as node:
            for end in self.request, node:  # or Nagle's algorithm would add its own delays
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            replies = threading.Thread(target=self.carry, args=(node, self.request), daemon=True)
            replies.start()
            self.carry(self.request, node)
            replies.join()

    def carry(self, source, target):
        """Delivers each piece of data, and the end of the stream, half a round trip later."""
        under_way = queue.SimpleQueue()

        def receive():
            with contextlib.suppress(OSError):
                while data := source.recv(65536):
                    under_way.put((time.monotonic(), data))
            under_way.put((time.monotonic(), b""))

        threading.Thread(target=receive, daemon=True).start()
        with contextlib.suppress(OSError):
            while True:
                sent, data = under_way.get()
                time.sleep(max(0, sent + self.server.round_trip_s / 2 - time.monotonic()))
                if not data:
                    break
                target.sendall(data)
            target.shutdown(socket.SHUT_WR)


class DistantLink(socketserver.ThreadingTCPServer):
    """Forwards connections from `listen` to `target`, and delays the data in both directions."""

    allow_reuse_address = daemon_threads = True
    request_queue_size = 64

    def __init__(self, listen, target, round_trip_s):
        super().__init__(listen, _DistantConnection)
        self.target, self.round_trip_s = target, round_trip_s
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
