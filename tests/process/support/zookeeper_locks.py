"""Kazoo clients that take one lock in turn, and record who held it."""

import threading

from kazoo.client import KazooClient
from kazoo.exceptions import KazooException

from support.pace import wait_until


class Lockers:
    """Each client repeatedly takes the lock, holds it for a moment, and releases it."""

    def __init__(self, nodes, clients=4):
        self.fences = []  # the czxid of each holder's node
        self.together = []  # clients that held the lock at the same time
        self._holders = []
        self._stop = threading.Event()
        hosts = ",".join(f"{node.host}:{node.zookeeper_port}" for node in nodes)
        self._clients = [KazooClient(hosts=hosts, timeout=8) for _ in range(clients)]
        self._threads = [threading.Thread(target=self._work, args=(client, f"client {number}"))
                         for number, client in enumerate(self._clients)]

    def __enter__(self):
        for client in self._clients:
            client.start(timeout=20)
        for thread in self._threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self._stop.set()
        for thread in self._threads:
            thread.join(60)
        for client in self._clients:
            client.stop()
            client.close()

    def _work(self, client, name):
        lock = client.Lock("/lock", name)
        while not self._stop.is_set():
            try:
                with lock:
                    self._holders.append(name)
                    try:
                        if len(self._holders) > 1:
                            self.together.append(list(self._holders))
                        path = f"{lock.path}/{lock.node}"
                        self.fences.append(client.get(path)[1].czxid)
                    finally:  # others may have the lock as soon as this block ends
                        self._holders.remove(name)
            except KazooException:
                pass  # the connection was lost, and with it perhaps the lock

    def wait_taken(self, timeout_s=30):
        """Waits until the lock was taken a few more times."""
        before = len(self.fences)
        wait_until(lambda: len(self.fences) > before + 5, "locks to be taken", timeout_s)
