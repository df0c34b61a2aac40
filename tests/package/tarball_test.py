#!/usr/bin/python3
# ctest: long
"""The tarball needs only glibc from the system, and can be installed as a service."""

import os
import re
import select
import shutil
import signal
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
BUILD = Path(os.environ.get("TICKETD", ROOT / "build/release/ticketd")).resolve().parent
# Libraries that the system provides.
GLIBC = re.compile(r"(/\S*/(?:ld-linux\S*|lib(?:c|dl|m|pthread|rt)\.so\.\d))")


@unittest.skipIf(os.getuid() != 0, "only root can use chroot")
class Tarball(unittest.TestCase):
    path: str

    @classmethod
    def setUpClass(cls) -> None:
        made = subprocess.run(["cmake", "--build", BUILD, "--target", "tarball"], check=True,
                              capture_output=True, text=True).stdout
        (cls.path,) = re.findall(r"-- (\S+\.tar\.gz)", made)
        cls.addClassCleanup(os.unlink, cls.path)

    def setUp(self) -> None:
        self.root = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, self.root)

    def run_there(self, *command: str) -> str:
        """Runs a command in the new root. Mounts /proc, because the dynamic loader reads the
        program's path from there."""
        for directory in ("proc", "dev"):
            (self.root / directory).mkdir(exist_ok=True)
        script = ('mount -t proc proc "$0/proc" && mount --bind /dev "$0/dev" && '
                  'exec chroot "$0" "$@"')
        done = subprocess.run(["unshare", "--mount", "sh", "-c", script, self.root, *command],
                              check=False, text=True, timeout=30, capture_output=True)
        self.assertEqual((0, ""), (done.returncode, done.stderr))
        return done.stdout

    def stop(self, process: int) -> None:
        """Stops the node and waits for it, so that its directory can be deleted."""
        ended = os.pidfd_open(process)
        os.kill(process, signal.SIGTERM)
        select.select([ended], [], [], 30)
        os.close(ended)

    def test_a_node_runs_on_a_system_with_only_glibc(self) -> None:
        subprocess.run(["tar", "-xf", self.path, "-C", self.root], check=True)
        (unpacked,) = self.root.iterdir()
        listed = subprocess.run(["ldd", unpacked / "bin/ticketd"], check=True, text=True,
                                capture_output=True).stdout
        for library in set(GLIBC.findall(listed)):
            copy = self.root / library[1:]
            copy.parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(library, copy)

        program = f"/{unpacked.name}/bin/ticketd"
        self.assertTrue(self.run_there(program, "--version").startswith("ticketd "))
        node = ["--path", "/data", "--raft-port", "0", "--http-port", "0"]
        self.run_there(program, "start", "--id", "1", *node, "--daemonize", "--pid-file", "/pid")
        self.addCleanup(self.stop, int((self.root / "pid").read_text("utf-8")))
        self.assertEqual("1\n", self.run_there(program, "next", "--path", "/data"))

    def test_the_documented_commands_install_a_service_and_an_upgrade_keeps_its_options(self):
        page = (ROOT / "docs/operating/installing.md").read_text("utf-8")
        (block,) = re.findall(r"^    tar .*\n(?:    .*\n)*", page, re.MULTILINE)
        unpack, *others = (line.strip() for line in block.splitlines())
        shutil.copy(self.path, self.root)
        (self.root / "local").mkdir()
        script = "\n".join([
            "mount --bind local /usr/local",
            "systemd-sysusers() { grep -q '^u ticketd ' /usr/local/lib/sysusers.d/ticketd.conf; }",
            unpack, *others,
            "echo path = $PWD/data > /usr/local/etc/ticketd/ticketd.conf",
            unpack,
            "units=/usr/local/lib/systemd/system",
            "systemd-analyze verify --man=no $units/*",
            "$(sed -n 's/^ExecStart=//p' $units/ticketd.service) --check-config"])
        done = subprocess.run(["unshare", "--mount", "bash", "-ec", script], cwd=self.root,
                              check=False, capture_output=True, text=True)
        self.assertEqual(0, done.returncode, done.stderr)
        self.assertIn(f"path = {self.root}/data", done.stdout)


if __name__ == "__main__":
    unittest.main()
