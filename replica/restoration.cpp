#include "replica/restoration.h"

#include <utility>

#include "replica/services.h"
#include "services/ticket/records.h"
#include "services/ticket/state_machine.h"

namespace ticketd::replica {
namespace {

/// Adds one record of the state to the plan, if the plan needs it.
void add(const services::Record& record, RecoveryPlan& plan) {
  if (const auto name = ticket::sequence_name(record.key)) {
    plan.sequences.push_back({std::string(*name), ticket::decode_last(record.value)});
    return;
  }
  plan.note_use(record);
  for (const services::StateMachine* machine : machines().all()) {
    const std::string_view prefix = machine->recovery_prefix();
    if (!prefix.empty() && record.key.starts_with(prefix)) plan.records.push_back(record);
  }
}

}  // namespace

std::uint64_t forward_after(std::uint64_t age_s, std::uint64_t busiest_minute) {
  constexpr std::uint64_t kSpare = 1'000;
  // Add one minute to round up, and another to allow for clock skew.
  const std::uint64_t minutes = age_s / 60 + 2;
  if (busiest_minute > (kLastNumber - kSpare) / 2 / minutes) return kLastNumber;
  return 2 * busiest_minute * minutes + kSpare;
}

Status check_forward(const store::SnapshotHeader& header, std::uint64_t forward) {
  const std::uint64_t beginning = ticket::counters_of(header.state.position).beginning;
  if (beginning <= kLastNumber - forward) return {};
  return Error{"--forward is too large. New named sequences already start at " +
               std::to_string(beginning) +
               ", and adding --forward to that number would exceed the maximum of 2^64 - 1"};
}

Result<RecoveryPlan> plan_restoration(store::SnapshotReader& snapshot, std::uint64_t forward) {
  const store::AppliedState& state = snapshot.header().state;
  RecoveryPlan plan;
  plan.members = state.configuration.configuration;
  plan.last_term = state.position.term;
  plan.last_index = state.position.index;
  plan.commit_index = state.position.index;
  plan.forward = forward;
  plan.old_beginning = ticket::counters_of(state.position).beginning;
  plan.stamp_us = state.position.time_us;
  while (true) {
    const Result<store::Records> records = snapshot.next();
    if (!records) return records.error();
    if (records->empty()) break;
    for (const services::Record& record : *records) add(record, plan);
  }
  // Include the unnamed sequence even if it has issued no number.
  if (plan.sequences.empty() || !plan.sequences.front().sequence.empty()) {
    plan.sequences.insert(plan.sequences.begin(), ticket::Found{"", 0});
  }
  return plan;
}

Status restore(store::DirectoryLock lock, const store::DiskOptions& options,
               store::SnapshotReader& snapshot, const RecoveryPlan& plan, raft::Member self) {
  return store::restore(std::move(lock), options, snapshot,
                        new_cluster(plan, std::move(self), plan.last_term + 1));
}

}  // namespace ticketd::replica
