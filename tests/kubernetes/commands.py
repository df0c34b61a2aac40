"""What an operator types, as in docs/operating/kubernetes.md. Commands run in a temporary
directory."""

import base64
import json
import re
import subprocess
import time
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
INSTALL = "helm install tickets contrib/helm/ticketd"
UPGRADE = "helm upgrade tickets contrib/helm/ticketd --reset-then-reuse-values --wait"
TIMEOUT_S = 240


def heading(title):
    print(f"\n== {title}", flush=True)


def output_of(command):
    return subprocess.run(command, shell=True, capture_output=True, text=True, check=False).stdout


def run(command, fails=False):
    """Prints the command and its output, and returns the output."""
    print(f"$ {command}", flush=True)
    done = subprocess.run(command, shell=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, check=False, timeout=2 * TIMEOUT_S)
    is_notes = command.startswith("helm") and "|" not in command and done.returncode == 0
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


def documented(words):
    """Returns the one command for Kubernetes in the manual that contains these words."""
    pages = "".join((ROOT / page).read_text("utf-8")
                    for page in ("docs/operating/kubernetes.md", "docs/invoices/resume.md"))
    commands = [line.strip() for line in re.sub(r"\\\n +", "", pages).splitlines()
                if line.startswith("    ") and words in line]
    assert len(commands) == 1, f"the manual has {len(commands)} commands with {words!r}"
    return commands[0].replace(" -it ", " ")


def get(name):
    return json.loads(output_of(f"kubectl get {name} --output json"))


def create(manifest):
    subprocess.run(["kubectl", "create", "--filename", "-"], input=json.dumps(manifest), text=True,
                   stdout=subprocess.DEVNULL, check=True)


def secret(file):
    return base64.b64decode(get("secret/tickets")["data"][file]).decode()


def create_namespace(name):
    create({"apiVersion": "v1", "kind": "Namespace", "metadata": {
        "name": name, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
    wait_until(lambda: len(output_of(
        f"kubectl get --namespace {name} --output name serviceaccount/default "
        "configmap/kube-root-ca.crt").split()) == 2, "the namespace")


def await_voters(count):
    check = "kubectl exec tickets-0 -- ticketd status --check"
    wait_until(lambda: f"healthy: {count} of {count} voters" in output_of(check), f"{count} voters")
    run(check)


def start_cluster():
    run(f"{INSTALL} --wait --set newCluster=true")
    run(documented("values --set newCluster=false"))
    await_voters(3)


def await_empty_nodes():
    wait_until(lambda: "all nodes on the --cluster list are empty" in
               output_of("kubectl logs tickets-0"), "the empty nodes to see each other")
    run("kubectl logs --tail 1 tickets-0")


def resume(application):
    """Resumes the series with a new list, after last night's list was refused."""
    application.export()
    run("touch --date yesterday invoices.csv")
    run(documented("tar -x"))
    dry_run = documented("--dry-run")
    command = dry_run.removesuffix(" --dry-run")
    assert "before the recovery" in run(command, fails=True)
    application.export()
    run(documented("tar -x"))
    doubts = re.findall(r"(?m)^(.*), so it may be outdated", run(dry_run))
    # If the answer to the last request was lost, the operator must confirm that.
    assert doubts in ([], [f"The list does not even have INV-{len(application.numbers) + 1:06}"])
    run(f"{command} --yes" if doubts else command)
    run(documented("-- rm "))
    run(documented("resume --all"))


def repair(application, *commands):
    """Runs the commands while the nodes are stopped, and then resumes the series."""
    with application.lock:
        run(documented("maintenance=true"))
        assert "only running nodes" in run(f"{UPGRADE} --set replicas=5", fails=True)
        for command in commands:
            run(command)
        run(documented("maintenance=false"))
        resume(application)
    await_voters(3)


def restoring():
    """Returns the commands that restore the file tickets.backup."""
    return documented("cp tickets.backup"), documented("ticketd restore") + " --yes"
