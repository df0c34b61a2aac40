"""Runs the Helm chart as teams do. An application takes numbers all the time, and after each step
the register must equal its list. Each case has a namespace of its own.

Usage: scripts/kubernetes [CASE...]

  pipeline   the namespace is deleted, the pipeline runs again, and a fetched backup is restored
  upgrade    from the last release's chart and program; then the nightly check, TLS, a removed user
  tenant     permissions for one namespace, a foreign ConfigMap, a tainted machine, a hung backup
  rendered   `helm template` and `kubectl apply`, with IPv6 Services and an assigned user id
  life       other sizes, rollbacks, lost volumes, a restore and a new start
"""

import os
import re
import shutil
import subprocess
import sys
import time
import traceback
from pathlib import Path

from application import Application
from commands import (INSTALL, ROOT, TIMEOUT_S, UPGRADE, await_empty_nodes, await_voters, create,
                      create_namespace, documented, get, heading, output_of, repair, restoring, run,
                      secret, wait_until)
from images import RELEASE
from life import life


def pipeline(namespace):
    deploy = "helm upgrade --install tickets contrib/helm/ticketd --create-namespace"
    assert "newcluster" in run(f"{deploy} --set newcluster=false", fails=True)
    assert "--set newCluster=true" in run(f"{deploy} --wait", fails=True)
    run(f"{deploy} --wait --set newCluster=true")
    await_voters(3)
    assert "only for the first" in run(f"{deploy} --set newCluster=true", fails=True)
    run(f"{deploy} --wait --set replicas=3")
    with Application(namespace) as application:
        run(documented("ticketd backup -"))
        application.check()

        heading("A deleted namespace stops the pipeline, and spares the last backup")
        run(f"kubectl delete namespace {namespace}")
        run(documented("ticketd backup -"), fails=True)
        assert "restore a backup" in run(f"{deploy} --wait", fails=True)
        assert namespace not in output_of("kubectl get namespaces")

        heading("With newCluster=false, the nodes wait for the restore")
        run(f"{deploy} --set newCluster=false")
        application.token = secret("token-app")
        await_empty_nodes()
        repair(application, *restoring())
        application.check()

    heading("If somebody starts a new cluster by mistake, `highest` stops it")
    run(f"kubectl delete namespace {namespace}")
    run(f"{deploy} --wait --set newCluster=true")
    series = "kubectl exec tickets-0 -- ticketd series"
    run(f"{series} create invoices --format 'INV-{{number:6}}'")
    highest = max(application.numbers.values())
    assert "is behind" in run(f"{series} take invoices new --highest {highest}", fails=True)


def start_auditor():
    """Starts a pod that has no cluster key, in another namespace than the nodes."""
    create({"apiVersion": "v1", "kind": "Pod",
            "metadata": {"name": "auditor", "namespace": "default"},
            "spec": {"volumes": [{"name": "files", "emptyDir": {}}], "containers": [{
                "name": "auditor", "image": "localhost/pause:1", "workingDir": "/files",
                "volumeMounts": [{"name": "files", "mountPath": "/files"}]}]}})
    run(f"kubectl wait --namespace default --for condition=Ready --timeout {TIMEOUT_S}s "
        "pod/auditor")


def audit(application, namespace):
    auditor = "kubectl exec -i --namespace default auditor --"
    with application.lock:
        application.export()
    run(f"tar -c invoices.csv auditor.token ca.pem | {auditor} tar -x")
    check = documented("--token-file auditor.token").replace("billing", namespace)
    assert "differences: 0" in run(f"{auditor} {check}")


def upgrade(namespace):
    create_namespace(namespace)
    subprocess.run(f"git -C '{ROOT}' archive --prefix {RELEASE}/ {RELEASE}:contrib/helm/ticketd "
                   "| tar -x", shell=True, check=True)
    run(f"helm install tickets ./{RELEASE} --wait "
        f"--set 'image.tag={RELEASE},users.auditor=read:inv*,users.monitoring=,newCluster=true'")
    run(f"helm upgrade tickets ./{RELEASE} --reuse-values --wait --set newCluster=false")
    run("kubectl exec tickets-0 -- ticketd version")
    access = secret("access")
    with Application(namespace) as application:
        heading("To the new chart with only the released chart's values, and back")
        run("helm upgrade tickets contrib/helm/ticketd --reuse-values --wait")
        assert secret("access") == access, "the users have changed"
        run("helm rollback tickets --wait")
        application.check()

        heading("From the released chart and program to the new ones")
        run(f"{UPGRADE} --set image.tag=next")
        await_voters(3)
        run(documented("ticketd upgrade"))
        assert secret("access") == access, "the users have changed"
        application.check()

        heading("The auditor's nightly check, without tlsSecret")
        start_auditor()
        run(documented("> auditor.token"))
        run(documented("> ca.pem"))
        audit(application, namespace)

        heading("TLS is turned on while the application uses plain text")
        run("openssl req -x509 -newkey rsa:2048 -noenc -subj /CN=tickets -keyout tls.key "
            f"-addext subjectAltName=DNS:tickets.{namespace} -out ca.pem 2>/dev/null")
        run("kubectl create secret tls tickets-tls --cert ca.pem --key tls.key")
        run(documented("client-tls=accept"))
        application.check()
        run(documented("client-tls=require"))
        address = get("pod/tickets-0")["status"]["podIP"]
        assert "400" in run(f"curl -fsS --noproxy '*' http://{address}:8000/series", fails=True)
        forgetful = "helm upgrade tickets contrib/helm/ticketd --set 'users.auditor=read:inv*'"
        assert "would accept plain text" in run(forgetful, fails=True)
        audit(application, namespace)
    run("kubectl delete --namespace default --now pod/auditor")

    heading("A user is removed")
    assert "users.auditor=" in run(f"{UPGRADE} --set users.auditor=null", fails=True)
    run(f"{UPGRADE} --set users.auditor=")
    assert re.findall(r"(?m)^\w+", secret("access")) == ["app"]


def tenant(namespace):
    create_namespace(namespace)
    run("kubectl create rolebinding team --clusterrole edit --user team")
    install = f"{INSTALL} --kube-as-user team --wait --set newCluster=true"
    heading("An application has a ConfigMap with the name of the release")
    run("kubectl create configmap tickets --from-literal database=shop")
    assert "another application" in run(install, fails=True)
    assert get("configmap/tickets")["data"] == {"database": "shop"}
    run("kubectl delete configmap tickets")

    heading("A user of one namespace installs beside a tainted control plane")
    create({"apiVersion": "v1", "kind": "Node",
            "metadata": {"name": "control", "labels": {"kubernetes.io/hostname": "control"}}})
    run("kubectl taint node control node-role.kubernetes.io/control-plane:NoSchedule")
    run(f"{install} --set jobAnnotations.mesh=disabled")
    await_voters(3)
    run("kubectl delete node control")

    heading("A backup hangs, and the next one runs")
    # The first Job gets no machine, and is then told to run no pod, so it never ends.
    run("kubectl cordon machine")
    run("""kubectl patch cronjob tickets-backup --patch '{"spec": {"schedule": "* * * * *"}}'""")
    hung, = wait_until(lambda: get("cronjob/tickets-backup")["status"].get("active"), "a backup")
    run(f"""kubectl patch job {hung["name"]} --patch '{{"spec": {{"parallelism": 0}}}}'""")
    wait_until(lambda: hung["name"] not in output_of("kubectl get pods"), "its pod to end")
    run("kubectl uncordon machine")
    wait_until(lambda: "lastSuccessfulTime" in get("cronjob/tickets-backup")["status"],
               "the next backup")
    assert hung["name"] not in run("kubectl get jobs")
    assert {"disabled"} == {pod["metadata"]["annotations"]["mesh"]
                            for pod in get("pods --selector job-name")["items"]}


def rendered(namespace):
    create_namespace(namespace)
    heading("Rendered and applied, with IPv6 Services and a user id as on OpenShift")
    run(documented("ticketd key"))
    run(documented("ticketd token"))
    run(documented("> access"))
    run("kubectl create secret generic tickets --from-file cluster.key --from-file access "
        "--from-literal token-app=$(head -n 1 app.token)")
    # Adds what the API server of such a Kubernetes would add.
    Path("platform.sed").write_text(
        r"s/^  selector: {app.*/&\n  ipFamilies: [IPv6]/;"
        r"s/^\( *\)runAsNonRoot.*/&\n\1runAsUser: 1000680000\n\1fsGroup: 1000680000/", "ascii")
    deploy = ("helm template tickets contrib/helm/ticketd --set existingSecret=tickets,"
              "newCluster=true,openShift=true,image.tag={} "
              "| sed -f platform.sed | kubectl apply -f -")
    run(deploy.format(""))
    await_empty_nodes()
    run("kubectl exec tickets-0 -- ticketd found")
    await_voters(3)
    assert "IPv4" not in run("kubectl get endpointslices")
    assert " 990 " not in run("kubectl exec tickets-0 -- ls -ln /var/lib/ticketd")
    with Application(namespace) as application:
        application.take_an_id_and_a_lock()
        heading("Rendered and applied with a new image")
        run(deploy.format("next"))
        run(f"kubectl rollout status --timeout {TIMEOUT_S}s statefulset/tickets >/dev/null")
        await_voters(3)
        application.check()


def main():
    cases = {case.__name__: case for case in (pipeline, upgrade, tenant, rendered, life)}
    if not set(sys.argv[1:]) <= set(cases):
        sys.exit(f"the cases are: {', '.join(cases)}")
    directory = Path.home() / "operator"
    directory.mkdir()
    os.chdir(directory)
    shutil.copytree(ROOT / "contrib/helm", "contrib/helm")
    Path("ticketd").symlink_to(os.environ["TICKETD"])
    os.environ["PATH"] = f"{directory}:{os.environ['PATH']}"
    failed = []
    for name in sys.argv[1:] or cases:
        print(f"\n==== {name}", flush=True)
        began = time.monotonic()
        output_of(f"kubectl config set-context --current --namespace {name}")
        try:
            cases[name](name)
            print(f"  -> {name} has passed in {time.monotonic() - began:.0f} s")
        except (AssertionError, subprocess.SubprocessError):
            traceback.print_exc()
            print(output_of("kubectl get pods,pvc,jobs; kubectl events | tail -n 20; kubectl logs "
                            "--prefix --tail 10 --selector app.kubernetes.io/name=ticketd"))
            failed.append(name)
        output_of(f"kubectl delete namespace --wait=false {name}")
    if failed:
        sys.exit(f"failed: {', '.join(failed)}")
    print("\nThe chart has passed.")


if __name__ == "__main__":
    main()
