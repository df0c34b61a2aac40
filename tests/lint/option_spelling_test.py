#!/usr/bin/python3
"""option_spelling.py reports options that are spelled with an underscore, and nothing else."""

import tempfile
import unittest
from pathlib import Path

import option_spelling

TABLE = ('    {kNode, "raft_port", \'p\', "PORT", "9000", FIELD(node.raft_port),\n'
         '    {general(Scope::kReloaded), "debug", 0, nullptr, nullptr, {},\n')


class OptionSpelling(unittest.TestCase):
    """Each test checks a tree with the table above and one more file."""

    def violations_of(self, path, text):
        """Returns the violations in a file with this text."""
        with tempfile.TemporaryDirectory() as directory:
            root = Path(directory).resolve()
            for name, content in (("cli/options/option_table.h", TABLE), (path, text)):
                (root / name).parent.mkdir(parents=True, exist_ok=True)
                (root / name).write_text(content, encoding="utf-8")
            return option_spelling.violations(root)

    def test_an_option_that_is_written_with_an_underscore_is_reported(self):
        """In a message, a page, and the README."""
        for path in ("net/a.cpp", "net/tls/a.h", "docs/a.md", "README.md"):
            self.assertEqual([f"{path}:2: --raft_port"],
                             self.violations_of(path, "\nis this its --raft_port?\n"))

    def test_correctly_written_options_and_other_text_are_accepted(self):
        """The help's spelling, a decrement, and the sentence that explains both spellings."""
        text = "--raft-port --debug --arguments_left_\nso `--raft-port` is `--raft_port`.\n"
        self.assertEqual([], self.violations_of("docs/cli.md", text))


if __name__ == "__main__":
    unittest.main()
