"""The rows for locks."""

import random
import selectors
from typing import Any

from features.clients import Http, Redis, expect
from features.rows import REDIS, REQUESTS, Stage, repeated
from features.run import Run, random_id

HELD, WAITERS = "ticketd_locks_held", "ticketd_lock_waiters"
HOUR_MS = 3_600_000
# The script with which Redis' lock libraries release a lock.
RELEASE = ("if redis.call('get', KEYS[1]) == ARGV[1] then return redis.call('del', KEYS[1]) end "
           "return redis.error_reply('not the owner')")


def lock(group: str, index: int) -> str:
    return f"{group}:{random_id(index)[:13]}"


def acquire(name: str, owner: Any = "me", ttl_ms: int = HOUR_MS) -> str:
    return f"POST /lock/{name}?owner={owner}&ttl_ms={ttl_ms}"


def release(name: str, number: str, owner: Any = "me") -> str:
    return f"DELETE /lock/{name}?owner={owner}&number={number.strip()}"


def set_nx(run: Run, index: int) -> str:
    return f"SET {lock(run.name, index)} me NX PX {HOUR_MS}"


def release_by_script(run: Run, index: int) -> list[Any]:
    return ["EVAL", RELEASE, 1, lock(run.name, index), "me"]


def add_locks(run: Run, indexes: range) -> None:
    run.connect(Http).ask_all([acquire(lock("job", index)) for index in indexes])


def any_lock(run: Run) -> str:
    return lock("job", random.randrange(run.size))


STORED = Stage(50_000, "held locks", add_locks)
STORED.requests("lock: show", Http, lambda run, _: f"GET /lock/{any_lock(run)}")
STORED.requests("lock: show", Redis, lambda run, _: f"GET {any_lock(run)}")
STORED.requests("lock: renew", Redis, lambda run, _: f"PEXPIRE {any_lock(run)} {HOUR_MS}")
STORED.requests("lock: acquire and release by script", Redis,
                lambda run, i: (release_by_script if i % 2 else set_nx)(run, i // 2))
STORED.command("lock: run a command", lambda run, _: f"lock {run.name} -- echo done", "done")
STORED.command("status, many locks", lambda *_: "status", "job:")
STORED.page("status page, many locks", "/status", "job:")


@STORED.row("lock: acquire, renew and release", Http.interface)
def take_turns(run: Run) -> None:
    client, turns = run.connect(Http), repeated(run, REQUESTS // 3)
    with run.timed(3 * len(turns)):
        for owner in turns:
            number = client.ask(acquire(run.name, owner)).strip()
            client.ask(f"PUT /lock/{run.name}?owner={owner}&number={number}")
            client.ask(release(run.name, number, owner))


@STORED.row("lock: list", Http.interface)
def list_locks(run: Run) -> None:
    client = run.connect(Http)
    with run.timed():
        expect(run.size, client.count_pages("/lock?prefix=job:", "locks"), "locks")


NEW = Stage(5000, "requests")
NEW.pipeline("lock: pipeline of SET NX", Redis, set_nx, REDIS)
NEW.pipeline("lock: pipeline of scripts", Redis, release_by_script, REDIS, before=set_nx)
NEW.pipeline("lock: pipeline of GET", Redis, lambda run, i: f"GET {lock(run.name, i)}", REDIS,
             before=set_nx)
NEW.pipeline("lock: pipeline of acquires", Http, lambda run, i: acquire(lock(run.name, i)),
             distinct=True)

CROWDS = Stage(1000, "clients")


def queue_up(run: Run) -> list[Http]:
    """Returns clients that wait for the lock of the run. Each one's owner is its index."""
    waiters = [run.connect(Http) for _ in range(run.size)]
    for owner, waiter in enumerate(waiters):
        waiter.send(f"{acquire(run.name, owner)}&wait_ms={HOUR_MS}")
    run.wait_for(WAITERS, run.size)
    return waiters


@CROWDS.row("lock: waiters queue up, and take turns", Http.interface)
def hand_over(run: Run) -> None:
    first, selector = run.connect(Http), run.enter_context(selectors.DefaultSelector())
    number = first.ask(acquire(run.name))
    with run.timed(2 * run.size):
        waiters = queue_up(run)
        for owner, waiter in enumerate(waiters):
            selector.register(waiter, selectors.EVENT_READ, owner)
        first.ask(release(run.name, number))
        for _ in waiters:
            ready = selector.select(60)
            expect(1, len(ready), "holders")
            owner = ready[0][0].data
            first.ask(release(run.name, waiters[owner].reply(), owner))


@CROWDS.row("lock: waiters leave", Http.interface)
def leave_queue(run: Run) -> None:
    run.connect(Http).ask(acquire(run.name))
    waiters = queue_up(run)
    with run.timed():
        for waiter in waiters:
            waiter.close()
        run.wait_for(WAITERS, 0)


@CROWDS.row("lock: observers see a new holder", Http.interface, size=(2000, "clients"))
def observe(run: Run) -> None:
    observers = [run.connect(Http) for _ in range(run.size)]
    with run.timed():
        for observer in observers:
            observer.send(f"GET /lock/{run.name}?number=0&wait_ms={HOUR_MS}")
        number = run.connect(Http).ask(acquire(run.name)).strip()
        expect(True, all(number in each.reply() for each in observers), "the holder's number")


@CROWDS.row("lock: acquire, and let expire", Http.interface, size=(50_000, "locks"))
def expire(run: Run) -> None:
    client, held = run.connect(Http), run.metric(HELD)
    requests = [acquire(lock(run.name, index), ttl_ms=300) for index in range(run.size)]
    with run.timed():
        client.ask_all(requests)
        run.wait_for(HELD, held)


STAGES = [STORED, NEW, CROWDS]
