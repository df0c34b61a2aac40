"""Runs a real Prometheus with a configuration from the manual."""

import json
import re
import shutil
import subprocess
import urllib.parse

from support.harness import absent
from support.isolation import free_port
from support.node import ROOT, spawn

ALERTS = ROOT / "contrib/prometheus/alerts.yml"
NO_PROMETHEUS = "" if shutil.which("prometheus") else absent("prometheus")


def documented_configuration(page, targets):
    """Returns the page's YAML. `targets` maps each of its targets to the address of a node."""
    text, = re.findall(r"(?ms)^```yaml\n(.*?)^```$", (ROOT / page).read_text("utf-8"))
    return re.sub(r"[\w.-]+:8000", lambda found: targets[found[0]], text)


class Prometheus:
    """A Prometheus server. Paths in its configuration are relative to `directory`."""

    def __init__(self, directory, configuration):
        self.port = free_port()
        config = directory / "prometheus.yml"
        config.write_text("global: {scrape_interval: 1s, evaluation_interval: 1s}\n"
                          + configuration, "utf-8")
        self.process = spawn(
            [f"--config.file={config}", f"--storage.tsdb.path={directory / 'prometheus'}",
             f"--web.listen-address=127.0.0.1:{self.port}", "--log.level=error"],
            program=shutil.which("prometheus"),
            stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)

    def get(self, path, **query):
        url = f"http://127.0.0.1:{self.port}/api/v1/{path}?{urllib.parse.urlencode(query)}"
        # While Prometheus is starting, it returns errors that are not JSON.
        answer = subprocess.run(["curl", "-sf", url], check=False, stdout=subprocess.PIPE)
        return json.loads(answer.stdout)["data"] if answer.stdout else {}

    def query(self, expression):
        """Returns the first value of the result, or None if it is empty."""
        found = self.get("query", query=expression).get("result")
        return float(found[0]["value"][1]) if found else None

    def alerts(self):
        return {alert["labels"]["alertname"]: alert["state"]
                for alert in self.get("alerts").get("alerts", [])}

    def close(self):
        self.process.terminate()
        self.process.wait()
