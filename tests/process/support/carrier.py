"""The process that carries the packets of network.py, because many kernels lack netem.

Its arguments are the descriptors of the TUN devices of hosts 1, 2, and so on. Each line of its
input sets a link, and is confirmed with an empty line. It exits at the end of its input."""

import contextlib
import heapq
import itertools
import json
import os
import random
import select
import sys
import time
from dataclasses import dataclass

# A link drops a packet that would have to wait for longer than this.
QUEUE_S = 0.1
# Packets that had to wait arrive in groups, which saves most wake-ups on a busy link.
GROUP_S = 0.001
READS_AT_ONCE = 64
# Offsets in an IPv4 packet without options. A host's number is the last byte of its address.
TARGET_HOST, TCP_FLAGS = 19, 33
PLAIN_IPV4, SYN = 0x45, 0x02
FULL_MTU = 1500


@dataclass
class Link:
    """One direction between hosts: a queue, and then half of the round trip."""

    round_trip_ms: float = 0
    mbit: float = float("inf")
    loss: float = 0  # from 0 to 1
    mtu: int = FULL_MTU  # larger packets vanish without an ICMP message
    connects: bool = True  # if false, only existing connections work
    _free_at: float = 0

    def arrival(self, packet, now):
        """Returns the time at which the packet arrives, or None if it is lost."""
        if len(packet) > self.mtu or self._free_at > now + QUEUE_S or random.random() < self.loss:
            return None
        if not self.connects and len(packet) > TCP_FLAGS and packet[TCP_FLAGS] & SYN:
            return None
        sent = self._free_at = max(now, self._free_at) + len(packet) * 8e-6 / self.mbit
        if sent > now + GROUP_S:
            sent = (sent // GROUP_S + 1) * GROUP_S
        return sent + self.round_trip_ms / 2000


class Carrier:
    def __init__(self, devices):
        self._devices = dict(enumerate(devices, 1))
        # By the device of the source, and by the number of the target.
        self._links = {device: {host: Link() for host in self._devices} for device in devices}
        self._last_arrivals = {}
        self._under_way, self._order = [], itertools.count()

    def set_link(self, sources, targets, properties):
        link = Link(**properties)
        for source, target in itertools.product(sources, targets):
            self._links[self._devices[source]][target] = link

    def _collect(self, device):
        links, now = self._links[device], time.monotonic()
        with contextlib.suppress(BlockingIOError):
            for _ in range(READS_AT_ONCE):
                packet = os.read(device, FULL_MTU)
                link = packet[0] == PLAIN_IPV4 and links.get(packet[TARGET_HOST])
                if link and (due := link.arrival(packet, now)):
                    # No packet overtakes another, which TCP would take for a loss.
                    path = device, packet[TARGET_HOST]
                    due = self._last_arrivals[path] = max(due, self._last_arrivals.get(path, 0))
                    heapq.heappush(self._under_way, (due, next(self._order), packet))

    def _deliver(self):
        """Returns the seconds until the next packet is due, or None."""
        under_way, now = self._under_way, time.monotonic()
        while under_way and under_way[0][0] <= now:
            packet = heapq.heappop(under_way)[2]
            os.write(self._devices[packet[TARGET_HOST]], packet)
        return max(0, under_way[0][0] - time.monotonic()) if under_way else None

    def run(self):
        sources = [*self._links, sys.stdin]
        while True:
            for source in select.select(sources, [], [], self._deliver())[0]:
                if source is not sys.stdin:
                    self._collect(source)
                elif line := source.readline():
                    self.set_link(*json.loads(line))
                    print(flush=True)
                else:
                    return


if __name__ == "__main__":
    with contextlib.suppress(PermissionError):  # a busy machine must not add to the distances
        os.sched_setscheduler(0, os.SCHED_FIFO, os.sched_param(1))
    random.seed(os.environ.get("TICKETD_TEST_SEED", "1"))
    Carrier([int(descriptor) for descriptor in sys.argv[1:]]).run()
