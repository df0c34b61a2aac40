#!/usr/bin/python3
# ctest: sanitizers
"""Metrics, alert rules and the dashboard, with a real Prometheus, and the health probes."""

import importlib.util
import json
import os
import re
import subprocess
import unittest
from collections import Counter
from pathlib import Path

from support import markdown
from support.certificates import Certificate
from support.harness import Cluster, ProcessTest, close_cleanly, main, wait_until
from support.http_client import Connection, NotConnected, curl, ticket
from support.node import TICKETD, ticketd
from support.prometheus import ALERTS, NO_PROMETHEUS, Prometheus, documented_configuration
from support.redis_client import redis_cli
from support.tiers import tier

ROOT = Path(__file__).resolve().parents[2]

FAMILY = re.compile(r"# HELP (?P<name>\S+) (?P<help>.+)\n# TYPE \S+ (?P<type>\w+)\n"
                    r"(?P<values>(?:[^#].*\n)+)")
VALUE = re.compile(r'([a-z_]+)(?:\{(.*)\})? (\S+)')
LABEL = re.compile(r'([a-z_]+)="((?:[^"\\]|\\.)*)"')


def page(node):
    response = curl(node.url + "metrics")
    assert response.status == 200, response
    return response.text


def series(node):
    """Returns all values by name and labels."""
    return {(name, *sorted(LABEL.findall(labels or ""))): float(value)
            for name, labels, value in VALUE.findall(re.sub(r"#.*\n", "", page(node)))}


def value(node, name, **labels):
    return series(node)[(name, *sorted(labels.items()))]


def families(text):
    """Returns the name, type and description of each metric that has a value."""
    return [family.group("name", "type", "help") for family in FAMILY.finditer(text)]


def is_live(node):
    try:
        return curl(node.url + "livez").status == 200
    except NotConnected:
        return False


def promtool(*arguments, **options):
    return subprocess.run(["promtool", *map(str, arguments)], check=False, text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, **options)


class Metrics(ProcessTest):
    """Metrics of a cluster with all protocols enabled."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster()
        cls.addClassCleanup(close_cleanly, cls.cluster)
        certificate = Certificate(cls.cluster.directory, "shop")
        cls.cluster.options += ["--tls-cert", certificate.file, "--tls-key", certificate.key,
                                "--client-tls", "accept"]
        cls.cluster.begin(3, redis=True, zookeeper=True)
        cls.leader = cls.cluster.leader()

    def test_every_metric_explains_itself(self):
        text = page(self.leader)
        helps = dict(re.findall(r"(?m)^# HELP (\S+) (.*)\n# TYPE \1 \w+$", text))
        for name, *_ in series(self.leader):
            self.assertTrue({name, re.sub("_(bucket|sum|count)$", "", name)} & set(helps), name)
        for name, description in helps.items():
            self.assertRegex(description, r"^[A-Z1].* .*\.$", name)
        self.assertEqual(len(helps), len(set(helps.values())), "two metrics have the same text")

    def test_the_manual_explains_exactly_the_operations_and_outcomes(self):
        rows = markdown.rows("docs/reference/metrics.md", "## Labels")
        self.assertEqual({each for _, *labels in series(self.leader) for label, each in labels
                          if label in ("operation", "outcome")},
                         {name for row in rows for name in markdown.names(row[0])})

    def test_request_counters_exist_before_the_first_request(self):
        node = self.cluster.followers()[0]
        before = series(node)
        for protocol, operation in (("http", "list"), ("http", "delete"), ("redis", "take"),
                                    ("http", "timestamp"), ("redis", "timestamp"),
                                    ("zookeeper", "write")):
            for outcome in ("done", "replayed", "refused", "not_done", "unknown"):
                labels = {"protocol": protocol, "operation": operation, "outcome": outcome}
                self.assertEqual(0, before[("ticketd_requests_total", *sorted(labels.items()))])
        self.assertEqual(200, curl(node.url + "seq").status)
        labels = {"protocol": "http", "operation": "list"}
        self.assertEqual(1, value(node, "ticketd_requests_total", outcome="done", **labels))
        self.assertEqual(1, value(node, "ticketd_request_duration_seconds_count", **labels))

    def test_requests_are_counted_for_each_protocol(self):
        node = self.leader
        for protocol, port, operation in (("http", node.http_port, "take"),
                                          ("redis", node.redis_port, "take"),
                                          ("zookeeper", node.zookeeper_port, "write")):
            labels = {"protocol": protocol, "operation": operation}
            before = value(node, "ticketd_requests_total", outcome="done", **labels)
            address = f"127.0.0.1:{port}"
            self.assert_exit(0, ticketd("bench", f"--{protocol}", address, "--pipeline", 5,
                                        "--warmup", 0, "--requests", 50))
            after = series(node)
            done = ("ticketd_requests_total", *sorted({**labels, "outcome": "done"}.items()))
            timed = ("ticketd_request_duration_seconds_count", *sorted(labels.items()))
            # bench may need one more request to find the leader.
            self.assertIn(after[done] - before, (50, 51), protocol)
            self.assertLessEqual(after[done], after[timed], protocol)

    def test_lock_requests_are_counted_by_operation_and_outcome(self):
        node = self.cluster.followers()[0]

        def http(method, target):
            return lambda: curl("-X", method, f"{node.url}lock{target}")

        def redis(*words):
            return lambda: redis_cli(node, *words)

        def counts():
            return Counter({tuple(label for _, label in key[1:]): count for key, count
                            in series(node).items() if key[0] == "ticketd_requests_total"})

        for send, *labels in (
                (http("POST", "/a?owner=ann&ttl_ms=600000"), "lock", "done", "http"),
                (http("POST", "/a?owner=bob"), "lock", "refused", "http"),
                (http("PUT", "/a?owner=ann"), "lock", "refused", "http"),
                (http("DELETE", "/a?owner=bob"), "lock", "done", "http"),
                (http("POST", "/a?owner=bob&wait_ms=1"), "lock_wait", "refused", "http"),
                (http("GET", "/b?number=0&wait_ms=1"), "lock_wait", "done", "http"),
                (http("GET", "/b"), "lock_read", "done", "http"),
                (http("GET", ""), "lock_read", "done", "http"),
                (redis("GET", "a"), "lock_read", "done", "redis"),
                (redis("SET", "a", "bob"), "lock", "refused", "redis"),
                (redis("EVALSHA", "0" * 40, 0), "lock", "refused", "redis"),
                (redis("EVAL", "return redis.call('DEL', 'a')", 0), "lock", "done", "redis")):
            before = counts()
            send()
            self.assertEqual({tuple(labels): 1}, counts() - before)
        timed = "ticketd_request_duration_seconds_count"
        self.assertEqual(4, value(node, timed, protocol="http", operation="lock"))
        self.assertNotRegex(page(node), timed + ".*lock_wait")

    def test_the_leader_counts_issued_numbers_and_peer_traffic(self):
        before = value(self.leader, "ticketd_tickets_total")
        curl("-X", "POST", self.leader.url + "seq/a?count=41")
        ticket(self.leader)
        self.assertEqual(before + 42, value(self.leader, "ticketd_tickets_total"))
        peers = {str(node.id) for node in self.cluster.followers()}
        heard = series(self.leader)
        for peer in peers:
            self.assertEqual(1, heard[("ticketd_peer_connected", ("peer", peer))])
            self.assertLess(0, heard[("ticketd_peer_sent_bytes_total", ("peer", peer))])
            self.assertLess(0, heard[("ticketd_peer_round_trip_seconds_count", ("peer", peer))])
        self.assertLess(0, heard[("ticketd_journal_flush_duration_seconds_count",)])

    def test_the_leader_counts_the_timestamps_that_it_issues(self):
        before = value(self.leader, "ticketd_timestamps_issued_total")
        curl("-X", "POST", self.leader.url + "timestamp?count=42")
        self.assertEqual(before + 42, value(self.leader, "ticketd_timestamps_issued_total"))
        self.assertEqual(0, value(self.leader, "ticketd_timestamps_ahead_seconds"))

    def test_a_follower_shows_the_same_distances_in_its_metrics_and_its_status(self):
        node = self.cluster.followers()[0]

        def agree():
            shown = json.loads(curl(node.url + "status").body)["round_trips_ms"]
            exported = {key[1][1]: round(seconds * 1000, 3) for key, seconds in series(node).items()
                        if key[0] == "ticketd_peer_distance_seconds"}
            return len(exported) == 2 and exported == shown.get(str(node.id))
        wait_until(agree, "the distances to both other members")

    def test_the_metrics_of_all_nodes_show_one_leader_and_the_same_term(self):
        all_series = [series(node) for node in self.cluster.running]
        self.assertEqual([0, 0, 1], sorted(each[("ticketd_is_leader",)] for each in all_series))
        self.assertEqual(1, len({each[("ticketd_term",)] for each in all_series}))
        for each in all_series:
            self.assertEqual(3, each[("ticketd_members", ("suffrage", "voter"))])
            self.assertEqual(1, each[("ticketd_ready",)])

    @tier("gate")
    @unittest.skipIf(NO_PROMETHEUS, NO_PROMETHEUS)
    def test_promtool_accepts_the_metrics(self):
        checked = promtool("check", "metrics", input=page(self.leader))
        self.assertEqual((0, ""), (checked.returncode, checked.stdout))

    @tier("gate")
    @unittest.skipIf(NO_PROMETHEUS, NO_PROMETHEUS)
    def test_dashboard_expressions_are_valid_and_use_existing_metrics(self):
        source = ROOT / "contrib/grafana/dashboard.py"
        spec = importlib.util.spec_from_file_location("dashboard", source)
        module = importlib.util.module_from_spec(spec)
        spec.loader.exec_module(module)
        expressions = [target["expr"] for panel in module.dashboard()["panels"]
                       for target in panel.get("targets", [])]
        self.assertLess(20, len(expressions))
        rules = [{"record": f"expression:{i}", "expr": expression.replace("$__rate_interval", "5m")}
                 for i, expression in enumerate(expressions)]
        file = self.cluster.directory / "expressions.yml"
        file.write_text(json.dumps({"groups": [{"name": "dashboard", "rules": rules}]}), "utf-8")
        checked = promtool("check", "rules", file)
        self.assertEqual(0, checked.returncode, checked.stdout)
        self.assert_known("\n".join(expressions))

    @tier("gate")
    @unittest.skipIf(NO_PROMETHEUS, NO_PROMETHEUS)
    def test_alert_rules_pass_their_tests_and_use_existing_metrics(self):
        tested = promtool("test", "rules", "alerts_test.yml", cwd=ALERTS.parent)
        self.assertEqual(0, tested.returncode, tested.stdout)
        expressions = re.findall(r"expr: (.*)", ALERTS.read_text("utf-8"))
        self.assert_known("\n".join(expressions))
        tests = (ALERTS.parent / "alerts_test.yml").read_text("utf-8")
        for name in re.findall(r"alert: (\w+)", ALERTS.read_text("utf-8")):
            self.assertRegex(tests, rf"alertname: {name}\n +exp_alerts:(?: \[|\n +- ){{")

    @tier("gate")
    @unittest.skipIf(NO_PROMETHEUS, NO_PROMETHEUS)
    def test_no_alert_fires_for_a_healthy_cluster(self):
        """Evaluates the alert rules for an hour with the metrics of this cluster."""
        samples = [
            {"series": f'{name}{{{labels}{"," if labels else ""}job="t",instance="{node.id}"}}',
             "values": f"{value}x60"}
            for node in self.cluster.running
            for name, labels, value in VALUE.findall(re.sub(r"#.*\n", "", page(node)))]
        self.assertLess(1000, len(samples))
        silence = [{"expr": "ALERTS", "eval_time": f"{minute}m", "exp_samples": []}
                   for minute in range(0, 61, 5)]
        file = self.cluster.directory / "healthy.yml"
        file.write_text(json.dumps({
            "rule_files": [str(ALERTS)], "evaluation_interval": "1m",
            "tests": [{"interval": "1m", "input_series": samples, "promql_expr_test": silence}],
        }), "utf-8")
        tested = promtool("test", "rules", file)
        self.assertEqual(0, tested.returncode, tested.stdout)

    def assert_known(self, expressions):
        """Checks that the leader exports every metric and label that these expressions use."""
        known = series(self.leader)
        used = re.findall(r"\b((?:ticketd|process)_\w+)(?:{(.*?)})?", expressions)
        for name, labels in set(used):
            # Prometheus adds `job` itself.
            chosen = {(label, value) for label, value in LABEL.findall(labels) if label != "job"}
            self.assertTrue(any(name == each and chosen <= set(has) for each, *has in known),
                            f"{name}{{{labels}}}")


@tier("gate")
@unittest.skipIf(NO_PROMETHEUS, NO_PROMETHEUS)
class Scraped(ProcessTest):
    def start_prometheus(self, directory, configuration):
        prometheus = Prometheus(directory, configuration)
        self.addCleanup(prometheus.close)
        return prometheus

    def follow_the_manual(self, directory):
        """Creates the keys and users of the first cluster, and the folder for Prometheus."""
        pages = markdown.joined("docs/operating/cluster.md", "docs/operating/monitoring.md")
        steps = [block for block in re.findall(r"(?ms)^```sh\n(.*?)^```$", pages)
                 if re.search("openssl req|add_user|for-prometheus", block)]
        script = "".join(['ssh() { shift; "$@"; }\n', 'ticketd() { "$TICKETD" "$@"; }\n', *steps])
        subprocess.run(["bash", "-ec", script.replace("/usr/share/ticketd", str(ALERTS.parent))],
                       cwd=directory, env={**os.environ, "TICKETD": str(TICKETD)}, check=True,
                       capture_output=True)
        (directory / "etc").mkdir()
        (directory / "tickets/for-prometheus").rename(directory / "etc/tickets")

    def test_the_manuals_configuration_reads_a_protected_cluster_and_a_wrong_one_alerts(self):
        cluster = self.new_cluster()
        self.follow_the_manual(cluster.directory)
        files = cluster.directory / "tickets"
        nodes = [cluster.add(number) for number in (1, 2, 3)]
        for node in nodes:
            node.options += ["--cluster", ",".join(each.peer for each in nodes),
                             "--access", files / "access",
                             "--tls-cert", files / f"node-{node.id}/tls.pem",
                             "--tls-key", files / f"node-{node.id}/tls.key"]
            node.rejoin("--found", "yes", wait=False)
        right = documented_configuration("docs/operating/monitoring.md", {
            f"tickets-{node.id}.example:8000": node.http for node in nodes})
        job = right.partition("scrape_configs:\n")[2]
        lacking = [re.sub(f" *{key}:.*\n", "", job).replace(": tickets\n", f": tickets-{key}\n")
                   for key in ("scheme", "tls_config", "authorization")]
        prometheus = self.start_prometheus(cluster.directory / "etc", right + "".join(lacking))
        wait_until(lambda: prometheus.query("sum(ticketd_ready)") == 3, "three ready nodes")
        alerts = 'count(ALERTS{alertname="TicketdScrapeFails",job=~"%s"})'
        wait_until(lambda: prometheus.query(alerts % "tickets-.*") == 9, "an alert for each target")
        wait_until(lambda: prometheus.query(alerts % "tickets") is None, "no alert for the others")

    def test_a_real_prometheus_records_the_load_and_raises_an_alert_on_quorum_loss(self):
        cluster = self.new_cluster(3)
        job = {"job_name": "tickets",
               "static_configs": [{"targets": [node.http for node in cluster.running]}]}
        prometheus = self.start_prometheus(
            cluster.directory, f"rule_files: ['{ALERTS}']\nscrape_configs: [{json.dumps(job)}]\n")
        wait_until(lambda: prometheus.query("sum(up)") == 3, "three scraped nodes")
        leader = cluster.leader()
        taken = [ticket(leader) for _ in range(100)]
        self.assertEqual(100, len(set(taken)))
        wait_until(lambda: prometheus.query("sum(ticketd_tickets_total)") == 100, "all the numbers")
        took = 'sum by (le) (ticketd_request_duration_seconds_bucket{operation="take"})'
        wait_until(lambda: prometheus.query(f"histogram_quantile(0.99, {took})"), "their latency")
        self.assertNotIn("TicketdNoLeader", prometheus.alerts())
        left, *others = cluster.followers() + [leader]
        cluster.kill(*others)
        wait_until(lambda: prometheus.alerts().get("TicketdNoLeader") == "pending", "the alert")
        self.assertEqual(200, curl(left.url + "livez").status)


class Probes(ProcessTest):
    def ready(self, node, query=""):
        response = curl(node.url + "readyz" + query)
        return response.status, response.text

    def test_a_node_without_a_majority_passes_liveness_but_fails_readiness_checks(self):
        cluster = self.new_cluster(3)
        left = cluster.followers()[0]
        wait_until(lambda: self.ready(left) == (200, "ok\n"), "a ready follower")
        self.assertEqual((200, "ok service\nok membership\nok leader\nok open\nok log\n"),
                         self.ready(left, "?verbose"))
        self.assertEqual(0, left.ticketd("status", "--check").code)
        cluster.kill(*(node for node in cluster.running if node is not left))
        wait_until(lambda: self.ready(left)[0] == 503, "a node that is not ready")
        self.assertRegex(self.ready(left)[1], r"\Ano leader: no contact for \d+ s\n\Z")
        alive = curl(left.url + "livez")
        self.assertEqual((200, "ok\n"), (alive.status, alive.text))
        self.assertEqual(0, value(left, "ticketd_has_leader"))
        self.assertEqual(0, value(left, "ticketd_ready"))
        answer = self.assert_exit(1, left.ticketd("status", "--check"))
        self.assertRegex(answer.out, r"\A(no leader|the leader, node \d, does not respond)")

    def test_the_status_check_fails_while_a_voter_is_down(self):
        cluster = self.new_cluster(3)
        leader, away = cluster.leader(), cluster.followers()[0]
        well = "healthy: 3 of 3 voters, may lose 1\n"
        wait_until(lambda: leader.ticketd("status", "--check").out.startswith(well), "health")
        away.kill()
        wait_until(lambda: leader.ticketd("status", "--check").code == 1, "the loss to be seen")
        self.assertIn(f"at risk, one more failure stops the cluster: node {away.id} ",
                      leader.ticketd("status", "--check").out)
        away.rejoin()
        wait_until(lambda: leader.ticketd("status", "--check").out.startswith(well), "health")

    def test_a_joining_node_passes_liveness_but_fails_readiness_checks(self):
        cluster = self.new_cluster(1)
        cluster[1].pause()
        joiner = cluster.add(2).join(cluster[1], wait=False)
        wait_until(lambda: is_live(joiner), "a live node")
        reason = "no membership: this node is waiting to be admitted to its cluster\n"
        self.assertEqual((503, reason), self.ready(joiner))
        self.assertEqual(0, value(joiner, "ticketd_ready"))
        self.assertEqual(503, curl("-X", "POST", joiner.url).status)
        cluster[1].resume()
        wait_until(lambda: self.ready(joiner)[0] == 200, "a node that is ready")
        cluster.wait_voters(1, 2)

    def test_a_node_that_is_shutting_down_is_not_ready(self):
        cluster = self.new_cluster(1)
        with Connection(cluster[1].http_endpoint) as connection:
            wait_until(lambda: connection.request("GET", "/readyz").status == 200, "a ready node")
            cluster[1].terminate()
            response = wait_until(
                lambda: (found := connection.request("GET", "/readyz")).status == 503 and found,
                "a node that is not ready")
            self.assertEqual("no service: this node is shutting down\n", response.text)
        self.assertEqual(0, cluster[1].wait_exit())


if __name__ == "__main__":
    main()
