#!/usr/bin/python3
# ctest: sanitizers
"""Unix sockets for HTTP, Redis and ZooKeeper clients."""

import json
import os
import select
import socket
import stat
import unittest

from support import isolation
from support.certificates import Certificate
from support.harness import ProcessTest, absent, main
from support.http_client import curl
from support.node import ticketd
from support.pace import SLOWDOWN
from support.users import Users
from support.zookeeper_wire import Client, create

try:
    from redis import Redis
    NO_REDIS = None
except ImportError:
    NO_REDIS = absent("python3-redis")

PROTOCOLS = ("http", "redis", "zookeeper")
CREATE = 1


def path_of(node, protocol):
    return node.directory.with_suffix(f".{protocol}")


def add_with_sockets(cluster, node_id, *options):
    """Adds a node with all three sockets, and without ports for Redis and ZooKeeper."""
    node = cluster.add(node_id, *options)
    for protocol in PROTOCOLS:
        node.options += [f"--{protocol}-socket", path_of(node, protocol)]
    return node


def post(node, target, *arguments):
    return curl("--unix-socket", path_of(node, "http"), "-X", "POST", *arguments,
                f"http://localhost{target}")


def connect(node, protocol, own_name=None):
    connection = socket.socket(socket.AF_UNIX)
    connection.settimeout(15 * SLOWDOWN)
    if own_name:
        connection.bind(str(own_name))
    connection.connect(str(path_of(node, protocol)))
    return connection


def read_to_end(connection):
    with connection.makefile("rb") as stream:
        return stream.read()


class Clients(ProcessTest):
    @unittest.skipIf(NO_REDIS, NO_REDIS)
    def test_all_protocols_work_over_unix_sockets_without_tcp_ports(self):
        node = add_with_sockets(self.new_cluster(), 1).start()
        first = int(post(node, "/seq/a").text)
        with Redis(unix_socket_path=str(path_of(node, "redis"))) as client:
            self.assertEqual(first + 1, client.execute_command("TICKET", "a"))
            self.assertEqual(0, client.info("server")["tcp_port"])
        keeper = Client(str(path_of(node, "zookeeper")))
        self.addCleanup(keeper.close)
        # ACLs treat a client on a Unix socket as coming from 127.0.0.1.
        keeper.ask(CREATE, create("/local", acl=[(31, "ip", "127.0.0.1")]))
        keeper.ask(CREATE, create("/local/child"))
        keeper.ask(CREATE, create("/remote", acl=[(31, "ip", "192.0.2.1")]))
        keeper.ask(CREATE, create("/remote/child"))
        self.assertEqual([0, 0, 0, -102], [keeper.reply()[2] for _ in range(4)])

        runs = [[f"--{protocol}", f"unix:{path_of(node, protocol)}"] for protocol in PROTOCOLS]
        for arguments in [*runs, [*runs[0], "--target", "/livez"]]:
            answer = self.assert_exit(0, ticketd("bench", *arguments, "--clients", 4, "--warmup", 0,
                                                 "--requests", 40, "-o", "json"))
            self.assertEqual(40, json.loads(answer.out)["operations"], answer)

    def test_a_follower_forwards_unix_socket_requests_instead_of_redirecting_them(self):
        cluster = self.new_cluster(1, "--redirect", 307)
        follower = add_with_sockets(cluster, 2).join(cluster[1], "--learner")
        for target in "/", "/seq/a":
            self.assertEqual(307, curl("-X", "POST", f"http://{follower.http}{target}").status)
            self.assertEqual(200, post(follower, target).status)
        with connect(follower, "redis") as connection:
            connection.sendall(b"TICKET b\r\n")
            self.assertEqual(b":0\r\n", connection.recv(100))

    def test_unix_socket_clients_need_permissions_but_not_tls(self):
        cluster = self.new_cluster()
        users = Users(cluster.directory / "access", web="take")
        certificate = Certificate(cluster.directory, "node")
        node = add_with_sockets(cluster, 1, "--access", users.file, "--tls-cert", certificate.file,
                                "--tls-key", certificate.key).start()
        token = ["-H", *users.bearer("web")]
        self.assertEqual(400, curl("-X", "POST", *token, node.url).status)
        self.assertEqual(401, post(node, "/").status)
        self.assertEqual(200, post(node, "/", *token).status)
        self.assertEqual(200, curl("--unix-socket", path_of(node, "http"), "--cacert",
                                   certificate.file, "https://localhost/livez").status)

    def test_unix_sockets_handle_malformed_requests_and_long_pipelines(self):
        cluster = self.new_cluster()
        node = add_with_sockets(cluster, 1).start()
        # Give the client a socket path that is longer than any IP address. The node must cope with
        # such a long peer address.
        with connect(node, "http", own_name=cluster.directory / ("c" * 20)) as connection:
            connection.sendall(b"nonsense\r\n\r\n")
            self.assertRegex(read_to_end(connection), b"^HTTP/1.1 400 ")
        with connect(node, "redis") as connection:
            connection.sendall(b"*1\r\nnonsense\r\n")
            self.assertRegex(read_to_end(connection), b"^-ERR Protocol error")
        with connect(node, "zookeeper") as connection:
            connection.sendall(b"\x7f\xff\xff\xff")
            self.assertEqual(b"", read_to_end(connection))
        # The responses are far larger than the socket buffer, so the node's writes must wait.
        with connect(node, "http") as connection:
            request = b"GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n"
            connection.sendall(request * 100)
            connection.shutdown(socket.SHUT_WR)
            self.assertEqual(100, read_to_end(connection).count(b"HTTP/1.1 200 OK\r\n"))

    def test_a_node_does_not_spin_if_a_client_half_closes_and_stops_reading(self):
        node = add_with_sockets(self.new_cluster(), 1).start()
        with connect(node, "http") as connection:
            connection.sendall(b"GET /openapi.json HTTP/1.1\r\nHost: localhost\r\n\r\n" * 100)
            connection.shutdown(socket.SHUT_WR)
            before = node.cpu_s()
            closed = select.poll()
            closed.register(connection, select.POLLHUP)
            self.assertTrue(closed.poll(40_000 * SLOWDOWN), "the stall timeout did not fire")
            self.assertLess(node.cpu_s() - before, 3)


class Files(ProcessTest):
    def test_the_mode_and_owner_of_a_socket_do_not_depend_on_the_umask(self):
        self.addCleanup(os.umask, os.umask(0o077))
        node = add_with_sockets(self.new_cluster(), 1).start()
        self.assertEqual(0o660, stat.S_IMODE(path_of(node, "http").stat().st_mode))
        self.assertEqual(0, node.stop())
        user, group = (1, 2) if isolation.is_root() else (os.geteuid(), os.getegid())
        node.rejoin("--socket-mode", 606, "--socket-owner", f"{user}:{group}")
        for protocol in PROTOCOLS:
            file = path_of(node, protocol).stat()
            self.assertEqual((stat.S_IFSOCK | 0o606, user, group),
                             (file.st_mode, file.st_uid, file.st_gid))
        if not isolation.is_root():
            with self.subTest("another owner"):
                self.skipTest("only root can give a socket to another user")

    def test_a_node_replaces_a_stale_socket_but_not_a_live_socket_or_another_file(self):
        cluster = self.new_cluster()
        node = add_with_sockets(cluster, 1).start()
        node.kill()
        self.assertTrue(path_of(node, "http").is_socket())
        node.rejoin()

        notes, unused = cluster.directory / "notes", cluster.directory / "unused"
        notes.write_text("precious", "ascii")
        other = cluster.add(2)
        for code, options, message in [
                (1, ["--redis-socket", path_of(node, "http")], "Redis socket .*is in use"),
                (1, ["--redis-socket", notes], "notes: the file exists and is not a socket"),
                (1, ["--redis-socket", cluster.directory / "no/s"], "directory does not exist"),
                (1, ["--socket-owner", "no-such-user"], "there is no user 'no-such-user'"),
                (2, ["--socket-owner", ":no-such", "--check-config"], "there is no group"),
                (2, ["--redis-socket", "s" * 108], "at most 107 bytes")]:
            command = other.command_line("start", "--id", 2, "--http-socket", unused, *options)
            self.assert_exit(code, ticketd(*command, cwd=cluster.directory), message)
            self.assertFalse(unused.exists())
        self.assertEqual("precious", notes.read_text("ascii"))
        self.assertEqual(200, post(node, "/").status)

    def test_a_stopping_node_answers_its_clients_and_removes_only_its_own_sockets(self):
        node = add_with_sockets(self.new_cluster(), 1).start()
        path_of(node, "redis").unlink()
        path_of(node, "redis").touch()
        # The request is still in the backlog when the signal arrives.
        node.pause()
        with connect(node, "http") as connection:
            connection.sendall(b"GET /livez HTTP/1.1\r\nHost: localhost\r\n\r\n")
            node.process.terminate()
            node.resume()
            self.assertRegex(read_to_end(connection), b"^HTTP/1.1 200 ")
        self.assertEqual(0, node.wait_exit())
        self.assertEqual([False, True, False], [path_of(node, each).exists() for each in PROTOCOLS])


if __name__ == "__main__":
    main()
