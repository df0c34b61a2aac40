#!/usr/bin/python3
"""`ticketd import`, `list` and `export` agree with a dictionary, around the sizes of their batches
and pages. For another size, add a call of assert_import()."""

import json
import re

from support.harness import ProcessTest, main, seeded_random

PAGE, BATCH = 1_000, 400  # the commands read and write this many sequences with one request
NAMED_MAX = 20  # `import` names at most this many sequences that are already higher


class ImportListAndExport(ProcessTest):
    def setUp(self):
        self.random = seeded_random()
        self.node = self.new_cluster(size=1).nodes[1]

    def test_import_list_and_export_agree_with_a_model_of_the_sequences(self):
        model = {}  # the last number of each sequence
        for count in (BATCH, BATCH + 1, 2 * BATCH + 1, 2 * PAGE - 1):
            self.assert_import(model, count)
        self.assert_import(model, count=55)  # so many that about NAMED_MAX are already higher
        for _ in range(2):  # with such long names, a batch reaches its limit in bytes first
            self.assert_import(model, count=600, padding="x" * 240)
        rows = sorted(model.items())
        # An export begins with the sequence whose key is empty. It starts at 1, so 0 means unused.
        self.assertEqual(["\t0", *(f"{key}\t{last}" for key, last in rows)],
                         self.node.ticketd("export").out.splitlines())
        self.assert_list(rows, prefix="a", after="a")  # `after` is the prefix itself
        self.assert_list(rows, prefix="b", after="a1")  # it precedes all matches
        self.assert_list(rows, prefix="a", after="a1")  # it is among them
        self.assert_list(rows, prefix="b", after=rows[-PAGE - 1][0])  # exactly one page follows it

    def assert_import(self, model, count, padding=""):
        """Imports random numbers for `count` sequences, whose names begin with a or b."""
        keys = [f"{'ab'[n % 2]}{n}{padding}" for n in self.random.sample(range(2 * PAGE), count)]
        # Two sequences are listed twice. The higher number counts, which sorting puts last.
        lines = [(key, self.random.randrange(4)) for key in keys + keys[:2]]
        listed = dict(sorted(lines))
        file = self.node.directory.parent / "list"
        file.write_text("".join(f"{key},{number}\n" for key, number in lines), "utf-8")
        higher = [key for key, number in listed.items() if model.get(key, 0) > number]
        totals = f"number: {count - len(higher)}\nsequences that .* higher: {len(higher)}\n$"
        preview = self.assert_exit(0, self.node.ticketd("import", file, "--dry-run")).out
        self.assertRegex(preview, totals)
        self.assertEqual([(key, str(model.get(key, "(new)"))) for key in listed],
                         re.findall(r"^'(\w+)'  (?:stays at )?(\d+|\(new\))", preview, re.M))
        answer = self.assert_exit(0, self.node.ticketd("import", file))
        self.assertRegex(answer.out, totals)
        self.assertEqual(higher[:NAMED_MAX], re.findall(r"'(\w+)'  stays at", answer.err))
        self.assertEqual(len(higher) > NAMED_MAX, "more sequences are higher" in answer.err)
        model |= {key: max(number, model.get(key, 0)) for key, number in listed.items()}

    def assert_list(self, rows, prefix, after):
        matches = [(key, last) for key, last in rows if key.startswith(prefix) and key > after]
        for limit in (PAGE, PAGE + 1, max(1, len(matches) - 1), max(1, len(matches))):
            found = json.loads(self.node.ticketd("list", "--prefix", prefix, "--after", after,
                                                 "--limit", limit, "-o", "json").out)
            self.assertEqual(matches[:limit],
                             [(each["key"], each["last"]) for each in found["sequences"]])
            self.assertEqual(len(matches) > limit, found["more"])


if __name__ == "__main__":
    main()
