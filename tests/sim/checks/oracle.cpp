#include "tests/sim/checks/oracle.h"

#include <algorithm>

#include "services/timestamp/state_machine.h"

namespace ticketd::sim {

using raft::Index;
using raft::MemberId;
using raft::Role;
using raft::Term;

View view_of(const raft::Node& node) {
  return {node.role(), node.current_term(), node.commit_index(), node.applied_index(),
          node.last_index(), node.last_term()};
}

// --- Processes and their disks -------------------------------------------------------------------

void Oracle::add_disk(std::uint32_t process, const DurableState& durable) {
  if (process >= durable_states_.size()) {
    durable_states_.resize(process + 1, nullptr);
    states_.resize(process + 1);
    on_disk_.resize(process + 1);
  }
  if (durable_states_[process] != nullptr) lost_.push_back(durable_states_[process]);
  durable_states_[process] = &durable;
  on_disk_[process] = {{}};
}

const DurableState* Oracle::durable_state_of(MemberId member) const {
  for (const auto* durable_states : {&durable_states_, &lost_}) {
    for (const DurableState* durable : *durable_states) {
      if (durable != nullptr && durable->member() == member) return durable;
    }
  }
  return nullptr;
}

void Oracle::append(const StoredEntry& stored, Term committed_in) {
  audit.committed(reference.append(stored.entry, stored.chain, committed_in));
  if (on_command && reference.command() != nullptr) on_command(*reference.command());
}

void Oracle::bootstrapped(const DurableState& durable) {
  if (newest_.empty()) newest_.push_back({});
  for (const StoredEntry& stored : durable.log) {
    if (stored.entry.index <= reference.last()) continue;
    newest_.push_back({stored.entry.term, stored.chain});
    append(stored, stored.entry.term);
  }
}

namespace {

std::vector<raft::ConfigurationAt> configurations_on(const DurableState& durable) {
  std::vector<raft::ConfigurationAt> found;
  for (auto stored = durable.log.rbegin(); stored != durable.log.rend(); ++stored) {
    if (stored->entry.type != raft::EntryType::kConfiguration) continue;
    found.push_back({stored->entry.index,
                     raft::Configuration::decode(stored->entry.payload.view()).value()});
    if (stored->entry.index <= durable.applied.position.index) break;
  }
  if (found.empty() || found.back().index > durable.applied.position.index) {
    found.push_back(durable.compacted_configuration);
  }
  std::reverse(found.begin(), found.end());
  return found;
}

}  // namespace

void Oracle::started(std::uint32_t process, std::uint32_t life, const raft::Node& node) {
  ProcessState& state = states_[process];
  const DurableState& durable = *durable_states_[process];
  require(!state.running, durable.member(), " was started twice");
  const View view = view_of(node);
  require(view.term == durable.hard_state.current_term, durable.member(), " starts in term ",
          view.term, " instead of its durable term ", durable.hard_state.current_term);
  require(view.last == durable.last_index(), durable.member(), " starts with a log up to ",
          view.last, " instead of ", durable.last_index());
  require(view.role != Role::kLeader, durable.member(), " leads right after its start");
  require(view.commit <= reference.last(), durable.member(), " starts with a commit index of ",
          view.commit, ", but the last committed index is ", reference.last());
  state = {true,         life,  view,  node.configuration(), durable.applied.position.index,
           std::nullopt, false, Term()};
  on_disk_[process] = configurations_on(durable);
  check_configuration(process, state, view);
}

void Oracle::stopped(std::uint32_t process) { states_[process].running = false; }

// --- Views ---------------------------------------------------------------------------------------

void Oracle::changed(std::uint32_t process, ProcessState& state, const View& view,
                     const raft::Node& node) {
  const View before = std::exchange(state.view, view);
  const MemberId self = member(process);
  require(state.running, self, " handled an event while it was down");
  require(before.term <= view.term, self, ": its term decreased from ", before.term, " to ",
          view.term);
  require(before.commit <= view.commit, self, ": its commit index decreased from ", before.commit,
          " to ", view.commit);
  require(before.applied <= view.applied, self, ": its applied index decreased from ",
          before.applied, " to ", view.applied);
  require(view.applied <= view.commit && view.commit <= view.last, self,
          ": expected applied <= commit <= last, but these indexes are ", view.applied, ", ",
          view.commit, " and ", view.last);
  std::optional<raft::ConfigurationAt> configuration_before;  // set only if this event changed it
  if (node.configuration() != state.configuration) {
    configuration_before = std::exchange(state.configuration, node.configuration());
  }
  check_configuration(process, state, view);
  // A node must not campaign while a snapshot replaces its log, because that log would be gone by
  // the time the votes arrived.
  require(!state.replacing_log || view.role == Role::kFollower, self, " is a ",
          to_string(view.role), " while a snapshot replaces its log");
  if (view.role == Role::kLeader) leads(process, state, view);
  if (view.commit > reference.last()) {
    check_durable_majority(process, state, view, configuration_before);
    catch_up(view.commit, view.term, process);
  }
  if (const auto applied = std::exchange(state.unchecked, std::nullopt)) {
    check_state_digest(process, applied->first, applied->second);
  }
}

/// Checks that a node uses the newest configuration in its log, committed or not (Raft thesis 4.1).
/// The oracle sees only what is on disk. It therefore skips a leader until its configuration is
/// saved, and any other node until all its entries are saved.
void Oracle::check_configuration(std::uint32_t process, const ProcessState& state,
                                 const View& view) {
  const DurableState& durable = *durable_states_[process];
  const bool leads = view.role == Role::kLeader;
  const bool all_saved =
      view.last == durable.last_index() && view.last_term == durable.term_at(view.last);
  const bool unsaved = leads && state.configuration.index > durable.last_index();
  if (unsaved || !(leads || all_saved)) return;
  raft::ConfigurationAt& newest = on_disk_[process].back();
  require(state.configuration == newest, member(process), " (", to_string(view.role),
          ") uses the configuration at ", state.configuration.index,
          ", but the newest one in its log is at ", newest.index);
  // Make the two equal configurations share one list of members, so that the next comparison is
  // fast.
  if (&newest.configuration.members() != &state.configuration.configuration.members()) {
    newest = state.configuration;
  }
}

void Oracle::leads(std::uint32_t process, ProcessState& state, const View& view) {
  auto found = leaders_.find(view.term);
  if (found == leaders_.end()) {
    elected(process, state, view);
    found = leaders_.find(view.term);
  }
  Leader& leader = found->second;
  require(leader.member == member(process), member(process), " leads in term ", view.term,
          ", and so does ", leader.member);
  require(leader.life == state.life && leader.process == process, member(process),
          " leads in term ", view.term, " again after a restart");
  require(leader.last <= view.last, member(process), ": a leader's log shrank from ", leader.last,
          " to ", view.last);
  if (leader.last < view.last) leader.appended.emplace_back(view.last, elapsed_(process));
  leader.last = view.last;
}

void Oracle::elected(std::uint32_t process, ProcessState& state, const View& view) {
  const MemberId self = member(process);
  const raft::Configuration& configuration = state.configuration.configuration;
  require(state.configuration.index <= durable_states_[process]->last_index(), self,
          " leads in term ", view.term, " with the configuration at ", state.configuration.index,
          ", which is not on its disk");
  std::size_t votes = 0;
  for (const raft::Member& voter : configuration.members()) {
    const auto vote = votes_.find({voter.id, view.term});
    votes += voter.voter && vote != votes_.end() && vote->second == self;
  }
  require(votes >= configuration.quorum_size(), self, " leads in term ", view.term, ", but only ",
          votes, " of ", configuration.voter_count(), " voters have saved a vote for it");
  // Check only entries committed before this leader's term. A newer leader may already have
  // committed entries that this leader lacks.
  const Index below = reference.last_before(view.term);
  require(view.last > below, self, " leads in term ", view.term, ", but its log ends at ",
          view.last, " (it must extend past the committed entry ", below, ")");
  // While the log is still being written, only the part on disk can be checked.
  const auto chain = durable_states_[process]->chain_at(below);
  require(!chain || *chain == reference.chain(below), self, " leads in term ", view.term,
          ", but its log lacks the committed entry ", below);
  leaders_.emplace(view.term,
                   Leader{self, process, state.life, view.last, view.last, elapsed_(process), {}});
  ++elections;
  const auto former = leaders_.find(std::exchange(state.led, view.term));
  proposed_twice += former != leaders_.end() && former->second.first <= view.last &&
                    view.last <= former->second.last;
  elected_in_change += state.configuration.index > reference.last();
}

// --- Commits -------------------------------------------------------------------------------------

bool Oracle::majority_holds(const raft::Configuration& configuration, Index index,
                            Term term) const {
  std::size_t holders = 0;
  for (const raft::Member& voter : configuration.members()) {
    if (!voter.voter) continue;
    const DurableState* durable = durable_state_of(voter.id);
    holders +=
        durable != nullptr && (index < durable->compacted.index || durable->term_at(index) == term);
  }
  return holders >= configuration.quorum_size();
}

/// Checks that a majority of the voters has the committed entries on disk. If the newest
/// configuration is uncommitted, a majority of the previous configuration also counts, because the
/// leader may have committed the entries just before it appended the new configuration.
void Oracle::check_durable_majority(std::uint32_t process, const ProcessState& state,
                                    const View& view,
                                    const std::optional<raft::ConfigurationAt>& before) const {
  const bool held = majority_holds(state.configuration.configuration, view.commit, view.term) ||
                    (before && state.configuration.index > view.commit &&
                     majority_holds(before->configuration, view.commit, view.term));
  require(held, member(process), " (", to_string(view.role), ") commits index ", view.commit,
          " in term ", view.term,
          " before a majority of the voters has saved an entry with this index and term");
}

/// Appends newly committed entries to the reference log. Copies them from a disk that has them.
void Oracle::catch_up(Index commit, Term term, std::uint32_t process) {
  const auto held = [&](const DurableState* durable) {
    return durable != nullptr && durable->term_at(commit) == term &&
           durable->compacted.index <= reference.last();
  };
  for (const auto* durable_states : {&durable_states_, &lost_}) {
    const auto holder = std::find_if(durable_states->begin(), durable_states->end(), held);
    if (holder == durable_states->end()) continue;
    const DurableState* durable = *holder;
    const auto chain = durable->chain_at(reference.last());
    require(chain == reference.chain(reference.last()), member(process), " commits index ", commit,
            ", but its log lacks the committed entry ", reference.last());
    while (reference.last() < commit) {
      const Index next = reference.last() + 1;
      const StoredEntry& stored = durable->log[next - (durable->compacted.index + 1)];
      const std::uint64_t before_us = reference.model().stamp_us();
      append(stored, term);
      // A raise of the timestamps' bound carries no replicated time.
      if (stored.entry.type == raft::EntryType::kCommand &&
          reference.payload().front() != timestamp::kServiceNumber) {
        check_stamp(stored.entry.term, before_us);
      }
    }
    return;
  }
  fail(member(process), " commits index ", commit, " of term ", term, ", which is not on any disk");
}

/// Checks the timestamp of the newest committed entry. A new leader starts from the timestamp of
/// its last applied entry, and advances it with its own clock. If the leader has not applied its
/// whole log yet, its first timestamps may be lower than earlier ones in the log. TicketModel
/// checks how the state machine handles that.
void Oracle::check_stamp(Term term, std::uint64_t before_us) {
  const std::uint64_t stamp_us = reference.written_stamp_us();
  if (term_time_.term != term) {
    const auto leader = leaders_.find(term);
    require(leader != leaders_.end(), "entry ", reference.last(), " has term ", term,
            ", but that term had no leader");
    term_time_ = {term, before_us, &leader->second, 0, std::nullopt};
  }
  const Leader& leader = *term_time_.leader;
  const raft::Micros since_elected = elapsed_(leader.process) - leader.elected_at;
  require(stamp_us <= term_time_.began_us + since_elected, "entry ", reference.last(),
          " from leader ", leader.member, " has a timestamp in the future: ", stamp_us,
          " us (start of the term: ", term_time_.began_us,
          " us; time since the election: ", since_elected, " us)");
  require(stamp_us >= term_time_.last_us, "entry ", reference.last(), " of ", leader.member,
          " has timestamp ", stamp_us, " us, below the previous timestamp of ", term_time_.last_us,
          " us");
  // A new leader's timestamps may start below the previous leader's, and then jump ahead.
  // Until they have caught up, recompute their offset from the leader's clock.
  if (term_time_.last_us < term_time_.began_us) term_time_.ahead_us.reset();
  term_time_.last_us = stamp_us;
  check_clock_rate(stamp_us);
}

/// During a term, replicated time advances exactly like the leader's clock.
void Oracle::check_clock_rate(std::uint64_t stamp_us) {
  const Leader& leader = *term_time_.leader;
  auto& appended = term_time_.leader->appended;
  while (!appended.empty() && appended.front().first < reference.last()) appended.pop_front();
  if (appended.empty()) return;  // the leader died in the event in which it appended the entry
  const std::uint64_t ahead_us = stamp_us - appended.front().second;  // may wrap around
  if (!term_time_.ahead_us) term_time_.ahead_us = ahead_us;
  require(ahead_us == *term_time_.ahead_us, "the timestamps of leader ", leader.member,
          " drift from its clock: entry ", reference.last(), " has ", stamp_us,
          " us, which is off by ", ahead_us - *term_time_.ahead_us, " us (modulo 2^64)");
}

std::optional<Oracle::LeaderTime> Oracle::leader_time() const {
  if (!term_time_.ahead_us || term_time_.last_us < term_time_.began_us) return std::nullopt;
  const Leader& leader = *term_time_.leader;
  const ProcessState& state = states_[leader.process];
  if (!state.running || state.view.role != Role::kLeader || state.view.term != term_time_.term) {
    return std::nullopt;
  }
  return LeaderTime{term_time_.term, elapsed_(leader.process) + *term_time_.ahead_us};
}

// --- Messages ------------------------------------------------------------------------------------

namespace {

/// Pre-votes carry the term of a possible future election.
bool is_pre_vote(const raft::Message& message) {
  const auto* request = std::get_if<raft::VoteRequest>(&message);
  const auto* response = std::get_if<raft::VoteResponse>(&message);
  return (request != nullptr && request->pre_vote) || (response != nullptr && response->pre_vote);
}

}  // namespace

void Oracle::check_sizes(const raft::Envelope& envelope) const {
  if (const auto* append = std::get_if<raft::AppendRequest>(&envelope.message)) {
    std::size_t bytes = 0;
    for (const raft::Entry& entry : append->entries) bytes += entry.payload.size();
    require(append->entries.size() <= 1 || bytes <= limits_.max_append_bytes, envelope.from,
            " exceeds the size limit: it sends ", bytes, " bytes of entries in one message");
  } else if (const auto* snapshot = std::get_if<raft::SnapshotRequest>(&envelope.message)) {
    require(snapshot->chunk.data.size() <= limits_.max_snapshot_chunk_bytes, envelope.from,
            " exceeds the size limit: it sends a snapshot chunk of ", snapshot->chunk.data.size(),
            " bytes");
  }
}

/// A leader has all entries that were committed in earlier terms. A log that matches the leader's
/// log up to `index` must therefore have those entries too.
void Oracle::check_acknowledged(const DurableState& durable,
                                const raft::AppendResponse& response) const {
  const Index index = response.index;
  require(index <= durable.last_index(), durable.member(), " acknowledges index ", index,
          ", but its durable log ends at ", durable.last_index());
  if (index > reference.last() || reference.committed_in(index) > response.term) return;
  require(holds_committed(durable, index), durable.member(), " acknowledges index ", index,
          ", but its entry there differs from the committed one");
}

void Oracle::check_snapshot_held(const DurableState& durable, raft::SnapshotId snapshot_id) const {
  require(durable.last_index() >= snapshot_id.index, durable.member(),
          " claims to have a snapshot at index ", snapshot_id.index,
          ", but its durable log ends at ", durable.last_index());
  require(snapshot_id.index <= reference.last() && holds_committed(durable, snapshot_id.index),
          durable.member(), " claims to have a snapshot at index ", snapshot_id.index,
          ", but its log differs from the committed log");
}

/// A message may only acknowledge or promise what is already durable.
void Oracle::sent(std::uint32_t process, const raft::Envelope& envelope) const {
  const DurableState& durable = *durable_states_[process];
  const raft::HardState& hard = durable.hard_state;
  const raft::Message& message = envelope.message;
  require(envelope.from == durable.member(), durable.member(), " sends as ", envelope.from);
  check_sizes(envelope);
  if (is_pre_vote(message)) return;
  const Term term = raft::term_of(message);
  require(hard.current_term >= term, durable.member(), " sends a message in term ", term,
          " before the term is durable");
  if (const auto* append = std::get_if<raft::AppendResponse>(&message)) {
    if (append->success && hard.current_term == term) check_acknowledged(durable, *append);
  } else if (const auto* vote = std::get_if<raft::VoteResponse>(&message)) {
    const bool voted = hard.current_term > term || (hard.has_voted && hard.voted_for == envelope.to);
    require(!vote->granted || voted, durable.member(), " claims to have voted for ", envelope.to,
            " in term ", term, " before the vote is durable");
  } else if (std::holds_alternative<raft::VoteRequest>(message)) {
    const bool voted =
        hard.current_term > term || (hard.has_voted && hard.voted_for == durable.member());
    require(voted, durable.member(), " campaigns in term ", term,
            " before its own vote is durable");
  } else if (const auto* snapshot = std::get_if<raft::SnapshotResponse>(&message)) {
    if (snapshot->installed) check_snapshot_held(durable, snapshot->snapshot_id);
  } else if (std::holds_alternative<raft::AppendRequest>(message) ||
             std::holds_alternative<raft::HeartbeatRequest>(message)) {
    const auto leader = leaders_.find(term);
    if (leader == leaders_.end()) return;
    require(leader->second.member == durable.member(), durable.member(),
            " acts as the leader of term ", term, ", but that term's leader is ",
            leader->second.member);
  }
}

void Oracle::check_state_digest(std::uint32_t process, Index index, std::uint64_t digest) const {
  require(index <= reference.last(), member(process), " has applied index ", index,
          ", but the last committed index is ", reference.last());
  require(reference.digest(index) == digest, member(process), ": its state at index ", index,
          " differs from the reference state");
}

}  // namespace ticketd::sim
