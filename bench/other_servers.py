"""The servers of other projects that bench/compare measures."""

import json
import os
import socket
from pathlib import Path
from typing import Any

from servers import (CREATE, GET, HOST, Server, Ticketd, TicketdCreates, TicketdReads, TicketdRedis,
                     free_ports, http, name, wait_until)


class Redis(Server):
    """A redis-server without a log."""

    label = "redis-server, no log"
    protocol = "Redis"
    package = program = "redis-server"
    counterpart: type[Server] = TicketdRedis
    log_options: tuple[str, ...] = ("--appendonly", "no")
    redis_command = ("INCR", "k")
    port = 0

    def start(self) -> None:
        [self.port] = free_ports(1)
        self.serve("redis", *self.port_options())

    def serve(self, label: str, *options: Any) -> None:
        (data := self.directory / label).mkdir()
        self.processes.start(label, ["redis-server", *options, "--bind", HOST, "--dir", data,
                                     "--save", "", *self.log_options])
        self.processes.wait_for_log(label, "Ready to accept connections")

    def port_options(self) -> list[Any]:
        return ["--port", self.port]

    def bench_options(self) -> list[Any]:
        return ["--redis", self.redis_address(), "--command", " ".join(self.redis_command),
                "--expect", ":"]

    def redis_address(self) -> str:
        return name(self.port)


class DurableRedis(Redis):
    """A redis-server that flushes its log before each reply. It never rewrites the log."""

    label = "redis-server, appendfsync always"
    log_options = ("--appendonly", "yes", "--appendfsync", "always",
                   "--auto-aof-rewrite-percentage", "0")


class Etcd(Server):
    """Three etcd nodes. Puts go through the leader's JSON gateway."""

    label = "etcd, 3 nodes, put"
    protocol = "HTTP"
    package, program = "etcd-server", "etcd"
    counterpart = Ticketd
    pipeline_max = 1
    size = 3
    clients: list[str]
    leader = ""

    def start(self) -> None:
        ports = free_ports(2 * self.size)
        self.clients = [name(port) for port in ports[:self.size]]
        peers = [f"http://{name(port)}" for port in ports[self.size:]]
        cluster = ",".join(f"n{i}={peer}" for i, peer in enumerate(peers))
        for i, (client, peer) in enumerate(zip(self.clients, peers)):
            self.processes.start(f"n{i}", [
                "etcd", "--name", f"n{i}", "--data-dir", self.directory / f"n{i}",
                "--listen-client-urls", f"http://{client}",
                "--advertise-client-urls", f"http://{client}", "--listen-peer-urls", peer,
                "--initial-advertise-peer-urls", peer, "--initial-cluster", cluster,
                "--initial-cluster-state", "new", "--logger", "zap"])
        self.leader = wait_until(self._find_leader, "an etcd leader")

    def __exit__(self, *_: Any) -> None:
        # After SIGTERM, the leader would wait 7 s for a successor.
        for _label, process in self.processes.started:
            process.kill()
        super().__exit__()

    def _find_leader(self) -> Any:
        self.processes.check()
        for client in self.clients:
            answer = http(client, "/v3/maintenance/status", b"{}")
            status = json.loads(answer) if answer else {}
            if status.get("leader") and status["leader"] == status["header"]["member_id"]:
                return client
        return None

    def bench_options(self) -> list[Any]:
        # "k" and "v" in base64.
        return ["--http", self.leader, "--method", "POST", "--target", "/v3/kv/put", "--body",
                '{"key":"aw==","value":"dg=="}', "--expect", "revision"]


class Nginx(Server):
    """An nginx that serves a constant response, as the baseline for HTTP."""

    label = "nginx, a constant"
    protocol = "HTTP"
    package, program = "nginx-light", "nginx"
    counterpart: type[Server] = Ticketd
    port = 0

    CONFIGURATION = """
        daemon off; error_log stderr notice; pid {directory}/nginx.pid; {user}
        worker_processes auto;
        events {{ worker_connections 4096; }}
        http {{
          access_log off; keepalive_requests 1000000000;
          client_body_temp_path {directory}/b; proxy_temp_path {directory}/p;
          fastcgi_temp_path {directory}/f; uwsgi_temp_path {directory}/u;
          scgi_temp_path {directory}/s;
          server {{ {listen} location / {{ return 200 "1\\n"; }} }}
        }}
    """

    def start(self) -> None:
        [self.port] = free_ports(1)
        file = self.directory / "nginx.conf"
        file.write_text(self.CONFIGURATION.format(
            directory=self.directory, listen=self.listen(),
            user="user root;" if os.getuid() == 0 else ""))
        self.processes.start("nginx", ["nginx", "-p", self.directory, "-c", file])
        self.processes.wait_for_log("nginx", "start worker process ")

    def listen(self) -> str:
        return f"listen {name(self.port)};"

    def bench_options(self) -> list[Any]:
        return ["--http", name(self.port), "--target", "/", "--expect", "1"]


class ZooKeeper(Server):
    """Creates nodes at the leader of a three-server ensemble. The settings follow the ZooKeeper
    Administrator's Guide."""

    label = "ZooKeeper, 3 nodes, sequential create"
    protocol = "ZooKeeper"
    package, program = "zookeeper", "java"
    counterpart: type[Server] = TicketdCreates
    warms_up_slowly = True
    pipeline_max = 1
    size = 3
    jar = Path("/usr/share/java/zookeeper.jar")
    clients: list[int]
    leader = 0

    @classmethod
    def missing(cls) -> str:
        return super().missing() or ("" if cls.jar.exists() else f"package {cls.package}")

    def start(self) -> None:
        ports = free_ports(3 * self.size)
        self.clients = ports[:self.size]
        quorum = "".join(
            f"server.{i + 1}={HOST}:{ports[self.size + i]}:{ports[2 * self.size + i]}\n"
            for i in range(self.size))
        for i, port in enumerate(self.clients):
            data = self.directory / f"node{i + 1}"
            data.mkdir()
            (data / "myid").write_text(f"{i + 1}\n")
            file = self.directory / f"zoo{i + 1}.cfg"
            file.write_text(f"tickTime=2000\ninitLimit=10\nsyncLimit=5\ndataDir={data}\n"
                            f"clientPort={port}\nclientPortAddress={HOST}\nmaxClientCnxns=0\n"
                            f"admin.enableServer=false\n{quorum}")
            self.processes.start(f"zookeeper{i + 1}", [
                "java", "-Dzookeeper.jmx.log4j.disable=true", "-cp", self.jar,
                "org.apache.zookeeper.server.quorum.QuorumPeerMain", file], cwd=data)
        self.leader = wait_until(self._find_leader, "a ZooKeeper leader")

    def bench_options(self) -> list[Any]:
        return ["--zookeeper", name(self.leader), *CREATE]

    def _find_leader(self) -> Any:
        self.processes.check()
        for port in self.clients:
            try:
                with socket.create_connection((HOST, port), 2) as connection:
                    connection.sendall(b"srvr")
                    if b"Mode: leader" in connection.makefile("rb").read():
                        return port
            except OSError:
                pass
        return None


class ZooKeeperReads(ZooKeeper):
    """Reads a node at a follower."""

    label = "ZooKeeper, 3 nodes, get at a follower"
    counterpart = TicketdReads

    def bench_options(self) -> list[Any]:
        [follower, _] = [port for port in self.clients if port != self.leader]
        return ["--zookeeper", name(follower), *GET]
