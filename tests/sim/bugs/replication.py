"""Bugs in the log, commits, snapshots and reads of the consensus."""

from .bug import Bug, Edit
from .options import SNAPSHOTS, TRUNCATIONS, mix

BUGS = (
    Bug("held-save-forgotten", "a follower that has fallen behind in applying never saves again", (
        Edit("replica/replica.cpp", "} else if (next_save_) {", "} else if (false) {"),
    )),
    Bug("last-index-compared-first", "the longer log wins even if its last term is lower", (
        Edit("raft/log.cpp",
             "return term != last_term() ? term > last_term() : index >= last_;",
             "return index != last_ ? index > last_ : term >= last_term();"),), test="test_raft"),
    Bug("commit-by-a-half", "half of an even number of voters is enough to commit", (
        Edit("raft/quorum.h", "return values[values.size() / 2];",
             "return values[(values.size() - 1) / 2];"),)),
    Bug("acknowledged-before-saved", "acknowledgements are sent before the data is durable", (
        Edit("raft/save_gate.cpp", "    return next_id_;\n", "    return std::nullopt;\n"),),
        harness=("--nemesis", "power-cut")),
    Bug("leader-counts-itself-early", "a leader counts its own entries before they are durable", (
        Edit("raft/replication.cpp", "      gate.durable_index(), [](const Progress& follower)",
             "      log.last_index(), [](const Progress& follower)"),), mix(TRUNCATIONS)),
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
             "if (request.prev_log_index > log.last_index()) {"),), mix(TRUNCATIONS)),
    Bug("repeated-append-cuts", "a repeated append truncates the entries after it", (
        Edit("raft/append.cpp",
             "return entry.index > log.compacted().index && !log.matches(entry.index, entry.term);",
             "return entry.index > log.compacted().index;"),)),
    Bug("all-acknowledged", "a follower acknowledges its whole log instead of the compared part", (
        Edit("raft/append.cpp", "  acknowledge_append(from, proved);\n",
             "  acknowledge_append(from, log.last_index());\n"),), mix(TRUNCATIONS)),
    Bug("commit-beyond-the-match", "an append commits entries that it did not compare", (
        Edit("raft/append.cpp",
             "commit_as_follower(std::min(request.commit_index, proved));",
             "commit_as_follower(std::min(request.commit_index, log.last_index()));"),),
        mix(TRUNCATIONS)),
    Bug("compacted-index-matches", "an index that is not in the log matches any term", (
        Edit("raft/log.h", "return term_at(index) == term;",
             "return term_at(index).value_or(term) == term;"),)),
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
    Bug("read-confirmed-by-old-answer",
        "a late response to an earlier round confirms a later one", (
        Edit("raft/heartbeat.cpp",
             "follower->round = std::max(follower->round, response.round);",
             "follower->round = leading->reads.round;"),),
        test="tests/sim/scenarios/37-a-delayed-heartbeat-answer-confirms-a-later-read.txt"),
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
    Bug("snapshot-over-newer-entries",
        "a snapshot replaces a log that has its last entry and newer ones", (
        Edit("raft/snapshot_receive.cpp",
             "return snapshot_id.index <= commit_index() || log.matches(snapshot_id.index, "
             "snapshot_id.term);",
             "return snapshot_id.index <= commit_index();"),), test="test_raft"),
    Bug("snapshot-taken-for-held",
        "a longer log counts as containing the snapshot without comparing terms", (
        Edit("raft/snapshot_receive.cpp",
             "return snapshot_id.index <= commit_index() || log.matches(snapshot_id.index, "
             "snapshot_id.term);",
             "return snapshot_id.index <= log.last_index();"),), mix(SNAPSHOTS)),
    Bug("snapshot-acknowledged-early",
        "a snapshot's entries are confirmed before they are durable", (
        Edit("raft/snapshot_receive.cpp",
             "                        .installed = true},\n       snapshot_id.index);",
             "                        .installed = true});"),), test="test_raft"),
    Bug("read-without-a-round", "a leader answers reads without checking that it still leads", (
        Edit("raft/reads.cpp", ".round <= answered;", ".round <= answered + reads.round;"),),
        mix(TRUNCATIONS),
        harness=("--nemesis", "partition-leader", "--workload", "sequences")),
    Bug("older-round-confirms-a-read", "a round also confirms the reads that came after it", (
        Edit("raft/reads.cpp", "reads.waiting.front().round <= answered;",
             "(reads.waiting.front().round <= answered || !read_answers.empty());"),),
        test="tests/sim/scenarios/37-a-delayed-heartbeat-answer-confirms-a-later-read.txt"),
    Bug("round-of-an-older-term-confirms-a-read",
        "the answer to a heartbeat of an earlier term names its round", (
            Edit("raft/step.cpp", ".round = 0});",
                 ".round = std::get<HeartbeatRequest>(message).round});"),), test="test_raft"),
    Bug("read-before-own-commit",
        "a new leader answers reads before it has committed an entry of its term", (
        Edit("raft/reads.cpp",
             "  if (commit_index() < leading->first_index) {\n    return Refusal::kNotReady;\n  "
             "}\n",
             ""),
        Edit("replica/replica.cpp", "allowed >= Allowed::kReads && ", "leads() && "),),
        mix(TRUNCATIONS),
        harness=("--nemesis", "kill-all,kill-leader", "--workload", "sequences")),
    Bug("reads-wait-for-everybody", "a read waits for responses from every follower", (
        Edit("raft/reads.cpp",
             "reached_by_majority(reads.round, [](const Progress& follower) { return "
             "follower.round; "
             "});",
             "[&] {\n    std::uint64_t least = reads.round;\n"
             "    for (const Progress& each : leading->followers) {\n"
             "      least = std::min(least, each.round);\n    }\n    return least;\n  }();"),)),
    Bug("read-before-applied", "a confirmed read does not wait until its index has been applied", (
        Edit("replica/reads.h", " && *callers_.front().index <= applied", ""),)),
    Bug("heartbeat-copy-ignores-the-term", "the copy of a heartbeat confirms a deposed leader", (
        Edit("raft/step.cpp", "  if (term < current_term()) {\n",
             "  if (term < current_term() && envelope.has_overtaken) {\n"
             "    const auto& heartbeat = std::get<HeartbeatRequest>(message);\n"
             "    return send(from, HeartbeatResponse{.term = term, .round = heartbeat.round});\n"
             "  }\n"
             "  if (term < current_term()) {\n"),),
        test="test_raft"),
    Bug("heartbeat-copy-commits-the-whole-log",
        "the copy of a heartbeat commits entries that no majority has", (
        Edit("raft/step.cpp", "  if (envelope.has_overtaken) {\n",
             "  if (envelope.has_overtaken) {\n"
             "    if (term == current_term()) commit_as_follower(log.last_index());\n"),),
        mix(TRUNCATIONS)),
    Bug("heartbeat-copy-is-contact", "a leader stays although only its heartbeats arrive", (
        Edit("raft/step.cpp", "if (envelope.has_overtaken) {", "if (false) {"),), test="test_raft"),
)
