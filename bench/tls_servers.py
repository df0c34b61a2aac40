"""The rows of `bench/compare --tls`. All servers have a certificate with a P-256 key, and follow
the client's choice of TLS 1.3 and its cipher."""

import socket
import ssl
import statistics
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

from other_servers import DurableRedis, Nginx
from servers import HOST, Failed, Server, Ticketd, TicketdRedis, name

CIPHER = ("TLS_AES_256_GCM_SHA384", "TLSv1.3", 256)
TIMEOUT_S = 10


class WithTls(Server):
    """Creates a self-signed certificate. List this class before the class of the server."""

    pipeline_max = 1
    # Enough for a slow key exchange such as P-384, which the system's settings may prefer.
    connect_s = 0.008

    @property
    def certificate(self) -> Path:
        """The file with the certificate and its key."""
        return self.directory / "server.pem"

    def start(self) -> None:
        subprocess.run(["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt",
                        "ec_paramgen_curve:P-256", "-noenc", "-subj", "/CN=server", "-addext",
                        f"subjectAltName=IP:{HOST}", "-keyout", self.certificate, "-out",
                        self.certificate], capture_output=True, check=True)
        super().start()

    def bench_options(self) -> list[Any]:
        return [*super().bench_options(), "--tls", "--tls-ca", self.certificate]


# --- Requests -------------------------------------------------------------------------------------

class TicketdTls(WithTls, Ticketd):
    protocol = "HTTP, TLS"

    def options_of(self, node: int) -> list[Any]:
        return ["--tls-cert", self.certificate]


class TicketdRedisTls(TicketdTls, TicketdRedis):
    protocol = "Redis, TLS"


class TicketdConstantTls(TicketdTls):
    """Does the same work as nginx: a response without a log entry."""

    label = "ticketd, 1 node, GET /livez"
    size = 1

    def bench_options(self) -> list[Any]:
        return [*super().bench_options(), "--target", "/livez"]


class NginxTls(WithTls, Nginx):
    protocol = TicketdTls.protocol
    counterpart: type[Server] = TicketdConstantTls

    def listen(self) -> str:
        return (f"listen {name(self.port)} ssl; ssl_protocols TLSv1.3; "
                f"ssl_certificate {self.certificate}; ssl_certificate_key {self.certificate};")


class RedisTls(WithTls, DurableRedis):
    protocol = TicketdRedisTls.protocol
    counterpart: type[Server] = TicketdRedisTls

    def port_options(self) -> list[Any]:
        return ["--port", 0, "--tls-port", self.port, "--tls-auth-clients", "no",
                "--tls-cert-file", self.certificate, "--tls-key-file", self.certificate]


# --- New connections ------------------------------------------------------------------------------

class NewConnections(WithTls):
    """Each operation connects, makes a full handshake, gets one constant response, and closes."""

    clients = 8
    request = b"GET /livez HTTP/1.1\r\nHost: a\r\n\r\n"
    response = b"HTTP/1.1 200"

    def measure(self, clients: int, seconds: float) -> dict[str, Any]:
        """Returns the results as in the JSON of `ticketd bench`."""
        port = int(self.bench_options()[1].rpartition(":")[2])
        # Skip the certificate check, which would only take processor time away from the server.
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
        # The key exchange dominates the cost, so it must not depend on the system's settings.
        context.set_ecdh_curve("prime256v1")
        begun = time.monotonic()

        def run(_: int) -> list[float]:
            times = [self._connect(context, port)]
            while time.monotonic() < begun + seconds:
                times.append(self._connect(context, port))
            return times
        with ThreadPoolExecutor(clients) as pool:
            times_us = [took for times in pool.map(run, range(clients)) for took in times]
        percentiles = statistics.quantiles(times_us, n=100, method="inclusive")
        return {"operations_per_second": len(times_us) / (time.monotonic() - begun),
                "failures": {}, "latency_us": {"p50": percentiles[49], "p99": percentiles[98]}}

    def _connect(self, context: ssl.SSLContext, port: int) -> float:
        """Returns the microseconds that one connection took."""
        begun = time.monotonic()
        with socket.create_connection((HOST, port), TIMEOUT_S) as plain:
            plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
            with context.wrap_socket(plain) as connection:
                connection.sendall(self.request)
                response = connection.recv(4096)
                if connection.cipher() != CIPHER or not response.startswith(self.response):
                    raise Failed(f"expected {self.response!r} with {CIPHER}, "
                                 f"got {response!r} with {connection.cipher()}")
        return (time.monotonic() - begun) * 1e6


class TicketdConnections(NewConnections, TicketdConstantTls):
    label = "ticketd, 1 node, new connections"


class NginxConnections(NewConnections, NginxTls):
    label = "nginx, new connections"
    counterpart = TicketdConnections


class TicketdRedisConnections(NewConnections, TicketdRedisTls):
    label = TicketdConnections.label
    size = 1
    request, response = b"PING\r\n", b"+PONG"


class RedisConnections(NewConnections, RedisTls):
    label = "redis-server, new connections"
    counterpart = TicketdRedisConnections
    request, response = TicketdRedisConnections.request, TicketdRedisConnections.response


PEERS = [TicketdTls, TicketdConstantTls, NginxTls, TicketdRedisTls, RedisTls, TicketdConnections,
         NginxConnections, TicketdRedisConnections, RedisConnections]
