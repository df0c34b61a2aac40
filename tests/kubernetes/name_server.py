#!/usr/bin/python3
"""Takes the place of CoreDNS: resolves the names of pods from the real EndpointSlices. Like a real
name server, it is often a second behind. In place of kube-proxy, the name of a Service resolves to
a random one of its ready pods."""

import ipaddress
import json
import random
import socket
import struct
import subprocess
import threading
import time

HEADER = struct.Struct("!2sHHHHH")
ANSWER, NO_SUCH_NAME = 0x8580, 0x8583
# The types A and AAAA, by the length of their addresses.
TYPES = {4: b"\0\1", 16: b"\0\x1c"}


def ready_addresses():
    """Returns lists of addresses by names such as tickets.default and
    tickets-0.tickets-peers.default."""
    slices = json.loads(subprocess.check_output(
        ["kubectl", "get", "--raw", "/apis/discovery.k8s.io/v1/endpointslices"]))
    addresses = {}
    for each in slices["items"]:
        metadata = each["metadata"]
        service = f"{metadata['labels']['kubernetes.io/service-name']}.{metadata['namespace']}"
        for endpoint in each["endpoints"] or []:
            if endpoint["conditions"]["ready"]:
                name = f"{endpoint['hostname']}.{service}" if "hostname" in endpoint else service
                addresses.setdefault(name, []).extend(endpoint["addresses"])
    return addresses


class NameServer:
    def __init__(self):
        self.addresses = {}

    def follow_endpoints(self):
        while True:
            self.addresses = {f"{name}.svc.cluster.local": addresses
                              for name, addresses in ready_addresses().items()}
            time.sleep(1)

    def answer(self, query):
        labels, end = [], HEADER.size
        while length := query[end]:
            labels.append(query[end + 1:end + 1 + length].decode())
            end += 1 + length
        known, kind = self.addresses.get(".".join(labels)), query[end + 1:end + 3]
        address = ipaddress.ip_address(random.choice(known)).packed if known else b""
        # Names the question at offset 12. Then: the type, class IN, and 5 s to live.
        record = struct.pack("!H2sHIH", 0xc00c, kind, 1, 5, len(address)) + address
        records = [record] if TYPES.get(len(address)) == kind else []
        header = HEADER.pack(query[:2], ANSWER if address else NO_SUCH_NAME, 1, len(records), 0, 0)
        return b"".join([header, query[HEADER.size:end + 5], *records])

    def serve(self):
        threading.Thread(target=self.follow_endpoints, daemon=True).start()
        with socket.socket(type=socket.SOCK_DGRAM) as server:
            server.bind(("", 53))
            while True:
                query, client = server.recvfrom(512)
                server.sendto(self.answer(query), client)


if __name__ == "__main__":
    NameServer().serve()
