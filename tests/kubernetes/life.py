"""The life of the Helm chart, with the commands of docs/kubernetes.md. An application takes numbers
all the time, and after each step the register must equal its list. scripts/kubernetes runs this."""

import base64
import csv
import http.client
import io
import json
import os
import random
import re
import subprocess
import sys
import threading
import time
import uuid
from pathlib import Path

from name_server import endpoints

ROOT = Path(__file__).resolve().parents[2]
INSTALL = "helm install tickets contrib/helm/ticketd"
UPGRADE = "helm upgrade tickets contrib/helm/ticketd --reset-then-reuse-values --wait"
TIMEOUT_S = 240


def output_of(command):
    return subprocess.run(command, shell=True, capture_output=True, text=True, check=False).stdout


def run(command, fails=False):
    """Prints the command and its output, and returns the output."""
    print(f"$ {command}", flush=True)
    done = subprocess.run(command, shell=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, check=False, timeout=2 * TIMEOUT_S)
    is_notes = command.startswith("helm") and done.returncode == 0
    for line in done.stdout.splitlines()[:1 if is_notes else None]:
        print(f"  {line}", flush=True)
    assert (done.returncode != 0) == fails, f"exit code {done.returncode}"
    return done.stdout


def wait_until(condition, what):
    deadline = time.monotonic() + TIMEOUT_S
    while not (result := condition()):
        assert time.monotonic() < deadline, f"gave up waiting for {what}"
        time.sleep(0.5)
    return result


class Application:
    """Numbers one invoice after the other, and repeats a request until it is answered."""

    def __init__(self):
        secret = json.loads(output_of("kubectl get secret tickets --output json"))
        self.token = base64.b64decode(secret["data"]["token-app"]).decode()
        self.ready = []
        self.numbers = {}
        self.failed_requests = 0
        self.longest_wait_s = 0
        # Held during each request, and by whoever stops the application.
        self.lock = threading.Lock()
        threading.Thread(target=self.follow_service, daemon=True).start()
        wait_until(lambda: self.request("PUT", "/series/invoices?format=INV-%7Bnumber:6%7D"),
                   "the series")
        threading.Thread(target=self.work, daemon=True).start()

    def follow_service(self):
        while True:
            self.ready = [endpoint["addresses"][0]
                          for _, endpoint in endpoints("kubernetes.io/service-name=tickets")]
            time.sleep(1)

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
        while True:
            reference, began = str(uuid.uuid4()), time.monotonic()
            while reference not in self.numbers:
                with self.lock:
                    if number := self.request("PUT", f"/series/invoices/refs/{reference}"):
                        self.numbers[reference] = number
                    else:
                        self.failed_requests += 1
                time.sleep(0.02)
            self.longest_wait_s = max(self.longest_wait_s, time.monotonic() - began)

    def export(self, file):
        file.write_text("reference,number\n" + "".join(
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


def await_voters(count):
    check = "kubectl exec tickets-0 -- ticketd status --check"
    wait_until(lambda: f"healthy: {count} of {count} voters" in output_of(check), f"{count} voters")
    run(check)


def lose_volumes(*ordinals):
    pods = [f"tickets-{ordinal}" for ordinal in ordinals]
    run("kubectl delete pvc --wait=false " + " ".join(f"data-{pod}" for pod in pods))
    run("kubectl delete pod --now " + " ".join(pods))
    for pod in pods:
        wait_until(lambda pod=pod: output_of(f"kubectl logs {pod}"), f"a new {pod}")


def await_empty_nodes():
    wait_until(lambda: "all nodes on the --cluster list are empty" in
               output_of("kubectl logs tickets-0"), "the empty nodes to see each other")
    run("kubectl logs --tail 1 tickets-0")


def resize(replicas):
    run(f"{UPGRADE} --set replicas={replicas}")
    await_voters(replicas)


def repair(application, *commands):
    """Runs the commands while the nodes are stopped, and then resumes the series."""
    file = Path(os.environ["HOME"]) / "invoices.csv"
    with application.lock:
        run(f"{UPGRADE} --set maintenance=true")
        assert "only running nodes" in run(f"{UPGRADE} --set replicas=5", fails=True)
        for command in commands:
            run(command)
        run(f"{UPGRADE} --set maintenance=false")
        application.export(file)
        run(f"kubectl exec -i tickets-0 -- ticketd series resume invoices - --yes < {file}")
        run("kubectl exec tickets-0 -- ticketd series resume --all --yes")
    await_voters(3)


def back_up(job):
    run(f"kubectl create job --from cronjob/tickets-backup {job}")
    run(f"kubectl wait --for condition=complete --timeout {TIMEOUT_S}s job/{job}")
    return re.search(r"'(/backups/.*)'", run(f"kubectl logs job/{job}"))[1]


def steps(application):
    """Yields the title of each step, and then takes it."""
    yield "A rolling upgrade"
    run(f"{UPGRADE} --set image.tag=next")
    await_voters(3)
    yield "A lost volume"
    lose_volumes(1)
    await_voters(3)
    yield "From 3 nodes to 5"
    resize(5)
    yield "From 5 nodes to 3"
    resize(3)
    yield "From 3 nodes to 5 again"
    run(re.search("kubectl delete pvc .*", run(f"{UPGRADE} --set replicas=5", fails=True))[0])
    resize(5)
    yield "A rollback to 3 nodes"
    run("helm rollback tickets --wait")
    await_voters(3)
    yield "Two lost volumes"
    lose_volumes(0, 1)
    run("helm rollback tickets 1 --no-hooks")
    wait_until(lambda: "key founders" in output_of("kubectl events"), "the first Job to be stuck")
    repair(application,
           "kubectl exec tickets-maintenance-2 -- ticketd recover --forward 1000000 --yes")
    yield "A backup"
    backup = back_up("backup-now")
    yield "Uninstalled and installed again"
    run("helm uninstall tickets --wait")
    assert "--set replicas=3" in run(f"{INSTALL} --wait --set replicas=5", fails=True)
    run(f"{INSTALL} --wait")
    await_voters(3)
    yield "All volumes lost"
    lose_volumes(0, 1, 2)
    count = len(application.numbers)
    await_empty_nodes()
    run("helm uninstall tickets --wait")
    run("kubectl delete pvc --selector app=tickets")
    assert "--set newCluster=false" in run(INSTALL, fails=True)
    run(f"{INSTALL} --set newCluster=false")
    await_empty_nodes()
    assert len(application.numbers) == count, "empty nodes have issued a number"
    file = Path(os.environ["HOME"]) / "tickets.backup"
    repair(application, "kubectl exec tickets-backups -- ls -lt /backups",
           f"kubectl cp tickets-backups:{backup} {file}",
           f"kubectl cp {file} tickets-maintenance-0:/tmp/backup",
           "kubectl exec tickets-maintenance-0 -- ticketd restore /tmp/backup --id 1 "
           "--forward auto --yes")


def live():
    print("== Install")
    run(f"{INSTALL} --wait")
    await_voters(3)
    application = Application()
    for title in steps(application):
        application.check()
        print(f"\n== {title}", flush=True)
    application.check()
    print("\nThe chart has passed.")


def main():
    os.chdir(ROOT)
    try:
        live()
    except (AssertionError, subprocess.TimeoutExpired) as failure:
        print(output_of("kubectl get pods,pvc,jobs; kubectl events | tail -n 20; kubectl logs "
                        "--prefix --tail 10 --selector app.kubernetes.io/name=ticketd"))
        sys.exit(f"failed: {failure}")


if __name__ == "__main__":
    main()
