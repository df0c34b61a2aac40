#!/usr/bin/python3
"""Failed writeback: the kernel accepts writes but cannot store them. It reports the error only
once, and then drops the dirty pages."""

import itertools

from support.harness import ProcessTest, main, seeded_random, wait_until
from support.http_client import Connection, NoAnswer, NotConnected
from support.node import LEADING, ticketd
from support.shim import Clock, Writeback

DISK_FAILED = 74
TICKETS = 30


def take(node):
    """Returns the next number, or None if the node has exited."""
    try:
        with Connection(node.http_endpoint) as connection:
            return int(connection.post().text)
    except (NotConnected, NoAnswer):
        node.wait_exit()
        return None


class ForgetfulKernel(ProcessTest):
    """Uses a single node, so that lost data cannot be recovered from another member."""

    def check_restarts(self, node, last, may_need_recovery):
        """Restarts the node, recovering it if necessary, and checks that it issues a number above
        `last`."""
        codes = []
        while len(codes) < 2:  # the kernel reports the error at most to the first of these starts
            node.rejoin(wait=False)
            wait_until(lambda: node.logged(LEADING) or not node.running, "a leader or an exit")
            if number := take(node):
                return self.assertGreater(number, last, f"after the exit codes {codes}")
            codes.append(node.wait_exit())
            if codes != [DISK_FAILED]:
                self.assertTrue(may_need_recovery, f"exit codes {codes}")
                node.wait_line("Run 'ticketd recover --forward clock' first")
        self.assert_exit(0, ticketd("recover", "--path", node.directory, "--forward", 2 * TICKETS,
                                    "--yes"))
        node.rejoin().wait_line(LEADING)
        return self.assertGreater(take(node), last)

    def lose_writes(self, random, durability, ending, share):
        cluster = self.new_cluster(0, "--durability", durability, "--db-size", 10)
        node = cluster.add(1)
        clock = Clock(node)  # delays flushes and checkpoints
        journal = Writeback(clock, "journal")
        node.start()
        last = max(take(node) for _ in range(TICKETS))
        journal.fail()
        if ending == "continues":
            for _ in range(TICKETS):
                clock.jump(0.02)
                last = take(node) or last
        if ending == "stopped":
            self.assertIn(node.stop(), (0, DISK_FAILED))
        node.kill()
        journal.drop_pages(random, share)
        self.check_restarts(node, last, may_need_recovery=durability != "high")
        node.kill()

    def test_no_number_is_issued_twice_after_a_failed_writeback(self):
        random = seeded_random()
        for case in itertools.product(("high", "medium", "low"),
                                      ("killed", "stopped", "continues"), (1, 0.3)):
            with self.noting(f"durability, ending and share {case}"):
                self.lose_writes(random, *case)


if __name__ == "__main__":
    main()
