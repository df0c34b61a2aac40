"""Packs the library for pip (PEP 517). Unlike setuptools, this needs no download, and writes
nothing next to the sources, which may be a clone or the read-only copy in the manual."""

import base64
import hashlib
import importlib
import io
import sys
import tarfile
import zipfile
from pathlib import Path

_toml = importlib.import_module("tomllib" if sys.version_info >= (3, 11) else "tomli")
PROJECT = _toml.loads(Path("pyproject.toml").read_text("utf-8"))["project"]
NAME = f"{PROJECT['name']}-{PROJECT['version']}"
METADATA = "".join(f"{line}\n" for line in (
    "Metadata-Version: 2.2", f"Name: {PROJECT['name']}", f"Version: {PROJECT['version']}",
    f"Summary: {PROJECT['description']}", f"Requires-Python: {PROJECT['requires-python']}",
    *(f"Classifier: {each}" for each in PROJECT["classifiers"]))).encode()
SOURCES = sorted(path for path in Path("ticketd").rglob("*")
                 if path.suffix in (".py", ".sh", ".sql", ".typed"))


def build_wheel(wheel_directory: str, *_: object, **__: object) -> str:
    return _wheel(wheel_directory, {path.as_posix(): path.read_bytes() for path in SOURCES})


def build_editable(wheel_directory: str, *_: object, **__: object) -> str:
    return _wheel(wheel_directory, {"ticketd.pth": bytes(Path.cwd())})


def build_sdist(sdist_directory: str, *_: object, **__: object) -> str:
    with tarfile.open(Path(sdist_directory, f"{NAME}.tar.gz"), "w:gz") as archive:
        for path in (*SOURCES, Path("pyproject.toml"), Path("build_backend.py")):
            archive.add(path, f"{NAME}/{path.as_posix()}")
        entry = tarfile.TarInfo(f"{NAME}/PKG-INFO")
        entry.size = len(METADATA)
        archive.addfile(entry, io.BytesIO(METADATA))
    return f"{NAME}.tar.gz"


def _wheel(directory: str, files: dict[str, bytes]) -> str:
    info = f"{NAME}.dist-info"
    scripts = "".join(f"{name} = {function}\n" for name, function in PROJECT["scripts"].items())
    files[f"{info}/METADATA"] = METADATA
    files[f"{info}/WHEEL"] = b"Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n"
    files[f"{info}/entry_points.txt"] = f"[console_scripts]\n{scripts}".encode()
    record = f"{info}/RECORD,,\n"
    with zipfile.ZipFile(Path(directory, f"{NAME}-py3-none-any.whl"), "w") as wheel:
        for name, content in files.items():
            wheel.writestr(name, content)
            digest = base64.urlsafe_b64encode(hashlib.sha256(content).digest()).decode()
            record += f"{name},sha256={digest.rstrip('=')},{len(content)}\n"
        wheel.writestr(f"{info}/RECORD", record)
    return f"{NAME}-py3-none-any.whl"
