"""Minimal Debian systems on a private network, into which tests type the commands of a page.

`ssh` and `scp` are scripts that enter these systems. There is no systemd: `systemctl` is a script
that runs the command of the unit as its user. The libraries that apt would install are already
there."""

import contextlib
import os
import shutil
import subprocess
import sys
from pathlib import Path

from deb_test import ROOT, make
from root_test import BareDebian

sys.path.insert(0, str(ROOT / "tests/process"))

from support import isolation  # pylint: disable=import-error,wrong-import-position

SYSTEMCTL = r"""#!/bin/sh -e
units=/lib/systemd/system
setting() { sed -n "s/^$1=//p" "$unit"; }
cd /
case "$*" in
"enable ticketd")
    exec test -f $units/ticketd.service ;;
"enable --now ticketd" | "start ticketd")
    unit=$units/ticketd.service
    exec runuser -u "$(setting User)" -- $(setting ExecStart) --daemonize --pid-file /tmp/pid ;;
"disable --now ticketd")
    process=$(cat /tmp/pid)
    kill "$process"
    while [ -e "/proc/$process/cwd" ]; do sleep 0.1; done
    exit ;;
"enable --now ticketd-backup.timer")
    exec cp $units/ticketd-backup.timer /tmp/enabled-timer ;;
"start ticketd-backup")
    unit=$units/ticketd-backup.service
    export STATE_DIRECTORY="/var/lib/$(setting StateDirectory)"
    install -d -o "$(setting User)" "$STATE_DIRECTORY"
    exec runuser -u "$(setting User)" -- sh -c "$(setting ExecStart | sed s/%%/%/)" ;;
esac
exit 1
"""
# A file next to these scripts, named after the machine, contains the pid of its first process.
SSH = r"""#!/bin/bash -e
process=$(cat "${0%/*}/${1#root@}")
umask 022
exec nsenter -t "$process" --mount --net --uts --root --wd \
    env -i HOME=/root PATH=/usr/sbin:/usr/bin:/sbin:/bin sh -c "cd; ${*:2}" </dev/null
"""
SCP = r"""#!/bin/bash -e
target=${!#} name=${target%%:*} path=${target#*:}
umask 022
cp "${@:1:$#-1}" "/proc/$(cat "${0%/*}/${name#root@}")/root${path:-/root}"
"""
# Arguments: the root directory, the name, a number, and a process in the bridge's network
# namespace. The machine has its own /dev, so that a test can listen at /dev/log.
MACHINE = r"""set -e
hostname "$2"
ip link add eth0 type veth peer name "machine$3" netns "$4"
nsenter -t "$4" --net ip link set "machine$3" master bridge up
ip address add "10.77.0.$3/24" dev eth0
ip link set eth0 up
ip link set lo up
mount -t proc proc "$1/proc"
for device in null urandom; do
    touch "$1/dev/$device"
    mount --bind "/dev/$device" "$1/dev/$device"
done
exec chroot "$1" sh -c 'echo started; exec sleep infinity'
"""


def write_program(path: Path, text: str) -> None:
    path.parent.mkdir(parents=True, exist_ok=True)
    path.write_text(text, "ascii")
    path.chmod(0o755)


class Network:
    """Moves this process to a private network, in which machines with these names can run."""

    def __init__(self, directory: Path, names: list[str]) -> None:
        self.directory = directory
        self._numbers = {name: number for number, name in enumerate(names, 1)}
        self._bin = directory / "bin"
        write_program(self._bin / "ssh", SSH)
        write_program(self._bin / "scp", SCP)
        self.package = make(directory)
        self._debian = BareDebian(directory, self.package).root
        write_program(self._debian / "usr/bin/systemctl", SYSTEMCTL)
        failure = isolation.enter_namespaces(network=True, mounts=True)
        assert failure is None, failure
        subprocess.run(["ip", "link", "add", "bridge", "type", "bridge"], check=True)
        subprocess.run(["ip", "address", "add", "10.77.0.254/24", "dev", "bridge"], check=True)
        subprocess.run(["ip", "link", "set", "bridge", "up"], check=True)
        hosts = self._debian / "etc/hosts"
        hosts.write_text("127.0.0.1 localhost\n" + "".join(
            f"10.77.0.{number} {name}\n" for name, number in self._numbers.items()), "ascii")
        isolation.mount_file(hosts, "/etc/hosts")
        isolation.adopt_daemons()

    @contextlib.contextmanager
    def machines(self, names: list[str]):
        """Runs a new system for each name, whose root is that name in `directory`."""
        with contextlib.ExitStack() as cleanup:
            for name in names:
                root = self.directory / name
                subprocess.run(["cp", "-a", self._debian, root], check=True)
                cleanup.callback(shutil.rmtree, root)
                machine = cleanup.enter_context(subprocess.Popen(
                    ["unshare", "--mount", "--net", "--uts", "sh", "-c", MACHINE, "sh", root, name,
                     str(self._numbers[name]), str(os.getpid())], stdout=subprocess.PIPE))
                isolation.started.add(machine.pid)
                cleanup.callback(machine.kill)
                assert machine.stdout.readline() == b"started\n"
                (self._bin / name).write_text(str(machine.pid), "ascii")
            cleanup.callback(isolation.kill_daemons)
            yield

    def mount(self, name: str, path: str, *options: str, source: Path | None = None) -> None:
        """Makes a directory of a machine a mount point. The machines themselves lack `mount`."""
        process, target = (self._bin / name).read_text("ascii"), f"{self.directory}/{name}{path}"
        subprocess.run(["nsenter", "-t", process, "--mount", "mount", *options, source or target,
                        target], check=True)

    def type(self, commands: str, *arguments: str) -> str:
        """Runs commands on the user's own computer, in `directory`. Returns their output."""
        done = subprocess.run(
            ["bash", "-e", "-c", commands, "bash", *arguments], cwd=self.directory, check=False,
            env={**os.environ, "PATH": f"{self._bin}:{os.environ['PATH']}"}, text=True,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        assert done.returncode == 0, f"{commands}\nended with {done.returncode}:\n{done.stdout}"
        return done.stdout

    def type_at(self, name: str, commands: str) -> str:
        """Runs commands on a machine, as root. Returns their output."""
        return self.type('ssh "root@$1" "set -e; $2"', name, commands)
