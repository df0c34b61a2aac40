#!/usr/bin/python3
"""What kills and power cuts do at each durability level, and how nodes recover from them."""

import filecmp
import os
import re
import shutil
import subprocess

from support.harness import TIMING, ProcessTest, main, wait_until
from support.http_client import Connection, NoAnswer, NotConnected, curl, request_bytes, ticket
from support.node import LEARNER, VOTER, ticketd
from support.packages import require
from support.redis_client import redis_cli

# Bind-mounts the file $0 over the kernel's boot id, then runs the command.
AS_IF_BOOTED = 'mount --bind "$0" /proc/sys/kernel/random/boot_id && exec "$@"'


class DurabilityTest(ProcessTest):
    def under_boot(self, cluster, name):
        """Returns a command prefix that makes a node see `name` as the kernel's boot id."""
        file = cluster.directory / name
        file.write_text(name + "\n")
        root = [] if os.geteuid() == 0 else ["--map-root-user"]
        prefix = ["unshare", "--mount", *root, "sh", "-c", AS_IF_BOOTED, str(file)]
        require("mount", "mount")
        tried = subprocess.run([*prefix, "true"], capture_output=True, text=True, check=False)
        if tried.returncode != 0:
            self.skipTest(f"cannot replace the boot id: {tried.stderr.strip()}")
        return prefix

    def begin(self, size, *options):
        cluster = self.new_cluster(0, *options)
        for node_id in range(1, size + 1):
            node = cluster.add(node_id, under=self.under_boot(cluster, "first"))
            node.start() if node_id == 1 else node.join(cluster[1])
        cluster.wait_voters(*range(1, size + 1))
        return cluster

    def cut_power(self, cluster, node, boot="second"):
        """Simulates a power cut: kills the node, and makes its next start look like one after a
        reboot."""
        node.kill()
        node.under = self.under_boot(cluster, boot)

    def recover(self, node, *arguments):
        return ticketd("recover", "--path", node.directory, *arguments)


class Levels(DurabilityTest):
    def incarnation(self, node):
        return node.status()["incarnation"]

    def test_after_a_power_cut_a_node_rejoins_as_a_new_incarnation(self):
        for level in ("medium", "low"):
            with self.subTest(level):
                cluster = self.begin(3, "--durability", level)
                self.assertEqual([1, 2, 3], [ticket(cluster[1]) for _ in range(3)])
                cut = cluster.leader()
                before = self.incarnation(cut)
                self.cut_power(cluster, cut)
                self.assertEqual(4, ticket(cluster.leader()))
                cut.rejoin(wait=False)
                cut.wait_line("a power cut or a failed flush may have lost")
                cut.wait_line(VOTER)
                cluster.wait_voters(1, 2, 3)
                self.assertGreater(self.incarnation(cut), before)
                self.assertEqual(5, ticket(cut))
                cluster.wait_equal()

    def test_after_a_power_cut_a_permanent_learner_rejoins_as_a_learner(self):
        cluster = self.begin(1, "--durability", "medium")
        learner = cluster.add(2, under=self.under_boot(cluster, "first"))
        learner.join(cluster[1], "--learner")
        before = self.incarnation(learner)
        self.cut_power(cluster, learner)
        learner.rejoin(wait=False)
        learner.wait_line("a power cut or a failed flush may have lost")
        learner.wait_line(LEARNER)
        self.assertEqual("learner", cluster.members()[2]["suffrage"])
        self.assertGreater(self.incarnation(learner), before)

    def test_a_learner_that_was_promoted_during_a_power_cut_rejoins_as_a_voter(self):
        cluster = self.new_cluster(0, "--durability", "medium")
        leader = cluster.add(1, redis=True).start()
        learner = cluster.add(2, under=self.under_boot(cluster, "first"))
        learner.join(leader, "--learner")
        self.cut_power(cluster, learner)
        self.assertIn("has not caught up", redis_cli(leader, "RAFT.ADDVOTER", 2, learner.peer))
        learner.rejoin(wait=False)
        learner.wait_line("a power cut or a failed flush may have lost")
        cluster.wait_voters(1, 2)

    def test_a_rejoin_after_a_power_cut_may_be_interrupted_at_any_point(self):
        cluster = self.begin(3, "--durability", "medium")
        cut = cluster.followers()[0]
        self.cut_power(cluster, cut)
        for lines in range(1, 60):
            cut.rejoin(wait=False)
            more = cut.log.wait(lambda: len(cut.log.lines) - cut.first_line > lines, 5)
            cut.kill()
            if cut.logged(VOTER) or not more:
                break
        cut.rejoin(wait=False)
        cluster.wait_voters(1, 2, 3)
        cluster.wait_equal()

    def test_a_node_rejoins_if_a_second_power_cut_hits_before_it_receives_any_log_entry(self):
        cluster = self.begin(3, "--durability", "medium")
        cut = cluster.followers()[0]
        self.cut_power(cluster, cut)
        # Advertise an unreachable address. The node is then admitted, but gets no log entries.
        cut.advertise = "127.0.0.77"
        cut.rejoin(wait=False)
        cut.wait_line("waiting for the leader to connect")
        self.cut_power(cluster, cut, "third")
        cut.advertise = None
        cut.rejoin(wait=False)
        cut.wait_line(VOTER)
        cluster.wait_voters(1, 2, 3)
        cluster.wait_equal()

    def test_a_node_that_was_removed_after_a_power_cut_does_not_rejoin(self):
        cluster = self.begin(3, "--durability", "medium")
        cluster.lead(cluster[1])
        self.cut_power(cluster, cluster[3])
        self.assert_exit(0, cluster[1].ticketd("remove", 3))
        cluster[3].rejoin(wait=False)
        self.assertEqual(3, cluster[3].wait_exit())
        cluster[3].wait_line("this node was removed from the cluster")
        cluster.wait_voters(1, 2)

    def test_a_node_that_was_replaced_after_a_power_cut_does_not_rejoin(self):
        cluster = self.begin(3, "--durability", "medium")
        cluster.lead(cluster[1])
        before = cluster[3]
        self.cut_power(cluster, before)
        after = cluster.add(3, directory=cluster.directory / "successor")
        after.join(cluster[1], "--replace")
        cluster.wait_voters(1, 2, 3)
        before.rejoin(wait=False)
        self.assertEqual(3, before.wait_exit())
        cluster.wait_voters(1, 2, 3)
        self.assertTrue(after.running)

    def test_a_node_that_stops_cleanly_before_a_reboot_keeps_its_incarnation(self):
        cluster = self.begin(3, "--durability", "medium")
        node = cluster.followers()[0]
        before = self.incarnation(node)
        node.kill()
        node.rejoin()
        self.assertEqual(0, node.stop())
        node.under = self.under_boot(cluster, "second")
        node.rejoin()
        cluster.wait_voters(1, 2, 3)
        self.assertEqual(before, self.incarnation(node))

    def test_at_high_durability_a_node_keeps_its_incarnation_after_a_power_cut(self):
        cluster = self.begin(3, "--durability", "high")
        node = cluster.followers()[0]
        before = self.incarnation(node)
        self.cut_power(cluster, node)
        node.rejoin()
        cluster.wait_voters(1, 2, 3)
        self.assertEqual(before, self.incarnation(node))

    def test_a_cluster_needs_the_recover_command_after_a_majority_lost_power(self):
        cluster = self.begin(3, "--durability", "medium")
        self.assertEqual([1, 2, 3], [ticket(cluster[1]) for _ in range(3)])
        for node in (cluster[1], cluster[2], cluster[3]):
            self.cut_power(cluster, node)
            node.rejoin(wait=False)
        for node_id in (1, 2, 3):
            cluster[node_id].wait_line("waiting to be admitted: no leader answered")
        running = self.recover(cluster[1], "--forward", "clock", "--yes")
        self.assert_exit(1, running, "is running: stop it first")
        cluster[1].kill()
        asked = self.assert_exit(1, self.recover(cluster[1], "--forward", "clock"),
                                 "nothing was changed: add --yes")
        self.assertRegex(asked.err, r"\(unnamed\)  3 -> \d{16}\n")
        self.assertRegex(asked.err, r"all new named sequences will start at \d{16}")
        self.assert_exit(0, self.recover(cluster[1], "--forward", 500, "--yes"))
        cluster[1].rejoin()
        self.assertEqual(504, ticket(cluster[1]))
        cluster.wait_voters(1, 2, 3)
        cluster.wait_equal()
        self.assertEqual(505, ticket(cluster[3]))

    def test_the_only_node_of_a_cluster_suggests_the_recover_command_after_a_power_cut(self):
        cluster = self.begin(1, "--durability", "low")
        self.assertEqual(1, ticket(cluster[1]))
        self.cut_power(cluster, cluster[1])
        cluster[1].rejoin(wait=False)
        cluster[1].wait_line("Run 'ticketd recover --forward clock' first")
        self.assertEqual(1, cluster[1].wait_exit())
        self.assert_exit(0, self.recover(cluster[1], "--forward", 9, "--yes"))
        cluster[1].rejoin()
        self.assertEqual(11, ticket(cluster[1]))

    def test_the_recover_command_fails_while_the_other_members_have_a_leader(self):
        cluster = self.begin(3, "--durability", "medium")
        cut = cluster.followers()[0]
        self.cut_power(cluster, cut)
        self.assert_exit(1, self.recover(cut, "--forward", "clock", "--yes"), "still have a leader")
        cut.rejoin(wait=False)
        cut.wait_line(VOTER)
        cluster.wait_voters(1, 2, 3)

    def test_a_recovery_advances_the_ticket_counter_even_if_no_ticket_was_ever_issued(self):
        cluster = self.begin(1, "--durability", "low")
        self.cut_power(cluster, cluster[1])
        self.assert_exit(0, self.recover(cluster[1], "--forward", 9, "--yes"))
        cluster[1].rejoin()
        self.assertEqual(10, ticket(cluster[1]))

    def test_sequences_that_a_recovered_node_does_not_know_start_at_a_safe_number(self):
        cluster = self.begin(1, "--durability", "low")
        node = cluster[1]

        def take(key):
            return int(self.assert_exit(0, node.ticketd("next", key)).out)

        self.assertEqual(0, take("known"))
        node.stop()
        self.assert_exit(0, self.recover(node, "--forward", 1000, "--yes"))
        node.rejoin()
        # The log has no record of the sequence "lost". It might have been used before the recovery,
        # so it must start at 1000.
        self.assertEqual([1000, 1001, 1001], [take("lost"), take("lost"), take("known")])
        new = node.url + "seq/new"
        self.assertEqual("-1", curl(new).text)
        for number, expected in ((998, 409), (999, 200)):
            self.assertEqual(expected, curl("-X", "PUT", "-d", number, new).status)
        self.assertEqual(1000, take("new"))
        node.stop()
        self.assert_exit(0, self.recover(node, "--forward", 1000, "--yes"))
        node.rejoin()
        wait_until(lambda: node.status()["beginning"] == 2000, "the second recovery to be applied")
        self.assertEqual([2000, 2002, 2001], [take("newer"), take("lost"), take("new")])
        # A new member learns from the log at which number new sequences start.
        cluster.add(2).join(node)
        cluster.wait_voters(1, 2)
        cluster.lead(cluster[2])
        self.assertEqual(2000, take("newest"))
        cluster.wait_equal()

    def test_the_recover_command_fails_if_there_is_no_data(self):
        cluster = self.new_cluster(0)
        self.assert_exit(1, self.recover(cluster.add(1), "--forward", "clock", "--yes"),
                         "nothing to recover")

    def test_nodes_warn_if_their_durability_levels_differ(self):
        cluster = self.begin(1, "--durability", "medium")
        cluster.add(2)
        cluster[2].options = ["--durability", "high"]
        cluster[2].join(cluster[1])
        cluster.wait_voters(1, 2)
        cluster[2].wait_line("member 1 runs with --durability medium, this node with high")
        cluster[1].wait_line("member 2 runs with --durability high, this node with medium")

        def levels():
            return [member["durability"] for member in cluster[1].status()["members"]]
        wait_until(lambda: levels() == ["medium", "high"], "the levels in the status")


# Paths of the unnamed sequence and of four named sequences. The names refer to the time when the
# test copies the data directories, one after the other: OLD is created before the first copy,
# BETWEEN between two copies, and NEW after the last copy. GONE is deleted after the last copy.
TICKETS, OLD, BETWEEN, GONE, NEW = "/", "/seq/old", "/seq/between", "/seq/gone", "/seq/new"
EVERY = (TICKETS, OLD, BETWEEN, GONE, NEW)
FORWARD = 1000  # more than is lost


class LostNumbers(DurabilityTest):
    """Power cuts that lose issued numbers, simulated by restoring an old copy of each data
    directory."""

    def setUp(self):
        self.issued = {}  # the last number that was issued from each sequence

    def ask(self, node, method, *paths):
        """Pipelines these requests, and retries those that fail. Returns (path, text) of each
        response."""
        answers = []

        def done():
            left = [path for path in paths if path not in dict(answers)]
            try:
                with Connection(node.http_endpoint) as connection:
                    connection.send(b"".join(request_bytes(method, path) for path in left))
                    for path in left:
                        response = connection.response()
                        # 404: the sequence to delete does not exist.
                        if response.status in (200, 404):
                            answers.append((path, response.text))
            except (NotConnected, NoAnswer):
                pass
            return len(answers) == len(paths)
        wait_until(done, lambda: f"{method} {paths} at node {node.id}: {answers}")
        return answers

    def take(self, node, *paths):
        """Takes a number from each sequence. It must be larger than all that were issued before."""
        for path, text in self.ask(node, "POST", *paths):
            self.assertGreater(int(text), self.issued.get(path, -1), path)
            self.issued[path] = int(text)

    def freeze(self, node):
        node.pause()
        # Wait until all threads of the node have stopped.
        os.waitid(os.P_PID, node.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def copy_of(self, node):
        return node.directory.with_suffix(".copy")

    def copy(self, node):
        """Copies the data directory. Until the next checkpoint completes, a power cut could roll
        the node back to this copy."""
        shutil.rmtree(self.copy_of(node), ignore_errors=True)
        self.freeze(node)
        shutil.copytree(node.directory, self.copy_of(node))
        node.resume()

    def may_be_left(self, node):
        """Returns True if a power cut could still roll the node back to the copy, which is the case
        until the next checkpoint."""
        return filecmp.cmp(node.directory / "data.mdb", self.copy_of(node) / "data.mdb",
                           shallow=False)

    def issue_and_copy(self, leader, followers):
        """Copies the data directories, then issues numbers that no copy contains, and pauses all
        nodes. Returns True if a power cut could still lose these numbers, or False if a checkpoint
        has saved them."""
        self.ask(leader, "DELETE", BETWEEN, GONE, NEW)  # from an earlier attempt
        for path in (BETWEEN, GONE, NEW):
            self.issued.pop(path, None)
        self.take(leader, TICKETS, OLD, GONE)
        self.copy(followers[0])
        self.take(leader, TICKETS, OLD, BETWEEN)
        self.copy(followers[1])
        self.take(leader, TICKETS, OLD, BETWEEN)
        self.copy(leader)  # this copy is the most recent one
        for _ in range(3):
            self.take(leader, *EVERY)
        self.ask(leader, "DELETE", GONE)
        nodes = (leader, *followers)
        for node in nodes:
            self.freeze(node)
        if all(self.may_be_left(node) for node in nodes):
            return True
        for node in nodes:
            node.resume()
        return False

    def cut_power_and_lose(self, cluster, node):
        self.cut_power(cluster, node)
        shutil.rmtree(node.directory)
        self.copy_of(node).rename(node.directory)

    def assert_issue_nothing(self, nodes):
        for node in nodes:
            asked = self.assert_exit(1, node.ticketd("next", "--request-timeout", 500))
            self.assertEqual("", asked.out)
            self.assertEqual(503, curl("-d", "", node.url).status)

    def inspect(self, node):
        """Returns the node's last log position and its last known numbers, as `ticketd recover`
        prints them."""
        printed = self.assert_exit(1, self.recover(node, "--forward", "clock"),
                                   "nothing was changed: add --yes").err
        self.assertIn("may have lost later entries", printed)
        index, term = re.search(r"log up to index (\d+) of term (\d+)", printed).groups()
        last = {TICKETS if name == "(unnamed)" else f"/seq/{name}": int(number)
                for name, number in re.findall(r"^ +(\S+)  (\d+) -> \d+$", printed, re.MULTILINE)}
        return (int(term), int(index)), last

    def test_no_number_is_issued_twice_even_if_all_nodes_lose_their_latest_writes(self):
        # Avoid elections with a long timeout (the default in slow builds), because voting flushes
        # the disk. A small --db-size keeps the journals quick to copy.
        patient = ("--election-timeout", 3000) if TIMING else ()
        cluster = self.begin(3, "--durability", "low", "--allow-delete", "--redirect", "proxy",
                             "--db-size", 16, *patient)
        leader, followers = cluster.leader(), cluster.followers()
        nodes = [leader, *followers]
        wait_until(lambda: self.issue_and_copy(leader, followers), "no checkpoint to follow", 40)
        for node in nodes:
            self.cut_power_and_lose(cluster, node)
        for node in nodes:
            node.rejoin(wait=False)
        for node in nodes:
            node.wait_line("waiting to be admitted: no leader answered")
        self.assert_issue_nothing(nodes)
        for node in nodes:
            self.assertEqual(0, node.stop())

        got = {}
        for node in nodes:
            got[node.id], last = self.inspect(node)
            self.assertNotIn(NEW, last)
            for path in EVERY:
                self.assertLess(last.get(path, -1), self.issued[path], "nothing was lost")
        for node in followers:
            self.assertLess(got[node.id], got[leader.id])

        # Without --forward, the same numbers would be issued again.
        still = cluster.add("still", directory=cluster.directory / "still")
        shutil.copytree(leader.directory, still.directory)
        self.assert_exit(0, self.recover(still, "--forward", 0, "--yes"))
        still.rejoin()
        for path, number in self.ask(still, "POST", *EVERY):
            self.assertLessEqual(int(number), self.issued[path], path)
        self.assertEqual(0, still.stop())

        self.assert_exit(0, self.recover(leader, "--forward", FORWARD, "--yes"))
        leader.rejoin()
        self.take(leader, *EVERY)
        for node in followers:
            node.rejoin(wait=False)
        for node in followers:
            node.wait_line(VOTER)
        cluster.wait_voters(1, 2, 3)
        for node in nodes:
            self.take(node, *EVERY)
        for node in followers:
            self.take(cluster.lead(node), *EVERY)
        cluster.wait_equal()


if __name__ == "__main__":
    main()
