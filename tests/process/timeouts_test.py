#!/usr/bin/python3
"""Timeouts end trouble that lasts too long, and nothing else. The tests set the node's clock."""

import ssl

from certificates import Certificate
from conversation import Download, Http, Redis, Upload, ZooKeeper
from harness import ProcessTest, main, seeded_random, wait_until
from shim import Clock
from zookeeper_wire import serves


class TimeoutTest(ProcessTest):
    def start(self, *options):
        """Starts a node with all protocols. Returns its clock, and the TLS context for clients."""
        cluster = self.new_cluster()
        certificate = Certificate(cluster.directory, "node")
        node = cluster.add(1, "--tls-cert", certificate.file, "--tls-key", certificate.key,
                           "--client-tls", "accept", *options, redis=True, zookeeper=True)
        clock = Clock(node)
        node.start()
        wait_until(lambda: serves((node.host, node.zookeeper_port)) or clock.jump(0.1),
                   "the node to serve")
        return clock, ssl.create_default_context(cafile=certificate.file)


class Streams(TimeoutTest):
    def test_bytes_that_keep_flowing_outlast_every_timeout(self):
        # The shortest timeout is 10 s, and the longest is the 60 s for ZooKeeper connections.
        step_s, total_s = 6, 180
        random = seeded_random()
        clock, context = self.start("--http-idle-timeout", 20, "--redis-idle-timeout", 20)
        streams = {}
        for protocol in (Http, Redis, ZooKeeper):
            for tls in (None, context):
                for kind in (Upload, Download):
                    conversation = self.enterContext(protocol(clock.node, tls, kind is Download))
                    name = f"{kind.__name__} over {protocol.__name__}{' with TLS' if tls else ''}"
                    streams[name] = kind(conversation.begin(), random)
        for now_s in range(step_s, total_s + 1, step_s):
            clock.advance(step_s)
            for name, stream in streams.items():
                with self.noting(f"{name} after {now_s} s"):
                    stream.step()
        for name, stream in streams.items():
            with self.noting(f"{name} at the end"):
                stream.finish()


if __name__ == "__main__":
    main()
