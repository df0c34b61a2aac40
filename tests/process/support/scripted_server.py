"""An HTTP server whose responses a test chooses byte by byte, including broken ones."""

import collections
import http.server
import threading
import time

Request = collections.namedtuple("Request", "target headers body method time")
# Instead of a response: the server keeps the connection open and sends nothing.
SILENCE = None
# After a response with this header, the server waits for another request.
KEEP_OPEN = "Connection: Keep-Alive"


def response(status, body="", location=None):
    redirect = f"Location: {location}\r\n" if location else ""
    return (f"HTTP/1.1 {status} Scripted\r\nConnection: close\r\n{redirect}"
            f"Content-Length: {len(body)}\r\n\r\n{body}")


class ScriptedServer(http.server.ThreadingHTTPServer):
    """Answers each change with the next text of `script`, and closes the connection. The last
    text is repeated. A function in `script` gets the request and returns the text. GET is a
    health check: it gets `health`, and counts in `checks`. Serves until the end of `test`."""

    # pylint: disable=too-many-instance-attributes
    request_queue_size = 1024

    def __init__(self, test, script, tls=None, port=0, host="127.0.0.1"):
        # pylint: disable=too-many-arguments
        super().__init__((host, port), _Handler)
        if tls:
            self.socket = tls.wrap_socket(self.socket, server_side=True)
        self.script = list(script)
        self.requests = []
        self.health = response(200)
        self.connections = self.checks = 0
        self.address = f"{host}:{self.server_port}"
        self.url = f"{'https' if tls else 'http'}://{self.address}"
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()
        test.addCleanup(self.server_close)
        test.addCleanup(self.shutdown)

    def get_request(self):
        self.connections += 1
        return super().get_request()

    def handle_error(self, request, client_address):
        """Health checks reset their connections."""


class _Handler(http.server.BaseHTTPRequestHandler):
    close_connection = True

    def do_GET(self):  # pylint: disable=invalid-name
        health = self.server.health
        self.server.checks += 1
        self._send(health, self._request())

    def do_POST(self):  # pylint: disable=invalid-name
        request = self._request()
        self.server.requests.append(request)
        script = self.server.script
        self._send(script.pop(0) if len(script) > 1 else script[0], request)

    def _request(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        return Request(self.path, self.headers, body, self.command, time.monotonic())

    def _send(self, step, request):
        text = step(request) if callable(step) else step
        if text is SILENCE:
            self.rfile.read()
        else:
            self.wfile.write(text.encode())
            self.close_connection = KEEP_OPEN not in text

    do_PUT = do_DELETE = do_POST
