#!/usr/bin/python3
"""An upgrade neither begins nor ends a fence, and clusters of two releases fence each other."""

import releases
from support.harness import TICKETD, main, wait_until
from support.node import ticketd
from support.tiers import tier
from support.two_clusters import EVERYTHING, SERIES, TwoClustersTest, metric


class MixedReleases(TwoClustersTest):
    def setUp(self):
        super().setUp()
        self.last = releases.last_program()
        for node in (*self.old, self.far):
            node.options += ["--hold-format"]

    def install(self, program, *nodes):
        """Restarts the nodes one by one."""
        for node in nodes:
            if node.running:
                node.stop()
            node.program = program
            node.rejoin()

    def assert_refuse(self, *nodes):
        """Checks a fence in the words that both releases use."""
        for node in nodes:
            wait_until(lambda node=node: "fenced: " in self.check(node).out, "a fence")
            self.assertEqual({"fenced"}, {self.answer(node, service) for service in EVERYTHING})

    def fence_the_old_site(self):
        self.serve(self.last)
        self.replace_site(forward=1000, with_changes=True)
        self.boot()
        self.assert_refuse(*self.old)

    def test_a_rolling_upgrade_fences_nobody(self):
        self.serve(self.last)
        for node in self.old:
            node.options += ["--cluster", ",".join(each.peer for each in self.old)]
        for node in (self.far, *self.old):
            self.install(TICKETD, node)
            self.assert_serves(*self.old)
        self.assert_exit(0, self.old[0].ticketd("upgrade"))
        self.boot()
        self.assert_serves(*self.old)
        self.assert_never_fenced(*self.old, self.far)

    def upgrade_both_sites(self, order):
        self.fence_the_old_site()
        for node in order:
            with self.noting(f"node {node.id} is upgraded"):
                self.install(TICKETD, node)
                self.assert_refuse(*self.old)
                self.assert_serves(self.far)
        self.boot([self.far, *self.old])
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_serves(self.far)
        self.assert_never_fenced(self.far)

    def test_a_replaced_site_stays_fenced_and_stops_nothing_if_it_is_upgraded_last(self):
        self.upgrade_both_sites([self.far, *self.old])

    @tier("long")
    def test_a_replaced_site_stays_fenced_and_stops_nothing_if_it_is_upgraded_first(self):
        self.upgrade_both_sites([*self.old, self.far])

    @tier("long")
    def test_a_cluster_that_has_prevailed_over_a_copy_serves_through_its_upgrade(self):
        self.serve(self.last)
        self.lose_site()
        self.recover(self.far, 1000)
        self.boot()
        self.assert_serves(*self.old)
        with self.noting("the copy serves a client where production cannot reach it"):
            self.take(self.far.rejoin("--cluster-key", self.file("key", ticketd("key").out)))
            self.far.stop()
        self.far.rejoin()
        for node in self.old:
            node.wait_line("in service throughout")
        for node in self.old:
            self.install(TICKETD, node)
            self.assert_serves(*self.old)
        self.boot()
        self.assert_serves(*self.old)
        self.assert_never_fenced(*self.old)
        self.assertEqual(1, self.command(self.far, "next").code)

    def test_a_node_that_is_downgraded_and_upgraded_again_stays_fenced(self):
        self.serve(self.last)
        self.lose_site()
        self.far.program = TICKETD
        self.recover(self.far).rejoin()
        self.install(TICKETD, *self.old)
        self.assert_stopped(EVERYTHING, *self.old)
        self.cluster.kill()
        for program in (self.last, TICKETD):
            self.install(program, *self.old)
            self.assert_refuse(*self.old)
            self.cluster.kill()

    @tier("long")
    def test_a_fence_of_version_2_holds_until_keep(self):
        self.fence_the_old_site()
        for node in self.cluster.running:
            node.stop()
        self.install(TICKETD, *self.old)
        self.assert_stopped(EVERYTHING, *self.old)
        with self.noting("the file stays as it is, because it cannot be written"):
            for node in self.old:
                (node.directory / "fence.new").mkdir()
            self.keep(self.old[0], "--forward", "clock")
            self.assert_serves(self.resume(self.old[0]))
            self.boot()
            self.assert_serves(*self.old)

    def test_a_fence_of_version_1_holds_until_keep(self):
        releases.unpack("5f65cde", "fenced", self.cluster.directory)
        node = self.old[0]
        node.directory = self.cluster.directory / "replaced"
        for _ in range(2):
            self.install(TICKETD, node)
            self.assert_stopped(EVERYTHING, node)
        self.keep(node, "--forward", "clock")
        self.take(node)

    def test_an_old_site_of_the_last_release_gives_way_to_a_recovered_cluster(self):
        self.serve(self.last)
        self.far.program = TICKETD
        self.replace_site(with_changes=True)
        self.boot()
        self.assert_refuse(*self.old)
        self.assert_stopped(SERIES, self.far)
        self.keep(self.far)
        self.resume(self.far)
        self.boot()
        self.assert_refuse(*self.old)
        self.assert_serves(self.far)

    def test_keep_needs_an_upgraded_majority_and_tells_the_last_member_to_upgrade(self):
        self.serve(self.last)
        self.lose_site()
        self.far.program = TICKETD
        self.recover(self.far)
        self.boot()
        self.assert_serves(*self.old)
        self.far.rejoin()
        self.assert_refuse(*self.old)
        first, second, behind = self.old
        self.install(TICKETD, first)
        self.assert_exit(1, first.ticketd("keep", "--yes"), "majority .* upgrade them")
        self.install(TICKETD, second)
        wait_until(lambda: first.ticketd("transfer", behind.id).code == 0, "a leader of 1.3.0")
        self.assertEqual("leader", behind.status()["role"])
        self.assertEqual(releases.LAST_FORMAT, first.status()["log_format"])

        self.assertIn(f"Upgrade node {behind.id}", self.keep(first, "--forward", 0).err)
        self.assertEqual(releases.NEWEST_FORMAT, first.status()["log_format"])
        self.assert_serves(self.resume(first))
        self.assert_stopped(EVERYTHING, self.far)
        for _ in range(2):
            self.assertNotEqual(0, behind.wait_exit())
            behind.wait_line("critical .* start the newer ticketd")
            behind.rejoin(wait=False)
        behind.wait_exit()
        self.install(TICKETD, behind)
        wait_until(lambda: metric(behind, "ticketd_fenced") == ["0"], "the end of its fence")
        self.assert_serves(behind)


if __name__ == "__main__":
    main()
