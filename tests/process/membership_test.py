#!/usr/bin/python3
# ctest: sanitizers slow
"""Cluster membership: joining, leaving, removal, replacement, and new addresses."""

from support.checker import DONE
from support.harness import ProcessTest, main, scaled, wait_until
from support.http_client import curl, ticket
from support.load import Load
from support.node import LEADING, VOTER, ticketd
from support.suggested_commands import follow


class Joining(ProcessTest):
    def test_three_nodes_issue_tickets_starting_at_1(self):
        cluster = self.new_cluster(3)
        cluster.wait_voters(1, 2, 3)
        self.assertEqual([1, 2, 3, 4, 5, 6],
                         [ticket(cluster[node_id]) for node_id in (1, 2, 3, 3, 2, 1)])
        cluster.wait_equal()

    def test_a_node_joins_through_a_follower(self):
        cluster = self.new_cluster(2)
        follower = cluster.followers()[0]
        cluster.add(3).join(follower)
        cluster.wait_voters(1, 2, 3)
        self.assertEqual(1, ticket(cluster[3]))

    def test_a_joining_node_logs_what_it_is_waiting_for(self):
        cluster = self.new_cluster(1)
        # With two voters, there is no majority while one of them is paused.
        cluster.add(2).join(cluster[1])
        cluster[1].pause()
        cluster.add(3).join(cluster[2], wait=False)
        cluster[3].wait_line(r"asking \S+ to join")
        cluster[3].wait_line(r"waiting ")
        cluster[1].resume()
        cluster[3].wait_line(VOTER)
        cluster.wait_voters(1, 2, 3)

    def test_a_signal_stops_a_node_that_is_waiting_to_join(self):
        cluster = self.new_cluster(1)
        cluster[1].kill()
        joiner = cluster.add(2).join(cluster[1], wait=False)
        joiner.wait_line(r"asking \S+ to join")
        self.assertEqual(0, joiner.stop())
        cluster[1].rejoin()
        joiner.join(cluster[1])
        cluster.wait_voters(1, 2)

    def test_a_node_that_is_killed_at_any_point_of_its_join_can_join_again(self):
        cluster = self.new_cluster(1)
        self.assertEqual(1, ticket(cluster[1]))
        joiner = cluster.add(2)
        # Kills the node after its first log line, then after the second, and so on until the join
        # succeeds.
        for lines in range(1, 60):
            joiner.join(cluster[1], wait=False)
            first = joiner.log.wait(lambda: len(joiner.log.lines) - joiner.first_line > lines, 5)
            joiner.kill()
            if joiner.logged(VOTER) or not first:
                break
        joiner.rejoin(wait=False) if joiner.logged(VOTER) else joiner.join(cluster[1])
        cluster.wait_voters(1, 2)
        self.assertEqual(2, ticket(joiner))
        cluster.wait_equal()

    def test_a_node_that_is_killed_after_being_admitted_finishes_joining_on_restart(self):
        cluster = self.new_cluster(1)
        joiner = cluster.add(2).join(cluster[1], wait=False)
        wait_until(lambda: 2 in cluster.members(), "the admission")
        joiner.kill()
        joiner.rejoin()
        cluster.wait_voters(1, 2)

    def test_a_node_cannot_join_with_the_id_of_a_member_even_if_the_member_is_down(self):
        cluster = self.new_cluster(3)
        imposter = cluster.add(20)
        imposter.id = 3
        for state in ("alive", "dead"):
            if state == "dead":
                cluster[3].kill()
            imposter.join(cluster[1], wait=False)
            self.assertEqual(1, imposter.wait_exit())
            imposter.wait_line(r"id 3 belongs to an existing member.*--replace")
            self.assertFalse(imposter.directory.exists(), "a refused join must leave no data")
        cluster.nodes.pop(20)
        self.assertEqual({1, 2, 3}, set(cluster.members()))

    def test_a_member_that_answers_is_not_replaced(self):
        cluster = self.new_cluster(2, "--election-timeout", 3000)
        twin = cluster.add(20)
        twin.id = 2
        twin.join(cluster[1], "--replace", wait=False)
        twin.wait_line("member 2 at .* is alive: stop it")
        self.assertEqual(1, twin.wait_exit())
        cluster.nodes.pop(20)
        cluster.wait_voters(1, 2)

    def test_a_lost_node_is_replaced_with_the_same_id(self):
        cluster = self.new_cluster(3)
        before = cluster.members()[3]["incarnation"]
        cluster[3].kill()
        self.assertEqual(0, ticketd("drop", "--yes", "--path", cluster[3].directory).code)
        with Load([cluster[1], cluster[2]], clients=4) as load:
            cluster[3].join(cluster[1], "--replace")
            cluster.wait_voters(1, 2, 3)
        self.assertEqual([], load.violations())
        self.assertGreater(cluster.members()[3]["incarnation"], before)
        cluster.wait_equal()

    def test_the_cluster_learns_the_new_addresses_of_a_restarted_member(self):
        cluster = self.new_cluster(3)
        moved = cluster.followers()[0]
        moved.stop()
        moved.take_new_ports()
        moved.rejoin()
        wait_until(lambda: cluster.members()[moved.id]["peer"] == moved.peer, "the new address")
        self.assertEqual(moved.http, cluster.members()[moved.id]["http"])
        cluster.lead(moved)
        follower = cluster.followers()[0]
        self.assertEqual(moved.url, curl("-X", "POST", follower.url).headers["location"])


class Learners(ProcessTest):
    def test_the_health_check_warns_of_a_silent_learner_but_succeeds(self):
        cluster = self.new_cluster(1)
        learner = cluster.add(2).join(cluster[1], "--learner")

        def check():
            return self.assert_exit(0, cluster[1].ticketd("status", "--check")).out
        learner.kill()
        wait_until(lambda: "\nwarning: node 2 silent for" in check(), "a warning")
        self.assertEqual("healthy: 1 of 1 voters, may lose none", check().splitlines()[0])
        learner.rejoin()
        wait_until(lambda: "learner" not in check(), "the warning to end")

    def test_a_permanent_learner_becomes_a_voter_if_it_rejoins_without_the_learner_flag(self):
        cluster = self.new_cluster(2)
        learner = cluster.add(3).join(cluster[1], "--learner")
        self.assertEqual("learner", cluster.members()[3]["suffrage"])
        self.assertFalse(cluster.members()[3]["joining"])
        self.assertEqual(1, ticket(learner), "a learner forwards requests")
        self.assertEqual(200, curl(learner.url + "readyz").status)
        self.assertIn("healthy: 2 of 2 voters", learner.ticketd("status", "--check").out)
        self.assert_exit(1, learner.ticketd("transfer", 3), "node 3 is a learner")
        learner.kill()
        learner.rejoin()
        learner.stop()
        learner.join(cluster[1], "--learner")
        self.assertEqual("learner", cluster.members()[3]["suffrage"])
        learner.stop()
        other = self.new_cluster(1)
        learner.join(other[1])  # a node with data asks its own cluster, not the given one
        cluster.wait_voters(1, 2, 3)
        self.assertEqual([1], list(other.members()))
        learner.stop()
        learner.join(cluster[1], "--learner", wait=False)
        self.assertEqual(1, learner.wait_exit())
        learner.wait_line("node 3 is a voter, and cannot become a learner directly: .* leave")
        learner.rejoin()

    def test_a_learner_that_lost_its_disk_rejoins_as_a_learner(self):
        cluster = self.new_cluster(1)
        learner = cluster.add(2).join(cluster[1], "--learner")
        learner.kill()
        self.assertEqual(0, ticketd("drop", "--yes", "--path", learner.directory).code)
        learner.join(cluster[1], "--learner", "--replace")
        self.assertEqual({1: "voter", 2: "learner"},
                         {node_id: each["suffrage"] for node_id, each in cluster.members().items()})
        self.assert_exit(0, cluster[1].ticketd("remove", 2))
        self.assertEqual(3, learner.wait_exit())

    def test_if_all_voters_are_lost_a_learner_can_be_recovered_without_repeating_numbers(self):
        cluster = self.new_cluster(3)
        learner = cluster.add(4).join(cluster[1], "--learner")
        with Load(cluster.nodes.values()) as load:
            load.wait_done(scaled(2000, at_least=200))
            cluster.kill(cluster[1], cluster[2], cluster[3])
        learner.stop()
        before = [each.value for each in load.history() if each.outcome == DONE]
        self.assertEqual([], load.violations())
        for node_id in (1, 2, 3):
            cluster.nodes.pop(node_id)
        recovered = ticketd(*learner.command_line("recover", "--yes", "--forward", 100_000))
        self.assert_exit(0, recovered)
        learner.rejoin(wait=False).wait_line(LEADING)
        self.assertGreater(ticket(learner), max(before))
        cluster.add(5).join(learner)
        cluster.wait_voters(4, 5)


class Leaving(ProcessTest):
    def leave(self, node, *options):
        return ticketd("leave", "--path", node.directory, *options)

    def test_a_running_node_leaves_the_cluster(self):
        cluster = self.new_cluster(3)
        for node in (cluster.followers()[0], cluster.leader()):
            self.assert_exit(0, self.leave(node))
            self.assertEqual(0, node.wait_exit())
            self.assertNotIn(node.id, cluster.members())
            self.assertEqual(["left"], [file.name for file in node.directory.iterdir()])
        last = cluster.leader()
        cluster.wait_voters(last.id)
        self.assertEqual(1, ticket(last))

    def test_the_leave_command_works_for_a_node_that_is_not_running(self):
        cluster = self.new_cluster(3)
        node = cluster.followers()[0]
        node.kill()
        self.assert_exit(0, self.leave(node))
        self.assertNotIn(node.id, cluster.members())
        self.assertEqual(["left"], [file.name for file in node.directory.iterdir()])

    def test_the_last_voter_cannot_leave(self):
        cluster = self.new_cluster(1)
        self.assertEqual(1, ticket(cluster[1]))
        self.assert_exit(1, self.leave(cluster[1]), "last voter")
        self.assertEqual(2, ticket(cluster[1]))
        cluster[1].stop()
        self.assert_exit(1, self.leave(cluster[1]))
        cluster[1].rejoin()
        self.assertEqual(3, ticket(cluster[1]))

    def test_the_leave_command_changes_nothing_if_there_is_no_leader(self):
        cluster = self.new_cluster(3)
        follower, other = cluster.followers()
        cluster.kill(other, cluster.leader())
        for running in (True, False):
            if not running:
                follower.kill()
            answer = self.leave(follower, "--request_timeout", 1000)
            self.assert_exit(1, answer, "nothing was changed")
            self.assertEqual(running, follower.running)
            self.assertTrue(any(follower.directory.iterdir()))
        for node in cluster.nodes.values():
            node.rejoin(wait=False)
        cluster.wait_voters(1, 2, 3)
        self.assertEqual(1, ticket(follower))

    def test_a_removed_node_exits_with_3(self):
        cluster = self.new_cluster(3)
        node = cluster.followers()[0]
        self.assert_exit(0, cluster.leader().ticketd("remove", node.id))
        self.assertEqual(3, node.wait_exit())
        node.wait_line("was removed from the cluster")
        self.assertNotIn(node.id, cluster.members())
        # The removed node exits with 3 at every start.
        node.rejoin(wait=False)
        self.assertEqual(3, node.wait_exit(30))
        # Without its old data, the node may join again as a new incarnation.
        self.assert_exit(0, ticketd("drop", "--yes", "--path", node.directory))
        node.join(cluster.leader())
        cluster.wait_voters(1, 2, 3)

    def join_as_daemon(self, node, contact):
        return ticketd(*node.command_line("join", contact.peer, "--id", node.id, "--daemonize"))

    def test_join_with_the_data_of_a_removed_node_fails_and_names_drop(self):
        cluster = self.new_cluster(2)
        first, removed = cluster[1], cluster[2]
        last = cluster.add(3)
        self.assert_exit(0, first.ticketd("remove", removed.id))
        self.assertEqual(3, removed.wait_exit())
        self.assert_exit(3, self.join_as_daemon(removed, first), "was removed.*`ticketd drop")
        # Now only the contact can tell, because the node knows no member.
        last.join(first)
        self.assert_exit(0, ticketd("leave", "--path", first.directory))
        self.assertEqual(0, first.wait_exit())
        refusal = self.assert_exit(3, self.join_as_daemon(removed, last), "was removed")
        self.assert_exit(0, follow(refusal.err, "drop"))
        self.assert_exit(0, self.join_as_daemon(removed, last))
        cluster.wait_voters(2, 3)

    def test_join_lines_restart_a_whole_cluster_and_say_if_no_leader_has_confirmed(self):
        cluster = self.new_cluster(2)
        first, second = cluster[1], cluster[2]
        cluster.kill()
        self.assert_exit(0, self.join_as_daemon(second, first), "no leader has confirmed")
        self.assertNotIn("no leader has", self.assert_exit(0, self.join_as_daemon(first, second)).err)
        self.assertEqual(1, ticket(second))

    def test_join_says_if_stored_data_keeps_the_node_out_of_the_contacts_cluster(self):
        cluster, stranger = self.new_cluster(3), self.new_cluster(1)[1]
        node = cluster.followers()[0]
        node.stop()
        answer = self.assert_exit(0, self.join_as_daemon(node, stranger), "has not joined")
        self.assert_exit(0, follow(answer.err, "leave", node))
        self.assertNotIn(node.id, cluster.members())

    def test_a_leader_can_be_removed(self):
        cluster = self.new_cluster(3)
        leader = cluster.leader()
        self.assert_exit(0, leader.ticketd("remove", leader.id))
        self.assertEqual(3, leader.wait_exit())
        self.assertNotIn(leader.id, cluster.members())

    def test_a_node_that_was_removed_while_it_was_down_exits_when_restarted(self):
        cluster = self.new_cluster(3)
        node = cluster.followers()[0]
        node.kill()
        self.assert_exit(0, cluster.leader().ticketd("remove", node.id))
        node.rejoin(wait=False)
        self.assertEqual(3, node.wait_exit(30))
        self.assertEqual(1, ticket(cluster.leader()))

    def test_an_unknown_member_cannot_be_removed(self):
        cluster = self.new_cluster(1)
        self.assert_exit(1, cluster[1].ticketd("remove", 7), "node 7 is not a member")

    def test_a_removal_that_would_leave_no_live_majority_is_refused(self):
        cluster = self.new_cluster(3)
        dead, alive = cluster.followers()
        dead.kill()
        self.assert_exit(1, cluster.leader().ticketd("remove", alive.id), "cannot reach a majority")
        self.assertEqual({1, 2, 3}, set(cluster.members()))
        # The dead member can be removed.
        self.assert_exit(0, cluster.leader().ticketd("remove", dead.id))
        self.assertEqual(1, ticket(cluster.leader()))


class GrowingAndShrinking(ProcessTest):
    def test_a_cluster_grows_to_five_nodes_and_shrinks_again_under_load(self):
        cluster = self.new_cluster(1)
        pace = scaled(300, at_least=30)
        with Load([cluster[1]]) as load:
            load.wait_done(pace)
            for node_id in (2, 3, 4, 5):
                cluster.add(node_id).join(cluster[1])
                load.nodes = cluster.running
                load.wait_done(pace)
            cluster.wait_voters(1, 2, 3, 4, 5)
            for stopped in (False, False, True, False):
                # Leaders can leave as well as followers.
                node = cluster.followers()[0] if stopped else cluster.leader()
                load.nodes = [other for other in cluster.running if other is not node]
                if stopped:
                    node.stop()
                self.assert_exit(0, ticketd("leave", "--path", node.directory))
                node.wait_exit()
                load.wait_done(pace)
            self.assertEqual(1, len(cluster.members()))
        print(f"{load.done_count()} tickets, not done: {load.reasons()}", flush=True)
        self.assertEqual([], load.violations())
        refusals = {reason for _, reason in load.reasons()}
        self.assertEqual(set(), refusals - {503, "no connection", "too many redirects"})


if __name__ == "__main__":
    main()
