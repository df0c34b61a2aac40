#!/usr/bin/python3
# ctest: sanitizers
"""Each thread of a node has the name that the manual gives it, and the process keeps its own."""

import contextlib
import re
from pathlib import Path

from support.certificates import Certificate
from support.harness import ProcessTest, main, wait_until
from support.http_client import curl
from support.node import ROOT

# The code that runs in a node. The rest of cli/ belongs to other commands.
FOLDERS = ("base", "cli/daemon", "http", "net", "redis", "replica", "server", "services", "store",
           "zookeeper")
# The start of a thread, and its first statement.
START = re.compile(r"(?:std::j?thread(?: \w+(?=\(\[))?|\bthread_|\bthreads\.emplace_back|"
                   r"std::async)\((?!\))([^;]*;)")


def documented_names():
    page = (ROOT / "docs/internals/architecture.md").read_text("utf-8")
    section = page.partition("## Threads")[2].partition("\n## ")[0]
    return set(re.findall(r"(?m)^\| `(\w+)`", section))


def unnamed_starts(source):
    return [start for start in START.findall(source) if "name_this_thread(" not in start]


def thread_names(pid):
    """Returns the names of all threads but the main one."""
    names = []
    for task in Path(f"/proc/{pid}/task").iterdir():
        with contextlib.suppress(FileNotFoundError, ProcessLookupError):  # the thread has ended
            if task.name != str(pid):
                names.append((task / "comm").read_text("ascii").strip())
    return names


class Names(ProcessTest):
    def test_all_threads_of_a_node_are_named_and_the_process_is_still_ticketd(self):
        cluster = self.new_cluster()
        certificate = Certificate(cluster.directory, "shop")
        cluster.options += ["--tls-cert", certificate.file, "--tls-key", certificate.key]
        cluster.begin(2, redis=True, zookeeper=True)
        for node in cluster.nodes.values():
            curl("--cacert", certificate.file, f"https://{node.http}/livez")
            pid = node.process.pid
            self.assertEqual("ticketd\n", Path(f"/proc/{pid}/comm").read_text("ascii"))
            # A thread has its creator's name until its first statement has run.
            wait_until(lambda pid=pid: set(thread_names(pid)) <= documented_names() - {"ticketd"},
                       f"names for all threads, instead of {thread_names(pid)}")
            names = thread_names(pid)
            for name in ("journal", "checkpoint", "reader", "prefetcher", "log", "signals"):
                self.assertEqual(1, names.count(name), names)

    def test_threads_that_run_only_briefly_or_seldom_name_themselves_too(self):
        self.assertTrue(unnamed_starts("thread_ = std::thread([this] { work(); });"))
        names = {"ticketd"}
        for path in (path for folder in FOLDERS for path in (ROOT / folder).rglob("*.[ch]*")):
            source = path.read_text("utf-8")
            self.assertEqual([], unnamed_starts(source), path)
            names.update(re.findall(r'(?:name_this_thread\(|Worker \w+\{)"(\w+)"', source))
        self.assertEqual(documented_names(), names)


if __name__ == "__main__":
    main()
