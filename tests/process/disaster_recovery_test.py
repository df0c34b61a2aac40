#!/usr/bin/python3
# ctest: usual sanitizers slow
"""No number is issued twice, however many recoveries and restores follow each other.

`ticketd recover` and `ticketd restore` make each sequence skip --forward numbers. They must count
from the newest data that they can find: in directories, in backups and at running members. If a
member of the old cluster comes back, it must be fenced. See docs/operating/recovery.md.

The first four classes have fixed scenarios. RandomHistory runs disasters in random order: extend
it with a `step_` method, or with a `resume_` method in support/series_application.py."""

import itertools
import re
import shutil

from support import isolation
from support.harness import ProcessTest, main, scaled, seeded_random, wait_until
from support.http_client import curl
from support.node import ticketd
from support.series_application import Application, Operator
from support.users import Users

# Use a private network, because a restore fails if anything listens at an old member's address.
isolation.enter_namespaces(network=True)

FORWARD = 1000
NO_NEWER_DATA = "No data with higher numbers was found.\nWarning: every earlier"
OTHER_CLUSTER = "another cluster with the same data"


def contents(directory):
    return {path: path.read_bytes() for path in directory.iterdir() if path.is_file()}


class DisasterTest(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(1, "--db-size", 10)
        self.first = self.cluster[1]
        self.backups = self.cluster.directory / "backups"
        self.backups.mkdir()

    def take(self, node, sequence="invoices"):
        def attempt():
            response = curl("-X", "POST", f"{node.url}seq/{sequence}")
            self.assertIn(response.status, (200, 503), response)
            return response.status == 200 and [int(response.text)]
        return wait_until(attempt, f"a number from node {node.id}", 30)[0]

    def backup(self, node):
        path = self.backups / str(len(list(self.backups.iterdir())))
        self.assert_exit(0, node.ticketd("backup", path))
        return path

    def new_node(self, in_place_of=None):
        node = self.cluster.add(len(self.cluster.nodes) + 1)
        if in_place_of:
            node.raft_port, node.http_port = in_place_of.raft_port, in_place_of.http_port
        return node

    def recover(self, node, *options, forward=FORWARD):
        return ticketd("recover", "--path", node.directory, "--db-size", 10, "--yes",
                       "--forward", forward, *options)

    def restore(self, node, backup, *options, forward=FORWARD):
        return ticketd(*node.command_line("restore", backup, "--id", node.id, "--yes",
                                          "--forward", forward, *options))

    def write_list(self, text):
        path = self.cluster.directory / "list"
        path.write_text(text, encoding="utf-8")
        return path


class NewerDataThanTheBackup(DisasterTest):
    """The first node has been recovered after its backup, and has issued more numbers."""

    def setUp(self):
        super().setUp()
        self.take(self.first)
        self.old_backup = self.backup(self.first)
        self.first.stop()
        self.assert_exit(0, self.recover(self.first), "Make a new backup")
        self.first.rejoin()
        self.last = {name: self.take(self.first, name) for name in ("invoices", "later")}

    def assert_continues(self, node):
        node.rejoin()
        for name, last in self.last.items():
            self.assertEqual(last + FORWARD + 1, self.take(node, name))
        self.assertEqual(2 * FORWARD, self.take(node, "new"))

    def test_a_restore_continues_after_the_old_directory_and_leaves_it_unchanged(self):
        self.first.kill()  # the last numbers are only in the journal
        before = contents(self.first.directory)
        node = self.new_node(in_place_of=self.first)
        self.assert_exit(0, self.restore(node, self.old_backup),
                         f"found in:\n +the directory .*{self.first.directory.name}\n")
        self.assertEqual(before, contents(self.first.directory))
        self.assert_continues(node)

    def test_a_restore_continues_after_a_newer_backup(self):
        newer = self.backup(self.first)
        self.take(self.first)
        cut = self.backup(self.first).rename(self.backups / "cut")
        cut.write_bytes(cut.read_bytes()[:-9])
        self.first.stop()
        shutil.rmtree(self.first.directory)
        node = self.new_node(in_place_of=self.first)
        self.assert_exit(0, self.restore(node, self.old_backup),
                         f"found in:\n +the backup .*/{newer.name}\n.*cannot be read:\n.*/cut: ")
        self.assert_continues(node)

    def test_a_longer_log_does_not_hide_the_backups_of_another_cluster(self):
        self.first.stop()
        other = self.new_node()
        self.assert_exit(0, self.restore(other, self.old_backup))
        self.last["invoices"] = self.take(other.rejoin())
        self.backup(other)
        other.stop()
        shutil.rmtree(other.directory)
        self.first.rejoin()
        for _ in range(10):  # so that its log is the longer one
            self.last["busy"] = self.take(self.first, "busy")
        self.backup(self.first)
        self.first.stop()
        shutil.rmtree(self.first.directory)
        node = self.new_node()
        self.assert_exit(0, self.restore(node, self.old_backup))
        node.rejoin()
        for name, last in self.last.items():
            self.assertLess(last, self.take(node, name) - FORWARD, name)

    def test_newer_backups_are_found_next_to_the_target_of_a_link(self):
        newer = self.backup(self.first)
        self.first.stop()
        shutil.rmtree(self.first.directory)
        link = self.cluster.directory / "link"
        link.symlink_to(self.old_backup)
        self.assert_exit(0, self.restore(self.new_node(), link), f"found in:\n.*/{newer.name}\n")

    def test_a_restore_warns_if_the_old_directory_is_damaged_and_ignores_other_clusters(self):
        self.first.stop()
        database = self.first.directory / "data.mdb"
        database.write_bytes(database.read_bytes()[:9000])
        other = self.new_node().start()
        self.assert_exit(0, other.ticketd("import", self.write_list("invoices\t9999999\n")))
        self.backup(other)
        other.stop()
        self.assert_exit(0, self.restore(self.new_node(), self.old_backup),
                         "No data with higher numbers.*\n.*cannot be read:\n.*damaged.*\n"
                         f".*another origin:\n.*{other.directory.name}\nWarning")

    def test_data_is_found_in_folders_that_are_named_like_the_data_directory(self):
        newer = self.backup(self.first)
        self.first.stop()
        kept = self.cluster.directory / "far" / "away"
        kept.mkdir(parents=True)
        for data in (newer.rename(kept / "backup"), self.first.directory.rename(kept / "data")):
            node = self.new_node()
            folder = node.directory.with_suffix(".old")
            folder.mkdir()
            data.rename(folder / data.name)
            self.assert_exit(0, self.restore(node, self.old_backup), f"found in:\n.*{data.name}\n")
            shutil.rmtree(folder)
            shutil.rmtree(node.directory)

    def test_a_restore_refuses_newer_data_that_has_skipped_all_numbers(self):
        self.first.stop()
        self.assert_exit(0, self.recover(self.first, forward=2**64 - 1 - FORWARD))
        self.assert_exit(1, self.restore(self.new_node(), self.old_backup), "move that data")

    def test_an_earlier_directory_does_not_raise_a_sequence_that_was_declared_unused(self):
        self.first.stop()
        shutil.copytree(self.first.directory, self.cluster.directory / "earlier")
        self.assert_exit(0, self.recover(self.first))
        self.first.rejoin()
        self.assert_exit(0, self.first.ticketd("import", "--never-used", self.write_list("x\t0\n")))
        self.first.stop()
        self.assert_exit(0, self.recover(self.first), f"x  0 -> {FORWARD}\n")

    def test_a_recovery_names_a_node_that_does_not_answer(self):
        copy = self.new_node()
        self.first.stop()
        shutil.copytree(self.first.directory, copy.directory)
        self.first.rejoin().pause()
        self.assert_exit(0, self.recover(copy), f"cannot be read:\n +the node at {self.first.peer}")

    def test_a_floor_overrides_newer_data_with_a_warning(self):
        self.first.stop()
        node = self.new_node(in_place_of=self.first)
        restored = self.restore(node, self.old_backup, "--floor", self.write_list("invoices\t7\n"))
        self.assert_exit(0, restored, "may repeat numbers:\n +invoices  1001 -> 7\n")
        self.assertEqual(8, self.take(node.rejoin()))

    def test_a_restored_cluster_is_fenced_by_an_old_member_that_was_recovered_more_often(self):
        self.first.stop()
        self.assert_exit(0, self.recover(self.first))
        node = self.new_node()
        node.directory = self.cluster.directory / "another" / "machine"
        node.directory.parent.mkdir()
        self.assert_exit(0, self.restore(node, self.old_backup), NO_NEWER_DATA)
        node.rejoin()
        self.first.rejoin()
        for one, other in itertools.permutations((node, self.first)):
            one.wait_line(f"fenced: no numbers are issued.* at {other.peer}")
            for path in ("seq/invoices", "lock/job?owner=ann"):
                self.assertEqual(503, curl("-X", "POST", one.url + path).status)


class AddressOfTheOriginal(DisasterTest):
    """The new cluster is made from a copy of the first node's data, and runs at another address."""

    def setUp(self):
        super().setUp()
        self.take(self.first)
        self.saved = self.backup(self.first)
        self.first.stop()
        self.copy = self.new_node()

    def assert_fences_the_original(self):
        self.assertEqual(FORWARD + 1, self.take(self.copy.rejoin()))
        self.first.rejoin().wait_line(f"fenced: no numbers are issued.* at {self.copy.peer}")
        self.assertEqual(503, curl("-X", "POST", self.first.url).status)
        self.assertEqual(FORWARD + 2, self.take(self.copy))

    def test_a_copy_is_recovered_only_once_the_original_has_stopped_and_then_fences_it(self):
        shutil.copytree(self.first.directory, self.copy.directory)
        self.first.rejoin()
        wait_until(lambda: self.first.ticketd("get").code == 0, "a leader")
        self.assert_exit(1, self.recover(self.copy), "still have a leader.*never start a copy")
        self.first.stop()
        self.assert_exit(0, self.recover(self.copy))
        self.assert_fences_the_original()

    def test_a_node_that_was_restored_for_that_address_fences_the_original(self):
        planned = self.new_node(in_place_of=self.first)
        self.assert_exit(0, self.restore(planned, self.saved))
        planned.directory.rename(self.copy.directory)
        self.copy.id = planned.id
        self.assert_fences_the_original()


class SurvivingMembers(DisasterTest):
    def setUp(self):
        super().setUp()
        self.second = self.new_node().join(self.first)
        self.take(self.first)
        self.cluster.wait_equal()

    def test_a_second_survivor_is_not_recovered_to_the_numbers_of_the_first(self):
        self.cluster.kill()
        self.assert_exit(0, self.recover(self.first), NO_NEWER_DATA)
        last = self.take(self.first.rejoin())
        self.assert_exit(1, self.recover(self.second), f"{OTHER_CLUSTER}, which has a leader")
        self.first.stop()
        self.assert_exit(0, self.recover(self.second), f"invoices  {last} -> {last + FORWARD}\n")

    def test_a_recovery_continues_after_a_running_member_that_is_ahead(self):
        third = self.new_node().join(self.first)
        third.stop()
        names = "".join(f"name-{n:04}\t5000\n" for n in range(1500))
        self.assert_exit(0, self.first.ticketd("import", self.write_list(f"\t77\n{names}")))
        self.cluster.wait_equal()
        self.first.kill()
        shutil.rmtree(self.first.directory)
        wait_until(lambda: self.second.status()["leader"] is None, "the loss of the leader")
        self.assert_exit(0, self.recover(third), f"found in:\n +node 2 at {self.second.peer}\n")
        third.rejoin()
        for name, last in (([], 77), (["name-1499"], 5000)):  # the first has no name
            self.assertEqual(f"{last + FORWARD}\n", third.ticketd("get", *name).out)

    def test_nodes_that_wait_for_data_do_not_prevent_a_restore_and_then_join(self):
        backup = self.backup(self.first)
        waiting = ("--cluster", f"{self.first.peer},{self.second.peer}", "--found", "no")
        for node in self.cluster.running:
            node.kill()
            shutil.rmtree(node.directory)
            node.rejoin(*waiting, wait=False)
        self.second.wait_line("a member with data")
        self.first.stop()
        self.assert_exit(0, self.restore(self.first, backup))
        self.first.rejoin(*waiting)
        self.cluster.wait_voters(1, 2)
        self.assertEqual(FORWARD + 1, self.take(self.second))


class Floors(DisasterTest):
    """A floor is the last number of a sequence as the operator knows it. It replaces --forward."""

    def test_a_recovery_continues_right_after_the_floors(self):
        self.take(self.first)
        self.take(self.first)
        self.first.stop()
        self.assert_exit(1, self.recover(self.first, "--floor", self.write_list("invoices\t0\n")),
                         "is already at 1")
        floors = self.write_list("invoices\t3\nlost\t5\n")
        self.assert_exit(0, self.recover(self.first, "--floor", floors))
        self.first.rejoin()
        self.assertEqual([4, 6, FORWARD],
                         [self.take(self.first, name) for name in ("invoices", "lost", "new")])
        self.first.stop()
        self.assert_exit(0, self.recover(self.first, "--floor", self.write_list("low\t5\n")),
                         "import --never-used.*\n +low\n")

    def test_only_an_administrator_can_declare_that_a_name_was_never_used(self):
        self.take(self.first)
        self.first.stop()
        self.assert_exit(0, self.recover(self.first))
        grants = {"boss": "admin", "clerk": "advance"}
        users = Users(self.cluster.directory / "access", **grants)
        users.write(everybody="take read advance", **grants)
        self.first.rejoin(*users.node_options())
        path = self.write_list("INV-2031\t0\ninvoices\t0\n")

        def run(user, *options):
            return users.ticketd(user, self.first, "import", path, *options)
        self.assert_exit(0, run("boss"), "INV-2031.* recovery or a restore.*--never-used")
        refused = curl("-X", "PUT", "-d", "0", f"{self.first.url}seq/INV-2031")
        self.assertRegex(refused.text, f"start at {FORWARD}.*--never-used")
        self.assert_exit(1, run("clerk", "--never-used"), "admin")
        self.assert_exit(0, run("boss", "--never-used", "--dry-run"))
        self.assertEqual("-1", curl(f"{self.first.url}seq/INV-2031").text)
        for expected in (1, 2):  # repeating the import changes nothing
            self.assert_exit(0, run("boss", "--never-used"))
            self.assertEqual(expected, self.take(self.first, "INV-2031"))
        self.assertEqual([FORWARD + 1, FORWARD],
                         [self.take(self.first, name) for name in ("invoices", "other")])


class RandomHistory(DisasterTest):
    """An operator follows docs/operating/recovery.md through disasters in random order, but is
    careless with the series. A `step_` method returns False if it is not possible at the moment."""

    def setUp(self):
        super().setUp()
        self.random = seeded_random()
        self.current = [self.first]  # the members; the first one has founded the cluster
        self.old = []  # stopped members of earlier clusters that still have their data
        self.highest = {}  # the highest number so far, by sequence
        self.application = Application(self.random)
        self.operator = Operator(self.application, self.cluster.directory / "documents.csv")

    def test_no_number_is_repeated_and_no_two_clusters_serve(self):
        steps = [getattr(self, name) for name in dir(self) if name.startswith("step_")]
        self.application.work(self.first)
        self.backup(self.first)
        rounds = (self.random.sample(steps, len(steps)) for _ in itertools.count())
        done = 0
        for step in itertools.chain.from_iterable(rounds):
            with self.noting(step.__name__):
                if step() is False:
                    continue
                print(step.__name__, flush=True)
                self.take_all(f"new-{done}")
                self.use_series(f"new-{done}")
            done += 1
            if done == scaled(16, at_least=8):
                break
        self.finish()

    def test_a_backup_of_half_resumed_series_is_paused_again_by_a_restore(self):
        self.application.work(self.first)
        old_backup = self.backup(self.first)
        self.application.work(self.first, new_series="lost")
        self.step_restore(old_backup)
        self.operator.resume_one_series(self.current[0], "first")
        half_resumed = self.backup(self.current[0])
        self.application.work(self.current[0])
        self.step_restore(half_resumed)
        self.application.work(self.current[0])
        self.finish()

    def finish(self):
        self.operator.resume_carefully(self.current[0])
        self.assertEqual(0, self.application.work(self.current[0]), "references without a number")

    def use_series(self, new_name):
        """The application keeps working, whatever the operator has done or left undone."""
        actions = [*self.operator.actions(), self.backup]
        self.application.work(self.random.choice(self.current),
                              new_name if self.random.random() < 0.3 else None)
        for action in self.random.sample(actions, self.random.randrange(4)):
            print(" ", action.__name__, flush=True)
            action(self.random.choice(self.current))
            self.application.work(self.random.choice(self.current))

    def take_all(self, new_name):
        """Takes numbers from a new sequence, and from most of those that were used before."""
        for name in [new_name, *(name for name in self.highest if self.random.random() < 0.8)]:
            number = self.take(self.random.choice(self.current), name)
            self.assertGreater(number, self.highest.get(name, -1), name)
            self.highest[name] = number

    def end_cluster(self):
        """Stops the cluster, and may lose its disks. Returns the --forward that is needed next."""
        is_lost = self.random.random() < 0.3
        if self.current:
            self.cluster.kill(*self.current)
        for node in self.current:
            if is_lost:
                shutil.rmtree(node.directory)
            else:
                self.old.append(node)
        return FORWARD + (max(self.highest.values(), default=0) if is_lost else 0)

    def step_backup(self):
        self.backup(self.random.choice(self.current))

    def step_join(self):
        self.current.append(self.new_node().join(self.current[0]))

    def step_recover(self):
        if not self.old:  # keep one member's data, in case end_cluster() loses all disks
            self.old, self.current = self.current[:1], self.current[1:]
            self.old[0].kill()
        forward = self.end_cluster()
        node = self.old.pop(self.random.randrange(len(self.old)))
        self.assert_exit(0, self.recover(node, forward=forward))
        self.current = [node.rejoin()]

    def step_restore(self, backup=None):
        forward = self.end_cluster()
        node = self.new_node(in_place_of=self.random.choice([None, *self.old]))
        backup = backup or self.random.choice(sorted(self.backups.iterdir()))
        self.assert_exit(0, self.restore(node, backup, forward=forward))
        self.current = [node.rejoin()]

    def step_old_member_comes_back(self):
        used = {node.peer for node in self.current}
        free = [node for node in self.old if node.peer not in used]
        if not free:
            return False
        old = self.random.choice(free).rejoin()
        old.wait_line("fenced: no numbers are issued")
        self.assertEqual(503, curl("-X", "POST", f"{old.url}seq/any").status)
        first = self.current[0]
        verdict = f"(fenced: )|a fenced copy of this cluster runs at {old.peer}"
        found = wait_until(lambda: re.search(verdict, first.ticketd("status", "--check").out),
                           "the new cluster to meet the old member")
        old.kill()
        if found[1]:  # the old member has changes that this cluster lacks
            for node in self.current:
                wait_until(lambda node=node: "fenced: " in node.ticketd("status", "--check").out,
                           f"the fence of node {node.id}")
                self.assertEqual(503, curl("-X", "POST", f"{node.url}seq/any").status)
            self.assert_exit(0, first.ticketd("keep", "--yes", "--forward", 0))
        self.take(first, "any")
        return True


if __name__ == "__main__":
    main()
