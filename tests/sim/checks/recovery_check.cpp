#include "tests/sim/checks/recovery_check.h"

#include <algorithm>
#include <string>
#include <vector>

#include "replica/recovery.h"
#include "replica/services.h"
#include "tests/sim/simulation.h"
#include "tests/sim/violation.h"

namespace ticketd::sim {

namespace {

/// Returns all sequences. The unnamed sequence always exists.
std::vector<ticket::Found> sequences_at(const TicketModel& model, raft::Index index) {
  std::vector<ticket::Found> sequences{{"", model.value("", index).value_or(0)}};
  for (const std::string_view name : model.sequences()) {
    const std::optional<std::uint64_t> last = model.value(name, index);
    if (!name.empty() && last) sequences.push_back({std::string(name), last});
  }
  return sequences;
}

}  // namespace

bool check_recovery(const DurableState& durable, const Simulation& simulation) {
  const ReferenceLog& reference = simulation.oracle.reference;
  const raft::Index last = durable.last_index();
  const bool shared = last <= reference.last() && durable.chain_at(last) == reference.chain(last);
  const raft::Index known =
      std::max(durable.applied.position.index, durable.stored.hard_state.commit_index);
  const bool named = durable.newest_configuration().find(durable.member()) != nullptr ||
                     reference.configuration(known).configuration.find(durable.member()) != nullptr;
  if (!shared || !named) return false;
  CopiedRecords records(durable.state());
  const Result<replica::RecoveryPlan> plan = replica::plan_recovery(durable.open(), records);
  require(plan.ok(), durable.member(),
          " could not be recovered: ", plan.ok() ? "" : plan.error().message);
  require(plan->sequences == sequences_at(reference.model(), last), durable.member(),
          ": `ticketd recover` would produce wrong sequences from a log that ends at index ", last);
  for (const auto& workload : simulation.workloads) {
    services::StateStore recovered(records, {last, plan->last_term, plan->stamp_us});
    workload->check_recovery(recovered, *plan);
  }
  return true;
}

}  // namespace ticketd::sim
