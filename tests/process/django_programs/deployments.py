"""What `migrate` does to guards, also if it fails or meets a request. django_tables_test.py runs
this. Models and migrations exist only in memory, so that all cases share one process."""
# pylint: disable=import-error,no-name-in-module

import contextlib
import importlib
import io
import sqlite3
import unittest
import uuid
from concurrent import futures
from unittest import mock

import django
from django.apps import apps
from django.core import checks
from django.core.management import CommandError, call_command
from django.db import DatabaseError, IntegrityError, connections, migrations, models
from django.db.migrations.loader import MigrationLoader
from django.db.migrations.state import ModelState

django.setup()
library = importlib.import_module("ticketd.django.models")

RENAME = migrations.RenameField("fee", "branch", "office")
REBUILD = migrations.AlterField("fee", "memo", models.CharField(max_length=9, default="none"))
WRITE = migrations.RunSQL("UPDATE shop_fee SET state = 'paid'", "")
CORRECT = migrations.RunSQL("UPDATE shop_fee SET number = 'corrected'")
FAIL = migrations.RunPython(lambda *_: 1 / 0)
NO_INDEX = migrations.AlterUniqueTogether("fee", set())
WARNING = "Fee lacks its guard"


def define(name="Fee", per="branch", table="", recipe=library.NumberedAfterCommit, guard=True):
    """Replaces a model, as a new version of the application does."""
    apps.all_models["shop"].pop(name.lower(), None)
    options = {"unique_together": [(per, "number")], **({"db_table": table} if table else {})}
    return type(name, (recipe,), {
        "__module__": "shop.models", "Meta": type("Meta", (), options), "guard": guard,
        "series": library.Series(name, per=per), per: models.IntegerField(default=1),
        "state": models.TextField(), "number": models.TextField(null=True),
        "memo": models.TextField(null=True)})


def create(model):
    state = ModelState.from_model(model)
    return migrations.CreateModel(state.name, list(state.fields.items()), state.options)


class Both:  # pylint: disable=too-few-public-methods
    """Hides the base class from the loader of tests."""

    class Tests(unittest.TestCase):
        using = "default"
        unusual_names = ('"quoted"', "with.dot")
        list_of_indexes = "SELECT indexname FROM pg_indexes WHERE tablename = 'shop_fee'"

        def setUp(self):
            apps.all_models["shop"].clear()
            self.history, self.warnings = [], ""
            self.deploy([create(define())])
            self.assertEqual("", self.warnings)
            self.assert_guarded()

        def sql(self, statement):
            with connections[self.using].cursor() as cursor:
                cursor.execute(statement)
                return cursor.description and cursor.fetchall()

        def deploy(self, *added, atomic=True, target=()):
            """Adds a migration for each list of operations, and migrates."""
            def load(loader):
                loader.migrated_apps, loader.unmigrated_apps = {"shop"}, set()
                loader.disk_migrations = {}
                for index, operations in enumerate(self.history):
                    each = migrations.Migration(str(index), "shop")
                    each.operations, each.atomic = operations, atomic
                    each.dependencies = [("shop", str(index - 1))] if index else []
                    loader.disk_migrations["shop", each.name] = each
            self.history += added
            with (mock.patch.object(MigrationLoader, "load_disk", load),
                  contextlib.redirect_stderr(io.StringIO()) as output):
                try:
                    call_command("migrate", *target, database=self.using, verbosity=0)
                finally:
                    self.warnings = output.getvalue()
                    connections.close_all()

        def deploy_and_fail(self, *added, **options):
            self.assertRaises(ZeroDivisionError, self.deploy, *added, **options)
            self.history.pop()

        def assert_guarded(self, per="branch", table="shop_fee"):
            key = uuid.uuid4().hex
            self.sql(f"""INSERT INTO {table} (number, reference, {per}, state, memo)
                         VALUES ('{key}', '{key}', 1, 'issued', '')""")
            for change in ("number = NULL", f"{per} = 2"):
                self.assertRaisesRegex(IntegrityError, "never change", self.sql,
                                       f"UPDATE {table} SET {change}")

        def test_writes_go_on_after_a_renaming_even_if_a_later_migration_fails(self):
            define(per="office")
            self.deploy_and_fail([RENAME, WRITE], [REBUILD, WRITE], [FAIL])
            self.assert_guarded("office")
            self.assertEqual("", self.warnings)

        def test_a_renaming_can_be_taken_back(self):
            define(per="office")
            self.deploy([WRITE, RENAME])
            self.deploy(target=("shop", "0"))
            self.assert_guarded()

        def test_a_failed_migration_keeps_the_guard_with_and_without_a_transaction(self):
            self.deploy_and_fail([migrations.RemoveField("fee", "date"), FAIL])
            self.assert_guarded()
            self.deploy_and_fail([REBUILD, FAIL], atomic=False)
            self.assert_guarded()

        def test_a_data_migration_changes_numbers_only_after_it_has_removed_the_guard(self):
            self.assertRaisesRegex(IntegrityError, "never change", self.deploy, [CORRECT])
            self.history.pop()
            remove = importlib.import_module("ticketd.guard").remove
            self.deploy([migrations.RunPython(
                lambda _, editor: remove(editor.connection.cursor(), "shop_fee"))], [CORRECT])
            self.assert_guarded()

        def test_each_run_warns_while_a_guarded_column_is_missing(self):
            define(per="office")
            self.deploy_and_fail([NO_INDEX, migrations.RemoveField("fee", "branch"), WRITE], [FAIL])
            self.assertIn(WARNING, self.warnings)
            self.deploy_and_fail([FAIL])
            self.assertIn(WARNING, self.warnings)
            self.deploy()
            self.assertIn(WARNING, self.warnings)
            self.deploy([migrations.AddField("fee", "office", models.IntegerField(default=1)),
                         migrations.AlterUniqueTogether("fee", {("office", "number")})])
            self.assert_guarded("office")

        def test_an_unfit_table_does_not_cost_another_one_its_guard(self):
            self.assertRaisesRegex(CommandError, "guard is missing.*must be unique", self.deploy,
                                   [NO_INDEX, create(define("Toll"))])
            self.assert_guarded(table="shop_toll")

        def test_an_unfit_table_with_a_quoted_name_fails_the_migration_too(self):
            creation = create(define("Toll", table='"tolls"'))
            del creation.options["unique_together"]
            self.assertRaisesRegex(CommandError, "guard is missing.*must be unique", self.deploy,
                                   [creation])

        def test_a_table_whose_creation_is_taken_back_gets_no_warning(self):
            del apps.all_models["shop"]["fee"]
            define("Toll", per="office")
            self.deploy([migrations.AddField("fee", "office", models.IntegerField(default=1)),
                         migrations.AlterUniqueTogether("fee", {("office", "number")})],
                        [migrations.RenameModel("Fee", "Toll")])
            self.deploy(target=("shop", "zero"))
            self.assertEqual("", self.warnings)

        def test_the_indexes_follow_the_format_and_outlast_migrations_but_obstruct_none(self):
            def indexes():
                return sorted(name for [name] in self.sql(self.list_of_indexes)
                              if name.startswith("ticketd_newest_"))
            for text, count in (("{year}-{number}", 2), ("{number}", 1), ("{number}/{yy}", 2)):
                before = indexes()
                define(guard=False).series = library.Series("Fee", per="branch", format=text)
                self.deploy()
                self.assertEqual(count, len(indexes()))
            self.assertTrue(set(before).isdisjoint(before := indexes()))
            self.deploy([REBUILD])
            self.assertEqual(before, indexes())
            self.deploy([migrations.RemoveField("fee", "date")],
                        [migrations.AddField("fee", "date", models.DateField(null=True))])
            self.assertEqual(before, indexes())
            self.deploy([NO_INDEX, migrations.RenameModel("Fee", "Former"),
                         create(apps.get_model("shop", "Fee"))])
            self.assertEqual((before, ""), (indexes(), self.warnings))

        def test_a_check_names_the_step_for_a_missing_index_even_of_an_unmanaged_model(self):
            def hints():
                return [each.hint for each in checks.run_checks(databases=[self.using])
                        if each.id == "ticketd.W002"]
            self.assertEqual([], hints())
            model = define()
            model.series = library.Series("Fee", per="branch", format="{number}/{yy}")
            self.assertEqual([f"Run: python manage.py migrate --database {self.using}"], hints())
            model._meta.managed = False  # pylint: disable=protected-access,no-member
            self.deploy()
            for statement in hints()[0].splitlines()[1:]:
                self.sql(statement)
            self.deploy([WRITE])
            self.assertEqual([], hints())

        def test_any_name_of_a_table_gets_and_loses_its_guard(self):
            for index, name in enumerate(self.unusual_names):
                table = connections[self.using].ops.quote_name(name)
                self.deploy([create(define(f"Toll{index}", table=name))])
                self.assert_guarded(table=table)
                self.assertEqual("", self.warnings)
                define(f"Toll{index}", table=name, guard=False)
                self.deploy()
                self.sql(f"DELETE FROM {table}")


class OnSqlite(Both.Tests):
    using = "small"
    list_of_indexes = "SELECT name FROM pragma_index_list('shop_fee')"

    def setUp(self):
        for [table] in self.sql("""SELECT name FROM sqlite_master
                                   WHERE type = 'table' AND name <> 'sqlite_sequence'"""):
            self.sql(f'DROP TABLE "{table}"')
        super().setUp()

    def test_no_request_gets_between_the_reads_and_the_writes_of_a_migration(self):
        def request(*_):
            with contextlib.closing(sqlite3.connect("small", timeout=0)) as other:
                self.assertRaisesRegex(sqlite3.Error, "locked", other.execute, "BEGIN IMMEDIATE")
        self.deploy([migrations.RunPython(request)])

    def test_a_new_table_can_replace_one_that_a_later_migration_drops(self):
        self.deploy([NO_INDEX, migrations.RenameModel("Fee", "Former"), create(define())], [WRITE],
                    [migrations.DeleteModel("Former")])
        self.assert_guarded()

    def test_a_table_that_is_rebuilt_under_its_old_name_gets_a_warning(self):
        define(table="fees")
        self.deploy_and_fail([REBUILD], [migrations.AlterModelTable("fee", "fees"), FAIL])
        self.assertIn(WARNING, self.warnings)


class OnPostgres(Both.Tests):
    unusual_names = (*Both.Tests.unusual_names, '"books"."Tolls"', 'books"."dues')

    def setUp(self):
        self.sql("""DROP SCHEMA IF EXISTS public, books, ticketd CASCADE;
                    CREATE SCHEMA public; CREATE SCHEMA books""")
        super().setUp()

    def test_the_guard_keeps_its_options_through_names_that_no_model_has(self):
        define(recipe=library.NumberedInTransaction)
        self.deploy()
        self.sql("ALTER TABLE shop_fee ENABLE ALWAYS TRIGGER ticketd_guard")
        self.deploy_and_fail([NO_INDEX, migrations.RunSQL(
            '''alter table shop_fee rename to fees; alter table fees rename branch to "it's"''')],
            [FAIL])
        self.sql("SET session_replication_role = replica")
        self.assertRaisesRegex(IntegrityError, "its claim", self.assert_guarded, '"it\'s"', "fees")
        self.sql("SET ticketd.entering = on")
        self.assert_guarded('"it\'s"', "fees")

    def test_migrate_skips_a_hidden_schema_but_fails_if_it_sees_an_unguarded_table(self):
        define(guard=False)
        self.deploy([create(define("Toll", table='"books"."tolls"', guard=False))])
        define("Toll", table='"books"."tolls"')
        self.sql("""CREATE ROLE deployer; GRANT ALL ON SCHEMA public, ticketd TO deployer;
                    GRANT ALL ON ALL TABLES IN SCHEMA public TO deployer;
                    GRANT ALL ON ALL SEQUENCES IN SCHEMA public TO deployer; SET ROLE deployer""")
        self.addCleanup(self.sql, "DROP OWNED BY deployer; DROP ROLE deployer")
        self.deploy([WRITE])
        self.assertIn("permission denied", self.warnings)
        self.sql("GRANT USAGE ON SCHEMA books TO deployer; SET ROLE deployer")
        self.assertRaisesRegex(Exception, "permission denied|must be owner", self.deploy, [WRITE])
        self.assertIn("Toll lacks its guard", self.warnings)

    def test_migrate_only_warns_if_its_role_may_not_index_a_table(self):
        define(guard=False)
        self.deploy()
        define(guard=False).series = library.Series("Fee", per="branch", format="{number}/{yy}")
        self.sql("""CREATE ROLE writer; GRANT ALL ON SCHEMA public TO writer;
                    GRANT ALL ON ALL TABLES IN SCHEMA public TO writer; SET ROLE writer""")
        self.addCleanup(self.sql, "DROP OWNED BY writer; DROP ROLE writer")
        self.deploy()
        self.assertRegex(self.warnings, "cannot index the numbers of Fee.*must be owner")

    def test_a_migration_can_choose_its_isolation_level(self):
        self.deploy([migrations.RunSQL("SET TRANSACTION ISOLATION LEVEL SERIALIZABLE"), WRITE])
        self.deploy([migrations.RunSQL("""SET TRANSACTION ISOLATION LEVEL SERIALIZABLE;
                                          ALTER TABLE shop_fee DROP date""")])
        self.assert_guarded()

    def test_a_migration_that_fails_in_its_own_transaction_keeps_its_error(self):
        self.assertRaisesRegex(DatabaseError, "misspelled", self.deploy,
                               [migrations.RunSQL(["BEGIN", "SELECT misspelled"])], atomic=False)

    def test_a_guard_that_already_stops_all_writes_is_repaired(self):
        self.sql("ALTER TABLE shop_fee RENAME branch TO office")
        define(per="office")
        self.deploy([WRITE])
        self.assert_guarded("office")

    def test_a_column_that_takes_the_place_of_a_guarded_one_gets_the_guard(self):
        self.deploy([migrations.RunSQL([
            "ALTER TABLE shop_fee RENAME branch TO former",
            "ALTER TABLE shop_fee ADD branch integer, ADD UNIQUE (branch, number)",
            "UPDATE shop_fee SET branch = former, former = 0",
            "ALTER TABLE shop_fee DROP former"])])
        self.assert_guarded()

    def test_migrate_holds_no_table_while_it_waits_for_a_request(self):
        def define_both(guard):
            return [define(name, recipe=library.NumberedInTransaction, guard=guard)
                    for name in ("Due", "Toll")]
        self.deploy(list(map(create, define_both(None))))
        self.sql("ALTER TABLE ticketd.claims DROP is_refused, DROP taken_as, DROP claimed_by")
        define_both(True)
        with futures.ThreadPoolExecutor() as pool, contextlib.closing(connections[self.using]):
            self.sql("BEGIN; DELETE FROM shop_toll")
            deployment = pool.submit(self.deploy)
            while not self.sql("SELECT pid FROM pg_locks WHERE NOT granted"):
                self.assertFalse(futures.wait([deployment], 0.01).done)
            self.sql("SELECT ticketd.claim('Toll'); DELETE FROM shop_due; COMMIT")
        deployment.result()
        self.sql("SET ticketd.entering = on")
        for table in ("shop_due", "shop_toll"):
            self.assert_guarded(table=table)


if __name__ == "__main__":
    unittest.main()
