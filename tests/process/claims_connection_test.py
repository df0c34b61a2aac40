#!/usr/bin/python3
"""How `ticketd-claims` reaches its database: URLs, roles and PgBouncer."""

import contextlib
import importlib
import importlib.util
import io
import subprocess
from unittest import mock

from support.claiming import claims
from support.claims_case import Claims
from support.harness import absent, main, wait_until
from support.packages import require
from support.postgres import AS_OWNER

command = importlib.import_module("ticketd.claims.command")
database = importlib.import_module("ticketd.claims.database")
PGBOUNCER = "/usr/sbin/pgbouncer"


class Connection(Claims):
    def setUp(self):
        if not importlib.util.find_spec("psycopg"):
            self.skipTest(absent("python3-psycopg"))
        super().setUp()
        self.drivers = [importlib.import_module(name) for name in ("psycopg", "psycopg2")]
        self.host = f"host={self.server.directory}"
        # Even a URL that has lost its host must lead to this server.
        self.enterContext(mock.patch.dict("os.environ", self.server.environment))

    def test_the_urls_of_prisma_and_sqlalchemy_work(self):
        for url in ("postgres://postgres:a%2F%40?@/shop?schema=a&connection_limit=1&pgbouncer=true",
                    f"postgresql+psycopg2://postgres:a/%40?@/shop?{self.host}",
                    "postgresql+asyncpg:///shop?ssl=disable&password=a/%40?",
                    "dbname=shop password=a/@?"):
            for driver in self.drivers:
                with self.subTest(url), contextlib.closing(database.connect(driver, url)) as opened:
                    self.assertEqual(("shop", "a/@?"), (opened.info.dbname, opened.info.password))
        for given, used in {"ssl=require": "sslmode=require", "sslcert=a": "sslcert=a",
                            "sslaccept=strict&sslmode=require&sslcert=a":
                                "sslmode=verify-full&sslrootcert=a"}.items():
            self.assertEqual(f"postgres://?{used}", database.for_libpq(f"postgres://?{given}"))

    def test_no_mistake_prints_the_password(self):
        good = f"postgresql://ann:sesame@/shop?{self.host}"
        urls = [good, f'"{good}"', f" {good}", f"jdbc:{good}", f"URL={good}", f"{good}&typo=1",
                *(good.replace(*typo) for typo in (
                    ("postgresql", "mysql"), ("://", "+psycopg://"), ("://", ":/"), ("//", "///"),
                    ("@", ""), ("@", "@["), ("ann:", "ann;"))),
                *(good.replace("sesame", f"{start}{sign}sesame") for start in ("sesame", "5432")
                  for sign in ("@", "/", "?", "#", "%", " ", "%00", "%ff", "\udcff")),
                "password=open sesame", "password='sesame", "user= password=sesame"]
        lines = [*(["--database", url, "settle"] for url in urls), [good], ["settle", good],
                 ["settle", "--database", good], ["install", "password=sesame"]]
        for line in lines:
            for driver in self.drivers:
                with (self.subTest(ascii(line)), mock.patch("sys.argv", ["claims", *line]),
                      mock.patch.object(command, "find_driver", return_value=driver),
                      mock.patch("logging.basicConfig"),
                      contextlib.redirect_stderr(io.StringIO()) as output):
                    with self.assertRaisesRegex(SystemExit, "2"):
                        raise SystemExit(command.main())
                    self.assertNotIn("sesame", output.getvalue())
        self.command(2, "--database", good, "settle", error='role "ann" does not exist')

    def test_the_owner_of_the_schema_installs_and_a_second_run_waits_for_no_claim(self):
        self.sql("""DROP SCHEMA ticketd CASCADE; CREATE ROLE tenant LOGIN;
                    CREATE SCHEMA ticketd AUTHORIZATION tenant""")
        self.command(0, "--database", f"{self.host} dbname=shop user=tenant", "install")
        self.take(self.begin())
        self.sql(f"SET ROLE tenant; SET lock_timeout = '5s'; {claims.schema()}")

    def test_each_run_of_the_job_succeeds_behind_pgbouncer(self):
        require(PGBOUNCER, "pgbouncer")
        home = self.server.directory
        (home / "pool.ini").write_text(
            f"[databases]\nshop = {self.host} user=postgres pool_size=1\n[pgbouncer]\n"
            f"unix_socket_dir = {home}\nauth_type = any\npool_mode = transaction\n", "utf-8")
        pool = self.enterContext(subprocess.Popen(  # pylint: disable=consider-using-with
            [*AS_OWNER, PGBOUNCER, "--quiet", "pool.ini"], cwd=home))
        self.addCleanup(pool.kill)
        wait_until((home / ".s.PGSQL.6432").exists, "PgBouncer")
        self.environment["DATABASE_URL"] = f"{self.host} port=6432 dbname=shop"
        for _ in range(2):
            for _ in range(7):  # psycopg prepares a statement at its sixth use
                self.post("ROLLBACK")
            answer = self.command(0, "settle", self.series.name, "--wait", 0, "--in-a-row", 8)
            self.assertIn("voided: 7", answer.out)


if __name__ == "__main__":
    main()
