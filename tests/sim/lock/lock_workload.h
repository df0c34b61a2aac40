// The workload of the lock service.
#pragma once

#include "tests/sim/workload.h"

namespace ticketd::sim {

WorkloadType lock_workload();

}  // namespace ticketd::sim
