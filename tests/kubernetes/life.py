"""The life of one release: other sizes, rollbacks, lost volumes, a restore and a new start."""

import re

from application import Application
from commands import (INSTALL, TIMEOUT_S, UPGRADE, await_empty_nodes, await_voters,
                      create_namespace, documented, heading, output_of, repair, restoring, run,
                      start_cluster, wait_until)


def lose_volumes(*ordinals):
    pods = [f"tickets-{ordinal}" for ordinal in ordinals]
    run("kubectl delete pvc --wait=false " + " ".join(f"data-{pod}" for pod in pods))
    run("kubectl delete pod --now " + " ".join(pods))
    for pod in pods:
        wait_until(lambda pod=pod: output_of(f"kubectl logs {pod}"), f"a new {pod}")


def resize(replicas):
    run(f"{UPGRADE} --set replicas={replicas}")
    await_voters(replicas)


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
    repair(application, documented("ticketd recover") + " --yes")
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
    assert "its volumes are gone" in run(f"{INSTALL} --set newCluster=true", fails=True)
    run(f"{INSTALL} --set newCluster=false")
    await_empty_nodes()
    assert len(application.numbers) == count, "empty nodes have issued a number"
    repair(application, "kubectl exec tickets-backups -- ls -lt /backups",
           f"kubectl cp tickets-backups:{backup} tickets.backup", *restoring())


def start_over(backup):
    """`backup` is a file of the first cluster, on the volume of the backups."""
    run("helm uninstall tickets --wait")
    run("kubectl delete pvc --selector app=tickets")
    refusal = run(f"{INSTALL} --set newCluster=true", fails=True)
    run(re.search("kubectl delete configmap .*", refusal)[0])
    start_cluster()
    # The hour may have changed, so the Job gets the name of the file.
    run("kubectl create job --from cronjob/tickets-backup refused --dry-run=client --output json | "
        f"sed 's|/backups/hour-`date +%H`|{backup}|' | kubectl create --filename -")
    wait_until(lambda: "another origin" in output_of("kubectl logs job/refused"), "the refusal")
    run("kubectl delete job refused")
    run(documented("maintenance=true"))
    run(documented("mv /backups"))
    run("kubectl exec tickets-backups -- sh -c 'ls /backups/old-*/hour-*'")
    run(documented("maintenance=false"))
    back_up("accepted")


def life(namespace):
    create_namespace(namespace)
    start_cluster()
    with Application(namespace) as application:
        application.take_an_id_and_a_lock()
        for title in steps(application):
            application.check()
            heading(title)
        application.check()
    heading("A new cluster spares the old backups, until they are moved")
    backup = back_up("restored")
    start_over(backup)
