#!/usr/bin/python3
# ctest: sanitizers
"""`cmake --install` puts working files where Linux expects them."""

import gzip
import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path[:0] = [str(ROOT / "tests/lint"), str(ROOT / "tests/process")]

# pylint: disable=import-error,wrong-import-position
import links
from support.packages import require

BUILD = Path(os.environ.get("TICKETD", ROOT / "build/release/ticketd")).resolve().parent

COMMON = {"bin/ticketd", "share/man/man1/ticketd.1.gz", "share/man/man5/ticketd.conf.5.gz",
          "share/bash-completion/completions/ticketd",
          "share/fish/vendor_completions.d/ticketd.fish", "lib/sysusers.d/ticketd.conf",
          "lib/systemd/system/ticketd.service", "share/doc/ticketd/examples/ticketd.conf",
          "share/doc/ticketd/examples/grafana-dashboard.json", "share/ticketd/alerts.yml",
          "lib/systemd/system/ticketd-backup.service", "lib/systemd/system/ticketd-backup.timer",
          "share/doc/ticketd/README.md", "share/doc/ticketd/LICENSE", "share/doc/ticketd/go.work",
          "share/doc/ticketd/CHANGELOG.md", "share/doc/ticketd/CONTRIBUTING.md",
          "share/doc/ticketd/SECURITY.md",
          *(f"share/doc/ticketd/{path.relative_to(ROOT)}"
            for folder in ("docs", "examples", "clients", "contrib")
            for path in (ROOT / folder).rglob("*")
            if path.is_file()
            and {"__pycache__", "target"}.isdisjoint(path.relative_to(ROOT).parts))}


class Install(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(tempfile.mkdtemp(prefix="ticketd-test-"))
        self.addCleanup(shutil.rmtree, self.directory)

    def install(self, prefix: Path, destination: str = "") -> None:
        """Runs `cmake --install`."""
        subprocess.run(["cmake", "--install", BUILD, "--prefix", prefix], check=True,
                       stdout=subprocess.DEVNULL, env={**os.environ, "DESTDIR": destination})

    def installed(self) -> set[str]:
        """Returns all files below the directory."""
        return {str(path.relative_to(self.directory)) for path in self.directory.rglob("*")
                if path.is_file()}

    def test_a_system_wide_installation_puts_the_configuration_in_the_etc_directory(self) -> None:
        self.install(Path("/usr"), str(self.directory))
        self.assertEqual(
            {f"usr/{path}" for path in COMMON} |
            {"usr/share/zsh/vendor-completions/_ticketd", "etc/ticketd/ticketd.conf",
             "etc/needrestart/conf.d/ticketd.conf"}, self.installed())
        unit = (self.directory / "usr/lib/systemd/system/ticketd.service").read_text("utf-8")
        self.assertIn("ExecStart=/usr/bin/ticketd --config /etc/ticketd/ticketd.conf\n", unit)

    def test_an_installation_with_a_custom_prefix_puts_all_files_under_it(self) -> None:
        self.install(self.directory)
        self.assertEqual(
            COMMON | {"share/zsh/site-functions/_ticketd", "etc/ticketd/ticketd.conf",
                      "etc/needrestart/conf.d/ticketd.conf"}, self.installed())
        page = gzip.decompress((self.directory / "share/man/man1/ticketd.1.gz").read_bytes())
        self.assertIn(b".TH TICKETD 1", page)
        dashboard = self.directory / "share/doc/ticketd/examples/grafana-dashboard.json"
        self.assertEqual("ticketd", json.loads(dashboard.read_text("utf-8"))["title"])
        configuration = self.directory / "etc/ticketd/ticketd.conf"
        shown = subprocess.run(
            [self.directory / "bin/ticketd", "config", "--config", configuration],
            check=True, capture_output=True, text=True).stdout
        self.assertRegex(shown, rf"(?m)^path = /var/lib/ticketd +# {configuration}")

    def test_the_links_of_the_installed_manual_work(self) -> None:
        self.install(self.directory)
        manual = self.directory / "share/doc/ticketd"
        self.assertEqual([], links.violations(manual))

    def test_an_installation_keeps_an_edited_configuration(self) -> None:
        self.install(self.directory)
        configuration = self.directory / "etc/ticketd/ticketd.conf"
        configuration.write_text("path = /data\n", "utf-8")
        self.install(self.directory)
        self.assertEqual("path = /data\n", configuration.read_text("utf-8"))

    def test_systemd_accepts_the_units(self) -> None:
        require("systemd-analyze", "systemd")
        self.install(self.directory)
        unit = self.directory / "lib/systemd/system/ticketd.service"

        def complaints() -> str:
            done = subprocess.run(["systemd-analyze", "verify", "--man=no", *unit.parent.iterdir()],
                                  check=False, capture_output=True, text=True)
            return "".join(line for line in done.stderr.splitlines(True) if "ticketd" in line)

        self.assertEqual("", complaints())
        with unit.open("a", encoding="utf-8") as file:
            file.write("[Service]\nRestartSecs=5\n")
        self.assertIn("RestartSecs", complaints())


if __name__ == "__main__":
    unittest.main()
