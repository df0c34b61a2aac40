"""Uses one lock, and prints what happens. A line on standard input releases the lock.

    lock_driver.py hold NAME TTL [WAIT]
    lock_driver.py watch NAME
"""

import os
import sys
import threading

import ticketd  # pylint: disable=import-error


def hold(name, ttl, wait="inf"):
    lock = ticketd.Client().lock(name, ttl=float(ttl), wait=float(wait), text="python").acquire()
    print("holds", lock.number)
    threading.Thread(target=lambda: lock.lost.wait() and os.write(1, b"lost\n")).start()
    sys.stdin.readline()
    lock.release()


def watch(name):
    for holder in ticketd.Client().watch(name):
        print(f"{holder.number} {holder.text}" if holder else "free")


try:
    {"hold": hold, "watch": watch}[sys.argv[1]](*sys.argv[2:])
except ticketd.Error as error:
    print(type(error).__name__)
