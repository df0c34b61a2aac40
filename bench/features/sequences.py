"""The rows for sequences, timestamps and Redis counters."""

import json
import random
import time
from concurrent.futures import ThreadPoolExecutor

from features.clients import Http, Redis, expect
from features.rows import COMMAND, REDIS, REQUESTS, Job, Stage, Yardstick, ask, repeated
from features.run import Run, random_id

CONCURRENT_CLIENTS = 8
# Their longest pause between requests. Without one, they would all send at the same moments.
PAUSE_S = 0.005


def key(index: int) -> str:
    return f"customer:{random_id(index)[:13]}"


def any_key(run: Run) -> str:
    return key(random.randrange(run.size))


def add_sequences(run: Run, indexes: range) -> None:
    run.command("import", run.file(f"{key(index)},{index + 1}" for index in indexes))


STORED = Stage(100_000, "sequences", add_sequences)
STORED.requests("sequence: take", Http, lambda run, _: f"POST /seq/{any_key(run)}")
STORED.requests("sequence: take", Redis, lambda run, _: f"TICKET {any_key(run)}")
STORED.requests("sequence: take at a follower", Http, lambda run, _: f"POST /seq/{any_key(run)}",
                at_follower=True)
STORED.requests("sequence: read", Http, lambda run, _: f"GET /seq/{any_key(run)}")
STORED.requests("sequence: read", Redis, lambda run, _: f"TICKET.GET {any_key(run)}")
STORED.requests("sequence: advance", Http,
                lambda run, i: f"PUT /seq/{run.name}\n\n{1000 * i + 1}", distinct=True)
STORED.requests("sequence: delete", Http, lambda run, i: f"DELETE /seq/{run.name}-{i}",
                before=lambda run, i: f"POST /seq/{run.name}-{i}")
STORED.command("sequence: take", lambda run, _: f"next {any_key(run)}")
STORED.command("sequence: read", lambda run, _: f"get {any_key(run)}")
STORED.page("status page, many sequences", "/status", "customer:")


@STORED.row("sequence: list", Http.interface)
def list_pages(run: Run) -> None:
    client = run.connect(Http)
    with run.timed():
        expect(run.size, client.count_pages("/seq?prefix=customer:", "sequences"), "sequences")


def listing(*words: str) -> Job:
    def job(run: Run) -> None:
        with run.timed():
            expect(run.size, run.command(*words).count("customer:"), "sequences")
    return job


STORED.row("sequence: list", COMMAND)(listing("list"))
STORED.row("sequence: export", COMMAND)(listing("export"))

NEW = Stage(10_000, "requests")
NEW.pipeline("sequence: pipeline of takes", Http, lambda run, _: f"POST /seq/{run.name}",
             distinct=True)
NEW.pipeline("sequence: pipeline of takes", Redis, lambda run, _: f"TICKET {run.name}",
             distinct=True)
NEW.pipeline("sequence: pipeline of takes at a follower", Redis,
             lambda run, _: f"TICKET {run.name}", distinct=True, at_follower=True)
NEW.pipeline("sequence: pipeline of new names", Http,
             lambda run, i: f"POST /seq/{random_id(run.name, i)}")
NEW.pipeline("sequence: pipeline of new names", Redis,
             lambda run, i: f"TICKET {random_id(run.name, i)}")
NEW.pipeline("sequence: pipeline with idempotency keys", Http,
             lambda run, i: f"POST /seq/{run.name}\nIdempotency-Key: {random_id(run.name, i)}",
             distinct=True)
NEW.pipeline("sequence: pipeline with idempotency keys", Redis,
             lambda run, i: f"TICKET {run.name} IDEMPOTENT {random_id(run.name, i)}", distinct=True)
NEW.pipeline("sequence: pipeline of reads", Http, lambda _, i: f"GET /seq/{key(i)}")
NEW.pipeline("sequence: pipeline of reads", Redis, lambda _, i: f"TICKET.GET {key(i)}")
NEW.pipeline("sequence: pipeline of takes and reads", Http,
             lambda run, i: f"{'GET' if i % 2 else 'POST'} /seq/{run.name}")
NEW.pipeline("counter: pipeline of INCR", Redis,
             lambda run, i: f"INCR counter:{run.name}:{i % 37}", REDIS)
NEW.pipeline("counter: pipeline of INCR with GET", Redis,
             lambda run, i: f"{'GET' if i % 2 else 'INCR'} counter:{run.name}:{i // 2 % 37}", REDIS)
NEW.pipeline("counter: pipeline of SET", Redis,
             lambda run, i: f"SET counter:{run.name}:{i} {i + 1}", REDIS)

NEW.requests("timestamp: take", Http, lambda *_: "POST /timestamp", distinct=True)
NEW.requests("timestamp: take", Redis, lambda *_: "TICKET.TIMESTAMP", distinct=True)
NEW.requests("timestamp: take at a follower", Http, lambda *_: "POST /timestamp", distinct=True,
             at_follower=True)
NEW.requests("timestamp: take a range", Http, lambda *_: "POST /timestamp?count=1000",
             distinct=True)
NEW.command("timestamp: take", lambda *_: "timestamp --count 2", shows="-")
NEW.pipeline("timestamp: pipeline", Http, lambda *_: "POST /timestamp", distinct=True)
NEW.pipeline("timestamp: pipeline", Redis, lambda *_: "TICKET.TIMESTAMP", distinct=True)
NEW.pipeline("timestamp: pipeline at a follower", Redis, lambda *_: "TICKET.TIMESTAMP",
             distinct=True, at_follower=True)


@NEW.row("sequence: take a range", Http.interface, size=(1_000_000, "numbers"))
def take_ranges(run: Run) -> None:
    ask(run, Http, lambda *_: f"POST /seq/{run.name}?count={run.size}", repeated(run, REQUESTS),
        pipeline=1, distinct=True)


@NEW.row("sequence: take a range", Redis.interface, size=(1_000_000, "numbers"))
def take_redis_ranges(run: Run) -> None:
    ask(run, Redis, lambda *_: f"TICKET {run.name} COUNT {run.size}", repeated(run, REQUESTS),
        pipeline=1, distinct=True)


@NEW.row("sequence: read many names", Http.interface, size=(2000, "names"))
def read_many(run: Run) -> None:
    client, form = run.connect(Http), "&".join(f"key={key(index)}" for index in range(run.size))
    with run.timed():
        found = client.ask(f"POST /seq/\nContent-Type: application/x-www-form-urlencoded\n\n{form}")
    expect(run.size, len(json.loads(found)), "sequences")


@NEW.row("sequence: transaction", Redis.interface, size=(4000, "commands"))
def transaction(run: Run) -> None:
    client = run.connect(Redis)
    takes = [f"TICKET {random_id(run.name, index)}" for index in range(run.size)]
    with run.timed():
        expect([0] * run.size, client.ask_all(["MULTI", *takes, "EXEC"])[-1], "numbers")


@NEW.row("sequence: waiting readers wake up", Http.interface, size=(2000, "clients"))
def wake_readers(run: Run) -> None:
    readers = [run.connect(Http) for _ in range(run.size)]
    with run.timed():
        for reader in readers:
            reader.send(f"GET /seq/{run.name}?at_least=0")
        run.connect(Http).ask(f"POST /seq/{run.name}")
        expect({"0"}, {reader.reply() for reader in readers}, "numbers")


@NEW.row("sequence: import", COMMAND, size=(100_000, "lines"))
def import_file(run: Run) -> None:
    file = run.file(f"{run.name}:{key(index)},{index + 1}" for index in range(run.size))
    with run.timed():
        run.command("import", file)
    expect(f"{run.size}\n", run.command("get", f"{run.name}:{key(run.size - 1)}"), "the last line")


def concurrent(method: str) -> Job:
    def job(run: Run) -> None:
        clients = [run.connect(Http) for _ in range(CONCURRENT_CLIENTS)]

        def work(client: Http) -> None:
            for _ in range(run.size):
                time.sleep(random.uniform(0, PAUSE_S))
                client.ask(f"{method} /seq/{run.name}")

        with ThreadPoolExecutor(len(clients)) as pool, run.timed(run.size * len(clients)):
            for done in [pool.submit(work, client) for client in clients]:
                done.result()
    return job


DISTANT = Stage(100, "requests of each", round_trip_s=0.03)
DISTANT.row("sequence: 8 clients read, nodes 30 ms apart", Http.interface,
            Yardstick("the time of takes", concurrent("POST"), "elapsed_us"))(concurrent("GET"))

STAGES = [STORED, NEW, DISTANT]
