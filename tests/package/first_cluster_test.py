#!/usr/bin/python3
"""Runs the commands of docs/first-cluster.md on three minimal Debian systems with a network.

`ssh` and `scp` are scripts that enter these systems. There is no systemd: `systemctl` is a script
that runs the command of the unit as its user. The libraries that apt would install are already
there."""

import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

from deb_test import ROOT, make
from root_test import FAST, BareDebian, refusal

sys.path.insert(0, str(ROOT / "tests/process"))

import isolation  # pylint: disable=import-error,wrong-import-position

SYSTEMCTL = r"""#!/bin/sh -e
[ "$*" = "enable --now ticketd" ]
unit=/lib/systemd/system/ticketd.service
exec runuser -u "$(sed -n 's/^User=//p' $unit)" -- $(sed -n 's/^ExecStart=//p' $unit) --daemonize
"""
# A file next to these scripts, named after the machine, contains the pid of its first process.
SSH = r"""#!/bin/bash -e
process=$(cat "${0%/*}/${1#root@}")
umask 022
exec nsenter -t "$process" --mount --net --uts --root --wd \
    env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -c "cd; ${*:2}" </dev/null
"""
SCP = r"""#!/bin/bash -e
target=${!#} name=${target%%:*}
umask 022
cp "${@:1:$#-1}" "/proc/$(cat "${0%/*}/${name#root@}")/root${target#*:}"
"""
# Arguments: the root directory, the name, a number, and a process in the bridge's network
# namespace.
MACHINE = r"""set -e
hostname "$2"
ip link add eth0 type veth peer name "machine$3" netns "$4"
nsenter -t "$4" --net ip link set "machine$3" master bridge up
ip address add "10.77.0.$3/24" dev eth0
ip link set eth0 up
ip link set lo up
mount -t proc proc "$1/proc"
mount --rbind /dev "$1/dev"
echo started
exec chroot "$1" sleep infinity
"""
END = "--- end of a block at "


def blocks(page: str) -> list[tuple[str, list[str]]]:
    """Returns each shell block of the page, with the output that its `# prints` comments show."""
    return [(block, re.findall(r"  # prints (.*)$", block, re.MULTILINE))
            for block in re.findall(r"^```sh\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)]


class FirstCluster(unittest.TestCase):
    def setUp(self) -> None:
        reason = refusal() or ("" if shutil.which("ip") else "iproute2 is not installed")
        if reason:
            if os.environ.get("TICKETD_TEST_PACKAGES") == "1":
                self.fail(reason)
            self.skipTest(reason)
        self.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-", dir=FAST))
        self.addCleanup(shutil.rmtree, self.directory)
        self.bin = self.directory / "bin"
        self.bin.mkdir()
        self.write_program(self.bin / "ssh", SSH)
        self.write_program(self.bin / "scp", SCP)

    def write_program(self, path: Path, text: str) -> None:
        path.write_text(text, "ascii")
        path.chmod(0o755)

    def start_machines(self, names: list[str]) -> None:
        """Starts one Debian system per name, on a network that this process shares."""
        debian = BareDebian(self.directory, make(self.directory)).root
        self.assertIsNone(isolation.enter_namespaces(network=True, mounts=True))
        subprocess.run(["ip", "link", "add", "bridge", "type", "bridge"], check=True)
        subprocess.run(["ip", "address", "add", "10.77.0.254/24", "dev", "bridge"], check=True)
        subprocess.run(["ip", "link", "set", "bridge", "up"], check=True)
        hosts = debian / "etc/hosts"
        hosts.write_text("127.0.0.1 localhost\n" + "".join(
            f"10.77.0.{number} {name}\n" for number, name in enumerate(names, 1)), "ascii")
        isolation.mount_file(hosts, "/etc/hosts")
        self.write_program(debian / "usr/bin/systemctl", SYSTEMCTL)
        isolation.adopt_daemons()
        for number, name in enumerate(names, 1):
            root = self.directory / name
            subprocess.run(["cp", "-a", debian, root], check=True)
            machine = subprocess.Popen(  # pylint: disable=consider-using-with
                ["unshare", "--mount", "--net", "--uts", "sh", "-c", MACHINE, "sh", root, name,
                 str(number), str(os.getpid())], stdout=subprocess.PIPE, text=True)
            isolation.started.add(machine.pid)
            self.addCleanup(machine.communicate)
            self.addCleanup(machine.kill)
            assert machine.stdout
            self.assertEqual("started\n", machine.stdout.readline())
            (self.bin / name).write_text(str(machine.pid), "ascii")
        self.addCleanup(isolation.kill_daemons)

    def test_the_documented_commands_start_a_healthy_cluster(self) -> None:
        page = blocks((ROOT / "docs/first-cluster.md").read_text("utf-8"))
        self.start_machines([f"tickets-{number}.example" for number in (1, 2, 3)])
        script = "".join(f'{commands}echo "{END}$EPOCHREALTIME"\n' for commands, _ in page)
        done = subprocess.run(
            ["bash", "-e", "-c", f'echo "{END}$EPOCHREALTIME"\n{script}'], cwd=self.directory,
            env={**os.environ, "PATH": f"{self.bin}:{os.environ['PATH']}"}, check=False, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(0, done.returncode, done.stdout)
        _, *parts = done.stdout.split(END)
        times = [float(part.split("\n", 1)[0]) for part in parts]
        ticket = next(number for number, (_, expected) in enumerate(page, 1) if expected)
        print(f"from the first command to the first ticket: {times[ticket] - times[0]:.1f} s")
        for (commands, expected), printed in zip(page, parts):
            for line in expected:
                self.assertIn(line, printed.splitlines(), f"{commands}\nprinted\n{printed}")


if __name__ == "__main__":
    unittest.main()
