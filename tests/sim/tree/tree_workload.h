// The workload of the tree service.
#pragma once

#include "tests/sim/workload.h"

namespace ticketd::sim {

WorkloadType tree_workload();

}  // namespace ticketd::sim
