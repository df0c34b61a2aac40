// The workload of the timestamp service.
#pragma once

#include "tests/sim/workload.h"

namespace ticketd::sim {

WorkloadType timestamp_workload();

}  // namespace ticketd::sim
