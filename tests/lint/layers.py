#!/usr/bin/python3
"""Checks the dependencies between source folders: their includes and linked libraries.

Usage: layers.py ROOT. Prints each violation, and fails if there is one.
"""

import re
import sys
from pathlib import Path

SERVICES = {f"services/{path.parent.name}"
            for path in Path(__file__).resolve().parents[2].glob("services/*/CMakeLists.txt")}
# Only ZooKeeper's front end serves the tree.
BESIDES_TREE = SERVICES - {"services/tree"}

# The folders that each folder may include and link, from bottom to top. A folder that is not listed
# follows the rule of its parent.
ALLOWED = {
    "base": set(),
    "base/metrics": {"base"},
    "net/access": {"base"},
    "net/tls": {"base"},
    "net/io": {"base", "base/metrics", "net/tls"},
    "raft": {"base"},
    "services": {"base", "raft"},
    **{service: {"base", "base/metrics", "raft", "services"} for service in SERVICES},
    "store": {"base", "base/metrics", "raft", "services"},
    # Includes the ticket service's requests, because released versions send them as separate
    # messages.
    "net": {"base", "base/metrics", "net/tls", "net/io", "raft", "services", "services/ticket"},
    "http": {"net/access", "base", "base/metrics", "net/io", "services", *BESIDES_TREE},
    "redis": {"net/access", "base", "base/metrics", "net/io", "services", *BESIDES_TREE},
    "zookeeper/jute": {"base"},
    "zookeeper": {"net/access", "base", "base/metrics", "net/io", "services", "services/tree",
                  "zookeeper/jute"},
    "replica": {"base", "base/metrics", "raft", "services", *SERVICES, "store", "net"},
    "server": {"net/access", "base", "base/metrics", "raft", "services", *SERVICES, "store", "net",
               "net/tls", "net/io", "http", "redis", "zookeeper", "replica"},
    # A client for the product's protocols. It shares only jute with the front ends.
    "cli/protocol_clients": {"base", "net/tls", "zookeeper/jute"},
    "cli/load": {"base", "cli/protocol_clients", "net/tls", "zookeeper/jute"},
    "cli/copy": {"base", "cli/protocol_clients", "net/tls", "store", "zookeeper/jute"},
    "cli": {"net/access", "base", "raft", "services", *BESIDES_TREE, "store", "net", "net/tls",
            "net/io", "replica", "server", "cli/protocol_clients", "cli/load", "cli/copy"},
    "tests/sim": {"base", "base/metrics", "raft", "services", *SERVICES, "store", "net", "replica"},
    "jepsen": {"base", "cli/protocol_clients", "net/tls", "zookeeper/jute"},
}
# The simulator also uses a table in memory, which is not in the product.
TEST_HEADERS = {("tests/sim", "tests/store/map_table.h")}
# A library is named after the last part of its folder.
LIBRARIES = {folder.rsplit("/", 1)[-1]: folder for folder in ALLOWED}

# raft/ is a pure state machine: it uses no files, sockets, clocks, threads, locks, locales or
# randomness. It may include these standard headers and no third-party ones.
PURE = {"raft"}
PURE_HEADERS = set(
    """algorithm array bit bitset cassert climits compare concepts cstddef cstdint cstring deque
    functional initializer_list iosfwd iterator limits list map memory new numeric optional ostream
    queue ranges set span sstream stdexcept string string_view tuple type_traits unordered_map
    unordered_set utility variant vector version""".split())

SOURCE_SUFFIXES = {".h", ".hpp", ".inc", ".c", ".cc", ".cpp"}
INCLUDE = re.compile(r"^\s*#\s*include\b\s*(.*)$")
INCLUDED = re.compile(r'^([<"])([^>"]+)[>"]')
LINKING_CALL = re.compile(
    r"\b(ticketd_library|ticketd_executable|target_link_libraries|link_libraries)\s*\(([^)]*)\)",
    re.IGNORECASE)
KEYWORDS = {"PUBLIC", "PRIVATE", "INTERFACE", "LINKS", "SOURCES"}


def folder_of(path):
    """Returns the innermost folder in ALLOWED that contains this path, or None."""
    folders = [str(folder) for folder in Path(path).parents if str(folder) in ALLOWED]
    return folders[0] if folders else None


def include_violations(root, folder, path):
    """Yields the violations in a source file."""
    for number, line in enumerate(path.read_text(encoding="utf-8").splitlines(), start=1):
        directive = INCLUDE.match(line)
        if not directive:
            continue
        place = f"{path.relative_to(root)}:{number}"
        included = INCLUDED.match(directive.group(1))
        if not included:
            yield f"{place}: an include must name its file"
            continue
        quote, header = included.groups()
        if (folder, header) in TEST_HEADERS:
            continue
        other = folder_of(header)
        # <net/if.h> is a system header, unless the tree has such a file.
        ours = quote == '"' or (other is not None and (root / header).exists())
        if ours and other is None:
            yield f'{place}: "{header}" must be written from the root, as "folder/file.h"'
        elif ours and other != folder and other not in ALLOWED[folder]:
            yield f"{place}: {folder}/ may not include {other}/ ({header})"
        elif not ours and folder in PURE and header not in PURE_HEADERS:
            yield f"{place}: {folder}/ may not include <{header}>: it must not have side effects"


def link_violations(root, folder, path):
    """Yields the violations in a CMakeLists.txt."""
    text = re.sub(r"#[^\n]*", "", path.read_text(encoding="utf-8"))
    place = path.relative_to(root)
    for call, arguments in LINKING_CALL.findall(text):
        words = arguments.split()
        if call.lower().startswith("ticketd_"):
            linked = words[words.index("LINKS"):] if "LINKS" in words else []
            if "SOURCES" in linked:
                linked = linked[:linked.index("SOURCES")]
        else:
            linked = words if call.lower() == "link_libraries" else words[1:]
        for name in linked:
            other = LIBRARIES.get(name)
            if name in KEYWORDS or other == folder:
                continue
            if other is not None and other not in ALLOWED[folder]:
                yield f"{place}: {folder}/ may not link {name}"
            elif other is None and folder in PURE:
                yield f"{place}: {folder}/ may not link {name}: it must not have side effects"


def violations(root):
    """Returns all violations in the tree as lines of text, in a fixed order."""
    found = []
    for top in sorted({folder.split("/")[0] for folder in ALLOWED}):
        for path in sorted((root / top).rglob("*")):
            folder = folder_of(path.relative_to(root))
            if folder is None:
                continue
            if path.suffix in SOURCE_SUFFIXES:
                found.extend(include_violations(root, folder, path))
            elif path.name == "CMakeLists.txt" or path.suffix == ".cmake":
                found.extend(link_violations(root, folder, path))
    # A folder that builds a library but has no rule would not be checked.
    for path in sorted(root.glob("*/CMakeLists.txt")):
        name = path.parent.name
        if name not in ALLOWED and "ticketd_library(" in path.read_text(encoding="utf-8"):
            found.append(f"{name}/CMakeLists.txt: {name}/ has no rule in tests/lint/layers.py")
    return found


def main():
    found = violations(Path(sys.argv[1]).resolve())
    for line in found:
        print(line)
    return 1 if found else 0


if __name__ == "__main__":
    sys.exit(main())
