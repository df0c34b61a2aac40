#!/usr/bin/python3
# ctest: slow
"""The tables of Django's models keep their numbers on PostgreSQL and SQLite: whatever writes a row,
and after migrations.

To add a way to write, add a row and a method to django_programs/writes.py."""

from support.django_project import PROGRAMS, DjangoProject
from support.harness import main
from support.mariadb import mariadb

SQLITE = '{"ENGINE": "django.db.backends.sqlite3", "NAME": "small"}'
WITH_ADMIN = """
INSTALLED_APPS += ["ticketd.django"] + [
    f"django.contrib.{name}" for name in ("admin", "auth", "contenttypes", "messages")]
MIGRATION_MODULES = dict.fromkeys(["shop", "admin", "auth", "contenttypes"])
ROOT_URLCONF = "shop.test_writes"
STATIC_URL = "/static/"
SILENCED_SYSTEM_CHECKS = [f"admin.E{code}" for code in range(402, 411)] + ["admin.W411"]
TEMPLATES = [{"BACKEND": "django.template.backends.django.DjangoTemplates", "APP_DIRS": True}]
TEST_RUNNER = "ticketd.django.testing.Runner"
"""
MODEL = """
from django.db import models
from ticketd.django.models import NumberedAfterCommit, Series

class Invoice(NumberedAfterCommit):
    series = Series("invoices", format="I-{number}")
"""
MIGRATE = """
from django.core.management import call_command
from django.db import IntegrityError
from shop.models import Invoice

call_command("makemigrations", "shop", verbosity=0)
for using in ("default", "small"):
    call_command("migrate", database=using, verbosity=0)
    rows = Invoice.objects.using(using)
    rows.get_or_create(number="I-1")
    try:
        rows.update(number=None)
        print("erased")
    except IntegrityError as error:
        print(str(error).split(":")[0])
"""
GUARD = "    guard = True\n"
NO_GUARD = "    guard = False\n"
UNIQUE_CODE = """\
    code = models.IntegerField(null=True)
    class Meta:
        unique_together = [("code", "date")]
"""
OTHER_TYPE = "    number = models.TextField(null=True, unique=True)\n"
OTHER_NAMES = """\
    number = models.TextField(null=True, unique=True, db_column="Text")
    class Meta:
        db_table = "Bills"
"""
ON_MARIADB = """
import pymysql
pymysql.install_as_MySQLdb()
INSTALLED_APPS += ["ticketd.django"]
MIGRATION_MODULES = {"shop": None}
DATABASES["default"] = {"ENGINE": "django.db.backends.mysql", "NAME": "shop"}
"""
ISSUE = """
import datetime
from django.core.management import call_command
from shop.models import Invoice, Series

call_command("migrate", run_syncdb=True, verbosity=0)
for Invoice.series in (Series("plain"), Series("dated", format="é{day}.{number}/{yy}",
                                               restart="yearly")):
    call_command("ticketd", "job")
    for date in ["2025-01-01"] * 11 + ["2024-03-31"] * 9 + ["2024-04-01"]:
        Invoice(date=date).issue()
    in_upper_case = f"É01.{Invoice.objects.count()}/24"
    Invoice.objects.bulk_create([Invoice(date="2024-04-01", number=in_upper_case)])
    print(*(Invoice(date=datetime.date(year, 1, 1)).newest_number() for year in (2024, 2026)))
"""


class Tables(DjangoProject):
    def test_each_write_is_right_or_refused_in_both_databases(self):
        self.append("shop/models.py", (PROGRAMS / "guarded_models.py").read_text("utf-8"))
        for name in ("writes.py", "rules.py", "newest.py"):
            self.append(f"shop/test_{name}", (PROGRAMS / name).read_text("utf-8"))
        for setting in (WITH_ADMIN, f'DATABASES["default"] = {SQLITE}\n'):
            self.append("settings.py", setting)
            with self.subTest(is_sqlite=SQLITE in setting):
                self.assertRegex(self.shell("python3 manage.py test").stderr, r"Ran \d\d tests")

    def test_each_deployment_leaves_a_guard_or_a_warning(self):
        self.append("settings.py",
                    f'INSTALLED_APPS += ["ticketd.django"]\nDATABASES["small"] = {SQLITE}\n')
        self.append("deployments.py", (PROGRAMS / "deployments.py").read_text("utf-8"))
        self.append("shop/models.py", "")
        self.assertRegex(self.shell("python3 deployments.py").stderr, r"Ran \d\d tests")

    def test_the_guard_needs_no_migration_and_outlasts_all(self):
        def migrate(body):
            (self.directory / "shop/models.py").write_text(MODEL + body, "utf-8")
            return self.shell("python3 -B migrate.py").stdout.split()
        self.append("settings.py",
                    f'INSTALLED_APPS += ["ticketd.django"]\nDATABASES["small"] = {SQLITE}\n')
        self.append("migrate.py", f"import django\ndjango.setup()\n{MIGRATE}")
        self.assertEqual(["erased"] * 2, migrate(NO_GUARD))
        for count, change in enumerate(("", UNIQUE_CODE, "", OTHER_TYPE, OTHER_NAMES), 1):
            self.assertEqual(["ticketd"] * 2, migrate(GUARD + change), change)
            self.assertEqual(count, len(list(self.directory.glob("shop/migrations/0*.py"))))
        for using in ("default", "small"):
            self.shell(f"python3 manage.py migrate shop zero --database {using}")


class OtherDatabases(DjangoProject):
    def test_mariadb_finds_the_newest_number_without_the_indexes(self):
        self.check_mariadb("utf8mb4")

    def test_mariadb_finds_the_newest_number_in_another_character_set(self):
        self.check_mariadb("latin1")

    def check_mariadb(self, character_set):
        socket = self.enterContext(mariadb(character_set))
        self.node.start()
        self.append("settings.py", f'{ON_MARIADB}DATABASES["default"]["HOST"] = {socket!r}\n')
        self.append("shop/models.py", MODEL + NO_GUARD)
        self.append("issue.py", f"import django\ndjango.setup()\n{ISSUE}")
        done = self.shell("python3 issue.py")
        self.assertEqual(("21 21\né01.10/24 é01.11/25\n", ""), (done.stdout, done.stderr))


if __name__ == "__main__":
    main()
