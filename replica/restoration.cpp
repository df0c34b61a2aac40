#include "replica/restoration.h"

#include <utility>

namespace ticketd::replica {

Result<RecoveryPlan> plan_restoration(const store::BackupPreface& preface,
                                      store::SnapshotReader& snapshot) {
  const store::AppliedState& state = snapshot.header().state;
  RecoveryPlan plan;
  plan.before.cluster_id = preface.cluster_id;
  plan.last_write_s = preface.time_s;
  plan.members = state.configuration.configuration;
  plan.last_term = state.position.term;
  plan.last_index = state.position.index;
  plan.commit_index = state.position.index;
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
