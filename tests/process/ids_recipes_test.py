#!/usr/bin/python3
"""Runs the recipes of docs/ids/README.md for Django and for SQLAlchemy."""

from support.harness import ProcessTest, main
from support.libraries import output_of
from support.node import ROOT
from support.packages import newest
from support.transcripts import listings

FILES = listings((ROOT / "docs/ids/README.md").read_text("utf-8"))
# Each program stores three rows and prints all ids, or prints the name of the refusal.
DJANGO = """
import django, ticketd
from django.conf import settings
from django.core.management import call_command
settings.configure(INSTALLED_APPS=["shop"], DATABASES={
    "default": {"ENGINE": "django.db.backends.sqlite3", "NAME": "shop.db"}})
django.setup()
call_command("makemigrations", "shop", verbosity=0)
call_command("makemigrations", "--check", verbosity=0)
call_command("migrate", verbosity=0)
from shop.models import Order
try:
    Order.objects.create()
    Order.objects.bulk_create([Order(), Order()])
    print(*Order.objects.order_by("id").values_list("id", flat=True))
except ticketd.Refusal as error:
    print(error.name)
"""
DATABASE = """
from sqlalchemy import create_engine, orm, text
engine, Base = create_engine("sqlite:///shop.db"), orm.declarative_base()
with engine.begin() as connection:
    connection.execute(text("CREATE TABLE IF NOT EXISTS orders (id bigint PRIMARY KEY)"))
"""
SQLALCHEMY = """
from sqlalchemy import exc, orm, select
from tables import Order, engine
with orm.Session(engine) as session:
    session.add_all([Order(), Order(), Order()])
    try:
        session.commit()
        print(*session.scalars(select(Order.id).order_by(Order.id)))
    except exc.StatementError as error:
        print(error.orig.name)
"""


class Recipes(ProcessTest):
    def check(self, program: str, files: dict[str, str]) -> None:
        python = newest("django-admin").with_name("python")
        cluster = self.new_cluster(1)
        (cluster.directory / "shop").mkdir()
        for name, text in files.items():
            (cluster.directory / name).write_text(text, "utf-8")
        empty = self.new_cluster(1)[1]
        for node, printed in ((cluster[1], "1 2 3\n"), (empty, "sequence-behind\n")):
            self.assertEqual(printed, output_of(
                python, "-c", program, cwd=cluster.directory, TICKETD_NODES=node.url,
                PYTHONPATH=ROOT / "clients/python"))

    def test_django_needs_one_migration_and_an_empty_cluster_repeats_no_id(self) -> None:
        self.check(DJANGO, {"shop/__init__.py": "", "shop/models.py": FILES["models.py"]})

    def test_sqlalchemy_numbers_its_rows_and_an_empty_cluster_repeats_no_id(self) -> None:
        self.check(SQLALCHEMY, {"database.py": DATABASE, "tables.py": FILES["tables.py"]})


if __name__ == "__main__":
    main()
