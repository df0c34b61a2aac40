#!/usr/bin/python3
"""What the Helm chart renders. scripts/kubernetes runs it on a real Kubernetes."""

import base64
import re
import shutil
import subprocess
import unittest

from support import markdown
from support.certificates import Certificate
from support.harness import ProcessTest, absent, main
from support.http_client import curl
from support.node import ROOT, ticketd

try:
    import yaml
except ImportError:
    yaml = None

CHART = "contrib/helm/ticketd"
MISSING = ("" if shutil.which("helm") else absent("helm")) or ("" if yaml else
                                                               absent("python3-yaml"))
EVERYTHING = ("replicas=5,tlsSecret=certificate,redis=true,zookeeper=true,storage.className=fast,"
              "backup.className=far,image.pullSecrets[0].name=registry,nodeSelector.disk=ssd,"
              "tolerations[0].key=database,podAnnotations.scrape=yes")


def helm(*arguments):
    return subprocess.run(["helm", *arguments], cwd=ROOT, capture_output=True, text=True,
                          check=False)


@unittest.skipIf(MISSING, MISSING)
class Chart(ProcessTest):
    def render(self, *options):
        """Returns the objects by their kinds and names, such as "Job/tickets-found"."""
        done = helm("template", "tickets", CHART, *options)
        self.assertEqual(0, done.returncode, done.stderr)
        return {f"{each['kind']}/{each['metadata']['name']}": each
                for each in yaml.safe_load_all(done.stdout) if each}

    def test_the_chart_passes_lint_with_any_values(self):
        for values in ("replicas=3", EVERYTHING, "maintenance=true", "backup.schedule="):
            done = helm("lint", "--strict", CHART, "--set", values)
            self.assertEqual(0, done.returncode, done.stdout)
        self.assertIn("must be 3, 5 or 7", helm("template", CHART, "--set", "replicas=4").stderr)

    def test_the_plain_manifest_is_what_the_chart_renders(self):
        text = (ROOT / "contrib/kubernetes.yaml").read_text("utf-8")
        rendered = helm(*re.search("#   helm (.*)", text)[1].split()).stdout
        self.assertEqual(list(yaml.safe_load_all(rendered)), list(yaml.safe_load_all(text)))

    def test_only_an_installation_starts_a_new_cluster(self):
        self.assertIn("Job/tickets-found", self.render())
        for options in (["--is-upgrade"], ["--set", "newCluster=false"]):
            objects = self.render(*options)
            self.assertNotIn("Job/tickets-found", objects)
            node, = objects["StatefulSet/tickets"]["spec"]["template"]["spec"]["containers"]
            self.assertIn({"name": "TICKETD_FOUND", "value": "no"}, node["env"])

    def test_ticketd_accepts_the_options_the_key_and_the_tokens(self):
        cluster = self.new_cluster()
        values = cluster.directory / "values.yaml"
        values.write_text("options: {idempotency_keys: 3000000, hold-format: true, debug: no}\n"
                          "users: {former: null}\n",
                          "ascii")
        objects = self.render("--set", EVERYTHING, "--values", values)
        files = {name: base64.b64decode(content)
                 for name, content in objects["Secret/tickets"]["data"].items()}
        certificate = Certificate(cluster.directory, "node")
        files |= {"tls.crt": certificate.file.read_bytes(), "tls.key": certificate.key.read_bytes()}
        for name, content in files.items():
            (cluster.directory / name).write_bytes(content)
            (cluster.directory / name).chmod(0o440)
        node, = objects["StatefulSet/tickets"]["spec"]["template"]["spec"]["containers"]
        variables = {each["name"]: each["value"].replace("$(POD)", "tickets-0")
                     .replace("/etc/ticketd", str(cluster.directory))
                     for each in node["env"] if "value" in each}
        checked = ticketd("--check-config", env=variables)
        self.assert_exit(0, checked)
        for name in variables:
            self.assertRegex(checked.out, rf"(?m)^{name[len('TICKETD_'):].lower()} = .*{name}")
        url = cluster.add(1, "--access", cluster.directory / "access").start().url
        self.assertEqual([200, 403], [
            curl("-u", f"{user}:{files[f'token-{user}'].decode()}", url + "metrics").status
            for user in ("monitoring", "app")])

    def test_the_docs_name_every_value(self):
        values = yaml.safe_load((ROOT / CHART / "values.yaml").read_text("utf-8"))
        documented = {name.partition(".")[0]
                      for names, _ in markdown.rows("docs/kubernetes.md", "## Values")
                      for name in markdown.names(names)}
        self.assertEqual(set(values), documented)


if __name__ == "__main__":
    main()
