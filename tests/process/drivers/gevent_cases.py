"""Runs one case of python_gevent_test.py. The second argument says when gevent patches Python.

    gevent_cases.py CASE before-import|after-import|after-use [UNPATCHED...]

UNPATCHED names the parts that gevent leaves alone, such as `thread`.
"""

import asyncio
import importlib
import os
import signal
import sys
import threading

import gevent
from gevent import monkey


def patch_if(moment):
    if sys.argv[2] == moment:
        monkey.patch_all(**dict.fromkeys(sys.argv[3:], False))


signal.alarm(60)
patch_if("before-import")
client = importlib.import_module("ticketd").Client(retry_seconds=60)
ordered, cached = client.sequence("ids"), client.sequence("ids", cache=20)
patch_if("after-import")
ordered.next()
patch_if("after-use")


def print_results(greenlets):
    for each in greenlets:
        os.write(1, f"{each.get()}\n".encode())


def fork(greenlets, in_parent=lambda: None):
    """Both processes print what the greenlets return."""
    if child := os.fork():
        in_parent()
    signal.alarm(60)
    print_results(greenlets)
    if child:
        assert os.waitpid(child, 0)[1] == 0


def turn():
    with client.lock("a") as lock:
        gevent.sleep(0.01)
        assert not lock.lost
    holder = client.holder("a")
    assert lock.lost and not (holder and holder.number == lock.number), "not released"
    return lock.number


def wait_for_queue(length):
    while True:
        try:
            client.lock("a", wait=0).acquire()
        except sys.modules["ticketd"].errors.LockHeld as error:
            if error.details["lock"]["waiting"] == length:
                return
        gevent.sleep(0.1)


def share():
    print_results([gevent.spawn(call) for call in 4 * (ordered.next, cached.next, turn)])


def fork_during_takes():
    greenlets = [gevent.spawn(cached.next) for _ in range(4)]
    greenlets[0].join()  # the cache is full now, and others are about to use it
    fork([each for each in greenlets if not each.ready()])


def fork_during_a_wait():
    def resign():
        wait_for_queue(2)
        lock.release()
    lock = client.lock("a").acquire()
    waiter = gevent.spawn(turn)
    wait_for_queue(1)
    fork([waiter], resign)


def crowd():
    def counted(*arguments):
        under_way.add(gevent.getcurrent())
        sizes.append(len(under_way))
        try:
            gevent.sleep(0.01)
            return ask_node(*arguments)
        finally:
            under_way.remove(gevent.getcurrent())
    under_way, sizes, ask_node = set(), [], client.cluster.ask_node
    client.cluster.ask_node = counted
    print_results([gevent.spawn(client.sequence("ids").next) for _ in range(200)])
    assert max(sizes) == 64, max(sizes)


def work_in_the_background():
    """Each of the library's threads uses a connection that another thread has opened."""
    async def in_tasks():
        async with client.lock("a") as lock:
            return [lock.number, await ordered.next_async()]

    failures = []
    threading.excepthook = failures.append
    with client.lock("a", ttl=3) as held:
        assert not held.lost.wait(3.5)
    print(held.number, *asyncio.run(in_tasks()), *(cached.next() for _ in range(50)), flush=True)
    print_results([gevent.spawn(call) for call in 4 * (ordered.next, cached.next)])
    fork([])
    print(turn(), flush=True)
    client.close()
    assert not failures, failures


def lock_in_a_greenlet():
    def refusal():
        try:
            return turn()
        except RuntimeError as error:
            return error
    print_results([gevent.spawn(refusal)])


globals()[sys.argv[1]]()
