"""Plays a transaction with claims through a driver for Python, as docs/invoices/claims.md shows it.
drivers/claims_driver.mjs does the same for Node.js. Both find the database as psql does.

A step is a statement, the word "job", a take, or a list of steps that overlap."""

import asyncio
import contextlib
import functools
from importlib import import_module

from support import markdown
from support.claiming import claims, ticketd

# For each driver: the call, and the source of its first argument.
MANUAL = {driver: (call.strip("`"), argument.strip("`"))
          for drivers, call, argument in markdown.rows("docs/invoices/claims.md",
                                                       "## Drivers and ORMs")
          for driver in drivers.split(", ")}


@contextlib.asynccontextmanager
async def _cursor(module, has_transaction):
    with contextlib.closing(import_module(module).connect("")) as connection:
        connection.autocommit = not has_transaction
        yield {"cursor": connection.cursor()}
        connection.commit()


def _engine(create, driver, has_transaction):
    return create(f"postgresql+{driver}://", poolclass=import_module("sqlalchemy").NullPool,
                  isolation_level="READ COMMITTED" if has_transaction else "AUTOCOMMIT")


@contextlib.asynccontextmanager
async def _sqlalchemy(driver, has_transaction):
    engine = _engine(import_module("sqlalchemy").create_engine, driver, has_transaction)
    with import_module("sqlalchemy.orm").Session(engine) as session, session.begin():
        yield {"session": session, "connection": session.connection()}


@contextlib.asynccontextmanager
async def _async_sqlalchemy(has_transaction):
    module = import_module("sqlalchemy.ext.asyncio")
    engine = _engine(module.create_async_engine, "asyncpg", has_transaction)
    async with module.AsyncSession(engine) as session, session.begin():
        yield {"session": session}


@contextlib.asynccontextmanager
async def _async_psycopg(has_transaction):
    connect = import_module("psycopg").AsyncConnection.connect
    async with await connect(autocommit=not has_transaction,
                             row_factory=import_module("psycopg.rows").dict_row) as connection:
        yield {"connection": connection}


@contextlib.asynccontextmanager
async def _asyncpg(has_transaction):
    async with (import_module("asyncpg").create_pool(min_size=1) as pool,
                pool.acquire() as connection, connection.transaction()):
        yield {"connection": connection if has_transaction else pool}


PYTHON = {"psycopg": functools.partial(_cursor, "psycopg"),
          "psycopg2": functools.partial(_cursor, "psycopg2"),
          "SQLAlchemy": functools.partial(_sqlalchemy, "psycopg"),
          "SQLAlchemy Core": functools.partial(_sqlalchemy, "psycopg2"),
          "SQLAlchemy with asyncio": _async_sqlalchemy,
          "psycopg with asyncio": _async_psycopg, "asyncpg": _asyncpg}


@contextlib.asynccontextmanager
async def transaction(driver, has_transaction=True):
    """Yields a function that makes the first argument of a take, and commits."""
    async with PYTHON[driver](has_transaction) as names:
        names["text"] = import_module("sqlalchemy").text
        yield lambda: eval(MANUAL[driver][1], names)  # pylint: disable=eval-used


async def play(given, client, run_job):
    """Returns the numbers or the error of each take, in the order in which they ended."""
    suffix = MANUAL[given["driver"]][0].removeprefix("take")
    loop, outcomes = asyncio.get_running_loop(), []

    def call(function, *arguments, **options):
        bound = functools.partial(function, *arguments, **options)
        return bound() if suffix else asyncio.to_thread(bound)

    async def take(drafts, meanwhile, is_lost):
        series = client.series(given["name"], format=given["format"])
        method = "take" if len(drafts) == 1 else "take_many"
        remaining = iter(meanwhile)

        def send(*arguments, **options):
            try:
                return getattr(ticketd.Series, method)(series, *arguments, **options)
            finally:
                for step in remaining:  # times out if the take blocks the event loop
                    asyncio.run_coroutine_threadsafe(perform(step), loop).result(60)
                if is_lost:
                    raise ticketd.Unavailable("the reply is lost")
        setattr(series, method, send)
        function = getattr(claims, method + suffix)
        if method == "take":
            document = await call(function, adapter(), series, **drafts[0])
            taken = [(document.reference, document.text)]
        else:
            taken = await call(function, adapter(), series, (claims.Draft(**it) for it in drafts))
        for reference, text in taken:
            await perform(f"INSERT INTO invoices VALUES ('{text}', '{reference}')")
        return " ".join(text for _, text in taken)

    async def perform(step):
        if step == "job":
            run_job()
        elif isinstance(step, str):
            await call(getattr(adapter(), "execute", adapter()), step)
        elif isinstance(step, dict):
            [outcome] = await asyncio.gather(take(**step), return_exceptions=True)
            outcomes.append(outcome if isinstance(outcome, str) else
                            f"{type(outcome).__name__}: {outcome}")
        elif given["driver"] == "psycopg with asyncio":  # the others forbid overlapping statements
            await asyncio.gather(*map(perform, step))
        else:
            for each in step:
                await perform(each)

    async with transaction(given["driver"], given["has_transaction"]) as adapter:
        for each in given["steps"]:
            await perform(each)
    return outcomes
