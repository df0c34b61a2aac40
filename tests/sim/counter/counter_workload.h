// The workload of the example service in tests/counter. Copy this folder to start a new workload.
#pragma once

#include "tests/sim/workload.h"

namespace ticketd::sim {

WorkloadType counter_workload();

}  // namespace ticketd::sim
