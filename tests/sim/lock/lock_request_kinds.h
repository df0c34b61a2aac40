// The kinds of requests of the lock service.
#pragma once

#include "tests/sim/request_kind.h"

namespace ticketd::sim {

class LockCalls;
class LockModel;
class Simulation;

RequestKinds lock_request_kinds(Simulation& simulation, LockCalls& calls, const LockModel& model);

}  // namespace ticketd::sim
