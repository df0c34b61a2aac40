"""As much of Kubernetes' API as Helm needs for a dry run that looks up objects."""

import base64
import contextlib
import http.server
import json
import threading

KINDS = {"v1": ("ConfigMap", "PersistentVolumeClaim", "Pod", "Secret", "Service"),
         "apps/v1": ("StatefulSet",), "batch/v1": ("CronJob", "Job"),
         "policy/v1": ("PodDisruptionBudget",)}
RELEASE = "helm.sh/release.v1"


def stored(release: dict) -> dict:
    """Returns the Secret in which Helm would keep the release that a dry run has printed."""
    text = json.dumps({**release, "info": {**release["info"], "status": "deployed"}})
    return {"kind": "Secret", "type": RELEASE,
            "metadata": {"name": f"sh.helm.release.v1.{release['name']}.v{release['version']}"},
            "data": {"release": base64.b64encode(base64.b64encode(text.encode())).decode()}}


def _path(version: str) -> str:
    return "/api/v1" if version == "v1" else f"/apis/{version}"


def _replies(objects):
    replies = {
        "/version": {"major": "1", "minor": "34", "gitVersion": "v1.34.0"},
        "/api": {"versions": ["v1"]},
        "/apis": {"groups": [{"name": version.removesuffix("/v1"),
                              "versions": [{"groupVersion": version, "version": "v1"}]}
                             for version in KINDS if version != "v1"]}}
    for version, kinds in KINDS.items():
        replies[_path(version)] = {
            "groupVersion": version, "resources": [
                {"name": f"{kind.lower()}s", "kind": kind, "namespaced": True} for kind in kinds]}
    for each in objects:
        name, version = each["metadata"]["name"], each.get("apiVersion", "v1")
        replies[f"{_path(version)}/namespaces/billing/{each['kind'].lower()}s/{name}"] = each
    replies["/api/v1/namespaces/billing/secrets"] = {
        "kind": "SecretList", "items": [each for each in objects if each.get("type") == RELEASE]}
    return replies


@contextlib.contextmanager
def serving(objects):
    """Serves these objects in the namespace `billing`. Yields the options for Helm."""
    replies = _replies(objects)

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_GET(self):  # pylint: disable=invalid-name
            reply = replies.get(self.path.partition("?")[0])
            self.send_response(200 if reply else 404)
            self.send_header("Content-Type", "application/json")
            self.end_headers()
            self.wfile.write(json.dumps({"apiVersion": "v1", **(reply or {})}).encode())

        def log_message(self, *_):
            pass

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, args=[0.01], daemon=True).start()
        try:
            yield ("--dry-run=server", "--disable-openapi-validation", "--take-ownership",
                   "--namespace", "billing", "--kubeconfig", "/dev/null",
                   "--kube-apiserver", f"http://127.0.0.1:{server.server_port}")
        finally:
            server.shutdown()
