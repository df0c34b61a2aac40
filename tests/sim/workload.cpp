#include "tests/sim/workload.h"

#include <iterator>

#include "tests/sim/lock/lock_workload.h"
#include "tests/sim/series/series_workload.h"
#include "tests/sim/timestamp/timestamp_workload.h"
#include "tests/sim/tree/tree_workload.h"

namespace ticketd::sim {

std::span<const WorkloadType> workload_types() {
  // Add new workloads at the end, because the order affects the run of a seed.
  static const WorkloadType types[] = {
      tree_workload(),
      lock_workload(),
      series_workload(),
      timestamp_workload(),
  };
  static_assert(std::size(types) <= kMaxWorkloads);
  return types;
}

}  // namespace ticketd::sim
