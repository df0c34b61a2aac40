#include "replica/status/cluster_traffic.h"

#include <algorithm>
#include <functional>
#include <utility>

#include "base/check.h"

namespace ticketd::replica {

namespace {

/// Returns true if the member has restarted, which resets its counters to 0.
bool started_over(const metrics::Answers& now, const metrics::Answers& before) {
  return now.failed < before.failed ||
         !std::equal(now.durations.begin(), now.durations.end(), before.durations.begin(),
                     std::greater_equal<>());
}

}  // namespace

void ClusterTraffic::count(raft::Time now, View view, std::uint64_t tickets,
                           std::map<raft::MemberId, metrics::Answers> answers) {
  ENSURE(is_due(now));
  metrics::TrafficHistory::Second second;
  second.known = view != View::kBehind && view_ != View::kBehind;
  second.tickets = tickets - tickets_;
  for (const auto& [member, counted] : answers) {
    const auto before = answers_.find(member);
    if (before == answers_.end()) continue;
    second.answers.add(started_over(counted, before->second) ? counted
                                                             : counted.since(before->second));
  }
  second.outage = view == View::kNoLeader || (second.tickets == 0 && second.answers.failed > 0);
  second_ = second_of(now);
  book_.add(*second_, second);
  view_ = view;
  tickets_ = tickets;
  answers_ = std::move(answers);
}

}  // namespace ticketd::replica
