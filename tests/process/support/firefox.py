"""Controls a headless Firefox, through Puppeteer in drivers/firefox_driver.mjs."""

import base64
import json
import subprocess
import unittest
from pathlib import Path
from typing import Any

from support.isolation import free_port
from support.node import Log, spawn
from support.packages import BUILD, absent, require

DRIVER = Path(__file__).resolve().parents[1] / "drivers/firefox_driver.mjs"
# Remote control already turns off updates, telemetry and Safe Browsing. These do the rest.
PREFERENCES = {"network.dns.forceResolve": "127.0.0.1",
               "network.trr.mode": 5,
               "network.proxy.type": 0,
               "network.captive-portal-service.enabled": False,
               "network.connectivity-service.enabled": False,
               "dom.push.connection.enabled": False,
               "media.gmp-manager.updateEnabled": False,
               "browser.region.network.url": "",
               "services.settings.server": "data:,#remote-settings-dummy/v1"}


class Firefox:
    """A browser with one page and a new profile. It is closed when the test ends."""

    def __init__(self, test: unittest.TestCase, directory: Path) -> None:
        require("firefox-esr", "firefox-esr")
        require("node", "nodejs")
        if not (BUILD / "npm/node_modules/puppeteer-core").exists():
            raise unittest.SkipTest(absent("puppeteer-core"))
        directory.mkdir()
        (directory / "user.js").write_text("".join(
            f'user_pref("{name}", {json.dumps(value)});\n' for name, value in PREFERENCES.items()),
            "ascii")
        port = free_port()
        browser = spawn(["--headless", "--profile", directory, "--remote-debugging-port", port],
                        program="firefox-esr", stdout=subprocess.DEVNULL,
                        env={"HOME": str(directory), "TMPDIR": str(directory),
                             "MOZ_REMOTE_SETTINGS_DEVTOOLS": "1",  # allows the dummy server
                             "MOZ_CRASHREPORTER_DISABLE": "1"})
        test.addCleanup(browser.wait)
        test.addCleanup(browser.kill)
        log = Log()
        log.follow(browser.stderr)
        assert log.wait(lambda: log.find("WebDriver BiDi listening"), 120), log.lines
        self._driver = test.enterContext(spawn([DRIVER, f"ws://127.0.0.1:{port}/session"],
                                               program="node", stdin=subprocess.PIPE, stderr=None))
        test.addCleanup(self._driver.kill)

    def _call(self, *command: object) -> Any:
        self._driver.stdin.write(json.dumps(command).encode() + b"\n")
        self._driver.stdin.flush()
        line = self._driver.stdout.readline()
        assert line, f"the driver has failed at {command}"
        return json.loads(line)

    def open(self, url: str, name: str = "", password: str = "") -> int:
        """Opens a page, and returns its HTTP status. If the browser asks for a name and a password,
        enters these once, and otherwise cancels."""
        return self._call("open", url, {"username": name, "password": password} if name else None)

    def run(self, script: str) -> Any:
        """Evaluates an expression on the page."""
        return self._call("run", script)

    def text(self, selector: str = "body") -> str:
        return self.run(f"document.querySelector({json.dumps(selector)}).innerText")

    def pdf(self) -> bytes:
        """Prints the page on A4, without backgrounds."""
        return base64.b64decode(self._call("print"))
