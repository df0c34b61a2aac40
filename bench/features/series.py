"""The rows for series."""

import csv
import json
import random
from typing import Any, Callable

from features.clients import TIMEOUT_S, Http, Redis, expect
from features.rows import COMMAND, Job, Stage
from features.run import Run, random_id
from servers import http

FORMAT, YEAR, DATE = "INV-{year}-{number:5}", "2025", "2025-11-28"
BATCH = 10_000


def number(index: int) -> str:
    return f"INV-{YEAR}-{index + 1:05}"


def creation(series: str) -> list[str]:
    return ["SERIES.CREATE", series, "FORMAT", FORMAT]


def create(run: Run) -> None:
    run.connect(Redis).ask(creation(run.name))


def batch(series: str, indexes: range) -> str:
    takes = [{"reference": random_id(series, index), "date": DATE} for index in indexes]
    return f"POST /series/{series}/takes\n\n{json.dumps({'takes': takes})}"


def add_documents(run: Run, indexes: range, series: str = "invoices") -> None:
    run.connect(Redis).ask(creation(series))
    run.connect(Http).ask_all([batch(series, indexes[first:first + BATCH])
                               for first in range(0, len(indexes), BATCH)], pipeline=1)


def any_reference(run: Run) -> str:
    return random_id("invoices", random.randrange(run.size))


def any_number(run: Run) -> str:
    return number(random.randrange(run.size))


def documents(series: str, count: int) -> list[str]:
    """Returns an application's list of documents, in no order."""
    lines = [f"{random_id(series, index)},{number(index)},{DATE}" for index in range(count)]
    random.shuffle(lines)
    return ["reference,number,date", *lines]


def command(words: Callable[[Run], list[Any]], shows: str, times: int | None = None) -> Job:
    """Returns a job that runs `ticketd series` once. Its output must contain `shows` this many
    times, by default once for each item."""
    def job(run: Run) -> None:
        arguments = words(run)
        with run.timed():
            output = run.command("series", *arguments)
        expect(times or run.size, output.count(shows), f"{shows!r} in {output[-200:]!r}")
    return job


def download(target: str) -> Job:
    def job(run: Run) -> None:
        with run.timed():
            body = http(run.relayed(run.cluster.http), target, timeout_s=TIMEOUT_S)
        expect(run.size, (body or b"").count(b",issued,"), "documents")
    return job


def pages(target: str, field: str) -> Job:
    def job(run: Run) -> None:
        client = run.connect(Http)
        with run.timed():
            expect(run.size, client.count_pages(target, field), field)
    return job


# --- One large series -----------------------------------------------------------------------------

READ = Stage(100_000, "documents", add_documents)
READ.requests("series: look up a reference", Http,
              lambda run, _: f"GET /series/invoices/refs/{any_reference(run)}")
READ.requests("series: look up a reference", Redis,
              lambda run, _: f"SERIES.GET invoices {any_reference(run)}")
READ.requests("series: look up a number", Http,
              lambda run, _: f"GET /series/invoices/numbers/{any_number(run)}")
READ.requests("series: look up a number", Redis,
              lambda run, _: f"SERIES.GETNUMBER invoices {any_number(run)}")
READ.requests("series: show", Http, lambda *_: "GET /series/invoices")
READ.command("series: look up a reference",
             lambda run, _: f"series get invoices {any_reference(run)}", "INV-")
READ.page("register: a period", f"/register/period?series=invoices&period={YEAR}", "INV-")
READ.page("register: exceptions", f"/register/period?series=invoices&period={YEAR}&show=exceptions",
          "invoices")
READ.row("register: JSON pages", Http.interface)(
    pages(f"/series/invoices/numbers?period={YEAR}", "numbers"))
READ.row("register: CSV", Http.interface)(download(f"/series/invoices/numbers?period={YEAR}"))
READ.row("register: CSV in a browser", Http.interface)(
    download(f"/register/csv?series=invoices&period={YEAR}"))
READ.row("register: CSV", COMMAND)(command(lambda _: ["list", "invoices", "--csv"], ",issued,"))
READ.row("register: JSON", COMMAND)(command(lambda _: ["list", "invoices", "-o", "json"], '"INV-'))


def checking(run: Run) -> list[Any]:
    return ["check", "invoices", run.file(documents("invoices", run.size)), "--ignore-last", 0]


READ.row("series: check", COMMAND)(command(checking, "differences: 0", 1))

CHANGED = Stage(100_000, "documents", add_documents)


def take(run: Run, index: int, series: str = "invoices") -> str:
    return f"PUT /series/{series}/refs/{random_id(run.name, index)}?date={DATE}"


def redis_take(run: Run, index: int, series: str = "invoices") -> str:
    return f"SERIES.TAKE {series} {random_id(run.name, index)} DATE {DATE}"


def void(run: Run, index: int) -> str:
    return f"PUT /series/invoices/refs/{random_id(run.name, index)}/void?reason=unpaid"


def redis_void(run: Run, index: int) -> str:
    return f"SERIES.VOID invoices {random_id(run.name, index)} unpaid"


CHANGED.requests("series: take", Http, take, distinct=True)
CHANGED.requests("series: take", Redis, redis_take, distinct=True)
CHANGED.requests("series: take again", Http, take, before=take, distinct=True)
CHANGED.requests("series: void", Http, void, before=take, distinct=True)
CHANGED.requests("series: void", Redis, redis_void, before=redis_take, distinct=True)
CHANGED.requests("series: pause and resume", Http,
                 lambda _, i: f"{'DELETE' if i % 2 else 'PUT'} /series/invoices/pause")
CHANGED.command("series: take",
                lambda run, i: f"series take invoices {random_id(run.name, i)} --date {DATE}",
                "INV-")

# --- Many documents at once -----------------------------------------------------------------------

PIPED = Stage(5000, "requests", lambda run, _: add_documents(run, range(0)))
PIPED.pipeline("series: pipeline of takes", Http, take, distinct=True)
PIPED.pipeline("series: pipeline of takes", Redis, redis_take, distinct=True)
PIPED.pipeline("series: pipeline of voids", Http, void, before=take, distinct=True)
PIPED.pipeline("series: pipeline of voids", Redis, redis_void, before=redis_take, distinct=True)
PIPED.pipeline("series: pipeline of lookups", Http,
               lambda run, i: f"GET /series/invoices/refs/{random_id(run.name, i)}",
               before=take, distinct=True)
PIPED.pipeline("series: pipeline of lookups", Redis,
               lambda run, i: f"SERIES.GET invoices {random_id(run.name, i)}",
               before=redis_take, distinct=True)

BULK = Stage(50_000, "documents")


@BULK.row("series: batch", Http.interface, size=(BATCH, "takes"))
def take_batch(run: Run) -> None:
    create(run)
    client, request = run.connect(Http), batch(run.name, range(run.size))
    with run.timed():
        reply = client.ask(request)
    expect(list(map(number, range(run.size))), json.loads(reply)["numbers"], "numbers")


@BULK.row("series: batch", Redis.interface, size=(BATCH, "takes"))
def take_redis_batch(run: Run) -> None:
    create(run)
    client = run.connect(Redis)
    takes = " ".join(f"REF {random_id(run.name, index)} DATE {DATE}" for index in range(run.size))
    with run.timed():
        reply = client.ask(f"SERIES.MTAKE {run.name} {takes}")
    expect([number(index).encode() for index in range(run.size)], reply, "numbers")


def file_of_references(run: Run) -> list[Any]:
    create(run)
    file = run.file(random_id(run.name, index) for index in range(run.size))
    return ["take", run.name, "--file", file, "--no-header", "--date", DATE]


BULK.row("series: take a file", COMMAND)(command(file_of_references, "INV-"))


@BULK.row("series: import", COMMAND)
def import_documents(run: Run) -> None:
    create(run)
    file = run.file(documents(run.name, run.size))
    with run.timed():
        run.command("series", "import", run.name, file, "--yes")
    expect(number(run.size), run.connect(Http).ask(take(run, -1, run.name)), "the next number")


def closing(run: Run) -> list[Any]:
    add_documents(run, range(run.size), run.name)
    return ["close", run.name, "--period", YEAR, "--last", run.size, "--yes"]


BULK.row("series: close", COMMAND)(command(closing, "is closed", 1))

# --- Many series, and many periods ----------------------------------------------------------------


def tenant(index: int) -> str:
    return f"rents:{random_id(index)[:13]}"


def add_tenants(run: Run, indexes: range) -> None:
    client = run.connect(Http)
    client.ask_all([f"PUT /series/{tenant(index)}?format=R-%7Bnumber%7D" for index in indexes])
    client.ask_all([f"PUT /series/{tenant(index)}/refs/{random_id(index)}" for index in indexes])


def list_of_tenants(run: Run) -> Any:
    return run.file(["series,reference,number",
                     *(f"{tenant(index)},{random_id(index)},R-1" for index in range(run.size))])


TENANTS = Stage(1000, "series", add_tenants)


@TENANTS.row("series: check --all", COMMAND)
def check_all(run: Run) -> None:
    file = list_of_tenants(run)
    with run.timed():
        report = run.command("series", "check", "--all", file, "--ignore-last", 0)
    expect(True, "differences: 0" in report, f"no differences in {report[-200:]!r}")


MANY = Stage(20_000, "series", add_tenants)
MANY.row("series: list all", Http.interface)(pages("/series?prefix=rents:", "series"))
MANY.row("series: list all", COMMAND)(command(lambda _: ["list"], "rents:"))
MANY.page("register: all series", "/register", "rents:")
MANY.page("register: find a document", f"/register/find?document={random_id(0)}", "rents:")
MANY.page("status page, many series", "/status", "rents:")
MANY.page("metrics, many series", "/metrics", "ticketd_series_numbers")
MANY.command("status, many series", lambda *_: "status", "leader")
MANY.requests("series: create and delete", Http,
              lambda run, i: f"{'DELETE' if i % 2 else 'PUT'} /series/{run.name}")


@MANY.row("series: list --nearly-full", COMMAND)
def nearly_full(run: Run) -> None:
    with run.timed():
        expect(0, run.command("series", "list", "--nearly-full").count("rents:"), "full series")


def day(index: int) -> str:
    """Returns ascending dates."""
    return f"{2000 + index // 336}-{index // 28 % 12 + 1:02}-{index % 28 + 1:02}"


def take_of_day(series: str, index: int) -> str:
    return f"PUT /series/{series}/refs/{random_id(index)}?date={day(index)}"


def add_days(run: Run, indexes: range, series: str = "daily") -> None:
    run.connect(Redis).ask(["SERIES.CREATE", series, "FORMAT", "D{year}{month}{day}-{number}",
                            "RESTART", "daily"])
    run.connect(Http).ask_all([take_of_day(series, index) for index in indexes])


def check_days(run: Run) -> list[Any]:
    rows = csv.DictReader(run.command("series", "list", "daily", "--csv").splitlines())
    file = run.file(["reference,number", *(f"{row['reference']},{row['text']}" for row in rows)])
    return ["check", "daily", file, "--ignore-last", 0]


def closing_days(run: Run) -> list[Any]:
    add_days(run, range(run.size), run.name)
    return ["close", run.name, "--until", day(run.size - 1), "--yes"]


DAILY = Stage(3000, "periods", add_days)
DAILY.row("series: show many periods", COMMAND)(command(lambda _: ["get", "daily"], "period "))
DAILY.row("register: CSV of many periods", COMMAND)(
    command(lambda _: ["list", "daily", "--csv"], ",issued,"))
DAILY.row("series: check many periods", COMMAND)(command(check_days, "differences: 0", 1))
DAILY.row("series: close many periods", COMMAND)(command(closing_days, "SHA-256"))
DAILY.page("register: many periods", "/register/series?series=daily", "daily")
DAILY.requests("series: take again, many periods", Http,
               lambda run, i: take_of_day("daily", i % run.size))


@DAILY.row("series: import many periods", COMMAND)
def import_days(run: Run) -> None:
    add_days(run, range(0), run.name)
    file = run.file(["reference,number,date", *(
        f"{random_id(index)},D{day(index).replace('-', '')}-1,{day(index)}"
        for index in range(run.size))])
    with run.timed():
        run.command("series", "import", run.name, file, "--yes")
    expect(run.size, run.command("series", "get", run.name).count("period "), "periods")


STAGES = [READ, CHANGED, PIPED, BULK, TENANTS, MANY, DAILY]
