// The kinds of requests of the lock service.
#pragma once

#include "tests/sim/way.h"

namespace ticketd::sim {

class LockCalls;
class LockModel;
class Simulation;

Ways lock_ways(Simulation& simulation, LockCalls& calls, const LockModel& model);

}  // namespace ticketd::sim
