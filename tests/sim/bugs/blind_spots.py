"""Bugs that break no rule of Raft, and that all members share, so that comparing them is futile."""

from .bug import Bug, Edit

# Only some of the seeds have these clients and faults.
TREE = ("--tree-clients", "4")
LOCKS = ("--lock-clients", "4")
OPERATORS = ("--faults", "membership", "--operations", "100")

BUGS = (
    # --- Sick leaders that have nothing to do -----------------------------------------------------
    Bug("client-reads-not-timed", "a leader whose clients only read ignores its hung disk", (
        Edit("replica/replica_host.cpp",
             "  if (context.members().voter_count() == 1) return done;\n",
             "  return done;\n"),)),
    Bug("disk-tested-only-when-ready", "a leader tests its disk only after its first commit", (
        Edit("raft/state.cpp", "  return leading && commit_index() < log.last_index() &&",
             "  return leading && commit_index() >= leading->first_index &&\n"
             "         commit_index() < log.last_index() &&"),)),
    Bug("idle-leader-needs-no-answers", "a deaf leader counts up-to-date followers as alive", (
        Edit("raft/heartbeat.cpp", "    return std::max(follower.heard_at.value_or(",
             "    if (follower.match_index == log.last_index()) return now;\n"
             "    return std::max(follower.heard_at.value_or("),)),
    # --- Faults that last long --------------------------------------------------------------------
    Bug("low-space-remembered-forever", "a dead voter's report of low space never expires", (
        Edit("replica/members/member_book.cpp", "if (fresh && report.status.space_low",
             "if (report.status.space_low"),),
        ("--faults", "full-disk,crashes", "--operations", "100")),
    Bug("elections-back-off-forever", "the longer there is no leader, the rarer the elections", (
        Edit("raft/election.cpp", "  arm_election_timer();\n  if (fast_retry &&",
             "  arm_election_timer();\n"
             "  if (elapsed(leader_heard_at) > 8 * options.election_timeout_max) {\n"
             "    election_due = election_due + elapsed(leader_heard_at);\n  }\n"
             "  if (fast_retry &&"),), ("--faults", "partitions")),
    Bug("isolated-member-keeps-clients", "a member without a leader never disconnects a client", (
        Edit("services/tree/tree_leader.cpp", "  if (!is_serving()) {\n",
             "  if (!contact_at_) {\n"),), TREE),
    # --- Totals -----------------------------------------------------------------------------------
    Bug("session-quota-not-returned", "a deleted ephemeral node still counts for its session", (
        Edit("services/tree/execution.cpp", "  owner.ephemeral_bytes -= removed_path.size();\n",
             ""),)),
    Bug("deleted-sequence-counted", "a deleted sequence is still counted", (
        Edit("services/ticket/state_machine.cpp", "  --counters_.sequences;\n", ""),)),
    Bug("listing-cache-never-shrinks", "the size of cached lists includes deleted children", (
        Edit("services/tree/listings.cpp", "  bytes_ -= kNameBytes + name.size();\n", ""),)),
    # --- Promises about time ----------------------------------------------------------------------
    Bug("transfer-waits-for-heartbeat", "a leadership transfer begins with the next heartbeat", (
        Edit("raft/transfer.cpp", "  push_transfer();\n  return *target;", "  return *target;"),)),
    Bug("lock-handover-not-announced", "a waiter at a follower has to wait for a heartbeat", (
        Edit("services/lock/locks.cpp", "host().announce(place.index);", "host().wake();"),),
        LOCKS),
    Bug("session-checked-a-timeout-later", "a session may last almost twice its timeout", (
        Edit("services/tree/expiry.cpp", "awake_ + kAgain : end);",
             "awake_ + kAgain : awake_ + lease.timeout);"),)),
    # --- Operators who ask for nonsense -----------------------------------------------------------
    Bug("learner-replaces-a-joiner", "a permanent learner replaces a node that is about to vote", (
        Edit("raft/membership.cpp", "!existing->stays_learner() && !member.promote",
             "existing->voter && !member.promote"),), OPERATORS),
    Bug("second-replacement-forgets", "a second replacement overlooks the first one", (
        Edit("raft/membership.cpp", "      member.replaces = existing->replaces;\n", ""),),
        OPERATORS),
    Bug("address-shared-with-a-learner", "a learner may join at the address of a member", (
        Edit("replica/members/membership.cpp",
             "call.addresses.peer && member.id.node != call.node) {",
             "call.addresses.peer && member.id.node != call.node &&\n"
             "        !call.learner) {"),), OPERATORS),
    # --- Second pages -----------------------------------------------------------------------------
    Bug("sweep-stops-after-a-page", "only the first page of unused nodes is deleted", (
        Edit("services/tree/tree_leader.cpp", "records.size() == range.limit) sweep(",
             "paths.size() == range.limit) sweep("),), TREE),
    Bug("listing-stops-after-a-page", "a list expects more records than it has asked for", (
        Edit("services/tree/listings.cpp", "if (records.size() == range.limit) {",
             "if (records.size() > range.limit) {"),), TREE),
    Bug("count-stops-after-a-page", "a count takes a full page for the last one", (
        Edit("services/tree/reader.cpp", "is_last = records.size() < range.limit;",
             "is_last = records.size() <= range.limit;"),), TREE),
)
