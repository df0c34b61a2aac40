#!/usr/bin/python3
# ctest: sanitizers
"""With --debug, the logs of the nodes explain a change of leader."""

import signal

from support.harness import ProcessTest, main, wait_until
from support.node import LEADING


def forget_log(*nodes):
    """Makes logged() and wait_line() begin at the next line."""
    for node in nodes:
        node.first_line = len(node.log.lines)


class Elections(ProcessTest):
    def test_the_logs_say_why_and_by_whom_a_frozen_leader_was_replaced(self):
        cluster = self.new_cluster(3, "--debug")
        cluster.wait_equal()
        frozen = cluster.leader()
        forget_log(*cluster.nodes.values())
        frozen.pause()
        others = [node for node in cluster.nodes.values() if node is not frozen]
        winner = wait_until(lambda: next((node for node in others if node.logged(LEADING)), None),
                            "a new leader")
        [voter] = [node for node in others if node is not winner]

        won = winner.wait_line(rf"won the election for term (\d+) among 3 voters, "
                               rf"with the support of node {voter.id}$")
        term = won[1]
        timeout = (rf"election timeout: no message from the leader, node {frozen.id}, "
                   r"for \d+ ms; asking for pre-votes")
        wait_until(lambda: winner.logged(timeout) or voter.logged(timeout), "the first timeout")
        for kind, reason in (("pre-vote", "no leader is heard"), ("vote", "it has asked first")):
            voter.wait_line(rf"granting node {winner.id} a {kind} for term {term}: {reason}, "
                            r"and its log is up to date \(index \d+ of term \d+; here")
            winner.wait_line(f"node {voter.id} has granted its {kind} for term {term}")

        frozen.resume()
        frozen.wait_line(r"stepping down: (no answer from a majority for|node \d is in term) \d+")

    def test_a_reload_turns_the_reasons_on(self):
        cluster = self.new_cluster()
        file = cluster.directory / "ticketd.conf"
        file.write_text("log-level = info\n", "ascii")
        cluster.options += ["--config", file]
        cluster.begin(2)
        cluster.lead(cluster[2])
        for node in cluster.nodes.values():
            self.assertIsNone(node.logged(" debug "))
        file.write_text("log-level = debug\n", "ascii")
        for node in cluster.nodes.values():
            forget_log(node)
            node.terminate(signal.SIGHUP)
            node.wait_line("log_level = debug .* applied")
        cluster.wait_equal()  # a node reads the level in its next turn
        wait_until(lambda: cluster[2].ticketd("transfer", 1).code == 0, "a transfer")
        cluster[2].wait_line("transferring leadership, because an operator has asked for it")
        cluster[2].wait_line("asking node 1 to campaign at once")
        cluster[2].wait_line(r"granting node 1 a vote for term \d+: the leader hands over to it")
        cluster[1].wait_line("node 2 hands over to this node: asking for votes")


if __name__ == "__main__":
    main()
