#!/usr/bin/python3
"""Takes the place of CoreDNS: resolves the names of pods from the real EndpointSlices. Like a real
name server, it is often a second behind."""

import json
import socket
import struct
import subprocess
import threading
import time

HEADER = struct.Struct("!2sHHHHH")
ANSWER, NO_SUCH_NAME = 0x8580, 0x8583
TYPE_A = b"\0\1"
# Names the question at offset 12. Then: type A, class IN, 5 s to live, and 4 bytes of data.
RECORD = struct.pack("!HHHIH", 0xc00c, 1, 1, 5, 4)


def endpoints(service):
    """Returns the ready endpoints of the Services that match this label selector, each with the
    name of its Service."""
    slices = json.loads(subprocess.check_output(
        ["kubectl", "get", "--raw",
         f"/apis/discovery.k8s.io/v1/namespaces/default/endpointslices?labelSelector={service}"]))
    return [(each["metadata"]["labels"]["kubernetes.io/service-name"], endpoint)
            for each in slices["items"] for endpoint in each["endpoints"] or []
            if endpoint["conditions"]["ready"]]


class NameServer:
    def __init__(self):
        self.addresses = {}

    def follow_endpoints(self):
        while True:
            self.addresses = {
                f"{endpoint['hostname']}.{service}.default.svc.cluster.local":
                endpoint["addresses"][0]
                for service, endpoint in endpoints("") if "hostname" in endpoint}
            time.sleep(1)

    def answer(self, query):
        labels, end = [], HEADER.size
        while length := query[end]:
            labels.append(query[end + 1:end + 1 + length].decode())
            end += 1 + length
        address = self.addresses.get(".".join(labels))
        records = [RECORD + socket.inet_aton(address)] if (
            address and query[end + 1:end + 3] == TYPE_A) else []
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
