"""An HTTP proxy in front of a node, which records requests, and can hold them or their replies."""

import threading

from support.http_client import Connection
from support.pace import wait_until
from support.scripted_server import KEEP_OPEN, ScriptedServer


class Gate:
    """A hook for a relay. It holds the requests with this method until open()."""

    def __init__(self, method="POST"):
        self._method, self._reached, self._opened = method, threading.Event(), threading.Event()
        self.open = self._opened.set

    def __call__(self, request):
        if request.method == self._method:
            self._reached.set()
            self._opened.wait()

    def wait(self):
        wait_until(self._reached.is_set, f"a {self._method} at the gate", 60)


class Relay(ScriptedServer):
    """Calls `before` with each request, passes it on, and calls `after` with it before the reply.
    `answered` lists the requests that the node has answered. A `script` replaces the node."""

    def __init__(self, test, node, tls=None):
        super().__init__(test, [self.forward], tls)
        self.health, self.answered, self._node = self.forward, [], node
        self.before = self.after = lambda request: None

    def forward(self, request):
        self.before(request)
        headers = [f"{name}: {request.headers[name]}" for name in ("Accept", "Content-Type")
                   if name in request.headers]
        with Connection(self._node.http_endpoint, timeout_s=60) as connection:
            reply = connection.request(request.method, request.target, headers, request.body)
        self.answered.append(request)
        self.after(request)
        lines = [f"{name}: {value}" for name, value in reply.headers.items()
                 if name != "connection"]
        return "\r\n".join([f"HTTP/1.1 {reply.status} Relayed", KEEP_OPEN, *lines, "", reply.text])
