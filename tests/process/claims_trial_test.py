#!/usr/bin/python3
# ctest: long
"""Two databases share a series, and take numbers inside their transactions while everything fails.
TICKETD_TEST_SCALE=20 makes 10,000 attempts."""

import collections
import subprocess
import sys

from support import claiming, isolation
from support.claiming import SERIES, listed
from support.harness import ProcessTest, main, seeded_random, wait_until
from support.pace import scaled
from support.postgres import Postgres

STEPS = 8
ATTEMPTS = scaled(500)


class Application:
    """A database with three clerks and a job."""

    def __init__(self, test, cluster, name, seed):
        self.cluster, self.name = cluster, name
        self.directory = cluster.directory / name
        self.directory.mkdir()
        (self.directory / "events").touch()
        self.use(test.enterContext(Postgres()))
        self.server.sql("postgres", f"CREATE DATABASE {name}")
        self.sql(claiming.TABLES + claiming.claims.schema() + claiming.GUARD)
        self.workers = [subprocess.Popen(  # pylint: disable=consider-using-with
            ["setpriv", "--pdeathsig", "KILL", sys.executable, "-m", "support.claiming", role,
             self.directory, f"{seed} {index}"], env=claiming.environment_for(cluster))
            for index, role in enumerate(["clerk", "clerk", "clerk", "job"])]
        isolation.started.update(worker.pid for worker in self.workers)
        test.addCleanup(self.stop)

    def use(self, server):
        self.server = server
        (self.directory / "new").write_text(server.url(self.name), "utf-8")
        (self.directory / "new").rename(self.directory / "url")

    def stop(self):
        (self.directory / "url").unlink(missing_ok=True)
        for worker in self.workers:
            worker.wait()

    def sql(self, statements):
        return self.server.sql(self.name, statements)

    def command(self, *arguments):
        return claiming.command(claiming.environment_for(self.cluster, self.server.url(self.name)),
                                *arguments)

    def events(self, kind):
        return claiming.events_in(self.directory)[kind]

    def attempts(self):
        return (self.directory / "events").read_bytes().count(b"attempt\t")

    def invoices(self):
        return {tuple(row.split("|")) for row in self.sql("TABLE invoices")}

    def is_idle(self):
        return self.sql("""SELECT count(*) FROM pg_stat_activity
                           WHERE backend_type = 'client backend'""") == ["1"]


class Trial(ProcessTest):
    def setUp(self):
        random = seeded_random()
        self.cluster = self.new_cluster(3)
        self.both = [Application(self, self.cluster, name, random.random())
                     for name in ("shop", "books")]

    def work(self):
        goals = {each: each.attempts() + ATTEMPTS / STEPS / 2 for each in self.both}
        wait_until(lambda: all(each.attempts() >= goal for each, goal in goals.items()),
                   lambda: f"more attempts: {[each.events('error') for each in self.both]}", 200)

    def disturb(self, shop, books):
        self.work()
        leader = self.cluster.leader()
        leader.kill()
        self.work()
        leader.rejoin()
        shop.server.kill()
        shop.server.start()
        self.work()

        dump = shop.server.run("pg_dump", "shop")
        self.work()
        shop.server.sql("postgres", "CREATE DATABASE restored")
        shop.server.sql("restored", dump)
        shop.server.sql("postgres", """DROP DATABASE shop WITH (FORCE);
                                       ALTER DATABASE restored RENAME TO shop""")
        self.work()

        standby = self.enterContext(Postgres(standby_of=books.server))
        self.work()
        standby.sql("books", "ALTER SYSTEM SET primary_conninfo = ''; SELECT pg_reload_conf()")
        wait_until(lambda: not standby.sql("books", "TABLE pg_stat_wal_receiver"), "it to lag")
        self.work()
        books.server.kill()
        standby.sql("books", "SELECT pg_promote()")
        books.use(standby)
        self.work()

    def settle_by_hand(self, application, doubtful):
        """Enters the invoices that were sent again, and voids the other doubtful numbers."""
        lost = set(application.events("sent")) - application.invoices()
        numbers = {number for number, _, _ in lost}
        self.assertTrue(lost, "the restore or the failover has lost nothing")
        self.assertLessEqual(numbers, set(doubtful))
        application.sql("SET ticketd.entering = on;"
                        f"INSERT INTO invoices VALUES {', '.join(map(repr, lost))}")
        self.assert_exit(0, application.command("keep", SERIES, *numbers))
        if others := set(doubtful) - numbers:
            self.assert_exit(0, application.command("void", SERIES, *others))
        self.assert_exit(0, application.command("settle"))
        fates = collections.Counter(fate for (fate,) in application.events("attempt"))
        print(f"{application.name}: {fates.total()} attempts {dict(fates)}, {len(lost)} lost "
              f"invoices, {len(application.events('sign'))} false signs", file=sys.stderr)

    def test_each_number_is_used_once_or_void_or_doubtful_and_no_invoice_is_void(self):
        self.disturb(*self.both)
        for each in self.both:
            each.stop()
            wait_until(each.is_idle, "the transactions of killed clerks to end")
            self.assertEqual([], each.events("error"))
        doubtful = [listed(self.assert_exit(1, each.command("settle", "--wait", 0)), "doubtful")
                    for each in self.both]

        register = list(claiming.ticketd.Client(self.cluster[1].url).series(SERIES).register())
        void = [document.text for document in register if document.state == "void"]
        used = [number for each in self.both for number, _, _ in each.invoices()]
        sent = [number for each in self.both for number, _, _ in each.events("sent")]
        print(f"\n{len(register)} numbers: {len(used)} used, {len(void)} void, "
              f"{sum(map(len, doubtful))} doubtful", file=sys.stderr)
        self.assertEqual(set(), set(sent) & set(void))
        self.assertCountEqual(set(sent), sent)
        self.assertCountEqual([document.text for document in register], sum(doubtful, used + void))
        self.assertTrue(void)

        for each, numbers in zip(self.both, doubtful):
            self.settle_by_hand(each, numbers)
        export = self.cluster.directory / "invoices.csv"
        export.write_text("number,reference,content\n" + "".join(
            ",".join(row) + "\n" for each in self.both for row in each.invoices()), "utf-8")
        self.assert_exit(0, self.cluster[1].ticketd("series", "check", SERIES, export,
                                                    "--ignore-last", 0))


if __name__ == "__main__":
    main()
