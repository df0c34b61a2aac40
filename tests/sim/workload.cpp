#include "tests/sim/workload.h"

#include <iterator>
#include <utility>
#include <vector>

#include "replica/services.h"
#include "tests/sim/counter/counter_workload.h"
#include "tests/sim/lock/lock_workload.h"
#include "tests/sim/series/series_workload.h"
#include "tests/sim/tree/tree_workload.h"

namespace ticketd::sim {

std::span<const WorkloadType> workload_types() {
  // Add new workloads at the end, because the order affects the run of a seed.
  static const WorkloadType types[] = {
      tree_workload(),
      lock_workload(),
      counter_workload(),
      series_workload(),
  };
  static_assert(std::size(types) <= kMaxWorkloads);
  return types;
}

const services::StateMachines& machines() {
  static std::vector<std::unique_ptr<services::Service>> added;
  static const services::StateMachines all = [] {
    std::vector<const services::StateMachine*> found = replica::machines().all();
    for (const WorkloadType& type : workload_types()) {
      if (type.make_service == nullptr) continue;
      found.push_back(&added.emplace_back(type.make_service())->machine());
    }
    return services::StateMachines(std::move(found));
  }();
  return all;
}

}  // namespace ticketd::sim
