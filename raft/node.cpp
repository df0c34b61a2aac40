// The public functions of Node. Each event handler advances the clock, handles the event, and then
// starts the next configuration change if one is due (pursue_intents).
#include "raft/node.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

const char* to_string(Role role) {
  switch (role) {
    case Role::kFollower:
      return "follower";
    case Role::kPreCandidate:
      return "pre-candidate";
    case Role::kCandidate:
      return "candidate";
    case Role::kLeader:
      return "leader";
  }
  UNREACHABLE("unknown role");
}

const char* to_string(Refusal refusal) {
  switch (refusal) {
    case Refusal::kNotLeader:
      return "not the leader";
    case Refusal::kTransferring:
      return "leadership is being transferred";
    case Refusal::kBusy:
      return "too many uncommitted entries";
    case Refusal::kNotReady:
      return "the leader has not yet committed an entry of its own term";
    case Refusal::kOldFormat:
      return "the log format is too old";
    case Refusal::kChangePending:
      return "another configuration change is in progress";
    case Refusal::kNoSuchMember:
      return "no such member";
    case Refusal::kIdInUse:
      return "the id is already in use";
    case Refusal::kVotes:
      return "the member is a voter";
    case Refusal::kNoLiveQuorum:
      return "the new configuration would have no live majority";
    case Refusal::kLastVoter:
      return "it is the last voter";
    case Refusal::kTooManyMembers:
      return "too many members";
  }
  UNREACHABLE("unknown refusal");
}

Node::Node(Options options, Restored restored, Time now)
    : state_(std::make_unique<State>(std::move(options), std::move(restored), now)) {}

Node::~Node() = default;

Time Node::next_deadline() const { return state_->next_deadline(); }

void Node::tick(Time now) {
  state_->advance_clock(now);
  state_->tick();
  state_->pursue_intents();
}

void Node::set_distances(Distances distances) { state_->distances = std::move(distances); }
const Distances& Node::distances() const { return state_->distances; }
Micros Node::election_timeout() const { return state_->timeout_max(); }
Micros Node::margin(MemberId member) const { return state_->margin(member); }

void Node::step(Time now, const Envelope& envelope) {
  state_->advance_clock(now);
  state_->step(envelope);
  state_->pursue_intents();
}

void Node::receiving(Time now, MemberId from) {
  state_->advance_clock(now);
  state_->receiving(from);
}

void Node::unreachable(Time now, MemberId member) {
  state_->advance_clock(now);
  state_->unreachable(member);
}

void Node::suspect(Time now, MemberId member) {
  state_->advance_clock(now);
  state_->suspect(member);
}

void Node::disconnected(Time now, MemberId member) {
  state_->advance_clock(now);
  state_->disconnected(member);
}

Answer<Proposed> Node::propose(Time now, std::string command) {
  state_->advance_clock(now);
  return state_->propose(std::move(command));
}

void Node::announce(Index index) {
  if (state_->leading) {
    state_->leading->announced = std::max(state_->leading->announced, index);
  }
}

Answer<ReadId> Node::read(Time now) {
  state_->advance_clock(now);
  return state_->read();
}

std::vector<MemberId> Node::successors(Time now) {
  state_->advance_clock(now);
  std::vector<MemberId> ids;
  for (const Progress* each : state_->successors()) {
    if (state_->is_fit(*each) && state_->has_committed_entries(*each)) ids.push_back(each->id);
  }
  return ids;
}

Answer<MemberId> Node::transfer_leadership(Time now, std::optional<MemberId> target,
                                           bool by_operator) {
  state_->advance_clock(now);
  return state_->transfer_leadership(target, by_operator);
}

void Node::appoint() { state_->appointed_in = current_term(); }

void Node::stop_campaigning() {
  state_->is_stopping = true;
  if (role() == Role::kPreCandidate) state_->become_follower(current_term(), std::nullopt);
}

Answer<Node::Admitted> Node::add_learner(Time now, Member member, bool replace) {
  state_->advance_clock(now);
  return state_->add_learner(std::move(member), replace);
}

Answer<Proposed> Node::remove(Time now, MemberId member) {
  state_->advance_clock(now);
  return state_->remove(member);
}

Answer<Proposed> Node::raise_log_format(Time now, LogFormat log_format) {
  state_->advance_clock(now);
  return state_->raise_log_format(log_format);
}

Answer<Proposed> Node::change_addresses(Time now, MemberId member, Addresses addresses) {
  state_->advance_clock(now);
  return state_->change_addresses(member, std::move(addresses));
}

void Node::saved(Time now, SaveId id) {
  state_->advance_clock(now);
  state_->saved(id);
  state_->pursue_intents();
}

void Node::set_disk_hangs(bool hangs) { state_->disk_hangs = hangs; }

bool Node::left_for_disk() const { return state_->left_for_disk_in == current_term(); }

void Node::fetched(Time now, const FetchEntries& request, Entries entries) {
  state_->advance_clock(now);
  state_->fetched(request, std::move(entries));
}

void Node::fetched(Time now, const FetchChunk& request, std::optional<SnapshotChunk> chunk) {
  state_->advance_clock(now);
  state_->fetched(request, std::move(chunk));
}

void Node::staged(Time now, SnapshotId snapshot_id, std::uint64_t file_id,
                  std::uint64_t next_offset) {
  state_->advance_clock(now);
  state_->staged(snapshot_id, file_id, next_offset);
}

void Node::installed(Time now, SnapshotId snapshot_id, ConfigurationAt configuration) {
  state_->advance_clock(now);
  state_->installed(snapshot_id, std::move(configuration));
}

void Node::install_failed(Time now, SnapshotId snapshot_id) {
  state_->advance_clock(now);
  state_->install_failed(snapshot_id);
}

void Node::compacted(Index index) { state_->compacted(index); }

void Node::take_ready(Ready& ready) { state_->take_ready(ready); }

Ready Node::take_ready() {
  Ready ready;
  state_->take_ready(ready);
  return ready;
}

[[gnu::flatten]] void Node::recycle(Ready& ready) {
  for (Envelope& envelope : ready.messages) {
    if (auto* append = std::get_if<AppendRequest>(&envelope.message)) {
      state_->log.reuse(std::move(append->entries));
    }
  }
  state_->log.reuse(std::move(ready.committed));
  ready.clear();
}

void Node::record_decisions(bool records) { state_->records = records; }

MemberId Node::self() const { return state_->self(); }

Standing Node::standing() const {
  return {role(), current_term(), leader(), configuration().index, committed_configuration().index};
}

Role Node::role() const { return state_->role; }
Term Node::current_term() const { return state_->current_term(); }
std::optional<MemberId> Node::leader() const { return state_->leader; }

Time Node::leader_heard_at() const {
  return state_->leading ? state_->majority_heard_at() : state_->leader_heard_at;
}

bool Node::ready_to_serve() const {
  return state_->leading && !state_->leading->transfer &&
         state_->commit_index() >= state_->leading->first_index;
}

bool Node::is_appointed() const { return state_->appointed_in == current_term(); }
Term Node::deposed_in() const { return state_->deposed_in; }
Index Node::commit_index() const { return state_->commit_index(); }
Index Node::applied_index() const { return state_->handed_out; }
Index Node::last_index() const { return state_->log.last_index(); }
bool Node::fits_committed(Index index, Term term) const {
  const Log& log = state_->log;
  if (index > commit_index()) return term >= log.term_at(commit_index());
  return index < log.compacted().index ? term <= log.compacted().term : log.matches(index, term);
}

Term Node::last_term() const { return state_->log.last_term(); }
SnapshotId Node::compacted_snapshot() const { return state_->log.compacted(); }
const ConfigurationAt& Node::configuration() const { return state_->log.configuration(); }

const ConfigurationAt& Node::committed_configuration() const {
  return state_->committed_configuration();
}

std::vector<FollowerStatus> Node::followers(Time now) const {
  std::vector<FollowerStatus> statuses;
  if (state_->leading) {
    for (const Progress& follower : state_->leading->followers) {
      FollowerStatus status{follower.id, follower.match_index, follower.next_index, follower.state,
                            std::nullopt};
      if (follower.heard_at) {
        ENSURE_LE(*follower.heard_at, now);
        status.last_heard = now - *follower.heard_at;
      }
      statuses.push_back(status);
    }
  }
  return statuses;
}

std::uint64_t Node::malformed_messages() const { return state_->malformed; }

const Options& Node::options() const { return state_->options; }

}  // namespace ticketd::raft
