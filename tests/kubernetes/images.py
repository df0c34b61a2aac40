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
TOOLS = ("cat", "date", "ls", "sh", "sleep", "tar")


def archive(files):
    """Returns a tar file with these contents, by their paths."""
    buffer = io.BytesIO()
    with tarfile.open(fileobj=buffer, mode="w") as tar:
        for path, content in files.items():
            member = tarfile.TarInfo(path.lstrip("/"))
            member.size, member.mode = len(content), 0o755
            tar.addfile(member, io.BytesIO(content))
    return buffer.getvalue()


def main():
    programs = {"ticketd": sys.argv[1], **{tool: shutil.which(tool) for tool in TOOLS}}
    libraries = subprocess.check_output(["ldd", *programs.values()], text=True)
    sources = {**{f"/usr/bin/{name}": path for name, path in programs.items()},
               **{path: path for path in re.findall(r"(/\S+) \(0x", libraries)}}
    layer = archive({path: Path(source).read_bytes() for path, source in sources.items()})
    dockerfile = (ROOT / "package/Dockerfile").read_text("utf-8")
    settings = {"Env": ["PATH=/usr/bin", *re.findall(r"(?m)^ENV (.*)", dockerfile)],
                "User": re.search(r"(?m)^USER (.*)", dockerfile)[1],
                "Entrypoint": json.loads(re.search(r"(?m)^ENTRYPOINT (.*)", dockerfile)[1])}
    version = re.search(r"appVersion: (.*)", (ROOT / "contrib/helm/ticketd/Chart.yaml").read_text())
    images = {f"ticketd:{version[1]}": settings, "ticketd:next": settings,
              "localhost/pause:1": {**settings, "Entrypoint": ["sleep", "infinity"]}}
    files, manifest = {"layer.tar": layer}, []
    for number, (name, config) in enumerate(images.items()):
        files[f"{number}.json"] = json.dumps({
            "os": "linux", "architecture": {"x86_64": "amd64"}.get(os.uname().machine, "arm64"),
            "config": config,
            "rootfs": {"type": "layers",
                       "diff_ids": [f"sha256:{hashlib.sha256(layer).hexdigest()}"]}}).encode()
        manifest.append({"Config": f"{number}.json", "RepoTags": [name], "Layers": ["layer.tar"]})
    sys.stdout.buffer.write(archive({**files, "manifest.json": json.dumps(manifest).encode()}))


if __name__ == "__main__":
    main()
