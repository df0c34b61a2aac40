#!/usr/bin/python3
"""A repair is stopped at each of its steps: by a kill, a full disk, or the loss of the majority.

A step is a call that creates, renames or removes a file. The node must keep its damaged database
until it votes again, give no wrong answer, and complete the repair once it can. Each step gets one
of the faults, which depends on the seed. For another fault, add a `stop_by_` method. The other
tests check when a repair may begin."""

import contextlib
import itertools
import re
import signal

from support import rot, troubles
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import Connection, NoAnswer, NotConnected, curl
from support.pace import assert_holds
from support.shim import EXECUTIONS, NAMES

# All clocks move this far before each repair. So the limit of a day never applies, and the status,
# which covers a week, shows the last three times.
INTERVAL_S = 3 * 86_400


class DamagedNode(ProcessTest):
    def setUp(self):
        self.cluster = self.new_cluster(0, "--db-size", 20)
        self.shims = troubles.begin_with_shims(self.cluster)
        self.node, self.disk = self.cluster[3], self.shims[3].control
        rot.issue_invoices(self.node)
        self.incarnation = self.damaged = None

    def damage(self):
        self.incarnation = self.node.status()["incarnation"]
        rot.damage_stopped(self.node, silently=False)
        self.damaged = (self.node.directory / "data.mdb").read_bytes()

    def shift_clocks(self, seconds):
        for shim in self.shims.values():
            shim.shift_wall_clock(seconds)

    def run_steps(self, count):
        """Starts the node, and holds it after these steps. Returns False if it has no more."""
        self.disk.held, self.disk.released, self.disk.hung = 0, count, NAMES
        self.node.rejoin(wait=False)
        wait_until(lambda: self.disk.held > count or self.node.logged(rot.REPAIRED), "the step", 30)
        return not self.node.logged(rot.REPAIRED)

    def keeps_data_or_votes(self):
        for name in ("data.mdb", "damaged/data.mdb"):
            with contextlib.suppress(FileNotFoundError):
                if (self.node.directory / name).read_bytes() == self.damaged:
                    return True
        return any(each["id"] == 3 and each["incarnation"] != self.incarnation
                   and each["suffrage"] == "voter" for each in self.cluster[1].status()["members"])

    def serves(self):
        with contextlib.suppress(NotConnected, NoAnswer), \
                Connection(self.node.http_endpoint) as connection:
            response = connection.request("GET", "/series/invoices/refs/order-0100")
            self.assertTrue(response.status in (503, 504) or response.text == "100", response)
            return response.status == 200
        return False


class RepairSteps(DamagedNode):
    def stop_by_kill(self):
        self.node.kill()

    def stop_by_full_disk(self):
        with troubles.full_disk(self.shims[3]):
            self.disk.hung = 0
            self.node.wait_line(f"(?i)space left|disk space|disk is full|{rot.REPAIRED}")

    def stop_by_lost_majority(self):
        self.cluster[2].kill()
        self.disk.hung = 0
        assert_holds(self.keeps_data_or_votes, "the node keeps its data", 0.5)
        self.cluster[2].rejoin()

    def is_repaired(self):
        troubles.revive(self.node)
        return (self.serves() and not (self.node.directory / "damaged").exists()
                and self.node.status()["incarnation"] != self.incarnation)

    def test_a_repair_that_stops_at_any_step_keeps_the_old_data_and_is_completed_later(self):
        faults = [getattr(self, name) for name in dir(self) if name.startswith("stop_by_")]
        seeded_random().shuffle(faults)
        totals = [0, 0, 0]
        for step, stop in enumerate(itertools.cycle(faults)):
            with self.noting(f"{stop.__name__} after {step} steps"):
                self.damage()
                self.shift_clocks(step * INTERVAL_S)
                if is_held := self.run_steps(step):
                    self.assertTrue(self.keeps_data_or_votes())
                    stop()
                self.disk.hung = 0
                self.assertTrue(self.keeps_data_or_votes())
                wait_until(self.is_repaired, "the repair", 30)
                self.cluster.wait_voters(1, 2, 3)
                self.assertEqual(str(201 + step), rot.take(self.node, 201 + step))
                metrics = curl(self.node.url + "metrics").text
                totals.append(int(re.search(r"\nticketd_repairs_total (\d+)", metrics)[1]))
                # A repair that must begin again may count again.
                self.assertIn(totals[-1] - totals[-2], (1, 2) if is_held else (1,))
                wait_until(lambda: len(self.cluster.members()[3]["repaired_s"]) ==
                           totals[-1] - totals[-4], "the repairs of the last week")
            if not is_held:
                self.assertGreater(step, 5)
                break
        self.cluster.wait_equal()

    def repair(self):
        with rot.repaired(self.node):
            self.node.rejoin(wait=False)

    def assert_refuses(self, pattern):
        self.assertNotEqual(0, self.node.rejoin(wait=False).wait_exit(30))
        self.node.wait_line(pattern)
        self.assertTrue(self.damaged == (self.node.directory / "data.mdb").read_bytes())

    def test_a_node_that_is_admitted_but_cannot_catch_up_keeps_its_damaged_data(self):
        self.damage()
        self.node.advertise = "127.0.0.77"  # the leader cannot reach it there
        self.node.rejoin(wait=False)
        self.node.wait_line("waiting for the leader to connect")
        self.node.stop()
        self.assertTrue(self.keeps_data_or_votes())
        self.node.advertise = None
        self.node.rejoin(wait=False)
        wait_until(self.is_repaired, "the repair", 30)

    def test_a_signal_stops_a_node_that_is_restarting_for_a_repair(self):
        for number in (signal.SIGTERM, signal.SIGINT):
            self.node.stop()
            self.node.rejoin("--verify-interval", "1s")
            self.disk.hung = EXECUTIONS
            rot.damage_running(self.node)
            wait_until(lambda: self.disk.hanging, "the restart", 30)
            self.node.terminate(number)
            assert_holds(lambda: not self.node.logged(": stopping"),
                         "the signal waits for the new program", 0.3)
            self.disk.hung = 0
            self.assertEqual(0, self.node.wait_exit())
            self.repair()
            self.cluster.wait_voters(1, 2, 3)

    def test_a_fourth_repair_is_refused_for_a_day_and_refusals_do_not_count(self):
        for hours in (1_000, 0, 0, 0):  # the first time is wrong, so it must not count
            self.damage()
            self.shift_clocks(hours * 3_600)
            self.repair()
        self.damage()
        for hours in (0, 12, 23, 23):
            self.shift_clocks(hours * 3_600)
            self.assert_refuses("replace the disk")
        self.shift_clocks(24 * 3_600)
        self.repair()

    def test_attempts_that_cannot_set_the_files_aside_count_as_one_repair(self):
        self.damage()
        obstacle = self.node.directory / "damaged"
        obstacle.touch()
        for _ in range(4):
            self.assert_refuses("cannot .*/damaged")
        obstacle.unlink()
        self.repair()
        self.assertIn("\nticketd_repairs_total 1\n", curl(self.node.url + "metrics").text)

    def test_an_identity_from_the_database_is_stored_before_the_database_moves(self):
        self.damage()
        (self.node.directory / "member").write_bytes(b"")
        self.run_steps(0)
        while (self.node.directory / "data.mdb").exists():
            self.disk.released += 1
            wait_until(lambda: self.disk.held > self.disk.released, "the next step")
        self.node.kill()
        self.disk.hung = 0
        self.repair()

    def test_a_node_without_any_identity_keeps_its_data_if_the_cluster_lacks_its_address(self):
        peers = ",".join(each.peer for each in self.cluster.nodes.values())
        self.damage()
        self.assert_exit(0, self.cluster[1].ticketd("remove", 3))
        self.damaged = bytes(1 << 16)
        for name in ("member", "data.mdb"):
            (self.node.directory / name).write_bytes(self.damaged)
        self.node.options += ["--cluster", peers]
        self.assert_refuses("keeps its data")

    def test_a_node_asks_the_members_that_have_joined_after_it(self):
        for old, new in ((1, 4), (2, 5)):
            self.cluster.add(new).join(self.node)
            self.assert_exit(0, self.cluster.lead(self.node).ticketd("remove", old))
            self.cluster[old].kill()
        self.damage()
        self.repair()
        self.cluster.wait_voters(3, 4, 5)

    def test_another_cluster_at_the_addresses_of_its_members_is_no_majority(self):
        self.damage()
        self.cluster.kill()
        stranger = self.new_cluster().add(3)
        stranger.raft_port = self.cluster[1].raft_port
        stranger.start()
        self.assert_refuses("keeps its data.*do not serve without it")


if __name__ == "__main__":
    main()
