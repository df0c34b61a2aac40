"""Damages the files of a node as a disk would, mostly where they are in use. See
docs/internals/storage.md."""

import os
import struct
from collections import defaultdict

PAGE_BYTES, SECTOR_BYTES = 4096, 512
KINDS = ["flipped bit", "sector of zeros", "page of zeros", "misdirected write", "lost write",
         "read error"]
# The first bytes of the keys in the state table.
RECORDS = {"series": (b"D", b"G", b"N", b"P", b"R"), "sequences": b"s",
           "idempotency keys": (b"k", b"o"), "locks": (b"l", b"n"), "ZooKeeper nodes": b"t",
           "segment rows": b"\0", "deferred changes": b"\xff"}


def database_parts(data):
    """Walks LMDB's trees. Returns the ranges of bytes that each part of the database uses."""
    branch_page, large_value, table_root = 1, 1, 2  # LMDB's flags
    parts = defaultdict(list)
    parts["meta pages"] = [range(152), range(PAGE_BYTES, PAGE_BYTES + 152)]

    def walk(page, table):
        start = page * PAGE_BYTES
        if start >= len(data):  # an empty table has no root
            return
        page_flags, end_of_offsets = struct.unpack_from("<HH", data, start + 10)
        parts["page headers"].append(range(start, start + end_of_offsets))
        for offset, in struct.iter_unpack("<H", data[start + 16:start + end_of_offsets]):
            node = start + offset
            size, flags, key_size = struct.unpack_from("<IHH", data, node)
            value = node + 8 + key_size
            key = data[node + 8:value]
            if page_flags & branch_page:
                parts["branch pages"].append(range(node, value))
                walk(size, table)  # the child's page number takes the place of the size
                continue
            part = table
            if table == "state":
                part = next(name for name, first in RECORDS.items() if key.startswith(first))
            parts[part].append(range(node, value + (8 if flags & large_value else size)))
            if flags & table_root:
                walk(struct.unpack_from("<Q", data, value + 40)[0], key.decode().split(".")[0])

    _, free_root, main_root = max(  # the meta page with the latest transaction
        [struct.unpack_from("<Q", data, start + field)[0] for field in (144, 80, 128)]
        for start in (0, PAGE_BYTES))
    walk(free_root, "free list")
    walk(main_root, "list of tables")
    return parts


def _journal_parts(data):
    """Returns the ranges of bytes of the header and of the latest records."""
    records = sorted((*struct.unpack_from("<Q8xQ", data, start + 24), start)
                     for start in range(0, len(data), PAGE_BYTES)
                     if data.startswith(b"tkrecord", start))
    return {"header": [range(40)],
            "records": [range(start, start + 56 + length) for _, length, start in records[-3:]]}


PARTS = {"data.mdb": database_parts, "journal": _journal_parts,
         "lock.mdb": lambda _: {"mutexes and readers": [range(320)]}}


def damage(random, path, part, kind, earlier_copies):
    """Damages a part of the file, or any place if it has no such part. Returns the part and the
    offset. `earlier_copies` are earlier versions of the file, from the newest to the oldest."""
    data = path.read_bytes() or bytes(PAGE_BYTES)  # `reserve` has space, but no contents
    ranges = PARTS[path.name](data).get(part) if path.name in PARTS else None
    offset = random.choice(random.choice(ranges or [range(len(data))]))
    size = {"flipped bit": 1, "sector of zeros": SECTOR_BYTES}.get(kind, PAGE_BYTES)
    start = offset - offset % size
    before = data[start:start + size]
    after = b""
    if kind == "flipped bit":
        after = bytes([before[0] ^ 1 << random.randrange(8)])
    elif kind == "misdirected write":
        database = path.with_name("data.mdb")
        after = _read_page(database, random.randrange(0, database.stat().st_size, PAGE_BYTES))
    elif kind == "lost write":
        pages = (_read_page(copy, start) for copy in earlier_copies if copy.exists())
        after = next((page for page in pages if page != before), b"")
    with open(path, "r+b") as file:
        if kind == "read error":
            # Reads beyond the end fail, and a mapping raises SIGBUS there as for a bad sector.
            file.truncate(start)
        else:
            os.pwrite(file.fileno(), after.ljust(size, b"\0")[:len(before)], start)
    return part if ranges else "anywhere", offset


def _read_page(path, start):
    with open(path, "rb") as file:
        return os.pread(file.fileno(), PAGE_BYTES, start)
