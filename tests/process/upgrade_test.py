#!/usr/bin/python3
"""Compatibility with earlier releases: their data opens, and clusters are upgraded node by node
under load."""

import hashlib
import itertools
import re

import releases
from support import redis_client, rot
from support.figures import report
from support.harness import TICKETD, ProcessTest, main, scaled, wait_until
from support.http_client import curl, ticket
from support.node import ROOT, Node, ticketd
from support.peer_client import Pump
from support.load import Load
from support.redis_client import redis_cli
from support.series_takes import Takes, post_batch, put
from support.tiers import tier

REDIS_BATCH = "SERIES.MTAKE dated REF g DATE 2025-01-03".split()
NEWEST_FORMAT = int(re.search(r"kNewestLogFormat = (\d+)",
                              (ROOT / "raft/log_format.h").read_text("utf-8"))[1])


class Data(ProcessTest):
    def assert_data_is_read(self, release, *programs):
        with self.subTest(release):
            cluster = self.new_cluster()
            for directory, expected in releases.unpack_data(release, cluster.directory).items():
                node = cluster.add(directory, directory=cluster.directory / directory)
                for node.program in programs:
                    expected["next"] += 1
                    node.rejoin()
                    self.assertEqual(expected, releases.read(node, expected), directory)
                    self.assertEqual(0, node.stop())

    @tier("gate")
    def test_data_of_every_release_is_readable(self):
        for name in releases.NAMES:
            self.assert_data_is_read(name, TICKETD)

    def test_data_of_every_release_is_readable_after_an_upgrade_and_a_downgrade(self):
        for name in releases.NAMES:
            self.assert_data_is_read(name, TICKETD, releases.program_of(name), TICKETD)

    def test_series_start_paused_after_a_backup_from_before_series_is_restored(self):
        cluster = self.new_cluster()
        old, backup = cluster.add(1), cluster.directory / "backup"
        old.program = releases.program_of("6514a30")
        old.start()
        self.assert_exit(0, ticketd("backup", backup, "--peer", old.peer, program=old.program))
        self.assertEqual(0, old.stop())
        used = cluster.directory / "used"
        used.write_text("order-1,1\n", encoding="ascii")
        # Start both nodes first, because a restored node delays its first requests.
        restored = {forward: self.new_cluster().add(1) for forward in (1000, 0)}
        for forward, node in restored.items():
            answer = ticketd(*node.command_line("restore", backup, "--id", 1, "--yes",
                                                "--forward", forward))
            self.assert_exit(0, answer)
            self.assertEqual(forward == 0, "activates log format 6" in answer.err)
            self.assertEqual(forward != 0, "ticketd upgrade" in answer.err)
            node.rejoin()
        for forward, node in restored.items():
            with self.subTest(forward=forward):
                wait_until(lambda node=node: node.ticketd("upgrade").code == 0, "the upgrade")
                self.assertRegex(put(node, "invoices"), "^200 .*paused")
                self.assertRegex(put(node, "invoices/refs/order-2"), "^503 .*series resume")
                self.assert_exit(0, node.ticketd("series", "resume", "invoices", used))
                self.assertEqual("200 2", put(node, "invoices/refs/order-2"))


class Cluster(ProcessTest):
    def old_cluster(self, *options, release=releases.NAMES[0], redis=False):
        """Starts three nodes of a release. Returns the cluster and the binary."""
        cluster = self.new_cluster(0, *options)
        program = releases.program_of(release)
        for node_id in (1, 2, 3):
            cluster.add(node_id, redis=redis).program = program
        cluster[1].start()
        cluster[2].join(cluster[1])
        cluster[3].join(cluster[1])
        return cluster, program

    def change(self, node, program, load):
        """Restarts a node with another binary. Kills it if it leads, otherwise stops it."""
        if node.status()["role"] == "leader":
            node.kill()
        else:
            self.assertEqual(0, node.stop())
        node.program = program
        node.rejoin()
        load.wait_done(scaled(200, at_least=20))

    def test_a_permanent_learner_cannot_join_before_the_log_format_is_upgraded(self):
        cluster, _ = self.old_cluster()
        learner = cluster.add(4)
        learner.join(cluster[1], "--learner", wait=False)
        self.assertEqual(1, learner.wait_exit())
        learner.wait_line(r"runs an older ticketd that does not support this request: "
                          "upgrade it first")
        for node_id in (1, 2, 3):
            self.assertEqual(0, cluster[node_id].stop())
            cluster[node_id].program = TICKETD
            cluster[node_id].rejoin()
        learner.join(cluster[1], "--learner", wait=False)
        self.assertEqual(1, learner.wait_exit())
        learner.wait_line("requires log format 4, and this cluster uses 3: .*`ticketd upgrade`")
        wait_until(lambda: cluster[1].ticketd("upgrade").code == 0, "the upgrade")
        learner.join(cluster[1], "--learner")

    def test_nodes_can_be_upgraded_in_any_order_and_downgraded_during_the_rollout(self):
        orders = itertools.cycle(itertools.permutations((1, 2, 3)))
        for order, release in zip(orders, releases.NAMES):
            with self.subTest(order=order, release=release):
                cluster, old = self.old_cluster(release=release)
                with Load(cluster.nodes.values()) as load:
                    load.wait_done(scaled(200, at_least=20))
                    first, second, third = (cluster[node_id] for node_id in order)
                    self.change(first, TICKETD, load)
                    self.assert_old_series(first, release)
                    self.change(second, TICKETD, load)
                    self.change(first, old, load)
                    self.change(third, TICKETD, load)
                    self.change(first, TICKETD, load)
                    self.assert_old_series(third, release)
                    self.upgrade_and_issue(cluster)
                    load.wait_done(scaled(200, at_least=20))
                cluster.wait_equal()
                self.assertEqual([], load.violations())
                longest_s = max(o.returned - o.invoked for o in load.history()) / 1e9
                report("longest wait during an upgrade, s", longest_s)

    def assert_old_series(self, node, release):
        so_far = releases.NAMES[:releases.NAMES.index(release) + 1]
        if "8f864e9" not in so_far:
            self.assertRegex(post_batch(node, "invoices"), "^503 .*`ticketd upgrade`")
        if "a9af12c" in so_far:
            wait_until(lambda: put(node, "early?start=5").startswith("200"), "a declaration")
            self.assertEqual("200 5", put(node, "early/refs/a"))
            return
        for path in ("invoices", "invoices/refs/early"):
            self.assertRegex(put(node, path), "^503 .*upgrade all members.*`ticketd upgrade`")
        self.assert_exit(1, node.ticketd("series", "create", "invoices"), "`ticketd upgrade`")

    def upgrade_and_issue(self, cluster):
        """Activates the newest log format, and takes a number of a series at each node."""
        wait_until(lambda: cluster[1].ticketd("upgrade").code == 0, "the upgrade")
        for node in cluster.nodes.values():
            wait_until(lambda node=node: node.status()["log_format"] == NEWEST_FORMAT,
                       f"log format {NEWEST_FORMAT}")
            self.assertRegex(put(node, "invoices"), "^200 ")
            self.assertEqual(f"200 {node.id}", put(node, f"invoices/refs/order-{node.id}"))
            self.assertEqual("200 1", put(node, "invoices/refs/order-1"))
        for node in cluster.nodes.values():
            self.assertEqual('200 {"numbers":["1","4"]}', post_batch(node, "invoices"))

    def test_a_new_log_format_is_activated_only_after_all_members_are_upgraded(self):
        cluster, old = self.old_cluster(release="a9af12c")
        for node in (cluster[1], cluster[2]):
            self.assertEqual(0, node.stop())
            node.program = TICKETD
            node.rejoin()
        # Make the upgraded node 1 the leader, because the old binary cannot activate a new format.
        wait_until(lambda: cluster[1].ticketd("transfer", 1).code == 0, "node 1 leads", 20)
        # Wait for this refusal, because the new leader must first learn which log formats the
        # members support.
        self.wait_refused(cluster[1], f"which only reads log formats up to 6, not {NEWEST_FORMAT}")
        self.wait_formats(cluster[1], 6, [NEWEST_FORMAT, NEWEST_FORMAT, 6])
        self.assertEqual(0, cluster[3].stop())
        self.wait_refused(cluster[1], "node 3 does not respond")
        cluster[3].program = TICKETD
        cluster[3].rejoin()
        self.wait_formats(cluster[1], 6, [NEWEST_FORMAT] * 3)
        self.assertIn("is now active", self.assert_exit(0, cluster[2].ticketd("upgrade")).out)
        self.assertIn("already", self.assert_exit(0, cluster[2].ticketd("upgrade")).out)
        cluster.wait_equal()
        for node, end in ((cluster[2], Node.stop), (cluster[3], Node.kill)):
            self.wait_formats(node, NEWEST_FORMAT, [NEWEST_FORMAT] * 3)
            end(node)
            self.assert_refuses_data(old, node)
            node.rejoin()
        self.assertEqual(1, ticket(cluster[3]))

    def test_counters_and_unused_names_are_refused_until_their_log_format_is_active(self):
        cluster = self.new_cluster()
        old = cluster.add(1)
        old.program = releases.program_of("6514a30")
        new = cluster.add(2, "--redis-counters", "n", redis=True).join(old.start())
        self.assertIn("`ticketd upgrade`", redis_cli(new, "INCR", "n"))
        self.assertEqual("(nil)", redis_cli(new, "GET", "n"))
        self.assertEqual(0, old.stop())
        old.program = TICKETD
        cluster.lead(old.rejoin())
        wait_until(lambda: "`ticketd upgrade`" in redis_cli(new, "INCR", "n"), "the refusal")
        names = cluster.directory / "names"
        names.write_text("new\t0\n", encoding="ascii")
        self.assert_exit(1, old.ticketd("import", "--never-used", names), "ticketd upgrade")
        wait_until(lambda: old.ticketd("upgrade").code == 0, "the upgrade")
        self.assertEqual("(integer) 1", redis_cli(new, "INCR", "n"))
        self.assert_exit(0, old.ticketd("import", "--never-used", names))

    def test_series_follow_the_old_rules_at_every_member_until_log_format_7_is_active(self):
        cluster = self.new_cluster()
        old = cluster.add(1)
        old.program = released = releases.program_of("a9af12c")
        new = cluster.add(2).join(old.start())

        def series(words, program=TICKETD):
            return ticketd("series", *words.split(), "--peer", new.peer, program=program)

        listed = cluster.directory / "list"
        listed.write_text("reference,number,state,fingerprint\nb,A2,void,dropped\n", "utf-8")
        correct = "continue continued 47 --instead-of 470"
        for words in ("create continued", "continue continued 470"):
            self.assert_exit(0, series(words))
        for leader in (old, new):
            cluster.lead(leader)
            name = f"led-by-{leader.id}"
            self.assert_exit(0, series(f"create {name} --start 5"))
            self.assertRegex(put(new, f"{name}?format=A%7Bnumber%7D"), "^200 .*start 1")
            self.assertEqual("200 A1", put(new, f"{name}/refs/a"))
            self.assertIn("still issued", series(f"void {name} A1 --reason no").err)
            self.assert_exit(1, series(correct), "`ticketd upgrade`")
            self.assert_exit(1, series(f"import {name} {listed} --yes"), "`ticketd upgrade`")
            self.assert_exit(0, series(f"resume {name} {listed} --yes"))
            cluster.wait_equal()
        self.assertEqual(0, old.stop())
        old.program = TICKETD
        old.rejoin()
        wait_until(lambda: old.ticketd("upgrade").code == 0, "the upgrade")
        self.assert_exit(0, series(correct))
        self.assertEqual("48\n", series("take continued a", released).out)
        self.assertIn("48\tissued", series("list continued", released).out)

    def test_a_cluster_with_series_is_upgraded_under_load_and_then_closes_an_old_period(self):
        cluster, old = self.old_cluster(release="a9af12c", redis=True)
        node, nodes = cluster[1], list(cluster.nodes.values())
        for path in ("?format=I-%7Bperiod%7D-%7Bnumber%7D", "/periods/25?last=4710",
                     "/refs/=a?period=25", "/refs/007?period=25", "/refs/007/void?reason=a,b"):
            self.assertRegex(put(node, "invoices" + path), "^200 ")
        register = curl(node.url + "series/invoices/numbers?period=25").body
        with Takes(nodes).running() as takes:
            for each in nodes:
                self.change(each, TICKETD, takes)
                cluster.lead(cluster[3])  # which has the old release until the last turn
                self.assert_new_series_features_are_refused(node)
            wait_until(lambda: node.ticketd("upgrade").code == 0, "the upgrade")
            closed = node.ticketd("series", "close", "invoices", "--period", 25, "--last", 4712,
                                  "--yes")
            takes.wait_done(20)
        print(f"{takes.count} takes, repeated after {dict(takes.errors)}\n{closed.out}", flush=True)
        self.assertEqual("invoices 25 is closed: 1 issued, 1 void. SHA-256 of its register: "
                         f"{hashlib.sha256(register).hexdigest()}\n", closed.out, closed)

        for words in ("create plain", "take plain a", "void plain a --reason r", "get plain",
                      "list plain --csv", "list"):
            self.assert_exit(0, ticketd("series", *words.split(), "--peer", node.peer, program=old))
        dated = "invoices/refs/new?period=26&date=2025-03-31&fingerprint="
        for path, pattern in (("invoices/refs/new?period=25", "^409 .*closed"),
                              ("invoices/format?format=R-%7Bperiod%7D-%7Bnumber%7D", "^200 "),
                              ("invoices/pause", "^200 "), (dated + "f", "^503 .*paused")):
            self.assertRegex(put(node, path), pattern)
        self.assertIn("1 series is paused", ticketd("status", "--peer", node.peer, program=old).out)
        self.assert_exit(0, node.ticketd("series", "resume", "invoices"))
        self.assertEqual(f"200 R-26-{takes.count + 1}", put(cluster[2], dated + "f"))
        self.assertRegex(put(cluster[3], dated + "g"), "^422 ")
        self.assertEqual("200 I-26-1", put(node, "invoices/refs/1?period=26"))
        for each in nodes:
            self.assertEqual(register, curl(each.url + "series/invoices/numbers?period=25").body)

    def test_a_cluster_of_1_0_0_keeps_its_digests_and_gets_the_rules_of_log_format_8(self):
        cluster, old = self.old_cluster(release="e35b860", redis=True)
        node, nodes = cluster[1], list(cluster.nodes.values())
        for path in ("invoices?format=I-{period}-{number}", "dated?format=D{year}-{number}",
                     "dated/periods/2024?last=40", "dated/refs/a?date=2024-05-01&fingerprint=f",
                     "dated/refs/b?date=2024-05-02", "dated/refs/b/void?reason=a,b",
                     "dated/refs/c?date=2025-01-02"):
            self.assertRegex(put(node, path), "^200 ")
        close = ("series", "close", "dated", "--period", 2024, "--last", 42, "--yes")
        digest = self.assert_exit(0, node.ticketd(*close, program=old)).out.split()[-1]
        take = "dated/refs/d?date=2025-01-03&highest=D2025-"
        self.assertRegex(put(node, take + "1"), "^400 .*highest")
        self.assertRegex(post_batch(node, "dated"), "^404 ")
        with Takes(nodes).running() as takes:
            for each in nodes:
                self.change(each, TICKETD, takes)
                cluster.lead(cluster[3])  # which has the old release until the last turn
                for path in (take + "1", take + "2", "dated/close?until=2024-12-31"):
                    response = curl("-X", "PUT", f"{each.url}series/{path}")
                    self.assertEqual("old-log-format", response.headers.get("ticketd-error"), path)
                self.assertIn("[old-log-format]", redis_cli(
                    each, *"SERIES.TAKE dated d DATE 2025-01-03 HIGHEST D2025-1".split()))
                self.assertRegex(post_batch(each, "dated"), "^503 .*`ticketd upgrade`")
                self.assertIn("[old-log-format]", redis_cli(each, *REDIS_BATCH))
            self.assertEqual("200 D2022-1", put(node, "dated/refs/e?date=2022-01-01"))
            wait_until(lambda: node.ticketd("upgrade").code == 0, "the upgrade")
            takes.wait_done(20)
        print(f"{takes.count} takes, repeated after {dict(takes.errors)}; {digest}", flush=True)

        self.wait_formats(node, NEWEST_FORMAT, [NEWEST_FORMAT] * 3)
        for path, pattern in (("dated/refs/f?date=2023-12-31", "^409 .*older than period 2024"),
                              ("dated/refs/f?date=2022-12-31", "^200 D2022-2"),
                              (take + "2", "^409 .*is behind"), (take + "1", "^200 D2025-2"),
                              ("dated/close?until=2024-12-31", "^200 .*closed until")):
            self.assertRegex(put(node, path), pattern)
        self.assertEqual('1) "D2025-3"', redis_cli(node, *REDIS_BATCH))
        cluster.wait_equal()
        self.assertEqual(["dated"], node.status()["series"]["behind"])
        self.assertIn("2 declared", node.ticketd("status", program=old).out)
        for program in (old, TICKETD):
            self.assertIn(digest, node.ticketd(*close, program=program).out)
        for each in nodes:
            register = curl(each.url + "series/dated/numbers?period=2024").body
            self.assertEqual(digest, hashlib.sha256(register).hexdigest())

    @tier("gate")
    def test_a_cluster_of_the_last_release_gives_the_same_answers_throughout_its_upgrade(self):
        cluster, _ = self.old_cluster("--election-timeout", 1000, release=releases.NAMES[-1])
        releases.write(cluster.leader())
        expected = releases.read(cluster.leader())

        def assert_same_answers(leader):
            expected["next"] += 1
            self.assertEqual(expected, releases.read(cluster.lead(leader)))

        for node in cluster.nodes.values():
            node.kill()
            node.program = TICKETD
            assert_same_answers(node.rejoin())
            assert_same_answers(cluster[3])  # which has the old release until the last turn
        wait_until(lambda: cluster[1].ticketd("upgrade").code == 0, "the upgrade")
        self.wait_formats(cluster[1], NEWEST_FORMAT, [NEWEST_FORMAT] * 3)
        assert_same_answers(cluster[1])
        self.assertEqual("200 R-2026-601", put(cluster[2], "runs/refs/next?date=2026-02-01"))
        cluster.wait_equal()

    def test_records_of_an_earlier_release_are_protected_after_an_upgrade_under_load(self):
        cluster, old = self.old_cluster(release="a9af12c")
        node = cluster[3]
        rot.issue_invoices(node)
        with Load(cluster.nodes.values()) as load:
            for each in cluster.nodes.values():
                self.change(each, TICKETD, load)
            node.wait_line("verified all data")
            self.assertEqual(0, node.stop())
            self.assert_exit(0, ticketd("verify", "--path", node.directory, program=old))
            node.program = old
            self.change(node.rejoin(), TICKETD, load)
            wait_until(lambda: node.ticketd("upgrade").code == 0, "the upgrade")
            # The node verifies its old records again as soon as all of them have checksums.
            node.wait_line("verified all data")
        self.assertEqual([], load.violations())
        node.stop()
        node.rejoin().wait_line("checking the whole database")  # only once
        rot.damage_stopped(node)
        with rot.repaired(node):
            cluster.lead(node.rejoin("--verify-interval", 0))
            self.assertEqual("100", rot.take(node, 100))
        self.assertEqual("201", rot.take(node, 201))

    def test_damage_from_the_time_of_an_earlier_release_is_repaired_after_the_upgrade(self):
        cluster, _ = self.old_cluster(release="a9af12c")
        *intact, damaged = cluster.nodes.values()
        rot.issue_invoices(damaged)
        rot.damage_stopped(damaged)
        damaged.rejoin()
        with Load(cluster.nodes.values()) as load, rot.repaired(damaged):
            for each in cluster.nodes.values():
                self.change(each, TICKETD, load)
            wait_until(lambda: intact[0].ticketd("upgrade").code == 0, "the upgrade")
        self.assertEqual([], load.violations())
        self.assertEqual("100", rot.take(cluster.lead(damaged), 100))
        for node in intact:
            self.assertTrue(node.running)
            self.assertIsNone(node.log.find("damaged"))

    def assert_new_series_features_are_refused(self, node):
        for path in ("new?format=%7Byear%7D-%7Bnumber%7D", "new?dates=ordered",
                     "invoices/refs/new?period=25&date=2025-03-31",
                     "invoices/refs/new?period=25&fingerprint=f",
                     "invoices/refs/=a/void?reason=r&fingerprint=f",
                     "invoices/numbers/I-25-4711/void?reason=r",
                     "invoices/format?format=R-%7Bperiod%7D-%7Bnumber%7D",
                     "invoices/periods/25/close?last=4712", "invoices/close", "invoices/pause"):
            self.assertRegex(put(node, path), "^503 .*`ticketd upgrade`", path)
        documents = node.directory.parent / "documents.csv"
        documents.write_text("reference,number\nb,I-24-1\n", encoding="ascii")
        for words in ("get invoices --number I-25-4711", "pause invoices", "resume invoices",
                      "take invoices new --period 25 --date 2025-03-31",
                      "close invoices --period 25 --last 4712 --yes",
                      f"import invoices {documents} --yes"):
            self.assert_exit(1, node.ticketd("series", *words.split()), "`ticketd upgrade`")
        with redis_client.Connection((node.host, node.redis_port)) as redis:
            take = ("SERIES.TAKE", "invoices", "=a", "PERIOD", 25)
            dated = redis_client.request(*take, "DATE", "2025-03-31")
            redis.send(redis_client.request(*take) + dated)
            # Takes that arrive together are refused together.
            self.assertRegex(str(redis.reply()), "I-25-4711|^TRYAGAIN .*`ticketd upgrade`")
            self.assertRegex(str(redis.reply()), "^TRYAGAIN .*`ticketd upgrade`")
            self.assertEqual(b"I-25-4711", redis.ask(*take))

    def wait_refused(self, node, reason):
        wait_until(lambda: reason in self.assert_exit(1, node.ticketd("upgrade")).err, reason, 20)

    def wait_formats(self, node, active, newest):
        """Waits until the node reports the log format `active`. `newest` lists the newest format
        that each member is expected to support."""
        def reported():
            status = node.status()
            return (status["log_format"] == active and
                    newest == [each["newest_log_format"] for each in status["members"]])
        wait_until(reported, f"format {active} to be active, and members that read {newest}", 20)

    def assert_refuses_data(self, program, node):
        """Checks that this binary refuses the node's data and leaves it unchanged."""
        files = [path for path in node.directory.rglob("*") if path.suffix in (".mdb", "")]
        before = {path: path.read_bytes() for path in files if path.is_file()}
        answer = ticketd(*node.command_line(), program=program)
        self.assertEqual(1, answer.code)
        self.assertIn("start the newer ticketd", answer.err)
        for path in ("data.mdb", "journal"):
            self.assertEqual(before[node.directory / path], (node.directory / path).read_bytes())

    def test_old_and_new_nodes_can_exchange_snapshots(self):
        cluster, old = self.old_cluster("--db_size", 32)
        names = [f"{number:08}".encode().ljust(200, b"x") for number in range(500)]
        self.send_snapshot(cluster, names, old, TICKETD)
        self.send_snapshot(cluster, names, TICKETD, old)

    def send_snapshot(self, cluster, names, sending, receiving):
        """Makes node 1 or 2 send a snapshot to node 3. Nodes 1 and 2 run the binary `sending`, and
        node 3 runs `receiving`."""
        away = cluster[3]
        self.assertEqual(0, away.stop())
        for node in (cluster[1], cluster[2]):
            if node.program != sending:
                self.assertEqual(0, node.stop())
                node.program = sending
                node.rejoin()
        behind = cluster.leader().status()["last_index"]
        with Pump(cluster, names):
            wait_until(lambda: cluster.leader().status()["compacted_index"] > behind,
                       f"compaction past {behind}", 60)
        away.program = receiving
        away.rejoin()
        wait_until(lambda: away.status()["disk"]["snapshots_installed"] > 0, "the snapshot", 60)
        cluster.wait_equal()


if __name__ == "__main__":
    main()
