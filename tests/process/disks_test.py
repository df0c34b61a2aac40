#!/usr/bin/python3
# ctest: sanitizers
"""Disks that hang or fail under a running node, and directories that are deleted."""

import contextlib
import fcntl
import http.client
import os
import shutil
import socket
import struct
import subprocess
import unittest

from support import isolation, rot
from support.harness import SLOWDOWN, ProcessTest, main
from support.http_client import NotConnected, curl, ticket

NO_PRIVATE_MOUNTS = isolation.enter_namespaces(mounts=True)

# Shuts the file system down as if the disk had failed: nothing more is written.
EXT4_IOC_SHUTDOWN, WITHOUT_THE_LOG = 0x8004587D, 2
FIFREEZE, FITHAW = 0xC0045877, 0xC0045878


class Disk:
    """A small file system in a file, mounted for this test only."""

    def __init__(self, directory):
        self.image, self.path = directory / "image", directory / "disk"
        self.path.mkdir()
        subprocess.run(["truncate", "-s", "200M", self.image], check=True)
        subprocess.run(["/sbin/mkfs.ext4", "-q", self.image], check=True)

    def mount(self):
        return subprocess.run(["mount", "-o", "loop", self.image, self.path], capture_output=True,
                              check=False).returncode == 0

    def unmount(self):
        subprocess.run(["umount", self.path], check=True)

    def control(self, request, argument=0):
        descriptor = os.open(self.path, os.O_RDONLY)
        fcntl.ioctl(descriptor, request, struct.pack("I", argument))
        os.close(descriptor)

    @contextlib.contextmanager
    def frozen(self):
        """Blocks all writes during a `with` block."""
        self.control(FIFREEZE)
        try:
            yield
        finally:
            self.control(FITHAW)

    def fail(self):
        self.control(EXT4_IOC_SHUTDOWN, WITHOUT_THE_LOG)


def take_many(node, count):
    """Takes `count` numbers over one connection and returns the last one."""
    connection = http.client.HTTPConnection(*node.http_endpoint, timeout=20)
    for _ in range(count):
        connection.request("POST", "/seq/a")
        number = int(connection.getresponse().read())
    connection.close()
    return number


class Disks(ProcessTest):
    def mounted_disk(self, cluster):
        disk = Disk(cluster.directory)
        if not disk.mount():
            self.skipTest("no file can be mounted here")
        self.addCleanup(lambda: subprocess.run(["umount", "-l", disk.path], capture_output=True,
                                               check=False))
        return disk

    @unittest.skipIf(NO_PRIVATE_MOUNTS, NO_PRIVATE_MOUNTS)
    def test_systemd_waits_for_a_slow_final_checkpoint(self):
        cluster = self.new_cluster()
        disk = self.mounted_disk(cluster)
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            name = f"ticketd-test-slow-{os.getpid()}"
            manager.bind("\0" + name)
            manager.settimeout(20 * SLOWDOWN)
            node = cluster.add(1, "--durability", "low", directory=disk.path / "data",
                               under=["env", f"NOTIFY_SOCKET=@{name}"]).start()
            with disk.frozen():
                node.terminate()
                while b"STOPPING=1" not in manager.recv(4096):
                    pass
                # The node must keep asking systemd for more time while it closes its storage. Wait
                # for four such messages, because the first few may have been sent before it began
                # closing.
                for _ in range(4):
                    self.assertIn(b"EXTEND_TIMEOUT_USEC=", manager.recv(4096))
                self.assertTrue(node.running)
            self.assertEqual(0, node.wait_exit())

    @unittest.skipIf(NO_PRIVATE_MOUNTS, NO_PRIVATE_MOUNTS)
    def test_no_number_is_issued_twice_after_a_failed_disk_is_remounted(self):
        cluster = self.new_cluster()
        disk = self.mounted_disk(cluster)
        node = cluster.add(1, "--durability", "low", "--db-size", 40, directory=disk.path / "data")
        node.start()
        self.assertEqual(499, take_many(node, 500))
        disk.fail()
        with self.assertRaises(NotConnected):
            curl("-d", "", node.url + "seq/a")
        self.assertEqual(74, node.wait_exit())
        disk.unmount()
        self.assertTrue(disk.mount())
        node.rejoin(wait=False)
        self.assertEqual(1, node.wait_exit())
        node.wait_line("may have lost numbers that this node issued")
        del cluster.nodes[1]

    @unittest.skipIf(NO_PRIVATE_MOUNTS, NO_PRIVATE_MOUNTS)
    def test_a_node_finds_damage_on_its_disk_while_the_page_cache_is_intact(self):
        cluster = self.new_cluster(2, "--db-size", 40)
        disk = self.mounted_disk(cluster)
        node = cluster.add(3, "--verify-interval", "1s", directory=disk.path / "data")
        rot.issue_invoices(node.join(cluster[1]))
        rot.wait_stored(node)
        with rot.repaired(node), disk.frozen():
            rot.flip(disk.image, rot.LINK)
            self.assertIn(rot.LINK, (node.directory / "data.mdb").read_bytes())
        cluster.wait_equal()

    def test_a_node_exits_when_its_directory_is_deleted(self):
        cluster = self.new_cluster(1)
        node = cluster[1]
        self.assertEqual(1, ticket(node))
        while node.directory.exists():  # the node may add a file in the background
            shutil.rmtree(node.directory, ignore_errors=True)
        with self.assertRaises(NotConnected):
            curl("-d", "", node.url)
        self.assertEqual(74, node.wait_exit())
        node.wait_line("was deleted while the node was running")
        del cluster.nodes[1]


if __name__ == "__main__":
    main()
