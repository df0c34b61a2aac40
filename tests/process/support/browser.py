"""Controls a headless Chromium over the DevTools protocol."""

import base64
import contextlib
import itertools
import json
import os
import select
import shutil
import subprocess
import time

from support.node import spawn
from support.pace import SLOWDOWN, wait_until

PROGRAM = shutil.which("chromium")

# Events that a page must not cause: console output, errors and dialogs.
COMPLAINTS = ("Runtime.consoleAPICalled", "Runtime.exceptionThrown", "Log.entryAdded",
              "Page.javascriptDialogOpening")


class CommandFailed(AssertionError):
    """The browser refused a command, for example because the page was being replaced."""


class Browser:
    """A browser with one page. It is closed when the test ends."""

    def __init__(self, test, directory):
        commands, self._commands = os.pipe()
        self._answers, answers = os.pipe()
        for descriptor in (self._commands, self._answers):
            test.addCleanup(os.close, descriptor)
        self._process = spawn(
            ["--headless", "--no-sandbox", "--disable-gpu", "--disable-dev-shm-usage",
             "--disable-background-networking", "--remote-debugging-pipe",
             # Resolves all test sites to this machine.
             "--host-resolver-rules=MAP *.example 127.0.0.1",
             f"--user-data-dir={directory}", "about:blank"],
            # The browser reads commands from descriptor 3 and answers on 4.
            under=("bash", "-c", f'exec "$@" 3<&{commands} 4>&{answers}', "bash"), program=PROGRAM,
            # Use the test's directory, because a killed browser leaves temporary files behind.
            env={"TMPDIR": str(directory.parent)},
            pass_fds=(commands, answers), stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
        test.addCleanup(self._process.wait)
        test.addCleanup(self._process.kill)
        os.close(commands)
        os.close(answers)
        self._received = b""
        self._ids = itertools.count(1)
        self._session = {}
        self._events = []
        window = self.call("Target.createTarget", url="about:blank")["targetId"]
        session = self.call("Target.attachToTarget", targetId=window, flatten=True)
        self._session = {"sessionId": session["sessionId"]}
        for domain in ("Page", "Runtime", "Log"):
            self.call(f"{domain}.enable")

    def call(self, method, **parameters):
        """Sends a command and returns its result."""
        number = next(self._ids)
        message = {"id": number, "method": method, "params": parameters, **self._session}
        os.write(self._commands, json.dumps(message).encode() + b"\0")
        deadline = time.monotonic() + 30 * SLOWDOWN
        while (answer := self._receive(deadline)).get("id") != number:
            self._events.append(answer)
        if "result" not in answer:
            raise CommandFailed(method, answer)
        return answer["result"]

    def _receive(self, deadline):
        while b"\0" not in self._received:
            readable, _, _ = select.select([self._answers], [], [], deadline - time.monotonic())
            assert readable, "the browser does not respond"
            received = os.read(self._answers, 1 << 20)
            assert received, "the browser has ended"
            self._received += received
        message, _, self._received = self._received.partition(b"\0")
        return json.loads(message)

    def open(self, url):
        """Opens a page and waits until it is loaded."""
        self.arrive("document.isLeft = true")
        self.call("Page.navigate", url=url)
        self.arrive("!document.isLeft")

    def cancel_login(self, url):
        """Goes to a page that demands a login, and cancels the browser's dialog."""
        self.call("Fetch.enable", handleAuthRequests=True)
        seen = len(self._events)
        self.run(f"location = {json.dumps(url)}")
        deadline = time.monotonic() + 30 * SLOWDOWN
        for index in itertools.count(seen):
            if index == len(self._events):
                self._events.append(self._receive(deadline))
            event = self._events[index]
            if event["method"] == "Fetch.requestPaused":
                self.call("Fetch.continueRequest", requestId=event["params"]["requestId"])
            elif event["method"] == "Fetch.authRequired":
                self.call("Fetch.continueWithAuth", requestId=event["params"]["requestId"],
                          authChallengeResponse={"response": "CancelAuth"})
                break
        self.call("Fetch.disable")

    def arrive(self, condition):
        """Waits for a loaded page on which the expression is true. Use this after anything that
        leaves a page, because a navigation aborts the scripts that run meanwhile."""
        def has_arrived():
            with contextlib.suppress(CommandFailed):
                return self.run(f"document.readyState == 'complete' && ({condition})")
            return False
        wait_until(has_arrived, f"a page with {condition}")

    def run(self, script):
        """Evaluates an expression on the page. Waits for it if it is a promise."""
        result = self.call("Runtime.evaluate", expression=script, returnByValue=True,
                           awaitPromise=True)
        assert "exceptionDetails" not in result, result
        return result["result"].get("value")

    def text(self, element):
        """Returns the visible text of the element with this id."""
        return self.run(f"document.getElementById({json.dumps(element)}).innerText")

    def complaints(self):
        self.run("0")  # the reply arrives after all earlier events
        return [event for event in self._events if event["method"] in COMPLAINTS]

    def resize(self, width, height=900):
        self.call("Emulation.setDeviceMetricsOverride", width=width, height=height,
                  deviceScaleFactor=1, mobile=width < 600)

    def prefer(self, scheme):
        """Sets the color scheme to "light" or "dark"."""
        self.call("Emulation.setEmulatedMedia",
                  features=[{"name": "prefers-color-scheme", "value": scheme}])

    def pdf(self):
        """Prints the page on A4, without backgrounds."""
        printed = self.call("Page.printToPDF", paperWidth=8.27, paperHeight=11.69)
        return base64.b64decode(printed["data"])

    def screenshot(self, path):
        """Writes the whole page to a PNG file."""
        image = self.call("Page.captureScreenshot", captureBeyondViewport=True)
        with open(path, "wb") as file:
            file.write(base64.b64decode(image["data"]))
