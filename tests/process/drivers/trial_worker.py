"""Takes ids and turns at a lock for library_trial_test.py, and prints each result as a Record of
support/library_history.py. Any error that a retry cannot help ends the process.

    trial_worker.py threads|asyncio|gevent SEED RESERVE

Commands on standard input are confirmed with a record "done":

    keep      hold the lock until it is lost
    share     release the lock soon, as at the start
    reserve   take one id from a cache of RESERVE ids, which nothing else uses
    fork      let a child use the sequences and the lock of this process
"""

import asyncio
import contextlib
import importlib
import math
import os
import random
import sys
import threading
import time
import traceback

import ticketd  # pylint: disable=import-error
from support.libraries import in_fork  # pylint: disable=import-error

TTL_SECONDS = 2
WORK_SECONDS = 0.03
# Paces the load. No result depends on these pauses.
MAX_PAUSE_SECONDS = 0.4
CALLERS = ("ordered", "ordered", "ordered", "cached", "cached")
COUNTS = (1, 1, 1, 1, 1, 2, 7, 30)


def record(kind, began, ended, first=0, last=0):
    os.write(1, f"{kind} {os.getpid()} {began} {ended} {first} {last}\n".encode())


@contextlib.contextmanager
def attempt():
    began = time.monotonic_ns()
    try:
        yield began
    except (ticketd.Error, TimeoutError) as error:
        if isinstance(error, ticketd.Error) and not error.retry:
            raise
        record("failed", began, time.monotonic_ns())


def still_holds(lock, began):
    now = time.monotonic_ns()  # before the question, so that a freeze cannot make the record false
    is_lost = lock.lost.is_set()
    record("lost" if is_lost else "holds", began, now, lock.number, lock.number)
    return not is_lost


class Worker:
    def __init__(self, reserve):
        self.client = ticketd.Client(timeout=1, retry_seconds=2)
        self.sequences = {
            "ordered": self.client.sequence("ids"),
            "cached": self.client.sequence("ids", cache=20),
            "reserve": ticketd.Client(retry_seconds=math.inf).sequence("ids", cache=reserve)}
        self.keeps_lock = threading.Event()
        self.lock = None

    def take(self, kind, count=1):
        """Returns true if the call has succeeded."""
        sequence = self.sequences[kind]
        with attempt() as began:
            ids = [sequence.next()] if count == 1 else sequence.take(count)
            record(kind, began, time.monotonic_ns(), ids[0], ids[-1])
            return True
        return False

    def keep_taking(self, kind):
        while True:
            time.sleep(random.uniform(0, MAX_PAUSE_SECONDS))
            self.take(kind, random.choice(COUNTS))

    async def keep_taking_async(self, kind):
        sequence = self.sequences[kind]
        while True:
            await asyncio.sleep(random.uniform(0, MAX_PAUSE_SECONDS))
            count = random.choice(COUNTS)
            with attempt() as began:
                async with asyncio.timeout(0.005 if random.random() < 0.1 else None):
                    ids = ([await sequence.next_async()] if count == 1
                           else await sequence.take_async(count))
                record(kind, began, time.monotonic_ns(), ids[0], ids[-1])

    def goes_on(self, began):
        return still_holds(self.lock, began) and (self.keeps_lock.is_set() or random.random() < 0.6)

    def contend(self):
        while True:
            with attempt() as began, self.client.lock("leader", ttl=TTL_SECONDS) as self.lock:
                while self.goes_on(began):
                    self.lock.lost.wait(WORK_SECONDS)

    async def contend_async(self):
        while True:
            with attempt() as began:
                async with self.client.lock("leader", ttl=TTL_SECONDS) as self.lock:
                    while self.goes_on(began):
                        await self.lock.lost.wait_async(WORK_SECONDS)

    async def run_tasks(self):
        await asyncio.gather(self.contend_async(), *map(self.keep_taking_async, CALLERS))

    def use_inherited_objects(self):
        still_holds(self.lock, time.monotonic_ns())
        self.lock.release()
        for kind in self.sequences:
            while not self.take(kind):
                pass

    def fork(self):
        self.take("reserve")  # fills that cache
        in_fork(self.use_inherited_objects)
        self.take("reserve")


def crash(failure):
    traceback.print_exception(failure.exc_value)
    os._exit(1)  # pylint: disable=protected-access


def start(function, *arguments):
    threading.Thread(target=function, args=arguments, daemon=True).start()


def main():
    style, seed, reserve = sys.argv[1], sys.argv[2], int(sys.argv[3])
    threading.excepthook = crash
    random.seed(seed)
    worker = Worker(reserve)
    if style == "gevent":
        importlib.import_module("gevent.monkey").patch_all()
        sys.stdin = importlib.import_module("gevent.fileobject").FileObject(0, "r")
    if style == "asyncio":
        start(asyncio.run, worker.run_tasks())
    else:
        start(worker.contend)
        for kind in CALLERS:
            start(worker.keep_taking, kind)
    commands = {"keep": worker.keeps_lock.set, "share": worker.keeps_lock.clear,
                "reserve": lambda: worker.take("reserve"), "fork": worker.fork}
    for line in sys.stdin:
        began = time.monotonic_ns()
        commands[line.strip()]()
        record("done", began, time.monotonic_ns())


main()
