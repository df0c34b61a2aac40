#!/usr/bin/python3
# ctest: long slow
"""ticketd in a minimal Debian system. The package is installed, used as in the README, upgraded,
and purged. Then a clone is built, installed and used the same way."""

import os
import platform
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from deb_test import make

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tests/process"))

# pylint: disable-next=import-error,wrong-import-position
from support import isolation, packages, transcripts

# A memory file system is faster than a disk.
FAST = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
SYSTEMCTL = """#!/bin/sh
echo "$@" >>/systemctl.log
"""


def require_mmdebstrap() -> None:
    """Skips the current test if no Debian system can be created here."""
    if os.getuid() != 0:
        raise unittest.SkipTest("only root can create a Debian system")
    packages.require("mmdebstrap", "mmdebstrap")


def build_clone(clone: Path) -> subprocess.Popen:
    """Starts building a clone as in docs/operating/installing.md. The compiler cache makes that
    fast."""
    steps = (f"git clone -q 'file://{ROOT}' '{clone}' && cd '{clone}' && "
             "scripts/setup --only program && "
             "cmake --preset release && cmake --build --preset release --target installable")
    # The build runs in the background while the Debian system is created.
    return subprocess.Popen(["setpriv", "--pdeathsig", "KILL", "sh", "-c", steps],
                            stdout=subprocess.DEVNULL)


class BareDebian:
    """A minimal Debian system in a directory, of the release that built the package. It has apt and
    the packages that ticketd depends on."""

    def __init__(self, directory: Path, package: Path) -> None:
        self.root = directory / "root"
        depends = subprocess.run(["dpkg-deb", "-f", package, "Depends"], check=True,
                                 capture_output=True, text=True).stdout
        libraries = ",".join(re.sub(r"\(.*?\)", "", depends).replace(" ", "").split(","))
        subprocess.run(
            ["mmdebstrap", "--quiet", "--variant=apt", f"--include={libraries.strip()}",
             "--aptopt=Acquire::Languages \"none\"", "--dpkgopt=force-unsafe-io",
             "--format=directory", platform.freedesktop_os_release()["VERSION_CODENAME"],
             self.root], check=True)

    def run(self, *command: str, user: str = "root") -> str:
        """Runs a command in the system and returns its output."""
        done = subprocess.run(
            ["chroot", f"--userspec={user}:{user}", self.root, *command], check=False, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
            env={"PATH": "/usr/sbin:/usr/bin:/sbin:/bin", "DEBIAN_FRONTEND": "noninteractive"})
        if done.returncode:
            raise AssertionError(f"{command} ended with {done.returncode}: {done.stdout}")
        return done.stdout

    def install(self, package: Path) -> str:
        """Installs the package with dpkg, because its dependencies are already there."""
        shutil.copy(package, self.root / "ticketd.deb")
        return self.run("dpkg", "-i", "/ticketd.deb")

    def systemctl(self) -> str:
        """Returns the arguments of the systemctl calls since this method was last called."""
        log = self.root / "systemctl.log"
        asked = log.read_text("utf-8") if log.exists() else ""
        log.unlink(missing_ok=True)
        return asked


class Package(unittest.TestCase):
    def setUp(self) -> None:
        require_mmdebstrap()
        directory = Path(tempfile.mkdtemp(prefix="ticketd-test-", dir=FAST))
        self.addCleanup(shutil.rmtree, directory)
        self.clone = directory / "my clone"
        building = build_clone(self.clone)
        self.addCleanup(building.wait)
        self.package = make(directory / "package")
        self.debian = BareDebian(directory, self.package)
        self.assertEqual(0, building.wait())
        # The downloads are done, and the README's nodes need their default ports.
        self.assertIsNone(isolation.enter_namespaces(network=True))
        # Makes it look as if systemd were running.
        (self.debian.root / "run/systemd/system").mkdir(parents=True)
        (self.debian.root / "usr/bin/systemctl").write_text(SYSTEMCTL, "utf-8")
        (self.debian.root / "usr/bin/systemctl").chmod(0o755)

    def test_the_package_and_a_clone_of_the_repository_can_be_installed_and_used(self) -> None:
        self.debian.install(self.package)
        self.assertEqual("--system daemon-reload\n", self.debian.systemctl())
        self.follow_the_readme("/var/lib/ticketd")
        self.upgrade_while_nodes_run()
        self.back_up_as_the_timer_does()
        self.purge()
        isolation.kill_daemons()
        self.install_clone()
        self.follow_the_readme("/var/lib/ticketd/clone")

    def install_clone(self) -> None:
        """Installs the build of the cloned repository. The service account already exists, because
        purging the package does not delete it."""
        subprocess.run(["cmake", "--install", self.clone / "build/release", "--prefix", "/usr",
                        "--strip"], check=True, stdout=subprocess.DEVNULL,
                       env={**os.environ, "DESTDIR": str(self.debian.root)})
        self.debian.run("mkdir", "/var/lib/ticketd/clone", user="ticketd")

    def follow_the_readme(self, directory: str) -> None:
        """Starts the README's nodes as the package's user, and sends its HTTP requests from
        outside."""
        isolation.adopt_daemons()
        self.addCleanup(isolation.kill_daemons)
        shown_lines, assignments = [], ""
        for step in transcripts.steps((ROOT / "README.md").read_text("utf-8")):
            command = step.command
            if command.startswith(("kill", "ticketd lock")):  # the latter needs /proc
                break
            if command.startswith("curl"):
                shown = subprocess.run(["bash", "-ec", f"{assignments}{command} -sS"],
                                       check=True, capture_output=True, text=True).stdout
            elif command.startswith("ticketd"):
                shown = self.debian.run("sh", "-c", f"cd {directory} && {command}", user="ticketd")
            else:
                self.assertRegex(command, r"^\w+=")
                assignments += f"{command}\n"
                continue
            self.assertTrue(transcripts.matches(step, shown.splitlines()), f"{step}\n{shown}")
            shown_lines += shown.splitlines()
        self.assertIn("INV-2026-00001", shown_lines)

    def upgrade_while_nodes_run(self) -> None:
        """The nodes keep running, and the edited configuration is kept."""
        configuration = self.debian.root / "etc/ticketd/ticketd.conf"
        configuration.write_text("path = /var/lib/ticketd/one\n", "utf-8")
        nodes = isolation.daemons()
        self.assertEqual(3, len(nodes))
        self.assertIn("Restart the nodes one by one", self.debian.install(self.package))
        self.assertEqual("--system daemon-reload\n", self.debian.systemctl())
        self.assertEqual(nodes, isolation.daemons())
        asks = self.debian.run("dpkg-query", "-W", "-f=${Conffiles}", "ticketd")
        self.assertNotIn("/etc/ticketd/ticketd.conf", asks)
        self.assertEqual("path = /var/lib/ticketd/one\n", configuration.read_text("utf-8"))
        self.assertEqual("INV-2026-00002\n", self.debian.run(
            "ticketd", "series", "take", "invoices", "order-4712", "--date", "2026-03-31"))

    def back_up_as_the_timer_does(self) -> None:
        unit = self.debian.run("cat", "/lib/systemd/system/ticketd-backup.service")
        (command,) = re.findall(r"^ExecStart=(.*)$", unit.replace("%%", "%"), re.MULTILINE)
        directory = "/var/lib/ticketd-backup"
        self.debian.run("install", "-d", "-o", "ticketd", directory)
        self.debian.run("env", f"STATE_DIRECTORY={directory}", "sh", "-c", command, user="ticketd")
        self.assertRegex(self.debian.run("ls", directory), r"\Ahour-\d\d\n\Z")

    def purge(self) -> None:
        """A purge stops the service and keeps the data."""
        enabled = [self.debian.root / "etc/systemd/system" / link for link in
                   ("multi-user.target.wants/ticketd.service",
                    "timers.target.wants/ticketd-backup.timer")]
        for link in enabled:
            link.parent.mkdir(parents=True, exist_ok=True)
            link.symlink_to(f"/lib/systemd/system/{link.name}")
        self.debian.run("dpkg", "--purge", "ticketd")
        self.assertIn("stop ticketd-backup.timer ticketd.service\n", self.debian.systemctl())
        for gone in ("etc/ticketd", "usr/bin/ticketd", "etc/needrestart/conf.d/ticketd.conf"):
            self.assertFalse((self.debian.root / gone).exists(), gone)
        self.assertEqual([], [link for link in enabled if link.is_symlink()])
        for store in ("one", "two", "three"):
            self.assertTrue(any((self.debian.root / "var/lib/ticketd" / store).iterdir()))


if __name__ == "__main__":
    unittest.main()
