"""Uses one lock, and prints what happens. An empty line on standard input releases the lock. Any
other line asks whether it is lost.

    lock_driver.py hold NAME TTL [WAIT [TIMEOUT]]
    lock_driver.py watch NAME
"""

import os
import sys
import threading

import ticketd  # pylint: disable=import-error


def hold(name, ttl, wait="inf", timeout=None):
    client = ticketd.Client(timeout=float(timeout)) if timeout else ticketd.Client()
    lock = client.lock(name, ttl=float(ttl), wait=float(wait), text="python").acquire()
    print("holds", lock.number)
    threading.Thread(target=lambda: lock.lost.wait() and os.write(1, b"lost\n")).start()
    while sys.stdin.readline().strip():
        os.write(1, b"answer: gone\n" if lock.lost else b"answer: held\n")
    lock.release()


def watch(name):
    for holder in ticketd.Client().watch(name):
        print(f"{holder.number} {holder.text}" if holder else "free")


try:
    {"hold": hold, "watch": watch}[sys.argv[1]](*sys.argv[2:])
except ticketd.Error as error:
    print(f"{type(error).__name__}: {error}")
