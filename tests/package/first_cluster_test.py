#!/usr/bin/python3
# ctest: long
"""Types the commands of docs/operating/cluster.md on three minimal Debian systems, and then the
runbooks for a restore and a new machine. The real cron runs the nightly job of
docs/locks/command.md."""

import base64
import re
import shutil
import socket
import ssl
import tempfile
import unittest
import urllib.request
from pathlib import Path

from deb_test import BUILD, ROOT
from machines import Network, write_program
from root_test import packages, require_mmdebstrap

WITH_TLS = [f"tickets-{number}.example" for number in (1, 2, 3)]
END = "--- end of a block at "
CRON_FILES = ("usr/sbin/cron", "etc/pam.d/cron")


def blocks(page: str, language: str = "sh") -> list[str]:
    return re.findall(rf"^```{language}\n(.*?)^```$", page, re.MULTILINE | re.DOTALL)


def section(page: str, heading: str) -> str:
    return (ROOT / page).read_text("utf-8").split(f"\n## {heading}\n")[1].split("\n## ")[0]


class FirstCluster(unittest.TestCase):
    network: Network

    @classmethod
    def setUpClass(cls) -> None:
        require_mmdebstrap()
        packages.require("ip", "iproute2")
        packages.require(f"/{CRON_FILES[0]}", "cron")
        # The nodes refuse to keep their data in memory, where /tmp may be.
        directory = Path(tempfile.mkdtemp(prefix="ticketd-test-", dir="/var/tmp"))
        cls.addClassCleanup(shutil.rmtree, directory)
        cls.network = Network(directory, WITH_TLS)

    def test_the_documented_commands_start_a_healthy_cluster(self) -> None:
        text = (ROOT / "docs/operating/cluster.md").read_text("utf-8")
        page = [(block, re.findall(r"  # prints (.*)$", block, re.MULTILINE))
                for block in blocks(text)]
        self.enterContext(self.network.machines(WITH_TLS))
        script = "".join(f'{commands}echo "{END}$EPOCHREALTIME"\n' for commands, _ in page)
        _, *parts = self.network.type(f'echo "{END}$EPOCHREALTIME"\n{script}').split(END)
        times = [float(part.split("\n", 1)[0]) for part in parts]
        ticket = next(number for number, (_, expected) in enumerate(page, 1) if expected)
        print(f"from the first command to the first ticket: {times[ticket] - times[0]:.1f} s")
        for (commands, expected), printed in zip(page, parts):
            for line in expected:
                self.assertIn(line, printed.splitlines(), f"{commands}\nprinted\n{printed}")
        url, user = re.search(r"<(https://\S+)>.*log in as `(\w+)`", text, re.DOTALL).groups()
        for path in ("/status", "/register"):
            self.assertRegex(self.open_page(url.replace("/status", path), user),
                             r"(?s)<html.*invoices")
        self.assert_is_protected(WITH_TLS[0])
        self.run_the_nightly_job()
        self.follow_checklist(text)
        self.rehearse_a_recovery()
        self.follow_runbook()
        self.replace_a_machine(WITH_TLS[2])

    def follow_checklist(self, text: str) -> None:
        """Issues an invoice that the backup lacks. Then runs the nightly check, and rehearses a
        restore while the cluster is running."""
        check, = re.findall(r"^ +ticketd series check .*\n.*\n", text, re.MULTILINE)
        rehearsal, = blocks(section("docs/operating/backups.md", "Rehearse a restore"))
        printed = self.network.type(f"""PATH={BUILD}:$PATH
            cd tickets
            cp ../{WITH_TLS[0]}/var/lib/ticketd-backup/hour-* backup
            number=$(ssh root@{WITH_TLS[0]} ticketd series take invoices a --date 2026-03-31)
            printf 'reference,number\\na,%s\\n' "$number" > invoices.csv
            {check}{rehearsal}""")
        for line in ("differences: 0", "last number: INV-2026-00001"):
            self.assertIn(line, printed.splitlines(), printed)
        export, = re.findall("`(ticketd export .*?)`",
                             section("docs/operating/backups.md", "Rehearse a restore"))
        self.assertIn("trial-ids\t1000009", self.network.type(f"""PATH={BUILD}:$PATH
            mkdir without-series && cd without-series && cp ../tickets/backup .
            {re.sub("ticketd series resume .*", export, rehearsal)}"""))

    def rehearse_a_recovery(self) -> None:
        text = section("docs/operating/backups.md", "Rehearse a restore")
        recover, = re.findall("`(ticketd recover .*?)`", text)
        rehearsal = re.sub("ticketd restore .*", recover, blocks(text)[0])
        printed = self.network.type(f"""PATH={BUILD}:$PATH
            mkdir rehearsal && cd rehearsal
            ssh root@{WITH_TLS[2]} systemctl disable --now ticketd
            cp -r ../{WITH_TLS[2]}/var/lib/ticketd copy
            ssh root@{WITH_TLS[2]} systemctl enable --now ticketd
            cp ../tickets/invoices.csv .
            {rehearsal}""")
        self.assertIn("last number: INV-2026-00001", printed.splitlines(), printed)

    def follow_runbook(self) -> None:
        """Restores the backup that lacks the first invoice on the same machines. On two of
        them, the data directory is a mount point."""
        empty, restore, start = blocks(section("docs/operating/backups.md", "Restore the cluster"))
        for name in WITH_TLS[:2]:
            self.network.mount(name, "/var/lib/ticketd", "--bind")
            self.network.type_at(name, "mkdir -m 700 /var/lib/ticketd/lost+found")
        for name in WITH_TLS:
            self.network.type_at(name, f"""{empty}rm /tmp/enabled-timer
                test -f /var/lib/ticketd/old-*/data.mdb""")
        restore = f"{restore.strip()} --yes --config /etc/ticketd/ticketd.conf"
        self.network.type_at(WITH_TLS[0], f"""mkdir -p /var/backups
            cp /var/lib/ticketd-backup/hour-* /var/backups/tickets
            {restore}""")
        for name in WITH_TLS:
            self.network.type_at(name, f"{start}test -f /tmp/enabled-timer")
        printed = self.network.type_at(WITH_TLS[0], """
            printf 'reference,number\\na,INV-2026-00001\\n' > invoices.csv
            export TICKETD_CONFIG=/etc/ticketd/ticketd.conf TICKETD_REQUEST_TIMEOUT=30s
            ticketd series resume invoices invoices.csv --yes  # the backup lacks the period
            ticketd series resume --all --yes  # the series `trial` has no list
            until ticketd status --check | grep 'healthy: 3 of 3'; do sleep 0.2; done
            ticketd series take invoices b --date 2026-03-31""")
        self.assertEqual("INV-2026-00002", printed.splitlines()[-1], printed)
        self.assertRegex(self.network.type_at(WITH_TLS[0], "ticketd next trial-ids"), r"^\d{16}$")

    def replace_a_machine(self, name: str) -> None:
        """Gives the machine a new disk, and then copies its files. Both times, root owns them."""
        new_disk, = blocks(section("docs/operating/running.md", "Replace a disk"))
        prepare, = blocks(section("docs/operating/running.md", "Replace a machine"))
        healthy = "until ticketd status --check | grep 'healthy: 3 of 3'; do sleep 0.2; done"
        self.network.type_at(name, "systemctl disable --now ticketd")
        disk = self.network.directory / "new-disk"
        disk.mkdir(0o755)
        self.network.mount(name, "/var/lib/ticketd", "--bind", source=disk)
        self.network.type_at(name, new_disk + healthy)
        self.network.type_at(name, f"""systemctl disable --now ticketd
            rm /tmp/enabled-timer
            chown -R root: /etc/ticketd /var/lib/ticketd
            {prepare}systemctl start ticketd
            {healthy}
            test -f /tmp/enabled-timer
            systemctl start ticketd-backup""")

    def open_page(self, url: str, user: str) -> str:
        """Logs in like a browser, and checks certificates as strictly as Python 3.13 does."""
        files = self.network.directory / "tickets"
        tls = ssl.create_default_context(cafile=files / "ca.pem")
        tls.verify_flags |= ssl.VERIFY_X509_STRICT
        token = (files / f"{user}.token").read_text("ascii").splitlines()[0]
        login = base64.b64encode(f"{user}:{token}".encode()).decode()
        request = urllib.request.Request(
            url, headers={"Accept": "text/html", "Authorization": f"Basic {login}"})
        with urllib.request.urlopen(request, timeout=20, context=tls) as response:
            return response.read().decode()

    def run_the_nightly_job(self) -> None:
        table, = blocks(section("docs/locks/command.md", "A nightly job on three machines"),
                        "crontab")
        # On the first machine, the job is missing.
        for name in WITH_TLS[1:]:
            write_program(self.network.directory / name / "usr/local/bin/send-invoices",
                          "#!/bin/sh\necho sent\n")
        failed, ran, gave_up = (self.run_cron(name, table) for name in WITH_TLS)
        self.assertRegex("\n".join(failed), "ticketd: .*send-invoices")
        self.assertEqual((["sent"], []), (ran, gave_up))

    def assert_is_protected(self, name: str) -> None:
        """Only the application takes ids and locks. An upgrade reports an open node."""
        printed = self.network.type(f"""cd tickets
            for target in seq/orders 'lock/job?owner=me'; do
                post="curl -s --cacert ca.pem -o /dev/null -w %{{http_code}}, -X POST"
                $post "https://{name}:8000/$target"
                $post "https://{name}:8000/$target" --oauth2-bearer "$(head -n 1 shop.token)"
            done""")
        self.assertEqual("401,200,401,200,", printed.strip())
        upgrade = "dpkg -i /tmp/ticketd_*.deb 2>&1"
        self.assertNotIn("would not start", self.network.type_at(name, upgrade))
        printed = self.network.type_at(name, f"""file=/etc/ticketd/ticketd.conf
            sed -i.closed /^access/d $file
            {upgrade}
            mv $file.closed $file""")
        self.assertRegex(printed, "(?s)needs an access file.*would not start")

    def run_cron(self, name: str, table: str) -> list[str]:
        """Lets cron run the table's job now. Returns the lines that the job has logged."""
        root = self.network.directory / name
        for file in CRON_FILES:
            shutil.copy(Path("/", file), root / file)
        for folder in ("etc/cron.d", "var/spool/cron/crontabs"):
            (root / folder).mkdir(parents=True, exist_ok=True)
        table, jobs = re.subn(r"^([\d*]+ ){5}", "@reboot ", table, flags=re.MULTILINE)
        self.assertEqual(1, jobs)
        (root / "etc/cron.d/invoices").write_text(table, "ascii")
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as syslog:
            syslog.bind(str(root / "dev/log"))
            syslog.settimeout(30)
            self.network.type_at(name, "cron")
            log = ""
            while "session closed" not in log:
                log += syslog.recv(4096).decode() + "\n"
        print(log)
        return re.findall(r" invoices: (.*)", log)


if __name__ == "__main__":
    unittest.main()
