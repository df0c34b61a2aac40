"""A proxy between client commands and the peer port, which delays or holds back replies."""

import contextlib
import socket
import socketserver
import threading
import time


class _Call(socketserver.BaseRequestHandler):
    def handle(self):
        with contextlib.suppress(OSError), socket.create_connection(self.server.target) as node:
            node.sendall(self.request.recv(65536))
            self.request.sendall(node.recv(65536))  # the handshake
            request = self.request.recv(65536)
            delay_s = self.server.delay_of(request)
            if delay_s is None:
                self.request.recv(1)
                return
            node.sendall(request)
            reply = node.recv(65536)
            time.sleep(delay_s)
            self.request.sendall(reply)
            self.request.recv(1)  # a kept connection breaks just after its next request was sent


class LateReplies(socketserver.ThreadingTCPServer):
    """Listens at the address that the node advertises. `delay_of` gets the bytes of each request.
    It returns the delay of the reply in seconds, or None to lose the request. It may also block."""

    ADVERTISED = "127.0.0.2"
    allow_reuse_address = daemon_threads = True

    def __init__(self, node):
        super().__init__((self.ADVERTISED, node.raft_port), _Call)
        self.target = ("127.0.0.1", node.raft_port)
        self.delay_of = lambda request: 0
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def __exit__(self, *_):
        self.shutdown()
        self.server_close()
