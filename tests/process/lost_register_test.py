#!/usr/bin/python3
"""The recipe's shop notices that a register has lost a number which it has stored."""

import re
import sys

from support.harness import ProcessTest, main
from support.libraries import output_of
from support.node import ROOT


class Guide(ProcessTest):
    def test_a_cancellation_on_an_empty_cluster_waits_and_keeps_its_number(self):
        guide = (ROOT / "docs/invoices/recipe.md").read_text("utf-8")
        shop = re.search(r"# shop\.py\n(.*?)```", guide, re.S)[1]
        real, empty = self.new_cluster(1), self.new_cluster(1)

        def rows_after(cluster, statements):
            show = "print(*db.execute('SELECT state, number FROM invoices ORDER BY date'), end='')"
            return output_of(sys.executable, "-Bc", f"{shop}job(); {statements}; {show}",
                             cwd=real.directory, PYTHONPATH=ROOT / "clients/python",
                             TICKETD_NODES=cluster[1].url, TICKETD_RETRY_SECONDS=60)
        rows_after(real, "bill('2020-01-02', 'ada')")
        self.assertEqual("('canceled', 'INV-2020-00001') ('pending', None)", rows_after(
            empty, "cancel(*db.execute('SELECT reference FROM invoices').fetchone()); "
                   "bill('2020-01-03', 'bob')"))
        self.assertEqual("('void', 'INV-2020-00001') ('issued', 'INV-2020-00002')",
                         rows_after(real, "pass"))


if __name__ == "__main__":
    main()
