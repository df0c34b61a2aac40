#!/usr/bin/python3
"""When a command asks about a list, when it only warns, and when it says nothing."""

import re

from series_lists_test import Lists
from support.harness import main


class MissingImports(Lists):
    def test_a_check_names_missing_imports_only_in_periods_with_a_listed_import(self):
        self.create("{period}-{number}")
        imported = "number,state\na-1,\na-2,\na-3,\na-5,void\na-6,\nb-1,\nb-2,\n"
        self.assert_exit(0, self.give("import", imported))
        self.take(self.node, "new", period="b")
        for listed, missing in (("", []), ("a-1 a-2 a-3 a-6", []), ("a-1 a-3 a-6", ["a-2"]),
                                ("a-6", ["a-1 to a-3"]), ("a-2 b-1", ["a-1, a-3, a-6", "b-2"])):
            text = "series,number\n" + "".join(
                f"{self.name},{number}\n" for number in (*listed.split(), "b-3"))
            for options in ([], ["--strict", "-o", "json"]):
                said = self.assert_exit(0, self.give("check", text, *options)).err
                self.assertEqual(missing, re.findall("warning: .* lacks (.*)", said))
        answer = self.node.ticketd("series", "check", "--all", self.write(self.node, text))
        self.assert_exit(0, answer, f"warning: {self.name}: .* lacks b-2")


if __name__ == "__main__":
    main()
