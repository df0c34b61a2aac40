"""The data that each release wrote, in released/NAME/, and the program of the last release. See
README.md."""

import json
import re
import tarfile
from pathlib import Path

from support.node import ROOT

FOLDER = Path(__file__).parent / "released"
# Names of the releases, oldest first. Each is the release's commit.
NAMES = tuple((FOLDER / "commits").read_text("ascii").split())
# These releases also have the archive "users", and "fenced" with the contents of record_release.py.
SINCE_2_0 = NAMES[NAMES.index("11dd796"):]
# The release and the archive of each stopped cluster.
CLUSTERS = (*((name, "cluster") for name in NAMES), ("11dd796", "held"))
_FORMATS = (ROOT / "raft/log_format.h").read_text("utf-8")
# The log format of the last release. A leader activates it at once on older data.
LAST_FORMAT = int(re.search(r"kOldestWrittenLogFormat = (\d+)", _FORMATS)[1])
NEWEST_FORMAT = int(re.search(r"kNewestLogFormat = (\d+)", _FORMATS)[1])


def last_program():
    """Returns the path of the last release's program. The usual tests must not need it."""
    program = ROOT / "build/releases" / NAMES[-1] / "ticketd"
    assert program.exists(), "the last release is not built: run scripts/last-release"
    return program


def unpack(name, archive, directory):
    """Unpacks an archive of a release, such as "cluster". Returns its expected contents."""
    with tarfile.open(FOLDER / name / f"{archive}.tar.xz") as packed:
        packed.extractall(directory)
    return json.loads((Path(directory) / "expected.json").read_text(encoding="utf-8"))


def add_recorded_nodes(cluster, *options, **keywords):
    """Adds the three unpacked nodes of a recorded cluster, without starting them. They have moved
    to free ports, so they get a list of their new addresses."""
    nodes = [cluster.add(node_id, *options, **keywords) for node_id in (1, 2, 3)]
    for node in nodes:
        node.options += ["--cluster", ",".join(each.peer for each in nodes)]
    return nodes
