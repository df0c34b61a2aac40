// The workload of the series service.
#pragma once

#include "tests/sim/workload.h"

namespace ticketd::sim {

WorkloadType series_workload();

}  // namespace ticketd::sim
