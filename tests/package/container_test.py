#!/usr/bin/python3
# ctest: long slow
"""Builds the image of a release on a bare Debian 13, and runs it as docs/operating/installing.md
says: with the Compose file, and with `docker run`.

The build also checks that the program compiles with the tools of scripts/install-tools, with that
system's libraries, and with the unsigned char of arm64. It does not optimize, which would take
twice as long.

No container engine is needed. Buildah runs the steps of the Dockerfile in a chroot, and each
service gets namespaces of its own, on a read-only root."""

import argparse
import itertools
import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.error
import urllib.request
from pathlib import Path

from deb_test import ROOT
from machines import write_program
from root_test import require_mmdebstrap

sys.path.insert(0, str(ROOT / "tests/process"))

from support import isolation, packages  # pylint: disable=import-error,wrong-import-position
from support.pace import wait_until  # pylint: disable=import-error,wrong-import-position

BASE = "docker.io/library/debian:trixie-slim"
# The Dockerfile copies only micromamba and the trusted certificates from this image.
MICROMAMBA = re.findall(r"FROM (\S+) AS micromamba",
                        (ROOT / "package/Dockerfile").read_text("utf-8"))[0]
CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"
# Like the real image, ours has no documentation except for licenses.
SLIM = ["path-exclude=/usr/share/man/*", "path-exclude=/usr/share/doc/*",
        "path-include=/usr/share/doc/*/copyright", "force-unsafe-io"]
# The compiler yields to the tests that run at the same time.
LAUNCHER = """#!/bin/sh
exec nice -n 19 "$@" -O0 -g0 -funsigned-char --param=ggc-min-heapsize=2000000
"""
DIE_WITH_PARENT = ["setpriv", "--pdeathsig", "KILL"]
# Arguments: the container's number, the file of the bridge's network namespace, and a link name.
CONNECT = """ip link add eth0 address "02:00:00:00:00:0$1" type veth peer name "$3" netns "$2"
nsenter --net="$2" ip link set "$3" master bridge up
ip address add "10.77.0.$1/24" dev eth0
ip link set eth0 up
ip link set lo up
"""


class Image:  # pylint: disable=too-few-public-methods
    """The image that scripts/release builds, loaded from its archive and unpacked in `root`."""

    def __init__(self, directory: Path) -> None:
        # This buildah keeps its images in the directory, also when the script calls it.
        write_program(directory / "bin/buildah", f"""#!/bin/sh
            exec {shutil.which("buildah")} --root={directory}/images --runroot={directory}/run \\
                --storage-driver=overlay "$@"
            """)
        self._environment = {
            **os.environ, "PATH": f"{directory}/bin:{os.environ['PATH']}", "TMPDIR": str(directory),
            "BUILDAH_ISOLATION": "chroot", "TICKETD_DIST": str(directory / "dist")}
        self._import_micromamba()
        self._import_base()
        self._run(ROOT / "scripts/release", "image")
        (archive,) = (directory / "dist").iterdir()
        name = f"ticketd:{archive.name.split('-')[1]}"
        self._buildah("rmi", name)
        self._buildah("pull", f"docker-archive:{archive}")
        container = self._buildah("from", "--pull-never", name)
        self.config = json.loads(self._buildah("inspect", container))["Docker"]["config"]
        self.root = Path(self._buildah("mount", container))

    def _import_micromamba(self) -> None:
        container = self._buildah("from", "scratch")
        self._buildah("copy", container, Path(shutil.which("micromamba")).resolve(),
                      "/bin/micromamba")
        self._buildah("copy", container, CERTIFICATES, CERTIFICATES)
        self._buildah("commit", "--rm", container, MICROMAMBA)

    def _import_base(self) -> None:
        container = self._buildah("from", "scratch")
        root = Path(self._buildah("mount", container))
        subprocess.run(["mmdebstrap", "--quiet", "--variant=minbase", "--format=directory",
                        *(f"--dpkgopt={option}" for option in SLIM), "trixie", root], check=True)
        (root / "launcher").write_text(LAUNCHER, "ascii")
        (root / "launcher").chmod(0o755)
        self._buildah("config", "--env=PATH=/usr/sbin:/usr/bin",
                      "--env=CMAKE_CXX_COMPILER_LAUNCHER=/launcher", container)
        if warnings_are_errors := os.environ.get("TICKETD_WERROR"):
            self._buildah("config", f"--env=TICKETD_WERROR={warnings_are_errors}", container)
        self._buildah("commit", "--rm", container, BASE)

    def _buildah(self, *arguments) -> str:
        return self._run("buildah", *arguments)

    def _run(self, *command) -> str:
        done = subprocess.run(command, check=False, text=True, capture_output=True,
                              stdin=subprocess.DEVNULL, env=self._environment)
        assert done.returncode == 0, f"{command}:\n{done.stdout}\n{done.stderr}"
        return done.stdout.strip()


class Container:
    """Runs a service in the format of the Compose file at 10.77.0.<number>."""

    _links = itertools.count()

    def __init__(self, image: Image, service: dict, number: int, volumes: Path) -> None:
        self.address = f"10.77.0.{number}"
        self._image, self._service = image, service
        root, user = image.root, image.config["User"]
        variables = [f"{name}={value}" for name, value in service.get("environment", {}).items()]
        self._enter = ["chroot", f"--userspec={user}:{user}", root, "env", "-i",
                       *image.config["Env"], *variables]
        script = f"{CONNECT}mount --rbind /dev {root}/dev\n"
        for name, path, *mode in (volume.split(":") for volume in service["volumes"]):
            Path(f"{root}{path}").mkdir(exist_ok=True)
            if not (volumes / name).exists():  # a new volume is a copy of the image's directory
                subprocess.run(["cp", "-a", f"{root}{path}", volumes / name], check=True)
            script += f"mount -o {','.join(['bind', *mode])} {volumes / name} {root}{path}\n"
        script += f'mount -o remount,bind,ro {root}\nshift 3\nexec "$@"'
        # The kernel may not have removed the link of an earlier container yet.
        link = f"link{next(self._links)}"
        self.process = subprocess.Popen(  # pylint: disable=consider-using-with
            [*DIE_WITH_PARENT, "unshare", "--mount", "--net", "--pid", "--fork", "sh", "-ec",
             script, "sh", str(number), f"/proc/{os.getpid()}/ns/net", link, *self._enter,
             *DIE_WITH_PARENT, *service.get("entrypoint", image.config["Entrypoint"])],
            stdin=subprocess.DEVNULL)

    def _first_process(self) -> str:
        pid = self.process.pid
        return Path(f"/proc/{pid}/task/{pid}/children").read_text("ascii").strip()

    def run(self, *command: str) -> subprocess.CompletedProcess:
        """Works like `docker exec`."""
        return subprocess.run(["nsenter", "--mount", "--net", "--pid", "-t", self._first_process(),
                               *self._enter, *command], check=False, capture_output=True, text=True)

    def is_healthy(self) -> bool:
        return self.run(*self._image.config["Healthcheck"]["Test"][1:]).returncode == 0

    def post(self, path: str, token: str = "") -> str:
        """Sends a request to the published HTTP port. Returns the body, or the status of a
        refusal. Does not follow a redirect."""
        url = f"http://{self.address}:{self._service['ports'][-1].split(':')[-1]}/{path}"
        headers = {"Authorization": f"Bearer {token}"} if token else {}
        request = urllib.request.Request(url, b"", headers)
        try:
            with urllib.request.urlopen(request, timeout=20) as response:
                assert response.url == url, f"redirected to {response.url}"
                return response.read().decode()
        except urllib.error.HTTPError as refusal:
            return str(refusal)

    def stop(self) -> int:
        """Works like `docker stop`. Returns the exit code."""
        os.kill(int(self._first_process()), signal.SIGTERM)
        return self.process.wait(20)


def documented(words: str) -> str:
    """Returns the block of commands in the manual that has these words."""
    page = (ROOT / "docs/operating/installing.md").read_text("utf-8").replace("\\\n", "")
    (block,) = [each for each in re.findall(r"(?m)(?:^    .*\n)+", page) if words in each]
    return block


def service_of(command: str) -> dict:
    """Translates a `docker run` of a node."""
    parser = argparse.ArgumentParser()
    parser.add_argument("-d", action="store_true")
    for option in ("--name", "--hostname", "--restart", "image"):
        parser.add_argument(option)
    for option in ("-p", "-v", "-e"):
        parser.add_argument(option, action="append")
    given = parser.parse_args(shlex.split(command.replace("$PWD/", "")))
    return {"ports": given.p, "volumes": given.v,
            "environment": dict(each.split("=") for each in given.e)}


class Containers(unittest.TestCase):
    def setUp(self) -> None:
        require_mmdebstrap()
        packages.require("buildah", "buildah")
        packages.require("micromamba", "micromamba")
        import yaml  # pylint: disable=import-outside-toplevel
        self.services = yaml.safe_load((ROOT / "contrib/compose.yaml").read_bytes())["services"]
        self.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(self.directory.rmdir)
        self.assertIsNone(isolation.enter_namespaces(mounts=True))
        self.assertIsNone(isolation.mount_tmpfs(self.directory, 4096))
        self.addCleanup(isolation.unmount, self.directory)
        # The nodes refuse to keep their data in memory.
        self.volumes = Path(tempfile.mkdtemp(prefix="ticketd-test-", dir="/var/tmp"))
        self.addCleanup(shutil.rmtree, self.volumes)
        # Compose builds from the same context and Dockerfile as the script.
        self.assertEqual({"context": "..", "dockerfile": "package/Dockerfile"},
                         self.services["key"]["build"])
        self.image = Image(self.directory)

        self.assertIsNone(isolation.enter_namespaces(network=True))
        for command in ("link add bridge type bridge", "address add 10.77.0.254/24 dev bridge",
                        "link set bridge up"):
            subprocess.run(["ip", *command.split()], check=True)
        (self.image.root / "etc/hosts").write_text("127.0.0.1 localhost\n" + "".join(
            f"10.77.0.{number} tickets-{number} tickets-{number}.example\n"
            for number in (1, 2, 3)), "ascii")

    def start(self, service: dict, number: int, volumes: Path) -> Container:
        container = Container(self.image, service, number, volumes)
        self.addCleanup(container.process.wait)
        self.addCleanup(container.process.kill)
        return container

    def compose_up(self) -> list[Container]:
        self.assertEqual(0, self.start(self.services["key"], 4, self.volumes).process.wait(20))
        return [self.start(self.services[f"tickets-{number}"], number, self.volumes)
                for number in (1, 2, 3)]

    @staticmethod
    def await_health(nodes: list[Container]) -> None:
        for node in nodes:
            wait_until(node.is_healthy, f"{node.address} to be healthy", 30)

    def await_cluster(self, nodes: list[Container]) -> None:
        self.await_health(nodes)
        for node in nodes:
            wait_until(lambda node=node: "healthy: 3 of 3" in node.run(
                "ticketd", "status", "--check").stdout, "three voters", 30)

    def found(self, nodes: list[Container]) -> None:
        """Checks that the empty nodes wait, and starts their cluster."""
        self.await_health(nodes)
        wait_until(lambda: "ticketd found" in nodes[0].run("ticketd", "status").stderr,
                   "the nodes to ask for `ticketd found`", 30)
        self.assertEqual("the new cluster is open\n", nodes[0].run("ticketd", "found").stdout)
        self.await_cluster(nodes)

    def assert_only_the_token_gets_ids_and_locks(self, node: Container, token: str) -> None:
        for path in ("seq/events", "lock/job?owner=me"):
            self.assertEqual("HTTP Error 401: Unauthorized", node.post(path))
            self.assertRegex(node.post(path, token), r"^\d+$")

    def check_compose(self) -> None:
        nodes = self.compose_up()
        self.found(nodes)
        secrets = {file: file.read_bytes() for file in (self.volumes / "key").iterdir()}
        token = nodes[0].run("head", "-n", "1", "/key/app.token").stdout.strip()
        self.assert_only_the_token_gets_ids_and_locks(nodes[1], token)
        self.assertEqual(["1", "2", "3"], [node.post("", token) for node in nodes])
        self.assertIn("Read-only file system", nodes[0].run("touch", "/tmp/file").stderr)
        self.assertEqual([0, 0, 0], [node.stop() for node in nodes])

        nodes = self.compose_up()
        self.await_cluster(nodes)
        self.assertEqual(["4", "5", "6"], [node.post("", token) for node in nodes])
        self.assertEqual(secrets, {file: file.read_bytes() for file in secrets})
        self.assertEqual([0, 0, 0], [node.stop() for node in nodes])

    def check_docker_run(self) -> None:
        program = f"chroot --userspec=990:990 {self.image.root} ticketd"
        preparation, _, options = documented("docker run -d").partition("docker run")
        script = documented("docker run --rm ticketd key") + preparation
        subprocess.run(["sh", "-ec", script.replace("docker run --rm ticketd", program)],
                       cwd=self.directory, check=True)
        nodes = []
        for number in (1, 2, 3):
            machine = self.volumes / f"machine-{number}"
            machine.mkdir()
            (machine / "secrets").symlink_to(self.directory / "secrets")
            nodes.append(self.start(service_of(options), number, machine))
        self.found(nodes)
        token = (self.directory / "app.token").read_text("ascii").split()[0]
        self.assert_only_the_token_gets_ids_and_locks(nodes[0], token)

    def test_the_image_runs_closed_clusters_that_begin_only_on_request(self) -> None:
        """This is one test, because building the image takes long."""
        for tool in ("usr/bin/g++", "usr/bin/micromamba", "opt/tools"):
            self.assertFalse((self.image.root / tool).exists(), tool)
        self.assertNotRegex(subprocess.check_output(
            ["readelf", "--dynamic", self.image.root / "usr/bin/ticketd"], text=True), "R(UN)?PATH")
        self.assertTrue(list(self.image.root.glob("usr/lib/*/gconv/CP1252.so")),
                        "--encoding needs the gconv modules")
        self.check_compose()
        self.check_docker_run()


if __name__ == "__main__":
    unittest.main()
