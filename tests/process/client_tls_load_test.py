#!/usr/bin/python3
# ctest: long sanitizers alone
"""A failover with thousands of TLS clients.

TICKETD_TEST_TLS_CLIENTS sets their number. A node accepts 10,000 connections per protocol."""

import os
import re
import resource
import selectors
import socket
import ssl
import time
from contextlib import suppress
from functools import partial

from support.certificates import Certificate
from support.figures import STEADY_LEADER, report
from support.harness import ProcessTest, main, scaled

CLIENTS = int(os.environ.get("TICKETD_TEST_TLS_CLIENTS", scaled(3_000, at_least=200)))
HANDSHAKE_S = 10  # how long a node waits for a client's part of the handshake


class Storm(ProcessTest):
    """After a failover, all clients connect to the new leader at the same time."""

    def test_thousands_of_tls_clients_cause_no_election_after_a_failover(self):
        cluster = self.new_cluster(0, *STEADY_LEADER)
        certificate = Certificate(cluster.directory, "shop")
        cluster.options += ["--tls-cert", certificate.file, "--tls-key", certificate.key]
        cluster.begin(3)
        leader = cluster.leader()
        term = leader.status()["term"]
        count = self.allow_files(CLIENTS)
        clients = self.connect(leader, certificate, count)
        self.assertEqual(set(range(1, count + 1)), self.take_tickets(clients))
        self.assertEqual((leader.id, term), leading(cluster))

        leader.kill()
        began = time.monotonic()
        successor = cluster.leader()
        elected, new_term = time.monotonic(), successor.status()["term"]
        for client in clients:
            client.close()
        again = self.connect(successor, certificate, count)
        connected = time.monotonic()
        self.assertEqual(set(range(count + 1, 2 * count + 1)), self.take_tickets(again))
        print(f"        {count} clients: a leader after {elected - began:.2f} s, all connected "
              f"after {connected - began:.2f} s, served after {time.monotonic() - began:.2f} s")
        self.assertEqual((successor.id, new_term), leading(cluster))
        report("elections in a failover with TLS clients", new_term - term)

    def allow_files(self, count):
        """Raises the limit on open files for `count` connections. Returns how many are possible."""
        others = 200
        before = resource.getrlimit(resource.RLIMIT_NOFILE)
        self.addCleanup(resource.setrlimit, resource.RLIMIT_NOFILE, before)
        soft, hard = (max(count + others, limit) for limit in before)
        try:
            resource.setrlimit(resource.RLIMIT_NOFILE, (soft, hard))
        except ValueError:  # only root may raise the hard limit
            soft = before[1]
            resource.setrlimit(resource.RLIMIT_NOFILE, (soft, soft))
        return min(count, soft - others)

    def connect(self, node, certificate, count):
        """Opens all connections first, then performs all handshakes concurrently. On a busy machine
        this process is too slow for that, so the clients that the node drops connect again."""
        context = ssl.create_default_context(cafile=certificate.file)
        clients, began = [], time.monotonic()
        for _ in range(count):
            plain = socket.create_connection(node.http_endpoint)
            plain.setblocking(False)
            client = context.wrap_socket(plain, server_hostname=node.host,
                                         do_handshake_on_connect=False)
            self.addCleanup(client.close)
            clients.append(client)

        def survives(step, client):
            with suppress(ConnectionError, ssl.SSLEOFError, ssl.SSLZeroReturnError,
                          ssl.SSLSyscallError):
                if step(client):
                    return client
            self.assertGreater(time.monotonic() - began, HANDSHAKE_S, "a client was dropped early")
            return None
        # Only a response shows that the end of the handshake has arrived in time.
        for step in (lambda client: client.do_handshake() or True,
                     lambda client: client.send(b"GET /livez HTTP/1.1\r\nHost: shop\r\n\r\n"),
                     lambda client: client.recv(4096)):
            survivors = set(self.each(clients, partial(survives, step))) - {None}
            for client in set(clients) - survivors:
                client.close()
            clients = list(survivors)
        while dropped := count - len(clients):
            node.wait_line("did not finish the TLS handshake")
            clients += self.connect(node, certificate, min(dropped, 1 + count // 4))
        return clients

    def take_tickets(self, clients):
        """Requests a ticket on each connection, all at the same time, and returns the tickets."""
        for client in clients:
            client.sendall(b"POST / HTTP/1.1\r\nHost: shop\r\nContent-Length: 0\r\n\r\n")
        answers = self.each(clients, lambda client: client.recv(4096))
        return {int(re.fullmatch(rb"HTTP/1.1 200 .*\r\n\r\n(\d+)\n?", answer, re.S)[1])
                for answer in answers}

    def each(self, clients, step):
        """Repeats a non-blocking step for each client until it succeeds, and returns the
        results."""
        results = []
        with selectors.DefaultSelector() as selector:
            def attempt(client):
                with suppress(ssl.SSLWantReadError):
                    results.append(step(client))
                    return True
                return False

            for client in clients:
                if not attempt(client):
                    selector.register(client, selectors.EVENT_READ)
            while selector.get_map():
                ready = selector.select(timeout=60)
                self.assertTrue(ready, f"{len(selector.get_map())} clients got no answer")
                for key, _ in ready:
                    if attempt(key.fileobj):
                        selector.unregister(key.fileobj)
        return results


def leading(cluster):
    """Returns the leader's id and term."""
    status = cluster.leader().status()
    return status["id"], status["term"]


if __name__ == "__main__":
    main()
