#!/usr/bin/python3
"""Builds the image of a release on a bare Debian 13, and runs the services of the Compose file.

The build also checks that the program compiles with that system's GCC and libraries, and with the
unsigned char of arm64. It does not optimize, which would take twice as long.

No container engine is needed. Buildah runs the steps of the Dockerfile in a chroot, and each
service gets namespaces of its own, on a read-only root."""

import itertools
import json
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest
import urllib.request
from pathlib import Path

from deb_test import ROOT
from machines import write_program
from root_test import require_mmdebstrap

sys.path.insert(0, str(ROOT / "tests/process"))

from support import isolation, packages  # pylint: disable=import-error,wrong-import-position
from support.pace import wait_until  # pylint: disable=import-error,wrong-import-position

BASE = "docker.io/library/debian:trixie-slim"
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
        self._import_base()
        self._run(ROOT / "scripts/release", "image")
        (archive,) = (directory / "dist").iterdir()
        name = f"ticketd:{archive.name.split('-')[1]}"
        self._buildah("rmi", name)
        self._buildah("pull", f"docker-archive:{archive}")
        container = self._buildah("from", "--pull-never", name)
        self.config = json.loads(self._buildah("inspect", container))["Docker"]["config"]
        self.root = Path(self._buildah("mount", container))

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
    """Runs a service of the Compose file at 10.77.0.<number>."""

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

    def take(self) -> str:
        """Takes a number at the published port. Does not follow a redirect."""
        (mapping,) = self._service["ports"]
        url = f"http://{self.address}:{mapping.split(':')[-1]}/"
        with urllib.request.urlopen(url, data=b"", timeout=20) as response:
            assert response.url == url, f"redirected to {response.url}"
            return response.read().decode()

    def stop(self) -> int:
        """Works like `docker stop`. Returns the exit code."""
        os.kill(int(self._first_process()), signal.SIGTERM)
        return self.process.wait(20)


class Compose(unittest.TestCase):
    def setUp(self) -> None:
        require_mmdebstrap()
        packages.require("buildah", "buildah")
        import yaml  # pylint: disable=import-outside-toplevel
        self.services = yaml.safe_load((ROOT / "contrib/compose.yaml").read_bytes())["services"]
        self.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(self.directory.rmdir)
        self.assertIsNone(isolation.enter_namespaces(mounts=True))
        self.assertIsNone(isolation.mount_tmpfs(self.directory, 4096))
        self.addCleanup(isolation.unmount, self.directory)
        # Compose builds from the same context and Dockerfile as the script.
        self.assertEqual({"context": "..", "dockerfile": "package/Dockerfile"},
                         self.services["key"]["build"])
        self.image = Image(self.directory)

        self.assertIsNone(isolation.enter_namespaces(network=True))
        for command in ("link add bridge type bridge", "address add 10.77.0.254/24 dev bridge",
                        "link set bridge up"):
            subprocess.run(["ip", *command.split()], check=True)
        (self.image.root / "etc/hosts").write_text("127.0.0.1 localhost\n" + "".join(
            f"10.77.0.{number} {name}\n" for number, name in enumerate(self.services, 1)), "ascii")

    def start(self, name: str) -> Container:
        container = Container(self.image, self.services[name],
                              list(self.services).index(name) + 1, self.directory)
        self.addCleanup(container.process.wait)
        self.addCleanup(container.process.kill)
        return container

    def start_all(self) -> list[Container]:
        """Works like `docker compose up --wait`."""
        self.assertEqual(0, self.start("key").process.wait(20))
        nodes = [self.start(name) for name in self.services if name != "key"]
        for node in nodes:
            wait_until(node.is_healthy, f"{node.address} to be healthy", 30)
        for node in nodes:
            wait_until(lambda node=node: "healthy: 3 of 3" in node.run(
                "ticketd", "status", "--check").stdout, "three voters", 30)
        return nodes

    def test_three_containers_form_a_cluster_and_keep_their_data(self) -> None:
        nodes = self.start_all()
        key = (self.directory / "key/cluster.key").read_bytes()
        self.assertEqual(["1", "2", "3"], [node.take() for node in nodes])
        self.assertIn("Read-only file system", nodes[0].run("touch", "/tmp/file").stderr)
        self.assertEqual([0, 0, 0], [node.stop() for node in nodes])

        self.assertEqual(["4", "5", "6"], [node.take() for node in self.start_all()])
        self.assertEqual(key, (self.directory / "key/cluster.key").read_bytes())
        self.assertFalse((self.image.root / "usr/bin/g++").exists())


if __name__ == "__main__":
    unittest.main()
