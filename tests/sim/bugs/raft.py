"""Bugs in the consensus: votes, log, snapshots, membership and reads."""

from .bug import Bug, Edit

BUGS = (
    # --- Votes and terms --------------------------------------------------------------------------
    Bug("vote-forgotten-at-restart", "a restart forgets the vote but keeps the term", (
        Edit("raft/state.cpp",
             "  hard.commit_index = std::max(hard.commit_index, handed_out);\n",
             "  hard.commit_index = std::max(hard.commit_index, handed_out);\n"
             "  hard.has_voted = false;\n  hard.voted_for = {};\n"),)),
    Bug("vote-not-saved", "the term is saved without the vote", (
        Edit("raft/save_gate.cpp", "    save.hard_state = to_save;\n",
             "    save.hard_state = to_save;\n    save.hard_state->has_voted = false;\n"
             "    save.hard_state->voted_for = {};\n"),)),
    Bug("vote-cleared-in-same-term", "stepping down in the same term clears the vote", (
        Edit("raft/roles.cpp", "  if (term > current_term()) {\n    hard.current_term = term;",
             "  if (term >= current_term()) {\n    hard.current_term = term;"),)),
    Bug("two-votes-in-a-term", "a second candidate of the same term also gets a vote", (
        Edit("raft/election.cpp", "return hard.has_voted ? hard.voted_for == candidate : !leader;",
             "return true;"),)),
    Bug("old-votes-counted", "vote responses of an earlier term are counted", (
        Edit("raft/step.cpp", "  if (term < current_term()) {\n",
             "  if (term < current_term() && !is<VoteResponse>(message)) {\n"),
        Edit("raft/election.cpp",
             "role != asked || response.term != asked_term || !knows(from)",
             "role != asked || !knows(from)"),)),
    Bug("old-leader-obeyed", "an append of an earlier term is accepted", (
        Edit("raft/step.cpp", "  if (term < current_term()) {\n",
             "  if (term < current_term() && !is<AppendRequest>(message)) {\n"),)),
    Bug("own-vote-not-awaited", "a candidate asks for votes before its own vote is durable", (
        Edit("raft/state.cpp",
             "  outbox.post(Envelope{self(), to, std::move(message)}, gate.needed(hard, "
             "promised));\n",
             "  const bool asks = std::holds_alternative<VoteRequest>(message);\n"
             "  outbox.post(Envelope{self(), to, std::move(message)},\n"
             "              asks ? std::nullopt : gate.needed(hard, promised));\n"),)),
    Bug("pre-vote-granted-beside-a-leader", "a node grants pre-votes while it has a live leader", (
        Edit("raft/election.cpp", "return request.term > current_term() && !has_live_leader();",
             "return request.term > current_term();"),)),
    Bug("lost-connection-deposes", "a node that loses the leader campaigns without a pre-vote", (
        Edit("raft/election.cpp", "  } else if (may_campaign()) {\n    become_pre_candidate();\n",
             "  } else if (may_campaign() && fast_retry) {\n    become_candidate(false);\n"
             "  } else if (may_campaign()) {\n    become_pre_candidate();\n"),)),
    Bug("any-loss-is-the-leaders",
        "a lost connection to any member counts as the death of the leader", (
        Edit("raft/election.cpp",
             "  if (leader != member) {\n", "  if (!leader || leading) {\n"),)),
    Bug("node-id-maximum-is-nobody", "votes of the node with the largest id are ignored", (
        Edit("raft/election.cpp",
             "role != asked || response.term != asked_term || !knows(from)",
             "role != asked || response.term != asked_term || !knows(from) ||\n"
             "      from.node.value == ~std::uint64_t{0}"),)),
    # --- Elections --------------------------------------------------------------------------------
    Bug("log-not-compared", "a vote is granted without comparing the candidate's log", (
        Edit("raft/election.cpp",
             "configuration().empty() ||\n"
             "      !log.is_up_to_date(request.last_log_index, request.last_log_term)",
             "configuration().empty()"),)),
    Bug("last-index-compared-first", "the longer log wins even if its last term is lower", (
        Edit("raft/log.cpp",
             "return term != last_term() ? term > last_term() : index >= last_;",
             "return index != last_ ? index > last_ : term >= last_term();"),)),
    Bug("quorum-of-a-half", "half of an even number of voters is enough to be elected", (
        Edit("raft/election.cpp", "return votes >= configuration().quorum_size();",
             "return votes >= (configuration().voter_count() + 1) / 2;"),)),
    Bug("commit-by-a-half", "half of an even number of voters is enough to commit", (
        Edit("raft/quorum.h", "return values[values.size() / 2];",
             "return values[(values.size() - 1) / 2];"),)),
    Bug("learner-counted", "learners count toward every majority", (
        Edit("raft/state.h", "    if (follower.voter) {\n      reached[count++]",
             "    if (true) {\n      reached[count++]"),)),
    Bug("no-check-quorum", "a leader without contact to a majority does not step down", (
        Edit("raft/clock.cpp",
             "if (elapsed(majority_heard_at()) >= options.election_timeout_max) {  // CheckQuorum",
             "if (false) {"),)),
    Bug("ahead-in-term-left-alone", "a node with a higher term does not answer an old leader", (
        Edit("raft/step.cpp", "    answer_older_term(from, message);\n", ""),
        Edit("raft/step.cpp",
             "void Node::State::answer_older_term(MemberId from, const Message& message) {",
             "[[maybe_unused]] void Node::State::answer_older_term(MemberId from,\n"
             "                                                     const Message& message) {"),)),
    # --- Replication and commit -------------------------------------------------------------------
    Bug("acknowledged-before-saved", "acknowledgements are sent before the data is durable", (
        Edit("raft/save_gate.cpp", "    return next_id_;\n", "    return std::nullopt;\n"),)),
    Bug("leader-counts-itself-early", "a leader counts its own entries before they are durable", (
        Edit("raft/replication.cpp", "      gate.durable_index(), [](const Progress& follower)",
             "      log.last_index(), [](const Progress& follower)"),)),
    Bug("alone-waits-for-nobody", "a leader without followers commits before anything is durable", (
        Edit("raft/replication.cpp", "  leading->uncommitted_bytes += entry.charge();\n",
             "  leading->uncommitted_bytes += entry.charge();\n"
             "  if (leading->followers.empty()) hard.commit_index = log.last_index();\n"),
        Edit("raft/ready.cpp",
             "  const Index to = std::min(commit_index(), gate.durable_index());\n",
             "  const Index to = commit_index();\n"),)),
    Bug("old-term-committed-by-counting", "entries of an earlier term are committed by counting", (
        Edit("raft/replication.cpp",
             "if (stored <= commit_index() || !log.matches(stored, current_term())) {",
             "if (stored <= commit_index()) {"),)),
    Bug("previous-term-not-compared", "an append compares only the previous index, not its term", (
        Edit("raft/append.cpp",
             "if (!log.matches(request.prev_log_index, request.prev_log_term)) {",
             "if (request.prev_log_index > log.last_index()) {"),)),
    Bug("compacted-index-matches", "an index that is not in the log matches any term", (
        Edit("raft/log.h", "return term_at(index) == term;",
             "return term_at(index).value_or(term) == term;"),)),
    Bug("repeated-append-cuts", "a repeated append truncates the entries after it", (
        Edit("raft/append.cpp",
             "return entry.index > log.compacted().index && !log.matches(entry.index, entry.term);",
             "return entry.index > log.compacted().index;"),)),
    Bug("all-acknowledged", "a follower acknowledges its whole log instead of the compared part", (
        Edit("raft/append.cpp", "  acknowledge_append(from, proved);\n",
             "  acknowledge_append(from, log.last_index());\n"),)),
    Bug("commit-beyond-the-match", "an append commits entries that it did not compare", (
        Edit("raft/append.cpp",
             "commit_as_follower(std::min(request.commit_index, proved));",
             "commit_as_follower(std::min(request.commit_index, log.last_index()));"),)),
    Bug("heartbeat-commits-too-much", "a heartbeat commits beyond what is known to match", (
        Edit("raft/heartbeat.cpp",
             ".commit_index = committed,",
             ".commit_index = commit_index(),"),
        Edit("raft/heartbeat.cpp", "    commit_as_follower(request.commit_index);\n",
             "    commit_as_follower(std::min(request.commit_index, log.last_index()));\n"),
        Edit("raft/heartbeat.cpp",
             "    ENSURE_MSG(request.commit_index <= log.last_index(),\n"
             "               \"the log has lost entries that this node acknowledged\");\n",
             ""),)),
    Bug("applied-before-durable", "committed entries are applied before they are durable here", (
        Edit("raft/ready.cpp",
             "const Index to = std::min(commit_index(), gate.durable_index());",
             "const Index to = commit_index();"),)),
    Bug("apply-skips-a-page",
        "committed entries that do not fit into the first batch are skipped", (
        Edit("raft/ready.cpp",
             "Entries committed = log.slice(handed_out + 1, to, "
             "std::numeric_limits<std::size_t>::max());",
             "Entries committed = log.slice(handed_out + 1, to, 200);"),)),
    Bug("no-noop", "a new leader does not append a no-op to commit earlier entries", (
        Edit("raft/roles.cpp", "leading->first_index = append_entry(EntryType::kNoop, {});",
             "leading->first_index = log.last_index() + 1;"),)),
    # --- Snapshots --------------------------------------------------------------------------------
    Bug("snapshot-over-newer-entries",
        "a snapshot replaces a log that has its last entry and newer ones", (
        Edit("raft/snapshot_receive.cpp",
             "return snapshot_id.index <= commit_index() || log.matches(snapshot_id.index, "
             "snapshot_id.term);",
             "return snapshot_id.index <= commit_index();"),)),
    Bug("snapshot-taken-for-held",
        "a longer log counts as containing the snapshot without comparing terms", (
        Edit("raft/snapshot_receive.cpp",
             "return snapshot_id.index <= commit_index() || log.matches(snapshot_id.index, "
             "snapshot_id.term);",
             "return snapshot_id.index <= log.last_index();"),)),
    Bug("deduplication-not-in-snapshot", "idempotency keys are missing from snapshots", (
        Edit("store/snapshot/snapshot_format.cpp",
             "Status SnapshotWriter::add(std::string_view key, std::string_view value) {\n",
             "Status SnapshotWriter::add(std::string_view key, std::string_view value) {\n"
             "  if (key[0] != 's') return {};\n"),
        Edit("store/snapshot/snapshot_format.cpp",
             "  const Status matches = machines_->match(census_, header_.state.position);\n",
             "  const Status matches;\n"),)),
    Bug("campaign-while-installing", "a node campaigns while its log is being replaced", (
        Edit("raft/election.cpp",
             "!disk_hangs() &&\n         reception.install == SnapshotReception::Install::kNone;",
             "!disk_hangs();"),
        Edit("raft/snapshot_receive.cpp",
             "    if (role != Role::kFollower) {  // do not campaign with an outdated log\n"
             "      become_follower(current_term(), std::nullopt);\n    }\n", ""),)),
    Bug("snapshot-acknowledged-early",
        "a snapshot's entries are confirmed before they are durable", (
        Edit("raft/snapshot_receive.cpp",
             "                        .installed = true},\n       snapshot_id.index);",
             "                        .installed = true});"),)),
    # --- Membership -------------------------------------------------------------------------------
    Bug("change-before-own-commit",
        "the configuration changes before an entry of the leader's term is committed", (
        Edit("raft/membership.cpp",
             "  if (commit_index() < leading->first_index) {\n    return Refusal::kNotReady;\n  "
             "}\n",
             ""),)),
    Bug("two-changes-at-once",
        "a second configuration change begins before the first is committed", (
        Edit("raft/membership.cpp",
             "  if (log.configuration().index > commit_index()) {\n"
             "    return Refusal::kChangePending;\n  }\n", ""),)),
    Bug("only-committed-configuration-used",
        "a node uses a configuration only once it is committed", (
        Edit("raft/state.h",
             "const Configuration& configuration() const { return log.configuration()"
             ".configuration; }",
             "const Configuration& configuration() const {\n"
             "    const Configuration& committed = committed_configuration().configuration;\n"
             "    return committed.empty() ? log.configuration().configuration : committed;\n  "
             "}"),)),
    Bug("old-configuration-commits-the-new",
        "the majority of the old configuration commits the new one", (
        Edit("raft/membership.cpp",
             "      followers.back().voter = configuration().is_voter(member.id);\n",
             "      const Configuration& old = committed_configuration().configuration;\n"
             "      followers.back().voter =\n"
             "          (old.empty() ? configuration() : old).is_voter(member.id);\n"),
        Edit("raft/invariants.cpp", "  ENSURE_EQ(voters, configuration().voter_count());\n",
             "  ENSURE_LE(voters, Configuration::kMaxMembers);\n"),)),
    Bug("newest-configuration-forgotten", "a restart only uses committed configurations", (
        Edit("raft/state.cpp", "std::move(restored.configurations),\n",
             "[&restored] {\n"
             "            auto known = std::move(restored.configurations);\n"
             "            const Index committed =\n"
             "                std::max(restored.hard_state.commit_index, restored.applied_index);\n"
             "            while (known.size() > 1 && known.back().index > committed) "
             "known.pop_back();\n"
             "            return known;\n"
             "          }(),\n"),)),
    Bug("cut-configuration-stays", "a truncated configuration is still used", (
        Edit("raft/log.cpp",
             "  while (configurations_.back().index > last_) {\n    configurations_.pop_back();\n"
             "    ENSURE(!configurations_.empty());\n  }\n", ""),)),
    # --- Reads ------------------------------------------------------------------------------------
    Bug("read-without-a-round", "a leader answers reads without checking that it still leads", (
        Edit("raft/reads.cpp", "  if (reads.in_round.empty() || answered < reads.round) {",
             "  if (reads.in_round.empty() || (answered < reads.round && false)) {"),)),
    Bug("read-confirmed-by-old-answer",
        "a late response to an earlier round confirms a later one", (
        Edit("raft/heartbeat.cpp",
             "follower->round = std::max(follower->round, response.round);",
             "follower->round = leading->reads.round;"),)),
    Bug("read-before-own-commit",
        "a new leader answers reads before it has committed an entry of its term", (
        Edit("raft/reads.cpp",
             "  if (commit_index() < leading->first_index) {\n    return Refusal::kNotReady;\n  "
             "}\n",
             ""),
        Edit("replica/replica.cpp", "  if (ready && reads_.", "  if (leads() && reads_."),)),
    Bug("read-before-applied", "a confirmed read does not wait until its index has been applied", (
        Edit("replica/reads.h", " && *callers_.front().index <= applied", ""),)),
)
