// Single-server changes (thesis 4.1). Each change adds or removes at most one voter, and takes
// effect as soon as its entry is appended. A leader must commit an entry of its own term first.
// Otherwise two leaders could each commit a change that the other one does not have.
#include <algorithm>
#include <tuple>
#include <utility>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

namespace {

/// Returns true if `member` has become a voter, but its predecessor has not been removed yet.
bool has_to_replace(const Configuration& configuration, const Member& member) {
  return member.voter && member.replaces && configuration.find(*member.replaces) != nullptr;
}

/// Returns the configuration without member `id`. Also clears Member::replaces in any member that
/// was replacing `id`.
Configuration removed(const Configuration& configuration, MemberId id) {
  std::vector<Member> members = configuration.without(id).members();
  for (Member& member : members) {
    if (member.replaces == id) {
      member.replaces.reset();
    }
  }
  return configuration.with_members(std::move(members));
}

}  // namespace

std::optional<Refusal> Node::State::change_refused() const {
  const std::optional<Refusal> refusal = configuration_refused();
  if (!refusal && configuration().log_format() < options.oldest_written_format) {
    return Refusal::kOldFormat;
  }
  return refusal;
}

/// Like change_refused(), but allows an entry that leaves an old log format.
std::optional<Refusal> Node::State::configuration_refused() const {
  if (!leading) {
    return Refusal::kNotLeader;
  }
  if (leading->transfer) {
    return Refusal::kTransferring;
  }
  if (commit_index() < leading->first_index) {
    return Refusal::kNotReady;
  }
  if (log.configuration().index > commit_index()) {
    return Refusal::kChangePending;
  }
  return std::nullopt;
}

Answer<Proposed> Node::State::change_configuration(const Configuration& next) {
  if (!has_live_majority(next)) {
    return Refusal::kNoLiveQuorum;
  }
  const Index index = append_entry(EntryType::kConfiguration, Payload(next));
  refresh_followers();
  return Proposed{index, current_term()};
}

Answer<Node::Admitted> Node::State::add_learner(Member member, bool replace) {
  ENSURE(member.addresses.is_valid());
  if (!leading) {
    return Refusal::kNotLeader;
  }
  const Member* existing = configuration().find_node(member.id.node);
  if (existing != nullptr && member.join_token != 0 && existing->join_token == member.join_token) {
    // A node that joined as a permanent learner may repeat its join request before it learns that
    // it was promoted. The repeated request must not undo the promotion.
    return existing->stays_learner() && member.promote ? promote(*existing)
                                                       : admitted_before(existing->id);
  }
  if (const std::optional<Refusal> refusal = change_refused()) {
    return *refusal;
  }
  if (existing != nullptr && !replace) {
    return Refusal::kIdInUse;
  }
  if (existing != nullptr && !existing->stays_learner() && !member.promote) {
    return Refusal::kVotes;
  }
  Configuration next = configuration();
  member.replaces.reset();
  if (existing != nullptr) {
    if (has_to_replace(next, *existing)) {
      return Refusal::kChangePending;  // an earlier incarnation of this node must be removed first
    }
    if (existing->voter) {
      member.replaces = existing->id;
    } else {  // a learner has no vote, so it can be removed immediately
      member.replaces = existing->replaces;
      next = next.without(existing->id);
    }
  }
  if (next.members().size() >= Configuration::kMaxMembers) {
    return Refusal::kTooManyMembers;
  }
  member.id.incarnation = Incarnation((log.last_index() + 1).value);
  member.voter = false;
  const MemberId id = member.id;
  const Answer<Proposed> proposed = change_configuration(next.with(std::move(member)));
  return proposed ? Answer<Admitted>(Admitted{id, *proposed}) : proposed.error();
}

/// Marks a permanent learner for promotion.
Answer<Node::Admitted> Node::State::promote(Member learner) {
  if (const std::optional<Refusal> refusal = change_refused()) {
    return *refusal;
  }
  const MemberId id = learner.id;
  learner.promote = true;
  const Answer<Proposed> proposed = change_configuration(configuration().with(std::move(learner)));
  return proposed ? Answer<Admitted>(Admitted{id, *proposed}) : proposed.error();
}

/// Returns the id of a member that was admitted earlier. An uncommitted admission could still be
/// lost, so in that case the result includes the log position to wait for.
Node::Admitted Node::State::admitted_before(MemberId member) const {
  const Index at(member.incarnation.value);
  return at > commit_index() ? Admitted{member, {at, log.term_at(at).value()}}
                             : Admitted{member, {}};
}

Answer<Proposed> Node::State::remove(MemberId member) {
  if (const std::optional<Refusal> refusal = change_refused()) {
    return *refusal;
  }
  const Member* found = configuration().find(member);
  if (found == nullptr) {
    return Refusal::kNoSuchMember;
  }
  if (found->voter && configuration().voter_count() == 1) {
    return Refusal::kLastVoter;
  }
  return change_configuration(removed(configuration(), member));
}

Answer<Proposed> Node::State::change_addresses(MemberId member, Addresses addresses) {
  ENSURE(addresses.is_valid());
  if (const std::optional<Refusal> refusal = change_refused()) {
    return *refusal;
  }
  const Member* found = configuration().find(member);
  if (found == nullptr) {
    return Refusal::kNoSuchMember;
  }
  if (found->addresses == addresses) {
    return Proposed{};
  }
  Member changed = *found;
  changed.addresses = std::move(addresses);
  return change_configuration(configuration().with(std::move(changed)));
}

Answer<Proposed> Node::State::raise_log_format(LogFormat log_format) {
  if (const std::optional<Refusal> refusal = configuration_refused()) {
    return *refusal;
  }
  if (log_format <= configuration().log_format()) {
    return Proposed{};
  }
  return change_configuration(configuration().in_format(log_format));
}

bool Node::State::is_live(MemberId member) const {
  if (member == self()) {
    return true;
  }
  const Progress* follower = find_follower(member);
  return follower != nullptr && follower->heard_at &&
         elapsed(*follower->heard_at) < options.election_timeout_max + margin(member);
}

bool Node::State::has_live_majority(const Configuration& next) const {
  std::size_t live = 0;
  for (const Member& member : next.members()) {
    live += member.voter && is_live(member.id) ? 1u : 0u;
  }
  return live >= next.quorum_size();
}

// Returns true if the learner can be promoted. The learner must be alive, because the new majority
// may need it to commit the promotion. The learner must also have the configuration that admitted
// it, because a node without a configuration cannot vote. The lag check alone is not enough: if the
// log is short, even a learner with no entries is within kPromotionLag.
bool Node::State::caught_up(MemberId learner) const {
  const Progress* follower = find_follower(learner);
  return follower != nullptr && follower->heard_at &&
         elapsed(*follower->heard_at) < options.heartbeat_interval &&
         follower->state == ReplicationState::kReplicate &&
         follower->match_index >= log.configuration().index &&
         follower->match_index + kPromotionLag >= due_index(*follower);
}

/// Call this after the current or the committed configuration has changed.
void Node::State::refresh_followers() {
  std::vector<Progress> followers;
  const auto take_over = [&](const Configuration& from) {
    for (const Member& member : from.members()) {
      const bool taken =
          std::any_of(followers.begin(), followers.end(),
                      [&member](const Progress& follower) { return follower.id == member.id; });
      if (taken || member.id == self()) {
        continue;
      }
      if (Progress* known = find_follower(member.id)) {
        followers.push_back(*known);
      } else {
        followers.emplace_back(member.id, log.last_index(), now);
      }
      followers.back().voter = configuration().is_voter(member.id);
    }
  };
  take_over(configuration());
  take_over(committed_configuration().configuration);
  std::sort(followers.begin(), followers.end(),
            [](const Progress& a, const Progress& b) { return a.id < b.id; });
  leading->followers = std::move(followers);
  leading->self_votes = configuration().is_voter(self());
  leading->has_intents =
      !configuration().is_open() ||
      std::any_of(configuration().members().begin(), configuration().members().end(),
                  [this](const Member& m) {
                    return (!m.voter && m.promote) || has_to_replace(configuration(), m);
                  });
}

/// Returns true if the configuration has exactly the initial members, all as voters, and each of
/// them has stored it. From then on, these nodes could bootstrap a second cluster only if all of
/// them lost their disks.
bool Node::State::all_founders_hold_it() const {
  const Index full = log.configuration().index;
  return configuration().is_full() &&
         configuration().members().size() == configuration().founders().size() &&
         gate.durable_index() >= full &&
         std::all_of(leading->followers.begin(), leading->followers.end(),
                     [full](const Progress& follower) { return follower.match_index >= full; });
}

/// Call this when the current configuration has been committed. Sends removed members a last
/// message about their removal, then stops tracking them. A leader that has removed itself steps
/// down now. Its own vote has not counted since the change was appended (thesis 4.2.2).
void Node::State::configuration_committed() {
  for (Progress& follower : leading->followers) {
    const bool last_word = !leading->self_votes || configuration().find(follower.id) == nullptr;
    if (last_word && follower.state == ReplicationState::kReplicate &&
        follower.next_index > log.compacted().index) {
      send_append(follower, {});
    } else if (last_word) {
      send_heartbeat(follower);
    }
  }
  if (leading->self_votes) {
    refresh_followers();
  } else {
    record_stepping_down(decision::SteppedDown::Why::kNotVoter);
    leave_leadership();
  }
}

void Node::State::leave_leadership() {
  // If a successor campaigns immediately, the cluster need not wait for an election timeout.
  for (const Progress* successor : successors()) {
    if (successor->match_index != log.last_index()) continue;
    record_transfer(decision::Transferred::Step::kAskedToCampaign, successor->id);
    send(successor->id, TimeoutNowRequest{current_term()});
    break;
  }
  become_follower(current_term(), std::nullopt);
}

/// Returns the next configuration on the member's way to a vote, or nullopt if no step is due.
///
/// A replaced voter is removed before its successor is promoted. If both had a vote, a cluster of
/// three would need three votes, and so depend on the machine that has just failed. Only a closed
/// cluster promotes first, because it must stay full.
std::optional<Configuration> Node::State::next_step_for(const Member& member) const {
  if (has_to_replace(configuration(), member)) {
    return removed(configuration(), *member.replaces);
  }
  if (member.voter || !member.promote) {
    return std::nullopt;
  }
  const bool has_predecessor = member.replaces && !configuration().has_vacancy_for(member);
  if (has_predecessor && is_live(*member.replaces)) {
    // If the predecessor has stored its successor's admission, it was only away, and stays.
    const bool is_back =
        *member.replaces == self() ||
        find_follower(*member.replaces)->match_index.value >= member.id.incarnation.value;
    return is_back ? std::optional(removed(configuration(), member.id)) : std::nullopt;
  }
  if (!caught_up(member.id)) {
    return std::nullopt;
  }
  if (has_predecessor && configuration().is_open()) {
    return configuration().without(*member.replaces);
  }
  Member promoted = member;
  promoted.voter = true;
  promoted.promote = false;
  if (!has_predecessor) {
    promoted.replaces.reset();
  }
  return configuration().with(std::move(promoted));
}

/// Carries out pending promotions and replacements, one configuration change at a time. Also opens
/// a new cluster for requests once its initial members have joined. Called after every event,
/// because any event may make the next change possible.
void Node::State::pursue_intents() {
  if (!leading || !leading->has_intents || change_refused()) {
    return;
  }
  for (const Member& member : configuration().members()) {
    const std::optional<Configuration> next = next_step_for(member);
    if (next && change_configuration(*next)) {
      return;
    }
  }
  if (all_founders_hold_it()) {
    std::ignore = change_configuration(configuration().opened());
  }
}

}  // namespace ticketd::raft
