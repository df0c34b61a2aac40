"""Bugs in votes, terms and elections, and leaders that do not step down."""

from .bug import Bug, Edit
from .options import LATE_MESSAGES, ONE_BAD_MACHINE, TRUNCATIONS, mix

BUGS = (
    Bug("vote-forgotten-at-restart", "a restart forgets the vote but keeps the term", (
        Edit("raft/state.cpp",
             "  hard.commit_index = std::max(hard.commit_index, handed_out);\n",
             "  hard.commit_index = std::max(hard.commit_index, handed_out);\n"
             "  hard.has_voted = false;\n  hard.voted_for = {};\n"),),
        harness=("--nemesis", "kill-voter", "--clients", "100")),
    Bug("own-vote-not-awaited", "a candidate asks for votes before its own vote is durable", (
        Edit("raft/state.cpp",
             "  outbox.post(Envelope{self(), to, std::move(message)}, gate.needed(hard, "
             "promised));\n",
             "  const bool asks = std::holds_alternative<VoteRequest>(message);\n"
             "  outbox.post(Envelope{self(), to, std::move(message)},\n"
             "              asks ? std::nullopt : gate.needed(hard, promised));\n"),)),
    Bug("milliseconds-of-32-bits", "a 32-bit millisecond clock overflows", (
        Edit("raft/state.cpp", "  ENSURE_LE(now, to);\n  now = to;",
             "  now = Time(to.value % (std::uint64_t{1000} << 32));"),)),
    Bug("disk-tested-only-when-ready", "a leader tests its disk only after its first commit", (
        Edit("replica/health/health.cpp", "  disk_.expire(now);\n",
             "  if (context_.node.ready_to_serve() || !context_.host.leads()) disk_.expire(now);\n"
             ),), mix("hung-disk,crashes")),
    Bug("vote-not-saved", "the term is saved without the vote", (
        Edit("raft/save_gate.cpp", "    save.hard_state = to_save;\n",
             "    save.hard_state = to_save;\n    save.hard_state->has_voted = false;\n"
             "    save.hard_state->voted_for = {};\n"),),
        harness=("--nemesis", "kill-voter", "--clients", "100")),
    Bug("vote-cleared-in-same-term", "stepping down in the same term clears the vote", (
        Edit("raft/roles.cpp", "  if (term > current_term()) {\n    hard.current_term = term;",
             "  if (term >= current_term()) {\n    hard.current_term = term;"),)),
    Bug("no-noop", "a new leader does not append a no-op to commit earlier entries", (
        Edit("raft/roles.cpp", "leading->first_index = append_entry(EntryType::kNoop, {});",
             "leading->first_index = log.last_index() + 1;"),)),
    Bug("two-votes-in-a-term", "a second candidate of the same term also gets a vote", (
        Edit("raft/election.cpp", "  if (!hard.has_voted) return leader ? Ballot::kHasLeader : ",
             "  if (candidate != self()) return "),), mix(LATE_MESSAGES, nodes=5),
        harness=("--nemesis", "restarts", "--nodes", "5", "--clients", "300")),
    Bug("pre-vote-granted-beside-a-leader", "a node grants pre-votes while it has a live leader", (
        Edit("raft/election.cpp", "return has_live_leader() ? Ballot::kHasLeader : ",
             "return "),)),
    Bug("lost-connection-deposes", "a node that loses the leader campaigns without a pre-vote", (
        Edit("raft/election.cpp", "    become_pre_candidate();\n",
             "    fast_retry ? become_candidate(false) : become_pre_candidate();\n"),)),
    Bug("any-loss-is-the-leaders",
        "a lost connection to any member counts as the death of the leader", (
        Edit("raft/election.cpp",
             "  if (leader != member) {\n", "  if (!leader || leading) {\n"),)),
    Bug("node-id-maximum-is-nobody", "votes of the node with the largest id are ignored", (
        Edit("raft/election.cpp",
             "role != asked || response.term != asked_term || !knows(from)",
             "role != asked || response.term != asked_term || !knows(from) ||\n"
             "      from.node.value == ~std::uint64_t{0}"),)),
    Bug("log-not-compared", "a vote is granted without comparing the candidate's log", (
        Edit("raft/election.cpp",
             "!log.is_up_to_date(request.last_log_index, request.last_log_term)",
             "false"),), mix(TRUNCATIONS)),
    Bug("quorum-of-a-half", "half of an even number of voters is enough to be elected", (
        Edit("raft/election.cpp", "return votes >= configuration().quorum_size();",
             "return votes >= (configuration().voter_count() + 1) / 2;"),)),
    Bug("campaign-while-installing", "a node campaigns while its log is being replaced", (
        Edit("raft/election.cpp",
             "reception.install != SnapshotReception::Install::kNone", "false"),
        Edit("raft/snapshot_receive.cpp",
             "    if (role != Role::kFollower) {  // do not campaign with an outdated log\n"
             "      become_follower(current_term(), std::nullopt);\n    }\n", ""),),
        test="test_raft"),
    Bug("elections-late", "elections begin after twenty times the election timeout", (
        Edit("raft/election.cpp", "  election_due = now + timeout_min() +\n",
             "  election_due = now + 20 * options.election_timeout_max +\n"),)),
    Bug("elections-back-off-forever", "the longer there is no leader, the rarer the elections", (
        Edit("raft/election.cpp", "  arm_election_timer();\n  if (fast_retry &&",
             "  arm_election_timer();\n"
             "  if (elapsed(leader_heard_at) > 8 * options.election_timeout_max) {\n"
             "    election_due = election_due + elapsed(leader_heard_at);\n  }\n"
             "  if (fast_retry &&"),), ("--faults", "partitions")),
    Bug("old-votes-counted", "vote responses of an earlier term are counted", (
        Edit("raft/step.cpp", "  if (term < current_term()) {\n",
             "  if (term < current_term() && !is<VoteResponse>(message)) {\n"),
        Edit("raft/election.cpp",
             "role != asked || response.term != asked_term || !knows(from)",
             "role != asked || !knows(from)"),), mix(LATE_MESSAGES, nodes=5)),
    Bug("old-leader-obeyed", "an append of an earlier term is accepted", (
        Edit("raft/step.cpp", "  if (term < current_term()) {\n",
             "  if (term < current_term() && !is<AppendRequest>(message)) {\n"),)),
    Bug("ahead-in-term-left-alone", "a node with a higher term does not answer an old leader", (
        Edit("raft/step.cpp", "    answer_older_term(from, message);\n", ""),)),
    Bug("no-check-quorum", "a leader without contact to a majority does not step down", (
        Edit("raft/clock.cpp",
             "if (elapsed(majority_heard_at()) >= timeout_max()) {  // CheckQuorum",
             "if (false) {"),)),
    Bug("hung-disk-leads-on", "a leader does not step down when its disk hangs", (
        Edit("raft/clock.cpp", "  if (disk_hangs || disk_lags()) {\n", "  if (false) {\n"),)),
    Bug("idle-disk-trusted", "a leader with nothing to write does not notice that its disk hangs", (
        Edit("replica/health/disk_watch.cpp", "saving_since_, pinging_since_}",
             "saving_since_}"),)),
    Bug("slow-disk-leads-on", "a leader stays although each of its saves holds up the others", (
        Edit("raft/disk_lag.h", "      lagged_ += now - *since_;\n", ""),),
        mix("slow-disk", operations=20)),
    Bug("slow-votes-not-awaited", "a candidate gives up before slow disks have saved the votes", (
        Edit("raft/ready.cpp", "      election_due = election_due + time_for_slow_votes();\n",
             ""),), ONE_BAD_MACHINE),
    Bug("former-leader-awaited", "requests wait for a former leader whose disk hangs", (
        Edit("replica/leader_calls.cpp", "  if (!sent_.empty()) {\n    gives_up_at_",
             "  if (false) {\n    gives_up_at_"),), ONE_BAD_MACHINE),
    Bug("idle-leader-needs-no-answers", "a deaf leader counts up-to-date followers as alive", (
        Edit("raft/heartbeat.cpp", "    return std::max(follower.heard_at.value_or(",
             "    if (follower.match_index == log.last_index()) return now;\n"
             "    return std::max(follower.heard_at.value_or("),)),
    Bug("transfer-waits-for-heartbeat", "a leadership transfer begins with the next heartbeat", (
        Edit("raft/transfer.cpp", "  push_transfer();\n  return *target;", "  return *target;"),)),
    Bug("silent-leader-still-reported", "a learner stays ready although its leader is silent", (
        Edit("replica/members/peers.cpp", "context_.self() || !fresh)", "context_.self())"),
        Edit("raft/election.cpp", "std::nullopt);\n    arm_next_attempt();",
             "leader);\n    arm_next_attempt();")),
        test="test_server"),
)
