"""Calls the Python library. support/drivers.py describes the input and the output."""

import asyncio
import concurrent.futures
import datetime
import gc
import os
import sys
import threading
import time
import traceback
from urllib.parse import parse_qsl, urlencode

import ticketd  # pylint: disable=import-error

objects, tasks, stored = {"0": None}, {}, {}
loop, printing = asyncio.new_event_loop(), threading.Lock()


def form(text):
    return dict(parse_qsl(text, keep_blank_values=True))


def converted(given, kind, *names):
    return {name: kind(value) if name in names else value for name, value in given.items()}


def new_lock(client, given):
    return client.lock(**converted(given, float, "ttl", "wait", "hold"))


def cancel(tag):
    tasks[tag].cancel()


def call(tag, target, command, given):
    # pylint: disable=too-many-branches,too-many-return-statements
    match command:
        case "client":
            names = {"ca": "ca_file", "retry": "retry_seconds"}
            objects[tag] = ticketd.Client(**{names.get(name, name): value for name, value in
                                             converted(given, float, "retry", "timeout").items()})
        case "cancel":
            loop.call_soon_threadsafe(cancel, given["call"])
        case "fill":
            loop.set_default_executor(concurrent.futures.ThreadPoolExecutor(1))
            loop.call_soon_threadsafe(loop.run_in_executor, None, os.open, given["fifo"], 0)
        case "threads":
            return threading.active_count()
        case "collect":
            del objects[given["client"]]
            gc.collect()
        case "sequence":
            objects[tag] = target.sequence(**converted(given, int, "highest", "cache", "max"))
        case "timestamps":
            objects[tag] = target.timestamps(**converted(given, int, "highest"))
        case "series":
            if given.pop("stored", None):
                given["highest"] = lambda: stored.get(objects[tag])
            objects[tag] = target.series(**given)
        case "lock":
            objects[tag] = new_lock(target, given).acquire()
            return objects[tag].number
        case "holder":
            if holder := target.holder(**given):
                since = datetime.datetime.fromisoformat(holder.since).timestamp()
                return f"{holder.number}\n{holder.owner}\n{holder.text}\n{int(since)}"
        case "watch":
            for holder in target.watch(**given):
                os.write(2, (f"holder {holder.number} {holder.text}\n" if holder
                             else "free\n").encode())
        case "next":
            return " ".join(str(target.next()) for _ in range(int(given.get("times", 1))))
        case "range":
            ids = target.take(int(given["count"]))
            return f"{ids[0]} {ids[-1]}"
        case "take" | "void":
            return getattr(target, command)(**given).text
        case "batch":
            takes = [ticketd.Take(**form(each)) for each in given.pop("documents").splitlines()]
            return "\n".join(target.take_many(takes, **given))
        case "store":
            stored[target] = given["number"]
        case "held":
            return str(not target.lost).lower()
        case "lost":
            target.lost.wait()
        case "spin":
            os.write(2, b"spinning\n")
            last, now = 0, time.time()
            while not target.lost:
                last, now = now, time.time()
            return last
        case "create" | "release" | "close":
            getattr(target, command)()
    return ""


async def call_as_task(tag, target, command, given):
    # pylint: disable=unnecessary-dunder-call
    if command == "lock":
        objects[tag] = await new_lock(target, given).__aenter__()
        return objects[tag].number
    if command == "release":
        return await target.__aexit__() or ""
    assert command == "next", command
    return await target.next_async()


def describe(error):
    fields = {"error": repr(error), "message": str(error) or "?",
              "trace": "".join(traceback.format_exception(error)),
              "retry": str(getattr(error, "retry", False)).lower()}
    if isinstance(error, ticketd.Refusal):
        fields.update(error=error.name or "", status=error.status, details=urlencode(error.details))
    for kind, name in ((ticketd.Unavailable, "unavailable"), (asyncio.CancelledError, "canceled"),
                       ((ValueError, OSError), "invalid"), (ticketd.errors.Closed, "closed")):
        if isinstance(error, kind):
            fields["error"] = name
    return fields


def answer(tag, function, *arguments):
    try:
        fields = {"value": function(*arguments)}
    except (Exception, asyncio.CancelledError) as error:  # pylint: disable=broad-except
        fields = describe(error)
    with printing:
        print(tag, urlencode(fields), flush=True)


def begin_task(tag, *arguments):
    tasks[tag] = loop.create_task(call_as_task(tag, *arguments))
    tasks[tag].add_done_callback(lambda task: answer(tag, task.result))


def main():
    threading.Thread(target=loop.run_forever, daemon=True).start()
    for line in sys.stdin:
        tag, target, command, arguments = line[:-1].split(" ")
        given = form(arguments)
        if given.pop("task", None):
            loop.call_soon_threadsafe(begin_task, tag, objects[target], command, given)
        else:
            threading.Thread(target=answer, daemon=True,
                             args=(tag, call, tag, objects[target], command, given)).start()
    os._exit(0)  # pylint: disable=protected-access


main()
