// The kinds of requests of the ticket service.
#pragma once

#include "tests/sim/request_kind.h"

namespace ticketd::sim {

class Simulation;

RequestKinds ticket_request_kinds(Simulation& simulation);

}  // namespace ticketd::sim
