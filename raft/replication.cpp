// The leader's side of AppendEntries (Raft 5.3) and the commit rule (Raft 5.4.2).
//
// take_ready() sends the entries, so that everything proposed since the last Ready goes into one
// request for each follower.
#include <algorithm>
#include <utility>

#include "base/check.h"
#include "raft/state.h"

namespace ticketd::raft {

Index Node::State::append_entry(EntryType type, Payload payload) {
  const Entry entry{log.last_index() + 1, current_term(), type, std::move(payload)};
  log.append({&entry, 1});
  leading->uncommitted_bytes += entry.charge();
  leading->disk_lag.appended(now);
  return entry.index;
}

Answer<Proposed> Node::State::propose(std::string command) {
  if (!leading) {
    return Refusal::kNotLeader;
  }
  if (leading->transfer) {
    return Refusal::kTransferring;
  }
  // If nothing else is uncommitted, an entry of any size is accepted.
  const std::size_t charge = command.size() + Entry::kFlatCharge;
  if (leading->uncommitted_bytes > 0 &&
      leading->uncommitted_bytes + charge > options.max_uncommitted_bytes) {
    return Refusal::kBusy;
  }
  return Proposed{append_entry(EntryType::kCommand, Payload(std::move(command))), current_term()};
}

void Node::State::replicate() {
  for (Progress& follower : leading->followers) {
    if (follower.state == ReplicationState::kProbe && !follower.paused) {
      send_probe(follower);
    }
    while (follower.state == ReplicationState::kReplicate &&
           follower.next_index <= log.last_index() &&
           !follower.window_full(options.max_inflight_appends, options.max_inflight_bytes) &&
           send_entries(follower)) {
    }
    announce_commit(follower);
  }
}

void Node::State::send_probe(Progress& follower) {
  if (follower.next_index <= log.compacted().index) {
    begin_snapshot(follower);
    return;
  }
  Entries entries;
  if (!follower.probe_empty && follower.next_index <= log.last_index() &&
      follower.next_index >= log.cached_first()) {
    entries = log.slice(follower.next_index, log.last_index(), options.max_append_bytes);
    if (is_large(entries)) {
      entries.clear();  // send the large entry after the probe has succeeded
    }
  }
  follower.paused = true;
  follower.probe_empty = true;
  follower.changed_at = now;
  send_append(follower, std::move(entries));
}

/// Sends the next entries of the pipeline. Returns false if there is nothing more to send.
bool Node::State::send_entries(Progress& follower) {
  if (follower.next_index <= log.compacted().index) {
    begin_snapshot(follower);
    return false;
  }
  if (follower.next_index < log.cached_first()) {
    if (!std::exchange(follower.fetching, true)) {
      fetch_entries.push_back(
          {follower.id, follower.next_index, log.cached_first() - 1, options.max_append_bytes});
    }
    return false;
  }
  send_append(follower, log.slice(follower.next_index, log.last_index(), options.max_append_bytes));
  return true;
}

bool Node::State::is_large(const Entries& entries) const {
  return entries.size() == 1 && entries.front().payload.size() > options.max_append_bytes;
}

/// Sends `entries`, which begin at next_index. In state kReplicate, next_index advances before the
/// entries are acknowledged.
void Node::State::send_append(Progress& follower, Entries entries) {
  const Index before = follower.next_index - 1;
  if (!entries.empty() && follower.state == ReplicationState::kReplicate) {
    std::size_t bytes = 0;
    for (const Entry& entry : entries) {
      bytes += entry.charge();
    }
    follower.sent(entries.back().index, bytes, now);
    follower.told_commit =
        std::max(follower.told_commit, std::min(commit_index(), entries.back().index));
  }
  AppendRequest request{.term = current_term(),
                        .prev_log_index = before,
                        .prev_log_term = log.term_at(before).value(),
                        .commit_index = commit_index(),
                        .entries = std::move(entries)};
  send(follower.id, std::move(request));
}

void Node::State::handle(MemberId from, const AppendResponse& response) {
  Progress* follower = note_follower(from);
  if (follower == nullptr) {
    return;
  }
  if (response == AppendResponse::still_receiving(current_term())) {
    // Other long messages also cause these, so a lost probe must not wait for their end.
    if (follower->state == ReplicationState::kReplicate) follower->changed_at = now;
    return;
  }
  if (response.index > log.last_index()) {
    // The follower has committed more than our log has, so a majority of the disks went back in
    // time. Probe with our last entry, from which the follower can tell.
    if (follower->state == ReplicationState::kProbe && follower->next_index <= log.last_index()) {
      follower->become_probe(log.last_index(), now);
    }
    return;
  }
  if (!response.success) {
    append_refused(*follower, response);
    return;
  }
  const bool news = follower->acknowledged(response.index, now);
  const bool probe_answered =
      follower->state == ReplicationState::kProbe && response.index == follower->match_index;
  const bool snapshot_needless = follower->state == ReplicationState::kSnapshot &&
                                 follower->match_index >= log.compacted().index;
  if (probe_answered || snapshot_needless) {
    follower->become_replicate(now);
  }
  if (news) {
    advance_commit_index();  // may make this leader step down, or change the list of followers
    push_transfer();
  }
}

void Node::State::append_refused(Progress& follower, const AppendResponse& response) {
  const bool probe_refused = follower.state == ReplicationState::kProbe &&
                             response.index == follower.next_index - 1 &&
                             response.index > follower.match_index;
  const bool pipeline_broken = follower.state == ReplicationState::kReplicate &&
                               response.index > follower.match_index &&
                               response.index < follower.next_index;
  if (!probe_refused && !pipeline_broken) {
    return;  // this refusal answers an outdated request
  }
  const Index hint = std::min(response.conflict_index, response.index - 1);
  // If the hinted entry has been compacted, its term is unknown. Use the hint as it is, so that the
  // next probe starts a snapshot transfer.
  const Index agreed =
      hint < log.compacted().index ? hint : log.last_index_not_above(response.conflict_term, hint);
  follower.become_probe(agreed, now);
}

void Node::State::fetched(const FetchEntries& request, Entries entries) {
  Progress* follower = leading ? find_follower(request.follower) : nullptr;
  if (follower == nullptr || !std::exchange(follower->fetching, false) ||
      follower->state != ReplicationState::kReplicate || follower->next_index != request.from) {
    return;  // the entries were requested in an earlier term, or are no longer needed
  }
  if (entries.empty()) {
    begin_snapshot(*follower);
    return;
  }
  if (request.from <= log.compacted().index) {
    return;  // the entries were compacted during the read; replicate() will send a snapshot
  }
  Index index = request.from;
  for (const Entry& entry : entries) {
    ENSURE_EQ(entry.index, index);
    ENSURE_LE(entry.index, request.to);
    ENSURE(log.matches(entry.index, entry.term));
    ++index;
  }
  send_append(*follower, std::move(entries));
}

void Node::State::unreachable(MemberId member) {
  Progress* follower = leading ? find_follower(member) : nullptr;
  if (follower == nullptr) {
    return;
  }
  follower->lost_contact = true;
  if (follower->state != ReplicationState::kSnapshot) {
    // Send nothing more until a heartbeat response shows that the follower is back.
    follower->become_probe(follower->match_index, now);
    follower->paused = true;
    follower->probe_empty = true;
  }
}

void Node::State::advance_commit_index() {
  const Index stored = reached_by_majority(
      gate.durable_index(), [](const Progress& follower) { return follower.match_index; });
  // An entry from an earlier term can be overwritten even if a majority has stored it (Raft figure
  // 8).
  if (stored <= commit_index() || !log.matches(stored, current_term())) {
    return;
  }
  const bool commits_configuration =
      log.configuration().index > commit_index() && log.configuration().index <= stored;
  leading->uncommitted_bytes -= log.bytes_between(commit_index(), stored);
  hard.commit_index = stored;
  if (commits_configuration) {
    configuration_committed();
  }
}

Index Node::State::due_index(const Progress& follower) const {
  // An entry may wait one round trip for room in the window, and needs another to be acknowledged.
  constexpr Micros kRoundTrips = 3;
  const Micros allowed = kRoundTrips * distances.to(follower.id).round_trip;
  return elapsed(follower.goal_set_at) < allowed ? follower.goal : log.last_index();
}

Progress* Node::State::find_follower(MemberId member) {
  return const_cast<Progress*>(std::as_const(*this).find_follower(member));
}

const Progress* Node::State::find_follower(MemberId member) const {
  const auto found =
      std::lower_bound(leading->followers.begin(), leading->followers.end(), member,
                       [](const Progress& follower, MemberId id) { return follower.id < id; });
  return found != leading->followers.end() && found->id == member ? &*found : nullptr;
}

}  // namespace ticketd::raft
