#!/usr/bin/python3
"""The ids and locks of docs/go-and-java.md. library_trial_test.py runs them under faults."""

import json
import signal
import subprocess
import time
from urllib.parse import quote

from support import isolation
from support.certificates import Authority
from support.copied_code import build_go, build_java
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl
from support.libraries import environment, output_of
from support.pace import assert_holds
from support.scripted_server import KEEP_OPEN, SILENCE, ScriptedServer, response
from support.users import Users

NAME = "a b/c+d?é%"
SEVEN = response(200, "7")
STALLED_BODY = f"HTTP/1.1 200 OK\r\n{KEEP_OPEN}\r\nContent-Length: 2\r\n\r\n9"


class Program(subprocess.Popen):
    def tell(self, *words):
        print(*words, sep="\t", file=self.stdin, flush=True)

    def answer(self):
        return self.stdout.readline().strip()

    def ask(self, *words):
        self.tell(*words)
        return self.answer()


def lock_at(node, query="", method="GET"):
    return json.loads(curl("-X", method, "-H", "Accept: application/json",
                           f"{node.url}lock/{quote(NAME, safe='')}?{query}").text)


class Go(ProcessTest):
    build = staticmethod(build_go)

    @classmethod
    def setUpClass(cls):
        cls.commands = cls.build()

    @staticmethod
    def trusting(authority):
        return {"SSL_CERT_FILE": authority.file}

    def start(self, *addresses, scheme="http", **variables):
        nodes = ",".join(f"{scheme}://{each}" for each in addresses)
        program = self.enterContext(Program(
            ["setpriv", "--pdeathsig", "KILL", *self.commands.driver], encoding="utf-8",
            env=environment(TICKETD_NODES=nodes, **variables), stdin=subprocess.PIPE,
            stdout=subprocess.PIPE))
        isolation.started.add(program.pid)
        self.addCleanup(program.kill)
        return program

    def test_the_code_of_the_page_gets_the_id_1_and_releases_its_lock(self):
        node = self.new_cluster(1)[1]
        self.assertRegex(output_of(*self.commands.page, TICKETD_NODES=f"http://{node.http}"),
                         r"^1\n\d{16}\n$")
        self.assertEqual(404, curl(node.url + "lock/scheduler").status)

    def test_an_empty_cluster_cannot_repeat_an_id_that_was_given_or_taken(self):
        real, empty = (self.new_cluster(1)[1] for _ in range(2))
        program = self.start(real.http, empty.http)
        program.ask("sequence", NAME, 2**62)
        self.assertRegex(program.ask("next"), "^refused 409 .*behind your application")
        curl("-X", "PUT", "-d", str(2**62), f"{real.url}seq/{quote(NAME, safe='')}")
        self.assertEqual(str(2**62 + 1), program.ask("next"))
        program.ask("sequence", "new", 0)
        self.assertEqual("1", program.ask("next"))
        real.kill()
        self.assertRegex(program.ask("next"), "^refused 409 .*behind your application")

    def test_only_a_complete_number_above_the_highest_is_an_id(self):
        elsewhere = ScriptedServer(self, [response(200, "9")])
        program = self.start(ScriptedServer(self, [
            response(503, "9"), "", response(200, "<html>"), response(200, "99")[:-1], STALLED_BODY,
            response(200, str(2**63)), response(301, location=f"http://{elsewhere.address}/"),
            SEVEN]).address)
        self.assertEqual(("7", 0), (program.ask("next"), elsewhere.connections))
        self.assertRegex(program.ask("next"), "^refused 409 .*behind your id 7")

    def test_every_id_raises_the_highest(self):
        server = ScriptedServer(self, [response(200, text) for text in "7989"])
        program = self.start(server.address)
        program.ask("sequence", NAME, 5)
        behind = ("refused 409 the sequence is behind your id 9, and the node ignores that. "
                  "Install ticketd 1.3.0 or later")
        self.assertEqual(["7", "9", behind, behind], [program.ask("next") for _ in range(4)])

    def test_one_node_that_refuses_or_is_silent_is_passed_over_and_not_asked_again(self):
        servers = [ScriptedServer(self, script) for script in (
            [response(401)], [SILENCE], [SEVEN, response(200, "8"), response(401)])]
        program = self.start(*(server.address for server in servers))
        self.assertEqual(["7", "8"], [program.ask("next") for _ in range(2)])
        self.assertEqual([1, 1, 2], [len(server.requests) for server in servers])
        self.assertEqual("refused 401", program.ask("next"))

    def test_a_node_with_tls_needs_trust_and_the_permission(self):
        cluster = self.new_cluster()
        authority = Authority(cluster.directory, "ours")
        certificate, key = authority.issue("node")
        users = Users(cluster.directory / "access", shop="take lock:mine")
        node = cluster.add(1, "--tls-cert", certificate, "--tls-key", key,
                           "--access", users.file).start()
        settings = {"scheme": "https", "TOKEN": users.secrets["shop"] + "\n"}
        program = self.start(node.http, **settings, **self.trusting(authority))
        self.assertEqual("1", program.ask("next"))
        self.assertRegex(program.ask("lock", "mine", 60, 60), r"^\d+$")
        self.assertRegex(program.ask("lock", "other", 60, 60), "^refused 403")
        self.assertRegex(self.start(node.http, **settings).ask("next"), f"^failed .*{node.http}")

    def test_a_lock_is_renewed_and_a_waiter_keeps_its_place(self):
        node = self.new_cluster(1)[1]
        holder, waiter = self.start(node.http), self.start(node.http)
        self.assertIn("at least 1s", holder.ask("lock", NAME, 0, 60))
        number = holder.ask("lock", NAME, 5, 60)
        self.assertRegex(waiter.ask("lock", NAME, 5, 1), "^failed")
        wait_until(lambda: lock_at(node)["waiting"] == 0, "an empty queue")
        waiter.tell("lock", NAME, 5, 60)
        wait_until(lambda: lock_at(node)["waiting"] == 1, "the waiter")
        later = self.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            ["curl", "-sd", "owner=later&wait_ms=60000", f"{node.url}lock/{quote(NAME, safe='')}"]))
        self.addCleanup(later.kill)
        assert_holds(lambda: holder.ask("held") == "true", "the lock is held", 6)
        self.assertEqual([number, 2], [lock_at(node)[field] for field in ("number", "waiting")])
        self.assertEqual(["ok", "false"], [holder.ask("release"), holder.ask("held")])
        self.assertEqual(lock_at(node)["number"], waiter.answer())

    def test_a_late_grant_is_not_trusted(self):
        def late(_):
            time.sleep(3)
            return SEVEN
        server = ScriptedServer(self, [late, response(409), response(200, "8")])
        self.assertEqual("8", self.start(server.address).ask("lock", NAME, 3, 60))

    def assert_counts_from_the_request(self, renewals):
        arrivals, replies = [], iter([SEVEN] * renewals)

        def slow(request):
            reply = SEVEN if "poll=" in str(request) else next(replies, response(503))
            if reply == SEVEN:
                arrivals.append(time.monotonic_ns())
                time.sleep(0.3)
            return reply
        program = self.start(ScriptedServer(self, [slow]).address)
        self.assertEqual("7", program.ask("lock", NAME, 3, 60))
        program.ask("spin")
        self.assertLess(int(program.answer()), arrivals[-1] + 2 * 10**9)

    def test_a_slow_reply_does_not_extend_the_turn(self):
        self.assert_counts_from_the_request(renewals=0)
        self.assert_counts_from_the_request(renewals=1)

    def test_a_refused_renewal_ends_the_turn(self):
        server = ScriptedServer(self, [SEVEN, response(409), SEVEN])
        program = self.start(server.address)
        self.assertEqual("7", program.ask("lock", NAME, 12, 60))
        self.assertEqual(["ok", "false"], [program.ask("lost"), program.ask("held")])
        self.assertEqual(2, len(server.requests))

    def test_a_holder_that_is_cut_off_is_told_before_its_lock_expires(self):
        cluster = self.new_cluster(3)
        leader = cluster.leader()
        follower = next(node for node in cluster.running if node is not leader)
        program = self.start(follower.http)
        number = program.ask("lock", NAME, 6, 60)
        follower.pause()
        program.ask("lost")
        self.assertEqual(number, lock_at(leader).get("number"))
        follower.resume()
        self.assertEqual("false", program.ask("held"))

    def test_the_first_check_after_a_freeze_tells_of_the_loss(self):
        node = self.new_cluster(1)[1]
        program = self.start(node.http)
        for _ in range(6):  # in some rounds, the renewing thread wakes up first
            program.ask("lock", NAME, 2, 60)
            program.ask("spin")
            program.send_signal(signal.SIGSTOP)
            number = lock_at(node, "owner=next&wait_ms=60000", "POST")["number"]
            taken = time.monotonic_ns()
            program.send_signal(signal.SIGCONT)
            self.assertLess(int(program.answer()), taken)
            program.ask("release")
            self.assertEqual("next", lock_at(node)["owner"])
            lock_at(node, f"owner=next&number={number}", "DELETE")


class Java(Go):
    build = staticmethod(build_java)

    @staticmethod
    def trusting(authority):
        store = authority.file.with_suffix(".p12")
        output_of("keytool", "-importcert", "-noprompt", "-file", authority.file,
                  "-keystore", store, "-storepass", "public")
        return {"JDK_JAVA_OPTIONS": f"-Djavax.net.ssl.trustStore={store} "
                                    "-Djavax.net.ssl.trustStorePassword=public"}


if __name__ == "__main__":
    main()
