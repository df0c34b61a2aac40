#!/usr/bin/python3
"""layers.py reports each violation of its rules, and accepts a tree without any."""

import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

import layers


def violations_of(files):
    """Returns the violations in a tree with these files (path -> text)."""
    with tempfile.TemporaryDirectory() as directory:
        root = Path(directory).resolve()
        for path, text in files.items():
            (root / path).parent.mkdir(parents=True, exist_ok=True)
            (root / path).write_text(text, encoding="utf-8")
        return layers.violations(root)


class Layers(unittest.TestCase):
    def assert_caught(self, path, text, expected):
        found = violations_of({path: text})
        self.assertEqual(1, len(found), found)
        self.assertIn(expected, found[0])

    def test_valid_includes_and_links_are_accepted(self):
        self.assertEqual([], violations_of({
            "base/bytes.h": "#include <string>\n",
            "raft/node.h": '#include "base/bytes.h"\n#include <vector>\n#include "raft/log.h"\n',
            "raft/CMakeLists.txt": "ticketd_library(raft SOURCES node.cpp log.cpp LINKS base)\n",
            "net/tcp.cpp": "#include <net/if.h>\n#include <asio.hpp>\n",
            "store/log.cpp": '#include <lmdb.h>\n#include "services/records.h"\n',
            "http/parser/parser.cpp": '// Not "store/log.h".\n#include "services/ticket/api.h"\n',
            "http/CMakeLists.txt": "ticketd_library(http SOURCES a.cpp # not store\n"
                                   "  LINKS ticket llhttp::llhttp)\n",
            "replica/replica.cpp": '#include "net/tcp.h"\n#include "store/log.h"\n',
            "tests/raft/node_test.cpp": '#include "replica/replica.h"\n',
        }))

    def test_every_forbidden_include_is_caught(self):
        for folder, allowed in layers.ALLOWED.items():
            for other in layers.ALLOWED.keys() - allowed - {folder}:
                with self.subTest(folder=folder, other=other):
                    self.assert_caught(f"{folder}/inner/x.cpp", f'#include "{other}/y.h"\n',
                                       f"x.cpp:1: {folder}/ may not include {other}/")

    def test_every_forbidden_link_is_caught(self):
        for folder, allowed in layers.ALLOWED.items():
            for other in layers.ALLOWED.keys() - allowed - {folder}:
                with self.subTest(folder=folder, other=other):
                    library = other.rsplit("/", 1)[-1]
                    expected = f"{folder}/ may not link {library}"
                    path = f"{folder}/CMakeLists.txt"
                    self.assert_caught(
                        path, f"ticketd_library(x LINKS\n  {library} SOURCES x.cpp)\n", expected)
                    self.assert_caught(
                        path, f"target_link_libraries(x PRIVATE {library})\n", expected)

    def test_no_two_folders_may_depend_on_each_other(self):
        for folder, allowed in layers.ALLOWED.items():
            for other in allowed:
                self.assertNotIn(folder, layers.ALLOWED[other], f"{folder} and {other}")

    def test_front_ends_depend_only_on_their_own_services(self):
        self.assertLessEqual({"services/ticket", "services/tree", "services/lock"}, layers.SERVICES)
        for front_end in ("http", "redis"):
            self.assertEqual({"net/access", "base", "base/metrics", "net/io", "services",
                              *layers.SERVICES} - {"services/tree"}, layers.ALLOWED[front_end])
        self.assertEqual({"base", "base/metrics", "net/tls"}, layers.ALLOWED["net/io"])
        self.assertEqual({"base", "base/metrics", "raft", "services"}, layers.ALLOWED["store"])
        self.assertNotIn("store", layers.ALLOWED["net"])
        self.assertEqual({"base"}, layers.ALLOWED["raft"])
        self.assertEqual(set(), layers.ALLOWED["base"])

    def test_raft_may_not_include_headers_with_side_effects(self):
        for header in ("fstream", "iostream", "cstdio", "filesystem", "sys/socket.h", "unistd.h",
                       "chrono", "ctime", "thread", "mutex", "atomic", "condition_variable",
                       "future", "random", "cstdlib", "locale", "asio.hpp", "lmdb.h",
                       "spdlog/spdlog.h"):
            with self.subTest(header=header):
                self.assert_caught("raft/node.cpp", f"#include <vector>\n#include <{header}>\n",
                                   f"raft/node.cpp:2: raft/ may not include <{header}>")

    def test_raft_may_not_link_third_party_libraries(self):
        self.assert_caught("raft/CMakeLists.txt", "ticketd_library(raft LINKS base Asio::Asio)\n",
                           "raft/ may not link Asio::Asio")

    def test_includes_with_angle_brackets_or_unusual_spacing_are_checked(self):
        self.assert_caught("raft/node.h", '  #  include"store/log.h"\n', "may not include store/")
        found = violations_of({"raft/node.h": "#include <store/log.h>\n", "store/log.h": ""})
        self.assertEqual(1, len(found), found)
        self.assertIn("may not include store/", found[0])

    def test_includes_must_use_the_path_from_the_root_of_the_repository(self):
        for header in ("log.h", "../store/log.h", "tests/log.h"):
            with self.subTest(header=header):
                self.assert_caught("raft/node.h", f'#include "{header}"\n', "from the root")

    def test_includes_must_not_use_macros(self):
        self.assert_caught("raft/node.h", "#include LOG_HEADER\n", "must name its file")

    def test_a_library_without_a_rule_is_reported(self):
        self.assert_caught("util/CMakeLists.txt", "ticketd_library(util SOURCES x.cpp)\n",
                           "util/ has no rule")

    def test_the_command_prints_violations_and_fails(self):
        with tempfile.TemporaryDirectory() as directory:
            (Path(directory) / "raft").mkdir()
            (Path(directory) / "raft" / "node.h").write_text("#include <thread>\n")
            done = subprocess.run([sys.executable, layers.__file__, directory],
                                  capture_output=True, text=True, check=False)
        self.assertEqual(1, done.returncode)
        self.assertIn("raft/node.h:1: raft/ may not include <thread>", done.stdout)


if __name__ == "__main__":
    unittest.main()
