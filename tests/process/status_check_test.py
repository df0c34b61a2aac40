#!/usr/bin/python3
# ctest: sanitizers
"""`ticketd status --check` fails if clients cannot connect, and has the status page's warnings."""

import json
import re

from status_page_test import page
from support.certificates import Authority
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl

OTHER_HOST = "subjectAltName=DNS:other.example"


def tls(file, key):
    return "--client-tls", "accept", "--tls-cert", file, "--tls-key", key


class Certificates(ProcessTest):
    def setUp(self):
        self.directory = self.new_cluster().directory
        self.shop = Authority(self.directory, "Shop")
        self.good = self.shop.issue("good")

    def pair(self, first, second):
        cluster = self.new_cluster()
        cluster.add(1, *first).start()
        cluster.add(2, *second).join(cluster[1])
        return cluster[1], cluster[2]

    def joined(self, *files):
        result = self.directory / f"{files[0].stem}-joined.pem"
        result.write_bytes(b"".join(file.read_bytes() for file in files))
        return result

    def wait_for_check(self, node, code, pattern):
        def is_reached():
            answer = node.ticketd("status", "--check")
            return answer.code == code and re.search(pattern, answer.out, re.DOTALL)
        wait_until(is_reached, lambda: f"{pattern}: {node.ticketd('status', '--check')}")

    def test_the_check_fails_at_each_node_if_one_has_an_unusable_certificate(self):
        old = Authority(self.directory, "Old").expired_copy()
        elsewhere = tls(*self.shop.issue("elsewhere", names=OTHER_HOST))
        for options, warning in (
                (tls(*self.shop.issue("late", begins=-3, ends=-2)), "node 2 expired"),
                (tls(*self.shop.issue("early", begins=1)), "node 2 is not valid yet"),
                (tls(self.joined(self.good[0], old), self.good[1]), "node 2 expired"),
                ((*tls(*self.good), "--client-ca", old), "node 2 expired"),
                (elsewhere, "different host")):
            with self.subTest(options=options):
                for node in self.pair(tls(*self.good), options):
                    self.wait_for_check(
                        node, 1, f"^some clients cannot connect: node 2 .*warning: .*{warning}")

    def test_the_check_succeeds_again_once_the_certificates_are_renewed(self):
        options = tls(*self.shop.issue("both", begins=-3, ends=-2))
        nodes = self.pair(options, options)
        self.wait_for_check(nodes[0], 1, "^clients cannot connect: node 1 .*node 2 ")
        self.assertIn("Out of service", page(nodes[0]).texts["health"])
        self.shop.issue("both")
        self.wait_for_check(nodes[1], 0, "^healthy")

    def test_the_check_succeeds_while_clients_can_connect(self):
        authorities = self.joined(Authority(self.directory, "Old").expired_copy(), self.shop.file)
        elsewhere = tls(*self.shop.issue("elsewhere", names=OTHER_HOST))
        first, _ = self.pair(
            (*tls(*self.shop.issue("soon", ends=2)), "--client-ca", authorities),
            (*elsewhere, "--redirect", "proxy"))
        self.wait_for_check(first, 0, "^healthy: 2 of 2.*node 1 expires in")
        self.assertNotIn("different host", first.ticketd("status", "--check").out)
        alone = self.new_cluster().add(1, *elsewhere).start()
        self.wait_for_check(alone, 0, "^healthy: 1 of 1.*different host")


class Warnings(ProcessTest):
    def test_the_command_its_json_and_the_page_have_the_same_warnings(self):
        cluster = self.new_cluster()
        node = cluster.add(1).start()
        cluster.add(2, "--durability", "low").join(node)
        wait_until(lambda: any("durability" in each for each in node.status()["warnings"]),
                   "the warning about durability")
        warnings = json.loads(node.ticketd("status", "-o", "json").out)["warnings"]
        self.assertIn("no backup so far: run `ticketd backup FILE`", warnings)
        for words in (["status"], ["status", "--check"]):
            self.assertEqual(warnings, re.findall("(?m)^warning: (.*)", node.ticketd(*words).out))
        shown = page(node).texts["attention"].lower().replace(" ", "")
        for each in warnings:
            self.assertIn(re.sub("[` ]", "", each.lower()), shown)

    def test_a_dead_leader_hides_no_other_problem_and_has_no_known_lag(self):
        cluster = self.new_cluster(3)
        dead = cluster.leader()
        for action in ("create", "pause"):
            self.assert_exit(0, dead.ticketd("series", action, "invoices"))
        dead.kill()
        leader = cluster.leader()
        follower, = cluster.followers()
        wait_until(lambda: f"node {dead.id} cannot be reached at" in str(follower.status()),
                   "the loss to be seen")
        self.assertRegex(self.assert_exit(1, follower.ticketd("status", "--check")).out,
                         "^at risk.*\n"
                         f"warning: node {dead.id} cannot be reached at .*; start it again.*\n"
                         f"warning: if node {dead.id} has lost its disk, replace it.*\n"
                         "warning: 1 series is paused.*`ticketd series resume NAME`\n")
        self.assertIn("ticketd series resume NAME", page(follower).texts["attention"])
        wait_until(lambda: re.findall(r'(?m)^ticketd_peer_lag_entries{peer="(\d)"}',
                                      curl(leader.url + "metrics").text) == [str(follower.id)],
                   "a lag only for the follower")
        for node in (leader, follower):
            self.assertEqual([(None, None)], [(each["match_index"], each["lag"]) for each in
                                              node.status()["members"] if each["id"] == dead.id])
        follower.pause()
        wait_until(lambda: leader.status()["leader"] is None, "the loss of the majority")
        for text in (leader.ticketd("status", "--check").out, leader.ticketd("status").out,
                     page(leader).texts["attention"]):
            self.assertRegex(text, "(?s)start it again.*replace.*recovery.*1 series is paused")
            self.assertNotRegex(text, "ticketd (backup|series|join)")


if __name__ == "__main__":
    main()
