"""Writes the images for the test to standard output, as `docker save` would. They have the program,
a few tools, and the settings of package/Dockerfile, so they need no registry.

Usage: images.py TICKETD
"""

import hashlib
import io
import json
import os
import re
import shutil
import subprocess
import sys
import tarfile
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
# The commit of the last release, from which the test upgrades.
RELEASE = (ROOT / "tests/process/released/commits").read_text("ascii").split()[-1]
TOOLS = ("cat", "date", "ls", "mktemp", "mv", "rm", "sh", "sleep", "tar")


def archive(files):
    """Returns a tar file with these contents, by their paths."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for path, content in files.items():
            member = tarfile.TarInfo(path.lstrip("/"))
            member.size, member.mode = len(content), 0o755
            tar.addfile(member, io.BytesIO(content))
    return buffer.getvalue()


def layer_with(program):
    programs = {"ticketd": program, **{tool: shutil.which(tool) for tool in TOOLS}}
    libraries = subprocess.check_output(["ldd", *programs.values()], text=True)
    sources = {**{f"/usr/bin/{name}": path for name, path in programs.items()},
               **{path: path for path in re.findall(r"(/\S+) \(0x", libraries)}}
    return archive({path: Path(source).read_bytes() for path, source in sources.items()})


def main():
    files = {"new.tar": layer_with(sys.argv[1]),
             "old.tar": layer_with(ROOT / "build/releases" / RELEASE / "ticketd")}
    manifest = []
    stage = (ROOT / "package/Dockerfile").read_text("utf-8").rpartition("\nFROM ")[2]
    settings = {"Env": ["PATH=/usr/bin", *re.findall(r"(?m)^ENV (.*)", stage)],
                "User": re.search(r"(?m)^USER (.*)", stage)[1],
                "Entrypoint": json.loads(re.search(r"(?m)^ENTRYPOINT (.*)", stage)[1])}
    version = re.search(r"appVersion: (.*)", (ROOT / "contrib/helm/ticketd/Chart.yaml").read_text())
    images = {f"ticketd:{version[1]}": ("new.tar", settings),
              "ticketd:next": ("new.tar", settings),
              f"ticketd:{RELEASE}": ("old.tar", settings),
              "localhost/pause:1": ("new.tar", {**settings, "Entrypoint": ["sleep", "infinity"]})}
    for number, (name, (layer, config)) in enumerate(images.items()):
        digest = hashlib.sha256(files[layer]).hexdigest()
        files[f"{number}.json"] = json.dumps({
            "os": "linux", "architecture": {"x86_64": "amd64"}.get(os.uname().machine, "arm64"),
            "config": config,
            "rootfs": {"type": "layers", "diff_ids": [f"sha256:{digest}"]}}).encode()
        manifest.append({"Config": f"{number}.json", "RepoTags": [name], "Layers": [layer]})
    sys.stdout.buffer.write(archive({**files, "manifest.json": json.dumps(manifest).encode()}))


if __name__ == "__main__":
    main()
