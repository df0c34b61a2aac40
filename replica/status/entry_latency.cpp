#include "replica/status/entry_latency.h"

#include <chrono>
#include <variant>

namespace ticketd::replica {

namespace {

using TimePoint = metrics::Clock::time_point;

TimePoint to_time_point(raft::Time time) {
  return TimePoint(std::chrono::microseconds(time.value));
}

}  // namespace

void EntryLatency::proposed(services::LogPosition log_position, raft::Time now) {
  // A leader that was deposed and re-elected may reuse the indexes of uncommitted entries.
  while (!entries_.empty() && entries_.back().log_position.index >= log_position.index)
    entries_.pop_back();
  entries_.push_back({log_position, {.proposed = to_time_point(now)}});
}

void EntryLatency::note(raft::Index last, raft::Time now, TimePoint metrics::EntryTimes::*event) {
  for (Entry& entry : entries_) {
    if (entry.log_position.index > last) return;
    if (entry.times.*event == TimePoint()) entry.times.*event = to_time_point(now);
  }
}

std::optional<metrics::EntryTimes> EntryLatency::applied(services::LogPosition log_position,
                                                         raft::Time now) {
  while (!entries_.empty() && entries_.front().log_position.index < log_position.index)
    entries_.pop_front();
  if (entries_.empty() || entries_.front().log_position != log_position) return std::nullopt;
  metrics::EntryTimes times = entries_.front().times;
  entries_.pop_front();
  times.applied = to_time_point(now);
  return times;
}

bool RoundTrips::is_wanted(const raft::Envelope& envelope) const {
  const auto* append = std::get_if<raft::AppendRequest>(&envelope.message);
  if (append == nullptr || append->entries.empty()) return false;
  const auto found = followers_.find(envelope.to.node);
  return found == followers_.end() || !found->second.last;
}

void RoundTrips::sent(const raft::Envelope& envelope, raft::Time now) {
  Follower& follower = followers_[envelope.to.node];
  follower.last = std::get<raft::AppendRequest>(envelope.message).entries.back().index;
  follower.sent_at = now;
}

void RoundTrips::heard(const raft::Envelope& envelope, raft::Time now) {
  const auto* response = std::get_if<raft::AppendResponse>(&envelope.message);
  if (response == nullptr || !response->success) return;
  const auto found = followers_.find(envelope.from.node);
  if (found == followers_.end() || !found->second.last || response->index < *found->second.last) {
    return;
  }
  found->second.times.add(std::chrono::microseconds(now - found->second.sent_at));
  found->second.last.reset();
}

void RoundTrips::forget_sent() {
  for (auto& [node, follower] : followers_) follower.last.reset();
}

const metrics::Histogram* RoundTrips::of(raft::NodeId node) const {
  const auto found = followers_.find(node);
  return found == followers_.end() ? nullptr : &found->second.times;
}

}  // namespace ticketd::replica
