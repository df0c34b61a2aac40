"""The client that takes numbers during all cases."""

import csv
import http.client
import io
import random
import threading
import time
import uuid
from pathlib import Path

from commands import secret, wait_until
from name_server import ready_addresses


class Application:  # pylint: disable=too-many-instance-attributes
    """Numbers one invoice after the other, and repeats a request until it is answered. Sends no
    `highest`, which would hide a cluster that repeats numbers."""

    def __init__(self, namespace):
        self.token = secret("token-app")
        self.ready = []
        self.numbers = {}
        self.failed_requests = 0
        self.longest_wait_s = 0
        # Held during each request, and by whoever stops the application.
        self.lock = threading.Lock()
        self.has_ended = threading.Event()
        threading.Thread(target=self.follow_service, args=[namespace], daemon=True).start()

    def __enter__(self):
        self.declare()
        threading.Thread(target=self.work, daemon=True).start()
        self.check()
        return self

    def __exit__(self, *_):
        self.has_ended.set()

    def declare(self):
        wait_until(lambda: self.request("PUT", "/series/invoices?format=INV-%7Bnumber:6%7D"),
                   "the series")

    def take_an_id_and_a_lock(self):
        for path in ("/seq/orders", "/lock/job?owner=me"):
            wait_until(lambda path=path: self.request("POST", path), path)

    def follow_service(self, namespace):
        while not self.has_ended.wait(1):
            self.ready = ready_addresses().get(f"tickets.{namespace}", [])

    def request(self, method, path):
        """Returns the body, or None if the request has failed."""
        try:
            connection = http.client.HTTPConnection(random.choice(self.ready), 8000, timeout=3)
            connection.request(method, path, headers={"Authorization": f"Bearer {self.token}"})
            with connection.getresponse() as response:
                return response.read().decode("utf-8-sig") if response.status == 200 else None
        except (IndexError, OSError, http.client.HTTPException):
            return None

    def work(self):
        while not self.has_ended.is_set():
            reference, began = str(uuid.uuid4()), time.monotonic()
            while reference not in self.numbers and not self.has_ended.is_set():
                with self.lock:
                    if number := self.request("PUT", f"/series/invoices/refs/{reference}"):
                        self.numbers[reference] = number
                    else:
                        self.failed_requests += 1
                time.sleep(0.02)
            self.longest_wait_s = max(self.longest_wait_s, time.monotonic() - began)

    def export(self):
        Path("invoices.csv").write_text("reference,number\n" + "".join(
            f"{reference},{number}\n" for reference, number in self.numbers.items()), "ascii")

    def check(self):
        """Waits for further numbers, and compares all of them with the register."""
        count = len(self.numbers)
        wait_until(lambda: len(self.numbers) > count + 20, "new numbers")
        with self.lock:
            numbers = list(self.numbers.items())
            register = wait_until(lambda: self.request("GET", "/series/invoices/numbers"),
                                  "the register")
        lines = [(row["reference"], row["text"]) for row in csv.DictReader(io.StringIO(register))]
        assert [number for _, number in numbers] == [
            f"INV-{number:06}" for number in range(1, len(numbers) + 1)], "a gap or a repetition"
        # The answer to the last request may have been lost.
        assert numbers in (lines, lines[:-1]), "the register differs from the application's list"
        print(f"  -> {len(numbers)} numbers, none lost or repeated; {self.failed_requests} "
              f"requests were repeated; the longest wait was {self.longest_wait_s:.1f} s",
              flush=True)
        self.failed_requests = self.longest_wait_s = 0
