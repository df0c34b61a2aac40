#!/usr/bin/python3
"""An upgrade neither begins nor ends a fence, and clusters of two releases fence each other."""

import releases
from support.harness import TICKETD, main
from support.tiers import tier
from support.two_clusters import EVERYTHING, SERIES, TwoClustersTest


class RecordedFences(TwoClustersTest):
    """README.md describes the recordings. Each site has one voter."""

    def sites(self, release, *names):
        """Returns nodes with the recorded data. They have moved, so a list lets them meet."""
        folder = self.cluster.directory / release
        invoices = releases.unpack(release, "fenced", folder).get("invoices", {})
        self.invoices = {number: reference for reference, number in invoices.items()}
        nodes = [self.machine() for _ in names]
        for node, name in zip(nodes, names):
            node.directory = folder / name
            if len(nodes) > 1:
                node.options += ["--cluster", ",".join(each.peer for each in nodes)]
        return nodes

    def assert_stay_stopped(self, services, node):
        for _ in range(2):
            self.boot([node])
            self.assert_stopped(services, node)

    def test_a_fence_of_version_1_holds_until_keep(self):
        node, = self.sites("5f65cde", "replaced")
        self.assert_stay_stopped(EVERYTHING, node)
        self.keep(node, "--forward", "clock")
        self.take(node)

    def test_a_fence_of_version_2_holds_until_keep_even_if_its_file_cannot_be_replaced(self):
        node, = self.sites("1e378b6", "replaced")
        (node.directory / "fence.new").mkdir()
        self.assert_stay_stopped(EVERYTHING, node)
        self.keep(node, "--forward", "clock")
        self.assert_serves(self.resume(node))
        self.boot([node])
        self.assert_serves(node)

    def test_a_site_with_a_fence_of_version_2_does_not_stop_its_replacement(self):
        replaced, replacement = self.sites("1e378b6", "replaced", "replacement")
        self.assert_stay_stopped(EVERYTHING, replaced)
        self.wait_for_a_fenced_copy(replacement.rejoin())
        self.assert_serves(replacement)
        self.assert_never_fenced(replacement)

    def test_a_site_that_has_prevailed_serves_until_its_copy_is_upgraded_too(self):
        production, copy = self.sites("1e378b6", "production", "copy")
        for _ in range(2):
            self.boot([production])
            self.assert_serves(production)
        self.assert_never_fenced(production)
        self.assert_stopped(EVERYTHING, copy.rejoin(), production)

    def test_fences_of_version_3_hold_and_the_other_sites_invoices_are_still_awaited(self):
        for release in releases.SINCE_2_0:
            replaced, replacement = self.sites(release, "replaced", "replacement")
            self.assert_stay_stopped(EVERYTHING, replaced)
            replaced.stop()
            self.assert_stay_stopped(SERIES, replacement)
            self.keep(replacement)
            short = self.file("short.csv", "reference,number\nknown,1\n")
            self.assert_exit(1, replacement.ticketd("series", "resume", "bills", "--yes", short),
                             "numbers up to 2")
            self.assert_serves(self.resume(replacement))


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
        self.serve(self.last)
        self.replace_site(forward=1000)
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old)
        for node in order:
            with self.noting(f"node {node.id} is upgraded"):
                self.install(TICKETD, node)
                self.assert_stopped(EVERYTHING, *self.old)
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
            self.assert_stopped(EVERYTHING, *self.old)
            self.cluster.kill()

    def test_an_old_site_of_the_last_release_gives_way_to_a_recovered_cluster(self):
        self.serve(self.last)
        self.far.program = TICKETD
        self.replace_site(with_changes=True)
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_stopped(SERIES, self.far)
        self.keep(self.far)
        self.resume(self.far)
        self.boot()
        self.assert_stopped(EVERYTHING, *self.old)
        self.assert_serves(self.far)


if __name__ == "__main__":
    main()
