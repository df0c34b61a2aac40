"""Runs one job of a shop: python3 -m features.shop DATABASE JOB SIZE

Prints how many items the job has, when it is ready. Does the job after a line on standard input,
and prints how many items have succeeded. Ends with its input."""

import importlib
import io
import sys
import uuid
from typing import Any, Callable

# pylint: disable=import-error
import django
from django.conf import settings
from django.core.management import call_command
from django.db import connection, transaction

import ticketd

DATE, BATCH, ISSUES = "2025-11-28", 10_000, 20
# The number of items, and a function that returns how many have succeeded.
Prepared = tuple[int, Callable[[], int]]


def new_takes(count: int) -> list[ticketd.Take]:
    return [ticketd.Take(uuid.uuid4(), DATE) for _ in range(count)]


def fill(model: Any, size: int) -> Prepared:
    call_command("migrate", run_syncdb=True, verbosity=0)
    series = ticketd.Client().series("invoices", format="{number}")
    series.create()
    field = model._meta.get_field("reference")  # pylint: disable=protected-access
    while (missing := size - model.objects.count()) > 0:
        takes = new_takes(min(missing, BATCH))
        rows = [(field.get_db_prep_save(take.reference, connection), DATE, number)
                for take, number in zip(takes, series.take_many(takes))]
        with transaction.atomic(), connection.cursor() as cursor:  # much faster than the model
            cursor.executemany("INSERT INTO shop_invoice (reference, date, number, state) "
                               "VALUES (%s, %s, %s, 'issued')", rows)
    return size, lambda: size


def issue(model: Any, _: int) -> Prepared:
    def issue_one() -> bool:
        invoice = model(date=DATE)
        return bool(invoice.issue() and invoice.state == "issued")
    issue_one()
    return ISSUES, lambda: sum(issue_one() for _ in range(ISSUES))


def manage(*words: str) -> str:
    call_command("ticketd", *words, stdout=(output := io.StringIO()))
    return output.getvalue()


def finish(model: Any, _: int) -> Prepared:
    model.objects.bulk_create(model(reference=uuid.uuid4(), date=DATE, state="pending")
                              for _ in range(ISSUES))

    def job() -> int:
        manage("job")
        return ISSUES - int(model.objects.filter(state="pending").count())
    return ISSUES, job


def export(model: Any, _: int) -> Prepared:
    return model.objects.count(), lambda: manage("export").count(",issued")


def register(model: Any, _: int) -> Prepared:
    series = ticketd.Client().series("invoices")
    return model.objects.count(), lambda: sum(1 for _ in series.register())


def take_many(_: Any, size: int) -> Prepared:
    series = ticketd.Client().series(str(uuid.uuid4()), format="{year}-{number}")
    series.create()
    takes = new_takes(size)
    return size, lambda: len(set(series.take_many(takes)))


JOBS = {job.__name__: job for job in (fill, issue, finish, export, register, take_many)}


def main() -> None:
    database, job, size = sys.argv[1], sys.argv[2], int(sys.argv[3])
    settings.configure(
        INSTALLED_APPS=["ticketd.django", "features.shop"], USE_TZ=True,
        TICKETD={"WORKER_SECONDS": 60}, DEFAULT_AUTO_FIELD="django.db.models.BigAutoField",
        DATABASES={"default": {"ENGINE": "django.db.backends.sqlite3", "NAME": database}})
    django.setup()
    items, work = JOBS[job](importlib.import_module("features.shop.models").Invoice, size)
    print(items, flush=True)
    for _ in sys.stdin:
        print(work(), flush=True)


if __name__ == "__main__":
    main()
