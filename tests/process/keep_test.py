#!/usr/bin/python3
"""`ticketd keep` ends the fence of one cluster, and fences the other. returning_site_test.py has
the ways into a fence. In all cases, the application checks that it gets no number twice."""

import os
import re
import shutil

from support.certificates import Certificate
from support.harness import SLOWDOWN, main, wait_until
from support.http_client import curl
from support.node import spawn, ticketd
from support.register_pages import facts_of, rows_of
from support.suggested_commands import follow
from support.tiers import tier
from support.two_clusters import EVERYTHING, SERIES, TwoClustersTest, metric
from support.users import PERMISSIONS, Users


class KeepTest(TwoClustersTest):
    def terminal(self):
        keyboard, terminal = os.openpty()
        self.addCleanup(os.close, keyboard)
        self.addCleanup(os.close, terminal)
        return keyboard, terminal

    def decline(self, node, *options):
        """Answers no at a terminal, and returns the preview."""
        keyboard, terminal = self.terminal()
        os.write(keyboard, b"n\n")
        return self.assert_exit(1, node.ticketd("keep", *options, stdin=terminal), r"\[y/N\]").err

    def wait_unfenced(self, *nodes):
        """A node is fenced until it has applied the entry of `keep`, even after a restart."""
        for node in nodes:
            wait_until(lambda node=node: metric(node, "ticketd_fenced") == ["0"], "no fence")

    def assert_goes_on(self, *nodes):
        self.wait_unfenced(*nodes)
        self.resume(nodes[0])
        self.assert_serves(*nodes)


class AfterADisaster(KeepTest):
    """The old site has returned with changes that the learner lacked."""

    def return_site(self, forward):
        self.serve()
        self.replace_site(forward, with_changes=True)
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_stopped(SERIES if forward == "clock" else EVERYTHING, self.far)

    def test_after_a_jump_to_the_clock_it_only_pauses_the_series(self):
        self.return_site("clock")
        last = self.take(self.far)
        self.assertRegex(self.decline(self.far),
                         "(?s)ids and locks go on.*It is fenced.*No sequence")
        advice = self.keep(self.far).err
        self.assertEqual(last + 1, self.take(self.far))
        self.assert_goes_on(self.far)
        self.boot([*self.old, self.far])
        self.assert_stopped(EVERYTHING, *self.old)
        self.wait_for_a_fenced_copy(self.far)
        self.assert_serves(self.far)
        self.assert_exit(0, follow(advice, "backup", self.old[0], FILE=f"{self.backup}.last"))
        self.cluster.kill(*self.old)
        self.assert_exit(0, follow(advice, "drop", self.old[0]))

    def test_after_a_jump_to_the_clock_it_needs_no_answer_from_the_old_site(self):
        self.return_site("clock")
        self.cluster.kill(*self.old)
        self.assertRegex(self.keep(self.far).err,
                         "(?s)1.3.0 or earlier never answer.*not reached, so it may still issue")
        self.assert_goes_on(self.far)

    def test_the_old_site_moves_past_the_numbers_of_the_new_one_with_a_member_absent(self):
        self.return_site(1000)
        absent, *majority = self.old
        absent.kill()
        highest = {service: max(numbers) for service, numbers in self.numbers.items()}
        self.keep(majority[0])
        self.assertEqual(highest["ids"] + 1, self.take(majority[0]))
        self.assertGreater(self.take(majority[1], "locks"), highest["locks"])
        self.assert_goes_on(*majority, absent.rejoin())
        self.assert_stopped(EVERYTHING, self.far)

    @tier("long")
    def test_timestamps_count_as_data_and_keep_moves_past_them(self):
        self.serve()
        self.far.stop()
        theirs = int(self.assert_exit(0, self.old[0].ticketd("timestamp")).out)
        self.cluster.kill(*self.old)
        self.recover(self.far, 0).rejoin()
        self.boot()
        self.assert_stopped(EVERYTHING, self.far, *self.old)
        self.assertIn("Timestamps continue above", self.keep(self.far).err)
        # This cluster has issued none, so its bound comes from the other one.
        self.assert_exit(0, self.far.ticketd("backup", f"{self.backup}.kept"))
        contents = self.assert_exit(0, ticketd("backup", "--verify", f"{self.backup}.kept")).out
        self.assertGreaterEqual(int(re.search(r"timestamps up to (\d+)", contents)[1]), theirs)

    def test_the_new_site_moves_past_numbers_that_its_distance_has_missed(self):
        self.serve()
        self.far.stop()
        moved = self.file("moved", "ids\t5000\nnew\t7000\n")
        self.assert_exit(0, self.old[0].ticketd("import", moved))
        highest = self.take(self.old[0])
        self.cluster.kill(*self.old)
        self.recover(self.far, 1000).rejoin()
        self.boot(self.old[:2])
        self.assert_stopped(EVERYTHING, self.far, *self.old[:2])
        self.keep(self.far)
        self.assertEqual(highest + 1, self.take(self.far))
        self.assertEqual("7001\n", self.far.ticketd("next", "new").out)
        self.assert_stopped(EVERYTHING, self.old[2].rejoin())
        self.assert_goes_on(self.far)


class InvoicesOfTheOtherSide(KeepTest):
    """The old site has issued invoices that the learner lacked: 2 and 3 of `bills`, two in each of
    two years of `dated`, and one of a series that the learner does not know."""

    def setUp(self):
        super().setUp()
        self.old = self.old[:1]
        self.serve()
        site = self.old[0]
        self.series(0, site, "create", "dated", "--format", "D{year}-{month}-{number}",
                    "--restart", "yearly")
        self.series(0, site, "take", "dated", "d0", "--date", "2025-01-01")
        self.cluster.wait_equal()
        self.far.stop()
        for reference in ("b", "c"):
            self.invoices[int(self.series(0, site, "take", "bills", reference).out)] = reference
        for reference, day in enumerate(("2025-02-01", "2025-03-01", "2026-01-01", "2026-02-01")):
            self.series(0, site, "take", "dated", f"d{reference + 1}", "--date", day)
        self.series(0, site, "create", "new", "--format", "N{number}")
        self.series(0, site, "take", "new", "n")
        site.kill()
        self.recover(self.far).rejoin()
        self.boot()
        self.assert_stopped(SERIES, self.far)

    def series(self, code, node, *words, error=""):
        return self.assert_exit(code, node.ticketd("series", *words), error)

    def listed(self, name, documents):
        lines = "".join(f"{reference},{number}\n" for number, reference in documents)
        return self.file(f"{name}.csv", "reference,number\n" + lines)

    def known(self):
        """Returns a new export of an application that has only the first invoice."""
        return self.listed("known", [(1, self.invoices[1])])

    def assert_refused(self, *words, error):
        before = self.far.status()["digest"]
        self.series(1, self.far, "resume", *words, "--yes", error=error)
        self.assertEqual(before, self.far.status()["digest"])

    def keep_and_lose_power(self):
        """Returns the output of `keep`. Then all nodes die, and its write of `fence` is lost."""
        file = self.far.directory / "fence"
        wait_until(lambda: file.exists() and self.old[0].peer.encode() in file.read_bytes(),
                   "a stored fence")
        before = file.read_bytes()
        output = self.keep(self.far).err
        self.cluster.kill()
        file.write_bytes(before)
        return output

    def test_resume_refuses_each_list_that_lacks_them(self):
        self.assertRegex(self.keep_and_lose_power(), r"new  0 here, 1 there \(keep creates it here")
        self.wait_unfenced(self.far.rejoin())
        self.assertEqual("paused", self.answer(self.far, "series"))
        self.assert_refused("bills", self.known(), error="(?s)up to 3, .* last 2 .*--never-used")
        self.assert_refused("bills", self.known(), "--dry-run", error="up to 3")
        self.assert_refused("bills", self.known(), self.listed("b", [(2, "b")]), error="last 1 ")
        self.assert_refused("bills", error="up to 3")
        self.assert_refused("--all", error="up to 3")
        self.assert_refused("--all", self.file("all.csv", "series,reference,number\nbills,c,3\n"),
                            error="dated: .*\n.*up to D2025-03-3.*\n.*up to D2026-02-2")
        self.assert_refused("dated", self.listed("late", [("D2026-02-2", "d4")]),
                            error=r"\(1\):\n.*up to D2025-03-3")
        self.assert_refused("new", self.listed("empty", []), error="up to N1")
        report = self.series(1, self.far, "resume", "bills", self.known(), "-o", "json").out
        self.assertIn('"behind-other-cluster"', report)

        self.assert_goes_on(self.far)
        self.assertEqual([1, 2, 3, 4], sorted(self.invoices))
        self.assert_refused("--all", error="up to D2026-02-2")
        rest = "series,reference,number\ndated,d2,D2025-03-3\ndated,d4,D2026-02-2\nnew,n,N1\n"
        self.series(0, self.far, "resume", "--all", self.file("rest.csv", rest), "--yes")
        self.assertEqual("N2\n", self.series(0, self.far, "take", "new", "next").out)

    def test_a_lost_list_is_replaced_by_its_last_number_and_unused_numbers_are_issued_again(self):
        self.keep(self.far)
        self.series(0, self.far, "resume", "bills", self.known(), self.listed("last", [(3, "")]))
        self.assertEqual("4\n", self.series(0, self.far, "take", "bills", "next").out)
        self.assertIn("2 lost", self.series(0, self.far, "list").out)
        self.series(0, self.far, "resume", "--all", "--never-used", "--yes")
        self.assertEqual("N1\n", self.series(0, self.far, "take", "new", "next").out)

    def test_another_recovery_still_awaits_them(self):
        self.keep_and_lose_power()
        self.recover(self.far).rejoin()
        self.assertEqual("paused", self.answer(self.far, "series"))
        self.assert_refused("bills", self.known(), error="up to 3")

    def test_the_pages_show_the_fence_and_then_the_pause(self):
        def states(node):
            status, register, one = (curl("-H", "Accept: text/html", node.url + path) for path in
                                     ("status", "register", "register/series?series=bills"))
            return [rows_of(status, "first-series")[0]["State"],
                    rows_of(register, "all")[0]["State"], facts_of(one)[0]["State"]]

        self.assert_stopped(EVERYTHING, *self.old)
        for node in (self.far, *self.old):
            self.assertEqual(["fenced"] * 3, states(node))
        self.keep(self.far)
        self.assertEqual(["paused since a recovery or a keep"] * 3, states(self.far))
        self.assertIn("since a recovery, a restore or a `keep`", self.check(self.far).out)


class TheWayBack(KeepTest):
    """Somebody has recovered the learner by mistake. Its ids have 16 digits."""

    def setUp(self):
        super().setUp()
        self.serve()
        self.lose_site()
        self.recover(self.far)
        self.boot()
        self.assert_serves(*self.old)
        self.last = self.numbers["ids"][-1]
        self.far.rejoin()
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_stopped(SERIES, self.far)

    def test_the_preview_shows_both_sides_and_its_offer_leaves_the_ids_small(self):
        first = self.old[0]
        before = [node.status()["digest"] for node in (first, self.far)]
        preview = self.decline(first)
        for words in ("This cluster is fenced", f"cluster with the same data at {self.far.peer}",
                      "lacks the changes of this one", "it is SERVING ids and locks",
                      r"bills  4 here, 1 there", rf"ids  {self.last} -> \d{{16}}",
                      r"cross 2\^31.*\n(.*\n)? +ids ", "Series are paused"):
            self.assertRegex(preview, words)
        self.assert_exit(1, first.ticketd("keep"), "--yes")
        self.assertEqual(before, [node.status()["digest"] for node in (first, self.far)])
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_stopped(SERIES, self.far)

        self.assert_exit(0, follow(preview, "keep --forward", first),
                         "stay below.*\n.*\n(.*\n)? +ids ")
        self.assertEqual(self.last + 1, self.take(first))
        self.assertEqual("0\n", first.ticketd("next", "unused").out)
        self.assert_goes_on(*self.old)
        self.assert_stopped(EVERYTHING, self.far)
        with self.noting("both restart"):
            self.boot([self.far, *self.old])
            self.wait_for_a_fenced_copy(first)
            self.assert_serves(*self.old)
            self.assert_stopped(EVERYTHING, self.far)

    @tier("long")
    def test_a_floor_replaces_the_move_of_its_sequence(self):
        self.assert_exit(1, self.old[0].ticketd("keep", "--yes", "--floor",
                                                self.file("floors", "ids\t0\n")), "is already at")
        self.keep(self.old[0], "--floor", self.file("floors", "ids\t500\n"))
        self.assertEqual(501, self.take(self.old[0]))
        self.assertRegex(self.old[0].ticketd("next").out, r"^\d{16}$")

    def test_a_copy_that_is_gone_needs_a_distance_and_is_fenced_when_it_restarts(self):
        self.far.stop()
        self.assert_exit(1, self.old[0].ticketd("keep", "--yes"), "give --forward")
        self.assert_stopped(EVERYTHING, *self.old)
        self.keep(self.old[0], "--forward", 0)
        self.assertEqual(self.last + 1, self.take(self.old[0]))
        self.assert_goes_on(*self.old)
        self.assert_stopped(EVERYTHING, self.far.rejoin())

    def test_a_loser_that_has_changed_since_fences_the_winner_again(self):
        self.far.stop()
        self.keep(self.old[0], "--forward", 0)
        self.assert_goes_on(*self.old)
        self.cluster.kill(*self.old)
        self.take(self.far.rejoin())
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old, self.far)

    @tier("long")
    def test_each_side_can_be_kept_in_turn(self):
        for winners, losers in ((self.old, [self.far]), ([self.far], self.old)) * 2:
            self.keep(winners[0])
            self.assert_goes_on(*winners)
            self.assert_stopped(EVERYTHING, *losers)

    @tier("long")
    def test_another_recovery_ends_the_fence_too(self):
        self.cluster.kill()
        shutil.rmtree(self.far.directory)
        highest = max(self.numbers["ids"])
        self.assertGreater(self.take(self.recover(self.old[0]).rejoin()), highest)
        self.assert_goes_on(self.old[0])


class TwoFencedNodes(KeepTest):
    """A single node and its restore at another address have both issued ids."""

    def setUp(self):
        super().setUp()
        self.old = self.old[:1]
        self.serve()
        self.lose_site(with_changes=True)
        self.sides = self.old[0], self.restore(self.machine(), 1000).rejoin()
        self.take(self.sides[1])
        self.boot()
        self.assert_stopped(EVERYTHING, *self.sides)

    def test_a_late_yes_does_not_stop_the_side_that_was_kept_meanwhile(self):
        late, kept = self.sides
        keyboard, terminal = self.terminal()
        with spawn(["keep", "--peer", late.peer], stdin=terminal) as command:
            shown = b""
            while b"[y/N]" not in shown and (more := os.read(command.stderr.fileno(), 4096)):
                shown += more
            self.keep(kept)
            os.write(keyboard, b"y\n")
            self.assertIn(b"nothing was changed", command.communicate(timeout=30 * SLOWDOWN)[1])
        self.assertEqual(1, command.returncode)
        self.assert_goes_on(kept)
        self.assert_stopped(EVERYTHING, late)

    def test_at_most_one_of_two_simultaneous_keeps_succeeds(self):
        for _ in range(5):
            commands = [spawn(["keep", "--yes", "--peer", node.peer]) for node in self.sides]
            outputs = [each.communicate(timeout=60 * SLOWDOWN) for each in commands]
            winners = [node for node, each in zip(self.sides, commands) if each.returncode == 0]
            self.assertLessEqual(len(winners), 1, outputs)
            self.assertEqual(winners,
                             [node for node in self.sides if self.answer(node, "ids") == "served"])
            if winners:
                return

    @tier("long")
    def test_a_recovery_of_a_fenced_node_remembers_the_other_cluster(self):
        node, other = self.sides
        self.cluster.kill()
        preview = ticketd(*node.command_line("recover", "--forward", 1000)).err
        self.assertIn(f"fenced by the cluster at {other.peer}", preview)
        self.recover(node, 1000)
        other.rejoin()
        self.assertEqual("fenced", self.answer(node.rejoin(), "ids"))
        self.assert_exit(0, follow(preview, "keep", node))
        self.assert_goes_on(node)


class TheFileFence(KeepTest):
    """A restart must not end a fence, although the disk fails."""

    def test_a_failed_write_is_repeated_after_the_other_cluster_has_gone(self):
        node, = self.old = self.old[:1]
        self.serve()
        self.replace_site()
        obstacle = node.directory / "fence.new"
        obstacle.mkdir()
        node.rejoin().wait_line("trying again, because a restart would forget")
        self.far.kill()
        self.assert_stopped(EVERYTHING, node)
        obstacle.rmdir()
        wait_until((node.directory / "fence").exists, "a successful write")
        self.boot()
        self.assert_stopped(EVERYTHING, node)

    def test_a_damaged_file_is_replaced_with_what_the_other_members_know(self):
        self.serve()
        self.replace_site()
        self.boot()
        files = [node.directory / "fence" for node in self.old]
        wait_until(lambda: all(file.exists() for file in files), "a file on each node")
        self.cluster.kill()
        intact = files[0].read_bytes()
        files[0].write_bytes(intact[:len(intact) // 4])
        self.boot()
        self.old[0].wait_line("cannot read .*fence")
        self.assert_stopped(EVERYTHING, *self.old)
        wait_until(lambda: self.far.peer.encode() in files[0].read_bytes(), "a new file")
        self.cluster.kill()
        self.assertIn("fenced: no numbers", self.check(self.old[0].rejoin()).out)


class Refusals(KeepTest):
    def test_a_cluster_that_is_not_fenced_is_left_alone(self):
        node = self.far.start()
        before = node.status()["last_index"]
        self.assert_exit(1, node.ticketd("keep", "--yes", "--forward", "clock"), "not fenced")
        self.assertEqual(before, node.status()["last_index"])

    @tier("long")
    def test_a_token_needs_the_permission_admin(self):
        self.old = self.old[:1]
        self.serve()
        self.replace_site(with_changes=True)
        self.far.stop()
        certificate = Certificate(self.cluster.directory, "shop")
        users = Users(self.cluster.directory / "access", **{name: name for name in PERMISSIONS})
        key = self.file("key", ticketd("key").out)
        for node in (self.far, *self.old):
            node.rejoin("--cluster-key", key, "--access", users.file, "--tls-cert",
                        certificate.file, "--tls-key", certificate.key)
        self.far.wait_line("fenced: ")
        for user in PERMISSIONS:
            answer = self.far.ticketd("keep", "--yes", "--tls-ca", certificate.file,
                                      env={"TICKETD_TOKEN": users.secrets[user]})
            self.assert_exit(*((0, answer, "is fenced") if user == "admin" else
                               (1, answer, f"user {user} may not")))


if __name__ == "__main__":
    main()
