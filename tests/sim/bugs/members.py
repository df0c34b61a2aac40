"""Bugs in founding a cluster, changing its members, and upgrading them."""

from .bug import Bug, Edit
from .options import CHANGING_MEMBERS, MEMBERSHIP_CHANGES, ONE_BAD_MACHINE, mix

FOUNDING = ("--founding",)
TIMEOUTS_TEST = "tests/process/timeouts_test.py"

BUGS = (
    Bug("learner-counted", "learners count toward every majority", (
        Edit("raft/state.h", "    if (follower.voter) {\n      reached[count++]",
             "    if (true) {\n      reached[count++]"),)),
    Bug("only-committed-configuration-used",
        "a node uses a configuration only once it is committed", (
        Edit("raft/state.h",
             "const Configuration& configuration() const { return log.configuration()"
             ".configuration; }",
             "const Configuration& configuration() const {\n"
             "    const Configuration& committed = committed_configuration().configuration;\n"
             "    return committed.empty() ? log.configuration().configuration : committed;\n  "
             "}"),)),
    Bug("change-before-own-commit",
        "the configuration changes before an entry of the leader's term is committed", (
        Edit("raft/membership.cpp",
             "  if (commit_index() < leading->first_index) {\n    return Refusal::kNotReady;\n  "
             "}\n",
             ""),), mix("membership,transfers,wipes,slow-disk,crashes")),
    Bug("two-changes-at-once",
        "a second configuration change begins before the first is committed", (
        Edit("raft/membership.cpp",
             "  if (log.configuration().index > commit_index()) {\n"
             "    return Refusal::kChangePending;\n  }\n", ""),)),
    Bug("old-configuration-commits-the-new",
        "the majority of the old configuration commits the new one", (
        Edit("raft/membership.cpp",
             "      followers.back().voter = configuration().is_voter(member.id);\n",
             "      const Configuration& old = committed_configuration().configuration;\n"
             "      followers.back().voter =\n"
             "          (old.empty() ? configuration() : old).is_voter(member.id);\n"),
        Edit("raft/invariants.cpp", "  ENSURE_EQ(voters, configuration().voter_count());\n",
             "  ENSURE_LE(voters, Configuration::kMaxMembers);\n"),)),
    Bug("promotion-forgotten", "a learner is never promoted", (
        Edit("raft/membership.cpp", "return (!m.voter && m.promote) || has_to_replace(",
             "return has_to_replace("),)),
    Bug("learner-promoted", "a permanent learner is promoted", (
        Edit("raft/membership.cpp", "return (!m.voter && m.promote) || has_to_replace(",
             "return !m.voter || has_to_replace("),
        Edit("raft/membership.cpp",
             "  if (member.voter || !member.promote) {\n", "  if (member.voter) {\n"),),
        mix(CHANGING_MEMBERS)),
    Bug("replaced-member-stays", "a replaced member is not removed", (
        Edit("raft/membership.cpp", "member.replaces && !configuration().has_vacancy_for(member);",
             "false;"),)),
    Bug("promoted-beside-its-predecessor", "both incarnations of a node have a vote for a while", (
        Edit("raft/membership.cpp", "  if (has_predecessor && configuration().is_open()) {\n",
             "  if (false) {\n"),), ONE_BAD_MACHINE),
    Bug("opened-by-a-majority",
        "a cluster opens before every initial member has saved that it may", (
        Edit("raft/membership.cpp",
             "                     [full](const Progress& follower) { return "
             "follower.match_index >= full; });\n",
             "                     [full](const Progress& follower) {\n"
             "                       return follower.match_index >= full ||\n"
             "                              follower.id.node.value > 2;\n"
             "                     });\n"),), test="test_raft"),
    Bug("learner-replaces-a-joiner", "a permanent learner replaces a node that is about to vote", (
        Edit("raft/membership.cpp", "!existing->stays_learner() && !member.promote",
             "existing->voter && !member.promote"),), test="test_raft"),
    Bug("second-replacement-forgets", "a second replacement overlooks the first one", (
        Edit("raft/membership.cpp", "      member.replaces = existing->replaces;\n", ""),),
        test="test_raft"),
    Bug("newest-configuration-forgotten", "a restart only uses committed configurations", (
        Edit("raft/state.cpp", "std::max(hard.commit_index, handed_out);",
             """std::max(hard.commit_index, handed_out);
             const Index last = log.last_index(), cached = log.cached_first();
             std::vector<TermStart> starts;
             std::vector<ConfigurationAt> known{log.configuration_at(log.compacted().index)};
             for (Index i = log.compacted().index + 1; i <= last; i = i + 1) {
               const Term term = *log.term_at(i);
               if (starts.empty() || starts.back().term != term) starts.push_back({i, term});
               if (i > hard.commit_index && !known.back().configuration.empty()) continue;
               if (log.configuration_at(i).index == i) known.push_back(log.configuration_at(i));
             }
             log = Log(log.compacted(), starts, known, last,
                       cached <= last ? log.slice(cached, last, SIZE_MAX) : Entries());"""),)),
    Bug("cut-configuration-stays", "a truncated configuration is still used", (
        Edit("raft/log.cpp",
             "  while (configurations_.back().index > last_) {\n    configurations_.pop_back();\n"
             "    ENSURE(!configurations_.empty());\n  }\n", ""),), mix(CHANGING_MEMBERS)),
    Bug("removed-not-told", "a removed member can connect, and does not learn of its removal", (
        Edit("replica/members/member_book.cpp",
             "    return refuse(Why::kRemoved, \"the cluster has removed that member\");\n",
             "    return std::nullopt;\n"),
        Edit("raft/membership.cpp",
             "      send_append(follower, {});\n    } else if (last_word) {\n"
             "      send_heartbeat(follower);\n", "      continue;\n"),)),
    Bug("low-space-remembered-forever", "a dead voter's report of low space never expires", (
        Edit("replica/members/member_book.cpp", "if (fresh && report.status.space_low",
             "if (report.status.space_low"),),
        test="test_replica"),
    Bug("format-raised-over-an-old-member",
        "a new log format is activated although a member cannot read it", (
        Edit("replica/members/format_upgrades.cpp",
             "    if (status->newest_format < format) {\n",
             "    if (status->newest_format < format && member.id.node.value % 2 == 0) {\n"),),
        mix(CHANGING_MEMBERS)),
    Bug("format-raised-over-a-silent-member",
        "a member that has not reported its release counts as upgraded", (
        Edit("replica/members/format_upgrades.cpp",
             "    if (status == nullptr || !peers_.is_present(member.id)) {\n",
             "    if (status == nullptr) continue;\n    if (!peers_.is_present(member.id)) {\n"),)),
    Bug("old-format-written", "a leader that cannot upgrade old data writes commands into it", (
        Edit("replica/members/format_upgrades.cpp", "  if (!has_unwritten_format()) return {};\n",
             "  if (context_.host.leads()) return {};\n"),), test="test_replica"),
    Bug("keep-writes-an-old-format", "an entry of `keep` enters data that is not upgraded yet", (
        Edit("replica/replica_host.cpp",
             "upgrades_.why_unwritable(); !old.empty()) {\n", "std::string(); !old.empty()) {\n"),),
        test="test_replica"),
    Bug("queued-frames-refused", "the Raft messages that 2.0.0 has queued close the connection", (
        Edit("net/wire/frame_decoder.cpp", "(is_raft(type) || type == FrameType::kRefused)",
             "type == FrameType::kRefused"),), test="test_net"),
    Bug("old-data-skips-the-last-format",
        "a leader on old data activates a format that stops all members of the last release", (
        Edit("replica/members/format_upgrades.cpp",
             "format = context_.options.raft.oldest_written_format;",
             "format = context_.options.newest_format;"),), mix("upgrades,stops")),
    Bug("members-change-in-an-old-format", "a leader on old data changes the members first", (
        Edit("raft/membership.cpp", "if (!refusal && configuration().log_format() <",
             "if (refusal && configuration().log_format() <"),), test="test_replica"),
    Bug("old-joiner-admitted", "a new member need not be able to read the log format", (
        Edit("replica/members/membership.cpp",
             "  if (call.newest_format < configuration.log_format()) {\n", "  if (false) {\n"),)),
    Bug("upgrade-wait-survives-a-downgrade", "the wait for a new format does not start again", (
        Edit("replica/members/format_upgrades.cpp",
             "if (std::exchange(common_format_, common) != common)",
             "if (std::exchange(common_format_, std::max(common_format_, common)) < common)"),),
        ("--faults", "upgrades,stops", "--nodes", "3", "--operations", "1000", "--clients", "1")),
    Bug("address-shared-with-a-learner", "a learner may join at the address of a member", (
        Edit("replica/members/membership.cpp",
             "call.addresses.peer && member.id.node != call.node) {",
             "call.addresses.peer && member.id.node != call.node &&\n"
             "        !call.learner) {"),), MEMBERSHIP_CHANGES),
    Bug("upgrade-ignores-learners",
        "a log format is activated that a learner cannot read", (
            Edit("replica/members/format_upgrades.cpp",
                 "continue;\n    const std::string node = ",
                 "continue;\n    if (!member.voter) continue;\n    const std::string node = "),),
        mix("upgrades", nodes=1, learners=2)),
    Bug("format-forgotten-by-a-change", "a membership change resets the log format", (
        Edit("raft/configuration.cpp",
             "  std::erase_if(changed, [id](const Member& member) { return member.id == id; });\n"
             "  return with_members(std::move(changed));\n",
             "  std::erase_if(changed, [id](const Member& member) { return member.id == id; });\n"
             "  return Configuration(std::move(changed), kOldestLogFormat);\n"),),
        mix("membership", operations=20)),
    Bug("full-cluster-forgotten", "a node forgets a cluster that may be open already", (
        Edit("replica/members/founding.cpp", "  if (newest.is_full()) return State::kFull;\n",
             "  if (newest.is_full()) return State::kClosed;\n"),), test="test_replica"),
    Bug("founded-over-a-silent-one",
        "a cluster is founded although a node on the list does not answer", (
        Edit("replica/members/founding.cpp",
             "  if (const auto silent = view.silent_one()) {\n",
             "  if (const auto silent = view.silent_one(); silent && place > 0) {\n"),), FOUNDING),
    Bug("dead-voter-has-space", "a dead voter counts toward the majority that has space", (
        Edit("replica/health/space.cpp", "!member.voter || !peers.is_present(member.id)",
             "!member.voter"),), test="test_replica"),
    Bug("wrong-list-never-forgiven", "the time for a wrong list runs on while it is right", (
        Edit("server/join/list_entry.cpp",
             "    if (verdict.act != replica::Verdict::Act::kRefuse) wrong_since_.reset();\n",
             ""),),
        test=TIMEOUTS_TEST),
    Bug("leader-of-closed-cluster-not-noted", "the time without a leader counts from the start", (
        Edit("server/join/list_watch.cpp", "  if (led) leader_seen_at_ = replica_.now();\n", ""),),
        test="test_server"),
    Bug("waiting-node-hides-foreign-data",
        "a cluster is founded on another server's data if any node on the list answers", (
        Edit("cli/commands/foreign_data.cpp",
             "node.answer && node.answer->state == net::Probed::State::kOpen",
             "node.answer.has_value()"),), test="tests/process/other_servers_test.py"),
    Bug("earlier-member-is-forgotten",
        "a cluster is founded once the member of an earlier one has been silent for a moment", (
        Edit("replica/members/callers.cpp", "suspect_.clear();", "suspect_ = member_ = {};"),),
        test="test_replica"),
)
