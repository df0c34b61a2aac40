#!/usr/bin/python3
"""`ticketd series take --file` numbers all references of a file. See
docs/invoices/lists.md#a-file-of-references."""

import json

from support.harness import main
from support.node import spawn
from support.series_case import SeriesTest


class Files(SeriesTest):
    def declared_node(self, *options):
        node = self.new_cluster(1)[1]
        self.assert_exit(0, self.series(node, "create", *options))
        return node

    def test_a_short_file_is_all_or_nothing(self):
        node = self.declared_node("--format", "I{year}-{number}", "--max", 1)
        file = self.write(node, "reference;date\n=a;31.12.2024\n\nb;\n")
        refused = self.series(node, "take", "--file", file, "--date", "2024-12-31")
        self.assert_exit(1, refused, r"nothing was taken, because of line 4 \('b'\)")
        self.assertEqual("", refused.out + self.series(node, "list").out)
        with file.open() as lines:
            taken = node.ticketd("series", "take", self.name, "--file", "-", "--date", "2025-01-01",
                                 "--separator", "semicolon", stdin=lines)
        self.assertEqual("reference;number\n'=a;I2024-1\nb;I2025-1\n", taken.out, taken)

    def test_a_long_file_can_be_repeated_after_a_refusal(self):
        node = self.declared_node("--max", 4500)
        expected = [{"reference": f"r{n:0250}", "text": str(n)} for n in range(1, 4502)]
        file = self.write(node, "".join(each["reference"] + "\n" for each in expected))
        refused = self.series(node, "take", "--file", file, "-o", "json")
        printed = json.loads(refused.out)["numbers"]
        self.assert_exit(1, refused, "(?s)in 2 batches.*nothing more was taken, because of line "
                         f"4501 .*up to line {len(printed)} .*same command again")
        self.assertEqual(expected[:len(printed)], printed)
        self.assert_exit(0, self.series(node, "create", "--max", 5000))
        taken = self.assert_exit(0, self.series(node, "take", "--file", file, "-o", "json"))
        self.assertEqual(expected, json.loads(taken.out)["numbers"])

    def test_a_long_file_survives_a_failover(self):
        cluster = self.new_cluster(3)
        self.assert_exit(0, self.series(cluster[1], "create"))
        numbers = range(1, 10_101)
        file = self.write(cluster[1], "".join(f"order-{n}\n" for n in numbers))
        peers = ",".join(node.peer for node in cluster.running)
        with spawn(["series", "take", self.name, "--file", file, "--peer", peers,
                    "--request-timeout", "30s"], text=True) as command:
            # The first batch does not fit into the pipe, so the second one has to wait.
            self.assertEqual("reference,number\n", command.stdout.readline())
            cluster.leader().kill()
            lines = command.stdout.read().splitlines()
            self.assertEqual(0, command.wait(), command.stderr.read())
        self.assertEqual([f"order-{n},{n}" for n in numbers], lines)


if __name__ == "__main__":
    main()
