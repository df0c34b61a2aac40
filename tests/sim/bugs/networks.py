"""Bugs that show only between far sites, or over bad links."""

from .bug import Bug, Edit
from .options import SHORT, mix

FAR = (*SHORT, "--faults", "distances")
THIN = (*SHORT, "--faults", "thin-links")
WRONG_MTU = (*SHORT, "--faults", "wrong-mtu")

BUGS = (
    Bug("only-whole-messages-are-contact", "a large entry on thin links causes an election", (
        Edit("raft/node.cpp", "state_->receiving(from);", ""),
        ), THIN),
    Bug("slow-leader-is-never-doubted", "a leader with a thin link stays", (
        Edit("replica/health/link_trial.cpp", "run_ && has_leader_failed(now)", "false"),
        ), THIN),
    Bug("doubts-depose-nobody", "a leader that gets no large requests stays", (
        Edit("replica/health/link_trial.cpp", "doubts && does_majority_doubt()", "false"),
        ), WRONG_MTU),
    Bug("links-are-not-compared", "a leader is deposed although all links are as thin", (
        Edit("replica/health/link_trial.cpp", "kSlowerLinkFactor * ", "0 * "),
        ), THIN),
    Bug("far-leader-stays", "a leader never hands over to a nearer voter", (
        Edit("replica/health/health.cpp", "now >= *too_far_at_", "false"),
        ), FAR),
    Bug("dead-link-still-counts", "a far leader hands over to a voter without a majority", (
        Edit("replica/health/ranking.cpp", "!link->is_down", "true"),
        ), mix("distances,partitions,crashes", nodes=5, operations=50)),
    Bug("appointment-is-forgotten", "a far leader hands over although an operator chose it", (
        Edit("raft/transfer.cpp", "request.by_operator", "false"),
        ), FAR),
    Bug("suspicion-is-enough", "a broken connection to a far leader causes an election", (
        Edit("raft/election.cpp", "!suspected && election_won()", "election_won()"),
        ), FAR),
    Bug("entries-on-their-way-count-as-lag", "a far learner is not promoted under load", (
        Edit("raft/membership.cpp", "due_index(*follower)", "log.last_index()"),
        ), FAR),
)
