#!/usr/bin/python3
"""No queue of a member may escape the simulator's check that a quiet member holds nothing.

The holds_nothing() of a class must name each of these fields:

- a queue, or a number that the class counts down;
- a part that has a holds_nothing() of its own;
- any container, if the class has a holds_nothing() or keeps callbacks.
"""

import re
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parent.parent.parent
# The type and the name of a field that is neither a reference nor a pointer.
FIELD = re.compile(r"(?m)^  (?!return)(\w[^;=\n]*[\w>])\s+(\w+_)(?: =.*|\{.*)?;")

EXEMPT = {
    "replica/applier.h:may_decode_": "a budget that refills",
    "replica/backups.h:in_use_": "expires at the next backup",
    "replica/health/disk_watch.h:slowest_checkpoint_": "an estimate",
    "replica/members/member_book.h:digests_": "a history of limited length",
    "replica/status/entry_latency.h:entries_": "keeps lost entries until their index is applied",
    "replica/forwarding/duplicate_filter.h:askers_": "a history of limited length",
    "services/batch_delay.h:missing_": "an estimate",
    "services/in_flight.h:spare_": "memory for reuse",
    "services/lock/table.h:waiting_": "compared with the model of locks",
    "services/series/series.h:scans_": "the first scan waits in LeaderService::loading_",
    "services/ticket/batching.h:open_": "describes one entry",
    "services/ticket/batching.h:operation_of_": "describes one entry",
    "services/tree/listings.h:bytes_": "a cache",
    "services/tree/listings.h:notifying_": "the depth of a call",
    "services/tree/listings.h:used_": "a cache",
    "services/tree/tree.h:heard_before_leaving_": "expires",
}


def unchecked_fields(sources):
    """Takes the text of each class by its path, and returns names such as "path:field_"."""
    parts = [name for text in sources.values() if "holds_nothing() const" in text
             for name in re.findall(r"(?m)^class (\w+).*\{", text)]
    found = set()
    for path, text in sources.items():
        check = "".join(re.findall(r"holds_nothing\(\) const[^;{]*\{([^}]*)", text))
        kinds = ["deque", "list", "queue", "priority_queue", "multimap", "multiset", *parts]
        if check or re.search(r"(?m)^ +\S*(Done|Responder|function<.*>) (done|respond);", text):
            kinds += ["vector", "map", "set", "unordered_map", "unordered_set"]
        for kind, name in FIELD.findall(text):
            if set(re.findall(r"\w+", kind)) & set(kinds) and not re.search(rf"\b{name}\b", check):
                found.add(f"{path}:{name}")
        counters = map("".join, re.findall(r"\b(\w+_)(?: -=|--)|--(\w+_)\b(?!\.)", text))
        found |= {f"{path}:{name}" for name in counters if not re.search(rf"\b{name}\b", check)}
    return found


def product_sources():
    """Returns each header together with its sources, such as tree.cpp and tree_leader.cpp."""
    sources = {}
    for header in (*ROOT.glob("replica/**/*.h"), *ROOT.glob("services/**/*.h")):
        own = [each for each in header.parent.glob(f"{header.stem}*.cpp")
               if each.stem == header.stem or not each.with_suffix(".h").exists()]
        sources[str(header.relative_to(ROOT))] = "".join(
            each.read_text(encoding="utf-8") for each in (header, *own))
    return sources


class HoldsNothing(unittest.TestCase):
    def test_each_queue_and_count_is_checked_or_exempt_for_a_reason(self):
        self.assertEqual(set(EXEMPT), unchecked_fields(product_sources()))

    def test_each_kind_of_forgotten_field_is_found(self):
        sources = {"gate.h": "class Gate {\n"
                             "  bool holds_nothing() const { return waiting_.empty(); }\n"
                             "  void end() { weight_ -= 1; }\n"
                             "  std::deque<int> waiting_;\n"
                             "  std::vector<int> postponed_;\n",
                   "owner.h": "class Owner {\n  Gate gate_;\n  std::deque<int> calls_;\n"}
        self.assertEqual({"gate.h:weight_", "gate.h:postponed_", "owner.h:gate_", "owner.h:calls_"},
                         unchecked_fields(sources))


if __name__ == "__main__":
    unittest.main()
