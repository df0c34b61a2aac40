#!/usr/bin/python3
# ctest: sanitizers
"""What the Helm chart renders. scripts/kubernetes runs it on a real Kubernetes."""

import base64
import json
import os
import re
import runpy
import shlex
import shutil
import subprocess
import tempfile
import unittest

from support import markdown
from support.certificates import Certificate
from support.harness import ProcessTest, absent, main, wait_until
from support.http_client import curl
from support.kubernetes_api import serving, stored
from support.node import ROOT, ticketd
from support.prometheus import ALERTS, NO_PROMETHEUS, Prometheus, documented_configuration

try:
    import yaml
except ImportError:
    yaml = None

CHART = "contrib/helm/ticketd"
MISSING = ("" if shutil.which("helm") else absent("helm")) or ("" if yaml else
                                                               absent("python3-yaml"))
EVERYTHING = ("replicas=5,tlsSecret=certificate,redis=true,zookeeper=true,storage.className=fast,"
              "backup.className=far,image.pullSecrets[0].name=registry,nodeSelector.disk=ssd,"
              "tolerations[0].key=database,podAnnotations.scrape=yes,jobAnnotations.mesh=disabled,"
              "openShift=true")
# The ConfigMap that each namespace has.
NAMESPACE = {"kind": "ConfigMap", "metadata": {"name": "kube-root-ca.crt"}}
VOLUME = {"kind": "PersistentVolumeClaim", "metadata": {"name": "data-tickets-0"}}
NEW = "--set=newCluster=true"
KEEP = "--reset-then-reuse-values"


def helm(*arguments):
    with tempfile.TemporaryDirectory() as cache:
        return subprocess.run(["helm", *arguments], cwd=ROOT, capture_output=True, text=True,
                              check=False, env={**os.environ, "KUBECACHEDIR": cache})


def documented(words):
    """Returns the command of the manual with these words. Fails unless there is exactly one."""
    return runpy.run_path(str(ROOT / "tests/kubernetes/commands.py"))["documented"](words)


def chart_values():
    return set(yaml.safe_load((ROOT / CHART / "values.yaml").read_text("utf-8")))


def documented_values():
    """Returns the values in the page's table. Only the last release's page has one."""
    return {name.partition(".")[0]
            for names, _ in markdown.rows("docs/operating/kubernetes.md", "## Values")
            for name in markdown.names(names)}


@unittest.skipIf(MISSING, MISSING)
class ChartTest(ProcessTest):
    def render(self, *options):
        """Returns the objects by their kinds and names, such as "Job/tickets-found"."""
        done = helm("template", "tickets", CHART, *options)
        self.assertEqual(0, done.returncode, done.stderr)
        return {f"{each['kind']}/{each['metadata']['name']}": each
                for each in yaml.safe_load_all(done.stdout) if each}

    def assert_refused(self, words, *options):
        done = helm("template", "tickets", CHART, *options)
        self.assertNotEqual(0, done.returncode)
        self.assertIn(words, done.stderr)


class Founding(ChartTest):
    def assert_nodes_wait(self, *options):
        objects = self.render(*options)
        self.assertNotIn("Job/tickets-found", objects)
        self.assertNotIn("founders", objects["ConfigMap/tickets"]["data"])
        node, = objects["StatefulSet/tickets"]["spec"]["template"]["spec"]["containers"]
        self.assertIn({"name": "TICKETD_FOUND", "value": "no"}, node["env"])

    def test_a_first_installation_must_say_whether_it_starts_a_cluster(self):
        for existing in ([], [NAMESPACE]):
            with serving(existing) as api:
                self.assert_refused("add --set newCluster=true", *api)
                self.assert_refused("Did you mean newCluster?", *api, "--set=newcluster=true")
                self.assertIn("Job/tickets-found", self.render(*api, NEW))
                self.assert_nodes_wait(*api, "--set=newCluster=false")

    def test_an_installed_release_never_starts_a_second_cluster(self):
        with serving([NAMESPACE]) as api:
            memory = self.render(*api, NEW)["ConfigMap/tickets"]
        with serving([NAMESPACE, memory, VOLUME]) as api:
            self.assert_nodes_wait(*api)
            self.assert_nodes_wait(*api, NEW)
        with serving([NAMESPACE, memory]) as api:
            self.assert_refused("restore a backup", *api)
            self.assert_refused("its volumes are gone", *api, NEW)
            self.assert_nodes_wait(*api, "--set=newCluster=false")

    def test_an_upgrade_refuses_the_value_that_starts_a_cluster(self):
        with serving([NAMESPACE]) as api:
            self.assert_refused("only for the first installation", *api, "--is-upgrade", NEW)
            self.assert_nodes_wait(*api, "--is-upgrade")

    def test_the_options_cannot_let_empty_nodes_start_a_cluster(self):
        for value in ("yes", "true"):
            self.assert_refused("options.found=yes would repeat", f"--set=options.found={value}")
        self.assertIn("StatefulSet/tickets", self.render("--set=options.found=no"))

    def test_a_chart_that_is_only_rendered_has_no_job_and_no_hook(self):
        self.assertEqual([], [name for name in self.render("--set", "existingSecret=own", NEW)
                              if name.startswith(("Job/", "ConfigMap/"))])

    def test_a_configmap_with_data_of_an_application_is_not_replaced(self):
        for labels, key in (({}, "replicas"), ({"app.kubernetes.io/name": "ticketd"}, "database")):
            with serving([NAMESPACE, {"kind": "ConfigMap", "data": {key: "3"},
                                      "metadata": {"name": "tickets", "labels": labels}}]) as api:
                self.assert_refused("belongs to another application", *api)


class Advice(ChartTest):
    """Types the chart's advice into dry runs of `helm upgrade`, on a stored release."""

    VALUES = {"image": {"repository": "registry.example/ticketd"}, "tlsSecret": "certificate"}
    UPGRADE = ("upgrade", "tickets", CHART)
    installed: dict[str, dict] = {}  # releases by their setting, because Helm is slow

    def setUp(self) -> None:
        self.file = self.new_cluster().directory / "tickets.yaml"
        self.file.write_text(json.dumps(self.VALUES), "ascii")

    def release(self, *command: str) -> dict:
        done = helm(*command, "--output=json")
        self.assertEqual(0, done.returncode, done.stderr)
        return json.loads(done.stdout)

    def install(self, setting: str, **old_values: object) -> tuple[str, list[dict]]:
        """Returns the notes and the objects. `old_values` are stored without the chart's checks."""
        if setting not in self.installed:
            with serving([NAMESPACE]) as api:
                self.installed[setting] = self.release(
                    "install", "tickets", CHART, *api, f"--values={self.file}",
                    "--set=newCluster=false", "--set", setting)
        release = self.installed[setting]
        release = release | {"config": release["config"] | old_values}
        texts = [release["manifest"], *(hook["manifest"] for hook in release["hooks"])]
        objects = [each for text in texts for each in yaml.safe_load_all(text) if each]
        return release["info"]["notes"], [NAMESPACE, VOLUME, stored(release), *objects]

    def assert_keeps_the_values(self, *command: str) -> None:
        values = self.release(*command)["config"]
        self.assertEqual(self.VALUES, {name: values.get(name) for name in self.VALUES}, command)

    def test_no_template_words_its_own_advice_to_set_a_value(self) -> None:
        for file in (ROOT / CHART / "templates").iterdir():
            if file.name != "_advice.tpl":
                self.assertNotRegex(file.read_text("utf-8"),
                                    "--set|--values|helm upgrade|(?i:upgrade with)", file.name)

    def test_each_upgrade_in_the_notes_keeps_the_other_values(self) -> None:
        for setting in ("newCluster=true", "maintenance=true"):
            notes, objects = self.install(setting)
            commands = re.findall(r"(?m)^  helm (.*)", notes)
            self.assertIn("Replace CHART", notes)
            self.assertTrue(commands)
            self.assertEqual(notes.count("--set"), len(commands))
            with serving(objects) as api:
                for command in commands:
                    self.assertIn("--namespace billing", command)
                    self.assert_keeps_the_values(*command.replace("CHART", CHART).split(), *api)

    def test_the_advice_of_a_refused_upgrade_works_and_keeps_the_other_values(self) -> None:
        file = f"--values={self.file}"
        for setting, old_values, options in (
                ("newCluster=true", {}, []),
                ("newCluster=true", {}, [file, NEW]),
                ("redis=true", {"options": {"found": "yes"}}, []),
                ("redis=true", {"reddis": True}, []),
                ("users.auditor=read:inv*", {}, [file]),
                ("maintenance=true", {}, [KEEP, "--set=replicas=5"])):
            _, objects = self.install(setting, **old_values)
            with self.subTest((setting, old_values, options)), serving(objects) as api:
                refusal = helm(*self.UPGRADE, *api, *options).stderr
                advice = re.findall("add (--.*?) to your command", refusal)
                self.assertEqual(1, len(advice), refusal)
                self.assert_keeps_the_values(*self.UPGRADE, *api, *options, *advice[0].split())

    def test_an_upgrade_gives_up_the_certificate_only_on_purpose(self) -> None:
        _, objects = self.install("redis=true")
        with serving(objects) as api:
            refusal = helm(*self.UPGRADE, *api, "--set=newCluster=false").stderr
            self.assertIn("would accept plain text", refusal)
            keep, give_up = re.findall("add (--.*?) to your command", refusal)
            self.assert_keeps_the_values(*self.UPGRADE, *api, "--set=newCluster=false", keep)
            release = self.release(*self.UPGRADE, *api, *give_up.split())
        self.assertNotIn("HTTPS", release["manifest"])
        self.assertEqual(self.VALUES["image"], release["config"]["image"])
        _, objects = self.install("tlsSecret=")
        with serving(objects) as api:
            self.release(*self.UPGRADE, *api, "--set=newCluster=false")


class Chart(ChartTest):
    def test_the_chart_passes_lint_with_any_values(self):
        for values in ("replicas=3", EVERYTHING, "maintenance=true", "backup.schedule="):
            done = helm("lint", "--strict", CHART, "--set", values)
            self.assertEqual(0, done.returncode, done.stdout)
        self.assertIn("must be 3, 5 or 7", helm("template", CHART, "--set", "replicas=4").stderr)

    def test_the_plain_manifest_is_what_the_chart_renders(self):
        text = (ROOT / "contrib/kubernetes.yaml").read_text("utf-8")
        rendered = helm(*re.search("#   helm (.*)", text)[1].split()).stdout
        self.assertEqual(list(yaml.safe_load_all(rendered)), list(yaml.safe_load_all(text)))

    def test_an_upgrade_keeps_the_secrets_and_never_falls_back_to_default_permissions(self):
        narrow = "--set=users.auditor=read:inv*"
        secret = self.render(narrow)["Secret/tickets"]
        with serving([NAMESPACE, secret]) as server:
            api = (*server, "--is-upgrade")
            self.assertEqual(secret["data"], self.render(*api, narrow)["Secret/tickets"]["data"])
            self.assert_refused("users.auditor is no longer set", *api)
            for removal in ("users.auditor=", "users.auditor=null", "users=null"):
                access = self.render(*api, "--set", removal)["Secret/tickets"]["data"]["access"]
                self.assertNotIn(b"auditor", base64.b64decode(access))

    def test_an_upgrade_keeps_the_permissions_that_an_earlier_chart_gave_by_default(self):
        secret = self.render("--set=users.app=take read")["Secret/tickets"]
        with serving([NAMESPACE, secret]) as api:
            upgraded = self.render(*api, "--is-upgrade")["Secret/tickets"]
        self.assertEqual(secret["data"], upgraded["data"])

    def test_commands_reach_the_peer_port_through_the_service(self):
        service = self.render("--set", "existingSecret=own")["Service/tickets"]
        self.assertIn({"name": "peer", "port": 9000}, service["spec"]["ports"])

    def notes(self, *options):
        with serving([NAMESPACE]) as api:
            done = helm("install", "tickets", CHART, *api, "--set=newCluster=false", *options)
        self.assertEqual(0, done.returncode, done.stderr)
        return done.stdout.partition("\nNOTES:\n")[2]

    def ignored(self, *options):
        """Returns the values that the notes call unknown."""
        return "".join(re.findall("and ignores them:(.*)", self.notes(*options))).split()

    def test_the_notes_have_the_manuals_commands_to_start_a_cluster_and_to_move_backups(self):
        notes = self.notes().replace(" --namespace billing", "")
        self.assertIn(documented("-- ticketd found"), notes)
        self.assertIn(documented("mv /backups"), notes)

    def test_the_manual_has_each_command_that_the_cases_on_kubernetes_take_from_it(self):
        cases = "".join(file.read_text("utf-8") for file in ROOT.glob("tests/kubernetes/*.py"))
        quotes = re.findall(r'documented\("(.*?)"\)', cases)
        self.assertGreater(len(quotes), 10)
        for words in quotes:
            documented(words)

    def test_a_likely_misspelling_is_refused_with_the_name_that_was_meant(self):
        for given, meant in (
                ("newcluster", "newCluster"), ("NEW_CLUSTERS", "newCluster"), ("edis", "redis"),
                ("replicsa", "replicas"), ("maintainance", "maintenance"),
                ("backup.shedule", "backup.schedule"), ("image.tab", "image.tag"),
                ("storage.ssize", "storage.size"), ("resources.limit", "resources.limits")):
            self.assert_refused(f"no value {given}. Did you mean {meant}?",
                                "--set", f"A=harmless,{given}=false")

    def test_the_values_of_other_charts_change_nothing_and_are_named_in_the_notes(self):
        other = self.new_cluster().directory / "other"
        helm("create", other)
        names = ["commonLabels", "pvcAnnotations", "pdbAnnotations", "replicaSet", "cluster", "tls",
                 "image.registry", "storage.accessModes", "backup.enabled", "resources.preset"]
        usual = "--set=existingSecret=own,image.repository=ticketd"
        options = [usual, f"--values={other}/values.yaml", *(f"--set={name}=a" for name in names)]
        self.assertEqual(self.render(usual), self.render(*options))
        self.assertLess({*names, "nameOverride", "replicaCount", "image.pullPolicy"},
                        set(self.ignored(*options)))

    def test_the_notes_omit_known_values_anchors_and_removed_values(self):
        self.assertEqual([], self.ignored(
            "--set", EVERYTHING, "--set=resources.claims[0].name=a,global.a=b,enabled=true",
            "--set=x-image=a,_image=a,backup._size=a,newcluster=null"))

    def test_a_switch_that_would_do_the_opposite_is_refused(self):
        for setting in ("newCluster=no", "newCluster=false", "redis.enabled=false"):
            self.assert_refused(re.match(r"\w+", setting)[0], "--set-string", setting)

    def test_other_spellings_that_the_released_chart_understood_are_accepted(self):
        usual = "--set=existingSecret=own"
        expected = self.render(usual, "--set=redis=true,zookeeper=true")
        for others in (
                "--set=x-anchor=a,redis=1,zookeeper=yes,tolerations=,nodeSelector=,users=",
                "--set-string=redis=True,zookeeper=on,newCluster=1,image.pullSecrets=",
                "--set-json=redis.enabled=true,zookeeper=2181,options=[],users=[],image.tag=false"):
            self.assertEqual(expected, self.render(usual, others))

    def test_all_pods_get_their_annotations_and_leave_the_user_to_openshift(self):
        objects = self.render("--set", f"{EVERYTHING},maintenance=true")
        pods = [objects["StatefulSet/tickets"]["spec"]["template"],
                objects["CronJob/tickets-backup"]["spec"]["jobTemplate"]["spec"]["template"],
                objects["Pod/tickets-maintenance-0"], objects["Pod/tickets-backups"]]
        self.assertEqual([{"scrape": "yes"}] + 3 * [{"mesh": "disabled"}],
                         [pod["metadata"]["annotations"] for pod in pods])
        self.assertNotRegex(str(pods), r"\b(runAsUser|runAsGroup|fsGroup)\b")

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
        for path in ("seq/orders", "lock/job?owner=me"):
            self.assertEqual([401, 200], [
                curl(*user, "-X", "POST", url + path).status
                for user in ([], ["-u", f"app:{files['token-app'].decode()}"])])

    def test_the_commands_and_values_of_the_manual_work(self):
        pages = "".join(page.read_text("utf-8") for page in ROOT.glob("docs/**/*.md"))
        commands = re.findall(r"(?m)^    helm (?:install|upgrade) (?:.*\\\n)*.*", pages)
        self.assertGreater(len(commands), 5)
        for command in commands:
            self.assertIn(f" {CHART} ", command)
            self.assertRegex(command, f"helm install|{KEEP}|--values")
            self.render(*shlex.split(" ".join(re.findall(r"--set\S* \S+", command))))
        self.assertLessEqual(documented_values(), chart_values())

    def test_a_comment_explains_every_value(self):
        text = (ROOT / CHART / "values.yaml").read_text("utf-8")
        self.assertEqual(chart_values(), set(re.findall(r"(?m)^#.*\n(\w+):", text)))


@unittest.skipIf(NO_PROMETHEUS, NO_PROMETHEUS)
class Scraping(ChartTest):
    def start_node(self, cluster, container, secret):
        """Starts a node with the pod's access file, certificate and setting for TLS."""
        for name, content in secret.items():
            (cluster.directory / name).write_bytes(content)
            (cluster.directory / name).chmod(0o440)
        variables = {each["name"]: each.get("value") for each in container["env"]}
        options = [f"--{name}={variables[f'TICKETD_{name.upper()}']}"
                   for name in ("access", "tls_cert", "tls_key", "client_tls")]
        return cluster.add(1, *(each.replace("/etc/ticketd", str(cluster.directory))
                                for each in options)).start()

    def fetch_files(self, folder, secret):
        """Does what the manual's kubectl commands do."""
        folder.mkdir()
        shutil.copy(ALERTS, folder)
        for command in (documented("token-monitoring"), documented("> ca.pem")):
            key, file = re.search(r"{\.data\.(\S+)}' \| base64 -d > (\S+)", command).groups()
            (folder / file).write_bytes(secret[key.replace("\\", "")])

    def test_prometheus_reads_the_pods_as_the_manual_says(self):
        objects = self.render("--namespace", "billing")
        nodes = objects["StatefulSet/tickets"]["spec"]
        peers = objects[f"Service/{nodes['serviceName']}"]["spec"]
        self.assertEqual(("None", True), (peers["clusterIP"], peers["publishNotReadyAddresses"]))
        container, = nodes["template"]["spec"]["containers"]
        port, = (each["containerPort"] for each in container["ports"] if each["name"] == "http")
        secret = {name: base64.b64decode(content)
                  for name, content in objects["Secret/tickets"]["data"].items()}
        cluster = self.new_cluster()
        node = self.start_node(cluster, container, secret)
        self.fetch_files(cluster.directory / "tickets", secret)
        # One node stands in for all pods.
        targets = {f"tickets-{number}.{nodes['serviceName']}.billing:{port}": node.http
                   for number in range(nodes["replicas"])}
        prometheus = Prometheus(cluster.directory,
                                documented_configuration("docs/operating/kubernetes.md", targets))
        self.addCleanup(prometheus.close)
        wait_until(lambda: prometheus.query("ticketd_ready") == 1, "a scraped node")


if __name__ == "__main__":
    main()
