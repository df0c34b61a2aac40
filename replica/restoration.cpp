#include "replica/restoration.h"

#include <utility>

namespace ticketd::replica {

std::uint64_t forward_after(std::uint64_t age_s, std::uint64_t busiest_minute) {
  constexpr std::uint64_t kSpare = 1'000;
  // Add one minute to round up, and another to allow for clock skew.
  const std::uint64_t minutes = age_s / 60 + 2;
  if (busiest_minute > (kLastNumber - kSpare) / 2 / minutes) return kLastNumber;
  return 2 * busiest_minute * minutes + kSpare;
}

Result<RecoveryPlan> plan_restoration(store::SnapshotReader& snapshot, std::uint64_t forward) {
  const store::AppliedState& state = snapshot.header().state;
  RecoveryPlan plan;
  plan.members = state.configuration.configuration;
  plan.last_term = state.position.term;
  plan.last_index = state.position.index;
  plan.commit_index = state.position.index;
  plan.forward = forward;
  plan.start_from(state.position);
  while (true) {
    const Result<store::Records> records = snapshot.next();
    if (!records) return records.error();
    if (records->empty()) break;
    for (const services::Record& record : *records) plan.add_record(record);
  }
  return plan;
}

Status restore(store::DirectoryLock lock, const store::DiskOptions& options,
               store::SnapshotReader& snapshot, const RecoveryPlan& plan, raft::Member self) {
  return store::restore(std::move(lock), options, snapshot,
                        new_cluster(plan, std::move(self), plan.last_term + 1));
}

}  // namespace ticketd::replica
