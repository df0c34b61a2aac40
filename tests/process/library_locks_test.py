#!/usr/bin/python3
"""The rules that the locks of both libraries share. Each case runs both languages side by side."""

import contextlib
import itertools
import json
import re
import subprocess
import sys
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from urllib.parse import parse_qsl

from support.figures import report
from support.harness import ProcessTest, main, wait_until
from support.http_client import Connection, curl, request_bytes
from support.libraries import environment
from support.node import ROOT, Log
from support.pace import assert_holds
from support.packages import require
from support.scripted_server import KEEP_OPEN, SILENCE, ScriptedServer, response
from support.tiers import tier

DRIVERS = Path(__file__).parent / "drivers"
COMMANDS = {"python": [sys.executable, "-uB", DRIVERS / "lock_driver.py"],
            "node": ["node", DRIVERS / "lock_driver.mjs"]}
PLACE_SECONDS = 12


class User:
    """A process that holds or watches the lock which is named after its language."""

    def __init__(self, test, language, urls, action, *arguments):
        self._process = test.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            [*COMMANDS[language], action, language, *map(str, arguments)],
            env=environment(TICKETD_NODES=",".join(urls), TICKETD_RETRY_SECONDS=6,
                            PYTHONPATH=ROOT / "clients/python"),
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.STDOUT))
        test.addCleanup(self._process.kill)
        self.log = Log()
        self.log.follow(self._process.stdout)

    def says(self, pattern):
        self.log.wait(lambda: self.log.find(pattern), 30)
        found = re.search(pattern, "\n".join(self.log.lines), re.MULTILINE)
        assert found, f"{pattern} is not in {self.log.lines}"
        return found[0]

    def number(self):
        return int(self.says(r"^holds \d+").split()[1])

    def is_lost(self):
        self._process.stdin.write(b"?\n")
        self._process.stdin.flush()
        return self.says("^answer: .*") == "answer: gone"

    def kill(self):
        self._process.kill()
        self._process.wait()

    def connections(self):
        """Looks twice, because one may replace another during a look."""
        def look():
            for file in Path(f"/proc/{self._process.pid}/fd").iterdir():
                with contextlib.suppress(FileNotFoundError):
                    yield str(file.readlink())
        return sum(name.startswith("socket:") for name in set(look()) & set(look()))

    def release(self):
        with self._process.stdin as stream:
            stream.write(b"\n")
        assert self._process.wait(30) == 0, self.log.lines


def in_both_languages(step):
    require("node", "nodejs")
    with ThreadPoolExecutor() as pool:
        return dict(zip(COMMANDS, pool.map(step, COMMANDS)))


def shown(node, name):
    reply = curl("-H", "Accept: application/json", f"{node.url}lock/{name}")
    return json.loads(reply.body) if reply.status == 200 else {}


def wait_for_queue(node, name, length):
    wait_until(lambda: shown(node, name).get("waiting") == length, f"{length} waiters for {name}")


class OnNodes(ProcessTest):
    def test_waiters_keep_their_places_and_the_holder_its_lock_while_their_node_is_frozen(self):
        cluster = self.new_cluster(3)
        self.take_turns_beside(cluster, [cluster.leader()])

    @tier("long")
    def test_waiters_keep_their_places_if_their_next_two_nodes_freeze(self):
        cluster = self.new_cluster(5)
        self.take_turns_beside(cluster, cluster.followers()[:2])

    def take_turns_beside(self, cluster, frozen):
        """Freezes these nodes just after the waiters have joined the queue at the leader."""
        nodes = [cluster.leader(), *cluster.followers()]
        healthy, urls = nodes[-1], [node.url for node in nodes]
        pool = self.enterContext(ThreadPoolExecutor())

        def line_up(language):
            holder = User(self, language, urls, "hold", 20)
            watcher = User(self, language, urls, "watch")
            watcher.says(f"^{holder.number()} {language}$")
            waiter = User(self, language, urls, "hold", 600)
            wait_for_queue(healthy, language, 1)
            last = pool.submit(curl, "-d", "owner=last&wait_ms=60000",
                               f"{healthy.url}lock/{language}", timeout_s=70)
            wait_for_queue(healthy, language, 2)
            return holder, waiter, last, watcher

        def take_turns(language):
            holder, waiter, last, watcher = users[language]
            assert_holds(lambda: waiter.connections() <= 2, f"two connections in {language}",
                         PLACE_SECONDS + 4)
            self.assertEqual((None, []), (holder.log.find("lost"), waiter.log.lines))
            holder.release()
            watcher.says(f"^{waiter.number()} {language}$")
            self.assertGreater(shown(healthy, language)["expires_in_ms"], 500_000)
            waiter.release()
            self.assertGreater(int(last.result().body), waiter.number())
            changes = [line for line in watcher.log.lines if line[0].isdigit()]
            self.assertEqual(sorted(set(changes)), changes)

        users = in_both_languages(line_up)
        for node in frozen:
            node.pause()
            self.addCleanup(node.resume)
        in_both_languages(take_turns)

    def test_a_waiter_that_was_killed_after_several_requests_is_passed_over(self):
        def pass_over(language):
            holder = User(self, language, urls, "hold", 600)
            holder.number()
            killed = User(self, language, urls, "hold", 600)
            wait_for_queue(node, language, 1)
            assert_holds(lambda: killed.connections() <= 2, "two connections", 7.5)
            killed.kill()
            holder.release()
            wait_until(lambda: not shown(node, language), "a free lock")
        node = self.new_cluster(1)[1]
        urls = 3 * [node.url]
        in_both_languages(pass_over)
        self.assertIn("\nticketd_locks_expired_total 0\n", curl(f"{node.url}metrics").text)

    def test_an_older_poll_gets_the_lock_if_the_node_of_the_newest_is_frozen(self):
        def poll(node, query):
            connection = self.enterContext(Connection(node.http_endpoint))
            connection.send(request_bytes("POST", f"/lock/a?wait_ms=3600000&{query}"))
            return connection
        cluster = self.new_cluster(3)
        healthy, frozen = cluster.leader(), cluster.followers()[0]
        number = poll(healthy, "owner=first&ttl_ms=600000").response().text
        newest = poll(frozen, "owner=waiter&ttl_ms=600000&poll=2")
        wait_for_queue(healthy, "a", 1)
        frozen.pause()
        self.addCleanup(frozen.resume)
        older = poll(healthy, "owner=waiter&poll=1")
        poll(healthy, "owner=last")
        wait_for_queue(healthy, "a", 2)
        curl("-X", "DELETE", f"{healthy.url}lock/a?owner=first&number={number}")
        self.assertEqual(200, older.response().status)
        newest.close()
        frozen.resume()
        assert_holds(lambda: shown(healthy, "a")["owner"] == "waiter", "the lock is held", 2)

    def test_a_waiter_that_gives_up_leaves_the_queue(self):
        def give_up(language):
            curl("-d", "owner=other&ttl_ms=600000", f"{node.url}lock/{language}")
            for seconds in (0, 3.5):
                began = time.monotonic()
                User(self, language, [node.url], "hold", 10, seconds).says("^LockHeld")
                self.assertGreater(time.monotonic() - began, seconds)
                self.assertEqual(0, shown(node, language)["waiting"])
        node = self.new_cluster(1)[1]
        in_both_languages(give_up)

    def test_candidates_and_watchers_wait_through_an_outage(self):
        def begin(language):
            users = User(self, language, urls, "hold", 60), User(self, language, urls, "watch")
            users[0].says("still waiting for the lock")
            users[1].says("cannot see who holds")
            return users
        node = self.new_cluster(1)[1]
        urls = [node.url]
        node.kill()
        waiting = in_both_languages(begin)
        node.rejoin()
        for candidate, watcher in waiting.values():
            watcher.says(f"^{candidate.number()} ")
            watcher.log.lines.clear()
            candidate.release()
            watcher.says("^free")


def parameters_of(request):
    return dict(parse_qsl(request.target.partition("?")[2]))


def granted(request, after_seconds=0):
    threading.Event().wait(after_seconds)
    return response(200, json.dumps({"held": True, "number": str(2**62 + 1),
                                     "owner": parameters_of(request)["owner"]}))


def refused(status, name, retry=False, **values):
    return response(status, json.dumps({"name": name, "detail": name, "retry": retry, **values}))


HELD = refused(409, "lock-held", True, keeps_place=True)
# The same from a node before 1.3.0, or from a cluster that has not activated log format 10.
HELD_WITHOUT_POLLS = refused(409, "lock-held", True)


class WithScriptedServers(ProcessTest):
    def holder(self, language, ttl, *script):
        server = ScriptedServer(self, script)
        return User(self, language, [f"http://{server.address}"], "hold", ttl), server.requests

    def test_a_holder_without_answers_is_told_before_its_lock_expires(self):
        def lose(language, replies, asks):
            arrivals = []

            def slowly(request):
                arrivals.append(time.monotonic())
                return granted(request, 2)
            holder, requests = self.holder(language, 9, *[slowly] * replies, SILENCE)
            if asks:
                # The 6 s that the holder trusts its lock begin with the request, not with the
                # reply. So they are over, however late the question arrives.
                wait_until(lambda: len(arrivals) == replies and time.monotonic() > arrivals[-1] + 6,
                           "two thirds of the time to live")
                self.assertTrue(holder.is_lost())
            holder.says("^lost$")
            seconds = time.monotonic() - arrivals[-1]
            self.assertGreaterEqual(seconds, 4.1)
            report("a library's notice that a lock of 9 s is lost, s", seconds)
            self.assertEqual({(str(2**62 + 1), "9000")}, {
                (each["number"], each["ttl_ms"]) for each in map(parameters_of, requests[1:])})
        for replies, asks in itertools.product((1, 2), (False, True)):
            in_both_languages(partial(lose, replies=replies, asks=asks))

    def test_a_holder_has_time_to_pass_over_two_silent_nodes(self):
        def hold(language):
            holder, requests = self.holder(language, 12, granted, granted, SILENCE, SILENCE,
                                           granted)
            wait_until(lambda: len(requests) > 5 or holder.log.find("lost"), "two renewals")
            self.assertIsNone(holder.log.find("lost"))
        in_both_languages(hold)

    def test_a_caller_that_does_not_wait_passes_over_a_silent_node(self):
        def hold(language):
            urls = [f"http://{ScriptedServer(self, [it]).address}" for it in (SILENCE, granted)]
            self.assertEqual(2**62 + 1, User(self, language, urls, "hold", 10, 0).number())
            proxy = f"http://{ScriptedServer(self, [SILENCE, granted]).address}"
            self.assertEqual(2**62 + 1, User(self, language, [proxy], "hold", 10, 0).number())
        in_both_languages(hold)

    def test_a_renewal_may_be_as_slow_as_the_take(self):
        def hold(language):
            holder, requests = self.holder(language, 9, lambda request: granted(request, 1.6))
            wait_until(lambda: len(requests) > 4 or holder.log.find("lost"), "four renewals")
            self.assertIsNone(holder.log.find("lost"))
        in_both_languages(hold)

    def test_a_refused_renewal_is_a_loss_at_once_but_a_failed_one_is_repeated(self):
        def lose(language):
            holder, requests = self.holder(language, 10, granted, refused(503, "busy", True),
                                           response(200, "{}"), refused(409, "not-lock-holder"))
            holder.says("lost the lock .*not-lock-holder")
            self.assertEqual(4, len(requests))
        in_both_languages(lose)

    def test_a_lock_that_was_granted_in_the_queue_counts_only_after_a_renewal(self):
        def wait(language):
            holder, requests = self.holder(language, 600, HELD, granted, granted,
                                           refused(409, "not-lock-holder"), granted)
            self.assertEqual(2**62 + 1, holder.number())
            # Only a renewal may ask for long, because a delayed take gets the lock for nobody.
            take, renewal = (False, "10000"), (True, "600000")
            self.assertEqual([take, take, take, renewal, take, renewal], [
                ("number" in it, it["ttl_ms"]) for it in map(parameters_of, requests)])
        in_both_languages(wait)

    def test_a_waiter_passes_over_a_node_that_refuses_it(self):
        def wait(language):
            scripts = ([refused(401, "wrong-token")],
                       [HELD, refused(503, "busy", True), granted])
            urls = [f"http://{ScriptedServer(self, it).address}" for it in scripts]
            self.assertEqual(2**62 + 1, User(self, language, urls, "hold", 600).number())
        in_both_languages(wait)

    def test_a_waiter_counts_its_polls_and_leaves_busy_and_silent_nodes_whatever_its_timeout(self):
        def wait(language):
            busy = refused(503, "busy", True).replace("Connection: close", KEEP_OPEN)
            server = ScriptedServer(self, [HELD, busy, busy, SILENCE, SILENCE, granted])
            waiter = User(self, language, 5 * [f"http://{server.address}"], "hold", 600, 600, 600)
            wait_until(lambda: len(server.requests) >= 5, "two silent polls")
            self.assertLessEqual(waiter.connections(), 2)
            waiter.number()
            self.assertEqual(list("12345"),
                             [parameters_of(each)["poll"] for each in server.requests[1:6]])
        in_both_languages(wait)

    def test_a_cluster_that_ignores_polls_gets_no_waiter_and_the_error_says_what_to_do(self):
        def wait(language):
            servers = [ScriptedServer(self, [HELD_WITHOUT_POLLS]) for _ in range(3)]
            urls = [f"http://{server.address}" for server in servers]
            User(self, language, urls, "hold", 10, 0).says("^LockHeld")
            User(self, language, urls, "hold", 10).says(
                "^OldLogFormat: .*Install ticketd 1.3.0 .*ticketd upgrade")
            for server in servers:
                self.assertEqual({False}, {"wait_ms" in it.target for it in server.requests})
        in_both_languages(wait)

    def test_a_node_that_does_not_know_the_log_format_yet_ends_no_wait(self):
        def wait(language):
            for scripts in ([[HELD_WITHOUT_POLLS, HELD_WITHOUT_POLLS, HELD, granted]],
                            [[HELD_WITHOUT_POLLS, HELD_WITHOUT_POLLS, SILENCE], [HELD, granted]]):
                urls = [f"http://{ScriptedServer(self, it).address}" for it in scripts]
                self.assertEqual(2**62 + 1, User(self, language, urls, "hold", 600).number())
        in_both_languages(wait)

    def test_the_refusal_of_an_old_node_says_what_to_install(self):
        def fail(language):
            for version, is_old in {"0.1.0": True, "1.0.0+1748.ge35b860f": True, "1.2.0": True,
                                    "1.3.0": False, "1.10.0": False, "2.0.0": False}.items():
                reply = response(400, "unknown parameter").replace(
                    "\r\n", f"\r\nServer: ticketd/{version}\r\n", 1)
                error = self.holder(language, 10, reply)[0].says("^Refusal: 400 unknown.*")
                self.assertEqual(is_old, "Install ticketd 1.3.0" in error, error)
        in_both_languages(fail)

    def test_late_replies_and_final_refusals_end_the_wait(self):
        def fail(language):
            self.holder(language, 1, lambda request: granted(request, 0.4))[0].says("^Unavailable")
            self.holder(language, 10, HELD, refused(403, "forbidden"))[0].says("^Forbidden")
        in_both_languages(fail)


if __name__ == "__main__":
    main()
